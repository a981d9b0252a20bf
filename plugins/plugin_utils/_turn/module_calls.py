# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Translate a host's step into the sequence of module calls that carries it out.

This module does no I/O: it yields each call, and the caller sends the result back. The role, the simulation and the
integration tests therefore run the same code.
"""

from __future__ import annotations

import dataclasses
import functools
import posixpath
import typing as t

from ...module_utils._core.address import bracketed, parse_url
from ...module_utils._core.choices import NO_PEER_CHECK
from ...module_utils._core.errors import Refused
from ...module_utils._core.left_behind_members import Succession
from ...module_utils._core.model import FenceRecord, encode
from .._desired.backup import render_schedule_files
from .._desired.errors import make_fatal_error
from .._planner.plan import CERTIFY, DESTROY, RESTORE, HostPlan, Step, StepAction
from .._planner.planner import step_text
from .._planner.snapshots.succession import with_peer_settings
from .._planner.step_options import (
    ArchivedMoment,
    BackupOptions,
    DefragmentOptions,
    DestroyOptions,
    OperationOptions,
    PrepareOptions,
    ProvideOptions,
    RestoreKeysOptions,
    RestoreOptions,
    RetentionOptions,
    SnapshotOnController,
    SnapshotOnHost,
    StartAfterReconnecting,
    StartWithoutWaiting,
    StopOptions,
    SwitchoverOptions,
    UsageOptions,
    VerifyOptions,
)
from .module_options import to_module_options

Result = t.Mapping[str, t.Any]
# Takes public keys by name, and returns signed certificates by file name.
Sign = t.Callable[[t.Mapping[str, str]], dict[str, str]]


@dataclasses.dataclass(frozen=True)
class Call:
    """A module of this collection to run on the host, with its options.

    :ivar upload: files on the controller to copy to the host, by the option that receives the path on the host.
    :ivar fetch: directories on the controller, by option. The option receives a directory on the host, and the files
        that the module leaves there are copied to the controller.
    :ivar undo: takes the result of this call if it has failed, and returns a call that reverts an earlier call, if any.
    """

    module: str
    options: dict[str, t.Any]
    upload: dict[str, str] = dataclasses.field(default_factory=dict)
    fetch: dict[str, str] = dataclasses.field(default_factory=dict)
    undo: t.Callable[[Result], Call | None] | None = dataclasses.field(default=None, compare=False)


# The options of the modules ``member`` and ``server`` that the module ``reconnect`` also accepts.
_RECONNECT_OPTIONS = {
    *("ca_path", "client_cert", "client_key", "cluster_id", "service", "deployment", "config_dir", "data_dir"),
    *("release_dir", "procfile_dir", "procfile_runner", "owner", "group", "start_timeout"),
}
_CONNECTION_OPTIONS = ("endpoints", "ca_path", "client_cert", "client_key", "cluster_id")
_SERVER_OPTION_TYPES = (RestoreOptions, DestroyOptions, StartWithoutWaiting, StartAfterReconnecting)
_SERVER_ACTIONS: dict[StepAction, str] = {"join": "bootstrap", RESTORE: "start"}
# How long a join waits for members outside the inventory, which may be permanently down.
_UNKNOWN_MEMBER_WAIT_SECONDS = 20.0
# How long a member without a host must stay unreachable. That outlasts an election and the restart of a server.
_MISSING_MEMBER_WAIT_SECONDS = 15.0
# How often a run asks for the progress of a server that copies or reads much data. It is short enough that the first
# line of progress has the server's own report.
_PROGRESS_INTERVAL_SECONDS = 20.0
Calls = t.Generator[Call, Result, None]


@dataclasses.dataclass(frozen=True)
class Timing:
    """The options of the module ``server`` that control how it waits for a start.

    :ivar simultaneous: whether other servers of the cluster start at the same time.
    :ivar phase: ``start`` does not wait until the server is healthy, ``wait`` only waits, and ``turn`` does both.
    :ivar return_after: after how many seconds to return if the server is not healthy yet; 0 to keep waiting.
    :ivar failed_peers: the inventory hosts whose servers have failed to start, if too few remain for a quorum.
    """

    simultaneous: bool = False
    phase: str = "turn"
    return_after: float = 0.0
    failed_peers: tuple[str, ...] = ()


def generate_step_calls(
    plan: HostPlan,
    step: Step,
    timing: Timing,
    *,
    discovery: t.Mapping[str, str] | None = None,
    secrets: t.Mapping[str, str] | None = None,
    sign: Sign | None = None,
    public_keys: t.Mapping[str, str] | None = None,
    check_mode: bool = False,
) -> Calls:
    """Yield the module calls that carry out a step, in order. The caller sends back the result of each call.

    The phase ``wait`` only waits for a server that an earlier call has started. Check mode skips the membership
    changes, which the plan has already validated.

    :param discovery: the environment variables that the discovery token adds to a bootstrap.
    :param secrets: the confidential environment variables for discovery.
    :param sign: issues the certificates for the host's public keys. Without it, no certificates are installed.
    :param public_keys: the host's public keys, if this plan has already created the keys.
    :raises Refused: the backup during an upgrade over several minor versions could not be verified.
    """
    if step.action == CERTIFY:
        if plan.lost_members.peer_cas:  # the new certificates would give access to a cluster that still runs
            yield _make_lost_members_call(plan)
        public_keys = public_keys or (yield Call("certificate_files", plan.certificate_files))["public_keys"]
        if sign is not None and not check_mode:
            yield Call("certificate_files", {**plan.certificate_files, "files": sign(public_keys)})
        return
    options = step.options
    if options is None or isinstance(options, _SERVER_OPTION_TYPES):
        yield from _change_server(plan, step, timing, discovery or {}, secrets or {}, check_mode=check_mode)
    elif timing.phase != "wait":
        yield from _generate_operation_calls(plan, options)


def _change_server(
    plan: HostPlan,
    step: Step,
    timing: Timing,
    discovery: t.Mapping[str, str],
    secrets: t.Mapping[str, str],
    *,
    check_mode: bool,
) -> Calls:
    """Yield the calls for a step that starts, changes or removes a server or its member."""
    if plan.lost_members.addresses and timing.phase != "wait":
        yield _make_lost_members_call(plan)
    if isinstance(step.options, RestoreOptions):
        if timing.phase != "wait":
            yield _make_restore_call(plan, "placed", step.options)
        if check_mode:
            return
    if isinstance(step.options, StartAfterReconnecting) and timing.phase != "wait":
        yield _make_reconnect_call(plan, step.options)
        if check_mode:
            return
    joined: Result = {}
    if timing.phase != "wait":
        if step.action == "bootstrap" and plan.spec.get("backup_restic") and step.host in plan.members[:1]:
            yield _make_lost_backup_call(plan)
        yield from _generate_removal_calls(plan, step, check_mode=check_mode)
        if (step.add or step.move) and step.peer_check != NO_PEER_CHECK and not check_mode:
            unlisted = _server_options(plan, step, timing, {}, discovery, secrets, check_mode=False)
            yield Call("server", {**unlisted, "phase": "check"})
        joined = yield from _generate_calls_before_start(plan, step, check_mode=check_mode)
    if step.has_action("remove", DESTROY):
        return
    options = _server_options(plan, step, timing, joined, discovery, secrets, check_mode=check_mode)
    call = Call("server", options, undo=None if check_mode else functools.partial(_make_return_call, plan, step))
    started = yield from _generate_server_calls(call, timing)
    if timing.phase != "start" and not started.get("waiting") and not check_mode:
        yield from _generate_calls_when_healthy(plan, step)


def _generate_calls_when_healthy(plan: HostPlan, step: Step) -> Calls:
    """Yield the calls that need the step's server to be part of a quorum."""
    if step.promote:
        yield _make_member_call(plan, peer_urls=list(plan.desired.peer_urls), state="voter")
    if isinstance(step.options, RestoreOptions) and step.options.publishes_base:
        # Before a quorum, the snapshot of a restore that may never take effect would count as the latest backup.
        yield _make_restore_call(plan, "published", step.options)


