# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A query for the history reads the local backups first, and downloads from the repository what they lack."""

from __future__ import annotations

import errno
import re
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.history import query
from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.query import (
    HistoryRequest,
    build_filter,
    find_binaries,
    find_cluster_ids,
    open_repository,
    other_cluster_warnings,
    read_history,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.requests import KINDS
from ansible_collections.quorum.etcd.plugins.module_utils._backup.schedule import Schedule
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import REPLACEMENT, Branch
from ansible_collections.quorum.etcd.plugins.module_utils._core.duration import utc_text
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, Refused
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_etcd import FakeEtcd
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_system import write_script
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import (
    ArchivedMember,
    wal_header,
    write_data_dir,
)
from ansible_collections.quorum.etcd.tests.unit.support.plain_restic import ENVIRONMENT, PlainRestic

Ask = t.Callable[..., t.Dict[str, t.Any]]


@pytest.fixture
def ask(etcd: FakeEtcd, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Ask:
    """Return a function that reads the history of the cluster c1, by default in the backups of ``archived``."""
    monkeypatch.setattr(query, "require_responsive", lambda _paths: None)

    def read(since: float, until: float, **options: t.Any) -> dict[str, t.Any]:
        defaults = {
            "path": str(tmp_path / "backups"),
            "cluster": "etcd",
            "cluster_id": "c1",
            "programs": etcd.directory,
        }
        request = HistoryRequest(since=utc_text(since), until=utc_text(until), **{**defaults, **options})
        return read_history(request, mock.Mock())

    return read


def times(result: t.Mapping[str, t.Any]) -> list[float]:
    return [change["time"] for change in result["changes"]]


def test_by_default_the_last_hour_is_read_for_all_changes_but_compactions() -> None:
    wanted = build_filter(HistoryRequest(), 10_000)
    assert (wanted.since, wanted.until, wanted.prefixes) == (6400, 10_000, (b"",))
    assert set(KINDS) - set(wanted.kinds) == {"compactions"}


def test_a_cluster_id_without_backups_is_named_with_the_ids_that_have_backups(
    ask: Ask, archived: ArchivedMember
) -> None:
    archived.put_times(110)
    archived.archive(200)
    assert ask(101, 200)["warnings"] == []
    (warning,) = ask(101, 200, cluster_id="c9")["warnings"]
    assert re.findall(r"\bc\d\b", warning) == ["c9", "c1"]


def test_named_keys_select_only_changes_of_keys_unless_kinds_are_named() -> None:
    wanted = build_filter(HistoryRequest(keys=("/a",), since="2m", limit=1), 10_000)
    assert (wanted.since, wanted.prefixes, wanted.kinds) == (9880, (b"/a",), ("keys",))
    assert build_filter(HistoryRequest(keys=("/a",), kinds=("users",)), 10_000).kinds == ("users",)


@pytest.mark.parametrize("options", [{"since": "soon"}, {"since": "1h", "until": "1h"}, {"limit": 0}], ids=str)
def test_an_invalid_filter_is_rejected(options: dict[str, t.Any]) -> None:
    with pytest.raises(InvalidInput):
        build_filter(HistoryRequest(**options), 10_000)


def test_binaries_come_from_the_option_or_else_the_instance_or_else_path(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    named, instance, in_path = (
        str(write_script(tmp_path / name / "etcd", "").parent) for name in ("named", "release", "bin")
    )
    monkeypatch.setenv("PATH", in_path)
    monkeypatch.chdir(tmp_path)
    assert find_binaries(HistoryRequest(config_dir=str(tmp_path), programs=named)).directory == named
    assert find_binaries(HistoryRequest(config_dir=str(tmp_path))).directory == instance
    assert find_binaries(HistoryRequest(config_dir=str(tmp_path / "missing"))).directory == in_path
    assert find_binaries(HistoryRequest()).directory == in_path


@pytest.mark.parametrize("programs", ["", "/nowhere"])
def test_a_query_without_binaries_is_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, programs: str) -> None:
    monkeypatch.setenv("PATH", "/nowhere")
    monkeypatch.chdir(write_script(tmp_path / "etcd", "").parent)
    with pytest.raises(Refused):
        find_binaries(HistoryRequest(programs=programs))


def test_the_cluster_id_comes_from_the_option_or_else_from_the_data(tmp_path: Path) -> None:
    write_data_dir(tmp_path / "data", None, wal_header("1f", "c7"))
    assert find_cluster_ids(HistoryRequest(config_dir=str(tmp_path))) == ()
    (tmp_path / "etcd.env").write_text(f"ETCD_DATA_DIR={tmp_path}/data\n")
    assert find_cluster_ids(HistoryRequest(config_dir=str(tmp_path))) == ("c7",)
    assert find_cluster_ids(HistoryRequest(config_dir=str(tmp_path), cluster_id="c2")) == ("c2",)


@pytest.mark.parametrize(
    ("options", "expected", "more"),
    [
        ({"limit": 3}, [110, 120, 130], False),
        ({"limit": 2}, [110, 120], True),
        ({"limit": 2, "order": "newest"}, [130, 120], True),
    ],
)
def test_changes_are_returned_in_the_requested_order_up_to_the_limit(
    ask: Ask, archived: ArchivedMember, options: dict[str, t.Any], expected: list[float], more: bool
) -> None:
    archived.put_times(110, 120, 130)
    archived.archive(200)
    result = ask(105, 300, **options)
    assert (times(result), result["more"], result["gaps"], result["warnings"]) == (expected, more, [(200, 300)], [])


def test_a_host_without_backups_has_one_gap(ask: Ask) -> None:
    result = ask(105, 300)
    assert (result["changes"], result["gaps"]) == ([], [(105, 300)])


def test_the_times_of_entries_are_looked_up_without_a_replay(
    ask: Ask, etcd: FakeEtcd, archived: ArchivedMember
) -> None:
    archived.put_times(110, 120)
    archived.archive(200)
    result = ask(105, 300, entries=("c1-3", "c1-9"))
    assert (result["times"], result["log"]["ids"], etcd.servers) == ([120, None], ["c1"], [])


@pytest.mark.parametrize(
    ("service", "config_dir", "flushes"), [("etcd", "/nowhere", 1), ("", "/nowhere", 0), ("etcd", "", 0)]
)
def test_the_archiver_of_an_instance_is_flushed_first(
    ask: Ask, monkeypatch: pytest.MonkeyPatch, service: str, config_dir: str, flushes: int
) -> None:
    flush = mock.Mock()
    monkeypatch.setattr(Schedule, "flush_wal_archive", flush)
    ask(105, 300, service=service, config_dir=config_dir)
    assert flush.call_count == flushes


@pytest.fixture
def remote(tmp_path: Path, restic: PlainRestic) -> ArchivedMember:
    """Return a member on another host, which has uploaded a snapshot at 115 and its archive until 300."""
    member = ArchivedMember(tmp_path / "remote", "2f")
    member.archive(110, raft_snapshot=True)
    member.upload_snapshot(115)
    member.put_times(150, 250)
    member.archive(300)
    member.upload_archive()
    return member


@pytest.mark.usefixtures("remote")
@pytest.mark.parametrize(("until", "expected", "downloads"), [(200, [150], 0), (300, [150, 250], 2)])
def test_backups_are_only_downloaded_to_fill_a_gap(
    ask: Ask, archived: ArchivedMember, restic: PlainRestic, until: float, expected: list[float], downloads: int
) -> None:
    archived.put_times(150)
    archived.archive(200)
    result = ask(120, until, restic=ENVIRONMENT)
    assert (times(result), result["gaps"], restic.calls.count("restore")) == (expected, [], downloads)


def test_a_query_from_before_the_first_stored_snapshot_begins_with_a_gap(
    ask: Ask, remote: ArchivedMember, restic: PlainRestic
) -> None:
    remote.upload_snapshot(290)
    result = ask(50, 300, restic=ENVIRONMENT)
    assert (times(result), result["gaps"], restic.calls.count("restore")) == ([150, 250], [(50, 115)], 2)


@pytest.mark.parametrize(("until", "expected", "snapshot_count"), [(280, [150, 250], 1), (500, [150, 250, 350], 2)])
def test_the_archive_of_a_later_member_is_read_with_a_later_snapshot(
    ask: Ask,
    remote: ArchivedMember,
    restic: PlainRestic,
    tmp_path: Path,
    until: float,
    expected: list[float],
    snapshot_count: int,
) -> None:
    later = ArchivedMember(tmp_path / "later", "3f")
    later.put_times(150, 250)
    later.archive(260, raft_snapshot=True)
    later.upload_snapshot(290)
    later.put_times(350)
    later.archive(400)
    later.upload_snapshot(390)
    later.upload_archive()
    result = ask(120, until, restic=ENVIRONMENT)
    assert (times(result), result["gaps"]) == (expected, [(400, until)] if until > 400 else [])
    assert sum(name.endswith(".db") for name in restic.restored) == snapshot_count


@pytest.mark.parametrize("since", [50, 120])
def test_the_stored_history_continues_after_a_restore(
    ask: Ask, remote: ArchivedMember, tmp_path: Path, since: float
) -> None:
    """The previous cluster goes on writing, as a lost data center can."""
    remote.put_times(380)
    remote.archive(390)
    remote.upload_archive()
    restored = ArchivedMember(tmp_path / "restored", "3f", "c2")
    restored.archive(300, raft_snapshot=True)
    restored.upload_snapshot(300, former_ids=("c1",), branches=(str(Branch("c2", "c1", REPLACEMENT, 300)),))
    restored.put_times(350)
    restored.archive(400)
    restored.upload_archive()
    for cluster_id in ("c2", ""):
        result = ask(since, 400, restic=ENVIRONMENT, cluster_id=cluster_id)
        assert (times(result), result["gaps"]) == ([150, 250, 350], [(since, 115)] if since < 115 else [])
    assert times(ask(since, 400, restic=ENVIRONMENT, cluster_id="c1")) == [150, 250, 380]


@pytest.mark.usefixtures("restic")
def test_an_unusable_repository_is_only_an_error_without_local_backups(ask: Ask, archived: ArchivedMember) -> None:
    with pytest.raises(SnapshotError):
        ask(105, 300, restic=ENVIRONMENT)
    archived.put_times(150)
    archived.archive(200)
    assert times(ask(105, 300, restic=ENVIRONMENT)) == [150]


@pytest.mark.usefixtures("remote")
@pytest.mark.parametrize(
    ("gap", "is_named"), [((10, 20), False), ((10, 21), True), ((21, 30), True), ((22, 30), False)]
)
def test_another_cluster_is_named_if_it_has_backups_from_a_gap(
    tmp_path: Path, gap: tuple[float, float], is_named: bool
) -> None:
    ArchivedMember(tmp_path / "lost", cluster_id="e7").upload_snapshot(21)
    repository = open_repository(HistoryRequest(cluster="etcd", restic=ENVIRONMENT), ("c1",))
    warnings = other_cluster_warnings(repository, [gap])
    assert [bool(re.search("e7.*-e etcd_history_cluster_id=ID", text)) for text in warnings] == [True] * is_named


def test_backups_that_only_root_can_read_do_not_count_as_missing(ask: Ask, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("os.geteuid", lambda: 1000)
    denied = PermissionError(errno.EACCES, "Permission denied")
    with mock.patch("os.listdir", side_effect=denied), pytest.raises(Refused, match="--become"):
        ask(1_700_000_000, 1_700_000_060, entries=())
