# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define what a step needs to know in addition to its common fields, with a dataclass for each action."""

from __future__ import annotations

import dataclasses

from ...module_utils._core.left_behind_members import LeftBehindMember, Succession
from ...module_utils._core.lineage import Restore, WantedCluster
from ...module_utils._core.moved_data import MovedData
from ...module_utils._core.unrequested_snapshots import Origin, SnapshotOwner

# --- Where a step finds a snapshot ---


@dataclasses.dataclass(frozen=True)
class SnapshotOnController:
    """The file ``HostPlan.local``, which is uploaded to the host."""


@dataclasses.dataclass(frozen=True)
class SnapshotOnHost:
    """A file that the host already has."""

    path: str


@dataclasses.dataclass(frozen=True)
class KeptSnapshot:
    """The snapshot that the host's ``provide`` step has kept.

    :ivar original: the file on the host to use if that step has found no reason to make a copy of the file.
    """

    original: str = ""


@dataclasses.dataclass(frozen=True)
class SnapshotSize:
    """A substitute for the snapshot in check mode, where most hosts only check their free space."""

    size_bytes: int


@dataclasses.dataclass(frozen=True)
class ArchivedMoment:
    """A point in time that the module restores from the host's snapshots and WAL archive.

    :ivar moment: the point in time, in seconds since the epoch.
    """

    moment: float
    directory: str
    cluster: str


# --- Backups and restores ---


@dataclasses.dataclass(frozen=True)
class BackupDestination:
    """The directory for a snapshot, and the instance and cluster that the snapshot belongs to."""

    directory: str
    config_dir: str
    cluster: str


@dataclasses.dataclass(frozen=True)
class BackupOptions:
    """Take a snapshot.

    :ivar destination: only needed in a plan of another kind than ``backup``, whose ``HostPlan.operation`` is empty.
    :ivar origin: the step of a version change for which the snapshot is taken; empty if a user asks for it.
    """

    destination: BackupDestination | None = None
    origin: Origin = dataclasses.field(default_factory=Origin)


@dataclasses.dataclass(frozen=True)
class RetentionOptions:
    """Delete snapshots that nobody has asked for, or begin their retention. See the module ``snapshot_retention``."""

    place: BackupDestination
    owners: tuple[SnapshotOwner, ...]
    delete: tuple[str, ...] = ()
    completed_version: str = ""


@dataclasses.dataclass(frozen=True)
class ProvideOptions:
    """Make the source of a restore available as a snapshot.

    :ivar kind: see ``Source.kind``.
    :ivar place: see ``Source.place``. A restic repository has no place.
    :ivar wal_place: see ``Source.wal_place``. The desired WAL directory may be another directory.
    :ivar keep: whether the host keeps the snapshot for a later step.
    :ivar download: whether the snapshot is copied to the controller, for other hosts.
    :ivar skip_entries: the entries of a restic repository that may be unreadable.
    :ivar wanted: the cluster whose backups are searched in a WAL archive or a restic repository.
    :ivar moment: the point in time, in seconds since the epoch; 0 for the latest state.
    :ivar complete: whether the WAL archive reaches the present.
    :ivar restore: the restore, if this step has to record the cluster's history. Only the host that reads a restic
        repository learns which cluster the backup belongs to.
    :ivar end_leases: whether the short leases and their keys are left out.
    """

    kind: str
    place: str = ""
    wal_place: str = ""
    keep: bool = False
    download: bool = False
    allow_data_loss: bool = False
    skip_entries: tuple[str, ...] = ()
    wanted: WantedCluster | None = None
    moment: float = 0.0
    complete: bool = False
    restore: Restore | None = None
    end_leases: bool = False


PreparedSnapshot = SnapshotOnController | SnapshotOnHost | KeptSnapshot | SnapshotSize


@dataclasses.dataclass(frozen=True)
class PrepareOptions:
    """Make a member's new data from a snapshot, next to its current data.

    :ivar rehearse: whether this host also tests the snapshot.
    :ivar token: the cluster token, which determines the new IDs.
    :ivar former_end: the term and index at which the source's WAL ends, if the source is a member's data.
    :ivar has_history_file: whether the ``provide`` step records a part of the cluster's history in a file next to the
        snapshot. For a restic repository, ``former_ids`` and ``branches`` are only in that file.
    :ivar left_behind: the members in the record of ``succession`` that the summary warns about.
    :ivar end_leases: whether the host verifies that the snapshot has no short leases.
    :ivar listed_users: see ``PlanOptions.listed_users``. The summary names the other users in the snapshot.
    """

    snapshot: PreparedSnapshot
    name: str
    peer_urls: tuple[str, ...]
    rehearse: bool
    quota_bytes: int
    initial_cluster: str
    token: str
    revision_bump: int
    former_ids: tuple[str, ...]
    branches: tuple[str, ...]
    former_end: tuple[int, int]
    has_history_file: bool
    succession: Succession = dataclasses.field(default_factory=Succession)
    left_behind: tuple[LeftBehindMember, ...] = ()
    end_leases: bool = False
    listed_users: tuple[str, ...] | None = None


