# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A stop, a reboot and an unadoption call the module ``server`` with the same options as a plan."""

from __future__ import annotations

import re
import typing as t
from pathlib import Path
from unittest import mock

import pytest
import yaml
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.action import server_state
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import encode
from ansible_collections.quorum.etcd.plugins.modules.server import server_spec
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.task_variables import TaskVariables
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.maintenance.reboots import Reboot
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import CHECKOUT, in_checkout, played
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._run.role_variables import HostVars, act, role
from ansible_collections.quorum.etcd.tests.unit.support import roles

STATES = ("stopped", "away", "back", "unadopted")
STEP = Reboot(1, "selected", ("etcd1",), (), "boot", peers=("http://192.0.2.2:2379",), excused_peers=("b2",))


def run_action(state: str, **given: t.Any) -> tuple[dict[str, t.Any], mock.Mock]:
    """Run the action with these role variables, and return its result and the mock that stands in for the module."""
    variables = role("etcd1", HostVars(etcd1={}), **given)
    if state != "unadopted":
        variables.update({"__etcd_observed": roles.plan_of(**given), "__etcd_reboot": {"step": encode(STEP)}})
    own = TaskVariables(Templar(DataLoader()), variables)
    own_variables = mock.patch.object(server_state, "make_variables_getter", return_value=lambda _host: own)
    with own_variables, mock.patch.object(server_state.ActionModule, "call", return_value={"changed": True}) as call:
        return act(server_state, {"state": state, "hosts": ["etcd1"]}, variables), call


def module_options(state: str, **given: t.Any) -> dict[str, t.Any]:
    """Return the options as the module sees them after its own validation."""
    result, call = run_action(state, **given)
    assert result == {"changed": True}
    validation = ArgumentSpecValidator(**server_spec()).validate(call.call_args.args[1])
    assert validation.error_messages == []
    return dict(validation.validated_parameters)


@pytest.mark.parametrize("state", STATES)
def test_the_server_is_located_and_reached_as_the_variables_say(state: str) -> None:
    options = module_options(
        state,
        etcd_deployment="procfile",
        etcd_procfile_dir="/srv/etcd/",
        etcd_settings={"data-dir": "/data"},
        etcd_connect_ca_path="/pki/ca.crt",
    )
    expected = {"state": state, "procfile_dir": "/srv/etcd", "data_dir": "/data", "ca_path": "/pki/ca.crt"}
    assert options.items() >= expected.items()


@pytest.mark.parametrize("state", STATES)
def test_empty_answers_of_a_survey_count_as_unset(state: str) -> None:
    names = ("etcd_gate_timeout", "etcd_start_timeout", "etcd_allow_downtime", "etcd_verify_ports")
    assert module_options(state, **dict.fromkeys(names, "")) == module_options(state)


@pytest.mark.parametrize(("state", "password"), [("stopped", None), ("away", "secret"), ("unadopted", "secret")])
def test_only_a_module_that_logs_in_gets_the_password(state: str, password: str | None) -> None:
    assert module_options(state, etcd_auth_password="secret")["password"] == password
    assert module_options(state, etcd_auth_password="secret", etcd_auth_user="")["password"] is None


def test_the_plan_of_a_reboot_overrules_the_consent_of_one_host() -> None:
    options = module_options("away", etcd_allow_downtime=True)
    assert (options["allow_downtime"], options["peers"]) == (False, list(STEP.peers))
    assert options["internal"]["excused_peers"] == ["b2"]


def test_an_unadoption_only_validates_the_variables_that_it_uses() -> None:
    assert module_options("unadopted", etcd_bootstrap="typo", etcd_gate_timeout="7")["gate_timeout"] == 7
    result, call = run_action("unadopted", etcd_gate_timeout="soon")
    assert result["failed"]
    assert "etcd_gate_timeout" in result["msg"]
    call.assert_not_called()


def test_an_empty_service_does_not_select_the_default_server() -> None:
    assert module_options("unadopted", etcd_service="")["service"] == ""


def test_an_unadoption_warns_about_a_misspelled_variable() -> None:
    (warning,) = run_action("unadopted", etcd_servise="db")[0]["warnings"]
    assert "etcd_servise" in warning


@pytest.mark.long
@in_checkout
@pytest.mark.parametrize("fault", ["unreachable", "failed"])
@pytest.mark.parametrize(("faulty_play", "returned"), [(0, []), (1, ["etcd1"])], ids=["check", "return"])
def test_an_unadoption_returns_no_member_after_a_fault(
    tmp_path: Path, fault: str, faulty_play: int, returned: list[str]
) -> None:
    """Run the plays of the playbook with substitutes for the role's tasks."""
    ssh = tmp_path / "ssh"
    ssh.write_text("#!/bin/sh\nexit 255\n")
    ssh.chmod(0o700)
    lost_connection = {"ansible_connection": "ssh", "ansible_ssh_executable": str(ssh)}
    faults: dict[str, dict[str, t.Any]] = {
        "unreachable": {"ansible.builtin.raw": "true", "vars": lost_connection},
        "failed": {"ansible.builtin.fail": {}},
    }
    plays = yaml.safe_load((CHECKOUT / "playbooks/unadopt.yml").read_text())
    for play, verb in zip(plays, ("CHECKED", "RETURNED")):
        tasks = [{**faults[fault], "when": "inventory_hostname == 'etcd2'"}] if play is plays[faulty_play] else []
        tasks.append({"ansible.builtin.debug": {"msg": verb + " {{ inventory_hostname }}"}})
        play["tasks"] = [{"block": tasks, "always": [{"ansible.builtin.debug": {"msg": "summary"}}]}]
    stdout = played(tmp_path, yaml.safe_dump(plays), {}, fails=True)
    assert f"{fault}=1" in stdout
    assert re.findall(r"RETURNED (\w+)", stdout) == returned
