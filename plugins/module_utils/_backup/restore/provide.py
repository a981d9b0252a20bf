# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Obtain the snapshot to restore, and pass it on to the controller or keep it on the host (``state=provided``)."""

from __future__ import annotations

import dataclasses
import os
import time

from ..._core.model import RunCommand
from ..._data_directory import datadir
from .find_binaries import find_binaries
from .provided_files import SNAPSHOT_FILE_NAME, copy_for_controller, keep_on_host, remove_kept_snapshot
from .request import RestoreRequest, Result
from .sources import build_snapshot
from .staging import move_into_place, work_directory


def provide_snapshot(request: RestoreRequest, run: RunCommand) -> Result:
    """Obtain the snapshot from the requested source, and return the module's result.

    Check mode builds the snapshot too, because check mode is a test restore.
    """
    if request.source == "file":
        copied = copy_for_controller(request.snapshot, request.copy_to)
        return {"changed": False, "copied": copied, "actions": [f"read {request.snapshot}"]}
    staging = datadir.staging_path(request.data_dir)
    remove_kept_snapshot(request.data_dir)  # a killed run may have left the snapshot behind
    if request.source == "data" and request.backups == staging:
        if request.check_mode:
            return _end_test_restore("the data belongs to an interrupted restore")
        # The work directory would replace the staged data, which may be all that is left.
        move_into_place(request.places, time.time())
        request = dataclasses.replace(request, backups="", surviving_wal="")
    with work_directory(request.data_dir) as directory:
        programs = find_binaries(request, run)
        if programs is None:
            return _end_test_restore("this host lacks binaries that a real restore installs")
        file = os.path.join(directory, SNAPSHOT_FILE_NAME)
        result = build_snapshot(request, programs, file, run)
        if request.copy_to:
            result["copied"] = copy_for_controller(file, request.copy_to)
        if request.keep:
            result["kept"] = keep_on_host(file, request.data_dir)
        return {"changed": False, "actions": [f"read {os.path.join(staging, SNAPSHOT_FILE_NAME)}"], **result}


def _end_test_restore(reason: str) -> Result:
    """Return the result of a test restore that cannot continue."""
    return {"changed": False, "actions": [], "warnings": [f"The test restore ends here, because {reason}."]}
