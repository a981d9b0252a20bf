# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import re

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Versions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    OPTIONS,
    Scene,
    actions,
    interrupted,
    mixed,
    step_of,
    steps_of,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import make_desired, peer_url, run


@pytest.mark.parametrize("versions", [("3.4.45", "3.5.35"), ("3.5.35", "3.4.45")])
def test_there_is_no_way_between_3_4_and_3_5_with_authentication(versions: tuple[str, str]) -> None:
    before, after = versions
    scene = Scene(version=before).set_desired(0, version=after)
    refused = scene.refusal(users=True, allow_downgrade=True)
    assert refused == {"upgrade-with-authentication": ["etcd1", "etcd2", "etcd3"]}
    steps = steps_of(scene.plan(allow_downgrade=True))
    assert [(step.action, step.downgrade) for step in steps] == [("restart", "")] * 3


@pytest.mark.parametrize(
    ("version", "serving", "stopped"),
    [
        ("3.8.0", "minor-version-skipped", "minor-version-skipped"),
        ("3.5.35", "downgrade-not-allowed", "downgrade-needs-quorum"),
    ],
)
def test_versions_are_refused_before_anything_happens(version: str, serving: str, stopped: str) -> None:
    for scene, code in ((Scene(), serving), (Scene().down(1, 2, 3), stopped)):
        assert scene.set_desired(0, version=version).refusal() == {code: ["etcd1", "etcd2", "etcd3"]}


def test_the_reason_for_a_version_change_names_both_versions() -> None:
    scene = (
        Scene()
        .set_desired(1, version="3.6.17")
        .set_desired(2, version="3.6.11")
        .set_desired(3, settings={"ETCD_LOG_LEVEL": "debug"})
    )
    steps = steps_of(scene.plan())
    assert {step.host: re.findall(r"\w+grade|3[.\d]+", step.reason) for step in steps} == {
        "etcd1": ["upgrade", "3.6.16", "3.6.17"],
        "etcd2": ["downgrade", "3.6.16", "3.6.11"],
        "etcd3": [],
    }


@pytest.mark.parametrize("index", [0, 9])
def test_a_snapshot_comes_before_a_version_that_cannot_read_the_log(index: int) -> None:
    scene = Scene().set_desired(0, version="3.7.3")
    for number in (1, 2, 3):
        scene.change(number, "data", v2_index=index)
    steps = steps_of(scene.plan())
    assert [(step.action, step.snapshot, step.wait_for_quorum) for step in steps] == [("restart", index, True)] * 3
    assert ["snapshot" in step.reason for step in steps] == [bool(index)] * 3


def test_a_stopped_member_takes_its_snapshot() -> None:
    scene = Scene().down(2).set_desired(0, version="3.7.3")
    for number in (1, 2, 3):
        scene.change(number, "data", v2_index=9)
    step = step_of(scene.plan(), "etcd2")
    assert (step.action, step.snapshot) == ("start", 9)


def test_no_snapshot_can_be_taken_at_an_address_that_the_host_has_lost() -> None:
    scene = Scene()
    environment = {**(scene.observed["etcd2"].files.environment or {}), "ETCD_LISTEN_PEER_URLS": peer_url(2)}
    scene.change(2, "files", environment=environment).change(2, "system", addresses=("10.9.9.2",))
    moved = "http://10.9.9.2:2380"
    scene.desired[1] = make_desired(2, peer_urls=(moved,), settings={"ETCD_LISTEN_PEER_URLS": moved})
    assert actions(scene.plan()) == [{"etcd2": "restart"}]
    scene.desired[1] = make_desired(2, version="3.7.3", peer_urls=(moved,), settings={"ETCD_LISTEN_PEER_URLS": moved})
    scene.change(2, "data", v2_index=9)
    assert scene.refusal() == {"address-before-upgrade": ["etcd2"]}


def test_without_quorum_no_snapshot_can_be_taken() -> None:
    scene = Scene().down(1, 2, 3).set_desired(0, version="3.7.3")
    for number in (1, 2, 3):
        scene.change(number, "data", v2_index=9)
    assert scene.refusal() == {"snapshot-needs-quorum": ["etcd1", "etcd2", "etcd3"]}
    for number in (1, 2, 3):
        scene.change(number, "data", v2_index=0)
    assert scene.plan().kind == "cold-start"


