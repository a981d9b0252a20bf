# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define ``MemberSpec``, derive etcd settings from it, and identify the cluster that hosts belong to."""

from __future__ import annotations

import collections
import contextlib
import dataclasses
import typing as t

from ...module_utils._core.address import bracketed, is_host, is_loopback, parse_ip, parse_url
from ...module_utils._core.choices import CONTAINER_ENGINES
from ...module_utils._core.identity import Identity, known_ids, peer_addresses
from ...module_utils._core.model import ObservedHost
from ...module_utils._core.settings.certificate_names import REVOCATION_LIST
from ...module_utils._core.settings.server_settings import ServerSettings
from ...module_utils._core.version import Version
from ...module_utils._dns.names.usage import is_record_address
from .field_marks import Consent, Items, Needed, OnlyFor, Option, Parsed, Scope, Variable
from .settings import settings

READS_NEWER_DATA = "next-cluster-version-compatible"
"""The setting that lets etcd 3.4 start with the data of 3.5."""

ANY_SOURCE = ("peer-skip-client-san-verification", "experimental-peer-skip-client-san-verification")
"""The setting that makes a member accept peers from addresses that are not in their certificates.

The second item is the setting's name before 3.6. No release starts if both names are set.
"""

MAX_LEARNERS = 64
MIN_FENCING_VERSION = Version(3, 5, 0)  # earlier releases cannot prove a quorum at their peer ports
"""The value of ``max-learners`` with two data centers.

All members need the same limit, because members with different limits would have different member lists.
"""

CONNECT_OPTIONS = ("ca_path", "client_cert", "client_key")
"""The module options that the variables ``etcd_connect_*`` set."""

_LOOPBACK = {4: "127.0.0.1", 6: "::1"}

# The specs of a cluster's members, and the observed state of each host by its inventory name.
Specs = t.Sequence["MemberSpec"]
ObservedHosts = t.Mapping[str, ObservedHost]


@dataclasses.dataclass(frozen=True)
class Connections:
    """How a member's connections use TLS with the collection's certificates.

    :ivar clients: the URL schemes on the client port.
    :ivar peers: the URL scheme on the peer port.
    :ivar files: the member has the collection's certificates. The remaining fields only apply in that case.
    :ivar client_trust: the digest of the CA file for clients.
    :ivar peer_trust: the digest of the CA file for peers.
    :ivar any_source: the member accepts peers from addresses that are not in their certificates.
    :ivar has_revocation_list: the member rejects the client certificates in the collection's revocation list.
    """

    clients: tuple[str, ...] = ("http",)
    peers: str = "http"
    files: bool = False
    client_trust: str = ""
    peer_trust: str = ""
    any_source: bool = False
    has_revocation_list: bool = False


class MemberLocation(t.NamedTuple):
    """The fields of ``MemberSpec`` that identify a member, for a status, which does not evaluate a whole spec."""

    host: str
    name: str
    address: t.Annotated[str, Needed.PRELIMINARY]
    reached_at: str
    peer_port: int


