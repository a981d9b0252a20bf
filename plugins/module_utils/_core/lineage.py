# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Determine from two cluster IDs whether one cluster was restored from the other. This module does no I/O.

etcd derives the ID of a restored cluster from the peer URLs and a token. A restore tries tokens until the new ID is
slightly greater than the old ID. Clusters with the same origin therefore have IDs that are close together, and the
greater ID belongs to the later restore. The ID of an unrelated cluster is random.
"""

from __future__ import annotations

import functools
import hashlib
import itertools
import re
import typing as t

CLUSTER_ID = re.compile(r"[0-9a-f]{1,16}")
_ID_COUNT = 1 << 64

STEP = 1 << 46
"""The width of the range in which a restore places the new ID. A restore tries 262,144 tokens on average."""

_RELATED_STEPS = 32  # a restore advances the ID by two steps at most
_COARSE_STEP_DIVISOR = 256


def distance(cluster_id: str, other_id: str) -> int:
    """Return how far ``other_id`` is ahead of ``cluster_id``, or a negative number if it is behind.

    The hexadecimal IDs wrap around, like serial numbers (RFC 1982).
    """
    half = _ID_COUNT // 2
    return (int(other_id, 16) - int(cluster_id, 16) + half) % _ID_COUNT - half


def is_related(cluster_id: str, other_id: str) -> bool:
    """Return whether two cluster IDs are at most ``_RELATED_STEPS * STEP`` apart, which shows a common origin.

    :raises ValueError: an ID is empty or not hexadecimal.
    """
    return abs(distance(cluster_id, other_id)) <= _RELATED_STEPS * STEP


def is_successor(cluster_id: str, other_id: str) -> bool:
    """Return whether ``other_id`` is 1 to ``_RELATED_STEPS * STEP`` ahead of ``cluster_id``, as after a restore.

    :raises ValueError: an ID is empty or not hexadecimal.
    """
    return is_related(cluster_id, other_id) and distance(cluster_id, other_id) > 0


def choose_token(
    prefix: str, peer_urls: t.Iterable[t.Iterable[str]], after_id: str, *, is_fenced: bool, is_first_failover: bool
) -> str:
    """Search for a token ``PREFIX-NUMBER`` that gives a restored cluster an ID shortly after ``after_id``.

    The new ID is in the first range of ``STEP`` IDs after ``after_id`` with ``is_first_failover``, and otherwise in the
    second range. An empty ``after_id`` counts as 0, and IDs wrap around at 2**64.

    :param peer_urls: the peer URLs of each member.
    :param is_fenced: whether the members check the ID of other clusters. If not, each range grows to 1/256 of all
        greater IDs (at least ``STEP``), in which a token is quicker to find.
    :param is_first_failover: whether standby members take over. Their ID is lower than the ID from any other kind of
        restore. If the lost data center is restored while it cannot see them, that later restore therefore wins.
    """
    after = int(after_id or "0", 16)
    step = STEP if is_fenced else max(STEP, (_ID_COUNT - after) // _COARSE_STEP_DIVISOR)
    lowest = after + 1 + (0 if is_first_failover else step)
    return _search_token(prefix, tuple("".join(sorted(urls)).encode() for urls in peer_urls), lowest, step)


@functools.lru_cache(maxsize=None)  # a run makes the same plan twice if it also creates a CA
def _search_token(prefix: str, members: tuple[bytes, ...], lowest: int, width: int) -> str:
    """Return the first token ``PREFIX-NUMBER`` that yields one of the ``width`` cluster IDs starting at ``lowest``.

    ``members`` has the sorted and concatenated peer URLs of each member. IDs are computed as in ``quorum.cluster_id``,
    but without the conversion to strings, which takes half of the time.
    """
    sha1 = hashlib.sha1
    for number in itertools.count():
        token = f"{prefix}-{number}".encode()
        member_ids = sorted([sha1(urls + token).digest()[:8] for urls in members])
        cluster_id = int.from_bytes(sha1(b"".join(member_ids)).digest()[:8], "big")
        if (cluster_id - lowest) % _ID_COUNT < width:
            break
    return token.decode()
