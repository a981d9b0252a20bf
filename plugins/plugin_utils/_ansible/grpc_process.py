# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Use gRPC from Ansible's main process without loading the library there.

The library starts threads, and can hang in a worker that Ansible forks afterwards. The calls are therefore made by a
new Python process, which runs this file and exchanges one line of JSON for each request and response.
"""

from __future__ import annotations

import contextlib
import dataclasses
import json
import subprocess
import sys
import typing as t
from pathlib import Path

from ...module_utils._client.auto import grpc_transport
from ...module_utils._client.transport import Connection, LibraryMissing
from ...module_utils._core import errors

_COLLECTIONS_PATH = str(Path(__file__).parents[6])
# Unlike "python -m", this does not import from the working directory.
_PROGRAM = f"import sys; sys.path[:] = sys.argv[1:]; from {__name__} import serve; serve()"


class GrpcProcessTransport:
    """A ``transport.Transport`` that passes each call to a gRPC transport in a child process."""

    def __init__(self, endpoint: str, connection: Connection) -> None:
        """Start the process without connecting.

        :raises InvalidInput: the library is missing, or the endpoint or the connection is not valid for gRPC.
        """
        self.endpoint = endpoint
        self._connection = connection
        self._process: subprocess.Popen[str] | None = None
        try:
            self._exchange("open")
        except errors.QuorumError:
            self.close()
            raise

    def reads_without_user(self, *, timeout: float | None = None) -> bool:
        """Return whether reads belong to no user."""
        return bool(self._exchange("reads_without_user", timeout=timeout))

    def call(self, rpc: str, request: t.Mapping[str, t.Any], *, timeout: float | None = None) -> dict[str, t.Any]:
        """Make a call, and return the response."""
        return dict(self._exchange("call", rpc=rpc, request=request, timeout=timeout))

    def get(self, path: str, *, timeout: float | None = None) -> tuple[int, str]:
        """Fetch an HTTP page, and return the status and the body."""
        status, body = self._exchange("get", path=path, timeout=timeout)
        return status, body

    def close(self) -> None:
        """End the process. A later call starts a new process."""
        if self._process is not None:
            with contextlib.suppress(BrokenPipeError), self._process:
                self._process.kill()
            self._process = None

    def _exchange(self, method: str, **arguments: t.Any) -> t.Any:
        """Call a method of the transport in the process, and return its result or raise its error."""
        if self._process is None:
            command = [sys.executable, "-c", _PROGRAM, _COLLECTIONS_PATH, *sys.path]
            self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        request = [self.endpoint, dataclasses.asdict(self._connection), method, arguments]
        with contextlib.suppress(BrokenPipeError):
            print(json.dumps(request), file=self._process.stdin, flush=True)
        line = t.cast("t.IO[str]", self._process.stdout).readline()
        if not line:
            raise errors.QuorumError(f"The process for gRPC has ended with the exit code {self._process.wait()}.")
        response = json.loads(line)
        if "error" not in response:
            return response["result"]
        kind = LibraryMissing if response["error"] == LibraryMissing.__name__ else getattr(errors, response["error"])
        raise kind(**response["arguments"])


def serve() -> None:
    """Answer the requests on standard input until it is closed."""
    transport = None
    for line in sys.stdin:
        endpoint, connection, method, arguments = json.loads(line)
        response: dict[str, t.Any]
        try:
            transport = transport or grpc_transport(endpoint, Connection(**connection))
            response = {"result": None if method == "open" else getattr(transport, method)(**arguments)}
        except errors.QuorumError as error:
            fields = {"message": error.message, "remedy": error.remedy, **error.details}
            response = {"error": type(error).__name__, "arguments": fields}
        sys.stdout.write(json.dumps(response) + "\n")
        sys.stdout.flush()
