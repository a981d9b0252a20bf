# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entries with a real runner are in tests/integration/servers/test_observe.py."""

from __future__ import annotations

import calendar
import errno
import os
import re
import shutil
import signal
import subprocess
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, ServiceError
from ansible_collections.quorum.etcd.plugins.module_utils._deployment import procfile
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.procfile import ProcfileService
from ansible_collections.quorum.etcd.tests.unit.support.fake_service import no_command
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def entry(
    directory: Path, name: str = "m1", runner: str = "honcho", run: t.Callable[..., t.Any] = no_command
) -> ProcfileService:
    return ProcfileService(str(directory), name, run, runner)


def execute(args: list[str], **options: t.Any) -> tuple[int, str, str]:
    """Run a command as modules do."""
    done = subprocess.run(args, capture_output=True, text=True, check=False, **options)
    return done.returncode, done.stdout, done.stderr


@pytest.mark.parametrize(
    ("before", "unit", "after", "changed"),
    [
        (None, "m1: a", "m1: a\n", True),
        ("", "m1: a", "m1: a\n", True),
        ("m1: a\n", "m1: a", "m1: a\n", False),
        ("m1: a\n", "m1: a\n", "m1: a\n", False),
        ("# mine\nm2: b\nm1: old\nm10: c\n", "m1: a", "# mine\nm2: b\nm1: a\nm10: c\n", True),
        ("m1: a\nm2: b\nm1: a\n", "m1: a", "m1: a\nm2: b\n", True),
        ("m2: b", "m1: a", "m2: b\nm1: a\n", True),
        ("m1: a", "m1: a", "m1: a", False),
        ("m2: b\r\nm1: a\r\n", "m1: a", "m2: b\r\nm1: a\r\n", False),
        ("m2: b\r\nm3: \x0c\x85c\nm1: old\r\n", "m1: a", "m2: b\r\nm3: \x0c\x85c\nm1: a\n", True),
        ("m2: b\nm1: a\n", None, "m2: b\n", True),
        ("m2: b\n", None, "m2: b\n", False),
        (None, None, None, False),
    ],
)
def test_write_one_procfile_entry(
    tmp_path: Path, before: str | None, unit: str | None, after: str | None, changed: bool
) -> None:
    path = tmp_path / "Procfile"
    if before is not None:
        path.write_bytes(before.encode())
    service = entry(tmp_path)
    assert service.write_unit(unit) is changed
    assert (path.read_bytes().decode() if path.exists() else None) == after
    assert service.unit() == (unit.strip() if unit else None)
    assert service.observed().exists is service.observed().enabled is (unit is not None)


@pytest.mark.parametrize("unit", ["m2: a", "a", "m1: a\nm2: b", "m10: a", ""])
def test_an_invalid_entry_is_refused(tmp_path: Path, unit: str) -> None:
    with pytest.raises(InvalidInput, match="`m1: COMMAND`"):
        entry(tmp_path).write_unit(unit)
    assert os.listdir(tmp_path) == []
    tried(
        lambda: entry(tmp_path).write_unit(unit),
        lambda: entry(tmp_path).write_unit("m1: etcd"),
        mentions=["m1: COMMAND"],
    )


@pytest.mark.parametrize("name", ["", "a.b", "a b", "a:", "a\n"])
def test_an_invalid_entry_name_is_refused(tmp_path: Path, name: str) -> None:
    with pytest.raises(InvalidInput, match=re.escape(repr(name))):
        entry(tmp_path, name)
    tried(lambda: entry(tmp_path, name), lambda: entry(tmp_path, "a-b_1"))


@pytest.mark.parametrize(
    ("unit", "after"), [("m1: a", b"# \xe4\xff\nm1: a\nm2: \xfc\n"), (None, b"# \xe4\xff\nm2: \xfc\n")]
)
def test_other_entries_are_unchanged(tmp_path: Path, unit: str | None, after: bytes) -> None:
    path = tmp_path / "Procfile"
    path.write_bytes(b"# \xe4\xff\nm1: \xe4\nm2: \xfc\n")
    assert entry(tmp_path).write_unit(unit)
    assert path.read_bytes() == after
    assert not entry(tmp_path).write_unit(unit)


@pytest.mark.parametrize("unit", ["m1: a", None])
def test_unreadable_procfile_is_not_replaced(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, unit: str | None) -> None:
    """Of another user, in a directory that this one may write. Root reads it all the same."""
    path = tmp_path / "Procfile"
    path.write_text("m2: b\n")
    real = open

    def refusing(file: t.Any, *args: t.Any, **kwargs: t.Any) -> t.Any:
        if file == str(path):
            raise PermissionError(errno.EACCES, os.strerror(errno.EACCES), file)
        return real(file, *args, **kwargs)

    def make_readable() -> None:
        monkeypatch.undo()
        assert path.read_text() == "m2: b\n"
        entry(tmp_path).write_unit(unit)

    monkeypatch.setattr("builtins.open", refusing)
    with pytest.raises(ServiceError, match=f"{path} .*{os.strerror(errno.EACCES)}"):
        entry(tmp_path).write_unit(unit)
    tried(lambda: entry(tmp_path).write_unit(unit), make_readable)


