# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Format the status of a cluster as text for a terminal. This module does no I/O."""

from __future__ import annotations

import datetime as dt
import typing as t

from ....module_utils._cluster.quorum import quorum
from ....module_utils._core.defragmentation import is_worth_defragmenting
from ....module_utils._core.duration import duration_text, time_text
from ....module_utils._core.model import format_size
from ....module_utils._core.text import format_table
from ..._planner.hosts.roster import IS_UNREACHABLE
from ..._planner.maintenance.alarms import CORRUPT_MAJORITY_ADVICE
from ..findings.applications import format_applications
from .rows import HIDDEN, NOT_RUNNING, Row
from .status import ClusterChange, ClusterStatus

_REMEDIES = {
    "NOSPACE": "run quorum.etcd.defragment, or raise quota-backend-bytes in etcd_settings and run quorum.etcd.site",
    "CORRUPT": (
        "stop the member that has the alarm, and move its data directory aside. Then run quorum.etcd.site with "
        "-e etcd_replace_members=NAME, and `etcdctl alarm disarm` if the alarm is still active"
    ),
}


def format_status(status: ClusterStatus, now: float = 0.0) -> str:
    """Format a cluster's status as a title, a table of members, and notes.

    :param now: the current time in seconds since the epoch, for the age of backups. The default of 0 is used as it is,
        and does not stand for the current time.
    """
    if not status.parts:
        return _cluster_text(_title(status), status, now, _advise_on_quorum(status))
    unplaced = f"cluster {status.name}: hosts that are in none of these clusters, or whose cluster is unknown"
    # The parts get no advice about their quorum, because a second cluster with a quorum is a split brain.
    tables = [_cluster_text(_title(part) if part.id else unplaced, part, now) for part in status.parts]
    return "\n\n".join([_format_several_clusters_warning(status), *tables])


def _cluster_text(title: str, status: ClusterStatus, now: float, quorum_advice: t.Iterable[str] = ()) -> str:
    """Format one cluster: the title, the remedies for alarms, the findings, the table of members, and notes."""
    head = ("NAME", "ID", "ROLE", "HEALTH", "VERSION", "DB", "IN USE", "INDEX", "LAG", "ALARMS", "SINCE")
    lines = [head, *(_cells(row) for row in status.rows)]
    if any(row.valid_until for row in status.rows):
        expiry_cells = (
            "CERTIFICATES UNTIL",
            *(_format_utc(row.valid_until)[:10] if row.valid_until else "-" for row in status.rows),
        )
        lines = [(*line, cell) for line, cell in zip(lines, expiry_cells)]
    text = [title, *(f"  {kind}: {_advise_on_alarm(kind, status.rows)}" for kind in status.alarms if kind in _REMEDIES)]
    if status.has_no_data:
        text.append("  run quorum.etcd.restore to get lost data back, or quorum.etcd.site for a new cluster")
    text += quorum_advice
    text += [f"  {finding}" for finding in status.findings]
    text += [f"  not checked: {subject}" for subject in status.not_checked]
    if status.accepted_findings:
        text.append(f"  accepted: {', '.join(dict.fromkeys(found.code for found in status.accepted_findings))}")
    text += format_table(lines)
    text += [f"  {row.name}: {row.problem}" for row in status.rows if row.problem]
    findings = set(map(str, (*status.findings, *status.accepted_findings)))
    text += [f"  {line}" for line in status.fencing if line not in findings]
    if status.clients:
        text.append(f"  clients: {status.clients}")
    if status.unlisted_users:
        text.append(f"  users that etcd_users does not have: {', '.join(status.unlisted_users)}")
    if status.reboots:
        text.append(f"  to reboot with quorum.etcd.reboot: {', '.join(status.reboots)}")
    text += [*_backup_text(status, now), *_space_text(status), *format_applications(status.applications)]
    return "\n".join([*text, *_changes_text(status.changes)])


def _advise_on_quorum(status: ClusterStatus) -> t.Iterator[str]:
    """Yield the lines that say how a cluster can regain its quorum."""
    stopped = ", ".join(_find_stopped_voters_for_quorum(status))
    if stopped and not any(found.code in ("restore-pending", "restore-replaced") for found in status.findings):
        yield f"  to regain the quorum, start {stopped}: run quorum.etcd.site"
    missing = ", ".join(_find_missing_majority(status))
    if missing:
        yield (
            f"  the quorum depends on {missing}: bring the machines back. If they are permanently lost, keep them "
            "switched off, delete them from the inventory, and run quorum.etcd.restore -e etcd_restore=survivors"
        )


def _advise_on_alarm(kind: str, rows: t.Sequence[Row]) -> str:
    """Return the remedy for an alarm, which never stops members that the quorum needs."""
    voters = [row for row in rows if row.is_member and not (row.stands_by or row.role.startswith("learner"))]
    remaining_count = sum(kind not in row.alarms for row in voters)
    return CORRUPT_MAJORITY_ADVICE if kind == "CORRUPT" and remaining_count < quorum(len(voters)) else _REMEDIES[kind]


