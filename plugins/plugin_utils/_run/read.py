# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read what a decision needs from Ansible's variables and from the controller's directories.

Nothing is written. Reading only refuses if it cannot tell what to read, as when the owner of a directory is uncertain.
"""

from __future__ import annotations

import dataclasses
import datetime as dt
import functools
import os
import types
import typing as t

from ansible.parsing.dataloader import DataLoader

from ...module_utils._core.model import ValidationError
from .._ansible.compat import command_line_option, evaluated_variables
from .._ansible.host_consents import HostConsents
from .._ansible.hosts import PlayHost, VariablesOf, read_member_name
from .._ansible.inventory_addresses import find_hosts_by_address
from .._ansible.inventory_dir import existing_path
from .._ansible.unread_variables import find_unread_entries
from .._backups.backup_directory import note_remaining_copies, with_own_backup_directory
from .._backups.recorded_ids import list_recorded_ids
from .._desired.datacenters import check_failover, check_fencing, datacenter_names
from .._desired.restore_setting import KEEP_LEASES, SURVIVORS, asks_for_survivors, parse_restore_setting
from .._desired.spec_fields import cluster_values, is_discovery_service
from .._dns.changes import DNS_PLAN, decode_changes, read_previous_addresses
from .._dns.containers import with_restarts_for_nameservers
from .._dns.notes import may_change_nameservers
from .._inputs.cluster import Cluster, refuse
from .._inputs.consents import refuse_disputed_consents, without_objected_permissions
from .._inputs.foreign_variables import with_foreign_settings
from .._inputs.gather_clusters import Evaluate, gather_cluster, read_spec
from .._inputs.incomplete_variables import check_unread_variables, note_unread_entries
from .._inputs.planned_cluster import RenderUnit
from .._inputs.site_hosts import DISCOVERY_GROUP
from .._planner.pending_restore import find_unused_restores
from .._planner.plan import (
    BACKUP,
    CONVERGE,
    DEFRAGMENT,
    DESTROY,
    FAILOVER,
    RESTORE,
    USAGE,
    AbsentHost,
    Operation,
    Source,
)
from .._planner.planned_work import PlanRecord
from .._ports.firewall import find_discovery_sources
from .._tls.advice import is_ci_job
from .._tls.directory import Directory
from .._tls.directory_content import DirectoryContent
from .._tls.own_directory import with_own_ca_directory, with_tls_mode_of_restore
from .decision import ClusterInput
from .locate import with_record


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

    operation: Operation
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


def read_cluster(name: str, run: Run, rounds: int) -> Cluster:
    """Return the hosts of a cluster, with the identity by which its directories are recognized.

    :param rounds: how many plans this run has made for the cluster before.
    :raises QuorumError: the variables are invalid, or the hosts disagree about a consent.
    """
    hosts = tuple(map(without_lost_datacenter, run.hosts)) if rounds and run.operation == FAILOVER else run.hosts
    operation: Operation = RESTORE if run.operation == FAILOVER else run.operation
    cluster = gather_cluster(
        name, hosts, run.errors.get(name, ()), run.evaluate, operation=CONVERGE if rounds else operation, rounds=rounds
    )
    previous = run.records.get(name, PlanRecord())
    cluster = cluster._replace(
        targets=previous.targets, first_kind=previous.kind, earlier_work=previous.work_before_next_plan
    )
    if not cluster.specs:
        refuse(cluster, cluster.errors)
    consents = HostConsents(run.variables["hostvars"], run.variables_of)
    refuse_disputed_consents(cluster, consents)
    cluster = without_objected_permissions(cluster, consents)
    inventories = {os.path.basename(host.inventory_file) for host in hosts if host.known.host in cluster.observed}
    cluster = with_own_backup_directory(cluster, inventories - {""}, run.variables.get("groups"))
    variables_of = run.variables_of or run.variables["hostvars"].__getitem__
    sources = find_discovery_sources(cluster.specs, cluster.observed, run.variables, variables_of)
    cluster = cluster._replace(
        discovery_sources=sources, existing_fetch_dir=existing_path(cluster_values(cluster.specs).backup_fetch_dir)
    )
    cluster = with_restarts_for_nameservers(cluster, run.variables, variables_of, check_mode=run.check_mode)
    if cluster.operation == RESTORE:
        cluster = _with_restore_source(cluster, run, fails_over=run.operation == FAILOVER)
        refuse_disputed_consents(cluster, consents)  # Some consents only apply to certain sources.
    return cluster


def read_input(cluster: Cluster, run: Run, *, cas_copied_to: str = "") -> ClusterInput:
    """Return the input of the decision about a cluster from ``read_cluster``.

    :param cas_copied_to: the directory to which this round has copied CAs that another cluster shares.
    :raises InvalidInput: the owner of a directory is uncertain, or its record is damaged.
    """
    given = ClusterInput(
        cluster,
        run.operation,
        dt.datetime.now(dt.timezone.utc),
        check_mode=run.check_mode,
        find_hosts_by_address=functools.partial(find_hosts_by_address, run.variables),
    )
    if cluster.operation == DESTROY:
        return dataclasses.replace(
            given,
            cluster=with_record(cluster, run.hosts, run.variables, open_ca_directory_of(cluster, run)),
            invalid=tuple(_check_destroyed_names(cluster, run.hosts)),
            notes=tuple(note_remaining_copies(cluster)),
        )
    restores_keys = cluster.operation == RESTORE and cluster_values(cluster.specs).restore_keys is not None
    if cluster.operation in (BACKUP, DEFRAGMENT, USAGE) or (restores_keys and not cluster.fails_over):
        return given
    if cluster.round and run.operation == FAILOVER:
        run = run._replace(hosts=tuple(map(without_lost_datacenter, run.hosts)))
    open_directory = functools.partial(run.open_directory, next(iter(cluster.observed)))
    cluster = with_tls_mode_of_restore(_with_absent_datacenters(cluster, run), open_directory)
    cluster, ca_directory = with_own_ca_directory(cluster, open_directory, copied_to=cas_copied_to)
    cluster = with_foreign_settings(cluster, run.hosts, run.variables, run.variables_of)
    cluster = with_record(cluster, run.hosts, run.variables, open_ca_directory_of(cluster, run))
    unread = list(find_unread_entries(cluster.observed, run.variables, command_line_option("args"), run.loader))
    unread_variables = tuple(check_unread_variables(cluster, unread, run.hosts, run.variables_of, run.loader))
    return dataclasses.replace(
        given,
        cluster=cluster._replace(has_unread_variables=bool(unread_variables)),
        authorities=DirectoryContent(open_ca_directory_of(cluster, run)),
        ca_directory=ca_directory,
        invalid=tuple(_check_against_other_hosts(cluster, run)),
        unread_variables=unread_variables,
        notes=tuple(note_unread_entries(unread)),
        other_member_names=list_other_member_names(cluster, run),
        diff=run.diff,
        install_only=is_install_only(run.variables),
        at_once=runs_on_all_hosts_at_once(run.variables, throttle=run.throttle),
        is_ci_job=is_ci_job(os.environ),
        has_installed_client=cluster.name in run.clusters_with_new_client,
        changes_resolvers=may_change_nameservers(decode_changes(run.variables.get(DNS_PLAN)), cluster.observed),
        render_proxy_unit=run.render_proxy_unit,
    )


def open_ca_directory_of(cluster: Cluster, run: Run) -> Directory:
    """Open the CA directory in the cluster's specs."""
    return run.open_directory(next(iter(cluster.observed)), cluster_values(cluster.specs).tls_dir)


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
        refuse(cluster, check_failover(cluster.specs))
        # prefer a surviving host if the data is equal
        here_first = sorted(cluster.specs, key=lambda spec: spec.stands_by)
        observed = {spec.host: cluster.observed[spec.host] for spec in here_first}
        common = cluster_values(cluster.specs)
        named = str(common.restore)  # chooses a cluster if the hosts have data of several
        setting = named if asks_for_survivors(named) else SURVIVORS
        source = find_source(
            setting,
            cluster.name,
            observed,
            (),
            cluster.owner,
            leases=common.restore_leases,
            recorded_ids=list_recorded_ids(cluster),
        )
        return cluster._replace(source=_with_earlier_addresses(source, run), fails_over=True)
    refuse(cluster, [*_check_single_restore(cluster, run), *_check_key_prefixes(cluster)])
    common = cluster_values(cluster.specs)
    places = (cluster.name, cluster.observed, cluster.copy_directories)
    source = find_source(
        common.restore,
        *places,
        cluster.owner,
        declared=common.restore_as,
        leases=KEEP_LEASES if common.restore_keys else common.restore_leases,  # a restore of keys has its own rule
        recorded_ids=list_recorded_ids(cluster),
        backup_dirs={each.host: each.backup_dir for each in cluster.specs},
    )
    return cluster._replace(source=_with_earlier_addresses(source, run))


