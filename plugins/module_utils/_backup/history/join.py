# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which request made which revision. Pure.

The log has the requests in the order in which members apply them, and the database has the revisions. Each request
makes one at most. One that etcd has refused makes none. So both are read side by side: a put that was not refused has
made the next revision, and a deletion has made it if that deletes keys of its range, since these still existed.

Only transactions can be uncertain. If a branch changes nothing, a later request may have made the revision instead.
"""

from __future__ import annotations

import collections
import itertools
import typing as t

from ..._data_directory.bolt import Database
from ..._data_directory.revisions import KeyRevision, revisions
from .requests import REVOKE, Outcome, Request, Write, outcome

_MOST = 1000  # changes of a write that are compared with a request
NAMED = 100  # changes of a write that are shown
_NEAR = 10_000  # revisions in which most keys change again

Made = t.Tuple[Write, t.Tuple[Request, ...]]
_NONE = Write(0, ())
_NOTHING = Outcome(made=False, silent=True)
_LATE = 6  # writes in a row that may each be that of a later request, though an earlier one explains it, too


def writes(changes: t.Iterable[KeyRevision], prefixes: tuple[bytes, ...]) -> t.Iterator[Write]:
    """The changes of each revision, from those of all sorted by revision, with those of the keys with ``prefixes``."""
    for revision, of_write in itertools.groupby(changes, key=lambda change: change.revision):
        first: list[KeyRevision] = []
        own: list[KeyRevision] = []
        total, lowest, highest = 0, b"", b""
        for change in of_write:
            if len(first) < _MOST:
                first.append(change)
            if change.key.startswith(prefixes):
                total += 1
                if len(own) < NAMED:
                    own.append(change)
                lowest = min(lowest, change.key) if total > 1 else change.key
                highest = max(highest, change.key)
        differ = (place for place, both in enumerate(zip(lowest, highest)) if both[0] != both[1])
        yield Write(revision, first, own, total, lowest[: next(differ, len(lowest))])


def before(database: Database, changes: t.Iterable[KeyRevision]) -> dict[KeyRevision, KeyRevision]:
    """What each change has replaced. Most of that is new, so this looks further and further back."""
    wanted = {change for change in changes if change.version != 1}
    keys = {change.key for change in wanted}
    first = min((change.revision for change in wanted), default=0)
    former: dict[KeyRevision, KeyRevision] = {}
    for since in (first - _NEAR, first - 20 * _NEAR, 0):
        if len(former) == len(wanted):
            break
        last: dict[bytes, KeyRevision] = {}
        for revision in revisions(database, since=max(since, 0)):
            if revision.key in keys:
                if revision in wanted and revision.key in last:
                    former[revision] = last[revision.key]
                last[revision.key] = revision
    return former


def joined(
    requests: t.Iterable[Request],
    all_writes: t.Iterable[Write],
    leases: dict[bytes, int],
    read: t.Callable[[int, int], bytes],
    *,
    accepted: bool = True,
) -> t.Iterator[Made]:
    """Each write, with the requests that can have made it; usually one, and none if no request explains it.

    :param leases: the leases of keys before the first write. They are kept up to date.
    :param read: a part of the database, by position and size.
    :param accepted: the requests are those that etcd has not refused. Otherwise, some may not have been carried out.
    """
    source = itertools.chain(all_writes, itertools.repeat(_NONE))
    ahead = {0: next(source)}  # by number: the first write that is not certain yet, up to the next one
    steps: list[_Step] = []
    ends = {0}  # how many writes there can be by now

    def outcome_after(made: int, request: Request) -> Outcome:
        of_keys: t.Mapping[bytes, int] = leases
        if request.field == REVOKE:
            before = (write for number, write in ahead.items() if number < made)
            of_keys = collections.ChainMap(
                {change.key: change.lease for write in before for change in write.changes}, leases
            )
        found = outcome(request, ahead[made], of_keys, read, accepted=accepted)
        return found if ahead[made] is not _NONE else _NOTHING

    def made_before(end: int, possible: t.Collection[int]) -> t.Iterator[Made]:
        makers = _makers(steps, possible)
        for number in range(min(ahead), end):
            write = ahead.pop(number)
            keep_leases(leases, write.changes)
            yield write, tuple(makers.get(number, ()))

    for request in requests:
        outcomes = {made: outcome_after(made, request) for made in ends}
        possible = {made + has for made, found in outcomes.items() for has in (0, 1) if found[1 - has]}
        if not possible or set(outcomes.values()) == {_NOTHING}:
            continue  # etcd has refused it, or it has certainly changed nothing
        last = max(possible)
        ends = {end for end in possible if end >= last - _LATE}
        steps.append(_Step(request, outcomes))
        if last not in ahead:
            ahead[last] = next(source)
        if len(ends) == 1 or len(ahead) > 2 * _LATE:
            yield from made_before(min(ends), ends)
            steps = [step for step in steps if max(step.outcomes) >= min(ends)]
    yield from made_before(max(ends), {max(ends)})
    for write in itertools.takewhile(lambda write: write is not _NONE, itertools.chain(ahead.values(), source)):
        yield write, ()


class _Step(t.NamedTuple):
    """What a request can have done, by how many writes there were before it."""

    request: Request
    outcomes: dict[int, Outcome]


def _makers(steps: t.Sequence[_Step], ends: t.Collection[int]) -> dict[int, list[Request]]:
    """The requests that can have made each write, by its number, if there are as many writes after them as ``ends``."""
    found: dict[int, list[Request]] = {}
    for request, outcomes in reversed(steps):
        begins = set()
        for begin, (made, silent) in outcomes.items():
            if made and begin + 1 in ends:
                found.setdefault(begin, []).insert(0, request)
                begins.add(begin)
            if silent and begin in ends:
                begins.add(begin)
        ends = begins
    return found


def keep_leases(leases: dict[bytes, int], changes: t.Iterable[KeyRevision]) -> None:
    """Update the leases of keys."""
    for change in changes:
        if change.lease:
            leases[change.key] = change.lease
        else:
            leases.pop(change.key, None)
