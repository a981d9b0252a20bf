# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Say how to start a member that is drained for a reboot. This module does no I/O."""

from __future__ import annotations

from ...module_utils._core.model import ObservedService
from ...module_utils._deployment.host_tool.launcher import drain_command_name


def describe_drain(service: ObservedService) -> str:
    """Return why a drained member is down, and what to do if whoever has drained it was interrupted."""
    return (
        "stopped for a reboot of its machine, where updates may still be running. If that reboot was interrupted, let "
        "the updates finish, and then repeat the same command of quorum.etcd.reboot, or run "
        f"`{drain_command_name(service.name)} --back` there as root"
    )
