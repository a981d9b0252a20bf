# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Measure which keys use the space of a running cluster, and build the result of the module ``usage_info``."""

from __future__ import annotations

import dataclasses
import typing as t

from ..._client.access import require_access
from ..._client.client import Client
from ..._client.cluster import check_endpoints
from ..._client.key_range import KeyRange
from ..._core.errors import Unavailable
from ..._core.text import key_text
from .restore import reader_at_one_revision, walk
from .usage import Summary, Usage, format_usage, usage_from_api

_SNAPSHOT_ONLY_FIELDS = ("revisions", "history")
Result = t.Dict[str, t.Any]


def usage_of_cluster(clients: t.Sequence[Client]) -> Result:
    """Return the module's result for a running cluster, by reading all current keys from one member."""
    client = _choose_client(clients)
    status = client.status()
    # A gRPC proxy answers serializable reads from its cache.
    read = reader_at_one_revision([client], serializable=not client.is_proxy())
    summary = Summary(usage_from_api(walk(read, KeyRange.of_prefix(b""))))
    free = status.db_size - status.db_size_in_use
    return build_usage_result(summary, client.count_leases(), status.db_size, free, without=_SNAPSHOT_ONLY_FIELDS)


def _choose_client(clients: t.Sequence[Client]) -> Client:
    """Return the client of a healthy follower, or of the leader if no follower is healthy."""
    healthy = []
    answers = check_endpoints(clients)
    for client, observed in zip(clients, answers):
        status = observed.status
        if observed.healthy and status is not None and not status.is_learner:
            healthy.append((status.member_id == status.leader_id, client))
    if not healthy:
        require_access(clients)
        problems = [answer.problem for answer in answers if answer.problem]
        raise Unavailable(
            " ".join(["No server is healthy.", *problems]), remedy="Check the cluster, or read a snapshot."
        )
    return min(healthy, key=lambda pair: pair[0])[1]


def build_usage_result(summary: Summary, leases: int, size: int, free: int, *, without: t.Collection[str]) -> Result:
    """Build the module's result from a summary of the keys, omitting the usage fields named in ``without``.

    :param size: the size of the database in bytes.
    :param free: how many of these bytes are unused.
    """

    def shown(usage: Usage) -> Result:
        """Return the usage as a dict, without the fields named in ``without``."""
        return {name: value for name, value in dataclasses.asdict(usage).items() if name not in without}

    result = {
        "total": shown(summary.total),
        "prefixes": [{"prefix": key_text(prefix), **shown(usage)} for prefix, usage in summary.prefixes()],
        "largest": [{"key": key_text(key), "size": number} for key, number in summary.largest.highest()],
        "most_written": [{"key": key_text(key), "writes": number} for key, number in summary.most_written.highest()],
        "leases": leases,
        "database": {"size": size, "free": free},
    }
    return {**result, "msg": format_usage(result)}
