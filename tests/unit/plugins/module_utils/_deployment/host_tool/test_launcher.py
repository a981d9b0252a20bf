# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The script that starts the host tool for an instance."""

from __future__ import annotations

import base64
import io
import json
import os
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import Files
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.host_tool import installer, launcher
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.host_tool.launcher import (
    EXIT_FENCED,
    DrainCommand,
)
from ansible_collections.quorum.etcd.plugins.module_utils._host_tool.commands import run_command

SHORT_LIMIT_SECONDS = 4
PRINTS_ARGUMENTS = "import json, sys; print(json.dumps([sys.flags.isolated, *sys.argv[1:]]))"


@pytest.fixture(autouse=True)
def _own_link(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(launcher, "LINK", str(tmp_path / "sbin/etcd-away"))


def make_command(root: Path, service: str = "etcd", main: str = PRINTS_ARGUMENTS, **options: str) -> DrainCommand:
    """Return the command of an instance, with a host tool that runs ``main``."""
    stream = io.BytesIO()
    with zipfile.ZipFile(stream, "w") as archive:
        archive.writestr("__main__.py", main)
        archive.writestr(installer.VERSION_ENTRY, str(installer.VERSION))
    tool = installer.HostTool(str(root / "releases"), archive=base64.b64encode(stream.getvalue()).decode())
    config_dir = root / service
    config_dir.mkdir(exist_ok=True)
    return DrainCommand(service, str(config_dir), {"service": service, **options}, tool, run_command)


def test_the_script_starts_the_tool_in_isolated_mode(tmp_path: Path) -> None:
    command = make_command(tmp_path)
    command.write()
    config_dir = str(tmp_path / "etcd")
    (tmp_path / "json.py").write_text("raise SystemExit('a file of the caller was imported')")

    def run(*words: str) -> object:
        environment = {**os.environ, "PYTHONPATH": str(tmp_path)}
        return json.loads(subprocess.run(words, cwd=tmp_path, env=environment, capture_output=True, check=True).stdout)

    assert run(command.link, "--back") == [1, "drain", config_dir, "--called-as", "etcd-away", "--back"]
    assert run(command.path, "--wait=5") == [1, "drain", config_dir, "--called-as", "away", "--wait=5"]
    assert run(command.path, "--fence", "--watch") == [1, "fence", config_dir, "--watch"]


@pytest.mark.parametrize(
    ("has_data", "wal_dir", "option", "starts_tool"),
    [
        pytest.param(False, "", "--on-proof", False, id="first start"),
        pytest.param(True, "", "--on-proof", True, id="data"),
        pytest.param(False, "/srv/wal", "--on-proof", True, id="a WAL may be elsewhere"),
        pytest.param(False, "", "--watch", True, id="watcher"),
    ],
)
def test_only_a_first_start_skips_the_fencing_check(
    tmp_path: Path, has_data: bool, wal_dir: str, option: str, starts_tool: bool
) -> None:
    command = make_command(tmp_path)
    command.write()
    (tmp_path / "data" / ("member" if has_data else "")).mkdir(parents=True)
    environment = {"PATH": os.defpath, "ETCD_DATA_DIR": str(tmp_path / "data"), "ETCD_WAL_DIR": wal_dir}
    done = subprocess.run([command.path, "--fence", option], env=environment, capture_output=True, check=True)
    assert bool(done.stdout) == starts_tool


@pytest.fixture
def _short_time_limit(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(launcher, "_START_CHECK_SECONDS", SHORT_LIMIT_SECONDS)
    monkeypatch.setattr(launcher, "_LAST_ATTEMPT_SECONDS", SHORT_LIMIT_SECONDS // 2)
    monkeypatch.setattr(launcher, "_RETRY_PAUSE_SECONDS", 0)
    monkeypatch.setattr(launcher, "note_path", lambda _service: str(tmp_path / "waiting"))


def check_start(root: Path, monkeypatch: pytest.MonkeyPatch, *attempts: str) -> tuple[int, int]:
    """Run the start check with a shell command in place of each call of Python, of which the last is repeated.

    Return the exit status, and the number of calls.
    """
    cases = "".join(f"{number}) {attempt} ;;\n" for number, attempt in enumerate(attempts[:-1], 1))
    python = root / "python"
    python.write_text(f"#!/bin/sh\necho >>calls\ncase $(wc -l <calls) in\n{cases}*) {attempts[-1]} ;;\nesac\n")
    python.chmod(0o755)
    monkeypatch.setattr("sys.executable", str(python))
    command = make_command(root)
    command.write()
    environment = {"PATH": os.defpath, "INVOCATION_ID": "start"}
    done = subprocess.run([command.path, "--fence"], cwd=root, env=environment, timeout=120, check=False)
    return done.returncode, (root / "calls").read_text().count("\n")


@pytest.mark.parametrize("verdict", [0, EXIT_FENCED])
def test_a_check_is_repeated_until_it_has_a_verdict(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, verdict: int
) -> None:
    monkeypatch.setattr(launcher, "_RETRY_PAUSE_SECONDS", 0)
    assert check_start(tmp_path, monkeypatch, "exit 1", "kill -KILL $$", f"exit {verdict}") == (verdict, 3)


@pytest.mark.long
@pytest.mark.usefixtures("_short_time_limit")
@pytest.mark.parametrize("attempt", ["sleep 0.2; exit 1", "exec sleep 1000"], ids=["fails", "hangs"])
def test_a_check_without_a_verdict_ends_at_its_time_limit(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, attempt: str
) -> None:
    (tmp_path / "waiting").write_text("an earlier start\na doubt")
    assert check_start(tmp_path, monkeypatch, attempt)[0] not in (0, EXIT_FENCED)
    assert (tmp_path / "waiting").exists()


@pytest.mark.long
@pytest.mark.usefixtures("_short_time_limit")
@pytest.mark.parametrize(
    ("last_attempt", "expected"),
    [
        pytest.param(f"exit {EXIT_FENCED}", (EXIT_FENCED, 2), id="has a verdict"),
        pytest.param("exit 1", (1, 2), id="fails"),
        pytest.param('echo "$INVOCATION_ID" >waiting; kill -KILL $$', (0, 3), id="is killed while it waits"),
    ],
)
def test_a_check_that_has_run_out_of_time_gets_one_fresh_attempt(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, last_attempt: str, expected: tuple[int, int]
) -> None:
    assert check_start(tmp_path, monkeypatch, "exec sleep 1000", last_attempt, "exit 0") == expected


@pytest.mark.long
@pytest.mark.usefixtures("_short_time_limit")
@pytest.mark.parametrize(
    ("end", "calls"), [(f"exit {EXIT_FENCED}", 1), ("kill -KILL $$", 2)], ids=["ends", "is killed"]
)
def test_the_wait_of_a_voter_has_no_time_limit(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, end: str, calls: int
) -> None:
    waits = f'trap "" ALRM; echo "$INVOCATION_ID" >waiting; sleep {SHORT_LIMIT_SECONDS + 1}; {end}'
    assert check_start(tmp_path, monkeypatch, waits, f"exit {EXIT_FENCED}") == (EXIT_FENCED, calls)


@pytest.mark.parametrize("options", [["--fence"], ["--fence", "--watch"], ["--back"]], ids=" ".join)
def test_a_supported_python_of_the_system_replaces_a_removed_interpreter(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, options: list[str]
) -> None:
    too_old = tmp_path / "python3"
    too_old.write_text("#!/bin/sh\nexit 1\n")
    too_old.chmod(0o755)
    monkeypatch.setattr(launcher, "_SYSTEM_PYTHONS", f"{too_old} {tmp_path}/python3.[89] {sys.executable}")
    monkeypatch.setattr("sys.executable", str(tmp_path / "removed"))
    command = make_command(tmp_path)
    command.write()
    done = subprocess.run([command.path, *options], capture_output=True, check=True)
    assert json.loads(done.stdout)[2] == str(tmp_path / "etcd")


@pytest.mark.parametrize("name", ["etcd/away", "etcd/away.json", "releases/quorum-etcd.pyz"])
@pytest.mark.parametrize("content", [None, "", "["], ids=["missing", "empty", "damaged"])
def test_a_broken_file_is_a_fault_until_the_launcher_is_written_again(
    tmp_path: Path, name: str, content: str | None
) -> None:
    command = make_command(tmp_path)
    command.write()
    if content is None:
        (tmp_path / name).unlink()
    else:
        (tmp_path / name).write_text(content)
    assert command.is_outdated()
    assert command.find_fault()
    command.write()
    assert not command.find_fault()


@pytest.mark.parametrize(
    ("program", "is_broken"),
    [(f'exec {sys.executable} "$@"', False), ("exit 1", True), ("exec sleep 1000", True)],
    ids=["works", "fails", "hangs"],
)
def test_another_interpreter_is_only_replaced_if_it_is_broken(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, program: str, is_broken: bool
) -> None:
    python = tmp_path / "python"
    python.write_text(f"#!/bin/sh\n{program}\n")
    python.chmod(0o755)
    with monkeypatch.context() as context:
        context.setattr("sys.executable", str(python))
        make_command(tmp_path).write()
    if is_broken:
        monkeypatch.setattr(launcher, "_TRIAL_TIMEOUT_SECONDS", 0.1)
    command = make_command(tmp_path)
    assert command.is_outdated() == bool(command.find_fault()) == is_broken


def test_a_launcher_that_others_can_change_is_not_tried(tmp_path: Path) -> None:
    command = make_command(tmp_path)
    command.write()
    Path(command.path).write_text(f"#!/bin/sh\ntouch {tmp_path}/ran\n")
    Path(command.path).chmod(0o777)
    assert not command.find_fault()
    assert not (tmp_path / "ran").exists()


def test_the_script_is_a_shell_script(tmp_path: Path) -> None:
    """fapolicyd denies Python scripts that it does not trust, by their first line."""
    command = make_command(tmp_path)
    command.write()
    assert Path(command.path).read_text().startswith("#!/bin/sh\n")


def test_the_launcher_is_rewritten_for_another_tool(tmp_path: Path) -> None:
    command = make_command(tmp_path)
    assert command.is_outdated()
    command.write()
    assert not command.is_outdated()
    assert [oct(os.stat(path).st_mode & 0o777) for path in command.files[1:]] == ["0o755", "0o600"]
    assert make_command(tmp_path, main="pass").is_outdated()


@pytest.mark.parametrize("name", ["etcd", "etcd/away", "etcd/away.json", "releases", "releases/quorum-etcd.pyz"])
def test_modes_that_let_others_write_are_corrected(tmp_path: Path, name: str) -> None:
    command = make_command(tmp_path)
    command.write()
    (tmp_path / name).chmod(0o777)
    assert command.is_outdated()
    command.write()
    assert not command.is_outdated()
    assert not (tmp_path / name).stat().st_mode & 0o022


def test_the_launcher_is_rewritten_for_other_options_or_another_python(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """In a container, the member's settings have another syntax. Debian's next release removes python3.11."""
    make_command(tmp_path, deployment="systemd", peers="http://etcd2:2379").write()
    assert not make_command(tmp_path, deployment="systemd").is_outdated(), "an observation knows no peers"
    moved = make_command(tmp_path, deployment="podman")
    assert moved.is_outdated()
    with monkeypatch.context() as context:
        context.setattr("sys.executable", str(tmp_path / "python3.11"))
        moved.write()
    assert moved.is_outdated()


def test_the_launcher_uses_a_python_path_that_survives_upgrades(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Ansible finds /usr/bin/python3.11 first, which the distribution's next release removes."""
    default, version = str(tmp_path / "python3"), str(tmp_path / "python3.11")
    os.symlink(sys.executable, version)
    monkeypatch.setattr("sys.executable", version)
    command = make_command(tmp_path)
    command.write()  # as long as the default is another version
    assert not command.is_outdated()
    os.symlink(version, default)
    monkeypatch.setattr(installer, "DEFAULT_PYTHON", default)
    assert command.is_outdated(), "one of an earlier version is corrected"
    command.write()
    assert not command.is_outdated()
    assert Path(command.path).read_text().count(f"\npython={default}\n") == 1


def test_a_program_of_that_name_is_left_alone(tmp_path: Path) -> None:
    link = tmp_path / "sbin/etcd-away"
    link.parent.mkdir()
    link.write_text("of somebody else")
    command = make_command(tmp_path)
    command.write()
    assert not command.is_outdated()
    assert str(link) not in command.files
    assert link.read_text() == "of somebody else"


def test_the_launcher_is_installed_and_removed_with_its_instance(tmp_path: Path) -> None:
    """Other instances keep their command and the tool."""
    commands = {service: make_command(tmp_path, service) for service in ("etcd", "second")}
    instances = {service: Files(str(tmp_path / service), away=command) for service, command in commands.items()}
    for files in instances.values():
        files.select_release("/opt/etcd/3.6.16")
        files.write_environment({"ETCD_NAME": "a"})
        assert not files.observed().away
        assert files.install_host_tool()
        assert not files.install_host_tool()
        assert files.observed().away
    instances["second"].clear()
    assert [os.path.lexists(path) for path in (commands["second"].link, *commands["second"].files)] == [False] * 3
    assert not commands["etcd"].is_outdated()
    assert Files(str(tmp_path / "second"), dry=True, away=commands["second"]).install_host_tool()
    assert not os.path.lexists(commands["second"].link)