def test_v2_keys_block_an_upgrade_to_3_6() -> None:
    scene = Scene(version="3.5.35").set_desired(0, version="3.6.16")
    for number in (1, 2, 3):
        scene.change(number, "data", v2_index=9, v2_keys=number == 2)
    assert scene.refusal() == {"v2-data-left": ["etcd2"]}
    scene.set_desired(0, settings={"ETCD_V2_DEPRECATION": "write-only-skip-check"})
    assert len(scene.plan().turns) == 3


def test_an_enabled_v2_api_blocks_an_upgrade_to_3_6() -> None:
    """Members with 3.6 panic on v2 requests from others."""
    scene = Scene(version="3.5.35").set_desired(0, settings={"ETCD_ENABLE_V2": "true"})
    run(scene.world, scene.desired, OPTIONS)
    assert scene.observe().set_desired(0, version="3.6.16").refusal() == {"v2-api-enabled": ["etcd1", "etcd2", "etcd3"]}


def test_an_unfinished_upgrade_continues_or_is_reverted() -> None:
    """One runs the new version already; the others follow."""
    scene = mixed("3.7.3", "3.6.16", "3.6.16", desired="3.7.3", cluster="3.6.0")
    made = scene.plan()
    assert sorted(host for turn in actions(made) for host in turn) == ["etcd2", "etcd3"]
    assert [re.findall(r"3\.\d", note) for note in made.notes] == [["3.6", "3.7"]]
    # and may be taken back until the last has followed: the cluster still is at 3.6
    made = scene.set_desired(0, version="3.6.16").plan()
    assert actions(made) == [{"etcd1": "restart"}]
    assert step_of(made, "etcd1").downgrade == ""


def test_a_downgrade_is_refused_unless_it_is_allowed() -> None:
    scene = mixed("3.7.3", "3.7.3", "3.7.3", desired="3.6.16", cluster="3.7.0")
    assert scene.refusal() == {"downgrade-not-allowed": ["etcd1", "etcd2", "etcd3"]}
    made = scene.plan(allow_downgrade=True)
    steps = steps_of(made)
    assert [(step.action, step.downgrade, step.wait_for_quorum) for step in steps] == [("restart", "3.6", True)] * 3
    assert [re.findall(r"3\.\d", note) for note in made.notes] == [["3.6"]]


def test_a_downgrade_in_progress_continues() -> None:
    scene = mixed("3.6.16", "3.7.3", "3.7.3", desired="3.6.16", cluster="3.6.0", target="3.6.0")
    steps = steps_of(scene.plan())
    assert sorted((step.host, step.downgrade) for step in steps) == [("etcd2", "3.6"), ("etcd3", "3.6")]


def test_a_finished_downgrade_needs_nothing() -> None:
    scene = mixed("3.6.16", "3.6.16", "3.6.16", desired="3.6.16", cluster="3.6.0", target="3.6.0")
    assert scene.plan().kind == "nothing"


def test_a_downgrade_that_is_no_longer_desired_is_cancelled() -> None:
    """Before the first restart, or where nothing else is to be done in a turn of its own."""
    scene = mixed("3.6.16", "3.7.3", "3.7.3", desired="3.7.3", cluster="3.6.0", target="3.6.0")
    made = scene.plan()
    assert actions(made) == [{"etcd1": "restart"}]
    assert step_of(made, "etcd1").downgrade == "cancel"
    assert any("cancelled" in note and "3.6" in note for note in made.notes)
    scene = mixed("3.7.3", "3.7.3", "3.7.3", desired="3.7.3", cluster="3.6.0", target="3.6.0")
    made = scene.plan()
    assert actions(made) == [{"etcd1": "sync_files"}]
    assert step_of(made, "etcd1").downgrade == "cancel"


def test_a_downgrade_continues_while_one_host_needs_it() -> None:
    scene = mixed("3.7.3", "3.7.3", "3.6.16", desired="3.7.3", cluster="3.6.0", target="3.6.0")
    scene.set_desired(3, version="3.6.16")
    assert scene.plan().kind == "nothing"


def test_a_downgrade_continues_while_a_new_member_needs_it() -> None:
    scene = mixed("3.7.3", "3.7.3", "3.7.3", desired="3.7.3", cluster="3.6.0", target="3.6.0")
    made = scene.more(4).set_desired(4, version="3.6.16").plan()
    assert [(step.host, step.action, step.downgrade) for step in steps_of(made)] == [("etcd4", "join", "")]


