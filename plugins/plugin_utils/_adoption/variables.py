# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Derive the role variables that describe a running server. This module does no I/O.

``etcd_settings`` gets every setting in which the server differs from what the role derives from the other variables. A
run with these variables therefore does not change the server's effective configuration.
"""

from __future__ import annotations

import contextlib
import dataclasses
import posixpath
import typing as t

from ...module_utils._core.address import bracketed, is_loopback, parse_ip, parse_url, unreachable_reason
from ...module_utils._core.model import Member, ObservedHost, ObservedPath
from ...module_utils._core.settings.container_mappings import containing_volume
from ...module_utils._core.settings.server_settings import CLIENT_SIDE, PEER_SIDE, ServerSettings
from ...module_utils._core.settings.unit import FENCING_OFF_COMMENT, has_strict_fencing, parse_managed_unit
from ...module_utils._core.version import Version
from .._desired.member import default_member_address
from .._desired.settings.setting_checks import INTEGER, RESERVED_SETTINGS
from .._desired.settings.settings import (
    effective_value,
    environment_variable,
    find_setting,
    format_nanoseconds,
    format_value,
    setting_names,
)
from .._desired.tls import USER_TLS_SETTINGS, is_managed
from .._desired.variables import Connections, MemberSpec, listen_address, revocation_list_path, role_settings
from .._planner.hosts.adoption import must_move_data, separate_config_dir
from .managed_unit import find_managed_unit, find_published_address, unit_variables

Variables = dict[str, object]

CLIENT_PORT, PEER_PORT = 2379, 2380
_DEFAULT_CLIENT_URL = "http://localhost:2379"  # what etcd advertises by default
# Settings that have their own variable, in addition to the settings that users cannot set.
_VARIABLES = ("data-dir",)


def own_member(observed: ObservedHost) -> Member | None:
    """Return the server's own entry in the member list that it reports, or ``None`` if there is no such entry."""
    local = observed.local
    if local is None or local.status is None:
        return None
    return next((member for member in local.members or () if member.id == local.status.member_id), None)


def server_variables(
    observed: ObservedHost,
    member: Member,
    host: str,
    *,
    datacenter: str = "",
    settings_from: t.Mapping[str, str] | None = None,
) -> Variables:
    """Return all role variables that describe a healthy server, in the order in which they go into the inventory.

    Values that cannot be kept are corrected. Advertised addresses that nobody can reach, such as ``0.0.0.0``, are
    replaced.

    :param host: the server's inventory host.
    :param datacenter: the value for ``etcd_datacenter``, which is empty for a cluster in one data center.
    :param settings_from: the environment to describe instead of the server's current environment, unless it is ``None``
        or empty.
    """
    environment = dict(settings_from or observed.running)
    owner = next((item for item in observed.directories if item.path == observed.data.path), None)
    address, peer_port = _peer_address_and_port(observed, member)
    server = ServerSettings(environment)
    advertised = _with_published_ports(server.client_urls or (_DEFAULT_CLIENT_URL,), observed)
    reached_at = _find_client_address(environment, address) if _is_alone(observed) else address
    environment["ETCD_ADVERTISE_CLIENT_URLS"] = _reachable_client_urls(
        advertised, reached_at, alone=_is_alone(observed)
    )
    _listens_on, client_port = _host_and_port(server.listen_urls(CLIENT_SIDE)[0], CLIENT_PORT)
    spec = MemberSpec(
        host=host,
        cluster="",
        datacenter=datacenter,
        name=member.name,
        address=address,
        version=str(observed.version),
        release="",
        data_dir=observed.data.path,
        config_dir=_config_dir(observed),
        service=observed.service.name,
        machine=host,
        client_port=client_port,
        peer_port=peer_port,
    )
    published = find_published_address(observed)
    if published:
        spec = _in_bridge_network(spec, published)
    spec, settings = _derive_spec_and_settings(spec, environment)
    if must_move_data(str(settings.get("wal-dir", ""))):
        settings.pop("wal-dir")  # the WAL moves into the data directory
    if "log-outputs" in settings:
        settings["log-outputs"] = _log_outputs_on_host(str(settings["log-outputs"]), spec.service)
    return {
        "etcd_name": member.name,
        "etcd_address": address,
        "etcd_datacenter": datacenter,
        **_fencing_variables(observed.files.unit, spec),
        "etcd_listen_address": spec.listen_address,
        "etcd_client_port": client_port,
        "etcd_peer_port": peer_port,
        "etcd_service": spec.service,
        **_usually_unset_variables(observed),
        "etcd_config_dir": _config_dir(observed),
        "etcd_install": "package" if observed.process is not None and observed.process.package else "release",
        "etcd_user": owner.owner if owner is not None else "etcd",
        "etcd_group": _service_group(owner) if owner is not None else "etcd",
        **_data_dir_variables(observed),
        **unit_variables(observed),
        "etcd_settings": settings,
    }


def _in_bridge_network(spec: MemberSpec, published_address: str) -> MemberSpec:
    """Return the spec of a managed container that publishes its ports at this address. Either engine will do."""
    own_address = "" if published_address == listen_address(spec) else published_address
    return dataclasses.replace(spec, deployment="podman", container_network="bridge", listen_address=own_address)


