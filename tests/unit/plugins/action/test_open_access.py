# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a plan lets nobody into a cluster unless the inventory says so."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.accounts import ObservedAccounts, ObservedUser
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost
from ansible_collections.quorum.etcd.plugins.plugin_utils._pipeline.open_access import refuse_open_access
from ansible_collections.quorum.etcd.plugins.plugin_utils._pipeline.plan_run import plan_run
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import Plan
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.refusals import PlanRefused
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import (
    HOSTS,
    gather,
    observe,
    observe_with_accounts,
    run_in_check_mode,
    world,
)

READER = {"users": {"app": {"certificate": True, "read": ["/app/*"]}}}
ROOT_LOGIN = {"auth_user": "root", "auth_password": "***"}
OFF = ObservedAccounts(enabled=False, users=(ObservedUser("root"), ObservedUser("app")))


def plan(observed: t.Mapping[str, ObservedHost], spec: dict[str, t.Any]) -> dict[str, t.Any]:
    return plan_run(run_in_check_mode(observed, spec), None, ["read_users"])


def list_refusal_codes(result: t.Mapping[str, t.Any]) -> list[str]:
    return [refusal["code"] for refusal in result["hosts"].get("etcd1", {}).get("refusals", ())]


# --- permissions ---


@pytest.mark.parametrize("is_new", [True, False])
@pytest.mark.parametrize(
    ("spec", "codes"),
    [
        (READER, ["permissions-not-enforced"]),
        ({**READER, **ROOT_LOGIN}, ["permissions-not-enforced"]),
        ({**READER, **ROOT_LOGIN, "auth": True}, []),
        ({**READER, "auth": False}, []),
        ({"users": {"app": {"state": "absent"}}}, []),
        (ROOT_LOGIN, []),
    ],
)
def test_users_need_a_decision_about_authentication(spec: dict[str, t.Any], codes: list[str], is_new: bool) -> None:
    observed = observe(world()) if is_new else observe_with_accounts(OFF)
    assert list_refusal_codes(plan(observed, spec)) == codes


@pytest.mark.parametrize("accounts", [dataclasses.replace(OFF, enabled=True), ObservedAccounts(problem="down"), None])
def test_users_are_not_refused_if_authentication_may_be_on(accounts: ObservedAccounts | None) -> None:
    assert plan(observe_with_accounts(accounts), {**READER, **ROOT_LOGIN})["hosts"]["etcd1"]["users"]


@pytest.mark.parametrize("stopped", [["etcd3"], HOSTS])
def test_stopped_members_start_although_permissions_are_not_enforced(stopped: list[str]) -> None:
    observed = observe_with_accounts(OFF)
    observed.update({host: dataclasses.replace(observed[host], process=None, local=None) for host in stopped})
    result = plan(observed, READER)
    assert [change["hosts"][0] for change in result["changes"] if change["code"] == "server-start"] == stopped


@pytest.mark.parametrize("recovery", [{"operation": "restore"}, {"round": 1}], ids=str)
def test_a_restore_and_its_later_rounds_are_not_refused(recovery: dict[str, t.Any]) -> None:
    observed = observe_with_accounts(OFF)
    cluster = gather("etcd1", HOSTS, run_in_check_mode(observed, READER).variables)
    cluster_plan = Plan("etcd", "nothing", cluster_id=observed["etcd1"].data.cluster_id)
    with pytest.raises(PlanRefused):
        refuse_open_access(cluster, cluster_plan)
    refuse_open_access(cluster._replace(**recovery), cluster_plan)
