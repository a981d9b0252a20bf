# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan a cluster together with its TLS settings and certificates, and maintain its files on the controller.

This module runs on the controller.
"""

from __future__ import annotations

import dataclasses
import datetime as dt
import typing as t

from ...module_utils._core.branches import COPY
from ...module_utils._core.model import Desired, dataclass_from_mapping
from .._controller_state.identification import identify_cluster
from .._controller_state.ownership import claim, find_cluster_directory, snapshot_copy_directory, with_recorded_ids
from .._controller_state.tls.cluster import trusted_by_members
from .._controller_state.tls.directory import CLIENTS, Directory
from .._controller_state.tls.evidence import is_certified
from .._controller_state.tls.operator import controller_client_urls, with_etcdctl_environment, write_operator_files
from .._controller_state.tls.own import check_user_certificates
from .._controller_state.tls.secure import Secured, plan_cluster_tls, with_connections
from .._controller_state.tls.shared import find_ca_directory
from .._desired.backup import check_foreign_units
from .._desired.member import desired_member
from .._desired.tls import NONE, TlsChange, had_no_tls_by_default, next_change, server_environment
from .._desired.tls_settings import check_tls_settings_take_effect
from .._desired.validation.validate_cluster import check_upgrade_steps
from .._desired.variables import MemberSpec
from .._planner.datacenters.lost_members import find_lost_members
from .._planner.plan import BACKUP, CONVERGE, RESTORE, Plan, PlanOptions, with_certificates
from .._planner.refusals import Refusals
from .._planner.upgrade_steps import plan_upgrade_steps
from .gather_clusters import is_fully_observed, raise_if_invalid
from .split_by_host import Cluster

OpenDirectory = t.Callable[[str], Directory]


class SecuredPlan(t.NamedTuple):
    """A plan, the connections and desired members that it was made for, and the directory with the cluster's CAs."""

    secured: Secured
    desired: tuple[Desired, ...]
    plan: Plan
    directory: Directory


def plan_with_tls(
    cluster: Cluster,
    open_directory: OpenDirectory,
    now: dt.datetime,
    others: tuple[str, ...],
    *,
    check_mode: bool,
) -> SecuredPlan:
    """Choose a cluster's TLS settings, plan with them, and write new CAs on the controller if the plan needs them.

    The order matters. The members get their URLs before their CAs, because the validation compares settings with these
    URLs. The first plan only treats the directory as if it had the new CAs, and nothing is written unless that plan is
    accepted.

    :param others: the names of other clusters' members.
    :raises InvalidInput: the variables or the user's certificates are invalid.
    :raises PlanRefused: the TLS change or the plan is refused.
    """
    complete = is_fully_observed(cluster)
    change = next_change(cluster.specs, cluster.observed, complete=complete)
    cluster = cluster._replace(specs=with_connections(cluster.specs, change, {}))
    schedules = cluster.operation == CONVERGE and not cluster.round
    timers = check_foreign_units(cluster.specs, cluster.observed) if schedules else ()
    steps = [with_connections(specs, change, {}) for specs in (cluster.specs, *cluster.later)]
    raise_if_invalid(cluster, [*cluster.errors, *check_upgrade_steps(steps), *timers])
    errors, notes = check_user_certificates(cluster.specs, cluster.observed, now)
    raise_if_invalid(cluster, errors)
    refuse_cutting_off_clients(cluster, change)
    spec = cluster.specs[0]
    directory = open_directory(spec.tls_dir)
    joining = map(desired_member, cluster.specs) if spec.datacenter else ()
    lost = find_lost_members(cluster.observed.values(), joining, spec.remove)

    def secured_and_planned() -> tuple[Secured, tuple[Desired, ...], Plan]:
        """Return the TLS settings for the CA directory as it is now, the desired members, and their plan."""
        secured = plan_cluster_tls(
            cluster.specs,
            cluster.observed,
            change,
            directory,
            now,
            complete=complete,
            new_authority=spec.tls_new_authority and not cluster.round,
            has_lost_members=bool(lost),
            refusals=Refusals(cluster.name, again=cluster.round > 0),
        )
        desired = tuple(map(desired_member, secured.specs))
        return secured, desired, make_plan(cluster, secured, desired, others, check_mode=check_mode)

    secured, desired, cluster_plan = secured_and_planned()
    if cluster_plan.kind == "bootstrap":
        raise_if_invalid(cluster, check_tls_settings_take_effect(cluster.specs))
    if secured.update is not None and cluster_plan.turns and not check_mode:
        # Claim the directory first, because a later run does not use CAs in a directory without an owner.
        claim(spec.tls_dir, cluster.owner, complete=complete)
        directory.apply(secured.update, now)
        notes += secured.update_notes
        secured, desired, cluster_plan = secured_and_planned()
    notes += secured.update_notes
    return SecuredPlan(dataclasses.replace(secured, notes=(*notes, *secured.notes)), desired, cluster_plan, directory)


