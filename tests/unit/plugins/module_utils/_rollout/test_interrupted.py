# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import ServerFailed
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import Files
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.context import UpdateRequest
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.update import ServerUpdate
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    Host,
    Killed,
    expect_rollback,
    first_start,
    request_for,
    running,
    update,
)


def every_kill(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    """Count writes to files as steps, too."""
    for name in (
        "write_environment", "write_bootstrap", "write_etcdctl", "select_release", "save_previous", "roll_back",
        "drop_previous", "drop_bootstrap",
    ):  # fmt: skip
        original = getattr(Files, name)

        def stepping(self: Files, *args: t.Any, _name: str = name, _original: t.Any = original, **more: t.Any) -> t.Any:
            host.step(_name)
            return _original(self, *args, **more)

        monkeypatch.setattr(Files, name, stepping)


def kill(host: Host, request: UpdateRequest, at: int) -> bool:
    host.kill_at = at
    try:
        update(host, request)
    except Killed:
        return True
    except ServerFailed:
        return False
    finally:
        host.kill_at = 0
    return False


@pytest.mark.long
@pytest.mark.parametrize("at", range(1, 30))
def test_update_killed_anywhere_is_completed_by_the_next(
    formed: Host, monkeypatch: pytest.MonkeyPatch, at: int
) -> None:
    every_kill(formed, monkeypatch)
    request = request_for(formed, "3.6.16", unit="unit 2", settings={"QUORUM_CONFIG_DIGEST": "2"})
    kill(formed, request, at)
    update(formed, request)
    assert running(formed).version == "3.6.16"
    assert formed.loaded == "unit 2"
    assert not formed.files.has_previous()
    assert not update(formed, request).changed


@pytest.mark.long
@pytest.mark.parametrize("at", range(1, 30))
def test_bad_update_killed_anywhere_is_still_rolled_back(
    formed: Host, monkeypatch: pytest.MonkeyPatch, at: int
) -> None:
    every_kill(formed, monkeypatch)
    bad = {"ETCD_BEHAVE": "exit", "QUORUM_CONFIG_DIGEST": "2"}
    request = request_for(formed, "3.6.16", unit="unit 2", settings=bad)
    kill(formed, request, at)
    with pytest.raises(ServerFailed) as caught:
        update(formed, request)
    assert caught.value.details["rolled_back"] is True
    assert running(formed).environment["QUORUM_CONFIG_DIGEST"] == "1"
    assert running(formed).version == "3.6.14"
    assert (formed.written, formed.loaded) == ("unit 1", "unit 1")
    assert not update(formed, request_for(formed)).changed


def test_bad_update_killed_in_the_first_release_is_still_rolled_back(
    formed: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It named the files differently."""
    bad = {"ETCD_BEHAVE": "exit", "QUORUM_CONFIG_DIGEST": "2"}
    request = request_for(formed, "3.6.16", unit="unit 2", settings=bad)
    with monkeypatch.context() as patch:
        patch.setattr(formed, "restart", mock.Mock(side_effect=Killed))
        with pytest.raises(Killed):
            update(formed, request)
    formed.process = None
    previous = Path(formed.files.path("previous"))
    (previous / "unit").rename(previous / "definition")
    previous.rename(previous.with_name("former"))
    with pytest.raises(ServerFailed) as caught:
        update(formed, request)
    assert caught.value.details["rolled_back"] is True
    assert running(formed).version == "3.6.14"
    assert not update(formed, request_for(formed)).changed


@pytest.mark.long
@pytest.mark.parametrize("at", range(1, 30))
def test_first_start_killed_anywhere_never_looks_like_lost_data(
    host: Host, monkeypatch: pytest.MonkeyPatch, at: int
) -> None:
    every_kill(host, monkeypatch)
    host.data_state = "absent"
    kill(host, first_start(host), at)
    observed = host.files.observed()
    if host.data_state != "initialised":
        assert observed.environment is None or observed.bootstrap is not None
    update(host, first_start(host))
    assert host.files.read("bootstrap.env") is None
    assert not host.files.has_previous()
    assert not update(host, request_for(host)).changed


def test_healthy_update_killed_before_cleanup_is_the_new_rollback_target(
    formed: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    def die(_self: ServerUpdate) -> None:
        raise Killed

    request = request_for(formed, settings={"ETCD_X": "good"})
    with monkeypatch.context() as patch:
        patch.setattr(ServerUpdate, "_clean_up", die)
        with pytest.raises(Killed):
            update(formed, request)
    assert formed.files.has_previous()
    with pytest.raises(ServerFailed):
        update(formed, request_for(formed, settings={"ETCD_X": "bad", "ETCD_BEHAVE": "exit"}))
    assert running(formed).environment["ETCD_X"] == "good"


def test_update_killed_before_its_restart_keeps_the_rollback_target(formed: Host) -> None:
    """The old server is healthy, but that says nothing about the written files."""
    request = request_for(formed, settings={"ETCD_BEHAVE": "exit"})
    assert kill(formed, request, 1)
    with expect_rollback():
        update(formed, request)


@pytest.mark.parametrize("phase", ["turn", "start", "wait"])
def test_completing_an_update_is_reported_once(formed: Host, phase: str) -> None:
    request = request_for(formed, settings={"ETCD_X": "1"})
    update(formed, request, "start")
    assert len(update(formed, request, phase).actions) == 1
    assert not formed.files.has_previous()
