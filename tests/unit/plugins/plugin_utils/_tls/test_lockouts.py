# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a change of TLS settings locks no client out, unless the user consents."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedCertificate,
    ObservedFiles,
    ObservedHost,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.tls import next_change
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.refusals import PlanRefused
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.prepare_tls import PreparedTls, prepare_tls
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.secure import with_connections
from ansible_collections.quorum.etcd.tests.unit.plugins.action import planning
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._run.host_plans import plan_turns
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls import own_certificates
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.builders import NOW, blank_host, ca_texts
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils.catalog import refusal_cases
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec

Values = dict[str, t.Any]

ALLOWED = "client-cert-allowed-hostname"
OWN = own_certificates.SETTINGS
PEER_FILES = {
    "peer-cert-file": "/pki/peer.crt",
    "peer-key-file": "/pki/peer.key",
    "peer-trusted-ca-file": "/pki/ca.crt",
}
BLOCKING_SETTINGS: list[Values] = [{"peer-trusted-ca-file": "/pki/ca.crt"}, {ALLOWED: "shop.example.com"}]
KEPT_SETTINGS: list[Values] = [
    {"client-cert-auth": False},
    {"client-cert-auth": None},
    {"peer-client-cert-auth": False},
    {"trusted-ca-file": "/pki/ca.crt"},
    {"trusted-ca-file": None},
    {"cipher-suites": "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"},
    {ALLOWED: "shop.example.com,localhost"},
]
HARMFUL_SETTINGS = [*BLOCKING_SETTINGS, *KEPT_SETTINGS]


def open_directory(_path: str) -> Directory:
    return Directory("/pki", texts=ca_texts())


def member(*, is_running: bool = True, **variables: t.Any) -> ObservedHost:
    """Return a host whose member was configured with these variables."""
    change = next_change([spec(1, tls=variables.get("tls", ""))], {"etcd1": blank_host()})
    (connected,) = with_connections([spec(1, **variables)], change, open_directory("").trusts() or {})
    environment = desired_member(connected).environment
    host = planning.observe(planning.world(formed=True))["etcd1"]
    assert host.process is not None
    process = dataclasses.replace(host.process, environment=environment) if is_running else None
    files = ObservedFiles(environment=environment)
    return dataclasses.replace(host, process=process, local=host.local if is_running else None, files=files)


def with_managed_ca_file(host: ObservedHost) -> ObservedHost:
    ca_file = ObservedCertificate("/etc/etcd/tls/ca-0123456789ab.crt", ca_texts()["ca.crt"])
    return dataclasses.replace(host, certificates=(ca_file,))


def cluster_of(*hosts: ObservedHost, **variables: t.Any) -> Cluster:
    specs = tuple(spec(number, **{"python_client": "package", **variables}) for number in range(1, len(hosts) + 1))
    return Cluster("etcd", specs, {own.host: host for own, host in zip(specs, hosts)}, (), ())


def prepare(cluster: Cluster) -> PreparedTls:
    return prepare_tls(cluster, open_directory("/pki"), NOW)


def assert_refused(cluster: Cluster, setting: str) -> None:
    with pytest.raises(InvalidInput) as caught:
        plan_turns(cluster, open_directory("/pki"), NOW)
    (refusal,) = caught.value.details["refusals"]
    assert setting in refusal["reason"]


# --- settings that the collection cannot accept ---


@pytest.mark.parametrize("is_running", [True, False], ids=["running", "stopped"])
@pytest.mark.parametrize("tls", ["", "true"])
@pytest.mark.parametrize("settings", HARMFUL_SETTINGS, ids=str)
def test_a_new_harmful_setting_is_refused(settings: Values, tls: str, is_running: bool) -> None:
    assert_refused(cluster_of(member(is_running=is_running), tls=tls, settings=settings), *settings)


@pytest.mark.parametrize("is_running", [True, False], ids=["running", "stopped"])
@pytest.mark.parametrize("tls", ["", "true"])
@pytest.mark.parametrize("settings", KEPT_SETTINGS, ids=str)
def test_a_member_keeps_its_harmful_setting(settings: Values, tls: str, is_running: bool) -> None:
    kept = prepare(cluster_of(member(is_running=is_running, settings=settings), tls=tls, settings=settings))
    assert kept.cluster.specs[0].settings == settings


