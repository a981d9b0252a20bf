# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Combine the plays for DNS and the play for the clusters in one summary, which the run's last play prints."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.model import decode, encode
from ..._ansible.compat import raw_variables
from ..._ansible.hosts import OBSERVED, KnownHost
from ..._ansible.output import playbook_command
from ..._dns.changes import DNS_PLAN, decode_changes
from ..._dns.view import has_turns, read_report
from ..._planner.plan import CONVERGE, FAILOVER, Operation, Step
from ..._planner.planned_work import Work
from ..._planner.step_options import VerifyOptions
from ..._planner.titles import name_hosts, step_phrase
from ..._run.tasks import STAGES
from .collect import Variables, collect_summaries, list_failures, read_play_hosts
from .failures import find_failed_result, read_failure
from .judge import ClusterState, Failure
from .text import Summary, format_summaries
from .unreachable import list_removed_hosts

SETUP, CLEANUP = "setup", "cleanup"

_REGISTERED = "__etcd_summary"
_REPLACE_DNS_HOST = (
    "Make the DNS host {host} reachable for Ansible, or replace it in the inventory. Then run quorum.etcd.site."
)
_SKIP_DNS = "If the members already resolve their names, you can run again with -e etcd_dns_group=none instead."
_UPDATE_RECORDS = "Do not repeat a successful recovery: run quorum.etcd.site to update the SRV records."
_SWITCH_RECORDS = (
    "The SRV records on {hosts} are kept, and do not list exactly this cluster's members. Unless this cluster is a "
    "drill, stop the previous members, and run quorum.etcd.site, which switches the records."
)
_DECLARE_REPLACEMENT = "A restore with -e etcd_restore_as=replacement also switches the records."
_PHRASES = {
    "dns-start": "set up dnsmasq on {}",
    "dns-records": "change the records on {}",
    "dns-restart": "restart dnsmasq on {}",
    "dns-enable": "enable dnsmasq on {}",
    "dns-resolver": "change the resolver settings of {}",
    "dns-remove": "remove dnsmasq from {}",
    "firewall-open": "open the DNS port on {}",
    "package-install": "install packages on {}",
}


def summarize_with_dns(
    position: str,
    operation: Operation,
    variables: Variables,
    inventory: t.Sequence[KnownHost] = (),
    *,
    check_mode: bool,
) -> dict[str, t.Any]:
    """Return the text to print now as ``msg``, and the summaries that the play for the cleanup needs as ``clusters``.

    :param position: the option ``dns`` of the module ``summary``.
    """
    hosts = read_play_hosts(variables)
    # The failure of a task with run_once is registered on all hosts, but may leave them in ansible_play_hosts.
    continues = any(not find_failed_result(hosts[host])[1].get("failed") for host in variables["ansible_play_hosts"])
    dns = _summarize_dns(position, operation, variables, check_mode=check_mode)
    if position == SETUP:
        return {"msg": "" if continues else format_summaries([dns])}
    if position == CLEANUP:
        # The cleanup observes the members again, after which their plans can no longer be judged.
        clusters, printed = _read_earlier_summaries(variables)
        text = format_summaries(_combine(clusters, _with_srv_advice(dns, clusters, variables)))
        return {"msg": "" if text == printed else text}
    clusters = collect_summaries(operation, variables, inventory, check_mode=check_mode)
    if DNS_PLAN not in variables:
        return {"msg": format_summaries(clusters)}
    text = format_summaries(_combine(clusters, _with_srv_advice(dns, clusters, variables)))
    may_need_cleanup = variables[DNS_PLAN].get("needs_cleanup", True) or any(map(has_turns, hosts.values()))
    is_final = operation == CONVERGE and not may_need_cleanup and not dns.failures
    return {
        "msg": text if is_final or not continues else "",
        "clusters": list(map(_encode_summary, clusters)),
        "is_final": is_final,
    }


def has_final_summary(members: t.Iterable[str], hostvars: t.Any) -> bool:
    """Return whether the play for the clusters has left nothing to clean up or to print."""
    results = (raw_variables(hostvars, host).get(_REGISTERED, {}) for host in members)
    return {result["is_final"] for result in results if "is_final" in result} == {True}


def list_replacing_peer_urls(variables: Variables) -> tuple[str, ...]:
    """Return the peer URLs of the clusters that this run has restored in the place of other clusters, and verified."""
    clusters, _printed = _read_earlier_summaries(variables)
    replacements = [cluster for cluster in clusters if cluster.record.replaces_cluster and _is_verified(cluster)]
    return tuple(url for cluster in replacements for url in cluster.record.restored_peer_urls)


def _read_earlier_summaries(variables: Variables) -> tuple[list[Summary], str]:
    """Return the summaries from the play for the clusters, and the text that this play has printed."""
    results = (own.get(_REGISTERED, {}) for own in read_play_hosts(variables).values())
    earlier: Variables = next((result for result in results if "clusters" in result), {})
    return [_decode_summary(data) for data in earlier.get("clusters", ())], earlier.get("msg", "")


