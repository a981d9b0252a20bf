# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import json
import types
import typing as t
from unittest import mock

import pytest
from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.etcd.plugins.module_utils._client import keys
from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client, Write
from ansible_collections.quorum.etcd.plugins.module_utils._client.key_range import to_bytes
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.keys import write
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused, Unavailable, Unreachable
from ansible_collections.quorum.etcd.plugins.modules import kv, kv_info
from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeCluster, FakeTransport
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

Result = t.Dict[str, t.Any]


@pytest.fixture
def cluster(monkeypatch: pytest.MonkeyPatch) -> FakeCluster:
    fake = FakeCluster()
    monkeypatch.setattr(keys, "connect", lambda endpoint, _connection, **_options: fake.connect(endpoint))
    return fake


@pytest.fixture
def call(cluster: FakeCluster, capfd: pytest.CaptureFixture[str]) -> t.Callable[..., Result]:
    def run(module: types.ModuleType = kv, **options: t.Any) -> Result:
        options.setdefault("endpoints", [member.url for member in cluster.members.values()])
        with patch_module_args(options), pytest.raises(SystemExit):
            module.main()
        answer: Result = json.loads(capfd.readouterr().out)
        answer.pop("invocation", None)
        return answer

    return run


Call = t.Callable[..., Result]


@pytest.mark.parametrize(
    ("options", "fails"),
    [
        ({"key": "/db", "value": "swordfish"}, False),
        ({"key": "/db", "value": {"password": ["swordfish"]}, "user": "root", "password": "secret"}, False),
        ({"data": {"/db": "swordfish"}}, False),
        ({"key": "", "value": "swordfish"}, True),
        ({"key": "/db", "value": "swordfish", "misspelled": True}, True),
    ],
)
def test_values_are_neither_logged_nor_returned(
    cluster: FakeCluster, capfd: pytest.CaptureFixture[str], options: Result, fails: bool
) -> None:
    arguments = {"endpoints": [cluster.members["n1"].url], "_ansible_diff": True, **options}
    with patch_module_args(arguments), mock.patch.object(AnsibleModule, "log") as log, pytest.raises(SystemExit):
        kv.main()
    output = capfd.readouterr().out
    assert json.loads(output).get("failed", False) == fails
    assert "swordfish" not in output + str(log.call_args_list)
    assert fails or (log.called and b"swordfish" in cluster.keys[b"/db"][0])


def test_a_value_is_not_masked_in_the_result(call: Call) -> None:
    assert call(data={"/apps/apple": "app"})["written"] == ["/apps/apple"]


def value_of(cluster: FakeCluster, key: bytes) -> bytes | None:
    return cluster.keys[key][0] if key in cluster.keys else None


def test_a_key_is_written_and_deleted_idempotently(cluster: FakeCluster, call: Call) -> None:
    assert call(key="k", value="v") == {"changed": True, "key": "k", "existed": False}
    assert call(key="k", value="v") == {"changed": False, "key": "k", "existed": True}
    assert value_of(cluster, b"k") == b"v"
    shown = call(key="k", value="w", show_values=True)
    assert (shown["changed"], shown["previous"], shown["value"]) == (True, "v", "w")
    shown = call(key="k", state="absent", show_values=True)
    assert (shown["changed"], shown["previous"], shown["value"]) == (True, "w", None)
    assert call(key="k", state="absent") == {"changed": False, "key": "k", "existed": False}
    assert cluster.keys == {}
    assert call(key="empty", value="")["changed"] is True
    assert call(key="empty", value="")["changed"] is False


