# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import concurrent.futures
import contextlib
import stat
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._instance.tls import lock_file
from ansible_collections.quorum.etcd.plugins.module_utils._instance.tls.lock_file import LOCK_FILE, locked_directory
from ansible_collections.quorum.etcd.plugins.module_utils._machine import locks
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def test_the_wait_for_a_lock_ends(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lock_file, "_TIMEOUT_SECONDS", 0.0)
    other_run = contextlib.ExitStack()

    def lock() -> None:
        with locked_directory(str(tmp_path)):
            assert stat.S_IMODE((tmp_path / LOCK_FILE).stat().st_mode) == 0o600

    def after_the_other_run() -> None:
        other_run.close()
        lock()

    def after_removal() -> None:
        with locked_directory(str(tmp_path)):
            (tmp_path / LOCK_FILE).unlink()
            lock()

    other_run.enter_context(locked_directory(str(tmp_path)))
    tried(lock, after_the_other_run, after_removal)


def test_the_file_of_a_killed_run_is_removed(tmp_path: Path) -> None:
    (tmp_path / LOCK_FILE).touch()
    with locked_directory(str(tmp_path)):
        pass
    assert not list(tmp_path.iterdir())


def test_the_lock_has_one_holder_at_a_time(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(locks, "_POLL_SECONDS", 0.0)
    counter = tmp_path / "counter"
    counter.write_text("0")

    def count(_number: int) -> None:
        with locked_directory(str(tmp_path)):
            counter.write_text(str(int(counter.read_text()) + 1))

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(count, range(200)))
    assert counter.read_text() == "200"
