# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""See also ``tests/integration/cluster/test_reconnect.py``."""

from __future__ import annotations

import contextlib
import types
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Unavailable
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir
from ansible_collections.quorum.etcd.plugins.module_utils._machine import waiting
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.reconnect import (
    address_redirects,
    interim_peer_urls,
    reconnect,
)
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


@pytest.fixture
def clock(monkeypatch: pytest.MonkeyPatch) -> FakeClock:
    """Replace the clock of both the deadline and the polling loop."""
    clock = FakeClock(1000.0)
    monkeypatch.setattr(f"{reconnect.__module__}.time", clock)
    monkeypatch.setattr(waiting, "time", clock)
    return clock


def test_old_addresses_are_redirected_to_the_new_addresses() -> None:
    listed = {"a": ("http://192.0.2.1:2380",), "b": ("http://192.0.2.2:2380",), "c": ("http://192.0.2.3:2380",)}
    moved = {"a": ("http://192.0.2.9:2380",), "b": ("http://192.0.2.2:2390",)}
    assert address_redirects(listed, moved) == {"192.0.2.1:2380": "192.0.2.9:2380", "192.0.2.2:2380": "192.0.2.2:2390"}
    assert interim_peer_urls(listed, moved) == moved


@pytest.mark.parametrize(
    ("first", "second", "respelled"),
    [
        ("https://192.0.2.1:2380", "https://192.0.2.2:2380", "https://[::ffff:192.0.2.2]:2380"),
        ("http://[2001:db8::1]:1", "http://[2001:db8::2]:1", "http://[2001:0DB8:0000:0000:0000:0000:0000:0002]:1"),
        ("http://one.example:2380", "http://two.example:2380", "http://TWO.EXAMPLE:2380"),
    ],
)
def test_exchanged_addresses_get_an_interim_spelling(first: str, second: str, respelled: str) -> None:
    """etcd accepts no URL twice, and the relay cannot tell them apart."""
    urls = interim_peer_urls({"a": (first,), "b": (second,)}, {"a": (second,), "b": (first,)})
    assert urls["a"] == (respelled,)
    assert urls["b"] != (first,)


def test_timeout_starts_after_the_server_has_read_its_data(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, clock: FakeClock
) -> None:
    healthy = iter([False, True])

    @contextlib.contextmanager
    def serving(*_arguments: object, **_settings: object) -> t.Iterator[object]:
        clock.now += 3600
        yield types.SimpleNamespace(healthy=lambda: next(healthy), verify_running=lambda: None)

    monkeypatch.setattr(f"{reconnect.__module__}.run_temporary_server", serving)
    assert reconnect(Binaries("/nowhere"), {"ETCD_DATA_DIR": str(tmp_path)}, None, {}, (), 120.0) == []


