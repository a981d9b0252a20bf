# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Temporary servers, which only the process that starts them can reach."""

# As a program, it has no AnsibleModule.run_command.
# pylint: disable=ansible-bad-function

from __future__ import annotations

import contextlib
import http
import http.client
import json
import os
import select
import socket
import struct
import subprocess
import tempfile
import time
import typing as t

from ..._machine.progress import IDLE_SERVER, PATIENCE, Progress, processor_time, work_of_server
from .binaries import Programs, leave_network, reason_of
from .files import SnapshotError
from .unprivileged import Shared, end_with_parent, executable_file, lent_directory

# Names of sockets; etcd 3.4 only accepts those that look like HOST:PORT.
_CLIENT, _PEER = "client:0", "peer:0"
_LOOK = 1.0  # seconds
_LOG, _SOCKETS = "log", "sockets"
_CREDENTIALS = struct.Struct("iII")  # process, user and group at the other end of a socket
_NOWHERE = "http://127.0.0.1:0"  # a proxy that does not exist


class Hash(t.NamedTuple):
    """The answer of HashKV. Hashes can be compared if revision and ``compacted`` are equal.

    ``seconds`` is how long the processors needed for it. Meanwhile the server neither reads nor writes.
    """

    revision: int
    value: int
    compacted: int
    seconds: float = 0.0


class _Local(http.client.HTTPConnection):
    """A connection to a unix socket on which the user ``uid`` listens. That user could replace it with a link."""

    def __init__(self, path: str, uid: int) -> None:
        super().__init__("localhost", timeout=PATIENCE)
        self._path, self._uid = path, uid

    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(self.timeout)
        self.sock.connect(self._path)
        credentials = self.sock.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, _CREDENTIALS.size)
        if _CREDENTIALS.unpack(credentials)[1] != self._uid:
            raise SnapshotError(f"{self._path} is not the socket of the temporary server.")


class TemporaryServer:
    """An etcd that only this process can reach."""

    def __init__(self, directory: str, process: subprocess.Popen[bytes], log: t.IO[bytes], uid: int) -> None:
        self._uid = uid
        self._place = directory
        self._process = process
        self._log = log

    def verify_running(self, progress: Progress | None = None) -> None:
        """:raises SnapshotError: it has ended, with the reason that it has logged, or makes no ``progress``."""
        if self._process.poll() is not None:
            self._log.seek(0)
            reason = reason_of(self._log.read().decode("utf-8", "replace"), self._process.returncode)
            raise SnapshotError(f"etcd does not start with this data: {reason}")
        if progress is not None and progress.stalled(time.monotonic(), work_of_server(self._process.pid)):
            raise SnapshotError(f"etcd does not answer with this data, and has done nothing for {PATIENCE:.0f} s.")

    def logged(self) -> t.Iterator[str]:
        """The lines that it has logged so far."""
        with open(os.path.join(self._place, _LOG), encoding="utf-8", errors="replace") as lines:
            yield from lines

    def answers(self) -> bool:
        """Whether it has read all keys, and serves."""
        with contextlib.suppress(OSError, ValueError, http.client.HTTPException):
            return self._ask("/members") is not None
        return False

    def hash(self, revision: int = 0) -> Hash:
        """HashKV at a revision, by default the latest.

        :raises SnapshotError: the server has discarded the history of that revision.
        """
        before = processor_time(self._process.pid)
        try:
            answer = self._ask("/members/hashkv", json.dumps({"revision": revision}))
        except ValueError:  # it answers with a text
            raise SnapshotError(f"etcd returns no hash of revision {revision}.") from None
        values = (revision or int(answer["header"]["revision"]), int(answer["hash"]), int(answer["compact_revision"]))
        return Hash(*values, seconds=processor_time(self._process.pid) - before)

    def peer_urls(self) -> dict[str, tuple[str, ...]]:
        """The peer URLs of all members by ID, as this server has them."""
        return {format(int(member["id"]), "x"): tuple(member["peerURLs"]) for member in self._ask("/members")}

    def _ask(self, path: str, body: str | None = None) -> t.Any:
        """The answer of the API that members use among each other, which needs no user.

        :raises SnapshotError: it has ended.
        """
        self.verify_running()
        with contextlib.closing(_Local(os.path.join(self._place, _SOCKETS, _PEER), self._uid)) as connection:
            connection.request("GET", path, body)
            progress = Progress(time.monotonic(), PATIENCE, IDLE_SERVER)
            while not select.select([connection.sock], [], [], _LOOK)[0]:
                self.verify_running(progress)
            return json.loads(connection.getresponse().read())

    def healthy(self) -> bool:
        """Whether it is, or has, a leader, and has applied its log."""
        connection = _Local(os.path.join(self._place, _SOCKETS, _CLIENT), self._uid)
        with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(connection):
            connection.request("GET", "/health")
            return connection.getresponse().status == http.HTTPStatus.OK
        return False


