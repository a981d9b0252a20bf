# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Create a snapshot of any point in time from an earlier snapshot and the WAL archive.

etcd itself replays the WAL, see ``wal_archive.replay``. It is given a data directory with the earlier database, and a
WAL whose last record marks all entries up to the point in time as committed. Later entries are dropped.
"""

from __future__ import annotations

import contextlib
import dataclasses
import itertools
import math
import os
import shutil
import tempfile
import typing as t

from .._core.branches import Position
from .._core.duration import time_text
from .._core.errors import Refused
from .._core.image_name import ImageName
from .._core.restore_space import count_replay_bytes, count_restore_bytes
from .._core.version import Version
from .restore_room import require_restore_room
from .snapshot.binaries import Binaries, copy_image_binaries
from .snapshot.files import Snapshot, SnapshotError, is_intact, pack_snapshot
from .snapshot.memory import require_server_memory
from .snapshot.order import read_position
from .snapshot.server import Hash
from .snapshot.unprivileged import scratch_directory
from .snapshot.verification import Cluster, compare_with_cluster
from .wal_archive.own_backups import Listed, OwnBackups
from .wal_archive.pieces import (
    Chain,
    Piece,
    find_raft_snapshot_piece,
    last_index_at,
    pieces_for_planning,
    pieces_to_replay,
    read_applied_index,
    restorable_spans,
    restorable_text,
)
from .wal_archive.remote_archive import RemoteArchive
from .wal_archive.replay import replay_archive
from .wal_archive.stored import find_cluster_backups, sort_chains
from .wal_archive.timeline import contradicts_snapshot

_RELEASES_DIRECTORY = "/opt/etcd"  # where the role installs the releases that belong to no instance
_ENDS_EARLIER = "it ends before the snapshot"
_MAX_OTHER_BASES = 3  # how many other snapshots are fetched if the newest snapshot does not fit a WAL archive


@dataclasses.dataclass(frozen=True)
class Replay:
    """The plan for a replay: a base snapshot, and the pieces to replay on it up to the raft index ``index``.

    The piece ``raft`` has the raft snapshot from which etcd reads the WAL. ``time`` is the resulting point in time, in
    seconds since the epoch.
    """

    base: Snapshot
    raft: Piece
    pieces: tuple[Piece, ...]
    index: int
    time: float


def write_snapshot_from_archive(
    programs: Binaries,
    backups: str,
    cluster: str,
    file: str,
    moment: float | None = None,
    members: t.Callable[[], Cluster] | None = None,
    ids: t.Sequence[str] = (),
    *,
    budgeted: bool = False,
) -> Snapshot:
    """Write an ordinary snapshot of a point in time to ``file``, and return its description.

    :param backups: a backup directory with snapshots and the WAL archive.
    :param moment: the point in time in seconds since the epoch; by default the latest state.
    :param members: a function that observes the running cluster, for the verification.
    :param ids: IDs that the cluster has had; needed if other clusters in the directory have the same name.
    :param budgeted: refuse if the members on this host would not keep their memory. A restore never sets this.
    :raises SnapshotError: the point in time cannot be restored, a file is damaged, or at least half of the compared
        members have different data.
    :raises Refused: there is too little disk space or memory, or the backup needs another release of etcd.
    """
    replay = plan_replay(backups, cluster, moment, ids)
    if budgeted:
        require_server_memory(replay.base.path)  # before the database is copied
    return _write_snapshot(programs, replay, cluster, file, members, budgeted=budgeted)


def _write_snapshot(
    programs: Binaries,
    replay: Replay,
    cluster: str,
    file: str,
    members: t.Callable[[], Cluster] | None = None,
    *,
    budgeted: bool = False,
) -> Snapshot:
    """Replay the WAL with a temporary server, write the result to ``file``, and return its description.

    ``cluster`` is the cluster name to use if the base snapshot has none.
    """
    with scratch_directory(os.path.dirname(file), programs.owner) as temporary:
        data_dir = os.path.join(temporary, "data")
        content = replay_archive(
            find_compatible_binaries(programs, replay.base.version),
            replay.base.path,
            replay.raft,
            replay.pieces,
            replay.index,
            data_dir,
            budgeted=budgeted,
        )
        pack_snapshot(data_dir, file)
    problem = _compare_with_members(content, members)
    return dataclasses.replace(
        replay.base,
        path=file,
        cluster=replay.base.cluster or cluster,
        cluster_id="",  # etcd has added entries of its own, so the WAL archive cannot be replayed on this snapshot
        former_ids=replay.base.ids,
        revision=content.revision,
        time=replay.time,
        size=os.path.getsize(file),
        hash=content.value,
        proven=not problem,
        problem=problem,
    )


def find_compatible_binaries(programs: Binaries, version: str) -> Binaries:
    """Return etcd binaries that can read a snapshot taken by etcd ``version``.

    After a downgrade, ``programs`` may be too old for that snapshot.

    :raises Refused: the required release is not on this host. The detail ``needs`` says what to install.
    """
    own, needed = Version.parse_or_none(programs.version), Version.parse_or_none(version)
    if own is None or needed is None or "/" in version or own[:2] >= needed[:2]:
        return programs
    release = _release_location(programs, version)
    if release.startswith("/") and os.path.isfile(os.path.join(release, "etcd")):
        return Binaries(release, owner=programs.owner)
    if not release.startswith("/"):
        with contextlib.suppress(SnapshotError):
            config_dir = os.path.dirname(os.path.dirname(programs.directory))
            return Binaries(copy_image_binaries(release, config_dir), owner=programs.owner)
    raise Refused(
        f"The backup is from etcd {version}, which etcd {own} cannot read, and this host has no {release}.",
        remedy="Install it.",
        needs={"release": release, "version": version},
    )


def _release_location(programs: Binaries, version: str) -> str:
    """Return where to expect another etcd version: an image of the same repository, or a sibling release directory."""
    image = ImageName.parse(programs.image) if programs.image else None
    if image is not None and image.version:
        return f"{image.repository}:{image.tag.replace(image.version, version)}"
    directory = os.path.realpath(programs.directory)
    is_release = Version.parse_or_none(os.path.basename(directory)) is not None
    return os.path.join(os.path.dirname(directory) if is_release else _RELEASES_DIRECTORY, version)


def plan_replay(backups: str, cluster: str, moment: float | None, ids: t.Sequence[str]) -> Replay:
    """Choose an intact base snapshot and the pieces for a point in time, from the backup directory ``backups``.

    :param moment: seconds since the epoch, or ``None`` for the latest state.
    :param ids: IDs that the cluster has had; may be empty if no other cluster in the directory has that name.
    :raises SnapshotError: the point in time cannot be restored.
    """
    all_chains, taken = find_cluster_backups(backups, cluster, ids)
    replay = choose_intact_replay(all_chains, taken, moment)
    if replay is None:
        when = "any point in time" if moment is None else time_text(moment)
        kept = restorable_text(restorable_spans(all_chains, taken))
        raise SnapshotError(f"{backups} has no snapshot and WAL archive from which {when} can be restored. {kept}")
    return replay


def write_snapshot_from_repository(
    programs: Binaries, repository: OwnBackups, cluster: str, file: str, moment: float | None = None
) -> Snapshot:
    """Write a snapshot of a point in time to ``file`` from a restic repository, and return its description.

    The base snapshot and the replayed pieces are downloaded to the directory of ``file``. A replayed snapshot is not
    verified against the members.

    :param moment: seconds since the epoch, or ``None`` for the latest state. Only the latest state falls back to
        the newest snapshot if no archive can be replayed. The snapshot's ``problem`` then says why.
    :raises SnapshotError: no base snapshot can be fetched, or no archive can restore ``moment``.
    :raises Refused: there is too little disk space, or the backup needs another release of etcd.
    """
    directory = os.path.dirname(file)
    snapshot = repository.fetch(tempfile.mkdtemp(prefix="snapshot-", dir=directory), moment)
    problem = first_error = ""
    spans: list[tuple[float, float]] = []
    try:
        for archive in repository.open_logs(directory, snapshot.trace.cluster_id, moment):
            try:
                replay = _plan_replay_from_repository(repository, archive, snapshot, moment)
                if replay is None:
                    spans += restorable_spans(_list_own_chains(archive, snapshot), [snapshot])
                    problem = restorable_text(spans) if moment is not None else _ENDS_EARLIER
                else:
                    _fetch_pieces(archive, replay)
                    made = _write_snapshot(programs, replay, cluster, file)
                    reached = Position(replay.base.cluster_id, made.revision, index=replay.index)
                    if moment is not None or reached >= read_position(snapshot):
                        return _note_skipped_archive(made, first_error) if moment is None else made
                    problem = _ENDS_EARLIER
            except SnapshotError as error:
                problem = str(error)
                first_error = first_error or problem
            shutil.rmtree(archive.directory)
    except SnapshotError as error:
        problem = str(error)
    if moment is not None:
        text = f"The restic repository has no WAL archive from which {time_text(moment)} can be restored."
        # The best archive is tried first. Later archives may only say that they end before the time.
        raise SnapshotError(f"{text} {first_error or problem}".strip())
    os.replace(snapshot.path, file)
    problem = f"without the log since then: {problem}" if problem else snapshot.problem
    return dataclasses.replace(snapshot, path=file, problem=problem)


def _fetch_pieces(archive: RemoteArchive, replay: Replay) -> None:
    """Download the pieces of a replay, and verify that the replay has room next to them."""
    pieces, base_bytes = [replay.raft, *replay.pieces], replay.base.size
    archive.fetch(pieces, base_bytes)
    total_bytes = count_restore_bytes(base_bytes, archive.measure_bytes(pieces))
    require_restore_room(archive.directory, count_replay_bytes(base_bytes), total_bytes, "replaying the WAL")


def _note_skipped_archive(snapshot: Snapshot, error: str) -> Snapshot:
    """Add to a snapshot of the latest state why a newer WAL archive was not used, unless ``error`` is empty."""
    if not error:
        return snapshot
    problem = f"possibly without the last writes, whose WAL archive is unusable: {error}"
    return dataclasses.replace(snapshot, problem=problem)


def _list_own_chains(archive: RemoteArchive, snapshot: Snapshot) -> list[Chain]:
    """Return the chains of the snapshot's cluster."""
    return [chain for chain in archive.chains if chain.cluster_id == snapshot.trace.cluster_id]