@dataclasses.dataclass(frozen=True, kw_only=True)
class MemberSpec:
    """The variables of one host, templated and parsed.

    Each field comes from the variable ``etcd_FIELD``, unless a mark or the role's ``__etcd_spec`` names another
    variable. The variables are evaluated once each, in the order of the fields, so a field must come after the fields
    that its variable uses. Passwords and the secrets in ``backup_restic`` are masked.

    ``field_marks.py`` explains the marks in the annotations.
    """

    cluster: t.Annotated[
        str, Scope.CLUSTER, Needed.STATUS, Needed.USERS, Option.SERVER_INFO, Variable("etcd_cluster_name")
    ]
    datacenter: t.Annotated[str, Needed.PRELIMINARY] = ""
    fencing: t.Annotated[bool | None, Scope.EQUAL] = None
    deployment: t.Annotated[str, Needed.PRELIMINARY, Option.SERVER_INFO, Option.SERVER_AND_RESTORE] = "systemd"
    bootstrap: t.Annotated[str, Scope.EQUAL, Needed.STATUS, Needed.USERS] = "static"
    install: t.Annotated[str, Needed.OBSERVATION] = "release"
    engine_install: t.Annotated[bool, Variable("etcd_container_engine_install")] = False
    packages: t.Annotated[t.Mapping[str, t.Any], Items("packages")] = dataclasses.field(default_factory=dict)
    architecture: str = ""
    replace: t.Annotated[
        tuple[str, ...], Scope.EQUAL, Needed.PRELIMINARY, Variable("etcd_replace_members"), Items("member names")
    ] = ()
    version: t.Annotated[str, Needed.STATUS, Option.SERVER_INFO]
    name: t.Annotated[str, Needed.STATUS]
    settings: t.Annotated[t.Mapping[str, t.Any], Needed.OBSERVATION, Items("etcd's settings")] = dataclasses.field(
        default_factory=dict
    )
    tls: t.Annotated[str, Scope.EQUAL] = ""
    tls_dir: t.Annotated[str, Scope.EQUAL] = ""
    tls_names: t.Annotated[tuple[str, ...], Items("names and addresses")] = ()
    tls_member_lifetime: t.Annotated[str, Scope.EQUAL] = ""
    revoked_certificates: t.Annotated[tuple[str, ...], Scope.EQUAL, Items("quoted serial numbers")] = ()
    tls_new_authority: t.Annotated[bool, Scope.CLUSTER, Consent.ROTATE_CA] = False
    connect_ca_path: t.Annotated[str, Needed.OBSERVATION] = ""
    connect_client_cert: t.Annotated[str, Needed.OBSERVATION] = ""
    connect_client_key: t.Annotated[str, Needed.OBSERVATION] = ""
    service: t.Annotated[str, Option.SERVER_INFO]
    user: t.Annotated[str, Needed.OBSERVATION] = ""
    group: t.Annotated[str, Option.SERVER_AND_RESTORE] = ""
    config_dir: t.Annotated[str, Option.SERVER_INFO]
    data_dir: t.Annotated[str, Option.SERVER_INFO]
    former_data_dir: t.Annotated[str, Option.SERVER_INFO, Option.SERVER, Parsed.AS_DIRECTORY] = ""
    address: str
    client_port: t.Annotated[int, Needed.OBSERVATION] = 2379
    peer_port: t.Annotated[int, Needed.OBSERVATION, Needed.STATUS] = 2380
    listen_address: str = ""
    firewall: t.Annotated[bool, Needed.OBSERVATION] = False
    verify_ports: t.Annotated[bool, Needed.OBSERVATION, Option.SERVER] = True
    accepted_findings: t.Annotated[tuple[str, ...], Needed.STATUS] = ()
    proxy_kind: t.Annotated[str, OnlyFor("discovery")] = "gateway"
    proxy_allow_shared_cache: t.Annotated[bool, OnlyFor("discovery")] = False
    discovery_protocol: t.Annotated[str, Scope.EQUAL, OnlyFor("discovery")] = ""
    discovery_hosts: t.Annotated[tuple[str, ...], Scope.CLUSTER, Needed.STATUS] = ()
    discovery_endpoints: t.Annotated[tuple[str, ...], OnlyFor("discovery"), Items("URLs")] = ()
    discovery_size: t.Annotated[int, Scope.EQUAL, Needed.USERS, OnlyFor("discovery")] = 0
    discovery_user: t.Annotated[str, OnlyFor("discovery")] = ""
    discovery_allow_logged_password: t.Annotated[bool, OnlyFor("discovery")] = False
    discovery_ca_path: t.Annotated[str, OnlyFor("discovery")] = ""
    discovery_client_cert: t.Annotated[str, OnlyFor("discovery")] = ""
    discovery_client_key: t.Annotated[str, OnlyFor("discovery")] = ""
    dns_domain: t.Annotated[str, Scope.EQUAL, Needed.PRELIMINARY, OnlyFor("dns")] = ""
    dns_service_name: t.Annotated[str, Scope.EQUAL, OnlyFor("dns")] = ""
    dns_hosts: t.Annotated[tuple[str, ...], Scope.CLUSTER, Needed.STATUS, Items("hosts")] = ()
    dns_addresses: t.Annotated[tuple[str, ...], Needed.PRELIMINARY, OnlyFor("dns"), Items("IP addresses")] = ()
    dns_timeout: t.Annotated[int, OnlyFor("dns")] = 30
    reached_at: t.Annotated[str, Needed.OBSERVATION, Needed.STATUS] = ""
    token: t.Annotated[str, Scope.EQUAL, Variable("etcd_bootstrap_token")] = ""
    has_ignored_token: bool = False
    release: t.Annotated[str, Needed.OBSERVATION, Variable("etcd_release_path")]
    release_dir: t.Annotated[str, Option.SERVER_INFO, Option.SERVER_AND_RESTORE, Parsed.AS_DIRECTORY] = ""
    release_sources: t.Annotated[tuple[str, ...], Items("URLs")] = ()
    release_checksums: t.Annotated[t.Mapping[str, t.Any], Items("checksums")] = dataclasses.field(default_factory=dict)
    release_cache: str = ""
    image_sources: t.Annotated[tuple[str, ...], Items("images")] = ()
    upgrade_through: t.Annotated[tuple[str, ...], Scope.EQUAL, Items("versions")] = ()
    image_timeout: int = 300
    python_client: t.Annotated[str, Needed.OBSERVATION] = ""
    python_requirements: t.Annotated[tuple[str, ...], Needed.OBSERVATION, Items("packages")] = ()
    procfile_dir: t.Annotated[str, Option.SERVER_INFO, Option.SERVER_AND_RESTORE, Parsed.AS_DIRECTORY] = ""
    procfile_runner: t.Annotated[str, Option.SERVER_INFO, Option.SERVER_AND_RESTORE] = "honcho"
    container_network: t.Annotated[str, Needed.PRELIMINARY] = "host"
    container_nameservers: t.Annotated[tuple[str, ...], Items("IP addresses")] = ()
    container_mounts: t.Annotated[tuple[str, ...], Items("directories")] = ()
    container_limits: t.Annotated[tuple[str, ...], Items("limits")] = ()
    container_options: t.Annotated[tuple[str, ...], Items("options")] = ()
    backup_every: t.Annotated[str | None, Needed.OBSERVATION, Needed.STATUS] = None  # empty is off, None the default
    backup_log_every: t.Annotated[str, Needed.OBSERVATION] = "1m"
    backup_keep: t.Annotated[str, Needed.OBSERVATION] = ""
    backup_dir: t.Annotated[str, Option.SERVER_INFO, Parsed.AS_DIRECTORY] = ""
    backup_metrics_dir: t.Annotated[str, Needed.OBSERVATION, Parsed.AS_DIRECTORY] = ""
    backup_restic: t.Mapping[str, t.Any] = dataclasses.field(default_factory=dict)
    backup_fetch_dir: t.Annotated[str, Scope.CLUSTER] = ""
    restore: t.Annotated[str, Scope.EQUAL, Consent.RESTORE, Needed.OBSERVATION] = ""
    restore_as: t.Annotated[str, Scope.EQUAL] = ""
    restore_leases: t.Annotated[str, Scope.EQUAL, Consent.RESTORE] = ""
    restore_skip_entries: t.Annotated[tuple[str, ...], Scope.CLUSTER, Consent.READ_REPOSITORY] = ()
    switchover_to: t.Annotated[str, Scope.EQUAL] = ""
    failover_to: t.Annotated[str, Scope.EQUAL, Consent.RESTORE, Needed.OBSERVATION, Needed.USERS] = ""
    restore_keys: t.Annotated[tuple[str, ...] | None, Scope.EQUAL, Consent.RESTORE, Needed.PRELIMINARY] = None
    restore_keys_overwrite: t.Annotated[bool | None, Scope.CLUSTER, Consent.RESTORE_KEYS] = None
    restore_keys_expired: t.Annotated[bool, Scope.CLUSTER, Consent.RESTORE_KEYS] = False
    restore_keys_delete: t.Annotated[bool, Scope.CLUSTER, Consent.RESTORE_KEYS] = False
    allow_data_loss: t.Annotated[bool, Scope.EQUAL, Consent.PERMISSION] = False
    start_empty: t.Annotated[tuple[str, ...], Scope.EQUAL, Items("clusters")] = ()
    old_machines_gone: t.Annotated[tuple[str, ...], Scope.EQUAL, Items("clusters")] = ()
    destroy: t.Annotated[tuple[str, ...], Scope.EQUAL, Consent.DESTROY, Items("clusters")] = ()
    destroy_data: t.Annotated[bool, Scope.EQUAL, Consent.DESTROY] = False
    gate_timeout: t.Annotated[int, Option.SERVER] = 60
    start_timeout: t.Annotated[int, Option.SERVER] = 120
    shutdown_wait: int = 0
    allow_downtime: t.Annotated[bool, Scope.EQUAL, Consent.PERMISSION, Option.SERVER] = False
    skip_start_checks: t.Annotated[tuple[str, ...], Scope.EQUAL, Option.SERVER] = ()
    allow_lockout: t.Annotated[bool, Scope.EQUAL, Consent.PERMISSION] = False
    allow_downgrade: t.Annotated[bool, Scope.EQUAL, Consent.PERMISSION] = False
    skip_version_snapshot: t.Annotated[bool, Scope.EQUAL] = False
    remove: t.Annotated[
        tuple[str, ...],
        Scope.EQUAL,
        Needed.PRELIMINARY,
        Needed.USERS,
        Variable("etcd_remove_members"),
        Items("member names"),
    ] = ()
    replace_lost: t.Annotated[bool, Scope.EQUAL, Consent.PERMISSION] = False
    remove_missing_members: t.Annotated[bool, Scope.EQUAL, Consent.PERMISSION, Needed.PRELIMINARY] = False
    auth: t.Annotated[bool | None, Scope.EQUAL, Needed.USERS] = None
    auth_user: t.Annotated[str, Scope.EQUAL, Needed.OBSERVATION] = ""
    auth_password: t.Annotated[str, Scope.CLUSTER, Needed.USERS] = ""
    auth_new_password: t.Annotated[str, Scope.CLUSTER, Consent.CHANGE_PASSWORD, Needed.USERS] = ""
    users: t.Annotated[t.Mapping[str, t.Any], Scope.EQUAL, Needed.USERS, Items("users")] = dataclasses.field(
        default_factory=dict
    )

    # These fields do not come from variables. ``machine`` is equal for hosts on the same machine. ``newer_data`` means
    # that the member's data may be from the next minor version. ``stands_by`` marks a standby member, which stays a
    # learner. ``had_learners`` means that the cluster previously had two data centers.
    host: t.Annotated[str, Parsed.NEVER]
    machine: t.Annotated[str, Parsed.NEVER]
    connections: t.Annotated[Connections, Parsed.NEVER] = Connections()
    newer_data: t.Annotated[bool, Parsed.NEVER] = False
    stands_by: t.Annotated[bool, Parsed.NEVER] = False
    had_learners: t.Annotated[bool, Parsed.NEVER] = False
    # The settings for compaction that apply without a retention in etcd_settings. None means off, for lack of proof.
    compaction: t.Annotated[dict[str, str] | None, Parsed.NEVER] = dataclasses.field(default_factory=dict)
    compaction_origin: t.Annotated[str, Parsed.NEVER] = ""  # only set if a restore's plan does not know the settings
    hosts_entries: t.Annotated[str, Parsed.NEVER] = ""  # the value of QUORUM_HOSTS_ENTRIES
    dropped_nameservers: t.Annotated[str, Parsed.NEVER] = ""  # the value of QUORUM_DROPPED_NAMESERVERS
    confines_crun: t.Annotated[bool, Parsed.NEVER] = False  # the host's AppArmor has a profile for Podman's runtime

    @property
    def manages_users(self) -> bool:
        """Whether the variables ask to turn authentication on or off, manage users, or change the password."""
        return manages_users(vars(self))

    @property
    def is_leaving(self) -> bool:
        """Whether etcd_remove_members names this host's member, so that the host is to have no member after the run."""
        return self.name in self.remove

    @property
    def has_fencing(self) -> bool:
        """Whether the member's unit has fencing. The default yields to a Procfile and to etcd 3.4."""
        version = Version.parse_or_none(self.version)
        is_possible = self.deployment != "procfile" and (version is None or version >= MIN_FENCING_VERSION)
        return self.has_strict_fencing or (self.fencing is None and is_possible)

    @property
    def has_strict_fencing(self) -> bool:
        """Whether the member's fencing also acts on doubt, and not only on proof. A Procfile has no unit."""
        is_wanted = bool(self.datacenter) if self.fencing is None else self.fencing
        return is_wanted and self.deployment != "procfile"

    @property
    def runs_in_container(self) -> bool:
        """Whether the server runs in a container, in which case ``release`` is the name of an image."""
        return self.deployment in CONTAINER_ENGINES

    @property
    def managed_release(self) -> bool:
        """Whether the role installs the release or image, instead of using a package or an existing binary."""
        return self.runs_in_container or self.install == "release"

    @property
    def missing_package(self) -> str:
        """The required package that the distribution lacks, or an empty string."""
        if self.runs_in_container:
            needed_package = self.deployment if self.engine_install else ""
        else:
            needed_package = "etcd" if self.install == "package" else ""
        return "" if needed_package in self.packages else needed_package

    @property
    def dns_record_addresses(self) -> tuple[str, ...]:
        """The IP addresses that the inventory has for the host: ``dns_addresses``, or else Ansible's address."""
        return choose_record_addresses(self.dns_addresses, self.reached_at)

    @property
    def protocol(self) -> str:
        """The configured discovery protocol, or else ``v2`` for a known version before 3.6, or else ``v3``."""
        version = Version.parse_or_none(self.version)
        return self.discovery_protocol or ("v3" if version is None or version >= (3, 6, 0) else "v2")


