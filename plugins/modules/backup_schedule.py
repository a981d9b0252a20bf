#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: backup_schedule
short_description: Schedule snapshots and archive the WAL
version_added: 0.1.0
description:
  - Installs a systemd timer and a service on the host of a member. The timer takes verified snapshots, as
    M(quorum.etcd.snapshot) does. The service archives the member's write-ahead log (WAL). Together, they allow
    point-in-time recovery.
  - Run the module on the hosts of all members. In each interval, one of the hosts takes the snapshot.
  - If O(every) is not set, the timer and the service are removed. Existing snapshots are kept.
  - When the schedule ends or loses its repository, the host keeps the variables of O(restic) in the file
    C(backup.env.removed-TIME) in O(config_dir), because they may include the last copy of the password.
  - The role P(quorum.etcd.etcd#role) calls this module for its variable
    O(quorum.etcd.etcd#role:main:etcd_backup_every).
extends_documentation_fragment:
  - quorum.etcd._python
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
    description:
      - The name of the server's service.
      - The timer is named C(SERVICE-backup). Another tool must not have a timer of that name.
    type: str
    required: true
  config_dir:
    description:
      - The configuration directory of the instance, if the role P(quorum.etcd.etcd#role) has set up the server.
        Otherwise, any existing directory in which the module can store the configuration of the timer.
    type: path
    required: true
  release_dir:
    description: The directory in which the host tool is installed. The timer and the service run this Python zipapp.
    type: path
    default: /opt/etcd
    version_added: 1.1.0
  owner:
    description:
      - The system user of the server. If O(config_dir) or O(release_dir) belongs to this user, its owner is changed to
        root.
      - The module fails if another user can write to these directories, because root runs code from them.
    type: str
    default: etcd
    version_added: 1.1.0
  host_tool:
    description: The host tool, encoded in Base64. The action plugin sets this option. You do not need to set it.
    type: str
    version_added: 1.1.0
  every:
    description: The interval between snapshots, such as V(15m), V(1h) or V(1d).
    type: str
    version_added: 1.1.0
  log_every:
    description: The interval at which new WAL entries are archived in O(path). V(0) disables the WAL archive.
    type: str
    default: 1m
    version_added: 1.1.0
  keep:
    description: How long snapshots and the WAL archive are kept. The newest backups are always kept.
    type: str
    default: 7d
    version_added: 1.1.0
  path:
    description:
      - The directory for the snapshots and the WAL archive.
      - If the directory belongs to O(owner), its owner is changed to root. The module fails if any other user can
        change the directory.
    type: path
    default: /var/backups/etcd
    version_added: 1.1.0
  cluster:
    description: The name of the cluster, which becomes part of the file names.
    type: str
    default: etcd
    version_added: 1.1.0
  metrics_dir:
    description: The directory of node_exporter's textfile collector, to which the backup metrics are written.
    type: path
    default: /var/lib/prometheus/node-exporter
    version_added: 1.1.0
  restic:
    description:
      - The environment variables of a restic repository, see O(quorum.etcd.snapshot#module:restic).
      - The WAL archive is also stored in the repository.
    type: dict
    default: {}
    version_added: 1.1.0
  data_dir:
    description:
      - The data directory of an unmanaged server, which is a server that the role has not set up.
      - Requires O(programs) and O(endpoint).
      - If the server is running, the module records the paths of its certificates for the metric of their expiry. Run
        the module again after these paths have changed.
    type: path
    version_added: 1.1.0
  wal_dir:
    description: The WAL directory of the unmanaged server, if it is outside O(data_dir).
    type: path
    version_added: 1.1.0
  programs:
    description: The directory with the binaries C(etcd), C(etcdctl) and C(etcdutl) of the unmanaged server.
    type: path
    version_added: 1.1.0
  endpoint:
    description: The client URL of the unmanaged server.
    type: str
    version_added: 1.1.0
  ca_path:
    description: Path to the CA certificates with which the certificate of the unmanaged server is validated.
    type: path
    version_added: 1.1.0
  client_cert:
    description: Path to the client certificate with which to connect to the unmanaged server.
    type: path
    version_added: 1.1.0
  client_key:
    description: Path to the private key of O(client_cert).
    type: path
    version_added: 1.1.0
  user:
    description: The etcd user to log in as. The user needs the role C(root).
    type: str
    version_added: 1.1.0
  password:
    description: The password of O(user).
    type: str
    version_added: 1.1.0
  files:
    description: The content of the files to install for the timer, keyed by their purpose. For internal use only.
    type: dict
    default: {}
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.snapshot
  - module: quorum.etcd.restore_keys
"""

EXAMPLES = r"""
- name: Take hourly snapshots of an unmanaged server, and archive its WAL
  quorum.etcd.backup_schedule:
    service: etcd
    config_dir: /etc/etcd-backup
    every: 1h
    data_dir: /var/lib/etcd
    programs: /usr/bin
    endpoint: http://127.0.0.1:2379

- name: Remove the backup schedule
  quorum.etcd.backup_schedule:
    service: etcd
    config_dir: /etc/etcd-backup
"""

RETURN = r"""
actions:
  description: The actions taken, or in check mode the actions that would be taken.
  returned: success
  type: list
  elements: str
  sample: [schedule etcd-backup]
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  version_added: 1.2.0
"""

import os
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._backup.repository_check import find_repository_problem
from ..module_utils._backup.schedule import Schedule, diff_text
from ..module_utils._backup.unmanaged_certificates import with_certificate_paths
from ..module_utils._core.backup_config import BackupConfig
from ..module_utils._deployment.host_tool.installer import DEFAULT_DIRECTORY, HostTool
from ..module_utils._machine.files import reporting_os_errors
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
        "files": {"type": "dict", "default": {}},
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
    files = with_certificate_paths(params["files"], params["config_dir"])
    before, after = schedule.read_diff_text(), diff_text(files)
    with reporting_os_errors(params["config_dir"], "written"):
        if files:
            server = BackupConfig.parse(files["config"]).server
            if server is not None:  # the role itself verifies the binaries of the instances that it manages
                from ..module_utils._backup.snapshot.binaries import require_trusted_binary

                require_trusted_binary(os.path.join(server.programs, "etcdctl"))
            problem = find_repository_problem(schedule, files, check_mode=module.check_mode)
            if problem:
                module.warn(f"Backups cannot be stored in the repository: {problem}")
            actions = schedule.write(files, check_mode=module.check_mode, service_user=params["owner"])
        else:
            actions = schedule.set_repository_aside(files, check_mode=module.check_mode)
            actions += schedule.remove(check_mode=module.check_mode)
    return {"changed": bool(actions), "actions": actions, "diff": {"before": before, "after": after}}


def main() -> None:
    """Parse the options, install or remove the backup timer and the WAL archiver, and exit with the result."""
    # The file "environment" has the passwords. With no_log, ansible-core 2.22 would mask the other files in a diff.
    run_module(act, ArgumentSpec(argument_spec()), unlogged_options=("files",))


if __name__ == "__main__":
    main()
