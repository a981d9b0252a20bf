# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognize the certificates that the collection manages by their file names. This module does no I/O.

Another tool may keep its certificates in the same directory, even under the same names. But only the collection names
CA files after a digest of their content.
"""

from __future__ import annotations

import posixpath
import re
import typing as t

TLS = "tls"  # the directory of these certificates, see key_directory
REVOCATION_LIST = "quorum-revoked.crl"  # a user's own list may be in the same directory

_CA_FILE = re.compile(r"(?:peer-)?ca-[0-9a-f]{12}\.crt")
_MANAGED_FILE = re.compile(rf"(?:server|peer)\.(?:crt|key)|{re.escape(REVOCATION_LIST)}|{_CA_FILE.pattern}")


def is_ca_file(path: str) -> bool:
    """Return whether a file is named like a managed CA file: ``[peer-]ca-HEX.crt``, with 12 hexadecimal digits."""
    return _CA_FILE.fullmatch(posixpath.basename(path)) is not None


def is_managed(environment: t.Mapping[str, str], config_dir: str) -> bool:
    """Return whether ``ETCD_PEER_TRUSTED_CA_FILE`` names a CA file of the collection in ``CONFIG_DIR/tls``."""
    authority = environment.get("ETCD_PEER_TRUSTED_CA_FILE", "")
    return posixpath.dirname(authority) == posixpath.join(config_dir, TLS) and is_ca_file(authority)


def switch_directory(stem: str) -> str:
    """Return the directory that exists while ``STEM.key`` and ``STEM.crt`` are being replaced together."""
    directory, name = posixpath.split(stem)
    return posixpath.join(directory, f".{name}.switch")


def managed_files(names: t.Collection[str]) -> tuple[str, ...]:
    """Filter the file names of an instance's TLS directory, and return the names that the collection uses.

    The result is empty unless ``names`` includes a CA file of the collection.
    """
    return tuple(name for name in names if _MANAGED_FILE.fullmatch(name)) if any(map(is_ca_file, names)) else ()
