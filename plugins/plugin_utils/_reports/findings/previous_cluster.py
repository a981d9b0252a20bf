# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report what answers at the addresses of the members that a restore has left behind. This module does no I/O."""

from __future__ import annotations

import re
import typing as t

from ....module_utils._core.duration import time_text
from ....module_utils._core.errors import Problem
from ....module_utils._core.left_behind_members import LeftBehindMember
from ....module_utils._core.model import ObservedHost
from ....module_utils._core.text import escape_unprintable, format_extra_vars_option
from ..._planner.finding_kinds import finding
from ..._planner.left_behind_members import describe_left_behind_members, find_left_behind_members
from ..._planner.pending_restore import UnusedRestore, describe_members, find_serving_members, find_unused_restores
from ..._planner.restore_state import RestoreState, collect_servers, find_unused_ids


def diagnose_unused_restores(
    cluster: str,
    observed: t.Mapping[str, ObservedHost],
    names: t.Mapping[str, str],
    other_hosts: t.Iterable[ObservedHost],
) -> t.Iterator[Problem]:
    """Yield a finding for each restore that has never had a quorum.

    :param names: the member name of each host.
    :param other_hosts: the hosts in other parts of the status, which may have a later restore.
    """
    for restore in find_unused_restores(observed, other_hosts):
        members = [names[host] for host in restore.hosts]
        evidence = (
            f"the cluster {restore.cluster_id} on {', '.join(members)} was restored at {time_text(restore.time)}, and "
            "has never had a quorum, as far as the observed hosts show"
        )
        option = format_extra_vars_option("etcd_replace_members", members)
        rejoin = f"list its members in the inventory, and run quorum.etcd.site with {option}"
        if restore.state is RestoreState.REPLACED:
            yield finding("restore-replaced", cluster, evidence, rejoin=rejoin)
        else:
            yield _diagnose_pending_restore(cluster, restore, observed.values(), evidence, rejoin)


def _diagnose_pending_restore(
    cluster: str, restore: UnusedRestore, observed: t.Collection[ObservedHost], evidence: str, rejoin: str
) -> Problem:
    """Return the finding for a pending restore, which names the previous cluster if that cluster serves."""
    serving = find_serving_members(restore.left_behind, observed)
    if serving:
        evidence += f". The previous cluster serves on {describe_members(serving)}"
    # Only a cluster with a quorum can take these hosts back.
    if serving or any(host.local is not None and host.local.healthy for host in observed):
        return finding("restore-pending", cluster, evidence, case="previous-serves", rejoin=rejoin)
    return finding("restore-pending", cluster, evidence)


def diagnose_previous_cluster(cluster: str, observed: t.Collection[ObservedHost]) -> t.Iterator[Problem]:
    """Yield one finding for all left-behind members that answer with a previous ID of the cluster."""
    returned = find_returned_members(observed)
    if not returned:
        return
    evidence = f"{describe_members(returned)}. Writes to that cluster are lost"
    yield finding("previous-cluster-running", cluster, evidence, rejoin=_describe_rejoin(returned))


def note_left_behind_members(observed: t.Collection[ObservedHost]) -> t.Iterator[str]:
    """Yield the notes about the left-behind members that are not known to have returned."""
    returned, servers = find_returned_members(observed), collect_servers(observed)
    left_behind = [
        member for member in find_left_behind_members(_without_unused_restores(observed)) if member not in returned
    ]
    if left_behind:
        yield describe_left_behind_members(left_behind)
    for server in (servers[member.address] for member in left_behind if member.address in servers):
        if server.cluster_id:
            text = f"is in the cluster {server.cluster_id}, which is not a recorded ID of this cluster"
        else:
            text = f"cannot be identified ({server.rejection}). Check whether that server is the left-behind member"
        yield escape_unprintable(f"the server at {server.address} {text}")


def find_returned_members(observed: t.Collection[ObservedHost]) -> dict[LeftBehindMember, str]:
    """Return the cluster ID of each left-behind member that answers as a member of a previous cluster."""
    former_ids = {former_id for host in observed for former_id in host.fence_record.former_ids}
    answers = {address: server.cluster_id for address, server in collect_servers(observed).items()}
    return {
        member: escape_unprintable(answers[member.address])
        for member in find_left_behind_members(_without_unused_restores(observed))
        if answers.get(member.address) in former_ids
    }


def _without_unused_restores(observed: t.Collection[ObservedHost]) -> list[ObservedHost]:
    """Return the hosts whose clusters have served. An unused restore has not left any member behind."""
    unused_ids = find_unused_ids(observed)
    return [host for host in observed if host.data.cluster_id not in unused_ids]


def _describe_rejoin(returned: t.Iterable[LeftBehindMember]) -> str:
    """Return how the machines join the restored cluster. The option never names a current member."""
    names = {member.address: escape_unprintable(_choose_name(member)) for member in returned}
    hosts = ", ".join(f"{escape_unprintable(address.rpartition(':')[0])} as {name}" for address, name in names.items())
    option = format_extra_vars_option("etcd_replace_members", list(dict.fromkeys(names.values())))
    return (
        "They can only join this cluster while it has a quorum, so repair a lost quorum first, with these machines "
        f"outside the inventory. Then list {hosts} in the inventory, and run quorum.etcd.site with {option}."
    )


def _choose_name(member: LeftBehindMember) -> str:
    """Return the member's name if that name is still recorded and free, and otherwise a new name."""
    if member.name == member.peer_address:
        return f"returned-{re.sub(r'[^a-z0-9]+', '-', member.address).strip('-')}"
    return f"{member.name}-returned" if member.is_replaced else member.name
