# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which hosts take part in a plan as members, and under which names."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._cluster.quorum import listed_members
from ....module_utils._core.address import is_loopback, url_host
from ....module_utils._core.model import Desired
from ..messages import Message, PlanNote, PlanWarning, raise_if_refused
from ..plan import classify_host, find_names_to_keep
from ..refusals import make_refusal
from ..view import ClusterView
from .cluster_identity import find_split_clusters
from .data_directory import move_aside_hint
from .decommissioned import as_decommissioned
from .matching import find_current_names, find_removed_members, read_roster
from .roster import Relation


def postpone_renames(
    view: ClusterView, rename: t.Callable[[Desired, str], Desired]
) -> tuple[ClusterView, list[Message]]:
    """Postpone all renames if a current or desired name in one of them is also to be removed or replaced.

    Such a name in etcd_remove_members or etcd_replace_members could refer to two members. Returns a view in which the
    members keep their current names, and a warning.

    :param rename: returns a member's desired state with another name.
    """
    if not (view.options.remove or view.options.replace) or find_split_clusters(view):
        return view, []
    # The member that a package has started is not the host's member, so its name is not a current name.
    in_use = _without_unused_servers(view)
    members = listed_members(in_use.observed.values())
    current = find_current_names(in_use, members)
    kept = find_names_to_keep(view.desired, current, [member.name for member in members], view.options)
    if not kept:
        return view, []
    future = {desired.host: desired.name for desired in view.desired if desired.host in kept}
    renamed = [rename(desired, kept[desired.host]) if desired.host in kept else desired for desired in view.desired]
    changes = ", ".join(f"{kept[host]} → {name}" for host, name in future.items())
    warning = PlanWarning(
        "members are renamed in the next run without etcd_remove_members and etcd_replace_members, so that these "
        f"variables refer to the right members in this run: {changes}"
    )
    return dataclasses.replace(view.with_desired(renamed), kept_names=kept, future_names=future), [warning]


def ignore_unused_servers(view: ClusterView) -> ClusterView:
    """Return a view in which a host counts as blank if a package has started an etcd there that was never written to.

    A host with a desired peer URL at localhost is skipped, because its server is adopted instead.

    :raises PlanRefused: another host has an unmanaged server that has been written to, whose members are all at
        localhost, and whose data is not in the desired data directory. The user has to decide what happens to that
        server.
    """
    refusals = []
    for desired in view.desired:
        observed = view.observed[desired.host]
        if observed.unused or any(map(_is_local, desired.peer_urls)):
            continue
        is_unmanaged = classify_host(observed) == "unmanaged"
        members = observed.local.members if is_unmanaged and observed.local is not None else None
        # If the variables name its data directory, the server is to be adopted, and other members are to join it.
        is_described = observed.data.path == desired.data_dir
        if members and not is_described and all(_is_local(url) for member in members for url in member.peer_urls):
            refusal = make_refusal(
                "local-cluster-in-use",
                desired.host,
                path=observed.data.path,
                service=desired.service,
                move_aside=move_aside_hint(observed),
            )
            refusals.append(refusal)
    raise_if_refused(view, refusals)
    return _without_unused_servers(view)


def _without_unused_servers(view: ClusterView) -> ClusterView:
    """Return a view in which the hosts with unused servers are blank, except for servers that are to be adopted."""
    unused = [
        desired.host
        for desired in view.desired
        if view.observed[desired.host].unused and not any(map(_is_local, desired.peer_urls))
    ]
    view = view.with_observed({host: as_decommissioned(view.observed[host]) for host in unused})
    return dataclasses.replace(view, unused=tuple(unused))


def select_proxies(view: ClusterView) -> tuple[ClusterView, list[Message]]:
    """Return a view in which the hosts beyond the cluster's size are proxies, and a note that lists them."""
    if not view.options.size:
        return view, []
    members = view.known_members
    roster = read_roster(view)
    matched = roster.members_of_observed_hosts
    unmatched = [desired for desired in view.desired if desired.host not in matched]
    blank = [desired for desired in unmatched if classify_host(view.observed[desired.host]) == "blank"]
    # Without a quorum, no member is removed.
    leaving = view.targets.hosts if view.members is not None else ()
    leaving_hosts = [desired for desired in view.desired if desired.host in leaving]
    staying_count = len(members) - len(find_removed_members(view, leaving_hosts, matched))
    unlisted = [desired for desired in unmatched if desired not in blank and desired not in leaving_hosts]
    # A removed member that is named to join again has the first claim to a vacancy. Hosts with other data always join.
    returned = [
        desired
        for desired in unlisted
        if view.members is not None
        and desired.name in view.options.replace
        and desired.host not in view.split_off
        and roster.get_entry(desired.host).relation in (Relation.REMOVED, Relation.BLANK)
    ]
    rejoining = [desired for desired in unlisted if desired not in returned]
    vacancies = max(view.options.size - staying_count - len(rejoining), 0)
    # A host in etcd_remove_members fills no vacancy, and gets no new proxy.
    candidates = [*returned, *(desired for desired in blank if desired.host not in view.targets.hosts)]
    kept = [desired for desired in blank if desired not in candidates and view.observed[desired.host].files.proxy]
    proxies = tuple(desired.host for desired in unmatched if desired in (*candidates[vacancies:], *kept))
    view = view.with_desired(desired for desired in view.desired if desired.host not in proxies)
    notes: list[Message] = [PlanNote(f"proxies on {', '.join(proxies)}")] if proxies else []
    return dataclasses.replace(view, proxies=proxies), notes


def leave_out_standbys(view: ClusterView) -> tuple[ClusterView, list[Message]]:
    """Return the view without the standby members, and a note that names their hosts if there are any.

    Standbys are learners and cannot help form a quorum.
    """
    standbys = [desired.host for desired in view.desired if desired.stands_by]
    notes: list[Message] = (
        [PlanNote(f"{', '.join(standbys)} will join as standby once the cluster has quorum")] if standbys else []
    )
    return view.with_desired(desired for desired in view.desired if not desired.stands_by), notes


def _is_local(url: str) -> bool:
    """Return whether the host of a URL is a loopback name or address."""
    return is_loopback(url_host(url))
