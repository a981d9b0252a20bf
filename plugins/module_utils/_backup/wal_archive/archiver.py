# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Archive the log of a member while it grows.

This is the subcommand ``log`` of the host tool, see ``_instance.schedule``. It runs all the time, because WAL entries
have no timestamps: only a process that reads the WAL often knows when each entry was written.

Every member archives its own log beside its own snapshots, so each disk is enough to restore any moment.
"""

# As a program, it has no AnsibleModule.run_command.
# pylint: disable=ansible-bad-function

from __future__ import annotations

import concurrent.futures
import contextlib
import errno
import itertools
import json
import math
import os
import signal
import subprocess
import sys
import threading
import time
import typing as t

from ..._core.errors import DataError
from ..._data_directory.bolt import Database
from ..._data_directory.wal_record import fields, number
from ..._data_directory.wal_tail import (
    Gap,
    Growth,
    Position,
    beginning,
    grown,
    is_valid,
    is_whole_raft_snapshot,
    raft_snapshot,
)
from ..._machine.files import list_directory, remove_file, verify_free, write_whole, written_at
from ..._machine.owner_files import read_file
from ..snapshot.binaries import scheduled_programs, variables_in
from ..snapshot.directory import make_directory
from ..snapshot.files import PARTIAL, RESTORED_FROM, SnapshotError, snapshots
from ..snapshot.metrics import write_gauges
from ..snapshot.repository import storing
from ..snapshot.restic import Restic, names_repository
from ..snapshot.scheduled import again, back_up
from ..snapshot.scheduled import main as take_snapshot
from ..snapshot.stored_note import note_of
from ..snapshot.verification import SHORTEN, Cluster
from .pieces import (
    Chain,
    Content,
    Piece,
    can_begin,
    chain_name,
    chains,
    directory_of,
    former_chains,
    is_base,
    outdated,
    read_content,
    replaced,
    restorable,
    write_piece,
)
from .stored_logs import store_archive
from .timeline import find_present_chain

_LOOK = 0.05  # seconds between looks at the log, by which a moment may be late
_LARGE = 16 << 20  # bytes of records after which a piece is written early
_RESERVE = 256 << 20  # bytes that are left free for etcd, which may share the disk
_RETRY = 5.0  # seconds between attempts at most, while the log cannot be archived
_TURN = 60.0  # seconds for which a member may take its first snapshot, if pieces are written less often
_CLEANING = 3600.0  # seconds after which old pieces are removed
_REPLACED = 3600.0  # seconds for which a piece stays after another one has replaced it: a restore may read it
_NICE = 10
_STORED = "stored-"  # begins the name of a member's file that is written whenever the repository has got the log
_READINGS = 5
_FORGET = 60  # of so many entries in a restic repository, one remains

T = t.TypeVar("T")


class Config(t.NamedTuple):
    """What ``backup.json`` has, and where the member's log is. ``log_every`` is in seconds."""

    path: str
    values: dict[str, t.Any]

    @property
    def places(self) -> tuple[str, str]:
        """The directories of the member's log and of its raft snapshots.

        :raises SnapshotError: there is no member.
        """
        settings = variables_in(os.path.join(os.path.dirname(self.path), "etcd.env"))
        data = self.values.get("data_dir") or settings.get("ETCD_DATA_DIR", "")
        log = self.values.get("wal_dir") or settings.get("ETCD_WAL_DIR") or os.path.join(data, "member", "wal")
        if not os.path.isdir(log):
            raise SnapshotError(f"There is no log in {log} yet.")
        return log, os.path.join(data, "member", "snap")