def _generate_server_calls(call: Call, timing: Timing) -> t.Generator[Call, Result, Result]:
    """Yield a call of the module ``server``, and further calls until it has finished. Return the last result."""

    def repeat(**options: t.Any) -> Call:
        """Return the call with further options."""
        return dataclasses.replace(call, options={**call.options, **options})

    started = yield call
    while started.get("job"):  # its data is being copied to another disk
        started = yield repeat(return_after=_PROGRESS_INTERVAL_SECONDS, job=started["job"])
    while started.get("waiting") and not timing.return_after:
        started = yield repeat(
            phase="wait", return_after=_PROGRESS_INTERVAL_SECONDS if started.get("progress") else 0.0
        )
    return started


def _make_return_call(plan: HostPlan, step: Step, failure: Result) -> Call | None:
    """Return the call that lists a member at its previous peer URLs, unless the failed update has left the new URLs."""
    configured = failure.get("peer_urls") or ()
    if set(configured) == set(plan.desired.peer_urls):
        return None
    # After an interrupted run, only the files that the rollback has restored know the previous URLs.
    completes_move = step.action == "sync_files" and not step.move and failure.get("rolled_back")
    urls = step.former_peer_urls or (configured if completes_move else ())
    if not urls:
        return None
    # The server listens at these URLs again, so the change causes no downtime.
    return _make_member_call(plan, **_move_options(plan, step, urls), allow_downtime=True)


