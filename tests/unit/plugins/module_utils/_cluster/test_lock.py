# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.lock import (
    CALL_TIMEOUT_SECONDS,
    KEY,
    RENEW_INTERVAL_SECONDS,
    TTL_SECONDS,
    Lock,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Unauthenticated, Unreachable
from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeCluster, FakeTransport


class Scene:
    """A cluster, and a clock that stands until it is moved."""

    def __init__(self) -> None:
        self.cluster = FakeCluster()
        self.time = 100.0

    def clients(self) -> list[Client]:
        return [Client(FakeTransport(self.cluster, member.url)) for member in self.cluster.members.values()]

    def lock(self, holder: str) -> Lock:
        return Lock(holder, lambda: self.time)


@pytest.fixture(name="scene")
def scene_fixture() -> Scene:
    return Scene()


def test_second_run_is_told_who_holds_the_lock(scene: Scene) -> None:
    first, second = scene.lock("etcd1 on a"), scene.lock("etcd2 on b")
    assert first.try_acquire(scene.clients()) == ""
    assert (first.held, second.try_acquire(scene.clients()), second.held) == (True, "etcd1 on a", False)
    first.release()
    assert second.try_acquire(scene.clients()) == ""
    assert not first.held


def test_lock_is_free_once_its_lease_has_expired(scene: Scene) -> None:
    scene.lock("killed").try_acquire(scene.clients())
    scene.clients()[0].lease_revoke(scene.cluster.leased[KEY])
    assert scene.lock("next").try_acquire(scene.clients()) == ""


def test_a_lock_expires_before_its_lease(scene: Scene) -> None:
    """With long election timeouts, etcd keeps leases for longer than they were asked for."""
    killed, waiting = scene.lock("killed"), scene.lock("next")
    killed.try_acquire(scene.clients())
    assert waiting.try_acquire(scene.clients()) == "killed"
    scene.time += TTL_SECONDS - 1
    assert waiting.try_acquire(scene.clients()) == "killed"
    scene.time += 1
    assert not killed.held
    assert waiting.try_acquire(scene.clients()) == ""
    killed.renew()
    assert (killed.held, waiting.held) == (False, True)


def test_a_renewed_lock_does_not_expire(scene: Scene) -> None:
    running, waiting = scene.lock("running"), scene.lock("next")
    running.try_acquire(scene.clients())
    for _second in range(3 * TTL_SECONDS):
        assert waiting.try_acquire(scene.clients()) == "running"
        scene.time += 1
        running.renew()
    assert running.held


def test_lock_is_acquired_although_the_response_was_lost(scene: Scene) -> None:
    lock = scene.lock("etcd1")
    scene.cluster.loses.append("KV/Txn")
    assert lock.try_acquire(scene.clients()) == ""
    assert lock.held


def test_renewal_moves_the_key_to_a_new_lease(scene: Scene) -> None:
    lock = scene.lock("etcd1")
    lock.try_acquire(scene.clients())
    before = scene.cluster.leased[KEY]
    lock.renew()
    assert scene.cluster.leased[KEY] == before
    scene.time += RENEW_INTERVAL_SECONDS
    lock.renew()
    assert scene.cluster.leased[KEY] != before
    assert scene.cluster.unrevoked_leases == {scene.cluster.leased[KEY]}
    lock.release()
    assert KEY not in scene.cluster.keys


def test_renew_retries_after_a_failure(scene: Scene) -> None:
    lock = scene.lock("etcd1")
    lock.try_acquire(scene.clients())
    scene.time += RENEW_INTERVAL_SECONDS + 1
    scene.cluster.hangs += ["Lease/LeaseGrant"] * 3
    lock.renew()
    scene.time += RENEW_INTERVAL_SECONDS + 1
    lock.renew()
    scene.time += RENEW_INTERVAL_SECONDS
    assert lock.held
    lock.release()
    assert KEY not in scene.cluster.keys


def test_lock_is_not_held_after_a_long_pause(scene: Scene) -> None:
    lock = scene.lock("etcd1")
    lock.try_acquire(scene.clients())
    scene.time += TTL_SECONDS - CALL_TIMEOUT_SECONDS
    assert not lock.held
    assert lock.try_acquire(scene.clients()) == ""
    assert lock.held


def test_lock_is_lost_to_another_run_after_it_expired(scene: Scene) -> None:
    lock, other = scene.lock("etcd1"), scene.lock("etcd2")
    lock.try_acquire(scene.clients())
    scene.clients()[0].lease_revoke(scene.cluster.leased[KEY])
    assert other.try_acquire(scene.clients()) == ""
    scene.time += RENEW_INTERVAL_SECONDS
    lock.renew()
    assert (lock.held, other.held) == (False, True)
    assert lock.try_acquire(scene.clients()) == "etcd2"
    lock.release()
    assert scene.cluster.keys[KEY]


def test_renew_takes_an_expired_lock_again(scene: Scene) -> None:
    lock = scene.lock("etcd1")
    lock.try_acquire(scene.clients())
    scene.clients()[0].lease_revoke(scene.cluster.leased[KEY])
    scene.time += TTL_SECONDS
    assert not lock.held
    lock.renew()
    assert lock.held


