# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import concurrent.futures
import contextlib
import dataclasses
import functools
import itertools
import os
import re
import time
import types
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore import (
    lost_clusters,
    prepare,
    provide,
    sources,
    staging,
    verify,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.request import RestoreRequest
from ansible_collections.quorum.etcd.plugins.module_utils._backup.salvage import Salvaged
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot, SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.own_backups import OwnBackups
from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import COPY
from ansible_collections.quorum.etcd.plugins.module_utils._core.duration import parse_time_or_none
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused, Unauthenticated
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import Restore, Trace
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ServerAtLeftBehindAddress, Space, encode
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir
from ansible_collections.quorum.etcd.plugins.module_utils._instance.fencing import recorded_members
from ansible_collections.quorum.etcd.plugins.module_utils._machine import executables
from ansible_collections.quorum.etcd.plugins.module_utils._machine.locks import directory_lock
from ansible_collections.quorum.etcd.plugins.modules import restore
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def make_request(**options: t.Any) -> RestoreRequest:
    """Return the request that the module builds from ``options`` and its defaults."""
    defaults = {name: option.get("default") for name, option in restore.argument_spec()["argument_spec"].items()}
    return restore.build_request({**defaults, **options}, check_mode=options.get("check_mode", False))


def run_command(*_arguments: t.Any, **_options: t.Any) -> tuple[int, str, str]:
    return 0, "", ""


def test_a_request_does_not_show_its_secrets() -> None:
    request = make_request(restic={"RESTIC_PASSWORD": "first-secret"}, user="root", password="second-secret")
    assert "secret" not in repr(request)


def test_restored_data_has_its_former_passwords(monkeypatch: pytest.MonkeyPatch) -> None:
    def verify_cluster(clients: t.Sequence[str], *_limits: object) -> list[str]:
        if clients != ["former"]:
            raise Unauthenticated("n1 rejected the credentials.")
        return []

    monkeypatch.setattr(verify, "verify_cluster", verify_cluster)
    monkeypatch.setattr(restore, "connection_from_params", lambda params: params["password"])
    monkeypatch.setattr(restore, "open_clients", lambda _urls, password, _transport: contextlib.nullcontext([password]))
    monkeypatch.setattr(restore, "lock_instance", contextlib.nullcontext)
    defaults = {name: option.get("default") for name, option in restore.argument_spec()["argument_spec"].items()}

    def verified(password: str) -> t.Any:
        params = {**defaults, "state": "verified", "endpoints": ["n1"], "password": password}
        return restore.act(mock.Mock(check_mode=False, params=params))

    tried(
        lambda: verified("present"),
        lambda: verified("former"),
        mentions=["quorum.etcd.site", "etcd_auth_password", "etcd_auth_new_password", "docs/guides/restore.md"],
    )


@pytest.mark.parametrize(("size", "hashed"), [(1 << 20, 1), (2 << 30, 0)])
def test_members_with_much_data_serve_at_once(size: int, hashed: int) -> None:
    """One that hashes its keys does nothing else."""
    client = mock.Mock(endpoint="http://n1")
    client.members.return_value = client.alarms.return_value = ()
    client.status.return_value.db_size = size
    assert verify.verify_cluster([client], time, 1.0)
    assert client.hash_kv.call_count == hashed


@pytest.mark.parametrize("check_mode", [False, True])
def test_runs_on_a_host_wait_for_each_other(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, check_mode: bool) -> None:
    """The module of a killed run continues, and would remove the data that the next run prepares. It may take hours."""
    module: t.Any = types.SimpleNamespace(check_mode=check_mode, params={"config_dir": str(tmp_path)})

    def enter() -> bool:
        with restore.lock_instance(module):
            return True

    monkeypatch.setattr(time, "monotonic", itertools.count(0, 600).__next__)
    with concurrent.futures.ThreadPoolExecutor(1) as threads:
        with directory_lock(str(tmp_path)):
            waiting = threads.submit(enter)
            assert not concurrent.futures.wait([waiting], 0.2).done
        assert waiting.result()


@pytest.mark.parametrize("check_mode", [False, True])
def test_data_that_a_killed_restore_has_prepared_is_not_removed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, check_mode: bool
) -> None:
    """It may be all that is left, where the next restore prepares its own."""
    data = tmp_path / "etcd"
    prepared = Path(datadir.staging_path(str(data)))
    (prepared / "member").mkdir(parents=True)

    def snapshot_of_data(_programs: object, left: DataDirectories, file: str, **_options: bool) -> Salvaged:
        assert (left.data, os.listdir(left.data)) == (str(data), ["member"])
        Path(file).touch()
        return Salvaged(1, "database", "")

    monkeypatch.setattr(sources, "salvage_snapshot", snapshot_of_data)
    monkeypatch.setattr(provide, "find_binaries", lambda _request, _run: Binaries("/nowhere"))
    request = make_request(source="data", data_dir=str(data), backups=str(prepared), keep=True, check_mode=check_mode)
    assert ("kept" in provide.provide_snapshot(request, run_command)) != check_mode
    assert (prepared if check_mode else data).joinpath("member").is_dir()


