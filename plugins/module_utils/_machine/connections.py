# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the established TCP connections of this machine and their owners from ``/proc``.

``root`` is for tests with a recorded ``/proc``. Only root can see the sockets of other users' processes.
"""

from __future__ import annotations

import functools
import ipaddress
import re
import typing as t

from . import process as _process
from .files import read_text

_ESTABLISHED = "01"
_CONTAINER_ID = re.compile(r"(?<![0-9a-f])[0-9a-f]{64}(?![0-9a-f])")

Endpoint = t.Tuple[str, int]


class Socket(t.NamedTuple):
    """One end of a connection. ``link`` is the target of the owner's file descriptor, such as ``socket:[123]``."""

    local: Endpoint
    remote: Endpoint
    link: str


class SocketOwner(t.NamedTuple):
    """The process that has a socket open. ``unit`` and ``container_id`` are empty if the process is in none."""

    pid: int
    command: str
    unit: str
    container_id: str


def read_network_namespace(pid: int, *, root: str = "/proc") -> str:
    """Return the link target of ``/proc/PID/ns/net``, such as ``net:[1]``, or an empty string if it is unreadable."""
    return _process.read_link_or_empty(f"{root}/{pid}/ns/net")


def read_sockets(pid: int, ports: t.Collection[int], *, root: str = "/proc") -> list[Socket]:
    """Return the established sockets in a process's network namespace that have one of ``ports`` at either end."""
    suffixes = tuple(f":{port:04X}" for port in ports)
    rows = [
        line.split() for table in ("tcp", "tcp6") for line in read_text(f"{root}/{pid}/net/{table}").splitlines()[1:]
    ]
    return [
        Socket(_parse_endpoint(row[1]), _parse_endpoint(row[2]), f"socket:[{row[9]}]")
        for row in rows
        if row[3] == _ESTABLISHED and (row[1].endswith(suffixes) or row[2].endswith(suffixes))
    ]


def read_all_sockets(ports: t.Collection[int], *, root: str = "/proc") -> dict[str, list[Socket]]:
    """Return the established sockets that have one of ``ports`` at either end, by network namespace."""
    pids = {read_network_namespace(pid, root=root): pid for pid in reversed(_process.all_pids(root=root))}
    return {namespace: read_sockets(pid, ports, root=root) for namespace, pid in pids.items() if namespace}


def find_owners(links: t.AbstractSet[str], *, root: str = "/proc") -> dict[str, SocketOwner]:
    """Return the owner of each socket, by link. Of the processes that share a socket, the lowest PID is the owner.

    ``links`` are targets of file descriptors, such as ``socket:[1]``. A socket without a visible owner is left out.
    """
    owners: dict[str, SocketOwner] = {}
    for pid in _process.all_pids(root=root):
        if len(owners) == len(links):
            break
        owned = [link for link in _process.open_files(pid, root=root) if link in links and link not in owners]
        if owned:
            owners.update(dict.fromkeys(owned, _describe_process(pid, root)))
    return owners


def _describe_process(pid: int, root: str) -> SocketOwner:
    """Return the command name, systemd service and container ID of a process, from its ``comm`` and cgroup."""
    # The machine may be a container itself.
    outer_ids = _CONTAINER_ID.findall(read_text(f"{root}/1/cgroup"))
    ids = [found for found in _CONTAINER_ID.findall(read_text(f"{root}/{pid}/cgroup")) if found not in outer_ids]
    command, unit = _process.command_and_unit(pid, root)
    return SocketOwner(pid, command, unit, ids[-1] if ids else "")


def _parse_endpoint(text: str) -> Endpoint:
    """Parse a hexadecimal ``ADDRESS:PORT`` from ``/proc/net/tcp`` into an IP address and a port number."""
    address, _colon, port = text.partition(":")
    return _parse_address(address), int(port, 16)


@functools.lru_cache(maxsize=1024)
def _parse_address(digits: str) -> str:
    """Parse a hexadecimal address from ``/proc/net``. An IPv4 address on an IPv6 socket is returned as IPv4."""
    address = ipaddress.ip_address(_process.parse_hex_address(digits))
    return str(getattr(address, "ipv4_mapped", None) or address)
