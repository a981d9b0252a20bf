# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Group the observed servers into clusters, and refuse the servers that cannot be adopted."""

from __future__ import annotations

import collections
import dataclasses
import re
import typing as t

from ...module_utils._client.gateway_failures import needs_grpc
from ...module_utils._core.address import is_loopback, url_host
from ...module_utils._core.backup_schedule import LOGIN_PASSWORD
from ...module_utils._core.model import ObservedEndpoint, ObservedHost
from ...module_utils._core.settings.flags import is_proxy
from ...module_utils._core.settings.server_settings import CLIENT_SIDE, ServerSettings
from ...module_utils._core.settings.unit import conflicting_drop_ins
from .._desired.machines import name_machines
from .._desired.releases.etcd_releases import MINOR_VERSIONS
from .._planner.hosts.adoption import SHARED_NAME_REMEDY, listens_on_loopback_only, start_hint
from .._planner.hosts.split import group_by_cluster
from .._planner.refusals import Refusals
from .inventory import ObservedServer
from .managed_unit import find_managed_unit
from .standby import allows_standby_members, standby_datacenter
from .variables import own_member

_UNMANAGED = "is not managed by this collection"


def find_clusters(
    servers: t.Sequence[ObservedServer], absent: t.Mapping[str, str], refusals: Refusals
) -> t.Sequence[t.Sequence[ObservedServer]]:
    """Return the servers of each cluster in inventory order, with standby members last.

    :param absent: for each host that was not observed, the reason, as words that follow the host's name.
    :param refusals: collects the refusals, which are raised together.
    :raises PlanRefused: there is no cluster, a server cannot be adopted as it runs, members share a name or cannot
        reach each other's client ports, or a member is down, is a learner but not a standby member, cannot be read, or
        has no host in the inventory.
    """
    left_out = {server.host: why_left_out(server) for server in servers}
    servers = [server for server in servers if not left_out[server.host]]
    for server in servers:
        _refuse_unadoptable_host(server, refusals)
    voters = {server.host: server for server in servers if own_member(server.observed) is not None}
    groups = group_by_cluster({host: server.observed for host, server in voters.items()})
    clusters = [_with_standby_members([voters[host] for host in group], servers) for group in groups]
    for hosts in clusters:
        _refuse_members_without_host(hosts, servers, absent, refusals)
        _refuse_shared_names(hosts, refusals)
        _refuse_local_client_ports(hosts, refusals)
    _refuse_standby_without_voters(servers, {server.host for hosts in clusters for server in hosts}, refusals)
    refusals.raise_if_any()
    if not clusters:
        refusals.refuse("no-server", ", ".join(" ".join(pair).strip() for pair in {**left_out, **absent}.items()))
    return clusters


def _with_standby_members(
    voters: t.Sequence[ObservedServer], servers: t.Sequence[ObservedServer]
) -> list[ObservedServer]:
    """Return the voters, followed by the standby members among ``servers`` that are in the first voter's member list.

    A standby member is identified by the cluster and member IDs in its data, because learners accept no login. It is
    returned as a copy with its entry of the member list in ``listed``.
    """
    local = voters[0].observed.local
    if local is None or local.status is None:
        return list(voters)
    listed = {(local.status.cluster_id, member.id): member for member in local.members or ()}
    standby_members = [
        dataclasses.replace(server, listed=listed[identity])
        for server in servers
        for identity in [(server.observed.data.cluster_id, server.observed.data.member_id)]
        if standby_datacenter(server.observed) and server not in voters and identity in listed
    ]
    return [*voters, *standby_members]


def _refuse_standby_without_voters(
    servers: t.Sequence[ObservedServer], placed: t.Container[str], refusals: Refusals
) -> None:
    """Add a refusal for each standby member whose host is not in ``placed``, so that its voters are unknown.

    Add nothing if a host that is not a standby member is already refused, because that host may run one of the voters.

    :param placed: the hosts that were assigned to a cluster.
    """
    if any(server.host in refusals for server in servers if not standby_datacenter(server.observed)):
        return
    for server in servers:
        datacenter = standby_datacenter(server.observed)
        if datacenter and server.host not in placed:
            refusals.add("member-without-host/voters", server.host, datacenter=datacenter)