def test_new_data_needs_the_members_and_a_token(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Without them, etcdutl would take the text None."""
    (tmp_path / "db").touch()
    monkeypatch.setattr(prepare, "find_binaries", lambda _request, _run: Binaries("/nowhere"))
    monkeypatch.setattr(prepare, "stage_restored_data", lambda *_arguments, **_options: None)
    given = {"name": "n1", "data_dir": str(tmp_path / "etcd"), "snapshot": str(tmp_path / "db")}

    def prepared(**options: str) -> dict[str, t.Any]:
        return prepare.prepare_data(make_request(check_mode=True, **given, **options), run_command)

    tried(
        lambda: prepared(token="new"),
        lambda: prepared(token="new", initial_cluster="n1=http://192.0.2.1:2380"),
    )


def test_a_snapshot_of_unknown_size_must_fit_the_quota() -> None:
    """The size of one in a repository is only known once it is there."""
    staging.verify_quota(Space(3 << 30, 4 << 30))
    tried(
        lambda: staging.verify_quota(Space(3 << 30, 0)),
        lambda: staging.verify_quota(Space(3 << 30, 3222798337)),
        mentions=["quota-backend-bytes", "etcd_settings", "3222798337"],
    )


def test_without_space_nothing_is_prepared(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    free = [1 << 20]
    monkeypatch.setattr("shutil.disk_usage", lambda _path: types.SimpleNamespace(free=free[0]))

    def mend() -> None:
        free[0] = 1 << 30
        staging.verify_space(str(tmp_path / "etcd"), 4096)

    tried(lambda: staging.verify_space(str(tmp_path / "etcd"), 4096), mend)


def test_data_that_another_run_has_removed_is_prepared_again(tmp_path: Path) -> None:
    data = str(tmp_path / "etcd")

    def run_again() -> None:
        os.mkdir(datadir.staging_path(data))
        assert staging.move_into_place(DataDirectories.of(data), 5.0) == [f"restore {data}"]

    tried(
        lambda: staging.move_into_place(DataDirectories.of(data), 5.0),
        run_again,
    )


def test_members_that_were_restored_from_different_data_are_refused() -> None:
    def compare(*hashes: int) -> object:
        clients = [mock.Mock(endpoint=f"http://n{number}") for number in range(len(hashes))]
        for client, found in zip(clients, hashes):
            client.members.return_value = client.alarms.return_value = ()
            client.status.return_value.db_size = 1
            client.hash_kv.return_value = (found, 1)
        return verify.verify_cluster(clients, time, 1.0)

    tried(lambda: compare(7, 8), lambda: compare(7, 7))


def test_leftovers_of_a_killed_restore_are_removed(tmp_path: Path) -> None:
    data_dir = str(tmp_path / "etcd")
    left = Path(datadir.staging_path(data_dir), "partial")
    left.mkdir(parents=True)
    with staging.work_directory(data_dir) as place:
        assert os.listdir(place) == []
        assert os.listdir(tmp_path) == [os.path.basename(datadir.staging_path(data_dir))]
    assert os.listdir(tmp_path) == []


def test_the_latest_moment_may_take_long_to_restore(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The age of the archive counts from the start of the restore."""
    clock = [5000.0]

    def make(_programs: object, _backups: str, _cluster: str, file: str, *_more: object) -> Snapshot:
        Path(file).touch()
        clock[0] += 500
        return Snapshot(file, "etcd", "c1", "n1", "3.6.16", 7, 5000.0, 0)

    monkeypatch.setattr(sources, "write_snapshot_from_archive", make)
    monkeypatch.setattr("time.time", lambda: clock[0])
    paths = {"config_dir": "/", "release": "/", "data_dir": str(tmp_path / "etcd"), "backups": str(tmp_path)}
    request = make_request(source="moment", cluster="etcd", complete=True, keep=True, **paths)
    left = tmp_path / "etcd.aside-restored.db.ids"
    left.touch()
    result = provide.provide_snapshot(request, run_command)
    assert result["snapshot"]["revision"] == 7
    assert os.listdir(tmp_path) == [os.path.basename(result["kept"])], "what a killed run has left is removed"
    assert os.stat(result["kept"]).st_mode & 0o777 == 0o600


@pytest.fixture
def restore_from_archive(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> t.Callable[..., t.Any]:
    """Return a function that restores from a simulated WAL archive, one hour after the epoch."""
    monkeypatch.setattr("time.time", lambda: 3600.0)
    monkeypatch.setattr(sources, "Schedule", mock.Mock())

    def build(furthest: float, archived_until: float, point_in_time: str = "") -> t.Any:
        snapshot = Snapshot("", "events", "c1", "n1", "3.6.16", 900, furthest, 0)
        monkeypatch.setattr(sources, "write_snapshot_from_archive", lambda *_arguments: snapshot)
        monkeypatch.setattr(sources, "_archived_until", lambda _request: archived_until)
        request = make_request(source="moment", cluster="events", service="events", complete=not point_in_time)
        request = dataclasses.replace(request, moment=parse_time_or_none(point_in_time))
        return sources.build_snapshot(request, Binaries("/nowhere"), str(tmp_path / "restore.db"), run_command)

    return build


def test_an_outdated_archive_is_not_restored_as_the_latest_state(restore_from_archive: t.Callable[..., t.Any]) -> None:
    """The plan considers an archive complete if it was written to within the last hour, so the host checks again."""
    tried(
        lambda: restore_from_archive(furthest=600.5, archived_until=600.5),
        lambda: restore_from_archive(furthest=3590.0, archived_until=3590.0),
        lambda: restore_from_archive(furthest=600.5, archived_until=600.5, point_in_time="1970-01-01T00:10:01Z"),
        mentions=["journalctl --unit=events-backup-log", "-e etcd_restore=1970-01-01T00:10:01Z"],
    )


def test_the_user_chooses_between_two_timelines_on_a_host(restore_from_archive: t.Callable[..., t.Any]) -> None:
    """The member's data was reset to an older copy, and its backups were not."""
    restore_to = functools.partial(restore_from_archive, 600.5, 3599.0)
    tried(
        restore_to,
        lambda: restore_to("1970-01-01T00:10:00Z"),
        lambda: restore_to("1970-01-01T00:59:59Z"),
        mentions=["-e etcd_restore=1970-01-01T00:10:00Z", "-e etcd_restore=1970-01-01T00:59:59Z"],
    )


def test_remedy_for_an_unknown_repository(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def make(**environment: str) -> t.Any:
        request = make_request(source="restic", cluster="etcd", restic=environment)
        return sources.build_snapshot(request, Binaries("/nowhere"), str(tmp_path / "restore.db"), run_command)

    def stored(_programs: object, repository: OwnBackups, cluster: str, file: str, _moment: object) -> Snapshot:
        return Snapshot(file, cluster, "c1", "n1", "3.6.16", 7, 5.0, 0)

    monkeypatch.setattr(sources, "write_snapshot_from_repository", stored)
    monkeypatch.setattr(OwnBackups, "_run", lambda _self, *_words: (0, "[]", ""))
    tried(make, lambda: make(RESTIC_REPOSITORY="/mnt/nas"))


def test_a_restore_that_has_chosen_a_cluster_asks_for_no_id(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    snapshot = Snapshot("", "etcd", "c1", "n1", "3.6.16", 7, 5.0, 0)
    monkeypatch.setattr(sources, "write_snapshot_from_repository", lambda *_arguments: snapshot)
    monkeypatch.setattr(OwnBackups, "_run", lambda _self, *_words: (0, "[]", ""))
    monkeypatch.setattr(OwnBackups, "list_other_clusters", lambda _self: [Trace(Identity(("c2",)))])
    request = make_request(source="restic", cluster="etcd", restic={"RESTIC_REPOSITORY": "/mnt/nas"})
    result = sources.build_snapshot(request, Binaries("/nowhere"), str(tmp_path / "restore.db"), run_command)
    assert result["progress"].endswith("If you meant another cluster, name its ID: -e etcd_restore=restic@ID")


def test_a_copy_does_not_overwrite_its_original(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Only the host that reads the repository can tell that the hosts have the original's data."""

    def make(on_hosts: str, wanted: str) -> t.Any:
        planned = Restore(COPY, Trace(Identity((on_hosts,))), cluster_id="c9")
        params = {"cluster": "etcd", "moment": 5.0, "restic": {"RESTIC_REPOSITORY": "/mnt/nas"}}
        request = make_request(source="restic", identity={"ids": [wanted]}, restore=encode(planned), **params)
        return sources.build_snapshot(request, Binaries("/nowhere"), str(tmp_path / "restore.db"), run_command)

    snapshot = Snapshot("", "etcd", "c1", "n1", "3.6.16", 7, 5.0, 0)
    monkeypatch.setattr(sources, "write_snapshot_from_repository", lambda *_arguments: snapshot)
    monkeypatch.setattr(OwnBackups, "_run", lambda _self, *_words: (0, "[]", ""))
    tried(
        lambda: make(on_hosts="c1", wanted="c1"),
        lambda: make(on_hosts="", wanted="c1"),
        lambda: make(on_hosts="c1", wanted="c2"),
        mentions=["-e etcd_restore=restic@ID"],
    )


def test_a_rehearsal_on_a_new_machine_ends_where_a_program_is_missing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Only a restore installs them. Before it does, there is nothing to read a repository with."""
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr(executables, "USUAL_PATH", "")
    paths = {"data_dir": str(tmp_path / "data"), "release": str(tmp_path), "copy_to": str(tmp_path)}
    request = make_request(source="restic", restic={"RESTIC_REPOSITORY": "/mnt/nas"}, cluster="etcd", **paths)
    for program in ("restic", "etcd"):
        result = provide.provide_snapshot(dataclasses.replace(request, check_mode=True), run_command)
        assert len(result.pop("warnings")) == 1
        assert result == {"changed": False, "actions": []}
        (tmp_path / program).touch(mode=0o755)
    (tmp_path / "restic").unlink()
    with pytest.raises(SnapshotError, match="Install restic"):
        provide.provide_snapshot(request, run_command)


@pytest.mark.parametrize(
    ("output", "told"),
    [
        ("""[ "$1" = cat ] && echo '{"id": "a"}' || echo '[]'""", ""),
        ("echo 'Fatal: repository does not exist' >&2; exit 10", ""),
        ("echo 'Fatal: wrong password' >&2; exit 12", "wrong password"),
        ("echo nothing", "repository"),
    ],
)
def test_a_repository_that_cannot_be_read_does_not_prevent_a_first_start(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, output: str, told: str
) -> None:
    program = tmp_path / "restic"
    program.write_text(f"#!/bin/sh\n{output}\n")
    program.chmod(0o755)
    request = make_request(restic={"RESTIC_REPOSITORY": "/srv"}, identity={"members": ["etcd1"]}, cluster="etcd")
    monkeypatch.setenv("PATH", f"{tmp_path}:/usr/bin:/bin")
    text = lost_clusters.check_for_previous_backups(request)["progress"]
    assert re.search(told, text) if told else not text
    monkeypatch.setenv("PATH", "/nowhere")
    monkeypatch.setattr(executables, "USUAL_PATH", "")
    assert "restic cannot be run" in lost_clusters.check_for_previous_backups(request)["progress"]


@pytest.mark.parametrize(("state", "code"), [("lost", "cluster-lost"), ("gone", "data-copied")])
def test_a_cluster_only_replaces_members_that_do_not_answer(
    monkeypatch: pytest.MonkeyPatch, state: str, code: str
) -> None:
    servers = [
        ServerAtLeftBehindAddress("10.0.0.1:2380", "other"),
        ServerAtLeftBehindAddress("10.0.0.2:2380", rejection="its certificate is not trusted"),
        ServerAtLeftBehindAddress("10.0.0.3:2380", "c1"),
    ]
    monkeypatch.setattr(recorded_members, "ask_previous_members", lambda _record, _settings: servers)
    defaults = {name: option.get("default") for name, option in restore.argument_spec()["argument_spec"].items()}
    record = {"members": {server.address: f"http://{server.address}" for server in servers}, "former_ids": ["c1"]}
    params = {**defaults, "state": state, "cluster": "etcd", "succession": {"record": record}}
    module = mock.Mock(check_mode=False, params=params)
    with pytest.raises(Refused, match=r"at 10\.0\.0\.3:2380\.") as caught:
        restore.act(module)
    assert [refusal["code"] for refusal in caught.value.details["refusals"]] == [code]
    servers.pop()
    assert not restore.act(module)["changed"]


def test_a_lost_cluster_is_named_with_the_command_that_brings_it_back() -> None:
    now = time.time()
    lost = Trace(Identity(("2ae5f1",), (), ("etcd1",)), (), now - 90000, now - 7300, 53201, "etcd")
    text = lost_clusters.format_bootstrap_notice("etcd", [lost])
    assert "etcd (2ae5f1, etcd1), 2 h old, revision 53,201" in text
    assert "quorum.etcd.restore -e etcd_restore=restic@2ae5f1" in text
    renamed = lost_clusters.format_bootstrap_notice("etcd", [dataclasses.replace(lost, name="events")])
    assert "-e etcd_restore=restic@2ae5f1 -e etcd_cluster_name=events" in renamed
