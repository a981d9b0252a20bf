# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import (
    initial_cluster,
    member_id,
    parse_initial_cluster,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.address import check_token
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Listener
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.startup.bootstrap import fresh_token
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    ELSEWHERE,
    OPTIONS,
    Scene,
    actions,
    discovering,
    hosts_in,
    interrupted,
    step_of,
    warned,
    warned_hosts,
    warnings_with,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import host_name, peer_url, run


def test_a_plan_has_the_id_of_the_cluster_that_it_changes() -> None:
    assert Scene(formed=False).plan().cluster_id == ""
    for scene in (interrupted(1), Scene(), Scene().down(1, 2, 3), Scene().down(1).leave_out(2)):
        assert scene.plan().cluster_id == scene.observed["etcd1"].data.cluster_id != ""
    assert interrupted(1).set_desired(2, peer_urls=(ELSEWHERE,)).plan().cluster_id == ""


def test_a_host_that_resolves_another_member_to_loopback_is_refused() -> None:
    """Machines from one image resolve the image's name to 127.0.1.1. That is harmless for names that no other host
    uses.
    """
    scene = Scene().set_desired(1, client_urls=("http://Debian:2379",), peer_urls=("http://debian:2380",))
    for number in (1, 2, 3):
        names = ("debian",) if number < 3 else ()
        scene.change(number, "system", addresses=(f"10.0.0.{number}",), own_names=names)
    assert scene.refusal() == {"name-is-loopback": ["etcd2"]}
    scene.change(2, "system", own_names=())
    scene.plan()


def test_a_loopback_name_is_accepted_on_one_machine_whose_addresses_have_changed() -> None:
    scene = Scene(2, formed=False).set_desired(1, peer_urls=("http://debian:2380",))
    machine = {"hostname": "debian", "boot_id": "boot", "default_address": "10.0.0.1", "own_names": ("debian",)}
    scene.change(1, "system", addresses=("10.0.0.1", "10.0.0.2"), **machine)
    scene.change(2, "system", addresses=("10.0.0.1", "10.0.0.2", "172.17.0.1"), **machine)
    assert scene.plan().turns
    scene.change(2, "system", boot_id="another boot")
    assert scene.refusal() == {"name-is-loopback": ["etcd2"]}


def at(scene: Scene, number: int, address: str, **system: t.Any) -> Scene:
    """Let a host's member serve at this address, which the machine has."""
    url = f"http://{address if ':' not in address else f'[{address}]'}"
    scene.set_desired(
        number,
        peer_urls=(f"{url}:2380",),
        client_urls=(f"{url}:2379",),
        settings={"ETCD_LISTEN_PEER_URLS": f"{url}:2380", "ETCD_LISTEN_CLIENT_URLS": f"{url}:2379"},
    )
    return scene.change(number, "system", **{"addresses": (address,), **system})


def test_a_first_start_shows_its_addresses() -> None:
    scene = at(at(Scene(2, formed=False), 1, "10.0.0.1"), 2, "9.9.9.9")
    made = scene.plan()
    assert step_of(made, "etcd1").reason.endswith("10.0.0.1")
    (warning,) = made.warnings
    assert (hosts_in(warning), "etcd_address" in warning) == (["etcd2"], True)


def test_a_member_at_a_temporary_address_is_offered_a_permanent_address() -> None:
    """It stays there, until its etcd_address is set."""
    temporary, lasting = "fd00::feed", "fd00::1"
    scene = at(Scene(), 2, temporary, addresses=(lasting, temporary), temporary=(temporary,))
    (warning,) = scene.plan().warnings
    assert hosts_in(warning) == ["etcd2"]
    assert re.findall(r"fd00::\w+|etcd_address", warning) == [temporary, "etcd_address", lasting]


