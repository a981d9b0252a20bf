# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the status of a cluster from the observed state of its hosts. This module does no I/O."""

from __future__ import annotations

import dataclasses
import math
import typing as t

from ....module_utils._cluster.health import combine_endpoints
from ....module_utils._cluster.quorum import quorum
from ....module_utils._core.duration import HOUR_SECONDS
from ....module_utils._core.errors import Problem
from ....module_utils._core.finding import ObservedPerformance
from ....module_utils._core.identity import Identity, known_ids
from ....module_utils._core.model import Member, ObservedHost, Space, decode, encode
from ....module_utils._data_directory.catching_up import is_term_of_healthy_member, rejection_text
from ..._desired.variables import cluster_id_history, observed_cluster_id
from ..._inputs.cluster_history import (
    OwnBackups,
    build_history,
    build_wanted_cluster,
    find_current_id,
    list_host_backups,
    select_backups,
)
from ..._planner.clients.connected import NameAddresses, name_no_addresses
from ..._planner.hosts.member_list import find_member_list
from ..._planner.hosts.roster import InventoryHost, Roster, RosterEntry, build_roster
from ..._planner.hosts.split import label_clusters
from ..._planner.left_behind_members import describe_problems
from ..._planner.snapshots.v2_keys import describe_omitted_v2_keys
from ..._tls.inspection import CaState
from ..findings.access import diagnose_access, diagnose_proxy_revocations
from ..findings.applications import ApplicationStatus, diagnose_applications, list_applications
from ..findings.backup_login import diagnose_backup_logins
from ..findings.backup_metrics import diagnose_backup_metrics
from ..findings.backups import BackupEvidence, Repository, assess_repository, diagnose_backups, list_failed_members
from ..findings.backups import Member as BackupMember
from ..findings.certificates import diagnose_cas, diagnose_expiry
from ..findings.database import diagnose_database
from ..findings.diagnosis import NotChecked, Results, sort_results
from ..findings.differing_data import diagnose_differing_data
from ..findings.fencing import diagnose_fencing
from ..findings.findings import APPLIED, Server, diagnose_cluster
from ..findings.hosts import diagnose_hosts
from ..findings.links import FailedConnection, Peer, diagnose_links, explain_isolation, find_failed_connections
from ..findings.machines import Machines, diagnose_machines
from ..findings.missing_members import diagnose_missing_members
from ..findings.previous_cluster import diagnose_previous_cluster, diagnose_unused_restores, note_left_behind_members
from ..findings.releases import diagnose_releases
from ..findings.revocations import diagnose_own_proxies, diagnose_revoked_keys, diagnose_unchecked_ports
from ..findings.services import diagnose_services
from ..play_roster import RosterVariables
from .clients import summarize_clients
from .rows import Row, is_empty, observed_row, unobserved_row, why_unobservable

_MAX_SHOWN_CHANGES = 3


@dataclasses.dataclass(frozen=True)
class Backup:
    """The newest snapshot of a cluster.

    :ivar time: when the snapshot was taken, in seconds since the epoch.
    :ivar proven: the snapshot is verified.
    :ivar count: the number of the cluster's snapshots on all hosts.
    :ivar differs: the snapshot is not verified because the comparison has found a member with other data.
    """

    host: str
    path: str
    time: float
    revision: int
    proven: bool
    count: int
    differs: bool = False


@dataclasses.dataclass(frozen=True)
class ClusterChange:
    """A change that a run made on one or more hosts. ``time`` is when the last host changed, since the epoch."""

    time: float
    hosts: tuple[str, ...]
    text: str


@dataclasses.dataclass(frozen=True)
class ControllerFacts:
    """What the controller knows about a cluster, besides the observations of its hosts.

    :ivar accepted: the codes in ``etcd_accepted_findings``, by inventory host.
    :ivar cas: the state of the CA directory, or ``None`` if the collection does not manage the certificates.
    :ivar backup_hosts: the inventory hosts that have ``etcd_backup_every``.
    """

    accepted: t.Mapping[str, t.Container[str]] = dataclasses.field(default_factory=dict)
    cas: CaState | None = None
    is_discovery_service: bool = False
    machines: Machines = dataclasses.field(default_factory=Machines)
    roster_variables: RosterVariables = dataclasses.field(default_factory=RosterVariables)
    backup_hosts: tuple[str, ...] = ()


