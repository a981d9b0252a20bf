# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds release archives for tests, with short text files instead of binaries."""

from __future__ import annotations

import gzip
import io
import tarfile
import typing as t

PROGRAMS = ("etcd", "etcdctl", "etcdutl")
TOP = "etcd-v3.6.16-linux-amd64"


def program(name: str, version: str) -> bytes:
    """Return the content of a fake binary. The fake ``run`` returns this content as the binary's output."""
    return f"{name} Version: {version}\n".encode()


def archive(
    version: str = "3.6.16", *, says: str = "", names: t.Sequence[str] = PROGRAMS, arch: str = "amd64"
) -> bytes:
    top = f"etcd-v{version}-linux-{arch}"
    members = [(tarfile.TarInfo(f"{top}/{name}"), program(name, says or version)) for name in ("README.md", *names)]
    return packed(members)


def packed(members: t.Iterable[tuple[tarfile.TarInfo, bytes]]) -> bytes:
    """Return a compressed archive without a timestamp, so that the same members always have the same checksum."""
    raw = io.BytesIO()
    with tarfile.open(fileobj=raw, mode="w") as tar:
        for member, content in members:
            member.size = len(content)
            tar.addfile(member, io.BytesIO(content))
    return gzip.compress(raw.getvalue(), mtime=0)


WHOLE = {name: program(name, "3.6.16") for name in PROGRAMS}
