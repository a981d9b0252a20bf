# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that failures are only shortened in the collection's roles, and only without ``-v``."""

from __future__ import annotations

from unittest import mock

import pytest
from ansible.utils.display import Display

from ansible_collections.quorum.etcd.plugins.action.run_module import ActionModule
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.short_failures import shorten_failure

LOG = [f'{{"level":"warn","ts":"now","msg":"failed","error":"{number}"}}' for number in range(20)]
FULL = {"failed": True, "msg": "It broke.", "log": LOG, "servers": [{"target": "etcd1"}]}
SHORT = {"failed": True, "msg": "It broke.", "log": ["warn: failed: 17", "warn: failed: 18", "warn: failed: 19"]}
NO_RESULT = "Module result deserialization failed: No start of json char found"
CAUSE = "FileNotFoundError: [Errno 2] No usable temporary directory found in ['/tmp']"
TRACEBACK = f'Traceback (most recent call last):\r\n  File "<stdin>", line 1\r\n{CAUSE}\r\n'
CLOSED = "Shared connection to 192.0.2.1 closed.\r\n"


@pytest.mark.parametrize(
    ("role", "verbosity", "expected"), [("quorum.etcd.etcd", 0, SHORT), ("quorum.etcd.etcd", 1, FULL), ("own", 0, FULL)]
)
def test_a_failure_is_shortened(monkeypatch: pytest.MonkeyPatch, role: str, verbosity: int, expected: object) -> None:
    monkeypatch.setattr(Display(), "verbosity", verbosity)
    action = ActionModule.__new__(ActionModule)
    with mock.patch.object(action, "_execute", return_value=FULL):
        assert action.call("srv_info", {}, {"ansible_role_name": role}) == expected


@pytest.mark.parametrize(
    ("message", "stdout", "stderr", "expected"),
    [
        (NO_RESULT, "", TRACEBACK, CAUSE),
        ("MODULE FAILURE\nSee stdout/stderr for the exact error", TRACEBACK, CLOSED, CAUSE),
        (NO_RESULT, "", f"Killed\n{CLOSED}", "Killed"),
        (NO_RESULT, '{"password": "sesame', CLOSED, NO_RESULT),
        ("The module interpreter was not found.", "", "sh: not found", "The module interpreter was not found."),
    ],
)
def test_the_message_of_a_crashed_module_is_its_error(message: str, stdout: str, stderr: str, expected: str) -> None:
    assert (
        shorten_failure("server_info", {"msg": message, "module_stdout": stdout, "module_stderr": stderr})["msg"]
        == expected
    )
