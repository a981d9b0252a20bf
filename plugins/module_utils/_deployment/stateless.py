# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run a systemd service that has no data, such as a proxy.

It can be restarted at any time. The unit sets an environment variable to a digest of itself and of the files that the
service reads when it starts. The service is restarted if the running process has another digest.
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
from .._core.settings.unit import DIGEST, is_stateless_unit
from .._machine import process as _process
from .._machine.files import changing, read_text, remove_file, write_whole
from .._machine.systemd_jobs import queued_text
from .._machine.waiting import Waiting
from .service import Service

_POLL = 0.1
# Seconds that a service must keep running, unless systemd knows when it is ready. One that cannot listen exits at once.
_STEADY = 1.0
_LOOPS = 3
_READY = ("Type=notify", "Type=forking")


class Running(t.NamedTuple):
    """The main process. ``digest`` is that of its start; ``replaced``: its program has been replaced since."""

    pid: int
    digest: str
    replaced: bool


def observe(pid: int, *, root: str = "/proc") -> Running | None:
    """Observe a process; ``None`` if it has exited, or does not run its program yet."""
    status, environment = _process.stat(pid, root=root), _process.environment(pid, root=root)
    if status is None or not status.alive or not (status.loaded or environment):
        return None
    path = _process.executable(pid, root=root)
    return Running(pid, environment.get(DIGEST, ""), path.endswith(_process.DELETED))


def accepts(host: str, port: int) -> bool:
    """Whether a connection is accepted. A wildcard address is checked on loopback."""
    target = {"0.0.0.0": "127.0.0.1", "::": "::1", "": "127.0.0.1"}.get(host, host)
    try:
        with socket.create_connection((target, port), timeout=1):
            return True
    except OSError:
        return False


@dataclasses.dataclass
class Outcome:
    """The actions: ``define``, ``enable``, ``restart`` or ``remove``. In check mode, those that would be taken."""

    actions: list[str]
    before: str | None
    after: str | None
    pid: int = 0


@dataclasses.dataclass(frozen=True)
class World:
    """A service, and the functions to observe it, which a test can replace."""

    service: Service
    observe: t.Callable[[int], Running | None] = observe
    accepts: t.Callable[[str, int], bool] = accepts
    clock: Clock = time
    dry: bool = False

    @property
    def kept(self) -> str:
        """The file with the unit that served last, until another one does. After a killed run, it still exists."""
        return f"{self.service.path}.previous"


def run(
    world: World,
    unit: str,
    read: bytes,
    listen: tuple[str, int],
    *,
    timeout: float,
    restore: t.Callable[[], object] = bool,
) -> Outcome:
    """Run the service with this unit, enable it at boot, and wait until it accepts connections at ``listen``.

    If it does not start, the previous unit is restored, after a call of ``restore`` for the files that it reads. If
    the service was not running, it is stopped.

    :param read: what the service reads when it starts, or a digest of it.
    :raises InvalidInput: the unit is not valid.
    :raises Refused: the service belongs to another tool.
    :raises ServerFailed: the service does not start; ``details["log"]`` has its last log lines.
    :raises ServiceError: systemd fails.
    """
    stamped_unit, digest = stamped(unit, read)
    previous = world.service.unit()
    observed = world.service.observed()
    process = world.observe(observed.main_pid)
    _refuse_unmanaged(world.service, previous, process)
    ran = process is not None and observed.state == "active"
    current = Running(observed.main_pid, digest, replaced=False)
    served = read_text(world.kept) or (previous if ran else None)
    stale = not ran or previous != stamped_unit or process != current or os.path.exists(world.kept)
    wanted = {"define": previous != stamped_unit, "enable": not observed.enabled, "restart": stale}
    outcome = Outcome([name for name, needed in wanted.items() if needed], previous, stamped_unit, observed.main_pid)
    if world.dry:
        return outcome
    if stale and served:
        with changing(world.kept, "written"):
            write_whole(world.kept, served, 0o644)
    world.service.write_unit(stamped_unit)  # even if unchanged, as systemd may not have loaded it yet
    world.service.enable()
    if stale:
        since = world.clock.time()
        world.service.restart()
        outcome.pid = _wait(world, digest, listen, timeout)
        if not outcome.pid:
            _raise_if_queued(world.service)
            log = world.service.log(since=since)
            restore()
            result = _roll_back(world, served, listen, timeout)
            _forget(world)
            raise ServerFailed(
                f"{world.service.name} did not accept connections at {shown(listen)} within {timeout:g} s"
                f"{': ' + log[-1] if log else ''}. {result}",
                remedy=f"Check the log, and whether another program listens at {shown(listen)}.",
                log=list(log),
            )
        _forget(world)
    return outcome


