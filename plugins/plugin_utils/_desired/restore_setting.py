# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Parse the variable ``etcd_restore``. The observation and the plan both use the result."""

from __future__ import annotations

import dataclasses
import re

from ...module_utils._core.duration import parse_time_or_none
from ...module_utils._core.errors import InvalidInput
from .errors import make_fatal_error

LATEST, SURVIVORS, RESTIC = "latest", "survivors", "restic"
MOMENT, FILE = "moment", "file"
KEEP_LEASES, END_LEASES = "keep", "end"  # the values of etcd_restore_leases
_WITH_CLUSTER_ID = re.compile(r"(latest|survivors|restic(?:@.+)?|\d{4}-.+)@([0-9a-f]{6,16})")
_FAR_FUTURE_SECONDS = 1e11  # seconds since the epoch


@dataclasses.dataclass(frozen=True)
class RestoreSetting:
    """What a value of ``etcd_restore`` selects.

    :ivar kind: ``LATEST``, ``SURVIVORS``, ``RESTIC``, ``MOMENT`` or ``FILE``.
    :ivar cluster_id: the ID after ``@``, or an empty string.
    :ivar moment: the point in time of ``MOMENT`` or ``restic@TIME``, in seconds since the epoch.
    :ivar path: the path of a ``FILE`` on the controller, as the user has written it. The file need not exist.
    """

    kind: str
    cluster_id: str = ""
    moment: float | None = None
    path: str = ""

    @property
    def is_snapshot_path(self) -> bool:
        """Whether the value is a path, and neither empty nor a keyword with a malformed cluster ID."""
        return self.path.partition("@")[0] not in ("", LATEST, SURVIVORS)


def parse_restore_setting(text: str) -> RestoreSetting:
    """Parse a value of ``etcd_restore``. A time without a time zone is the controller's local time.

    :raises InvalidInput: the value has a time that is malformed, does not exist or is ambiguous.
    """
    match = _WITH_CLUSTER_ID.fullmatch(text)
    text, cluster_id = (match[1], match[2]) if match else (text, "")
    if text in (LATEST, SURVIVORS, RESTIC):
        return RestoreSetting(text, cluster_id)
    keyword, _at, when = text.partition("@")
    moment = _parse_point_in_time(when if keyword == RESTIC else text)
    if keyword == RESTIC:
        if moment is None:
            raise make_fatal_error("etcd_restore/time", when=when)
        return RestoreSetting(RESTIC, cluster_id, moment)
    return RestoreSetting(FILE, cluster_id, path=text) if moment is None else RestoreSetting(MOMENT, cluster_id, moment)


def asks_for_survivors(text: str) -> bool:
    """Return whether a value of ``etcd_restore`` begins with ``survivors``, even if the rest is malformed."""
    return text.startswith(SURVIVORS)


def moment_to_observe(text: str) -> float | None:
    """Return the time at which the hosts compare their WAL archives for a value of ``etcd_restore``, or ``None``.

    ``survivors`` counts as the latest state, because the surviving data is compared with the backups.
    """
    try:
        setting = parse_restore_setting(text)
    except InvalidInput:
        return None  # the plan reports the invalid value
    if setting.kind in (LATEST, SURVIVORS):
        return _FAR_FUTURE_SECONDS
    return setting.moment if setting.kind == MOMENT else None


def _parse_point_in_time(setting: str) -> float | None:
    """Parse a date and time into seconds since the epoch. Return ``None`` if the string has another format.

    A time without a time zone is the controller's local time.

    :raises InvalidInput: the time does not exist or is ambiguous.
    """
    try:
        return parse_time_or_none(setting)
    except ValueError as error:
        raise InvalidInput(f"etcd_restore: {error}.") from error
