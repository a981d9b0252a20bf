# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that all HTTPS clients accept the same certificates as etcd, which Python 3.13 and newer would not."""

from __future__ import annotations

import contextlib
import http.server
import ssl
import threading
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.releases.download import UrlFetcher
from ansible_collections.quorum.etcd.plugins.module_utils._discovery.protocols import open_discovery_service
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.remedies.alerts import send_notices
from ansible_collections.quorum.etcd.tests.unit.support.peer_pki import PLAIN, PeerCa

Client = t.Callable[[str], object]

EMPTY_TOKEN = b'{"node": {"dir": true}}'  # only the client for discovery parses the response


@contextlib.contextmanager
def serving(certificate: t.Mapping[str, str], client_ca: str = "") -> t.Iterator[tuple[str, list[str]]]:
    """Run an HTTPS server with a certificate from ``PeerCa.issue``. Yield its URL, and the paths that it has served."""
    served: list[str] = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def answer(self) -> None:
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            served.append(self.path)
            self.send_response(200)
            self.send_header("Content-Length", str(len(EMPTY_TOKEN)))
            self.end_headers()
            self.wfile.write(EMPTY_TOKEN)

        do_GET = do_POST = answer  # noqa: N815 - http.server chooses these names

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate["peer-cert-file"], certificate["peer-key-file"])
    if client_ca:
        context.load_verify_locations(client_ca)
        context.verify_mode = ssl.CERT_REQUIRED
    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True)
        thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01})
        thread.start()
        try:
            yield f"https://127.0.0.1:{server.server_port}", served
        finally:
            server.shutdown()
            thread.join()


def download(url: str) -> None:
    UrlFetcher(30).read(f"{url}/SHA256SUMS", limit=100)


def read_token(url: str, **options: t.Any) -> None:
    params = {"protocol": "v2", "endpoints": [url], "transport": "auto"}
    with open_discovery_service(params, Connection(timeout=30, **options)) as service:
        service.observe("token")


def notify(url: str) -> None:
    send_notices(url, {"etcd": "a notice"})


@pytest.fixture(autouse=True)
def _without_proxy(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("no_proxy", "127.0.0.1")


@pytest.mark.parametrize("client", [download, read_token, notify])
def test_a_ca_without_key_usage_is_accepted(client: Client, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    ca = PeerCa(tmp_path, "company", PLAIN)
    monkeypatch.setenv("SSL_CERT_FILE", ca.path)
    with serving(ca.issue("server")) as (url, served):
        client(url)
    assert served


@pytest.mark.parametrize("client", [download, read_token, notify])
@pytest.mark.parametrize("fault", ["another CA", "another address"])
def test_a_wrong_certificate_is_rejected(
    client: Client, fault: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    ca = PeerCa(tmp_path, "company")
    monkeypatch.setenv("SSL_CERT_FILE", ca.path)
    wrong = PeerCa(tmp_path, "other").issue("server") if fault == "another CA" else ca.issue("server", "127.0.0.2")
    with serving(wrong) as (url, served), pytest.raises((QuorumError, OSError), match="certificate"):
        client(url)
    assert not served


@pytest.mark.parametrize("validate_certs", [True, False])
def test_discovery_uses_the_tls_options_of_its_connection(validate_certs: bool, tmp_path: Path) -> None:
    ca = PeerCa(tmp_path, "company")
    own = ca.issue("client")
    options = {"client_cert": own["peer-cert-file"], "client_key": own["peer-key-file"]}
    with serving(ca.issue("server"), client_ca=ca.path) as (url, served):
        read_token(url, ca_path=ca.path if validate_certs else None, validate_certs=validate_certs, **options)
    assert served