def _log_outputs_on_host(outputs: str, service: str) -> str:
    """Return a ``log-outputs`` value in which files in container volumes are moved to ``/var/log/SERVICE``.

    Only root can enter the directories of a container engine, and the engine deletes a volume without a container.
    """
    return ",".join(
        f"/var/log/{service}/{posixpath.basename(output)}" if containing_volume(output) else output
        for output in outputs.split(",")
    )


def _peer_address_and_port(observed: ObservedHost, member: Member) -> tuple[str, int]:
    """Return the address and the port at which peers reach a member, from its first peer URL.

    An unusable address such as ``0.0.0.0`` is replaced with an address of the host.
    """
    address, port = _host_and_port(member.peer_urls[0], PEER_PORT)
    if not unreachable_reason(address, alone=True):
        return address, port
    listens_on = _host_and_port(ServerSettings(observed.running).listen_urls(PEER_SIDE)[0], PEER_PORT)[0]
    return "127.0.0.1" if is_loopback(listens_on) else default_member_address(observed), port


def _data_dir_variables(observed: ObservedHost) -> Variables:
    """Return the variables ``etcd_data_dir`` and ``etcd_former_data_dir`` for a server.

    Data in a container volume, or that the unit's sandbox would hide, has to move. For a server in a container,
    ``etcd_former_data_dir`` then names the current directory, because nothing else shows which member the data belongs
    to.
    """
    if not must_move_data(observed.data.path):
        return {"etcd_data_dir": observed.data.path, "etcd_former_data_dir": ""}
    is_contained = observed.process is not None and observed.process.keeper is not None
    former = observed.data.path if is_contained else ""
    return {"etcd_data_dir": f"/var/lib/{observed.service.name}", "etcd_former_data_dir": former}


def _is_alone(observed: ObservedHost) -> bool:
    """Return whether the server reports that it is the only member of its cluster."""
    return observed.local is not None and len(observed.local.members or ()) == 1


def _with_published_ports(urls: t.Iterable[str], observed: ObservedHost) -> list[str]:
    """Replace a container's port by its first published port on the host, in some of these URLs.

    A URL is changed only if other machines cannot reach its host, such as ``0.0.0.0`` or loopback, and the container
    publishes its port.
    """
    supervisor = observed.process.keeper if observed.process is not None else None
    published = (supervisor.ports if supervisor is not None else None) or {}
    translated = []
    for url in urls:
        host, port = _host_and_port(url, CLIENT_PORT)
        places = published.get(str(port)) if host and unreachable_reason(host) else None
        translated.append(f"{url.rpartition(':')[0]}:{places[0].rpartition(':')[2]}" if places else url)
    return translated


def _find_client_address(environment: t.Mapping[str, str], member_address: str) -> str:
    """Return the member's address if the server accepts clients there, or else the first address at which it does."""
    urls = ServerSettings(environment).listen_urls(CLIENT_SIDE)
    hosts = [host for host, _port in (_host_and_port(url, CLIENT_PORT) for url in urls) if host]
    is_served = not hosts or any(host in (member_address, "0.0.0.0", "::") for host in hosts)
    return member_address if is_served else hosts[0]


def _reachable_client_urls(urls: t.Iterable[str], address: str, *, alone: bool) -> str:
    """Return comma-separated client URLs, without duplicates, with each unreachable host replaced by ``address``.

    :param alone: whether the cluster has a single member, which allows loopback addresses.
    """
    usable = []
    for url in urls:
        (host, port), scheme = _host_and_port(url, CLIENT_PORT), url.partition("://")[0]
        is_useless = scheme in ("http", "https") and unreachable_reason(host, alone=alone)
        usable.append(f"{scheme}://{bracketed(address)}:{port}" if is_useless else url)
    return ",".join(dict.fromkeys(usable))


def role_defaults(observed: ObservedHost, variables: Variables, host: str) -> Variables:
    """Return the role's default for each variable that ``server_variables`` describes, for this host.

    :param variables: the result of ``server_variables``. Only its ``etcd_user`` is used, as the default of
        ``etcd_group``.
    :param host: the inventory host, which is the default of ``etcd_name``.
    """
    return {
        "etcd_name": host,
        "etcd_address": default_member_address(observed),
        "etcd_datacenter": "",
        "etcd_listen_address": "",
        "etcd_client_port": CLIENT_PORT,
        "etcd_peer_port": PEER_PORT,
        "etcd_service": "etcd",
        **_usually_unset_variables(observed),
        "etcd_install": "release",
        "etcd_user": "etcd",
        "etcd_group": variables["etcd_user"],
        "etcd_data_dir": f"/var/lib/{observed.service.name}",
        "etcd_former_data_dir": "",
        "etcd_settings": {},
    }


def _service_group(directory: ObservedPath) -> str:
    """Return the value for ``etcd_group``: the data directory's group, or else the name of the directory's owner.

    The group ``root`` or a group without a name is ignored. It is accidental, because only the owner can use the
    directory.
    """
    return directory.owner if directory.group == "root" or directory.group.isdigit() else directory.group