def _move_options(plan: HostPlan, step: Step, peer_urls: t.Iterable[str]) -> dict[str, t.Any]:
    """Return the options of the module ``member`` that change a member's peer URLs, and do not promote the member."""
    is_learner = step.promote or plan.desired.stands_by
    return {"id": step.member_id, "peer_urls": list(peer_urls), "state": "learner" if is_learner else "voter"}


def _generate_operation_calls(plan: HostPlan, options: OperationOptions) -> Calls:
    """Yield the calls for a step that starts no server, such as a backup or a stage of a restore."""
    match options:
        case BackupOptions():
            yield from _back_up(plan, options)
        case RetentionOptions():
            yield Call("snapshot_retention", {**to_module_options(options), "service_user": plan.desired.user})
        case RestoreKeysOptions():
            yield from _restore_keys(plan, options)
        case ProvideOptions():
            yield _make_provide_call(plan, options)
        case PrepareOptions():
            yield _make_prepare_call(plan, options)
        case VerifyOptions():
            yield _make_restore_call(plan, "verified", options)
        case DefragmentOptions():
            yield Call("defragment", {**plan.operation, **to_module_options(options)})
        case UsageOptions():
            yield Call("usage_info", {**_connection_options(plan), **to_module_options(options)})
        case SwitchoverOptions():
            yield Call("switchover", {**_connection_options(plan), **to_module_options(options)})
        case _:
            yield _make_stop_call(plan, options)


def _back_up(plan: HostPlan, options: BackupOptions) -> Calls:
    """Yield the call that takes a snapshot.

    :raises Refused: the snapshot could not be verified, and an upgrade over several minor versions relies on it.
    """
    fetch = {"fetch": plan.local} if plan.local else {}
    result = yield Call("snapshot", {**plan.operation, **to_module_options(options)}, fetch=fetch)
    problem = (result.get("snapshot") or {}).get("problem")
    if plan.upgrade and problem:
        raise make_fatal_error("upgrade", Refused, version=plan.upgrade[1], problem=problem)


def _restore_keys(plan: HostPlan, options: RestoreKeysOptions) -> Calls:
    """Yield the call that writes keys from a backup, after a call that makes the snapshot if that is needed."""
    source = options.source
    common = _connection_options(plan)
    match source:
        case ProvideOptions():
            provided = yield _make_provide_call(plan, source)
            if provided.get("kept") is None:  # a dry run ends here if the etcd binaries are missing
                return
            options = dataclasses.replace(options, source=SnapshotOnHost(provided["kept"]))
            common["discard"] = True
        case ArchivedMoment():
            common.update(config_dir=plan.operation["config_dir"], service=plan.operation["service"])
    upload = {"snapshot": plan.local} if isinstance(source, SnapshotOnController) else {}
    yield Call("restore_keys", {**common, **to_module_options(options)}, upload=upload)


