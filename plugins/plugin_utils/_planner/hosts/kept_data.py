# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognize the cluster's own data on a host without a configuration, such as a new machine with a kept disk."""

from __future__ import annotations

import dataclasses

from ....module_utils._core.model import ObservedHost
from ..restore_state import find_unused_ids
from ..view import ClusterView


def recognize_kept_data(view: ClusterView) -> ClusterView:
    """Return a view in which each host with kept data of this cluster counts as a stopped member.

    Data does not show which tool has written it, so a configured member or the controller's record must know its
    cluster ID. All other data stays unmanaged.
    """
    cluster_ids = _find_current_cluster_ids(view)
    listed_ids = {member.id for member in view.known_members}
    recognized = {}
    for host, observed in view.observed.items():
        unconfigured, data = observed.internal.unconfigured_data, observed.data
        if unconfigured is not None:
            is_kept = data.cluster_id in cluster_ids and (view.members is None or data.member_id in listed_ids)
            unconfigured = dataclasses.replace(unconfigured, is_kept=is_kept)
            internal = dataclasses.replace(observed.internal, unconfigured_data=unconfigured)
            recognized[host] = dataclasses.replace(observed, internal=internal)
    return view.with_observed(recognized)


def list_configured_hosts(view: ClusterView) -> list[ObservedHost]:
    """Return the hosts that have both a member's data and the collection's configuration."""
    return [host for host in view.observed.values() if host.data.initialised and host.files.environment is not None]


def _find_current_cluster_ids(view: ClusterView) -> set[str]:
    """Return the cluster IDs that kept data may have. A quorum overrules what the records of restores say."""
    recorded_ids = view.options.recorded_ids
    known_ids = {*recorded_ids[:1], *(host.data.cluster_id for host in list_configured_hosts(view))} - {""}
    if view.members is not None:
        return known_ids & {view.cluster_id}
    former_ids = {*recorded_ids[1:], *(former for host in view.observed.values() for former in host.data.former_ids)}
    return known_ids - former_ids - set(find_unused_ids(view.observed.values()))
