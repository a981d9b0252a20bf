# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the restic repository of a backup schedule before the schedule is written.

This is separate from ``schedule``, so that the modules of every run do not have to carry the code for restic.
"""

from __future__ import annotations

import contextlib
import typing as t

from .._core.backup_config import BackupConfig
from .._core.settings.envfile import parse
from .schedule import Schedule
from .snapshot.files import SnapshotError


def find_repository_problem(schedule: Schedule, files: t.Mapping[str, str], *, check_mode: bool) -> str:
    """Return why backups cannot be stored in the repository that the desired ``files`` name, or an empty string.

    Outside check mode, the test writes to the repository and records its outcome on the host.

    :param files: the content of the schedule's files by kind, such as ``config`` and ``environment``.
    :raises Unresponsive: the file system of the backup directory does not answer.
    """
    if not schedule.needs_repository_test(files, check_mode=check_mode):
        return ""
    config, secrets = BackupConfig.parse(files["config"], schedule.config_dir), parse(files["environment"])
    return _test_variables(config, secrets, check_mode=check_mode)


def _test_variables(config: BackupConfig, secrets: t.Mapping[str, str], *, check_mode: bool) -> str:
    """Test the variables of restic with the instance's binaries, and replace the outcome of an earlier test."""
    # Imported late: the default schedule of a new member needs no code for restic or snapshots.
    from .snapshot.binaries import Binaries
    from .snapshot.repository import check_new_variables
    from .snapshot.scheduled import scheduled_binaries

    programs = Binaries("/nowhere")
    with contextlib.suppress(SnapshotError):  # check mode has installed no binaries
        present = scheduled_binaries(config)
        login = {name: value for name, value in secrets.items() if name.startswith("ETCDCTL_")}
        programs = Binaries(present.directory, {**present.connection, **login})
    return check_new_variables(config, secrets, programs, check_mode=check_mode)
