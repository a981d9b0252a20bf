# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read from the controller which CA directory belongs to a cluster, and whether a restored cluster had TLS."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.branches import COPY
from .._desired.spec_fields import cluster_values
from .._desired.tls import TLS, next_change, shows_tls
from .._inputs.cluster import Cluster
from .._planner.plan import RESTORE
from .cluster import trusted_by_members
from .directory import CLIENTS, Directory
from .evidence import is_certified
from .prepare_tls import has_undecided_tls_mode
from .shared import ClusterCADirectory, find_ca_directory

OpenDirectory = t.Callable[[str], Directory]


def with_tls_mode_of_restore(cluster: Cluster, open_directory: OpenDirectory) -> Cluster:
    """Return the cluster with ``etcd_tls`` turned on if it restores, on unconfigured hosts, a cluster that had TLS.

    A backup never turns TLS off, because a drill or a copy may be in a less protected network than its original.
    """
    if not has_undecided_tls_mode(cluster):
        return cluster
    directory = open_directory(cluster_values(cluster.specs).tls_dir)
    had_tls = cluster.source.has_peer_tls or shows_tls(cluster.specs, cluster.observed)
    if had_tls or (directory.is_named and directory.trusts() is not None):
        return cluster._replace(specs=tuple(dataclasses.replace(spec, tls=TLS) for spec in cluster.specs))
    return cluster


def with_own_ca_directory(
    cluster: Cluster, open_directory: OpenDirectory, *, copied_to: str = ""
) -> tuple[Cluster, ClusterCADirectory]:
    """Return the cluster with ``tls_dir`` set to its own CA directory, and what was found about that directory.

    ``tls_new_authority`` is set if the CAs in the directory must be replaced.

    :param copied_to: see ``find_ca_directory``.
    :raises InvalidInput: it is not certain which cluster owns the CAs next to the inventory.
    """
    common, restores = cluster_values(cluster.specs), cluster.operation == RESTORE
    if not next_change(cluster.specs, cluster.observed).files or (restores and not cluster.source.kind):
        return cluster, ClusterCADirectory(common.tls_dir)
    accepted = trusted_by_members(cluster.specs, cluster.observed).get(CLIENTS, ())
    restored = cluster.source.cluster.identity if restores else None
    own = find_ca_directory(
        common.tls_dir,
        cluster.owner,
        accepted,
        open_directory,
        is_certified=lambda authorities: any(
            is_certified(member, cluster.observed[member.host], authorities) for member in cluster.specs
        ),
        restored=restored,
        is_copy=restores and common.restore_as == COPY,
        copied_to=copied_to,
    )
    changes: dict[str, t.Any] = {"tls_dir": own.path, "tls_new_authority": common.tls_new_authority or own.replaces}
    specs = tuple(dataclasses.replace(member_spec, **changes) for member_spec in cluster.specs)
    return cluster._replace(specs=specs, has_copied_cas=own.is_copied), own
