# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that the other members can still accept the server's peer certificate on a new connection."""

from __future__ import annotations

import contextlib
import dataclasses
import struct
import typing as t

from ..._client.handshake import EXPIRED, NAME_MISMATCHES, verify_certificate
from ..._core.address import url_host
from ..._core.errors import DataError, Problem
from ..._core.formats.certificate import has_wildcard_for
from ..._core.formats.pem import first_certificate
from ..._data_directory.datadir import read_members
from ..._machine.process import data_directories
from ..tls.key_pair import load_server_context
from .input_files import InputFile, find_input_file
from .launch import Launch
from .paths import read_content


def find_peer_certificate_obstacles(launch: Launch) -> t.Iterator[Problem]:
    """Yield the peer certificate if it has expired, or is valid for none of the member's peer URLs.

    The only member of a cluster has no peers that could reject its certificate.
    """
    if not any(url.startswith(("https:", "unixs:")) for url in launch.settings.urls("listen-peer-urls")):
        return  # at an HTTPS URL, the peers get the certificate of a proxy
    certificate, key = find_input_file(launch, "peer-cert-file"), find_input_file(launch, "peer-key-file")
    urls = list(launch.settings.peer_urls)
    if certificate is None or key is None or not _find_fault(certificate, key, urls):
        return
    members = read_member_records(launch)
    if len(members) == 1:
        return
    if not launch.is_managed:
        # etcd ignores the setting after its first start, so the setting of an unmanaged server may be outdated.
        name = launch.settings.value("name")
        urls = [url for member in members if member.get("name") == name for url in member.get("peerURLs", ())]
    fault = _find_fault(certificate, key, urls)
    if fault:
        obstacle = certificate.obstacle(f"{fault}, so the other members would reject it")
        yield dataclasses.replace(obstacle, code="peer-certificate-invalid")


def _find_fault(certificate: InputFile, key: InputFile, urls: t.Sequence[str]) -> str:
    """Return why a certificate works for none of these peer URLs, or an empty string."""
    leaf = first_certificate(read_content(certificate.file) or b"")
    if not leaf or not urls or not all(url.startswith("https:") for url in urls):
        return ""
    try:
        context = load_server_context(certificate.file.path, key.file.path)
    except OSError:
        return ""
    hosts = [url_host(url).rstrip(".") for url in urls]
    codes = [verify_certificate(context, leaf, host) for host in hosts]
    if EXPIRED in codes:
        return "has expired"
    has_wildcard = any(has_wildcard_for(leaf, host) for host in hosts)
    if all(code in NAME_MISMATCHES for code in codes) and not has_wildcard:
        return f"is not valid for {' or '.join(hosts)}"
    return ""


def read_member_records(launch: Launch) -> list[dict[str, t.Any]]:
    """Return etcd's records of the members from the running server's database, or an empty list if that fails."""
    with contextlib.suppress(DataError, IndexError, OSError, ValueError, struct.error):  # the database is changing
        return list(read_members(data_directories(launch.start.process).data).values())
    return []
