# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import member_id, parse_initial_cluster
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import DataMove
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    CHANGED,
    ELSEWHERE,
    OPTIONS,
    Scene,
    actions,
    interrupted,
    step_of,
    steps_of,
    warned,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import host_name, peer_url, run


def test_an_interrupted_bootstrap_resumes_with_its_token() -> None:
    scene = interrupted(2)
    used = (scene.world.hosts[1].bootstrap or {})["ETCD_INITIAL_CLUSTER_TOKEN"]
    made = scene.plan()
    assert made.kind == "resume"
    assert actions(made) == [{"etcd1": "bootstrap", "etcd2": "start", "etcd3": "bootstrap"}]
    assert made.notes == (f"token {used}",)
    for number in (1, 2, 3):
        step = step_of(made, host_name(number))
        assert step.member_id == member_id([peer_url(number)], used)
        assert (step.bootstrap or {})["ETCD_INITIAL_CLUSTER_TOKEN"] == used
    assert run(scene.world, scene.desired, OPTIONS) == "resume"
    assert run(scene.world, scene.desired, OPTIONS) == "nothing"


def test_a_resumed_bootstrap_ignores_a_new_token() -> None:
    made = interrupted(2, token="first").plan(token="second")
    assert (made.kind, made.notes) == ("resume", ("token first",))


BY_DNS: dict[str, t.Any] = {"bootstrap": "dns", "first_start": {"ETCD_DISCOVERY_SRV": "example.com"}}


def test_a_bootstrap_by_dns_asks_for_the_domain() -> None:
    made = Scene(formed=False).set_desired(0, **BY_DNS).plan(token="first")
    for number in (1, 2, 3):
        step = step_of(made, host_name(number))
        assert step.member_id == member_id([peer_url(number)], "first")
        assert step.bootstrap == {
            "ETCD_INITIAL_CLUSTER": "",
            "ETCD_INITIAL_CLUSTER_STATE": "new",
            "ETCD_INITIAL_CLUSTER_TOKEN": "first",
            "ETCD_DISCOVERY_SRV": "example.com",
        }


def test_an_interrupted_bootstrap_by_dns_resumes_without_dns() -> None:
    """Its IDs are those of the names, so a list of these makes the same cluster."""
    begun = Scene(formed=False).set_desired(0, **BY_DNS).plan(token="first")
    scene = interrupted(2, token="first").set_desired(0, **BY_DNS)
    scene.change(2, "files", bootstrap=step_of(begun, "etcd2").bootstrap)
    made = scene.plan()
    assert (made.kind, made.notes) == ("resume", ("token first",))
    assert actions(made) == [{"etcd1": "bootstrap", "etcd2": "start", "etcd3": "bootstrap"}]
    for number in (1, 2, 3):
        step = step_of(made, host_name(number))
        assert step.member_id == member_id([peer_url(number)], "first")
        assert "ETCD_DISCOVERY_SRV" not in (step.bootstrap or {})
        assert set(parse_initial_cluster((step.bootstrap or {})["ETCD_INITIAL_CLUSTER"])) == {"etcd1", "etcd2", "etcd3"}


def test_the_token_may_come_from_any_host() -> None:
    """A killed run may have written the next token beside data of the previous."""
    scene = interrupted(1, token="first")
    scene.change(1, "files", bootstrap={"ETCD_INITIAL_CLUSTER_TOKEN": "second"})
    scene.change(3, "files", bootstrap={"ETCD_INITIAL_CLUSTER_TOKEN": "first"})
    assert scene.plan().notes == ("token first",)


def test_a_waiting_server_with_different_settings_restarts_with_the_rest() -> None:
    made = interrupted(2).set_desired(0, settings=CHANGED).plan()
    assert actions(made) == [{"etcd1": "bootstrap", "etcd2": "start", "etcd3": "bootstrap"}]
    step = step_of(made, "etcd2")
    assert [str(change) for change in step.changes] == ["ETCD_SNAPSHOT_COUNT: (none) → 5"]


def test_a_resumed_bootstrap_needs_every_host() -> None:
    assert interrupted(2).leave_out(3).refusal() == {"hosts-missing": ["etcd3"]}


@pytest.mark.parametrize("token", ["", "mine"])
def test_a_first_start_that_failed_at_a_mistyped_address_starts_over(token: str) -> None:
    """No log has more than its initial entries. Existing data is moved aside before any server starts."""
    scene = interrupted(1, token="first").set_desired(2, peer_urls=(ELSEWHERE,))
    made = scene.plan(token=token)
    assert (made.kind, actions(made)) == (
        "bootstrap",
        [{"etcd1": "remove"}, {"etcd1": "bootstrap", "etcd2": "bootstrap", "etcd3": "bootstrap"}],
    )
    aside = made.turns[0].steps[0]
    assert (aside.decommission, aside.last_index, aside.remove) == (True, 3, "")
    used = {(step.bootstrap or {})["ETCD_INITIAL_CLUSTER_TOKEN"] for step in made.turns[1].steps}
    assert len(used) == 1
    assert used != {"first"}
    assert run(scene.world, scene.desired, OPTIONS) == "bootstrap"
    assert run(scene.world, scene.desired, OPTIONS) == "nothing"