def test_peers_may_refuse_connections_from_temporary_addresses() -> None:
    """Those with certificates of the user's own."""
    scene = Scene(2, formed=False).set_desired(1, peer_urls=("https://[fd00::1]:2380",))
    scene.change(1, "system", addresses=("fd00::1", "fd00::feed"), temporary=("fd00::feed",))
    assert "temporary" not in warned(scene.plan()), "the other one has no IPv6 address"
    scene.set_desired(2, peer_urls=("https://[fd00::2]:2380",))
    assert warnings_with(scene.plan(), "etcd1", "use_tempaddr", "ip -6 address flush temporary")
    accepts = {"ETCD_PEER_SKIP_CLIENT_SAN_VERIFICATION": "true"}
    scene.set_desired(2, peer_urls=("https://[fd00::2]:2380",), settings=accepts)
    assert "temporary" not in warned(scene.plan()), "the other one does not check them"


@pytest.mark.parametrize("size", [1, 2, 3, 5])
def test_a_formed_cluster_as_desired_needs_nothing(size: int) -> None:
    made = Scene(size).plan()
    assert (made.kind, made.turns, made.warnings) == ("nothing", (), ())


@pytest.mark.parametrize("size", [1, 3])
def test_blank_hosts_bootstrap_together(size: int) -> None:
    made = Scene(size, formed=False).plan()
    assert made.kind == "bootstrap"
    assert actions(made) == [{host_name(number): "bootstrap" for number in range(1, size + 1)}]
    for number in range(1, size + 1):
        step = step_of(made, host_name(number))
        assert step.bootstrap is not None
        token = step.bootstrap["ETCD_INITIAL_CLUSTER_TOKEN"]
        assert step.member_id == member_id([peer_url(number)], token)
        assert step.bootstrap["ETCD_INITIAL_CLUSTER_STATE"] == "new"
        assert parse_initial_cluster(step.bootstrap["ETCD_INITIAL_CLUSTER"]) == {
            host_name(other): (peer_url(other),) for other in range(1, size + 1)
        }
        assert not step.wait_for_quorum


LISTENS = {"ETCD_LISTEN_CLIENT_URLS": "http://203.0.113.2:2379"}
OTHER = Listener("0.0.0.0", 2379, 8, "etcd", "old.service")


def test_a_port_in_use_is_refused() -> None:
    scene = Scene(formed=False).set_desired(2, settings=LISTENS).change(2, listeners=(OTHER,))
    assert scene.refusal() == {"port-taken": ["etcd2"]}


def test_the_kernel_may_allow_a_floating_address_that_the_peers_do_not_need() -> None:
    scene = Scene(formed=False).set_desired(2, settings=LISTENS).change(2, "system", addresses=("10.0.0.9",))
    scene.change(2, "internal", nonlocal_bind_versions=(6,))
    assert scene.refusal() == {"address-without-interface": ["etcd2"]}
    scene.change(2, "internal", nonlocal_bind_versions=(4,))
    assert "etcd2" in actions(scene.plan())[0]
    scene.set_desired(2, settings={"ETCD_LISTEN_PEER_URLS": "http://10.0.0.2:2380"})
    assert scene.refusal() == {"address-without-interface": ["etcd2"]}


def test_an_address_without_interface_is_refused() -> None:
    scene = Scene(formed=False).set_desired(2, settings=LISTENS).change(2, "system", addresses=("10.0.0.2",))
    assert scene.refusal() == {"address-without-interface": ["etcd2"]}


@pytest.mark.parametrize(
    ("names", "variable"),
    [
        (("METRICS",), "listen-metrics-urls"),
        (("CLIENT",), "listen-client-urls"),
        (("CLIENT", "PEER"), "etcd_listen_address"),
    ],
)
def test_the_setting_with_an_address_without_interface_is_named(names: t.Sequence[str], variable: str) -> None:
    settings = {f"ETCD_LISTEN_{name}_URLS": "http://203.0.113.2:2381" for name in names}
    scene = Scene(formed=False).set_desired(2, settings=settings).change(2, "system", addresses=("10.0.0.2",))
    assert variable in scene.refused().remedy


