# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The variables of a host as ``MemberSpec``, what follows from them, and which cluster the hosts of a run are. Pure."""

from __future__ import annotations

import collections
import contextlib
import dataclasses
import typing as t
import urllib.parse

from ...module_utils._core.address import bracketed, ip_of, is_host, is_loopback
from ...module_utils._core.identity import Identity, known_ids, peer_addresses
from ...module_utils._core.model import ObservedHost
from ...module_utils._core.version import Version
from . import settings

CONTAINERS = ("docker", "podman")

READS_NEWER_DATA = "next-cluster-version-compatible"
"""The setting with which 3.4 starts with the data of 3.5."""

ANY_SOURCE = ("peer-skip-client-san-verification", "experimental-peer-skip-client-san-verification")
"""The setting with which a member accepts peers from addresses that are not in their certificates, and its name before
3.6. No release starts with both."""

MOST_LEARNERS = 64
"""The limit of learners in clusters with data centers. Members with different limits would list different members."""

CONNECT_OPTIONS = ("ca_path", "client_cert", "client_key")
"""The options of modules that the variables ``etcd_connect_*`` set."""

_LOOPBACK = {4: "127.0.0.1", 6: "::1"}

# The members of a cluster as the variables describe them, and the hosts as observed, by name.
Specs = t.Sequence["MemberSpec"]
ObservedHosts = t.Mapping[str, ObservedHost]


@dataclasses.dataclass(frozen=True)
class Connections:
    """Whether a member's connections use TLS with certificates of the collection.

    ``clients`` are the schemes at its client port, ``peers`` is the one at its peer port. ``files``: it has
    certificates; then ``client_trust`` and ``peer_trust`` are the digests of the authorities that it accepts, and
    ``any_source`` tells whether it accepts peers from any address.
    """

    clients: tuple[str, ...] = ("http",)
    peers: str = "http"
    files: bool = False
    client_trust: str = ""
    peer_trust: str = ""
    any_source: bool = False


