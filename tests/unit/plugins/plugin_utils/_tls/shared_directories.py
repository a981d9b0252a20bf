# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Finds a cluster's CA directory, and makes the changes that a run would make for that."""

from __future__ import annotations

import typing as t

from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership_evidence import NamedCluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.record_writer import (
    assign_directory,
    render_owner,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.shared import ClusterCADirectory, find_ca_directory


def find_and_take(
    path: str, cluster: NamedCluster, *arguments: t.Any, check_mode: bool = False, **options: t.Any
) -> ClusterCADirectory:
    found = find_ca_directory(path, cluster, *arguments, **options)
    if found.is_assigned and not check_mode:
        assign_directory(found.path, cluster)
    if not found.copy_target or check_mode:
        return found
    Directory(found.path).copy_to(found.copy_target, render_owner(cluster))
    return find_ca_directory(path, cluster, *arguments, **options, copied_to=found.copy_target)
