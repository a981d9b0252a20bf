# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Every run compiles each file that a plugin imports, so common tasks must not import rarely used code."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

PLUGINS = Path(__file__).resolve().parents[3] / "plugins"
PREFIX = "ansible_collections.quorum.etcd.plugins."

# Files and packages below module_utils.
NOT_FOR_OBSERVATION = (
    "_backup",
    "_cluster",
    "_core.lineage",
    "_data_directory.assessment",
    "_data_directory.wal_scan",
    "_data_directory.wal_tail",
    "_deployment.proxy",
    "_deployment.releases",
    "_deployment.relocation",
    "_discovery",
    "_dns",
    "_host_tool",
    "_instance.accounts",
    "_instance.backups",
    "_instance.diagnosis",
    "_instance.fencing",
    "_instance.other_instances",
    "_instance.peers.hosts_entries",
    "_instance.peers.nameservers",
    "_instance.performance",
    "_instance.restartability",
    "_instance.schedule_comparison",
    "_instance.start_check",
    "_instance.unconfigured_data",
    "_machine.firewall",
    "_rollout",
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
NOT_FOR_PLAN = ("_backup.wal_archive", "_data_directory.datadir", "_deployment.proxy", "_machine.process", "_rollout")

# Observes a healthy member without backups, with the options that the role passes.
OBSERVE = f"""
from {PREFIX}module_utils._core import model
from {PREFIX}module_utils._data_directory import datadir
from {PREFIX}module_utils._deployment.procfile import ProcfileService
from {PREFIX}module_utils._instance import instance, observe
from {PREFIX}module_utils._machine import process
from {PREFIX}modules import server_info

data_dir, wal_dir = os.path.abspath("data"), os.path.abspath("data/member/wal")
ProcfileService.observed = lambda _self: model.ObservedService("m1", exists=True, state="active", main_pid=os.getpid())
process.observe = lambda pid: model.ObservedProcess(pid=pid, executable="", environment={{}}, started=1.0)
observe._observe_local = lambda *_arguments: model.ObservedEndpoint(endpoint="", healthy=True)
datadir.observe = lambda *_arguments, **_options: model.ObservedData(data_dir, wal_dir, "initialised")
backup = observe.BackupQuery(os.path.abspath("backups"), "etcd", verifies=False)
observed = observe.observe(
    instance.Instance("m1", "procfile", os.path.abspath("config"), data_dir, "releases", procfile_dir=os.getcwd()),
    observe.Query(version="3.6.0", wal_dir=wal_dir, backup=backup),
    run=lambda _command, **_options: (1, "", ""),
    connect=None,
)
assert observed.local.healthy and observed.data.initialised
"""

# Mitogen fetches imported code with a thread, and a forked process has no such thread.
FORBID_IMPORTS_IN_CHILDREN = f"""
def check_import(event, arguments, parent=os.getpid()):
    if event == "import" and arguments[0].startswith("{PREFIX}"):
        assert os.getpid() == parent, arguments[0]

sys.addaudithook(check_import)
"""


def find_loaded(script: str, packages: tuple[str, ...], directory: Path) -> list[str]:
    """Run a script in a new interpreter, and return the files that it has imported from ``packages``."""
    output = subprocess.run(
        [sys.executable, "-c", f"import json, os, sys\n{script}\nprint(json.dumps(list(sys.modules)))"],
        cwd=directory,
        env={**os.environ, "PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path))},
        stdout=subprocess.PIPE,
        check=True,
    ).stdout
    names = [name.partition(f"{PREFIX}module_utils.")[2] for name in json.loads(output)]
    return sorted(
        name
        for name in names
        if any(f"{name}.".startswith(f"{package}.") for package in packages) and path_of(name, ".py").is_file()
    )


def path_of(name: str, suffix: str = "") -> Path:
    return PLUGINS / "module_utils" / (name.replace(".", "/") + suffix)


def test_observing_a_healthy_member_loads_no_rarely_used_code(tmp_path: Path) -> None:
    assert find_loaded(OBSERVE, NOT_FOR_OBSERVATION, tmp_path) == ["_backup.installed_schedule"]


def test_installing_certificates_loads_no_code_for_backups_or_servers(tmp_path: Path) -> None:
    loaded = find_loaded(f"from {PREFIX}modules import certificate_files", ("_backup", "_deployment"), tmp_path)
    assert loaded == ["_deployment.access_marker"]  # a revocation leaves the marker


def test_a_schedule_without_a_repository_loads_no_code_that_takes_or_stores_snapshots(tmp_path: Path) -> None:
    unused = ("_backup.snapshot.binaries", "_backup.snapshot.restic", "_backup.snapshot.scheduled")
    assert find_loaded(f"import {PREFIX}modules.backup_schedule", unused, tmp_path) == []


def test_the_process_that_reads_backups_imports_nothing(tmp_path: Path) -> None:
    (tmp_path / "backups" / "etcd").mkdir(parents=True)
    assert "_instance.backups" in find_loaded(FORBID_IMPORTS_IN_CHILDREN + OBSERVE, NOT_FOR_OBSERVATION, tmp_path)


def test_the_module_server_loads_no_code_for_its_rare_states(tmp_path: Path) -> None:
    assert find_loaded(f"import {PREFIX}modules.server", NOT_FOR_UPDATE, tmp_path) == []


def test_the_plan_loads_no_code_that_reads_data_or_controls_services(tmp_path: Path) -> None:
    script = f"from ansible.plugins.loader import init_plugin_loader\ninit_plugin_loader()\nimport {PREFIX}action.plan"
    assert find_loaded(script, NOT_FOR_PLAN, tmp_path) == []


@pytest.mark.parametrize("name", sorted({*NOT_FOR_OBSERVATION, *NOT_FOR_UPDATE, *NOT_FOR_PLAN}))
def test_the_listed_code_exists(name: str) -> None:
    assert path_of(name).is_dir() or path_of(name, ".py").is_file()
