# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check the certificates, keys, CA files and revocation lists that etcd needs for new connections."""

from __future__ import annotations

import functools
import ssl
import typing as t

from ..._core.settings.environment import is_enabled
from . import pem
from .handshake import load_server_context
from .input_files import find_input_file, find_input_obstacles, setting_value
from .launch import Launch
from .next_start import StartObstacle
from .paths import read_content

_CLIENT_LISTENERS = ("listen-client-urls", "listen-client-http-urls", "listen-metrics-urls")


def find_tls_file_obstacles(launch: Launch) -> t.Iterator[StartObstacle]:
    """Yield the files that would make etcd exit, or reject every new connection."""
    if _listens_with_tls(launch, *_CLIENT_LISTENERS):
        yield from _check_files(launch, "", "client-crl-file", uses_tls=True)
    # etcd loads the files for its peers even if no peer URL uses TLS.
    yield from _check_files(launch, "peer-", "peer-crl-file", uses_tls=_listens_with_tls(launch, "listen-peer-urls"))


def _listens_with_tls(launch: Launch, *settings: str) -> bool:
    """Return whether one of these settings has a URL with TLS."""
    urls = [url.strip() for setting in settings for url in setting_value(launch, setting).split(",")]
    return any(url.startswith(("https:", "unixs:")) for url in urls)


def _check_files(launch: Launch, prefix: str, crl_setting: str, *, uses_tls: bool) -> t.Iterator[StartObstacle]:
    """Yield the obstacles among the files for clients or, with the prefix ``peer-``, among the files for peers."""
    environment, variable_prefix = launch.start.environment, f"ETCD_{prefix.upper().replace('-', '_')}"
    if setting_value(launch, f"{prefix}cert-file"):
        yield from _check_key_pair(launch, prefix)
        yield from _check_key_pair(launch, f"{prefix}client-")
    elif is_enabled(environment, f"{variable_prefix}AUTO_TLS"):
        return
    find_ca_fault = functools.partial(pem.find_ca_fault, may_be_empty=not uses_tls)
    yield from find_input_obstacles(launch, find_input_file(launch, f"{prefix}trusted-ca-file"), find_ca_fault)
    has_ca = bool(setting_value(launch, f"{prefix}trusted-ca-file"))
    # etcd reads the revocation list only for connections that present a certificate.
    if uses_tls and (has_ca or is_enabled(environment, f"{variable_prefix}CLIENT_CERT_AUTH")):
        yield from find_input_obstacles(launch, find_input_file(launch, crl_setting), pem.find_revocation_list_fault)


def _check_key_pair(launch: Launch, prefix: str) -> list[StartObstacle]:
    """Return the obstacles in the settings ``PREFIXcert-file`` and ``PREFIXkey-file``."""
    certificate, key = find_input_file(launch, f"{prefix}cert-file"), find_input_file(launch, f"{prefix}key-file")
    obstacles = [
        *find_input_obstacles(launch, certificate, pem.find_certificate_fault),
        *find_input_obstacles(launch, key, pem.find_key_fault),
    ]
    if obstacles or certificate is None or key is None:
        return obstacles
    # The comparison of the contents also covers keys of different types, and keys that OpenSSL considers too weak.
    is_mismatch = pem.are_different_keys(read_content(key.file) or b"", read_content(certificate.file) or b"")
    try:
        load_server_context(certificate.file.path, key.file.path)
    except OSError as error:
        is_mismatch = is_mismatch or (isinstance(error, ssl.SSLError) and "MISMATCH" in str(error).upper())
    return [certificate.obstacle(f"does not fit its key {key.file.path}")] if is_mismatch else []
