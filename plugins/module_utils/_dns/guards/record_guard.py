# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep the records and the DNS service of a host for as long as members may need them."""

from __future__ import annotations

import functools
import typing as t

from ..._client.peers.probe import Probe, port_url
from ..._core.errors import Refused
from ..._core.links import CLOSED
from ..._core.model import Member
from ..._machine.waiting import map_in_parallel
from ..names.served_names import ServedName, find_dropped, import_retained, parse_served_names
from ..names.usage import Usage
from ..queries.resolver import system_addresses
from .resolver_guard import KEEP_OR_LEAVE_DNS, ResolverGuard
from .retention import classify_dropped, clusters_of, find_dependent_hosts, may_prove_ownership_later

_CONNECT_TIMEOUT_SECONDS = 2.0
_OWN_LOOPBACK = ("127.0.0.1", "::1")
_OTHER_INVENTORY = (
    "If they belong to another inventory, use different DNS hosts in this inventory, or add the records to "
    "dnsmasq_records."
)


class Served(t.NamedTuple):
    """What a host serves now: the configuration at ``path``, and the collection's lines in the hosts file."""

    path: str
    config: str
    hosts: str = ""
    is_dedicated: bool = True


class _Probe(t.NamedTuple):
    """The outcome of connecting to a member's peer port. ``problem`` is why it is unknown whether the member runs."""

    member: ServedName
    is_running: bool = False
    problem: str = ""


def choose_retained(served: Served, config: str, hosts: str, usage: Usage) -> list[ServedName]:
    """Return the names that the host must serve in addition to the desired ``config`` and ``hosts``.

    :raises Refused: members of another inventory that may be running would lose their records.
    """
    before, after = parse_served_names(served.config, served.hosts), parse_served_names(config, hosts).values()
    before = {**{shared.name: import_retained(shared) for shared in usage.intent.retained_names}, **before}
    locate = functools.lru_cache(maxsize=None)(_locate)
    retention = classify_dropped(find_dropped(before, config, hosts), before.values(), after, usage, locate)
    retained = [*retention.used, *retention.uncertain]
    takes_srv_records = any(member.clusters & clusters_of(after) for member in retention.foreign)
    if may_prove_ownership_later(before.values(), after, usage) and not takes_srv_records:
        retained += retention.foreign
    else:
        _refuse_removing_foreign(retention.foreign, clusters_of(after), served.path)
    return sorted(retained, key=lambda member: member.name)


def _refuse_removing_foreign(members: t.Sequence[ServedName], desired_clusters: set[str], path: str) -> None:
    """Raise ``Refused`` if a member that this inventory does not know is running, or may be running.

    A silent member of one of the ``desired_clusters`` was on a machine that has been replaced.
    """
    probes = map_in_parallel(_probe, members)
    running = [probe.member.name for probe in probes if probe.is_running]
    if running:
        raise Refused(
            f"The records of members that are running would be removed from this host: {', '.join(running)}.",
            code="dns-record-in-use",
            remedy=f"This inventory may be outdated, and lack these members. {_OTHER_INVENTORY} "
            "Otherwise, stop these members first.",
        )
    silent = [
        f"{probe.member.name} ({probe.problem})"
        for probe in probes
        if probe.problem and not probe.member.clusters & desired_clusters
    ]
    if silent:
        raise Refused(
            "The records of members that may be running would be removed from this host, which cannot reach them: "
            f"{', '.join(silent)}.",
            code="dns-record-in-use",
            remedy=f"{_OTHER_INVENTORY} If they are gone for good, remove the lines with their names from {path}.",
        )


