# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe clusters that have backups, so that a user can choose among them. This module does no I/O."""

from __future__ import annotations

import typing as t

from ..._core.branches import COPY, REPLACEMENT, parse_branches
from ..._core.duration import duration_text
from ..._core.lineage import Trace


def describe_cluster(cluster: Trace, now: float) -> str:
    """Describe a cluster: ``etcd (2ae5f1c40c3ad4e5, etcd1, etcd2), 2 h old, revision 53,201``."""
    parts = [f"{cluster.name} ({cluster.identity.label})", f"{duration_text(max(now - cluster.last, 0))} old"]
    parts += [f"revision {cluster.revision:,}"] if cluster.revision else []
    branch = next((branch for branch in parse_branches(cluster.branches) if branch.kind != REPLACEMENT), None)
    if branch is not None:
        revision = f" at revision {branch.origin.revision:,}" if branch.origin.revision else ""
        verb = "copied" if branch.kind == COPY else "restored"
        parts.append(f"{verb} from {branch.parent_id}{revision} {duration_text(max(now - branch.time, 0))} ago")
    return ", ".join(parts)


def clusters_text(found: t.Iterable[Trace], now: float) -> str:
    """Join the descriptions of these clusters with semicolons."""
    return "; ".join(describe_cluster(cluster, now) for cluster in found)
