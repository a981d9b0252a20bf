# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Cause events in a simulated cluster, and bring the cluster to its desired state afterwards."""

from __future__ import annotations

import dataclasses
import random
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import quorum
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Desired
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import PlanOptions
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import (
    UNWRITABLE_LOG,
    Host,
    World,
    make_desired,
    other_url,
    peer_url,
    run,
)

SIZES = [1, 2, 3, 3, 3, 3, 5]
NEVER, MUCH = 40, 60
MOST = 7
# In the worst case, each run only fixes one kind of failure.
RUNS = 8
VERSIONS = {False: ("3.6.14", "3.6.16"), True: ("3.5.18", "3.5.19")}
LINES = ("3.5.35", "3.6.16", "3.7.3")


class Scenario:
    """A simulated world, the desired state, and the failures of its hosts.

    With ``old``, the etcd version is too old to promote learners. With ``lines``, the desired minor version changes
    too. With ``mends``, members that lose their data are replaced without being named.
    """

    def __init__(
        self, size: int, seed: int, *, token: str = "", old: bool = False, lines: bool = False, mends: bool = False
    ) -> None:
        self.world = World(MOST, random.Random(seed))
        # Two voters can only restart with downtime. Machines get new addresses, but are never copied.
        self.options = PlanOptions(
            "etcd",
            token=token,
            allow_downtime=size == 2,
            allow_downgrade=lines,
            replace_lost=mends,
            old_machines_gone=("etcd",),
        )
        self.wanted = list(range(1, size + 1))
        self.elsewhere: set[int] = set()
        self.values: dict[str, str] = {}
        self.versions = LINES if lines else VERSIONS[old]
        self.version = self.versions[seed % len(self.versions) if lines else 0]
        self.lines = lines
        self.own: dict[int, str] = {}
        self.bad = False
        self.lossless = True
        self.results: list[str] = []

    def desired_hosts(self) -> list[Desired]:
        extra = dict(self.values)
        if self.bad:
            extra["ETCD_LOG_OUTPUTS"] = UNWRITABLE_LOG
        made = []
        for number in self.wanted:
            url = other_url(number) if number in self.elsewhere else peer_url(number)
            settings = {**extra, "ETCD_LISTEN_PEER_URLS": url}
            version = self.own.get(number, self.version)
            made.append(make_desired(number, version=version, settings=settings, peer_urls=(url,)))
        return made

    def cause(self, what: str, which: int, much: int) -> None:
        getattr(self, f"_{what}")(self.world.hosts[self.wanted[which % len(self.wanted)] - 1], much)

    def _run(self, _host: Host, much: int) -> None:
        self.results.append(run(self.world, self.desired_hosts(), self.options, None if much > NEVER else much))
        self.world.unsettled = False

    def _kill(self, host: Host, _much: int) -> None:
        self.world.stop(host)

    def _reboot(self, host: Host, _much: int) -> None:
        self.world.stop(host)
        # A member that has lost its data must not restart unnoticed: no plan could prevent its vote.
        has_lost_data = host.data is None or host.data.member in self.world.lost
        if host.enabled and not (has_lost_data and host.bootstrap is not None):
            self.world.start(host)

    def _write(self, _host: Host, _much: int) -> None:
        self.world.write()

    def _outage(self, _host: Host, _much: int) -> None:
        for host in self.world.hosts:
            self.world.stop(host)

    def _wipe(self, host: Host, much: int) -> None:
        if self._is_last_trace_of_cluster(host):
            return
        # A cluster survives the loss of less than half of its disks. Beyond that, which is rare, the user has to
        # decide.
        if much > NEVER or self.world.survives(host):
            self.lossless = self.lossless and host.data is None
            self.world.wipe(host)

    def _is_last_trace_of_cluster(self, host: Host) -> bool:
        """Return whether all other data is on hosts that have left the inventory, where no run can see the data."""
        others = [other for other in self.world.hosts if other.data and other is not host]
        return bool(others) and all(other.number not in self.wanted for other in others)

    def _reborn(self, host: Host, _much: int) -> None:
        """Wipe a member that has not finished joining, and start it briefly while all other members are down."""
        if host.bootstrap is not None and not any(other.process for other in self.world.hosts):
            self._wipe(host, 0)
            if host.data is None:
                self.world.start(host)
                self.world.stop(host)

    def _unreachable(self, host: Host, _much: int) -> None:
        host.reachable = not host.reachable

    def _desired(self, _host: Host, much: int) -> None:
        if much % 3:
            self.values = {"ETCD_SNAPSHOT_COUNT": str(much)}
        else:
            there = self.versions.index(self.version) + (1 if much % 2 else -1)
            self.version = self.versions[there % 2 if not self.lines else min(max(there, 0), len(self.versions) - 1)]

    def _bad(self, _host: Host, _much: int) -> None:
        self.bad = not self.bad

    def _unsettled(self, _host: Host, _much: int) -> None:
        self.world.unsettled = True

    # --- other members ---

    def _formed(self) -> bool:
        """Return whether the cluster has formed. Until then, a different inventory means a different cluster."""
        leader = next((host for host in self.world.hosts if self.world.healthy(host)), None)
        return leader is not None and any(host.environment and host.bootstrap is None for host in self.world.hosts)

    def _grow(self, _host: Host, much: int) -> None:
        new = [number for number in range(1, MOST + 1) if number not in self.wanted]
        if self._formed():
            self.wanted += new[: 1 + much % 2]

    def _shrink(self, host: Host, much: int) -> None:
        """Name hosts to remove. Every second one also leaves the inventory, if enough others know the cluster."""
        name = host.name
        self.options = dataclasses.replace(
            self.options,
            remove=tuple(sorted({*self.options.remove, name})),
            replace=tuple(one for one in self.options.replace if one != name),
        )
        config = self.world.config()
        others = [
            number
            for number in self.wanted
            if number != host.number and self.world.hosts[number - 1].name not in self.options.remove
        ]
        know = [self.world.hosts[number - 1].data for number in others]
        if much % 2 and self._formed() and config and any(data and data.member in config.voters for data in know):
            self.wanted.remove(host.number)

    def _replace(self, host: Host, _much: int) -> None:
        if host.name not in self.options.remove:
            self.options = dataclasses.replace(self.options, replace=(host.name,))

    def _keep(self, _host: Host, _much: int) -> None:
        """Clear the names, except for members that left the inventory before they were removed."""
        gone = [host.name for host in self.world.hosts if host.number not in self.wanted]
        named = [name for name in self.options.remove if name in gone]
        self.options = dataclasses.replace(self.options, remove=tuple(named), replace=())

    def _move(self, host: Host, _much: int) -> None:
        if self._formed():
            self.elsewhere ^= {host.number}

    def _migrate(self, host: Host, much: int) -> None:
        """Cut the power, and give all machines different addresses."""
        if self._formed():
            self._outage(host, much)
            self.elsewhere ^= set(self.wanted)

    # --- the end ---

    def run_until_stable(self) -> list[str]:
        """End all failures, and run until nothing is left to do. If a plan is refused, follow its remedy: replace
        members without data, and remove those that block others.
        """
        for host in self.world.hosts:
            host.reachable = True
        self.bad = self.world.unsettled = False
        results: list[str] = []
        asked = False
        if self.lines:
            results += self._as_they_were()
        while len(results) < 2 * RUNS:
            results.append(run(self.world, self.desired_hosts(), self.options))
            ended = results[-1] in ("nothing", "refused")
            if asked and ended:
                break
            if asked and results[-1] == "converge!":
                results.append(self._dead_first())
            elif ended or len(results) >= RUNS:
                asked = True
                self._obey()
                if self.lines:  # the other refusal may have kept a member from starting with its own version
                    results += self._as_they_were()
        return results

    def _as_they_were(self) -> list[str]:
        """Run with each member's running or else installed version as its desired version, and return the results.

        The desired version of the scenario becomes the cluster version, which later runs use for all members.
        """
        results = []
        for _run in range(RUNS):
            releases = {
                host.number: host.process.release if host.process else host.release
                for host in self.world.hosts
                if host.release and host.data
            }
            self.own = {number: release.rpartition("/")[2] for number, release in releases.items()}
            config = self.world.config()
            if config is not None:
                self.world.monitor(config.cluster)
            version = self.world.versions.get(config.cluster) if config else None
            if version is not None:
                self.version = next(one for one in LINES if one.startswith("{}.{}.".format(*version)))
                if self.version == LINES[0] and LINES[2] in self.own.values():
                    self.version = LINES[1]  # a cold start has left members two versions above the cluster version
            results.append(run(self.world, self.desired_hosts(), self.options))
            if results[-1] in ("nothing", "refused"):
                break
        self.own = {}
        return results

    def _obey(self) -> None:
        in_inventory = [self.world.hosts[number - 1] for number in self.wanted]
        stay = [host for host in in_inventory if host.name not in self.options.remove]
        urls = {desired.peer_urls for desired in self.desired_hosts()}
        urls |= {(host.environment["ETCD_LISTEN_PEER_URLS"],) for host in stay if host.bootstrap and host.environment}
        config = self.world.config()
        listed = config.urls if config else {}
        mine = {host.data.member for host in stay if host.data}
        named = {entry.member for entry in config.log if entry.kind in ("member", "publish")} if config else set()
        strangers = [
            one
            for one, known in listed.items()
            if one not in mine
            and known not in urls
            and (one not in named or self.world.find_owner(one, known) not in stay)
        ]
        for host in stay:
            if host.data and host.data.member in listed:
                self.elsewhere -= {host.number}
                self.elsewhere |= {host.number} if listed[host.data.member] == (other_url(host.number),) else set()
        lost = [host.name for host in stay if host.data is None or host.data.member not in listed]
        foreign = [host.name for host in in_inventory if config and host.data and host.data.cluster != config.cluster]
        self.options = dataclasses.replace(
            self.options,
            remove=tuple(sorted({*self.options.remove, *strangers}.difference(foreign))),
            replace=tuple(sorted({*lost, *foreign})),
            allow_downtime=True,
        )

    def _dead_first(self) -> str:
        """Name one of several members without available hosts, since it is unknown which of them are healthy."""
        gone = [host for host in self.world.hosts if host.number not in self.wanted and host.process and host.data]
        well = {name for host in gone for name in (host.name, host.data.member if host.data else "")}
        remove = tuple(name for name in self.options.remove if name not in well)
        return run(self.world, self.desired_hosts(), dataclasses.replace(self.options, remove=remove))

    def verify_end(self, results: t.Sequence[str]) -> None:
        if not self.world.ruined and self._may_end():
            assert results[-1] == "nothing", results
        else:
            assert results[-1] in ("nothing", "refused", "cold-start!"), results
        if results[-1] == "cold-start!":
            return
        if results[-1] == "refused":
            assert run(self.world, self.desired_hosts(), self.options) == "refused"
            return
        assert run(self.world, self.desired_hosts(), self.options) == "nothing"
        stay = [desired for desired in self.desired_hosts() if desired.name not in self.options.remove]
        members = set()
        for desired in stay:
            host = self.world.host(desired.host)
            assert self.world.healthy(host)
            assert host.process is not None
            assert host.data is not None
            assert host.data.member in host.data.voters
            assert host.data.urls[host.data.member] == desired.peer_urls
            assert host.bootstrap is None
            assert host.previous is None
            assert host.environment == desired.environment
            assert host.process.release == desired.release
            members.add(host.data.member)
        assert len({host.data.cluster for host in self.world.hosts if host.data}) <= 1 + bool(self.options.remove)
        if stay:
            config = self.world.config()
            assert config is not None
            assert set(config.urls) == members
            assert self.world.write()
        for host in self.world.hosts:
            if stay and host.name in self.options.remove and host.number in self.wanted:
                assert (host.data, host.environment, host.bootstrap, host.process) == (None, None, None, None)

    def _may_end(self) -> bool:
        """Return whether the scenario can converge: some members must stay, and a majority must have its data."""
        stay = [number for number in self.wanted if self.world.hosts[number - 1].name not in self.options.remove]
        config = self.world.config()
        leader = self.world.leader(config.cluster) if config else None
        at_hand = [self.world.hosts[number - 1] for number in self.wanted]
        # Bootstrap settings make a cold start look for all founding members in the inventory.
        if leader and all(host.bootstrap is None for host in at_hand):
            at_hand += [host for host in self.world.hosts if host.process]
        there = {host.data.member for host in at_hand if host.data}
        if config is not None and not config.voters <= there:
            # A nearly empty WAL does not complete a quorum in place of a missing member.
            there = {host.data.member for host in at_hand if host.data and host.data.reach[0] > 1}
        if config is None:
            return bool(stay)
        # Without a quorum, a run cannot tell whether a learner was promoted before it lost its data.
        possible_voters = config.voters if leader else config.voters | (config.learners & self.world.lost)
        return bool(stay) and len(there & config.voters) >= quorum(len(possible_voters))
