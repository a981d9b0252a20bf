# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Plan all clusters of a run, and collect the result of the action ``plan``."""

from __future__ import annotations

import typing as t

from ansible.errors import AnsibleError

from ...module_utils._core.errors import QuorumError, Refused
from ...module_utils._core.model import decode, encode
from ...module_utils._machine.bugs import describe_bug
from .._ansible.compat import mark_unsafe, raw_variables
from .._ansible.hosts import OBSERVED, PlayHost
from .._ansible.short_failures import refer_to_first_host
from .._ansible.task_variables import TaskVariables, evaluate_spec_fields
from .._desired.errors import make_fatal_error
from .._desired.releases.etcd_releases import DEFAULT_VERSION
from .._inputs.gather_clusters import warn_of_skipped_clusters
from .._planner.plan import CONVERGE, DESTROY, Plan
from .._planner.planned_changes import encode_changes, list_warnings, merge_hosts
from .._planner.planned_work import PlanRecord
from .._planner.refusals import refusal_headline
from .._planner.text import plan_text
from .installations import list_client_installations
from .plan_cluster import plan_cluster
from .read import Run
from .rounds import count_rounds
from .tasks import list_task_files
from .users_fallback import choose_users_fallback

# The files in the role's directory tasks/plan with which a run can continue. All but the first are preparations.
APPLY = "apply"
INSTALL_CLIENT = "install_client"
READ_USERS = "read_users"

Parts = dict[str, dict[str, t.Any]]  # for each host its plan as plain data, or the refusal of its cluster


def plan_run(
    run: Run, previous: t.Mapping[str, t.Any] | None, completed_preparations: t.Container[str] = ()
) -> dict[str, t.Any]:
    """Plan each cluster, and return the plans in the form that ``modules/plan.yml`` documents.

    An error in one cluster only fails the hosts of that cluster.

    :param previous: the last result, if the run plans again. Only the clusters that were observed again are planned.
    :param completed_preparations: what the role has done for this round. If a preparation has not helped, as in check
        mode, the clusters are planned with what is known.
    :raises QuorumError: an error prevents planning for all clusters.
    """
    clusters = _group_by_cluster(run)
    previous_parts = previous["hosts"] if previous is not None else {}
    client_urls = dict(previous["client_urls"]) if previous is not None else {}
    endpoints = dict(previous.get("endpoints", {})) if previous is not None else {}
    waiting = {host: previous_parts.get(host, {}) for host in run.variables["ansible_play_batch"]}
    postponed = {
        "hosts": waiting,
        "client_urls": client_urls,
        "endpoints": endpoints,
        "changes": [],
        "clusters_with_new_client": list(run.clusters_with_new_client),
    }
    if INSTALL_CLIENT not in completed_preparations and any(host.client_missing for host in run.hosts):
        return {**postponed, "next": INSTALL_CLIENT, **_announce_clients(clusters)}
    rounds = count_rounds(clusters, previous)
    run = run._replace(records=_read_records(previous))
    fallbacks = {
        host: fallback
        for name, number in rounds.items()
        if READ_USERS not in completed_preparations
        for host, fallback in choose_users_fallback(clusters[name], run, number).items()
    }
    if fallbacks:
        return {**postponed, "next": READ_USERS, "users_fallbacks": fallbacks}
    texts: list[str] = []
    warnings: list[str] = []
    if not any(rounds.values()) and run.operation in (CONVERGE, DESTROY):
        warnings += warn_of_skipped_clusters(run.hosts, destroys=run.operation == DESTROY)
    parts = refuse_unlisted_hosts(run.hosts, run.variables)
    changes: list[dict[str, t.Any]] = []
    records = {}
    for name, number in rounds.items():
        try:
            planned = plan_cluster(name, run, number)
        except Exception as error:  # noqa: BLE001 - a mistake in one cluster must not end the run for others
            parts.update(refusal_results(name, clusters[name], error, again=number > 0))
        else:
            parts.update(planned.parts)
            records[name] = encode(planned.record)
            client_urls.update(planned.client_urls)
            endpoints.update(planned.endpoints)
            texts += filter(None, [planned.text])
            changes += encode_changes(name, planned.changes)
            warnings += [*planned.warnings, *list_warnings(name, planned.changes)]
    return {
        "msg": "\n".join(texts),
        "hosts": parts,
        "next": APPLY,
        "tasks": list(list_task_files([part for part in parts.values() if not part.get("failed")])),
        "client_urls": client_urls,
        "endpoints": endpoints,
        "changes": changes,
        "records": records,
        **({"warnings": warnings} if warnings else {}),
    }


