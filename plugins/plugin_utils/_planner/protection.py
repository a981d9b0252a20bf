# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out which protection a server gains or loses with its new settings: TLS, checks and fencing."""

from __future__ import annotations

import typing as t

from ...module_utils._core.address import is_loopback, url_host
from ...module_utils._core.model import Desired, ObservedHost
from ...module_utils._core.settings.server_settings import CLIENT_SIDE, PEER_SIDE, SIDES, ServerSettings, Side
from ...module_utils._core.settings.unit import has_fencing, has_strict_fencing
from .plan import Plan
from .planned_changes import PlannedChange

# The consequence if connections need no certificate.
_EXPOSURES = {
    CLIENT_SIDE: "anyone who reaches the client port can connect",
    PEER_SIDE: "anyone who reaches the peer port can pose as a member",
}
# The consequence if a setting is removed.
_PROTECTIVE_SETTINGS = {
    "client-crl-file": "revoked client certificates are accepted again",
    "peer-crl-file": "revoked peer certificates are accepted again",
    "client-cert-allowed-hostname": "any client certificate of a trusted CA is accepted",
    "peer-cert-allowed-cn": "any peer certificate of a trusted CA is accepted",
    "peer-cert-allowed-hostname": "any peer certificate of a trusted CA is accepted",
    "cipher-suites": "all of etcd's default cipher suites are accepted",
}
# The consequence if a setting is turned on.
_UNSAFE_SETTINGS = {"unsafe-no-fsync": "a power failure can lose acknowledged writes"}


def list_protection_changes(desired: Desired, observed: ObservedHost) -> t.Iterator[PlannedChange]:
    """Yield the changes in protection when an existing server starts with the desired settings."""
    if observed.unused or not observed.environment:
        return
    before = ServerSettings(observed.environment)
    for side in SIDES:
        yield from _compare_tls(side, before, desired)
    yield from _compare_settings(before, desired)


def _compare_tls(side: Side, before: ServerSettings, desired: Desired) -> t.Iterator[PlannedChange]:
    subject, hosts = f"TLS for {side.name}", (desired.host,)
    after = ServerSettings(desired.environment)
    old, new = _find_schemes(side, before), _find_schemes(side, after)
    if _loses_tls(old, new):
        state = "becomes optional" if "https" in new else "goes off"
        warning = f"TLS for {side.name} {state}: data crosses the network unencrypted, and {_EXPOSURES[side]}."
        yield PlannedChange("tls-off", subject, hosts, state, warning=warning)
    elif "http" in old and "https" in new and new != old:
        yield PlannedChange("tls-on", subject, hosts, "becomes available" if "http" in new else "becomes required")
    if "https" in old & new and before.requires_certificates(side) and not after.requires_certificates(side):
        warning = f"The certificates of {side.name} are no longer checked: {_EXPOSURES[side]}."
        yield PlannedChange("protection-off", subject, hosts, "no longer requires a certificate", warning=warning)


def find_tls_losses(
    plan: Plan, desired: t.Iterable[Desired], observed: t.Mapping[str, ObservedHost]
) -> dict[Side, list[str]]:
    """Return the hosts on which the plan turns TLS off or makes it optional, for clients and for peers.

    A host without a server is compared with the cluster's other servers, because it will serve the same keys.
    """
    starting_hosts = {step.host for turn in plan.turns for step in turn.steps if step.starts}
    servers = {
        host: ServerSettings(observation.environment)
        for host, observation in observed.items()
        if observation.environment and not observation.unused
    }
    losses: dict[Side, list[str]] = {}
    for member in (member for member in desired if member.host in starting_hosts):
        previous = [servers[member.host]] if member.host in servers else list(servers.values())
        for side in SIDES:
            new = _find_schemes(side, ServerSettings(member.environment))
            if previous and all(_loses_tls(_find_schemes(side, server), new) for server in previous):
                losses.setdefault(side, []).append(member.host)
    return losses


def _loses_tls(old_schemes: set[str], new_schemes: set[str]) -> bool:
    return "https" in old_schemes and ("https" not in new_schemes or "http" in new_schemes - old_schemes)


def _find_schemes(side: Side, settings: ServerSettings) -> set[str]:
    """Return the schemes at which a server listens, without loopback unless the server listens nowhere else."""
    urls = [url for url in settings.urls(side.listen_urls) if url.startswith("http")]
    exposed = [url for url in urls if not is_loopback(url_host(url))]
    return {url.partition(":")[0] for url in exposed or urls}


def _compare_settings(before: ServerSettings, desired: Desired) -> t.Iterator[PlannedChange]:
    after = ServerSettings(desired.environment)
    losses = [
        (name, "will be removed", consequence)
        for name, consequence in _PROTECTIVE_SETTINGS.items()
        if before.value(name) and not after.value(name)
    ]
    losses += [
        (name, "will be turned on", consequence)
        for name, consequence in _UNSAFE_SETTINGS.items()
        if after.is_enabled(name) and not before.is_enabled(name)
    ]
    if before.value("tls-min-version") == "TLS1.3" != after.value("tls-min-version"):
        losses.append(("tls-min-version", "will be lowered", "TLS 1.2 is accepted again"))
    for name, description, consequence in losses:
        warning = f"The setting {name} {description}: {consequence}."
        yield PlannedChange("protection-off", f"setting {name}", (desired.host,), description, warning=warning)


def list_fencing_changes(desired: Desired, observed: ObservedHost) -> t.Iterator[PlannedChange]:
    """Yield the change in fencing when an existing server gets the desired unit, with or without a restart."""
    if observed.unused or not observed.environment:
        return
    units, hosts = (observed.files.unit, desired.unit), (desired.host,)
    was_on, is_on = (has_fencing(unit, desired.service) for unit in units)
    was_strict, is_strict = (has_strict_fencing(unit, desired.service) for unit in units)
    if was_on and not is_on:
        warning = "Fencing goes off: after a restore, members that return can serve clients and cause a split brain."
        yield PlannedChange("fencing-off", "fencing", hosts, "goes off", warning=warning)
    elif is_on and not was_on:
        description = "goes on, and stops the member if a restore has replaced its cluster"
        yield PlannedChange("fencing-on", "fencing", hosts, description)
    elif is_strict and not was_strict:
        yield PlannedChange("fencing-on", "strict fencing", hosts, "goes on, so that voters also wait for strangers")
    elif was_strict and not is_strict:
        yield PlannedChange("fencing-off", "strict fencing", hosts, "goes off, and fencing on proof stays")
