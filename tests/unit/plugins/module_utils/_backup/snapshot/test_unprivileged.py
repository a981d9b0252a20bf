# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""etcd and etcdutl run as the service user, and root takes their results back safely."""

from __future__ import annotations

import contextlib
import ctypes
import errno
import os
import pwd
import signal
import subprocess
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import unprivileged
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.server import run_temporary_server
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_system import FakeDisk

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can switch users")

USER = 4711
# Its arguments are: snapshot restore FILE --data-dir DIRECTORY
ETCDUTL = 'mkdir "$5" && cat "$3" >"$5/db" && id -u >"$5/user" && env >"$5/environment"'


def make_programs(directory: Path, name: str, script: str) -> Binaries:
    """Create one fake binary, and a data directory that belongs to the service user."""
    (directory / name).write_text(f"#!/bin/sh\n{script}\n")
    (directory / name).chmod(0o700)
    (directory / "member").mkdir()
    os.chown(directory / "member", USER, USER)
    (directory / "snapshot").write_text("keys")
    (directory / "snapshot").chmod(0o600)
    return Binaries(str(directory), {"ETCDCTL_PASSWORD": "hidden"}, str(directory / "member"))


def refuse(*_arguments: object) -> None:
    raise PermissionError(errno.EPERM, "Operation not permitted")


@pytest.mark.parametrize("has_acls", [True, False])
def test_etcdutl_runs_as_the_service_user_without_secrets(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, has_acls: bool
) -> None:
    monkeypatch.setenv("RESTIC_PASSWORD", "hidden")
    if not has_acls:
        monkeypatch.setattr(os, "setxattr", refuse)
    snapshot, result = tmp_path / "snapshot", tmp_path / "result"
    make_programs(tmp_path, "etcdutl", ETCDUTL).restore(str(snapshot), str(result))
    assert ((result / "user").read_text(), (result / "db").read_text()) == (f"{USER}\n", "keys")
    assert "hidden" not in (result / "environment").read_text()
    assert {path.stat().st_uid for path in (result, *result.iterdir())} == {0}
    assert snapshot.stat().st_mode & 0o777 == 0o600
    assert "system.posix_acl_access" not in os.listxattr(snapshot)


def test_a_temporary_server_runs_as_the_service_user(tmp_path: Path) -> None:
    programs = make_programs(tmp_path, "etcd", 'touch "$ETCD_DATA_DIR/db" && id -u; exit 1')
    (tmp_path / "copy").mkdir()
    with pytest.raises(SnapshotError, match=rf": {USER}\.$"), run_temporary_server(programs, str(tmp_path / "copy")):
        pass


@pytest.mark.parametrize("command", ['ln -s /dev/null "$5/link"', 'mkfifo "$5/pipe"', 'ln "$5/db" "$5/second"'])
def test_root_takes_back_only_regular_files(tmp_path: Path, command: str) -> None:
    programs = make_programs(tmp_path, "etcdutl", f"{ETCDUTL}; {command}")
    with pytest.raises(SnapshotError, match="/output"):
        programs.restore(str(tmp_path / "snapshot"), str(tmp_path / "result"))
    assert not (tmp_path / "result").exists()


def test_binaries_do_not_run_as_root_if_there_is_no_service_user(tmp_path: Path) -> None:
    for data_dir in ("", str(tmp_path), str(tmp_path / "missing")):
        assert 0 not in t.cast("unprivileged.Ids", unprivileged.find_owner(data_dir))


