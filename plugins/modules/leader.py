#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: leader
short_description: Transfer the leadership of a cluster
version_added: 0.1.0
description:
  - Transfers leadership to a member or away from a member, and waits for the new leader.
  - Writes pause for a few milliseconds during the transfer.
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
    support: full
  idempotent:
    support: full
options:
  to:
    description:
      - The name or ID of the new leader, which must be a healthy voter.
      - Defaults to the healthy voter with the smallest lag. One of O(to) and O(away_from) is required.
    type: str
  away_from:
    description:
      - The name or ID of a member that must not be the leader. If this member is not the leader, the module does
        nothing, even if O(to) is set.
    type: str
  wait_timeout:
    description: The number of seconds to retry the transfer and to wait for the new leader.
    type: float
    default: 10
notes:
  - Requires the role V(root) if authentication is enabled.
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.cluster_info
"""

EXAMPLES = r"""
- name: Transfer leadership to infra2
  quorum.etcd.leader:
    endpoints: http://192.0.2.11:2379
    to: infra2

- name: Transfer leadership away from a member before its machine is shut down
  quorum.etcd.leader:
    endpoints: http://192.0.2.11:2379
    away_from: infra1
"""

RETURN = r"""
leader:
  description: The leader after the transfer.
  returned: success
  type: dict
  contains:
    name:
      description: The name of the member.
      type: str
      sample: infra2
    id:
      description: The hexadecimal member ID.
      type: str
      sample: 8e9e05c52164694d
previous:
  description: The previous leader.
  returned: success
  type: dict
  contains:
    name:
      description: The name of the member.
      type: str
      sample: infra1
    id:
      description: The hexadecimal member ID.
      type: str
      sample: 91bc3c398fb3c146
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  sample: "The members are: infra1 (8e9e05c52164694d), infra2 (91bc3c398fb3c146)."
"""

import contextlib
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._client.cluster import create_cluster_client, require_endpoints
from ..module_utils._cluster.health import MemberHealth
from ..module_utils._cluster.leadership import transfer_leadership
from ..module_utils._module_support.argspec import (
    ArgumentSpec,
    connection_from_params,
    connection_spec,
    run_module,
    validate_durations,
)


def _name_and_id(row: MemberHealth) -> dict[str, str]:
    """Return the member's name and ID as a dict for the module's result."""
    return {"name": row.name, "id": row.id}


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Transfer leadership if needed, and return the module's result with ``leader`` and the ``previous`` leader."""
    params = module.params
    validate_durations(params, "wait_timeout")
    require_endpoints(params["endpoints"])
    with contextlib.closing(create_cluster_client(params, connection_from_params(params))) as cluster_client:
        previous, leader = transfer_leadership(
            cluster_client,
            to=params["to"] or "",
            away_from=params["away_from"] or "",
            timeout=params["wait_timeout"],
            dry=module.check_mode,
        )
    return {
        "changed": previous.id != leader.id,
        "leader": _name_and_id(leader),
        "previous": _name_and_id(previous),
        "diff": {"before": {"leader": previous.label}, "after": {"leader": leader.label}},
    }


def main() -> None:
    """Parse the options, transfer the leadership ``to`` or ``away_from`` a member, and exit with the result."""
    own = {"to": {"type": "str"}, "away_from": {"type": "str"}, "wait_timeout": {"type": "float", "default": 10.0}}
    run_module(act, ArgumentSpec(own, connection_spec(), required_one_of=[["to", "away_from"]]))


if __name__ == "__main__":
    main()
