# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Combine an update or an unadoption of a server with the work that surrounds it on the host."""

from __future__ import annotations

import dataclasses

from .._core.model import FenceRecord, RunCommand
from .._deployment.files import PREVIOUS
from .._deployment.relocation import plan_moves
from .._deployment.startup_files import digests
from .._deployment.unsafe_paths import InstancePaths, correct_unsafe_paths, writable_directories
from .._instance.instance import Instance, find_data_directories, host_path_mapper
from .context import Context, UpdateRequest, UpdateResult
from .fencing_update import update_fencing
from .update import ServerUpdate


def protect_paths_for_update(instance: Instance, request: UpdateRequest, *, check_mode: bool) -> list[str]:
    """Protect the configuration, the release and the data directories from other users, and return the actions."""
    paths = InstancePaths(
        instance.config_dir,
        instance.owner,
        release_dir=instance.tool.directory,
        release=request.release,
        writable=writable_directories(request.data_dir, request.wal_dir),
    )
    return correct_unsafe_paths(paths, check_mode=check_mode)


def protect_paths_for_removal(context: Context, instance: Instance, *, check_mode: bool) -> list[str]:
    """Protect the configuration from other users if the collection has written it, and return the actions."""
    if not (context.files.is_managed() or context.files.has_previous()):
        return []
    return correct_unsafe_paths(InstancePaths(instance.config_dir, instance.owner), check_mode=check_mode)


def update_server(
    context: Context,
    instance: Instance,
    request: UpdateRequest,
    fence_record: FenceRecord | None,
    run: RunCommand,
    *,
    phase: str,
    check_mode: bool,
) -> UpdateResult:
    """Update the server with the digests of its startup files, and then its fencing if there is a ``fence_record``."""
    on_host = host_path_mapper(instance, request.unit)
    request = dataclasses.replace(request, environment={**request.environment, **digests(request.environment, on_host)})
    result = ServerUpdate(context, request, phase=phase, check_mode=check_mode).run()
    if fence_record is not None and not result.waiting and phase != "check":
        result.actions += update_fencing(context, request, fence_record, run, check_mode=check_mode)
    return result


def copies_data(context: Context, instance: Instance, request: UpdateRequest) -> bool:
    """Return whether the update has to copy data, because it moves the data or the WAL to another file system."""
    written = context.files.parse(context.files.environment() or "") or None
    process = None if written else context.observe(context.service.observed().main_pid)
    present = find_data_directories(instance, context.service, written, process)
    moves = plan_moves(present, request.places, context.files.path(PREVIOUS))
    return any(move.size for move in moves)
