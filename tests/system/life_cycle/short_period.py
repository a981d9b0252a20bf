# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Makes test hosts archive and upload their WAL more often than ``etcd_backup_log_every`` allows.

The shortest valid period is a minute, and a life cycle waits for two uploads after each step. A systemd drop-in
therefore shows the archiver a copy of its configuration with a shorter period. Playbooks still see the original file.
"""

from __future__ import annotations

from pathlib import Path

# The mount also applies to ExecStartPre if the copy exists, so the copy is in a directory that each stop removes.
_DROP_IN = """\
[Service]
RuntimeDirectory=period
ExecStartPre=+/bin/sh -c "sed -E 's/(.log_every.: )[0-9]+/\\\\1{seconds}/' /etc/etcd/backup.json >/run/period/copy"
BindReadOnlyPaths=-/run/period/copy:/etc/etcd/backup.json
"""


def short_period_volume(directory: Path, period_seconds: int) -> str:
    """Write the drop-in to ``directory``, and return the volume that installs it on a test host."""
    path = directory / "short-period.conf"
    path.write_text(_DROP_IN.format(seconds=period_seconds))
    return f"{path}:/usr/lib/systemd/system/etcd-backup-log.service.d/{path.name}:ro"
