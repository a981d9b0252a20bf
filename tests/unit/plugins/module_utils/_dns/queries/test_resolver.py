# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""How resolvers are asked and compared. The real ones are in tests/integration."""

from __future__ import annotations

import socket
import sys
import threading
import types
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._dns.queries import resolver as _dns
from ansible_collections.quorum.etcd.plugins.module_utils._dns.queries.records import SrvRecord
from ansible_collections.quorum.etcd.plugins.module_utils._dns.queries.resolver import (
    Answer,
    DnsProblem,
    Resolver,
    SystemAnswer,
    nameservers,
    observe,
    respawn_for_dnspython,
    system_addresses,
)
from ansible_collections.quorum.etcd.plugins.modules import dnsmasq, resolv_conf, srv_info
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

ZONE = {
    ("_etcd-server._tcp.example.com.", "SRV"): Answer(
        ((0, 5, 2380, "n2.example.com"), (0, 5, 2380, "n1.example.com")), 60
    ),
    ("_etcd-client._tcp.example.com.", "SRV"): Answer(((0, 0, 2379, "n1.example.com"),), 50),
    ("n1.example.com.", "A"): Answer((("192.0.2.1",),), 40),
    ("n1.example.com.", "AAAA"): Answer((("2001:db8::1",),), 30),
    ("n2.example.com.", "A"): Answer((("192.0.2.2",),), 20, ("m2.example.com",)),
}


class FakeResolver(Resolver):
    """Answers from a table. ``silent_after`` is how many questions it answers, ``refused`` what it refuses."""

    def __init__(
        self,
        address: str = "192.0.2.53",
        zone: t.Mapping[tuple[str, str], Answer] | None = None,
        *,
        silent_after: int | None = None,
        refused: t.Container[str] = (),
    ) -> None:
        self.address = address
        self.port = 53
        self.asked: list[tuple[str, str]] = []
        self._zone = ZONE if zone is None else zone
        self._silent_after = silent_after
        self._refused = refused

    def ask(self, name: str, kind: str, timeout: float) -> Answer:
        self.asked.append((name, kind))
        if self._silent_after is not None and len(self.asked) > self._silent_after:
            raise DnsProblem("no answer", answered=False)
        if name in self._refused:
            raise DnsProblem(f"answers REFUSED for {name}", answered=True)
        return self._zone.get((name, kind), Answer())


def test_server_and_client_records_are_resolved_with_their_addresses() -> None:
    observed = observe("example.com.", resolvers=[FakeResolver()], timeout=5, system=None)
    assert observed.domain == "example.com"
    assert observed.records == (
        SrvRecord("etcd-server", "n1.example.com", 2380, 0, 5, 60),
        SrvRecord("etcd-server", "n2.example.com", 2380, 0, 5, 60),
        SrvRecord("etcd-client", "n1.example.com", 2379, 0, 0, 50),
    )
    (n1, n2) = observed.hosts
    assert (n1.name, n1.dns, n1.ttl, n1.system) == ("n1.example.com", ("192.0.2.1", "2001:db8::1"), 30, None)
    assert (n2.dns, n2.aliases) == (("192.0.2.2",), ("m2.example.com",))
    assert observed.resolvers[0].answered
    assert observed.differences == ()


def test_service_name_is_part_of_all_questions() -> None:
    resolver = FakeResolver()
    observe("example.com", service_name="dev", resolvers=[resolver], timeout=5, system=None)
    assert [name for name, _kind in resolver.asked] == [
        "_etcd-server-ssl-dev._tcp.example.com.",
        "_etcd-server-dev._tcp.example.com.",
        "_etcd-client-ssl-dev._tcp.example.com.",
        "_etcd-client-dev._tcp.example.com.",
    ]


def test_the_system_resolver_is_asked_for_the_targets() -> None:
    asked: list[str] = []

    def system(names: t.Sequence[str], timeout: float) -> t.Mapping[str, SystemAnswer]:
        asked.extend(names)
        return {"n1.example.com": SystemAnswer(("127.0.1.1",)), "n2.example.com": SystemAnswer(problem="no")}

    observed = observe("example.com", resolvers=[FakeResolver()], timeout=5, system=system)
    assert asked == ["n1.example.com", "n2.example.com"]
    assert [host.system for host in observed.hosts] == [("127.0.1.1",), ()]
    assert observed.hosts[1].system_problem == "no"


def test_a_silent_resolver_is_asked_once() -> None:
    silent = FakeResolver("192.0.2.1", silent_after=0)
    observed = observe("example.com", resolvers=[silent, FakeResolver()], timeout=5, system=None)
    assert len(silent.asked) == 1
    assert [(one.address, one.answered, one.problem) for one in observed.resolvers] == [
        ("192.0.2.1", False, "no answer"),
        ("192.0.2.53", True, ""),
    ]
    assert len(observed.records) == 3
    assert observed.differences == ()


