# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import json
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError
from ansible_collections.quorum.etcd.plugins.module_utils._dns.queries import srv_query
from ansible_collections.quorum.etcd.plugins.module_utils._dns.queries.resolver import Answer, DnsProblem
from ansible_collections.quorum.etcd.plugins.module_utils._machine import waiting
from ansible_collections.quorum.etcd.plugins.modules import srv_info
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeMonotonicClock
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


class FakeResolver:
    """Stands for every resolver; knows one member without TLS."""

    def __init__(self, address: str, port: int) -> None:
        self.address = address
        self.port = port

    def ask(self, name: str, kind: str, timeout: float) -> Answer:
        if self.address == "127.0.0.53":
            raise DnsProblem(f"returned REFUSED for {name}", answered=True)
        return {
            ("_etcd-server._tcp.example.com.", "SRV"): Answer(((0, 0, 2380, "n1.example.com"),), 60),
            ("n1.example.com.", "A"): Answer((("192.0.2.1",),), 40),
        }.get((name, kind), Answer())


@pytest.fixture(autouse=True)
def _fakes(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(srv_query, "Resolver", FakeResolver)


def run_module(capfd: pytest.CaptureFixture[str], **params: t.Any) -> dict[str, t.Any]:
    with patch_module_args({"domain": "example.com", "resolvers": ["192.0.2.53"], **params}), pytest.raises(SystemExit):
        srv_info.main()
    result: dict[str, t.Any] = json.loads(capfd.readouterr().out)
    return result


def test_the_result_has_the_records_and_the_own_peer_url(capfd: pytest.CaptureFixture[str]) -> None:
    result = run_module(capfd, expected=[{"name": "n1", "host": "n1.example.com."}], own_url="http://192.0.2.1:2380")
    assert result["ok"]
    assert result["changed"] is False
    assert result["servers"] == [
        {
            "name": "_etcd-server._tcp.example.com",
            "target": "n1.example.com",
            "port": 2380,
            "priority": 0,
            "weight": 0,
            "ttl": 60,
            "url": "http://n1.example.com:2380",
            "addresses": ["192.0.2.1"],
            "addresses_ttl": 40,
            "aliases": [],
            "system_addresses": None,
        }
    ]
    assert result["own_peer_url"] == "http://n1.example.com:2380"
    assert result["resolvers"] == [{"address": "192.0.2.53", "port": 53, "answered": True, "problem": ""}]


def test_incorrect_records_do_not_fail_the_module(capfd: pytest.CaptureFixture[str]) -> None:
    result = run_module(capfd, expected=[{"name": "n2", "host": "n2.example.com"}])
    assert "failed" not in result
    assert not result["ok"]
    assert result["missing"] == ["n2"]


def test_incorrect_records_fail_the_module_after_a_wait(capfd: pytest.CaptureFixture[str]) -> None:
    result = run_module(capfd, expected=[{"name": "n2", "host": "n2.example.com"}], wait=True, wait_timeout=0)
    assert result["failed"]
    assert mentions(result["msg"], "example.com", "n2.example.com")
    assert result["missing"] == ["n2"]
    tried(
        lambda: run_module(capfd, expected=[{"name": "n2", "host": "n2.example.com"}], wait=True, wait_timeout=0),
        lambda: run_module(capfd, expected=[{"name": "n1", "host": "n1.example.com"}], wait=True, wait_timeout=0),
    )
    tried(
        lambda: run_module(capfd, resolvers=["dns.example.com"]),
        lambda: run_module(capfd, resolvers=["192.0.2.53"]),
    )


def test_the_client_scheme_follows_the_servers(capfd: pytest.CaptureFixture[str]) -> None:
    member = {"name": "n1", "host": "n1.example.com", "scheme": "https", "client_port": 2379}
    result = run_module(capfd, expected=[member])
    assert any("_etcd-client-ssl._tcp.example.com" in problem for problem in result["problems"])


@pytest.mark.parametrize(
    ("params", "reported"),
    [
        ({"timeout": 0}, "timeout"),
        ({"resolvers": ["dns.example.com"]}, "dns.example.com"),
        ({"own_url": "n1"}, "https://HOST:PORT"),
    ],
)
def test_invalid_options_are_refused(
    capfd: pytest.CaptureFixture[str], params: dict[str, t.Any], reported: str
) -> None:
    result = run_module(capfd, **params)
    assert result["failed"]
    assert reported in result["msg"]


def test_a_wait_repeats_the_queries_until_the_records_are_correct(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = FakeMonotonicClock()
    monkeypatch.setattr(waiting, "time", clock)
    results: list[dict[str, t.Any]] = [{"ok": False, "domain": "d", "problems": ["a"]}, {"ok": True}]
    assert srv_query.wait_for_correct_records(lambda: results.pop(0), 10) == {"ok": True}
    assert clock.now == srv_query.POLL_INTERVAL_SECONDS


def test_a_wait_ends_at_its_timeout(monkeypatch: pytest.MonkeyPatch) -> None:
    clock = FakeMonotonicClock()
    monkeypatch.setattr(waiting, "time", clock)
    with pytest.raises(QuorumError, match=r" d .*\. a ") as caught:
        srv_query.wait_for_correct_records(lambda: {"ok": False, "domain": "d", "problems": ["a"]}, 2)
    assert clock.now == 2
    assert caught.value.details["problems"] == ["a"]


def test_a_refused_query_is_not_a_missing_record(capfd: pytest.CaptureFixture[str]) -> None:
    result = run_module(capfd, domain="corp.local", resolvers=["127.0.0.53"])
    assert any("Domains=~corp.local" in problem for problem in result["problems"])
    tried(
        lambda: run_module(capfd, resolvers=["127.0.0.53"], wait=True, wait_timeout=0),
        lambda: run_module(capfd, wait=True, wait_timeout=0),
    )


@pytest.mark.parametrize(
    ("mistake", "variable"),
    [({"host": "n1.example.com.example.com"}, "etcd_address"), ({"addresses": ["192.0.2.9"]}, "etcd_dns_addresses")],
)
def test_the_remedy_names_the_variable_that_disagrees_with_the_records(
    capfd: pytest.CaptureFixture[str], mistake: dict[str, t.Any], variable: str
) -> None:
    member = {"name": "n1", "host": "n1.example.com", "addresses": ["192.0.2.1"]}
    tried(
        lambda: run_module(capfd, expected=[{**member, **mistake}], wait=True, wait_timeout=0),
        lambda: run_module(capfd, expected=[member], wait=True, wait_timeout=0),
        mentions=[variable],
    )
