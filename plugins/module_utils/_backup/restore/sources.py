# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Build the snapshot for a restore from a member's data, a backup, the WAL archive or a restic repository."""

from __future__ import annotations

import dataclasses
import math
import time
import typing as t

from ..._core.branches import Position
from ..._core.duration import time_text, utc_text
from ..._core.errors import InvalidInput, Refused
from ..._core.lineage import CLOCK_SKEW_SECONDS, is_in_future
from ..._core.model import RunCommand
from ..formats.convert import convert
from ..point_in_time import write_snapshot_from_archive, write_snapshot_from_repository
from ..salvage import salvage_snapshot
from ..schedule import Schedule
from ..snapshot.binaries import Binaries, instance_binaries
from ..snapshot.files import Snapshot
from ..snapshot.verification import Cluster
from ..wal_archive.candidates import clusters_text
from ..wal_archive.own_backups import Compared
from ..wal_archive.stored import find_cluster_backups
from .provided_files import ProvidedHistory, history_path, write_history
from .request import RestoreRequest, Result

_MAX_ARCHIVE_AGE_SECONDS = 60.0


def build_snapshot(request: RestoreRequest, programs: Binaries, file: str, run: RunCommand) -> Result:
    """Write the snapshot from the requested source to ``file``, and return fields for the module's result."""
    if request.source == "data":
        return _build_from_data(request, programs, file)
    if request.source == "convert":
        note = convert(request.snapshot, file, lambda: programs)
        return {"progress": f"cluster {request.cluster}: {note}"} if note else {}
    if request.source == "restic":
        return _build_from_repository(request, programs, file)
    return _build_from_archive(request, programs, file, run)


def _build_from_data(request: RestoreRequest, programs: Binaries, file: str) -> Result:
    """Build the snapshot from the surviving data of this host's member."""
    allow_data_loss = request.allow_data_loss or request.check_mode
    salvaged = salvage_snapshot(programs, request.surviving_places, file, allow_data_loss=allow_data_loss)
    text = f"cluster {request.cluster}: revision {salvaged.revision:,} comes back from the {salvaged.source}"
    return {"progress": text + (f". Later writes may be lost, because {salvaged.loss}" if salvaged.loss else "")}


def _build_from_archive(request: RestoreRequest, programs: Binaries, file: str, run: RunCommand) -> Result:
    """Build the snapshot from this host's WAL archive, which first receives the latest entries if they are needed.

    :raises Refused: the request is for the complete archive, but the restore would lose writes.
    """
    began = time.time()
    if request.moment is None or request.moment > _archived_until(request):
        Schedule(request.service, request.config_dir, run).flush_wal_archive()
    snapshot = write_snapshot_from_archive(
        programs,
        request.backups,
        request.cluster,
        file,
        request.moment,
        lambda: Cluster(_with_connection(programs, request)),
        request.identity.ids,
    )
    if request.complete:
        verify_timeline(snapshot, _archived_until(request), began)
        verify_archive_age(snapshot.time, began, request.service)
    return {"snapshot": dataclasses.asdict(snapshot)}


def _with_connection(programs: Binaries, request: RestoreRequest) -> Binaries:
    """Return the same binaries with the instance's connection and the request's login, but without their ``owner``."""
    login = {"ETCDCTL_USER": request.user, "ETCDCTL_PASSWORD": request.password} if request.user else {}
    return Binaries(programs.directory, {**instance_binaries(request.config_dir).connection, **login})


def _archived_until(request: RestoreRequest) -> float:
    """Return the Unix time at which the cluster's latest WAL archive on this host ends, or 0 without an archive."""
    kept = find_cluster_backups(request.backups, request.cluster, request.identity.ids)
    ends = (chain.pieces[-1].until for chain in kept.chains)
    return max((until for until in ends if not is_in_future(until, time.time())), default=0.0)


