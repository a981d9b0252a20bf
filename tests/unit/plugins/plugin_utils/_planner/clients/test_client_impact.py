# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.clients import ObservedClient, ObservedClients
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.clients.client_impact import (
    Circumstances,
    warn_of_affected_clients,
    warn_of_changed_users,
    warn_of_dead_urls,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.clients.connected import name_no_addresses
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import (
    DESTROY,
    RESTORE,
    SWITCHOVER,
    Plan,
    Step,
    Turn,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import (
    DestroyOptions,
    RestoreOptions,
    StepOptions,
    SwitchoverOptions,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.clients import summarize_clients
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene

LISTEN = "ETCD_LISTEN_CLIENT_URLS"
PLAIN = {LISTEN: "http://10.0.0.1:2379,http://127.0.0.1:2379"}
TLS = {LISTEN: "https://10.0.0.1:2379,https://127.0.0.1:2379"}
JWT = {**PLAIN, "ETCD_AUTH_TOKEN": "jwt,sign-method=RS256"}
LOCAL = ObservedClient("127.0.0.1", "127.0.0.1", 2379, local=True, unit="api.service")
REMOTE = ObservedClient("10.9.0.1", "10.0.0.1", 2379, connections=3)
BOTH = "Connected clients: api.service on etcd1; 10.9.0.1."
RESTART = Step("etcd1", "restart", "")


def make_scene(settings: t.Mapping[str, str], *incoming: ObservedClient) -> Scene:
    """Return a cluster whose first member runs with settings, and has clients."""
    scene = Scene()
    for number in (1, 2, 3):
        scene.change(number, "system", addresses=(f"10.0.0.{number}",)).change(number, clients=ObservedClients())
    return scene.change(1, "process", environment=dict(settings)).change(1, clients=ObservedClients(incoming))


def warn(scene: Scene, step: Step = RESTART, kind: str = "converge", **circumstances: t.Any) -> list[str]:
    plan = Plan("etcd", kind, (Turn((step,), ""),))
    return warn_of_affected_clients(plan, scene.desired, scene.observed, Circumstances(**circumstances))


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        (PLAIN, {LISTEN: "http://10.0.0.1:2479,http://127.0.0.1:2479"}, f"is closed. {BOTH} They need http://"),
        (PLAIN, {LISTEN: "http://10.0.0.1:2379"}, "is closed. Connected clients: api.service on etcd1. They"),
        (PLAIN, {LISTEN: "http://10.0.0.7:2379,http://localhost:2379"}, "is closed. Connected clients: 10.9.0.1."),
        (PLAIN, TLS, f"without TLS are no longer accepted. {BOTH}"),
        (TLS, PLAIN, f"with TLS are no longer accepted. {BOTH}"),
        (TLS, {**TLS, "ETCD_TRUSTED_CA_FILE": "/ca.crt"}, f"becomes mandatory. {BOTH}"),
    ],
)
def test_a_change_of_the_listeners(before: dict[str, str], after: dict[str, str], expected: str) -> None:
    (warning,) = warn(make_scene(before, LOCAL, REMOTE).set_desired(1, settings=after))
    assert expected in warning
    assert warn(make_scene(before).set_desired(1, settings=after)) == [], "without clients"


@pytest.mark.parametrize("urls", [PLAIN[LISTEN], "http://0.0.0.0:2379", f"{PLAIN[LISTEN]},{TLS[LISTEN]}"])
def test_a_restart_that_keeps_all_listeners_is_no_reason_to_warn(urls: str) -> None:
    assert warn(make_scene(PLAIN, LOCAL, REMOTE).set_desired(1, settings={LISTEN: urls})) == []


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [(PLAIN, PLAIN, ["a member forgets"]), (PLAIN, JWT, ["auth-token chang"]), (JWT, JWT, [])],
)
def test_tokens(before: dict[str, str], after: dict[str, str], expected: list[str]) -> None:
    scene = make_scene(before, LOCAL).set_desired(1, settings=after)
    assert [warning[:16] for warning in warn(scene, has_users=True)] == expected
    assert warn(scene) == []


