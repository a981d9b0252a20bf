# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Create a snapshot from the data of a member whose cluster has lost its quorum, even if the data is damaged.

Only etcd's own tools change the keys. ``etcdutl snapshot restore`` turns a copy of the database into a new data
directory, and a temporary etcd server applies the WAL entries that the database lacks. The member's files are only
read.
"""

from __future__ import annotations

import dataclasses
import os
import shutil
import time

from .._core.errors import DataError, Refused
from .._core.settings.data_directories import DataDirectories
from .._data_directory.assessment import Recovery, describe_total_loss, find_recoveries, read_newest_database
from .._data_directory.wal_record import Fields, as_integer, bytes_field, decode_fields
from .._data_directory.wal_scan import read_entries
from .._machine.files import list_directory
from .._machine.owner_files import copy_files
from .._machine.waiting import attempts
from .disk_usage import measure_file
from .restore.raft_index import raise_raft_index
from .restore_room import require_restore_room
from .snapshot.binaries import Binaries
from .snapshot.files import SnapshotError, pack_snapshot
from .snapshot.server import run_temporary_server
from .snapshot.unprivileged import scratch_directory
from .wal_archive.replay import apply_requests

_IDLE_SECONDS = 0.3  # a database that was not modified for this long counts as idle
_COPY_TIMEOUT_SECONDS = 300.0
_STEP = "recovering a copy of the data"
_RESERVE_BYTES = 420 << 20  # for the WAL files that etcd preallocates, and the reserve that a replay keeps free
# The fields of an InternalRaftRequest that refer to the previous members: a v2 request, the cluster version, the
# attributes of a member, and a downgrade.
_MEMBERSHIP_FIELDS = frozenset({2, 1300, 1301, 1302})


@dataclasses.dataclass(frozen=True)
class Salvaged:
    """The state in a snapshot of a member's data. See ``Recovery`` for ``source`` and ``loss``."""

    revision: int
    source: str
    loss: str


def salvage_snapshot(
    programs: Binaries, places: DataDirectories, file: str, *, allow_data_loss: bool = False
) -> Salvaged:
    """Write a snapshot to ``file`` with the newest state that a copy of a member's data yields.

    The member does not know which of its last WAL entries were committed, so all entries are treated as committed. An
    unacknowledged write may appear, as after any lost connection.

    :raises Refused: writes of this member may be lost, and ``allow_data_loss`` is false. Or disk space is lacking.
    :raises DataError: the data is still changing, or nothing can be recovered from it.
    """
    with scratch_directory(os.path.dirname(file), programs.owner) as temporary:
        copy = os.path.join(temporary, "copy")
        copied_wal = DataDirectories.of(copy).log

        def with_original_paths(text: str) -> str:
            """Return a text with the paths of the member's files in place of the paths of their copies."""
            return text.replace(copied_wal, places.log).replace(copy, places.data)

        copy_bytes = _measure_member_data(places)
        total_bytes = copy_bytes + measure_file(places.database) + _RESERVE_BYTES
        require_restore_room(temporary, copy_bytes, total_bytes, _STEP)
        _copy_member_data(places, copy)
        database = read_newest_database(copy, verifies=True)
        failures = []
        for recovery in find_recoveries(database, copied_wal):
            replayed = os.path.join(temporary, "replayed")
            try:
                revision = _replay(programs, recovery, replayed, copy_bytes)
            except SnapshotError as error:
                failures.append(f"with the {recovery.source}, {error.message.rstrip('.')}")
                shutil.rmtree(replayed, ignore_errors=True)
                continue
            salvaged = Salvaged(revision, recovery.source, with_original_paths(recovery.loss))
            verify_consent(salvaged, allow_data_loss=allow_data_loss)
            pack_snapshot(os.path.join(replayed, "data"), file)
            return salvaged
        reason = with_original_paths("; ".join(failures) or describe_total_loss(database, copied_wal))
    raise DataError(
        f"Nothing could be recovered from {places.data}: {reason}.",
        remedy="If another member still has data, rename this directory and run again. Otherwise, restore a backup: "
        "run quorum.etcd.restore -e etcd_restore=latest -e etcd_allow_data_loss=true.",
    )


