# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import errno
import os
import re
import shutil
import subprocess
import tarfile
import types
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.fetch import copy_for_fetch
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import DataError
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.releases.desired import (
    OnController,
    is_on_controller,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.leftovers import process_mark
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.transfer import CopyingAction, TransferringAction
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

ARCHIVE = "etcd-v3.6.16-linux-amd64.tar.gz"
NAMES = (f"v3.6.16/{ARCHIVE}", ARCHIVE)


class Action(CopyingAction):
    """An action whose module uses the first source that exists and is not damaged."""

    module = "release"

    def __init__(self, host: Path, sources: t.Sequence[str], *, check_mode: bool = False) -> None:
        self._task = t.cast(
            "t.Any", types.SimpleNamespace(args={"sources": [*sources], "version": "3.6.16"}, check_mode=check_mode)
        )
        self._host = host
        self._connection: t.Any = types.SimpleNamespace(_shell=types.SimpleNamespace(tmpdir="modules"))

    def run(self, tmp: object = None, task_vars: object = None) -> dict[str, t.Any]:
        return self.act(dict(self._task.args), {})

    def _execute_module(self, *arguments: t.Any, **_options: t.Any) -> dict[str, t.Any]:
        for source in arguments[1]["sources"]:
            if is_on_controller(source):
                return {"failed": True, **OnController(source, NAMES).details}
            path = Path(source[len("file://") :])
            if path.is_file() and path.read_text() == "good":
                return {"changed": True, "binaries": sorted(one.name for one in path.parent.iterdir())}
        return {"failed": True, "msg": f"no source provided it: {arguments[1]['sources'][0]}"}

    def _make_tmp_path(self, _user: object = None) -> str:
        self._host.mkdir()
        return str(self._host)

    def _transfer_file(self, local_path: str, remote_path: str) -> str:
        return str(shutil.copy(local_path, remote_path))

    def _fixup_perms2(self, remote_paths: t.Iterable[str], remote_user: object = None, execute: bool = True) -> None:
        self.readable = sorted(Path(path).name for path in remote_paths)

    def _low_level_execute_command(self, *arguments: t.Any, **_options: t.Any) -> t.Any:
        done = subprocess.run(arguments[0], shell=True, capture_output=True, text=True, check=False)
        return {"stdout": done.stdout, "stdout_lines": done.stdout.splitlines()}


@pytest.fixture
def mirror(tmp_path: Path) -> Path:
    """Create a directory on the controller with a mirror, a single archive and a damaged archive."""
    for name, text in {
        "mirror/v3.6.16/etcd-v3.6.16-linux-amd64.tar.gz": "good",
        "flat/etcd-v3.6.16-linux-amd64.tar.gz": "good",
        "bad/etcd-v3.6.16-linux-amd64.tar.gz": "bad",
    }.items():
        path = tmp_path / name
        path.parent.mkdir(parents=True)
        path.write_text(text)
    (tmp_path / "mirror" / "v3.6.16" / "SHA256SUMS").write_text("sums")
    return tmp_path


@pytest.mark.parametrize(
    ("sources", "files"),
    [
        (["mirror"], ["SHA256SUMS", "etcd-v3.6.16-linux-amd64.tar.gz"]),
        (["file:///nowhere", "flat/"], ["etcd-v3.6.16-linux-amd64.tar.gz"]),
        (["flat/etcd-v3.6.16-linux-amd64.tar.gz"], ["etcd-v3.6.16-linux-amd64.tar.gz"]),
        (["none", "bad", "flat"], ["etcd-v3.6.16-linux-amd64.tar.gz"]),
    ],
)
def test_the_first_good_archive_is_copied(mirror: Path, sources: list[str], files: list[str]) -> None:
    urls = [source if ":" in source else f"controller://{mirror}/{source}" for source in sources]
    host = mirror / "host"
    action = Action(host, urls)
    assert action.run() == {"changed": True, "binaries": sorted([process_mark(os.getpid()), *files])}
    assert action._connection._shell.tmpdir == "modules", "Ansible removes it"
    assert action.readable == sorted([*files, "host"]), "also for an unprivileged become_user"
    assert not host.exists(), "nothing is left on the host"
    assert Action(host, urls, check_mode=True).run()["changed"]
    assert not host.exists()


@pytest.mark.parametrize("check_mode", [False, True])
def test_an_archive_that_the_controller_lacks_is_an_error(mirror: Path, check_mode: bool) -> None:
    result = Action(mirror / "host", [f"controller://{mirror}/none"], check_mode=check_mode).run()
    assert result["failed"]
    assert mentions(result["msg"], "v3.6.16/etcd-v3.6.16-linux-amd64.tar.gz", f"controller://{mirror}/none")


def test_an_error_names_the_source_as_the_user_wrote_it(mirror: Path) -> None:
    source = f"controller://{mirror}/bad"
    assert Action(mirror / "host", [source]).run()["msg"] == f"no source provided it: {source}"


def test_an_error_names_the_file_on_the_controller(mirror: Path) -> None:
    class Restore(Action, TransferringAction):
        def _execute_module(self, *arguments: t.Any, **_options: t.Any) -> dict[str, t.Any]:
            return {"failed": True, "msg": f"{arguments[1]['snapshot']} is damaged."}

        def _is_become_unprivileged(self) -> bool:
            return False

    local = str(mirror / "flat" / "etcd-v3.6.16-linux-amd64.tar.gz")
    result = Restore(mirror / "host", [])._execute_with_files("restore", {}, {}, upload={"snapshot": local})
    assert result["msg"] == f"{local} is damaged."


def test_a_data_directory_is_uploaded_as_an_archive(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    class Restore(Action, TransferringAction):
        def _execute_module(self, *arguments: t.Any, **_options: t.Any) -> dict[str, t.Any]:
            with tarfile.open(arguments[1]["snapshot"]) as archive:
                return {"actions": archive.getnames()}

    data, local = tmp_path / "data", tmp_path / "local"
    local.mkdir()
    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(local))
    needed = ["member/snap/db", f"member/wal/{0:016x}-{0:016x}.wal"]
    for name in (*needed, "member/wal/0.tmp", "server.key"):
        (data / name).parent.mkdir(parents=True, exist_ok=True)
        (data / name).touch()
    result = Restore(tmp_path / "host", [])._execute_with_files("restore", {}, {}, upload={"snapshot": str(data)})
    assert result["actions"] == needed
    assert not list(local.iterdir())


def test_check_mode_does_without_a_file_that_an_earlier_step_would_have_fetched(tmp_path: Path) -> None:
    class Restore(Action, TransferringAction):
        pass

    action = Restore(tmp_path / "host", [], check_mode=True)
    assert action._execute_with_files("restore", {}, {}, upload={"snapshot": str(tmp_path / "none")})["changed"]


def test_leftovers_of_killed_runs_are_removed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """On the host, in the directory for backups, and in Ansible's temporary directory on the controller."""

    class Snapshot(Action, TransferringAction):
        def _execute_module(self, *arguments: t.Any, **_options: t.Any) -> dict[str, t.Any]:
            Path(arguments[1]["fetch"], "new.db").write_text("new")
            return {"copied": ["new.db"]}

        def _is_become_unprivileged(self) -> bool:
            return False

    with subprocess.Popen(["true"]) as ended:
        pass
    remote, backups, local = tmp_path / "remote", tmp_path / "backups", tmp_path / "local"
    monkeypatch.setattr("ansible.constants.DEFAULT_LOCAL_TMP", str(local / "own"))
    for process in (ended.pid, os.getppid()):
        mark = process_mark(process)
        for path in (remote / f"{process}" / mark, backups / mark, local / f"{process}" / f"restore-a{mark}" / "x.db"):
            path.parent.mkdir(parents=True, exist_ok=True)
            path.touch()
    (remote / "others").mkdir()
    action = Snapshot(remote / "own", [])
    action._connection.fetch_file = shutil.copy
    action._execute_with_files("snapshot", {}, {}, fetch={"fetch": str(backups)})
    running = os.getppid()
    assert sorted(one.name for one in remote.iterdir()) == sorted([f"{running}", "others"])
    assert sorted(one.name for one in backups.iterdir()) == [".gitignore", process_mark(running), "new.db"]
    assert [one.parent.name for one in local.glob("*/restore-*")] == [f"{running}"]


def test_no_file_fills_the_disk_of_a_member(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """That of Ansible's temporary directory on the host, for files to and from it. Members exit when it is full."""

    class Restore(Action, TransferringAction):
        def _low_level_execute_command(self, *arguments: t.Any, **_options: t.Any) -> t.Any:
            shown = "Filesystem 1024-blocks Used Available Capacity Mounted on\n/dev/vda1 9000 8994 6 100% /\n"
            return (
                {"stdout": shown} if arguments[0].startswith("df ") else super()._low_level_execute_command(*arguments)
            )

    snapshot = tmp_path / "a.db"
    snapshot.write_bytes(bytes(4096))
    result = Restore(tmp_path / "place", [])._execute_with_files("restore", {}, {}, upload={"snapshot": str(snapshot)})
    expected = f"^{snapshot} .*{tmp_path}: {os.strerror(errno.ENOSPC)}"
    assert result["failed"]
    assert re.search(expected, result["msg"])
    assert not (tmp_path / "place").exists()

    monkeypatch.setattr(shutil, "disk_usage", lambda _path: types.SimpleNamespace(free=6 << 10))
    (tmp_path / "place").mkdir()
    with pytest.raises(DataError, match=expected):
        copy_for_fetch([str(snapshot)], f"{tmp_path}/place/")
    assert not list((tmp_path / "place").iterdir())

    def free() -> None:
        monkeypatch.undo()
        copy_for_fetch([str(snapshot)], f"{tmp_path}/place")

    larger = tmp_path / "larger"
    larger.mkdir()
    monkeypatch.setattr(shutil, "disk_usage", lambda path: types.SimpleNamespace(free=9999 * (path == str(larger))))
    tried(
        lambda: copy_for_fetch([str(snapshot)], f"{tmp_path}/place"),
        lambda: copy_for_fetch([str(snapshot)], str(larger)),
        free,
        mentions=["ansible_remote_tmp"],
    )


def test_only_a_full_disk_is_called_full(tmp_path: Path) -> None:
    with pytest.raises(FileNotFoundError):
        copy_for_fetch([str(tmp_path / "missing.db")], str(tmp_path))
