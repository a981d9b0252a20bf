# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the users that a snapshot brings back, and predict whether the restored cluster will reject the run's login."""

from __future__ import annotations

import contextlib
import ctypes

from ..._client.transport import common_name
from ..._core.errors import InvalidInput
from ..._data_directory.bolt import READ_ERRORS, Database
from ..._data_directory.wal_record import bytes_field, decode_fields
from .request import RestoreRequest

_PASSWORD_FIELD = 2  # in etcd's message authpb.User
_CRYPT_LIBRARIES = ("libcrypt.so.1", "libcrypt.so.2")

REJECTED_LOGIN_WARNING = (
    "The backup has its own users and passwords, and does not accept the inventory's login. The restore replaces the "
    "data anyway, and then fails to log in. To avoid the failure, restore with the password from the time of the "
    "backup in etcd_auth_password, and the current password in etcd_auth_new_password. If you no longer have the "
    'previous password, see "The backup has another root password" in docs/guides/restore.md.'
)


def read_user_names(snapshot: str) -> list[str]:
    """Return the names of the users in a snapshot with which etcd has started."""
    with contextlib.closing(Database(snapshot)) as database:
        return [user.key.decode(errors="replace") for user in database.entries(b"authUsers")]


def rejects_login(snapshot: str, request: RestoreRequest) -> bool:
    """Return whether a cluster with the snapshot's users is certain to reject the request's login."""
    try:
        hashes = _read_password_hashes(snapshot)
        if hashes is None:
            return False
        if not request.user:
            return not request.client_cert or common_name(request.client_cert).encode() not in hashes
    except (OSError, InvalidInput, *READ_ERRORS):
        return False
    password_hash = hashes.get(request.user.encode())
    passwords = filter(None, (request.password, request.new_password))
    return not password_hash or all(_matches_hash(password, password_hash) is False for password in passwords)


def _read_password_hashes(snapshot: str) -> dict[bytes, bytes] | None:
    """Return the bcrypt hashes by user name, or ``None`` if authentication is off."""
    with contextlib.closing(Database(snapshot)) as database:
        settings = {entry.key: entry.value for entry in database.entries(b"auth")}
        if settings.get(b"authEnabled") != b"\x01":
            return None
        users = database.entries(b"authUsers")
        return {user.key: bytes_field(decode_fields(user.value), _PASSWORD_FIELD) for user in users}


def _matches_hash(password: str, password_hash: bytes) -> bool | None:
    """Return whether a password has this bcrypt hash, or ``None`` if the host cannot compute the hash.

    Temporary servers must not receive passwords, and Python 3.13 has dropped the module ``crypt``.
    """
    for library in _CRYPT_LIBRARIES:
        with contextlib.suppress(OSError, UnicodeError):
            crypt = ctypes.CDLL(library).crypt
            crypt.restype = ctypes.c_char_p
            computed: bytes | None = crypt(password.encode(), password_hash)
            if computed and computed.startswith(b"$2"):
                return computed == password_hash
    return None
