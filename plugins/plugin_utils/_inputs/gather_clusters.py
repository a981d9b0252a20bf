# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collect what a run knows about each cluster: its hosts, and their variables for each version of an upgrade.

This module runs on the controller.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.errors import Refused
from ...module_utils._core.model import ObservedHost, ValidationError
from ...module_utils._core.version import Version
from .._ansible.hosts import PlayHost
from .._ansible.inventory_dir import common_default_directory
from .._desired.datacenters import with_standby_roles
from .._desired.errors import make_fatal_error, make_validation_error
from .._desired.member import (
    default_member_version,
    joining_address,
    with_apparmor,
    with_hosts_entries,
    with_newer_data,
)
from .._desired.parse import parse_member_spec
from .._desired.settings.former_settings import translate_settings
from .._desired.spec_fields import cluster_values
from .._desired.validation.validate_cluster import check_conflicts_between_clusters
from .._desired.variables import MemberSpec
from .._planner.hosts.roster import HAS_FAILED_EARLIER
from .._planner.plan import BACKUP, CONVERGE, RESTORE, SWITCHOVER, AbsentHost, Operation
from .._planner.refusals import refusal_headline
from .._planner.upgrade_steps import list_intermediate_versions
from .cluster import Cluster

# Takes a host, an etcd version and a default address, and returns the host's variables by the field names of its spec.
Evaluate = t.Callable[[str, str, str], t.Mapping[str, t.Any]]


def gather_cluster(
    name: str,
    hosts: t.Sequence[PlayHost],
    errors: t.Sequence[ValidationError],
    evaluate: Evaluate,
    *,
    operation: Operation = CONVERGE,
    rounds: int = 0,
) -> Cluster:
    """Return the ``Cluster`` with this name: its observed and absent hosts, their specs, and the errors in the specs.

    :param hosts: the hosts of all clusters.
    :param errors: conflicts between this cluster and other clusters.
    :param evaluate: evaluates a host's variables for an etcd version and a default address.
    :param rounds: how many plans this run has made for the cluster before.
    :raises Refused: a host of the cluster has failed, except in the observation for a backup.
    """
    members = [host for host in hosts if host.known.cluster == name]
    absent = [host for host in members if host.absent]
    headline = refusal_headline(name, again=rounds > 0)
    failed = [host for host in absent if host.absent == HAS_FAILED_EARLIER]
    if failed:
        is_own_failure = all(host.was_in_earlier_play for host in failed)
        code = "etcd_hosts/failed-in-playbook" if is_own_failure else "etcd_hosts/failed"
        raise make_fatal_error(code, Refused, headline=headline, failed=", ".join(host.known.host for host in failed))
    unobserved = [host.known.host for host in absent if host.failed]
    if unobserved and operation != BACKUP:
        raise make_fatal_error("etcd_hosts/unobserved", Refused, headline=headline, failed=", ".join(unobserved))
    observed = {host.known.host: host.observed for host in members if host.observed is not None}
    present = [host for host in members if host.known.host in observed]
    steps, found = build_specs(present, observed, evaluate, in_steps=operation == CONVERGE)
    changes = operation in (RESTORE, SWITCHOVER)
    first, *later = (with_standby_roles(with_shared_directories(specs), observed, changes=changes) for specs in steps)
    return Cluster(
        name,
        first,
        observed,
        tuple(AbsentHost(host.known.host, host.known.name, host.absent) for host in absent),
        tuple(host.known.name for host in hosts if host.known.cluster != name),
        (*errors, *found),
        rounds,
        operation,
        later=tuple(later),
        copy_directories=tuple(sorted({spec.backup_fetch_dir for spec in steps[0]} - {""})),
    )


def build_specs(
    members: t.Sequence[PlayHost],
    observed: t.Mapping[str, ObservedHost],
    evaluate: Evaluate,
    *,
    in_steps: bool,
) -> tuple[list[list[MemberSpec]], tuple[ValidationError, ...]]:
    """Return the specs of a cluster's observed hosts for each step of an upgrade, and the errors in these specs.

    The last list of specs is the desired state. Without ``in_steps``, it is the only list. Hosts with invalid variables
    are left out.

    The version of a host without ``etcd_version`` depends on its cluster, and so does the address of a new host without
    ``etcd_address``.
    """
    errors: dict[ValidationError, None] = {}

    def spec_of(host: PlayHost, version: str) -> MemberSpec | None:
        """Return a host's spec for an etcd version, or ``None`` if the variables are invalid, and record the errors."""
        known = host.known
        address = joining_address(observed[known.host], observed.values()) or host.address
        if (version, address) == (str((host.spec or {}).get("version")), host.address):
            spec, wrong = host.parsed_spec
        else:
            spec, wrong = parse_member_spec(known.host, known.machine, evaluate(known.host, version, address))
        errors.update(dict.fromkeys(wrong))
        return spec

    specs: list[tuple[PlayHost, MemberSpec]] = []
    for host in members:
        spec = spec_of(host, str((host.spec or {}).get("version")))
        if spec is not None and host.follows:
            spec = spec_of(host, default_member_version(spec, observed[spec.host], observed.values()))
        if spec is not None:
            specs.append((host, spec))
    steps = [
        [
            dataclasses.replace(former, settings=translate_settings(Version.parse(former.version), former.settings))
            for host, spec in specs
            for former in [spec_of(host, version_at_step(version, spec.version, host.version))]
            if former is not None
        ]
        for version in (plan_upgrade_versions(specs) if in_steps else ())
    ]
    desired = [with_newer_data(spec, observed[spec.host]) for _host, spec in specs]
    stages = [[with_hosts_entries(spec, stage, observed[spec.host]) for spec in stage] for stage in (*steps, desired)]
    return [[with_apparmor(spec, observed[spec.host]) for spec in stage] for stage in stages], tuple(errors)


