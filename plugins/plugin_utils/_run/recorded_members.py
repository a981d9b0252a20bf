# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide what the controller's files say about the members while a plan changes them. This module does no I/O.

An accepted plan records the present members and the hosts that will join. Each step then deletes what it has outdated,
so that the record is also right after a run that fails halfway.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.quorum import listed_members
from ...module_utils._core.address import bracketed, is_host, split_http_url
from ...module_utils._core.identity import Identity, peer_addresses
from ...module_utils._core.model import Desired, ObservedHost
from ...module_utils._core.settings.compaction import Compaction
from ...module_utils._core.settings.server_settings import ServerSettings
from .._controller_state.ownership import is_default_directory
from .._controller_state.record_events import Observed, with_members, without_members
from .._desired.compaction import summarize_compaction
from .._desired.spec_fields import cluster_values
from .._desired.variables import MemberSpec, cluster_identity, list_inventory_peer_urls
from .._inputs.cluster import Cluster, assumes_old_machines_gone, is_down, is_lost, list_unreached_members
from .._planner.plan import RESTORE, Plan, RecordedMembers, Step
from .._tls.directory import Directory
from .._tls.operator import controller_client_urls, read_operator_urls, uses_managed_dns


def has_observed_all_hosts(cluster: Cluster, leaving_hosts: t.Container[str]) -> bool:
    """Return whether the run has observed all hosts that stay. Their member lists show the members without a host."""
    return all(absent.host in leaving_hosts for absent in cluster.absent)


def list_observations(cluster: Cluster, *, claims_ca_directory: bool) -> dict[str, Observed]:
    """Return what an accepted plan records, by directory.

    Leaving hosts only count while the other hosts list their members. Without a quorum, the hosts may have outdated
    copies, whose originals only the record knows.
    """
    leaving_hosts, tls_dir = cluster.targets.hosts, cluster_values(cluster.specs).tls_dir
    owners = {}
    if cluster.separate_owner is not None:
        owners[cluster.record_dir] = cluster.separate_owner
    if claims_ca_directory and is_default_directory(tls_dir, cluster.name):
        owners[tls_dir] = cluster.owner
    staying = _list_staying_specs(cluster, leaving_hosts)
    identity = cluster_identity(staying or cluster.specs, cluster.observed)
    compaction = None if cluster.operation == RESTORE else summarize_compaction(cluster.specs, cluster.observed)
    is_complete = has_observed_all_hosts(cluster, leaving_hosts) and not is_down(cluster)
    return {
        directory: Observed(
            dataclasses.replace(owner, addresses=identity.addresses, members=identity.members, compaction=compaction),
            is_complete,
        )
        for directory, owner in owners.items()
    }


def find_outdated_entries(step: Step | None, cluster: Cluster, desired: t.Iterable[Desired]) -> Identity:
    """Return the recorded names and addresses that no member has once a step has succeeded."""
    if step is None or not (step.remove or step.starts):
        return Identity()
    member_id = step.remove or cluster.observed[step.host].member_id
    listed = [member for member in listed_members(cluster.observed.values()) if member.id == member_id]
    previous = cluster.record if is_lost(cluster) or assumes_old_machines_gone(cluster) else Identity()
    if listed:
        previous = Identity(addresses=peer_addresses(listed[0].peer_urls), members=(listed[0].name,))
    outdated = without_members(previous, _identify_staying_hosts(cluster, desired, cluster.targets.hosts))
    return Identity(addresses=outdated.addresses, members=outdated.members)


def find_compaction_after_turn(cluster: Cluster, plan: Plan, number: int) -> Compaction | None:
    """Return the members' compaction once the turn ``number`` has succeeded, or ``None`` if that is unknown."""
    if cluster.operation == RESTORE or not has_observed_all_hosts(cluster, cluster.targets.hosts):
        return None
    started_hosts = {step.host for turn in plan.turns[: number + 1] for step in turn.steps if step.starts}
    return summarize_compaction(cluster.specs, cluster.observed, started_hosts)


def find_unobserved_lost_members(cluster: Cluster, plan: Plan, desired: t.Iterable[Desired]) -> RecordedMembers:
    """Return the previous members that a bootstrap or a start on new machines replaces, outside the plan's hosts."""
    previous: Identity = cluster.record
    leaving_hosts = cluster.targets.hosts
    if plan.assumes_old_machines_gone:
        previous = Identity((plan.cluster_id,), with_members(cluster.owner, cluster.record).addresses)
        leaving_hosts = ()  # their members only leave once the cluster has a quorum
    elif plan.kind != "bootstrap" or not is_lost(cluster):
        return RecordedMembers()
    lost = without_members(previous, _identify_staying_hosts(cluster, desired, leaving_hosts))
    if not lost.addresses:
        return RecordedMembers()
    taken = peer_addresses(
        f"http://{bracketed(ip_address)}:{port}"
        for spec in _list_staying_specs(cluster, leaving_hosts)
        for port in (spec.peer_port, *_list_running_peer_ports(cluster.observed[spec.host]))
        for ip_address in filter(is_host, cluster.observed[spec.host].system.addresses)
    )
    return RecordedMembers(lost.addresses, lost.ids, taken, cluster.own_peer_cas)


def list_operator_urls(cluster: Cluster, plan: Plan, desired: t.Sequence[Desired], directory: Directory) -> list[str]:
    """Return the endpoints for ``etcdctl.env``: the members after the plan, including the unobserved members."""
    leaving_hosts = plan.targets.hosts
    urls = list(controller_client_urls(cluster.specs, (own for own in desired if own.host not in leaving_hosts)))
    has_all_members = has_observed_all_hosts(cluster, leaving_hosts) and not list_unreached_members(cluster, plan)
    if plan.kind == RESTORE or has_all_members:  # a restore leaves the other members behind
        return urls
    listed = listed_members(cluster.observed.values(), with_quorum=True)
    removed_ids = {step.remove for turn in plan.turns for step in turn.steps}
    previous_urls = read_operator_urls(directory)
    if listed and not any(map(uses_managed_dns, cluster.specs)):
        known_ids = {*removed_ids, *(observed.member_id for observed in cluster.observed.values())}
        urls += [url for member in listed if member.id not in known_ids for url in member.client_urls]
    else:  # only the previous file has URLs of the absent hosts that the controller can use
        removed_urls = {url for member in listed if member.id in removed_ids for url in member.client_urls}
        removed_urls.update(
            controller_client_urls(cluster.specs, (own for own in desired if own.host in leaving_hosts))
        )
        urls += [url for url in previous_urls if url not in removed_urls]
    return list(dict.fromkeys([*(url for url in previous_urls if url in urls), *urls]))


def _list_running_peer_ports(observed: ObservedHost) -> list[int]:
    urls = map(split_http_url, ServerSettings(observed.running).peer_urls)
    return [url.port for url in urls if url is not None and url.port]


def _list_staying_specs(cluster: Cluster, leaving_hosts: t.Container[str]) -> list[MemberSpec]:
    return [spec for spec in cluster.specs if spec.host not in leaving_hosts]


def _identify_staying_hosts(
    cluster: Cluster, desired: t.Iterable[Desired], leaving_hosts: t.Container[str]
) -> Identity:
    """Return the names and addresses that the inventory gives to the observed hosts that stay."""
    specs = _list_staying_specs(cluster, leaving_hosts)
    urls = [url for own in desired if own.host not in leaving_hosts for url in own.peer_urls]
    urls += [url for spec in specs for url in list_inventory_peer_urls(spec)]
    return Identity(addresses=peer_addresses(urls), members=tuple(spec.name for spec in specs))
