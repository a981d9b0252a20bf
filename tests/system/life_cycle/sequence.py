# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Defines the steps of a life cycle, the orders in which they are possible, and the notation of a sequence."""

from __future__ import annotations

import dataclasses
import enum
import typing as t

from .layout import Bootstrap, Layout, Tls

MAX_UPGRADES = 2
"""How often the releases of the test mirror allow a cluster to be upgraded."""


class Topology(enum.Enum):
    ONE_MEMBER = "one-member"
    THREE_MEMBERS = "three-members"
    TWO_DATACENTERS = "two-datacenters"


class Step(enum.StrEnum):
    BACKUP = "backup"
    CHANGE_SETTING = "change-setting"
    UPGRADE = "upgrade"
    ROTATE_CA = "rotate-ca"
    POWER_CUT = "power-cut"
    REPLACE_MEMBER = "replace-member"
    RESTORE_LATEST = "restore-latest"
    RESTORE_TIME = "restore-time"
    RESTORE_RESTIC = "restore-restic"
    RESTORE_RESTIC_TIME = "restore-restic-time"
    RESTORE_FILE = "restore-file"
    RESTORE_SURVIVORS = "restore-survivors"
    RESTORE_KEYS = "restore-keys"
    DECLARED_DRILL = "declared-drill"
    UNDECLARED_DRILL = "undeclared-drill"
    UNDECLARED_DRILL_BY_ID = "undeclared-drill-by-id"
    LOSE_ALL_SAME_ADDRESSES = "lose-all-same-addresses"
    LOSE_ALL_NEW_ADDRESSES = "lose-all-new-addresses"
    SWITCHOVER = "switchover"
    FAILOVER = "failover"
    RETURN_LOST_SIDE = "return-lost-side"
    REBUILD_LOST_SIDE = "rebuild-lost-side"


LOSSES = (Step.LOSE_ALL_SAME_ADDRESSES, Step.LOSE_ALL_NEW_ADDRESSES)
_RECOVERIES_OF_LOST_SIDE = (Step.RETURN_LOST_SIDE, Step.REBUILD_LOST_SIDE)


def is_possible(topology: Topology, steps: t.Sequence[Step]) -> bool:
    """Return whether a new cluster can go through these steps."""
    is_side_lost = False
    for step in steps:
        has_standby = topology is Topology.TWO_DATACENTERS and not is_side_lost
        if step in (Step.SWITCHOVER, Step.FAILOVER) and not has_standby:
            return False
        if step is Step.REPLACE_MEMBER and not has_standby and topology is not Topology.THREE_MEMBERS:
            return False
        if step in _RECOVERIES_OF_LOST_SIDE and not is_side_lost:
            return False

        if step is Step.FAILOVER:
            is_side_lost = True
        elif step in _RECOVERIES_OF_LOST_SIDE or step in LOSSES:
            is_side_lost = False
    return steps.count(Step.UPGRADE) <= MAX_UPGRADES


def suits_layout(topology: Topology, steps: t.Sequence[Step], layout: Layout) -> bool:
    """Return whether a cluster with this topology and layout is valid, and can go through these steps."""
    if topology is Topology.TWO_DATACENTERS and layout.bootstrap is not Bootstrap.STATIC:
        return False
    return Step.ROTATE_CA not in steps or layout.tls is not Tls.NONE


@dataclasses.dataclass(frozen=True)
class Sequence:
    """A life cycle, written as ``TOPOLOGY:SEED:STEP,STEP,…:LAYOUT``.

    The seed decides what the steps leave open, such as the time to restore or the member to replace.

    :raises ValueError: a step is not possible at its position, or in the layout.
    """

    topology: Topology
    seed: int
    steps: tuple[Step, ...]
    layout: Layout

    def __post_init__(self) -> None:
        for number, step in enumerate(self.steps, 1):
            if not is_possible(self.topology, self.steps[:number]):
                raise ValueError(f"step {number} of {self}, {step.value}, is not possible there")
        if not suits_layout(self.topology, self.steps, self.layout):
            raise ValueError(f"the layout of {self} does not suit its topology or its steps")

    def __str__(self) -> str:
        return f"{self.topology.value}:{self.seed}:{','.join(step.value for step in self.steps)}:{self.layout}"
