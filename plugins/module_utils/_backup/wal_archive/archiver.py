# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Archive the WAL of a member continuously.

This is the subcommand ``log`` of the host tool, see ``_backup.schedule``. It runs all the time, because WAL entries
have no timestamps: only a process that reads the WAL often knows when each entry was written.

Every member archives its own WAL next to its own snapshots, so any one disk is enough for a point-in-time recovery.
"""

# The host tool has no AnsibleModule.run_command.
# pylint: disable=ansible-bad-function

from __future__ import annotations

import concurrent.futures
import contextlib
import dataclasses
import errno
import functools
import itertools
import math
import os
import signal
import subprocess
import sys
import threading
import time
import typing as t

from ..._core.backup_config import BackupConfig
from ..._core.backup_space import PIECE_BYTES
from ..._core.errors import DataError
from ..._data_directory.bolt import Database
from ..._data_directory.wal_record import as_integer, decode_fields, is_whole_raft_snapshot
from ..._data_directory.wal_tail import (
    Gap,
    NewRecords,
    Position,
    find_start_position,
    is_valid_position,
    newest_raft_snapshot,
    read_new_records,
)
from ..._machine.files import list_directory, modification_time, require_free_space, write_atomically
from ..._machine.owner_files import read_file
from ..disk_usage import measure_temporary_files
from ..snapshot.binaries import Binaries
from ..snapshot.directory import NotMounted, make_directory, require_mounted
from ..snapshot.files import PARTIAL, RESTORED_FROM, BackupDiskFull, SnapshotError, list_local_snapshots
from ..snapshot.metrics import write_gauges
from ..snapshot.repository import verify_and_record_store
from ..snapshot.reserve import measure_demand, read_member, require_room_for_upload
from ..snapshot.restic import Restic
from ..snapshot.restic_program import is_repository_configured
from ..snapshot.scheduled import (
    back_up,
    host_tool_command,
    load_config,
    scheduled_binaries,
    take_with_retention,
    tidy_directory,
)
from ..snapshot.scheduled import main as take_snapshot
from ..snapshot.stored_note import read_clock, read_last_turn, schedule_note_path
from ..snapshot.verification import NO_SPACE_REMEDY, Cluster
from .journal import Journal, Observation, add_observation
from .log_pruning import Uploader, prune_logs_if_due
from .pieces import (
    PRECISION_SECONDS,
    Chain,
    Content,
    Piece,
    archive_directory,
    chain_name,
    is_base,
    is_replayable,
    list_chains,
    read_content,
    restorable_spans,
    write_piece,
)
from .stored_base import ensure_stored_base, record_proof
from .stored_logs import store_archive
from .timeline import find_present_chain

_POLL_SECONDS = 0.05  # how often the WAL is read; a restored point in time may be late by this much
_LATE_READ_SECONDS = 0.1  # entries that are read this long after the previous read get the times of both reads
_JOURNAL_SECONDS = 1.0  # how often the time journal is written; a power cut loses the times since then
_MAX_RETRY_SECONDS = 5.0  # the longest pause between attempts while the WAL cannot be archived
# How long a piece waits for space, which a test restore or an old WAL file only takes for a short time.
_MAX_SPACE_WAIT_SECONDS = 120.0
_INITIAL_PERIOD_SECONDS = 60.0  # the longest archiving period while a chain has no base snapshot
_PRUNE_INTERVAL_SECONDS = 3600.0  # how often old pieces are removed
_NICE = 10
# of a member's marker file, which is rewritten whenever its WAL archive was stored in the repository
_STORED_MARKER_PREFIX = "stored-"
_MAX_DATABASE_READS = 5

T = t.TypeVar("T")


def find_wal_and_snap_directories(config: BackupConfig) -> tuple[str, str]:
    """Return the member's WAL directory and its directory of raft snapshots.

    :raises SnapshotError: the WAL directory does not exist yet.
    """
    places = read_member(config).places
    if not os.path.isdir(places.log):
        raise SnapshotError(f"There is no WAL in {places.log} yet.")
    return places.log, places.snap


@dataclasses.dataclass(frozen=True)
class _FinishedPiece:
    """A piece that takes no more records, and waits to be written."""

    piece: Piece
    content: Content
    records: tuple[bytes, ...]


class Archive:
    """A reader that buffers the new WAL records of one member, and writes them as pieces of a chain.

    ``until`` is the last time at which the WAL had been read to its end, in seconds since the epoch. ``size`` is the
    number of buffered bytes that have not been written yet.
    """

    def __init__(self, backups: str, cluster: str, log: str, data: str, clock: t.Callable[[], float]) -> None:
        """Continue the member's current chain if the WAL still matches it, and otherwise begin a new chain.

        Nothing is written yet.

        :param backups: the backup directory.
        :param log: the WAL directory.
        :param data: the directory with the member's database and raft snapshots.
        :param clock: a function that returns seconds since the epoch.
        :raises Gap: the WAL is not complete yet.
        """
        self._log, self._data, self._clock = log, data, clock
        self._lock = threading.Lock()
        self._raft = newest_raft_snapshot(data)[1]
        self._position, metadata = find_start_position(log, self._raft)
        self._metadata = metadata.hex()
        ids = decode_fields(metadata)
        self.member_id, self.cluster_id = (format(as_integer(ids.get(field)), "x") for field in (1, 2))
        self._number, self._last, self._stored_raft = 0, self._raft, -1
        self._is_timed = True  # false from reading entries without exact times until the end of the WAL is reached
        self._is_resuming = False  # true from continuing a chain until the end of the WAL is reached
        self._is_last_empty = False
        self._finished: list[_FinishedPiece] = []
        self._finished_until = 0.0
        self._journal = Journal(archive_directory(backups, cluster), self.member_id)
        self._observations: list[Observation] = []
        self.until, self.size = clock(), 0
        own = [chain for chain in list_chains(backups, cluster) if chain.member_id == self.member_id]
        present = find_present_chain(own, log)
        if present is None or not self._resume_chain(present):
            self._begin(archive_directory(backups, cluster))

    def is_writing(self, chain: Chain) -> bool:
        """Return whether new pieces are added to the directory of this chain."""
        return os.path.dirname(os.path.dirname(chain.pieces[-1].path)) == self._chain

    def _begin(self, directory: str) -> None:
        """Choose an unused path in ``directory`` for a new chain. The first write creates the chain's directory."""
        names = (chain_name(self.until + later, self.member_id, self.cluster_id) for later in itertools.count())
        paths = (os.path.join(directory, name) for name in names)
        self._chain = next(path for path in paths if not os.path.exists(path))
        self._clear()

    def _resume_chain(self, chain: Chain) -> bool:
        """Resume ``chain`` where a previous process stopped. Return false without any change if that is impossible."""
        newest = chain.pieces[-1]
        try:
            content = read_content(newest.path)
        except SnapshotError:
            return False
        position = Position(*content.position)
        if (
            chain.cluster_id != self.cluster_id
            or not is_replayable(chain.pieces)
            or not is_valid_position(self._log, position)
        ):
            return False
        self._chain = os.path.dirname(os.path.dirname(newest.path))
        self._position, self._number, self._last = position, newest.number + 1, newest.last
        self._raft = self._stored_raft = max(piece.raft or 0 for piece in chain.pieces)
        self.until = self._finished_until = max(content.until, newest.until)
        self._clear()
        with contextlib.suppress(Gap):  # the next call of read() raises the error again
            self._recover_times()
        self._is_resuming = True
        return True

    def _recover_times(self) -> None:
        """Repeat the reads that the time journal has recorded since the last piece, with their original times."""
        for observation in self._journal.read():
            end = observation.position
            if observation.time <= self.until or end < self._position:
                continue
            if not is_valid_position(self._log, end):  # a crash has shortened the WAL
                return
            while self._position < end:
                growth = read_new_records(self._log, self._position, self._last, self._raft, end)
                if not growth.records:
                    return
                self._add(growth, observation.time)
            self._reach_end(observation.time)

    def _clear(self) -> None:
        """Empty the buffer for the next piece."""
        self._before = self._position.checksum
        self._records: list[bytes] = []
        self._moments: list[tuple[float, int]] = []
        self._first = self._term = 0
        self._timed_from = 0.0

    def read_during(self, work: t.Callable[[], T]) -> T:
        """Run ``work`` in a thread with a lower priority, keep reading the WAL meanwhile, and return the work's result.

        The work can take seconds on a busy machine, and the timestamps of new entries must stay exact.
        """
        with concurrent.futures.ThreadPoolExecutor(1, initializer=os.nice, initargs=(_NICE,)) as threads:
            working = threads.submit(work)
            while not concurrent.futures.wait([working], _POLL_SECONDS).done:
                with contextlib.suppress(Gap, OSError):  # the next call of read() raises the error again
                    self.read()
            return working.result()

    def read(self) -> None:
        """Read new WAL records into the buffer, until the WAL ends or the buffer is large enough for a piece.

        :raises Gap: the WAL does not continue. The records that were read before can still be written.
        :raises OSError: the WAL cannot be read.
        """
        with self._lock:
            self._read()

    def _read(self) -> None:
        """Read new WAL records into the buffer until the WAL ends or a piece is full. The caller must hold the lock."""
        while self.size < PIECE_BYTES:
            now = self._clock()
            growth = read_new_records(self._log, self._position, self._last, self._raft)
            if not is_valid_position(self._log, self._position):  # the first file has the same name in every WAL
                raise Gap("the member's data was replaced")
            if not growth.records:
                self._reach_end(now)
                self._observations = add_observation(self._observations, Observation(now, self._position))
                return
            self._add(growth, self._clock())

    def _reach_end(self, now: float) -> None:
        """Record that the WAL had no unread records at the time ``now``, so that later entries have exact times."""
        if not self._is_timed:
            self._timed_from = now
        self.until, self._is_timed, self._is_resuming = now, True, False

    def _add(self, growth: NewRecords, now: float) -> None:
        """Append the records that were read by the time ``now`` to the buffer, and record the time of their entries.

        The entries are dated to ``until``, so that no restored point in time lacks an entry that existed then.
        """
        delay = now - self.until
        if growth.first and self._is_timed and (self._is_resuming or delay > PRECISION_SECONDS):
            self._begin_untimed_period(now)
        self._records.append(growth.records)
        self.size += len(growth.records)
        self._position = growth.position
        if growth.first:
            # A new leader replaces entries that were not committed.
            self._moments = [(moment, min(index, growth.first - 1)) for moment, index in self._moments]
            self._moments.append((self.until, growth.last))
            if self._is_timed and delay > _LATE_READ_SECONDS:
                self._moments.append((now, growth.last))
            self._first = min(self._first or growth.first, growth.first)
            self._last, self._term = growth.last, growth.term

    def _begin_untimed_period(self, now: float) -> None:
        """Finish the buffered piece, because only the start of a piece can be marked as having no exact times.

        The first piece of a chain stays open, because it needs a raft snapshot, and no earlier time can be restored.
        """
        if self._number and (self._records or self.until != self._finished_until):
            self._finish_piece()
        self.until = min(self.until, now)  # the clock may have been set back while no archiver was running
        self._is_timed = False

    def _finish_piece(self, raft_name: str = "", raft: int | None = None, raft_data: bytes = b"") -> None:
        """Queue the buffer as the next piece, with a raft snapshot if one is given, and empty the buffer.

        An empty piece that follows another empty piece reuses its number, and so replaces it.
        """
        content = Content(
            checksum=self._before,
            position=self._position,
            first=self._first,
            term=self._term,
            moments=tuple(self._moments),
            until=self.until,
            timed_from=self._timed_from if self._is_timed else self._clock(),
            metadata=self._metadata,
            raft_name=raft_name,
            raft_data=raft_data.hex(),
        )
        is_empty = not self._records and raft is None and not content.timed_from
        piece = Piece("", self._number - (is_empty and self._is_last_empty), self.until, self._last, raft)
        self._finished.append(_FinishedPiece(piece, content, tuple(self._records)))
        if raft is not None:
            self._stored_raft = raft
        self._number, self._is_last_empty, self._finished_until = piece.number + 1, is_empty, self.until
        self._clear()

    def write(self) -> None:
        """Write the buffered records, and a new raft snapshot if there is one, as the next pieces of the chain.

        :raises OSError: a piece could not be written. This object cannot be used afterwards.
        """
        in_database = read_applied(os.path.join(self._data, "db"))
        with self._lock:
            name, raft, data, applied = "", None, b"", (0, 0)
            with contextlib.suppress(OSError):
                found = self._new_raft_snapshot()
                if is_valid_position(self._log, self._position):  # otherwise these files belong to other data
                    (name, raft, data), applied = found, in_database
            self._finish_piece(name, raft, data)
            finished, self._finished = self._finished, []
            self._observations, self.size = [], 0
        os.makedirs(self._chain, mode=0o700, exist_ok=True)
        for each in finished:
            content = dataclasses.replace(each.content, applied=applied)
            write_piece(self._chain, each.piece, content, b"".join(each.records))
        self._journal.clear()

    def write_journal(self) -> None:
        """Append the times of the reads since the last call, or since the last piece, to the time journal."""
        with self._lock:
            observations, self._observations = self._observations, []
        self._journal.append(observations)

    def _new_raft_snapshot(self) -> tuple[str, int | None, bytes]:
        """Return the file name, index and content of the newest raft snapshot, if the next piece should include it.

        The result is ``("", None, b"")`` if the raft snapshot is already archived, incomplete, or ahead of the records
        that were read. It is ``("", 0, b"")`` if a new chain's member has no raft snapshot yet.
        """
        name, index = newest_raft_snapshot(self._data)
        if not self._stored_raft < index <= self._last:
            return "", None, b""
        if not name:
            return "", 0, b""
        data = read_file(os.path.join(self._data, name))
        return (name, index, data) if is_whole_raft_snapshot(data) else ("", None, b"")


