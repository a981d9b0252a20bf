#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: member
short_description: Add, promote, update or remove cluster members
version_added: 0.1.0
description:
  - Adds a member, promotes it, changes its peer URLs, or removes it.
  - Only changes the member list. Use M(quorum.etcd.server) to start or stop the member's server.
  - If etcd temporarily rejects a change, as it does in the first five seconds after a server has started, the module
    retries for O(wait_timeout) seconds. If a response is lost, the module checks the member list before it repeats the
    change.
  - A change waits while another run restarts a server of the cluster.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
  - quorum.etcd._action_group
  - quorum.etcd._connection
  - quorum.etcd._user
attributes:
  check_mode:
    support: full
    details:
      - Does not wait. Assumes that a learner will start and catch up.
      - Warns if etcd may reject a new member because a voter is not healthy.
      - Does not know what earlier tasks would have changed, so the promotion of a learner that has not been added
        fails. The examples show how to skip the promotion in that case. A promotion by O(name) also fails if the
        learner has never started.
  diff_mode:
    support: full
  idempotent:
    support: full
options:
  name:
    description:
      - The name of the member. Without O(id) and O(peer_urls), the name selects the member to promote or remove, and
        must be unique. This use requires version 1.5.0 of the collection.
      - A member has no name until it has started. A promotion waits for the name, but a removal needs O(id) or
        O(peer_urls) in that case.
      - If a replacement will get the same name, remove the previous member by its O(id). A repeated removal by name
        would remove the replacement.
      - A removal fails if O(name), O(id) and O(peer_urls) match different members.
      - Set the name if you start a new member with RV(initial_cluster), because etcd exits unless it finds its own name
        there.
    type: str
    default: ""
  peer_urls:
    description:
      - The peer URLs of the member. An existing member matches if it has exactly these URLs, in any order.
      - If O(id) is set, these are the new peer URLs of that member. The member's server must then be restarted to
        listen at these URLs.
    type: list
    elements: str
  id:
    description:
      - The hexadecimal ID of an existing member, as C(etcdctl) prints it.
      - One of O(name), O(id) and O(peer_urls) is required. Adding a member requires O(peer_urls).
    type: str
  state:
    description:
      - V(learner) adds the member as a learner, which does not vote, unless the member already exists.
      - V(voter) promotes an existing learner once its server is healthy and has caught up. etcd before 3.5.20 cannot
        promote learners safely, so if any member runs such a version, a new member is added directly as a voter.
        A cluster with a single voter then has no quorum until the new member starts, which requires O(allow_downtime).
      - V(absent) removes the member, if the remaining healthy voters form a quorum. If the member is the leader,
        leadership is transferred first.
    type: str
    choices:
      - learner
      - voter
      - absent
    default: learner
  allow_downtime:
    description:
      - Whether to change the peer URLs, or to add a second voter directly, even if the cluster loses its quorum until
        the member has started.
    type: bool
    default: false
  unless_healthy:
    description: With O(state=absent), fail without changes if the member's server is healthy.
    type: bool
    default: false
    version_added: 1.1.0
  unreachable_for:
    description:
      - With O(state=absent), first watch the member for this many seconds, and fail without changes if another voter
        receives a message from it. The removal then also waits until all other voters are healthy.
      - The time is added to O(wait_timeout). V(0) does not watch the member.
    type: float
    default: 0
    version_added: 3.0.0
  config_dir:
    description:
      - The configuration directory of an instance on this host. If set, the removal of a member is recorded there, and
        the playbook C(quorum.etcd.status) lists it among the last changes. See
        RV(quorum.etcd.server_info#module:server.files.past_changes).
    type: path
    version_added: 1.1.0
  run:
    description: The hexadecimal ID of the run, which is recorded with the change.
    type: str
    version_added: 1.1.0
  wait_timeout:
    description: Seconds to wait until the change is possible. V(0) does not wait.
    type: float
    default: 60
notes:
  - Requires the role V(root) if authentication is enabled.
  - A member that has lost its data must be removed and added again. It must not rejoin with its old ID.
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.cluster_info
  - module: quorum.etcd.leader
  - module: quorum.etcd.server
"""

EXAMPLES = r"""
# The first three tasks add a member, and run on the new member's host.
- name: Add a member before its server is started
  quorum.etcd.member:
    endpoints: http://192.0.2.11:2379
    name: infra4
    peer_urls: http://192.0.2.14:2380
    state: learner  # before etcd 3.5.20, use voter, because these versions cannot promote learners safely
  register: joining

- name: Write the settings for the first start of the new member
  ansible.builtin.copy:
    content: |
      ETCD_NAME=infra4
      ETCD_INITIAL_CLUSTER={{ joining.initial_cluster }}
      ETCD_INITIAL_CLUSTER_STATE=existing
      ETCD_INITIAL_ADVERTISE_PEER_URLS=http://192.0.2.14:2380
      ETCD_LISTEN_PEER_URLS=http://192.0.2.14:2380
      ETCD_ADVERTISE_CLIENT_URLS=http://192.0.2.14:2379
      ETCD_LISTEN_CLIENT_URLS=http://192.0.2.14:2379
    dest: /etc/default/etcd
    mode: "0644"
  when: not joining.member.started

# Start etcd with these settings before the next task.

- name: Promote the member once it is running and has caught up
  quorum.etcd.member:
    endpoints: http://192.0.2.11:2379
    name: infra4
    state: voter
  when: joining.member.id != ""  # in check mode, a new member has no ID and cannot be promoted

- name: Remove a failed member
  quorum.etcd.member:
    endpoints:
      - http://192.0.2.11:2379
      - http://192.0.2.12:2379
    name: infra3
    state: absent

- name: Move a member to another address
  quorum.etcd.member:
    endpoints: http://192.0.2.11:2379
    id: "91bc3c398fb3c146"
    peer_urls: http://192.0.2.23:2380
    state: voter
"""

RETURN = r"""
member:
  description: The member after the change.
  returned: success, if the member exists
  type: dict
  contains: &member
    id:
      description: The hexadecimal member ID. Empty in check mode if the member would be added.
      type: str
      sample: 8e9e05c52164694d
    name:
      description: The name of the member. Empty until the member has started.
      type: str
      sample: infra4
    peer_urls:
      description: The URLs at which other members reach the member.
      type: list
      elements: str
      sample: ["http://192.0.2.14:2380"]
    client_urls:
      description: The URLs at which clients reach the member. Empty until the member has started.
      type: list
      elements: str
      sample: []
    is_learner:
      description: Whether the member is a learner, which does not vote.
      type: bool
      sample: true
    started:
      description: Whether the member has ever started.
      type: bool
      sample: false
members:
  description: The member list after the change.
  returned: success
  type: list
  elements: dict
  contains: *member
initial_cluster:
  description:
    - The member list after the change, in the format of C(ETCD_INITIAL_CLUSTER). Use it for the first start of a new
      member.
    - The new member is listed under O(name). Without O(name), the new member is listed under its ID, and cannot start
      with any other name.
    - Other members that have never started, or that share a name, are also listed under their IDs. This works because
      etcd only compares the URLs of the other members.
  returned: success
  type: str
  sample: infra1=http://192.0.2.11:2380,infra4=http://192.0.2.14:2380
waited:
  description: The number of seconds that the module waited for the change to become possible.
  returned: success
  type: float
  sample: 4.9
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  sample: "Start these members first, or remove them if their machines are gone: infra2 (unreachable)."
"""

import contextlib
import os
import time
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._client.cluster import create_cluster_client, require_endpoints
from ..module_utils._cluster.lock import Lock
from ..module_utils._cluster.member import reconcile
from ..module_utils._cluster.member_step import parse_desired_member
from ..module_utils._cluster.quorum import initial_cluster_for_join
from ..module_utils._core.model import Member, encode
from ..module_utils._deployment.files import note_change
from ..module_utils._module_support.argspec import (
    ArgumentSpec,
    connection_from_params,
    connection_spec,
    run_module,
    validate_durations,
)


def argument_spec() -> ArgumentSpec:
    """Return the member's options and the connection options."""
    own = {
        "name": {"type": "str", "default": ""},
        "peer_urls": {"type": "list", "elements": "str"},
        "id": {"type": "str"},
        "state": {"type": "str", "choices": ["learner", "voter", "absent"], "default": "learner"},
        "allow_downtime": {"type": "bool", "default": False},
        "unless_healthy": {"type": "bool", "default": False},
        "unreachable_for": {"type": "float", "default": 0.0},
        "config_dir": {"type": "path"},
        "run": {"type": "str"},
        "wait_timeout": {"type": "float", "default": 60.0},
    }
    return ArgumentSpec(own, connection_spec())


def _member_fields(member: Member) -> dict[str, t.Any]:
    """Return the member's fields, including ``started``, as a dict for the module's result."""
    return {**encode(member), "started": member.started}


def _diff_side(members: t.Sequence[Member]) -> dict[str, t.Any]:
    """Return each member's ID, name, peer URLs and learner flag, sorted by name and ID, as one side of the diff."""
    entries = (
        {"id": member.id, "name": member.name, "peer_urls": list(member.peer_urls), "is_learner": member.is_learner}
        for member in members
    )
    return {"members": sorted(entries, key=lambda entry: (entry["name"], entry["id"]))}


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Add, promote, update or remove the member under the cluster lock, and return the module's result."""
    params = module.params
    validate_durations(params, "wait_timeout", "unreachable_for")
    require_endpoints(params["endpoints"])
    connection = connection_from_params(params)
    desired = parse_desired_member(params)
    with contextlib.closing(create_cluster_client(params, connection)) as cluster_client:
        outcome = reconcile(
            cluster_client,
            desired,
            timeout=params["wait_timeout"],
            call_timeout=connection.timeout,
            dry=module.check_mode,
            lock=Lock(f"member on {os.uname().nodename}, process {os.getpid()}", time.monotonic),
        )
    member = outcome.member
    removed = [before.label for before in outcome.before if before.id not in {after.id for after in outcome.after}]
    if removed and params["config_dir"] and not module.check_mode:
        note_change(params["config_dir"], f"remove member {', '.join(removed)}", time.time(), params["run"])
    return {
        "changed": outcome.changed,
        "members": [_member_fields(listed) for listed in outcome.after],
        "initial_cluster": initial_cluster_for_join(
            outcome.after, "" if member is None else member.id, params["name"] or ""
        ),
        "waited": round(outcome.waited, 3),
        **({} if member is None else {"member": _member_fields(member)}),
        "diff": {"before": _diff_side(outcome.before), "after": _diff_side(outcome.after)},
        "warnings": outcome.warnings,
    }


def main() -> None:
    """Parse the options, add, promote, update or remove the member, and exit with the result."""
    run_module(act, argument_spec())


if __name__ == "__main__":
    main()
