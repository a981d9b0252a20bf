#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: backup_schedule
short_description: Take snapshots regularly, and archive the log
version_added: 0.1.0
description:
  - Writes a timer on the host of a member, which takes proven snapshots as M(quorum.etcd.snapshot) does, and a service
    that archives the member's log. With both, any moment can be restored.
  - Run it on the hosts of all members. In each period, one of them takes the snapshot.
  - Without O(every), timer and service are removed. Snapshots are never removed by that.
  - The role P(quorum.etcd.etcd#role) does this with its variable O(quorum.etcd.etcd#role:main:etcd_backup_every).
extends_documentation_fragment:
  - quorum.etcd._attributes
attributes:
  check_mode:
    support: full
  diff_mode:
    support: full
    details:
      - Shows the configuration, without secrets.
  idempotent:
    support: full
options:
  service:
    description: The service of the server. The timer is called SERVICE-backup, and must not belong to another tool.
    type: str
    required: true
  config_dir:
    description:
      - The directory of the instance, if the role P(quorum.etcd.etcd#role) has set it up. Otherwise an existing one for
        the files of the timer.
    type: path
    required: true
  release_dir:
    description: The directory in which the host tool is installed, which timer and service run.
    type: path
    default: /opt/etcd
    version_added: 1.1.0
  owner:
    description:
      - The system user of the server. If O(config_dir) or O(release_dir) belongs to this user, it is given to root.
      - The module fails if another user can write to these directories, because root runs code from them.
    type: str
    default: etcd
    version_added: 1.1.0
  host_tool:
    description: The host tool in Base64. The action plugin sets this option. Tasks need not set it.
    type: str
    version_added: 1.1.0
  every:
    description: How often a snapshot is taken, such as V(15m), V(1h) or V(1d).
    type: str
    version_added: 1.1.0
  log_every:
    description: How often the log is written to O(path). With V(0), it is not archived.
    type: str
    default: 1m
    version_added: 1.1.0
  keep:
    description: How long snapshots and the log are kept. The newest ones always are.
    type: str
    default: 7d
    version_added: 1.1.0
  path:
    description:
      - The directory for snapshots and the log.
      - If it belongs to O(owner), it is given to root. The module fails if any other user can change it.
    type: path
    default: /var/backups/etcd
    version_added: 1.1.0
  cluster:
    description: The name of the cluster. It becomes part of the files' names.
    type: str
    default: etcd
    version_added: 1.1.0
  metrics_dir:
    description: The directory of node_exporter's textfile collector, for metrics.
    type: path
    default: /var/lib/prometheus/node-exporter
    version_added: 1.1.0
  restic:
    description: As O(quorum.etcd.snapshot#module:restic). The log is stored, too.
    type: dict
    default: {}
    version_added: 1.1.0
  data_dir:
    description: The data directory of a server that the role has not set up. It needs O(programs) and O(endpoint), too.
    type: path
    version_added: 1.1.0
  wal_dir:
    description: The directory of its log, if it is not inside O(data_dir).
    type: path
    version_added: 1.1.0
  programs:
    description: The directory with its C(etcd), C(etcdctl) and C(etcdutl).
    type: path
    version_added: 1.1.0
  endpoint:
    description: Its client URL.
    type: str
    version_added: 1.1.0
  ca_path:
    description: The certificates of the authorities that it is verified with.
    type: path
    version_added: 1.1.0
  client_cert:
    description: The client certificate to connect with.
    type: path
    version_added: 1.1.0
  client_key:
    description: The key of O(client_cert).
    type: path
    version_added: 1.1.0
  user:
    description: The user to log in as, who needs the role C(root).
    type: str
    version_added: 1.1.0
  password:
    description: The user's password.
    type: str
    version_added: 1.1.0
  files:
    description: Only for the role. The files of the timer, by their purpose.
    type: dict
    default: {}
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.snapshot
  - module: quorum.etcd.restore_keys
"""

EXAMPLES = r"""
- name: Take a snapshot each hour of a server that the role has not set up, and archive its log
  quorum.etcd.backup_schedule:
    service: etcd
    config_dir: /etc/etcd-backup
    every: 1h
    data_dir: /var/lib/etcd
    programs: /usr/bin
    endpoint: http://127.0.0.1:2379

- name: Take no more snapshots
  quorum.etcd.backup_schedule:
    service: etcd
    config_dir: /etc/etcd-backup
"""

RETURN = r"""
actions:
  description: What was done.
  returned: success
  type: list
  elements: str
  sample: [schedule etcd-backup]
"""

import json
import os
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._backup.repository_check import find_repository_problem
from ..module_utils._backup.schedule import Schedule, shown
from ..module_utils._backup.snapshot.binaries import require_trusted_binary
from ..module_utils._deployment.host_tool.installer import DEFAULT_DIRECTORY, HostTool
from ..module_utils._machine.files import changing
from ..module_utils._module_support.argspec import ArgumentSpec, run_module


def argument_spec() -> dict[str, dict[str, t.Any]]:
    """Return the module's argument specification.

    The action plugin builds ``files`` from the options that are listed after it.
    """
    return {
        "service": {"type": "str", "required": True},
        "config_dir": {"type": "path", "required": True},
        "release_dir": {"type": "path", "default": DEFAULT_DIRECTORY},
        "owner": {"type": "str", "default": "etcd"},
        "host_tool": {"type": "str", "no_log": True},
        "files": {"type": "dict", "default": {}, "no_log": True},
        "every": {"type": "str"},
        "log_every": {"type": "str", "default": "1m"},
        "keep": {"type": "str", "default": "7d"},
        "path": {"type": "path", "default": "/var/backups/etcd"},
        "cluster": {"type": "str", "default": "etcd"},
        "metrics_dir": {"type": "path", "default": "/var/lib/prometheus/node-exporter"},
        "restic": {"type": "dict", "default": {}, "no_log": True},
        **{name: {"type": "path"} for name in ("data_dir", "wal_dir", "programs")},
        "endpoint": {"type": "str"},
        **{name: {"type": "path"} for name in ("ca_path", "client_cert", "client_key")},
        "user": {"type": "str"},
        "password": {"type": "str", "no_log": True},
    }


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Install the backup timer and the WAL archiver, or remove both if ``files`` is empty. Return the result."""
    params = module.params
    tool = HostTool(params["release_dir"], archive=params["host_tool"] or "")
    schedule = Schedule(params["service"], params["config_dir"], module.run_command, tool=tool)
    before, after = schedule.text(), shown(params["files"])
    with changing(params["config_dir"], "written"):
        if params["files"]:
            binaries = json.loads(params["files"]["config"]).get("programs")
            if binaries:  # the role itself verifies the binaries of the instances that it manages
                require_trusted_binary(os.path.join(binaries, "etcdctl"))
            problem = find_repository_problem(schedule, params["files"], check_mode=module.check_mode)
            if problem:
                module.warn(f"Backups cannot be stored in the repository: {problem}")
            actions = schedule.write(params["files"], check_mode=module.check_mode, service_user=params["owner"])
        else:
            actions = schedule.remove(check_mode=module.check_mode)
    return {"changed": bool(actions), "actions": actions, "diff": {"before": before, "after": after}}


def main() -> None:
    run_module(act, ArgumentSpec(argument_spec()))


if __name__ == "__main__":
    main()
