# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan any operation for one cluster: refuse invalid input, format the plan, and give each host its part.

This module runs on the controller.
"""

from __future__ import annotations

import dataclasses
import datetime as dt
import functools
import os
import types
import typing as t

from ansible.parsing.dataloader import DataLoader

from ...module_utils._cluster.quorum import listed_members
from ...module_utils._core.branches import COPY
from ...module_utils._core.duration import time_text
from ...module_utils._core.errors import Problem
from ...module_utils._core.model import Desired, ObservedHost, ValidationError
from ...module_utils._core.settings.exposure import list_open_client_urls
from ...module_utils._core.settings.server_settings import ServerSettings
from .._ansible.compat import command_line_option, evaluated_variables
from .._ansible.host_consents import HostConsents
from .._ansible.hosts import PlayHost, VariablesOf, read_member_name
from .._ansible.unread_variables import UnreadEntry, find_unread_entries
from .._backups.backup_directory import note_remaining_copies, with_own_backup_directory
from .._backups.recorded_ids import list_recorded_ids, remember_ids
from .._controller_state.ownership import claim_snapshot_directory
from .._desired.compaction import note_unknown_compaction
from .._desired.datacenters import check_failover, check_fencing, check_switchover, datacenter_names
from .._desired.finding_note import FindingNote
from .._desired.member import desired_member
from .._desired.restore_setting import SURVIVORS, asks_for_survivors, parse_restore_setting
from .._desired.serving_hosts import PlannedHost
from .._desired.spec_fields import cluster_values, is_discovery_service
from .._desired.tls import next_change
from .._desired.tls_settings import describe_faults
from .._desired.validation.validate_cluster import check_proxies, note_single_dns_host, warnings
from .._desired.variables import MemberSpec
from .._dns.changes import DNS_PLAN, decode_changes, read_previous_addresses
from .._dns.containers import with_restarts_for_nameservers
from .._dns.notes import may_change_nameservers, note_kept_nameservers
from .._inputs.cluster import Cluster, is_fully_observed, list_unreached_members, raise_if_invalid
from .._inputs.consents import refuse_disputed_consents, without_objected_permissions
from .._inputs.gather_clusters import Evaluate, gather_cluster, read_spec
from .._inputs.incomplete_variables import check_unread_variables, note_unread_entries, refuse_unread_variables
from .._inputs.plan_options import plan_options
from .._inputs.planned_cluster import PlannedCluster, RenderUnit, collect_members
from .._inputs.site_hosts import DISCOVERY_GROUP
from .._planner.differences import with_readable_differences
from .._planner.pending_restore import find_unused_restores
from .._planner.plan import (
    BACKUP,
    CONVERGE,
    DEFRAGMENT,
    DESTROY,
    FAILOVER,
    RESTORE,
    RESTORE_KEYS,
    SWITCHOVER,
    USAGE,
    AbsentHost,
    Plan,
    Source,
    with_certificates,
)
from .._planner.plan_data import encode_host_plan
from .._planner.planned_changes import PlannedChange
from .._planner.planned_work import PlanRecord, is_known_replacement, list_restored_peer_urls
from .._planner.planner import plan, plan_text
from .._planner.protection import list_fencing_changes, list_protection_changes
from .._planner.snapshots.v2_keys import describe_omitted_v2_keys
from .._planner.step_changes import list_step_changes
from .._planner.text import format_members
from .._planner.upgrade_steps import plan_upgrade_steps
from .._ports.firewall import find_discovery_sources, note_hosts_without_address
from .._proxies.plan_proxies import list_proxy_removals
from .._tls.directory import Directory
from .._tls.prepare_tls import (
    CaAdvice,
    OpenDirectory,
    advise_on_cas,
    prepare_tls,
    refuse_losing_tls,
    update_operator_files,
    warn_of_ineffective_tls_settings,
    with_own_ca_directory,
    with_tls_mode_of_restore,
)
from .._tls.secure import Secured, with_connections
from .._tls.trust_changes import DesiredCas
from .._users.end_watches import note_unreached_watches
from .._users.open_access import note_unenforced_permissions, refuse_open_access
from .._users.plan_users import note_restored_password, note_unread_users
from .client_notes import list_client_notes
from .installations import list_bootstrap_installations
from .lost_clusters import update_record, with_record
from .rounds import choose_next_round, list_hosts_before_remaining_steps
from .split_by_host import build_host_plan, is_install_only, runs_on_all_hosts_at_once
from .tasks import is_idle, list_changes, list_host_plans, list_work, plan_tasks

_NO_CA_ADVICE = CaAdvice()


class Run(t.NamedTuple):
    """The input that is the same for all clusters of a run.

    :ivar hosts: the hosts of all clusters.
    :ivar errors: the conflicts between clusters, by cluster name.
    :ivar other_hosts: the inventory hosts outside this play.
    :ivar variables: the task's variables.
    :ivar open_directory: takes a host and a path, and opens a cluster's CA directory with that host's variables.
    :ivar throttle: the task's ``throttle`` keyword.
    :ivar clusters_with_new_client: the clusters on whose hosts this run has installed the gRPC client library.
    :ivar variables_of: returns the variables of any host, including the play's variables.
    :ivar records: by cluster name, the record of the run's previous plan.
    """

    operation: str
    hosts: tuple[PlayHost, ...]
    errors: t.Mapping[str, t.Sequence[ValidationError]]
    other_hosts: tuple[str, ...]
    variables: t.Mapping[str, t.Any]
    evaluate: Evaluate
    open_directory: t.Callable[[str, str], Directory]
    loader: DataLoader
    check_mode: bool = False
    diff: bool = False
    throttle: int = 0
    render_proxy_unit: RenderUnit = lambda _host, _plan: None
    clusters_with_new_client: tuple[str, ...] = ()
    variables_of: VariablesOf | None = None
    records: t.Mapping[str, PlanRecord] = types.MappingProxyType({})


class ClusterPlan(t.NamedTuple):
    """A cluster's plan as plain data.

    :ivar text: the plan, formatted for the terminal.
    :ivar parts: each host's part of the plan, by host. Hosts with nothing to do are left out.
    :ivar client_urls: the client URLs of each host's server, even if nothing changes on the host.
    :ivar endpoints: each host's ``PlannedHost``, for the filters. It is empty unless the plan converges the cluster.
    :ivar changes: everything that the plan changes, including its steps.
    :ivar record: what the summary at the end of the run needs to know.
    :ivar warnings: the Ansible warnings that do not belong to a change.
    """

    text: str
    parts: dict[str, dict[str, t.Any]]
    client_urls: dict[str, list[str]]
    endpoints: dict[str, dict[str, t.Any]]
    changes: tuple[PlannedChange, ...]
    record: PlanRecord
    warnings: t.Sequence[str] = ()


class SecuredPlan(t.NamedTuple):
    """A plan, the connections and desired members that it was made for, and the directory with the cluster's CAs."""

    secured: Secured
    desired: tuple[Desired, ...]
    plan: Plan
    directory: Directory


