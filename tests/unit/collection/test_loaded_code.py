# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Every run compiles each file that a plugin imports, so common tasks must not import rarely used code."""

from __future__ import annotations

import builtins
import importlib.util
import json
import os
import subprocess
import sys
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.tests.unit.decisions.project import Project

PLUGINS = Path(__file__).resolve().parents[3] / "plugins"
PREFIX = "ansible_collections.quorum.etcd.plugins."

# Files and packages below module_utils or plugin_utils.
NOT_FOR_OBSERVATION = (
    "_backup",
    "_cluster",
    "_data_directory.assessment",
    "_data_directory.moved_data",
    "_data_directory.wal_scan",
    "_deployment.move_history",
    "_deployment.proxy",
    "_deployment.releases",
    "_deployment.relocation",
    "_discovery",
    "_dns",
    "_host_tool",
    "_instance.accounts",
    "_instance.diagnosis",
    "_instance.fencing.left_behind_addresses",
    "_instance.other_instances",
    "_instance.peers.hosts_entries",
    "_instance.peers.nameservers",
    "_instance.performance",
    "_instance.unconfigured_data",
    "_machine.firewall",
    "_rollout",
)
# The exceptions, with which a default cluster's member observes its fencing, its schedule and its snapshots.
FOR_DEFAULT_OBSERVATION = (
    "_backup.clock",
    "_backup.disk_usage",
    "_backup.installed_schedule",
    "_backup.retention",
    "_backup.snapshot.completion",
    "_backup.snapshot.difference_note",
    "_backup.snapshot.directory",
    "_backup.snapshot.files",
    "_backup.snapshot.order",
    "_backup.snapshot.pacing",
    "_backup.snapshot.stored_note",
    "_backup.spans",
    "_backup.unrequested",
    "_backup.wal_archive.pieces",
    "_backup.wal_archive.stored",
    "_backup.wal_archive.timeline",
    "_cluster.fencing_rules",
    "_cluster.quorum",
    "_cluster.skipped_checks",
)
NOT_FOR_UPDATE = (
    "_backup",
    "_data_directory.assessment",
    "_discovery",
    "_dns",
    "_host_tool",
    "_instance.observe",
    "_instance.performance",
    "_rollout.drain",
    "_rollout.removal",
    "_rollout.unadopt",
)
NOT_FOR_PLAN = (
    "_backup.snapshot",
    "_backup.wal_archive",
    "_core.formats.server_log",
    "_data_directory.datadir",
    "_deployment.proxy",
    "_deployment.releases",
    "_dns.content_changes",
    "_dns.plan",
    "_dns.view",
    "_machine.process",
    "_planner.datacenters",
    "_planner.maintenance.destroy",
    "_planner.snapshots.restore",
    "_planner.startup.bootstrap",
    "_planner.startup.cold_start",
    "_reports.summary.dns",
    "_rollout",
    "_turn.run_step",
)
PLUGINS_OF_SITE = ("lookup.site", "action.needed_facts", "action.observe", "action.plan", "action.summary")

# Runs server_info on the files of ``write_default_member``. Only systemd, the process and its data are faked.
OBSERVE = f"""
from unittest import mock

from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args
from {PREFIX}module_utils._core import model
from {PREFIX}module_utils._data_directory import datadir
from {PREFIX}module_utils._deployment.systemd import SystemdService
from {PREFIX}module_utils._instance import observe
from {PREFIX}module_utils._machine import process
from {PREFIX}modules import server_info

member = json.load(open("member.json"))
data_dir = member["options"]["data_dir"]
os.geteuid = lambda: 0
SystemdService.observed = lambda _self: model.ObservedService("etcd", exists=True, state="active", main_pid=os.getpid())
SystemdService.unit = lambda self: member["unit"] if self.name == "etcd" else None
process.observe = lambda pid: model.ObservedProcess(pid=pid, executable="", environment={{}}, started=1.0)
observe._observe_local = lambda *_arguments: model.ObservedEndpoint(endpoint="", healthy=True)
datadir.observe = lambda *_arguments, **_options: model.ObservedData(data_dir, data_dir + "/member/wal", "initialised")
server_info.AnsibleModule.run_command = lambda *_arguments, **_options: (0, "", "")
server_info.AnsibleModule.exit_json = exit_json = mock.Mock()
with patch_module_args(member["options"]):
    server_info.main()
server = exit_json.call_args.kwargs["server"]
assert server["local"]["healthy"] and server["fence"] and server["schedule"]["default"], server
"""

# Mitogen fetches imported code with a thread, and a forked process has no such thread.
FORBID_IMPORTS_IN_CHILDREN = f"""
def check_import(event, arguments, parent=os.getpid()):
    if event == "import" and arguments[0].startswith("{PREFIX}"):
        assert os.getpid() == parent, arguments[0]

sys.addaudithook(check_import)
"""


class UnchangedRun(t.NamedTuple):
    """A run without changes on a cluster with the default variables.

    :ivar options: the options with which the role observes the host.
    :ivar late_imports: the collection's files that the controller has imported inside functions.
    """

    project: Project
    options: dict[str, t.Any]
    late_imports: set[str]


