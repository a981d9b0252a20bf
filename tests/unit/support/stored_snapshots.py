# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes snapshot files with their metadata, and fakes etcdctl's view of a cluster."""

from __future__ import annotations

import dataclasses
import hashlib
import json
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot

DAY = 86400.0


def write(
    directory: Path, moment: float, *, cluster: str = "etcd", cluster_id: str = "c1", **values: t.Any
) -> Snapshot:
    path = directory / f"{cluster}-{moment:.0f}.db"
    path.write_bytes(b"data" + hashlib.sha256(b"data").digest())
    values = {"proven": True, "member": "n1", "version": "3.6.16", "revision": 7, **values}
    size = path.stat().st_size
    snapshot = Snapshot(path=str(path), cluster=cluster, cluster_id=cluster_id, time=moment, size=size, **values)
    Path(f"{path}.json").write_text(json.dumps(dataclasses.asdict(snapshot)))
    return snapshot


class FakePrograms(Binaries):
    """A fake etcdctl for the member ``own`` of three. ``health`` maps members to an error, or "" if healthy."""

    def __init__(self, own: int, health: t.Mapping[int, str]) -> None:
        super().__init__("/nowhere")
        self._own, self._health = own, health
        self.hashed = 0  # how often the members were asked for the hash of all keys
        self.compacted = 0

    def run_etcdctl(self, *words: str, **_more: str) -> t.Any:
        if words[:2] == ("endpoint", "status"):
            return [{"Status": {"version": "3.6.16", "dbSize": 5, "header": {"member_id": self._own}}}]
        if words[:2] == ("endpoint", "hashkv"):
            self.hashed += 1
            return [
                {"Endpoint": url, "HashKV": {"hash": 1, "compact_revision": self.compacted}} for url in ("u1", "u2")
            ]
        if words[:2] == ("endpoint", "health"):
            return [{"endpoint": f"u{one}", "health": not error, "error": error} for one, error in self._health.items()]
        members = [
            {"ID": one, "name": f"n{one}", "peerURLs": [f"http://p{one}"], "clientURLs": [f"u{one}"]}
            for one in (3, 1, 2)
        ]
        return {"header": {"cluster_id": 255}, "members": [*members, {"ID": 4, "isLearner": True}]}
