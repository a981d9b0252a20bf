# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Backups say that they omit v2 keys, and a restore discards v2 keys only with consent."""

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import Source
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene, warnings_with

SURVIVOR = Source("data", "what is left", "/tmp/x", "etcd2", "/var/lib/etcd")
SNAPSHOT = Source("controller", "a snapshot", "/srv/etcd.db")
SERVES_V2 = {"ETCD_ENABLE_V2": "true"}
V2_DATA = [{"v2_keys": True}, {"v2_writes": True}]


@pytest.mark.parametrize("data", V2_DATA)
def test_a_backup_warns_of_v2_data(data: dict[str, t.Any]) -> None:
    scene = Scene(version="3.5.35")
    assert not scene.plan(operation="backup").warnings
    (warning,) = scene.change(2, "data", **data).plan(operation="backup").warnings
    assert "etcd2" in warning


def test_a_backup_warns_before_the_first_v2_key_is_written() -> None:
    assert Scene(version="3.5.35").change(2, "process", environment=SERVES_V2).plan(operation="backup").warnings


@pytest.mark.parametrize("data", [*V2_DATA, {"v2_index": None}])
def test_a_restore_from_survivors_needs_consent(data: dict[str, t.Any]) -> None:
    scene = Scene(version="3.5.35").down(1, 2, 3).change(3, "files", environment=SERVES_V2)
    assert not warnings_with(scene.plan(operation="restore", source=SURVIVOR), "v2"), "the member has no v2 keys"
    scene.change(3, "data", **data)
    assert scene.refusal(operation="restore", source=SURVIVOR) == {"data-would-be-lost": ["etcd3"]}
    assert scene.plan(operation="restore", source=SURVIVOR, allow_data_loss=True).warnings
    assert scene.plan(operation="restore", source=SURVIVOR, check_mode=True).warnings


def test_a_restore_of_some_keys_keeps_the_v2_keys() -> None:
    scene = Scene(version="3.5.35").change(2, "data", v2_keys=True)
    assert not scene.plan(operation="restore", source=SNAPSHOT, keys=("/app/",)).warnings


def test_data_that_was_not_searched_needs_no_consent_without_the_v2_api() -> None:
    scene = Scene(version="3.5.35").down(1, 2, 3).change_all("data", v2_index=None)
    assert scene.plan(operation="restore", source=SURVIVOR).kind == "restore"


def test_a_member_without_data_has_no_v2_keys_to_lose() -> None:
    scene = Scene(version="3.5.35").down(1, 2).wipe(3).change(3, "files", environment=SERVES_V2)
    assert scene.plan(operation="restore", source=SURVIVOR).kind == "restore"
