# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Serves a directory to restic with its REST protocol, and counts the requests."""

from __future__ import annotations

import contextlib
import json
import multiprocessing
import re
import typing as t
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

_PATH = re.compile(r"/(config|(?:data|index|keys|locks|snapshots)/[0-9a-f]*)")
_LISTING_TYPE = "application/vnd.x.restic.rest.v2"
_PROCESSES = multiprocessing.get_context("fork")


class RestServer(ThreadingHTTPServer):
    """A server on loopback for an existing repository.

    :ivar denied: a regular expression for the requests that get the status 403, such as ``DELETE /snapshots/``.
    """

    def __init__(self, directory: Path) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.directory = directory
        self.location = f"rest:http://127.0.0.1:{self.server_port}/"
        self.denied = ""
        self.requests = _PROCESSES.Value("q", 0)

    @contextlib.contextmanager
    def running(self) -> t.Iterator[RestServer]:
        """Serve in another process, whose CPU time and I/O do not count for this process until it ends."""
        process = _PROCESSES.Process(target=self.serve_forever, daemon=True)
        process.start()
        try:
            yield self
        finally:
            process.kill()
            process.join()


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: RestServer

    def _answer(self) -> None:
        with self.server.requests.get_lock():
            self.server.requests.value += 1
        content = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        match = _PATH.fullmatch(self.path)
        if match is None or (self.server.denied and re.match(self.server.denied, f"{self.command} {self.path}")):
            self._send(HTTPStatus.FORBIDDEN)
            return
        try:
            self._access(self.server.directory / match[1], content)
        except FileNotFoundError:
            self._send(HTTPStatus.NOT_FOUND)

    do_GET = do_HEAD = do_POST = do_DELETE = _answer  # noqa: N815 - the names that the base class calls

    def _access(self, path: Path, content: bytes) -> None:
        if self.command == "POST":
            path.write_bytes(content)
            self._send(HTTPStatus.OK)
        elif self.command == "DELETE":
            path.unlink()
            self._send(HTTPStatus.OK)
        elif path.is_dir():
            files = [{"name": file.name, "size": file.stat().st_size} for file in path.iterdir()]
            self._send(HTTPStatus.OK, json.dumps(files).encode(), _LISTING_TYPE)
        elif "Range" in self.headers:
            first, _dash, last = self.headers["Range"].removeprefix("bytes=").partition("-")
            self._send(HTTPStatus.PARTIAL_CONTENT, path.read_bytes()[int(first) : int(last) + 1 if last else None])
        else:
            self._send(HTTPStatus.OK, path.read_bytes())

    def _send(self, status: HTTPStatus, content: bytes = b"", kind: str = "application/octet-stream") -> None:
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(content)

    def log_message(self, *_arguments: t.Any) -> None:
        """Print nothing."""
