# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Patroni and the clients of a lock keep their data through each operation, with the commands of the Patroni guide.

The tests share one cluster, but none needs an earlier test, so ``-k`` can select any of them.
"""

from __future__ import annotations

import base64
import contextlib
import json
import re
import shlex
import shutil
import typing as t
import uuid

import pytest

from ansible_collections.quorum.etcd.tests.system.clients.patroni import (
    EXAMPLE,
    Database,
    Lock,
    prepare_hosts,
    read_example_plays,
    read_example_variables,
    wait_until,
)
from ansible_collections.quorum.etcd.tests.system.firmware import power
from ansible_collections.quorum.etcd.tests.system.harness import Cluster, MakeCluster, Run
from ansible_collections.quorum.etcd.tests.system.steps import mark_point_in_time, podman, wait_for_wal_archives
from ansible_collections.quorum.etcd.tests.system.tutorial.page import read_commands, read_root_commands

PLAYBOOK_COMMANDS = read_commands("patroni.md")
HOST_COMMANDS = read_root_commands("patroni.md")
CREATE = "Create the cluster"
CHANGE = "Change the etcd cluster"
TURN_AUTHENTICATION_ON = "Turn authentication on"
REBOOT = "Reboot the machines"
REPLACE = "Replace a machine"
RECOVER = "If etcd is lost"
RESTORE = "Restore a backup of etcd"
RESTORE_WITH_SYNCHRONOUS_MODE = "Restore with synchronous replication"

GUIDE_HOST = "db1"
REPLACED_HOST, LOCK_HOSTS, SPARE_HOST = "etcd1", ("etcd2", "etcd3"), "etcd4"
MARKER = "/app/marker"


class Project:
    """A copy of the example with its running servers, and two clients of a lock."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.database = Database(cluster)
        self.lock = Lock(cluster, [cluster.hosts[name] for name in LOCK_HOSTS])

    def start(self) -> None:
        prepare_hosts(self.cluster)
        (self.cluster.directory / "site.yml").write_text(json.dumps(read_example_plays()))
        shutil.copy(EXAMPLE / "switchover.yml", self.cluster.directory)
        _create_vault, create_cluster = PLAYBOOK_COMMANDS[CREATE]
        self.play(create_cluster)
        self.cluster.is_rolled_out = True
        self.database.start()
        self.lock.start()

    def play(self, command: str, *, fails: bool = False) -> Run:
        """Run a playbook with a command of the guide."""
        playbook, *options = shlex.split(command.removeprefix("ansible-playbook -i inventory.yml "))
        path = str(self.cluster.directory / playbook) if playbook.endswith(".yml") else playbook
        return self.cluster.play(path, *options, fails=fails)

    def run(self, host: str, command: str) -> str:
        """Run a command of the guide on a host."""
        return self.cluster.hosts[host].run(command.replace(GUIDE_HOST, host))

    def write_marker(self) -> str:
        """Write a new value, by which a test can tell which state a restore has brought back."""
        value = uuid.uuid4().hex
        self.cluster.etcdctl(f"put {MARKER} {value}")
        return value

    def read_marker(self) -> str:
        pairs = self.cluster.etcdctl(f"get {MARKER}")[0].get("kvs", [])
        return "".join(base64.b64decode(pair["value"]).decode() for pair in pairs)

    def back_up(self) -> str:
        """Take a snapshot, and return its marker."""
        marker = self.write_marker()
        self.cluster.play("quorum.etcd.backup")
        return marker

    def switch_over(self) -> None:
        former_primary = self.database.primary
        self.run(former_primary, HOST_COMMANDS[REPLACE][0])
        self.database.accept_switchovers(1)
        assert self.database.primary != former_primary

    def change_hands(self) -> str:
        """Move the primary and the lock to other hosts, let the former primary lag, and return a new marker."""
        former_primary = self.database.primary
        self.switch_over()
        self.database.hold_back(former_primary)
        self.lock.change_hands()
        return self.write_marker()

    def lose_etcd(self, hosts: t.Iterable[str]) -> None:
        """Stop members, and delete their data and their backups."""
        for host in hosts:
            self.cluster.hosts[host].run("systemctl stop etcd && rm -rf /var/lib/etcd* /var/backups/etcd")

    def check(self) -> None:
        self.lock.check()
        self.database.check()


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    made = make_cluster(spares=1, rolled_out=False, **read_example_variables())
    made.inventory_file = made.directory / "inventory.yml"
    made.inventory["postgresql"] = {"hosts": {host: {} for host in made.members}}
    del made.variables["etcd_tls_dir"]
    return made


