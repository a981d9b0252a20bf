# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe whether a running server could start again with its present configuration."""

from __future__ import annotations

from .._core.model import ObservedHost, ObservedObstacle, RunCommand
from .._machine.service_user import Owner
from .instance import Instance
from .start_check.obstacles import NextStart, find_start_obstacles


def observe_obstacles(instance: Instance, observed: ObservedHost, run: RunCommand) -> tuple[ObservedObstacle, ...]:
    """Return why a running server would not start again if no run changed its files, as after a reboot."""
    process = observed.process
    if process is None or not process.environment:
        return ()
    release = observed.files.release or process.release
    start = NextStart(process.environment, observed.files.unit or "", release, process, after_reboot=True)
    owner = Owner.current() if instance.deployment == "procfile" else Owner.named(instance.owner)
    obstacles = find_start_obstacles(instance, owner, run, start)
    return tuple(ObservedObstacle(obstacle.problem, obstacle.remedy) for obstacle in obstacles)
