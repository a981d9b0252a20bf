# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Loses each kind of machine, or the majority of the members. See "Lost machines" in docs/development/testing.md."""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import json
import re
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.tests.system.harness import ROOT, Cluster, Host, Run, Writer, eventually, restarted
from ansible_collections.quorum.etcd.tests.system.life_cycle.client import PREFIX, PROBE_KEY, Client, until_available
from ansible_collections.quorum.etcd.tests.system.life_cycle.fleet import (
    DISCOVERY_GROUP,
    DNS_GROUP,
    MEMBERS_GROUP,
    Design,
    Fleet,
    deployed_fleet,
)
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, ETCD_3_7

pytestmark = pytest.mark.soak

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


@dataclasses.dataclass(frozen=True)
class LostMajority:
    """The loss of two of three machines, which come back after a restore from the survivor.

    :ivar keeps_running: whether the machines are only cut off, and not without power.
    :ivar new_hosts: the names of the blank machines that take part in the restore.
    """

    name: str
    design: Design
    keeps_running: bool
    new_hosts: tuple[str, ...] = ()


SURVIVOR, LOST_HOSTS = "etcd2", ("etcd1", "etcd3")
STATIC = Design(members=3, is_static=True)
WITH_DNS = Design(members=3, dns_hosts=2, has_dns_on_members=True)
LOST_MAJORITIES = (
    LostMajority("dns-fencing", WITH_DNS, keeps_running=False),
    LostMajority(
        "dns-reused-name", dataclasses.replace(WITH_DNS, fencing=False), keeps_running=True, new_hosts=("etcd3",)
    ),
    LostMajority("static", dataclasses.replace(STATIC, fencing=False), keeps_running=False),
    LostMajority(
        "static-fencing-docker",
        dataclasses.replace(STATIC, uses_docker=True, version=ETCD_3_5),
        keeps_running=True,
    ),
    LostMajority("discovery", Design(members=3, fencing=False), keeps_running=True),
    LostMajority("discovery-fencing", Design(members=3, fencing=True, version=ETCD_3_7), keeps_running=False),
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


@pytest.mark.parametrize("loss", LOST_MAJORITIES, ids=lambda loss: loss.name)
def test_a_lost_majority_comes_back_and_joins(loss: LostMajority, shared_fleet: SharedFleet) -> None:
    shared_fleet.close()
    with deployed_fleet(loss.design, LOG_DIRECTORY / f"majority-{loss.name}") as fleet:
        machines, lost = fleet.machines, [fleet.hosts[name] for name in LOST_HOSTS]
        lost_client = fleet.client(LOST_HOSTS[0])
        acknowledged = write_key(fleet, "before-the-loss")

        (machines.isolate if loss.keeps_running else machines.power_off)(lost)
        groups = {host.address: fleet.delete(name) for name, host in zip(LOST_HOSTS, lost)}
        for name in loss.new_hosts:
            fleet.enter(name, fleet.create_machine())
        summary = read_last_summary(fleet.cluster.play("quorum.etcd.restore", etcd_restore="survivors"))
        assert all(f"{host.address}:2380" in summary for host in lost)
        has_fencing = loss.design.fencing is not False
        assert ("fencing" in summary) == has_fencing
        acknowledged |= write_key(fleet, "after-the-restore")
        if loss.design.dns_hosts:
            fleet.cluster.site()  # drops the names of the lost members

        (machines.reconnect if loss.keeps_running else machines.power_on)(lost)
        if has_fencing:
            check_servers_are_fenced(fleet, lost, may_have_run=loss.keeps_running)
            names = {host.address: name for name, host in zip(LOST_HOSTS, lost)}
        else:
            names = read_names_in_remedy(fleet, lost_client)
        acknowledged |= write_key(fleet, "after-the-return")
        for host in lost:
            fleet.enter(names[host.address], host, groups[host.address])
        fleet.cluster.site(etcd_replace_members=list(names.values()))

        kill_all_servers(fleet)
        check_one_cluster_serves(fleet, acknowledged)
        check_further_run_changes_nothing(fleet)


def test_fencing_never_stops_the_cluster_that_is_in_use(shared_fleet: SharedFleet) -> None:
    shared_fleet.close()
    directory = LOG_DIRECTORY / "fencing-in-use"
    with deployed_fleet(STATIC, directory) as fleet:
        acknowledged = write_key(fleet, "before-fencing")
        fleet.cluster.variables["etcd_fencing"] = True
        fleet.cluster.site()

        replaced = fleet.hosts["etcd3"]
        fleet.machines.power_off([replaced])
        fleet.replace("etcd3")
        fleet.cluster.site(etcd_remove_members=["etcd3"])
        servers = fleet.read_servers(fleet.voters)
        fleet.machines.power_on([replaced])
        run_drill(fleet, directory / "drill")
        assert read_status(fleet.cluster)["fencing"] == []
        assert fleet.read_servers(fleet.voters) == servers

        fleet.cluster.site(etcd_tls_new_authority=True)
        (Path(fleet.cluster.variables["etcd_tls_dir"]) / "previous-ca.crt").unlink()
        fleet.cluster.site()

        dead, *others = fleet.voters
        fleet.machines.power_off(list(fleet.hosts.values()))
        fleet.machines.power_on([fleet.hosts[name] for name in others])
        check_hosts_accept_writes(fleet, others)
        fleet.machines.power_on([fleet.hosts[dead]])
        check_one_cluster_serves(fleet, acknowledged)


def run_drill(fleet: Fleet, directory: Path) -> None:
    """Restore a snapshot on another machine without calling it a copy, and check that no member is recorded."""
    fleet.cluster.play("quorum.etcd.backup")
    (snapshot,) = fleet.cluster.directory.glob(".etcd/backups/*/*.db")
    drill = Cluster({"drill": fleet.create_machine()}, 1, directory, {"etcd_tls": True, "etcd_fencing": True})
    summary = read_last_summary(drill.play("quorum.etcd.restore", etcd_restore=str(snapshot)))
    assert all(f"{host.address}:2380" in summary for host in fleet.hosts.values())
    assert json.loads(drill.hosts["drill"].run("cat /var/lib/etcd/fencing.json"))["members"] == {}


def write_key(fleet: Fleet, name: str) -> dict[str, str]:
    until_available(functools.partial(fleet.client(SURVIVOR).put, PREFIX + name, name))
    return {PREFIX + name: name}


def read_status(cluster: Cluster, *, fails: bool = False) -> dict[str, t.Any]:
    run = cluster.play("quorum.etcd.status", fails=fails, etcd_status_fail=True)
    statuses = [status for result in run.results for status in result.result.get("clusters", ())]
    return dict(next(status for status in statuses if status["name"] == "etcd"))


def check_servers_are_fenced(fleet: Fleet, lost: t.Sequence[Host], *, may_have_run: bool) -> None:
    def read_property(name: str) -> set[str]:
        return {host.run(f"systemctl show etcd --value --property={name}").strip() for host in lost}

    eventually(lambda: read_property("ActiveState") <= {"inactive", "failed"}, "fencing has stopped the lost members")
    assert may_have_run or read_property("ActiveEnterTimestampMonotonic") == {"0"}
    (note,) = read_status(fleet.cluster)["fencing"]
    assert all(host.address in note for host in lost)


def read_names_in_remedy(fleet: Fleet, lost_client: Client) -> dict[str, str]:
    """Check that the status fails while the previous cluster serves, and return the advised name for each address."""
    previous_id = until_available(lost_client.cluster_id)
    findings = read_status(fleet.cluster, fails=True)["findings"]
    (found,) = [found for found in findings if found["code"] == "previous-cluster-running"]
    names = dict(re.findall(r"([\d.]+) as ([\w-]+)", found["remedy"]))
    assert previous_id in found["reason"]
    assert f"-e etcd_replace_members={','.join(names.values())}" in found["remedy"]
    return names


def check_one_cluster_serves(fleet: Fleet, acknowledged: t.Mapping[str, str]) -> None:
    members = fleet.list_group(MEMBERS_GROUP)
    check_hosts_accept_writes(fleet, members)
    for name in members:
        assert until_available(functools.partial(fleet.client(name).read, PREFIX)) == acknowledged
    status = read_status(fleet.cluster)
    assert {until_available(fleet.client(name).cluster_id) for name in members} == {status["id"]}
    assert status["fencing"] == []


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
