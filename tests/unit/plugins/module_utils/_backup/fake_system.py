# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Fakes the free disk space, and writes shell scripts that stand in for binaries."""

from __future__ import annotations

import dataclasses
from pathlib import Path


@dataclasses.dataclass
class FakeDisk:
    """The result of ``shutil.disk_usage`` for every path."""

    free: int = 1 << 40
    total: int = 1 << 40
    used: int = 0


def write_script(path: Path, body: str) -> Path:
    """Write an executable shell script, and return its path."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{body}\n")
    path.chmod(0o755)
    return path
