# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Detect changes to the files that etcd reads only at startup: CA certificates and JWT signing keys.

A server is started with digests of these files in its environment, which later show whether it needs a restart. Its own
certificates and their keys are not included, because etcd reloads them for each connection.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
import typing as t

from .._core.settings.environment import FILE_DIGEST
from .._core.settings.server_settings import ServerSettings
from .._machine.files import read_bytes

OnHost = t.Callable[[str], str]

_CA_SETTINGS = ("PEER_TRUSTED_CA_FILE", "TRUSTED_CA_FILE")
_SECRET_DIGEST_NAME = "TOKEN_PRIV_KEY"
_TOKEN_DIGEST_NAMES = {"pub-key": "TOKEN_PUB_KEY", "priv-key": _SECRET_DIGEST_NAME}


def digests(environment: t.Mapping[str, str], on_host: OnHost) -> dict[str, str]:
    """Return a ``QUORUM_DIGEST_*`` variable for each trusted CA file and auth token key that ``environment`` names.

    Unreadable files are left out.

    :param on_host: maps a path as the server sees it to the path on this host.
    """
    variables = {}
    for name, path in _startup_files(environment).items():
        with contextlib.suppress(OSError):
            variables[FILE_DIGEST + name] = _digest(on_host(path), secret=name == _SECRET_DIGEST_NAME)
    return variables


def find_changed_files(environment: t.Mapping[str, str], on_host: OnHost) -> tuple[str, ...]:
    """Return the paths of the CA files and token keys that have changed since a process was started.

    A file that lacks either digest counts as unchanged. ``on_host`` translates a path in the settings to the path on
    the host.
    """
    now = digests(environment, on_host)
    changed = {key for key, digest in now.items() if environment.get(key, digest) != digest}
    return tuple(
        dict.fromkeys(path for name, path in _startup_files(environment).items() if FILE_DIGEST + name in changed)
    )


def _startup_files(environment: t.Mapping[str, str]) -> dict[str, str]:
    """Return the paths of the files that etcd reads only at startup, by the name suffix of their digest variable."""
    paths = {name: environment[f"ETCD_{name}"] for name in _CA_SETTINGS if environment.get(f"ETCD_{name}")}
    keys = ServerSettings(environment).token_key_files
    return {**paths, **{_TOKEN_DIGEST_NAMES[option]: path for option, path in keys.items()}}


def _digest(path: str, *, secret: bool) -> str:
    """Return 16 hexadecimal digits of a file's SHA-256 digest.

    For a ``secret`` file, only the modification time and size are hashed, because a short secret could be guessed from
    a digest of its content.
    """
    if secret:
        kept = os.stat(path)
        content = f"{kept.st_mtime_ns} {kept.st_size}".encode()
    else:
        content = read_bytes(path)
    return hashlib.sha256(content).hexdigest()[:16]
