# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the input of ``plan_dns`` from Ansible's variables."""

from __future__ import annotations

import dataclasses
import typing as t

from ansible.errors import AnsibleUndefinedVariable
from ansible.module_utils.parsing.convert_bool import boolean

from ...module_utils._core.branches import COPY, REPLACEMENT
from ...module_utils._core.errors import InvalidInput
from ...module_utils._core.model import decode
from .._ansible.compat import evaluated_variables, raw_variables
from .._ansible.hosts import OBSERVED, VariablesOf
from .._ansible.injected_facts import read_trusted_hosts, read_trusted_variables
from .._desired.dns_records import MISSING_FACTS, build_domain_records
from .._desired.host_addresses import dns_name, list_nameservers
from .._desired.parse import to_lines, to_list
from .inventory import Variables, evaluate_variable, read_members
from .membership import DesiredNames
from .plan import DnsView, HostReport, Participant
from .shared_names import list_desired_addresses

# The results of the role dnsmasq. The second result is only current if the first result reports missing packages.
_MODULE_RESULTS = ("__dnsmasq_result", "__dnsmasq_served")
_RESULTS = (*_MODULE_RESULTS, "__dnsmasq_names", "__dnsmasq_task")


def read_view(
    variables: Variables,
    variables_of: VariablesOf,
    dns_hosts: t.Sequence[str],
    *,
    is_recovery: bool,
    check_mode: bool,
    is_first_stage: bool = False,
) -> DnsView:
    """Describe the members and the DNS hosts.

    :param is_first_stage: whether the role ``dnsmasq`` has yet to gather the facts that ``dnsmasq_records`` may use.
    :raises InvalidInput: a variable for DNS is not valid.
    :raises Refused: a host has facts that replace variables of the roles.
    """
    hostvars, members = variables["hostvars"], tuple(read_members(variables))
    member_hosts = [member.name for member in members]
    registered = {host: read_trusted_variables(hostvars, host) for host in (*member_hosts, *dns_hosts)}
    active = [host for host in registered if host in variables["ansible_play_hosts"] and _is_reached(registered[host])]
    if is_recovery:  # a restore of single keys starts no member
        active = [host for host in active if variables_of(host).get("etcd_restore_keys") is None]
    declared = {
        str(variables_of(host).get("etcd_restore_as")) for host in active if is_recovery and host in member_hosts
    }
    view = DnsView(
        tuple(_read_participant(host, variables_of(host), hostvars, is_dns_host=host in dns_hosts) for host in active),
        members,
        tuple(dns_hosts),
        changed_hosts=tuple(host for host in member_hosts if has_turns(registered[host])),
        failed_hosts=tuple(host for host in registered if host not in active and _has_failed(registered[host])),
        has_wrong_address=any(_has_refused_address(registered[host]) for host in dns_hosts),
        is_recovery=is_recovery,
        is_copy=COPY in declared,
        is_declared_replacement=declared == {REPLACEMENT},
        check_mode=check_mode,
    )
    if not view.servers and not view.clients:  # the records may need facts of hosts that the run excludes
        return view
    absent = {host: _read_names(host, hostvars) for host in member_hosts if is_recovery and host not in active}
    with_records = [host for host in member_hosts if host not in absent or absent[host]]
    try:
        domains = build_domain_records(read_trusted_hosts(with_records, hostvars))
    except AnsibleUndefinedVariable as error:
        raise InvalidInput(MISSING_FACTS.format(error=error)) from None
    serving = read_trusted_hosts(dns_hosts, hostvars)
    with_other_records = serving if view.clients and not is_first_stage else []
    return dataclasses.replace(
        view,
        nameservers=tuple(list_nameservers(serving, without_absent=True)),
        domains=tuple(domains),
        other_records=tuple(
            line for host, own in with_other_records for line in _read_list(host, own, "dnsmasq_records", to_lines)
        ),
        absent_names=tuple(name for names in absent.values() for name in names),
        desired_names={
            host: _read_desired_names(host, evaluated_variables(hostvars, host))
            for host in with_records
            if str(evaluated_variables(hostvars, host).get("etcd_bootstrap")) == "dns"
        },
    )


def read_report(registered: Variables) -> HostReport:
    """Return the latest successful result among a host's registered results."""
    results = (registered.get(name) or {} for name in _MODULE_RESULTS)
    return decode(HostReport, next((result for result in results if "deferred" in result), {}))


def _read_desired_names(host: str, variables: Variables) -> DesiredNames:
    """Return the names of a host's member. With ``etcd_address``, ``etcd_name`` may need facts that are missing."""
    return DesiredNames(str(evaluate_variable(variables, "etcd_name") or host), dns_name(host, variables))


def _read_names(host: str, hostvars: t.Any) -> list[str]:
    """Return the names in an absent host's records, which are unknown if they need that host's facts."""
    try:
        return list(list_desired_addresses(build_domain_records([(host, evaluated_variables(hostvars, host))])))
    except (AnsibleUndefinedVariable, InvalidInput):
        return []


def _read_participant(host: str, variables: Variables, hostvars: t.Any, *, is_dns_host: bool) -> Participant:
    """Describe a host by its evaluated variables and its latest result."""
    registered = raw_variables(hostvars, host)
    manages_resolver = bool(boolean(variables.get("dnsmasq_manage_resolv_conf") or False, strict=False))
    has_nameservers = manages_resolver and "dnsmasq_nameservers" in registered
    return Participant(
        host,
        is_dns_host,
        bootstraps_by_dns=variables.get("etcd_bootstrap") == "dns",
        manages_resolver=manages_resolver,
        state=str(variables.get("dnsmasq_state", "present")),
        own_domains=_read_list(host, variables, "dnsmasq_etcd_domains") if is_dns_host else (),
        own_nameservers=_read_list(host, variables, "dnsmasq_nameservers") if has_nameservers else None,
        report=read_report(registered),
    )


def _read_list(
    host: str, variables: Variables, name: str, convert: t.Callable[[t.Any], list[t.Any]] = to_list
) -> tuple[t.Any, ...]:
    """Return the items of a list variable, which may be unset."""
    try:
        return tuple(convert(variables.get(name)))
    except ValueError as error:
        raise InvalidInput(f"{host}: {name} is {error}.") from None


def _is_reached(registered: Variables) -> bool:
    """Return whether no task has found a host unreachable. A failover keeps unreachable hosts in the play."""
    return not any((registered.get(name) or {}).get("unreachable") for name in (OBSERVED, *_RESULTS))


def _has_failed(registered: Variables) -> bool:
    """Return whether the role ``dnsmasq`` has failed on a host that is reachable."""
    return _is_reached(registered) and any((registered.get(name) or {}).get("failed") for name in _RESULTS)


def _has_refused_address(registered: Variables) -> bool:
    """Return whether a DNS host has refused to take a name from a running member."""
    refusals = [refusal for name in _MODULE_RESULTS for refusal in (registered.get(name) or {}).get("refusals") or ()]
    return any(refusal["code"] == "dns-address-wrong" for refusal in refusals)


def has_turns(registered: Variables) -> bool:
    """Return whether any plan for a host's cluster has had turns."""
    plan = registered.get("__etcd_plan") or {}
    return "length" in plan and bool(plan["length"] or plan["round"])