def read_applied(path: str) -> tuple[int, int]:
    """Read the applied raft index and its revision from ``path``, the database file of a running member.

    etcd may reuse a page while the page is being read, so a result only counts if two successive readable results
    agree. Return ``(0, 0)`` if that does not happen within ``_MAX_DATABASE_READS`` attempts.
    """
    former = (0, 0)
    for _attempt in range(_MAX_DATABASE_READS):
        try:
            with contextlib.closing(Database(path)) as database:
                applied = database.read_index_and_revision()
        except DataError:
            continue
        if applied == former:
            return applied
        former = applied
    return 0, 0


def archive(config: BackupConfig, stopping: threading.Event) -> None:
    """Archive the WAL until ``stopping`` is set.

    An archiving period ends early once the subcommand ``keep`` has taken the first base snapshot, because a chain can
    only be restored if it reaches past that snapshot.

    :raises Gap: the WAL does not continue or pieces are missing, so a new chain has to begin.
    :raises SnapshotError: there is no WAL yet or not enough disk space, or another user can change the backup
        directory.
    :raises OSError: the WAL cannot be read, or a piece cannot be written.
    """
    cluster, backups = config.cluster, config.directory
    log, data = find_wal_and_snap_directories(config)
    require_mounted(backups)
    make_directory(backups)
    make_directory(archive_directory(backups, cluster))
    current = Archive(backups, cluster, log, data, time.time)
    _remove_partial_files(archive_directory(backups, cluster), current.member_id)
    write_archive_metrics(config, current)  # otherwise no alert would fire if the first piece cannot be written
    helper = _Helper(config, current.member_id)
    due, every, running = 0.0, _INITIAL_PERIOD_SECONDS, True
    journal_written = time.monotonic()
    chain_without_base: Chain | None = None
    space = _SpaceWatch(config, helper)

    def write() -> list[Chain]:
        """Check the free space, write a piece and the metrics, and return the member's chains."""
        _verify_space(config)
        current.write()
        return write_archive_metrics(config, current)

    while running:
        running = not stopping.wait(_POLL_SECONDS)
        try:
            current.read()
        except (Gap, OSError):  # OSError: the data or its disk is gone
            if current.size:
                _verify_space(config)
                current.write()
            raise
        if time.monotonic() - journal_written >= _JOURNAL_SECONDS:
            journal_written = time.monotonic()
            current.read_during(current.write_journal)
        now = time.time()
        if chain_without_base is not None and not helper.is_running:
            if not _needs_base(config, chain_without_base):
                due = min(due, now + 1)  # the names of pieces have whole seconds
            chain_without_base = None
        is_due = not now < due <= now + every  # also true if the clock was set back
        may_wait = running and 0 <= now - due < _MAX_SPACE_WAIT_SECONDS and current.size < PIECE_BYTES
        if may_wait and current.read_during(space.is_lacking):
            continue  # an error would end the reading, and the next writes would have no exact times
        own = current.read_during(write) if is_due or current.size >= PIECE_BYTES or not running else []
        if is_due and running:
            if not own or not is_replayable(own[-1].pieces):
                raise Gap("pieces of the archive are missing")
            every = archiving_period_seconds(config, own[-1])
            due = next_period(now, every, config.offset_seconds)
            if not helper.is_running and _needs_maintenance(config, own[-1], now, every):
                helper.start()
                chain_without_base = own[-1] if _needs_base(config, own[-1]) else None


