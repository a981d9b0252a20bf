# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the snapshot, WAL archive or surviving data that ``etcd_restore`` selects.

This module runs on the controller.
"""

from __future__ import annotations

import dataclasses
import os
import re
import typing as t

from ...module_utils._backup.formats.recognize import needs_conversion
from ...module_utils._backup.snapshot.files import Snapshot, list_local_snapshots
from ...module_utils._backup.spans import backup_trace
from ...module_utils._backup.wal_archive.candidates import clusters_text
from ...module_utils._backup.wal_archive.pieces import restorable_text
from ...module_utils._backup.wal_archive.stored import list_cluster_backups
from ...module_utils._core.branches import COPY, Position
from ...module_utils._core.duration import duration_text, time_text
from ...module_utils._core.identity import Identity
from ...module_utils._core.lineage import CLOCK_SKEW_SECONDS, Age, History, Trace, WantedCluster, sort_newest_first
from ...module_utils._core.model import ObservedBackup
from ...module_utils._core.settings.data_directories import is_staging_path
from ...module_utils._data_directory.bolt import READ_ERRORS
from ...module_utils._data_directory.leases import read_short_leases
from .._ansible.compat import ansible_setting
from .._ansible.inventory_dir import existing_path
from .._ansible.leftovers import process_mark
from .._desired.errors import make_fatal_error
from .._desired.restore_setting import END_LEASES, LATEST, MOMENT, RESTIC, SURVIVORS, parse_restore_setting
from .._desired.variables import ObservedHosts
from .._inputs.cluster_history import (
    HostBackup,
    OwnBackups,
    build_history,
    build_wanted_cluster,
    describe_restore,
    find_current_id,
    find_last_served_id,
    list_host_backups,
    select_backups,
)
from .._planner.plan import Source
from .._planner.restore_state import find_unused_ids
from .surviving_data import compare_with_backup, find_survivor_source, with_recoverable_data

_DAY = re.compile(r"\d{4}-\d\d-\d\d\Z")
# A host may have read more of its WAL than it has archived. It archives the rest before a restore.
_MAX_ARCHIVE_LAG_SECONDS = 3600.0


@dataclasses.dataclass(frozen=True)
class _Search:
    """What the search for a source knows about the run.

    :ivar name: the cluster's name.
    :ivar passing: the temporary file on the controller through which a host's snapshot is copied.
    :ivar now: the current time, in seconds since the epoch.
    :ivar backup_dirs: the directory with the snapshots and the WAL archive, by host.
    """

    name: str
    observed: ObservedHosts
    passing: str
    now: float
    backup_dirs: t.Mapping[str, str]

    def archive_interval_seconds(self, host: str) -> int:
        """Return how often the installed schedule of a host writes to its WAL archive, or 0 if archiving is off."""
        schedule = self.observed[host].schedule
        return schedule.log_every if schedule else 0


def find_source(
    setting: str,
    cluster: str,
    observed: ObservedHosts,
    directories: t.Sequence[str],
    identity: Identity,
    *,
    declared: str = "",
    leases: str = "",
    recorded_ids: t.Sequence[str] = (),
    backup_dirs: t.Mapping[str, str] | None = None,
) -> Source:
    """Return the source that a value of ``etcd_restore`` selects. Its ``kind`` is empty if no source is found.

    If it is not certain which cluster's backups are meant, the text of that empty source lists the clusters. The restic
    repository is not read yet.

    :param cluster: the cluster's name.
    :param directories: the directories with copies of snapshots on the controller.
    :param identity: the identity of the inventory's cluster.
    :param declared: the value of ``etcd_restore_as``.
    :param leases: the value of ``etcd_restore_leases``.
    :param recorded_ids: the IDs that the controller has recorded for the cluster.
    :param backup_dirs: the value of ``etcd_backup_dir`` by host, which a restore from a WAL archive needs.
    :raises InvalidInput: the value is empty or invalid, its file cannot be read, a directory cannot be read for
        ``latest``, no WAL archive covers the point in time, or the survivors have data of several clusters.
    """
    # A snapshot from a host passes through the run's temporary directory. The run is this process's parent.
    temporary: str = ansible_setting("DEFAULT_LOCAL_TMP")
    passing = os.path.join(
        temporary, f"restore-{cluster.replace(os.sep, '_')}{process_mark(os.getppid())}", "restore.db"
    )
    selected = parse_restore_setting(setting)
    named = selected.cluster_id
    observed = with_recoverable_data(observed) if selected.kind == SURVIVORS else observed
    now = max(host.clock for host in observed.values())
    search = _Search(cluster, observed, passing, now, backup_dirs or {})
    history = build_history(observed, name=cluster)
    current_id = find_current_id(observed, history, identity.ids[0]) if identity.ids else ""
    served_id = find_last_served_id(observed, history, current_id)
    wanted = build_wanted_cluster(identity, history, served_id, seeks_original=declared == COPY)
    if selected.kind == SURVIVORS:
        source = find_survivor_source(observed, history, named, passing, search.now)
        current_id = source.origin.cluster_id
        if source.loss:
            backup = _find_backup_source(search, None, directories, wanted, named)
            source = compare_with_backup(source, backup, observed)
        elif not source.kind:  # the refusal says which backup there is instead
            backup = _find_backup_source(search, None, directories, wanted, named)
            source = Source(other_backup=backup.text) if backup.kind else backup
    elif selected.kind == RESTIC:
        source = _make_restic_source(selected.moment, passing, search.now)
        foreign = f"{cluster} ({named})" if named and named not in wanted.ids else ""
        wanted = WantedCluster((named,)) if named else wanted
        source = dataclasses.replace(source, wanted=wanted, cluster=Trace(wanted), foreign=foreign)
    elif selected.kind in (LATEST, MOMENT):
        source = _find_backup_source(search, selected.moment, directories, wanted, named)
    else:
        source = _find_file_source(search, selected.path, wanted)
    restore = describe_restore(observed, history, identity, current_id, declared=declared, recorded_ids=recorded_ids)
    # Survivors have the current holders of locks, and no holder connects to a copy.
    ends_leases = leases == END_LEASES if leases else selected.kind != SURVIVORS and declared != COPY
    if ends_leases and source.kind == "controller" and _has_short_leases(source.path):
        source = dataclasses.replace(source, kind="convert", path=passing, place=source.path)
    return dataclasses.replace(source, restore=restore, ends_leases=ends_leases)


def _has_short_leases(snapshot: str) -> bool:
    """Return whether a snapshot is known to have short leases. Each host checks again, and reports any damage."""
    try:
        return bool(read_short_leases(snapshot))
    except READ_ERRORS:
        return False


def _find_backup_source(
    search: _Search, moment: float | None, directories: t.Sequence[str], wanted: WantedCluster, named: str
) -> Source:
    """Return the source for ``moment``, or else the latest state, from backups on the hosts and in ``directories``."""
    copied = []
    for directory in map(existing_path, directories):
        if moment is None:
            _verify_readable(directory)
        copied += [group for family in list_cluster_backups(directory, search.name) for group in family.split_by_id()]
    newest_copies = [("", _copy_as_backup(group.snapshots[0])) for group in copied if group.snapshots]
    traces = [snapshot.trace for group in copied for snapshot in group.snapshots]
    # Releases up to 1.6.0 keep a snapshot of restored data before its cluster has a quorum. That data may be old.
    unused_ids = find_unused_ids(search.observed.values()) - {named}
    history = build_history(search.observed, [*traces, *wanted.traces], search.name, skipped_ids=unused_ids)
    chosen = history.choose(WantedCluster((named,)) if named else wanted)
    everything = [*list_host_backups(search.observed), *newest_copies]
    kept = [pair for pair in everything if backup_trace(pair[1]).cluster_id not in unused_ids]
    own = select_backups(history, chosen[0], kept) if len(chosen) == 1 else None
    if own is None or not own.backups:
        listed = chosen if len(chosen) > 1 else history.current_clusters()
        if listed:
            return Source(text=clusters_text(map(history.summarize, listed), search.now))
        own, chosen = OwnBackups(history, {}, ()), [""]
    others = [history.summarize(each) for each in history.current_clusters() if each not in own.periods]
    source = (
        _find_latest_source(search, own) if moment is None else _find_point_in_time_source(search, own, moment, others)
    )
    if not source.kind:
        return source
    source = _with_cluster(source, history.summarize(chosen[0]), wanted, history)
    note = f" ({_describe_other_backups(others, search.now, 'latest@ID')})" if others and not named else ""
    return dataclasses.replace(source, text=source.text + note)


def _find_file_source(search: _Search, setting: str, wanted: WantedCluster) -> Source:
    """Return the source for the path of a snapshot on the controller."""
    if not setting:
        raise make_fatal_error("etcd_restore/empty")
    if _DAY.match(setting):
        raise make_fatal_error("etcd_restore/day", day=setting)
    path = existing_path(os.path.abspath(os.path.expanduser(setting)))
    try:
        file = os.stat(path)
    except OSError as error:
        raise make_fatal_error("etcd_restore/unreadable", path=path, error=error.strerror) from error
    for snapshot in list_local_snapshots(os.path.dirname(path)):
        if snapshot.path == path:
            history = build_history(search.observed, [snapshot.trace, *wanted.traces])
            source = _make_snapshot_source(search, "", _copy_as_backup(snapshot))
            return _with_cluster(source, snapshot.trace, wanted, history)
    # A copy of the file may be much newer than the snapshot.
    text = f"{path}, of unknown age (the file was modified {duration_text(max(search.now - file.st_mtime, 0))} ago)"
    # A file without a description is most likely from the cluster that the controller has recorded.
    cluster = Trace(Identity(wanted.ids if wanted.is_recorded else ()))
    if needs_conversion(path):
        return Source("convert", text, search.passing, place=path, time=file.st_mtime, cluster=cluster)
    return Source("controller", text, path, time=file.st_mtime, size=file.st_size, cluster=cluster)


def _verify_readable(directory: str) -> None:
    """Raise ``InvalidInput`` if the directory with snapshot copies exists but cannot be listed.

    Such a directory may contain the latest snapshot.
    """
    try:
        os.listdir(directory)
    except FileNotFoundError:
        return
    except OSError as error:
        raise make_fatal_error("etcd_restore/copies", path=directory, error=error.strerror) from error


def _copy_as_backup(snapshot: Snapshot) -> ObservedBackup:
    """Describe a snapshot on the controller like a backup on a host."""
    names = ("path", "member", "time", "revision", "version", "size", "has_peer_tls", "compaction")
    shown = {name: getattr(snapshot, name) for name in names}
    trace = snapshot.trace
    return ObservedBackup(**shown, identity=trace.identity, branches=trace.branches)


def _describe_other_backups(others: t.Iterable[Trace], now: float, setting: str) -> str:
    """Return sentences that list the backups of other clusters, and the option that chooses among them.

    :param setting: the value of ``etcd_restore`` to suggest, such as ``latest@ID``.
    """
    return f"There are also backups of {clusters_text(others, now)}. To choose one: -e etcd_restore={setting}"


def _with_cluster(source: Source, cluster: Trace, wanted: WantedCluster, history: History) -> Source:
    """Return the source with the cluster that it belongs to, and name that cluster unless it is the inventory's."""
    is_own = wanted.is_same(cluster.identity)
    if wanted.ids and not wanted.is_recorded:
        end = history.own_periods(wanted.ids[0]).get(source.origin.cluster_id)
        is_past = end is not None and source.time < end + CLOCK_SKEW_SECONDS
        is_own = is_past or cluster.cluster_id in history.follow_replacements(wanted.ids[0])
    described = f"{cluster.name} ({cluster.identity.label})"
    return dataclasses.replace(
        source,
        text=source.text if is_own else f"{source}, of the cluster {described}",
        cluster=cluster,
        foreign=described if is_own is False else "",
    )


