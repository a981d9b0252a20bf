# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the snapshot, WAL archive or surviving data that ``etcd_restore`` selects.

This module runs on the controller.
"""

from __future__ import annotations

import contextlib
import dataclasses
import os
import re
import typing as t

from ...module_utils._backup.snapshot.files import Snapshot, snapshots
from ...module_utils._backup.snapshot.order import Age, RaftState, is_in_future, sort_newest_first
from ...module_utils._backup.wal_archive.candidates import (
    Candidate,
    belongs_to,
    candidates,
    clusters_text,
    find_replaced_clusters,
    owner_among,
)
from ...module_utils._backup.wal_archive.pieces import restorable_text
from ...module_utils._backup.wal_archive.stored import ClusterBackups, list_cluster_backups
from ...module_utils._core.duration import duration_text, parse_duration, parse_time_or_none, time_text
from ...module_utils._core.errors import InvalidInput
from ...module_utils._core.identity import Identity, known_ids, matching_identities, peer_addresses
from ...module_utils._core.model import ObservedBackup, ObservedData
from ...module_utils._data_directory.datadir import is_staging_path
from .._ansible.compat import ansible_setting
from .._ansible.inventory_dir import existing_path
from .._ansible.leftovers import process_mark
from .._desired.errors import fatal
from .._desired.variables import ObservedHosts
from .._planner.plan import Source

LATEST, SURVIVORS, RESTIC = "latest", "survivors", "restic"
_WITH_CLUSTER_ID = re.compile(r"(latest|survivors|restic(?:@.+)?|\d{4}-.+)@([0-9a-f]{6,16})")
_DAY = re.compile(r"\d{4}-\d\d-\d\d\Z")
_FAR_FUTURE_SECONDS = 1e11  # seconds since the epoch
_MAX_CLOCK_SKEW_SECONDS = 60.0  # how far the clocks of hosts may differ
_MAX_ARCHIVE_LAG_SECONDS = (
    3600.0  # A host may have read more of its WAL than it has archived. It archives the rest before a restore.
)

HostBackup = t.Tuple[str, ObservedBackup]  # the host is empty for the controller


def is_snapshot_path(setting: str) -> bool:
    """Return whether a value of ``etcd_restore`` is the path of a snapshot on the controller.

    Any value is a path unless it is empty, ``latest``, ``survivors``, ``restic`` or a point in time, with or without an
    ``@`` suffix. The file need not exist.

    :raises InvalidInput: the value looks like a time, but that time does not exist or is ambiguous.
    """
    setting = _split_cluster_id(setting)[0]
    word = setting.partition("@")[0]
    return word not in ("", LATEST, SURVIVORS, RESTIC) and _parse_point_in_time(setting) is None


def point_in_time_to_restore(setting: str) -> float | None:
    """Return the point in time that a value of ``etcd_restore`` selects, in seconds since the epoch.

    Hosts compare their WAL archives at that time. ``latest`` gives a time in the far future, and the suffix ``@ID`` is
    ignored. Any other value that is not a valid time, including ``restic@TIME``, gives ``None``.
    """
    setting = _split_cluster_id(setting)[0]
    with contextlib.suppress(ValueError):  # the plan reports an invalid time
        return _FAR_FUTURE_SECONDS if setting == LATEST else parse_time_or_none(setting)
    return None


def _split_cluster_id(setting: str) -> tuple[str, str]:
    """Split a value of ``etcd_restore`` into what to restore and the cluster ID after ``@``, which may be empty.

    Only 6 to 16 hexadecimal digits count as an ID, and a path is never split.
    """
    match = _WITH_CLUSTER_ID.fullmatch(setting)
    return (match[1], match[2]) if match else (setting, "")


def _parse_point_in_time(setting: str) -> float | None:
    """Parse a date and time into seconds since the epoch. Return ``None`` if the string has another format.

    A time without a time zone is the controller's local time. A date alone gives ``None``.

    :raises InvalidInput: the time does not exist or is ambiguous.
    """
    try:
        return parse_time_or_none(setting)
    except ValueError as error:
        raise InvalidInput(f"etcd_restore: {error}.") from error


def find_source(
    setting: str, cluster: str, observed: ObservedHosts, directory: str, identity: Identity, log_every: str = "1m"
) -> Source:
    """Return the source that a value of ``etcd_restore`` selects. Its ``kind`` is empty if no source is found.

    The value is one of the following. Except after a path, the suffix ``@ID`` chooses a cluster.

    * ``survivors``: the most advanced data on the hosts.
    * ``restic`` or ``restic@TIME``: the restic repository, which is not read yet.
    * ``latest`` or a point in time: the cluster's backups on the hosts and in ``directory``.
    * The path of a snapshot on the controller.

    For ``latest`` or a point in time, the source has no ``kind``, and its text lists the clusters that have backups, in
    two cases. Either backups exist, but ``own_backups`` selects none. Or no ID was chosen, and the cluster on the hosts
    seems to have replaced another cluster with backups recently.

    :param cluster: the cluster's name.
    :param directory: the directory with copies of snapshots on the controller.
    :param identity: the cluster's identity, by which its backups are recognized.
    :param log_every: how often hosts write to their WAL archives, as a duration such as ``1m``.
    :raises InvalidInput: the value is empty or invalid, its file cannot be read, ``directory`` cannot be read for
        ``latest``, no WAL archive covers the point in time, or the survivors have data of several clusters.
    """
    now = max(candidate.clock for candidate in observed.values())
    # A snapshot from a host passes through the run's temporary directory. The run is this process's parent.
    temporary: str = ansible_setting("DEFAULT_LOCAL_TMP")
    passing = os.path.join(
        temporary, f"restore-{cluster.replace(os.sep, '_')}{process_mark(os.getppid())}", "restore.db"
    )
    setting, named = _split_cluster_id(setting)
    if setting == SURVIVORS:
        return _find_survivor_source(observed, passing, identity, named, now)
    wanted = Identity((named,)) if named else identity
    word, at, when = setting.partition("@")
    if word == RESTIC:
        source = _make_restic_source(when if at else None, passing, now)
        foreign = f"{cluster} ({named})" if named and named not in identity.ids else ""
        return dataclasses.replace(source, identity=wanted, former_ids=identity.ids, foreign=foreign)
    moment = None if setting == LATEST else _parse_point_in_time(setting)
    if setting == LATEST or moment is not None:
        if setting == LATEST:
            _verify_readable(existing_path(directory))
        copied = list_cluster_backups(existing_path(directory), cluster)
        kept = [*list_host_backups(observed), *_list_newest_copies(copied)]
        owner, own = own_backups(wanted, kept)
        found = candidates([*_list_host_candidates(cluster, observed), *_list_copy_candidates(cluster, copied)])
        others = [each for each in found if not belongs_to(each.identity, owner)]
        asked_for = next((each for each in found if each not in others), None) if own else None
        if found and (asked_for is None or (identity.ids and not named and find_replaced_clusters(asked_for, others))):
            return Source(text=clusters_text(found, now))
        given = (own, observed, passing, now)
        source = (
            _find_latest_source(*given, log_every)
            if moment is None
            else _find_point_in_time_source(moment, others, *given)
        )
        return _with_owner(source, cluster, identity, owner, others, now) if own else source
    if not setting:
        raise fatal("etcd_restore/empty")
    if _DAY.match(setting):
        raise fatal("etcd_restore/day", day=setting)
    path = existing_path(os.path.abspath(os.path.expanduser(setting)))
    try:
        file = os.stat(path)
    except OSError as error:
        raise fatal("etcd_restore/unreadable", path=path, error=error.strerror) from error
    for candidate in snapshots(os.path.dirname(path)):
        if candidate.path == path:
            text = _describe_snapshot(path, now - candidate.time, candidate.revision)
            source = Source("controller", text, path, **_snapshot_fields(candidate))
            return _with_owner(source, candidate.cluster, identity, ClusterBackups((), (candidate,)).identity)
    text = _describe_snapshot(path, now - file.st_mtime, 0)
    return Source("controller", text, path, time=file.st_mtime, size=file.st_size, former_ids=identity.ids)


def _verify_readable(directory: str) -> None:
    """Raise ``InvalidInput`` if the directory with snapshot copies exists but cannot be listed.

    Such a directory may contain the latest snapshot.
    """
    try:
        os.listdir(directory)
    except FileNotFoundError:
        return
    except OSError as error:
        raise fatal("etcd_restore/copies", path=directory, error=error.strerror) from error


def list_host_backups(observed: ObservedHosts) -> t.Iterator[HostBackup]:
    """Yield a (host, backup) pair for the backups on each host, including backups of other clusters with this name.

    A backup is skipped if it has no snapshot, no time range in a WAL archive, and no reported damage.
    """
    for host, candidate in observed.items():
        for backup in (*([candidate.backup] if candidate.backup is not None else []), *candidate.other_backups):
            if backup.time or backup.moments or backup.damaged:
                yield host, backup


def _list_newest_copies(copied: t.Iterable[ClusterBackups]) -> t.Iterator[HostBackup]:
    """Yield the newest snapshot of each cluster in ``copied`` that has a snapshot, paired with an empty host name."""
    for kept in copied:
        for newest in kept.snapshots[:1]:
            yield "", ObservedBackup(newest.path, newest.member, **_snapshot_fields(newest), identity=kept.identity)


def _snapshot_fields(taken: Snapshot | ObservedBackup) -> dict[str, t.Any]:
    """Return the time, revision, version and size of a snapshot, as keyword arguments."""
    return {name: getattr(taken, name) for name in ("time", "revision", "version", "size")}


def own_backups(cluster: Identity, kept: t.Sequence[HostBackup]) -> tuple[Identity, list[HostBackup]]:
    """Return the cluster's identity, extended by what its backups record, and the backups that belong to the cluster.

    If no backup matches the identity but only one cluster has backups, that cluster's identity and backups are
    returned. Otherwise, the list is empty unless the backups of exactly one cluster match.
    """
    owner = owner_among(cluster, [backup.identity for _host, backup in kept])
    if owner is None:
        return cluster, []
    return owner, [pair for pair in kept if belongs_to(pair[1].identity, owner)]


def _list_host_candidates(cluster: str, observed: ObservedHosts) -> t.Iterator[Candidate]:
    """Yield a candidate for each backup on the hosts, with the time range that the backup covers.

    The range spans the snapshot and the WAL archive, in seconds since the epoch. Both ends are 0 if there is neither.

    :param cluster: the cluster name that all candidates get.
    """
    for _host, backup in list_host_backups(observed):
        times = [*(moment for span in backup.moments for moment in span), *([backup.time] if backup.time else [])]
        yield Candidate(cluster, backup.identity, min(times, default=0.0), max(times, default=0.0), backup.revision)


def _list_copy_candidates(cluster: str, copied: t.Iterable[ClusterBackups]) -> t.Iterator[Candidate]:
    """Yield a candidate for each cluster that has snapshot copies on the controller, with their time range."""
    for kept in copied:
        if kept.snapshots:
            newest = kept.snapshots[0]
            yield Candidate(cluster, kept.identity, kept.snapshots[-1].time, newest.time, newest.revision)


def _others_text(others: t.Iterable[Candidate], now: float, setting: str) -> str:
    """Return sentences that list the backups of other clusters, and the option that chooses among them.

    :param now: the current time, in seconds since the epoch.
    :param setting: the value of ``etcd_restore`` to suggest, such as ``latest@ID``.
    """
    return f"There are also backups of {clusters_text(others, now)}. To choose one: -e etcd_restore={setting}"


def _with_owner(
    source: Source, name: str, cluster: Identity, owner: Identity, others: t.Sequence[Candidate] = (), now: float = 0.0
) -> Source:
    """Return the source with ``owner`` as its identity, and with the cluster IDs that the restored cluster remembers.

    The source's text names the owner, unless the owner is certainly ``cluster``, and lists the ``others`` with backups.
    ``foreign`` is set if the owner is certainly another cluster.

    ``former_ids`` has the IDs of ``cluster``. The owner's IDs are added if both identities share an ID or a peer
    address. A cluster therefore remembers the IDs of its backup even if it was recreated on its hosts in the meantime,
    but not the IDs of another cluster.

    :param name: the owner's cluster name.
    :param cluster: the identity of the cluster that is restored.
    :param owner: the identity of the cluster that made the backup.
    :param now: the current time, in seconds since the epoch. It is only used to describe the ``others``.
    """
    same, described = cluster.is_same(owner), f"{name} ({owner.label})"
    is_own = same or dataclasses.replace(cluster, ids=()).is_same(owner)
    text = str(source) if same else f"{source}, of the cluster {described}"
    text += f" ({_others_text(others, now, 'latest@ID')})" if others else ""
    return dataclasses.replace(
        source,
        text=text,
        identity=owner,
        former_ids=known_ids([*cluster.ids, *(owner.ids if is_own else ())]),
        foreign=described if same is False else "",
    )


def _make_restic_source(when: str | None, passing: str, now: float) -> Source:
    """Return a source in the restic repository: the point in time ``when``, or the newest state if that is ``None``.

    :param when: a time as the user writes it in ``etcd_restore``.
    :param passing: the temporary file on the controller through which the snapshot is copied.
    :param now: the current time, in seconds since the epoch, which is the ``time`` of the newest state.
    :raises InvalidInput: ``when`` is not a valid time.
    """
    if when is None:
        return Source("restic", "the newest snapshot and WAL archive in the restic repository", passing, time=now)
    moment = _parse_point_in_time(when)
    if moment is None:
        raise fatal("etcd_restore/time", when=when)
    return Source("restic", f"{time_text(moment)}, from the restic repository", passing, time=moment, moment=moment)


def _find_latest_source(
    own: t.Sequence[HostBackup], observed: ObservedHosts, passing: str, now: float, log_every: str
) -> Source:
    """Return the source with the newest state: a snapshot on a host or the controller, or a WAL archive that is newer.

    The newest snapshot is compared with the archive that has the highest term and index. The archives of hosts that
    missed the last restore are ignored. An archive is replayed to its end. The source has no ``kind`` if there is
    neither a snapshot nor an archive.

    :param own: the cluster's backups as (host, backup) pairs. The host is empty for a copy on the controller.
    :param passing: the temporary file on the controller through which a host's snapshot is copied.
    :param now: the current time, in seconds since the epoch.
    :param log_every: how often hosts write to their archives. An archive is live if its host still has data and wrote
        to the archive within this interval plus a minute. A live archive wins over a snapshot with the same cluster ID.
    """
    newest = newest_snapshot(own, now)
    former = _find_hosts_that_missed_restore(observed, _FAR_FUTURE_SECONDS)
    archived = [
        ((backup.term, backup.reached), backup.moments[-1][1], host, backup)
        for host, backup in own
        if backup.moments and host not in former
    ]
    if newest is None and not archived:
        return Source()
    _state, until, host, backup = max(archived, key=_candidate_sort_key, default=((), 0.0, "", ObservedBackup()))
    data = observed[host].data if host else None
    # A host without data has stopped archiving its WAL.
    reads = data is not None and data.initialised and not is_staging_path(data.path)
    unwritten = _MAX_CLOCK_SKEW_SECONDS
    with contextlib.suppress(ValueError):  # archiving is off, or the plan reports the invalid value
        unwritten += parse_duration(log_every)
    is_live = reads and now - until < unwritten
    if newest is None or (
        archived and _is_archive_newer(backup, newest[1], now if is_live else until, is_live=is_live)
    ):
        reached = _estimate_read_time(until, now) if reads else until
        return dataclasses.replace(_make_archive_source(reached, host, backup, passing, now), moment=0.0)
    host, backup = newest
    text = _describe_snapshot(f"{backup.path} on {host}" if host else backup.path, now - backup.time, backup.revision)
    if not host:
        return Source("controller", text, backup.path, **_snapshot_fields(backup))
    return Source("file", text, passing, host, backup.path, **_snapshot_fields(backup))


def newest_snapshot(own: t.Iterable[HostBackup], now: float) -> HostBackup | None:
    """Return the (host, backup) pair of the snapshot with the newest state, or ``None`` if there is no snapshot.

    Snapshots from after a restore win over snapshots from before it. With the same cluster ID, the revision decides,
    and then the time. Between unrelated cluster IDs, the time decides. A time in the future counts as the oldest time.

    :param now: the current time, in seconds since the epoch.
    """

    def age_of(pair: HostBackup) -> Age:
        """Return a snapshot's cluster IDs, revision and time for sorting. A time in the future counts as 0."""
        backup = pair[1]
        taken = 0.0 if is_in_future(backup.time, now) else backup.time
        return Age(backup.identity.ids, RaftState(backup.revision), taken)

    by_host = sorted((pair for pair in own if pair[1].time), key=lambda pair: pair[0])
    return next(iter(sort_newest_first(by_host, age_of)), None)


