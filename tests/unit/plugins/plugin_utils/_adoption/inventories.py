# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds adopted clusters and their inventories."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest
import yaml

from ansible_collections.quorum.etcd.plugins.plugin_utils._adoption.clusters import find_clusters
from ansible_collections.quorum.etcd.plugins.plugin_utils._adoption.inventory import (
    ObservedServer,
    build_cluster_groups,
    render_inventory,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.refusals import PlanRefused, Refusals
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._adoption.running import Tool


def plain(name: str, address: str) -> dict[str, t.Any]:
    return {
        "name": name,
        "listen-client-urls": f"http://{address}:2379,http://127.0.0.1:2379",
        "advertise-client-urls": f"http://{address}:2379",
        "listen-peer-urls": f"http://{address}:2380",
        "initial-advertise-peer-urls": f"http://{address}:2380",
    }


HOSTS = ("etcd1", "etcd2", "etcd3")
PLAIN = Tool(plain)


def clusters_of(servers: t.Sequence[ObservedServer]) -> t.Sequence[t.Sequence[ObservedServer]]:
    return find_clusters(servers, {}, Refusals(headline="Nothing was written"))


def content(
    servers: t.Sequence[ObservedServer], groups: t.Mapping[str, t.Sequence[str]] | None = None, user: str = ""
) -> dict[str, t.Any]:
    text = render_inventory(build_cluster_groups(clusters_of(servers), groups or {}, user=user))
    return t.cast("dict[str, t.Any]", yaml.safe_load(text)["etcd"])


def change(server: ObservedServer, part: str = "", **changes: t.Any) -> ObservedServer:
    """Return the server with a changed observation. ``part`` selects a nested field, such as ``local``."""
    observed = server.observed
    if part:
        changes = {part: dataclasses.replace(getattr(observed, part), **changes)}
    return dataclasses.replace(server, observed=dataclasses.replace(observed, **changes))


def refused(servers: t.Sequence[ObservedServer], absent: t.Mapping[str, str] | None = None) -> PlanRefused:
    with pytest.raises(PlanRefused) as caught:
        find_clusters(servers, absent or {}, Refusals(headline="Nothing was written"))
    return caught.value
