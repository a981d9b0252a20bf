# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the action ``turn`` with recorded module calls."""

from __future__ import annotations

import types
import typing as t

from ansible_collections.quorum.etcd.plugins.action.turn import ActionModule
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import encode
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import HostStep, Step
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan_data import encode_host_step
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import make_desired


class HostVars(dict[str, dict[str, t.Any]]):
    raw_get = dict.__getitem__


class Turn(ActionModule):
    """The plugin, with modules that return the given results."""

    __module__ = ActionModule.__module__

    def __init__(self, answers: t.Sequence[dict[str, t.Any]], **arguments: t.Any) -> None:
        self._task: t.Any = types.SimpleNamespace(
            args={"plan": "planned", "number": 0, **arguments}, check_mode=False, async_val=0
        )
        self.answers = list(answers)
        self.called: list[tuple[str, dict[str, t.Any]]] = []

    def _execute_module(self, name: str, options: dict[str, t.Any], **_more: t.Any) -> dict[str, t.Any]:  # type: ignore[override]
        self.called.append((name, options))
        return self.answers.pop(0)


def variables(step: Step, *needs: str, **failed: dict[str, t.Any]) -> dict[str, t.Any]:
    planned = encode_host_step(HostStep(step, ("etcd1",), required_hosts=needs))
    everyone: dict[str, dict[str, t.Any]] = {"etcd1": {}, "etcd2": {}, "etcd3": {}}
    return {
        "planned": {
            "cluster": "etcd",
            "desired": encode(make_desired(1)),
            "steps": [planned],
            "spec": {"auth_user": "", "discovery_user": ""},
        },
        "inventory_hostname": "etcd1",
        "ansible_play_hosts": [host for host in everyone if host not in failed],
        "hostvars": HostVars({**everyone, **failed}),
    }


SNAPSHOT = {"problem": "not compared with the members", "revision": 1, "member": "etcd1", "size": 1, "path": "/a.db"}
