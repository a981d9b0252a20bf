# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Identify the members that a restore has left behind by their addresses. This module does no I/O.

A name does not identify such a member, because the user may give the name to a replacement at another address. Nor does
a URL, because its scheme changes when the cluster gets TLS.
"""

from __future__ import annotations

import dataclasses
import typing as t

from .address import bracketed, parse_url
from .branches import COPY
from .model import FenceRecord, StoredMember
from .text import escape_unprintable


@dataclasses.dataclass(frozen=True, order=True)
class LeftBehindMember:
    """A member in the fence record whose address no current member has.

    :ivar address: the machine's ``IP:PORT`` if that is known, and otherwise ``peer_address``.
    :ivar peer_address: the ``HOST:PORT`` in the member's peer URL.
    :ivar is_replaced: whether a member at another address has the name, or has had the name since the restore.
    """

    name: str
    address: str
    peer_address: str
    is_replaced: bool = False
    is_fenced: bool = False

    def __str__(self) -> str:
        """Format the member as ``NAME (ADDRESS)``."""
        return escape_unprintable(self.address if self.name == self.address else f"{self.name} ({self.address})")

    @property
    def label(self) -> str:
        """The value for etcd_remove_members that drops this member from the record, and removes no current member."""
        return escape_unprintable(self.address if self.is_replaced else self.name)

    def is_named_in(self, names: t.Collection[str]) -> bool:
        """Return whether the values of etcd_remove_members have this member's label or its address."""
        return self.label in names or not {self.address, self.peer_address}.isdisjoint(map(str.lower, names))


@dataclasses.dataclass(frozen=True)
class Succession:
    """What a restore's plan knows about the members before and after the restore.

    :ivar record: the previous members that the data on the hosts shows.
    :ivar names: the names of the restored cluster's members.
    :ivar taken: the addresses of these members, both from their peer URLs and from their hosts.
    :ivar earlier_ip_addresses: by host name, the IP addresses before this run has changed the DNS records.
    :ivar reads_snapshot: whether only the snapshot can tell which members its cluster had.
    :ivar relation: ``COPY`` or ``REPLACEMENT`` if it is known what the restored cluster is to the snapshot's cluster.
    :ivar overwrites_cluster: whether the hosts have a cluster's data. That need not be the snapshot's cluster: a
        repeated drill replaces the previous drill.
    :ivar asks_members: whether the host refuses the restore if members in the snapshot serve.
    :ivar peer_settings: the ``ETCD_PEER_*`` settings with which the host asks, with paths on the host.
    """

    record: FenceRecord = dataclasses.field(default_factory=FenceRecord)
    names: t.Tuple[str, ...] = ()
    taken: t.Tuple[str, ...] = ()
    earlier_ip_addresses: t.Dict[str, t.Tuple[str, ...]] = dataclasses.field(default_factory=dict)
    reads_snapshot: bool = False
    relation: str = ""
    overwrites_cluster: bool = False
    asks_members: bool = False
    peer_settings: t.Dict[str, str] = dataclasses.field(default_factory=dict)

    def record_members(self, members: t.Sequence[StoredMember]) -> FenceRecord:
        """Return a record of previous members, with the IP addresses of the machines that are left behind."""
        resolved = {address_of(member.url): self._find_left_addresses(member) for member in members}
        return FenceRecord(
            combine_members((member.name, member.url) for member in members),
            resolved={address: left for address, left in resolved.items() if left},
        )

    def _find_left_addresses(self, member: StoredMember) -> tuple[str, ...]:
        earlier = self.earlier_ip_addresses.get(parse_url(member.url).host.lower().rstrip("."), ())
        if address_of(member.url) in self.taken:  # The name already leads to the new member.
            return with_port_of(member.url, set(earlier) - set(member.ip_addresses))
        return with_port_of(member.url, earlier or member.ip_addresses)

    def replaces(self, previous: FenceRecord) -> bool:
        """Return whether the restore replaces the cluster that had these members, and is therefore not a drill."""
        if self.relation:
            return self.relation != COPY
        addresses = {address for url in previous.members.values() for address in list_machine_addresses(previous, url)}
        return not addresses.isdisjoint(self.taken)

    def replaces_any_cluster(self, previous: FenceRecord | None = None) -> bool:
        """Return whether the restore replaces the hosts' cluster or the snapshot's cluster.

        :param previous: the members in the snapshot, which are unknown until a host has read the snapshot.
        """
        return self.overwrites_cluster or self.replaces(previous or FenceRecord())


