# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide what a run does with one cluster, or refuse. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.branches import COPY
from ...module_utils._core.duration import time_text
from ...module_utils._core.model import Desired, ObservedHost
from ...module_utils._core.settings.server_settings import ServerSettings
from ...module_utils._core.text import escape_unprintable
from .._backups.schedule_tasks import check_schedules
from .._desired.datacenters import check_switchover
from .._desired.member import desired_member
from .._desired.serving_hosts import PlannedHost
from .._desired.tls import next_change
from .._desired.tls_settings import describe_faults
from .._desired.validation.validate_cluster import check_proxies
from .._desired.variables import MemberSpec
from .._inputs.cluster import Cluster, brings_members_back, list_unreached_members, refuse
from .._inputs.plan_options import plan_options
from .._inputs.planned_cluster import PlannedCluster, collect_members
from .._planner.differences import with_readable_differences
from .._planner.plan import (
    BACKUP,
    CONVERGE,
    RESTORE,
    RESTORE_KEYS,
    SWITCHOVER,
    USAGE,
    Operation,
    Plan,
    Source,
    with_certificates,
)
from .._planner.plan_data import encode_host_plan
from .._planner.planned_changes import PlannedChange
from .._planner.planned_work import PlanRecord, is_known_replacement, list_restored_peer_urls
from .._planner.planner import plan
from .._planner.protection import list_fencing_changes, list_protection_changes
from .._planner.step_changes import list_step_changes
from .._planner.text import format_members, plan_text
from .._planner.upgrade_steps import plan_upgrade_steps
from .._proxies.plan_proxies import list_proxy_removals
from .._tls.directory import PEERS, Directory
from .._tls.prepare_tls import (
    CaAdvice,
    advise_on_cas,
    check_tls_mode_of_restore,
    check_tls_stays_on,
    note_operator_files,
    prepare_tls,
    warn_of_ineffective_tls_settings,
)
from .._tls.secure import Secured, with_connections
from .._tls.trust_changes import DesiredCas
from .._users.client_logins import check_client_logins
from .._users.open_access import check_open_access
from .compaction import with_compaction
from .decision import ClusterInput, Decision, Writes
from .installations import list_bootstrap_installations
from .notes import is_accepted, list_client_notes, list_notes
from .recorded_members import list_observations, list_operator_urls
from .rounds import choose_next_round, list_hosts_before_remaining_steps
from .split_by_host import build_host_plan
from .tasks import is_idle, list_changes, list_host_plans, list_work, plan_tasks

_NO_CA_ADVICE = CaAdvice()


class _SecuredPlan(t.NamedTuple):
    """An accepted plan, with the cluster, the connections and the desired members that it was made for."""

    cluster: Cluster
    secured: Secured
    desired: tuple[Desired, ...]
    plan: Plan


def decide(given: ClusterInput) -> Decision:
    """Return the plan, the tasks, the notes, the intended writes and the next round of a cluster.

    :raises QuorumError: the variables are invalid, or the plan is refused.
    """
    refuse(given.cluster, given.invalid)
    if given.authorities is None:
        decision = _decide_with_current_settings(given)
    else:
        decision = _decide_with_desired_settings(given, given.authorities)
    return decision._replace(writes=Writes()) if given.check_mode else decision


def _decide_with_current_settings(given: ClusterInput) -> Decision:
    """Decide about an operation that leaves the settings alone, such as a backup or a defragmentation."""
    cluster = given.cluster
    refuse(cluster, cluster.errors)
    specs = with_connections(cluster.specs, next_change(cluster.specs, cluster.observed), {})
    members = collect_members(cluster, map(desired_member, specs))
    running = [with_observed_settings(desired, cluster.observed[host]) for host, desired in members.desired.items()]
    # These operations change no membership, so a mistake in the names of members must not block them.
    options = dataclasses.replace(plan_options(cluster, ()), remove=(), replace=())
    cluster_plan = plan(running, cluster.observed, cluster.absent, options)
    client_notes = list_client_notes(cluster, cluster_plan, running, given.find_hosts_by_address)
    cluster = cluster._replace(specs=specs)
    hosts = [build_host_plan(own, cluster_plan, cluster, members, at_once=True) for own in running]
    operation: Operation = RESTORE_KEYS if cluster.operation == RESTORE else cluster.operation
    planned = plan_tasks(PlannedCluster(cluster, cluster_plan, members, hosts), operation)
    changes = list_changes(planned, list_effects_of_turns(planned, DesiredCas()))
    notes = [*cluster_plan.warnings, *client_notes, *given.notes]
    text = plan_text(cluster_plan, notes, changes) if cluster.operation != USAGE else ""
    changes += tuple(list_step_changes(cluster_plan, running, cluster.observed))
    return _make_decision(planned, text, changes)._replace(writes=Writes(claims_fetch_dir=cluster.operation == BACKUP))


