# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find installed programs."""

from __future__ import annotations

import shutil

USUAL_PATH = "/usr/local/bin:/usr/bin:/bin"


def find_executable(name: str, path: str | None = None) -> str:
    """Return the path of an executable, or an empty string if it is not found.

    ``path``, by default this process's ``PATH``, is searched first. The directories in ``USUAL_PATH`` follow, because
    sudo may have removed some of them from ``PATH``.
    """
    return shutil.which(name, path=path) or shutil.which(name, path=USUAL_PATH) or ""
