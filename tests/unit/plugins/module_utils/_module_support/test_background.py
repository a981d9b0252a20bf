# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import signal
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError, ReleaseError
from ansible_collections.quorum.etcd.plugins.module_utils._machine.waiting import poll_until
from ansible_collections.quorum.etcd.plugins.module_utils._module_support.background import run_in_background
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

AT_ONCE = {"return_after": 0.05, "job": None}
LATER = {"return_after": 10.0, "job": None}


def waits_for(file: Path) -> t.Callable[[], dict[str, t.Any]]:
    """Work that ends once there is a file. Returns the process that does it."""

    def work() -> dict[str, t.Any]:
        while not file.exists():
            time.sleep(0.01)
        return {"pid": os.getpid(), "text": file.read_text()}

    return work


def test_the_result_is_kept_for_the_next_poll(tmp_path: Path) -> None:
    done = tmp_path / "done"
    first = run_in_background(waits_for(done), lambda: "half", AT_ONCE)
    assert (first["waiting"], first["progress"]) == (True, "half")
    same = {**AT_ONCE, "job": first["job"]}
    assert run_in_background(waits_for(done), lambda: "more", same) == {**first, "progress": "more"}
    whole = tmp_path / "whole"
    whole.write_text("x" * 300_000)
    whole.rename(done)
    result = run_in_background(waits_for(done), lambda: "", {**LATER, "job": first["job"]})
    assert result["text"] == "x" * 300_000
    assert result["pid"] != os.getpid()


def test_short_work_has_its_result_at_once() -> None:
    assert run_in_background(lambda: {"changed": True}, lambda: "", LATER) == {"changed": True}
    own = run_in_background(lambda: {"pid": os.getpid()}, lambda: "", {"return_after": 0.0, "job": None})
    assert own == {"pid": os.getpid()}, "without a limit, there is no other process"


def test_errors_are_those_of_the_work() -> None:
    def fails() -> t.NoReturn:
        raise ReleaseError("There is none.", remedy="Make one.", attempts=[1])

    with pytest.raises(QuorumError, match="There is none") as caught:
        run_in_background(fails, lambda: "", LATER)
    assert (caught.value.remedy, caught.value.details) == ("Make one.", {"attempts": [1]})
    with pytest.raises(QuorumError, match="ZeroDivisionError") as unexpected:
        run_in_background(lambda: {"a": 1 // 0}, lambda: "", LATER)
    assert "Traceback" in unexpected.value.details["traceback"]


def test_killed_work_is_started_again_by_the_next_run(tmp_path: Path) -> None:
    done = tmp_path / "done"

    def work() -> dict[str, t.Any]:
        (tmp_path / "pid.new").write_text(str(os.getpid()))
        (tmp_path / "pid.new").rename(tmp_path / "pid")
        return waits_for(done)()

    def run_again() -> None:
        done.touch()
        assert run_in_background(work, lambda: "", LATER)["text"] == ""

    first = run_in_background(work, lambda: "", AT_ONCE)
    assert poll_until((tmp_path / "pid").exists, bool, 60, 0.01)
    os.kill(int((tmp_path / "pid").read_text()), signal.SIGKILL)
    tried(
        lambda: run_in_background(work, lambda: "", {**LATER, "job": first["job"]}),
        run_again,
    )


def test_work_survives_more_polls_than_the_backlog_of_its_socket_holds(tmp_path: Path) -> None:
    done = tmp_path / "done"
    job = run_in_background(waits_for(done), lambda: "", AT_ONCE)["job"]
    try:
        for _question in range(150):
            assert run_in_background(waits_for(done), lambda: "", {"return_after": 0.001, "job": job})["waiting"]
    finally:
        done.touch()
    assert run_in_background(waits_for(done), lambda: "", {**LATER, "job": job})["text"] == ""
