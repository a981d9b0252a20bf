#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: switchover
short_description: (internal) Make the standby members in another data center the voters
version_added: 1.1.0
description:
  - Promotes the learners in one data center, and removes the voters in the other data center. The cluster continues to
    serve clients, and keeps its ID, revisions, watches and leases.
  - The changes are ordered so that one of the two data centers has a majority by itself, except for one brief interval.
  - The switchover does not begin while a learner is unhealthy or far behind, or while an alarm is active. If the module
    is interrupted, run it again with the same options.
  - The servers of removed members exit, and their data cannot be used again.
  - This module is part of the role P(quorum.etcd.etcd#role), and is not meant to be used without it.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
  - quorum.etcd._action_group
  - quorum.etcd._connection
  - quorum.etcd._user
attributes:
  check_mode:
    support: partial
    details: Only reports the first change.
  diff_mode:
    support: none
  idempotent:
    support: full
options:
  coming:
    description: The IDs of the members that become voters.
    type: list
    elements: str
    required: true
  leaving:
    description: The IDs of the members to remove.
    type: list
    elements: str
    required: true
  wait_timeout:
    description: The number of seconds to wait until the switchover can begin, and then to wait for all changes.
    type: float
    default: 60
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.member
"""

EXAMPLES = r"""
- name: Switch over to another data center
  quorum.etcd.switchover:
    endpoints: ["https://192.0.2.11:2379", "https://198.51.100.11:2379"]
    coming: [8e9e05c52164694d]
    leaving: [91bc3c398fb3c146]
"""

RETURN = r"""
changes:
  description: The changes that were made, in order.
  returned: success
  type: list
  elements: str
  sample: [promote ams1, ams1 leads, remove fra1]
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  sample: "Run the same command again: it goes on from there."
"""

import contextlib
import os
import time
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._client.cluster import create_cluster_client, require_endpoints
from ..module_utils._cluster.lock import Lock
from ..module_utils._cluster.switchover import Switchover
from ..module_utils._module_support.argspec import (
    ArgumentSpec,
    connection_from_params,
    connection_spec,
    parse_id,
    run_module,
    validate_durations,
)


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Promote the members in ``coming``, remove the members in ``leaving``, and return ``changed`` and ``changes``."""
    params = module.params
    validate_durations(params, "wait_timeout")
    require_endpoints(params["endpoints"])
    coming, leaving = ([parse_id(one, "member") for one in params[side]] for side in ("coming", "leaving"))
    with contextlib.closing(create_cluster_client(params, connection_from_params(params))) as cluster_client:
        switchover = Switchover(
            cluster_client,
            coming,
            leaving,
            lock=Lock(f"switchover on {os.uname().nodename}, process {os.getpid()}", time.monotonic),
        )
        changes = switchover.run(timeout=params["wait_timeout"], dry=module.check_mode)
    return {"changed": bool(changes), "changes": changes}


def main() -> None:
    """Parse the module's options, run ``act``, and exit with its result or error."""
    ids = {"type": "list", "elements": "str", "required": True}
    own = {"coming": ids, "leaving": ids, "wait_timeout": {"type": "float", "default": 60.0}}
    run_module(act, ArgumentSpec(own, connection_spec()))


if __name__ == "__main__":
    main()
