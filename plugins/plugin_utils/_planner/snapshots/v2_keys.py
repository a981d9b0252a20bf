# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Warn that backups omit the keys of etcd's v2 API, and refuse a restore that would discard these keys.

A snapshot only contains the v3 database. etcd keeps v2 keys in its raft snapshots and its WAL.
"""

from __future__ import annotations

import typing as t

from ....module_utils._core.errors import Problem
from ....module_utils._core.model import Desired, ObservedHost
from ....module_utils._core.settings.server_settings import ServerSettings
from ..refusals import make_refusal


def describe_omitted_v2_keys(observed: t.Mapping[str, ObservedHost], desired: t.Iterable[Desired] = ()) -> list[str]:
    """Return a warning about backups if a member has data of the v2 API, or serves that API now or as desired."""
    with_data = [host for host, each in observed.items() if _has_v2_data(each)]
    if with_data:
        return [f"v2 keys are NOT INCLUDED in backups, and there is data of the v2 API on {', '.join(with_data)}"]
    environments = [*(each.environment for each in observed.values()), *(each.environment for each in desired)]
    if any(map(_enables_v2, environments)):
        return ["v2 keys are NOT INCLUDED in backups, and clients can write such keys (enable-v2)"]
    return []


def check_v2_keys(observed: t.Mapping[str, ObservedHost]) -> t.Iterator[Problem]:
    """Refuse a restore if a member has data of the v2 API, or serves that API and its data could not be searched."""
    with_data = [host for host, each in observed.items() if _has_v2_data(each)]
    unknown = [
        host
        for host, each in observed.items()
        if each.data.initialised and each.data.v2_index is None and _enables_v2(each.environment)
    ]
    if with_data:
        yield make_refusal("data-would-be-lost/v2", ", ".join(with_data))
    elif unknown:
        yield make_refusal("data-would-be-lost/v2-unknown", ", ".join(unknown))


def _has_v2_data(observed: ObservedHost) -> bool:
    """Return whether the newest raft snapshot has v2 keys, or the WAL has later v2 writes."""
    return observed.data.v2_keys or observed.data.v2_writes


def _enables_v2(environment: t.Mapping[str, str] | None) -> bool:
    """Return whether a server with these variables serves the v2 API."""
    return ServerSettings(environment or {}).is_enabled("enable-v2")