@pytest.fixture(scope="module")
def project(cluster: Cluster) -> t.Iterator[Project]:
    started = Project(cluster)
    try:
        started.start()
        started.check()
        yield started
    finally:
        for name in started.database.servers:
            log = cluster.hosts[name].run("journalctl --unit=patroni --unit=lock-client", check=False)
            (cluster.directory / f"{name}.log").write_text(log)


def test_a_restored_snapshot_gives_no_lock_back(project: Project) -> None:
    marker = project.back_up()
    project.change_hands()
    (restore,) = PLAYBOOK_COMMANDS[RESTORE]
    run = project.play(restore)
    assert project.read_marker() == marker
    project.check()
    assert re.search(r"patroni\.service on etcd1, etcd2, etcd3.*synchronous_mode", run.output)
    (list_servers,) = HOST_COMMANDS[CREATE]
    assert re.search(rf"{project.database.primary} .* Leader ", project.run("etcd1", list_servers))


@pytest.mark.soak
def test_a_restore_of_keys_gives_no_lock_back(project: Project) -> None:
    marker = project.back_up()
    project.change_hands()
    keys: dict[str, t.Any] = {"etcd_restore_keys": "/service/,/app/", "etcd_restore_keys_overwrite": True}
    project.cluster.play("quorum.etcd.restore", etcd_restore="latest", **keys)
    assert project.read_marker() == marker
    project.check()


@pytest.mark.soak
def test_a_restore_after_a_total_loss_gives_no_lock_back(project: Project) -> None:
    marker = project.back_up()
    project.change_hands()
    project.lose_etcd(project.cluster.members)
    database = project.database
    wait_until(lambda: database.read_status(database.primary).get("failsafe_mode_is_active"), "etcd is given up")
    (restore,) = PLAYBOOK_COMMANDS[RESTORE]
    project.play(restore)
    assert project.read_marker() == marker
    project.check()


@pytest.mark.soak
def test_patroni_rebuilds_its_keys_in_an_empty_cluster(project: Project) -> None:
    project.database.configure("postgresql.parameters.work_mem=7MB")
    project.change_hands()
    project.lose_etcd(project.cluster.members)
    # With backups of the lost cluster, later restores would ask which cluster is meant.
    for backup in project.cluster.directory.glob(".etcd/backups/etcd/*.db*"):
        backup.unlink()
    _restore_survivors, start_empty, turn_authentication_on = PLAYBOOK_COMMANDS[RECOVER]
    project.play(start_empty)
    assert project.read_marker() == ""
    project.lock.restart_clients()  # a waiting client watches for a revision that the new cluster has not reached
    project.check()
    configuration = wait_until(lambda: project.database.read_key("config"), "Patroni writes its configuration")
    assert json.loads(configuration)["postgresql"]["parameters"]["work_mem"] == "7MB"

    pause, restart_patroni, resume = HOST_COMMANDS[RECOVER]
    project.run(project.database.primary, pause)
    for name in project.database.servers:
        project.run(name, restart_patroni)
    project.run(project.database.primary, resume)
    project.play(turn_authentication_on)
    project.check()


@pytest.mark.soak
def test_a_restore_from_a_current_survivor_keeps_the_locks(project: Project) -> None:
    marker = project.change_hands()
    _survivor, *lost = project.cluster.members
    leases = project.cluster.etcdctl("lease list")[0]["leases"]
    project.lose_etcd(lost)
    project.cluster.play("quorum.etcd.restore", etcd_restore="survivors")
    assert project.read_marker() == marker
    assert any(lease in leases for lease in project.cluster.etcdctl("lease list")[0]["leases"])
    project.check()


