# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep the members of a lost data center fenced, and report what prevents fencing.

A run cannot change a lost member. The member only detects a failover if a server at an address that it knows has a
certificate that it trusts. A run therefore keeps such an address and certificate until the lost member has rejoined, or
the user has named it in ``etcd_remove_members``. A member has rejoined only if its address is in use again: a
replacement with the same name does not keep the old machine from returning.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._cluster.fencing_rules import FAILING, MISSING, OUTDATED, override_path
from ....module_utils._cluster.quorum import listed_members
from ....module_utils._core.former_members import address_of, combine_members
from ....module_utils._core.model import Desired, FenceRecord, Member, ObservedHost
from ....module_utils._core.text import escape_unprintable, format_extra_vars_option

_PEER_TLS_PREFIX = "ETCD_PEER_"


@dataclasses.dataclass(frozen=True, order=True)
class LostMember:
    """A member in the fence record whose address no current member has.

    :ivar is_replaced: whether the name now belongs to a member at another address.
    """

    name: str
    address: str
    is_replaced: bool = False

    @property
    def label(self) -> str:
        """The value for etcd_remove_members that drops this member from the record, and removes no current member."""
        return escape_unprintable(self.address if self.is_replaced else self.name)

    def is_named_in(self, names: t.Collection[str]) -> bool:
        """Return whether the values of etcd_remove_members have this member's label or its address."""
        return self.label in names or self.address in map(str.lower, names)


def merge_records(observed: t.Iterable[ObservedHost], cluster_id: str) -> FenceRecord:
    """Return the sorted union of the fence records on the hosts whose data has this cluster ID."""
    records = [host.fence.record for host in observed if host.fence and host.data.cluster_id == cluster_id]
    members = combine_members(sorted({member for record in records for member in record.members.items()}))
    former_ids = {former_id for record in records for former_id in record.former_ids}
    return FenceRecord(members, tuple(sorted(former_ids)))


def prune_record(
    record: FenceRecord,
    listed: t.Sequence[Member],
    staying: t.Sequence[Member | Desired],
    forgotten: t.Collection[str],
) -> FenceRecord:
    """Return the record without the addresses that a run gives up, and without the lost members that the user names.

    An address that a current member leaves has no data from before the restore, so there is nothing to fence.

    :param staying: the members as they are after the run.
    :param forgotten: the values of etcd_remove_members.
    """
    dropped = _addresses_of(listed) - _addresses_of(staying)
    dropped |= {
        lost.address for lost in find_lost_in_record(record, [*listed, *staying]) if lost.is_named_in(forgotten)
    }
    members = {name: url for name, url in record.members.items() if address_of(url) not in dropped}
    return dataclasses.replace(record, members=members)


def find_lost_in_record(record: FenceRecord, present: t.Sequence[Member | Desired]) -> list[LostMember]:
    """Return the members in the fence record whose addresses no present member has."""
    names, addresses = {member.name for member in present}, _addresses_of(present)
    return [
        LostMember(name, address_of(url), is_replaced=name in names)
        for name, url in record.members.items()
        if address_of(url) not in addresses
    ]


def find_lost_members(
    observed: t.Collection[ObservedHost], joining: t.Iterable[Desired] = (), forgotten: t.Collection[str] = ()
) -> list[LostMember]:
    """Return the members that were lost in a failover or a restore, and have not rejoined, sorted by name.

    :param joining: desired members that count as having rejoined.
    :param forgotten: the values of etcd_remove_members, which name members to leave out.
    """
    serving = [host for host in observed if host.local is not None and host.local.members is not None]
    present: list[Member | Desired] = [*listed_members(observed)]
    present += [desired for desired in joining if desired.name not in forgotten]
    cluster_ids = {host.data.cluster_id for host in serving or observed}
    records = [merge_records(observed, cluster_id) for cluster_id in cluster_ids if present]
    lost = {member for record in records for member in find_lost_in_record(record, present)}
    return sorted(member for member in lost if not member.is_named_in(forgotten))


def find_members_at_recorded_addresses(record: FenceRecord, members: t.Iterable[Member | Desired]) -> list[str]:
    """Return the names of the members whose peer addresses are in the fence record, so lost members can reach them."""
    known = set(map(address_of, record.members.values()))
    return [member.name for member in members if not known.isdisjoint(_addresses_of([member]))]