def _needs_base(config: BackupConfig, chain: Chain) -> bool:
    """Return whether ``keep`` has to take a base snapshot, for the host or for the restic repository."""
    return not has_base(config, chain, stored=is_repository_configured(os.environ))


def _needs_maintenance(config: BackupConfig, chain: Chain, now: float, every: float) -> bool:
    """Return whether maintenance is due: for a restic repository, for pruning, or for a missing base snapshot.

    Pruning is due only in the first ``every`` seconds of each hour, because finding the old pieces in an archive of 90
    days takes seconds.
    """
    return is_repository_configured(os.environ) or now % _PRUNE_INTERVAL_SECONDS < every or not has_base(config, chain)


def archiving_period_seconds(config: BackupConfig, chain: Chain) -> float:
    """Return the archiving period in seconds: how often a piece is written, and how often the members take turns.

    While the chain has no base snapshot, it cannot be restored, so the period is at most a minute.
    """
    every = config.log_every_seconds
    return every if has_base(config, chain) else min(every, _INITIAL_PERIOD_SECONDS)


def has_base(config: BackupConfig, chain: Chain, *, stored: bool = False) -> bool:
    """Return whether the backup directory has a snapshot on which ``chain`` can be replayed.

    With ``stored``, the snapshot that a restore leaves behind does not count, because it is not in the restic
    repository.
    """
    taken = list_local_snapshots(config.directory, config.cluster)
    return any(is_base(snapshot, chain) for snapshot in taken if not stored or snapshot.problem != RESTORED_FROM)


