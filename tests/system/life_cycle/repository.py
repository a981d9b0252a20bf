# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides a restic repository that outlives the machines, like a network share."""

from __future__ import annotations

import gzip
import io
import os
import shutil
import subprocess
import tarfile
from pathlib import Path

from ...integration.restic_repository import create_repository
from ...integration.support import debian_program

_MOUNT_POINT = "/srv/restic"
_PASSWORD = "secret"


class Repository:
    """A new repository in a directory of this machine.

    ``volumes`` give a test host the repository and a restic binary. ``variables`` is the value for
    ``etcd_backup_restic``.
    """

    def __init__(self, directory: Path, password: str = _PASSWORD) -> None:
        self._binary = shutil.copy(debian_program("restic"), directory.with_name("restic"))
        self.volumes = [f"{directory}:{_MOUNT_POINT}", f"{self._binary}:/usr/local/bin/restic:ro"]
        self.variables = {"RESTIC_REPOSITORY": _MOUNT_POINT, "RESTIC_PASSWORD": password}
        self.directory = directory
        self._seen_entries: set[str] = set()
        self._archived: set[bytes] = set()
        create_repository(directory, password)

    def has_archived(self, value: str) -> bool:
        """Return whether a value has been uploaded in a compressed file, as the files of a WAL archive are.

        A snapshot does not count, because it does not make the times before it restorable.
        """
        entries = {path.name for path in (self.directory / "snapshots").iterdir()}
        for entry in entries - self._seen_entries:
            self._read_entry(entry)
        return any(value.encode() in content for content in self._archived)

    def _read_entry(self, entry: str) -> None:
        dumped = self._restic("dump", "--no-lock", entry, "/")
        if dumped.returncode != 0:  # the entry is still being written, or was just removed
            return
        self._seen_entries.add(entry)
        with tarfile.open(fileobj=io.BytesIO(dumped.stdout)) as archive:
            for member in archive:
                file = archive.extractfile(member) if member.name.endswith(".gz") else None
                if file is not None:
                    self._archived.add(gzip.decompress(file.read()))

    def _restic(self, *arguments: str) -> subprocess.CompletedProcess[bytes]:
        command = [self._binary, "--no-cache", f"--repo={self.directory}", *arguments]
        environment = {**os.environ, "RESTIC_PASSWORD": self.variables["RESTIC_PASSWORD"]}
        return subprocess.run(command, env=environment, capture_output=True, check=False)