def _make_provide_call(plan: HostPlan, options: ProvideOptions) -> Call:
    """Return the call that makes a snapshot from the source of a restore."""
    return dataclasses.replace(
        _make_restore_call(plan, "provided", options),
        upload={"snapshot": options.place} if options.kind == "convert" else {},
        fetch={"copy_to": posixpath.dirname(plan.local)} if options.download else {},
    )


def _make_prepare_call(plan: HostPlan, options: PrepareOptions) -> Call:
    """Return the call that makes a member's new data from a snapshot."""
    upload = {}
    if isinstance(options.snapshot, SnapshotOnController):
        upload["snapshot"] = plan.local
        if options.has_history_file:
            upload["former_ids_file"] = f"{plan.local}.ids"
    return dataclasses.replace(_make_restore_call(plan, "prepared", options), upload=upload)


def _make_restore_call(
    plan: HostPlan, state: str, options: ProvideOptions | PrepareOptions | RestoreOptions | VerifyOptions
) -> Call:
    """Return a call of the module ``restore``, without file transfers."""
    return Call("restore", {**plan.operation, "state": state, **to_module_options(options)})


def _make_stop_call(plan: HostPlan, options: StopOptions) -> Call:
    """Return the call that only stops the server."""
    return Call("server", {**plan.server, "state": "stopped", **to_module_options(options)})


def _connection_options(plan: HostPlan) -> dict[str, t.Any]:
    """Return the options with which a module connects to the cluster."""
    return {name: value for name, value in plan.member.items() if name in _CONNECTION_OPTIONS}


def _make_lost_backup_call(plan: HostPlan) -> Call:
    """Return the call that searches restic for backups of a lost cluster that a bootstrap would replace."""
    identity = {
        "addresses": [f"{bracketed(member['host']).lower()}:{member['port']}" for member in plan.expected],
        "members": [member["name"] for member in plan.expected],
    }
    return Call("restore", {"state": "listed", "source": "restic", "cluster": plan.cluster, "identity": identity})


def _make_lost_members_call(plan: HostPlan) -> Call:
    """Return the call that refuses an empty start, or a start on new machines, if recorded members still answer."""
    lost, scheme = plan.lost_members, parse_url(plan.desired.peer_urls[0]).scheme
    record = FenceRecord({address: f"{scheme}://{address}" for address in lost.addresses}, former_ids=lost.ids)
    succession = with_peer_settings(Succession(record, taken=lost.taken, asks_members=True), plan.desired)
    options = {"cluster": plan.cluster, "succession": encode(succession), "peer_cas": lost.peer_cas}
    return Call("restore", {"state": "lost" if plan.kind == "bootstrap" else "gone", **options})


def _make_reconnect_call(plan: HostPlan, options: StartAfterReconnecting) -> Call:
    """Return the call that reconnects the members of a cluster at their new addresses, before this member starts."""
    common = {name: value for name, value in {**plan.member, **plan.server}.items() if name in _RECONNECT_OPTIONS}
    desired = plan.desired
    server = {"release": desired.release, "environment": desired.environment, "unit": desired.unit}
    return Call("reconnect", {**common, **server, "endpoints": list(plan.peers), **to_module_options(options)})


def _generate_removal_calls(plan: HostPlan, step: Step, *, check_mode: bool) -> Calls:
    """Yield the calls that remove a member and decommission the host."""
    options: dict[str, t.Any]
    if step.remove and not check_mode:
        options = {"unless_healthy": True} if step.unless_healthy else {}
        if step.unless_reached:
            options["unreachable_for"] = _MISSING_MEMBER_WAIT_SECONDS
        if step.action == "remove" and not step.decommission:
            options["config_dir"] = plan.desired.config_dir
        yield _make_member_call(plan, id=step.remove, state="absent", **options)
    if step.decommission:
        only_if = {"last_index": step.last_index, "member_id": step.data_id, "unused": step.unused}
        options = to_module_options(step.options) if isinstance(step.options, DestroyOptions) else {}
        yield Call("server", {**plan.server, "state": "absent", **only_if, **options})