def _raise_if_queued(service: Service) -> None:
    """Fail without a rollback if systemd has not tried to start the service yet: a stop would cancel that start."""
    observed = service.observed()
    if observed.queued:
        raise ServerFailed(
            f"{service.name} has not started yet: systemd waits for {queued_text(observed.queued_behind)}. The start "
            "stays queued.",
            log=[],
        )


def remove(world: World) -> Outcome:
    """Stop the service and remove its unit.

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
        _forget(world)
    return Outcome(["remove"], previous, None)


def _refuse_unmanaged(service: Service, unit: str | None, process: Running | None) -> None:
    """:raises Refused: another tool has written the unit, or runs the service with one in another directory."""
    if not is_stateless_unit(unit) if unit else process is not None and not process.digest:
        raise Refused(
            f"Another tool has set up {service.name}.service on this host. It was not changed.",
            remedy=f"If nothing needs it, run `systemctl disable --now {service.name}` and remove its unit. Otherwise "
            "use another name for this service.",
        )


def _forget(world: World) -> None:
    with changing(world.kept, "removed"):
        remove_file(world.kept)


def stamped(unit: str, loaded: bytes = b"") -> tuple[str, str]:
    """Add a digest of the unit and of the files that it loads. Returns the new unit and the digest.

    :raises InvalidInput: the unit does not have exactly one section ``[Service]``, or already sets the digest.
    """
    digest = hashlib.sha256(unit.encode() + loaded).hexdigest()[:16]
    stamped_unit, sections = re.subn(r"(?m)^\[Service\]$", f"[Service]\nEnvironment={DIGEST}={digest}", unit)
    if sections != 1 or DIGEST in unit:
        raise InvalidInput(
            "unit is not a valid service unit.", remedy=f"Use exactly one section [Service], and do not set {DIGEST}."
        )
    return stamped_unit, digest


def _wait(world: World, digest: str, listen: tuple[str, int], timeout: float) -> int:
    """Wait until the service accepts connections. Returns its PID, or 0 after ``timeout`` seconds or some crashes."""
    waiting = Waiting("a service that accepts connections", world.clock.monotonic(), timeout)
    since: dict[int, float] = {}
    ready = any(word in (world.service.unit() or "") for word in _READY)
    while True:
        observed = world.service.observed()
        process = world.observe(observed.main_pid)
        now = world.clock.monotonic()
        if process is not None and process.digest == digest:
            first = since.setdefault(process.pid, now)
            steady = ready or now - first >= _STEADY
            if observed.state == "active" and steady and world.accepts(*listen):
                return process.pid
        if waiting.is_over(now) or len(since) >= _LOOPS:
            return 0
        world.clock.sleep(_POLL)


def _roll_back(world: World, previous: str | None, listen: tuple[str, int], timeout: float) -> str:
    """Restore the previous unit. Returns a sentence about the result."""
    if previous is None:
        world.service.stop()
        return "It was stopped."
    world.service.write_unit(previous)
    world.service.restart()
    match = re.search(rf"(?m)^Environment={DIGEST}=([0-9a-f]+)$", previous)
    digest = match.group(1) if match else ""
    up = bool(digest) and _wait(world, digest, listen, timeout)
    restored = "The previous configuration was restored"
    return f"{restored}." if up else f"{restored}, but {world.service.name} does not accept connections with it either."


def shown(listen: tuple[str, int]) -> str:
    """The address and port as text."""
    host, port = listen
    return f"{bracketed(host)}:{port}"