@dataclasses.dataclass(frozen=True)
class ClusterStatus:
    """The status of a cluster. Times are in seconds since the epoch.

    :ivar quorum: ``True`` if a member returned the linearizable member list. ``None`` if the members that could not be
        observed, or that returned no list, may form a quorum.
    :ivar alarms: the kinds of active alarms, including the alarms of removed members.
    :ivar backup: the newest snapshot.
    :ivar other_backups: the number of snapshots on the hosts that belong to other clusters with this name.
    :ivar backup_failed: the hosts whose last scheduled backup failed, and was not taken by another member.
    :ivar backup_units: the backup unit of each of these hosts.
    :ivar damaged: the damaged snapshots that are newer than ``backup``.
    :ivar moments: the periods within which point-in-time recovery is possible.
    :ivar scheduled: some host has scheduled backups.
    :ivar stored: the time of the latest state that is proven to be restorable from the restic repository, or 0.
    :ivar repository: the evidence for ``stored``, or ``None`` if no repository is known.
    :ivar not_stored: the hosts that cannot store backups in the repository, each with the reason.
    :ivar backups_unknown: the hosts whose backup directories do not respond, each with the reason.
    :ivar not_backed_up: warnings about data that no backup includes.
    :ivar fullest: the database that is closest to its quota.
    :ivar free: the bytes that defragmenting that database would free.
    :ivar findings: what leaves the cluster unprotected or slows it down, except for ``accepted_findings``.
    :ivar not_checked: what the run could not check, each with the reason.
    :ivar has_no_data: all hosts were observed, and none has a server or data.
    :ivar changes: the most recent changes, the newest first.
    :ivar reboots: the hosts that need a reboot, each with the reason.
    :ivar fencing: descriptions of the fenced and the left-behind members, and of what keeps fencing from working.
    :ivar unidentified: the hosts that serve but do not show their cluster ID, and so may be in another cluster.
    :ivar parts: the status of each cluster if the hosts are in several clusters. The combined status then has no ID,
        quorum or backup. A last part without an ID may hold the hosts whose cluster is unknown.
    """

    name: str
    id: str
    quorum: bool | None
    rows: tuple[Row, ...]
    alarms: tuple[str, ...] = ()
    backup: Backup | None = None
    other_backups: int = 0
    backup_failed: tuple[str, ...] = ()
    backup_units: tuple[str, ...] = ()
    damaged: tuple[str, ...] = ()
    moments: tuple[tuple[float, float], ...] = ()
    scheduled: bool = False
    stored: float = 0.0
    not_stored: tuple[str, ...] = ()
    backups_unknown: tuple[str, ...] = ()
    fullest: Space | None = None
    free: int = 0
    findings: tuple[Problem, ...] = ()
    changes: tuple[ClusterChange, ...] = ()
    reboots: tuple[str, ...] = ()
    fencing: tuple[str, ...] = ()
    unidentified: tuple[str, ...] = ()
    parts: tuple[ClusterStatus, ...] = ()
    clients: str = ""
    unlisted_users: tuple[str, ...] = ()
    not_backed_up: tuple[str, ...] = ()
    repository: Repository | None = None
    accepted_findings: tuple[Problem, ...] = ()
    not_checked: tuple[NotChecked, ...] = ()
    has_no_data: bool = False
    applications: tuple[ApplicationStatus, ...] = ()


def encode_status(status: ClusterStatus) -> dict[str, t.Any]:
    """Return the status as the plain data that scripts read, in which ``not_checked`` is a list of texts."""
    parts = list(map(encode_status, status.parts))
    return {**encode(status), "not_checked": list(map(str, status.not_checked)), "parts": parts}


def decode_status(data: t.Mapping[str, t.Any]) -> ClusterStatus:
    """Convert the result of ``encode_status`` back to a status, which lacks ``not_checked``."""
    return decode(ClusterStatus, data, not_checked=(), parts=tuple(map(decode_status, data.get("parts", ()))))


