# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A plan passes through Ansible's variables as plain data, and the options of its steps reach their modules."""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import json
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import (
    HostPlan,
    HostStep,
    Step,
    StepAction,
    TaskCall,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan_data import decode_host_plan, encode_host_plan
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import DestroyOptions, StepOptions
from ansible_collections.quorum.etcd.plugins.plugin_utils._turn.module_calls import Timing, generate_step_calls
from ansible_collections.quorum.etcd.tests.tools.released import documentation_of
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._turn.step_samples import OPTIONS, PREPARE
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import make_desired

MODULES = Path(__file__).resolve().parents[5] / "plugins" / "modules"
PLAN = HostPlan(make_desired(1), spec={"backup_restic": []})


@functools.cache
def accepted_options(module: str) -> set[str]:
    """Return the names of a module's documented options."""
    documentation, _results = documentation_of(MODULES / f"{module}.py")
    return set(documentation["options"])


@pytest.mark.parametrize(("action", "options"), OPTIONS)
def test_a_plan_is_the_same_after_it_was_plain_data(action: StepAction, options: StepOptions) -> None:
    step = Step("etcd1", action, "x", bootstrap={}, transfer_to=("etcd2",), last_index=0, options=options)
    own = HostStep(step, ("etcd2", "etcd1"), ("etcd3",), simultaneous=True, two_phase=True, enough=2)
    plan = dataclasses.replace(PLAN, steps=(None, own))
    assert decode_host_plan(json.loads(json.dumps(encode_host_plan(plan)))) == plan


def test_the_kind_of_a_plan_is_decoded_as_a_plain_string() -> None:
    class TaggedString(str):
        """Stands for the subclasses of ``str`` in Ansible's variables."""

    kind = decode_host_plan({**encode_host_plan(PLAN), "kind": TaggedString("restore")}).kind
    assert kind == "restore"
    assert type(kind) is str


@pytest.mark.parametrize(("action", "options"), OPTIONS)
def test_modules_accept_the_options_of_each_step(action: StepAction, options: StepOptions) -> None:
    plan = dataclasses.replace(
        PLAN, operation={"config_dir": "/etc/etcd", "service": "etcd"} if action == "restore-keys" else {}
    )
    calls = generate_step_calls(
        plan, Step("etcd1", action, "x", decommission=action == "destroy", options=options), Timing()
    )
    call = next(calls)
    with contextlib.suppress(StopIteration):
        while True:
            assert {*call.options, *call.upload, *call.fetch} <= accepted_options(call.module)
            call = calls.send({"kept": "/var/lib/a.db"})


@pytest.mark.parametrize(("action", "options"), [("backup", None), ("restart", DestroyOptions()), ("verify", PREPARE)])
def test_a_step_rejects_the_options_of_another_action(action: StepAction, options: StepOptions) -> None:
    with pytest.raises(TypeError):
        Step("etcd1", action, "x", options=options)


NEW_MEMBER = HostPlan(
    make_desired(1),
    steps=(HostStep(Step("etcd1", "certify", "x"), ("etcd1",)),),
    tasks={"install": TaskCall()},
    certificate_files={"keys": ["server"], "first": True, "absent": ["ca-1.crt"]},
    spec={"install": "release"},
)


def test_a_new_member_creates_its_keys_with_the_release_but_removes_nothing() -> None:
    assert encode_host_plan(NEW_MEMBER)["keys_with_release"] == {"keys": ["server"], "first": True}


@pytest.mark.parametrize(
    "difference",
    [
        {"steps": ()},
        {"tasks": {}},
        {"spec": {"install": "package"}},
        {"desired": dataclasses.replace(NEW_MEMBER.desired, deployment="docker")},
        {"certificate_files": {"keys": ["server"]}},
        {"certificate_files": {"keys": ["server"], "first": True, "replace_keys": ["server"]}},
    ],
)
def test_other_hosts_create_their_keys_in_the_turn(difference: dict[str, t.Any]) -> None:
    assert encode_host_plan(dataclasses.replace(NEW_MEMBER, **difference))["keys_with_release"] == {}