class Archive:
    """The log of one member, which continues a chain or begins one.

    ``until`` is when all of the log had been read, in seconds since the epoch, and ``size`` is how many bytes of it are
    to be written.
    """

    def __init__(self, backups: str, cluster: str, log: str, data: str, clock: t.Callable[[], float]) -> None:
        """:raises Gap: the log is not complete yet."""
        self._log, self._data, self._clock = log, data, clock
        self._lock = threading.Lock()
        self._raft = raft_snapshot(data)[1]
        self._position, metadata = beginning(log, self._raft)
        self._metadata = metadata.hex()
        ids = fields(metadata)
        self.member_id, self.cluster_id = (format(number(ids.get(field)), "x") for field in (1, 2))
        self._number, self._last, self._stored_raft = 0, self._raft, -1
        self._is_timed = True
        self._is_last_empty = False
        self.until = clock()
        own = [chain for chain in chains(backups, cluster) if chain.member_id == self.member_id]
        present = find_present_chain(own, log)
        if present is None or not self._continue(present):
            self._begin(directory_of(backups, cluster))
        self._clear()

    def is_writing(self, chain: Chain) -> bool:
        """Return whether new pieces are added to the directory of this chain."""
        return os.path.dirname(os.path.dirname(chain.pieces[-1].path)) == self._chain

    def _begin(self, directory: str) -> None:
        names = (chain_name(self.until + later, self.member_id, self.cluster_id) for later in itertools.count())
        paths = (os.path.join(directory, name) for name in names)
        self._chain = next(path for path in paths if not os.path.exists(path))

    def _continue(self, chain: Chain) -> bool:
        """Go on where a former process has ended, if the log still has that."""
        newest = chain.pieces[-1]
        try:
            position = Position(*read_content(newest.path).position)
        except SnapshotError:
            return False
        if chain.cluster_id != self.cluster_id or not can_begin(chain.pieces) or not is_valid(self._log, position):
            return False
        self._chain = os.path.dirname(os.path.dirname(newest.path))
        self._position, self._number, self._last = position, newest.number + 1, newest.last
        self._is_timed = False  # until the end of the log is reached
        self._raft = self._stored_raft = max(piece.raft or 0 for piece in chain.pieces)
        return True

    def _clear(self) -> None:
        self._before = self._position.checksum
        self._records: list[bytes] = []
        self._moments: list[tuple[float, int]] = []
        self._first = self._term = self.size = 0
        self._timed_from = 0.0

    def read_during(self, work: t.Callable[[], T]) -> T:
        """Read the log while a thread with a lower priority works, which takes seconds on a busy machine."""
        with concurrent.futures.ThreadPoolExecutor(1, initializer=os.nice, initargs=(_NICE,)) as threads:
            working = threads.submit(work)
            while not concurrent.futures.wait([working], _LOOK).done:
                with contextlib.suppress(Gap, OSError):  # the next call raises it again
                    self.read()
            return working.result()

    def read(self) -> None:
        """Read what the log has grown by, or as much of it as a piece should have.

        :raises Gap: the log does not continue. What was read before can be written.
        """
        with self._lock:
            self._read()

    def _read(self) -> None:
        while self.size < _LARGE:
            now = self._clock()
            growth = grown(self._log, self._position, self._last, self._raft)
            if not is_valid(self._log, self._position):  # the first file has the same name in all logs
                raise Gap("the member has other data now")
            if not growth.records:
                if not self._is_timed and self._first:
                    self._timed_from = now
                self.until, self._is_timed = now, True
                return
            self._add(growth)

    def _add(self, growth: Growth) -> None:
        self._records.append(growth.records)
        self.size += len(growth.records)
        self._position = growth.position
        if growth.first:
            # A new leader replaces entries that were not committed.
            self._moments = [(moment, min(index, growth.first - 1)) for moment, index in self._moments]
            # They may be as old as the last look: no moment lacks an entry that it had.
            self._moments.append((self.until, growth.last))
            self._first = min(self._first or growth.first, growth.first)
            self._last, self._term = growth.last, growth.term

    def write(self) -> None:
        """Write a piece with all that was read since the last one.

        :raises OSError: it could not be written. This archive cannot be used any more.
        """
        applied = applied_in(os.path.join(self._data, "db"))
        with self._lock:
            name, raft, data = "", None, b""
            with contextlib.suppress(OSError):
                found = self._new_raft_snapshot()
                if is_valid(self._log, self._position):  # or it belongs to other data
                    name, raft, data = found
            content = Content(
                checksum=self._before,
                position=self._position,
                first=self._first,
                term=self._term,
                moments=tuple(self._moments),
                until=self.until,
                timed_from=self._timed_from if self._is_timed else self._clock(),
                applied=applied,
                metadata=self._metadata,
                raft_name=name,
                raft_data=data.hex(),
            )
            records = self._records
            is_empty = not records and raft is None
            piece = Piece("", self._number - (is_empty and self._is_last_empty), self.until, self._last, raft)
            if raft is not None:
                self._stored_raft = raft
            self._number, self._is_last_empty = piece.number + 1, is_empty
            self._clear()
        os.makedirs(self._chain, mode=0o700, exist_ok=True)
        write_piece(self._chain, piece, content, b"".join(records))

    def _new_raft_snapshot(self) -> tuple[str, int | None, bytes]:
        """Name, index and content of the newest raft snapshot, if no piece has it yet."""
        name, index = raft_snapshot(self._data)
        if not self._stored_raft < index <= self._last:
            return "", None, b""
        if not name:
            return "", 0, b""
        data = read_file(os.path.join(self._data, name))
        return (name, index, data) if is_whole_raft_snapshot(data) else ("", None, b"")


