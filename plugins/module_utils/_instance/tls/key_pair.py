# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Load a certificate with its key, and check that they belong together."""

from __future__ import annotations

import ssl

from ..._core.formats.pem import are_different_keys
from ..._machine.owner_files import read_file
from ..._machine.pinned_paths import descriptor_path, open_pinned

_MAX_FILE_BYTES = 1 << 20


def load_server_context(certificate: str, key: str) -> ssl.SSLContext:
    """Return a server's context with the certificate and the key at these paths.

    :raises OSError: a file cannot be read safely, or OpenSSL rejects the files.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    with open(certificate, "rb", opener=open_pinned) as certificate_file, open(
        key, "rb", opener=open_pinned
    ) as key_file:
        paths = descriptor_path(certificate_file.fileno()), descriptor_path(key_file.fileno())
        context.load_cert_chain(*paths, password="")  # the empty password keeps OpenSSL from prompting
    return context


def is_key_mismatch(certificate: str, key: str) -> bool:
    """Return whether the certificate and the key at these paths certainly do not belong together."""
    try:
        # The comparison also covers keys of different types, and keys that OpenSSL considers too weak.
        if are_different_keys(read_file(key, _MAX_FILE_BYTES), read_file(certificate, _MAX_FILE_BYTES)):
            return True
        load_server_context(certificate, key)
    except OSError as error:
        return isinstance(error, ssl.SSLError) and "MISMATCH" in str(error).upper()
    return False
