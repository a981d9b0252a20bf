# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test an inventory whose group dns has nameservers that do not always serve etcd."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import MakeCluster
from ansible_collections.quorum.etcd.tests.system.steps import keep_test_names_in_lab


@pytest.mark.soak
def test_the_group_dns_is_used_only_while_records_are_needed(make_cluster: MakeCluster) -> None:
    cluster = make_cluster(members=1, spares=2, rolled_out=False, etcd_data_dir="/var/lib/etcd/")
    keep_test_names_in_lab(cluster)
    cluster.inventory_file = cluster.directory / "inventory.json"  # the controller keeps its notes next to this file
    nameserver = cluster.hosts["etcd2"]
    cluster.inventory["dns"] = {"hosts": {"etcd2": {"ansible_host": nameserver.address}}}
    assert not cluster.site().remote_tasks("etcd2")

    domain = {"domain": "example.com", "servers": [{"name": "old", "addresses": ["127.0.0.9"]}]}
    cluster.inventory["dns"]["vars"] = {"dnsmasq_etcd_domains": [domain]}
    cluster.site()
    assert "old.example.com" in nameserver.run("cat /etc/dnsmasq-etcd.conf")

    del cluster.inventory["dns"]["vars"]
    cluster.site()
    assert "old.example.com" not in nameserver.run("cat /etc/dnsmasq-etcd.conf")

    cluster.variables.update(etcd_data_dir="/var/lib/etcd", etcd_config_dir="/etc/etcd/", etcd_release_dir="/opt/etcd/")
    again = cluster.site()
    assert not again.changes
    assert [len(again.remote_tasks(host)) for host in ("etcd1", "etcd2")] == [1, 0]
