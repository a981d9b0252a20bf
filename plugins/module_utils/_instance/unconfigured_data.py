# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe a member's data that has neither a server nor a configuration, and ask who answers at its peer URLs."""

from __future__ import annotations

import dataclasses
import os
import ssl
import typing as t

from .._client.gateway import tls_context
from .._client.peers.probe import TIMEOUT_SECONDS, Probe
from .._client.transport import Connection
from .._cluster.fencing_rules import Peer
from .._core.address import url_host
from .._core.errors import QuorumError
from .._core.model import Member, ObservedData, RunCommand
from .._core.settings.data_directories import DataDirectories
from .._core.settings.unit import parse_managed_unit
from .._core.unconfigured_data import ServerAtStoredUrl, UnconfiguredData
from .._data_directory.cluster_version import read_cluster_version
from .._data_directory.datadir import read_stored_members
from .._data_directory.fence_record import PEER_URL
from .._deployment.systemd import SystemdService
from .._machine.files import list_directory, read_text
from .._machine.waiting import map_in_parallel
from .fencing.probe import identify_peer
from .instance import Instance
from .tls.peer_connection import peer_connection

_UNIT_DIRECTORY = "/etc/systemd/system"
_UNIT_SUFFIX = ".service"


def is_named_by_other_unit(instance: Instance, unit: str | None, data_dir: str, run: RunCommand) -> bool:
    """Return whether a unit that the collection has not written for this instance may start etcd with the data.

    :param unit: the text of the administrator's unit with the instance's service name, if there is such a unit.
    """
    if instance.deployment == "procfile":
        return False
    managed = parse_managed_unit(unit)
    if unit and (managed is None or managed.config_dir != instance.config_dir.rstrip("/")):
        return True
    services = [service for service in _list_etcd_services() if service != instance.service]
    if not unit:
        services.append(instance.service)  # a package may have a unit of this name in another directory
    return any(_read_data_dir(service, run) == data_dir for service in services)


def observe_unconfigured_data(data: ObservedData, tls_variables: t.Mapping[str, str]) -> UnconfiguredData:
    """Read what the data says about its cluster, and ask each peer URL in the data for its cluster ID.

    :param tls_variables: the desired settings that name the user's own TLS files on this host.
    """
    members = read_stored_members(data.path)
    context = _build_context(tls_variables)
    servers = map_in_parallel(lambda place: _ask_server(place, context), _list_places(data, members))
    version = read_cluster_version(data.places.database)
    return UnconfiguredData(
        cluster_version="" if version is None else str(version),
        client_urls=next((member.client_urls for member in members if member.id == data.member_id), ()),
        servers=tuple(filter(None, servers)),
    )


def _list_etcd_services() -> t.Iterator[str]:
    """Yield the names of the administrator's services whose units mention etcd."""
    for name in list_directory(_UNIT_DIRECTORY):
        path = os.path.join(_UNIT_DIRECTORY, name)
        # A link is an alias of another unit, or masks a unit.
        if name.endswith(_UNIT_SUFFIX) and not os.path.islink(path) and "etcd" in read_text(path):
            yield name[: -len(_UNIT_SUFFIX)]


def _read_data_dir(service: str, run: RunCommand) -> str:
    """Return the data directory that a service's settings name, or an empty string."""
    data_dir = DataDirectories.from_environment(SystemdService(service, run).environment()).data
    return os.path.normpath(data_dir) if os.path.isabs(data_dir) else ""


def _list_places(data: ObservedData, members: t.Sequence[Member]) -> list[ServerAtStoredUrl]:
    """Return each member at each of its peer URLs. The WAL may have changes that the database lacks."""
    names = {member.id: member.name for member in members}
    listed = [*data.peer_urls.items(), *((member.id, member.peer_urls) for member in members)]
    places = (
        ServerAtStoredUrl(member_id, names.get(member_id, ""), url)
        for member_id, urls in listed
        for url in filter(PEER_URL.fullmatch, urls)
    )
    return list(dict.fromkeys(places))


def _build_context(tls_variables: t.Mapping[str, str]) -> ssl.SSLContext:
    """Build a TLS context with the peer certificate, if the host has it already.

    Servers are not verified, because no secret is sent, and an answer can only prevent a start.
    """
    connection = dataclasses.replace(peer_connection(tls_variables, str), ca_path=None, validate_certs=False)
    try:
        return tls_context(connection)
    except QuorumError:
        return tls_context(Connection(validate_certs=False))


def _ask_server(place: ServerAtStoredUrl, context: ssl.SSLContext) -> ServerAtStoredUrl | None:
    """Return the place with the answer of its server, or ``None`` if nothing that may be etcd answers there."""
    probe = Probe()
    answer = identify_peer(Peer(place.member_name, place.url, is_listed=True), context, TIMEOUT_SECONDS)
    certificate = probe.read_certificate(place.url) if answer.rejection else None
    if not answer.cluster_id and certificate is None:
        return None
    return dataclasses.replace(
        place,
        ip_addresses=tuple(probe.viewpoint.resolve(url_host(place.url)).addresses),
        cluster_id=answer.cluster_id,
        certificate=ssl.DER_cert_to_PEM_cert(certificate) if certificate else "",
    )
