# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Whether the members of a cluster use TLS with certificates of the collection, and how a live cluster changes to it.

Pure.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.address import certificate_name, ip_of, is_host, is_loopback
from ...module_utils._core.model import ObservedHost, ValidationError
from ...module_utils._core.settings import certificate_names as _certificate_names
from .errors import invalid
from .variables import Connections, MemberSpec, ObservedHosts, Specs, accepts_any_source, connect_options

TLS, OPTIONAL, NONE = "true", "optional", "false"

# What clients speak to members.
SCHEMES = {TLS: ("https",), OPTIONAL: ("http", "https"), NONE: ("http",)}
# Settings by which users bring certificates of their own.
OWN_SETTINGS = (
    "cert-file",
    "key-file",
    "trusted-ca-file",
    "client-cert-auth",
    "client-cert-file",
    "client-key-file",
    "client-crl-file",
    "auto-tls",
    "peer-cert-file",
    "peer-key-file",
    "peer-trusted-ca-file",
    "peer-client-cert-auth",
    "peer-client-cert-file",
    "peer-client-key-file",
    "peer-crl-file",
    "peer-auto-tls",
    "listen-client-urls",
    "advertise-client-urls",
    "listen-peer-urls",
)


@dataclasses.dataclass(frozen=True)
class TlsChange:
    """The next step towards the desired TLS mode. ``unfinished``: once members have taken it, plan again.

    ``cut_off`` are running members whose clients would be cut off by the change. The clients of those in ``open`` have
    TLS, but need no certificate so far. ``any_source``: members accept each other from any address.
    """

    mode: str
    peers: str
    files: bool
    unfinished: bool = False
    cut_off: tuple[str, ...] = ()
    open: tuple[str, ...] = ()
    any_source: bool = False

    def connections(self, client_trust: str, peer_trust: str) -> Connections:
        """The connections of one member, which accepts the authorities with these digests."""
        trusts = (client_trust, peer_trust) if self.files else ("", "")
        return Connections(SCHEMES[self.mode], self.peers, self.files, *trusts, any_source=self.any_source)


def next_change(specs: Specs, observed: ObservedHosts, *, complete: bool = True) -> TlsChange:
    """What to change to now, from ``etcd_tls`` and the running servers.

    Peers change to https in two steps, since each member must reach all others at any time: first every member gets
    certificates, then one after the other listens with them. Back it is the same. The second step waits until every
    member was observed (``complete``).
    """
    environments = {spec.host: environment_of(observed[spec.host]) for spec in specs}
    running = {host: environment for host, environment in environments.items() if environment}
    any_source = _has_any_source(specs, observed, running)
    managed = [spec.host for spec in specs if is_managed(spec, environments[spec.host])]
    mode = _mode(specs, running, managed)
    if mode == NONE:
        secure = [host for host in managed if "https:" in running[host].get("ETCD_LISTEN_PEER_URLS", "")]
        cut_off = [host for host in managed if "http:" not in running[host].get("ETCD_LISTEN_CLIENT_URLS", "")]
        keeps = bool(secure or (managed and not complete))
        serving = _serving(cut_off, observed)
        return TlsChange(mode, "http", files=keeps, unfinished=keeps, cut_off=serving, any_source=any_source)
    encrypted = ["https:" in environment.get("ETCD_LISTEN_PEER_URLS", "") for environment in running.values()]
    accepting = all(environment.get("ETCD_PEER_TRUSTED_CA_FILE") for environment in running.values())
    prepared = all(encrypted) or (accepting and (complete or any(encrypted)))
    cut_off = [
        host for host, environment in running.items() if "https:" not in environment.get("ETCD_LISTEN_CLIENT_URLS", "")
    ]
    return TlsChange(
        mode,
        "https" if prepared else "http",
        files=True,
        unfinished=not prepared,
        cut_off=_serving(cut_off, observed) if mode == TLS else (),
        open=_serving([host for host, environment in running.items() if _accepts_anybody(environment)], observed),
        any_source=any_source,
    )


