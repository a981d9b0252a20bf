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
  - Gives the free space in a member's database file back to the file system. Compactions free space within the file
    only.
  - A member answers no requests while it is defragmented. The module therefore waits until the cluster can spare it,
    holds a lock in the cluster so that only one member is defragmented or restarted at a time, and transfers leadership
    before.
  - Fails if the disk has no space for the copy that etcd writes. etcd itself would stop.
  - Can end the alarm C(NOSPACE), with which a cluster refuses all writes.
extends_documentation_fragment:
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
      - The client URL of the member on this host. Further URLs are those of other members, which tell whether the
        cluster can spare it. By default the member's own list is used.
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
      - The directory with the instance's configuration. This is noted there, for the last changes that
        C(quorum.etcd.status) shows.
    type: path
    version_added: 1.1.0
  min_size:
    description: Do nothing if the database has less than this many bytes.
    type: int
    default: 104857600
  min_free:
    description: Do nothing if less than this percentage of the database is free.
    type: int
    default: 45
  compact:
    description: Discard the history of all keys first if the cluster refuses writes for lack of space.
    type: bool
    default: false
  disarm:
    description:
      - Disarm the alarm C(NOSPACE) afterwards if every member has space, and prove that the cluster accepts writes.
      - To end an outage, defragment all members with O(compact), and the last one with O(disarm), too.
    type: bool
    default: false
  transfer_to:
    description: Names of members that should become the leader, if this one is.
    type: list
    elements: str
    default: []
  gate_timeout:
    description: How long to wait until the cluster can spare the member, in seconds.
    type: float
    default: 60
  allow_downtime:
    description: Whether to defragment even if the cluster loses its quorum meanwhile, as one with two members does.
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
  description: What was done, or in check mode would be done.
  returned: success
  type: list
  elements: str
  sample: [transfer leadership to infra2, "defragment infra1 (1.8 GiB)"]
notes:
  description: Remarks, such as the size before and after.
  returned: success
  type: list
  elements: str
  sample: ["1.8 GiB before, 212.4 MiB now"]
"""

import os
import time
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._client.client import connect
from ..module_utils._client.cluster import check_endpoints
from ..module_utils._cluster.lock import Lock
from ..module_utils._core.errors import InvalidInput
from ..module_utils._core.model import fill
from ..module_utils._deployment.files import note_change
from ..module_utils._module_support.argspec import ArgumentSpec, check_waits, connection_of, connection_spec, run_module
from ..module_utils._rollout.context import ClusterAccess
from ..module_utils._rollout.defragment import DefragmentRequest, defragment
from ..module_utils._rollout.relay import reachable


def request_of(params: t.Mapping[str, t.Any]) -> DefragmentRequest:
    """Build the defragmentation request from the module's options.

    The first endpoint is the member to defragment. Any further endpoints are its peers.

    :raises InvalidInput: ``endpoints`` is empty.
    """
    if not params["endpoints"]:
        raise InvalidInput("endpoints is empty.", remedy="Set it to the client URL of the member on this host.")
    url, *peers = params["endpoints"]
    database = os.path.join(params["data_dir"], "member", "snap", "db")
    return fill(DefragmentRequest, params, name="", url=url, database=database, peers=tuple(peers))


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Defragment the member if needed, record the change in ``config_dir``, and return the module's result."""
    params = module.params
    check_waits(params, "gate_timeout")
    connection = connection_of(params)
    access = ClusterAccess(
        connect=lambda endpoint: connect(endpoint, connection, transport=params["transport"]),
        check_endpoints=lambda clients, timeout: check_endpoints(clients, timeout=timeout),
        reachable=reachable,
        clock=time,
        lock=Lock(f"defragment on {os.uname().nodename}, process {os.getpid()}", time.monotonic),
    )
    result = defragment(access, request_of(params), check_mode=module.check_mode)
    if result.changed and params["config_dir"] and not module.check_mode:
        note_change(params["config_dir"], f"defragment ({', '.join(result.notes or result.actions)})", time.time())
    return {name: getattr(result, name) for name in ("changed", "actions", "notes", "warnings")}


def main() -> None:
    own = {
        "data_dir": {"type": "path", "default": "/var/lib/etcd"},
        "config_dir": {"type": "path"},
        "min_size": {"type": "int", "default": 100 << 20},
        "min_free": {"type": "int", "default": 45},
        "compact": {"type": "bool", "default": False},
        "disarm": {"type": "bool", "default": False},
        "transfer_to": {"type": "list", "elements": "str", "default": []},
        "gate_timeout": {"type": "float", "default": 60.0},
        "allow_downtime": {"type": "bool", "default": False},
    }
    run_module(act, ArgumentSpec(own, connection_spec()))


if __name__ == "__main__":
    main()
