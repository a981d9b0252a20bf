# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether etcd_start_empty may replace a cluster whose data no host has."""

from __future__ import annotations

import typing as t

from ....module_utils._core.errors import Problem
from ....module_utils._core.model import ObservedHost
from ....module_utils._core.text import format_extra_vars_option
from ..hosts.data_directory import describe_signs_of_data
from ..messages import Message, PlanWarning
from ..plan import classify_host
from ..refusals import make_refusal
from ..view import ClusterView


def check_lost_cluster(view: ClusterView) -> t.Iterator[Message]:
    """Refuse to start an empty cluster in the place of a lost cluster, or warn if the user has consented."""
    name, record = view.options.cluster, view.options.lost_cluster
    left_out_hosts = view.observed.keys() - {desired.host for desired in view.desired}
    member_hosts = {host for host in left_out_hosts if _has_joined_cluster(view.observed[host])}
    if not (record or member_hosts):
        return
    obstacles = [
        sign
        for host, observed in view.observed.items()
        if host in member_hosts or not _has_new_server_or_proxy(observed)
        for sign in _describe_signs_of_member(host, observed)
    ]
    if obstacles:
        option = format_extra_vars_option("etcd_destroy", [name])
        yield make_refusal("cluster-lost/signs-of-data", name, obstacles=", and ".join(obstacles), option=option)
    elif _has_consent(view):
        yield PlanWarning(f"an EMPTY cluster replaces the lost cluster: {record}")
    else:
        yield make_refusal("cluster-lost/recorded", name, record=record, option=_format_consent(view))


def list_emptied_hosts(view: ClusterView) -> list[str]:
    """Return the hosts that have a member's configuration without its data."""
    return [host for host, observed in view.observed.items() if classify_host(observed) == "lost"]


def may_start_over(view: ClusterView) -> bool:
    """Return whether an empty cluster may replace the members on emptied hosts.

    The hosts themselves ask the recorded members outside the inventory, before they change their servers.
    """
    return _has_consent(view) and bool(list_emptied_hosts(view)) and not _list_obstacles(view)


def refuse_empty_start(view: ClusterView) -> t.Iterator[Problem]:
    """Yield a refusal that names etcd_start_empty for a cluster that cannot start, or says why it does not apply."""
    name, obstacles = view.options.cluster, ", and ".join(_list_obstacles(view))
    if not obstacles:
        yield make_refusal("quorum-lost/emptied", name, option=_format_consent(view))
    elif _has_consent(view) and view.absent:  # a destruction needs all hosts too
        yield make_refusal("quorum-lost/consent-lacks-hosts", name, obstacles=obstacles)
    elif _has_consent(view):
        option = format_extra_vars_option("etcd_destroy", [name])
        yield make_refusal("quorum-lost/consent-void", name, obstacles=obstacles, option=option)
    elif not any(observed.data.initialised for observed in view.observed.values()):
        yield make_refusal("quorum-lost/not-empty", name, obstacles=obstacles)


def _has_consent(view: ClusterView) -> bool:
    return view.options.cluster in view.options.start_empty


def _format_consent(view: ClusterView) -> str:
    return format_extra_vars_option("etcd_start_empty", [*view.options.start_empty, view.options.cluster])


def _list_obstacles(view: ClusterView) -> list[str]:
    """Return the reasons to believe that the cluster still exists. Standby members and leaving hosts count too."""
    obstacles = [f"{absent.host} {absent.why}" for absent in view.absent]
    for host, observed in view.observed.items():
        obstacles += _describe_signs_of_member(host, observed)
    return obstacles


def _has_joined_cluster(observed: ObservedHost) -> bool:
    """Return whether a host has data of a cluster that has formed, as a standby member may have beside blank voters."""
    is_joining = (observed.files.bootstrap or {}).get("ETCD_INITIAL_CLUSTER_STATE") == "existing"
    return classify_host(observed) == "formed" or (is_joining and observed.data.initialised)


def _has_new_server_or_proxy(observed: ObservedHost) -> bool:
    """Return whether a host's data and process are those of an interrupted bootstrap or of a proxy."""
    has_server = observed.data.initialised or observed.process is not None
    is_new = classify_host(observed) == "waiting" and observed.data.salvage is None
    return has_server and (is_new or (observed.files.proxy and not observed.data.initialised))


def _describe_signs_of_member(host: str, observed: ObservedHost) -> t.Iterator[str]:
    if observed.data.salvage is not None:
        yield f"{host} has {'damaged data' if observed.data.initialised else 'a database without its WAL'}"
    elif observed.data.initialised:
        yield f"{host} has data"
    else:
        signs = ", and ".join(describe_signs_of_data(observed.data))
        if signs:
            is_explained = classify_host(observed) == "lost"  # by the refusal for that host
            yield f"{host} may still have data" + ("" if is_explained else f" ({signs})")
        if observed.process is not None:
            yield f"{host} runs etcd"
