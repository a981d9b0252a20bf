# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report the members in which a backup has found different data. This module does no I/O."""

from __future__ import annotations

import typing as t

from ....module_utils._core.comparison import Comparison
from ....module_utils._core.errors import Problem
from ....module_utils._core.model import ObservedHost
from ....module_utils._core.text import format_extra_vars_option
from ..._planner.finding_kinds import finding
from ..._planner.hosts.data_directory import move_aside_hint
from ..._planner.plan import classify_host
from .links import Peer

_CODE = "member-data-differs"


def diagnose_differing_data(cluster: str, peers: t.Sequence[Peer]) -> t.Iterator[Problem]:
    """Yield the findings of the latest comparison whose differing members are still in the cluster."""
    members = {peer.id: peer for peer in peers}
    differences = [
        (difference, peer.host)
        for peer in peers
        for difference in [peer.observed.internal.data_difference if peer.observed is not None else None]
        if difference is not None and len(difference.remaining_groups(members)) > 1
    ]
    if not differences:
        return
    comparison, host = max(differences, key=lambda pair: (pair[0].revision, pair[0].time))
    groups = comparison.remaining_groups(members)
    agreeing = sorted(members[member_id].name for member_id in comparison.majority if member_id in members)
    if not agreeing:
        yield _report_undecided(cluster, comparison, members, host)
        return
    for member in (members[each] for group in groups for each in group if each not in comparison.majority):
        evidence = f"at revision {comparison.revision:,}, it differs from the majority ({', '.join(agreeing)})"
        yield finding(_CODE, member.name, evidence, steps=_describe_replacement(member.name, member.observed))


def _describe_replacement(name: str, observed: ObservedHost | None) -> str:
    """Return the steps that replace a member with corrupt data, which ``etcd_replace_members`` alone would keep."""
    if observed is not None and classify_host(observed) == "unmanaged":
        return (
            f"stop the server of {name}, move its data aside, and add it as a new member with the tool that manages "
            "it. If the alarm CORRUPT is active, finally run `etcdctl alarm disarm`."
        )
    stop = f"stop {observed.service.name} on the host of {name}" if observed is not None else f"stop {name}"
    move = move_aside_hint(observed) if observed is not None else "move its data directory aside"
    return (
        f"{stop}, and {move}. Then run quorum.etcd.site with {format_extra_vars_option('etcd_replace_members', [name])}"
        ". If the alarm CORRUPT is active, finally run `etcdctl alarm disarm`."
    )


def _report_undecided(cluster: str, comparison: Comparison, members: t.Mapping[str, Peer], host: str) -> Problem:
    """Build the finding for a difference that does not show which member is wrong.

    :param host: the host that has the note of the comparison, which only a backup on that host updates.
    """
    groups = (", ".join(members[each].name for each in group) for group in comparison.remaining_groups(members))
    evidence = f"at revision {comparison.revision:,}, no majority agrees ({' against '.join(groups)})"
    return finding(_CODE, cluster, evidence, case="undecided", host=host)
