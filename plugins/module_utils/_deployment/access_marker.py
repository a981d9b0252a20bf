# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Record on a member's host when access to the cluster was last reduced.

etcd only checks access when a watch or a connection begins. A process that is older than the marker may therefore still
send new values to a client that has lost its access.
"""

from __future__ import annotations

import contextlib
import dataclasses
import json
import os
import time
import typing as t

from .._core.accounts import ObservedAccessMarker
from .._core.errors import DataError
from .._core.model import ObservedProcess, decode, encode
from .._machine.files import read_text, reporting_os_errors, write_atomically
from .._machine.process import stat
from .._machine.reboot import boot_id

ACCESS_MARKER = "access.json"


@dataclasses.dataclass(frozen=True)
class AccessMarker:
    """The moment of the last reduction. It counts from the host's boot, so that setting the clock has no effect.

    :ivar users_changed_at: the controller's Unix time of the last reduction that concerned users.
    :ivar member_ids: the members that the cluster had at that time, including those that the run could not reach.
    """

    boot_id: str = ""
    seconds_since_boot: float = 0.0
    users_changed_at: float = 0.0
    member_ids: t.Tuple[str, ...] = ()  # noqa: UP006 - decode evaluates the annotation, also with Python 3.8

    def is_newer_than_process(self, pid: int) -> bool:
        """Return whether the process with this PID runs, and has started before the marker was left."""
        status = stat(pid) if self.boot_id == boot_id() else None
        return status is not None and status.ticks / os.sysconf("SC_CLK_TCK") <= self.seconds_since_boot


def read_marker(config_dir: str) -> AccessMarker:
    """Return the instance's marker, or a marker that is older than every process if there is no valid file."""
    with contextlib.suppress(TypeError, ValueError):
        return decode(AccessMarker, json.loads(read_text(os.path.join(config_dir, ACCESS_MARKER))))
    return AccessMarker()


def observe_marker(config_dir: str, process: ObservedProcess | None) -> ObservedAccessMarker:
    """Return what the instance's marker says about its server, and about the other members."""
    marker = read_marker(config_dir)
    is_newer = process is not None and marker.is_newer_than_process(process.pid)
    return ObservedAccessMarker(is_newer, marker.users_changed_at, marker.member_ids)


def leave_marker(config_dir: str, users_changed_at: float = 0.0, member_ids: t.Sequence[str] = ()) -> AccessMarker:
    """Write a marker for the present moment, and return it.

    Without ``users_changed_at``, the previous facts about users stay.

    :raises DataError: the file cannot be written.
    """
    users = AccessMarker(users_changed_at=users_changed_at, member_ids=tuple(member_ids))
    marker = dataclasses.replace(
        users if users_changed_at else read_marker(config_dir),
        boot_id=boot_id(),
        seconds_since_boot=time.clock_gettime(time.CLOCK_BOOTTIME),
    )
    _write_marker(config_dir, marker)
    return marker


def put_back_marker(config_dir: str, own: AccessMarker, previous: AccessMarker) -> bool:
    """Replace a run's ``own`` marker with the ``previous`` marker, and return whether the file has changed.

    Any other marker stays, because it stands for a reduction by another run.

    :raises DataError: the file cannot be written.
    """
    if read_marker(config_dir) != own:
        return False
    _write_marker(config_dir, previous)
    return True


def _write_marker(config_dir: str, marker: AccessMarker) -> None:
    path = os.path.join(config_dir, ACCESS_MARKER)
    with reporting_os_errors(path, "written", DataError):
        write_atomically(path, json.dumps(encode(marker)) + "\n", 0o644)


@contextlib.contextmanager
def reducing_access(config_dir: str) -> t.Iterator[None]:
    """Leave a marker before and after a ``with`` block that takes access away.

    The first marker survives an interruption. The second marker covers a server that has started in between.
    """
    leave_marker(config_dir)
    yield
    leave_marker(config_dir)