def plan_cluster(name: str, run: Run, rounds: int = 0) -> ClusterPlan:
    """Gather and validate the named cluster, plan the run's operation, and return the text and each host's part.

    Outside check mode, planning may write the cluster's CAs and other files on the controller.

    :param rounds: how many plans this run has made for the cluster before. Later rounds converge the cluster.
    :raises QuorumError: the variables are invalid, or the plan is refused.
    """
    if rounds and run.operation == FAILOVER:
        run = run._replace(hosts=tuple(map(without_lost_datacenter, run.hosts)))
    operation = CONVERGE if rounds else run.operation  # a restore continues as a convergence
    fails_over = operation == FAILOVER
    operation = RESTORE if fails_over else operation
    cluster = gather_cluster(
        name, run.hosts, run.errors.get(name, ()), run.evaluate, operation=operation, rounds=rounds
    )
    previous = run.records.get(name, PlanRecord())
    cluster = cluster._replace(
        targets=previous.targets, first_kind=previous.kind, earlier_work=previous.work_before_next_plan
    )
    if not cluster.specs:
        raise_if_invalid(cluster, cluster.errors)
    consents = HostConsents(run.variables["hostvars"], run.variables_of)
    refuse_disputed_consents(cluster, consents)
    cluster = without_objected_permissions(cluster, consents)
    if cluster.operation == DESTROY:
        refuse_unknown_clusters(cluster, run.hosts)
    inventories = {os.path.basename(host.inventory_file) for host in run.hosts if host.known.host in cluster.observed}
    open_directory = functools.partial(run.open_directory, next(iter(cluster.observed)))
    cluster = with_own_backup_directory(cluster, inventories - {""})
    variables_of = run.variables_of or run.variables["hostvars"].__getitem__
    sources = find_discovery_sources(cluster.specs, cluster.observed, run.variables, variables_of)
    cluster = cluster._replace(discovery_sources=sources)
    cluster = with_restarts_for_nameservers(cluster, run.variables, variables_of, check_mode=run.check_mode)
    if cluster.operation in (BACKUP, DEFRAGMENT, USAGE, DESTROY):
        return _plan_operation(cluster, run)
    if rounds and run.operation in (RESTORE, FAILOVER):
        remember_ids(cluster)
    if fails_over or cluster.operation == RESTORE:
        cluster = _with_restore_source(cluster, run, fails_over=fails_over)
        refuse_disputed_consents(cluster, consents)  # Some consents only apply to certain sources.
        if not fails_over and cluster_values(cluster.specs).restore_keys is not None:
            return _plan_operation(cluster, run)
    elif not rounds and cluster_values(cluster.specs).allow_data_loss and find_unused_restores(cluster.observed):
        refuse_restore_of_several(cluster, run)
    if cluster.operation == SWITCHOVER:
        raise_if_invalid(cluster, check_switchover(cluster.specs))
    refuse_ambiguous_member_names(cluster, run.hosts)
    planned = _plan_with_desired_settings(cluster, run, open_directory)
    if planned.record.kind == RESTORE and not run.check_mode:
        remember_ids(cluster)  # creates the record to which the turn adds the new ID
    return planned


