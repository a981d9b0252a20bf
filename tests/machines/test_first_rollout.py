# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The first rollout of a member with TLS and scheduled backups, with SELinux enforcing and simulated power cuts."""

from __future__ import annotations

import dataclasses
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.lab.machine_image import Image
from ansible_collections.quorum.etcd.tests.lab.machines import Machine, MachineCluster, boot, machines
from ansible_collections.quorum.etcd.tests.machines.disk_images import Files, files_after_power_cut, recorded_images
from ansible_collections.quorum.etcd.tests.system.harness import eventually

UNITS = "/etc/systemd/system"
BACKUPS = "/var/backups/etcd"
DIRECTORIES = ("/etc/etcd", "/opt/etcd", "/usr/local", UNITS, BACKUPS)

# These files are replaced or removed during the rollout, so there is no final content to compare them with.
CHANGING = ("/etc/etcd/changes.log", "/etc/etcd/bootstrap.env", f"{BACKUPS}/.etcd-etcd.stored.clock")

# What systemd would start after a boot, and the files without which that would fail.
REQUIREMENTS = {
    f"{UNITS}/multi-user.target.wants/etcd.service": (
        f"{UNITS}/etcd.service",
        *(f"/etc/etcd/{name}" for name in ("etcd.env", "release")),
        *(f"/etc/etcd/tls/{name}" for name in ("server.crt", "server.key", "peer.crt", "peer.key")),
    ),
    f"{UNITS}/timers.target.wants/etcd-backup.timer": (
        *(f"{UNITS}/etcd-backup.{kind}" for kind in ("timer", "service")),
        *(f"/etc/etcd/{name}" for name in ("backup.json", "backup.env", "backup.pyz", "python")),
        "/opt/etcd/quorum-etcd.pyz",
    ),
}


@dataclasses.dataclass(frozen=True)
class Rollout:
    """A machine after its first rollout and backup, and what power cuts would have left of its files."""

    machine: Machine
    images: list[Files]
    """Taken at intervals during the rollout and the backup."""
    unsynced: Files
    """Taken as soon as the backup had ended."""
    synced: Files
    """Taken after ``sync``."""


@pytest.fixture(scope="module")
def rollout(image: Image, log_directory: Path) -> t.Iterator[Rollout]:
    with machines(image, 1, log_directory) as hosts:
        machine = hosts["etcd1"]
        boot(machine)
        variables = {"etcd_tls": True, "etcd_backup_every": "1d", "etcd_backup_log_every": 0}
        cluster = MachineCluster(hosts, log_directory, variables)
        with recorded_images(machine, DIRECTORIES) as images:
            cluster.site()
            take_scheduled_backup(machine)
        # If the timer fires by itself, the two remaining images must not differ because of that.
        machine.run("systemctl stop etcd-backup.timer etcd-backup.service")
        unsynced = files_after_power_cut(machine, DIRECTORIES)
        machine.run("sync")
        yield Rollout(machine, images, unsynced, files_after_power_cut(machine, DIRECTORIES))


def take_scheduled_backup(machine: Machine) -> None:
    """Start the service as its timer does. On a busy host, the member may miss a health check, and its turn."""

    def has_snapshot() -> bool:
        machine.run("systemctl is-active etcd-backup.timer")
        machine.start("systemctl start etcd-backup.service").wait()
        print(machine.run("journalctl --no-pager --lines=5 --unit=etcd-backup"))
        return ".db" in machine.run(f"systemctl is-failed --quiet etcd-backup || ls {BACKUPS}", check=False)

    eventually(has_snapshot, "a scheduled backup succeeds", within=900)


def incomplete_paths(files: Files, final: Files) -> list[str]:
    """Return the paths of the files that lack their final content. Temporary files do not count."""
    empty = [path for path in CHANGING if path in files and files[path].size == 0]
    return empty + [path for path in files if path in final and path not in CHANGING and files[path] != final[path]]


def test_no_power_cut_leaves_an_incomplete_file(rollout: Rollout) -> None:
    stages = {frozenset(files.keys() & rollout.synced.keys()) for files in rollout.images}
    print(f"{len(rollout.images)} images, {len(stages)} different sets of files")
    assert len(stages) >= 3, "the images cover the rollout"
    for number, files in enumerate(rollout.images):
        assert incomplete_paths(files, rollout.synced) == [], f"image {number}"


@pytest.mark.parametrize("link", REQUIREMENTS, ids=lambda link: Path(link).name)
def test_no_unit_is_enabled_before_its_files_are_on_disk(rollout: Rollout, link: str) -> None:
    assert link in rollout.synced
    for number, files in enumerate([*rollout.images, rollout.synced]):
        if link in files:
            assert [path for path in REQUIREMENTS[link] if path not in files] == [], f"image {number}"


def test_the_rollout_and_the_backup_are_on_disk_when_they_end(rollout: Rollout) -> None:
    assert any(path.startswith(BACKUPS) and path.endswith(".db") for path in rollout.unsynced)
    assert {path: rollout.unsynced.get(path) for path in rollout.synced} == rollout.synced
    assert "/etc/etcd/bootstrap.env" not in rollout.unsynced


def test_an_image_reveals_a_missing_fsync(rollout: Rollout) -> None:
    """Check the method: the directory is synced, but only one of its files is."""
    machine = rollout.machine
    machine.run("mkdir /srv/probe && cd /srv/probe && echo text >synced && echo text >forgotten && sync synced .")
    unsynced = files_after_power_cut(machine, ["/srv/probe"])
    machine.run("sync")
    assert incomplete_paths(unsynced, files_after_power_cut(machine, ["/srv/probe"])) == ["/srv/probe/forgotten"]


def test_restorecon_finds_nothing_to_change(rollout: Rollout) -> None:
    assert rollout.machine.run(f"restorecon -Rnv /var/lib/etcd {' '.join(DIRECTORIES)} 2>&1") == ""


def test_selinux_denies_nothing(rollout: Rollout) -> None:
    machine = rollout.machine
    assert machine.run("getenforce") == "Enforcing\n"
    # Once this deliberate denial is in the journal, all earlier denials are, too.
    machine.run("! runcon system_u:system_r:sshd_t:s0 /bin/true")
    eventually(lambda: any("runcon" in record for record in denials(machine)), "the journal receives denials")
    # Debian's policy also denies its own systemd-tmpfiles some relabeling during the boot.
    expected = ('comm="runcon"', 'comm="systemd-tmpfile"')
    assert [record for record in denials(machine) if not any(program in record for program in expected)] == []


def denials(machine: Machine) -> list[str]:
    records = machine.run("journalctl --no-pager --boot --output=cat _TRANSPORT=audit").splitlines()
    return [record for record in records if "denied" in record]