@dataclasses.dataclass(frozen=True, kw_only=True)
class MemberSpec:
    """The variables of one host, evaluated and parsed. Each field comes from the variable ``etcd_`` and its name, or
    from the one that ``parse.py`` or the role's ``__etcd_spec`` has for it.

    Variables are evaluated in this order, each once: they must follow those that they use. Passwords are masked, and
    ``backup_restic`` only has the names that are set.
    """

    cluster: str
    datacenter: str = ""
    deployment: str = "systemd"
    bootstrap: str = "static"
    install: str = "release"
    engine_install: bool = False
    packages: t.Mapping[str, t.Any] = dataclasses.field(default_factory=dict)
    architecture: str = ""
    replace: tuple[str, ...] = ()
    version: str
    name: str
    settings: t.Mapping[str, t.Any] = dataclasses.field(default_factory=dict)
    tls: str = ""
    tls_dir: str = ""
    tls_names: tuple[str, ...] = ()
    tls_new_authority: bool = False
    connect_ca_path: str = ""
    connect_client_cert: str = ""
    connect_client_key: str = ""
    service: str
    user: str = ""
    group: str = ""
    config_dir: str
    data_dir: str
    former_data_dir: str = ""
    address: str
    client_port: int = 2379
    peer_port: int = 2380
    listen_address: str = ""
    firewall: bool = False
    verify_ports: bool = True
    proxy_kind: str = "gateway"
    discovery_protocol: str = ""
    discovery_endpoints: tuple[str, ...] = ()
    discovery_size: int = 0
    discovery_user: str = ""
    discovery_ca_path: str = ""
    discovery_client_cert: str = ""
    discovery_client_key: str = ""
    dns_domain: str = ""
    dns_service_name: str = ""
    dns_hosts: tuple[str, ...] = ()
    dns_addresses: tuple[str, ...] = ()
    dns_timeout: int = 30
    reached_at: str = ""
    token: str = ""
    release: str
    release_dir: str = ""
    release_sources: tuple[str, ...] = ()
    release_checksums: t.Mapping[str, t.Any] = dataclasses.field(default_factory=dict)
    release_cache: str = ""
    image_sources: tuple[str, ...] = ()
    upgrade_through: tuple[str, ...] = ()
    image_timeout: int = 300
    python_client: str = ""
    python_requirements: tuple[str, ...] = ()
    procfile_dir: str = ""
    procfile_runner: str = "honcho"
    container_network: str = "host"
    container_nameservers: tuple[str, ...] = ()
    container_mounts: tuple[str, ...] = ()
    container_limits: tuple[str, ...] = ()
    container_options: tuple[str, ...] = ()
    backup_every: str = ""
    backup_log_every: str = "1m"
    backup_keep: str = ""
    backup_dir: str = ""
    backup_metrics_dir: str = ""
    backup_restic: tuple[str, ...] = ()
    backup_fetch_dir: str = ""
    restore: str = ""
    switchover_to: str = ""
    failover_to: str = ""
    restore_keys: tuple[str, ...] | None = None
    restore_keys_overwrite: bool = True
    restore_keys_delete: bool = False
    allow_data_loss: bool = False
    destroy: tuple[str, ...] = ()
    destroy_data: bool = False
    gate_timeout: int = 60
    start_timeout: int = 120
    shutdown_wait: int = 0
    allow_downtime: bool = False
    allow_downgrade: bool = False
    remove: tuple[str, ...] = ()
    replace_lost: bool = False
    auth: bool | None = None
    auth_user: str = ""
    auth_password: str = ""
    auth_new_password: str = ""
    users: t.Mapping[str, t.Any] = dataclasses.field(default_factory=dict)

    # These come from no variable. ``machine`` is equal for hosts on the same machine. ``newer_data``: the member's data
    # may be of the next minor version. ``stands_by``: its data center does, so it stays a learner.
    # ``had_learners``: its cluster was in two data centers.
    host: str
    machine: str
    connections: Connections = Connections()
    newer_data: bool = False
    stands_by: bool = False
    had_learners: bool = False

    @property
    def manages_users(self) -> bool:
        """Whether there is something to do for authentication or users, besides logging in."""
        return self.auth is not None or bool(self.users) or bool(self.auth_password and self.auth_new_password)

    @property
    def contained(self) -> bool:
        """Whether it runs in a container. Its release is an image then."""
        return self.deployment in CONTAINERS

    @property
    def managed_release(self) -> bool:
        """Whether the role installs the release or image, rather than something else."""
        return self.contained or self.install == "release"

    @property
    def missing_package(self) -> str:
        """The package that is needed and that the distribution lacks: ``etcd``, or a container engine."""
        if self.contained:
            needed_package = self.deployment if self.engine_install else ""
        else:
            needed_package = "etcd" if self.install == "package" else ""
        return "" if needed_package in self.packages else needed_package

    @property
    def own_addresses(self) -> tuple[str, ...]:
        """The IP addresses of its name, as far as the inventory has them."""
        return served_addresses(self.dns_addresses, self.reached_at)

    @property
    def expected_addresses(self) -> tuple[str, ...]:
        """The IP addresses that its name must resolve to. In a DNS that is managed elsewhere, only ``dns_addresses``
        count.
        """
        return self.own_addresses if self.dns_hosts else self.dns_addresses

    @property
    def protocol(self) -> str:
        """The discovery protocol: the configured one, or the version's default."""
        version = Version.parse_or_none(self.version)
        return self.discovery_protocol or ("v3" if version is None or version >= (3, 6, 0) else "v2")


def connect_options(fields: t.Mapping[str, t.Any]) -> dict[str, str]:
    """Return the module options for the variables ``etcd_connect_*`` that are set, given the fields of a spec."""
    return {option: fields[f"connect_{option}"] for option in CONNECT_OPTIONS if fields.get(f"connect_{option}")}


