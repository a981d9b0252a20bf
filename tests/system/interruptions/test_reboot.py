# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test rebooting the machines of a cluster one at a time."""

from __future__ import annotations

import itertools
import json
import re
import subprocess
import threading
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system.firmware import container_of, need_reboot, power
from ansible_collections.quorum.etcd.tests.system.harness import (
    LAB,
    ROOT,
    Cluster,
    Host,
    HostCommandError,
    MakeCluster,
    Run,
    Writer,
    eventually,
    restarted,
)

pytestmark = pytest.mark.soak

REBOOT = "quorum.etcd.reboot"
HOOKS = ("input", "output")
GUIDE = (ROOT / "docs" / "guides" / "reboots.md").read_text()

FIRMWARE: dict[str, subprocess.Popen[bytes]] = {}
"""What boots each machine again."""


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> t.Iterator[Cluster]:
    secure: dict[str, t.Any] = {"etcd_tls": True, "etcd_auth": True, "etcd_auth_password": "the root password"}
    made = make_cluster(spares=1, etcd_shutdown_wait=120, etcd_backup_every="1d", **secure)
    FIRMWARE.update({name: power(host) for name, host in made.hosts.items()})
    yield made
    for process in FIRMWARE.values():
        process.terminate()
        process.wait()


def boots(cluster: Cluster) -> dict[str, str]:
    return {name: host.run("cat /proc/sys/kernel/random/boot_id") for name, host in cluster.hosts.items()}


def rebooted(cluster: Cluster, before: dict[str, str]) -> list[str]:
    return [name for name, boot in boots(cluster).items() if boot != before[name]]


def tasks(directory: Path, command: str) -> str:
    """Write a task file for ``etcd_reboot_tasks`` that runs a shell command, and return its path."""
    (directory / "patch.yml").write_text(json.dumps([{"name": "Update", "ansible.builtin.shell": command}]))
    return str(directory / "patch.yml")


def reboot_at_once(cluster: Cluster, *names: str) -> None:
    """Reboot machines at the same time without a playbook, and wait until their servers run again."""
    before = boots(cluster)
    for name in names:
        cluster.hosts[name].run("systemctl reboot", check=False)
    for name in names:
        eventually(lambda name=name: is_back(cluster.hosts[name], before[name]), f"{name} is back")  # type: ignore[misc]


def is_back(host: Host, former_boot: str) -> bool:
    """Return whether a host has rebooted and its server is running."""
    words = host.run("systemctl is-active etcd && cat /proc/sys/kernel/random/boot_id", check=False).split()
    return words[:1] == ["active"] and words[1:] != former_boot.split()


def away(host: Host, *options: str) -> tuple[int, str]:
    """Run ``etcd-away`` on a host, and return its exit status and its output."""
    output = host.run(f"etcd-away {' '.join(options)} 2>&1; echo $?", check=False)
    text, _newline, status = output.rstrip("\n").rpartition("\n")
    return int(status), text


