# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""End the short leases in a copy of a snapshot, so that a restore gives no lock back to a former holder.

A short lease is a sign of life, for which a backup cannot vouch. One host ends the leases, and all members restore its
copy, so their data is identical before any client connects. Only etcd itself changes the keys.
"""

from __future__ import annotations

import contextlib
import os
import typing as t

from ..._core.restore_space import count_replay_bytes, count_restore_bytes
from ..._core.settings.data_directories import DataDirectories
from ..._data_directory.bolt import READ_ERRORS, Database
from ..._data_directory.leases import read_short_leases
from ..._data_directory.revisions import revisions
from ..._data_directory.wal_record import as_integer, decode_fields, encode_message
from ..restore_room import require_restore_room
from ..snapshot.binaries import Binaries
from ..snapshot.database import measure_database
from ..snapshot.files import SnapshotError, pack_snapshot, verify
from ..snapshot.unprivileged import scratch_directory
from ..wal_archive.replay import apply_revocations
from .raft_index import raise_raft_index, read_highest_index

_REVOKE_FIELD, _ALARM_FIELD, _HEADER_FIELD = 9, 10, 100  # in etcd's message InternalRaftRequest
_DEACTIVATE, _CORRUPT = 2, 2  # the action and the type of an alarm
# With authentication, etcd checks the user of a request, and rejects a user from before the last change of the users.
_AS_ROOT = encode_message({_HEADER_FIELD: encode_message({2: b"root", 3: (1 << 63) - 1})})
_KEEP_REMEDY = (
    "To restore the backup with its leases, stop the applications that use locks, and add -e etcd_restore_leases=keep."
)


def list_short_leases(snapshot: str) -> list[int]:
    """Return the IDs of the leases that a restore ends.

    :raises SnapshotError: the snapshot is damaged, or cannot be read.
    """
    try:
        return read_short_leases(snapshot)
    except READ_ERRORS as error:
        verify(snapshot)  # names the usual causes
        raise SnapshotError(f"The leases in {snapshot} cannot be read: {error}", remedy=_KEEP_REMEDY) from error


def end_leases(programs: Binaries, snapshot: str, leases: t.Sequence[int], file: str) -> int:
    """Write a snapshot without these leases and their keys to ``file``, and return the number of these keys.

    The result lists a temporary server in place of the snapshot's members. ``file`` may be the same as ``snapshot``.

    :raises SnapshotError: the snapshot is damaged, or etcd does not end the leases.
    :raises Refused: there is not enough disk space.
    """
    size = measure_database(snapshot)
    with scratch_directory(os.path.dirname(file), programs.owner) as temporary:
        require_restore_room(temporary, count_replay_bytes(size), count_restore_bytes(size), "ending the leases")
        data_dir = os.path.join(temporary, "data")
        programs.restore(snapshot, data_dir)
        raise_raft_index(data_dir, read_highest_index(snapshot))  # the members count on from the copy's index
        database_path = DataDirectories.of(data_dir).database
        with contextlib.closing(Database(database_path)) as database:
            revision = database.read_index_and_revision()[1]
            requests = [*_make_disarm_requests(database), *map(_make_revoke_request, leases)]
        apply_revocations(programs, data_dir, requests)
        verify_leases_have_ended(database_path)
        with contextlib.closing(Database(database_path)) as database:
            deleted_keys = sum(each.deleted for each in revisions(database, since=revision + 1))
            os.truncate(database_path, database.size)  # etcd allocates the file ahead of its content
        pack_snapshot(data_dir, file)
    return deleted_keys


def verify_leases_have_ended(snapshot: str) -> None:
    """Raise ``SnapshotError`` if a snapshot or a database has short leases."""
    remaining = list_short_leases(snapshot)
    if remaining:
        raise SnapshotError(
            f"{len(remaining):,} of the backup's leases have not ended, such as the lease {remaining[0]:x}.",
            remedy=f"Run again. {_KEEP_REMEDY}",
        )


def _make_revoke_request(lease: int) -> bytes:
    return encode_message({_REVOKE_FIELD: encode_message({1: lease})}) + _AS_ROOT


def _make_disarm_requests(database: Database) -> t.Iterator[bytes]:
    """Yield a request to disarm each CORRUPT alarm, under which etcd revokes no lease.

    The alarms are about the previous members, so the verification of a restore disarms them in any case.
    """
    for entry in database.entries(b"alarm"):
        alarm = decode_fields(entry.key)
        if alarm.get(2) == _CORRUPT:
            disarm = encode_message({1: _DEACTIVATE, 2: as_integer(alarm.get(1)), 3: _CORRUPT})
            yield encode_message({_ALARM_FIELD: disarm}) + _AS_ROOT
