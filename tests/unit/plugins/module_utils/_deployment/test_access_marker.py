# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the marker that shows which processes have started before access was reduced."""

from __future__ import annotations

import contextlib
import os
import subprocess
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import DataError
from ansible_collections.quorum.etcd.plugins.module_utils._deployment import access_marker
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.access_marker import (
    ACCESS_MARKER,
    leave_marker,
    put_back_marker,
    read_marker,
    reducing_access,
)


@contextlib.contextmanager
def start_process() -> t.Iterator[int]:
    """Start a process in a later clock tick than the present tick, and yield its PID."""
    time.sleep(2 / os.sysconf("SC_CLK_TCK"))
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as process:
        yield process.pid


def test_only_a_process_from_before_the_marker_is_older(tmp_path: Path) -> None:
    leave_marker(str(tmp_path))
    marker = read_marker(str(tmp_path))
    with start_process() as pid:
        assert marker.is_newer_than_process(os.getpid())
        assert not marker.is_newer_than_process(pid)


def test_a_marker_of_an_earlier_boot_is_older_than_every_process(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    leave_marker(str(tmp_path))
    monkeypatch.setattr(access_marker, "boot_id", lambda: "next boot")
    assert not read_marker(str(tmp_path)).is_newer_than_process(os.getpid())


@pytest.mark.parametrize("text", [None, "", "{", "[]"])
def test_no_process_is_older_than_a_missing_or_invalid_marker(tmp_path: Path, text: str | None) -> None:
    if text is not None:
        (tmp_path / ACCESS_MARKER).write_text(text)
    assert not read_marker(str(tmp_path)).is_newer_than_process(os.getpid())


def test_a_process_that_starts_during_the_reduction_is_older(tmp_path: Path) -> None:
    with contextlib.ExitStack() as processes:
        with reducing_access(str(tmp_path)):
            pid = processes.enter_context(start_process())
        assert read_marker(str(tmp_path)).is_newer_than_process(pid)


def test_an_interrupted_reduction_leaves_a_marker(tmp_path: Path) -> None:
    with pytest.raises(KeyboardInterrupt), reducing_access(str(tmp_path)):
        raise KeyboardInterrupt
    assert read_marker(str(tmp_path)).is_newer_than_process(os.getpid())


def test_a_later_marker_keeps_the_facts_about_users(tmp_path: Path) -> None:
    leave_marker(str(tmp_path), 100.0, ["a1", "b2"])
    leave_marker(str(tmp_path))
    marker = read_marker(str(tmp_path))
    assert (marker.users_changed_at, marker.member_ids) == (100.0, ("a1", "b2"))


def test_access_is_not_reduced_if_the_marker_cannot_be_written(tmp_path: Path) -> None:
    (tmp_path / "file").touch()
    with pytest.raises(DataError), reducing_access(str(tmp_path / "file")):
        pytest.fail("the block has run without a marker")


@pytest.mark.parametrize("has_marker", [True, False])
def test_the_previous_marker_is_put_back(tmp_path: Path, has_marker: bool) -> None:
    config_dir = str(tmp_path)
    if has_marker:
        leave_marker(config_dir, 100.0, ["a1"])
    previous = read_marker(config_dir)
    with start_process() as pid:
        own = leave_marker(config_dir, 200.0, ["a1", "b2"])
        assert own.is_newer_than_process(pid)
        assert [put_back_marker(config_dir, own, previous) for _call in range(2)] == [True, False]
        assert not read_marker(config_dir).is_newer_than_process(pid)
    assert read_marker(config_dir) == previous
    assert read_marker(config_dir).is_newer_than_process(os.getpid()) is has_marker


def test_the_marker_of_a_later_revocation_is_not_replaced(tmp_path: Path) -> None:
    config_dir = str(tmp_path)
    previous = read_marker(config_dir)
    own = leave_marker(config_dir, 200.0, ["a1"])
    later = leave_marker(config_dir)
    assert not put_back_marker(config_dir, own, previous)
    assert read_marker(config_dir) == later