def rotate_turn(turn: int, voters: int) -> int:
    """Shift a turn number by one for each completed round of ``voters`` turns, so that the order of members rotates.

    On a busy machine, a member may run only in every third period, and could otherwise always miss its turn.
    """
    return turn + turn // voters


def next_period(now: float, every: float, offset: float) -> float:
    """Return the start time of the next period of ``every`` seconds, in seconds since the epoch.

    The periods are the same on every host, so that one host in each period can store its WAL archive.
    """
    return (now - offset) // every * every + every + offset


def _verify_space(config: BackupConfig) -> None:
    """Create or verify the backup directory, and check that a piece leaves the space for the member and a restore."""
    directory = config.directory
    make_directory(directory)
    needed_bytes = measure_demand(config, read_last_turn(config)).count_piece_bytes(measure_temporary_files(directory))
    require_free_space(directory, needed_bytes, "etcd on the disk of the WAL archive", BackupDiskFull, NO_SPACE_REMEDY)


class _Helper:
    """The subcommand ``keep``, which does the slow work in a child process."""

    def __init__(self, config: BackupConfig, member_id: str) -> None:
        """Store the command. Nothing is started yet."""
        self._command = ["nice", *host_tool_command("keep", config.path, member_id)]
        self._process: subprocess.Popen[bytes] | None = None

    @property
    def is_running(self) -> bool:
        """Whether the last process has yet to end."""
        return self._process is not None and self._process.poll() is None

    def start(self) -> None:
        """Start a new process."""
        self._process = subprocess.Popen(self._command)


