# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Predict the observation of a host whose server is removed, and whose data is moved aside."""

from __future__ import annotations

import dataclasses
import typing as t

from ....module_utils._core.model import ObservedData, ObservedFiles, ObservedHost, ObservedService
from ....module_utils._core.settings.listen_addresses import listen_addresses

_Part = t.TypeVar("_Part", ObservedService, ObservedFiles, ObservedData)

# These fields describe the server and its data. All other fields describe the host, and later checks still need them.
_SERVICE_FIELDS = (
    *("enabled", "state", "main_pid", "restarts", "defined", "keeper"),
    *("away", "queued", "queued_behind", "error", "fenced"),
)
_FILES_FIELDS = (
    *("environment", "bootstrap", "unit", "release", "previous", "proxy", "unmanaged_proxy"),
    *("past_changes", "guarded", "package", "away", "client_files"),
)
_DATA_FIELDS = (
    *("member_id", "cluster_id", "peer_urls", "former_ids", "former_end", "branches", "restored"),
    *("last_index", "last_term", "commit_index", "voter_ids", "snapshot_index", "promotion_index", "stuck_term"),
    *("v2_index", "v2_reads", "v2_writes", "v2_keys"),
    *("size", "free", "held", "unused", "moves", "problem", "damage", "salvage"),
)


def as_decommissioned(observed: ObservedHost) -> ObservedHost:
    """Return the observation that a host would give after it is decommissioned."""
    ports = {port for _address, port in listen_addresses(observed.files.unit or "", observed.running)}
    # The mounts are not examined for a member's own data, which shows that its file system is mounted.
    has_own_data = observed.data.initialised and not observed.data.unused
    missing_mounts = () if has_own_data else observed.data.missing_mounts
    return dataclasses.replace(
        observed,
        service=dataclasses.replace(_clear(observed.service, _SERVICE_FIELDS), exists=False),
        files=_clear(observed.files, _FILES_FIELDS),
        data=dataclasses.replace(_clear(observed.data, _DATA_FIELDS), state="absent", missing_mounts=missing_mounts),
        process=None,
        local=None,
        fence=None,
        listeners=tuple(listener for listener in observed.listeners if listener.port not in ports),
    )


def _clear(part: _Part, names: t.Container[str]) -> _Part:
    """Return a part of an observation with the default values in the named fields."""
    return type(part)(**{name: value for name, value in vars(part).items() if name not in names})
