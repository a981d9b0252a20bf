# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds the observations of hosts that have backups."""

from __future__ import annotations

import dataclasses
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_schedule import ObservedSchedule
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedBackup
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene


def observed_with(**moments: tuple[tuple[float, float], ...]) -> t.Any:
    """Return hosts whose WAL archives cover these time spans, with a snapshot from the start of the last span."""
    hosts = Scene().observed
    return {
        host: dataclasses.replace(
            hosts["etcd1"],
            clock=10_000.0,
            schedule=ObservedSchedule(every=3600, log_every=60),
            backup=ObservedBackup(f"/srv/{host}.db", host, spans[-1][0], 7, 1, "3.6.16", moments=spans)
            if spans
            else None,
        )
        for host, spans in moments.items()
    }


def hosts_with(**data: dict[str, t.Any]) -> t.Any:
    """Return hosts that each have the data of a member, with these changes."""
    host = Scene().observed["etcd1"]
    common = {"last_term": 2, "restored": 0, "former_ids": (), "peer_urls": {"1": ("http://10.0.0.1:2380",)}}
    return {
        name: dataclasses.replace(host, data=dataclasses.replace(host.data, **{**common, **values}))
        for name, values in data.items()
    }