def _find_own_backups(observed: t.Mapping[str, ObservedHost], names: t.Iterable[str]) -> OwnBackups:
    """Return the backups of the hosts' cluster, or no backups if the hosts have no data and several clusters fit."""
    history = build_history(observed)
    identity = Identity(known_ids(cluster_id_history(observed.values())), members=tuple(names))
    if identity.ids:
        chosen = [find_current_id(observed, history, identity.ids[0]) or identity.ids[0]]
    else:
        chosen = history.choose(build_wanted_cluster(identity, history, ""))
    if len(chosen) != 1:
        return OwnBackups(history, {}, ())
    return select_backups(history, chosen[0], list_host_backups(observed))


def _newest_backup(own: OwnBackups, observed: t.Mapping[str, ObservedHost]) -> Backup | None:
    """Summarize the newest of the cluster's snapshots on all hosts, or return ``None`` if there is no snapshot.

    "Newest" refers to the cluster's state, so the revision counts before the time.
    """
    found = own.newest_snapshot(max((each.clock for each in observed.values()), default=0.0) or math.inf)
    if found is None:
        return None
    host, newest = found
    count = sum(backup.count for _host, backup in own.backups)
    difference = observed[host].internal.data_difference
    differs = difference is not None and difference.time == newest.time
    return Backup(host, newest.path, newest.time, newest.revision, newest.proven, count, differs)


def _recent_changes(observed: t.Mapping[str, ObservedHost]) -> tuple[ClusterChange, ...]:
    """Return the three most recent changes on the hosts, the newest first.

    Consecutive changes with the same description on different hosts are merged if they are within an hour.
    """
    entries = sorted(
        ((change.time, host, change.text) for host, each in observed.items() for change in each.files.past_changes),
        key=lambda entry: entry[0],
        reverse=True,
    )
    changes: list[ClusterChange] = []
    for time, host, text in entries:
        last = changes[-1] if changes else None
        if last is not None and last.text == text and host not in last.hosts and last.time - time < HOUR_SECONDS:
            changes[-1] = dataclasses.replace(last, hosts=(host, *last.hosts))
        else:
            changes.append(ClusterChange(time, (host,), text))
    return tuple(changes[:_MAX_SHOWN_CHANGES])


def _database_spaces(observed: t.Mapping[str, ObservedHost]) -> t.Iterator[tuple[Space, int]]:
    """Yield each responding member's database size and quota, with the bytes that defragmenting would free.

    Members whose process was not observed are skipped, because the quota comes from the process's environment.
    """
    for host in observed.values():
        if host.local is not None and host.local.status is not None and host.space is not None:
            yield host.space, host.space.size - host.local.status.db_size_in_use


def cluster_status(
    name: str,
    observed: t.Mapping[str, ObservedHost],
    absent: t.Mapping[str, str],
    names: t.Mapping[str, str],
    performance: t.Mapping[str, ObservedPerformance] | None = None,
    name_addresses: NameAddresses = name_no_addresses,
    controller: ControllerFacts | None = None,
) -> ClusterStatus:
    """Build the status of the hosts that share one ``etcd_cluster_name``.

    If the hosts turn out to be in several clusters, the result has a status for each cluster in ``parts``, and a last
    part for any hosts whose cluster is unknown.

    :param absent: the reason for each host that was not observed, by inventory name.
    :param names: the member name of each observed or absent host, by inventory name.
    :param performance: the measurements by inventory name, for the hosts that were measured.
    """
    measured, controller = performance or {}, controller or ControllerFacts()
    whole = _single_cluster_status(name, observed, absent, names, measured, name_addresses, controller, elsewhere={})
    found = _find_clusters(observed)
    if len(found) < 2:
        return whole
    parts = []
    for cluster, hosts in _assign_remaining_hosts(found, observed, names):
        part = _single_cluster_status(
            name,
            {host: observed[host] for host in observed if host in hosts},
            {host: why for host, why in absent.items() if host in hosts},
            {host: names[host] for host in hosts},
            measured,
            name_addresses,
            controller,
            elsewhere={names[host]: each for host, each in observed.items() if host not in hosts},
        )
        others = {names[host] for host in names if host not in hosts}
        rows = tuple(
            dataclasses.replace(row, problem="its host is in another cluster")
            if not row.host and row.name in others
            else row
            for row in part.rows
        )
        parts.append(dataclasses.replace(part, id=cluster, rows=rows))
    return dataclasses.replace(
        whole,
        id="",
        quorum=None,
        rows=tuple(row for part in parts for row in part.rows),
        findings=tuple(finding for part in parts for finding in part.findings),
        accepted_findings=tuple(finding for part in parts for finding in part.accepted_findings),
        not_checked=tuple(dict.fromkeys(check for part in parts for check in part.not_checked)),
        backup=None,
        repository=None,
        moments=(),
        stored=0.0,
        parts=tuple(parts),
    )


