# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Copy backups to a directory from which Ansible fetches them for the controller."""

from __future__ import annotations

import os
import shutil
import typing as t

from .._machine.files import no_space_error
from .._machine.owner_files import create_entry, open_directory, open_file
from .snapshot.files import required_space

_BLOCK_BYTES = 1 << 20


def copy_for_fetch(paths: t.Iterable[str], directory: str) -> list[str]:
    """Copy files to a directory of the connecting user, from which Ansible fetches them. Return the file names."""
    owner = os.stat(directory)
    names = []
    for path in paths:
        name = os.path.basename(path)
        if shutil.disk_usage(directory).free < required_space(os.path.getsize(path)):
            raise no_space_error(path, directory)
        is_root = os.geteuid() == 0
        mode = 0o600 if is_root else 0o644
        with open_file(path) as source, open_directory(directory) as folder, create_entry(folder, name, mode) as target:
            shutil.copyfileobj(source, target, _BLOCK_BYTES)
            if is_root:
                os.fchown(target.fileno(), owner.st_uid, owner.st_gid)
        names.append(name)
    return names
