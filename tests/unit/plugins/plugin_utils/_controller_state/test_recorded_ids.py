# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Only the record of the same inventory's cluster says whose data a kept disk has."""

from __future__ import annotations

from pathlib import Path

from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.cluster_records import ClusterRecords
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership_evidence import NamedCluster


def open_records(project: Path, inventory: str, address: str, *ids: str) -> ClusterRecords:
    (project / inventory).touch()
    cluster = NamedCluster(ids, (f"{address}:2380",), (address,), cluster="etcd", inventories=(inventory,))
    return ClusterRecords(cluster, "", f"{project}/.etcd/backups/etcd", (str(project / inventory),))


def record_production(project: Path, *ids: str) -> ClusterRecords:
    records = open_records(project, "production.yml", "10.0.0.1", *ids)
    records.write(records.choose_directory(uses_tls_dir=False), complete=True)
    return records


def test_new_machines_find_the_current_id_even_with_older_data(tmp_path: Path) -> None:
    record_production(tmp_path, "b", "a")
    assert open_records(tmp_path, "production.yml", "10.0.1.1", "a").list_recorded_ids() == ("b", "a")


def test_clone_in_another_inventory_has_no_record(tmp_path: Path) -> None:
    record_production(tmp_path, "a")
    assert open_records(tmp_path, "staging.yml", "10.0.1.1", "a").list_recorded_ids() == ()


def test_destroyed_cluster_has_no_current_id(tmp_path: Path) -> None:
    record_production(tmp_path, "a").mark_destroyed()
    assert open_records(tmp_path, "production.yml", "10.0.1.1", "a").list_recorded_ids() == ()


def test_a_second_destruction_finds_the_id(tmp_path: Path) -> None:
    record_production(tmp_path, "b", "a").mark_destroyed()
    assert open_records(tmp_path, "production.yml", "10.0.0.1").list_recorded_ids(even_if_destroyed=True) == ("b", "a")