def _format_several_clusters_warning(status: ClusterStatus) -> str:
    """Format the warning that the hosts are in several clusters, with the hosts of each cluster and what to do."""
    hosts = [
        (part.id, ", ".join(row.host for row in part.rows if row.host and row.role not in ("none", "proxy")))
        for part in status.parts
    ]
    known = [f"{cluster} ({members})" for cluster, members in hosts if cluster]
    unknown = "".join(f"; cluster unknown: {members}" for cluster, members in hosts if members and not cluster)
    return (
        f"cluster {status.name}: THESE ARE {len(known)} CLUSTERS, WITH DIFFERENT KEYS: {', '.join(known)}{unknown}\n"
        "  → if that is intended, set another etcd_cluster_name for each, or use one inventory at a time\n"
        "  → if not, run quorum.etcd.site, which names the option that keeps one of them"
    )


def _title(status: ClusterStatus) -> str:
    """Format the headline of a cluster: its name, ID, alarms, healthy members, quorum and standby members."""
    elsewhere = status.unidentified if status.id else ()  # these hosts may be in another cluster
    waiting = [row for row in status.rows if row.stands_by or row.role == "learner (unobserved)"]
    voting = [row for row in status.rows if row.is_member and row not in waiting]
    serving = sum(row.healthy and row.host not in elsewhere for row in voting)
    # Members that do not answer, or that were not observed, may be healthy too.
    doubtful_roles = ("unknown",) if status.quorum is False else ("unknown", "unobserved")
    is_sure = not elsewhere and not any(row.role in doubtful_roles and not row.healthy for row in voting)
    healthy = "healthy" if is_sure else "known to be healthy"
    title = (
        f"cluster {status.name}"
        + (f" ({status.id})" if status.id else "")
        + (f": WRITES ARE REJECTED ({', '.join(status.alarms)})" if status.alarms else "")
        + f": {serving} of {len(voting)} {healthy}"
    )
    if status.quorum is None and _find_missing_majority(status):
        title += ", no quorum on the reachable hosts"
    elif status.quorum is None:
        title += f", quorum unknown: {_why_quorum_unknown(status.rows)}"
    elif status.has_no_data:
        title += ", no host has data"
    elif not status.quorum:
        title += ", no quorum"
    if waiting:
        title += f"; {_standby_summary(waiting)}"
    if status.unidentified:
        title += f". Not known whether in {'this' if status.id else 'one'} cluster: {', '.join(status.unidentified)}"
    return title


def _find_stopped_voters_for_quorum(status: ClusterStatus) -> list[str]:
    """Return the stopped voters without a known fault, if they would form a quorum with the running voters."""
    if status.quorum or any(row.healthy or row.denied for row in status.rows):
        return []
    voters = [row for row in status.rows if row.is_member and not (row.stands_by or row.role.startswith("learner"))]
    stopped = [row.host for row in voters if row.role == "down" and row.problem == NOT_RUNNING]
    running_count = sum(row.role in ("leader", "follower") for row in voters)
    return stopped if running_count + len(stopped) >= quorum(len(voters)) else []


def _find_missing_majority(status: ClusterStatus) -> list[str]:
    """Return the voters that neither Ansible nor a running survivor reaches, if no quorum is possible without them."""
    members = [row for row in status.rows if row.is_member]
    # A cluster with standby members needs a failover instead of a restore.
    if status.quorum or any(row.healthy or row.denied or row.stands_by for row in members):
        return []
    voters = [row for row in members if not row.role.startswith("learner")]
    missing = [row.host or row.name for row in voters if row.problem == IS_UNREACHABLE or not row.host]
    has_running_survivor = any(row.since is not None and row.problem != HIDDEN for row in voters)
    return missing if has_running_survivor and len(voters) - len(missing) < quorum(len(voters)) else []


def _standby_summary(rows: t.Sequence[Row]) -> str:
    """Summarize the standby members, such as "standby dc2: 2 of 3 members, 5 entries behind"."""
    healthy = [row for row in rows if row.healthy]
    lags = [row.lag for row in healthy if row.lag is not None]
    is_cut_off = not healthy and any(row.role == "learner" for row in rows)
    behind = f"{max(lags):,} entries behind" if lags else "cut off" if is_cut_off else "not known how far behind"
    name = next((row.stands_by for row in rows if row.stands_by), "")
    if not name:
        return f"not observed: {', '.join(row.name for row in rows)}, without a vote"
    return f"standby {name}: {len(healthy)} of {len(rows)} members, {behind}"