def _is_archive_newer(log: ObservedBackup, snapshot: ObservedBackup, until: float, *, is_live: bool) -> bool:
    """Return whether a WAL archive that ends at ``until`` has a newer state than a snapshot.

    With the same cluster ID, a live archive is always newer, because the host writes what it has read before the
    archive is used. For any other archive with that ID, the lower of ``log.revisions`` is compared with the snapshot's
    revision. If the cluster IDs differ, or the revisions are equal or unknown, the times are compared.

    :param log: the backup with the WAL archive.
    :param until: a time in seconds since the epoch.
    :param is_live: whether the host is still archiving its WAL.
    """
    revision = log.revisions[0]
    if log.identity.ids[:1] == snapshot.identity.ids[:1]:
        if is_live:
            return True
        if revision and snapshot.revision and revision != snapshot.revision:
            return revision > snapshot.revision
    return until > snapshot.time


def _candidate_sort_key(candidate: tuple[t.Any, ...]) -> tuple[t.Any, ...]:
    """Return the sort key of a candidate: the tuple without its last element, the backup."""
    return candidate[:-1]


def _find_point_in_time_source(
    moment: float,
    others: t.Sequence[Candidate],
    own: t.Sequence[HostBackup],
    observed: ObservedHosts,
    passing: str,
    now: float,
) -> Source:
    """Return the source for a point-in-time recovery from the WAL archive of a host that covers the time ``moment``.

    Hosts that missed a restore before that time are ignored. An archive that was written within
    ``_MAX_ARCHIVE_LAG_SECONDS`` counts as reaching ``now``. The archive with the highest term and index wins. Among
    equal archives, the host whose newest snapshot is closest before ``moment`` wins, because it has the least WAL to
    replay.

    :param moment: the point in time to restore, in seconds since the epoch, like ``now``.
    :param others: the backups of other clusters, which the error message offers.
    :param own: the cluster's backups as (host, backup) pairs.
    :param passing: the temporary file on the controller through which the snapshot is copied.
    :raises InvalidInput: no host's WAL archive covers the point in time.
    """
    former = _find_hosts_that_missed_restore(observed, moment)
    backups = [(host, backup) for host, backup in own if host not in former]
    hosts = [
        (backup.term, backup.reached, backup.time if backup.time <= moment else 0.0, host, backup)
        for host, backup in backups
        if any(since <= moment < _estimate_read_time(until, now) + 1 for since, until in backup.moments)
    ]
    if not hosts:
        kept = restorable_text(span for _host, backup in backups for span in backup.moments)
        older = [other for other in others if other.first <= moment]
        kept += f" {_others_text(older, now, 'TIME@ID')}." if older else ""
        raise fatal("etcd_restore/moment", moment=time_text(moment), kept=kept)
    *_state, host, backup = max(hosts, key=_candidate_sort_key)
    return _make_archive_source(moment, host, backup, passing, now)


