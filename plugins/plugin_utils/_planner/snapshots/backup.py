# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the member that takes a snapshot: for a backup, and after a change of the minor version."""

from __future__ import annotations

import dataclasses

from ....module_utils._core.model import Desired, Status
from ....module_utils._core.unrequested_snapshots import AFTER, Origin
from ....module_utils._core.version import Version
from ..checks.preflight import prefer_denied_access
from ..draft import Draft
from ..messages import PlanWarning, make_refusal_error
from ..plan import BACKUP, CONVERGE, Plan, Step, Turn
from ..refusals import make_refusal
from ..step_options import BackupDestination, BackupOptions
from ..view import ClusterView
from .v2_keys import describe_omitted_v2_keys


def draft_backup(view: ClusterView) -> Draft:
    """Draft a snapshot by one healthy voter whose backup directory responds, preferably a follower.

    :raises PlanRefused: no voter is healthy, or the backup directory of every healthy voter does not respond.
    """
    voters = view.healthy_voters()
    if not voters:
        outage = make_refusal("no-healthy-member/backup", view.options.cluster)
        raise make_refusal_error(view, *prefer_denied_access(view, outage))
    writers = _find_snapshot_writers(view)
    if not writers:
        hosts = ", ".join(desired.host for desired, _status in voters)
        raise make_refusal_error(view, make_refusal("backup-directory-unresponsive", view.options.cluster, hosts=hosts))
    step = Step(view.choose_follower(writers), BACKUP, "", options=BackupOptions())
    warnings = [PlanWarning(text) for text in describe_omitted_v2_keys(view.observed)]
    return Draft(view, BACKUP, [Turn((step,), "the snapshot is compared with the members' data")], warnings)


def append_version_backup(view: ClusterView, plan: Plan) -> Plan:
    """Return the plan with final backup turns if scheduled backups are from another minor version than the desired one.

    Every host whose backup is from a later minor version takes a new backup, because a release cannot read the
    databases of a later release. An upgrade adds no backup to the default schedule, which has no WAL archive to
    replay.
    """
    backups = {}
    for host, observed in view.observed.items():
        if observed.backup is not None and observed.backup.scheduled:
            version = Version.parse_or_none(observed.backup.version)
            if version is not None:
                backups[host] = (observed.backup, version[:2])
    desired_minors = {Version.parse(desired.version)[:2] for desired in view.desired}
    writers = _find_snapshot_writers(view)
    if not backups or not writers or len(desired_minors) > 1:
        return plan
    (minor,) = desired_minors
    newest, newest_minor = max(backups.values(), key=lambda pair: pair[0].time)
    hosts = [host for host, (_backup, backup_minor) in backups.items() if backup_minor > minor]
    is_default = any(observed.schedule and observed.schedule.default for observed in view.observed.values())
    if not hosts and newest_minor != minor and not is_default:
        hosts = [view.choose_follower(writers)]
    directory = newest.path.rpartition("/")[0]
    turns = []
    for desired in view.desired:
        if desired.host in hosts:
            destination = BackupDestination(directory, desired.config_dir, view.options.cluster)
            turns.append(make_final_backup_turn(desired, destination))
    return dataclasses.replace(plan, kind=CONVERGE, turns=(*plan.turns, *turns)) if turns else plan


def make_final_backup_turn(desired: Desired, destination: BackupDestination) -> Turn:
    """Return a turn for the end of a plan, in which a member takes a snapshot with the desired minor version."""
    line = Version.parse(desired.version).line
    step = Step(desired.host, BACKUP, "", options=BackupOptions(destination, Origin(AFTER, line)))
    return Turn((step,), f"the last backup was not taken with etcd {line}")


def can_take_snapshot(view: ClusterView, host: str) -> bool:
    """Return whether a host has a healthy voter of the cluster, and a backup directory that responds."""
    writers = _find_snapshot_writers(view)
    return any((desired.host, status.cluster_id) == (host, view.cluster_id) for desired, status in writers)


def _find_snapshot_writers(view: ClusterView) -> list[tuple[Desired, Status]]:
    """Return the healthy voters whose backup directory responds, each with its status."""
    hung = {host for host, observed in view.observed.items() if observed.backup and observed.backup.problem}
    return [(desired, status) for desired, status in view.healthy_voters() if desired.host not in hung]
