# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define which etcd version may follow which, and what a server needs before an upgrade or a downgrade.

``docs/guides/upgrades.md`` explains etcd's own rules.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.model import Desired, ObservedData, ObservedHost
from ....module_utils._core.version import Version
from ..._desired.member import MIN_DOWNGRADE_TARGET
from ..._desired.releases.etcd_releases import AVOIDED_BUGS, MINOR_VERSIONS

# The oldest release that may be upgraded to each minor version.
VERSION_FLOORS = {line: minor.upgrade_floor for line, minor in MINOR_VERSIONS.items() if minor.upgrade_floor}

_REMOVAL_BUG = AVOIDED_BUGS["no-start-after-removal"]
MIN_VERSION_FOR_REMOVAL = max(_REMOVAL_BUG.fixed_in)

# The first minor version whose downgrade is enabled by a request.
MIN_MINOR_FOR_DOWNGRADE_API = (3, 6)
# The first minor versions that cannot read v2 keys, and v2 requests in the WAL.
MINOR_WITHOUT_V2_KEYS, MINOR_WITHOUT_V2_REQUESTS = (3, 6), (3, 7)

# The cluster version that etcd reports until its members have agreed on a version.
UNDECIDED_CLUSTER_VERSION = (3, 0)


@dataclasses.dataclass(frozen=True)
class AgreedVersions:
    """The cluster's version, and the target of a downgrade that has begun."""

    cluster: Version | None = None
    target: Version | None = None


@dataclasses.dataclass(frozen=True)
class VersionPath:
    """What a version change requires, or why the change is refused.

    :ivar code: the code of the refusal; empty if the change is allowed.
    :ivar values: the values for the refusal's placeholders.
    :ivar downgrade: the minor version for which the cluster's downgrade must be enabled.
    :ivar snapshot: the raft index that a snapshot of the previous release must cover; 0 if no snapshot is needed.
    """

    code: str = ""
    values: t.Mapping[str, t.Any] = dataclasses.field(default_factory=dict)
    downgrade: str = ""
    snapshot: int = 0


def restart_reason(desired: Desired, observed: ObservedHost) -> str:
    """Return why a member restarts: for another version, or else for other settings."""
    before, after = observed.version, Version.parse(desired.version)
    if before is None or before == after:
        return "to apply changed settings"
    return f"to {'upgrade' if before < after else 'downgrade'} from {before} to {after}"


def version_path(
    before: Version, after: Version, agreed: AgreedVersions, data: ObservedData, *, allow_downgrade: bool = False
) -> VersionPath:
    """Return what a server with this data needs to go directly from ``before`` to ``after``, or a refusal code."""
    if before[:2] == after[:2]:
        return VersionPath()
    if after[0] != before[0] or after[1] > before[1] + 1:
        return VersionPath("minor-version-skipped/up", {"next": f"{before.major}.{before.minor + 1}"})
    if after < before:
        return _find_downgrade_path(before, after, agreed, allow_downgrade=allow_downgrade)
    floor = VERSION_FLOORS.get(after.line)
    if floor is not None and before < floor:
        return VersionPath("release-too-old", {"floor": floor})
    return _find_upgrade_path(after, data)


def _find_downgrade_path(
    before: Version, after: Version, agreed: AgreedVersions, *, allow_downgrade: bool
) -> VersionPath:
    """Return what a downgrade to an older minor version requires, or the code of its refusal."""
    begun = agreed.target is not None and agreed.target[:2] == after[:2]
    if not begun and agreed.cluster is not None and agreed.cluster[:2] <= after[:2]:
        return VersionPath()  # an unfinished upgrade may be reverted
    if after[1] < before[1] - 1:
        return VersionPath("minor-version-skipped/down", {"next": f"{before.major}.{before.minor - 1}"})
    if after < MIN_DOWNGRADE_TARGET:
        return VersionPath("downgrade-not-supported", {"oldest": MIN_DOWNGRADE_TARGET})
    if agreed.cluster is None:
        return VersionPath("downgrade-needs-quorum")
    if not (begun or allow_downgrade):
        return VersionPath("downgrade-not-allowed")
    return VersionPath(downgrade=after.line if before[:2] >= MIN_MINOR_FOR_DOWNGRADE_API else "")


def _find_upgrade_path(after: Version, data: ObservedData) -> VersionPath:
    """Return a path with the raft index that a snapshot must cover before an upgrade, or with a refusal code."""
    if after[:2] < MINOR_WITHOUT_V2_KEYS:
        return VersionPath()
    if data.v2_index is None:
        return VersionPath("log-not-checked", {"path": data.path})
    if after[:2] == MINOR_WITHOUT_V2_KEYS and (data.v2_keys or data.v2_writes):
        return VersionPath("v2-data-left/keys" if data.v2_keys else "v2-data-left/writes", {"path": data.path})
    needs = after[:2] >= MINOR_WITHOUT_V2_REQUESTS or (after[:2] == MINOR_WITHOUT_V2_KEYS and data.v2_reads)
    return VersionPath(snapshot=max(data.v2_index if needs else 0, data.promotion_index))


def hosts_that_fail_after_removal(observed: t.Mapping[str, ObservedHost]) -> list[str]:
    """Return the hosts whose etcd release may not start again after the removal of a promoted member."""
    versions = {host: observation.version for host, observation in observed.items()}
    return [host for host, version in versions.items() if version and _REMOVAL_BUG.affects(version)]
