# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Carry out the decisions of ``retention.decide``: delete, upload, measure, and ask again."""

from __future__ import annotations

import dataclasses
import typing as t

from ..retention import Action, Decision, Repository, Situation, decide
from ..wal_archive.pieces import Piece
from .files import Snapshot


class Host(t.Protocol):
    """The backup directory and the repository of a schedule."""

    def lock(self) -> t.ContextManager[None]:
        """Keep other backups and restores out of the directory."""

    def measure_free_bytes(self) -> int:
        """Return the free space of the directory's file system."""

    def measure_files(self, paths: t.Iterable[str]) -> t.Mapping[str, int]:
        """Return by path how many bytes the deletion of each file is expected to free."""

    def delete(self, decision: Decision) -> bool:
        """Delete the files of a decision. Return false if room is short, and the deletion has freed nothing."""

    def list_stored(self, snapshots: t.Sequence[Snapshot]) -> frozenset[str] | None:
        """Return the paths of the snapshots that have an entry in the repository, or ``None`` if that is unknown."""

    def is_held(self, snapshot: Snapshot) -> bool:
        """Return whether the repository has the snapshot's file with its size."""

    def upload(self, snapshot: Snapshot) -> bool:
        """Store a snapshot in the repository, and return whether that has succeeded."""

    def prune_repository(self, situation: Situation) -> None:
        """Remove the cluster's expired snapshots from the repository."""


def apply_rules(situation: Situation, host: Host) -> None:
    """Delete the backups that have expired, and make room if that is needed.

    The directory is not locked during calls to the repository, because a restore must not wait for an upload.
    """
    decision = decide(situation)
    if not decision.is_short:
        host.delete(decision)
        return
    pieces = (piece.path for chain in situation.chains for piece in chain.pieces)
    sizes = host.measure_files([*(snapshot.path for snapshot in situation.snapshots), *pieces])
    situation = dataclasses.replace(situation, sizes=sizes)
    while True:
        with host.lock():
            situation = dataclasses.replace(situation, free_bytes=host.measure_free_bytes())
            decision = decide(situation)
            if not decision.is_short or decision.action is Action.NOTHING:
                return
            if decision.action in (Action.EXPIRE, Action.DELETE_EXPIRED, Action.DELETE_HELD):
                situation = _delete(situation, decision, host)
                continue
        situation = dataclasses.replace(situation, repository=_use_repository(situation, decision, host))


def _delete(situation: Situation, decision: Decision, host: Host) -> Situation:
    """Delete the files of a decision, and return the situation without them."""
    has_freed = host.delete(decision)
    files: tuple[Snapshot | Piece, ...] = (*decision.snapshots, *decision.pieces)
    paths = {file.path for file in files}
    chains = (
        dataclasses.replace(chain, pieces=tuple(piece for piece in chain.pieces if piece.path not in paths))
        for chain in situation.chains
    )
    return dataclasses.replace(
        situation,
        snapshots=tuple(snapshot for snapshot in situation.snapshots if snapshot.path not in paths),
        descriptions=tuple(snapshot for snapshot in situation.descriptions if snapshot.path not in paths),
        chains=tuple(chain for chain in chains if chain.pieces) if decision.pieces else situation.chains,
        is_deletion_futile=situation.is_deletion_futile or (decision.action is Action.DELETE_HELD and not has_freed),
    )


def _use_repository(situation: Situation, decision: Decision, host: Host) -> Repository | None:
    """Carry out a decision about the repository, and return what is known about the repository afterwards."""
    known = situation.repository or Repository()
    if decision.action is Action.PRUNE_REPOSITORY:
        host.prune_repository(situation)
        return dataclasses.replace(known, may_free_space=False)
    if decision.action is Action.LIST_REPOSITORY:
        listed = host.list_stored(situation.snapshots)
        return None if listed is None else dataclasses.replace(known, listed=listed)
    (snapshot,) = decision.snapshots
    listed, is_upload = known.listed or frozenset(), decision.action is Action.UPLOAD
    if (not is_upload or host.upload(snapshot)) and host.is_held(snapshot):
        return dataclasses.replace(known, listed=listed | {snapshot.path}, held=known.held | {snapshot.path})
    return dataclasses.replace(
        known, listed=listed - {snapshot.path}, accepts_uploads=known.accepts_uploads and not is_upload
    )
