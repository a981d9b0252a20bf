# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides a restic repository that outlives the machines, like a network share."""

from __future__ import annotations

import base64
import gzip
import hashlib
import io
import json
import os
import shutil
import subprocess
import tarfile
from pathlib import Path

from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.poly1305 import Poly1305

from ...integration.support import debian_program

_MOUNT_POINT = "/srv/restic"
_PASSWORD = "secret"
_SCRYPT_COST = 2


class Repository:
    """A new repository in a directory of this machine.

    ``volumes`` give a test host the repository and a restic binary. ``variables`` is the value for
    ``etcd_backup_restic``.
    """

    def __init__(self, directory: Path) -> None:
        self._binary = shutil.copy(debian_program("restic"), directory.with_name("restic"))
        self.volumes = [f"{directory}:{_MOUNT_POINT}", f"{self._binary}:/usr/local/bin/restic:ro"]
        self.variables = {"RESTIC_REPOSITORY": _MOUNT_POINT, "RESTIC_PASSWORD": _PASSWORD}
        self._directory = directory
        self._seen_entries: set[str] = set()
        self._archived: set[bytes] = set()
        self._restic("init").check_returncode()
        self._weaken_key()

    def has_archived(self, value: str) -> bool:
        """Return whether a value has been uploaded in a compressed file, as the files of a WAL archive are.

        A snapshot does not count, because it does not make the times before it restorable.
        """
        entries = {path.name for path in (self._directory / "snapshots").iterdir()}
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

    def _weaken_key(self) -> None:
        """Replace the key file with a key file that is cheap to open.

        restic calibrates scrypt to cost half a second of CPU time in every call, and has no option to change that.
        """
        salt, nonce = os.urandom(64), os.urandom(16)
        derived = hashlib.scrypt(_PASSWORD.encode(), salt=salt, n=_SCRYPT_COST, r=1, p=1, dklen=64)
        encryption_key, mac_aes_key, mac_multiplier = derived[:32], derived[32:48], derived[48:]

        # restic encrypts with AES-256-CTR, and authenticates with Poly1305-AES.
        master_key = self._restic("cat", "masterkey").stdout
        ciphertext = Cipher(algorithms.AES(encryption_key), modes.CTR(nonce)).encryptor().update(master_key)
        encrypted_nonce = Cipher(algorithms.AES(mac_aes_key), modes.ECB()).encryptor().update(nonce)
        tag = Poly1305.generate_tag(mac_multiplier + encrypted_nonce, ciphertext)

        (key_file,) = (self._directory / "keys").iterdir()
        key = json.loads(key_file.read_text())
        key.update(N=_SCRYPT_COST, r=1, p=1)
        key.update(salt=base64.b64encode(salt).decode(), data=base64.b64encode(nonce + ciphertext + tag).decode())
        content = json.dumps(key).encode()
        key_file.with_name(hashlib.sha256(content).hexdigest()).write_bytes(content)
        key_file.unlink()

    def _restic(self, *arguments: str) -> subprocess.CompletedProcess[bytes]:
        command = [self._binary, "--no-cache", f"--repo={self._directory}", *arguments]
        environment = {**os.environ, "RESTIC_PASSWORD": _PASSWORD}
        return subprocess.run(command, env=environment, capture_output=True, check=False)
