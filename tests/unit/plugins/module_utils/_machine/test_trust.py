# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import pwd
import re
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._machine import trust
from ansible_collections.quorum.etcd.plugins.module_utils._machine.trust import (
    find_untrusted,
    reclaim_directory,
    require_trusted,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import printed_by, tried

needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files to other users")
NOBODY = pwd.getpwnam("nobody")


def untrusted_part(path: Path) -> str:
    found = find_untrusted(str(path))
    return os.path.basename(found.path) if found else ""


def test_a_directory_that_all_users_can_write_is_not_trusted(tmp_path: Path) -> None:
    (tmp_path / "open/own").mkdir(parents=True)
    assert untrusted_part(tmp_path / "open/own/missing/file") == ""
    (tmp_path / "open").chmod(0o777)
    assert untrusted_part(tmp_path / "open/own/missing/file") == "open"
    (tmp_path / "open").chmod(0o1777)
    assert untrusted_part(tmp_path / "open/own") == "", "nobody else can replace an entry of a sticky directory"
    assert untrusted_part(tmp_path / "open") == "open", "but anybody can add an entry"


def test_symbolic_links_are_followed(tmp_path: Path) -> None:
    (tmp_path / "open/own").mkdir(parents=True)
    (tmp_path / "relative").symlink_to("open/../open/own")
    (tmp_path / "absolute").symlink_to(tmp_path / "relative")
    (tmp_path / "loop").symlink_to("loop")
    assert untrusted_part(tmp_path / "absolute") == ""
    (tmp_path / "open").chmod(0o757)
    assert untrusted_part(tmp_path / "absolute") == "open"
    with pytest.raises(OSError, match="symbolic links"):
        find_untrusted(str(tmp_path / "loop"))


def test_a_link_is_followed_before_the_parent_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "elsewhere/target").mkdir(parents=True)
    (tmp_path / "elsewhere/open").mkdir()
    (tmp_path / "elsewhere/open").chmod(0o777)
    (tmp_path / "link").symlink_to("elsewhere/target")
    assert untrusted_part(tmp_path / "link/../open") == "open"
    monkeypatch.chdir(tmp_path)
    assert untrusted_part(Path("link/../open")) == "open"


def test_a_missing_directory_does_not_hide_its_siblings(tmp_path: Path) -> None:
    (tmp_path / "open").mkdir()
    (tmp_path / "open").chmod(0o777)
    assert untrusted_part(tmp_path / "missing/../open") == "open"


@needs_root
def test_the_group_of_another_user_must_not_write(tmp_path: Path) -> None:
    directory = tmp_path / "shared"
    directory.mkdir()
    directory.chmod(0o775)
    assert untrusted_part(directory) == ""
    os.chown(directory, 0, NOBODY.pw_gid)
    assert untrusted_part(directory) == "shared"


@needs_root
def test_a_directory_of_the_service_user_is_given_to_root(tmp_path: Path) -> None:
    directory = tmp_path / "etcd"
    directory.mkdir(mode=0o700)
    os.chown(directory, NOBODY.pw_uid, 0)
    with pytest.raises(Refused, match="nobody"):
        reclaim_directory(str(directory), "etcd")
    with pytest.raises(Refused, match="nobody"):
        reclaim_directory(str(directory / "below"), "nobody")
    reclaim_directory(str(directory), "nobody")
    status = directory.stat()
    assert (status.st_uid, status.st_gid, status.st_mode & 0o777) == (0, NOBODY.pw_gid, 0o750)


@needs_root
@pytest.mark.parametrize("content", ["member/snap", "0000000000000000-0000000000000000.wal"])
def test_a_directory_with_the_data_of_a_server_keeps_its_owner(tmp_path: Path, content: str) -> None:
    (tmp_path / "data" / content).mkdir(parents=True)
    os.chown(tmp_path / "data", NOBODY.pw_uid, NOBODY.pw_gid)
    (tmp_path / "link").symlink_to("data")
    tried(
        lambda: reclaim_directory(str(tmp_path / "link"), "nobody"),
        lambda: reclaim_directory(str(tmp_path / "other"), "nobody"),
    )
    assert (tmp_path / "data").stat().st_uid == NOBODY.pw_uid


@pytest.mark.parametrize("name", ["service", "service/backups", "link/backups"])
def test_no_remedy_takes_a_directory_from_its_users(tmp_path: Path, name: str) -> None:
    (tmp_path / "service").mkdir()
    (tmp_path / "service").chmod(0o777)
    (tmp_path / "link").symlink_to("service")

    def check() -> None:
        require_trusted(str(tmp_path / name))

    tried(check, lambda: require_trusted(str(tmp_path / "other/backups")), mentions=[str(tmp_path / "service")])
    assert not re.search("chown|chmod", printed_by(check) or "")


def test_the_remedy_makes_a_binary_trusted(tmp_path: Path) -> None:
    binary = tmp_path / "etcdctl"
    binary.touch()
    binary.chmod(0o777)

    def correct() -> None:
        binary.chmod(0o755)
        require_trusted(str(binary))

    tried(lambda: require_trusted(str(binary)), correct, mentions=[f"chown -h root: {binary}", f"chmod go-w {binary}"])


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
@pytest.mark.parametrize(
    ("gid", "is_debian", "is_trusted"), [(50, True, True), (50, False, False), (20050, True, False)]
)
def test_only_debians_own_group_staff_is_trusted(
    gid: int, is_debian: bool, is_trusted: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(trust, "_group_name", lambda _gid: "staff")
    monkeypatch.setattr(trust, "_DEBIAN_VERSION_FILE", str(tmp_path if is_debian else tmp_path / "missing"))
    os.chown(tmp_path, 0, gid)
    tmp_path.chmod(0o775)
    assert trust.is_changeable_by_others(str(tmp_path)) != is_trusted
