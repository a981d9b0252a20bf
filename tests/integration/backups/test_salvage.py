# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The damaged data directories of real members yield every key that their files still hold."""

from __future__ import annotations

import contextlib
import dataclasses
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.raft_index import (
    raise_raft_index,
    read_highest_index,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.salvage import Salvaged, salvage_snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.database import open_database
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import DataError, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedSalvage
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir, wal
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.assessment import assess, read_newest_database
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.revisions import revisions
from ansible_collections.quorum.etcd.tests.integration.damage import DAMAGES, Damage, copy
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ALL_VERSIONS, ETCD_3_6
from ansible_collections.quorum.etcd.tests.tools.soak_cases import soak_except

VERSIONS = soak_except(ALL_VERSIONS, [ETCD_3_6])
EARLIER_KEYS, KEYS = 30, 100
SECTOR_BYTES = 512
VALUE = b"v" * 2 * SECTOR_BYTES


@dataclasses.dataclass(frozen=True)
class Member:
    """The data of a stopped member with ``KEYS`` keys, and an earlier copy with ``EARLIER_KEYS`` keys."""

    version: str
    data: Path
    earlier: Path

    def damaged(self, directory: Path, *damages: Damage) -> Path:
        """Return a damaged copy of the data in ``directory``."""
        copy(self.data, directory / "data")
        for damage in damages:
            damage.apply(directory / "data", self.earlier)
        return directory / "data"

    def salvage(self, data: Path, *, allow_data_loss: bool = False) -> tuple[Salvaged, int]:
        """Recover a data directory, and return the result and the number of keys, which must have no gap."""
        file = str(data.parent / "snapshot.db")
        binaries = Binaries(str(release(self.version)))
        salvaged = salvage_snapshot(binaries, DataDirectories.of(str(data)), file, allow_data_loss=allow_data_loss)
        with open_database(file) as database:
            written = [
                (each.key, each.revision, database.read(each.position, each.size)) for each in revisions(database)
            ]
        assert written == [(b"key%03d" % number, number + 2, VALUE) for number in range(len(written))]
        assert salvaged.revision == len(written) + 1
        return salvaged, len(written)


@pytest.fixture(scope="module", params=VERSIONS)
def member(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Member:
    directory = tmp_path_factory.mktemp("member")
    with contextlib.closing(Cluster(directory, request.param)) as cluster:
        server = cluster.bootstrap(1, ETCD_SNAPSHOT_COUNT="20").servers["n1"]
        for numbers, name in ((range(EARLIER_KEYS), "earlier"), (range(EARLIER_KEYS, KEYS), "later")):
            if not server.running:
                server.start()
                cluster.wait_healthy()
            client = cluster.client()
            for number in numbers:
                client.put(b"key%03d" % number, VALUE)
            server.stop()
            copy(server.data, directory / name)
    return Member(request.param, directory / "later", directory / "earlier")


def assessed(data: Path) -> ObservedSalvage | None:
    """Assess a data directory as after a start at which etcd has logged damage."""
    observed = datadir.observe(str(data), last_index=True)
    return assess(dataclasses.replace(observed, damage="logged"), is_thorough=True)


def fingerprint(data: Path) -> dict[Path, tuple[int, int]]:
    return {path: (path.stat().st_size, path.stat().st_ctime_ns) for path in data.rglob("*")}


def test_intact_data_is_not_called_damaged(member: Member) -> None:
    assert assessed(member.data) is None


def test_a_database_from_the_leader_that_etcd_has_not_accepted_is_no_damage(member: Member, tmp_path: Path) -> None:
    data = tmp_path / "data"
    copy(member.earlier, data)
    newer = member.data / "member/snap/db"
    index = read_newest_database(str(member.data), verifies=False).index
    (data / f"member/snap/{index:016x}.snap.db").write_bytes(newer.read_bytes())
    assert assessed(data) is None
    salvaged, keys = member.salvage(data)
    assert (keys, salvaged.loss) == (KEYS, "")


def test_a_database_ahead_of_an_intact_wal_may_be_lagging_since_etcd_3_6(member: Member, tmp_path: Path) -> None:
    data = tmp_path / "data"
    copy(member.earlier, data)
    (data / "member/snap/db").write_bytes((member.data / "member/snap/db").read_bytes())
    salvage = assess(datadir.observe(str(data), last_index=True))
    assert salvage is not None
    assert salvage.may_be_lagging == (not member.version.startswith(("3.4.", "3.5.")))


@pytest.mark.parametrize("raft_index", [0, 10**9], ids=["by etcdutl", "with a raised index"])
def test_restored_data_loses_nothing_before_its_first_start(member: Member, tmp_path: Path, raft_index: int) -> None:
    member.salvage(member.damaged(tmp_path))
    restored = tmp_path / "restored" / "data"
    restored.parent.mkdir()
    binaries = Binaries(str(release(member.version)))
    binaries.restore(str(tmp_path / "snapshot.db"), str(restored), "--initial-cluster-token=another")
    raise_raft_index(str(restored), raft_index)
    salvaged, keys = member.salvage(restored)
    assert (keys, salvaged.loss) == (KEYS, "")
    assert read_highest_index(str(restored.parent / "snapshot.db")) >= raft_index  # the next restore counts on from it


@pytest.mark.parametrize("damage", DAMAGES, ids=str)
def test_one_damaged_kind_of_file_loses_no_key(member: Member, damage: Damage, tmp_path: Path) -> None:
    data = member.damaged(tmp_path, damage)
    before, salvage = fingerprint(data), assessed(data)
    # Without the end of the WAL, nothing shows that the database has the last write.
    may_lose = damage.files == "wal" and damage.kind != "overwritten"

    salvaged, keys = member.salvage(data, allow_data_loss=may_lose)

    assert (keys, bool(salvaged.loss)) == (KEYS, may_lose)
    assert fingerprint(data) == before
    if damage.files == "raft_snapshots":
        assert salvage is None, "etcd starts with the whole WAL instead"
    else:
        assert salvage is not None
        assert (salvage.source, salvage.loss) == (salvaged.source, salvaged.loss)
        assert salvage.revision <= salvaged.revision <= salvage.revision + salvage.entries + 1


@pytest.mark.parametrize("database", ["outdated", "missing"])
def test_the_start_of_a_truncated_wal_is_only_used_with_consent(member: Member, database: str, tmp_path: Path) -> None:
    data = member.damaged(tmp_path, Damage("database", database), Damage("wal", "truncated"))
    with pytest.raises(Refused):
        member.salvage(data)
    assert not (tmp_path / "snapshot.db").exists()
    assert EARLIER_KEYS < member.salvage(data, allow_data_loss=True)[1] < KEYS


def overwrite_in_wal(data: Path, key: bytes, part: str, byte: bytes) -> None:
    """Overwrite the ``length`` field of the WAL record that has written a key, or a ``sector`` within its value."""
    (path,) = data.glob("member/wal/*.wal")
    with path.open("r+b") as stream:
        content = stream.read(2 * KEYS * len(VALUE))
        value_offset = content.index(VALUE, content.index(key))
        if part == "sector":
            stream.seek(value_offset + -value_offset % SECTOR_BYTES)
            stream.write(byte * SECTOR_BYTES)
        else:
            stream.seek(max(offset for offset in wal._frame_offsets(str(path)) if offset < value_offset))
            stream.write(byte * 8)


@pytest.mark.parametrize(("part", "byte"), [("length", b"\xa5"), ("length", b"\0"), ("sector", b"\0")])
def test_damage_at_which_etcd_would_cut_the_wal_is_found_before_a_start(
    member: Member, part: str, byte: bytes, tmp_path: Path
) -> None:
    data = member.damaged(tmp_path)
    overwrite_in_wal(data, b"key050", part, byte)
    salvage = assess(datadir.observe(str(data), last_index=True))
    assert salvage is not None
    assert not salvage.loss
    assert member.salvage(data)[1] == KEYS


@pytest.mark.parametrize(
    ("part", "byte", "is_damage"), [("length", b"\xa5", True), ("length", b"\0", False), ("sector", b"\0", False)]
)
def test_only_zeros_after_the_last_applied_entry_count_as_an_unfinished_write(
    member: Member, part: str, byte: bytes, tmp_path: Path, *, is_damage: bool
) -> None:
    data = member.damaged(tmp_path, Damage("database", "outdated"), Damage("raft_snapshots", "outdated"))
    overwrite_in_wal(data, b"key095", part, byte)
    assert (assess(datadir.observe(str(data), last_index=True)) is not None) == is_damage


def test_the_wal_is_used_if_etcd_rejects_a_database_with_intact_pages(member: Member, tmp_path: Path) -> None:
    data = member.damaged(tmp_path)
    database = data / "member/snap/db"
    database.write_bytes(database.read_bytes().replace(b"\x0a\x06key050", b"\xff" * 8))
    salvaged, keys = member.salvage(data)
    assert (salvaged.source, keys) == ("WAL", KEYS)


def test_nothing_is_recovered_without_the_database_and_the_wal(member: Member, tmp_path: Path) -> None:
    data = member.damaged(tmp_path, Damage("database", "truncated"), Damage("wal", "empty"))
    assert t.cast("ObservedSalvage", assessed(data)).source == ""
    with pytest.raises(DataError):
        member.salvage(data, allow_data_loss=True)


def test_the_wal_of_a_restored_cluster_does_not_replace_the_database(member: Member, tmp_path: Path) -> None:
    """The WAL begins at the first raft index, but the restored keys are only in the database."""
    restored = tmp_path / "restored"
    Binaries(str(release(member.version))).restore(
        str(member.damaged(tmp_path) / "member/snap/db"), str(restored), "--skip-hash-check"
    )
    assert assessed(restored) is None
    Damage("database", "missing").apply(restored, member.earlier)
    assert t.cast("ObservedSalvage", assessed(restored)).source == ""
