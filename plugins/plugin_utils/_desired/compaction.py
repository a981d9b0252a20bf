# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the compaction of members whose ``etcd_settings`` have no retention. This module does no I/O.

Only the leader's settings count, and its compaction discards the history of all members. So the default must never
reach a cluster that has a history. etcd's API does not report these settings, so a run only knows them for the hosts
that it observes. ``None`` stands for settings that are unknown.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.quorum import listed_members, quorum
from ...module_utils._core.model import Desired, ObservedHost, reported_leader_id
from ...module_utils._core.settings.compaction import MODE, RETENTION, Compaction, read_compaction
from ...module_utils._core.version import Version
from .finding_note import FindingNote
from .settings.foreign_settings import ForeignSettings
from .settings.setting_rules import validate
from .settings.settings import Settings, effective_value, environment, environment_variable
from .spec_fields import cluster_values
from .tls import server_environment
from .variables import MemberSpec, ObservedHosts, Specs, observed_cluster_id

# The values of ``MemberSpec.compaction_origin``.
FROM_DEFAULT, FROM_REPOSITORY = "default", "repository"

_DEFAULT: Compaction = {RETENTION: "1h"}


class RestoredData(t.NamedTuple):
    """What the source of a restore shows about compaction.

    :ivar compaction: the settings in the snapshot's description, or on the host with the surviving data.
    :ivar is_foreign: whether the data belongs to another cluster than the members on the hosts.
    :ivar is_in_repository: whether the description is in a restic repository, which only a turn reads.
    """

    compaction: Compaction | None = None
    is_foreign: bool = False
    is_in_repository: bool = False


def choose_default_compaction(specs: Specs, foreign: ForeignSettings) -> Compaction:
    """Return one hour, or no compaction if the variables of another role ask for anything else."""
    version = _find_version(specs)
    asked = [{**_DEFAULT, **settings} for settings in foreign.values()]
    return _DEFAULT if version is None or all(_is_equivalent(_DEFAULT, own, version) for own in asked) else {}


def with_default_compaction(
    specs: Specs,
    observed: ObservedHosts,
    recorded: Compaction | None = None,
    *,
    has_history: bool = True,
    default: Compaction = _DEFAULT,
) -> tuple[MemberSpec, ...]:
    """Return the specs with ``compaction`` set: the default for a new cluster, and otherwise what the cluster has.

    A running member keeps its own settings even if the members differ, because a change would need a restart.

    :param recorded: the cluster's settings according to the controller's record.
    :param has_history: false if the hosts only have the data of an interrupted bootstrap or restore.
    """
    version = _find_version(specs)
    if version is None:
        return tuple(specs)
    if not any(map(_shows_existing_cluster, observed.values())):
        return tuple(_with_compaction(spec, default, version) for spec in specs)

    configured = _read_members(specs, observed, version)
    agreed = _find_agreement(specs, configured, version)
    agreeing = [observed[host] for host, own in configured.items() if _is_equivalent(own, agreed, version)]
    recorded = _validated(recorded, version)
    is_confirmed_by_record = agreed is not None and _is_equivalent(agreed, recorded, version)
    for_unconfigured = None
    if not configured:
        for_unconfigured = recorded
    elif not has_history or is_confirmed_by_record or _speak_for_cluster(agreeing, observed.values()):
        for_unconfigured = agreed

    def choose(host: str) -> Compaction | None:
        if host not in configured:
            return for_unconfigured
        return configured[host] if agreed is not None or observed[host].process is not None else None

    return tuple(_with_compaction(spec, choose(spec.host), version) for spec in specs)


def with_restored_compaction(
    specs: Specs,
    observed: ObservedHosts,
    restored: RestoredData,
    recorded: Compaction | None = None,
    *,
    default: Compaction = _DEFAULT,
) -> tuple[MemberSpec, ...]:
    """Return the specs of a restore with ``compaction`` set to what the cluster had, or else to the default.

    The cluster's own members overrule a snapshot, which may be older than the last change of their settings. The
    default discards nothing here, because a restored cluster has no history.

    :param recorded: the settings of the restored data's cluster according to the controller's record.
    """
    version = _find_version(specs)
    if version is None:
        return tuple(specs)
    configured = _read_members(specs, observed, version)
    agreed = _find_agreement(specs, configured, version)
    if agreed is not None and not restored.is_foreign:
        return tuple(_with_compaction(spec, configured.get(spec.host, agreed), version) for spec in specs)

    candidates = (_validated(restored.compaction, version), agreed, _validated(recorded, version))
    compaction = next((candidate for candidate in candidates if candidate is not None), None)
    origin = ""
    if compaction is None:
        compaction, origin = default, FROM_DEFAULT if default else ""
    if restored.is_in_repository:
        origin = FROM_REPOSITORY
    return tuple(_with_compaction(spec, compaction, version, origin) for spec in specs)