def _announce_clients(clusters: t.Mapping[str, t.Sequence[PlayHost]]) -> dict[str, t.Any]:
    """Return the part of the result that announces the installation of the gRPC client library."""
    texts, changes, names = [], [], []
    for name, members in clusters.items():
        installations = merge_hosts(list_client_installations(members))
        if installations:
            texts.append(plan_text(Plan(name, CONVERGE), changes=installations))
            changes += encode_changes(name, installations)
            names.append(name)
    return {"msg": "\n".join(texts), "changes": changes, "clusters_with_new_client": names}


def fail_all_hosts(error: QuorumError, variables: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Return a result in which the error is the plan of every host."""
    return {
        "hosts": dict.fromkeys(variables["ansible_play_batch"], to_failed_result(error)),
        "next": APPLY,
        "tasks": [],
    }


def evaluate_spec_again(
    variables_of: t.Callable[[str], TaskVariables], spec_variable: str, host: str, version: str, address: str
) -> dict[str, t.Any]:
    """Evaluate a host's spec again with the given etcd version and default address."""
    own = variables_of(host)
    observed = {**own.raw[OBSERVED], "address": mark_unsafe(address)}
    changed = own.with_overrides({"etcd_version": version, OBSERVED: observed})
    fields = evaluate_spec_fields(changed, own.raw[spec_variable], lambda _fields: DEFAULT_VERSION)
    return {**fields, "version": version}


def _group_by_cluster(run: Run) -> dict[str, list[PlayHost]]:
    """Return the hosts that have a spec, by cluster name.

    :raises Refused: no host has a spec.
    """
    clusters: dict[str, list[PlayHost]] = {}
    for host in run.hosts:
        if host.spec is not None:
            clusters.setdefault(host.known.cluster, []).append(host)
    if not clusters:
        raise make_fatal_error("etcd_hosts/absent", Refused, host=run.variables["inventory_hostname"])
    return clusters


def _read_records(previous: t.Mapping[str, t.Any] | None) -> dict[str, PlanRecord]:
    """Return the records of the run's earlier plans, by cluster name."""
    records = previous.get("records", {}) if previous is not None else {}
    return {name: decode(PlanRecord, record) for name, record in records.items()}


def refuse_unlisted_hosts(hosts: t.Iterable[PlayHost], variables: t.Mapping[str, t.Any]) -> Parts:
    """Map each observed host of the play that is not in ``hosts`` (from ``etcd_hosts``) to a failed result."""
    known, hostvars = {host.known.host for host in hosts}, variables["hostvars"]
    return {
        host: to_failed_result(make_fatal_error("etcd_hosts/incomplete", Refused, host=host))
        for host in map(str, variables["ansible_play_batch"])
        if host not in known and (raw_variables(hostvars, host).get(OBSERVED) or {}).get("spec")
    }


def refusal_results(cluster: str, members: t.Sequence[PlayHost], error: Exception, *, again: bool) -> Parts:
    """Return a failed result for each host of a cluster that could not be planned.

    :param again: whether the run has planned the cluster before. This only affects the headline.
    """
    first, *others = (member.known.host for member in members)
    part = to_failed_result(error)
    if not isinstance(error, QuorumError):
        part["msg"] = f"{refusal_headline(cluster, again=again)}: {part['msg']}"
    message = f"cluster {cluster}: {'failed' if 'traceback' in part else 'refused'}"
    return {first: part, **{host: refer_to_first_host(part, first, message) for host in others}}


def to_failed_result(error: Exception) -> dict[str, t.Any]:
    """Convert an error to a failed task result, with its ``details``, or as a bug if it is unexpected."""
    if isinstance(error, QuorumError):
        return {"failed": True, "msg": str(error), "remedy": error.remedy, **error.details}
    if isinstance(error, AnsibleError):
        return {"failed": True, "msg": str(error)}
    bug = describe_bug(error)
    return {**to_failed_result(bug), "exception": bug.details["traceback"]}
