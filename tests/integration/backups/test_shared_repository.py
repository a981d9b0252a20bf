# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Two clusters of the same name in one real restic repository."""

from __future__ import annotations

import dataclasses
import json
import os
import re
import subprocess
import tempfile
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.history.query import (
    HistoryRequest,
    open_repository,
    other_cluster_warnings,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot, SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic import Restic
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.own_backups import OwnBackups
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import (
    Content,
    Piece,
    chain_name,
    list_chains,
    write_piece,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.branches import REPLACEMENT, Branch
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import WantedCluster
from ansible_collections.quorum.etcd.tests.integration.restic_repository import create_repository
from ansible_collections.quorum.etcd.tests.integration.support import debian_program
from ansible_collections.quorum.etcd.tests.unit.support.stored_snapshots import DAY, write


@pytest.fixture
def where(tmp_path: Path) -> dict[str, str]:
    return create_repository(tmp_path / "repository", "a $secret")


def run(where: dict[str, str], *words: str) -> str:
    command = [debian_program("restic"), *words]
    return subprocess.run(command, env={**os.environ, **where}, check=True, stdout=subprocess.PIPE, text=True).stdout


def taken(directory: Path, moment: float, **values: t.Any) -> Snapshot:
    """Create a snapshot file that is named as the collection names snapshots."""
    directory.mkdir()
    snapshot = write(directory, moment, **values)
    stamp = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(moment))
    path = str(directory / f"etcd-{stamp}-{snapshot.member}.db")
    for end in ("", ".json"):
        os.rename(f"{snapshot.path}{end}", f"{path}{end}")
    return dataclasses.replace(snapshot, path=path)


def store_as_released(where: dict[str, str], snapshot: Snapshot) -> None:
    run(where, "backup", "--host=etcd", "--tag=quorum.etcd", snapshot.path, f"{snapshot.path}.json")


def test_only_what_is_certainly_a_clusters_own_is_forgotten(tmp_path: Path, where: dict[str, str]) -> None:
    """Released versions of the collection did not tag snapshots with cluster IDs."""
    repository, now = Restic("etcd", where, debian_program("restic")), time.time()
    for name, age, cluster_id in (("own", 12, "a1"), ("other", 11, "b1")):
        store_as_released(where, taken(tmp_path / name, now - age * DAY, cluster_id=cluster_id))
    repository.store(taken(tmp_path / "other, new", now - 10 * DAY, cluster_id="b1"), 0)
    repository.store(taken(tmp_path / "own, new", now - 9 * DAY, cluster_id="a1"), 0)
    branches = [str(Branch("a2", "a1", REPLACEMENT, now - 8 * DAY))]
    repository.store(taken(tmp_path / "restored", now, cluster_id="a2", former_ids=["a1"], branches=branches), 2 * DAY)
    kept = {Path(entry["paths"][0]).parent.name for entry in json.loads(run(where, "snapshots", "--json"))}
    assert kept == {"other", "other, new", "restored"}


def test_each_member_has_its_newest_log(tmp_path: Path, where: dict[str, str]) -> None:
    repository = OwnBackups(WantedCluster(), "etcd", where, debian_program("restic"))
    archive = tmp_path / "backups [1]" / "etcd.log"  # restic's options for paths take patterns
    for number, (member, cluster_id) in enumerate((("1f", "a1"), ("2f", "b1"), ("2f", "b1"), ("1f", "a1"))):
        chain = archive / chain_name(0, "1f", "a1")
        chain.mkdir(parents=True, exist_ok=True)
        write_piece(str(chain), Piece("", number, number, number), Content(0, ("a.wal", 0, 0, 0)), b"")
        repository.store_log(str(archive), member, [cluster_id])
    for cluster_id, newest in (("a1", 3), ("b1", 2)):
        repository = OwnBackups(WantedCluster((cluster_id,)), "etcd", where, debian_program("restic"))
        (backups,) = repository.fetch_logs(str(tmp_path / cluster_id), cluster_id)
        assert list_chains(backups, "etcd")[0].pieces[-1].number == newest


def test_each_cluster_fetches_its_own_snapshots(tmp_path: Path, where: dict[str, str]) -> None:
    """This includes snapshots from before a restore. A cluster that has lost all its data has no ID."""
    restic, now = debian_program("restic"), float(int(time.time()))
    for name, age, values in (
        ("production", 9, {"cluster_id": "a1", "member": "prod1"}),
        ("staging", 8, {"cluster_id": "b1", "member": "test1"}),
        ("restored", 1, {"cluster_id": "a2", "member": "prod1", "former_ids": ["a1"]}),
        ("latest", 0, {"cluster_id": "b1", "member": "test1"}),
    ):
        snapshot = taken(tmp_path / name, now - age * DAY, **values)
        if name == "restored":
            Restic("etcd", where, restic).store(snapshot, 0)
        else:
            store_as_released(where, snapshot)

    def fetched(before: float | None = None, **cluster: t.Any) -> float:
        directory = tempfile.mkdtemp(dir=tmp_path)
        return (now - OwnBackups(WantedCluster(**cluster), "etcd", where, restic).fetch(directory, before).time) / DAY

    assert fetched(ids=("a2",)) == 1
    assert fetched(now - 2 * DAY, ids=("a2",)) == 9
    assert fetched(ids=("b1",)) == 0
    assert fetched(members=("prod1",)) == 1
    with pytest.raises(SnapshotError, match="etcd_restore=restic@ID"):
        fetched(members=("prod1", "test1"))
    with pytest.raises(SnapshotError, match="no snapshot"):
        fetched(ids=("new",))


LOST = {"cluster_id": "10577", "members": {"etcd1": ["http://10.0.9.1:2380"]}, "member": "etcd1", "revision": 53201}
NEW = {"cluster_id": "e3e3e", "members": {"etcd1": ["http://10.0.0.1:2380"]}, "member": "etcd1", "revision": 3}
HOSTS = {"addresses": ("10.0.0.1:2380",), "members": ("etcd1",)}


def test_a_lost_cluster_is_named_before_and_after_a_new_one_has_taken_its_place(
    tmp_path: Path, where: dict[str, str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """The machines are new, and the operator runs the usual playbook before the restore."""
    restic, now = debian_program("restic"), float(int(time.time()))
    Restic("etcd", where, restic).store(taken(tmp_path / "lost", now - 2 * DAY, **LOST), 0)
    renamed = {**NEW, "cluster_id": "5a5a", "cluster": "events"}
    Restic("events", where, restic).store(taken(tmp_path / "renamed", now - 3 * DAY, **renamed), 0)
    Restic("other", where, restic).store(taken(tmp_path / "other", now - DAY, **{**LOST, "cluster_id": "bbbb"}), 0)

    def backups(**cluster: t.Any) -> OwnBackups:
        return OwnBackups(WantedCluster(**cluster), "etcd", where, restic)

    found = backups(**HOSTS).list_similar_clusters()
    assert [(each.name, each.identity.ids, each.revision) for each in found] == [
        ("etcd", ("10577",), 53201),
        ("events", ("5a5a",), 3),
    ]
    Restic("etcd", where, restic).store(taken(tmp_path / "new", now, **NEW), 0)
    with pytest.raises(SnapshotError, match=r"etcd \(10577, etcd1\).*2 days.*53,201.*=restic@ID"):
        backups(ids=("e3e3e",), **HOSTS).find_own_cluster()
    with pytest.raises(SnapshotError, match=r"etcd \(10577, etcd1\)"):
        backups(ids=("e3e3e",)).fetch(str(tmp_path / "x"), now - DAY)
    monkeypatch.setenv("PATH", f"{os.path.dirname(restic)}:{os.environ['PATH']}")
    history = open_repository(HistoryRequest(restic=where, cluster="etcd"), ("e3e3e",))
    (hint,) = other_cluster_warnings(history, [(now - 3 * DAY, now - DAY)])
    assert re.search(r"etcd \(10577, .*=ID$", hint)
    assert "etcd_history_cluster_id" in hint
    assert not other_cluster_warnings(history, [(now - DAY, now - 10)]), "it has nothing from then"
    lost = backups(ids=("10577",))
    assert [each.identity.ids for each in lost.list_other_clusters()] == [("e3e3e",)]
    assert lost.fetch(str(tmp_path / "fetched")).revision == 53201
