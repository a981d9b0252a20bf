# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the hosts that have failed since a plan was made."""

from __future__ import annotations

import typing as t

from .._ansible.compat import raw_variables
from .._ansible.hosts import rescued_failure_digest
from .reports import TURN_RESULT


def find_active_hosts(hosts: t.AbstractSet[str], variables: t.Mapping[str, t.Any], plan_variable: str) -> set[str]:
    """Return the subset of ``hosts`` that are still in the play and have not failed since the plan was made.

    A failure counts even if a ``rescue`` block around the role has handled it.

    :param plan_variable: the name of the host variable with the plan, which records any earlier rescued failure.
    """
    active = set()
    for host in hosts & set(map(str, variables["ansible_play_hosts"])):
        host_variables = raw_variables(variables["hostvars"], host)
        if rescued_failure_digest(host_variables) == (host_variables.get(plan_variable) or {}).get("rescued", ""):
            active.add(host)
    return active


def find_blocking_hosts(
    required_hosts: t.Iterable[str], active: t.Container[str], variables: t.Mapping[str, t.Any]
) -> list[str]:
    """Return the required hosts that are not active, and therefore block a step.

    A host that only stopped because another host had failed is not the cause, so it is only returned if no other host
    has failed.
    """
    failed = [host for host in required_hosts if host not in active]
    results = {host: raw_variables(variables["hostvars"], host).get(TURN_RESULT) or {} for host in failed}
    return [host for host in failed if not results[host].get("left")] or failed