def _find_clusters(observed: t.Mapping[str, ObservedHost]) -> list[tuple[str, set[str]]]:
    """Return the ID and the hosts of each cluster that has a running server.

    If no such cluster exists, return every cluster of which the hosts have data. An ID occurs several times if
    ``label_clusters`` finds separate clusters that share the ID.
    """
    clusters: dict[tuple[str, str], set[str]] = {}
    labels = label_clusters(observed)
    for host, each in observed.items():
        cluster = observed_cluster_id(each)
        key = (cluster, labels[host])
        if cluster:
            clusters.setdefault(key, set()).add(host)
    running = {
        key: hosts for key, hosts in clusters.items() if any(_has_running_server(observed[host]) for host in hosts)
    }
    return [(cluster, hosts) for (cluster, _host), hosts in (running or clusters).items()]


def _has_running_server(observed: ObservedHost) -> bool:
    """Return whether a host has an etcd process or an observed endpoint."""
    return observed.process is not None or observed.local is not None


def _assign_remaining_hosts(
    found: t.Sequence[tuple[str, set[str]]], observed: t.Mapping[str, ObservedHost], names: t.Mapping[str, str]
) -> list[tuple[str, set[str]]]:
    """Return the clusters in ``found`` with all remaining hosts assigned.

    Hosts whose cluster is uncertain form a last entry with an empty cluster ID.

    :param found: the ID and the inventory hosts of each cluster.
    :param names: the member name of each observed or absent host, by inventory name.
    """
    placed = [(cluster, set(hosts)) for cluster, hosts in found]
    left = set(names).difference(*(hosts for _cluster, hosts in found))
    rosters = [
        build_roster(
            [InventoryHost(host, names[host], observed.get(host)) for host in names if host in hosts | left],
            find_member_list([observed[host] for host in observed if host in hosts]),
        )
        for _cluster, hosts in found
    ]
    for host in tuple(left):
        listing = [number for number, roster in enumerate(rosters) if roster.get_entry(host).member is not None]
        if len(listing) == 1:
            placed[listing[0]][1].add(host)
            left.remove(host)
    return [*placed, ("", left)] if left else placed


