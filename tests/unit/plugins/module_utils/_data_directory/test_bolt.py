# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the bbolt reader with synthetic files. ``tests/integration/backups/test_many_keys.py`` reads files from etcd."""

from __future__ import annotations

import contextlib
import inspect
import struct
import types
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.formats.recognize import needs_conversion
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import DataError
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import bolt
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.bolt import Database
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._data_directory.bolt_pages import (
    SIZE,
    leaf,
    meta,
    pack,
    page,
)


@pytest.fixture
def file(tmp_path: Path) -> Path:
    """Write a database with an inline bucket, and a bucket of two leaf pages whose second page overflows."""
    inline = pack("QQ", 0, 0) + page(0, 2, 1, leaf((b"x", b"y")))
    pages = {
        0: meta(0, 8, 6),
        1: meta(1, 2, 7),
        2: page(2, 2, 2, leaf((b"inline", inline), (b"key", pack("QQ", 3, 0)))),
        3: page(3, 1, 2, pack("IIQIIQ", 0, 0, 4, 0, 0, 5)),
        4: page(4, 2, 1, leaf((b"a", b"1"))),
        5: page(5, 2, 2, leaf((b"b", b"2" * 600), (b"c", b""))),
    }
    path = tmp_path / "db"
    path.write_bytes(b"".join(pages.get(number, b"").ljust(SIZE, b"\0") for number in (0, 1, 2, 3, 4)) + pages[5])
    with path.open("ab") as stream:
        stream.write(bytes(9 * SIZE - path.stat().st_size))
    return path


@pytest.fixture
def big_endian_reader(monkeypatch: pytest.MonkeyPatch) -> t.Any:
    """Make ``struct`` behave as on s390x, and return a copy of the module ``bolt`` that was loaded meanwhile."""
    compile_layout = struct.Struct
    monkeypatch.setattr(struct, "Struct", lambda layout: compile_layout(layout.replace("=", ">")))
    monkeypatch.setattr(struct, "pack", lambda layout, *values: struct.Struct(layout).pack(*values))
    reader = types.ModuleType(bolt.__name__)
    reader.__package__ = bolt.__package__
    exec(compile(inspect.getsource(bolt), "bolt.py", "exec"), vars(reader))
    return reader


def test_a_big_endian_machine_reads_its_own_database(big_endian_reader: t.Any, request: pytest.FixtureRequest) -> None:
    file = request.getfixturevalue("file")
    assert file.read_bytes()[16:20] == bytes.fromhex("ed0cdaed")
    with contextlib.closing(big_endian_reader.Database(str(file))) as database:
        assert [entry.key for entry in database.entries(b"key")] == [b"a", b"b", b"c"]
        assert [entry.value for entry in database.entries(b"inline")] == [b"y"]
        assert (database.size, database.count_free_bytes()) == (9 * SIZE, 2 * SIZE)


@pytest.mark.parametrize("magic", ["ed0cdaed", "edda0ced"], ids=["big-endian", "little-endian"])
def test_the_controller_recognizes_a_snapshot_of_either_byte_order(tmp_path: Path, magic: str) -> None:
    snapshot = tmp_path / "snapshot.db"
    snapshot.write_bytes((bytes(16) + bytes.fromhex(magic)).ljust(4096 + 32, b"\0"))
    assert not needs_conversion(str(snapshot))


def test_entries_and_free_pages_are_read(file: Path) -> None:
    with contextlib.closing(Database(str(file))) as database:
        entries = list(database.entries(b"key"))
        assert [(entry.key, entry.value) for entry in entries] == [(b"a", b"1"), (b"b", b"2" * 600), (b"c", b"")]
        assert [(entry.key, entry.value) for entry in database.entries(b"inline")] == [(b"x", b"y")]
        assert not list(database.entries(b"other"))
        for entry in (*entries, *database.entries(b"inline")):
            assert database.read(entry.position, len(entry.value)) == entry.value
        assert (database.size, database.count_free_bytes()) == (9 * SIZE, 2 * SIZE)


@pytest.mark.parametrize(("compacted", "revision"), [(5, 7), (9, 9)])
def test_the_applied_index_and_the_revision_are_read(tmp_path: Path, compacted: int, revision: int) -> None:
    """The mark of a deleted key is removed by a compaction, though its revision was the last one."""
    numbers = {b"consistent_index": 70, b"scheduledCompactRev": compacted}
    values = leaf(*((name, number.to_bytes(8, "big")) for name, number in numbers.items()))
    written = [number.to_bytes(8, "big") + b"_" + bytes(8) for number in (2, 3, 7)]
    pages = [
        meta(0, 2, 6),
        meta(1, 2, 7),
        page(
            2,
            2,
            2,
            leaf((b"key", pack("QQ", 3, 0)), (b"meta", pack("QQ", 0, 0) + page(0, 2, 2, values))),
        ),
        page(3, 1, 2, pack("IIQIIQ", 0, 0, 4, 0, 0, 5)),
        page(4, 2, 1, leaf((written[0], b""))),
        page(5, 2, 2, leaf((written[1], b""), (written[2], b""))),
    ]
    (tmp_path / "db").write_bytes(b"".join(one.ljust(SIZE, b"\0") for one in pages))
    with contextlib.closing(Database(str(tmp_path / "db"))) as database:
        assert database.read_index_and_revision() == (70, revision)
    damaged = (tmp_path / "db").read_bytes().replace(pack("IIQIIQ", 0, 0, 4, 0, 0, 5), bytes(32))
    (tmp_path / "db").write_bytes(damaged)
    with contextlib.closing(Database(str(tmp_path / "db"))) as database, pytest.raises(DataError, match="is damaged"):
        database.read_index_and_revision()


def test_invalid_database_files_are_errors(file: Path, tmp_path: Path) -> None:
    with pytest.raises(DataError, match="No such file"):
        Database(str(tmp_path / "missing"))
    other = tmp_path / "other"
    for text, reason in (
        (b"", "incomplete"),
        (b"text" * 99, "not a database"),
        (file.read_bytes()[:60], "incomplete"),
    ):
        other.write_bytes(text)
        with pytest.raises(DataError, match=reason):
            Database(str(other))
    data = bytearray(file.read_bytes())
    data[4 * SIZE] = 77
    other.write_bytes(data)
    with contextlib.closing(Database(str(other))) as database, pytest.raises(DataError, match="page 4 is not valid"):
        list(database.entries(b"key"))


def test_a_torn_meta_page_is_ignored(file: Path) -> None:
    """bbolt then uses the other meta page."""
    with file.open("r+b") as stream:
        stream.write(meta(0, 8, 99)[:-8])
    with contextlib.closing(Database(str(file))) as database:
        assert [entry.key for entry in database.entries(b"inline")] == [b"x"]