@pytest.mark.soak
def test_a_restore_from_an_outdated_survivor_gives_no_lock_back(project: Project) -> None:
    marker = project.write_marker()
    *lost, survivor = project.cluster.members
    project.cluster.etcdctl(f"get {MARKER}", host=survivor)  # returns once the survivor has the write
    project.cluster.hosts[survivor].run("systemctl stop etcd")
    project.change_hands()
    project.lose_etcd(lost)
    restore_survivors, *_start_empty = PLAYBOOK_COMMANDS[RECOVER]
    project.play(restore_survivors)
    assert project.read_marker() == marker
    project.check()


def back_up_sync_key_without_next_primary(project: Project) -> str:
    """Take a snapshot with ``synchronous_mode``, make the unlisted replica the primary, and return the marker."""
    database = project.database

    def read_synchronous_standby() -> str:
        return json.loads(database.read_key("sync") or "{}").get("sync_standby") or ""

    database.configure("synchronous_mode=true")
    listed_replica = wait_until(read_synchronous_standby, "Patroni chooses a synchronous standby")
    (unlisted_replica,) = set(database.replicas) - {listed_replica}
    marker = project.back_up()
    assert read_synchronous_standby() == listed_replica
    database.hold_back(listed_replica)
    wait_until(lambda: read_synchronous_standby() == unlisted_replica, "the other replica becomes synchronous")
    database.check()
    project.change_hands()
    assert database.primary == unlisted_replica
    return marker


@pytest.mark.soak
@pytest.mark.parametrize("is_etcd_lost", [False, True], ids=["running", "lost"])
def test_a_restore_with_synchronous_mode_keeps_the_unlisted_primary(project: Project, is_etcd_lost: bool) -> None:
    database = project.database
    stop_patroni, list_servers, promote, start_patroni = HOST_COMMANDS[RESTORE_WITH_SYNCHRONOUS_MODE]
    marker = back_up_sync_key_without_next_primary(project)
    project.lose_etcd(project.cluster.members if is_etcd_lost else ())
    for replica in database.replicas:
        project.run(replica, stop_patroni)
    if is_etcd_lost:
        wait_until(lambda: database.read_status(database.primary).get("role") == "replica", "the primary is demoted")
    else:
        wait_until(lambda: list(json.loads(database.read_key("failsafe"))) == [database.primary], "the replicas expire")
        assert set(database.replicas).isdisjoint(project.run(database.primary, list_servers).split())

    (restore,) = PLAYBOOK_COMMANDS[RESTORE]
    project.play(restore)
    assert project.read_marker() == marker
    project.lock.check()
    if is_etcd_lost:
        wait_until(lambda: database.read_key(f"members/{database.primary}"), "the demoted primary is listed")
        project.run(database.primary, promote)
        database.requested_promotions += 1
    wait_until(lambda: database.read_key("leader"), "the primary has the leader key")
    for replica in database.replicas:
        project.run(replica, start_patroni)
    project.check()
    database.configure("synchronous_mode=false")


@pytest.mark.soak
def test_authentication_is_only_turned_on_for_prepared_clients(project: Project) -> None:
    plays = read_example_plays()
    for credential in ("username", "password"):
        del plays[1]["vars"]["patroni"]["etcd3"][credential]
    (project.cluster.directory / "without-login.yml").write_text(json.dumps(plays))
    without_user = json.dumps({"etcd_auth": False, "etcd_users": {"patroni": {"state": "absent"}}})
    project.play(f"without-login.yml -e {shlex.quote(without_user)}")
    project.check()

    prepare_clients, turn_on = PLAYBOOK_COMMANDS[TURN_AUTHENTICATION_ON]
    refused = project.play(turn_on, fails=True)
    assert re.search(r"patroni\.service on etcd1, etcd2, etcd3.*\[clients-would-be-cut-off\]", refused.messages)
    assert not refused.changes
    project.play(prepare_clients)
    notes = re.findall(r"note: authentication.*patroni\.service on etcd1, etcd2, etcd3", project.play(turn_on).output)
    assert len(notes) == 1, "only the first plan turns authentication on"
    assert project.cluster.etcdctl("auth status")[0]["enabled"]
    project.check()


