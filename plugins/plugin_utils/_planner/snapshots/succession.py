# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out which members a restore leaves behind, and whether fencing will stop them.

The inventory only says which members should exist. The cluster's own data says which members may still run.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.branches import REPLACEMENT
from ....module_utils._core.left_behind_members import (
    LeftBehindMember,
    Succession,
    combine_records,
    narrow_record,
    select_left_behind,
    without_fencing,
)
from ....module_utils._core.lineage import has_successor_id
from ....module_utils._core.model import Desired, FenceRecord, ObservedHost, StoredMember
from ....module_utils._core.settings.unit import path_on_host
from ..left_behind_members import (
    advise_on_left_behind,
    find_members_at_recorded_addresses,
    has_only_restored_data,
    list_desired_addresses,
    list_server_addresses,
    merge_records,
)
from ..plan import Source
from ..view import ClusterView


def plan_succession(old: ClusterView, new: ClusterView) -> Succession:
    """Return what the members of the restored cluster ``new`` record about the cluster ``old``."""
    source = old.options.source
    succession = Succession(
        names=tuple(desired.name for desired in new.desired),
        taken=tuple(sorted(list_desired_addresses(new.desired, new.observed))),
        earlier_ip_addresses=dict(source.earlier_ip_addresses),
    )
    replaced_ids = [each for each in (*source.restore.rival_ids, source.restore.hosts.cluster_id) if each]
    records = [_record_cluster(old, new, succession, cluster_id) for cluster_id in replaced_ids]
    record = combine_records(records)
    left_behind = select_left_behind(record, succession.names, succession.taken)
    record = narrow_record(record, left_behind, kept=succession.taken if old.options.has_fencing else ())
    has_member_list = any(_read_newest_members(_find_hosts(old, cluster_id)) for cluster_id in replaced_ids)
    return dataclasses.replace(
        succession,
        record=record if left_behind else dataclasses.replace(record, former_ids=()),
        # An older snapshot of the hosts' cluster may list members that were removed normally.
        reads_snapshot=source.kind != "data" and (not has_member_list or _may_be_of_other_cluster(source)),
        relation=source.restore.declared or (REPLACEMENT if source.origin.cluster_id in replaced_ids else ""),
        overwrites_cluster=bool(source.restore.hosts.cluster_id),
    )


def with_peer_settings(succession: Succession, desired: Desired) -> Succession:
    """Return the succession with the TLS settings that a member's host needs if it asks the previous members."""
    if not succession.asks_members:
        return succession
    settings = {name: value for name, value in desired.environment.items() if name.startswith("ETCD_PEER_")}
    on_host = {name: path_on_host(desired.unit, value) for name, value in settings.items()}
    return dataclasses.replace(succession, peer_settings=on_host)


def _may_be_of_other_cluster(source: Source) -> bool:
    """Return whether the restore must consider the snapshot's cluster besides the cluster on the hosts."""
    is_own = bool(source.cluster.cluster_id) and source.cluster.cluster_id == source.restore.hosts.cluster_id
    return bool(source.foreign) or (source.restore.declared == REPLACEMENT and not is_own)


def _record_cluster(old: ClusterView, new: ClusterView, succession: Succession, cluster_id: str) -> FenceRecord:
    """Return the members of a replaced cluster, including the members that an earlier restore has left behind."""
    hosts = _find_hosts(old, cluster_id)
    # A host that has only received restored data has no unit yet that could show whether the cluster has fencing.
    had_fencing = all(host.fence for host in hosts if not has_only_restored_data(host))
    can_fence = had_fencing and old.options.has_fencing and has_successor_id(cluster_id, new.cluster_id)
    records = (merge_records(hosts, cluster_id), succession.record_members(_read_newest_members(hosts)))
    return combine_records(
        [
            record if can_fence and find_members_at_recorded_addresses(record, new.desired) else without_fencing(record)
            for record in records
        ]
    )


def _find_hosts(view: ClusterView, cluster_id: str) -> list[ObservedHost]:
    return [host for host in view.observed.values() if host.data.cluster_id == cluster_id]


def _read_newest_members(hosts: t.Sequence[ObservedHost]) -> list[StoredMember]:
    """Return the members in the most advanced data, with the IP addresses that any of the hosts has found."""

    def progress(host: ObservedHost) -> tuple[bool, int, int]:
        return host.local is not None and host.local.healthy, host.data.last_term, host.data.last_index or 0

    lists = [host.internal.stored_members for host in sorted(hosts, key=progress) if host.internal.stored_members]
    resolved = {member.url: member.ip_addresses for members in lists for member in members if member.ip_addresses}
    newest = lists[-1] if lists else ()
    return [dataclasses.replace(member, ip_addresses=resolved.get(member.url, ())) for member in newest]


def find_left_behind(view: ClusterView, succession: Succession) -> list[LeftBehindMember]:
    """Return the recorded members whose machines the run has not observed, and can therefore not stop."""
    observed = {address for host in view.observed.values() for address in list_server_addresses(host)}
    return select_left_behind(succession.record, succession.names, {*succession.taken, *observed})


def find_members_in_backups(view: ClusterView) -> list[LeftBehindMember]:
    """Return the other members in the backups of hosts that have lost their data. Their names are unknown."""
    hosts = view.observed.values()
    backups = [host.backup for host in hosts if host.backup is not None and not host.internal.stored_members]
    addresses = {address for backup in backups for address in backup.identity.addresses}
    addresses -= {address for host in hosts for address in list_server_addresses(host)}
    return [LeftBehindMember(address, address, address) for address in sorted(addresses)]


def name_and_advise_on_left_behind(left_behind: t.Sequence[LeftBehindMember]) -> str:
    """Name the members that a restore leaves behind, and say what to do before they return."""
    return f"{', '.join(map(str, left_behind))}. {advise_on_left_behind(left_behind)}"
