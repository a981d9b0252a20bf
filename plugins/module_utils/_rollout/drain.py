# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Drain a server before its machine reboots, and return it to service afterwards.

The server stops under the cluster lock, and only while all other voters are healthy. The lock is then released. The
next machine still has to wait, because this member is down, however long the reboot takes.
"""

from __future__ import annotations

import functools
import typing as t

from .._client.transport import local_url
from .._core.choices import FAIL_UNLESS_CONNECTED, NO_PEER_CHECK
from .._core.errors import Refused, ServerFailed
from .._core.model import ObservedData, ObservedProcess
from .._deployment.files import BOOTSTRAP
from .._instance.start_check.obstacles import NextStart
from .._machine.reboot import boot_id, set_drained
from .._machine.waiting import attempts
from .context import Context, Servers, UpdateRequest, UpdateResult
from .gate import Gate
from .peer_check import PeerCheck
from .wait import ExpectedProcess, NotConnected, NotHealthy, Wait, read_log_since

_BOOTING_STATES = (
    "initializing",
    "starting",
)  # systemd's states during the boot, when file systems may still be mounted later
_PAUSE_SECONDS = 0.5


def change_drain_state(context: Context, options: t.Mapping[str, t.Any], *, check_mode: bool = False) -> UpdateResult:
    """Drain the server (state ``away``) or return it to service (``back``), given the ``server`` module's options."""
    written = context.files.observed().environment or {}
    data_dir = written.get("ETCD_DATA_DIR") or options["data_dir"]
    request = UpdateRequest.from_options(
        options,
        action="start",
        environment=written,
        data_dir=data_dir,
        peer_check=options.get("peer_check") or FAIL_UNLESS_CONNECTED,
    )
    absence = Drain(context, request, check_mode=check_mode)
    return absence.begin() if options["state"] == "away" else absence.end(options.get("former_boot") or "")


