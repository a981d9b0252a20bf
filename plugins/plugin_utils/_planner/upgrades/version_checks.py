# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Apply the rules of ``versions.py`` to the members of a cluster."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.errors import Problem
from ....module_utils._core.model import Desired, ObservedData, ObservedHost
from ....module_utils._core.settings.listen_addresses import listen_addresses, unassigned_addresses
from ....module_utils._core.settings.server_settings import ServerSettings
from ....module_utils._core.version import Version, keeps_promotions
from ..messages import Message, PlanNote, PlanWarning
from ..plan import classify_host
from ..refusals import make_refusal
from ..view import ClusterView
from .versions import (
    MIN_VERSION_FOR_REMOVAL,
    MINOR_WITHOUT_V2_KEYS,
    MINOR_WITHOUT_V2_REQUESTS,
    UNDECIDED_CLUSTER_VERSION,
    AgreedVersions,
    VersionPath,
    hosts_that_fail_after_removal,
    version_path,
)


def find_agreed_versions(view: ClusterView) -> AgreedVersions:
    """Return the highest cluster version, and the target of a downgrade, that healthy members report.

    A member that lags reports an older cluster version. Each value is ``None`` if no member reports it.
    """
    clusters, targets = [], []
    for observed in view.observed.values():
        local = observed.local
        if local is not None and local.healthy and local.versions is not None:
            clusters.append(Version.parse_or_none(local.versions.cluster))
            targets.append(Version.parse_or_none(local.status.downgrade if local.status is not None else ""))
    return AgreedVersions(max(filter(None, clusters), default=None), next(filter(None, targets), None))


def find_cluster_version(view: ClusterView) -> Version | None:
    """Return the highest cluster version that healthy members report, or ``None`` if no member reports a version.

    etcd reports 3.0 until all members have started. In that case, return the oldest version that a healthy server runs.
    """
    cluster = find_agreed_versions(view).cluster
    if cluster is None or cluster[:2] > UNDECIDED_CLUSTER_VERSION:
        return cluster
    return min(_list_healthy_versions(view), default=None)


def forgets_promotions(view: ClusterView) -> bool:
    """Return whether a healthy member runs a version that forgets the promotion of a learner."""
    return not all(map(keeps_promotions, _list_healthy_versions(view)))


def needs_all_voters_for_join(view: ClusterView) -> bool:
    """Return whether all healthy members run versions that add no member while any voter is down."""
    versions = _list_healthy_versions(view)
    return bool(versions) and all(
        version < Version(3, 5, 30) or Version(3, 6, 0) <= version < Version(3, 6, 11) for version in versions
    )


def check_version_changes(
    view: ClusterView, hosts: t.Sequence[Desired], *, has_quorum: bool
) -> tuple[dict[str, VersionPath], list[Message]]:
    """Return what each allowed version change requires, by host, and the notes and refusals for these hosts.

    :param has_quorum: whether the cluster has a quorum. Without a quorum, a change that needs a raft snapshot is
        refused.
    """
    agreed = find_agreed_versions(view)
    paths: dict[str, VersionPath] = {}
    messages: list[Message] = []
    for desired in hosts:
        observed = view.observed[desired.host]
        before, after = observed.version, Version.parse(desired.version)
        if before is None or before == after or not observed.data.initialised:
            continue
        data = _drop_ignored_v2_keys(desired, observed.data)
        path = version_path(before, after, agreed, data, allow_downgrade=view.options.allow_downgrade)
        if not path.code:
            path = _find_obstacle(view, desired, before, path, has_quorum=has_quorum) or path
        if path.code:
            values = {"before": before, "after": after, "old": before.line, "new": after.line, **path.values}
            messages.append(make_refusal(path.code, desired.host, **values))
            continue
        paths[desired.host] = path
        messages += [note for note in _note_cluster_version(before, after, path) if note not in messages]
    return paths, messages


def begins_minor_change(view: ClusterView, started_hosts: t.Container[str]) -> bool:
    """Return whether starting these hosts changes the minor version, and neither resumes nor reverts such a change."""
    minors = {
        desired.host: (before[:2], Version.parse(desired.version)[:2])
        for desired in view.desired
        if view.observed[desired.host].data.initialised and (before := view.observed[desired.host].version)
    }
    changes = {(before, after) for host, (before, after) in minors.items() if host in started_hosts and before != after}
    present = {before for before, _after in minors.values()}
    agreed = find_agreed_versions(view)
    if agreed.cluster is not None:  # all members of an unfinished upgrade may already run the new version
        present.add(agreed.cluster[:2])
    return agreed.target is None and any(after not in present for _before, after in changes)


