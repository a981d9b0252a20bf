# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""``fixtures/discovery`` holds what real registries answered; ``discovery_talk`` says to what."""

from __future__ import annotations

import json
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import (
    ClientError,
    InvalidInput,
    NotFound,
    PermissionDenied,
    Refused,
    Rejected,
    Unauthenticated,
    Unavailable,
    Unreachable,
)
from ansible_collections.quorum.etcd.plugins.module_utils._discovery.protocols import V3DiscoveryService
from ansible_collections.quorum.etcd.plugins.module_utils._discovery.tokens import (
    Registration,
    ensure_unused_token,
    observe,
    remove,
)
from ansible_collections.quorum.etcd.plugins.module_utils._discovery.v2 import (
    PublicDiscoveryService,
    V2DiscoveryService,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.support.discovery_talk import (
    IDS,
    RECORDED,
    REGISTRY,
    SERVICE,
    TOKEN,
    Replay,
    Stored,
    talk_public,
    talk_v2,
)
from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeCluster
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def member(number: int, name: str) -> Registration:
    return Registration(IDS[number], name, (f"http://192.0.2.{number}:2380", f"http://198.51.100.{number}:2380"))


@pytest.mark.parametrize("version", sorted(path.stem for path in RECORDED.glob("3.*.json")))
def test_a_recorded_session_with_the_v2_api_is_understood(version: str) -> None:
    http = Replay(version)
    talk = talk_v2(http)
    assert http.left == []
    assert [(token.exists, token.size, token.full, token.usable) for token in talk.observed] == [
        (False, None, False, False),
        (True, 2, False, False),
        (True, 2, True, False),
        (True, 2, True, False),
        (True, None, False, False),
        (True, None, False, False),
        (True, None, False, False),
    ]
    problems = ("exist", "^$", "^$", " c1", "size 'many'", "size ''", "size$")
    assert all(re.search(problem, token.problem) for problem, token in zip(problems, talk.observed))
    # in the order in which they came, which is neither that of their IDs nor that of their names
    assert talk.observed[-1].registrations == (member(0, "c2"), member(1, "c1"), member(2, "c1"))
    assert {one.url for one in talk.observed} == {f"{REGISTRY}/v2/keys/_etcd/registry/{TOKEN}"}
    # made, kept, resized; two stale writes refused; removed, gone
    assert talk.changed == [True, False, True, False, False, True, False]
    used, elsewhere, key = talk.errors
    assert mentions(used, "Refused: ", "http://registry.example:2379/v2/keys/_etcd/registry/tok")
    assert mentions(used, "2 of 2", "c2 (http://192.0.2.0:2380 http://198.51.100.0:2380), c1 (")
    assert elsewhere.startswith("NotFound: ")
    assert mentions(key, "Rejected: ", "/v2/keys/_etcd/registry/tok")


def test_a_recorded_session_with_the_public_service_is_understood() -> None:
    http = Replay("service")
    talk = talk_public(http)
    assert http.left == []
    made, used, missing = talk.observed
    assert (made.size, made.usable, made.url) == (2, True, made.token)
    assert made.token.startswith(f"{SERVICE}/")
    assert (used.full, used.registrations) == (False, (member(0, "c1"),))
    assert missing.exists is False
    assert talk.changed == [True, False]
    for error, reported in zip(
        talk.errors,
        ("Refused: ", "InvalidInput: ", "NotFound: The discovery token short", "InvalidInput: http://service.example/"),
    ):
        assert error.startswith(reported)


def v2_answering(*answers: tuple[int, str]) -> V2DiscoveryService:
    left = list(answers)
    return V2DiscoveryService([REGISTRY], lambda _method, _url, _form=None: left.pop(0))


DIRECTORY = json.dumps({"action": "get", "node": {"key": "/x", "dir": True}})


@pytest.mark.parametrize(
    ("status", "body", "kind"),
    [
        (200, "<html>", Rejected),
        (200, "[]", Rejected),
        (200, '{"node": 3}', Rejected),
        (400, "bad", Rejected),
        (401, '{"message":"Insufficient credentials"}', Unauthenticated),
        (403, "no", PermissionDenied),
        (404, "404 page not found\n", NotFound),
        (405, "", NotFound),
        (429, "", Unavailable),
        (500, '{"errorCode":300,"message":"Raft Internal Error"}', Unavailable),
        (503, "", Unavailable),
    ],
)
def test_invalid_responses_are_errors(status: int, body: str, kind: type[ClientError]) -> None:
    with pytest.raises(kind) as failed:
        observe(v2_answering((status, body)), TOKEN)
    assert TOKEN in failed.value.message
    assert failed.value.endpoint.startswith(REGISTRY)
    assert failed.value.remedy
    with pytest.raises(kind):
        ensure_unused_token(v2_answering((200, DIRECTORY), (status, body)), TOKEN, 3)


def test_unexpected_entries_of_a_token_are_a_problem() -> None:
    nodes = [3, {"key": "/x/a1", "value": "n1=http://a:1", "createdIndex": "?"}, {"key": "/x/dir", "dir": True}]
    body = json.dumps({"node": {"dir": True, "nodes": nodes}})
    found = observe(v2_answering((200, body), (200, '{"node": {"value": "2"}}')), TOKEN)
    assert [one.id for one in found.registrations] == ["a1", "dir"]
    assert (found.problem.split()[0], found.full) == ("dir", False)


def test_a_whole_registry_is_not_removed_for_a_token() -> None:
    asked = []

    def http(method: str, url: str, form: t.Mapping[str, str] | None = None) -> tuple[int, str]:
        asked.append(method)
        nodes = [{"key": "/_etcd/registry/tok", "dir": True}]
        missing = "/_config/size" in url
        return (404, '{"errorCode":100}') if missing else (200, json.dumps({"node": {"dir": True, "nodes": nodes}}))

    with pytest.raises(Refused, match="not a discovery token"):
        remove(V2DiscoveryService([REGISTRY], http), f"{REGISTRY}/v2/keys/_etcd/registry/")
    assert set(asked) == {"GET"}


def test_v2_asks_one_endpoint_after_the_other() -> None:
    asked = []

    def http(method: str, url: str, form: t.Mapping[str, str] | None = None) -> tuple[int, str]:
        asked.append(url.partition("/v2")[0])
        if url.startswith("http://a"):
            raise Unreachable(f"{url} is away.", endpoint=url)
        return (503, "") if url.startswith("http://b") else (404, '{"errorCode":100}')

    found = observe(V2DiscoveryService(["http://a/", "http://b", "http://c"], http), TOKEN)
    assert asked == ["http://a", "http://b", "http://c"]
    assert found.url == f"http://c/v2/keys/_etcd/registry/{TOKEN}"
    with pytest.raises(Unavailable, match="http://a, http://b: "):
        observe(V2DiscoveryService(["http://a", "http://b"], http), TOKEN)
    asked.clear()
    observe(V2DiscoveryService(["http://a"], http), "http://c/v2/keys/own/tok/")
    assert asked == ["http://c"]


@pytest.mark.parametrize(
    "url",
    ["ftp://h/t", "http:///t", "http://h", "http://h/", "http://h/t?x=1", "http://h/t#x", "http://u:p@h/t",
     "http://h:x/t", "http://h:99999/t", "http://[::1/t", "http://h/a b"],
)  # fmt: skip
def test_invalid_urls_are_refused(url: str) -> None:
    for registry in (v2_answering(), PublicDiscoveryService([SERVICE], v2_answering()._http)):
        with pytest.raises(InvalidInput, match="http://HOST:PORT/PATH/TOKEN"):
            observe(registry, url)


@pytest.mark.parametrize(
    ("status", "body"), [(200, ""), (200, "<html> </html>"), (400, "Unable to generate token"), (200, "http://a b")]
)
def test_a_service_that_returns_no_token_is_unavailable(status: int, body: str) -> None:
    service = PublicDiscoveryService([SERVICE], lambda _method, _url, _form=None: (status, body))
    with pytest.raises(Unavailable, match=rf"{SERVICE}/new\?size=3 .*{status}") as failed:
        ensure_unused_token(service, "", 3)
    assert failed.value.remedy


def test_a_new_token_that_is_already_used_is_refused() -> None:
    answers = [
        (200, f"{SERVICE}/t"),
        (200, json.dumps({"node": {"dir": True, "nodes": [{"key": "/a1", "value": "n1=http://a:1"}]}})),
        (200, '{"node": {"value": "3"}}'),
    ]
    service = PublicDiscoveryService([SERVICE], lambda _method, _url, _form=None: answers.pop(0))
    with pytest.raises(Refused, match=f"{SERVICE}/t .*1 of 3.*n1"):
        ensure_unused_token(service, "", 3)


def test_a_token_of_the_public_service_cannot_be_resized() -> None:
    answers = [
        (200, json.dumps({"node": {"dir": True, "nodes": []}})),
        (200, '{"node": {"value": "2"}}'),
    ]
    service = PublicDiscoveryService([SERVICE], lambda _method, _url, _form=None: answers.pop(0))
    with pytest.raises(InvalidInput, match=f"{SERVICE}/t .* 2.* 3 "):
        ensure_unused_token(service, f"{SERVICE}/t", 3)


# --- remedies -----------------------------------------------------------------------------------------------------


KEYS = f"{REGISTRY}/v2/keys/"
ROOT = f"{KEYS}_etcd/registry"


def test_remedies_of_the_v2_api() -> None:
    http = Stored(KEYS)
    registry = V2DiscoveryService([REGISTRY], http)

    def refused(status: int) -> t.Any:
        http.refusal = (status, "no")
        return ensure_unused_token(registry, TOKEN, 3)

    def again() -> t.Any:
        return ensure_unused_token(registry, TOKEN, 3)

    tried(lambda: refused(401), again)
    tried(lambda: refused(403), again)
    tried(lambda: refused(400), again)
    http.values[f"{ROOT}/key"] = "a value"
    tried(lambda: observe(registry, "key"), lambda: observe(registry, TOKEN))
    tried(
        lambda: observe(V2DiscoveryService([REGISTRY], lambda *_request: (200, "<html>")), "http://www.example/page"),
        lambda: observe(registry, f"{ROOT}/{TOKEN}"),
    )
    tried(lambda: remove(registry, ROOT), lambda: remove(registry, f"{ROOT}/{TOKEN}"))
    tried(
        lambda: observe(V2DiscoveryService(["http://n1.example:2379"], http), TOKEN),
        lambda: observe(V2DiscoveryService(["http://n1.example:2379"], http), f"{ROOT}/{TOKEN}"),
        lambda: observe(
            V2DiscoveryService(["http://n1.example:2379"], Stored("http://n1.example:2379/v2/keys/")), TOKEN
        ),
        lambda: observe(V3DiscoveryService([FakeCluster().client("n1")]), TOKEN),
        mentions=["3.4", "3.5", "enable-v2", "v3"],
    )


def test_remedies_of_a_service() -> None:
    http = Stored(f"{SERVICE}/")
    service = PublicDiscoveryService([SERVICE], http)

    def unavailable() -> t.Any:
        http.refusal = (400, "Unable to generate token")
        return ensure_unused_token(service, "", 3)

    tried(
        unavailable,
        lambda: ensure_unused_token(service, "", 3),
        lambda: ensure_unused_token(V2DiscoveryService([REGISTRY], Stored(KEYS)), "", 3),
    )
    tried(
        lambda: ensure_unused_token(service, f"{SERVICE}/{1:032}", 5),
        lambda: ensure_unused_token(service, "", 5),
    )
    http.values[f"{SERVICE}/{3:032}/a1"] = "n1=http://a:1"
    tried(
        lambda: ensure_unused_token(service, "", 3),
        lambda: ensure_unused_token(service, "", 3),
    )
