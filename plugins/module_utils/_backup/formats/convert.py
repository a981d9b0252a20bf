# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Convert a backup in any supported format to a snapshot. The backup itself is only read."""

from __future__ import annotations

import contextlib
import os
import shutil
import tempfile
import typing as t

from ..._core.errors import QuorumError, Refused
from ..._core.settings.data_directories import DataDirectories
from ..._core.version import Version
from ..._data_directory import datadir
from ..._data_directory.bolt import Database
from ..._data_directory.cluster_version import read_cluster_version
from ..._machine.files import reporting_os_errors, require_free_space
from ..salvage import Salvaged, salvage_snapshot
from ..snapshot.binaries import Binaries
from ..snapshot.database import mixes_states, open_database, verify_structure
from ..snapshot.files import DAMAGED, PARTIAL, DamagedBackup, SnapshotError, is_intact, pack_snapshot
from ..snapshot.unprivileged import local_scratch_directory
from .recognize import has_checksum, needs_conversion
from .unpack import Unpacked, unpack

# Returns the binaries that replay a WAL, or raises ``QuorumError`` if there are none. Few backups need the binaries.
FindBinaries = t.Callable[[], Binaries]

_REPLAY_RESERVE_BYTES = 384 << 20  # etcd's next WAL files, and the reserve that a replay leaves free
_NO_CHECKSUM = "The database has no checksum, so only its structure was verified."
_IF_RUNNING = "If the member was running while it was copied, keys may be missing or wrong."


def convert(path: str, file: str, find_binaries: FindBinaries | None = None) -> str:
    """Write the backup at ``path`` to the snapshot ``file``, whose directory must be private and holds temporary files.

    Return sentences that tell the user what the snapshot was made from, and what it may lack.

    :param find_binaries: without this function, the WAL of a data directory is ignored.
    :raises SnapshotError: the backup is damaged or in no supported format, or there is not enough disk space.
    """
    needs_conversion(path)  # raises the error for an unsupported format
    with tempfile.TemporaryDirectory(prefix=PARTIAL, dir=os.path.dirname(file)) as scratch:
        backup = unpack(path, scratch)
        if backup.is_data_directory:
            note = _convert_data_directory(backup, file, find_binaries) + _describe_v2_keys(backup)
        else:
            origin = f"The backup is {backup.location.name} from the archive. " if backup.location.names else ""
            note = origin + _convert_database(backup, file)
        return (note.strip() + _describe_ignored_deltas(backup)).strip()


@contextlib.contextmanager
def open_backup(path: str, find_binaries: FindBinaries | None = None) -> t.Iterator[tuple[Database, str]]:
    """Verify a backup, and yield its database with the sentences from ``convert``.

    A snapshot is read in place. Any other backup is converted below ``TMPDIR``, or by default below /var/tmp.

    :raises SnapshotError: the backup is damaged or in no supported format, or there is not enough disk space.
    """
    with contextlib.ExitStack() as stack:
        snapshot, note = path, ""
        if needs_conversion(path):
            scratch = stack.enter_context(local_scratch_directory(os.environ.get("TMPDIR", "")))
            snapshot = os.path.join(scratch, "snapshot.db")
            note = convert(path, snapshot, find_binaries)
        yield stack.enter_context(open_database(snapshot)), note


def _convert_database(backup: Unpacked, file: str) -> str:
    """Verify the backup's database, and move it to the snapshot ``file``. Return a sentence if it had no checksum."""
    if has_checksum(os.path.getsize(backup.database)):
        if not is_intact(backup.database):
            raise DamagedBackup(DAMAGED.format(backup.database_location))
        shutil.move(backup.database, file)
        return ""
    size = verify_structure(backup.database, str(backup.database_location))
    with reporting_os_errors(file, "written", SnapshotError):
        os.truncate(backup.database, size)  # etcd allocates the file ahead of its content
        pack_snapshot(backup.directory, file)
    return f"{_NO_CHECKSUM} {_IF_RUNNING}"


