# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import random

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost, Versions
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member, with_newer_data
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import MemberSpec
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import PlanOptions
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import World, make_desired, run

SETTING = "ETCD_NEXT_CLUSTER_VERSION_COMPATIBLE"


def running(version: str, environment: dict[str, str]) -> ObservedHost:
    world = World(1, random.Random(3))
    run(world, [make_desired(1)], PlanOptions("etcd"))
    observed = world.observe(world.hosts[0])
    assert observed.local is not None
    assert observed.process is not None
    return dataclasses.replace(
        observed,
        local=dataclasses.replace(observed.local, versions=Versions(version, version)),
        process=dataclasses.replace(observed.process, environment=environment),
    )


@pytest.mark.parametrize(
    ("before", "has_setting", "after", "expected"),
    [
        pytest.param("3.5.35", False, "3.4.45", "true", id="goes back"),
        pytest.param("3.4.45", True, "3.4.45", "true", id="went back, and is not restarted once more"),
        pytest.param("3.4.45", False, "3.4.45", None, id="has always been 3.4"),
        pytest.param("3.5.35", False, "3.4.23", None, id="does not have the setting"),
        pytest.param("3.4.45", True, "3.5.35", None, id="is upgraded again"),
        pytest.param("3.6.16", False, "3.5.35", None, id="another downgrade"),
    ],
)
def test_a_member_that_goes_back_to_3_4_accepts_the_data_of_3_5(
    before: str, has_setting: bool, after: str, expected: str | None
) -> None:
    spec = MemberSpec(
        host="etcd1",
        cluster="etcd",
        name="etcd1",
        address="192.0.2.1",
        version=after,
        release=f"/opt/etcd/{after}",
        data_dir="/var/lib/etcd",
        config_dir="/etc/etcd",
        service="etcd",
        machine="m1",
    )
    observed = running(before, {SETTING: "true"} if has_setting else {"ETCD_NAME": "etcd1"})
    assert desired_member(with_newer_data(spec, observed)).environment.get(SETTING) == expected
