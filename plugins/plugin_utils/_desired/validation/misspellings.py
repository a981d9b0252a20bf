# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find variables whose names are almost the names of the collection's variables."""

from __future__ import annotations

import typing as t

# Applications often use this name for the address of their etcd server.
_COMMON_NAMES = frozenset({"etcd_host"})


def find_misspellings(names: t.Iterable[str], known: t.AbstractSet[str]) -> dict[str, list[str]]:
    """Map each unknown name that is one typing error away from ``known`` names to these names.

    Two errors would already match the variables of other roles, such as ``etcd_peer_cert`` for ``etcd_peer_port``.
    """
    unknown = sorted(name for name in names if name not in known and name not in _COMMON_NAMES)
    matches = {name: sorted(right for right in known if _is_one_error_apart(name, right)) for name in unknown}
    return {name: right for name, right in matches.items() if right}


def _is_one_error_apart(name: str, other: str) -> bool:
    """Return whether a character is missing, added, replaced, or swapped with its neighbor."""
    if abs(len(name) - len(other)) > 1:
        return False
    shorter = min(len(name), len(other))
    start = next((index for index in range(shorter) if name[index] != other[index]), shorter)
    rest, other_rest = name[start:], other[start:]
    is_swap = rest[:2] == other_rest[1::-1] and rest[2:] == other_rest[2:]
    return is_swap or rest[1:] in (other_rest, other_rest[1:]) or rest == other_rest[1:]
