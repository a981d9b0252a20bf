# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Scale the time limits of tests with the load of the machine."""

from __future__ import annotations

import os


def measure_slowdown() -> float:
    """Return how many times longer a process takes than on an idle machine, judging by the last five minutes."""
    last_minute, last_five_minutes, _last_fifteen_minutes = os.getloadavg()
    return max(1.0, max(last_minute, last_five_minutes) / (os.cpu_count() or 1))
