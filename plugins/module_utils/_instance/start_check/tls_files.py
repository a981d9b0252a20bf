# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check the certificates, keys, CA files and revocation lists that etcd needs for new connections."""

from __future__ import annotations

import functools
import typing as t

from ..._core.errors import Problem
from ..._core.formats import pem
from ..._core.settings.server_settings import CLIENT_SIDE, PEER_SIDE, KeyPair, Side
from ..tls.key_pair import is_key_mismatch
from .input_files import find_input_file, find_input_obstacles
from .launch import Launch
from .revocation_lists import find_revocation_list_obstacles

_CLIENT_LISTENERS = ("listen-client-urls", "listen-client-http-urls", "listen-metrics-urls")


def find_tls_file_obstacles(launch: Launch) -> t.Iterator[Problem]:
    """Yield the files that would make etcd exit, or reject every new connection."""
    if _listens_with_tls(launch, *_CLIENT_LISTENERS):
        yield from _check_files(launch, CLIENT_SIDE, uses_tls=True)
    # etcd loads the files for its peers even if no peer URL uses TLS.
    yield from _check_files(launch, PEER_SIDE, uses_tls=_listens_with_tls(launch, "listen-peer-urls"))


def _listens_with_tls(launch: Launch, *settings: str) -> bool:
    """Return whether one of these settings has a URL with TLS."""
    return any(url.startswith(("https:", "unixs:")) for url in launch.settings.urls(*settings))


def _check_files(launch: Launch, side: Side, *, uses_tls: bool) -> t.Iterator[Problem]:
    """Yield the obstacles among the files for clients, or for peers."""
    settings = launch.settings
    if settings.value(side.server_pair.certificate):
        yield from _check_key_pair(launch, side.server_pair)
        yield from _check_key_pair(launch, side.client_pair)
    elif settings.is_enabled(side.auto_tls):
        return
    find_ca_fault = functools.partial(pem.find_ca_fault, may_be_empty=not uses_tls)
    yield from find_input_obstacles(launch, find_input_file(launch, side.trusted_ca), find_ca_fault)
    # etcd reads the revocation list only for connections that present a certificate.
    if uses_tls and settings.requires_certificates(side):
        yield from find_revocation_list_obstacles(launch, side)


def _check_key_pair(launch: Launch, pair: KeyPair) -> list[Problem]:
    """Return the obstacles in a certificate file and its key file."""
    certificate, key = find_input_file(launch, pair.certificate), find_input_file(launch, pair.key)
    obstacles = [
        *find_input_obstacles(launch, certificate, pem.find_certificate_fault),
        *find_input_obstacles(launch, key, pem.find_key_fault),
    ]
    if obstacles or certificate is None or key is None:
        return obstacles
    is_mismatch = is_key_mismatch(certificate.file.path, key.file.path)
    return [certificate.obstacle(f"does not fit its key {key.file.path}")] if is_mismatch else []