@contextlib.contextmanager
def serving(
    programs: Programs,
    data_dir: str,
    *,
    owner: tuple[int, int] | None = None,
    connected: bool = False,
    leaderless: int = 0,
    **settings: str,
) -> t.Iterator[TemporaryServer]:
    """Run etcd with a data directory until the block ends. ``settings`` are its variables.

    A ``connected`` server uses the member's own data, and runs with the IDs of its ``owner``. Any other server uses a
    copy in a ``scratch_directory``, which is lent to ``programs.owner``.

    Unless it is to be ``connected``, it cannot reach others: with a copy of a member's data, it has the ID of that
    member. They would send it what belongs to the member, and count its answers as those of the member.

    It elects no leader for about as many seconds as it is to be ``leaderless``: a leader ends leases, and deletes their
    keys. Leases that it grants meanwhile, from its log, last for half as long again at least.

    :raises SnapshotError: it does not start.
    """
    owner = owner if connected else programs.owner
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="etcd-"))
        log = stack.enter_context(open(os.path.join(directory, _LOG), "wb+"))
        binary = stack.enter_context(executable_file(programs.path("etcd"), owner))
        data = Shared(data_dir) if connected else stack.enter_context(lent_directory(data_dir, owner))
        environment = {
            "ETCD_DATA_DIR": data.path,
            # sockets in the working directory
            "ETCD_LISTEN_CLIENT_URLS": f"unix://{_CLIENT}",
            "ETCD_LISTEN_PEER_URLS": f"unix://{_PEER}",
            "ETCD_ADVERTISE_CLIENT_URLS": "http://localhost:2379",
            "ETCD_QUOTA_BACKEND_BYTES": "-1",
            "ETCD_UNSAFE_NO_FSYNC": "true",
            "ETCD_LOG_LEVEL": "error",
            "ETCD_UNSUPPORTED_ARCH": "arm64",  # which etcd 3.4 needs there
            # where the kernel does not let it leave the network
            "HTTP_PROXY": _NOWHERE,
            "HTTPS_PROXY": _NOWHERE,
            **(_leaderless(leaderless) if leaderless else {}),
            **settings,
        }
        sockets = os.path.join(directory, _SOCKETS)
        os.mkdir(sockets, 0o700)
        if owner is not None:
            os.chown(sockets, *owner)

        def prepare() -> None:
            if not connected:
                leave_network()
            with open("/proc/self/oom_score_adj", "w", encoding="ascii") as stream:
                stream.write("1000")  # without memory, the kernel ends this one first, and not the member
            end_with_parent(owner)

        with subprocess.Popen(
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
            try:
                server = TemporaryServer(directory, process, log, os.geteuid() if owner is None else owner[0])
                progress = Progress(time.monotonic(), PATIENCE, IDLE_SERVER)
                while not server.answers():
                    server.verify_running(progress)
                    time.sleep(0.05)
                yield server
            finally:
                process.terminate()
                try:
                    process.wait(PATIENCE)
                except subprocess.TimeoutExpired:
                    process.kill()


def _leaderless(seconds: int) -> dict[str, str]:
    return {
        "ETCD_ELECTION_TIMEOUT": str(1000 * seconds),
        "ETCD_HEARTBEAT_INTERVAL": str(200 * seconds),  # a single member waits for one of these at least
        "ETCD_INITIAL_ELECTION_TICK_ADVANCE": "false",
    }
