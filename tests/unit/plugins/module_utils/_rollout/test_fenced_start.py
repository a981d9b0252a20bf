# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""An update meets a start that fencing keeps waiting."""

from __future__ import annotations

import dataclasses
import math
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.skipped_checks import FENCING_CHECK
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import ServerFailed
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedService
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.datadir import mark_restored
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.restore_note import NEEDS_RUN
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.host_tool import start_permit
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.context import UpdateResult
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    Host,
    request_for,
    running,
    update,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

DOUBT = "ams1 cannot be identified"


class Doubting(Host):
    """A host whose starts wait until the time ``doubt_ends``, the setting ``ETCD_REPAIRED``, or an override."""

    def __init__(self, root: Path) -> None:
        super().__init__(root)
        self.doubt_ends = 0.0
        self.is_waiting = False

    @property
    def permit(self) -> start_permit.Permit | None:
        return start_permit.read_permit(self.name, self.clock.monotonic())

    def _run(self) -> None:
        is_repaired = "ETCD_REPAIRED" in (self.files.environment() or {})
        is_overridden = self.permit is not None and self.permit.overrides_doubts
        self.process, self.is_waiting = None, self.clock.now < self.doubt_ends and not (is_repaired or is_overridden)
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
def host(tmp_path: Path) -> t.Iterator[Doubting]:
    with mock.patch.object(start_permit, "_DIRECTORY", str(tmp_path)):
        yield Doubting(tmp_path)


def start_with_fencing(host: Doubting, phase: str = "turn", **options: t.Any) -> UpdateResult:
    unit = f"ExecStartPre=systemd-run --unit={host.name}-fence true"
    return update(host, request_for(host, action="start", wait_for_quorum=False, unit=unit, **options), phase)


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


def test_the_remedy_of_a_lasting_doubt_ends_the_wait(formed: Doubting) -> None:
    formed.boot(math.inf)
    tried(
        lambda: start_with_fencing(formed),
        lambda: start_with_fencing(formed, skip_start_checks=(FENCING_CHECK,)),
        mentions=[f"etcd_skip_start_checks={FENCING_CHECK}"],
    )


def test_only_restored_data_gets_a_permit_which_expires_after_a_killed_run(formed: Doubting) -> None:
    formed.stop()
    start_with_fencing(formed)
    permits = [formed.permit]
    formed.stop()
    mark_restored(str(formed.root / "data"), [NEEDS_RUN])
    start_with_fencing(formed, "start")
    permits.append(formed.permit)
    formed.clock.sleep(start_permit.PERMIT_SECONDS)
    permits.append(formed.permit)
    assert [permit is not None for permit in permits] == [False, True, False]


def test_the_permit_lasts_as_long_as_the_wait_and_ends_with_a_failure(formed: Doubting) -> None:
    mark_restored(str(formed.root / "data"), [NEEDS_RUN])
    formed.boot(math.inf)
    was_valid: list[bool] = []
    formed.on_sleep = lambda: was_valid.append(formed.permit is not None)
    with pytest.raises(ServerFailed):
        start_with_fencing(formed, start_timeout=3 * start_permit.PERMIT_SECONDS)
    assert len(was_valid) > 2 * start_permit.PERMIT_SECONDS, "the wait checks about once a second"
    assert all(was_valid)
    assert formed.permit is None
