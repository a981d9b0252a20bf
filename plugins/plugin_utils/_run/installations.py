# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan what a run installs on the hosts: releases of etcd, and the packages that the role needs."""

from __future__ import annotations

import typing as t

from ...module_utils._core.model import Desired, ObservedHost
from .._ansible.hosts import PlayHost
from .._desired.member import desired_release
from .._desired.packages import TRUST_STORE, may_lack_bridge_packages
from .._desired.variables import MemberSpec
from .._inputs.cluster import Cluster
from .._inputs.planned_cluster import HostTask, PlannedCluster
from .._planner.plan import HostPlan, Plan
from .._planner.planned_changes import PlannedChange
from .._planner.step_options import ProvideOptions


def plan_releases(planned: PlannedCluster) -> t.Iterator[HostTask]:
    """Yield a task for each host that lacks a release with which it starts in this plan, or later in an upgrade."""
    for spec, observed, host in planned.list_hosts():
        releases = list(_list_missing_releases(host.desired, planned.plan, planned.cluster))
        if releases:
            changes = tuple(_list_release_changes(spec, observed, releases))
            phrases = tuple(f"install etcd {release['version']} on {{}}" for release in releases)
            yield HostTask(spec.host, {"releases": releases}, changes, phrases)


def _list_missing_releases(desired: Desired, cluster_plan: Plan, cluster: Cluster) -> t.Iterator[dict[str, t.Any]]:
    """Yield ``version``, ``release`` (a path or an image) and ``sources`` of each release that a host must install."""
    steps = [step for turn in cluster_plan.turns for step in turn.steps if step.host == desired.host]
    # The host with the backup needs etcd to end the leases, even if the restored cluster leaves that host out.
    ends_leases = any(isinstance(step.options, ProvideOptions) and step.options.end_leases for step in steps)
    if desired.host in cluster_plan.proxies and not ends_leases:
        return
    present = {(item.path, item.version) for item in cluster.observed[desired.host].releases if item.trusted}
    starts = ends_leases or any(step.starts for step in steps)
    # The server runs another version than the name of its release directory says, or an adoption changes the version.
    replaces = any(change.key == "version" for step in steps for change in step.changes)
    for number, specs in enumerate((cluster.specs, *cluster.later)):
        spec = {spec.host: spec for spec in specs}[desired.host]
        path = desired_release(spec) if number else desired.release
        if (number or starts) and ((path, spec.version) not in present or (replaces and not number)):
            # Sources may contain the version.
            sources = list(spec.image_sources if spec.runs_in_container else spec.release_sources)
            yield {"version": spec.version, "release": path, "sources": sources}


def _list_release_changes(
    spec: MemberSpec, observed: ObservedHost, releases: t.Sequence[t.Mapping[str, t.Any]]
) -> t.Iterator[PlannedChange]:
    """Yield the releases, after the packages that their installation needs."""
    if spec.runs_in_container and spec.engine_install and spec.deployment not in observed.container_engines:
        yield _make_package_change(spec.deployment, spec.host)
    for package in spec.packages.get(TRUST_STORE, ()):
        yield _make_package_change(package, spec.host)
    for release in releases if spec.runs_in_container or spec.install != "existing" else ():
        if spec.runs_in_container:
            description = f"as the image {release['release']}"
        elif spec.install == "package":
            description = "from the distribution's packages"
        else:
            description = f"in {release['release']}"
        yield PlannedChange("release-install", f"etcd {release['version']}", (spec.host,), description, verb="install")


def can_test_with_release(planned: PlannedCluster) -> bool:
    """Return whether the module ``release`` can test the ports and the disk on all hosts that need these tests.

    The tests must still precede every change of their host, and must not run while a listener stands in for a server.
    On a shared machine, one member would measure the disk while another member unpacks its release.
    """
    specs = {spec.host: spec for spec in planned.cluster.specs}
    releases = {task.host: task.options["releases"] for task in planned.tasks["install"]}
    if planned.tasks["prove_peer_urls"] or len({spec.machine for spec in specs.values()}) < len(specs):
        return False
    return all(
        _installs_in_one_call(specs[task.host], releases.get(task.host, ())) for task in planned.tasks["verify_ports"]
    )


def _installs_in_one_call(spec: MemberSpec, releases: t.Sequence[t.Mapping[str, t.Any]]) -> bool:
    """Return whether a host's whole installation is one job of the module ``release``."""
    from ...module_utils._deployment.releases.desired import is_on_controller  # imported late: few runs need it

    if len(releases) != 1 or spec.runs_in_container or spec.install != "release" or TRUST_STORE in spec.packages:
        return False
    return not any(map(is_on_controller, releases[0]["sources"]))


def plan_bridge_tests(planned: PlannedCluster) -> t.Iterator[HostTask]:
    """Yield a task for each host that tests Podman's bridge network, and installs packages if the test fails."""
    starting = {step.host for turn in planned.plan.turns for step in turn.steps if step.starts}
    for spec, observed, _host in planned.list_hosts():
        if spec.host in starting and may_lack_bridge_packages(spec, observed):
            change = _make_package_change("for podman's networks", spec.host, certain=False)
            yield HostTask(spec.host, {}, (change,), ("prepare the bridge network on {}",))


def list_bootstrap_installations(plan: HostPlan) -> t.Iterator[PlannedChange]:
    """Yield the package that the host's bootstrap installs to verify the SRV records, if there is such a package."""
    if plan.installs_dnspython:
        yield _make_package_change("dnspython", plan.desired.host, certain=False)


def list_client_installations(hosts: t.Iterable[PlayHost]) -> t.Iterator[PlannedChange]:
    """Yield the installations of the gRPC client library, which precede the plan."""
    for host in hosts:
        if host.client_missing and host.spec is not None:
            place = "in a virtual environment" if host.spec.get("python_client") == "venv" else "as a package"
            yield PlannedChange("package-install", "gRPC client", (host.known.host,), place, verb="install")


def _make_package_change(name: str, host: str, *, certain: bool = True) -> PlannedChange:
    description = "" if certain else "if missing"
    return PlannedChange("package-install", f"package {name}", (host,), description, certain, verb="install")
