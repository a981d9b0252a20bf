# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import typing as t
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Alarm, Change
from ansible_collections.quorum.etcd.plugins.module_utils._machine import service_user
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.update import ServerUpdate
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    ME,
    B,
    C,
    Host,
    Killed,
    Unprivileged,
    check,
    first_start,
    request_for,
    running,
    update,
)


def test_change_a_setting_with_one_restart(formed: Host) -> None:
    pid = running(formed).pid
    result = update(formed, request_for(formed, settings={"ETCD_X": "1"}))
    assert result.changes == (Change("ETCD_X", None, "1"),)
    assert result.actions == [f"write {formed.files.path('etcd.env')}", "restart etcd"]
    assert formed.calls == ["restart"], "no needless reload or enable"
    assert result.pid not in {0, pid}
    assert not result.downtime


def test_disarm_alarm_once_healthy(formed: Host) -> None:
    formed.alarms = no_space = (Alarm(ME, "NOSPACE"), Alarm(C, "NOSPACE"))
    request = request_for(formed, settings={"ETCD_QUOTA_BACKEND_BYTES": "5"}, disarm=True)
    assert "NOSPACE" in check(formed, request).actions[-1]
    assert formed.alarms == no_space
    update(formed, request)
    assert formed.calls[-3:] == ["restart", "disarm NOSPACE", "disarm NOSPACE"]
    formed.alarms = (*no_space, Alarm(B, "CORRUPT"))
    result = update(formed, request)
    assert (result.changed, len(result.warnings), len(formed.alarms)) == (False, 1, 3)


def test_edited_unit_is_replaced_and_server_restarted(formed: Host) -> None:
    formed.clock.sleep(60)
    formed.edit()
    formed.loaded = "edited"
    formed.restart()
    formed.clock.sleep(60)
    formed.calls.clear()
    with pytest.raises(Refused):
        update(formed, request_for(formed, action="sync_files"))
    formed.kill_at = 3  # the unit is written and reloaded, but the server not restarted
    with pytest.raises(Killed):
        update(formed, request_for(formed))
    formed.kill_at = 0
    assert formed.written == formed.loaded == request_for(formed).unit
    formed.healthy_peers = {B}
    with pytest.raises(Refused, match="infra3"):
        update(formed, request_for(formed))
    formed.healthy_peers = {B, C}
    formed.calls.clear()
    result = update(formed, request_for(formed))
    assert [str(change) for change in result.changes] == ["unit: edited → desired"]
    assert formed.calls == ["restart"]
    assert not update(formed, request_for(formed)).changed


@pytest.mark.parametrize("why", ["other", "replaced"])
def test_change_release(formed: Host, why: str) -> None:
    version = "3.6.16" if why == "other" else "3.6.14"
    running(formed).replaced = why == "replaced"
    result = update(formed, request_for(formed, version))
    assert [change.key for change in result.changes] == ["executable"]
    assert running(formed).version == version
    assert formed.files.release() == formed.release(version)


def test_change_unit(formed: Host) -> None:
    update(formed, request_for(formed, unit="unit 2", settings={"QUORUM_CONFIG_DIGEST": "2"}))
    assert formed.calls == ["write_unit", "reload", "restart"]


def test_start_with_desired_settings(formed: Host) -> None:
    formed.process = None
    formed.healthy_peers = {B}
    result = update(formed, request_for(formed, action="start", wait_for_quorum=True, settings={"ETCD_X": "1"}))
    assert result.actions[-1] == "start etcd"
    assert running(formed).environment["ETCD_X"] == "1"


def test_looping_unit_is_restarted(formed: Host) -> None:
    formed.process, formed.loops = None, 1
    assert update(formed, request_for(formed)).actions[-1] == "restart etcd"


def test_disarm_without_an_alarm_changes_nothing(formed: Host) -> None:
    assert not update(formed, request_for(formed, disarm=True)).changed


def test_alarm_stays_unless_disarm_is_requested(formed: Host) -> None:
    formed.alarms = (Alarm(ME, "NOSPACE"),)
    update(formed, request_for(formed))
    assert formed.alarms


