# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import functools
import os
import shutil
import time
import typing as t
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

import pytest
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ansible_collections.quorum.etcd.plugins.module_utils._backup import schedule
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    Change,
    ObservedData,
    ObservedFiles,
    ObservedService,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.unit import DIGEST
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir as _datadir
from ansible_collections.quorum.etcd.plugins.module_utils._deployment import relocation
from ansible_collections.quorum.etcd.plugins.module_utils._rollout import local, removal
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.context import UpdateResult
from ansible_collections.quorum.etcd.plugins.modules import server
from ansible_collections.quorum.etcd.tests.unit.support.fake_systemd import FakeSystemd
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

REQUIRED = {
    "release": "/opt/etcd/3.6.16",
    "version": "3.6.16",
    "environment": {"ETCD_NAME": "infra1"},
    "unit": "unit",
}


def params(**options: t.Any) -> dict[str, t.Any]:
    result = ArgumentSpecValidator(**server.server_spec()).validate({**REQUIRED, **options})
    assert result.error_messages == []
    validated: dict[str, t.Any] = result.validated_parameters
    return validated


def test_the_defaults_are_the_safe_choices() -> None:
    request = server.build_request(params())
    assert (request.action, request.wait_for_quorum, request.allow_downtime, request.bootstrap) == (
        "restart",
        True,
        False,
        None,
    )
    assert (request.data_dir, request.wal_dir, request.member_id) == ("/var/lib/etcd", None, "")


def test_details_of_a_plan_need_no_option_of_their_own() -> None:
    details = {"excused_peers": ["b2"], "repairs_connections": True}
    request = server.build_request(params(internal=details))
    assert (request.excused_peers, request.repairs_connections) == (("b2",), True)
    assert request == server.build_request(params(**details))


def test_the_data_directories_follow_the_settings() -> None:
    request = server.build_request(
        params(environment={"ETCD_DATA_DIR": "/data", "ETCD_WAL_DIR": "/wal"}, data_dir="/x")
    )
    assert (request.data_dir, request.wal_dir) == ("/data", "/wal")


def test_values_of_yaml_become_what_etcd_reads() -> None:
    request = server.build_request(params(environment={"A": True, "B": 5, "C": None, "D": "x"}))
    assert request.environment == {"A": "true", "B": "5", "C": "", "D": "x"}


def test_secrets_join_the_bootstrap_environment_and_need_it() -> None:
    secrets = {"ETCD_DISCOVERY_PASSWORD": "hunter2"}
    request = server.build_request(params(bootstrap_environment={"A": "1"}, bootstrap_secrets=secrets))
    assert request.bootstrap == {"A": "1", **secrets}
    validator = ArgumentSpecValidator(**server.server_spec())
    assert validator.validate({**REQUIRED, "bootstrap_secrets": secrets}).error_messages
    assert "hunter2" in validator.validate({**REQUIRED, "bootstrap_secrets": secrets})._no_log_values


@pytest.mark.parametrize("value", ["********-42a9", "http://VALUE_SPECIFIED_IN_NO_LOG_PARAMETER:2379"])
def test_masked_password_is_refused(value: str) -> None:
    with pytest.raises(InvalidInput, match=r"bootstrap_environment: .*ETCD_DISCOVERY_TOKEN"):
        server.build_request(params(bootstrap_environment={"A": "1", "ETCD_DISCOVERY_TOKEN": value}))
    tried(
        lambda: server.build_request(params(bootstrap_environment={"ETCD_DISCOVERY_TOKEN": value})),
        lambda: server.build_request(params(bootstrap_environment={"ETCD_DISCOVERY_TOKEN": "etcd-42a9"})),
    )
    secret = {"ETCD_DISCOVERY_PASSWORD": value}
    assert server.build_request(params(bootstrap_environment={}, bootstrap_secrets=secret)).bootstrap == secret


