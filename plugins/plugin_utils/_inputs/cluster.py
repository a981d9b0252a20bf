# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define what a run knows about one cluster. This module does no I/O."""

from __future__ import annotations

import types
import typing as t

from ...module_utils._cluster.quorum import listed_members
from ...module_utils._core.errors import InvalidInput, Problem
from ...module_utils._core.model import Member, ObservedHost, ValidationError
from .._controller_state.ownership_evidence import NamedCluster
from .._controller_state.record import Record
from .._desired.settings.foreign_settings import ForeignSettings
from .._desired.spec_fields import cluster_values
from .._desired.variables import MemberSpec
from .._planner.plan import CONVERGE, AbsentHost, Operation, Plan, PlanKind, RemovalTargets, Source
from .._planner.planned_work import Work
from .._planner.refusals import PlanRefused, refusal_headline


class DiscoverySources(t.NamedTuple):
    """The IP addresses of the service's own hosts and of the members that register with it, by inventory host."""

    service: t.Mapping[str, t.Sequence[str]]
    members: t.Mapping[str, t.Sequence[str]]


class Cluster(t.NamedTuple):
    """The hosts of one cluster, as this play knows them.

    :ivar specs: the specs of the observed hosts. In an upgrade over several versions, they describe the first step.
    :ivar others: the names of other clusters' members.
    :ivar round: how many plans this run has made for the cluster before.
    :ivar operation: the run's operation in round 0. Later rounds converge the cluster, for example after a restore.
    :ivar owner: the identity by which the cluster's directories on the controller are recognized.
    :ivar later: the specs for each later step of an upgrade.
    :ivar fails_over: whether the restore is a failover.
    :ivar has_copied_cas: whether this plan copies the CAs from a directory that another cluster shares.
    :ivar has_unread_variables: whether files that Ansible does not read would change variables of the role.
    :ivar copy_directories: the sorted directories for snapshot copies of all observed hosts. A backup writes to only
        one directory, which depends on the order of the hosts, so a restore reads all directories.
    :ivar existing_fetch_dir: where ``backup_fetch_dir`` is now, which may be its legacy path.
    :ivar targets: what etcd_remove_members refers to according to the run's previous plan.
    :ivar first_kind: the kind of the run's first plan, from round 1 on.
    :ivar earlier_work: the work of the run's previous plans.
    :ivar discovery_sources: for a discovery service with a firewall, the only hosts that its ports are opened to.
    :ivar foreign_settings: the settings that the variables of other roles ask for, which are not applied.
    :ivar record: what the controller remembers about the cluster.
    :ivar record_dir: the directory in which runs update the record, or an empty string.
    :ivar separate_owner: the cluster as its record names it, if ``record_dir`` is not the CA directory.
    :ivar own_peer_cas: the PEM bundle of the peer CAs that no other cluster uses, if hosts may look for members.
    """

    name: str
    specs: tuple[MemberSpec, ...]
    observed: dict[str, ObservedHost]
    absent: tuple[AbsentHost, ...]
    others: tuple[str, ...]
    errors: tuple[ValidationError, ...] = ()
    round: int = 0
    operation: Operation = CONVERGE
    source: Source = Source()
    owner: NamedCluster = NamedCluster()
    later: tuple[tuple[MemberSpec, ...], ...] = ()
    fails_over: bool = False
    has_copied_cas: bool = False
    has_unread_variables: bool = False
    copy_directories: tuple[str, ...] = ()
    existing_fetch_dir: str = ""
    targets: RemovalTargets = RemovalTargets()
    first_kind: PlanKind | t.Literal[""] = ""
    earlier_work: tuple[Work, ...] = ()
    discovery_sources: DiscoverySources | None = None
    foreign_settings: ForeignSettings = types.MappingProxyType({})
    record: Record = Record()
    record_dir: str = ""
    separate_owner: NamedCluster | None = None
    own_peer_cas: str = ""


