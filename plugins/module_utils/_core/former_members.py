# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Identify the members in a fence record by their addresses. This module does no I/O.

A name does not identify such a member, because the user may give the name to a replacement at another address. Nor does
a URL, because its scheme changes when the cluster gets TLS.
"""

from __future__ import annotations

import typing as t

from .address import parse_url


def address_of(url: str) -> str:
    """Return the ``HOST:PORT`` of a peer URL in lower case."""
    return parse_url(url).netloc.lower()


def combine_members(members: t.Iterable[tuple[str, str]]) -> dict[str, str]:
    """Return one URL for each address in pairs of name and peer URL, sorted by name.

    Later pairs take precedence. An address whose name has passed to another address is kept, with itself as its name.
    """
    by_address: dict[str, tuple[str, str]] = {}
    for name, url in reversed(list(members)):
        by_address.setdefault(address_of(url), (name, url))
    combined: dict[str, str] = {}
    for address, (name, url) in by_address.items():
        combined[address if name in combined else name] = url
    return dict(sorted(combined.items()))