def _convert_data_directory(backup: Unpacked, file: str, find_binaries: FindBinaries | None) -> str:
    """Write a data directory to the snapshot ``file``, with its WAL if that is usable. Return what was used."""
    if not os.path.isdir(backup.wal):
        problem = "It has no WAL files."
    elif find_binaries is None:
        problem = "Only a restore replays the WAL."
    else:
        with _hiding_mixed_database(backup):
            replayed = _replay_wal(backup, file, find_binaries)
        if isinstance(replayed, Salvaged):
            return _describe_replay(backup, replayed)
        problem = replayed
    if not os.path.exists(backup.database):
        raise SnapshotError(
            f"{backup.location.path} is a data directory without a database. {problem}", remedy="Use another backup."
        )
    return (
        f"The backup is a data directory, of which only the database is used, so the last writes may be missing. "
        f"{problem} {_convert_database(backup, file)}"
    ).strip()


@contextlib.contextmanager
def _hiding_mixed_database(backup: Unpacked) -> t.Iterator[None]:
    """Keep a database that mixes two states out of a replay, which then uses only the WAL."""
    if not mixes_states(backup.database):
        yield
        return
    hidden = os.path.join(backup.directory, "mixed.db")
    os.rename(backup.database, hidden)
    try:
        yield
    finally:
        os.rename(hidden, backup.database)


def _describe_replay(backup: Unpacked, salvaged: Salvaged) -> str:
    """Return sentences that say whether a snapshot has all writes of the data directory that it was made from."""
    caveat = "" if salvaged.source == "WAL" else f" {_IF_RUNNING}"  # only the database lacks checksums
    if not salvaged.loss:
        return f"The backup is a data directory, and the writes in its WAL are included.{caveat}"
    loss = salvaged.loss.replace(os.path.join(backup.directory, ""), "")
    return f"The backup is a data directory, but the last writes may be missing, because {loss}.{caveat}"


def _replay_wal(backup: Unpacked, file: str, find_binaries: FindBinaries) -> Salvaged | str:
    """Write the database and the WAL to the snapshot ``file``. Return what was recovered, or why that failed.

    :raises SnapshotError: the user can remove the obstacle, which is a full disk or the wrong version of etcd. Falling
        back to the database would then lose writes needlessly.
    """
    try:
        programs = find_binaries()
        installed = Version.parse_or_none(programs.version)
    except QuorumError as error:
        return f"Its WAL cannot be replayed: {error}"
    needed_bytes = _directory_size_bytes(backup.directory) + _REPLAY_RESERVE_BYTES
    require_free_space(os.path.realpath(backup.directory), needed_bytes, "replaying the WAL", SnapshotError)
    try:
        return salvage_snapshot(programs, DataDirectories.of(backup.directory), file, allow_data_loss=True)
    except Refused:  # the disk is full
        raise
    except QuorumError as error:
        written_by = read_cluster_version(backup.database)
        if written_by is not None and installed is not None and written_by[:2] != installed[:2]:
            raise SnapshotError(
                f"{backup.location.path} is a data directory of etcd {written_by.line}, and etcd {installed} does not "
                f"replay its WAL: {error.message}",
                remedy=f"Restore it with etcd {written_by.line} (etcd_version). To do without the writes that are only "
                "in the WAL, name its file member/snap/db instead.",
            ) from None
        return f"Its WAL cannot be replayed: {error.message}"


def _directory_size_bytes(directory: str) -> int:
    """Return the size of all files below a directory in bytes."""
    paths = (os.path.join(folder, name) for folder, _subfolders, names in os.walk(directory) for name in names)
    return sum(map(os.path.getsize, paths))


def _describe_ignored_deltas(backup: Unpacked) -> str:
    """Return a sentence to append if the archive has writes that the snapshot lacks, or else an empty string."""
    if not backup.deltas:
        return ""
    return f" The writes in the archive's incremental snapshots, such as {backup.deltas[0].name}, are not restored."


def _describe_v2_keys(backup: Unpacked) -> str:
    """Return a sentence to append if a data directory has data of the v2 API, or else an empty string."""
    data = datadir.observe(backup.directory, v2_keys=True)
    return " Its keys of the v2 API are left out." if data.v2_keys or data.v2_writes else ""
