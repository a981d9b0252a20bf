# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validate the variables for data centers and fencing, and decide which data center is the primary.

The roles come from etcd's member list and not from the inventory, so nothing has to be edited after a switchover or a
failover. This module does no I/O.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.quorum import listed_members
from ...module_utils._core.model import ValidationError
from ...module_utils._core.settings.environment import STANDS_BY
from ...module_utils._core.version import Version
from .errors import make_validation_error
from .spec_fields import cluster_values
from .variables import MAX_LEARNERS, MIN_FENCING_VERSION, MemberSpec, ObservedHosts, Specs

_MIN_STANDBY_VERSION = Version(3, 6, 0)  # earlier releases allow a single learner


def datacenter_names(specs: Specs) -> tuple[str, ...]:
    """Return the distinct names of the members' data centers, in inventory order."""
    return tuple(dict.fromkeys(spec.datacenter for spec in specs if spec.datacenter))


def check_datacenters(specs: Specs) -> t.Iterator[ValidationError]:
    """Yield the errors in ``etcd_datacenter`` of the members of one cluster."""
    names = datacenter_names(specs)
    unset = [spec.host for spec in specs if not spec.datacenter]
    if names and unset:
        yield make_validation_error("etcd_datacenter/unset", hosts=", ".join(unset))
    if len(names) > 2:
        yield make_validation_error("etcd_datacenter/many", names=", ".join(names))
    if len(names) > 1 and cluster_values(specs).bootstrap != "static":
        yield make_validation_error("etcd_datacenter/bootstrap", bootstrap=cluster_values(specs).bootstrap)
    old = _list_older_versions([spec for spec in specs if spec.datacenter], _MIN_STANDBY_VERSION)
    if old:
        yield make_validation_error("etcd_datacenter/version", versions=", ".join(old))


def check_fencing(specs: Specs, absent_datacenters: t.Iterable[str] = ()) -> t.Iterator[ValidationError]:
    """Yield the errors in ``etcd_fencing``. ``absent_datacenters`` has the data centers of the absent hosts."""
    if any(spec.fencing is False for spec in specs) and len({*datacenter_names(specs), *absent_datacenters} - {""}) > 1:
        yield make_validation_error("etcd_fencing/datacenters")
    without_unit = [spec.host for spec in specs if spec.fencing and spec.deployment == "procfile"]
    if without_unit:
        yield make_validation_error("etcd_fencing/procfile", hosts=", ".join(without_unit))
    old = _list_older_versions([spec for spec in specs if spec.fencing], MIN_FENCING_VERSION)
    if old:
        yield make_validation_error("etcd_fencing/version", versions=", ".join(old))


def _list_older_versions(specs: Specs, minimum: Version) -> list[str]:
    """Return ``HOST: VERSION`` for each member whose desired version is older than ``minimum``."""
    versions = [(spec.host, Version.parse_or_none(spec.version)) for spec in specs]
    return [f"{host}: {version}" for host, version in versions if version is not None and version < minimum]


def check_switchover(specs: Specs) -> tuple[ValidationError, ...]:
    """Return an error unless the hosts are in two data centers and ``etcd_switchover_to`` names one of the two."""
    names = datacenter_names(specs)
    if len(names) < 2:
        return (make_validation_error("etcd_switchover_to/alone"),)
    to = cluster_values(specs).switchover_to
    if to not in names:
        return (make_validation_error("etcd_switchover_to/unknown", value=to, names=" or ".join(names)),)
    return ()


def check_failover(specs: Specs) -> tuple[ValidationError, ...]:
    """Return an error unless ``etcd_failover_to`` names the data center of at least one of these hosts."""
    names, to = datacenter_names(specs), cluster_values(specs).failover_to
    return (
        ()
        if to in names
        else (make_validation_error("etcd_failover_to", value=to, names=" or ".join(names) or "one of them"),)
    )


def is_left_behind(datacenter: str, failover_to: str, names: t.Container[str]) -> bool:
    """Return whether a failover may continue without a data center, given the ``names`` of all data centers.

    A failover to an unknown data center leaves nothing behind, so that the run fails even if it reaches no host.
    """
    return bool(failover_to) and failover_to in names and datacenter not in ("", failover_to)


def voting_datacenters(specs: Specs, observed: ObservedHosts) -> tuple[str, ...]:
    """Return the names of the data centers of these hosts that have voters.

    That is normally one data center, and both during a switchover. The result is empty if all of these hosts are
    standby members.
    """
    names = datacenter_names(specs)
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


def with_standby_roles(specs: Specs, observed: ObservedHosts, *, changes: bool = False) -> tuple[MemberSpec, ...]:
    """Return the specs of one cluster with ``stands_by`` set for the members of a data center without voters.

    In a cluster without data centers, only ``had_learners`` is set.

    :param changes: whether the run is a switchover, a failover or a restore. All members outside the primary data
        center are then standby members.
    """
    names = datacenter_names(specs)
    if not names:
        limits = [(host.environment or {}).get("ETCD_MAX_LEARNERS") for host in observed.values()]
        return tuple(dataclasses.replace(spec, had_learners=str(MAX_LEARNERS) in limits) for spec in specs)
    voting = voting_datacenters(specs, observed)
    if changes:
        common = cluster_values(specs)
        to = common.failover_to or common.switchover_to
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