def _changes_text(changes: t.Sequence[ClusterChange]) -> list[str]:
    """Format all ``changes`` as the lines of the table "LAST CHANGES", or return ``[]`` if there are no changes."""
    rows = [(_format_utc(change.time), ", ".join(change.hosts), change.text) for change in changes]
    return format_table([("LAST CHANGES", "HOSTS", "WHAT"), *rows]) if rows else []


def _backup_text(status: ClusterStatus, now: float) -> t.Iterator[str]:
    """Yield the lines about a cluster's backups."""
    yield from (f"  BACKUPS UNKNOWN on {problem}" for problem in status.backups_unknown)
    yield from (f"  {warning}" for warning in status.not_backed_up)
    backup = status.backup
    others = f"; {status.other_backups} of other clusters with this name" if status.other_backups else ""
    unseen = [row.host for row in status.rows if row.host and "unobserved" in row.role]
    others += f"; not known on {', '.join(unseen)}" if unseen else ""
    if backup is not None:
        doubt = "a member had other data" if backup.differs else "not verified"
        proof = "verified" if backup.proven else doubt
        count = f"{backup.count} kept{others}"
        revision = f"revision {backup.revision:,}, " if backup.revision else ""
        yield f"  backup: {_ago(backup.time, now)} on {backup.host}, {revision}{proof}; {count}"
    elif status.backups_unknown:
        yield f"  backup: not known{others}"
    elif status.scheduled:
        yield f"  backup: none yet{others}"
    elif status.quorum:
        advice = "" if unseen else " (set etcd_backup_every, or run quorum.etcd.backup)"
        yield f"  backup: none{advice}{others}"
    if backup is not None or status.repository is not None:
        is_partial = bool(unseen or status.backups_unknown)
        yield f"  stored in a repository outside the hosts: {_stored_text(status, now, is_partial=is_partial)}"
    for since, until in reversed(status.moments if backup is not None else ()):
        yield f"  point-in-time recovery is possible from {time_text(since)} until {_ago(until, now)}"


def _stored_text(status: ClusterStatus, now: float, *, is_partial: bool) -> str:
    """Return what the repository is proven to hold, with the age of the proof.

    :param is_partial: whether the backups of some hosts are unknown.
    """
    if status.repository is None:
        return "not checked" if is_partial else "never (see etcd_backup_restic)"
    proof, doubt = status.repository.proof, status.repository.doubt
    if proof is None or doubt:
        is_explained = any(check.reason == doubt for check in status.not_checked)
        return "not checked" if is_explained else f"not checked, because {doubt}"
    state = f"the state of {_ago(proof.restorable_until, now)}" if proof.snapshot_time else "no snapshot"
    return f"{state}, in {proof.location}, checked {_ago(proof.checked, now)}"


def _ago(time: float, now: float) -> str:
    return f"{duration_text(max(now - time, 0))} ago"


def _space_text(status: ClusterStatus) -> t.Iterator[str]:
    """Yield a line about the fullest database if it uses at least 80 % of its quota or is worth defragmenting."""
    space = status.fullest
    is_loose = space is not None and is_worth_defragmenting(space.size, status.free)
    if space is not None and (space.is_nearly_full or is_loose):
        free = format_size(status.free)
        yield f"  space: {space.percent} % of {format_size(space.limit)} used, defragmenting frees {free}"


def _why_quorum_unknown(rows: t.Sequence[Row]) -> str:
    """Explain why it is unknown whether the cluster has a quorum."""
    reasons = []
    if any(row.denied and row.version for row in rows):
        reasons.append("the cluster requires authentication")
    hidden = [row.name for row in rows if row.problem == HIDDEN]
    if hidden:
        reasons.append(f"{', '.join(hidden)} {HIDDEN}")
    if not reasons and any(row.role == "unobserved" for row in rows):
        reasons.append("not all hosts were observed")
    silent = [row.name for row in rows if row.role == "unknown" and not (row.healthy or row.version or row.denied)]
    if not reasons and silent:
        reasons.append(f"no answer from {', '.join(silent)}")
    return "; ".join(reasons) or "no member returns the member list"


def _cells(row: Row) -> tuple[str, ...]:
    """Return the table cells of a member's row, with ``-`` for missing values."""
    since = _format_utc(row.since) if row.since is not None else "-"
    return (
        row.name,
        row.id or "-",
        row.role,
        "healthy" if row.healthy else "-",
        row.version or "-",
        format_size(row.db_size) if row.db_size else "-",
        format_size(row.db_size_in_use) if row.db_size_in_use else "-",
        str(row.raft_index or "-"),
        "-" if row.lag is None else str(row.lag),
        ",".join(row.alarms) or "-",
        since,
    )


def _format_utc(since: float) -> str:
    """Format seconds since the epoch as a UTC time, such as ``2026-12-21 14:05:00Z``."""
    return dt.datetime.fromtimestamp(since, tz=dt.timezone.utc).strftime("%Y-%m-%d %H:%M:%SZ")
