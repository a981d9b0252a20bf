# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether a cluster uses TLS with the collection's certificates, and how a running cluster changes its mode."""

from __future__ import annotations

import dataclasses
import datetime as dt
import typing as t

from ...module_utils._core.address import certificate_name, is_host, is_loopback, parse_ip
from ...module_utils._core.duration import parse_duration
from ...module_utils._core.model import ObservedHost, ValidationError
from ...module_utils._core.settings import certificate_names as _certificate_names
from ...module_utils._core.settings.server_settings import CLIENT_SIDE, PEER_SIDE, ServerSettings, url_schemes
from .errors import make_validation_error
from .parse import is_off
from .serial_numbers import parse_serial_number
from .spec_fields import cluster_values
from .tls_settings import check_agreement_with_managed_tls, has_https_urls, turns_managed_tls_off
from .variables import (
    Connections,
    MemberLocation,
    MemberSpec,
    ObservedHosts,
    Specs,
    accepts_any_source,
    certificate_directory,
    connect_options,
)

TLS, OPTIONAL, NONE = "true", "optional", "false"

# The URL schemes that members offer to clients in each mode.
SCHEMES = {TLS: ("https",), OPTIONAL: ("http", "https"), NONE: ("http",)}
# The settings that describe a server's certificates and URL schemes.
USER_TLS_SETTINGS = (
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
# Older releases of Go reject a TLS handshake above 64 KiB, and a certificate also has the host's other names.
MAX_TLS_NAMES_CHARACTERS = 32 << 10
_AUTO_TLS_SETTINGS = ("auto-tls", "peer-auto-tls")
# A run renews a certificate at half of its lifetime, which must come before the warning 30 days ahead of its expiry.
_MIN_MEMBER_LIFETIME = dt.timedelta(days=90)
_MAX_MEMBER_LIFETIME = dt.timedelta(days=20 * 365)


@dataclasses.dataclass(frozen=True)
class TlsChange:
    """The next step toward the desired TLS mode.

    :ivar mode: the desired value of ``etcd_tls``.
    :ivar peers: the scheme of the peer URLs in this step.
    :ivar files: the members have the collection's certificates in this step.
    :ivar unfinished: another plan is needed after the members have taken this step.
    :ivar cut_off: the healthy hosts whose current clients could no longer connect after the change.
    :ivar open: the healthy hosts that serve TLS but do not require client certificates yet.
    :ivar any_source: the members accept peer connections from any source address.
    """

    mode: str
    peers: str
    files: bool
    unfinished: bool = False
    cut_off: tuple[str, ...] = ()
    open: tuple[str, ...] = ()
    any_source: bool = False

    def connections(self, client_trust: str, peer_trust: str) -> Connections:
        """Return a member's ``Connections`` for this step, given the digests of its client and peer CA files.

        The digests are ignored if the members do not have the collection's certificates in this step.
        """
        trusts = (client_trust, peer_trust) if self.files else ("", "")
        return Connections(SCHEMES[self.mode], self.peers, self.files, *trusts, any_source=self.any_source)


def next_change(specs: Specs, observed: ObservedHosts, *, complete: bool = True) -> TlsChange:
    """Return the next step toward the TLS mode in ``etcd_tls``, given the servers' current settings.

    Peer URLs change their scheme in two steps, because every member must be able to reach the others at all times. The
    first step is marked as unfinished.

    :param complete: whether every member was observed. Without that, certificates are not removed, and the switch to
        https only continues if a server has already switched.
    """
    environments = {spec.host: server_environment(observed[spec.host]) for spec in specs}
    running = {host: environment for host, environment in environments.items() if environment}
    any_source = _needs_any_source(specs, observed, running)
    managed = [spec.host for spec in specs if _presents_managed_certificates(spec, observed[spec.host])]
    mode = _choose_mode(specs, observed, running, managed)
    if mode == NONE:
        secure = [host for host in managed if ServerSettings(running[host]).listens_with_https(PEER_SIDE)]
        cut_off = [
            host for host in managed if "http" not in ServerSettings(running[host]).schemes(CLIENT_SIDE.listen_urls)
        ]
        keeps = bool(secure or (managed and not complete))
        serving = _healthy_hosts(cut_off, observed)
        return TlsChange(mode, "http", files=keeps, unfinished=keeps, cut_off=serving, any_source=any_source)
    encrypted = [ServerSettings(environment).listens_with_https(PEER_SIDE) for environment in running.values()]
    accepting = all(ServerSettings(environment).value(PEER_SIDE.trusted_ca) for environment in running.values())
    prepared = all(encrypted) or (accepting and (complete or any(encrypted)))
    cut_off = [
        host for host, environment in running.items() if not ServerSettings(environment).listens_with_https(CLIENT_SIDE)
    ]
    return TlsChange(
        mode,
        "https" if prepared else "http",
        files=True,
        unfinished=not prepared,
        cut_off=_healthy_hosts(cut_off, observed) if mode == TLS else (),
        open=_healthy_hosts(
            [host for host, environment in running.items() if _allows_anonymous_clients(environment)], observed
        ),
        any_source=any_source,
    )


def _presents_managed_certificates(spec: MemberSpec, observed: ObservedHost) -> bool:
    """Return whether a server has the collection's certificates, even if it trusts another file of peer CAs.

    Versions up to 1.6.0 let ``etcd_settings`` replace that file, by which ``is_managed`` recognizes a server. Other
    tools use the same path for the certificate, so a CA file of the collection must be next to the certificate.
    """
    environment = server_environment(observed)
    if is_managed(spec, environment):
        return True
    directory = certificate_directory(spec.config_dir)
    if ServerSettings(environment).value("cert-file") != f"{directory}/server.crt" or "cert-file" in spec.settings:
        return False
    paths = (file.path for file in observed.certificates)
    return any(path.startswith(f"{directory}/") and _certificate_names.is_ca_file(path) for path in paths)


def _needs_any_source(specs: Specs, observed: ObservedHosts, running: t.Mapping[str, t.Mapping[str, str]]) -> bool:
    """Return whether members must accept peers from addresses that are not in the peers' certificates.

    Temporary IPv6 addresses change after a certificate is issued. A cluster that has
    ``peer-skip-client-san-verification`` on keeps the setting, because removing it would need a restart.

    :param running: the environment of each existing server, by host.
    """
    ips = [parse_ip(spec.address) for spec in specs]
    if all(ip is not None and ip.version == 4 for ip in ips):
        return False
    has_temporary = any(observed[spec.host].system.temporary for spec in specs)
    return any(map(accepts_any_source, running.values())) or (has_temporary and (len(specs) > 1 or not running))


def server_environment(observed: ObservedHost) -> t.Mapping[str, str]:
    """Return the environment that a host's server runs with, or would start with.

    The result is empty if the host has no server, or only an unused server that a package has started.
    """
    return {} if observed.unused else observed.environment or {}


def is_managed(spec: MemberSpec, environment: t.Mapping[str, str]) -> bool:
    """Return whether a server with this environment uses certificates that the collection manages."""
    return _certificate_names.is_managed(environment, spec.config_dir.rstrip("/"))


def inventory_address(spec: MemberSpec | MemberLocation) -> str:
    """Return the address that Ansible connects to, or ``etcd_address`` if that address is loopback or invalid.

    ``etcd_address`` is only the fallback because, by default, the host itself reports it.
    """
    return spec.reached_at if is_host(spec.reached_at) and not is_loopback(spec.reached_at) else spec.address


def _allows_anonymous_clients(environment: t.Mapping[str, str]) -> bool:
    """Return whether a server serves clients over TLS without requiring a client certificate."""
    server = ServerSettings(environment)
    return server.listens_with_https(CLIENT_SIDE) and not server.requires_certificates(CLIENT_SIDE)


def is_mode_of_restore_undecided(specs: Specs, observed: ObservedHosts) -> bool:
    """Return whether neither the variables nor the hosts' configuration give a restored cluster its TLS mode."""
    has_configuration = any(server_environment(observed[spec.host]) for spec in specs)
    has_own_tls = any(turns_managed_tls_off(spec.settings) for spec in specs)
    return not (cluster_values(specs).tls or has_configuration or has_own_tls)


def shows_tls(specs: Specs, observed: ObservedHosts) -> bool:
    """Return whether ``etcd_settings`` or the data on the hosts has ``https`` URLs."""
    with_data = [observed[spec.host].data for spec in specs if not observed[spec.host].unused]
    peer_urls = [url for data in with_data for urls in data.peer_urls.values() for url in urls]
    return "https" in url_schemes(peer_urls) or any(has_https_urls(spec.settings) for spec in specs)


def list_ambiguous_settings(specs: Specs) -> list[str]:
    """Return the names of the TLS settings in ``etcd_settings``, which a cluster without TLS can have, too."""
    names = {
        name
        for spec in specs
        for name, value in spec.settings.items()
        if value is not None and not (name in _AUTO_TLS_SETTINGS and is_off(value))
    }
    return [name for name in USER_TLS_SETTINGS if name in names]


def parse_member_lifetime(text: str) -> dt.timedelta | None:
    """Convert ``etcd_tls_member_lifetime``, which is ``None`` if it is empty.

    :raises ValueError: the value is not a duration in the allowed range.
    """
    if not text:
        return None
    lifetime = dt.timedelta(seconds=parse_duration(text))
    if not _MIN_MEMBER_LIFETIME <= lifetime <= _MAX_MEMBER_LIFETIME:
        raise ValueError(f"{text} is out of range")
    return lifetime


def _check_lifetime_and_revocations(spec: MemberSpec) -> t.Iterator[ValidationError]:
    try:
        parse_member_lifetime(spec.tls_member_lifetime)
    except ValueError:
        yield make_validation_error(
            "etcd_tls_member_lifetime",
            value=spec.tls_member_lifetime,
            shortest=_MIN_MEMBER_LIFETIME.days,
            longest=_MAX_MEMBER_LIFETIME.days,
        )
    for text in spec.revoked_certificates:
        try:
            parse_serial_number(text)
        except ValueError:
            yield make_validation_error("etcd_revoked_certificates", text=text)


def check_tls(spec: MemberSpec) -> t.Iterator[ValidationError]:
    """Yield the errors in one host's variables for TLS."""
    yield from _check_lifetime_and_revocations(spec)
    for name in spec.tls_names if spec.connections.files else ():
        if not certificate_name(name):
            yield make_validation_error("etcd_tls_names", name=name)
    length = sum(map(len, spec.tls_names))
    if spec.connections.files and length > MAX_TLS_NAMES_CHARACTERS:
        yield make_validation_error("too-many-names", "etcd_tls_names", length=length, limit=MAX_TLS_NAMES_CHARACTERS)
    if spec.tls in (TLS, OPTIONAL):
        yield from check_agreement_with_managed_tls(spec.settings, is_optional=spec.tls == OPTIONAL)
    files = {f"etcd_connect_{option}": path for option, path in connect_options(vars(spec)).items()}
    for variable, path in files.items():
        if not path.startswith("/"):
            yield make_validation_error("etcd_connect/relative", variable, path=path)
    if spec.connect_client_key and not spec.connect_client_cert:
        yield make_validation_error("etcd_connect/pair", "etcd_connect_client_cert", other="etcd_connect_client_key")
    if spec.connect_client_cert and not spec.connect_client_key:
        yield make_validation_error("etcd_connect/pair", "etcd_connect_client_key", other="etcd_connect_client_cert")
    if files and spec.connections.files:
        yield make_validation_error("etcd_connect/managed", ", ".join(files))


def _choose_mode(
    specs: Specs, observed: ObservedHosts, running: t.Mapping[str, t.Mapping[str, str]], managed: t.Iterable[str]
) -> str:
    """Return the cluster's TLS mode: ``etcd_tls``, or a default if that is unset.

    :param running: the environment of each existing server, by host.
    :param managed: the hosts whose servers use the collection's certificates.
    """
    configured = cluster_values(specs).tls
    if configured:
        return configured
    if running:
        # The advertised URLs decide, because the user may have added a listener, such as plain HTTP on loopback.
        advertised = [ServerSettings(running[host]).schemes(CLIENT_SIDE.advertise_urls) for host in managed]
        return _find_mode_of_schemes(advertised)
    is_turned_off = any(turns_managed_tls_off(spec.settings) for spec in specs)
    local = all(is_loopback(spec.address) or is_loopback(spec.listen_address or spec.address) for spec in specs)
    if is_turned_off or local:
        return NONE
    # If all machines are new, only their kept data shows the mode. The source of a restore never turns TLS off.
    unconfigured = [observed[spec.host].internal.unconfigured_data for spec in specs if not spec.restore]
    published = [url_schemes(data.client_urls) for data in unconfigured if data is not None and data.client_urls]
    return _find_mode_of_schemes(published) if published else TLS


def _find_mode_of_schemes(advertised: t.Sequence[t.Collection[str]]) -> str:
    """Return the TLS mode of a cluster, given the schemes of each member's advertised client URLs."""
    if not advertised or any("https" not in schemes for schemes in advertised):
        return NONE
    return OPTIONAL if any("http" in schemes for schemes in advertised) else TLS


def _healthy_hosts(hosts: t.Iterable[str], observed: ObservedHosts) -> tuple[str, ...]:
    """Return the given hosts whose servers are healthy."""
    return tuple(host for host in hosts for local in [observed[host].local] if local is not None and local.healthy)