def why_left_out(server: ObservedServer) -> str:
    """Return why a host's etcd is not a member to adopt, as a phrase to follow the host's name, or an empty string."""
    process, service = server.observed.process, server.observed.service
    if process is not None and is_proxy(process.environment):
        return "runs an etcd proxy and no member"
    keeper = process.keeper if process is not None else service.keeper
    return f"has an etcd that is part of {keeper.name}" if keeper is not None and keeper.kind == "owner" else ""


def _refuse_unadoptable_host(server: ObservedServer, refusals: Refusals) -> None:
    """Add a refusal for the first problem that prevents adopting a host. A host without etcd passes."""
    host, observed = server.host, server.observed
    service, local = observed.service, observed.local
    keeper = observed.process.keeper if observed.process is not None else service.keeper
    is_known = local is not None and local.healthy  # quorum.etcd.site reports the problem later, if it still exists
    if observed.system.uid:
        refusals.add("not-root/adoption", host)
    elif keeper is not None and keeper.problem and server.services and (not is_known or keeper.kind == "rootless"):
        _add_adoption_refusal(host, keeper.problem, keeper.remedy, refusals)
    elif observed.process is not None:
        _refuse_unadoptable_server(host, observed, refusals)
    elif len(server.services) > 1 and any(server.services):
        names = [name.rpartition(".")[0] for name in server.services]
        servers = ", ".join(name or "one without a unit" for name in names)
        example = max(filter(None, names))
        refusals.add("several-servers/clusters", host, count=len(names), servers=servers, example=example)
    elif len(server.services) > 1:
        reason = f"it runs {len(server.services)} servers, and none has its own systemd unit"
        _add_adoption_refusal(host, reason, "Run each server in its own systemd unit first.", refusals)
    elif server.services:
        refusals.add("server-without-unit", host)
    elif service.state in ("activating", "failed") and not observed.data.initialised:
        refusals.add("unmanaged-member-down/unhealthy", host, problem=f"{service.name}.service does not run")
    elif observed.data.initialised:
        command = start_hint(service.keeper) if service.keeper is not None else f"systemctl start {service.name}"
        refusals.add("unmanaged-member-down/data", host, path=observed.data.path, command=command)


def _add_adoption_refusal(host: str, reason: str, remedy: str, refusals: Refusals) -> None:
    """Add the refusal ``adoption-differs`` for an unmanaged server, with this reason and remedy."""
    refusals.add("adoption-differs", host, state=_UNMANAGED, reason=reason, remedy=remedy)


