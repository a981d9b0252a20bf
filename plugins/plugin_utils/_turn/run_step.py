# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run one host's step of a turn."""

from __future__ import annotations

import contextlib
import dataclasses
import datetime as dt
import functools
import typing as t

from ...module_utils._core.errors import QuorumError
from .._ansible.compat import raw_variables
from .._ansible.hosts import OBSERVED
from .._controller_state.ownership import is_default_directory
from .._controller_state.record_events import RestoreBegun, StepDone
from .._controller_state.record_writer import update_record
from .._desired.compaction import FROM_REPOSITORY, with_described_compaction
from .._desired.tls import parse_member_lifetime
from .._planner.plan import CERTIFY, RESTORE, HostPlan, HostStep, Step
from .._planner.plan_data import decode_host_plan
from .._planner.step_options import PrepareOptions
from .._tls.directory import CLIENTS, PEERS, Directory
from .._tls.secure import make_signer
from .default_remedies import with_remedy
from .failed_hosts import find_active_hosts, find_blocking_hosts
from .module_calls import Call, Sign, Timing, generate_step_calls
from .outcome import describe_failed_upgrade, describe_outcome, list_reports, warn_of_missing_release
from .reports import RELEASE_RESULT, read_described_compaction
from .run_calls import RunModule, RunOptions, run_calls

_FIRST_WAIT_SECONDS = 5.0  # seconds after which a server that cannot start has usually failed


@dataclasses.dataclass(frozen=True)
class TurnRequest:
    """The options of the action ``turn``, which ``modules/turn.yml`` documents, and the task's check mode."""

    plan: str
    number: int
    phase: str
    last: bool
    token: str
    check_mode: bool
    password: str = dataclasses.field(default="", repr=False)
    new_password: str = dataclasses.field(default="", repr=False)
    discovery_password: str = dataclasses.field(default="", repr=False)
    restic: t.Mapping[str, str] = dataclasses.field(default_factory=dict, repr=False)


@dataclasses.dataclass(frozen=True)
class TurnIo:
    """The functions through which a step reaches the host, the controller's CA directory and the terminal."""

    run_module: RunModule
    open_ca_directory: t.Callable[[str], Directory]
    show: t.Callable[[str], None]


def run_step(request: TurnRequest, variables: t.Mapping[str, t.Any], io: TurnIo) -> dict[str, t.Any]:
    """Run the host's step, print its outcome, and return the merged results of its modules.

    If a host that the step depends on has failed, nothing runs, and the result is a failure with ``left`` set.
    """
    plan = decode_host_plan(variables[request.plan])
    host_step = plan.steps[request.number]
    if host_step is None:
        raise ValueError(f"{plan.desired.host} has no step in turn {request.number}.")
    step = host_step.step
    active = find_active_hosts({*host_step.required_hosts, *host_step.turn_hosts}, variables, request.plan)
    blocking = find_blocking_hosts(host_step.required_hosts, active, variables)
    if blocking and request.phase != "wait":  # a server that has started is still awaited
        host = variables["inventory_hostname"]
        message = f"{', '.join(blocking)} failed earlier. {host} skips its remaining steps."
        return {"failed": True, "left": True, "msg": message}

    if step.action == RESTORE and request.phase != "wait" and not request.check_mode:
        _record_restore(plan)
    if step.action == RESTORE and plan.spec["compaction_origin"] == FROM_REPOSITORY:
        plan = _with_compaction_of_snapshot(plan, host_step, variables)
    has_discovery_login = request.discovery_password and plan.spec["discovery_user"]
    calls = generate_step_calls(
        plan,
        step,
        step_timing(host_step, active, phase=request.phase, last=request.last),
        discovery=_read_discovery_environment(host_step, variables, request.token),
        secrets={"ETCD_DISCOVERY_PASSWORD": request.discovery_password} if has_discovery_login else {},
        sign=_make_signer(plan, io.open_ca_directory(plan.spec["tls_dir"])) if step.action == CERTIFY else None,
        public_keys=_read_created_keys(plan, variables) if step.action == CERTIFY and not request.check_mode else None,
        check_mode=request.check_mode,
    )
    run_module = functools.partial(_run_and_record_removal, plan=plan, number=request.number, io=io)
    result = run_calls(calls, _collect_run_options(request, plan, variables), run_module, io.show)
    result = with_remedy(result, step.action)
    if result["changed"] and not request.check_mode:
        result.pop("refusals", None)  # a step that stops halfway has failed
    if not isinstance(step.options, PrepareOptions) or step.options.succession.relation:
        result.pop("replaces_cluster", None)  # a host cannot overrule the plan, which knows that a copy is a copy
    if step.action == "provide" and result.get("snapshot"):
        result["described"] = {"compaction": result["snapshot"].get("compaction")}

    warnings = warn_of_missing_release(result) if request.check_mode else []
    is_first_start = _shows_new_cluster(plan, step, request, result)
    if is_first_start or (step.starts and _has_healthy_server(request, result) and not request.check_mode):
        cluster_id = str(result.get("cluster_id") or plan.member.get("cluster_id", ""))
        warnings += _record_step(plan, request.number, cluster_id, is_first_start=is_first_start)
    if warnings:
        result["warnings"] = [*result.get("warnings", ()), *warnings]
    outcome = "\n".join(
        filter(None, (describe_outcome(plan.cluster, step, result), describe_failed_upgrade(plan, step, result)))
    )
    if outcome:
        io.show(outcome)
    reports = list_reports(step, result, outcome, plan.cluster)
    return {**result, "reports": reports} if reports else result


