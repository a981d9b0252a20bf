# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Answer a query for the history of changes, from the local backups or from a restic repository."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import shutil
import tempfile
import time
import typing as t

from ..._core.duration import parse_point_in_time
from ..._core.errors import InvalidInput, Refused
from ..._core.identity import known_ids
from ..._core.lineage import Trace, WantedCluster
from ..._core.model import RunCommand
from ..._core.settings.data_directories import DataDirectories
from ..._data_directory.datadir import observe
from ..._machine.files import reporting_os_errors
from ..._machine.unresponsive import require_responsive
from ..point_in_time import find_compatible_binaries
from ..schedule import Schedule
from ..snapshot.binaries import Binaries, instance_binaries, read_variables
from ..snapshot.directory import lock_backup_directory, make_directory
from ..snapshot.files import PARTIAL, SnapshotError
from ..wal_archive.candidates import clusters_text
from ..wal_archive.own_backups import OwnBackups
from ..wal_archive.stored import ClusterBackups, find_cluster_backups, list_cluster_backups
from .parts import Part, choose_missing_base, choose_parts, find_entry_time, measure_coverage, missing_seconds
from .read import Reader, Wanted
from .requests import COMPACTIONS, KEYS, KINDS

Result = t.Dict[str, t.Any]


@dataclasses.dataclass(frozen=True)
class HistoryRequest:
    """The options of the module ``history_info``, which documents them. An empty string stands for an unset option."""

    path: str = ""
    cluster: str = ""
    cluster_id: str = ""
    programs: str = ""
    config_dir: str = ""
    service: str = ""
    restic: t.Mapping[str, t.Any] = dataclasses.field(default_factory=dict, repr=False)
    keys: tuple[str, ...] = ()
    since: str = ""
    until: str = ""
    user: str = ""
    kinds: tuple[str, ...] = ()
    order: str = "oldest"
    limit: int = 100
    values: bool = False
    entries: tuple[str, ...] | None = None


def build_filter(request: HistoryRequest, now: float) -> Wanted:
    """Build the filter for changes from the module's options. Relative times such as ``2h`` count back from ``now``.

    :param now: the current time in seconds since the epoch, which is also the default of ``until``.
    """
    try:
        since = parse_point_in_time(request.since or "1h", now)
        until = parse_point_in_time(request.until, now) if request.until else now
    except ValueError as error:
        raise InvalidInput(
            f"{error}.", remedy="Correct the time, or give a duration before now, such as 2h."
        ) from error
    if since >= until:
        raise InvalidInput("since must be earlier than until.", remedy="Correct since and until.")
    if request.limit < 1:
        raise InvalidInput("The limit is less than 1.", remedy="Set limit to the maximum number of changes to return.")
    all_kinds = [KEYS] if request.keys else [kind for kind in KINDS if kind != COMPACTIONS]
    return Wanted(
        since,
        until,
        tuple(key.encode("utf-8", "surrogateescape") for key in request.keys) or (b"",),
        request.user,
        tuple(request.kinds or all_kinds),
        request.values,
        request.limit,
        request.order == "oldest",
    )


def find_binaries(request: HistoryRequest) -> Binaries:
    """Return the etcd binaries with which the WAL is replayed."""
    if request.config_dir and not request.programs:
        with contextlib.suppress(SnapshotError):
            return instance_binaries(request.config_dir)
    directory = request.programs or os.path.dirname(shutil.which("etcd") or "")
    if not directory or not os.path.exists(os.path.join(directory, "etcd")):
        remedy = "Set programs to the directory that contains the etcd binary."
        raise Refused("This host has no etcd binary with which to read the WAL archive.", remedy=remedy, needs={})
    return Binaries(directory)


def find_cluster_ids(request: HistoryRequest) -> tuple[str, ...]:
    """Return the IDs that identify the cluster, or an empty tuple if no ID is known.

    The ID that all unconfigured servers share is never returned.
    """
    settings = read_variables(os.path.join(request.config_dir, "etcd.env")) if request.config_dir else {}
    if request.cluster_id or not settings.get("ETCD_DATA_DIR"):
        return known_ids([request.cluster_id])
    places = DataDirectories.from_environment(settings)
    return known_ids(observe(places.data, wal_path=places.log).ids)


def open_repository(request: HistoryRequest, ids: tuple[str, ...]) -> OwnBackups | None:
    """Return access to the cluster's backups in the restic repository, or ``None`` without the option ``restic``.

    :param ids: the cluster's current and previous IDs, by which its backups are recognized.
    """
    option = "-e etcd_history_cluster_id=ID"
    if not request.restic:
        return None
    return OwnBackups(WantedCluster(ids), request.cluster, request.restic, option=option, skipped_entries=None)


def other_cluster_warnings(repository: OwnBackups | None, gaps: t.Iterable[tuple[float, float]]) -> list[str]:
    """Return a warning if another cluster of the same name has backups in the repository that overlap one of ``gaps``.

    Such a cluster may be a lost predecessor of this cluster.

    :param gaps: the uncovered time ranges as ``(since, until)``, in seconds since the epoch.
    """
    others: list[Trace] = []
    with contextlib.suppress(SnapshotError):
        others = repository.list_other_clusters() if repository is not None else []
    older = [other for other in others if any(since <= other.last and other.first <= until for since, until in gaps)]
    if repository is None or not older:
        return []
    theirs = clusters_text(older, time.time())
    return [
        (
            "The WAL archive does not cover the whole time range. "
            f"The repository also has backups of {theirs}. {repository.remedy}"
        )
    ]


