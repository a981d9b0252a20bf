# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Diagnose hosts that write no backup metrics, in a cluster that collects them. This module does no I/O."""

from __future__ import annotations

import typing as t

from ....module_utils._core.errors import Problem
from ....module_utils._core.model import ObservedHost
from ..._planner.finding_kinds import finding


def diagnose_backup_metrics(hosts: t.Sequence[tuple[str, ObservedHost]]) -> t.Iterator[Problem]:
    """Yield a finding for each member whose host lacks the directory for metrics, if another host has it."""
    if not any(host.internal.has_metrics_directory for _name, host in hosts):
        return
    for name, host in hosts:
        if host.schedule is not None and host.internal.has_metrics_directory is False:
            yield finding("backup-metrics-missing", name, f"{host.schedule.metrics_dir} does not exist")