def _find_hosts_that_missed_restore(observed: ObservedHosts, moment: float) -> set[str]:
    """Return the hosts whose data has another cluster ID than the data of the last restore.

    Such a host missed the restore, and still archives the WAL of the previous cluster. The result is empty if there was
    no restore, or if the last restore happened after ``moment``, in seconds since the epoch. The staged data of an
    interrupted restore is ignored, unless there is no other data.
    """
    data_by_host = _without_staged_data(
        {host: candidate.data for host, candidate in observed.items() if candidate.data.cluster_id}
    )
    if max((data.restored for data in data_by_host.values()), default=0) > moment:
        return set()
    return set(data_by_host) - set(_without_data_before_restore(data_by_host))


def _without_staged_data(data_by_host: dict[str, ObservedData]) -> dict[str, ObservedData]:
    """Return the data by host without the staged data of an interrupted restore, unless there is no other data."""
    return {host: data for host, data in data_by_host.items() if not is_staging_path(data.path)} or data_by_host


def _without_data_before_restore(data_by_host: t.Mapping[str, ObservedData]) -> t.Mapping[str, ObservedData]:
    """Return only the data, by host, that has the newest cluster ID if a restore created that ID, or else all data.

    A cluster ID is newer than the IDs that it had before a restore. Between unrelated IDs, the time of the restore
    decides.
    """
    ordered = sort_newest_first(data_by_host.values(), lambda data: Age(data.ids, RaftState(), data.restored))
    last = next(iter(ordered), None)
    if last is None or not last.restored:
        return data_by_host
    return {host: data for host, data in data_by_host.items() if data.cluster_id == last.cluster_id}


