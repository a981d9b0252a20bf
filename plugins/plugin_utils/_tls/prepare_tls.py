# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose a cluster's TLS settings and certificates, and maintain its CA directory on the controller.

This module runs on the controller.
"""

from __future__ import annotations

import contextlib
import dataclasses
import datetime as dt
import os
import typing as t

from ...module_utils._core.address import is_loopback
from ...module_utils._core.branches import COPY
from ...module_utils._core.errors import Refused
from ...module_utils._core.model import Desired
from .._backups.schedule_tasks import check_schedules
from .._controller_state.ownership import claim
from .._desired.member import desired_member
from .._desired.plain_clients import list_closed_plain_urls
from .._desired.spec_fields import cluster_values
from .._desired.tls import (
    NONE,
    TLS,
    TlsChange,
    is_mode_of_restore_undecided,
    list_ambiguous_settings,
    next_change,
    shows_tls,
)
from .._desired.tls_settings import TlsSettingFault, describe_faults, list_tls_setting_faults
from .._desired.validation.validate_cluster import check_upgrade_steps
from .._desired.variables import listen_address
from .._inputs.cluster import Cluster, is_fully_observed, list_unreached_members, raise_if_invalid
from .._inputs.plan_options import plan_options
from .._planner.hosts.removal_targets import is_forgotten
from .._planner.left_behind_members import find_left_behind_members, list_desired_addresses
from .._planner.plan import CONVERGE, RESTORE, Plan
from .._planner.protection import find_tls_losses
from .._planner.refusals import Refusals
from .advice import (
    advise_on_changed_files,
    advise_on_rotation,
    describe_plaintext_keys,
    preview_key_protection,
    warn_of_ci_job,
)
from .cipher_suites import list_cipher_suite_faults
from .client_access import list_unrecorded_revocations, plan_client_access, record_requested_revocations
from .client_names import list_client_name_faults
from .cluster import trusted_by_members
from .directory import CLIENTS, Directory, Update
from .evidence import is_certified
from .lockout import describe_rejected_clients
from .operator import controller_client_urls, with_etcdctl_environment, write_operator_files
from .own import check_user_certificates
from .secure import Secured, plan_cluster_tls, with_connections
from .setting_faults import without_new_faults
from .shared import find_ca_directory

OpenDirectory = t.Callable[[str], Directory]


@dataclasses.dataclass(frozen=True)
class PreparedTls:
    """A validated cluster whose members have their URLs, but not yet their CAs.

    :ivar notes: the notes about the user's own certificates and TLS settings.
    :ivar faults: the faulty TLS settings, for which only the planner can tell whether the cluster is new.
    """

    cluster: Cluster
    change: TlsChange
    directory: Directory
    now: dt.datetime
    notes: tuple[str, ...]
    faults: tuple[TlsSettingFault, ...]

    def choose_certificates(self) -> Secured:
        """Return the TLS settings for the CA directory as it is now, without writing anything."""
        cluster, common = self.cluster, cluster_values(self.cluster.specs)
        secured = plan_cluster_tls(
            cluster.specs,
            cluster.observed,
            self.change,
            self.directory,
            self.now,
            complete=is_fully_observed(cluster),
            new_authority=common.tls_new_authority and not cluster.round,
            has_left_behind_members=_has_fenced_left_behind_members(cluster),
            refusals=Refusals(cluster.name, again=cluster.round > 0),
        )
        return plan_client_access(secured, cluster, self.directory, self.now)

    def write_cas(self, update: Update) -> None:
        """Write new CAs on the controller."""
        # Claim the directory first, because a later run does not use CAs in a directory without an owner.
        claim(cluster_values(self.cluster.specs).tls_dir, self.cluster.owner, complete=is_fully_observed(self.cluster))
        self.directory.apply(update, self.now)


def _has_fenced_left_behind_members(cluster: Cluster) -> bool:
    """Return whether strict fencing must still stop left-behind members, which only know the previous CA."""
    if not any(spec.has_strict_fencing for spec in cluster.specs):
        return False
    joining = list(map(desired_member, cluster.specs))
    taken = list_desired_addresses(joining, cluster.observed)
    left_behind = find_left_behind_members(cluster.observed.values(), joining, taken=taken)
    options = plan_options(cluster, ())
    return any(member.is_fenced and not is_forgotten(member, options) for member in left_behind)


def prepare_tls(cluster: Cluster, open_directory: OpenDirectory, now: dt.datetime) -> PreparedTls:
    """Choose the members' URLs, and then validate the cluster, whose settings are compared with these URLs.

    :raises InvalidInput: the variables or the user's certificates are invalid.
    :raises PlanRefused: the TLS change is refused.
    """
    change = next_change(cluster.specs, cluster.observed, complete=is_fully_observed(cluster))
    cluster = cluster._replace(specs=with_connections(cluster.specs, change, {}))
    schedules = cluster.operation == CONVERGE and not cluster.round
    timers = check_schedules(cluster.specs, cluster.observed) if schedules else ()
    steps = [with_connections(specs, change, {}) for specs in (cluster.specs, *cluster.later)]
    raise_if_invalid(cluster, [*cluster.errors, *check_upgrade_steps(steps), *timers])
    errors, notes = check_user_certificates(cluster.specs, cluster.observed, now)
    raise_if_invalid(cluster, errors)
    directory = open_directory(cluster_values(cluster.specs).tls_dir)
    faults = (*_list_setting_faults(cluster), *list_client_name_faults(cluster.specs, cluster.observed, directory))
    cluster, omissions = without_new_faults(cluster, faults)
    refuse_cutting_off_clients(cluster, change)
    return PreparedTls(cluster, change, directory, now, (*notes, *omissions), faults)


def _list_setting_faults(cluster: Cluster) -> list[TlsSettingFault]:
    return [*list_tls_setting_faults(cluster.specs), *list_cipher_suite_faults(cluster.specs, cluster.observed)]


def warn_of_ineffective_tls_settings(cluster: Cluster) -> list[str]:
    """Return the Ansible warnings about TLS settings that cannot take effect, given specs with ``connections``."""
    errors = () if cluster.round else describe_faults(_list_setting_faults(cluster))
    return [f"cluster {cluster.name}: {error}" for error in errors]


def with_tls_mode_of_restore(cluster: Cluster, open_directory: OpenDirectory) -> Cluster:
    """Return the cluster with ``etcd_tls`` turned on if it restores, on unconfigured hosts, a cluster that had TLS.

    A backup never turns TLS off, because a drill or a copy may be in a less protected network than its original.

    :raises PlanRefused: nothing shows that the cluster had TLS, and the default of a new cluster may be wrong.
    """
    if cluster.operation != RESTORE or not cluster.source.kind:
        return cluster
    if not is_mode_of_restore_undecided(cluster.specs, cluster.observed):
        return cluster
    directory = open_directory(cluster_values(cluster.specs).tls_dir)
    had_tls = cluster.source.has_peer_tls or shows_tls(cluster.specs, cluster.observed)
    if had_tls or (directory.is_named and directory.trusts() is not None):
        return cluster._replace(specs=tuple(dataclasses.replace(spec, tls=TLS) for spec in cluster.specs))
    refusals = Refusals(cluster.name)
    settings = list_ambiguous_settings(cluster.specs)
    if settings:
        refusals.refuse("tls-mode-unknown/settings", cluster.name, settings=", ".join(settings))
    exposed = [spec.host for spec in cluster.specs if not is_loopback(listen_address(spec))]
    if exposed and next_change(cluster.specs, cluster.observed).mode == NONE:
        refusals.refuse("tls-mode-unknown/listener", ", ".join(exposed))
    return cluster


def refuse_losing_tls(cluster: Cluster, cluster_plan: Plan, desired: t.Sequence[Desired]) -> None:
    """Raise ``PlanRefused`` if the plan turns TLS off or makes it optional, although ``etcd_tls`` is unset."""
    if cluster_values(cluster.specs).tls:
        return
    refusals = Refusals(cluster.name, again=cluster.round > 0)
    for side, hosts in find_tls_losses(cluster_plan, desired, cluster.observed).items():
        refusals.add("tls-would-go-off", ", ".join(hosts), side=side.name)
    refusals.raise_if_any()


def refuse_cutting_off_clients(cluster: Cluster, change: TlsChange) -> None:
    """Raise ``PlanRefused`` if a TLS change would cut off the cluster's clients, unless downtime is allowed."""
    if cluster_values(cluster.specs).allow_downtime:
        return
    refusals = Refusals(cluster.name, again=cluster.round > 0)
    if change.cut_off:
        served = "with" if change.mode == NONE else "without"
        refusals.add("clients-would-be-cut-off/mode", ", ".join(change.cut_off), served=served)
    for spec in (spec for spec in cluster.specs if spec.host not in change.cut_off):
        closed_urls = list_closed_plain_urls(spec, cluster.observed[spec.host])
        if closed_urls:
            refusals.add("clients-would-be-cut-off/listener", spec.host, urls=", ".join(closed_urls))
    if change.open:
        refusals.add("clients-would-be-cut-off/certificate", ", ".join(change.open))
    refusals.raise_if_any()