def test_two_interrupted_first_starts_start_over() -> None:
    scene = interrupted(1, token="first")
    scene.observed["etcd2"] = interrupted(2, token="second").observed["etcd2"]
    assert actions(scene.plan())[0] == {"etcd1": "remove", "etcd2": "remove"}


def test_a_first_start_does_not_start_over_if_others_may_have_formed() -> None:
    """The others may be members that left the inventory, or those of an existing cluster that a host was to join."""
    fewer = interrupted(1).set_desired(2, peer_urls=(ELSEWHERE,))
    del fewer.desired[2], fewer.observed["etcd3"]
    joining = interrupted(1).set_desired(2, peer_urls=(ELSEWHERE,))
    first = {**(joining.observed["etcd1"].files.bootstrap or {}), "ETCD_INITIAL_CLUSTER_STATE": "existing"}
    joining.change(1, "files", bootstrap=first)
    for scene in (fewer, joining):
        assert scene.refusal() == {"first-start-differs": ["etcd1"]}


def test_no_resume_once_a_log_has_more_than_initial_entries() -> None:
    """``bootstrap.env`` is everywhere, and yet two of three acknowledged writes: the third must not start empty."""
    scene = Scene(formed=False)
    run(scene.world, scene.desired, OPTIONS, budget=20)
    for host in scene.world.hosts:
        assert host.bootstrap
    scene = scene.down(1, 2, 3).wipe(3)
    assert [one.files.bootstrap is not None for one in scene.observed.values()] == [True] * 3
    made = scene.plan()
    assert made.kind == "cold-start"
    assert actions(made) == [{"etcd1": "start", "etcd2": "start"}]
    assert "etcd3" in warned(made)


def test_a_lagging_and_a_wiped_member_do_not_bootstrap() -> None:
    """A lags, B and C acknowledged writes, C's disk is lost: A and C would make a healthy, empty cluster."""
    scene = interrupted(1, 2, token="mine")
    scene.change(1, "data", last_index=3).change(2, "data", last_index=203)
    for number in (1, 2):
        scene.change(number, process=None, local=None)
    scene.change(3, "files", bootstrap=scene.observed["etcd1"].files.bootstrap)
    made = scene.plan()
    assert made.kind == "cold-start"
    assert actions(made) == [{"etcd1": "start", "etcd2": "start"}]
    scene.change(2, "data", state="empty", member_id="", cluster_id="", last_index=None)
    # B's disk is gone, too: what A has is all there is, and nothing was ever written as far as anyone can know.
    assert scene.plan().kind == "resume"


def test_a_queued_first_start_keeps_its_token() -> None:
    """systemd may start the server at any moment, with the files that it has."""
    scene = Scene(formed=False).change(1, "files", bootstrap={"ETCD_INITIAL_CLUSTER_TOKEN": "first"})
    assert scene.change(1, "service", queued=True).plan().notes == ("token first",)


def test_one_entry_too_many_is_not_an_interrupted_bootstrap() -> None:
    """The entry after those of the members is a leader's: a majority was there, and may have written."""
    scene = interrupted(2, token="first")
    assert scene.change(2, "data", last_index=3).plan().kind == "resume"
    assert scene.change(2, "data", last_index=4).refusal() == {
        "quorum-lost": ["etcd", "etcd2"],
        "member-data-lost": ["etcd1", "etcd3"],
    }


def test_a_resumed_bootstrap_is_refused_if_the_data_cannot_move() -> None:
    scene = interrupted(2).set_desired(2, data_dir="/srv/etcd")
    scene.change(2, "data", moves=(DataMove("/a", "/b", problem="it is full"),))
    assert scene.refusal() == {"data-dir-changed": ["etcd2"]}


def test_the_plan_tells_a_waiting_server_from_a_stopped_server() -> None:
    waiting, stopped = interrupted(2).plan(), interrupted(2).down(2).plan()
    assert ["interrupted" in step.reason for step in steps_of(stopped)] == [True, True, True]
    assert ["interrupted" in step.reason for step in steps_of(waiting)] == [True, False, True]


def test_a_member_with_data_starts_without_its_dns_settings() -> None:
    scene = Scene().down(2).change(2, "files", bootstrap=BY_DNS["first_start"])
    assert step_of(scene.plan(), "etcd2").bootstrap == {}
