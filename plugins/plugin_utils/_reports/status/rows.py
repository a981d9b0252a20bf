# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the rows of the status table, one for each member or host. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._cluster.health import ServersView, member_health
from ....module_utils._core.model import Member, ObservedData, ObservedHost, dataclass_from_mapping, format_size
from ....module_utils._core.settings.environment import STANDS_BY
from ....module_utils._machine.systemd.jobs import describe_awaited_units
from ..._controller_state.tls.own import first_expiry
from ..._desired.variables import observed_cluster_id
from ..._planner.hosts.data_directory import describe_missing_mounts

_WAL_SEGMENT_BYTES = 64 * 2**20  # the space that etcd needs for a new WAL file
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


def find_member(observed: ObservedHost | None, name: str, members: t.Sequence[Member]) -> Member | None:
    """Find a host's entry in the member list by member ID, or by name if the ID is unknown, or return ``None``.

    :param observed: the observed host, or ``None`` if the host is absent.
    """
    identity = observed.data.member_id if observed is not None else ""
    if not identity and observed is not None and observed.local is not None and observed.local.status is not None:
        identity = observed.local.status.member_id
    if identity:
        return next((member for member in members if member.id == identity), None)
    return next((member for member in members if member.name == name), None)


def unobserved_row(member: Member | None, name: str, host: str, problem: str) -> Row:
    """Build an unhealthy row for a host or a listed member that was not observed, with ``problem`` as the reason.

    :param host: the inventory host, or an empty string for a member that has no host.
    """
    if member is None:
        return Row(name, host, "unobserved", healthy=False, problem=problem)
    role = "learner (unobserved)" if member.is_learner else "unobserved"
    return Row(member.label, host, role, healthy=False, id=member.id, problem=problem)


def why_unobservable(observed: ObservedHost) -> str:
    """Return why the state of a host's server cannot be observed, or an empty string."""
    service, process = observed.service, observed.process
    if observed.local is not None:
        return ""
    if process is not None:
        if observed.system.uid and (observed.data.problem or not process.executable):
            return HIDDEN
        return "its client URL is unknown"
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


def observed_row(
    host: str, name: str, observed: ObservedHost, member: Member | None, view: ServersView, cluster: str
) -> Row:
    """Build the status row of an observed host, with its role, health, alarms, start time and certificate expiry.

    :param member: the host's entry in the member list, if it has one.
    :param cluster: the ID of the cluster, to recognize a host that has another cluster's data, or an empty string if
        the ID is unknown.
    """
    local = observed.local
    status = local.status if local is not None else None
    is_other = bool(cluster) and observed_cluster_id(observed) not in ("", cluster)
    identity = status.member_id if status else "" if is_other else observed.data.member_id
    server = member_health(member or Member(identity, name, peer_urls=()), local, view)
    role = server.role if status or (member and not member.started) else _role_of_host(observed, member)
    expiry = first_expiry(observed)
    settings = observed.environment or {}
    return dataclass_from_mapping(
        Row,
        vars(server),
        name=server.label,
        host=host,
        role=role,
        healthy=server.healthy and not _runs_without_data(observed),
        alarms=tuple(sorted(server.alarms)),
        since=observed.process.started if observed.process else None,
        problem="" if role == "proxy" else _describe_problem(observed, member, is_other=is_other),
        denied=local is not None and local.denied,
        valid_until=expiry.timestamp() if expiry is not None else None,
        stands_by=settings.get(STANDS_BY, ""),
    )


def _runs_without_data(observed: ObservedHost) -> bool:
    """Return whether a server is healthy or has a WAL open, although the server's data directory contains no data."""
    is_healthy = observed.local is not None and observed.local.healthy
    return observed.process is not None and not observed.data.initialised and (observed.data.held or is_healthy)


def _describe_problem(observed: ObservedHost, member: Member | None, *, is_other: bool) -> str:
    """Return what is wrong with a host's server, or an empty string.

    :param is_other: whether the host has the data of another cluster.
    """
    local, data = observed.local, observed.data
    if _runs_without_data(observed):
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
    if is_other:
        causes.append(f"its data belongs to another cluster ({observed_cluster_id(observed)}): run quorum.etcd.site")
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
        return "stopped for a reboot of its machine"
    if service.fenced:
        return "its server has not started yet: fencing cannot rule out a failover"
    if service.queued:
        return f"its server has not started yet: systemd waits for {describe_awaited_units(service.queued_behind)}"
    if observed.data.damage:
        return f"its server is not running: its data is damaged or outdated ({service.error or observed.data.damage})"
    if is_empty(observed) and not service.error:
        return "its server is not running, and it has no data"
    return "its server is not running" + (f" (etcd logged: {service.error})" if service.error else "")


def _role_of_host(observed: ObservedHost, member: Member | None) -> str:
    """Return the role of a host whose server reports no status."""
    if observed.local is not None or why_unobservable(observed):
        return "learner" if member is not None and member.is_learner else "unknown"
    if member is not None or observed.data.initialised:
        return "down"
    return "proxy" if observed.files.proxy else "none"
