# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Judge whether the file systems of a member can hold and keep its files. This module does no I/O."""

from __future__ import annotations

import typing as t

from ....module_utils._core.errors import Problem
from ....module_utils._core.model import ObservedDisk, ObservedHost, format_size
from ....module_utils._core.settings.named_files import list_needed_directories
from ....module_utils._core.storage import Storage, count_needed_bytes, group_demands_by_device
from ..finding_kinds import finding

_CLEARED_AT_BOOT = "/tmp/"  # noqa: S108 - only compared


def locate_named_files(
    host: ObservedHost, environment: t.Mapping[str, str], unit: str
) -> dict[ObservedDisk, list[str]]:
    """Return ``Storage.named_files`` for a server with these settings and this unit."""
    directories = list_needed_directories(environment, unit)
    located = ((host.find_disk(directory), settings) for directory, settings in directories.items())
    return {disk: settings for disk, settings in located if disk is not None}


def diagnose_storage(subject: str, storage: Storage) -> t.Iterator[Problem]:
    """Yield a finding for each of the member's file systems that a reboot erases, or that has too little free space."""
    for demands in group_demands_by_device(storage):
        disk = demands[0].disk
        needed_bytes = count_needed_bytes(storage, disk.device)
        contents = " and ".join(demand.content for demand in demands)
        erased = [demand for demand in demands if _is_erased(demand.disk, storage)]
        if erased:
            yield _report_erased(subject, erased[0].disk, " and ".join(demand.content for demand in erased))
        if disk.free is not None and disk.free < needed_bytes:
            supply = f"the file system of {disk.path} has {format_size(disk.free)} free"
            evidence = f"{supply}, and needs {format_size(needed_bytes)} for {contents}"
            yield _report_low_space(subject, evidence, disk, storage, needed_bytes - disk.free)
    if storage.is_service:
        yield from _diagnose_installation(subject, storage)


def _report_low_space(subject: str, evidence: str, disk: ObservedDisk, storage: Storage, missing_bytes: int) -> Problem:
    """Return the finding for a disk that lacks space, with the space that backups take on that disk."""
    backups, usage = storage.backups, storage.backup_usage
    if backups is None or backups.device != disk.device or not usage.total_bytes:
        return finding("disk-space-low", subject, evidence)
    evidence += f"; the backups in {backups.path} hold {format_size(usage.total_bytes)} of it"
    deletion = usage.advise_deletion(backups.path, missing_bytes)
    return finding("disk-space-low", subject, evidence, case="backups", deletion=deletion)


def _diagnose_installation(subject: str, storage: Storage) -> t.Iterator[Problem]:
    """Yield a finding for each directory besides the data that a restart needs, and that a reboot erases."""
    if storage.binaries is not None and _is_erased(storage.binaries, storage):
        yield _report_erased(subject, storage.binaries, "etcd's binaries", case="binaries")
    if storage.configuration is not None and _is_erased(storage.configuration, storage):
        yield _report_erased(subject, storage.configuration, "the configuration", case="configuration")
    erased = [disk for disk in (storage.data, storage.configuration) if disk is not None and _is_erased(disk, storage)]
    reported_paths = tuple(f"{disk.path}/" for disk in erased)
    for disk, settings in storage.named_files.items():
        if _is_erased(disk, storage) and not f"{disk.path}/".startswith(reported_paths):
            yield _report_erased(subject, disk, f"the files for {', '.join(settings)}", case="named-files")


def _is_erased(disk: ObservedDisk, storage: Storage) -> bool:
    """Return whether a reboot usually erases a directory. The cleanup of ``/tmp`` skips the mounts below it."""
    is_cleared = f"{disk.path}/".startswith(_CLEARED_AT_BOOT) and not disk.mount_point.startswith(_CLEARED_AT_BOOT)
    return disk.in_memory or (is_cleared and storage.is_service)


def _report_erased(subject: str, disk: ObservedDisk, contents: str, *, case: str = "") -> Problem:
    """Return the finding for a directory that a reboot erases."""
    if disk.in_memory:
        place = f"{disk.path} is on a file system in memory ({disk.file_system} at {disk.mount_point})"
        return finding("data-in-memory", subject, f"{place}, so a reboot erases {contents}", case=case)
    return finding(
        "data-in-memory", subject, f"{disk.path} is in /tmp, so a reboot usually erases {contents}", case=case
    )
