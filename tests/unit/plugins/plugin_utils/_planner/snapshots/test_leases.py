# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which restores end the short leases, and how their plans get one copy of the data to all hosts."""

from __future__ import annotations

import dataclasses
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.identity import Identity
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import encode_message
from ansible_collections.quorum.etcd.plugins.plugin_utils._backups.restore_source import find_source
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import RESTORE, Plan, Source
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import (
    KeptSnapshot,
    PrepareOptions,
    ProvideOptions,
    SnapshotOnController,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.restore_sources import SNAPSHOT
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import (
    Scene,
    options_of,
    warnings_with,
)
from ansible_collections.quorum.etcd.tests.unit.support.packed_backups import bolt, with_checksum

ADVICE = "-e etcd_restore_leases=end"


def stopped() -> Scene:
    scene = Scene().down(1, 2, 3)
    urls = {member_id: (f"http://10.0.0.{number}:2380",) for number, member_id in scene.ids.items()}
    for number in scene.ids:
        scene.change(number, "data", last_term=2, last_index=9, peer_urls=urls)
    return scene


def find(scene: Scene, setting: str, **choices: t.Any) -> Source:
    return find_source(setting, "etcd", scene.observed, [], Identity(), **choices)


def plan_restore(scene: Scene, source: Source, **options: t.Any) -> Plan:
    return scene.plan(operation=RESTORE, source=source, allow_data_loss=True, **options)


def write_snapshot(directory: Path, lease_seconds: int) -> str:
    path = directory / "etcd.db"
    path.write_bytes(with_checksum(bolt({b"lease": {bytes(8): encode_message({1: 7, 2: lease_seconds})}})))
    return str(path)


@pytest.mark.parametrize(
    ("setting", "declared", "ends_by_default"),
    [("restic", "", True), ("restic", "replacement", True), ("restic", "copy", False), ("survivors", "", False)],
)
def test_the_option_overrides_the_default_of_a_source(setting: str, declared: str, ends_by_default: bool) -> None:
    ends = [find(stopped(), setting, declared=declared, leases=choice).ends_leases for choice in ("", "keep", "end")]
    assert ends == [ends_by_default, False, True]


def test_one_host_ends_the_leases_of_a_snapshot_on_the_controller(tmp_path: Path) -> None:
    scene, path = stopped(), write_snapshot(tmp_path, 900)
    source = find(scene, path)
    assert source.path != path, "the snapshot that the host returns must not replace the user's file"
    provide, prepare, *_others = plan_restore(scene, source).turns
    assert options_of(provide.steps, ProvideOptions) == [
        ProvideOptions("convert", path, keep=True, download=True, end_leases=True)
    ]
    prepared = options_of(prepare.steps, PrepareOptions)
    assert [each.snapshot for each in prepared] == [KeptSnapshot(), SnapshotOnController(), SnapshotOnController()]
    assert all(each.end_leases and each.has_history_file for each in prepared)


@pytest.mark.parametrize(("lease_seconds", "choice"), [(901, ""), (900, "keep")])
def test_a_snapshot_on_the_controller_goes_directly_to_all_hosts_if_no_lease_ends(
    tmp_path: Path, lease_seconds: int, choice: str
) -> None:
    scene = stopped()
    prepare = plan_restore(scene, find(scene, write_snapshot(tmp_path, lease_seconds), leases=choice)).turns[0]
    prepared = options_of(prepare.steps, PrepareOptions)
    assert [(each.snapshot, each.has_history_file) for each in prepared] == [(SnapshotOnController(), False)] * 3


@pytest.mark.parametrize("check_mode", [False, True])
def test_the_host_with_the_snapshot_restores_its_copy(check_mode: bool) -> None:
    made = plan_restore(stopped(), dataclasses.replace(SNAPSHOT, ends_leases=True), check_mode=check_mode)
    (provided,) = options_of(made.turns[0].steps, ProvideOptions)
    assert (provided.end_leases, provided.keep, provided.download) == (True, True, not check_mode)
    assert options_of(made.turns[1].steps, PrepareOptions)[1].snapshot == KeptSnapshot(SNAPSHOT.place)


@pytest.mark.parametrize(("declared", "choice", "notes"), [("", "", 1), ("", "keep", 1), ("copy", "", 0)])
def test_the_plan_says_what_happens_to_locks_unless_it_makes_a_copy(declared: str, choice: str, notes: int) -> None:
    scene = Scene(formed=False)
    made = plan_restore(scene, find(scene, "restic", declared=declared, leases=choice))
    assert len(warnings_with(made, "lock")) == notes


def test_survivors_that_may_lack_writes_are_advised_to_end_the_leases() -> None:
    scene = stopped()
    assert not warnings_with(plan_restore(scene, find(scene, "survivors")), ADVICE), "no member has later writes"
    assert warnings_with(plan_restore(scene, dataclasses.replace(find(scene, "survivors"), loss="no WAL")), ADVICE)
    scene.drop(2, 3)
    assert warnings_with(plan_restore(scene, find(scene, "survivors")), ADVICE)
    assert not warnings_with(plan_restore(scene, find(scene, "survivors", leases="end")), ADVICE)
