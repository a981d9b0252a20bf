# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose a cluster's TLS settings and certificates, and advise on its CA directory. This module does no I/O."""

from __future__ import annotations

import dataclasses
import datetime as dt
import typing as t

from ...module_utils._core.address import is_loopback
from ...module_utils._core.errors import Problem
from ...module_utils._core.model import Desired
from .._desired.member import desired_member
from .._desired.plain_clients import list_closed_plain_urls
from .._desired.spec_fields import cluster_values
from .._desired.tls import NONE, TlsChange, is_mode_of_restore_undecided, list_ambiguous_settings, next_change
from .._desired.tls_settings import TlsSettingFault, describe_faults, list_tls_setting_faults
from .._desired.validation.validate_cluster import check_upgrade_steps
from .._desired.variables import listen_address
from .._inputs.cluster import Cluster, is_fully_observed, list_unreached_members, refuse
from .._inputs.plan_options import plan_options
from .._planner.hosts.removal_targets import is_forgotten
from .._planner.left_behind_members import find_left_behind_members, list_desired_addresses
from .._planner.plan import RESTORE, Plan
from .._planner.protection import find_tls_losses
from .._planner.refusals import make_refusal
from .advice import (
    advise_on_changed_files,
    advise_on_rotation,
    describe_plaintext_keys,
    preview_key_protection,
    warn_of_ci_job,
)
from .cipher_suites import list_cipher_suite_faults
from .client_access import list_unrecorded_revocations, plan_client_access
from .client_names import list_client_name_faults
from .directory import Directory
from .lockout import describe_rejected_clients
from .operator import ENVIRONMENT, with_etcdctl_environment
from .own import check_user_certificates
from .secure import Secured, plan_cluster_tls, with_connections
from .setting_faults import without_new_faults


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
            cluster,
            self.change,
            self.directory,
            self.now,
            complete=is_fully_observed(cluster),
            new_authority=common.tls_new_authority and not cluster.round,
            has_left_behind_members=_has_fenced_left_behind_members(cluster),
        )
        return plan_client_access(secured, cluster, self.directory, self.now)


def _has_fenced_left_behind_members(cluster: Cluster) -> bool:
    """Return whether strict fencing must still stop left-behind members, which only know the previous CA."""
    if not any(spec.has_strict_fencing for spec in cluster.specs):
        return False
    joining = list(map(desired_member, cluster.specs))
    taken = list_desired_addresses(joining, cluster.observed)
    left_behind = find_left_behind_members(cluster.observed.values(), joining, taken=taken)
    options = plan_options(cluster, ())
    return any(member.is_fenced and not is_forgotten(member, options) for member in left_behind)


def prepare_tls(cluster: Cluster, directory: Directory, now: dt.datetime) -> PreparedTls:
    """Choose the members' URLs, and then validate the cluster, whose settings are compared with these URLs.

    :raises InvalidInput: the variables or the user's certificates are invalid.
    :raises PlanRefused: the TLS change is refused.
    """
    change = next_change(cluster.specs, cluster.observed, complete=is_fully_observed(cluster))
    cluster = cluster._replace(specs=with_connections(cluster.specs, change, {}))
    steps = [with_connections(specs, change, {}) for specs in (cluster.specs, *cluster.later)]
    refuse(cluster, [*cluster.errors, *check_upgrade_steps(steps)])
    errors, notes = check_user_certificates(cluster.specs, cluster.observed, now)
    refuse(cluster, errors)
    faults = (*_list_setting_faults(cluster), *list_client_name_faults(cluster.specs, cluster.observed, directory))
    cluster, omissions = without_new_faults(cluster, faults)
    refuse(cluster, _check_clients_stay_connected(cluster, change))
    return PreparedTls(cluster, change, directory, now, (*notes, *omissions), faults)


def _list_setting_faults(cluster: Cluster) -> list[TlsSettingFault]:
    return [*list_tls_setting_faults(cluster.specs), *list_cipher_suite_faults(cluster.specs, cluster.observed)]


def warn_of_ineffective_tls_settings(cluster: Cluster) -> list[str]:
    """Return the Ansible warnings about TLS settings that cannot take effect, given specs with ``connections``."""
    errors = () if cluster.round else describe_faults(_list_setting_faults(cluster))
    return [f"cluster {cluster.name}: {error}" for error in errors]


