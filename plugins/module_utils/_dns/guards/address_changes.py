# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether new addresses of a name would cut its member off. This module does no I/O."""

from __future__ import annotations

import dataclasses
import enum
import typing as t

from ..._core.address import is_loopback, parse_ip
from ..names.served_names import ServedName
from ..names.usage import ClusterHost, Usage


class Reply(enum.Enum):
    """The outcome of connecting to a member's peer ports at an address."""

    ACCEPTED = "accepted"
    REFUSED = "refused"
    NONE = "none"


@dataclasses.dataclass(frozen=True)
class AddressChange:
    """The addresses of a member's name before and after a change."""

    name: str
    before: tuple[str, ...]
    after: tuple[str, ...]
    peer_ports: tuple[int, ...]

    def __str__(self) -> str:
        """Describe the change for a message."""
        return f"{self.name} (from {', '.join(self.before)} to {', '.join(self.after)})"


def choose_protected_names(desired: t.Iterable[ServedName], usage: Usage) -> list[str]:
    """Return the names that members use, and the desired members' names unless the run has seen all members."""
    is_complete = bool(usage.clusters) and all(cluster.is_complete for cluster in usage.clusters)
    return sorted(usage.names.union(served.name for served in desired if served.peer_ports and not is_complete))


def find_address_changes(
    before: t.Mapping[str, t.Sequence[str]], after: t.Mapping[str, t.Sequence[str]], records: t.Mapping[str, ServedName]
) -> list[AddressChange]:
    """Return a change for each member's name that loses an address, but still has addresses.

    :param records: the records that have the members' peer ports.
    """
    return [
        AddressChange(name, tuple(addresses), tuple(after[name]), tuple(sorted(records[name].peer_ports)))
        for name, addresses in before.items()
        if name in records and after.get(name) and not all(_contains(after[name], address) for address in addresses)
    ]


def cuts_member_off(change: AddressChange, replies: t.Mapping[str, Reply], usage: Usage) -> bool:
    """Return whether a member is proven to be at a previous address of its name, and at none of the new addresses.

    :param replies: the reply at each previous and new address.
    """
    hosts = [host for cluster in usage.clusters for host in cluster.hosts]
    owners = [host for host in hosts if change.name in host.advertised_names]
    others = [host for host in hosts if host.advertised_names and host not in owners]

    def may_lead_to_member(address: str) -> bool:
        """Return whether peers may reach the member at an address, now or after its next restart."""
        if _is_on_any(owners, address):
            return True
        if _is_on_any(others, address) or (is_loopback(address) and not any(map(is_loopback, change.before))):
            return False
        # A machine that refuses the connection may be the member's unobserved host, or the replacement of that host.
        return replies[address] is Reply.ACCEPTED or (replies[address] is Reply.REFUSED and not owners)

    def answers_on_other_machine(address: str) -> bool:
        """Return whether a server answers at an address that none of the observed hosts has."""
        return replies[address] is Reply.ACCEPTED and not is_loopback(address) and not _is_on_any(hosts, address)

    is_unconfirmed = change.name in usage.intent.membership.unconfirmed_names
    if is_unconfirmed and any(map(answers_on_other_machine, change.before)):
        # A machine that was replaced still advertises the name.
        return not any(map(answers_on_other_machine, change.after))
    is_reached = any(replies[address] is Reply.ACCEPTED and may_lead_to_member(address) for address in change.before)
    return is_reached and not any(map(may_lead_to_member, change.after))


def _is_on_any(hosts: t.Iterable[ClusterHost], address: str) -> bool:
    """Return whether the run has seen an address on an interface of any of the hosts."""
    return any(_contains(host.observed_addresses, address) for host in hosts)


def _contains(addresses: t.Iterable[str], address: str) -> bool:
    """Return whether an IP address is among the addresses, in any notation."""
    return parse_ip(address) in map(parse_ip, addresses)
