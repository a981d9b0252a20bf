# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which playbook responds to an alert, and which alerts need an operator. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.duration import DAY_SECONDS

MAX_RUNS_PER_DAY = 3
"""The maximum number of automatic runs of one playbook for one cluster within a day."""

# The playbook for each alert name, in the order in which the playbooks run. The name of an alarm's alert is followed by
# the type of the alarm.
AUTOMATIC = {
    "etcdMemberDown": "quorum.etcd.site",
    "etcdCertificateExpires": "quorum.etcd.site",
    "etcdAlarm NOSPACE": "quorum.etcd.defragment",
    "etcdBackupOverdue": "quorum.etcd.backup",
}
# Alerts that put data or the quorum at risk. While any of these fires, nothing runs automatically for the cluster.
MANUAL = {
    "etcdClustersMixed": "quorum.etcd.status",
    "etcdInsufficientMembers": "quorum.etcd.site",
    "etcdAlarm CORRUPT": "quorum.etcd.status",  # names the member, and the steps that replace it
}

AT_STAKE = "data or the quorum are at stake, so nothing was done"
MIXED = "its hosts are in several clusters, or may be, so nothing was done"
SUCCESS = ("changed", "pending", "unchanged")


@dataclasses.dataclass(frozen=True)
class Remedy:
    """A playbook with its arguments for one cluster, and the alerts that call for it."""

    cluster: str
    alerts: tuple[str, ...]
    playbook: str
    automatic: bool = True


@dataclasses.dataclass(frozen=True)
class Attempt:
    """A playbook run for a cluster, with the outcome that the callback ``outcome`` has written, if any.

    :ivar time: when the run started, in seconds since the epoch.
    :ivar inventory: the inventory's file name, because another inventory in the directory may have a cluster of the
        same name.
    """

    cluster: str
    playbook: str
    time: float
    outcome: str = "unfinished"
    inventory: str = ""


def choose_remedies(alerts: t.Iterable[t.Mapping[str, t.Any]]) -> tuple[Remedy, ...]:
    """Return the remedies for the firing alerts of an Alertmanager notification. Unknown alerts are ignored.

    If an alert of a cluster needs an operator, that cluster only gets manual remedies.
    """
    names_by_cluster: dict[str, set[str]] = {}
    for alert in alerts:
        labels = alert["labels"]
        if alert.get("status") == "firing":
            name = f"{labels.get('alertname')} {labels.get('alarm_type', '')}".rstrip()
            names_by_cluster.setdefault(str(labels.get("cluster")), set()).add(name)
    return tuple(remedy for cluster, names in names_by_cluster.items() for remedy in _cluster_remedies(cluster, names))


def _cluster_remedies(cluster: str, names: t.AbstractSet[str]) -> t.Iterator[Remedy]:
    """Yield a remedy for each playbook that the alerts ``names`` of one cluster call for."""
    table = MANUAL if names & MANUAL.keys() else AUTOMATIC
    for playbook in dict.fromkeys(table.values()):
        causes = tuple(name for name in table if name in names and table[name] == playbook)
        if causes:
            yield Remedy(cluster, causes, playbook, automatic=table is AUTOMATIC)


def has_run_since(remedy: Remedy, attempts: t.Iterable[Attempt], time: float, now: float) -> bool:
    """Return whether a successful run of the remedy's playbook for its cluster has started after ``time``.

    ``time`` and ``now`` are in seconds since the epoch. Attempts dated after ``now`` are ignored, because a clock that
    was ahead has recorded them.
    """
    return any(
        time < attempt.time <= now and attempt.outcome in SUCCESS for attempt in _matching_attempts(remedy, attempts)
    )


def find_objection(remedy: Remedy, attempts: t.Iterable[Attempt], now: float) -> str:
    """Return why a remedy must not run automatically, or an empty string if it may run.

    ``now`` is in seconds since the epoch.
    """
    if not remedy.automatic:
        return MIXED if "etcdClustersMixed" in remedy.alerts else AT_STAKE
    outcomes = [
        attempt.outcome for attempt in _matching_attempts(remedy, attempts) if now - DAY_SECONDS < attempt.time <= now
    ]
    if len(outcomes) < MAX_RUNS_PER_DAY:
        return ""
    return f"{remedy.playbook} has run {len(outcomes)} times within a day ({', '.join(outcomes)}), and is not run again"


def find_reason_for_operator(shown: t.Mapping[str, t.Any]) -> tuple[str, str]:
    """Return why a cluster's status needs an operator and which playbook to start with, or two empty strings.

    The status is checked because alerts may arrive late.

    :param shown: the ``ClusterStatus`` as a dictionary, which may be empty.
    """
    if shown.get("parts") or shown.get("unidentified"):
        return MIXED, MANUAL["etcdClustersMixed"]
    return ("", "") if shown.get("quorum") else (AT_STAKE, MANUAL["etcdInsufficientMembers"])


def _matching_attempts(remedy: Remedy, attempts: t.Iterable[Attempt]) -> t.Iterator[Attempt]:
    """Yield the attempts that have the remedy's cluster and playbook."""
    for attempt in attempts:
        if (attempt.cluster, attempt.playbook) == (remedy.cluster, remedy.playbook):
            yield attempt


def describe_failure(outcome: t.Mapping[str, t.Any]) -> str:
    """Describe why a run failed, given the content of its outcome file, or return an empty string if it succeeded.

    A run without an outcome counts as killed.
    """
    if outcome.get("outcome") in SUCCESS:
        return ""
    reasons = [f"{each['reason']} [{each['code']}]. {each['remedy']}" for each in outcome.get("refusals", ())]
    reasons += [f"{host}: {message}" for host, message in outcome.get("errors", {}).items()]
    reasons += [f"{host} is unreachable" for host in outcome.get("unreachable", ())]
    return "\n  ".join((f"the run was not successful ({outcome.get('outcome', 'killed')})", *reasons))


def format_notification(remedy: Remedy, reason: str, command: str) -> str:
    """Format the notification for an operator, with the alerts, the reason, and the command to run next."""
    return f"etcd cluster {remedy.cluster}: {', '.join(remedy.alerts)}: {reason}\nTo continue, run:\n  {command}"