def applied_in(path: str) -> tuple[int, int]:
    """An index and its revision, from the database of a member that runs; 0 if it cannot be read.

    etcd may use a page anew while it is read, and does not do so all the time.
    """
    former = (0, 0)
    for _attempt in range(_READINGS):
        try:
            with contextlib.closing(Database(path)) as database:
                applied = database.applied()
        except DataError:
            continue
        if applied == former:
            return applied
        former = applied
    return 0, 0


def archive(config: Config, stopping: threading.Event) -> None:
    """Archive the log until ``stopping`` is set.

    :raises Gap: the log does not continue, so a new chain has to begin.
    :raises SnapshotError: there is no log yet, or no space.
    """
    cluster, backups = config.values["cluster"], config.values["directory"]
    log, data = config.places
    make_directory(backups)
    make_directory(directory_of(backups, cluster))
    current = Archive(backups, cluster, log, data, time.time)
    _sweep(directory_of(backups, cluster), current.member_id)
    report(config, current)  # or no alert would fire if the first piece cannot be written
    helper: subprocess.Popen[bytes] | None = None
    due, every, running = 0.0, _TURN, True

    def write() -> list[Chain]:
        _verify_space(backups)
        current.write()
        return report(config, current)

    while running:
        running = not stopping.wait(_LOOK)
        try:
            current.read()
        except (Gap, OSError):  # also if the data is gone, or its disk
            if current.size:
                _verify_space(backups)
                current.write()
            raise
        now = time.time()
        is_due = not now < due <= now + every  # or the clock was set back
        own = current.read_during(write) if is_due or current.size >= _LARGE or not running else []
        if is_due and running:
            if not own or not can_begin(own[-1].pieces):
                raise Gap("pieces of it are missing")
            every = period(config, own[-1])
            due = next_period(now, every, config.values["offset"])
            if (helper is None or helper.poll() is not None) and _needs_keeping(config, own[-1], now, every):
                helper = subprocess.Popen(["nice", *again("keep", config.path, current.member_id)])


def _needs_keeping(config: Config, chain: Chain, now: float, every: float) -> bool:
    """Whether there is something to do for ``keep``. What is old is removed once an hour: in an archive of 90 days, it
    takes seconds to find.
    """
    return names_repository(os.environ) or now % _CLEANING < every or not has_base(config, chain)


