# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A snapshot of a point in time is built from a backup directory or a repository.

``tests/integration/point_in_time/test_moments.py`` restores real clusters.
"""

from __future__ import annotations

import gzip
import itertools
import math
import os
import random
import re
import tempfile
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup import point_in_time
from ansible_collections.quorum.etcd.plugins.module_utils._backup.point_in_time import (
    choose_replay,
    find_compatible_binaries,
    plan_replay,
    write_snapshot_from_archive,
    write_snapshot_from_repository,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    CHECKSUM_SIZE,
    Snapshot,
    SnapshotError,
    is_intact,
    list_local_snapshots,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.order import read_position
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.verification import Cluster
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.own_backups import OwnBackups
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import (
    Chain,
    Piece,
    pieces_for_planning,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.remote_archive import RemoteArchive
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.timeline import (
    contradicts_snapshot,
    read_end,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.duration import time_text
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import WantedCluster
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_etcd import FakeEtcd
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_store import FakeStore
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_system import FakeDisk, write_script
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import ArchivedMember
from ansible_collections.quorum.etcd.tests.unit.support.plain_restic import ENVIRONMENT, PlainRestic
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


class Repository:
    """A repository with a snapshot, and with a WAL archive that cannot be downloaded."""

    def fetch(self, directory: str, _before: float | None) -> Snapshot:
        path = Path(directory, "backups", "etcd.db")
        path.parent.mkdir()
        path.write_bytes(b"x")
        return Snapshot(str(path), "etcd", "c", "n1", "3.6.16", 7, 5.0, 1, proven=True)

    def open_logs(self, _directory: str, _cluster_id: str, _moment: float | None) -> t.NoReturn:
        raise SnapshotError("ENOSPC")


def test_the_newest_snapshot_is_restored_without_a_log_that_cannot_be_read(tmp_path: Path) -> None:
    repository: t.Any = Repository()
    file = tmp_path / "restore.db"
    restored = write_snapshot_from_repository(Binaries("/nowhere"), repository, "etcd", str(file))
    assert (file.read_bytes(), restored.time) == (b"x", 5.0)
    assert "ENOSPC" in restored.problem


def test_a_moment_that_cannot_be_read_is_an_error(tmp_path: Path) -> None:
    repository: t.Any = Repository()
    with pytest.raises(SnapshotError, match=r"00:00:06 UTC.*ENOSPC"):
        write_snapshot_from_repository(Binaries("/nowhere"), repository, "etcd", str(tmp_path / "restore.db"), 6.0)


def test_the_latest_state_is_not_that_before_a_restore(monkeypatch: pytest.MonkeyPatch) -> None:
    """Right after the first snapshot of the restored cluster, the stored WAL archive ends just before that snapshot."""
    former = Chain("m1", "c1", (Piece("", 0, 10.0, 5, 0), Piece("", 1, 20.0, 9)))
    present = Chain("m2", "c2", (Piece("", 0, 30.0, 5, 3), Piece("", 1, 40.0, 9)))

    monkeypatch.setattr(point_in_time, "read_applied_index", lambda path: 12 if path == "at 50.0" else 6)

    def chosen(*times: float) -> str | None:
        taken = [Snapshot(f"at {moment}", "etcd", "c2", "n1", "3.6.16", 7, moment, 1) for moment in times]
        replay = choose_replay([former, present], taken, None)
        return None if replay is None else replay.base.path

    assert chosen(50.0) is None, "the snapshot itself is newer"
    assert chosen(50.0, 35.0) == "at 35.0"


def release(directory: Path, version: str) -> Path:
    directory.mkdir(parents=True)
    (directory / "etcd").write_text(f"#!/bin/sh\necho etcd Version: {version}\n")
    (directory / "etcd").chmod(0o755)
    return directory


def test_a_moment_from_before_a_downgrade_is_read_by_the_release_of_its_time(tmp_path: Path) -> None:
    present = Binaries(str(release(tmp_path / "3.6.16", "3.6.16")))
    for readable in ("3.6.20", "3.5.35", ""):
        assert find_compatible_binaries(present, readable) is present
    with pytest.raises(Refused) as caught:
        find_compatible_binaries(present, "3.7.3")
    needs = caught.value.details["needs"]
    assert needs == {"release": str(tmp_path / "3.7.3"), "version": "3.7.3"}

    def install() -> None:
        release(Path(needs["release"]), "3.7.3")
        assert find_compatible_binaries(present, "3.7.3").directory == needs["release"]

    tried(lambda: find_compatible_binaries(present, "3.7.3"), install)


@pytest.mark.parametrize(
    ("image", "former"),
    [
        ("registry.example:5000/etcd:v3.6.16@sha256:" + 64 * "0", "registry.example:5000/etcd:v3.7.3"),
        ("registry.example:5000/etcd:stable", "/opt/etcd/3.7.3"),
        ("", "/opt/etcd/3.7.3"),
    ],
)
def test_the_release_to_install_follows_from_the_image_or_the_default_directory(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, image: str, former: str
) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    present = Binaries(str(release(tmp_path / "etcd" / "programs" / "sha256-1", "3.6.16")), image=image)
    with pytest.raises(Refused, match=r"3\.7\.3.*3\.6\.16") as caught:
        find_compatible_binaries(present, "3.7.3")
    assert caught.value.details["needs"]["release"] == former


def test_the_binaries_of_a_newer_release_are_copied_from_its_image(tmp_path: Path, etcd: FakeEtcd) -> None:
    copied = write_script(tmp_path / "programs/registry.example-etcd-v3.7.3/etcd", "").parent
    present = Binaries(str(tmp_path / "programs/sha256-1"), image="registry.example/etcd:v3.6.16")
    assert find_compatible_binaries(present, "3.7.3").directory == str(copied)


@pytest.mark.parametrize(("installed", "needed"), [("", "3.7.3"), ("3.6.16", "3.7.3-rc/../../bin")])
def test_an_unknown_or_invalid_version_selects_no_other_binaries(etcd: FakeEtcd, installed: str, needed: str) -> None:
    etcd.version = installed
    assert find_compatible_binaries(etcd.binaries, needed) is etcd.binaries


def restore(etcd: FakeEtcd, member: ArchivedMember, moment: float | None, **options: t.Any) -> Snapshot:
    file = member.backups.parent / "restored.db"
    return write_snapshot_from_archive(etcd.binaries, str(member.backups), "etcd", str(file), moment, **options)


def times_in(snapshot: Snapshot) -> list[int]:
    """Return the keys in an intact snapshot, which ``put_times`` has written."""
    assert is_intact(snapshot.path)
    return sorted(map(int, FakeStore(snapshot.path).keys))


@pytest.fixture
def busy(archived: ArchivedMember) -> ArchivedMember:
    """Return a member with pieces at 110, 200 and 300, and snapshots at 130 and 230. Its first entries are gone."""
    archived.put_times(105)
    archived.archive(110, raft_snapshot=True)
    archived.put_times(120)
    archived.save_snapshot(130)
    archived.put_times(140, 160, 180)
    archived.archive(200, raft_snapshot=True)
    archived.put_times(220)
    archived.save_snapshot(230)
    archived.put_times(240, 280)
    archived.archive(300)
    return archived


@pytest.mark.parametrize("moment", [130, 139.9, 140, 200, 230, 279, 300.9, None])
def test_a_point_in_time_has_exactly_the_writes_up_to_that_time(
    etcd: FakeEtcd, busy: ArchivedMember, moment: float | None
) -> None:
    restored = restore(etcd, busy, moment)
    expected = [written for written in (105, 120, 140, 160, 180, 220, 240, 280) if written <= (moment or 300)]
    assert times_in(restored) == expected
    assert (restored.revision, restored.time) == (len(expected) + 1, moment or 300)
    assert (restored.cluster, restored.cluster_id, restored.former_ids) == ("etcd", "", ("c1",))
    assert (restored.proven, bool(restored.problem)) == (False, True)


@pytest.mark.parametrize("moment", [109, 129, 301])
def test_a_time_outside_the_archive_is_refused_with_the_restorable_times(
    etcd: FakeEtcd, busy: ArchivedMember, moment: float
) -> None:
    with pytest.raises(SnapshotError, match=f"{re.escape(time_text(moment))}.*00:02:10 UTC.*00:05:00 UTC"):
        restore(etcd, busy, moment)


@pytest.mark.parametrize("moment", [110, None])
def test_an_archive_from_the_bootstrap_is_restored_without_a_snapshot(
    etcd: FakeEtcd, archived: ArchivedMember, moment: float | None
) -> None:
    archived.put_times(105)
    archived.archive(110)
    restored = restore(etcd, archived, moment)
    assert (times_in(restored), restored.cluster) == ([105], "etcd")
    with pytest.raises(SnapshotError):
        restore(etcd, archived, 109)


def test_a_snapshot_keeps_the_cluster_name_of_its_base(etcd: FakeEtcd, busy: ArchivedMember) -> None:
    busy.save_snapshot(290, cluster="former")
    assert restore(etcd, busy, 295).cluster == "former"


@pytest.mark.parametrize(
    ("moment", "base_time", "piece_numbers"), [(200, 130, [1]), (229, 130, [1, 2]), (230, 230, [2]), (None, 230, [2])]
)
def test_a_replay_starts_at_the_last_snapshot_and_reads_only_the_needed_pieces(
    busy: ArchivedMember, moment: float | None, base_time: float, piece_numbers: list[int]
) -> None:
    planned = plan_replay(str(busy.backups), "etcd", moment, ())
    assert (planned.base.time, [piece.number for piece in planned.pieces]) == (base_time, piece_numbers)


def test_a_damaged_snapshot_is_replaced_with_an_older_base(etcd: FakeEtcd, busy: ArchivedMember) -> None:
    newest = Path(list_local_snapshots(str(busy.backups))[0].path)
    newest.write_bytes(newest.read_bytes()[:-CHECKSUM_SIZE] + bytes(CHECKSUM_SIZE))
    assert plan_replay(str(busy.backups), "etcd", 250, ()).base.time == 130
    assert times_in(restore(etcd, busy, 250))[-2:] == [220, 240]


def test_a_snapshot_with_writes_from_after_its_timestamp_is_only_the_last_resort(
    etcd: FakeEtcd, busy: ArchivedMember
) -> None:
    """The timestamp of a snapshot is from just before etcd saves it."""
    busy.save_snapshot(279)
    assert times_in(restore(etcd, busy, 279.5))[-1] == 240
    for snapshot in list_local_snapshots(str(busy.backups))[1:]:
        os.unlink(snapshot.path)
    assert times_in(restore(etcd, busy, 279.5))[-1] == 280


def test_a_snapshot_of_another_cluster_is_no_base(busy: ArchivedMember) -> None:
    other = busy.save_snapshot(290, cluster_id="c2")
    assert choose_replay([busy.chain], [other], 295) is None


@pytest.mark.parametrize("has_quorum", [True, False])
def test_a_point_in_time_is_verified_if_the_members_answer(
    etcd: FakeEtcd, busy: ArchivedMember, has_quorum: bool
) -> None:
    etcd.store, etcd.has_quorum = busy.store, has_quorum
    restored = restore(etcd, busy, 250, members=lambda: Cluster(etcd.binaries))
    assert (restored.proven, bool(restored.problem)) == (has_quorum, not has_quorum)


def test_a_point_in_time_that_was_not_compared_has_the_actual_cause(etcd: FakeEtcd, busy: ArchivedMember) -> None:
    def refuse_login() -> Cluster:
        raise SnapshotError("etcdctl endpoint status failed: authentication failed.")

    restored = restore(etcd, busy, 250, members=refuse_login)
    assert not restored.proven
    assert "authentication failed" in restored.problem


def test_a_point_in_time_that_the_members_contradict_is_an_error(etcd: FakeEtcd, busy: ArchivedMember) -> None:
    with pytest.raises(SnapshotError, match="u1, u2, u3"):
        restore(etcd, busy, 250, members=lambda: Cluster(etcd.binaries))


def download(etcd: FakeEtcd, directory: Path, moment: float | None) -> Snapshot:
    """Restore from the repository of the fixture ``restic``, in a new directory below ``directory``."""
    repository = OwnBackups(WantedCluster(("c1",)), "etcd", ENVIRONMENT)
    file = os.path.join(tempfile.mkdtemp(dir=directory), "restored.db")
    return write_snapshot_from_repository(etcd.binaries, repository, "etcd", file, moment)


@pytest.fixture
def uploaded(archived: ArchivedMember, restic: PlainRestic) -> ArchivedMember:
    """Return a member that has uploaded a snapshot at 130, and its archive from 110 to 200."""
    archived.archive(110, raft_snapshot=True)
    archived.put_times(120)
    archived.upload_snapshot(130)
    archived.put_times(140, 160)
    archived.archive(200)
    archived.upload_archive()
    return archived


def count_downloaded_snapshots(restic: PlainRestic) -> int:
    return sum(name.endswith(".db") for name in restic.restored)


@pytest.mark.usefixtures("uploaded")
@pytest.mark.parametrize(("moment", "expected"), [(150, [120, 140]), (None, [120, 140, 160])])
def test_a_point_in_time_is_restored_from_a_repository(
    etcd: FakeEtcd, tmp_path: Path, moment: float | None, expected: list[int]
) -> None:
    assert times_in(download(etcd, tmp_path, moment)) == expected


@pytest.mark.usefixtures("uploaded")
def test_a_time_after_the_stored_archives_is_refused_with_the_restorable_times(etcd: FakeEtcd, tmp_path: Path) -> None:
    with pytest.raises(SnapshotError, match=r"00:04:10 UTC.*00:02:10 UTC.*00:03:20 UTC"):
        download(etcd, tmp_path, 250)
    assert not list(tmp_path.glob("tmp*/**/*.gz")), "an archive that does not help frees its space"


@pytest.mark.usefixtures("uploaded")
@pytest.mark.parametrize("free_mib", [0, 300], ids=["no room for the download", "no room for the replay"])
@pytest.mark.parametrize("moment", [150, None])
def test_a_restore_without_room_names_enough_space_instead_of_losing_writes(
    etcd: FakeEtcd, disk: FakeDisk, tmp_path: Path, moment: float | None, free_mib: int
) -> None:
    disk.free = free_mib << 20
    with pytest.raises(Refused) as refused:
        download(etcd, tmp_path, moment)
    assert str(tmp_path) not in refused.value.message, "the temporary directory is of no use to the user"
    disk.free = int(re.findall(r"(\d+) MiB", refused.value.message)[0]) << 20
    assert times_in(download(etcd, tmp_path, moment)) == ([120, 140] if moment else [120, 140, 160])


def test_an_archive_that_ends_at_the_newest_snapshot_is_complete(
    etcd: FakeEtcd, tmp_path: Path, uploaded: ArchivedMember
) -> None:
    uploaded.upload_snapshot(190)
    assert download(etcd, tmp_path, None).time == 200


@pytest.mark.parametrize("starts_at_bootstrap", [False, True])
def test_an_archive_that_ends_before_the_newest_snapshot_does_not_replace_it(
    etcd: FakeEtcd, tmp_path: Path, archived: ArchivedMember, restic: PlainRestic, starts_at_bootstrap: bool
) -> None:
    archived.archive(110, raft_snapshot=not starts_at_bootstrap)
    archived.upload_snapshot(130)
    archived.archive(200)
    archived.upload_archive()
    archived.put_times(220)
    archived.upload_snapshot(230)
    restored = download(etcd, tmp_path, None)
    assert (times_in(restored), restored.time, bool(restored.problem)) == ([220], 230, True)
    assert count_downloaded_snapshots(restic) == 1, "no older snapshot can help"


def test_an_older_base_replaces_a_snapshot_that_the_archive_has_not_reached(
    etcd: FakeEtcd, tmp_path: Path, uploaded: ArchivedMember
) -> None:
    uploaded.put_times(201)
    uploaded.upload_snapshot(198)
    assert times_in(download(etcd, tmp_path, 200)) == [120, 140, 160]


@pytest.mark.parametrize("moment", [1005, None])
def test_after_a_reset_to_an_image_the_base_is_a_snapshot_that_both_timelines_share(
    etcd: FakeEtcd, tmp_path: Path, uploaded: ArchivedMember, restic: PlainRestic, moment: float | None
) -> None:
    image = uploaded.clone(tmp_path / "image")
    for lost in (210, 220, 230, 240, 250):
        uploaded.put_times(lost)
        uploaded.upload_snapshot(lost + 1)
    image.put_times(*range(1000, 1006))
    image.archive(1010)
    image.upload_archive()
    assert times_in(download(etcd, tmp_path, moment)) == [120, 140, 160, *range(1000, 1006)]
    assert count_downloaded_snapshots(restic) == 2, "the other snapshots of the lost timeline are not downloaded"


def test_only_snapshots_that_the_archive_reaches_are_downloaded_as_other_bases(
    etcd: FakeEtcd, tmp_path: Path, archived: ArchivedMember, restic: PlainRestic
) -> None:
    archived.upload_snapshot(101)
    archived.put_times(105)
    archived.archive(110, raft_snapshot=True)
    archived.archive(200)
    archived.upload_archive()
    for moment in (150, 160):
        archived.put_times(moment)
        archived.upload_snapshot(moment)
    with pytest.raises(SnapshotError):
        download(etcd, tmp_path, 190)
    assert count_downloaded_snapshots(restic) == 1


def test_snapshots_of_earlier_releases_are_tried_as_bases_one_at_a_time(
    etcd: FakeEtcd, tmp_path: Path, uploaded: ArchivedMember, restic: PlainRestic
) -> None:
    """The repository does not list their raft indexes."""
    for moment in (170, 180):
        uploaded.put_times(moment)
        uploaded.upload_snapshot(moment)
    restic.as_released()
    restored = download(etcd, tmp_path, 190)
    assert times_in(restored) == [120, 140, 160]
    assert len(list(Path(restored.path).parent.glob("wal-*/**/snapshot-*"))) == 1


def test_an_idle_cluster_is_restored_from_the_raft_snapshot_in_its_last_piece(
    etcd: FakeEtcd, archived: ArchivedMember
) -> None:
    archived.put_times(105)
    archived.save_snapshot(106)
    archived.archive(110, raft_snapshot=True)
    assert times_in(restore(etcd, archived, None)) == [105]


def test_a_time_before_a_restore_comes_from_the_archive_of_the_former_cluster(
    etcd: FakeEtcd, busy: ArchivedMember
) -> None:
    ArchivedMember(busy.backups, "2f", "c2").save_snapshot(400, former_ids=["c1"])
    assert times_in(restore(etcd, busy, 150)) == [105, 120, 140]


def test_a_snapshot_with_the_last_entry_of_the_archive_is_tried_as_another_base(
    etcd: FakeEtcd, tmp_path: Path, archived: ArchivedMember, restic: PlainRestic
) -> None:
    archived.archive(110, raft_snapshot=True)
    archived.upload_snapshot(130)
    archived.archive(200)
    archived.upload_archive()
    archived.put_times(201)
    archived.upload_snapshot(198)
    assert times_in(download(etcd, tmp_path, 200)) == []


def test_a_snapshot_of_a_former_cluster_is_not_downloaded_as_another_base(
    etcd: FakeEtcd, tmp_path: Path, archived: ArchivedMember, restic: PlainRestic
) -> None:
    ArchivedMember(tmp_path / "former", cluster_id="c0").upload_snapshot(105)
    archived.archive(110, raft_snapshot=True)
    archived.archive(200)
    archived.upload_archive()
    archived.put_times(201)
    archived.upload_snapshot(180, former_ids=["c0"])
    with pytest.raises(SnapshotError):
        download(etcd, tmp_path, 190)
    assert count_downloaded_snapshots(restic) == 1


def test_no_other_base_is_downloaded_for_an_archive_that_ends_before_the_time(
    etcd: FakeEtcd, tmp_path: Path, uploaded: ArchivedMember, restic: PlainRestic
) -> None:
    uploaded.upload_snapshot(190)
    with pytest.raises(SnapshotError):
        download(etcd, tmp_path, 250)
    assert count_downloaded_snapshots(restic) == 1


@pytest.mark.parametrize(("moment", "most_pieces"), [(None, 9), (1130, 8)])
def test_only_the_pieces_around_the_replay_are_downloaded(
    etcd: FakeEtcd, tmp_path: Path, archived: ArchivedMember, restic: PlainRestic, moment: int | None, most_pieces: int
) -> None:
    written = range(150, 2050, 60)
    for number, time in enumerate(written, 1):
        archived.put_times(time)
        archived.archive(time + 30, raft_snapshot=number % 5 == 0)
        if number % 10 == 5:
            archived.upload_snapshot(time + 31)
    archived.upload_archive()
    assert times_in(download(etcd, tmp_path, moment)) == [time for time in written if time <= (moment or math.inf)]
    assert sum(name.endswith(".gz") for name in restic.restored) <= most_pieces


@pytest.mark.parametrize("seed", range(20))
def test_a_replay_is_planned_without_other_pieces_than_those_for_planning(
    archived: ArchivedMember, monkeypatch: pytest.MonkeyPatch, seed: int
) -> None:
    """Some checks ignore a piece that cannot be read, so a missing piece would weaken them unnoticed."""
    chance = random.Random(seed)
    snapshots: list[Snapshot] = []
    for time in range(150, 1600, 50):
        if chance.random() < 0.5:
            if chance.random() < 0.2 and len(archived.entries) > 1:
                archived.lose_uncommitted(1)
            archived.put_times(time)
        if chance.random() < 0.2 or not snapshots:
            snapshots.append(archived.save_snapshot(time + 1))
        archived.archive(time + 25, raft_snapshot=chance.random() < 0.2)
    chain, opened = archived.chain, mock.Mock(wraps=gzip.open)
    monkeypatch.setattr(gzip, "open", opened)
    for snapshot, moment in itertools.product(snapshots, (None, *chance.sample(range(175, 1575), 10))):
        opened.reset_mock()
        position = read_position(snapshot)
        point_in_time.choose_intact_replay([chain], [snapshot], moment)
        contradicts_snapshot(chain, position, snapshot.time)
        read_end(chain)
        fetched = {piece.path for piece in pieces_for_planning(chain.pieces, position.index, moment)}
        assert {call.args[0] for call in opened.call_args_list} <= fetched


def test_a_restore_continues_with_the_next_upload_if_a_running_member_prunes(
    etcd: FakeEtcd, tmp_path: Path, uploaded: ArchivedMember, restic: PlainRestic, monkeypatch: pytest.MonkeyPatch
) -> None:
    def prune_first(*arguments: t.Any) -> set[Piece]:
        uploaded.upload_archive()
        del restic.entries[-2]
        return pieces_for_planning(*arguments)

    monkeypatch.setattr(point_in_time, "pieces_for_planning", prune_first)
    assert times_in(download(etcd, tmp_path, None)) == [120, 140, 160]


def clone_as_other_member(member: ArchivedMember, backups: Path) -> ArchivedMember:
    other = member.clone(backups)
    other.member_id = "2f"
    chain = next(backups.glob("etcd.log/*"))
    chain.rename(chain.with_name(chain.name.replace("-1f-", "-2f-")))
    return other


@pytest.mark.parametrize("is_damaged", [False, True])
def test_an_older_archive_does_not_hide_why_the_newest_archive_cannot_restore_a_time(
    etcd: FakeEtcd, tmp_path: Path, uploaded: ArchivedMember, is_damaged: bool
) -> None:
    other = clone_as_other_member(uploaded, tmp_path / "other")
    other.put_times(290)
    piece = Path(other.archive(300, timed_from=280).path)
    if is_damaged:
        piece.write_bytes(b"damaged")
    other.archive(360)
    other.upload_archive()
    reason = re.escape(piece.name) if is_damaged else "between .*00:03:20 UTC and .*00:04:40 UTC are not known"
    with pytest.raises(SnapshotError, match=reason):
        download(etcd, tmp_path, 250)


def test_a_restore_from_an_older_archive_says_why_it_did_not_use_the_newest_archive(
    etcd: FakeEtcd, tmp_path: Path, uploaded: ArchivedMember
) -> None:
    other = clone_as_other_member(uploaded, tmp_path / "other")
    other.put_times(210)
    damaged = Path(other.archive(220).path)
    damaged.write_bytes(damaged.read_bytes()[:-4])
    other.upload_archive()
    restored = download(etcd, tmp_path, None)
    assert (times_in(restored), damaged.name in restored.problem) == ([120, 140, 160], True)


@pytest.mark.usefixtures("uploaded")
def test_a_restore_names_an_unreadable_entry_and_can_skip_it(tmp_path: Path, restic: PlainRestic) -> None:
    def fetch(*skipped: str) -> Snapshot:
        return OwnBackups(WantedCluster(), "etcd", ENVIRONMENT, skipped_entries=skipped).fetch(str(tmp_path / "to"))

    def repair() -> Snapshot:
        restic.warnings = ""
        return fetch()

    restic.warnings = "could not load snapshot 0a1b2c3d: 403 Forbidden\n"
    option = "-e etcd_restore_skip_entries=0a1b2c3d"
    tried(lambda: fetch("99999999"), lambda: fetch("0a1b2c3d"), repair, mentions=[option])
    restic.warnings = "could not load snapshots: 503 Service Unavailable\n"
    tried(lambda: fetch("0a1b2c3d"), repair)


@pytest.mark.parametrize(
    "path", ["/b/etcd.log/{chain}/../{name}", "/../etcd.log/{chain}/h/{name}", "/{chain}/h/{name}"]
)
def test_a_stored_path_outside_an_archive_is_no_piece(tmp_path: Path, path: str) -> None:
    stored = path.format(chain="19700101T000000Z-1f-c1", name="00000000-19700101T000000Z-1.gz")
    assert not RemoteArchive({stored: 1}, "etcd.log", str(tmp_path), mock.Mock()).chains


def test_a_piece_that_restic_has_not_restored_is_an_error(tmp_path: Path) -> None:
    stored = "/b/etcd.log/19700101T000000Z-1f-c1/h/00000000-19700101T000000Z-1.gz"
    archive = RemoteArchive({stored: 1}, "etcd.log", str(tmp_path), mock.Mock())
    with pytest.raises(SnapshotError, match=stored):
        archive.fetch(archive.chains[0].pieces)
