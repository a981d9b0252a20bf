# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the status of hosts that have the same ``etcd_cluster_name`` but belong to different clusters."""

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedEndpoint, ObservedHost, Versions
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import cluster_status
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.table import format_status
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._reports.status.observed_hosts import (
    MEMBERS,
    host,
    status_of,
    stopped,
)


def of(cluster: str, number: int, *members: int, listed: bool = True) -> ObservedHost:
    """Return a host whose cluster has these members. If ``listed`` is false, the host cannot list them."""
    observed = host(number, leader=f"{members[0]}a", members=tuple(MEMBERS[other - 1] for other in members))
    assert observed.local is not None
    assert observed.local.status is not None
    status = dataclasses.replace(observed.local.status, cluster_id=cluster)
    local = dataclasses.replace(observed.local, status=status, members=observed.local.members if listed else None)
    return dataclasses.replace(observed, local=local, data=dataclasses.replace(observed.data, cluster_id=cluster))


def test_separately_started_hosts_are_shown_as_separate_clusters() -> None:
    status = status_of({f"etcd{number}": of(f"c{number}", number, number) for number in (1, 2, 3)})
    assert format_status(status).splitlines()[0] == (
        "cluster etcd: THESE ARE 3 CLUSTERS, WITH DIFFERENT KEYS: c1 (etcd1), c2 (etcd2), c3 (etcd3)"
    )
    assert "3 of 3" not in format_status(status)
    assert [(part.id, part.quorum, [row.role for row in part.rows]) for part in status.parts] == [
        ("c1", True, ["leader"]),
        ("c2", True, ["leader"]),
        ("c3", True, ["leader"]),
    ]
    # These fields are read by programs that do not know about parts.
    assert (status.id, status.quorum, len(status.rows)) == ("", None, 3)


def test_members_that_missed_a_restore_are_shown_as_another_cluster() -> None:
    observed = {"etcd1": of("new", 1, 1), "etcd2": of("old", 2, 2, 1, 3), "etcd3": of("old", 3, 2, 1, 3)}
    status = status_of(observed)
    assert ": new (etcd1), old (etcd2, etcd3)\n" in format_status(status)
    old = status.parts[1]
    assert [(row.name, row.role, "another cluster" in row.problem) for row in old.rows] == [
        ("etcd2", "leader", False),
        ("etcd3", "follower", False),
        ("etcd1", "unobserved", True),
    ]
    assert "cluster etcd (old): 2 of 3 known to be healthy\n" in format_status(status)


@pytest.mark.parametrize("is_second_member_listed", [False, True])
def test_a_previous_cluster_gets_no_advice_to_regain_its_quorum(is_second_member_listed: bool) -> None:
    """With a quorum, the previous cluster would serve clients next to the restored cluster."""
    returned = of("old", 2, 1, 2, 3, listed=False)
    assert returned.local is not None
    local = dataclasses.replace(returned.local, healthy=False, last_known=MEMBERS)
    observed = {"etcd2": dataclasses.replace(returned, local=local)}
    if is_second_member_listed:
        observed["etcd3"] = dataclasses.replace(stopped(3), data=of("old", 3, 1, 2, 3).data)
    advice = "to regain the quorum" if is_second_member_listed else "bring the machines back"
    assert advice in format_status(status_of(observed))
    assert advice not in format_status(status_of({"etcd1": of("new", 1, 1), **observed}))


def test_clusters_of_one_name_are_shown_separately() -> None:
    observed = {f"{side}{number}": of(side, number, 1, 2, 3) for side in ("a", "b") for number in (1, 2, 3)}
    status = cluster_status("etcd", observed, {}, {name: f"etcd{name[1]}" for name in observed})
    assert ": a (a1, a2, a3), b (b1, b2, b3)\n" in format_status(status)
    assert [len(part.rows) for part in status.parts] == [3, 3]


def test_servers_that_were_started_without_settings_are_not_one_cluster() -> None:
    """All of them compute the same ID."""
    observed = {f"etcd{number}": of("cdf818194e3a8c32", number, 1) for number in (1, 2)}
    assert "THESE ARE 2 CLUSTERS" in format_status(status_of(observed))


def test_hosts_of_an_unknown_cluster_are_shown_separately() -> None:
    """One that a single cluster lists is there, and one that was never a member is in none."""
    observed = {"etcd1": of("c1", 1, 1, 3), "etcd2": of("c2", 2, 2), "new": stopped(0, data="absent")}
    status = status_of(observed, {"etcd3": "is unreachable", "etcd4": "is unreachable"})
    assert format_status(status).splitlines()[0].endswith(": c1 (etcd1, etcd3), c2 (etcd2); cluster unknown: etcd4")
    assert [row.name for row in status.parts[2].rows] == ["new", "etcd4"]
    assert mentions(format_status(status), "\ncluster etcd (c2): ", "\ncluster etcd: ", "\n  new ", "\n  etcd4 ")


def test_data_of_another_cluster_on_a_stopped_host_is_a_problem() -> None:
    """Only one cluster runs."""
    left = stopped(2)
    left = dataclasses.replace(left, data=dataclasses.replace(left.data, cluster_id="old"))
    status = status_of({"etcd1": of("c1", 1, 1, 2), "etcd2": left})
    assert not status.parts
    assert mentions(status.rows[1].problem, "(old)", "quorum.etcd.site")
    alone = status_of({"etcd1": of("c1", 1, 1), "etcd2": left})
    assert format_status(alone).splitlines()[0] == "cluster etcd (c1): 1 of 1 healthy", "as after a failover"
    other = dataclasses.replace(left, data=dataclasses.replace(left.data, cluster_id="older"))
    assert "old (etcd1), older (etcd2)" in format_status(status_of({"etcd1": left, "etcd2": other}))


@pytest.mark.parametrize(
    ("first", "text"),
    [
        (
            of("c1", 1, 1, 2),
            "(c1): 1 of 2 known to be healthy. Not known whether in this cluster: etcd2\n",
        ),
        (None, ". Not known whether in one cluster: etcd1, etcd2\n"),
    ],
)
def test_an_unknown_cluster_is_not_agreement(first: ObservedHost | None, text: str) -> None:
    """As without become: true, where the cluster requires authentication."""
    running = host(2)
    local = ObservedEndpoint("u", True, "denied", Versions("3.6.16", "3.6.0"), denied=True)
    data = dataclasses.replace(running.data, cluster_id="", member_id="", problem="cannot be read")
    hidden = dataclasses.replace(running, local=local, data=data)
    status = status_of({"etcd1": first or hidden, "etcd2": hidden})
    assert text in format_status(status)
    assert "etcd2" in status.unidentified
    assert not status_of({"etcd2": hidden}).unidentified