def without_lost_datacenter(host: PlayHost) -> PlayHost:
    """Return a host as absent if it is outside the data center that has taken over.

    Ansible may reach such a host although the new primary cannot, and the new primary must not wait for it.
    """
    spec = read_spec(host)
    if spec is None or spec.failover_to in ("", spec.datacenter):
        return host
    return PlayHost(host.known, absent="is in the lost data center")


def _with_restore_source(cluster: Cluster, run: Run, *, fails_over: bool) -> Cluster:
    """Return the cluster with the source of its restore or failover."""
    from .._backups.restore_source import find_source  # imported late: few runs need it

    if fails_over:
        raise_if_invalid(cluster, check_failover(cluster.specs))
        # prefer a surviving host if the data is equal
        here_first = sorted(cluster.specs, key=lambda spec: spec.stands_by)
        observed = {spec.host: cluster.observed[spec.host] for spec in here_first}
        named = str(cluster_values(cluster.specs).restore)  # chooses a cluster if the hosts have data of several
        setting = named if asks_for_survivors(named) else SURVIVORS
        source = find_source(
            setting, cluster.name, observed, (), cluster.owner, recorded_ids=list_recorded_ids(cluster)
        )
        return cluster._replace(source=_with_earlier_addresses(source, run), fails_over=True)
    refuse_restore_of_several(cluster, run)
    refuse_empty_keys(cluster)
    common = cluster_values(cluster.specs)
    places = (cluster.name, cluster.observed, cluster.copy_directories)
    source = find_source(
        common.restore,
        *places,
        cluster.owner,
        declared=common.restore_as,
        recorded_ids=list_recorded_ids(cluster),
        backup_dirs={each.host: each.backup_dir for each in cluster.specs},
    )
    return cluster._replace(source=_with_earlier_addresses(source, run))


def _with_earlier_addresses(source: Source, run: Run) -> Source:
    return dataclasses.replace(source, earlier_ip_addresses=read_previous_addresses(run.variables.get(DNS_PLAN)))