def test_an_address_from_outdated_facts_is_explained() -> None:
    settings = {f"ETCD_LISTEN_{name}_URLS": "http://10.0.0.2:2379" for name in ("CLIENT", "PEER")}
    scene = Scene(formed=False).set_desired(2, settings=settings).change(2, "system", addresses=("10.0.0.99",))
    refused = scene.refused()
    assert "10.0.0.99" in str(refused)
    assert "--flush-cache" in refused.remedy


def test_the_setting_with_a_port_in_use_is_named() -> None:
    settings = {"ETCD_LISTEN_METRICS_URLS": "http://0.0.0.0:2381"}
    other = dataclasses.replace(OTHER, port=2381)
    scene = Scene(formed=False).set_desired(2, settings=settings).change(2, listeners=(other,))
    assert "listen-metrics-urls" in scene.refused().remedy
    scene = Scene(formed=False).set_desired(2, settings=LISTENS).change(2, listeners=(OTHER,))
    assert "etcd_client_port" in scene.refused().remedy


def test_a_running_member_may_keep_an_address_without_interface() -> None:
    """The address may be on another machine at the moment (a floating IP)."""
    scene = Scene().set_desired(2, settings=LISTENS).change(2, "system", addresses=("10.0.0.2",))
    assert scene.refusal() == {"address-without-interface": ["etcd2"]}
    process = scene.observed["etcd2"].process
    assert process is not None
    scene.change(2, "process", environment={**process.environment, **LISTENS})
    scene.set_desired(2, settings={**LISTENS, "ETCD_SNAPSHOT_COUNT": "5000"})
    assert actions(scene.plan()) == [{"etcd2": "restart"}]


def test_listener_conflicts_only_warn_in_a_cold_start() -> None:
    scene = Scene().down(1, 2, 3).set_desired(2, settings=LISTENS)
    made = scene.change(2, listeners=(OTHER,)).change(2, "system", addresses=("10.0.0.2",)).plan()
    assert made.kind == "cold-start"
    assert warnings_with(made, "etcd2", "2379", "old.service")
    assert warnings_with(made, "etcd2", "203.0.113.2", "10.0.0.2")


def test_the_plan_is_the_same_on_every_host_and_the_token_new_each_time() -> None:
    scene = Scene(formed=False)
    first = scene.plan()
    assert first == scene.plan()
    again = scene.observe().plan()
    assert first.notes != again.notes
    assert first.notes == (f"token {fresh_token('etcd', dict(reversed(list(Scene(formed=False).observed.items()))))}",)


@pytest.mark.parametrize(
    "names", [("team a", "team-a", "team!a"), ("größe", "日本", "中国"), ("_prod", ".", "x" * 300)]
)
def test_any_cluster_name_gives_a_valid_discovery_token(names: t.Sequence[str]) -> None:
    observed = Scene(formed=False).observed
    tokens = {check_token(fresh_token(name, observed)) for name in names}
    assert len(tokens) == len(names)


def test_a_bootstrap_that_continues_with_discovery_gets_a_new_token() -> None:
    scene = discovering(2)
    begun = Scene(formed=False).plan(token="my token!")
    for number in (1, 2):
        scene.change(number, "files", bootstrap=step_of(begun, f"etcd{number}").bootstrap)
        scene.change(number, "service", state="active")
    assert {check_token(step.token) for step in scene.plan().turns[0].steps}


@pytest.mark.parametrize("method", ["static", "discovery", "dns"])
def test_only_the_first_start_of_a_new_cluster_uses_the_method_of_the_inventory(method: str) -> None:
    """A formed cluster must not depend on a discovery service or on SRV records."""
    first_start = {"ETCD_DISCOVERY_SRV": "example.com"} if method == "dns" else {}

    def plan_last_host(scene: Scene) -> tuple[str, str, str]:
        made = scene.set_desired(0, bootstrap=method, first_start=first_start).plan()
        step = step_of(made, "etcd3")
        return made.kind, step.action, step.bootstrap_method

    assert plan_last_host(Scene(formed=False)) == ("bootstrap", "bootstrap", method)
    assert plan_last_host(interrupted(1)) == ("resume", "bootstrap", "static")
    assert plan_last_host(interrupted(1, 2)) == ("converge", "bootstrap", "")