def period(config: Config, chain: Chain) -> float:
    """How often pieces are written, and members take turns. Before its first snapshot, no moment of a chain can be
    restored, so until then it is at least once a minute.
    """
    every: float = config.values["log_every"]
    return every if has_base(config, chain) else min(every, _TURN)


def has_base(config: Config, chain: Chain, *, stored: bool = False) -> bool:
    """Whether there is a snapshot from which moments can be restored with a chain, also one that is ``stored`` outside
    the hosts.
    """
    taken = snapshots(config.values["directory"], config.values["cluster"])
    return any(is_base(snapshot, chain) for snapshot in taken if not stored or snapshot.problem != RESTORED_FROM)


def shifted(turn: int, voters: int) -> int:
    """Let another member begin each round. On a busy machine, one may only see every third period."""
    return turn + turn // voters


def next_period(now: float, every: float, offset: float) -> float:
    """When the next period begins, which is at the same time on every host: one of them stores its log in each."""
    return (now - offset) // every * every + every + offset


def _verify_space(directory: str) -> None:
    make_directory(directory)
    verify_free(directory, _RESERVE, "etcd beside the archived log", SnapshotError, SHORTEN)


def _sweep(directory: str, member_id: str) -> None:
    """Remove what a killed process has left. Other members may be writing to the same directory."""
    for chain in (name for name in list_directory(directory) if f"-{member_id}-" in name):
        for name in list_directory(os.path.join(directory, chain)):
            if name.startswith(PARTIAL):
                os.unlink(os.path.join(directory, chain, name))


def report(config: Config, current: Archive) -> list[Chain]:
    """Write the metrics: until when the log is archived, since when any moment can be restored, and the last gap.

    Returns the member's chains, the present one last.
    """
    cluster, backups = config.values["cluster"], config.values["directory"]
    own = [chain for chain in chains(backups, cluster) if chain.member_id == current.member_id]
    own.sort(key=lambda chain: (current.is_writing(chain), chain.pieces[-1].number if current.is_writing(chain) else 0))
    spans = restorable(own, snapshots(backups, cluster))
    until = own[-1].pieces[-1].until if own else 0
    values = {
        "until_timestamp_seconds": until,
        "since_timestamp_seconds": spans[-1][0] if spans and spans[-1][1] == until else 0,
        "gap_timestamp_seconds": own[-1].pieces[0].until if len(own) > 1 else 0,
        "interval_seconds": config.values["log_every"],
    }
    if names_repository(os.environ):
        mark = os.path.join(directory_of(backups, cluster), _STORED + current.member_id)
        values["stored_timestamp_seconds"] = written_at(mark)
    write_gauges(config.values, "log_archive", values, current.cluster_id)
    return own


