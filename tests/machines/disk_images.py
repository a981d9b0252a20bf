# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read a machine's files as they would be after a power cut, while the machine keeps running."""

from __future__ import annotations

import concurrent.futures
import contextlib
import hashlib
import os
import subprocess
import tempfile
import threading
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.tests.lab.machines import Machine

# Counted in the machine's CPU time, so that a busy host does not take more images than an idle host.
_INTERVAL_CPU_SECONDS = 1.5
_POLL_SECONDS = 0.2
_E2FSCK_CORRECTED = 1


class File(t.NamedTuple):
    """A regular file with the SHA-256 digest of its content, or a symbolic link with its target."""

    size: int
    content: str


Files = dict[str, File]


def files_after_power_cut(machine: Machine, directories: t.Iterable[str]) -> Files:
    """Copy the root disk, recover the copy as a boot would, and return the files below ``directories`` by path.

    :raises AssertionError: the file system is damaged.
    """
    with tempfile.TemporaryDirectory(prefix="quorum-etcd-") as name:
        disk, extracted = Path(name, "disk"), Path(name, "files")
        machine.copy_root_disk(disk)
        _replay_journal(disk)
        commands = []
        for directory in directories:
            parent = extracted / Path(directory).parent.relative_to("/")
            parent.mkdir(parents=True, exist_ok=True)
            commands.append(f'rdump {directory} "{parent}"\n')
        subprocess.run(["debugfs", "-f-", disk], input="".join(commands), capture_output=True, text=True, check=True)
        paths = (path for path in extracted.rglob("*") if path.is_symlink() or path.is_file())
        return {f"/{path.relative_to(extracted)}": _describe(path) for path in paths}


@contextlib.contextmanager
def recorded_images(machine: Machine, directories: t.Sequence[str]) -> t.Iterator[list[Files]]:
    """Yield a list that receives the result of ``files_after_power_cut`` at intervals, until the block ends."""
    images: list[Files] = []
    stop = threading.Event()

    def record() -> None:
        due = 0.0
        while not stop.wait(_POLL_SECONDS):
            if machine.cpu_seconds() >= due:
                due = machine.cpu_seconds() + _INTERVAL_CPU_SECONDS
                images.append(files_after_power_cut(machine, directories))

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        recording = pool.submit(record)
        try:
            yield images
        finally:
            stop.set()
        recording.result()


def _replay_journal(disk: Path) -> None:
    result = subprocess.run(["e2fsck", "-p", disk], capture_output=True, text=True, check=False)
    assert result.returncode <= _E2FSCK_CORRECTED, result.stdout + result.stderr


def _describe(path: Path) -> File:
    if path.is_symlink():
        return File(path.lstat().st_size, f"-> {os.readlink(path)}")
    content = path.read_bytes()
    return File(len(content), hashlib.sha256(content).hexdigest())
