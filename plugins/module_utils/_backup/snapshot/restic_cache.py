# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Remove the entries that other hosts have forgotten from restic's cache, which restic only does since 0.17.1.

``restic cache --cleanup`` does not help, because it removes the whole caches of all the user's repositories.
"""

from __future__ import annotations

import contextlib
import os

from ..._machine.files import list_directory
from ..._machine.owner_files import open_directory
from .restic_program import ResticProgram


def clean_cache(repository: ResticProgram, repository_id: str) -> None:
    """Delete the cached entries that are no longer in the repository.

    :raises SnapshotError: restic failed.
    """
    cache = os.path.join(repository.cache_directory, repository_id, "snapshots")
    if not repository.cache_directory or not os.path.isdir(cache):
        return
    stored_ids = repository.list_ids("snapshots")
    for prefix in list_directory(cache):
        with contextlib.suppress(OSError), open_directory(os.path.join(cache, prefix)) as directory:
            for name in os.listdir(directory):
                if len(name) == len(repository_id) and name.startswith(prefix) and name not in stored_ids:
                    os.unlink(name, dir_fd=directory)
