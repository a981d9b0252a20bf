# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test how the action ``find_releases`` calls the modules, and what it concludes from their results."""

from __future__ import annotations

import typing as t
from unittest import mock

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.playbook.task import Task
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.action.find_releases import ActionModule, judge_availability
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.releases.fallback import (
    AVAILABLE,
    MISSING,
    UNKNOWN,
    list_candidates,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

DEFAULT, *_, PREVIOUS_DEFAULT = map(str, list_candidates("3.7"))
Result = t.Dict[str, t.Any]


def would_install(source: str, reason: str = "") -> Result:
    return {"changed": True, "attempts": [{"source": source, "ok": True, "reason": reason}]}


def find_releases(options: Result, mirror: t.Container[str], *, check_mode: bool = True) -> tuple[Result, mock.Mock]:
    """Run the action for a mirror with these versions, and return its result and the calls of modules."""
    loader, task = DataLoader(), Task()
    task.args, task.check_mode = options, check_mode
    plugin = ActionModule(task, mock.Mock(), mock.Mock(), loader, Templar(loader), mock.Mock())

    def answer(_module: str, given: Result, _variables: Result) -> Result:
        if given["version"] in mirror:
            return {**would_install("mirror"), "warnings": ["unpinned"]}
        return would_install("go") if "go" in given["sources"] else {"failed": True}

    with mock.patch.object(plugin, "call", side_effect=answer) as call:
        return plugin.run(task_vars={"inventory_hostname": "proxy1"}), call


@pytest.mark.parametrize(
    ("result", "expected"),
    [
        ({"failed": True}, MISSING),
        ({"changed": False}, AVAILABLE),
        (would_install("https://mirror.test"), AVAILABLE),
        ({"changed": True, "source": "controller:///srv/etcd"}, AVAILABLE),
        ({"changed": True, "source": "controller:///srv/etcd-v3.7.5-linux-amd64.tar.gz"}, AVAILABLE),
        ({"changed": True, "source": "controller:///srv/etcd-v3.7.3-linux-amd64.tar.gz"}, MISSING),
    ],
)
def test_the_availability_of_an_archive(result: Result, expected: str) -> None:
    assert judge_availability(result, {"version": "3.7.5", "release": "/opt/etcd/3.7.5"}, is_image=False) == expected


@pytest.mark.parametrize(
    ("tag", "result", "expected"),
    [
        ("v3.7.5", would_install("mirror.test/etcd:v3.7.5"), AVAILABLE),
        ("v3.7.5", would_install("mirror.test/etcd:v3.7.5", "needs a login"), UNKNOWN),
        ("v3.7.5", would_install("file:///srv/etcd.tar"), UNKNOWN),
        ("v3.7.3", would_install("mirror.test/etcd:v3.7.5"), MISSING),
        ("stable", would_install("mirror.test/etcd:v3.7.5"), UNKNOWN),
        ("stable", {"changed": False}, AVAILABLE),
    ],
)
def test_the_availability_of_an_image(tag: str, result: Result, expected: str) -> None:
    release = {"version": "3.7.5", "release": f"mirror.test/etcd:{tag}"}

    assert judge_availability(result, release, is_image=True) == expected


@pytest.mark.parametrize("version", [DEFAULT, PREVIOUS_DEFAULT])
def test_a_new_proxy_gets_the_release_that_the_mirror_has(version: str) -> None:
    result, call = find_releases({"sources": ["https://ann:secret@mirror.test"]}, {version, PREVIOUS_DEFAULT})

    assert (result["changed"], result["version"]) == (False, version)
    assert len(result.get("warnings", ())) == (version != DEFAULT)
    assert "secret" not in str([result, *(arguments.args[1]["sources"] for arguments in call.call_args_list)])


@pytest.mark.parametrize(("mirror", "announcements"), [({DEFAULT}, 0), (set(), 1)])
def test_a_build_from_source_is_announced(mirror: set[str], announcements: int) -> None:
    with mock.patch(f"{ActionModule.__module__}.show") as show:
        result, _call = find_releases({"sources": ["https://mirror.test", "go"]}, mirror)

    assert result["version"] == DEFAULT
    assert show.call_count == announcements


def test_remedy_for_a_proxy_that_gets_an_earlier_release() -> None:
    def check(*mirror: str) -> Result:
        warnings = find_releases({"sources": ["https://mirror.test"]}, mirror)[0].get("warnings", ())
        return {"failed": bool(warnings), "remedy": "".join(warnings)}

    tried(lambda: check(PREVIOUS_DEFAULT), lambda: check(DEFAULT), mentions=[DEFAULT])


def test_no_module_runs_outside_check_mode() -> None:
    result, call = find_releases({}, {DEFAULT}, check_mode=False)

    assert result["failed"]
    call.assert_not_called()