def _plan_operation(cluster: Cluster, run: Run) -> ClusterPlan:
    """Plan an operation that uses the servers with their current settings, such as a backup or a defragmentation.

    Outside check mode, a backup also claims the cluster's directory for snapshot copies on the controller, and moves
    earlier copies there.

    :raises QuorumError: the variables are invalid, or the plan is refused.
    """
    raise_if_invalid(cluster, cluster.errors)
    specs = with_connections(cluster.specs, next_change(cluster.specs, cluster.observed), {})
    members = collect_members(cluster, map(desired_member, specs))
    running = [with_observed_settings(desired, cluster.observed[host]) for host, desired in members.desired.items()]
    # These operations change no membership, so a mistake in the names of members must not block them.
    options = dataclasses.replace(plan_options(cluster, ()), remove=(), replace=())
    cluster_plan = plan(running, cluster.observed, cluster.absent, options)
    if cluster.operation == BACKUP and not run.check_mode:
        claim_snapshot_directory(cluster_values(specs).backup_fetch_dir, cluster.owner)
    notes = [*cluster_plan.warnings, *list_client_notes(cluster, cluster_plan, running, run.variables)]
    notes += note_remaining_copies(cluster)
    cluster = cluster._replace(specs=specs)
    hosts = [build_host_plan(own, cluster_plan, cluster, members, at_once=True) for own in running]
    operation = RESTORE_KEYS if cluster.operation == RESTORE else cluster.operation
    with_tasks = plan_tasks(PlannedCluster(cluster, cluster_plan, members, hosts), operation)
    changes = list_changes(with_tasks, list_effects_of_turns(with_tasks, DesiredCas()))
    text = plan_text(cluster_plan, notes, changes) if cluster.operation != USAGE else ""
    changes += tuple(list_step_changes(cluster_plan, running, cluster.observed))
    return _make_cluster_plan(with_tasks, text, changes)


def _plan_with_desired_settings(cluster: Cluster, run: Run, open_directory: OpenDirectory) -> ClusterPlan:
    """Plan a convergence, a restore or a switchover, which apply the desired settings and certificates.

    Outside check mode, this may write CAs and the operator's client files on the controller.

    :raises QuorumError: the variables are invalid, or the plan is refused.
    """
    now = dt.datetime.now(dt.timezone.utc)
    cluster = with_tls_mode_of_restore(cluster, open_directory)
    cluster, authorities_note = with_own_ca_directory(cluster, open_directory, check_mode=run.check_mode)
    cluster = with_record(_with_absent_datacenters(cluster, run), run.hosts, run.variables, open_directory)
    secured, desired, cluster_plan, directory = plan_with_tls(
        cluster,
        open_directory,
        now,
        list_other_member_names(cluster, run),
        check_mode=run.check_mode,
        unread=check_unread_variables(cluster, _find_unread(cluster, run), run.hosts, run.variables_of, run.loader),
    )
    specs, desired = _with_kept_names(secured.specs, desired, cluster_plan.names)
    cluster = cluster._replace(specs=specs, targets=cluster_plan.targets)
    raise_if_invalid(cluster, check_proxies(specs, cluster_plan.proxies, cluster.observed))
    common = cluster_values(specs)
    voters = count_voters_after_run(cluster, cluster_plan.proxies)
    changes_resolvers = may_change_nameservers(decode_changes(run.variables.get(DNS_PLAN)), cluster.observed)
    notes: list[str | FindingNote] = [
        *note_unread_entries(_find_unread(cluster, run)),
        *_warn_of_variables(cluster, voters, is_new=cluster_plan.kind == "bootstrap"),
        *note_single_dns_host(common, voters, cluster.observed.values(), changes_resolvers=changes_resolvers),
        *note_unknown_compaction(
            specs, {step.host for turn in cluster_plan.turns for step in turn.steps if step.starts}
        ),
        *secured.notes,
        *filter(None, [authorities_note]),
        *cluster_plan.warnings,
        *cluster_plan.finding_notes,
        *note_kept_nameservers(common, cluster_plan),
        *note_unread_users(cluster, cluster_plan),
        *note_unreached_watches(cluster),
        *note_hosts_without_address(cluster.discovery_sources),
        *note_unenforced_permissions(cluster, cluster_plan),
        *note_restored_password(cluster, cluster_plan),
        *list_client_notes(cluster, cluster_plan, desired, run.variables, secured.client_ca),
    ]
    accepted = set.intersection(*(set(spec.accepted_findings) for spec in specs))
    notes = [note for note in notes if not (isinstance(note, FindingNote) and note.code in accepted)]
    if run.operation == FAILOVER and cluster.round and cluster.absent:
        notes.append("once the lost data center is back, quorum.etcd.site makes it the standby")
    if cluster.operation == CONVERGE and any(spec.backup_every for spec in specs):
        notes += describe_omitted_v2_keys(cluster.observed, desired)
    install_only = is_install_only(run.variables)
    notes += _note_postponed_changes(cluster, secured, install_only=install_only)
    ca_advice = advise_on_cas(
        cluster, cluster_plan, secured, directory, check_mode=run.check_mode, install_only=install_only
    )
    notes += ca_advice.notes
    if any("https" in spec.connections.clients for spec in specs) and not run.check_mode:
        notes += update_operator_files(directory, cluster, desired, now)
    at_once = runs_on_all_hosts_at_once(run.variables, throttle=run.throttle)
    members = collect_members(cluster, desired)
    hosts = [build_host_plan(own, cluster_plan, cluster, members, at_once=at_once, secured=secured) for own in desired]
    if install_only:
        hosts = [dataclasses.replace(host, length=0, steps=(), installs_dnspython=False) for host in hosts]
    has_later_stages = bool(cluster.later) or secured.unfinished or secured.needed.unfinished
    required_hosts = list_hosts_before_remaining_steps(cluster_plan, cluster, unfinished=has_later_stages)
    with_turns = PlannedCluster(
        cluster,
        cluster_plan,
        members,
        hosts,
        has_later_stages=has_later_stages,
        has_remaining_steps=bool(required_hosts) and not install_only,
        check_mode=run.check_mode,
        now=now.timestamp(),
        render_proxy_unit=run.render_proxy_unit,
    )
    with_tasks = plan_tasks(with_turns, cluster.operation, install_only=install_only)
    cas = DesiredCas(secured.trusts, now if run.check_mode else None)
    changes = list_changes(with_tasks, list_effects_of_turns(with_tasks, cas))
    shown = with_readable_differences(
        cluster_plan, desired, cluster.observed, cas.name_files(desired, cluster.observed)
    )
    # A run that has already changed the cluster only prints a plan if something remains to be done.
    continues = cluster.round > 0 or cluster.name in run.clusters_with_new_client
    is_printed = shown.turns or changes or notes or not continues
    text = plan_text(shown, notes, changes, diff=run.diff, continues=continues) if is_printed else ""
    if install_only:
        planned = _make_cluster_plan(with_tasks, text, changes, ca_advice=ca_advice)
        return _with_noted_findings(planned, cluster_plan)
    table = _format_remaining_members(cluster, cluster_plan, desired) if run.operation == CONVERGE else []
    changes += tuple(list_step_changes(shown, desired, cluster.observed))
    planned = _make_cluster_plan(with_tasks, text, changes, table, ca_advice=ca_advice)
    planned = planned._replace(record=dataclasses.replace(planned.record, lacks_consent=cluster_plan.lacks_consent))
    tls_warnings = () if "tls-setting-ineffective" in accepted else warn_of_ineffective_tls_settings(cluster)
    return _with_noted_findings(planned._replace(warnings=tls_warnings), cluster_plan)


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


