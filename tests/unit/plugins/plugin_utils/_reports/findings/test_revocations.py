# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test revocations in clusters with a port or a proxy that does not check the list."""

from __future__ import annotations

import dataclasses
import shutil
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost, ObservedProxy
from ansible_collections.quorum.etcd.plugins.module_utils._core.version import Version
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import CONVERGE, RESTORE
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.refusals import PlanRefused
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.access import (
    diagnose_open_watches,
    diagnose_proxy_revocations,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.revocations import (
    diagnose_own_proxies,
    diagnose_unchecked_ports,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Update
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.inspection import CaState
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.record import read_revocations
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.revocation import name_shared_cas
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.secured_cluster import NOW, Cluster


@pytest.fixture
def cluster(tmp_path: Path) -> Cluster:
    """Return a cluster with one CA for clients and peers, as kubeadm creates it."""
    created = Cluster(tmp_path)
    created.directory.apply(Update("etcd"), NOW)
    for suffix in ("crt", "key"):
        shutil.copy(tmp_path / f"ca.{suffix}", tmp_path / f"peer-ca.{suffix}")
    created.run()
    return created


def list_codes(cluster: Cluster) -> list[str]:
    return [found.code for found in diagnose_unchecked_ports("etcd", list(cluster.observe().items()))]


def test_a_new_revocation_is_refused_until_a_run_rotates_the_shared_ca(cluster: Cluster) -> None:
    assert not list_codes(cluster)
    cluster.set(revoked_certificates=("01",))
    with pytest.raises(PlanRefused) as refused:
        cluster.plan()
    (refusal,) = refused.value.refusals
    assert refusal.code == "revocation-ineffective"
    assert mentions(refusal.remedy, "etcd_tls_new_authority")
    assert not read_revocations(cluster.directory)
    cluster.run(new_authority=True)
    assert {listed.serial_numbers for listed in cluster.revocation_lists.values()} == {("01",)}
    assert not list_codes(cluster)


def test_a_rotation_that_misses_a_member_allows_no_new_revocation(cluster: Cluster) -> None:
    cluster.run(new_authority=True, absent=["etcd3"])
    cluster.set(revoked_certificates=("01",))
    with pytest.raises(PlanRefused, match="revocation-ineffective"):
        cluster.plan(absent=["etcd3"])
    cluster.run()
    assert not list_codes(cluster)


def test_an_earlier_revocation_blocks_no_run_and_is_reported_until_the_rotation(cluster: Cluster) -> None:
    cluster.set(revoked_certificates=("01",))
    cluster.operation = RESTORE
    cluster.run()
    cluster.operation = CONVERGE
    assert cluster.run() == []
    assert list_codes(cluster) == ["revocation-incomplete"]
    cluster.run(new_authority=True)
    assert not list_codes(cluster)


def test_the_issuer_of_a_client_ca_lets_clients_in_at_the_peer_port() -> None:
    root = certificates.generate_ca("root", NOW)
    intermediate = certificates.cross_sign(root, certificates.generate_ca("intermediate", NOW), NOW)
    assert name_shared_cas([intermediate], [root.certificate])
    assert not name_shared_cas([root.certificate], [intermediate])


@pytest.mark.parametrize(("version", "codes"), [("3.4.45", ["revocation-incomplete"]), ("3.5.37", [])])
def test_a_release_that_ignores_the_list_is_reported(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, version: str, codes: list[str]
) -> None:
    cluster = Cluster(tmp_path, revoked_certificates=("01",))
    cluster.run()
    monkeypatch.setattr(ObservedHost, "version", Version.parse(version))
    assert not list_codes(cluster)
    cluster.environments["etcd2"]["ETCD_LISTEN_CLIENT_HTTP_URLS"] = "https://0.0.0.0:2381"
    assert list_codes(cluster) == codes


@pytest.mark.parametrize(("loaded", "codes"), [((), ["proxy-lacks-revocations"]), (("1",), []), (None, [])])
def test_a_proxy_next_to_a_member_is_left_to_the_users_play(
    tmp_path: Path, loaded: tuple[str, ...] | None, codes: list[str]
) -> None:
    cluster = Cluster(tmp_path, revoked_certificates=("01",))
    cluster.run()
    member = cluster.observe()["etcd1"]
    host = dataclasses.replace(
        member,
        proxy=ObservedProxy("", {"TLS": "on"}, running=True, enabled=True, outdated=False),
        internal=dataclasses.replace(member.internal, revocations_in_proxy=loaded),
    )
    assert not [*diagnose_open_watches([("etcd1", host)]), *diagnose_proxy_revocations({"etcd1": host})]
    assert [found.code for found in diagnose_own_proxies("etcd", [("etcd1", host)], CaState())] == codes


MANY_SERIAL_NUMBERS = tuple(f"ABC{number:03}" for number in range(12))


def test_a_refusal_counts_many_serial_numbers(cluster: Cluster) -> None:
    cluster.set(revoked_certificates=MANY_SERIAL_NUMBERS)
    with pytest.raises(PlanRefused, match="12 certificates") as refused:
        cluster.plan()
    assert "ABC" not in str(refused.value)


def test_findings_count_many_serial_numbers(tmp_path: Path) -> None:
    cluster = Cluster(tmp_path, revoked_certificates=MANY_SERIAL_NUMBERS)
    cluster.run()
    member = cluster.observe()["etcd1"]
    host = dataclasses.replace(
        member,
        proxy=ObservedProxy("", {"TLS": "on"}, running=True, enabled=True, outdated=False),
        internal=dataclasses.replace(member.internal, revocations_in_proxy=()),
    )
    findings = [
        *diagnose_own_proxies("etcd", [("etcd1", host)], CaState()),
        *diagnose_proxy_revocations({"etcd1": dataclasses.replace(host, process=None)}),
    ]
    assert [("12 certificates" in found.reason, "ABC" in found.reason) for found in findings] == [(True, False)] * 2
