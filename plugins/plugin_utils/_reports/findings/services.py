# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Diagnose the services of members that keep crashing, or that a reboot would leave down. This module does no I/O."""

from __future__ import annotations

import typing as t

from ....module_utils._core.model import REPEATED_CRASHES, ObservedHost
from ....module_utils._core.settings.unit import parse_managed_unit
from ..._planner.finding_kinds import finding
from .diagnosis import NotChecked, Results


def diagnose_services(members: t.Iterable[tuple[str, ObservedHost]]) -> Results:
    """Yield the findings for the hosts of a cluster's members, each of which is given with the name of its member."""
    for name, host in members:
        service, crashes = host.service, host.internal.recent_crashes
        if crashes is None:
            reason = f"the journal does not show its {service.restarts} restarts"
            yield NotChecked(f"the crashes of {name}", reason, members=(name,))
        elif crashes >= REPEATED_CRASHES:
            evidence = f"it has exited at least {crashes} times in the last 24 hours"
            yield finding("member-crashing", name, evidence, service=service.name)
        if _is_disabled(host):
            yield finding("unit-disabled", name, f"{service.name}.service is not enabled")


def _is_disabled(host: ObservedHost) -> bool:
    """Return whether the collection's unit is not enabled. Other tools may start their servers in other ways."""
    is_managed = parse_managed_unit(host.files.unit) is not None and host.service.keeper is None
    return is_managed and host.system.service_manager == "systemd" and not host.service.enabled