def _plan_replay_from_repository(
    repository: OwnBackups, archive: RemoteArchive, snapshot: Snapshot, moment: float | None
) -> Replay | None:
    """Plan the replay of a stored WAL archive to ``moment``, or return ``None`` if no base snapshot fits.

    ``snapshot`` may belong to another timeline. If it does not fit, other snapshots are fetched, with the whole chains.
    """
    position = read_position(snapshot)
    covering = [chain for chain in _list_own_chains(archive, snapshot) if _covers_time(chain, moment)]
    needed = (piece for chain in covering for piece in pieces_for_planning(chain.pieces, position.index, moment))
    archive.fetch(needed, snapshot.size)
    chains = sort_chains(covering)
    replay = choose_intact_replay(chains, [snapshot], moment)
    present = [chain for chain in chains if chain.cluster_id == snapshot.cluster_id]
    # A point in time can be in a timeline that has not reached the snapshot's index. The latest state cannot.
    is_foreign = any(contradicts_snapshot(chain, position, snapshot.time) for chain in present)
    if replay is not None or not present or (moment is None and not is_foreign):
        return replay
    archive.fetch((piece for chain in present for piece in chain.pieces), snapshot.size)

    def may_fit(listed: Listed) -> bool:
        """Return whether a snapshot with a different state may be the base of a chain that covers the time."""
        return listed.position != position and any(may_begin_with(chain, listed) for chain in present)

    for listed in itertools.islice(filter(may_fit, repository.list_snapshots(moment)), _MAX_OTHER_BASES):
        target = tempfile.mkdtemp(prefix="snapshot-", dir=archive.directory)
        replay = choose_intact_replay(present, [repository.fetch_snapshot(listed, target)], moment)
        if replay is not None:
            return replay
        shutil.rmtree(target)
    return None


