# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""A restore that has never had a quorum decides neither the advice of the status nor the source of a later restore."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.fencing_rules import Answer, LocalMember, Peer, Start
from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import FenceRecord, ObservedBackup
from ansible_collections.quorum.etcd.plugins.module_utils._instance.fencing.check import judge_answers
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups.restore_source import find_source
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE, Source
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.restore_state import RestoreState, judge_restores
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import cluster_status
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene

FIRST_ID, ATTEMPT_ID, LATER_ID = "1000000000000000", "9000000000000000", "5000000000000000"


def with_attempt(**other_data: t.Any) -> Scene:
    """Return stopped hosts, of which etcd1 has the data of a failed restore, and the others have ``other_data``."""
    scene = Scene().down(1, 2, 3).change_all("data", **{"cluster_id": FIRST_ID, "last_term": 2, **other_data})
    scene.change_all("data", last_index=50)
    return scene.change(1, "data", cluster_id=ATTEMPT_ID, restored=500, last_term=1, former_ids=(FIRST_ID,))


def choose(scene: Scene, setting: str) -> Source:
    return find_source(setting, "etcd", scene.observed, (), Identity((ATTEMPT_ID, FIRST_ID)))


@pytest.mark.parametrize(
    ("other_data", "state"),
    [
        pytest.param({}, RestoreState.PENDING, id="the previous cluster"),
        pytest.param({"cluster_id": ATTEMPT_ID, "restored": 500}, RestoreState.SERVED, id="a member that has served"),
        pytest.param({"cluster_id": LATER_ID, "restored": 900}, RestoreState.PENDING, id="an unrelated cluster"),
        pytest.param(
            {"cluster_id": LATER_ID, "restored": 400, "former_ids": (ATTEMPT_ID, FIRST_ID)},
            RestoreState.REPLACED,
            id="a restore of the attempt, with a wrong clock",
        ),
        pytest.param(
            {"cluster_id": LATER_ID, "restored": 900, "former_ids": (FIRST_ID,)},
            RestoreState.REPLACED,
            id="a later restore on other hosts",
        ),
        pytest.param(
            {"cluster_id": LATER_ID, "restored": 400, "former_ids": (FIRST_ID,)},
            RestoreState.PENDING,
            id="an earlier restore on other hosts",
        ),
        pytest.param(
            {"cluster_id": LATER_ID, "restored": 900, "former_ids": (ATTEMPT_ID,), "last_term": 1},
            RestoreState.PENDING,
            id="another failed attempt",
        ),
    ],
)
def test_the_data_on_other_hosts_decides_the_state(other_data: dict[str, t.Any], state: RestoreState) -> None:
    assert judge_restores(with_attempt(**other_data).observed.values())[ATTEMPT_ID] is state


@pytest.mark.parametrize("last_term", [1, 2], ids=["no leader", "a leader that has committed nothing"])
def test_a_fenced_attempt_was_replaced(last_term: int) -> None:
    member = LocalMember(ATTEMPT_ID, has_served=False, needs_run=True)
    successor = Answer(Peer("etcd2", "http://10.0.0.2:2380", True), "9000000000000001", True, has_quorum=True)
    fence = judge_answers(member, FenceRecord(), [successor], Start(0.0))
    scene = with_attempt().change(1, "data", last_term=last_term).change(1, fence=fence)
    assert judge_restores(scene.observed.values())[ATTEMPT_ID] is RestoreState.REPLACED


def test_the_status_only_advises_replacing_the_members_of_a_replaced_attempt() -> None:
    scene = with_attempt(cluster_id=LATER_ID, restored=900, former_ids=(ATTEMPT_ID, FIRST_ID))
    findings = cluster_status("etcd", scene.observed, {}, {host: host for host in scene.observed}).findings
    (found,) = [found for found in findings if found.code.startswith("restore")]
    assert found.code == "restore-replaced"
    assert found.remedy.endswith("-e etcd_replace_members=etcd1.")


@pytest.mark.parametrize(("setting", "chosen_id"), [("latest", FIRST_ID), (f"latest@{ATTEMPT_ID}", ATTEMPT_ID)])
def test_the_snapshot_of_a_pending_restore_is_only_chosen_by_its_id(setting: str, chosen_id: str) -> None:
    parts = (
        ObservedBackup("/srv/attempt.db", time=500, revision=10**9, identity=Identity((ATTEMPT_ID, FIRST_ID))),
        ObservedBackup("/srv/first.db", time=400, revision=6, identity=Identity((FIRST_ID,))),
    )
    source = choose(with_attempt().change(1, backup_parts=parts), setting)
    assert source.origin.cluster_id == chosen_id


@pytest.mark.parametrize(
    ("former_end", "chosen_id"),
    [((0, 0), FIRST_ID), ((2, 49), FIRST_ID), ((2, 50), ATTEMPT_ID)],
    ids=["from a backup", "from a survivor that is behind", "from the same data"],
)
def test_surviving_data_beats_a_pending_restore_with_older_data(former_end: tuple[int, int], chosen_id: str) -> None:
    scene = with_attempt().change(1, "data", former_end=former_end)
    assert choose(scene, "survivors").origin.cluster_id == chosen_id


def test_a_backup_needs_consent_to_replace_a_pending_restore_of_surviving_data() -> None:
    scene = Scene(1).down(1).change(1, "data", restored=500, last_term=1, former_ids=(FIRST_ID,))
    assert scene.plan(operation=RESTORE, source=Source("controller")).turns
    scene.change(1, "data", former_end=(2, 50))
    assert scene.refusal_cases(operation=RESTORE, source=Source("controller")) == {"data-would-be-lost/disks"}
