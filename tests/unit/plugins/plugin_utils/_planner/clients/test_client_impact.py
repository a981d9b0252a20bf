# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.clients import ObservedClient, ObservedClients
from ansible_collections.quorum.etcd.plugins.module_utils._core.unconfigured_data import UnconfiguredData
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.clients.client_impact import (
    Circumstances,
    note_new_endpoints,
    warn_of_affected_clients,
    warn_of_changed_users,
    warn_of_dead_urls,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.clients.connected import (
    Client,
    describe_clients,
    list_clients,
    name_no_addresses,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import (
    DESTROY,
    RESTORE,
    SWITCHOVER,
    Plan,
    PlanKind,
    Step,
    Turn,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import (
    DestroyOptions,
    RestoreOptions,
    StepOptions,
    StopOptions,
    SwitchoverOptions,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.clients import summarize_clients
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.hosts.kept_disks import (
    all_reimaged,
    one_reimaged,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, hosts_in
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import host_name

LISTEN = "ETCD_LISTEN_CLIENT_URLS"
PLAIN = {LISTEN: "http://10.0.0.1:2379,http://127.0.0.1:2379"}
TLS = {LISTEN: "https://10.0.0.1:2379,https://127.0.0.1:2379"}
JWT = {**PLAIN, "ETCD_AUTH_TOKEN": "jwt,sign-method=RS256"}
LOCAL = ObservedClient("127.0.0.1", "127.0.0.1", 2379, local=True, unit="api.service")
REMOTE = ObservedClient("10.9.0.1", "10.0.0.1", 2379, connections=3)
BOTH = ["api.service", "10.9.0.1"]
RESTART = Step("etcd1", "restart", "")


def make_scene(settings: t.Mapping[str, str], *incoming: ObservedClient) -> Scene:
    """Return a cluster whose first member runs with settings, and has clients."""
    scene = Scene()
    for number in (1, 2, 3):
        scene.change(number, "system", addresses=(f"10.0.0.{number}",)).change(number, clients=ObservedClients())
    return scene.change(1, "process", environment=dict(settings)).change(1, clients=ObservedClients(incoming))


def warn(scene: Scene, step: Step = RESTART, kind: PlanKind = "converge", **circumstances: t.Any) -> list[str]:
    plan = Plan("etcd", kind, (Turn((step,), ""),))
    return warn_of_affected_clients(plan, scene.desired, scene.observed, Circumstances(**circumstances))


def clients_in(warning: str) -> list[str]:
    """Return the clients that a warning names."""
    return [client for client in BOTH if client in warning]


@pytest.mark.parametrize(
    ("before", "after", "clients", "needs"),
    [
        (PLAIN, {LISTEN: "http://10.0.0.1:2479,http://127.0.0.1:2479"}, BOTH, {"http://10.0.0.2:2379"}),
        (PLAIN, {LISTEN: "http://10.0.0.1:2379"}, ["api.service"], {"http://10.0.0.2:2379"}),
        (PLAIN, {LISTEN: "http://10.0.0.7:2379,http://localhost:2379"}, ["10.9.0.1"], {"http://10.0.0.2:2379"}),
        (PLAIN, TLS, BOTH, {"TLS", "certificate"}),
        (TLS, PLAIN, BOTH, {"TLS", "http://10.0.0.2:2379"}),
        (TLS, {**TLS, "ETCD_TRUSTED_CA_FILE": "/ca.crt"}, BOTH, {"certificate"}),
        (TLS, {**TLS, "ETCD_CLIENT_CERT_AUTH": "true"}, BOTH, {"certificate"}),
    ],
)
def test_a_change_of_the_listeners_names_the_affected_clients_and_what_they_need(
    before: dict[str, str], after: dict[str, str], clients: list[str], needs: set[str]
) -> None:
    (warning,) = warn(make_scene(before, LOCAL, REMOTE).set_desired(1, settings=after))
    assert clients_in(warning) == clients
    assert {need for need in ("TLS", "certificate", "http://10.0.0.2:2379") if need in warning} == needs
    assert warn(make_scene(before).set_desired(1, settings=after)) == [], "without clients"


@pytest.mark.parametrize("urls", [PLAIN[LISTEN], "http://0.0.0.0:2379", f"{PLAIN[LISTEN]},{TLS[LISTEN]}"])
def test_a_restart_that_keeps_all_listeners_is_no_reason_to_warn(urls: str) -> None:
    assert warn(make_scene(PLAIN, LOCAL, REMOTE).set_desired(1, settings={LISTEN: urls})) == []


@pytest.mark.parametrize(
    ("before", "after", "names_the_setting"), [(PLAIN, PLAIN, [False]), (PLAIN, JWT, [True]), (JWT, JWT, [])]
)
def test_a_restart_that_invalidates_tokens_gets_a_warning(
    before: dict[str, str], after: dict[str, str], names_the_setting: list[bool]
) -> None:
    """A server forgets simple tokens when it restarts. JWTs stay valid unless auth-token changes."""
    scene = make_scene(before, LOCAL).set_desired(1, settings=after)
    assert ["auth-token" in warning for warning in warn(scene, has_users=True)] == names_the_setting
    assert warn(scene) == []


def test_a_change_of_users_affects_only_jwts() -> None:
    def warn_of_users(settings: dict[str, str]) -> str:
        observed = make_scene(settings, LOCAL, REMOTE).observed
        return "".join(warn_of_changed_users(observed, name_no_addresses))

    assert clients_in(warn_of_users(JWT)) == BOTH
    assert "JWT" in warn_of_users(JWT)
    assert warn_of_users(PLAIN) == ""


@pytest.mark.parametrize(
    ("kind", "options"),
    [(DESTROY, DestroyOptions()), (RESTORE, RestoreOptions()), (SWITCHOVER, SwitchoverOptions(("b",), ("a",)))],
)
def test_an_operation_on_the_cluster_affects_the_clients_of_every_member(
    kind: t.Literal["destroy", "restore", "switchover"], options: StepOptions
) -> None:
    (warning,) = warn(make_scene(PLAIN, LOCAL, REMOTE), Step("etcd2", kind, "", options=options), kind)
    assert clients_in(warning) == BOTH
    assert ("http://10.0.0.3:2379" in warning) == (kind == SWITCHOVER)


@pytest.mark.parametrize(
    "process", [{"unit": "patroni.service"}, {"unit": "patroni@17-main.service"}, {"command": "patroni"}], ids=str
)
def test_a_restore_gives_only_patroni_the_advice_for_synchronous_mode(process: dict[str, t.Any]) -> None:
    scene = make_scene(PLAIN, LOCAL, REMOTE, dataclasses.replace(LOCAL, **{"unit": "", **process}))
    warnings = warn(scene, Step("etcd2", RESTORE, "", options=RestoreOptions()), RESTORE)
    (advice,) = (warning for warning in warnings if "synchronous_mode" in warning)
    assert all(f"{name} on etcd1" in advice for name in process.values())
    assert clients_in(advice) == []
    assert warn(scene.set_desired(1, settings=PLAIN)) == [], "a restart needs no advice"


def test_a_new_or_dropped_ca_affects_all_clients() -> None:
    scene = make_scene(TLS, LOCAL, REMOTE).set_desired(1, settings=TLS)
    (new,) = warn(scene, new_ca_path="/pki/ca.crt")
    assert ("/pki/ca.crt" in new, clients_in(new)) == (True, BOTH)
    (dropped,) = warn(scene, dropped_ca="CA-2019")
    assert ("CA-2019" in dropped, clients_in(dropped)) == (True, BOTH)


def test_a_removed_member_names_the_remaining_urls_and_the_units_that_stay_stopped() -> None:
    scene = make_scene(PLAIN, REMOTE).change(1, "clients", dependents=("api.service",))
    clients, units = warn(scene, Step("etcd1", "remove", "", decommission=True))
    assert re.findall(r"http://[\d.:]+", clients) == ["http://10.0.0.2:2379", "http://10.0.0.3:2379"]
    assert (clients_in(units), hosts_in(units)) == (["api.service"], ["etcd1"])
    assert "stopped" in units


@pytest.mark.parametrize(
    ("url", "is_dead"),
    [
        ("http://10.0.0.1:2379", True),
        ("http://localhost:2379", True),
        ("http://localhost:32769", False),
        ("http://192.0.2.1:2379", False),
    ],
)
def test_an_advertised_url_without_a_listener_gets_a_warning(url: str, is_dead: bool) -> None:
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


def test_hosts_whose_clients_are_unknown_are_named() -> None:
    scene = make_scene(PLAIN).change(2, clients=None)
    assert hosts_in(summarize(scene, ["etcd4"])) == ["etcd2", "etcd4"]
    assert summarize(Scene()) == ""


def test_many_clients_are_one_line() -> None:
    many = [dataclasses.replace(REMOTE, address=f"10.9.0.{number}", connections=1) for number in range(100, 0, -1)]
    line = summarize(make_scene(PLAIN, *many).change(1, "clients", unlisted=9900, unlisted_connections=9900))
    assert line.startswith("shop; 10.9.0.100; ")
    assert re.findall(r"\d+,\d{3}", line) == ["9,994", "10,000"]
    assert len(line) < 120


def test_the_name_of_a_process_cannot_control_the_terminal() -> None:
    client = dataclasses.replace(LOCAL, unit="", command="a\x1b[2J\nb")
    assert summarize(make_scene(PLAIN, client)) == "a?[2J?b on etcd1 (1 connection)"


def test_clients_are_not_sent_to_standbys() -> None:
    scene = make_scene(PLAIN, REMOTE).set_desired(3, stands_by=True)
    (warning,) = warn(scene, Step("etcd1", "stop", "", options=StopOptions()))
    assert re.findall(r"http://[\d.:]+", warning) == ["http://10.0.0.2:2379"]


def test_the_clients_of_a_destroyed_member_get_one_warning() -> None:
    step = Step("etcd1", DESTROY, "", decommission=True, options=DestroyOptions())
    (warning,) = warn(make_scene(PLAIN, REMOTE), step, DESTROY)
    assert "http://" not in warning


@pytest.mark.parametrize(
    "step", [Step("etcd1", "remove", "", remove="ee"), Step("etcd1", "join", "", decommission=True)]
)
def test_a_server_that_keeps_serving_its_clients_gets_no_warning(step: Step) -> None:
    assert warn(make_scene(PLAIN, REMOTE).set_desired(1, settings=PLAIN), step) == []


@pytest.mark.parametrize(
    ("before", "after"),
    [
        (PLAIN, {**PLAIN, "ETCD_TRUSTED_CA_FILE": "/ca.crt"}),
        ({**TLS, "ETCD_TRUSTED_CA_FILE": "/ca.crt"}, {**TLS, "ETCD_TRUSTED_CA_FILE": "/ca.crt"}),
        ({LISTEN: f"{PLAIN[LISTEN]},https://10.0.0.1:2479"}, PLAIN),
        ({LISTEN: f"{PLAIN[LISTEN]},unix://etcd.sock"}, PLAIN),
        (PLAIN, {LISTEN: "http://etcd1.example.com:2379"}),
    ],
    ids=["a CA without TLS", "certificates as before", "another port", "a socket", "a host name"],
)
def test_a_change_that_the_connected_clients_do_not_notice_gets_no_warning(
    before: dict[str, str], after: dict[str, str]
) -> None:
    assert warn(make_scene(before, REMOTE).set_desired(1, settings=after)) == []


def test_a_server_without_listen_urls_serves_plain_http_on_localhost() -> None:
    assert warn(make_scene(PLAIN, LOCAL)) == []
    (warning,) = warn(make_scene({}, LOCAL).set_desired(1, settings=TLS))
    assert "TLS" in warning


@pytest.mark.parametrize("dialed", ["", "fd00::1"])
def test_an_unknown_or_ipv6_address_counts_as_served_by_a_wildcard_listener(dialed: str) -> None:
    client = dataclasses.replace(REMOTE, server_address=dialed)
    assert warn(make_scene(PLAIN, client).set_desired(1, settings={LISTEN: "http://0.0.0.0:2379"})) == []


def test_a_client_whose_dialed_address_is_unknown_is_not_reported_as_cut_off() -> None:
    client = dataclasses.replace(REMOTE, server_address="")
    assert warn(make_scene(PLAIN, client).set_desired(1, settings=PLAIN)) == []


def test_a_restart_on_a_host_whose_clients_are_unknown_gets_no_warning() -> None:
    assert warn(make_scene(PLAIN).change(1, clients=None)) == []


@pytest.mark.parametrize(
    ("url", "listen_url"),
    [
        ("http://etcd1.example.com:2379", "http://10.0.0.1:2379"),
        ("http://localhost:2379", "http://127.0.0.1:2379"),
        ("http://127.0.0.2:2379", "http://127.0.0.2:2379"),
        ("http://10.0.0.1", "http://10.0.0.1:2379"),
        ("unix://etcd.sock", "http://10.0.0.1:2379"),
    ],
)
def test_an_advertised_url_that_may_reach_the_server_gets_no_warning(url: str, listen_url: str) -> None:
    scene = make_scene(PLAIN).set_desired(1, client_urls=(url,), settings={LISTEN: listen_url})
    assert list(warn_of_dead_urls(scene.desired[:1], scene.observed)) == []


def test_a_change_of_users_gets_no_warning_without_clients() -> None:
    assert warn_of_changed_users(make_scene(JWT).observed, name_no_addresses) == []


def test_a_process_that_connects_from_two_addresses_is_counted_once() -> None:
    first, second = (ObservedClient(address, "10.0.0.1", 2379) for address in ("10.0.0.2", "10.0.1.2"))
    scene = make_scene(PLAIN, first, second).change(2, "system", addresses=("10.0.0.2", "10.0.1.2"))
    scene.change(2, "clients", outgoing=(dataclasses.replace(first, local=True, unit="api.service", connections=2),))
    assert [(client.application, client.connections) for client in list_clients(scene.observed)] == [("api.service", 2)]


def test_a_connection_from_a_host_whose_processes_are_unknown_is_named_by_that_host() -> None:
    scene = make_scene(PLAIN, ObservedClient("10.0.0.2", "10.0.0.1", 2379)).change(2, clients=None)
    assert [(client.application, client.machine) for client in list_clients(scene.observed)] == [("", "etcd2")]


def test_a_local_client_is_listed_although_the_server_connects_to_the_same_address() -> None:
    scene = make_scene(PLAIN, LOCAL).change(1, "clients", own_destinations=("127.0.0.1",))
    assert [client.application for client in list_clients(scene.observed)] == ["api.service"]


@pytest.mark.parametrize(
    ("container", "command", "name"),
    [
        ("shop", "java", "container shop"),
        ("0123456789ab", "java", "java (container 0123456789ab)"),
        ("0123456789ab", "", "container 0123456789ab"),
    ],
)
def test_a_container_without_a_name_is_named_by_its_command(container: str, command: str, name: str) -> None:
    scene = make_scene(PLAIN, dataclasses.replace(LOCAL, container=container, command=command))
    assert [client.application for client in list_clients(scene.observed)] == [name]


def test_only_remote_addresses_are_looked_up_in_the_inventory() -> None:
    clients = [Client("", machine, "etcd1", "", 2379, 1) for machine in ("etcd2", "127.0.0.1", "10.9.0.1")]
    names = describe_clients(clients, lambda addresses: dict.fromkeys(addresses, "shop"))
    assert names.split("; ") == ["etcd2", "shop", "127.0.0.1"]


@pytest.mark.parametrize(("count", "named"), [(3, ["etcd1", "etcd2", "etcd3"]), (4, [])])
def test_the_hosts_of_an_application_are_counted_if_there_are_more_than_three(count: int, named: list[str]) -> None:
    clients = [Client("api", host_name(number), "etcd1", "", 2379, 1) for number in range(1, count + 1)]
    assert hosts_in(describe_clients(clients, name_no_addresses)) == named


def list_new_endpoints(scene: Scene, **options: t.Any) -> list[list[str]]:
    """Return the addresses in each note on new endpoints."""
    absent = {host.host for host in scene.absent}
    present = [member for member in scene.desired if member.host not in absent]
    notes = note_new_endpoints(scene.plan(**options), present, scene.observed)
    return [sorted(re.findall(r"//([\d.]+):2379", note)) for note in notes]


def test_the_replacement_of_a_dead_member_names_the_new_endpoints() -> None:
    scene = Scene().down(3).more(4).leave_out(3)
    assert list_new_endpoints(scene, remove=("etcd3",)) == [["10.0.0.1", "10.0.0.2", "10.0.0.4"]]


def test_the_new_endpoints_include_members_outside_the_run() -> None:
    scene = Scene(4).leave_out(2, "was excluded from this run")
    assert list_new_endpoints(scene, remove=("etcd4",)) == [["10.0.0.1", "10.0.0.2", "10.0.0.3"]]


def test_a_replacement_at_the_same_url_has_no_new_endpoints() -> None:
    assert not list_new_endpoints(Scene().down(3).wipe(3), replace=("etcd3",))


@pytest.mark.parametrize("reimaged", [one_reimaged, all_reimaged])
def test_a_kept_disk_at_a_new_address_names_the_new_endpoints(reimaged: t.Callable[[], Scene]) -> None:
    scene = reimaged().change(3, "data", last_term=9)  # the newest WAL starts in the first plan
    scene.change(3, "internal", unconfigured_data=UnconfiguredData("3.6.0", scene.desired[2].client_urls))
    assert not list_new_endpoints(scene)
    scene.set_desired(3, client_urls=("http://10.0.1.3:2379",))
    assert list_new_endpoints(scene) == [["10.0.0.1", "10.0.0.2", "10.0.1.3"]]
