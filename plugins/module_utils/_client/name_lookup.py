# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Look up host names apart from connections, so that a dead nameserver is not mistaken for a dead server."""

from __future__ import annotations

import socket
import time
import typing as t

from .._core.address import parse_ip
from .._core.links import NO_ANSWER, NO_SUCH_HOST
from .._machine.waiting import call_with_timeout

# By default, a resolver waits 5 seconds for each silent nameserver, and has up to three nameservers.
LOOKUP_TIMEOUT_SECONDS = 12.0
_SLOW_SECONDS = 1.0
_REUSE_SECONDS = 20.0


class Lookup(t.NamedTuple):
    """The addresses of a name, or the ``problem`` if it has none. ``seconds`` is how long the lookup took."""

    addresses: tuple[str, ...] = ()
    problem: str = ""
    seconds: float = 0.0


# The expiry time and the result of each slow lookup.
_slow_lookups: dict[t.Hashable, tuple[float, Lookup]] = {}


def look_up(host: str) -> Lookup:
    """Resolve a name with this host's C library. An IP address resolves to itself."""
    if parse_ip(host.partition("%")[0]) is not None:
        return Lookup((host,))
    return reuse_if_slow(host, lambda: _ask_c_library(host))


def reuse_if_slow(key: t.Hashable, resolve: t.Callable[[], Lookup]) -> Lookup:
    """Call ``resolve``, unless a recent call with the same key was slow.

    If each connection waited for a dead nameserver again, checking the members would outlast the cluster lock.
    """
    began = time.monotonic()
    expiry, lookup = _slow_lookups.get(key, (began, Lookup()))
    if began < expiry:
        return lookup
    lookup = resolve()._replace(seconds=time.monotonic() - began)
    if lookup.seconds >= _SLOW_SECONDS:
        _slow_lookups[key] = (time.monotonic() + _REUSE_SECONDS, lookup)
    return lookup


def _ask_c_library(host: str) -> Lookup:
    try:
        answers = call_with_timeout(
            LOOKUP_TIMEOUT_SECONDS, lambda: socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)
        )
    except socket.timeout:
        return Lookup(problem=NO_ANSWER)
    except socket.gaierror as error:
        return Lookup(problem=NO_ANSWER if error.errno == socket.EAI_AGAIN else NO_SUCH_HOST)
    except UnicodeError:
        return Lookup(problem=NO_SUCH_HOST)
    return Lookup(tuple(dict.fromkeys(str(answer[4][0]) for answer in answers)))
