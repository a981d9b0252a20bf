# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Remove the replaced and expired uploads of WAL archives from a restic repository.

The number of replaced uploads decides when pruning is due, and any member prunes for all members. Pruning therefore
also continues while a member is down.
"""

from __future__ import annotations

import time
import typing as t

from ..._core.backup_config import BackupConfig
from ..._core.duration import DAY_SECONDS
from ..._core.lineage import History
from ..snapshot.files import RepositoryLocked, SnapshotError
from ..snapshot.metrics import write_gauges
from ..snapshot.restic import Restic
from ..snapshot.restic_entries import Listing
from ..snapshot.stored_note import read_upkeep, update_upkeep
from .stored_logs import StoredLog, last_entries, parse_log

MAX_REPLACED_UPLOADS = 60
# The upload of a large snapshot can hold a lock for hours, and the WAL archive must still be stored in that time.
_ATTEMPTS_WHILE_LOCKED = 3
# In an append-only repository, every attempt fails, and locks the other members out until restic gives up.
_PAUSE_AFTER_FAILURE_SECONDS = DAY_SECONDS


class Uploader(t.NamedTuple):
    """The member that has just stored its WAL archive."""

    member_id: str
    cluster_id: str


def list_replaced(listing: Listing, uploader: Uploader, now: float) -> list[StoredLog]:
    """Return the uploads of the member, and of its cluster, that a later upload of the same timeline contains."""
    logs = [
        log
        for entry, log in zip(listing.logs, map(parse_log, listing.logs))
        if uploader.member_id in entry["tags"] or log.cluster_id == uploader.cluster_id
    ]
    last_ids = {log.id for log in last_entries(logs, now)}
    return [log for log in logs if log.id not in last_ids]


def list_expired(repository: Restic, listing: Listing, uploader: Uploader, expired_before: float) -> list[StoredLog]:
    """Return the cluster's uploads that end before a time, including the uploads of members that are gone."""
    expired = [
        (entry, log) for entry, log in zip(listing.logs, map(parse_log, listing.logs)) if log.until < expired_before
    ]
    if not expired:
        return []
    history = History(repository.read_traces(listing.snapshots, listing.logs), time.time())
    own_ids = history.prunable(uploader.cluster_id, time.time() - expired_before)
    return [log for entry, log in expired if log.cluster_id in own_ids or uploader.member_id in entry["tags"]]


def prune_logs(repository: Restic, listing: Listing, uploader: Uploader, expired_before: float) -> None:
    """Remove the replaced and expired uploads in a complete listing, and prune the repository if that is worthwhile.

    :raises SnapshotError: restic failed, or the repository is locked.
    """
    replaced = list_replaced(listing, uploader, time.time())
    obsolete = {log.id for log in (*replaced, *list_expired(repository, listing, uploader, expired_before))}
    if obsolete:
        repository.forget(sorted(obsolete), attempts=_ATTEMPTS_WHILE_LOCKED)
        if repository.has_too_many_index_files():
            repository.prune(attempts=_ATTEMPTS_WHILE_LOCKED)


def prune_logs_if_due(
    repository: Restic, listing: Listing, uploader: Uploader, expired_before: float, note: str, metrics: BackupConfig
) -> str:
    """Run ``prune_logs`` if it is due, record the outcome, and return a message if pruning has failed.

    :param listing: the entries from before the member's upload.
    """
    now = time.time()
    failed_at = read_upkeep(note).pruning_failed_at
    is_paused = failed_at and abs(now - failed_at) < _PAUSE_AFTER_FAILURE_SECONDS
    if listing.unread or len(list_replaced(listing, uploader, now)) < MAX_REPLACED_UPLOADS or is_paused:
        return ""
    problem = ""
    try:
        prune_logs(repository, listing, uploader, expired_before)
    except RepositoryLocked as error:
        return f"Pruning is postponed: {error}"
    except SnapshotError as error:
        problem = f"Replaced WAL archives stay in the repository: {error}"
        update_upkeep(note, pruning_failed_at=now)
    write_gauges(metrics, "repository_pruning", {"failed": bool(problem)}, uploader.cluster_id)
    return problem
