# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the binaries with which a restore runs, and the user that runs them."""

from __future__ import annotations

import contextlib
import os
import shutil

from ..._core.model import RunCommand
from ..module_binaries import load_release_binaries
from ..snapshot.binaries import Binaries
from ..snapshot.files import SnapshotError
from ..snapshot.unprivileged import Ids, find_owner
from .request import RestoreRequest


def find_binaries(request: RestoreRequest, run: RunCommand) -> Binaries | None:
    """Return the binaries of the release, or ``None`` in check mode if a needed binary is not installed yet.

    :raises SnapshotError: outside check mode, the release is not found.
    """
    try:
        programs = load_release_binaries(request.release, request.config_dir, run, _service_ids(request))
    except SnapshotError:
        if request.check_mode:
            return None
        raise
    needed = [programs.path("etcd"), *(["restic"] if request.source == "restic" else [])]
    return programs if all(map(shutil.which, needed)) or not request.check_mode else None


def _service_ids(request: RestoreRequest) -> Ids | None:
    """Return the UID and GID with which etcd and etcdutl run, or ``None`` if this process is not root.

    A new host may have neither the service user nor a data directory, so the last resort is an unassigned ID.
    """
    with contextlib.suppress(KeyError):
        ids = request.owner.ids()
        if os.geteuid() == 0 and ids[0] != 0:
            return ids
    return find_owner(request.data_dir)
