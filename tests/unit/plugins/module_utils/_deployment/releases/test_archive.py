# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import tarfile
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import ReleaseError
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.releases.archive import pack, unpack
from ansible_collections.quorum.etcd.tests.unit.support.release_archive import PROGRAMS, TOP, WHOLE, packed, program


def evil(name: str, kind: bytes = tarfile.REGTYPE, target: str = "") -> tarfile.TarInfo:
    member = tarfile.TarInfo(name)
    member.type = kind
    member.linkname = target
    member.mode = 0o4777
    return member


IGNORED = [
    evil("../escaped"),
    evil("/tmp/escaped"),
    evil(f"{TOP}/../../escaped"),
    evil(f"{TOP}/link", tarfile.SYMTYPE, "/etc"),
    evil(f"{TOP}/link/passwd"),
    evil(f"{TOP}/../etcd"),
    evil("etcd"),
    evil(f"{TOP}/device", tarfile.CHRTYPE),
]


@pytest.mark.parametrize("member", IGNORED, ids=lambda member: member.name)
def test_other_members_of_an_archive_are_ignored(tmp_path: Path, member: tarfile.TarInfo) -> None:
    good = [(evil(f"./{TOP}/{name}"), program(name, "3.6.16")) for name in PROGRAMS]
    (tmp_path / "a.tar.gz").write_bytes(packed([(member, b"evil" if member.isreg() else b""), *good]))
    unpack(str(tmp_path / "a.tar.gz"), str(tmp_path / "into"), TOP, PROGRAMS)
    assert {path.name: path.read_bytes() for path in (tmp_path / "into").iterdir()} == WHOLE
    assert sorted(path.name for path in tmp_path.iterdir()) == ["a.tar.gz", "into"]
    assert all(path.stat().st_mode & 0o7000 == 0 for path in (tmp_path / "into").iterdir())


@pytest.mark.parametrize(
    ("kind", "target"),
    [
        (tarfile.SYMTYPE, "/bin/sh"),
        (tarfile.LNKTYPE, f"{TOP}/etcdctl"),
        (tarfile.CHRTYPE, ""),
        (tarfile.FIFOTYPE, ""),
        (tarfile.DIRTYPE, ""),
        (tarfile.REGTYPE, ""),  # an empty file
    ],
)
def test_program_must_be_a_regular_file(tmp_path: Path, kind: bytes, target: str) -> None:
    good = [(evil(f"{TOP}/{name}"), program(name, "3.6.16")) for name in PROGRAMS[1:]]
    (tmp_path / "a.tar.gz").write_bytes(packed([*good, (evil(f"{TOP}/etcd", kind, target), b"")]))
    with pytest.raises(ReleaseError, match=r"a\.tar\.gz .* etcd "):
        unpack(str(tmp_path / "a.tar.gz"), str(tmp_path / "into"), TOP, PROGRAMS)


def test_duplicate_program_is_rejected(tmp_path: Path) -> None:
    twice = [(evil(f"{TOP}/{name}"), b"x") for name in (*PROGRAMS, "etcd")]
    (tmp_path / "a.tar.gz").write_bytes(packed(twice))
    with pytest.raises(ReleaseError, match=r"a\.tar\.gz .* etcd "):
        unpack(str(tmp_path / "a.tar.gz"), str(tmp_path / "into"), TOP, PROGRAMS)


def test_pack_is_reproducible(tmp_path: Path) -> None:
    files = {}
    for name in PROGRAMS:
        files[name] = str(tmp_path / name)
        (tmp_path / name).write_bytes(program(name, "3.6.16"))
    pack(files, str(tmp_path / "1"), TOP)
    os.utime(tmp_path / "etcd", (1, 1))
    pack(dict(reversed(list(files.items()))), str(tmp_path / "2"), TOP)
    assert (tmp_path / "1").read_bytes() == (tmp_path / "2").read_bytes()
    unpacked = unpack(str(tmp_path / "1"), str(tmp_path / "into"), TOP, PROGRAMS)
    assert {name: Path(path).read_bytes() for name, path in unpacked.items()} == WHOLE
