# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""What is done about alerts, and what only a person may decide. Pure."""

from __future__ import annotations

import dataclasses
import typing as t

DAY = 86400.0
TRIES = 3
"""How often a playbook runs for a cluster within a day."""

# By the name of the alert; that of an alarm is followed by its type. The playbooks run in this order.
AUTOMATIC = {
    "etcdMemberDown": "quorum.etcd.site",
    "etcdCertificateExpires": "quorum.etcd.site",
    "etcdAlarm NOSPACE": "quorum.etcd.defragment",
    "etcdBackupOverdue": "quorum.etcd.backup",
}
# Data or the quorum are at stake. While one of these fires, nothing is done to the cluster.
MANUAL = {
    "etcdClustersMixed": "quorum.etcd.status",
    "etcdInsufficientMembers": "quorum.etcd.site",
    "etcdAlarm CORRUPT": "quorum.etcd.site -e etcd_replace_members=NAME",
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
    """A playbook that has run for a cluster, with the outcome that the callback ``outcome`` has written, if any.

    ``inventory`` is the name of the inventory, since another one beside it may have a cluster of the same name.
    """

    cluster: str
    playbook: str
    time: float
    outcome: str = "unfinished"
    inventory: str = ""


def remedies(alerts: t.Iterable[t.Mapping[str, t.Any]]) -> tuple[Remedy, ...]:
    """What to do about the alerts of a notification. Unknown ones, and those that have ended, are ignored."""
    names_by_cluster: dict[str, set[str]] = {}
    for alert in alerts:
        labels = alert["labels"]
        if alert.get("status") == "firing":
            name = f"{labels.get('alertname')} {labels.get('alarm_type', '')}".rstrip()
            names_by_cluster.setdefault(str(labels.get("cluster")), set()).add(name)
    return tuple(remedy for cluster, names in names_by_cluster.items() for remedy in _of_cluster(cluster, names))


def _of_cluster(cluster: str, names: t.AbstractSet[str]) -> t.Iterator[Remedy]:
    table = MANUAL if names & MANUAL.keys() else AUTOMATIC
    for playbook in dict.fromkeys(table.values()):
        causes = tuple(name for name in table if name in names and table[name] == playbook)
        if causes:
            yield Remedy(cluster, causes, playbook, automatic=table is AUTOMATIC)


def has_run_since(remedy: Remedy, attempts: t.Iterable[Attempt], time: float, now: float) -> bool:
    """Whether the playbook has begun after this time, and succeeded. A clock that was ahead has dated some later."""
    return any(time < attempt.time <= now and attempt.outcome in SUCCESS for attempt in _of_remedy(remedy, attempts))


def objection(remedy: Remedy, attempts: t.Iterable[Attempt], now: float) -> str:
    """Why the playbook does not run by itself; empty if it may."""
    if not remedy.automatic:
        return MIXED if "etcdClustersMixed" in remedy.alerts else AT_STAKE
    outcomes = [attempt.outcome for attempt in _of_remedy(remedy, attempts) if now - DAY < attempt.time <= now]
    if len(outcomes) < TRIES:
        return ""
    return f"{remedy.playbook} has run {len(outcomes)} times within a day ({', '.join(outcomes)}), and is not run again"


def needs_person(shown: t.Mapping[str, t.Any]) -> tuple[str, str]:
    """Why a cluster with this status is left to a person, and the playbook to begin with; empty texts if it is not.

    Members show that themselves, since alerts may be late.
    """
    if shown.get("parts") or shown.get("unidentified"):
        return MIXED, MANUAL["etcdClustersMixed"]
    return ("", "") if shown.get("quorum") else (AT_STAKE, MANUAL["etcdInsufficientMembers"])


def _of_remedy(remedy: Remedy, attempts: t.Iterable[Attempt]) -> t.Iterator[Attempt]:
    for attempt in attempts:
        if (attempt.cluster, attempt.playbook) == (remedy.cluster, remedy.playbook):
            yield attempt


def failure(outcome: t.Mapping[str, t.Any]) -> str:
    """Why a run did not help, from what the callback ``outcome`` has written; empty if it did."""
    if outcome.get("outcome") in SUCCESS:
        return ""
    reasons = [f"{each['reason']} [{each['code']}]. {each['remedy']}" for each in outcome.get("refusals", ())]
    reasons += [f"{host}: {message}" for host, message in outcome.get("errors", {}).items()]
    reasons += [f"{host} is unreachable" for host in outcome.get("unreachable", ())]
    return "\n  ".join((f"the run was not successful ({outcome.get('outcome', 'killed')})", *reasons))


def notice(remedy: Remedy, reason: str, command: str) -> str:
    """What a person gets."""
    return f"etcd cluster {remedy.cluster}: {', '.join(remedy.alerts)}: {reason}\nTo go on, type:\n  {command}"
