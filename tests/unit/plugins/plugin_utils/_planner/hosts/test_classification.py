# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import classify_host
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene


@pytest.mark.parametrize(
    ("environment", "bootstrap", "state", "expected"),
    [
        (None, None, "absent", "blank"),
        (None, None, "empty", "blank"),
        (None, None, "incomplete", "blank"),
        (None, None, "initialised", "unmanaged"),
        (None, {}, "absent", "waiting"),
        (None, {}, "initialised", "waiting"),
        ({}, None, "absent", "lost"),
        ({}, None, "empty", "lost"),
        ({}, None, "incomplete", "lost"),
        ({}, None, "initialised", "formed"),
        ({}, {}, "empty", "waiting"),
        ({}, {}, "incomplete", "waiting"),
        ({}, {}, "initialised", "waiting"),
    ],
)
def test_a_host_is_classified_by_its_files_and_its_data(
    environment: dict[str, str] | None, bootstrap: dict[str, str] | None, state: str, expected: str
) -> None:
    scene = Scene(1).change(1, "files", environment=environment, bootstrap=bootstrap).change(1, "data", state=state)
    assert classify_host(scene.observed["etcd1"]) == expected


def test_an_interrupted_adoption_counts_as_managed() -> None:
    scene = Scene(1).change(1, "files", environment=None, previous=True)
    assert classify_host(scene.observed["etcd1"]) == "formed"
