# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tests that the role's tasks run exactly if the plan announces their changes."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedFirewall,
    ObservedHost,
    ObservedProcess,
    ObservedProxy,
    ObservedRelease,
    encode,
)
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.proxy import summarize_unit, unit_digest
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.task_variables import TaskVariables
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.packages import may_lack_bridge_packages
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import Connections
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.planned_cluster import HostTask, PlannedCluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import (
    HostPlan,
    HostStep,
    Plan,
    Step,
    StepAction,
    TaskCall,
    Turn,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan_data import encode_host_plan
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planned_changes import PlannedChange
from ansible_collections.quorum.etcd.plugins.plugin_utils._proxies.plan_proxies import list_proxy_removals, plan_proxies
from ansible_collections.quorum.etcd.plugins.plugin_utils._proxies.proxy_unit import render_proxy_unit
from ansible_collections.quorum.etcd.plugins.plugin_utils._proxies.proxy_variables import derive_proxy_variables
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.installations import plan_bridge_tests, plan_releases
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import (
    HOSTS,
    act,
    hostvars,
    observe,
    variables,
    world,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._run.host_plans import with_plan
from ansible_collections.quorum.etcd.tests.unit.support.roles import member_spec
from ansible_collections.quorum.etcd.tests.unit.support.roles import variables as role_variables

RELEASE = {"version": "3.6.16", "release": "/opt/etcd/3.6.16"}
BLANK = observe(world())["etcd1"]
PODMAN_BRIDGE = {"etcd_deployment": "podman", "etcd_container_engine_install": True, "etcd_container_network": "bridge"}
CERTIFICATES = {"ca_path": "/tls/ca.crt", "client_cert": "/tls/server.crt", "client_key": "/tls/server.key"}


def host_plan(given: t.Mapping[str, t.Any], **fields: t.Any) -> HostPlan:
    spec = member_spec(**given)
    return HostPlan(desired_member(spec), spec=encode(spec), **fields)


def plan_first_start(
    plan_task: t.Callable[[PlannedCluster], t.Iterable[HostTask]], given: t.Mapping[str, t.Any], observed: ObservedHost
) -> list[PlannedChange]:
    """Return the changes of a task on the host of a new member."""
    cluster = Cluster("etcd", (member_spec(**given),), {"a": observed}, (), ())
    (task,) = plan_task(with_plan(cluster, Plan("etcd", "bootstrap", (Turn((Step("a", "bootstrap", ""),), ""),))))
    return list(task.changes)


def with_step(plan: HostPlan, action: StepAction) -> HostPlan:
    return dataclasses.replace(plan, steps=(HostStep(Step("a", action, ""), ("a",)),))


def test_the_result_has_the_changes_besides_the_turns_and_the_steps() -> None:
    observed = observe(world())
    observed["etcd1"] = dataclasses.replace(observed["etcd1"], firewall=ObservedFirewall("ufw", (2380,)))
    changes = act(HOSTS, variables(hostvars(observed)))["changes"]
    assert (changes[0]["cluster"], changes[0]["code"], changes[0]["hosts"]) == ("etcd", "firewall-open", ["etcd1"])
    assert [change["hosts"] for change in changes if change["code"] == "server-start"] == [[host] for host in HOSTS]


def test_an_installation_only_announces_releases() -> None:
    observed = {host: dataclasses.replace(own, releases=()) for host, own in observe(world()).items()}
    changes = act(HOSTS, {**variables(hostvars(observed)), "ansible_run_tags": ["install"]})["changes"]
    assert [(change["code"], change["hosts"]) for change in changes] == [("release-install", HOSTS)]


@pytest.mark.parametrize(
    ("given", "engines", "codes"),
    [
        ({}, (), ["release-install"]),
        ({"etcd_install": "existing"}, (), []),
        (
            {"etcd_deployment": "docker", "etcd_container_engine_install": True},
            (),
            ["package-install", "release-install"],
        ),
        ({"etcd_deployment": "docker", "etcd_container_engine_install": True}, ("docker",), ["release-install"]),
        ({"etcd_deployment": "podman", "etcd_container_engine_install": True}, ("podman",), ["release-install"]),
    ],
)
def test_installations_are_announced(given: dict[str, t.Any], engines: tuple[str, ...], codes: list[str]) -> None:
    changes = plan_first_start(plan_releases, given, dataclasses.replace(BLANK, container_engines=engines, releases=()))
    assert [change.code for change in changes] == codes


@pytest.mark.parametrize(
    ("before", "is_running", "after", "expected"),
    [
        ({"etcd_container_network": "host"}, True, {}, True),
        ({"etcd_deployment": "docker"}, True, {}, True),
        ({}, False, {}, True),
        ({}, True, {}, False),
        ({}, False, {"etcd_container_network": "host"}, False),
        ({}, False, {"etcd_container_engine_install": False}, False),
    ],
)
def test_podman_may_lack_packages_until_the_member_runs_in_its_bridge(
    before: dict[str, t.Any], is_running: bool, after: dict[str, t.Any], expected: bool
) -> None:
    files = dataclasses.replace(BLANK.files, unit=host_plan({**PODMAN_BRIDGE, **before}).desired.unit)
    process = ObservedProcess(1, "/bin/etcd", {}, 0) if is_running else None
    observed = dataclasses.replace(BLANK, files=files, process=process, container_engines=("podman",))
    assert may_lack_bridge_packages(member_spec(**{**PODMAN_BRIDGE, **after}), observed) == expected


def test_the_packages_for_a_bridge_are_announced_without_an_image() -> None:
    observed = dataclasses.replace(BLANK, container_engines=("podman",))
    changes = plan_first_start(plan_bridge_tests, PODMAN_BRIDGE, observed)
    assert [(change.code, change.certain) for change in changes] == [("package-install", False)]


@pytest.fixture(scope="module")
def proxy_plan() -> HostPlan:
    given = {"etcd_proxy_kind": "grpc-proxy"}
    spec = dataclasses.replace(member_spec(**given), connections=Connections(("https",), "https", files=True))
    derived = derive_proxy_variables(spec, desired_member(spec), ["https://10.0.0.1:2379"], CERTIFICATES)
    return host_plan(given, certificate_files={"path": "/tls"}, tasks={"run_proxy": TaskCall(derived)})


def render(plan: HostPlan, **inventory: t.Any) -> str | None:
    known = TaskVariables(Templar(DataLoader()), role_variables("etcd", **inventory))
    return render_proxy_unit(DataLoader(), known, encode_host_plan(plan))


@pytest.fixture(scope="module")
def unit(proxy_plan: HostPlan) -> str:
    rendered = render(proxy_plan)
    assert rendered is not None
    return rendered


def running_proxy(unit: str, **changes: t.Any) -> ObservedHost:
    proxy = ObservedProxy(unit_digest(unit), summarize_unit(unit), running=True, enabled=True, outdated=False)
    releases = (ObservedRelease("/opt/etcd/3.6.16", "3.6.16"),)
    return dataclasses.replace(BLANK, proxy=dataclasses.replace(proxy, **changes), releases=releases)


def compare(plan: HostPlan, observed: ObservedHost, unit: str | None) -> list[PlannedChange]:
    """Return the changes of a proxy, after checking that its task runs exactly if there are changes."""
    cluster = Cluster("etcd", (member_spec(etcd_proxy_kind="grpc-proxy"),), {"a": observed}, (), ())
    planned = with_plan(cluster, Plan("etcd", "converge", proxies=("a",)), render_proxy_unit=lambda _host, _plan: unit)
    tasks = list(plan_proxies(dataclasses.replace(planned, hosts=[plan])))
    assert all(task.changes for task in tasks)
    return [change for task in tasks for change in task.changes]


def test_the_unit_follows_the_plan_and_the_variables_of_the_role_proxy(proxy_plan: HostPlan, unit: str) -> None:
    assert summarize_unit(unit)["members"] == "https://10.0.0.1:2379"
    assert "--namespace=/a" in str(render(proxy_plan, proxy_settings={"namespace": "/a"}))
    assert render(proxy_plan, proxy_port=1) == unit, "the role etcd sets this variable"
    assert render(proxy_plan, proxy_settings=["no dictionary"]) is None


@pytest.mark.parametrize(
    ("state", "codes"),
    [
        ({}, []),
        ({"running": False, "outdated": True}, ["proxy-start"]),
        ({"outdated": True}, ["proxy-restart"]),
        ({"enabled": False}, ["proxy-enable"]),
        ({"unit_digest": "other"}, ["proxy-restart"]),
    ],
)
def test_a_proxy_is_compared(proxy_plan: HostPlan, unit: str, state: dict[str, t.Any], codes: list[str]) -> None:
    assert [change.code for change in compare(proxy_plan, running_proxy(unit, **state), unit)] == codes


def test_a_new_proxy_needs_its_release(proxy_plan: HostPlan, unit: str) -> None:
    changes = compare(proxy_plan, dataclasses.replace(BLANK, releases=()), unit)
    assert [change.code for change in changes] == ["release-install", "proxy-start"]


@pytest.mark.parametrize(("leaf", "codes"), [("server", ["proxy-restart"]), ("peer", [])])
def test_a_proxy_restarts_for_a_certificate_that_it_loads(
    proxy_plan: HostPlan, unit: str, leaf: str, codes: list[str]
) -> None:
    changes = compare(dataclasses.replace(proxy_plan, certificates=(leaf,)), running_proxy(unit), unit)
    assert [change.code for change in changes] == codes


def test_a_proxy_without_its_certificate_removes_protection(proxy_plan: HostPlan, unit: str) -> None:
    options = {**proxy_plan.tasks["run_proxy"].options, "certificates": {}}
    plain = dataclasses.replace(proxy_plan, tasks={"run_proxy": TaskCall(options)})
    (change,) = compare(plain, running_proxy(unit), render(plain))
    assert change.warning


def test_a_proxy_that_cannot_be_compared_is_left_to_its_task(proxy_plan: HostPlan, unit: str) -> None:
    assert [change.certain for change in compare(proxy_plan, running_proxy(unit), None)] == [False]


def test_a_joining_host_loses_its_proxy() -> None:
    plan = host_plan({}, has_proxy=True)
    assert [change.code for change in list_proxy_removals(with_step(plan, "join"))] == ["proxy-remove"]
    assert list(list_proxy_removals(with_step(plan, "certify"))) == []


def test_the_ca_certificates_are_announced_only_with_a_download() -> None:
    given = {"__etcd_family_packages": {"trust_store": ["ca-certificates"]}}
    changes = plan_first_start(plan_releases, given, dataclasses.replace(BLANK, releases=()))
    assert [change.code for change in changes] == ["package-install", "release-install"]
    cluster = Cluster("etcd", (member_spec(**given),), {"a": BLANK}, (), ())
    assert list(plan_releases(with_plan(cluster, Plan("etcd", "converge")))) == []
