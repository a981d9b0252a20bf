# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that neither a restore nor a replaced ``etcd_settings`` turns TLS off."""

from __future__ import annotations

import dataclasses
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import Trace
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedData, ObservedHost
from ansible_collections.quorum.etcd.plugins.module_utils._instance.backups import summarize_backups
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups.restore_source import find_source
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.settings.settings import environment
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.tls import NONE, TLS, next_change
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE, Source
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.protection import find_tls_losses
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.plan_run import plan_run
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.own_directory import with_tls_mode_of_restore
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.prepare_tls import check_tls_mode_of_restore
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import HOSTS, observe, run_in_check_mode, world
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._backups.described_snapshot import write_snapshot
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.builders import blank_host, ca_texts
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec

Values = dict[str, t.Any]

HARDENED = {"settings": {"client-cert-auth": True}}
LOOPBACK = {"address": "127.0.0.1"}
REFUSED = "tls-mode-unknown"
SECURE_CLIENTS = {"listen-client-urls": "https://0.0.0.0:2379"}
OWN_TLS = {**SECURE_CLIENTS, "cert-file": "/own.crt", "key-file": "/own.key"}


# --- restores ---


def choose_mode(
    variables: Values, *, has_peer_tls: bool = False, has_cas: bool = False, host: ObservedHost | None = None
) -> str:
    """Return the TLS mode of a restore, or the code of its refusal."""
    source = Source("controller", has_peer_tls=has_peer_tls)
    observed = {"etcd1": host or blank_host()}
    cluster = Cluster("etcd", (spec(1, **variables),), observed, (), (), operation=RESTORE, source=source)
    directory = Directory("/missing/pki", texts=ca_texts() if has_cas else None)
    cluster = with_tls_mode_of_restore(cluster, lambda _path: directory)
    codes = (refusal.code for refusal in check_tls_mode_of_restore(cluster))
    return next(codes, None) or next_change(cluster.specs, cluster.observed).mode


@pytest.mark.parametrize(
    ("variables", "without_evidence"),
    [
        ({}, TLS),
        ({"settings": {"auto-tls": False}}, TLS),
        ({"settings": {"client-cert-auth": True, **SECURE_CLIENTS}}, TLS),
        (HARDENED, REFUSED),
        ({"settings": {"peer-client-cert-auth": True}}, REFUSED),
        ({"settings": {"client-crl-file": "/revoked.crl"}}, REFUSED),
        (LOOPBACK, NONE),
        ({**LOOPBACK, "listen_address": "0.0.0.0"}, REFUSED),
    ],
    ids=str,
)
def test_the_snapshot_or_a_ca_directory_keeps_tls(variables: Values, without_evidence: str) -> None:
    assert choose_mode(variables, has_peer_tls=True) == TLS
    assert choose_mode(variables, has_cas=True) == TLS
    assert choose_mode(variables) == without_evidence


@pytest.mark.parametrize("had_tls", [True, False])
@pytest.mark.parametrize(
    ("variables", "mode"),
    [
        ({**HARDENED, "tls": "true"}, TLS),
        ({**HARDENED, "tls": "false"}, NONE),
        ({"settings": OWN_TLS}, NONE),
        ({"settings": {"listen-client-urls": "http://0.0.0.0:2379"}}, NONE),
    ],
    ids=str,
)
def test_the_variables_decide_before_the_backup(variables: Values, mode: str, had_tls: bool) -> None:
    assert choose_mode(variables, has_peer_tls=had_tls, has_cas=had_tls) == mode


def test_the_configuration_of_the_hosts_decides_before_the_backup() -> None:
    assert choose_mode(HARDENED, has_peer_tls=True, has_cas=True, host=Scene().observed["etcd1"]) == NONE


@pytest.mark.parametrize(
    ("variables", "scheme", "mode"), [(HARDENED, "https", TLS), (HARDENED, "http", REFUSED), ({}, "http", TLS)]
)
def test_data_without_a_configuration_never_turns_tls_off(variables: Values, scheme: str, mode: str) -> None:
    data = ObservedData("/var/lib/etcd", "", "initialised", peer_urls={"1": (f"{scheme}://10.0.0.1:2380",)})
    assert choose_mode(variables, host=dataclasses.replace(blank_host(), data=data)) == mode


