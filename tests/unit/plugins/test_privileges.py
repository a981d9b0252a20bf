# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which runs and modules are refused without root privileges."""

from __future__ import annotations

import json
import os
import typing as t
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedEndpoint, ObservedProcess, encode
from ansible_collections.quorum.etcd.plugins.module_utils._module_support.argspec import Result
from ansible_collections.quorum.etcd.plugins.modules import dnsmasq, proxy, resolv_conf
from ansible_collections.quorum.etcd.tests.unit.plugins.action.observing import observe, shown
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

ROOT, USER = 0, 1000
PROCFILE = {"etcd_deployment": "procfile"}
DENIED = "/etc/etcd/etcd.env cannot be read: Permission denied."


def observe_as(uid: int, state: str, options: Result, variables: Result) -> Result:
    """Run the action ``observe`` on a host in the named state."""
    server = shown("192.0.2.11")["server"]
    server["system"]["uid"] = uid
    if state == "hidden process":
        server["process"] = encode(ObservedProcess(7, "", {}, 1.0))
    if state in ("hidden files", "answering"):
        server["data"]["problem"] = DENIED
    if state == "answering":
        server["local"] = encode(ObservedEndpoint(endpoint="http://127.0.0.1:2379", healthy=True))
    if state == "damaged":
        server["data"]["problem"] = "/data/member/wal cannot be read: Input/output error."
    return observe({"server": server}, {"spec": "computed", **options}, computed={}, **variables)[0]


@pytest.mark.parametrize(
    ("operation", "state", "variables"),
    [
        *(
            (name, "blank", {})
            for name in ("converge", "restore", "failover", "switchover", "destroy", "stop", "reboot")
        ),
        ("converge", "blank", {"etcd_deployment": "docker"}),
        ("converge", "hidden files", PROCFILE),
        ("backup", "hidden process", {}),
        ("usage", "hidden files", {}),
    ],
)
def test_a_run_that_needs_root_is_refused(operation: str, state: str, variables: Result) -> None:
    def run(uid: int) -> Result:
        return observe_as(uid, state, {"operation": operation}, variables)

    assert [refusal["code"] for refusal in run(USER)["refusals"]] == ["not-root"]
    tried(lambda: run(USER), lambda: run(ROOT), mentions=["--become", "ansible_become"])


@pytest.mark.parametrize(
    ("options", "state", "variables"),
    [
        ({}, "blank", PROCFILE),
        ({}, "damaged", PROCFILE),
        ({}, "blank", {"ansible_run_tags": ["install"]}),
        ({"defers_failure": True}, "blank", {}),
        ({"for_status": True}, "hidden process", {}),
        ({"operation": "backup"}, "answering", {}),
        ({"operation": "defragment"}, "answering", {}),
        ({"operation": "usage"}, "blank", {}),
        ({"operation": "restore"}, "answering", {"etcd_restore_keys": ["/app/"]}),
    ],
)
def test_a_run_that_can_work_without_root_continues(options: Result, state: str, variables: Result) -> None:
    assert not observe_as(USER, state, options, variables).get("failed")


def call_as(uid: int, module: t.Any, outcome: Result | Exception, capfd: pytest.CaptureFixture[str]) -> Result:
    """Run a module whose work has the given outcome, and verify that only root leaves check mode."""
    act = mock.Mock(side_effect=[outcome])
    with mock.patch.object(module, "act", act), mock.patch.object(os, "geteuid", return_value=uid):  # noqa: SIM117
        with patch_module_args({"state": "absent"}), pytest.raises(SystemExit):
            module.main()
    assert act.call_args.args[0].check_mode == (uid != ROOT)
    return dict(json.loads(capfd.readouterr().out))


@pytest.mark.parametrize("module", [dnsmasq, proxy, resolv_conf])
@pytest.mark.parametrize("outcome", [{"changed": True}, Refused("No dnsmasq.", missing="dnsmasq"), PermissionError()])
def test_a_module_changes_nothing_without_root(
    module: t.Any, outcome: Result | Exception, capfd: pytest.CaptureFixture[str]
) -> None:
    refused = call_as(USER, module, outcome, capfd)
    assert "missing" not in refused, "the role would try to install packages"
    assert [refusal["code"] for refusal in refused["refusals"]] == ["not-root"]
    tried(lambda: refused, lambda: call_as(ROOT, module, {"changed": True}, capfd), mentions=["--become"])


def test_a_module_without_changes_needs_no_root(capfd: pytest.CaptureFixture[str]) -> None:
    assert not call_as(USER, proxy, {"changed": False}, capfd).get("failed")


def test_invalid_input_is_not_blamed_on_privileges(capfd: pytest.CaptureFixture[str]) -> None:
    assert call_as(USER, proxy, InvalidInput("Wrong port."), capfd)["msg"] == "Wrong port."
