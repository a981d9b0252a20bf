# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe whether a running server could start again with its present configuration."""

from __future__ import annotations

import dataclasses

from .._core.errors import DataError
from .._core.model import ObservedHost, ObservedObstacle, RunCommand
from .._core.settings.unit import in_container
from .._machine.service_user import Owner
from .instance import Instance, build_files
from .start_check.obstacles import NextStart, find_start_obstacles


def observe_obstacles(
    instance: Instance, observed: ObservedHost, run: RunCommand, *, tests_engine: bool = True
) -> tuple[ObservedObstacle, ...]:
    """Return why a running server would not start again if no run changed its files, as after a crash or a reboot.

    :param tests_engine: whether to start a test container for a server in a container.
    """
    process, unit = observed.process, observed.files.unit or ""
    if process is None or not process.environment:
        return ()
    try:
        release = build_files(instance, run).release() or process.release
    except DataError:  # only root may read the instance's files
        return ()
    starts = [
        NextStart(process.environment, unit, release, process, after_reboot=True, version=str(observed.version or ""))
    ]
    if tests_engine and in_container(unit) and observed.files.environment is not None:
        # A reboot may repair the container engine, but a restart after a crash needs the engine as it is now.
        starts.append(dataclasses.replace(starts[0], after_reboot=False))
    owner = Owner.current() if instance.deployment == "procfile" else Owner.named(instance.owner)
    obstacles = [obstacle for start in starts for obstacle in find_start_obstacles(instance, owner, run, start)]
    return tuple(ObservedObstacle(obstacle.reason, obstacle.remedy) for obstacle in dict.fromkeys(obstacles))
