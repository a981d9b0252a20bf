# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Variables of the role ``etcd`` reach the modules, also as text."""

from __future__ import annotations

import json
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._discovery import protocols
from ansible_collections.quorum.etcd.plugins.module_utils._discovery.tokens import ObservedToken
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.server_options import server_options
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.unit import render_unit
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import HostPlan, Plan, PlanKind, TaskCall
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan_data import encode_host_plan
from ansible_collections.quorum.etcd.plugins.plugin_utils._ports.peer_proof import _without_tests_that_need_changes
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import (
    HOSTS,
    act,
    hostvars,
    observe,
    variables,
    world,
)
from ansible_collections.quorum.etcd.tests.unit.support import roles
from ansible_collections.quorum.etcd.tests.unit.support.compat import load_templates


@pytest.mark.parametrize("deployment", ["systemd", "podman"])
def test_a_server_has_the_user_and_directory_of_its_variables(deployment: str) -> None:
    given = {"etcd_deployment": deployment, "etcd_user": "db", "etcd_config_dir": "/srv/db/config"}
    spec = roles.member_spec(**given)
    unit = render_unit(spec)
    assert "/etc/etcd" not in unit
    assert "EnvironmentFile=/srv/db/config/etcd.env\n" in unit
    assert deployment == "podman" or "\nUser=db\nGroup=db\n" in unit
    options = server_options(vars(spec))
    assert {name: options[name] for name in ("owner", "group", "config_dir")} == {
        "owner": "db",
        "group": "db",
        "config_dir": "/srv/db/config",
    }
    observation = roles.observation_of(**given)
    assert (observation["owner"], observation["config_dir"]) == ("db", "/srv/db/config")


def test_the_desired_release_directory_is_observed() -> None:
    """SELinux may forbid systemd to run binaries in that directory."""
    for given, path in (({}, "/opt/etcd/3.6.16"), ({"etcd_release_path": "/srv/etcd"}, "/srv/etcd")):
        assert roles.observation_of(etcd_version="3.6.16", **given)["release_path"] == path
    assert "release_path" not in roles.observation_of(etcd_deployment="podman")


@pytest.mark.parametrize(("verifies", "expected"), [(True, True), ("true", True), (False, False), ("no", False)])
def test_ports_are_verified_unless_a_variable_prevents_it(verifies: t.Any, expected: bool) -> None:
    hosts = hostvars(observe(world()), etcd1={"verify_ports": verifies})
    plan = act(HOSTS, variables(hosts))["hosts"]["etcd1"]
    assert list(port_test_options(plan)["peers"]) == (["etcd2", "etcd3"] if expected else [])


@pytest.mark.parametrize(
    ("check_mode", "kind", "given", "expected"),
    [
        (False, "converge", {"etcd_dns_hosts": ["dns1"], "etcd_firewall": True}, (["etcd1"], True, ["etcd1"])),
        (True, "converge", {}, (["etcd1"], True, [])),
        (True, "converge", {"etcd_dns_hosts": ["dns1"]}, (["etcd1"], False, [])),
        (True, "restore", {"etcd_dns_hosts": ["dns1"]}, ([], False, [])),
        (True, "converge", {"etcd_firewall": True}, ([], False, [])),
    ],
)
def test_a_dry_run_does_not_expect_the_listeners_or_records_of_a_real_run(
    check_mode: bool, kind: PlanKind, given: dict[str, t.Any], expected: tuple[list[str], bool, list[str]]
) -> None:
    spec = roles.member_spec(**given)
    tests = {"peers": {"etcd1": "http://etcd1:2380"}, "resolves": True, "listening": ["etcd1", "failed"]}
    if check_mode:
        tests = _without_tests_that_need_changes(tests, spec, Plan("etcd", kind))
    plan = HostPlan(desired_member(spec), tasks={"verify_ports": TaskCall({**tests, "log_dir": ""})})
    options = port_test_options(encode_host_plan(plan))
    assert (list(options["peers"]), options["resolves"], options["listening"]) == expected


