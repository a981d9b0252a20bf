# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Adapt the packages of an OS family to what one host has and offers. This module does no I/O."""

from __future__ import annotations

import typing as t

from ...module_utils._core.choices import CONTAINER_ENGINES
from ...module_utils._core.model import ObservedHost
from ...module_utils._core.version import Version
from .variables import MemberSpec

TRUST_STORE = "trust_store"

_OLDEST_SUPPORTED_ETCD = (3, 4)
# A new machine has no package lists yet, so only its release tells that it offers at most etcd 3.3 and Podman 3.
# Podman 3 does not print images and containers in the format that the modules ask for.
_OUTDATED_RELEASES = (("debian", "11"), ("ubuntu", "20.04"), ("ubuntu", "22.04"))


def choose_packages(spec: t.Mapping[str, t.Any], observed: ObservedHost) -> dict[str, list[str]]:
    """Return the packages of each component that the host can get. The validation refuses all other components.

    :param spec: the host's evaluated variables, in which ``packages`` has the packages of the OS family.
    """
    packages = dict(spec["packages"])
    if _has_only_outdated_etcd(observed, spec.get("release")):
        packages.pop("etcd", None)
    if observed.internal.lacks_spal or _is_outdated_release(observed):
        packages.pop("podman", None)
    for engine in observed.container_engines:
        packages.setdefault(engine, [])
    if observed.internal.lacks_trust_store and _can_install_with_apt(observed) and _depends_on_https(spec):
        packages[TRUST_STORE] = ["ca-certificates"]
    return packages


def may_lack_bridge_packages(spec: MemberSpec, observed: ObservedHost) -> bool:
    """Return whether an installed Podman may need packages for the member's bridge network, and may be given them."""
    needs_bridge = spec.deployment == "podman" and spec.container_network == "bridge"
    may_install = spec.engine_install and bool(spec.packages.get("podman"))
    return (
        needs_bridge and may_install and "podman" in observed.container_engines and not _runs_in_podman_bridge(observed)
    )


def _runs_in_podman_bridge(observed: ObservedHost) -> bool:
    unit = observed.files.unit or ""
    return observed.process is not None and "podman run " in unit and "--network=bridge" in unit


def _has_only_outdated_etcd(observed: ObservedHost, release_path: str | None) -> bool:
    if any(release.path == release_path for release in observed.releases):
        return False  # no package is needed
    candidate = Version.parse_or_none(observed.package)
    if candidate is not None:
        return candidate[:2] < _OLDEST_SUPPORTED_ETCD
    return _is_outdated_release(observed)


def _is_outdated_release(observed: ObservedHost) -> bool:
    return (observed.system.distribution, observed.system.distribution_version) in _OUTDATED_RELEASES


def _can_install_with_apt(observed: ObservedHost) -> bool:
    return observed.system.os_family == "Debian" and observed.system.uid == 0


def _depends_on_https(spec: t.Mapping[str, t.Any]) -> bool:
    """Return whether HTTPS is the only way to get a release. A host with another source may be air-gapped."""
    if spec.get("install") != "release" or spec.get("deployment") in CONTAINER_ENGINES or spec.get("release_cache"):
        return False
    sources = spec.get("release_sources")  # not validated yet
    return isinstance(sources, (list, tuple)) and all(str(source).startswith("https://") for source in sources)