def connect_options(fields: t.Mapping[str, t.Any]) -> dict[str, str]:
    """Return the module options for the variables ``etcd_connect_*`` that are set, given the fields of a spec.

    The values are paths on the host.
    """
    return {option: fields[f"connect_{option}"] for option in CONNECT_OPTIONS if fields.get(f"connect_{option}")}


def listen_address(spec: MemberSpec) -> str:
    """Return the IP address on which the server listens, or on which its container's ports are published."""
    named = (
        "::" if spec.bootstrap == "dns" and any(":" in address for address in spec.dns_record_addresses) else "0.0.0.0"
    )
    return spec.listen_address or (spec.address if parse_ip(spec.address) else named)


def role_settings(spec: MemberSpec) -> dict[str, object]:
    """Return the etcd settings that the role derives from its variables, before ``etcd_settings`` is applied."""
    listen = listen_address(spec)
    if spec.runs_in_container and spec.container_network == "bridge":
        listen = "::" if ":" in listen else "0.0.0.0"  # inside the container; the unit publishes the ports
    listens, schemes = [listen], spec.connections.clients
    ip = parse_ip(listen)
    if ip is not None and not ip.is_unspecified and not ip.is_loopback:
        listens.append(_LOOPBACK[ip.version])
    return {
        "name": spec.name,
        "data-dir": spec.data_dir,
        "listen-client-urls": [
            build_url(address, spec.client_port, scheme) for address in listens for scheme in schemes
        ],
        "advertise-client-urls": [build_url(spec.address, spec.client_port, scheme) for scheme in schemes],
        "listen-peer-urls": [build_url(listen, spec.peer_port, spec.connections.peers)],
        **(_tls_settings(spec) if spec.connections.files else {}),
        **(spec.compaction or {}),
        **({READS_NEWER_DATA: True} if spec.newer_data else {}),
        # A member replays its WAL when it starts, and exits if that has more learners than the limit allows.
        **({"max-learners": MAX_LEARNERS} if spec.datacenter or spec.had_learners else {}),
    }


