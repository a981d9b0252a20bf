# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Queries of the module srv_info to a real dnsmasq on loopback, over IPv4 and IPv6, and to unresponsive servers."""

from __future__ import annotations

import concurrent.futures
import contextlib
import os
import shutil
import socket
import subprocess
import threading
import typing as t
from pathlib import Path

import dns.query
import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._dns.queries.records import Expected
from ansible_collections.quorum.etcd.plugins.module_utils._dns.queries.resolver import DnsProblem, Resolver, observe
from ansible_collections.quorum.etcd.plugins.module_utils._dns.queries.srv import DomainCheck
from ansible_collections.quorum.etcd.plugins.module_utils._dns.server import query_relay
from ansible_collections.quorum.etcd.tests.integration.support import eventually, free_port
from ansible_collections.quorum.etcd.tests.unit.support.roles import rendered

DOMAIN = "quorum.test"


def dnsmasq_program() -> str:
    """Return the path of dnsmasq, and install Debian's package dnsmasq-base if necessary."""

    def find() -> str | None:
        return shutil.which("dnsmasq", path="/usr/sbin:/usr/local/sbin:/usr/bin")

    found = find()
    if found is None and os.geteuid() == 0 and shutil.which("apt-get"):
        environ = {**os.environ, "DEBIAN_FRONTEND": "noninteractive"}
        install = ["apt-get", "-qq", "-o", "DPkg::Lock::Timeout=300", "install", "--yes", "--no-install-recommends"]
        subprocess.run([*install, "dnsmasq-base"], env=environ, capture_output=True, check=False)
        found = find()
        assert found, "apt-get could not install dnsmasq-base"
    if found is None:
        pytest.skip("needs dnsmasq, which only root can install")
    return found