def _with_noted_findings(planned: ClusterPlan, cluster_plan: Plan) -> ClusterPlan:
    """Record which findings the plan has as notes, so that the run does not print these findings twice."""
    findings = tuple(found for note in cluster_plan.finding_notes for found in note.findings)
    return planned._replace(record=dataclasses.replace(planned.record, noted_findings=findings))


def _with_absent_datacenters(cluster: Cluster, run: Run) -> Cluster:
    """Return the cluster with the data centers of its absent hosts.

    :raises InvalidInput: fencing is off, although absent hosts are in a second data center.
    """
    if not datacenter_names(cluster.specs):
        return cluster
    absent = tuple(with_datacenters(cluster.absent, run.variables["hostvars"]))
    raise_if_invalid(cluster, tuple(check_fencing(cluster.specs, [host.datacenter for host in absent])))
    return cluster._replace(absent=absent)


def _note_postponed_changes(cluster: Cluster, secured: Secured, *, install_only: bool) -> t.Iterator[str]:
    if secured.unfinished and not is_fully_observed(cluster):
        yield "connections between members are changed once every member is available"
    if install_only:
        yield "with --tags install the run only installs releases and changes no server"


def _warn_of_variables(cluster: Cluster, voters: int, *, is_new: bool) -> t.Iterator[str | FindingNote]:
    """Yield the warnings about the cluster's variables, given what its hosts say about authentication."""
    without_auth = [host for host in cluster.observed.values() if host.auth_enabled is False and not host.unused]
    is_open = any(list_open_client_urls(host.running) for host in without_auth)
    return warnings(cluster.specs, voters, is_new=is_new, is_open=is_open, may_have_auth=not (is_new or without_auth))


