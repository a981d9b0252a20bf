# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read who changed what from the WAL archive of a member.

A temporary server replays the WAL on an earlier snapshot, in portions, as for a restore. The server keeps all revisions
of a portion, and logs the requests that it rejects, as the members did. After each portion, the requests are matched
with the revisions. No request is sent to the cluster.
"""

from __future__ import annotations

import bisect
import collections
import contextlib
import dataclasses
import heapq
import itertools
import json
import os
import re
import typing as t

from ..._core.settings.data_directories import DataDirectories
from ..._core.text import escape_unprintable, key_text
from ..._data_directory.bolt import Database
from ..._data_directory.key_prefixes import describe_unmatched_prefix, has_written_key
from ..._data_directory.revisions import KeyRevision, revisions
from ..._data_directory.wal_record import Fields, as_integer
from ..._data_directory.wal_tail import adapt_for_replay
from ..point_in_time import Replay
from ..snapshot.binaries import Binaries
from ..snapshot.memory import require_server_memory
from ..snapshot.unprivileged import scratch_directory
from ..wal_archive.pieces import PRECISION_SECONDS, Content, Piece, committed_index, read_applied_index, read_content
from ..wal_archive.replay import apply_wal, create_data_dir, write_next_portion
from .applied import Access, Membership, State, find_applied, is_simulated
from .join import Made, group_into_writes, match_writes, previous_revisions, update_leases
from .parts import Part
from .requests import (
    KEY_FIELDS,
    KEYS,
    PUBLISHED,
    Request,
    Write,
    compaction_revision,
    decode_member_name,
    decode_request,
    describe_request,
)

_REFUSED = re.compile(r'"ts":"([^".]+).*"failed to apply request".*?\bID:\s*(\d+)')
_LOG_REJECTIONS = {"ETCD_LOG_LEVEL": "warn", "ETCD_LOGGER": "zap"}
_POLL_SECONDS = 0.1  # the time between two reads of the WAL; a change is dated to the read before it
_MAX_MESSAGES_PER_SECOND = 100  # above this many equal messages in a second, etcd drops most of them


@dataclasses.dataclass(frozen=True)
class Wanted:
    """The filter for the changes to report.

    ``since`` and ``until`` are in seconds since the epoch. ``prefixes`` select keys, and ``values`` includes their
    values. If more than ``limit`` changes match, the last changes are reported, or with ``oldest`` the first changes.
    """

    since: float
    until: float
    prefixes: tuple[bytes, ...] = (b"",)
    user: str = ""
    kinds: tuple[str, ...] = (KEYS,)
    values: bool = False
    limit: int = 100
    oldest: bool = False


@dataclasses.dataclass(frozen=True)
class KeyChange:
    """The change of one key.

    ``size`` and ``former_size`` are the sizes of the new and the previous value in bytes, or ``None`` if the key did
    not exist. The values are ``None`` unless they were requested.
    """

    key: str
    action: str
    size: int | None
    former_size: int | None
    value: str | None = None
    former_value: str | None = None


@dataclasses.dataclass(frozen=True)
class Effect:
    """What one request did.

    * ``time``: when the request was in the WAL. If ``exact`` is false, the request may be older.
    * ``entry``: ``CLUSTER_ID-INDEX`` of the request; empty if requests of different times can have made the change.
    * ``users``, ``members``: who sent and who received the request; several if several requests can have made the
      change.
    * ``certain``: whether it is certain that etcd did not reject the request.
    * ``key_changes``: the first of the ``count`` changed keys, all of which begin with ``prefix``.
    """

    kind: str
    revision: int
    time: float
    exact: bool
    entry: str
    users: tuple[str, ...]
    members: tuple[str, ...]
    text: str = ""
    lease_ended: bool = False
    certain: bool = True
    prefix: str = ""
    count: int = 0
    key_changes: tuple[KeyChange, ...] = ()


class Refusals(t.NamedTuple):
    """The IDs of the requests that a server has rejected. ``complete`` means that no ID can be missing."""

    ids: t.AbstractSet[int]
    complete: bool

    @classmethod
    def of(cls, log: t.Iterable[str]) -> Refusals:
        """Collect the IDs of the rejected requests from a server's log lines.

        The result is marked as incomplete if any one second has at least half of ``_MAX_MESSAGES_PER_SECOND``
        rejections, because etcd may then have dropped messages. One second of its rate limit can span two seconds of
        the timestamps.
        """
        found = [match.groups() for match in map(_REFUSED.search, log) if match]
        most = max(collections.Counter(second for second, _id in found).values(), default=0)
        return cls({int(refused) for _second, refused in found}, 2 * most < _MAX_MESSAGES_PER_SECOND)


class _Event(t.NamedTuple):
    """A change at the raft index ``entry``, with the ``requests`` that can have made it.

    ``write`` is ``None`` if the change concerns no keys. ``certain`` means that etcd certainly did not reject the
    requests.
    """

    entry: int
    requests: tuple[Request, ...]
    write: Write | None
    kind: str = KEYS
    text: str = ""
    certain: bool = True


class _Time(t.NamedTuple):
    """The time at which the WAL reached the index ``last``. ``exact`` means that it had been read shortly before.

    ``latest`` is after ``moment`` if the archiver read the entries late, so that they can be that much younger.
    """

    last: int
    moment: float
    exact: bool
    latest: float


class _Portion:
    """A collector for the requests in one portion of the WAL, and for their times."""

    def __init__(self, part: Part, index: int, revision: int) -> None:
        """Start a portion of ``part`` without requests, after the applied raft ``index`` and ``revision``."""
        self.requests: list[Request] = []
        self.names: dict[str, str] = {}  # member names by ID
        self.cluster_id = part.replay.base.cluster_id
        self._begun, self._index, self._revision = part.begun, index, revision
        self._times: list[_Time] = []

    def record_and_filter_piece(self, _piece: Piece, content: Content, records: bytes) -> bytes:
        """Record the requests, member names and times of a piece, and return its records for the replay.

        The requests and times of entries that a new leader has replaced are dropped. Compactions that would remove
        revisions of this portion are left out of the returned records.
        """
        while content.first and self._times and self._times[-1].last >= content.first:
            self._times.pop()
        for (moment, last), (next_moment, next_last) in zip(content.moments, [*content.moments[1:], (0.0, 0)]):
            exact = moment > self._begun and moment >= content.timed_from
            dated = max(moment, content.timed_from)
            read_at = min(next_moment, moment + PRECISION_SECONDS) if next_last == last else moment
            self._times.append(_Time(last, dated, exact, max(dated, read_at)))
        return adapt_for_replay(
            records, content.checksum, bytes.fromhex(content.metadata), self._record_and_filter_entry
        )

    def _record_and_filter_entry(self, entry: Fields) -> bool:
        """Record an entry's request and member name. Return false if it compacts revisions of this portion."""
        index = as_integer(entry.get(3))
        while index and self.requests and self.requests[-1].entry >= index:
            self.requests.pop()  # a new leader has replaced this entry
        request = decode_request(entry) if index > self._index else None
        if request is not None:
            self.requests.append(request)
        if request is None or request.field in (0, PUBLISHED):
            member, name = decode_member_name(entry)
            self.names.update({member: name} if name else {})  # a later removal of the member has no name
        return request is None or compaction_revision(request) <= self._revision

    def time_of(self, index: int) -> _Time:
        """Return when the WAL first reached a raft index, or the last known time if the index is later."""
        place = bisect.bisect_left(self._times, (index,))
        return self._times[min(place, len(self._times) - 1)]


