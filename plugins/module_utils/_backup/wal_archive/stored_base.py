# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep a base snapshot for a member's WAL archive in the restic repository, and prove what the repository holds.

A WAL archive alone cannot be restored. The repository can lack a snapshot although the hosts have snapshots: the
repository is new, an upload has failed, or someone has removed entries.
"""

from __future__ import annotations

import time
import typing as t

from ..._core.backup_schedule import RepositoryProof
from ..._core.branches import Position
from ..._core.lineage import is_in_future
from ..snapshot.files import RESTORED_FROM, Snapshot, is_intact
from ..snapshot.order import read_position
from ..snapshot.restic import Restic
from ..snapshot.restic_entries import Entry, Listing, snapshot_time, stored_numbers, tagged_cluster_ids
from ..snapshot.stored_note import write_proof
from .pieces import Chain, is_base, pieces_to_replay


class StoredSnapshot(t.NamedTuple):
    """A snapshot in the repository: when it was taken, and its last raft index, which is 0 if unknown."""

    time: float = 0.0
    raft_index: int = 0

    def is_base_of(self, chain: Chain) -> bool:
        """Return whether the chain reaches back far enough to be replayed on this snapshot."""
        return bool(self.raft_index and pieces_to_replay(chain.pieces, self.raft_index))


def find_latest_snapshot(entries: t.Iterable[Entry], cluster_id: str, now: float) -> StoredSnapshot:
    """Return the cluster's latest snapshot that is not dated in the future, or an empty value if there is none."""
    own = [entry for entry in entries if tagged_cluster_ids(entry)[:1] == (cluster_id,)]
    latest = max((entry for entry in own if not is_in_future(snapshot_time(entry), now)), key=snapshot_time, default={})
    if not latest:
        return StoredSnapshot()
    return StoredSnapshot(snapshot_time(latest), Position(cluster_id, *stored_numbers(latest)[:3]).index)


def ensure_stored_base(
    repository: Restic,
    note: str,
    listing: Listing,
    chain: Chain,
    list_local: t.Callable[[], t.Iterable[Snapshot]],
    take_snapshot: t.Callable[[], Snapshot],
) -> StoredSnapshot:
    """Upload a snapshot unless the listing has a base for the chain, and return the latest stored snapshot.

    A snapshot that the host already has is preferred. Otherwise, a repository that rejects uploads would make the
    host take a snapshot in every period.

    :param listing: a complete listing of the repository.
    :param list_local: returns the host's snapshots, the latest first.
    :raises SnapshotError: the snapshot could not be taken or stored.
    """
    stored = find_latest_snapshot(listing.snapshots, chain.cluster_id, time.time())
    if stored.is_base_of(chain):
        return stored
    record_proof(repository, note, stored, chain)  # the upload may take long, or fail
    bases = (each for each in list_local() if each.problem != RESTORED_FROM and is_base(each, chain))
    snapshot = next((each for each in bases if is_intact(each.path)), None) or take_snapshot()
    if any(snapshot.path in entry["paths"] and stored_numbers(entry) for entry in listing.snapshots):
        return stored
    repository.store(snapshot, keep=0)
    return max(stored, StoredSnapshot(snapshot.time, read_position(snapshot).index))


def record_proof(repository: Restic, note: str, stored: StoredSnapshot, chain: Chain) -> None:
    """Record what can be restored from a stored snapshot and, if the snapshot is its base, from the stored chain."""
    end = chain.pieces[-1]
    is_replayed = stored.is_base_of(chain) and end.last >= stored.raft_index
    until = max(stored.time, end.until) if is_replayed else stored.time
    write_proof(
        note, RepositoryProof(repository.configured_location, chain.cluster_id, time.time(), stored.time, until)
    )