def _estimate_read_time(written: float, now: float) -> float:
    """Estimate the time up to which a host has read its WAL, if its archive ends at the time ``written``.

    Returns ``now`` if the archive was written within ``_MAX_ARCHIVE_LAG_SECONDS``, and otherwise ``written``. All times
    are in seconds since the epoch.
    """
    return now if now - written < _MAX_ARCHIVE_LAG_SECONDS else written


def _make_archive_source(moment: float, host: str, backup: ObservedBackup, passing: str, now: float) -> Source:
    """Return the source that restores a point in time from the WAL archive on a host.

    The source has the kind ``moment``. Its ``place`` is the backup's directory, and its ``revision`` is the lower of
    ``backup.revisions``.

    :param moment: the point in time to restore, in seconds since the epoch, like ``now``.
    :param passing: the temporary file on the controller through which the snapshot is copied.
    """
    lowest, highest = backup.revisions
    revision = f"revision {lowest:,}" + ("" if lowest == highest else f" to {highest:,}" if highest else " or later")
    parts = (time_text(moment), f"{duration_text(max(now - moment, 0))} ago", revision if lowest else "")
    text = ", ".join([*filter(None, parts), f"from the WAL archive on {host}"])
    directory = os.path.dirname(backup.path)
    return Source(
        "moment", text, passing, host, directory, moment, lowest, backup.version, moment=moment, size=backup.size
    )


