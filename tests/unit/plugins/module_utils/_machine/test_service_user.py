# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import stat
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import DataError, ServiceError
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import (
    Owner,
    directory_problem,
    ensure_private_directory,
    take_over_wal_parent,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def mode_of(path: Path) -> int:
    return stat.S_IMODE(path.lstat().st_mode)


class Unprivileged(Owner):
    """Never changes ownership, even if the tests run as root."""

    unprivileged = True


@pytest.mark.parametrize("mode", [None, 0o755, 0o700])
def test_directory_becomes_private(tmp_path: Path, mode: int | None) -> None:
    path = tmp_path / "a" / "b"
    if mode is not None:
        path.mkdir(parents=True)
        path.chmod(mode)
    wrong = directory_problem(str(path), Unprivileged("u", "g"))
    assert bool(wrong) is (mode != 0o700)
    ensure_private_directory(str(path), Unprivileged("u", "g"))
    assert mode_of(path) == 0o700
    assert directory_problem(str(path), Unprivileged("u", "g")) == ""


def test_file_is_not_a_directory(tmp_path: Path) -> None:
    (tmp_path / "x").write_text("")
    assert directory_problem(str(tmp_path / "x"), Unprivileged("u", "g")) == "not a directory"


def resolved(name: str | int, dir_fd: int | None = None, **_options: t.Any) -> str:
    """Return the path of the file that a call names through a descriptor."""
    name = f"/proc/self/fd/{name}" if isinstance(name, int) else name
    return os.path.realpath(name if dir_fd is None else f"/proc/self/fd/{dir_fd}/{name}")


def test_owner_of_the_directory_is_set_after_that_of_its_content(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = tmp_path / "data"
    (path / "member").mkdir(parents=True, mode=0o700)
    (path / "member" / "db").write_text("")
    calls: list[tuple[str, int, int]] = []
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    monkeypatch.setattr(os, "chown", lambda name, uid, gid, **at: calls.append((resolved(name, **at), uid, gid)))
    monkeypatch.setattr(Owner, "ids", lambda _self: (4711, 4712))
    assert directory_problem(str(path), Owner("u", "g")).startswith(("mode", "owner"))
    ensure_private_directory(str(path), Owner("u", "g"))
    assert calls == [(str(name), 4711, 4712) for name in (path / "member" / "db", path / "member", path)]


def test_created_parent_directories_get_the_same_owner(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    calls: list[str] = []
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    monkeypatch.setattr(os, "chown", lambda name, *_ids: calls.append(resolved(name)))
    monkeypatch.setattr(Owner, "ids", lambda _self: (4711, 4712))
    ensure_private_directory(f"{tmp_path}/srv/wal/etcd/", Owner("u", "g"))
    assert calls[0] == str(tmp_path / "srv" / "wal")
    assert str(tmp_path / "srv") not in calls
    assert [mode_of(tmp_path / "srv" / name) for name in ("wal", "wal/etcd")] == [0o755, 0o700]
    calls.clear()
    ensure_private_directory(str(tmp_path / "srv" / "wal" / "other"), Owner("u", "g"))
    assert calls == [str(tmp_path / "srv" / "wal" / "other")]


@pytest.mark.parametrize("suffix", ["", "/", "//", "/."])
@pytest.mark.parametrize(("uid", "allowed"), [(0, True), (4711, False)])
def test_only_links_of_root_are_followed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, uid: int, allowed: bool, suffix: str
) -> None:
    (tmp_path / "there").mkdir(mode=0o755)
    (tmp_path / "link").symlink_to("there")
    really = os.lstat

    def lstat(path: t.Any, **options: t.Any) -> os.stat_result:
        observed = list(really(path, **options))
        observed[4] = uid
        return os.stat_result(observed)

    monkeypatch.setattr(os, "geteuid", lambda: 0)
    monkeypatch.setattr(os, "lstat", lstat)
    monkeypatch.setattr(os, "chown", lambda *_args: None)
    monkeypatch.setattr(Owner, "ids", lambda _self: (4711, 4712))
    if allowed:
        ensure_private_directory(f"{tmp_path}/link{suffix}", Owner("u", "g"))
    else:
        with pytest.raises(DataError, match=f"{tmp_path}/link .*root"):
            ensure_private_directory(f"{tmp_path}/link{suffix}", Owner("u", "g"))
    assert mode_of(tmp_path / "there") == (0o700 if allowed else 0o755)

    def replace() -> None:
        (tmp_path / "link").unlink()
        (tmp_path / "link").mkdir()
        ensure_private_directory(str(tmp_path / "link"), Owner("u", "g"))

    def own() -> None:
        nonlocal uid
        uid = 0
        ensure_private_directory(str(tmp_path / "link"), Owner("u", "g"))

    if not allowed:
        tried(
            lambda: ensure_private_directory(str(tmp_path / "link"), Owner("u", "g")),
            own,
            replace,
        )


@pytest.mark.parametrize(
    ("owner", "home", "text"),
    [
        (Owner("etcd", "etcd"), "/var/lib/etcd", 'u etcd - "etcd" /var/lib/etcd\n'),
        (Owner("etcd", "db"), "/var/lib/etcd", 'g db -\nu etcd -:db "etcd" /var/lib/etcd\n'),
        (Owner("etcd", "etcd"), "/with:colon", 'u etcd - "etcd" -\n'),
        (Owner("etcd", "etcd"), "/with blank", 'u etcd - "etcd" -\n'),
    ],
)
def test_create_user_with_sysusers(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, owner: Owner, home: str, text: str
) -> None:
    calls: list[list[str]] = []

    def run(args: list[str], **options: t.Any) -> tuple[int, str, str]:
        calls.append(args)
        return 0, "", ""

    monkeypatch.setattr(Owner, "is_missing", lambda _self: not calls)
    owner.create(run, home=home, sysusers_dir=str(tmp_path / "sysusers.d"))
    assert (tmp_path / "sysusers.d" / "etcd.conf").read_text() == text
    assert calls == [["systemd-sysusers", str(tmp_path / "sysusers.d" / "etcd.conf")]]


def test_an_existing_sysusers_file_stays(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "etcd.conf").write_text("g backup -\n")
    monkeypatch.setattr(Owner, "is_missing", lambda _self: False)

    def run(args: list[str], **options: t.Any) -> tuple[int, str, str]:
        return 0, "", ""

    Owner("etcd", "etcd").create(run, home="/x", sysusers_dir=str(tmp_path))
    assert {path.read_text() for path in tmp_path.iterdir()} == {"g backup -\n", 'u etcd - "etcd" /x\n'}


def test_create_user_with_another_group_where_sysusers_cannot(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """systemd 239 takes the group for a number."""
    calls: list[list[str]] = []

    def run(args: list[str], **options: t.Any) -> tuple[int, str, str]:
        calls.append(args)
        return int(args[0] == "systemd-sysusers"), "", "Failed to parse UID: -:db"

    monkeypatch.setattr(Owner, "is_missing", lambda _self: calls[-1][0] != "useradd")
    Owner("etcd", "db").create(run, home="/var/lib/etcd", sysusers_dir=str(tmp_path))
    assert [args[0] for args in calls] == ["systemd-sysusers", "groupadd", "useradd"]
    assert {"--system", "--home-dir=/var/lib/etcd", "--gid=db", "etcd"} <= set(calls[-1])
    assert not list(tmp_path.iterdir())


def test_create_user_fails(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def run(args: list[str], **options: t.Any) -> tuple[int, str, str]:
        return 1, "", "creation failed"

    def create() -> None:
        Owner("etcd", "etcd").create(run, home="/x", sysusers_dir=str(tmp_path))

    def create_manually() -> None:
        monkeypatch.setattr(Owner, "is_missing", lambda _self: False)
        create()

    monkeypatch.setattr(Owner, "is_missing", lambda _self: True)
    with pytest.raises(ServiceError, match="creation failed"):
        create()
    assert not list(tmp_path.iterdir())
    tried(create, create_manually)


def test_data_of_another_user_is_corrected_in_a_correct_directory(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A unit may have run as root, in a directory that belongs to another user."""
    owners = {str(tmp_path): (7, 7), f"{tmp_path}/member": (0, 0), f"{tmp_path}/member/snap": (7, 7)}
    (tmp_path / "member/snap").mkdir(parents=True)
    tmp_path.chmod(0o700)
    real = os.stat

    def stat(path: str, **options: t.Any) -> t.Any:
        status = real(path, **options)
        values = list(status)
        values[4:6] = owners.get(resolved(path, **options), (status.st_uid, status.st_gid))
        return os.stat_result(values)

    changed: list[str] = []

    def chown(name: str, *ids: int, **options: t.Any) -> None:
        path = resolved(name, **options)
        changed.append(path)
        owners[path] = (ids[0], ids[1])

    monkeypatch.setattr(Owner, "unprivileged", False)
    monkeypatch.setattr(Owner, "ids", lambda _self: (7, 7))
    monkeypatch.setattr(os, "stat", stat)
    monkeypatch.setattr(os, "fstat", lambda descriptor: stat(f"/proc/self/fd/{descriptor}"))
    monkeypatch.setattr(os, "chown", chown)
    assert directory_problem(str(tmp_path), Owner("etcd", "etcd")).startswith("owner ")
    ensure_private_directory(str(tmp_path), Owner("etcd", "etcd"))
    assert changed == [f"{tmp_path}/member/snap", f"{tmp_path}/member", str(tmp_path)]
    assert directory_problem(str(tmp_path), Owner("etcd", "etcd")) == ""


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can change owners")
def test_files_that_root_has_left_are_corrected_but_no_link(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Owner, "ids", lambda _self: (4711, 4712))
    owner, data = Owner("etcd", "etcd"), tmp_path / "data"
    (data / "member/snap").mkdir(parents=True)
    ensure_private_directory(str(data), owner)
    (data / "member/wal").mkdir()
    (data / ".aside-restored").mkdir()
    corrected = [data / "member/snap/db", data / "member/wal/0.wal"]
    kept = [tmp_path / "linked", tmp_path / "hard-linked", data / ".aside-restored/db"]
    for path in (*corrected, *kept):
        path.touch()
    (data / "member/snap/link").symlink_to(kept[0])
    os.link(kept[1], data / "member/snap/hard-link")

    assert directory_problem(str(data), owner)
    ensure_private_directory(str(data), owner)

    assert {path.stat().st_uid for path in (*corrected, data / "member/wal")} == {4711}
    assert {path.stat().st_uid for path in kept} == {0}
    assert directory_problem(str(data), owner) == ""


PREVIOUS_UID, NEW_UID = 4700, 4711
needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can change owners")


@needs_root
def test_new_owner_gets_neither_linked_files_of_others_nor_lost_and_found(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    data, outside = tmp_path / "data", tmp_path / "outside"
    own = [data, data / "member", data / "member" / "db", data / "member" / "link"]
    foreign = [outside, outside / "file", data / "lost+found", data / "lost+found" / "#12"]
    for directory in (own[1], foreign[0], foreign[2]):
        directory.mkdir(parents=True)
    for file in (own[2], foreign[1], foreign[3]):
        file.touch()
    own[3].symlink_to(outside)
    os.link(outside / "file", data / "member" / "hard-link")
    os.link(data / "member" / "db", data / "copy")
    for path in own:
        os.lchown(path, PREVIOUS_UID, PREVIOUS_UID)
    monkeypatch.setattr(Owner, "ids", lambda _self: (NEW_UID, NEW_UID))

    ensure_private_directory(str(data), Owner("u", "g"))

    assert {path.lstat().st_uid for path in own} == {NEW_UID}
    assert {path.lstat().st_uid for path in foreign} == {0}
    assert directory_problem(str(data), Owner("u", "g")) == ""


@needs_root
@pytest.mark.parametrize(
    ("parent_uid", "neighbour", "expected_uid"),
    [
        (PREVIOUS_UID, "lost+found", NEW_UID),
        (PREVIOUS_UID, "other", PREVIOUS_UID),
        (0, "wal.tmp", 0),
        (5, "wal.tmp", 5),
    ],
)
def test_parent_of_the_wal_changes_its_owner_only_if_it_was_made_for_the_wal(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, parent_uid: int, neighbour: str, expected_uid: int
) -> None:
    parent = tmp_path / "disk"
    for name in ("wal", neighbour):
        (parent / name).mkdir(parents=True)
    os.chown(parent / "wal", PREVIOUS_UID, PREVIOUS_UID)
    os.chown(parent, parent_uid, parent_uid)
    monkeypatch.setattr(Owner, "ids", lambda _self: (NEW_UID, NEW_UID))
    take_over_wal_parent(DataDirectories.of(f"{tmp_path}/data", f"{parent}/wal"), Owner("u", "g"))
    assert parent.stat().st_uid == expected_uid
