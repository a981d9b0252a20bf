# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A restored cluster is verified: it accepts writes, and its members have the same data."""

from __future__ import annotations

import math
import re
import typing as t
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.verify import verify_cluster
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import NotFound, Unavailable
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Alarm
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock


class FakeClient:
    """A member ``1f`` whose hash takes ``hash_seconds``, after it has failed ``failures`` times."""

    def __init__(self, endpoint: str, clock: FakeClock, *, hash_seconds: float = 0, failures: float = 0) -> None:
        self.endpoint, self.is_hashed = endpoint, False
        self.keys: dict[bytes, bytes] = {}
        self.active_alarms: list[Alarm] = []
        self.database_bytes = 1 << 20
        self._clock, self._hash_seconds, self._failures = clock, hash_seconds, failures

    def members(self) -> list[mock.Mock]:
        return [mock.Mock(id="1f")]

    def alarms(self) -> list[Alarm]:
        return list(self.active_alarms)

    def disarm(self, alarm: Alarm) -> None:
        self.active_alarms.remove(alarm)

    def put(self, key: bytes, value: bytes) -> int:
        self.keys[key] = value
        return 7

    def get(self, key: bytes) -> bytes | None:
        return self.keys.get(key)

    def delete(self, key: bytes) -> None:
        self.keys.pop(key, None)

    def status(self) -> mock.Mock:
        return mock.Mock(db_size=self.database_bytes)

    def hash_kv(self, _revision: int, timeout: float) -> tuple[int, int]:
        self._failures -= 1
        if self._failures >= 0:
            raise Unavailable("future revision")
        self._clock.now += self._hash_seconds
        self.is_hashed = True
        return 1, 0


def verify(clock: FakeClock, *clients: t.Any) -> list[str]:
    return verify_cluster(clients, clock, 1.0)


def test_only_the_alarms_of_former_members_are_disarmed_and_no_key_is_left() -> None:
    clock = FakeClock(10_000.0)
    client = FakeClient("u1", clock)
    client.active_alarms = [Alarm("1f", "NOSPACE"), Alarm("0e", "CORRUPT")]
    assert re.search("CORRUPT.*0e", verify(clock, client)[0])
    assert (client.active_alarms, client.keys) == ([Alarm("1f", "NOSPACE")], {})


def test_a_cluster_that_loses_a_write_fails(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = FakeClock(10_000.0)
    monkeypatch.setattr(FakeClient, "put", lambda *_arguments: 7)
    with pytest.raises(Unavailable):
        verify(clock, FakeClient("u1", clock))


@pytest.mark.parametrize(
    ("first_member", "are_all_compared"),
    [
        pytest.param({"hash_seconds": 0.5}, True, id="fast enough"),
        pytest.param({"hash_seconds": 0.6}, False, id="clients have to wait"),
        pytest.param({"failures": 3}, True, id="catches up"),
        pytest.param({"failures": math.inf}, False, id="never answers"),
    ],
)
def test_members_are_compared_unless_that_takes_too_long(
    first_member: dict[str, float], are_all_compared: bool
) -> None:
    clock = FakeClock(10_000.0)
    second = FakeClient("u2", clock)
    actions = verify(clock, FakeClient("u1", clock, **first_member), second)
    assert (second.is_hashed, "members" in actions[-1]) == (are_all_compared, are_all_compared)


def test_a_restore_does_not_wait_for_a_server_that_cannot_hash(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = FakeClock(10_000.0)
    began = clock.monotonic()
    monkeypatch.setattr(FakeClient, "hash_kv", mock.Mock(side_effect=NotFound("Not Found")))
    actions = verify(clock, FakeClient("u1", clock), FakeClient("u2", clock))
    assert clock.monotonic() == began
    assert "members" not in actions[-1]


@pytest.mark.parametrize(("size", "is_hashed"), [(256 << 20, True), ((256 << 20) + 1, False)])
def test_databases_are_compared_up_to_256_mib(size: int, is_hashed: bool) -> None:
    clock = FakeClock(10_000.0)
    client = FakeClient("u1", clock)
    client.database_bytes = size
    verify(clock, client)
    assert client.is_hashed == is_hashed
