# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Hosts without a configuration follow the controller's record of their own cluster."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedData,
    ObservedFiles,
    ObservedHost,
    ObservedService,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.compaction import RETENTION
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.record import Record
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.compaction import with_compaction
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import make_system
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec

RECORDED = {RETENTION: "8h"}


def reimaged(member_id: str) -> ObservedHost:
    data = ObservedData("/d", "/d", "initialised", member_id, "c1")
    return ObservedHost("", make_system("host"), ObservedService("etcd", exists=False), ObservedFiles(), data)


@pytest.mark.parametrize(
    ("record", "expected"),
    [
        pytest.param(Record(("c1", "c0"), compaction=RECORDED), RECORDED, id="current ID"),
        pytest.param(Record(("c2", "c1"), compaction=RECORDED), None, id="previous ID"),
        pytest.param(Record(("c1",)), None, id="earlier release"),
        pytest.param(Record(("c1",), compaction={RETENTION: "soon"}), None, id="invalid"),
    ],
)
def test_reimaged_hosts_follow_the_record(record: Record, expected: dict[str, str] | None) -> None:
    specs = tuple(spec(number) for number in (1, 2, 3))
    observed = {f"etcd{number}": reimaged(number) for number in "123"}
    cluster = with_compaction(Cluster("etcd", specs, observed, (), (), later=(specs,), record=record))
    assert [own.compaction for own in (*cluster.specs, *cluster.later[0])] == [expected] * 6