def _single_cluster_status(
    name: str,
    observed: t.Mapping[str, ObservedHost],
    absent: t.Mapping[str, str],
    names: t.Mapping[str, str],
    performance: t.Mapping[str, ObservedPerformance],
    name_addresses: NameAddresses,
    controller: ControllerFacts,
    *,
    elsewhere: t.Mapping[str, ObservedHost],
) -> ClusterStatus:
    """Build the status of a single cluster: its rows, quorum, alarms, backups, findings and all other fields.

    :param absent: the reason for each host that was not observed, by inventory name.
    :param names: the member name of each observed or absent host, by inventory name.
    :param elsewhere: the observed hosts that are in another part of the status, by member name.
    """
    answers = [host.local for host in observed.values() if host.local is not None]
    roster = controller.roster_variables.build_roster(
        InventoryHost(host, names[host], observed.get(host), absent.get(host, "")) for host in [*observed, *absent]
    )
    members = roster.member_list.named_members
    statuses = [local.status for local in answers if local.status is not None]
    view = combine_endpoints(answers)
    if view.leader_index is None:
        view = view._replace(leader_index=max((status.raft_index for status in statuses), default=0))
    cluster = (roster.member_list.cluster_id or statuses[0].cluster_id) if statuses else ""
    rows = []
    for entry in roster.entries:
        host = entry.host
        if host in observed:
            row = observed_row(entry, observed[host], roster, view)
            applied = performance[host].after.series.get(APPLIED) if host in performance else None
            # With authentication on, a learner's applied index is only available from its metrics.
            if row.lag is None and applied:
                row = dataclasses.replace(row, lag=max((view.leader_index or 0) - int(applied), 0))
            data = observed[host].data
            if is_term_of_healthy_member(data.stuck_term, answers):
                problem = (
                    f"{row.problem.rstrip('.')}: {rejection_text(data.stuck_term, data.path)}. Keep that directory"
                )
                row = dataclasses.replace(row, problem=problem)
            rows.append(row)
        else:
            rows.append(unobserved_row(entry, roster))
    backups = {host: each.backup for host, each in observed.items() if each.backup is not None}
    own = _find_own_backups(observed, names.values())
    peers = _list_peers(rows, observed, members)
    failures = find_failed_connections(peers)
    rows = [_with_isolation(row, peers, failures) for row in rows]
    fullest, free = max(_database_spaces(observed), key=lambda pair: pair[0].percent, default=(None, 0))
    evidence = BackupEvidence(
        cluster or next(filter(None, map(observed_cluster_id, observed.values())), ""),
        tuple(BackupMember(row.host, row.name, observed[row.host]) for row in rows if row.host in observed),
        tuple(absent),
        own,
        tuple(row.host for row in rows if row.role in ("leader", "follower") and row.host in controller.backup_hosts),
    )
    repository, failed = assess_repository(evidence), list_failed_members(evidence)
    fencing_findings = list(diagnose_fencing(observed, names))
    diagnosis = sort_results(
        [
            *_diagnose_members(name, rows, observed, performance, failures, controller),
            *_note_unobserved_members(rows, elsewhere),
            *(() if elsewhere else diagnose_missing_members(roster)),  # another part may have a member's host
            *diagnose_machines(name, rows, peers, observed, controller.machines),
            *diagnose_backups(name, evidence, repository),
            *diagnose_differing_data(name, peers),
            *diagnose_previous_cluster(name, observed.values()),
            *diagnose_unused_restores(name, observed, names, elsewhere.values()),
            *fencing_findings,
        ],
        {member.name: controller.accepted.get(member.host, ()) for member in evidence.members},
    )
    return ClusterStatus(
        name=name,
        id=cluster,
        quorum=True if roster.member_list.is_current else _quorum_without_member_list(roster),
        rows=tuple(rows),
        alarms=tuple(sorted({alarm.kind for alarm in view.alarms})),
        backup=_newest_backup(own, observed),
        other_backups=sum(pair[1].count for pair in list_host_backups(observed) if pair not in own.backups),
        backup_failed=tuple(member.host for member in failed),
        backup_units=tuple(f"{member.observed.service.name}-backup" for member in failed),
        damaged=tuple(f"{path} on {host}" for host, backup in own.backups for path in backup.damaged),
        moments=own.spans,
        scheduled=any(backup.scheduled for backup in backups.values()),
        stored=repository.restorable_until if repository is not None else 0.0,
        repository=repository,
        not_stored=tuple(f"{host}: {backup.not_stored}" for host, backup in backups.items() if backup.not_stored),
        backups_unknown=tuple(f"{host}: {backup.problem}" for host, backup in backups.items() if backup.problem),
        not_backed_up=tuple(describe_omitted_v2_keys(observed)),
        fullest=fullest,
        free=free,
        findings=diagnosis.findings,
        accepted_findings=diagnosis.accepted,
        not_checked=diagnosis.not_checked,
        has_no_data=bool(observed) and not absent and all(map(is_empty, observed.values())),
        changes=_recent_changes(observed),
        applications=list_applications(controller.cas, observed.values()),
        clients=summarize_clients(observed, absent, name_addresses),
        fencing=(
            *describe_problems(observed),
            *map(str, fencing_findings),
            *note_left_behind_members(observed.values()),
        ),
        reboots=tuple(
            f"{host} ({'; '.join(each.system.reboot)})" for host, each in observed.items() if each.system.reboot
        ),
        unidentified=tuple(
            host
            for host, each in observed.items()
            if len(names) > 1 and each.local is not None and each.local.may_be_healthy and not observed_cluster_id(each)
        ),
    )