def _make_restic_source(moment: float | None, passing: str, now: float) -> Source:
    """Return a source in the restic repository: a point in time, or the newest state if ``moment`` is ``None``.

    :param passing: the temporary file on the controller through which the snapshot is copied.
    """
    if moment is None:
        return Source("restic", "the newest snapshot and WAL archive in the restic repository", passing, time=now)
    return Source("restic", f"{time_text(moment)}, from the restic repository", passing, time=moment, moment=moment)


def _find_latest_source(search: _Search, own: OwnBackups) -> Source:
    """Return the source with the newest state: a snapshot, or a WAL archive that is replayed to its end.

    The source has no ``kind`` if there is neither.
    """
    newest = own.newest_snapshot(search.now)
    archives = _sort_archives([pair for pair in own.backups if pair[1].moments], own, lambda each: each.moments[-1][1])
    if not archives:
        return _make_snapshot_source(search, *newest) if newest else Source()
    host, archive = archives[0]
    until, data = archive.moments[-1][1], search.observed[host].data
    # A host has stopped archiving a cluster's WAL once it has lost or replaced that cluster's data.
    is_reading = data.initialised and not is_staging_path(data.path) and archive.identity.ids[:1] in ((), data.ids[:1])
    interval_seconds = search.archive_interval_seconds(host)
    is_live = is_reading and interval_seconds > 0 and search.now - until < interval_seconds + CLOCK_SKEW_SECONDS
    if newest is not None and not _is_archive_newer(archive, newest[1], own, is_live=is_live):
        return _make_snapshot_source(search, *newest)
    reached = _estimate_read_time(search, host, until) if is_reading else until
    return dataclasses.replace(_make_archive_source(search, reached, host, archive), moment=0.0)


