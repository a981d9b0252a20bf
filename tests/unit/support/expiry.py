# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Lets the snapshots in a directory expire at a given time."""

from __future__ import annotations

from unittest import mock

from ansible_collections.quorum.etcd.plugins.module_utils._backup.clock import Clock, Reading
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import room
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig


def prune(directory: str, newest: Snapshot, keep_seconds: float, now: float, every_seconds: float = 0) -> list[str]:
    """Delete the snapshots that have expired at the time ``now``, on a host whose clock has no record of a jump."""
    config = BackupConfig(newest.cluster, "", "", directory, "", int(every_seconds), int(keep_seconds))
    with mock.patch.object(room, "update_clock", return_value=Clock.begin(Reading(now))):
        return room.expire_snapshots(config, newest)