@pytest.fixture(scope="module")
def unchanged_run(tmp_path_factory: pytest.TempPathFactory) -> UnchangedRun:
    project = Project(tmp_path_factory.mktemp("default").resolve())
    project.inventory = {"etcd1": {}}
    project.prepare()
    late_imports, real_import = set(), builtins.__import__

    def note_import(*arguments: t.Any, **keywords: t.Any) -> t.Any:
        match arguments:
            case (name, {"__package__": str(package)}, _locals, _names, level) if level and package.startswith(PREFIX):
                late_imports.add(importlib.util.resolve_name("." * level + name, package))
        return real_import(*arguments, **keywords)

    with (
        mock.patch.object(builtins, "__import__", note_import),
        mock.patch.object(project.hosts, "run_module", wraps=project.hosts.run_module) as run_module,
    ):
        project.prepare()
    (call,) = run_module.call_args_list
    return UnchangedRun(project, call.args[2], late_imports)


def write_default_member(run: UnchangedRun, directory: Path) -> None:
    """Write the files of a member that has taken a snapshot, and the options for observing them in ``directory``."""
    names = ("config_dir", "data_dir", "release_dir", "backup_dir")
    for name in names:
        (directory / name).mkdir()
    schedule = run.project.hosts.machines["etcd1"].schedule_files
    (directory / "config_dir/backup.json").write_text(schedule["config"])
    (directory / "config_dir/backup.env").write_text(schedule["environment"])
    (directory / "backup_dir/etcd-20270101T000000Z-etcd1-default.db").touch()
    paths = {name: str(directory / name) for name in names}
    options = {**run.options, **paths, "wal_dir": str(directory / "data_dir/member/wal")}
    unit = run.project.hosts.world.host("etcd1").unit
    (directory / "member.json").write_text(json.dumps({"options": options, "unit": unit}))


def find_loaded(script: str, packages: tuple[str, ...], directory: Path) -> list[str]:
    """Run a script in a new interpreter, and return the files that it has imported from ``packages``."""
    output = subprocess.run(
        [sys.executable, "-c", f"import json, os, sys\n{script}\nprint(json.dumps(list(sys.modules)))"],
        cwd=directory,
        env={**os.environ, "PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path))},
        stdout=subprocess.PIPE,
        check=True,
    ).stdout
    names = [name.removeprefix(PREFIX) for name in json.loads(output) if name.startswith(PREFIX)]
    files = [name.partition(".")[2] for name in names if (PLUGINS / f"{name.replace('.', '/')}.py").is_file()]
    return sorted(name for name in files if any(f"{name}.".startswith(f"{package}.") for package in packages))


@pytest.mark.long
def test_observing_a_default_member_loads_no_rarely_used_code(unchanged_run: UnchangedRun, tmp_path: Path) -> None:
    write_default_member(unchanged_run, tmp_path)
    loaded = find_loaded(FORBID_IMPORTS_IN_CHILDREN + OBSERVE, NOT_FOR_OBSERVATION, tmp_path)
    assert loaded == list(FOR_DEFAULT_OBSERVATION)


@pytest.mark.long
def test_a_run_without_changes_loads_no_code_for_other_plans(unchanged_run: UnchangedRun, tmp_path: Path) -> None:
    names = [*(PREFIX + name for name in PLUGINS_OF_SITE), *sorted(unchanged_run.late_imports)]
    script = f"from ansible.plugins.loader import init_plugin_loader\ninit_plugin_loader()\nimport {', '.join(names)}"
    assert find_loaded(script, NOT_FOR_PLAN, tmp_path) == []


def test_installing_certificates_loads_no_code_for_backups_or_servers(tmp_path: Path) -> None:
    loaded = find_loaded(f"from {PREFIX}modules import certificate_files", ("_backup", "_deployment"), tmp_path)
    assert loaded == ["_deployment.access_marker"]  # a revocation leaves the marker


def test_a_schedule_without_a_repository_loads_no_code_that_takes_or_stores_snapshots(tmp_path: Path) -> None:
    unused = ("_backup.snapshot.binaries", "_backup.snapshot.restic", "_backup.snapshot.scheduled")
    assert find_loaded(f"import {PREFIX}modules.backup_schedule", unused, tmp_path) == []


def test_the_module_server_loads_no_code_for_its_rare_states(tmp_path: Path) -> None:
    assert find_loaded(f"import {PREFIX}modules.server", NOT_FOR_UPDATE, tmp_path) == []


@pytest.mark.parametrize("name", sorted({*NOT_FOR_OBSERVATION, *NOT_FOR_UPDATE, *NOT_FOR_PLAN}))
def test_the_listed_code_exists(name: str) -> None:
    paths = [PLUGINS / side / name.replace(".", "/") for side in ("module_utils", "plugin_utils")]
    assert any(path.is_dir() or path.with_suffix(".py").is_file() for path in paths)
