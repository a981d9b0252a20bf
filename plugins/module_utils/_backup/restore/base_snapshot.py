# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep a snapshot of restored data in the backup directory, as the base for point-in-time recovery."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import shutil
import time

from ..._core.backup_space import NEW_WAL_BYTES
from ..._core.settings.data_directories import DataDirectories
from ..._data_directory import datadir, wal
from ..._data_directory.bolt import Database
from ..._machine.files import list_directory, move_atomically, write_atomically
from ..._machine.owner_files import copy_stream, open_file
from ..installed_schedule import read_config
from ..snapshot.binaries import Binaries, read_instance_compaction
from ..snapshot.directory import is_safe
from ..snapshot.files import (
    RESTORED_FROM,
    Snapshot,
    list_local_snapshots,
    move_snapshot_into,
    pack_snapshot,
    render_description,
    safe_file_name,
)
from ..wal_archive.pieces import format_timestamp
from .staging import NewMember


def _pending_snapshot_location(config_dir: str, data_dir: str) -> tuple[str, str]:
    """Return the cluster name of the scheduled backups, and the directory for the pending snapshot of restored data.

    Both strings are empty if there is no schedule, or if another user can change the backup directory. The restore then
    continues without that snapshot. The default schedule has no WAL archive, and would never delete the snapshot.
    """
    config = read_config(config_dir)
    if not config.directory or config.is_default or not is_safe(config.directory):
        return "", ""
    return config.cluster, os.path.join(config.directory, f".restored{data_dir.replace(os.sep, '-')}")


def stage_base_snapshot(programs: Binaries, config_dir: str, places: DataDirectories, member: NewMember) -> None:
    """Create a pending snapshot of the staged data, as the base for point-in-time recovery after the restore.

    The new snapshot and its description are written to a hidden subdirectory of the backup directory, where they stay
    until ``publish_base_snapshot`` moves them. If there is not enough space, no snapshot is written, and the member
    takes its own base snapshot later.
    """
    cluster, waiting = _pending_snapshot_location(config_dir, places.data)
    staged = datadir.staged_directories(places)
    database = staged.database
    if not waiting:
        return
    shutil.rmtree(waiting, ignore_errors=True)
    os.makedirs(waiting, mode=0o700)
    if shutil.disk_usage(waiting).free < os.path.getsize(database) + NEW_WAL_BYTES:
        return
    now = time.time()
    path = os.path.join(waiting, f"{safe_file_name(cluster)}-{format_timestamp(now)}-{safe_file_name(member.name)}.db")
    copy = DataDirectories.of(waiting)
    os.makedirs(copy.snap)
    with open_file(database) as source:
        copy_stream(source, copy.database)
    pack_snapshot(waiting, path)
    with contextlib.closing(Database(path)) as content:
        revision = content.read_index_and_revision()[1]
    _member_id, cluster_id = wal.read_member_and_cluster_id(staged.log)
    move_snapshot_into(
        Snapshot(
            path,
            cluster,
            cluster_id,
            member.name,
            programs.version,
            revision,
            now,
            os.path.getsize(path),
            problem=RESTORED_FROM,
            former_ids=member.former_ids,
            branches=member.branches,
        ),
        waiting,
    )


def publish_base_snapshot(config_dir: str, data_dir: str) -> None:
    """Move the pending snapshot from ``stage_base_snapshot`` into the backup directory, its description file first.

    The description only gets its settings for compaction now, because the restore may have changed them.
    """
    waiting = _pending_snapshot_location(config_dir, data_dir)[1]
    for snapshot in list_local_snapshots(waiting):
        completed = dataclasses.replace(snapshot, compaction=read_instance_compaction(config_dir))
        write_atomically(f"{snapshot.path}.json", render_description(completed), 0o600)
    for name in sorted(filter(lambda name: ".db" in name, list_directory(waiting)), reverse=True):
        move_atomically(os.path.join(waiting, name), os.path.join(os.path.dirname(waiting), name))
    shutil.rmtree(waiting, ignore_errors=True)