class Dnsmasq:
    """A dnsmasq with the given lines of configuration and no upstream, on loopback."""

    def __init__(self, directory: Path, *lines: str, port: int = 0) -> None:
        self.port = port or free_port()
        directory.mkdir(parents=True)
        config = directory / "dnsmasq.conf"
        config.write_text("\n".join(["no-resolv", "no-hosts", "local-ttl=77", *lines]) + "\n")
        self._log = directory / "log"
        with self._log.open("wb") as log:
            self._process = subprocess.Popen(
                [
                    dnsmasq_program(),
                    "--keep-in-foreground",
                    f"--conf-file={config}",
                    f"--port={self.port}",
                    "--listen-address=127.0.0.1,::1",
                    "--bind-interfaces",
                    "--user=root",
                    "--group=root",
                    "--pid-file",
                ],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        try:
            eventually(self._answers, why="dnsmasq does not answer")
        except BaseException:
            self.close()
            raise

    def _answers(self) -> bool:
        if self._process.poll() is not None:
            raise RuntimeError(f"dnsmasq has ended: {self._log.read_text()}")
        try:
            self.resolver().ask("version.bind.", "A", 0.5)
        except DnsProblem as problem:
            return problem.answered
        return True

    def resolver(self, address: str = "127.0.0.1") -> Resolver:
        return Resolver(address, self.port)

    def close(self) -> None:
        self._process.terminate()
        self._process.wait(10)


@pytest.fixture
def dnsmasq(tmp_path: Path) -> t.Iterator[t.Callable[..., Dnsmasq]]:
    """Yield a function that starts a dnsmasq server. All servers are stopped after the test."""
    with contextlib.ExitStack() as stack:

        def make(*lines: str, port: int = 0) -> Dnsmasq:
            made.append(Dnsmasq(tmp_path / f"dns{len(made)}", *lines, port=port))
            stack.callback(made[-1].close)
            return made[-1]

        made: list[Dnsmasq] = []
        yield make


def records(size: int, kind: str = "server", port: int = 2380) -> list[str]:
    return [f"srv-host=_etcd-{kind}._tcp.{DOMAIN},n{number}.{DOMAIN},{port},1,2" for number in range(1, size + 1)]


LOCAL = f"local=/{DOMAIN}/"
ADDRESSES = [f"host-record=n{number}.{DOMAIN},192.0.2.{number},2001:db8::{number}" for number in (1, 2, 3)]
THREE = [
    Expected(
        f"n{number}", f"n{number}.{DOMAIN}", client_port=2379, addresses=(f"192.0.2.{number}", f"2001:db8::{number}")
    )
    for number in (1, 2, 3)
]


@pytest.mark.parametrize("address", ["127.0.0.1", "::1"])
def test_records_are_read_with_their_priority_and_ttl(dnsmasq: t.Callable[..., Dnsmasq], address: str) -> None:
    server = dnsmasq(LOCAL, *records(3), *records(3, "client", 2379), *ADDRESSES)
    observed = observe(DOMAIN, resolvers=[server.resolver(address)], timeout=5, system=None)
    verdict = DomainCheck(observed, THREE)
    assert verdict.problems == []
    assert verdict.notes == []
    assert verdict.peer_urls == [f"http://n{number}.{DOMAIN}:2380" for number in (1, 2, 3)]
    (first, *_others) = observed.records
    assert (first.priority, first.weight, first.ttl) == (1, 2, 77)
    assert [host.ttl for host in observed.hosts] == [77, 77, 77]


def test_long_answers_come_over_tcp(dnsmasq: t.Callable[..., Dnsmasq]) -> None:
    server = dnsmasq(LOCAL, *records(40))
    assert len(server.resolver().ask(f"_etcd-server._tcp.{DOMAIN}.", "SRV", 2).rows) == 40


def test_queries_work_with_dnspython_1(dnsmasq: t.Callable[..., Dnsmasq], monkeypatch: pytest.MonkeyPatch) -> None:
    """In dnspython 1, ``dns.query.udp`` has no parameter for a socket."""

    udp_2 = dns.query.udp

    def udp(question: t.Any, where: str, timeout: float, port: int, *, ignore_unexpected: bool = False) -> t.Any:
        return udp_2(question, where, timeout, port, ignore_unexpected=ignore_unexpected)

    monkeypatch.setattr("dns.query.udp", udp)
    server = dnsmasq(LOCAL, *records(1))
    assert server.resolver().ask(f"_etcd-server._tcp.{DOMAIN}.", "SRV", 2).rows == ((1, 2, 2380, f"n1.{DOMAIN}"),)


def test_an_alias_is_followed_to_its_addresses(dnsmasq: t.Callable[..., Dnsmasq]) -> None:
    server = dnsmasq(LOCAL, *records(1), f"cname=n1.{DOMAIN},n2.{DOMAIN}", *ADDRESSES[1:])
    (host,) = observe(DOMAIN, resolvers=[server.resolver()], timeout=5, system=None).hosts
    assert host.aliases == (f"n2.{DOMAIN}",)
    assert host.dns == ("192.0.2.2", "2001:db8::2")


def test_a_target_without_an_address_is_unresolved(dnsmasq: t.Callable[..., Dnsmasq]) -> None:
    server = dnsmasq(LOCAL, *records(3), *ADDRESSES[:2])
    verdict = DomainCheck(observe(DOMAIN, resolvers=[server.resolver()], timeout=5, system=None), THREE)
    assert verdict.unresolved == [f"n3.{DOMAIN}"]
    assert len(verdict.peer_urls) == 2


def test_a_company_keeps_the_other_names_of_the_domain(dnsmasq: t.Callable[..., Dnsmasq]) -> None:
    """dnsmasq answers queries for the role's records itself, and forwards all other queries."""
    company = dnsmasq(
        f"srv-host=_ldap._tcp.{DOMAIN},dc.{DOMAIN},389",
        f"srv-host=_etcd-server-other._tcp.{DOMAIN},other.{DOMAIN},2380",
        f"srv-host=_etcd-server._tcp.{DOMAIN},old.{DOMAIN},2380",
        f"host-record=dc.{DOMAIN},192.0.2.5",
        f"host-record=app.n1.{DOMAIN},192.0.2.6",
        f"host-record=n1.{DOMAIN},2001:db8::99",
        "host-record=printer,192.0.2.7",
    )
    clusters = [
        {"domain": DOMAIN, "service_name": name, "tls": True, "servers": [{"name": "n1", "addresses": ["192.0.2.1"]}]}
        for name in ("", "dev")
    ]
    lines = rendered("dnsmasq", "dnsmasq.conf.j2", ansible_managed="", dnsmasq_etcd_domains=clusters)
    own = ("port=", "user=", "bind-dynamic", "local-service", "local-ttl=", "no-hosts")
    server = dnsmasq(*(line for line in lines if not line.startswith(own)), f"server=127.0.0.1#{company.port}")

    def ask(name: str, kind: str) -> list[t.Any]:
        return [row[-1] for row in server.resolver().ask(name, kind, 5).rows]

    assert ask(f"_ldap._tcp.{DOMAIN}.", "SRV") == [f"dc.{DOMAIN}"]
    assert ask(f"_etcd-server-other._tcp.{DOMAIN}.", "SRV") == [f"other.{DOMAIN}"]
    assert ask(f"app.n1.{DOMAIN}.", "A") == ["192.0.2.6"]
    assert ask("printer.", "A") == ["192.0.2.7"]
    assert ask("5.2.0.192.in-addr.arpa.", "PTR") == [f"dc.{DOMAIN}."]

    for service in ("_etcd-server-ssl", "_etcd-client-ssl", "_etcd-server-ssl-dev", "_etcd-client-ssl-dev"):
        assert ask(f"{service}._tcp.{DOMAIN}.", "SRV") == [f"n1.{DOMAIN}"]
    assert ask(f"n1.{DOMAIN}.", "A") == ["192.0.2.1"]
    assert ask("1.2.0.192.in-addr.arpa.", "PTR") == [f"n1.{DOMAIN}."]
    company.close()
    for name, kind in (
        (f"_etcd-server._tcp.{DOMAIN}.", "SRV"),
        (f"_etcd-client-dev._tcp.{DOMAIN}.", "SRV"),
        (f"n1.{DOMAIN}.", "AAAA"),
    ):
        assert ask(name, kind) == []


def test_differences_between_resolvers_are_reported(dnsmasq: t.Callable[..., Dnsmasq]) -> None:
    one = dnsmasq(LOCAL, *records(3), *ADDRESSES)
    other = dnsmasq(LOCAL, *records(2), *ADDRESSES)
    observed = observe(DOMAIN, resolvers=[one.resolver(), other.resolver()], timeout=5, system=None)
    (difference,) = observed.differences
    assert f"lacks n3.{DOMAIN} is 192.0.2.3" in difference
    assert f"n3.{DOMAIN}:2380 in _etcd-server" in difference


def test_a_refused_query_is_a_problem_but_an_unknown_name_is_not(dnsmasq: t.Callable[..., Dnsmasq]) -> None:
    """Without an upstream server, dnsmasq refuses queries for unknown names."""
    knows = dnsmasq(LOCAL)
    observed = observe(DOMAIN, resolvers=[knows.resolver()], timeout=5, system=None)
    assert (observed.resolvers[0].answered, observed.resolvers[0].problem) == (True, "")
    refuses = dnsmasq()
    (resolver,) = observe(DOMAIN, resolvers=[refuses.resolver()], timeout=5, system=None).resolvers
    assert resolver.answered
    assert "REFUSED" in resolver.problem


@pytest.mark.parametrize("address", ["127.0.0.1", "::1"])
def test_queries_wait_while_a_server_restarts(dnsmasq: t.Callable[..., Dnsmasq], address: str) -> None:
    """A refused query would make clients ask their next nameserver."""
    server = dnsmasq(LOCAL, *ADDRESSES)
    resolver = server.resolver(address)
    stopped, answers = threading.Event(), []

    def ask() -> None:
        while not stopped.is_set():
            answers.append(resolver.ask(f"n1.{DOMAIN}.", "A", 5).rows)
        answers.append(resolver.ask(f"n3.{DOMAIN}.", "A", 5).rows)

    with concurrent.futures.ThreadPoolExecutor(4) as pool, query_relay.hold_queries(["127.0.0.1", "::1"], server.port):
        clients = [pool.submit(ask) for _number in range(4)]
        eventually(lambda: answers, why="no answer of the running server")
        server.close()
        stopped.set()
        dnsmasq(LOCAL, *ADDRESSES, port=server.port)
        for client in clients:
            client.result()
    assert set(answers) == {(("192.0.2.1",),), (("192.0.2.3",),)}
    assert resolver.ask(f"n2.{DOMAIN}.", "A", 5).rows == (("192.0.2.2",),)


def test_waiting_ends_without_a_server(monkeypatch: pytest.MonkeyPatch) -> None:
    """Clients of a server that does not start go on sending queries."""
    monkeypatch.setattr(query_relay, "_QUERY_TIMEOUT_SECONDS", 0.5)
    port, stopped = free_port(), threading.Event()
    query_was_sent = threading.Event()

    def send() -> None:
        with socket.socket(type=socket.SOCK_DGRAM) as client:
            while not stopped.wait(0.001):
                client.sendto(b"query", ("127.0.0.1", port))
                query_was_sent.set()

    thread = threading.Thread(target=send)
    with query_relay.hold_queries(["127.0.0.1"], port):
        thread.start()
        eventually(query_was_sent.is_set, why="the first query")
    assert thread.is_alive()
    stopped.set()
    thread.join()


def test_a_closed_port_counts_as_no_answer() -> None:
    (resolver,) = observe(DOMAIN, resolvers=[Resolver("127.0.0.1", free_port())], timeout=20, system=None).resolvers
    assert not resolver.answered
    assert resolver.problem == "Connection refused"


def test_a_silent_resolver_does_not_hide_the_records_of_another(dnsmasq: t.Callable[..., Dnsmasq]) -> None:
    server = dnsmasq(LOCAL, *records(3), *ADDRESSES)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as silent:
        silent.bind(("127.0.0.1", 0))
        resolvers = [Resolver("127.0.0.1", silent.getsockname()[1]), server.resolver()]
        observed = observe(DOMAIN, resolvers=resolvers, timeout=1.5, system=None)
    assert [one.answered for one in observed.resolvers] == [False, True]
    assert len(observed.records) == 3
    assert DomainCheck(observed).ok


def test_a_lost_packet_is_sent_again(dnsmasq: t.Callable[..., Dnsmasq]) -> None:
    server = dnsmasq(LOCAL, *records(1), *ADDRESSES)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as between:
        between.bind(("127.0.0.1", 0))
        between.settimeout(10)

        def forward() -> None:
            between.recvfrom(512)  # drop the first query
            packet, client = between.recvfrom(512)
            between.sendto(packet, ("127.0.0.1", server.port))
            between.sendto(between.recvfrom(4096)[0], client)

        thread = threading.Thread(target=forward)
        thread.start()
        answer = Resolver("127.0.0.1", between.getsockname()[1]).ask(f"_etcd-server._tcp.{DOMAIN}.", "SRV", 10)
        thread.join()
    assert answer.rows == ((1, 2, 2380, f"n1.{DOMAIN}"),)


def test_an_incomplete_tcp_answer_counts_as_no_answer() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listening, socket.socket(type=socket.SOCK_DGRAM) as packets:
        port = listening.getsockname()[1]
        packets.bind(("127.0.0.1", port))
        for one in (listening, packets):
            one.settimeout(10)

        def serve() -> None:
            question, client = packets.recvfrom(512)
            truncated = question[:2] + bytes((question[2] | 0x82, question[3])) + question[4:]  # set QR and TC
            packets.sendto(truncated, client)
            connection, _client = listening.accept()
            connection.recv(512)
            connection.close()

        thread = threading.Thread(target=serve)
        thread.start()
        with pytest.raises(DnsProblem, match="closed") as caught:
            Resolver("127.0.0.1", port).ask(f"_etcd-server._tcp.{DOMAIN}.", "SRV", 10)
        thread.join()
    assert not caught.value.answered
