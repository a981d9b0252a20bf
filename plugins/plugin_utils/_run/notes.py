# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collect the notes of a plan from all subjects. This module does no I/O."""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.quorum import listed_members
from ...module_utils._core.model import Desired
from ...module_utils._core.settings.exposure import list_open_client_urls
from ...module_utils._core.version import Version
from .._desired.compaction import note_missing_compaction, note_new_compaction, note_restored_compaction
from .._desired.finding_note import FindingNote
from .._desired.settings.foreign_settings import find_differing_settings, note_foreign_settings
from .._desired.spec_fields import cluster_values
from .._desired.validation.validate_cluster import note_single_dns_host, warnings
from .._dns.notes import note_kept_nameservers, note_own_client_records
from .._inputs.cluster import Cluster, is_fully_observed, list_unreached_members
from .._inputs.planned_cluster import PlannedCluster
from .._planner.clients.client_impact import (
    Circumstances,
    note_new_endpoints,
    warn_of_affected_clients,
    warn_of_dead_urls,
)
from .._planner.plan import CONVERGE, FAILOVER, RESTORE, Plan
from .._planner.snapshots.v2_keys import describe_omitted_v2_keys
from .._ports.firewall import note_hosts_without_address
from .._tls.client_ca import ClientCaChange
from .._tls.secure import Secured
from .._users.client_logins import note_client_logins
from .._users.end_watches import note_unreached_watches
from .._users.open_access import note_unenforced_permissions
from .._users.plan_users import note_restored_password, note_unread_users
from .decision import ClusterInput, HostsByAddress

_NO_CHANGE = ClientCaChange()


def list_notes(given: ClusterInput, planned: PlannedCluster, secured: Secured) -> list[str | FindingNote]:
    """Return the notes of a plan that applies the desired settings, without the findings that the user has accepted."""
    cluster, plan, desired = planned.cluster, planned.plan, list(planned.members.desired.values())
    common, voting_hosts = cluster_values(cluster.specs), count_voting_hosts(cluster, plan.proxies)
    notes: list[str | FindingNote] = [
        *given.notes,
        *_warn_of_variables(cluster, plan),
        *note_single_dns_host(
            common, voting_hosts, cluster.observed.values(), changes_resolvers=given.changes_resolvers
        ),
        *note_foreign_settings(() if cluster.round else _find_ignored_settings(cluster, plan, desired)),
        *_note_compaction(cluster, plan),
        *secured.notes,
        *filter(None, ["" if cluster.round else given.ca_directory.note]),
        *plan.warnings,
        *plan.finding_notes,
        *note_kept_nameservers(common, plan),
        *note_own_client_records(common, plan, desired, cluster.observed),
        *_note_live_restore(planned),
        *note_unread_users(cluster, plan),
        *note_unreached_watches(cluster),
        *note_hosts_without_address(cluster.discovery_sources),
        *note_unenforced_permissions(cluster, plan),
        *note_restored_password(cluster, plan),
        *note_client_logins(cluster, plan, given.find_hosts_by_address),
        *list_client_notes(cluster, plan, desired, given.find_hosts_by_address, secured.client_ca),
    ]
    if given.run_operation == FAILOVER and cluster.round and cluster.absent:
        notes.append("once the lost data center is back, quorum.etcd.site makes it the standby")
    if cluster.operation == CONVERGE and any(spec.backup_every for spec in cluster.specs):
        notes += describe_omitted_v2_keys(cluster.observed, desired)
    notes += _note_postponed_changes(cluster, secured, install_only=given.install_only)
    return [note for note in notes if not (isinstance(note, FindingNote) and is_accepted(note.code, cluster))]


def is_accepted(code: str, cluster: Cluster) -> bool:
    """Return whether all hosts of a cluster accept a finding."""
    return all(code in spec.accepted_findings for spec in cluster.specs)


