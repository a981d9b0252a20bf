# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import random
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedFiles,
    ObservedHost,
    ObservedRelease,
    Versions,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import (
    default_member_address,
    default_member_version,
    joining_address,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.releases.etcd_releases import DEFAULT_VERSION
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import MemberSpec
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import PlanOptions
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import World, make_desired, run

BLANK = ""
UNKNOWN = "?"


def spec(number: int, **changes: t.Any) -> MemberSpec:
    given = {
        "host": f"etcd{number}",
        "cluster": "etcd",
        "name": f"etcd{number}",
        "address": f"10.0.0.{number}",
        "version": DEFAULT_VERSION,
        "release": f"/opt/etcd/{DEFAULT_VERSION}",
        "data_dir": "/var/lib/etcd",
        "config_dir": "/etc/etcd",
        "service": "etcd",
        "machine": f"etcd{number}",
    }
    return MemberSpec(**{**given, **changes})


def cluster(*versions: str, down: t.Container[int] = ()) -> list[ObservedHost]:
    """Return the observations of hosts with these versions.

    ``BLANK`` is a host without a member, and ``UNKNOWN`` is a member whose version is unknown.
    """
    formed = World(len(versions), random.Random(3))
    run(formed, [make_desired(number + 1) for number in range(len(versions))], PlanOptions("etcd"))
    blank = World(1, random.Random(3))
    found = []
    for number, (host, version) in enumerate(zip(formed.hosts, versions), start=1):
        observed = formed.observe(host)
        local = observed.local
        if version == BLANK:
            observed = blank.observe(blank.hosts[0])
        elif version == UNKNOWN or number in down:
            release = "/usr/bin" if version == UNKNOWN else f"/opt/etcd/{version}"
            files = dataclasses.replace(observed.files, release=release)
            observed = dataclasses.replace(observed, process=None, local=None, files=files, releases=())
        elif local is not None:
            observed = dataclasses.replace(
                observed, local=dataclasses.replace(local, versions=Versions(version, "3.6.0"))
            )
        found.append(observed)
    return found


@pytest.mark.parametrize(
    ("runs", "expected"),
    [
        pytest.param(("3.6.16", "3.6.16", "3.6.16"), ("3.6.16", "3.6.16", "3.6.16"), id="a cluster"),
        pytest.param(("3.7.3", "3.6.16", "3.6.16"), ("3.7.3", "3.6.16", "3.6.16"), id="an interrupted upgrade"),
        pytest.param((BLANK, BLANK, BLANK), (DEFAULT_VERSION, DEFAULT_VERSION, DEFAULT_VERSION), id="a new cluster"),
        pytest.param((BLANK, "3.6.16", "3.6.16"), ("3.6.16", "3.6.16", "3.6.16"), id="a host that joins"),
        pytest.param((BLANK, "3.7.3", "3.6.16"), ("3.6.16", "3.7.3", "3.6.16"), id="it joins during an upgrade"),
        pytest.param((BLANK, "3.10.1", "3.9.2"), ("3.9.2", "3.10.1", "3.9.2"), id="versions are numbers"),
        pytest.param((UNKNOWN, "3.6.16", "3.6.16"), ("3.6.16", "3.6.16", "3.6.16"), id="one has lost its files"),
        pytest.param((UNKNOWN, UNKNOWN, BLANK), ("", "", ""), id="no known version"),
    ],
)
def test_members_keep_their_version_by_default(runs: t.Sequence[str], expected: t.Sequence[str]) -> None:
    hosts = cluster(*runs)
    found = [default_member_version(spec(number), host, hosts) for number, host in enumerate(hosts, start=1)]
    assert tuple(found) == tuple(expected)


def test_a_member_that_is_down_keeps_its_version_and_gives_it_to_no_other() -> None:
    hosts = cluster("3.5.35", "3.6.16", BLANK, down=[1])
    assert [default_member_version(spec(number), host, hosts) for number, host in enumerate(hosts, start=1)] == [
        "3.5.35",
        "3.6.16",
        "3.6.16",
    ]


def test_a_replaced_member_joins_with_the_version_of_the_cluster() -> None:
    hosts = cluster("3.5.35", "3.6.16", "3.6.16", down=[1])
    assert default_member_version(spec(1, replace=("etcd1",)), hosts[0], hosts) == "3.6.16"


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({}, ""),
        ({"package": "3.4.23"}, "3.4.23"),
        (
            {"releases": (ObservedRelease("/opt/etcd/3.6.16", "3.6.16"), ObservedRelease("/usr/bin", "3.5.16"))},
            "3.5.16",
        ),
    ],
)
def test_an_unmanaged_release_decides_the_version(changes: dict[str, t.Any], expected: str) -> None:
    (host,) = cluster(BLANK)
    host = dataclasses.replace(host, **changes)
    packaged = spec(1, install="package", packages={"etcd": ["etcd-server"]}, release="/usr/bin")
    assert default_member_version(packaged, host, [host]) == expected


