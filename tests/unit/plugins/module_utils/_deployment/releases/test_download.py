# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import socket
import threading
import typing as t
from pathlib import Path

import pytest
from ansible.module_utils.urls import open_url

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, ReleaseError
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.releases.download import (
    UrlFetcher,
    redirect_target,
)

PATIENCE = 0.4
NEVER = 300.0  # a timeout that even a busy machine does not reach


@contextlib.contextmanager
def server(answer: t.Callable[[socket.socket, threading.Event], t.Any]) -> t.Iterator[str]:
    """Start a server that calls ``answer(connection, over)`` for each connection, and yield its URL."""
    over = threading.Event()
    listener = socket.create_server(("127.0.0.1", 0))
    threads: list[threading.Thread] = []

    def serve(connection: socket.socket) -> None:
        with connection, contextlib.suppress(OSError):
            connection.recv(65536)
            answer(connection, over)

    def accept() -> None:
        while True:
            try:
                connection, _peer = listener.accept()
            except OSError:
                return
            threads.append(threading.Thread(target=serve, args=(connection,)))
            threads[-1].start()

    accepting = threading.Thread(target=accept)
    accepting.start()
    try:
        yield f"http://127.0.0.1:{listener.getsockname()[1]}/file"
    finally:
        over.set()
        with contextlib.suppress(OSError):
            listener.shutdown(socket.SHUT_RDWR)
        listener.close()
        accepting.join()
        for thread in threads:
            thread.join()


def sends(*parts: bytes, pause: float = 0.0, hangs: bool = False) -> t.Callable[[socket.socket, threading.Event], None]:
    def answer(connection: socket.socket, over: threading.Event) -> None:
        for part in parts:
            connection.sendall(part)
            if pause:
                over.wait(pause)
        if hangs:
            over.wait(NEVER)

    return answer


OK = b"HTTP/1.1 200 OK\r\nConnection: close\r\n"


def test_a_download_can_be_read_or_saved(tmp_path: Path) -> None:
    body = bytes(range(256)) * 1000
    with server(sends(OK, b"Content-Length: %d\r\n\r\n" % len(body), body)) as url:
        assert UrlFetcher(NEVER).read(url, limit=len(body)) == body
        UrlFetcher(NEVER).save(url, str(tmp_path / "x"), limit=len(body))
    assert (tmp_path / "x").read_bytes() == body


def test_find_does_not_read_the_file() -> None:
    with server(sends(OK, b"Content-Length: 5\r\n\r\n", hangs=True)) as url:
        UrlFetcher(NEVER).check_exists(url)
    with server(sends(b"HTTP/1.1 404 Not Found\r\n\r\n")) as url, pytest.raises(ReleaseError, match="HTTP 404"):
        UrlFetcher(NEVER).check_exists(url)


def test_compressed_file_is_not_decompressed() -> None:
    with server(sends(OK, b"Content-Encoding: gzip\r\nContent-Length: 3\r\n\r\nabc")) as url:
        assert UrlFetcher(NEVER).read(url, limit=10) == b"abc"


@pytest.mark.long
def test_slow_download_may_exceed_the_timeout() -> None:
    patience = 5 * PATIENCE  # each part must arrive within this time, even on a busy machine
    with server(sends(OK + b"Content-Length: 5\r\n\r\n", *[b"x"] * 5, pause=patience / 4)) as url:
        assert UrlFetcher(patience).read(url, limit=10) == b"xxxxx"


@pytest.mark.parametrize(
    "answer",
    [
        sends(hangs=True),
        sends(OK, hangs=True),
        sends(*[b"%c" % byte for byte in OK * 100], pause=PATIENCE / 5),
        sends(OK, b"Content-Length: 10\r\n\r\nabc", hangs=True),
        sends(OK, b"\r\nabc", hangs=True),
    ],
    ids=["says nothing", "ends within the headers", "trickles headers", "stalls", "stalls with no length"],
)
def test_hanging_download_times_out(answer: t.Callable[[socket.socket, threading.Event], None]) -> None:
    has_finished = threading.Event()

    def answer_and_finish(connection: socket.socket, over: threading.Event) -> None:
        answer(connection, over)
        has_finished.set()

    with server(answer_and_finish) as url:
        with pytest.raises(ReleaseError, match=r"timed out after 0\.4 s"):
            UrlFetcher(PATIENCE).read(url, limit=10)
        assert not has_finished.is_set(), "the download waited for the server"


def test_slow_name_resolution_times_out(monkeypatch: pytest.MonkeyPatch) -> None:
    over, has_finished = threading.Event(), threading.Event()

    def resolve(*_args: t.Any, **_kwargs: t.Any) -> t.Any:
        over.wait(NEVER)
        has_finished.set()
        raise OSError("too late")

    with monkeypatch.context() as patch:
        patch.setattr(socket, "getaddrinfo", resolve)
        with pytest.raises(ReleaseError, match="timed out"):
            UrlFetcher(PATIENCE).read("http://mirror.example.com/x", limit=10)
        assert not has_finished.is_set(), "the download waited for the name server"
        over.set()


