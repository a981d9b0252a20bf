# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find what a running server has survived on its host, but a new process would not."""

from __future__ import annotations

from ..._core.errors import Problem
from ..._core.model import RunCommand
from ..._machine.service_user import Owner
from ..instance import Instance
from .addresses import find_address_obstacles
from .binary import find_binary_obstacles
from .data_files import find_data_obstacles
from .engine import find_engine_obstacles
from .input_files import find_input_file, find_input_obstacles
from .launch import inspect_launch
from .log_files import find_log_file_obstacles
from .next_start import NextStart
from .peer_certificate import find_peer_certificate_obstacles
from .tls_files import find_tls_file_obstacles
from .token_keys import find_token_key_obstacles
from .unit import find_unit_obstacles

__all__ = ["NextStart", "find_start_obstacles"]


def find_start_obstacles(
    instance: Instance, owner: Owner, run: RunCommand, start: NextStart, *, root: str = "/"
) -> tuple[Problem, ...]:
    """Return the proven reasons why the server would not come back after a stop.

    What cannot be examined is no obstacle, and neither is what the update or the reboot may repair. ``root`` is for
    tests.
    """
    launch = inspect_launch(instance, owner, run, start, root=root)
    obstacles = [
        *find_unit_obstacles(launch),
        *find_engine_obstacles(launch, run, root=root),
        *find_binary_obstacles(launch, root=root),
        *find_input_obstacles(launch, find_input_file(launch, "config-file")),
        *find_tls_file_obstacles(launch),
        *find_peer_certificate_obstacles(launch),
        *find_token_key_obstacles(launch),
        *find_log_file_obstacles(launch),
        *find_data_obstacles(launch),
        *find_address_obstacles(launch),
    ]
    return tuple(dict.fromkeys(obstacles))