def _decide_with_desired_settings(given: ClusterInput, directory: Directory) -> Decision:
    """Decide about a convergence, a restore or a switchover, which apply the desired settings and certificates."""
    accepted = _plan_turns(given, directory)
    cluster, secured, desired, cluster_plan = accepted
    planned = _plan_hosts(given, accepted)
    writes = _choose_writes(given, accepted, directory)
    ca_advice = _NO_CA_ADVICE
    if not _postpones_cas(given, secured):
        ca_advice = advise_on_cas(
            cluster,
            cluster_plan,
            secured,
            directory,
            check_mode=given.check_mode,
            install_only=given.install_only,
            is_ci_job=given.is_ci_job,
        )
    notes = [*list_notes(given, planned, secured), *ca_advice.notes]
    if writes.operator_urls is not None and not given.check_mode:
        notes += note_operator_files(directory)
    cas = DesiredCas(secured.trusts, given.now if given.check_mode else None)
    changes = list_changes(planned, list_effects_of_turns(planned, cas))
    shown = with_readable_differences(
        cluster_plan, desired, cluster.observed, cas.name_files(desired, cluster.observed)
    )
    # A run that has already changed the cluster only prints a plan if something remains to be done.
    continues = cluster.round > 0 or given.has_installed_client
    is_printed = shown.turns or changes or notes or not continues
    text = plan_text(shown, notes, changes, diff=given.diff, continues=continues) if is_printed else ""
    if given.install_only:
        return _make_decision(planned, text, changes, ca_advice=ca_advice)._replace(writes=writes)
    table = _format_remaining_members(cluster, cluster_plan, desired) if given.run_operation == CONVERGE else []
    changes += tuple(list_step_changes(shown, desired, cluster.observed))
    decision = _make_decision(planned, text, changes, table, ca_advice=ca_advice)
    return decision._replace(
        record=dataclasses.replace(decision.record, lacks_consent=cluster_plan.lacks_consent),
        warnings=() if is_accepted("tls-setting-ineffective", cluster) else warn_of_ineffective_tls_settings(cluster),
        writes=writes,
    )


def _plan_turns(given: ClusterInput, directory: Directory) -> _SecuredPlan:
    """Plan the turns as if the CA directory had the CAs that the cluster needs, and apply all checks to the plan."""
    cluster = with_compaction(given.cluster)
    if cluster.operation == SWITCHOVER:
        refuse(cluster, check_switchover(cluster.specs))
    refuse(cluster, check_tls_mode_of_restore(cluster))
    if cluster.operation == CONVERGE and not cluster.round:
        cluster = cluster._replace(errors=(*cluster.errors, *check_schedules(cluster.specs, cluster.observed)))
    tls = prepare_tls(cluster, directory, given.now)
    secured = tls.choose_certificates()
    desired = tuple(map(desired_member, secured.specs))
    cluster_plan = _call_planner(tls.cluster, secured, desired, given.other_member_names, check_mode=given.check_mode)
    if given.run_operation == CONVERGE and not brings_members_back(cluster, cluster_plan):
        refuse(cluster, given.unread_variables)
    refuse(cluster, describe_faults(tls.faults) if cluster_plan.kind == "bootstrap" else ())
    refuse(cluster, check_tls_stays_on(tls.cluster, cluster_plan, desired))
    refuse(cluster, check_open_access(tls.cluster, cluster_plan, desired))
    if not given.install_only:
        refuse(cluster, check_client_logins(tls.cluster, cluster_plan, given.find_hosts_by_address))
    specs, desired = _with_kept_names(secured.specs, desired, cluster_plan.names)
    cluster = cluster._replace(specs=specs, targets=cluster_plan.targets)
    refuse(cluster, check_proxies(specs, cluster_plan.proxies, cluster.observed))
    notes = (*tls.notes, *(given.written_ca_notes or ()), *secured.update_notes, *secured.notes)
    writes_cas = given.written_ca_notes is not None or (secured.update is not None and bool(cluster_plan.turns))
    return _SecuredPlan(
        cluster, dataclasses.replace(secured, notes=notes, writes_cas=writes_cas), desired, cluster_plan
    )


