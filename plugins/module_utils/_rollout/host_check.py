# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test a host's connections and disk before its member starts. The modules ``peer_ports`` and ``release`` do this."""

from __future__ import annotations

import os
import typing as t

from .._core.errors import Problem
from .._core.finding import MAX_WAL_WRITE_SECONDS, cpu_wait_share, slow_writes_text, write_latency_limit
from .._core.model import RunCommand, dataclass_from_mapping
from .._core.text import escape_unprintable
from .._machine.disk_latency import time_writes
from .._machine.progress import cpu_times
from .port_check import PortCheck, verify_ports


def report_slow_disk(host: str, evidence: str) -> Problem:
    """Build the finding ``disk-slow``. Its texts are repeated here, because hosts do not have ``findings.yml``."""
    return Problem("disk-slow", host, f"the disk is slow: {evidence}", "Give etcd a faster disk, or a dedicated disk.")


def check_host(options: t.Mapping[str, t.Any], run: RunCommand) -> dict[str, t.Any]:
    """Check the peer ports, measure the disk latency if ``log_dir`` is set, and return the result of ``peer_ports``.

    A slow disk only causes a warning, whose threshold allows for the time that this process has waited for a CPU.

    :param options: the options of the module ``peer_ports``.
    :raises Refused: a name has no address, or a port is blocked.
    """
    verify_ports(dataclass_from_mapping(PortCheck, options), run)
    if not options["log_dir"]:
        return {}
    before = cpu_times(os.getpid())
    times = time_writes(options["log_dir"])
    waits = cpu_wait_share(*cpu_times(os.getpid()).since(before))
    warnings = []
    if times is not None and times.percentile >= write_latency_limit(MAX_WAL_WRITE_SECONDS, waits):
        evidence = slow_writes_text(
            times.writes, f"writes in {times.directory}", times.percentile, MAX_WAL_WRITE_SECONDS
        )
        warnings.append(escape_unprintable(str(report_slow_disk(options["host"], evidence))))
    return {"disk": None if times is None else times._asdict(), "warnings": warnings}
