# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.lock import LOCK_HELD_REMEDY
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import (
    InvalidInput,
    NoSpace,
    PermissionDenied,
    Refused,
    Unauthenticated,
    Unreachable,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member, ObservedEndpoint
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.update import ServerUpdate
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    ME,
    URLS,
    B,
    C,
    Client,
    FakeLock,
    Host,
    request_for,
    running,
    update,
    update_with_lock,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def test_lock_is_taken_and_released(formed: Host) -> None:
    lock = FakeLock()
    update_with_lock(formed, lock)
    assert formed.calls == ["restart"]
    assert next(entry for entry in lock.log if entry != "renew").startswith("take")
    assert lock.log[-1] == "release"


def test_update_waits_for_the_lock(formed: Host) -> None:
    lock = FakeLock(others=3)
    update_with_lock(formed, lock)
    assert len([entry for entry in lock.log if entry.startswith("take")]) == 4
    assert formed.calls == ["restart"]


def test_cluster_is_checked_again_with_the_lock(formed: Host) -> None:
    lock = FakeLock()

    def take_it(clients: t.Sequence[t.Any]) -> str:
        lock.held, formed.healthy_peers = True, {B}
        return ""

    lock.try_acquire = take_it  # type: ignore[method-assign]
    with pytest.raises(Refused, match="infra3"):
        update_with_lock(formed, lock, gate_timeout=1.0)
    assert formed.calls == []
    assert lock.log[-1] == "release"


def test_lock_lost_while_waiting_is_taken_again(formed: Host) -> None:
    lock = FakeLock()
    formed.healthy_peers = {B}

    def come_back() -> None:
        if formed.clock.now > 1015:
            lock.held, formed.healthy_peers = False, {B, C}

    lock.held, formed.on_sleep = True, come_back
    update_with_lock(formed, lock)
    assert len([entry for entry in lock.log if entry.startswith("take")]) == 1
    assert formed.calls == ["restart"]


def test_no_restart_after_the_lock_expired(formed: Host) -> None:
    lock = FakeLock()
    before = formed.files.read("etcd.env")

    def lose_it() -> None:
        lock.log.append("renew")
        lock.held = lock.held and formed.files.read("etcd.env") == before

    lock.renew = lose_it  # type: ignore[method-assign]
    with pytest.raises(Refused) as caught:
        update_with_lock(formed, lock)
    assert caught.value.details["temporary"]
    assert "restart" not in formed.calls
    assert formed.files.read("etcd.env") == before
    tried(
        lambda: update_with_lock(formed, lock),
        lambda: update_with_lock(formed, FakeLock()),
    )


def test_lock_holder_is_reported(formed: Host) -> None:
    lock = FakeLock(others=1000)
    with pytest.raises(Refused, match="etcd1 on elsewhere"):
        update_with_lock(formed, lock, gate_timeout=2.0)
    assert formed.calls == []
    tried(
        lambda: update_with_lock(formed, lock, gate_timeout=2.0),
        lambda: update_with_lock(formed, FakeLock()),
        mentions=["10"],
    )


def test_gate_times_out_if_each_check_outlasts_the_lock(formed: Host) -> None:
    lock = FakeLock()

    def observe() -> None:
        formed.clock.now += 9.0
        lock.held = False

    lock.renew = observe  # type: ignore[method-assign]
    with pytest.raises(Refused, match="60 s") as caught:
        update_with_lock(formed, lock, gate_timeout=60.0)
    assert caught.value.remedy == LOCK_HELD_REMEDY
    assert formed.calls == []


@pytest.mark.parametrize("error", [Unauthenticated("user name is empty."), NoSpace("database space exceeded.")])
def test_update_without_the_lock_is_noted(formed: Host, error: Exception) -> None:
    result = update_with_lock(formed, FakeLock(error=error))
    assert formed.calls == ["restart"]
    assert any(str(error).rstrip(".") in note for note in result.notes)


def test_a_user_without_permissions_restarts_nothing(formed: Host) -> None:
    with pytest.raises(Refused, match="permission denied") as caught:
        update_with_lock(formed, FakeLock(error=PermissionDenied("permission denied.")))
    assert "etcd_auth_user" in caught.value.remedy
    assert formed.calls == []


def test_unusable_client_urls_of_peers_are_skipped(formed: Host) -> None:
    formed.more_urls = ("unix:///run/etcd.sock",)
    lock = FakeLock()
    update_with_lock(formed, lock)
    assert "take 2" in lock.log
    assert formed.calls == ["restart"]
    upgrade = request_for(formed, "3.6.16", peers=("unix:///run/etcd.sock", URLS[B], URLS[C]))
    assert update(formed, upgrade).actions[-1] == "restart etcd"


def test_a_distant_majority_has_time_to_answer(formed: Host) -> None:
    formed.latency = 1.0
    assert update(formed, request_for(formed, settings={"ETCD_X": "1"})).changed


@pytest.mark.parametrize("url", ["http://127.0.0.1:7379", "https://127.0.0.1:2379"])
def test_a_single_member_takes_the_lock_where_it_serves_before_the_restart(
    formed: Host, monkeypatch: pytest.MonkeyPatch, url: str
) -> None:
    used: list[t.Any] = []

    class Lock(FakeLock):
        def try_acquire(self, clients: t.Sequence[t.Any]) -> str:
            used.extend(clients)
            return super().try_acquire(clients)

    monkeypatch.setitem(URLS, "after", url)
    monkeypatch.setattr(Host, "members", lambda _self: (Member(ME, "infra1", (), (URLS[ME],)),))

    def connect(where: str) -> t.Any:
        client = Client(formed, where)
        client.id = ME
        return client

    context = dataclasses.replace(formed.context(), connect=connect, lock=t.cast("t.Any", Lock()))
    ServerUpdate(context, request_for(formed, settings={"ETCD_LISTEN_CLIENT_URLS": url}, peers=())).run()
    assert [client.endpoint for client in used] == [URLS[ME], url]


def test_a_server_is_connected_to_again_after_its_restart(formed: Host) -> None:
    """It may have a certificate of another authority, and a client only trusts those that it was created with."""
    servers = []

    def connect(url: str) -> t.Any:
        if url == URLS[ME]:
            servers.append(running(formed).pid)
        return Client(formed, url)

    before = running(formed).pid
    context = dataclasses.replace(formed.context(), connect=connect)
    ServerUpdate(context, request_for(formed, settings={"ETCD_TRUSTED_CA_FILE": "/new.crt"})).run()
    assert servers == [before, running(formed).pid]


def test_no_restart_without_a_member_for_the_lock(formed: Host) -> None:
    """The server has no usable certificate for its clients, and the others are not healthy."""

    def connect(url: str) -> t.Any:
        if url == URLS[ME]:
            raise InvalidInput("ca.crt holds no certificate")
        return Client(formed, url)

    def check_endpoints(clients: t.Sequence[t.Any], _timeout: float) -> tuple[ObservedEndpoint, ...]:
        return tuple(ObservedEndpoint(client.endpoint, healthy=False, members=formed.members()) for client in clients)

    lock = t.cast("t.Any", FakeLock())
    context = dataclasses.replace(formed.context(), connect=connect, check_endpoints=check_endpoints, lock=lock)
    request = request_for(formed, settings={"ETCD_X": "1"}, allow_downtime=True, gate_timeout=15.0)
    with pytest.raises(Refused) as caught:
        ServerUpdate(context, request).run()
    assert caught.value.remedy == LOCK_HELD_REMEDY
    assert formed.calls == []


def test_no_lock_without_restart(formed: Host) -> None:
    lock = FakeLock(others=1000)
    ServerUpdate(dataclasses.replace(formed.context(), lock=t.cast("t.Any", lock)), request_for(formed)).run()
    assert not any(entry.startswith("take") for entry in lock.log)


def test_lock_is_renewed_while_the_server_starts(formed: Host) -> None:
    lock = FakeLock()
    moments: list[float] = []
    lock.renew = lambda: moments.append(formed.clock.now)  # type: ignore[method-assign]
    formed.published = False

    def publish() -> None:
        formed.published = formed.clock.now > 1050

    formed.on_sleep = publish
    update_with_lock(formed, lock)
    assert formed.clock.now > 1050
    assert max(later - sooner for sooner, later in zip(moments, [*moments[1:], formed.clock.now])) < 1


def test_wait_while_no_member_grants_the_lock(formed: Host) -> None:
    lock = FakeLock(error=Unreachable("http://b:2379 is not there.", endpoint="http://b:2379"))
    with pytest.raises(Refused, match="http://b:2379"):
        update_with_lock(formed, lock, gate_timeout=1.0)
    assert formed.calls == []


def test_unhealthy_member_restarts_without_the_lock(formed: Host) -> None:
    running(formed).environment["ETCD_BEHAVE"] = "sick"
    update_with_lock(formed, FakeLock(others=1000))
    assert formed.calls == ["restart"]