def _plan_hosts(given: ClusterInput, accepted: _SecuredPlan) -> PlannedCluster:
    """Give each host its steps, and plan the tasks besides the turns."""
    cluster, secured, desired, cluster_plan = accepted
    members = collect_members(cluster, desired)
    hosts = [
        build_host_plan(own, cluster_plan, cluster, members, at_once=given.at_once, secured=secured) for own in desired
    ]
    if given.install_only:
        hosts = [dataclasses.replace(host, length=0, steps=(), installs_dnspython=False) for host in hosts]
    has_later_stages = bool(cluster.later) or secured.unfinished or secured.needed.unfinished
    required_hosts = list_hosts_before_remaining_steps(cluster_plan, cluster, unfinished=has_later_stages)
    with_turns = PlannedCluster(
        cluster,
        cluster_plan,
        members,
        hosts,
        has_later_stages=has_later_stages,
        has_remaining_steps=bool(required_hosts) and not given.install_only,
        check_mode=given.check_mode,
        now=given.now.timestamp(),
        render_proxy_unit=given.render_proxy_unit,
    )
    return plan_tasks(with_turns, cluster.operation, install_only=given.install_only)


def _choose_writes(given: ClusterInput, accepted: _SecuredPlan, directory: Directory) -> Writes:
    """Return what a real run writes on the controller.

    :raises Refused: the run needs new CAs, but could not keep them.
    """
    cluster, secured, desired, cluster_plan = accepted
    if _postpones_cas(given, secured):
        return Writes()
    cas = secured.update if secured.writes_cas and given.written_ca_notes is None else None
    if cas is not None and not given.check_mode:
        directory.require_lasting_files()
    has_operator = directory.is_kept and any("https" in spec.connections.clients for spec in cluster.specs)
    return Writes(
        assigns_ca_directory=given.ca_directory.is_assigned,
        observations=list_observations(cluster, claims_ca_directory=cas is not None or has_operator),
        cas=cas,
        ca_notes=tuple(secured.update_notes),
        operator_urls=tuple(list_operator_urls(cluster, cluster_plan, desired, directory)) if has_operator else None,
        records_ids=cluster_plan.kind == RESTORE,
    )


def _postpones_cas(given: ClusterInput, secured: Secured) -> bool:
    """Return whether the CAs of an existing cluster would change in a run that gives them to no member."""
    return given.install_only and secured.update is not None and not given.cluster.owner.is_empty


def _call_planner(
    cluster: Cluster, secured: Secured, desired: t.Sequence[Desired], others: tuple[str, ...], *, check_mode: bool
) -> Plan:
    """Return a cluster's plan, with a first turn for new certificates and with forecasts of later upgrade steps.

    :param desired: the members that follow from ``secured.specs``.
    :param others: the names of other clusters' members.
    :raises PlanRefused: the plan is refused.
    """
    if secured.needed.expired and cluster.operation == CONVERGE:
        # The members cannot connect to each other, so the rest is planned once they have new certificates.
        return with_certificates(Plan(cluster.name, "certificates", targets=cluster.targets), secured.needed.reasons)
    options = plan_options(cluster, others, check_mode=check_mode)
    options = dataclasses.replace(options, peer_cas=secured.trusts[PEERS].text if secured.trusts else "")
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


def list_effects_of_turns(planned: PlannedCluster, cas: DesiredCas) -> t.Iterator[PlannedChange]:
    """Yield what the steps change besides their members' settings."""
    observed = planned.cluster.observed
    for host in planned.hosts:
        yield from list_bootstrap_installations(host)
    for host in (host for host in planned.hosts if any(step.starts for step in host.own_steps)):
        yield from list_protection_changes(host.desired, observed[host.desired.host])
        yield from cas.list_changes(host.desired, observed)
    for host in (host for host in planned.hosts if any(step.writes_configuration for step in host.own_steps)):
        yield from list_fencing_changes(host.desired, observed[host.desired.host])
    for host in planned.hosts:
        yield from list_proxy_removals(host)


