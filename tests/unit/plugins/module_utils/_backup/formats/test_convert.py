# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Backups in other formats become snapshots.

Real data is converted in ``tests/integration/backups/test_formats.py``.
"""

from __future__ import annotations

import bz2
import contextlib
import functools
import gzip
import io
import lzma
import os
import re
import shutil
import stat
import tarfile
import types
import typing as t
import zipfile
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.formats import convert as conversion
from ansible_collections.quorum.etcd.plugins.module_utils._backup.formats import streams
from ansible_collections.quorum.etcd.plugins.module_utils._backup.formats.convert import convert, open_backup
from ansible_collections.quorum.etcd.plugins.module_utils._backup.formats.recognize import needs_conversion
from ansible_collections.quorum.etcd.plugins.module_utils._backup.formats.streams import UNPACK_IT
from ansible_collections.quorum.etcd.plugins.module_utils._backup.salvage import Salvaged
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import DamagedBackup, SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import ENTRY, encode_message
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_etcd import FakeEtcd
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_store import FakeStore
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import (
    WalRecord,
    wal_header,
    write_data_dir,
)
from ansible_collections.quorum.etcd.tests.unit.support.packed_backups import (
    PAGE_BYTES,
    WAL_FILE,
    bolt,
    database,
    tar_of,
    with_checksum,
    zip_of,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

DATABASE, OTHER = database(), database(b"other")
SNAPSHOT = with_checksum(DATABASE)
REPLAYED = with_checksum(database(b"replayed"))
DATA = {"member/snap/db": DATABASE, f"member/wal/{WAL_FILE}": b"entries"}
LOG = b"".join(b"line %d\n" % number for number in range(2000))
Convert = t.Callable[..., bytes]


def below(directory: str, files: t.Mapping[str, bytes]) -> dict[str, bytes]:
    return {f"{directory}/{name}": content for name, content in files.items()}


def xz(content: bytes) -> bytes:
    return lzma.compress(content, preset=0)


def changed(content: bytes, offset: int) -> bytes:
    return content[:offset] + bytes([content[offset] ^ 0xFF]) + content[offset:][1:]


@pytest.fixture
def converted(tmp_path: Path) -> Convert:
    """Return a function that converts a file's content, or a directory's files, to the content of a snapshot.

    The function also asserts that the backup is unchanged, and that no other file is left, even after an error.
    """

    def files() -> dict[Path, bytes]:
        return {path: path.read_bytes() for path in tmp_path.rglob("*") if path.is_file()}

    def run(backup: bytes | t.Mapping[str, bytes], etcd: str = "") -> bytes:
        for old in tmp_path.iterdir():
            shutil.rmtree(old)
        path, file = tmp_path / "user" / "backup", tmp_path / "work" / "snapshot.db"
        file.parent.mkdir()
        for name, content in ({"": backup} if isinstance(backup, bytes) else backup).items():
            (path / name).parent.mkdir(parents=True, exist_ok=True)
            (path / name).write_bytes(content)
        before, programs = files(), t.cast("t.Any", types.SimpleNamespace(version=etcd))
        try:
            convert(str(path), str(file), (lambda: programs) if etcd else None)
            snapshot = file.read_bytes()
            file.unlink()
            return snapshot
        finally:
            assert files() == before
            assert not list(file.parent.iterdir())

    return run


@pytest.fixture
def replay(monkeypatch: pytest.MonkeyPatch) -> None:
    """Replace the replay of a WAL with a fake that only accepts etcd 3.6, and the WAL in ``DATA``."""

    def snapshot_of_data(programs: t.Any, places: DataDirectories, file: str, **_options: bool) -> Salvaged:
        if not programs.version.startswith("3.6") or Path(places.log, WAL_FILE).read_bytes() != b"entries":
            raise SnapshotError("etcd does not start with this data.")
        Path(file).write_bytes(REPLAYED)
        return Salvaged(1, "database and WAL", "")

    monkeypatch.setattr(conversion, "salvage_snapshot", snapshot_of_data)


PACKINGS: dict[str, t.Callable[[bytes], bytes]] = {
    "plain": bytes,
    "gzip": gzip.compress,
    "gzip in parts": lambda content: gzip.compress(content[:100]) + gzip.compress(content[100:]),
    "xz": xz,
    "k3s": lambda content: zip_of({"etcd-snapshot-node1-1700000000": content}),
    "RKE": lambda content: zip_of({"backup/": b"", "backup/daily": content, "/etc/kubernetes/daily.rkestate": b"{}"}),
    "tar": lambda content: tar_of({"README": b"text", "./etcd.txt": content}),
    "tar.gz": lambda content: gzip.compress(tar_of({"etcd.db": content, "pki.tar": tar_of({"ca.crt": b"x"})})),
    "nested": lambda content: xz(tar_of({"a": zip_of({"b": gzip.compress(content)})})),
    "with a truncated log": lambda content: tar_of({"old.log.gz": gzip.compress(LOG)[:-200], "db": content}),
    "with a tiny truncated log": lambda content: zip_of({"db": content, "old.log.xz": xz(b"text")[:20]}),
    "with another bbolt file": lambda content: tar_of({"meta.db": bolt({b"v1": {b"a": b"b"}}), "db": content}),
}


@pytest.mark.parametrize("packing", PACKINGS)
@pytest.mark.parametrize("content", [SNAPSHOT, DATABASE, DATABASE + bytes(4096)], ids=["snapshot", "db", "allocated"])
def test_a_backup_is_recognized_by_its_content(converted: Convert, packing: str, content: bytes) -> None:
    assert converted(PACKINGS[packing](content)) == SNAPSHOT


@pytest.mark.parametrize("packing", ["plain", "gzip", "k3s", "tar"])
@pytest.mark.parametrize(
    "content",
    [changed(SNAPSHOT, 2000), SNAPSHOT[:2000], DATABASE[:-PAGE_BYTES], changed(DATABASE, 4 * PAGE_BYTES)],
    ids=["changed snapshot", "cut snapshot", "cut db", "changed page"],
)
def test_damaged_content_is_called_damaged(converted: Convert, packing: str, content: bytes) -> None:
    with pytest.raises(DamagedBackup, match="user/backup"):
        converted(PACKINGS[packing](content))


@pytest.mark.parametrize("packing", ["gzip", "xz", "k3s", "tar.gz", "nested"])
def test_a_damaged_archive_never_gives_other_data(converted: Convert, packing: str) -> None:
    """The database has no checksum of its own, so only the archive can show the damage."""
    packed = PACKINGS[packing](DATABASE)
    for offset in range(8, len(packed), len(packed) // 12):
        with pytest.raises(DamagedBackup):
            converted(packed[:offset])
        with contextlib.suppress(SnapshotError):  # a changed timestamp does no harm
            assert converted(changed(packed, offset)) == SNAPSHOT


def test_a_tar_file_that_ends_between_two_files_is_incomplete(converted: Convert) -> None:
    """The missing file may be the last file of the WAL."""
    whole = tar_of(DATA)
    tried(
        lambda: converted(whole[: tarfile.BLOCKSIZE + len(DATABASE)]),
        lambda: converted(whole),
        lambda: converted({"member/snap/db": DATABASE}),
    )


@pytest.mark.parametrize(
    "content",
    [bz2.compress(SNAPSHOT), b"$ANSIBLE_VAULT;1.1;AES256\n", gzip.compress(b"Salted__"), tar_of({"a": b"b"})],
    ids=["bzip2", "encrypted", "encrypted in gzip", "other files"],
)
def test_an_unknown_format_is_not_called_damaged(converted: Convert, content: bytes) -> None:
    with pytest.raises(SnapshotError) as raised:
        converted(content)
    assert not isinstance(raised.value, DamagedBackup)


def test_errors_for_files_without_a_backup_have_working_remedies(converted: Convert) -> None:
    def intact() -> bytes:
        return converted(SNAPSHOT)

    tried(lambda: converted(b""), intact)
    tried(lambda: converted(DATABASE[:999]), intact)
    tried(lambda: converted(bz2.compress(SNAPSHOT)), intact)
    tried(
        lambda: converted(tar_of({"etcd.db.bz2": bz2.compress(SNAPSHOT)})),
        intact,
    )
    tried(
        lambda: converted(below("etcd", DATA)),
        intact,
        lambda: converted(DATA),
        mentions=["member/snap/db"],
    )


def test_only_the_user_chooses_among_several_backups(converted: Convert) -> None:
    tried(
        lambda: converted(tar_of({"monday.db": with_checksum(OTHER), **below("etcd", DATA)})),
        lambda: converted(DATA),
    )


def test_an_encrypted_zip_file_and_endless_nesting_are_left_to_the_user(converted: Convert) -> None:
    protected = bytearray(zip_of({"etcd.db": SNAPSHOT}))
    protected[protected.index(b"PK\x01\x02") + 8] |= 1
    tried(lambda: converted(bytes(protected)), lambda: converted(SNAPSHOT))
    packed_eight_times = functools.reduce(lambda content, _level: gzip.compress(content), range(8), SNAPSHOT)
    assert converted(packed_eight_times) == SNAPSHOT
    with pytest.raises(SnapshotError) as raised:
        converted(gzip.compress(packed_eight_times))
    assert raised.value.remedy == UNPACK_IT


def test_names_and_links_in_an_archive_lead_nowhere(converted: Convert, tmp_path: Path) -> None:
    for name in ("../../outside", f"{tmp_path}/outside", "../../../outside/member/snap/db"):
        assert converted(tar_of({name: DATABASE})) == converted(zip_of({name: DATABASE})) == SNAPSHOT
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        link, file = tarfile.TarInfo("member"), tarfile.TarInfo("member/snap/db")
        link.type, link.linkname, file.size = tarfile.SYMTYPE, str(tmp_path / "user"), len(DATABASE)
        archive.addfile(link)
        archive.addfile(file, io.BytesIO(DATABASE))
    assert converted(packed.getvalue()) == SNAPSHOT


def limit_disk(monkeypatch: pytest.MonkeyPatch, directory: Path, size: int) -> list[int]:
    """Pretend that ``directory`` is a disk of ``size`` bytes. Return a list of the used bytes at each query."""
    used: list[int] = []

    def disk_usage(_path: str) -> t.Any:
        used.append(sum(path.stat().st_size for path in directory.rglob("*") if path.is_file()))
        return types.SimpleNamespace(free=size - used[-1])

    monkeypatch.setattr(shutil, "disk_usage", disk_usage)
    return used


def test_unpacking_stops_before_the_disk_is_full(
    converted: Convert, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    packed = gzip.compress(DATABASE + bytes(6 << 20), 1)

    def with_more_space() -> bytes:
        limit_disk(monkeypatch, tmp_path / "work", 20 << 20)
        return converted(packed)

    used = limit_disk(monkeypatch, tmp_path / "work", 4 << 20)
    tried(lambda: converted(packed), with_more_space)
    assert max(used) <= 2 << 20


DATA_DIRECTORIES: dict[str, t.Callable[[t.Mapping[str, bytes]], t.Any]] = {
    "directory": dict,
    "member": lambda files: {name.partition("/")[2]: content for name, content in files.items()},
    "tar": tar_of,
    "tar of member": lambda files: tar_of({f".{name[len('member') :]}": content for name, content in files.items()}),
    "tar.xz": lambda files: xz(tar_of(below("var/lib/etcd", files))),
    "nested": lambda files: zip_of({"node1/etcd.tgz": gzip.compress(tar_of(below("etcd", files)))}),
    "zip from Windows": lambda files: zip_of({name.replace("/", "\\"): content for name, content in files.items()}),
    "moved aside": lambda files: tar_of(below("etcd.aside-20261217T160000Z", files)),
    "with leftovers": lambda files: tar_of(
        {".aside-20261217T160000Z/member/snap/db": OTHER, "member/snap/db.tmp.123": OTHER, **files}
    ),
}


@pytest.mark.usefixtures("replay")
@pytest.mark.parametrize("packing", DATA_DIRECTORIES)
def test_the_wal_of_a_data_directory_is_used_if_possible(converted: Convert, packing: str) -> None:
    pack = DATA_DIRECTORIES[packing]
    assert converted(pack(DATA), "3.6.16") == REPLAYED
    assert converted(pack(DATA)) == SNAPSHOT
    assert converted(pack({"member/snap/db": DATABASE}), "3.6.16") == SNAPSHOT
    assert converted(pack({**DATA, f"member/wal/{WAL_FILE}": b"damaged"}), "3.6.16") == SNAPSHOT


@pytest.mark.usefixtures("replay")
def test_a_data_directory_without_a_database_needs_a_usable_wal(converted: Convert) -> None:
    tried(
        lambda: converted({f"member/wal/{WAL_FILE}": b"damaged"}, "3.6.16"),
        lambda: converted(DATA, "3.6.16"),
    )


@pytest.mark.usefixtures("replay")
def test_a_usable_wal_is_not_dropped_because_of_the_version_or_a_full_disk(
    converted: Convert, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    tried(
        lambda: converted(DATA, "3.7.3"),
        lambda: converted(DATA, "3.6.16"),
        lambda: converted(DATABASE, "3.7.3"),
        mentions=["3.6", "etcd_version", "member/snap/db"],
    )
    limit_disk(monkeypatch, tmp_path / "work", 1 << 20)
    with pytest.raises(SnapshotError, match="free"):
        converted(DATA, "3.6.16")


def test_a_snapshot_is_read_in_place_and_other_backups_leave_no_copy(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    path, temporary = tmp_path / "backup", tmp_path / "tmp"
    temporary.mkdir()
    monkeypatch.setenv("TMPDIR", str(temporary))
    for content, is_copied in ((SNAPSHOT, False), (DATABASE, True)):
        path.write_bytes(content)
        assert needs_conversion(str(path)) == is_copied
        with open_backup(str(path)) as (opened, note):
            assert opened.read_index_and_revision() == (5, 2)
            assert bool(os.listdir(temporary)) == bool(note) == is_copied
        assert not os.listdir(temporary)


@pytest.mark.parametrize(
    ("backup", "mentioned"),
    [
        pytest.param(gzip.compress(SNAPSHOT), "^$", id="a compressed snapshot"),
        pytest.param(tar_of({"monday.db": SNAPSHOT}), "monday.db", id="a snapshot in an archive"),
        pytest.param(DATABASE, "checksum.* running", id="a database"),
        pytest.param(
            tar_of({"v2/Full-00000000-00000002-1700000000": SNAPSHOT, "v2/Incr-00000003-00000009-1700000020": b"[]"}),
            "Incr-00000003.* not restored",
            id="a backup of Gardener",
        ),
    ],
)
def test_the_note_says_what_a_snapshot_was_made_from(tmp_path: Path, backup: bytes, mentioned: str) -> None:
    (tmp_path / "backup").write_bytes(backup)
    assert re.search(mentioned, convert(str(tmp_path / "backup"), str(tmp_path / "snapshot.db")))


V2_PUT = (ENTRY, encode_message({2: 2, 3: 1, 4: encode_message({1: 7, 2: b"PUT", 3: b"/1/color", 4: b"red"})}))


@pytest.mark.parametrize(
    ("loss", "records", "mentioned"), [("", [], set()), ("damage", [], {"damage"}), ("", [V2_PUT], {"v2"})]
)
def test_the_note_says_what_a_data_directory_loses(
    tmp_path: Path,
    etcd: FakeEtcd,
    monkeypatch: pytest.MonkeyPatch,
    loss: str,
    records: list[WalRecord],
    mentioned: set[str],
) -> None:
    write_data_dir(tmp_path / "data", FakeStore(), [*wal_header("1f", "c1"), *records])
    monkeypatch.setattr(conversion, "salvage_snapshot", mock.Mock(return_value=Salvaged(1, "WAL", loss)))
    note = convert(str(tmp_path / "data"), str(tmp_path / "snapshot.db"), lambda: etcd.binaries)
    assert set(re.findall("damage|v2", note)) == mentioned


def test_a_disk_that_fills_up_during_the_replay_does_not_drop_the_wal(
    converted: Convert, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(conversion, "salvage_snapshot", mock.Mock(side_effect=Refused("full")))
    with pytest.raises(Refused):
        converted(DATA, "3.6.16")


@pytest.mark.usefixtures("replay")
def test_the_database_is_used_if_an_unknown_version_cannot_replay_the_wal(converted: Convert) -> None:
    assert converted(DATA, "unknown") == SNAPSHOT


def test_an_xz_file_is_left_to_the_user_if_python_lacks_lzma(
    converted: Convert, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(streams, "_XZ_ERRORS", ())
    with pytest.raises(SnapshotError, match="lzma"):
        converted(xz(SNAPSHOT))


def test_only_the_owner_can_read_a_converted_snapshot(tmp_path: Path) -> None:
    (tmp_path / "backup").write_bytes(gzip.compress(SNAPSHOT))
    convert(str(tmp_path / "backup"), str(tmp_path / "snapshot.db"))
    assert stat.S_IMODE((tmp_path / "snapshot.db").stat().st_mode) == 0o600


def test_several_backups_are_noticed_before_the_rest_of_an_archive_is_unpacked(converted: Convert) -> None:
    truncated = tar_of({"monday.db": SNAPSHOT, "tuesday.db": SNAPSHOT, "wednesday.db": SNAPSHOT})[:9000]
    with pytest.raises(SnapshotError, match=r"monday\.db.*tuesday\.db"):
        converted(truncated)


def test_several_directories_that_were_moved_aside_are_left_to_the_user(converted: Convert) -> None:
    with pytest.raises(SnapshotError, match=r"aside-1.*aside-2"):
        converted(tar_of({**below("etcd.aside-1", DATA), **below("etcd.aside-2", DATA)}))


@pytest.mark.parametrize("name", ["backups/tmp-etcd.db", "snap/monday.db"])
def test_only_temporary_files_in_the_directory_snap_are_skipped(converted: Convert, name: str) -> None:
    assert converted(tar_of({name: SNAPSHOT})) == SNAPSHOT


def test_a_snapshot_counts_as_a_backup_even_if_its_name_looks_like_former_data(converted: Convert) -> None:
    with pytest.raises(SnapshotError, match="aside"):
        converted(tar_of({"etcd.aside-restored.db": SNAPSHOT, **DATA}))


def test_a_separate_wal_directory_is_no_second_backup(converted: Convert) -> None:
    assert converted(tar_of({"etcd.db": SNAPSHOT, f"fast/wal/{WAL_FILE}": b"entries"})) == SNAPSHOT


def test_the_last_entry_with_a_name_counts(converted: Convert) -> None:
    assert converted(tar_of({"member/snap/db": OTHER, "./member/snap/db": DATABASE})) == SNAPSHOT


def database_with(revisions: t.Sequence[int], compacted: int = 0, keyless: int = 0) -> bytes:
    """Return a database with one write at each revision, in the given order."""
    keys = {each.to_bytes(8, "big") + b"_" + bytes(8): b"" if each == keyless else b"\x0a\x01k" for each in revisions}
    meta = {b"consistent_index": (20).to_bytes(8, "big"), b"scheduledCompactRev": compacted.to_bytes(8, "big")}
    return bolt({b"key": keys, b"meta": meta})


@pytest.mark.parametrize(
    "content",
    [database_with([2, 3, 4]), database_with([3, 7, 9, 10], compacted=8), database_with([2, 900, 901], keyless=900)],
    ids=["all writes", "compacted", "raised by a restore"],
)
def test_a_database_may_lack_revisions_that_etcd_has_skipped_or_compacted(converted: Convert, content: bytes) -> None:
    assert converted(content) == with_checksum(content)


@pytest.mark.parametrize("revisions", [[2, 3, 7], [5, 6], [3, 2]])
def test_a_database_that_mixes_two_states_is_never_restored(
    converted: Convert, monkeypatch: pytest.MonkeyPatch, revisions: list[int]
) -> None:
    def replay_wal_alone(_programs: t.Any, places: DataDirectories, file: str, **_options: bool) -> Salvaged:
        assert not Path(places.database).exists()
        if Path(places.log, WAL_FILE).read_bytes() != b"entries":
            raise SnapshotError("The WAL does not reach back to the first write.")
        Path(file).write_bytes(REPLAYED)
        return Salvaged(1, "WAL", "")

    monkeypatch.setattr(conversion, "salvage_snapshot", replay_wal_alone)
    mixed = {**DATA, "member/snap/db": database_with(revisions)}
    assert converted(mixed, "3.6.16") == REPLAYED
    for backup in (database_with(revisions), {**mixed, f"member/wal/{WAL_FILE}": b"later entries"}):
        with pytest.raises(DamagedBackup):
            converted(backup, "3.6.16")


def test_a_zip_entry_that_would_fill_the_memory_is_left_to_the_user(
    converted: Convert, monkeypatch: pytest.MonkeyPatch
) -> None:
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", zipfile.ZIP_BZIP2) as archive:
        archive.writestr("etcd.db", SNAPSHOT)
    assert converted(packed.getvalue()) == SNAPSHOT
    monkeypatch.setattr(streams, "_MAX_UNSTREAMED_BYTES", len(SNAPSHOT) - 1)
    assert converted(zip_of({"etcd.db": SNAPSHOT})) == SNAPSHOT
    with pytest.raises(SnapshotError) as raised:
        converted(packed.getvalue())
    assert raised.value.remedy == UNPACK_IT


@pytest.mark.skipif(not hasattr(zipfile, "ZIP_ZSTANDARD"), reason="needs Python 3.14")
def test_an_invalid_zstandard_entry_is_damaged(converted: Convert) -> None:
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", zipfile.ZIP_ZSTANDARD) as archive:
        archive.writestr("etcd.db", SNAPSHOT)
    content = packed.getvalue()
    assert converted(content) == SNAPSHOT
    with pytest.raises(DamagedBackup):
        converted(changed(content, content.index(b"\x28\xb5\x2f\xfd")))  # the magic number of the frame


def test_a_database_with_an_invalid_revision_is_damaged(converted: Convert) -> None:
    with pytest.raises(DamagedBackup):
        converted(bolt({b"key": {bytes(17): b"\x0a\x01k"}, b"meta": {b"consistent_index": bytes(8)}}))


def test_a_database_without_an_applied_index_is_recognized_by_its_members(converted: Convert) -> None:
    content = bolt({b"members": {b"1f": b"{}"}})
    assert converted(content) == with_checksum(content)


def test_a_snapshot_is_verified_before_it_is_read_in_place(tmp_path: Path) -> None:
    (tmp_path / "backup").write_bytes(changed(SNAPSHOT, len(SNAPSHOT) - 1))
    with pytest.raises(DamagedBackup), open_backup(str(tmp_path / "backup")):
        pass


def test_the_database_of_another_program_takes_no_space_from_the_backup(
    converted: Convert, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """Unpacking needs twice the size of the file."""
    limit_disk(monkeypatch, tmp_path / "work", 2 * len(SNAPSHOT))
    assert converted(tar_of({"meta.db": bolt({b"v1": {b"a": b"b"}}), "etcd.db": SNAPSHOT})) == SNAPSHOT