def verify_consent(salvaged: Salvaged, *, allow_data_loss: bool) -> None:
    """Raise ``Refused`` if the recovered state may lack writes, unless the user has allowed that."""
    if salvaged.loss and not allow_data_loss:
        raise Refused(
            f"Revision {salvaged.revision:,} can be recovered from the {salvaged.source}. Later writes may be lost, "
            f"because {salvaged.loss}.",
            remedy="To restore that revision, add -e etcd_allow_data_loss=true.",
        )


def _replay(programs: Binaries, recovery: Recovery, directory: str, copy_bytes: int) -> int:
    """Create the data directory ``data`` with the recovered state in the new ``directory``, and return its revision.

    :param copy_bytes: the space that the copy of the member's data already takes.
    :raises SnapshotError: etcd or etcdutl fails with this data.
    :raises Refused: there is not enough disk space, which says nothing about the data.
    """
    os.mkdir(directory, 0o700)
    database = recovery.database.path if recovery.database else _create_empty_database(programs, directory)
    step_bytes = os.path.getsize(database) + _RESERVE_BYTES
    require_restore_room(directory, step_bytes, copy_bytes + step_bytes, _STEP)
    data_dir = os.path.join(directory, "data")
    programs.restore(database, data_dir, "--skip-hash-check")
    raise_raft_index(data_dir, recovery.index)  # the restored members count on from the snapshot's index
    entries = read_entries(recovery.scan, recovery.stretch, recovery.base_index) if recovery.stretch else ()
    apply_requests(programs, data_dir, filter(None, map(_client_request, entries)))
    return max(read_newest_database(data_dir, verifies=False).revision, 1)  # an empty cluster has the revision 1


def _create_empty_database(programs: Binaries, directory: str) -> str:
    """Let etcd create the database of a new cluster below ``directory``, and return the path of the database."""
    data_dir = os.path.join(directory, "empty")
    os.mkdir(data_dir, 0o700)
    with run_temporary_server(programs, data_dir):
        pass
    shutil.rmtree(DataDirectories.of(data_dir).log)
    return DataDirectories.of(data_dir).database


def _client_request(entry: Fields) -> bytes:
    """Return the request in a raft entry, or ``b""`` if it concerns the members, which a restore replaces."""
    is_membership_change = bool(as_integer(entry.get(1)))
    request = bytes_field(entry, 4)
    return b"" if is_membership_change or not _MEMBERSHIP_FIELDS.isdisjoint(decode_fields(request)) else request


def _measure_member_data(places: DataDirectories) -> int:
    """Return the bytes of a member's database and WAL, as far as they exist."""
    paths = (os.path.join(directory, name) for directory in places.directories for name in list_directory(directory))
    return sum(map(measure_file, paths))


def _copy_member_data(places: DataDirectories, copy: str) -> None:
    """Replace the directory ``copy`` with a copy of a member's database and WAL, as far as they exist.

    A server without quorum may keep running, because it only writes while it applies its last entries.
    """
    database, copied = places.database, DataDirectories.of(copy)
    try:
        for _attempt in attempts(_COPY_TIMEOUT_SECONDS, _IDLE_SECONDS):
            modified = _modification_time(database)
            # After a power cut, the clock may be behind the time of the file.
            if abs(time.time() - modified) > _IDLE_SECONDS:
                shutil.rmtree(copy, ignore_errors=True)
                for source, target in ((places.log, copied.log), (places.snap, copied.snap)):
                    if os.path.lexists(source):
                        copy_files(source, target)
                if _modification_time(database) == modified:
                    return
    except (OSError, shutil.Error) as error:
        raise DataError(f"The data in {places.data} cannot be copied: {error}.") from error
    raise DataError(f"{database} is being written to.", remedy="Stop the servers (quorum.etcd.stop -e etcd_stop=true).")


def _modification_time(path: str) -> float:
    """Return when a file was last modified, in seconds since the epoch, or 0 if it does not exist."""
    try:
        return os.stat(path).st_mtime
    except FileNotFoundError:
        return 0.0
