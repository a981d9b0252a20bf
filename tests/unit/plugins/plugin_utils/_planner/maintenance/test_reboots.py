# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which machines reboot, in which order, and which clusters refuse."""

from __future__ import annotations

import dataclasses
import random
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedData,
    ObservedEndpoint,
    ObservedFiles,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.maintenance.reboots import (
    Group,
    Place,
    Reboots,
    plan_reboots,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.maintenance.maintenance_scenes import (
    DNS,
    ETCD,
    GREEN,
    KERNEL,
    Inventory,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import hosts_in
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import refusals_by_code


def cluster(group: Group = ETCD, size: int = 3) -> Inventory:
    return Inventory(**{f"etcd{number}": (f"m{number}", group) for number in range(1, size + 1)})


def order(reboots: Reboots) -> dict[str, int]:
    return {host: step.turn for host, step in reboots.steps.items()}


def codes(reboots: Reboots) -> set[str]:
    return {refusal.code for refused in reboots.refused.values() for refusal in refused.refusals}


def test_only_machines_that_need_a_reboot_are_planned_with_the_leader_last() -> None:
    inventory = cluster()
    inventory.need["etcd2"] = ""
    planned = inventory.plan()
    assert planned.text.splitlines() == [
        "cluster etcd: reboot, 2 of 3 machines need it",
        f"  turn 1: reboot etcd3 ({KERNEL})",
        f"  turn 2: reboot etcd1 ({KERNEL}; transfers leadership first)",
    ]
    last = planned.steps["etcd1"]
    assert (last.after, last.together, last.boot_id) == (("etcd3",), ("etcd1",), "boot-m1")
    assert (last.transfer_to, last.peers) == (("etcd2", "etcd3"), ("http://etcd2:2379", "http://etcd3:2379"))
    assert planned.steps["etcd3"].transfer_to == ("etcd2",), "not one that reboots later"


def test_no_machine_reboots_if_none_needs_a_reboot() -> None:
    inventory = cluster()
    inventory.need.clear()
    planned = inventory.plan()
    assert (planned.steps, planned.refused, planned.turns) == ({}, {}, 0)
    assert len(planned.text.splitlines()) == 1


@pytest.mark.parametrize(
    ("selected", "order_of_hosts"),
    [(("all",), {"etcd2": 1, "etcd3": 2, "etcd1": 3}), (("etcd2", "etcd1"), {"etcd2": 1, "etcd1": 2})],
)
def test_machines_can_be_selected(selected: tuple[str, ...], order_of_hosts: dict[str, int]) -> None:
    inventory = cluster()
    inventory.need.clear()
    planned = inventory.plan(*selected)
    assert order(planned) == order_of_hosts
    assert "selected" in planned.text


def test_a_learner_gets_its_peers_from_the_member_lists_of_the_voters() -> None:
    inventory = cluster()
    places = inventory.places()
    local = places[2].observed.local
    assert local is not None
    learner = dataclasses.replace(places[2].observed, local=dataclasses.replace(local, members=None))
    planned = plan_reboots([*places[:2], dataclasses.replace(places[2], observed=learner)], ["etcd3"])
    assert planned.steps["etcd3"].peers == ("http://etcd1:2379", "http://etcd2:2379")


def test_clusters_reboot_side_by_side() -> None:
    one = {f"etcd{number}": (f"m{number}", ETCD) for number in (1, 2, 3)}
    inventory = Inventory(**one, **{f"green{number}": (f"g{number}", GREEN) for number in (1, 2, 3)})
    assert sorted(order(inventory.plan()).values()) == [1, 1, 2, 2, 3, 3]
    inventory.dns = {"etcd3", "green3"}
    planned = order(inventory.plan())
    assert planned["etcd3"] != planned["green3"], "one DNS server is always there"


def test_dns_servers_only_get_the_peers_of_their_own_cluster() -> None:
    one = {f"etcd{number}": (f"m{number}", ETCD) for number in (1, 2, 3)}
    inventory = Inventory(**one, **{f"green{number}": (f"g{number}", GREEN) for number in (1, 2, 3)})
    inventory.dns = {"etcd3", "green3"}
    planned = inventory.plan()
    assert not planned.refused
    assert planned.steps["etcd3"].peers == ("http://etcd1:2379", "http://etcd2:2379")
    assert planned.steps["green3"].peers == ("http://green1:2379", "http://green2:2379")


def test_a_dns_server_leaves_the_member_on_its_machine_to_the_members_host() -> None:
    """It sees that member, but may have no login for it, and another name for the same service."""
    places = cluster().places()
    servers = [dataclasses.replace(place, host=f"ns-{place.host}", groups=(DNS,)) for place in places[1:]]
    planned = plan_reboots([*servers, *places])
    assert set(planned.steps) == {"etcd1", "etcd2", "etcd3"}
    assert {step.together for step in planned.steps.values()} == {("etcd1",), ("etcd2",), ("etcd3",)}
    assert planned.steps["etcd1"].turn == 3
    assert set(plan_reboots(servers).steps) == {"ns-etcd2", "ns-etcd3"}, "on machines of their own"
    unknown = [
        dataclasses.replace(place, observed=dataclasses.replace(place.observed, system=system))
        for place in servers
        for system in [dataclasses.replace(place.observed.system, servers={"7": "etcd.service"})]
    ]
    assert codes(plan_reboots(unknown)) == {"machine-shared"}, "its member is not in the run"


def test_a_machine_with_members_of_two_clusters_counts_for_both() -> None:
    shared = {"etcd1": ("m1", ETCD), "etcd2": ("m2", ETCD), "etcd3": ("m3", ETCD)}
    inventory = Inventory(**shared, green1=("m3", GREEN), green2=("g2", GREEN), green3=("g3", GREEN))
    planned = inventory.plan()
    assert planned.steps["green1"].turn == planned.steps["etcd3"].turn
    assert planned.steps["green1"].together == ("etcd3", "green1")
    inventory.down = {"green2"}
    inventory.need["green2"] = ""
    planned = inventory.plan()
    assert set(planned.refused) == {"green1", "green2", "green3"}
    assert set(planned.steps) == {"etcd1", "etcd2"}
    assert "etcd3, green1" in planned.text.splitlines()[-1]


def test_a_member_that_is_down_makes_the_others_wait() -> None:
    inventory = cluster()
    inventory.down = {"etcd3"}
    inventory.leaders[ETCD] = "etcd2"
    assert order(inventory.plan()) == {"etcd3": 1, "etcd1": 2, "etcd2": 3}
    inventory.need["etcd3"] = ""
    assert codes(inventory.plan()) == {"member-cannot-be-spared"}
    assert "etcd3" in str(inventory.plan().refused["etcd1"])


def test_a_cluster_of_five_does_not_reboot_while_a_member_is_down() -> None:
    """Its quorum could spare two, but a machine may be away for long."""
    inventory = cluster(size=5)
    inventory.down, inventory.need["etcd3"] = {"etcd3"}, ""
    assert codes(inventory.plan()) == {"member-cannot-be-spared"}


def test_a_killed_run_is_continued_whatever_is_selected() -> None:
    inventory = cluster()
    inventory.need.clear()
    inventory.down = inventory.away = {"etcd3"}
    assert order(inventory.plan()) == {"etcd3": 1}
    assert order(inventory.plan("etcd1")) == {"etcd3": 1, "etcd1": 2}


def test_a_cluster_without_a_quorum_does_not_reboot() -> None:
    inventory = cluster()
    inventory.down = {"etcd2", "etcd3"}
    assert codes(inventory.plan()) == {"no-healthy-member"}


@pytest.mark.parametrize("size", [1, 2])
def test_only_a_cluster_of_two_needs_consent_to_downtime(size: int) -> None:
    """As with restarts, a single member needs no consent."""
    assert codes(cluster(size=size).plan()) == ({"member-cannot-be-spared"} if size == 2 else set())
    allowed = cluster(dataclasses.replace(ETCD, allow_downtime=True), size)
    assert len(allowed.plan().steps) == size


def test_a_machine_with_two_of_three_members_does_not_reboot() -> None:
    inventory = Inventory(a=("m1", ETCD), b=("m1", ETCD), c=("m2", ETCD))
    assert codes(inventory.plan()) == {"member-cannot-be-spared"}


def test_a_machine_with_a_server_outside_the_run_does_not_reboot() -> None:
    inventory = cluster()
    inventory.strangers = {"7": "etcd.service", "8": "etcd-green1.service"}
    planned = inventory.plan()
    assert codes(planned) == {"machine-shared"}
    assert "etcd-green1.service" in str(planned.refused["etcd1"])


def on_controller(inventory: Inventory) -> list[Place]:
    """Ansible runs on etcd1."""
    command = "etcd-away --reboot"
    return [dataclasses.replace(place, by_hand=command * (place.host == "etcd1")) for place in inventory.places()]


def test_the_user_reboots_the_controller_after_the_run() -> None:
    """The run would end with it, before the others have rebooted."""
    planned = plan_reboots(on_controller(cluster()), ["all"])
    assert order(planned) == {"etcd2": 1, "etcd3": 2}
    note = planned.text.splitlines()[-1]
    assert hosts_in(note) == ["etcd1"]
    assert note.endswith("etcd-away --reboot")
    assert "etcd1" not in plan_reboots(on_controller(cluster()), ["etcd2"]).text


def test_the_controller_runs_the_tasks_of_the_user_in_the_last_turn() -> None:
    planned = plan_reboots(on_controller(cluster()), ["all"], with_tasks=True)
    assert order(planned) == {"etcd2": 1, "etcd3": 2, "etcd1": 3}
    assert [planned.steps[host].stays for host in ("etcd2", "etcd3", "etcd1")] == [False, False, True]
    assert [hosts_in(line) for line in planned.text.splitlines() if "tasks" in line] == [["etcd1"]]
    assert "etcd-away --reboot" in planned.text


def test_a_reboot_of_only_the_controller_is_refused() -> None:
    """Success would be wrong."""
    inventory = cluster()
    planned = plan_reboots(on_controller(inventory), ["etcd1"])
    assert codes(planned) == {"machine-runs-ansible"}
    assert "etcd-away --reboot" in str(planned.refused["etcd1"])
    inventory.dns = {"etcd1", "etcd2"}
    inventory.need["etcd2"] = ""
    assert not plan_reboots(on_controller(inventory)).refused, "another machine of its cluster does"


def test_no_machine_reboots_while_the_member_on_the_controller_is_drained() -> None:
    """Until somebody reboots it, the cluster can spare no other, and quorum.etcd.site does not start it."""
    inventory = cluster()
    inventory.away = inventory.down = {"etcd1"}
    planned = plan_reboots(on_controller(inventory))
    assert codes(planned) == {"machine-runs-ansible", "member-cannot-be-spared"}


@pytest.mark.parametrize("is_drained", [True, False], ids=["drained", "drain has expired"])
@pytest.mark.parametrize("allow_downtime", [False, True])
def test_a_machine_does_not_reboot_during_the_updates_of_an_interrupted_run(
    is_drained: bool, allow_downtime: bool
) -> None:
    inventory = cluster(dataclasses.replace(ETCD, allow_downtime=allow_downtime))
    inventory.down = inventory.installing = {"etcd2"}
    inventory.away = {"etcd2"} if is_drained else set()
    planned = inventory.plan()
    assert (refusals_by_code(planned.refused["etcd1"]), planned.steps) == ({"updates-running": ["etcd2"]}, {})
    inventory.installing = set()
    assert order(inventory.plan()) == {"etcd2": 1, "etcd3": 2, "etcd1": 3}


def test_the_user_is_not_told_to_reboot_the_controller_during_its_updates() -> None:
    inventory = cluster()
    inventory.need.clear()
    inventory.away = inventory.down = inventory.installing = {"etcd1"}
    assert codes(plan_reboots(on_controller(inventory))) == {"updates-running"}


def test_a_package_manager_beside_a_running_member_does_not_prevent_the_run() -> None:
    """Timers start apt at random times, which must not make a scheduled run fail."""
    inventory = cluster()
    inventory.installing = {"etcd2"}
    assert len(inventory.plan().steps) == 3


def test_the_controller_in_a_cluster_of_two_gets_a_plain_reboot_command() -> None:
    """etcd-away never lets it go."""
    assert codes(plan_reboots(on_controller(cluster(size=2)), ["etcd1"])) == {"member-cannot-be-spared"}
    allowed = cluster(dataclasses.replace(ETCD, allow_downtime=True), 2)
    assert plan_reboots(on_controller(allowed)).text.endswith(" reboot")


def test_a_member_whose_data_is_missing_is_down() -> None:
    """Its machine did not get its disk back."""
    inventory = cluster()
    inventory.down = {"etcd3"}
    places = [
        dataclasses.replace(place, observed=dataclasses.replace(place.observed, data=ObservedData("/d", "/d", "empty")))
        if place.host == "etcd3"
        else place
        for place in inventory.places()
    ]
    planned = plan_reboots(places, ["etcd1"])
    assert codes(planned) == {"member-cannot-be-spared"}
    assert "etcd3" in str(planned.refused["etcd1"])
    assert order(plan_reboots(places, ["all"]))["etcd3"] == 1, "its disk may be back afterwards"


def test_hosts_of_several_clusters_with_one_name_do_not_reboot() -> None:
    """The members of one must not count as healthy ones of the other."""
    inventory = Inventory(a1=("m1", ETCD), b1=("m2", dataclasses.replace(ETCD, title="other")))
    places = [dataclasses.replace(place, groups=(ETCD,)) for place in inventory.places()]
    assert codes(plan_reboots(places)) == {"clusters-mixed"}


@pytest.mark.long
def test_no_group_has_two_machines_down_whichever_machines_are_shared() -> None:
    chance = random.Random(7)
    groups = [Group(f"cluster {number}") for number in range(4)]
    for _case in range(200):
        hosts: dict[str, tuple[str, Group]] = {}
        for group in groups:
            for number, machine in enumerate(chance.sample(range(8), 3)):
                hosts[f"h{groups.index(group)}{number}"] = (f"m{machine}", group)
        inventory = Inventory(**hosts)
        inventory.dns = set(chance.sample(sorted(hosts), 3))
        inventory.need = {host: KERNEL for host in hosts if chance.random() < 0.8}
        places = inventory.places()
        planned = plan_reboots(places)
        assert not planned.refused
        machines = {place.host: place.machine for place in places}
        for turn in range(1, planned.turns + 1):
            away = [place for place in places if order(planned).get(place.host) == turn]
            assert away, "no turn is empty"
            for group in (*groups, DNS):
                assert len({machines[place.host] for place in away if group in place.groups}) <= 1


def changed(places: t.Iterable[Place], host: str, **changes: t.Any) -> list[Place]:
    """Return the places with these changes to the observation of one host."""
    return [
        dataclasses.replace(place, observed=dataclasses.replace(place.observed, **changes))
        if place.host == host
        else place
        for place in places
    ]


NO_DATA = ObservedData("/d", "/w", "empty")


@pytest.mark.parametrize(
    ("files", "data", "is_first"),
    [
        (ObservedFiles(), NO_DATA, False),
        (ObservedFiles(environment={}, bootstrap={}), NO_DATA, False),
        (ObservedFiles(), ObservedData("/d", "/w", "initialised", "id-etcd4"), True),
    ],
    ids=["blank", "before its first start", "unmanaged data"],
)
def test_only_a_stopped_host_that_has_a_member_reboots_first(
    files: ObservedFiles, data: ObservedData, is_first: bool
) -> None:
    places = cluster().places()
    places.append(dataclasses.replace(places[2], host="etcd4", name="etcd4", machine="m4"))
    planned = plan_reboots(changed(places, "etcd4", files=files, data=data, process=None, local=None))
    assert (order(planned)["etcd4"] == 1) == is_first


def test_a_single_member_transfers_no_leadership() -> None:
    assert "leadership" not in cluster(size=1).plan().text


def test_a_leader_without_a_member_list_reboots() -> None:
    places = cluster().places()
    local = places[0].observed.local
    assert local is not None
    assert len(plan_reboots(changed(places, "etcd1", local=dataclasses.replace(local, members=None))).steps) == 3


def test_a_member_without_a_status_reboots() -> None:
    places = cluster().places()
    local = places[1].observed.local
    assert local is not None
    assert len(plan_reboots(changed(places, "etcd2", local=dataclasses.replace(local, status=None))).steps) == 3


def test_a_member_that_runs_again_after_it_was_drained_needs_no_reboot() -> None:
    inventory = cluster()
    inventory.away = {"etcd1"}
    assert order(plan_reboots(on_controller(inventory))) == {"etcd2": 1, "etcd3": 2}
    inventory.need.clear()
    assert inventory.plan().steps == {}


def test_a_member_that_is_down_on_the_controller_does_not_count_as_drained() -> None:
    inventory = cluster()
    inventory.down = {"etcd1"}
    assert codes(plan_reboots(on_controller(inventory))) == {"member-cannot-be-spared"}


def test_the_controller_alone_runs_the_tasks_of_the_user() -> None:
    planned = plan_reboots(on_controller(cluster()), ["etcd1"], with_tasks=True)
    assert (order(planned), planned.refused) == ({"etcd1": 1}, {})


def test_the_tasks_on_the_controller_need_the_quorum_gate() -> None:
    refused = plan_reboots(on_controller(cluster(size=2)), with_tasks=True).refused["etcd1"]
    assert refusals_by_code(refused) == {"member-cannot-be-spared": ["etcd1", "etcd2"]}


def test_the_controller_is_only_mentioned_once_in_the_plan() -> None:
    assert plan_reboots(on_controller(cluster())).text.count("etcd1") == 1


def test_dns_servers_do_not_change_the_command_for_the_controller() -> None:
    hosts = {f"etcd{number}": (f"m{number}", ETCD) for number in (2, 3, 4)}
    places = [*Inventory(**hosts).places(), *on_controller(Inventory(etcd1=("m2", DNS), ns2=("n2", DNS)))]
    assert plan_reboots(places).text.endswith("etcd-away --reboot")


def test_a_server_without_a_unit_is_named_by_its_process_id() -> None:
    inventory = cluster()
    inventory.strangers = {"4711": ""}
    assert "4711" in str(inventory.plan().refused["etcd1"])


def test_a_cluster_is_not_refused_if_none_of_its_machines_reboots() -> None:
    inventory = cluster()
    inventory.down = {"etcd2", "etcd3"}
    inventory.need.clear()
    assert inventory.plan().refused == {}
    two = Inventory(a1=("m1", ETCD), b1=("m2", GREEN))
    assert plan_reboots([dataclasses.replace(place, groups=(ETCD,)) for place in two.places()], ["other"]).refused == {}


def test_a_single_member_that_is_down_reboots() -> None:
    inventory = cluster(size=1)
    inventory.down = {"etcd1"}
    assert order(inventory.plan()) == {"etcd1": 1}


def test_healthy_members_that_return_no_member_list_are_left_to_the_quorum_gate() -> None:
    places = cluster().places()
    for host in ("etcd1", "etcd2", "etcd3"):
        places = changed(places, host, local=ObservedEndpoint("u", healthy=True))
    assert len(plan_reboots(places).steps) == 3


def test_a_member_that_is_down_is_recognized_by_its_data_under_another_name() -> None:
    inventory = cluster()
    inventory.down = {"etcd3"}
    places = [dataclasses.replace(place, name=f"new-{place.name}") for place in inventory.places()]
    assert codes(plan_reboots(places, ["etcd1"])) == {"member-cannot-be-spared"}


def test_a_machine_only_waits_for_the_machines_of_its_own_clusters() -> None:
    hosts = {
        f"{name}{number}": (f"{name}{number}", group)
        for name, group in (("etcd", ETCD), ("green", GREEN))
        for number in (1, 2, 3)
    }
    assert Inventory(**hosts).plan().steps["green1"].after == ("green2", "green3")


def test_the_likeliest_cause_of_broken_links_reboots_first_and_must_prove_them() -> None:
    inventory = cluster()
    inventory.cut = {("etcd1", "etcd2"), ("etcd1", "etcd3")}
    steps = inventory.plan().steps
    found = {host: (step.turn, step.repairs_connections, step.excused_peers) for host, step in steps.items()}
    assert found == {"etcd1": (1, True, ()), "etcd2": (2, False, ()), "etcd3": (3, False, ())}


def test_either_end_of_a_single_broken_link_may_repair_it() -> None:
    inventory = cluster()
    inventory.cut = {("etcd3", "etcd2")}
    steps = inventory.plan().steps
    found = {host: (step.turn, step.repairs_connections, step.excused_peers) for host, step in steps.items()}
    assert found == {"etcd2": (1, True, ("id-etcd3",)), "etcd3": (2, True, ()), "etcd1": (3, False, ())}
