# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run temporary etcd servers that only the process that starts them can reach."""

# The host tool has no AnsibleModule.run_command.
# pylint: disable=ansible-bad-function

from __future__ import annotations

import contextlib
import http
import http.client
import json
import math
import os
import select
import socket
import struct
import subprocess
import tempfile
import time
import typing as t

from ..._core.formats.server_log import fatal_error
from ..._machine.memory import offer_to_oom_killer
from ..._machine.process import TEMPORARY_PEER_SOCKET
from ..._machine.progress import (
    IDLE_SERVER_WORK_PER_SECOND,
    STALL_TIMEOUT_SECONDS,
    Progress,
    cpu_seconds,
    measure_server_work,
)
from ..._machine.waiting import attempts
from .binaries import Binaries, failure_reason, isolate_network
from .files import SnapshotError
from .memory import EvictionWatch, MemoryShortage, raise_if_out_of_memory, reporting_no_memory
from .unprivileged import Shared, lend_directory, set_user_and_parent_death_signal, share_for_execution

_START_POLL_SECONDS = 0.05

# The names of the Unix sockets. etcd 3.4 only accepts names that look like HOST:PORT.
_CLIENT, _PEER = "client:0", TEMPORARY_PEER_SOCKET
_ANSWER_POLL_SECONDS = 0.05  # how often the server is checked while a request waits for its answer
_EXIT_TIMEOUT_SECONDS = 5.0  # a dying server closes its connections shortly before it exits
_LOG, _SOCKETS = "log", "sockets"
_CREDENTIALS = struct.Struct("iII")  # process, user and group at the other end of a socket
_UNREACHABLE_PROXY = "http://127.0.0.1:0"  # a proxy that does not exist


class Hash(t.NamedTuple):
    """The result of HashKV. Two hashes are comparable if their ``revision`` and ``compacted`` revision are equal.

    ``seconds`` is the CPU time that the hash took. During that time, a server serves neither reads nor writes.
    """

    revision: int
    value: int
    compacted: int
    seconds: float = 0.0


class _UnixConnection(http.client.HTTPConnection):
    """An HTTP connection over a Unix socket, which checks that the user ``uid`` is listening.

    That user owns the socket's directory, and could replace the socket with a link to another socket.
    """

    def __init__(self, path: str, uid: int) -> None:
        """Prepare a connection to the socket at ``path``, with a timeout of ``STALL_TIMEOUT_SECONDS``."""
        super().__init__("localhost", timeout=STALL_TIMEOUT_SECONDS)
        self._path, self._uid = path, uid

    def connect(self) -> None:
        """Connect to the Unix socket, and check which user is listening."""
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(self.timeout)
        self.sock.connect(self._path)
        credentials = self.sock.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, _CREDENTIALS.size)
        if _CREDENTIALS.unpack(credentials)[1] != self._uid:
            raise SnapshotError(f"{self._path} is not the socket of the temporary server.")