def _refuse_unadoptable_server(host: str, observed: ObservedHost, refusals: Refusals) -> None:
    """Add a refusal for the first problem that prevents adopting a running server, if there is such a problem."""
    local, settings = observed.local, observed.running
    name = ServerSettings(settings).value("name")
    overrides = "; ".join(conflicting_drop_ins(observed.service.drop_ins, "", settings))
    owners = [directory.owner for directory in observed.directories if directory.path == observed.data.path]
    is_standby = bool(standby_datacenter(observed))
    if _is_learner(local) and not is_standby:
        _refuse_learner(host, observed.data.member_id, observed, refusals)
    elif _listens_only_on_unix_sockets(settings):
        reason = "it only listens on Unix sockets, where the collection cannot check its health"
        remedy = "Add http://127.0.0.1:2379 to its listen-client-urls, which all users of the host can reach."
        _add_adoption_refusal(host, reason, remedy, refusals)
    elif ServerSettings(settings).value("allowed-cn"):
        reason = "its configuration file restricts clients by name (allowed-cn), which no flag or variable can do"
        remedy = (
            "Remove allowed-cn from client-transport-security, and restart the server. "
            "You can restrict clients with etcd's authentication instead."
        )
        _add_adoption_refusal(host, reason, remedy, refusals)
    elif local is None or not local.healthy or not (local.members or is_standby):
        _refuse_without_answer(host, observed, refusals)
    elif observed.version is None or observed.version.line not in MINOR_VERSIONS:
        version = local.versions.server if local.versions is not None else "(unknown)"
        refusals.add("version-unsupported", host, version=version, lines=", ".join(MINOR_VERSIONS))
    elif not observed.data.initialised:
        why = "only its unit has that directory (PrivateTmp)" if observed.data.held else "it was deleted"
        reason = f"its data is lost when the server stops, because {observed.data.path} is not there: {why}"
        remedy = (
            "Save the keys (etcdctl snapshot save FILE), stop it, and run quorum.etcd.restore -e etcd_restore=FILE."
        )
        _add_adoption_refusal(host, reason, remedy, refusals)
    elif observed.process is not None and "yes" in observed.process.surroundings.get("DynamicUser", ()):
        reason = "its unit has DynamicUser, and keeps the data where no other unit can read it"
        remedy = (
            "Set DynamicUser=no and User=etcd (useradd --system etcd) there, and restart it: systemd moves the data."
        )
        _add_adoption_refusal(host, reason, remedy, refusals)
    elif any(map(str.isdigit, owners)):
        user = f"etcd-{owners[0]}" if observed.user else "etcd"
        reason = f"its data belongs to the user {owners[0]}, who does not exist on the host"
        _add_adoption_refusal(host, reason, f"Create it: useradd --system --uid {owners[0]} {user}.", refusals)
    elif re.search(r"[=,\s]", name):
        remedy = "Restart it with another name (ETCD_NAME or --name). etcd then updates the member list."
        _add_adoption_refusal(host, f"its name has a comma, an equals sign or a space ({name})", remedy, refusals)
    elif overrides:
        remedy = (
            f"Move that into the unit (systemctl edit --full {observed.service.name}), delete the drop-in, and run "
            "systemctl daemon-reload."
        )
        _add_adoption_refusal(host, f"a drop-in would override any unit: {overrides}", remedy, refusals)


def _is_learner(local: ObservedEndpoint | None) -> bool:
    """Return whether a server is a learner according to its status, or false if it was not observed.

    Without a status, a server that is healthy and reported no problem counts as a learner, because with authentication
    a learner returns neither a status nor an error.
    """
    if local is None:
        return False
    return local.status.is_learner if local.status is not None else local.healthy and not local.problem


def _refuse_learner(subject: str, member_id: str, observed: ObservedHost, refusals: Refusals) -> None:
    """Add a refusal for a learner that is not known to be a standby member.

    :param subject: the learner's inventory host, or the member's label if the host is unknown.
    :param observed: any host of the cluster. The refusal's text depends on whether that host allows standby members.
    """
    code = "member-is-learner/datacenters" if allows_standby_members(observed) else "member-is-learner/single"
    refusals.add(code, subject, member_id=member_id)


def _refuse_without_answer(host: str, observed: ObservedHost, refusals: Refusals) -> None:
    """Add one refusal that explains why a running server is unhealthy or returns no member list."""
    local, managed = observed.local, find_managed_unit(observed)
    has_stored_login = observed.schedule is not None and LOGIN_PASSWORD in observed.schedule.variables
    problem = (local.problem if local is not None else "").rstrip(".") or "it is not healthy"
    if needs_grpc(problem):
        reason = f"its HTTP gateway is off or unusable, and the host lacks the library for gRPC ({problem})"
        _add_adoption_refusal(
            host, reason, "Install the Python library etcd3 there (Debian's python3-etcd3).", refusals
        )
    elif local is not None and local.denied and local.versions is not None and managed and has_stored_login:
        refusals.add("unmanaged-member-down/stored-login", host, problem=problem, config_dir=managed.config_dir)
    elif local is not None and local.denied:
        code = "members-not-observable/certificates" if local.versions is None else "unmanaged-member-down/denied"
        refusals.add(code, host, problem=problem)
    else:
        refusals.add("unmanaged-member-down/unhealthy", host, problem=problem)