@pytest.mark.parametrize(
    ("last_index", "member_id", "kept"),
    [(None, "", False), (3, "", True), (4, "", False), (None, "a1", False), (None, "b2", True)],
)
def test_a_member_that_has_formed_since_is_not_removed(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, *, last_index: int | None, member_id: str, kept: bool
) -> None:
    observed: dict[str, t.Any] = {}

    def observe(path: str, **options: t.Any) -> ObservedData:
        observed.update(options)
        index = 4 if options["last_index"] else None
        return ObservedData(path, f"{path}/member/wal", "initialised", "a1", last_index=index)

    monkeypatch.setattr(_datadir, "observe", observe)
    monkeypatch.setattr(removal, "decommission", lambda *_arguments, **_options: ["decommission"])
    monkeypatch.setattr(
        local,
        "build_service",
        lambda *_arguments: mock.Mock(**{"seen.return_value.main_pid": 0}),
    )
    named = {"last_index": last_index, "member_id": member_id}
    options = params(state="absent", **named, config_dir=str(tmp_path), owner="root")
    module = SimpleNamespace(params=options, check_mode=False, run_command=None)
    with pytest.raises(Refused, match=r"^/var/lib/etcd .*plan") if kept else contextlib.nullcontext():
        assert server.update_with_lock(module).actions == ["decommission"]  # type: ignore[arg-type]
    assert observed["last_index"] is (last_index is not None)


@pytest.mark.parametrize("copied", [False, True])
def test_a_copy_of_the_data_goes_on_in_the_background(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, copied: bool
) -> None:
    """What has to be copied is known from ``etcd.env``, which names the present directories."""
    present, target = tmp_path / "etcd", tmp_path / "other"
    log = present / "member" / "wal"
    log.mkdir(parents=True)
    (log / "0000000000000000-0000000000000000.wal").write_bytes(b"entries")
    (tmp_path / "etcd.env").write_text(f"ETCD_DATA_DIR={present}\n{DIGEST}=x\n")
    monkeypatch.setattr(relocation, "_mount_point", lambda path: "/other" if path.startswith(str(target)) else "/")
    monkeypatch.setattr(relocation, "nearest_existing_directory", lambda path: path)
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: SimpleNamespace(free=1 << 40))

    may_finish = tmp_path / "may-finish"

    def update(_module: object) -> UpdateResult:
        while copied and not may_finish.exists():
            time.sleep(0.01)
        return UpdateResult(pid=os.getpid())

    monkeypatch.setattr(server, "update_with_lock", update)
    environment = {"ETCD_NAME": "infra1", "ETCD_DATA_DIR": str(present)}
    environment.update({"ETCD_WAL_DIR": str(target)} if copied else {})
    options = params(environment=environment, return_after=0.1, config_dir=str(tmp_path), owner="root")
    module = mock.Mock(params=options, check_mode=False)
    result = server.act(module)
    may_finish.touch()
    assert bool(result.get("job")) is copied
    while result.get("job"):
        result = server.act(mock.Mock(params={**options, "job": result["job"]}, check_mode=False))
    assert (result["pid"] != os.getpid()) is copied


def test_the_result_has_the_changes_and_the_member() -> None:
    update_result = UpdateResult(actions=["restart etcd"], changes=(Change("A", None, "1"),), member_id="a1", pid=7)
    result = server.build_result(update_result)
    assert result["changed"] is True
    assert result["changes"] == [{"key": "A", "before": None, "after": "1"}]
    assert (result["pid"], result["member_id"], result["downtime"], result["notes"]) == (7, "a1", False, [])
    assert server.build_result(UpdateResult())["changed"] is False


def test_diff_is_line_by_line() -> None:
    update_result = UpdateResult(
        before={"environment": {"B": "1", "A": "x"}, "release": None, "unit": "one"},
        after={"environment": {"B": "2", "A": "x"}, "release": "/opt/etcd/1", "unit": "one\ntwo\n"},
    )
    diff = {one["before_header"]: (one["before"], one["after"]) for one in server.build_result(update_result)["diff"]}
    assert diff == {
        "environment": ("A=x\nB=1\n", "A=x\nB=2\n"),
        "release": ("", "/opt/etcd/1\n"),
        "unit": ("one\n", "one\ntwo\n"),
    }
    assert server.build_result(UpdateResult())["diff"] == []


