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
  - Does not fail if a server does not answer, but returns this as a problem.
  - Can wait until the cluster is healthy.
extends_documentation_fragment:
  - quorum.etcd._attributes
  - quorum.etcd._info_module
  - quorum.etcd._action_group
  - quorum.etcd._connection
  - quorum.etcd._user
options:
  cluster:
    description: Whether to also read all other members of the cluster, at their first client URLs.
    type: bool
    default: true
  wait_for:
    description:
      - Wait until RV(quorum), RV(healthy) or RV(complete) is true, and fail after O(wait_timeout).
    type: str
    choices:
      - quorum
      - healthy
      - complete
  wait_timeout:
    description: Seconds to wait for O(wait_for).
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
  description: The target of a downgrade in progress, empty if there is none.
  returned: always
  type: str
  sample: ""
quorum:
  description:
    - Whether the healthy voters are a quorum.
    - If the member list is unreadable, or with O(cluster=false), whether any endpoint is healthy, as its health check
      needs a quorum.
  returned: always
  type: bool
  sample: true
healthy:
  description: Whether there is a quorum, no member has the alarm V(CORRUPT), and all endpoints belong to one cluster.
  returned: always
  type: bool
  sample: true
complete:
  description: Whether the cluster, all members and all endpoints are healthy.
  returned: always
  type: bool
  sample: true
leader:
  description: The leader, V(null) if unknown.
  returned: always
  type: dict
  contains:
    name:
      description: Its name.
      type: str
      sample: infra1
    id:
      description: Its ID, hexadecimal.
      type: str
      sample: 8e9e05c52164694d
members:
  description: All members of the cluster, empty if they are unreadable.
  returned: always
  type: list
  elements: dict
  contains:
    name:
      description: Its name. A member that has never started may have none.
      type: str
      sample: infra1
    id:
      description: Its ID, hexadecimal.
      type: str
      sample: 8e9e05c52164694d
    role:
      description:
        - V(leader), V(follower) or V(learner), as reported by the member itself.
        - V(unstarted) if it has never started, V(unreachable) if it does not answer, V(unknown) if it denies access to
          its status.
      type: str
      sample: leader
    healthy:
      description:
        - Whether it can serve linearizable reads, and has no alarm V(CORRUPT).
        - A full database does not count as unhealthy.
      type: bool
      sample: true
    is_learner:
      description: Whether it has no vote yet.
      type: bool
      sample: false
    endpoint:
      description: The endpoint that the rest was read from. Empty if none was used.
      type: str
      sample: https://192.0.2.11:2379
    peer_urls:
      description: Where other members reach it.
      type: list
      elements: str
      sample: ["https://192.0.2.11:2380"]
    client_urls:
      description: Where clients reach it.
      type: list
      elements: str
      sample: ["https://192.0.2.11:2379"]
    version:
      description: The version of its server.
      type: str
      sample: 3.6.16
    storage_version:
      description: The version of what it stores. Empty before 3.6.
      type: str
      sample: 3.6.0
    db_size:
      description: Size of its database file, in bytes.
      type: int
      sample: 20480
    db_size_in_use:
      description: How much of the file is in use, in bytes.
      type: int
      sample: 16384
    raft_index:
      description: Its last index in the raft log.
      type: int
      sample: 1024
    raft_applied_index:
      description: The last index that it has applied.
      type: int
      sample: 1024
    raft_term:
      description: Its raft term.
      type: int
      sample: 2
    lag:
      description:
        - How many entries it is behind the leader. V(null) where that is not known.
        - Under load this is a hint only, because the members are not read at the same instant.
      type: int
      sample: 0
    alarms:
      description: Its alarms, V(NOSPACE) or V(CORRUPT).
      type: list
      elements: str
      sample: []
    errors:
      description: The problems that it reports.
      type: list
      elements: str
      sample: []
    problem:
      description: What could not be read, and why. Empty where all could.
      type: str
      sample: ""