@pytest.mark.soak
def test_a_ca_rotation_promotes_no_replica(project: Project) -> None:
    create_cas, delete_previous_ca, retire_previous_ca = PLAYBOOK_COMMANDS[CHANGE]
    project.play(create_cas)
    project.lock.restart_clients()  # etcdctl reads the CA only at its start
    project.check()
    (project.cluster.directory / delete_previous_ca.removeprefix("rm ")).unlink()
    project.play(retire_previous_ca)
    project.check()


@pytest.mark.soak
def test_the_primary_is_switched_over_before_its_machine_reboots(project: Project) -> None:
    hosts = [project.cluster.hosts[name] for name in project.cluster.members]
    (reboot,) = PLAYBOOK_COMMANDS[REBOOT]
    with contextlib.ExitStack() as stack:
        for host in hosts:
            firmware = stack.enter_context(power(host))
            stack.callback(firmware.terminate)
        boot_ids = {host.run("cat /proc/sys/kernel/random/boot_id") for host in hosts}
        run = project.play(reboot)
    assert boot_ids.isdisjoint(host.run("cat /proc/sys/kernel/random/boot_id") for host in hosts)
    switchovers = [change.host for change in run.changes if "switchover" in change.result.get("cmd", ())]
    assert switchovers[0] == project.database.primary
    project.database.accept_switchovers(len(switchovers))
    project.check()


@pytest.mark.soak
def test_a_replaced_machine_loses_no_row_and_no_longer_has_access(project: Project) -> None:
    cluster, database = project.cluster, project.database
    _switch_over, disable_patroni = HOST_COMMANDS[REPLACE]
    show_status, replace = PLAYBOOK_COMMANDS[REPLACE]
    if database.primary == REPLACED_HOST:
        project.switch_over()
    project.check()
    project.run(REPLACED_HOST, disable_patroni)
    status = project.play(show_status).output
    serial_numbers = re.findall(rf"{REPLACED_HOST}:/etc/patroni/\S+ .*?([0-9A-F]{{20,}})", status)
    discarded_files = cluster.hosts[REPLACED_HOST].run("cd /etc/patroni/etcd && cat client.crt client.key")
    podman(cluster.hosts[REPLACED_HOST], "kill")

    cluster.add(SPARE_HOST)
    cluster.inventory["postgresql"]["hosts"][SPARE_HOST] = {}
    del cluster.members[REPLACED_HOST], cluster.inventory["postgresql"]["hosts"][REPLACED_HOST]
    cluster.variables["etcd_revoked_certificates"] = serial_numbers
    project.play(replace.replace(GUIDE_HOST, REPLACED_HOST))
    database.start_writer(SPARE_HOST)
    project.check()

    new_host = cluster.hosts[SPARE_HOST]
    new_host.write("/root/discarded.pem", discarded_files)
    request = f"cd /etc/patroni/etcd; curl --silent --cacert ca.crt {cluster.client_url(SPARE_HOST)}/version"
    assert "etcdserver" in new_host.run(f"{request} --cert client.crt --key client.key")
    assert "etcdserver" not in new_host.run(f"{request} --cert /root/discarded.pem", check=False)


@pytest.mark.soak
def test_a_restored_point_in_time_gives_no_lock_back(project: Project) -> None:
    """This test is the last, because ``latest`` would afterwards choose the WAL archive instead of a snapshot."""
    cluster = project.cluster
    for name in cluster.members:
        cluster.hosts[name].run("mkdir -p /srv/metrics")
    cluster.variables.update(etcd_backup_every="1h", etcd_backup_metrics_dir="/srv/metrics")
    cluster.site()
    wait_for_wal_archives(cluster)
    marker = project.write_marker()
    point_in_time = mark_point_in_time().replace(" UTC", "Z").replace(" ", "T")
    project.change_hands()
    (restore,) = PLAYBOOK_COMMANDS[RESTORE]
    project.play(restore.replace("latest", point_in_time))
    assert project.read_marker() == marker
    project.check()