def test_a_resolver_that_answers_all_queries_is_preferred() -> None:
    some = FakeResolver("192.0.2.1", silent_after=2)
    observed = observe("example.com", resolvers=[some, FakeResolver()], timeout=5, system=None)
    assert [(one.answered, one.problem) for one in observed.resolvers] == [(True, "no answer"), (True, "")]
    assert len(observed.records) == 3
    alone = observe("example.com", resolvers=[FakeResolver(silent_after=2)], timeout=5, system=None)
    assert len(alone.records) == 2


def test_a_refused_query_does_not_hide_other_records() -> None:
    resolver = FakeResolver(refused=("_etcd-server-ssl._tcp.example.com.",))
    observed = observe("example.com", resolvers=[resolver], timeout=5, system=None)
    assert observed.resolvers[0].problem == "answers REFUSED for _etcd-server-ssl._tcp.example.com."
    assert len(observed.records) == 3


def test_resolvers_are_compared() -> None:
    other = {key: answer for key, answer in ZONE.items() if key != ("n1.example.com.", "AAAA")}
    other["n2.example.com.", "A"] = Answer((("192.0.2.9",),), 1)
    observed = observe(
        "example.com", resolvers=[FakeResolver(), FakeResolver("192.0.2.54", other)], timeout=5, system=None
    )
    assert observed.differences == (
        (
            "Resolver 192.0.2.54 differs from 192.0.2.53: it lacks n1.example.com is 2001:db8::1, "
            "n2.example.com is 192.0.2.2 and has n2.example.com is 192.0.2.9."
        ),
    )


def test_queries_end_at_the_timeout() -> None:
    resolver = FakeResolver()
    observed = observe("example.com", resolvers=[resolver], timeout=0, system=None)
    assert resolver.asked == []
    assert observed.resolvers[0].problem == "not done within 0 s"


def test_no_resolver_gives_no_records() -> None:
    assert observe("example.com", resolvers=[], timeout=5, system=None).records == ()


def test_nameservers_are_read_from_resolv_conf(tmp_path: Path) -> None:
    path = tmp_path / "resolv.conf"
    path.write_text(
        "# a\nnameserver 192.0.2.1 # b\nsearch x\n;nameserver 3\nnameserver\n"
        "nameserver fe80::1%eth0\nnameserver 192.0.2.1\n"
    )
    assert nameservers(str(path)) == ("192.0.2.1", "fe80::1%eth0")
    assert nameservers(str(tmp_path / "none")) == ()


def test_a_hanging_system_resolver_times_out(monkeypatch: pytest.MonkeyPatch) -> None:
    release = threading.Event()

    def getaddrinfo(name: str, *_args: t.Any, **_kwargs: t.Any) -> list[t.Any]:
        if name == "slow":
            release.wait(30)
        if name == "unknown":
            raise OSError(-2, "Name or service not known")
        return [(0, 0, 0, "", ("192.0.2.10", 0)), (0, 0, 0, "", ("192.0.2.9", 0)), (0, 0, 0, "", ("192.0.2.9", 0))]

    monkeypatch.setattr(socket, "getaddrinfo", getaddrinfo)
    try:
        found = system_addresses(["known", "slow", "unknown"], 0.2)
    finally:
        release.set()
    assert found["known"] == SystemAnswer(("192.0.2.9", "192.0.2.10"))
    assert "0.2 s" in found["slow"].problem
    assert "not known" in found["unknown"].problem
    assert found["slow"].addresses == found["unknown"].addresses == ()


def test_a_missing_dns_library_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    def install() -> None:
        monkeypatch.setattr(_dns, "HAS_DNSPYTHON", True)
        Resolver("192.0.2.53")

    monkeypatch.setattr(_dns, "HAS_DNSPYTHON", False)
    tried(
        lambda: Resolver("192.0.2.53"),
        install,
        mentions=["python3-dnspython", "python3-dns", f"{sys.executable} -m pip install dnspython"],
    )


@pytest.mark.parametrize(
    ("module", "params"),
    [
        (srv_info, {"domain": "example.com", "expected": [], "resolver_port": 53, "timeout": 1.0, "wait_timeout": 1.0}),
        (resolv_conf, {"state": "present"}),
        (dnsmasq, {"resolv_conf": {}}),
    ],
)
def test_modules_use_the_python_that_has_the_library(
    monkeypatch: pytest.MonkeyPatch, module: t.Any, params: dict[str, t.Any]
) -> None:
    """Its package is for the system's Python, and Ansible chooses the newest one of a host."""

    def respawn(python: str) -> None:
        raise SystemExit(python)

    monkeypatch.setattr(_dns, "HAS_DNSPYTHON", False)
    monkeypatch.setattr(_dns, "probe_interpreters_for_module", lambda pythons, _name: pythons[1])
    monkeypatch.setattr(_dns, "respawn_module", respawn)
    monkeypatch.setattr(resolv_conf, "host_resolver", lambda _module: None)
    with pytest.raises(SystemExit, match="/usr/bin/python3"):
        module.act(types.SimpleNamespace(params=params))
    monkeypatch.setattr(_dns, "has_respawned", lambda: True)
    respawn_for_dnspython()
