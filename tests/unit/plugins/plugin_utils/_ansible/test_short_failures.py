# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that failures are only shortened in the collection's roles, and only without ``-v``."""

from __future__ import annotations

from unittest import mock

import pytest
from ansible.utils.display import Display

from ansible_collections.quorum.etcd.plugins.action.run_module import ActionModule

LOG = [f'{{"level":"warn","ts":"now","msg":"failed","error":"{number}"}}' for number in range(20)]
FULL = {"failed": True, "msg": "It broke.", "log": LOG, "servers": [{"target": "etcd1"}]}
SHORT = {"failed": True, "msg": "It broke.", "log": ["warn: failed: 17", "warn: failed: 18", "warn: failed: 19"]}


@pytest.mark.parametrize(
    ("role", "verbosity", "expected"), [("quorum.etcd.etcd", 0, SHORT), ("quorum.etcd.etcd", 1, FULL), ("own", 0, FULL)]
)
def test_a_failure_is_shortened(monkeypatch: pytest.MonkeyPatch, role: str, verbosity: int, expected: object) -> None:
    monkeypatch.setattr(Display(), "verbosity", verbosity)
    action = ActionModule.__new__(ActionModule)
    with mock.patch.object(action, "_execute", return_value=FULL):
        assert action.call("srv_info", {}, {"ansible_role_name": role}) == expected
