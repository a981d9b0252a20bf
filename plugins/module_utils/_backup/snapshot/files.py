# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Snapshots in a directory: their descriptions, checksums, and which of them are kept."""

from __future__ import annotations

import contextlib
import dataclasses
import hashlib
import json
import os
import re
import typing as t

from ..._core.errors import QuorumError
from ..._machine.files import list_directory, move_whole, remove_file, write_whole
from ..._machine.owner_files import open_file, read_file

PARTIAL = ".partial-"
CHECKSUM_SIZE = 32  # bytes at the end of a snapshot: the SHA-256 of the rest
_BLOCK = 1 << 20
_RESERVE = 128 << 20  # bytes; a member on the same disk allocates two files of its log in advance
DAMAGED = "{} is damaged: its checksum does not match. Use another snapshot."


RESTORED_FROM = "the cluster was restored from it"  # the problem of one that no repository has


class SnapshotError(QuorumError):
    """A snapshot could not be taken, or cannot be used."""


class RepositoryMissing(SnapshotError):
    """There is no repository, or before restic 0.17 perhaps no connection. The message is restic's reason."""


@dataclasses.dataclass(frozen=True)
class Snapshot:
    """What is known about a snapshot; kept as JSON beside the file.

    ``cluster_id`` is empty if it was made from an archived log. ``time`` is in seconds since the epoch, ``size`` in
    bytes. ``hash`` is etcd's HashKV at ``revision``. ``proven``: the members had the same; else ``problem`` is why that
    is unknown. ``former_ids`` are the IDs that the cluster had before it was restored, and ``members`` its members then
    with their peer URLs; both are empty in what released versions have stored.
    """

    path: str
    cluster: str
    cluster_id: str
    member: str
    version: str
    revision: int
    time: float
    size: int
    hash: int = 0
    proven: bool = False
    problem: str = ""
    former_ids: t.Sequence[str] = ()
    members: t.Mapping[str, t.Sequence[str]] = dataclasses.field(default_factory=dict)

    @property
    def ids(self) -> tuple[str, ...]:
        """All IDs that the cluster had until then, the last one first."""
        return tuple(filter(None, (self.cluster_id, *self.former_ids)))


def verify(path: str) -> None:
    """Verify the checksum at the end of a snapshot.

    :raises SnapshotError: it is damaged or incomplete.
    """
    digest = hashlib.sha256()
    try:
        remaining = os.path.getsize(path) - CHECKSUM_SIZE
        with open_file(path) as stream:
            while remaining > 0:
                block = stream.read(min(remaining, _BLOCK))
                digest.update(block)
                remaining -= len(block) or remaining
            whole = stream.read() == digest.digest()
    except OSError as error:
        raise SnapshotError(f"{path} cannot be read: {error.strerror}.") from None
    if not whole:
        raise SnapshotError(DAMAGED.format(path))


def space_for(size: int) -> int:
    """How much must be free for a file of this size, so that a member on the same disk can go on."""
    return size + min(size, _RESERVE)


def is_whole(path: str) -> bool:
    """Whether ``verify`` accepts it."""
    try:
        verify(path)
    except SnapshotError:
        return False
    return True


def snapshots(directory: str, cluster: str = "") -> tuple[Snapshot, ...]:
    """The snapshots in a directory, of one cluster or all, newest first. Files without a description do not count."""
    described = []
    for name in list_directory(directory):
        if not name.endswith(".db.json") or name.startswith("."):
            continue
        path = os.path.join(directory, name[: -len(".json")])
        with contextlib.suppress(OSError, ValueError, TypeError):
            snapshot = Snapshot(**{**json.loads(read_file(f"{path}.json")), "path": path})
            if os.path.getsize(path) == snapshot.size and cluster in ("", snapshot.cluster):
                described.append(snapshot)
    return tuple(sorted(described, key=lambda snapshot_taken: snapshot_taken.time, reverse=True))


