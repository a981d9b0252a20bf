# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe which members had the same data when a backup compared them. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t


@dataclasses.dataclass(frozen=True)
class Comparison:
    """The result of comparing the members' hashes of one revision.

    :ivar time: when the snapshot was taken, in seconds since the epoch.
    :ivar groups: the IDs of the compared members. The members of a group had the same data.
    :ivar voters: the number of the cluster's voters at that time, whether or not they were compared.
    """

    time: float
    revision: int
    groups: t.Tuple[t.Tuple[str, ...], ...]  # noqa: UP006 - decode evaluates the type, also with Python 3.8
    voters: int

    @property
    def majority(self) -> tuple[str, ...]:
        """The group that has more than half of all voters, or an empty tuple."""
        return next((group for group in self.groups if 2 * len(group) > self.voters), ())

    def remaining_groups(self, member_ids: t.Container[str]) -> list[tuple[str, ...]]:
        """Return the groups without the members that have left the cluster. A replacement has a new ID."""
        groups = (tuple(member for member in group if member in member_ids) for group in self.groups)
        return [group for group in groups if group]

    def is_refuted_by(self, later: Comparison, member_ids: t.Container[str]) -> bool:
        """Return whether the difference no longer exists among the cluster's present members."""
        remaining = self.remaining_groups(member_ids)
        compared = {member for group in remaining for member in group}
        return len(remaining) < 2 or any(compared.issubset(group) for group in later.groups)


def group_equal_hashes(hashes: t.Mapping[str, int]) -> tuple[tuple[str, ...], ...]:
    """Return the keys of ``hashes``, grouped by their values."""
    values = dict.fromkeys(hashes.values())
    return tuple(tuple(member for member in hashes if hashes[member] == value) for value in values)