def _with_kept_names(
    specs: t.Sequence[MemberSpec], desired: t.Sequence[Desired], names: t.Mapping[str, str]
) -> tuple[tuple[MemberSpec, ...], tuple[Desired, ...]]:
    """Return the specs and the desired members, with the hosts in ``names`` renamed.

    :param names: by host, the name that a member keeps until the next run.
    """
    renamed = {spec.host: dataclasses.replace(spec, name=names[spec.host]) for spec in specs if spec.host in names}
    return (
        tuple(renamed.get(spec.host, spec) for spec in specs),
        tuple(desired_member(renamed[member.host]) if member.host in renamed else member for member in desired),
    )


def _format_remaining_members(cluster: Cluster, cluster_plan: Plan, desired: t.Sequence[Desired]) -> list[str]:
    """Return the table of the members that the cluster has after the plan, unless the run leaves all members alone."""
    if not (cluster_plan.turns or cluster.round):
        return []
    without_member = {*cluster_plan.proxies, *(spec.host for spec in cluster.specs if spec.is_leaving)}
    staying = [own for own in desired if own.host not in without_member]
    unreached = sorted(escape_unprintable(member.label) for member in list_unreached_members(cluster, cluster_plan))
    return format_members(staying, cluster_plan.proxies, unreached)


def _make_decision(
    planned: PlannedCluster,
    text: str,
    changes: tuple[PlannedChange, ...],
    table: t.Sequence[str] = (),
    *,
    ca_advice: CaAdvice = _NO_CA_ADVICE,
) -> Decision:
    """Return the decision with the text, the encoded parts of hosts that are not idle, and all client URLs.

    :param table: the table of members for the summary of the run.
    """
    cluster, next_round = planned.cluster, choose_next_round(planned)
    hosts = list_host_plans(planned, next_round)
    parts = {
        plan.desired.host: {**encode_host_plan(plan), "nonce": cluster.observed[plan.desired.host].nonce}
        for plan in hosts
        if not is_idle(plan)
    }
    record = PlanRecord(
        kind=hosts[0].kind,
        work=list_work(planned),
        nonces=tuple(observed.nonce for observed in cluster.observed.values()),
        next_round=next_round,
        source=_describe_source(cluster.source),
        members=tuple(table),
        ca_files_advice=ca_advice.files,
        ca_rotation_advice=ca_advice.rotation,
        ca_failure_advice=ca_advice.rotation_after_failure,
        rejected_clients=ca_advice.rejected_clients,
        replaces_cluster=is_known_replacement(hosts),
        restored_peer_urls=list_restored_peer_urls(hosts),
        restores_copy=cluster.source.restore.declared == COPY,
        targets=cluster.targets,
        noted_findings=tuple(found for note in planned.plan.finding_notes for found in note.findings),
    )
    client_urls = {plan.desired.host: list(plan.desired.client_urls) for plan in hosts}
    endpoints = {
        spec.host: dataclasses.asdict(PlannedHost.from_spec(spec, is_proxy=spec.host in planned.plan.proxies))
        for spec in cluster.specs
        if cluster.operation == CONVERGE
    }
    return Decision(text, parts, client_urls, endpoints, changes, record)


def _describe_source(source: Source) -> str:
    """Describe the source of a restore. The turn that reads a WAL archive or a repository reports the exact time."""
    is_dated = source.kind in ("controller", "convert", "file") and source.revision and source.time
    return f"{source.text}, taken at {time_text(source.time)}" if is_dated else source.text


def with_observed_settings(desired: Desired, observed: ObservedHost) -> Desired:
    """Return the desired member with its environment, unit and client URLs replaced by the observed values."""
    environment = observed.environment
    if not environment:
        return desired
    urls = ServerSettings(environment).client_urls
    return dataclasses.replace(
        desired, environment=dict(environment), unit=observed.files.unit or "", client_urls=urls or desired.client_urls
    )