@dataclasses.dataclass(frozen=True)
class RestoreOptions:
    """Replace a member's data with the prepared data, and start its server.

    :ivar stop_after: the peer URLs of the members that stop before this member.
    :ivar publishes_base: whether the host's schedule may get a snapshot of the restored data as its base.
    """

    stop_after: tuple[str, ...] = ()
    publishes_base: bool = False


@dataclasses.dataclass(frozen=True)
class VerifyOptions:
    """Verify a restored cluster."""


KeySource = SnapshotOnController | SnapshotOnHost | ArchivedMoment | ProvideOptions


@dataclasses.dataclass(frozen=True)
class RestoreKeysOptions:
    """Write the keys with certain prefixes from a backup to the running cluster.

    :ivar source: with ``ProvideOptions``, the host first makes a snapshot, which it discards afterwards.
    :ivar overwrite: whether keys that now have another value are overwritten. With ``None``, the host refuses.
    :ivar delete: whether keys that are not in the source are deleted.
    :ivar expired: whether keys that have lost their lease are restored.
    """

    source: KeySource
    prefixes: tuple[str, ...]
    overwrite: bool | None
    delete: bool
    expired: bool = False


# --- Other operations ---


@dataclasses.dataclass(frozen=True)
class DefragmentOptions:
    """Release the free space in a member's database.

    :ivar compact: whether the history of all keys is discarded first.
    :ivar disarm: whether the NOSPACE alarm is disarmed afterwards.
    :ivar min_size: if not 0, the size in bytes from which the module defragments, instead of its default.
    :ivar min_free: if not 0, the percentage of free space from which the module defragments, instead of its default.
    """

    compact: bool = False
    disarm: bool = False
    min_size: int = 0
    min_free: int = 0


@dataclasses.dataclass(frozen=True)
class UsageOptions:
    """Report which keys fill the database.

    :ivar endpoints: the client URLs to read from, in place of the URLs of all members.
    """

    endpoints: tuple[str, ...] = ()


@dataclasses.dataclass(frozen=True)
class SwitchoverOptions:
    """Move all votes from the members with the IDs in ``leaving`` to the members with the IDs in ``coming``."""

    coming: tuple[str, ...]
    leaving: tuple[str, ...]


@dataclasses.dataclass(frozen=True)
class StopOptions:
    """Stop the server, and change nothing else."""


@dataclasses.dataclass(frozen=True)
class DestroyOptions:
    """Remove the server and the proxy. The data is moved aside, unless ``delete_data`` is set.

    :ivar snapshot_owners: the clusters whose unrequested snapshots are deleted from ``backup_dir``.
    :ivar moved_data: the data that was moved aside earlier, and is deleted in this order.
    :ivar only_moved_data: whether the host has no server, so that all other files are left alone.
    """

    delete_data: bool = False
    backup_dir: str = ""
    snapshot_owners: tuple[SnapshotOwner, ...] = ()
    moved_data: tuple[MovedData, ...] = ()
    only_moved_data: bool = False


# --- The start of a cluster whose members have new addresses ---


@dataclasses.dataclass(frozen=True)
class StartWithoutWaiting:
    """Start a server that cannot become healthy before the next turn."""


@dataclasses.dataclass(frozen=True)
class StartAfterReconnecting:
    """Update the member list, and then start the server.

    :ivar peer_urls: the new peer URLs of all members, by member ID.
    """

    peer_urls: dict[str, tuple[str, ...]]


# The steps that run one operation, and neither change the membership nor start a server afterwards.
OperationOptions = (
    BackupOptions
    | RetentionOptions
    | ProvideOptions
    | PrepareOptions
    | VerifyOptions
    | RestoreKeysOptions
    | DefragmentOptions
    | UsageOptions
    | SwitchoverOptions
    | StopOptions
)
# The steps that start, change or remove a server. The common fields of ``Step`` describe most of these steps fully.
ServerOptions = RestoreOptions | DestroyOptions | StartWithoutWaiting | StartAfterReconnecting | None
StepOptions = OperationOptions | ServerOptions