def test_scratch_data_moves_to_a_local_disk_if_the_share_refuses_chown(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    share, abandoned = tmp_path / "share", tmp_path / "local" / "quorum-etcd-scratch-killed"
    share.mkdir()
    (abandoned / "data").mkdir(parents=True)
    monkeypatch.setattr(os, "fchown", refuse)
    monkeypatch.setattr(unprivileged, "_LOCAL_SCRATCH", str(abandoned.parent))
    with unprivileged.scratch_directory(str(share), (USER, USER)) as scratch:
        assert list(abandoned.parent.iterdir()) == [Path(scratch)]
    assert not [*share.iterdir(), *abandoned.parent.iterdir()]


@pytest.mark.parametrize(("group", "is_kept"), [(USER, True), (0, False)])
def test_binaries_run_with_the_ids_of_the_data_but_never_in_the_group_of_root(
    tmp_path: Path, group: int, is_kept: bool
) -> None:
    os.chown(tmp_path, USER, group)
    uid, gid = t.cast("unprivileged.Ids", unprivileged.find_owner(str(tmp_path)))
    assert (uid, gid == group) == (USER, is_kept)


def test_a_child_drops_all_privileges_before_it_asks_for_the_signal(monkeypatch: pytest.MonkeyPatch) -> None:
    """Only root can change its groups, and a change of the user resets the signal."""
    system = mock.Mock()
    for name in ("setgroups", "setgid", "setuid"):
        monkeypatch.setattr(os, name, getattr(system, name))
    monkeypatch.setattr(ctypes, "CDLL", lambda _name: system)
    unprivileged.set_user_and_parent_death_signal((USER, 4712))
    *identity, no_new_privileges, death_signal = system.mock_calls
    assert identity == [mock.call.setgroups([]), mock.call.setgid(4712), mock.call.setuid(USER)]
    assert (no_new_privileges.args[0], death_signal.args) == (38, (1, signal.SIGKILL))


def test_scratch_data_stays_on_its_disk_if_it_can_be_lent(tmp_path: Path) -> None:
    with unprivileged.scratch_directory(str(tmp_path), (USER, USER)) as scratch:
        assert (Path(scratch).parent, os.listdir(scratch)) == (tmp_path, [])
    assert unprivileged.probe_scratch(str(tmp_path), (USER, USER)).parent == str(tmp_path)
    assert os.listdir(tmp_path) == []


@pytest.mark.parametrize("fault", ["chown is ignored", "the user cannot write"])
def test_the_local_disk_needs_space_if_the_share_cannot_be_lent(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, disk: FakeDisk, fault: str
) -> None:
    monkeypatch.setattr(unprivileged, "_LOCAL_SCRATCH", str(tmp_path))
    monkeypatch.setattr(
        subprocess, "run", lambda *_arguments, **_options: mock.Mock(returncode=fault != "chown is ignored")
    )
    if fault == "chown is ignored":
        monkeypatch.setattr(os, "fchown", lambda *_arguments: None)
    (tmp_path / "share").mkdir()
    assert unprivileged.probe_scratch(str(tmp_path / "share"), (USER, USER)).parent == str(tmp_path)
    disk.free = 1 << 20
    with pytest.raises(SnapshotError, match="2 MiB"), unprivileged.scratch_directory(
        str(tmp_path), (USER, USER), 2 << 20
    ):
        pass


@pytest.mark.parametrize("has_acls", [True, False])
def test_a_snapshot_only_needs_space_for_a_copy_without_acls(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, disk: FakeDisk, has_acls: bool
) -> None:
    snapshot = tmp_path / "snapshot"
    snapshot.write_text("keys")
    snapshot.chmod(0o600)
    try:
        with snapshot.open() as stream, unprivileged._grant_read_permission(stream.fileno(), USER):
            pass
    except OSError:
        pytest.skip("the file system has no ACLs")
    if not has_acls:
        monkeypatch.setattr(os, "setxattr", refuse)
    assert unprivileged.probe_scratch(str(tmp_path), (USER, USER)).copies_snapshots != has_acls
    disk.free = 0
    sharing = unprivileged.share_for_reading(str(snapshot), (USER, USER), str(tmp_path))
    with contextlib.nullcontext() if has_acls else pytest.raises(SnapshotError), sharing as shared:
        assert snapshot.samefile(shared.path)


def test_only_abandoned_scratch_directories_of_this_user_are_removed(tmp_path: Path) -> None:
    kept = [tmp_path / name for name in ("other", "quorum-etcd-scratch-foreign", "quorum-etcd-scratch-just-created")]
    for path in (kept[0] / "data", kept[1] / "data", kept[2], tmp_path / "quorum-etcd-scratch-killed/data"):
        path.mkdir(parents=True)
    os.chown(kept[1], USER, USER)
    with unprivileged.local_scratch_directory(str(tmp_path)):
        pass
    assert sorted(tmp_path.iterdir()) == kept


def test_the_id_for_the_binaries_belongs_to_no_user(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pwd, "getpwuid", {65533: "taken"}.__getitem__)
    assert unprivileged.find_owner("") == (65532, 65532)
