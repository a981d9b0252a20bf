# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse the requests that a fake gateway receives."""

from __future__ import annotations

import typing as t


def read_request(stream: t.BinaryIO) -> str:
    text = b""
    length = 0
    while True:
        line = stream.readline()
        if not line:
            return ""
        text += line
        if line.lower().startswith(b"content-length:"):
            length = int(line.split(b":")[1])
        if line == b"\r\n":
            return (text + stream.read(length)).decode()
