# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""systemd queues the start of a server behind other jobs, such as the one that waits for the network."""

from __future__ import annotations

import dataclasses
import math
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused, ServerFailed
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedService
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import Files
from ansible_collections.quorum.etcd.plugins.module_utils._instance.instance import stop
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.context import Context
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    Host,
    check,
    first_start,
    request_for,
    running,
    update,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

NETWORK = ("network-online.target",)


class Booting(Host):
    """A host whose network is online from the time ``online`` on. Until then, starts are queued."""

    def __init__(self, root: Path) -> None:
        super().__init__(root)
        self.online = 0.0
        self.has_job = False

    def _run(self) -> None:
        self.process, self.has_job = None, self.clock.now < self.online
        if not self.has_job:
            super()._run()

    def observed(self) -> ObservedService:
        if self.has_job:
            self._run()
        observed = super().observed()
        return dataclasses.replace(observed, queued=True, queued_behind=NETWORK) if self.has_job else observed

    def stop(self) -> None:
        self.has_job = False
        super().stop()

    def context(self, files: Files | None = None) -> Context:
        return dataclasses.replace(
            super().context(files), blocking_units=lambda _unit: NETWORK if self.clock.now < self.online else ()
        )

    def boot(self, seconds: float) -> None:
        """Reboot, with a network that takes this long."""
        self.online = self.clock.now + seconds
        self._run()


@pytest.fixture
def host(tmp_path: Path) -> Booting:
    return Booting(tmp_path)


@pytest.mark.parametrize("phases", [("turn",), ("start", "wait")])
def test_a_start_from_the_boot_is_awaited(formed: Booting, phases: tuple[str, ...]) -> None:
    formed.boot(100)
    for phase in phases:
        update(formed, request_for(formed, action="start", wait_for_quorum=False), phase)
        assert formed.calls == []
    assert formed.process is not None


def test_a_start_from_the_boot_is_never_cancelled(formed: Booting) -> None:
    formed.boot(math.inf)
    request = request_for(formed, action="start", settings={"ETCD_X": "1"})
    before, began = formed.files.read("etcd.env"), formed.clock.now
    assert check(formed, request).changed
    assert formed.clock.now == began, "check mode does not wait"
    with pytest.raises(Refused, match=r"network-online\.target.*120 s"):
        update(formed, request)
    assert (formed.has_job, formed.calls, formed.files.read("etcd.env")) == (True, [], before)

    def once_online() -> None:
        formed.online = 0.0
        update(formed, request)
        assert running(formed).environment["ETCD_X"] == "1"

    tried(lambda: update(formed, request), once_online, mentions=["systemctl list-jobs"])


def test_the_time_in_the_queue_does_not_count_against_the_server(host: Booting) -> None:
    host.data_state, host.online, host.published = "absent", host.clock.now + 100, False
    host.on_sleep = lambda: setattr(host, "published", host.clock.now > host.online + 100)
    assert update(host, first_start(host)).pid


@pytest.mark.parametrize("failed_peers", [(), ("infra2",)])
def test_a_first_start_stays_queued(host: Booting, failed_peers: tuple[str, ...]) -> None:
    host.data_state, host.online = "absent", math.inf

    def attempt() -> None:
        host.has_job = False
        update(host, first_start(host, failed_peers=failed_peers))

    with pytest.raises(ServerFailed, match=r"network-online\.target"):
        attempt()
    assert host.has_job

    def once_started() -> None:
        host.online = 0.0
        update(host, first_start(host))
        assert host.files.read("bootstrap.env") is None

    tried(attempt, once_started, mentions=["systemctl list-jobs"])


def test_a_running_server_is_not_stopped_while_its_start_would_be_queued(formed: Booting) -> None:
    formed.online, before = formed.clock.now + 200, running(formed)
    request = request_for(formed, settings={"ETCD_X": "1"})
    with pytest.raises(Refused, match=r"network-online\.target"):
        update(formed, request)
    assert formed.process is before
    assert update(formed, request).actions[-1] == "restart etcd"


def test_a_stop_that_the_user_asks_for_cancels_the_start(formed: Booting) -> None:
    formed.boot(math.inf)
    assert stop(formed.context().service, check_mode=False) == ["stop etcd"]
    assert not formed.has_job


def test_server_without_changes_does_not_wait_for_the_queue(formed: Booting) -> None:
    formed.online = math.inf
    assert not update(formed, request_for(formed)).changed


def test_queued_update_keeps_its_rollback_target(formed: Booting) -> None:
    formed.process, formed.online = None, math.inf
    request = request_for(formed, action="start", settings={"ETCD_X": "1"}, start_timeout=2.0)
    with pytest.raises(ServerFailed):
        update(formed, request)
    assert formed.files.has_previous()


def test_queued_start_without_changes_leaves_no_unfinished_update(formed: Booting) -> None:
    formed.process, formed.online = None, math.inf
    with pytest.raises(ServerFailed):
        update(formed, request_for(formed, action="start", start_timeout=2.0))
    assert not formed.files.has_previous()


def test_phase_wait_polls_a_queued_start_about_once_a_second_and_then_fails(formed: Booting) -> None:
    formed.boot(math.inf)
    formed.on_sleep = sleeps = mock.Mock()
    with pytest.raises(ServerFailed, match=NETWORK[0]):
        update(formed, request_for(formed, action="start", start_timeout=30.0, return_after=1.0), "wait")
    assert 30 <= sleeps.call_count < 45
