# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep track of the members that a restore or a failover has left behind, and report what prevents fencing.

``module_utils/_cluster/fencing_rules.py`` says what may add or drop an entry of the record. A member has rejoined only
if its address is in use again: a replacement with the same name does not keep the old machine from returning.

A run cannot change a left-behind member. With fencing, the member only detects the restore if a server at an address
that it knows has a certificate that it trusts, so strict fencing keeps such an address and certificate.
"""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.fencing_rules import REJOIN_REMEDY, advise_on_wait
from ...module_utils._cluster.quorum import listed_members
from ...module_utils._core.address import is_loopback, url_host
from ...module_utils._core.left_behind_members import (
    LeftBehindMember,
    address_of,
    combine_records,
    narrow_record,
    select_left_behind,
    with_port_of,
    without_fencing,
)
from ...module_utils._core.model import Desired, FenceRecord, Member, ObservedHost
from ...module_utils._core.settings.data_directories import is_staging_path
from ...module_utils._core.settings.server_settings import ServerSettings
from ...module_utils._core.text import escape_unprintable, format_extra_vars_option
from .restore_state import find_unused_ids

_PEER_TLS_PREFIX = "ETCD_PEER_"


def merge_records(observed: t.Iterable[ObservedHost], cluster_id: str) -> FenceRecord:
    """Return the sorted union of the fence records on the hosts whose data has this cluster ID."""
    hosts = [host for host in observed if host.data.cluster_id == cluster_id]
    records = sorted((host.fence_record for host in hosts), key=lambda record: sorted(record.members.items()))
    merged = combine_records(records)
    may_have_fencing = any(host.fence for host in hosts) or all(map(has_only_restored_data, hosts))
    return merged if may_have_fencing else without_fencing(merged)


def has_only_restored_data(host: ObservedHost) -> bool:
    """Return whether a restore has prepared or placed data on a host, but has not set up a server for that data."""
    return is_staging_path(host.data.path) or (host.files.unit is None and bool(find_unused_ids([host])))


def find_taken_addresses(observed: t.Collection[ObservedHost], cluster_id: str) -> set[str]:
    """Return each ``IP:PORT`` that a current member is known to have, because a peer URL may only have a host name."""
    hosts = [host for host in observed if cluster_id and host.data.cluster_id == cluster_id]
    peer_urls = {member.id: member.peer_urls for member in listed_members(hosts)}
    taken: set[str] = set()
    for host in hosts:
        taken |= _list_host_addresses(host, peer_urls.get(host.data.member_id, ()))
        taken |= {
            each.address for each in host.internal.servers_at_left_behind_addresses if each.cluster_id == cluster_id
        }
    return taken


def _list_host_addresses(host: ObservedHost, peer_urls: t.Iterable[str]) -> set[str]:
    """Return ``IP:PORT`` for the IP addresses of a host and the ports of its member's peer URLs."""
    remote_urls = [url for url in peer_urls if not is_loopback(url_host(url))]
    return {address for url in remote_urls for address in with_port_of(url, host.system.addresses)}


def list_desired_addresses(members: t.Sequence[Desired], observed: t.Mapping[str, ObservedHost]) -> set[str]:
    """Return the peer addresses of desired members, both from their peer URLs and from their hosts."""
    on_hosts = (_list_host_addresses(observed[member.host], member.peer_urls) for member in members)
    return _addresses_of(members).union(*on_hosts)


def list_server_addresses(host: ObservedHost) -> set[str]:
    """Return the peer addresses of the server that a host has now, which may belong to a previous cluster."""
    peer_urls = ServerSettings(host.environment or {}).peer_urls
    return {*map(address_of, peer_urls), *_list_host_addresses(host, peer_urls)}


def prune_record(
    record: FenceRecord,
    listed: t.Sequence[Member],
    staying: t.Sequence[Member | Desired],
    forgotten: t.Collection[str],
    taken: t.Collection[str] = (),
    *,
    has_fencing: bool = True,
) -> FenceRecord:
    """Return the record without the addresses that a run gives up, and without the members that the user names.

    An address that a current member leaves has no data from before the restore, so there is nothing to fence.

    :param staying: the members as they are after the run.
    :param forgotten: the addresses of the left-behind members to drop.
    :param taken: the addresses of these members, besides the addresses in their peer URLs.
    """
    left_behind = [
        each
        for each in find_left_behind_in_record(record, [*listed, *staying], taken)
        if not each.is_named_in(forgotten)
    ]
    if has_fencing:
        return narrow_record(record, left_behind, kept=_addresses_of(staying))
    return without_fencing(narrow_record(record, left_behind)) if left_behind else FenceRecord()