def warn_of_ineffective_tls_settings(cluster: Cluster) -> list[str]:
    """Return the Ansible warnings about TLS settings that cannot take effect, given specs with ``connections``."""
    errors = () if cluster.round else check_tls_settings_take_effect(cluster.specs)
    return [f"cluster {cluster.name}: {error.subject}: {error.problem}" for error in errors]


def with_tls_mode_of_original(cluster: Cluster, open_directory: OpenDirectory) -> Cluster:
    """Return the cluster with TLS turned off if it restores, on empty hosts, what an earlier version created that way.

    A backup does not say whether its cluster used TLS, but a cluster with managed TLS has left its CAs.
    """
    spec = cluster.specs[0]
    if cluster.operation != RESTORE or spec.tls or not had_no_tls_by_default(cluster.specs):
        return cluster
    hosts = [host for host in cluster.observed.values() if not host.unused]
    if any(server_environment(host) or host.data.peer_urls for host in hosts):
        return cluster
    directory = open_directory(spec.tls_dir)
    if directory.is_named and directory.trusts() is not None:
        return cluster
    return cluster._replace(specs=tuple(dataclasses.replace(member, tls=NONE) for member in cluster.specs))


def make_plan(
    cluster: Cluster, secured: Secured, desired: t.Sequence[Desired], others: tuple[str, ...], *, check_mode: bool
) -> Plan:
    """Return a cluster's plan, with a first turn for new certificates and with forecasts of later upgrade steps.

    :param desired: the members that follow from ``secured.specs``.
    :param others: the names of other clusters' members.
    :raises PlanRefused: the plan is refused.
    """
    if secured.needed.expired and cluster.operation == CONVERGE:
        # The members cannot connect to each other, so the rest is planned once they have new certificates.
        return with_certificates(Plan(cluster.name, "certificates"), secured.needed.reasons)
    options = plan_options(cluster, secured.specs[0], others, check_mode=check_mode)
    specs = {spec.host: spec for spec in secured.specs}

    def rename(member: Desired, name: str) -> Desired:
        """Return the desired member that follows from the host's spec with another name."""
        return desired_member(dataclasses.replace(specs[member.host], name=name))

    later = [
        [desired_member(dataclasses.replace(spec, connections=specs[spec.host].connections)) for spec in step]
        for step in cluster.later
    ]
    cluster_plan = plan_upgrade_steps([desired, *later], cluster.observed, cluster.absent, options, rename)
    return with_certificates(cluster_plan, secured.needed.reasons)


def plan_options(
    cluster: Cluster, spec: MemberSpec, others: tuple[str, ...], *, check_mode: bool = False
) -> PlanOptions:
    """Return the planner's options from one member's spec. These variables are the same for all members.

    :param others: the names of other clusters' members.
    """
    return dataclass_from_mapping(
        PlanOptions,
        vars(spec),
        cluster=cluster.name,
        users=bool(spec.auth_user),
        size=spec.discovery_size if spec.bootstrap == "discovery" else 0,
        again=cluster.round > 0,
        elsewhere=others,
        operation=cluster.operation,
        source=cluster.source,
        keys=spec.restore_keys or (),
        overwrite_keys=spec.restore_keys_overwrite,
        delete_keys=spec.restore_keys_delete,
        restore_skip_entries=spec.restore_skip_entries,
        delete_data=spec.destroy_data,
        check_mode=check_mode,
    )


