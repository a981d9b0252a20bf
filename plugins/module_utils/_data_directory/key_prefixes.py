# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Explain why a key prefix matches nothing in a database."""

from __future__ import annotations

from .._core.text import key_text
from .bolt import Database
from .revisions import revisions


def has_written_key(database: Database, prefix: bytes) -> bool:
    """Return whether the database records any write under a prefix."""
    return any(revisions(database, (prefix,)))


def describe_unmatched_prefix(database: Database, prefix: bytes, place: str) -> str:
    """Return a sentence that says that no key has the prefix, and which similar prefix has keys.

    :param place: words that name the database, such as ``in the snapshot``.
    """
    similar = next((each for each in _list_similar_prefixes(prefix) if has_written_key(database, each)), None)
    advice = f", but some keys begin with {key_text(similar)}" if similar else ""
    advice += " (a prefix has no wildcards)" if b"*" in prefix else ""
    return f"no key {place} begins with {key_text(prefix)}{advice}"


def _list_similar_prefixes(prefix: bytes) -> list[bytes]:
    """Return what a prefix may have meant: the same without wildcards, and with or without a leading slash."""
    literal = prefix.partition(b"*")[0]
    candidates = (literal, literal[1:] if literal.startswith(b"/") else b"/" + literal)
    return [candidate for candidate in candidates if candidate != prefix and candidate.strip(b"/")]
