# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Collect the notes of a plan that concern the cluster's clients."""

from __future__ import annotations

import functools
import typing as t

from ...module_utils._core.model import Desired
from .._ansible.inventory_addresses import find_hosts_by_address
from .._desired.spec_fields import cluster_values
from .._inputs.cluster import Cluster
from .._planner.clients.client_impact import (
    Circumstances,
    note_new_endpoints,
    warn_of_affected_clients,
    warn_of_dead_urls,
)
from .._planner.plan import CONVERGE, Plan
from .._tls.client_ca import ClientCaChange

_NO_CHANGE = ClientCaChange()


def list_client_notes(
    cluster: Cluster,
    plan: Plan,
    desired: t.Sequence[Desired],
    variables: t.Mapping[str, t.Any],
    client_ca: ClientCaChange = _NO_CHANGE,
) -> list[str]:
    """Return the warnings about clients that the plan affects, and about advertised URLs that no client can use.

    :param variables: the task's variables, with which client addresses are mapped to inventory hosts.
    :param client_ca: whether the CA for clients is new, and which CAs the members stop trusting.
    """
    common = cluster_values(cluster.specs)
    circumstances = Circumstances(
        has_users=bool(common.auth_user),
        new_ca_path=f"{common.tls_dir}/ca.crt" if client_ca.is_new else "",
        dropped_ca=", ".join(client_ca.dropped),
    )
    names = functools.partial(find_hosts_by_address, variables)
    members = [member for member in desired if member.host not in plan.proxies]
    return [
        *warn_of_affected_clients(plan, desired, cluster.observed, circumstances, names),
        *note_new_endpoints(plan, desired, cluster.observed),
        *(warn_of_dead_urls(members, cluster.observed) if cluster.operation == CONVERGE else ()),
    ]
