# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import ServerFailed
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import Files
from ansible_collections.quorum.etcd.plugins.module_utils._machine import locks
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.context import UpdateResult
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.local import run_locked
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    THEIRS,
    Etcd,
    Host,
    check,
    first_start,
    request_for,
    update,
)

OPTIONS = {"state": "started", "gate_timeout": 1.0, "start_timeout": 1.0}


@pytest.fixture(autouse=True)
def private_lock_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(locks, "LOCK_DIRECTORY", str(tmp_path / "locks"))


def test_the_record_of_an_adoption_names_no_variables(host: Host) -> None:
    """They differ in spelling and in defaults, which would look like changed settings in the status."""
    host.written = host.loaded = "theirs"
    host.process = Etcd(host, THEIRS, host.release("3.6.14") + "/etcd")
    for reason, value in (("adopt", "1"), ("restart", "2")):
        request = request_for(host, settings={"ETCD_X": value})
        run_locked(host.context(), {**OPTIONS, "reason": reason}, lambda request=request: update(host, request))  # type: ignore[misc]
    assert [change.text for change in host.files.observed().past_changes] == ["adopt", "restart: ETCD_X"]


def recorded(host: Host, change: t.Callable[[], UpdateResult], *, dry: bool = False, **options: str) -> list[str]:
    """Make a change under the lock of the instance, and return the entries of ``changes.log``."""
    run_locked(host.context(Files(host.files.config_dir, dry=dry)), {**OPTIONS, **options}, change)
    return [entry.text for entry in host.files.observed().past_changes]


def test_change_without_a_reason_is_recorded_by_its_actions_and_etcd_settings(formed: Host) -> None:
    request = request_for(formed, "3.6.16", settings={"ETCD_X": "1"})
    (entry,) = recorded(formed, lambda: update(formed, request))
    assert entry.endswith("restart etcd: ETCD_X")


def test_only_real_changes_are_recorded(formed: Host) -> None:
    request = request_for(formed, settings={"ETCD_X": "1"})
    assert recorded(formed, lambda: update(formed, request_for(formed))) == []
    assert recorded(formed, lambda: check(formed, request), dry=True) == []
    assert len(recorded(formed, lambda: update(formed, request, "start"), phase="start")) == 1
    assert len(recorded(formed, lambda: update(formed, request, "wait"), phase="wait")) == 1


def test_nothing_is_recorded_for_an_instance_that_is_not_managed(host: Host) -> None:
    recorded(host, lambda: UpdateResult(actions=["stop etcd"]))
    assert not (host.root / "etc" / "changes.log").exists()


@pytest.mark.parametrize(("state", "is_created"), [("started", True), ("absent", False)])
def test_only_a_start_creates_the_configuration_directory(host: Host, state: str, is_created: bool) -> None:
    run_locked(host.context(), {**OPTIONS, "state": state}, UpdateResult)
    assert (host.root / "etc").exists() is is_created


@pytest.mark.parametrize(("options", "reason"), [({"reason": "restart"}, "restart"), ({}, "update")])
def test_rolled_back_update_is_recorded(formed: Host, options: dict[str, str], reason: str) -> None:
    with pytest.raises(ServerFailed):
        run_locked(
            formed.context(),
            {**OPTIONS, **options},
            lambda: update(formed, request_for(formed, settings={"ETCD_BEHAVE": "exit"})),
        )
    (entry,) = formed.files.observed().past_changes
    assert entry.text.startswith(f"{reason}: ETCD_BEHAVE; failed")
    assert "rolled back" in entry.text


def test_failed_first_start_is_not_recorded_as_rolled_back(host: Host) -> None:
    host.data_state = "absent"
    with pytest.raises(ServerFailed):
        recorded(host, lambda: update(host, first_start(host, settings={"ETCD_BEHAVE": "exit"})), reason="bootstrap")
    assert [entry.text for entry in host.files.observed().past_changes] == ["bootstrap; failed"]
