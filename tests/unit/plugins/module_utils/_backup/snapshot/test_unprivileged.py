# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""etcd and etcdutl run as the service user, and root takes their results back safely."""

from __future__ import annotations

import errno
import os
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import unprivileged
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.server import run_temporary_server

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
