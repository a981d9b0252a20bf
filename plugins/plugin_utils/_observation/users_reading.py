# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the one host of a cluster whose observation includes the users, and build the options that it needs."""

from __future__ import annotations

import typing as t

from ansible.errors import AnsibleError

from ...module_utils._core.model import ObservedHost, decode, encode
from .._ansible.hosts import OBSERVED, member_name
from .._ansible.task_variables import TaskVariables, evaluate_spec_fields
from .._desired.field_marks import Needed
from .._desired.parse import to_list, variables_of_fields
from .._desired.releases.etcd_releases import DEFAULT_VERSION
from .._desired.spec_fields import fields_with
from .._desired.users import list_users_to_read
from .._desired.variables import manages_users, observed_cluster_id
from .request import ObservationRequest

_FIELDS = fields_with(Needed.USERS)


class UsersReading(t.NamedTuple):
    """How an observation gets the cluster's users. Both fields are empty for all but one host of a cluster.

    :ivar options: the options with which ``server_info`` reads the users.
    :ivar previous_round: the host's previous observation, if its users are used again.
    """

    options: t.Mapping[str, t.Any]
    previous_round: ObservedHost | None = None

    def complete(self, server: t.Mapping[str, t.Any]) -> t.Mapping[str, t.Any]:
        """Return a host's answer with the right ``accounts``. A host that was not asked cannot say what they are."""
        if self.options:
            return server
        server, previous = {**server, "accounts": None}, self.previous_round
        if previous is None or previous.accounts is None:
            return server
        is_same_cluster = observed_cluster_id(decode(ObservedHost, server)) == observed_cluster_id(previous)
        return {**server, "accounts": encode(previous.accounts)} if is_same_cluster else server


def plan_users_reading(
    request: ObservationRequest, variables: TaskVariables, variables_of: t.Callable[[str], TaskVariables]
) -> UsersReading:
    """Decide whether this observation includes the users, and how it gets them.

    :param variables_of: returns the variables of another host.
    """
    if not request.reads_users:
        return UsersReading({})
    known = evaluate_spec_fields(variables, request.computed, lambda _fields: DEFAULT_VERSION, _FIELDS)
    fallback = request.users_fallback
    if not manages_users(known) or not (fallback or _is_first_member(known, variables, variables_of)):
        return UsersReading({})
    previous = _find_previous_reading(variables) if request.validated and not fallback else None
    if previous is not None:
        return UsersReading({}, previous)
    desired = variables.get(variables_of_fields(request.computed)["users"])
    users = list_users_to_read(desired, with_passwords=fallback.get("with_passwords", True))
    endpoints = list(fallback.get("endpoints", ()))
    return UsersReading({} if users is None else {"users": users, "users_endpoints": endpoints})


def _find_previous_reading(variables: TaskVariables) -> ObservedHost | None:
    """Return the host's observation from the previous round of this run, if that observation has the users.

    A run only changes users after its last round, and testing all passwords again would be slow.
    """
    server = (variables.raw.get(OBSERVED) or {}).get("server") or {}
    if not server.get("accounts") or server["accounts"].get("problem"):
        return None
    previous = decode(ObservedHost, server)
    return previous if observed_cluster_id(previous) else None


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
