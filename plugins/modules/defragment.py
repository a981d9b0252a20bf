#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: defragment
short_description: Defragment a member's database
version_added: 0.1.0
description:
  - Returns the free space in a member's database file to the file system. A compaction only frees space within the
    file.
  - A member answers no requests during defragmentation. The module therefore waits until the cluster keeps its quorum
    without the member, and transfers leadership first. It also holds the cluster lock, so that only one member is
    defragmented or restarted at a time.
  - Fails if the disk has no space for the copy of the database that etcd writes, because etcd would exit in that case.
  - Can disarm the C(NOSPACE) alarm, which makes a cluster reject writes with the error C(database space exceeded).
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
  - quorum.etcd._action_group
  - quorum.etcd._connection
  - quorum.etcd._user
attributes:
  check_mode:
    support: full
  diff_mode:
    support: none
  idempotent:
    support: full
options:
  endpoints:
    description:
      - Client URLs of members, including the member on this host. The module defragments only the member that owns
        O(data_dir), so all hosts can share one list. That member's URL must not be a gRPC proxy or a load balancer.
      - The owner is read from the WAL. If the WAL is in a separate directory and O(config_dir) is not set, the first
        URL must be the URL of the member on this host.
      - The other URLs are queried, in addition to the URLs in the member list, to check that the cluster keeps its
        quorum without the member.
      - If not set, the comma-separated list in the environment variable E(ETCDCTL_ENDPOINTS) is used.
    type: list
    elements: str
    default:
      - http://127.0.0.1:2379
  data_dir:
    description: The member's data directory on this host.
    type: path
    default: /var/lib/etcd
  config_dir:
    description:
      - The configuration directory of the instance. If set, the defragmentation is recorded there, and the playbook
        C(quorum.etcd.status) lists it among the last changes.
    type: path
    version_added: 1.1.0
  min_size:
    description: Skip the defragmentation if the database is smaller than this number of bytes.
    type: int
    default: 104857600
  min_free:
    description: Skip the defragmentation if less than this percentage of the database is free.
    type: int
    default: 45
  compact:
    description:
      - Whether to compact the database first if the cluster rejects writes for lack of space. The compaction discards
        the history of all keys.
    type: bool
    default: false
  disarm:
    description:
      - Whether to disarm the C(NOSPACE) alarm afterwards if every member has enough space, and verify that the cluster
        accepts writes.
      - To recover from a full database, defragment all members with O(compact=true), and also set O(disarm=true) for
        the last member.
    type: bool
    default: false
  transfer_to:
    description: The names of the members to prefer as the new leader, if this member is the leader.
    type: list
    elements: str
    default: []
  gate_timeout:
    description: The number of seconds to wait until the cluster keeps its quorum without the member.
    type: float
    default: 60
  allow_downtime:
    description:
      - Whether to defragment even if the cluster loses its quorum in the meantime, as a cluster of two members does.
    type: bool
    default: false
seealso:
  - module: quorum.etcd.cluster_info
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Defragment all members, one after the other
  quorum.etcd.defragment:
    endpoints: ["http://{{ ansible_host }}:2379"]
  throttle: 1
"""

RETURN = r"""
actions:
  description: The actions taken, or in check mode the actions that would be taken.
  returned: success, or failure after the history was discarded
  type: list
  elements: str
  sample: [transfer leadership to infra2, "defragment infra1 (1.8 GiB)"]
notes:
  description: Remarks, such as the size before and after.
  returned: success
  type: list
  elements: str
  sample: ["1.8 GiB before, 212.4 MiB now"]
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  version_added: 1.2.0
"""

import os
import time
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._client.client import connect
from ..module_utils._client.cluster import check_endpoints
from ..module_utils._cluster.lock import Lock
from ..module_utils._core.defragmentation import MIN_FREE_PERCENT, MIN_SIZE_BYTES
from ..module_utils._core.errors import InvalidInput, QuorumError
from ..module_utils._core.model import dataclass_from_mapping
from ..module_utils._core.settings.data_directories import DataDirectories
from ..module_utils._core.settings.envfile import parse
from ..module_utils._data_directory.wal import read_member_and_cluster_id
from ..module_utils._deployment.files import note_change
from ..module_utils._machine.files import read_text
from ..module_utils._module_support.argspec import (
    ArgumentSpec,
    connection_from_params,
    connection_spec,
    run_module,
    validate_durations,
)
from ..module_utils._rollout.context import ClusterAccess
from ..module_utils._rollout.defragment import DefragmentRequest, defragment
from ..module_utils._rollout.relay import find_reachable_urls


def read_owner_id(data_dir: str, config_dir: str | None) -> str:
    """Return the ID of the member that owns a data directory, or an empty string if its WAL cannot be read."""
    settings = parse(read_text(os.path.join(config_dir, "etcd.env"))) if config_dir else {}
    try:
        return read_member_and_cluster_id(DataDirectories.of(data_dir, settings.get("ETCD_WAL_DIR")).log)[0]
    except (IndexError, OSError, QuorumError):
        return ""


def build_request(params: t.Mapping[str, t.Any]) -> DefragmentRequest:
    """Build the defragmentation request from the module's options and the member's data directory."""
    if not params["endpoints"]:
        raise InvalidInput("endpoints is empty.", remedy="Set it to the client URL of the member on this host.")
    url, *peers = params["endpoints"]
    database = DataDirectories.of(params["data_dir"]).database
    member_id = read_owner_id(params["data_dir"], params["config_dir"])
    return dataclass_from_mapping(
        DefragmentRequest, params, member_id=member_id, name="", url=url, database=database, peers=tuple(peers)
    )


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Defragment the member if needed, record the change in ``config_dir``, and return the module's result."""
    params = module.params
    validate_durations(params, "gate_timeout")
    connection = connection_from_params(params)
    access = ClusterAccess(
        connect=lambda endpoint: connect(endpoint, connection, transport=params["transport"]),
        check_endpoints=lambda clients, timeout: check_endpoints(clients, timeout=timeout),
        reachable=find_reachable_urls,
        clock=time,
        lock=Lock(f"defragment on {os.uname().nodename}, process {os.getpid()}", time.monotonic),
    )
    request = build_request(params)
    result = defragment(access, request, check_mode=module.check_mode)
    if request.peers and not request.member_id:
        result.warnings.append(
            f"{params['data_dir']} has no readable WAL, so {request.url} was assumed to be the member on this host."
        )
    if result.changed and params["config_dir"] and not module.check_mode:
        note_change(params["config_dir"], f"defragment ({', '.join(result.notes or result.actions)})", time.time())
    return {name: getattr(result, name) for name in ("changed", "actions", "notes", "warnings")}


def main() -> None:
    """Parse the options, defragment the member's database if needed, and exit with the result."""
    own = {
        "data_dir": {"type": "path", "default": "/var/lib/etcd"},
        "config_dir": {"type": "path"},
        "min_size": {"type": "int", "default": MIN_SIZE_BYTES},
        "min_free": {"type": "int", "default": MIN_FREE_PERCENT},
        "compact": {"type": "bool", "default": False},
        "disarm": {"type": "bool", "default": False},
        "transfer_to": {"type": "list", "elements": "str", "default": []},
        "gate_timeout": {"type": "float", "default": 60.0},
        "allow_downtime": {"type": "bool", "default": False},
    }
    run_module(act, ArgumentSpec(own, connection_spec()))


if __name__ == "__main__":
    main()