class TemporaryServer:
    """A running etcd server that only this process can reach, see ``run_temporary_server``."""

    def __init__(
        self, directory: str, process: subprocess.Popen[bytes], log: t.IO[bytes], uid: int, *, budgeted: bool = False
    ) -> None:
        """Store the directory, process, log file and user ID of a server that has already been started."""
        self._uid = uid
        self._place = directory
        self._process = process
        self._log = log
        self._eviction = EvictionWatch(process.pid) if budgeted else None

    def verify_running(self, progress: Progress | None = None) -> None:
        """Check that the server is still running and, if ``progress`` is given, that it has not stalled.

        :raises MemoryShortage: the server was killed, or is ``budgeted`` and must stop.
        """
        if self._process.poll() is not None:
            self._log.seek(0)
            log = self._log.read().decode("utf-8", "replace")
            raise_if_out_of_memory("the temporary etcd server", self._process.returncode, log)
            reason = failure_reason(fatal_error(log.splitlines()) or log, self._process.returncode)
            raise SnapshotError(f"etcd does not start with this data: {reason}")
        if self._eviction is not None:
            self._eviction.verify()
        if progress is not None and progress.check_stalled(time.monotonic(), measure_server_work(self._process.pid)):
            raise SnapshotError(
                f"etcd does not answer with this data, and has done nothing for {STALL_TIMEOUT_SECONDS:.0f} s."
            )

    def read_log_lines(self) -> t.Iterator[str]:
        """Yield the lines that the server has logged so far."""
        with open(os.path.join(self._place, _LOG), encoding="utf-8", errors="replace") as lines:
            yield from lines

    def is_responding(self) -> bool:
        """Return whether the server answers peer requests, which it does once it has read all keys.

        :raises SnapshotError: the server has exited or stalled.
        """
        with contextlib.suppress(OSError, ValueError, http.client.HTTPException):
            return self._request_peer_api("/members") is not None
        return False

    def hash(self, revision: int = 0) -> Hash:
        """Return the server's HashKV at a revision, by default the latest revision, and the CPU time that it took.

        :raises SnapshotError: the server has compacted that revision.
        """
        before = cpu_seconds(self._process.pid)
        try:
            answer = self._request_peer_api("/members/hashkv", json.dumps({"revision": revision}))
        except ValueError:  # etcd sends errors as plain text
            raise SnapshotError(f"etcd returns no hash of revision {revision}.") from None
        values = (revision or int(answer["header"]["revision"]), int(answer["hash"]), int(answer["compact_revision"]))
        return Hash(*values, seconds=cpu_seconds(self._process.pid) - before)

    def peer_urls(self) -> dict[str, tuple[str, ...]]:
        """Return the peer URLs of all members by hexadecimal ID, from this server's member list."""
        return {
            format(int(member["id"]), "x"): tuple(member["peerURLs"]) for member in self._request_peer_api("/members")
        }

    def _request_peer_api(self, path: str, body: str | None = None) -> t.Any:
        """Send a GET request to the peer API, which needs no login, and return the parsed JSON response.

        :raises ValueError: the response is not JSON, like etcd's error messages.
        :raises OSError: the connection failed, for example because the server is not listening yet.
        """
        self.verify_running()
        with contextlib.closing(_UnixConnection(os.path.join(self._place, _SOCKETS, _PEER), self._uid)) as connection:
            connection.request("GET", path, body)
            progress = Progress(time.monotonic(), STALL_TIMEOUT_SECONDS, IDLE_SERVER_WORK_PER_SECOND)
            while not select.select([connection.sock], [], [], _ANSWER_POLL_SECONDS)[0]:
                self.verify_running(progress)
            return json.loads(connection.getresponse().read())

    def healthy(self) -> bool:
        """Return whether the server passes its health check: it has a leader and has applied its WAL.

        Unlike ``is_responding``, this method returns false instead of raising an error if the server has exited.
        """
        connection = _UnixConnection(os.path.join(self._place, _SOCKETS, _CLIENT), self._uid)
        with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(connection):
            connection.request("GET", "/health")
            return connection.getresponse().status == http.HTTPStatus.OK
        return False