def test_a_concurrent_write_is_read_before_the_key_is_deleted(
    cluster: FakeCluster, call: Call, monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster.client("n1").put(b"k", b"v")
    get, values = Client.get, [b"w"]

    def slow(self: Client, key: bytes, **options: t.Any) -> t.Any:
        found = get(self, key, **options)
        if values:
            cluster.client("n1").put(key, values.pop())
        return found

    deleted: list[int | None] = []
    write_if = Client.write_if

    def watched(self: Client, writes: t.Sequence[Write]) -> int | None:
        deleted.append(write_if(self, writes))
        return deleted[-1]

    monkeypatch.setattr(Client, "get", slow)
    monkeypatch.setattr(Client, "write_if", watched)
    assert call(key="k", state="absent")["changed"] is True
    assert [one is not None for one in deleted] == [False, True]
    assert cluster.keys == {}


def test_check_mode_changes_no_key(cluster: FakeCluster, call: Call) -> None:
    cluster.client("n1").put(b"k", b"v")
    before = dict(cluster.keys)
    for options in (
        {"key": "k", "value": "w"},
        {"key": "new", "value": "w"},
        {"key": "k", "state": "absent"},
        {"key": "k", "state": "absent", "prefix": True},
        {"state": "absent", "all_keys": True},
    ):
        assert call(_ansible_check_mode=True, **options)["changed"] is True
    assert call(_ansible_check_mode=True, key="k", value="v")["changed"] is False
    assert cluster.keys == before


def test_the_diff_hides_values(cluster: FakeCluster, call: Call) -> None:
    cluster.client("n1").put(b"k", b"former-secret")
    answer = call(key="k", value="secret-value", _ansible_diff=True)
    assert "secret" not in json.dumps(answer)
    assert answer["diff"] == {"before": {"k": "13 bytes"}, "after": {"k": "12 bytes, changed"}}
    assert call(key="k", value="secret-value", _ansible_diff=True)["diff"]["after"] == {"k": "12 bytes"}
    shown = call(key="k", state="absent", show_values=True, _ansible_diff=True)
    assert shown["diff"] == {"before": {"k": "secret-value"}, "after": {}}


def test_binary_values_use_base64(cluster: FakeCluster, call: Call) -> None:
    shown = call(key="k", value="AP8=", base64=True, show_values=True)
    assert value_of(cluster, b"k") == b"\x00\xff"
    assert shown["value"] == "AP8="
    assert call(key="k", value="AP\r\n8=\n", base64=True) == {"changed": False, "key": "k", "existed": True}
    assert call(key="k", state="absent", base64=True, show_values=True)["previous"] == "AP8="
    refused = call(key="k", value="no base64!", base64=True)
    assert "not valid Base64" in refused["msg"]
    assert "no base64!" not in refused["msg"]


@pytest.mark.parametrize(
    ("value", "stored"),
    [
        ({"a": 1, "b": [True, None, "ü"]}, '{"a": 1, "b": [true, null, "ü"]}'),
        (["{{ a }}"], '["{{ a }}"]'),
        ({}, "{}"),
        (8080, "8080"),
        (0.5, "0.5"),
        (False, "false"),
        ("{'a': 1}", "{'a': 1}"),
        (' {"b":1,\t"a":2}\r\n', ' {"b":1,\t"a":2}\r\n'),
        ("True", "True"),
    ],
)
def test_text_is_stored_unchanged_and_all_else_as_json(
    cluster: FakeCluster, call: Call, value: t.Any, stored: str
) -> None:
    assert call(key="k", value=value, _ansible_check_mode=True)["changed"] is True
    written = call(key="k", value=value, show_values=True, _ansible_diff=True)
    assert (written["value"], written["diff"]["after"]) == (stored, {"k": stored})
    assert value_of(cluster, b"k") == stored.encode()
    assert call(key="k", value=value)["changed"] is False


@pytest.mark.parametrize(
    ("stored", "value", "changed"),
    [
        (b'{"b":2,\n "a":1}\n', {"a": 1, "b": 2}, False),
        (b'{"a":1}', {"a": True}, True),
        (b'{"a":1}', '{"a": 1}', True),
        (b"{'a': 1}", {"a": 1}, True),  # as the first release stored it
        (b"True", True, False),  # likewise, and its readers expect it
        (b"1", True, True),
        (b"\xff", [], True),
        (b"[" * 100_000, [], True),
    ],
)
def test_a_value_that_is_spelled_otherwise_is_not_written_again(
    cluster: FakeCluster, call: Call, stored: bytes, value: t.Any, changed: bool
) -> None:
    cluster.client("n1").put(b"k", stored)
    assert call(key="k", value=value, _ansible_check_mode=True)["changed"] is changed
    written = call(key="k", value=value, show_values=True)
    assert written["changed"] is changed
    assert (value_of(cluster, b"k") == stored) is not changed
    assert written["value"] == t.cast("bytes", value_of(cluster, b"k")).decode()


@pytest.mark.parametrize(
    ("options", "reported"),
    [
        ({"value": None, "base64": True}, "must be a string"),
        ({"value": [float("nan")]}, "JSON"),
    ],
)
def test_a_value_that_cannot_be_stored_is_refused(
    cluster: FakeCluster, call: Call, options: Result, reported: str
) -> None:
    answer = call(key="k", **options)
    assert answer["failed"] is True
    assert reported in answer["msg"]
    assert cluster.keys == {}


def test_all_keys_with_a_prefix_are_deleted(cluster: FakeCluster, call: Call) -> None:
    for key in (b"a/1", b"a/2", b"b"):
        cluster.client("n1").put(key, b"v")
    answer = call(key="a/", state="absent", prefix=True, _ansible_diff=True)
    assert (answer["changed"], answer["deleted"], answer["count"]) == (True, ["a/1", "a/2"], 2)
    assert answer["diff"] == {"before": "a/1\na/2\n", "after": ""}
    assert list(cluster.keys) == [b"b"]
    assert call(key="a/", state="absent", prefix=True)["changed"] is False


@pytest.mark.parametrize("number", [4, 5, 6, 7])
def test_many_keys_are_deleted_in_steps(
    cluster: FakeCluster, call: Call, monkeypatch: pytest.MonkeyPatch, number: int
) -> None:
    monkeypatch.setattr(write, "DELETE_BATCH_SIZE", 3)
    client = cluster.client("n1")
    for key in (b"a", b"c", *(b"b/%d" % index for index in range(number))):
        client.put(key, b"v")
    first = ["b/0", "b/1", "b/2"]
    for check_mode in (True, False):
        answer = call(key="b/", state="absent", prefix=True, _ansible_diff=True, _ansible_check_mode=check_mode)
        assert (answer["changed"], answer["deleted"], answer["count"]) == (True, first, number)
        assert answer["diff"]["before"] == f"b/0\nb/1\nb/2\nand {number - 3} more\n"
    assert list(cluster.keys) == [b"a", b"c"]
    assert cluster.revision == 1 + 2 + number + -(-number // 3), "one change for each step"


@pytest.mark.parametrize("key", [{"key": ""}, {"key": None}, {}])
def test_every_key_is_deleted_only_by_an_option_of_its_own(cluster: FakeCluster, call: Call, key: Result) -> None:
    for name in (b"a", b"b"):
        cluster.client("n1").put(name, b"v")
    for options in ({"prefix": True}, {"prefix": False}):
        refused = call(state="absent", **key, **options)
        assert refused["failed"] is True
        assert "empty" in refused["msg"]
        assert list(cluster.keys) == [b"a", b"b"]
    assert call(state="absent", all_keys=True, **key)["deleted"] == ["a", "b"]
    assert cluster.keys == {}


def test_invalid_options_are_refused(cluster: FakeCluster, call: Call) -> None:
    assert "value" in call(key="k")["msg"]
    tried(lambda: call(key="", value="v"), lambda: call(key="k", value="v"))
    tried(
        lambda: call(key="k", value="v", prefix=True),
        lambda: call(key="k", value="v", prefix=True, state="absent"),
        lambda: call(key="k", value="v"),
    )
    tried(
        lambda: call(key="k", state="absent", all_keys=True),
        lambda: call(state="absent", all_keys=True),
        lambda: call(key="k", state="absent"),
        mentions=["all_keys"],
    )
    tried(
        lambda: call(key="", state="absent", prefix=True),
        lambda: call(key="k", state="absent", prefix=True),
        lambda: call(key="", state="absent", prefix=True, all_keys=True),
        mentions=["all_keys=true"],
    )
    tried(
        lambda: call(key="k", value={"a": 1}, base64=True),
        lambda: call(key="k", value={"a": 1}),
        mentions=["base64"],
    )
    tried(
        lambda: to_bytes("\udcff"),  # ansible-core 2.19 refuses it itself
        lambda: call(key="k", value="/w==", base64=True),
        mentions=["base64"],
    )
    tried(
        lambda: call(key="k", value="v", endpoints=[]),
        lambda: call(key="k", value="v", endpoints=["http://n1.example:2379"]),
    )
    tried(
        lambda: call(kv_info, key=""),
        lambda: call(kv_info, key="k"),
        lambda: call(kv_info, key="", prefix=True),
        mentions=["prefix=true"],
    )
    cluster.keys[b"k"] = (b"plain", 1, 1, 1)
    tried(
        lambda: call(kv_info, key="k", format="json"),
        lambda: call(kv_info, key="k", format="text"),
        mentions=["text"],
    )
    cluster.keys[b"k"] = (b"\xff", 1, 1, 1)
    tried(
        lambda: call(kv_info, key="k"),
        lambda: call(kv_info, key="k", format="base64"),
        mentions=["base64"],
    )


def test_the_first_endpoint_that_serves_is_used(cluster: FakeCluster, call: Call) -> None:
    cluster.members["n1"].up = False
    assert call(key="k", value="v")["changed"] is True
    assert {name for name, _rpc in cluster.asked} == {"n2"}


class Meddling(FakeTransport):
    """Somebody else writes the key just before each of our writes, ``times`` times."""

    times = 1

    def call(self, rpc: str, request: t.Mapping[str, t.Any], *, timeout: float | None = None) -> Result:
        if "compare" in request and self.times > 0:
            self.times -= 1
            self._cluster.client("n2").put(b"k", b"theirs")
        return super().call(rpc, request, timeout=timeout)


REQUEST = write.KeyRequest(key="k", value="ours", show_values=True)


def test_a_write_is_retried_a_limited_number_of_times_after_conflicts(cluster: FakeCluster) -> None:
    transport = Meddling(cluster, "http://n1.example:2379")
    assert write.change_keys([Client(transport)], REQUEST, check_mode=False)["changed"] is True
    assert value_of(cluster, b"k") == b"ours"
    transport.times = 100
    with pytest.raises(Unavailable, match="other clients changed it"):
        write.change_keys([Client(transport)], dataclasses.replace(REQUEST, value="other"), check_mode=False)
    assert value_of(cluster, b"k") == b"theirs"


def test_force_false_creates_only_missing_keys(cluster: FakeCluster, call: Call) -> None:
    assert call(key="k", value="first", force=False, _ansible_check_mode=True)["changed"]
    assert call(key="k", value="first", force=False)["changed"]
    kept = call(key="k", value="second", force=False, show_values=True)
    assert (kept["changed"], kept["value"]) == (False, "first")
    assert call(data={"k": "second", "new": "v"}, force=False)["written"] == ["new"]
    assert value_of(cluster, b"k") == b"first"


@pytest.mark.parametrize("check_mode", [False, True])
@pytest.mark.parametrize("change", [{"value": "new"}, {"value": "old"}, {"state": "absent"}])
def test_cas_needs_the_current_revision(cluster: FakeCluster, call: Call, change: Result, check_mode: bool) -> None:
    options = {"key": "k", "_ansible_check_mode": check_mode, **change}
    tried(lambda: call(cas=7, **options), lambda: call(key="k", value="old", cas=0))
    assert call(cas=0, **options)["failed"]
    assert value_of(cluster, b"k") == b"old"
    revision = call(kv_info, key="k")["kvs"][0]["revision"]
    tried(lambda: call(cas=revision + 1, **options), lambda: call(cas=revision, **options))
    values = [entry["value"] for entry in call(kv_info, key="k")["kvs"]] or [None]
    assert values == ["old" if check_mode else change.get("value")]


@pytest.mark.parametrize("value", ["ours", "theirs"])
def test_the_loser_of_a_race_reports_no_change(cluster: FakeCluster, value: str) -> None:
    def race(**condition: t.Any) -> Result:
        client = Client(Meddling(cluster, "http://n1.example:2379"))
        return write.change_keys([client], dataclasses.replace(REQUEST, value=value, **condition), check_mode=False)

    result = race(force=False)
    assert (result["changed"], result["existed"], result["value"]) == (False, True, "theirs")
    with pytest.raises(Refused):
        race(cas=cluster.client("n1").put(b"k", b"old"))
    assert value_of(cluster, b"k") == b"theirs"


@pytest.mark.parametrize("condition", [{}, {"force": False}, {"cas": 0}])
def test_a_lost_response_is_not_taken_for_a_lost_race(cluster: FakeCluster, call: Call, condition: Result) -> None:
    cluster.members["n1"].up = False
    cluster.loses.append("KV/Txn")
    result = call(key="k", value="v", **condition)
    assert value_of(cluster, b"k") == b"v"
    assert result["endpoint"] == cluster.members["n2"].url if condition else result["changed"]


def test_data_writes_only_the_differences_and_hides_values(cluster: FakeCluster, call: Call) -> None:
    call(data={"same": '{"b":2,"a":1}', "other": "old-secret", "unlisted": "v"})
    before = dict(cluster.keys)
    data = {"same": {"a": 1, "b": 2}, "other": "secret", "new": [1]}
    diff = {"before": {"other": "10 bytes"}, "after": {"other": "6 bytes, changed", "new": "3 bytes"}}
    for check_mode in (True, False):
        assert cluster.keys == before
        result = call(data=data, _ansible_diff=True, _ansible_check_mode=check_mode)
        assert result == {"changed": True, "written": ["new", "other"], "diff": diff}
    assert {key for key in cluster.keys if cluster.keys[key] != before.get(key)} == {b"new", b"other"}
    assert call(data=data) == call(data={}) == {"changed": False, "written": []}


MANY = {f"k{number}": "dg==" for number in range(300)}


@pytest.mark.parametrize("limit", [{}, {"max_txn_ops": 7}, {"max_txn_json_bytes": 2000}])
def test_data_stays_within_the_limits_of_the_server(cluster: FakeCluster, call: Call, limit: Result) -> None:
    vars(cluster).update(limit)
    assert call(data=MANY, base64=True)["written"] == sorted(MANY)
    assert {value_of(cluster, key.encode()) for key in MANY} == {b"v"}


@pytest.mark.parametrize("invalid", [{"": "dg=="}, {"last": "secret!"}, {"last": None}, {"last": "AAAA" * 20_000}])
def test_invalid_data_writes_nothing(cluster: FakeCluster, call: Call, invalid: Result) -> None:
    cluster.max_txn_json_bytes = 50_000
    result = call(data={**MANY, **invalid}, base64=True)
    assert result["failed"]
    assert all(key in result["msg"] for key in invalid)
    assert "secret" not in json.dumps(result)
    assert cluster.keys == {}


def test_a_conflict_does_not_split_a_transaction(cluster: FakeCluster) -> None:
    transport = Meddling(cluster, "http://n1.example:2379")
    request = write.KeyRequest(data={"a": "ours", "k": "ours", "z": "ours"})
    transport.times = 100
    with pytest.raises(Unavailable):
        write.change_keys([Client(transport)], request, check_mode=False)
    assert list(cluster.keys) == [b"k"]
    transport.times = 1
    assert write.change_keys([Client(transport)], request, check_mode=False)["written"] == ["a", "k", "z"]


def test_an_interrupted_write_is_reported_and_can_be_completed(
    cluster: FakeCluster, call: Call, monkeypatch: pytest.MonkeyPatch
) -> None:
    write_if = Client.write_if

    def fail_after_first_batch(self: Client, writes: t.Sequence[Write]) -> int | None:
        if cluster.keys:
            raise Unavailable("There is no leader.")
        return write_if(self, writes)

    with monkeypatch.context() as patch:
        patch.setattr(Client, "write_if", fail_after_first_batch)
        assert "128 of 300" in call(data=MANY)["msg"]
    assert len(call(data=MANY)["written"]) == 172


@pytest.mark.parametrize(
    ("valid", "addition"),
    [
        ({"data": {"k": "w"}}, {"state": "absent"}),
        ({"key": "k", "state": "absent"}, {"force": False}),
        ({"key": "k", "value": "w", "cas": 2}, {"force": False}),
        ({"key": "k", "state": "absent", "prefix": True}, {"cas": 2}),
        ({"state": "absent", "all_keys": True}, {"cas": 0}),
    ],
)
def test_no_condition_is_ignored(cluster: FakeCluster, call: Call, valid: Result, addition: Result) -> None:
    cluster.client("n1").put(b"k", b"v")
    tried(lambda: call(**valid, **addition), lambda: call(**valid, _ansible_check_mode=True))
    assert value_of(cluster, b"k") == b"v"


@pytest.mark.parametrize("error", [Unavailable("context deadline exceeded."), Unreachable("No answer.")])
@pytest.mark.parametrize(("module", "options"), [(kv, {"key": "k", "value": "v"}), (kv_info, {"key": "k"})])
def test_an_outage_has_a_remedy(call: Call, module: types.ModuleType, options: Result, error: Exception) -> None:
    def call_without_quorum() -> Result:
        with mock.patch.object(FakeTransport, "call", side_effect=error):
            return call(module, **options)

    tried(call_without_quorum, lambda: call(module, **options), mentions=["quorum"])
