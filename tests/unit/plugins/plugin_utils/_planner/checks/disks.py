# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the observed disks of a host."""

from __future__ import annotations

import dataclasses
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedDisk

GIB = 1 << 30
WAL_FILE, GROWTH = 64_000_000, 16 << 20
DATA = "/var/lib/etcd"
ROOT = ObservedDisk("", "/", "8:1", "ext4", free=100 * GIB)
SECOND = ObservedDisk("", "/srv", "8:17", "xfs", free=100 * GIB)
MEMORY = ObservedDisk("", "/run", "0:25", "tmpfs", in_memory=True, free=100 * GIB)


def holding(
    disk: ObservedDisk, data_dir: str = DATA, *, wal_size: int = 0, **changes: t.Any
) -> tuple[ObservedDisk, ...]:
    """Return the observations of a data directory and its default WAL directory on a disk."""
    return (
        dataclasses.replace(disk, path=data_dir, **changes),
        dataclasses.replace(disk, path=f"{data_dir}/member/wal", wal_size=wal_size, **changes),
    )