class _SpaceWatch:
    """Tells whether the next piece lacks space, and measures a full disk only every few seconds."""

    def __init__(self, config: BackupConfig, helper: _Helper) -> None:
        """Store the configuration, and the helper that makes room. Nothing is measured yet."""
        self._config, self._helper = config, helper
        self._lacked_at = -math.inf
        self._has_started_helper = False

    def is_lacking(self) -> bool:
        """Return whether ``_verify_space`` fails, or has just failed. Start the helper once for each shortage."""
        if time.monotonic() - self._lacked_at < _MAX_RETRY_SECONDS:
            return True
        try:
            _verify_space(self._config)
        except SnapshotError:
            self._lacked_at = time.monotonic()
            if not self._has_started_helper and not self._helper.is_running:
                self._helper.start()
                self._has_started_helper = True
            return True
        self._has_started_helper = False
        return False


def _remove_partial_files(directory: str, member_id: str) -> None:
    """Remove the partial files that a killed archiver of this member has left.

    ``directory`` is the cluster's WAL archive, which other members may share.
    """
    for chain in (name for name in list_directory(directory) if f"-{member_id}-" in name):
        for name in list_directory(os.path.join(directory, chain)):
            if name.startswith(PARTIAL):
                os.unlink(os.path.join(directory, chain, name))


