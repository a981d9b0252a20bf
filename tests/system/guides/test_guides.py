# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Execute the common tasks as the guides show them, and check their samples and their effects."""

from __future__ import annotations

import contextlib
import json
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.system import firmware, steps
from ansible_collections.quorum.etcd.tests.system.harness import Cluster, Host, eventually, lab
from ansible_collections.quorum.etcd.tests.system.tutorial import common_tasks
from ansible_collections.quorum.etcd.tests.system.tutorial.reader import install_collection
from ansible_collections.quorum.etcd.tests.system.tutorial.tasks import Command, Edit
from ansible_collections.quorum.etcd.tests.system.tutorial.walkthrough import Walkthrough, walk_through
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_6, ETCD_3_7

pytestmark = pytest.mark.soak

MEMBERS = ["etcd1", "etcd2", "etcd3"]
PLAYBOOK = "ansible-playbook -i inventory.yml quorum.etcd"
DROP_IN_DIRECTORY = "/etc/systemd/system/etcd.service.d"
FILL_MEGABYTES = 110  # the playbook skips a database below 100 MiB


def test_the_tasks_on_the_cluster_of_the_readme(tmp_path: Path) -> None:
    with lab([*MEMBERS, "etcd4", "etcd5"]) as hosts, walk_through(list(hosts.values())) as walkthrough:
        cluster = Cluster(hosts, len(MEMBERS), tmp_path, {})
        install_collection(walkthrough.reader)
        create_cluster(walkthrough)
        hosts["etcd1"].run("etcdctl put greeting hello")

        for follow_task in (
            run_etcdctl,
            change_settings,
            add_member,
            remove_member,
            reboot,
            back_up_and_restore,
            upgrade,
            downgrade,
            defragment,
            replace_dead_machine,
            schedule_backups,
        ):
            choose_leader(cluster, "etcd1")
            follow_task(walkthrough, cluster)
            cluster.check()
            assert hosts["etcd1"].run("etcdctl get greeting --print-value-only") == "hello\n"


def test_the_creation_with_a_discovery_service(tmp_path: Path) -> None:
    with lab([*MEMBERS, "etcd4", "registry1"]) as hosts, walk_through(list(hosts.values())) as walkthrough:
        install_collection(walkthrough.reader)
        walkthrough.follow(common_tasks.CREATE_WITH_DISCOVERY)
        Cluster(hosts, len(MEMBERS), tmp_path, {}).check()
        assert hosts["etcd4"].run("systemctl is-active etcd-proxy") == "active\n"


def test_the_creation_with_dns(tmp_path: Path) -> None:
    with lab([*MEMBERS, "nameserver"]) as hosts, walk_through(list(hosts.values())) as walkthrough:
        cluster = Cluster(hosts, len(MEMBERS), tmp_path, {})
        steps.keep_test_names_in_lab(cluster)
        install_collection(walkthrough.reader)
        walkthrough.follow(common_tasks.CREATE_WITH_DNS)
        cluster.check()


def test_the_loss_and_the_return_of_a_majority(tmp_path: Path) -> None:
    with lab([*MEMBERS, "etcd4", "etcd5"]) as hosts, walk_through(list(hosts.values())) as walkthrough:
        lost = [hosts["etcd2"], hosts["etcd3"]]
        install_collection(walkthrough.reader)
        create_cluster(walkthrough)
        hosts["etcd1"].run("etcdctl put greeting hello")
        for host in lost:
            host.run("systemctl stop etcd")
        walkthrough.follow(common_tasks.RESTORE_FROM_SURVIVOR)

        for host in lost:
            host.run("systemctl start --no-block etcd")
        eventually(lambda: all("is not started" in host.run("journalctl --unit=etcd") for host in lost), "fencing")
        walkthrough.follow(common_tasks.REJOIN)

        Cluster(hosts, len(hosts), tmp_path, {}).check()
        assert {host.run("etcdctl get greeting --print-value-only") for host in hosts.values()} == {"hello\n"}


def test_the_return_of_a_majority_after_a_failed_restore(tmp_path: Path) -> None:
    with lab([*MEMBERS, "etcd4", "etcd5"]) as hosts, walk_through(list(hosts.values())) as walkthrough:
        lost, new = [hosts["etcd2"], hosts["etcd3"]], [hosts["etcd4"], hosts["etcd5"]]
        install_collection(walkthrough.reader)
        create_cluster(walkthrough)
        for host in lost:
            host.run("systemctl stop etcd")
        for host in new:
            host.run(f"mkdir {DROP_IN_DIRECTORY}")
            host.write(f"{DROP_IN_DIRECTORY}/broken.conf", "[Service]\nExecStartPre=/bin/false\n")
        edit, restore = common_tasks.RESTORE_FROM_SURVIVOR.read_steps()
        assert isinstance(edit, Edit)
        assert isinstance(restore, Command)
        walkthrough.edit_inventory(edit)
        assert "pending:" in run_to_failure(walkthrough, f"{restore.line} -e etcd_start_timeout=15")

        for host in new:
            host.run(f"systemctl stop etcd && rm -r {DROP_IN_DIRECTORY} && systemctl daemon-reload")
        for host in lost:
            host.run("systemctl start --no-block etcd")
        eventually(lambda: lost[0].run("etcdctl put greeting returned", check=False), "the previous cluster serves")
        status = run_to_failure(walkthrough, f"{PLAYBOOK}.status -e etcd_status_fail=true")
        assert all(text in status for text in ("[restore-pending]", "192.0.2.12:2380", "192.0.2.13:2380"))
        for command in (restore.line, f"{PLAYBOOK}.site"):
            assert "[data-would-be-lost]" in run_to_failure(walkthrough, command)
        walkthrough.follow(common_tasks.ABANDON_RESTORE)

        Cluster(hosts, len(hosts), tmp_path, {}).check()
        assert {host.run("etcdctl get greeting --print-value-only") for host in hosts.values()} == {"returned\n"}


