# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Choose the member's data from which a cluster without a quorum is restored. This module does no I/O."""

from __future__ import annotations

import typing as t

from ...module_utils._core.lineage import History, Position
from ...module_utils._core.model import ObservedData
from .._desired.errors import fatal
from .._desired.variables import ObservedHosts
from .._planner.plan import Source
from .cluster_history import list_data


def find_survivor_source(observed: ObservedHosts, history: History, named: str, passing: str, now: float) -> Source:
    """Return the source for the most advanced data of the newest cluster. Without data, its ``kind`` is empty.

    Among equal data, the first host in ``observed`` wins.

    :param named: if not empty, only data that has this current or previous cluster ID counts.
    :param passing: the temporary file on the controller through which the data is copied.
    :param now: the current time, in seconds since the epoch, which becomes the source's ``time``.
    :raises InvalidInput: ``named`` is empty, and the hosts have data of unrelated clusters.
    """
    data_by_host = list_data(
        {
            host: each
            for host, each in observed.items()
            if each.data.initialised and each.data.last_index and named in ("", *each.data.ids)
        }
    )
    if not data_by_host:
        return Source()
    newest_id = _find_newest_id(list(data_by_host.values()), history)
    if not named and not history.family([newest_id]).issuperset(data.cluster_id for data in data_by_host.values()):
        listed = ", ".join(f"{data.cluster_id} on {host}" for host, data in data_by_host.items())
        raise fatal("etcd_restore/clusters", listed=listed)
    newest = {host: _end_of(data) for host, data in data_by_host.items() if data.cluster_id == newest_id}
    host = max(newest, key=newest.__getitem__)
    end = newest[host]
    text = f"the surviving data on {host} (term {end.term}, index {end.index:,})"
    return Source("data", text, passing, host, data_by_host[host].path, now, size=observed[host].db_size, origin=end)


def _find_newest_id(everything: t.Sequence[ObservedData], history: History) -> str:
    """Return the newest cluster that has data, except for a restore that the previous cluster has overtaken."""
    current = [data for data in everything if not _is_overtaken(data, everything)]
    return history.newest_first({data.cluster_id: data.restored for data in current})[0]


def _is_overtaken(restored: ObservedData, everything: t.Iterable[ObservedData]) -> bool:
    """Return whether data was restored from survivors but never used, while the previous cluster advanced."""
    # The first leader begins the second term.
    if restored.last_term != 1 or not restored.former_ids or not any(restored.former_end):
        return False
    origin = Position(restored.former_ids[0], 0, *restored.former_end)
    return any(_end_of(data) > origin for data in everything if data.cluster_id == origin.cluster_id)


def _end_of(data: ObservedData) -> Position:
    """Return the position of the last entry in a member's WAL."""
    return Position(data.cluster_id, term=data.last_term, index=data.last_index or 0)
