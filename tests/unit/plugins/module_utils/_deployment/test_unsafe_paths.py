# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The user nobody stands for the service user, and daemon for someone else."""

from __future__ import annotations

import dataclasses
import os
import shutil
import subprocess
import tempfile
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.containers import ReleaseBinaries
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import Files
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.unsafe_paths import (
    InstancePaths,
    correct_unsafe_paths,
    find_nested_directories,
    find_unsafe_paths,
    has_trusted_files,
    writable_directories,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files to other users")


@pytest.fixture
def root(monkeypatch: pytest.MonkeyPatch) -> t.Iterator[Path]:
    """Work in a directory that other users can enter, with a configuration and two releases."""
    with tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        directory.chmod(0o755)
        monkeypatch.chdir(directory)
        for release in ("opt/3.6.16", "bin"):
            Path(release).mkdir(parents=True)
            Path(release, "etcd").write_text('#!/bin/sh\necho "etcd Version: $(id -un)"\n')
            Path(release, "etcd").chmod(0o755)
        files = Files(f"{directory}/etc")
        files.select_release(f"{directory}/opt/3.6.16")
        files.write_environment({"ETCD_NAME": "a"})
        yield directory


def paths_in(root: Path, release: str = "opt/3.6.16") -> InstancePaths:
    return InstancePaths(f"{root}/etc", "nobody", f"{root}/opt", f"{root}/{release}", (f"{root}/data",))


def corrections(paths: InstancePaths) -> dict[str, str]:
    return {os.path.relpath(unsafe.path): unsafe.correction for unsafe in find_unsafe_paths(paths)}


def test_directories_and_own_binaries_are_taken_over(root: Path) -> None:
    paths = paths_in(root, "bin")
    assert corrections(paths) == {}
    for name in ("etc", "bin", "bin/etcd"):
        shutil.chown(name, "nobody")
    Path("etc").chmod(0o700)
    Path("opt").chmod(0o777)
    predicted = correct_unsafe_paths(paths, check_mode=True)
    assert corrections(paths) == dict.fromkeys(("etc", "opt", "bin", "bin/etcd"), "take-over")
    assert correct_unsafe_paths(paths, check_mode=False) == predicted
    assert correct_unsafe_paths(paths, check_mode=False) == []
    as_nobody = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
    assert subprocess.run([*as_nobody, "ls", "etc"], capture_output=True, check=False).returncode == 0


def test_a_path_of_someone_else_is_refused_before_anything_changes(root: Path) -> None:
    shutil.chown("etc", "nobody")
    shutil.chown("opt", "daemon")

    def use_other_directories() -> None:
        assert Path("etc").owner() == "nobody"
        correct_unsafe_paths(dataclasses.replace(paths_in(root, "bin"), release_dir=f"{root}/other"), check_mode=False)

    tried(
        lambda: correct_unsafe_paths(paths_in(root), check_mode=False), use_other_directories, mentions=[f"{root}/opt"]
    )


def test_the_data_directory_of_another_server_is_not_taken_over(root: Path) -> None:
    Path("opt/member/snap").mkdir(parents=True)
    shutil.chown("opt", "nobody")
    assert corrections(paths_in(root)) == {"opt": "refuse"}


def find_nested(root: Path, backup_dir: str, wal_dir: str = "data/member/wal", **fields: str) -> dict[str, str]:
    """Return the server's directory that each option's directory is inside."""
    paths = dataclasses.replace(paths_in(root), writable=writable_directories(f"{root}/data", f"{root}/{wal_dir}"))
    nested = find_nested_directories(dataclasses.replace(paths, **t.cast("t.Any", fields)), f"{root}/{backup_dir}")
    return {directory.option: os.path.relpath(directory.parent) for directory in nested}


def test_a_directory_of_root_inside_the_data_directory_is_found_before_either_exists(root: Path) -> None:
    assert find_nested(root, "data/member/backups/") == {"backup_dir": "data"}
    assert find_nested(root, "data-backups", release=f"{root}/data/bin") == {"release_path": "data"}
    releases = {"release_dir": f"{root}/data/opt", "release": f"{root}/data/opt/3.6.16"}
    assert find_nested(root, "backups", **releases) == {"release_dir": "data"}
    assert find_nested(root, "data/backups", service_user="root") == {}


@pytest.mark.parametrize(("owner", "nested"), [("nobody", {"backup_dir": "home"}), ("root", {})])
def test_backups_beside_the_data_are_nested_if_etcd_owns_the_parent(
    root: Path, owner: str, nested: dict[str, str]
) -> None:
    Path("home").mkdir()
    shutil.chown("home", owner)
    paths = dataclasses.replace(paths_in(root), config_dir=f"{root}/home/etc", writable=(f"{root}/home/default",))
    found = find_nested_directories(paths, f"{root}/home/backups")
    assert {directory.option: os.path.relpath(directory.parent) for directory in found} == nested


def test_a_link_does_not_hide_a_directory_inside_the_data_directory(root: Path) -> None:
    Path("data").symlink_to("disk")
    assert find_nested(root, "disk/backups") == {"backup_dir": "data"}


@pytest.mark.parametrize(
    ("owner", "mode", "is_nested"),
    [("", 0, True), ("nobody", 0o755, True), ("root", 0o755, False), ("root", 0o1777, False)],
    ids=["created for etcd", "of etcd", "of root", "shared"],
)
def test_a_directory_beside_the_wal_is_nested_unless_root_can_trust_the_parent(
    root: Path, owner: str, mode: int, is_nested: bool
) -> None:
    if owner:
        Path("disk").mkdir()
        Path("disk").chmod(mode)
        shutil.chown("disk", owner)
    assert find_nested(root, "disk/backups", "disk/wal") == ({"backup_dir": "disk"} if is_nested else {})


def test_a_directory_that_etcd_writes_or_that_is_shared_is_not_taken_over(root: Path) -> None:
    shutil.chown("etc", "nobody")
    root.chmod(0o777)
    paths = dataclasses.replace(paths_in(root), writable=(f"{root}/etc",))
    assert corrections(paths) == {".": "refuse", "etc": "refuse"}


def test_a_changeable_release_of_the_collection_is_never_given_to_root(root: Path) -> None:
    shutil.chown("opt/3.6.16/etcd", "nobody")
    assert not has_trusted_files("opt/3.6.16")
    assert corrections(paths_in(root)) == {"opt/3.6.16/etcd": "reinstall"}
    with pytest.raises(Refused, match=r"nobody.*chown -h root: \S*/opt/3\.6\.16/etcd`"):
        correct_unsafe_paths(paths_in(root), check_mode=False)


@pytest.mark.parametrize(
    ("name", "owner", "mode", "user"),
    [
        ("bin", "root", 0o755, "root"),
        ("bin", "daemon", 0o755, "daemon"),
        ("bin/etcd", "daemon", 0o755, "daemon"),
        ("bin", "root", 0o777, "nobody"),
    ],
)
def test_root_only_runs_a_trusted_binary(root: Path, name: str, owner: str, mode: int, user: str) -> None:
    def run(args: list[str], **_options: t.Any) -> tuple[int, str, str]:
        done = subprocess.run(args, capture_output=True, text=True, check=False)
        return done.returncode, done.stdout, done.stderr

    shutil.chown(name, owner)
    Path(name).chmod(mode)
    assert ReleaseBinaries(None, run).version(f"{root}/bin") == user


@pytest.mark.parametrize("record", ["previous", "adopted"])
@pytest.mark.parametrize("changeable", ["", "unit"])
def test_a_unit_of_the_service_user_is_never_restored(root: Path, record: str, changeable: str) -> None:
    files = Files(f"{root}/etc")
    files.save_previous(unit="[Service]", unmanaged=True)
    Path("etc/previous").rename(f"etc/{record}")
    assert files.read_pre_adoption_files() is not None
    shutil.chown(f"etc/{record}/{changeable}", "nobody")
    assert files.read_pre_adoption_files() is None
    assert not files.observed().previous
    correct_unsafe_paths(paths_in(root), check_mode=False)
    assert [path.read_text() for path in root.glob(f"etc/untrusted-*/{record}/unit")] == ["[Service]"]


def test_generated_files_are_rewritten_and_not_rolled_back_to(root: Path) -> None:
    files, environment = Files(f"{root}/etc"), {"ETCD_NAME": "a", "LD_PRELOAD": "/x.so"}
    files.write_environment(environment)
    for name in ("etc/etcd.env", "etc/release"):
        os.lchown(name, 65534, -1)
    assert corrections(paths_in(root)) == {"etc/etcd.env": "rewrite", "etc/release": "rewrite"}
    files.save_previous(unit="[Service]")
    previous = files.previous()
    assert previous is not None
    assert (previous.variables["ETCD_NAME"], previous.release) == ("a", None)
    assert "LD_PRELOAD" not in previous.variables
    assert files.write_environment(environment)
    assert files.select_release(f"{root}/opt/3.6.16")
    assert corrections(paths_in(root)) == {}
