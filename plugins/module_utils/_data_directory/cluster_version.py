# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the cluster version from a database, for when no server can be asked."""

from __future__ import annotations

import contextlib

from .._core.version import Version
from .bolt import READ_ERRORS, Database


def read_cluster_version(path: str) -> Version | None:
    """Return the version of the cluster that wrote a database, or ``None`` if it is unknown."""
    with contextlib.suppress(OSError, *READ_ERRORS), contextlib.closing(Database(path)) as database:
        for entry in database.entries(b"cluster"):
            if entry.key == b"clusterVersion":
                return Version.parse_or_none(entry.value.decode())
    return None
