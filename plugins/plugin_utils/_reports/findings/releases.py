# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Diagnose the etcd releases that the members of a cluster run. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.errors import Problem
from ....module_utils._core.model import ObservedHost
from ..._desired.releases.etcd_releases import describe_serious_bugs
from ..._planner.finding_kinds import finding


def diagnose_releases(cluster: str, hosts: t.Iterable[ObservedHost]) -> t.Iterator[Problem]:
    """Yield a finding for each release with a known serious bug that a member runs, or would start."""
    for version in sorted({host.version for host in hosts if host.version is not None}):
        description = describe_serious_bugs(version)
        if description:
            yield dataclasses.replace(finding("release-has-bugs", cluster, ""), reason=description)
