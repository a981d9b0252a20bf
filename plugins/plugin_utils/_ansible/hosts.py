# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collect what a play knows about its hosts: their clusters, their observed state, or why they are absent."""

from __future__ import annotations

import dataclasses
import functools
import hashlib
import json
import typing as t

from ansible.errors import AnsibleError

from ...module_utils._cluster.quorum import listed_members
from ...module_utils._core.finding import ObservedPerformance
from ...module_utils._core.model import ObservedHost, ValidationError, decode
from ...module_utils._core.text import shortened
from .._desired.errors import make_fatal_error
from .._desired.machines import name_machines
from .._desired.parse import parse_member_spec
from .._desired.settings.foreign_settings import SETTING_BY_VARIABLE
from .._desired.variables import MemberSpec
from .._planner.hosts.roster import (
    HAS_FAILED_EARLIER,
    HAS_FAILED_OBSERVATION,
    IS_EXCLUDED,
    IS_IN_OTHER_BATCH,
    IS_UNREACHABLE,
)
from .compat import evaluated_variables
from .injected_facts import read_trusted_variables

OBSERVED = "__etcd_observed"  # the role's registered result: the observation, with the host's spec

VariablesOf = t.Callable[[str], t.Mapping[str, t.Any]]  # returns the variables of a host

_MAX_CAUSE_CHARACTERS = 200


class KnownHost(t.NamedTuple):
    """The cluster and the member name of an inventory host, which are known even if the host was not observed.

    :ivar machine: a string that is equal for hosts on the same machine, or empty if the host was not observed.
    """

    host: str
    cluster: str
    name: str
    machine: str = ""


@dataclasses.dataclass(frozen=True)
class PlayHost:
    """One host as this play knows it.

    Either ``spec`` and ``observed`` are both set, or ``absent`` has the reason, as words that follow the host's name.

    :param spec: the evaluated variables, keyed by the fields of ``MemberSpec``.
    :param failed: whether the host was reached, but its observation or an earlier task has failed.
    :param was_in_earlier_play: whether the collection's play for DNS or discovery has observed an absent host.
    :param version: the version of the host's member.
    :param address: the host's default address.
    :param follows: whether the host's variables depend on the version of its cluster.
    :param client_missing: whether the host needs another client library before it can be observed.
    :param performance: the measurements, which only ``quorum.etcd.status`` asks for.
    :param has_foreign_variables: whether the host has variables with which other roles set etcd's flags.
    """

    known: KnownHost
    spec: t.Mapping[str, t.Any] | None = None
    observed: ObservedHost | None = None
    absent: str = ""
    failed: bool = False
    version: str = ""
    address: str = ""
    follows: bool = False
    client_missing: bool = False
    performance: ObservedPerformance | None = None
    inventory_file: str = ""
    has_foreign_variables: bool = False
    was_in_earlier_play: bool = False

    @functools.cached_property
    def parsed_spec(self) -> tuple[MemberSpec | None, tuple[ValidationError, ...]]:
        """The ``MemberSpec`` and no errors, or ``None`` and the errors in the variables. An absent host has neither."""
        return (None, ()) if self.spec is None else parse_member_spec(self.known.host, self.known.machine, self.spec)


class _HostRecord(t.NamedTuple):
    """What Ansible has stored for a host: the variables before evaluation, and the role's registered result."""

    variables: t.Mapping[str, t.Any]
    result: t.Mapping[str, t.Any]
    observed: ObservedHost | None


