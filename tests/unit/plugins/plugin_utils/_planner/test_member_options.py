# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that the options in refusals keep the names that the run was given, and do not override each other."""

from __future__ import annotations

import dataclasses
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import FenceRecord, encode
from ansible_collections.quorum.etcd.plugins.module_utils._core.text import format_extra_vars_option
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.member_options import advise_on_combining
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import HostVars, act, described, variables
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.hosts.host_states import (
    parted,
    restored_on_each,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import OLD, UNSTARTED, Scene

REMOVE, REPLACE = "etcd_remove_members", "etcd_replace_members"


def read_names(texts: t.Iterable[str]) -> dict[str, list[str]]:
    """Return the names in all options of the texts, by variable."""
    found: dict[str, list[str]] = {}
    for variable, names in re.findall(r"-e (etcd_\w+_members)=(\w+(?:,\w+)*)", " ".join(texts)):
        found.setdefault(variable, []).extend(names.split(","))
    return found


def run_plan(scene: Scene, **spec: t.Any) -> dict[str, t.Any]:
    """Return the result of the action ``plan``, with these variables on all hosts."""
    hostvars = HostVars()
    for number, host in enumerate(scene.observed, start=1):
        scene.change(number, "system", addresses=(f"10.0.0.{number}",))
        hostvars[host] = {
            "__etcd_observed": {"server": encode(scene.observed[host]), "spec": described(number, **spec)}
        }
    hosts = list(hostvars)
    return act(hosts, variables(hostvars, active=hosts, everyone=hosts, batch=hosts))


def list_replaced_names(scene: Scene, **options: t.Any) -> list[t.Sequence[str]]:
    return [read_names([refusal.remedy])[REPLACE] for refusal in scene.refused(**options).refusals]


def test_a_refusal_keeps_the_given_names() -> None:
    scene = Scene().members(*Scene().listed, OLD, UNSTARTED).more(4)
    refused = run_plan(scene, remove=["old"])["hosts"]["etcd1"]
    for text in (refused["msg"], refused["remedy"], refused["refusals"][0]["remedy"]):
        assert read_names([text]) == {REMOVE: ["old", "ff"]}
    assert scene.plan(remove=("old", "ff")).turns


def test_an_ambiguous_name_is_not_kept() -> None:
    scene = Scene().members(*Scene().listed, dataclasses.replace(OLD, name="etcd2"), UNSTARTED)
    refused = run_plan(scene, remove=["etcd2", "ff"])["hosts"]["etcd1"]
    assert read_names([refused["remedy"]]) == {REMOVE: ["ff", "ee"]}


def test_a_note_has_neither_the_given_names_nor_other_members_that_may_be_alive() -> None:
    text = run_plan(Scene().members(*Scene().listed, OLD, UNSTARTED), remove=["gone"])["msg"]
    assert read_names([text]) == {REMOVE: ["old", "ff"]}
    (advice,) = advise_on_combining(text.splitlines())
    assert advice in text


def test_returned_hosts_share_one_option() -> None:
    scene = Scene().more(4, 5)
    for number in (4, 5):
        scene.change(number, "files", environment={})
        scene.change(number, "data", state="initialised", member_id=f"ab{number}")
    assert list_replaced_names(scene) == [["etcd4", "etcd5"]] * 2
    assert scene.plan(replace=("etcd4", "etcd5")).turns


def test_the_options_for_returned_hosts_keep_the_given_names() -> None:
    scene = Scene(5).down(4, 5).unlist(4).unlist(5).more(6)
    for refusal in scene.refused(remove=("gone",), replace=("etcd6",)).refusals:
        assert read_names([refusal.remedy]) == {
            REMOVE: ["gone", "etcd4", "etcd5"],
            REPLACE: ["etcd6", "etcd4", "etcd5"],
        }


def test_the_advice_on_a_left_behind_member_lacks_the_member_that_the_run_removes() -> None:
    record = FenceRecord({"gone": "http://10.9.0.1:2380"}, ("9",))
    text = run_plan(Scene().change_all("internal", record_without_fencing=record), remove=["etcd3"])["msg"]
    assert read_names([text]) == {REMOVE: ["gone"]}


def test_newer_data_keeps_its_own_option() -> None:
    scene = Scene(5).down(4, 5).wipe(4)
    former_ids = (scene.observed["etcd1"].data.cluster_id,)
    scene.unlist(5).change(5, "data", member_id="abc", cluster_id="f", former_ids=former_ids, last_term=5)
    assert list_replaced_names(scene) == [["etcd4"], ["etcd5"]]


def test_a_member_that_may_run_elsewhere_keeps_its_own_option() -> None:
    scene = Scene(5).down(4, 5).wipe(4, 5).relist(5, peer_urls=("http://192.0.2.5:2380",))
    assert list_replaced_names(scene) == [["etcd4"], ["etcd5"]]


def test_a_choice_between_clusters_drops_only_the_names_in_the_kept_cluster() -> None:
    refused = run_plan(parted(restored=False).more(4), replace=["etcd4", "etcd2"])["hosts"]["etcd1"]
    assert read_names([refused["remedy"]]) == {REPLACE: ["etcd4", "etcd2", "etcd3", "etcd4", "etcd1"]}
    assert not list(advise_on_combining([refused["remedy"]]))
    assert list_replaced_names(restored_on_each().more(4), replace=("etcd1", "etcd4")) == [["etcd4", "etcd2", "etcd3"]]


@pytest.mark.parametrize("name", ["a.example", "192.0.2.1:2380", "[2001:db8::1]:2380", "it's", "{{ a }}", "007"])
@pytest.mark.parametrize("ending", [".", ", and", ": then", ""])
def test_only_different_options_need_combining(name: str, ending: str) -> None:
    option, other = (format_extra_vars_option(REMOVE, [each]) for each in (name, "other"))
    assert not list(advise_on_combining([option + ending, option]))
    assert len(list(advise_on_combining([option + ending, other]))) == 1
