# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Mask the passwords in URLs for results and logs, and restore the passwords of mirrors for the download."""

from __future__ import annotations

import re
import typing as t

from .address import url_password

_MASK = "********"
# A URL up to its path, if the "@" is followed by what is clearly a server: a name with a dot, or a port.
_UP_TO_SERVER = re.compile(r".*?://[^/?#]*@(?:[\w-]+(?:\.[\w-]+)+(?::\d+)?|[^/?#@]+:\d+)(?=/)")


def without_password(url: str) -> str:
    """Return the URL with a mask instead of its password."""
    password = url_password(url)
    return url.replace(f":{password}@", f":{_MASK}@", 1) if password else url


def has_ambiguous_password(url: str) -> bool:
    """Return whether a URL's password contains a raw ``/``, ``?`` or ``#``, at which parsers end the server's name."""
    return "://" in url and not _UP_TO_SERVER.match(url) and any(mark in url_password(url) for mark in "/?#")


def mask_password_in(text: str, url: str, mask: str) -> str:
    """Mask the password of ``url`` in a program's message, including the parts into which a parser has split it."""
    password = url_password(url)
    parts = {password, *re.split(r"""[/?#@:%"\\\s]""", password)} - {""}
    for part in sorted(parts, key=len, reverse=True):
        text = re.sub(rf"(?<![^\W_]){re.escape(part)}(?![^\W_])", mask, text)
    return text


def with_password(url: str, known_urls: t.Iterable[object]) -> str:
    """Return a masked URL with the password that one of the known URLs has for the same user and server.

    The paths may differ, because they may contain the version.

    The URL is returned unchanged if it is not masked, or if no known URL matches.
    """
    if url_password(url) != _MASK:
        return url
    known = list(map(str, known_urls))
    matching = [other for other in known if without_password(other) == url]
    matching += [other for other in known if _origin(without_password(other)) == _origin(url)]
    return url.replace(f":{_MASK}@", f":{url_password(matching[0])}@", 1) if matching else url


def _origin(masked_url: str) -> tuple[str, str]:
    """Return ``SCHEME://USER`` and ``HOST:PORT`` of a URL whose password is masked."""
    scheme_and_user, _mask, rest = masked_url.partition(f":{_MASK}@")
    return scheme_and_user, rest.partition("/")[0]
