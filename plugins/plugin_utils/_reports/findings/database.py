# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Diagnose a database that approaches its quota, with the remedy that fits the cause. This module does no I/O."""

from __future__ import annotations

import typing as t

from ....module_utils._core.duration import DAY_SECONDS
from ....module_utils._core.errors import Problem
from ....module_utils._core.model import NOSPACE, ObservedHost, Space, format_size
from ..._planner.finding_kinds import finding
from ..._planner.plan import classify_host
from .findings import has_auto_compaction

# A defragmentation that left more than this share of the quota in use would soon be needed again.
_MAX_PERCENT_AFTER_DEFRAGMENTATION = 70


class _Cause(t.NamedTuple):
    description: str
    remedy: str


def diagnose_database(cluster: str, hosts: t.Sequence[tuple[str, ObservedHost]]) -> t.Iterator[Problem]:
    """Yield a finding for the fullest database, unless the alarm NOSPACE has been raised, which has its own remedy."""
    if any(alarm.kind == NOSPACE for _name, host in hosts if host.local is not None for alarm in host.local.alarms):
        return
    nearly_full = [(host.space, name, host) for name, host in hosts if host.space and host.space.is_nearly_full]
    if not nearly_full:
        return
    space, name, host = max(nearly_full, key=lambda candidate: candidate[0].percent)
    cause = _find_cause(host, space)
    evidence = f"{name} uses {space.percent} % of its quota ({space}), {cause.description}"
    yield finding("database-nearly-full", cluster, evidence, advice=cause.remedy)


def _find_cause(host: ObservedHost, space: Space) -> _Cause:
    status = host.local.status if host.local is not None else None
    used_bytes = status.db_size_in_use if status is not None else space.size
    if Space(used_bytes, space.quota).percent < _MAX_PERCENT_AFTER_DEFRAGMENTATION:
        return _Cause(f"of which {format_size(space.size - used_bytes)} are unused", "Run quorum.etcd.defragment.")
    where = "in etcd_settings, and run quorum.etcd.site"
    if classify_host(host) == "unmanaged":
        where = "in the configuration of all servers, and restart one server at a time"
    history = host.internal.history
    # etcd does not report the size of the history, so the numbers of revisions and keys stand in for it.
    if history is not None and history.revision - history.compacted_revision <= 2 * history.keys:
        return _Cause(
            f"with {history.keys:,} current keys and few old revisions",
            f"Raise quota-backend-bytes {where}. Or delete keys, of which quorum.etcd.usage shows the largest, and "
            "run quorum.etcd.defragment after the next compaction.",
        )
    if _is_never_compacted(host):
        return _Cause(
            "and nothing compacts its history",
            f"Set auto-compaction-retention, for example to 1h, {where}. Once that time has passed, run "
            "quorum.etcd.defragment. If the database may be full before then, also raise quota-backend-bytes.",
        )
    return _Cause(
        "with current keys or recent revisions",
        f"Raise quota-backend-bytes {where}. Or, if quorum.etcd.usage shows that a compaction would free enough space, "
        "shorten auto-compaction-retention, and run quorum.etcd.defragment after the next compaction.",
    )


def _is_never_compacted(host: ObservedHost) -> bool:
    """Return whether it is known that neither etcd nor a client, such as Kubernetes, compacts regularly."""
    history = host.internal.history
    if history is None or host.process is None or has_auto_compaction(host):
        return False
    if not history.compacted_revision:
        return True
    last_possible = None if history.compacted_at is None else max(history.compacted_at, host.process.started)
    return last_possible is not None and host.clock - last_possible > DAY_SECONDS