def _is_verified(cluster: Summary) -> bool:
    """Return whether a restore has passed its verification, or would reach the verification without check mode."""
    phrase = step_phrase(Step("", "verify", "", options=VerifyOptions()))
    return any(work.phrase == phrase for work in cluster.progress.done)


def _with_srv_advice(dns: Summary, clusters: t.Sequence[Summary], variables: Variables) -> Summary:
    """Add what would switch the SRV records that a recovery has kept.

    A serving cluster also gets the advice, because an interrupted run may have restored that cluster.
    """
    dns_hosts = (variables.get(DNS_PLAN) or {}).get("dns_hosts", ())
    outdated = [host for host in dns_hosts if read_report(raw_variables(variables["hostvars"], host)).outdated_srv]
    usable = [cluster for cluster in clusters if _is_verified(cluster) or (cluster.state and cluster.state.serves)]
    if not outdated or not usable:
        return dns
    advice = _SWITCH_RECORDS.format(hosts=name_hosts(outdated))
    if any(_is_verified(cluster) and not cluster.record.replaces_cluster for cluster in usable):
        advice += f" {_DECLARE_REPLACEMENT}"
    return dataclasses.replace(dns, dns_advice=advice)


def _summarize_dns(position: str, operation: Operation, variables: Variables, *, check_mode: bool) -> Summary:
    """Return the changes to DNS, and the failures of the DNS hosts and of the play's hosts."""
    plan = variables.get(DNS_PLAN) or {}
    # A plan has a change for each record and each package, but a host applies them together.
    work = dict.fromkeys(
        Work(phrase, host, STAGES["install"])
        for code, phrase in _PHRASES.items()
        for change in decode_changes(plan)
        if change.code == code and change.certain
        for host in change.hosts
    )
    failures = {failure.host: failure for failure in list_failures(read_play_hosts(variables), variables)}
    dns_hosts = plan.get("dns_hosts", ())
    for host in dict.fromkeys((*dns_hosts, *failures)):
        own = raw_variables(variables["hostvars"], host)
        name, result = find_failed_result(own)
        if not name.startswith(("__dnsmasq_", DNS_PLAN)):
            continue
        failure = read_failure(host, own)
        if failure.is_unreachable and host in dns_hosts:
            failure = dataclasses.replace(failure, remedies=(_REPLACE_DNS_HOST.format(host=host),))
        elif operation != CONVERGE and not failure.is_unreachable and "protected_names" not in result:
            remedy = _UPDATE_RECORDS if position == CLEANUP else _SKIP_DNS
            failure = dataclasses.replace(failure, remedies=(*failure.remedies, remedy))
        failures[host] = failure
    if operation == FAILOVER:  # the members of the lost data center are expected to be unreachable
        for host, own in read_play_hosts(variables).items():
            if own.get(OBSERVED, {}).get("unreachable"):
                failures.pop(host, None)
    command = playbook_command("quorum.etcd.{}", variables)
    return Summary(
        "DNS",
        operation,
        failures=tuple(failures.values()),
        check_mode=check_mode,
        command=command,
        dns_work=tuple(work),
    )


def _combine(clusters: t.Sequence[Summary], dns: Summary) -> list[Summary]:
    """Add DNS to the summary of a single cluster. Several clusters share the DNS hosts, so DNS gets its own section."""
    reported = {failure.host for cluster in clusters for failure in cluster.failures}
    reported.update(*map(list_removed_hosts, clusters))
    failures = tuple(failure for failure in dns.failures if failure.host not in reported)
    if len(clusters) == 1:
        combined = dataclasses.replace(clusters[0], dns_work=dns.dns_work, dns_advice=dns.dns_advice)
        return [_with_dns_failures(combined, failures)]
    has_news = dns.dns_work or dns.dns_advice or failures or not clusters
    return [*clusters, *([dataclasses.replace(dns, failures=failures)] if has_news else [])]


def _with_dns_failures(cluster: Summary, failures: t.Sequence[Failure]) -> Summary:
    """Add the failures of DNS hosts. A recovery that has succeeded did not need the unreachable DNS hosts."""
    has_recovered = cluster.operation != CONVERGE and cluster.progress.done and not cluster.failures
    if has_recovered and all(failure.is_unreachable for failure in failures):
        remedies = [text for failure in failures for text in failure.remedies]
        return dataclasses.replace(cluster, reminders=(*cluster.reminders, *remedies))
    return dataclasses.replace(cluster, failures=(*failures, *cluster.failures))


def _encode_summary(summary: Summary) -> dict[str, t.Any]:
    """Convert a summary to plain data, which has no sets."""
    data = encode(summary)
    if summary.state is not None:
        data["state"] = {
            name: sorted(value) if isinstance(value, frozenset) else value for name, value in data["state"].items()
        }
    return data


def _decode_summary(data: t.Mapping[str, t.Any]) -> Summary:
    """Convert the result of ``_encode_summary`` back to a summary."""
    state = data["state"]
    if state is not None:
        state = decode(ClusterState, state, members=dict(state["members"]))
    return decode(Summary, data, state=state)
