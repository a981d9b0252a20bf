# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read and test the nameservers that a server asks for the names of its peers."""

from __future__ import annotations

import contextlib
import os
import secrets
import socket
import struct
import typing as t

from ..._client.peers.viewpoint import Viewpoint
from ..._core.address import is_loopback, parse_ip
from ..._core.links import ObservedNameserver
from ..._core.model import ContainerResolver
from ..._dns.resolver.resolv_conf_text import PATH, STUBS, UPLINKS, parse
from ..._dns.resolver.resolved import DROP_IN
from ..._dns.resolver.resolved_text import parse_settings
from ..._machine.files import read_text
from ..._machine.waiting import map_in_parallel
from .hosts_entries import parse_hosts_entries

_CONTAINER_PATH = "/proc/{pid}/root/etc/resolv.conf"
_PORT = 53
_MAX_NAMESERVERS = 3  # resolvers ignore the rest of resolv.conf
_ATTEMPTS = 3
_ATTEMPT_TIMEOUT_SECONDS = 1.0
_RECURSION_DESIRED = 0x0100
_TYPE_A = _CLASS_INTERNET = 1


def observe_nameservers(viewpoint: Viewpoint, names: t.Iterable[str]) -> tuple[ObservedNameserver, ...]:
    """Ask each of the server's nameservers for one of the names, unless its ``/etc/hosts`` has all names."""
    try:
        hosts = viewpoint.read_resolver_file("hosts")
        resolv_conf = viewpoint.read_resolver_file("resolv.conf").decode(errors="replace")
    except OSError:
        return ()
    listed = {entry.name for entry in parse_hosts_entries(hosts)}
    unlisted = sorted({name.lower().rstrip(".") for name in names}.difference(listed))
    if not unlisted:
        return ()
    answers = map_in_parallel(lambda address: _ask(viewpoint, address, unlisted[0]), _list_nameservers(resolv_conf))
    return tuple(filter(None, answers))


def observe_container_resolver(pid: int) -> ContainerResolver | None:
    """Compare a container's resolv.conf with the host's files, or return ``None`` if the container's is unreadable."""
    try:
        copy = Viewpoint(pid=pid).read_resolver_file("resolv.conf").decode(errors="replace")
        copied_at = os.lstat(_CONTAINER_PATH.format(pid=pid)).st_mtime
    except OSError:
        return None
    # An engine gives a container in a bridge network the nameservers of systemd-resolved instead of its stub.
    uses_stub = any(address in STUBS for address in parse(read_text(PATH)).nameservers)
    paths = (PATH, UPLINKS) if uses_stub else (PATH,)
    return ContainerResolver(
        nameservers=parse(copy).nameservers[:_MAX_NAMESERVERS],
        copied_at=int(copied_at),
        host_nameservers=tuple(address for path in paths for address in parse(read_text(path)).nameservers),
        is_older_than_host=any(_has_changed_since(path, copied_at) for path in paths),
    )


def _has_changed_since(path: str, unix_time: float) -> bool:
    """Return whether a file or the link to it has changed. A restored file keeps its mtime, so the ctime counts."""
    try:
        return max(os.lstat(path).st_ctime, os.stat(path).st_ctime) > unix_time
    except OSError:
        return False


def _list_nameservers(resolv_conf: str) -> t.Sequence[str]:
    """Return the nameservers that are meant to know the peers' names."""
    addresses = list(filter(parse_ip, parse(resolv_conf).nameservers[:_MAX_NAMESERVERS]))
    if not addresses or not is_loopback(addresses[0]):
        return addresses
    routed = parse_settings([read_text(DROP_IN)]).nameservers if addresses[0] in STUBS else ()
    # The nameservers after a local nameserver are a fallback, which may be public, and must not learn the names.
    return routed or addresses[:1]


def _ask(viewpoint: Viewpoint, address: str, name: str) -> ObservedNameserver | None:
    """Return whether a nameserver sends any response, or ``None`` if the server's network cannot be entered."""
    try:
        connection = viewpoint.open_socket(address, socket.SOCK_DGRAM)
        if connection is None:
            return None
        with connection:
            connection.settimeout(_ATTEMPT_TIMEOUT_SECONDS)
            connection.connect((address, _PORT))
            for _attempt in range(_ATTEMPTS):
                connection.send(_encode_query(name))
                with contextlib.suppress(socket.timeout):
                    connection.recv(1)
                    return ObservedNameserver(address)
    except OSError as error:
        return ObservedNameserver(address, error.strerror or str(error))
    return ObservedNameserver(address, "timed out")


def _encode_query(name: str) -> bytes:
    """Encode a query for the address of a name (RFC 1035, section 4.1). Most members do not have dnspython."""
    header = struct.pack("!6H", secrets.randbits(16), _RECURSION_DESIRED, 1, 0, 0, 0)
    labels = b"".join(bytes([len(label)]) + label for label in f"{name}.".encode().split(b"."))
    return header + labels + struct.pack("!2H", _TYPE_A, _CLASS_INTERNET)
