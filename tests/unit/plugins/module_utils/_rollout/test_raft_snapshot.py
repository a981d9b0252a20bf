# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    APPLIED,
    B,
    FakeLock,
    Host,
    Killed,
    expect_rollback,
    first_start,
    request_for,
    running,
    update,
    update_with_lock,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def test_previous_release_takes_a_snapshot_first(formed: Host) -> None:
    formed.snapshot_index = 40
    observed: list[tuple[str, str]] = []
    restart = formed.restart

    def watch() -> None:
        restart()
        one = running(formed)
        observed.append((one.version, one.environment.get("ETCD_SNAPSHOT_COUNT", "")))

    formed.restart = watch  # type: ignore[method-assign]
    result = update(formed, request_for(formed, "3.7.3", snapshot_index=50))
    assert observed == [("3.6.14", str(APPLIED - 40 - 1)), ("3.7.3", "")]
    assert formed.snapshot_index == APPLIED
    assert [action for action in result.actions if "raft snapshot" in action]
    assert not formed.files.has_previous()
    assert "ETCD_SNAPSHOT_COUNT" not in (formed.files.read("etcd.env") or "")


@pytest.mark.parametrize("taken", [50, 60])
def test_existing_snapshot_is_enough(formed: Host, taken: int) -> None:
    formed.snapshot_index = taken
    result = update(formed, request_for(formed, "3.7.3", snapshot_index=50))
    assert not [action for action in result.actions if "raft snapshot" in action]
    assert running(formed).version == "3.7.3"


@pytest.mark.parametrize("down", [False, True])
def test_second_restart_passes_the_gate_again(formed: Host, down: bool) -> None:
    formed.snapshot_index = 40
    if down:
        formed.process = None
    running, run = formed.process, formed._run

    def run_and_lose_another() -> None:
        run()
        formed.healthy_peers = {B}

    formed._run = run_and_lose_another  # type: ignore[method-assign]
    wished = {"action": "start", "wait_for_quorum": False} if down else {}
    with pytest.raises(Refused, match=r"infra1.*infra3"):
        update(formed, request_for(formed, "3.7.3", snapshot_index=50, gate_timeout=1.0, **wished))
    assert formed.process is not running
    assert formed.process is not None
    assert formed.process.version == "3.6.14"
    assert formed.files.release() == formed.release("3.6.14")


def test_no_restart_for_a_snapshot_after_the_lock_expired(formed: Host) -> None:
    formed.snapshot_index = 40
    lock, save_previous = FakeLock(), formed.files.save_previous

    def save_slowly(**options: t.Any) -> None:
        lock.held = False
        save_previous(**options)

    formed.files.save_previous = save_slowly  # type: ignore[method-assign]
    with pytest.raises(Refused) as caught:
        update_with_lock(formed, lock, version="3.7.3", snapshot_index=50)
    assert caught.value.details["temporary"]
    assert "restart" not in formed.calls
    assert not formed.files.has_previous()


def test_stopped_server_takes_a_snapshot_first(formed: Host) -> None:
    formed.process = None
    update(formed, request_for(formed, "3.7.3", action="start", wait_for_quorum=False, snapshot_index=50))
    assert [call for call in formed.calls if call in ("start", "restart")][-2:] == ["start", "restart"]
    assert running(formed).version == "3.7.3"
    assert formed.snapshot_index == APPLIED


def test_new_release_does_not_start_without_snapshot(formed: Host) -> None:
    formed.snapshots = False
    with expect_rollback(match=r"3\.6\.14.* 50 "):
        update(formed, request_for(formed, "3.7.3", snapshot_index=50))
    assert running(formed).version == "3.6.14"
    assert "ETCD_SNAPSHOT_COUNT" not in running(formed).environment


def test_rollback_after_snapshot(formed: Host) -> None:
    with expect_rollback():
        update(formed, request_for(formed, "3.7.3", settings={"ETCD_BEHAVE": "exit"}, snapshot_index=50))
    assert running(formed).version == "3.6.14"
    assert "ETCD_SNAPSHOT_COUNT" not in running(formed).environment


