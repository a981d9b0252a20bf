# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test new connections, the temporary listener and the survey with real sockets on loopback."""

from __future__ import annotations

import contextlib
import importlib
import os
import socket
import ssl
import subprocess
import threading
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.peers import viewpoint
from ansible_collections.quorum.etcd.plugins.module_utils._client.peers.probe import Probe
from ansible_collections.quorum.etcd.plugins.module_utils._client.peers.viewpoint import Viewpoint
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.links import CLOSED, TLS, UNREACHABLE, UNRESOLVED
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member, ObservedProcess
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.listen_addresses import (
    TEMPORARY_LISTENER,
    port_conflicts,
)
from ansible_collections.quorum.etcd.plugins.module_utils._instance.peers import probe as probe_module
from ansible_collections.quorum.etcd.plugins.module_utils._instance.peers.listener import start_listener, stop_listeners
from ansible_collections.quorum.etcd.plugins.module_utils._instance.peers.probe import probe_as_server
from ansible_collections.quorum.etcd.plugins.module_utils._instance.peers.survey import leads_elsewhere, survey_peers
from ansible_collections.quorum.etcd.plugins.module_utils._machine import process as process_module
from ansible_collections.quorum.etcd.plugins.module_utils._machine.process import listeners
from ansible_collections.quorum.etcd.plugins.module_utils._machine.waiting import poll_until, start_in_thread
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def no_command(args: list[str], **_options: t.Any) -> t.NoReturn:
    raise AssertionError(args)


PROBE = Probe(Viewpoint(no_command))


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return int(server.getsockname()[1])


def fault_at(port: int, address: str = "127.0.0.1") -> str:
    link = PROBE.url(f"http://{address}:{port}")
    assert link is not None
    return link.fault


def own_process(**environment: str) -> ObservedProcess:
    return ObservedProcess(os.getpid(), "/etcd", {"ETCD_NAME": "a", **environment}, 0.0)


@contextlib.contextmanager
def tls_peer(files: t.Mapping[str, str], *, answers: bool = True) -> t.Iterator[str]:
    """Yield the URL of a peer that requires a client certificate, and accepts one connection."""
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=files["peer-trusted-ca-file"])
    context.verify_mode = ssl.CERT_REQUIRED
    context.verify_flags = t.cast("ssl.VerifyFlags", 0x80000)  # trusts an intermediate CA, as etcd does
    context.load_cert_chain(files["peer-cert-file"], files["peer-key-file"])

    def serve() -> None:
        with contextlib.suppress(OSError), context.wrap_socket(server.accept()[0], server_side=True) as connection:
            connection.recv(100)
            connection.sendall(b"HTTP/1.0 200 OK" * answers)

    with socket.create_server(("127.0.0.1", 0)) as server:
        thread = threading.Thread(target=serve, daemon=True)
        thread.start()
        yield f"https://127.0.0.1:{server.getsockname()[1]}"
        thread.join()


def import_pki() -> t.Any:
    pytest.importorskip("cryptography", reason="only the controller needs it, to make a certificate")
    return importlib.import_module("ansible_collections.quorum.etcd.tests.unit.support.peer_pki")


def tls_fault(own: t.Mapping[str, str], peer: t.Mapping[str, str], *, answers: bool = True) -> str:
    probe = probe_as_server(own_process(), import_pki().as_environment(own), str, no_command)
    assert probe is not None
    with tls_peer(peer, answers=answers) as url:
        (link,) = probe.members([Member("b", "b", (url,))])
    return link.fault


def test_the_certificates_that_etcd_accepts_are_no_fault(tmp_path: Path) -> None:
    pki = import_pki()
    for kind in pki.KINDS:
        authority = pki.PeerCa(tmp_path, kind, kind)
        assert tls_fault(authority.issue("a"), authority.issue("b")) == "", kind


def test_a_certificate_that_either_side_rejects_is_a_fault(tmp_path: Path) -> None:
    pki = import_pki()
    authority = pki.PeerCa(tmp_path, "ca")
    own, peer = authority.issue("a"), authority.issue("b")
    assert tls_fault(own, authority.issue("copied", "127.0.0.9")) == TLS
    assert tls_fault(own, authority.issue("expired", validity=pki.EXPIRED)) == TLS
    assert tls_fault(authority.issue("old", validity=pki.EXPIRED), peer) == TLS
    assert tls_fault(pki.PeerCa(tmp_path, "other").issue("a"), peer) == TLS
    assert tls_fault(own, peer, answers=False) == TLS


def test_a_refused_peer_port_is_only_blocked_if_the_server_accepts_clients() -> None:
    closed = f"http://127.0.0.1:{free_port()}"
    with socket.create_server(("127.0.0.1", 0)) as server:
        listening = f"http://127.0.0.1:{server.getsockname()[1]}"
        members = [
            Member("blocked", "", (closed,), (listening,)),
            Member("down", "", (closed,), (closed,)),
            Member("second-url", "", (closed, listening)),
            Member("socket", "", ("unix://etcd:2380",)),
        ]
        faults = {link.member_id: link.fault for link in PROBE.members(members)}
    assert faults == {"blocked": UNREACHABLE, "down": CLOSED, "second-url": ""}


