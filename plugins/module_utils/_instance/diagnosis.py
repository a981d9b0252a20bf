# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out why a server is not healthy, and what can be recovered from its data."""

from __future__ import annotations

import dataclasses
import os
import shutil

from .._core.formats.log_messages import failed_to_publish, find_damage_message
from .._core.formats.server_log import fatal_error
from .._core.model import ObservedData, ObservedEndpoint, ObservedProcess, ObservedService
from .._data_directory import datadir as _datadir
from .._data_directory.assessment import assess
from .._data_directory.catching_up import stuck_term
from .._deployment.service import Service
from .._machine.files import inode_change_time
from .._machine.mounts import unmounted_parent

_MAX_LOG_LINES = 200
_LOG_MARGIN_SECONDS = 2.0  # journal lines from just before the change of the WAL directory are included


def diagnose_unhealthy_server(
    service: Service,
    state: ObservedService,
    data: ObservedData,
    process: ObservedProcess | None,
    local: ObservedEndpoint | None,
) -> tuple[ObservedService, ObservedData]:
    """Return the service state and the data of a member, with the facts that may explain why it is not healthy."""
    # A server that systemd restarts every second often has a process, which exits before it answers.
    is_failing = process is None or (state.restarts > 0 and local is not None and not local.has_answered)
    state, data = _with_logged_causes(service, state, data, is_failing=is_failing)
    if is_failing:
        data = dataclasses.replace(data, free=_measure_free_bytes(data))
    if process is None:
        database = data.places.database
        size = os.path.getsize(database) if os.path.isfile(database) else 0
        data = dataclasses.replace(data, held=_datadir.is_database_locked(data.path), size=size)
    return state, data


def assess_data(data: ObservedData, *, is_answering: bool, is_thorough: bool) -> ObservedData:
    """Return an unhealthy server's data with any damage that its files show.

    :param is_answering: whether the server answers requests. It has then opened its files, so no disk can be missing.
    """
    data = _with_salvage(data, is_thorough=is_thorough and not is_answering)
    return data if is_answering else _without_unmounted_data(data)


def _with_salvage(data: ObservedData, *, is_thorough: bool) -> ObservedData:
    """Return the data with what can be recovered from it, if its files are damaged."""
    salvage = assess(data, is_thorough=is_thorough)
    return data if salvage is None else dataclasses.replace(data, salvage=salvage, damage=data.damage or salvage.fault)


def _without_unmounted_data(data: ObservedData) -> ObservedData:
    """Return the data as incomplete instead of damaged if the missing files may be on a disk that is not mounted.

    With a separate WAL directory, either disk can be missing while the other disk shows a member's files. etcd would
    create a new database below the empty mount point.
    """
    has_database = os.path.lexists(data.places.database)
    if (has_database and data.salvage is None) or not any(map(unmounted_parent, data.places)):
        return data
    return ObservedData(data.path, data.wal_path, "incomplete")


def find_prepared_data(data: ObservedData) -> ObservedData | None:
    """Return the data that a restore has staged for a data directory without data, unless damaged data is left there.

    A restore may have been interrupted between moving the previous data aside and moving the new data in.
    """
    if assess(data) is not None:
        return None
    staged = _datadir.staged_directories(data.places)
    prepared = _datadir.observe(staged.data, wal_path=staged.log, last_index=True)
    return prepared if prepared.initialised else None


def _measure_free_bytes(data: ObservedData) -> int | None:
    """Return the free bytes on the fuller of the disks of the data and the WAL, or ``None`` if it is unknown."""
    try:
        return min(shutil.disk_usage(place).free for place in data.places)
    except OSError:  # only the owner may enter the data directory
        return None


def _with_logged_causes(
    service: Service, state: ObservedService, data: ObservedData, *, is_failing: bool
) -> tuple[ObservedService, ObservedData]:
    """Return the service state and the data, with the causes of an unhealthy server added from the server's log.

    The log is read from the last change of the WAL directory on, because that directory changes at every start.

    :param is_failing: the server is not running, or was restarted automatically and does not answer.
    """
    changed = inode_change_time(data.wal_path)
    log = service.log(since=changed - _LOG_MARGIN_SECONDS, lines=_MAX_LOG_LINES) if changed else ()
    return (
        dataclasses.replace(state, error=fatal_error(log) if is_failing else ""),
        dataclasses.replace(
            data, damage=find_damage_message(log), stuck_term=stuck_term(data) if failed_to_publish(log) else 0
        ),
    )
