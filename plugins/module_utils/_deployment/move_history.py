# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Record the directories that a member's data has moved between, and find the data that is left there.

The record outlives the server, because a later run may still be asked to delete the data that was moved aside.
"""

from __future__ import annotations

import dataclasses
import json
import os
import typing as t

from .._core.errors import DataError
from .._core.moved_data import MovedData
from .._core.settings.data_directories import DataDirectories
from .._data_directory.moved_data import find_unfinished_moves, observe_moved_data
from .._machine.files import read_bytes, remove_file, reporting_os_errors, write_atomically
from .._machine.trust import find_untrusted
from .files import MOVE_HISTORY


def record_move(config_dir: str, before: DataDirectories, after: DataDirectories) -> None:
    """Add both sides of a move to the record, because a rollback or an interruption can leave data on either side.

    :raises DataError: the record cannot be written.
    """
    if before == after:
        return
    path = os.path.join(config_dir, MOVE_HISTORY)
    recorded = set(_read_record(path) or ())
    if not {before, after} <= recorded:  # a rollback must also work on a full disk
        with reporting_os_errors(path, "written", DataError):
            write_atomically(path, json.dumps(sorted({*recorded, before, after})), 0o644)


def find_moved_data(
    config_dir: str, in_use: t.Sequence[DataDirectories], default_data_dir: str = ""
) -> tuple[MovedData, ...]:
    """Return the data that was moved aside or left behind, at the directories in use and at the recorded directories.

    :param in_use: the directories of the member's data, followed by other directories that its settings name.
    :param default_data_dir: a guess of where the data was before a move that no release has recorded.
    """
    path = os.path.join(config_dir, MOVE_HISTORY)
    recorded = _read_record(path)
    found = [*observe_moved_data(in_use, recorded or ()), *find_unfinished_moves(recorded or (), in_use[:1])]
    if recorded is None:
        obstacle = "is damaged or can be changed by another user, so the data directories that it lists are unknown"
        found.append(MovedData(path, obstacle=obstacle))
    if default_data_dir:
        guessed = observe_moved_data(in_use, [DataDirectories.of(default_data_dir)])
        found += [dataclasses.replace(moved, is_path_guessed=True) for moved in guessed if moved not in found]
    return tuple(found)


def remove_unneeded_record(config_dir: str) -> None:
    """Remove the record of a removed server, unless data may be left at a recorded directory.

    :raises DataError: the record cannot be removed.
    """
    path = os.path.join(config_dir, MOVE_HISTORY)
    if os.path.lexists(path) and not find_moved_data(config_dir, ()):
        with reporting_os_errors(path, "removed", DataError):
            remove_file(path)


def _read_record(path: str) -> list[DataDirectories] | None:
    """Return the recorded directories, or ``None`` if the record exists but is unreadable or untrusted."""
    if not os.path.lexists(path):
        return []
    try:
        if os.geteuid() == 0 and find_untrusted(path) is not None:
            return None
        return [DataDirectories.of(data, log) for data, log in json.loads(read_bytes(path))]
    except (OSError, TypeError, ValueError):
        return None
