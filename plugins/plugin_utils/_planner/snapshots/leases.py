# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Say what a restore does to the locks and the registrations of applications."""

from __future__ import annotations

import typing as t

from ....module_utils._core.branches import COPY
from ..messages import PlanWarning
from ..view import ClusterView

_LEASES_END = (
    "leases of at most 15 minutes end, with their keys. The holders of locks must acquire them again, and may overlap "
    "with a new holder until their next renewal. Services must register again"
)
_BACKUP_KEEPS_LEASES = "the leases are kept, so each lock returns to its holder in the restored data"
_SURVIVORS_MAY_BE_BEHIND = (
    "the leases are kept. If a lock may have changed hands after the surviving data was written, add "
    "-e etcd_restore_leases=end, so that the lock does not return to its former holder"
)


def describe_leases(view: ClusterView) -> t.Iterator[PlanWarning]:
    """Yield a note if the restore ends leases, or may give a lock back to a former holder."""
    source = view.options.source
    if source.ends_leases:
        yield PlanWarning(_LEASES_END)
    elif source.kind == "data" and _may_lack_writes(view):
        yield PlanWarning(_SURVIVORS_MAY_BE_BEHIND)
    elif source.kind != "data" and source.restore.declared != COPY:
        yield PlanWarning(_BACKUP_KEEPS_LEASES)


def _may_lack_writes(view: ClusterView) -> bool:
    """Return whether the surviving data is damaged, or a member whose data was not compared may have later writes."""
    source = view.options.source
    surviving = [host.data for host in view.observed.values() if host.data.cluster_id == source.origin.cluster_id]
    member_ids = {member_id for data in surviving for member_id in data.peer_urls}
    compared_ids = {data.member_id for data in surviving if data.last_index}
    # The lost data center of a failover may serve until its members are stopped, after this comparison.
    return bool(source.loss or view.options.failover_to or not member_ids or member_ids - compared_ids)
