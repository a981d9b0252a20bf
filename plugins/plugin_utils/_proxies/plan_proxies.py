# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan the proxies of a cluster, by comparing each desired proxy with the observed proxy."""

from __future__ import annotations

import dataclasses
import posixpath
import typing as t

from ...module_utils._core.choices import CONTAINER_ENGINES
from ...module_utils._core.model import Change, ObservedHost, ObservedProxy
from .._inputs.planned_cluster import HostTask, PlannedCluster, list_other_voters_client_urls, login_options
from .._planner.plan import DESTROY, HostPlan, TaskCall
from .._planner.plan_data import encode_host_plan
from .._planner.planned_changes import PlannedChange
from .proxy_variables import derive_proxy_variables

RUN_PROXY = "run_proxy"

_TLS_WARNING = "TLS for the clients of the proxy goes off: their data crosses the network unencrypted."


def plan_proxies(planned: PlannedCluster) -> t.Iterator[HostTask]:
    """Yield a task for each host whose proxy must be started or changed."""
    for spec, observed, host in planned.list_hosts():
        if spec.host in planned.plan.proxies:
            leaving = (*spec.remove, *planned.plan.targets.member_ids)
            member_urls = list_other_voters_client_urls(
                host.desired, planned.plan, planned.cluster, planned.members, leaving=leaving
            )
            options = derive_proxy_variables(spec, host.desired, member_urls, login_options(spec, host.desired))
            with_task = dataclasses.replace(host, tasks={RUN_PROXY: TaskCall(options)})
            unit = planned.render_proxy_unit(spec.host, encode_host_plan(with_task))
            changes = tuple(_compare_proxy(host, observed, unit))
            if changes:
                yield HostTask(spec.host, options, changes, ("run a proxy on {}",))


def _compare_proxy(plan: HostPlan, observed: ObservedHost, unit: str | None) -> t.Iterator[PlannedChange]:
    """Yield what the role ``proxy`` would change on a host that is to run a proxy.

    :param unit: the desired unit, or ``None`` if it is unknown.
    """
    from ...module_utils._deployment.proxy import summarize_unit, unit_digest  # imported late: few runs need it

    hosts, proxy = (plan.desired.host,), observed.proxy
    if unit is None or (observed.files.proxy and proxy is None):
        yield PlannedChange("proxy-restart", "proxy", hosts, "restarts if different", certain=False)
        return
    settings = summarize_unit(unit)
    yield from _list_release_changes(plan, observed, settings["binary"])
    if proxy is None or not proxy.running:
        description = f"as {settings['kind']} at {settings['address']} for {settings['members']}"
        yield PlannedChange("proxy-start", "proxy", hosts, description, verb="start")
    elif proxy.unit_digest != unit_digest(unit):
        yield _make_settings_change(hosts, proxy.settings, settings)
    elif _loads_new_certificate(plan, unit):
        yield PlannedChange("proxy-restart", "proxy", hosts, "restarts with its new certificate")
    elif plan.revoked is not None and "LoadCredential=client-crl-file:" in unit:
        yield PlannedChange("proxy-restart", "proxy", hosts, "restarts with the new revocation list")
    elif proxy.outdated:
        yield PlannedChange("proxy-restart", "proxy", hosts, "restarts, because its files changed after its start")
    if proxy is not None and not proxy.enabled:
        yield PlannedChange("proxy-enable", "proxy", hosts, "starts at boot again")


def list_proxy_removals(plan: HostPlan) -> t.Iterator[PlannedChange]:
    """Yield the removal of the host's proxy, if one of the host's steps removes it."""
    if plan.has_proxy and any(step.starts_new_member or step.action == DESTROY for step in plan.own_steps):
        yield PlannedChange("proxy-remove", "proxy", (plan.desired.host,), "", verb="remove")


def _list_release_changes(plan: HostPlan, observed: ObservedHost, binary: str) -> t.Iterator[PlannedChange]:
    """Yield the installation of the proxy's release, unless the release is known to be there."""
    in_container = plan.spec["deployment"] in CONTAINER_ENGINES
    directory = posixpath.dirname(binary)
    if in_container:  # the observed releases are images, but the proxy runs outside a container
        is_installed = _runs_binary(observed.proxy, binary)
    else:
        is_installed = any(release.path == directory and release.trusted for release in observed.releases)
    if not is_installed and (in_container or plan.spec["install"] == "release"):
        description = f"in {directory}{' if missing' if in_container else ''}"
        subject = f"etcd {plan.desired.version}"
        yield PlannedChange(
            "release-install", subject, (plan.desired.host,), description, certain=not in_container, verb="install"
        )


def _runs_binary(proxy: ObservedProxy | None, binary: str) -> bool:
    return proxy is not None and not proxy.outdated and proxy.settings.get("binary") == binary


def _make_settings_change(
    hosts: tuple[str, ...], before: t.Mapping[str, str], after: t.Mapping[str, str]
) -> PlannedChange:
    differences = [Change(name, before.get(name), value) for name, value in after.items() if before.get(name) != value]
    description = "; ".join(["restarts with different settings", *map(str, differences)])
    warning = _TLS_WARNING if Change("TLS", "on", "off") in differences else ""
    return PlannedChange("proxy-restart", "proxy", hosts, description, warning=warning)


def _loads_new_certificate(plan: HostPlan, unit: str) -> bool:
    """Return whether the unit loads a certificate that a step of this plan replaces."""
    paths = [f"{plan.certificate_files['path']}/{leaf}.crt" for leaf in plan.certificates]
    return any(f":{path}\n" in unit for path in paths)
