# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs keep left-behind members fenced, and report what prevents that."""

from __future__ import annotations

import dataclasses
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import FenceRecord, ObservedFence
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.left_behind_members import (
    describe_problems,
    find_left_behind_members,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE, Source
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.snapshots.restore import find_latest_id
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import cluster_status
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.table import format_status
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.datacenters.failed_over import (
    RECORD,
    after_failover,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    CHANGED,
    UNHEALTHY,
    Scene,
    actions,
    at_version,
    hosts_in,
    step_of,
    warned,
    warnings_with,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import make_desired, peer_url


def status_of(scene: Scene) -> str:
    return format_status(cluster_status("etcd", scene.observed, {}, {host: host for host in scene.observed}))


def test_left_behind_members_are_named_until_they_are_removed() -> None:
    scene = after_failover()
    plan = scene.plan(datacenter="ams")
    assert not plan.turns
    assert "-e etcd_remove_members=fra1" in warned(plan)
    assert "-e etcd_remove_members=fra1" in status_of(scene)
    assert [lost.label for lost in find_left_behind_members(scene.observed.values())] == ["fra1"]
    plan = scene.plan(datacenter="ams", remove=("fra1",))
    assert "-e etcd_remove_members" not in warned(plan)
    assert plan.fence_record == FenceRecord({"etcd1": peer_url(1)}, ("9",))
    assert actions(plan) == [dict.fromkeys(scene.observed, "sync_files")]


def after_rebuild() -> Scene:
    """Return a cluster whose member etcd2 was lost in a failover, and has been rebuilt at another address."""
    members = {"etcd1": peer_url(1), "etcd2": "http://10.9.0.2:2380"}
    return after_failover(FenceRecord(members, ("9",), replaced=("10.9.0.2:2380",)))


def test_a_lost_address_is_reported_although_its_name_is_back() -> None:
    scene = after_rebuild()
    plan = scene.plan(datacenter="ams")
    assert not plan.turns
    for text in (warned(plan), status_of(scene)):
        assert "-e etcd_remove_members=10.9.0.2:2380" in text
    assert scene.refusal(datacenter="ams", remove=("etcd1",)) == {"lost-members-unfenced": ["10.9.0.2:2380"]}


def test_dropping_a_lost_address_removes_no_member() -> None:
    scene = after_rebuild()
    plan = scene.plan(datacenter="ams", remove=("10.9.0.2:2380",))
    assert plan.fence_record == FenceRecord({"etcd1": peer_url(1)}, ("9",))
    assert actions(plan) == [dict.fromkeys(scene.observed, "sync_files")]


def test_removing_a_member_does_not_drop_its_lost_namesake() -> None:
    record = after_rebuild().plan(datacenter="ams", remove=("etcd2",)).fence_record
    assert record is not None
    assert "http://10.9.0.2:2380" in record.members.values()

    removed = after_failover(record).unlist(2).leave_out(2)
    repeated = removed.plan(datacenter="ams", remove=("etcd2",))
    assert (repeated.fence_record, repeated.turns) == (record, ())
    assert "-e etcd_remove_members=10.9.0.2:2380" in warned(repeated)


def test_a_record_of_an_earlier_release_learns_of_a_namesake_without_a_restart() -> None:
    earlier = FenceRecord({"etcd1": peer_url(1), "etcd2": "http://10.9.0.2:2380"}, ("9",))
    scene = after_failover(earlier)
    plan = scene.plan(datacenter="ams", remove=("etcd2",))
    assert plan.fence_record == dataclasses.replace(earlier, replaced=("10.9.0.2:2380",))
    # An interruption after the removal must find the record updated.
    assert actions(plan) == [{"etcd1": "sync_files", "etcd3": "sync_files"}, {"etcd2": "remove"}]


def test_an_address_that_a_current_member_leaves_is_dropped() -> None:
    record = FenceRecord({"etcd1": peer_url(1), "etcd2": peer_url(2)}, ("9",))
    remaining = FenceRecord({"etcd1": peer_url(1)}, ("9",))
    moved = after_failover(record).set_desired(2, peer_urls=("http://10.0.7.2:2380",))
    assert moved.plan(datacenter="ams").fence_record == remaining
    scene = after_failover(record)
    scene.leave_out(2)
    assert scene.plan(datacenter="ams").fence_record == record, "an absent host has not left"
    assert scene.plan(datacenter="ams", remove=(scene.ids[2],)).fence_record == remaining


def test_the_status_says_why_a_start_waits() -> None:
    """The run's own check finds nothing, because the server that has caused the doubt is silent now."""
    scene = Scene().down(1).change(1, fence=ObservedFence())
    scene.change(1, "service", state="activating", queued=True, fenced="ams1 cannot be identified")
    assert "ams1 cannot be identified" in status_of(scene)
    assert "ExecStartPre" not in status_of(scene)


def test_a_member_without_the_record_gets_it() -> None:
    plan = after_failover().change(3, fence=ObservedFence(watcher="running")).plan(datacenter="ams")
    assert (actions(plan), plan.fence_record) == ([{"etcd3": "sync_files"}], RECORD)


def test_the_last_address_that_the_left_behind_members_know_stays() -> None:
    assert after_failover().refusal(datacenter="ams", remove=("etcd1",)) == {"lost-members-unfenced": ["fra1"]}
    moved = after_failover().set_desired(1, peer_urls=("http://10.0.7.1:2380",))
    assert moved.refusal(datacenter="ams") == {"lost-members-unfenced": ["fra1"]}
    assert after_failover().plan(datacenter="ams", remove=("etcd2",)).turns


@pytest.mark.parametrize(
    ("desired", "remove"),
    [
        pytest.param({}, ("etcd1",), id="removal"),
        pytest.param({"peer_urls": ("http://10.0.7.1:2380",)}, (), id="address"),
        pytest.param({"settings": {"ETCD_PEER_TRUSTED_CA_FILE": "/new/ca.crt"}}, (), id="CA"),
    ],
)
def test_fencing_on_proof_restricts_no_change_but_says_once_who_becomes_unfenced(
    desired: dict[str, t.Any], remove: tuple[str, ...]
) -> None:
    options = {"fencing": True, "fences_on_proof": True, "remove": remove}
    made = after_failover().set_desired(1, **desired).plan(**options)
    assert warnings_with(made, "no longer stop", "fra1")
    assert made.fence_record is not None
    assert made.fence_record.unfenced == ("10.9.0.1:2380",)
    repeated = after_failover(made.fence_record).set_desired(1, **desired).plan(**options)
    assert (warnings_with(repeated, "no longer stop"), repeated.fence_record) == ([], made.fence_record)


def test_other_changes_keep_left_behind_members_fenced_on_proof() -> None:
    made = after_failover().set_desired(0, settings=CHANGED).plan(fencing=True, fences_on_proof=True, remove=("etcd2",))
    assert (warnings_with(made, "no longer stop"), made.fence_record) == ([], RECORD)


def test_other_tls_files_cause_a_warning() -> None:
    scene = after_failover().set_desired(0, settings={"ETCD_PEER_TRUSTED_CA_FILE": "/new/ca.crt"})
    assert warnings_with(scene.plan(datacenter="ams"), "TLS", "fra1")
    assert not warnings_with(after_failover().set_desired(0, settings=CHANGED).plan(datacenter="ams"), "TLS")


def test_a_watcher_is_repaired_without_a_restart() -> None:
    scene = after_failover().change(2, "fence", watcher="missing").change(3, "fence", watcher="failing")
    plan = scene.plan(datacenter="ams")
    assert actions(plan) == [{"etcd2": "sync_files"}]
    assert re.search(r"etcd2: .*etcd-fence\.service.*quorum\.etcd\.site", status_of(scene))


def test_a_problem_of_several_hosts_is_shown_once() -> None:
    scene = after_failover()
    for number in (1, 3):
        scene.change(number, "fence", problems=("it \x1b[2J fails",))
    text = status_of(scene)
    assert [hosts_in(line) for line in text.splitlines() if "[2J" in line] == [["etcd1", "etcd3"]]
    assert "\x1b" not in text


def test_a_release_that_fails_after_a_removal_causes_a_warning() -> None:
    scene = at_version(Scene(), 2, "3.6.3")
    assert "3.6.4" not in warned(scene.plan())
    removals: list[dict[str, t.Any]] = [
        {"remove": ("etcd3",)},
        {"replace": ("etcd3",)},
        {"replace_lost": True},
        {"datacenter": "ams"},
    ]
    for options in removals:
        assert [hosts_in(warning) for warning in warnings_with(scene.plan(**options), "3.6.4")] == [["etcd2"]]


def test_a_restore_follows_its_own_cluster_and_not_the_greatest_id() -> None:
    own, later, foreign = "1000000000000000", "1000000000000009", "f000000000000000"
    template = Scene().observed["etcd1"]
    hosts = [
        dataclasses.replace(template, data=dataclasses.replace(template.data, cluster_id=cluster_id))
        for cluster_id in (own, foreign)
    ]
    assert find_latest_id(hosts, [own]) == own
    assert find_latest_id([], [own, "9"]) == own
    seen = dataclasses.replace(hosts[0], fence=ObservedFence(related_ids=(later,)))
    assert find_latest_id([seen, hosts[1]], [own]) == later


def test_a_restore_that_removes_every_member_is_invalid() -> None:
    source = Source("file", "a snapshot", "/tmp/x", "etcd2", "/srv/x.db")
    with pytest.raises(InvalidInput, match="etcd_remove_members"):
        Scene().plan(operation=RESTORE, source=source, allow_data_loss=True, remove=("etcd1", "etcd2", "etcd3"))


def test_a_left_behind_member_can_be_dropped_by_its_address_in_any_case() -> None:
    scene = after_failover(FenceRecord({"etcd1": peer_url(1), "fra1": "http://fra1.example.com:2380"}))
    record = scene.plan(datacenter="ams", remove=("FRA1.example.com:2380",)).fence_record
    assert record == FenceRecord({"etcd1": peer_url(1)})


def test_the_record_on_a_host_of_another_cluster_is_ignored() -> None:
    scene = Scene().down(3).change(3, fence=ObservedFence(RECORD)).change(3, "data", cluster_id="f", member_id="abc")
    assert find_left_behind_members(scene.observed.values()) == []
    assert scene.plan(datacenter="ams", replace=("etcd3",)).fence_record == FenceRecord()
    assert find_left_behind_members(scene.change(3, local=UNHEALTHY).observed.values()) == []


def test_left_behind_members_are_found_without_a_quorum() -> None:
    scene = after_failover().change_all(local=None, process=None)
    assert [lost.name for lost in find_left_behind_members(scene.observed.values(), scene.desired)] == ["fra1"]


def test_a_host_that_joins_at_the_recorded_address_is_not_lost() -> None:
    scene = after_failover(FenceRecord({"etcd1": peer_url(1), "etcd4": peer_url(4)}))
    assert [lost.name for lost in find_left_behind_members(scene.observed.values())] == ["etcd4"]
    assert find_left_behind_members(scene.observed.values(), [make_desired(4)]) == []


@pytest.mark.parametrize(("scene", "label"), [(after_failover, "fra1"), (after_rebuild, "10.9.0.2:2380")])
def test_the_warning_names_a_left_behind_member_before_the_option_that_drops_it(
    scene: t.Callable[[], Scene], label: str
) -> None:
    (warning,) = scene().plan(datacenter="ams").warnings
    description, option = warning.split("-e etcd_remove_members=")
    assert (description.count(label), option) == (1, label)
    assert "quorum.etcd.site" in description


def test_a_member_on_an_absent_host_keeps_the_left_behind_members_fenced_until_it_is_removed() -> None:
    scene = after_failover().leave_out(1)
    assert scene.plan(datacenter="ams").kind == "nothing"
    assert scene.refusal(datacenter="ams", remove=("etcd1",)) == {"lost-members-unfenced": ["fra1"]}


def test_a_run_is_not_refused_if_the_left_behind_members_already_know_no_address() -> None:
    made = after_failover(FenceRecord({"fra1": "http://10.9.0.1:2380"})).plan(datacenter="ams")
    assert warnings_with(made, "-e etcd_remove_members=fra1")


def test_a_replaced_peer_ca_file_causes_a_warning() -> None:
    settings = {"ETCD_PEER_TRUSTED_CA_FILE": "/ca.crt"}
    scene = after_failover().set_desired(0, settings=settings).run_with(settings, 1, 2, 3)
    assert not warnings_with(scene.plan(datacenter="ams"), "TLS")
    assert warnings_with(scene.change(2, "process", outdated=("/ca.crt",)).plan(datacenter="ams"), "TLS", "fra1")


def test_the_status_says_nothing_about_a_fence_service_that_runs() -> None:
    assert list(describe_problems(after_failover().observed)) == []


@pytest.mark.parametrize("field", ["stop", "doubt"])
def test_a_fenced_member_is_reported_with_the_cause(field: str) -> None:
    scene = after_failover().change(2, "fence", **{field: "ams1 serves"})
    (problem,) = describe_problems(scene.observed)
    assert (hosts_in(problem), "ams1 serves" in problem) == (["etcd2"], True)
    assert ("touch " in problem) == (field == "doubt"), "only a doubt may be overridden"


def test_the_plan_shows_the_members_that_a_record_gains() -> None:
    made = after_failover().change(3, fence=ObservedFence(watcher="running")).plan(datacenter="ams")
    (change,) = step_of(made, "etcd3").changes
    assert (change.before, change.after) == (None, "etcd1, fra1")


def test_a_host_without_data_has_no_record_to_correct() -> None:
    scene = after_failover().more(4).change(4, fence=ObservedFence(watcher="running"))
    assert not any("fra1" in str(change) for change in step_of(scene.plan(datacenter="ams"), "etcd4").changes)


def test_a_cluster_without_fencing_and_without_left_behind_members_gets_no_record() -> None:
    assert Scene().plan().fence_record is None


def test_the_left_behind_members_stay_recorded_when_fencing_goes_off() -> None:
    record = after_failover().plan().fence_record
    assert record == FenceRecord({"fra1": "http://10.9.0.1:2380"}, ("9",), unfenced=("10.9.0.1:2380",))


def test_a_restore_of_another_cluster_follows_the_cluster_on_the_hosts() -> None:
    host = Scene().observed["etcd1"]
    assert find_latest_id([host], ["1000000000000000"]) == host.data.cluster_id
    assert find_latest_id([], []) == "0"


def test_a_plan_that_replaces_a_fenced_member_does_not_ask_for_that_again() -> None:
    scene = after_failover().down(3).change(3, fence=ObservedFence(stop="ams1 serves"))
    scene.change(3, "data", cluster_id="9", member_id="abc")
    assert "ams1 serves" not in warned(scene.plan(fencing=True, replace=("etcd3",)))


def test_fencing_keeps_a_rejoining_member_in_the_record() -> None:
    record = FenceRecord({"etcd1": peer_url(1), "etcd4": peer_url(4)})
    made = after_failover(record).more(4).plan(fencing=True)
    assert made.fence_record == record
    assert [step.action for turn in made.turns for step in turn.steps] == ["join"]
