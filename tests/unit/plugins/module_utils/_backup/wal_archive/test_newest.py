# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which backup is the newest when clocks are wrong or a machine was reset, and which backups stay in a repository.

``tests/integration/test_timelines.py`` restores real members.
"""

from __future__ import annotations

import dataclasses
import os
import shutil
import tempfile
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.sources import later_backup_text
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot, SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic import Restic
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.own_backups import OwnBackups
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import (
    Chain,
    Content,
    Piece,
    archive_directory,
    chain_name,
    format_timestamp,
    list_chains,
    write_piece,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.stored import find_cluster_backups
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.stored_logs import store_archive
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.timeline import contradicts_snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import REPLACEMENT, Branch, Position
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import WantedCluster
from ansible_collections.quorum.etcd.tests.unit.plain_restic import ENVIRONMENT, PlainRestic
from ansible_collections.quorum.etcd.tests.unit.stored_snapshots import DAY, write

NOW = float(int(time.time()))
FUTURE = NOW + 180 * DAY
MEMBERS = {"n1": ["http://10.0.0.1:2380"]}


def own_backups(**known: t.Any) -> OwnBackups:
    return OwnBackups(WantedCluster(**known), "etcd", ENVIRONMENT)


def store(directory: Path, taken: float, revision: int, keep: float = 0, **values: t.Any) -> str | None:
    """Store a snapshot with the name that the collection gives it."""
    snapshot = write(directory, taken, revision=revision, **{"members": MEMBERS, **values})
    path = str(directory / f"etcd-{format_timestamp(taken)}-n1.db")
    for suffix in ("", ".json"):
        os.rename(snapshot.path + suffix, path + suffix)
    return Restic("etcd", ENVIRONMENT).store(dataclasses.replace(snapshot, path=path), keep)


def fetched(directory: Path, **known: t.Any) -> Snapshot:
    return own_backups(**known).fetch(tempfile.mkdtemp(dir=directory))


@pytest.mark.parametrize("known", [{"ids": ("c1",)}, {"members": ("n1",)}], ids=["with data", "all data is lost"])
@pytest.mark.parametrize("is_released", [False, True])
def test_snapshots_from_the_future_are_not_the_newest(
    tmp_path: Path, restic: PlainRestic, known: dict[str, t.Any], is_released: bool
) -> None:
    for number in range(5):
        store(tmp_path, FUTURE + 60 * number, 10 + number)
    for number in range(9):
        store(tmp_path, NOW - 1000 + 60 * number, 20 + number)
    if is_released:
        restic.as_released()
    assert fetched(tmp_path, **known).revision == 28
    assert restic.calls.count("dump") <= (10 if is_released else 1), "each call takes a second"
    (cluster,) = own_backups(**known).list_similar_clusters()
    assert (cluster.revision, cluster.last < NOW) == (28, True)


def test_a_snapshot_from_a_clock_that_was_behind_is_the_newest(tmp_path: Path, restic: PlainRestic) -> None:
    for number in range(5):
        store(tmp_path, NOW - 1000 + 60 * number, 20 + number)
    store(tmp_path, DAY, 30)
    assert fetched(tmp_path, ids=("c1",)).revision == 30
    assert "dump" not in restic.calls


@pytest.mark.usefixtures("restic")
def test_a_restored_cluster_is_newer_than_its_past(tmp_path: Path) -> None:
    """With etcd 3.4, its revisions are lower. Its clock may be, too."""
    store(tmp_path, FUTURE, 900)
    store(tmp_path, NOW, 5, cluster_id="c2", former_ids=["c1"])
    assert fetched(tmp_path, ids=("c2", "c1")).revision == 5
    assert find_cluster_backups(str(tmp_path), "etcd", ["c2"]).snapshots[0].revision == 5


def test_a_snapshot_without_a_revision_is_ordered_by_its_time(tmp_path: Path, restic: PlainRestic) -> None:
    store(tmp_path, NOW - 20, 7)
    store(tmp_path, NOW - 10, 0, proven=False)
    restic.as_released()
    assert fetched(tmp_path, ids=("c1",)).time == NOW - 10


@pytest.mark.usefixtures("restic")
def test_a_cluster_with_a_clock_that_is_ahead_is_not_offered_first(tmp_path: Path) -> None:
    store(tmp_path, FUTURE, 2, cluster_id="test", members={"t1": ["http://10.0.9.1:2380"]})
    store(tmp_path, NOW - DAY, 900)
    assert [each.identity.ids for each in own_backups(members=("n1",)).list_similar_clusters()] == [("c1",), ("test",)]


@pytest.mark.usefixtures("restic")
def test_the_only_cluster_is_restored_on_machines_with_other_names_and_addresses(tmp_path: Path) -> None:
    new_machine = {"addresses": ("10.0.5.5:2380",), "members": ("replacement",)}
    store(tmp_path, NOW - 10, 60)
    assert own_backups(**new_machine).list_other_clusters() == []
    assert fetched(tmp_path, **new_machine).revision == 60
    with pytest.raises(SnapshotError, match=r"\(c1, .*restic@ID"):
        fetched(tmp_path, ids=("other",), **new_machine)
    store(tmp_path, NOW, 3, cluster_id="c9", members={"t1": ["http://10.0.9.1:2380"]}, member="t1")
    with pytest.raises(SnapshotError, match=r"\(c9, .*\(c1, .*restic@ID"):
        fetched(tmp_path, **new_machine)


def test_snapshots_from_the_future_do_not_stop_pruning(tmp_path: Path, restic: PlainRestic) -> None:
    for taken in (FUTURE, FUTURE + 1, *(NOW - days * DAY for days in (9, 7, 5, 3, 1))):
        store(tmp_path, taken, 7)
    assert store(tmp_path, NOW, 7, keep=6 * DAY) == ""
    assert (len(restic.entries), restic.calls[-1]) == (6, "prune")


def test_nothing_is_pruned_while_snapshots_cannot_be_removed(tmp_path: Path, restic: PlainRestic) -> None:
    """restic 0.17 and 0.18 exit with 0 then. Pruning would copy data that it cannot remove."""
    for days in (9, 5, 1):
        store(tmp_path, NOW - days * DAY, 7)
    restic.removes = False
    assert "restic forget" in str(store(tmp_path, NOW, 7, keep=6 * DAY))
    assert "prune" not in restic.calls


class Host:
    """The archive of a member. Each entry of its WAL is a write, so revisions equal indexes."""

    def __init__(self, backups: Path, member: str = "1f", begun: float = 0.0) -> None:
        self.backups, self._member = backups, member
        self._chain = Path(archive_directory(str(backups), "etcd"), chain_name(begun, member, "c1"))
        self._chain.mkdir(parents=True)

    @property
    def chain(self) -> Chain:
        (chain,) = (each for each in list_chains(str(self.backups), "etcd") if str(self._chain) in each.pieces[0].path)
        return chain

    def grow(self, until: float, last: int, *, term: int = 2, applied: int = 0) -> None:
        number, applied = len(list(self._chain.rglob("*.gz"))), applied or last
        content = Content(0, ("a.wal", 0, 8, int(until)), term=term, moments=((until, last),), applied=(applied,) * 2)
        write_piece(str(self._chain), Piece("", number, until, last), content, b"x")

    def reset(self, pieces: int) -> None:
        for piece in self.chain.pieces[pieces:]:
            os.unlink(piece.path)

    def store(self, expired_before: float | None = None) -> str:
        directory = archive_directory(str(self.backups), "etcd")
        return store_archive(
            Restic("etcd", ENVIRONMENT), directory, [self.chain], ["c1"], expired_before=expired_before
        )


def ends_of_logs(directory: Path, moment: float | None = None) -> list[int]:
    """Return the last index of each archive that a restore would try, in that order."""
    fetched_logs = own_backups().fetch_logs(tempfile.mkdtemp(dir=directory), "c1", moment)
    return [list_chains(backups, "etcd")[-1].pieces[-1].last for backups in fetched_logs]


def reset_host(directory: Path, restic: PlainRestic) -> Host:
    """Return a host that had reached index 90 at the time 300, and was then reset to its image of the time 100."""
    host = Host(directory / "backups")
    restic.clock = lambda: host.chain.pieces[-1].until + 1
    for until, last in ((100, 10), (200, 50), (300, 90)):
        host.grow(until, last)
        assert host.store() == ""
    host.reset(1)
    host.grow(1000, 12, term=3)
    assert host.store(), "the journal gets a message"
    return host


def test_the_timeline_before_a_reset_stays_as_long_as_backups_do(tmp_path: Path, restic: PlainRestic) -> None:
    host = reset_host(tmp_path, restic)
    host.grow(1060, 13, term=3)
    assert host.store(expired_before=300) == ""
    assert len(restic.entries) == 2
    assert ends_of_logs(tmp_path) == [90, 13]
    assert ends_of_logs(tmp_path, 250) == [90]
    assert ends_of_logs(tmp_path, 500) == [90], "the image is not the state at that time"
    assert ends_of_logs(tmp_path, 1030)[0] == 13
    host.store(expired_before=301)
    assert ends_of_logs(tmp_path) == [13]


def test_a_timeline_that_has_caught_up_does_not_replace_the_previous_one(tmp_path: Path, restic: PlainRestic) -> None:
    host = Host(tmp_path / "backups")
    host.grow(100, 10)
    host.grow(200, 50)
    host.store()
    host.reset(1)
    host.grow(1000, 50)
    assert host.store(expired_before=0)
    assert len(restic.entries) == 2


def test_a_moment_before_a_reset_is_found_in_what_a_released_version_has_stored(
    tmp_path: Path, restic: PlainRestic
) -> None:
    reset_host(tmp_path, restic)
    restic.as_released()
    assert 90 in ends_of_logs(tmp_path, 250)


def test_the_archives_of_a_released_version_are_continued(tmp_path: Path, restic: PlainRestic) -> None:
    host = Host(tmp_path / "backups")
    host.grow(100, 10)
    host.store()
    restic.as_released()
    host.grow(200, 20)
    assert host.store(expired_before=0) == ""
    assert (len(restic.entries), ends_of_logs(tmp_path)) == (1, [20])


@pytest.mark.parametrize("is_released", [False, True])
def test_an_archive_that_was_stored_in_the_future_is_not_the_newest(
    tmp_path: Path, restic: PlainRestic, is_released: bool
) -> None:
    first, second = Host(tmp_path / "first"), Host(tmp_path / "second", "2f")
    for host, until, last in ((second, FUTURE, 5), (first, FUTURE, 10), (first, NOW, 20)):
        restic.clock = lambda until=until: until  # type: ignore[misc]
        host.grow(until, last)
        host.store()
    if is_released:
        restic.as_released()
    assert ends_of_logs(tmp_path) == [20, 5]
    first.store(expired_before=0)
    assert len(restic.entries) == 2


@pytest.mark.usefixtures("restic")
def test_the_member_that_stored_last_may_have_less(tmp_path: Path) -> None:
    """A deposed leader has more entries than the others, but they were never committed."""
    hosts = [Host(tmp_path / member, member) for member in ("1f", "2f", "3f")]
    hosts[0].grow(100, 52, term=3, applied=50)
    hosts[1].grow(110, 70, term=2, applied=50)
    hosts[2].grow(120, 40, term=3)
    for host in hosts:
        host.store()
    assert ends_of_logs(tmp_path) == [52, 70, 40]


def test_on_a_host_the_chain_and_the_snapshot_that_go_furthest_are_the_newest(tmp_path: Path) -> None:
    Host(tmp_path, begun=FUTURE).grow(FUTURE, 10)
    Host(tmp_path, begun=NOW).grow(NOW, 20)
    write(tmp_path, FUTURE, revision=9)
    write(tmp_path, NOW, revision=19)
    kept = find_cluster_backups(str(tmp_path), "etcd", ["c1"])
    assert (kept.chains[-1].pieces[-1].last, kept.snapshots[0].revision) == (20, 19)


def test_an_idle_chain_keeps_its_term(tmp_path: Path) -> None:
    """Each restart of the archiver adds a piece without entries."""
    Host(tmp_path, "2f").grow(100, 10)
    idle = Host(tmp_path)
    for number in range(8):
        idle.grow(100 + number, 10, term=0 if number else 2)
    write(tmp_path, 100)
    assert find_cluster_backups(str(tmp_path), "etcd", ["c1"]).chains[-1] == idle.chain


@pytest.mark.parametrize(
    ("revision", "index", "taken", "is_other"),
    [
        pytest.param(30, 30, 1010, False, id="its own"),
        pytest.param(10, 10, 50, False, id="from before the archive began"),
        pytest.param(30, 30, FUTURE, False, id="from a clock that was ahead"),
        pytest.param(25, 30, 1010, True, id="another revision at that index"),
        pytest.param(30, 30, 300, True, id="from before the reset"),
        pytest.param(30, 30, 2000, True, id="from after the reset"),
    ],
)
def test_a_snapshot_of_another_timeline_is_no_base(
    tmp_path: Path, revision: int, index: int, taken: float, is_other: bool
) -> None:
    host = Host(tmp_path)
    for until, last in ((100, 10), (1000, 30), (1100, 60)):
        host.grow(until, last)
    assert contradicts_snapshot(host.chain, Position("c1", revision, 0, index), taken) == is_other


def test_a_restore_names_a_later_backup_with_fewer_writes(tmp_path: Path, restic: PlainRestic) -> None:
    """Both ways to restore that backup lead to it."""
    store(tmp_path, 250, 80)
    repository = own_backups()
    restored = repository.fetch(tempfile.mkdtemp(dir=tmp_path))
    assert later_backup_text(restored, repository.compared) == ""
    store(tmp_path, 1000, 11)
    repository = own_backups()
    repository.fetch(tempfile.mkdtemp(dir=tmp_path))
    text = later_backup_text(restored, repository.compared)
    assert "revision 11" in text
    assert f"`restic restore {restic.entries[1]['id']} --target DIR`" in text
    reset_host(tmp_path, restic)
    repository = own_backups()
    for backups in repository.fetch_logs(str(tmp_path), "c1"):
        shutil.rmtree(backups)
    assert later_backup_text(restored, repository.compared).endswith("-e etcd_restore=restic@1970-01-01T00:16:40Z")
    assert ends_of_logs(tmp_path, 1000)[0] == 12


def test_the_archives_of_former_members_expire(tmp_path: Path, restic: PlainRestic) -> None:
    """A member that was replaced or restored cannot forget its own entries."""
    repository, directory = Restic("etcd", ENVIRONMENT), tmp_path / "gone"
    directory.mkdir()
    restic.clock = lambda: NOW - 9 * DAY
    for member, cluster_id in (("replaced", "c1"), ("restored", "c0"), ("unrelated", "e1")):
        repository.store_log(str(directory), member, [cluster_id])
    restic.clock = lambda: NOW - DAY
    repository.store_log(str(directory), "down", ["c1"])
    host = Host(tmp_path / "backups")
    host.grow(NOW, 5)
    branch = str(Branch("c1", "c0", REPLACEMENT, NOW - 8.5 * DAY))
    store_archive(
        repository, str(directory), [host.chain], ["c1", "c0"], branches=[branch], expired_before=NOW - 7 * DAY
    )
    members = {entry["tags"][1] for entry in restic.entries}
    assert members == {"unrelated", "down", host.chain.member_id}
