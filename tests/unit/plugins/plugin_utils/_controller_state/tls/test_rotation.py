# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test what a CA rotation ends: the members' private keys, and the trust in the previous CA."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.tls.directory import Directory
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.refusals import PlanRefused
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._controller_state.tls.secured_cluster import (
    NOW,
    YEAR,
    Cluster,
)

ALL_KEYS = dict.fromkeys(("etcd1", "etcd2", "etcd3"), ("server", "peer"))


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    running = Cluster(tmp_path / "pki")
    assert not running.plan().needed.new_keys
    running.run()
    return running


def finish_rotation(cluster: Cluster) -> None:
    cluster.run()
    Path(cluster.directory.path, "previous-ca.crt").unlink()
    cluster.run()


def test_a_new_ca_replaces_the_keys_and_the_plan_says_so(cluster: Cluster) -> None:
    needed = cluster.plan(new_authority=True).needed
    assert needed.new_keys == ALL_KEYS
    assert all(mentions(reason, "server.key", "peer.key") for reason in needed.reasons.values())
    cluster.run()
    assert not cluster.plan().needed.new_keys


@pytest.mark.parametrize("years", [2, 4, 11])
def test_the_same_ca_keeps_the_keys(cluster: Cluster, years: int) -> None:
    cluster.now = NOW + years * YEAR
    needed = cluster.plan().needed
    assert needed.leaves == ALL_KEYS
    assert not needed.new_keys


def test_a_member_that_was_absent_gets_its_keys_later(cluster: Cluster) -> None:
    cluster.run(new_authority=True, absent=["etcd3"])
    assert cluster.plan().needed.new_keys == {"etcd3": ("server", "peer")}


def test_a_key_without_its_certificate_is_replaced(cluster: Cluster) -> None:
    del cluster.files["etcd2"]["peer.crt"]
    assert cluster.plan().needed.new_keys == {"etcd2": ("peer",)}


def test_a_key_that_the_server_uses_with_another_certificate_is_kept(cluster: Cluster) -> None:
    cluster.environments["etcd1"]["ETCD_CERT_FILE"] = "/etc/etcd/tls/server.pem"
    assert cluster.plan(new_authority=True).needed.new_keys["etcd1"] == ("peer",)


def test_without_a_cross_signature_the_server_keys_change_in_the_last_step(cluster: Cluster, tmp_path: Path) -> None:
    cluster.directory = Directory(str(tmp_path / "empty"))
    assert not cluster.plan(new_authority=True).needed.new_keys
    cluster.run()
    Path(cluster.directory.path, "previous-ca.crt").unlink()
    assert cluster.plan().needed.new_keys == dict.fromkeys(ALL_KEYS, ("server",))


@pytest.mark.parametrize("absent", [(), ("etcd2", "etcd3")], ids=["finished", "interrupted"])
def test_an_outdated_clone_is_refused(cluster: Cluster, tmp_path: Path, absent: tuple[str, ...]) -> None:
    cluster.run(new_authority=True)
    project = cluster.directory
    clone = Path(shutil.copytree(project.path, tmp_path / "clone"))
    Path(project.path, "previous-ca.crt").unlink()
    cluster.run(absent=absent)
    cluster.directory = Directory(str(clone))
    for new_authority in (False, True):
        with pytest.raises(PlanRefused) as caught:
            cluster.plan(new_authority=new_authority)
        assert [refusal.code for refusal in caught.value.refusals] == ["authority-retired"]

    assert mentions(caught.value.refusals[0].remedy, "previous-ca.crt", f"{clone}/accepted")

    cluster.directory = project
    cluster.run()

    (clone / "accepted").mkdir()
    (clone / "previous-ca.crt").rename(clone / "accepted" / "previous-ca.crt")
    cluster.directory = Directory(str(clone))
    assert cluster.run() == [{"ETCD_TRUSTED_CA_FILE"}]


@pytest.mark.parametrize("new_authority", [False, True])
def test_a_retired_peer_ca_is_ignored(cluster: Cluster, tmp_path: Path, new_authority: bool) -> None:
    cluster.plan(new_authority=True)
    clone = Path(shutil.copytree(cluster.directory.path, tmp_path / "clone"))
    finish_rotation(cluster)
    (clone / "previous-ca.crt").unlink()
    cluster.directory = Directory(str(clone))
    retired = (clone / "previous-peer-ca.crt").read_text()
    planned = cluster.plan(new_authority=new_authority)
    assert retired not in planned.trusts["peer-ca"].text
    assert planned.needed.new_keys == (ALL_KEYS if new_authority else {})