def verify_timeline(furthest: Snapshot, archived_until: float, now: float) -> None:
    """Check that ``furthest``, the most advanced archived state, is on the timeline that is being archived now.

    :param archived_until: the time at which the latest WAL archive ends. Like ``now``, it is in seconds since the
        epoch.
    :raises Refused: ``furthest`` is more than a minute old, although ``archived_until`` is within the last minute. A
        timeline that has ended then goes further, for example because the member's data was reset to an older copy.
    """
    if furthest.time < now - _MAX_ARCHIVE_AGE_SECONDS <= archived_until:
        raise Refused(
            f"The cluster had revision {furthest.revision:,} at {time_text(furthest.time)}, and has since continued "
            "from an older state. Neither state has all writes.",
            remedy=f"Choose a state: -e etcd_restore={utc_text(furthest.time)}, or "
            f"-e etcd_restore={utc_text(archived_until)}.",
        )


def verify_archive_age(reached: float, now: float, service: str) -> None:
    """Check that the WAL archive, which ends at the time ``reached``, is at most a minute behind ``now``.

    :param reached: a time in seconds since the epoch, like ``now``.
    :raises Refused: the archive ends earlier, so restoring it would lose writes.
    """
    if reached < now - _MAX_ARCHIVE_AGE_SECONDS:
        raise Refused(
            f"The WAL archive on this host ends at {time_text(reached)}, so a restore would lose all later writes.",
            remedy=f"Check `journalctl --unit={service}-backup-log` on this host. To restore anyway, add "
            f"-e etcd_restore={utc_text(math.ceil(reached))}.",
        )


def _build_from_repository(request: RestoreRequest, programs: Binaries, file: str) -> Result:
    """Build the snapshot from the restic repository, and write the new cluster's history next to ``file``.

    :raises Refused: a copy would overwrite its original.
    """
    if not request.restic:
        raise InvalidInput(
            "etcd_backup_restic is empty, so there is no repository to restore from.",
            remedy="Set it to the value that it had when the backups were taken.",
        )
    name, moment = request.cluster, request.moment
    repository, planned = request.open_repository(), request.planned
    source = repository.find_own_cluster()
    if planned.overwrites_original(source):
        raise Refused(
            f"The hosts have data of the cluster {planned.hosts.cluster_id}, so the copy would overwrite its original.",
            remedy="Use an inventory with other hosts, or name another cluster: -e etcd_restore=restic@ID",
        )
    snapshot = write_snapshot_from_repository(programs, repository, name, file, moment)
    source = dataclasses.replace(source, identity=dataclasses.replace(snapshot.trace.identity, ids=source.identity.ids))
    former_ids, branches = planned.build_lineage(source, Position(snapshot.trace.cluster_id, snapshot.revision))
    write_history(history_path(file), ProvidedHistory(former_ids, branches))
    text = f"cluster {name}: the snapshot belongs to {snapshot.trace.identity.label}"
    text += later_backup_text(snapshot, repository.compared) if moment is None else ""
    if repository.unread:
        text += f". A newer backup may have been skipped, because {repository.unread}"
    others = repository.list_other_clusters()
    if others:
        text += f". The repository also has backups of {clusters_text(others, time.time())}"
        text += "" if repository.is_named else f". If you meant another cluster, name its ID: {repository.option}"
    return {"snapshot": dataclasses.asdict(snapshot), "progress": text}


def later_backup_text(restored: Snapshot, compared: t.Iterable[Compared]) -> str:
    """Return a note about a backup that has a later timestamp than the restored snapshot, but a lower revision.

    The note is meant to be appended to a sentence, and is empty if there is no such backup.
    """
    behind = (each for each in compared if 0 < each.revision < restored.revision)
    later = [each for each in behind if each.time > restored.time + CLOCK_SKEW_SECONDS]
    if not later:
        return ""
    last = max(later, key=lambda each: (each.is_log, each.time))
    if last.is_log:
        advice = f"use -e etcd_restore=restic@{utc_text(last.time)}"
    else:
        advice = f"run `restic restore {last.entry_id[:8]} --target DIR`, and set etcd_restore to the resulting file"
    return (
        f". A backup of {time_text(last.time)} has a later timestamp, but only has revision {last.revision:,}. "
        "Either the clock was ahead at that time, or the machines were later reset to a disk image. To restore that "
        f"backup instead, {advice}"
    )