def test_renew_after_a_lost_answer(scene: Scene) -> None:
    lock, other = scene.lock("etcd1"), scene.lock("etcd2")
    lock.try_acquire(scene.clients())
    scene.time += RENEW_INTERVAL_SECONDS
    scene.cluster.loses.append("KV/Txn")
    lock.renew()
    assert lock.held
    assert other.try_acquire(scene.clients()) == "etcd1"
    scene.time += TTL_SECONDS - RENEW_INTERVAL_SECONDS
    lock.renew()
    assert lock.held


def test_renewal_recovers_after_all_responses_were_lost(scene: Scene) -> None:
    lock = scene.lock("etcd1")
    lock.try_acquire(scene.clients())
    scene.time += RENEW_INTERVAL_SECONDS
    scene.cluster.loses += ["KV/Txn"]
    scene.cluster.hangs += ["KV/Txn"] * 2
    lock.renew()
    scene.time += RENEW_INTERVAL_SECONDS
    lock.renew()
    assert lock.held
    lock.release()
    assert KEY not in scene.cluster.keys


def test_unused_lease_is_revoked(scene: Scene) -> None:
    lock = scene.lock("etcd1")
    scene.cluster.hangs += ["KV/Txn"] * 3
    with pytest.raises(Unreachable):
        lock.try_acquire(scene.clients())
    assert not lock.held
    assert scene.cluster.unrevoked_leases
    lock.release()
    assert not scene.cluster.unrevoked_leases


def test_failed_login_is_raised(scene: Scene) -> None:
    scene.cluster.users = {"root": "secret"}
    with pytest.raises(Unauthenticated):
        scene.lock("etcd1").try_acquire(scene.clients())


def test_lock_is_not_held_if_no_server_answers(scene: Scene) -> None:
    lock = scene.lock("etcd1")
    scene.cluster.hangs += ["Lease/LeaseGrant"] * 3
    with pytest.raises(Unreachable):
        lock.try_acquire(scene.clients())
    assert not lock.held
    lock.release()


# --- at the edges ---------------------------------------------------------------------------------------------------


def test_renew_only_when_due(scene: Scene) -> None:
    """A turn asks for it at each look at its server, several times a second."""
    lock = scene.lock("etcd1")
    lock.try_acquire(scene.clients())
    asked = len(scene.cluster.asked)
    for _observe in range(10):
        scene.time += RENEW_INTERVAL_SECONDS / 20
        lock.renew()
    assert len(scene.cluster.asked) == asked


def test_failed_renewal_is_not_retried_at_once(scene: Scene) -> None:
    lock = scene.lock("etcd1")
    lock.try_acquire(scene.clients())
    scene.time += RENEW_INTERVAL_SECONDS
    scene.cluster.hangs += ["Lease/LeaseGrant"] * 3
    lock.renew()
    asked = len(scene.cluster.asked)
    lock.renew()
    assert len(scene.cluster.asked) == asked


def test_lease_counts_from_its_request(scene: Scene, monkeypatch: pytest.MonkeyPatch) -> None:
    """It may have begun as soon as it was asked for."""
    grant = Client.lease_grant

    def slowly(self: Client, ttl: int, **options: t.Any) -> int:
        lease = grant(self, ttl, **options)
        scene.time += CALL_TIMEOUT_SECONDS
        return lease

    monkeypatch.setattr(Client, "lease_grant", slowly)
    lock = scene.lock("etcd1")
    begun = scene.time
    lock.try_acquire(scene.clients())
    scene.time = begun + TTL_SECONDS - CALL_TIMEOUT_SECONDS
    assert not lock.held


def test_lock_is_released_at_the_end_of_its_block(scene: Scene) -> None:
    lock = scene.lock("etcd1")
    with contextlib.suppress(RuntimeError), lock:
        lock.try_acquire(scene.clients())
        raise RuntimeError
    assert KEY not in scene.cluster.keys


def test_renewal_does_not_acquire_the_lock(scene: Scene) -> None:
    lock = scene.lock("etcd1")
    lock.try_acquire(scene.clients())
    lock.release()
    scene.time += RENEW_INTERVAL_SECONDS
    lock.renew()
    assert KEY not in scene.cluster.keys


def test_lock_can_be_acquired_again_right_after_its_release(scene: Scene) -> None:
    lock = scene.lock("etcd1")
    lock.try_acquire(scene.clients())
    lock.release()
    assert lock.try_acquire(scene.clients()) == ""
    assert scene.cluster.unrevoked_leases == {scene.cluster.leased[KEY]}


def test_waiting_run_reuses_its_lease(scene: Scene) -> None:
    scene.lock("running").try_acquire(scene.clients())
    waiting = scene.lock("next")
    for _attempt in range(3):
        waiting.try_acquire(scene.clients())
    assert scene.cluster.leases == 2


def test_lock_is_not_held_if_other_runs_win_each_attempt(scene: Scene, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Client, "write_if", lambda *_arguments, **_options: None)
    lock = scene.lock("etcd1")
    assert lock.try_acquire(scene.clients())
    assert not lock.held