def with_described_compaction(desired: Desired, planned: Compaction, described: Compaction | None) -> Desired:
    """Return a restored member with the settings in a snapshot's description instead of the ``planned`` settings."""
    version = Version.parse(desired.version)
    compaction = _validated(described, version)
    if compaction is None:
        return desired
    planned_variables = set(map(environment_variable, planned))
    kept = {name: value for name, value in desired.environment.items() if name not in planned_variables}
    if _has_other_mode(read_compaction(kept) or {}, compaction, version):
        compaction = {}
    return dataclasses.replace(desired, environment={**environment(compaction), **kept})


def summarize_compaction(
    specs: Specs, observed: ObservedHosts, started_hosts: t.Container[str] = ()
) -> Compaction | None:
    """Return the settings that the configured members have. Members that differ count as a cluster without any.

    :param started_hosts: the hosts whose members have started with their specs since the observation.
    """
    version = _find_version(specs)
    if version is None:
        return None
    started = {spec.host: _merge_settings(spec) for spec in specs if spec.host in started_hosts}
    members = {**_read_members(specs, observed, version), **started}
    return (_find_agreement(specs, members, version) or {}) if members else None


def note_missing_compaction(members: Specs) -> t.Iterator[FindingNote]:
    """Yield a note if members do not compact after the run, although their ``etcd_settings`` do not ask for that."""
    version = _find_version(members)
    hosts = [
        spec.host
        for spec in members
        if RETENTION not in spec.settings and spec.compaction_origin != FROM_REPOSITORY
        if version is not None and _is_off(spec.compaction or {}, version)
    ]
    if not hosts:
        return
    is_unknown = any(spec.compaction is None for spec in members)
    reason = ", because the cluster's setting is unknown or differs between its members" if is_unknown else ""
    yield FindingNote(
        "history-kept",
        f"compaction is off on {', '.join(hosts)}{reason}. The database grows unless clients compact the history. Set "
        f"{RETENTION} in etcd_settings, for example to 1h, or to 0 to keep the history",
    )


def note_new_compaction(members: Specs) -> t.Iterator[str]:
    """Yield a note that states the compaction of a new cluster, unless ``note_missing_compaction`` does that."""
    version = _find_version(members)
    if version is None or any(note_missing_compaction(members)):
        return
    for compaction in map(_merge_settings, members):
        retention = compaction.get(RETENTION, "")
        if _is_off(compaction, version):
            effect = "is off"
        elif _read_mode(compaction, version) == "revision":
            effect = f"keeps the last {retention} revisions"
        else:
            effect = f"discards old revisions after {retention}{'h' if retention.isdigit() else ''}"
        yield f"compaction {effect} ({RETENTION} in etcd_settings)"


def note_restored_compaction(members: Specs) -> t.Iterator[str]:
    """Yield a note if the plan of a restore does not know which compaction the cluster had."""
    spec = next((spec for spec in members if spec.compaction_origin), None)
    if spec is None:
        return
    settings = describe_compaction(_merge_settings(spec))
    if spec.compaction_origin == FROM_REPOSITORY:
        yield f"compaction follows the snapshot's description. If that has no setting, the cluster gets {settings}"
    else:
        yield (
            f"the restored cluster gets the default {settings}, because nothing shows which compaction it had. To keep "
            f"all revisions, set {RETENTION} to 0 in etcd_settings"
        )


def describe_compaction(compaction: Compaction) -> str:
    """Format settings for a message, such as ``auto-compaction-retention=1h``."""
    if RETENTION not in compaction:
        return "no compaction"
    return ", ".join(f"{name}={value}" for name, value in compaction.items())


def _find_version(specs: Specs) -> Version | None:
    return next(filter(None, (Version.parse_or_none(spec.version) for spec in specs)), None)


def _shows_existing_cluster(host: ObservedHost) -> bool:
    """Return whether a host has a member's data, or runs a proxy that reaches members."""
    return not host.unused and (host.data.initialised or bool(observed_cluster_id(host)))


