# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that turning authentication on does not surprise connected clients."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.accounts import ObservedAccounts, ObservedUser
from ansible_collections.quorum.etcd.plugins.module_utils._core.clients import ObservedClient, ObservedClients
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.clients.connected import name_no_addresses
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import Plan
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.plan_run import plan_run
from ansible_collections.quorum.etcd.plugins.plugin_utils._users.client_logins import check_client_logins
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import (
    HOSTS,
    gather,
    observe,
    observe_with_accounts,
    run_in_check_mode,
    world,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import assert_mentions

CLIENT = "patroni.service"
WITH_PASSWORD = {"password": "***", "readwrite": ["/app/*"]}
WITH_CERTIFICATE = {"certificate": True, "read": ["/app/*"]}
TURNS_ON = {"auth": True, "auth_user": "root", "auth_password": "***", "users": {"app": WITH_PASSWORD}}
CUT_OFF = ["clients-would-be-cut-off"]


def make_accounts(*existing: str, enabled: bool = False) -> ObservedAccounts:
    users = (ObservedUser(name, roles=(name,) if name in existing else None) for name in ("root", "app", "other"))
    return ObservedAccounts(enabled, tuple(users))


def observe_with_client(accounts: ObservedAccounts) -> dict[str, ObservedHost]:
    observed = observe_with_accounts(accounts)
    clients = ObservedClients((ObservedClient("127.0.0.1", "127.0.0.1", 2379, local=True, unit=CLIENT),))
    return {**observed, "etcd2": dataclasses.replace(observed["etcd2"], clients=clients)}


def plan(observed: t.Mapping[str, ObservedHost], known: t.Mapping[str, t.Any] = {}, **spec: t.Any) -> dict[str, t.Any]:
    return plan_run(run_in_check_mode(observed, {**TURNS_ON, **spec}, **known), None, ["read_users"])


def list_refusals(result: t.Mapping[str, t.Any]) -> list[dict[str, str]]:
    return list(result["hosts"].get("etcd1", {}).get("refusals", ()))


def list_codes(result: t.Mapping[str, t.Any]) -> list[str]:
    return [refusal["code"] for refusal in list_refusals(result)]


def names_client(result: t.Mapping[str, t.Any]) -> bool:
    """Return whether a note about authentication names the client. A restart has another note, about tokens."""
    notes = " ".join(str(result["msg"]).split()).split("note:")[1:]
    return any(note.startswith(" authentication") and f"{CLIENT} on etcd2" in note for note in notes)


@pytest.mark.parametrize(
    ("users", "existing", "codes"),
    [
        ({"app": WITH_PASSWORD}, [], CUT_OFF),
        ({"app": WITH_PASSWORD}, ["root"], CUT_OFF),
        ({"app": WITH_PASSWORD, "other": WITH_CERTIFICATE}, [], CUT_OFF),
        ({"app": WITH_PASSWORD, "other": {"state": "absent"}}, ["other"], CUT_OFF),
        ({"app": WITH_PASSWORD}, ["app"], []),
        ({"app": WITH_PASSWORD, "other": WITH_PASSWORD}, ["other"], []),
        ({"app": WITH_CERTIFICATE}, [], []),
        ({"app": {"state": "absent"}}, [], []),
        ({}, [], []),
    ],
)
def test_only_the_first_users_with_a_password_are_refused_and_other_plans_name_the_clients(
    users: dict[str, t.Any], existing: list[str], codes: list[str]
) -> None:
    result = plan(observe_with_client(make_accounts(*existing)), users=users)
    assert list_codes(result) == codes
    assert codes or names_client(result)


def test_both_ways_of_the_remedy_end_the_refusal() -> None:
    observed = observe_with_client(make_accounts())
    (refusal,) = list_refusals(plan(observed))
    assert CLIENT in refusal["reason"]
    assert_mentions(refusal["remedy"], ["etcd_auth: false", "etcd_auth: true", "-e etcd_allow_downtime=true"])

    first_step = plan(observed, auth=False)
    assert {change["code"] for change in first_step["changes"]} & {"user-add", "auth-enable"} == {"user-add"}
    assert not names_client(first_step)
    for result in (plan(observe_with_client(make_accounts("app"))), plan(observed, allow_downtime=True)):
        assert "auth-enable" in [change["code"] for change in result["changes"]]
        assert names_client(result)


def test_a_new_user_of_a_cluster_with_authentication_affects_no_client() -> None:
    result = plan(observe_with_client(make_accounts("root", enabled=True)))
    assert (list_codes(result), names_client(result)) == ([], False)


def test_unread_users_are_not_refused_but_the_clients_are_named() -> None:
    result = plan(observe_with_client(ObservedAccounts(problem="timed out")))
    assert (list_codes(result), names_client(result)) == ([], True)


def test_a_new_cluster_and_a_cluster_without_clients_are_not_refused() -> None:
    for observed in (observe(world()), observe_with_accounts(make_accounts())):
        assert "auth-enable" in [change["code"] for change in plan(observed)["changes"]]


def test_a_run_that_only_installs_releases_is_not_refused() -> None:
    assert list_codes(plan(observe_with_client(make_accounts()), {"ansible_run_tags": ["install"]})) == []


def test_a_run_that_starts_a_stopped_member_is_not_refused() -> None:
    observed = observe_with_client(make_accounts())
    observed["etcd3"] = dataclasses.replace(observed["etcd3"], process=None, local=None)
    result = plan(observed)
    assert (list_codes(result), names_client(result)) == ([], True)


@pytest.mark.parametrize("recovery", [{"operation": "restore"}, {"round": 1}], ids=str)
def test_a_restore_and_its_later_rounds_are_not_refused(recovery: dict[str, t.Any]) -> None:
    observed = observe_with_client(make_accounts())
    cluster = gather("etcd1", HOSTS, run_in_check_mode(observed, TURNS_ON).variables)
    cluster_plan = Plan("etcd", "nothing", cluster_id=observed["etcd1"].data.cluster_id)
    assert list(check_client_logins(cluster, cluster_plan, name_no_addresses))
    assert not list(check_client_logins(cluster._replace(**recovery), cluster_plan, name_no_addresses))