def plan_with_tls(
    cluster: Cluster,
    open_directory: OpenDirectory,
    now: dt.datetime,
    others: tuple[str, ...],
    *,
    check_mode: bool,
    unread: t.Sequence[Problem] = (),
) -> SecuredPlan:
    """Plan a cluster with its TLS settings, and write new CAs on the controller if the plan needs them.

    The first plan only treats the directory as if it had the new CAs, so that a refusal leaves nothing behind.

    :param others: the names of other clusters' members.
    :param unread: the result of ``check_unread_variables``.
    :raises InvalidInput: the variables or the user's certificates are invalid.
    :raises PlanRefused: the TLS change or the plan is refused.
    """
    tls = prepare_tls(cluster, open_directory, now)

    def plan_with_present_cas() -> tuple[Secured, tuple[Desired, ...], Plan]:
        secured = tls.choose_certificates()
        desired = tuple(map(desired_member, secured.specs))
        return secured, desired, _call_planner(tls.cluster, secured, desired, others, check_mode=check_mode)

    secured, desired, cluster_plan = plan_with_present_cas()
    refuse_unread_variables(tls.cluster, cluster_plan, unread)
    if cluster_plan.kind == "bootstrap":
        raise_if_invalid(tls.cluster, describe_faults(tls.faults))
    refuse_losing_tls(tls.cluster, cluster_plan, desired)
    refuse_open_access(tls.cluster, cluster_plan, desired)
    if not check_mode:
        update_record(cluster)
    notes = [*tls.notes, *secured.update_notes]
    writes_cas = secured.update is not None and bool(cluster_plan.turns)
    if secured.update is not None and writes_cas and not check_mode:
        tls.write_cas(secured.update)
        secured, desired, cluster_plan = plan_with_present_cas()
        notes += secured.update_notes
    secured = dataclasses.replace(secured, notes=(*notes, *secured.notes), writes_cas=writes_cas)
    return SecuredPlan(secured, desired, cluster_plan, tls.directory)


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
    return format_members(staying, cluster_plan.proxies, list_unreached_members(cluster, cluster_plan))


def _make_cluster_plan(
    planned: PlannedCluster,
    text: str,
    changes: tuple[PlannedChange, ...],
    table: t.Sequence[str] = (),
    *,
    ca_advice: CaAdvice = _NO_CA_ADVICE,
) -> ClusterPlan:
    """Return the ``ClusterPlan`` with the text, the encoded parts of hosts that are not idle, and all client URLs.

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
    )
    client_urls = {plan.desired.host: list(plan.desired.client_urls) for plan in hosts}
    endpoints = {
        spec.host: dataclasses.asdict(PlannedHost.from_spec(spec, is_proxy=spec.host in planned.plan.proxies))
        for spec in cluster.specs
        if cluster.operation == CONVERGE
    }
    return ClusterPlan(text, parts, client_urls, endpoints, changes, record)


def _describe_source(source: Source) -> str:
    """Describe the source of a restore. The turn that reads a WAL archive or a repository reports the exact time."""
    is_dated = source.kind in ("controller", "file") and source.revision and source.time
    return f"{source.text}, taken at {time_text(source.time)}" if is_dated else source.text


def _find_unread(cluster: Cluster, run: Run) -> list[UnreadEntry]:
    """Return the cluster's entries in ``group_vars`` and ``host_vars`` that Ansible does not read."""
    return list(find_unread_entries(cluster.observed, run.variables, command_line_option("args"), run.loader))


def with_observed_settings(desired: Desired, observed: ObservedHost) -> Desired:
    """Return the desired member with its environment, unit and client URLs replaced by the observed values."""
    environment = observed.environment
    if not environment:
        return desired
    urls = ServerSettings(environment).client_urls
    return dataclasses.replace(
        desired, environment=dict(environment), unit=observed.files.unit or "", client_urls=urls or desired.client_urls
    )


def refuse_unknown_clusters(cluster: Cluster, hosts: t.Iterable[PlayHost]) -> None:
    """Raise ``InvalidInput`` if etcd_destroy names a cluster that is not in this run, perhaps through a typo."""
    cluster_names = {host.known.cluster for host in hosts}
    unknown = sorted({name for spec in cluster.specs for name in spec.destroy} - cluster_names)
    if unknown:
        problem = f"there is no cluster {', '.join(unknown)}."
        raise_if_invalid(
            cluster, [ValidationError("etcd_destroy", problem, f"Use {', '.join(sorted(cluster_names))}.")]
        )


