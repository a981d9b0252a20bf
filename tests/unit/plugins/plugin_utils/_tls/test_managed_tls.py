# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that settings that ask for protection never turn managed TLS off, and never change an existing cluster."""

from __future__ import annotations

import dataclasses
import random
import typing as t
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import FenceRecord, ObservedFence
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings.settings import environment
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE, PlanOptions, RemovalTargets
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.refusals import PlanRefused
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.decide import _SecuredPlan
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.plan_run import plan_run
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import prepare_tls
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.secure import plan_cluster_tls
from ansible_collections.quorum.etcd.tests.unit.plugins.action import planning as plans
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._run.host_plans import plan_turns
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.builders import NOW, blank_host, ca_texts
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import World, make_desired, run
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec

Values = dict[str, t.Any]

HARDENING = {"client-cert-auth": True, "peer-client-cert-auth": "true"}
HTTPS_URLS = {
    "listen-client-urls": ["https://0.0.0.0:2379"],
    "advertise-client-urls": "https://kv.example.com:2379",
    "listen-peer-urls": ["https://0.0.0.0:2380"],
}
OWN_CERTIFICATE = {"cert-file": "/own.crt", "key-file": "/own.key"}
AGREEING = [HARDENING, HTTPS_URLS, {"client-crl-file": "/revoked.crl"}, {"peer-crl-file": "/revoked.crl"}]


def empty_cluster(**variables: t.Any) -> Cluster:
    return Cluster("etcd", (spec(1, **variables),), {"etcd1": blank_host()}, (), ())


def plan(cluster: Cluster) -> _SecuredPlan:
    return plan_turns(cluster, Directory("/pki", texts=ca_texts()), NOW)


@pytest.mark.parametrize("tls", ["", "true"])
@pytest.mark.parametrize("settings", AGREEING)
def test_a_new_cluster_keeps_managed_tls_with_settings_that_agree(tls: str, settings: Values) -> None:
    planned = plan(empty_cluster(tls=tls, settings=settings))
    (member,) = planned.desired
    assert {url.partition(":")[0] for url in (*member.client_urls, *member.peer_urls)} == {"https"}
    assert member.environment["ETCD_CLIENT_CERT_AUTH"] == "true"
    assert member.environment["ETCD_CERT_FILE"] == "/etc/etcd/tls/server.crt"


def test_the_certificate_covers_an_advertised_name() -> None:
    assert "kv.example.com" in plan(empty_cluster(settings=HTTPS_URLS)).secured.needed.names["etcd1"].signed


@pytest.mark.parametrize(
    "variables",
    [
        {"tls": "false"},
        {"address": "127.0.0.1"},
        {"tls": "false", "settings": {"client-cert-auth": False, "auto-tls": False}},
    ],
)
def test_the_user_can_turn_managed_tls_off(variables: Values) -> None:
    planned = plan(empty_cluster(**variables))
    assert planned.plan.kind == "bootstrap"
    assert not planned.secured.specs[0].connections.files


@pytest.mark.parametrize(
    "settings",
    [
        {"listen-client-urls": "http://0.0.0.0:2379"},
        {"listen-peer-urls": ["http://0.0.0.0:2380"]},
        {"auto-tls": True},
        {**OWN_CERTIFICATE, "client-cert-auth": True, "listen-client-urls": "https://0.0.0.0:2379"},
    ],
)
def test_a_setting_alone_does_not_open_the_peer_port(settings: Values) -> None:
    with pytest.raises(PlanRefused, match="peer-port-open"):
        plan(empty_cluster(settings=settings))
    assert not plan(empty_cluster(settings=settings, tls="false")).secured.specs[0].connections.files


