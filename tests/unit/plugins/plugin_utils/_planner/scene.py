# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observations of a simulated cluster, which tests of the planner can change."""

from __future__ import annotations

import dataclasses
import functools
import pickle
import random
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.skipped_checks import SKIPPABLE_START_CHECKS
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Problem
from ansible_collections.quorum.etcd.plugins.module_utils._core.links import UNREACHABLE, ObservedLink
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member, ObservedEndpoint, Versions
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import (
    AbsentHost,
    Plan,
    PlanOptions,
    Step,
    plan,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.refusals import PlanRefused, texts
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import (
    Host,
    World,
    host_name,
    make_desired,
    refusals_by_code,
    run,
)

OPTIONS = PlanOptions("etcd")
CHANGED = {"ETCD_SNAPSHOT_COUNT": "5"}  # a setting that needs a restart


@functools.cache
def _pickled_world(size: int, version: str, *, formed: bool) -> bytes:
    """Return a new world. Unpickling it is much faster than simulating the bootstrap for each test."""
    world = World(size, random.Random(7))
    if formed:
        desired = [make_desired(number, version=version) for number in range(1, size + 1)]
        assert run(world, desired, OPTIONS) == "bootstrap"
    return pickle.dumps(world)


class Scene:
    """The observation of a simulated cluster, which tests can change."""

    def __init__(self, size: int = 3, *, formed: bool = True, version: str = "3.6.16") -> None:
        self.world: World = pickle.loads(_pickled_world(size, version, formed=formed))
        self.desired = [make_desired(number, version=version) for number in range(1, size + 1)]
        self.absent: list[AbsentHost] = []
        self.options = OPTIONS
        self.observe()
        self.ids = {number: self.observed[host_name(number)].data.member_id for number in range(1, size + 1)}

    def observe(self) -> Scene:
        self.observed = {host.name: self.world.observe(host) for host in self.world.hosts}
        return self

    def set_desired(self, number: int, **changes: t.Any) -> Scene:
        """Change the desired state of one member, or of all for 0."""
        for index, desired in enumerate(self.desired):
            if number in (0, index + 1):
                values = {"version": desired.version, **changes}
                self.desired[index] = make_desired(index + 1, **values)
        return self

    def change(self, number: int, part: str = "", **changes: t.Any) -> Scene:
        """Change the observation of a host; ``part`` is a field such as ``files``."""
        observed = self.observed[host_name(number)]
        if part:
            changes = {part: dataclasses.replace(getattr(observed, part), **changes)}
        self.observed[host_name(number)] = dataclasses.replace(observed, **changes)
        return self

    def cut(self, source: int, target: int, fault: str = UNREACHABLE) -> Scene:
        """Let the server of one host fail to open a new connection to the member of another host."""
        link = ObservedLink(
            self.observed[host_name(target)].data.member_id, self.desired[target - 1].peer_urls[0], fault, "no way"
        )
        return self.change(source, links=(*self.observed[host_name(source)].links, link))

    def down(self, *numbers: int) -> Scene:
        for number in numbers:
            self.world.stop(self.world.hosts[number - 1])
        return self.observe()

    def wipe(self, *numbers: int) -> Scene:
        for number in numbers:
            self.world.wipe(self.world.hosts[number - 1])
        return self.observe()

    def leave_out(self, number: int, why: str = "is unreachable") -> Scene:
        desired = self.desired[number - 1]
        self.absent.append(AbsentHost(desired.host, desired.name, why))
        return self

    def terminate(self, *numbers: int) -> Scene:
        """Stop these machines, which the leader notices, and drop their hosts from the inventory."""
        self.world.shows_silent_peers = True
        return self.down(*numbers).drop(*numbers)

    def drop(self, *numbers: int) -> Scene:
        """Drop hosts from the inventory."""
        hosts = set(map(host_name, numbers))
        self.desired = [desired for desired in self.desired if desired.host not in hosts]
        self.observed = {host: observed for host, observed in self.observed.items() if host not in hosts}
        return self

    def plan(self, **options: t.Any) -> Plan:
        gone = {one.host for one in self.absent}
        desired_hosts = [desired for desired in self.desired if desired.host not in gone]
        observed = {host: one for host, one in self.observed.items() if host not in gone}
        return plan(desired_hosts, observed, self.absent, dataclasses.replace(self.options, **options))

    def refused(self, **options: t.Any) -> PlanRefused:
        with pytest.raises(PlanRefused) as caught:
            self.plan(**options)
        assert caught.value.remedy
        return caught.value

    def refusal(self, **options: t.Any) -> dict[str, list[str]]:
        """Return the subjects that are refused, by code."""
        return refusals_by_code(self.refused(**options))

    def refusal_cases(self, **options: t.Any) -> set[str]:
        """Return the entries of ``refusals.yml`` with which the plan is refused, as ``CODE`` or ``CODE/CASE``."""
        return {case for refusal in self.refused(**options).refusals for case in cases_of(refusal)}

    def set_status(self, number: int, **changes: t.Any) -> Scene:
        """Change the status that a host's server reports."""
        local = self.observed[host_name(number)].local
        assert local is not None
        assert local.status is not None
        return self.change(number, "local", status=dataclasses.replace(local.status, **changes))

    def run_with(self, settings: t.Mapping[str, str], *numbers: int) -> Scene:
        """Add settings to the environment of the running servers on these hosts."""
        for number in numbers:
            self.change(number, "process", environment={**self.observed[host_name(number)].running, **settings})
        return self

    @property
    def leader(self) -> int:
        observed = next(one.local.status for one in self.observed.values() if one.local and one.local.status)
        return next(
            number
            for number in range(1, len(self.desired) + 1)
            if self.observed[host_name(number)].data.member_id == observed.leader_id
        )

    def more(self, *numbers: int) -> Scene:
        """Add blank hosts."""
        for number in numbers:
            self.world.hosts.append(Host(number))
            self.desired.append(make_desired(number, version=self.desired[0].version))
            self.observed[host_name(number)] = self.world.observe(self.world.hosts[-1])
        return self

    def versions(self, version: str) -> Scene:
        """Let all running members report this version."""
        for number in range(1, len(self.desired) + 1):
            local = self.observed[host_name(number)].local
            if local is not None:
                self.change(number, local=dataclasses.replace(local, versions=Versions(version, version[:4] + "0")))
        return self

    def relist(self, number: int, **changes: t.Any) -> Scene:
        """Change the entry of a host's member in the member list."""
        identifier = self.observed[host_name(number)].data.member_id or self.ids[number]
        return self.members(
            *(dataclasses.replace(one, **changes) if one.id == identifier else one for one in self.listed)
        )

    def members(self, *members: Member) -> Scene:
        """Let all members that answer return this list."""
        for name, observed in self.observed.items():
            if observed.local is not None and observed.local.members is not None:
                local = dataclasses.replace(observed.local, members=members)
                self.observed[name] = dataclasses.replace(observed, local=local)
        return self

    def unlist(self, number: int) -> Scene:
        """Remove a host's member from the member list."""
        return self.members(*(member for member in self.listed if member.id != self.ids[number]))

    def change_all(self, part: str = "", **changes: t.Any) -> Scene:
        """Apply ``change`` to every host."""
        for number in range(1, len(self.desired) + 1):
            self.change(number, part, **changes)
        return self

    @property
    def listed(self) -> tuple[Member, ...]:
        return next(one.local.members for one in self.observed.values() if one.local and one.local.members)


def actions(made: Plan) -> list[dict[str, str]]:
    """Return the action of each host, turn by turn."""
    return [{step.host: step.action for step in turn.steps} for turn in made.turns]


def steps_of(made: Plan) -> list[Step]:
    """Return the steps of all turns."""
    return [step for turn in made.turns for step in turn.steps]


def step_of(made: Plan, host: str) -> Step:
    """Return the only step of a host."""
    (step,) = [step for turn in made.turns for step in turn.steps if step.host == host]
    return step


def warned(made: Plan) -> str:
    """Return the warnings of a plan as one text."""
    return "\n".join(made.warnings)


def warnings_with(made: Plan, *values: str) -> list[str]:
    """Return the warnings that contain all these values, such as hosts, paths or options."""
    return [warning for warning in made.warnings if all(value in warning for value in values)]


def hosts_in(text: str) -> list[str]:
    """Return the hosts that a message names, in order and without duplicates."""
    return list(dict.fromkeys(re.findall(r"\betcd\d\b", text)))


def warned_hosts(made: Plan) -> list[list[str]]:
    """Return the hosts that each warning of a plan names."""
    return [hosts_in(warning) for warning in made.warnings]


def cases_of(refusal: Problem) -> set[str]:
    """Return the entries of ``refusals.yml`` that a refusal can come from, as ``CODE`` or ``CODE/CASE``.

    A refusal does not record its case, so its texts are matched against the templates, whatever their wording is.
    """

    def matches(template: str, text: str) -> bool:
        return bool(re.fullmatch(re.sub(r"\\\{\w+\\\}", ".*", re.escape(template)), text, re.DOTALL))

    entry = texts()[refusal.code]
    way_out = "{way_out}" if refusal.code in SKIPPABLE_START_CHECKS else ""
    cases = {f"{refusal.code}/{name}": case for name, case in entry.items() if isinstance(case, dict)}
    return {
        name
        for name, case in (cases or {refusal.code: entry}).items()
        if matches(case["reason"], refusal.reason) and matches(case["remedy"] + way_out, refusal.remedy)
    }


def interrupted(*started: int, token: str = "", size: int = 3) -> Scene:
    """Return a cluster whose bootstrap was interrupted after the members in ``started`` had started."""
    scene = Scene(size, formed=False)
    made = plan(scene.desired, scene.observed, [], dataclasses.replace(OPTIONS, token=token))
    for host, desired in zip(scene.world.hosts, scene.desired):
        step = step_of(made, host.name)
        if host.number in started:
            host.bootstrap, host.environment = dict(step.bootstrap or {}), dict(desired.environment)
            host.release, host.unit, host.enabled = desired.release, desired.unit, True
            scene.world.start(host)
    return scene.observe()


ELSEWHERE = "http://10.9.9.9:2380"


def bare(scene: Scene, number: int) -> Scene:
    """Reinstall a machine, and keep its data."""
    return scene.change(number, "files", environment=None, release=None, unit=None, previous=False)


OLD = Member("ee", "old", ("http://10.0.0.9:2380",), ("http://10.0.0.9:2379",))
UNSTARTED = Member("ff", "", ("http://10.0.0.9:2380",), (), is_learner=True)
UNHEALTHY = ObservedEndpoint("http://x", False, "no")


def blank(scene: Scene, number: int) -> Scene:
    """Make a host blank."""
    scene.change(number, "files", environment=None, bootstrap=None, unit=None, release=None)
    scene.change(number, "data", state="absent", member_id="", cluster_id="", last_index=None)
    scene.change(number, "service", exists=False, enabled=False)
    return scene.change(number, process=None, local=None)


def moved(scene: Scene) -> Scene:
    url = "http://10.0.0.7:2380"
    return scene.set_desired(2, peer_urls=(url,), settings={"ETCD_LISTEN_PEER_URLS": url})


def order(made: Plan) -> list[str]:
    return [step.host for turn in made.turns for step in turn.steps]


def at_version(scene: Scene, number: int, version: str) -> Scene:
    local = scene.observed[f"etcd{number}"].local
    assert local is not None
    return scene.change(number, "local", versions=Versions(server=version, cluster="3.6.0"))


def with_tls(scene: Scene, *numbers: int, settings: dict[str, str] | None = None) -> Scene:
    for number in numbers:
        url = f"https://{host_name(number)}:2380"
        scene.set_desired(number, peer_urls=(url,), settings=settings)
    return scene


def running(scene: Scene, number: int, version: str, *, cluster: str, target: str = "") -> None:
    """Let a host run ``version``, and report this cluster version and this target of a downgrade."""
    release = f"/opt/etcd/{version}"
    scene.change(number, "process", executable=f"{release}/etcd").change(number, "files", release=release)
    local = scene.observed[host_name(number)].local
    assert local is not None
    assert local.status is not None
    status = dataclasses.replace(local.status, version=version, downgrade=target)
    scene.change(number, local=dataclasses.replace(local, versions=Versions(version, cluster), status=status))


def mixed(*versions: str, desired: str, cluster: str, target: str = "") -> Scene:
    """Return a cluster with one member for each of the versions."""
    scene = Scene(len(versions)).set_desired(0, version=desired)
    for number, version in enumerate(versions, start=1):
        running(scene, number, version, cluster=cluster, target=target if version >= "3.6" else "")
        scene.change(number, "data", v2_index=0)
    return scene


def discovering(size: int, *, formed: bool = False, discovery: str = "v3") -> Scene:
    """Return a cluster that uses a discovery service."""
    scene = Scene(size, formed=formed)
    return scene.set_desired(0, bootstrap="discovery", discovery=discovery)


Options = t.TypeVar("Options")


def options_of(steps: t.Iterable[Step], kind: type[Options]) -> list[Options]:
    """Return the options of the steps whose options have this type."""
    return [step.options for step in steps if isinstance(step.options, kind)]


def with_standby(*, version: str = "3.6.16") -> Scene:
    """Return a cluster of three voters and the standby etcd4."""
    scene = Scene(4, version=version)
    for number in (1, 2, 3, 4):
        scene.set_status(number, leader_id=scene.ids[1])
    return scene.relist(4, is_learner=True).set_status(4, is_learner=True).set_desired(4, stands_by=True)
