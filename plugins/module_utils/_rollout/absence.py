# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A server leaves for the reboot of its machine, and comes back.

It stops under the cluster's lock, and only while all other members are healthy. The lock ends then. What keeps the next
machine waiting is that this member is down, however long that takes.
"""

from __future__ import annotations

import typing as t

from .._core.errors import Refused, ServerFailed
from .._core.model import ObservedData, fill
from .._deployment.files import BOOTSTRAP
from .._machine.reboot import boot_id, set_away
from .._machine.waiting import Waiting
from .context import Context, Servers, UpdateRequest, UpdateResult
from .gate import Gate
from .wait import ExpectedProcess, NotHealthy, Wait, logged_since

_BOOTS = ("initializing", "starting")  # of systemd: more may be mounted
_PAUSE = 0.5


def change_absence(context: Context, options: t.Mapping[str, t.Any], *, check_mode: bool = False) -> UpdateResult:
    """Bring the server into the state ``away`` or ``back``, according to the options of the module ``server``."""
    written = context.files.observed().environment or {}
    data_dir = written.get("ETCD_DATA_DIR") or options["data_dir"]
    request = fill(UpdateRequest, options, action="start", environment=written, data_dir=data_dir)
    absence = Absence(context, request, check_mode=check_mode)
    return absence.begin() if options["state"] == "away" else absence.end(options.get("former_boot") or "")


class Absence:
    """Of one server. ``request`` has its limits, and the client URLs of others in ``peers``.

    ``member_id`` is its member before it left, for a server that something else has set up: nothing on the host tells
    after the reboot that it was one.
    """

    def __init__(self, context: Context, request: UpdateRequest, *, check_mode: bool = False) -> None:
        self._context = context
        self._request = request
        self._check_mode = check_mode
        self._result = UpdateResult()
        self._servers = Servers(context)

    def begin(self) -> UpdateResult:
        """Stop the server, and keep other runs from starting it. Can be repeated.

        :raises Refused: another member is not healthy, or changes now, or something else would start the server again.
        """
        context, request = self._context, self._request
        service = context.service.observed()
        process = context.observe(service.main_pid)
        keeper = process.keeper if process is not None else service.keeper
        if keeper is not None:
            raise Refused(
                f"{keeper} runs the server, and would start it again.",
                remedy="Adopt the member first: run quorum.etcd.site.",
            )
        data = context.data(request.data_dir, request.wal_dir)
        self._result.member_id = data.member_id
        if process is None and not data.initialised:
            return self._result  # a proxy, a host that is yet to join, or a member whose disk may be back afterwards
        stops = [f"stop {service.name}"] if process is not None else []
        if self._check_mode:
            self._result.actions += stops
            return self._result
        gate = Gate(context, request.gate, self._servers, self._result, everyone=True)
        try:
            gate.wait(process.environment if process is not None else request.environment, data.member_id)
            set_away(service.name, True)
            gate.confirm()
            if service.state == "deactivating":
                return self._result  # its unit runs this, and stops it then, while the lock lasts
            context.service.stop()
            self._result.actions += stops
        except Exception:
            set_away(service.name, False)
            raise
        finally:
            if service.state != "deactivating":
                context.lock.release()
        return self._result

    def end(self, former_boot: str = "") -> UpdateResult:
        """Start the server unless it runs, and wait until it is healthy.

        :param former_boot: the boot ID that the machine must not have any more.
        :raises Refused: it has not rebooted. Nothing was changed.
        :raises ServerFailed: its data is missing, or the server did not become healthy.
        """
        context, request = self._context, self._request
        if former_boot and boot_id() == former_boot:
            raise Refused("The machine has not rebooted: its boot ID is the same.", remedy="Reboot it, and run again.")
        service = context.service.observed()
        if not self._check_mode:
            set_away(service.name, False)
        data = self._data()
        if not service.exists or not (data.initialised or request.member_id or self._has_formed()):
            return self._result
        if not data.initialised and self._has_formed():
            raise self._loss(data, "" if service.away else " since the reboot")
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
            log = logged_since(context, failure.since)
            raise ServerFailed(
                failure.described(service.name, log),
                remedy="Run quorum.etcd.site once its cause is removed.",
                log=list(log),
            ) from None
        self._result.pid = process.pid
        return self._result

    def _has_formed(self) -> bool:
        """Whether the files on the host are those of a member that has had data."""
        return self._context.files.environment() is not None and self._context.files.read(BOOTSTRAP) is None

    def _data(self) -> ObservedData:
        """The data. While the machine boots, that of a member may not be mounted yet."""
        context, request = self._context, self._request
        waiting = Waiting("the mount of the data", context.clock.monotonic(), request.start_timeout)
        while True:
            data = context.data(request.data_dir, request.wal_dir)
            if data.initialised or not self._has_formed() or waiting.is_over(context.clock.monotonic()):
                return data
            # A shell returns an exit code if there is no systemd, instead of an exception.
            if context.run(["/bin/sh", "-c", "systemctl is-system-running"])[1].strip() not in _BOOTS:
                return data
            context.clock.sleep(_PAUSE)

    def _loss(self, data: ObservedData, since: str) -> ServerFailed:
        name = self._request.environment.get("ETCD_NAME", "this member")
        places = " and ".join(filter(None, (data.path, self._request.wal_dir)))
        return ServerFailed(
            f"{name} does not run: its data in {places} is missing{since}.",
            remedy="Mount its disk if that is missing. Then run quorum.etcd.site: it starts the member, or says how to "
            "replace it.",
            log=[],
        )
