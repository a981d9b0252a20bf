# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client, Write
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import (
    InvalidInput,
    PermissionDenied,
    Refused,
    Unreachable,
)
from ansible_collections.quorum.etcd.plugins.module_utils._discovery.protocols import V3DiscoveryService
from ansible_collections.quorum.etcd.plugins.module_utils._discovery.tokens import (
    Registration,
    TokenChange,
    ensure_unused_token,
    observe,
    remove,
    token_result_fields,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.support.discovery_talk import TOKEN
from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeCluster, FakeTransport
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

ROOT = f"/_etcd/registry/{TOKEN}/"
Json = t.Dict[str, t.Any]


@pytest.fixture
def cluster() -> FakeCluster:
    return FakeCluster()


@pytest.fixture
def v3(cluster: FakeCluster) -> V3DiscoveryService:
    return V3DiscoveryService([cluster.client(name) for name in cluster.members])


def put(cluster: FakeCluster, key: str, value: str) -> None:
    cluster.client("n1").put(f"{ROOT}{key}".encode(), value.encode())


def test_a_missing_token_is_created(cluster: FakeCluster, v3: V3DiscoveryService) -> None:
    missing = observe(v3, TOKEN)
    assert (missing.exists, bool(missing.problem), missing.url) == (False, True, "")
    made = ensure_unused_token(v3, TOKEN, 3)
    assert made.changed
    assert cluster.keys[f"{ROOT}_config/size".encode()][0] == b"3"
    assert made.after is not None
    assert made.after.usable
    assert not ensure_unused_token(v3, TOKEN, 3).changed
    put(cluster, "members/0a1", "n1=http://a:2380,n1=http://b:2380")
    put(cluster, "members/b1", "n0=http://c:2380")
    found = observe(v3, TOKEN)
    assert found.registrations == (
        Registration("a1", "n1", ("http://a:2380", "http://b:2380")),
        Registration("b1", "n0", ("http://c:2380",)),
    )
    assert not found.full
    with pytest.raises(Refused, match=r"is used by 2 of 3 members: n1 \(http://a:2380 http://b:2380\), n0") as refused:
        ensure_unused_token(v3, TOKEN, 3)
    assert refused.value.details == token_result_fields(found)
    assert "missing members" in refused.value.remedy
    tried(
        lambda: ensure_unused_token(v3, TOKEN, 3),
        lambda: ensure_unused_token(v3, "another", 3),
        lambda: ensure_unused_token(v3, "", 3),
    )
    put(cluster, "members/c1", "n2=http://d:2380")
    with pytest.raises(Refused) as refused:
        ensure_unused_token(v3, TOKEN, 3)
    assert "missing members" not in refused.value.remedy
    tried(lambda: ensure_unused_token(v3, TOKEN, 3), lambda: ensure_unused_token(v3, "another", 3))
    cluster.keys = {key: value for key, value in cluster.keys.items() if f"/{TOKEN}/".encode() in key}
    cluster.client("n1").put(b"/_etcd/registry/token-of-others/_config/size", b"1")
    assert remove(v3, TOKEN).changed
    assert not remove(v3, TOKEN).changed
    assert list(cluster.keys) == [b"/_etcd/registry/token-of-others/_config/size"]


@pytest.mark.parametrize(
    ("size", "members", "problem", "full"),
    [
        ("3", [], "", False),
        (None, [], "size$", False),
        ("0", [], "size '0'", False),
        ("-1", [], "size '-1'", False),
        ("³", [], "size '³'", False),
        ("9" * 30, [], f"size '{'9' * 20}'", False),
        ("1", ["n1=http://a:1"], "", True),
        ("1", ["n1=http://a:1", "n2=http://b:1"], "^2 .* 1$", True),
        ("2", ["n1=http://a:1", "n1=http://b:1"], " n1$", True),
        ("1", ["garbage"], "^m0 ", False),
    ],
)
def test_problems_of_a_token_are_observed(
    cluster: FakeCluster, v3: V3DiscoveryService, size: str | None, members: list[str], problem: str, full: bool
) -> None:
    if size is not None:
        put(cluster, "_config/size", size)
    else:
        put(cluster, "_config/other", "3")
    for number, value in enumerate(members):
        put(cluster, f"members/m{number}", value)
    found = observe(v3, TOKEN)
    assert re.search(problem or "^$", found.problem)
    assert (found.full, found.usable) == (full, not problem and not members)
    if members:
        with pytest.raises(Refused):
            ensure_unused_token(v3, TOKEN, 3)
    else:
        assert ensure_unused_token(v3, TOKEN, 3).changed == (size != "3")
        assert observe(v3, TOKEN).usable


def test_check_mode_makes_and_removes_nothing(cluster: FakeCluster, v3: V3DiscoveryService) -> None:
    assert ensure_unused_token(v3, "", 3, check_mode=True) == TokenChange(True, None, None)
    made = ensure_unused_token(v3, TOKEN, 3, check_mode=True)
    assert made.changed
    assert made.after is not None
    assert (made.after.exists, made.after.size, made.after.problem) == (True, 3, "")
    assert cluster.keys == {}
    put(cluster, "_config/size", "3")
    assert not ensure_unused_token(v3, TOKEN, 3, check_mode=True).changed
    assert ensure_unused_token(v3, TOKEN, 4, check_mode=True).changed
    assert remove(v3, TOKEN, check_mode=True).changed
    assert observe(v3, TOKEN).size == 3


def test_fresh_tokens_differ(v3: V3DiscoveryService) -> None:
    made = [ensure_unused_token(v3, "", 3).after for _number in range(3)]
    assert len({one.token for one in made if one is not None}) == 3
    # of the shape that discovery services know
    assert all(one is not None and len(one.token) == 32 and int(one.token, 16) >= 0 for one in made)


@pytest.mark.parametrize("token", ["", ".", "..", "a/b", "-a", "_config", "a b", "a\n", "x" * 129, "ä", "http://a/b"])
def test_invalid_tokens_are_refused(v3: V3DiscoveryService, token: str) -> None:
    with pytest.raises(InvalidInput, match=re.escape(repr(token)[:100])):
        observe(v3, token)


@pytest.mark.parametrize("size", [0, -1, 10_000])
def test_invalid_sizes_are_refused(v3: V3DiscoveryService, size: int) -> None:
    with pytest.raises(InvalidInput, match="cannot have"):
        ensure_unused_token(v3, TOKEN, size)


class Meddling(FakeTransport):
    """Somebody else does something just before each of our writes, ``times`` times."""

    def __init__(self, cluster: FakeCluster, what: t.Callable[[], None], times: int) -> None:
        super().__init__(cluster, cluster.members["n1"].url)
        self._what = what
        self._times = times

    def call(self, rpc: str, request: t.Mapping[str, t.Any], *, timeout: float | None = None) -> Json:
        if rpc == "KV/Txn" and self._times:
            self._times -= 1
            self._what()
        return super().call(rpc, request, timeout=timeout)


def test_concurrent_changes_of_a_token_are_noticed(cluster: FakeCluster) -> None:
    """What they do is seen before anything is written over it."""
    resize = Meddling(cluster, lambda: put(cluster, "_config/size", "5"), 1)
    made = ensure_unused_token(V3DiscoveryService([Client(resize)]), TOKEN, 3)
    assert (made.changed, observe(V3DiscoveryService([cluster.client("n1")]), TOKEN).size) == (True, 3)
    forever = Meddling(cluster, lambda: put(cluster, "_config/size", "5"), 99)
    tried(
        lambda: ensure_unused_token(V3DiscoveryService([Client(forever)]), TOKEN, 4),
        lambda: ensure_unused_token(V3DiscoveryService([Client(forever)]), "another", 4),
    )

    def use() -> None:
        put(cluster, "_config/size", "1")
        put(cluster, "members/a1", "n1=http://a:2380")

    with pytest.raises(Refused, match="is used by 1 of 1 members"):
        ensure_unused_token(V3DiscoveryService([Client(Meddling(cluster, use, 1))]), TOKEN, 4)


def test_the_next_endpoint_serves(cluster: FakeCluster, v3: V3DiscoveryService) -> None:
    cluster.members["n1"].up = False
    assert ensure_unused_token(v3, TOKEN, 3).changed
    cluster.members["n2"].up = cluster.members["n3"].up = False
    with pytest.raises(Unreachable) as down:
        observe(v3, TOKEN)
    assert mentions(down.value.message, TOKEN, "http://n1.example:2379, http://n2.example:2379")
    assert down.value.endpoint == "http://n3.example:2379"

    def started() -> None:
        cluster.start("n2")
        cluster.start("n3")
        observe(v3, TOKEN)

    tried(
        lambda: observe(v3, TOKEN),
        lambda: observe(V3DiscoveryService([FakeCluster().client("n1")]), TOKEN),
        started,
    )


def test_remedy_for_a_user_without_permissions(cluster: FakeCluster) -> None:
    class Limited(FakeTransport):
        """A user who may read and write only these keys."""

        def __init__(self, prefix: bytes) -> None:
            super().__init__(cluster, "http://n1.example:2379")
            self._prefix = prefix

        def call(self, rpc: str, request: t.Mapping[str, t.Any], *, timeout: float | None = None) -> Json:
            if not base64.b64decode(request.get("key", "")).startswith(self._prefix):
                raise PermissionDenied("no", endpoint="e")
            return super().call(rpc, request, timeout=timeout)

    tried(
        lambda: observe(V3DiscoveryService([Client(Limited(b"/app/"))]), TOKEN),
        lambda: observe(V3DiscoveryService([Client(Limited(b"/_etcd/registry/"))]), TOKEN),
        mentions=["/_etcd/registry/"],
    )


def test_a_lost_response_creates_no_second_token(
    v3: V3DiscoveryService, cluster: FakeCluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The second endpoint finds it there already."""
    write_if, lost = Client.write_if, [True]

    def loses(self: Client, writes: t.Sequence[Write], **options: t.Any) -> int | None:
        written = write_if(self, writes, **options)
        if lost:
            lost.clear()
            raise Unreachable("No answer.", endpoint=self.endpoint)
        return written

    monkeypatch.setattr(Client, "write_if", loses)
    made = ensure_unused_token(v3, "", 3)
    assert made.after is not None
    assert made.after.usable
    assert len(cluster.keys) == 1
