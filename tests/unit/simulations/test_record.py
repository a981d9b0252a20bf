# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Interrupt runs that change the controller's record at each module call, and compare the record with the hosts."""

from __future__ import annotations

import json
import random
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.compaction import RETENTION, read_compaction
from ansible_collections.quorum.etcd.tests.unit.decisions.project import OpenProject, Project, cache_projects
from ansible_collections.quorum.etcd.tests.unit.decisions.role_player import Values
from ansible_collections.quorum.etcd.tests.unit.decisions.situations import (
    Step,
    blank_hosts,
    cluster_without_tls,
    default_cluster,
    erase_data,
    single_member,
    switch_off,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.watched_run import (
    FAIL,
    KILL_AFTER,
    Interruption,
    WatchedRun,
)


def read_records(project: Project) -> dict[str, Values]:
    paths = project.directory.rglob("cluster.json")
    return {str(path.relative_to(project.directory)): json.loads(path.read_text()) for path in paths}


class CompactionWatch:
    """The compactions that members have had, and the recorded compactions that no member had at the time."""

    def __init__(self, project: Project) -> None:
        self.project = project
        self.unapplied: list[Values] = []
        self._applied: list[Values | None] = []
        self._note_members()

    def check(self) -> None:
        self._note_members()
        recorded = (record.get("compaction") for record in read_records(self.project).values())
        self.unapplied += [compaction for compaction in recorded if compaction and compaction not in self._applied]

    def _note_members(self) -> None:
        self._applied += [
            read_compaction(host.process.environment) for host in self.project.hosts.world.hosts if host.process
        ]


class CheckedRun(WatchedRun):
    """A run whose record is checked before each module call, and at the end."""

    def __init__(self, watch: CompactionWatch, extra: Values, interruption: Interruption | None = None) -> None:
        super().__init__(watch.project, interruption)
        self._watch = watch
        self.play(extra)
        watch.check()

    def run_module(self, host: str, module: str, options: Values) -> Values:
        self._watch.check()
        return super().run_module(host, module, options)


def describe_end(project: Project) -> Values:
    """Return the state of the hosts and of the records, without IDs and tokens."""
    world = project.hosts.world
    hosts = [world.host(name) for name in project.inventory]
    cluster_ids = {host.data.cluster for host in hosts if host.data}
    records = read_records(project)
    return {
        "hosts": [(world.healthy(host), host.environment, host.bootstrap, host.unit, host.release) for host in hosts],
        "peer URLs": [sorted(host.data.urls.values()) for host in hosts if host.data],
        "schedules": [sorted(project.hosts.machines[host.name].schedule_files) for host in hosts],
        "records": {path: {**record, "ids": {*record["ids"][:1]} == cluster_ids} for path, record in records.items()},
    }


# --- Changes, which return the extra variables of the user's command ---


def create_cluster(project: Project) -> Values:
    project.inventory = {"etcd1": {}}
    project.variables["etcd_tls"] = False
    return {}


def lengthen_retention(project: Project) -> Values:
    project.variables["etcd_settings"] = {RETENTION: "8h"}
    return {}


def replace_machine(project: Project) -> Values:
    switch_off(project, "etcd3")
    project.inventory = {"etcd1": {}, "etcd2": {}, "etcd4": {}}
    return {"etcd_remove_members": ["etcd3"]}


def reimage_all_machines(project: Project) -> Values:
    for host in project.inventory:
        project.hosts.reimage_machine(host)
    return {"etcd_old_machines_gone": ["etcd"]}


def move_all_disks(project: Project) -> Values:
    for number in (1, 2, 3):
        project.hosts.move_disk(f"etcd{number}", f"etcd{number + 3}")
    project.inventory = {"etcd4": {}, "etcd5": {}, "etcd6": {}}
    return {"etcd_old_machines_gone": ["etcd"]}


def start_empty_on_emptied_hosts(project: Project) -> Values:
    erase_data(project, *project.inventory)
    return {"etcd_start_empty": ["etcd"]}


def start_empty_on_new_machine(project: Project) -> Values:
    switch_off(project, "etcd1")
    project.inventory = {"etcd2": {}}
    return {**lengthen_retention(project), "etcd_start_empty": ["etcd"]}


# New clusters have one member, because a simulated server drops its bootstrap settings before it has a quorum.
CHANGES: dict[str, tuple[Step, t.Callable[[Project], Values]]] = {
    "bootstrap": (blank_hosts, create_cluster),
    "retention": (cluster_without_tls, lengthen_retention),
    "replaced-machine": (cluster_without_tls, replace_machine),
    "reimaged-machines": (cluster_without_tls, reimage_all_machines),
    "moved-disks": (default_cluster, move_all_disks),
    "emptied-hosts": (single_member, start_empty_on_emptied_hosts),
    "new-machine": (single_member, start_empty_on_new_machine),
}


@pytest.fixture(scope="module")
def open_project(tmp_path_factory: pytest.TempPathFactory) -> OpenProject:
    return cache_projects(tmp_path_factory.mktemp("record").resolve())


def run_change(name: str, open_project: OpenProject, interruption: Interruption | None) -> tuple[Values, WatchedRun]:
    """Run a change, again after an interruption, and return the end state and the last run."""
    starting_point, change = CHANGES[name]
    project = open_project(starting_point)
    watch = CompactionWatch(project)
    extra = change(project)
    if interruption is not None:
        assert CheckedRun(watch, extra, interruption).is_interrupted
    last_run = CheckedRun(watch, extra)
    assert (last_run.failures, watch.unapplied) == ([], []), interruption
    return describe_end(project), last_run


def list_interruptions(undisturbed: WatchedRun) -> list[Interruption]:
    """Return a failure and a lost result for each call."""
    return [Interruption(kind, *call) for call in undisturbed.calls for kind in (FAIL, KILL_AFTER)]


@pytest.mark.long
@pytest.mark.parametrize("name", ["retention", "reimaged-machines"])
def test_a_repeated_run_ends_like_an_undisturbed_run(name: str, open_project: OpenProject, base_seed: int) -> None:
    expected, undisturbed = run_change(name, open_project, None)
    interruption = random.Random(f"{name} {base_seed}").choice(list_interruptions(undisturbed))
    assert run_change(name, open_project, interruption)[0] == expected, interruption


@pytest.mark.soak
@pytest.mark.parametrize("name", CHANGES)
def test_no_interruption_changes_how_a_repeated_run_ends(name: str, open_project: OpenProject) -> None:
    expected, undisturbed = run_change(name, open_project, None)
    for interruption in list_interruptions(undisturbed):
        assert run_change(name, open_project, interruption)[0] == expected, interruption