def address_of(url: str) -> str:
    """Return the ``HOST:PORT`` of a peer URL in lower case."""
    return parse_url(url).netloc.lower()


def combine_members(members: t.Iterable[tuple[str, str]]) -> dict[str, str]:
    """Return one URL for each address in pairs of name and peer URL, sorted by name.

    Later pairs take precedence. An address whose name has passed to another address is kept, with itself as its name.
    """
    by_address: dict[str, tuple[str, str]] = {}
    for name, url in reversed(list(members)):
        by_address.setdefault(address_of(url), (name, url))
    combined: dict[str, str] = {}
    for address, (name, url) in by_address.items():
        combined[address if name in combined else name] = url
    return dict(sorted(combined.items()))


def with_port_of(url: str, ip_addresses: t.Iterable[str]) -> tuple[str, ...]:
    """Return ``IP:PORT`` for each IP address, with the port of a peer URL."""
    return tuple(sorted(f"{bracketed(ip_address)}:{parse_url(url).port}" for ip_address in ip_addresses))


def list_machine_addresses(record: FenceRecord, url: str) -> tuple[str, ...]:
    """Return where a recorded member's machine was. Its host name may lead to another machine by now."""
    return record.resolved.get(address_of(url)) or (address_of(url),)


def combine_records(records: t.Sequence[FenceRecord]) -> FenceRecord:
    """Return the sorted union of records. Later records decide which address keeps a name."""
    resolved: dict[str, tuple[str, ...]] = {}
    for record in records:
        for address, machines in record.resolved.items():
            resolved[address] = tuple(sorted({*resolved.get(address, ()), *machines}))
    return FenceRecord(
        combine_members(member for record in records for member in record.members.items()),
        tuple(sorted({former_id for record in records for former_id in record.former_ids})),
        resolved,
        tuple(sorted({address for record in records for address in record.unfenced})),
        tuple(sorted({address for record in records for address in record.replaced})),
    )


def select_left_behind(record: FenceRecord, names: t.Container[str], taken: t.Container[str]) -> list[LeftBehindMember]:
    """Return the recorded members that are left behind, given the names and the addresses of the current members."""
    return [
        LeftBehindMember(
            name,
            address,
            address_of(url),
            is_replaced=name in names or address_of(url) in record.replaced,
            is_fenced=address_of(url) not in record.unfenced,
        )
        for name, url in record.members.items()
        for address in list_machine_addresses(record, url)
        if address not in taken
    ]


def narrow_record(
    record: FenceRecord, left_behind: t.Sequence[LeftBehindMember], kept: t.Collection[str] = ()
) -> FenceRecord:
    """Return the record with only these left-behind members, and the members at the ``kept`` peer addresses."""
    addresses = {*kept, *(member.peer_address for member in left_behind)}
    resolved: dict[str, tuple[str, ...]] = {}
    for member in left_behind:
        if member.address != member.peer_address:
            resolved[member.peer_address] = (*resolved.get(member.peer_address, ()), member.address)
    return FenceRecord(
        {name: url for name, url in record.members.items() if address_of(url) in addresses},
        record.former_ids,
        resolved,
        tuple(sorted({member.peer_address for member in left_behind if not member.is_fenced})),
        tuple(sorted({member.peer_address for member in left_behind if member.is_replaced})),
    )


def without_fencing(record: FenceRecord) -> FenceRecord:
    """Return the record with all members marked as not fenced."""
    return dataclasses.replace(record, unfenced=tuple(sorted(map(address_of, record.members.values()))))
