# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which backup is the newest when clocks are wrong or a machine was reset, and which backups stay in a repository.

``tests/integration/point_in_time/test_timelines.py`` restores real members.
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
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic_entries import stored_numbers
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.log_pruning import Uploader, prune_logs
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
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.stored_logs import (
    LogEnd,
    StoredLog,
    logs_to_read,
    store_archive,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.timeline import contradicts_snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import COPY, REPLACEMENT, Branch, Position
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import WantedCluster
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import ArchivedMember
from ansible_collections.quorum.etcd.tests.unit.support.plain_restic import ENVIRONMENT, PlainRestic
from ansible_collections.quorum.etcd.tests.unit.support.stored_snapshots import DAY, write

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
    assert restic.calls.count("dump") <= (8 if is_released else 1), "each call takes a second"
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
    """With etcd 3.4, the restored cluster has lower revisions. Its clock may be behind, too."""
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


@pytest.mark.parametrize(("removes", "index_files", "entries"), [(True, 1, 3), (False, 101, 4)])
def test_the_index_is_merged_daily_before_any_snapshot_expires(
    tmp_path: Path, restic: PlainRestic, removes: bool, index_files: int, entries: int
) -> None:
    """An append-only repository keeps one probe, and is never pruned."""
    store(tmp_path, NOW - 2 * DAY, 7)
    restic.removes = removes
    for days in (1, 0):
        restic.index_files = 100
        store(tmp_path, NOW - days * DAY, 7, keep=90 * DAY)
    assert (restic.index_files, len(restic.entries)) == (index_files, entries)


def test_no_snapshot_expires_while_an_entry_is_unreadable(tmp_path: Path, restic: PlainRestic) -> None:
    for days in (9, 5, 1):
        store(tmp_path, NOW - days * DAY, 7)
    restic.warnings = f'Ignoring "{"0a1b2c3d" * 8}": failed to load snapshot 0a1b2c3d: invalid data returned\n'
    assert "0a1b2c3d" in str(store(tmp_path, NOW, 7, keep=6 * DAY))
    assert (len(restic.entries), "forget" in restic.calls) == (4, False)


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
        """Upload the archive, and with ``expired_before`` prune the repository afterwards."""
        directory, repository = archive_directory(str(self.backups), "etcd"), Restic("etcd", ENVIRONMENT)
        message = store_archive(repository, directory, [self.chain], ["c1"], repository.list_entries())
        if expired_before is not None:
            prune_logs(repository, repository.list_entries(), Uploader(self._member, "c1"), expired_before)
        return message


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


@pytest.mark.parametrize("unread_count", [2, 3], ids=["the last uploads", "all uploads"])
def test_an_upload_during_an_incomplete_listing_is_the_newest_afterwards(
    tmp_path: Path, restic: PlainRestic, unread_count: int
) -> None:
    host = Host(tmp_path / "backups")
    for until in (100, 200, 300):
        host.grow(until, until // 10)
        host.store()
    restic.entries, unread = restic.entries[:-unread_count], restic.entries[-unread_count:]
    restic.warnings = "could not load snapshot 0a1b2c3d: 403 Forbidden\n"
    host.grow(400, 40)
    host.store()
    restic.entries, restic.warnings = [*restic.entries, *unread], ""
    assert ends_of_logs(tmp_path)[0] == 40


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
        pytest.param(0, 30, 1010, False, id="without a revision"),
        pytest.param(25, 0, 1010, False, id="without an index"),
        pytest.param(99, 61, 1010, False, id="from after the last entry"),
        pytest.param(60, 60, 2000, False, id="of an idle cluster after the end"),
        pytest.param(30, 30, 1101, False, id="from the last second"),
        pytest.param(30, 30, 940, False, id="from a clock that was a minute behind"),
        pytest.param(5, 5, 1, False, id="from long before the archive began"),
        pytest.param(55, 60, 1100, True, id="another revision at the last index"),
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
    store_archive(repository, str(directory), [host.chain], ["c1", "c0"], repository.list_entries(), [branch])
    prune_logs(repository, repository.list_entries(), Uploader(host.chain.member_id, "c1"), NOW - 7 * DAY)
    members = {entry["tags"][1] for entry in restic.entries}
    assert members == {"unrelated", "down", host.chain.member_id}


def test_a_snapshot_with_a_write_that_the_archive_lacks_is_of_another_timeline(archived: ArchivedMember) -> None:
    archived.archive(110)
    assert [contradicts_snapshot(archived.chain, Position("c1", revision, 0, 1), 105) for revision in (1, 2)] == [
        False,
        True,
    ]


def test_revisions_that_are_unknown_or_inconsistent_prove_nothing(tmp_path: Path) -> None:
    unknown = write_piece(str(tmp_path), Piece("", 0, 100, 10), Content(0, ("a.wal", 0, 0, 0)), b"")
    assert not contradicts_snapshot(Chain("1f", "c1", (unknown,)), Position("c1", 7, 0, 10), 100)


@pytest.mark.parametrize(
    ("index", "taken", "is_other"),
    [
        pytest.param(1, 1, False, id="the entry existed before the archiver started"),
        pytest.param(2, 1, False, id="the first entries have no exact time"),
        pytest.param(3, 1, True, id="the archiver saw the entry arrive"),
        pytest.param(4, 400, False, id="the entry may be from the start of an interruption"),
        pytest.param(4, 300, True, id="the entry is from after the start of an interruption"),
        pytest.param(5, 500, True, id="the entry is the first with an exact time"),
        pytest.param(6, 500, False, id="a clock that was ahead has dated the entry"),
    ],
)
def test_a_snapshot_cannot_have_an_entry_before_the_member_has_written_it(
    archived: ArchivedMember, index: int, taken: float, is_other: bool
) -> None:
    archived.put_times(200, 300)
    archived.archive(400, timed_from=300)
    archived.put_times(900, 1000, 9000)
    archived.archive(1100, timed_from=1000)
    assert contradicts_snapshot(archived.chain, Position("c1", index, 0, index), taken) == is_other


def test_the_first_piece_after_pruning_does_not_date_its_entries(archived: ArchivedMember) -> None:
    first = archived.archive(110)
    archived.put_times(200, 300)
    archived.archive(400)
    os.unlink(first.path)
    assert not contradicts_snapshot(archived.chain, Position("c1", 3, 0, 3), 1)


@pytest.mark.parametrize(
    ("days", "removed_count"),
    [
        pytest.param([20], 0, id="only the new snapshot"),
        pytest.param([14, 16, 20], 0, id="nothing has expired"),
        pytest.param([12, 16, 20], 1, id="expired for a day"),
        pytest.param([11, 13, 16, 20], 1, id="expired for longer"),
        pytest.param([11, 16, 20, 20.5], 0, id="the second snapshot of a day"),
    ],
)
def test_a_repository_is_pruned_with_the_first_snapshot_of_a_day(
    tmp_path: Path, restic: PlainRestic, days: list[float], removed_count: int
) -> None:
    for day in days[:-1]:
        store(tmp_path, day * DAY - 1 if day < 20 else day * DAY, 7)  # the repository adds a second to each time
    store(tmp_path, days[-1] * DAY, 7, keep=7 * DAY)
    assert (len(days) - len(restic.entries), "prune" in restic.calls) == (removed_count, bool(removed_count))


@pytest.mark.parametrize("has_tags", [True, False], ids=["tags", "early release"])
def test_pruning_leaves_the_snapshots_of_another_cluster_with_the_same_name(
    tmp_path: Path, restic: PlainRestic, has_tags: bool
) -> None:
    store(tmp_path, NOW - 10 * DAY, 7, cluster_id="e1")
    for days in (9, 5, 1):
        store(tmp_path, NOW - days * DAY, 7)
    for entry in restic.entries:
        entry["tags"] = entry["tags"] if has_tags else entry["tags"][:1]
    other, _expired, *recent = restic.entries
    store(tmp_path, NOW, 7, keep=6 * DAY)
    assert restic.entries[:-1] == [other, *recent]
    assert restic.calls.count("dump") == (0 if has_tags else 2), "only expired entries are read"


@pytest.mark.parametrize("knows_its_past", [True, False], ids=["the new snapshot", "an earlier snapshot"])
def test_snapshots_from_before_a_restore_are_pruned_if_any_snapshot_records_the_restore(
    tmp_path: Path, restic: PlainRestic, knows_its_past: bool
) -> None:
    past: dict[str, t.Any] = {"former_ids": ["c0"], "branches": [str(Branch("c1", "c0", REPLACEMENT, NOW - 6 * DAY))]}
    store(tmp_path, NOW - 9 * DAY, 7, cluster_id="c0")
    store(tmp_path, NOW - 4 * DAY, 7, **({} if knows_its_past else past))
    store(tmp_path, NOW, 7, keep=6 * DAY, **(past if knows_its_past else {}))
    assert not any(entry["tags"][1] == "cluster=c0" for entry in restic.entries)


@pytest.mark.usefixtures("restic")
@pytest.mark.parametrize(("before", "revision"), [(100, 0), (101, 1), (200, 1), (201, 2), (299, 2), (300, 0), (311, 3)])
def test_the_base_for_a_time_is_the_last_snapshot_of_the_cluster_that_was_in_use(
    tmp_path: Path, before: float, revision: int
) -> None:
    store(tmp_path, 100, 1, cluster_id="c0")
    store(tmp_path, 200, 2, cluster_id="c0")
    store(tmp_path, 310, 3, former_ids=["c0"], branches=[str(Branch("c1", "c0", REPLACEMENT, 300))])
    found = [listed.snapshot.revision for listed in own_backups(ids=("c1", "c0")).list_snapshots(before)]
    assert next(iter(found), 0) == revision


@pytest.mark.usefixtures("restic")
@pytest.mark.parametrize(("before", "is_offered"), [(99, False), (100, True)])
def test_another_cluster_is_only_offered_if_it_has_a_snapshot_from_before_the_time(
    tmp_path: Path, before: float, is_offered: bool
) -> None:
    store(tmp_path, 100, 1, cluster_id="e1")
    with pytest.raises(SnapshotError) as raised:
        own_backups(ids=("c1",)).fetch(str(tmp_path), before)
    assert ("e1" in raised.value.message, bool(raised.value.remedy)) == (is_offered, is_offered)


@pytest.mark.parametrize("content", ["link", "nothing"])
def test_an_entry_with_a_link_or_without_a_snapshot_is_rejected(
    tmp_path: Path, restic: PlainRestic, content: str
) -> None:
    store(tmp_path, 100, 1)
    (entry,) = restic.entries
    target = tmp_path / "target"
    target.mkdir()
    if content == "link":
        (target / "link").symlink_to("/nowhere")
    else:
        next((tmp_path / "repository").rglob("*.db")).unlink()
    with pytest.raises(SnapshotError, match=entry["id"]):
        own_backups(ids=("c1",)).fetch(str(target))


@pytest.mark.parametrize(("moment", "expected"), [(99, [50]), (100, [50, 90]), (200, [50, 90]), (201, [90, 50])])
def test_archives_that_cover_a_time_are_tried_first(moment: float, expected: list[int]) -> None:
    logs = [
        StoredLog("50", "1f", "", ("c1",), 200, LogEnd(1, 0, 200, 0, 0, 99, 2, 50)),
        StoredLog("90", "2f", "", ("c1",), 300, LogEnd(1, 100, 300, 0, 0, 90, 2, 90)),
    ]
    assert [int(log.id) for log in logs_to_read(logs, moment, NOW)] == expected


def test_entries_of_earlier_releases_from_just_after_a_time_are_tried_too() -> None:
    logs = [StoredLog(str(stored_at), "1f", "", ("c1",), stored_at) for stored_at in (100, 200, 300, 400, 500)]
    assert [log.id for log in logs_to_read(logs, 200, NOW)] == ["500", "200", "300"]
    assert [log.id for log in logs_to_read(logs, 450, NOW)] == ["500"]


@pytest.mark.usefixtures("restic")
def test_a_copy_is_offered_after_its_original_even_if_its_backups_are_newer(tmp_path: Path) -> None:
    store(tmp_path, NOW - 300, 7, cluster_id="e1")
    store(tmp_path, NOW - 200, 7)
    store(tmp_path, NOW - 100, 7, cluster_id="c2", branches=[str(Branch("c2", "c1", COPY, NOW - 400))])
    assert [cluster.cluster_id for cluster in own_backups().list_similar_clusters()] == ["c1", "e1", "c2"]


@pytest.mark.usefixtures("restic")
def test_downloads_create_their_directories(tmp_path: Path, archived: ArchivedMember) -> None:
    archived.archive(110)
    archived.upload_snapshot(110)
    archived.upload_archive()
    assert own_backups().fetch(str(tmp_path / "snapshot")).time == 110
    assert len(list(own_backups().fetch_logs(str(tmp_path / "archives"), "c1"))) == 1


def test_a_replaced_entry_of_a_timeline_is_not_tried() -> None:
    logs = [StoredLog(str(serial), "1f", "", ("c1",), 300, LogEnd(serial, 0, 300, 0, 0, 9, 2, 9)) for serial in (1, 2)]
    assert [log.id for log in logs_to_read(logs, 200, NOW)] == ["2"]


@pytest.mark.parametrize(("expired_before", "entries"), [(100, 2), (101, 1)])
def test_the_archive_of_another_member_expires_after_its_end(
    tmp_path: Path, restic: PlainRestic, expired_before: float, entries: int
) -> None:
    gone, own = Host(tmp_path / "gone", "2f"), Host(tmp_path / "own")
    gone.grow(100, 10)
    gone.store()
    own.grow(200, 20)
    own.store(expired_before)
    assert len(restic.entries) == entries


@pytest.mark.parametrize(("ends", "since"), [((300, 400), 400), ((200, 300), 300)])
def test_a_new_timeline_begins_with_its_first_piece_after_the_previous_timeline(
    tmp_path: Path, restic: PlainRestic, ends: tuple[int, int], since: int
) -> None:
    lost, image = Host(tmp_path / "lost"), Host(tmp_path / "image")
    lost.grow(300, 90)
    lost.store()
    for until in ends:
        image.grow(until, 10)
    image.store()
    assert stored_numbers(restic.entries[-1])[1] == since


def test_entries_from_before_the_archiver_caught_up_do_not_contradict_a_snapshot(archived: ArchivedMember) -> None:
    archived.put_times(200)
    archived.archive(400, timed_from=300)
    archived.put_times(501)
    archived.archive(500)
    assert not contradicts_snapshot(archived.chain, Position("c1", 2, 0, 2), 1)
    assert contradicts_snapshot(archived.chain, Position("c1", 3, 0, 3), 1), "the names of pieces have whole seconds"


@pytest.mark.parametrize(
    ("member", "url", "names"),
    [
        ("n1", "http://10.0.0.1:2380", ["former"]),
        ("n1", "http://10.0.9.1:2380", []),
        ("t1", "http://10.0.0.1:2380", []),
    ],
    ids=["the same member", "another address", "another member name"],
)
def test_a_cluster_with_another_name_is_only_similar_if_it_had_the_same_members(
    tmp_path: Path, restic: PlainRestic, member: str, url: str, names: list[str]
) -> None:
    store(tmp_path, NOW, 7, cluster="former")
    restic.entries[0]["hostname"] = "former"
    similar = own_backups(members=(member,), addresses=(url[len("http://") :],)).list_similar_clusters()
    assert [cluster.name for cluster in similar] == names


@pytest.mark.usefixtures("restic")
def test_the_newest_backup_of_a_similar_cluster_may_be_its_wal_archive(archived: ArchivedMember) -> None:
    archived.upload_snapshot(105)
    archived.put_times(106, 107)
    archived.archive(110)
    archived.upload_archive()
    assert [cluster.revision for cluster in own_backups().list_similar_clusters()] == [3]


def test_snapshots_of_early_releases_are_ordered_by_the_revisions_in_their_descriptions(
    tmp_path: Path, restic: PlainRestic
) -> None:
    store(tmp_path, NOW - 20, 9)
    store(tmp_path, NOW - 10, 7)
    restic.as_released()
    for entry in restic.entries:
        entry["tags"] = entry["tags"][:1]
    assert own_backups().find_own_cluster().cluster_id == "c1"
    assert fetched(tmp_path).revision == 9


def test_wal_archives_are_not_offered_as_snapshots(
    archived: ArchivedMember, restic: PlainRestic, tmp_path: Path
) -> None:
    archived.archive(110, raft_snapshot=True)
    archived.upload_archive()
    with pytest.raises(SnapshotError, match="only has WAL archives") as caught:
        OwnBackups(WantedCluster(("c1",)), "etcd", ENVIRONMENT).fetch(str(tmp_path / "fetched"))
    assert (len(restic.entries), caught.value.remedy) == (1, "")
