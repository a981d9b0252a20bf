# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A restore ends the short leases of every source, in one copy that all members restore.

``tests/integration/backups/test_restored_leases.py`` ends leases with real servers.
"""

from __future__ import annotations

import dataclasses
import os
import shutil
import tempfile
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore import (
    find_binaries,
    leases,
    left_behind_members,
    provide,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.prepare import prepare_data
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.provide import provide_snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.request import RestoreRequest
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.staging import staged_snapshot_path
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._client.name_lookup import Lookup
from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import REPLACEMENT, Position, parse_branches
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.left_behind_members import Succession
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import Restore
from ansible_collections.quorum.etcd.plugins.module_utils._core.restore_space import count_replay_bytes
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.restore_note import read_restore_note
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_etcd import (
    RESTORED_CLUSTER_ID,
    FakeEtcd,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_store import (
    FakeStore,
    grant,
    put,
    revoke,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_system import FakeDisk
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import (
    ArchivedMember,
    write_data_dir,
)
from ansible_collections.quorum.etcd.tests.unit.support.plain_restic import ENVIRONMENT, PlainRestic
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

RUN = mock.Mock(return_value=(0, "", ""))
SHORT_LEASE, LONG_LEASE = 7, 8
ALL_KEYS, STAYING_KEYS = {"leader", "member", "event", "config"}, {"event", "config"}
BACKUP_REVISION = 5


@pytest.fixture
def reader(tmp_path: Path, etcd: FakeEtcd, archived: ArchivedMember, monkeypatch: pytest.MonkeyPatch) -> RestoreRequest:
    """Return the request for the host that has a snapshot with ``ALL_KEYS``."""
    for operation in (
        grant(SHORT_LEASE, 900),
        grant(LONG_LEASE, 901),
        put("leader", lease=SHORT_LEASE),
        put("member", lease=SHORT_LEASE),
        put("event", lease=LONG_LEASE),
        put("config"),
    ):
        archived.append(110, operation)
    etcd.store = archived.store
    monkeypatch.setattr(find_binaries, "_service_ids", lambda _request: None)
    monkeypatch.setattr(left_behind_members, "look_up", lambda _name: Lookup(("192.0.2.1",)))
    return RestoreRequest(
        Owner.current(),
        "etcd",
        config_dir=str(tmp_path),
        data_dir=str(tmp_path / "reader/etcd"),
        release=etcd.directory,
        cluster="etcd",
        snapshot=archived.save_snapshot(115).path,
        keep=True,
        end_leases=True,
        name="new",
        peer_urls=("http://192.0.2.9:2380",),
        initial_cluster="new=http://192.0.2.9:2380",
        token="restored",
    )


def provide_for_other_host(request: RestoreRequest) -> tuple[dict[str, t.Any], RestoreRequest]:
    """Provide the snapshot, and return the result with the request for a host that receives the copy."""
    copies = tempfile.mkdtemp(dir=request.config_dir)
    result = provide_snapshot(dataclasses.replace(request, copy_to=copies), RUN)
    snapshot, history = (os.path.join(copies, name) for name in result["copied"])
    data_dir = os.path.join(request.config_dir, "other/etcd")
    return result, dataclasses.replace(
        request, data_dir=data_dir, keep=False, snapshot=snapshot, former_ids_file=history
    )


def read_prepared_database(request: RestoreRequest) -> FakeStore:
    prepare_data(request, RUN)
    return FakeStore(datadir.staged_directories(request.places).database)


def names_next_to_data(request: RestoreRequest) -> list[str]:
    return [path.name for path in Path(request.data_dir).parent.glob("*")]


@pytest.fixture
def sources(
    reader: RestoreRequest, archived: ArchivedMember, restic: PlainRestic, tmp_path: Path
) -> dict[str, RestoreRequest]:
    """Return a request for each kind of source. All sources have ``ALL_KEYS``."""
    archived.archive(120)
    archived.upload_snapshot(116)
    write_data_dir(tmp_path / "survived", archived.store, [])
    shutil.rmtree(tmp_path / "survived/member/wal")
    planned = Restore(REPLACEMENT, cluster_id=RESTORED_CLUSTER_ID, time=500)
    options: dict[str, dict[str, t.Any]] = {
        "file": {},
        "convert": {},
        "moment": {"backups": str(archived.backups), "moment": 120},
        "restic": {"restic": ENVIRONMENT, "planned": planned},
        "data": {"backups": str(tmp_path / "survived"), "allow_data_loss": True},
    }
    return {source: dataclasses.replace(reader, source=source, **values) for source, values in options.items()}


@pytest.mark.parametrize("source", ["file", "convert", "moment", "restic", "data"])
def test_all_hosts_get_the_same_data_without_the_short_leases(sources: dict[str, RestoreRequest], source: str) -> None:
    request = sources[source]
    backup = Path(request.snapshot).read_bytes()
    result, other = provide_for_other_host(request)
    own, received = read_prepared_database(request), read_prepared_database(other)
    assert result["ended"] == {"leases": 1, "keys": 2}
    assert own.buckets == received.buckets
    assert (set(own.keys), list(own.buckets[b"lease"])) == (STAYING_KEYS, [LONG_LEASE.to_bytes(8, "big")])
    assert Path(request.snapshot).read_bytes() == backup


@pytest.mark.parametrize("source", ["file", "moment"])
def test_the_leases_stay_on_request(sources: dict[str, RestoreRequest], source: str) -> None:
    request = dataclasses.replace(sources[source], end_leases=False)
    assert "ended" not in provide_snapshot(request, RUN)
    assert set(read_prepared_database(request).keys) == ALL_KEYS


def test_without_short_leases_no_server_starts_and_no_copy_is_kept(
    reader: RestoreRequest, archived: ArchivedMember, etcd: FakeEtcd
) -> None:
    archived.append(120, revoke(SHORT_LEASE))
    request = dataclasses.replace(reader, snapshot=archived.save_snapshot(125).path)
    result, other = provide_for_other_host(request)
    assert (etcd.servers, etcd.restore_options, names_next_to_data(request), result.get("ended")) == ([], [], [], None)
    assert set(read_prepared_database(request).keys) == set(read_prepared_database(other).keys) == STAYING_KEYS


@pytest.mark.parametrize("source", ["file", "restic"])
def test_all_hosts_record_the_members_of_the_backup(sources: dict[str, RestoreRequest], source: str) -> None:
    succession = Succession(reads_snapshot=True, relation=REPLACEMENT)
    request = dataclasses.replace(sources[source], succession=succession)
    _result, other = provide_for_other_host(request)
    for each in (request, other):
        assert [member["name"] for member in prepare_data(each, RUN)["lost_members"]] == ["n1"]


def test_the_history_has_the_revision_of_the_backup(sources: dict[str, RestoreRequest]) -> None:
    result, other = provide_for_other_host(sources["restic"])
    assert read_prepared_database(other).revision > result["snapshot"]["revision"] == BACKUP_REVISION
    (branch,) = parse_branches(read_restore_note(datadir.staging_path(other.data_dir)).branches)
    assert branch.origin == Position("c1", BACKUP_REVISION)


def test_a_host_that_has_lost_its_copy_does_not_restore_the_leases(reader: RestoreRequest) -> None:
    os.unlink(provide_snapshot(reader, RUN)["kept"])
    with pytest.raises(SnapshotError):
        prepare_data(reader, RUN)
    assert names_next_to_data(reader) == []


def test_the_files_of_a_killed_run_are_not_restored(reader: RestoreRequest, archived: ArchivedMember) -> None:
    provide_snapshot(reader, RUN)
    Path(datadir.staging_path(reader.data_dir), "work").mkdir(parents=True)
    archived.append(120, revoke(SHORT_LEASE))
    archived.append(120, put("later"))
    request = dataclasses.replace(reader, snapshot=archived.save_snapshot(125).path)
    provide_snapshot(request, RUN)
    assert set(read_prepared_database(request).keys) == {*STAYING_KEYS, "later"}


def test_check_mode_ends_the_leases_and_leaves_nothing(reader: RestoreRequest) -> None:
    request = dataclasses.replace(reader, check_mode=True, rehearse=True)
    assert provide_snapshot(request, RUN)["ended"]["keys"] == 2
    assert prepare_data(request, RUN)["revision"] == BACKUP_REVISION + 1
    assert names_next_to_data(request) == []


def test_leases_that_etcd_does_not_end_stop_the_restore(
    reader: RestoreRequest, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(leases, "apply_revocations", mock.Mock())
    tried(
        lambda: provide_snapshot(reader, RUN),
        lambda: provide_snapshot(dataclasses.replace(reader, end_leases=False), RUN),
        mentions=["-e etcd_restore_leases=keep"],
    )
    assert not os.path.exists(staged_snapshot_path(reader.data_dir))


@pytest.mark.parametrize("damage", ["missing", "truncated", "changed"])
def test_a_damaged_snapshot_gets_no_new_checksum(reader: RestoreRequest, damage: str) -> None:
    path = Path(reader.snapshot)
    content = path.read_bytes()
    path.write_bytes(content[:5000] if damage == "truncated" else content.replace(b"config", b"CONFIG"))
    if damage == "missing":
        path.unlink()
    with pytest.raises(SnapshotError):
        provide_snapshot(reader, RUN)
    assert names_next_to_data(reader) == []


def test_ending_the_leases_needs_the_space_of_a_replay(reader: RestoreRequest, disk: FakeDisk) -> None:
    disk.free = count_replay_bytes(0)
    with pytest.raises(Refused):
        provide_snapshot(reader, RUN)
    assert names_next_to_data(reader) == []
    disk.free = count_replay_bytes(os.path.getsize(reader.snapshot))
    assert provide_snapshot(reader, RUN)["kept"]


@pytest.mark.parametrize("source", ["convert", "restic"])
def test_uploads_and_downloads_make_room_for_the_copy(
    sources: dict[str, RestoreRequest], monkeypatch: pytest.MonkeyPatch, source: str
) -> None:
    request = dataclasses.replace(sources[source], discard=True)
    present: list[str] = []

    def list_files(_programs: object, snapshot: str, *_arguments: object) -> None:
        present.extend(name for name in os.listdir(os.path.dirname(snapshot)) if not name.endswith(".ids"))

    monkeypatch.setattr(provide, "end_leases", list_files)
    provide_snapshot(request, RUN)
    assert (present, os.path.exists(request.snapshot)) == (["restore.db"], source == "restic")
