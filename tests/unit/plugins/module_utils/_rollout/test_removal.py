# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the removal of a server from its host."""

from __future__ import annotations

import contextlib
import dataclasses
import typing as t
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.unrequested import UnrequestedSnapshots
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import DataError, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedData
from ansible_collections.quorum.etcd.plugins.module_utils._core.moved_data import MovedData
from ansible_collections.quorum.etcd.plugins.module_utils._core.unrequested_snapshots import SnapshotOwner
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import Files
from ansible_collections.quorum.etcd.plugins.module_utils._instance.instance import Instance
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.plugins.module_utils._rollout import removal
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.context import UpdateResult
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.removal import RemovalRequest, remove_server
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._data_directory.data_files import begin, write
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    ME,
    Host,
    Unprivileged,
    request_for,
)
from ansible_collections.quorum.etcd.tests.unit.support.fake_service import no_command


class Privileged(Owner):
    unprivileged = False


class Installation:
    """A running server whose data directories are only recorded as moved aside or deleted."""

    def __init__(self, host: Host) -> None:
        self.host = host
        self.data_dir = str(host.root / "data")
        self.owner: Owner = Unprivileged("etcd", "etcd")
        self.data_fields: dict[str, t.Any] = {}
        self.dependents = mock.Mock()
        self.moved: list[str] = []
        self.deleted: list[str] = []
        self.configure(ETCD_DATA_DIR=self.data_dir)

    def configure(self, **settings: str) -> None:
        """Restart the server with other directories, without moving data."""
        self.host.files.write_environment({**request_for(self.host).environment, **settings})
        self.host.restart()
        self.host.calls.clear()

    def remove(self, *, check_mode: bool = False, **options: t.Any) -> UpdateResult:
        def observe_data(path: str, wal_path: str | None) -> ObservedData:
            return dataclasses.replace(self.host.data(path, wal_path), **self.data_fields)

        context = dataclasses.replace(
            self.host.context(Files(self.host.files.config_dir, dry=check_mode)),
            owner=self.owner,
            data=observe_data,
            move_aside=self.moved.append,
            dependents=self.dependents,
        )
        instance = Instance("etcd", "systemd", self.host.files.config_dir, self.data_dir, str(self.host.root / "opt"))
        return remove_server(context, instance, RemovalRequest(**options), no_command, check_mode=check_mode)


@pytest.fixture
def installation(formed: Host, monkeypatch: pytest.MonkeyPatch) -> Installation:
    installation = Installation(formed)
    monkeypatch.setattr(removal, "Schedule", lambda *_arguments: mock.Mock(remove=lambda **_options: ["unschedule"]))
    monkeypatch.setattr(datadir, "delete", lambda path, **_options: installation.deleted.append(path))
    return installation


@pytest.mark.parametrize("delete_data", [False, True])
def test_data_is_deleted_only_on_request(installation: Installation, delete_data: bool) -> None:
    result = installation.remove(delete_data=delete_data)
    assert (result.member_id, result.actions[0]) == (ME, "unschedule")
    assert (installation.host.process, installation.host.written) == (None, None)
    assert installation.deleted == ([installation.data_dir] if delete_data else [])
    assert installation.moved == ([] if delete_data else [installation.data_dir])


@pytest.mark.parametrize(
    ("planned", "found", "is_refused"),
    [
        ({"member_id": ME}, {}, False),
        ({"member_id": "dd"}, {}, True),
        ({"member_id": "dd"}, {"member_id": ""}, False),
        ({"last_index": 5}, {"last_index": 5}, False),
        ({"last_index": 5}, {"last_index": 6}, True),
        ({"last_index": 5}, {"last_index": None}, False),
        ({}, {"last_index": 6}, False),
        ({"unused": True}, {"unused": True}, False),
        ({"unused": True}, {"unused": False}, True),
        ({"unused": True}, {"state": "incomplete"}, False),
    ],
)
def test_data_that_has_changed_since_the_plan_is_not_removed(
    installation: Installation, planned: dict[str, t.Any], found: dict[str, t.Any], is_refused: bool
) -> None:
    installation.data_fields = found
    with pytest.raises(Refused) if is_refused else contextlib.nullcontext():
        installation.remove(**planned)
    assert installation.moved == ([] if is_refused else [installation.data_dir])
    assert (installation.host.process is not None) is is_refused