def with_own_ca_directory(cluster: Cluster, open_directory: OpenDirectory, *, check_mode: bool) -> tuple[Cluster, str]:
    """Return the cluster with ``tls_dir`` set to its own CA directory, and a note for the user or an empty string.

    Outside check mode, this may record the directory's owner, or copy a directory that another cluster shares.
    ``tls_new_authority`` is set if the CAs in the directory must be replaced.

    :raises InvalidInput: it is not certain which cluster owns the CAs next to the inventory.
    """
    common, restores = cluster_values(cluster.specs), cluster.operation == RESTORE
    if not next_change(cluster.specs, cluster.observed).files or (restores and not cluster.source.kind):
        return cluster, ""
    accepted = trusted_by_members(cluster.specs, cluster.observed).get(CLIENTS, ())
    restored = cluster.source.cluster.identity if restores else None
    own = find_ca_directory(
        common.tls_dir,
        cluster.owner,
        accepted,
        open_directory,
        is_certified=lambda authorities: any(
            is_certified(member, cluster.observed[member.host], authorities) for member in cluster.specs
        ),
        restored=restored,
        is_copy=restores and common.restore_as == COPY,
        check_mode=check_mode,
    )
    changes: dict[str, t.Any] = {"tls_dir": own.path, "tls_new_authority": common.tls_new_authority or own.replaces}
    specs = tuple(dataclasses.replace(member_spec, **changes) for member_spec in cluster.specs)
    return cluster._replace(specs=specs, has_copied_cas=own.is_copied), "" if cluster.round else own.note


