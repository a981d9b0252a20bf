# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check new members against the member list: the limit of learners, and members outside the inventory."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.errors import Problem
from ....module_utils._core.model import Desired, Member
from ....module_utils._core.settings.certificate_names import TLS
from ....module_utils._core.text import format_extra_vars_option
from ..hosts.matching import read_roster
from ..hosts.member_list import max_learners
from ..member_options import format_remove_option, format_replace_option
from ..plan import classify_host
from ..refusals import make_refusal
from ..view import ClusterView
from .pending_changes import PendingChanges
from .unmatched_members import UnmatchedMembers


def check_learner_limit(
    view: ClusterView, listed: t.Mapping[str, Member], changes: PendingChanges
) -> t.Iterator[Problem]:
    """Refuse the joins of learners that etcd's limit of learners may not allow.

    :param listed: the listed members, by host.
    """
    members = view.known_members
    promoted = {listed[step.host].id for step in changes.starts if step.promote}
    removed = {step.remove for step in (*changes.early_removals, *changes.hostless_removals, *changes.joins)}
    learners = [member for member in members if member.is_learner and member.id not in promoted | removed]
    new_standbys = [step.host for step in changes.joins if step.add == "learner" and not step.promote]
    starting = {desired.host for desired, _member in changes.restarts if new_standbys}
    starting |= {step.host for step in changes.starts if view.observed[step.host].process is None}
    limits = {}
    for desired in view.desired:
        environment = desired.environment if desired.host in starting else view.observed[desired.host].running
        if environment:
            limits[desired.host] = max_learners(environment)
    known = {member.id for host, member in listed.items() if host in limits}
    unknown = [member.label for member in members if not member.is_learner and member.id not in known | removed]
    # If a cluster has two learners already, its members accept more than one learner.
    if unknown and len(learners) < 2 <= len(learners) + len(new_standbys):
        yield make_refusal("learner-limit-unknown", ", ".join(new_standbys), members=", ".join(unknown))
    limit = min(limits.values(), default=1)
    if learners and len(learners) >= limit and any(step.add == "learner" for step in changes.joins):
        details = ", ".join(f"{member.label} ({member.id}, {', '.join(member.peer_urls)})" for member in learners)
        yield make_refusal(
            "learner-in-the-way",
            learners[0].label,
            count=len(learners),
            places=limit,
            details=details,
            option=format_remove_option(view.options.remove, [learners[0].id]),
        )


def check_foreign_cluster(
    view: ClusterView, listed: t.Mapping[str, Member], unmatched: UnmatchedMembers, changes: PendingChanges
) -> t.Iterator[Problem]:
    """Refuse unconfirmed joins to a cluster in which more than half of the voters are missing from the inventory.

    A machine may be in this inventory without having left the cluster of another inventory.

    Nothing is refused if all listed hosts are unmanaged, since adopting a part of a cluster is an explicit decision.

    :param listed: the listed members, by host.
    """
    members = view.known_members
    joining = [view.get_desired(step.host) for step in changes.joins if not step.remove]
    joining = [new for new in joining if new.name not in view.options.replace and not _has_managed_ca(new)]
    managed = [host for host in listed if classify_host(view.observed[host]) != "unmanaged"]
    voters = [member for member in members if not member.is_learner]
    others = [missing.member for missing in unmatched.members if not missing.member.is_learner]
    # Any absent host may have a member, whatever its name is.
    absent = [entry for entry in read_roster(view).entries if entry.absence and entry.member is None]
    if joining and managed and 2 * (len(others) - len(absent)) > len(voters):
        yield make_refusal(
            "cluster-of-others",
            ", ".join(new.host for new in joining),
            here=", ".join(managed),
            others=", ".join(f"{member.label} ({', '.join(member.peer_urls)})" for member in others),
            leave=format_extra_vars_option("etcd_remove_members", [listed[host].label for host in managed]),
            join=format_replace_option(view.options.replace, [new.name for new in joining]),
        )


def mark_joins_if_unknown_members(unmatched: UnmatchedMembers, changes: PendingChanges) -> PendingChanges:
    """Mark all joins with ``Step.strangers`` if a member matches no host.

    etcd may reject joins while that member is down, so marked joins give up sooner.
    """
    joins = tuple(dataclasses.replace(step, strangers=bool(unmatched.members)) for step in changes.joins)
    return dataclasses.replace(changes, joins=joins)


def _has_managed_ca(desired: Desired) -> bool:
    """Return whether the member's desired peer CA file is in the TLS directory that the collection manages."""
    ca_file = desired.environment.get("ETCD_PEER_TRUSTED_CA_FILE", "")
    return ca_file.startswith(f"{desired.config_dir}/{TLS}/")