def _run_and_record_removal(call: Call, *, plan: HostPlan, number: int, io: TurnIo) -> dict[str, t.Any]:
    """Run a call, and record the removal of a member at once, because the rest of the step may fail."""
    result = io.run_module(call)
    if call.module == "member" and call.options["state"] == "absent" and _has_succeeded(result):
        _record_step(plan, number)
    return result


def step_timing(host_step: HostStep, active: t.Container[str], *, phase: str, last: bool) -> Timing:
    """Return how a step waits for servers that need each other to become healthy.

    Every wait but the last returns early, so that the play learns which servers have failed. The last wait can then
    fail at once if too few servers remain.

    :param active: the inventory hosts that have not failed.
    """
    failed = tuple(host for host in host_step.turn_hosts if host not in active)
    too_few = len(host_step.turn_hosts) - len(failed) < host_step.enough
    return Timing(
        simultaneous=host_step.simultaneous,
        phase=phase,
        return_after=_FIRST_WAIT_SECONDS if host_step.enough and not last else 0.0,
        failed_peers=failed if last and too_few else (),
    )


def _with_compaction_of_snapshot(plan: HostPlan, host_step: HostStep, variables: t.Mapping[str, t.Any]) -> HostPlan:
    """Return the plan with the compaction that the turn's first host has read from the restic repository."""
    described = read_described_compaction(raw_variables(variables["hostvars"], host_step.turn_hosts[0]))
    desired = with_described_compaction(plan.desired, plan.spec["compaction"], described)
    return dataclasses.replace(plan, desired=desired)


def _read_discovery_environment(
    host_step: HostStep, variables: t.Mapping[str, t.Any], token_variable: str
) -> t.Mapping[str, str]:
    """Return the environment variables for the discovery token that the turn's first host has created, if any."""
    if not host_step.step.token:
        return {}
    token = raw_variables(variables["hostvars"], host_step.turn_hosts[0]).get(token_variable) or {}
    return token.get("environment") or {}


def _read_created_keys(plan: HostPlan, variables: t.Mapping[str, t.Any]) -> t.Mapping[str, str] | None:
    """Return the public keys that this plan has created with the release, but never the keys of an earlier plan."""
    return variables[RELEASE_RESULT]["internal"]["public_keys"] if plan.keys_with_release else None


def _shows_new_cluster(plan: HostPlan, step: Step, request: TurnRequest, result: t.Mapping[str, t.Any]) -> bool:
    """Return whether a member has become healthy in a bootstrap, or in the rest of an interrupted bootstrap."""
    if request.check_mode:
        return False
    if step.action == "bootstrap":
        return bool(result.get("cluster_id"))
    return plan.kind == "resume" and step.action == "start" and _has_healthy_server(request, result)


def _has_healthy_server(request: TurnRequest, result: t.Mapping[str, t.Any]) -> bool:
    """Return whether a step that starts a server has waited until the server was healthy."""
    return request.phase != "start" and _has_succeeded(result) and not result.get("waiting")


def _has_succeeded(result: t.Mapping[str, t.Any]) -> bool:
    return not (result.get("failed") or result.get("unreachable"))


def _record_restore(plan: HostPlan) -> None:
    """Record the new ID before a restore replaces any data. ``_backups/recorded_ids.py`` gives the reason."""
    directory = plan.spec["backup_fetch_dir"]
    if is_default_directory(directory, plan.cluster):
        with contextlib.suppress(QuorumError):  # a recovery must not depend on this record
            update_record(directory, RestoreBegun(plan.cluster, plan.member["cluster_id"]))


def _record_step(plan: HostPlan, number: int, cluster_id: str = "", *, is_first_start: bool = False) -> list[str]:
    """Record the effect of the step in the turn ``number``. Return a warning if a new cluster was not recorded.

    :param cluster_id: the cluster in which the step's server has become healthy.
    """
    if not plan.record_dir:
        return []
    done = StepDone(plan.cluster, plan.outdated_entries[number], cluster_id, plan.compactions[number], is_first_start)
    try:
        update_record(plan.record_dir, done)
    except QuorumError as error:  # a running cluster does not depend on its record
        return [f"The ID of the cluster {plan.cluster} was not recorded: {error}"] if is_first_start else []
    return []


def _make_signer(plan: HostPlan, directory: Directory) -> Sign:
    """Return a function that signs the host's public keys with the CAs that the plan was made with."""
    trusted = plan.spec["connections"]
    return make_signer(
        directory,
        dt.datetime.now(dt.timezone.utc),
        plan.certificate_names,
        plan.certificates,
        {CLIENTS: trusted["client_trust"], PEERS: trusted["peer_trust"]},
        plan.cluster,
        configured_lifetime=parse_member_lifetime(plan.spec["tls_member_lifetime"]),
        revoked=plan.revoked,
    )


def _collect_run_options(request: TurnRequest, plan: HostPlan, variables: t.Mapping[str, t.Any]) -> RunOptions:
    """Collect the module options that come from the task and from the host's observation."""
    login = {"user": plan.spec["auth_user"], "password": request.password, "new_password": request.new_password}
    observed = variables.get(OBSERVED, {}).get("server", {})
    changes = observed.get("files", {}).get("past_changes")
    return RunOptions(
        # The passwords may be meant for other clusters of the run.
        login={name: value for name, value in login.items() if value} if login["user"] else {},
        restic=request.restic,
        nonce=observed.get("nonce"),
        last_change=float(changes[-1]["time"]) if changes else 0.0,
    )