def test_a_port_that_stays_silent_or_closes_each_connection_has_no_wrong_scheme() -> None:
    port = free_port()
    pid = start_listener([("127.0.0.1", port)], (), 60)
    try:
        with socket.create_server(("127.0.0.1", 0)) as silent:
            links = Probe(checks_scheme=True).ports("127.0.0.1", [port, silent.getsockname()[1]])
            assert [link.fault for link in links] == ["", ""]
    finally:
        stop_listeners(listeners(), {port})
    os.waitpid(pid, 0)


def test_only_a_refusal_at_an_own_address_closes_a_url(monkeypatch: pytest.MonkeyPatch) -> None:
    def is_closed(port: int) -> bool:
        return probe_module.is_closed_on_this_host(f"http://127.0.0.1:{port}", no_command)

    monkeypatch.setattr(probe_module, "usable_addresses", lambda _root: ("127.0.0.1",))
    assert not is_closed(free_port())
    monkeypatch.setattr(probe_module, "is_loopback", lambda _address: False)
    with socket.create_server(("127.0.0.1", 0)) as server:
        assert (is_closed(free_port()), is_closed(server.getsockname()[1])) == (True, False)
    monkeypatch.setattr(probe_module, "usable_addresses", lambda _root: ())
    assert not is_closed(free_port())


def test_nothing_is_probed_for_a_server_with_a_proxy() -> None:
    process = ObservedProcess(os.getpid(), "/etcd", {"ETCD_NAME": "a"}, 0.0, proxy="http://proxy:3128")
    assert probe_as_server(process, process.environment, str, no_command) is None


@pytest.mark.parametrize(
    ("answer", "fault"),
    [
        ((2, ""), UNRESOLVED),
        ((0, "127.0.0.1 STREAM b\n127.0.0.1 DGRAM\n"), CLOSED),
        ((124, ""), UNRESOLVED),
        ((1, ""), None),
    ],
)
def test_a_static_server_resolves_names_only_with_files_and_dns(
    monkeypatch: pytest.MonkeyPatch, answer: tuple[int, str], fault: str | None
) -> None:
    def getent(args: list[str], **_options: t.Any) -> tuple[int, str, str]:
        assert args[-3:] == ["--service=hosts:files dns", "ahosts", "b.local"]
        return (*answer, "")

    monkeypatch.setattr(viewpoint, "_uses_c_library", lambda _pid: False)
    link = Probe(Viewpoint(getent, os.getpid())).url(f"http://b.local:{free_port()}")
    assert (link and link.fault) == fault


def test_remedy_for_a_name_that_a_bridged_container_lacks(monkeypatch: pytest.MonkeyPatch) -> None:
    def connect(host: str, answer: tuple[int, str, str]) -> None:
        def getent(args: list[str], **_options: t.Any) -> tuple[int, str, str]:
            assert args[-1] == host
            return answer

        link = Probe(Viewpoint(getent, os.getpid())).url(f"http://{host}:{server.getsockname()[1]}")
        assert link is not None
        if link.fault:
            raise Refused(link.problem, remedy=link.remedy)

    monkeypatch.setattr(process_module, "in_container", lambda _pid: True)
    monkeypatch.setattr(process_module, "has_own_network", lambda _pid: True)
    monkeypatch.setattr(viewpoint, "_enter_network", lambda _pid: True)
    monkeypatch.setattr(viewpoint, "_read_container_file", lambda _pid, _name: b"")
    unknown, known = (2, "", ""), (0, "127.0.0.1 STREAM", "")
    with socket.create_server(("127.0.0.1", 0)) as server:
        tried(
            lambda: connect("b.test", unknown),
            lambda: connect("b.test", known),
            lambda: connect("127.0.0.1", unknown),
            mentions=["etcd_address", "etcd_container_network"],
        )


def test_remedy_for_a_container_with_an_outdated_resolv_conf(monkeypatch: pytest.MonkeyPatch) -> None:
    def getent(args: list[str], **_options: t.Any) -> tuple[int, str, str]:
        assert args[-1] == "stale.test"
        return 2, "", ""

    monkeypatch.setattr(process_module, "in_container", lambda _pid: True)
    monkeypatch.setattr(process_module, "has_own_network", lambda _pid: False)
    monkeypatch.setattr(viewpoint, "_read_container_file", lambda _pid, _name: b"")
    link = Probe(Viewpoint(getent, os.getpid())).url("http://stale.test:2380")
    assert link is not None
    assert all(word in link.remedy for word in ("resolv.conf", "container", "systemctl"))


