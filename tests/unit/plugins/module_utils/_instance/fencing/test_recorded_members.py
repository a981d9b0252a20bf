# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which servers at recorded addresses count as members because of their certificates."""

from __future__ import annotations

import contextlib
import socketserver
import ssl
import threading
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.left_behind_members import Succession
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import FenceRecord
from ansible_collections.quorum.etcd.plugins.module_utils._instance.fencing.recorded_members import (
    find_recorded_members,
)
from ansible_collections.quorum.etcd.tests.unit.support.peer_pki import EXPIRED, VALID, PeerCa, as_environment


@contextlib.contextmanager
def serve(settings: t.Mapping[str, str], version: ssl.TLSVersion = ssl.TLSVersion.TLSv1_3) -> t.Iterator[int]:
    """Yield the port of a server that requires a client certificate, and tells no cluster ID."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.maximum_version, context.verify_mode = version, ssl.CERT_REQUIRED
    context.load_cert_chain(settings["peer-cert-file"], settings["peer-key-file"])
    context.load_verify_locations(settings["peer-trusted-ca-file"])

    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with contextlib.suppress(OSError):
                context.wrap_socket(self.request, server_side=True).close()

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()


def find(address: str, ca: PeerCa | None, **fields: t.Any) -> list[str]:
    succession = Succession(FenceRecord({address: f"https://{address}"}, former_ids=("c1",)), **fields)
    return find_recorded_members(succession, Path(ca.path).read_text() if ca else "")


@pytest.fixture
def ca(tmp_path: Path) -> PeerCa:
    return PeerCa(tmp_path, "own")


@pytest.mark.parametrize("validity", [VALID, EXPIRED])
def test_a_host_without_a_certificate_recognizes_only_the_own_ca(
    ca: PeerCa, tmp_path: Path, validity: tuple[int, int]
) -> None:
    missing_files = as_environment({"peer-cert-file": f"{tmp_path}/peer.crt", "peer-key-file": f"{tmp_path}/peer.key"})
    with serve(ca.issue("old", "10.0.0.1", validity)) as port:
        address = f"127.0.0.1:{port}"
        assert find(address, ca, peer_settings=missing_files) == [address]
        assert not find(address, PeerCa(tmp_path / "namesake", "own"))
        assert not find(address, None)
    assert not find(address, ca)


def test_a_server_with_tls_1_2_is_recognized_once_the_host_has_its_certificate(ca: PeerCa) -> None:
    with serve(ca.issue("old"), ssl.TLSVersion.TLSv1_2) as port:
        address = f"127.0.0.1:{port}"
        assert find(address, ca, peer_settings=as_environment(ca.issue("new"))) == [address]


def test_a_recorded_name_may_lead_to_a_member_that_this_run_has_started(ca: PeerCa) -> None:
    with serve(ca.issue("new")) as port:
        assert find(f"localhost:{port}", ca)
        assert not find(f"localhost:{port}", ca, taken=(f"127.0.0.1:{port}",))