@pytest.mark.parametrize("tls", ["", "true"])
@pytest.mark.parametrize("settings", HARMFUL_SETTINGS, ids=str)
def test_a_new_cluster_gets_no_harmful_setting(settings: Values, tls: str) -> None:
    assert_refused(cluster_of(blank_host(), tls=tls, settings=settings), *settings)


@pytest.mark.parametrize("names", [["peer-trusted-ca-file"], ["peer-trusted-ca-file", "trusted-ca-file"]], ids=str)
def test_a_member_with_its_own_peer_ca_file_does_not_lose_tls(names: list[str]) -> None:
    """Version 1.6.0 gave a running member this setting if ``etcd_tls`` was not set."""
    settings = dict.fromkeys(names, "/pki/ca.crt")
    existing = with_managed_ca_file(member(settings=settings))
    assert_refused(cluster_of(existing, settings=settings), "peer-trusted-ca-file")
    repaired = prepare(cluster_of(existing)).change
    assert (repaired.mode, repaired.peers, repaired.files) == ("true", "https", True)


def test_own_certificates_at_the_paths_of_the_collection_stay_unmanaged() -> None:
    settings = {**OWN, "cert-file": "/etc/etcd/tls/server.crt", "peer-cert-file": "/etc/etcd/tls/peer.crt"}
    cluster = cluster_of(with_managed_ca_file(member(tls="false", settings=settings)), settings=settings)
    assert not next_change(cluster.specs, cluster.observed).files


def test_a_kept_setting_admits_no_other_setting_or_value() -> None:
    settings = {"trusted-ca-file": "/pki/ca.crt"}
    existing = member(settings=settings)
    assert_refused(cluster_of(existing, settings={**settings, "client-cert-auth": False}), "client-cert-auth")
    assert_refused(cluster_of(existing, settings={"trusted-ca-file": "/pki/other.crt"}), "trusted-ca-file")


def test_a_joining_member_gets_the_settings_that_the_cluster_has() -> None:
    settings = {"client-cert-auth": False}
    prepared = prepare(cluster_of(member(settings=settings), blank_host(2), settings=settings))
    assert prepared.cluster.specs[1].settings == settings


def test_a_setting_of_a_cluster_without_tls_is_not_carried_into_managed_tls() -> None:
    settings = {"client-cert-auth": False}
    existing = member(tls="false", settings=settings)
    assert_refused(cluster_of(existing, tls="optional", settings=settings), "client-cert-auth")


def test_a_setting_without_effect_is_refused_for_a_running_cluster() -> None:
    assert_refused(cluster_of(member(tls="false"), settings={"client-cert-auth": True}), "client-cert-auth")


def test_a_running_cluster_may_load_certificates_before_its_peers_use_them() -> None:
    assert prepare(cluster_of(member(tls="false"), settings=PEER_FILES)).cluster.specs[0].settings == PEER_FILES


@pytest.mark.parametrize("is_required", [True, False])
def test_certificate_authentication_does_not_keep_tls_from_going_off(is_required: bool) -> None:
    settings = {"client-cert-auth": is_required}
    assert (
        prepare(cluster_of(member(tls="optional"), tls="false", settings=settings)).cluster.specs[0].settings
        == settings
    )


@pytest.mark.parametrize("recovery", [{"operation": RESTORE}, {"round": 1}], ids=str)
@pytest.mark.parametrize("settings", HARMFUL_SETTINGS, ids=str)
def test_a_restore_continues_without_a_new_harmful_setting(settings: Values, recovery: Values) -> None:
    cluster = cluster_of(member(is_running=False), tls="true", settings={**settings, "log-level": "warn"})
    prepared = prepare(cluster._replace(**recovery))
    assert prepared.cluster.specs[0].settings == {"log-level": "warn"}
    assert len(prepared.notes) == ("operation" in recovery)


@pytest.mark.parametrize("settings", HARMFUL_SETTINGS, ids=str)
def test_a_restore_on_empty_hosts_keeps_only_settings_that_the_original_may_have_had(settings: Values) -> None:
    cluster = cluster_of(blank_host(), tls="true", settings=settings)._replace(operation=RESTORE)
    assert prepare(cluster).cluster.specs[0].settings == (settings if settings in KEPT_SETTINGS else {})


# --- allowed names of clients ---


