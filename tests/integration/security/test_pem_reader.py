# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare the collection's PEM reader with Go's reader, which etcd uses."""

from __future__ import annotations

import base64
import json
import random
import shutil
import subprocess
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.formats.pem import Block, parse_blocks

GO_READER = Path(__file__).resolve().parents[2] / "lab" / "read_pem.go"
SEED = 1
FILE_COUNT = 10_000
INSERTIONS = (
    *(b" ", b"\t", b"\r", b"\n", b"\r\n", b"\f", b"\0", b'"', b"-", b"=", b"====", b"A", b"\xef\xbb\xbf"),
    *(b"# comment\n", b"Name: value\n", b"-----BEGIN CERTIFICATE-----\n", b"-----END CERTIFICATE-----\n"),
)


def make_damaged_file(generator: random.Random) -> bytes:
    """Return a few blocks with edits at the beginnings and ends of lines, where editors and templates cause damage."""
    newline = generator.choice([b"\n", b"\r\n"])
    parts = []
    for label in generator.choices([b"CERTIFICATE", b"EC PRIVATE KEY"], k=generator.randint(1, 3)):
        body = base64.encodebytes(generator.randbytes(generator.randint(1, 120))).split()
        for line in (b"-----BEGIN %s-----" % label, *body, b"-----END %s-----" % label):
            parts += [line, newline]
    for _edit in range(generator.randint(0, 3)):
        index = generator.randrange(len(parts))
        part, insertion = parts[index], generator.choice(INSERTIONS)
        parts[index] = generator.choice([b"", part[:-1], insertion, insertion + part, part + insertion])
    return b"".join(parts)


def read_with_go(files: list[bytes]) -> list[list[Block]]:
    request = json.dumps([base64.b64encode(content).decode() for content in files])
    # With the options of etcd's build, Go reuses the compiled standard library.
    command = ["env", "CGO_ENABLED=0", "go", "run", "-trimpath", str(GO_READER)]
    answer = subprocess.run(command, input=request, stdout=subprocess.PIPE, text=True, check=True)
    return [
        [Block(block["Type"], base64.b64decode(block["Bytes"])) for block in blocks or ()]
        for blocks in json.loads(answer.stdout)
    ]


@pytest.mark.other_programs
@pytest.mark.skipif(shutil.which("go") is None, reason="needs Go")
def test_damaged_files_have_the_blocks_that_go_finds() -> None:
    generator = random.Random(SEED)
    files = [make_damaged_file(generator) for _file in range(FILE_COUNT)]
    expected = read_with_go(files)
    assert {len(blocks) for blocks in expected} >= {0, 1, 2, 3}
    assert [content for content, blocks in zip(files, expected) if parse_blocks(content) != blocks] == []