def _sort_archives(
    archives: t.Iterable[HostBackup], own: OwnBackups, time_of: t.Callable[[ObservedBackup], float]
) -> list[HostBackup]:
    """Sort WAL archives by the history and their positions, the newest first. ``time_of`` decides between equals."""

    def age_of(pair: HostBackup) -> Age:
        archive = pair[1]
        position = Position(backup_trace(archive).cluster_id, term=archive.term, index=archive.reached)
        return Age((), position, time_of(archive))

    by_host = sorted(archives, key=lambda pair: pair[0])
    known = {backup_trace(archive).cluster_id for _host, archive in by_host if archive.reached}
    # Without a position at that time, an archive is only used if its cluster has no other archive.
    usable = [pair for pair in by_host if pair[1].reached or backup_trace(pair[1]).cluster_id not in known]
    return sort_newest_first(usable, age_of, own.history)


def _is_archive_newer(archive: ObservedBackup, snapshot: ObservedBackup, own: OwnBackups, *, is_live: bool) -> bool:
    """Return whether a WAL archive has a newer state than a snapshot.

    :param is_live: whether the host is still archiving. It then writes what it has read before the archive is used.
    """
    archive_id, snapshot_id = backup_trace(archive).cluster_id, backup_trace(snapshot).cluster_id
    if archive_id != snapshot_id:
        order = list(own.periods)
        return order.index(archive_id) < order.index(snapshot_id)
    revision = archive.revisions[0]
    if not is_live and revision and snapshot.revision and revision != snapshot.revision:
        return revision > snapshot.revision
    return is_live or archive.moments[-1][1] > snapshot.time


