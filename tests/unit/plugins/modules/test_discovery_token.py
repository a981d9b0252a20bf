# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Both modules for discovery tokens, as Ansible calls them."""

from __future__ import annotations

import json
import types
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client import keys
from ansible_collections.quorum.etcd.plugins.module_utils._discovery import protocols
from ansible_collections.quorum.etcd.plugins.modules import discovery_token, discovery_token_info
from ansible_collections.quorum.etcd.tests.unit.support.discovery_talk import SERVICE, Stored
from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeCluster
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

Result = t.Dict[str, t.Any]
Call = t.Callable[..., Result]

SIZE = b"/_etcd/registry/tok/_config/size"


@pytest.fixture
def cluster(monkeypatch: pytest.MonkeyPatch) -> FakeCluster:
    fake = FakeCluster()
    monkeypatch.setattr(keys, "connect", lambda endpoint, _connection, **_options: fake.connect(endpoint))
    return fake


@pytest.fixture
def call(cluster: FakeCluster, capfd: pytest.CaptureFixture[str]) -> Call:
    def run(module: types.ModuleType = discovery_token, **options: t.Any) -> Result:
        options.setdefault("endpoints", [member.url for member in cluster.members.values()])
        with patch_module_args(options), pytest.raises(SystemExit):
            module.main()
        answer: Result = json.loads(capfd.readouterr().out)
        answer.pop("invocation", None)
        answer.pop("_ansible_new_secrets", None)  # since ansible-core 2.22, the controller masks these
        return answer

    return run


def test_a_token_is_created_and_removed_idempotently(cluster: FakeCluster, call: Call) -> None:
    endpoints = ",".join(member.url for member in cluster.members.values())
    expected = {
        "changed": True,
        "token": "tok",
        "url": "",
        "size": 3,
        "exists": True,
        "full": False,
        "usable": True,
        "environment": {
            "ETCD_INITIAL_CLUSTER": "",
            "ETCD_INITIAL_CLUSTER_STATE": "new",
            "ETCD_DISCOVERY_TOKEN": "tok",
            "ETCD_DISCOVERY_ENDPOINTS": endpoints,
        },
    }
    assert call(token="tok", size=3) == expected
    assert call(token="tok", size=3) == {**expected, "changed": False}
    assert cluster.keys[SIZE][0] == b"3"
    cluster.client("n1").put(b"/_etcd/registry/tok/members/a1", b"n1=http://a:2380")
    refused = call(token="tok", size=3)
    assert (refused["failed"], refused["size"]) == (True, 3)
    assert refused["registrations"] == [{"id": "a1", "name": "n1", "peer_urls": ["http://a:2380"]}]
    assert refused["remedy"] in refused["msg"]
    gone = call(token="tok", state="absent", _ansible_diff=True)
    assert gone == {
        "changed": True,
        "token": "tok",
        "url": "",
        "size": None,
        "exists": False,
        "full": False,
        "usable": False,
        "diff": {"before": {"token": "tok", "size": 3, "registrations": ["n1"]}, "after": {}},
    }
    assert call(token="tok", state="absent")["changed"] is False
    assert cluster.keys == {}


def test_each_call_without_a_token_creates_a_new_token(cluster: FakeCluster, call: Call) -> None:
    dry = call(size=3, _ansible_check_mode=True, _ansible_diff=True)
    assert (dry["changed"], dry["token"], dry["url"], dry["environment"]) == (True, "", "", {})
    assert dry["diff"] == {"before": {}, "after": {"token": "a new one", "size": 3}}
    assert cluster.keys == {}
    first, second = call(size=3), call(size=3)
    assert first["token"] != second["token"]
    assert first["environment"]["ETCD_DISCOVERY_TOKEN"] == first["token"]
    assert len(cluster.keys) == 2


def test_an_unused_token_can_be_resized(cluster: FakeCluster, call: Call) -> None:
    call(token="tok", size=3)
    dry = call(token="tok", size=5, _ansible_check_mode=True, _ansible_diff=True)
    assert dry["diff"] == {"before": {"token": "tok", "size": 3}, "after": {"token": "tok", "size": 5}}
    assert (dry["size"], dry["environment"]["ETCD_DISCOVERY_TOKEN"]) == (5, "tok")
    assert cluster.keys[SIZE][0] == b"3"
    assert call(token="tok", size=5)["changed"] is True
    assert cluster.keys[SIZE][0] == b"5"


def test_the_password_is_not_in_the_result(call: Call) -> None:
    answer = call(size=3, user="finder", password="secret-word", endpoints=["http://n1.example:2379"])
    assert answer["environment"]["ETCD_DISCOVERY_USER"] == "finder"
    assert "ETCD_DISCOVERY_PASSWORD" not in answer["environment"]
    assert "secret-word" not in json.dumps(answer)


def test_discovery_token_info_reports_the_state_of_a_token(cluster: FakeCluster, call: Call) -> None:
    missing = call(discovery_token_info, token="tok")
    assert missing.pop("problem")
    environment = missing.pop("environment")
    assert missing == {
        "changed": False,
        "token": "tok",
        "url": "",
        "exists": False,
        "size": None,
        "registrations": [],
        "full": False,
        "usable": False,
    }
    assert call(token="tok", size=1)["environment"] == environment
    assert call(discovery_token_info, token="tok")["usable"] is True
    cluster.client("n1").put(b"/_etcd/registry/tok/members/a1", b"n1=http://a:2380")
    observed = call(discovery_token_info, token="tok")
    assert (observed["usable"], observed["full"], observed["problem"]) == (False, True, "")
    assert observed["environment"] == environment
    for member in cluster.members.values():
        member.up = False
    down = call(discovery_token_info, token="tok")
    assert down["failed"] is True
    assert "n1.example" in down["msg"]


def test_invalid_options_are_refused(call: Call, monkeypatch: pytest.MonkeyPatch) -> None:
    service = Stored(SERVICE)
    monkeypatch.setattr(protocols, "UrlHttp", lambda *_arguments, **_options: service)
    for options, reported in (
        ({}, "size"),
        ({"state": "absent"}, "token"),
        ({"size": 3, "protocol": "v1"}, "protocol"),
    ):
        assert reported in call(**options)["msg"]
    tried(
        lambda: call(size=0),
        lambda: call(size=1),
        lambda: call(size=9999),
        mentions=["1", "9999"],
    )
    tried(
        lambda: call(size=3, token="a" * 129),
        lambda: call(size=3, token="A-1._" + "a" * 123),
        mentions=["128"],
    )
    tried(
        lambda: call(size=3, protocol="public"),
        lambda: call(size=3, protocol="public", endpoints="http://service.example"),
    )
    tried(
        lambda: call(size=3, protocol="public", endpoints="http://service.example", cluster_id="c1"),
        lambda: call(size=3, protocol="public", endpoints="http://service.example"),
        mentions=["cluster_id"],
    )
    tried(
        lambda: call(size=3, protocol="public", endpoints="service.example"),
        lambda: call(size=3, protocol="public", endpoints="http://service.example"),
        lambda: call(size=3, protocol="public", token=f"http://service.example/{2:032}", endpoints="http://a"),
        mentions=["http://HOST:PORT", "http://HOST:PORT/PATH/TOKEN"],
    )
