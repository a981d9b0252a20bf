# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Fakes restic with in-memory repositories."""

from __future__ import annotations

import dataclasses
import json
import time
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic_entries import SNAPSHOT_TAG
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.own_backups import OwnBackups
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import WantedCluster


@dataclasses.dataclass
class Repository:
    id: str
    snapshots: list[Snapshot] = dataclasses.field(default_factory=list)


class FakeRestic(OwnBackups):
    """A cluster's backups in the repository at ``place``. ``created`` says whether this object created it."""

    def __init__(self, repositories: dict[str, Repository], place: str, wanted: WantedCluster | None = None) -> None:
        super().__init__(wanted or WantedCluster(), "etcd", {"RESTIC_REPOSITORY": place})
        self._repositories = repositories
        self.created = False

    def create(self) -> str:
        self.created = True
        made = Repository(f"{len(self._repositories) + 1:064x}")
        return self._repositories.setdefault(self.place, made).id

    def _run(self, *words: str, hostname: str = "") -> tuple[int, str, str]:
        repository = self._repositories.get(self.place)
        if words[0] == "version":
            return 0, "restic 0.18.0 compiled with go1.24", ""
        if repository is None:
            return self._EXIT_MISSING, "", "Fatal: repository does not exist: no such file or directory"
        answer: t.Any = {"cat": {"id": repository.id}, "stats": {"total_size": 1}}.get(words[0])
        if words[0] == "snapshots":
            answer = [self._entry(number, snapshot) for number, snapshot in enumerate(repository.snapshots)]
        elif words[0] == "dump":
            answer = dataclasses.asdict(repository.snapshots[int(words[-2])])
        elif words[0] == "restore":
            file = Path(words[words.index("--target") + 1], "restored.db")
            file.write_text("x")
            Path(f"{file}.json").write_text(
                json.dumps(dataclasses.asdict(repository.snapshots[int(words[words.index("--target") - 1])]))
            )
        return 0, json.dumps(answer), ""

    def _entry(self, number: int, snapshot: Snapshot) -> dict[str, t.Any]:
        stamp = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(snapshot.time))
        path = f"/var/backups/etcd/{snapshot.cluster}-{stamp}-{snapshot.member}.db"
        tags = [SNAPSHOT_TAG, *(f"cluster={cluster_id}" for cluster_id in snapshot.ids)]
        return {"id": str(number), "hostname": snapshot.cluster, "tags": tags, "paths": [path, f"{path}.json"]}