def member_settings(spec: MemberSpec) -> dict[str, object]:
    """Return a member's settings: the role's, overridden by ``etcd_settings``, where ``None`` removes a setting.

    For a standby member, two settings override even ``etcd_settings``:

    * It serves clients on loopback only, because learners reject most requests and remote clients would have to retry
      them. In a bridge network, it listens on all addresses of its container instead.
    * It has no space quota, because its NOSPACE alarm would stop all writes in the cluster.
    """
    merged = settings.merge(role_settings(spec), spec.settings)
    if not spec.stands_by:
        return merged
    own = _LOOPBACK[6 if ":" in listen_address(spec) else 4]
    if spec.runs_in_container and spec.container_network == "bridge":
        own = "::" if ":" in own else "0.0.0.0"  # inside the container; the unit publishes the ports
    urls = [build_url(own, spec.client_port, scheme) for scheme in _standby_schemes(spec)]
    return {**merged, "listen-client-urls": urls, "quota-backend-bytes": -1}


def _standby_schemes(spec: MemberSpec) -> t.Sequence[str]:
    """Return the URL schemes of a standby member's loopback listener, which are the same as a voter's."""
    if spec.connections.files:
        return spec.connections.clients
    listeners = _parse_urls(spec.settings.get("listen-client-urls"))
    on_loopback = [listener for listener in listeners if is_loopback(listener.host)]
    schemes = {listener.scheme for listener in on_loopback or listeners}
    return sorted(schemes & {"http", "https"}) or spec.connections.clients


