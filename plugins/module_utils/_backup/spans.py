# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compute the time spans that backups cover, without reading any backup."""

from __future__ import annotations

import typing as t

from .._core.lineage import Trace
from .._core.model import ObservedBackup


def merge_spans(spans: t.Iterable[tuple[float, float]]) -> tuple[tuple[float, float], ...]:
    """Merge overlapping time spans, and return the spans in order."""
    merged: list[tuple[float, float]] = []
    for since, until in sorted(spans):
        if merged and since <= merged[-1][1]:
            merged[-1] = (merged[-1][0], max(until, merged[-1][1]))
        else:
            merged.append((since, until))
    return tuple(merged)


def own_spans(backup: ObservedBackup, periods: t.Mapping[str, float]) -> list[tuple[float, float]]:
    """Return the restorable time spans of one cluster ID's backups, up to the end of that cluster's period."""
    end = periods[backup_trace(backup).cluster_id]
    return [(since, min(until, end)) for since, until in backup.moments if since < end]


def backup_trace(backup: ObservedBackup, name: str = "") -> Trace:
    """Return what the summary of one cluster ID's backups shows about that cluster."""
    times = [*(moment for span in backup.moments for moment in span), *([backup.time] if backup.time else [])]
    first, last = min(times, default=0.0), max(times, default=0.0)
    return Trace(backup.identity, backup.branches, first, last, backup.revision, name)
