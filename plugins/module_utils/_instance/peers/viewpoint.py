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
from ..._core.model import RunCommand
from ..._machine import process as _process
from ..._machine.waiting import call_with_timeout, start_in_thread

_NETWORK_NAMESPACE = 0x40000000  # CLONE_NEWNET
_EXIT_UNKNOWN_NAME = 2  # of getent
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

    run: RunCommand
    pid: int = 0

    def resolve(self, host: str, timeout_seconds: float) -> tuple[str, ...] | None:
        """Return the addresses of a name or address, which are empty if the server would fail to resolve the name.

        Return ``None`` if that is unknown.
        """
        address = parse_ip(host)
        if address is not None:
            return (str(address),)
        try:
            if not self.pid or is_loopback(host) or not is_host_name(host):
                return call_with_timeout(timeout_seconds, lambda: _ask_c_library(host))
            if _process.in_container(self.pid):
                return self._resolve_in_container(host, timeout_seconds)
            if _uses_c_library(self.pid) or shutil.which(_LOOKUP[0]) is None:
                return call_with_timeout(timeout_seconds, lambda: _ask_c_library(host))
            return self._look_up([], host, timeout_seconds)
        except OSError:
            return None

    def open_socket(self, address: str) -> socket.socket | None:
        """Return an unconnected TCP socket for an address, or ``None`` if the server's network cannot be entered."""
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        if not self.pid or not _process.has_own_network(self.pid):
            return socket.socket(family)
        # A thread has its own network namespace, and a socket stays in the namespace in which it was created.
        return start_in_thread(lambda: socket.socket(family) if _enter_network(self.pid) else None).result()

    def _resolve_in_container(self, host: str, timeout_seconds: float) -> tuple[str, ...] | None:
        """Look up a name with the host's programs, but with the container's resolver files and network."""
        with tempfile.TemporaryDirectory() as directory:
            for name in _RESOLVER_FILES:
                with open(os.path.join(directory, name), "wb") as copy:
                    copy.write(_read_resolver_file(self.pid, name))
            enter = ["nsenter", f"--net=/proc/{self.pid}/ns/net", "unshare", "--mount"]
            return self._look_up([*enter, "sh", "-c", _WITH_OTHER_FILES, directory], host, timeout_seconds)

    def _look_up(self, prefix: list[str], host: str, timeout_seconds: float) -> tuple[str, ...] | None:
        """Run getent after the command ``prefix``, and return the addresses, or ``None`` if getent gave no verdict."""
        status, output, _errors = self.run(["timeout", f"{timeout_seconds:g}", *prefix, *_LOOKUP, host])
        if status not in (0, _EXIT_UNKNOWN_NAME):
            return None
        return tuple(dict.fromkeys(line.split()[0] for line in output.splitlines() if line.strip()))


def _ask_c_library(host: str) -> tuple[str, ...]:
    """Return the addresses that this host's resolver has for a name."""
    try:
        answers = socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)
    except (socket.gaierror, UnicodeError):
        return ()
    return tuple(dict.fromkeys(str(answer[4][0]) for answer in answers))


def _uses_c_library(pid: int) -> bool:
    """Return whether a process may resolve names with the C library, as the etcd of a distribution does."""
    mappings = _process.read_or_empty(f"/proc/{pid}/maps")
    return not mappings or b"/libc" in mappings


def _read_resolver_file(pid: int, name: str) -> bytes:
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
