# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The desired member that follows from a host's variables. Pure."""

from __future__ import annotations

import contextlib
import dataclasses
import typing as t
import urllib.parse

from ...module_utils._core.address import ip_of, is_loopback
from ...module_utils._core.image_name import ImageName
from ...module_utils._core.model import Desired, ObservedHost, fill
from ...module_utils._core.settings.unit import DIGEST, digest
from ...module_utils._core.version import Version
from . import settings
from .datacenters import STANDS_BY
from .settings import environment_variable
from .settings_table import NEWEST
from .tls import environment_of
from .unit import unit_of
from .variables import READS_NEWER_DATA, MemberSpec, peer_url, settings_of, str_list

# --- Defaults of ``etcd_version`` and ``etcd_address``, which must not change a running member ---


def unset_address(observed: ObservedHost, named: t.Iterable[str] = ()) -> str:
    """The host's default address: the one of its member, or else the one that the inventory names, or that of the
    default route.

    The inventory and the default route may change, for example with a VPN. A member only moves if its host no longer
    has the address. Of the addresses ``named``, one that is not the host's own is that of a NAT.
    """
    kept = _kept_address(observed)
    if kept:
        return kept
    lasting = set(observed.system.addresses) - set(observed.system.temporary)
    return next((address for address in named if address in lasting), observed.system.default_address)


def _kept_address(observed: ObservedHost) -> str:
    """The address of the host's member; empty if it has none, or if its host no longer has that address."""
    process, files = observed.process, observed.files
    environment = (process.environment if process is not None else None) or files.environment or {}
    for url in environment.get("ETCD_INITIAL_ADVERTISE_PEER_URLS", "").split(","):
        with contextlib.suppress(ValueError):  # an unmanaged file may have invalid URLs
            address = str(ip_of(urllib.parse.urlsplit(url).hostname or ""))
            if address in observed.system.addresses:
                return address
    return ""


def joining_address(observed: ObservedHost, cluster: t.Iterable[ObservedHost]) -> str:
    """The default address of a host without a member in the network of the ``cluster``, given as all observed hosts.

    If its members are reached at the addresses of their default routes, though they have others, so is this one.
    Empty if the host has a member, or if the members do not tell.
    """
    if _kept_address(observed):
        return ""
    members = [(_kept_address(host), host.system) for host in cluster if len(host.system.addresses) > 1]
    by_default_route = [address == system.default_address for address, system in members if address]
    return observed.system.default_address if by_default_route and all(by_default_route) else ""


def kept_version(observed: ObservedHost) -> str:
    """The version of the host's member; empty if there is none in use, or its version is unknown."""
    return str(observed.version or "") if observed.data.initialised and not observed.unused else ""


def unset_version(desired: MemberSpec, observed: ObservedHost, cluster: t.Iterable[ObservedHost]) -> str:
    """The default version for one host of a ``cluster``, given as all observed hosts including this one.

    A member keeps its version. Any other host gets the version of its installed program, if something else installs
    it, or the cluster's: the oldest that its members run, which also fits during an upgrade or downgrade. A new
    cluster gets the newest release known. Empty if the members' version is unknown.
    """
    kept = kept_version(observed)
    if observed.unused and is_loopback(desired.address):
        return str(observed.version or "")  # it is adopted
    if kept and desired.name not in desired.replace:
        return kept
    if not desired.managed_release and not desired.missing_package:  # which is refused, whatever its version
        installed = (release.version for release in observed.releases if release.path == desired.release)
        return next(installed, "") or observed.package
    members = [host for host in cluster if host.data.initialised and not host.unused]
    serving = [host for host in members if host.local is not None and host.local.healthy]
    versions = [host.version for host in serving or members if host.version is not None]
    if versions:
        return str(min(versions))
    return "" if members else NEWEST


# --- The way back from 3.5 to 3.4: no request enables it, but a setting of the older version ---

ACCEPTS_NEWER_DATA = Version(3, 4, 32)
NEWER = (3, 5)


def with_newer_data(spec: MemberSpec, observed: ObservedHost) -> MemberSpec:
    """The spec of a member that goes, or went, from 3.5 to 3.4. It keeps the setting, as removing it is a restart."""
    version = Version.parse_or_none(spec.version)
    if version is None or not ACCEPTS_NEWER_DATA <= version < NEWER or not observed.data.initialised:
        return spec
    has_setting = environment_of(observed).get(environment_variable(READS_NEWER_DATA)) == "true"
    comes_from_newer = observed.version is not None and observed.version >= NEWER
    return dataclasses.replace(spec, newer_data=has_setting or comes_from_newer)


# --- The desired member that follows from a host's variables ---


def desired_member(spec: MemberSpec) -> Desired:
    """The desired member of a valid spec."""
    merged = settings_of(spec)
    peer_urls = (peer_url(spec),)
    environment = settings.environment(merged)
    environment["ETCD_INITIAL_ADVERTISE_PEER_URLS"] = ",".join(peer_urls)
    # The re-bootstrap guard: a member with its data starts as usual, one without exits instead of forming a new
    # cluster.
    environment["ETCD_INITIAL_CLUSTER"] = ",".join(f"{spec.name}={url}" for url in peer_urls)
    environment["ETCD_INITIAL_CLUSTER_STATE"] = "existing"
    if spec.architecture == "arm64" and spec.version.startswith("3.4."):
        environment["ETCD_UNSUPPORTED_ARCH"] = spec.architecture  # 3.4 exits without it
    unit = unit_of(spec)
    environment[DIGEST] = digest(unit)
    if spec.stands_by:
        environment[STANDS_BY] = spec.datacenter
    return fill(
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
        first_start=_first_start(spec),
    )


def desired_release(spec: MemberSpec) -> str:
    """Return the directory of the member's release, or the normalized name of its image."""
    return str(ImageName.parse(spec.release)) if spec.contained else spec.release


def _first_start(spec: MemberSpec) -> dict[str, str]:
    variables = {"ETCD_DISCOVERY_SRV": spec.dns_domain, "ETCD_DISCOVERY_SRV_NAME": spec.dns_service_name}
    return {name: text for name, text in variables.items() if text and spec.bootstrap == "dns"}