def _addresses_of(members: t.Iterable[Member | Desired]) -> set[str]:
    """Return all peer addresses of the members."""
    return {address_of(url) for member in members for url in member.peer_urls}


def forget_option(labels: t.Sequence[str]) -> str:
    """Return the ``-e etcd_remove_members=...`` option that declares that the named members will never start again."""
    return format_extra_vars_option("etcd_remove_members", labels)


def describe_lost(lost: t.Sequence[LostMember]) -> str:
    """Return the warning about lost members: what their fencing depends on, and how to resolve the situation."""
    missing = [member.label for member in lost if not member.is_replaced]
    replaced = [escape_unprintable(f"{member.address} ({member.name})") for member in lost if member.is_replaced]
    option = forget_option([member.label for member in lost])
    sentences = []
    if missing:
        sentences.append(
            f"{', '.join(missing)} did not rejoin after a failover or restore. Fencing stops such a member only while "
            "it knows the address of a current member, and both accept each other's certificates"
        )
    if replaced:
        sentences.append(
            f"Fencing still queries {', '.join(replaced)}, where a member was before a failover or restore. That name "
            "is now in use at another address, but the old machine could return with its data"
        )
    if missing:
        sentences.append(f"Run quorum.etcd.site when the hosts are back, or erase their data and run it with {option}")
    else:
        sentences.append(f"Erase that data if it still exists, and run quorum.etcd.site with {option}")
    return ". ".join(sentences)


def changes_peer_tls(desired: Desired, observed: ObservedHost) -> bool:
    """Return whether a running member's ``ETCD_PEER_*`` settings change, or its peer CA file has been replaced."""
    if observed.process is None:
        return False
    running = observed.process.environment
    names = {name for name in (*running, *desired.environment) if name.startswith(_PEER_TLS_PREFIX)}
    is_replaced = running.get("ETCD_PEER_TRUSTED_CA_FILE") in observed.process.outdated
    return is_replaced or any(running.get(name) != desired.environment.get(name) for name in names)


def describe_problems(observed: t.Mapping[str, ObservedHost], *, repairs: bool = False) -> t.Iterator[str]:
    """Yield messages that say why members are fenced or why fencing does not work. Each message lists its hosts.

    :param repairs: whether the run installs missing or outdated fence services, so that they need no message.
    """
    hosts_by_text: dict[str, list[str]] = {}
    for host, observation in observed.items():
        for text in _describe_host(observation, repairs=repairs):
            hosts_by_text.setdefault(text, []).append(host)
    return (escape_unprintable(f"{', '.join(hosts)}: {text}") for text, hosts in hosts_by_text.items())


def _describe_host(observed: ObservedHost, *, repairs: bool) -> t.Iterator[str]:
    """Yield the fencing problems of one host, each with its remedy."""
    fence, service = observed.fence, observed.service.name
    if fence is None:
        return
    if fence.stop:
        yield f"fenced, because {fence.stop}. A run of quorum.etcd.site for both data centers makes it a standby"
    elif observed.service.fenced:
        yield (
            f"fenced, because {observed.service.fenced}. It starts by itself when fencing can rule out a failover. "
            "Otherwise, run quorum.etcd.site for both data centers. If you are sure that no failover has happened, run "
            f"`touch {override_path(service)}` on the host"
        )
    elif fence.doubt:
        yield (
            f"fenced, because {fence.doubt}. Run quorum.etcd.site for both data centers. If you are sure that no "
            f"failover has happened, run `touch {override_path(service)}` on the host first"
        )
    else:
        for problem in fence.problems:
            yield (
                f"fencing is incomplete, because {problem}. Repair that member's host, or stop it permanently and name "
                "the member in etcd_remove_members (by its address, if a current member has taken its name)"
            )
    if fence.watcher == FAILING:
        yield f"fencing does not work, because {service}-fence.service fails. See `journalctl --unit={service}-fence`"
    elif fence.watcher in (MISSING, OUTDATED) and not repairs:
        yield f"fencing does not work, because {service}-fence.service is {fence.watcher}. Run quorum.etcd.site"