def plan_upgrade_versions(members: t.Sequence[tuple[PlayHost, MemberSpec]]) -> tuple[str, ...]:
    """Return the intermediate versions of an upgrade from the lowest current version to the highest desired version.

    If the cluster has no quorum or has an unmanaged server, a result that is not empty begins with the lowest current
    version, so that the cluster is started or adopted before it is upgraded.
    """
    present = list(filter(None, (Version.parse_or_none(host.version) for host, _spec in members)))
    desired = list(filter(None, (Version.parse_or_none(spec.version) for _host, spec in members)))
    if not present or not desired or not all(spec.managed_release for _host, spec in members):
        return ()
    common = cluster_values([spec for _host, spec in members])
    through = filter(None, map(Version.parse_or_none, common.upgrade_through))
    versions = list_intermediate_versions(min(present), max(desired), through)
    running = [host.observed for host, _spec in members if host.version and host.observed is not None]
    serves = any(observed.local is not None and observed.local.members for observed in running)
    is_managed = all(observed.files.environment is not None for observed in running)
    return tuple(map(str, versions if (serves and is_managed) or not versions else (min(present), *versions)))


def version_at_step(step: str, desired: str, present: str) -> str:
    """Return a host's version at an upgrade step: the lower of ``step`` and ``desired``, or ``present`` if higher.

    A version that is empty or invalid is ignored, but ``step`` or ``desired`` must be valid.
    """
    versions = [Version.parse_or_none(text) for text in (step, desired, present)]
    ahead = min(filter(None, versions[:2]))
    return str(max(ahead, versions[2] or ahead))


def with_shared_directories(specs: t.Sequence[MemberSpec]) -> tuple[MemberSpec, ...]:
    """Return the specs with one common TLS directory and one common backup directory on the controller.

    The default directories differ if the cluster's hosts are in several inventories.
    """
    places = {
        name: common_default_directory([getattr(spec, name) for spec in specs])
        for name in ("tls_dir", "backup_fetch_dir")
    }
    changes: dict[str, t.Any] = {name: path for name, path in places.items() if path}
    return tuple(dataclasses.replace(spec, **changes) for spec in specs)


def read_spec(host: PlayHost) -> MemberSpec | None:
    """Return the spec of a host, or ``None`` if the host is absent or has errors, which its cluster's plan reports."""
    return host.parsed_spec[0]


def find_cluster_conflicts(hosts: t.Sequence[PlayHost]) -> dict[str, list[ValidationError]]:
    """Return the conflicts between clusters, by the name of each affected cluster.

    Examples are a shared port, and one running cluster whose hosts have different cluster names.
    """
    errors: dict[str, list[ValidationError]] = {}
    for found in (
        check_conflicts_between_clusters(list(filter(None, map(read_spec, hosts)))),
        find_divided_clusters(hosts),
    ):
        for cluster, problems in found.items():
            errors.setdefault(cluster, []).extend(problems)
    return errors


def find_divided_clusters(hosts: t.Sequence[PlayHost]) -> dict[str, tuple[ValidationError, ...]]:
    """Return an error, by cluster name, if the hosts of one running cluster differ in ``etcd_cluster_name``.

    A plan for one of these names could stop a majority of the members. Clusters are compared by the IDs of all their
    members. Single-member clusters are ignored, because they may all have the same IDs if they were created at
    localhost.
    """
    clusters_by_members: dict[frozenset[str], dict[str, list[str]]] = {}
    for host in hosts:
        local = host.observed.local if host.observed is not None else None
        members = frozenset(member.id for member in (local.members or local.last_known or ())) if local else frozenset()
        if len(members) > 1:
            clusters_by_members.setdefault(members, {}).setdefault(host.known.cluster, []).append(host.known.host)
    errors: dict[str, tuple[ValidationError, ...]] = {}
    for names in clusters_by_members.values():
        if len(names) > 1:
            listed = " and ".join(f"{name} ({', '.join(theirs)})" for name, theirs in names.items())
            error = make_validation_error("etcd_cluster_name/several", listed=listed)
            errors.update(dict.fromkeys(names, (error,)))
    return errors


def warn_of_skipped_clusters(hosts: t.Sequence[PlayHost], *, destroys: bool) -> list[str]:
    """Return a warning for each cluster that the variables ask to change, although none of its hosts was observed."""
    planned = {host.known.cluster for host in hosts if host.spec is not None}
    skipped = [host for host in hosts if host.known.cluster not in planned]
    if not skipped:
        return []
    specs = list(filter(None, map(read_spec, hosts)))
    planned_names = {host.known.name for host in hosts if host.known.cluster in planned}
    warnings: dict[str, str] = {}
    for host in skipped:
        cluster, name = host.known.cluster, host.known.name
        why = f"because no host of the cluster {cluster} is in this run: {host.known.host} {host.absent}"
        if destroys:
            if any(cluster in spec.destroy for spec in specs):
                warnings.setdefault(cluster, f"{cluster} (etcd_destroy) is not destroyed, {why}")
        elif name not in planned_names and any(name in (*spec.remove, *spec.replace) for spec in specs):
            warnings[name] = f"{name} is neither removed nor replaced, {why}"
    return list(warnings.values())
