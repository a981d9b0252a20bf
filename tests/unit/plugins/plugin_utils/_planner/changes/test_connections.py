# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.choices import (
    FAIL_UNLESS_CONNECTED,
    NO_PEER_CHECK,
    ROLL_BACK_UNLESS_CONNECTED,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.links import (
    CLOSED,
    NO_ANSWER,
    NO_SUCH_HOST,
    TLS,
    UNREACHABLE,
    UNRESOLVED,
    WRONG_SCHEME,
    ObservedLink,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedFirewall
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.environment import HOSTS_ENTRIES
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    CHANGED,
    Scene,
    order,
    step_of,
    steps_of,
    warned_hosts,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import host_name, other_url, peer_url

LISTENS = {"ETCD_LISTEN_PEER_URLS": "http://0.0.0.0:2380"}
NEW_PORT = "http://10.0.0.2:2390"
CONTAINER = "docker run --env-file=/etc/etcd/etcd.env --network=host"


def test_each_step_proves_as_much_as_it_can_without_blocking_a_recovery() -> None:
    made = Scene().down(3).more(4).set_desired(0, settings=CHANGED).plan()
    assert {step.host: step.peer_check for step in steps_of(made)} == {
        "etcd1": ROLL_BACK_UNLESS_CONNECTED,
        "etcd2": ROLL_BACK_UNLESS_CONNECTED,
        "etcd3": NO_PEER_CHECK,
        "etcd4": FAIL_UNLESS_CONNECTED,
    }
    assert {step.peer_check for step in steps_of(Scene().down(1, 2, 3).plan())} == {NO_PEER_CHECK}
    assert step_of(Scene().change(2, "files", previous=True).plan(), "etcd2").peer_check == ROLL_BACK_UNLESS_CONNECTED


@pytest.mark.parametrize("fault", [UNRESOLVED, UNREACHABLE, TLS])
def test_no_end_of_a_broken_link_restarts(fault: str) -> None:
    for restarted in (1, 2):
        refused = Scene().set_desired(restarted, settings=CHANGED).cut(1, 2, fault).refused()
        assert [refusal.code for refusal in refused.refusals] == ["peer-unreachable"]
        assert peer_url(2) in str(refused)
    for scene in (Scene().set_desired(3, settings=CHANGED), Scene()):
        assert warned_hosts(scene.cut(1, 2, fault).plan()) == [["etcd1", "etcd2"]]


def test_a_link_to_a_member_that_may_be_down_is_left_to_the_quorum_gate() -> None:
    assert order(Scene().set_desired(1, settings=CHANGED).cut(1, 2, CLOSED).plan()) == ["etcd1"]
    assert order(Scene().set_desired(1, settings=CHANGED).cut(1, 2).leave_out(2).plan()) == ["etcd1"]
    assert order(Scene().down(2).set_desired(1, settings=CHANGED).cut(1, 2).plan()) == ["etcd2", "etcd1"]


def test_a_wrong_scheme_does_not_keep_a_run_from_completing_a_change_of_tls() -> None:
    assert order(Scene().set_desired(1, settings=CHANGED).cut(1, 2, WRONG_SCHEME).plan()) == ["etcd1"]


def test_a_voter_restarts_although_it_cannot_reach_a_standby() -> None:
    scene = Scene(4).relist(4, is_learner=True).set_desired(4, stands_by=True).set_desired(1, settings=CHANGED)
    assert order(scene.cut(1, 4).plan()) == ["etcd1"]


def test_the_restart_that_may_repair_broken_links_comes_first() -> None:
    scene = Scene().set_desired(0, settings=CHANGED)
    broken = scene.leader
    scene.set_desired(broken, settings=LISTENS)
    for source in {1, 2, 3} - {broken}:
        scene.cut(source, broken)
    steps = steps_of(scene.plan())
    assert steps[0].host == host_name(broken)
    assert [(step.repairs_connections, step.excused_peers) for step in steps] == [(True, ()), (False, ()), (False, ())]


def test_only_a_broken_link_to_a_member_that_is_repaired_later_is_excused() -> None:
    scene = Scene().set_desired(0, settings=LISTENS).cut(1, 2)
    first, second, third = steps_of(scene.plan())
    assert (first.excused_peers, second.excused_peers, third.excused_peers) == ((second.member_id,), (), ())


def test_a_link_that_the_run_repairs_before_its_turns_is_no_refusal() -> None:
    scene = Scene().set_desired(1, settings=CHANGED).cut(1, 2).change(2, firewall=ObservedFirewall("ufw", (2380,)))
    assert order(scene.plan()) == ["etcd1"]
    managed = {"ETCD_PEER_TRUSTED_CA_FILE": "/etc/etcd/tls/peer-ca-0123456789ab.crt"}
    scene = Scene().run_with(managed, 1).set_desired(1, settings={**managed, **CHANGED}).cut(1, 2, TLS)
    assert order(scene.plan()) == ["etcd1"]
    scene = Scene().set_desired(1, settings=CHANGED, bootstrap="dns").cut(1, 2, UNRESOLVED)
    assert order(scene.plan(check_mode=True)) == ["etcd1"]
    assert scene.refusal() == {"peer-unreachable": ["etcd1"]}


@pytest.mark.parametrize(("problem", "repairs"), [(NO_SUCH_HOST, True), (NO_ANSWER, False)])
def test_a_restart_may_teach_a_container_a_name_unless_dns_is_down(problem: str, repairs: bool) -> None:
    scene = Scene().set_desired(1, unit=CONTAINER, settings=CHANGED).change(1, "files", unit=CONTAINER)
    scene.change(1, links=(ObservedLink(scene.ids[2], peer_url(2), UNRESOLVED, problem),))
    assert step_of(scene.plan(), "etcd1").repairs_connections is repairs


def test_a_container_learns_the_name_of_a_new_member_before_the_join() -> None:
    scene = Scene().more(4).set_desired(1, settings={HOSTS_ENTRIES: "etcd4.test=10.0.0.4"})
    assert order(scene.set_desired(2, settings=CHANGED).plan()) == ["etcd1", "etcd4", "etcd2"]


def test_a_container_need_not_resolve_a_new_name_before_its_own_restart() -> None:
    scene = Scene()
    for number in (1, 2, 3):
        scene.set_desired(number, unit=CONTAINER, settings=CHANGED, peer_urls=(f"http://etcd{number}.example:2380",))
    assert [len(step.excused_peers) for step in steps_of(scene.plan())] == [2, 1, 0]


@pytest.mark.parametrize(
    ("url", "addresses", "is_reached", "returns"),
    [
        (NEW_PORT, ("10.0.0.2",), False, True),
        (NEW_PORT, ("192.168.0.2",), False, True),
        (other_url(2), ("10.0.0.2", "10.0.1.2"), False, True),
        (other_url(2), ("10.0.1.2",), False, False),
        (other_url(2), ("10.0.1.2",), True, True),
    ],
)
def test_a_failed_move_returns_to_the_previous_url_unless_the_machine_has_left_it(
    url: str, addresses: tuple[str, ...], is_reached: bool, returns: bool
) -> None:
    scene = Scene().set_desired(2, settings=LISTENS, peer_urls=(url,)).change(2, "system", addresses=addresses)
    scene.change(1, links=(ObservedLink(scene.ids[2], peer_url(2), "" if is_reached else UNREACHABLE),))
    step = step_of(scene.plan(), "etcd2")
    expected = ((peer_url(2),), ROLL_BACK_UNLESS_CONNECTED) if returns else ((), FAIL_UNLESS_CONNECTED)
    assert (step.former_peer_urls, step.peer_check) == expected


def test_the_previous_url_is_known_after_a_run_that_only_changed_the_member_list() -> None:
    step = step_of(
        Scene().set_desired(2, settings=LISTENS, peer_urls=(NEW_PORT,)).relist(2, peer_urls=(NEW_PORT,)).plan(), "etcd2"
    )
    assert (step.move, step.former_peer_urls) == (False, (peer_url(2),))


def test_batches_do_not_give_one_member_after_another_an_untested_url() -> None:
    scene = Scene().set_desired(2, peer_urls=(NEW_PORT,)).leave_out(1)
    assert any(NEW_PORT in warning for warning in scene.plan().warnings)
    assert scene.cut(2, 1, UNRESOLVED).refusal() == {"peer-unreachable": ["etcd2"]}
    returning = Scene().relist(2, peer_urls=(NEW_PORT,)).cut(2, 1, UNRESOLVED).leave_out(1)
    assert step_of(returning.plan(), "etcd2").move
