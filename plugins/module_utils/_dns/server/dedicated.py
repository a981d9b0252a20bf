# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run a dedicated dnsmasq service on a host that has no dnsmasq to add the records to."""

from __future__ import annotations

import dataclasses
import os

from ..._core.errors import InvalidInput
from ..._core.formats.unit_file import list_values, unquote_arguments
from ..._core.model import RunCommand
from ..._core.settings.unit import is_managed_stateless_unit
from ..._deployment.stateless import Outcome, ServiceContext, ensure_running, remove
from ..._machine.files import read_text
from .dnsmasq import verify_text, write_or_remove
from .restart_hooks import NO_HOOKS, RestartHooks

EXECUTABLE = "/usr/sbin/dnsmasq"


class Dedicated:
    """A dedicated dnsmasq. ``world`` gives access to its service, and ``path`` is its configuration file."""

    def __init__(self, world: ServiceContext, execute: RunCommand, path: str) -> None:
        self._world = world
        self._execute = execute
        self._path = path
        self._previous = f"{path}.previous"

    def serve(
        self, config: str, unit: str, hosts: str, port: int, *, timeout: float, hooks: RestartHooks = NO_HOOKS
    ) -> tuple[str, Outcome]:
        """Write the configuration and the ``unit`` text, and start or restart dnsmasq if necessary.

        Return the previous configuration, and the outcome for the service.

        :param hosts: the entries in the hosts file. They are not written, but a change causes a restart.
        :param timeout: the seconds for dnsmasq to listen on ``port``.
        :param hooks: are only called if the service starts or restarts.
        :raises InvalidInput: dnsmasq is not installed, or ``unit`` is not valid.
        :raises Refused: the service is unmanaged, or ``hooks`` have rejected the change, which was rolled back.
        :raises ServiceError: dnsmasq rejects the configuration, in which case nothing was changed, or systemd fails.
        :raises ServerFailed: the service does not start. Its previous configuration was restored, unless the start is
            still queued.
        """
        previous = read_text(self._path)
        # A killed run leaves the last working configuration in the saved file.
        served = read_text(self._previous) or previous
        loaded, listen = f"{config}{hosts}".encode(), ("127.0.0.1", port)
        if not self._world.dry:
            if not os.access(EXECUTABLE, os.X_OK):
                raise InvalidInput(
                    "dnsmasq is not installed on this host.",
                    remedy="Install the package dnsmasq-base (Debian) or dnsmasq (Red Hat).",
                    missing="dnsmasq",
                )
            if config != previous:
                verify_text(self._execute, self._path, config, [(EXECUTABLE, self._world.service.name)])
            # A dry run rejects an invalid unit or an unmanaged service before any file is written.
            planned = ensure_running(dataclasses.replace(self._world, dry=True), unit, loaded, listen, timeout=timeout)
            if "restart" in planned.actions:
                hooks.prepare()
            if config != previous:
                write_or_remove(self._previous, served)
                write_or_remove(self._path, config)

        def restore() -> None:
            """Restore the last working configuration, and remove its saved copy."""
            hooks.undo()
            write_or_remove(self._path, served)
            write_or_remove(self._previous, "")

        outcome = ensure_running(
            self._world, unit, loaded, listen, timeout=timeout, restore=restore, verify=hooks.verify
        )
        if not self._world.dry:
            self._remove_upstream_file(served)
            write_or_remove(self._previous, "")
        return previous, outcome

    def find_config_path(self) -> str:
        """Return the configuration file that the installed unit reads, which may be a previous path."""
        unit = self._world.service.unit() or ""
        commands = list_values(unit, "ExecStart") if is_managed_stateless_unit(unit) else []
        options = (word.partition("=") for command in commands for word in unquote_arguments(command))
        return next((path for option, _equals, path in options if option == "--conf-file"), self._path)

    def remove(self) -> tuple[str, Outcome]:
        """Remove the configuration and the service. Return the previous configuration and the service's outcome.

        :raises Refused: the service belongs to another tool. The configuration files have already been removed.
        """
        previous = read_text(self._path)
        if not self._world.dry:
            self._remove_upstream_file(read_text(self._previous) or previous)
            write_or_remove(self._path, "")
            write_or_remove(self._previous, "")
        return previous, remove(self._world)

    def _remove_upstream_file(self, config: str) -> None:
        """Remove the file of upstream nameservers that the collection's first release wrote, if ``config`` uses it."""
        path = f"{os.path.splitext(self._path)[0]}.resolv"
        if f"resolv-file={path}" in config.splitlines():
            write_or_remove(path, "")
