# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Derive the desired state of a member from its host's variables. This module does no I/O."""

from __future__ import annotations

import contextlib
import dataclasses
import typing as t

from ...module_utils._core.address import is_loopback, parse_ip, parse_url, url_host
from ...module_utils._core.image_name import ImageName
from ...module_utils._core.model import Desired, ObservedHost, dataclass_from_mapping
from ...module_utils._core.settings.environment import DROPPED_NAMESERVERS, HOSTS_ENTRIES, STANDS_BY
from ...module_utils._core.settings.server_settings import CLIENT_SIDE, ServerSettings
from ...module_utils._core.settings.unit import DIGEST, digest, path_on_host
from ...module_utils._core.version import Version
from .releases.etcd_releases import DEFAULT_VERSION, MINOR_VERSIONS
from .settings import settings
from .tls import server_environment
from .unit import render_unit
from .variables import READS_NEWER_DATA, MemberSpec, connect_options, member_settings, peer_url, str_list

# --- Defaults of ``etcd_version`` and ``etcd_address``, which must not change a running member ---


def default_member_address(observed: ObservedHost, named: t.Iterable[str] = ()) -> str:
    """Return the address to use if ``etcd_address`` is not set, or an empty string if it is unknown.

    A member keeps its current address, so that it does not move when the inventory or the default route changes, for
    example because of a VPN.

    :param named: the host's addresses in the inventory. An address that the host does not have belongs to a NAT.
    """
    kept = _current_member_address(observed)
    if kept:
        return kept
    lasting = set(observed.system.addresses) - set(observed.system.temporary)
    return next((address for address in named if address in lasting), observed.system.default_address)


def _current_member_address(observed: ObservedHost) -> str:
    """Return the first IP address in the member's peer URLs that the host still has, or else an empty string."""
    process, files = observed.process, observed.files
    environment = (process.environment if process is not None else None) or files.environment or {}
    for url in ServerSettings(environment).peer_urls:
        with contextlib.suppress(ValueError):  # an unmanaged file may have invalid URLs
            address = str(parse_ip(parse_url(url).host))
            if address in observed.system.addresses:
                return address
    return ""


def joining_address(observed: ObservedHost, cluster: t.Iterable[ObservedHost]) -> str:
    """Return a new member's default-route address if the existing members use theirs, and otherwise an empty string.

    :param cluster: all observed hosts of the cluster.
    """
    if _current_member_address(observed):
        return ""
    members = [(_current_member_address(host), host.system) for host in cluster if len(host.system.addresses) > 1]
    by_default_route = [address == system.default_address for address, system in members if address]
    return observed.system.default_address if by_default_route and all(by_default_route) else ""


def current_member_version(observed: ObservedHost) -> str:
    """Return the etcd version of the host's member, or an empty string if it is unknown or no member is in use."""
    return str(observed.version or "") if observed.data.initialised and not observed.unused else ""


def default_member_version(desired: MemberSpec, observed: ObservedHost, cluster: t.Iterable[ObservedHost]) -> str:
    """Return the version to use for a host if ``etcd_version`` is not set, or an empty string if it is unknown.

    A joining member usually gets the oldest version in the cluster, which also works during an upgrade or a downgrade.

    :param cluster: all observed hosts of the cluster, including this host.
    """
    kept = current_member_version(observed)
    if observed.unused and is_loopback(desired.address):
        return str(observed.version or "")  # the server that the package has started is adopted
    if kept and desired.name not in desired.replace:
        return kept
    # A missing package is refused later, whatever the version is.
    if not desired.managed_release and not desired.missing_package:
        installed = (release.version for release in observed.releases if release.path == desired.release)
        return next(installed, "") or observed.package
    members = [host for host in cluster if host.data.initialised and not host.unused]
    serving = [host for host in members if host.local is not None and host.local.healthy]
    versions = [host.version for host in serving or members if host.version is not None]
    if versions:
        return str(min(versions))
    return _choose_release_for_stored_version(members) if members else DEFAULT_VERSION


def _choose_release_for_stored_version(members: t.Iterable[ObservedHost]) -> str:
    """Return the recommended release of the newest minor version in kept data, which does not store a patch level."""
    kept = filter(None, (host.internal.unconfigured_data for host in members))
    newest = max(filter(None, (Version.parse_or_none(data.cluster_version) for data in kept)), default=None)
    minor = MINOR_VERSIONS.get(newest.line) if newest is not None else None
    return str(minor.recommended) if minor is not None else ""


# --- Downgrade from 3.5 to 3.4, which is enabled by a setting of 3.4 and not by an API request ---

MIN_DOWNGRADE_TARGET = t.cast("Version", MINOR_VERSIONS["3.4"].downgrade_floor)
DOWNGRADE_SOURCE_VERSION = (3, 5)