def _list_peers(
    rows: t.Sequence[Row], observed: t.Mapping[str, ObservedHost], members: t.Sequence[Member]
) -> list[Peer]:
    """Return the members among the rows. If no server has a member list, the members' data supplies the other IDs."""
    learners = {member.id for member in members if member.is_learner}
    ids = {member.id for member in members} or {link.member_id for host in observed.values() for link in host.links}
    peers = [
        Peer(row.id, row.name, row.host, observed.get(row.host), is_learner=row.id in learners)
        for row in rows
        if row.id and (row.id in ids or not members)
    ]
    unnamed = sorted(ids - {peer.id for peer in peers})
    return [*peers, *(Peer(member_id, member_id, "", None) for member_id in unnamed)]


def _with_isolation(row: Row, peers: t.Sequence[Peer], failures: t.Sequence[FailedConnection]) -> Row:
    """Return the row with the cause added to its problem, if its member is unhealthy and no link works."""
    is_unhealthy = not row.healthy and "unobserved" not in row.role
    cause = explain_isolation(row.id, peers, failures) if is_unhealthy else ""
    problem = ", and ".join(filter(None, [row.problem.rstrip("."), cause]))
    return dataclasses.replace(row, problem=problem) if cause else row


def _diagnose_members(
    cluster: str,
    rows: t.Sequence[Row],
    observed: t.Mapping[str, ObservedHost],
    performance: t.Mapping[str, ObservedPerformance],
    failures: t.Sequence[FailedConnection],
    controller: ControllerFacts,
) -> Results:
    """Yield the results of all checks of a cluster, except for the checks of its backups."""
    servers = [Server(row.name, observed[row.host], performance[row.host]) for row in rows if row.host in performance]
    yield from diagnose_cluster(cluster, servers)
    hosts = [
        (row.name, observed[row.host])
        for row in rows
        if row.host in observed and (row.id or observed[row.host].process) and not observed[row.host].unused
    ]
    on_hosts = list(diagnose_hosts(hosts))
    yield from on_hosts
    yield from diagnose_links(failures, {found.subject for found in on_hosts if found.code == "peer-address-missing"})
    yield from diagnose_access(cluster, hosts, is_discovery_service=controller.is_discovery_service)
    yield from diagnose_proxy_revocations(observed)
    yield from diagnose_unchecked_ports(cluster, hosts)
    yield from diagnose_releases(cluster, (host for _name, host in hosts))
    yield from diagnose_expiry(hosts)
    member_names = {row.name for row in rows if row.is_member}
    members = [(name, host) for name, host in hosts if name in member_names]
    yield from diagnose_services(members)
    yield from diagnose_database(cluster, members)
    yield from diagnose_backup_logins(members)
    yield from diagnose_backup_metrics(members)
    if controller.cas is not None:
        yield from diagnose_cas(cluster, hosts, controller.cas)
        yield from diagnose_revoked_keys(cluster, hosts, controller.cas)
        yield from diagnose_own_proxies(cluster, hosts, controller.cas)
        yield from diagnose_applications(cluster, (host for _name, host in hosts), controller.cas)


def _note_unobserved_members(rows: t.Sequence[Row], checked_elsewhere: t.Container[str]) -> Results:
    """Name the members whose hosts were not observed. A previous cluster still lists the survivors of a restore."""
    unobserved = [row.name for row in rows if "unobserved" in row.role and row.name not in checked_elsewhere]
    if unobserved:
        yield NotChecked(", ".join(unobserved), "only observed hosts can be checked", members=tuple(unobserved))


def _may_serve(entry: RosterEntry) -> bool:
    """Return whether the observations leave it possible that a member is healthy."""
    observed = entry.observed
    if observed is None or entry.may_run_elsewhere:
        return True
    local = observed.local
    if local is None:
        return bool(why_unobservable(observed))
    return local.healthy or not local.has_answered


def _quorum_without_member_list(roster: Roster) -> bool | None:
    """Return the quorum status if no member returned a linearizable member list: ``None`` (unknown) or ``False``."""
    if roster.may_lack_members:
        return None
    members = [entry for entry in roster.entries if entry.counts_as_member and not entry.is_learner]
    if any(entry.observed and entry.observed.local and entry.observed.local.healthy for entry in members):
        return None
    return None if sum(map(_may_serve, roster.voters)) >= quorum(len(roster.voters)) else False
