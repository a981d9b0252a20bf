# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse and format the records of restores. ``lineage`` joins these records into the history of a cluster."""

from __future__ import annotations

import dataclasses
import functools
import math
import re
import typing as t

CLUSTER_ID = re.compile(r"[0-9a-f]{1,16}")

# The kinds of branches. A restore on empty hosts can be a drill or a recovery, so its kind is unknown unless the user
# declares it.
REPLACEMENT, COPY, UNKNOWN = "replacement", "copy", "unknown"

_BRANCH = re.compile(
    rf"(\w{{1,16}}):(\w{{1,16}}):({REPLACEMENT}|{COPY}|{UNKNOWN}):(\d{{1,12}})"
    r":(\w{0,16}):(\d{1,20}):(\d{1,20}):(\d{1,20})",
    re.ASCII,
)


@functools.total_ordering
@dataclasses.dataclass(frozen=True)
class Position:
    """A point in the log of one cluster. A number of 0 is unknown.

    The revision is compared first, because it only counts committed writes. The index also counts entries of a deposed
    leader, and a machine that was reset to an image can reach a higher term with older data. Ordering the positions of
    different clusters raises ``ValueError``, because each restore starts a new raft log.
    """

    cluster_id: str = ""
    revision: int = 0
    term: int = 0
    index: int = 0

    @property
    def numbers(self) -> tuple[int, int, int]:
        """The revision, the term and the index, in the order in which they are stored."""
        return self.revision, self.term, self.index

    def __lt__(self, other: Position) -> bool:
        if self.cluster_id != other.cluster_id:
            raise ValueError(f"positions in the clusters {self.cluster_id} and {other.cluster_id} have no order")
        return self.numbers < other.numbers


@dataclasses.dataclass(frozen=True)
class Branch:
    """A restore that created the cluster ``cluster_id`` as a replacement or a copy of the cluster ``parent_id``.

    :ivar time: when the restored data took effect, in seconds since the epoch.
    :ivar origin: where the data came from. That can be an earlier cluster than the parent.
    """

    cluster_id: str
    parent_id: str
    kind: str
    time: float
    origin: Position = Position()

    def __str__(self) -> str:
        """Return the stored form of the branch, for restore notes, snapshot descriptions and restic tags."""
        fields = (self.cluster_id, self.parent_id, self.kind, math.ceil(self.time), self.origin.cluster_id)
        return ":".join(map(str, (*fields, *self.origin.numbers)))


def parse_branches(texts: t.Iterable[str]) -> list[Branch]:
    """Parse stored branches, and skip any text that is not a branch."""
    matches = filter(None, map(_BRANCH.fullmatch, texts))
    return [
        Branch(match[1], match[2], match[3], int(match[4]), Position(match[5], *map(int, match.groups()[5:])))
        for match in matches
    ]