@pytest.mark.usefixtures("clock")
def test_a_server_that_exits_is_not_waited_for(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Its log tells why, and no quorum can do without it."""

    def verify_running() -> None:
        raise SnapshotError("etcd does not start with this data: the disk is full.")

    @contextlib.contextmanager
    def serving(*_arguments: object, **_settings: object) -> t.Iterator[object]:
        yield types.SimpleNamespace(healthy=lambda: False, verify_running=verify_running)

    monkeypatch.setattr(f"{reconnect.__module__}.run_temporary_server", serving)
    with pytest.raises(SnapshotError, match="disk"):
        reconnect(Binaries("/nowhere"), {"ETCD_DATA_DIR": str(tmp_path)}, None, {}, (), 120.0)


@pytest.mark.usefixtures("clock")
def test_remedies_if_there_is_no_quorum_or_the_change_is_not_applied(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    listed = {"a": ("http://192.0.2.1:2380",)}
    present = {"a": ("http://192.0.2.9:2380",)}
    healthy = accepts = False

    @contextlib.contextmanager
    def serving(*_arguments: object, **_settings: object) -> t.Iterator[object]:
        yield types.SimpleNamespace(
            healthy=lambda: healthy, verify_running=lambda: None, peer_urls=lambda: present if accepts else listed
        )

    def run() -> None:
        client: t.Any = mock.Mock()
        reconnect(Binaries("/nowhere"), {"ETCD_DATA_DIR": str(tmp_path)}, None, present, [client], 120.0)

    def open_ports() -> None:
        nonlocal healthy, accepts
        healthy = accepts = True
        run()

    monkeypatch.setattr(f"{reconnect.__module__}.run_temporary_server", serving)
    monkeypatch.setattr(datadir, "observe", lambda *_arguments, **_options: types.SimpleNamespace(peer_urls=listed))
    tried(run, open_ports, mentions=["192.0.2.1:2380"])
    accepts = False
    tried(run, open_ports)


class MovedCluster:
    """A temporary server, its relay and a client of another member. ``events`` has the redirects and the updates."""

    url = "http://127.0.0.1:1"

    def __init__(self, monkeypatch: pytest.MonkeyPatch, listed: t.Mapping[str, tuple[str, ...]]) -> None:
        self.listed = dict(listed)
        self.events: list[object] = []
        self.settings: dict[str, t.Any] = {}
        self.errors: list[Exception] = []
        monkeypatch.setattr(f"{reconnect.__module__}.run_temporary_server", self._serve)
        monkeypatch.setattr(f"{reconnect.__module__}.Relay", lambda _peers: self)
        monkeypatch.setattr(datadir, "observe", lambda *_arguments, **_options: mock.Mock(peer_urls=listed))

    def _serve(self, *_arguments: object, **settings: object) -> t.ContextManager[object]:
        self.settings = settings
        return contextlib.nullcontext(types.SimpleNamespace(healthy=lambda: True, peer_urls=lambda: self.listed))

    def set_redirects(self, places: t.Mapping[str, str]) -> None:
        self.events.append(places)

    def close(self) -> None:
        pass

    def member_update(self, member_id: str, urls: tuple[str, ...], **_options: object) -> None:
        if self.errors:
            raise self.errors.pop()
        self.listed[member_id] = urls
        self.events.append((member_id, *urls))

    def reconnect(self, present: t.Mapping[str, tuple[str, ...]], **environment: str) -> list[str]:
        client: t.Any = self
        return reconnect(Binaries("/nowhere"), {"ETCD_DATA_DIR": "/nowhere", **environment}, None, present, [client], 1)


ONE, TWO, NINE = "http://192.0.2.1:2380", "http://192.0.2.2:2380", "http://192.0.2.9:2380"


@pytest.mark.usefixtures("clock")
def test_only_moved_members_are_updated_despite_a_failed_request(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = MovedCluster(monkeypatch, {"a": (ONE,), "b": (TWO,)})
    cluster.errors = [Unavailable("no leader")]
    (action,) = cluster.reconnect({"a": (NINE,), "b": (TWO,), "unlisted": ("http://192.0.2.7:2380",)})
    assert NINE in action
    assert cluster.events == [{"192.0.2.1:2380": "192.0.2.9:2380"}, ("a", NINE)]


@pytest.mark.usefixtures("clock")
def test_redirects_end_before_exchanged_addresses_get_their_final_spelling(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = MovedCluster(monkeypatch, {"a": (ONE,), "b": (TWO,)})
    cluster.reconnect({"a": (TWO,), "b": (ONE,)})
    assert cluster.events[3:] == [{}, ("a", TWO), ("b", ONE)]


@pytest.mark.usefixtures("clock")
def test_temporary_server_keeps_the_quota_but_not_the_listeners(monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = MovedCluster(monkeypatch, {})
    cluster.reconnect({}, ETCD_QUOTA_BACKEND_BYTES="5", ETCD_LISTEN_PEER_URLS=ONE, ETCD_UNSAFE_NO_FSYNC="true", X="1")
    assert not {"ETCD_LISTEN_PEER_URLS", "X"} & cluster.settings.keys()
    assert cluster.settings["ETCD_QUOTA_BACKEND_BYTES"] == "5"
    assert cluster.settings["ETCD_UNSAFE_NO_FSYNC"] == "false"
    assert cluster.settings["HTTPS_PROXY"] == cluster.url