def test_an_unavailable_package_does_not_decide_the_version() -> None:
    """So that it is refused, not the version."""
    (host,) = cluster(BLANK)
    assert default_member_version(spec(1, install="package", release="/usr/bin"), host, [host]) == DEFAULT_VERSION


@pytest.mark.parametrize(
    ("urls", "expected"),
    [
        ("http://10.0.0.1:2380", "10.0.0.1"),
        ("http://[2001:db8:0::1]:2380", "2001:db8::1"),
        ("http://etcd1:2380,https://10.0.0.1:2380", "10.0.0.1"),
        ("http://10.0.0.9:2380", "10.8.0.1"),
        ("http://localhost:2380", "10.8.0.1"),
        ("http://[10.0.0.1", "10.8.0.1"),
        ("", "10.8.0.1"),
    ],
)
@pytest.mark.parametrize("runs", [True, False])
def test_a_changed_default_route_does_not_move_a_member(urls: str, expected: str, runs: bool) -> None:
    (host,) = cluster("3.6.16")
    process, environment = host.process, {"ETCD_INITIAL_ADVERTISE_PEER_URLS": urls}
    assert process is not None
    system = dataclasses.replace(
        host.system, default_address="10.8.0.1", addresses=("10.0.0.1", "10.8.0.1", "2001:db8::1")
    )
    files = dataclasses.replace(host.files, environment=None if runs else environment)
    process = dataclasses.replace(process, environment=environment) if runs else None
    assert default_member_address(dataclasses.replace(host, system=system, files=files, process=process)) == expected


@pytest.mark.parametrize(
    ("named", "expected"),
    [
        (["10.0.0.1"], "10.0.0.1"),
        (["192.0.2.9"], "203.0.113.1"),  # that of a NAT
        (["192.0.2.9", "2001:db8::1"], "2001:db8::1"),
        (["2001:db8::feed"], "203.0.113.1"),
        ([], "203.0.113.1"),
    ],
)
def test_a_new_member_serves_where_the_inventory_has_its_host(named: list[str], expected: str) -> None:
    (host,) = cluster(BLANK)
    addresses = ("10.0.0.1", "203.0.113.1", "2001:db8::1", "2001:db8::feed")
    system = dataclasses.replace(
        host.system, default_address="203.0.113.1", addresses=addresses, temporary=("2001:db8::feed",)
    )
    assert default_member_address(dataclasses.replace(host, system=system), named) == expected
    (member,) = cluster("3.6.16")
    assert member.process is not None
    process = dataclasses.replace(
        member.process, environment={"ETCD_INITIAL_ADVERTISE_PEER_URLS": "https://203.0.113.1:2380"}
    )
    assert default_member_address(dataclasses.replace(member, system=system, process=process), named) == "203.0.113.1"


@pytest.mark.parametrize(
    ("members", "expected"),
    [
        (["203.0.113.1", "203.0.113.1"], "203.0.113.1"),
        (["203.0.113.1", "10.0.0.1"], ""),
        (["10.0.0.1"], ""),
        (["192.0.2.9"], ""),  # no host has this address
        ([], ""),
    ],
)
def test_a_host_joins_in_the_network_of_the_members(members: list[str], expected: str) -> None:
    """Their hosts may be managed through another one, which the inventory names."""

    def host(address: str) -> ObservedHost:
        (observed,) = cluster("3.6.16" if address else BLANK)
        assert observed.process is not None or not address
        environment = {"ETCD_INITIAL_ADVERTISE_PEER_URLS": f"http://{address}:2380"}
        process = observed.process and dataclasses.replace(observed.process, environment=environment)
        system = dataclasses.replace(
            observed.system, default_address="203.0.113.1", addresses=("10.0.0.1", "203.0.113.1")
        )
        return dataclasses.replace(observed, system=system, process=process)

    new, *present = map(host, ["", *members])
    assert joining_address(new, [new, *present]) == expected
    if expected:
        assert joining_address(present[0], [new, *present]) == ""


def test_the_unused_etcd_of_a_package_keeps_no_version() -> None:
    (observed,) = cluster("3.4.23")
    packaged = dataclasses.replace(
        observed, files=ObservedFiles(), data=dataclasses.replace(observed.data, unused=True), releases=()
    )
    assert default_member_version(spec(1), packaged, [packaged]) == DEFAULT_VERSION
    assert default_member_version(spec(1, address="localhost"), packaged, [packaged]) == "3.4.23", "it is adopted"
    used = dataclasses.replace(packaged, data=observed.data)
    assert default_member_version(spec(1), used, [used]) == "3.4.23"
