# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import json
import re
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_schedule import ObservedSchedule
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedBackup
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups.restore_source import find_source as find
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import Source
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import ProvideOptions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._backups.hosts_with_backups import (
    hosts_with,
    observed_with,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, options_of
from ansible_collections.quorum.etcd.tests.unit.support.packed_backups import database, with_checksum
from ansible_collections.quorum.etcd.tests.unit.support.stored_snapshots import write


def find_source(setting: str, cluster: str, observed: t.Any, directory: str, **known: tuple[str, ...]) -> Source:
    """Call ``find`` with a cluster identity that has only the ``known`` fields."""
    return find(setting, cluster, observed, [directory], Identity(**known), backup_dirs=dict.fromkeys(observed, "/srv"))


def test_a_snapshot_file_is_described_by_its_metadata_file(tmp_path: Path) -> None:
    path = tmp_path / "events.db"
    path.write_bytes(with_checksum(database()))
    observed: t.Any = Scene().observed
    unknown = find_source(str(path), "etcd", observed, "")
    assert (unknown.kind, unknown.path, unknown.revision, unknown.foreign) == ("controller", str(path), 0, "")
    taken = Snapshot(str(path), "events", "1", "etcd1", "3.6.16", revision=7, time=5.0, size=path.stat().st_size)
    (tmp_path / "events.db.json").write_text(json.dumps(dataclasses.asdict(taken)))
    found = find_source(str(path), "etcd", observed, "", ids=("2",))
    assert (found.time, found.revision, found.version, found.foreign) == (5.0, 7, "3.6.16", "events (1, etcd1)")
    assert ("unknown age" in unknown.text, "unknown age" in found.text) == (True, False)


def test_a_backup_in_another_format_is_converted_by_a_host(tmp_path: Path) -> None:
    path = tmp_path / "snapshot.db"
    path.write_bytes(database())
    scene = Scene()
    source = find_source(str(path), "etcd", scene.observed, "")
    assert source.path != str(path), "the snapshot that the host returns must not replace the user's file"
    provide, *_prepare = scene.plan(operation="restore", source=source, allow_data_loss=True).turns
    (options,) = options_of(provide.steps, ProvideOptions)
    assert (options.kind, options.place) == ("convert", str(path))


def test_the_latest_snapshot_is_not_guessed(tmp_path: Path) -> None:
    """A directory that cannot be listed may have a newer one than the hosts."""
    hosts = observed_with(etcd1=((1000.0, 6000.0),))
    assert find_source("latest", "etcd", hosts, str(tmp_path / "missing")).kind == "moment"
    (tmp_path / "copies").touch()
    with pytest.raises(InvalidInput, match=f"etcd_restore: {tmp_path}/copies "):
        find_source("latest", "etcd", hosts, str(tmp_path / "copies"))


@pytest.mark.parametrize("setting", ["latest", "1970-01-01 01:10 UTC"])
def test_a_wal_archive_is_found_on_a_host_without_a_snapshot(setting: str) -> None:
    """In a young cluster, only one member has taken a snapshot, and the other archives begin with the first entry."""
    host = observed_with(etcd1=((1000.0, 6000.0),))["etcd1"]
    hosts = {"etcd1": dataclasses.replace(host, backup=ObservedBackup(moments=((1000.0, 6000.0),)))}
    source = find_source(setting, "etcd", hosts, "")
    assert (source.kind, source.place) == ("moment", "/srv")


def test_a_moment_comes_from_the_host_with_the_least_log_to_read() -> None:
    hosts = observed_with(etcd1=((1000.0, 6000.0),), etcd2=((3000.0, 6000.0),), etcd3=((5000.0, 6000.0),))
    source = find_source("1970-01-01 01:10 UTC", "etcd", hosts, "")
    assert (source.kind, source.host, source.place, source.moment) == ("moment", "etcd2", "/srv", 4200.0)
    assert "1970-01-01 01:10:00 UTC" in str(source)


@pytest.mark.parametrize(
    ("revisions", "text"),
    [
        ((53_190, 53_190), "ago, revision 53,190, from"),
        ((53_190, 53_201), "ago, a single revision between 53,190 and 53,201, from"),
        ((53_190, 0), "ago, revision 53,190 or later, from"),
        ((0, 0), "ago, from"),
    ],
)
def test_the_revision_of_a_moment_is_shown(revisions: tuple[int, int], text: str) -> None:
    hosts = observed_with(etcd1=((1000.0, 6000.0),))
    backup = dataclasses.replace(hosts["etcd1"].backup, revisions=revisions)
    hosts["etcd1"] = dataclasses.replace(hosts["etcd1"], backup=backup)
    source = find_source("1970-01-01 01:10 UTC", "etcd", hosts, "")
    assert text in str(source)
    assert source.revision == revisions[0]


def test_a_member_that_was_down_is_not_asked_for_a_moment() -> None:
    """The others went on without it."""
    hosts = observed_with(etcd1=((1000.0, 6000.0),), etcd2=((3000.0, 6000.0),))
    for host, reached in (("etcd1", 70), ("etcd2", 50)):
        hosts[host] = dataclasses.replace(hosts[host], backup=dataclasses.replace(hosts[host].backup, reached=reached))
    assert find_source("1970-01-01 01:10 UTC", "etcd", hosts, "").host == "etcd1"
    assert find_source("latest", "etcd", hosts, "").host == "etcd1"


def test_a_leader_that_was_cut_off_is_not_asked_for_a_moment() -> None:
    """Its log is longer, with entries that were never acknowledged. The others had elected another leader."""
    hosts = observed_with(etcd1=((1000.0, 6000.0),), etcd2=((1000.0, 6000.0),))
    for host, term, reached in (("etcd1", 3, 900), ("etcd2", 4, 850)):
        backup = dataclasses.replace(hosts[host].backup, term=term, reached=reached)
        hosts[host] = dataclasses.replace(hosts[host], backup=backup)
    assert find_source("1970-01-01 01:10 UTC", "etcd", hosts, "").host == "etcd2"
    assert find_source("latest", "etcd", hosts, "").host == "etcd2"


def test_a_member_that_was_away_during_a_restore_is_not_asked_for_later_moments() -> None:
    """It goes on archiving the log of the former cluster, which has far more entries."""
    hosts = observed_with(etcd1=((1000.0, 9990.0),), etcd2=((5001.0, 9990.0),))
    for host, cluster_id, restored, reached in (("etcd1", "former", 0, 70_000), ("etcd2", "present", 5000, 9)):
        data = dataclasses.replace(hosts[host].data, cluster_id=cluster_id, restored=restored)
        backup = dataclasses.replace(hosts[host].backup, reached=reached, identity=Identity((cluster_id,)))
        hosts[host] = dataclasses.replace(hosts[host], data=data, backup=backup)
    for setting, host in (("1970-01-01 02:10 UTC", "etcd2"), ("latest", "etcd2"), ("1970-01-01 01:10 UTC", "etcd1")):
        assert find_source(setting, "etcd", hosts, "", ids=("former",), members=("etcd1",)).host == host


def test_a_moment_that_is_not_kept_is_refused_with_those_that_are() -> None:
    hosts = observed_with(etcd1=((1000.0, 2000.0), (3000.0, 4000.0)), etcd2=((1500.0, 2500.0),))
    for text in ("1970-01-01 00:01 UTC", "1970-01-01 00:45 UTC", "1970-01-01 02:30 UTC"):
        with pytest.raises(InvalidInput, match="cannot be restored") as caught:
            find_source(text, "etcd", hosts, "")
        assert re.findall(r"(\d\d:\d\d:\d\d) UTC", str(caught.value))[1:] == [
            "00:16:40",
            "00:41:40",
            "00:50:00",
            "01:06:40",
        ]


def test_latest_restores_to_the_end_of_the_wal_archive() -> None:
    """A host may have read more of its log than it has written."""
    source = find_source("latest", "etcd", observed_with(etcd1=((1000.0, 9000.0),), etcd2=((2000.0, 9990.0),)), "")
    assert (source.kind, source.host, source.time, source.moment) == ("moment", "etcd2", 10_000.0, 0.0)
    source = find_source("latest", "etcd", observed_with(etcd1=((1000.0, 2000.0),)), "")
    assert source.time == 2000.0


@pytest.mark.parametrize(
    ("until", "taken", "log_every", "kind"),
    [
        (9950.0, 9960.0, 60, "moment"),
        (7000.0, 9960.0, 3600, "moment"),
        (7000.0, 9960.0, 60, "file"),
        (9000.0, 9960.0, 0, "file"),
        (9990.0, 9995.0, 0, "file"),
        (9950.0, 0.0, 60, "moment"),
    ],
)
def test_latest_includes_writes_after_the_last_snapshot(until: float, taken: float, log_every: int, kind: str) -> None:
    """Though the log since then is not archived yet, unless nothing archives it any more."""
    hosts = observed_with(etcd1=((1000.0, until),))
    backup = dataclasses.replace(hosts["etcd1"].backup, time=taken)
    hosts["etcd1"] = dataclasses.replace(hosts["etcd1"], backup=backup, schedule=ObservedSchedule(log_every=log_every))
    assert find_source("latest", "etcd", hosts, "").kind == kind


@pytest.mark.parametrize("schedule", [None, ObservedSchedule(every=3600)], ids=["no schedule", "only snapshots"])
def test_a_wal_archive_ends_when_archiving_is_turned_off(schedule: ObservedSchedule | None) -> None:
    hosts = observed_with(etcd1=((1000.0, 9000.0),))
    after_the_end = "1970-01-01 02:40 UTC"
    assert find_source(after_the_end, "etcd", hosts, "").kind == "moment"
    hosts["etcd1"] = dataclasses.replace(hosts["etcd1"], schedule=schedule)
    latest = find_source("latest", "etcd", hosts, "")
    assert (latest.kind, latest.time) == ("moment", 9000.0)
    with pytest.raises(InvalidInput, match="cannot be restored"):
        find_source(after_the_end, "etcd", hosts, "")


@pytest.mark.parametrize("left", [{"state": "absent"}, {"path": "/var/lib/etcd.aside-restored"}])
def test_the_log_of_lost_data_is_not_expected_to_go_on(left: dict[str, str]) -> None:
    """Else a restore would wait for what was written since then."""
    hosts = observed_with(etcd1=((1000.0, 9000.0),))
    hosts["etcd1"] = dataclasses.replace(hosts["etcd1"], data=dataclasses.replace(hosts["etcd1"].data, **left))
    assert find_source("latest", "etcd", hosts, "").time == 9000.0


def test_a_snapshot_from_the_future_is_not_the_latest() -> None:
    hosts = observed_with(etcd1=((1000.0, 2000.0),), etcd2=((3000.0, 4000.0),))
    for host, taken in (("etcd1", 1e9), ("etcd2", 9000.0)):
        backup = dataclasses.replace(hosts[host].backup, moments=(), time=taken)
        hosts[host] = dataclasses.replace(hosts[host], backup=backup)
    assert find_source("latest", "etcd", hosts, "").host == "etcd2"
    del hosts["etcd2"]
    assert find_source("latest", "etcd", hosts, "").host == "etcd1", "it is the only one"


@pytest.mark.parametrize("taken", [9900.0, 5.0], ids=["a little ahead", "behind"])
def test_the_latest_snapshot_has_the_highest_revision(taken: float) -> None:
    """The other snapshot has a later time, which is not in the future."""
    hosts = observed_with(etcd1=((1000.0, 2000.0),), etcd2=((3000.0, 4000.0),))
    for host, time, revision in (("etcd1", taken + 50, 7), ("etcd2", taken, 8)):
        backup = dataclasses.replace(hosts[host].backup, moments=(), time=time, revision=revision)
        hosts[host] = dataclasses.replace(hosts[host], backup=backup)
    assert find_source("latest", "etcd", hosts, "").host == "etcd2"


@pytest.mark.parametrize(("taken", "revision", "kind"), [(1e9, 9, "moment"), (3000.0, 9, "moment"), (5.0, 5, "file")])
def test_revisions_decide_between_a_snapshot_and_an_archive(taken: float, revision: int, kind: str) -> None:
    hosts = observed_with(etcd1=((1000.0, 2000.0),))
    backup = dataclasses.replace(hosts["etcd1"].backup, time=taken, revision=7, revisions=(revision, 0))
    hosts["etcd1"] = dataclasses.replace(hosts["etcd1"], backup=backup)
    assert find_source("latest", "etcd", hosts, "").kind == kind


def test_a_point_in_time_can_be_restored_from_the_repository() -> None:
    hosts = observed_with(etcd1=((1000.0, 2000.0),))
    source = find_source("restic@1970-01-01 01:10 UTC", "etcd", hosts, "")
    assert (source.kind, source.moment) == ("restic", 4200.0)
    assert find_source("restic", "etcd", hosts, "").moment == 0.0
    for text in ("yesterday", ""):
        with pytest.raises(InvalidInput, match=f"'{text}' is not a time"):
            find_source(f"restic@{text}", "etcd", hosts, "")


def test_an_invalid_date_is_refused() -> None:
    with pytest.raises(InvalidInput, match="etcd_restore: 1970-02-30 01:00 is not a time"):
        find_source("1970-02-30 01:00", "etcd", observed_with(etcd1=((1000.0, 2000.0),)), "")


PRODUCTION, STAGING = ("10.0.0.1:2380",), ("10.0.1.1:2380",)


@pytest.mark.parametrize(
    ("known", "newest"),
    [
        pytest.param({"ids": ("p2",)}, 4000.0, id="after a restore"),
        pytest.param({"addresses": PRODUCTION}, 4000.0, id="all data is lost"),
        pytest.param({"addresses": ("10.0.9.1:2380",), "members": ("prod1",)}, 4000.0, id="and all hosts are new"),
        pytest.param({"addresses": STAGING}, 5000.0, id="of the other cluster, too"),
        pytest.param({"addresses": ("10.0.9.1:2380",), "members": ("shared",)}, 0.0, id="both have such a member"),
        pytest.param({"ids": ("new",), "addresses": PRODUCTION}, 0.0, id="it was made anew, and has no backup"),
    ],
)
def test_the_latest_backup_is_one_of_the_cluster(
    tmp_path: Path, known: dict[str, tuple[str, ...]], newest: float
) -> None:
    """Two clusters of the same name have their copies in one directory. The other one was backed up last."""
    members = {"prod1": [f"http://{PRODUCTION[0]}"], "shared": []}
    write(tmp_path, 3000.0, cluster_id="p1", member="prod1")
    write(tmp_path, 4000.0, cluster_id="p2", former_ids=["p1"], members=members)
    write(tmp_path, 5000.0, cluster_id="5a5a5a", member="shared", members={"shared": [f"http://{STAGING[0]}"]})
    hosts = observed_with(etcd1=())
    source = find_source("latest", "etcd", hosts, str(tmp_path), **known)
    assert source.time == newest
    assert (source.kind, "5a5a5a, shared" in str(source).split(" (There are also")[0]) == (
        ("controller", False) if newest else ("", True)
    )
    if newest == 4000.0 and "members" not in known:
        assert source.cluster.identity.ids == ("p2", "p1")
    chosen = find_source("latest@5a5a5a", "etcd", hosts, str(tmp_path), **known)
    assert chosen.time == 5000.0
    assert (chosen.foreign == "etcd (5a5a5a, shared)") >= ("ids" in known)


NEW, LOST = ({"etcd1": ["http://10.0.0.1:2380"]}, {"etcd1": ["http://10.0.9.1:2380"]})


def copies(directory: Path, *times: float, **of: t.Any) -> None:
    for moment in times:
        write(directory, moment, **of)


def test_a_new_cluster_in_the_place_of_a_lost_one_is_not_restored_by_itself(tmp_path: Path) -> None:
    """On the worst day, somebody runs the playbook as always, and only then restores."""
    copies(tmp_path, 1000.0, 2000.0, cluster_id="105700", members=LOST, revision=53201)
    copies(tmp_path, 9000.0, 9900.0, cluster_id="e3e3e3", members=NEW, revision=3)
    known = {"ids": ("e3e3e3",), "addresses": ("10.0.0.1:2380",), "members": ("etcd1",)}
    hosts = observed_with(etcd1=())
    source = find_source("latest", "etcd", hosts, str(tmp_path), **known)
    assert source.kind == ""
    assert "etcd (105700, etcd1, n1), 2 h old, revision 53,201" in source.text
    assert find_source("latest@105700", "etcd", hosts, str(tmp_path), **known).time == 2000.0
    assert find_source("latest@e3e3e3", "etcd", hosts, str(tmp_path), **known).time == 9900.0


def test_a_recreated_cluster_is_restored_from_its_own_backups(tmp_path: Path) -> None:
    """The other one is only named."""
    hosts = observed_with(etcd1=())
    hosts = {"etcd1": dataclasses.replace(hosts["etcd1"], clock=90_000.0)}
    copies(tmp_path, 1000.0, cluster_id="105700", members=LOST)
    copies(tmp_path, 9000.0, 60_000.0, cluster_id="e3e3e3", members=NEW)
    source = find_source("latest", "etcd", hosts, str(tmp_path), ids=("e3e3e3",), addresses=("10.0.0.1:2380",))
    assert source.time == 60_000.0
    assert "also backups of etcd (105700, etcd1, n1), 25 h old, revision 7. To choose one" in source.text


@pytest.mark.parametrize("members", [{}, {"old1": ["http://10.0.0.1:2380"]}], ids=["of a released version", ""])
def test_the_only_cluster_is_taken_whatever_its_members_were_called(tmp_path: Path, members: dict[str, t.Any]) -> None:
    hosts = observed_with(etcd1=())
    known = {"addresses": ("10.0.9.1:2380",), "members": ("new1",)}
    copies(tmp_path, 2000.0, cluster_id="aaaaaa", member="old1", members=members)
    source = find_source("latest", "etcd", hosts, str(tmp_path), **known)
    assert (source.time, "of the cluster etcd (aaaaaa, old1)" in source.text) == (2000.0, True)
    copies(tmp_path, 3000.0, cluster_id="bbbbbb", member="other1")
    assert find_source("latest", "etcd", hosts, str(tmp_path), **known).kind == ""


def test_the_longest_log_that_is_left_may_be_that_of_another_cluster() -> None:
    hosts = hosts_with(
        etcd1={"cluster_id": "aaaaaa", "last_index": 9}, etcd2={"cluster_id": "bbbbbb", "last_index": 70}
    )
    with pytest.raises(InvalidInput, match=r"aaaaaa on etcd1, bbbbbb on etcd2.*etcd_restore=survivors@ID"):
        find_source("survivors", "etcd", hosts, "", ids=("aaaaaa",))
    chosen = find_source("survivors@aaaaaa", "etcd", hosts, "", ids=("bbbbbb",))
    assert (chosen.kind, chosen.host, chosen.restore.hosts.identity.ids) == ("data", "etcd1", ("aaaaaa",))


def test_the_last_restore_is_known_by_its_ids_and_not_by_its_time() -> None:
    """The clock was ahead during the first restore, and etcd1 was away during the second."""
    first = {"cluster_id": "bbbbbb", "last_index": 900, "restored": 10**10, "former_ids": ("aaaaaa",)}
    second = {"cluster_id": "cccccc", "last_index": 5, "restored": 7, "former_ids": ("bbbbbb", "aaaaaa")}
    assert find_source("survivors", "etcd", hosts_with(etcd1=first, etcd2=second), "").host == "etcd2"
    hosts = observed_with(etcd1=((1000.0, 9990.0),), etcd2=((1000.0, 9990.0),))
    for host, each in hosts_with(etcd1=first, etcd2=second).items():
        backup = dataclasses.replace(hosts[host].backup, reached=each.data.last_index, identity=Identity(each.data.ids))
        hosts[host] = dataclasses.replace(hosts[host], data=each.data, backup=backup)
    assert find_source("latest", "etcd", hosts, "", ids=("bbbbbb",), members=("etcd1",)).host == "etcd2"


def test_surviving_data_is_preferred_to_data_that_a_killed_restore_prepared() -> None:
    """Not even if it is newer: it may be from an old backup."""
    prepared = {"path": "/var/lib/etcd.aside-restored", "cluster_id": "bbbbbb", "last_index": 3, "restored": 1000}
    left = {"cluster_id": "aaaaaa", "last_index": 70}
    assert find_source("survivors", "etcd", hosts_with(etcd1=prepared, etcd2=left), "").host == "etcd2"
    assert find_source("survivors", "etcd", hosts_with(etcd1=prepared), "").host == "etcd1", "there is nothing else"


@pytest.mark.parametrize("former_ids", [("aaaaaa",), ()], ids=["", "by a released version"])
def test_an_interrupted_restore_leaves_data_of_one_cluster(former_ids: tuple[str, ...]) -> None:
    restored = {"cluster_id": "cccccc", "last_index": 5, "restored": 7, "former_ids": former_ids}
    hosts = hosts_with(etcd1={"cluster_id": "aaaaaa", "last_index": 900}, etcd2=restored)
    assert find_source("survivors", "etcd", hosts, "", ids=("aaaaaa",)).host == "etcd2"


def test_without_surviving_data_the_source_names_the_newest_backup() -> None:
    host = observed_with(etcd1=((1000.0, 6000.0),))["etcd1"]
    hosts = {"etcd1": dataclasses.replace(host, data=dataclasses.replace(host.data, state="empty", last_index=None))}
    source, latest = find_source("survivors", "etcd", hosts, ""), find_source("latest", "etcd", hosts, "")
    assert latest.kind
    assert (source.kind, source.text, source.other_backup) == ("", "", latest.text)
