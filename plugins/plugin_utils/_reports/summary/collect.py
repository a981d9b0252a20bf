# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collect the summary of each cluster from the results that the role has registered on its hosts."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.model import ObservedEndpoint, decode
from ....module_utils._deployment.host_tool.launcher import drain_command_name
from ..._ansible.compat import raw_variables
from ..._ansible.hosts import OBSERVED, rescued_failure_digest
from ..._ansible.output import playbook_command
from ..._pipeline.changes.planned_work import HEALTHY, NOT_HEALTHY, REMOVED, STOPPED, UNKNOWN, PlanRecord, Work
from ..._pipeline.site_hosts import DISCOVERY_GROUP
from ..._pipeline.turn.reports import PLANS, read_reports
from ..._planner.plan import CONVERGE, FAILOVER
from .failures import find_failed_result, read_failure
from .judge import ClusterState, Failure, Progress, judge_progress, update_state
from .text import Summary
from .unreachable import advise_on_unreachable_hosts

Variables = t.Mapping[str, t.Any]
Hosts = t.Mapping[str, Variables]  # the raw variables, by host

STOP, REBOOT, UNADOPT = "stop", "reboot", "unadopt"
_CORRECT_THE_CAUSE = "Correct what the cause names."


def collect_summaries(operation: str, variables: Variables, *, check_mode: bool) -> list[Summary]:
    """Return a summary for each cluster that has a host in this batch of the play, or a host that has failed."""
    hosts = read_play_hosts(variables)
    failures = {failure.host: failure for failure in list_failures(hosts, variables)}
    batch = {*map(str, variables["ansible_play_batch"]), *failures}
    summaries = []
    for name, own in _group_by_cluster(hosts, variables["hostvars"], failures).items():
        if batch.isdisjoint(own):
            continue
        own_failures = tuple(failures[host] for host in own if host in failures)
        summary = _summarize(operation, name, own, own_failures, batch, check_mode=check_mode)
        if operation == FAILOVER:  # the lost data center is expected to be unreachable
            expected = [host for host in own if _result(own[host], OBSERVED).get("unreachable")]
            summary = dataclasses.replace(
                summary, failures=tuple(each for each in own_failures if each.host not in expected)
            )
        elif operation == CONVERGE:
            summary = advise_on_unreachable_hosts(summary)
        summaries.append(dataclasses.replace(summary, command=_make_command(own, variables)))
    return [*summaries, *_summarize_lost_discovery_service(operation, variables, check_mode=check_mode)]


def _summarize_lost_discovery_service(operation: str, variables: Variables, *, check_mode: bool) -> list[Summary]:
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
    state = _read_observed_state(hosts)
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


def _group_by_cluster(hosts: Hosts, hostvars: t.Any, failed: t.Container[str]) -> dict[str, dict[str, Variables]]:
    """Group the hosts on which the role has run by the name of their cluster."""
    clusters: dict[str, dict[str, Variables]] = {}
    for host, own in hosts.items():
        observed = _result(own, OBSERVED)
        if observed or host in failed or _result(own, "__etcd_returned"):
            name = observed["spec"]["cluster"] if observed.get("spec") else hostvars[host].get("etcd_cluster_name")
            clusters.setdefault(str(name or "etcd"), {})[host] = own
    return clusters


def _make_command(hosts: t.Collection[str], variables: Variables) -> str:
    """Return the command line for a playbook of the collection on these hosts, with ``{}`` for the playbook's name."""
    groups = variables["groups"]
    own = [name for name in groups if name not in ("all", "ungrouped") and set(hosts) <= set(groups[name])]
    group = own[0] if own and "etcd" not in own else ""
    return playbook_command("quorum.etcd.{}", {**variables, "etcd_inventory_group": group})


