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
  - quorum.etcd._python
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
    - Empty unless O(path) is a directory and O(cluster) is set.
  returned: success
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
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  version_added: 1.2.0
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._backup.listing import list_snapshots, restorable_ranges, verify_backups
from ..module_utils._module_support.argspec import ArgumentSpec, run_module


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Return the module's result: the ``snapshots``, and in ``moments`` the time ranges that can be restored."""
    path, cluster = module.params["path"], module.params["cluster"]
    listed_snapshots = list_snapshots(path, cluster)
    result = {"snapshots": listed_snapshots, "moments": restorable_ranges(path, cluster)}
    if not module.params["verify"]:
        return result
    return {**result, "damaged": [], **verify_backups(path, listed_snapshots)}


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