def prune(directory: str, newest: Snapshot, keep: float, now: float, least: int = 1) -> list[str]:
    """Remove snapshots of a cluster that are older than ``keep`` seconds, but never the newest ``least``, nor the
    newest proven one. ``newest`` is one of the cluster; what others have there stays.

    With a clock that is far ahead, all look old. Then a new one replaces only the oldest.
    """
    newest_first = _of_any_name(directory, newest, now - keep)
    least = least_kept([snapshot.time for snapshot in newest_first], keep, now, least)
    kept = {snapshot.path for snapshot in newest_first[:least]}
    proven = [snapshot for snapshot in newest_first if snapshot.proven]
    # A clock that was wrong can make an older state look like the newest state.
    of_same_id = [snapshot for snapshot in proven if snapshot.cluster_id == newest.cluster_id]
    furthest = sorted(of_same_id, key=lambda snapshot: snapshot.revision, reverse=True)
    kept.update(snapshot.path for snapshot in (*proven[:1], *furthest[:1]))
    old = [snapshot.path for snapshot in newest_first if now - snapshot.time > keep and snapshot.path not in kept]
    for path in old:
        for file in (path, f"{path}.json"):
            remove_file(file)  # another process has removed it
    return old


def least_kept(newest_first: t.Sequence[float], keep: float, now: float, least: int) -> int:
    """How many snapshots with these times to keep at least: all but the oldest after a clock was set far ahead.

    That leaves an unusual gap of more than ``keep`` seconds between two times, which ended less than that ago.
    """
    gaps = [later - earlier for later, earlier in zip(newest_first, newest_first[1:])]
    usual = sorted(gaps)[(len(gaps) - 1) // 2] if gaps else 0
    longest = max(keep, 3 * usual)
    has_new_gap = any(gap > longest and now - later <= keep for later, gap in zip(newest_first, gaps))
    return max(least, len(newest_first) - 1) if has_new_gap else least


def _of_any_name(directory: str, newest: Snapshot, since: float) -> list[Snapshot]:
    """The snapshots of a cluster, newest first, with those from before it was renamed.

    A name that still has snapshots from ``since`` then is one of a cluster that was copied with its IDs.
    """
    taken = list(of_cluster(newest.ids, snapshots(directory)))
    last_by_name = {snapshot.cluster: snapshot.time for snapshot in reversed(taken)}
    names = {newest.cluster, *(name for name, last in last_by_name.items() if last < since)}
    return [snapshot for snapshot in taken if snapshot.cluster in names]


def of_cluster(ids: t.Iterable[str], newest_first: t.Iterable[Snapshot]) -> t.Iterator[Snapshot]:
    """The snapshots of a cluster with one of these IDs, whatever it is called. Later ones know those from before a
    restore.
    """
    own_ids = set(ids)
    for snapshot in newest_first:
        if not own_ids.isdisjoint(snapshot.ids):
            own_ids.update(snapshot.ids)
            yield snapshot


def keep_snapshot(snapshot: Snapshot, directory: str) -> Snapshot:
    """Move a snapshot to its directory, its description first: only both together count.

    Its name has the cluster's ID if it is of a moment, or if another cluster has one there of the same name and second.
    """
    target_path = os.path.join(directory, os.path.basename(snapshot.path))
    of_others = {other.path for other in snapshots(directory) if set(snapshot.ids).isdisjoint(other.ids)}
    if target_path in of_others or not snapshot.cluster_id:
        target_path = "-".join([target_path[: -len(".db")], *snapshot.ids[:1]]) + ".db"
    text = json.dumps(dataclasses.asdict(dataclasses.replace(snapshot, path=target_path)), indent=1)
    write_whole(f"{target_path}.json", text, 0o600)
    os.chmod(snapshot.path, 0o600)
    move_whole(snapshot.path, target_path)
    return Snapshot(**json.loads(text))


def plain_name(name: str) -> str:
    """A name as part of a file's name. Names in other scripts would all look the same, so they get a digest."""
    plain = re.sub(r"[^A-Za-z0-9._]+", "_", name).strip(".")
    if re.search(r"[^A-Za-z0-9._-]", name) or not plain:
        return f"{plain.strip('_')[:60]}_{hashlib.sha256(name.encode()).hexdigest()[:8]}".lstrip("_")
    return plain
