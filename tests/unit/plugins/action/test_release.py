# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import json
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.playbook.task import Task
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.action import release
from ansible_collections.quorum.etcd.plugins.module_utils._core.version import Version
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.releases.desired import Attempt, desired_release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import NEWEST_VERSION

AMD64 = "ffe840ff9295808e88cce2794a18a5ac87f12a5203c8314d0bf6aa119b41bac5"
OWN = "0" * 64


def test_the_table_holds_checksums() -> None:
    table = json.loads(Path(release._CHECKSUMS).read_text())
    for version, archives in table.items():
        assert str(Version.parse(version)) == version
        assert set(archives) == {"amd64", "arm64", "ppc64le"}
        assert all(len(checksum) == 64 and int(checksum, 16) for checksum in archives.values())
    every = [checksum for archives in table.values() for checksum in archives.values()]
    assert len(set(every)) == len(every)


def test_the_default_download_has_a_pinned_checksum() -> None:
    assert release.with_checksums({"version": NEWEST_VERSION})["checksums"][NEWEST_VERSION]["amd64"]


@pytest.mark.parametrize(
    ("own", "expected"),
    [
        (None, AMD64),
        ({}, AMD64),
        ({"3.6.14": {"amd64": OWN}}, OWN),
        ({"v3.6.14": {"amd64": OWN}}, OWN),
        (json.dumps({"3.6.14": {"amd64": OWN}}), OWN),
        ({"3.6.14": {"arm64": OWN}, "3.6.13": {"amd64": OWN}}, AMD64),
    ],
)
@pytest.mark.parametrize("version", ["3.6.14", "v3.6.14"])
def test_own_checksums_take_precedence_over_upstreams(own: t.Any, expected: str, version: str) -> None:
    options = release.with_checksums({"version": version, "checksums": own})
    desired = desired_release(version=version, dest="/x", machine="x86_64", checksums=options["checksums"])
    assert desired.checksums["3.6.14"]["amd64"] == expected
    assert len(desired.checksums["3.6.14"]) == 3


@pytest.mark.parametrize(
    "options",
    [
        {},
        {"version": "4.0.0"},
        {"version": "3.6.14", "checksums": 1},
        {"version": "3.6.14", "checksums": {"3.6.14": 1}},
    ],
)
def test_invalid_options_are_left_for_the_module_to_report(options: dict[str, t.Any]) -> None:
    checksums = release.with_checksums(options).get("checksums")
    assert checksums == options.get("checksums", checksums)
    assert checksums in (None, {}, options.get("checksums"))


def run_in_check_mode(source: str, answer: dict[str, t.Any], **variables: t.Any) -> dict[str, t.Any]:
    """Run the action with one source and a module that gives this answer."""
    loader, task = DataLoader(), Task()
    task.args, task.check_mode = {"version": "3.7.5", "dest": "/opt/etcd/3.7.5", "sources": [source]}, True
    plugin = release.ActionModule(task, mock.Mock(), mock.Mock(), loader, Templar(loader), mock.Mock())
    with mock.patch.object(plugin, "call", return_value=answer):
        return dict(plugin.run(task_vars={"inventory_hostname": "etcd1", **variables}))


@pytest.mark.parametrize(("source", "is_announced"), [("go", True), ("https://mirror.test", False)])
def test_a_dry_run_announces_a_build(source: str, is_announced: bool) -> None:
    with mock.patch.object(release, "show") as show:
        run_in_check_mode(source, {"changed": True, "attempts": [Attempt(source, True, "")._asdict()]})
    assert show.called is is_announced


@pytest.mark.parametrize("role", ["etcd", "proxy"])
def test_a_release_that_the_controller_lacks_names_the_version_variable(tmp_path: Path, role: str) -> None:
    source = f"controller://{tmp_path}"
    answer = {"failed": True, "wanted": {"source": source, "names": ["etcd-v3.7.5-linux-amd64.tar.gz"]}}
    result = run_in_check_mode(source, answer, ansible_role_name=f"quorum.etcd.{role}")
    assert result["failed"]
    assert [name for name in ("etcd", "proxy") if f"{name}_version" in result["msg"]] == [role]
