# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the one host of a cluster whose observation includes the users, and build the options that it needs."""

from __future__ import annotations

import typing as t

from ansible.errors import AnsibleError

from .._ansible.hosts import member_name
from .._ansible.task_variables import TaskVariables, evaluate_spec_fields
from .._desired.parse import to_list, variables_of_fields
from .._desired.settings.settings_table import NEWEST
from .._desired.users import list_users_to_read
from .._desired.variables import manages_users
from .request import ObservationRequest

_FIELDS = (
    *("cluster", "bootstrap", "discovery_size", "failover_to", "remove"),
    *("auth", "auth_password", "auth_new_password", "users"),
)


def user_options(
    request: ObservationRequest, variables: TaskVariables, variables_of: t.Callable[[str], TaskVariables]
) -> dict[str, t.Any]:
    """Return the options with which ``server_info`` reads the users, which are empty for all but one host.

    :param variables_of: returns the variables of another host.
    """
    if not request.reads_users:
        return {}
    known = evaluate_spec_fields(variables, request.computed, lambda _fields: NEWEST, _FIELDS)
    fallback = request.users_fallback
    if not manages_users(known) or not (fallback or _is_first_member(known, variables, variables_of)):
        return {}
    desired = variables.get(variables_of_fields(request.computed)["users"])
    users = list_users_to_read(desired, with_passwords=fallback.get("with_passwords", True))
    return {} if users is None else {"users": users, "users_endpoints": list(fallback.get("endpoints", ()))}


def _is_first_member(
    known: t.Mapping[str, t.Any], variables: TaskVariables, variables_of: t.Callable[[str], TaskVariables]
) -> bool:
    """Return whether this is the host through which the plan will manage the cluster's users.

    No other host may get the users' passwords. If only the observations can show which host that is, the result is
    false for all hosts, and the plan asks for the users afterwards.
    """
    has_proxies = known.get("bootstrap") == "discovery" and known.get("discovery_size")
    if has_proxies or known.get("failover_to"):
        return False
    own, leaving = variables.raw["inventory_hostname"], known.get("remove")
    batch = set(map(str, variables.raw["ansible_play_batch"]))
    hosts = [host for host in map(str, to_list(variables["__etcd_hosts"])) if host in batch]

    def stays_in_cluster(host: str, host_variables: TaskVariables) -> bool:
        try:
            cluster = str(host_variables.get("etcd_cluster_name", "etcd"))
        except AnsibleError:  # that host's own observation reports the error
            return False
        leaves = isinstance(leaving, list) and member_name(host, host_variables) in leaving
        return cluster == known.get("cluster") and not leaves

    if own not in hosts or not stays_in_cluster(own, variables):
        return False
    # Reading another host's variables is slow, and the previous host usually settles the question.
    earlier = reversed(hosts[: hosts.index(own)])
    return not any(stays_in_cluster(host, variables_of(host)) and not variables_of(host).left_out for host in earlier)
