# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import signal
import time
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import DataError, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._machine import unresponsive
from ansible_collections.quorum.etcd.plugins.module_utils._machine.unresponsive import (
    Unresponsive,
    read_in_child,
    require_responsive,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._machine.simulated_work import simulate_work
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def test_results_and_errors_come_from_the_child() -> None:
    def refuse() -> None:
        raise Refused("No.", remedy="Ask again.", temporary=True)

    assert read_in_child("/x", lambda: b"x" * 300_000) == b"x" * 300_000
    with pytest.raises(Refused, match=r"No. Ask again.") as caught:
        read_in_child("/x", refuse)
    assert caught.value.details == {"temporary": True}
    with pytest.raises(DataError, match="read /x was killed"):
        read_in_child("/x", lambda: os.kill(os.getpid(), signal.SIGKILL))


def test_reading_may_take_as_long_as_it_makes_progress(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def read() -> str:
        while not (tmp_path / "finished").exists():
            time.sleep(0.01)
        return "done"

    simulate_work(monkeypatch, unresponsive, 3 * int(unresponsive.SILENCE_SECONDS), tmp_path / "finished")
    assert read_in_child("/x", read) == "done"


def test_a_file_system_that_does_not_answer_is_named(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    paths = [None, "", str(tmp_path / "missing"), str(tmp_path)]
    statvfs = os.statvfs
    monkeypatch.setattr(unresponsive, "SILENCE_SECONDS", 0.2)
    monkeypatch.setattr(os, "statvfs", lambda path: signal.pause() if path == "/mnt/nas" else statvfs(path))
    with pytest.raises(Unresponsive, match=r"/mnt/nas .* 0\.2 s"):
        require_responsive(["/mnt/nas"])

    def repair() -> None:
        monkeypatch.undo()
        require_responsive(["/mnt/nas", *paths])

    tried(
        lambda: require_responsive(["/mnt/nas"]),
        repair,
        mentions=["umount --force --lazy"],
    )
