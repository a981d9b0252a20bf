# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plan describes each change of a backup schedule, and agrees with what the module then does."""

from __future__ import annotations

import dataclasses
import json
import random
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.schedule import Schedule
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_schedule import (
    ObservedSchedule,
    compute_digests,
    describe_schedule,
    mask_variables,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.duration import DAY_SECONDS, HOUR_SECONDS
from ansible_collections.quorum.etcd.plugins.module_utils._instance.schedule_comparison import (
    DesiredSchedule,
    compare_schedule,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups.schedule_changes import forecast_schedule_changes
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.backup import (
    render_schedule_files,
    timer_environment,
    timer_options,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import NextRound, Plan, Step, Turn
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planned_changes import PlannedChange
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.tasks import list_changes, list_host_plans, plan_tasks
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._run.host_plans import with_plan
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import World
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec
from ansible_collections.quorum.etcd.tests.unit.support.expiry import prune
from ansible_collections.quorum.etcd.tests.unit.support.fake_systemd import FakeSystemd

# Each secret contains this word.
SECRET = "sesame"
RESTIC = {
    "RESTIC_REPOSITORY": "rest:https://backup:sesame1@example.com/etcd",
    "RESTIC_PASSWORD": "sesame2",
    "AWS_SECRET_ACCESS_KEY": "sesame3",
}
VARIABLES = {
    "cluster": "etcd",
    "backup_every": "1h",
    "backup_keep": "7d",
    "backup_dir": "/var/backups/etcd",
    "backup_metrics_dir": "/srv/metrics",
    "backup_restic": RESTIC,
    "auth_user": "root",
    "auth_password": "sesame4",
}


class Host:
    """A host with a schedule in a temporary directory, which stands in for the backup directory too."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.systemd = FakeSystemd(root)
        self.schedule = Schedule("etcd", str(root), self.systemd, root=str(root))
        self.has_restic = True
        self.readable_directory = str(root / "backups")

    def render(self, variables: t.Mapping[str, t.Any]) -> dict[str, str]:
        member = spec(1, **{**VARIABLES, **variables})
        environment = timer_environment(member.backup_restic, member.auth_user, member.auth_password)
        files = render_schedule_files({**timer_options(vars(member)), "environment": environment})
        return {} if member.stands_by else files

    def apply(self, **variables: t.Any) -> list[str]:
        files = self.render(variables)
        return self.schedule.write(files, check_mode=False) if files else self.schedule.remove()

    def observe(self, variables: t.Mapping[str, t.Any]) -> ObservedSchedule | None:
        files = self.render(variables)
        desired = DesiredSchedule(
            compute_digests(files), describe_schedule(files).keep, self.readable_directory, "etcd"
        )
        return compare_schedule(self.schedule, desired, "c1") if self.schedule.has_files else None

    def plan(self, *steps: Step, **variables: t.Any) -> list[PlannedChange]:
        """Return the planned changes of backups, after verifying that they have no secret and match the tasks."""
        world = World(1, random.Random(1))
        schedule = self.observe(variables)
        observed = dataclasses.replace(world.observe(world.hosts[0]), schedule=schedule, has_restic=self.has_restic)
        member = spec(1, **{**VARIABLES, **variables})
        member = dataclasses.replace(member, backup_restic=mask_variables(member.backup_restic), auth_password="***")
        cluster = Cluster("etcd", (member,), {"etcd1": observed}, (), ())
        cluster_plan = Plan("etcd", "converge", tuple(Turn((step,), "x") for step in steps))
        planned = plan_tasks(with_plan(cluster, cluster_plan), "converge")
        (host_plan,) = list_host_plans(planned, NextRound())
        changes = [change for change in list_changes(planned, ()) if change.subject in ("backups", "restic")]
        assert SECRET not in f"{changes!r} {schedule!r} {host_plan!r}"
        assert bool(changes) == bool({"schedule_backups", "install_restic"} & host_plan.tasks.keys())
        return changes


@pytest.fixture
def host(tmp_path: Path) -> Host:
    installed = Host(tmp_path)
    installed.apply()
    return installed


def codes(changes: t.Iterable[PlannedChange]) -> list[str]:
    """Return the codes of the changes, with ``!`` after the code of a change that removes protection."""
    return [change.code + ("!" if change.warning else "") for change in changes]


def with_restic(**variables: str) -> dict[str, t.Any]:
    return {"backup_restic": {name: value for name, value in {**RESTIC, **variables}.items() if value}}


@pytest.mark.parametrize(
    ("variables", "expected", "words"),
    [
        ({}, [], []),
        ({"backup_every": "60m", "backup_keep": "1w"}, [], []),
        ({"backup_every": ""}, ["backups-end!"], ["RESTIC_PASSWORD", "ETCDCTL_PASSWORD", "/etc/etcd/backup.env"]),
        ({"datacenter": "ams", "stands_by": True}, ["backups-end"], ["standby"]),
        (
            {"backup_every": None, "backup_keep": "2d", "backup_restic": {}},
            [
                "backup-interval!",
                "backup-interval",
                "backup-retention",
                "wal-archive!",
                "backup-repository!",
                "backup-credentials!",
            ],
            ["default", "backup.env.removed"],
        ),
        ({"backup_every": "30m"}, ["backup-interval"], ["30m", "1h"]),
        ({"backup_keep": "2w"}, ["backup-retention"], ["14d", "7d"]),
        ({"backup_keep": "36h"}, ["backup-retention!"], ["36h", "7d", "0 snapshots", "repository"]),
        ({"backup_log_every": "5m"}, ["wal-archive"], ["5m", "1m"]),
        ({"backup_log_every": "0"}, ["wal-archive!"], ["point-in-time"]),
        ({"backup_dir": "/srv/new"}, ["backup-directory!"], ["/srv/new", "/var/backups/etcd"]),
        ({"backup_dir": "/var/backups/etcd/"}, ["backup-directory"], []),
        ({"backup_metrics_dir": "/srv/new"}, ["backup-metrics"], ["/srv/new", "/srv/metrics"]),
        ({"backup_metrics_dir": ""}, ["backup-metrics!"], ["/srv/metrics"]),
        ({"cluster": "orders"}, ["backup-name"], ["orders"]),
        ({"backup_restic": {}}, ["backup-repository!", "backup-credentials!"], ["example.com/etcd", "RESTIC_PASSWORD"]),
        (with_restic(RESTIC_REPOSITORY="/srv/restic"), ["backup-repository!"], ["/srv/restic", "example.com/etcd"]),
        (
            with_restic(RESTIC_REPOSITORY="", RESTIC_REPOSITORY_FILE="/etc/where"),
            ["backup-repository!"],
            ["/etc/where"],
        ),
        (
            with_restic(RESTIC_REPOSITORY="rest:https://backup:sesame9@example.com/etcd"),
            ["backup-credentials"],
            ["RESTIC_REPOSITORY"],
        ),
        (with_restic(RESTIC_PASSWORD="sesame9"), ["backup-credentials!"], ["RESTIC_PASSWORD"]),
        (with_restic(AWS_SECRET_ACCESS_KEY="sesame9"), ["backup-credentials"], ["AWS_SECRET_ACCESS_KEY"]),
        (with_restic(AWS_SECRET_ACCESS_KEY=""), ["backup-credentials!"], ["AWS_SECRET_ACCESS_KEY"]),
        (with_restic(HTTPS_PROXY="http://a:sesame9@proxy"), ["backup-credentials"], ["HTTPS_PROXY"]),
        (with_restic(SSL_CERT_FILE="/etc/ca.pem"), ["backup-credentials"], ["/etc/ca.pem"]),
        ({"auth_password": "sesame9"}, ["backup-credentials"], ["ETCDCTL_PASSWORD"]),
        ({"auth_user": "admin"}, ["backup-credentials"], ["admin", "root"]),
        ({"auth_user": ""}, ["backup-credentials!"], ["ETCDCTL_PASSWORD"]),
    ],
)
def test_the_plan_announces_what_the_module_does(
    host: Host, variables: dict[str, t.Any], expected: list[str], words: list[str]
) -> None:
    changes = host.plan(**variables)
    assert codes(changes) == expected
    assert [word for word in words if word not in repr(changes)] == []
    assert bool(host.apply(**variables)) == bool(expected)
    assert host.plan(**variables) == []
    assert bool(host.plan()) == bool(expected), "the way back is announced too"


def test_a_new_schedule_is_described_with_the_installation_of_restic(tmp_path: Path) -> None:
    host = Host(tmp_path)
    host.has_restic = False
    installation, start = host.plan()
    assert codes([installation, start]) == ["restic-install", "backups-start"]
    assert all(word in start.description for word in ("1h", "7d", "/var/backups/etcd", "example.com/etcd", "1m"))
    host.apply()
    assert codes(host.plan()) == ["restic-install"], "restic is missing although the schedule is current"


@pytest.mark.parametrize("restic", [{}, RESTIC], ids=["site", "restore from a repository"])
def test_the_default_schedule_has_neither_a_wal_archive_nor_a_repository(
    tmp_path: Path, restic: dict[str, str]
) -> None:
    host, variables = Host(tmp_path), {"backup_every": None, "backup_restic": restic}
    host.has_restic = False
    assert codes(host.plan(**variables)) == ["backups-start"]
    host.apply(**variables)
    installed = host.schedule.describe()
    assert (installed.default, installed.every, installed.keep, installed.log_every) == (
        True,
        DAY_SECONDS,
        7 * DAY_SECONDS,
        0,
    )
    assert sorted(installed.variables) == ["ETCDCTL_PASSWORD", "ETCDCTL_USER"]
    assert host.plan(**variables) == []
    assert codes(host.plan(backup_every="")) == ["backups-end!"]


@pytest.mark.parametrize("user", ["root", ""])
@pytest.mark.parametrize("every", [None, "1h"])
def test_a_new_schedule_says_whether_it_stores_the_password(tmp_path: Path, every: str | None, user: str) -> None:
    (start,) = Host(tmp_path).plan(backup_every=every, auth_user=user)
    assert ("backup.env" in start.description) == bool(user)


def test_a_shorter_retention_counts_the_snapshots_that_it_deletes(host: Host) -> None:
    directory, now = host.root / "backups", time.time()
    directory.mkdir()
    snapshots = [
        Snapshot(str(directory / f"{name}-{age}.db"), name, cluster_id, "n1", "3.6.16", 7, now - age * HOUR_SECONDS, 1)
        for name, cluster_id in (("etcd", "c1"), ("other", "c2"))
        for age in (1, 13, 25, 37, 49)
    ]
    for snapshot in snapshots:
        Path(snapshot.path).write_bytes(b"x")
        Path(f"{snapshot.path}.json").write_text(json.dumps(dataclasses.asdict(snapshot)))
    (change,) = host.plan(backup_keep="1d")
    assert " 3 snapshots" in change.warning
    assert len(prune(str(directory), snapshots[0], DAY_SECONDS, now)) == 3
    host.readable_directory = ""
    (change,) = host.plan(backup_keep="1d")
    assert "unknown" in change.warning


def test_the_files_of_the_first_release_with_backups_are_understood(host: Host) -> None:
    """That release had no WAL archive, and fewer settings."""
    config = {"cluster": "etcd", "directory": "/var/backups/etcd", "metrics": "/srv/metrics"}
    files = {**host.render({"backup_log_every": "0"}), "config": json.dumps({**config, "every": 3600, "keep": 604800})}
    host.schedule.write(files, check_mode=False)
    (host.root / "backup.py").touch()
    assert codes(host.plan()) == ["wal-archive", "backup-units"]


@pytest.mark.parametrize("config", ["", "[1]", '{"every": "soon", "keep": null}'])
def test_a_damaged_configuration_is_written_again(host: Host, config: str) -> None:
    (host.root / "backup.json").write_text(config)
    assert codes(host.plan()) == ["backups-start"]
    assert codes(host.plan(backup_every="")) == ["backups-end!"]


def test_stopped_and_edited_units_are_repaired(host: Host) -> None:
    host.systemd.stopped = {"etcd-backup.timer"}
    assert codes(host.plan()) == ["backup-units"]
    host.apply()
    with (host.root / "etc/systemd/system/etcd-backup.service").open("a") as unit:
        unit.write("Nice=0\n")
    assert codes(host.plan()) == ["backup-units"]


@pytest.mark.parametrize("mode", [0o644, 0o640])
def test_secrets_that_others_can_read_are_protected(host: Host, mode: int) -> None:
    (secrets,) = host.root.rglob("backup.env")
    secrets.chmod(mode)
    assert codes(host.plan()) == ["backup-units"]
    host.apply()
    assert secrets.stat().st_mode & 0o777 == 0o600
    assert not codes(host.plan())


def test_a_backup_directory_that_others_can_write_is_announced(host: Host) -> None:
    (host.root / "backups").mkdir()
    (host.root / "backups").chmod(0o777)
    assert codes(host.plan()) == ["backup-directory"]


def test_secrets_that_an_interrupted_removal_has_left_are_removed(host: Host) -> None:
    (host.root / "etc/systemd/system/etcd-backup.timer").unlink()
    assert codes(host.plan(backup_every="")) == ["backups-end!"]
    (host.root / "backup.env").write_text("TOKEN=of another tool\n")
    assert host.plan(backup_every="") == []


def test_a_replaced_member_gets_its_schedule_back(host: Host) -> None:
    """Decommissioning the previous server removes the schedule."""
    removal = Step("etcd1", "remove", "x", decommission=True)
    assert codes(host.plan(removal, Step("etcd1", "join", "x"))) == ["backup-units"]


def test_a_restore_announces_what_its_next_round_does_to_the_schedule(host: Host) -> None:
    """Check mode never reaches that round."""
    world = World(1, random.Random(1))
    observed = dataclasses.replace(world.observe(world.hosts[0]), schedule=host.schedule.describe())
    cluster = Cluster("etcd", (spec(1, backup_every=""),), {"etcd1": observed}, (), (), operation="restore")
    plan = Plan("etcd", "restore", (Turn((Step("etcd1", "start", "x"),), "x"),))
    planned = plan_tasks(with_plan(cluster, plan, has_remaining_steps=True), "restore")
    assert "backups-end!" in codes(list_changes(planned, ()))
    assert not planned.tasks["schedule_backups"]


def test_a_restore_announces_no_schedule_for_a_proxy_that_stays_unchanged() -> None:
    world = World(1, random.Random(1))
    observed = {"etcd1": world.observe(world.hosts[0])}
    cluster = Cluster("etcd", (spec(1, backup_every="1h"),), observed, (), (), operation="restore")
    plan = Plan("etcd", "restore", proxies=("etcd1",))
    assert not list(forecast_schedule_changes(with_plan(cluster, plan, has_remaining_steps=True)))


def test_a_removed_member_gets_no_schedule(tmp_path: Path) -> None:
    host = Host(tmp_path)
    host.has_restic = False
    assert host.plan(Step("etcd1", "remove", "x", decommission=True)) == []
    assert host.plan(remove=("etcd1",)) == []


@pytest.mark.parametrize(
    ("location", "shown"),
    [
        ("/srv/a@b,c=d", "/srv/a@b,c=d"),
        ("s3:https://s3.example.com/etcd", "s3:https://s3.example.com/etcd"),
        ("sftp:backup@example.com:/srv", "sftp:backup@example.com:/srv"),
        ("rclone:remote:etcd", "rclone:remote:etcd"),
        ("sftp://backup:sesame@example.com//srv", "sftp://********@example.com//srv"),
        ("rest:https://sesame@example.com/", "rest:https://********@example.com/"),
        ("rest:https://a:s/e?s#a@me@example.com/", "rest:https://********@example.com/"),
        ("s3:key:sesame@example.com/etcd", "s3:********@example.com/etcd"),
        ("rest:https://example.com/?token=sesame", "rest:https://example.com/?********"),
        ("rclone::s3,secret_access_key=sesame:etcd", "rclone::s3,********"),
        ("rclone::ftp,pass=a@sesame:etcd", "rclone:********"),
    ],
)
def test_credentials_in_the_location_of_a_repository_are_masked(location: str, shown: str) -> None:
    masked = mask_variables({"RESTIC_REPOSITORY": location})
    assert masked == {"RESTIC_REPOSITORY": shown}
    assert mask_variables(masked) == masked, "the plan masks the desired location twice"
