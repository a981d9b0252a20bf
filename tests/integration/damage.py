# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Damages the files in the data directory of a stopped member, as power cuts, disks and operators do."""

from __future__ import annotations

import subprocess
import typing as t
from pathlib import Path

_PATTERNS = {"database": "member/snap/db", "wal": "member/wal/*.wal", "raft_snapshots": "member/snap/*.snap"}
_KINDS = ("missing", "empty", "truncated", "overwritten", "outdated")
_MAX_USED_BYTES = 1 << 20


class Damage(t.NamedTuple):
    """Which files are damaged, and how."""

    files: str
    kind: str

    def __str__(self) -> str:
        return f"{self.files}-{self.kind}"

    def paths(self, data: Path) -> list[Path]:
        return sorted(data.glob(_PATTERNS[self.files]))

    def apply(self, data: Path, earlier: Path) -> None:
        """Damage the data directory ``data``. Outdated files come from ``earlier``, an earlier copy of it."""
        assert self.paths(data), f"{data} has no {self.files}"
        for path in self.paths(data):
            with path.open("r+b") as stream:
                used_bytes = len(stream.read(_MAX_USED_BYTES).rstrip(b"\0"))
                if self.kind == "overwritten":
                    stream.seek(used_bytes // 4)
                    stream.write(b"\xa5" * (used_bytes // 2))
                elif self.kind in ("empty", "truncated"):
                    # WAL records are aligned to 8 bytes, and a cut between two records cannot be detected.
                    stream.truncate(used_bytes // 16 * 8 + 4 if self.kind == "truncated" else 0)
            if self.kind in ("missing", "outdated"):
                path.unlink()
        for path in self.paths(earlier) if self.kind == "outdated" else ():
            copy(path, data / path.relative_to(earlier))


DAMAGES = tuple(Damage(files, kind) for files in _PATTERNS for kind in _KINDS)


def copy(source: Path, target: Path) -> None:
    """Copy a file or a directory with its owner, without writing the zeros that etcd has preallocated."""
    subprocess.run(["cp", "--archive", "--sparse=always", "--no-target-directory", source, target], check=True)
