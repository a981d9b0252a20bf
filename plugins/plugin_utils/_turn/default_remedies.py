# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Supply the next command for a failed step of a backup or a restore, if its module knows no remedy."""

from __future__ import annotations

import typing as t

from .._planner.plan import BACKUP, RESTORE, StepAction

_NOTHING_REPLACED = (
    "No data was replaced. Set etcd_restore to another source, or repair the file or the storage that this message "
    "names. Then run again."
)
_BY_ACTION: dict[StepAction, str] = {
    BACKUP: "Run quorum.etcd.status, which shows the members and their backups. Then run the same command again.",
    "provide": _NOTHING_REPLACED,
    "prepare": _NOTHING_REPLACED,
    RESTORE: "Each member's previous data is kept. Read the server's log, and run the same command again.",
    "verify": "The data is restored. Run quorum.etcd.status to see the members, and quorum.etcd.site to finish.",
}


def with_remedy(result: t.Mapping[str, t.Any], action: StepAction) -> dict[str, t.Any]:
    """Return the result of a step, with the default remedy for its ``action`` if it has failed without a remedy."""
    if not result.get("failed") or result.get("remedy") or action not in _BY_ACTION:
        return dict(result)
    advice = _BY_ACTION[action]
    return {**result, "msg": f"{result.get('msg', '')} {advice}".lstrip(), "remedy": advice}