class Drain:
    """The drain of one server, and its return to service.

    ``request`` has the timeouts, and the client URLs of the other members in ``peers``. For an unmanaged server,
    ``request.member_id`` is its member ID before the drain: after the reboot, nothing else on the host shows that the
    server was a member.
    """

    def __init__(self, context: Context, request: UpdateRequest, *, check_mode: bool = False) -> None:
        """Store the arguments, and start with an empty result and an empty cache of clients."""
        self._context = context
        self._request = request
        self._check_mode = check_mode
        self._result = UpdateResult()
        self._servers = Servers(context)
        self._peers = PeerCheck(context, request, self._servers)

    def begin(self) -> UpdateResult:
        """Pass the quorum gate, stop the server, and mark it as drained so that other runs do not start it.

        The call can be repeated. If the unit is already stopping, the stop is left to systemd and the cluster lock is
        left to expire.

        :raises Refused: another member is unhealthy or being changed, the member could not come back, or a supervisor
            would start the server again.
        """
        context, request = self._context, self._request
        service = context.service.observed()
        process = context.observe(service.main_pid)
        keeper = process.keeper if process is not None else service.keeper
        if keeper is not None:
            raise Refused(
                f"{keeper} runs the server, and would start it again.",
                code="member-not-adopted",
                remedy="Adopt the member first: run quorum.etcd.site.",
            )
        data = context.data(request.data_dir, request.wal_dir)
        self._result.member_id = data.member_id
        if process is None and not data.initialised:
            # A proxy, a host that has not joined yet, or a member whose disk may be mounted again after the reboot.
            return self._result
        stops = [f"stop {service.name}"] if process is not None else []
        is_stopping = service.state == "deactivating"
        gate = Gate(context, request.gate, self._servers, self._result, everyone=True)
        if process is not None and not is_stopping:
            self._check_next_start(gate, process)
        if self._check_mode:
            self._result.actions += stops
            return self._result
        try:
            if process is None:
                gate.wait(request.environment, data.member_id)
            else:
                find_obstacle = functools.partial(self._peers.before_reboot, process, is_stopping=is_stopping)
                gate.wait(process.environment, data.member_id, find_obstacle)
            set_drained(service.name, True)
            gate.confirm_lock()
            if is_stopping:
                # The unit has called this code while stopping, and stops the server next, before the lock expires.
                return self._result
            context.service.stop()
            self._result.actions += stops
        except Exception:
            set_drained(service.name, False)
            raise
        finally:
            if not is_stopping:
                context.lock.release()
        return self._result

    def end(self, former_boot: str = "") -> UpdateResult:
        """Remove the drain marker, start the server unless it is running or starting, and wait until it is healthy.

        :param former_boot: the boot ID before the reboot. If it is given, the current boot ID must differ.
        :raises Refused: the machine has not rebooted. Nothing was changed.
        :raises ServerFailed: the member's data is missing, or the server did not become healthy, or is not
            connected with its peers in both directions.
        """
        context, request = self._context, self._request
        if former_boot and boot_id() == former_boot:
            raise Refused("The machine has not rebooted: its boot ID is the same.", remedy="Reboot it, and run again.")
        service = context.service.observed()
        if not self._check_mode:
            set_drained(service.name, False)
        data = self._wait_for_data()
        if not service.exists or not (data.initialised or request.member_id or self._has_been_member()):
            return self._result
        if not data.initialised and self._has_been_member():
            raise self._missing_data_error(data, "" if service.away else " since the reboot")
        if not service.main_pid and not service.queued and service.state in ("inactive", "failed"):
            self._result.actions.append(f"start {service.name}")
            if not self._check_mode:
                context.service.start()
        if self._check_mode:
            return self._result
        wait = Wait(context, request, self._servers, commits_noops=False)
        same_member = ExpectedProcess(request.environment, member_id=request.member_id, unmanaged=True)
        try:
            process, self._result.member_id = wait.until_healthy(same_member, old=0)
        except NotHealthy as failure:
            log = read_log_since(context, failure.since)
            raise ServerFailed(
                failure.described(service.name, log),
                remedy="Fix the cause, then run quorum.etcd.site.",
                log=list(log),
            ) from None
        self._result.pid = process.pid
        self._verify_connections(process, self._result.member_id or data.member_id)
        return self._result

    def _check_next_start(self, gate: Gate, process: ObservedProcess) -> None:
        """Raise ``Refused`` if a healthy server could not start again, for a reason that outlasts a reboot."""
        context, request = self._context, self._request
        local = self._servers.observe(local_url(process.environment))
        start = NextStart(
            request.environment or process.environment,
            context.service.unit() or "",
            context.files.release() or "",
            process,
            after_reboot=True,
            version=local.versions.server if local.versions is not None else "",
        )
        obstacles = context.start_obstacles(start)
        if obstacles and local.may_be_healthy:
            gate.check_start(obstacles, is_drain=True)

    def _verify_connections(self, process: ObservedProcess, member_id: str) -> None:
        """Wait until the server is connected with the other voters in both directions, unless the request says not to.

        :raises ServerFailed: a connection fails.
        """
        if self._request.peer_check == NO_PEER_CHECK:
            return
        obstacle = self._peers.after_start(process, member_id, self._request.start_timeout)
        if obstacle is not None:
            text = NotConnected(obstacle).described(self._context.service.name, ())
            raise ServerFailed(text, remedy=obstacle.remedy, log=[])

    def _has_been_member(self) -> bool:
        """Return whether ``etcd.env`` exists and ``bootstrap.env`` does not, as after the member's first start."""
        return self._context.files.environment() is not None and self._context.files.read(BOOTSTRAP) is None

    def _wait_for_data(self) -> ObservedData:
        """Observe the data directory, and return its state.

        If a member's data is missing while the machine still boots, wait up to ``start_timeout`` seconds for its mount.
        """
        context, request = self._context, self._request
        for _attempt in attempts(request.start_timeout, _PAUSE_SECONDS, clock=context.clock):
            data = context.data(request.data_dir, request.wal_dir)
            if data.initialised or not self._has_been_member():
                break
            # Without systemd, the shell returns an exit code, whereas running systemctl directly would raise an
            # exception.
            if context.run(["/bin/sh", "-c", "systemctl is-system-running"])[1].strip() not in _BOOTING_STATES:
                break
        return data

    def _missing_data_error(self, data: ObservedData, since: str) -> ServerFailed:
        """Build the error for a member whose data is missing. ``since`` is empty or like ``" since the reboot"``."""
        name = self._request.environment.get("ETCD_NAME", "this member")
        places = " and ".join(filter(None, (data.path, self._request.wal_dir)))
        return ServerFailed(
            f"{name} is not running: its data in {places} is missing{since}.",
            remedy="Mount its disk if that is missing. Then run quorum.etcd.site: it starts the member, or says how to "
            "replace it.",
            log=[],
        )