def _fencing_variables(unit: str | None, spec: MemberSpec) -> dict[str, bool]:
    """Return ``etcd_fencing`` if the collection's unit shows that the variable was set."""
    if has_strict_fencing(unit, spec.service):
        return {} if spec.datacenter else {"etcd_fencing": True}
    # Units up to release 1.6.0 have no comment, but a data center has always had fencing by default.
    is_off = FENCING_OFF_COMMENT in (unit or "") or bool(spec.datacenter and parse_managed_unit(unit))
    return {"etcd_fencing": False} if is_off else {}


def _usually_unset_variables(observed: ObservedHost) -> Variables:
    """Return the variables that normally keep their defaults, and are only written if another file overrides them."""
    return {
        "etcd_cluster_name": "etcd",
        "etcd_deployment": "systemd",
        "etcd_version": str(observed.version),
        "etcd_config_dir": f"/etc/{observed.service.name}",
        "etcd_tls": "",
    }


def _config_dir(observed: ObservedHost) -> str:
    """Return a managed server's directory, else ``/etc/SERVICE``, or ``/etc/quorum-SERVICE`` if that is occupied."""
    service, managed = observed.service.name, find_managed_unit(observed)
    if managed is not None:
        return managed.config_dir
    return separate_config_dir(service) if observed.files.unmanaged else f"/etc/{service}"


def _host_and_port(url: str, port: int) -> tuple[str, int]:
    """Return the host and the port of a URL. ``port`` is the default port.

    The host is an empty string if the URL is malformed.
    """
    with contextlib.suppress(ValueError):
        parts = parse_url(url)
        return parts.host, parts.port or port
    return "", port


def _derive_spec_and_settings(spec: MemberSpec, environment: t.Mapping[str, str]) -> tuple[MemberSpec, Variables]:
    """Return the spec and the value of ``etcd_settings`` that together reproduce a server's environment."""
    if is_managed(spec, environment):
        spec = dataclasses.replace(spec, connections=_connections(environment))
    url = ServerSettings(environment).listen_urls(PEER_SIDE)[0]
    listens_on = _host_and_port(url.replace("//localhost:", "//127.0.0.1:"), PEER_PORT)[0]
    addresses = dict.fromkeys([spec.listen_address, *([listens_on] if parse_ip(listens_on) is not None else [])])
    described = [
        (candidate, _differing_settings(candidate, environment))
        for candidate in (dataclasses.replace(spec, listen_address=address) for address in addresses)
    ]
    return min(described, key=lambda pair: len(pair[1]))


def _connections(environment: t.Mapping[str, str]) -> Connections:
    """Derive the ``Connections`` of a server that uses the collection's certificates from its environment."""
    clients = ServerSettings(environment).schemes(CLIENT_SIDE.advertise_urls)
    peers = "https" if ServerSettings(environment).listens_with_https(PEER_SIDE) else "http"
    return Connections(tuple(scheme for scheme in ("http", "https") if scheme in clients), peers, files=True)


def _list_managed_tls_settings(spec: MemberSpec, environment: t.Mapping[str, str]) -> list[str]:
    """Return the settings that managed TLS provides. A user's own revocation list stays in the inventory."""
    names = [name for name in USER_TLS_SETTINGS if not name.endswith(("-urls", "-crl-file"))]
    has_managed_list = ServerSettings(environment).value("client-crl-file") == revocation_list_path(spec)
    return [*names, "client-crl-file"] if has_managed_list else names


def _differing_settings(spec: MemberSpec, environment: t.Mapping[str, str]) -> Variables:
    """Return the settings whose effective values in the environment differ from what the role derives from the spec.

    The keys are flag names such as ``log-level``, and the values are converted for YAML.
    """
    version = Version.parse(spec.version)
    own = role_settings(spec)
    certificates = _list_managed_tls_settings(spec, environment) if spec.connections.files else []
    settings: Variables = {}
    # The TLS and URL settings come last, in a fixed order.
    for name in sorted(
        setting_names(version), key=lambda name: USER_TLS_SETTINGS.index(name) if name in USER_TLS_SETTINGS else -1
    ):
        if name in RESERVED_SETTINGS or name in _VARIABLES or name in certificates or name.startswith("discovery"):
            continue
        present = environment.get(environment_variable(name), "")
        value = effective_value(name, present, version)
        if value != effective_value(name, format_value(name, own[name]) if name in own else None, version):
            settings[name] = _to_yaml_value(name, present.strip() or value, value)
    return settings


def _to_yaml_value(name: str, text: str, in_one_spelling: str) -> object:
    """Convert the string value ``text`` of the etcd setting ``name`` to what belongs in YAML, by the setting's type.

    :param in_one_spelling: the value as normalized by ``effective_value``, which is only used for booleans.
    """
    described = find_setting(name)
    kind = described.kind if described is not None else ""
    if kind == "bool":
        return in_one_spelling == "true"
    if kind == "duration" and INTEGER.match(text):
        return format_nanoseconds(int(text))
    return int(text) if kind in ("int", "uint", "string") and INTEGER.match(text) else text