def certificate_directory(config_dir: str) -> str:
    """Return ``CONFIG_DIR/tls``, the host's directory for the keys and certificates that the collection manages."""
    return f"{config_dir.rstrip('/')}/tls"


def revocation_list_path(spec: MemberSpec) -> str:
    """Return the path of the collection's revocation list on the host."""
    return f"{certificate_directory(spec.config_dir)}/{REVOCATION_LIST}"


def _tls_settings(spec: MemberSpec) -> dict[str, object]:
    """Return the etcd settings that enable mutual TLS with the collection's certificates.

    The names of the CA files contain a digest of their content. A change of CAs therefore changes a setting, which
    causes a rolling restart.

    If ``any_source`` is set, the check of peer addresses is turned off, unless ``etcd_settings`` has that setting.
    """
    directory = certificate_directory(spec.config_dir)
    any_source = spec.connections.any_source and not any(name in spec.settings for name in ANY_SOURCE)
    return {
        "cert-file": f"{directory}/server.crt",
        "key-file": f"{directory}/server.key",
        "trusted-ca-file": f"{directory}/ca-{spec.connections.client_trust}.crt",
        "client-cert-auth": True,
        **({"client-crl-file": revocation_list_path(spec)} if spec.connections.has_revocation_list else {}),
        "peer-cert-file": f"{directory}/peer.crt",
        "peer-key-file": f"{directory}/peer.key",
        "peer-trusted-ca-file": f"{directory}/peer-ca-{spec.connections.peer_trust}.crt",
        "peer-client-cert-auth": True,
        **({any_source_setting(spec.version): True} if any_source else {}),
    }


