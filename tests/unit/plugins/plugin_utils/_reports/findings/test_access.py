# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the findings about open clusters, ineffective TLS settings and releases, and the acceptance of findings."""

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.accounts import ObservedAccessMarker
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    InternalObservations,
    ObservedEndpoint,
    ObservedFiles,
    ObservedHost,
    ObservedObstacle,
    ObservedProcess,
    ObservedProxy,
    ObservedRevocationList,
    Versions,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.access import diagnose_open_watches
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import ControllerFacts, cluster_status
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._reports.status.observed_hosts import (
    RELEASE,
    host,
    status_of,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.builders import blank_host
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

PLAIN, SECURE = "http://192.0.2.1:2379", "https://192.0.2.1:2379"
CA = {"ETCD_TRUSTED_CA_FILE": "/ca.crt"}


def listening(urls: str, auth: bool | None = False, unit: str = "", **environment: str) -> ObservedHost:
    process = ObservedProcess(7, "/opt/etcd/etcd", {"ETCD_LISTEN_CLIENT_URLS": urls, **environment}, 1.0)
    return dataclasses.replace(host(1), process=process, auth_enabled=auth, files=ObservedFiles({}, unit=unit))


def codes(observed: ObservedHost) -> list[str]:
    return [finding.code for finding in status_of({"etcd1": observed}).findings]


def check(observed: ObservedHost) -> None:
    for finding in status_of({"etcd1": observed}).findings:
        raise QuorumError(finding.reason, remedy=finding.remedy)


@pytest.mark.parametrize(
    ("observed", "is_open"),
    [
        (listening(PLAIN), True),
        (listening("http://0.0.0.0:2379"), True),
        (listening(SECURE), True),
        (listening(f"{SECURE},{PLAIN}", unit="", auth=False, **CA), True),
        (listening("http://127.0.0.1:2379", ETCD_LISTEN_CLIENT_HTTP_URLS=PLAIN), True),
        (listening("http://0.0.0.0:2379", unit="--publish=192.0.2.1:2379:2379 --publish=127.0.0.1:2379:2379"), True),
        (listening("http://[::]:2379", unit="--publish=[::1]:2379:2379 --publish=[2001:db8::1]:2380:2380"), False),
        (listening("http://127.0.0.1:2379,http://[::1]:2379,http://localhost:2379,unix://etcd:0"), False),
        (listening(f"{SECURE},http://127.0.0.1:2379", unit="", auth=False, **CA), False),
        (listening(SECURE, ETCD_CLIENT_CERT_AUTH="true"), False),
        (listening(PLAIN, auth=True), False),
    ],
)
def test_a_cluster_is_open_without_certificates_and_authentication(observed: ObservedHost, is_open: bool) -> None:
    assert codes(observed) == ["open-to-anyone"] * is_open


@pytest.mark.parametrize("observed", [listening(PLAIN, auth=None), listening(PLAIN, auth=True, ETCD_ENABLE_V2="true")])
def test_unknown_authentication_is_not_checked(observed: ObservedHost) -> None:
    status = status_of({"etcd1": observed})
    assert not status.findings
    assert status.not_checked[0].subject.startswith("who can write")


def test_remedy_for_an_open_cluster() -> None:
    tried(
        lambda: check(listening(PLAIN)),
        lambda: check(listening(SECURE, unit="", auth=False, **CA)),
        lambda: check(listening(PLAIN, auth=True)),
        mentions=["etcd_tls", "etcd_auth"],
    )


@pytest.mark.parametrize(
    ("settings", "is_open"),
    [
        ({"ETCD_LISTEN_PEER_URLS": "http://192.0.2.1:2380"}, True),
        ({"ETCD_LISTEN_PEER_URLS": "https://192.0.2.1:2380", "ETCD_PEER_AUTO_TLS": "true"}, True),
        ({"ETCD_LISTEN_PEER_URLS": "https://192.0.2.1:2380", "ETCD_PEER_TRUSTED_CA_FILE": "/ca.crt"}, False),
        ({"ETCD_LISTEN_PEER_URLS": "http://127.0.0.1:2380"}, False),
    ],
)
def test_authentication_does_not_protect_the_peer_port(settings: dict[str, str], is_open: bool) -> None:
    assert codes(listening("http://127.0.0.1:2379", True, "", **settings)) == ["open-to-anyone"] * is_open


@pytest.mark.parametrize(("scheme", "needs_stop"), [("https", True), ("http", False)])
def test_only_self_signed_peers_have_to_stop_for_managed_tls(scheme: str, needs_stop: bool) -> None:
    settings = {"ETCD_LISTEN_PEER_URLS": f"{scheme}://192.0.2.1:2380", "ETCD_PEER_AUTO_TLS": "true"}
    findings = status_of({"etcd1": listening(PLAIN, True, "", **settings)}).findings
    (remedy,) = (found.remedy for found in findings if found.code == "open-to-anyone")
    assert ("quorum.etcd.stop" in remedy) is needs_stop


def test_remedy_for_open_watches() -> None:
    def with_marker(*, is_newer: bool) -> ObservedHost:
        internal = InternalObservations(access_marker=ObservedAccessMarker(is_newer_than_process=is_newer))
        return dataclasses.replace(listening(PLAIN, auth=True), internal=internal)

    assert codes(with_marker(is_newer=True)) == ["watches-open"]
    tried(
        lambda: check(with_marker(is_newer=True)),
        lambda: check(with_marker(is_newer=False)),
        mentions=["quorum.etcd.site", "etcd_allow_downtime"],
    )


def with_revocations(revocation_list: ObservedRevocationList | None, *, is_in_use: bool) -> ObservedHost:
    environment = {
        "ETCD_TRUSTED_CA_FILE": "/tls/ca-0123456789ab.crt",
        "ETCD_PEER_TRUSTED_CA_FILE": "/tls/peer-ca-0123456789ab.crt",
        **({"ETCD_CLIENT_CRL_FILE": "/tls/quorum-revoked.crl"} if is_in_use else {}),
    }
    member = listening(SECURE, False, "", **environment)
    return dataclasses.replace(member, internal=InternalObservations(revocation_list=revocation_list))


@pytest.mark.parametrize(
    ("revocation_list", "is_in_use", "accepts"),
    [
        pytest.param(None, False, True, id="missed the first revocation"),
        pytest.param(ObservedRevocationList(("A1",)), True, True, id="missed a further revocation"),
        pytest.param(ObservedRevocationList(("A1", "B2")), False, True, id="not restarted"),
        pytest.param(ObservedRevocationList(("A1", "B2")), True, False, id="current"),
        pytest.param(ObservedRevocationList(is_usable=False), True, False, id="rejects all clients"),
        pytest.param(None, True, False, id="list deleted"),
    ],
)
def test_a_member_that_accepts_a_revoked_certificate_is_reported(
    revocation_list: ObservedRevocationList | None, is_in_use: bool, accepts: bool
) -> None:
    current = with_revocations(ObservedRevocationList(("A1", "B2")), is_in_use=True)
    hosts = [("etcd1", current), ("etcd2", with_revocations(revocation_list, is_in_use=is_in_use))]
    findings = [(found.subject, "B2" in found.reason) for found in diagnose_open_watches(hosts)]
    assert findings == [("etcd2", True)] * accepts


@pytest.mark.parametrize(
    ("settings", "serial_numbers", "accepts"),
    [({"TLS": "on"}, ("A1",), True), ({"TLS": "on"}, ("A1", "B2"), False), ({"kind": "gateway"}, (), False)],
)
def test_a_proxy_that_has_missed_a_revocation_is_reported(
    settings: dict[str, str], serial_numbers: tuple[str, ...], accepts: bool
) -> None:
    member = with_revocations(ObservedRevocationList(("A1", "B2")), is_in_use=True)
    proxy = dataclasses.replace(
        blank_host(4),
        proxy=ObservedProxy("", settings, running=True, enabled=True, outdated=False),
        internal=InternalObservations(revocation_list=ObservedRevocationList(serial_numbers)),
    )
    findings = status_of({"etcd1": member, "etcd4": proxy}).findings
    assert [found.subject for found in findings if found.code == "watches-open"] == ["etcd4"] * accepts


@pytest.mark.parametrize(("loaded", "accepts"), [((), True), (("A1",), True), (("A1", "B2"), False), (None, False)])
def test_a_proxy_that_has_not_loaded_its_list_is_reported(loaded: tuple[str, ...] | None, accepts: bool) -> None:
    installed = ObservedRevocationList(("A1", "B2"))
    proxy = dataclasses.replace(
        blank_host(4),
        proxy=ObservedProxy("", {"TLS": "on"}, running=True, enabled=True, outdated=accepts),
        internal=InternalObservations(revocation_list=installed, revocations_in_proxy=loaded),
    )
    findings = status_of({"etcd1": with_revocations(installed, is_in_use=True), "etcd4": proxy}).findings
    assert [found.subject for found in findings if found.code == "watches-open"] == ["etcd4"] * accepts


def test_remedy_for_tls_settings_without_https() -> None:
    ineffective = listening(PLAIN, auth=True, ETCD_CLIENT_CERT_AUTH="true")
    assert codes(ineffective) == ["tls-setting-ineffective"]
    tried(
        lambda: check(ineffective),
        lambda: check(listening(SECURE, ETCD_CLIENT_CERT_AUTH="true")),
        lambda: check(listening(PLAIN, auth=True, ETCD_CLIENT_CERT_AUTH="false")),
        mentions=["https", "etcd_settings"],
    )


def test_a_step_of_the_change_to_tls_is_no_ineffective_setting() -> None:
    assert codes(listening(PLAIN, auth=True, ETCD_PEER_TRUSTED_CA_FILE="/tls/peer-ca-0123456789ab.crt")) == []


def test_remedy_for_a_release_with_a_serious_bug() -> None:
    def running(version: str) -> ObservedHost:
        return dataclasses.replace(host(1), local=ObservedEndpoint("u", True, versions=Versions(version)))

    (finding,) = status_of({"etcd1": running("3.6.0"), "etcd2": running("3.6.0")}).findings
    assert (finding.code, finding.reason.split()[-1]) == ("release-has-bugs", RELEASE)
    tried(lambda: check(running("3.6.0")), lambda: check(running(RELEASE)), mentions=["etcd_version"])


@pytest.mark.parametrize(
    ("accepting", "reported"),
    [
        ([], [("open-to-anyone", "etcd"), ("start-blocked", "etcd1"), ("start-blocked", "etcd2")]),
        (["etcd1"], [("open-to-anyone", "etcd"), ("start-blocked", "etcd2")]),
        (["etcd1", "etcd2"], []),
    ],
)
def test_a_host_accepts_only_its_own_findings(accepting: list[str], reported: list[tuple[str, str]]) -> None:
    obstacles = (ObservedObstacle("a key is missing", "Restore the key."),)
    members = {"etcd1": listening(PLAIN), "etcd2": host(2)}
    observed = {name: dataclasses.replace(member, obstacles=obstacles) for name, member in members.items()}
    controller = ControllerFacts(dict.fromkeys(accepting, ("open-to-anyone", "start-blocked")))
    status = cluster_status("etcd", observed, {}, {name: name for name in observed}, controller=controller)
    assert [(finding.code, finding.subject) for finding in status.findings] == reported
    assert len(status.accepted_findings) == 3 - len(reported)


def test_remedy_for_an_open_discovery_service() -> None:
    def check_service(observed: ObservedHost, *accepted: str) -> None:
        controller = ControllerFacts({"etcd1": accepted}, is_discovery_service=True)
        status = cluster_status("registry", {"etcd1": observed}, {}, {"etcd1": "etcd1"}, controller=controller)
        for finding in status.findings:
            raise QuorumError(finding.reason, remedy=finding.remedy)

    tried(
        lambda: check_service(listening(PLAIN)),
        lambda: check_service(listening(PLAIN), "open-to-anyone"),
        lambda: check_service(dataclasses.replace(listening(PLAIN), process=None, local=None)),
        mentions=["etcd_accepted_findings", "quorum.etcd.destroy"],
    )
