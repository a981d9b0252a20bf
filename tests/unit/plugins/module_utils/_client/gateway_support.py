# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides what a fake gateway needs: a request parser and certificates."""

from __future__ import annotations

import subprocess
import typing as t
from pathlib import Path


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


EC = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes"


def openssl(directory: Path, command: str, given: bytes = b"") -> bytes:
    run = subprocess.run(["openssl", *command.split()], cwd=directory, check=True, capture_output=True, input=given)
    return run.stdout
