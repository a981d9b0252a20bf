# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collect the changes that a cluster with a quorum needs, before they are put in order."""

from __future__ import annotations

import dataclasses

from ....module_utils._core.model import Desired, Member
from ..plan import Step


@dataclasses.dataclass(frozen=True)
class PendingChanges:
    """The changes for one host or, added up with ``+``, for the cluster.

    :ivar starts: steps that stop no healthy server, and therefore come first.
    :ivar unstarted: members that are listed but have never started.
    :ivar unhealthy: members that run as desired but are unhealthy.
    :ivar restarts: members that run with other settings or another release than desired.
    :ivar url_updates: steps that only change the peer URLs in the member list.
    :ivar joins: steps that add or replace a member.
    :ivar early_removals: removals of learners and of members that are down, which no other turn relies on.
    :ivar hostless_removals: removals of members whose hosts are not available, and that may still serve.
    :ivar late_removals: removals that come last.
    """

    starts: tuple[Step, ...] = ()
    unstarted: tuple[tuple[Desired, Member], ...] = ()
    unhealthy: tuple[Desired, ...] = ()
    restarts: tuple[tuple[Desired, Member], ...] = ()
    url_updates: tuple[Step, ...] = ()
    joins: tuple[Step, ...] = ()
    early_removals: tuple[Step, ...] = ()
    hostless_removals: tuple[Step, ...] = ()
    late_removals: tuple[Step, ...] = ()

    def __add__(self, other: PendingChanges) -> PendingChanges:
        """Return the changes of both operands, concatenated field by field."""
        names = [field.name for field in dataclasses.fields(self)]
        return PendingChanges(**{name: getattr(self, name) + getattr(other, name) for name in names})
