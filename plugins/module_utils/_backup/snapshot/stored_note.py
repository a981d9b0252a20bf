# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the note in which a host records when it last stored a backup in the restic repository."""

from __future__ import annotations

import contextlib
import json
import os
import typing as t

from .files import safe_file_name


class StoreOutcome(t.NamedTuple):
    """The outcome of a host's attempts to store backups in the repository.

    ``time`` is the last success in seconds since the epoch, or 0 if there was none. ``problem`` is why the last attempt
    failed, or an empty string.
    """

    time: float = 0.0
    problem: str = ""


def note_path(directory: str, cluster: str, config_dir: str) -> str:
    """Return the path of an instance's note in the backup directory.

    The file name includes the instance, because another instance may belong to a cluster with the same name.
    """
    return os.path.join(directory, f"{safe_file_name(cluster)}-{safe_file_name(os.path.basename(config_dir))}.stored")


def read_store_outcome(note: str) -> StoreOutcome:
    """Read the outcome of the last upload to restic from the JSON file ``note``; empty if missing or not valid."""
    with contextlib.suppress(OSError, ValueError, TypeError), open(note, encoding="utf-8") as file:
        return StoreOutcome(*json.load(file))
    return StoreOutcome()
