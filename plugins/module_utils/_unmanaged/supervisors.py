# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stop and restart an unmanaged server through its supervisor: Docker, Podman or the kubelet.

Such a server is adopted while it is running. In the server's turn, the supervisor stops the server permanently, and the
instance's own unit starts with the same data. If that fails, the supervisor runs the server as before.
"""

from __future__ import annotations

import contextlib
import dataclasses
import time
import typing as t

from .._core.errors import ServiceError
from .._core.model import RunCommand, Supervisor
from .._deployment.containers import Engine
from .._deployment.service import Service
from .._machine import process as _process
from .._machine.waiting import attempts
from . import static_pods as _static_pods

# The kubelet may take 20 s to notice a change, and then gives a server 30 s to stop.
STOP_TIMEOUT_SECONDS = 120.0
KUBELET_DELAY_SECONDS = 25.0
_POLL_SECONDS = 0.1


class SupervisorDriver(t.Protocol):
    """The operations that differ between kinds of supervisors. All methods raise ``ServiceError`` on failure."""

    def retire(self) -> list[str]:
        """Ask the supervisor to stop the server and not to start it at the next boot. Return notes for the user."""

    def restore(self) -> None:
        """Ask the supervisor to run the server as before."""

    def reaction_seconds(self) -> float:
        """Return for how long the supervisor may still start the server after a call of ``retire``."""


@dataclasses.dataclass(frozen=True)
class StaticPodDriver:
    """A driver that controls a static pod by moving its manifest."""

    keeper: Supervisor

    def retire(self) -> list[str]:
        """Move the manifest out of the manifest directory, and return a note that says where it is kept."""
        _static_pods.move_manifest_aside(self.keeper.name)
        return [f"the manifest of the static pod is kept in {_static_pods.moved_manifest_path(self.keeper.name)}"]

    def restore(self) -> None:
        """Move the manifest back, so that the kubelet runs the pod again."""
        _static_pods.restore_manifest(self.keeper.name)

    def reaction_seconds(self) -> float:
        """Return ``KUBELET_DELAY_SECONDS`` while the manifest is in the manifest directory, and otherwise 0."""
        return KUBELET_DELAY_SECONDS if _static_pods.has_active_manifest(self.keeper) else 0.0


@dataclasses.dataclass(frozen=True)
class ContainerDriver:
    """A driver for a Docker or Podman container. ``service`` is used if a unit runs the container."""

    keeper: Supervisor
    engine: Engine
    service: Service

    def retire(self) -> list[str]:
        """Disable the container's restart policy and stop the container, if it still exists.

        :raises ServiceError: the engine failed. If the container did not stop, its restart policy is restored.
        """
        name, restart_policy = self.keeper.name, self.keeper.restarts
        if not self.engine.inspect_containers(name):  # the container's unit may have removed the container
            return []
        if restart_policy:
            self.engine.set_restart_policy(name, "no")
        try:
            self.engine.stop_container(name)
        except ServiceError:
            with contextlib.suppress(ServiceError):
                self.engine.set_restart_policy(name, restart_policy or "no")
            raise
        return []

    def restore(self) -> None:
        """Restart the unit that runs the container, or else restore the container's restart policy and start it."""
        if self.keeper.unit:
            self.service.restart()
            return
        if self.keeper.restarts:
            self.engine.set_restart_policy(self.keeper.name, self.keeper.restarts)
        self.engine.start_container(self.keeper.name)

    def reaction_seconds(self) -> float:
        """Return 0, because ``retire`` stops a container before it returns."""
        return 0.0


class SupervisorControl:
    """Stop and restart operations for a server under any supervisor. ``service`` is the instance's own unit."""

    def __init__(self, service: Service, run: RunCommand) -> None:
        """Store the service that replaces the supervisors, and the function that runs commands."""
        self._service = service
        self._run = run

    def stop(self, keeper: Supervisor, pid: int, keep: t.Callable[[], None] = lambda: None) -> list[str]:
        """Stop a server permanently, and wait until its process has exited. Return notes for the user.

        :param pid: the PID of the server, or 0 for a server that is down but that its supervisor might start again.
        :param keep: a keep-alive callback, which is called repeatedly during the wait.
        :raises ServiceError: the supervisor failed, or the server did not stop within ``STOP_TIMEOUT_SECONDS``. After a
            timeout, the supervisor is asked to run the server as before.
        """
        earliest_end = time.monotonic() + (0.0 if pid else self._driver(keeper).reaction_seconds())
        notes = self.retire(keeper)
        for _attempt in attempts(STOP_TIMEOUT_SECONDS, _POLL_SECONDS):
            if not _process.is_etcd(pid) and time.monotonic() >= earliest_end:
                return notes
            keep()
        self.restore(keeper)
        raise ServiceError(
            f"{keeper} did not stop its server within {STOP_TIMEOUT_SECONDS:g} s.",
            remedy=f"Check the log of {keeper.kind}.",
        )

    def pause(self, keeper: Supervisor, pid: int) -> None:
        """Stop a container, but keep its restart policy.

        A static pod can only be stopped permanently: its manifest is moved away, and the call waits for the process to
        exit.
        """
        if keeper.kind == _static_pods.KUBELET:
            self.stop(keeper, pid)
        else:
            Engine(keeper.kind, self._run).stop_container(keeper.name)

    def retire(self, keeper: Supervisor) -> list[str]:
        """Move a static pod's manifest away, or disable a container's restart policy and stop the container.

        The kubelet stops the pod later. Return notes for the user.
        """
        return self._driver(keeper).retire()

    def restore(self, keeper: Supervisor) -> None:
        """Move a static pod's manifest back, or restore a container's restart policy and start the container.

        :raises ServiceError: the supervisor cannot start the server.
        """
        self._driver(keeper).restore()

    def _driver(self, keeper: Supervisor) -> SupervisorDriver:
        """Return the driver for the supervisor's kind: a static pod for the kubelet, and otherwise a container."""
        if keeper.kind == _static_pods.KUBELET:
            return StaticPodDriver(keeper)
        return ContainerDriver(keeper, Engine(keeper.kind, self._run), self._service)