def _note_cluster_version(before: Version, after: Version, path: VersionPath) -> t.Iterator[PlanNote]:
    """Yield what a member's change of its minor version means for the whole cluster."""
    if path.downgrade:
        yield PlanNote(f"with a downgrade of the cluster to {path.downgrade}")
    elif before[:2] < after[:2]:
        yield PlanNote(f"members can be reverted to {before.line} until the last one runs {after.line}")


def check_join_versions(view: ClusterView, joining: t.AbstractSet[str]) -> t.Iterator[Problem]:
    """Refuse new members whose version the cluster does not accept, or which cannot read the cluster's log."""
    cluster = find_cluster_version(view)
    if cluster is None:
        return
    versions = {host: observed.version for host, observed in view.observed.items() if host not in joining}
    older = [host for host, version in versions.items() if version and version[:2] < MINOR_WITHOUT_V2_REQUESTS]
    for desired in view.desired:
        if desired.host not in joining:
            continue
        after = Version.parse(desired.version)
        if not (cluster.major, cluster.minor) <= (after.major, after.minor) <= (cluster.major, cluster.minor + 1):
            yield make_refusal("join-version-differs/cluster", desired.host, after=after, line=cluster.line)
        elif after[:2] >= MINOR_WITHOUT_V2_REQUESTS and older:
            yield make_refusal(
                "join-version-differs/log", desired.host, after=after, line=cluster.line, older=", ".join(older)
            )


def warn_of_removal_bug(view: ClusterView) -> t.Iterator[Message]:
    """Warn if a member runs a release that may fail to restart after a member removal, and a removal is expected.

    With a lasting consent to removals, the warning appears before any member is lost, so that there is time to upgrade.
    """
    hosts = hosts_that_fail_after_removal(view.observed)
    options = view.options
    has_lasting_consent = options.replace_lost or options.remove_missing_members
    if hosts and (options.datacenter or options.remove or options.replace or has_lasting_consent):
        yield PlanWarning(
            f"{', '.join(hosts)}: etcd before {MIN_VERSION_FOR_REMOVAL} may not start again after a member was "
            f"removed, which a switchover does, too. Upgrade to {MIN_VERSION_FOR_REMOVAL} or newer first"
        )


def _find_obstacle(
    view: ClusterView, desired: Desired, before: Version, path: VersionPath, *, has_quorum: bool
) -> VersionPath | None:
    """Return a refused path for the first obstacle to a version change that etcd itself allows, or ``None``.

    :param before: the server's current version.
    :param path: what the change requires according to ``version_path``.
    """
    observed, after = view.observed[desired.host], Version.parse(desired.version)
    if view.options.users and (before[:2] <= (3, 4)) != (after[:2] <= (3, 4)):
        return VersionPath("upgrade-with-authentication")
    if ServerSettings(observed.running).is_enabled("enable-v2") and before[:2] < MINOR_WITHOUT_V2_KEYS <= after[:2]:
        return VersionPath("v2-api-enabled")
    if path.snapshot and classify_host(observed) == "unmanaged":
        return VersionPath("adoption-before-upgrade")
    if path.snapshot and not has_quorum:
        return VersionPath("snapshot-needs-quorum", {"path": observed.data.path, "index": path.snapshot})
    if path.snapshot and (addresses := _find_lost_addresses(desired, observed)):
        return VersionPath("address-before-upgrade", {"addresses": ", ".join(addresses)})
    if path.downgrade and observed.process is None:
        return VersionPath("downgrade-needs-member", {"service": desired.service})
    return None


def _find_lost_addresses(desired: Desired, observed: ObservedHost) -> tuple[str, ...]:
    """Return the addresses that the host no longer has, and that only the previous configuration listens on."""
    before = listen_addresses(observed.files.unit or "", observed.files.environment or {})
    after = listen_addresses(desired.unit, desired.environment)
    return unassigned_addresses([address for address in before if address not in after], observed.system.addresses)


def _drop_ignored_v2_keys(desired: Desired, data: ObservedData) -> ObservedData:
    """Return the data with ``v2_keys`` cleared if the desired ``v2-deprecation`` is ``write-only-skip-check``."""
    skips_check = desired.environment.get("ETCD_V2_DEPRECATION") == "write-only-skip-check"
    return dataclasses.replace(data, v2_keys=False) if skips_check else data


def _list_healthy_versions(view: ClusterView) -> list[Version]:
    """Return the versions that the healthy servers run."""
    versions = [observed.version for host, observed in view.observed.items() if view.is_healthy(host)]
    return [version for version in versions if version is not None]
