#!/usr/bin/python

# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_info
short_description: Retrieve members, health and alarms of a cluster
version_added: 0.1.0
description:
  - Reads members, status, leader, versions, alarms and health from all endpoints in parallel.
  - Does not fail if a server does not answer, but reports the server in RV(problems).
  - Fails if a wrong certificate or O(cluster_id) prevents the health checks, because the state of the cluster is then
    unknown. If only the member list cannot be read, for example without a login, the module warns.
  - Can wait until the cluster is healthy.
extends_documentation_fragment:
  - quorum.etcd._python
  - quorum.etcd._attributes
  - quorum.etcd._info_module
  - quorum.etcd._action_group
  - quorum.etcd._connection
  - quorum.etcd._user
options:
  cluster:
    description:
      - Whether to also query the members that are not in O(endpoints), each at its first client URL that may receive
        the login.
    type: bool
    default: true
  wait_for:
    description:
      - Wait until the return value with this name is true, which is RV(quorum), RV(healthy) or RV(complete). The module
        fails after O(wait_timeout).
    type: str
    choices:
      - quorum
      - healthy
      - complete
  wait_timeout:
    description: The number of seconds to wait for the condition in O(wait_for).
    type: float
    default: 60
notes:
  - A server whose health check takes longer than 1.5 seconds counts as unhealthy, regardless of O(timeout).
author:
  - The quorum.etcd authors (@quorum-etcd)
seealso:
  - module: quorum.etcd.leader
"""

EXAMPLES = r"""
- name: Read the state of a cluster
  quorum.etcd.cluster_info:
    endpoints:
      - https://192.0.2.11:2379
      - https://192.0.2.12:2379
    ca_path: /etc/etcd/pki/ca.crt
  register: etcd

- name: Show the leader
  ansible.builtin.debug:
    msg: "{{ etcd.leader.name }} is the leader"

- name: Wait until every member is healthy
  quorum.etcd.cluster_info:
    endpoints: http://192.0.2.11:2379
    wait_for: complete
    wait_timeout: 30
"""

RETURN = r"""
cluster_id:
  description: The hexadecimal ID of the cluster, empty if unknown.
  returned: always
  type: str
  sample: cdf818194e3a8c32
version:
  description: The cluster version, empty if unknown.
  returned: always
  type: str
  sample: 3.6.0
downgrade:
  description: The target version of a downgrade in progress, empty if there is none.
  returned: always
  type: str
  sample: ""
quorum:
  description:
    - Whether any endpoint of the cluster has passed its health check, which is a linearizable read and needs a quorum.
      The host does not have to reach the other members.
    - A quorum does not mean that a member can be stopped. Use RV(complete) for that decision.
  returned: always
  type: bool
  sample: true
healthy:
  description: Whether there is a quorum, no member has the alarm V(CORRUPT), and all endpoints belong to one cluster.
  returned: always
  type: bool
  sample: true
complete:
  description:
    - Whether the cluster, all members and all endpoints are known to be healthy.
    - V(false) if the member list cannot be read, or if the host cannot reach a member.
  returned: always
  type: bool
  sample: true
leader:
  description: The leader, V(null) if unknown.
  returned: always
  type: dict
  contains:
    name:
      description: The name of the leader.
      type: str
      sample: infra1
    id:
      description: The hexadecimal member ID of the leader.
      type: str
      sample: 8e9e05c52164694d
members:
  description: All members of the cluster. Empty if the member list cannot be read.
  returned: always
  type: list
  elements: dict
  contains:
    name:
      description: The name of the member. It may be empty if the member has never started.
      type: str
      sample: infra1
    id:
      description: The hexadecimal member ID.
      type: str
      sample: 8e9e05c52164694d
    role:
      description:
        - V(leader), V(follower) or V(learner), as reported by the member itself.
        - V(unstarted) if the member has never started, V(unreachable) if it does not answer, or V(unknown) if it denies
          access to its status.
      type: str
      sample: leader
    healthy:
      description:
        - Whether the member can serve linearizable reads and has no V(CORRUPT) alarm.
        - A member whose database is full still counts as healthy.
      type: bool
      sample: true
    is_learner:
      description: Whether the member is a learner, which does not vote.
      type: bool
      sample: false
    endpoint:
      description: The endpoint from which the member's status was read. Empty if no endpoint was used.
      type: str
      sample: https://192.0.2.11:2379
    peer_urls:
      description: The URLs at which other members reach the member.
      type: list
      elements: str
      sample: ["https://192.0.2.11:2380"]
    client_urls:
      description: The URLs at which clients reach the member.
      type: list
      elements: str
      sample: ["https://192.0.2.11:2379"]
    version:
      description: The etcd version of the member's server.
      type: str
      sample: 3.6.18
    storage_version:
      description: The storage version of the member's data. Empty before etcd 3.6.
      type: str
      sample: 3.6.0
    db_size:
      description: The size of the member's database file, in bytes.
      type: int
      sample: 20480
    db_size_in_use:
      description: The used part of the database file, in bytes.
      type: int
      sample: 16384
    raft_index:
      description: The last index in the member's Raft log.
      type: int
      sample: 1024
    raft_applied_index:
      description: The last Raft index that the member has applied.
      type: int
      sample: 1024
    raft_term:
      description: The current Raft term of the member.
      type: int
      sample: 2
    lag:
      description:
        - The number of Raft entries by which the member lags behind the leader. V(null) if unknown.
        - Under load, this is only an estimate, because the members are not queried at the same instant.
      type: int
      sample: 0
    alarms:
      description: The active alarms of the member, V(NOSPACE) or V(CORRUPT).
      type: list
      elements: str
      sample: []
    errors:
      description: The errors that the member reports in its status.
      type: list
      elements: str
      sample: []
    problem:
      description: What could not be read, and why. Empty if everything was read.
      type: str
      sample: ""
