# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Create a cluster with a released version of the collection, and hand that cluster over to this version."""

from __future__ import annotations

import typing as t

from ansible_collections.quorum.etcd.tests.system.harness import ROOT, Cluster
from ansible_collections.quorum.etcd.tests.tools.released import RELEASES, checkout


def create(cluster: Cluster, release: str, *playbooks: str, **variables: t.Any) -> None:
    """Run ``site`` and then ``playbooks`` with a released version of the collection."""
    cluster.collections = checkout(release)
    if release == RELEASES[0]:
        del cluster.variables["etcd_tls"], cluster.variables["etcd_tls_dir"]  # that release lacks these variables
    cluster.variables.update(variables)
    for playbook in ("quorum.etcd.site", *playbooks):
        cluster.play(playbook)
    cluster.collections = ROOT / ".cache"


def hand_over(cluster: Cluster) -> None:
    """Run the current version, and check that it restarts no server and that a second run changes nothing."""
    before = _read_pids(cluster)
    cluster.site()
    assert _read_pids(cluster) == before
    assert not cluster.site().changes


def _read_pids(cluster: Cluster) -> dict[str, str]:
    return {name: host.run("pidof etcd || true") for name, host in cluster.hosts.items()}
