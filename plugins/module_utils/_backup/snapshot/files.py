# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""List, verify and store the snapshots in a backup directory."""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import hashlib
import json
import os
import re
import shutil
import typing as t

from ..._core.errors import QuorumError
from ..._core.identity import Identity, peer_addresses
from ..._core.lineage import Trace
from ..._core.settings.compaction import MODE, RETENTION, Compaction
from ..._core.settings.data_directories import DataDirectories
from ..._machine.files import list_directory, move_atomically, remove_file, write_atomically
from ..._machine.owner_files import open_file, read_file
from .pacing import remove_in_steps

PARTIAL = ".partial-"
COMPLETION_SUFFIX = ".completed"  # follows the name of a snapshot, see ``completion``
CHECKSUM_SIZE = 32  # bytes at the end of a snapshot: the SHA-256 of the rest
_BLOCK_BYTES = 1 << 20
_RESERVE_BYTES = 128 << 20  # a member on the same disk preallocates two WAL files
DAMAGED = "{} is damaged: its checksum does not match. Use another snapshot."


RESTORED_FROM = "the cluster was restored from it"  # marks a restore's snapshot, which is in no repository


class SnapshotError(QuorumError):
    """A snapshot could not be taken, or cannot be used."""


class DamagedBackup(SnapshotError):
    """A backup is certainly damaged, as opposed to unreadable or in an unsupported format."""


class BackupDiskFull(SnapshotError):
    """The backup directory lacks the space for a new backup, so deleting expired backups may help."""


class RepositoryMissing(SnapshotError):
    """The restic repository does not exist. The message is restic's reason.

    Before restic 0.17, the cause may also be a failed connection.
    """


class RepositoryLocked(SnapshotError):
    """Another process holds a lock in the restic repository."""