class Reader:
    """A collector for the wanted changes in parts of the WAL. ``total`` also counts matches beyond the limit."""

    def __init__(self, programs: t.Callable[[str], Binaries], directory: str, wanted: Wanted) -> None:
        """Create a reader without any changes.

        :param programs: a function that returns etcd binaries that can read the snapshots of a version.
        :param directory: the directory for temporary data.
        """
        self._programs, self._directory, self._wanted = programs, directory, wanted
        self._names: dict[str, str] = {}
        self._reached: dict[str, int] = {}  # the last index by cluster ID, because the WALs of members overlap
        self.changes: collections.deque[Effect] = collections.deque(maxlen=wanted.limit)
        self.total = 0
        self._users: set[str] = set()
        self._matched_prefixes = {b""}
        self._unmatched_prefixes: dict[bytes, str] = {}

    def describe_unmatched(self) -> list[str]:
        """Return a sentence for each wanted key prefix, and for the wanted user, that the parts do not contain."""
        if not self._reached or self.is_full:
            return []
        sentences = [text for prefix, text in self._unmatched_prefixes.items() if prefix not in self._matched_prefixes]
        if self._wanted.user and self._wanted.user not in self._users:
            users = ", ".join(sorted(map(escape_unprintable, filter(None, self._users))))
            known = f"the users are {users}" if users else "the cluster has no users"
            sentences.append(f"there is no user {self._wanted.user} in this period; {known}")
        return sentences

    @property
    def is_full(self) -> bool:
        """Whether the oldest changes are wanted and the limit is exceeded, so that reading can stop."""
        return self._wanted.oldest and self.total > self._wanted.limit

    def read(self, part: Part) -> None:
        """Replay a part of the WAL, and add its matching changes to ``changes``.

        :raises SnapshotError: the part is damaged, or etcd does not start with it.
        :raises MemoryShortage: the replay does not fit next to the members on this host.
        """
        replay = part.replay
        require_server_memory(replay.base.path)  # before the database is copied
        programs = self._programs(replay.base.version)
        with scratch_directory(self._directory, programs.owner) as temporary:
            data_dir = os.path.join(temporary, "data")
            create_data_dir(replay.base.path, replay.raft, data_dir)
            path = DataDirectories.of(data_dir).database
            reached = self._replay_early_pieces(programs, replay, data_dir, max(read_applied_index(path), 0))
            (index, revision), state, leases = self._read_initial_state(path)
            self._record_users(state, ())
            while reached < replay.index and not self.is_full:
                portion = _Portion(part, index, revision)
                reached = write_next_portion(data_dir, replay.pieces, replay.index, portion.record_and_filter_piece)
                with apply_wal(programs, data_dir, reached, budgeted=True, **_LOG_REJECTIONS) as server:
                    refusals = Refusals.of(server.read_log_lines())
                with contextlib.closing(Database(path)) as database:
                    self._record_names(portion.names)
                    self._record_database_names(database)
                    before_it, state = state, State.of(database)
                    self._record_users(state, portion.requests)
                    done = find_applied(portion.requests, before_it, state)
                    events = self._find_events(portion.requests, refusals, done, database, revision, leases)
                    self._collect_matching_events(portion, events, database)
                    index, revision = database.read_index_and_revision()  # perhaps one more than etcd was asked for
            self._record_prefixes(path)
            self._reached[replay.base.cluster_id] = replay.index

    def _record_users(self, state: State, requests: t.Iterable[Request]) -> None:
        """Record the users of a state, and the senders of requests, who may only have a certificate."""
        self._users.update(name.decode("utf-8", "replace") for name in state.access.users)
        self._users.update(request.by for request in requests)

    def _record_prefixes(self, path: str) -> None:
        """Record under which wanted prefixes the database at ``path`` has keys, unless that is already known."""
        unknown = [prefix for prefix in self._wanted.prefixes if prefix not in self._matched_prefixes]
        if not unknown or not os.path.exists(path):
            return
        with contextlib.closing(Database(path)) as database:
            for prefix in unknown:
                if has_written_key(database, prefix):
                    self._matched_prefixes.add(prefix)
                else:
                    place = "at the end of this period"
                    self._unmatched_prefixes[prefix] = describe_unmatched_prefix(database, prefix, place)

    def _replay_early_pieces(self, programs: Binaries, replay: Replay, data_dir: str, reached: int) -> int:
        """Replay the pieces from before the wanted time without reading their changes. Return the index reached.

        :param reached: the raft index that ``data_dir`` has already applied.
        """
        since = self._wanted.since - _POLL_SECONDS - 1  # the names of pieces have whole seconds
        early = list(itertools.takewhile(lambda piece: piece.until < since, replay.pieces))
        while early and read_content(early[-1].path).timed_from >= since:
            early.pop()  # its entries have no exact times, and can be younger than its name says
        later = replay.pieces[len(early) :]
        last = committed_index(early[-1], later) if early and later else 0
        while reached + 3 < last < replay.index:
            reached = write_next_portion(data_dir, replay.pieces, replay.index, end=early[-1])
            with apply_wal(programs, data_dir, reached, budgeted=True):
                pass
        return reached

    def _read_initial_state(self, path: str) -> tuple[tuple[int, int], State, dict[bytes, int]]:
        """Read the starting state from the database at ``path``, which may not exist yet, and record the member names.

        Return the applied index and revision, the users, roles and members, and the lease ID of each key that has a
        lease.
        """
        leases: dict[bytes, int] = {}
        if not os.path.exists(path):
            return (0, 0), State(Access(), Membership()), leases
        with contextlib.closing(Database(path)) as database:
            self._record_database_names(database)
            update_leases(leases, revisions(database))
            return database.read_index_and_revision(), State.of(database), leases

    def _record_database_names(self, database: Database) -> None:
        """Record the names of the members in a database."""
        members = {entry.key.decode(): json.loads(entry.value) for entry in database.entries(b"members")}
        self._record_names({member_id: about.get("name", "") for member_id, about in members.items()})

    def _record_names(self, names: t.Mapping[str, str]) -> None:
        """Record non-empty member names by hexadecimal ID, and by its last four digits, all that a request has."""
        for member_id, name in names.items():
            if name:
                self._names.update({member_id: name, member_id.zfill(16)[-4:]: name})

    def _find_events(
        self,
        asked: t.Iterable[Request],
        refusals: Refusals,
        done: t.Mapping[int, bool],
        database: Database,
        revision: int,
        leases: dict[bytes, int],
    ) -> t.Iterator[_Event]:
        """Return the events that the requests caused, in WAL order.

        ``leases`` is updated while the result is consumed.

        :param done: the result of ``find_applied`` for these requests.
        :param revision: the revision before the first request.
        """
        requests = [request for request in asked if request.id not in refusals.ids]
        all_writes = group_into_writes(revisions(database, since=revision + 1), self._wanted.prefixes)
        others = (
            _Event(
                request.entry,
                (request,),
                None,
                *describe_request(request, self._names),
                done.get(request.entry, refusals.complete or not compaction_revision(request)),
            )
            for request in requests
            if request.field not in KEY_FIELDS and (request.entry in done or not is_simulated(request))
        )
        return heapq.merge(
            _key_events(match_writes(requests, all_writes, leases, database.read, accepted=refusals.complete)),
            others,
            key=lambda event: event.entry,
        )

    def _collect_matching_events(self, portion: _Portion, events: t.Iterable[_Event], database: Database) -> None:
        """Convert the events that match the filter to ``Effect`` objects, and add them to ``changes``."""
        picked: collections.deque[tuple[_Event, _Time, int]] = collections.deque(maxlen=self._wanted.limit)
        revision, former_part = 0, self._reached.get(portion.cluster_id, -1)
        for event in events:
            revision = event.write.revision if event.write is not None else revision
            moment = portion.time_of(event.entry)
            for written in event.write.own if event.write is not None else ():  # a compaction may remove these keys
                self._matched_prefixes.update(filter(written.key.startswith, self._wanted.prefixes))
            if event.entry > former_part and self._is_wanted(event, moment):
                self.total += 1
                if not self.is_full:
                    picked.append((event, moment, revision))
        own = [change for event, _moment, _revision in picked if event.write for change in event.write.own]
        former = previous_revisions(database, own)
        for event, moment, at in picked:
            users = tuple(dict.fromkeys(request.by for request in event.requests))
            members = tuple(dict.fromkeys(self._names.get(by.member, by.member) for by in event.requests))
            first = min((portion.time_of(request.entry).moment for request in event.requests), default=moment.moment)
            is_one = first > moment.moment - _POLL_SECONDS
            entry = f"{portion.cluster_id}-{event.entry}" if is_one else ""
            ended = bool(event.requests) and all(request.ends_lease for request in event.requests)
            exact = moment.exact and is_one
            change = Effect(
                event.kind, at, moment.moment, exact, entry, users, members, event.text, ended, event.certain
            )
            self.changes.append(self._with_keys(change, event.write, former, database) if event.write else change)

    def _is_wanted(self, event: _Event, moment: _Time) -> bool:
        """Return whether an event matches the wanted kinds, time span, key prefixes and user."""
        wanted = self._wanted
        return (
            event.kind in wanted.kinds
            and wanted.since - _POLL_SECONDS <= moment.latest
            and moment.moment <= wanted.until
            and (event.write is None or event.write.total > 0)
            and (not wanted.user or any(wanted.user == request.by for request in event.requests))
        )

    def _with_keys(
        self, change: Effect, write: Write, former: t.Mapping[KeyRevision, KeyRevision], database: Database
    ) -> Effect:
        """Return ``change`` with a write's matching keys: their common prefix, their count, and the shown key changes.

        :param former: the previous revision of the key for each key change.
        """

        def value(of: KeyRevision | None) -> str | None:
            """Return a revision's value as a string, or ``None`` if it has no value or values are not wanted."""
            if of is None or of.deleted or not self._wanted.values:
                return None
            return database.read(of.position, of.size).decode("utf-8", "backslashreplace")

        keys = []
        for own in write.own:
            earlier = former.get(own)
            action = "deleted" if own.deleted else "created" if own.version == 1 else "changed"
            size, former_size = (None if of is None or of.deleted else of.size for of in (own, earlier))
            keys.append(KeyChange(key_text(own.key), action, size, former_size, value(own), value(earlier)))
        return dataclasses.replace(change, prefix=key_text(write.prefix), count=write.total, key_changes=tuple(keys))


def _key_events(made: t.Iterable[Made]) -> t.Iterator[_Event]:
    """Convert each write and its possible requests to an event with the raft index of the last of these requests."""
    index = 0
    for write, requests in made:
        index = requests[-1].entry if requests else index
        yield _Event(index, requests, write)
