# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.modules.member import argument_spec as member_spec
from ansible_collections.quorum.etcd.plugins.modules.reconnect import argument_spec as reconnect_spec
from ansible_collections.quorum.etcd.plugins.modules.restore import argument_spec as restore_spec
from ansible_collections.quorum.etcd.plugins.modules.server import server_spec
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE_KEYS, HostPlan, Step, StepAction
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import (
    ProvideOptions,
    RestoreKeysOptions,
    StartAfterReconnecting,
    StartWithoutWaiting,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._turn.module_calls import Call, Timing, generate_step_calls
from ansible_collections.quorum.etcd.plugins.plugin_utils._turn.run_calls import RunOptions, run_calls
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import make_desired, peer_url

URL = peer_url(1)
ADDED = {"member": {"id": "abc"}, "initial_cluster": "a=http://a,b=http://b"}
PLAN = HostPlan(
    make_desired(1),
    member={"endpoints": ["http://a"], "name": "etcd1", "wait_timeout": 60.0},
    server={"service": "etcd"},
)
FORMER_URL = "http://10.0.0.1:2370"
MOVE = Step("etcd1", "restart", "x", move=True, member_id="f", peer_check="roll_back", former_peer_urls=(FORMER_URL,))


def calls_of(step: Step, phase: str = "turn", plan: HostPlan = PLAN, **how: t.Any) -> list[Call]:
    """Return all module calls of a step. A call that adds a member receives ``ADDED`` as its result."""
    running = generate_step_calls(plan, step, Timing(phase=phase), **how)
    found = [next(running)]
    while True:
        last = found[-1]
        added = last.module == "member" and "id" not in last.options
        try:
            found.append(running.send(ADDED if added else {}))
        except StopIteration:
            return found


def summary(calls: t.Sequence[Call]) -> list[str]:
    return [f"{call.module} {call.options.get('state', call.options.get('phase'))}" for call in calls]


@pytest.mark.parametrize(
    ("step", "expected"),
    [
        (Step("etcd1", "restart", "x"), ["server turn"]),
        (Step("etcd1", "remove", "x", remove="f", decommission=True), ["member absent", "server absent"]),
        (Step("etcd1", "remove", "x", remove="f"), ["member absent"]),
        (Step("etcd1", "restart", "x", move=True, member_id="f"), ["member voter", "server turn"]),
        (Step("etcd1", "start", "x", move=True, promote=True), ["member learner", "server turn", "member voter"]),
        (
            Step("etcd1", "join", "x", remove="f", decommission=True, add="learner", promote=True),
            ["member absent", "server absent", "member learner", "server turn", "member voter"],
        ),
        (MOVE, ["server check", "member voter", "server turn"]),
        (
            Step("etcd1", "join", "x", decommission=True, add="voter", peer_check="fail"),
            ["server absent", "server check", "member voter", "server turn"],
        ),
        (Step("etcd1", "restart", "x", peer_check="roll_back"), ["server turn"]),
        (Step("etcd1", "start", "x", options=StartWithoutWaiting()), ["server start"]),
        (Step("etcd1", "start", "x", options=StartAfterReconnecting({"f": (URL,)})), ["reconnect None", "server turn"]),
    ],
)
def test_each_step_calls_its_modules_in_order(step: Step, expected: list[str]) -> None:
    calls = calls_of(step)
    assert summary(calls) == expected
    specs = {"member": member_spec(), "reconnect": reconnect_spec(), "server": server_spec()}
    for call in calls:
        assert set(call.options) <= set(specs[call.module]["argument_spec"])


def test_the_first_member_looks_for_a_lost_cluster_before_a_new_one_starts() -> None:
    """Once, and only if there is a repository."""
    expected = ({"name": "etcd1", "host": "10.0.0.1", "port": 2380}, {"name": "etcd2", "host": "fd00::2", "port": 2380})
    plan = dataclasses.replace(
        PLAN, cluster="etcd", members=("etcd1", "etcd2"), expected=expected, spec={"backup_restic": ["RESTIC_PASSWORD"]}
    )
    look, _server = calls_of(Step("etcd1", "bootstrap", "x"), plan=plan)
    assert (look.module, look.options["state"], look.options["cluster"]) == ("restore", "listed", "etcd")
    assert look.options["identity"] == {
        "addresses": ["10.0.0.1:2380", "[fd00::2]:2380"],
        "members": ["etcd1", "etcd2"],
    }
    assert set(look.options) <= set(restore_spec()["argument_spec"])
    for step, phase, others in (
        (Step("etcd2", "bootstrap", "x"), "turn", plan),
        (Step("etcd1", "bootstrap", "x"), "wait", plan),
        (Step("etcd1", "join", "x"), "turn", plan),
        (Step("etcd1", "bootstrap", "x"), "turn", dataclasses.replace(plan, spec={"backup_restic": []})),
    ):
        assert [call.module for call in calls_of(step, phase, others)] == ["server"]


def test_only_a_member_that_already_listens_there_skips_the_gate() -> None:
    expected: dict[StepAction, bool | None] = {"sync_files": True, "restart": None}
    for action, allowed in expected.items():
        (move, _server) = calls_of(Step("etcd1", action, "x", move=True, member_id="f"))
        assert move.options.get("allow_downtime") is allowed


def test_a_decommissioned_log_must_not_have_grown() -> None:
    (server,) = calls_of(Step("etcd1", "remove", "x", decommission=True, last_index=3))
    assert server.options["last_index"] == 3


def test_a_lost_member_is_only_removed_while_its_server_is_down() -> None:
    (member,) = calls_of(Step("etcd1", "remove", "x", remove="f", unless_healthy=True))
    assert member.options["unless_healthy"] is True
    assert "name" not in member.options, "the name of this host would contradict the ID"
    assert member.options["config_dir"] == "/etc/etcd", "where the change is noted"
    assert set(member.options) <= set(member_spec()["argument_spec"])


def test_the_removal_of_a_lost_member_has_a_shorter_wait() -> None:
    """etcd adds none while one is down, and nobody in this run starts it."""
    waits = [
        calls_of(Step("etcd1", "join", "x", add="learner", strangers=strangers))[0].options["wait_timeout"]
        for strangers in (True, False)
    ]
    assert waits == [20.0, 60.0]


def test_check_mode_leaves_the_membership_out() -> None:
    step = Step("etcd1", "join", "x", remove="f", decommission=True, add="learner", promote=True)
    assert summary(calls_of(step, check_mode=True)) == ["server absent", "server turn"]


def test_a_new_member_starts_with_what_adding_it_returned() -> None:
    server = calls_of(Step("etcd1", "join", "x", add="learner"))[-1]
    assert server.options["action"] == "bootstrap"
    assert server.options["member_id"] == "abc"
    assert server.options["bootstrap_environment"] == {
        "ETCD_INITIAL_CLUSTER": ADDED["initial_cluster"],
        "ETCD_INITIAL_CLUSTER_STATE": "existing",
    }


def test_in_two_phases_the_promotion_comes_last() -> None:
    step = Step("etcd1", "start", "x", move=True, promote=True)
    assert summary(calls_of(step, "start")) == ["member learner", "server start"]
    assert summary(calls_of(step, "wait")) == ["server wait", "member voter"]


def test_a_member_that_waits_for_others_is_not_promoted_yet() -> None:
    running = generate_step_calls(
        PLAN, Step("etcd1", "start", "x", promote=True), Timing(return_after=5.0, failed_peers=("b",))
    )
    options = next(running).options
    assert (options["return_after"], options["failed_peers"]) == (5.0, ["b"])
    with pytest.raises(StopIteration):
        running.send({"waiting": True})


def test_a_server_with_much_data_is_waited_for_while_it_moves() -> None:
    """The run shows the progress every 20 seconds. If nothing moves, the module's own limit applies."""
    running = generate_step_calls(PLAN, Step("etcd1", "join", "x", promote=True), Timing())
    first = next(running).options
    calls = [running.send({"waiting": True, "progress": progress}) for progress in ("1 of 9", "")]
    assert [call.options for call in calls] == [{**first, "phase": "wait", "return_after": wait} for wait in (20.0, 0)]
    assert running.send({"waiting": False, "progress": ""}).options["state"] == "voter"


@pytest.mark.parametrize("timing", [Timing(), Timing(phase="start", return_after=5.0)])
def test_a_copy_of_the_data_is_waited_for(timing: Timing) -> None:
    running = generate_step_calls(PLAN, Step("etcd1", "restart", "x"), timing)
    first = next(running).options
    again = {**first, "return_after": 20.0, "job": "a"}
    assert [running.send({"waiting": True, "job": "a"}).options for _time in range(2)] == [again, again]
    with pytest.raises(StopIteration):
        running.send({"waiting": False})


@pytest.mark.parametrize(("action", "stops"), [("bootstrap", True), ("join", True), ("start", False)])
def test_a_proxy_stops_before_its_host_starts_as_a_member(action: StepAction, stops: bool) -> None:
    plan = HostPlan(make_desired(1), has_proxy=True)
    first = calls_of(Step("etcd1", action, "x"), plan=plan)[0]
    assert (first == Call("proxy", {"service": "etcd-proxy", "state": "absent"})) is stops


def test_a_first_start_by_discovery_has_its_token_and_secrets() -> None:
    found = {"ETCD_DISCOVERY_TOKEN": "x"}
    how: dict[str, t.Any] = {"discovery": found, "secrets": {"ETCD_DISCOVERY_PASSWORD": "p"}}
    (server,) = calls_of(Step("etcd1", "bootstrap", "x", bootstrap={"A": "b"}, token="t"), **how)
    assert server.options["bootstrap_environment"] == {"A": "b", **found}
    assert server.options["bootstrap_secrets"] == {"ETCD_DISCOVERY_PASSWORD": "p"}
    (later,) = calls_of(Step("etcd1", "restart", "x"), **how)
    assert not {"bootstrap_environment", "bootstrap_secrets"} & set(later.options)


def test_a_packages_server_is_only_removed_while_unused() -> None:
    step = Step("etcd1", "bootstrap", "x", bootstrap={}, member_id="abc", decommission=True, unused=True)
    decommission, start = calls_of(step)
    assert (decommission.options["state"], decommission.options["unused"], start.options["member_id"]) == (
        "absent",
        True,
        "abc",
    )
    assert calls_of(step, check_mode=True)[1].options["member_id"] == "", "the data of another member is still there"


def test_a_backup_in_another_format_is_uploaded_to_the_host_that_converts_it() -> None:
    provide = ProvideOptions("convert", "/srv/etcd.tgz", keep=True)
    whole = Step("etcd1", "provide", "x", options=dataclasses.replace(provide, download=True))
    keys = Step(
        "etcd1", RESTORE_KEYS, "x", options=RestoreKeysOptions(provide, ("/app/",), overwrite=True, delete=False)
    )
    for step in (whole, keys):
        assert calls_of(step)[0].upload == {"snapshot": "/srv/etcd.tgz"}
    on_host = Step("etcd1", "provide", "x", options=dataclasses.replace(provide, kind="file"))
    assert not calls_of(on_host)[0].upload


@pytest.mark.parametrize(
    ("step", "phase", "failure", "listed"),
    [
        (MOVE, "check", {}, []),
        (MOVE, "turn", {}, [URL, FORMER_URL]),
        (MOVE, "wait", {"peer_urls": [FORMER_URL], "rolled_back": True}, [URL, FORMER_URL]),
        (MOVE, "turn", {"peer_urls": [URL]}, [URL]),
        (MOVE, "turn", {"unreachable": True}, [URL]),
        (
            dataclasses.replace(MOVE, former_peer_urls=()),
            "turn",
            {"peer_urls": [FORMER_URL], "rolled_back": True},
            [URL],
        ),
        (Step("etcd1", "sync_files", "x"), "turn", {"peer_urls": [FORMER_URL], "rolled_back": True}, [FORMER_URL]),
    ],
)
def test_a_failed_move_lists_the_member_where_its_server_listens(
    step: Step, phase: str, failure: dict[str, t.Any], listed: list[str]
) -> None:
    urls = []

    def run_module(call: Call) -> dict[str, t.Any]:
        if call.module == "member":
            urls.extend(call.options["peer_urls"])
        elif call.options["phase"] == phase:
            return {"failed": True, "msg": "It failed. Repair it.", "remedy": "Repair it.", **failure}
        return {"waiting": True}

    result = run_calls(generate_step_calls(PLAN, step, Timing()), RunOptions({}, {}, None, 0.0), run_module, print)
    assert urls == listed
    assert result["failed"]
    assert result["msg"].endswith(result["remedy"])
    assert (FORMER_URL in result["msg"]) == (FORMER_URL in listed)


def test_a_new_peer_url_does_not_promote_a_standby() -> None:
    plan = dataclasses.replace(PLAN, desired=make_desired(1, stands_by=True))
    assert summary(calls_of(MOVE, plan=plan)) == ["server check", "member learner", "server turn"]


def test_a_step_prints_the_report_of_a_finished_module_but_not_of_each_poll() -> None:
    results: t.Iterator[dict[str, t.Any]] = iter(
        [{"waiting": True, "progress": "1 of 9"}, {"progress": "all data is there"}]
    )
    shown: list[str] = []
    calls = generate_step_calls(PLAN, Step("etcd1", "start", "x"), Timing())
    run_calls(calls, RunOptions({}, {}, None, 0.0), lambda _call: next(results), shown.append)
    assert shown == ["all data is there"]
