# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the compaction of members whose ``etcd_settings`` have no retention. This module does no I/O.

Only the leader's settings count, and its compaction discards the history of all members. So the default must never
reach a cluster that has data.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.model import ObservedHost, reported_leader_id
from ...module_utils._core.version import Version
from .finding_note import FindingNote
from .settings.setting_rules import validate
from .settings.settings import Settings, effective_value, environment_variable
from .spec_fields import cluster_values
from .tls import server_environment
from .variables import MemberSpec, ObservedHosts, Specs, observed_cluster_id

MODE, RETENTION = "auto-compaction-mode", "auto-compaction-retention"

Compaction = t.Mapping[str, str]  # the values of MODE and RETENTION that are set

_FOR_NEW_CLUSTERS: Compaction = {RETENTION: "1h"}


def with_default_compaction(specs: Specs, observed: ObservedHosts, *, restores: bool) -> tuple[MemberSpec, ...]:
    """Return the specs with ``compaction`` set: one hour for a new cluster, and otherwise what the members have.

    A running member keeps its own settings even if the members differ, because a change would need a restart.
    """
    version = next(filter(None, (Version.parse_or_none(spec.version) for spec in specs)), None)
    if version is None:
        return tuple(specs)
    if not restores and not any(map(_shows_existing_cluster, observed.values())):
        return tuple(_with_compaction(spec, _FOR_NEW_CLUSTERS, version) for spec in specs)

    present = {spec.host: _read_compaction(observed[spec.host], version) for spec in _list_members(specs, observed)}
    staying = [present[spec.host] for spec in specs if spec.host in present and not spec.is_leaving]
    is_uniform = len({_describe_effect(compaction, version) for compaction in staying}) == 1

    def choose(host: str) -> Compaction | None:
        if host in present:
            return present[host] if is_uniform or observed[host].process is not None else None
        return staying[0] if is_uniform and not _has_unobserved_leader(observed.values()) else None

    return tuple(_with_compaction(spec, choose(spec.host), version) for spec in specs)


def note_unknown_compaction(specs: Specs, starting_hosts: t.Container[str]) -> t.Iterator[FindingNote]:
    """Yield a note if servers start without compaction because the cluster's setting is unknown or mixed."""
    hosts = [spec.host for spec in specs if spec.compaction is None and spec.host in starting_hosts]
    if hosts:
        yield FindingNote(
            "history-kept",
            f"compaction is off on {', '.join(hosts)}, because the cluster's setting is unknown or differs between "
            f"its members. To turn it on, set {RETENTION} in etcd_settings",
        )


def _shows_existing_cluster(host: ObservedHost) -> bool:
    """Return whether a host has a member's data, or runs a proxy that reaches members."""
    return not host.unused and (host.data.initialised or bool(observed_cluster_id(host)))


def _list_members(specs: Specs, observed: ObservedHosts) -> t.Iterator[MemberSpec]:
    """Yield the specs of the hosts that have settings of a member of this cluster, and are not to be replaced."""
    replaced = cluster_values(specs).replace
    kept = [(spec, observed[spec.host]) for spec in specs if spec.name not in replaced]
    serving_ids = {observed_cluster_id(host) for _spec, host in kept if host.local is not None and host.local.members}
    for spec, host in kept:
        is_foreign = bool(serving_ids) and observed_cluster_id(host) not in ("", *serving_ids)
        is_proxy = host.files.proxy and not host.data.initialised
        if (_shows_existing_cluster(host) or server_environment(host)) and not (is_foreign or is_proxy):
            yield spec


def _read_compaction(host: ObservedHost, version: Version) -> Compaction:
    """Return a server's settings for compaction, or no settings if they are invalid, because other hosts copy them."""
    environment = server_environment(host)
    compaction = {name: value for name in (MODE, RETENTION) if (value := environment.get(environment_variable(name)))}
    return {} if validate(compaction, version) else compaction


def _has_unobserved_leader(hosts: t.Collection[ObservedHost]) -> bool:
    """Return whether the member that decides about compaction is on none of these hosts."""
    statuses = [host.local.status for host in hosts if host.local is not None and host.local.status is not None]
    return reported_leader_id(statuses) not in ("", *(host.member_id for host in hosts if host.data.initialised))


def _describe_effect(compaction: Compaction, version: Version) -> tuple[str, str]:
    """Return the mode and the retention in a form that is equal for equivalent spellings."""
    return _read_mode(compaction, version), effective_value(RETENTION, compaction.get(RETENTION), version)


def _read_mode(settings: Settings, version: Version) -> str:
    return effective_value(MODE, str(settings.get(MODE) or ""), version)


def _with_compaction(spec: MemberSpec, compaction: Compaction | None, version: Version) -> MemberSpec:
    """Return the spec with this compaction, unless ``etcd_settings`` has a retention, or a mode with another unit."""
    has_other_mode = MODE in spec.settings and _read_mode(spec.settings, version) != _read_mode(
        compaction or {}, version
    )
    return spec if RETENTION in spec.settings or has_other_mode else dataclasses.replace(spec, compaction=compaction)
