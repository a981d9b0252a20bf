# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import errno
import os
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._machine import disk_latency
from ansible_collections.quorum.etcd.plugins.module_utils._machine.disk_latency import time_writes
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeMonotonicClock


class Disk(FakeMonotonicClock):
    """A disk whose writes take these seconds, again and again, by a clock of its own."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, *seconds: float) -> None:
        super().__init__()
        monkeypatch.setattr(os, "fdatasync", self.sync)
        monkeypatch.setattr(disk_latency, "time", self)
        self.seconds = seconds
        self.synced = 0

    def sync(self, _descriptor: int) -> None:
        self.now += self.seconds[self.synced % len(self.seconds)]
        self.synced += 1


@pytest.mark.parametrize(
    ("seconds", "count", "percentile"),
    [
        ((0.00004,), 10030, 0.00004),  # 22 MiB
        ((0.002,), 251, 0.002),  # half a second
        ((0.002,) * 99 + (0.02,) + (0.002,) * 900, 400, 0.002),  # one slow write
        ((0.025,), 100, 0.025),  # surely slow, but 100 writes
        ((0.5,), 6, 0.5),  # no longer than 3 s
        ((0.002,) * 98 + (0.02,) * 2, 299, 0.02),  # twice as many as 1 %
        ((0.002,) * 99 + (0.02,), 1384, 0.002),  # as many: never sure
        ((0.0004,) * 499 + (0.02,) * 2, 1054, 0.0004),  # few of many writes
    ],
)
def test_the_number_of_writes_depends_on_the_speed_of_the_disk(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, seconds: tuple[float, ...], count: int, percentile: float
) -> None:
    Disk(monkeypatch, *seconds)
    times = time_writes(str(tmp_path))
    assert times is not None
    assert times.writes == pytest.approx(count, abs=2)
    assert times.percentile == pytest.approx(percentile)


def test_a_missing_directory_is_measured_at_its_parent(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    Disk(monkeypatch, 0.5)
    times = time_writes(str(tmp_path / "etcd" / "data"))
    assert times is not None
    assert times.directory == str(tmp_path)
    assert list(tmp_path.iterdir()) == []


def test_the_file_has_no_name_while_it_is_written(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """So a killed process leaves nothing."""
    names: set[str] = set()
    disk = Disk(monkeypatch, 0.5)

    def sync(descriptor: int) -> None:
        names.update(os.listdir(tmp_path))
        assert os.fstat(descriptor).st_nlink == 0
        disk.sync(descriptor)

    monkeypatch.setattr(os, "fdatasync", sync)
    assert time_writes(str(tmp_path)) is not None
    assert not names


@pytest.mark.parametrize("error", [errno.ENOSPC, errno.EROFS, errno.EACCES])
def test_an_unwritable_directory_gives_no_result(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, error: int) -> None:
    def fail(*_arguments: t.Any) -> None:
        raise OSError(error, os.strerror(error))

    monkeypatch.setattr(os, "posix_fallocate", fail)
    assert time_writes(str(tmp_path)) is None
