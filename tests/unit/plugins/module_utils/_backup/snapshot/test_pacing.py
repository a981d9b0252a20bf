# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the steps in which backups flush and delete files. ``tests/bench/backup.py`` measures the effect on clients."""

from __future__ import annotations

import errno
import os
import signal
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import pacing
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.pacing import WritePacer, remove_in_steps
from ansible_collections.quorum.etcd.plugins.module_utils._machine.mounts import Mount

STEP_BYTES = 8192
CONTENT = os.urandom(3 * STEP_BYTES + 1)


def mount_as(monkeypatch: pytest.MonkeyPatch, file_system: str) -> None:
    monkeypatch.setattr(pacing, "find_mount", lambda _path, _mounts: Mount("8:1", "/", "/", file_system))


@pytest.fixture(autouse=True)
def events(monkeypatch: pytest.MonkeyPatch) -> list[int]:
    """Make the steps small on an ext4 disk, and return a list that receives the size of each flushed file."""
    recorded: list[int] = []
    monkeypatch.setattr(pacing, "STEP_BYTES", STEP_BYTES)
    monkeypatch.setattr(os, "fdatasync", lambda descriptor: recorded.append(os.fstat(descriptor).st_size))
    mount_as(monkeypatch, "ext4")
    return recorded


@pytest.fixture
def process(events: list[int]) -> t.Any:
    return mock.Mock(send_signal=events.append)


@pytest.fixture
def snapshot(tmp_path: Path) -> Path:
    (tmp_path / "snapshot").write_bytes(CONTENT)
    return tmp_path / "snapshot"


def test_a_writer_is_paused_for_a_flush_after_each_step(tmp_path: Path, events: list[int], process: t.Any) -> None:
    pacer, file = WritePacer(str(tmp_path)), tmp_path / "member" / "db"
    file.parent.mkdir()
    for size in (STEP_BYTES - 1, STEP_BYTES, 2 * STEP_BYTES - 1, 3 * STEP_BYTES):
        file.write_bytes(bytes(size))
        pacer.flush(process)
    assert events == [signal.SIGSTOP, STEP_BYTES, signal.SIGCONT, signal.SIGSTOP, 3 * STEP_BYTES, signal.SIGCONT]


def test_a_flush_opens_no_links_or_pipes(snapshot: Path, events: list[int], process: t.Any) -> None:
    lent = snapshot.with_name("lent")
    lent.mkdir()
    (lent / "file").symlink_to(snapshot)
    (lent / "directory").symlink_to(snapshot.parent)
    os.mkfifo(lent / "pipe")
    WritePacer(str(lent)).flush(process)
    assert events == []


@pytest.mark.parametrize("file_system", ["nfs4", "cifs", "fuse.s3fs"])
def test_nothing_is_paced_on_a_share(
    snapshot: Path, events: list[int], process: t.Any, monkeypatch: pytest.MonkeyPatch, file_system: str
) -> None:
    mount_as(monkeypatch, file_system)
    WritePacer(str(snapshot.parent)).flush(process)
    remove_in_steps(str(snapshot))
    assert (events, snapshot.exists()) == ([], False)


def write_etcdctl(directory: Path, end_marker: Path) -> Binaries:
    """Write an etcdctl that saves more than a step, and then waits until ``end_marker`` exists."""
    etcdctl = directory / "etcdctl"
    etcdctl.write_text(
        f'#!/bin/sh\nhead -c {STEP_BYTES} /dev/zero > "$3"\nuntil [ -e {end_marker} ]; do sleep 0.01; done\n'
    )
    etcdctl.chmod(0o755)
    (directory / "partial").mkdir()
    return Binaries(str(directory))


def test_a_real_process_continues_after_its_flush(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    programs = write_etcdctl(tmp_path, tmp_path / "flushed")
    monkeypatch.setattr(os, "fdatasync", lambda _descriptor: (tmp_path / "flushed").touch())
    programs.save(str(tmp_path / "partial" / "snapshot"))
    assert (tmp_path / "partial" / "snapshot").stat().st_size == STEP_BYTES


def test_a_failed_flush_fails_the_snapshot(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    programs = write_etcdctl(tmp_path, tmp_path / "never")
    monkeypatch.setattr(os, "fdatasync", mock.Mock(side_effect=OSError(errno.EIO, "Input/output error")))
    with pytest.raises(SnapshotError, match="partial cannot be written: Input/output error"):
        programs.save(str(tmp_path / "partial" / "snapshot"))


def test_a_large_file_loses_its_name_and_then_shrinks_in_steps(snapshot: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    steps = []
    monkeypatch.setattr(os, "fdatasync", lambda file: steps.append((snapshot.exists(), os.fstat(file).st_size)))
    remove_in_steps(str(snapshot))
    assert steps == [(False, count * STEP_BYTES) for count in (3, 2, 1, 0)]
    remove_in_steps(str(snapshot))  # another process may have removed the file


def test_a_file_that_an_upload_reads_stays_whole(snapshot: Path) -> None:
    with snapshot.open("rb") as upload:
        remove_in_steps(str(snapshot))
        assert (snapshot.exists(), upload.read()) == (False, CONTENT)


@pytest.mark.parametrize("make_link", [os.link, os.symlink])
def test_removing_a_link_keeps_the_file_whole(snapshot: Path, make_link: t.Callable[[Path, Path], None]) -> None:
    link = snapshot.with_name("link")
    make_link(snapshot, link)
    remove_in_steps(str(link))
    assert (os.path.lexists(link), snapshot.read_bytes()) == (False, CONTENT)


def test_a_file_is_removed_even_if_it_cannot_be_shortened(snapshot: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "ftruncate", mock.Mock(side_effect=OSError(errno.ENOSPC, "No space left on device")))
    remove_in_steps(str(snapshot))
    assert not snapshot.exists()