@pytest.mark.parametrize("member_id", ["a1", "b2"])
def test_data_that_a_person_has_moved_is_moved_aside(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, member_id: str
) -> None:
    """It is where the inventory says. That of another member stays."""

    def observe(path: str, **_options: object) -> ObservedData:
        found = path == "/new"
        state, identifier, index = ("initialised", "a1", 9) if found else ("absent", "", None)
        return ObservedData(path, f"{path}/member/wal", state, identifier, last_index=index)

    retired: list[t.Sequence[str]] = []
    monkeypatch.setattr(_datadir, "observe", observe)
    monkeypatch.setattr(removal, "find_data_directories", lambda *_arguments: DataDirectories.of("/former"))

    def decommission(*arguments: t.Any, **_options: object) -> list[str]:
        retired.append(arguments[2])
        return []

    monkeypatch.setattr(removal, "decommission", decommission)
    monkeypatch.setattr(
        local,
        "build_service",
        lambda *_arguments: mock.Mock(**{"seen.return_value.main_pid": 0}),
    )
    given = {"member_id": member_id, "last_index": 0, "data_dir": "/new"}
    options = params(state="absent", **given, config_dir=str(tmp_path), owner="root")
    server.update_with_lock(SimpleNamespace(params=options, check_mode=False, run_command=None))  # type: ignore[arg-type]
    assert retired == [["/new"] if member_id == "a1" else []]


@pytest.mark.parametrize("unused", [True, False])
def test_data_written_since_the_plan_is_not_decommissioned(monkeypatch: pytest.MonkeyPatch, unused: bool) -> None:
    data = ObservedData("/var/lib/etcd/default", "/var/lib/etcd/default/member/wal", "initialised", "a1", unused=unused)
    context = mock.Mock(data=lambda _path, _wal: data)
    context.service.observed.return_value = ObservedService("etcd", exists=True)
    context.files.observed.return_value = ObservedFiles()
    monkeypatch.setattr(removal, "find_data_directories", lambda *_args: DataDirectories.of("/var/lib/etcd/default"))
    retired: list[t.Sequence[str]] = []

    def decommission(
        _service: t.Any, _files: t.Any, places: t.Sequence[str], *_args: t.Any, **_more: t.Any
    ) -> list[str]:
        retired.append(places)
        return []

    monkeypatch.setattr(removal, "decommission", decommission)
    module = mock.Mock(params=params(state="absent", unused=True), check_mode=False)
    if unused:
        server._apply_state(module, context)
    else:
        with pytest.raises(Refused, match=r"^/var/lib/etcd/default .*plan"):
            server._apply_state(module, context)
        replanned = mock.Mock(params=params(state="stopped"), check_mode=False)  # its data is that of a member
        tried(
            lambda: server._apply_state(module, context),
            lambda: server._apply_state(replanned, context),
        )
    assert retired == ([["/var/lib/etcd"]] if unused else [])


@pytest.mark.parametrize("obstacle", ["", "check mode", "waiting", "systemd fails", "earlier upload"])
def test_a_start_installs_the_schedule_or_leaves_it_to_its_own_task(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, obstacle: str
) -> None:
    started = UpdateResult(actions=["start etcd"], waiting=obstacle == "waiting")
    monkeypatch.setattr(server, "update_with_lock", lambda _module: started)
    monkeypatch.setattr(schedule, "Schedule", functools.partial(schedule.Schedule, root=str(tmp_path)))
    systemd = FakeSystemd(tmp_path)
    if obstacle == "systemd fails":
        systemd.answers["restart"] = (1, "", "masked")
    if obstacle == "earlier upload":
        (tmp_path / f"etcd-{tmp_path.name}.stored").touch()
    unit = "# Managed by quorum.etcd\n"
    config = BackupConfig("etcd", "etcd", str(tmp_path), str(tmp_path)).render()
    files = {"config": config, "environment": unit, "service": unit, "timer": unit}
    options = params(config_dir=str(tmp_path), internal={"schedule_files": files})

    result = server.act(mock.Mock(params=options, check_mode=obstacle == "check mode", run_command=systemd))

    is_done = obstacle in ("", "check mode")
    assert result.get("internal") == ({"has_schedule": True} if is_done else None)
    assert [entry["after"] for entry in result["diff"]] == ([unit + config] if is_done else [])
    assert ("enable" in systemd.verbs) == (not obstacle)
