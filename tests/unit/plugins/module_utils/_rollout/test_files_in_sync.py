# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import DataError, Refused
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import Files
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    BOOTSTRAP,
    Host,
    request_for,
    running,
    update,
)


@pytest.mark.parametrize("action", ["bootstrap", "start", "restart", "sync_files"])
@pytest.mark.parametrize("phase", ["turn", "start", "wait"])
def test_desired_server_is_not_changed(formed: Host, action: str, phase: str) -> None:
    bootstrap = BOOTSTRAP if action == "bootstrap" else None
    result = update(formed, request_for(formed, action=action, bootstrap=bootstrap), phase)
    assert (result.changed, result.actions, result.changes) == (False, [], ())
    assert formed.calls == []
    assert (result.before, result.after) == ({}, {})


def test_sync_files_corrects_drift_without_restart(formed: Host) -> None:
    pid = running(formed).pid
    formed.files.write_environment({"OTHER": "1"})
    formed.files.select_release("/elsewhere")
    formed.clock.sleep(60)
    formed.edit()
    formed.enabled = False
    result = update(formed, request_for(formed, action="sync_files"))
    assert len(result.actions) == 4
    assert running(formed).pid == pid
    assert formed.calls == ["write_unit", "enable"]
    assert sorted(result.before) == ["environment", "release", "unit"]
    assert not update(formed, request_for(formed, action="sync_files")).changed


def test_sync_files_never_restarts(formed: Host) -> None:
    with pytest.raises(Refused):
        update(formed, request_for(formed, action="sync_files", settings={"ETCD_X": "1"}))
    formed.process = None
    with pytest.raises(Refused):
        update(formed, request_for(formed, action="sync_files"))
    assert formed.calls == []


def test_disable_the_service(formed: Host) -> None:
    result = update(formed, request_for(formed, action="sync_files", enabled=False))
    assert result.actions == ["disable etcd"]


def test_formed_member_ignores_changed_bootstrap_settings(formed: Host) -> None:
    pid = running(formed).pid
    update(formed, request_for(formed, action="bootstrap", bootstrap={**BOOTSTRAP, "ETCD_INITIAL_CLUSTER_TOKEN": "y"}))
    assert (running(formed).pid, "restart" in formed.calls) == (pid, False)


def test_the_unit_stays_if_the_host_tool_cannot_be_installed(formed: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    """An earlier host tool may misread a later unit."""
    monkeypatch.setattr(Files, "install_host_tool", mock.Mock(side_effect=DataError("the disk is full")))
    unit, request = formed.written, request_for(formed)
    with pytest.raises(DataError):
        update(formed, dataclasses.replace(request, unit=f"{request.unit}# a later unit\n"))
    assert formed.written == unit