def keep(config: Config, member_id: str) -> str:
    """What may take longer: remove what is old, take the snapshot with which a chain begins, and store the log in the
    restic repository. Members take turns with the last two. Returns what was done.

    :raises SnapshotError: it failed.
    """
    cluster, backups = config.values["cluster"], config.values["directory"]
    make_directory(backups)
    now = time.time()
    own = [chain for chain in remove_outdated(config, now) if chain.member_id == member_id]
    if not own:
        return ""
    with contextlib.suppress(SnapshotError):  # the member has lost its data
        present = find_present_chain(own, config.places[0])
        own.sort(key=lambda chain: chain is present)
    repository = Restic(cluster, os.environ) if names_repository(os.environ) else None
    needs_base = not has_base(config, own[-1], stored=repository is not None)
    if not needs_base and not repository:
        return ""
    programs = scheduled_programs(config.path, config.values)
    turn = int((now - config.values["offset"]) // period(config, own[-1]))
    seen = Cluster(programs)
    if not seen.is_next(shifted(turn, seen.voters)):
        return ""
    done = back_up(config.values, programs, seen.voters) if needs_base else ""
    if repository:
        directory = directory_of(backups, cluster)
        note = note_of(backups, cluster, config.values["config_dir"])
        expired_before = _expired_before(config, now) if turn % _FORGET == 0 else None
        with storing(repository, programs, note, metrics=config.values):
            message = store_archive(repository, directory, own, seen.ids, expired_before=expired_before)
        done = "\n".join(filter(None, (done, message)))
        write_whole(os.path.join(directory, _STORED + member_id), "", 0o644)  # its time is reported
    return done


def _expired_before(config: Config, now: float) -> float:
    """Return the time before which no backups are kept. The oldest snapshot guards against a clock that is ahead."""
    taken = snapshots(config.values["directory"], config.values["cluster"])
    return float(min([now - config.values["keep"], *(snapshot.time for snapshot in taken)]))


def remove_outdated(config: Config, now: float) -> tuple[Chain, ...]:
    """Remove the pieces that no snapshot needs. Return the cluster's chains as they were before."""
    cluster, backups = config.values["cluster"], config.values["directory"]
    taken = snapshots(backups)  # of all clusters: the names of some only differ in characters that no file has
    all_chains = chains(backups, cluster)
    cluster_ids = {chain.cluster_id for chain in all_chains}
    for chain in (*all_chains, *former_chains(backups, cluster, cluster_ids)):
        remove(outdated(chain, taken, now))
    remove(replaced(backups, cluster, now - _REPLACED))
    return all_chains


def remove(pieces: t.Iterable[Piece]) -> None:
    """Remove pieces, and directories without any."""
    for piece in pieces:
        hour = os.path.dirname(piece.path)
        remove_file(piece.path)
        for directory in (hour, os.path.dirname(hour)):
            with contextlib.suppress(OSError):  # it has others
                os.rmdir(directory)


def main(arguments: t.Sequence[str]) -> None:
    """Carry out what the first argument says: archive the ``log``, ``keep`` it, or take or store a ``snapshot``. The
    next one is the path of the configuration.
    """
    task, path, *more = arguments
    try:
        if task == "snapshot":
            _print(take_snapshot(path, *more))
            return
        with open(path, encoding="utf-8") as stream:
            config = Config(path, json.load(stream))
        if task == "keep":
            done = keep(config, *more)
            if done:
                _print(done)
            return
        stopping = threading.Event()
        # Not in this thread: it may hold the lock of what is set.
        signal.signal(signal.SIGINT, lambda *_received: threading.Thread(target=stopping.set).start())
        archive_always(config, stopping)
    except (SnapshotError, OSError) as failure:
        raise SystemExit(str(failure)) from None
    except KeyboardInterrupt:  # systemd stops the units with SIGINT
        raise SystemExit(f"Stopped during the subcommand {task}.") from None


def archive_always(config: Config, stopping: threading.Event) -> None:
    """Archive the log until ``stopping`` is set, whatever happens to it.

    :raises OSError: a directory is read-only. The unit's sandbox only allows writing to the directories that existed
        when it started, so systemd has to start the unit again.
    """
    told, pause, cleaned = "", 0.0, -math.inf
    while not stopping.is_set():
        began = time.monotonic()
        try:
            archive(config, stopping)
        except (Gap, SnapshotError, OSError) as error:
            if isinstance(error, OSError) and error.errno == errno.EROFS:
                raise
            if isinstance(error, SnapshotError) and error.remedy == SHORTEN and began - cleaned > _TURN:
                cleaned = began  # otherwise only `keep` removes pieces, and it only runs after a piece was written
                remove_outdated(config, time.time())
            text = f"The log is archived anew, since {error}." if isinstance(error, Gap) else str(error)
            has_worked = time.monotonic() - began > _RETRY
            if text != told or has_worked:
                told = text
                _print(text)
            # Nearly at once, as after a restore. If that fails again, less and less often.
            pause = _LOOK if has_worked else min(2 * pause, _RETRY) or _LOOK
            stopping.wait(pause)


def _print(text: str) -> None:
    sys.stdout.write(f"{text}\n")
    sys.stdout.flush()