def listen_address(spec: MemberSpec) -> str:
    """The IP address on which the server listens, or on which the ports of its container are published."""
    named = "::" if spec.bootstrap == "dns" and any(":" in address for address in spec.own_addresses) else "0.0.0.0"
    return spec.listen_address or (spec.address if ip_of(spec.address) else named)


def own_settings(spec: MemberSpec) -> dict[str, object]:
    """The settings that follow from other variables of the role."""
    listen = listen_address(spec)
    if spec.contained and spec.container_network == "bridge":
        listen = "::" if ":" in listen else "0.0.0.0"  # inside the container; the unit publishes the ports
    listens, schemes = [listen], spec.connections.clients
    ip = ip_of(listen)
    if ip is not None and not ip.is_unspecified and not ip.is_loopback:
        listens.append(_LOOPBACK[ip.version])
    return {
        "name": spec.name,
        "data-dir": spec.data_dir,
        "listen-client-urls": [_url(address, spec.client_port, scheme) for address in listens for scheme in schemes],
        "advertise-client-urls": [_url(spec.address, spec.client_port, scheme) for scheme in schemes],
        "listen-peer-urls": [_url(listen, spec.peer_port, spec.connections.peers)],
        **(_tls_settings(spec) if spec.connections.files else {}),
        **({READS_NEWER_DATA: True} if spec.newer_data else {}),
        # A member reads its log again when it starts, and exits on more learners than it allows.
        **({"max-learners": MOST_LEARNERS} if spec.datacenter or spec.had_learners else {}),
    }


def settings_of(spec: MemberSpec) -> dict[str, object]:
    """All settings of the member.

    One that stands by serves clients on its own machine only: others would have to send each request again, as learners
    refuse most. It has no limit of space, since its alarm would stop all writes of the cluster.
    """
    merged = settings.merge(own_settings(spec), spec.settings)
    if not spec.stands_by:
        return merged
    own = _LOOPBACK[6 if ":" in listen_address(spec) else 4]
    if spec.contained and spec.container_network == "bridge":
        own = "::" if ":" in own else "0.0.0.0"  # inside the container; the unit publishes the ports
    urls = [_url(own, spec.client_port, scheme) for scheme in spec.connections.clients]
    return {**merged, "listen-client-urls": urls, "quota-backend-bytes": -1}


def certificate_directory(config_dir: str) -> str:
    """The directory of an instance with the keys and certificates that the collection manages."""
    return f"{config_dir.rstrip('/')}/tls"


def _tls_settings(spec: MemberSpec) -> dict[str, object]:
    """Files of authorities are named after their content: other authorities are other settings, and are rolled out."""
    directory = certificate_directory(spec.config_dir)
    any_source = spec.connections.any_source and not any(name in spec.settings for name in ANY_SOURCE)
    return {
        "cert-file": f"{directory}/server.crt",
        "key-file": f"{directory}/server.key",
        "trusted-ca-file": f"{directory}/ca-{spec.connections.client_trust}.crt",
        "client-cert-auth": True,
        "peer-cert-file": f"{directory}/peer.crt",
        "peer-key-file": f"{directory}/peer.key",
        "peer-trusted-ca-file": f"{directory}/peer-ca-{spec.connections.peer_trust}.crt",
        "peer-client-cert-auth": True,
        **({any_source_setting(spec.version): True} if any_source else {}),
    }


def any_source_setting(version: str) -> str:
    """The name of ``ANY_SOURCE`` in this release."""
    return ANY_SOURCE[1] if version.startswith(("3.4.", "3.5.")) else ANY_SOURCE[0]


def accepts_any_source(environment: t.Mapping[str, str]) -> bool:
    """Whether a server with this environment accepts peers from any address."""
    return any(environment.get(settings.environment_variable(name)) == "true" for name in ANY_SOURCE)


