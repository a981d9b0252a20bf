# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Obtain the snapshot to restore, and pass it on to the controller or keep it on the host (``state=provided``)."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import shutil
import tempfile
import time

from ..._core.model import RunCommand
from ..._data_directory import datadir
from ..snapshot.binaries import Binaries
from .find_binaries import find_binaries
from .leases import end_leases, list_short_leases
from .left_behind_members import read_listed_members
from .provided_files import (
    SNAPSHOT_FILE_NAME,
    ProvidedHistory,
    copy_for_controller,
    history_path,
    keep_on_host,
    read_history,
    remove_kept_snapshot,
    write_history,
)
from .request import RestoreRequest, Result
from .sources import build_snapshot
from .staging import move_into_place, work_directory


def provide_snapshot(request: RestoreRequest, run: RunCommand) -> Result:
    """Obtain the snapshot from the requested source, and return the module's result.

    Check mode builds the snapshot too, because check mode is a test restore.
    """
    staging = datadir.staging_path(request.data_dir)
    remove_kept_snapshot(request.data_dir)  # a killed run may have left the snapshot behind
    if request.source == "file" and not (request.end_leases and list_short_leases(request.snapshot)):
        return _provide_unchanged_file(request)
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
        if request.source == "file":
            result = _end_short_leases(programs, request.snapshot, file)
        else:
            result = build_snapshot(request, programs, file, run)
            _remove_inputs(request, directory)
            result.update(_end_short_leases(programs, file, file) if request.end_leases else {})
        if request.copy_to:
            result["copied"] = copy_for_controller(file, history_path(file), request.copy_to)
        if request.keep:
            result["kept"] = keep_on_host(file, request.data_dir)
        return {"changed": False, "actions": [f"read {os.path.join(staging, SNAPSHOT_FILE_NAME)}"], **result}


def _provide_unchanged_file(request: RestoreRequest) -> Result:
    """Provide a snapshot that the host reads in place, and that only other hosts need a copy of."""
    result: Result = {"changed": False, "actions": [f"read {request.snapshot}"]}
    if request.copy_to:
        with tempfile.TemporaryDirectory() as directory:
            history = history_path(os.path.join(directory, SNAPSHOT_FILE_NAME))
            if request.end_leases:  # the plan expects the file, because it does not know the leases
                write_history(history, ProvidedHistory())
            result["copied"] = copy_for_controller(request.snapshot, history, request.copy_to)
    return result


def _remove_inputs(request: RestoreRequest, directory: str) -> None:
    """Remove the downloads and the upload that a snapshot was built from, because the next copy needs their space."""
    for entry in list(os.scandir(directory)):
        if entry.is_dir(follow_symlinks=False):
            shutil.rmtree(entry.path)
    if request.discard and request.source == "convert":
        with contextlib.suppress(PermissionError):  # the controller then removes its upload after this step
            os.unlink(request.snapshot)


def _end_short_leases(programs: Binaries, snapshot: str, file: str) -> Result:
    """Write the history of ``file``, and the snapshot without its short leases if it has any."""
    history, leases = read_history(history_path(file)), list_short_leases(snapshot)
    result: Result = {}
    if leases:
        history = dataclasses.replace(history, members=read_listed_members(snapshot))
        result["ended"] = {"leases": len(leases), "keys": end_leases(programs, snapshot, leases, file)}
    write_history(history_path(file), history)
    return result


def _end_test_restore(reason: str) -> Result:
    """Return the result of a test restore that cannot continue."""
    return {"changed": False, "actions": [], "warnings": [f"The test restore ends here, because {reason}."]}
