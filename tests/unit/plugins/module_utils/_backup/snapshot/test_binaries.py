# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The binaries of etcd are found, copied from images, and run."""

from __future__ import annotations

import contextlib
import ctypes
import errno
import json
import os
import stat
import subprocess
import time
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import (
    Binaries,
    failure_reason,
    instance_binaries,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import DAMAGED, SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.scheduled import scheduled_binaries
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig, UnmanagedServer
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_system import write_script
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def test_the_connection_of_an_instance_is_read_from_its_shell_file(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "programs").mkdir()
    os.symlink(tmp_path / "programs", tmp_path / "release")
    text = 'export ETCDCTL_ENDPOINTS=https://n1:2379,https://n2:2379\nexport ETCDCTL_KEY="/a b"\n'
    text += 'export ETCDCTL_CACERT="/a \\$b\\`\\\\\\"c.crt"\n'
    (tmp_path / "etcdctl.env").write_text(text + 'export NO_PROXY=n1",${NO_PROXY:-${no_proxy-}}"\n')
    monkeypatch.setenv("ETCDCTL_USER", "root")
    found = instance_binaries(str(tmp_path))
    assert found.endpoint == "https://n1:2379"
    assert found.connection["ETCDCTL_KEY"] == "/a b"
    assert found.connection["ETCDCTL_CACERT"] == '/a $b`\\"c.crt'
    assert found.connection["NO_PROXY"] == "n1"
    assert found.connection["ETCDCTL_USER"] == "root"
    with pytest.raises(SnapshotError, match=r"/nowhere .* quorum\.etcd\.site"):
        instance_binaries(str(tmp_path / "nowhere"))


@pytest.fixture
def instance(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return the configuration directory of an instance in a container, with a fake podman that has its image."""
    (tmp_path / "container.env").write_text("QUORUM_IMAGE_ID=sha256:new\n")
    monkeypatch.setenv("PATH", f"{tmp_path}:/usr/bin:/bin")
    (tmp_path / "podman").write_text(
        "#!/bin/sh\ncase $1 in image) echo null;; create) echo c1;; cp) echo x >$3/${2##*/};; esac\n"
    )
    (tmp_path / "podman").chmod(0o755)
    return tmp_path


@pytest.mark.usefixtures("quick_stall_checks")
def test_a_container_engine_that_hangs_is_killed(instance: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The backup unit has no timeout, so no later backup would begin."""
    write_script(instance / "podman", "exec sleep 30")
    monkeypatch.setattr(binaries, "_ENGINE_STALL_SECONDS", 0.01)
    with pytest.raises(SnapshotError, match=r"^podman image"):
        instance_binaries(str(instance))


@pytest.mark.usefixtures("podman")
def test_binaries_of_images_that_were_unused_for_a_day_are_removed(
    instance: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    now = int(time.time())
    monkeypatch.setattr(time, "time", lambda: now)
    copies = instance / "programs"
    for name, age in (("sha256-old", 86_401), ("sha256-former", 86_400)):
        (copies / name).mkdir(parents=True)
        os.utime(copies / name, (time.time() - age,) * 2)
    assert instance_binaries(str(instance)).directory == str(copies / "sha256-new")
    os.utime(copies / "sha256-new", (0, 0))
    instance_binaries(str(instance))
    assert sorted(os.listdir(copies)) == ["sha256-former", "sha256-new"]


def test_members_are_not_asked_through_a_proxy(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HTTPS_PROXY", "http://proxy.example:3128")
    monkeypatch.setenv("NO_PROXY", "localhost")
    (tmp_path / "etcdctl").write_text('#!/bin/sh\necho "\\"$NO_PROXY\\""\n')
    (tmp_path / "etcdctl").chmod(0o755)
    assert Binaries(str(tmp_path)).run_etcdctl("endpoint", "status") == "*"


def test_a_snapshot_may_take_as_long_as_it_needs(tmp_path: Path) -> None:
    """``etcdctl snapshot save`` only has a limit if it is given one."""
    (tmp_path / "etcdctl").write_text(
        '#!/bin/sh\ncase "$*$ETCDCTL_COMMAND_TIMEOUT" in *[0-9]s*) echo deadline exceeded >&2; exit 1;; esac\n'
    )
    (tmp_path / "etcdctl").chmod(0o755)
    of_host = Binaries(str(tmp_path))
    of_host.save(str(tmp_path / "snapshot.db"))
    with pytest.raises(SnapshotError, match="deadline"):
        of_host.run_etcdctl("endpoint", "status")


@pytest.mark.parametrize(
    ("output", "reason"),
    [
        ("info\nError: no space left on device\n", "no space left on device."),
        (
            (
                '2026-12-20T23:53:58Z\tfatal\tbatch_tx.go:279\tfailed to commit tx\t{"error": "write db: no space"}\n'
                "runtime.main\n\truntime/proc.go:290\n"
            ),
            "write db: no space.",
        ),
        (
            "panic: page 7 freed\n\ngoroutine 1 [running]:\nmain.main()\n\t/src/main.go:9 +0x1d\n",
            "panic: page 7 freed.",
        ),
        ('{"level":"fatal","msg":"discovery failed","error":"no data"}', "no data."),
        ('{"level":"fatal","msg":"no space"}', "no space."),
        ('{"level":"fatal"}', '{"level":"fatal"}.'),
        ("", "exit code 2."),
    ],
)
def test_the_reason_for_a_failure_is_extracted_from_stderr(output: str, reason: str) -> None:
    assert failure_reason(output, 2) == reason


@pytest.mark.skipif(os.geteuid() != 0, reason="only root has privileges to protect")
def test_root_runs_no_etcdctl_that_another_user_can_change(tmp_path: Path) -> None:
    etcdctl = tmp_path / "etcdctl"
    etcdctl.write_text(f"#!/bin/sh\ntouch {tmp_path}/ran; echo 1\n")
    etcdctl.chmod(0o755)
    os.chown(etcdctl, 65534, 0)
    with pytest.raises(SnapshotError, match=f"`chown -h root: {etcdctl}`"):
        Binaries(str(tmp_path)).run_etcdctl("member", "list")
    assert not (tmp_path / "ran").exists()
    os.chown(etcdctl, 0, 0)
    assert Binaries(str(tmp_path)).run_etcdctl("member", "list") == 1


def test_copied_binaries_survive_a_power_cut(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """An empty binary that an earlier release has left is replaced."""
    engine = tmp_path / "podman"
    engine.write_text('#!/bin/sh\ncase $1 in image) echo null;; cp) echo binary >"$3/${2##*/}";; esac\n')
    engine.chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    synced: list[Path] = []
    monkeypatch.setattr(os, "fsync", lambda descriptor: synced.append(Path(f"/proc/self/fd/{descriptor}").resolve()))
    directory = Path(binaries.copy_image_binaries("image", str(tmp_path)))
    assert sorted(path.name for path in synced[:3]) == ["etcd", "etcdctl", "etcdutl"]
    assert synced[3:] == [synced[0].parent, directory.parent]
    assert synced[0].parent != directory, "the directory gets its name afterwards"
    (directory / "etcdutl").write_text("")
    assert Path(binaries.copy_image_binaries("image", str(tmp_path)), "etcdutl").read_text() == "binary\n"


def test_the_copy_of_a_faster_process_is_used(instance: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    directory = instance / "programs" / "sha256-new"

    def finish_other_copy(_path: str) -> None:
        directory.mkdir(exist_ok=True)
        for name in ("etcd", "etcdctl"):
            (directory / name).write_text("faster")

    monkeypatch.setattr(binaries, "sync", finish_other_copy)
    assert instance_binaries(str(instance)).directory == str(directory)
    assert (directory / "etcd").read_text() == "faster"
    assert os.listdir(directory.parent) == [directory.name]


def test_a_container_that_cannot_be_created_is_not_a_missing_image(
    instance: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PATH", str(instance))
    working = (instance / "podman").read_text()
    (instance / "podman").write_text(
        "#!/bin/sh\ncase $1 in image) echo null;; *) echo Error: ENOSPC >&2; exit 125;; esac\n"
    )
    with pytest.raises(SnapshotError, match=r"podman create.* ENOSPC"):
        instance_binaries(str(instance))
    (instance / "docker").write_text(working)
    (instance / "docker").chmod(0o755)
    assert Path(instance_binaries(str(instance)).path("etcd")).is_file(), "the other engine is still tried"


def test_the_complete_error_for_a_failed_snapshot(tmp_path: Path) -> None:
    write_script(tmp_path / "etcdctl", "echo 'Error: connection refused' >&2; exit 1")
    for endpoint, named in (("", "http://127.0.0.1:2379"), ("http://n2", "http://n2")):
        with pytest.raises(SnapshotError) as raised:
            Binaries(str(tmp_path)).save(str(tmp_path / "snapshot.db"), endpoint)
        assert str(raised.value) == f"{named} returned no snapshot: connection refused."


def test_a_missing_login_is_named(tmp_path: Path) -> None:
    script = 'test "$ETCDCTL_USER" && echo [] && exit; echo "Error: etcdserver: user name is empty" >&2; exit 1'
    directory = str(write_script(tmp_path / "etcdctl", script).parent)
    anonymous, as_root = Binaries(directory), Binaries(directory, {"ETCDCTL_USER": "root"})
    file = str(tmp_path / "snapshot.db")
    tried(lambda: anonymous.save(file), lambda: as_root.save(file), mentions=["login_user and login_password"])
    tried(lambda: anonymous.run_etcdctl("member", "list"), lambda: as_root.run_etcdctl("member", "list"))


def test_etcdctl_gets_one_endpoint_and_no_inherited_settings(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("ETCDCTL_USER", "inherited")
    write_script(tmp_path / "etcdctl", """echo "[\\"$ETCDCTL_ENDPOINTS\\", \\"$ETCDCTL_USER\\"]\"""")
    programs = Binaries(str(tmp_path), {"ETCDCTL_ENDPOINTS": "http://n1,http://n2"})
    assert programs.run_etcdctl("get") == ["http://n1", ""]
    assert programs.run_etcdctl("get", endpoint="http://n3") == ["http://n3", ""]


@pytest.mark.parametrize(
    "error", [FileNotFoundError(errno.ENOENT, "ENOENT"), subprocess.TimeoutExpired("etcdctl", 300)]
)
def test_a_binary_that_is_missing_or_stalls_is_named(monkeypatch: pytest.MonkeyPatch, error: Exception) -> None:
    monkeypatch.setattr(binaries, "run_until_stalled", mock.Mock(side_effect=error))
    with pytest.raises(SnapshotError, match=r"etcdctl.*(ENOENT|300 s)"):
        Binaries("/nowhere").run_etcdctl("get")


@pytest.mark.parametrize(
    ("stderr", "expected"),
    [
        ("Error: snapshot missing hash but --skip-hash-check=false", "quorum.etcd.restore"),
        ("Error: expected sha256 [1], got [2]", DAMAGED.format("etcd.db")),
        ("Error: ENOSPC", "ENOSPC"),
    ],
    ids=["another format", "damaged", "other reason"],
)
def test_a_failed_restore_is_explained_and_not_repeated(tmp_path: Path, stderr: str, expected: str) -> None:
    programs, run = unprivileged_binaries(), mock.Mock(side_effect=[(1, "", stderr)])
    with mock.patch.object(programs, "_run_unprivileged", run), pytest.raises(SnapshotError, match=expected):
        programs.restore("etcd.db", str(tmp_path / "data"))
    assert os.listdir(tmp_path) == []


def unprivileged_binaries() -> Binaries:
    programs = Binaries("/nowhere")
    programs.owner = None
    return programs


def test_etcd_3_4_restores_with_etcdctl_and_without_a_revision_bump(tmp_path: Path) -> None:
    write_script(
        tmp_path / "etcdctl",
        """case "$*" in *--bump-revision*|*--mark-compacted*) echo 'unknown flag: --bump-revision' >&2; exit 1; esac
        mkdir "$5" && echo "$6" >"$5/options" && echo 'no sha256, missing hash' >&2""",
    )
    programs = unprivileged_binaries()
    programs.directory = str(tmp_path)
    programs.restore("etcd.db", str(tmp_path / "data"), "--bump-revision=9", "--mark-compacted", "--name=n1")
    assert (tmp_path / "data/options").read_text() == "--name=n1\n"


def test_a_snapshot_that_cannot_be_read_is_not_restored(tmp_path: Path) -> None:
    with pytest.raises(SnapshotError, match=r"missing\.db"):
        Binaries("/nowhere", owner=(4711, 4711)).restore(str(tmp_path / "missing.db"), str(tmp_path / "data"))


def test_scheduled_backups_use_the_configured_binaries_and_the_login_of_the_unit(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setenv("ETCDCTL_USER", "root")
    monkeypatch.delenv("ETCDCTL_PASSWORD", raising=False)
    server = UnmanagedServer(programs="/usr/bin", connection={"ETCDCTL_ENDPOINTS": "http://n1"})
    programs = scheduled_binaries(BackupConfig(server=server))
    assert (programs.directory, programs.connection) == (
        "/usr/bin",
        {"ETCDCTL_ENDPOINTS": "http://n1", "ETCDCTL_USER": "root"},
    )


class FakePodman:
    """Has an image with ``files``, whose ``PATH`` is ``/first:/second``. ``containers`` are the existing containers."""

    def __init__(self) -> None:
        self.files = {"/first/etcd", "/second/etcd", "/second/etcdctl"}
        self.containers: list[str] = []

    def __call__(self, _name: str, command: str, *words: str) -> tuple[int, str, str]:
        if command == "image":
            return 0, json.dumps(["HOME=/root", "PATH=/first:/second"]), ""
        if command == "create":
            self.containers.append("c1")
        elif command == "rm":
            self.containers.remove(words[0])
        elif (source := words[0].partition(":")[2]) in self.files:
            Path(words[1], os.path.basename(source)).write_text(source)
            if os.geteuid() == 0:
                os.chown(Path(words[1], os.path.basename(source)), 4711, 4711)
        else:
            return 125, "", "no such file"
        return 0, "c1", ""


@pytest.fixture
def podman(instance: Path, monkeypatch: pytest.MonkeyPatch) -> FakePodman:
    fake = FakePodman()
    monkeypatch.setattr(binaries, "_run_engine", fake)
    return fake


def test_binaries_are_copied_from_the_path_of_their_image_for_all_users(instance: Path, podman: FakePodman) -> None:
    directory = Path(instance_binaries(str(instance)).directory)
    assert {path.read_text() for path in directory.iterdir()} == {"/first/etcd", "/second/etcdctl"}
    statuses = [path.stat() for path in (directory, *directory.iterdir())]
    assert {(status.st_uid, stat.S_IMODE(status.st_mode)) for status in statuses} == {(os.geteuid(), 0o755)}
    assert podman.containers == []


def test_an_image_needs_etcd_and_etcdctl(instance: Path, podman: FakePodman) -> None:
    podman.files.remove("/second/etcdctl")
    with pytest.raises(SnapshotError, match="sha256:new"):
        instance_binaries(str(instance))
    assert (os.listdir(instance / "programs"), podman.containers) == ([], [])


@pytest.mark.usefixtures("podman")
@pytest.mark.parametrize("error_number", [errno.ENOSPC, errno.ENOTEMPTY], ids=["full disk", "incomplete other copy"])
def test_binaries_that_cannot_be_published_are_an_error(
    instance: Path, monkeypatch: pytest.MonkeyPatch, error_number: int
) -> None:
    def fail(_temporary: str, directory: str) -> None:
        if error_number == errno.ENOTEMPTY:
            os.mkdir(directory)
            Path(directory, "etcd").touch()
        raise OSError(error_number, "failure")

    monkeypatch.setattr(binaries, "move_atomically", fail)
    with pytest.raises(OSError, match="failure"):
        instance_binaries(str(instance))


@pytest.mark.parametrize("copied", ["binary", "", None], ids=["complete", "empty file", "nothing"])
def test_a_sandboxed_unit_lets_systemd_copy_the_binaries(
    instance: Path, monkeypatch: pytest.MonkeyPatch, copied: str | None
) -> None:
    directory = instance / "programs/sha256-new"

    def run(command: list[str], **_options: object) -> mock.Mock:
        assert (command[0], *command[-2:]) == ("systemd-run", "copy-binaries", str(instance))
        if copied is not None:
            directory.mkdir(parents=True)
            (directory / "etcd").write_text(copied)
        return mock.Mock(stderr="unit failed")

    monkeypatch.setenv("QUORUM_SANDBOXED", "1")
    monkeypatch.setattr(subprocess, "run", run)
    with contextlib.nullcontext() if copied else pytest.raises(SnapshotError, match="unit failed"):
        assert instance_binaries(str(instance)).directory == str(directory)


@pytest.mark.parametrize("may_unshare", [True, False], ids=["root", "another user"])
def test_a_user_namespace_is_only_created_if_the_network_namespace_needs_it(
    monkeypatch: pytest.MonkeyPatch, may_unshare: bool
) -> None:
    new_user, new_network = 0x10000000, 0x40000000
    libc = mock.Mock(unshare=mock.Mock(return_value=0 if may_unshare else -1))
    monkeypatch.setattr(ctypes, "CDLL", lambda _name: libc)
    binaries.isolate_network()
    assert libc.unshare.call_args.args == (new_network if may_unshare else new_user | new_network,)
