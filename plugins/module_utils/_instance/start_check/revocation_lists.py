# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that the next process can read a certificate revocation list. Otherwise, it rejects every certificate."""

from __future__ import annotations

import shlex

from ..._core.errors import Problem, host_problem
from ..._core.formats import pem
from ..._core.formats.certificate import is_version_1_revocation_list
from ..._core.settings.server_settings import PEER_SIDE, Side
from ..._core.version import Version
from .input_files import InputFile, find_input_file, find_input_obstacles
from .launch import Launch
from .paths import read_content
from .peer_certificate import read_member_records

# From this minor version on, etcd reads only lists of version 2 in DER format.
_FIRST_STRICT_MINOR = (3, 6)


def find_revocation_list_obstacles(launch: Launch, side: Side) -> list[Problem]:
    """Return why etcd could not read its revocation list for clients, or for peers."""
    needed = find_input_file(launch, side.revocation_list)
    if needed is None:
        return []
    if side == PEER_SIDE and len(read_member_records(launch)) == 1:  # no peer will connect
        return []
    obstacles = find_input_obstacles(launch, needed, pem.find_revocation_list_fault)
    version = Version.parse_or_none(launch.start.version)
    if obstacles or version is None or version[:2] < _FIRST_STRICT_MINOR:
        return obstacles
    return _check_format(needed, version)


def _check_format(needed: InputFile, version: Version) -> list[Problem]:
    """Return an obstacle if a valid list has a format that only earlier versions of etcd read."""
    content = read_content(needed.file) or b""
    blocks = pem.parse_blocks(content)
    name, path = f"{needed.file.path} ({needed.setting})", shlex.quote(needed.file.path)
    command = f"openssl crl -in {path} -outform DER -out {path}"
    if is_version_1_revocation_list(blocks[0].der if blocks else content):
        return [
            host_problem(
                needed.code,
                f"{name} is a revocation list of version 1, which etcd {version.line} cannot read",
                "Issue the list again with crlnumber in the CA's OpenSSL configuration, "
                f"and convert it with `{command}`.",
            )
        ]
    if blocks:
        return [
            host_problem(
                needed.code,
                f"{name} is in PEM format, which etcd {version.line} cannot read",
                f"Convert the file on each member's host with `{command}`.",
            )
        ]
    return []