@pytest.mark.parametrize("names", ["shop,localhost", "shop,operator", "10.0.0.1,operator"])
def test_allowed_names_must_admit_all_members_and_the_operator(names: str) -> None:
    assert_refused(cluster_of(member(), blank_host(2), settings={ALLOWED: names}), ALLOWED)


@pytest.mark.parametrize("names", ["shop,localhost,operator", ["OPERATOR", "10.0.0.1"], "operator,kv.example.com"])
def test_allowed_names_that_admit_our_certificates_are_accepted(names: object) -> None:
    assert not prepare(cluster_of(member(), settings={ALLOWED: names}, tls_names=("*.example.com",))).faults


@pytest.mark.parametrize(
    ("tls", "family", "needs_variable"),
    [("true", "Debian", True), ("optional", "Debian", False), ("true", "Suse", False)],
)
def test_allowed_names_need_the_grpc_client(tls: str, family: str, needs_variable: bool) -> None:
    host = dataclasses.replace(blank_host(), system=dataclasses.replace(blank_host().system, os_family=family))
    cluster = cluster_of(host, tls=tls, settings={ALLOWED: "localhost,operator"}, python_client="")
    if needs_variable:
        assert_refused(cluster, ALLOWED)
    else:
        assert not prepare(cluster).faults


def test_a_new_certificate_of_the_user_is_compared_with_the_present_allowed_names() -> None:
    settings = {**OWN, ALLOWED: "shop.example.com"}
    existing = member(tls="false", settings={**settings, "cert-file": "/pki/previous.crt"})
    files = own_certificates.observed(own_certificates.signed()).certificates
    cluster = cluster_of(dataclasses.replace(existing, certificates=files), settings=settings)
    with pytest.raises(InvalidInput, match=ALLOWED):
        prepare_tls(cluster, open_directory("/pki"), own_certificates.NOW)


# --- clients without TLS ---

HTTPS, HTTP, LOCAL_HTTP = "https://10.0.0.1:2379", "http://10.0.0.1:2379", "http://127.0.0.1:2379"


def listening(*urls: str) -> Values:
    """Return the settings of a member with the user's certificates."""
    return {**OWN, "listen-client-urls": list(urls)}


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ({"tls": "false", "settings": listening(HTTPS, LOCAL_HTTP)}, {"tls": "true"}),
        ({"tls": "false", "settings": listening(HTTPS, "unix://etcd.sock:0")}, {"tls": "true"}),
        (
            {"tls": "false", "settings": {**listening(HTTPS, HTTP), "advertise-client-urls": [HTTPS, HTTP]}},
            {"tls": "true"},
        ),
        ({"settings": {"listen-client-urls": [HTTPS, LOCAL_HTTP]}}, {}),
        ({"tls": "false", "settings": listening(HTTPS, LOCAL_HTTP)}, {"settings": listening(HTTPS)}),
        ({"tls": "false"}, {"settings": listening(HTTPS, LOCAL_HTTP)}),
    ],
)
def test_closing_a_plain_listener_needs_consent(before: Values, after: Values) -> None:
    with pytest.raises(PlanRefused) as caught:
        prepare(cluster_of(member(**before), **after))
    assert set(refusal_cases(caught.value)) == {"clients-would-be-cut-off/listener"}
    assert prepare(cluster_of(member(**before), **after, allow_downtime=True)).cluster.specs[0].settings == after.get(
        "settings", {}
    )


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ({"tls": "optional"}, {"tls": "true"}),
        ({"tls": "false"}, {"tls": "optional"}),
        ({"tls": "false"}, {"listen_address": "0.0.0.0", "client_port": 3379}),
        ({"tls": "false", "settings": listening(HTTPS, LOCAL_HTTP)}, {"settings": listening(HTTPS, LOCAL_HTTP)}),
        ({"tls": "false", "settings": listening(HTTPS, LOCAL_HTTP)}, {"tls": "optional"}),
        ({"settings": {"listen-client-urls": [HTTPS, LOCAL_HTTP]}},) * 2,
        ({"tls": "false", "settings": listening(HTTPS, LOCAL_HTTP), "is_running": False}, {"tls": "true"}),
    ],
)
def test_other_changes_of_listeners_need_no_consent(before: Values, after: Values) -> None:
    assert prepare(cluster_of(member(**before), **after)).cluster.specs[0].settings == after.get("settings", {})
