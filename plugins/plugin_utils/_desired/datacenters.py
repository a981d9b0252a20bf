# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Two data centers: which of them serves, and which stands by. Pure.

The member list tells, not the inventory: nothing has to be edited after a change of sides.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.quorum import listed_members
from ...module_utils._core.model import ValidationError
from ...module_utils._core.version import Version
from .errors import invalid
from .variables import MOST_LEARNERS, MemberSpec, ObservedHosts, Specs

STANDS_BY = "QUORUM_STANDS_BY"
"""The variable for a member that stands by, with its data center. It counts while no member list can be read."""

_FIRST = Version(3, 6, 0)  # earlier releases allow a single learner


def datacenters_of(specs: Specs) -> tuple[str, ...]:
    """The data centers, in the order of the inventory."""
    return tuple(dict.fromkeys(spec.datacenter for spec in specs if spec.datacenter))


def check_datacenters(specs: Specs) -> t.Iterator[ValidationError]:
    """Validate ``etcd_datacenter`` of the members of one cluster."""
    names = datacenters_of(specs)
    unset = [spec.host for spec in specs if not spec.datacenter]
    if names and unset:
        yield invalid("etcd_datacenter/unset", hosts=", ".join(unset))
    if len(names) > 2:
        yield invalid("etcd_datacenter/many", names=", ".join(names))
    if len(names) > 1 and specs[0].bootstrap != "static":
        yield invalid("etcd_datacenter/bootstrap", bootstrap=specs[0].bootstrap)
    versions = [(spec.host, Version.parse_or_none(spec.version)) for spec in specs if spec.datacenter]
    old = [f"{host}: {version}" for host, version in versions if version is not None and version < _FIRST]
    if old:
        yield invalid("etcd_datacenter/version", versions=", ".join(old))


def check_switchover(specs: Specs) -> tuple[ValidationError, ...]:
    """Validate ``etcd_switchover_to`` for a change of sides."""
    names = datacenters_of(specs)
    if len(names) < 2:
        return (invalid("etcd_switchover_to/alone"),)
    if specs[0].switchover_to not in names:
        return (invalid("etcd_switchover_to/unknown", value=specs[0].switchover_to, names=" or ".join(names)),)
    return ()


def check_failover(specs: Specs) -> tuple[ValidationError, ...]:
    """Validate ``etcd_failover_to`` where a data center is lost."""
    names, to = datacenters_of(specs), specs[0].failover_to
    return () if to in names else (invalid("etcd_failover_to", value=to, names=" or ".join(names) or "one of them"),)


def serving(specs: Specs, observed: ObservedHosts) -> tuple[str, ...]:
    """The data centers with votes, as far as the hosts show: one, or both while the sides change. None if these hosts
    all stand by.

    Without a quorum, the members' own files tell. At first, the data center of the first host serves.
    """
    names = datacenters_of(specs)
    members = listed_members(observed.values(), with_quorum=True)
    if members:
        homes = {observed[spec.host].data.member_id: spec.datacenter for spec in specs}
        voting = {homes.get(member.id, "") for member in members if not member.is_learner}
        return tuple(name for name in names if name in voting)
    formed = [spec for spec in specs if observed[spec.host].data.initialised]
    environments = ((spec.datacenter, observed[spec.host].environment) for spec in formed)
    roles = {(name, STANDS_BY in environment) for name, environment in environments if environment is not None}
    if not roles:
        return names[:1]
    voting = {name for name, stands_by in roles if not stands_by} or {*names} - {name for name, _stands_by in roles}
    return tuple(name for name in names if name in voting)


def with_roles(specs: Specs, observed: ObservedHosts, *, changes: bool = False) -> tuple[MemberSpec, ...]:
    """The specs of one cluster, with those that stand by: the learners, while the sides change.

    ``changes``: the run lets ``etcd_switchover_to`` or ``etcd_failover_to`` serve, or restores the cluster, if need be
    where only others are.
    """
    names = datacenters_of(specs)
    if not names:
        limits = [(host.environment or {}).get("ETCD_MAX_LEARNERS") for host in observed.values()]
        return tuple(dataclasses.replace(spec, had_learners=str(MOST_LEARNERS) in limits) for spec in specs)
    voting = serving(specs, observed)
    if changes:
        to = specs[0].failover_to or specs[0].switchover_to
        voting = (to,) if to else voting[:1] or names[:1]
    voters = {member.id for member in listed_members(observed.values()) if not member.is_learner}
    return tuple(
        dataclasses.replace(
            spec,
            stands_by=observed[spec.host].data.member_id not in voters
            if len(voting) > 1
            else spec.datacenter not in voting,
        )
        for spec in specs
    )
