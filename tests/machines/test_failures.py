# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Three members survive reboots, power cuts, failing data disks and clock jumps, and lose no acknowledged write.

The members have TLS, scheduled backups and a separate data disk, and SELinux is enforcing.
"""

from __future__ import annotations

import contextlib
import itertools
import re
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.lab.machine_image import Image
from ansible_collections.quorum.etcd.tests.lab.machines import (
    DATA_DEVICE,
    Machine,
    MachineCluster,
    boot,
    finish,
    machines,
)
from ansible_collections.quorum.etcd.tests.machines.witness import Witness
from ansible_collections.quorum.etcd.tests.system.harness import SITE, VERSION, Run, eventually
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import EARLIER_ETCD_3_6
from ansible_collections.quorum.etcd.tests.unit.support import pki

pytestmark = pytest.mark.soak

BACKUP = "quorum.etcd.backup"
STATUS = "quorum.etcd.status"
DATA = "/var/lib/etcd"
TLS = "/etc/etcd/tls"
CA_OF_CERTIFICATE = {"server": "ca", "peer": "peer-ca"}
PREVIOUS_VERSION = EARLIER_ETCD_3_6
DAY_SECONDS = 86400


@contextlib.contextmanager
def rolled_out(image: Image, log_directory: Path) -> t.Iterator[MachineCluster]:
    with machines(image, 3, log_directory) as hosts:
        for machine in hosts.values():
            machine.add_data_disk()
        boot(*hosts.values())
        for machine in hosts.values():
            # With nofail, as in most cloud images, the machine boots without the disk.
            machine.write("/etc/fstab", f"{DATA_DEVICE} {DATA} ext4 nofail,x-systemd.device-timeout=15min 0 2\n")
            machine.run(f"mkdir {DATA} && mount {DATA} && restorecon -R {DATA} && sync")
        variables = {
            "etcd_version": PREVIOUS_VERSION,
            "etcd_tls": True,
            "etcd_backup_every": "1d",
            "etcd_backup_log_every": 0,
            # etcd's defaults would cause elections all the time on these slow machines.
            "etcd_settings": {"heartbeat-interval": 500, "election-timeout": 5000},
        }
        cluster = MachineCluster(hosts, log_directory, variables)
        cluster.site()
        yield cluster


@pytest.fixture(scope="module")
def cluster(image: Image, log_directory: Path) -> t.Iterator[MachineCluster]:
    with rolled_out(image, log_directory) as created:
        yield created


@pytest.fixture(scope="module")
def witness(cluster: MachineCluster) -> t.Iterator[Witness]:
    with Witness(cluster).running() as running:
        yield running


@pytest.fixture(autouse=True)
def _nothing_is_lost(request: pytest.FixtureRequest, cluster: MachineCluster, witness: Witness) -> t.Iterator[None]:
    """Check after each test that the same members are healthy, and have all acknowledged writes."""
    if request.session.testsfailed:
        pytest.skip("an earlier test has failed, and may have left the cluster broken")
    witness.wait_for_writes()
    ids = member_ids(cluster)
    yield
    witness.check()
    cluster.check()
    assert member_ids(cluster) == ids


def member_ids(cluster: MachineCluster) -> dict[str, int]:
    return {name: member.id for name, member in cluster.state().items()}


def pids(cluster: MachineCluster, *, without: Machine | None = None) -> dict[str, int]:
    return {name: machine.server().pid for name, machine in cluster.machines.items() if machine is not without}


# Reboots and power cuts


def test_the_playbook_reboots_one_machine_at_a_time(cluster: MachineCluster) -> None:
    boot_ids = {machine.boot_id() for machine in cluster.machines.values()}
    cluster.play("quorum.etcd.reboot", etcd_reboot="all")
    assert boot_ids.isdisjoint(machine.boot_id() for machine in cluster.machines.values())
    outages = sorted(map(last_outage, cluster.machines.values()))
    for (_stopped, ready), (next_stopped, _next_ready) in itertools.pairwise(outages):
        assert ready < next_stopped, "two members were down at the same time"


def last_outage(machine: Machine) -> tuple[float, float]:
    """Return when etcd stopped before the machine's last reboot, and when it was ready again (epoch)."""
    journal = "journalctl --quiet --output=short-unix --unit=etcd _PID=1"
    stopped = machine.run(f"{journal} --boot=-1 | grep Stopping | tail -1")
    ready = machine.run(f"{journal} --boot=0 | grep Started | tail -1")
    return float(stopped.split()[0]), float(ready.split()[0])


def cut_power_during_site(cluster: MachineCluster, witness: Witness, machine: Machine, path: str) -> None:
    """Run ``site``, cut the machine's power as soon as the run has replaced ``path``, and boot the machine again."""
    with machine.power_cut_when_replaced(path), cluster.start(SITE) as playbook:
        eventually(lambda: machine.is_halted or playbook.process.poll() is not None, f"{path} is replaced", 1200)
        assert machine.is_halted, f"the run did not replace {path}:\n{playbook.output}"
        machine.cut_power()
        witness.wait_for_writes()
        boot(machine)
        assert finish(playbook).code != 0, "the run reports the host that it has lost"
    witness.check()  # the member has started without another run


def test_a_power_cut_during_an_update(cluster: MachineCluster, witness: Witness) -> None:
    """The second member to be updated loses power after its release was switched, and before its restart."""
    cluster.variables["etcd_version"] = VERSION
    cluster.variables["etcd_settings"]["snapshot-count"] = 20000
    cut_power_during_site(cluster, witness, cluster.machines[cluster.followers[-1]], "/etc/etcd/release")
    cluster.site()
    for machine in cluster.machines.values():
        server = machine.server()
        assert VERSION in server.executable
        assert server.environment["ETCD_SNAPSHOT_COUNT"] == "20000"
        machine.run("test ! -e /etc/etcd/previous")