def refuse(cluster: Cluster, findings: t.Iterable[Problem | ValidationError]) -> None:
    """End the planning of a cluster if its checks have found anything, with all reasons at once.

    :raises InvalidInput: variables are invalid.
    :raises PlanRefused: the checks have only found refusals.
    """
    found = list(findings)
    headline = refusal_headline(cluster.name, again=cluster.round > 0)
    errors = [each for each in found if isinstance(each, ValidationError)]
    if errors:
        count = "1 error" if len(errors) == 1 else f"{len(errors)} errors"
        listed = "\n".join(f"  * {error}" for error in errors)
        refusals = [
            {"code": "variable-invalid", "subject": error.subject, "reason": error.problem, "remedy": error.remedy}
            for error in errors
        ]
        raise InvalidInput(f"{headline}, {count} in the variables:\n{listed}", refusals=refusals)
    if found:
        raise PlanRefused(headline, tuple(dict.fromkeys(each for each in found if isinstance(each, Problem))))


def is_down(cluster: Cluster) -> bool:
    """Return whether the run converges a cluster that has served, and has no observed quorum."""
    has_quorum = bool(listed_members(cluster.observed.values(), with_quorum=True))
    return cluster.operation == CONVERGE and not cluster.owner.is_empty and not has_quorum


def is_lost(cluster: Cluster) -> bool:
    """Return whether the run converges hosts without data, although the record says that the cluster has data."""
    return cluster.operation == CONVERGE and cluster.owner.is_empty and cluster.record.has_data


def has_unconfirmed_data(cluster: Cluster) -> bool:
    """Return whether a host has data without a configuration, and no quorum can say whose data that is."""
    return is_down(cluster) and any(host.internal.unconfigured_data is not None for host in cluster.observed.values())


def assumes_old_machines_gone(cluster: Cluster) -> bool:
    """Return whether the members may start on new machines without a quorum."""
    return is_down(cluster) and cluster.name in cluster_values(cluster.specs).old_machines_gone


def depends_on_record(cluster: Cluster) -> bool:
    """Return whether only the record can show that the hosts must not start."""
    may_be_lost = cluster.operation == CONVERGE and cluster.owner.is_empty
    return may_be_lost or has_unconfirmed_data(cluster) or assumes_old_machines_gone(cluster)


def is_fully_observed(cluster: Cluster) -> bool:
    """Return whether no host of the cluster is absent, and every listed member has its data on an observed host.

    Only member lists from servers with a quorum count, so a cluster without a quorum is complete if no host is absent.
    """
    observed_members = {observed.data.member_id for observed in cluster.observed.values()}
    listed = {member.id for member in listed_members(cluster.observed.values(), with_quorum=True)}
    return not cluster.absent and listed <= observed_members


def list_unreached_members(cluster: Cluster, plan: Plan) -> list[Member]:
    """Return the members that remain after the plan, and that are on no observed host."""
    hosts = [host for host in cluster.observed.values() if host.data.cluster_id == plan.cluster_id]
    steps = [step for turn in plan.turns for step in turn.steps]
    reached_ids = {host.data.member_id for host in hosts}
    reached_ids.update(member_id for step in steps for member_id in (step.member_id, step.remove))
    return [member for member in listed_members(hosts, with_quorum=True) if member.id not in reached_ids]


def is_recovery(cluster: Cluster, cluster_plan: Plan) -> bool:
    """Return whether the plan brings a cluster or a stopped member back, or continues an earlier plan of the run."""
    return bool(cluster.round) or cluster.operation != CONVERGE or brings_members_back(cluster, cluster_plan)


def brings_members_back(cluster: Cluster, cluster_plan: Plan) -> bool:
    """Return whether a plan that converges a cluster brings the cluster or a stopped member back."""
    if cluster_plan.kind == "bootstrap":
        return False
    starts = [step for turn in cluster_plan.turns for step in turn.steps if step.action == "start"]
    starts_stopped_member = any(cluster.observed[step.host].process is None for step in starts)
    return starts_stopped_member or not cluster_plan.has_kind(CONVERGE, "nothing")
