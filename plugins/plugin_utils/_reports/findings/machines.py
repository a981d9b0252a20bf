# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Name the dead machines of a cluster and of the services around it, each with the consequence for the cluster."""

from __future__ import annotations

import dataclasses
import functools
import typing as t

from ....module_utils._cluster.quorum import quorum
from ....module_utils._core.address import is_loopback
from ....module_utils._core.errors import Problem
from ....module_utils._core.links import CLOSED, TLS, UNREACHABLE, UNRESOLVED, WRONG_SCHEME
from ....module_utils._core.model import ObservedHost
from ..._planner.finding_kinds import finding
from ..._planner.member_options import format_remove_option, format_replace_option
from ..status.rows import Row, why_unobservable
from .diagnosis import NotChecked, Results
from .links import Peer

_UNREACHABLE_CLAUSE = "Ansible cannot reach it"


@dataclasses.dataclass(frozen=True)
class Machines:
    """What a run knows about the machines that a cluster depends on. All names are inventory hosts.

    :ivar unreachable: the hosts of the cluster and of its services that Ansible has failed to reach.
    :ivar dns_hosts: the known addresses of each DNS host.
    :ivar without_dnsmasq: the DNS hosts on which dnsmasq should run, but does not.
    :ivar discovery_hosts: the observation, if any, of each host of the discovery service.
    """

    unreachable: t.Collection[str] = ()
    dns_hosts: t.Mapping[str, t.Collection[str]] = dataclasses.field(default_factory=dict)
    without_dnsmasq: t.Collection[str] = ()
    discovery_hosts: t.Mapping[str, ObservedHost | None] = dataclasses.field(default_factory=dict)


class _FailedQuery(t.NamedTuple):
    member: str
    address: str
    problem: str


def diagnose_machines(
    cluster: str,
    rows: t.Sequence[Row],
    peers: t.Sequence[Peer],
    observed: t.Mapping[str, ObservedHost],
    machines: Machines,
) -> Results:
    """Yield the findings about unreachable hosts, proxies, nameservers and the discovery service."""
    for row in rows:
        if row.host in machines.unreachable:
            yield _diagnose_lost_host(row, peers, observed)
        elif row.role == "proxy":
            yield from _diagnose_proxy(row, observed[row.host])
    yield from _diagnose_nameservers(cluster, peers, machines)
    yield from _diagnose_discovery_service(machines)


def _diagnose_lost_host(row: Row, peers: t.Sequence[Peer], observed: t.Mapping[str, ObservedHost]) -> Problem:
    """Return the finding with what the loss of a host means. A host without SSH may still run its member."""
    report = functools.partial(finding, "host-unreachable", row.host)
    if not any(host.local is not None and host.local.members for host in observed.values()):
        return report("no other host confirms that the cluster has a quorum, without which no member can be replaced")
    lost = next((peer for peer in peers if peer.host == row.host), None)
    if lost is None and all(peer.host for peer in peers):
        evidence = "it has no member, so the quorum is not affected, but clients may have lost a proxy there"
        return report(evidence, case="no-member")
    if lost is None:
        return report(f"it is unknown whether it has a member; {_describe_quorum(peers)}")
    if _is_running(lost, peers):
        return report("its member is still running, but no run can manage it")
    state = "its member is down" if _is_down(lost, peers) else "its member may be down"
    return report(
        f"{state}, but has no vote" if lost.is_learner else f"{state}; {_describe_quorum(peers)}",
        case="member",
        remove=format_remove_option((), [row.name]),
        replace=format_replace_option((), [row.name]),
    )


def _describe_quorum(peers: t.Sequence[Peer]) -> str:
    voters = [peer for peer in peers if not peer.is_learner]
    running, needed = sum(_is_running(voter, peers) for voter in voters), quorum(len(voters))
    risk = ""
    if running < needed:
        risk = ", so writes may have stopped"
    elif running == needed:
        risk = ", so one more failure can stop all writes"
    return f"{running} of {len(voters)} voters are known to run, and the quorum needs {needed}{risk}"


def _list_faults_towards(member: Peer, peers: t.Sequence[Peer]) -> set[str]:
    return {link.fault for peer in peers for link in peer.links if link.member_id == member.id}


