# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the checks that come before any step is planned: names, services, paths, data and server access."""

from __future__ import annotations

import typing as t

from ....module_utils._client.gateway_failures import needs_grpc
from ....module_utils._core.address import url_host
from ....module_utils._core.errors import Problem
from ....module_utils._core.model import Desired, NestedDirectory, ObservedHost
from ..._desired.machines import name_machines
from ..hosts.adoption import start_hint
from ..hosts.damaged_data import is_damaged, refuse_damaged_member
from ..hosts.data_directory import move_aside_hint
from ..hosts.majority import are_needed_for_quorum, find_member_ids
from ..hosts.matching import replace_option
from ..hosts.other_servers import find_previous_service, runs_outside_service
from ..messages import Message, PlanWarning
from ..plan import BACKUP, DEFRAGMENT, USAGE, classify_host
from ..refusals import make_refusal
from ..restore_state import find_unused_ids
from ..view import ClusterView


def check_named_members(view: ClusterView) -> t.Iterator[Message]:
    """Refuse names in etcd_replace_members that are also in etcd_remove_members, or else are unknown."""
    names = {desired.name for desired in view.desired} | {missing.name for missing in view.absent}
    for missing in view.absent:
        if missing.name in view.options.replace:
            yield PlanWarning(
                f"{missing.name} (etcd_replace_members) is not replaced, since its host is not available; "
                "-e etcd_remove_members=NAME removes a member without its host"
            )
    for name in view.options.replace:
        if name in view.options.remove:
            yield make_refusal("named-twice", name)
        elif name not in names and name not in view.options.elsewhere:
            yield make_refusal("unknown-member", name, names=", ".join(sorted(names)))


def check_service_names(view: ClusterView) -> t.Iterator[Problem]:
    """Refuse each member that exists under another service name, and would otherwise count as down or as lost.

    An operation that changes no server continues if another member can carry it out.
    """
    changes_no_server = view.options.operation in (BACKUP, DEFRAGMENT, USAGE) or view.options.keys
    if changes_no_server and view.healthy_voters():
        return
    for desired in view.desired:
        observed = view.observed[desired.host]
        previous = find_previous_service(desired, observed)
        if previous:
            yield make_refusal("service-renamed/unit", desired.host, previous=previous, service=desired.service)
        elif runs_outside_service(observed) and not observed.service.exists and classify_host(observed) != "unmanaged":
            yield make_refusal(
                "service-renamed/process", desired.host, path=observed.data.path, service=desired.service
            )


def check_loopback_names(view: ClusterView) -> t.Iterator[Problem]:
    """Refuse a host that resolves a name in another member's URLs to itself, and would connect to its own server.

    Two hosts on one machine are not refused.
    """
    machines = name_machines({host: observed.system for host, observed in view.observed.items()})
    for desired in view.desired:
        names = {url_host(url).lower().rstrip(".") for url in (*desired.peer_urls, *desired.client_urls)}
        for other in view.desired:
            local = sorted(names & set(view.observed[other.host].system.own_names))
            if local and machines[other.host] != machines[desired.host]:
                yield make_refusal("name-is-loopback", other.host, local=", ".join(local), host=desired.host)


def check_paths(view: ClusterView) -> t.Iterator[Message]:
    """Refuse paths that root relies on and the run cannot secure, and warn about a WAL next to other users' files."""
    for desired in view.desired:
        if desired.host in view.targets.hosts:
            continue
        observed = view.observed[desired.host]
        # A restore or a failover must finish, although its last plan converges the cluster.
        is_site = not (view.options.again or view.options.failover_to)
        yield from _refuse_paths(desired, observed, observed.internal.nested_directories if is_site else ())
        places = desired.places
        if places.is_wal_outside and observed.wal_neighbours:
            yield PlanWarning(
                f"{desired.host}: the sandbox of etcd does not protect {places.log.rpartition('/')[0]}, the parent of "
                f"wal-dir, which also contains {', '.join(observed.wal_neighbours)}. "
                f"Set wal-dir to {places.suggest_wal_directory()}"
            )


def _refuse_paths(desired: Desired, observed: ObservedHost, nested: t.Sequence[NestedDirectory]) -> t.Iterator[Problem]:
    """Refuse the ``nested`` directories, and the other unsafe paths that the run cannot correct."""
    for directory in nested:
        yield make_refusal(
            "path-untrusted/nested",
            desired.host,
            variable=f"etcd_{directory.option}",
            path=directory.path,
            parent=directory.parent,
        )
    for unsafe in observed.unsafe_paths:
        is_refused = unsafe.correction == "refuse" or (unsafe.correction == "reinstall" and not desired.managed_release)
        if not is_refused or any(unsafe.path == directory.parent for directory in nested):
            continue
        if unsafe.path.rpartition("/")[0] == desired.release.rstrip("/"):
            code = "path-untrusted/binary"
        elif observed.files.environment is not None and f"{desired.config_dir}/".startswith(f"{unsafe.path}/"):
            code = "path-untrusted/configuration"
        else:
            code = "path-untrusted/directory"
        yield make_refusal(code, desired.host, path=unsafe.path, problem=unsafe.reason)


