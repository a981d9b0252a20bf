# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a run repeats a failed snapshot if it ends an outage, and only then."""

from __future__ import annotations

import dataclasses
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedBackup
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups.missed_snapshots import REPEAT_SNAPSHOT
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import PlanKind
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planned_work import PlanRecord, Work
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.plan_cluster import plan_cluster
from ansible_collections.quorum.etcd.tests.unit.plugins.action.planning import observe, run_in_check_mode, world

SCHEDULE = {"backup_every": "1h", "backup_keep": "7d", "backup_dir": "/var/backups/etcd"}


def list_repeating_hosts(*, stopped: str = "", earlier: PlanRecord | None = None, **variables: t.Any) -> list[str]:
    """Return the hosts that repeat a snapshot, in a cluster whose snapshots have failed on etcd1 and etcd2."""
    made = world(formed=True)
    if stopped:
        made.stop(made.host(stopped))
    observed = {
        host: dataclasses.replace(own, backup=ObservedBackup(scheduled=True, failed=host != "etcd3"))
        for host, own in observe(made).items()
    }
    run = run_in_check_mode(observed, {**SCHEDULE, **variables})._replace(records={"etcd": earlier} if earlier else {})
    parts = plan_cluster("etcd", run, 1 if earlier else 0).parts
    return [host for host, part in parts.items() if REPEAT_SNAPSHOT in part["tasks"]]


@pytest.mark.parametrize("kind", ["restore", "cold-start", "certificates"])
def test_failed_snapshots_are_repeated_once_the_cluster_is_back(kind: PlanKind) -> None:
    assert list_repeating_hosts(earlier=PlanRecord(kind)) == ["etcd1", "etcd2"]


def test_a_stopped_member_repeats_its_failed_snapshot_after_its_start() -> None:
    assert list_repeating_hosts(stopped="etcd2") == ["etcd2"]
    assert list_repeating_hosts(stopped="etcd3") == []


def test_a_failure_without_an_outage_is_left_to_the_user() -> None:
    assert list_repeating_hosts() == []
    assert list_repeating_hosts(settings={"snapshot-count": 5000}) == []
    assert list_repeating_hosts(earlier=PlanRecord("converge")) == []


def test_a_schedule_that_ends_repeats_no_snapshot() -> None:
    assert list_repeating_hosts(earlier=PlanRecord("restore"), backup_every="") == []


def test_a_run_repeats_a_snapshot_only_once() -> None:
    repeated = (Work("{}", "etcd1", 0, task=REPEAT_SNAPSHOT),)
    assert list_repeating_hosts(earlier=PlanRecord("restore", earlier=repeated)) == ["etcd2"]