def _is_running(member: Peer, peers: t.Sequence[Peer]) -> bool:
    if member.observed is not None and member.observed.local is not None:
        return member.observed.local.healthy
    return not _list_faults_towards(member, peers).isdisjoint(("", TLS, WRONG_SCHEME))


def _is_down(member: Peer, peers: t.Sequence[Peer]) -> bool:
    return not _list_faults_towards(member, peers).isdisjoint((CLOSED, UNREACHABLE))


def _diagnose_proxy(row: Row, observed: ObservedHost) -> Results:
    proxy = observed.proxy
    if proxy is None:
        yield NotChecked(f"the proxy on {row.host}", "its unit or its certificates cannot be read")
    elif not proxy.running:
        yield finding("proxy-down", row.name, f"clients cannot connect to {proxy.settings['address']} on {row.host}")


def _diagnose_nameservers(cluster: str, peers: t.Sequence[Peer], machines: Machines) -> t.Iterator[Problem]:
    """Yield one finding for each DNS host or other nameserver, however many members ask it."""
    owners = {address: host for host, addresses in machines.dns_hosts.items() for address in addresses}
    causes = {host: _UNREACHABLE_CLAUSE for host in machines.dns_hosts if host in machines.unreachable}
    if peers:  # dnsmasq is only installed together with the cluster
        causes.update(dict.fromkeys(machines.without_dnsmasq, "dnsmasq is not running"))
    by_host: dict[str, list[_FailedQuery]] = {host: [] for host in causes}
    by_address: dict[str, list[_FailedQuery]] = {}
    answering = set()
    for peer in peers:
        for nameserver in peer.observed.internal.nameservers if peer.observed is not None else ():
            query = _FailedQuery(peer.name, nameserver.address, nameserver.problem)
            host = peer.host if is_loopback(query.address) else owners.get(query.address, "")
            if not nameserver.problem:
                answering.add(host)
            elif host in machines.dns_hosts:
                by_host.setdefault(host, []).append(query)
            else:
                by_address.setdefault(query.address, []).append(query)
    for host, queries in by_host.items():
        if queries or host not in answering:
            yield finding("dns-host-down", host, _describe_dead_nameserver(queries, peers, causes.get(host, "")))
        elif host in machines.unreachable:
            yield finding("host-unreachable", host, "it still serves DNS, but no run can update its records")
    for queries in by_address.values():
        yield finding("nameserver-down", cluster, _describe_dead_nameserver(queries, peers))


def _describe_dead_nameserver(queries: t.Sequence[_FailedQuery], peers: t.Sequence[Peer], evidence: str = "") -> str:
    """Return the evidence and the consequence. Failed queries replace the given ``evidence``."""
    askers = [query.member for query in queries]
    if queries:
        evidence = f"{queries[0].address} does not answer {', '.join(askers)} ({queries[0].problem})"
    tested = [peer for peer in peers if peer.links and (peer.name in askers or not askers)]
    stranded = ", ".join(peer.name for peer in tested if any(link.fault == UNRESOLVED for link in peer.links))
    if stranded:
        return f"{evidence}; {stranded} cannot resolve the peers' names, and may not reconnect after a restart"
    if tested:
        return f"{evidence}; the members still resolve their peers, but depend on the remaining nameservers"
    return f"{evidence}; members and clients that have no other nameserver cannot resolve the cluster's names"


def _diagnose_discovery_service(machines: Machines) -> t.Iterator[Problem]:
    hosts = machines.discovery_hosts
    is_serving = any(host is not None and host.local is not None and host.local.healthy for host in hosts.values())
    consequence = "its other hosts still serve new clusters" if is_serving else "a new cluster cannot bootstrap"
    for host, observed in hosts.items():
        evidence = _UNREACHABLE_CLAUSE if host in machines.unreachable else _describe_stopped_service(observed)
        if evidence:
            yield finding(
                "discovery-service-down", host, f"{evidence}; running clusters do not need the service; {consequence}"
            )


def _describe_stopped_service(observed: ObservedHost | None) -> str:
    """Return why a server of the discovery service is down, or an empty string. A destroyed service is not down."""
    if observed is None or not observed.data.initialised or why_unobservable(observed):
        return ""
    if observed.local is None:
        return "its server is not running"
    return "" if observed.local.healthy or observed.local.denied else "its server is not healthy"
