# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that the numbers of another tool's server are read as etcd reads them, or count as unknown."""

from __future__ import annotations

import dataclasses

import pytest

from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene


@pytest.mark.parametrize(
    ("text", "quota"),
    [("", 0), ("-1", -1), ("8000000000", 8 * 10**9), ("0x200000000", 2**33), ("010", 8), ("8GB", None), ("8e9", None)],
)
def test_the_quota_of_a_running_server(text: str, quota: int | None) -> None:
    observed = Scene(1).observed["etcd1"]
    assert observed.process is not None
    process = dataclasses.replace(observed.process, environment={"ETCD_QUOTA_BACKEND_BYTES": text})
    space = dataclasses.replace(observed, process=process).space
    assert (None if space is None else space.quota) == quota