@pytest.mark.parametrize(
    ("answer", "reported", "missing"),
    [
        (sends(b"HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n"), "404 Not Found", True),
        (sends(b"HTTP/1.1 410 Gone\r\nContent-Length: 0\r\n\r\n"), "410 Gone", True),
        (sends(b"HTTP/1.1 503 Busy\r\nContent-Length: 0\r\n\r\n"), "503 Busy", False),
        (sends(OK, b"Content-Length: 10\r\n\r\nabc"), "3 of 10", None),
        (sends(OK, b"\r\n" + b"x" * 3000), "1 MiB", None),
        (sends(b"SSH-2.0-OpenSSH\r\n"), "cannot be fetched (", False),
        (sends(), "cannot be fetched (", False),
    ],
)
def test_a_failed_download_reports_its_reason(
    answer: t.Callable[[socket.socket, threading.Event], None], reported: str, missing: bool | None
) -> None:
    with server(answer) as url, pytest.raises(ReleaseError) as caught:
        UrlFetcher(NEVER).read(url, limit=2000)
    assert reported in caught.value.message
    assert caught.value.details.get("missing") == missing


def test_a_refused_connection_is_reported() -> None:
    with server(sends()) as url:
        pass
    with pytest.raises(ReleaseError, match=r"cannot be fetched \(Connection refused\)"):
        UrlFetcher(NEVER).read(url, limit=10)


def test_file_urls_are_read_with_the_same_limits(tmp_path: Path) -> None:
    (tmp_path / "a b%").write_bytes(b"abc")
    url = f"file://{tmp_path}/a%20b%25"
    assert UrlFetcher(NEVER).read(url, limit=3) == b"abc"
    UrlFetcher(NEVER).save(url, str(tmp_path / "copy"), limit=3)
    assert (tmp_path / "copy").read_bytes() == b"abc"
    with pytest.raises(ReleaseError, match="is larger"):
        UrlFetcher(NEVER).read(url, limit=2)
    for name, reported in (("none", "No such file"), ("copy/x", "Not a directory")):
        with pytest.raises(ReleaseError, match=reported) as caught:
            UrlFetcher(NEVER).read(f"file://{tmp_path}/{name}", limit=3)
        assert caught.value.details["missing"]
    with pytest.raises(ReleaseError, match="not a regular file") as caught:
        UrlFetcher(NEVER).read(f"file://{tmp_path}", limit=3)
    assert not caught.value.details["missing"]


@pytest.mark.parametrize("timeout", [0, -1, float("nan")])
def test_an_invalid_timeout_is_refused(timeout: float) -> None:
    with pytest.raises(InvalidInput, match="must be greater than 0"):
        UrlFetcher(timeout)


def redirects_to(location: str) -> t.Callable[[socket.socket, threading.Event], None]:
    return sends(f"HTTP/1.1 302 Found\r\nLocation: {location}\r\nConnection: close\r\n\r\n".encode())


def test_redirects_are_followed_up_to_a_limit() -> None:
    with server(sends(OK, b"\r\nbody")) as target, server(redirects_to(target)) as url:
        assert UrlFetcher(NEVER).read(url, limit=100) == b"body"
    with server(redirects_to("/again")) as url, pytest.raises(ReleaseError, match="redirects more than"):
        UrlFetcher(NEVER).read(url, limit=100)


def test_a_redirect_from_https_to_http_is_not_followed(monkeypatch: pytest.MonkeyPatch) -> None:
    """The first server is reached without TLS here, although its URL says https."""
    asked: list[str] = []

    def without_tls(url: str, **options: t.Any) -> t.Any:
        asked.append(url)
        return open_url(url.replace("https:", "http:"), **options)

    monkeypatch.setattr(f"{UrlFetcher.__module__}.open_url", without_tls)
    with server(sends(OK, b"\r\nbody")) as target, server(redirects_to(target)) as url:
        secure_url = url.replace("http:", "https:")
        with pytest.raises(ReleaseError, match=r"https .* http"):
            UrlFetcher(NEVER).read(secure_url, limit=100)
    assert asked == [secure_url]


def test_a_redirect_keeps_the_login_only_on_the_same_server() -> None:
    url = "https://ann:secret@a.test/v1/file"
    assert redirect_target(url, "../a b") == "https://ann:secret@a.test/a%20b"
    assert redirect_target(url, "https://a.test/b") == "https://ann:secret@a.test/b"
    assert redirect_target(url, "https://b.test/b") == "https://b.test/b"
    with pytest.raises(ReleaseError, match="to file"):
        redirect_target("http://a.test", "file:///etc/shadow")
