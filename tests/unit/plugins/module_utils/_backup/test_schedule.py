# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The backup timer and the WAL archiver are installed, updated and removed."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import os
import stat
import sys
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.repository_check import find_repository_problem
from ansible_collections.quorum.etcd.plugins.module_utils._backup.schedule import Schedule, write_snapshot_metrics
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.metrics import write_gauges, write_metrics
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_schedule import (
    HOST_TOOL,
    STOPPED,
    compute_digests,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused, ServiceError
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.envfile import parse
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.host_tool.installer import (
    DEFAULT_PYTHON,
    VERSION,
    stable_interpreter_path,
)
from ansible_collections.quorum.etcd.plugins.module_utils._machine import locks
from ansible_collections.quorum.etcd.tests.unit.support.fake_systemd import FakeSystemd, Killed
from ansible_collections.quorum.etcd.tests.unit.support.host_tool import host_tool
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

UNIT = "# Managed by quorum.etcd\n"
FILES = {"config": "c", "environment": "e", "service": UNIT, "timer": UNIT}


def is_running_current_tool(schedule: Schedule) -> bool:
    return {STOPPED, HOST_TOOL}.isdisjoint(schedule.compare(compute_digests(FILES)))


@pytest.fixture(autouse=True)
def private_locks(tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep the locks for the installation of the host tool out of the machine's ``/run``."""
    monkeypatch.setattr(locks, "LOCK_DIRECTORY", str(tmp_path_factory.getbasetemp() / "locks"))


@pytest.mark.parametrize("at", [1, 2, 3])
@pytest.mark.parametrize("former", [False, True])
def test_scheduling_that_was_killed_is_completed_by_the_next_run(tmp_path: Path, at: int, former: bool) -> None:
    systemd = FakeSystemd(tmp_path)
    (tmp_path / "etcd").mkdir()
    schedule = Schedule("etcd", str(tmp_path / "etcd"), systemd, root=str(tmp_path))
    if former:
        schedule.write({**FILES, "timer": f"{UNIT}former"}, check_mode=False)
    systemd.verbs.clear()
    systemd.kill_at = at
    with pytest.raises(Killed):
        schedule.write(FILES, check_mode=False)
    assert not is_running_current_tool(schedule), "the run plans to schedule it again"
    systemd.kill_at = 0
    systemd.verbs.clear()
    assert schedule.write(FILES, check_mode=False)
    assert systemd.verbs == ["daemon-reload", "restart", "enable"]
    assert schedule.write(FILES, check_mode=False) == []


def test_timers_of_released_versions_are_replaced_while_they_run(tmp_path: Path) -> None:
    """Until the new units are started, the previous units find their scripts, also if the run is killed in between."""
    systemd, config_dir = FakeSystemd(tmp_path), tmp_path / "etcd"
    config_dir.mkdir()
    former = [config_dir / name for name in ("backup.py", "backup_files.py", "log_archive.py")]
    schedule = Schedule("etcd", str(config_dir), systemd, root=str(tmp_path), tool=host_tool(tmp_path / "releases"))
    archived = {**FILES, "log_service": UNIT}
    for kill_at in (1, 2, 3, 0):
        for path in former:
            path.touch()
        assert not is_running_current_tool(schedule)
        systemd.verbs.clear()
        systemd.kill_at = kill_at
        if kill_at:
            with pytest.raises(Killed):
                schedule.write(archived, check_mode=False)
            assert all(path.exists() for path in former), systemd.verbs
        else:
            assert schedule.write(archived, check_mode=False)
    assert sorted(os.listdir(config_dir)) == ["backup.env", "backup.json", "backup.pyz", "backup.sum", "python"]
    assert is_running_current_tool(schedule)
    assert schedule.write(archived, check_mode=False) == []
    schedule.remove()
    assert os.listdir(config_dir) == []


def test_the_units_restart_with_another_host_tool(tmp_path: Path) -> None:
    """The module server may have installed the tool earlier in the same run."""
    systemd = FakeSystemd(tmp_path)
    former, present = (host_tool(tmp_path / "releases", change=change) for change in ("former", ""))
    Schedule("etcd", str(tmp_path), systemd, root=str(tmp_path), tool=former).write(FILES, check_mode=False)
    schedule = Schedule("etcd", str(tmp_path), systemd, root=str(tmp_path), tool=present)
    assert not is_running_current_tool(schedule)
    present.install("etcd")
    assert not is_running_current_tool(schedule)
    assert schedule.write(FILES, check_mode=True)
    assert schedule.write(FILES, check_mode=False)
    assert is_running_current_tool(schedule)
    assert (tmp_path / "backup.pyz").samefile(present.path)


def test_an_older_collection_leaves_the_units_of_a_newer_tool_alone(tmp_path: Path) -> None:
    systemd = FakeSystemd(tmp_path)
    newer, present = (host_tool(tmp_path / "releases", version) for version in (VERSION + 1, VERSION))
    Schedule("etcd", str(tmp_path), systemd, root=str(tmp_path), tool=newer).write(FILES, check_mode=False)
    schedule = Schedule("etcd", str(tmp_path), systemd, root=str(tmp_path), tool=present)
    assert is_running_current_tool(schedule)
    assert schedule.write(FILES, check_mode=False) == []


def test_a_wrong_password_of_the_repository_is_seen_with_the_variables(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Only new variables are tested, so that a run without changes opens no repository."""
    (tmp_path / "restic").write_text("#!/bin/sh\necho Fatal: wrong password for $RESTIC_REPOSITORY >&2; exit 12\n")
    (tmp_path / "restic").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:/usr/bin:/bin")
    config = BackupConfig("etcd", "etcd", str(tmp_path), str(tmp_path), str(tmp_path))
    files = {**FILES, "config": config.render(), "environment": 'RESTIC_REPOSITORY="/srv/etcd"\n'}
    schedule = Schedule("etcd", str(tmp_path), FakeSystemd(tmp_path), root=str(tmp_path))
    for check_mode in (True, False):
        assert "wrong password for /srv/etcd" in find_repository_problem(schedule, files, check_mode=check_mode)
    schedule.write(files, check_mode=False)
    assert find_repository_problem(schedule, files, check_mode=False) == ""


def test_a_dry_run_without_a_repository_copies_nothing_from_the_image(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    (tmp_path / "container.env").write_text("QUORUM_IMAGE_ID=sha256:1\n")
    config = BackupConfig("etcd", "etcd", str(tmp_path), str(tmp_path), str(tmp_path))
    files = {**FILES, "config": config.render(), "environment": 'ETCDCTL_USER="root"\n'}
    schedule = Schedule("etcd", str(tmp_path), FakeSystemd(tmp_path), root=str(tmp_path))
    before = sorted(tmp_path.iterdir())
    assert find_repository_problem(schedule, files, check_mode=True) == ""
    assert sorted(tmp_path.iterdir()) == before


def test_the_timer_runs_the_interpreter_of_the_modules(tmp_path: Path) -> None:
    """The host's python3 may be too old. An interpreter that an upgrade of the host has removed is replaced."""
    schedule = Schedule("etcd", str(tmp_path), FakeSystemd(tmp_path), root=str(tmp_path))
    schedule.write(FILES, check_mode=False)
    python = tmp_path / "python"
    assert python.samefile(sys.executable)
    python.unlink()
    python.symlink_to("/usr/bin/python3.1")
    assert not is_running_current_tool(schedule)
    assert schedule.write(FILES, check_mode=False)
    assert python.samefile(sys.executable)
    assert is_running_current_tool(schedule)


def test_the_timer_has_the_name_of_python_that_an_upgrade_keeps(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Ansible finds /usr/bin/python3.11 first, which the distribution's next release removes."""
    default, version = tmp_path / "python3", tmp_path / "python3.11"
    version.symlink_to(sys.executable)
    monkeypatch.setattr("sys.executable", str(version))
    schedule = Schedule("etcd", str(tmp_path), FakeSystemd(tmp_path), root=str(tmp_path))
    schedule.write(FILES, check_mode=False)  # as long as the default is another version
    assert is_running_current_tool(schedule)
    default.symlink_to(version)
    monkeypatch.setattr(f"{stable_interpreter_path.__module__}.DEFAULT_PYTHON", str(default))
    assert not is_running_current_tool(schedule), "the next run schedules it again"
    assert schedule.write(FILES, check_mode=False)
    assert os.readlink(tmp_path / "python") == str(default)
    assert is_running_current_tool(schedule)


def test_a_virtual_environment_keeps_its_python(tmp_path: Path) -> None:
    """The virtual environment may have the library for gRPC."""
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/python").symlink_to(DEFAULT_PYTHON)
    assert stable_interpreter_path(str(tmp_path / "bin/python")) == DEFAULT_PYTHON
    (tmp_path / "pyvenv.cfg").touch()
    assert stable_interpreter_path(str(tmp_path / "bin/python")) == str(tmp_path / "bin/python")


def test_the_metrics_are_removed_with_the_schedule(tmp_path: Path) -> None:
    """The metrics would say forever that the last backup is old."""
    schedule = Schedule("etcd", str(tmp_path), FakeSystemd(tmp_path), root=str(tmp_path))
    config = BackupConfig(cluster="a", metrics_dir=str(tmp_path), every_seconds=60)
    schedule.write({**FILES, "config": dataclasses.replace(config, service="etcd").render()}, check_mode=False)
    for service in ("etcd", "other"):
        write_metrics(dataclasses.replace(config, service=service), Snapshot("", "a", "", "n1", "", 7, 5, 3))
    assert schedule.remove()
    assert [path.name for path in tmp_path.glob("*.prom")] == ["etcd_backup_other.prom"]
    assert not (tmp_path / "python").is_symlink()


def test_a_renamed_cluster_has_no_metrics_under_its_former_name(tmp_path: Path) -> None:
    schedule = Schedule("etcd", str(tmp_path), FakeSystemd(tmp_path), root=str(tmp_path))
    for name, keep, files in (("a", 1, 0), ("a", 2, 1), ("b", 2, 0)):
        config = BackupConfig(cluster=name, metrics_dir=str(tmp_path), keep_seconds=keep, every_seconds=60)
        schedule.write({**FILES, "config": config.render()}, check_mode=False)
        assert len(list(tmp_path.glob("*.prom"))) == files
        write_metrics(config, Snapshot("", name, "", "n1", "", 7, 5, 3))


def test_snapshots_that_the_timer_has_not_taken_are_in_its_metrics(tmp_path: Path) -> None:
    """Otherwise the alert for old backups would fire until the timer succeeds."""
    snapshot, metrics = Snapshot("", "a", "", "n1", "", 7, 500, 3), tmp_path / "etcd_backup_etcd.prom"
    write_snapshot_metrics(snapshot, str(tmp_path))
    config = BackupConfig(cluster="a", service="etcd", metrics_dir=str(tmp_path), every_seconds=60)
    schedule = Schedule("etcd", str(tmp_path), FakeSystemd(tmp_path), root=str(tmp_path))
    schedule.write({**FILES, "config": config.render()}, check_mode=False)
    write_snapshot_metrics(dataclasses.replace(snapshot, cluster="b"), str(tmp_path))
    assert not list(tmp_path.glob("*.prom"))
    write_snapshot_metrics(snapshot, str(tmp_path))
    text = metrics.read_text()
    assert 'etcd_backup_last_success_timestamp_seconds{cluster="a",service="etcd"} 500\n' in text
    assert 'etcd_backup_interval_seconds{cluster="a",service="etcd"} 60\n' in text


def test_a_timer_of_another_tool_stays(tmp_path: Path) -> None:
    """Many tools call their timer etcd-backup, too."""
    systemd = FakeSystemd(tmp_path)
    units = tmp_path / "etc/systemd/system"
    for kind in ("service", "timer"):
        (units / f"etcd-backup.{kind}").write_text("theirs")
    schedule = Schedule("etcd", str(tmp_path / "etcd"), systemd, root=str(tmp_path))
    assert not schedule.exists
    assert schedule.remove() == []
    for check_mode in (True, False):
        with pytest.raises(Refused, match=r"/etcd-backup\.timer"):
            schedule.write(FILES, check_mode=check_mode)
    assert [path.read_text() for path in units.glob("etcd-backup.*")] == ["theirs"] * 2
    assert systemd.verbs == []

    def move(path: Path) -> None:
        for kind in ("service", "timer"):
            (units / f"etcd-backup.{kind}").rename(path / f"their-backup.{kind}")
        schedule.write(FILES, check_mode=False)

    def rename_theirs() -> None:
        move(units)
        for kind in ("service", "timer"):
            (units / f"etcd-backup.{kind}").write_text("theirs")

    (tmp_path / "etcd").mkdir()
    tried(
        lambda: schedule.write(FILES, check_mode=False),
        rename_theirs,
        lambda: move(tmp_path),
    )


def test_a_timer_that_another_tool_has_replaced_is_not_removed(tmp_path: Path) -> None:
    systemd = FakeSystemd(tmp_path)
    (tmp_path / "etcd").mkdir()
    schedule = Schedule("etcd", str(tmp_path / "etcd"), systemd, root=str(tmp_path))
    schedule.write(FILES, check_mode=False)
    timer = tmp_path / "etc/systemd/system/etcd-backup.timer"
    timer.write_text("theirs")
    systemd.verbs.clear()
    with pytest.raises(Refused, match=r"/etcd-backup\.timer\."):
        schedule.write({**FILES, "config": "d"}, check_mode=False)
    assert schedule.remove()
    assert (timer.read_text(), systemd.verbs) == ("theirs", ["stop", "reset-failed", "daemon-reload"])
    assert "stop etcd-backup.service" in systemd.commands
    assert list((tmp_path / "etcd").iterdir()) == []
    assert schedule.remove() == []


def test_a_killed_removal_is_completed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    schedule = Schedule("etcd", str(tmp_path / "etcd"), FakeSystemd(tmp_path), root=str(tmp_path))
    (tmp_path / "etcd").mkdir()
    for removed_files in range(len(FILES) + 1):  # and the link to Python
        schedule.write(FILES, check_mode=False)
        with monkeypatch.context() as patch:
            steps = iter([os.unlink] * removed_files)
            patch.setattr(os, "unlink", lambda path, steps=steps: next(steps)(path))
            with pytest.raises(StopIteration):
                schedule.remove()
        assert schedule.remove()
        assert [path for path in tmp_path.rglob("*") if not path.is_dir()] == []


def test_the_archiver_is_removed_when_it_is_no_longer_desired(tmp_path: Path) -> None:
    systemd = FakeSystemd(tmp_path)
    schedule = Schedule("etcd", str(tmp_path), systemd, root=str(tmp_path))
    config = json.dumps({"cluster": "a", "metrics": str(tmp_path)})
    archived = {**FILES, "config": config, "log_service": UNIT}
    assert schedule.write(archived, check_mode=False)
    assert schedule.write(archived, check_mode=False) == []
    write_gauges(BackupConfig(cluster="a", metrics_dir=str(tmp_path)), "log_archive", {"interval_seconds": 60})
    assert schedule.write({**FILES, "config": config}, check_mode=False)
    assert schedule.write({**FILES, "config": config}, check_mode=False) == []
    assert schedule.compare(compute_digests(archived))
    assert not [path.name for path in tmp_path.rglob("*log*")]


def test_a_unit_that_systemd_does_not_start_is_an_error(tmp_path: Path) -> None:
    systemd, broken = FakeSystemd(tmp_path), ["etcd-backup-log.service"]

    def run(args: list[str], **_more: t.Any) -> tuple[int, str, str]:
        return (1, "", "its start failed") if args[-1] in broken else systemd(args)

    def mend() -> None:
        broken.clear()
        schedule.write(files, check_mode=False)

    schedule = Schedule("etcd", str(tmp_path), run, root=str(tmp_path))
    files = {**FILES, "log_service": UNIT}
    tried(
        lambda: schedule.write(files, check_mode=False),
        mend,
        mentions=["systemctl status 'etcd-backup*'"],
    )


@pytest.mark.parametrize("unit", ["etcd-backup.timer", "etcd-backup-log.service"])
def test_a_stopped_unit_is_started_again(tmp_path: Path, unit: str) -> None:
    systemd = FakeSystemd(tmp_path)
    schedule = Schedule("etcd", str(tmp_path), systemd, root=str(tmp_path))
    files = {**FILES, "log_service": UNIT}
    schedule.write(files, check_mode=False)
    systemd.stopped = {unit}
    assert not is_running_current_tool(schedule), "the run plans to schedule it again"
    assert schedule.write(files, check_mode=False)
    assert not systemd.stopped
    assert is_running_current_tool(schedule)


def test_units_that_are_ordered_after_a_pending_job_are_not_awaited(tmp_path: Path) -> None:
    systemd = FakeSystemd(tmp_path)
    systemd.awaited = ["time-sync.target"]
    (tmp_path / "etcd").mkdir()
    schedule = Schedule("etcd", str(tmp_path / "etcd"), systemd, root=str(tmp_path))
    schedule.write({**FILES, "log_service": UNIT}, check_mode=False)
    assert systemd.verbs.count("restart") == 2
    schedule.flush_wal_archive()
    assert systemd.verbs[-2:] == ["stop", "start"]


ARCHIVED = {**FILES, "log_service": UNIT}


@pytest.fixture
def systemd(tmp_path: Path) -> FakeSystemd:
    return FakeSystemd(tmp_path)


@pytest.fixture
def installed(tmp_path: Path, systemd: FakeSystemd) -> Schedule:
    """Return an installed schedule with an archiver, which writes its metrics to ``tmp_path``."""
    schedule = Schedule("etcd", str(tmp_path), systemd, root=str(tmp_path))
    schedule.write({**ARCHIVED, "config": json.dumps({"cluster": "a", "metrics": str(tmp_path)})}, check_mode=False)
    systemd.verbs.clear()
    return schedule


def test_a_removal_disables_both_units_except_in_check_mode(
    installed: Schedule, systemd: FakeSystemd, tmp_path: Path
) -> None:
    assert installed.remove(check_mode=True)
    assert (installed.exists, systemd.verbs) == (True, [])
    installed.remove()
    assert not list(tmp_path.glob("etc/systemd/system/*.wants/*"))


def test_a_removal_ends_a_running_snapshot_before_it_clears_failures(installed: Schedule, systemd: FakeSystemd) -> None:
    installed.remove()
    units = "etcd-backup.service etcd-backup.timer etcd-backup-log.service"
    assert systemd.commands[-3:] == [f"stop {units}", f"reset-failed {units}", "daemon-reload"]


def test_a_schedule_that_systemd_has_not_loaded_gets_a_reload_even_if_its_files_are_unchanged(
    tmp_path: Path, systemd: FakeSystemd
) -> None:
    for name, state in (("etcd-backup.service", "error"), ("etcd-backup.timer", "loaded")):
        path = str(tmp_path / "etc/systemd/system" / name)
        systemd.units[name] = {"FragmentPath": path, "LoadState": state, "NeedDaemonReload": "no"}
    schedule = Schedule("etcd", str(tmp_path), systemd, root=str(tmp_path))
    schedule.write(FILES, check_mode=False)
    assert systemd.verbs == ["daemon-reload", "reset-failed", "restart", "enable"]
    systemd.verbs.clear()
    systemd.stopped.add("etcd-backup.timer")
    schedule.write(FILES, check_mode=False)
    assert systemd.verbs == ["daemon-reload", "restart", "enable"], "a failure of its own snapshot stays visible"


def test_a_timer_without_its_configuration_is_no_schedule(installed: Schedule) -> None:
    os.unlink(os.path.join(installed.config_dir, "backup.json"))
    assert not installed.exists


def test_check_mode_changes_nothing(installed: Schedule, systemd: FakeSystemd) -> None:
    before = installed.read_diff_text()
    assert installed.write(FILES, check_mode=True)
    assert (installed.read_diff_text(), systemd.verbs) == (before, [])


def test_only_root_can_read_the_secrets_and_no_diff_shows_them(installed: Schedule, tmp_path: Path) -> None:
    installed.write({**FILES, "environment": "RESTIC_PASSWORD=sesame"}, check_mode=False)
    assert [stat.S_IMODE((tmp_path / name).stat().st_mode) for name in ("backup.env", "backup.json")] == [0o600, 0o644]
    assert installed.read_diff_text() == f"{UNIT}c"


def test_an_archiver_that_was_disabled_is_enabled_again(installed: Schedule, tmp_path: Path) -> None:
    (tmp_path / "etc/systemd/system/multi-user.target.wants/etcd-backup-log.service").unlink()
    assert not is_running_current_tool(installed)


@pytest.mark.parametrize(("output", "is_running"), [("active\nactivating\n", True), ("", False)])
def test_an_archiver_that_systemd_restarts_counts_as_running(
    installed: Schedule, tmp_path: Path, output: str, is_running: bool
) -> None:
    schedule = Schedule("etcd", str(tmp_path), mock.Mock(return_value=(0, output, "")), root=str(tmp_path))
    assert is_running_current_tool(schedule) == is_running


@pytest.mark.parametrize(("code", "has_failed"), [(0, True), (1, False)])
def test_systemd_knows_whether_the_last_snapshot_has_failed(code: int, has_failed: bool) -> None:
    assert Schedule("etcd", "/nowhere", mock.Mock(return_value=(code, "", ""))).has_failed() == has_failed


@pytest.mark.parametrize("answer", [(1, "", "bad-unit"), (1, "bad-unit", "")], ids=["stderr", "stdout"])
def test_a_failure_of_systemctl_has_its_reason(
    installed: Schedule, tmp_path: Path, answer: tuple[int, str, str]
) -> None:
    with pytest.raises(ServiceError, match="bad-unit"):
        Schedule("etcd", str(tmp_path), mock.Mock(return_value=answer), root=str(tmp_path)).remove()


def test_only_an_installed_archiver_is_flushed(installed: Schedule, systemd: FakeSystemd) -> None:
    installed.flush_wal_archive()
    assert systemd.verbs == ["try-restart"]
    installed.write(FILES, check_mode=False)
    systemd.verbs.clear()
    installed.flush_wal_archive()
    assert systemd.verbs == []


@pytest.mark.parametrize("check_mode", [True, False])
def test_a_backup_directory_that_others_can_write_is_secured(
    installed: Schedule, tmp_path: Path, check_mode: bool
) -> None:
    backups = tmp_path / "backups"
    files = {**FILES, "config": json.dumps({"directory": str(backups)})}
    installed.write(files, check_mode=False)
    backups.mkdir()
    assert installed.write(files, check_mode=check_mode) == []
    backups.chmod(0o777)
    (action,) = installed.write(files, check_mode=check_mode)
    assert (str(backups) in action, bool(backups.stat().st_mode & stat.S_IWOTH)) == (True, check_mode)


@pytest.mark.parametrize(("check_mode", "mode"), [(True, 0o644), (False, 0o600)])
def test_the_mode_of_the_secrets_is_corrected_without_a_restart(
    installed: Schedule, tmp_path: Path, check_mode: bool, mode: int
) -> None:
    installed.write(FILES, check_mode=False)
    secrets = tmp_path / "backup.env"
    secrets.chmod(0o644)
    (action,) = installed.write(FILES, check_mode=check_mode)
    assert str(secrets) in action
    assert stat.S_IMODE(secrets.stat().st_mode) == mode


@pytest.mark.skipif(os.geteuid() != 0, reason="only root has privileges to protect")
@pytest.mark.parametrize("name", ["backup.json", "python", "etc/systemd/system/etcd-backup.service"])
def test_a_file_of_another_user_is_written_again(installed: Schedule, tmp_path: Path, name: str) -> None:
    installed.write(FILES, check_mode=False)
    os.lchown(tmp_path / name, 65534, 0)
    assert installed.write(FILES, check_mode=False)
    assert (tmp_path / name).lstat().st_uid == 0
    assert not installed.write(FILES, check_mode=False)


@pytest.mark.parametrize("damage", ["missing link", "other target", "killed before the rename", "writable directory"])
def test_the_link_to_the_host_tool_is_repaired(tmp_path: Path, systemd: FakeSystemd, damage: str) -> None:
    config_dir = tmp_path / "etcd"
    config_dir.mkdir()
    tool, link = host_tool(tmp_path / "releases"), config_dir / "backup.pyz"
    schedule = Schedule("etcd", str(config_dir), systemd, root=str(tmp_path), tool=tool)
    schedule.write(FILES, check_mode=False)
    if damage == "writable directory":
        config_dir.chmod(0o777)
    else:
        link.rename(config_dir / (".backup.pyz.new" if damage == "killed before the rename" else "moved"))
    if damage == "other target":
        link.symlink_to("moved")
    assert not is_running_current_tool(schedule)
    schedule.write(FILES, check_mode=False)
    assert is_running_current_tool(schedule)
    assert os.readlink(link) == tool.path


def test_no_repository_is_tested_for_a_schedule_that_is_removed(installed: Schedule) -> None:
    assert find_repository_problem(installed, {}, check_mode=False) == ""


@pytest.mark.parametrize(
    ("location", "archiver", "starts"),
    [("/new", {}, True), ("/old", {}, False), ("/new", {"log_service": UNIT}, False)],
)
def test_a_new_repository_gets_a_snapshot_without_an_archiver(
    tmp_path: Path, systemd: FakeSystemd, location: str, archiver: dict[str, str], starts: bool
) -> None:
    schedule = Schedule("etcd", str(tmp_path), systemd, root=str(tmp_path))
    schedule.write({**FILES, "environment": "RESTIC_REPOSITORY=/old\n"}, check_mode=False)
    environment = f"RESTIC_REPOSITORY={location}\nRESTIC_PASSWORD=other\n"
    schedule.write({**FILES, **archiver, "environment": environment}, check_mode=False)
    assert systemd.verbs.count("start") == starts


DEFAULT = {**FILES, "first_timer": UNIT, "config": BackupConfig("etcd", is_default=True).render()}
WITH_REPOSITORY = {
    **FILES,
    "environment": f'{UNIT}RESTIC_REPOSITORY="/srv"\nRESTIC_PASSWORD="a $b"\nETCDCTL_PASSWORD="c"\n',
}


@pytest.mark.parametrize("kill_at", [0, 1, 2])
def test_a_new_default_schedule_arms_the_first_timer(tmp_path: Path, systemd: FakeSystemd, kill_at: int) -> None:
    schedule, due = Schedule("etcd", str(tmp_path), systemd, root=str(tmp_path)), tmp_path / "backup.due"
    systemd.kill_at = kill_at
    with contextlib.suppress(Killed):
        schedule.write(DEFAULT, check_mode=False)
    systemd.kill_at = 0
    schedule.write(DEFAULT, check_mode=False)
    assert due.exists()
    assert "start" not in systemd.verbs
    assert schedule.compare(compute_digests(DEFAULT)) == ()

    assert schedule.write({**DEFAULT, "environment": "new login"}, check_mode=False)
    assert due.exists(), "the snapshot has not been taken yet"
    due.unlink()
    assert schedule.write(DEFAULT, check_mode=False)
    assert not due.exists()


def test_the_default_schedule_takes_a_snapshot_in_a_new_directory(tmp_path: Path, systemd: FakeSystemd) -> None:
    """Restores do not find the snapshots in the previous directory, and the next turn may be a day away."""
    schedule = Schedule("etcd", str(tmp_path), systemd, root=str(tmp_path))
    schedule.write(DEFAULT, check_mode=False)
    (tmp_path / "backup.due").unlink()
    moved = BackupConfig("etcd", directory=str(tmp_path / "backups"), is_default=True)
    schedule.write({**DEFAULT, "config": moved.render()}, check_mode=False)
    assert (tmp_path / "backup.due").exists()


@pytest.mark.parametrize("files", [{}, FILES], ids=["ended", "explicit"])
def test_the_first_timer_ends_with_the_default_schedule(
    tmp_path: Path, systemd: FakeSystemd, files: dict[str, str]
) -> None:
    schedule = Schedule("etcd", str(tmp_path), systemd, root=str(tmp_path))
    schedule.write(DEFAULT, check_mode=False)
    assert schedule.write(files, check_mode=False) if files else schedule.remove()
    assert not [*tmp_path.glob("backup.due"), *tmp_path.rglob("etcd-backup-first.timer")]
    assert ("stop etcd-backup-first.timer" if files else "disable --now etcd-backup.timer") in systemd.commands


@pytest.mark.parametrize(
    ("changed", "is_stale", "reloads"),
    [({"config": "new"}, False, False), ({"config": "new"}, True, True), ({"timer": f"{UNIT}new"}, False, True)],
)
def test_systemd_is_reloaded_only_for_units_that_it_has_loaded_before(
    tmp_path: Path, changed: dict[str, str], is_stale: bool, reloads: bool
) -> None:
    units = {
        name: {
            "FragmentPath": str(tmp_path / "etc/systemd/system" / name),
            "LoadState": "loaded",
            "NeedDaemonReload": "no",
        }
        for name in ("etcd-backup.service", "etcd-backup.timer")
    }
    systemd = FakeSystemd(tmp_path, units=units)
    schedule = Schedule("etcd", str(tmp_path), systemd, root=str(tmp_path))
    schedule.write(FILES, check_mode=False)
    assert systemd.verbs == ["restart", "enable"]
    units["etcd-backup.service"]["NeedDaemonReload"] = "yes" if is_stale else "no"
    schedule.write({**FILES, **changed}, check_mode=False)
    assert ("daemon-reload" in systemd.verbs) == reloads


@pytest.mark.parametrize("files", [{}, DEFAULT, FILES], ids=["ended", "default", "no repository"])
def test_the_password_of_a_dropped_repository_is_kept(
    tmp_path: Path, systemd: FakeSystemd, files: dict[str, str]
) -> None:
    schedule = Schedule("etcd", str(tmp_path), systemd, root=str(tmp_path))
    schedule.write(WITH_REPOSITORY, check_mode=False)
    schedule.write({**WITH_REPOSITORY, "config": "other"}, check_mode=False)
    assert schedule.set_repository_aside(files, check_mode=True)
    assert not list(tmp_path.glob("backup.env.*"))
    if files:
        schedule.write(files, check_mode=False)
    else:
        for _interrupted_run in range(2):
            schedule.set_repository_aside(files, check_mode=False)
        schedule.remove()
    (kept,) = tmp_path.glob("backup.env.removed-*")
    assert parse(kept.read_text()) == {"RESTIC_REPOSITORY": "/srv", "RESTIC_PASSWORD": "a $b"}
    assert stat.S_IMODE(kept.stat().st_mode) == 0o600
    assert schedule.set_repository_aside(files, check_mode=False) == []
