# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the rows of the status table, one for each member or host. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._cluster.health import ServersView, member_health
from ....module_utils._core.model import (
    Member,
    ObservedData,
    ObservedHost,
    ObservedService,
    dataclass_from_mapping,
    format_size,
)
from ....module_utils._core.settings.environment import STANDS_BY
from ....module_utils._core.text import format_extra_vars_option
from ....module_utils._machine.systemd.jobs import describe_awaited_units
from ..._desired.variables import observed_cluster_id
from ..._planner.hosts.data_directory import describe_missing_mounts
from ..._planner.hosts.other_servers import runs_outside_service
from ..._planner.hosts.roster import Relation, Roster, RosterEntry
from ..._tls.own import first_expiry
from ..drained import describe_drain

_WAL_SEGMENT_BYTES = 64 * 2**20  # the space that etcd needs for a new WAL file
NOT_RUNNING = "its server is not running"
HIDDEN = "cannot be observed without --become"


@dataclasses.dataclass(frozen=True)
class Row:
    """The status of one member, or of a host that is not a member.

    ``role`` is one of:

    * ``leader``, ``follower`` or ``learner``
    * ``unstarted``: listed, but has never started
    * ``unobserved``: listed, but not observed on any host of the inventory
    * ``learner (unobserved)``: the same, and listed as a learner
    * ``proxy``: a host that has a proxy instead of a member
    * ``none``: a host without a listed member
    * ``unknown``: running but not responding, or impossible to observe
    * ``down``: not running

    :ivar lag: the number of Raft entries that the member is behind the leader.
    :ivar since: when the process started, in seconds since the epoch.
    :ivar denied: the server requires authentication.
    :ivar valid_until: when the first of the server's certificates expires, in seconds since the epoch.
    :ivar stands_by: the data center of a standby member, and otherwise empty.
    :ivar is_member: the row counts as a member. Without any member list, all hosts except for proxies count.
    """

    name: str
    host: str
    role: str
    healthy: bool
    id: str = ""
    version: str = ""
    db_size: int = 0
    db_size_in_use: int = 0
    raft_index: int = 0
    lag: int | None = None
    alarms: tuple[str, ...] = ()
    since: float | None = None
    problem: str = ""
    denied: bool = False
    valid_until: float | None = None
    stands_by: str = ""
    is_member: bool = True


def unobserved_row(entry: RosterEntry, roster: Roster) -> Row:
    """Build an unhealthy row for an absent host, or for a member without a host."""
    member = entry.member
    if member is None:
        return Row(
            entry.name, entry.host, "unobserved", healthy=False, problem=entry.absence, is_member=entry.counts_as_member
        )
    may_be_on_absent_host = any(other.relation is Relation.ABSENT and not other.member for other in roster.entries)
    problem = entry.absence or ("on none of the observed hosts" if may_be_on_absent_host else "not in the inventory")
    if not (entry.host or member.started or may_be_on_absent_host) and roster.member_list.is_current:
        problem = _describe_unstarted_member(member, roster)
    role = "learner (unobserved)" if member.is_learner else "unobserved"
    return Row(member.label, entry.host, role, healthy=False, id=member.id, problem=problem)


def _describe_unstarted_member(member: Member, roster: Roster) -> str:
    """Describe a member that has never started and was matched to no host, and say what to do.

    A status knows only the hosts' default addresses, so a blank host may own the member under a DNS name or another
    address.
    """
    history = f"was added at {', '.join(member.peer_urls)}, and has never started"
    removal = f"run quorum.etcd.site with {format_extra_vars_option('etcd_remove_members', [member.id])}"
    blank_hosts = [entry.host for entry in roster.entries if entry.relation is Relation.BLANK and not entry.member]
    if not blank_hosts:
        return f"not in the inventory; {history}. To remove the member, {removal}"
    return (
        f"{history}. If that URL belongs to {' or '.join(blank_hosts)}, run quorum.etcd.site, which starts the member. "
        f"Otherwise, {removal}"
    )


def why_unobservable(observed: ObservedHost) -> str:
    """Return why the state of a host's server cannot be observed, or an empty string."""
    service, process = observed.service, observed.process
    if observed.local is not None:
        return ""
    if process is not None:
        if observed.system.uid and (observed.data.problem or not process.executable):
            return HIDDEN
        return "its client URL is unknown"
    if runs_outside_service(observed):
        return f"its server runs outside the service {service.name}: set etcd_service to the server's service"
    if not observed.system.uid:
        return ""
    if service.main_pid:
        return HIDDEN
    # systemd reports inactive units to all users; processes of a Procfile and containers are only visible to root.
    by_unit = service.exists and not (observed.files.unit or "").startswith(f"{service.name}:")
    runs = service.state in ("active", "reloading")
    return HIDDEN if observed.data.problem and (runs or not by_unit) else ""


def is_empty(observed: ObservedHost) -> bool:
    """Return whether a host certainly has neither a server nor data. An unmounted disk may hide data."""
    data = observed.data
    is_unknown = data.problem or data.missing_mounts or data.moves or data.other_files or why_unobservable(observed)
    return observed.process is None and observed.local is None and data.state == "absent" and not is_unknown


