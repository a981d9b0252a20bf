# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run commands like ``AnsibleModule.run_command``, which the host tool does not have."""

# pylint: disable=ansible-bad-function

from __future__ import annotations

import os
import subprocess

_EXIT_NOT_FOUND = 127  # as in shells


def run_command(
    args: list[str], *, cwd: str | None = None, data: str | None = None, environ_update: dict[str, str] | None = None
) -> tuple[int, str, str]:
    """Run a command, and return its exit status, standard output and standard error.

    If the command cannot be started, return the status 127 and the reason instead of raising an exception.
    """
    try:
        done = subprocess.run(
            args,
            cwd=cwd,
            input=data or "",
            env={**os.environ, **(environ_update or {})},
            capture_output=True,
            text=True,
            errors="replace",
            check=False,
        )
    except OSError as error:
        return _EXIT_NOT_FOUND, "", str(error)
    return done.returncode, done.stdout, done.stderr