def write_archive_metrics(config: BackupConfig, current: Archive) -> list[Chain]:
    """Write the metrics of the WAL archive, and return the member's chains with the current chain last."""
    cluster, backups = config.cluster, config.directory
    own = [chain for chain in list_chains(backups, cluster) if chain.member_id == current.member_id]
    own.sort(key=lambda chain: (current.is_writing(chain), chain.pieces[-1].number if current.is_writing(chain) else 0))
    spans = restorable_spans(own, list_local_snapshots(backups, cluster))
    until = own[-1].pieces[-1].until if own else 0
    values = {
        "until_timestamp_seconds": until,
        "since_timestamp_seconds": spans[-1][0] if spans and spans[-1][1] == until else 0,
        "gap_timestamp_seconds": own[-1].pieces[0].until if len(own) > 1 else 0,
        "interval_seconds": config.log_every_seconds,
    }
    if is_repository_configured(os.environ):
        mark = os.path.join(archive_directory(backups, cluster), _STORED_MARKER_PREFIX + current.member_id)
        values["stored_timestamp_seconds"] = modification_time(mark)
    write_gauges(config, "log_archive", values, current.cluster_id)
    return own


def maintain_archive(config: BackupConfig, member_id: str) -> str:
    """Do the slow maintenance of the WAL archive, and return a message about what was done, which may be empty.

    :raises SnapshotError: another user can change the backup directory, the member has no quorum, or taking the
        snapshot or storing the archive failed.
    """
    cluster, backups = config.cluster, config.directory
    make_directory(backups)
    tidy_directory(config)
    now = time.time()
    own = [chain for chain in list_chains(backups, cluster) if chain.member_id == member_id]
    if not own:
        return ""
    with contextlib.suppress(SnapshotError):  # the member has lost its data
        present = find_present_chain(own, find_wal_and_snap_directories(config)[0])
        own.sort(key=lambda chain: chain is present)
    repository = Restic(cluster, os.environ) if is_repository_configured(os.environ) else None
    needs_base = _needs_base(config, own[-1])
    if not needs_base and not repository:
        return ""
    programs = scheduled_binaries(config)
    turn = int((now - config.offset_seconds) // archiving_period_seconds(config, own[-1]))
    seen = Cluster(programs)
    if not seen.is_own_turn(rotate_turn(turn, seen.voters)):
        return ""
    done = back_up(config, programs, seen) if needs_base else ""
    if repository:
        done = "\n".join(filter(None, (done, _upload(config, repository, programs, seen, own))))
    return done


def _upload(config: BackupConfig, repository: Restic, programs: Binaries, seen: Cluster, own: t.Sequence[Chain]) -> str:
    """Store the member's WAL archive and any missing base snapshot, record the proof, prune, and return a message.

    An incomplete listing of the repository proves nothing, so only the WAL archive is stored then.

    :param own: the chains of the member, with the current chain last.
    """
    cluster, backups, chain = config.cluster, config.directory, own[-1]
    directory, note = archive_directory(backups, cluster), schedule_note_path(config)
    list_local = functools.partial(list_local_snapshots, backups, cluster)
    take = functools.partial(take_with_retention, config, programs, seen)
    with verify_and_record_store(repository, programs, note, metrics=config):
        require_room_for_upload(config, repository.place, PIECE_BYTES)
        listing = repository.list_entries()
        is_provable = not listing.unread and chain.cluster_id == seen.ids[0]
        base = ensure_stored_base(repository, note, listing, chain, list_local, take) if is_provable else None
        message = store_archive(repository, directory, own, seen.ids, listing, seen.branches)
    if base is not None:
        record_proof(repository, note, base, chain)
    # The metrics report the modification time of this file.
    write_atomically(os.path.join(directory, _STORED_MARKER_PREFIX + chain.member_id), "", 0o644)
    unread = f"The repository is neither checked nor pruned, because {listing.unread}." if listing.unread else ""
    uploader = Uploader(chain.member_id, seen.ids[0])
    expired_before = read_clock(config).find_time_before(config.keep_seconds)
    unpruned = prune_logs_if_due(repository, listing, uploader, expired_before, note, config)
    return "\n".join(filter(None, (message, unread, unpruned)))


def main(arguments: t.Sequence[str]) -> None:
    """Run the subcommand ``snapshot``, ``log`` or ``keep`` of the host tool, and exit with a message if it fails."""
    task, path, *more = arguments
    try:
        if task == "snapshot":
            _print(take_snapshot(path, *more))
            return
        config = load_config(path)
        if task == "keep":
            done = maintain_archive(config, *more)
            if done:
                _print(done)
            return
        stopping = threading.Event()
        # Set the event from another thread: the interrupted thread may be holding the event's lock.
        signal.signal(signal.SIGINT, lambda *_received: threading.Thread(target=stopping.set).start())
        archive_with_retries(config, stopping)
    except (SnapshotError, OSError) as failure:
        raise SystemExit(str(failure)) from None
    except KeyboardInterrupt:  # systemd stops the units with SIGINT
        raise SystemExit(f"Stopped during the subcommand {task}.") from None


def archive_with_retries(config: BackupConfig, stopping: threading.Event) -> None:
    """Archive the WAL until ``stopping`` is set. After a gap or an error, print the reason and start again.

    :raises OSError: a directory is read-only. The unit's sandbox only allows writing to the directories that existed
        when it started, so systemd has to start the unit again.
    :raises NotMounted: the backup directory's file system is not mounted. The sandbox would not show a later mount.
    """
    told, pause, cleaned = "", 0.0, -math.inf
    while not stopping.is_set():
        began = time.monotonic()
        try:
            archive(config, stopping)
        except (Gap, SnapshotError, OSError) as error:
            if isinstance(error, NotMounted) or (isinstance(error, OSError) and error.errno == errno.EROFS):
                raise
            if isinstance(error, BackupDiskFull) and began - cleaned > _INITIAL_PERIOD_SECONDS:
                cleaned = began  # otherwise only `keep` makes room, and it only runs after a piece was written
                tidy_directory(config)
            text = (
                f"The WAL archive has a gap and starts again, because {error}."
                if isinstance(error, Gap)
                else str(error)
            )
            has_worked = time.monotonic() - began > _MAX_RETRY_SECONDS
            if text != told or has_worked:
                told = text
                _print(text)
            # Retry almost at once, for example after a restore, and back off if the retry fails too.
            pause = _POLL_SECONDS if has_worked else min(2 * pause, _MAX_RETRY_SECONDS) or _POLL_SECONDS
            stopping.wait(pause)


def _print(text: str) -> None:
    """Write a line to stdout, and flush it."""
    sys.stdout.write(f"{text}\n")
    sys.stdout.flush()
