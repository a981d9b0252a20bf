# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""List the snapshots on a test host, and wait for the end of their retention."""

from __future__ import annotations

import json
import time

from ansible_collections.quorum.etcd.tests.system.harness import Host, eventually

BACKUPS = "/var/backups/etcd"
SHORTEST_RETENTION, SHORTEST_RETENTION_SECONDS = "1m", 60


def list_snapshots(host: Host, pattern: str = "*.db", directory: str = BACKUPS) -> list[str]:
    """Return the sorted paths of the files in a host's backup directory that match a pattern."""
    return sorted(host.run(f"find {directory} -maxdepth 1 -name '{pattern}' 2>/dev/null || true").split())


def wait_until_older_than_retention(host: Host, record: str) -> None:
    """Wait until the shortest retention has passed since the ``time`` in a JSON file."""
    end = json.loads(host.run(f"cat {record}"))["time"] + SHORTEST_RETENTION_SECONDS + 1
    eventually(lambda: time.time() > end, "the end of the retention", within=2 * SHORTEST_RETENTION_SECONDS)