def _generate_calls_before_start(plan: HostPlan, step: Step, *, check_mode: bool) -> t.Generator[Call, Result, Result]:
    """Yield the calls that list the member at its peer URLs, and that free its ports.

    Return the result of the call that adds the member, or an empty dictionary if no member is added.
    """
    joined: Result = {}
    options: dict[str, t.Any]
    peer_urls = list(plan.desired.peer_urls)
    if step.add and not check_mode:
        options = (
            {"wait_timeout": min(plan.member["wait_timeout"], _UNKNOWN_MEMBER_WAIT_SECONDS)} if step.strangers else {}
        )
        joined = yield _make_member_call(plan, peer_urls=peer_urls, state=step.add, **options)
    if step.move and not check_mode:
        options = _move_options(plan, step, peer_urls)
        # A server that needs no restart already listens at the new URLs, so the change causes no downtime.
        yield _make_member_call(plan, **options, **({"allow_downtime": True} if step.action == "sync_files" else {}))
    if plan.has_proxy and (step.starts_new_member or step.action == DESTROY):
        yield Call("proxy", {"service": f"{plan.desired.service}-proxy", "state": "absent"})
    return joined


def _make_member_call(plan: HostPlan, **options: t.Any) -> Call:
    """Return a call of the module ``member`` with the plan's common options and these options."""
    # The plan has this host's name, whereas an ID may belong to another host's member, or to a member that is renamed.
    common = {option: value for option, value in plan.member.items() if option != "name" or "id" not in options}
    return Call("member", {**common, **options})


def _server_options(
    plan: HostPlan,
    step: Step,
    timing: Timing,
    joined: Result,
    discovery: t.Mapping[str, str],
    secrets: t.Mapping[str, str],
    *,
    check_mode: bool,
) -> dict[str, t.Any]:
    """Return the options of the module ``server``, from the plan, the desired state, the step and its timing.

    :param joined: the result of adding the member, if the step adds a member.
    """
    desired = plan.desired
    options = {
        **plan.server,
        "action": _SERVER_ACTIONS.get(step.action, step.action),
        "phase": "start" if isinstance(step.options, StartWithoutWaiting) else timing.phase,
        "simultaneous": timing.simultaneous,
        "release": desired.release,
        "version": desired.version,
        "environment": desired.environment,
        "unit": desired.unit,
        "etcdctl_environment": plan.etcdctl,
        "member_id": step.member_id,
        "wait_for_quorum": step.wait_for_quorum,
        "transfer_to": list(step.transfer_to),
        "downgrade": step.downgrade or None,
        "snapshot_index": step.snapshot,
        "disarm": step.disarm,
        "peers": list(plan.peers),
        "peer_check": step.peer_check,
        "internal": {"excused_peers": list(step.excused_peers), "repairs_connections": step.repairs_connections},
        "return_after": timing.return_after or _PROGRESS_INTERVAL_SECONDS,
        "failed_peers": list(timing.failed_peers),
        "reason": step_text(dataclasses.replace(step, reason=step.reason.partition("; ")[0])),
    }
    if step.unused and check_mode:
        options["member_id"] = ""  # check mode has not decommissioned the unused server
    if step.add:
        options["member_id"] = joined.get("member", {}).get("id", "")
        options["bootstrap_environment"] = {
            "ETCD_INITIAL_CLUSTER": joined.get("initial_cluster", ""),
            "ETCD_INITIAL_CLUSTER_STATE": "existing",
        }
    elif step.bootstrap is not None:
        options["bootstrap_environment"] = {**step.bootstrap, **discovery}
        if step.token and secrets:
            options["bootstrap_secrets"] = dict(secrets)
    schedule = plan.tasks.get("schedule_backups")
    if schedule is not None and schedule.is_combined and options["phase"] == "turn":
        options["internal"]["schedule_files"] = render_schedule_files(schedule.options)
    return options
