# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find what a running server has survived on its host, but a new process would not."""

from __future__ import annotations

from ..._core.model import RunCommand
from ..._machine.service_user import Owner
from ..instance import Instance
from .next_start import NextStart, StartObstacle
from .tls_files import find_tls_file_obstacles

__all__ = ["NextStart", "StartObstacle", "find_start_obstacles"]


def find_start_obstacles(
    instance: Instance, owner: Owner, run: RunCommand, start: NextStart
) -> tuple[StartObstacle, ...]:
    """Return the proven reasons why the server would not start again. What cannot be examined is no obstacle."""
    del owner, run
    return tuple(dict.fromkeys(find_tls_file_obstacles(instance, start)))