def _find_ignored_settings(cluster: Cluster, plan: Plan, desired: t.Iterable[Desired]) -> t.Iterator[str]:
    """Yield the settings for which the variables of other roles have another value than a member gets."""
    first_starts = {step.host: step.bootstrap for turn in plan.turns for step in turn.steps if step.bootstrap}
    for member in desired:
        foreign = cluster.foreign_settings.get(member.host)
        if foreign and member.host not in plan.proxies:
            environment = {**member.environment, **first_starts.get(member.host, {})}
            version = Version.parse(member.version)
            yield from find_differing_settings(foreign, environment, version, bootstraps=plan.kind == "bootstrap")


def _note_compaction(cluster: Cluster, plan: Plan) -> t.Iterator[str | FindingNote]:
    """Yield the notes about compaction. A later round only has a note if it starts a server with unknown settings."""
    members = [spec for spec in cluster.specs if spec.host not in plan.proxies and not spec.is_leaving]
    starting = {step.host for turn in plan.turns for step in turn.steps if step.starts}
    if plan.kind == RESTORE:
        yield from note_restored_compaction(members)
    if plan.kind == "bootstrap":
        yield from note_new_compaction(members)
    if not cluster.round or any(spec.compaction is None and spec.host in starting for spec in members):
        yield from note_missing_compaction(members)


def _note_live_restore(planned: PlannedCluster) -> t.Iterator[str]:
    """Yield a note if a member stops with Docker, although the host's other containers keep running."""
    cluster = planned.cluster
    hosts = [spec.host for spec in planned.staying if cluster.observed[spec.host].internal.has_live_restore]
    if hosts and not cluster.round:
        yield (
            f"a restart of Docker stops the member on {', '.join(hosts)} despite live-restore, so restart or upgrade "
            "Docker on one host at a time (docs/guides/containers.md)"
        )


def _note_postponed_changes(cluster: Cluster, secured: Secured, *, install_only: bool) -> t.Iterator[str]:
    if secured.unfinished and not is_fully_observed(cluster):
        yield "connections between members are changed once every member is available"
    if install_only:
        yield "with --tags install the run only installs releases and changes no server"


def _warn_of_variables(cluster: Cluster, plan: Plan) -> t.Iterator[str | FindingNote]:
    """Yield the warnings about the cluster's variables, given what its hosts say about members and authentication."""
    is_new = plan.kind == "bootstrap"
    voters = _count_voters_after_run(cluster, plan)
    without_auth = [host for host in cluster.observed.values() if host.auth_enabled is False and not host.unused]
    is_open = any(list_open_client_urls(host.running) for host in without_auth)
    return warnings(cluster.specs, voters, is_new=is_new, is_open=is_open, may_have_auth=not (is_new or without_auth))


def _count_voters_after_run(cluster: Cluster, plan: Plan) -> int | None:
    """Return how many voters the cluster has after this run, or ``None`` until a cold start shows the member list."""
    if plan.kind == "cold-start":
        return None
    unreached = list_unreached_members(cluster, plan) if plan.kind != RESTORE else []
    staying = [member for member in unreached if not member.is_learner and member.id not in plan.targets.member_ids]
    without_host = max(len(staying) - len(cluster.absent), 0)  # each absent host may have a voter
    return count_voting_hosts(cluster, plan.proxies) + without_host


def count_voting_hosts(cluster: Cluster, proxies: t.Container[str] = ()) -> int:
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


def list_client_notes(
    cluster: Cluster,
    plan: Plan,
    desired: t.Sequence[Desired],
    find_hosts: HostsByAddress,
    client_ca: ClientCaChange = _NO_CHANGE,
) -> list[str]:
    """Return the warnings about clients that the plan affects, and about advertised URLs that no client can use.

    :param client_ca: whether the CA for clients is new, and which CAs the members stop trusting.
    """
    common = cluster_values(cluster.specs)
    circumstances = Circumstances(
        has_users=bool(common.auth_user),
        new_ca_path=f"{common.tls_dir}/ca.crt" if client_ca.is_new else "",
        dropped_ca=", ".join(client_ca.dropped),
    )
    members = [member for member in desired if member.host not in plan.proxies]
    return [
        *warn_of_affected_clients(plan, desired, cluster.observed, circumstances, find_hosts),
        *note_new_endpoints(plan, desired, cluster.observed),
        *(warn_of_dead_urls(members, cluster.observed) if cluster.operation == CONVERGE else ()),
    ]
