# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restart the systemd units that stop together with a server.

systemd stops every unit that has ``Requires=``, ``Requisite=``, ``BindsTo=`` or ``PartOf=`` on a unit that stops, but
it does not start these dependents when the unit starts again. The dependents that were running are therefore recorded
in a file, which outlives an interrupted run. The file is below ``/run``, because a boot starts the enabled units.
"""

from __future__ import annotations

import contextlib
import os
import re
import typing as t

from .._core.errors import ServiceError
from .._core.model import RunCommand
from .._machine.files import read_text, remove_file, reporting_os_errors, write_atomically
from .._machine.systemd.properties import Properties, show_units

RECORD_DIRECTORY = "run/quorum.etcd-dependents"
PROPERTIES = ("RequiredBy", "RequisiteOf", "BoundBy", "ConsistsOf", "PropagatesStopTo")
"""The properties of a unit that list the units to which systemd propagates its stop."""

_UNIT_NAME = re.compile(r"[\w:@\\][\w:.@\\-]*\.[a-z]+", re.ASCII)


class Dependents:
    """The units that stop together with ``SERVICE.service``, directly or through other units."""

    def __init__(self, service: str, run: RunCommand, *, root: str = "/") -> None:
        self._service = service
        self._run = run
        self._path = os.path.join(root, RECORD_DIRECTORY, service)

    def find_running(self, own_properties: Properties) -> tuple[str, ...]:
        """Return the sorted names of the direct and indirect dependents that are running or starting.

        The fence watcher, boot targets and one-shot jobs in progress are left out, because they must not be started
        again.
        """
        # The fence watcher is started by the server's unit.
        seen = {f"{self._service}.service", f"{self._service}-fence.service"}
        running = []
        units = _list_direct_dependents(own_properties) - seen
        while units:
            seen |= units
            shown = self._show(sorted(units))
            running += [properties["Id"] for properties in shown if _should_resume(properties)]
            units = {unit for properties in shown for unit in _list_direct_dependents(properties)} - seen
        return tuple(sorted(running))

    def record(self, own_properties: Properties) -> None:
        """Add the running dependents to the record, before the server stops.

        Nothing is written if this process is not root.

        :raises ServiceError: the record cannot be written.
        """
        units = sorted({*self._read_record(), *self.find_running(own_properties)})
        if units and not os.geteuid():  # other users cannot stop the server either
            with reporting_os_errors(self._path, "written", ServiceError):
                os.makedirs(os.path.dirname(self._path), 0o755, exist_ok=True)
                write_atomically(self._path, "".join(f"{unit}\n" for unit in units), 0o644)

    def start(self) -> None:
        """Queue the start of each recorded unit. systemd orders these starts after the server's start if required.

        A unit that was removed or masked in the meantime is no reason to fail, and does not keep the others stopped.
        """
        for unit in self._read_record():
            self._run(["systemctl", "start", "--no-block", "--", unit])

    def finish(self) -> None:
        """Start the recorded units once more and forget them. Call this once the server is healthy.

        systemd cancels the queued start of a dependent if the server fails or restarts in the meantime.
        """
        self.start()
        self.forget()

    def forget(self) -> None:
        """Remove the record, so that a unit that a person stops later stays stopped."""
        with contextlib.suppress(OSError):
            remove_file(self._path)
            os.rmdir(os.path.dirname(self._path))

    def _read_record(self) -> list[str]:
        """Return the valid unit names in the service's file in ``/run/quorum.etcd-dependents``, if it exists."""
        return [unit for unit in read_text(self._path).split() if _UNIT_NAME.fullmatch(unit)]

    def _show(self, units: t.Sequence[str]) -> list[Properties]:
        """Return the state and the dependents of each unit, as properties from one ``systemctl show`` call.

        A failure of the call is ignored, so units may be missing.
        """
        names = ("Id", "ActiveState", "Job", "Type", "AllowIsolate", *PROPERTIES)
        return [shown for shown in show_units(units, names, self._run) if "Id" in shown]


def _list_direct_dependents(properties: Properties) -> set[str]:
    """Return the units to which systemd propagates the stop of the unit with these properties."""
    return {unit for name in PROPERTIES for unit in properties.get(name, "").split()}


def _should_resume(properties: Properties) -> bool:
    """Return whether a unit is running or starting, and can be started again without side effects.

    A boot target (``AllowIsolate=yes``), such as ``multi-user.target``, would start every enabled unit that a person
    has stopped. The job of a one-shot service that is still starting would run twice.
    """
    state = properties.get("ActiveState")
    is_starting = state == "activating" or (state == "inactive" and properties.get("Job", "") not in ("", "0"))
    is_running = state in ("active", "reloading") or (is_starting and properties.get("Type") != "oneshot")
    return is_running and properties.get("AllowIsolate") != "yes"
