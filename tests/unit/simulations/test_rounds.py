# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Interrupt changes that take several rounds, and check the members' trust, the summaries, and the next run."""

from __future__ import annotations

import dataclasses
import random
import shutil
import typing as t
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.changes import restarts
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary import collect
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.summary.judge import Progress
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory
from ansible_collections.quorum.etcd.tests.tools.soak_cases import soak_except
from ansible_collections.quorum.etcd.tests.unit.decisions.project import OpenProject, Project, cache_projects
from ansible_collections.quorum.etcd.tests.unit.decisions.role_player import Values
from ansible_collections.quorum.etcd.tests.unit.decisions.situations import (
    Step,
    cluster_with_users,
    cluster_without_tls,
    stop_servers,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.peer_trust import list_trusted_peer_cas
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import Host, Process
from ansible_collections.quorum.etcd.tests.unit.simulations.watched_run import (
    DISCONNECT,
    FAIL,
    KILL,
    Interruption,
    WatchedRun,
)

HasArrived = t.Callable[[Host, Process], bool]  # whether a change has reached a host's running server

SOAK_HISTORY_COUNT = 10  # for each change
LAST_CALL = 12
OBSERVATION_COUNT = 3
OUTAGE, REBOOT, STOP = "outage", "reboot", "stop"


class History:
    """A project with a pending change.

    :ivar extra: the extra variables of the command that the user repeats.
    :ivar violations: each broken rule, beginning with ``unfinished``, ``lockout`` or ``untrue``.
    """

    def __init__(self, project: Project, seed: int) -> None:
        self.project = project
        self.world = project.hosts.world
        self.world.chance = random.Random(seed)
        self.extra: Values = {}
        self.goals: list[HasArrived] = []
        self.violations: list[str] = []

    def run(self, interruption: Interruption | None = None) -> WatchedRun:
        """Run the user's command. Afterwards, all hosts are reachable again."""
        watched = WatchedRun(self.project, interruption)
        watched.play(self.extra)
        self.violations += [f"lockout: {text}" for text in watched.lockouts]
        self.violations += [f"untrue: {text}" for text in watched.list_untruths()]
        if watched.summary is not None and not watched.summary.failures:
            self.violations += [f"unfinished: {name} lacks the change" for name in self._list_hosts_without_change()]
        for host in self.world.hosts:
            host.reachable = True
        return watched

    def cause(self, event: str) -> None:
        """Stop all servers, or stop or reboot one server."""
        host = self.world.host(self.world.chance.choice(list(self.project.inventory)))
        stop_servers(self.project, *(self.project.inventory if event == OUTAGE else [host.name]))
        if event == REBOOT:
            self.world.start(host)

    def finish(self) -> None:
        """Repeat the command once, and check that a further run has nothing to do."""
        repeated = self.run()
        if repeated.refusal_codes == {"snapshot-needs-quorum"}:
            self._start_with_installed_releases()
            repeated = self.run()
        self.violations += [f"unfinished: {failure}" for failure in repeated.failures]
        self.extra = {}
        further = self.run()
        if further.completed or further.failures:
            self.violations.append(f"unfinished: a further run has {sorted(further.completed)} {further.failures}")

    def _start_with_installed_releases(self) -> None:
        """Follow the remedy for an outage before an upgrade to 3.7 that needs a Raft snapshot."""
        inventory = self.project.inventory
        versions = {name: {"etcd_version": str(self.world.host(name).release).rpartition("/")[2]} for name in inventory}
        with mock.patch.dict(inventory, versions), mock.patch.object(self, "goals", []):
            self.run()

    def _list_hosts_without_change(self) -> t.Iterator[str]:
        for host in map(self.world.host, self.project.inventory):
            process = host.process
            if not (process and self.world.healthy(host) and all(goal(host, process) for goal in self.goals)):
                yield host.name


# --- Starting points and changes ---


def old_cluster_with_users(project: Project) -> None:
    project.variables["etcd_version"] = "3.5.35"
    cluster_with_users(project)


def rotate_cas(history: History) -> None:
    hosts = history.project.hosts
    previous_cas = set(list_trusted_peer_cas(hosts, history.world.hosts[0]))
    history.extra["etcd_tls_new_authority"] = True
    history.goals.append(lambda host, _process: previous_cas.isdisjoint(list_trusted_peer_cas(hosts, host)))


def replace_lost_cas(history: History) -> None:
    """Rotate CAs whose keys are lost, so that the previous CAs cannot cross-sign the new CAs."""
    shutil.rmtree(history.project.directory / ".etcd")
    rotate_cas(history)


def turn_on_tls(history: History) -> None:
    history.project.variables["etcd_tls"] = "optional"
    history.goals.append(lambda _host, process: process.urls[0].startswith("https:"))


def turn_off_tls(history: History) -> None:
    history.project.variables.update(etcd_tls=False, etcd_allow_downtime=True)
    history.goals.append(lambda _host, process: not any("https:" in value for value in process.environment.values()))


def upgrade_in_steps(history: History) -> None:
    history.project.variables["etcd_version"] = "3.7.5"
    history.goals.append(lambda _host, process: process.line == (3, 7))


def change_setting(history: History) -> None:
    history.project.variables["etcd_settings"] = {"snapshot-count": 54321}
    history.goals.append(lambda _host, process: process.environment.get("ETCD_SNAPSHOT_COUNT") == "54321")


def start_cold(history: History) -> None:
    change_setting(history)
    history.cause(OUTAGE)


def reduce_access(history: History) -> None:
    hosts = history.project.hosts
    for machine in hosts.machines.values():
        machine.has_old_watches = False  # no client has connected while the new cluster had no authentication
    history.project.variables["etcd_users"]["reader"] = {"state": "absent"}
    history.goals.append(
        lambda host, _process: not ("reader" in hosts.users or hosts.machines[host.name].has_old_watches)
    )


class Change(t.NamedTuple):
    starting_point: Step
    begin: t.Callable[[History], None]


CHANGES = {
    "ca-rotation": Change(old_cluster_with_users, rotate_cas),
    "lost-cas": Change(old_cluster_with_users, replace_lost_cas),
    "tls-on": Change(cluster_without_tls, turn_on_tls),
    "tls-off": Change(old_cluster_with_users, turn_off_tls),
    "upgrade": Change(old_cluster_with_users, upgrade_in_steps),
    "cold-start": Change(old_cluster_with_users, start_cold),
    "reduced-access": Change(old_cluster_with_users, reduce_access),
}


def begin(name: str, open_project: OpenProject, seed: int) -> History:
    history = History(open_project(CHANGES[name].starting_point), seed)
    CHANGES[name].begin(history)
    return history


@pytest.fixture(scope="module")
def open_project(tmp_path_factory: pytest.TempPathFactory) -> OpenProject:
    return cache_projects(tmp_path_factory.mktemp("rounds").resolve())


@pytest.mark.long
@pytest.mark.parametrize(
    "name", soak_except(CHANGES, ["ca-rotation", "tls-on", "upgrade", "cold-start", "reduced-access"])
)
def test_the_next_run_finishes_an_interrupted_change(name: str, open_project: OpenProject, base_seed: int) -> None:
    """The first run is killed between two rounds, and the second run loses a host."""
    chance = random.Random(f"{name} {base_seed}")
    history = begin(name, open_project, base_seed)
    assert history.run(Interruption(KILL, 1)).is_interrupted
    call = OBSERVATION_COUNT + chance.randrange(3)
    history.run(Interruption(chance.choice([DISCONNECT, FAIL]), 0, call))
    history.finish()
    assert history.violations == []


@pytest.mark.soak
@pytest.mark.parametrize("name", CHANGES)
@pytest.mark.parametrize("number", range(SOAK_HISTORY_COUNT))
def test_a_seeded_history_breaks_no_rule(name: str, number: int, open_project: OpenProject, base_seed: int) -> None:
    """Runs end at any module call, servers stop between the runs, and a second change may be pending."""
    chance = random.Random(f"{name} {base_seed + number}")
    history = begin(name, open_project, base_seed + number)
    others = [change_setting, start_cold]
    if CHANGES[name].starting_point is old_cluster_with_users:
        others += [reduce_access, upgrade_in_steps]
    events: list[object] = []
    for change in chance.sample(others, chance.randint(0, 1)):
        change(history)
        events.append(change.__name__)
    for _run in range(chance.randint(1, 3)):
        call = chance.choice([0, chance.randint(0, LAST_CALL), chance.randint(0, LAST_CALL)])
        interruption = Interruption(chance.choice([KILL, DISCONNECT, FAIL]), chance.randint(0, 1), call)
        history.run(interruption)
        event = chance.choice(["", "", OUTAGE, REBOOT, STOP])
        if event:
            history.cause(event)
        events += [interruption, event]
    history.finish()
    assert not history.violations, "\n".join([str(events), *history.violations])


@pytest.mark.long
def test_the_users_stay_unchanged_if_a_cold_start_fails_on_one_member(open_project: OpenProject) -> None:
    """Only the next round could have marked the members, so no later run would end the open watches."""
    history = History(open_project(old_cluster_with_users), 0)
    history.cause(OUTAGE)
    reduce_access(history)
    history.extra["etcd_auth_new_password"] = "new-secret"
    interrupted = history.run(Interruption(FAIL, 0, OBSERVATION_COUNT + 1))
    history.run()
    assert history.violations == []
    assert {module for _host, module in interrupted.completed} == {"server"}


# --- Faults in the product that the checks must find ---


def list_broken_rules(history: History) -> set[str]:
    return {violation.partition(":")[0] for violation in history.violations}


@pytest.mark.soak
def test_a_certificate_without_its_cross_signed_ca_is_a_lockout(
    open_project: OpenProject, monkeypatch: pytest.MonkeyPatch
) -> None:
    history = begin("ca-rotation", open_project, 0)
    load_ca = Directory.authority
    monkeypatch.setattr(Directory, "authority", lambda *arguments: dataclasses.replace(load_ca(*arguments), chain=()))
    history.run(Interruption(KILL, 1))
    assert list_broken_rules(history) == {"lockout"}


@pytest.mark.soak
def test_a_run_that_ignores_the_markers_of_an_interrupted_run_leaves_work_unfinished(
    open_project: OpenProject, monkeypatch: pytest.MonkeyPatch
) -> None:
    history = begin("reduced-access", open_project, 0)
    history.run(Interruption(KILL, 1))
    monkeypatch.setattr(restarts, "has_old_watches", lambda _observed: False)
    history.finish()
    assert list_broken_rules(history) == {"unfinished"}


@pytest.mark.soak
def test_a_summary_that_calls_all_work_done_is_untrue(
    open_project: OpenProject, monkeypatch: pytest.MonkeyPatch
) -> None:
    history = begin("reduced-access", open_project, 0)
    monkeypatch.setattr(collect, "judge_progress", lambda work, _failures: Progress(tuple(work)))
    history.run(Interruption(FAIL, 1, OBSERVATION_COUNT))
    assert list_broken_rules(history) == {"untrue"}
