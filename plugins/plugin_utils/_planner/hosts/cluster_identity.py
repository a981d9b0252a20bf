# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which cluster a plan is for, when the hosts of one inventory may be in several clusters."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.errors import Problem
from ....module_utils._core.model import Desired, Member, ObservedHost
from ....module_utils._core.text import format_extra_vars_option
from ..messages import Message, PlanWarning, make_refusal_error
from ..plan import CONVERGE
from ..refusals import make_refusal
from ..restore_state import RestoreState, judge_restores
from ..view import ClusterView
from .split import group_by_cluster


def with_member_list(view: ClusterView) -> ClusterView:
    """Return the view with the ID and the member list of the cluster that has a quorum.

    Without such a cluster, ``cluster_id`` is empty and ``members`` is ``None``.

    :raises PlanRefused: several clusters have a quorum, and they share an ID or etcd_replace_members does not choose
        between them.
    """
    split_clusters = find_split_clusters(view)
    if split_clusters:
        raise make_refusal_error(view, _refuse_split_clusters(view, split_clusters))
    view = choose_cluster(view, find_hosts_with_quorum(view))
    return dataclasses.replace(view, members=_collect_member_lists(view).get(view.cluster_id))


def find_hosts_with_quorum(view: ClusterView) -> list[Desired]:
    """Return the hosts whose clusters have a quorum, including hosts whose own servers are down."""
    member_lists = _collect_member_lists(view)
    return [desired for desired in view.desired if cluster_id_on(view, desired.host) in member_lists]


def choose_cluster(view: ClusterView, hosts: t.Iterable[Desired]) -> ClusterView:
    """Return the view with the ID of the cluster that these hosts are in, or with an empty ID if there are no hosts.

    If the hosts are in several clusters, etcd_replace_members must name all members except the members of one cluster,
    which is then chosen.

    :raises PlanRefused: the hosts are in several clusters, and etcd_replace_members does not choose a cluster or the
        operation is not a convergence.
    """
    clusters = _group_by_cluster_id(view, hosts)
    named = set(view.options.replace if view.options.operation == CONVERGE else ())
    kept = [cluster_id for cluster_id, names in clusters.items() if len(clusters) == 1 or set(names.values()) - named]
    if clusters and len(kept) != 1:
        refusal = refuse_several_clusters(view.options.cluster, clusters, view.observed.values(), view.options.replace)
        raise make_refusal_error(view, refusal)
    return dataclasses.replace(view, cluster_id=next(iter(kept), ""))


def choose_cluster_by_data(view: ClusterView, *, only_healthy: bool = False) -> ClusterView:
    """Return the view with the ID of the cluster whose data the hosts have, or with an empty ID if no host counts.

    Two inventories may have a cluster of the same name, so the name is not enough.

    :raises PlanRefused: the hosts have data of several clusters, and etcd_replace_members does not choose one in a
        convergence.
    """
    former_ids = {cluster_id for observed in view.observed.values() for cluster_id in observed.data.former_ids}
    hosts = []
    for desired in view.desired:
        data = view.observed[desired.host].data
        has_current_data = data.initialised and not data.unused and data.cluster_id not in former_ids
        if has_current_data and (view.is_healthy(desired.host) or not only_healthy):
            hosts.append(desired)
    return choose_cluster(view, hosts)


def ignore_other_clusters(view: ClusterView, hosts: t.Iterable[Desired]) -> tuple[ClusterView, list[Message]]:
    """Return a view that ignores what the servers of other clusters report, and a warning for each such cluster.

    :param hosts: the hosts to consider. Their cluster IDs are compared with ``view.cluster_id``.
    """
    clusters = _group_by_cluster_id(view, hosts)
    others = {cluster_id: names for cluster_id, names in clusters.items() if cluster_id != view.cluster_id}
    warnings: list[Message] = [
        PlanWarning(f"{', '.join(names)}: writes that exist only in the other cluster, {cluster_id}, are moved aside")
        for cluster_id, names in others.items()
    ]
    return _ignore_answers(view, [host for names in others.values() for host in names]), warnings


def resolve_split_clusters(view: ClusterView) -> tuple[ClusterView, list[Message]]:
    """Resolve a split into clusters with the same ID, if etcd_replace_members names the members of all but one cluster.

    This function must run before anything reads a member list, because the lists of these clusters have the same member
    IDs.
    """
    clusters = find_split_clusters(view)
    kept = [cluster for cluster in clusters if any(desired.name not in view.options.replace for desired in cluster)]
    if len(kept) != 1:
        return view, []
    split_off = tuple(desired.host for cluster in clusters if cluster != kept[0] for desired in cluster)
    warning = PlanWarning(f"{', '.join(split_off)}: writes that exist only there are moved aside with the data")
    return dataclasses.replace(_ignore_answers(view, split_off), split_off=split_off), [warning]