def _with_earlier_addresses(source: Source, run: Run) -> Source:
    return dataclasses.replace(source, earlier_ip_addresses=read_previous_addresses(run.variables.get(DNS_PLAN)))


def _with_absent_datacenters(cluster: Cluster, run: Run) -> Cluster:
    """Return the cluster with the data centers of its absent hosts."""
    if not datacenter_names(cluster.specs):
        return cluster
    return cluster._replace(absent=tuple(with_datacenters(cluster.absent, run.variables["hostvars"])))


def _check_against_other_hosts(cluster: Cluster, run: Run) -> t.Iterator[ValidationError]:
    may_discard_restore = cluster.operation != RESTORE and cluster_values(cluster.specs).allow_data_loss
    if may_discard_restore and not cluster.round and find_unused_restores(cluster.observed):
        yield from _check_single_restore(cluster, run)
    yield from _check_member_names(cluster, run.hosts)
    if datacenter_names(cluster.specs):
        yield from check_fencing(cluster.specs, [host.datacenter for host in cluster.absent])


def _check_destroyed_names(cluster: Cluster, hosts: t.Iterable[PlayHost]) -> t.Iterator[ValidationError]:
    """Yield an error if etcd_destroy names a cluster that is not in this run, perhaps through a typo."""
    cluster_names = {host.known.cluster for host in hosts}
    unknown = sorted({name for spec in cluster.specs for name in spec.destroy} - cluster_names)
    if unknown:
        problem = f"there is no cluster {', '.join(unknown)}."
        yield ValidationError("etcd_destroy", problem, f"Use {', '.join(sorted(cluster_names))}.")


