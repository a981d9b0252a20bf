# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a plan lets nobody into a cluster unless the inventory says so."""

from __future__ import annotations

import contextlib
import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.accounts import ObservedAccounts, ObservedUser
from ansible_collections.quorum.etcd.plugins.module_utils._core.firewall_rules import FirewallRule
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Desired, ObservedFirewall, ObservedHost
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster, refuse
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import Plan, PlanKind
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.refusals import PlanRefused
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.plan_run import plan_run
from ansible_collections.quorum.etcd.plugins.plugin_utils._users.open_access import check_open_access
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import (
    HOSTS,
    gather,
    observe,
    observe_with_accounts,
    run_in_check_mode,
    world,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._run.host_plans import task_options
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import make_desired

READER = {"users": {"app": {"certificate": True, "read": ["/app/*"]}}}
ROOT_LOGIN = {"auth_user": "root", "auth_password": "***"}
OFF = ObservedAccounts(enabled=False, users=(ObservedUser("root"), ObservedUser("app")))


def refuse_open_access(cluster: Cluster, cluster_plan: Plan, desired: t.Sequence[Desired]) -> None:
    refuse(cluster, check_open_access(cluster, cluster_plan, desired))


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
    assert "manage_users" in plan(observe_with_accounts(accounts), {**READER, **ROOT_LOGIN})["hosts"]["etcd1"]["tasks"]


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
        refuse_open_access(cluster, cluster_plan, ())
    refuse_open_access(cluster._replace(**recovery), cluster_plan, ())


# --- the peer port ---

PLAIN_CLIENTS = {"listen-client-urls": "http://0.0.0.0:2379"}


@pytest.mark.parametrize(
    ("spec", "is_new", "codes"),
    [
        ({"tls": ""}, True, ["peer-port-open"]),
        ({"tls": "false"}, True, []),
        ({"tls": ""}, False, []),
    ],
)
def test_plain_peers_of_a_new_cluster_must_be_intended(spec: dict[str, t.Any], is_new: bool, codes: list[str]) -> None:
    observed = observe(world(formed=not is_new))
    assert list_refusal_codes(plan(observed, {**spec, "settings": PLAIN_CLIENTS})) == codes


@pytest.mark.parametrize(
    ("urls", "unit", "is_refused"),
    [
        ("http://0.0.0.0:2380", "", True),
        ("https://10.0.0.1:2380,http://10.0.0.1:2390", "", True),
        ("https://10.0.0.1:2380,http://127.0.0.1:2390", "", False),
        ("http://0.0.0.0:2380", "--publish=10.0.0.1:2380:2380", True),
        ("http://0.0.0.0:2380", "--publish=127.0.0.1:2380:2380", False),
    ],
)
def test_only_plain_peer_urls_on_the_network_are_refused(urls: str, unit: str, is_refused: bool) -> None:
    cluster = gather("etcd1", HOSTS, run_in_check_mode(observe(world()), {"tls": ""}).variables)
    member = dataclasses.replace(make_desired(1), environment={"ETCD_LISTEN_PEER_URLS": urls}, unit=unit)
    with pytest.raises(PlanRefused) if is_refused else contextlib.nullcontext():
        refuse_open_access(cluster, Plan("etcd", "bootstrap"), [member])


# --- gRPC proxies ---


@pytest.mark.parametrize(
    ("spec", "kind", "is_refused"),
    [
        ({"auth": True}, "bootstrap", True),
        (ROOT_LOGIN, "nothing", True),
        (ROOT_LOGIN, "bootstrap", False),
        ({**ROOT_LOGIN, "auth": False}, "nothing", False),
        ({}, "nothing", False),
        ({"auth": True, "proxy_allow_shared_cache": True}, "nothing", False),
        ({"auth": True, "proxy_kind": "gateway"}, "nothing", False),
    ],
)
def test_a_grpc_proxy_needs_consent_with_authentication(
    spec: dict[str, t.Any], kind: PlanKind, is_refused: bool
) -> None:
    run = run_in_check_mode(observe(world()), {"proxy_kind": "grpc-proxy", **spec})
    with pytest.raises(PlanRefused, match="proxy-shares-cache") if is_refused else contextlib.nullcontext():
        refuse_open_access(gather("etcd1", HOSTS, run.variables), Plan("etcd", kind, proxies=("etcd3",)), ())


# --- the firewall of the discovery service ---


def plan_discovery_service(*rules: FirewallRule, **members: dict[str, t.Any]) -> dict[str, t.Any]:
    """Plan a discovery service whose first host has ufw with these rules, for members with these variables."""
    observed = observe(world(formed=True))
    internal = dataclasses.replace(observed["etcd1"].internal, firewall_rules=rules)
    observed["etcd1"] = dataclasses.replace(observed["etcd1"], firewall=ObservedFirewall("ufw"), internal=internal)
    run = run_in_check_mode(observed, {}, groups={"all": HOSTS, "etcd_discovery": HOSTS, "etcd": list(members)})
    run.variables["hostvars"].update(members)
    for number, host in enumerate(HOSTS, start=1):
        run.variables["hostvars"][host]["ansible_host"] = f"10.0.0.{number}"
    return plan_run(run, None)


def list_new_rules(result: t.Mapping[str, t.Any]) -> list[tuple[int, str]]:
    return [
        (rule["port"], rule["source"]) for rule in task_options(result["hosts"]["etcd1"], "open_ports").get("rules", ())
    ]


def test_the_discovery_service_is_only_opened_to_the_hosts_that_need_it() -> None:
    result = plan_discovery_service(member={"ansible_host": "192.0.2.1", "etcd_address": "10.0.1.1"})
    assert "ports" not in task_options(result["hosts"]["etcd1"], "open_ports")
    assert list_new_rules(result) == [
        *((2379, source) for source in ("10.0.0.2", "10.0.0.3", "10.0.1.1", "192.0.2.1")),
        *((2380, source) for source in ("10.0.0.2", "10.0.0.3")),
    ]


def test_a_later_host_gets_a_rule_unless_an_existing_rule_admits_it() -> None:
    existing = (FirewallRule(2379, "10.0.0.0/24"), FirewallRule(2380, "0.0.0.0/0"))
    result = plan_discovery_service(*existing, first={"ansible_host": "10.0.0.9"}, later={"ansible_host": "10.0.1.1"})
    assert list_new_rules(result) == [(2379, "10.0.1.1")]


def test_a_host_without_a_known_address_is_named() -> None:
    assert "for nowhere:" in plan_discovery_service(nowhere={"ansible_host": "not a name"})["msg"]
