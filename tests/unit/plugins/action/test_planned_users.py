# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which host reads and changes a cluster's users, from the observation to the task that manages users."""

from __future__ import annotations

import dataclasses
import json
import typing as t
from unittest import mock

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.playbook.task import Task
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.action import observe as observe_action
from ansible_collections.quorum.etcd.plugins.action import users as users_action
from ansible_collections.quorum.etcd.plugins.module_utils._core.accounts import ObservedAccounts, ObservedUser
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost, encode
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.task_variables import TaskVariables
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import Plan, PlanKind, Source
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.plan_run import plan_run
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.read import Run
from ansible_collections.quorum.etcd.plugins.plugin_utils._users.plan_users import (
    forecast_user_changes,
    note_restored_password,
    plan_user_changes,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.action import observing
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import (
    HOSTS,
    gather,
    observe,
    observe_with_accounts,
    run_in_check_mode,
    world,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._run.host_plans import task_options, with_plan

PASSWORD = "app-secret"
USERS = {"app": {"password": PASSWORD}, "backup": {"certificate": True}, "old": {"state": "absent"}}
UNCHANGED = ObservedAccounts(
    enabled=True,
    users=(
        ObservedUser("app", ("app",), (), "accepted"),
        ObservedUser("backup", ("backup",), (), "certificate"),
        ObservedUser("old"),
        ObservedUser("root", ("root",), ()),
    ),
)
SPEC = {"auth": True, "auth_user": "root", "auth_password": "***", "users": {**USERS, "app": {"password": "***"}}}

# --- the observation ---

CLUSTERS = {"a1": "a", "b1": "b", "a2": "a", "b2": "b", "a3": "a"}


def observe_host(
    host: str, options: dict[str, t.Any] | None = None, **given: t.Any
) -> tuple[dict[str, t.Any], list[dict[str, t.Any]]]:
    """Observe a host whose answer always has users, and return the result and the options of each module call."""

    def raw_variables(name: str) -> dict[str, t.Any]:
        play = {"ansible_play_batch": list(CLUSTERS), "__etcd_hosts": list(CLUSTERS), "described": {}}
        return {**play, "etcd_cluster_name": CLUSTERS[name], "etcd_users": USERS, **given}

    def variables_of(name: str) -> TaskVariables:
        return TaskVariables(Templar(DataLoader()), raw_variables(name))

    answer = {"server": {**observing.OBSERVED["server"], "accounts": encode(UNCHANGED)}}
    arguments = {"spec": "described", "reads_users": True, **(options or {})}
    with mock.patch.object(observe_action, "make_variables_getter", return_value=variables_of):
        result, module = observing.observe(answer, arguments, inventory_hostname=host, **raw_variables(host))
    return result, [call.args[1] for call in module.call_args_list]


@pytest.mark.parametrize(
    ("given", "readers"),
    [
        ({}, ["a1", "b1"]),
        ({"ansible_play_batch": ["a2", "b2", "a3"]}, ["a2", "b2"]),
        ({"etcd_remove_members": ["a1", "a2"]}, ["b1", "a3"]),
        ({"etcd_users": {}}, []),
        ({"etcd_users": {}, "etcd_auth": False}, ["a1", "b1"]),
        ({"etcd_users": {"app": PASSWORD}}, []),
        ({"etcd_bootstrap": "discovery", "etcd_discovery_size": 1}, []),
        ({"etcd_failover_to": "ams"}, []),
    ],
    ids=["two clusters", "limit", "removal", "no users", "only the switch", "invalid", "proxies", "failover"],
)
def test_only_the_first_member_of_each_cluster_reads_users(given: dict[str, t.Any], readers: list[str]) -> None:
    for host in given.get("ansible_play_batch", CLUSTERS):
        result, (options,) = observe_host(host, **given)
        assert ("users" in options) is (host in readers)
        assert (PASSWORD in json.dumps(options)) is (host in readers and given.get("etcd_users") != {})
        assert bool(result["server"]["accounts"]) is (host in readers), "other hosts cannot claim to know the users"
        assert PASSWORD not in json.dumps(result)


def test_other_operations_read_no_users() -> None:
    _result, (options,) = observe_host("a1", {"reads_users": False})
    assert "users" not in options


@pytest.mark.parametrize("with_passwords", [True, False])
def test_a_fallback_gets_passwords_only_if_the_plan_allows_it(with_passwords: bool) -> None:
    fallback = {"endpoints": ["http://192.0.2.13:2379"], "with_passwords": with_passwords}
    _result, (options,) = observe_host("a2", {"users_fallback": fallback})
    app = {"name": "app", **({"password": PASSWORD} if with_passwords else {})}
    assert options["users"] == [app, {"name": "backup", "certificate": True}, {"name": "old"}]
    assert options["users_endpoints"] == fallback["endpoints"]


@pytest.mark.parametrize(("accounts", "calls"), [(UNCHANGED, 0), (None, 1), (ObservedAccounts(problem="down"), 1)])
def test_an_earlier_observation_is_only_reused_if_it_has_the_users(
    accounts: ObservedAccounts | None, calls: int
) -> None:
    running = dataclasses.replace(observe(world(formed=True))["etcd1"], accounts=accounts)
    _result, options = observe_host(
        "a1", {"reuse": True}, etcd_service="etcd", __etcd_observed={"server": encode(running), "preliminary": True}
    )
    assert len(options) == calls


def test_a_later_round_keeps_the_users_only_of_the_same_cluster() -> None:
    first = dataclasses.replace(observe(world(formed=True))["etcd1"], accounts=UNCHANGED)
    blank = observe(world())["etcd1"]
    for second, expected in ((first, encode(UNCHANGED)), (blank, None)):
        with mock.patch.object(observing, "OBSERVED", {"server": encode(second)}):
            result, (options,) = observe_host("a1", __etcd_observed={"server": encode(first)})
        assert "users" not in options
        assert result["server"]["accounts"] == expected
    _result, (options,) = observe_host("a1", __etcd_observed={"server": encode(blank)})
    assert "users" in options


# --- the plan ---


def build_run(observed: t.Mapping[str, ObservedHost], spec: dict[str, t.Any] = SPEC, **known: t.Any) -> Run:
    return run_in_check_mode(observed, spec, **known)


def plan(run: Run, *, has_tried_fallbacks: bool = False) -> dict[str, t.Any]:
    return plan_run(run, None, ["read_users"] if has_tried_fallbacks else [])


def user_changes(result: t.Mapping[str, t.Any]) -> list[tuple[str, bool]]:
    changes = [change for change in result["changes"] if change["code"].startswith(("auth-", "user-"))]
    return [(change["code"], change["certain"]) for change in changes]


def managed_users(result: t.Mapping[str, t.Any]) -> dict[str, list[str]]:
    options = {host: task_options(part, "manage_users") for host, part in result["hosts"].items()}
    return {host: own["names"] for host, own in options.items() if own}


def test_unchanged_users_need_no_task() -> None:
    result = plan(build_run(observe_with_accounts(UNCHANGED)))
    assert (user_changes(result), managed_users(result)) == ([], {})
    assert {"tasks": "manage_users"} not in result["tasks"]


def test_the_task_gets_only_the_users_that_change() -> None:
    outdated = (ObservedUser("app", ("app",), (), "refused"), *UNCHANGED.users[1:])
    result = plan(build_run(observe_with_accounts(dataclasses.replace(UNCHANGED, users=outdated))))
    assert user_changes(result) == [("user-password", True)]

    loader = DataLoader()
    plugin = users_action.ActionModule(Task(), mock.Mock(), mock.Mock(), loader, Templar(loader), mock.Mock())
    arguments = {"plan": "plan", "enabled": True, "users": USERS, **dict.fromkeys(("user", "password", "new_password"))}
    with mock.patch.object(plugin, "call", return_value={}) as call:
        plugin.act(arguments, {"plan": result["hosts"]["etcd1"]})
    assert call.call_args.args[1]["users"] == [{"name": "app", "password": PASSWORD}]


def test_a_new_cluster_has_its_users_in_the_plan() -> None:
    result = plan(build_run(observe(world())))
    assert user_changes(result) == [*[("user-add", True)] * 3, ("auth-enable", True)]
    assert managed_users(result) == {"etcd1": ["app", "backup"]}


def test_turning_authentication_off_is_an_ansible_warning() -> None:
    result = plan(build_run(observe_with_accounts(UNCHANGED), {**SPEC, "auth": False}))
    assert [change["code"] for change in result["changes"] if change["removes_protection"]] == ["auth-disable"]
    assert len(result["warnings"]) == 1
    assert managed_users(result) == {"etcd1": []}


@pytest.mark.parametrize("accounts", [None, ObservedAccounts(problem="the login timed out")])
def test_unread_users_are_neither_refused_nor_taken_as_unchanged(accounts: ObservedAccounts | None) -> None:
    result = plan(build_run(observe_with_accounts(accounts)), has_tried_fallbacks=accounts is None)
    assert {certain for _code, certain in user_changes(result)} == {False}
    assert managed_users(result) == {"etcd1": list(USERS)}
    assert ("the login timed out" in result["msg"]) is (accounts is not None)


def test_the_users_of_another_cluster_do_not_count() -> None:
    cluster = gather("etcd1", HOSTS, build_run(observe_with_accounts(UNCHANGED)).variables)
    (task,) = plan_user_changes(with_plan(cluster, Plan("etcd", "converge", (), cluster_id="0123")))
    assert {change.certain for change in task.changes} == {False}


@pytest.mark.parametrize(("operation", "is_announced"), [("restore", True), ("switchover", False)])
def test_a_restore_announces_the_users_of_its_next_round(
    operation: t.Literal["restore", "switchover"], is_announced: bool
) -> None:
    cluster = gather("etcd1", HOSTS, build_run(observe_with_accounts(None)).variables)._replace(operation=operation)
    changes = forecast_user_changes(with_plan(cluster, Plan("etcd", operation, ()), has_remaining_steps=True))
    assert {change.certain for change in changes} == ({False} if is_announced else set())


@pytest.mark.parametrize(
    ("first", "expected"),
    [
        ("healthy", {"etcd1": {"endpoints": [], "with_passwords": True}}),
        ("down", {"etcd1": {"endpoints": ["http://10.0.0.2:2379", "http://10.0.0.3:2379"], "with_passwords": True}}),
        ("blank", {"etcd2": {"endpoints": [], "with_passwords": False}}),
        ("unreachable", {"etcd2": {"endpoints": [], "with_passwords": True}}),
    ],
)
def test_a_fallback_gives_the_passwords_to_no_second_host(first: str, expected: dict[str, t.Any]) -> None:
    observed = observe_with_accounts(None)
    if first == "down":
        observed["etcd1"] = dataclasses.replace(observed["etcd1"], process=None, local=None)
    elif first == "blank":
        observed["etcd1"] = observe(world())["etcd1"]
    run = build_run(observed)
    if first == "unreachable":
        lost = dataclasses.replace(run.hosts[0], spec=None, observed=None, absent="is unreachable")
        run = run._replace(hosts=(lost, *run.hosts[1:]))
    result = plan(run)
    assert (result["next"], result["users_fallbacks"]) == ("read_users", expected)


def test_no_fallback_is_tried_without_a_use_or_without_a_member_that_answers() -> None:
    observed = observe_with_accounts(None)
    down = {host: dataclasses.replace(state, process=None, local=None) for host, state in observed.items()}
    for run in (
        build_run(down),
        build_run(observed, {}),
        build_run(observed, ansible_run_tags=["install"]),
        build_run(observed)._replace(operation="backup"),
    ):
        assert "users_fallbacks" not in plan(run)


@pytest.mark.parametrize(
    ("kind", "source", "spec", "is_noted"),
    [
        ("restore", "file", SPEC, True),
        ("restore", "file", {}, False),
        ("restore", "data", SPEC, False),
        ("converge", "file", SPEC, False),
    ],
)
def test_the_plan_says_that_a_backup_has_its_own_password(
    kind: PlanKind, source: str, spec: dict[str, t.Any], is_noted: bool
) -> None:
    cluster = gather("etcd1", HOSTS, build_run(observe_with_accounts(None), spec).variables)._replace(
        source=Source(source)
    )
    assert bool(note_restored_password(cluster, Plan("etcd", kind))) == is_noted
