# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import gzip
import json
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.modules import snapshot_info
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args
from ansible_collections.quorum.etcd.tests.unit.support.packed_backups import database, with_checksum
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried
from ansible_collections.quorum.etcd.tests.unit.support.stored_snapshots import write


def test_a_damaged_snapshot_is_listed_and_fails_the_module(tmp_path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    damaged = Path(write(tmp_path, 5.0).path)
    damaged.write_bytes(b"lost" + damaged.read_bytes()[4:])

    def verify() -> dict[str, t.Any]:
        with patch_module_args({"path": str(tmp_path), "verify": True}), pytest.raises(SystemExit):
            snapshot_info.main()
        answer: dict[str, t.Any] = json.loads(capfd.readouterr().out)
        return answer

    def removed() -> dict[str, t.Any]:
        damaged.unlink()
        write(tmp_path, 6.0)
        return verify()

    assert verify()["damaged"] == [str(damaged)]
    tried(verify, removed)


@pytest.mark.parametrize(
    ("name", "content", "outcome"),
    [
        ("", with_checksum(database()), "intact"),
        ("", database(), "intact"),
        ("", gzip.compress(with_checksum(database())), "intact"),
        ("member/snap/db", database(), "intact"),
        ("", database() + bytes(32), "damaged"),
        ("", gzip.compress(database())[:-1], "damaged"),
        ("", b"", "damaged"),
        ("member/snap/db", database()[:2000], "damaged"),
        ("", b"age-encryption.org/v1", "unknown"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_only_a_damaged_backup_is_called_damaged(
    tmp_path: Path, capfd: pytest.CaptureFixture[str], name: str, content: bytes, outcome: str
) -> None:
    path = tmp_path / "backup"
    (path / name).parent.mkdir(parents=True, exist_ok=True)
    (path / name).write_bytes(content)
    with patch_module_args({"path": str(path), "verify": True}), pytest.raises(SystemExit):
        snapshot_info.main()
    result = json.loads(capfd.readouterr().out)
    assert [snapshot["path"] for snapshot in result["snapshots"]] == [str(path)]
    assert result.get("failed", False) == (outcome != "intact")
    assert result["damaged"] == ([str(path)] if outcome == "damaged" else [])