def test_a_stopped_member_is_not_downgraded() -> None:
    scene = mixed("3.7.3", "3.7.3", "3.7.3", desired="3.6.16", cluster="3.7.0")
    scene.change(2, process=None, local=None)
    assert scene.refusal(allow_downgrade=True) == {"downgrade-needs-member": ["etcd2"]}


@pytest.mark.parametrize(
    ("release", "expected"), [("/opt/etcd/3.6.14", "3.6.14"), ("/usr/bin", "3.4.23"), ("/nowhere", None), (None, None)]
)
def test_the_version_of_a_stopped_server_comes_from_its_release(release: str | None, expected: str | None) -> None:
    scene = Scene(1).down(1).change(1, "files", release=release)
    releases = (dataclasses.replace(scene.observed["etcd1"].releases[0], path="/usr/bin", version="3.4.23"),)
    found = dataclasses.replace(scene.observed["etcd1"], releases=releases).version
    assert (str(found) if found else None) == expected


def test_a_stopped_member_cannot_skip_a_version() -> None:
    scene = Scene(version="3.5.35").down(2).leave_out(1).leave_out(3).set_desired(2, version="3.7.3")
    assert scene.refusal() == {"minor-version-skipped": ["etcd2"]}


def test_a_lagging_member_does_not_decide_the_cluster_version() -> None:
    """Otherwise it would look like an unfinished upgrade that may be reverted, and servers would stop that cannot
    start again.
    """
    scene = mixed("3.7.3", "3.7.3", "3.7.3", desired="3.6.16", cluster="3.7.0")
    local = scene.observed["etcd2"].local
    assert local is not None
    scene.change(2, local=dataclasses.replace(local, versions=Versions("3.7.3", "3.6.0")))
    assert scene.refusal() == {"downgrade-not-allowed": ["etcd1", "etcd2", "etcd3"]}


def test_an_unhealthy_member_does_not_decide_the_cluster_version() -> None:
    scene = mixed("3.7.3", "3.6.16", "3.6.16", desired="3.6.16", cluster="3.6.0")
    scene.change(1, "local", healthy=False, versions=Versions("3.7.3", "3.7.0"))
    assert actions(scene.plan()) == [{"etcd1": "restart"}]


def test_a_patch_upgrade_has_no_note_about_reverting() -> None:
    assert Scene().set_desired(0, version="3.6.17").plan().notes == ()


@pytest.mark.parametrize(("before", "after"), [("3.5.30", "3.5.35"), ("3.6.14", "3.6.16")])
def test_enable_v2_only_blocks_the_upgrade_to_3_6(before: str, after: str) -> None:
    scene = Scene(version=before).run_with({"ETCD_ENABLE_V2": "true"}, 1, 2, 3).set_desired(0, version=after)
    assert len(scene.plan().turns) == 3


def test_an_upgrade_without_a_snapshot_may_leave_an_address_that_the_host_has_lost() -> None:
    scene = Scene().change(2, "files", environment={"ETCD_LISTEN_PEER_URLS": peer_url(2)})
    scene.change(2, "system", addresses=("10.9.9.2",)).set_desired(2, version="3.6.17")
    assert actions(scene.plan()) == [{"etcd2": "restart"}]


def test_no_snapshot_can_be_taken_by_a_container_that_publishes_a_lost_address() -> None:
    scene = Scene().set_desired(2, version="3.7.3").change(2, "data", v2_index=9)
    scene.change(2, "files", unit="[Service]\nExecStart=/usr/bin/docker run --publish=10.0.0.2:2379:2379 etcd\n")
    assert scene.change(2, "system", addresses=("10.9.9.2",)).refusal() == {"address-before-upgrade": ["etcd2"]}


def test_a_stopped_member_without_a_unit_takes_its_snapshot() -> None:
    scene = Scene().down(2).set_desired(2, version="3.7.3").change(2, "data", v2_index=9)
    assert step_of(scene.change(2, "files", unit=None).plan(), "etcd2").snapshot == 9


def test_a_member_that_has_never_started_may_start_with_another_version_than_is_installed() -> None:
    scene = interrupted(1, 2).change(3, "files", release="/opt/etcd/3.4.45")
    assert step_of(scene.plan(), "etcd3").action == "bootstrap"


def test_a_cluster_without_an_affected_release_gets_no_warning_about_removals() -> None:
    assert not Scene().plan(replace_lost=True).warnings
