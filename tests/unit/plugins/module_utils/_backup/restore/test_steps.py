# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The steps of a restore on one host: provide a snapshot, prepare the new data, and move the data into place."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import os
import re
import shutil
import tempfile
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore import (
    find_binaries,
    left_behind_members,
    staging,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.base_snapshot import publish_base_snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.place import place_data
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.prepare import prepare_data
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.provide import provide_snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.provided_files import (
    ProvidedHistory,
    read_history,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.request import RestoreRequest
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.sources import later_backup_text
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.staging import staged_snapshot_path
from ansible_collections.quorum.etcd.plugins.module_utils._backup.schedule import Schedule
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    RESTORED_FROM,
    Snapshot,
    SnapshotError,
    is_intact,
    list_local_snapshots,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.own_backups import Compared
from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import (
    REPLACEMENT,
    Branch,
    Position,
    parse_branches,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.left_behind_members import Succession
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import Restore, WantedCluster
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import FenceRecord, ServerAtLeftBehindAddress
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.restore_note import read_restore_note
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner, ensure_parent_directory
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_etcd import (
    RESTORED_CLUSTER_ID,
    FakeEtcd,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_store import FakeStore
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_system import FakeDisk
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import (
    ArchivedMember,
    write_data_dir,
)
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock
from ansible_collections.quorum.etcd.tests.unit.support.packed_backups import WAL_FILE, tar_of
from ansible_collections.quorum.etcd.tests.unit.support.plain_restic import ENVIRONMENT, PlainRestic
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

RUN = mock.Mock(return_value=(0, "", ""))
BRANCH = str(Branch(RESTORED_CLUSTER_ID, "c1", REPLACEMENT, 500))


@pytest.fixture
def asked(tmp_path: Path, etcd: FakeEtcd, archived: ArchivedMember, monkeypatch: pytest.MonkeyPatch) -> RestoreRequest:
    """Return a request to restore a snapshot with the key 110, for a member whose data has the file ``former``."""
    archived.put_times(110)
    etcd.store = archived.store
    (tmp_path / "lib/etcd/member").mkdir(parents=True)
    (tmp_path / "lib/etcd/member/former").touch()
    monkeypatch.setattr(find_binaries, "_service_ids", lambda _request: None)
    return RestoreRequest(
        Owner.current(),
        "etcd",
        config_dir=str(tmp_path),
        data_dir=str(tmp_path / "lib/etcd"),
        release=etcd.directory,
        cluster="etcd",
        snapshot=archived.save_snapshot(115).path,
        name="n1",
        peer_urls=("http://n1:2380",),
        initial_cluster="n1=http://n1:2380",
        token="restored",
    )


def place(request: RestoreRequest) -> list[str]:
    actions: list[str] = place_data(request, find_running_peers=list, stop_server=lambda: ["stop"])["actions"]
    return actions


def restored_keys(request: RestoreRequest) -> list[str]:
    return list(FakeStore(Path(request.data_dir, "member/snap/db")).keys)


def names_next_to_data(request: RestoreRequest) -> list[str]:
    return sorted(os.listdir(os.path.dirname(request.data_dir)))


def schedule_backups(request: RestoreRequest, directory: Path) -> None:
    directory.mkdir(mode=0o700, exist_ok=True)
    Path(request.config_dir, "backup.json").write_text(json.dumps({"cluster": "etcd", "directory": str(directory)}))


def test_prepared_data_replaces_the_former_data_which_is_moved_aside(
    asked: RestoreRequest, etcd: FakeEtcd, clock: FakeClock
) -> None:
    prepare_data(dataclasses.replace(asked, bump=1000, former_ids=("c1",), branches=(BRANCH,)), RUN)
    assert os.listdir(Path(asked.data_dir, "member")) == ["former"]
    assert {"--name=n1", "--initial-cluster-token=restored", "--bump-revision=1000"} <= set(etcd.restore_options[0])

    clock.sleep(60)
    stop, restore = place(asked)
    (aside,) = Path(asked.data_dir).parent.glob("etcd.aside-*")
    assert (stop, str(aside) in restore, os.listdir(aside / "member")) == ("stop", True, ["former"])
    assert (restored_keys(asked), sorted(os.listdir(asked.data_dir))) == (["110"], ["member", "restored"])
    note = read_restore_note(asked.data_dir)
    assert (note.former_ids, parse_branches(note.branches)[0].time, note.needs_run) == (("c1",), clock.now, True)


def test_a_separate_wal_directory_is_restored_and_synced(
    asked: RestoreRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    synced: list[str] = []
    monkeypatch.setattr(staging, "sync", lambda path: synced.append(os.path.basename(os.path.realpath(path))))
    request = dataclasses.replace(asked, wal_dir=str(tmp_path / "fast/wal"))
    prepare_data(request, RUN)
    assert synced == [WAL_FILE, "wal.aside-restored"]
    place(request)
    assert (os.listdir(request.wal_dir), os.listdir(Path(request.data_dir, "member"))) == ([WAL_FILE], ["snap"])


@pytest.mark.parametrize("is_link", [False, True], ids=["directory", "linked data directory"])
@pytest.mark.parametrize("name", ["wal", "member/log", "member/wal"])
def test_a_wal_inside_the_data_directory_is_restored_at_its_place(
    asked: RestoreRequest, tmp_path: Path, name: str, is_link: bool
) -> None:
    data = tmp_path / "link" if is_link else Path(asked.data_dir)
    (tmp_path / "link").symlink_to(asked.data_dir)
    (data / name).mkdir()
    (data / name / "former.wal").touch()
    request = dataclasses.replace(asked, data_dir=str(data), wal_dir=str(data / name))
    schedule_backups(request, tmp_path / "scheduled")
    prepare_data(request, RUN)
    place(request)
    assert (os.listdir(request.wal_dir), restored_keys(request)) == ([WAL_FILE], ["110"])
    assert len(list((tmp_path / "lib").glob(f"**/*.aside-*/{name}/former.wal"))) == 1


def test_a_wal_that_cannot_move_with_the_data_is_refused_before_the_server_stops(asked: RestoreRequest) -> None:
    tried(
        lambda: prepare_data(dataclasses.replace(asked, wal_dir=f"{asked.data_dir}/disk/wal"), RUN),
        lambda: prepare_data(dataclasses.replace(asked, wal_dir=f"{asked.data_dir}-wal/etcd/wal"), RUN),
        mentions=["wal-dir", f"{asked.data_dir}-wal/etcd/wal"],
    )


def test_a_restore_creates_the_parent_of_the_wal_for_the_user_of_the_server(
    asked: RestoreRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Otherwise, the member could not be replaced later, because etcd creates a new WAL in that parent."""
    create = mock.Mock(wraps=ensure_parent_directory)
    monkeypatch.setattr(staging, "ensure_parent_directory", create)
    prepare_data(dataclasses.replace(asked, wal_dir=str(tmp_path / "disk/etcd/wal")), RUN)
    create.assert_called_once_with(str(tmp_path / "disk/etcd/wal.aside-restored"), asked.owner)


def test_a_placement_that_was_killed_after_the_wal_is_completed(asked: RestoreRequest, tmp_path: Path) -> None:
    request = dataclasses.replace(asked, wal_dir=str(tmp_path / "wal"))
    prepare_data(request, RUN)
    datadir.move_staged_data_into_place(request.wal_dir)
    place(request)
    assert (os.listdir(request.wal_dir), restored_keys(request)) == ([WAL_FILE], ["110"])


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can change the owner of files")
def test_prepared_data_belongs_to_the_service_user(asked: RestoreRequest) -> None:
    prepare_data(dataclasses.replace(asked, owner=Owner.named("nobody")), RUN)
    staged = Path(datadir.staging_path(asked.data_dir))
    assert {path.owner() for path in (staged, *staged.rglob("*"))} == {"nobody"}


@pytest.mark.parametrize("check_mode", [False, True])
def test_a_missing_service_user_is_created_except_in_check_mode(asked: RestoreRequest, check_mode: bool) -> None:
    owner = mock.Mock(is_missing=lambda: True)
    prepare_data(dataclasses.replace(asked, owner=owner, size=1, check_mode=check_mode), RUN)
    assert owner.create.called != check_mode


def test_what_a_killed_run_has_left_is_replaced(asked: RestoreRequest) -> None:
    Path(datadir.staging_path(asked.data_dir), "member/stale").mkdir(parents=True)
    prepare_data(asked, RUN)
    assert not Path(datadir.staging_path(asked.data_dir), "member/stale").exists()


def test_check_mode_tests_the_restore_and_leaves_nothing(asked: RestoreRequest, tmp_path: Path) -> None:
    schedule_backups(asked, tmp_path / "scheduled")
    request = dataclasses.replace(asked, check_mode=True, rehearse=True)
    assert prepare_data(request, RUN)["revision"] == 2
    assert "stop" not in place(request)
    assert (names_next_to_data(asked), os.listdir(tmp_path / "scheduled")) == (["etcd"], [])


@pytest.mark.parametrize(
    "missing", [{"keep": True, "snapshot": ""}, {"release": "/nowhere"}], ids=["snapshot", "binaries"]
)
def test_check_mode_ends_early_without_what_a_real_run_provides(
    asked: RestoreRequest, etcd: FakeEtcd, missing: dict[str, t.Any]
) -> None:
    assert prepare_data(dataclasses.replace(asked, check_mode=True, **missing), RUN)["changed"]
    assert etcd.restore_options == []


def test_a_kept_snapshot_that_is_missing_fails_a_real_run(asked: RestoreRequest) -> None:
    with pytest.raises(FileNotFoundError):
        prepare_data(dataclasses.replace(asked, keep=True, snapshot=""), RUN)


def test_a_missing_snapshot_file_also_fails_check_mode(asked: RestoreRequest) -> None:
    with pytest.raises(FileNotFoundError):
        prepare_data(dataclasses.replace(asked, check_mode=True, snapshot="/nowhere"), RUN)


@pytest.mark.parametrize(
    ("options", "free_mib", "error"),
    [
        pytest.param({"quota": 4096}, 1000, Refused, id="above the quota"),
        pytest.param({}, 100, Refused, id="no space"),
        pytest.param({"rehearse": True}, 100, Refused, id="no space for a test restore"),
        pytest.param({"size": 1 << 30}, 1000, Refused, id="no space for the announced size"),
        pytest.param({"token": ""}, 1000, InvalidInput, id="no token"),
        pytest.param({"snapshot": __file__}, 1000, SnapshotError, id="damaged"),
    ],
)
def test_a_failed_preparation_leaves_only_the_current_data(
    asked: RestoreRequest, disk: FakeDisk, options: dict[str, t.Any], free_mib: int, error: type[Exception]
) -> None:
    disk.free = free_mib << 20
    Path(staged_snapshot_path(asked.data_dir)).touch()  # from a killed run
    with pytest.raises(error):
        prepare_data(dataclasses.replace(asked, **options), RUN)
    assert names_next_to_data(asked) == ["etcd"]


def test_space_is_checked_on_a_host_without_a_data_directory(asked: RestoreRequest, tmp_path: Path) -> None:
    prepare_data(dataclasses.replace(asked, data_dir=str(tmp_path / "new/etcd"), size=1), RUN)
    assert os.listdir(tmp_path / "new") == []


@pytest.mark.parametrize("has_wal_dir", [False, True])
def test_restored_data_becomes_the_base_snapshot_once_it_is_published(
    asked: RestoreRequest, tmp_path: Path, has_wal_dir: bool
) -> None:
    backups = tmp_path / "scheduled"
    schedule_backups(asked, backups)
    request = dataclasses.replace(asked, former_ids=("c1",), wal_dir=str(tmp_path / "wal") if has_wal_dir else "")
    for _run in range(2):  # the first run is killed
        prepare_data(request, RUN)
    place(request)
    assert list_local_snapshots(str(backups)) == ()

    Path(request.config_dir, "etcd.env").write_text("ETCD_AUTO_COMPACTION_RETENTION=8h\n")
    publish_base_snapshot(request.config_dir, request.data_dir)
    (base,) = list_local_snapshots(str(backups))
    assert base.compaction == {"auto-compaction-retention": "8h"}
    assert (base.ids, base.revision, base.problem) == ((RESTORED_CLUSTER_ID, "c1"), 2, RESTORED_FROM)
    assert is_intact(base.path)
    assert len(os.listdir(backups)) == 2


@pytest.mark.parametrize("obstacle", ["others can write", "no space"])
def test_a_restore_continues_without_a_base_snapshot(
    asked: RestoreRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, obstacle: str
) -> None:
    backups = tmp_path / "scheduled"
    schedule_backups(asked, backups)
    if obstacle == "no space":
        monkeypatch.setattr(shutil, "disk_usage", lambda path: FakeDisk(0) if "scheduled" in path else FakeDisk())
    else:
        backups.chmod(0o777)
    prepare_data(asked, RUN)
    place(asked)
    publish_base_snapshot(asked.config_dir, asked.data_dir)
    assert (restored_keys(asked), os.listdir(backups)) == (["110"], [])


@pytest.mark.parametrize(("peers_stop_after", "stopped_after"), [(2, 2), (60, 10)])
def test_the_server_stops_after_its_peers_or_after_a_timeout(
    asked: RestoreRequest, clock: FakeClock, peers_stop_after: float, stopped_after: float
) -> None:
    prepare_data(asked, RUN)
    began = clock.now
    place_data(
        asked, find_running_peers=lambda: ["n2"] if clock.now < began + peers_stop_after else [], stop_server=list
    )
    assert clock.now - began == pytest.approx(stopped_after, abs=0.2)


@pytest.fixture
def from_repository(asked: RestoreRequest, archived: ArchivedMember, restic: PlainRestic) -> RestoreRequest:
    """Return a request to replace the cluster c1 with its snapshot in a repository."""
    archived.upload_snapshot(116)
    planned = Restore(REPLACEMENT, cluster_id=RESTORED_CLUSTER_ID, time=500)
    return dataclasses.replace(asked, source="restic", snapshot="", restic=ENVIRONMENT, planned=planned)


@pytest.mark.parametrize("check_mode", [False, True])
def test_a_snapshot_that_is_kept_on_the_host_is_prepared_with_its_history(
    from_repository: RestoreRequest, etcd: FakeEtcd, tmp_path: Path, check_mode: bool
) -> None:
    request = dataclasses.replace(from_repository, keep=True, data_dir=str(tmp_path / "new/etcd"))
    assert "c1" in provide_snapshot(request, RUN)["progress"]
    prepare_data(dataclasses.replace(request, check_mode=check_mode, source="file"), RUN)
    assert len(etcd.restore_options) == 1
    assert names_next_to_data(request) == ([] if check_mode else ["etcd.aside-restored"])
    assert read_restore_note(datadir.staging_path(request.data_dir)).former_ids == (() if check_mode else ("c1",))


def test_a_snapshot_and_its_history_are_copied_for_the_controller(
    from_repository: RestoreRequest, tmp_path: Path
) -> None:
    copies = Path(tempfile.mkdtemp(dir=tmp_path))
    result = provide_snapshot(dataclasses.replace(from_repository, copy_to=str(copies)), RUN)
    assert result["copied"] == sorted(os.listdir(copies)) == ["restore.db", "restore.db.ids"]
    history = read_history(str(copies / "restore.db.ids"))
    (branch,) = parse_branches(history.branches)
    assert (history.former_ids, branch.origin) == (("c1",), Position("c1", 2))
    assert names_next_to_data(from_repository) == ["etcd"]


def test_an_empty_history_file_has_no_history(tmp_path: Path) -> None:
    (tmp_path / "ids").touch()
    assert read_history(str(tmp_path / "ids")) == ProvidedHistory()


def test_a_snapshot_file_is_copied_as_it_is(asked: RestoreRequest, tmp_path: Path) -> None:
    copies = Path(tempfile.mkdtemp(dir=tmp_path))
    assert provide_snapshot(dataclasses.replace(asked, copy_to=str(copies)), RUN)["copied"] == ["restore.db"]
    assert (copies / "restore.db").read_bytes() == Path(asked.snapshot).read_bytes()


def test_a_backup_in_another_format_is_converted(asked: RestoreRequest, tmp_path: Path) -> None:
    (tmp_path / "backup.tar").write_bytes(tar_of({"monday.db": Path(asked.snapshot).read_bytes()}))
    request = dataclasses.replace(asked, source="convert", snapshot=str(tmp_path / "backup.tar"), keep=True)
    result = provide_snapshot(request, RUN)
    assert "monday.db" in result["progress"]
    assert list(FakeStore(result["kept"]).keys) == ["110"]


@pytest.mark.parametrize(
    ("options", "is_allowed"), [({}, False), ({"allow_data_loss": True}, True), ({"check_mode": True}, True)], ids=str
)
@pytest.mark.parametrize("directory_option", ["data_dir", "backups"])
def test_data_without_its_wal_is_only_used_with_consent_or_in_check_mode(
    asked: RestoreRequest,
    archived: ArchivedMember,
    tmp_path: Path,
    directory_option: str,
    options: dict[str, t.Any],
    is_allowed: bool,
) -> None:
    write_data_dir(tmp_path / "survived", archived.store, [])
    shutil.rmtree(tmp_path / "survived/member/wal")
    options = {**options, directory_option: str(tmp_path / "survived")}
    with contextlib.nullcontext() if is_allowed else pytest.raises(Refused):
        result = provide_snapshot(dataclasses.replace(asked, source="data", **options), RUN)
        assert "/survived/member/wal" in result["progress"]


@pytest.mark.parametrize(("moment", "is_flushed"), [(None, True), (200.5, True), (200, False)])
def test_the_archiver_is_flushed_if_the_wanted_time_is_not_archived_yet(
    asked: RestoreRequest,
    archived: ArchivedMember,
    monkeypatch: pytest.MonkeyPatch,
    moment: float | None,
    is_flushed: bool,
) -> None:
    flush = mock.Mock()
    monkeypatch.setattr(Schedule, "flush_wal_archive", flush)
    archived.archive(200)
    provide_snapshot(dataclasses.replace(asked, source="moment", backups=str(archived.backups), moment=moment), RUN)
    assert flush.called == is_flushed


def test_a_point_in_time_is_verified_with_the_login_of_the_request(
    asked: RestoreRequest, archived: ArchivedMember, etcd: FakeEtcd
) -> None:
    archived.archive(200)
    request = dataclasses.replace(asked, source="moment", backups=str(archived.backups), user="root", password="sesame")
    assert provide_snapshot(request, RUN)["snapshot"]["proven"]
    assert etcd.connections[-1] == {"ETCDCTL_USER": "root", "ETCDCTL_PASSWORD": "sesame"}


@pytest.mark.parametrize(
    ("now", "other_timeline_ends", "remedy"),
    [(260, 150, ""), (260, 200, ""), (261, 150, "journalctl"), (1060, 1000, "00:03:20Z.*00:16:40Z")],
    ids=["a minute old", "both are a minute old", "older", "another timeline is being archived"],
)
def test_the_complete_archive_is_only_restored_if_it_is_current(
    asked: RestoreRequest,
    archived: ArchivedMember,
    clock: FakeClock,
    now: float,
    other_timeline_ends: float,
    remedy: str,
) -> None:
    clock.now = now
    archived.archive(200)
    ArchivedMember(archived.backups, "2f").archive(other_timeline_ends)
    request = dataclasses.replace(asked, source="moment", backups=str(archived.backups), complete=True)
    with pytest.raises(Refused, match=remedy) if remedy else contextlib.nullcontext():
        assert provide_snapshot(request, RUN)["snapshot"]["time"] == 200


@pytest.mark.parametrize("moment", [None, 200])
def test_a_restore_from_a_repository_names_the_backups_that_it_has_not_chosen(
    from_repository: RestoreRequest, archived: ArchivedMember, tmp_path: Path, moment: float | None
) -> None:
    archived.archive(110)
    archived.archive(200)
    archived.upload_archive()
    ArchivedMember(tmp_path / "reset").upload_snapshot(5000)
    ArchivedMember(tmp_path / "namesake", cluster_id="e7").upload_snapshot(300)
    request = dataclasses.replace(from_repository, identity=WantedCluster(("c1",)), moment=moment)
    assert "@ID" not in provide_snapshot(request, RUN)["progress"], "the user has already chosen"
    request = dataclasses.replace(request, identity=WantedCluster(("c1",), members=("n1",)))
    text = provide_snapshot(request, RUN)["progress"]
    assert re.search(f"e7.*-e etcd_restore=restic@{'TIME@' if moment else ''}ID", text)
    assert ("restic restore" in text) == (moment is None)


@pytest.mark.parametrize(
    ("moment", "revision", "is_named"), [(161, 6, True), (160, 6, False), (161, 7, False), (161, 0, False)]
)
def test_a_backup_is_only_named_if_it_is_clearly_later_and_has_a_lower_revision(
    moment: float, revision: int, is_named: bool
) -> None:
    restored = Snapshot("", "etcd", "c1", "n1", "3.6.16", 7, 100, 0)
    assert bool(later_backup_text(restored, [Compared(moment, revision, "1c0ffee")])) == is_named


def test_an_empty_host_refuses_to_replace_members_that_serve(
    asked: RestoreRequest, monkeypatch: pytest.MonkeyPatch
) -> None:
    members = {"a2": {"name": "etcd2", "peerURLs": ["https://192.0.2.2:2380"]}}
    monkeypatch.setattr(left_behind_members, "read_database_members", lambda _path: members)

    def prepare(cluster_id: str = "c1", *, has_quorum: bool = True, asks_members: bool = True) -> object:
        def ask_members(record: FenceRecord, _settings: object) -> list[ServerAtLeftBehindAddress]:
            assert list(record.members) == ["etcd2"]
            return (
                [ServerAtLeftBehindAddress("192.0.2.2:2380", cluster_id, has_quorum=has_quorum)] if cluster_id else []
            )

        succession = Succession(reads_snapshot=True, asks_members=asks_members)
        return prepare_data(dataclasses.replace(asked, former_ids=("c1",), succession=succession), RUN, ask_members)

    tried(prepare, lambda: prepare(asks_members=False), mentions=["etcd_restore_as=copy", "etcd_allow_data_loss=true"])
    assert prepare(""), "the member is silent"
    assert prepare(has_quorum=False)
    assert prepare("7000000000000000"), "an unrelated cluster has the address"