class CaAdvice(t.NamedTuple):
    """The notes of a plan about its changes of CAs, and the summary's advice on the ``files`` and the ``rotation``."""

    notes: t.Sequence[str] = ()
    files: str = ""
    rotation: str = ""
    rotation_after_failure: str = ""
    rejected_clients: str = ""


def advise_on_cas(
    cluster: Cluster, plan: Plan, secured: Secured, directory: Directory, *, check_mode: bool, install_only: bool
) -> CaAdvice:
    """Return what the user must know about the CAs. Call this before ``update_operator_files`` encrypts the keys."""
    if not secured.trusts:
        return CaAdvice()
    writes_cas = secured.writes_cas or cluster.has_copied_cas
    notes = warn_of_ci_job(directory, os.environ) if writes_cas and not cluster.round else []
    serves_tls = any("https" in spec.connections.clients for spec in secured.specs)
    if check_mode:
        return CaAdvice([*notes, *preview_key_protection(directory)] if serves_tls else notes)
    encrypts_keys = serves_tls and directory.is_kept and directory.has_keys_to_encrypt()
    changes_files = writes_cas or encrypts_keys or list_unrecorded_revocations(cluster, directory)
    return CaAdvice(
        notes,
        files=advise_on_changed_files(directory) if changes_files else "",
        rotation=advise_on_rotation(
            secured,
            directory,
            reaches_all_members=_reaches_all_members(cluster, plan) and not install_only,
            has_left_behind_members=_has_fenced_left_behind_members(cluster),
        ),
        rotation_after_failure=advise_on_rotation(secured, directory, reaches_all_members=False),
        rejected_clients=describe_rejected_clients(cluster.observed.values()) if cluster.round else "",
    )


def _reaches_all_members(cluster: Cluster, plan: Plan) -> bool:
    """Return whether every member that remains after the plan is on an observed host."""
    steps = [step for turn in plan.turns for step in turn.steps]
    leaving = {*plan.targets.hosts, *(step.removed_label for step in steps)}
    keeps_absent_host = any(leaving.isdisjoint((absent.host, absent.name)) for absent in cluster.absent)
    return not keeps_absent_host and not list_unreached_members(cluster, plan)


def update_operator_files(
    directory: Directory, cluster: Cluster, desired: t.Sequence[Desired], now: dt.datetime
) -> t.Iterator[str]:
    """Update the operator's client files in the CA directory, and encrypt its keys if there is a vault password.

    If the directory outlasts the run, the cluster is recorded as its owner. Nothing is written until the caller
    iterates over the notes that this function yields.
    """
    if not directory.is_kept:
        return
    claim(cluster_values(cluster.specs).tls_dir, cluster.owner, complete=is_fully_observed(cluster))
    if directory.encrypt_keys():
        yield (
            f"the keys in {directory.path} were in clear text, and are now encrypted with the vault password. If "
            "they have been in a repository, replace them: -e etcd_tls_new_authority=true"
        )
    record_requested_revocations(cluster, directory)
    ignores_further_keys = False
    with contextlib.suppress(Refused):  # a read-only directory must not stop a run
        ignores_further_keys = directory.ignore_plaintext_keys()
    is_first_run = write_operator_files(directory, controller_client_urls(cluster.specs, desired), now)
    if is_first_run:
        yield f"to use the cluster from here: {with_etcdctl_environment(directory, 'etcdctl member list')}"
    if ignores_further_keys or (is_first_run and directory.has_plaintext_keys()):
        yield describe_plaintext_keys(directory)
