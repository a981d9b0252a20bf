#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: snapshot_retention
short_description: (internal) Delete snapshots that nobody has asked for, or begin their retention
version_added: 3.0.0
description:
  - Only changes the snapshots of the default schedule and of version changes.
  - This module is part of the role P(quorum.etcd.etcd#role), and is not meant to be used without it.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
attributes:
  check_mode:
    support: full
  diff_mode:
    support: none
  idempotent:
    support: full
options:
  path:
    description: The directory for snapshots on the host.
    type: path
    required: true
  cluster:
    description: The name of the cluster.
    type: str
    required: true
  config_dir:
    description: The configuration directory of the instance.
    type: path
    required: true
  service_user:
    description: The system user of the server.
    type: str
    default: ""
  owners:
    description: The C(cluster_id) and the name (C(cluster)) of each cluster whose snapshots may be changed.
    type: list
    elements: dict
    required: true
  delete:
    description: The file names of the snapshots to delete.
    type: list
    elements: str
    default: []
  completed_version:
    description:
      - The minor version that all members run, if no version change is in progress. The retention of the snapshots
        before version changes then begins.
    type: str
    default: ""
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.snapshot
"""

EXAMPLES = r"""
- name: Record that the upgrade is complete
  quorum.etcd.snapshot_retention:
    path: /var/backups/etcd
    cluster: etcd
    config_dir: /etc/etcd
    owners:
      - cluster_id: cdf818194e3a8c32
        cluster: etcd
    completed_version: "3.6"
"""

RETURN = r"""
actions:
  description: What the module has done, or would do in check mode.
  returned: success
  type: list
  elements: str
  sample: [begin the retention of /var/backups/etcd/etcd-20261217T160000Z-infra1-before-3.6.db]
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._backup.unrequested import UnrequestedSnapshots, record_clock
from ..module_utils._core.backup_config import BackupConfig
from ..module_utils._core.model import decode
from ..module_utils._core.unrequested_snapshots import SnapshotOwner
from ..module_utils._module_support.argspec import ArgumentSpec, run_module


def run(module: AnsibleModule) -> dict[str, t.Any]:
    """Change the snapshots, and return the module's result."""
    params, check_mode = module.params, module.check_mode
    owners = [decode(SnapshotOwner, owner) for owner in params["owners"]]
    snapshots = UnrequestedSnapshots(params["path"], owners, params["service_user"])
    snapshots.verify_change_is_possible()
    actions = snapshots.delete(params["delete"], check_mode=check_mode)
    if params["completed_version"]:
        actions += snapshots.record_completion(params["completed_version"], check_mode=check_mode)
    if snapshots.find() and not check_mode:
        record_clock(BackupConfig(params["cluster"], config_dir=params["config_dir"], directory=params["path"]))
    return {"changed": bool(actions), "actions": actions}


def main() -> None:
    """Parse the module's options, run ``run``, and exit with its result or error."""
    own = {
        "path": {"type": "path", "required": True},
        "cluster": {"type": "str", "required": True},
        "config_dir": {"type": "path", "required": True},
        "service_user": {"type": "str", "default": ""},
        "owners": {"type": "list", "elements": "dict", "required": True},
        "delete": {"type": "list", "elements": "str", "default": []},
        "completed_version": {"type": "str", "default": ""},
    }
    run_module(run, ArgumentSpec(own))


if __name__ == "__main__":
    main()
