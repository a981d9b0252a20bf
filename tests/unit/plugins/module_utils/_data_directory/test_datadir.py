# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test how a data directory is read.

``fixtures/wal`` has the beginning of a real WAL for each etcd version, from a member that waits for its two peers.
"""

from __future__ import annotations

import errno
import fcntl
import json
import os
import shutil
import subprocess
import tempfile
import typing as t
from pathlib import Path

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import DataError
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedData
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir as _datadir
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import wal_record
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._data_directory.data_files import (
    _FIRST,
    begin,
    field,
    normal,
    record,
    snap,
    snapshot,
    tree,
    varint,
    write,
)

_RECORDED = Path(__file__).resolve().parents[3] / "fixtures" / "wal"
_FACTS = json.loads((_RECORDED / "recorded.json").read_text())
_NOW = 1763964000.0  # 2025-11-24T06:00:00Z


def entry(index: int, *, payload: int = 0) -> bytes:
    return record(2, b"\x08\x00\x10\x02\x18" + varint(index) + b"\x22" + varint(payload) + b"x" * payload)


@pytest.mark.parametrize("version", sorted(_FACTS))
def test_the_wal_of_a_real_server_is_read(tmp_path: Path, version: str) -> None:
    path = write(tmp_path, (_RECORDED / f"{version}.wal").read_bytes())
    observed = _datadir.observe(path, last_index=True)
    assert observed.initialised
    assert observed.problem == ""
    assert {key: getattr(observed, key) for key in _FACTS[version]} == _FACTS[version]
    assert _datadir.observe(path).last_index is None


@pytest.mark.parametrize(
    ("segments", "last_index"),
    [
        ([begin()], 0),
        ([begin() + entry(1) + entry(2)], 2),
        ([begin() + entry(1) + entry(2) + entry(3) + entry(2)], 2),
        ([begin() + entry(1) + entry(2, payload=70_000) + entry(3)], 3),
        ([begin() + entry(1) + bytes(8) + entry(2)], 1),
        ([begin() + entry(1) + entry(2)[:-8]], 1),
        ([begin() + entry(1) + entry(2)[:5]], 1),
        ([begin() + entry(1) + bytes(500), begin() + entry(2)], 2),
        ([begin() + entry(1) + snapshot(100)], 100),
        ([begin() + entry(1) + snapshot(100) + entry(101)], 101),
        ([begin() + entry(200) + snapshot(100)], 200),
        ([begin() + entry(1) + record(3, b"\x08\x02\x10\x05\x18\x09")], 1),
    ],
    ids=[
        "nothing", "in a row", "overwritten", "large", "ends with zeroes", "torn", "torn in its length", "two files",
        "received a snapshot", "and went on", "made a snapshot", "hard state",
    ],
)  # fmt: skip
def test_the_last_index_is_read_from_the_wal(tmp_path: Path, segments: list[bytes], last_index: int) -> None:
    observed = _datadir.observe(write(tmp_path, *segments), last_index=True)
    assert (observed.problem, observed.last_index) == ("", last_index)


def test_ids_are_formatted_as_etcd_prints_them(tmp_path: Path) -> None:
    observed = _datadir.observe(write(tmp_path, begin(0x00AB, 0xFEDCBA9876543210)))
    assert (observed.member_id, observed.cluster_id) == ("ab", "fedcba9876543210")


@pytest.mark.parametrize(
    ("segments", "problem"),
    [
        ([b""], "empty"),
        ([begin() + entry(1), b""], "empty"),
        ([b"garbage, and more of it"], "write-ahead log"),
        ([bytes(64)], "write-ahead log"),
        ([record(4)], "write-ahead log"),
        ([record(4) + record(1, b"\x08\x01\x10\x02", 99)], "checksum"),
    ],
)
def test_corrupt_log_counts_as_initialised(tmp_path: Path, segments: list[bytes], problem: str) -> None:
    observed = _datadir.observe(write(tmp_path, *segments), last_index=True)
    assert observed.state == "initialised"
    assert problem in observed.problem
    assert (observed.member_id, observed.last_index) == ("", None)


@pytest.mark.long
@given(
    at=st.integers(0, 479), value=st.integers(0, 255), keep=st.integers(0, 480), version=st.sampled_from(sorted(_FACTS))
)
@example(at=0, value=0, keep=480, version="3.6.16")
@example(at=26, value=1, keep=56, version="3.4.23")  # a metadata record without data or checksum
def test_corrupt_metadata_yields_no_ids(at: int, value: int, keep: int, version: str) -> None:
    text = bytearray((_RECORDED / f"{version}.wal").read_bytes())
    text[at] = value
    with tempfile.TemporaryDirectory() as directory:
        observed = _datadir.observe(write(Path(directory), bytes(text[:keep])), last_index=True)
    assert observed.initialised
    right = (_FACTS[version]["member_id"], _FACTS[version]["cluster_id"])
    assert (observed.member_id, observed.cluster_id) == right or (observed.problem and not observed.member_id)


@pytest.mark.long
@given(st.binary(max_size=300))
def test_random_data_raises_no_exception(text: bytes) -> None:
    with tempfile.TemporaryDirectory() as directory:
        observed = _datadir.observe(write(Path(directory), begin() + text), last_index=True)
    assert (observed.member_id, observed.problem) == ("1f", "")


@pytest.mark.parametrize(
    ("made", "state"),
    [
        ([], "empty"),
        (["lost+found/"], "empty"),
        ([".aside-20251124T060000Z/member/wal/"], "empty"),
        (["member/"], "incomplete"),
        (["member/snap/db"], "incomplete"),
        (["member/wal/"], "incomplete"),
        (["member/wal/0.tmp"], "incomplete"),
        (["proxy/cluster"], "incomplete"),
        ([f"member/wal/{_FIRST}.broken"], "incomplete"),
        ([f"member/wal/{_FIRST}"], "initialised"),
    ],
)
def test_the_state_follows_from_the_files(tmp_path: Path, made: list[str], state: str) -> None:
    for name in made:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).mkdir() if name.endswith("/") else (tmp_path / name).write_bytes(b"")
    assert _datadir.observe(str(tmp_path)).state == state


@pytest.mark.parametrize("wal", ["data/member/wal", "ssd/wal"])
def test_a_command_moves_the_data_aside(tmp_path: Path, wal: str) -> None:
    """Also of a directory that is a mount point, which cannot be renamed."""
    (tmp_path / "data/member/snap").mkdir(parents=True)
    (tmp_path / wal).mkdir(parents=True)
    (tmp_path / wal / _FIRST).touch()

    def observed() -> ObservedData:
        return _datadir.observe(f"{tmp_path}/data", wal_path=f"{tmp_path}/{wal}")

    assert observed().initialised
    number = (tmp_path / "data").stat().st_ino
    subprocess.run(["/bin/sh", "-c", observed().aside_command], check=True)
    assert observed().state == "empty"
    assert (tmp_path / "data").stat().st_ino == number
    assert len([*tmp_path.rglob(_FIRST)]) == 1


def test_a_missing_directory_is_absent(tmp_path: Path) -> None:
    observed = _datadir.observe(str(tmp_path / "a" / "b"))
    assert (observed.state, observed.problem) == ("absent", "")


def test_a_file_in_place_of_the_directory_is_incomplete(tmp_path: Path) -> None:
    (tmp_path / "data").write_text("x")
    assert _datadir.observe(str(tmp_path / "data")).state == "incomplete"


def test_a_separate_wal_directory_is_read(tmp_path: Path) -> None:
    write(tmp_path / "other", begin())
    wal = str(tmp_path / "other" / "member" / "wal")
    observed = _datadir.observe(str(tmp_path / "data"), wal_path=wal)
    assert (observed.state, observed.member_id, observed.wal_path) == ("initialised", "1f", wal)


def test_unreadable_data_counts_as_initialised(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(path: str) -> list[str]:
        raise PermissionError(errno.EACCES, "Permission denied", path)

    monkeypatch.setattr(os, "listdir", refuse)
    observed = _datadir.observe(str(tmp_path))
    assert observed.state == "initialised"
    assert mentions(observed.problem, f"{tmp_path}/member/wal", "Permission denied")


# --- leftovers of the v2 API ---


def v2_request(method: bytes, path: bytes, value: bytes = b"{}") -> bytes:
    """Encode a v2 request as etcd does, with the fields in order and including unset fields."""
    return b"\x08" + varint(0x7E57) + field(2, method) + field(3, path) + field(4, value) + b"\x28\x00\x32\x00"


PUBLISH = v2_request(b"PUT", b"/0/members/8211f1d0f64f3269/attributes")
RAISE = v2_request(b"PUT", b"/0/version", b"3.5.0")
# a key, and what looks like a request inside its value
V3_PUT = b"\x08\x07" + field(4, field(1, b"key") + field(2, PUBLISH))


def v2(path: str) -> tuple[int | None, str, bool]:
    observed = _datadir.observe(path, v2_requests=True)
    assert observed.problem == ""
    words = "reads" * observed.v2_reads + "writes" * observed.v2_writes
    return observed.v2_index, words, observed.v2_keys


@pytest.mark.parametrize(
    ("segments", "index", "content"),
    [
        ([begin() + entry(1)], 0, ""),
        ([begin() + normal(1, V3_PUT)], 0, ""),
        ([begin() + normal(1, PUBLISH) + normal(2, RAISE) + normal(3, V3_PUT)], 2, ""),
        ([begin() + normal(1, PUBLISH), begin() + normal(5, PUBLISH) + normal(6, V3_PUT)], 5, ""),
        ([begin() + normal(1, PUBLISH, kind=1)], 0, ""),
        ([begin() + normal(3, field(2, PUBLISH))], 3, ""),
        ([begin() + normal(3, v2_request(b"PUT", b"/1/foo"))], 3, "writes"),
        ([begin() + normal(3, v2_request(b"DELETE", b"/0/members/8211f1d0f64f3269/attributes"))], 3, "writes"),
        ([begin() + normal(3, v2_request(b"SYNC", b"")) + normal(4, RAISE)], 4, "reads"),
        ([begin() + normal(3, v2_request(b"QGET", b"")) + normal(4, v2_request(b"POST", b"/1/a"))], 4, "readswrites"),
        ([begin() + normal(3, v2_request(b"PUT", b"/0/version/3"))], 3, "writes"),
        ([begin() + normal(3, v2_request(b"PUT", b"/1/_etcd/registry/a/_config/size", b"3"))], 3, "reads"),
        ([begin() + normal(3, v2_request(b"PUT", b"/1/foo/_hidden"))], 3, "writes"),
        ([begin() + normal(3, v2_request(b"PUT", b"/1/" + b"x" * 900, b"x" * 70_000))], 3, "writes"),
    ],
    ids=[
        "none", "in a value", "its own", "two files", "of another kind", "wrapped", "a key", "no put", "sync", "both",
        "below its own", "hidden", "hidden below a key", "long",
    ],
)  # fmt: skip
def test_v2_requests_in_the_wal_are_found(tmp_path: Path, segments: list[bytes], index: int, content: str) -> None:
    path = write(tmp_path, *segments)
    assert v2(path) == (index, content, False)
    assert _datadir.observe(path).v2_index is None


def test_v2_requests_before_a_snapshot_are_ignored(tmp_path: Path) -> None:
    key = v2_request(b"PUT", b"/1/foo")
    path = write(tmp_path, begin() + normal(3, key) + snapshot(3) + normal(4, PUBLISH))
    assert v2(path) == (4, "writes", False)
    snap(tmp_path, 3)
    assert v2(path) == (4, "", False)


def members(**urls: str) -> dict[str, t.Any]:
    """Return an etcd v2 store with these members."""
    nodes = {
        f"{member_id:0>16}": {"Children": {"raftAttributes": {"Value": json.dumps({"peerURLs": [url]})}}}
        for member_id, url in urls.items()
    }
    return tree(**{"0": tree(members=tree(**nodes))})


@pytest.mark.parametrize(
    ("mark", "length"),
    [(snapshot(9), 0), (snapshot(9), 40), (snapshot(9), -1), (b"", None), (snapshot(9, committed=8), None)],
    ids=["empty", "incomplete", "without its last byte", "not in the log", "not committed"],
)
def test_a_snapshot_at_which_the_server_was_killed_does_not_count(
    tmp_path: Path, mark: bytes, length: int | None
) -> None:
    """etcd begins with the one before, and reads the log from there."""
    log = begin() + normal(2, PUBLISH) + snapshot(3) + normal(4, v2_request(b"PUT", b"/1/foo")) + entry(9) + mark
    path = write(tmp_path, log)
    assert _datadir.observe(path).snapshot_index is None
    snap(tmp_path, 3, members(ab="http://10.0.0.1:2380"))
    left = snap(tmp_path, 9, members(cd="http://10.0.0.2:2380"))
    left.write_bytes(left.read_bytes()[:length])
    observed = _datadir.observe(path, last_index=True, v2_requests=True)
    assert (observed.snapshot_index, observed.problem) == (3, "")
    assert observed.peer_urls == {"ab": ("http://10.0.0.1:2380",)}
    assert (observed.v2_index, observed.v2_writes) == (4, True)


def test_the_newest_whole_snapshot_counts(tmp_path: Path) -> None:
    path = write(tmp_path, begin() + entry(3) + snapshot(3) + entry(9) + snapshot(9))
    snap(tmp_path, 3)
    whole = snap(tmp_path, 9)
    whole.with_name("0000000000000003-0000000000000fff.snap.broken").touch()
    whole.with_name("db").touch()
    assert _datadir.observe(path).snapshot_index == 9


@pytest.mark.parametrize(
    ("root", "content"),
    [
        (tree(**{"0": tree(members=tree(a=tree())), "1": tree()}), False),
        (tree(**{"0": tree(), "1": tree(foo=tree())}), True),
        (tree(**{"0": tree(), "2": tree(enabled=tree(), users=tree(), roles=tree())}), False),
        (tree(**{"0": tree(), "2": tree(users=tree(root=tree()))}), True),
        (tree(**{"0": tree(), "3": tree(), "_hidden": tree(foo=tree())}), False),
        (tree(**{"0": tree(), "1": tree(_etcd=tree(registry=tree(token=tree())))}), False),
        (tree(**{"0": tree(), "1": tree(_etcd=tree(registry=tree()), foo=tree())}), True),
        (tree(**{"0": tree(), "2": tree(users=tree(_root=tree()))}), False),
        (tree(**{"0": tree(), "3": tree(foo=tree())}), True),
        (tree(), False),
    ],
)
def test_v2_keys_in_a_snapshot_are_found(tmp_path: Path, root: dict[str, t.Any], *, content: bool) -> None:
    path = write(tmp_path, begin() + entry(1) + snapshot(7))
    snap(tmp_path, 7, root)
    assert v2(path) == (0, "", content)


@pytest.mark.parametrize("text", [b"garbage", field(1, b"[]"), field(1, b"{}")])
def test_an_invalid_snapshot_is_a_problem(tmp_path: Path, text: bytes) -> None:
    path = write(tmp_path, begin() + snapshot(7))
    snap(tmp_path, 7, text=text)
    assert "0000000000000001-0000000000000007.snap" in _datadir.observe(path, v2_requests=True).problem


# --- moving aside -------------------------------------------------------------------------------------------------


def test_move_aside(tmp_path: Path) -> None:
    path = write(tmp_path / "etcd", begin())
    assert _datadir.move_aside(path + "/", now=_NOW) == f"{path}.aside-20251124T060000Z"
    assert _datadir.observe(path).state == "absent"
    assert _datadir.observe(f"{path}.aside-20251124T060000Z").member_id == "1f"
    shutil.copytree(f"{path}.aside-20251124T060000Z", path)
    assert _datadir.move_aside(path, now=_NOW) == f"{path}.aside-20251124T060000Z-2"


def test_move_aside_without_data(tmp_path: Path) -> None:
    (tmp_path / "empty").mkdir()
    assert _datadir.move_aside(str(tmp_path / "absent"), now=_NOW) is None
    assert _datadir.move_aside(str(tmp_path / "empty"), now=_NOW) is None
    assert sorted(os.listdir(tmp_path)) == ["empty"]


def test_move_aside_behind_a_symbolic_link(tmp_path: Path) -> None:
    write(tmp_path / "disk", begin())
    (tmp_path / "disk" / "lost+found").mkdir()
    link = tmp_path / "etcd"
    link.symlink_to("disk")
    assert _datadir.move_aside(str(link), now=_NOW) == f"{link}/.aside-20251124T060000Z"
    assert link.is_symlink()
    assert sorted(os.listdir(link)) == [".aside-20251124T060000Z", "lost+found"]
    assert _datadir.observe(str(link)).state == "empty"
    assert _datadir.observe(f"{link}/.aside-20251124T060000Z").member_id == "1f"
    assert _datadir.move_aside(str(link), now=_NOW) is None


@pytest.mark.parametrize("number", [errno.EBUSY, errno.EXDEV])
def test_move_aside_in_a_mount_point(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, number: int) -> None:
    path = write(tmp_path / "etcd", begin())
    rename = os.rename

    def refuse(source: str, target: str) -> None:
        if os.path.realpath(source) == path:
            raise OSError(number, "no")
        rename(source, target)

    monkeypatch.setattr(os, "rename", refuse)
    assert _datadir.move_aside(path, now=_NOW) == f"{path}/.aside-20251124T060000Z"
    assert _datadir.observe(path).state == "empty"


def test_move_aside_fails(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(source: str, target: str) -> None:
        raise PermissionError(errno.EACCES, "Permission denied", source)

    path = write(tmp_path / "etcd", begin())
    monkeypatch.setattr(os, "rename", refuse)
    with pytest.raises(DataError, match=f"{path} .*Permission denied"):
        _datadir.move_aside(path, now=_NOW)
    assert _datadir.observe(path).member_id == "1f"


@pytest.mark.parametrize("is_link", [False, True])
def test_renames_survive_a_power_cut(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, is_link: bool) -> None:
    path = tmp_path / "etcd"
    write(tmp_path / "disk" if is_link else path, begin())
    if is_link:
        path.symlink_to("disk")
    write(Path(_datadir.staging_path(str(path))), begin(cluster=0xB))
    synced: dict[Path, list[str]] = {}

    def fsync(descriptor: int) -> None:
        synced[Path(f"/proc/self/fd/{descriptor}").resolve()] = sorted(os.listdir(descriptor))

    monkeypatch.setattr(os, "fsync", fsync)
    changed = path.resolve() if is_link else tmp_path
    aside = _datadir.move_aside(str(path), now=_NOW)
    assert aside is not None
    assert synced.get(changed) == sorted(os.listdir(changed))
    if is_link:
        assert synced.get(Path(aside).resolve()) == ["member"]
    _datadir.move_staged_data_into_place(str(path))
    assert synced.get(changed) == sorted(os.listdir(changed))
    assert _datadir.observe(str(path)).cluster_id == "b"


def test_restored_data_has_the_previous_cluster_ids(tmp_path: Path) -> None:
    """Released versions have only noted the time. What they have moved aside then shows the ID."""
    path = tmp_path / "etcd"
    for cluster, day in ((0xA, 1), (0xB, 2), (0xC, 3)):
        write(path, begin(cluster=cluster))
        if cluster > 0xA:
            (path / "restored").write_text(f"{day * 86400 - 60}\n")
        assert _datadir.observe(str(path)).former_ids == {0xA: (), 0xB: ("a",), 0xC: ("b", "a")}[cluster]
        if cluster < 0xC:
            _datadir.move_aside(str(path), now=(day + 1) * 86400.0)
    shutil.rmtree(min(tmp_path.glob("etcd.aside-*")))
    assert _datadir.observe(str(path)).former_ids == ("b",), "a person has deleted the oldest data"
    _datadir.mark_restored(str(path), ["f2", "f1"])
    found = _datadir.observe(str(path))
    assert found.former_ids == ("f2", "f1")
    assert found.restored > 0


def test_data_that_was_moved_aside_without_a_wal_is_skipped(tmp_path: Path) -> None:
    path = write(tmp_path / "etcd", begin(cluster=0xB))
    (tmp_path / "etcd" / "restored").write_text(f"{_NOW:.0f}\n")
    (tmp_path / "etcd.aside-20251124T060000Z" / "member" / "snap").mkdir(parents=True)
    observed = _datadir.observe(path)
    assert (observed.cluster_id, observed.former_ids, observed.problem) == ("b", (), "")
    write(tmp_path / "etcd.aside-20251124T060001Z", begin(cluster=0xA))
    assert _datadir.observe(path).former_ids == ("a",)


def test_a_locked_database_is_detected(tmp_path: Path) -> None:
    assert not _datadir.is_database_locked(str(tmp_path))
    database = tmp_path / "member" / "snap" / "db"
    database.parent.mkdir(parents=True)
    database.touch()
    assert not _datadir.is_database_locked(str(tmp_path))
    with database.open("rb") as held:
        fcntl.flock(held, fcntl.LOCK_EX)
        assert _datadir.is_database_locked(str(tmp_path))
    assert not _datadir.is_database_locked(str(tmp_path))


# --- edge cases -----------------------------------------------------------------------------------------------------


def test_ids_are_read_from_a_wal_without_its_first_files(tmp_path: Path) -> None:
    """etcd removes files that snapshots have made needless: checksums go on from those of the last one."""
    metadata = b"\x08" + varint(0x1F) + b"\x10" + varint(0xF1)
    begun = record(4, checksum=0xABCD) + record(1, metadata, wal_record.crc32c(metadata, 0xABCD))
    observed = _datadir.observe(write(tmp_path, begun + entry(9)))
    assert (observed.problem, observed.member_id, observed.cluster_id) == ("", "1f", "f1")


def test_the_last_index_is_found_if_the_newest_file_has_no_entry(tmp_path: Path) -> None:
    """A file that has no entries yet says nothing of those before it."""
    observed = _datadir.observe(write(tmp_path, begin() + entry(1) + entry(9), begin()), last_index=True)
    assert (observed.problem, observed.last_index) == ("", 9)


PUBLISH = b"\x08\x01\x12\x03PUT\x1a\x17/0/members/1/attributes"
CHECK_TIMEOUT = b"\x08\x01\x12\x04QGET\x1a\x00"
ALARMS = b"\xa2\x06\x02\x08\x01\x52\x00"
PUT_KEY = b"\xa2\x06\x02\x08\x01\x22\x03\x0a\x01k"
V2_KEY = b"\x08\x01\x12\x03PUT\x1a\x04/1/k"


def logged(index: int, body: bytes, kind: int = 0) -> bytes:
    return record(2, b"\x08" + varint(kind) + b"\x10\x02\x18" + varint(index) + b"\x22" + varint(len(body)) + body)


@pytest.mark.parametrize(
    ("member", "requests", "unused"),
    [
        (0x8E9E05C52164694D, (PUBLISH, CHECK_TIMEOUT, ALARMS, b""), True),
        (0x8E9E05C52164694D, (PUBLISH, PUT_KEY), False),
        (0x8E9E05C52164694D, (PUBLISH, V2_KEY), False),
        (0x1F, (PUBLISH,), False),
    ],
    ids=["as a package starts it", "a key", "a key by the API of etcd 2", "with settings of its own"],
)
def test_data_that_was_never_used_is_recognized(
    tmp_path: Path, member: int, requests: tuple[bytes, ...], unused: bool
) -> None:
    log = [logged(number, body) for number, body in enumerate(requests, start=2)]
    path = write(tmp_path, begin(member) + logged(1, b"{}", kind=1) + b"".join(log))
    assert _datadir.observe(path).unused is unused


def test_etcd_with_added_members_is_used(tmp_path: Path) -> None:
    changes = logged(1, b"{}", kind=1) + logged(2, b"{}", kind=1)
    assert not _datadir.observe(write(tmp_path, begin(0x8E9E05C52164694D) + changes)).unused


def test_deleting_through_a_link_keeps_the_linked_directory(tmp_path: Path) -> None:
    disk, data, link = tmp_path / "disk", tmp_path / "data", tmp_path / "link"
    for place in (disk, data):
        (place / "member").mkdir(parents=True)
        (place / "restored").touch()
    (data / "member" / "outside").symlink_to(disk)
    link.symlink_to(disk)
    _datadir.delete(str(data))
    assert not data.exists()
    assert len(list(disk.iterdir())) == 2
    _datadir.delete(str(link))
    assert list(link.iterdir()) == []
    _datadir.delete(str(data))


def test_former_data_on_the_same_disk_is_not_deleted(tmp_path: Path) -> None:
    disk, link = tmp_path / "disk", tmp_path / "link"
    (disk / ".aside-20260101T000000Z").mkdir(parents=True)
    (disk / "member").mkdir()
    link.symlink_to(disk)
    _datadir.delete(f"{link}/")
    assert [path.name for path in link.iterdir()] == [".aside-20260101T000000Z"]
