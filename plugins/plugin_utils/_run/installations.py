# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""List what a plan installs on the hosts: releases of etcd, and the packages that the role needs."""

from __future__ import annotations

import typing as t

from ...module_utils._core.choices import CONTAINER_ENGINES
from ...module_utils._core.model import ObservedHost
from .._ansible.hosts import PlayHost
from .._desired.packages import TRUST_STORE
from .._planner.plan import HostPlan
from .._planner.planned_changes import PlannedChange


def list_installations(plan: HostPlan, observed: ObservedHost) -> t.Iterator[PlannedChange]:
    """Yield the releases and the packages, except restic, that the role's tasks install on one host."""
    spec, host = plan.spec, plan.desired.host
    engine = spec["deployment"] if spec["deployment"] in CONTAINER_ENGINES else ""
    if plan.releases and engine and spec["engine_install"] and engine not in observed.container_engines:
        yield _make_package_change(engine, host)
    if plan.releases:
        for package in spec["packages"].get(TRUST_STORE, ()):
            yield _make_package_change(package, host)
    for release in plan.releases if engine or spec["install"] != "existing" else ():
        if engine:
            description = f"as the image {release['release']}"
        elif spec["install"] == "package":
            description = "from the distribution's packages"
        else:
            description = f"in {release['release']}"
        yield PlannedChange("release-install", f"etcd {release['version']}", (host,), description, verb="install")
    if plan.prepares_bridge:
        yield _make_package_change("for podman's networks", host, certain=False)
    if plan.installs_dnspython:
        yield _make_package_change("dnspython", host, certain=False)


def list_client_installations(hosts: t.Iterable[PlayHost]) -> t.Iterator[PlannedChange]:
    """Yield the installations of the gRPC client library, which precede the plan."""
    for host in hosts:
        if host.client_missing and host.spec is not None:
            place = "in a virtual environment" if host.spec.get("python_client") == "venv" else "as a package"
            yield PlannedChange("package-install", "gRPC client", (host.known.host,), place, verb="install")


def _make_package_change(name: str, host: str, *, certain: bool = True) -> PlannedChange:
    description = "" if certain else "if missing"
    return PlannedChange("package-install", f"package {name}", (host,), description, certain, verb="install")