@pytest.mark.parametrize("place", ["path", "controller", "host"])
@pytest.mark.parametrize("scheme", ["https", "http", ""])
def test_the_source_shows_the_scheme_in_the_description(tmp_path: Path, place: str, scheme: str) -> None:
    path, host = write_snapshot(tmp_path, scheme), dataclasses.replace(blank_host(), clock=2.0)
    if place == "host":
        backups = summarize_backups(str(tmp_path), "etcd", Trace(Identity()), verifies=False, moment=None)
        host = dataclasses.replace(host, backup=backups.own)
    directories = [str(tmp_path)] if place == "controller" else []
    source = find_source(
        path if place == "path" else "latest", "etcd", {"etcd1": host}, directories, Identity(("abc",))
    )
    assert source.kind
    assert source.has_peer_tls == (scheme == "https")


# --- your own certificates ---


def observe_with_own_tls(*, is_stopped: bool = False) -> dict[str, ObservedHost]:
    """Observe a cluster that has its own certificates only for clients, so that no check of peer TLS protects it."""
    observed = observe(world(formed=True))
    for name, host in observed.items():
        assert host.process is not None
        settings = {**host.running, **environment(OWN_TLS)}
        files = dataclasses.replace(host.files, environment=settings)
        process = None if is_stopped else dataclasses.replace(host.process, environment=settings)
        observed[name] = dataclasses.replace(
            host, files=files, process=process, local=None if is_stopped else host.local
        )
    return observed


@pytest.mark.parametrize("situation", ["running", "stopped", "restore"])
def test_only_etcd_tls_turns_your_own_tls_off(tmp_path: Path, situation: str) -> None:
    observed = observe_with_own_tls(is_stopped=situation == "stopped")
    variables: Values = {"settings": {"log-level": "warn"}, "allow_downtime": True}
    if situation == "restore":
        variables.update(restore=write_snapshot(tmp_path, "http"), allow_data_loss=True)

    def plan(tls: str) -> Values:
        run = run_in_check_mode(observed, {**variables, "tls": tls})
        return plan_run(run._replace(operation=RESTORE) if situation == "restore" else run, None, ["read_users"])

    (refusal,) = plan("")["hosts"]["etcd1"]["refusals"]
    assert (refusal["code"], refusal["subject"]) == ("tls-would-go-off", ", ".join(HOSTS))
    assert "etcd_tls=false" in refusal["remedy"]
    assert "tls-off" in {change["code"] for change in plan("false")["changes"]}


def list_losses(scene: Scene) -> dict[str, list[str]]:
    losses = find_tls_losses(scene.plan(), scene.desired, scene.observed)
    return {side.name: hosts for side, hosts in losses.items()}


@pytest.mark.parametrize(
    ("urls", "losses"),
    [
        ("https://0.0.0.0:2379", {}),
        ("https://0.0.0.0:2379,http://127.0.0.1:12379", {}),
        ("https://0.0.0.0:2379,http://0.0.0.0:12379", {"clients": ["etcd4"]}),
        ("http://0.0.0.0:2379", {"clients": ["etcd4"]}),
    ],
)
def test_a_new_member_must_have_the_tls_of_the_other_members(urls: str, losses: dict[str, list[str]]) -> None:
    secure = environment(SECURE_CLIENTS)
    scene = Scene().more(4).run_with(secure, 1, 2, 3).set_desired(0, settings=secure)
    assert list_losses(scene.set_desired(4, settings={"ETCD_LISTEN_CLIENT_URLS": urls})) == losses


def test_a_member_that_leaves_needs_no_tls_settings() -> None:
    scene = Scene().run_with(environment(SECURE_CLIENTS), 3)
    assert find_tls_losses(scene.plan(remove=("etcd3",)), scene.desired, scene.observed) == {}