def unknown_cluster_warnings(request: HistoryRequest) -> list[str]:
    """Return a warning if the option ``cluster_id`` matches no local backups, but other IDs do."""
    if not request.cluster_id:
        return []
    local_ids = [cluster_id for kept in list_cluster_backups(request.path, request.cluster) for cluster_id in kept.ids]
    if not local_ids or request.cluster_id in local_ids:
        return []
    return [f"{request.path} has no backups with the cluster ID {request.cluster_id}, but with {', '.join(local_ids)}"]


def iter_backup_sets(
    request: HistoryRequest, ids: tuple[str, ...], repository: OwnBackups | None, directory: str, wanted: Wanted
) -> t.Iterator[ClusterBackups]:
    """Yield sets of snapshots and WAL archives from which the history may be read, starting with the local backups.

    The further sets are downloaded from the repository into ``directory``, only when the caller asks for them.

    :param ids: the cluster's current and previous IDs.
    """
    yield find_cluster_backups(request.path, request.cluster, ids)
    if repository is not None:
        yield from _iter_stored_backup_sets(request.cluster, repository, directory, wanted)


def _iter_stored_backup_sets(
    cluster: str, repository: OwnBackups, directory: str, wanted: Wanted
) -> t.Iterator[ClusterBackups]:
    """Yield growing sets of stored backups: first with each member's WAL archive, and then with further snapshots.

    One snapshot is not enough for an archive that began later, after a member was replaced or the cluster restored.
    """
    listed, periods = list(repository.list_snapshots()), repository.find_own_periods()
    first_snapshot_time = min((each.snapshot.time for each in listed), default=wanted.since)
    try:
        snapshot = repository.fetch(tempfile.mkdtemp(dir=directory), max(wanted.since, first_snapshot_time))
    except SnapshotError:
        snapshot = repository.fetch(tempfile.mkdtemp(dir=directory))
    kept = ClusterBackups((), (snapshot,))
    for backups in repository.fetch_logs(directory, snapshot.trace.cluster_id):
        chains = find_cluster_backups(backups, cluster, tuple(periods)).within(periods).chains
        kept = kept._replace(chains=(*kept.chains, *chains))
        yield kept
    for chain in kept.chains:
        base = choose_missing_base(chain, kept, listed, wanted.since, wanted.until)
        if base is not None:
            snapshot = repository.fetch_snapshot(base, tempfile.mkdtemp(dir=directory))
            kept = kept._replace(snapshots=(*kept.snapshots, snapshot))
            yield kept


def _require_access(path: str) -> None:
    """Raise ``Refused`` if an ordinary user cannot list the backups, which would otherwise seem to be missing."""
    if os.geteuid() != 0:
        with reporting_os_errors(path, "read"), contextlib.suppress(FileNotFoundError):
            os.listdir(path)


def read_history(request: HistoryRequest, run: RunCommand) -> Result:
    """Read the requested changes from the WAL archive, and return the module's result.

    With the option ``entries``, read no changes, and return the time at which this host's archive received each entry.

    If the local backups have gaps, further backups are downloaded from the restic repository, and the set that misses
    the least time is read.
    """
    wanted = build_filter(request, time.time())
    span: Result = {"since": wanted.since, "until": wanted.until}
    require_responsive([request.path])
    _require_access(request.path)
    if request.service and request.config_dir:
        Schedule(request.service, request.config_dir, run).flush_wal_archive()
    backups, ids = request.path, find_cluster_ids(request)
    if request.entries is not None:
        kept = find_cluster_backups(backups, request.cluster, ids)
        all_ids = list(dict.fromkeys([*ids, *kept.ids]))
        log = {"cluster": request.cluster, "ids": all_ids, **measure_coverage(kept, wanted.since, wanted.until)}
        return {**span, "log": log, "times": [find_entry_time(kept.chains, entry) for entry in request.entries]}
    own, repository = find_binaries(request), open_repository(request, ids)
    make_directory(backups)
    parts: list[Part] = []
    gaps = [(wanted.since, wanted.until)]
    with lock_backup_directory(backups), tempfile.TemporaryDirectory(prefix=PARTIAL, dir=backups) as directory:
        try:
            for kept in iter_backup_sets(request, ids, repository, directory, wanted):
                found = choose_parts(kept.chains, kept.snapshots, wanted.since, wanted.until)
                parts, gaps = min((parts, gaps), found, key=missing_seconds)
                if not gaps:
                    break
        except SnapshotError:
            if not parts:
                raise
        reader = Reader(lambda version: find_compatible_binaries(own, version), directory, wanted)
        for part in parts:
            reader.read(part)
    changes = list(reader.changes)
    return {
        "changes": [dataclasses.asdict(change) for change in (changes if wanted.oldest else reversed(changes))],
        "more": reader.total > len(changes),
        "gaps": gaps,
        "warnings": [
            *(f"cluster {request.cluster}: {sentence}" for sentence in reader.describe_unmatched()),
            *([f"cluster {request.cluster}: {repository.unread}"] if repository and repository.unread else []),
            *([] if parts else unknown_cluster_warnings(request)),
            *(other_cluster_warnings(repository, gaps) if gaps else []),
        ],
        **span,
    }