alarms:
  description: All alarms of the cluster.
  returned: always
  type: list
  elements: dict
  contains:
    member_id:
      description: ID of the member, hexadecimal.
      type: str
      sample: 8e9e05c52164694d
    kind:
      description: V(NOSPACE) or V(CORRUPT).
      type: str
      sample: NOSPACE
endpoints:
  description: All endpoints that were used, those of O(endpoints) first.
  returned: always
  type: list
  elements: dict
  contains:
    endpoint:
      description: The URL.
      type: str
      sample: https://192.0.2.11:2379
    member_id:
      description: ID of the member that answered there. Empty where it did not tell.
      type: str
      sample: 8e9e05c52164694d
    cluster_id:
      description: ID of its cluster. Empty where it did not tell.
      type: str
      sample: cdf818194e3a8c32
    healthy:
      description: Whether it is healthy.
      type: bool
      sample: true
    problem:
      description: What could not be read, and why.
      type: str
      sample: ""
problems:
  description: All that is wrong, in sentences. Empty where nothing is.
  returned: always
  type: list
  elements: str
  sample: []
remedy:
  description: What to do next.
  returned: failure
  type: str
  sample: Check the user and password of the login.
"""

import contextlib
import dataclasses
import typing as t

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._client.cluster import ObservedCluster, cluster_client_of, require_endpoints
from ..module_utils._cluster.health import ClusterHealth, health_of
from ..module_utils._core.errors import QuorumError
from ..module_utils._core.model import ObservedEndpoint
from ..module_utils._machine.waiting import look_until
from ..module_utils._module_support.argspec import ArgumentSpec, check_waits, connection_of, connection_spec, run_module

CHECK_TIMEOUT = 1.5
PAUSE = 0.25

_MISSED = {"quorum": "had no quorum", "healthy": "was not healthy", "complete": "was not complete"}


def result_of(now: ClusterHealth, observed: t.Sequence[ObservedEndpoint]) -> dict[str, t.Any]:
    """Build the module's result from the health of the cluster and the responses of its endpoints."""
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
            for endpoint in observed
        ],
        "problems": list(now.problems),
    }


def gather(observe: t.Callable[[], ObservedCluster], wait_for: str | None, wait_timeout: float) -> dict[str, t.Any]:
    """Observe the cluster, and return the module's result.

    If ``wait_for`` names a field of the result, poll for up to ``wait_timeout`` seconds until that field is true.

    :raises QuorumError: the field did not become true in time. The error's details contain the last result.
    """

    def look() -> dict[str, t.Any]:
        seen = observe()
        return result_of(health_of(*seen), seen.observed)

    if wait_for is None:
        return look()
    result = look_until(look, lambda seen: seen[wait_for], wait_timeout, PAUSE)
    if not result[wait_for]:
        missed = f"The cluster {_MISSED[wait_for]} within {wait_timeout:g} s. "
        raise QuorumError(missed + " ".join(result["problems"]), **result)
    return result


def act(module: AnsibleModule) -> dict[str, t.Any]:
    """Observe the cluster, wait for the condition in ``wait_for`` if it is set, and return the module's result."""
    params = module.params
    check_waits(params, "wait_timeout")
    if params["wait_for"]:
        require_endpoints(params["endpoints"])
    connection = connection_of(params)
    with contextlib.closing(cluster_client_of(params, connection, whole=params["cluster"])) as cluster_client:
        return gather(
            lambda: cluster_client.observe(timeout=min(CHECK_TIMEOUT, connection.timeout)),
            params["wait_for"],
            params["wait_timeout"],
        )


def main() -> None:
    own = {
        "cluster": {"type": "bool", "default": True},
        "wait_for": {"type": "str", "choices": ["quorum", "healthy", "complete"]},
        "wait_timeout": {"type": "float", "default": 60.0},
    }
    run_module(act, ArgumentSpec(own, connection_spec()))


if __name__ == "__main__":
    main()
