# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the interface of the services that run a server, which ``systemd`` and ``procfile`` implement."""

from __future__ import annotations

import typing as t

from .._core.errors import ServiceError
from .._core.model import ObservedService
from .._machine.files import remove_file, reporting_os_errors, write_atomically


class Service(t.Protocol):
    """The interface of all kinds of services. ``path`` is the file that contains the unit.

    All methods raise ``ServiceError`` on failure.
    """

    name: str
    path: str

    def observed(self) -> ObservedService:
        """Return the current state of the service."""

    def unit(self) -> str | None:
        """Return the content of the unit file or the Procfile entry, or ``None`` if it does not exist."""

    def write_unit(self, unit: str | None) -> bool:
        """Write the unit, or remove it if ``unit`` is ``None``. Return whether anything changed."""

    def enable(self) -> bool:
        """Enable the service at boot. Return whether anything changed."""

    def disable(self) -> bool:
        """Disable the service at boot. Return whether anything changed."""

    def start(self) -> None:
        """Start the service unless it is running. Do not wait until it is ready."""

    def restart(self) -> None:
        """Stop the service if it is running, and start it. Do not wait until it is ready."""

    def stop(self) -> None:
        """Stop the service if it is running, and wait until it has exited."""

    def pause(self) -> None:
        """Stop the service like ``stop``, but leave the restart policy of an unmanaged container unchanged."""
        self.stop()

    @property
    def log_command(self) -> str:
        """The command with which a user reads the server's log on the host."""
        return f"journalctl --unit={self.name}"

    def log(self, *, since: float, lines: int = 20) -> tuple[str, ...]:
        """Return the last ``lines`` log lines after ``since`` (seconds since the epoch), oldest first.

        If the server logs to two places, the result has up to ``lines`` lines from each. It is empty if the log is
        unreadable.
        """


def write_text(path: str, text: str | None) -> None:
    """Replace a file atomically with mode 0644, or remove the file if ``text`` is ``None``.

    :raises ServiceError: the file cannot be written or removed.
    """
    with reporting_os_errors(path, "written", ServiceError):
        if text is None:
            remove_file(path)
        else:
            write_atomically(path, text, 0o644, errors="surrogateescape")