@pytest.mark.parametrize(
    ("data", "wal", "state", "removed"),
    [
        ("data/default", "", "initialised", ["data"]),
        ("data-2", "", "initialised", ["data-2"]),
        ("data", "wal", "initialised", ["data", "wal"]),
        ("data", "wal", "incomplete", ["data"]),
        ("data", "wal", "empty", []),
        ("data", "", "absent", []),
    ],
)
def test_only_the_directories_with_the_members_data_are_removed(
    installation: Installation, data: str, wal: str, state: str, removed: list[str]
) -> None:
    root = installation.host.root
    installation.configure(ETCD_DATA_DIR=str(root / data), ETCD_WAL_DIR=wal and str(root / wal))
    installation.host.data_state = state
    installation.remove(member_id=ME)
    assert installation.moved == [str(root / name) for name in removed]


@pytest.mark.parametrize(
    ("directory", "owner", "is_refused"),
    [
        pytest.param("opt", Privileged("someone-else", "etcd"), True, id="belongs to another user"),
        pytest.param("opt", Privileged(Owner.current().user, "etcd"), False, id="belongs to the service user"),
        pytest.param("opt", Unprivileged("someone-else", "etcd"), False, id="the run is not root"),
        pytest.param("data", Privileged("someone-else", "etcd"), False, id="named in the inventory"),
        pytest.param("missing", Privileged("someone-else", "etcd"), False, id="does not exist"),
    ],
)
def test_directory_that_only_the_server_names_must_belong_to_the_service_user(
    installation: Installation, directory: str, owner: Owner, is_refused: bool
) -> None:
    path = str(installation.host.root / directory)
    installation.configure(ETCD_DATA_DIR=path)
    installation.owner = owner
    with pytest.raises(Refused, match=path) if is_refused else contextlib.nullcontext():
        installation.remove()
    assert installation.moved == ([] if is_refused else [path])


def test_data_of_an_unmanaged_server_may_belong_to_any_user(installation: Installation) -> None:
    path = str(installation.host.root / "opt")
    installation.configure(ETCD_DATA_DIR=path)
    installation.host.files.clear()
    installation.owner = Privileged("someone-else", "etcd")
    installation.remove()
    assert installation.moved == [path]


@pytest.mark.parametrize(
    ("options", "forgets"), [({}, True), ({"check_mode": True}, False), ({"keep_certificates": True}, False)]
)
def test_dependent_units_are_forgotten_only_if_no_new_server_follows(
    installation: Installation, options: dict[str, bool], forgets: bool
) -> None:
    installation.remove(**options)
    assert installation.dependents.forget.called is forgets


def test_snapshots_go_after_the_server_has_stopped_and_before_its_data(installation: Installation) -> None:
    def fail_to_delete(**_options: bool) -> list[str]:
        assert installation.host.process is None
        raise DataError("The directory is read-only.")

    with pytest.raises(DataError):
        installation.remove(delete_data=True, snapshots=mock.Mock(delete_all=fail_to_delete))
    assert (installation.deleted, installation.host.written is None) == ([], False)
    result = installation.remove(delete_data=True, snapshots=mock.Mock(delete_all=lambda **_options: ["delete a.db"]))
    assert ("delete a.db" in result.actions, installation.deleted) == (True, [installation.data_dir])


def test_a_server_keeps_running_if_its_snapshots_cannot_be_deleted(installation: Installation) -> None:
    snapshots = mock.Mock(verify_change_is_possible=mock.Mock(side_effect=Refused("Another user owns the directory.")))
    with pytest.raises(Refused):
        installation.remove(delete_data=True, snapshots=snapshots)
    assert (installation.host.process is None, installation.deleted) == (False, [])


def test_only_a_plan_adds_snapshots_to_the_data(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOME", "/home/app")
    options = {"delete_data": True, "owner": "etcd", "internal": {}}
    assert RemovalRequest.from_options(options) == RemovalRequest(delete_data=True)
    planned = {"directory": "~/backups", "owners": [{"cluster_id": "c1", "cluster": "etcd"}]}
    request = RemovalRequest.from_options({**options, "internal": {"snapshots": planned}})
    assert request.snapshots == UnrequestedSnapshots("/home/app/backups", [SnapshotOwner("c1", "etcd")], "etcd")


@pytest.mark.parametrize("only_moved_data", [False, True])
@pytest.mark.parametrize("planned_id", ["f1", "f2"])
def test_moved_data_is_verified_before_anything_is_removed(
    installation: Installation, planned_id: str, only_moved_data: bool
) -> None:
    path, is_refused = installation.host.root / "data.aside-20270101T000000Z", planned_id != "f1"
    planned = (MovedData(write(path, begin()), "1f", planned_id),)
    with pytest.raises(Refused) if is_refused else contextlib.nullcontext():
        installation.remove(delete_data=True, moved_data=planned, only_moved_data=only_moved_data)
    keeps_server = is_refused or only_moved_data
    assert path.exists() == is_refused
    assert (installation.host.process is not None, not installation.deleted) == (keeps_server, keeps_server)