def test_the_survey_lists_the_sources_of_the_servers_incoming_connections() -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:
        address = server.getsockname()
        process = own_process(ETCD_LISTEN_PEER_URLS=f"http://127.0.0.1:{address[1]}")
        others = [
            Member(name, name, (f"http://127.0.0.{number}:{free_port()}",)) for name, number in (("b", 2), ("c", 3))
        ]
        with socket.create_connection(address, source_address=("127.0.0.2", 0)), server.accept()[0]:
            survey = survey_peers(PROBE, process, others, {"c"})
    assert (survey.sources, survey.is_source("b"), survey.is_source("c")) == (("127.0.0.2",), True, False)
    assert [(link.member_id, link.fault) for link in survey.links] == [("c", CLOSED)]


def test_a_url_leads_elsewhere_if_its_connection_does_not_arrive() -> None:
    with socket.create_server(("127.0.0.1", 0)) as own, socket.create_server(("127.0.0.1", 0)) as other:
        own_url, other_url = (f"http://127.0.0.1:{server.getsockname()[1]}" for server in (own, other))
        process, impatient = own_process(ETCD_LISTEN_PEER_URLS=own_url), Probe(PROBE.viewpoint, timeout_seconds=0.05)
        accepted = start_in_thread(own.accept)
        assert not leads_elsewhere(Probe(PROBE.viewpoint, timeout_seconds=60), process, own_url)
        accepted.result()[0].close()
        assert leads_elsewhere(impatient, process, other_url)
        assert not leads_elsewhere(impatient, process, f"http://127.0.0.1:{free_port()}")


def test_a_temporary_listener_answers_until_it_is_stopped_and_is_no_port_conflict() -> None:
    port = free_port()
    pid = start_listener([("127.0.0.1", port)], (), 60)
    try:
        with socket.create_connection(("127.0.0.1", port)) as connection:
            assert connection.recv(1) == b""
        found = [listener for listener in listeners() if listener.port == port]
        assert [(listener.pid, listener.program) for listener in found] == [(pid, TEMPORARY_LISTENER)]
        assert port_conflicts([("127.0.0.1", port)], found, service="etcd") == ()
        stop_listeners(found, {port + 1})
        assert fault_at(port) == ""
    finally:
        stop_listeners(listeners(), {port})
    os.waitpid(pid, 0)
    assert fault_at(port) == CLOSED


def test_a_temporary_listener_leaves_addresses_to_a_running_server_and_ends_by_itself() -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:
        port = server.getsockname()[1]
        assert start_listener([("127.0.0.1", port)], (), 60) == 0
        stop_listeners(listeners(), {port})
        pid = start_listener([("0.0.0.0", port)], ("127.0.0.1", "127.0.0.2"), 0.0)
        assert pid
        assert os.waitpid(pid, 0)[1] == 0


@pytest.mark.parametrize("address", ["127.0.0.1", "0.0.0.0"])
@pytest.mark.parametrize("server_exits", [True, False])
def test_a_temporary_listener_takes_over_a_port_and_can_be_stopped_while_it_waits(
    address: str, server_exits: bool
) -> None:
    # The listener is forked from this process, so the server's socket must be open only in another process.
    with socket.create_server(("127.0.0.1", 0)) as listening:
        port = listening.getsockname()[1]
        server = subprocess.Popen(["cat"], stdin=subprocess.PIPE, pass_fds=[listening.fileno()])
    with server:
        pid = start_listener([(address, port)], ("127.0.0.1",), 60, take_over=True)
        try:
            if server_exits:
                server.kill()
                server.wait()
                assert poll_until(lambda: fault_at(port), lambda fault: not fault, 30, 0.01) == ""
        finally:
            stop_listeners(listeners(), {port})
            server.kill()
    assert poll_until(lambda: os.waitpid(pid, os.WNOHANG)[0], bool, 30, 0.01) == pid
    assert fault_at(port) == CLOSED


def test_no_listener_starts_at_an_address_of_another_host() -> None:
    tried(
        lambda: start_listener([("192.0.2.1", 2380)], (), 0.0),
        lambda: os.waitpid(start_listener([("127.0.0.1", free_port())], (), 0.0), 0),
        mentions=["etcd_listen_address"],
    )


@pytest.mark.parametrize("wildcard", ["0.0.0.0", "::"])
@pytest.mark.parametrize("has_ipv6", [True, False])
def test_a_temporary_listener_at_a_wildcard_accepts_all_ip_versions_of_the_kernel(
    monkeypatch: pytest.MonkeyPatch, wildcard: str, has_ipv6: bool
) -> None:
    port = free_port()
    if has_ipv6 and fault_at(port, "[::1]") != CLOSED:
        pytest.skip("needs IPv6 on loopback")
    monkeypatch.setattr(socket, "has_dualstack_ipv6", lambda: has_ipv6)
    pid = start_listener([(wildcard, port)], (), 60)
    try:
        with socket.create_connection(("127.0.0.1", port)) as connection:
            assert connection.recv(1) == b""
        assert (fault_at(port, "[::1]") == "") == has_ipv6
    finally:
        stop_listeners(listeners(), {port})
    os.waitpid(pid, 0)
