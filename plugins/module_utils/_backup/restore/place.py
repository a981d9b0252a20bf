# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Replace the data of a member with the prepared data (``state=placed``)."""

from __future__ import annotations

import time
import typing as t

from ..._machine.waiting import poll_until
from .request import RestoreRequest, Result
from .staging import move_into_place

_PEER_STOP_TIMEOUT_SECONDS = 10.0  # after this time, the server stops even if the others still run
_POLL_INTERVAL_SECONDS = 0.1


def place_data(
    request: RestoreRequest,
    *,
    find_running_peers: t.Callable[[], t.Collection[str]],
    stop_server: t.Callable[[], list[str]],
) -> Result:
    """Stop the server, move its data aside, move the staged data into place, and return the module's result.

    :param find_running_peers: returns the members that should stop before this member, and are still running.
    :param stop_server: stops the server, and returns the actions.
    """
    if request.check_mode:
        return {"changed": True, "actions": [f"restore {request.data_dir}"]}
    poll_until(find_running_peers, lambda running: not running, _PEER_STOP_TIMEOUT_SECONDS, _POLL_INTERVAL_SECONDS)
    actions = stop_server()
    actions += move_into_place(request.places, time.time())
    return {"changed": True, "actions": actions}
