# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import os
import re
import stat
import subprocess
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import ServiceError
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedProcess,
    ObservedService,
    RunCommand,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.unit import unit_drift
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.host_tool.doubt_note import write_wait_reason
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.procfile import ProcfileService
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.systemd import SystemdService
from ansible_collections.quorum.etcd.plugins.module_utils._instance.instance import stop as stop_server
from ansible_collections.quorum.etcd.plugins.module_utils._machine import process as _process
from ansible_collections.quorum.etcd.tests.unit.support.fake_service import no_command
from ansible_collections.quorum.etcd.tests.unit.support.fake_systemd import FakeSystemd
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

# What systemd 252 answers to `systemctl show` of the properties asked for.
_SHOWN = {
    "running": "MainPID=712\nEnvironment=\nLoadState=loaded\nActiveState=active\nUnitFileState=enabled\n"
    "NeedDaemonReload=no\n",
    "waiting for quorum": "MainPID=713\nEnvironment=\nLoadState=loaded\nActiveState=activating\nUnitFileState=enabled\n"
    "NeedDaemonReload=no\n",
    "looping": "MainPID=0\nEnvironment=\nLoadState=loaded\nActiveState=activating\nUnitFileState=disabled\n"
    "NeedDaemonReload=no\n",
    "given up": "MainPID=0\nEnvironment=\nLoadState=loaded\nActiveState=failed\nUnitFileState=disabled\n"
    "NeedDaemonReload=no\n",
    "not there": "MainPID=0\nLoadState=not-found\nActiveState=inactive\nUnitFileState=\nNeedDaemonReload=no\n",
    "masked": "MainPID=0\nLoadState=masked\nActiveState=inactive\nUnitFileState=masked\nNeedDaemonReload=no\n",
    "changed on disk": "MainPID=712\nEnvironment=\nLoadState=loaded\nActiveState=active\nUnitFileState=enabled\n"
    "NeedDaemonReload=yes\n",
    "Debian's": "MainPID=0\n"
    'Environment=DAEMON_ARGS= ETCD_NAME=node1 ETCD_DATA_DIR=/var/lib/etcd/default "ETCD_LOG_LEVEL=a b"\n'
    "LoadState=loaded\nActiveState=inactive\nUnitFileState=enabled\nNeedDaemonReload=no\n",
}
_UNIT = "[Service]\nExecStart=/etc/etcd/release/etcd\n"


def systemd_with(state: str = "running") -> FakeSystemd:
    return FakeSystemd(shown=_SHOWN[state])