alarms:
  description: All alarms of the cluster.
  returned: always
  type: list
  elements: dict
  contains:
    member_id:
      description: The hexadecimal ID of the member with the alarm.
      type: str
      sample: 8e9e05c52164694d
    kind:
      description: The type of the alarm, V(NOSPACE) or V(CORRUPT).
      type: str
      sample: NOSPACE
endpoints:
  description: All endpoints that were queried, starting with the O(endpoints).
  returned: always
  type: list
  elements: dict
  contains:
    endpoint:
      description: The URL of the endpoint.
      type: str
      sample: https://192.0.2.11:2379
    member_id:
      description: The ID of the member that answered at the endpoint. Empty if the endpoint returned no status.
      type: str
      sample: 8e9e05c52164694d
    cluster_id:
      description: The ID of that member's cluster. Empty if the endpoint returned no status.
      type: str
      sample: cdf818194e3a8c32
    healthy:
      description: Whether the endpoint is healthy.
      type: bool
      sample: true
    problem:
      description: What could not be read, and why.
      type: str
      sample: ""
problems:
  description: All problems that were found, as sentences. Empty if there are none.
  returned: always
  type: list
  elements: str
  sample: []
remedy:
  description: A suggestion for how to fix the failure.
  returned: failure
  type: str
  sample: Check the user and password of the login.
"""

import contextlib
import dataclasses
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._client.access import find_connection_mistake
from ..module_utils._client.cluster import ClusterClient, ObservedCluster, create_cluster_client, require_endpoints
from ..module_utils._cluster.health import assess_health
from ..module_utils._core.errors import QuorumError
from ..module_utils._machine.waiting import poll_until
from ..module_utils._module_support.argspec import (
    ArgumentSpec,
    connection_from_params,
    connection_spec,
    run_module,
    validate_durations,
)

HEALTH_CHECK_TIMEOUT_SECONDS = 1.5
POLL_INTERVAL_SECONDS = 0.25

_TIMEOUT_REASONS = {"quorum": "had no quorum", "healthy": "was not healthy", "complete": "was not complete"}


def build_result(seen: ObservedCluster) -> dict[str, t.Any]:
    """Build the module's result from the responses of the cluster's endpoints."""
    now = assess_health(*seen)
    return {
        **{name: getattr(now, name) for name in ("cluster_id", "version", "downgrade", "healthy", "complete")},
        "quorum": now.has_quorum,
        "leader": None if now.leader is None else {"name": now.leader.name, "id": now.leader.id},
        "members": [dataclasses.asdict(row) for row in now.rows],
        "alarms": [dataclasses.asdict(alarm) for alarm in now.alarms],
        "endpoints": [
            {
                "endpoint": endpoint.endpoint,
                "member_id": endpoint.status.member_id if endpoint.status is not None else "",
                "cluster_id": endpoint.status.cluster_id if endpoint.status is not None else "",
                "healthy": endpoint.healthy,
                "problem": endpoint.problem,
            }
            for endpoint in seen.observed
        ],
        "problems": list(now.problems),
    }


def observe_and_wait(
    cluster: ClusterClient,
    wait_for: str | None,
    wait_timeout: float,
    check_timeout: float = HEALTH_CHECK_TIMEOUT_SECONDS,
) -> dict[str, t.Any]:
    """Observe the cluster, and return the module's result.

    If ``wait_for`` names a field of the result, poll for up to ``wait_timeout`` seconds until that field is true.

    :raises QuorumError: the field did not become true in time, or the connection options prevent the health checks. The
        error's details contain the last result.
    """
    seen = poll_until(
        lambda: cluster.observe(timeout=check_timeout),
        lambda seen: wait_for is None or build_result(seen)[wait_for],
        wait_timeout,
        POLL_INTERVAL_SECONDS,
    )
    result = build_result(seen)
    may_be_healthy = any(endpoint.may_be_healthy for endpoint in seen.observed)
    mistake = find_connection_mistake(cluster.given_clients) if seen.members is None and may_be_healthy else None
    has_timed_out = wait_for is not None and not result[wait_for]
    if mistake is not None:
        if has_timed_out or not result["quorum"]:
            raise QuorumError(
                f"The state of the cluster is unknown. {mistake.message}", remedy=mistake.remedy, **result
            )
        return {**result, "warnings": [f"The member list cannot be read. {mistake}"]}
    if wait_for and has_timed_out:
        missed = f"The cluster {_TIMEOUT_REASONS[wait_for]} within {wait_timeout:g} s. "
        raise QuorumError(missed + " ".join(result["problems"]), **result)
    return result


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Return the cluster's members, health and alarms. With ``wait_for``, first poll until that condition holds."""
    params = module.params
    validate_durations(params, "wait_timeout")
    require_endpoints(params["endpoints"])
    connection = connection_from_params(params)
    with contextlib.closing(create_cluster_client(params, connection, whole=params["cluster"])) as cluster_client:
        check_timeout = min(HEALTH_CHECK_TIMEOUT_SECONDS, connection.timeout)
        return observe_and_wait(cluster_client, params["wait_for"], params["wait_timeout"], check_timeout)


def main() -> None:
    """Parse the options, observe the cluster's members, health and alarms, and exit with the result."""
    own = {
        "cluster": {"type": "bool", "default": True},
        "wait_for": {"type": "str", "choices": ["quorum", "healthy", "complete"]},
        "wait_timeout": {"type": "float", "default": 60.0},
    }
    run_module(act, ArgumentSpec(own, connection_spec()))


if __name__ == "__main__":
    main()