def test_start_without_an_entry(tmp_path: Path) -> None:
    service = entry(tmp_path, runner="true", run=execute)

    def write() -> None:
        service.write_unit("m1: a")
        service.start()

    tried(service.start, write)


def test_start_without_a_runner(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    programs = tmp_path / "bin"
    programs.mkdir()
    monkeypatch.setenv("PATH", f"{programs}:/usr/bin:/bin")

    def install() -> None:
        (programs / "honcho-2").symlink_to("/bin/true")
        entry(tmp_path, runner="honcho-2", run=execute).start()

    entry(tmp_path).write_unit("m1: a")
    tried(
        lambda: entry(tmp_path, runner="honcho-2").start(),
        lambda: entry(tmp_path, runner="true", run=execute).start(),
        lambda: entry(tmp_path, runner="/bin/true", run=execute).start(),
        install,
        mentions=["pip install honcho"],
    )
    assert not entry(tmp_path).enable()
    assert not entry(tmp_path).disable()


def test_directory_is_not_writable(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("")
    with pytest.raises(ServiceError, match=f"{os.strerror(errno.ENOTDIR)}: {tmp_path}/file"):
        entry(tmp_path / "file").write_unit("m1: a")
    tried(
        lambda: entry(tmp_path / "file").write_unit("m1: a"),
        lambda: entry(tmp_path / "home").write_unit("m1: a"),
    )


def test_log_is_not_writable(tmp_path: Path) -> None:
    entry(tmp_path).write_unit("m1: a")
    (tmp_path / "log").write_text("")
    with pytest.raises(ServiceError, match=f"{os.strerror(errno.EEXIST)}: {tmp_path}/log"):
        entry(tmp_path, runner="/bin/true").start()
    (tmp_path / "log").unlink()
    log = tmp_path / "log" / "m1.log"
    log.mkdir(parents=True)  # not even root can write there
    service = entry(tmp_path, runner="/bin/true", run=execute)

    def mend() -> None:
        log.rmdir()
        service.start()

    with pytest.raises(ServiceError, match=r"`/bin/true start m1` failed in .*m1\.log: "):
        service.start()
    tried(service.start, mend)


def test_a_runner_that_does_not_start_leaves_its_reason_in_the_log(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Its log has the reason."""
    monkeypatch.setattr(procfile, "_GRACE_SECONDS", 0.5)
    programs = tmp_path / "bin"
    programs.mkdir()
    (programs / "setsid").write_text("#!/bin/sh\necho Cannot fork >&2\nexit 1\n")
    (programs / "setsid").chmod(0o755)
    monkeypatch.setenv("PATH", f"{programs}:/usr/bin:/bin")
    monkeypatch.chdir(tmp_path)
    service = entry(Path(), runner="/bin/true", run=execute)
    service.write_unit("m1: a")

    def mend() -> None:
        assert "Cannot fork" in Path("log/m1.log").read_text()
        (programs / "setsid").unlink()
        service.start()

    tried(service.start, mend, mentions=["./log/m1.log"])


def _line(stamp: str, message: str) -> str:
    return f'12:00:00 m1.1   | {{"level":"info","ts":"{stamp}","msg":"{message}"}}'


def test_the_log_is_read_from_a_given_time(tmp_path: Path) -> None:
    (tmp_path / "log").mkdir()
    log = tmp_path / "log" / "m1.log"
    log.write_text(
        "\n".join(
            [
                "12:00:00 system | m1.1 started (pid=7)",
                _line("2025-11-24T06:00:00.000Z", "old"),
                "12:00:00 m1.1   | of the old | one",
                _line("2025-11-24T06:00:10.500000Z", "first"),
                "12:00:00 m1.1   | panic: with | a pipe",
                "",
                _line("2025-11-24T08:00:11.250000+0200", "other zone"),
                "12:00:00 system | m1.1 stopped (rc=1)",
            ]
        )
    )
    since = calendar.timegm((2025, 11, 24, 6, 0, 10)) + 0.5
    assert entry(tmp_path).log(since=since) == (
        '{"level":"info","ts":"2025-11-24T06:00:10.500000Z","msg":"first"}',
        "panic: with | a pipe",
        '{"level":"info","ts":"2025-11-24T08:00:11.250000+0200","msg":"other zone"}',
        "m1.1 stopped (rc=1)",
    )
    assert entry(tmp_path).log(since=since, lines=1) == ("m1.1 stopped (rc=1)",)
    assert entry(tmp_path).log(since=since + 1) == ()
    assert entry(tmp_path).log(since=time.time() + 60) == ()
    assert entry(tmp_path, "m2").log(since=0) == ()


# --- whose processes ----------------------------------------------------------------------------------------------

_RUNNER = ["/venv/bin/python", "/venv/bin/honcho", "start"]


class Machine:
    """A ``/proc`` whose processes work in one directory."""

    def __init__(self, root: Path, directory: Path) -> None:
        self.root, self.directory = root, directory

    def add(
        self,
        pid: int,
        parent: int,
        arguments: t.Sequence[str],
        *,
        exe: str,
        cwd: str = "",
        mark: str = "",
        state: str = "S",
    ) -> None:
        place = self.root / str(pid)
        place.mkdir(parents=True)
        (place / "stat").write_text(f"{pid} (x) {state} {parent} " + "0 " * 17 + "5 0 0 0 4194304\n")
        (place / "cmdline").write_text("\0".join(arguments) + "\0")
        (place / "environ").write_text(f"PROCFILE_ENTRY={mark}\0" if mark else "A=b\0")
        (place / "exe").symlink_to(exe)
        (place / "cwd").symlink_to(cwd or self.directory)

    def runner(self, pid: int, name: str = "m1", *, parent: int = 1, **more: str) -> None:
        self.add(pid, parent, [*_RUNNER, name], exe="/usr/bin/python3.11", **more)

    def etcd(self, pid: int, parent: int, name: str = "m1", **more: str) -> None:
        self.add(pid, parent, [f"./{name}/release/etcd"], exe="/opt/etcd/3.6.16/etcd", **more)


@pytest.fixture
def machine(tmp_path: Path) -> Machine:
    (tmp_path / "home" / "run").mkdir(parents=True)
    (tmp_path / "home" / "Procfile").write_text("m1: exec ./m1/release/etcd\nm2: exec ./m2/release/etcd\n")
    return Machine(tmp_path / "proc", tmp_path / "home")


@pytest.mark.parametrize(
    ("build", "noted", "state", "main_pid"),
    [
        (id, "", "inactive", 0),
        (lambda m: (m.runner(10), m.runner(11, parent=10), m.etcd(12, 11)), "10", "active", 12),
        (lambda m: m.runner(10), "10", "active", 0),
        (lambda m: m.add(10, 1, ["node /usr/bin/nf start m1 "], exe="/usr/bin/node"), "10", "active", 0),
        (lambda m: (m.runner(10, "m2"), m.etcd(12, 10, "m2")), "10", "inactive", 0),
        (lambda m: (m.runner(10, cwd="/"), m.etcd(12, 10, cwd="/")), "10", "inactive", 0),
        (lambda m: m.runner(10, state="Z"), "10", "inactive", 0),
        (lambda m: m.etcd(12, 1), "10", "active", 12),
        (lambda m: m.etcd(12, 1, state="Z"), "10", "inactive", 0),
        (lambda m: m.etcd(12, 1, "elsewhere", mark="m1"), "", "active", 12),
        (lambda m: m.etcd(12, 1, "m1", mark="m2"), "", "inactive", 0),
        (lambda m: m.etcd(12, 1, "m1", cwd="/"), "", "inactive", 0),
        (lambda m: (m.etcd(12, 1, "m2"), m.etcd(13, 1, "m1")), "", "active", 13),
    ],
    ids=[
        "nothing", "running", "just started", "a title of its own", "another entry's runner", "another directory's",
        "zombie runner", "orphan", "zombie orphan", "orphan by its mark", "another's mark", "another directory's etcd",
        "among others",
    ],
)  # fmt: skip
def test_the_state_follows_from_the_running_processes(
    machine: Machine, build: t.Callable[[Machine], object], noted: str, state: str, main_pid: int
) -> None:
    build(machine)
    (machine.directory / "run" / "m1.pid").write_text(noted)
    service = ProcfileService(str(machine.directory), "m1", no_command, root=str(machine.root))
    observed = service.observed()
    assert (observed.state, observed.main_pid) == (state, main_pid)


def test_a_runner_of_all_entries_is_not_stopped(machine: Machine) -> None:
    machine.add(10, 1, _RUNNER, exe="/usr/bin/python3.11")
    machine.etcd(12, 10)
    service = ProcfileService(str(machine.directory), "m1", no_command, root=str(machine.root))

    def stop() -> None:
        shutil.rmtree(machine.root)
        service.stop()

    tried(service.stop, stop, mentions=["-INT", "10"])


def test_remedies_for_processes_that_do_not_exit(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> None:
    machine.etcd(12, 1)
    service = ProcfileService(str(machine.directory), "m1", no_command, root=str(machine.root))
    state = "of another user"

    def kill(pid: int, number: int) -> None:
        if state == "of another user":
            raise PermissionError(errno.EPERM, "Operation not permitted")
        if state == "running" or (state == "hanging" and number == signal.SIGKILL):
            shutil.rmtree(machine.root / str(pid))

    def stop(present: str) -> None:
        nonlocal state
        state = present
        service.stop()

    monkeypatch.setattr(os, "kill", kill)
    monkeypatch.setattr(procfile, "_GRACE_SECONDS", 0.05)
    tried(service.stop, lambda: stop("running"))
    machine.etcd(12, 1)
    tried(lambda: stop("in a call of the kernel"), lambda: stop("hanging"))
