# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t
from unittest import mock

import pytest
from ansible.errors import AnsibleUndefinedVariable

from ansible_collections.quorum.etcd.tests.unit.plugins.action.observing import (
    OBSERVED,
    Connection,
    make_plugin,
    observe,
    shown,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.support.compat import OMIT, trust_as_template
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

VARIABLES = {
    "described": {"name": "etcd_name", "address": "etcd_address"},
    "etcd_name": trust_as_template("{{ inventory_hostname }}"),
    "etcd_address": trust_as_template("{{ __etcd_observed.address }}"),
}


@pytest.mark.parametrize(
    ("connection", "requires_terminal", "runs"),
    [
        (Connection(), False, [True]),
        (Connection(), True, [True, False]),
        (Connection("/etc/ansible/ansible.cfg"), False, [False]),
        (Connection("env: ANSIBLE_PIPELINING", value=True), False, [True]),
        (Connection(""), False, [False]),
    ],
    ids=["unset", "a-terminal-is-required", "turned-off", "turned-on", "no-such-option"],
)
def test_pipelining_is_used_where_hosts_allow_it(
    connection: Connection, requires_terminal: bool, runs: list[bool]
) -> None:
    variables = {**OMIT, "inventory_hostname": "etcd1", **VARIABLES}
    plugin = make_plugin({"spec": "described"}, variables, connection)
    pipelined = []

    def execute(_module: str, _options: dict[str, t.Any], **_kwargs: t.Any) -> dict[str, t.Any]:
        pipelined.append(connection.value)
        if requires_terminal and connection.value:
            return {
                "failed": True,
                "module_stdout": "",
                "module_stderr": "sudo: sorry, you must have a tty",
            }
        return dict(OBSERVED)

    with mock.patch.object(plugin, "_execute_module", side_effect=execute):
        result = plugin.run(task_vars=variables)
    assert pipelined == runs
    assert result["pipelining"] == runs[-1]
    assert result["spec"]["address"] == "192.0.2.11"


def test_the_spec_is_evaluated_with_the_observation() -> None:
    result, module = observe(OBSERVED, {"spec": "described"}, **VARIABLES)
    spec = {"name": "etcd1", "address": "192.0.2.11"}
    assert result == {
        **OBSERVED,
        "spec": spec,
        "address": "192.0.2.11",
        "follows": False,
        "for_status": False,
        "preliminary": False,
        "version": "",
        "pipelining": True,
    }
    assert module.call_args.args[0] == "quorum.etcd.server_info"


def test_observed_values_are_not_templated() -> None:
    observed = {**OBSERVED, "server": {**OBSERVED["server"], "nonce": "{{ 7 * 7 }}"}}
    variables = {**VARIABLES, "etcd_name": trust_as_template("{{ __etcd_observed.server.nonce }}")}
    assert observe(observed, {"spec": "described"}, **variables)[0]["spec"]["name"] == "{{ 7 * 7 }}"


def test_earlier_observations_are_out_of_date() -> None:
    earlier = {**shown("192.0.2.99"), "address": "192.0.2.99"}
    result, _module = observe(OBSERVED, {"spec": "described"}, **VARIABLES, __etcd_observed=earlier)
    assert result["spec"]["address"] == "192.0.2.11"


@pytest.mark.parametrize(
    ("service", "process", "own_names", "again"),
    [
        ("etcd", {"pid": 7}, [], False),
        ("registry", {"pid": 7}, [], True),
        ("etcd", None, [], True),
        ("etcd", {"pid": 7}, ["etcd1"], False),  # Debian maps the host's name to 127.0.1.1
    ],
)
def test_a_running_server_is_observed_once_in_a_run(
    service: str, process: dict[str, t.Any] | None, own_names: list[str], again: bool
) -> None:
    server = shown("192.0.2.99")["server"]
    running = process and {"started": 0.0, "executable": "/opt/etcd", "environment": {}, **process}
    server = {**server, "process": running, "system": {**server["system"], "own_names": own_names}}
    options = {"spec": "described", "service": service, "reuse": True}
    earlier = {"server": server, "address": "192.0.2.99", "preliminary": True}
    result, module = observe(OBSERVED, options, **VARIABLES, __etcd_observed=earlier)
    assert module.called == again
    assert result["spec"]["address"] == ("192.0.2.11" if again else "192.0.2.99")


@pytest.mark.parametrize(
    "failure",
    [
        {"links": [{"member_id": "2a", "url": "http://etcd2.test:2380", "fault": "unresolved"}]},
        {"internal": {"nameservers": [{"address": "192.0.2.53", "problem": "timed out"}]}},
    ],
)
def test_failed_lookups_are_repeated_after_the_plays_for_dns(failure: dict[str, t.Any]) -> None:
    process = {"started": 0.0, "executable": "/opt/etcd", "environment": {}, "pid": 7}
    earlier = {"server": {**shown("192.0.2.99")["server"], "process": process, **failure}, "preliminary": True}
    options = {"spec": "described", "service": "etcd", "reuse": True}
    _result, module = observe(OBSERVED, options, **VARIABLES, __etcd_observed=earlier)
    assert module.called


def test_the_discovery_service_is_observed_once_although_its_name_maps_to_loopback() -> None:
    server = shown("192.0.2.99")["server"]
    process = {"started": 0.0, "executable": "/opt/etcd", "environment": {}, "pid": 7}
    server = {**server, "process": process, "system": {**server["system"], "own_names": ["registry1"]}}
    earlier = {"server": server, "spec": {"discovery_hosts": ["registry1"]}, "preliminary": True}
    options = {"spec": "described", "service": "etcd", "reuse": True}
    variables = {**VARIABLES, "inventory_hostname": "registry1", "__etcd_observed": earlier}
    _result, module = observe(OBSERVED, options, **variables)
    assert not module.called


@pytest.mark.parametrize(
    ("serves_at", "expected"),
    [
        ("localhost", "10.0.0.1"),  # a package has started it
        ("10.0.0.7", "10.0.0.1"),  # the host has lost this address
        ("203.0.113.1", "203.0.113.1"),
    ],
)
def test_a_running_server_without_an_address_of_the_host_gets_that_of_the_inventory(
    serves_at: str, expected: str
) -> None:
    server = shown("203.0.113.1")["server"]
    environment = {"ETCD_INITIAL_ADVERTISE_PEER_URLS": f"http://{serves_at}:2380"}
    process = {"pid": 7, "started": 0.0, "executable": "/usr/bin/etcd", "environment": environment}
    system = {**server["system"], "addresses": ["10.0.0.1", "203.0.113.1"]}
    described = {"name": "etcd_name", "address": "etcd_address", "reached_at": "ansible_host"}
    observed = {"server": {**server, "process": process, "system": system}}
    result, _module = observe(
        observed, {"spec": "described"}, **{**VARIABLES, "described": described}, ansible_host="10.0.0.1"
    )
    assert result["address"] == expected


def test_a_failed_observation_gives_no_spec() -> None:
    failed = {"failed": True, "msg": "no Python"}
    result, _module = observe(failed, {"spec": "described"}, **VARIABLES)
    assert result == {**failed, "pipelining": True}


def test_a_spec_that_cannot_be_evaluated_fails() -> None:
    with pytest.raises(AnsibleUndefinedVariable, match="nowhere"):
        observe(OBSERVED, {"spec": "described"}, **{**VARIABLES, "etcd_name": trust_as_template("{{ nowhere }}")})


def test_omitted_variables_are_left_out() -> None:
    left = {**VARIABLES, "etcd_name": trust_as_template("{{ nowhere | default(omit) }}")}
    result, _module = observe(OBSERVED, {"spec": "described"}, **left)
    assert result["spec"] == {"address": "192.0.2.11"}


def test_secrets_do_not_reach_the_result() -> None:
    known = {
        "described": {"auth_password": "etcd_auth_password", "users": "etcd_users"},
        "etcd_auth_password": "secret",
        "etcd_users": {"app": {"password": trust_as_template("{{ etcd_auth_password }}"), "read": ["*"]}},
    }
    spec = observe(OBSERVED, {"spec": "described"}, **known)[0]["spec"]
    assert spec == {"auth_password": "***", "users": {"app": {"password": "***", "read": ["*"]}}}


def test_each_variable_is_evaluated_once() -> None:
    drawn = {
        "described": {"name": "etcd_name", "data_dir": "etcd_data_dir"},
        "etcd_name": trust_as_template("{{ 1000000000 | random }}"),
        "etcd_data_dir": trust_as_template("/var/lib/{{ etcd_name }}"),
    }
    spec = observe(OBSERVED, {"spec": "described"}, **drawn)[0]["spec"]
    assert spec["data_dir"] == f"/var/lib/{spec['name']}"


def test_a_spec_with_undefined_variables_is_refused() -> None:
    result, module = observe(
        OBSERVED, {"spec": "described"}, described={"name": "etcd_nmae", "port": "etcd_name"}, etcd_name=1
    )
    assert result["failed"]
    assert mentions(result["msg"], "spec", "etcd_nmae")
    assert not module.called

    def act(**variables: t.Any) -> t.Any:
        known = {**OMIT, "inventory_hostname": "etcd1", "described": {"name": "etcd_name"}, **variables}
        plugin = make_plugin({"spec": "described"}, known, Connection())
        with mock.patch.object(plugin, "_execute_module", return_value=dict(OBSERVED)):
            return plugin.act(plugin._options(), known)

    tried(act, lambda: act(etcd_name="etcd1"))


@pytest.mark.parametrize("options", [{}, {"spec": "missing"}, {"spec": None}])
def test_a_missing_spec_is_refused(options: dict[str, t.Any]) -> None:
    result, module = observe(OBSERVED, options)
    assert result["failed"] is True
    assert "there is no variable" in result["msg"]
    assert not module.called


def test_the_module_gets_the_tls_files_of_the_settings() -> None:
    settings = {"peer-cert-file": "/own.crt", "cert-file": None, "log-level": "warn"}
    options = observe(OBSERVED, {"spec": "described"}, **VARIABLES, etcd_settings=settings)[1].call_args.args[1]
    files = ("cert-file", "key-file", "client-cert-file", "client-key-file", "trusted-ca-file")
    names = (*files, *(f"peer-{file}" for file in files))
    assert options["tls_files"] == {**dict.fromkeys(names, ""), "peer-cert-file": "/own.crt"}


@pytest.mark.parametrize(("setting", "expected"), [(None, "/data/member/wal"), ("/ssd/wal", "/ssd/wal")])
def test_the_module_gets_the_desired_directory_of_the_log(setting: str | None, expected: str) -> None:
    variables = {**VARIABLES, "etcd_data_dir": "/data", "etcd_settings": {"wal-dir": setting}}
    assert observe(OBSERVED, {"spec": "described"}, **variables)[1].call_args.args[1]["wal_dir"] == expected
