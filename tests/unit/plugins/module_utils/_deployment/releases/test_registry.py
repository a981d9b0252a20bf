# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import json
import threading
import typing as t
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.image_name import ImageName
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.releases.download import UrlFetcher
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.releases.image import registry_has_image

DIGEST = "sha256:" + "a8" * 32


class Registry(BaseHTTPRequestHandler):
    """Has one image, for all (``open``), for those with a token that all get (``public``), or for its users."""

    kind = "open"

    def do_GET(self) -> None:
        address = f"http://{self.headers['Host']}"
        if self.kind == "without tokens" and self.path.startswith("/token"):
            self._answer(404)
        elif self.kind == "malformed tokens" and self.path.startswith("/token"):
            self._answer(200, body=b"[]")
        elif self.path == "/token?service=registry&scope=repository%3Aetcd%3Apull":
            self._answer(200, body=json.dumps({"token": "anonymous"}).encode())
        elif self.kind == "users":
            self._answer(401, challenge='Basic realm="registry"')
        elif self.kind != "open" and self.headers["Authorization"] != "Bearer anonymous":
            where = f'realm="{address}/token",service="registry",scope="repository:etcd:pull"'
            self._answer(401, challenge=f"Bearer {where}")
        elif "manifest.v2+json" not in self.headers["Accept"]:
            self._answer(404)
        else:
            self._answer(200 if self.path.endswith((f"/v2/etcd/manifests/{DIGEST}", "/manifests/v3.6.16")) else 404)

    def _answer(self, status: int, *, challenge: str = "", body: bytes = b"") -> None:
        self.send_response(status)
        if challenge:
            self.send_header("WWW-Authenticate", challenge)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_arguments: t.Any) -> None:
        """Nothing is logged."""


@pytest.fixture(params=["open", "public", "users", "without tokens", "malformed tokens"])
def registry(request: pytest.FixtureRequest) -> t.Iterator[tuple[str, str]]:
    handler = type("Handler", (Registry,), {"kind": request.param})
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01})
        thread.start()
        yield request.param, f"127.0.0.1:{server.server_port}"
        server.shutdown()
        thread.join()


@pytest.mark.long
def test_an_image_is_only_missing_if_the_registry_says_so(registry: tuple[str, str]) -> None:
    kind, host = registry
    for image, there in (
        (f"{host}/etcd:v3.6.16", True),
        (f"{host}/etcd:v3.6.99", False),
        (f"{host}/etcd:v3.6.99@{DIGEST}", True),
        (f"{host}/etcd:v3.6.16@sha256:{'0' * 64}", False),
    ):
        assert registry_has_image(ImageName.parse(image), UrlFetcher(60), insecure=True) is (
            there if kind in ("open", "public") else None
        ), image


def test_unreachable_registry_may_have_the_image() -> None:
    assert registry_has_image(ImageName.parse("127.0.0.1:1/etcd:v3.6.16"), UrlFetcher(60)) is None