def find_split_clusters(view: ClusterView) -> list[list[Desired]]:
    """Return the hosts of each cluster with a quorum if some of these clusters share an ID, or else an empty list."""
    hosts = {desired.host: desired for desired in view.desired if not view.observed[desired.host].unused}
    observed = {host: view.observed[host] for host in hosts}
    groups = group_by_cluster(observed, [desired.peer_urls for desired in view.desired])
    if len({cluster_id_on(view, group[0]) for group in groups}) == len(groups):
        return []
    return [[hosts[host] for host in group] for group in groups]


def cluster_id_on(view: ClusterView, host: str) -> str:
    """Return the cluster ID that a host's server reports, or else the cluster ID in its data, or else ``""``."""
    observed = view.observed[host]
    status = observed.local.status if observed.local is not None else None
    return status.cluster_id if status is not None else observed.data.cluster_id


def refuse_several_clusters(
    subject: str,
    clusters: t.Mapping[str, t.Mapping[str, str]],
    observed: t.Iterable[ObservedHost],
    replace: t.Sequence[str] = (),
) -> Problem:
    """Return the refusal for hosts that are in several clusters.

    :param clusters: the member names by host, for each cluster ID. Clusters of two inventories may share names.
    :param replace: the names in etcd_replace_members.
    """
    details = "; ".join(f"{', '.join(hosts)} in {cluster}" for cluster, hosts in clusters.items())
    every_name = [name for names in clusters.values() for name in names.values()]
    if len(set(every_name)) < len(every_name):
        return make_refusal("clusters-mixed/same-names", subject, details=details)
    replaced_ids = _find_replaced_ids(list(observed))
    options = []
    for cluster in [cluster for cluster in clusters if cluster not in replaced_ids] or clusters:
        others = [name for other, names in clusters.items() if other != cluster for name in names.values()]
        option = _format_option_to_keep(clusters[cluster].values(), replace, others)
        options.append(f"{option} keeps the cluster of {', '.join(clusters[cluster])}")
    return make_refusal("clusters-mixed/members", subject, details=details, options=", and ".join(options))


def _find_replaced_ids(observed: t.Collection[ObservedHost]) -> set[str]:
    """Return the clusters that a later restore has replaced. A restore that has never served has replaced nothing."""
    states = judge_restores(observed)
    served = [host.data for host in observed if states.get(host.data.cluster_id) is RestoreState.SERVED]
    replaced_attempts = {cluster_id for cluster_id, state in states.items() if state is RestoreState.REPLACED}
    return replaced_attempts.union(*(data.former_ids for data in served))


def _format_option_to_keep(kept: t.Collection[str], given: t.Iterable[str], others: t.Iterable[str]) -> str:
    """Return the option that replaces the other clusters' members, and the given members outside the kept cluster."""
    names = dict.fromkeys([*(name for name in given if name not in kept), *others])
    return format_extra_vars_option("etcd_replace_members", list(names))


def _refuse_split_clusters(view: ClusterView, clusters: t.Sequence[t.Sequence[Desired]]) -> Problem:
    """Return the refusal for separate clusters with the same ID. Its remedy keeps the highest revision."""
    answers = [view.observed[cluster[0].host].local for cluster in clusters]
    revisions = [local.status.revision if local is not None and local.status else 0 for local in answers]
    kept = clusters[revisions.index(max(revisions))]
    others = [desired.name for cluster in clusters if cluster != kept for desired in cluster]
    return make_refusal(
        "clusters-mixed/same-id",
        view.options.cluster,
        details="; ".join(
            f"{', '.join(desired.host for desired in cluster)} at revision {revision}"
            for cluster, revision in zip(clusters, revisions)
        ),
        kept=", ".join(desired.host for desired in kept),
        option=_format_option_to_keep([desired.name for desired in kept], view.options.replace, others),
    )


def _collect_member_lists(view: ClusterView) -> dict[str, tuple[Member, ...]]:
    """Return the linearizable member list of each cluster that has a quorum, by cluster ID."""
    member_lists: dict[str, tuple[Member, ...]] = {}
    for desired in view.desired:
        local = view.observed[desired.host].local
        if local is not None and local.members is not None:
            member_lists.setdefault(cluster_id_on(view, desired.host), local.members)
    return member_lists


def _group_by_cluster_id(view: ClusterView, hosts: t.Iterable[Desired]) -> dict[str, dict[str, str]]:
    """Return the member names by host, for each cluster ID."""
    clusters: dict[str, dict[str, str]] = {}
    for desired in hosts:
        clusters.setdefault(cluster_id_on(view, desired.host), {})[desired.host] = desired.name
    return clusters


def _ignore_answers(view: ClusterView, hosts: t.Iterable[str]) -> ClusterView:
    """Return a view without what the servers on these hosts report, so these servers count as not healthy."""
    return view.with_observed({host: dataclasses.replace(view.observed[host], local=None) for host in hosts})
