# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collect the summary of each cluster from the results that the role has registered on its hosts."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.model import decode
from ....module_utils._deployment.host_tool.launcher import drain_command_name
from ..._ansible.compat import raw_variables
from ..._ansible.hosts import OBSERVED, KnownHost, rescued_failure_digest
from ..._ansible.output import playbook_command
from ..._inputs.site_hosts import DISCOVERY_GROUP
from ..._planner.hosts.roster import Roster
from ..._planner.plan import CONVERGE, FAILOVER, REBOOT, RESTORE, STOP, UNADOPT, Operation
from ..._planner.planned_work import HEALTHY, NOT_HEALTHY, REMOVED, STOPPED, UNKNOWN, PlanRecord, Work
from ..._turn.reports import PLANS, has_found_replacement, read_reports
from ..drained import describe_drain
from ..play_roster import list_names
from .failures import find_failed_result, read_failure
from .judge import ClusterState, Failure, Progress, judge_progress, update_state
from .observed_state import classify_members, read_latest_roster
from .text import Summary
from .unreachable import advise_on_hosts_without_restore, advise_on_unreachable_hosts

Variables = t.Mapping[str, t.Any]
Hosts = t.Mapping[str, Variables]  # the raw variables, by host

_CORRECT_THE_CAUSE = "Correct what the cause names."


def collect_summaries(
    operation: Operation, variables: Variables, inventory: t.Sequence[KnownHost] = (), *, check_mode: bool
) -> list[Summary]:
    """Return a summary for each cluster that has a host in this batch of the play, or a host that has failed.

    :param inventory: the hosts that were not observed, including the hosts outside the play.
    """
    hosts = read_play_hosts(variables)
    failures = {failure.host: failure for failure in list_failures(hosts, variables)}
    batch = {*map(str, variables["ansible_play_batch"]), *failures}
    summaries = []
    clusters = _group_by_cluster(hosts, variables["hostvars"], failures, inventory)
    if operation == REBOOT:
        clusters = _separate_discovery_service(clusters, variables["groups"].get(DISCOVERY_GROUP, ()))
    for name, own in clusters.items():
        if batch.isdisjoint(own):
            continue
        own_failures = tuple(failures[host] for host in own if host in failures)
        roster = read_latest_roster(name, own, inventory)
        summary = _summarize(operation, name, own, roster, own_failures, batch, check_mode=check_mode)
        if operation == FAILOVER:  # the lost data center is expected to be unreachable
            expected = [host for host in own if _result(own[host], OBSERVED).get("unreachable")]
            summary = dataclasses.replace(
                summary, failures=tuple(each for each in own_failures if each.host not in expected)
            )
        elif operation == CONVERGE:
            specs = [_result(host_variables, OBSERVED).get("spec") for host_variables in own.values()]
            summary = advise_on_unreachable_hosts(summary, roster, list_names(specs, "remove"))
            summary = _with_drained_members(summary, roster)
        elif operation == RESTORE:
            summary = advise_on_hosts_without_restore(summary)
        summaries.append(dataclasses.replace(summary, command=_make_command(own, variables)))
    return [*summaries, *_summarize_lost_discovery_service(operation, variables, check_mode=check_mode)]


def _with_drained_members(summary: Summary, roster: Roster) -> Summary:
    """Return the summary with a reminder of each member that the run has left stopped, because it is drained."""
    states = summary.state.members if summary.state is not None else {}
    reminders = [
        f"{entry.label} is {describe_drain(entry.observed.service)}."
        for entry in roster.entries
        if entry.observed is not None and entry.observed.service.away and states.get(entry.label) == STOPPED
    ]
    return dataclasses.replace(summary, reminders=(*summary.reminders, *reminders))


def _summarize_lost_discovery_service(operation: Operation, variables: Variables, *, check_mode: bool) -> list[Summary]:
    """Return the summary of a discovery service whose own play had no reachable host to print a summary."""
    names = variables["groups"].get(DISCOVERY_GROUP, ()) if operation == CONVERGE else ()
    hosts = {host: raw_variables(variables["hostvars"], host) for host in map(str, names)}
    if not hosts or not all(_result(own, OBSERVED).get("unreachable") for own in hosts.values()):
        return []
    remedy = (
        f"Only new clusters need the discovery service. To retire the service, delete the group {DISCOVERY_GROUP} from "
        "the inventory. To keep the service, make its hosts reachable or replace them, and run again."
    )
    failures = tuple(dataclasses.replace(read_failure(host, own), remedies=(remedy,)) for host, own in hosts.items())
    state = ClusterState(dict.fromkeys(hosts, UNKNOWN))
    return [Summary("the discovery service", failures=failures, state=state, check_mode=check_mode)]


def read_play_hosts(variables: Variables) -> dict[str, Variables]:
    """Return the raw variables of all hosts of the play, including the hosts that have failed."""
    return {host: raw_variables(variables["hostvars"], host) for host in map(str, variables["ansible_play_hosts_all"])}