def _refuse_shared_names(hosts: t.Sequence[ObservedServer], refusals: Refusals) -> None:
    """Add a refusal for each member whose name another member also has.

    A bootstrap by discovery allows duplicate names, but an inventory does not.
    """
    counts = collections.Counter(server.member.name for server in hosts)
    for server in hosts:
        if counts[server.member.name] > 1:
            _add_adoption_refusal(
                server.host, f"other members have its name, {server.member.name}", SHARED_NAME_REMEDY, refusals
            )


def _refuse_local_client_ports(hosts: t.Sequence[ObservedServer], refusals: Refusals) -> None:
    """Add a refusal for each voter that accepts clients only on loopback, although its peer URL is not on loopback.

    The quorum gate on the other machines needs the client port.
    """
    voters = [server for server in hosts if not server.member.is_learner]
    machines = name_machines({server.host: server.observed.system for server in voters})
    if len(set(machines.values())) < 2:
        return
    for server in voters:
        if listens_on_loopback_only(server.observed.running) and not is_loopback(url_host(server.member.peer_urls[0])):
            _add_adoption_refusal(
                server.host,
                "it accepts clients only on its loopback address, so the other members cannot check its health before "
                "they restart",
                "Add a URL with the address of the host to listen-client-urls and advertise-client-urls, and restart "
                "the members one at a time. In a container, publish the client port at that address. Use TLS, or a "
                "firewall that admits only the members.",
                refusals,
            )


def _listens_only_on_unix_sockets(settings: t.Mapping[str, str]) -> bool:
    """Return whether a server with this environment listens for clients only on Unix sockets."""
    return all(url.startswith("unix") for url in ServerSettings(settings).listen_urls(CLIENT_SIDE))


def _refuse_members_without_host(
    hosts: t.Sequence[ObservedServer],
    servers: t.Sequence[ObservedServer],
    absent: t.Mapping[str, str],
    refusals: Refusals,
) -> None:
    """Add a refusal for each member in the first host's member list that none of the cluster's hosts runs.

    :param hosts: the servers of the cluster.
    :param servers: the servers of all hosts, among which the member's host is searched.
    :param absent: the reason for each host that was not observed.
    """
    present = {server.member.id for server in hosts}
    running = {server.observed.data.member_id for server in servers if server.observed.process is not None}
    local = hosts[0].observed.local
    for member in (local.members or ()) if local is not None else ():
        if member.id in present or (member.is_learner and member.id in running):
            continue
        # With two data centers, only a learner's own host shows whether it is a standby member.
        if member.is_learner and not allows_standby_members(hosts[0].observed):
            _refuse_learner(member.label, member.id, hosts[0].observed, refusals)
        address, peer_urls = url_host(member.peer_urls[0]), ", ".join(member.peer_urls)
        own = next((server.host for server in servers if address in server.observed.system.addresses), "")
        neighbour = next((server for server in hosts if server.others and own in ("", server.host)), None)
        if (neighbour.host if neighbour is not None else own) in refusals:
            continue
        if neighbour is not None:
            others = ", ".join(neighbour.others)
            refusals.add(
                "several-servers/members", neighbour.host, servers=others, member=member.label, peer_urls=peer_urls
            )
        elif own:
            refusals.add("unmanaged-member-down/listed", own, member=member.label, peer_urls=peer_urls)
        else:
            unknown = "".join(f"; {host} {why}" for host, why in absent.items())
            refusals.add("member-without-host/member", member.label, peer_urls=peer_urls, absent=unknown)
