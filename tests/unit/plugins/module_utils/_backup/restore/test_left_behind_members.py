# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Only a restore that replaces a cluster records the members in the cluster's snapshot."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore import left_behind_members
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.left_behind_members import (
    complete_record,
    read_listed_members,
)
from ansible_collections.quorum.etcd.plugins.module_utils._client.name_lookup import Lookup
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import cluster_id
from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import COPY, REPLACEMENT
from ansible_collections.quorum.etcd.plugins.module_utils._core.left_behind_members import Succession
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.datadir import mark_restored
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.fence_record import (
    read_record_without_fencing,
    write_record,
)

MEMBERS = {
    "a1": {"name": "etcd1", "peerURLs": ["https://192.0.2.1:2380"]},
    "a2": {"name": "etcd2", "peerURLs": ["https://etcd2.example.com:2380"]},
}
REPLACING = Succession(reads_snapshot=True, relation=REPLACEMENT)


@pytest.fixture(autouse=True)
def _fake_snapshot_and_names(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(left_behind_members, "read_database_members", lambda _path: MEMBERS)
    monkeypatch.setattr(left_behind_members, "look_up", lambda _name: Lookup(("192.0.2.2",)))


@pytest.mark.parametrize(
    ("relation", "taken", "recorded"),
    [
        ("", "192.0.2.9:2380", []),
        ("", "192.0.2.1:12380", []),
        ("", "192.0.2.1:2380", ["etcd2"]),
        (COPY, "192.0.2.1:2380", []),
        (REPLACEMENT, "192.0.2.9:2380", ["etcd1", "etcd2"]),
    ],
)
def test_a_possible_drill_only_mentions_the_members(relation: str, taken: str, recorded: list[str]) -> None:
    completed = complete_record(
        Succession(taken=(taken,), reads_snapshot=True, relation=relation), read_listed_members("x.db"), ["9"]
    )
    assert (list(completed.record.members), completed.records_others) == (recorded, bool(recorded))
    assert completed.replaces_cluster == bool(recorded)
    assert completed.others[-1].address == "192.0.2.2:2380"


@pytest.mark.parametrize(
    "succession",
    [
        Succession(taken=("192.0.2.1:2380", "192.0.2.2:2380"), reads_snapshot=True),
        Succession(reads_snapshot=True, relation=COPY, overwrites_cluster=True),
    ],
    ids=["all addresses are taken", "repeated drill"],
)
def test_a_restore_can_replace_a_cluster_without_recording_members(succession: Succession) -> None:
    completed = complete_record(succession, read_listed_members("x.db"), ["9"])
    assert (completed.replaces_cluster, completed.record.members) == (True, {})


def test_the_id_of_a_bare_snapshot_comes_from_its_members() -> None:
    assert complete_record(REPLACING, read_listed_members("x.db"), []).record.former_ids == (cluster_id(MEMBERS),)


def test_a_member_without_fencing_reads_the_record_but_not_an_earlier_restore_note(tmp_path: Path) -> None:
    mark_restored(str(tmp_path), ["9"], (0, 0), {"removed": "https://192.0.2.3:2380"})
    assert read_record_without_fencing(str(tmp_path)) is None

    record = complete_record(REPLACING, read_listed_members("x.db"), ["9"]).record
    write_record(str(tmp_path), record)
    assert read_record_without_fencing(str(tmp_path)) == record
    assert record.resolved == {"etcd2.example.com:2380": ("192.0.2.2:2380",)}