@contextlib.contextmanager
def run_temporary_server(
    programs: Binaries,
    data_dir: str,
    *,
    owner: tuple[int, int] | None = None,
    connected: bool = False,
    leaderless: int = 0,
    budgeted: bool = False,
    **settings: str,
) -> t.Iterator[TemporaryServer]:
    """Run a temporary etcd server on a data directory for a ``with`` block, and yield it once it answers.

    By default, the data is a copy in a ``scratch_directory``, which is lent to ``programs.owner``, and the server is
    cut off from the network. A copy of a member's data has that member's ID, so the other members would send the server
    that member's messages, and would count its answers.

    :param owner: the user ID and group ID of a ``connected`` server, or ``None`` for the current user.
    :param connected: use the member's own data, and allow connections to the other members.
    :param leaderless: elect no leader for about this many seconds, because a leader expires leases and deletes their
        keys. Leases that the server grants from its WAL in the meantime last at least 1.5 times this long. 0 means no
        delay.
    :param budgeted: stop the server as soon as the host's memory runs out. A restore never sets this.
    :param settings: additional ``ETCD_*`` variables.
    :raises SnapshotError: the server does not start.
    :raises MemoryShortage: the server was killed or stopped.
    """
    owner = owner if connected else programs.owner
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="etcd-"))
        log = stack.enter_context(open(os.path.join(directory, _LOG), "wb+"))
        binary = stack.enter_context(share_for_execution(programs.path("etcd"), owner))
        data = Shared(data_dir) if connected else stack.enter_context(lend_directory(data_dir, owner))
        environment = {
            "ETCD_DATA_DIR": data.path,
            # sockets in the working directory
            "ETCD_LISTEN_CLIENT_URLS": f"unix://{_CLIENT}",
            "ETCD_LISTEN_PEER_URLS": f"unix://{_PEER}",
            "ETCD_ADVERTISE_CLIENT_URLS": "http://localhost:2379",
            "ETCD_QUOTA_BACKEND_BYTES": "-1",
            "ETCD_UNSAFE_NO_FSYNC": "true",
            "ETCD_LOG_LEVEL": "error",
            "ETCD_UNSUPPORTED_ARCH": "arm64",  # etcd 3.4 needs this on arm64
            # blocks connections to peers if the kernel does not allow a network namespace
            "HTTP_PROXY": _UNREACHABLE_PROXY,
            "HTTPS_PROXY": _UNREACHABLE_PROXY,
            **(_election_delay_settings(leaderless) if leaderless else {}),
            **settings,
        }
        sockets = os.path.join(directory, _SOCKETS)
        os.mkdir(sockets, 0o700)
        if owner is not None:
            os.chown(sockets, *owner)

        def prepare() -> None:
            """Isolate the child process and drop its privileges, before it executes etcd."""
            if not connected:
                isolate_network()
            offer_to_oom_killer()
            set_user_and_parent_death_signal(owner)

        with reporting_no_memory("the temporary etcd server"), subprocess.Popen(
            [programs.path("etcd")],
            executable=binary.path,
            pass_fds=(*binary.descriptors, *data.descriptors),
            start_new_session=True,
            cwd=sockets,
            stdin=subprocess.DEVNULL,
            env=environment,
            stdout=log,
            stderr=log,
            preexec_fn=prepare,  # noqa: PLW1509 - no module has threads here
        ) as process:
            uid = os.geteuid() if owner is None else owner[0]
            server = TemporaryServer(directory, process, log, uid, budgeted=budgeted)
            try:
                progress = Progress(time.monotonic(), STALL_TIMEOUT_SECONDS, IDLE_SERVER_WORK_PER_SECOND)
                for _attempt in attempts(math.inf, _START_POLL_SECONDS):
                    if server.is_responding():
                        break
                    server.verify_running(progress)
                yield server
            except (ConnectionError, http.client.HTTPException):
                with contextlib.suppress(subprocess.TimeoutExpired):
                    process.wait(_EXIT_TIMEOUT_SECONDS)
                server.verify_running()
                raise
            except MemoryShortage:
                process.kill()  # a clean shutdown would need the evicted pages
                raise
            finally:
                process.terminate()
                try:
                    process.wait(STALL_TIMEOUT_SECONDS)
                except subprocess.TimeoutExpired:
                    process.kill()


def _election_delay_settings(seconds: int) -> dict[str, str]:
    """Return the etcd variables that delay the first leader election by about this many seconds."""
    return {
        "ETCD_ELECTION_TIMEOUT": str(1000 * seconds),
        "ETCD_HEARTBEAT_INTERVAL": str(200 * seconds),  # a single member waits for at least one heartbeat interval
        "ETCD_INITIAL_ELECTION_TICK_ADVANCE": "false",
    }