class Scheduled(threading.Thread):
    """A second controller that keeps changing a setting of all members."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__()
        self.cluster, self.ends, self.runs = cluster, threading.Event(), list[Run]()

    def run(self) -> None:
        for number in itertools.count(20000):
            if self.ends.is_set():
                return
            self.runs.append(self.cluster.site(fails=None, etcd_settings={"snapshot-count": number}))

    def __enter__(self) -> Scheduled:  # noqa: PYI034 - Python 3.11 has Self
        self.start()
        return self

    def __exit__(self, *_error: object) -> None:
        self.ends.set()
        self.join()


def test_all_machines_reboot_beside_other_runs(cluster: Cluster, writer: Writer, tmp_path: Path) -> None:
    """The writer would detect an outage if two members were down at the same time."""
    leader, follower = cluster.leader, cluster.followers[0]
    need_reboot(cluster, leader, follower)
    shown = cluster.play(REBOOT, "--check").output
    assert re.findall(r"turn (\d): reboot (\w+) \(.*libc6", shown) == [("1", follower), ("2", leader)]
    stopped = "! systemctl --quiet is-active etcd"
    patch = tasks(tmp_path, f"{stopped} && sleep 5 && {stopped} && date >>/srv/updated")
    before = boots(cluster)
    with Scheduled(cluster) as other:
        cluster.play(REBOOT, etcd_reboot="all", etcd_reboot_tasks=patch, etcd_gate_timeout=300)
        reboot_at_once(cluster, leader, follower)
    assert len(rebooted(cluster, before)) == 3
    assert all(cluster.hosts[name].run("wc -l </srv/updated") == "1\n" for name in cluster.members)
    assert any(run.changes for run in other.runs), "the other controller had something to do"
    before = boots(cluster)
    cluster.play(REBOOT)
    assert not rebooted(cluster, before), "no machine needs a reboot"
    cluster.site()


def test_a_drained_machine_reboots_only_after_its_updates(cluster: Cluster, writer: Writer) -> None:
    """An interrupted run leaves its member drained, and its update task running."""
    name = cluster.followers[0]
    host, before = cluster.hosts[name], boots(cluster)
    assert away(host)[0] == 0
    # dpkg holds its lock while it waits for its input.
    host.run("systemd-run --unit=updates sh -c 'sleep infinity | dpkg --set-selections'")
    eventually(lambda: "dpkg" in host.run("lslocks --output COMMAND"), "dpkg holds its lock")
    refusals = cluster.play(REBOOT, fails=True).failures[0].result["refusals"]
    assert [(refusal["code"], refusal["subject"]) for refusal in refusals] == [("updates-running", name)]
    assert not rebooted(cluster, before)
    assert host.run("systemctl is-active etcd", check=False) == "inactive\n"
    host.run("systemctl stop updates")
    cluster.play(REBOOT)
    assert rebooted(cluster, before) == [name]
    cluster.check()


def test_no_machine_reboots_if_the_users_tasks_fail(cluster: Cluster, writer: Writer, tmp_path: Path) -> None:
    before, servers = boots(cluster), cluster.servers()
    (tmp_path / "misspelled.yml").write_text('[{"ansible.builtin.aptt": {"upgrade": "dist"}}]')
    run = cluster.play(REBOOT, fails=True, etcd_reboot="all", etcd_reboot_tasks=f"{tmp_path}/misspelled.yml")
    assert "ansible.builtin.aptt" in run.output
    assert cluster.servers() == servers, "no member was stopped"
    run = cluster.play(REBOOT, fails=True, etcd_reboot="all", etcd_reboot_tasks=tasks(tmp_path, "false"))
    assert len(set(run.failed_on)) == 1, "the others were left alone"
    assert "Update" in run.messages, "the name of the failed task"
    assert not rebooted(cluster, before)
    cluster.check()


def test_a_machine_that_stays_down_stops_the_reboots_of_its_cluster_only(cluster: Cluster, writer: Writer) -> None:
    name = cluster.followers[0]
    lone = {"lone": {"ansible_host": cluster.hosts["etcd4"].address}}
    cluster.inventory["etcd"]["children"] = {"lone": {"hosts": lone, "vars": {"etcd_cluster_name": "lone"}}}
    cluster.site()
    before = boots(cluster)
    FIRMWARE[name].terminate()
    FIRMWARE[name].wait()
    run = cluster.play(REBOOT, fails=True, etcd_reboot="all", etcd_reboot_timeout=60)
    assert re.search(rf"etcd\d .*not rebooted.* {name}\b", run.output)
    subprocess.run([LAB / "podman", "start", container_of(cluster.hosts[name])], check=True)
    eventually(lambda: cluster.hosts[name].run("systemctl is-active etcd", check=False) == "active\n", "it is back")
    FIRMWARE[name] = power(cluster.hosts[name])
    assert set(rebooted(cluster, before)) == {name, "etcd4"}
    del cluster.inventory["etcd"]["children"]


def test_a_missing_disk_after_a_reboot_stops_the_run(cluster: Cluster, writer: Writer, tmp_path: Path) -> None:
    """The run fails on that machine, and leaves the other machines alone. The messages name the cause and a remedy."""
    first, second = cluster.followers
    machine = cluster.hosts[first]
    machine.run(
        "set -e; etcd-away; mv /var/lib/etcd /srv/disk; mkdir /var/lib/etcd; "
        "echo '/srv/disk /var/lib/etcd none bind,nofail 0 0' >>/etc/fstab; systemctl daemon-reload; "
        "mount /var/lib/etcd; etcd-away --back"
    )
    before, renamed = boots(cluster), tasks(tmp_path, "mv /srv/disk /srv/renamed")
    run = cluster.play(REBOOT, fails=True, etcd_reboot=[first, second], etcd_reboot_tasks=renamed)
    missing = re.compile(rf"{first} .*/var/lib/etcd ")
    assert missing.search(run.messages)
    assert (set(run.failed_on), rebooted(cluster, before)) == ({first}, [first])
    status, text = away(machine, "--back")
    assert status == 1
    assert missing.search(text)
    assert f"etcd_replace_members={first}" in cluster.site(fails=True).messages
    # systemd has created and mounted an empty directory in place of the disk.
    machine.run("set -e; umount /var/lib/etcd; rmdir /srv/disk; mv /srv/renamed /srv/disk; mount /var/lib/etcd")
    cluster.site()
    cluster.check()


def test_a_firewall_that_blocks_peers_after_a_reboot_stops_the_run(
    cluster: Cluster, writer: Writer, tmp_path: Path
) -> None:
    first, second = cluster.followers
    # Block both directions, because the member would stay healthy if only one direction were blocked.
    chains = (f"chain {hook} {{ type filter hook {hook} priority 0; tcp dport 2380 drop; }}" for hook in HOOKS)
    rules = f"table inet peers {{ {'; '.join(chains)}; }}"
    enabled = tasks(tmp_path, f"echo '{rules}' >/etc/nftables.conf; systemctl enable nftables")
    options: dict[str, t.Any] = {"etcd_reboot": [first, second], "etcd_start_timeout": 20}
    before = boots(cluster)
    run = cluster.play(REBOOT, fails=True, etcd_reboot_tasks=enabled, **options)
    assert re.search(rf"{first} .* 20 s", run.messages)
    assert rebooted(cluster, before) == [first]
    cluster.hosts[first].run("nft flush ruleset; systemctl disable nftables")
    cluster.site()


def test_etcd_away_drains_one_member_at_a_time(cluster: Cluster, writer: Writer) -> None:
    """The command works with TLS and users, and no other run starts the member meanwhile."""
    first, second = cluster.hosts["etcd1"], cluster.hosts["etcd2"]
    before = cluster.servers()
    first.run("rm /etc/etcd/away*")
    cluster.site()
    assert restarted(before, cluster.servers()) == [], "it comes without a restart"
    assert away(first)[0] == 0
    with pytest.raises(HostCommandError):
        first.run("systemctl is-active etcd")
    status, text = away(second, "--wait=1")
    assert status == 75
    assert "etcd1" in text
    assert re.search(r"etcd1 .*reboot", cluster.site().output)
    assert away(first, "--back") == (0, "start etcd")
    reboots, restarts = re.findall(r"^# (etcd-away .*)$", GUIDE, re.MULTILINE)  # the manual's commands
    pid = second.server().pid
    second.run(restarts)
    assert second.server().pid != pid
    boot = boots(cluster)["etcd2"]
    second.run("etcd-away")  # already drained, manually or by a killed run
    second.run(reboots)
    eventually(lambda: is_back(second, boot), "etcd2 is back")