def _check_single_restore(cluster: Cluster, run: Run) -> t.Iterator[ValidationError]:
    """Yield an error if a snapshot file or etcd_allow_data_loss would apply to several clusters."""
    everyone = set(map(str, run.variables["ansible_play_hosts_all"]))
    selected = [host.known for host in run.hosts if host.known.host in everyone]
    names = sorted({known.cluster for known in selected})
    common = cluster_values(cluster.specs)
    if len(names) == 1 or not (common.allow_data_loss or parse_restore_setting(common.restore).is_snapshot_path):
        return
    hosts = ",".join(known.host for known in selected if known.cluster == cluster.name)
    subject = "etcd_allow_data_loss" if common.allow_data_loss else "etcd_restore"
    problem = f"this applies to a single cluster, but the run would restore {', '.join(names)}."
    yield ValidationError(subject, problem, f"To restore only {cluster.name}, add --limit {hosts}.")


def _check_key_prefixes(cluster: Cluster) -> t.Iterator[ValidationError]:
    """Yield an error if ``etcd_restore_keys`` is an empty list or has an empty prefix."""
    prefixes = cluster_values(cluster.specs).restore_keys
    if prefixes is not None and not (prefixes and all(prefixes)):
        remedy = "Set it to a key prefix, such as /app/. To restore everything, leave it out."
        yield ValidationError("etcd_restore_keys", "is empty, which would match every key.", remedy)


def _check_member_names(cluster: Cluster, hosts: t.Iterable[PlayHost]) -> t.Iterator[ValidationError]:
    """Yield an error if a name to remove or replace would apply to members of several clusters."""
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
                yield ValidationError(variable, problem, remedy)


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


def runs_on_all_hosts_at_once(variables: t.Mapping[str, t.Any], *, throttle: int) -> bool:
    """Return whether tasks run on all hosts of the play at the same time, given ``forks`` and ``throttle``.

    Any ``throttle`` other than 0 makes the result false, even if it exceeds the number of hosts.
    """
    return not throttle and len(variables["ansible_play_hosts_all"]) <= int(variables.get("ansible_forks", 1))


def is_install_only(variables: t.Mapping[str, t.Any]) -> bool:
    """Return whether ``install`` is among the run's ``--tags``, even with other tags.

    All tasks of the role have that tag.
    """
    return "install" in variables.get("ansible_run_tags", ())