def observed_row(entry: RosterEntry, observed: ObservedHost, roster: Roster, view: ServersView) -> Row:
    """Build the status row of an observed host, with its role, health, alarms, start time and certificate expiry."""
    local, member_list = observed.local, roster.member_list
    status = local.status if local is not None else None
    member = entry.member if member_list.named_members else None
    identity = status.member_id if status else "" if entry.relation is Relation.FOREIGN else observed.data.member_id
    server = member_health(member or Member(identity, entry.name, peer_urls=()), local, view)
    role = server.role if status or (member and not member.started) else _role_of_host(observed, member)
    if role == "down" and entry.may_run_elsewhere:
        role = "unknown"
    is_other_server = member is not None and entry.relation is not Relation.SAME
    problems = [_describe_problem(observed, member), _describe_other_data(entry, observed, member_list.cluster_id)]
    may_be_joining = any(not other.started for other in roster.members_without_host)
    is_outside = role == "none" and member_list.is_current and not may_be_joining
    if is_outside and is_empty(observed) and not observed.service.error:
        problems = ["it is not a member, and has no data: if it should join the cluster, run quorum.etcd.site"]
    expiry = first_expiry(observed)
    settings = observed.environment or {}
    return dataclass_from_mapping(
        Row,
        vars(server),
        name=server.name or entry.name,
        host=entry.host,
        role=role,
        healthy=server.healthy and not is_other_server and not runs_without_data(observed),
        alarms=tuple(sorted(server.alarms)),
        since=observed.process.started if observed.process else None,
        problem="" if role == "proxy" else ", and ".join(filter(None, problems)),
        denied=local is not None and local.denied,
        valid_until=expiry.timestamp() if expiry is not None else None,
        stands_by=settings.get(STANDS_BY, ""),
        is_member=entry.counts_as_member or not (member_list.members or role == "proxy"),
    )


def runs_without_data(observed: ObservedHost) -> bool:
    """Return whether a server is healthy or has a WAL open, although the server's data directory contains no data."""
    is_healthy = observed.local is not None and observed.local.healthy
    return observed.process is not None and not observed.data.initialised and (observed.data.held or is_healthy)


def _describe_other_data(entry: RosterEntry, observed: ObservedHost, cluster_id: str) -> str:
    """Return whose data a host has in place of a member's data, or an empty string."""
    if entry.relation is Relation.REMOVED:
        owner = f"a member that was removed from this cluster ({observed.data.member_id})"
    elif entry.relation is not Relation.FOREIGN:
        return ""
    elif observed_cluster_id(observed) == cluster_id:
        owner = f"the member of another host ({observed.data.member_id})"
    else:
        owner = f"another cluster ({observed_cluster_id(observed)})"
    return f"its data belongs to {owner}: run quorum.etcd.site --check, which names the options for this host"


def _describe_problem(observed: ObservedHost, member: Member | None) -> str:
    """Return what is wrong with a host's server, or an empty string."""
    local, data = observed.local, observed.data
    if runs_without_data(observed):
        if data.held:
            return f"its data in {data.path} was moved, or is hidden by a mount: run quorum.etcd.site"
        return f"its data in {data.path} was removed, and it will stop: run quorum.etcd.site"
    if local is not None:
        if local.has_answered:
            return local.problem
        error = observed.service.error
        exits = [f"its server exits and is restarted (etcd logged: {error})"] if error else []
        faults = [f"its data is damaged or outdated ({data.salvage.fault})"] if data.salvage else []
        causes = [*exits, *faults, *_describe_disk_problems(data)]
        return ", and ".join([local.problem.rstrip("."), *causes]) if causes else local.problem
    is_unstarted = member is not None and not member.started and not observed.service.queued
    causes = [why_unobservable(observed) or ("" if is_unstarted else _why_down(observed))]
    causes += _describe_disk_problems(data)
    return ", and ".join(filter(None, causes))


def _describe_disk_problems(data: ObservedData) -> t.Iterator[str]:
    """Yield a phrase if a disk of the data lacks 64 MiB for a new WAL file, and a phrase if a disk is not mounted."""
    if data.free is not None and data.free < _WAL_SEGMENT_BYTES:
        place = " or ".join(data.places) if data.places.is_wal_outside else data.path
        yield f"the disk of {place} is full ({format_size(data.free)} free)"
    if data.missing_mounts:
        yield describe_missing_mounts(data)


def _why_down(observed: ObservedHost) -> str:
    """Explain why a server is not running, with the first reason that applies."""
    service = observed.service
    if service.away:
        return describe_drain(service)
    if service.fenced:
        return "its server has not started yet: fencing keeps the start waiting"
    if _keeps_exiting(service) and not observed.data.damage:
        cause = f": {service.error}" if service.error else ""
        return f"its server keeps exiting, and systemd has restarted it {service.restarts} times{cause}"
    if service.queued and not _keeps_exiting(service):
        return f"its server has not started yet: systemd waits for {describe_awaited_units(service.queued_behind)}"
    if observed.data.damage:
        return f"its server is not running: its data is damaged or outdated ({service.error or observed.data.damage})"
    if is_empty(observed) and not service.error:
        return "its server is not running, and it has no data"
    return NOT_RUNNING + (f" (etcd logged: {service.error})" if service.error else "")


def _keeps_exiting(service: ObservedService) -> bool:
    """Return whether a unit without a server is in a restart loop, in which each attempt briefly looks like a start."""
    return service.restarts > 1 and service.state in ("activating", "active") and not service.queued_behind


def _role_of_host(observed: ObservedHost, member: Member | None) -> str:
    """Return the role of a host whose server reports no status."""
    if observed.local is not None or why_unobservable(observed):
        return "learner" if member is not None and member.is_learner else "unknown"
    if member is not None or observed.data.initialised:
        return "down"
    return "proxy" if observed.files.proxy else "none"