def test_a_change_of_users_affects_only_jwts() -> None:
    def warn_of_users(settings: dict[str, str], *, enables: bool = False) -> str:
        observed = make_scene(settings, LOCAL, REMOTE).observed
        return "".join(warn_of_changed_users(observed, name_no_addresses, enables_authentication=enables))

    assert f"invalidates every JWT. {BOTH}" in warn_of_users(JWT)
    assert f"Authentication is enabled. {BOTH}" in warn_of_users(PLAIN, enables=True)
    assert warn_of_users(PLAIN) == ""


@pytest.mark.parametrize(
    ("kind", "options"),
    [(DESTROY, DestroyOptions()), (RESTORE, RestoreOptions()), (SWITCHOVER, SwitchoverOptions(("b",), ("a",)))],
)
def test_an_operation_on_the_cluster_affects_the_clients_of_every_member(kind: str, options: StepOptions) -> None:
    (warning,) = warn(make_scene(PLAIN, LOCAL, REMOTE), Step("etcd2", kind, "", options=options), kind)
    assert BOTH in warning


def test_a_new_ca_and_a_dropped_ca() -> None:
    scene = make_scene(TLS, LOCAL, REMOTE).set_desired(1, settings=TLS)
    assert "they need /pki/ca.crt" in warn(scene, new_ca_path="/pki/ca.crt")[0]
    assert f"stop trusting the CA old. {BOTH}" in warn(scene, dropped_ca="old")[0]


def test_a_removed_member_names_the_remaining_urls_and_the_units_that_stay_stopped() -> None:
    scene = make_scene(PLAIN, REMOTE).change(1, "clients", dependents=("api.service",))
    clients, units = warn(scene, Step("etcd1", "remove", "", decommission=True))
    assert clients.endswith("They need http://10.0.0.2:2379, http://10.0.0.3:2379")
    assert units.endswith("api.service on etcd1. They stay stopped")


@pytest.mark.parametrize(
    ("url", "is_dead"),
    [
        ("http://10.0.0.1:2379", True),
        ("http://localhost:2379", True),
        ("http://localhost:32769", False),
        ("http://192.0.2.1:2379", False),
    ],
)
def test_an_advertised_url_without_a_listener(url: str, is_dead: bool) -> None:
    scene = make_scene(PLAIN).set_desired(1, client_urls=(url,), settings={LISTEN: "http://127.0.0.1:32769"})
    assert len(list(warn_of_dead_urls(scene.desired[:1], scene.observed))) == is_dead


def summarize(scene: Scene, absent: t.Sequence[str] = ()) -> str:
    return summarize_clients(scene.observed, absent, lambda _addresses: {"10.9.0.1": "shop"})


def test_a_connection_from_another_members_host_is_named_by_its_process() -> None:
    incoming = ObservedClient("10.0.0.2", "10.0.0.1", 2379)
    scene = make_scene(PLAIN, LOCAL, REMOTE, incoming)
    assert summarize(scene) == "api.service on etcd1; shop; etcd2 (5 connections)"
    scene.change(2, "clients", own_destinations=("10.0.0.1",))
    assert summarize(scene) == "api.service on etcd1; shop (4 connections)", "a scheduled backup"
    scene.change(2, "clients", outgoing=(dataclasses.replace(incoming, local=True, unit="api.service"),))
    assert summarize(scene) == "api.service on etcd1, etcd2; shop (5 connections)"


def test_unknown_clients_are_not_absent() -> None:
    scene = make_scene(PLAIN).change(2, clients=None)
    assert summarize(scene, ["etcd4"]) == "none connected; unknown for etcd2, etcd4"
    assert summarize(Scene()) == ""


def test_many_clients_are_one_line() -> None:
    many = [dataclasses.replace(REMOTE, address=f"10.9.0.{number}", connections=1) for number in range(100, 0, -1)]
    line = summarize(make_scene(PLAIN, *many).change(1, "clients", unlisted=9900, unlisted_connections=9900))
    assert line.startswith("shop; 10.9.0.100; ")
    assert line.endswith("; at least 9,994 more (10,000 connections)")
    assert len(line) < 120


def test_the_name_of_a_process_cannot_control_the_terminal() -> None:
    client = dataclasses.replace(LOCAL, unit="", command="a\x1b[2J\nb")
    assert summarize(make_scene(PLAIN, client)) == "a?[2J?b on etcd1 (1 connection)"
