# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which of several clusters with one name is probably meant, when a backup is to be restored. Pure.

On the worst day, a new and empty cluster may already stand in the place of the lost one, and have backups of its own.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ..._core.duration import duration_text
from ..._core.identity import Identity, own_among
from ..snapshot.order import Age, RaftState, sort_newest_first

_NEW = 43200.0  # seconds for which a cluster is new at least


@dataclasses.dataclass(frozen=True)
class Candidate:
    """A cluster with backups in some place.

    ``first`` and ``last`` are when the first and the newest backup were taken, in seconds since the epoch.
    ``revision`` is the revision of the newest backup, 0 if it is not known.
    """

    cluster: str
    identity: Identity
    first: float
    last: float
    revision: int = 0

    def described(self, now: float) -> str:
        """For people: ``etcd (2ae5f1c40c3ad4e5, etcd1, etcd2), 2 h old, revision 53,201``."""
        revision = f", revision {self.revision:,}" if self.revision else ""
        return f"{self.cluster} ({self.identity.label}), {duration_text(max(now - self.last, 0))} old{revision}"


def clusters_text(found: t.Iterable[Candidate], now: float) -> str:
    """Clusters for people, with the age of their last backups."""
    return "; ".join(each.described(now) for each in found)


def candidates(backups: t.Sequence[Candidate]) -> list[Candidate]:
    """One for each cluster, from what single backups show. That with the newest backup is the first."""
    joined = []
    for owner in own_among(Identity(), [backup.identity for backup in backups]):
        own = [backup for backup in backups if is_of(backup.identity, owner)]
        newest = sort_newest_first(own, lambda each: Age(each.identity.ids, RaftState(each.revision), each.last))[0]
        joined.append(dataclasses.replace(newest, identity=owner, first=min(backup.first for backup in own)))
    return sorted(joined, key=lambda candidate: candidate.last, reverse=True)


def owner_among(cluster: Identity, backups: t.Sequence[Identity]) -> Identity | None:
    """Return the cluster whose backups belong to ``cluster``, or ``None`` if several clusters or no cluster fit.

    If ``cluster`` has lost all its data and only one cluster has backups, new names and addresses do not matter.
    """
    owners = own_among(cluster, backups) or own_among(Identity(), backups)
    return owners[0] if len(owners) == 1 else None


def is_of(backup: Identity, owner: Identity) -> bool:
    """Whether a backup is one of a cluster, of which all backups together are known."""
    return backup == owner or bool(owner.is_same(backup))


def replaced(new: Candidate, others: t.Iterable[Candidate]) -> list[Candidate]:
    """Those in whose place a cluster was probably made, such as on new machines after the others were lost.

    Their backups end before its own begin, and it is new: its backups cover less than half of the time that theirs do.
    """
    age = new.last - new.first
    return [other for other in others if other.last < new.first and age < max((other.last - other.first) / 2, _NEW)]
