# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the properties of steps and turns."""

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.plan import Step, Turn
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.step_options import DestroyOptions


def test_a_step_rejects_the_options_of_another_action() -> None:
    with pytest.raises(TypeError, match="DestroyOptions"):
        Step("etcd1", "restart", "", options=DestroyOptions())


def test_only_servers_that_share_a_turn_start_simultaneously() -> None:
    start, sync = Step("etcd1", "start", ""), Step("etcd2", "sync_files", "")
    shared = Turn((start, sync), "")
    assert (shared.is_simultaneous(start), shared.is_simultaneous(sync)) == (True, False)
    assert not Turn((start,), "").is_simultaneous(start)
