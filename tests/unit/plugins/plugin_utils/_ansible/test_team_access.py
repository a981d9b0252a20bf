# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Several Unix users work in one project directory."""

from __future__ import annotations

import contextlib
import datetime as dt
import os
import subprocess
import tempfile
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import CLIENTS, Directory, Update
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.operator import write_operator_files
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

NOW = dt.datetime.now(dt.timezone.utc)
ANN, BOB, STRANGER, TEAM = 61001, 61002, 61003, 61000

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="needs root")


@pytest.fixture
def project(monkeypatch: pytest.MonkeyPatch) -> t.Iterator[Path]:
    """Yield a directory of the team, which all users can reach, unlike ``tmp_path``."""
    with tempfile.TemporaryDirectory(dir="/tmp") as path:
        run_site(Path(path, "imports"))  # the other users may not be able to read Python's modules
        os.chown(path, ANN, TEAM)
        os.chmod(path, 0o2775)
        monkeypatch.chdir(path)
        yield Path(path)


@contextlib.contextmanager
def as_user(uid: int) -> t.Iterator[None]:
    groups, gid, umask = os.getgroups(), os.getegid(), os.umask(0o022)
    os.setgroups([] if uid == STRANGER else [TEAM])
    os.setegid(uid)
    os.seteuid(uid)
    try:
        yield
    finally:
        os.seteuid(0)
        os.setegid(gid)
        os.setgroups(groups)
        os.umask(umask)


def run_site(project: Path, uid: int = 0, *, rotates: bool = False) -> None:
    with as_user(uid):
        directory = Directory(str(project / ".etcd/pki/etcd"))
        if directory.trusts() is None or rotates:
            directory.apply(Update("etcd", replace=rotates), NOW)
        directory.authority(CLIENTS, NOW)
        write_operator_files(directory, ["https://192.0.2.11:2379"], NOW)
        assert directory.read("operator.key")


def test_the_team_can_work_and_nobody_else_can_read_keys(project: Path) -> None:
    run_site(project, ANN)
    run_site(project, BOB, rotates=True)
    run_site(project, ANN)

    assert {path.stat().st_mode & 0o777 for path in project.glob(".etcd/**/*.key")} == {0o640}
    with pytest.raises(InvalidInput):
        run_site(project, STRANGER)


@pytest.mark.parametrize("mode", [0o775, 0o2755, 0o2777, 0o3775])
def test_keys_stay_private_in_other_directories(mode: int, project: Path) -> None:
    project.chmod(mode)
    run_site(project, ANN)
    assert {path.stat().st_mode & 0o777 for path in project.glob(".etcd/**/*.key")} == {0o600}
    assert (project / ".etcd/pki/etcd").stat().st_mode & 0o777 == 0o700


def test_a_private_directory_stays_private_until_its_owner_shares_it(project: Path) -> None:
    project.chmod(0o2755)
    run_site(project, ANN)
    project.chmod(0o2775)
    run_site(project, ANN, rotates=True)
    private = project / ".etcd/pki/etcd"
    with pytest.raises(InvalidInput, match=f"{private} on the controller"):
        run_site(project, BOB)

    def follow(*command: str) -> None:
        subprocess.run([*command, private], check=True)
        run_site(project, BOB, rotates=True)

    def share() -> None:
        follow("chmod", "-R", "g+rwX")
        run_site(project, ANN)

    def change_owner() -> None:
        private.chmod(0o700)
        follow("chown", "-R", str(BOB))

    tried(
        lambda: run_site(project, BOB),
        share,
        change_owner,
        mentions=["chmod -R g+rwX", "docs/guides/teams.md", "chown -R"],
    )