def test_a_power_cut_during_certificate_renewal(cluster: MachineCluster, witness: Witness) -> None:
    """The leader loses power after the first of its two certificates was replaced."""
    ca_directory = Path(cluster.variables["etcd_tls_dir"])
    for machine in cluster.machines.values():
        for name, ca in CA_OF_CERTIFICATE.items():
            path = f"{TLS}/{name}.crt"
            machine.write(path, due_for_renewal(machine.run(f"cat {path}"), (ca_directory / f"{ca}.key").read_bytes()))
        machine.run("sync")
    leader = cluster.machines[cluster.leader]
    others = pids(cluster, without=leader)
    cut_power_during_site(cluster, witness, leader, f"{TLS}/peer.crt")
    cluster.site()
    assert pids(cluster, without=leader) == others
    for machine in cluster.machines.values():
        for name in CA_OF_CERTIFICATE:
            machine.run(f"openssl x509 -noout -checkend {365 * DAY_SECONDS} -in {TLS}/{name}.crt")


def due_for_renewal(certificate: str, ca_key: bytes) -> str:
    """Return a copy of a certificate that is still valid, but past half of its lifetime."""
    return pki.with_validity(certificate, ca_key, pki.from_now(-700 * pki.DAY, 100 * pki.DAY))


def test_all_machines_lose_power_at_once(cluster: MachineCluster, witness: Witness) -> None:
    """The cluster returns by itself, and a run finds nothing to repair."""
    witness.wait_for_writes()
    for machine in cluster.machines.values():
        machine.kill()
    for machine in cluster.machines.values():
        machine.cut_power()
    boot(*cluster.machines.values())
    witness.check()
    assert not cluster.site().changes


# Data disks


def runs_with_broken_disk(cluster: MachineCluster, witness: Witness, machine: Machine) -> tuple[Run, Run]:
    """Return the runs of ``status`` and ``site`` once the machine's etcd has failed. The others must keep serving."""
    others = pids(cluster, without=machine)
    restarts = "systemctl show --property=NRestarts --value etcd"
    eventually(lambda: int(machine.run(restarts)) > 0, f"etcd exits on {machine.name}")
    status, site = cluster.play(STATUS, fails=None), cluster.site(fails=True, etcd_start_timeout=120)
    assert pids(cluster, without=machine) == others
    witness.wait_for_writes()
    return status, site


def test_a_data_disk_is_missing_after_the_boot(cluster: MachineCluster, witness: Witness) -> None:
    machine = cluster.machines[cluster.followers[0]]
    machine.shut_down()
    disk, machine.data_disk = machine.data_disk, None
    boot(machine)
    status, site = runs_with_broken_disk(cluster, witness, machine)
    assert machine.run(f"ls -A {DATA}") == "", "no new member was started on the root disk"
    machine.shut_down()
    machine.data_disk = disk
    boot(machine)
    assert "mounted" in site.messages
    assert "mounted" in status.output


def test_a_data_disk_is_read_only_after_the_boot(cluster: MachineCluster, witness: Witness) -> None:
    machine = cluster.machines[cluster.followers[0]]
    machine.shut_down()
    machine.is_data_disk_read_only = True
    boot(machine)
    eventually(lambda: machine.run(f"findmnt --options=ro {DATA}", check=False), "the disk is mounted read-only")
    status, site = runs_with_broken_disk(cluster, witness, machine)
    machine.shut_down()
    machine.is_data_disk_read_only = False
    boot(machine)
    assert "read-only" in site.messages
    assert "read-only" in status.output


def test_a_data_disk_is_full_after_the_boot(cluster: MachineCluster, witness: Witness) -> None:
    machine = cluster.machines[cluster.followers[0]]
    machine.run("systemctl stop etcd")
    # fallocate allocates what it can before it fails, and dd takes the last blocks.
    machine.run(f"fallocate --length=1G {DATA}/filler; dd if=/dev/zero of={DATA}/filler2 bs=1k; sync", check=False)
    # The member has to grow its database when it catches up.
    leader = cluster.machines[cluster.leader]
    leader.run("set -e; for key in 1 2 3 4; do head -c 500000 /dev/zero | etcdctl --command-timeout=60s put $key; done")
    machine.reboot()
    status, site = runs_with_broken_disk(cluster, witness, machine)
    machine.run(f"rm {DATA}/filler*")
    assert "space" in site.messages
    assert "space" in status.output


# Clocks


def test_clocks_jump_by_a_day(cluster: MachineCluster) -> None:
    """The leader's clock jumps forward and a follower's back, and both are corrected after a restart and a backup."""
    ahead, behind = cluster.machines[cluster.leader], cluster.machines[cluster.followers[0]]
    before = pids(cluster)
    set_clock(ahead, DAY_SECONDS)
    set_clock(behind, -DAY_SECONDS)
    assert "clock" in cluster.play(STATUS, fails=None).output
    assert not cluster.site().changes
    assert pids(cluster) == before
    cluster.variables["etcd_settings"]["snapshot-count"] = 30000
    cluster.site()
    assert {server.environment["ETCD_SNAPSHOT_COUNT"] for server in cluster.servers().values()} == {"30000"}
    cluster.play(BACKUP)
    set_clock(ahead, 0)
    set_clock(behind, 0)
    assert not cluster.site().changes
    cluster.play(BACKUP)
    assert re.search(r"backup: \d+ (s|min) ago on \w+, revision [\d,]+, verified", cluster.play(STATUS).output)


def set_clock(machine: Machine, offset_seconds: int) -> None:
    machine.run(f"date --set=@{time.time() + offset_seconds}")
