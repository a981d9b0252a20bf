# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A watcher that does not run and a peer that cannot be checked are findings."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.fencing_rules import Answer, LocalMember, Peer
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Problem
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import encode
from ansible_collections.quorum.etcd.plugins.module_utils._instance.fencing.check import judge_answers
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_changes import list_step_changes
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.planned_remedies import (
    PlannedMember,
    PlannedRemedies,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.protection import describe_failure
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import ClusterStatus, cluster_status
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.datacenters.failed_over import (
    after_failover,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, actions


def status_of(scene: Scene) -> ClusterStatus:
    return cluster_status("etcd", scene.observed, {}, {host: host for host in scene.observed})


def findings_of(scene: Scene) -> list[Problem]:
    return [found for found in status_of(scene).findings if found.code.startswith("fencing")]


def plan_remedies(scene: Scene, remove: tuple[str, ...] = ()) -> PlannedRemedies:
    made = scene.plan(fencing=True, remove=remove)
    changes = [vars(change) for change in list_step_changes(made, scene.desired, scene.observed)]
    record = encode(made.fence_record)
    members = [PlannedMember(host, host, observed, record=record) for host, observed in scene.observed.items()]
    return PlannedRemedies(members, changes)


@pytest.mark.parametrize("state", ["running", "outdated", ""])
def test_a_watcher_that_checks_its_member_is_no_finding(state: str) -> None:
    assert findings_of(after_failover().change(2, "fence", watcher=state)) == []


def test_site_starts_a_missing_watcher_without_a_restart() -> None:
    scene = after_failover().change(2, "fence", watcher="missing")
    (found,) = findings_of(scene)
    assert (found.code, found.subject) == ("fencing-stopped", "etcd2")
    assert found.code in describe_failure([status_of(scene)])
    assert actions(scene.plan(fencing=True)) == [{"etcd2": "sync_files"}]
    assert plan_remedies(scene).covers(found)


@pytest.mark.parametrize("watcher", ["running", "failing"])
def test_site_repairs_a_host_tool_that_cannot_run(watcher: str) -> None:
    scene = after_failover().change(2, "fence", watcher=watcher).change(2, "files", away=False)
    assert findings_of(scene.change(2, "fence", watcher="running")) == [], "an earlier release's tool still fences"
    scene = scene.change(2, "internal", host_tool_fault="python3: not found")
    (found,) = findings_of(scene)
    assert (found.code, found.subject) == ("fencing-stopped", "etcd2")
    assert found.code in describe_failure([status_of(scene)])
    assert plan_remedies(scene).covers(found)


def test_site_reports_a_watcher_that_keeps_failing() -> None:
    scene = after_failover().change(2, "fence", watcher="failing")
    (found,) = findings_of(scene)
    assert (found.code, "journalctl --unit=etcd-fence" in found.remedy) == ("fencing-stopped", True)
    assert not plan_remedies(scene).covers(found)
    assert findings_of(scene.change(2, "fence", watcher="running")) == []


@pytest.mark.parametrize("name", ["etcd3", "fra1"], ids=["member", "left-behind member"])
def test_a_peer_that_cannot_be_checked_is_one_finding_until_it_is_removed(name: str) -> None:
    scene = after_failover()
    record = scene.observed["etcd1"].fence_record
    peer = Peer(name, record.members.get(name, f"http://{name}:2380"), is_listed=name not in record.members)
    fence = judge_answers(LocalMember("c1"), record, [Answer(peer, rejection="unknown CA")], None)
    for number in (1, 2):
        scene.change(number, "fence", problems=fence.problems, peer_problems=fence.peer_problems)
    (found,) = findings_of(scene)
    assert (found.code, found.subject) == ("fencing-incomplete", "etcd1, etcd2")
    assert "quorum" in found.remedy.partition("etcd_remove_members")[0]
    assert found.code in describe_failure([status_of(scene)])
    assert any(found.reason in line for line in status_of(scene).fencing)
    assert not plan_remedies(scene).covers(found)
    assert plan_remedies(scene, remove=(name,)).covers(found)
