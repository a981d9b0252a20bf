# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""List the names that the role ``dnsmasq`` serves for the domains in its variables. This module does no I/O."""

from __future__ import annotations

import dataclasses
import re
import typing as t

from ansible.module_utils.parsing.convert_bool import boolean

from .parse import to_list

Entry = t.Mapping[str, t.Any]

_SERVICES = ("_etcd-server", "_etcd-server-ssl", "_etcd-client", "_etcd-client-ssl")
_DOTTED_NAME = re.compile(r"[a-z0-9_-]+(?:[.][a-z0-9_-]+)+")


@dataclasses.dataclass(frozen=True)
class Server:
    """A target of SRV records.

    :ivar defines_name: whether this is the first entry that gives the name an address. Clusters may share a host.
    """

    name: str
    addresses: tuple[str, ...]
    peer_port: str
    client_port: str
    defines_name: bool


@dataclasses.dataclass(frozen=True)
class Domain:
    """An entry of ``dnsmasq_etcd_domains``, with full names.

    :ivar services: all SRV names that etcd asks for. Only ``peer_service`` and ``client_service`` have records.
    """

    name: str
    services: tuple[str, ...]
    peer_service: str
    client_service: str
    servers: tuple[Server, ...]


@dataclasses.dataclass(frozen=True)
class DnsNames:
    """The names of all domains. The module ``dns_names`` documents the fields as its return values."""

    domains: tuple[Domain, ...]
    hosts: str
    routes: tuple[str, ...]
    verify_names: tuple[str, ...]


def list_dns_names(entries: t.Iterable[Entry], other_records: t.Iterable[str], prove: t.Iterable[str]) -> DnsNames:
    """Return the names for the values of ``dnsmasq_etcd_domains``, ``dnsmasq_records`` and ``dnsmasq_prove``."""
    domains = tuple(_read_domains(entries))
    servers = [server for domain in domains for server in domain.servers if server.addresses]
    other_names = _DOTTED_NAME.findall(" ".join(other_records).lower())
    return DnsNames(
        domains,
        hosts="\n".join(_unique(f"{address} {server.name}" for server in servers for address in server.addresses)),
        routes=tuple(name for domain in domains for name in _list_routes(domain, other_names)),
        verify_names=_unique([*(server.name for server in servers), *prove]),
    )


def _read_domains(entries: t.Iterable[Entry]) -> t.Iterator[Domain]:
    """Yield the domains, with defaults for the keys that their entries lack."""
    defined_names: set[str] = set()
    for entry in entries:
        servers = []
        for server_entry in entry["servers"]:
            server = _read_server(server_entry, str(entry["domain"]), defined_names)
            servers.append(server)
            if server.defines_name:
                defined_names.add(server.name)
        peer_tls = boolean(entry.get("tls"), strict=False)
        client_tls = peer_tls if entry.get("client_tls") is None else boolean(entry["client_tls"], strict=False)
        yield Domain(
            str(entry["domain"]),
            services=tuple(_srv_name(service, entry) for service in _SERVICES),
            peer_service=_srv_name("_etcd-server-ssl" if peer_tls else "_etcd-server", entry),
            client_service=_srv_name("_etcd-client-ssl" if client_tls else "_etcd-client", entry),
            servers=tuple(servers),
        )


def _read_server(entry: Entry, domain: str, defined_names: t.Container[str]) -> Server:
    """Return a server. A name without a dot is relative to the domain."""
    name = str(entry["name"]) if "." in str(entry["name"]) else f"{entry['name']}.{domain}"
    addresses = tuple(map(str, to_list(entry.get("addresses"))))
    return Server(
        name,
        addresses,
        peer_port=str(entry.get("peer_port", 2380)),
        client_port=str(entry.get("client_port", 2379)),
        defines_name=bool(addresses) and name not in defined_names,
    )


def _srv_name(service: str, entry: Entry) -> str:
    """Return the full name of a service, such as ``_etcd-server-dev._tcp.example.com``."""
    suffix = f"-{entry['service_name']}" if entry.get("service_name") else ""
    return f"{service}{suffix}._tcp.{entry['domain']}"


def _list_routes(domain: Domain, other_names: t.Iterable[str]) -> t.Iterator[str]:
    """Yield the names that systemd-resolved asks dnsmasq for. The network may have other names in the same domain."""
    ending = f".{domain.name.lower().rstrip('.')}"
    yield from domain.services
    for server in domain.servers:
        if server.addresses or server.name.lower().rstrip(".").endswith(ending):
            yield server.name
    yield from (name for name in other_names if f".{name}".endswith(ending))


def _unique(texts: t.Iterable[str]) -> tuple[str, ...]:
    """Return the first spelling of each text, because DNS ignores case."""
    spellings: dict[str, str] = {}
    for text in texts:
        spellings.setdefault(text.lower(), text)
    return tuple(spellings.values())
