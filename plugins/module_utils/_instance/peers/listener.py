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


def start_listener(places: t.Iterable[Address], own_addresses: t.Sequence[str], seconds: float) -> int:
    """Accept and close connections in a background process for ``seconds``, and return its PID.

    An address that is in use is left to its server. Return 0 if that applies to all addresses.

    :param own_addresses: the host's addresses, which replace a wildcard if a server has the port at one address.
    :raises Refused: no server could listen at an address.
    """
    sockets = [listener for place in places for listener in _listen(place, own_addresses)]
    if not sockets:
        return 0
    with contextlib.ExitStack() as stack:
        for listener in sockets:
            stack.enter_context(listener)
        pid = os.fork()
        if not pid:
            try:
                _serve(sockets, seconds)
            finally:
                os._exit(0)
    return pid


def stop_listeners(listeners: t.Iterable[Listener], ports: t.Container[int]) -> None:
    """End the temporary listeners at these ports, and wait until the ports are free."""
    for pid in {other.pid for other in listeners if other.program == TEMPORARY_LISTENER and other.port in ports}:
        with contextlib.suppress(OSError):
            os.kill(pid, signal.SIGKILL)
            _wait_for_exit(pid)


def _wait_for_exit(pid: int) -> None:
    """Wait until a process has closed its files."""
    poll_until(lambda: open_files(pid), lambda files: not files, _STOP_TIMEOUT_SECONDS, _PAUSE_SECONDS)


def _listen(place: Address, own_addresses: t.Sequence[str]) -> list[socket.socket]:
    """Return the listening sockets for an address and port, without the addresses that are in use."""
    host, port = place
    is_ipv6, ip = ":" in host, parse_ip(host)
    is_wildcard = ip is not None and ip.is_unspecified
    try:
        family = socket.AF_INET6 if is_ipv6 else socket.AF_INET
        return [socket.create_server(place, family=family, dualstack_ipv6=is_ipv6 and is_wildcard)]
    except OSError as error:
        if error.errno != errno.EADDRINUSE:
            raise Refused(
                f"No server can listen at port {port} of {host}: {os.strerror(error.errno or 0)}.",
                remedy="Correct etcd_listen_address, etcd_peer_port or etcd_client_port.",
            ) from error
    sockets = []
    for address in own_addresses if is_wildcard else ():
        with contextlib.suppress(Refused):
            sockets += _listen((address, port), ())
    return sockets


def _serve(sockets: t.Sequence[socket.socket], seconds: float) -> None:
    """Detach from the module, and close each incoming connection until ``seconds`` have passed."""
    with open("/proc/self/comm", "w", encoding="ascii") as name:  # by which a later run recognizes the process
        name.write(TEMPORARY_LISTENER)
    detach_from_module()
    for listener in sockets:
        listener.setblocking(False)
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        for listener in select.select(sockets, [], [], max(end - time.monotonic(), 0))[0]:
            with contextlib.suppress(OSError):
                listener.accept()[0].close()
