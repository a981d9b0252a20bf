# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A host gains an address after its certificates were issued."""

from __future__ import annotations

import dataclasses
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.source_addresses import rejected_source_addresses
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._reports.findings.measured_servers import (
    check,
    server,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.builders import running_member, with_system
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.secured_cluster import Cluster
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

GAINED_ADDRESS = "10.0.0.100"


class ClusterWithRoute(Cluster):
    """A cluster whose first host uses ``GAINED_ADDRESS`` as the source toward ``network``, if that is set."""

    network = ""

    def observe(self) -> dict[str, ObservedHost]:
        hosts = super().observe()
        first = hosts["etcd1"]
        if self.network:
            sources = {"0.0.0.0/0": "10.0.0.1", self.network: GAINED_ADDRESS}
            system = dataclasses.replace(first.system, addresses=("10.0.0.1", GAINED_ADDRESS), sources=sources)
            files = tuple(
                dataclasses.replace(file, settings=("peer-cert-file",)) if file.path.endswith("/peer.crt") else file
                for file in first.certificates
            )
            hosts["etcd1"] = dataclasses.replace(first, system=system, certificates=files)
        return hosts

    def check_status(self) -> None:
        check(*(server(name)._replace(host=host) for name, host in self.observe().items()))


def test_a_new_source_address_is_reported_and_certified_without_a_restart(tmp_path: Path) -> None:
    cluster = ClusterWithRoute(tmp_path)
    cluster.run()
    cluster.network = "10.0.0.0/25"

    def run_site() -> None:
        assert set(cluster.plan().needed.leaves) == {"etcd1"}
        assert cluster.run() == [set()]
        cluster.check_status()

    tried(cluster.check_status, run_site, mentions=["quorum.etcd.site"])
    assert cluster.run() == []
    cluster.network = ""
    assert cluster.run() == []


def test_an_address_that_peers_never_see_changes_nothing(tmp_path: Path) -> None:
    cluster = ClusterWithRoute(tmp_path)
    cluster.run()
    cluster.network = "10.0.0.96/28"
    cluster.check_status()
    assert cluster.run() == []


@pytest.mark.parametrize(
    ("settings", "rejected"),
    [
        ({}, [GAINED_ADDRESS]),
        ({"ETCD_LISTEN_PEER_URLS": "http://10.0.0.1:2380"}, []),
        ({"ETCD_PEER_TRUSTED_CA_FILE": ""}, []),
        ({"ETCD_PEER_SKIP_CLIENT_SAN_VERIFICATION": "true"}, []),
    ],
)
def test_a_source_address_is_only_rejected_by_peers_that_verify_it(
    settings: dict[str, str], rejected: list[str]
) -> None:
    host = with_system(running_member(), addresses=("10.0.0.1", GAINED_ADDRESS), sources={"0.0.0.0/0": GAINED_ADDRESS})
    assert host.process is not None
    host = dataclasses.replace(
        host,
        process=dataclasses.replace(host.process, environment={**host.running, **settings}),
        data=dataclasses.replace(host.data, peer_urls={"etcd2": ("https://10.0.0.2:2380",)}),
    )
    assert rejected_source_addresses(host) == rejected
