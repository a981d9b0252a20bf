# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe what keeps a host without a backup schedule from getting the default schedule."""

from __future__ import annotations

import os

from .._backup.snapshot.directory import is_safe


def find_schedule_obstacle(backup_dir: str, release_path: str) -> str:
    """Return why scheduled snapshots would fail on this host or disturb another tool, or an empty string.

    :param release_path: the directory of the desired etcd binaries, which may not be installed yet.
    """
    if not is_safe(backup_dir):  # probably another tool's directory, which a schedule would give to root
        return f"a user other than root can change {backup_dir}"
    has_etcd, has_etcdctl = (os.path.exists(os.path.join(release_path, name)) for name in ("etcd", "etcdctl"))
    return f"{release_path} has no etcdctl" if release_path and has_etcd and not has_etcdctl else ""
