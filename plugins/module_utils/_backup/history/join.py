# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Match the requests in the WAL with the revisions in the database.

The WAL has the requests in the order in which members apply them, and the database has the revisions. Each request
creates at most one revision, and a rejected request creates none. So both sequences are read side by side. An accepted
put has created the next revision. A delete has created the next revision if that revision deletes keys in its range,
because those keys still existed.

Only transactions can be ambiguous: if one branch changes nothing, a later request may have created the revision
instead.
"""

from __future__ import annotations

import collections
import itertools
import typing as t

from ..._data_directory.bolt import Database
from ..._data_directory.revisions import KeyRevision, revisions
from .requests import REVOKE, KeyRequest, Outcome, Request, Write, decode_key_request, determine_outcome

_MAX_COMPARED_CHANGES = 1000  # how many changes of one write are compared with a request
MAX_SHOWN_CHANGES = 100  # how many changes of one write are shown
_RECENT_REVISIONS = 10_000  # most keys change again within this many revisions

Made = t.Tuple[Write, t.Tuple[Request, ...]]
_NONE = Write(0, ())
_NOTHING = Outcome(made=False, silent=True)
_MAX_AMBIGUOUS_WRITES = 6  # how many consecutive writes may be ambiguous between an earlier and a later request


def group_into_writes(changes: t.Iterable[KeyRevision], prefixes: tuple[bytes, ...]) -> t.Iterator[Write]:
    """Group key changes that are sorted by revision, and yield one ``Write`` for each revision."""
    for revision, of_write in itertools.groupby(changes, key=lambda change: change.revision):
        first: list[KeyRevision] = []
        own: list[KeyRevision] = []
        total, lowest, highest = 0, b"", b""
        for change in of_write:
            if len(first) < _MAX_COMPARED_CHANGES:
                first.append(change)
            if change.key.startswith(prefixes):
                total += 1
                if len(own) < MAX_SHOWN_CHANGES:
                    own.append(change)
                lowest = min(lowest, change.key) if total > 1 else change.key
                highest = max(highest, change.key)
        differ = (place for place, both in enumerate(zip(lowest, highest)) if both[0] != both[1])
        yield Write(revision, first, own, total, lowest[: next(differ, len(lowest))])


def previous_revisions(database: Database, changes: t.Iterable[KeyRevision]) -> dict[KeyRevision, KeyRevision]:
    """Map each change to the previous revision of its key. A change that created its key is left out.

    A change is also left out if the database no longer has an earlier revision of the key. Most previous revisions are
    recent, so the search starts near the changes and only goes further back if needed.
    """
    wanted = {change for change in changes if change.version != 1}
    keys = {change.key for change in wanted}
    first = min((change.revision for change in wanted), default=0)
    former: dict[KeyRevision, KeyRevision] = {}
    for since in (first - _RECENT_REVISIONS, first - 20 * _RECENT_REVISIONS, 0):
        if len(former) == len(wanted):
            break
        last: dict[bytes, KeyRevision] = {}
        for revision in revisions(database, since=max(since, 0)):
            if revision.key in keys:
                if revision in wanted and revision.key in last:
                    former[revision] = last[revision.key]
                last[revision.key] = revision
    return former


def match_writes(
    requests: t.Iterable[Request],
    all_writes: t.Iterable[Write],
    leases: dict[bytes, int],
    read: t.Callable[[int, int], bytes],
    *,
    accepted: bool = True,
) -> t.Iterator[Made]:
    """Yield each write, in order, with the requests that can have made it: usually one, or none if no request fits.

    Requests and writes are both in the order in which etcd applied them, and a request makes at most one write.
    ``determine_outcome`` says whether a request can have made the next write, or can have changed nothing. If both are
    possible, both interpretations are followed until later requests decide, up to a difference of
    ``_MAX_AMBIGUOUS_WRITES`` writes. At the end, the interpretations that explain the most writes count.

    :param leases: the lease ID by key before the first write. This dictionary is updated.
    :param read: a function that reads bytes from the database file by offset and size.
    :param accepted: whether it is certain that etcd rejected none of the requests.
    """
    source = iter(all_writes)
    ahead = {0: next(source, _NONE)}  # by number: from the first unassigned write to the next unmatched write
    steps: list[_Step] = []
    ends = {0}  # how many writes the requests so far can have made

    def outcome_after(made: int, request: Request, decoded: KeyRequest) -> Outcome:
        """Return what a request can have done if the requests before it have made ``made`` writes."""
        of_keys: t.Mapping[bytes, int] = leases
        if request.field == REVOKE:
            before = (write for number, write in ahead.items() if number < made)
            of_keys = collections.ChainMap(
                {change.key: change.lease for write in before for change in write.changes}, leases
            )
        found = determine_outcome(decoded, ahead[made], of_keys, read, accepted=accepted)
        return found if ahead[made] is not _NONE else _NOTHING

    def made_before(end: int, possible: t.Collection[int]) -> t.Iterator[Made]:
        """Yield the pending writes before ``end`` with their possible requests, drop them, and update ``leases``.

        ``end`` is the number of a write, counted from 0. ``possible`` are the numbers of writes that the requests so
        far can have made.
        """
        makers = _possible_requests(steps, possible)
        for number in range(min(ahead), end):
            write = ahead.pop(number)
            update_leases(leases, write.changes)
            yield write, tuple(makers.get(number, ()))

    for request in requests:
        decoded = decode_key_request(request)
        outcomes = {made: outcome_after(made, request, decoded) for made in ends}
        possible = {made + has for made, found in outcomes.items() for has in (0, 1) if found[1 - has]}
        if not possible or set(outcomes.values()) == {_NOTHING}:
            continue  # etcd rejected the request, or it certainly changed nothing
        last = max(possible)
        ends = {end for end in possible if end >= last - _MAX_AMBIGUOUS_WRITES}
        steps.append(_Step(request, outcomes))
        if last not in ahead:
            ahead[last] = next(source, _NONE)
        if len(ends) == 1 or len(ahead) > 2 * _MAX_AMBIGUOUS_WRITES:
            yield from made_before(min(ends), ends)
            steps = [step for step in steps if max(step.outcomes) >= min(ends)]
    yield from made_before(max(ends), {max(ends)})
    for write in itertools.takewhile(lambda write: write is not _NONE, itertools.chain(ahead.values(), source)):
        yield write, ()


class _Step(t.NamedTuple):
    """A request with its possible outcomes, by the number of writes that were made before it."""

    request: Request
    outcomes: dict[int, Outcome]


def _possible_requests(steps: t.Sequence[_Step], ends: t.Collection[int]) -> dict[int, list[Request]]:
    """Map the number of each write to the requests that can have made it, in the order of the requests.

    The steps are traced backwards, so that a request only counts if the total number of writes after the last step can
    then be in ``ends``.
    """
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


def update_leases(leases: dict[bytes, int], changes: t.Iterable[KeyRevision]) -> None:
    """Update the mapping from key to lease ID with these changes, in place. Keys without a lease are removed."""
    for change in changes:
        if change.lease:
            leases[change.key] = change.lease
        else:
            leases.pop(change.key, None)
