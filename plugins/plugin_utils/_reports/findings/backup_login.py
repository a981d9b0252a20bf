# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Diagnose scheduled backups whose login the cluster rejects. This module does no I/O."""

from __future__ import annotations

import typing as t

from ....module_utils._core.backup_schedule import LOGIN_USER
from ....module_utils._core.errors import Problem
from ....module_utils._core.model import ObservedHost
from ..._planner.finding_kinds import finding
from ..._planner.plan import classify_host


def diagnose_backup_logins(hosts: t.Iterable[tuple[str, ObservedHost]]) -> t.Iterator[Problem]:
    """Yield a finding for each member whose next scheduled snapshot would fail because of its login."""
    for name, host in hosts:
        rejection = host.internal.backup_login_rejection
        if not rejection or host.schedule is None:
            continue
        user = host.schedule.variables.get(LOGIN_USER)
        problem = f"etcd rejects their user {user}" if user else "authentication is on, and they have no password"
        case = "unmanaged" if classify_host(host) == "unmanaged" else ""
        yield finding("backup-login-rejected", name, f"{problem} ({rejection})", case=case)
