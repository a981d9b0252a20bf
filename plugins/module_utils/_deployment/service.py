# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The interface of the services that run a server (``systemd``, ``procfile``)."""

from __future__ import annotations

import typing as t

from .._core.errors import ServiceError
from .._core.model import ObservedService
from .._machine.files import changing, remove_file, write_whole


class Service(t.Protocol):
    """The interface of all kinds of services. All methods raise ``ServiceError``. ``path`` is the file of its unit."""

    name: str
    path: str

    def observed(self) -> ObservedService:
        """The service's current state."""

    def unit(self) -> str | None:
        """The text of the unit on disk, or the Procfile entry; ``None`` if there is none."""

    def write_unit(self, unit: str | None) -> bool:
        """Write or, for ``None``, remove the unit. Returns whether that was a change."""

    def enable(self) -> bool:
        """Start it at boot. Returns whether that was a change."""

    def disable(self) -> bool:
        """Do not start it at boot. Returns whether that was a change."""

    def start(self) -> None:
        """Start it unless it is running, without waiting until it is ready."""

    def restart(self) -> None:
        """Stop it if it is running, and start it, without waiting until it is ready."""

    def stop(self) -> None:
        """Stop it unless it is stopped, and wait until it has exited."""

    def pause(self) -> None:
        """As ``stop``, but a container of another tool keeps its restart policy."""
        self.stop()

    def log(self, *, since: float, lines: int = 20) -> tuple[str, ...]:
        """The last log lines since ``since`` (epoch), newest last; empty if the log is unreadable."""


def write_text(path: str, text: str | None) -> None:
    """Replace a file atomically, or remove it.

    :raises ServiceError: this is not possible.
    """
    with changing(path, "written", ServiceError):
        if text is None:
            remove_file(path)
        else:
            write_whole(path, text, 0o644, errors="surrogateescape")
