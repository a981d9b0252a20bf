# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which of several clusters with the same name a restore probably means. This module does no I/O.

After a disaster, a new and empty cluster may already have replaced the lost cluster, and may have backups of its own.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ..._core.duration import duration_text
from ..._core.identity import Identity, matching_identities
from ..snapshot.order import Age, RaftState, sort_newest_first

_NEW_CLUSTER_SECONDS = 43200.0  # a cluster counts as new for at least this long


@dataclasses.dataclass(frozen=True)
class Candidate:
    """A cluster that has backups in a directory or repository.

    ``first`` and ``last`` are the times of the first and the newest backup, in seconds since the epoch. ``revision`` is
    the revision of the newest backup, or 0 if it is not known.
    """

    cluster: str
    identity: Identity
    first: float
    last: float
    revision: int = 0

    def described(self, now: float) -> str:
        """Describe the cluster for users: ``etcd (2ae5f1c40c3ad4e5, etcd1, etcd2), 2 h old, revision 53,201``.

        The newest backup's age is measured at ``now``, which is in seconds since the epoch. A revision of 0 is omitted.
        """
        revision = f", revision {self.revision:,}" if self.revision else ""
        return f"{self.cluster} ({self.identity.label}), {duration_text(max(now - self.last, 0))} old{revision}"


def clusters_text(found: t.Iterable[Candidate], now: float) -> str:
    """Join the results of ``Candidate.described`` for these clusters with semicolons."""
    return "; ".join(each.described(now) for each in found)


def candidates(backups: t.Sequence[Candidate]) -> list[Candidate]:
    """Merge candidates that each describe one backup into one candidate for each cluster, the latest backup first.

    The backups are grouped by identity. A merged candidate has the group's identity and its earliest ``first`` time.
    Its other fields, including ``last``, are from the backup with the newest state, which is chosen by cluster ID and
    revision before time.
    """
    joined = []
    for owner in matching_identities(Identity(), [backup.identity for backup in backups]):
        own = [backup for backup in backups if belongs_to(backup.identity, owner)]
        newest = sort_newest_first(own, lambda each: Age(each.identity.ids, RaftState(each.revision), each.last))[0]
        joined.append(dataclasses.replace(newest, identity=owner, first=min(backup.first for backup in own)))
    return sorted(joined, key=lambda candidate: candidate.last, reverse=True)


def owner_among(cluster: Identity, backups: t.Sequence[Identity]) -> Identity | None:
    """Return the identity under which ``cluster`` appears in ``backups``, or ``None`` if none or several fit.

    If no backup matches ``cluster`` but only one cluster has backups, that cluster is returned. After all data was
    lost, names and addresses may have changed.
    """
    owners = matching_identities(cluster, backups) or matching_identities(Identity(), backups)
    return owners[0] if len(owners) == 1 else None


def belongs_to(backup: Identity, owner: Identity) -> bool:
    """Return whether a backup belongs to ``owner``, which is the merged identity of all backups of a cluster.

    The identities must be equal, or ``Identity.is_same`` must be true. An unknown result counts as false.
    """
    return backup == owner or bool(owner.is_same(backup))


def find_replaced_clusters(new: Candidate, others: t.Iterable[Candidate]) -> list[Candidate]:
    """Return the clusters in ``others`` that ``new`` has probably replaced, for example after their machines were lost.

    A cluster counts as replaced if its backups end before the backups of ``new`` begin, and ``new`` is young: its
    backups cover less than 12 hours, or less than half of the time that the other cluster's backups cover.
    """
    age = new.last - new.first
    return [
        other
        for other in others
        if other.last < new.first and age < max((other.last - other.first) / 2, _NEW_CLUSTER_SECONDS)
    ]