def list_failures(hosts: Hosts, variables: Variables) -> list[Failure]:
    """Return the failure of each host that has failed, even if a ``rescue`` section around the role will handle it."""
    active = set(map(str, variables["ansible_play_hosts"]))
    return [
        read_failure(host, own)
        for host, own in hosts.items()
        if (host not in active and not _has_ended(own)) or _will_be_rescued(own)
    ]


def _has_ended(host_variables: Variables) -> bool:
    """Return whether a host that has left the play never ran a task of the collection, as after ``meta: end_host``."""
    return OBSERVED not in host_variables and not find_failed_result(host_variables)[1]


def _will_be_rescued(host_variables: Variables) -> bool:
    """Return whether the failure that Ansible keeps for a ``rescue`` section is the host's registered failure."""
    registered, kept = find_failed_result(host_variables)[1], host_variables.get("ansible_failed_result") or {}
    if not registered or registered.get("msg") != kept.get("msg"):
        return False
    return rescued_failure_digest(host_variables) != _result(host_variables, "__etcd_plan").get("rescued")


def _result(host_variables: Variables, name: str) -> Variables:
    """Return a registered result, which is empty if its task has not run."""
    result = host_variables.get(name) or {}
    return {} if result.get("skipped") else result


def _has_succeeded(host_variables: Variables, *names: str) -> bool:
    """Return whether any of the tasks that register these results has run without a failure."""
    results = (_result(host_variables, name) for name in names)
    return any(result and not (result.get("failed") or result.get("unreachable")) for result in results)


def _group_by_cluster(
    hosts: Hosts, hostvars: t.Any, failed: t.Container[str], inventory: t.Iterable[KnownHost]
) -> dict[str, dict[str, Variables]]:
    """Group the hosts on which the role has run by the name of their cluster."""
    clusters: dict[str, dict[str, Variables]] = {}
    known_clusters = {known.host: known.cluster for known in inventory}
    for host, own in hosts.items():
        observed = _result(own, OBSERVED)
        if observed or host in failed or _result(own, "__etcd_returned"):
            name = observed["spec"]["cluster"] if observed.get("spec") else known_clusters.get(host)
            name = name or hostvars[host].get("etcd_cluster_name")
            clusters.setdefault(str(name or "etcd"), {})[host] = own
    return clusters


def _separate_discovery_service(
    clusters: t.Mapping[str, Hosts], service_hosts: t.Container[str]
) -> dict[str, dict[str, Variables]]:
    """Give a discovery service its own group if it has the name of a cluster in the same play."""
    groups: dict[str, dict[str, Variables]] = {}
    for name, hosts in clusters.items():
        is_shared = any(host not in service_hosts for host in hosts)
        for host, own in hosts.items():
            groups.setdefault(f"{name} (discovery service)" if is_shared and host in service_hosts else name, {})[
                host
            ] = own
    return groups


def _make_command(hosts: t.Collection[str], variables: Variables) -> str:
    """Return the command line for a playbook of the collection on these hosts, with ``{}`` for the playbook's name."""
    groups = variables["groups"]
    own = [name for name in groups if name not in ("all", "ungrouped") and set(hosts) <= set(groups[name])]
    group = own[0] if own and "etcd" not in own else ""
    return playbook_command("quorum.etcd.{}", {**variables, "etcd_inventory_group": group})


def _summarize(
    operation: Operation,
    cluster: str,
    hosts: Hosts,
    roster: Roster,
    failures: tuple[Failure, ...],
    batch: t.Container[str],
    *,
    check_mode: bool,
) -> Summary:
    """Return the summary of one cluster.

    :param batch: the hosts of the play's present batch, and all failed hosts. Each batch has its own plan.
    """
    in_batch = {host: own for host, own in hosts.items() if host in batch}
    failed = {failure.host for failure in failures}
    # A failed host may belong to an earlier batch.
    planned = {host: own for host, own in in_batch.items() if host not in failed} or in_batch
    is_partial = len(in_batch) < len(hosts) and operation not in (STOP, REBOOT, UNADOPT)
    observed = classify_members(roster)
    record = _read_record(cluster, planned)
    earlier: tuple[Work, ...] = ()
    if operation in (STOP, REBOOT, UNADOPT):
        record = PlanRecord()
        latest = _judge_single_tasks(operation, hosts, roster, check_mode=check_mode and not failures)
        failures = tuple(_with_server_state(failure, hosts[failure.host], roster) for failure in failures)
    elif _is_observed_again(record, planned):
        earlier, latest = record.work_before_next_plan, Progress()
    else:
        earlier, latest = record.earlier, judge_progress(record.work, failures)
    removed = {work.removes: REMOVED for work in earlier if observed.members.get(work.removes) == UNKNOWN}
    labels = {entry.member.id: entry.label for entry in roster.entries if entry.member}
    state = observed if check_mode else update_state(observed, latest, failures, labels)
    return Summary(
        f"cluster {cluster}, for the batch with {', '.join(planned)}" if is_partial else f"cluster {cluster}",
        operation,
        progress=dataclasses.replace(latest, done=(*earlier, *latest.done)),
        failures=failures,
        state=dataclasses.replace(state, members={**state.members, **removed}),
        record=record,
        reports=tuple(dict.fromkeys(line for own in hosts.values() if record.kind for line in read_reports(own))),
        check_mode=check_mode,
        finding_codes=_read_finding_codes(cluster, planned) if record.kind and operation == CONVERGE else (),
    )