def refuse_restore_of_several(cluster: Cluster, run: Run) -> None:
    """Raise ``InvalidInput`` if a snapshot file or etcd_allow_data_loss would apply to several clusters."""
    everyone = set(map(str, run.variables["ansible_play_hosts_all"]))
    selected = [host.known for host in run.hosts if host.known.host in everyone]
    names = sorted({known.cluster for known in selected})
    common = cluster_values(cluster.specs)
    if len(names) == 1 or not (common.allow_data_loss or parse_restore_setting(common.restore).is_snapshot_path):
        return
    hosts = ",".join(known.host for known in selected if known.cluster == cluster.name)
    subject = "etcd_allow_data_loss" if common.allow_data_loss else "etcd_restore"
    problem = f"this applies to a single cluster, but the run would restore {', '.join(names)}."
    raise_if_invalid(
        cluster, [ValidationError(subject, problem, f"To restore only {cluster.name}, add --limit {hosts}.")]
    )


def refuse_empty_keys(cluster: Cluster) -> None:
    """Raise ``InvalidInput`` if ``etcd_restore_keys`` is an empty list or has an empty prefix."""
    prefixes = cluster_values(cluster.specs).restore_keys
    if prefixes is not None and not (prefixes and all(prefixes)):
        remedy = "Set it to a key prefix, such as /app/. To restore everything, leave it out."
        raise_if_invalid(
            cluster, [ValidationError("etcd_restore_keys", "is empty, which would match every key.", remedy)]
        )


def refuse_ambiguous_member_names(cluster: Cluster, hosts: t.Iterable[PlayHost]) -> None:
    """Raise ``InvalidInput`` if a name to remove or replace would apply to members of several clusters."""
    common = cluster_values(cluster.specs)
    named = {*common.remove, *common.replace} & {member.name for member in cluster.specs}
    for host in hosts if named else ():
        namesake = host.known
        other = read_spec(host) if namesake.cluster != cluster.name and namesake.name in named else None
        for variable, field in (("etcd_remove_members", "remove"), ("etcd_replace_members", "replace")):
            if other is not None and namesake.name in getattr(common, field) and namesake.name in getattr(other, field):
                problem = f"{namesake.name} is a member of the clusters {cluster.name} and {namesake.cluster}."
                members = ",".join(member.host for member in cluster.specs)
                remedy = f"To select only the member of {cluster.name}, add --limit {members}."
                raise_if_invalid(cluster, [ValidationError(variable, problem, remedy)])


def count_voters_after_run(cluster: Cluster, proxies: t.Container[str] = ()) -> int:
    """Return how many hosts are voters after this run, including absent hosts."""
    common = cluster_values(cluster.specs)
    absent = list(cluster.absent)
    listed_names = {member.name for member in listed_members(cluster.observed.values())}
    if listed_names and common.bootstrap == "discovery" and common.discovery_size:
        absent = [host for host in absent if host.name in listed_names]  # The other hosts run proxies.
    serving = {spec.datacenter for spec in cluster.specs if not spec.stands_by}
    names = [spec.name for spec in cluster.specs if not spec.stands_by and spec.host not in proxies]
    names += [host.name for host in absent if not serving or host.datacenter in serving]
    return len([name for name in names if name not in common.remove])


def with_datacenters(absent: t.Iterable[AbsentHost], hostvars: t.Any) -> t.Iterator[AbsentHost]:
    """Yield the absent hosts with their ``datacenter`` filled in from ``etcd_datacenter``, or empty if it is unset."""
    for host in absent:
        yield dataclasses.replace(
            host, datacenter=str(evaluated_variables(hostvars, host.host).get("etcd_datacenter") or "")
        )


def list_other_member_names(cluster: Cluster, run: Run) -> tuple[str, ...]:
    """Return the member names of the play's hosts that belong to other clusters.

    If etcd_replace_members is set, the member names of the inventory's hosts outside this play are appended.
    """
    common = cluster_values(cluster.specs)
    candidates = run.other_hosts if common.replace else ()
    names = [*cluster.others, *(read_member_name(host, run.variables["hostvars"]) for host in candidates)]
    if is_discovery_service(cluster.specs) and run.variables.get("etcd_inventory_group") != DISCOVERY_GROUP:
        # The plans of the clusters follow, and report the names that they do not know.
        names += [name for name in common.remove if name not in common.discovery_hosts]
    return tuple(names)