def test_resume_after_kill_between_snapshot_and_start(formed: Host) -> None:
    update(formed, request_for(formed, "3.7.3", snapshot_index=50))
    assert formed.calls == ["restart", "restart"]
    for point in (1, 2):
        host = Host(formed.root / f"killed-{point}")
        host.data_state = "absent"
        update(host, first_start(host))
        host.kill_at = point
        with pytest.raises(Killed):
            update(host, request_for(host, "3.7.3", snapshot_index=50))
        host.kill_at = 0
        update(host, request_for(host, "3.7.3", snapshot_index=50))
        assert running(host).version == "3.7.3"
        assert host.snapshot_index == APPLIED
        assert not host.files.has_previous()


def test_rollback_after_a_kill_during_the_snapshot_restores_its_count(formed: Host) -> None:
    update(formed, request_for(formed, settings={"ETCD_SNAPSHOT_COUNT": "50000"}))
    formed.snapshot_index = 40
    settings = {"ETCD_SNAPSHOT_COUNT": "50000", "ETCD_BEHAVE": "exit"}
    request = request_for(formed, "3.7.3", snapshot_index=50, settings=settings)
    formed.calls.clear()
    restart = formed.restart

    def die() -> None:
        restart()
        raise Killed

    formed.restart = die  # type: ignore[method-assign]
    with pytest.raises(Killed):
        update(formed, request)
    assert running(formed).environment["ETCD_SNAPSHOT_COUNT"] == str(APPLIED - 40 - 1)
    formed.restart = restart  # type: ignore[method-assign]
    with expect_rollback():
        update(formed, request)
    assert running(formed).environment["ETCD_SNAPSHOT_COUNT"] == "50000"


def test_unmanaged_server_must_be_adopted_before_it_can_take_a_snapshot(formed: Host) -> None:
    formed.files.clear()
    formed.written = formed.loaded = "theirs"
    formed._run()
    formed.snapshot_index = 40

    def upgrade() -> None:
        update(formed, request_for(formed, "3.7.3", snapshot_index=50))

    def adopt_first() -> None:
        update(formed, request_for(formed, "3.6.16"))
        upgrade()

    tried(upgrade, adopt_first, mentions=["3.7.3"])


def test_lock_is_renewed_until_the_snapshot_is_taken(formed: Host) -> None:
    formed.snapshots, lock = False, FakeLock()
    taken_at = formed.clock.now + 5

    def take_snapshot() -> None:
        if formed.clock.now >= taken_at:
            formed.snapshot_index = 50
        assert lock.log[-1] == "renew"
        lock.log.append("sleep")

    formed.on_sleep = take_snapshot
    update_with_lock(formed, lock, version="3.7.3", snapshot_index=50)
    assert running(formed).version == "3.7.3"


def test_snapshot_is_taken_where_the_data_is_now(formed: Host) -> None:
    """A killed run has moved the data, so the directory in the previous settings is outdated."""
    data_dir = str(formed.root / "data")
    request = request_for(formed, "3.7.3", snapshot_index=50, settings={"ETCD_DATA_DIR": data_dir})
    formed.process = None
    formed.files.write_environment({**request.environment, "ETCD_DATA_DIR": str(formed.root / "old")})
    formed.files.save_previous(unit=formed.unit())
    formed.files.write_environment(request.environment)
    formed.kill_at = 2
    with pytest.raises(Killed):
        update(formed, request)
    assert (running(formed).version, running(formed).environment["ETCD_DATA_DIR"]) == ("3.6.14", data_dir)


def test_no_snapshot_is_taken_without_previous_settings(formed: Host) -> None:
    formed.process = None
    (formed.root / "etc" / "etcd.env").unlink()
    with pytest.raises(Refused):
        update(formed, request_for(formed, "3.7.3", action="start", snapshot_index=50))
    assert formed.process is None