def play_hosts(
    hosts: t.Iterable[str],
    variables: t.Mapping[str, t.Any],
    variables_of: VariablesOf | None = None,
    *,
    for_status: bool = False,
) -> tuple[PlayHost, ...]:
    """Return a ``PlayHost`` for each of the hosts, with its observed state or the reason why it is absent.

    Only observations of the current batch count. A host on which the role does not run is left out, unless etcd lists
    its member.

    :param variables: the variables of the task.
    :param variables_of: returns the variables of a host. The default reads ``hostvars``.
    :param for_status: whether to accept observations made for a status report, whose specs have only a few fields.
    :raises InvalidInput: a host is not in the inventory, or its cluster is unknown.
    """
    records = _read_records(hosts, variables["hostvars"])
    active = set(map(str, variables["ansible_play_hosts"]))
    everyone = set(map(str, variables["ansible_play_hosts_all"]))
    acting = active.intersection(map(str, variables.get("ansible_play_batch", active)))

    def play_host(known: KnownHost) -> PlayHost:
        """Return a host with its observation if it is in the current batch and has a usable spec, or else as absent."""
        record = records[known.host]
        is_partial = record.result.get("for_status") or record.result.get("preliminary")
        has_spec = record.result.get("spec") and (for_status or not is_partial)
        # Observations of earlier batches are out of date.
        if known.host in acting and has_spec:
            return _observed_host(known, record)
        if known.host not in everyone or known.host in acting:
            return PlayHost(known, absent=IS_EXCLUDED)
        if known.host in active:
            return PlayHost(known, absent=IS_IN_OTHER_BATCH)
        absence = describe_failed_observation(record.result) or HAS_FAILED_EARLIER
        is_preliminary = bool(record.result.get("preliminary"))
        return PlayHost(known, absent=absence, failed=absence != IS_UNREACHABLE, was_in_earlier_play=is_preliminary)

    return tuple(map(play_host, _identify(records, variables, variables_of)))


def describe_failed_observation(result: t.Mapping[str, t.Any]) -> str:
    """Return why the registered observation of a host has failed, or an empty string if it has not failed."""
    if result.get("unreachable"):
        return IS_UNREACHABLE
    if not result.get("failed"):
        return ""
    words = str(result.get("msg") or "see its error").removesuffix(str(result.get("remedy") or "")).split()
    return f"{HAS_FAILED_OBSERVATION} ({shortened(' '.join(words).rstrip('.'), _MAX_CAUSE_CHARACTERS)})"


def known_hosts(
    hosts: t.Iterable[str], variables: t.Mapping[str, t.Any], variables_of: VariablesOf | None = None
) -> tuple[KnownHost, ...]:
    """Return the cluster and the member name of each host, in the given order.

    A host on which a ``when`` condition skips the role is left out, unless etcd lists its member.

    :param variables: the variables of the task.
    :param variables_of: returns the variables of a host that was not observed. The default is ``hostvars``, which lacks
        the defaults of the role.
    :raises InvalidInput: a host is not in the inventory, or its cluster is unknown.
    """
    return _identify(_read_records(hosts, variables["hostvars"]), variables, variables_of)


def read_observations(hosts: t.Iterable[str], hostvars: t.Any) -> dict[str, ObservedHost]:
    """Return the observation that this run has of each inventory host, including observations of earlier batches.

    Hosts without an observation are left out.
    """
    records = _read_records(hosts, hostvars)
    return {host: record.observed for host, record in records.items() if record.observed is not None}


def _read_records(hosts: t.Iterable[str], hostvars: t.Any) -> dict[str, _HostRecord]:
    """Return a ``_HostRecord`` by host name, with the host's raw variables and its decoded observation.

    Reading the variables and decoding the observation each take about a millisecond per host.

    :raises InvalidInput: a host is not in the inventory.
    :raises Refused: a host has facts that replace variables of the roles.
    """
    hosts = tuple(dict.fromkeys(hosts))
    unknown = [host for host in hosts if host not in hostvars]
    if unknown:
        raise make_fatal_error("etcd_hosts/unknown", hosts=", ".join(unknown))
    records = {}
    for host in hosts:
        variables = read_trusted_variables(hostvars, host)
        result = variables.get(OBSERVED) or {}
        observed = decode(ObservedHost, result["server"]) if result.get("server") else None
        records[host] = _HostRecord(variables, result, observed)
    return records