def _read_members(specs: Specs, observed: ObservedHosts, version: Version) -> dict[str, Compaction]:
    """Return the settings of each host that has the configuration of a member, and is not to be replaced."""
    replaced = cluster_values(specs).replace
    kept = {spec.host: observed[spec.host] for spec in specs if spec.name not in replaced}
    serving_ids = {observed_cluster_id(host) for host in kept.values() if host.local is not None and host.local.members}
    members = {}
    for name, host in kept.items():
        is_foreign = bool(serving_ids) and observed_cluster_id(host) not in ("", *serving_ids)
        is_proxy = host.files.proxy and not host.data.initialised
        is_configured = bool(server_environment(host)) or (host.process is not None and not host.unused)
        if is_configured and not (is_foreign or is_proxy):
            members[name] = _validated(read_compaction(server_environment(host)), version) or {}
    return members


def _validated(compaction: Compaction | None, version: Version) -> Compaction | None:
    """Return settings from a host or a file without any other setting, or ``None`` if they are invalid."""
    if not isinstance(compaction, t.Mapping):
        return None
    known = {name: str(compaction[name]) for name in (MODE, RETENTION) if compaction.get(name)}
    return None if validate(known, version) else known


def _find_agreement(specs: Specs, by_host: t.Mapping[str, Compaction], version: Version) -> Compaction | None:
    """Return the settings that all these hosts have. Members that leave only count if no other host has settings."""
    staying = [by_host[spec.host] for spec in specs if spec.host in by_host and not spec.is_leaving]
    settings = staying or list(by_host.values())
    return settings[0] if settings and all(_is_equivalent(own, settings[0], version) for own in settings) else None


def _speak_for_cluster(members: t.Iterable[ObservedHost], hosts: t.Collection[ObservedHost]) -> bool:
    """Return whether these members include the leader or a majority of the voters, according to all ``hosts``."""
    member_ids = {member.member_id for member in members} - {""}
    statuses = [host.local.status for host in hosts if host.local is not None and host.local.status is not None]
    voter_ids = {member.id for member in listed_members(hosts) if not member.is_learner}
    if not voter_ids:  # Only the data of stopped members is left, in which learners look like voters.
        with_data = [host for host in hosts if host.data.initialised and not host.unused]
        voter_ids = {member_id for host in with_data for member_id in (host.member_id, *host.data.peer_urls)}
    return reported_leader_id(statuses) in member_ids or len(member_ids & voter_ids) >= quorum(len(voter_ids))


def _is_equivalent(first: Compaction, second: Compaction | None, version: Version) -> bool:
    return second is not None and _describe_effect(first, version) == _describe_effect(second, version)


def _is_off(compaction: Compaction, version: Version) -> bool:
    return _read_retention(compaction, version) == _read_retention({}, version)


def _describe_effect(compaction: Compaction, version: Version) -> tuple[str, str]:
    """Return the mode and the retention in a form that is equal for equivalent spellings."""
    return _read_mode(compaction, version), _read_retention(compaction, version)


def _read_retention(compaction: Compaction, version: Version) -> str:
    return effective_value(RETENTION, compaction.get(RETENTION), version)


def _read_mode(settings: Settings, version: Version) -> str:
    return effective_value(MODE, str(settings.get(MODE) or ""), version)


def _has_other_mode(settings: Settings, compaction: Compaction, version: Version) -> bool:
    """Return whether the user's settings have a mode in which the retention would have another unit."""
    return MODE in settings and _read_mode(settings, version) != _read_mode(compaction, version)


def _merge_settings(spec: MemberSpec) -> Compaction:
    """Return the settings for compaction that a member gets, including the values in ``etcd_settings``."""
    merged = {**(spec.compaction or {}), **spec.settings}
    return {name: str(merged[name]) for name in (MODE, RETENTION) if merged.get(name) is not None}


def _with_compaction(spec: MemberSpec, compaction: Compaction | None, version: Version, origin: str = "") -> MemberSpec:
    """Return the spec with this compaction, unless ``etcd_settings`` has a retention, or a mode with another unit."""
    if RETENTION in spec.settings:
        return spec
    if _has_other_mode(spec.settings, compaction or {}, version):
        return dataclasses.replace(spec, compaction_origin=origin) if origin == FROM_REPOSITORY else spec
    return dataclasses.replace(spec, compaction=compaction, compaction_origin=origin)
