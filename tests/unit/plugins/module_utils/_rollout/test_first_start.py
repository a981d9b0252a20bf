# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused, ServerFailed, ServiceError
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Alarm
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    BOOTSTRAP,
    ME,
    Host,
    first_start,
    request_for,
    running,
    update,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def test_first_start_writes_and_removes_bootstrap_env(host: Host) -> None:
    host.data_state = "absent"
    result = update(host, first_start(host))
    etc = host.files.path("")
    assert result.actions == [
        f"create {host.root}/data",
        f"write {etc}bootstrap.env",
        f"point {etc}release to {host.release('3.6.14')}",
        "write the unit of etcd",
        f"write {etc}etcd.env",
        f"write {etc}etcdctl.env",
        "enable etcd",
        "start etcd",
        f"remove {etc}bootstrap.env, as the member has formed",
    ]
    assert (result.member_id, result.pid) == (ME, running(host).pid)
    assert running(host).environment["ETCD_INITIAL_CLUSTER_STATE"] == "new"
    assert host.files.read("bootstrap.env") is None
    assert not host.files.has_previous()


def test_phase_wait_completes_what_phase_start_began(host: Host) -> None:
    host.data_state = "absent"
    started = update(host, first_start(host), "start")
    assert started.changed
    assert host.files.has_previous()
    assert host.files.read("bootstrap.env") is not None
    now = host.clock.now
    waited = update(host, first_start(host), "wait")
    assert waited.changed
    assert host.calls == []
    assert host.clock.now == now, "no wait for a healthy server"
    assert host.files.read("bootstrap.env") is None
    assert not update(host, first_start(host), "start").changed
    assert not update(host, first_start(host), "wait").changed


def test_incomplete_data_is_moved_aside_before_a_first_start(host: Host) -> None:
    host.data_state = "incomplete"
    result = update(host, first_start(host))
    assert f"{host.root}/data.aside" in result.actions[0]
    assert host.calls.index("move aside") < host.calls.index("start")


def test_a_directory_with_other_files_is_not_taken(host: Host) -> None:
    host.data_state = "empty"
    other = Path(host.root, "data", "postgresql")
    other.mkdir(parents=True)
    other.parent.chmod(0o755)
    with pytest.raises(Refused):
        update(host, first_start(host))
    assert (host.calls, other.parent.stat().st_mode & 0o777) == ([], 0o755)

    def move_other_files() -> None:
        other.rename(Path(host.root, "postgresql"))
        update(host, first_start(host))

    tried(lambda: update(host, first_start(host)), move_other_files)


def test_changed_bootstrap_settings_restart_a_waiting_server(host: Host) -> None:
    host.data_state = "absent"
    update(host, dataclasses.replace(first_start(host), start_timeout=1.0), "start")
    host.data_state = "empty"
    running(host).environment["ETCD_BEHAVE"] = "sick"
    again = first_start(host, settings={})
    again = dataclasses.replace(again, bootstrap={**BOOTSTRAP, "ETCD_INITIAL_CLUSTER_TOKEN": "y"})
    result = update(host, again)
    assert running(host).environment["ETCD_INITIAL_CLUSTER_TOKEN"] == "y"
    assert "restart etcd" in result.actions


@pytest.mark.parametrize("behaviour", ["exit", "end", "sick"])
def test_failed_first_start_is_left_stopped(host: Host, behaviour: str) -> None:
    host.data_state = "absent"
    begun = host.clock.now
    with pytest.raises(ServerFailed, match="bad: setting") as caught:
        update(host, first_start(host, settings={"ETCD_BEHAVE": behaviour}))
    assert caught.value.details["rolled_back"] is False
    assert caught.value.details["log"] == list(host.log_lines)
    assert host.process is None
    assert not host.loops
    assert (host.clock.now - begun >= first_start(host).start_timeout) is (behaviour == "sick")
    assert host.files.read("bootstrap.env") is not None
    update(host, first_start(host))
    assert not host.files.has_previous()


def test_return_after_returns_while_waiting(host: Host) -> None:
    host.data_state = "absent"
    host.published = False
    begun = host.clock.now
    request = dataclasses.replace(first_start(host), return_after=5.0)
    assert update(host, request).waiting
    assert 5 <= host.clock.now - begun < 7
    assert running(host).pid
    assert host.files.read("bootstrap.env") is not None
    host.published = True
    result = update(host, dataclasses.replace(request, return_after=0.0), "wait")
    assert not result.waiting
    assert "bootstrap.env" in result.actions[-1]


def test_an_alarm_stays_until_the_server_is_healthy(host: Host) -> None:
    host.data_state = "absent"
    host.published = False
    host.alarms = (Alarm("a", "NOSPACE"),)
    request = dataclasses.replace(first_start(host), return_after=5.0, disarm=True)
    assert update(host, request).waiting
    assert "disarm NOSPACE" not in host.calls
    host.published = True
    update(host, dataclasses.replace(request, return_after=0.0), "wait")
    assert "disarm NOSPACE" in host.calls


