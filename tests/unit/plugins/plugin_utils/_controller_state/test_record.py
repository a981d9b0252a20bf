# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test how the copies of a cluster's record are found and combined."""

from __future__ import annotations

import dataclasses
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.cluster_records import ClusterRecords
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership_evidence import NamedCluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.record import Copy, combine_copies
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.record_events import Observed
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.record_writer import update_record


def make_copy(ids: str, *, inventory: str = "hosts.yml", is_foreign: bool = False) -> Copy:
    """Return a copy with one-letter IDs, whose directory and only address are named after these IDs."""
    return Copy(ids, NamedCluster(tuple(ids), (ids,), (), "etcd", (inventory,)), is_foreign)


@pytest.mark.parametrize(
    ("copies", "expected"),
    [
        pytest.param(["b", "a"], "b", id="a predecessor's copy"),
        pytest.param(["b", "ca"], "b", id="a restored predecessor's copy"),
        pytest.param(["ba", "a"], "ba", id="a copy from before a restore"),
        pytest.param(["a", "ba"], "ba", id="a restore that only the backup directory knows"),
        pytest.param(["a", "ab"], "ab", id="a restore that may have failed"),
        pytest.param(["ba", "ab"], "ba", id="a restore whose run was interrupted"),
        pytest.param(["", "a"], "a", id="a main copy without an ID"),
    ],
)
def test_the_record_has_the_ids_of_the_copies_that_share_an_id(copies: list[str], expected: str) -> None:
    record = combine_copies([make_copy(ids) for ids in copies])
    assert (record.ids, record.identifies_data) == (tuple(expected), True)


def test_two_restores_of_one_cluster_leave_the_current_id_uncertain() -> None:
    record = combine_copies([make_copy("ba"), make_copy("ca")])
    assert (set(record.ids), record.has_data, record.identifies_data) == (set("abc"), True, False)


@pytest.mark.parametrize("drill", [make_copy("ba", is_foreign=True), make_copy("ba", inventory="deleted-drill.yml")])
def test_the_record_of_a_drill_only_adds_its_addresses(drill: Copy) -> None:
    record = combine_copies([make_copy("a"), drill, make_copy("c")])
    assert (record.ids, record.addresses, record.identifies_data) == (("a",), ("a", "ba"), True)


def test_a_compaction_only_counts_for_the_id_with_which_it_was_recorded() -> None:
    main = make_copy("a")
    main = main._replace(owner=dataclasses.replace(main.owner, compaction={"auto-compaction-retention": "1h"}))
    assert combine_copies([main, make_copy("a")]).compaction == main.owner.compaction
    assert combine_copies([main, make_copy("ba")]).compaction is None


def open_records(project: Path, inventory: str, address: str, *ids: str) -> ClusterRecords:
    (project / inventory).touch()
    cluster = NamedCluster(ids, (f"{address}:2380",), (address,), cluster="etcd", inventories=(inventory,))
    return ClusterRecords(cluster, "", f"{project}/.etcd/backups/etcd", (str(project / inventory),))


@pytest.mark.parametrize(("inventory", "identifies_data"), [("production.yml", True), ("staging.yml", False)])
def test_only_the_own_inventorys_record_says_whose_data_a_disk_has(
    tmp_path: Path, inventory: str, identifies_data: bool
) -> None:
    production = open_records(tmp_path, "production.yml", "10.0.0.1", "b", "a")
    update_record(production.choose_directory(uses_tls_dir=False), Observed(production.cluster))
    record = combine_copies(open_records(tmp_path, inventory, "10.0.1.1", "a").list_copies())
    assert (record.ids, record.identifies_data) == (("b", "a"), identifies_data)