def test_a_given_token_is_used() -> None:
    made = Scene(formed=False).plan(token="etcd-cluster-1")
    assert made.notes == ("token etcd-cluster-1",)
    assert made.warnings == ()


def test_a_new_attempt_without_data_gets_a_new_token() -> None:
    """A fixed token yields the same IDs again, and an old disk that comes back would corrupt the new cluster."""
    scene = Scene(formed=False)
    run(scene.world, scene.desired, OPTIONS, budget=8)
    used = [host.bootstrap for host in scene.world.hosts if host.bootstrap]
    assert used
    made = scene.observe().plan()
    assert made.kind == "bootstrap"
    assert f"token {used[0]['ETCD_INITIAL_CLUSTER_TOKEN']}" not in made.notes
    assert made.warnings == ()


def test_a_reused_fixed_token_is_warned_of() -> None:
    made = interrupted(1, 2, 3, token="mine").wipe(1, 2, 3).plan(token="mine")
    assert made.kind == "bootstrap"
    assert warnings_with(made, "etcd_bootstrap_token mine", "etcd1, etcd2, etcd3")


@pytest.mark.parametrize("comes_up", [True, False])
def test_a_first_start_in_progress_keeps_its_token(comes_up: bool) -> None:
    """A server that was just started has no data yet, but will have it soon, with IDs from its token."""
    scene = interrupted(2, token="first")
    scene.change(2, "data", state="incomplete", member_id="", cluster_id="", last_index=None)
    if not comes_up:
        scene.change(2, "service", state="activating").change(2, process=None, local=None)
    made = scene.plan()
    assert (made.kind, made.notes, made.warnings[:-1]) == ("bootstrap", ("token first",), ())
    assert warnings_with(made, "etcd2", "/var/lib/etcd")


@pytest.mark.parametrize("why", ["is unreachable", "was left out of this run", "is in another batch of this run"])
def test_a_bootstrap_needs_every_host(why: str) -> None:
    assert Scene(formed=False).leave_out(2, why).refusal() == {"hosts-missing": ["etcd2"]}


def test_a_directory_without_a_log_is_moved_aside_before_a_first_start() -> None:
    scene = Scene(formed=False).change(2, "data", state="incomplete")
    made = scene.plan()
    assert made.kind == "bootstrap"
    assert warned_hosts(made) == [["etcd2"]]
    assert "/var/lib/etcd" in warned(made)


def test_a_formatted_initial_cluster_is_parsed_to_the_same_members() -> None:
    members: dict[str, tuple[str, ...]] = {"a": ("http://a:1", "http://a:2"), "b": ("http://b:1",)}
    assert parse_initial_cluster(initial_cluster(members.items())) == members
    assert parse_initial_cluster("") == {}


def test_members_on_one_machine_may_use_its_name() -> None:
    scene = Scene(formed=False).set_desired(1, peer_urls=("http://debian:2380",))
    scene.change_all("system", hostname="debian", addresses=("10.0.0.1",), own_names=("debian",))
    assert scene.plan().kind == "bootstrap"


def test_only_a_new_member_is_warned_of_a_public_address() -> None:
    assert not at(Scene(), 2, "9.9.9.9").plan().warnings


@pytest.mark.parametrize("others", [("10.0.0.2",), ()])
def test_no_ipv4_address_is_offered_in_place_of_a_temporary_address(others: tuple[str, ...]) -> None:
    scene = at(Scene(), 2, "fd00::feed", addresses=(*others, "fd00::feed"), temporary=("fd00::feed",))
    (warning,) = scene.plan().warnings
    assert "10.0.0.2" not in warning
    assert "  " not in warning, "the place for the address is not left empty"


def test_a_server_that_starts_without_a_token_does_not_hide_the_token_of_another_server() -> None:
    scene = Scene(formed=False).change_all("service", state="activating")
    scene.change(2, "files", bootstrap={"ETCD_INITIAL_CLUSTER_TOKEN": "first"})
    assert scene.plan().notes == ("token first",)
