# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the markers around a reduction of read access, and the plan that follows the reduction."""

from __future__ import annotations

import dataclasses
import typing as t
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.accounts import (
    ObservedAccessMarker,
    ObservedAccounts,
    ObservedPermission,
    ObservedUser,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import REMAINING_STEPS
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.remaining_watches import assess_remaining_watches
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.collect import build_cluster_statuses
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.plan_run import plan_run
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import (
    HOSTS,
    observe,
    observe_with_accounts,
    run_in_check_mode,
    run_of,
    world,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._run.host_plans import task_options

Result = dict[str, t.Any]

READS_A = (ObservedPermission("read", "YQ=="),)
ACCOUNTS = ObservedAccounts(True, (ObservedUser("root", ("root",)), ObservedUser("app", ("app",), READS_A, "accepted")))
LOGIN = {"auth": True, "auth_user": "root", "auth_password": "***"}
UNCHANGED = {**LOGIN, "users": {"app": {"password": "***", "read": ["a"]}}}
WIDENED = {**LOGIN, "users": {"app": {"password": "***", "read": ["a*"]}}}
REMOVED = {**LOGIN, "users": {"app": {"state": "absent"}}}


def plan(observed: t.Mapping[str, ObservedHost], spec: Result, previous: Result | None = None) -> Result:
    return plan_run(run_in_check_mode(observed, spec, __etcd_plans=previous or {}), previous, ["read_users"])


def list_markers(result: Result) -> dict[str, Result]:
    markers = {host: task_options(part, "mark_members") for host, part in result["hosts"].items()}
    return {host: marker for host, marker in markers.items() if marker}


def with_internal(observed: t.Mapping[str, ObservedHost], hosts: t.Container[str], **facts: t.Any) -> dict[str, t.Any]:
    """Return a later observation in which some hosts have these internal facts."""
    later = {host: dataclasses.replace(each, nonce=f"later-{host}") for host, each in observed.items()}
    return {
        host: dataclasses.replace(each, internal=dataclasses.replace(each.internal, **facts)) if host in hosts else each
        for host, each in later.items()
    }


def test_all_members_are_marked_if_a_user_is_removed() -> None:
    observed = observe_with_accounts(ACCOUNTS)
    result = plan(observed, REMOVED)
    assert list(list_markers(result)) == HOSTS
    assert set(list_markers(result)["etcd2"]["member_ids"]) == {host.member_id for host in observed.values()}
    forecast = [change for change in result["changes"] if change["code"] == "server-restart" and not change["certain"]]
    assert [change["hosts"] for change in forecast] == [HOSTS]


@pytest.mark.parametrize("spec", [UNCHANGED, WIDENED, {**REMOVED, "auth": False}])
def test_no_member_is_marked_if_read_access_is_not_reduced(spec: Result) -> None:
    assert not list_markers(plan(observe_with_accounts(ACCOUNTS), spec))


def find_marker_change(result: Result) -> Result:
    (change,) = (change for change in result["changes"] if change["subject"] == "read access")
    return t.cast("Result", change)


def with_test_login(outcome: str) -> ObservedAccounts:
    """Return ``ACCOUNTS`` with another outcome of each user's test login."""
    users = tuple(dataclasses.replace(user, login=outcome) for user in ACCOUNTS.users)
    return dataclasses.replace(ACCOUNTS, users=users)


@pytest.mark.parametrize(("spec", "name"), [(UNCHANGED, "app"), ({**LOGIN, "auth_new_password": "***"}, "root")])
def test_the_plan_names_the_user_whose_password_causes_the_restarts(spec: Result, name: str) -> None:
    change = find_marker_change(plan(observe_with_accounts(with_test_login("refused")), spec))
    assert (change["hosts"], change["certain"]) == (HOSTS, True)
    assert name in change["description"].split()


@pytest.mark.parametrize("accounts", [None, ObservedAccounts(problem="timed out"), with_test_login("")])
@pytest.mark.parametrize("spec", [UNCHANGED, {**LOGIN, "auth": None, "auth_new_password": "***"}])
def test_the_markers_are_provisional_if_the_users_or_their_passwords_are_unknown(
    accounts: ObservedAccounts | None, spec: Result
) -> None:
    result = plan(observe_with_accounts(accounts), spec)
    assert {host: marker["missed"] for host, marker in list_markers(result).items()} == {host: {} for host in HOSTS}
    assert not find_marker_change(result)["certain"]


def test_a_cold_start_announces_no_restart_before_the_users_are_read() -> None:
    stopped = world(formed=True)
    for host in stopped.hosts:
        stopped.stop(host)
    result = plan(observe(stopped), UNCHANGED)
    assert result["hosts"]["etcd1"]["next_round"]["reason"] == REMAINING_STEPS
    assert not list_markers(result)
    assert "server-restart" not in [change["code"] for change in result["changes"]]


def test_a_new_cluster_is_not_marked_in_any_round() -> None:
    first = plan(observe(world()), UNCHANGED)
    without_authentication = observe_with_accounts(dataclasses.replace(ACCOUNTS, enabled=False))
    second = plan(with_internal(without_authentication, ()), UNCHANGED, first)
    assert "manage_users" in second["hosts"]["etcd1"]["tasks"]
    assert not list_markers(first)
    assert not list_markers(second)


def test_the_next_plan_restarts_the_members_and_leaves_the_users_alone() -> None:
    observed = observe_with_accounts(ACCOUNTS)
    marked = with_internal(observed, HOSTS, access_marker=ObservedAccessMarker(is_newer_than_process=True))
    result = plan(marked, REMOVED, plan(observed, REMOVED))
    assert [task["tasks"] for task in result["tasks"]] == ["turn"] * 3
    assert not any(part["next_round"]["reason"] for part in result["hosts"].values())

    hosts = run_in_check_mode(marked, REMOVED).hosts
    assert not assess_remaining_watches(hosts, result)
    (report,) = assess_remaining_watches(hosts, {**result, "changes": []})
    assert [(found.code, found.subject) for found in report.findings] == [("watches-open", host) for host in HOSTS]


@pytest.mark.parametrize("is_unfinished", [True, False])
def test_a_repeated_run_names_the_member_on_which_it_cannot_end_watches(is_unfinished: bool) -> None:
    marker = ObservedAccessMarker(is_newer_than_process=is_unfinished)
    observed = with_internal(observe_with_accounts(ACCOUNTS), HOSTS, access_marker=marker)
    known = run_in_check_mode(observed, UNCHANGED).variables
    known["hostvars"]["etcd3"] = {}
    limited = run_of(HOSTS, known)._replace(check_mode=True, open_directory=mock.MagicMock())
    text = " ".join(str(plan_run(limited, None, ["read_users"])).split())
    assert ("served by etcd3" in text) == is_unfinished


@pytest.mark.parametrize("accounts", [ACCOUNTS, None], ids=["users read", "users unknown"])
def test_a_member_that_has_missed_a_marker_gets_that_marker(accounts: ObservedAccounts | None) -> None:
    observed = observe_with_accounts(accounts)
    member_ids = [observed[host].member_id for host in ("etcd1", "etcd2")]  # etcd3 has joined later
    marker = ObservedAccessMarker(users_changed_at=100.0, member_ids=tuple(member_ids))
    result = plan(with_internal(observed, ["etcd1"], access_marker=marker), UNCHANGED)
    missed = {host: marker["missed"] for host, marker in list_markers(result).items() if marker["missed"]}
    assert missed == {"etcd2": {"users_changed_at": 100.0, "member_ids": member_ids}}
    assert list(list_markers(result)) == (["etcd2"] if accounts else HOSTS)


@pytest.mark.parametrize(
    ("users", "unlisted"),
    [({"app": {}}, ("old",)), ({"app": {"state": "absent"}}, ("app", "old")), ({}, ("app", "old"))],
)
def test_the_status_lists_the_users_that_the_inventory_lacks(users: Result, unlisted: tuple[str, ...]) -> None:
    observed = with_internal(observe(world(formed=True)), HOSTS, user_names=("admin", "app", "old", "root"))
    variables = run_in_check_mode(observed, {}).variables
    variables["hostvars"]["etcd1"].update(etcd_users=users, etcd_auth_user="admin")
    (status,) = build_cluster_statuses(HOSTS, variables)
    assert status.unlisted_users == unlisted