def test_only_a_server_that_keeps_running_has_a_pid_before_the_wait(formed: Host) -> None:
    same, changed = request_for(formed), request_for(formed, settings={"ETCD_X": "1"})
    assert check(formed, same).pid == update(formed, same, "start").pid == running(formed).pid
    assert check(formed, changed).pid == update(formed, changed, "start").pid == 0


@pytest.mark.parametrize(("data_id", "planned_id"), [(ME, ""), ("", ME)], ids=["from the data", "from the plan"])
def test_member_id_is_returned_although_the_server_does_not_report_it(
    formed: Host, data_id: str, planned_id: str
) -> None:
    formed.data_id, formed.deny = data_id, True
    assert update(formed, request_for(formed, member_id=planned_id)).member_id == ME


def test_abandoned_temporary_files_are_removed_except_in_check_mode(
    formed: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    remove = mock.Mock()
    monkeypatch.setattr(type(formed.files), "remove_temporary_files", remove)
    check(formed, request_for(formed))
    assert not remove.called
    update(formed, request_for(formed))
    assert remove.called


def test_etcdctl_settings_are_kept_if_none_are_requested(formed: Host) -> None:
    assert not update(formed, request_for(formed, etcdctl={})).changed


def test_permissions_of_the_data_and_wal_directories_are_corrected(formed: Host) -> None:
    data, wal = formed.root / "data", formed.root / "wal"
    wal.mkdir()
    request = request_for(formed, settings={"ETCD_DATA_DIR": str(data), "ETCD_WAL_DIR": str(wal)})
    formed.files.write_environment(request.environment)
    formed.restart()
    data.chmod(0o755)
    wal.chmod(0o755)
    assert ["0755" in action for action in update(formed, request).actions] == [True, True]
    assert [path.stat().st_mode & 0o777 for path in (data, wal)] == [0o700, 0o700]


@pytest.mark.parametrize("check_mode", [False, True])
def test_missing_system_user_is_created(formed: Host, check_mode: bool) -> None:
    homes: list[str] = []

    class MissingUser(Unprivileged):
        def is_missing(self) -> bool:
            return not homes

        def create(self, run: t.Any, *, home: str, sysusers_dir: str = "") -> None:
            homes.append(home)

    context = dataclasses.replace(formed.context(), owner=MissingUser("kv", "kv"))
    result = ServerUpdate(context, request_for(formed), check_mode=check_mode).run()
    assert result.actions[0].endswith(" kv")
    assert homes == ([] if check_mode else [f"{formed.root}/data"])


def test_unit_is_reloaded_before_a_start_in_case_a_killed_run_has_not(formed: Host) -> None:
    formed.loaded = "outdated"
    update(formed, request_for(formed))
    assert formed.calls == [], "nothing starts"
    formed.process = None
    update(formed, request_for(formed, action="start"))
    assert formed.calls == ["reload", "start"]


def test_member_id_that_only_the_server_reports_is_returned(formed: Host) -> None:
    formed.data_id = ""
    assert update(formed, request_for(formed)).member_id == ME


@pytest.mark.parametrize(("wal", "owns_parent"), [("", False), ("new/wal", True), ("ssd/wal", False)])
def test_service_user_gets_the_parent_of_the_data_directory_only_if_the_wal_is_there_too(
    host: Host, monkeypatch: pytest.MonkeyPatch, wal: str, owns_parent: bool
) -> None:
    """etcd creates its WAL in a temporary directory next to the WAL directory."""
    ensure_directory = mock.Mock()
    monkeypatch.setattr(service_user, "ensure_private_directory", ensure_directory)
    host.data_state = "absent"
    settings = {"ETCD_WAL_DIR": wal and str(host.root / wal)}
    update(host, first_start(host, data_dir=str(host.root / "new/data"), settings=settings))
    assert ensure_directory.call_args_list[0].kwargs == {"owns_parent": owns_parent}