def check_data(view: ClusterView, *, exempt: t.Collection[str] = ()) -> t.Iterator[Problem]:
    """Refuse each host whose data is damaged or cannot be read, or else whose member is unmanaged and not healthy.

    Without a quorum, damaged data is left to the cold start, which may not need that member.

    :param exempt: the hosts whose members are to be replaced or removed, which are not checked. Such a member is
        still refused for unreadable data if it is healthy or was not observed as root, because its data may be intact.
    """
    for desired in view.desired:
        observed = view.observed[desired.host]
        if is_damaged(observed):
            if view.members is not None and desired.host not in exempt:
                yield refuse_damaged_member(view, desired)
            continue
        is_inconclusive = observed.data.problem and (observed.system.uid or view.is_healthy(desired.host))
        if desired.host in exempt and not is_inconclusive:
            continue
        if observed.data.problem:
            yield _refuse_unreadable_data(view, desired)
        elif (
            classify_host(observed) == "unmanaged"
            and not view.is_healthy(desired.host)
            and not _is_stopped_member(view, observed)
        ):
            if observed.process is None and observed.data.cluster_id in find_unused_ids(view.observed.values()):
                yield make_refusal("unmanaged-member-down/restored", desired.host, path=observed.data.path)
            else:
                yield _refuse_unmanaged(desired, observed)


def check_servers_are_observable(view: ClusterView) -> t.Iterator[Problem]:
    """Refuse servers that may be healthy although they gave no member list, for example because they deny access.

    Such a server must not be restarted as if the quorum were lost. A server whose health is unknown is only refused if
    all servers run or if it needs a restart, so that servers that are down can be started.
    """
    all_run = all(view.observed[desired.host].process is not None for desired in view.desired)
    for desired in view.desired:
        local, process = view.observed[desired.host].local, view.observed[desired.host].process
        if local is None:
            continue
        if local.may_be_healthy and not local.healthy and (all_run or view.needs_restart(desired)):
            yield make_refusal("members-not-observable/query", desired.host, problem=local.problem.rstrip("."))
            if process is not None and process.outdated:
                yield make_refusal("authority-replaced/loaded", desired.host, outdated=", ".join(process.outdated))
        elif local.healthy:
            code = "members-not-observable/denied" if local.denied else "members-not-observable/no-list"
            if local.denied and "CommonName" in local.problem:
                code = "members-not-observable/common-name"
            elif needs_grpc(local.problem):
                code = "members-not-observable/gateway"
            problem = f": {local.problem.rstrip('.')}" if local.problem else ""
            yield make_refusal(code, desired.host, problem=problem, endpoint=local.endpoint)


def prefer_denied_access(view: ClusterView, outage: Problem) -> list[Problem]:
    """Return the refusal ``outage``, or the refusals for denied access if that is why no member seems healthy."""
    answers = (observed.local for observed in view.observed.values())
    is_denied = any(local is not None and local.healthy and local.denied for local in answers)
    refusals = list(check_servers_are_observable(view)) if is_denied else []
    return refusals or [outage]


def _is_stopped_member(view: ClusterView, observed: ObservedHost) -> bool:
    """Return whether a host has the data of a listed member, and no process uses that data."""
    is_listed = observed.data.member_id in {member.id for member in view.known_members}
    is_stopped = observed.process is None and not observed.data.held
    return is_listed and observed.data.cluster_id == view.cluster_id and is_stopped


def _refuse_unreadable_data(view: ClusterView, desired: Desired) -> Problem:
    """Return the refusal for a member's unreadable data, with a remedy that fits the state of the other members."""
    hosts = {host for host, observed in view.observed.items() if observed.data.problem or not observed.data.initialised}
    if view.members is None:
        code = "data-unreadable/quorum"
    elif are_needed_for_quorum(view.members, find_member_ids(view, hosts)):
        code = "data-unreadable/majority"
    else:
        code = "data-unreadable/member"
    data, option = view.observed[desired.host].data, replace_option(view, desired)
    return make_refusal(code, desired.host, path=data.path, problem=data.problem.rstrip("."), option=option)


def _refuse_unmanaged(desired: Desired, observed: ObservedHost) -> Problem:
    """Return the refusal for an unmanaged member that is not healthy. Its data does not show how it was configured.

    If the server may be healthy but could not be queried, the refusal asks for certificates. Otherwise, the refusal
    says to repair a running server, or to start a stopped server the way it was run before.
    """
    if observed.local is not None and observed.local.may_be_healthy:
        problem = observed.local.problem.rstrip(".")
        return make_refusal("members-not-observable/certificates", desired.host, problem=problem)
    state = "is unhealthy" if observed.process is not None else f"is not running as service {desired.service}"
    if observed.data.held:
        state = f"is run by something other than the service {desired.service}"
    remedy = "Start it the way it was run before, and set etcd_service to the name of its unit."
    if observed.process is not None:
        remedy = "Repair it, or the quorum of its cluster, with the tools that have managed it so far."
    elif observed.service.keeper is not None:
        remedy = f"Start it the way it was run before: {start_hint(observed.service.keeper)}."
    elif observed.internal.unconfigured_data is not None:
        remedy = (
            "If this is a kept disk of a current member, run from an up-to-date project, whose cluster.json has this "
            "cluster ID. Otherwise, start the server the way it was run before, and set etcd_service to its unit."
        )
    return make_refusal(
        "unmanaged-member-down/unlisted",
        desired.host,
        path=observed.data.path,
        member_id=observed.data.member_id,
        cluster_id=observed.data.cluster_id,
        config_dir=desired.config_dir,
        state=state,
        remedy=remedy,
        move_aside=move_aside_hint(observed),
    )
