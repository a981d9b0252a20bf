# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Name the sections of the manual that the tests execute."""

from __future__ import annotations

from ...tools.etcd_versions import ETCD_3_6
from .page import GUIDES, README
from .tasks import Edit, Task

PREVIEW = Task(GUIDES / "concepts.md", "Preview a run")
CREATE = Task(README, "Create a cluster")
CREATE_WITH_DISCOVERY = Task(GUIDES / "discovery.md", "Create a cluster")
CREATE_WITH_DNS = Task(GUIDES / "dns.md", "Create a cluster")
ADOPT = Task(GUIDES / "takeover.md", "Adopt a cluster")
RUN_ETCDCTL = Task(GUIDES / "operations.md", "Run etcdctl on a member")
CHANGE_SETTINGS = Task(GUIDES / "operations.md", "Change settings with a rolling restart")
ADD_MEMBER = Task(GUIDES / "membership.md", "Add a member (scale up)")
REMOVE_MEMBER = Task(GUIDES / "membership.md", "Remove a member (scale down)")
REPLACE_MACHINE = Task(GUIDES / "membership.md", "Replace a dead machine")
UPGRADE = Task(GUIDES / "upgrades.md", "Upgrade")
DOWNGRADE = Task(GUIDES / "upgrades.md", "Downgrade")
REBOOT = Task(GUIDES / "reboots.md", "Reboot the machines of a cluster")
BACK_UP = Task(GUIDES / "backup.md", "Take a backup now")
SCHEDULE_BACKUPS = Task(GUIDES / "backup.md", "Take backups regularly")
RESTORE = Task(GUIDES / "restore.md", "Restore a cluster from a backup")
RESTORE_FROM_SURVIVOR = Task(GUIDES / "disaster.md", "The quorum is lost permanently")
ABANDON_RESTORE = Task(GUIDES / "disaster.md", "Abandon a failed restore")
RECOVER_FROM_TOTAL_LOSS = Task(GUIDES / "disaster.md", "Everything except the project and the bucket is lost")
REJOIN = Task(GUIDES / "disaster.md", "If a machine comes back")
FAIL_OVER = Task(GUIDES / "datacenters.md", "Failover after the primary data center is lost")
DEFRAGMENT = Task(GUIDES / "schedule.md", "Defragment on a schedule")
ROTATE_CA = Task(GUIDES / "tls.md", "Rotate the CA")
RESET_ROOT_PASSWORD = Task(GUIDES / "authentication.md", "Reset a lost root password")

# The README's inventory names no release. The guides show a cluster with this release, which can still be upgraded.
_LAST_LINE = "    ansible_python_interpreter: /usr/bin/python3\n"
PIN_VERSION = Edit(_LAST_LINE, f"{_LAST_LINE}    etcd_version: {ETCD_3_6}\n")