def any_source_setting(version: str) -> str:
    """Return the name that ``peer-skip-client-san-verification`` has in this etcd version."""
    return ANY_SOURCE[1] if version.startswith(("3.4.", "3.5.")) else ANY_SOURCE[0]


def accepts_any_source(environment: t.Mapping[str, str]) -> bool:
    """Return whether a server with this environment accepts peers from addresses not in their certificates."""
    return any(map(ServerSettings(environment).is_enabled, ANY_SOURCE))


def peer_url(spec: MemberSpec) -> str:
    """Return the member's advertised peer URL, with the scheme of its listener on the peer port."""
    best = min(
        peer_listeners(spec),
        key=lambda listener: (listener.host != spec.address, is_loopback(listener.host)),
        default=None,
    )
    return build_url(spec.address, spec.peer_port, "http" if best is None else best.scheme)


def normalize_host_name(name: str) -> str:
    """Normalize a host name to lower case without a trailing dot.

    The spelling matters because etcd derives IDs from the names in DNS records.
    """
    return name.lower().rstrip(".")


def choose_record_addresses(addresses: t.Sequence[str], reached_at: str) -> tuple[str, ...]:
    """Return the IP addresses for a host's DNS records: ``addresses``, or else the address that Ansible connects to.

    The fallback ``reached_at`` is ignored if it is a host name, a loopback address or a link-local address.
    """
    if addresses:
        return tuple(addresses)
    return (reached_at,) if is_record_address(reached_at) else ()


def str_list(value: object) -> list[str]:
    """Convert a setting's value, which is a list, a comma-separated string or ``None``, to a list of strings.

    Whitespace and empty items are kept, so an empty string gives ``[""]``.
    """
    if value is None:
        return []
    return [str(item) for item in value] if isinstance(value, (list, tuple)) else str(value).split(",")