def peer_url(spec: MemberSpec) -> str:
    """The member's peer URL, with the scheme that it uses on this port."""
    best = min(
        peer_listeners(spec),
        key=lambda listener: (listener.host != spec.address, is_loopback(listener.host)),
        default=None,
    )
    return _url(spec.address, spec.peer_port, "http" if best is None else best.scheme)


def plain_name(name: str) -> str:
    """A host's name, normalised: etcd derives IDs from the spelling in DNS records."""
    return name.lower().rstrip(".")


def served_addresses(addresses: t.Sequence[str], reached_at: str) -> tuple[str, ...]:
    """The addresses for a host's DNS records: those given, or the one that Ansible connects to if others can use it."""
    if addresses:
        return tuple(addresses)
    ip = ip_of(reached_at)
    return () if ip is None or ip.is_loopback or ip.is_link_local else (reached_at,)


def str_list(value: object) -> list[str]:
    """A list setting as a list, from a list or comma-separated text."""
    if value is None:
        return []
    return [str(item) for item in value] if isinstance(value, (list, tuple)) else str(value).split(",")


# --- where it listens -----------------------------------------------------------------------------------------------


class DesiredListener(t.NamedTuple):
    """A listener of a server."""

    scheme: str
    host: str
    port: int


def listeners_of(spec: MemberSpec, name: str) -> list[DesiredListener]:
    """The listeners of this setting. Invalid URLs are skipped here and reported by the validation of settings."""
    listeners = []
    for url in str_list(settings_of(spec).get(name)):
        with contextlib.suppress(ValueError):
            parts = urllib.parse.urlsplit(url.strip())
            if parts.hostname and parts.port:
                listeners.append(DesiredListener(parts.scheme, parts.hostname, parts.port))
    return listeners


def peer_listeners(spec: MemberSpec) -> list[DesiredListener]:
    """The listeners for peers on ``etcd_peer_port``."""
    return [listener for listener in listeners_of(spec, "listen-peer-urls") if listener.port == spec.peer_port]


def _url(address: str, port: int, scheme: str = "http") -> str:
    ip = ip_of(address)
    return f"{scheme}://{address if ip is None else bracketed(str(ip))}:{port}"


# --- Which cluster the hosts of a run are ---


def ids_of(observed: t.Collection[ObservedHost]) -> tuple[str, ...]:
    """The IDs that the cluster of these hosts has had, the present one first.

    A host may have data that another cluster has left there, so the ID of most hosts counts.
    """
    counted = collections.Counter(filter(None, map(cluster_id_of, observed)))
    present = counted.most_common(1)[0][0] if counted else ""
    remembered = [former for host in observed if present in host.data.ids for former in host.data.ids]
    return tuple(filter(None, dict.fromkeys([present, *remembered])))


def identity_of(specs: Specs, observed: ObservedHosts) -> Identity:
    """The cluster that members' answers and data show, or that the hosts are for."""
    ids = ids_of([observed[spec.host] for spec in specs])
    urls = [
        f"http://{bracketed(address)}:{spec.peer_port}"
        for spec in specs
        for address in (spec.address, spec.reached_at)
        if is_host(address)
    ]
    names = [spec.name for spec in specs]
    for spec in specs:
        host = observed[spec.host]
        if ids and cluster_id_of(host) == ids[0]:
            members = (host.local.members or host.local.last_known or ()) if host.local is not None else ()
            urls += [url for listed in host.data.peer_urls.values() for url in listed]
            urls += [url for member in members for url in member.peer_urls]
            names += [member.name for member in members if member.name]
    return Identity(known_ids(ids), tuple(sorted(peer_addresses(urls))), tuple(sorted(set(names))))


def cluster_id_of(host: ObservedHost) -> str:
    """The ID that a member answers with, or that is in its data; empty if only a package has started it."""
    if host.unused:
        return ""
    status = host.local.status if host.local is not None else None
    return status.cluster_id if status is not None else host.data.cluster_id