@pytest.mark.parametrize(
    ("variables", "setting"),
    [
        ({"tls": "false", "settings": {"client-cert-auth": True}}, "client-cert-auth"),
        ({"address": "127.0.0.1", "settings": {"peer-client-cert-auth": True}}, "peer-client-cert-auth"),
        ({"settings": {"client-crl-file": "/a", "listen-client-urls": "http://0.0.0.0:2379"}}, "client-crl-file"),
        ({"settings": OWN_CERTIFICATE}, "cert-file"),
        ({"settings": {"trusted-ca-file": "/ca.crt"}}, "trusted-ca-file"),
        ({"settings": {"peer-trusted-ca-file": "/ca.crt"}}, "peer-trusted-ca-file"),
        ({"settings": {"client-cert-auth": False}}, "client-cert-auth"),
    ],
)
def test_a_new_cluster_is_refused_if_a_setting_cannot_take_effect(variables: Values, setting: str) -> None:
    with pytest.raises(InvalidInput) as caught:
        plan(empty_cluster(**variables))
    (refusal,) = caught.value.details["refusals"]
    assert refusal["code"] == "variable-invalid"
    assert setting in refusal["reason"]


@pytest.mark.parametrize("members", [3, 2], ids=["running", "join"])
@pytest.mark.parametrize("settings", [HARDENING, {"client-crl-file": "/revoked.crl"}])
def test_an_existing_cluster_stays_without_tls_and_gets_a_warning(members: int, settings: Values) -> None:
    world = World(3, random.Random(3))
    existing = [make_desired(number) for number in range(1, members + 1)]
    existing = [dataclasses.replace(own, environment={**own.environment, **environment(settings)}) for own in existing]
    run(world, existing, PlanOptions("etcd"))
    variables = {host: {"tls": "", "settings": settings} for host in plans.HOSTS}
    known = {**plans.variables(plans.hostvars(plans.observe(world), **variables)), "playbook_dir": "/missing"}
    run_of_cluster = plans.run_of(plans.HOSTS, {**known, "groups": {"all": plans.HOSTS}}, check_mode=True)
    run_of_cluster = run_of_cluster._replace(open_directory=lambda _host, path: Directory(path))
    result = plan_run(run_of_cluster, None)
    assert result["client_urls"] == {f"etcd{number}": [f"http://10.0.0.{number}:2379"] for number in (1, 2, 3)}
    assert all(any(name in warning for warning in result["warnings"]) for name in settings)


def test_a_cluster_with_such_settings_can_enable_tls() -> None:
    planned = plan(empty_cluster(tls="optional", settings=HARDENING))
    assert planned.secured.specs[0].connections.clients == ("http", "https")


@pytest.mark.parametrize(
    ("fencing", "unfenced", "keeps_ca"),
    [(True, (), True), (True, ("10.9.0.1:2380",), False), (None, (), False), (False, (), False)],
)
def test_only_strictly_fenced_left_behind_members_hold_up_a_ca_rotation(
    fencing: bool | None, unfenced: tuple[str, ...], keeps_ca: bool
) -> None:
    fence = ObservedFence(FenceRecord({"lost": "https://10.9.0.1:2380"}, unfenced=unfenced))
    observed = {"etcd1": dataclasses.replace(blank_host(), fence=fence)}
    with mock.patch.object(prepare_tls, "plan_cluster_tls", wraps=plan_cluster_tls) as plan_tls:
        plan(empty_cluster(fencing=fencing)._replace(observed=observed))
    assert plan_tls.call_args.kwargs["has_left_behind_members"] == keeps_ca


@pytest.mark.parametrize(
    ("run", "keeps_ca"),
    [({}, False), ({"operation": RESTORE}, True), ({"round": 1, "targets": RemovalTargets(is_final=True)}, True)],
    ids=["site", "restore", "after a restore"],
)
def test_a_restore_keeps_the_ca_of_the_left_behind_members_that_it_names(run: dict[str, t.Any], keeps_ca: bool) -> None:
    fence = ObservedFence(FenceRecord({"lost": "https://10.9.0.1:2380"}))
    observed = {"etcd1": dataclasses.replace(blank_host(), fence=fence)}
    cluster = empty_cluster(fencing=True, remove=("lost",))._replace(observed=observed, **run)
    assert prepare_tls._has_fenced_left_behind_members(cluster) == keeps_ca
