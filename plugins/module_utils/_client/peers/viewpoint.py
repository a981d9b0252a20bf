# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Resolve names and open sockets as a server does, even if the server runs in a container."""

from __future__ import annotations

import ctypes
import dataclasses
import os
import shutil
import socket
import tempfile

from ..._core.address import is_host_name, is_loopback, parse_ip
from ..._core.links import NO_ANSWER, NO_SUCH_HOST, NOT_IN_CONTAINER
from ..._core.model import RunCommand
from ..._machine import process as _process
from ..._machine.files import read_bytes
from ..._machine.waiting import start_in_thread
from ..name_lookup import LOOKUP_TIMEOUT_SECONDS, Lookup, look_up, reuse_if_slow

_NETWORK_NAMESPACE = 0x40000000  # CLONE_NEWNET
_PROBLEMS_BY_EXIT_STATUS = {2: NO_SUCH_HOST, 124: NO_ANSWER}  # of getent and timeout
_RESOLVER_FILES = ("hosts", "resolv.conf")
_MAX_FILE_BYTES = 1 << 20
# Without the C library, as in etcd's releases, Go reads only /etc/hosts and asks DNS.
_LOOKUP = ("getent", "--service=hosts:files dns", "ahosts")
_WITH_OTHER_FILES = (
    'mount --bind "$0/hosts" /etc/hosts && mount --bind "$0/resolv.conf" /etc/resolv.conf || exit 1; exec "$@"'
)


@dataclasses.dataclass(frozen=True)
class Viewpoint:
    """The network as the server with the process ID ``pid`` sees it, or as this host sees it if ``pid`` is 0."""

    run: RunCommand | None = None  # only needed with a process ID
    pid: int = 0

    @property
    def is_in_container(self) -> bool:
        """Whether the server has its own resolver files."""
        return bool(self.pid) and _process.in_container(self.pid)

    def resolve(self, host: str) -> Lookup:
        """Resolve a name or address. If the result is unknown, it has neither addresses nor a problem."""
        address = parse_ip(host)
        if address is not None:
            return Lookup((str(address),))
        try:
            if not self.pid or is_loopback(host) or not is_host_name(host):
                return look_up(host)
            if self.is_in_container:
                return reuse_if_slow((self.pid, host), lambda: self._resolve_in_container(host))
            if _uses_c_library(self.pid) or shutil.which(_LOOKUP[0]) is None:
                return look_up(host)
            return reuse_if_slow((self.pid, host), lambda: self._run_getent([], host))
        except OSError:
            return Lookup()

    def read_resolver_file(self, name: str) -> bytes:
        """Read a file in the server's ``/etc``.

        :raises OSError: the file cannot be read.
        """
        return _read_container_file(self.pid, name) if self.is_in_container else read_bytes(f"/etc/{name}")

    def open_socket(self, address: str, kind: socket.SocketKind = socket.SOCK_STREAM) -> socket.socket | None:
        """Return an unconnected socket for an address, or ``None`` if the server's network cannot be entered."""
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        if not self.pid or not _process.has_own_network(self.pid):
            return socket.socket(family, kind)
        # A thread has its own network namespace, and a socket stays in the namespace in which it was created.
        return start_in_thread(lambda: socket.socket(family, kind) if _enter_network(self.pid) else None).result()

    def _resolve_in_container(self, host: str) -> Lookup:
        """Look up a name with the host's programs, but with the container's resolver files and network."""
        with tempfile.TemporaryDirectory() as directory:
            for name in _RESOLVER_FILES:
                with open(os.path.join(directory, name), "wb") as copy:
                    copy.write(self.read_resolver_file(name))
            enter = ["nsenter", f"--net=/proc/{self.pid}/ns/net", "unshare", "--mount"]
            lookup = self._run_getent([*enter, "sh", "-c", _WITH_OTHER_FILES, directory], host)
        is_unknown_in_own_network = lookup.problem == NO_SUCH_HOST and _process.has_own_network(self.pid)
        return Lookup(problem=NOT_IN_CONTAINER) if is_unknown_in_own_network else lookup

    def _run_getent(self, prefix: list[str], host: str) -> Lookup:
        """Look up a name with getent, which runs after the command ``prefix``."""
        if self.run is None:
            return Lookup()
        status, output, _errors = self.run(["timeout", f"{LOOKUP_TIMEOUT_SECONDS:g}", *prefix, *_LOOKUP, host])
        if status:
            return Lookup(problem=_PROBLEMS_BY_EXIT_STATUS.get(status, ""))
        return Lookup(tuple(dict.fromkeys(line.split()[0] for line in output.splitlines() if line.strip())))


def _uses_c_library(pid: int) -> bool:
    """Return whether a process may resolve names with the C library, as the etcd of a distribution does."""
    mappings = _process.read_or_empty(f"/proc/{pid}/maps")
    return not mappings or b"/libc" in mappings


def _read_container_file(pid: int, name: str) -> bytes:
    """Read a file in a container's ``/etc``, without following links, which would lead to the host's files."""
    directory = os.open(f"/proc/{pid}/root/etc", os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
    try:
        with open(os.open(name, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK, dir_fd=directory), "rb") as file:
            return file.read(_MAX_FILE_BYTES) or b""
    finally:
        os.close(directory)


def _enter_network(pid: int) -> bool:
    """Move the calling thread into the network namespace of a process, and return whether that has succeeded."""
    try:
        with open(f"/proc/{pid}/ns/net", "rb") as namespace:
            return not ctypes.CDLL(None).setns(namespace.fileno(), _NETWORK_NAMESPACE)
    except OSError:
        return False
