# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Create restic repositories that are cheap to open.

``restic init`` calibrates scrypt so that every later call of restic spends half a second of CPU time on the password,
and has no option to change that.
"""

from __future__ import annotations

import base64
import hashlib
import json
import os
import subprocess
import typing as t
from pathlib import Path

from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.poly1305 import Poly1305

_SCRYPT_COST = 2
_CHUNKER_POLYNOMIAL = "3da3358b4dc173"  # any irreducible polynomial of degree 53


def create_repository(directory: Path, password: str, *, version: int = 2) -> dict[str, str]:
    """Create an empty repository, and return the environment variables with which restic opens it.

    :param version: the repository's format. Version 2 needs restic 0.14.
    """
    for name in ("data", "index", "keys", "locks", "snapshots"):
        (directory / name).mkdir(parents=True)

    master_key = os.urandom(64)
    config = {"version": version, "id": os.urandom(32).hex(), "chunker_polynomial": _CHUNKER_POLYNOMIAL}
    (directory / "config").write_bytes(_encrypt(config, master_key))

    encryption_key, nonce_key, mac_multiplier = map(_base64, _split_key(master_key))
    _write_key(directory, password, {"encrypt": encryption_key, "mac": {"k": nonce_key, "r": mac_multiplier}})
    return {"RESTIC_REPOSITORY": str(directory), "RESTIC_PASSWORD": password}


def make_password_cheap(restic: str, variables: t.Mapping[str, str]) -> None:
    """Replace the keys of a local repository that ``restic init`` has created. The password stays the same."""
    command = [restic, "--no-lock", "--quiet", "cat", "masterkey"]
    master_key = subprocess.run(command, env={**os.environ, **variables}, stdout=subprocess.PIPE, check=True).stdout
    directory = Path(variables["RESTIC_REPOSITORY"])
    for key_file in list((directory / "keys").iterdir()):
        key_file.unlink()
    _write_key(directory, variables["RESTIC_PASSWORD"], json.loads(master_key))


def _write_key(directory: Path, password: str, master_key: object) -> None:
    """Write a key file with which the password decrypts the master key."""
    salt = os.urandom(64)
    password_key = hashlib.scrypt(password.encode(), salt=salt, n=_SCRYPT_COST, r=1, p=1, dklen=64)
    encrypted = _encrypt(master_key, password_key)
    key = {"kdf": "scrypt", "N": _SCRYPT_COST, "r": 1, "p": 1, "salt": _base64(salt), "data": _base64(encrypted)}
    key_file = json.dumps(key).encode()
    (directory / "keys" / hashlib.sha256(key_file).hexdigest()).write_bytes(key_file)


def _encrypt(document: object, key: bytes) -> bytes:
    """Encrypt a JSON document with AES-256-CTR, and authenticate it with Poly1305-AES."""
    encryption_key, nonce_key, mac_multiplier = _split_key(key)
    nonce, plaintext = os.urandom(16), json.dumps(document).encode()
    ciphertext = Cipher(algorithms.AES(encryption_key), modes.CTR(nonce)).encryptor().update(plaintext)
    encrypted_nonce = Cipher(algorithms.AES(nonce_key), modes.ECB()).encryptor().update(nonce)
    return nonce + ciphertext + Poly1305.generate_tag(mac_multiplier + encrypted_nonce, ciphertext)


def _split_key(key: bytes) -> tuple[bytes, bytes, bytes]:
    return key[:32], key[32:48], key[48:]


def _base64(data: bytes) -> str:
    return base64.b64encode(data).decode()
