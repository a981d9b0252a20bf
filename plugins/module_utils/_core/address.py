# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse, validate and format host names, IP addresses, URLs and discovery tokens. This module does no I/O."""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import ipaddress
import re
from urllib.parse import SplitResult, unquote, urlsplit

from .errors import InvalidInput

PEER_PORT = 2380  # etcd's default

LABEL = r"[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?"
# The last label must contain a letter. Otherwise the name is a mistyped IP address.
_HOST_NAME = re.compile(rf"(?=.{{1,253}}\Z)({LABEL}\.)*(?=[0-9-]*[A-Za-z_]){LABEL}\.?\Z")
# The loopback names that distributions put into /etc/hosts, and the reserved domain "localhost".
_LOOPBACK = re.compile(r"(.+\.)?localhost|localhost[46]?(\.localdomain[46]?)?|ip6-(localhost|loopback)")

_TOKEN = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]{0,127}\Z")


@functools.lru_cache(maxsize=1024)
def parse_ip(text: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    """Parse an IP address, and return ``None`` if the string is not a valid address.

    An address with a zone, such as ``fe80::1%eth0``, also returns ``None``, because it is valid only on its own
    machine.
    """
    try:
        return None if "%" in text else ipaddress.ip_address(text)
    except ValueError:
        return None


def is_host_name(text: str) -> bool:
    """Return whether the string is a valid host name. An IP address is not a host name."""
    return _HOST_NAME.match(text) is not None


def is_host(text: str) -> bool:
    """Return whether the string is a valid host name or IP address."""
    return parse_ip(text) is not None or is_host_name(text)


def certificate_name(text: str) -> str:
    """Return a host name or IP address in the form for a certificate, or an empty string if it is neither.

    A name may start with the wildcard ``*.``.
    """
    ip = parse_ip(text)
    if ip is not None:
        return str(ip)
    wildcard, name = ("*.", text[2:]) if text.startswith("*.") else ("", text)
    name = _to_ascii(name)
    return f"{wildcard}{name.rstrip('.')}" if is_host_name(name) else ""


def _to_ascii(name: str) -> str:
    """Convert an internationalized name to its ASCII form (IDNA), or return an empty string if that fails.

    Python implements IDNA 2003, which changes some names, such as names with ß. These names also count as failures.
    """
    if all(ord(letter) < 128 for letter in name):
        return name
    try:
        encoded = name.encode("idna")
        return encoded.decode() if encoded.decode("idna") == name.lower().rstrip(".") else ""
    except UnicodeError:
        return ""


def bracketed(host: str) -> str:
    """Put an IPv6 address in brackets, so that a port can follow. Return any other host unchanged.

    Any string with a colon counts as an IPv6 address, so ``host`` must have neither brackets nor a port.
    """
    return f"[{host}]" if ":" in host else host


def is_loopback(host: str) -> bool:
    """Return whether ``host`` is a loopback address, or a name such as ``localhost``. Nothing is resolved."""
    ip = parse_ip(host)
    if ip is None:
        return _LOOPBACK.fullmatch(host.lower().rstrip(".")) is not None
    return (getattr(ip, "ipv4_mapped", None) or ip).is_loopback


def unreachable_reason(host: str, *, alone: bool = False) -> str:
    """Return a sentence that says why other members cannot reach this name or address, or an empty string.

    Only the string is examined: nothing is resolved or contacted.

    :param alone: all members are on the same machine, so a loopback address is acceptable.
    """
    ip = parse_ip(host)
    if ip is None and not is_host_name(host):
        in_ascii = certificate_name(host)
        remedy = f"In DNS this name is {in_ascii}." if in_ascii and "*" not in host else ""
        return f"{host!r} is neither an IP address nor a host name. {remedy}".rstrip()
    if ip is not None and (ip.is_unspecified or ip.is_multicast or (ip.version == 6 and ip.is_link_local)):
        return f"{host} is not an address that others can reach."
    if is_loopback(host) and not alone:
        return f"{host} is only reachable from the machine itself."
    return ""


def addresses_overlap(host: str, another: str) -> bool:
    """Return whether two listen addresses overlap, so that two servers cannot use the same port on them.

    Host names are not resolved, but names such as ``localhost`` count as ``127.0.0.1``.
    """
    first, second = (
        parse_ip("127.0.0.1" if parse_ip(address) is None and is_loopback(address) else address)
        for address in (host, another)
    )
    if first is None or second is None:
        return host == another
    # A server that listens on :: also accepts IPv4 connections.
    pairs = ((first, second), (second, first))
    return first == second or any(
        address.is_unspecified and address.version in (6, other.version) for address, other in pairs
    )


@dataclasses.dataclass(frozen=True)
class Url:
    """The parts of a URL.

    ``netloc`` is ``HOST:PORT`` as written, including any credentials. ``host`` is in lower case and without brackets,
    and is empty if the URL has no host. ``path`` is percent-decoded.
    """

    scheme: str
    netloc: str
    host: str
    path: str
    query: str
    fragment: str

    @property
    def port(self) -> int | None:
        """Return the port, or ``None`` if the URL has no port.

        The port is validated only here, because the name of a Unix socket may have any text after its colon.

        :raises ValueError: the port is not a number from 0 to 65535.
        """
        return SplitResult(self.scheme, self.netloc, "", "", "").port


def parse_url(url: str) -> Url:
    """Split a URL of any scheme into its parts.

    :raises ValueError: the host is malformed, such as an IPv6 address without its closing bracket.
    """
    parts = urlsplit(url)
    return Url(parts.scheme, parts.netloc, parts.hostname or "", unquote(parts.path), parts.query, parts.fragment)


def url_host(url: str) -> str:
    """Return the host of a URL, or an empty string if the URL is invalid. The scheme may be missing.

    For a scheme other than http and https, such as a Unix socket, return the whole URL without credentials.
    """
    url = url.strip()
    try:
        parts = parse_url(url if "://" in url else f"http://{url}")
        return parts.host if parts.scheme in ("http", "https") else without_credentials(url)
    except ValueError:
        return ""


def split_http_url(url: str) -> SplitResult | None:
    """Split an http or https URL. Return ``None`` if it has another scheme, no host, or an invalid port or syntax."""
    with contextlib.suppress(ValueError):
        parts = urlsplit(url)
        if parts.scheme in ("http", "https") and parts.hostname and parts.port != 0:
            return parts
    return None


def check_token(token: str) -> str:
    """Validate a discovery token, and return it unchanged."""
    if not _TOKEN.match(token):
        raise InvalidInput(
            f"{token!r} is not a valid discovery token.",
            remedy="Use up to 128 letters, digits, dots, - and _, beginning with a letter or digit.",
        )
    return token


def check_url(url: str) -> str:
    """Validate the URL of a discovery token, and return it without trailing slashes."""
    url = url.rstrip("/")
    parts = split_http_url(url)
    if parts is None or not parts.path.strip("/") or parts.query or parts.fragment or "@" in parts.netloc or " " in url:
        raise InvalidInput(
            f"{without_credentials(url)!r} is not a valid URL of a discovery service or token.",
            remedy="Use http://HOST:PORT for a discovery service, or http://HOST:PORT/PATH/TOKEN for a token.",
        )
    return url


def without_credentials(url: str) -> str:
    """Return a URL without its user name and password, even if the URL is invalid."""
    head, _user, rest = _split_credentials(url)
    return head + rest


def url_password(url: str) -> str:
    """Return the password in a URL without decoding it, or an empty string if the URL has no password."""
    return _split_credentials(url)[1].partition(":")[2]


def _split_credentials(url: str) -> tuple[str, str, str]:
    """Split a URL into ``SCHEME://``, ``USER:PASSWORD`` and the rest. A missing part is an empty string.

    A password that is not percent-encoded may contain ``/``, ``?`` or ``#``, so the password extends to the last ``@``.
    If no colon precedes that ``@``, as in ``https://host/a@b``, these characters end the host instead.
    """
    scheme, separator, rest = url.partition("://") if "://" in url else ("", "", url)
    user, at, host_and_port = rest.rpartition("@")
    if at and (":" in user or not any(mark in user for mark in "/?#")):
        return scheme + separator, user, host_and_port
    return scheme + separator, "", rest
