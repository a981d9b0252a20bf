# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The note in which a host records when it last stored a backup in the restic repository."""

from __future__ import annotations

import contextlib
import json
import os
import typing as t

from .files import plain_name


class Stored(t.NamedTuple):
    """``time`` is when a host has last stored something in a repository, in seconds since the epoch, 0 for never.
    ``problem`` is why it could not since then.
    """

    time: float = 0.0
    problem: str = ""


def note_of(directory: str, cluster: str, config_dir: str) -> str:
    """The file beside the snapshots in which an instance notes this: another one may have a cluster of that name."""
    return os.path.join(directory, f"{plain_name(cluster)}-{plain_name(os.path.basename(config_dir))}.stored")


def stored(note: str) -> Stored:
    """Read what ``repository.storing`` has noted in a file."""
    with contextlib.suppress(OSError, ValueError, TypeError), open(note, encoding="utf-8") as file:
        return Stored(*json.load(file))
    return Stored()
