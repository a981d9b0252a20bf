# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import errno
import json
import os
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.hosts_file import with_block, write_block

OWN = "127.0.0.1 localhost\n"
BLOCK = "# BEGIN dns of quorum.etcd\n192.0.2.1 etcd1\n# END dns of quorum.etcd\n"


@pytest.mark.parametrize(
    ("before", "lines", "after"),
    [
        (OWN, "192.0.2.1 etcd1", OWN + BLOCK),
        (OWN.rstrip(), "192.0.2.1 etcd1", OWN + BLOCK),
        ("", "192.0.2.1 etcd1", BLOCK),
        (BLOCK + OWN, "192.0.2.2 \\1", BLOCK.replace("192.0.2.1 etcd1", "192.0.2.2 \\1") + OWN),
        (OWN + BLOCK.rstrip(), "", OWN),
        (OWN + BLOCK.replace("dns", "dns2"), "", OWN + BLOCK.replace("dns", "dns2")),
        (BLOCK.replace("\n", "\r\n") + OWN, "", OWN),
        (OWN, "", OWN),
    ],
)
def test_only_the_block_changes(before: str, lines: str, after: str) -> None:
    assert with_block(before, "dns", lines) == after
    assert with_block(after, "dns", lines) == after


@pytest.mark.parametrize("newline", ["\n", "\r\n"])
def test_the_lines_after_a_block_without_an_end_marker_stay(newline: str) -> None:
    damaged = f"# BEGIN dns of quorum.etcd\n192.0.2.1 etcd1\n{OWN}".replace("\n", newline)
    assert with_block(damaged, "dns", "192.0.2.1 etcd1") == damaged + BLOCK
    assert with_block(damaged + BLOCK, "dns", "192.0.2.1 etcd1") == damaged + BLOCK
    assert with_block(damaged + BLOCK, "dns", "") == damaged


def test_the_file_keeps_its_mode(tmp_path: Path) -> None:
    path = tmp_path / "hosts"
    path.write_text(OWN)
    path.chmod(0o640)
    assert write_block(str(path), "dns", "192.0.2.1 etcd1", check_mode=True) == (OWN, OWN + BLOCK)
    assert path.read_text() == OWN
    write_block(str(path), "dns", "192.0.2.1 etcd1")
    assert (path.read_text(), path.stat().st_mode & 0o777) == (OWN + BLOCK, 0o640)


@pytest.mark.parametrize("mounted", [False, True])
def test_other_lines_stay_as_they_are_in_any_encoding(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, mounted: bool
) -> None:
    def replace(*_paths: t.Any) -> None:
        raise OSError(errno.EBUSY, "")

    path, own = tmp_path / "hosts", "192.0.2.9 nas # Büro\r\n".encode("latin-1")
    path.write_bytes(own)
    if mounted:
        monkeypatch.setattr(os, "replace", replace)
    before, after = write_block(str(path), "dns", "192.0.2.1 etcd1")
    assert path.read_bytes() == own + BLOCK.encode()
    assert json.dumps([before, after], ensure_ascii=False).encode(), "for a diff"


@pytest.mark.parametrize("number", [errno.EBUSY, errno.EPERM])
def test_a_mounted_file_is_written_in_place(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, number: int) -> None:
    path = tmp_path / "hosts"
    path.write_text(OWN)

    def replace(*_paths: t.Any) -> None:
        raise OSError(number, os.strerror(number))

    monkeypatch.setattr(os, "replace", replace)
    if number == errno.EBUSY:
        write_block(str(path), "dns", "192.0.2.1 etcd1")
        assert path.read_text() == OWN + BLOCK
    else:
        with pytest.raises(Refused, match=f"{path} .*{os.strerror(errno.EPERM)}"):
            write_block(str(path), "dns", "192.0.2.1 etcd1")
