# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import json
import types
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup import on_demand
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot
from ansible_collections.quorum.etcd.plugins.modules import snapshot


@pytest.mark.parametrize("writable", [True, False])
def test_the_metrics_of_the_schedule_have_the_snapshot(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, writable: bool
) -> None:
    """One that cannot be reported is a backup all the same."""
    taken = Snapshot("/srv/a.db", "a", "c1", "n1", "3.6.16", 7, 500, 3)
    monkeypatch.setattr(snapshot, "connected_binaries", lambda _params: Binaries("/nowhere"))
    monkeypatch.setattr(on_demand, "take_and_prune", lambda *_arguments, **_options: (taken, []))
    (tmp_path / "backup.json").write_text(
        json.dumps({"cluster": "a", "service": "etcd", "metrics": str(tmp_path), "every": 60})
    )
    file = tmp_path / "etcd_backup_etcd.prom"
    if not writable:
        Path(f"{file}.new").mkdir()
    params = {"path": "/srv", "cluster": "a", "config_dir": str(tmp_path), "prove": True, "internal": {}}
    warnings: list[str] = []
    module: t.Any = types.SimpleNamespace(
        check_mode=False,
        no_log_values=set(),
        params={**params, **dict.fromkeys(("keep", "moment", "fetch", "cluster_id")), "restic": {}},
        warn=warnings.append,
    )
    assert snapshot.run(module)["snapshot"]["path"] == taken.path
    assert (file.exists(), len(warnings)) == (writable, 0 if writable else 1)


def test_a_snapshot_that_is_not_in_the_repository_is_copied_all_the_same(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    taken = Snapshot(str(tmp_path / "a.db"), "a", "c1", "n1", "3.6.16", 7, 500, 3)
    for name in ("a.db", "a.db.json"):
        (tmp_path / name).touch()
    (tmp_path / "fetched").mkdir()
    monkeypatch.setattr(snapshot, "connected_binaries", lambda _params: Binaries("/nowhere"))
    monkeypatch.setattr(on_demand, "take_and_prune", lambda *_arguments, **_options: (taken, []))
    params = {"path": str(tmp_path), "cluster": "a", "fetch": str(tmp_path / "fetched"), "prove": True, "internal": {}}
    restic = {"RESTIC_REPOSITORY_FILE": str(tmp_path / "none")}
    unset = dict.fromkeys(("keep", "moment", "cluster_id", "config_dir", "new_repository"))
    module: t.Any = types.SimpleNamespace(
        check_mode=False, params={**params, **unset, "restic": restic}, no_log_values=set(), warn=str
    )
    result = snapshot.run(module)
    assert result["failed"]
    assert "RESTIC_REPOSITORY_FILE" in result["msg"]
    assert result["copied"] == ["a.db", "a.db.json"]
