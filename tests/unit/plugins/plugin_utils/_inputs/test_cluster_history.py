# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restores after a failover, and on other machines, choose the right source and the right new cluster ID."""

from __future__ import annotations

import dataclasses
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import (
    COPY,
    REPLACEMENT,
    UNKNOWN,
    Branch,
    parse_branches,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import STEP, is_related, is_successor
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import FenceRecord, ObservedBackup, ObservedFence
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups.restore_source import find_source
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import PrepareOptions
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import cluster_status
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, options_of
from ansible_collections.quorum.etcd.tests.unit.support.stored_snapshots import write

OLD_ID = "7000000000000000"
NEW_ID = format(int(OLD_ID, 16) + STEP, "x")
FAILOVER = str(Branch(NEW_ID, OLD_ID, REPLACEMENT, 5000))
CLUSTER = Identity((NEW_ID,), ("10.0.0.1:2380",), ("fra1", "ams1"))


def after_failover(ams_archives_since: float) -> t.Any:
    """Return hosts of which fra1 has rejoined, and still has its archive of the old cluster with the higher term."""
    host = dataclasses.replace(Scene().observed["etcd1"], clock=10_000.0)
    old = ObservedBackup("/srv/a.db", "fra1", 1000.0, 7, moments=((1000.0, 9900.0),), term=9, reached=900)
    new = ObservedBackup("/srv/b.db", "ams1", 9950.0, 8, moments=((ams_archives_since, 9990.0),), term=2, reached=20)
    return {
        "fra1": dataclasses.replace(
            host,
            data=dataclasses.replace(host.data, cluster_id=NEW_ID),
            backup=dataclasses.replace(old, identity=Identity((OLD_ID,))),
        ),
        "ams1": dataclasses.replace(
            host,
            data=dataclasses.replace(host.data, cluster_id=NEW_ID, former_ids=(OLD_ID,), branches=(FAILOVER,)),
            backup=dataclasses.replace(new, identity=Identity((NEW_ID, OLD_ID)), branches=(FAILOVER,)),
        ),
    }


@pytest.mark.parametrize(
    ("setting", "host"), [("latest", "ams1"), ("1970-01-01 02:00 UTC", "ams1"), ("1970-01-01 01:00 UTC", "fra1")]
)
def test_the_old_primary_only_restores_times_before_the_failover(setting: str, host: str) -> None:
    source = find_source(setting, "etcd", after_failover(5010.0), (), CLUSTER)
    assert (source.kind, source.host, source.foreign) == ("moment", host, "")


def test_the_old_primary_does_not_fill_a_gap_after_the_failover() -> None:
    hosts = after_failover(8000.0)
    with pytest.raises(InvalidInput):
        find_source("1970-01-01 02:00 UTC", "etcd", hosts, (), CLUSTER)
    for name, host in hosts.items():
        hosts[name] = dataclasses.replace(host, local=None)
    status = cluster_status("etcd", hosts, {}, {name: name for name in hosts})
    assert status.moments == ((1000.0, 5000), (8000.0, 9990.0))


def plan_restore(scene: Scene, path: str, identity: Identity, **options: t.Any) -> tuple[str, PrepareOptions]:
    """Return the new cluster ID and the options with which the first host prepares its data."""
    source = find_source(path, "etcd", scene.observed, (), identity, **options)
    plan = scene.plan(operation=RESTORE, source=source, allow_data_loss=True, datacenter="fra")
    return plan.cluster_id, options_of((step for turn in plan.turns for step in turn.steps), PrepareOptions)[0]


@pytest.mark.parametrize(("declared", "kind"), [("", UNKNOWN), (COPY, COPY), (REPLACEMENT, REPLACEMENT)])
def test_only_a_declared_replacement_fences_from_empty_hosts(tmp_path: Path, declared: str, kind: str) -> None:
    """The snapshot lists the address of the empty host, as in a drill on a former member's machine."""
    snapshot = write(tmp_path, 1000.0, cluster_id=OLD_ID, members={"etcd1": ["http://10.0.0.1:2380"]})
    identity = Identity((), ("10.0.0.1:2380",), ("etcd1",))
    new_id, options = plan_restore(Scene(1).down(1).wipe(1), snapshot.path, identity, declared=declared)
    assert is_related(OLD_ID, new_id) == (declared == REPLACEMENT)
    (branch,) = parse_branches(options.branches)
    assert (branch.cluster_id, branch.parent_id, branch.kind, branch.origin.revision) == (new_id, OLD_ID, kind, 7)
    assert list(options.former_ids) == ([] if declared == COPY else [OLD_ID])


def test_a_restore_follows_the_restores_that_its_hosts_have_missed(tmp_path: Path) -> None:
    missed_id = format(int(OLD_ID, 16) + 5 * STEP, "x")
    scene = Scene(1).down(1).change(1, "data", cluster_id=OLD_ID)
    snapshot = write(tmp_path, 1000.0, cluster_id=OLD_ID)
    identity = Identity((OLD_ID,), ("10.0.0.1:2380",), ("etcd1",))
    new_id, options = plan_restore(scene, snapshot.path, identity, recorded_ids=(missed_id, "abcdef", OLD_ID))
    assert is_successor(missed_id, new_id)
    assert list(options.former_ids) == [OLD_ID, missed_id]


def test_a_member_that_joined_after_a_restore_passes_on_the_previous_ids(tmp_path: Path) -> None:
    """A standby member has no restore note, but its data is all that a failover has."""
    scene = Scene(1).down(1).change(1, "data", cluster_id=NEW_ID)
    scene = scene.change(1, fence=ObservedFence(FenceRecord(former_ids=(OLD_ID,))))
    snapshot = write(tmp_path, 1000.0, cluster_id=NEW_ID)
    _new_id, options = plan_restore(scene, snapshot.path, Identity((NEW_ID,), ("10.0.0.1:2380",), ("etcd1",)))
    assert list(options.former_ids) == [NEW_ID, OLD_ID]
