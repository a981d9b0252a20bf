# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import PastChange
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import note_change, past_changes

NOW = 1_790_000_000.0


def test_the_last_changes_are_kept(tmp_path: Path) -> None:
    assert past_changes(str(tmp_path)) == ()
    for number in range(25):
        note_change(str(tmp_path), f"restart (number\n{number})", NOW + number)
    changes = past_changes(str(tmp_path))
    assert len(changes) == 20
    assert changes[-1] == PastChange(NOW + 24, "restart (number 24)")


def test_a_change_is_recorded_with_its_origin(tmp_path: Path) -> None:
    note_change(str(tmp_path), "restart", NOW, "a1")
    note_change(str(tmp_path), "start [run x]", NOW)
    assert past_changes(str(tmp_path)) == (PastChange(NOW, "restart", "a1"), PastChange(NOW, "start [run x]"))


def test_other_lines_are_left_out(tmp_path: Path) -> None:
    (tmp_path / "changes.log").write_text("\nrotated\n2026-13-01T00:00:00Z x\n2026-09-21T14:13:20Z start (is down)\n")
    assert past_changes(str(tmp_path)) == (PastChange(NOW, "start (is down)"),)


def test_a_change_succeeds_where_it_cannot_be_noted(tmp_path: Path) -> None:
    note_change(str(tmp_path / "missing"), "restart", NOW)
    assert list(tmp_path.iterdir()) == []