# --- Listeners ---


class DesiredListener(t.NamedTuple):
    """The scheme, host and port of a URL that a server is to listen on."""

    scheme: str
    host: str
    port: int


def parse_listeners(spec: MemberSpec, name: str) -> list[DesiredListener]:
    """Parse the URLs of a member's setting, such as ``listen-peer-urls``, into listeners.

    URLs without a valid host and port are skipped. The validation of settings reports invalid URLs.
    """
    return _parse_urls(member_settings(spec).get(name))


def _parse_urls(value: object) -> list[DesiredListener]:
    listeners = []
    for url in str_list(value):
        with contextlib.suppress(ValueError):
            parts = parse_url(url.strip())
            if parts.host and parts.port:
                listeners.append(DesiredListener(parts.scheme, parts.host, parts.port))
    return listeners


def peer_listeners(spec: MemberSpec) -> list[DesiredListener]:
    """Return the listeners in ``listen-peer-urls`` that use ``etcd_peer_port``."""
    return [listener for listener in parse_listeners(spec, "listen-peer-urls") if listener.port == spec.peer_port]


def build_url(address: str, port: int, scheme: str = "http") -> str:
    """Build ``SCHEME://ADDRESS:PORT``, with an IP address normalized and an IPv6 address in brackets."""
    ip = parse_ip(address)
    return f"{scheme}://{address if ip is None else bracketed(str(ip))}:{port}"


# --- The identity of the cluster that hosts belong to ---


def cluster_id_history(observed: t.Collection[ObservedHost]) -> tuple[str, ...]:
    """Return the current ID of the hosts' cluster, followed by the previous IDs that its hosts have recorded.

    A host may have leftover data of another cluster, so the current ID is the ID that most hosts have.
    """
    counted = collections.Counter(filter(None, map(observed_cluster_id, observed)))
    present = counted.most_common(1)[0][0] if counted else ""
    remembered = [former for host in observed if present in host.data.ids for former in host.data.ids]
    return tuple(filter(None, dict.fromkeys([present, *remembered])))


def cluster_identity(specs: t.Sequence[MemberSpec | MemberLocation], observed: ObservedHosts) -> Identity:
    """Build the ``Identity`` of a cluster: its IDs, peer addresses and member names.

    The IDs come from ``cluster_id_history``, without the ID that all unconfigured servers share. The addresses have the
    form ``HOST:PORT``, and exclude loopback.
    """
    ids = cluster_id_history([observed[spec.host] for spec in specs])
    urls = [url for spec in specs for url in list_inventory_peer_urls(spec)]
    names = [spec.name for spec in specs]
    hosts = [observed[spec.host] for spec in specs if ids and observed_cluster_id(observed[spec.host]) == ids[0]]
    for host in hosts:
        members = (host.local.members or host.local.last_known or ()) if host.local is not None else ()
        urls += [url for member in members for url in member.peer_urls]
        names += [member.name for member in members if member.name]
    if not any(host.local is not None and host.local.members for host in hosts):  # a quorum overrules older WALs
        urls += [url for host in hosts for listed in host.data.peer_urls.values() for url in listed]
    return Identity(known_ids(ids), tuple(sorted(peer_addresses(urls))), tuple(sorted(set(names))))


def list_inventory_peer_urls(spec: MemberSpec | MemberLocation) -> list[str]:
    """Return a URL with the peer port for each address that the inventory gives to a host."""
    addresses = (spec.address, spec.reached_at)
    return [f"http://{bracketed(address)}:{spec.peer_port}" for address in addresses if is_host(address)]


def manages_users(spec: t.Mapping[str, t.Any]) -> bool:
    """Return ``MemberSpec.manages_users`` for the evaluated fields of a spec."""
    changes_password = spec.get("auth_password") and spec.get("auth_new_password")
    return spec.get("auth") is not None or bool(spec.get("users") or changes_password)


def observed_cluster_id(host: ObservedHost) -> str:
    """Return the cluster ID that a host's server reports, or else the cluster ID in its data.

    Return an empty string for an unused server that only a package has started.
    """
    if host.unused:
        return ""
    status = host.local.status if host.local is not None else None
    return status.cluster_id if status is not None else host.data.cluster_id