def _identify(
    records: t.Mapping[str, _HostRecord], variables: t.Mapping[str, t.Any], variables_of: VariablesOf | None
) -> tuple[KnownHost, ...]:
    """Return a ``KnownHost``, with the cluster and the member name, for each host in ``records``, in that order.

    A host on which the role does not run is left out, unless the member list of an observed host has its member name.
    """
    variables_of = variables_of or functools.partial(evaluated_variables, variables["hostvars"])
    running = set(map(str, variables.get("ansible_play_hosts", ())))
    batch = running.intersection(map(str, variables.get("ansible_play_batch", running)))
    left_out = {host for host in running.intersection(records) if _is_left_out(records[host], in_batch=host in batch)}
    left_out |= {host for host in records if host not in batch and getattr(variables_of(host), "left_out", False)}
    observations = [record.observed for record in records.values() if record.observed] if left_out else []
    # List the members host by host, because members of different clusters may have the same ID.
    listed = {member.name for observed in observations for member in listed_members([observed])}
    machines = name_machines({host: record.observed.system for host, record in records.items() if record.observed})
    return tuple(
        _known_host(host, record, machines.get(host, ""), variables_of)
        for host, record in records.items()
        if host not in left_out or member_name(host, variables_of(host)) in listed
    )


def _is_left_out(record: _HostRecord, *, in_batch: bool) -> bool:
    """Return whether the role does not run on a host although nothing has failed there.

    An imported role skips the observation task on such a host, whereas an included role has no tasks for the host.
    """
    if record.result:
        return bool(record.result.get("skipped"))
    return in_batch and not record.variables.get("ansible_failed_result")


def _known_host(host: str, record: _HostRecord, machine: str, variables_of: VariablesOf) -> KnownHost:
    """Identify a host by its spec, or by its inventory variables if it was not observed."""
    spec = record.result.get("spec")
    if spec and record.observed is not None:
        return KnownHost(host, str(spec["cluster"]), str(spec["name"]), machine)
    host_variables = variables_of(host)
    try:
        cluster = str(host_variables.get("etcd_cluster_name", "etcd"))
    except AnsibleError as error:
        raise make_fatal_error("etcd_cluster_name/unknown", host=host, error=error) from error
    return KnownHost(host, cluster, member_name(host, host_variables))


def _observed_host(known: KnownHost, record: _HostRecord) -> PlayHost:
    """Build the ``PlayHost`` for a host that was observed in the current batch."""
    result = record.result
    performance = result["server"].get("performance")
    return PlayHost(
        known,
        spec=result["spec"],
        observed=record.observed,
        version=result.get("version", ""),
        address=result.get("address", ""),
        follows=bool(result.get("follows")),
        client_missing=bool(result.get("client_missing")),
        performance=decode(ObservedPerformance, performance) if performance else None,
        inventory_file=record.variables.get("inventory_file") or "",
        has_foreign_variables=any(name in record.variables for name in SETTING_BY_VARIABLE),
    )


def rescued_failure_digest(host_variables: t.Mapping[str, t.Any]) -> str:
    """Return a digest of the host's last failure that led to a ``rescue`` section, or an empty string without one.

    ``ansible_play_hosts`` does not show such a failure: it contains the host as if it had not failed.
    """
    result = host_variables.get("ansible_failed_result")
    return hashlib.sha256(json.dumps(result, default=str).encode()).hexdigest() if result else ""


def member_name(host: str, host_variables: t.Any) -> str:
    """Return a host's ``etcd_name``, or its inventory name if the variable is unset or cannot be evaluated."""
    try:
        return str(host_variables.get("etcd_name", host))
    except AnsibleError:
        return host


def read_member_name(host: str, hostvars: t.Any) -> str:
    """Return the member name of an inventory host that is not in the play.

    :raises Refused: the host has facts that replace variables of the roles.
    """
    read_trusted_variables(hostvars, host)
    return member_name(host, evaluated_variables(hostvars, host))