def create_cluster(walkthrough: Walkthrough) -> None:
    """Create the README's cluster with the release that the guides show, and from which they upgrade."""
    inventory, command = common_tasks.CREATE.read_steps()
    assert isinstance(inventory, Edit)
    assert isinstance(command, Command)
    walkthrough.edit_inventory(inventory)
    walkthrough.edit_inventory(common_tasks.PIN_VERSION)
    walkthrough.run(command.line)


def run_to_failure(walkthrough: Walkthrough, command: str) -> str:
    """Run a command that must fail, and return its output."""
    return walkthrough.run(f"if {command}; then exit 1; fi")


def choose_leader(cluster: Cluster, name: str) -> None:
    """Make a member the leader, so that rewritten samples usually keep their order of members."""
    cluster.hosts[cluster.leader].run(f"etcdctl move-leader {cluster.state()[name].id:x}", check=False)


def run_etcdctl(walkthrough: Walkthrough, cluster: Cluster) -> None:
    output = walkthrough.follow(common_tasks.RUN_ETCDCTL)
    assert all(f"{member.id:x}" in output for member in cluster.state().values())


def change_settings(walkthrough: Walkthrough, cluster: Cluster) -> None:
    walkthrough.follow(common_tasks.CHANGE_SETTINGS)
    assert all("ETCD_QUOTA_BACKEND_BYTES" in cluster.hosts[name].server().environment for name in MEMBERS)


def add_member(walkthrough: Walkthrough, cluster: Cluster) -> None:
    walkthrough.follow(common_tasks.ADD_MEMBER)
    cluster.add("etcd4")


def remove_member(walkthrough: Walkthrough, cluster: Cluster) -> None:
    walkthrough.follow(common_tasks.REMOVE_MEMBER)
    del cluster.members["etcd4"]


def reboot(walkthrough: Walkthrough, cluster: Cluster) -> None:
    def read_boot_ids() -> dict[str, str]:
        return {name: cluster.hosts[name].run("cat /proc/sys/kernel/random/boot_id") for name in MEMBERS}

    updated = ["etcd2", "etcd3"]
    with contextlib.ExitStack() as stack:
        for name in updated:
            process = stack.enter_context(firmware.power(cluster.hosts[name]))
            stack.callback(process.terminate)
        firmware.need_reboot(cluster, *updated)
        previous_ids = read_boot_ids()
        walkthrough.follow(common_tasks.REBOOT)
    assert [name for name, boot_id in read_boot_ids().items() if boot_id != previous_ids[name]] == updated


def back_up_and_restore(walkthrough: Walkthrough, cluster: Cluster) -> None:
    walkthrough.follow(common_tasks.BACK_UP)
    assert len(list(walkthrough.reader.project.glob(".etcd/backups/etcd/*.db"))) == 1
    cluster.etcdctl("put greeting mistake", "del greeting")
    walkthrough.follow(common_tasks.RESTORE)


def upgrade(walkthrough: Walkthrough, cluster: Cluster) -> None:
    walkthrough.follow(common_tasks.UPGRADE)
    assert {member.version for member in cluster.state().values()} == {ETCD_3_7}


def downgrade(walkthrough: Walkthrough, cluster: Cluster) -> None:
    wait_for_status(cluster, "the upgrade is complete", lambda status: status["storageVersion"] == "3.7.0")
    walkthrough.follow(common_tasks.DOWNGRADE)
    assert {member.version for member in cluster.state().values()} == {ETCD_3_6}


def defragment(walkthrough: Walkthrough, cluster: Cluster) -> None:
    def is_mostly_unused(status: dict[str, t.Any]) -> bool:
        cluster.etcdctl("put other value")  # etcd reports freed space only after a write
        return bool(status["dbSizeInUse"] < status["dbSize"] / 10)

    host = cluster.hosts["etcd1"]
    steps.fill(cluster, FILL_MEGABYTES)
    before = read_status(host)
    host.run(f"etcdctl compact --physical --command-timeout=2m {before['header']['revision']}")
    wait_for_status(cluster, "the compaction has freed the space", is_mostly_unused)

    walkthrough.follow(common_tasks.DEFRAGMENT)
    assert all(read_status(cluster.hosts[name])["dbSize"] < before["dbSize"] / 10 for name in MEMBERS)


def schedule_backups(walkthrough: Walkthrough, cluster: Cluster) -> None:
    walkthrough.follow(common_tasks.SCHEDULE_BACKUPS)
    for name in cluster.members:
        assert cluster.hosts[name].run("systemctl is-active etcd-backup.timer") == "active\n"


def replace_dead_machine(walkthrough: Walkthrough, cluster: Cluster) -> None:
    steps.podman(cluster.hosts["etcd3"], "kill")
    del cluster.members["etcd3"]
    eventually(lambda: cluster.hosts["etcd1"].run("etcdctl put other value", check=False), "the others have a leader")
    walkthrough.follow(common_tasks.REPLACE_MACHINE)
    cluster.add("etcd5")


def read_status(host: Host) -> dict[str, t.Any]:
    (endpoint,) = json.loads(host.run("etcdctl endpoint status --command-timeout=1m --write-out=json"))
    return dict(endpoint["Status"])


def wait_for_status(cluster: Cluster, description: str, condition: t.Callable[[dict[str, t.Any]], bool]) -> None:
    eventually(lambda: all(condition(read_status(cluster.hosts[name])) for name in MEMBERS), description)
