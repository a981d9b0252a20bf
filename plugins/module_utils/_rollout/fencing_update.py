# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Bring the fencing of a member up to date, without restarting the member."""

from __future__ import annotations

import os

from .._cluster.fencing_rules import MISSING, OUTDATED
from .._core.errors import DataError
from .._core.model import FenceRecord, RunCommand
from .._core.settings.unit import has_fencing
from .._data_directory.fence_record import read_record, write_record
from .._instance.fencing.watcher import observe_watcher, repair_watcher
from .._machine.files import reporting_os_errors
from .context import Context, UpdateRequest


def update_fencing(
    context: Context, request: UpdateRequest, record: FenceRecord, run: RunCommand, *, check_mode: bool
) -> list[str]:
    """Write the fencing record if it differs, and start the watcher if it is missing or outdated.

    Return descriptions of the changes, which check mode only predicts.

    :raises DataError: the record cannot be written.
    :raises ServiceError: the watcher cannot be started.
    """
    actions = []
    service = context.service.observed()
    # Any other file in a data directory without data would make the directory look like a damaged member.
    has_data = os.path.isdir(request.places.member)
    if has_data and read_record(request.data_dir) != record:
        actions.append("write the record of previous members")
        if not check_mode:
            with reporting_os_errors(request.data_dir, "written", DataError):
                write_record(request.data_dir, record)
    if service.main_pid and has_fencing(request.unit, service.name):
        state = observe_watcher(service.name, request.unit, run)
        if state in (MISSING, OUTDATED):
            actions.append(f"start {service.name}-fence, which is {state}")
            if not check_mode:
                repair_watcher(service.name, request.unit, state, run)
    return actions
