# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that the exit status 0 allows a pipeline with etcd_remove_missing_members to destroy the next machine."""

from __future__ import annotations

import typing as t

from ..hosts.roster import IS_IN_OTHER_BATCH
from ..messages import FinalFailure
from ..view import ClusterView


def check_final_voter_count(view: ClusterView, voter_count: int) -> t.Iterator[FinalFailure]:
    """Fail a run that ends with two voters, which are the only sign of a removal whose successor has never joined."""
    if not view.options.remove_missing_members or voter_count != 2:
        return
    voter_names = {member.name for member in view.known_members if not member.is_learner}
    if any(absent.why == IS_IN_OTHER_BATCH and absent.name not in voter_names for absent in view.absent):
        return  # A failure would keep the batch with the third voter from running.
    yield FinalFailure(
        "the cluster is left with two voters, and loses its quorum with either machine, so etcd_remove_missing_members "
        "makes the run fail after its other work",
        "Add a host for a third voter to the inventory, and run again before you destroy a machine. If the cluster is "
        "meant to have two voters, delete etcd_remove_missing_members from the inventory.",
    )
