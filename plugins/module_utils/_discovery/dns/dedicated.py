# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run a dedicated dnsmasq, on a host without one to which records can be added."""

from __future__ import annotations

import os
import typing as t

from ..._core.errors import InvalidInput
from ..._core.model import RunCommand
from ..._deployment.stateless import Outcome, World, remove, run
from ..._machine.files import read_text
from .dnsmasq import refuse_lost_members, verify_text, write_or_remove

PROGRAM = "/usr/sbin/dnsmasq"


class Dedicated:
    """The service of ``world``, with its configuration at ``path``."""

    def __init__(self, world: World, execute: RunCommand, path: str) -> None:
        self._world = world
        self._execute = execute
        self._path = path
        self._previous = f"{path}.previous"

    def serve(
        self, config: str, unit: str, hosts: str, port: int, *, timeout: float, accepted: t.Callable[[], object] = bool
    ) -> tuple[str, Outcome]:
        """Run it with this configuration. Returns the previous one, and what was done with the service.

        :param hosts: the addresses that it reads from the hosts file.
        :param accepted: is called before the service starts, if dnsmasq accepts the configuration.
        :raises InvalidInput: dnsmasq is not installed.
        :raises Refused: members that are running need other records, too.
        :raises ServiceError: dnsmasq rejects the configuration; nothing was changed.
        :raises ServerFailed: the service does not start; it has its previous configuration.
        """
        previous = read_text(self._path)
        refuse_lost_members(previous, f"{config}{hosts}", self._path)
        # After a killed run, the configuration with which it served last.
        served = read_text(self._previous) or previous
        if not self._world.dry:
            if not os.access(PROGRAM, os.X_OK):
                raise InvalidInput(
                    "dnsmasq is not installed on this host.",
                    remedy="Install the package dnsmasq-base (Debian) or dnsmasq (Red Hat).",
                    missing="dnsmasq",
                )
            if config != previous:
                verify_text(self._execute, self._path, config, [(PROGRAM, self._world.service.name)])
            accepted()
            if config != previous:
                write_or_remove(self._previous, served)
                write_or_remove(self._path, config)

        def restore() -> None:
            write_or_remove(self._path, served)
            write_or_remove(self._previous, "")

        outcome = run(
            self._world, unit, f"{config}{hosts}".encode(), ("127.0.0.1", port), timeout=timeout, restore=restore
        )
        if not self._world.dry:
            self._remove_upstream_file(served)
            write_or_remove(self._previous, "")
        return previous, outcome

    def remove(self) -> tuple[str, Outcome]:
        """Remove the configuration, then the service. Returns what :meth:`serve` returns."""
        previous = read_text(self._path)
        if not self._world.dry:
            self._remove_upstream_file(read_text(self._previous) or previous)
            write_or_remove(self._path, "")
            write_or_remove(self._previous, "")
        return previous, remove(self._world)

    def _remove_upstream_file(self, config: str) -> None:
        """Remove the file in which the first release listed upstream nameservers, if its configuration read it."""
        path = f"{os.path.splitext(self._path)[0]}.resolv"
        if f"resolv-file={path}" in config.splitlines():
            write_or_remove(path, "")