def port_test_options(plan: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Return the options with which a host with this plan tests its connections."""
    name = "Verify that the members reach each other, and test the disk"
    return roles.options_of("etcd", "apply/verify_ports.yml", name, __etcd_plan=plan, ansible_play_hosts=["etcd1"])


def test_each_source_of_an_image_has_the_timeout_of_the_variable() -> None:
    installed = {"release": "etcd:v3.6.16", "version": "3.6.16", "sources": ["registry.example/etcd"]}
    plan = {"desired": {"version": "3.6.16"}, **roles.plan_of(etcd_image_timeout=7)}
    given = {"__etcd_installed": installed, "__etcd_plan": plan}
    options = roles.options_of("etcd", "install/image.yml", "Pull the image", **given)
    assert float(options["timeout"]) == 7
    assert options["sources"] == ["registry.example/etcd"]


@pytest.mark.parametrize("convert", [list, json.dumps])
def test_the_virtual_environment_has_the_libraries_of_the_variable(convert: t.Callable[[list[str]], t.Any]) -> None:
    """A later run compares the recorded requirements with the variable."""
    libraries = ["etcd3==0.12.0", "grpcio==1.60"]
    given = {"etcd_python_requirements": convert(libraries), "etcd_python_client": "venv"}
    file = "install/python_client.yml"
    observed = {"__etcd_observed": roles.plan_of(**given)}
    installed = roles.options_of("etcd", file, "Create a virtual environment with the gRPC client", **observed)
    written = roles.options_of("etcd", file, "Record the requirements of the virtual environment", **observed)
    observation = roles.observation_of(**given)
    assert installed["name"] == libraries
    assert written["content"].splitlines() == libraries
    assert observation["python_requirements"] == libraries


def test_members_find_each_other_at_the_discovery_hosts_of_the_run() -> None:
    urls = {"registry1": ["http://192.0.2.21:2379"], "registry2": ["http://192.0.2.22:2379"], "other": ["http://x"]}
    hostvars = {
        "excluded": {},
        **{host: {"__etcd_plans": {"client_urls": urls}} for host in ("registry1", "registry2")},
    }
    for hosts in (list(hostvars), json.dumps(list(hostvars))):
        endpoints = roles.value_of("etcd", "etcd_discovery_endpoints", hostvars=hostvars, etcd_discovery_hosts=hosts)
        assert endpoints == ["http://192.0.2.21:2379", "http://192.0.2.22:2379"]


def test_members_and_the_run_use_the_client_certificate_of_the_registry() -> None:
    files = {"ca_path": "/pki/ca.crt", "client_cert": "/pki/own.crt", "client_key": "/pki/own.key"}
    variables = {f"etcd_discovery_{name}": path for name, path in files.items()}
    variables["etcd_discovery_endpoints"] = "https://192.0.2.21:2379"
    options = roles.options_of(
        "etcd",
        "bootstrap/discovery.yml",
        "Start the members with discovery",
        __etcd_plan={"desired": {"discovery": "v3"}, **roles.plan_of(**variables)},
    )
    assert {name: options[name] for name in files} == files
    connection = Connection(**{name: options[name] for name in files})
    environment = protocols.bootstrap_environment(
        ObservedToken("token", "registry"), "v3", options["endpoints"], connection
    )
    assert [environment[f"ETCD_DISCOVERY_{name}"] for name in ("CACERT", "CERT", "KEY")] == list(files.values())


@pytest.mark.parametrize(("every", "is_scheduled"), [("1h", True), ("off", False), (False, False), ("no", False)])
def test_backups_can_be_turned_off_with_a_word(every: object, is_scheduled: bool) -> None:
    """The word ``off`` is a boolean in YAML 1.1, and a string in an INI inventory."""
    assert roles.member_spec(etcd_backup_every=every).backup_every == ("1h" if is_scheduled else "")


@pytest.mark.parametrize(
    ("failover_to", "lost"), [("ams", ["fra1"]), (1, ["ams1"]), ("1", ["ams1"]), ("typo", []), ("", [])]
)
def test_only_the_lost_data_center_may_be_unreachable(failover_to: object, lost: list[str]) -> None:
    hosts: dict[str, t.Any] = {"fra1": {"etcd_datacenter": 1}, "ams1": {"etcd_datacenter": "ams"}, "other": {}}
    (failover,) = load_templates(roles.ROOT / "roles/etcd/tasks/failover.yml")
    play = {"hostvars": hosts, "ansible_play_hosts_all": list(hosts), "etcd_failover_to": failover_to}
    play["keyword"] = failover["block"][0]["ignore_unreachable"]
    assert [host for host, own in hosts.items() if roles.value_of("etcd", "keyword", **play, **own)] == lost
