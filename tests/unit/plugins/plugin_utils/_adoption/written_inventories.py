# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Reads a written inventory as the role would."""

from __future__ import annotations

import re
import typing as t

import yaml

from ansible_collections.quorum.etcd.plugins.plugin_utils._adoption.clusters import find_clusters
from ansible_collections.quorum.etcd.plugins.plugin_utils._adoption.inventory import (
    ObservedServer,
    build_cluster_groups,
    render_inventory,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._adoption.variables import role_defaults, server_variables
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import MemberSpec
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.refusals import Refusals


def written(servers: t.Sequence[ObservedServer]) -> str:
    clusters = find_clusters(servers, {}, Refusals(headline="Nothing was written"))
    return render_inventory(build_cluster_groups(clusters, {}))


def specs_of(text: str, servers: t.Sequence[ObservedServer]) -> list[MemberSpec]:
    """Return the member specs that the role derives from the inventory in ``text``."""
    group = yaml.safe_load(text)["etcd"]
    specs = []
    for server in servers:
        own = group["hosts"][server.host] or {}
        described = server_variables(server.observed, server.member, server.host)
        defaults = role_defaults(server.observed, described, server.host)
        variables = {"inventory_hostname": server.host, **defaults, **(group.get("vars") or {}), **own}
        variables = {name: rendered(value, variables) for name, value in variables.items()}
        fields = ("name", "address", "listen_address", "client_port", "peer_port", "service", "user", "data_dir")
        specs.append(
            MemberSpec(
                host=server.host,
                machine=server.host,
                cluster="etcd",
                version=str(server.observed.version),
                release="/opt/etcd",
                config_dir="/etc/etcd",
                settings=t.cast("dict[str, t.Any]", variables["etcd_settings"]),
                **{field: t.cast("t.Any", variables[f"etcd_{field}"]) for field in fields},
            )
        )
    return specs


def rendered(value: t.Any, variables: t.Mapping[str, t.Any]) -> t.Any:
    if isinstance(value, dict):
        return {name: rendered(item, variables) for name, item in value.items()}
    if not isinstance(value, str):
        return value
    return re.sub(r"{{ (\w+) }}", lambda match: str(rendered(variables[match[1]], variables)), value)
