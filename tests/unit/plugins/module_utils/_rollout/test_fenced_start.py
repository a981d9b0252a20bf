# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An update meets a start that fencing keeps waiting."""

from __future__ import annotations

import dataclasses
import math
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import ServerFailed
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedService
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    Host,
    request_for,
    running,
    update,
)

DOUBT = "ams1 cannot be identified"


class Doubting(Host):
    """A host whose starts wait until the time ``doubt_ends``, or until the setting ``ETCD_REPAIRED`` is written."""

    def __init__(self, root: Path) -> None:
        super().__init__(root)
        self.doubt_ends = 0.0
        self.is_waiting = False

    def _run(self) -> None:
        is_repaired = "ETCD_REPAIRED" in (self.files.environment() or {})
        self.process, self.is_waiting = None, self.clock.now < self.doubt_ends and not is_repaired
        if not self.is_waiting:
            super()._run()

    def observed(self) -> ObservedService:
        if self.is_waiting:
            self._run()
        observed = super().observed()
        if self.is_waiting:
            return dataclasses.replace(observed, state="activating", queued=True, fenced=DOUBT)
        return observed

    def stop(self) -> None:
        self.is_waiting = False
        super().stop()

    def boot(self, doubt_seconds: float) -> None:
        self.doubt_ends = self.clock.now + doubt_seconds
        self._run()


@pytest.fixture
def host(tmp_path: Path) -> Doubting:
    return Doubting(tmp_path)


def test_a_passing_doubt_is_awaited(formed: Doubting) -> None:
    formed.boot(40)
    formed.on_sleep = sleeps = mock.Mock()
    assert update(formed, request_for(formed, action="start", wait_for_quorum=False)).pid
    assert sleeps.call_count < 55, "about one check a second is enough"


def test_an_update_that_ends_the_doubt_is_written_at_once(formed: Doubting) -> None:
    formed.boot(math.inf)
    request = request_for(formed, action="start", wait_for_quorum=False, settings={"ETCD_REPAIRED": "1"})
    update(formed, request)
    assert "ETCD_REPAIRED" in running(formed).environment


def test_a_lasting_doubt_fails_the_run_with_its_reason_and_the_start_keeps_waiting(formed: Doubting) -> None:
    formed.boot(math.inf)
    with pytest.raises(ServerFailed, match=rf"{DOUBT}.*touch /run/etcd-fence\.override"):
        update(formed, request_for(formed, action="start", wait_for_quorum=False))
    assert formed.is_waiting