def _describe_snapshot(path: str, age: float, revision: int) -> str:
    """Describe a snapshot, such as ``PATH, 3 h old, revision 1,234``. ``age`` is in seconds.

    A revision of 0 (unknown) is omitted.
    """
    return f"{path}, {duration_text(max(age, 0))} old" + (f", revision {revision:,}" if revision else "")


def _find_survivor_source(observed: ObservedHosts, passing: str, cluster: Identity, named: str, now: float) -> Source:
    """Return the source for the surviving data with the highest term and index. Without data, its ``kind`` is empty.

    Only initialized data with WAL entries counts, and not the data of an unused server that a package has started. The
    following data is then dropped, in this order:

    1. The staged data of an interrupted restore, unless there is no other data.
    2. Data that was restored from survivors but never used, while the previous cluster advanced.
    3. Data from before the last restore.

    Among equal data, the first host in ``observed`` wins. The source remembers the cluster IDs of the chosen data, and
    also the IDs of ``cluster`` if both share an ID.

    :param passing: the temporary file on the controller through which the data is copied.
    :param named: if not empty, only data that has this current or previous cluster ID counts.
    :param now: the current time, in seconds since the epoch, which becomes the source's ``time``.
    :raises InvalidInput: ``named`` is empty, and the hosts have data of several clusters.
    """
    data_by_host = {
        host: host_observed.data
        for host, host_observed in observed.items()
        if host_observed.data.initialised and host_observed.data.last_index and not host_observed.unused
        if named in ("", *host_observed.data.ids)
    }
    if not data_by_host:
        return Source()
    data_by_host = _without_staged_data(data_by_host)
    owners = matching_identities(Identity(), map(_identify_data, data_by_host.values()))
    if len(owners) > 1 and not named:
        listed = ", ".join(f"{data.cluster_id} on {host}" for host, data in data_by_host.items())
        raise fatal("etcd_restore/clusters", listed=listed)
    current = {host: data for host, data in data_by_host.items() if not _is_outdated(data, data_by_host.values())}
    candidates = _without_data_before_restore(current)
    host, data = max(candidates.items(), key=lambda item: (item[1].last_term, item[1].last_index or 0))
    text = f"the surviving data on {host} (term {data.last_term}, index {data.last_index:,})"
    remembered = cluster.ids if not set(data.ids).isdisjoint(cluster.ids) else ()
    former_ids = known_ids([*data.ids, *remembered])
    source = Source("data", text, passing, host, data.path, now, size=observed[host].db_size, former_ids=former_ids)
    return dataclasses.replace(source, former_end=(data.last_term, data.last_index or 0))


def _is_outdated(copy: ObservedData, everything: t.Iterable[ObservedData]) -> bool:
    """Return whether ``copy`` was restored from survivors but never used, while the previous cluster advanced.

    That is the case if ``copy`` is still in term 1, and some data in ``everything`` has the previous cluster ID of
    ``copy`` and a higher term and index than the survivor had at the restore.
    """
    former = [data for data in everything if (data.cluster_id,) == copy.former_ids[:1]]
    reached = max(((data.last_term, data.last_index or 0) for data in former), default=(0, 0))
    return copy.last_term == 1 and any(copy.former_end) and reached > copy.former_end


def _identify_data(data: ObservedData) -> Identity:
    """Return the identity of the cluster that the data belongs to: its cluster IDs and its peer addresses.

    Older releases of the collection did not record which IDs a cluster had before a restore. Such data is identified by
    its addresses alone.
    """
    ids = () if data.restored and not data.former_ids else known_ids(data.ids)
    return Identity(ids, peer_addresses(url for urls in data.peer_urls.values() for url in urls))
