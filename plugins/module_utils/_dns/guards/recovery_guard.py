# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Give the members of a restore or a failover their names, and keep everything else that a DNS host serves.

The recovery may be a drill whose inventory knows nothing of the clusters that depend on this host.
"""

from __future__ import annotations

import dataclasses
import re
import typing as t

from ..._core.address import is_loopback
from ..._core.errors import Refused
from ..._machine.waiting import map_in_parallel
from ..names.served_names import ServedName, append_lines, parse_served_names, render_hosts_lines, render_retained
from ..names.usage import Usage
from .address_changes import Reply
from .answer_guard import Answers, probe_ports
from .record_guard import Served
from .retention import clusters_of

# A recovery that is repeated must still know on which machine the previous member may be running.
_PREVIOUS_ADDRESS = "# Before a recovery, {name} had the address {address}"


def choose_recovered_names(
    served: Served, desired: t.Mapping[str, ServedName], usage: Usage, resolve: t.Callable[[t.Sequence[str]], Answers]
) -> list[ServedName]:
    """Return the desired names that this host lacks, or that must lead to another machine.

    :param resolve: asks this host's dnsmasq, which may get a name from its upstream nameservers.
    :raises Refused: a name would be taken from a cluster that still runs, or a copy would take over a name.
    """
    before = parse_served_names(served.config, served.hosts)
    wanted = [member for member in desired.values() if member.addresses]
    present = {name: records.addresses for name, records in before.items() if records.addresses}
    forwarded = resolve([member.name for member in wanted if member.name not in present])
    present.update((name, addresses) for name, addresses in forwarded.items() if not all(map(is_loopback, addresses)))
    moved = {
        member.name: ServedName(
            member.name, present[member.name], member.targets + before.get(member.name, member).targets
        )
        for member in wanted
        if member.name in present and _has_moved(member, present[member.name], usage)
    }
    taken = [name for name in moved if name in before]
    if taken and usage.intent.is_copy:
        raise Refused(
            f"The DNS records were not changed, because the copy has the names of other machines: {', '.join(taken)}.",
            code="dns-name-taken",
            remedy="Give the copy another etcd_dns_domain.",
            protected_names=taken,
        )
    # A member may only be restarting, so its peers outside this inventory also show that its cluster is in use.
    clusters = clusters_of(moved.values())
    own_addresses = {address for host in usage.hosts for address in host.addresses}
    peers = [
        peer
        for peer in before.values()
        if peer.clusters & clusters and peer.name not in desired and own_addresses.isdisjoint(peer.addresses)
    ]
    _refuse_running_members([*moved.values(), *peers], list(moved))
    return [member for member in wanted if member.name not in present or member.name in moved]


def add_recovered_names(served: Served, recovered: t.Sequence[ServedName]) -> Served:
    """Return the configuration with the addresses of the recovered names.

    A cluster that has SRV records gets no further targets, which would lead its clients to a copy.
    """
    if not recovered:
        return served
    before = parse_served_names(served.config, served.hosts)
    previous = [before[member.name] for member in recovered if member.name in before]
    outdated = {f"host-record={member.name},{address}" for member in previous for address in member.addresses}
    outdated.update(render_hosts_lines(previous))
    added = [dataclasses.replace(member, targets=()) if member.name in before else member for member in recovered]
    config = "".join(f"{line}\n" for line in served.config.splitlines() if line not in outdated)
    hosts = [line for line in served.hosts.splitlines() if line not in outdated]
    notes = [
        _PREVIOUS_ADDRESS.format(name=member.name, address=address)
        for member in previous
        for address in member.addresses
    ]
    return served._replace(
        config=append_lines(config, notes) + render_retained(added, clusters_of(before.values())),
        hosts="\n".join([*hosts, *render_hosts_lines(added)]),
    )


def parse_previous_addresses(config: str) -> dict[str, list[str]]:
    """Return the addresses that names had before recoveries pointed these names at other machines."""
    pattern = "(?m)^" + _PREVIOUS_ADDRESS.format(name=r"(\S+)", address=r"(\S+)$")
    addresses: dict[str, list[str]] = {}
    for name, address in dict.fromkeys(re.findall(pattern, config)):
        addresses.setdefault(name, []).append(address)
    return addresses


def _has_moved(member: ServedName, present: t.Sequence[str], usage: Usage) -> bool:
    """Return whether the recovery starts a member on a machine that has none of its name's present addresses."""
    if not member.peer_ports or member.name in usage.intent.absent_names:
        return False
    addresses = set(member.addresses)
    machines = [host.addresses for host in usage.hosts if addresses.intersection(host.addresses)]
    on_machine = addresses.union(*machines)
    return on_machine.isdisjoint(present)


def _refuse_running_members(members: t.Sequence[ServedName], moved_names: list[str]) -> None:
    """Raise ``Refused`` if any of the members accepts connections."""
    running = [
        f"{member.name} ({', '.join(member.addresses)})"
        for member, answers in zip(members, map_in_parallel(_answers, members))
        if answers
    ]
    if running:
        raise Refused(
            "The DNS records were not changed, because names would be taken from a cluster whose members still "
            f"answer: {', '.join(running)}.",
            code="dns-name-taken",
            remedy="To replace these members, stop them first. For a copy of the cluster, set another etcd_dns_domain.",
            protected_names=moved_names,
        )


def _answers(member: ServedName) -> bool:
    """Return whether a member accepts connections at its peer port or its client port."""
    ports = sorted({target.port for target in member.targets})
    return any(probe_ports(address, ports) is Reply.ACCEPTED for address in member.addresses)
