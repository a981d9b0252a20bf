# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Remember on the controller whether a cluster has data, so that an empty cluster never replaces it unasked.

This module runs on the controller.
"""

from __future__ import annotations

import contextlib
import dataclasses
import os
import typing as t

from ...module_utils._core.errors import QuorumError
from ...module_utils._core.identity import Identity
from .._ansible.hosts import PlayHost
from .._ansible.inventory_dir import existing_path
from .._controller_state.cluster_records import ClusterRecords
from .._controller_state.identification import identify_cluster
from .._controller_state.ownership import OWNER_FILE, is_default_directory
from .._desired.spec_fields import cluster_values, is_discovery_service
from .._desired.tls import next_change
from .._desired.variables import MemberSpec, Specs
from .._inputs.cluster import Cluster
from .._inputs.gather_clusters import read_spec, with_shared_directories
from .._planner.plan import CONVERGE
from .._tls.certificates import is_generated, to_pem
from .._tls.directory import PEERS, Directory
from .._tls.own_directory import OpenDirectory
from .recorded_members import is_down, knows_all_members, without_removed_hosts


def with_record(
    cluster: Cluster, hosts: t.Sequence[PlayHost], variables: t.Mapping[str, t.Any], open_directory: OpenDirectory
) -> Cluster:
    """Return the cluster with ``records``, with any lost cluster, and with ``record_dir`` in its specs.

    :param cluster: the cluster with its own CA directory.
    :raises InvalidInput: the hosts have no data, and a record is damaged.
    """
    if _is_exempt(cluster.specs):
        return cluster
    tls_dir = cluster_values(cluster.specs).tls_dir
    ca_directory = open_directory(tls_dir)
    records = _open_records(cluster.name, cluster.specs, hosts, variables)
    records = dataclasses.replace(records, is_tls_dir_chosen=ca_directory.is_chosen)
    lost = records.find_lost_cluster() if cluster.operation == CONVERGE and records.cluster.is_empty else None
    if lost is not None and lost.owner is not None:
        description = f"{existing_path(lost.path)}/{OWNER_FILE} records it with the ID {lost.owner.ids[0]}"
        identity = Identity(lost.owner.ids, lost.owner.addresses, lost.owner.members)
        cluster = cluster._replace(lost_cluster=description, lost_identity=identity)
    if cluster.name in cluster_values(cluster.specs).old_machines_gone and is_down(cluster):
        cluster = cluster._replace(lost_identity=Identity(records.cluster.ids, records.list_recorded_addresses()))

    uses_tls_dir = next_change(cluster.specs, cluster.observed).files and ca_directory.is_kept
    record_dir = ""
    if not (uses_tls_dir and is_default_directory(tls_dir, cluster.owner)):
        with contextlib.suppress(QuorumError):  # a running cluster does not depend on its record
            record_dir = records.choose_directory(uses_tls_dir=uses_tls_dir)
    if cluster.operation == CONVERGE and _needs_recorded_ids(cluster):
        cluster = cluster._replace(recorded_ids=records.list_recorded_ids(record_dir or records.tls_dir))
    if uses_tls_dir and cluster.lost_identity.ids:
        cluster = cluster._replace(own_peer_cas=_read_own_peer_cas(records, ca_directory))
    specs = tuple(dataclasses.replace(spec, record_dir=record_dir) for spec in cluster.specs)
    return cluster._replace(specs=specs, records=records)


def with_ids_for_destruction(
    cluster: Cluster, hosts: t.Sequence[PlayHost], variables: t.Mapping[str, t.Any]
) -> Cluster:
    """Return the cluster with its recorded IDs, which identify its moved data after an earlier destruction."""
    if not _is_exempt(cluster.specs) and any(host.internal.moved_data for host in cluster.observed.values()):
        with contextlib.suppress(QuorumError):  # without a record, the plan only names the moved data
            records = _open_records(cluster.name, cluster.specs, hosts, variables)
            return cluster._replace(recorded_ids=records.list_recorded_ids(records.tls_dir, even_if_destroyed=True))
    return cluster


def update_record(cluster: Cluster, leaving_hosts: t.Container[str]) -> None:
    """Write the separate record of a cluster whose plan was accepted, if the cluster has such a record."""
    record_dir = cluster.specs[0].record_dir
    if record_dir and cluster.records is not None:
        owner = without_removed_hosts(cluster.records.cluster, cluster, leaving_hosts)
        records = dataclasses.replace(cluster.records, cluster=owner)
        with contextlib.suppress(QuorumError):
            records.write(record_dir, complete=knows_all_members(cluster, leaving_hosts))


def record_destruction(
    name: str, hosts: t.Sequence[PlayHost], variables: t.Mapping[str, t.Any], *, is_tls_dir_chosen: bool
) -> bool:
    """Record a destruction that etcd_destroy names and all hosts took part in, and return whether there was one.

    :raises InvalidInput: a record is damaged.
    """
    found = [read_spec(host) for host in hosts if host.known.cluster == name]
    specs = with_shared_directories([spec for spec in found if spec is not None])
    if len(specs) < len(found) or not all(name in spec.destroy for spec in specs) or _is_exempt(specs):
        return False
    records = _open_records(name, specs, hosts, variables)
    dataclasses.replace(records, is_tls_dir_chosen=is_tls_dir_chosen).mark_destroyed()
    return True


def _read_own_peer_cas(records: ClusterRecords, directory: Directory) -> str:
    """Return the PEM bundle of the peer CAs, or an empty string if other clusters may use these CAs.

    A CA that the user has provided may also be in other directories, and a read-only directory records no cluster.
    """
    with contextlib.suppress(QuorumError):  # the plan reports unusable CAs
        trust = (directory.trusts() or {}).get(PEERS)
        if trust is not None and directory.is_writable and not records.shares_tls_dir():
            return "".join(map(to_pem, filter(is_generated, (trust.authority, *trust.previous))))
    return ""


def _needs_recorded_ids(cluster: Cluster) -> bool:
    """Return whether a host has data without a configuration, and no quorum can say whose data that is."""
    hosts = cluster.observed.values()
    has_quorum = any(host.local is not None and host.local.members for host in hosts)
    return not has_quorum and any(host.internal.unconfigured_data is not None for host in hosts)


def _is_exempt(specs: Specs) -> bool:
    """Return whether the cluster's data is disposable, as on a developer's machine or in the discovery service."""
    return is_discovery_service(specs) or all(spec.deployment == "procfile" for spec in specs)


def _open_records(
    name: str, specs: t.Sequence[MemberSpec], hosts: t.Sequence[PlayHost], variables: t.Mapping[str, t.Any]
) -> ClusterRecords:
    own = [host for host in hosts if host.known.cluster == name]
    observed = {host.known.host: host.observed for host in own if host.observed is not None}
    files = tuple(sorted({host.inventory_file for host in own} - {""}))
    common = cluster_values(specs)
    other_hosts = set(map(str, variables["hostvars"])) - {host.known.host for host in own}
    return ClusterRecords(
        identify_cluster(name, specs, observed, files, other_hosts),
        _make_absolute(common.tls_dir),
        _make_absolute(common.backup_fetch_dir),
        inventory_files=files,
    )


def _make_absolute(path: str) -> str:
    return os.path.abspath(os.path.expanduser(path)) if path else ""
