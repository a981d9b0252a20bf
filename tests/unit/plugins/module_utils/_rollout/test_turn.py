# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Alarm, Change
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    ME,
    B,
    C,
    Host,
    Killed,
    check,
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
