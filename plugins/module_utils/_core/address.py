# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Addresses as text, and the tokens that registries have below theirs. Pure."""

from __future__ import annotations

import contextlib
import functools
import ipaddress
import re
from urllib.parse import SplitResult, urlsplit

from .errors import InvalidInput

LABEL = r"[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?"
# The last label has a letter: anything else is an IP address mistyped.
_HOST_NAME = re.compile(rf"(?=.{{1,253}}\Z)({LABEL}\.)*(?=[0-9-]*[A-Za-z_]){LABEL}\.?\Z")
# What distributions have in /etc/hosts, and the domain that is kept for it.
_LOOPBACK = re.compile(r"(.+\.)?localhost|localhost[46]?(\.localdomain[46]?)?|ip6-(localhost|loopback)")

_TOKEN = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]{0,127}\Z")


@functools.lru_cache(maxsize=1024)
def ip_of(text: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    """Parse an IP address; ``None`` if it is none or has a zone, which is only valid on its own machine."""
    try:
        return None if "%" in text else ipaddress.ip_address(text)
    except ValueError:
        return None


def is_host_name(text: str) -> bool:
    """Whether this is a valid host name."""
    return _HOST_NAME.match(text) is not None


def is_host(text: str) -> bool:
    """Whether this is a host name or an IP address."""
    return ip_of(text) is not None or is_host_name(text)


def certificate_name(text: str) -> str:
    """A host name or IP address as certificates have it; empty if it is neither.

    International names are in ASCII (IDNA). Of a domain, ``*`` stands for all names in it.
    """
    ip = ip_of(text)
    if ip is not None:
        return str(ip)
    wildcard, name = ("*.", text[2:]) if text.startswith("*.") else ("", text)
    name = _in_ascii(name)
    return f"{wildcard}{name.rstrip('.')}" if is_host_name(name) else ""


def _in_ascii(name: str) -> str:
    """The form of a name that DNS has; empty if Python's rules, of 2003, would change the name, as they do with ß."""
    if all(ord(letter) < 128 for letter in name):
        return name
    try:
        encoded = name.encode("idna")
        return encoded.decode() if encoded.decode("idna") == name.lower().rstrip(".") else ""
    except UnicodeError:
        return ""


def bracketed(host: str) -> str:
    """A host as it is written before a port."""
    return f"[{host}]" if ":" in host else host


def is_loopback(host: str) -> bool:
    """Whether a name or address always refers to the local machine."""
    ip = ip_of(host)
    if ip is None:
        return _LOOPBACK.fullmatch(host.lower().rstrip(".")) is not None
    return (getattr(ip, "ipv4_mapped", None) or ip).is_loopback


def unreachable(host: str, *, alone: bool = False) -> str:
    """Why other members cannot reach a machine at this name or address; empty if they may.

    ``alone``: all other members are on the same machine.
    """
    ip = ip_of(host)
    if ip is None and not is_host_name(host):
        in_ascii = certificate_name(host)
        remedy = f"In DNS this name is {in_ascii}." if in_ascii and "*" not in host else ""
        return f"{host!r} is neither an IP address nor a host name. {remedy}".rstrip()
    if ip is not None and (ip.is_unspecified or ip.is_multicast or (ip.version == 6 and ip.is_link_local)):
        return f"{host} is not an address that others can reach."
    if is_loopback(host) and not alone:
        return f"{host} is only reachable from the machine itself."
    return ""


def meet(host: str, another: str) -> bool:
    """Whether two servers cannot listen on the same port at these addresses."""
    first, second = (
        ip_of("127.0.0.1" if ip_of(address) is None and is_loopback(address) else address)
        for address in (host, another)
    )
    if first is None or second is None:
        return host == another
    # A server that listens on :: also gets IPv4 connections.
    pairs = ((first, second), (second, first))
    return first == second or any(
        address.is_unspecified and address.version in (6, other.version) for address, other in pairs
    )


def host_of(url: str) -> str:
    """The host of a URL, whose scheme may be missing. The whole URL for a unix socket, empty if it is invalid."""
    url = url.strip()
    try:
        parts = urlsplit(url if "://" in url else f"http://{url}")
        return (parts.hostname or "") if parts.scheme in ("http", "https") else shown(url)
    except ValueError:
        return ""


def http_parts(url: str) -> SplitResult | None:
    """The parts of an http or https URL with a host; ``None`` if it is another one, or not valid."""
    with contextlib.suppress(ValueError):
        parts = urlsplit(url)
        if parts.scheme in ("http", "https") and parts.hostname and parts.port != 0:
            return parts
    return None


def check_token(token: str) -> str:
    """Return a valid discovery token.

    :raises InvalidInput: it is not valid as part of a key or path, as etcd uses it.
    """
    if not _TOKEN.match(token):
        raise InvalidInput(
            f"{token!r} is not a valid discovery token.",
            remedy="Use up to 128 letters, digits, dots, - and _, beginning with a letter or digit.",
        )
    return token


def check_url(url: str) -> str:
    """Return the URL of a discovery token, without trailing slashes.

    :raises InvalidInput: it is not valid.
    """
    url = url.rstrip("/")
    parts = http_parts(url)
    if parts is None or not parts.path.strip("/") or parts.query or parts.fragment or "@" in parts.netloc or " " in url:
        raise InvalidInput(
            f"{shown(url)!r} is not a valid URL of a registry or token.",
            remedy="Use http://HOST:PORT for a registry, http://HOST:PORT/PATH/TOKEN for a token.",
        )
    return url


def shown(url: str) -> str:
    """Remove user name and password from a URL, even from an invalid one."""
    head, _user, rest = _parted(url)
    return head + rest


def password_of(url: str) -> str:
    """The password in a URL, not decoded; empty if there is none."""
    return _parted(url)[1].partition(":")[2]


def _parted(url: str) -> tuple[str, str, str]:
    """Split a URL into what is before, what is in and what is after ``USER:PASSWORD@``.

    An unquoted password may contain ``/``, ``?`` or ``#``, so it may extend to the last ``@``.
    """
    scheme, separator, rest = url.partition("://") if "://" in url else ("", "", url)
    user, at, host_and_port = rest.rpartition("@")
    if at and (":" in user or not any(mark in user for mark in "/?#")):
        return scheme + separator, user, host_and_port
    return scheme + separator, "", rest
