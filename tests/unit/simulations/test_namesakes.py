# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test two clusters that have the same name, in each shared place that docs/reference/files.md lists."""

from __future__ import annotations

import json
import re
import socket
import types
import typing as t
from pathlib import Path

import pytest
from ansible.parsing.dataloader import DataLoader

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.difference_note import (
    read_difference,
    record_comparison,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.metrics import remove_metrics, write_metrics
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.repository import verify_and_record_store
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic import Restic
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.scheduled import _first_attempt_path
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.stored_note import (
    StoreOutcome,
    note_path,
    read_store_outcome,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import (
    Content,
    Piece,
    archive_directory,
    chain_name,
    write_piece,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.stored import find_cluster_backups
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig
from ansible_collections.quorum.etcd.plugins.module_utils._core.comparison import Comparison
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.datadir import mark_restored
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.restore_note import read_restore_note
from ansible_collections.quorum.etcd.plugins.module_utils._dns.guards.record_guard import Served, choose_retained
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.usage import Usage
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.dns_group import marker_path
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.cluster_records import ClusterRecords
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership import (
    find_cluster_directory,
    snapshot_copy_directory,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership_evidence import NamedCluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.record_events import Observed
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.record_writer import (
    claim,
    claim_snapshot_directory,
    update_record,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.backup import render_schedule_files as files_of
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.remedies.decide import Attempt
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.remedies.inventory import Inventory
from ansible_collections.quorum.etcd.tests.unit.support.expiry import prune
from ansible_collections.quorum.etcd.tests.unit.support.stored_snapshots import DAY, write

PAGE = Path(__file__).parents[3] / "docs" / "reference" / "files.md"
PRODUCTION = NamedCluster(("a1",), ("10.0.0.1:2380",), ("n1",), "etcd", ("prod.yml",))
STAGING = NamedCluster(("b1",), ("10.0.1.1:2380",), ("n1",), "etcd", ("staging.yml",))
BOTH = (PRODUCTION, STAGING)


def authorities(place: Path) -> None:
    directories = []
    for cluster in BOTH:
        (place / cluster.inventories[0]).touch()
        directories.append(find_cluster_directory(f"{place}/.etcd/pki/etcd", cluster)[0])
        claim(directories[-1], cluster)
    assert len(set(directories)) == 2


def copies(place: Path) -> None:
    directories = []
    for cluster, own in zip(BOTH, ("etcd", "etcd-2")):
        (place / cluster.inventories[0]).touch()
        directories.append(snapshot_copy_directory(f"{place}/.etcd/backups/etcd", cluster, f"{place}/.etcd/pki/{own}"))
        claim_snapshot_directory(directories[-1], cluster)
    assert len(set(directories)) == 2


def records(place: Path) -> None:
    found = []
    for cluster in BOTH:
        inventory = place / cluster.inventories[0]
        inventory.touch()
        found.append(ClusterRecords(cluster, "", f"{place}/.etcd/backups/etcd", (str(inventory),)))
        directory = found[-1].choose_directory(uses_tls_dir=False)
        update_record(directory, Observed(found[-1].identify_in(directory)))
    assert [[copy.owner.ids for copy in each.list_copies()] for each in found] == [[cluster.ids] for cluster in BOTH]


def remedies(place: Path) -> None:
    inventories = []
    for cluster in BOTH:
        (place / cluster.inventories[0]).write_text("{}")
        inventories.append(Inventory(str(place / cluster.inventories[0]), DataLoader()))
        inventories[-1].record(Attempt("etcd", "quorum.etcd.site", len(inventories)))
    assert [[attempt.time for attempt in inventory.attempts()] for inventory in inventories] == [[1], [2]]


def dns_markers(place: Path) -> None:
    paths = set()
    for cluster in BOTH:
        (place / cluster.inventories[0]).touch()
        paths.add(marker_path({"ansible_inventory_sources": [place / cluster.inventories[0]]}, "ns1"))
    assert len(paths) == 2


def snapshots(place: Path) -> None:
    other = write(place, 1 * DAY, cluster_id="b1")
    former, newest = (write(place, day * DAY, cluster_id="a1") for day in (2, 9))
    assert prune(str(place), newest, DAY, 9 * DAY) == [former.path]
    assert [snapshot.path for snapshot in find_cluster_backups(str(place), "etcd", ["b1"]).snapshots] == [other.path]


def logs(place: Path) -> None:
    for cluster in BOTH:
        chain = Path(archive_directory(str(place), "etcd"), chain_name(5, "1f", cluster.ids[0]))
        chain.mkdir(parents=True)
        write_piece(str(chain), Piece("", 0, 5, 1, 0), Content(7, ("a.wal", 8, 16, 9)), b"x")
    for cluster in BOTH:
        assert [chain.cluster_id for chain in find_cluster_backups(str(place), "etcd", cluster.ids).chains] == [
            *cluster.ids
        ]


def repository(place: Path) -> None:
    listed = [
        {
            "id": f"{owner}-{day}",
            "tags": ["quorum.etcd", f"cluster={owner}"],
            "paths": [f"/b/etcd-197001{day:02}T000000Z-n1.db"],
        }
        for owner in ("a1", "b1")
        for day in (2, 3, 20)
    ]
    (place / "listed").write_text(json.dumps(listed))
    program = place / "restic"
    program.write_text(f'#!/bin/sh\ncd {place}\necho "$@" >>calls\n[ "$1" != snapshots ] || cat listed\n')
    program.chmod(0o755)
    Restic("etcd", {}, str(program)).store(write(place, 19 * DAY, cluster_id="a1"), DAY)
    assert "forget a1-2" in (place / "calls").read_text().splitlines()


def data(place: Path) -> None:
    for cluster in BOTH:
        (place / cluster.ids[0]).mkdir()
        mark_restored(str(place / cluster.ids[0]), cluster.ids)
    assert [read_restore_note(str(place / cluster.ids[0]))[1] for cluster in BOTH] == [cluster.ids for cluster in BOTH]


def options_of(service: str, place: Path) -> dict[str, t.Any]:
    texts = {"cluster": "etcd", "service": service, "config_dir": f"/etc/{service}", "directory": "/srv"}
    return {**texts, "metrics": str(place), "every": "1h", "log_every": "1m", "keep": "7d"}


def schedules(place: Path) -> None:
    first, second = (files_of(options_of(service, place)) for service in ("etcd", "etcd-events"))
    for name in ("service", "log_service"):
        assert "/etc/etcd/" in first[name]
        assert "/etc/etcd/" not in second[name]


def notes(place: Path) -> None:
    first, second = (note_path(str(place), "etcd", f"/etc/{service}") for service in ("etcd", "etcd-events"))
    missing = Restic("etcd", {"RESTIC_REPOSITORY": str(place / "share")}, str(place / "no-restic"))
    with pytest.raises(SnapshotError), verify_and_record_store(missing, Binaries(str(place)), first):
        pass
    assert read_store_outcome(first).problem
    assert read_store_outcome(second) == StoreOutcome()


def metrics(place: Path) -> None:
    configs = [
        BackupConfig.parse(files_of(options_of(service, place))["config"]) for service in ("etcd", "etcd-events")
    ]
    for config, cluster in zip(configs, BOTH):
        write_metrics(config, write(place, 5, cluster_id=cluster.ids[0]))
    remove_metrics(configs[0], "backup")
    (left,) = place.glob("*.prom")
    assert 'cluster_id="b1"' in left.read_text()


def names(_place: Path) -> None:
    """Check that a run refuses to remove the DNS records of another cluster's running members."""
    with socket.create_server(("127.0.0.1", 0)) as member:
        service = f"srv-host=_etcd-server-ssl._tcp.a.example.com,n1.a.example.com,{member.getsockname()[1]}\n"
        before = f"{service}host-record=n1.a.example.com,127.0.0.1\n"
        renamed = before.replace("a.example", "b.example")
        with pytest.raises(Refused, match=r"removed from this host: n1\.a\.example\.com"):
            choose_retained(Served("", before), renamed.replace("127.0.0.1", "127.0.0.10"), "", Usage())
        assert choose_retained(Served("", before), renamed, "", Usage())  # the same cluster in another domain
    assert not choose_retained(Served("", before), "", "", Usage())


def differences(place: Path) -> None:
    difference = Comparison(time=1.0, revision=5, groups=(("1", "2"), ("3",)), voters=3)
    agreement = Comparison(time=2.0, revision=6, groups=(("1", "2", "3"),), voters=3)
    record_comparison(str(place), "a1", difference, ("1", "2", "3"))
    assert read_difference(str(place), "b1") is None
    record_comparison(str(place), "b1", agreement, ("1", "2", "3"))
    assert read_difference(str(place), "a1") == difference


def attempts(place: Path) -> None:
    config = BackupConfig.parse(files_of(options_of("etcd", place))["config"])
    voters: list[t.Any] = [types.SimpleNamespace(ids=cluster.ids, member="n1") for cluster in BOTH]
    assert len({_first_attempt_path(config, voter) for voter in voters}) == 2


PLACES = {
    "`.etcd/pki/CLUSTER`": authorities,
    "`.etcd/backups/CLUSTER`": copies,
    "`.etcd/cluster-records/CLUSTER`": records,
    "`.etcd/dns`": dns_markers,
    "`.etcd/remedies.json`": remedies,
    "`/var/backups/etcd`": snapshots,
    "`CLUSTER.log`": logs,
    "`CLUSTER-SERVICE.stored`": notes,
    "`.CLUSTER_ID.difference`": differences,
    "`.CLUSTER_ID-MEMBER.attempted`": attempts,
    "the restic repository": repository,
    "`restored`": data,
    "`backup.json` and `backup.env`": schedules,
    "`/etc/dnsmasq-etcd.conf`": names,
    "`etcd_backup_metrics_dir`": metrics,
}


@pytest.mark.parametrize("place", PLACES)
def test_nothing_of_one_cluster_reaches_another(tmp_path: Path, place: str) -> None:
    PLACES[place](tmp_path)


def test_every_shared_location_has_a_test() -> None:
    """Files whose path the user chooses, and files that are named after their service, need no test."""
    rows = re.findall(r"^\| ((?:`|the ).*?) \|.*\| (.*?) \|$", PAGE.read_text(), re.MULTILINE)
    shared = [place for place, owner in rows if not re.match("the service|the data$|all instances", owner)]
    assert [place for place in shared if not place.startswith(("`etcd_status_file`", *PLACES))] == []
    assert [place for place in PLACES if not any(row.startswith(place) for row, _owner in rows)] == []
