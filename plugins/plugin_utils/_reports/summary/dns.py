# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Combine the plays for DNS and the play for the clusters in one summary, which the run's last play prints."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.model import decode, encode
from ..._ansible.compat import raw_variables
from ..._ansible.hosts import OBSERVED
from ..._ansible.output import playbook_command
from ..._pipeline.changes.planned_work import PREPARATION, Work
from ..._pipeline.dns.changes import DNS_PLAN, decode_changes
from ..._planner.plan import CONVERGE, FAILOVER
from .collect import Variables, collect_summaries, list_failures, read_play_hosts
from .failures import find_failed_result, read_failure
from .judge import ClusterState, Failure
from .text import Summary, format_summaries
from .unreachable import list_removed_hosts

SETUP, BEFORE_CLEANUP, CLEANUP = "setup", "before-cleanup", "cleanup"

_REGISTERED = "__etcd_summary"
_REPLACE_DNS_HOST = (
    "Make the DNS host {host} reachable for Ansible, or replace it in the inventory. Then run quorum.etcd.site."
)
_SKIP_DNS = "If the members already resolve their names, you can run again with -e etcd_dns_group=none instead."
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


def summarize_with_dns(position: str, operation: str, variables: Variables, *, check_mode: bool) -> dict[str, t.Any]:
    """Return the text to print now as ``msg``, and the summaries that the play for the cleanup needs as ``clusters``.

    :param position: the option ``dns`` of the module ``summary``.
    """
    hosts = read_play_hosts(variables)
    # The failure of a task with run_once is registered on all hosts, but may leave them in ansible_play_hosts.
    continues = any(not find_failed_result(hosts[host])[1].get("failed") for host in variables["ansible_play_hosts"])
    dns = _summarize_dns(operation, variables, check_mode=check_mode)
    if position == SETUP:
        return {"msg": "" if continues else format_summaries([dns])}
    if position == CLEANUP:
        # The cleanup observes the members again, after which their plans can no longer be judged.
        earlier: Variables = next(
            (own[_REGISTERED] for own in hosts.values() if "clusters" in own.get(_REGISTERED, ())), {}
        )
        text = format_summaries(_combine([_decode_summary(data) for data in earlier.get("clusters", ())], dns))
        return {"msg": "" if text == earlier.get("msg") else text}
    clusters = collect_summaries(operation, variables, check_mode=check_mode)
    if DNS_PLAN not in variables:
        return {"msg": format_summaries(clusters)}
    text = format_summaries(_combine(clusters, dns))
    if position == BEFORE_CLEANUP:
        return {"msg": "" if continues else text, "clusters": list(map(_encode_summary, clusters))}
    return {"msg": text}


def _summarize_dns(operation: str, variables: Variables, *, check_mode: bool) -> Summary:
    """Return the changes to DNS, and the failures of the DNS hosts and of the play's hosts."""
    plan = variables.get(DNS_PLAN) or {}
    work = tuple(
        Work(phrase, host, PREPARATION)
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
            failure = dataclasses.replace(failure, remedies=(*failure.remedies, _SKIP_DNS))
        failures[host] = failure
    if operation == FAILOVER:  # the members of the lost data center are expected to be unreachable
        for host, own in read_play_hosts(variables).items():
            if own.get(OBSERVED, {}).get("unreachable"):
                failures.pop(host, None)
    command = playbook_command("quorum.etcd.{}", variables)
    return Summary(
        "DNS", operation, failures=tuple(failures.values()), check_mode=check_mode, command=command, dns_work=work
    )


def _combine(clusters: t.Sequence[Summary], dns: Summary) -> list[Summary]:
    """Add DNS to the summary of a single cluster. Several clusters share the DNS hosts, so DNS gets its own section."""
    reported = {failure.host for cluster in clusters for failure in cluster.failures}
    reported.update(*map(list_removed_hosts, clusters))
    failures = tuple(failure for failure in dns.failures if failure.host not in reported)
    if len(clusters) == 1:
        return [_with_dns_failures(dataclasses.replace(clusters[0], dns_work=dns.dns_work), failures)]
    has_news = dns.dns_work or failures or not clusters
    return [*clusters, *([dataclasses.replace(dns, failures=failures)] if has_news else [])]


def _with_dns_failures(cluster: Summary, failures: t.Sequence[Failure]) -> Summary:
    """Add the failures of DNS hosts. A recovery that has succeeded did not need the unreachable DNS hosts."""
    has_recovered = cluster.operation != CONVERGE and cluster.progress.done and not cluster.failures
    if has_recovered and all(failure.is_unreachable for failure in failures):
        return dataclasses.replace(cluster, reminders=tuple(text for each in failures for text in each.remedies))
    return dataclasses.replace(cluster, failures=(*failures, *cluster.failures))


def _encode_summary(summary: Summary) -> dict[str, t.Any]:
    """Convert a summary to plain data, which has no sets."""
    data = encode(summary)
    if summary.state is not None:
        data["state"]["standbys"] = sorted(summary.state.standbys)
    return data


def _decode_summary(data: t.Mapping[str, t.Any]) -> Summary:
    """Convert the result of ``_encode_summary`` back to a summary."""
    state = data["state"]
    if state is not None:
        state = decode(ClusterState, state, members=dict(state["members"]), standbys=frozenset(state["standbys"]))
    return decode(Summary, data, state=state)
