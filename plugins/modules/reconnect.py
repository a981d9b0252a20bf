#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: reconnect
short_description: (internal) Reconnect the members of a cluster whose addresses have changed
version_added: 0.1.0
description:
  - Recovers a cluster that has lost its quorum because too many of its members have new addresses. etcd stores the peer
    URLs of all members in its data, and can only change them with a quorum.
  - Starts a temporary server on the data of one member. This server reaches the other members at their new peer URLs,
    so the members elect a leader, and the module can update the member list. No write is lost, and all members keep
    their IDs.
  - The other members must be running at their new addresses, and this member must have the newest Raft log.
  - This module is part of the role P(quorum.etcd.etcd#role), and is not meant to be used without it.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
  - quorum.etcd._action_group
  - quorum.etcd._connection
  - quorum.etcd._user
  - quorum.etcd._instance
attributes:
  check_mode:
    support: full
  diff_mode:
    support: none
  idempotent:
    support: full
options:
  release:
    description: The etcd release of the member, as a directory or an image.
    type: str
    required: true
  environment:
    description: The environment variables of the member's server.
    type: dict
    required: true
  unit:
    description: The content of the member's unit, which may map paths into a container.
    type: str
    required: true
  group:
    description: The group that owns the data.
    type: str
  peer_urls:
    description: The new peer URLs of the members, keyed by member ID.
    type: dict
    required: true
  start_timeout:
    description: The number of seconds to wait for a quorum.
    type: float
    default: 120
author:
  - The quorum.etcd authors (@quorum-etcd)
"""

EXAMPLES = r"""
- name: Reconnect the members
  quorum.etcd.reconnect:
    release: /opt/etcd/3.6.18
    environment: "{{ server.environment }}"
    unit: "{{ server.unit }}"
    endpoints: ["http://198.51.100.12:2379", "http://198.51.100.13:2379"]
    peer_urls:
      8e9e05c52164694d: ["http://198.51.100.11:2380"]
      91bc3c398fb3c146: ["http://198.51.100.12:2380"]
      fd422379fda50e48: ["http://198.51.100.13:2380"]
"""

RETURN = r"""
actions:
  description: The actions taken, or in check mode the actions that would be taken.
  returned: success
  type: list
  elements: str
  sample: ["change the peer URLs of 8e9e05c52164694d to http://198.51.100.11:2380"]
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
"""

import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._backup.snapshot.directory import LOCK_TIMEOUT_SECONDS
from ..module_utils._core.model import dataclass_from_mapping
from ..module_utils._deployment.files import Files
from ..module_utils._instance.instance import (
    DesiredServer,
    build_connect_function,
    instance_from_params,
    owner_from_params,
)
from ..module_utils._machine.config_file_exchange import with_controller_parser
from ..module_utils._module_support.argspec import (
    ArgumentSpec,
    connection_from_params,
    connection_spec,
    instance_spec,
    run_module,
    validate_durations,
)
from ..module_utils._rollout.reconnect_member import ReconnectRequest, reconnect_members


def argument_spec() -> ArgumentSpec:
    """Return the options for the desired server and peer URLs, with the instance and connection options."""
    own = {
        "release": {"type": "str", "required": True},
        "environment": {"type": "dict", "required": True},
        "unit": {"type": "str", "required": True},
        "group": {"type": "str"},
        "peer_urls": {"type": "dict", "required": True},
        "start_timeout": {"type": "float", "default": 120.0},
    }
    return ArgumentSpec(own, instance_spec(), connection_spec())


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Stop the server and update the peer URLs in the member list, and return ``changed`` and ``actions``."""
    params, run = module.params, module.run_command
    validate_durations(params, "start_timeout")
    instance = instance_from_params(params)
    request = dataclass_from_mapping(ReconnectRequest, params, owner=owner_from_params(params))
    desired = DesiredServer(params["environment"], params["unit"])
    with Files(instance.config_dir).locked(LOCK_TIMEOUT_SECONDS, make=not module.check_mode):
        connect = build_connect_function(
            instance, connection_from_params(params), run, transport=params["transport"], desired=desired
        )
        actions = reconnect_members(instance, request, connect, run, check_mode=module.check_mode)
    return {"changed": bool(actions), "actions": actions}


def main() -> None:
    """Parse the options, update the peer URLs in the member list, and exit with the result."""
    run_module(with_controller_parser(act), argument_spec(), OSError)


if __name__ == "__main__":
    main()
