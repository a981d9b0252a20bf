# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Listen at a member's future peer port for a short time.

A refused connection can come from a host without a server, or from a firewall. Only a listener tells them apart.
"""

from __future__ import annotations

import contextlib
import errno
import os
import select
import signal
import socket
import time
import typing as t

from ..._core.address import parse_ip
from ..._core.errors import Refused
from ..._core.model import Listener
from ..._core.settings.listen_addresses import TEMPORARY_LISTENER, Address
from ..._machine.process import detach_from_module, open_files
from ..._machine.waiting import poll_until

_STOP_TIMEOUT_SECONDS = 5.0
_PAUSE_SECONDS = 0.01
_TAKE_OVER_INTERVAL_SECONDS = 0.1


def start_listener(
    places: t.Sequence[Address], own_addresses: t.Sequence[str], seconds: float, *, take_over: bool = False
) -> int:
    """Accept and close connections in a background process for ``seconds``, and return its PID.

    An address that is in use is left to its server. Return 0 if there is no address to listen at or to wait for.

    :param own_addresses: the host's addresses, which replace a wildcard if a server has the port at one address.
    :param take_over: listen at an address as soon as its server exits, which keeps that server from restarting.
    :raises Refused: no server could listen at an address.
    """
    sockets = [listener for place in places for listener in _listen(place, own_addresses)]
    stop_sockets = _open_stop_sockets({port for _host, port in places}) if take_over else {}
    awaited = [(host, port) for host, port in places if port in stop_sockets]
    if not sockets and not awaited:
        return 0
    with contextlib.ExitStack() as stack:
        for listener in (*sockets, *stop_sockets.values()):
            stack.enter_context(listener)
        pid = os.fork()
        if not pid:
            try:
                _serve(sockets, list(stop_sockets.values()), lambda: _listen_if_free(awaited, own_addresses), seconds)
            finally:
                os._exit(0)
    return pid


def stop_listeners(listeners: t.Iterable[Listener], ports: t.Collection[int]) -> None:
    """End the temporary listeners at these ports, and wait until the ports are free."""
    for pid in {other.pid for other in listeners if other.program == TEMPORARY_LISTENER and other.port in ports}:
        with contextlib.suppress(OSError):
            os.kill(pid, signal.SIGKILL)
            _wait_for_exit(pid)
    for port in ports:
        with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(_STOP_TIMEOUT_SECONDS)
            connection.connect(_stop_socket_name(port))
            connection.recv(1)  # blocks until the listener has exited


def _stop_socket_name(port: int) -> str:
    """Return the name of a Unix socket in Linux's abstract namespace, which leaves no file behind."""
    return f"\0{TEMPORARY_LISTENER}-{port}"


def _open_stop_sockets(ports: t.Iterable[int]) -> dict[int, socket.socket]:
    """Return the Unix sockets, by port, at which a connection ends the listener.

    While the listener waits for a port, it has no TCP socket there by which ``stop_listeners`` could find its process.
    """
    sockets = {}
    for port in ports:
        with contextlib.suppress(OSError):
            sockets[port] = socket.create_server(t.cast("t.Any", _stop_socket_name(port)), family=socket.AF_UNIX)
    return sockets


def _wait_for_exit(pid: int) -> None:
    """Wait until a process has closed its files."""
    poll_until(lambda: open_files(pid), lambda files: not files, _STOP_TIMEOUT_SECONDS, _PAUSE_SECONDS)


def _listen(place: Address, own_addresses: t.Sequence[str]) -> list[socket.socket]:
    """Return the listening sockets for an address and port, without the addresses that are in use."""
    host, port = place
    ip = parse_ip(host)
    is_wildcard = ip is not None and ip.is_unspecified
    try:
        if is_wildcard:
            return [_listen_at_all_addresses(port)]
        return [socket.create_server(place, family=socket.AF_INET6 if ":" in host else socket.AF_INET)]
    except OSError as error:
        if error.errno != errno.EADDRINUSE:
            raise Refused(
                f"No server can listen at port {port} of {host}: {os.strerror(error.errno or 0)}.",
                code="listen-address-unusable",
                remedy="Correct etcd_listen_address, etcd_peer_port or etcd_client_port.",
            ) from error
    return _listen_if_free([(address, port) for address in own_addresses], ()) if is_wildcard else []


def _listen_at_all_addresses(port: int) -> socket.socket:
    """Listen with all IP versions that the kernel has, as etcd does for both ``0.0.0.0`` and ``::``."""
    if socket.has_dualstack_ipv6():
        return socket.create_server(("", port), family=socket.AF_INET6, dualstack_ipv6=True)
    return socket.create_server(("", port))


def _listen_if_free(places: t.Iterable[Address], own_addresses: t.Sequence[str]) -> list[socket.socket]:
    """Return the listening sockets for the addresses that are usable and not in use."""
    sockets = []
    for place in places:
        with contextlib.suppress(Refused):
            sockets += _listen(place, own_addresses)
    return sockets


def _serve(
    sockets: list[socket.socket],
    stop_sockets: t.Sequence[socket.socket],
    take_over: t.Callable[[], list[socket.socket]],
    seconds: float,
) -> None:
    """Detach from the module, and close incoming connections until ``seconds`` have passed or a stop is requested.

    :param take_over: returns the sockets for the addresses that have become free.
    """
    with open("/proc/self/comm", "w", encoding="ascii") as name:  # by which a later run recognizes the process
        name.write(TEMPORARY_LISTENER)
    detach_from_module()
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        sockets += take_over()
        ready = select.select([*sockets, *stop_sockets], [], [], _TAKE_OVER_INTERVAL_SECONDS)[0]
        if any(stop_socket in ready for stop_socket in stop_sockets):
            break
        for listener in ready:
            listener.setblocking(False)
            with contextlib.suppress(OSError):
                listener.accept()[0].close()
    for listener in sockets:  # The ports must be free before the stop sockets close.
        listener.close()
