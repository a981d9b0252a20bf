# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Summarize the outcome of a run for other programs."""

from __future__ import annotations

import typing as t

from .._planner.finding_kinds import list_performance_codes


def extract_protection(result: t.Mapping[str, t.Any]) -> dict[str, list[t.Mapping[str, t.Any]]]:
    """Return the keys ``findings`` and ``not_checked`` of the outcome, from the result of a plan or a status."""
    findings, not_checked = list(result.get("findings", ())), list(result.get("not_checked", ()))
    for cluster in result.get("clusters", ()):
        own = [found for found in cluster["findings"] if found["code"] not in list_performance_codes()]
        findings += [{"cluster": cluster["name"], **found} for found in own]
        not_checked += [{"cluster": cluster["name"], "description": text} for text in cluster["not_checked"]]
    return {"findings": findings, "not_checked": not_checked}


def find_mixed_clusters(result: t.Mapping[str, t.Any]) -> dict[str, list[dict[str, t.Any]]]:
    """Map each cluster name in a status result whose hosts belong to several etcd clusters to those clusters."""
    return {
        cluster["name"]: [
            {"id": part["id"], "hosts": [row["host"] for row in part["rows"] if row["host"]]}
            for part in cluster["parts"]
        ]
        for cluster in result["clusters"]
        if cluster["parts"]
    }


def summarize_run(
    stats: t.Any,
    failures: t.Mapping[str, t.Mapping[str, t.Any]],
    changes: t.Sequence[t.Mapping[str, t.Any]] = (),
    *,
    check_mode: bool = False,
    has_lost_host: bool = False,
) -> dict[str, t.Any]:
    """Return the outcome of the run with its changed, failed and unreachable hosts, its refusals and its errors.

    A host whose failure was rescued does not count as failed.

    :param failures: the result of each host's last failed task.
    :param changes: the changes of all plans. A change that several rounds have announced is returned once.
    :param has_lost_host: whether a host became unreachable after its observation, which also stops other hosts.
    """
    results = {host: failures.get(host, {}) for host in sorted(stats.failures)}
    refusals = _list_refusals(results.values())
    errors = {host: str(result.get("msg", "")) for host, result in results.items() if not result.get("refusals")}
    if refusals and not has_lost_host and all(results[host].get("left") for host in errors):
        errors = {}  # these hosts have only stopped because another host has refused
    outcome = "unchanged"
    if errors or not stats.processed:
        outcome = "failed"
    elif refusals:
        outcome = "refused"
    elif stats.dark:
        outcome = "failed"
    elif stats.changed:
        outcome = "pending" if check_mode else "changed"
    elif check_mode and any(change["certain"] for change in changes):
        outcome = "pending"  # check mode skips the tasks that depend on earlier changes
    return {
        "outcome": outcome,
        "changed": sorted(stats.changed),
        "failed": sorted(results),
        "unreachable": sorted(stats.dark),
        "changes": [change for position, change in enumerate(changes) if change not in changes[:position]],
        "refusals": refusals,
        "errors": errors,
    }


def _list_refusals(results: t.Collection[t.Mapping[str, t.Any]]) -> list[t.Mapping[str, t.Any]]:
    """Return the distinct refusals. Only the first host of a refused cluster has their texts."""
    complete = [refusal for result in results if not result.get("left") for refusal in result.get("refusals") or ()]
    known = {(refusal["code"], refusal["subject"]) for refusal in complete}
    everything = [refusal for result in results for refusal in result.get("refusals") or ()]
    refusals = [*complete, *(refusal for refusal in everything if (refusal["code"], refusal["subject"]) not in known)]
    return list(
        {(refusal["code"], refusal["subject"], refusal.get("reason")): refusal for refusal in refusals}.values()
    )
