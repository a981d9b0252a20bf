# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test peer certificates that etcd accepts, although OpenSSL rejects them."""

from __future__ import annotations

import contextlib
import socket
import ssl
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.gateway import tls_context
from ansible_collections.quorum.etcd.plugins.module_utils._client.name_lookup import Lookup
from ansible_collections.quorum.etcd.plugins.module_utils._client.peers.probe import Probe
from ansible_collections.quorum.etcd.plugins.module_utils._client.peers.viewpoint import Viewpoint
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.links import TLS
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member
from ansible_collections.quorum.etcd.plugins.module_utils._instance.peers.tls_check import check_peer_tls
from ansible_collections.quorum.etcd.plugins.module_utils._machine.waiting import start_in_thread
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._instance.start_check.running_member import (
    make_certificate,
)


def write_certificate_with_key(directory: Path, key_type: str, name: str) -> str:
    path = directory / "peer.pem"
    path.write_text("".join(make_certificate("peer", key_type=key_type, names=f"DNS:{name}")))
    return str(path)


@pytest.mark.parametrize(
    ("key_type", "name", "host", "fault"),
    [
        ("ec", "*.test", "etcd1.test", ""),
        ("ec", "*.members.test", "etcd_1.members.test", ""),
        ("rsa:1024", "etcd1.members.test", "etcd1.members.test", ""),
        ("ec", "*.other.test", "etcd1.members.test", TLS),
        ("ec", "*.test.example", "etcd1.test", TLS),
        ("ec", "etcd2", "etcd1", TLS),
        ("ec", "etcd2.test", "etcd1.test", TLS),
    ],
)
def test_a_peers_certificate_is_only_a_fault_if_etcd_rejects_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, key_type: str, name: str, host: str, fault: str
) -> None:
    monkeypatch.setattr(Viewpoint, "resolve", lambda _viewpoint, _host: Lookup(("127.0.0.1",)))
    path = write_certificate_with_key(tmp_path, key_type, name)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.set_ciphers("DEFAULT:@SECLEVEL=0")
    context.load_cert_chain(path)

    def answer() -> None:
        for _attempt in range(2):  # after a wrong name, the probe connects again to read the certificate
            with contextlib.suppress(OSError), context.wrap_socket(server.accept()[0], server_side=True) as connection:
                connection.recv(100)
                connection.sendall(b"HTTP/1.0 200 OK")

    with socket.create_server(("127.0.0.1", 0)) as server:
        answered = start_in_thread(answer)
        probe = Probe(tls=tls_context(Connection(path)), timeout_seconds=60)
        link = probe.url(f"https://{host}:{server.getsockname()[1]}")
        server.shutdown(socket.SHUT_RDWR)
        answered.result()
    assert link is not None
    assert link.fault == fault


def test_a_members_own_short_key_does_not_prove_that_tls_fails(tmp_path: Path) -> None:
    path = write_certificate_with_key(tmp_path, "rsa:1024", "etcd1")
    environment = {f"ETCD_PEER_{kind}_FILE": path for kind in ("CERT", "KEY", "TRUSTED_CA")}
    with socket.create_server(("127.0.0.1", 0)) as server:
        peer = Member("2", "etcd2", (f"https://127.0.0.1:{server.getsockname()[1]}",))
        assert check_peer_tls([peer], environment, str) == {}
