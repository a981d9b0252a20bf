# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Diagnose what threatens a member on its own host: unfit storage, and obstacles to the next start of its server."""

from __future__ import annotations

import typing as t

from ....module_utils._core.address import url_host
from ....module_utils._core.deleted_files import DELETED_WHILE_RUNNING, RESTORE_LATEST
from ....module_utils._core.errors import Problem
from ....module_utils._core.model import ObservedHost
from ....module_utils._core.settings.container_mappings import containing_volume
from ....module_utils._core.settings.environment import STANDS_BY
from ....module_utils._core.settings.server_settings import ServerSettings
from ....module_utils._core.settings.unit import parse_managed_unit
from ....module_utils._core.storage import Storage
from ..._planner.checks.storage_findings import diagnose_storage, locate_named_files
from ..._planner.finding_kinds import finding
from ..._planner.hosts.majority import are_needed_for_quorum
from ..._tls.source_addresses import rejected_source_addresses


def diagnose_hosts(hosts: t.Sequence[tuple[str, ObservedHost]]) -> t.Iterator[Problem]:
    """Yield the findings for the hosts of a cluster, each of which is given with the name of its member."""
    voter_bytes = max((host.db_size for _name, host in hosts if not _is_learner(host)), default=0)
    needs_restore = _has_quorum_only_with_deleted_files([host for _name, host in hosts])
    for name, host in hosts:
        for obstacle in host.obstacles:
            if needs_restore and obstacle.problem.endswith(DELETED_WHILE_RUNNING):
                yield finding("start-blocked", name, obstacle.problem, case="needs-restore", command=RESTORE_LATEST)
            else:
                yield finding("start-blocked", name, obstacle.problem, advice=obstacle.remedy)
        if host.data.initialised:
            yield from diagnose_storage(name, describe_present_storage(host, max(voter_bytes, host.db_size)))
            volume = containing_volume(host.data.path)
            if volume:
                yield finding("data-in-volume", name, f"`volume prune` deletes {volume}")
        if host.files.package:
            yield finding("package-scripts", name, f"{host.files.package} is installed")
    yield from _diagnose_source_addresses(hosts)


def _has_quorum_only_with_deleted_files(hosts: t.Sequence[ObservedHost]) -> bool:
    """Return whether the voters that are not known to have lost data files are too few for a quorum."""
    answers = [host.local for host in hosts if host.local is not None]
    members = next((local.members for local in answers if local.members), ())
    affected = [
        host for host in hosts if any(obstacle.problem.endswith(DELETED_WHILE_RUNNING) for obstacle in host.obstacles)
    ]
    # Without a WAL, only the server knows its member ID.
    member_ids = {host.local.status.member_id for host in affected if host.local and host.local.status}
    return are_needed_for_quorum(members, member_ids)


def _is_learner(host: ObservedHost) -> bool:
    """Return whether a host runs a learner, whose database is never sent to another member."""
    status = host.local.status if host.local is not None else None
    return STANDS_BY in (host.environment or {}) or (status is not None and status.is_learner)


def _diagnose_source_addresses(hosts: t.Sequence[tuple[str, ObservedHost]]) -> t.Iterator[Problem]:
    """Yield ``peer-address-missing`` for each member that connects from an address that its certificate lacks."""
    addresses = [url_host(url) for _name, host in hosts for url in ServerSettings(host.running).peer_urls]
    for name, host in hosts:
        rejected = ", ".join(rejected_source_addresses(host, addresses))
        if rejected:
            yield finding("peer-address-missing", name, f"its certificate lacks the source address {rejected}")


def describe_present_storage(host: ObservedHost, database_bytes: int) -> Storage:
    """Return the storage of a member in the directories that now hold its files."""
    data, wal = host.find_disk(host.data.path), host.find_disk(host.data.wal_path)
    wal_bytes = wal.wal_size if wal is not None else 0
    unit = parse_managed_unit(host.files.unit)
    return Storage(
        data,
        wal,
        host.environment or {},
        database_bytes,
        has_database=host.data.initialised,
        wal_bytes=wal_bytes,
        binaries=host.find_disk(host.files.release or ""),
        configuration=host.find_disk(unit.config_dir) if unit is not None else None,
        named_files=locate_named_files(host, host.environment or {}, host.files.unit or ""),
        is_service=unit is not None,
        backups=host.internal.backup_disk,
        backup_usage=host.internal.backup_usage,
    )