def test_exiting_server_fails_before_return_after(host: Host) -> None:
    host.data_state = "absent"
    with pytest.raises(ServerFailed):
        update(host, dataclasses.replace(first_start(host, settings={"ETCD_BEHAVE": "exit"}), return_after=5.0))


def test_failed_peers_end_the_wait_at_once(host: Host) -> None:
    host.data_state = "absent"
    request = dataclasses.replace(first_start(host, settings={"ETCD_BEHAVE": "sick"}), return_after=5.0)
    update(host, request)
    begun = host.clock.now
    with pytest.raises(ServerFailed) as caught:
        update(host, dataclasses.replace(request, return_after=0.0, failed_peers=("infra2",)), "wait")
    assert host.clock.now - begun < 1
    assert "infra2" in caught.value.message
    assert "infra2" in caught.value.remedy
    assert host.files.read("bootstrap.env") is not None
    assert host.process is None
    update(host, first_start(host))
    assert running(host).pid


def test_failed_peers_do_not_matter_to_a_healthy_server(host: Host) -> None:
    host.data_state = "absent"
    request = first_start(host)
    update(host, request, "start")
    assert update(host, dataclasses.replace(request, failed_peers=("infra2",)), "wait").pid


def test_first_start_reports_service_errors(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(self: Host) -> None:
        raise ServiceError("no runner.")

    host.data_state = "absent"
    with monkeypatch.context() as patch:
        patch.setattr(Host, "start", refuse)
        with pytest.raises(ServiceError, match=r"no runner\."):
            update(host, first_start(host))
    update(host, first_start(host))
    assert not host.files.has_previous()


def test_data_of_a_starting_server_is_not_moved_aside(host: Host) -> None:
    host.data_state = "absent"
    update(host, first_start(host, settings={"ETCD_BEHAVE": "sick"}), "start")
    host.data_state = "incomplete"
    request = dataclasses.replace(first_start(host), bootstrap={**BOOTSTRAP, "ETCD_INITIAL_CLUSTER_TOKEN": "y"})
    update(host, request, "start")
    assert "move aside" not in host.calls


def test_looping_unit_is_stopped_before_its_data_is_moved_aside(host: Host) -> None:
    host.data_state = "incomplete"
    host.written = host.loaded = "unit 1"
    host.loops = 1
    update(host, first_start(host))
    assert host.calls.index("stop") < host.calls.index("move aside")


def test_retried_first_start_is_still_a_first_start(host: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(self: Host) -> None:
        raise ServiceError("no runner.")

    host.data_state = "absent"
    with monkeypatch.context() as patch:
        patch.setattr(Host, "start", refuse)
        with pytest.raises(ServiceError):
            update(host, first_start(host))
    with pytest.raises(ServerFailed):
        update(host, first_start(host, settings={"ETCD_BEHAVE": "end"}))
    assert host.calls[-1] == "stop", "there is nothing to roll back to"
    assert "ETCD_BEHAVE" in (host.files.read("etcd.env") or "")


@pytest.mark.parametrize(
    ("bootstrap", "data_state", "is_kept"),
    [({}, "initialised", False), ({}, "empty", True), (None, "initialised", True), (None, "empty", True)],
)
def test_bootstrap_env_is_removed_before_a_start_only_on_request_and_if_there_is_data(
    host: Host, bootstrap: dict[str, str] | None, data_state: str, is_kept: bool
) -> None:
    host.data_state = "absent"
    update(host, first_start(host), "start")
    host.process, host.data_state = None, data_state
    result = update(host, request_for(host, action="start", bootstrap=bootstrap), "start")
    assert ("ETCD_INITIAL_CLUSTER_TOKEN" in running(host).environment) is is_kept
    assert any("bootstrap.env" in action for action in result.actions) is not is_kept


def test_bootstrap_env_is_updated_until_the_member_has_been_healthy(host: Host) -> None:
    host.data_state = "absent"
    update(host, first_start(host), "start")
    host.process = None
    other = {**BOOTSTRAP, "ETCD_INITIAL_CLUSTER_TOKEN": "y"}
    update(host, dataclasses.replace(first_start(host), bootstrap=other), "start")
    assert running(host).environment["ETCD_INITIAL_CLUSTER_TOKEN"] == "y"


@pytest.mark.parametrize(
    "options",
    [
        {"action": "bootstrap", "bootstrap": BOOTSTRAP},
        {"action": "bootstrap"},
        {"action": "start", "bootstrap": {**BOOTSTRAP, "ETCD_INITIAL_CLUSTER_TOKEN": "y"}},
    ],
    ids=["same settings", "no settings", "no bootstrap"],
)
def test_server_that_waits_for_its_peers_is_not_restarted_needlessly(host: Host, options: dict[str, t.Any]) -> None:
    host.data_state = "absent"
    update(host, first_start(host), "start")
    host.data_state = "empty"
    update(host, request_for(host, **options), "start")
    assert host.calls == []


def test_first_start_does_not_wait_for_the_cluster_version(host: Host) -> None:
    host.data_state, host.cluster_version = "absent", "3.5.0"
    assert update(host, first_start(host, version="3.7.3")).pid
