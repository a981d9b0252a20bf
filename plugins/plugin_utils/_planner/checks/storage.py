# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Warn about files that will be in temporary storage or on a disk with too little free space after a run."""

from __future__ import annotations

import dataclasses
import posixpath
import typing as t

from ....module_utils._core.errors import Problem
from ....module_utils._core.model import Desired, ObservedDisk, ObservedHost
from ....module_utils._core.storage import Storage
from ..._desired.finding_note import FindingNote
from ..plan import CONVERGE, RESTORE, Step
from ..view import ClusterView
from .storage_findings import diagnose_storage, locate_named_files


def note_unfit_storage(view: ClusterView, steps: t.Sequence[Step]) -> t.Iterator[FindingNote]:
    """Yield the findings for the desired directories as notes. Hosts with the same finding share a note."""
    if view.options.operation not in (CONVERGE, RESTORE) or view.options.keys:
        return
    replaced = {step.host for step in steps if step.decommission}
    voters = [desired.host for desired in view.desired if desired.host not in replaced and not desired.stands_by]
    voter_bytes = max([view.options.source.size, *(view.observed[host].db_size for host in voters)])
    hosts: dict[Problem, list[str]] = {}
    for desired in view.desired:
        observed = view.observed[desired.host]
        keeps_data = observed.data.initialised and desired.host not in replaced
        database_bytes = max(voter_bytes, observed.db_size if keeps_data else 0)
        for found in diagnose_storage("", _forecast_storage(desired, observed, database_bytes, keeps_data=keeps_data)):
            hosts.setdefault(found, []).append(desired.host)
    for found, names in hosts.items():
        findings = tuple(dataclasses.replace(found, subject=name) for name in names)
        yield FindingNote(found.code, f"{', '.join(names)}: {found.reason}. {found.remedy}", findings)


def _forecast_storage(desired: Desired, observed: ObservedHost, database_bytes: int, *, keeps_data: bool) -> Storage:
    """Return a member's storage in its desired directories.

    :param keeps_data: whether the member continues with its data. Data that is moved aside still takes its space.
    """
    data, wal = map(observed.find_disk, desired.places)
    present_data, present_wal = map(observed.find_disk, observed.data.places)
    has_wal = keeps_data and _needs_no_copy(present_wal, wal)
    return Storage(
        data,
        wal,
        desired.environment,
        database_bytes,
        has_database=keeps_data and _needs_no_copy(present_data, data),
        wal_bytes=present_wal.wal_size if has_wal and present_wal is not None else 0,
        # If the plan has chosen the version, only the directory of all releases was observed.
        binaries=observed.find_disk(desired.release) or observed.find_disk(posixpath.dirname(desired.release)),
        configuration=observed.find_disk(desired.config_dir),
        named_files=locate_named_files(observed, desired.environment, desired.unit),
        is_service=desired.deployment != "procfile",
        backups=observed.internal.backup_disk,
        backup_usage=observed.internal.backup_usage,
    )


def _needs_no_copy(present: ObservedDisk | None, desired: ObservedDisk | None) -> bool:
    """Return whether files stay below their mount point, within which a move links them instead of copying them."""
    return present is not None and desired is not None and present.mount_point == desired.mount_point
