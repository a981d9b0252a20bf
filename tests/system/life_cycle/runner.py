# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs a sequence on real machines, with the checks after each step."""

from __future__ import annotations

import contextlib
import shutil
import time
import traceback
import typing as t
from pathlib import Path

from ..harness import lab_network
from . import checks, steps
from .client import PREFIX
from .sequence import Sequence, Step
from .world import Violation, World

# The first cluster gets a longer raft log than its successors, as a cluster has that has been in use for some time.
_INITIAL_WRITES = 200


class Runner:
    """One run of a sequence. ``directory`` is emptied, and receives the repository and the playbooks' output."""

    def __init__(self, sequence: Sequence, directory: Path) -> None:
        self._sequence = sequence
        self._directory = directory
        self._position = "before the first step"
        self._failures: list[str] = []

    def run(self) -> list[str]:
        """Run the steps until one cannot be completed, and return a description of each failure."""
        shutil.rmtree(self._directory, ignore_errors=True)
        self._directory.mkdir(parents=True)
        self._report(str(self._sequence))
        with lab_network() as network, contextlib.ExitStack() as stack:
            world = World(self._sequence, network, self._directory, stack)
            try:
                self._run_steps(world)
            except Exception as error:  # noqa: BLE001 - every failure must name its step and the sequence
                traceback.print_exc()
                self._record(error)
                world.machines.save_journals(world.directory)
        self._report(f"finished with {len(self._failures)} failures")
        return self._failures

    def _run_steps(self, world: World) -> None:
        self._deploy(world)
        self._check(world)
        for number, step in enumerate(self._sequence.steps, 1):
            self._position = f"step {number}, {step.value}"
            self._report(self._position)
            earlier_drills, world.drills = world.drills, []
            steps.perform(world, step)
            self._check(world)
            if earlier_drills:
                world.machines.destroy(earlier_drills)

    def _deploy(self, world: World) -> None:
        world.play("site")
        client = world.client(world.voters[0])
        for number in range(_INITIAL_WRITES):
            world.put(client, f"{PREFIX}counter", str(number))
        if Step.RESTORE_FILE in self._sequence.steps:
            steps.back_up(world)

    def _check(self, world: World) -> None:
        checks.check_service(world)
        # This comes before site, which would install a missing backup schedule.
        is_uploading = False
        with self._continuing():
            checks.check_new_write_is_uploaded(world)
            is_uploading = True
        if not is_uploading:
            world.play("site")
            checks.check_new_write_is_uploaded(world)

        with checks.checkpoint(world):
            with self._continuing():
                checks.check_test_restore(world, "restic")
            with self._continuing():
                checks.check_site_changes_nothing(world)

    @contextlib.contextmanager
    def _continuing(self) -> t.Iterator[None]:
        """Record a violation that leaves the cluster usable, so that it does not hide the faults of later steps."""
        try:
            yield
        except Violation as violation:
            self._record(violation)

    def _record(self, error: Exception) -> None:
        self._failures.append(f"{self._position}: {type(error).__name__}: {error}")
        self._report(f"FAILED: {self._failures[-1]}")

    def _report(self, text: str) -> None:
        """Print the progress, and append it to a file, because parallel workers show no output until a test ends."""
        line = f"=== {time.strftime('%H:%M:%S')} {text}"
        print(line, flush=True)
        with (self._directory / "progress").open("a") as progress:
            progress.write(f"{line}\n")
