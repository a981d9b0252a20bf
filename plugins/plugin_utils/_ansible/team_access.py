# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose who may read the CA keys and snapshots on the controller: their owner, or the team that shares the project.

A team marks a directory as shared in the usual Unix way, with the setgid bit and write access for the team's group.
The kernel then gives that group to everything below the directory.
"""

from __future__ import annotations

import os
import stat

from ...module_utils._core.errors import InvalidInput
from ...module_utils._machine.files import nearest_existing_directory
from ...module_utils._machine.trust import user_name

_SHARED_BITS = stat.S_ISGID | stat.S_IRWXG
# Such a directory is open to all users, or keeps the users of its group apart, so its group is not a team.
_PUBLIC_BITS = stat.S_IWOTH | stat.S_ISVTX


def is_shared(directory: str) -> bool:
    """Return whether a team shares a directory, or else the nearest existing parent of a missing directory."""
    mode = os.stat(nearest_existing_directory(os.path.abspath(directory))).st_mode
    return mode & (_SHARED_BITS | _PUBLIC_BITS) == _SHARED_BITS


def secret_file_mode(directory: str) -> int:
    """Return the mode for a secret file. Files are replaced by renaming, so a team only needs to read them."""
    return 0o640 if is_shared(directory) else 0o600


def make_secret_directory(path: str) -> None:
    """Create a missing directory and its parents, and give access to the directory only to this user or to the team."""
    if not is_shared(path):
        os.makedirs(path, mode=0o700, exist_ok=True)
        return
    # With a later chmod instead, a killed run could leave a directory that locks the team out.
    previous_umask = os.umask(0o007)
    try:
        os.makedirs(path, exist_ok=True)
    finally:
        os.umask(previous_umask)


def access_error(path: str) -> InvalidInput:
    """Build the error for a path to which this user was denied access, and name the entry that is in the way."""
    obstacle = os.path.abspath(path)
    while not os.path.lexists(obstacle):
        obstacle = os.path.dirname(obstacle)
    owner = user_name(os.lstat(obstacle).st_uid)
    return InvalidInput(
        f"Permission denied for {obstacle} on the controller, which belongs to the user {owner}.",
        remedy="If a colleague owns that path, let them run `chmod -R g+rwX` on it, and read about teams in "
        "docs/guides/teams.md. If a run with sudo has created the path, change its owner with `chown -R`.",
    )
