# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test how long the certificates of members last, and when a run replaces them."""

from __future__ import annotations

import datetime as dt
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.tls import check_tls
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.certificates import diagnose_expiry
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.foreign_certificates import (
    authority_with,
    rsa_key,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.secured_cluster import NOW, YEAR, Cluster
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec

DAY = dt.timedelta(days=1)
WITHOUT_RESTART: list[set[str]] = [set()]


def remaining_days(cluster: Cluster) -> set[int]:
    """Return the distinct numbers of days for which the members' certificates are still valid."""
    texts = [files[f"{leaf}.crt"] for files in cluster.files.values() for leaf in ("server", "peer")]
    return {
        round((certificates.not_after(certificates.read_certificates(text)[0]) - cluster.now) / DAY) for text in texts
    }


def test_certificates_last_as_long_as_the_ca_and_follow_its_renewal(tmp_path: Path) -> None:
    cluster = Cluster(tmp_path)
    cluster.run()
    assert remaining_days(cluster) == {7300}
    cluster.now = NOW + 9 * YEAR
    assert cluster.run() == []
    cluster.now = NOW + 11 * YEAR
    cluster.run()
    assert remaining_days(cluster) == {7300}
    assert cluster.run() == []


@pytest.mark.parametrize(("before", "after", "days"), [("1095d", "", 7300), ("", "90d", 90), ("1095d", "52w", 364)])
def test_one_run_changes_the_lifetime_without_a_restart_or_a_new_key(
    tmp_path: Path, before: str, after: str, days: int
) -> None:
    cluster = Cluster(tmp_path, tls_member_lifetime=before)
    cluster.run()
    cluster.set(tls_member_lifetime=after)
    assert not cluster.plan().needed.new_keys
    assert cluster.run() == WITHOUT_RESTART
    assert remaining_days(cluster) == {days}
    assert cluster.run() == []


def test_a_run_without_the_ca_key_keeps_shorter_certificates(tmp_path: Path) -> None:
    cluster = Cluster(tmp_path, tls_member_lifetime="1095d")
    cluster.run()
    cluster.set(tls_member_lifetime="")
    (tmp_path / "ca.key").unlink()
    assert cluster.run() == []
    assert mentions(cluster.plan().notes[0], "ca.key")


def test_certificates_from_the_ca_of_an_organization_last_three_years(tmp_path: Path) -> None:
    authority = authority_with(rsa_key())
    renewed = certificates.renew_ca(authority, NOW)
    for name, text in zip(("ca.crt", "ca.key"), certificates.serialize_ca(renewed)):
        (tmp_path / name).write_text(text)
    cluster = Cluster(tmp_path)
    cluster.run()
    assert remaining_days(cluster) == {1095, 7300}, "the peer CA is still the collection's"
    assert cluster.run() == []


@pytest.mark.parametrize("lifetime", ["", "90d"])
def test_certificates_that_end_with_their_ca_are_not_issued_again(tmp_path: Path, lifetime: str) -> None:
    cluster = Cluster(tmp_path, tls_member_lifetime=lifetime)
    cluster.run()
    cluster.directory = Directory("", texts={file.name: file.read_text() for file in tmp_path.glob("*ca.*")})
    cluster.now = NOW + 20 * YEAR - 60 * DAY
    cluster.run()
    assert not list(diagnose_expiry(list(cluster.observe().items())))
    for days in (20, 0.5):
        cluster.now = NOW + 20 * YEAR - days * DAY
        assert cluster.run() == []
    found = next(diagnose_expiry(list(cluster.observe().items())))
    assert found.code == "certificate-expiring"
    assert mentions(found.remedy, "CA")


@pytest.mark.parametrize("value", ["1y", "365", "89d", "7301d", "999999w", "-90d"])
def test_an_unusable_lifetime_is_an_error(value: str) -> None:
    assert [error.subject for error in check_tls(spec(1, tls_member_lifetime=value))] == ["etcd_tls_member_lifetime"]
