# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Loses each kind of machine in turn while a client writes. See "Lost machines" in docs/development/testing.md."""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import ROOT, Run, Writer, restarted, soak
from ansible_collections.quorum.etcd.tests.system.life_cycle.client import PROBE_KEY, until_available
from ansible_collections.quorum.etcd.tests.system.life_cycle.fleet import (
    DISCOVERY_GROUP,
    DNS_GROUP,
    MEMBERS_GROUP,
    Design,
    Fleet,
    deployed_fleet,
)

pytestmark = soak

LOG_DIRECTORY = ROOT / ".cache" / "logs" / "life-cycle"
UNREACHABLE_EXIT_STATUS = 4
MAX_WRITE_GAP_SECONDS = 10.0  # The dead machine may have had the leader.
WRITER_PAUSE_SECONDS = 0.25
SHORT_GATE_TIMEOUT_SECONDS = 5


@dataclasses.dataclass(frozen=True)
class Loss:
    """The loss of the host at a position in a group.

    :ivar finding: the code with which the status must report the host.
    :ivar allows_restarts: whether the remaining machines provide the quorum and the names for a rolling restart.
    """

    name: str
    design: Design
    group: str
    finding: str
    position: int = 0
    allows_restarts: bool = True


WITH_DISCOVERY = Design(members=3, proxies=1)
LOSSES = (
    Loss("plain-member", WITH_DISCOVERY, MEMBERS_GROUP, "host-unreachable", allows_restarts=False),
    Loss("proxy", WITH_DISCOVERY, MEMBERS_GROUP, "host-unreachable", position=-1),
    Loss("discovery-service", WITH_DISCOVERY, DISCOVERY_GROUP, "discovery-service-down"),
    Loss("member-with-dns", Design(members=5, dns_hosts=2, has_dns_on_members=True), DNS_GROUP, "dns-host-down"),
    Loss("separate-dns-host", Design(members=3, dns_hosts=2), DNS_GROUP, "dns-host-down"),
    Loss("only-dns-host", Design(members=3, dns_hosts=1), DNS_GROUP, "dns-host-down", allows_restarts=False),
)


class SharedFleet:
    """At most one running fleet, which consecutive cases with the same design share until a case fails."""

    def __init__(self) -> None:
        self._stack = contextlib.ExitStack()
        self._fleet: Fleet | None = None

    @contextlib.contextmanager
    def using(self, design: Design, directory: Path) -> t.Iterator[Fleet]:
        if self._fleet is None or self._fleet.design != design:
            self.close()
            self._fleet = self._stack.enter_context(deployed_fleet(design, directory))
        try:
            yield self._fleet
        except BaseException:
            self.close()
            raise

    def close(self) -> None:
        self._fleet = None
        self._stack.close()


@pytest.fixture(scope="module")
def shared_fleet() -> t.Iterator[SharedFleet]:
    with contextlib.closing(SharedFleet()) as shared:
        yield shared


@pytest.mark.parametrize("manner", ["refusing", "silent"])
@pytest.mark.parametrize("loss", LOSSES, ids=lambda loss: loss.name)
def test_one_run_replaces_a_dead_machine(loss: Loss, manner: str, shared_fleet: SharedFleet, tmp_path: Path) -> None:
    with shared_fleet.using(loss.design, LOG_DIRECTORY / f"{loss.name}-{manner}") as fleet:
        dead = fleet.list_group(loss.group)[loss.position]
        dead_machine = fleet.hosts[dead]
        survivors = [name for name in fleet.voters if name != dead]
        writer = Writer(fleet.cluster, tmp_path, WRITER_PAUSE_SECONDS)
        writer.max_gap_seconds = MAX_WRITE_GAP_SECONDS
        try:
            fleet.lose(dead, is_silent=manner == "silent")
            check_hosts_accept_writes(fleet, survivors)
            check_status_names_host(fleet, dead, loss.finding)
            if loss.allows_restarts:
                check_rolling_change_works(fleet, dead, survivors)
            else:
                check_rolling_change_stops_no_server(fleet, dead, survivors)
            check_replacement_restores_all_voters(fleet, dead, survivors)
        finally:
            writer.stop()

        kill_all_servers(fleet)
        check_hosts_accept_writes(fleet, fleet.list_group(MEMBERS_GROUP))
        writer.check()
        check_further_run_changes_nothing(fleet)
        fleet.machines.destroy([dead_machine])


def check_hosts_accept_writes(fleet: Fleet, names: t.Iterable[str]) -> None:
    for name in names:
        until_available(functools.partial(fleet.client(name).put, PROBE_KEY, name))


def check_status_names_host(fleet: Fleet, dead: str, code: str) -> None:
    run = fleet.cluster.play("quorum.etcd.status", fails=True, etcd_status_fail=True)
    clusters = [cluster for result in run.results for cluster in result.result.get("clusters", ())]
    assert (code, dead) in [(found["code"], found["subject"]) for cluster in clusters for found in cluster["findings"]]
    assert code in run.messages


def make_changed_settings(fleet: Fleet) -> dict[str, int]:
    return {"snapshot-count": fleet.cluster.variables.get("etcd_settings", {}).get("snapshot-count", 20000) + 1}


def read_last_summary(run: Run) -> str:
    texts = [result.result.get("msg") for result in run.results if result.action == "summary"]
    return str(next(filter(None, reversed(texts)), ""))


def check_rolling_change_works(fleet: Fleet, dead: str, survivors: t.Sequence[str]) -> None:
    before = fleet.read_servers(survivors)
    settings = fleet.cluster.variables["etcd_settings"] = make_changed_settings(fleet)

    run = fleet.cluster.site(fails=True)

    assert (run.code, run.messages) == (UNREACHABLE_EXIT_STATUS, "")
    assert dead in read_last_summary(run)
    after = fleet.read_servers(survivors)
    assert sorted(restarted(before, after)) == sorted(survivors)
    assert {int(server.environment["ETCD_SNAPSHOT_COUNT"]) for server in after.values()} == {settings["snapshot-count"]}


def check_rolling_change_stops_no_server(fleet: Fleet, dead: str, survivors: t.Sequence[str]) -> None:
    before = fleet.read_servers(survivors)

    with mock.patch.dict(fleet.cluster.variables, etcd_settings=make_changed_settings(fleet)):
        run = fleet.cluster.site(fails=True, etcd_gate_timeout=SHORT_GATE_TIMEOUT_SECONDS)

    assert dead in read_last_summary(run)
    assert fleet.read_servers(survivors) == before


def check_replacement_restores_all_voters(fleet: Fleet, dead: str, survivors: t.Sequence[str]) -> None:
    before = fleet.read_servers(survivors)
    removed = [dead] if dead in fleet.voters else []
    fleet.replace(dead)

    fleet.cluster.site(etcd_remove_members=removed)

    states = {name: (member.healthy, member.learner) for name, member in fleet.cluster.state().items()}
    assert states == dict.fromkeys(fleet.voters, (True, False))
    assert fleet.read_servers(survivors) == before


def kill_all_servers(fleet: Fleet) -> None:
    """Kill all servers and proxies, because open connections hide faults. systemd starts the processes again."""
    for host in fleet.hosts.values():
        host.run("for unit in $(ps -o unit= -C etcd); do systemctl kill --signal=KILL $unit; done")


def check_further_run_changes_nothing(fleet: Fleet) -> None:
    assert [f"{result.host}: {result.task}" for result in fleet.cluster.site().changes] == []