def check_service_removal(
    served: Served, usage: Usage, resolver: ResolverGuard, *, nameservers: t.Sequence[str]
) -> None:
    """Verify that no member depends on this host for the names that it serves.

    :param nameservers: the nameservers that this host itself goes on asking.
    :raises Refused: no other nameserver has the names, or hosts still ask this host.
    """
    used, unproven = _find_needed(served, usage)
    needed = [*used, *unproven]
    if not needed:
        return
    not_upstream = resolver.find_unresolved(needed, resolver.upstream())
    unresolved = resolver.find_unresolved(not_upstream, usage.other_nameservers, any_is_enough=True)
    if set(unresolved).intersection(used):
        raise Refused(
            "dnsmasq was not removed, because members use names that no other nameserver resolves: "
            f"{', '.join(unresolved)}.",
            code="nameserver-in-use",
            remedy=KEEP_OR_LEAVE_DNS,
        )
    if unresolved:
        raise Refused(
            "dnsmasq was not removed, because members that this run has not observed may be running, and no other "
            f"nameserver resolves their names: {', '.join(unresolved)}.",
            code="nameserver-in-use",
            remedy="Run quorum.etcd.site on all members. If no member uses these names any more, remove the lines with "
            f"these names from {served.path}.",
        )
    # A dnsmasq that the collection has not installed keeps running, and forwards the queries.
    unanswered = needed if served.is_dedicated else not_upstream
    dependents = find_dependent_hosts(unanswered, usage, resolver.is_own_address) if unanswered else []
    own_names = [name for name in unanswered if name in usage.own_names or usage.may_need_other_names]
    in_hosts_file = [name for name in own_names if name in parse_served_names("", served.hosts)]
    in_container = [
        address for host in usage.hosts if host.name == usage.host for address in host.container_nameservers
    ]
    if own_names and _includes_this_host(nameservers, resolver):
        dependents.append("this host (uses its own dnsmasq)")
    elif own_names and _includes_this_host(in_container, resolver):
        dependents.append("this host (its container uses this dnsmasq)")
    elif resolver.find_unresolved(in_hosts_file, nameservers):
        dependents.append("this host (uses its hosts file)")
    if dependents:
        raise Refused(
            "dnsmasq was not removed, because members may still get their peers' addresses from it: "
            f"{', '.join(dependents)}.",
            code="nameserver-in-use",
            remedy="Run quorum.etcd.site when all members are reachable. If a host would still use this dnsmasq, first "
            "give that host other nameservers, for example with dnsmasq_manage_resolv_conf. A container keeps its "
            "nameservers until its member restarts.",
        )


def _includes_this_host(nameservers: t.Iterable[str], resolver: ResolverGuard) -> bool:
    return any(address in _OWN_LOOPBACK or resolver.is_own_address(address) for address in nameservers)


def find_needed_names(served: Served, usage: Usage) -> list[str]:
    """Return the served names that members use, or that unobserved members may use."""
    used, unproven = _find_needed(served, usage)
    return [*used, *unproven]


def _find_needed(served: Served, usage: Usage) -> tuple[list[str], list[str]]:
    """Return the served names that members use, and the names of unobserved clusters that may be running."""
    before = parse_served_names(served.config, served.hosts).values()
    addressed = [name for name in before if name.addresses]
    retention = classify_dropped(addressed, before, (), usage, functools.lru_cache(maxsize=None)(_locate))
    unknown = (*retention.uncertain, *retention.foreign)
    alive = [probe.member for probe in map_in_parallel(_probe, unknown) if probe.is_running or probe.problem]
    clusters = clusters_of((*retention.used, *alive))
    return [name.name for name in retention.used], [name.name for name in unknown if name.clusters & clusters]


def _locate(served: ServedName) -> tuple[str, ...]:
    """Return the addresses of a name, which are looked up if this host does not serve them."""
    return served.addresses or system_addresses([served.name], _CONNECT_TIMEOUT_SECONDS)[served.name].addresses


def _probe(member: ServedName) -> _Probe:
    """Connect to a member's peer port. The member counts as stopped only if its client port is not open either.

    An open client port alone does not prove that the member runs, because a proxy may have taken over that port.
    """
    candidates = [
        Member(
            "", member.name, (port_url(host, peer_port),), tuple(port_url(host, port) for port in member.client_ports)
        )
        for host in member.addresses or (member.name,)
        for peer_port in member.peer_ports
    ]
    links = Probe(timeout_seconds=_CONNECT_TIMEOUT_SECONDS).members(candidates)
    if any(link.is_accepted for link in links):
        return _Probe(member, is_running=True)
    return _Probe(member, problem=next((link.problem for link in links if link.fault != CLOSED), ""))
