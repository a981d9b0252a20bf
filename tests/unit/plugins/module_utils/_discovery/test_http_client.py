# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import io
import threading
import typing as t
import urllib.error

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import ClientError, Unauthenticated, Unreachable
from ansible_collections.quorum.etcd.plugins.module_utils._discovery.v2 import UrlHttp
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


class Opener:
    """Stands for ``open_url``."""

    def __init__(self, answer: bytes | BaseException) -> None:
        self._answer = answer
        self.options: dict[str, t.Any] = {}

    def __call__(self, url: str, **options: t.Any) -> t.Any:
        self.options = {"url": url, **options}
        if isinstance(self._answer, BaseException):
            raise self._answer
        answer = io.BytesIO(self._answer)
        answer.code = 200  # type: ignore[attr-defined] # as an answer of urllib has it
        return answer


def test_a_request_has_the_form_data_and_the_connection_options() -> None:
    opener = Opener(b"body")
    http = UrlHttp(opener, Connection(ca_path="ca", timeout=3))
    assert http("PUT", "http://h/t", {"value": "a b"}) == (200, "body")
    sent = opener.options
    assert (sent["method"], sent["data"], sent["ca_path"], sent["timeout"]) == ("PUT", b"value=a+b", "ca", 3)
    assert (sent["use_proxy"], sent["force_basic_auth"], sent["follow_redirects"]) == (False, False, "safe")


def test_a_password_follows_no_redirect() -> None:
    opener = Opener(b"")
    UrlHttp(opener, Connection(user="u", password="p"))("GET", "http://h/t")
    sent = opener.options
    assert (sent["url_username"], sent["url_password"]) == ("u", "p")
    assert (sent["force_basic_auth"], sent["follow_redirects"]) == (True, "none")


def test_an_http_error_is_returned_with_its_body() -> None:
    error = urllib.error.HTTPError("http://h/t", 412, "no", t.cast("t.Any", {}), io.BytesIO(b'{"errorCode":101}'))
    assert UrlHttp(Opener(error), Connection())("GET", "http://h/t") == (412, '{"errorCode":101}')


@pytest.mark.parametrize(
    ("error", "kind", "reported"),
    [
        (urllib.error.URLError(ConnectionRefusedError(111, "Connection refused")), Unreachable, "Connection refused"),
        (urllib.error.URLError(TimeoutError("timed out")), Unreachable, "within 2 s"),
        (TimeoutError("timed out"), Unreachable, "within 2 s"),
        (ConnectionResetError(), Unreachable, "ConnectionResetError"),
        (ValueError("unknown url type"), Unreachable, "unknown url type"),
        (urllib.error.URLError("[SSL: CERTIFICATE_VERIFY_FAILED] verify failed"), Unauthenticated, "not trusted"),
    ],
)
def test_connection_errors_map_to_exception_classes(error: Exception, kind: type[ClientError], reported: str) -> None:
    with pytest.raises(kind, match=reported) as failed:
        UrlHttp(Opener(error), Connection(timeout=2))("GET", "http://h/t")
    assert failed.value.endpoint == "http://h/t"


def test_a_request_is_bounded_as_a_whole() -> None:
    """Whatever it waits for, be it the name server."""
    end = threading.Event()

    def opener(_url: str, **_options: t.Any) -> t.NoReturn:
        end.wait(60)
        raise OSError

    try:
        with pytest.raises(Unreachable, match=r"within 0\.05 s"):
            UrlHttp(opener, Connection(timeout=0.05))("GET", "http://h/t")
    finally:
        end.set()


def test_remedy_for_an_untrusted_discovery_service() -> None:
    def opener(url: str, **options: t.Any) -> t.Any:
        if (url, options["ca_path"]) != ("https://h/t", "own.crt"):
            raise urllib.error.URLError("[SSL: CERTIFICATE_VERIFY_FAILED] verify failed")
        return Opener(b"")(url)

    tried(
        lambda: UrlHttp(opener, Connection())("GET", "https://192.0.2.1/t"),
        lambda: UrlHttp(opener, Connection(ca_path="own.crt"))("GET", "https://h/t"),
        mentions=["ca_path"],
    )
