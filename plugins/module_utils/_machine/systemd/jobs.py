# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read systemd's job queue: whether the start of a unit is queued, and what it waits for."""

from __future__ import annotations

import typing as t

from ..._core.formats.unit_file import list_values
from ..._core.model import RunCommand
from .properties import show_units

_START_JOB_TYPES = ("start", "restart", "try-restart", "reload-or-start")


class Job(t.NamedTuple):
    """A systemd job that starts a unit. ``after`` contains the units in the ``After`` property of that unit."""

    is_running: bool
    after: frozenset[str] = frozenset()


def list_start_jobs(run: RunCommand) -> dict[str, Job]:
    """Return the queued and running systemd jobs that start or restart a unit, by unit name."""
    listed = run(["systemctl", "list-jobs", "--no-legend", "--full"])[1]
    rows = [row for row in map(str.split, listed.splitlines()) if len(row) == 4 and row[2] in _START_JOB_TYPES]
    orders = _ordered_after([unit for _id, unit, _type, _state in rows], run)
    return {unit: Job(state == "running", after) for (_id, unit, _type, state), after in zip(rows, orders)}


def blocking_units(unit: str, run: RunCommand, *, desired_unit: str = "") -> tuple[str, ...]:
    """Return the units whose start jobs a start of ``unit`` would wait for.

    :param desired_unit: the text of a unit file that will be installed before the start. Its ``After`` lines count too.
    """
    jobs = list_start_jobs(run)
    if not jobs:
        return ()
    desired = {name for value in list_values(desired_unit, "After") for name in value.split()}
    return awaited_units(desired | _ordered_after([unit], run)[0], jobs)


def awaited_units(after: t.AbstractSet[str], jobs: t.Mapping[str, Job]) -> tuple[str, ...]:
    """Return the units in ``after`` that have a job, followed by the units with a running job that they wait for.

    Indirect waits count too.
    """
    direct = sorted(after & jobs.keys())
    reached, todo = set(direct), list(direct)
    while todo:
        job = jobs[todo.pop()]
        earlier = set() if job.is_running else (job.after & jobs.keys()) - reached
        reached |= earlier
        todo += earlier
    return (*direct, *sorted(unit for unit in reached.difference(direct) if jobs[unit].is_running))


def describe_awaited_units(units: t.Sequence[str]) -> str:
    """Return what a queued start waits for: the ``units`` as ``a, b``, or else a phrase that names ExecStartPre."""
    return ", ".join(units) or "the commands that its unit runs first (ExecStartPre)"


def _ordered_after(units: t.Sequence[str], run: RunCommand) -> list[frozenset[str]]:
    """Return the units in the ``After`` property of each unit.

    All sets are empty if systemctl's answer is incomplete.
    """
    found = [frozenset(shown["After"].split()) for shown in show_units(units, ["After"], run) if "After" in shown]
    return found if len(found) == len(units) else [frozenset() for _unit in units]
