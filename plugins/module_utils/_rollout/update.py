# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Update one server atomically.

An update passes the quorum gate, transfers the leadership, writes the files, restarts the server, and waits until the
server is healthy and connected with its peers. If the server fails, the update is rolled back.

Each action is derived from the host's state, so an update that was killed at any point is completed by running it
again. Its only record is ``previous/`` (see ``_deployment/files``), which holds the last healthy configuration.
"""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import os
import typing as t

from .._client.transport import local_url
from .._cluster.skipped_checks import FENCING_CHECK
from .._cluster.version import VersionChange
from .._core.choices import CANCEL_DOWNGRADE, FAIL_UNLESS_CONNECTED, ROLL_BACK_UNLESS_CONNECTED
from .._core.duration import time_text
from .._core.errors import ClientError, InvalidInput, QuorumError, Refused, refusals_as_failures
from .._core.model import Change, ObservedData, ObservedFiles, ObservedProcess, ObservedService, Supervisor
from .._core.settings import environment as _environment
from .._core.settings.listen_addresses import describe_port_settings, listen_addresses, port_conflicts
from .._core.settings.unit import conflicting_drop_ins, has_fencing, unit_drift
from .._core.version import Version
from .._data_directory.other_files import find_occupying_files
from .._data_directory.restore_note import read_restore_note
from .._deployment import files as _instance
from .._deployment.access_marker import read_marker
from .._deployment.host_tool.start_permit import PermitIssuer
from .._instance.peers.listener import stop_listeners
from .._instance.start_check.obstacles import NextStart
from .._machine import service_user as _owner
from .._machine.process import data_directories
from .context import CHECK_TIMEOUT_SECONDS, Context, Servers, UpdateRequest, UpdateResult
from .defragment import disarm_nospace
from .gate import Gate
from .peer_check import PeerCheck
from .raft_snapshot import RaftSnapshot
from .relocate import Relocation
from .rollback import Rollback
from .wait import ExpectedProcess, NotConnected, NotHealthy, StillWaiting, Wait

# Peers try to connect ten times per second, but a resolver may keep an outdated answer for a while.
_CONNECT_TIMEOUT_SECONDS = 30.0


def _parent_directory(path: str) -> str:
    """Return the directory that contains ``path``, even if the path has a trailing slash."""
    return os.path.dirname(os.path.normpath(path))


def _prepare_permit(context: Context, request: UpdateRequest) -> PermitIssuer | None:
    """Return the issuer of the start permit, or ``None`` if fencing would not read a permit for this start."""
    service = context.service.name
    overrides_doubts = FENCING_CHECK in request.skip_start_checks
    if has_fencing(request.unit, service) and (overrides_doubts or read_restore_note(request.data_dir).needs_run):
        return PermitIssuer(service, context.clock.monotonic, overrides_doubts=overrides_doubts)
    return None


@dataclasses.dataclass(frozen=True)
class _HostState:
    """The state of the host before the update. ``pending`` are the changes that need a restart."""

    service: ObservedService
    unit: str | None
    files: ObservedFiles
    data: ObservedData
    process: ObservedProcess | None
    pending: tuple[Change, ...]

    @property
    def keeper(self) -> Supervisor | None:
        """The supervisor that runs the server in a container, or would start it again. ``None`` if there is none."""
        return self.process.keeper if self.process is not None else self.service.keeper


class ServerUpdate:
    """The update of one server.

    ``phase`` is ``turn`` for the whole update, ``start`` for everything except the wait until the server is healthy,
    ``wait`` for only that wait, or ``check`` for only the checks and the quorum gate.
    """

    def __init__(
        self, context: Context, request: UpdateRequest, *, phase: str = "turn", check_mode: bool = False
    ) -> None:
        """Set up the stages of the update, without changing anything."""
        self._context = context
        self._request = request
        self._phase = phase
        self._check_mode = check_mode
        self._result = UpdateResult()
        self._servers = Servers(context)
        self._gate = Gate(context, request.gate, self._servers, self._result)
        self._permit: PermitIssuer | None = None
        # While all members start there is no cluster yet that could commit anything.
        self._wait = Wait(
            context, request, self._servers, commits_noops=not request.simultaneous, renew_permit=self._renew_permit
        )
        self._peers = PeerCheck(context, request, self._servers)
        self._snapshot = RaftSnapshot(self._wait)
        self._relocation = Relocation(context, request, self._result)
        self._rollback = Rollback(context, request, self._servers, self._wait, self._relocation, self._result)
        self._desired = ExpectedProcess(
            environment=request.environment,
            executable=context.programs.executable(request.release),
            version=request.version,
            member_id=request.member_id,
        )

    def run(self) -> UpdateResult:
        """Bring the server to its desired state, starting or restarting it if necessary, and return what was done.

        :raises Refused: the update is not safe. The server keeps its configuration, but an interrupted update may have
            been completed, or a downgrade enabled or canceled.
        :raises ServerFailed: the server did not become healthy. The message says whether it was rolled back.
        """
        with self._context.lock, refusals_as_failures(lambda: self._result.changed and not self._check_mode):
            try:
                self._run_phase()
            except QuorumError:
                if self._permit is not None:
                    self._permit.withdraw()
                raise
            return self._result

    def _run_phase(self) -> None:
        host = self._observe_when_startable()
        if self._phase == "check":
            self._check(host)
            return
        if self._phase != "wait":
            self._validate(host)
            host = self._write_and_start(host)
        if self._check_mode:
            self._predict_finish(host)
            return
        if self._phase == "start":
            self._result.pid = host.process.pid if host.process and not self._needs_restart(host) else 0
            return
        self._wait_and_clean_up(host)
        if self._request.disarm and not self._result.waiting:
            disarm_nospace(self._servers, local_url(self._request.environment), self._result)

    def _renew_permit(self) -> None:
        """Tell fencing that this run attends the start. The data must already be in the desired directory."""
        self._permit = self._permit or _prepare_permit(self._context, self._request)
        if self._permit is not None:
            self._permit.renew()

    # --- 1: observe and compare ---

    def _observe_when_startable(self) -> _HostState:
        """Observe the host. If systemd would queue the server's start, or has done so, wait for its jobs first.

        :raises Refused: systemd is still busy after ``start_timeout``.
        """
        host = self._observe()
        if self._phase == "wait" or self._check_mode:
            return host
        restarts = self._needs_restart(host)
        if not host.service.queued and not (restarts and self._context.blocking_units(self._request.unit)):
            return host
        self._wait.until_startable(restarts=restarts)
        self._result.before, self._result.after = {}, {}
        return self._observe()

    def _observe(self) -> _HostState:
        """Observe the service, process, files and data, and return them with the pending changes of a running server.

        The pending changes, the member ID and the diff are recorded in the result.
        """
        context, request = self._context, self._request
        service = context.service.observed()
        process = context.observe(service.main_pid)
        files = context.files.observed()
        settings = process.environment if process is not None and process.keeper is None else files.environment
        if files.environment is None:
            settings = data_directories(process).environment if process is not None else {}
        settings = settings or {}
        data = self._relocation.observe(settings, running=process is not None)
        unit = context.service.unit()
        pending: list[Change] = []
        if process is not None:
            pending += self._desired.differences(process) or unit_drift(
                request.unit, unit, service, process, interrupted=files.previous
            )
            if request.action == "bootstrap" and request.bootstrap is not None and not data.initialised:
                # The server is still waiting for other members, and outdated bootstrap settings name the wrong members.
                first = {**request.environment, **request.bootstrap}
                pending_keys = {change.key for change in pending}
                every = _environment.diff_environments(process.environment, first, ignore=())
                pending += [change for change in every if change.key not in pending_keys]
        if process is not None and not pending and self._must_end_watches(process):
            pending.append(Change("process", "older than the last reduction of access", "new"))
        host = _HostState(service, unit, files, data, process, tuple(pending))
        self._result.changes = host.pending
        self._result.member_id = data.member_id or request.member_id
        self._record_diff(host)
        return host

    def _must_end_watches(self, process: ObservedProcess) -> bool:
        """Return whether the access marker needs a restart. No other action restarts for the marker alone."""
        marker = read_marker(self._context.files.config_dir)
        return self._request.action == "restart" and marker.is_newer_than_process(process.pid)

    def _record_diff(self, host: _HostState) -> None:
        """Add changes of the environment, release, unit and bootstrap to the result's ``before`` and ``after``.

        Secrets are redacted.
        """
        request = self._request
        present_and_desired: dict[str, tuple[t.Any, t.Any]] = {
            "environment": (host.files.environment or {}, _environment.redact(request.environment)),
            "release": (host.files.release, request.release),
            "unit": (host.unit, request.unit),
        }
        if request.bootstrap is not None and not (host.data.initialised and host.files.bootstrap is None):
            bootstrap = host.files.bootstrap or {}, _environment.redact(request.bootstrap)
            present_and_desired["bootstrap"] = bootstrap
        for key, (present, desired) in present_and_desired.items():
            if present != desired:
                self._result.before[key], self._result.after[key] = present, desired

    def _changes_release(self, host: _HostState) -> bool:
        """Return whether the linked release or the running executable differs from the desired release."""
        return host.files.release != self._request.release or any(change.key == "executable" for change in host.pending)

    def _needs_restart(self, host: _HostState) -> bool:
        """Return whether the server is running and has changes that need a restart."""
        return host.process is not None and bool(host.pending)

    def _check(self, host: _HostState) -> None:
        """Run the checks that precede a change of the member list."""
        self._validate(host)
        if self._needs_restart(host):
            self._pass_gate(host)
        elif host.process is not None:
            self._peers.require_own_urls(host.process)

    def _validate(self, host: _HostState) -> None:
        """Check that the update is safe, before anything is changed."""
        self._refuse_outdated_plan(host)
        request, data = self._request, host.data
        if data.initialised and request.member_id and data.member_id and data.member_id != request.member_id:
            raise Refused(
                f"{data.path} holds the data of member {data.member_id} of cluster {data.cluster_id}, but this server "
                f"should be member {request.member_id}.",
                code="data-of-another-member",
                remedy="Run again: another run may have started it meanwhile. If that is refused, too, stop "
                f"{host.service.name} and move the directory aside: {data.aside_command}.",
            )
        if host.process is None and host.service.away:
            raise Refused(
                f"{host.service.name} is drained for a reboot of its machine, and no other run starts it before "
                f"{time_text(host.service.away)}.",
                code="member-drained",
                remedy="Run again once the machine has booted. If the run that stopped it was killed, run "
                "quorum.etcd.reboot again.",
            )
        first = bool(request.bootstrap) or host.files.bootstrap is not None
        starts = host.process is None or self._needs_restart(host)
        if starts and not first and not data.initialised:
            raise Refused(
                f"{data.path} holds no data, but this member has already joined the cluster: its data is lost or not "
                "mounted.",
                code="member-data-lost",
                remedy="Mount or restore the data, or replace the member.",
            )
        other_files = [] if data.initialised else find_occupying_files(request.data_dir, request.wal_dir or "")
        if starts and other_files:
            raise Refused(
                f"The new data would share a directory with {other_files[0]}, which does not belong to etcd.",
                code="data-dir-taken",
                remedy="Move the other files away, or choose another directory.",
            )
        if starts:
            self._relocation.plan_valid_moves(data)
            self._validate_ports(host)
            self._validate_binary(host)
            conflicts = conflicting_drop_ins(host.service.drop_ins, request.unit, request.environment)
            if conflicts:
                raise Refused(
                    f"{host.service.name} would not start with the desired settings: {'; '.join(conflicts)}.",
                    code="drop-in-overrides-unit",
                    remedy="Set them through the role's variables, and remove them from the drop-in.",
                )
        if starts and request.action == "sync_files":
            what = "is down" if host.process is None else "needs a restart"
            raise Refused(
                f"{host.service.name} {what}, which was not the case when the plan was made.",
                code="plan-outdated",
                remedy="Run again.",
            )
        if host.process is not None and starts and self._needs_quorum_gate(host):
            start = NextStart(
                request.environment,
                request.unit,
                request.release,
                host.process,
                is_dry_run=self._check_mode,
                version=request.version,
            )
            self._gate.check_start(self._context.start_obstacles(start))

    def _refuse_outdated_plan(self, host: _HostState) -> None:
        """Raise ``Refused`` if another run has changed the server since the plan, and the update may undo that.

        This run's own entries in ``changes.log`` are ignored: the run may have removed a member through this host.
        """
        seen, run = self._request.last_change, self._request.run
        changes = [change for change in host.files.past_changes if not (run and change.run == run)]
        differs = {"environment", "release"} & self._result.before.keys()
        if seen is not None and differs and _instance.has_changed_since(changes, seen):
            raise Refused(
                f"Another run has changed {host.service.name} since the plan was made: {changes[-1].text}.",
                code="plan-outdated",
                remedy="Run again, if this run's settings are still the ones you want.",
            )

    def _validate_ports(self, host: _HostState) -> None:
        """Raise ``Refused`` if another process listens on a port that the server needs.

        Ports that the server already uses are not checked, because another process may publish them for the server.
        """
        request, own = self._request, set()
        if host.process is not None:
            own = {port for _host, port in listen_addresses(host.unit or "", host.process.environment)}
        places = [address for address in listen_addresses(request.unit, request.environment) if address[1] not in own]
        listeners = self._context.listeners() if places else ()
        if not self._check_mode:
            stop_listeners(listeners, {port for _host, port in places})
        conflicts = port_conflicts(places, listeners, service=host.service.name)
        if conflicts:
            taken = (place[1] for place in places if port_conflicts([place], listeners, service=host.service.name))
            settings = ", and ".join(dict.fromkeys(describe_port_settings(port, request.environment) for port in taken))
            raise Refused(
                f"{host.service.name} cannot start: {', and '.join(conflicts)}.",
                code="port-taken",
                remedy="If the process is this member, set etcd_service to its unit. Otherwise, stop and disable the "
                f"process, or set {settings}.",
            )

    def _validate_binary(self, host: _HostState) -> None:
        """Raise ``Refused`` if the binary that is about to start reports no version, or not the requested version.

        A newer binary could upgrade the data irreversibly.
        """
        request = self._request
        programs = self._context.programs
        if (host.process is not None and not self._changes_release(host)) or not programs.exist(request.release):
            return
        version = programs.version(request.release)
        if version and request.version and version != request.version:
            raise Refused(
                f"{request.release} contains etcd {version}, not {request.version}.",
                code="installed-version-differs",
                remedy=f"Set etcd_version to {version}, or install {request.version} there. To pull an image again, "
                "remove it first.",
            )
        if not version:
            raise Refused(
                f"The etcd in {request.release} does not report its version.",
                code="installed-version-unknown",
                remedy="Install an etcd binary there that is built for this machine and that this user may execute.",
            )

    # --- 2 to 5: gate, transfer leadership, write, start ---

    def _write_and_start(self, host: _HostState) -> _HostState:
        """Write the files, and start or restart the server if necessary, after the quorum gate.

        If a step of a start or restart fails, the update is rolled back. The call does not wait until the new server is
        healthy.

        Return the host's state, which differs from ``host`` if the previous release was restarted to take a raft
        snapshot.
        """
        self._finish_interrupted(host)
        self._prepare_version_change(host)
        restarts = self._needs_restart(host)
        if restarts:
            self._pass_gate(host)
        if host.process is not None and not restarts:
            self._sync_files(host)
            return host
        if not self._check_mode:
            unmanaged = self._is_unmanaged(host)
            self._context.files.save_previous(
                unit=host.unit,
                version=self._running_version(host),
                unmanaged=unmanaged,
                keeper=host.keeper if unmanaged else None,
                settings=host.process.environment if unmanaged and host.process is not None else None,
                owner=self._find_other_owner(host),
            )
        try:
            if (host.data.snapshot_index or 0) < self._request.snapshot_index:
                host = self._take_raft_snapshot(host)
                # The server is healthy now, so stopping it again needs the gate, even if it was down before.
                self._pass_gate(host)
            self._move_data(host)
            self._sync_files(host)
            self._start(host)
        except NotHealthy as failure:
            raise self._rollback.recover_from_unhealthy(failure) from None
        except QuorumError as error:
            raise self._rollback.recover_from_error(host.process, error) from error
        return host

    def _find_other_owner(self, host: _HostState) -> str:
        """Return ``USER:GROUP`` of the running server if they own its data and are not the desired owner."""
        desired = self._context.owner
        if host.process is None or desired.unprivileged:
            return ""
        try:
            running, data = (_owner.Owner.of(os.stat(path)) for path in (f"/proc/{host.process.pid}", host.data.path))
        except OSError:
            return ""
        return f"{data.user}:{data.group}" if data.user == running.user and data != desired else ""

    def _is_unmanaged(self, host: _HostState) -> bool:
        """Return whether another tool has run this server with its data, and could run it again after a rollback."""
        if not host.data.initialised or host.files.environment is not None or host.files.bootstrap is not None:
            return False
        if host.process is not None or host.keeper is not None:
            return True
        # The unit of a distribution package may never have run the server.
        return host.unit is not None and not self._context.files.are_read_by(host.unit) and not host.data.restored

    def _prepare_version_change(self, host: _HostState) -> None:
        """Enable or cancel a downgrade as requested, and wait until the cluster version allows a new release.

        :raises Refused: the cluster is not ready within ``gate_timeout``.
        """
        request = self._request
        starts = host.process is None or self._needs_restart(host)
        starts_new_release = starts and self._changes_release(host) and host.data.initialised
        if not request.downgrade and not starts_new_release:
            return
        own_urls = [local_url(host.process.environment)] if host.process is not None else []
        clients = self._servers.usable_clients(dict.fromkeys([*own_urls, *request.peers]))
        change = VersionChange(clients, self._context.check_endpoints, self._context.clock, request.gate_timeout)
        if request.downgrade == CANCEL_DOWNGRADE:
            for action in ["cancel the downgrade"] if self._check_mode else change.cancel_downgrade():
                self._record(action)
        elif request.downgrade and starts:
            if self._check_mode:
                change.validate(request.downgrade)
            else:
                for action in change.prepare_downgrade(request.downgrade):
                    self._record(action)
            return
        # After a cancelled downgrade, etcd needs some seconds to raise the cluster version again.
        desired = Version.parse_or_none(request.version)
        if starts_new_release and desired is not None and not self._check_mode:
            change.wait_for_upgrade(desired)

    def _take_raft_snapshot(self, host: _HostState) -> _HostState:
        """Restart the previous release so that it takes a raft snapshot, and return the host's new state."""
        self._record(f"restart {host.service.name} with its previous release to take a raft snapshot")
        if self._check_mode:
            return host
        if host.process is not None:
            self._gate.confirm_lock()
        process, data = self._snapshot.take(host.process, host.data)
        return dataclasses.replace(host, process=process, pending=self._desired.differences(process), data=data)

    def _move_data(self, host: _HostState) -> None:
        """Stop the server and transfer its data, if it has data outside the desired directories."""
        moves = self._relocation.plan_valid_moves(host.data)
        if moves and not self._check_mode:
            if host.files.release is None:
                # The server is unmanaged. If this run is killed now, the next run learns the version only from this
                # link.
                self._context.files.select_release(self._request.release)
            if host.process is not None:
                self._gate.confirm_lock()
            self._relocation.stop_and_transfer(host.data)
        for move in moves:
            self._record(f"move {move}")

    def _start(self, host: _HostState) -> None:
        """Start or restart the service without waiting for health. Stop an unmanaged server's supervisor first."""
        down = host.process is None and host.service.state in {"inactive", "failed"}
        if host.keeper is not None:
            self._record(f"let {host.keeper} stop its server for good")
        self._record(f"{'start' if down else 'restart'} {host.service.name}")
        if self._check_mode:
            return
        # The lock only guards stopping a server. Moving the data has already stopped the server, and in a cluster of
        # one member that has also ended the lock.
        if host.process is not None and self._context.observe(host.process.pid) is not None:
            self._gate.confirm_lock()
        if host.keeper is not None:
            # The unit cannot start while the supervisor's server is running.
            pid = host.process.pid if host.process is not None else 0
            self._result.notes += self._context.keepers.stop(host.keeper, pid, self._context.lock.renew)
        self._renew_permit()
        if down:
            self._context.service.start()
        else:
            self._context.service.restart()

    def _finish_interrupted(self, host: _HostState) -> None:
        """Complete a killed update if ``previous/`` exists and the server is healthy with the written files.

        The running configuration then becomes the target of the next rollback.
        """
        files = host.files
        if not files.previous or host.process is None or files.environment is None or files.release is None:
            return
        if any(change.key == "unit" for change in host.pending):
            return
        if ExpectedProcess(files.environment, self._context.programs.executable(files.release)).differences(
            host.process
        ):
            return
        if host.pending and self._snapshot.is_being_taken(files):
            return
        if not host.pending and self._request.peer_check == ROLL_BACK_UNLESS_CONNECTED:
            return  # the connections are checked first, and a rollback needs the previous files
        if self._servers.check_health(local_url(host.process.environment))[0]:
            if not self._check_mode:
                self._relocation.finish()
            self._context.files.finish_update()
            self._record("complete an interrupted update")

    def _pass_gate(self, host: _HostState) -> None:
        """Wait at the quorum gate if the server is running and its restart needs the gate."""
        if host.process is not None and not self._check_mode and self._needs_quorum_gate(host):
            find_obstacle = functools.partial(self._peers.before_restart, host.process)
            self._gate.wait(host.process.environment, host.data.member_id, find_obstacle)

    def _needs_quorum_gate(self, host: _HostState) -> bool:
        """Return whether a restart must pass the quorum gate.

        If the plan did not expect a restart, the server's current health decides.

        :raises Refused: the server may be healthy, but other members restart at the same time.
        """
        request = self._request
        if request.wait_for_quorum:
            return True
        if request.action == "restart" or host.process is None:
            return False
        local = self._servers.observe(local_url(host.process.environment))
        if local.may_be_healthy and request.simultaneous:
            # Each gate would count on the other members, which are about to stop.
            state = "is healthy again" if local.healthy else f"does not report its health ({local.problem.rstrip('.')})"
            raise Refused(
                f"{host.service.name} {state}, but the plan was made while its cluster had no quorum.",
                code="plan-outdated",
                remedy="Run again: the members are then restarted one at a time.",
            )
        return local.may_be_healthy

    def _running_version(self, host: _HostState) -> str:
        """Return the version that the server reports, else the version of the linked release, else an empty string.

        This version later decides whether a rollback is possible.
        """
        if host.process is not None:
            with contextlib.suppress(ClientError, InvalidInput):
                return (
                    self._servers.client(local_url(host.process.environment))
                    .versions(timeout=CHECK_TIMEOUT_SECONDS)
                    .server
                )
        if host.files.release is None:
            return ""
        return self._context.programs.version(host.files.release)

    def _sync_files(self, host: _HostState) -> None:
        """Bring the user, directories, release link, unit and other files to their desired state, without a restart.

        The other files are the environment files, the etcdctl wrapper, the guard against package scripts, and
        ``etcd-away``. Also remove abandoned temporary files, enable or disable the service, and retire a supervisor
        that could start a second server.

        ``bootstrap.env`` is written before ``etcd.env``, because ``etcd.env`` alone means that the member has completed
        its first start.
        """
        context, request, files = self._context, self._request, self._context.files
        dry = self._check_mode
        if not dry:
            files.remove_temporary_files()
        self._ensure_user()
        self._ensure_directories(host)
        self._write_bootstrap(host)
        if files.select_release(request.release):
            self._record(f"point {files.path(_instance.release_file(request.release))} to {request.release}")
        self._write_host_tool_and_unit(host)
        if files.write_environment(request.environment):
            self._record(f"write {files.path(_instance.ENVIRONMENT)}")
        if request.etcdctl and files.write_etcdctl(request.etcdctl):
            self._record(f"write {files.path(_instance.ETCDCTL)}")
        if files.write_guard():
            self._record("keep the scripts of etcd's package from the server")
        if host.service.enabled != request.enabled:
            set_enabled = context.service.enable if request.enabled else context.service.disable
            if dry or set_enabled():
                self._record(f"{'enable' if request.enabled else 'disable'} {host.service.name}")
        if host.process is not None and host.service.keeper is not None:
            self._record(f"let {host.service.keeper} stop its server for good")
            self._result.notes += [] if dry else context.keepers.retire(host.service.keeper)

    def _write_host_tool_and_unit(self, host: _HostState) -> None:
        """Install the host tool, and then write the unit, which an earlier tool may misread."""
        service, unit = self._context.service, self._request.unit
        if self._context.files.install_host_tool():
            self._record("write the command etcd-away")
        if host.unit != unit:
            if self._check_mode or service.write_unit(unit):
                self._record(f"write the unit of {host.service.name}")
        elif not self._check_mode and (host.process is None or self._needs_restart(host)):
            service.write_unit(unit)  # a killed run may not have reloaded the service manager

    def _write_bootstrap(self, host: _HostState) -> None:
        """Write or remove ``bootstrap.env`` according to the request's bootstrap settings, and record any change."""
        desired, files = self._request.bootstrap, self._context.files
        stays_unformed = not host.data.initialised or host.files.bootstrap is not None
        if desired and stays_unformed and files.write_bootstrap(desired):
            self._record(f"write {files.path(_instance.BOOTSTRAP)}")
        elif desired == {} and host.data.initialised and files.drop_bootstrap():
            self._record(f"remove {files.path(_instance.BOOTSTRAP)}, as there is data to start from")

    def _ensure_user(self) -> None:
        """Create the server's system user and group if either is missing and this process is root."""
        owner = self._context.owner
        if not owner.is_missing():
            return
        if not self._check_mode:
            owner.create(self._context.run, home=self._request.data_dir)
        self._record(f"create the system user {owner.user}")

    def _ensure_directories(self, host: _HostState) -> None:
        """Create the data and WAL directories, or correct their owner and permissions.

        If the server is down and its data directory has no complete WAL, first stop the service from restarting, and
        move that directory aside.
        """
        context, request = self._context, self._request
        if host.process is None and host.data.state == "incomplete":
            if self._check_mode:
                self._record(f"move {host.data.path} aside, as it has no complete WAL")
            else:
                if host.service.state not in {"inactive", "failed"}:
                    context.service.stop()
                aside = context.move_aside(host.data.path)
                self._record(f"move {host.data.path} aside to {aside}, as it has no complete WAL")
        is_kept = host.process is None and host.files.environment is None and not self._is_unmanaged(host)
        if is_kept and not self._check_mode and _owner.take_over_wal_parent(request.places, context.owner):
            self._record(f"correct the owner of {_parent_directory(request.places.log)}")
        for path in request.places.configured:
            problem = _owner.directory_problem(path, context.owner)
            if problem:
                if not self._check_mode:
                    is_next_to_wal = _parent_directory(path) == _parent_directory(request.wal_dir or "")
                    _owner.ensure_private_directory(path, context.owner, owns_parent=is_next_to_wal)
                self._record(
                    f"create {path}" if problem == "missing" else f"correct owner and permissions of {path} ({problem})"
                )

    # --- 6 and 7: wait, then remove what is no longer needed ---

    def _wait_and_clean_up(self, host: _HostState) -> None:
        """Wait until the server is healthy and clean up, or roll back if it fails.

        After the request's ``return_after`` seconds (0 means never), only mark the result as ``waiting``, with its
        progress.

        :raises ServerFailed: the server did not become healthy.
        """
        old = host.process.pid if host.process is not None and self._needs_restart(host) else 0
        if self._phase == "wait" and not self._context.files.has_previous() and old:
            raise Refused(
                f"{host.service.name} does not run with the desired settings, and no update of it has started.",
                remedy="Use phase=start before phase=wait, or phase=turn.",
            )
        if self._phase == "wait" and host.files.environment and "environment" in self._result.before:
            raise Refused(
                f"{self._context.files.path(_instance.ENVIRONMENT)} does not have the desired settings: another run "
                f"has written it since {host.service.name} was started.",
                remedy="Run again, and avoid concurrent runs with different variables.",
            )
        try:
            process, member_id = self._wait.until_healthy(
                self._desired, old=old, return_after=self._request.return_after
            )
            self._verify_connections(process, member_id or self._result.member_id)
        except StillWaiting as far:
            self._result.waiting, self._result.progress = True, str(far)
            return
        except NotHealthy as failure:
            raise self._rollback.recover_from_unhealthy(failure) from None
        except QuorumError as error:
            raise self._rollback.recover_from_unhealthy(NotHealthy(error.message, alive=True)) from error
        self._result.pid = process.pid
        self._result.member_id = member_id or self._result.member_id
        if self._request.action == "bootstrap":
            self._result.cluster_id = self._context.data(*self._request.places).cluster_id
        self._clean_up()

    def _verify_connections(self, process: ObservedProcess, member_id: str) -> None:
        """Wait until the new process is connected with the other voters in both directions, if the request says so.

        :raises NotConnected: a connection fails.
        """
        request, previous = self._request, self._context.files.previous()
        rolls_back = request.peer_check == ROLL_BACK_UNLESS_CONNECTED and previous is not None
        if not rolls_back and request.peer_check != FAIL_UNLESS_CONNECTED:
            return
        obstacle = self._peers.find_lost_client_urls(previous.variables) if previous is not None else None
        timeout_seconds = min(request.start_timeout, _CONNECT_TIMEOUT_SECONDS)
        obstacle = self._peers.after_start(process, member_id, timeout_seconds) or obstacle
        if obstacle is None:
            return
        may_stop = rolls_back and previous is not None and not previous.blank
        if may_stop:
            try:
                self._gate.wait(process.environment, member_id)  # the server votes, and another may have failed since
            except Refused:
                may_stop = False
        raise NotConnected(obstacle, may_stop=may_stop)

    def _clean_up(self) -> None:
        """Remove what a healthy server no longer needs: old data directories, ``previous/`` and ``bootstrap.env``.

        After an adoption, ``previous/`` becomes ``adopted/``.
        """
        # Remove previous/ first: while it exists, a healthy server could be mistaken for a failed first start.
        files = self._context.files
        if not self._check_mode:
            self._relocation.finish()
        had_previous = files.finish_update()
        dropped = files.drop_bootstrap()
        if dropped:
            self._record(f"remove {files.path(_instance.BOOTSTRAP)}, as the member has formed")
        if had_previous and not self._result.actions:
            self._record("complete an interrupted update" if self._phase == "turn" else "wait until healthy")

    def _predict_finish(self, host: _HostState) -> None:
        """Record, for check mode, the actions that would follow once the server is healthy."""
        if self._request.disarm:
            self._record("disarm NOSPACE if every member has space")
        if host.process is None or self._needs_restart(host):
            return
        self._result.pid = host.process.pid
        if host.files.bootstrap is not None or host.files.previous:
            healthy, dummy = self._servers.check_health(local_url(host.process.environment))
            if healthy:
                self._clean_up()

    def _record(self, action: str) -> None:
        """Add an action to the result, which marks the result as changed."""
        self._result.actions.append(action)