def _has_any_source(specs: Specs, observed: ObservedHosts, running: t.Mapping[str, t.Mapping[str, str]]) -> bool:
    """Whether members connect from temporary IPv6 addresses, which their certificates soon lack.

    Members keep the setting when there are none, as removing it is a restart. One that runs without peers needs none.
    """
    ips = [ip_of(spec.address) for spec in specs]
    if all(ip is not None and ip.version == 4 for ip in ips):
        return False
    has_temporary = any(observed[spec.host].system.temporary for spec in specs)
    return any(map(accepts_any_source, running.values())) or (has_temporary and (len(specs) > 1 or not running))


def environment_of(observed: ObservedHost) -> t.Mapping[str, str]:
    """What the server runs with, or would be started with; empty on a host without one, or with an unused package."""
    return {} if observed.unused else observed.environment or {}


def is_managed(spec: MemberSpec, environment: t.Mapping[str, str]) -> bool:
    """Whether a server has certificates of the collection."""
    return _certificate_names.is_managed(environment, spec.config_dir.rstrip("/"))


def inventory_address(spec: MemberSpec) -> str:
    """Return the address by which the inventory identifies a host.

    By default, the host itself reports ``etcd_address``, so that counts only if Ansible has no address for the host.
    """
    return spec.reached_at if is_host(spec.reached_at) and not is_loopback(spec.reached_at) else spec.address


def _accepts_anybody(environment: t.Mapping[str, str]) -> bool:
    """Whether clients connect with TLS, but without a certificate of their own."""
    checks = environment.get("ETCD_TRUSTED_CA_FILE") or environment.get("ETCD_CLIENT_CERT_AUTH") == "true"
    return "https:" in environment.get("ETCD_LISTEN_CLIENT_URLS", "") and not checks


def check_tls(spec: MemberSpec) -> t.Iterator[ValidationError]:
    """What is wrong with one host's variables for TLS."""
    for name in spec.tls_names if spec.connections.files else ():
        if not certificate_name(name):
            yield invalid("etcd_tls_names", name=name)
    own = [name for name in OWN_SETTINGS if spec.settings.get(name) is not None]
    if spec.tls in (TLS, OPTIONAL) and own:
        yield invalid("etcd_tls", settings=", ".join(own))
    files = {f"etcd_connect_{option}": path for option, path in connect_options(vars(spec)).items()}
    for variable, path in files.items():
        if not path.startswith("/"):
            yield invalid("etcd_connect/relative", variable, path=path)
    if spec.connect_client_key and not spec.connect_client_cert:
        yield invalid("etcd_connect/pair", "etcd_connect_client_cert", other="etcd_connect_client_key")
    if spec.connect_client_cert and not spec.connect_client_key:
        yield invalid("etcd_connect/pair", "etcd_connect_client_key", other="etcd_connect_client_cert")
    if files and spec.connections.files:
        yield invalid("etcd_connect/managed", ", ".join(files))


def _mode(specs: Specs, running: t.Mapping[str, t.Mapping[str, str]], managed: t.Iterable[str]) -> str:
    """The value of ``etcd_tls``. If it is unset, only a new cluster that others can reach gets TLS. ``managed`` are the
    hosts whose servers have certificates of the collection.
    """
    first = specs[0]
    if first.tls:
        return first.tls
    if running:
        # A member may have another listener of the user's, such as one without TLS on loopback.
        advertised = [running[host].get("ETCD_ADVERTISE_CLIENT_URLS", "") for host in managed]
        if not advertised or any("https:" not in urls for urls in advertised):
            return NONE
        return OPTIONAL if any("http:" in urls for urls in advertised) else TLS
    own = any(spec.settings.get(name) is not None for spec in specs for name in OWN_SETTINGS)
    local = all(is_loopback(spec.address) or is_loopback(spec.listen_address or spec.address) for spec in specs)
    return NONE if own or local else TLS


def _serving(hosts: t.Iterable[str], observed: ObservedHosts) -> tuple[str, ...]:
    return tuple(host for host in hosts for local in [observed[host].local] if local is not None and local.healthy)