@dataclasses.dataclass(frozen=True)
class Snapshot:
    """The description of a snapshot, which is stored as JSON next to the snapshot file.

    * ``cluster_id``: empty if the snapshot was created from a WAL archive.
    * ``time``: in seconds since the epoch.
    * ``size``: in bytes.
    * ``hash``: etcd's HashKV at ``revision``.
    * ``proven``: whether the snapshot is verified, because the members had the same hash. If not, ``problem`` says why.
    * ``former_ids``: the IDs that the cluster had before it was restored.
    * ``members``: the peer URLs of the members at that time, by name.
    * ``branches``: the restores that led to the cluster, see ``branches.Branch``.
    * ``compaction``: the member's settings for compaction at that time, or ``None`` if they are unknown.

    ``former_ids``, ``members`` and ``branches`` are empty in descriptions from earlier releases.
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
    branches: t.Sequence[str] = ()
    compaction: Compaction | None = None

    @property
    def ids(self) -> tuple[str, ...]:
        """All IDs that the cluster had up to this snapshot, the most recent ID first."""
        return tuple(filter(None, (self.cluster_id, *self.former_ids)))

    @property
    def has_peer_tls(self) -> bool:
        """Whether the description has a peer URL with https."""
        return any(url.startswith("https:") for urls in self.members.values() for url in urls)

    @functools.cached_property
    def trace(self) -> Trace:
        """What the snapshot shows about its cluster. Early releases recorded only the member that took the snapshot."""
        addresses = peer_addresses(url for urls in self.members.values() for url in urls)
        names = tuple(filter(None, dict.fromkeys((*self.members, self.member))))
        identity = Identity(self.ids, addresses, names)
        return Trace(identity, tuple(self.branches), self.time, self.time, self.revision, self.cluster)


def render_description(snapshot: Snapshot) -> str:
    """Return the content of a snapshot's description file.

    Releases up to 2.0.0 ignore a snapshot whose description has an unknown key, and would restore an older snapshot
    instead. They skip unknown items of ``branches``, so the settings for compaction are stored there, as
    ``NAME=VALUE``.
    """
    fields = dataclasses.asdict(snapshot)
    compaction = fields.pop("compaction")
    settings = {} if compaction is None else {RETENTION: "", **compaction}
    fields["branches"] = [*snapshot.branches, *(f"{name}={value}" for name, value in settings.items())]
    return json.dumps(fields, indent=1)


def parse_description(text: str | bytes, path: str) -> Snapshot:
    """Return the snapshot at ``path`` from the content of its description file.

    :raises ValueError: the content is not JSON.
    :raises TypeError: the content is not a description.
    """
    fields = {**json.loads(text), "path": path}
    known = {field.name for field in dataclasses.fields(Snapshot)}  # a later release may describe more
    snapshot = Snapshot(**{name: value for name, value in fields.items() if name in known})
    branches, settings = [], {}
    for item in snapshot.branches:
        name, _separator, value = str(item).partition("=")
        if name in (MODE, RETENTION):
            settings[name] = value
        else:
            branches.append(item)
    compaction = {name: value for name, value in settings.items() if value} if settings else None
    return dataclasses.replace(snapshot, branches=branches, compaction=compaction)


def verify(path: str) -> None:
    """Verify the SHA-256 checksum at the end of a snapshot file.

    :raises SnapshotError: the file is damaged, incomplete or unreadable.
    """
    digest = hashlib.sha256()
    try:
        remaining = os.path.getsize(path) - CHECKSUM_SIZE
        with open_file(path) as stream:
            while remaining > 0:
                block = stream.read(min(remaining, _BLOCK_BYTES))
                digest.update(block)
                remaining -= len(block) or remaining
            whole = stream.read() == digest.digest()
    except OSError as error:
        raise SnapshotError(f"{path} cannot be read: {error.strerror}.") from None
    if not whole:
        raise DamagedBackup(DAMAGED.format(path))


def required_space(size: int) -> int:
    """Return ``size`` plus a reserve for a member on the same disk: ``size`` again, at most ``_RESERVE_BYTES``."""
    return size + min(size, _RESERVE_BYTES)


def is_intact(path: str) -> bool:
    """Return whether a snapshot file is readable and has a valid checksum."""
    try:
        verify(path)
    except SnapshotError:
        return False
    return True


def list_local_snapshots(directory: str, cluster: str = "") -> tuple[Snapshot, ...]:
    """List the snapshots in a directory by timestamp, newest first: all, or those with the cluster name ``cluster``.

    A file is ignored if it has no valid description (``NAME.db.json`` next to ``NAME.db``), or a different size than
    its description says.
    """
    return tuple(
        snapshot
        for snapshot in read_descriptions(directory)
        if _is_whole(snapshot) and cluster in ("", snapshot.cluster)
    )


def list_deleted_snapshots(directory: str) -> tuple[Snapshot, ...]:
    """List the snapshots of which only the description is left, newest first."""
    return tuple(each for each in read_descriptions(directory) if each.cluster_id and not os.path.lexists(each.path))


def read_descriptions(directory: str) -> list[Snapshot]:
    """Return the valid descriptions in a directory, newest first."""
    described = []
    for name in list_directory(directory):
        if not name.endswith(".db.json") or name.startswith("."):
            continue
        path = os.path.join(directory, name[: -len(".json")])
        with contextlib.suppress(OSError, ValueError, TypeError):
            snapshot = parse_description(read_file(f"{path}.json"), path)
            if isinstance(snapshot.time, (int, float)):
                described.append(snapshot)
    return sorted(described, key=lambda snapshot_taken: snapshot_taken.time, reverse=True)


def _is_whole(snapshot: Snapshot) -> bool:
    """Return whether the file of a snapshot exists, and has the described size."""
    with contextlib.suppress(OSError):
        return os.path.getsize(snapshot.path) == snapshot.size
    return False


def move_snapshot_into(snapshot: Snapshot, directory: str) -> Snapshot:
    """Move a snapshot into ``directory`` with mode 0600, write its description, and return it with its new path.

    The description is written first, and the snapshot only counts once both files exist.
    """
    target_path = os.path.join(directory, os.path.basename(snapshot.path))
    of_others = {other.path for other in list_local_snapshots(directory) if set(snapshot.ids).isdisjoint(other.ids)}
    if target_path in of_others or not snapshot.cluster_id:
        target_path = "-".join([target_path[: -len(".db")], *snapshot.ids[:1]]) + ".db"
    text = render_description(dataclasses.replace(snapshot, path=target_path))
    write_atomically(f"{target_path}.json", text, 0o600)
    os.chmod(snapshot.path, 0o600)
    move_atomically(snapshot.path, target_path)
    return parse_description(text, target_path)


def delete_snapshot(snapshot: Snapshot) -> None:
    """Delete the files of a snapshot that exist. The description goes last, because it identifies the other files."""
    remove_in_steps(snapshot.path)
    remove_file(snapshot.path + COMPLETION_SUFFIX)
    remove_file(f"{snapshot.path}.json")


def safe_file_name(name: str) -> str:
    """Convert a cluster or member name to a string that is safe in file names.

    A name with unusual characters gets a digest, because names in non-Latin scripts would otherwise all look the same.
    """
    plain = re.sub(r"[^A-Za-z0-9._]+", "_", name).strip(".")
    if re.search(r"[^A-Za-z0-9._-]", name) or not plain:
        return f"{plain.strip('_')[:60]}_{hashlib.sha256(name.encode()).hexdigest()[:8]}".lstrip("_")
    return plain


def pack_snapshot(data_dir: str, file: str) -> None:
    """Turn the database of a stopped server into the snapshot ``file`` by appending its SHA-256 checksum.

    The database is moved out of ``data_dir``, because there may be no space for two copies. ``file`` gets mode 0600.
    """
    digest = hashlib.sha256()
    database = DataDirectories.of(data_dir).database
    with open(database, "r+b") as stream:
        for block in iter(lambda: stream.read(_BLOCK_BYTES), b""):
            digest.update(block)
        stream.write(digest.digest())
    os.chmod(database, 0o600)
    shutil.move(database, file)  # the scratch directory may be on another file system