def find_left_behind_in_record(
    record: FenceRecord, present: t.Sequence[Member | Desired], taken: t.Collection[str] = ()
) -> list[LeftBehindMember]:
    """Return the members in the fence record whose addresses are neither ``taken`` nor in a present member's URLs."""
    return select_left_behind(record, {member.name for member in present}, {*_addresses_of(present), *taken})


def find_left_behind_members(
    observed: t.Collection[ObservedHost],
    joining: t.Sequence[Desired] = (),
    taken: t.Collection[str] = (),
) -> list[LeftBehindMember]:
    """Return the members that a failover or a restore has left behind, and that have not rejoined, sorted by name.

    :param joining: desired members that count as having rejoined.
    :param taken: the addresses of the joining members' hosts.
    """
    serving = [host for host in observed if host.local is not None and host.local.members is not None]
    left_behind: set[LeftBehindMember] = set()
    for cluster_id in {host.data.cluster_id for host in serving or observed}:
        # Left-behind members that have returned still list each other.
        listed = listed_members(host for host in observed if host.data.cluster_id == cluster_id)
        if listed or joining:
            in_use = {*taken, *find_taken_addresses(observed, cluster_id)}
            left_behind.update(
                find_left_behind_in_record(merge_records(observed, cluster_id), [*listed, *joining], in_use)
            )
    return sorted(left_behind)


def find_members_at_recorded_addresses(record: FenceRecord, members: t.Iterable[Member | Desired]) -> list[str]:
    """Return the names of the members that left-behind members can reach, because the record has their addresses."""
    # A left-behind member may still resolve a reused host name to the previous IP address.
    known = set(map(address_of, record.members.values())) - set(record.resolved)
    return [member.name for member in members if not known.isdisjoint(_addresses_of([member]))]


def _addresses_of(members: t.Iterable[Member | Desired]) -> set[str]:
    """Return all peer addresses of the members."""
    return {address_of(url) for member in members for url in member.peer_urls}


def forget_option(labels: t.Sequence[str]) -> str:
    """Return the ``-e etcd_remove_members=...`` option that declares that the named members will never start again."""
    return format_extra_vars_option("etcd_remove_members", list(dict.fromkeys(labels)))


def describe_left_behind_members(left_behind: t.Sequence[LeftBehindMember]) -> str:
    """Return the note about left-behind members: what can happen if they return, and how to end the note."""
    members = ", ".join(map(str, left_behind))
    return f"{members} did not rejoin after a restore or failover. {advise_on_left_behind(left_behind)}"


def advise_on_left_behind(left_behind: t.Sequence[LeftBehindMember]) -> str:
    """Return what to do before left-behind members return, and how to drop them from the record."""
    if all(member.is_fenced for member in left_behind):
        precaution = (
            "If such a machine returns, fencing stops its server as soon as it reaches a member that it knows and "
            "trusts. Keep clients away from the machine"
        )
    else:
        precaution = (
            "With their data, such machines can serve clients as a second cluster. Before a machine returns, disable "
            "its etcd service or erase its data"
        )
    return (
        f"{precaution}. To use it again, run quorum.etcd.site with its host in the inventory. If the data is gone for "
        f"good, run quorum.etcd.site with {forget_option([member.label for member in left_behind])}"
    )


def changes_peer_tls(desired: Desired, observed: ObservedHost) -> bool:
    """Return whether a running member's ``ETCD_PEER_*`` settings change, or its peer CA file has been replaced."""
    if observed.process is None:
        return False
    running = observed.process.environment
    names = {name for name in (*running, *desired.environment) if name.startswith(_PEER_TLS_PREFIX)}
    is_replaced = running.get("ETCD_PEER_TRUSTED_CA_FILE") in observed.process.outdated
    return is_replaced or any(running.get(name) != desired.environment.get(name) for name in names)


def describe_problems(observed: t.Mapping[str, ObservedHost]) -> t.Iterator[str]:
    """Yield messages that say why members are fenced. Each message lists its hosts."""
    hosts_by_text: dict[str, list[str]] = {}
    for host, observation in observed.items():
        text = _describe_fenced_member(observation)
        if text:
            hosts_by_text.setdefault(text, []).append(host)
    return (escape_unprintable(f"{', '.join(hosts)}: {text}") for text, hosts in hosts_by_text.items())


def _describe_fenced_member(observed: ObservedHost) -> str:
    """Return why a member is fenced, with the remedy, or an empty string if the member may run."""
    fence = observed.fence
    if fence is None:
        return ""
    if fence.stop:
        return f"fenced, because {fence.stop}. {REJOIN_REMEDY}"
    doubt = observed.service.fenced or fence.doubt
    return f"fenced, because {doubt}. {advise_on_wait(doubt, observed.service.name)}" if doubt else ""
