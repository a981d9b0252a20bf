# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A cluster in two data centers gets its inventory back."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest
import yaml

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Member
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.environment import STANDS_BY
from ansible_collections.quorum.etcd.plugins.plugin_utils._adoption.inventory import (
    ClusterGroup,
    ObservedServer,
    build_cluster_groups,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._adoption.summary import format_summary
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import MemberSpec
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._adoption.inventories import (
    change,
    clusters_of,
    content,
    plain,
    refused,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._adoption.running import Tool, cluster
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._adoption.written_inventories import (
    specs_of,
    written,
)
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import refusals_by_code
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec


def two_sides(
    size: int = 3, *, with_users: bool = False, settings: t.Mapping[str, str] | None = None
) -> list[ObservedServer]:
    """Return the servers of fra, which serves, and of ams. ``{}`` in a setting stands for the host's address."""
    servers = cluster(Tool(plain, version="3.6.16"), *(f"etcd{number}" for number in range(1, 2 * size + 1)))
    members = tuple(
        dataclasses.replace(server.member, is_learner=index >= size) for index, server in enumerate(servers)
    )
    observed = []
    for number, (server, member) in enumerate(zip(servers, members), start=1):
        address = server.observed.system.default_address
        own = {name: value.format(address) for name, value in (settings or {}).items()}
        datacenter = "ams" if member.is_learner else "fra"
        described = spec(number, address=address, datacenter=datacenter, stands_by=member.is_learner, settings=own)
        observed.append(running_as(server, described, members, with_users=with_users))
    return observed


def running_as(
    server: ObservedServer, described: MemberSpec, members: tuple[Member, ...], *, with_users: bool
) -> ObservedServer:
    server = change(server, "process", environment=desired_member(described).environment)
    if not described.stands_by:
        return change(server, "local", members=members)
    assert server.observed.local is not None
    assert server.observed.local.status is not None
    status = None if with_users else dataclasses.replace(server.observed.local.status, is_learner=True)
    return change(server, "local", members=None, status=status)


@pytest.mark.parametrize("with_users", [False, True])
def test_the_inventory_has_both_data_centers(with_users: bool) -> None:
    group = content(two_sides(with_users=with_users)[::-1])
    assert [own["etcd_datacenter"] for own in group["hosts"].values()] == ["main"] * 3 + ["ams"] * 3
    assert not group["vars"]


@pytest.mark.parametrize("voters", [1, 2, 3])
def test_two_voters_get_an_option_for_downtime_instead_of_a_variable(voters: int) -> None:
    servers = two_sides(voters)
    assert "etcd_allow_downtime" not in str(content(servers))
    summary = format_summary(build_cluster_groups(clusters_of(servers), {}), [], "hosts.yml", {}, outcome="written")
    assert summary.endswith("--check -e etcd_allow_downtime=true" if voters == 2 else "--check")


def test_the_option_for_downtime_is_limited_to_the_cluster_that_needs_it() -> None:
    groups = [ClusterGroup("small", {}, {}, needs_downtime=True), ClusterGroup("large", {}, {})]
    *_earlier, small, large = format_summary(groups, [], "hosts.yml", {}, outcome="written").splitlines()
    assert small.endswith("--check -e etcd_allow_downtime=true --limit small")
    assert large.endswith("--check --limit large")


def test_a_standby_member_has_the_settings_of_the_voters_after_a_switchover() -> None:
    settings = {"quota-backend-bytes": "8589934592", "listen-client-urls": "http://{}:2379,http://127.0.0.1:4001"}
    servers = two_sides(settings=settings)
    text = written(servers)
    assert yaml.safe_load(text)["etcd"]["vars"]["etcd_settings"] == {
        "quota-backend-bytes": 8589934592,
        "listen-client-urls": "http://{{ etcd_address }}:2379,http://127.0.0.1:4001",
    }


def test_the_inventory_describes_the_running_servers() -> None:
    servers = two_sides(settings={"quota-backend-bytes": "8589934592"})
    text = written(servers)
    hosts = yaml.safe_load(text)["etcd"]["hosts"]
    members = servers[0].observed.local.members  # type: ignore[union-attr]
    listed = [dataclasses.replace(server, listed=member) for server, member in zip(servers, members or ())]
    for server, described in zip(listed, specs_of(text, listed)):
        role = {"datacenter": hosts[server.host]["etcd_datacenter"], "stands_by": server.member.is_learner}
        desired = desired_member(dataclasses.replace(described, **role, user=""))
        assert desired.environment == server.observed.running


def test_a_standby_without_its_host_is_not_to_be_promoted() -> None:
    error = refused(two_sides()[:5], {"etcd6": "is unreachable"})
    assert refusals_by_code(error) == {"member-without-host": ["etcd6"]}
    assert "promote" not in str(error)


def test_standby_members_alone_need_the_other_hosts() -> None:
    error = refused(two_sides()[3:])
    assert refusals_by_code(error) == {"member-without-host": ["etcd4", "etcd5", "etcd6"]}
    assert mentions(error.remedy, "-i", "etcd_datacenter", "quorum.etcd.failover")


def test_voters_that_need_a_login_are_not_called_missing() -> None:
    servers = two_sides(with_users=True)
    denied = {"members": None, "status": None, "denied": True, "problem": "user name is empty"}
    error = refused([*(change(voter, "local", **denied) for voter in servers[:3]), *servers[3:]])
    assert mentions(error.remedy, "etcd_auth_password", "-e @FILE")
    assert "member-without-host" not in refusals_by_code(error)


@pytest.mark.parametrize("with_users", [False, True])
def test_a_learner_of_an_interrupted_switchover_is_not_to_be_promoted(with_users: bool) -> None:
    *others, learner = two_sides(with_users=with_users)
    environment = {name: value for name, value in learner.observed.running.items() if name != STANDS_BY}
    error = refused([*others, change(learner, "process", environment=environment)])
    assert refusals_by_code(error) == {"member-is-learner": ["etcd6"]}
    assert "etcdctl member remove 16" in error.remedy
    assert "promote" not in error.remedy
    remaining = others[0].observed.local.members[:5]  # type: ignore[union-attr,index]
    assert (
        len(content([*(change(voter, "local", members=remaining) for voter in others[:3]), *others[3:]])["hosts"]) == 5
    )