def check_tls_mode_of_restore(cluster: Cluster) -> t.Iterator[Problem]:
    """Yield a refusal if nothing shows that a restored cluster had TLS, and the default may be wrong for it."""
    if not has_undecided_tls_mode(cluster):
        return
    settings = list_ambiguous_settings(cluster.specs)
    exposed = [spec.host for spec in cluster.specs if not is_loopback(listen_address(spec))]
    if settings:
        yield make_refusal("tls-mode-unknown/settings", cluster.name, settings=", ".join(settings))
    elif exposed and next_change(cluster.specs, cluster.observed).mode == NONE:
        yield make_refusal("tls-mode-unknown/listener", ", ".join(exposed))


def has_undecided_tls_mode(cluster: Cluster) -> bool:
    """Return whether the run restores a cluster for which neither the variables nor the hosts decide about TLS."""
    is_restore = cluster.operation == RESTORE and bool(cluster.source.kind)
    return is_restore and is_mode_of_restore_undecided(cluster.specs, cluster.observed)


def check_tls_stays_on(cluster: Cluster, cluster_plan: Plan, desired: t.Sequence[Desired]) -> t.Iterator[Problem]:
    """Yield a refusal if the plan turns TLS off or makes it optional, although ``etcd_tls`` is unset."""
    if not cluster_values(cluster.specs).tls:
        for side, hosts in find_tls_losses(cluster_plan, desired, cluster.observed).items():
            yield make_refusal("tls-would-go-off", ", ".join(hosts), side=side.name)


def _check_clients_stay_connected(cluster: Cluster, change: TlsChange) -> t.Iterator[Problem]:
    """Yield a refusal if a TLS change would cut off the cluster's clients, unless downtime is allowed."""
    if cluster_values(cluster.specs).allow_downtime:
        return
    if change.cut_off:
        served = "with" if change.mode == NONE else "without"
        yield make_refusal("clients-would-be-cut-off/mode", ", ".join(change.cut_off), served=served)
    for spec in (spec for spec in cluster.specs if spec.host not in change.cut_off):
        closed_urls = list_closed_plain_urls(spec, cluster.observed[spec.host])
        if closed_urls:
            yield make_refusal("clients-would-be-cut-off/listener", spec.host, urls=", ".join(closed_urls))
    if change.open:
        yield make_refusal("clients-would-be-cut-off/certificate", ", ".join(change.open))


class CaAdvice(t.NamedTuple):
    """The notes of a plan about its changes of CAs, and the summary's advice on the ``files`` and the ``rotation``."""

    notes: t.Sequence[str] = ()
    files: str = ""
    rotation: str = ""
    rotation_after_failure: str = ""
    rejected_clients: str = ""


def advise_on_cas(
    cluster: Cluster,
    plan: Plan,
    secured: Secured,
    directory: Directory,
    *,
    check_mode: bool,
    install_only: bool,
    is_ci_job: bool,
) -> CaAdvice:
    """Return what the user must know about the CAs."""
    if not secured.trusts:
        return CaAdvice()
    writes_cas = secured.writes_cas or cluster.has_copied_cas
    notes = warn_of_ci_job(directory) if is_ci_job and writes_cas and not cluster.round else []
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


def note_operator_files(directory: Directory) -> t.Iterator[str]:
    """Yield what the user must know once the run has protected the keys and written the operator's files.

    :raises InvalidInput: keys are to be encrypted, but no vault identity is chosen.
    """
    encrypts_keys = directory.has_keys_to_encrypt()
    if encrypts_keys:
        directory.choose_vault_identity()
        yield (
            f"the keys in {directory.path} were in clear text, and are now encrypted with the vault password. If "
            "they have been in a repository, replace them: -e etcd_tls_new_authority=true"
        )
    is_first_run = directory.read(ENVIRONMENT) is None
    if is_first_run:
        yield f"to use the cluster from here: {with_etcdctl_environment(directory, 'etcdctl member list')}"
    ignores_further_keys = directory.is_writable and directory.has_keys_to_ignore()
    if not encrypts_keys and (ignores_further_keys or (is_first_run and directory.has_plaintext_keys())):
        yield describe_plaintext_keys(directory)
