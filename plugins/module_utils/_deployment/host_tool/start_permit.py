# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tell the host tool that a run is waiting for the start of a member, in the file ``/run/SERVICE-fence.permit``.

A boot erases the file, and the permit of a killed run expires, so a run decides nothing after its end.
"""

from __future__ import annotations

import contextlib
import json
import os
import typing as t

from ..._core.errors import DataError
from ..._machine.files import read_text, remove_file, reporting_os_errors, write_atomically

PERMIT_SECONDS = 120.0
"""How long a permit is valid. It must outlast the pause between two tasks of a run."""
_RENEWAL_SECONDS = 10.0
_DIRECTORY = "/run"


class Permit(t.NamedTuple):
    """A run's permit to start a member.

    :ivar expires: the end of the permit, in seconds of the host's monotonic clock.
    :ivar overrides_doubts: whether the user has declared that the cluster was not replaced.
    """

    expires: float
    overrides_doubts: bool


def read_permit(service: str, now: float) -> Permit | None:
    """Return the permit that is valid at the monotonic time ``now``, if there is such a permit."""
    with contextlib.suppress(ValueError, TypeError):
        permit = Permit(*json.loads(read_text(_path(service))))
        return permit if now < permit.expires else None
    return None


class PermitIssuer:
    """Keeps a permit valid while an update starts a member and waits for the member."""

    def __init__(self, service: str, monotonic: t.Callable[[], float], *, overrides_doubts: bool) -> None:
        """Store the arguments, without issuing a permit yet."""
        self._path = _path(service)
        self._monotonic = monotonic
        self._overrides_doubts = overrides_doubts
        self._issued_at: float | None = None

    def renew(self) -> None:
        """Issue the permit, or extend it. Frequent calls are cheap.

        :raises DataError: the file cannot be written.
        """
        now = self._monotonic()
        if self._issued_at is None or now - self._issued_at >= _RENEWAL_SECONDS:
            with reporting_os_errors(self._path, "written", DataError):
                write_atomically(self._path, json.dumps(Permit(now + PERMIT_SECONDS, self._overrides_doubts)), 0o644)
            self._issued_at = now

    def withdraw(self) -> None:
        """End the permit at once. If that fails, the permit still expires."""
        with contextlib.suppress(OSError):
            remove_file(self._path)


def _path(service: str) -> str:
    return os.path.join(_DIRECTORY, f"{service}-fence.permit")