@pytest.fixture(autouse=True)
def _hide_real_processes(monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep the PIDs in the samples from matching an etcd server or a container engine on this machine."""
    monkeypatch.setattr(_process, "is_etcd", lambda _pid, **_options: False)
    monkeypatch.setattr(_process, "arguments", lambda _pid, **_options: ())


@pytest.fixture
def root(tmp_path: Path) -> Path:
    (tmp_path / "run/systemd/system").mkdir(parents=True)
    (tmp_path / "etc/systemd/system").mkdir(parents=True)
    return tmp_path


def unit(root: Path, run: RunCommand) -> SystemdService:
    return SystemdService("etcd", run, root=str(root))


@pytest.mark.parametrize(
    ("shown", "observed"),
    [
        ("running", ObservedService("etcd", exists=True, enabled=True, state="active", main_pid=712)),
        ("waiting for quorum", ObservedService("etcd", exists=True, enabled=True, state="activating", main_pid=713)),
        ("looping", ObservedService("etcd", exists=True, enabled=False, state="activating", main_pid=0)),
        ("given up", ObservedService("etcd", exists=True, enabled=False, state="failed", main_pid=0)),
        ("not there", ObservedService("etcd", exists=False)),
        ("masked", ObservedService("etcd", exists=True)),
    ],
)
def test_observe_with_one_call(root: Path, shown: str, observed: ObservedService) -> None:
    run = systemd_with(shown)
    assert unit(root, run).observed() == observed
    assert len(run.calls) == 1


@pytest.mark.parametrize("shown", ["given up", "Debian's"])
def test_a_server_that_waits_for_docker_counts_as_starting_until_it_is_stopped(root: Path, shown: str) -> None:
    (root / "run/systemd/transient").mkdir()
    (root / "run/systemd/transient/etcd-resume.service").touch()
    run = systemd_with(shown)
    assert stop_server(unit(root, run), check_mode=False) == ["stop etcd"]
    assert run.commands == ["stop etcd.service", "stop etcd-resume.service", "stop etcd.service"]


@pytest.mark.parametrize("step", [-7200, 0, 7200])
def test_start_time_does_not_follow_the_clock(root: Path, monkeypatch: pytest.MonkeyPatch, step: float) -> None:
    """The kernel moves the time at which a process started; neither an interrupted turn nor an edited unit does."""
    (root / "run/systemd/units").mkdir()
    mark, desired, edited = root / "run/systemd/units/invocation:etcd.service", _UNIT, f"{_UNIT}User=root\n"
    mark.symlink_to("3f2a")  # the ID of the start, which is no file
    os.utime(mark, (1000, 1000), follow_symlinks=False)
    shown = ObservedProcess(pid=712, executable="/opt/etcd/3.6.16/etcd", environment={}, started=1000.0 + step)
    monkeypatch.setattr(_process, "observe", lambda _pid: shown)
    service = unit(root, systemd_with())
    for written, when in ((desired, 999), (edited, 1060)):
        Path(service.path).write_text(written)
        os.utime(service.path, (when, when))
        process = service.observe(712)
        assert process is not None
        assert not unit_drift(desired, written, service.observed(), process, interrupted=written == desired)


@pytest.mark.parametrize("step_seconds", [-86400, 86400])
def test_a_server_that_starts_after_a_clock_change_needs_no_further_restart(root: Path, step_seconds: float) -> None:
    """Otherwise, a call that continues to wait for the new server would wait for the server to exit."""
    service = unit(root, systemd_with())
    service.write_unit(_UNIT)
    written_at = int(time.time() - step_seconds)
    os.utime(service.path, (written_at, written_at))
    assert not service.write_unit(_UNIT)
    process = ObservedProcess(pid=712, executable="/opt/etcd/3.6.16/etcd", environment={}, started=time.time())
    assert not unit_drift(_UNIT, _UNIT, service.observed(), process, interrupted=True)
    assert service.observed().defined <= written_at


def test_drop_ins_with_overrides_are_observed(root: Path) -> None:
    files = root / "etc/systemd/system/etcd.service.d"
    files.mkdir()
    limits, other, variables = files / "limits.conf", files / "other.conf", root / "variables"
    limits.write_text("[Service]\nLimitNOFILE=5000\n")
    variables.write_text("ETCD_X=1\n")
    other.write_text(f"[Service]\nEnvironmentFile=-{variables}\n")
    run = systemd_with()
    run.shown += f"DropInPaths={limits} {other} {files}/gone.conf\n"
    assert unit(root, run).observed().drop_ins == {str(other): ("EnvironmentFile",)}


@pytest.mark.parametrize(
    ("command", "data_dir"),
    [
        ("/usr/bin/etcd $DAEMON_ARGS", "/srv/kv"),
        ("/usr/bin/etcd --data-dir=${PLACE}/b", "/srv/a/b"),
        ('/bin/bash -c GOMAXPROCS=$(nproc) /usr/bin/etcd --data-dir="${PLACE}"', "/srv/a"),
        ("/usr/bin/etcd --config-file {root}/kv.yml", "/srv/file"),
        ("/usr/bin/docker run kv etcd --data-dir=/data", "/srv/kv"),
    ],
)
def test_the_settings_of_a_stopped_unit_are_read(root: Path, command: str, data_dir: str) -> None:
    """The package's data directory is another one, which may even have data."""
    (root / "default").write_text('ETCD_DATA_DIR="/srv/kv"\nPLACE=/srv/a\n')
    (root / "kv.yml").write_text("data-dir: /srv/file\n")
    run = systemd_with("Debian's")
    run.shown += (
        f"EnvironmentFiles={root}/none (ignore_errors=yes)\nEnvironmentFiles={root}/default (ignore_errors=no)\n"
    )
    run.shown += f"ExecStart={{ path=/x ; argv[]={command.replace('{root}', str(root))} ; ignore_errors=no ; pid=0 }}\n"
    assert unit(root, run).environment()["ETCD_DATA_DIR"] == data_dir


def test_the_environment_of_a_packaged_unit_is_read(root: Path) -> None:
    assert unit(root, systemd_with("Debian's")).environment() == {
        "ETCD_NAME": "node1",
        "ETCD_DATA_DIR": "/var/lib/etcd/default",
        "ETCD_LOG_LEVEL": "a b",
    }


def test_write_unit_and_reload(root: Path) -> None:
    run = systemd_with()
    service = unit(root, run)
    assert service.unit() is None
    assert service.write_unit(_UNIT)
    assert service.unit() == _UNIT
    assert service.observed().defined == os.stat(service.path).st_mtime
    assert stat.S_IMODE(os.stat(service.path).st_mode) == 0o644
    assert os.listdir(root / "etc/systemd/system") == ["etcd.service"]
    assert run.commands == ["daemon-reload"]
    run.shown += f"FragmentPath={service.path}\n"
    assert not service.write_unit(_UNIT)
    assert service.write_unit(None)
    assert service.unit() is None
    assert not service.write_unit(None)
    assert run.commands == ["daemon-reload", "reset-failed etcd.service", "daemon-reload"]


def test_a_unit_that_systemd_has_not_loaded_gets_a_reload_even_if_its_file_is_unchanged(root: Path) -> None:
    run = FakeSystemd(
        shown=f"FragmentPath={root}/etc/systemd/system/etcd.service\nLoadState=error\nNeedDaemonReload=no"
    )
    assert unit(root, run).write_unit(_UNIT)
    assert not unit(root, run).write_unit(_UNIT)
    assert run.commands == ["daemon-reload"] * 2


@pytest.mark.parametrize(
    ("directory", "is_stale", "commands"),
    [("etc", "no", []), ("etc", "yes", ["daemon-reload"]), ("lib", "no", ["daemon-reload"])],
)
def test_a_new_unit_needs_no_reload_if_systemd_loads_it_on_demand(
    root: Path, directory: str, is_stale: str, commands: list[str]
) -> None:
    path = f"{root}/{directory}/systemd/system/etcd.service"
    run = FakeSystemd(shown=f"FragmentPath={path}\nLoadState=loaded\nNeedDaemonReload={is_stale}")
    assert unit(root, run).write_unit(_UNIT)
    assert run.commands == commands
    assert unit(root, run).write_unit(f"{_UNIT}Nice=1\n")
    assert run.commands == [*commands, "daemon-reload"]


def test_reload_after_a_killed_run(root: Path) -> None:
    run = systemd_with("changed on disk")
    Path(unit(root, run).path).write_text(_UNIT)
    assert not unit(root, run).write_unit(_UNIT)
    assert run.commands == ["daemon-reload"]


@pytest.mark.parametrize(
    ("shown", "verb", "called"),
    [
        ("running", "enable", []),
        ("looping", "enable", ["enable etcd.service"]),
        ("running", "disable", ["disable etcd.service"]),
        ("looping", "disable", []),
        ("not there", "enable", ["enable etcd.service"]),
    ],
)
def test_enable_only_if_necessary(root: Path, shown: str, verb: str, called: list[str]) -> None:
    run = systemd_with(shown)
    service = unit(root, run)
    assert (service.enable() if verb == "enable" else service.disable()) is bool(called)
    assert run.commands == called


@pytest.mark.parametrize("verb", ["start", "restart"])
def test_start_resets_failures_and_does_not_wait(root: Path, verb: str) -> None:
    run = systemd_with()
    run.answers["reset-failed"] = (1, "", "Failed to reset failed state of unit etcd.service: Unit not loaded.")
    getattr(unit(root, run), verb)()
    assert run.commands == ["reset-failed etcd.service", f"{verb} --no-block etcd.service"]


def test_a_failed_start_is_reported(root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    run = systemd_with()
    run.answers["start"] = (5, "", "Failed to start etcd.service: Unit etcd.service not found.\n")
    with pytest.raises(ServiceError, match=re.escape(run.answers["start"][2].strip())):
        unit(root, run).start()

    def mend() -> None:
        run.answers.clear()
        unit(root, run).start()

    monkeypatch.setattr(os, "geteuid", lambda: 0)
    tried(unit(root, run).start, mend, mentions=["systemctl status etcd.service"])
    run.answers["start"] = (1, "", "Interactive authentication required.")
    monkeypatch.setattr(os, "geteuid", lambda: 1000)
    tried(unit(root, run).start, mend, mentions=["become: true"])


@pytest.mark.parametrize(
    ("shown", "fails"), [("running", True), ("looping", True), ("given up", False), ("not there", False)]
)
def test_stop_calls_systemctl_and_reports_a_failure(root: Path, shown: str, fails: bool) -> None:
    run = systemd_with(shown)
    unit(root, run).stop()
    assert run.commands == ["stop etcd.service"]
    run.answers["stop"] = (1, "", "no")
    if fails:
        with pytest.raises(ServiceError, match=r"stop etcd\.service: no\."):
            unit(root, run).stop()

        def mend() -> None:
            run.answers.clear()
            unit(root, run).stop()

        tried(
            unit(root, run).stop,
            mend,
            mentions=["systemctl status etcd.service"],
        )
    else:
        unit(root, run).stop()


def test_systemd_is_not_running(tmp_path: Path) -> None:
    (tmp_path / "etc/systemd/system").mkdir(parents=True)
    run = systemd_with()
    service = unit(tmp_path, run)
    assert service.observed() == ObservedService("etcd", exists=False)
    assert service.write_unit(_UNIT)
    assert service.observed() == ObservedService("etcd", exists=True, defined=os.stat(service.path).st_mtime)
    assert service.environment() == {}
    service.stop()
    for refused in (service.start, service.restart, service.enable):
        with pytest.raises(ServiceError, match="etcd_deployment"):
            refused()
    assert run.calls == []

    def boot() -> None:
        (tmp_path / "run/systemd/system").mkdir(parents=True)
        unit(tmp_path, run).start()

    def use_a_procfile() -> None:
        def execute(args: list[str], **options: t.Any) -> tuple[int, str, str]:
            return subprocess.run(args, check=False, **options).returncode, "", ""

        procfile = ProcfileService(str(tmp_path), "etcd", execute, "true")
        procfile.write_unit("etcd: exec etcd")
        procfile.start()

    tried(service.start, use_a_procfile, boot, mentions=["etcd_deployment"])


def test_the_log_is_read_from_the_journal(root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("shutil.which", lambda name: name)
    run = systemd_with()
    run.answers["_SYSTEMD_UNIT=etcd.service"] = (0, "last \n\nfirst\n", "")
    assert unit(root, run).log(since=1763964000.25, lines=5) == ("first", "last")
    (call,) = run.calls
    assert {"--since=@1763964000.250000", "--lines=5", "--reverse"} <= set(call)


def test_the_log_has_systemds_message_if_the_binary_cannot_be_executed(
    root: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("shutil.which", lambda name: name)
    run = systemd_with()
    run.answers["--unit=etcd.service"] = (0, "Failed at step EXEC\n", "")
    assert unit(root, run).log(since=0) == ("Failed at step EXEC",)
    run.answers["--unit=etcd.service"] = (1, "x", "No journal files were opened due to insufficient permissions.")
    assert unit(root, run).log(since=0) == ()
    monkeypatch.setattr("shutil.which", lambda _name: None)
    assert unit(root, no_command).log(since=0) == ()


# --- containers ---------------------------------------------------------------------------------------------------

_CONTAINED = "[Service]\nExecStart=/bin/sh -c 'exec /usr/bin/podman run --rm --name=etcd'\n"
_IMAGE = "sha256:" + "5f" * 32


class Contained(FakeSystemd):
    """Also an engine with one container, or none."""

    def __init__(self, shown: str, inspected: str, sub_state: str = "running") -> None:
        super().__init__(shown=_SHOWN[shown])
        self.shown += f"SubState={sub_state}\n"
        self.inspected = inspected

    def __call__(self, args: list[str], **kwargs: t.Any) -> tuple[int, str, str]:
        if args[0] == "timeout":
            self.calls.append(args[6:])
            return (0, self.inspected, "") if self.inspected else (1, "", "no such container")
        return super().__call__(args, **kwargs)


@pytest.fixture
def _engine(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("shutil.which", lambda name: f"/usr/bin/{name}")


@pytest.mark.usefixtures("_engine")
@pytest.mark.parametrize(
    ("shown", "sub_state", "inspected", "state", "pid"),
    [
        ("running", "running", f"1248\t{_IMAGE}\tetcd\n", "active", 1248),
        ("waiting for quorum", "start", f"1248\t{_IMAGE}\tetcd\n", "active", 1248),
        ("waiting for quorum", "start", "", "active", 0),
        ("looping", "auto-restart", "", "activating", 0),
        ("given up", "failed", "", "failed", 0),
        ("running", "running", f"1248\t{_IMAGE}\tother\n", "active", 0),
    ],
)
def test_the_main_process_of_a_container_is_the_server(
    root: Path, shown: str, sub_state: str, inspected: str, state: str, pid: int
) -> None:
    (root / "etc/systemd/system/etcd.service").write_text(_CONTAINED)
    observed = unit(root, Contained(shown, inspected, sub_state)).observed()
    assert (observed.state, observed.main_pid) == (state, pid)


@pytest.mark.usefixtures("_engine")
def test_the_binary_of_a_container_is_named_by_its_image(root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    found = ObservedProcess(pid=1248, executable="/usr/local/bin/etcd", environment={}, started=1.0, replaced=True)
    monkeypatch.setattr(_process, "observe", lambda _pid: found)
    (root / "etc/systemd/system/etcd.service").write_text(_CONTAINED)
    service = unit(root, Contained("running", f"1248\t{_IMAGE}\tetcd\n"))
    assert service.observe(1248) == found
    service.observed()
    assert service.observe(1248) == dataclasses.replace(found, executable=f"{_IMAGE}/etcd", replaced=False)


@pytest.mark.usefixtures("_engine")
def test_process_of_the_previous_unit_is_observed(root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A run that was killed after it had written the unit of another deployment."""
    client = ("/usr/bin/podman", "run", "--rm", "--name=etcd")
    monkeypatch.setattr(_process, "arguments", lambda pid: client if pid == 712 else ())
    (root / "etc/systemd/system/etcd.service").write_text(_UNIT)
    assert unit(root, Contained("running", f"1248\t{_IMAGE}\tetcd\n")).observed().main_pid == 1248
    monkeypatch.setattr(_process, "arguments", lambda _pid: ("/etc/etcd/release/etcd",))
    monkeypatch.setattr(_process, "is_etcd", lambda pid: pid == 712)
    (root / "etc/systemd/system/etcd.service").write_text(_CONTAINED)
    assert unit(root, Contained("running", "")).observed().main_pid == 712


@pytest.mark.usefixtures("_engine")
def test_stop_removes_the_container(root: Path) -> None:
    (root / "etc/systemd/system/etcd.service").write_text(_CONTAINED)
    run = Contained("running", f"1248\t{_IMAGE}\tetcd\n")
    unit(root, run).stop()
    assert run.calls[-1] == ["podman", "stop", "--time=30", "etcd"]


@pytest.mark.parametrize(
    ("programs", "main_pid"),
    [
        ({712: "sh", 713: "etcd"}, 713),
        ({712: "bash", 713: "sudo", 714: "etcd"}, 714),
        ({712: "dash", 713: "sleep"}, 712),
        ({712: "sh", 713: "etcd", 714: "etcd"}, 712),
        ({712: "k0s", 713: "etcd"}, 712),
        ({712: "cron", 713: "sh", 714: "etcd"}, 712),
        ({712: "sh", 713: "python3.11", 714: "etcd"}, 712),
        ({713: "etcd"}, 713),
        ({713: "screen", 714: "etcd"}, 0),
        ({}, 0),
    ],
)
def test_a_server_behind_a_wrapper_is_the_main_process(
    root: Path, monkeypatch: pytest.MonkeyPatch, programs: dict[int, str], main_pid: int
) -> None:
    """An adoption replaces the whole unit: other programs than shells run more than etcd.

    The first program may have ended since, as that of an init script does.
    """
    shown = systemd_with()
    shown.shown = shown.shown.replace("MainPID=712", f"MainPID={712 if 712 in programs else 0}")
    monkeypatch.setattr(_process, "is_etcd", lambda pid: programs.get(pid) == "etcd")
    monkeypatch.setattr(_process, "all_pids", lambda: [1, *programs])
    monkeypatch.setattr(_process, "systemd_unit", lambda pid: "etcd.service" if pid in programs else "")
    monkeypatch.setattr(_process, "ancestors", lambda pid: [other for other in [*programs, 1] if other < pid])
    monkeypatch.setattr(_process, "executable", lambda pid: f"/usr/bin/{programs[pid]}")
    monkeypatch.setattr(_process, "in_container", lambda _pid: False)
    assert unit(root, shown).observed().main_pid == main_pid


@pytest.mark.parametrize(
    ("shown", "job", "behind"),
    [
        ("ActiveState=inactive\nSubState=dead\nJob=7", "start", ("network-online.target", "wait-online.service")),
        ("ActiveState=failed\nSubState=failed\nJob=7", "start", ("network-online.target", "wait-online.service")),
        ("ActiveState=activating\nSubState=start-pre\nJob=7", "start", ()),
        ("ActiveState=activating\nSubState=start\nMainPID=712\nJob=7", "start", None),
        ("ActiveState=activating\nSubState=auto-restart\nJob=7", "start", None),
        ("ActiveState=inactive\nSubState=dead\nJob=7", "stop", None),
        ("ActiveState=inactive\nSubState=dead\nJob=", "start", None),
    ],
)
def test_a_queued_start_names_what_it_waits_for(
    root: Path, shown: str, job: str, behind: tuple[str, ...] | None
) -> None:
    jobs = (
        f"7 etcd.service {job} waiting\n8 network-online.target start waiting\n9 wait-online.service start running\n"
        "10 unrelated.service start running\n11 time-sync.target start waiting\n"
    )
    after = {"etcd.service": "basic.target network-online.target", "network-online.target": "wait-online.service"}

    def run(args: list[str], **_options: t.Any) -> tuple[int, str, str]:
        if "After" in args:
            return 0, "\n".join(f"After={after.get(name, '')}\n" for name in args[args.index("--") + 1 :]), ""
        return 0, jobs if args[1] == "list-jobs" else shown, ""

    observed = unit(root, run).observed()
    assert (observed.queued, observed.queued_behind) == (behind is not None, behind or ())
    assert "time-sync.target" not in unit(root, run).blocking_units("")
    assert "time-sync.target" in unit(root, run).blocking_units("[Unit]\nAfter=time-sync.target\n")


@pytest.mark.parametrize(
    ("shown", "fenced"),
    [
        ("ActiveState=activating\nSubState=condition\nJob=7\nInvocationID=first", "a doubt"),
        ("ActiveState=activating\nSubState=start-pre\nJob=7\nInvocationID=first", "a doubt"),
        ("ActiveState=activating\nSubState=start-pre\nJob=8\nInvocationID=second", ""),
        ("ActiveState=failed\nSubState=failed\nJob=\nInvocationID=first", ""),
    ],
)
def test_a_doubt_of_fencing_only_applies_to_the_start_that_waits(root: Path, shown: str, fenced: str) -> None:
    write_wait_reason("etcd", "first", "a doubt", str(root))
    assert unit(root, FakeSystemd(shown=shown)).observed().fenced == fenced


@pytest.mark.parametrize(
    ("version", "is_set"), [("253.5-1", False), ("254", True), ("257.9-1~deb13u1", True), ("", True)]
)
def test_the_version_of_systemd_decides_whether_a_comment_continues(root: Path, version: str, is_set: bool) -> None:
    (root / "default").write_text("# ETCD_NAME=old \\\nETCD_NAME=new\n")
    (root / "own.conf").write_text(f"[Service]\nEnvironmentFile=-{root}/default\n")
    shown = f"{_SHOWN['running']}EnvironmentFiles={root}/default (ignore_errors=yes)\nDropInPaths={root}/own.conf\n"

    def run(args: t.Sequence[str], **_options: t.Any) -> tuple[int, str, str]:
        return 0, f"Version={version}\n" if "Version" in args else shown, ""

    assert ("ETCD_NAME" in unit(root, run).environment()) == is_set
    assert bool(unit(root, run).observed().drop_ins) == is_set
