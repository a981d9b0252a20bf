# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find damage in the files of a data directory, and the ways to recover their content. Nothing is changed.

The state of a member is a database plus the WAL entries after the database's raft index. A WAL that reaches back to
the first start of the cluster needs no database. Raft snapshots contain no keys, so a recovery does not need them.

etcd's own start is no test of the data. If the WAL ends before the last write in the database, etcd logs no error, and
skips new writes until its WAL has caught up. It also mistakes a zeroed sector or a wrong record length for an
unfinished write, and cuts off the rest of the WAL.
"""

from __future__ import annotations

import contextlib
import dataclasses
import json
import os
import struct
import typing as t

from .._core.errors import DataError
from .._core.model import ObservedData, ObservedSalvage
from .._core.settings.data_directories import DataDirectories
from .._machine.files import list_directory_strict
from .._machine.owner_files import open_file
from .bolt import Database
from .wal import TornWriteSigns, find_torn_write_signs, read_member_and_cluster_id, segments
from .wal_scan import Scan, Stretch, scan_wal

_READ_ATTEMPTS = 3
_RECEIVED_SUFFIX = ".snap.db"
# A database with overwritten pages can make its reader fail in any of these ways.
_PARSE_ERRORS = (struct.error, LookupError, ValueError, TypeError, RecursionError, MemoryError, OverflowError)


@dataclasses.dataclass(frozen=True)
class DatabaseState:
    """The state of a database file. With a ``fault``, or without any applied entry, its ``index`` is 0.

    :ivar is_broken: etcd exits when it opens the file. etcd recreates a database that is missing or empty.
    :ivar applies_unsaved_entries: the database is from etcd 3.6 or newer, whose followers may apply committed entries
        while they are still writing these entries to the WAL.
    """

    path: str
    fault: str = ""
    is_broken: bool = False
    term: int = 0
    index: int = 0
    revision: int = 0
    peer_urls: t.Mapping[str, tuple[str, ...]] = dataclasses.field(default_factory=dict)
    applies_unsaved_entries: bool = False


@dataclasses.dataclass(frozen=True)
class Recovery:
    """A way to recover a member's state: the entries of ``stretch`` are replayed on ``database``.

    :ivar database: ``None`` stands for the empty database of a new cluster.
    :ivar loss: why later writes may be lost, or an empty string if every write of the member is recovered.
    """

    database: DatabaseState | None
    scan: Scan
    stretch: Stretch | None
    loss: str

    @property
    def base_index(self) -> int:
        """The raft index after which the replay begins."""
        return self.database.index if self.database else 0

    @property
    def index(self) -> int:
        """The raft index of the last entry that is recovered."""
        return self.stretch.last if self.stretch else self.base_index

    @property
    def term(self) -> int:
        """The term of the last entry that is recovered, or 0 if it is unknown."""
        return max(self.stretch.term if self.stretch else 0, self.database.term if self.database else 0)

    @property
    def source(self) -> str:
        """The files that are used, in the words of ``ObservedSalvage.source``."""
        if self.database is None:
            return "WAL"
        return "database and WAL" if self.stretch else "database"


def assess(data: ObservedData, *, is_thorough: bool = False) -> ObservedSalvage | None:
    """Return what can be recovered from damaged data, or ``None`` if no damage is found or the files are unreadable.

    By default, only a few pages of the database are read, and compared with the observed end of the WAL.

    :param is_thorough: also check every page of the database and, if the server has logged damage, the WAL.
    """
    try:
        accepted_index = (data.snapshot_index or 0) if data.initialised and not data.problem else None
        database = read_newest_database(data.path, verifies=is_thorough, accepted_index=accepted_index)
        if not data.initialised and not database.revision:
            return None  # at most the empty database that etcd creates before it finds that the WAL is missing
        fault = _find_fault(data, database, is_thorough=is_thorough)
        if not fault:
            return None
        database = read_newest_database(data.path, verifies=True)
        best = next(find_recoveries(database, data.wal_path), None)
    except OSError:
        return None
    if best is None:
        return ObservedSalvage(fault, loss=describe_total_loss(database, data.wal_path))
    revision = best.database.revision if best.database else 0
    entries = best.index - best.base_index
    urls = dict(database.peer_urls)
    is_wal_behind = fault == _describe_outdated_wal(data.wal_path) and best.source == "database"
    may_be_lagging = is_wal_behind and database.applies_unsaved_entries and best.scan.has_intact_end and not data.damage
    return ObservedSalvage(
        fault, best.source, best.term, best.index, revision, entries, best.loss, urls, may_be_lagging
    )


def find_recoveries(database: DatabaseState, wal: str) -> t.Iterator[Recovery]:
    """Yield the ways to recover a member's state, the best first. The WAL is only scanned as far as necessary.

    :raises OSError: the WAL cannot be read.
    """
    with_database = _recover_with_database(database, wal) if database.index else None
    if with_database is not None and not with_database.loss:
        yield with_database
        with_database = None
    recoveries = filter(None, (with_database, _recover_without_database(database, wal)))
    yield from sorted(recoveries, key=lambda recovery: (-recovery.index, bool(recovery.loss)))


def describe_total_loss(database: DatabaseState, wal: str) -> str:
    """Return why nothing can be recovered from a database that has no usable content, and from the WAL."""
    fault = database.fault or f"{database.path} has no keys"
    return f"{fault}, and the WAL in {wal} does not reach back to the first write"


def read_newest_database(path: str, *, verifies: bool, accepted_index: int | None = None) -> DatabaseState:
    """Return the state of the database in the data directory ``path``, or of a newer database from the leader.

    etcd stores a database from the leader as ``INDEX.snap.db``, and uses it only if its WAL records that raft snapshot.

    :param verifies: check every page.
    :param accepted_index: the index of the raft snapshot that etcd would load. Databases from the leader with another
        index are then ignored, as etcd ignores them. A recovery can use any of these databases.
    :raises OSError: a file cannot be opened, or keeps changing.
    """
    directory = DataDirectories.of(path).snap
    received = [name for name in list_directory_strict(directory) if name.endswith(_RECEIVED_SUFFIX)]
    if accepted_index is not None:
        received = [name for name in received if name == f"{accepted_index:016x}{_RECEIVED_SUFFIX}"]
    others = [_read_stable_database(os.path.join(directory, name), verifies=verifies) for name in received]
    own = _read_stable_database(os.path.join(directory, "db"), verifies=verifies)
    return max([own, *others], key=lambda database: database.index)


def _read_stable_database(path: str, *, verifies: bool) -> DatabaseState:
    """Return the state of a database file. A fault only counts if no server has changed the file meanwhile."""
    for _attempt in range(_READ_ATTEMPTS):
        try:
            with open_file(path) as stream:
                before = os.fstat(stream.fileno())
        except FileNotFoundError:
            return DatabaseState(path, f"{path} is missing")
        if not before.st_size:
            return DatabaseState(path, f"{path} is empty")
        database = _read_database(path, before.st_size, verifies=verifies)
        after = os.stat(path)
        if not database.fault or (after.st_ino, after.st_mtime_ns) == (before.st_ino, before.st_mtime_ns):
            return database
    raise BlockingIOError(f"{path} is being written to")


def _read_database(path: str, size: int, *, verifies: bool) -> DatabaseState:
    """Return the state of a database file of ``size`` bytes."""
    is_truncated = False
    try:
        with contextlib.closing(Database(path)) as database:
            is_truncated = size < database.size
            if verifies or is_truncated:
                database.verify()
            index, revision = database.read_index_and_revision()
            meta = {entry.key: entry.value for entry in database.entries(b"meta")}
            members = {entry.key.decode(): json.loads(entry.value) for entry in database.entries(b"members")}
            urls = {member_id: tuple(member["peerURLs"]) for member_id, member in members.items()}
    except (DataError, *_PARSE_ERRORS):
        return DatabaseState(path, f"{path} is {'truncated' if is_truncated else 'damaged'}", is_broken=True)
    term = int.from_bytes(meta.get(b"term", b""), "big")  # etcd 3.4 does not store the term
    is_recent = b"storageVersion" in meta  # since etcd 3.6
    return DatabaseState(
        path, term=term, index=index, revision=revision, peer_urls=urls, applies_unsaved_entries=is_recent
    )


def _find_fault(data: ObservedData, database: DatabaseState, *, is_thorough: bool) -> str:
    """Return why etcd cannot start with this data or would start without some of it, or else an empty string."""
    snapshot_index = data.snapshot_index or 0
    if not data.initialised:
        return f"the WAL in {data.wal_path} is missing"
    if data.problem:
        return data.problem.rstrip(".") if segments(data.wal_path) and _has_damaged_header(data.wal_path) else ""
    if database.is_broken:
        return database.fault
    if database.index < snapshot_index:
        return (database.fault if not database.revision else "") or f"{database.path} is older than the raft snapshot"
    if database.fault and scan_wal(data.wal_path, 0).is_restored:
        return database.fault  # etcd would replay the WAL on an empty database, and serve without the restored keys
    if data.last_index is not None and (fault := _find_early_end(data.wal_path, data.last_index, database.index)):
        return fault
    if is_thorough and data.damage:
        scan = scan_wal(data.wal_path, snapshot_index, verifies_all=True)
        if scan.damage or scan.stretch_after(snapshot_index) is None:
            return scan.damage or f"the WAL in {data.wal_path} does not reach back to an intact raft snapshot"
    return ""


def _find_early_end(wal: str, observed_index: int, database_index: int) -> str:
    """Return why etcd would start with a WAL that lacks acknowledged entries, or else an empty string.

    :param observed_index: where the WAL ended when it was observed. A running server may have appended entries since.
    """
    files = segments(wal)
    signs = find_torn_write_signs(files[-1]) if files else TornWriteSigns()
    if database_index <= observed_index and not any(signs):
        return ""
    scan = scan_wal(wal, database_index, verifies_all=signs.has_zeroed_sector)
    last_index = max((stretch.last for stretch in scan.stretches), default=0)
    if last_index < database_index:
        return scan.damage or _describe_outdated_wal(wal)
    # A power cut can leave zeros between entries that were never acknowledged, but it leaves no wrong length.
    required_index = last_index if signs.has_oversized_frame else database_index
    return scan.damage if scan.index_before_damage < required_index else ""


def _describe_outdated_wal(wal: str) -> str:
    """Return the fault of an intact WAL that ends before the last entry in the database."""
    return f"the WAL in {wal} is older than the database"


def _has_damaged_header(wal: str) -> bool:
    """Return whether a WAL file is empty, or the first file does not name its member."""
    try:
        read_member_and_cluster_id(wal)
    except DataError:
        return True
    return False


def _recover_with_database(database: DatabaseState, wal: str) -> Recovery:
    """Return the recovery from an intact database, and from the entries after it if the WAL has them."""
    scan = scan_wal(wal, database.index)
    intact_until = scan.stretches[-1].last if scan.has_intact_end and not scan.damage else None
    # A restore with etcd 3.4, which stores no term, leaves the previous members in the database until the first start.
    is_unstarted_restore = scan.is_restored and not database.term and intact_until == database.index
    if _is_of_another_member(database, wal) and not is_unstarted_restore:
        return Recovery(database, Scan(), None, f"the WAL in {wal} does not belong to the database")
    if database.path.endswith(_RECEIVED_SUFFIX) and intact_until is not None and intact_until < database.index:
        return Recovery(database, scan, None, "")  # the member has not used this database, so it has no later writes
    stretch = scan.stretch_after(database.index)
    if stretch is not None and 0 < stretch.term < database.term:
        stretch = None  # an outdated WAL, whose last entries a later leader has replaced
    return Recovery(database, scan, stretch, _describe_loss(scan, stretch, wal))


def _recover_without_database(database: DatabaseState, wal: str) -> Recovery | None:
    """Return the recovery from the WAL alone, or ``None`` if the WAL does not begin with an empty cluster."""
    scan = scan_wal(wal, 0)
    stretch = scan.stretch_after(0)
    if stretch is None or not stretch.last or scan.is_restored:
        return None
    loss = _describe_loss(scan, stretch, wal)
    if not loss and stretch.last < database.index:
        loss = _describe_outdated_wal(wal)
    return Recovery(None, scan, stretch, loss)


def _describe_loss(scan: Scan, stretch: Stretch | None, wal: str) -> str:
    """Return why entries after a stretch may be lost, or an empty string if the stretch is the end of the WAL."""
    if not scan.files:
        return f"the WAL in {wal} is missing"
    if stretch is not None and stretch is scan.stretches[-1] and scan.has_intact_end:
        return ""
    return scan.damage or f"the WAL in {wal} does not have the entries that follow the recovered state"


def _is_of_another_member(database: DatabaseState, wal: str) -> bool:
    """Return whether the WAL names a member that the database does not list, as after a restore in between."""
    try:
        return bool(database.peer_urls) and read_member_and_cluster_id(wal)[0] not in database.peer_urls
    except (DataError, IndexError):
        return False
