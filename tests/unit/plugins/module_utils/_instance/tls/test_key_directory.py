# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import shutil
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused, ServiceError
from ansible_collections.quorum.etcd.plugins.module_utils._instance.tls import key_directory
from ansible_collections.quorum.etcd.plugins.module_utils._instance.tls.key_directory import KeyDirectory
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


@pytest.mark.parametrize(
    ("file", "seen", "first", "refused"),
    [
        ("tls/peer.crt", (), True, False),
        ("tls/peer-ca-111111111111.crt", ("peer-ca-111111111111.crt",), True, False),
        ("tls/peer-ca-111111111111.crt", ("peer-ca-222222222222.crt",), False, True),
        ("etcd.env", (), False, False),
        ("etcd.env", (), True, True),
        ("bootstrap.env", (), True, True),
    ],
)
def test_files_of_a_concurrent_run_are_not_overwritten(
    tmp_path: Path, file: str, seen: tuple[str, ...], first: bool, refused: bool
) -> None:
    (tmp_path / "tls").mkdir()
    (tmp_path / file).touch()
    directory = KeyDirectory(str(tmp_path / "tls"), Owner.current(), lambda *_args, **_more: (1, "", ""))
    if not refused:
        directory.refuse_concurrent_changes(seen, first=first)
        return
    # A new run is planned with what is there now.
    tried(
        lambda: directory.refuse_concurrent_changes(seen, first=first),
        lambda: directory.refuse_concurrent_changes(os.listdir(tmp_path / "tls"), first=False),
    )


def test_links_are_not_followed(tmp_path: Path) -> None:
    """An application owns the directory of its certificates, and could get any file of the host by a link."""
    secret = tmp_path / "shadow"
    secret.write_text("root:hash")
    secret.chmod(0o600)
    (tmp_path / "tls").mkdir()
    (tmp_path / "tls/client.crt").symlink_to(secret)
    directory = KeyDirectory(str(tmp_path / "tls"), Owner.current(), lambda *_args, **_more: (1, "", ""))
    for read in (directory.correct_owner_and_mode, directory.read_certificates):
        with pytest.raises(Refused, match="symbolic link"):
            read(["client.crt"])
    assert secret.stat().st_mode & 0o777 == 0o600


def test_a_key_that_did_not_fit_on_the_disk_is_created_by_the_next_run(tmp_path: Path) -> None:
    """openssl ignores that the disk is full."""
    full = True

    def run(args: list[str], **_more: t.Any) -> tuple[int, str, str]:
        if "-out" in args or "-N" in args:
            Path(args[-1]).write_text("" if full else "key")
            return 0, "", ""
        there = Path(args[args.index("-in" if "-in" in args else "-f") + 1]).read_text()
        return (0, f"public {there}", "") if there else (1, "", "Could not read key")

    directory = KeyDirectory(str(tmp_path), Owner.current(), run)
    with pytest.raises(ServiceError, match="Could not read key"):
        directory.create_keys(["server"])
    assert list(tmp_path.iterdir()) == []
    full = False
    (tmp_path / "server.key").touch()  # by the first release
    assert directory.create_keys(["server"]) == ["server"]
    assert directory.public_keys(["server"]) == {"server": "public key"}
    assert [path.name for path in tmp_path.iterdir()] == ["server.key"]


@pytest.mark.skipif(shutil.which("ssh-keygen") is None, reason="needs ssh-keygen")
def test_without_openssl_a_key_that_the_group_reads_is_usable(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """ssh-keygen refuses to load a key file with the mode that a member's keys have."""

    def run(args: list[str], **_more: t.Any) -> tuple[int, str, str]:
        done = subprocess.run(args, check=False, capture_output=True, text=True)
        return done.returncode, done.stdout, done.stderr

    monkeypatch.setattr(key_directory, "find_executable", lambda name: "" if name == "openssl" else name)
    directory = KeyDirectory(str(tmp_path), Owner.current(), run, group_reads=True)
    directory.create_keys(["peer"])
    assert directory.public_keys(["peer"])["peer"].startswith("-----BEGIN PUBLIC KEY-----\n")
    assert [(path.name, path.stat().st_mode & 0o777) for path in tmp_path.iterdir()] == [("peer.key", 0o640)]


def test_without_programs_no_key_is_created(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def run(args: list[str], **_more: t.Any) -> tuple[int, str, str]:
        if "-out" in args:
            Path(args[-1]).write_text("key")
        return 0, "", ""

    def install() -> None:
        monkeypatch.setattr(
            key_directory, "find_executable", lambda name: f"/usr/bin/{name}" if name == "openssl" else ""
        )
        directory.create_keys(["server"])

    directory = KeyDirectory(str(tmp_path), Owner.current(), run)
    monkeypatch.setattr(key_directory, "find_executable", lambda _name: "")
    tried(lambda: directory.create_keys(["server"]), install)


def test_a_damaged_key_is_named_and_kept(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """It may be an application's own, in a format that openssl does not read."""
    monkeypatch.chdir(tmp_path)
    key = Path("tls/client.key")
    key.parent.mkdir()
    key.write_text("x")

    def openssl(args: list[str], **_more: t.Any) -> tuple[int, str, str]:
        done = subprocess.run(args, check=False, capture_output=True, text=True)
        return done.returncode, done.stdout, done.stderr

    directory = KeyDirectory("tls", Owner.current(), openssl)

    def run() -> None:
        directory.create_keys(["client"])
        directory.public_keys(["client"])

    def run_without() -> None:
        assert key.read_text() == "x"
        key.unlink()
        run()

    tried(run, run_without, mentions=["tls/client.key"])


def test_a_signal_that_ends_openssl_is_named(tmp_path: Path) -> None:
    code = -9

    def run(args: list[str], **_more: t.Any) -> tuple[int, str, str]:
        if not code and ("-out" in args or "-N" in args):
            Path(args[-1]).write_text("key")
        return code, "" if code else "public key", ""

    directory = KeyDirectory(str(tmp_path), Owner.current(), run)
    with pytest.raises(ServiceError, match=r"was killed by signal 9 \(Killed\)"):
        directory.create_keys(["peer"])

    def with_memory() -> None:
        nonlocal code
        code = 0
        directory.create_keys(["peer"])

    tried(lambda: directory.create_keys(["peer"]), with_memory)
