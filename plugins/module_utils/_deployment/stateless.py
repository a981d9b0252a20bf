# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run a systemd service that has no data, such as a proxy, and so can be restarted at any time.

The unit sets an environment variable to a digest of the unit and of the files that the service reads at startup. The
service is restarted if the running process has a different digest.
"""

from __future__ import annotations

import dataclasses
import hashlib
import os
import re
import socket
import time
import typing as t

from .._core.address import bracketed
from .._core.errors import InvalidInput, Refused, ServerFailed
from .._core.model import Clock
from .._core.settings.unit import DIGEST, is_managed_stateless_unit
from .._machine import process as _process
from .._machine.files import read_text, remove_file, reporting_os_errors, write_atomically
from .._machine.systemd.jobs import describe_awaited_units
from .._machine.waiting import attempts
from .service import Service

_POLL_SECONDS = 0.1
# How long a service must keep running to count as started, unless it reports its readiness to systemd. A service that
# cannot listen exits immediately.
_MIN_UPTIME_SECONDS = 1.0
_MAX_STARTS = 3
_TYPES_WITH_READINESS = ("Type=notify", "Type=forking")


class Running(t.NamedTuple):
    """The main process of a service.

    ``digest`` is the digest that the process was started with. ``replaced`` is true if its binary has been replaced
    since.
    """

    pid: int
    digest: str
    replaced: bool


def observe(pid: int, *, root: str = "/proc") -> Running | None:
    """Return a process's PID, its digest variable, and whether its binary was deleted or replaced since the start.

    Return ``None`` if the process has exited, or has not executed its binary yet.
    """
    status, environment = _process.stat(pid, root=root), _process.environment(pid, root=root)
    if status is None or not status.alive or not (status.loaded or environment):
        return None
    path = _process.executable(pid, root=root)
    return Running(pid, environment.get(DIGEST, ""), path.endswith(_process.DELETED_SUFFIX))


def accepts_connections(host: str, port: int) -> bool:
    """Return whether a TCP connection to this address succeeds within 1 s. A wildcard address is tested on loopback."""
    target = {"0.0.0.0": "127.0.0.1", "::": "::1", "": "127.0.0.1"}.get(host, host)
    try:
        with socket.create_connection((target, port), timeout=1):
            return True
    except OSError:
        return False


@dataclasses.dataclass
class Outcome:
    """The result of ``ensure_running`` or ``remove``.

    ``actions`` lists what was done, or would be done in check mode: ``define``, ``enable``, ``restart`` or ``remove``.
    ``before`` and ``after`` are the contents of the unit, or ``None`` without a unit.
    """

    actions: list[str]
    before: str | None
    after: str | None
    pid: int = 0


@dataclasses.dataclass(frozen=True)
class ServiceContext:
    """A service, with the observation functions and the clock, which tests can replace. ``dry`` is check mode.

    :ivar probation_seconds: how long the service may still exit after a start that seems to have succeeded.
    """

    service: Service
    observe: t.Callable[[int], Running | None] = observe
    accepts: t.Callable[[str, int], bool] = accepts_connections
    clock: Clock = time
    dry: bool = False
    probation_seconds: float = 0.0

    @property
    def unit_backup_path(self) -> str:
        """The path ``UNIT.previous`` of the last working unit. It exists during a restart and after a killed run."""
        return f"{self.service.path}.previous"


def ensure_running(
    world: ServiceContext,
    unit: str,
    read: bytes,
    listen: tuple[str, int],
    *,
    timeout: float,
    restore: t.Callable[[], object] = bool,
    verify: t.Callable[[], object] = bool,
) -> Outcome:
    """Run the service with this unit, enable it at boot, and restart it if necessary.

    After a restart, wait up to ``timeout`` seconds until the service accepts connections at ``listen``. If the wait
    fails, the last working unit is restored and restarted. Without such a unit, the service is stopped.

    :param read: the content of the files that the service reads at startup, or a digest of that content.
    :param restore: a function that restores those files. It is called before the unit is restored or the service is
        stopped.
    :param verify: a function that checks the restarted service. If it raises ``Refused``, the change is rolled back.
    :raises InvalidInput: the unit is not valid.
    :raises Refused: the service belongs to another tool, or ``verify`` has rejected the service.
    :raises ServerFailed: the service does not start. ``details["log"]`` has its last log lines.
    :raises ServiceError: systemd fails.
    """
    stamped_unit, digest = add_digest(unit, read)
    previous = world.service.unit()
    observed = world.service.observed()
    process = world.observe(observed.main_pid)
    _refuse_unmanaged(world.service, previous, process)
    ran = process is not None and observed.state == "active"
    current = Running(observed.main_pid, digest, replaced=False)
    served = read_text(world.unit_backup_path) or (previous if ran else None)
    stale = not ran or previous != stamped_unit or process != current or os.path.exists(world.unit_backup_path)
    wanted = {"define": previous != stamped_unit, "enable": not observed.enabled, "restart": stale}
    outcome = Outcome([name for name, needed in wanted.items() if needed], previous, stamped_unit, observed.main_pid)
    if world.dry:
        return outcome
    if stale and served:
        with reporting_os_errors(world.unit_backup_path, "written"):
            write_atomically(world.unit_backup_path, served, 0o644)
    world.service.write_unit(stamped_unit)  # even if unchanged, as systemd may not have loaded it yet
    world.service.enable()
    if stale:
        since = world.clock.time()
        world.service.restart()
        outcome.pid = _wait_until_serving(world, digest, listen, timeout)
        if not outcome.pid:
            _raise_if_queued(world.service)
            log = world.service.log(since=since)
            restore()
            result = _roll_back(world, served, listen, timeout)
            _remove_unit_backup(world)
            raise ServerFailed(
                f"{world.service.name} did not accept connections at {format_address(listen)} within {timeout:g} s"
                f"{': ' + log[-1] if log else ''}. {result}",
                remedy=f"Check the service's log, and whether another process listens at {format_address(listen)}.",
                log=list(log),
            )
        try:
            verify()
        except Refused as error:
            restore()
            result = _roll_back(world, served, listen, timeout)
            _remove_unit_backup(world)
            raise Refused(f"{error.message} {result}", remedy=error.remedy) from error
        _remove_unit_backup(world)
    return outcome


def _raise_if_queued(service: Service) -> None:
    """Raise ``ServerFailed`` if the start of the service is still queued in systemd.

    There is no rollback in that case, because stopping the service would cancel the queued start.
    """
    observed = service.observed()
    if observed.queued:
        raise ServerFailed(
            f"{service.name} has not started yet: systemd waits for "
            f"{describe_awaited_units(observed.queued_behind)}. The start stays queued.",
            log=[],
        )


def remove(world: ServiceContext) -> Outcome:
    """Stop and disable the service, and remove its unit and the backup of that unit.

    :raises Refused: the service belongs to another tool.
    :raises ServiceError: systemd fails.
    """
    previous = world.service.unit()
    observed = world.service.observed()
    if previous is None and not observed.main_pid:
        return Outcome([], None, None)
    _refuse_unmanaged(world.service, previous, world.observe(observed.main_pid))
    if not world.dry:
        world.service.stop()
        if observed.enabled:
            world.service.disable()
        world.service.write_unit(None)
        _remove_unit_backup(world)
    return Outcome(["remove"], previous, None)


def _refuse_unmanaged(service: Service, unit: str | None, process: Running | None) -> None:
    """Raise ``Refused`` unless the collection has set up the service, or the service does not exist.

    Without a ``unit``, a ``process`` that lacks the digest variable was started from a unit in another directory.
    """
    if not is_managed_stateless_unit(unit) if unit else process is not None and not process.digest:
        raise Refused(
            f"Another tool has set up {service.name}.service on this host. It was not changed.",
            remedy=f"If nothing needs it, run `systemctl disable --now {service.name}` and remove its unit. Otherwise "
            "use another name for this service.",
        )


def _remove_unit_backup(world: ServiceContext) -> None:
    """Remove the backup of the last working unit."""
    with reporting_os_errors(world.unit_backup_path, "removed"):
        remove_file(world.unit_backup_path)


def add_digest(unit: str, loaded: bytes = b"") -> tuple[str, str]:
    """Add a variable to a unit that holds a digest of the unit and of ``loaded``.

    Return the new unit and the digest.

    :param loaded: the content of the files that the service reads at startup, or a digest of that content.
    :raises InvalidInput: the unit does not have exactly one ``[Service]`` section, or already sets the digest.
    """
    digest = hashlib.sha256(unit.encode() + loaded).hexdigest()[:16]
    stamped_unit, sections = re.subn(r"(?m)^\[Service\]$", f"[Service]\nEnvironment={DIGEST}={digest}", unit)
    if sections != 1 or DIGEST in unit:
        raise InvalidInput(
            "unit is not a valid service unit.", remedy=f"Use exactly one section [Service], and do not set {DIGEST}."
        )
    return stamped_unit, digest


def _wait_until_serving(world: ServiceContext, digest: str, listen: tuple[str, int], timeout: float) -> int:
    """Wait until the service is active, its process has this ``digest``, and ``listen`` accepts connections.

    Return the PID, or 0 if the service keeps crashing or ``timeout`` seconds have passed.
    """
    since: dict[int, float] = {}
    ready = any(word in (world.service.unit() or "") for word in _TYPES_WITH_READINESS)
    for _attempt in attempts(timeout + world.probation_seconds, _POLL_SECONDS, clock=world.clock):
        observed = world.service.observed()
        process = world.observe(observed.main_pid)
        now = world.clock.monotonic()
        if process is not None and process.digest == digest:
            first = since.setdefault(process.pid, now)
            steady = ready or now - first >= _MIN_UPTIME_SECONDS + world.probation_seconds
            if observed.state == "active" and steady and world.accepts(*listen):
                return process.pid
        if len(since) >= _MAX_STARTS:
            break
    return 0


def _roll_back(world: ServiceContext, previous: str | None, listen: tuple[str, int], timeout: float) -> str:
    """Restore and restart the ``previous`` unit and wait for it, or stop the service if ``previous`` is ``None``.

    Return a sentence for the error message, which also says if the restored service does not accept connections.
    """
    if previous is None:
        world.service.stop()
        return "It was stopped."
    world.service.write_unit(previous)
    world.service.restart()
    match = re.search(rf"(?m)^Environment={DIGEST}=([0-9a-f]+)$", previous)
    digest = match.group(1) if match else ""
    up = bool(digest) and _wait_until_serving(world, digest, listen, timeout)
    restored = "The previous configuration was restored"
    return f"{restored}." if up else f"{restored}, but {world.service.name} does not accept connections with it either."


def format_address(listen: tuple[str, int]) -> str:
    """Format an address and port as ``HOST:PORT``, with brackets around an IPv6 address."""
    host, port = listen
    return f"{bracketed(host)}:{port}"