def _find_point_in_time_source(search: _Search, own: OwnBackups, moment: float, others: t.Sequence[Trace]) -> Source:
    """Return the source for a point-in-time recovery from the WAL archive of the cluster that served at ``moment``.

    Among equal archives, the host whose newest snapshot is closest before ``moment`` wins, because it has the least WAL
    to replay.

    :param others: the other clusters with backups, which the error message offers.
    :raises InvalidInput: no host's WAL archive covers the point in time.
    """
    covering = [
        (host, archive)
        for host, archive in own.backups
        if moment < own.periods[backup_trace(archive).cluster_id]
        if any(since <= moment < _estimate_read_time(search, host, until) + 1 for since, until in archive.moments)
    ]
    if not covering:
        kept = restorable_text(own.spans)
        older = [other for other in others if other.first <= moment]
        kept += f" {_describe_other_backups(older, search.now, 'TIME@ID')}." if older else ""
        raise make_fatal_error("etcd_restore/moment", moment=time_text(moment), kept=kept)
    best = _sort_archives(covering, own, lambda archive: archive.time if archive.time <= moment else 0.0)[0]
    return _make_archive_source(search, moment, *best)


def _estimate_read_time(search: _Search, host: str, written: float) -> float:
    """Estimate the time up to which a host has read its WAL, if its archive ends at the time ``written``.

    All times are in seconds since the epoch.
    """
    is_archiving = search.archive_interval_seconds(host) > 0
    return search.now if is_archiving and search.now - written < _MAX_ARCHIVE_LAG_SECONDS else written


def _make_snapshot_source(search: _Search, host: str, backup: ObservedBackup) -> Source:
    """Return the source for a snapshot on a host, or on the controller if ``host`` is empty."""
    text = _describe_snapshot(
        f"{backup.path} on {host}" if host else backup.path, search.now - backup.time, backup.revision
    )
    names = ("time", "revision", "version", "size", "has_peer_tls", "compaction")
    shown = {name: getattr(backup, name) for name in names}
    origin = Position(backup_trace(backup).cluster_id, backup.revision)
    if not host:
        return Source("controller", text, backup.path, origin=origin, **shown)
    return Source("file", text, search.passing, host, backup.path, origin=origin, **shown)


def _make_archive_source(search: _Search, moment: float, host: str, backup: ObservedBackup) -> Source:
    """Return the source that restores a point in time from the WAL archive on a host."""
    lowest, highest = backup.revisions
    revision = f"revision {lowest:,}" + ("" if highest else " or later")
    if lowest < highest:
        revision = f"a single revision between {lowest:,} and {highest:,}"
    parts = (time_text(moment), f"{duration_text(max(search.now - moment, 0))} ago", revision if lowest else "")
    text = ", ".join([*filter(None, parts), f"from the WAL archive on {host}"])
    # The directory cannot be derived from ``backup.path``, which is empty if the host has no snapshot yet.
    directory = search.backup_dirs.get(host, "")
    origin = Position(backup_trace(backup).cluster_id, lowest, backup.term, backup.reached)
    source = Source("moment", text, search.passing, host, directory, moment, lowest, backup.version, moment=moment)
    return dataclasses.replace(
        source, size=backup.size, origin=origin, has_peer_tls=backup.has_peer_tls, compaction=backup.compaction
    )


def _describe_snapshot(path: str, age: float, revision: int) -> str:
    """Describe a snapshot, such as ``PATH, 3 h old, revision 1,234``. ``age`` is in seconds."""
    return f"{path}, {duration_text(max(age, 0))} old" + (f", revision {revision:,}" if revision else "")