def _summarize(
    operation: str,
    cluster: str,
    hosts: Hosts,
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
    observed = _read_observed_state(hosts)
    record = _read_record(cluster, planned)
    earlier: tuple[Work, ...] = ()
    if operation in (STOP, REBOOT, UNADOPT):
        record, latest = PlanRecord(), _judge_single_tasks(operation, hosts, check_mode=check_mode and not failures)
        failures = tuple(_with_server_state(failure, hosts[failure.host]) for failure in failures)
    elif _is_observed_again(record, planned):
        earlier, latest = record.work_before_next_plan, Progress()
    else:
        earlier, latest = record.earlier, judge_progress(record.work, failures)
    removed = {work.removes: REMOVED for work in earlier if observed.members.get(work.removes) == UNKNOWN}
    state = observed if check_mode else update_state(observed, latest, failures)
    return Summary(
        f"cluster {cluster}, for the batch with {', '.join(planned)}" if is_partial else f"cluster {cluster}",
        operation,
        progress=dataclasses.replace(latest, done=(*earlier, *latest.done)),
        failures=failures,
        state=dataclasses.replace(state, members={**state.members, **removed}),
        record=record,
        reports=tuple(dict.fromkeys(line for own in hosts.values() if record.kind for line in read_reports(own))),
        check_mode=check_mode,
    )


def _read_record(cluster: str, hosts: Hosts) -> PlanRecord:
    """Return the record of the cluster's latest plan, or an empty record if this run of the role has made no plan."""
    results = (_result(own, PLANS) for own in hosts.values())
    latest = max(results, key=lambda result: result.get("number", -1))
    record = decode(PlanRecord, latest.get("records", {}).get(cluster, {}))
    return PlanRecord() if _is_observed_again(record, hosts) and not record.continues else record


def _is_observed_again(record: PlanRecord, hosts: Hosts) -> bool:
    """Return whether the observations are later than the plan. A host that has failed is not observed again."""
    nonces = {_result(own, OBSERVED).get("server", {}).get("nonce") for own in hosts.values()}
    return nonces.isdisjoint(record.nonces) or bool(nonces - {None, *record.nonces})


def _judge_single_tasks(operation: str, hosts: Hosts, *, check_mode: bool) -> Progress:
    """Divide the work of an operation that has one task for each host instead of a plan with turns."""
    done: list[Work] = []
    not_done: list[Work] = []
    for host, own in hosts.items():
        service = _result(own, OBSERVED).get("server", {}).get("service", {})
        step = _result(own, "__etcd_reboots").get("steps", {}).get(host)
        returned = _result(own, "__etcd_returned")
        if operation == STOP and (service.get("exists") or service.get("main_pid")):
            work, names = Work("stop {}", host, 0, STOPPED), ["__etcd_stopped_follower", "__etcd_stopped_leader"]
        elif operation == REBOOT and step:
            phrase = "stop and start {} without a reboot" if step["stays"] else "reboot {}"
            work, names = Work(phrase, host, 0, HEALTHY if _has_member(own) else ""), ["__etcd_back"]
        elif operation == UNADOPT and (returned.get("changed") or returned.get("failed")):
            work, names = Work("return {} to its previous unit", host, 0, HEALTHY), ["__etcd_returned"]
        else:
            continue
        (done if check_mode or _has_succeeded(own, *names) else not_done).append(work)
    return Progress(tuple(done), tuple(not_done))


def _with_server_state(failure: Failure, host_variables: Variables) -> Failure:
    """Return the failure of an operation without turns, with what is known about the host's server."""
    if _has_succeeded(host_variables, "__etcd_restarted"):
        return dataclasses.replace(failure, stage=0, server=HEALTHY)
    if any("log" in _result(host_variables, name) for name in ("__etcd_back", "__etcd_restarted")):
        return dataclasses.replace(failure, stage=0, server=NOT_HEALTHY)
    if _is_left_drained(host_variables):
        return _with_advice_to_start(failure, _result(host_variables, OBSERVED).get("spec", {}))
    names = ("__etcd_left", "__etcd_stopped_follower", "__etcd_stopped_leader", "__etcd_returned")
    has_begun = any(_result(host_variables, name) for name in names)
    return dataclasses.replace(failure, stage=0, server=(failure.server or UNKNOWN) if has_begun else "")


def _is_left_drained(host_variables: Variables) -> bool:
    """Return whether the run has stopped a member for a reboot, and has neither rebooted nor started the member."""
    reboots = [_result(host_variables, name) for name in ("__etcd_machine", "__etcd_machine_unscheduled")]
    if any(reboot.get("rebooted") for reboot in reboots) or _has_succeeded(host_variables, "__etcd_back"):
        return False
    return _has_succeeded(host_variables, "__etcd_left") and _has_member(host_variables)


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


def _has_member(host_variables: Variables) -> bool:
    """Return whether the observation found a server, data or a configuration of etcd on a host."""
    server = _result(host_variables, OBSERVED).get("server")
    return bool(
        server and (server["local"] or server["data"]["state"] == "initialised" or server["files"]["environment"])
    )


def _read_observed_state(hosts: Hosts) -> ClusterState:
    """Return the state of the members in the hosts' latest observations. Members on other hosts are unknown."""
    members, standbys, names = {}, set(), set()
    endpoints = []
    for host, own in hosts.items():
        observed = _result(own, OBSERVED)
        server = observed.get("server")
        if not server:
            members[host] = UNKNOWN
        elif _has_member(own):
            local = decode(ObservedEndpoint, server["local"]) if server["local"] else None
            members[host] = _classify(local, is_running=bool(server["process"]))
            endpoints += [local] if local else []
            names.add(observed.get("spec", {}).get("name"))
            if local is not None and local.status is not None and local.status.is_learner:
                standbys.add(host)
    listed = next((local.members for local in endpoints if local.members), ())
    own_ids = {local.status.member_id for local in endpoints if local.status is not None}
    others = [member for member in listed if member.id not in own_ids and member.name not in {*names, *members}]
    unidentified_count = sum(not _result(own, OBSERVED).get("server") for own in hosts.values())
    unidentified_count -= sum(member.name in hosts and member.name not in names for member in listed)
    for member in others[max(unidentified_count, 0) :]:  # each host that was not observed stands for one member
        members[member.label] = UNKNOWN
        standbys.update([member.label] if member.is_learner else [])
    alarms = sorted({alarm.kind for local in endpoints for alarm in local.alarms})
    return ClusterState(members, frozenset(standbys), tuple(alarms))


def _classify(local: ObservedEndpoint | None, *, is_running: bool) -> str:
    """Return the state of a member from the answers of its own server."""
    if local is None:
        return UNKNOWN if is_running else STOPPED
    if local.healthy:
        return HEALTHY
    if local.denied:
        return UNKNOWN
    return NOT_HEALTHY if is_running else STOPPED