def refuse_cutting_off_clients(cluster: Cluster, change: TlsChange) -> None:
    """Raise ``PlanRefused`` if a TLS change would cut off the cluster's clients, unless downtime is allowed."""
    if cluster.specs[0].allow_downtime:
        return
    refusals = Refusals(cluster.name, again=cluster.round > 0)
    if change.cut_off:
        served = "with" if change.mode == NONE else "without"
        refusals.add("clients-would-be-cut-off/mode", ", ".join(change.cut_off), served=served)
    if change.open:
        refusals.add("clients-would-be-cut-off/certificate", ", ".join(change.open))
    refusals.raise_if_any()


def with_own_backup_directory(cluster: Cluster, inventories: t.Collection[str]) -> Cluster:
    """Return the cluster with its ``owner`` identity, and with its own directory for snapshot copies on the controller.

    The directory is only determined for a backup or a restore, and becomes ``backup_fetch_dir`` of all specs.

    :param inventories: the inventory files that contain the cluster's hosts.
    :raises InvalidInput: in a backup, it is not certain which cluster owns the directory for snapshot copies.
    """
    spec = cluster.specs[0]
    owner = identify_cluster(cluster.name, cluster.specs, cluster.observed, inventories)
    is_new_copy = cluster.operation == RESTORE and spec.restore_as == COPY and not owner.ids
    if cluster.operation not in (BACKUP, RESTORE) or is_new_copy:  # a copy must not inherit its original's record
        return cluster._replace(owner=owner)
    authorities = find_cluster_directory(spec.tls_dir, owner, asks=False)[0]
    owner = with_recorded_ids(owner, authorities)
    copies = snapshot_copy_directory(spec.backup_fetch_dir, owner, authorities, reads=cluster.operation == RESTORE)
    specs = tuple(dataclasses.replace(member_spec, backup_fetch_dir=copies) for member_spec in cluster.specs)
    return cluster._replace(specs=specs, owner=with_recorded_ids(owner, copies))


def with_own_ca_directory(cluster: Cluster, open_directory: OpenDirectory, *, check_mode: bool) -> tuple[Cluster, str]:
    """Return the cluster with ``tls_dir`` set to its own CA directory, and a note for the user or an empty string.

    Outside check mode, this may record the directory's owner, or copy a directory that another cluster shares.
    ``tls_new_authority`` is set if the CAs in the directory must be replaced.

    :raises InvalidInput: it is not certain which cluster owns the CAs next to the inventory.
    """
    spec, restores = cluster.specs[0], cluster.operation == RESTORE
    if not next_change(cluster.specs, cluster.observed).files or (restores and not cluster.source.kind):
        return cluster, ""
    accepted = trusted_by_members(cluster.specs, cluster.observed).get(CLIENTS, ())
    restored = cluster.source.cluster.identity if restores else None
    own = find_ca_directory(
        spec.tls_dir,
        cluster.owner,
        accepted,
        open_directory,
        is_certified=lambda authorities: any(
            is_certified(member, cluster.observed[member.host], authorities) for member in cluster.specs
        ),
        restored=restored,
        is_copy=restores and spec.restore_as == COPY,
        check_mode=check_mode,
    )
    changes: dict[str, t.Any] = {"tls_dir": own.path, "tls_new_authority": spec.tls_new_authority or own.replaces}
    specs = tuple(dataclasses.replace(member_spec, **changes) for member_spec in cluster.specs)
    return cluster._replace(specs=specs), "" if cluster.round else own.note


def update_operator_files(
    directory: Directory, cluster: Cluster, desired: t.Sequence[Desired], now: dt.datetime
) -> t.Iterator[str]:
    """Update the operator's client files in the CA directory, and encrypt its keys if there is a vault password.

    If the directory outlasts the run, the cluster is recorded as its owner. Nothing is written until the caller
    iterates over the notes that this function yields.
    """
    if not directory.is_kept:
        return
    claim(cluster.specs[0].tls_dir, cluster.owner, complete=is_fully_observed(cluster))
    if directory.encrypt_keys():
        yield (
            f"the keys in {directory.path} were in clear text, and are now encrypted with the vault password. If "
            "they have been in a repository, replace them: -e etcd_tls_new_authority=true"
        )
    if not write_operator_files(directory, controller_client_urls(cluster.specs, desired), now):
        return
    yield f"to use the cluster from here: {with_etcdctl_environment(directory, 'etcdctl member list')}"
    if not directory.encrypts:
        yield (
            f"{directory.path} has the keys of the cluster's certificate authorities: keep it secret, and keep a "
            "copy. They are not encrypted, since this run has no vault password"
        )