def with_newer_data(spec: MemberSpec, observed: ObservedHost) -> MemberSpec:
    """Return the spec with ``newer_data`` set if the member is being downgraded from 3.5 to 3.4, or has been.

    The member keeps ``next-cluster-version-compatible`` after the downgrade, because removing the setting would need a
    restart.
    """
    version = Version.parse_or_none(spec.version)
    if (
        version is None
        or not MIN_DOWNGRADE_TARGET <= version < DOWNGRADE_SOURCE_VERSION
        or not observed.data.initialised
    ):
        return spec
    has_setting = ServerSettings(server_environment(observed)).is_enabled(READS_NEWER_DATA)
    comes_from_newer = observed.version is not None and observed.version >= DOWNGRADE_SOURCE_VERSION
    return dataclasses.replace(spec, newer_data=has_setting or comes_from_newer)


# --- Containers, which only get the host's /etc/hosts when they start ---


def with_hosts_entries(spec: MemberSpec, specs: t.Iterable[MemberSpec], observed: ObservedHost) -> MemberSpec:
    """Return the spec with new ``hosts_entries`` if its container needs a restart to resolve a peer.

    Otherwise, the member keeps its present value, because removing the value would need a restart too.
    """
    if not spec.runs_in_container:
        return spec
    reached = {url_host(link.url) for link in observed.links if link.is_accepted}
    needed = {other.address.lower().rstrip(".") for other in specs if other.host != spec.host} - reached
    entries = sorted(
        f"{entry.name}={entry.address}"
        for entry in observed.internal.missing_hosts_entries
        if entry.name in needed and parse_ip(entry.address)
    )
    present = (observed.environment or {}).get(HOSTS_ENTRIES, "")
    return dataclasses.replace(spec, hosts_entries=",".join(entries) or present)


# --- Podman, whose options depend on the host's AppArmor profiles ---


def with_apparmor(spec: MemberSpec, observed: ObservedHost) -> MemberSpec:
    """Return the spec with what the host's unit must know about AppArmor."""
    return dataclasses.replace(spec, confines_crun=True) if observed.internal.confines_crun else spec


# --- The desired member that follows from a host's variables ---


def desired_member(spec: MemberSpec) -> Desired:
    """Build a member's desired state, including its environment, unit, URLs and release, from a valid spec."""
    merged = member_settings(spec)
    peer_urls = (peer_url(spec),)
    environment = settings.environment(merged)
    environment["ETCD_INITIAL_ADVERTISE_PEER_URLS"] = ",".join(peer_urls)
    # The re-bootstrap guard: a member with data starts as usual, and a member without data exits instead of
    # bootstrapping a new cluster.
    environment["ETCD_INITIAL_CLUSTER"] = ",".join(f"{spec.name}={url}" for url in peer_urls)
    environment["ETCD_INITIAL_CLUSTER_STATE"] = "existing"
    if spec.architecture == "arm64" and spec.version.startswith("3.4."):
        environment["ETCD_UNSUPPORTED_ARCH"] = spec.architecture  # 3.4 exits without it
    unit = render_unit(spec)
    environment[DIGEST] = digest(unit)
    if spec.hosts_entries:
        environment[HOSTS_ENTRIES] = spec.hosts_entries
    if spec.dropped_nameservers:
        environment[DROPPED_NAMESERVERS] = spec.dropped_nameservers
    if spec.stands_by:
        environment[STANDS_BY] = spec.datacenter
    return dataclass_from_mapping(
        Desired,
        vars(spec),
        peer_urls=peer_urls,
        client_urls=tuple(str_list(merged.get("advertise-client-urls"))),
        release=desired_release(spec),
        environment=environment,
        unit=unit,
        data_dir=str(merged.get("data-dir", spec.data_dir)),
        discovery=spec.protocol if spec.bootstrap == "discovery" else "",
        registry=bool(spec.discovery_endpoints),
        managed_release=spec.managed_release,
        connect_files=connect_options(vars(spec)),
        first_start=_dns_bootstrap_environment(spec),
    )


def client_tls_options(desired: Desired) -> dict[str, str]:
    """Return the module options ``ca_path``, ``client_cert`` and ``client_key`` for connecting to the cluster.

    The result is empty if the server has no trusted CA file or no HTTPS client URL. A server without a client
    certificate uses its server certificate, which usually works as a client certificate.
    """
    settings = ServerSettings(desired.environment)
    authority = settings.value(CLIENT_SIDE.trusted_ca)
    if not authority or not any(url.startswith("https:") for url in desired.client_urls):
        return {}
    files = (authority, *map(settings.value, settings.outgoing_pair(CLIENT_SIDE)))
    paths = [path_on_host(desired.unit, path) for path in files]
    return dict(zip(("ca_path", "client_cert", "client_key"), paths))


def desired_release(spec: MemberSpec) -> str:
    """Return the directory of the member's release or, for a container, the full name of its image.

    :raises ValueError: the image name is invalid.
    """
    return str(ImageName.parse(spec.release)) if spec.runs_in_container else spec.release


def _dns_bootstrap_environment(spec: MemberSpec) -> dict[str, str]:
    """Return the environment variables for a bootstrap by DNS, or an empty dictionary for any other bootstrap."""
    variables = {"ETCD_DISCOVERY_SRV": spec.dns_domain, "ETCD_DISCOVERY_SRV_NAME": spec.dns_service_name}
    return {name: text for name, text in variables.items() if text and spec.bootstrap == "dns"}