def may_begin_with(chain: Chain, listed: Listed) -> bool:
    """Return whether a snapshot is worth fetching as the base of a chain."""
    if listed.position.cluster_id != chain.cluster_id or listed.position.index > chain.pieces[-1].last:
        return False
    is_reached = not listed.position.index or bool(pieces_to_replay(chain.pieces, listed.position.index))
    return is_reached and not contradicts_snapshot(chain, listed.position, listed.snapshot.time)


def _covers_time(chain: Chain, moment: float | None) -> bool:
    """Return whether ``moment`` is from the end of a chain's first piece to the end of its last piece.

    Every chain covers ``None``, the latest state.
    """
    return moment is None or chain.pieces[0].until <= moment < chain.pieces[-1].until + 1


def _compare_with_members(content: Hash, members: t.Callable[[], Cluster] | None) -> str:
    """Compare a hash with the running members. Return why it is not verified, or an empty string if it matches.

    :raises SnapshotError: at least half of the compared members had different data.
    """
    if members is None:
        return "not compared with the members"
    try:
        seen = members()
    except SnapshotError as error:
        return f"not compared with the members: {error.message.rstrip('.')}"
    return compare_with_cluster(seen, content)


def choose_intact_replay(
    all_chains: t.Sequence[Chain], taken: t.Sequence[Snapshot], moment: float | None
) -> Replay | None:
    """Return the result of ``choose_replay``, repeating the call without each base snapshot that is damaged.

    :param moment: seconds since the epoch, or ``None`` for the latest state.
    :raises SnapshotError: a piece is damaged, or no archiver was reading the WAL at that time.
    """
    while True:
        replay = choose_replay(all_chains, taken, moment)
        if replay is None or not replay.base.path or is_intact(replay.base.path):
            return replay
        taken = [snapshot for snapshot in taken if snapshot != replay.base]