def _read_latest_plans(hosts: Hosts) -> Variables:
    """Return the latest result of the action ``plan``."""
    return max((_result(own, PLANS) for own in hosts.values()), key=lambda result: result.get("number", -1))


def _read_finding_codes(cluster: str, hosts: Hosts) -> tuple[str, ...]:
    findings = _read_latest_plans(hosts).get("findings", ())
    return tuple(dict.fromkeys(str(found["code"]) for found in findings if found["cluster"] == cluster))


def _read_record(cluster: str, hosts: Hosts) -> PlanRecord:
    """Return the record of the cluster's latest plan, or an empty record if this run of the role has made no plan."""
    record = decode(PlanRecord, _read_latest_plans(hosts).get("records", {}).get(cluster, {}))
    if record.restored_peer_urls and any(map(has_found_replacement, hosts.values())):
        record = dataclasses.replace(record, replaces_cluster=True)
    return PlanRecord() if _is_observed_again(record, hosts) and not record.next_round.reason else record


def _is_observed_again(record: PlanRecord, hosts: Hosts) -> bool:
    """Return whether the observations are later than the plan. A host that has failed is not observed again."""
    nonces = {_result(own, OBSERVED).get("server", {}).get("nonce") for own in hosts.values()}
    return nonces.isdisjoint(record.nonces) or bool(nonces - {None, *record.nonces})


def _judge_single_tasks(operation: Operation, hosts: Hosts, roster: Roster, *, check_mode: bool) -> Progress:
    """Divide the work of an operation that has one task for each host instead of a plan with turns."""
    done: list[Work] = []
    not_done: list[Work] = []
    for host, own in hosts.items():
        service = _result(own, OBSERVED).get("server", {}).get("service", {})
        step = _result(own, "__etcd_reboots").get("steps", {}).get(host)
        returned = _result(own, "__etcd_returned")
        has_member = roster.get_entry(host).counts_as_member
        if operation == STOP and (service.get("exists") or service.get("main_pid")):
            work = Work("stop {}", host, 0, STOPPED if has_member else "")
            names = ["__etcd_stopped_follower", "__etcd_stopped_leader"]
        elif operation == REBOOT and step:
            phrase = "stop and start {} without a reboot" if step["stays"] else "reboot {}"
            work, names = Work(phrase, host, 0, HEALTHY if has_member else ""), ["__etcd_back"]
        elif operation == UNADOPT and (returned.get("changed") or returned.get("failed")):
            work, names = Work("undo the adoption of {}", host, 0, HEALTHY), ["__etcd_returned"]
        else:
            continue
        (done if check_mode or _has_succeeded(own, *names) else not_done).append(work)
    return Progress(tuple(done), tuple(not_done))


def _with_server_state(failure: Failure, host_variables: Variables, roster: Roster) -> Failure:
    """Return the failure of an operation without turns, with what is known about the host's server."""
    if _has_succeeded(host_variables, "__etcd_restarted"):
        return dataclasses.replace(failure, stage=0, server=HEALTHY)
    if any("log" in _result(host_variables, name) for name in ("__etcd_back", "__etcd_restarted")):
        return dataclasses.replace(failure, stage=0, server=NOT_HEALTHY)
    if roster.get_entry(failure.host).counts_as_member and _is_left_drained(host_variables):
        return _with_advice_to_start(failure, _result(host_variables, OBSERVED).get("spec", {}))
    names = ("__etcd_left", "__etcd_stopped_follower", "__etcd_stopped_leader", "__etcd_returned")
    has_begun = any(_result(host_variables, name) for name in names)
    return dataclasses.replace(failure, stage=0, server=(failure.server or UNKNOWN) if has_begun else "")


def _is_left_drained(host_variables: Variables) -> bool:
    """Return whether the run has stopped a member for a reboot, and has neither rebooted nor started the member."""
    reboots = [_result(host_variables, name) for name in ("__etcd_machine", "__etcd_machine_unscheduled")]
    if any(reboot.get("rebooted") for reboot in reboots) or _has_succeeded(host_variables, "__etcd_back"):
        return False
    return _has_succeeded(host_variables, "__etcd_left")


def _with_advice_to_start(failure: Failure, spec: Variables) -> Failure:
    """Return the failure of a host whose member is drained, with the command that starts the member."""
    # The user's tasks may have rebooted a host that is now unreachable.
    state, verb = (UNKNOWN, "may still be") if failure.is_unreachable else (STOPPED, "is still")
    advice = f"The member on {failure.host} {verb} stopped."
    if spec.get("deployment") != "procfile":
        advice += f" To start it, run `{drain_command_name(spec.get('service', 'etcd'))} --back` there as root."
    return dataclasses.replace(
        failure, stage=0, server=state, remedies=(advice, *(failure.remedies or [_CORRECT_THE_CAUSE]))
    )
