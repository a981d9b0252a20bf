# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import time
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import (
    Binaries,
    failure_reason,
    find_executable,
    instance_binaries,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic import Restic
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_system import write_script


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


def test_binaries_of_images_that_were_unused_for_a_day_are_removed(instance: Path) -> None:
    copies = instance / "programs"
    for name, age in (("sha256-old", 90_000), ("sha256-former", 3600)):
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
    of_host.save("snapshot.db")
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
        ("", "exit code 2."),
    ],
)
def test_the_reason_for_a_failure_is_extracted_from_stderr(output: str, reason: str) -> None:
    assert failure_reason(output, 2) == reason


def test_restic_is_found_where_sudo_hides_it(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Red Hat's secure_path has no /usr/local/bin."""
    (tmp_path / "restic").write_text('#!/bin/sh\necho \'{"id": "a"}\'\n')
    (tmp_path / "restic").chmod(0o755)
    monkeypatch.setenv("PATH", "/nowhere")
    monkeypatch.setattr(binaries, "_USUAL_PATH", f"{tmp_path}:/usr/bin:/bin")
    assert find_executable("restic") == str(tmp_path / "restic")
    assert Restic("etcd", {}).identify() == "a"


@pytest.mark.skipif(os.geteuid() != 0, reason="only root has privileges to protect")
def test_root_runs_no_etcdctl_that_another_user_can_change(tmp_path: Path) -> None:
    etcdctl = tmp_path / "etcdctl"
    etcdctl.write_text(f"#!/bin/sh\ntouch {tmp_path}/ran; echo 1\n")
    etcdctl.chmod(0o755)
    os.chown(etcdctl, 65534, 0)
    with pytest.raises(SnapshotError, match=f"`chown root: {etcdctl}`"):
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