def choose_replay(all_chains: t.Sequence[Chain], taken: t.Iterable[Snapshot], moment: float | None) -> Replay | None:
    """Plan a replay to the time ``moment`` on the newest snapshot that fits. Return ``None`` if no snapshot fits.

    The chain with the newest raft state must come last. If ``moment`` is ``None``, the latest state is chosen, and
    ``taken`` must begin with the newest raft state. A chain that starts at the bootstrap needs no snapshot. The base is
    then a placeholder with an empty path.

    :raises SnapshotError: a piece is damaged, or no archiver was reading the WAL at ``moment``.
    """
    newest_first = list(taken) if moment is None else sorted(taken, key=lambda snapshot: snapshot.time, reverse=True)
    oldest: Replay | None = None
    # The WAL from before a restore never has the cluster's latest state, even if no other WAL can be read.
    present = newest_first[0].cluster_id if newest_first and moment is None else ""
    for chain in reversed(all_chains):
        if present not in ("", chain.cluster_id) or not _covers_time(chain, moment):
            continue
        index = chain.pieces[-1].last if moment is None else last_index_at(chain.pieces, moment)
        until = chain.pieces[-1].until if moment is None else moment
        beginning = Snapshot("", "", chain.cluster_id, "", "", 0, chain.pieces[0].until, 0)  # of an empty cluster
        for base in (*newest_first, *([beginning] if chain.is_whole else ())):
            if base.cluster_id != chain.cluster_id or (moment is not None and base.time > moment):
                continue
            base_index = read_applied_index(base.path) if base.path else 0
            raft = find_raft_snapshot_piece(chain.pieces, base_index)
            last = max(index, base_index)
            pieces = _pieces_up_to(
                pieces_to_replay(chain.pieces, base_index), math.inf if moment is None else moment, last
            )
            if (
                raft is None
                or not pieces
                or (base.path and contradicts_snapshot(chain, read_position(base), base.time))
            ):
                continue
            oldest = Replay(base, raft, pieces, last, until)
            if base_index <= index:
                return oldest
            # This snapshot was saved slightly later than its timestamp. Use it only if no older snapshot fits.
    return oldest


def _pieces_up_to(pieces: t.Sequence[Piece], moment: float, index: int) -> tuple[Piece, ...]:
    """Return the leading pieces that reach both the time ``moment`` and the raft index ``index``.

    If the pieces end before that time, return all of them. The result is empty if the index is not archived yet.
    """
    for number_of_pieces, piece in enumerate(pieces, 1):
        if piece.until >= moment and piece.last >= index:
            return tuple(pieces[:number_of_pieces])
    return tuple(pieces) if pieces and pieces[-1].last >= index else ()
