#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: snapshot_info
short_description: List snapshots and verify them
version_added: 0.1.0
description:
  - Lists the snapshots that M(quorum.etcd.snapshot) has taken, newest first.
  - With O(verify=true), the module verifies the checksum of each snapshot. C(etcdutl snapshot status) does not verify
    the checksum, and therefore accepts damaged files.
extends_documentation_fragment:
  - quorum.etcd._attributes
  - quorum.etcd._info_module
options:
  path:
    description:
      - A directory with snapshots, or a single snapshot file, which may also come from C(etcdctl snapshot save).
      - The path can also be a copy of a member's database, a data directory, or a gzip, xz, zip or tar file with one of
        these. O(verify=true) unpacks it below E(TMPDIR), by default below C(/var/tmp).
    type: path
    default: /var/backups/etcd
  cluster:
    description:
      - Only list the snapshots of clusters with this name. If several clusters have the name, the field C(cluster_id)
        in the result distinguishes them.
    type: str
    default: ""
  verify:
    description:
      - Whether to read every file and verify its checksum. The module fails if a snapshot is damaged.
      - If a database has no checksum, only its structure is verified. The WAL of a data directory is not verified.
        RV(msg) says if either applies.
    type: bool
    default: false
seealso:
  - module: quorum.etcd.snapshot
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Verify all snapshots
  quorum.etcd.snapshot_info:
    verify: true
"""

RETURN = r"""
snapshots:
  description:
    - The snapshots, newest first, in the format of RV(quorum.etcd.snapshot#module:snapshot).
    - A single snapshot without a metadata file only has the fields C(path), C(size) and C(time).
  returned: success, and failure if snapshots are damaged
  type: list
  elements: dict
  sample: [{"path": "/var/backups/etcd/etcd-20261217T160000Z-infra1.db", "cluster": "etcd", "revision": 53201}]
moments:
  description:
    - The time ranges that point-in-time recovery can restore from the WAL archive. Each range has its start and end in
      seconds since the epoch, and the ID of the cluster.
  returned: if O(path) is a directory and O(cluster) is set
  type: list
  elements: dict
  sample: [{"since": 1797523200.0, "until": 1797526800.0, "cluster_id": "2ae5f1c40c3ad4e5"}]
  version_added: 1.1.0
damaged:
  description: The paths of damaged snapshots.
  returned: if O(verify) is set
  type: list
  elements: str
  sample: []
msg:
  description: What was verified, if O(path) is a backup in another format than a snapshot.
  returned: if O(verify) is set, and O(path) is a single backup without a metadata file
  type: str
  sample: The database has no checksum, so only its structure was verified.
  version_added: 1.1.0
"""

import contextlib
import dataclasses
import os
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._backup.formats.convert import open_backup
from ..module_utils._backup.formats.recognize import list_member_files
from ..module_utils._backup.snapshot.files import DamagedBackup, SnapshotError, is_intact, snapshots
from ..module_utils._backup.wal_archive.pieces import restorable
from ..module_utils._backup.wal_archive.stored import list_cluster_backups
from ..module_utils._core.errors import DataError, InvalidInput
from ..module_utils._module_support.argspec import ArgumentSpec, run_module


def is_backup_directory(path: str) -> bool:
    """Return whether ``path`` is a directory for snapshots, as opposed to a single file or a data directory."""
    with contextlib.suppress(SnapshotError):  # an unreadable directory has no snapshots to list
        if os.path.isdir(path) and list_member_files(path):
            return bool(snapshots(path))
    return os.path.isdir(path)


def list_snapshots(path: str, cluster: str) -> list[dict[str, t.Any]]:
    """Return the metadata of the snapshots in the directory ``path``, newest first, or of the snapshot file ``path``.

    In a directory, files without valid metadata are ignored, and a non-empty ``cluster`` selects the snapshots of that
    cluster. For a data directory or a single file without metadata, only the path, size and modification time are
    returned.

    :raises InvalidInput: the path does not exist or cannot be read.
    """
    if is_backup_directory(path):
        return [dataclasses.asdict(snapshot) for snapshot in snapshots(path, cluster)]
    try:
        status = os.stat(path)
    except OSError as error:
        raise InvalidInput(f"{path} cannot be read: {error.strerror}.") from error
    described = [
        snapshot for snapshot in snapshots(os.path.dirname(path) or ".") if os.path.samefile(snapshot.path, path)
    ]
    return [dataclasses.asdict(snapshot) for snapshot in described] or [
        {"path": path, "size": status.st_size, "time": status.st_mtime}
    ]


def restorable_ranges(path: str, cluster: str) -> list[dict[str, t.Any]]:
    """Return the time ranges that point-in-time recovery can restore, for each cluster with this name.

    Each range has ``since`` and ``until`` in seconds since the epoch, and the ``cluster_id``. The list is empty if
    ``cluster`` is empty or ``path`` is not a directory.
    """
    return [
        {"since": since, "until": until, "cluster_id": kept.ids[0]}
        for kept in (list_cluster_backups(path, cluster) if cluster and os.path.isdir(path) else ())
        for since, until in restorable(*kept)
    ]


def verify_single_backup(path: str, listed_snapshots: list[dict[str, t.Any]]) -> str:
    """Verify a backup in any format, and return a note about what was verified.

    :raises DataError: the backup is damaged, or cannot be unpacked. Only in the first case is it in ``damaged``.
    """
    try:
        with open_backup(path) as (_database, note):
            return note
    except SnapshotError as error:
        damaged = [path] if isinstance(error, DamagedBackup) else []
        raise DataError(error.message, remedy=error.remedy, snapshots=listed_snapshots, damaged=damaged) from None


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Return the module's result: the ``snapshots``, and in ``moments`` the time ranges that can be restored.

    :raises QuorumError: with ``verify``, a snapshot is damaged, or a single backup is in no supported format.
    """
    path, cluster = module.params["path"], module.params["cluster"]
    listed_snapshots = list_snapshots(path, cluster)
    result = {"snapshots": listed_snapshots, "moments": restorable_ranges(path, cluster)}
    if not module.params["verify"]:
        return result
    # A file with metadata was written as a snapshot, whatever it looks like now.
    if any("revision" not in snapshot for snapshot in listed_snapshots):
        return {**result, "damaged": [], "msg": verify_single_backup(path, listed_snapshots)}
    damaged = [snapshot["path"] for snapshot in listed_snapshots if not is_intact(snapshot["path"])]
    if damaged:
        raise DataError(
            f"These snapshots are damaged, because their checksums do not match: {', '.join(damaged)}.",
            remedy="Remove them, and take a new snapshot.",
            snapshots=listed_snapshots,
            damaged=damaged,
        )
    return {**result, "damaged": []}


def main() -> None:
    """Parse the module's options, run ``act``, and exit with its result or error."""
    own = {
        "path": {"type": "path", "default": "/var/backups/etcd"},
        "cluster": {"type": "str", "default": ""},
        "verify": {"type": "bool", "default": False},
    }
    run_module(act, ArgumentSpec(own))


if __name__ == "__main__":
    main()
