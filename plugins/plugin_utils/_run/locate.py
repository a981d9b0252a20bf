# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Locate a cluster's record on the controller."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import typing as t

from ...module_utils._core.errors import QuorumError
from .._ansible.hosts import PlayHost
from .._ansible.inventory_dir import existing_path
from .._controller_state.cluster_records import ClusterRecords
from .._controller_state.identification import identify_cluster
from .._controller_state.record import Copy, combine_copies
from .._controller_state.record_events import Destroyed
from .._controller_state.record_writer import update_record
from .._desired.spec_fields import cluster_values, is_discovery_service
from .._desired.tls import next_change
from .._desired.variables import MemberSpec, Specs
from .._inputs.cluster import Cluster, depends_on_record
from .._inputs.gather_clusters import read_spec, with_shared_directories
from .._tls.certificates import is_generated, to_pem
from .._tls.directory import PEERS, Directory


def with_record(
    cluster: Cluster, hosts: t.Sequence[PlayHost], variables: t.Mapping[str, t.Any], ca_directory: Directory
) -> Cluster:
    """Return the cluster with its record, and with the directory in which runs update the record.

    :raises InvalidInput: the run depends on the record, and a copy is damaged.
    """
    records = _open_records(cluster.name, cluster.specs, hosts, variables, is_tls_dir_chosen=ca_directory.is_chosen)
    uses_tls_dir = next_change(cluster.specs, cluster.observed).files and ca_directory.is_kept
    is_exempt = _is_exempt(cluster.specs)
    is_required = depends_on_record(cluster) and not is_exempt
    directory = ""
    with contextlib.suppress(QuorumError):  # a running cluster does not depend on its record
        directory = records.choose_directory(uses_tls_dir=uses_tls_dir)
    copies = sorted(records.list_copies(skips_damaged=not is_required), key=lambda copy: copy.directory != directory)
    record = combine_copies(copies)
    record = dataclasses.replace(record, source=existing_path(record.source))
    is_separate = directory not in ("", records.tls_dir)
    if is_exempt:
        record = dataclasses.replace(record, has_data=False, identifies_data=False)
        return cluster._replace(record=record, record_dir="" if is_separate else directory)
    return cluster._replace(
        record=record,
        record_dir=directory,
        separate_owner=records.identify_in(directory) if is_separate else None,
        own_peer_cas=_read_own_peer_cas(records, copies, ca_directory) if is_required and uses_tls_dir else "",
    )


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
    records = _open_records(name, specs, hosts, variables, is_tls_dir_chosen=is_tls_dir_chosen)
    for copy in records.list_copies():
        # A drill shares an ID with its original, and a replaced cluster with its successor.
        is_relative = copy.owner.shares_id(records.cluster) and copy.owner.ids[0] != records.cluster.ids[0]
        if not (copy.is_foreign and is_relative):
            update_record(copy.directory, Destroyed())
    return True


def _read_own_peer_cas(records: ClusterRecords, copies: t.Iterable[Copy], directory: Directory) -> str:
    """Return the PEM bundle of the peer CAs, or an empty string if other clusters may use these CAs.

    A CA that the user has provided may also be in other directories, and a read-only directory records no cluster.
    """
    with contextlib.suppress(QuorumError):  # the plan reports unusable CAs
        trust = (directory.trusts() or {}).get(PEERS)
        if trust is not None and directory.is_writable and not records.shares_tls_dir(copies):
            return "".join(map(to_pem, filter(is_generated, (trust.authority, *trust.previous))))
    return ""


def _is_exempt(specs: Specs) -> bool:
    """Return whether the cluster's data is disposable, as on a developer's machine or in the discovery service."""
    return is_discovery_service(specs) or all(spec.deployment == "procfile" for spec in specs)


def _open_records(
    name: str,
    specs: t.Sequence[MemberSpec],
    hosts: t.Sequence[PlayHost],
    variables: t.Mapping[str, t.Any],
    *,
    is_tls_dir_chosen: bool,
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
        files,
        is_tls_dir_chosen,
    )


def _make_absolute(path: str) -> str:
    return os.path.abspath(os.path.expanduser(path)) if path else ""
