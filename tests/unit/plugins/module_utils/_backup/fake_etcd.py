# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Replaces the binaries etcd, etcdctl and etcdutl with fakes that run in the process of the test."""

from __future__ import annotations

import contextlib
import json
import os
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup import salvage
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore import find_binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import binaries, verification
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError, is_intact
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.server import Hash
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive import replay
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import (
    CHECKSUM,
    ENTRY,
    METADATA,
    SNAPSHOT,
    STATE,
    as_integer,
    decode_fields,
    encode_message,
)
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_tail import newest_raft_snapshot
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_store import FakeStore
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_system import write_script
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import (
    WalRecord,
    decode_records,
    raft_snapshot_file,
    wal_header,
    write_data_dir,
)
from ansible_collections.quorum.etcd.tests.unit.support.packed_backups import WAL_FILE, with_checksum

RESTORED_CLUSTER_ID = "c9"


class FakeEtcd:
    """A running cluster ``c1`` of the members n1 to n3, and the binaries on the host of n1.

    :ivar store: the data of the members. ``other_stores`` has the data of members that differ, by endpoint.
    :ivar unhealthy: the endpoints of members that are down.
    :ivar calls: the endpoint and the arguments of each call of etcdctl.
    :ivar restore_options: the options of each call of ``etcdutl snapshot restore``.
    :ivar paced: for each snapshot that was saved or restored, whether its writes were paced.
    :ivar servers: the temporary servers that were started.
    :ivar server_delay_polls: how often a temporary server is polled before it has applied its WAL.
    """

    def __init__(self, directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.directory = str(write_script(directory / "etcd", "exit 1").parent)
        self.version = "3.6.16"
        self.help = ""
        self.store = FakeStore()
        self.other_stores: dict[str, FakeStore] = {}
        self.has_quorum = True
        self.unhealthy: set[str] = set()
        self.leader_id = 1
        self.database_bytes = 1 << 20
        self.hash_seconds = 0.0
        self.calls: list[tuple[str, ...]] = []
        self.connections: list[dict[str, str]] = []
        self.restore_options: list[tuple[str, ...]] = []
        self.paced: list[bool] = []
        self.servers: list[FakeServer] = []
        self.server_delay_polls = 0
        self.server_failures = 0
        for module in (binaries, find_binaries):
            monkeypatch.setattr(module, "find_owner", lambda _data_dir: None)
        for module in (replay, salvage, verification):
            monkeypatch.setattr(module, "run_temporary_server", self._start_server)
        monkeypatch.setattr(Binaries, "_run", lambda *arguments, **options: self._run_etcdctl(*arguments, **options))  # noqa: PLW0108 - binds Binaries
        monkeypatch.setattr(Binaries, "_run_unprivileged", self._run_unprivileged)
        self.binaries = Binaries(self.directory)

    def _run_etcdctl(
        self, programs: Binaries, _name: str, *words: str, endpoint: str = "", watch: object = None
    ) -> tuple[int, str, str]:
        words = words[words.index("json") + 1 :] if "json" in words else words
        self.calls.append((endpoint, *words))
        self.connections.append(programs.connection)
        store = self.other_stores.get(endpoint or "u1", self.store)
        if words[:2] == ("snapshot", "save"):
            self.paced.append(watch is not None)
            Path(words[2]).write_bytes(with_checksum(store.encode()))
            return 0, "", ""
        if not self.has_quorum and words != ("endpoint", "status"):
            return 1, "", "Error: context deadline exceeded"
        return 0, json.dumps(self._answer(words)), ""

    def _answer(self, words: t.Sequence[str]) -> t.Any:
        endpoints = ("u1", "u2", "u3")
        if words[1] == "status":
            status = {"version": self.version, "dbSize": self.database_bytes, "leader": self.leader_id}
            return [{"Status": {**status, "header": {"member_id": 1}}}]
        if words[1] == "health":
            return [{"endpoint": url, "health": url not in self.unhealthy} for url in endpoints]
        if words[1] == "hashkv":
            revision = int(words[-1].partition("=")[2])
            hashes = {url: self.other_stores.get(url, self.store).hash(revision) for url in endpoints}
            return [{"Endpoint": url, "HashKV": {"hash": value}} for url, value in hashes.items()]
        if words[0] == "member":
            members = [
                {"ID": number, "name": f"n{number}", "peerURLs": [f"http://n{number}:2380"], "clientURLs": [url]}
                for number, url in enumerate(endpoints, 1)
            ]
            return {"header": {"cluster_id": 0xC1}, "members": members}
        return {}

    def _run_unprivileged(
        self, name: str, *words: str, shared: object = (), watch: object = None
    ) -> tuple[int, str, str]:
        if name == "etcd":
            return 0, f"etcd Version: {self.version}" if words == ("--version",) else self.help, ""
        _snapshot, _restore, source, _option, data_dir, *options = words
        self.paced.append(watch is not None)
        self.restore_options.append(tuple(options))
        if "--skip-hash-check" not in options and not is_intact(source):
            return 1, "", "Error: expected sha256"
        store = FakeStore(source)
        store.index = 1
        store.buckets[b"members"].clear()
        mark = (SNAPSHOT, encode_message({1: 1, 2: 1}))
        write_data_dir(Path(data_dir), store, [*wal_header("9f", RESTORED_CLUSTER_ID), mark])
        raft_name, raft_data = raft_snapshot_file(1, 1)
        Path(data_dir, "member/snap", raft_name).write_bytes(raft_data)
        return 0, "", ""

    def _start_server(self, _programs: Binaries, data_dir: str, **settings: object) -> t.ContextManager[FakeServer]:
        if self.server_failures:
            self.server_failures -= 1
            raise SnapshotError("panic")
        if not os.listdir(data_dir):
            write_data_dir(Path(data_dir), FakeStore(), [*wal_header("9f", "c8"), (SNAPSHOT, b"")])
        self.servers.append(FakeServer(Path(data_dir, "member"), settings, self.server_delay_polls, self.hash_seconds))
        return contextlib.nullcontext(self.servers[-1])


class FakeServer:
    """A temporary server, which asserts that etcd would accept its WAL. ``entries`` are the committed entries."""

    def __init__(self, member: Path, settings: t.Mapping[str, object], delay_polls: int, hash_seconds: float) -> None:
        self.settings = settings
        self._snap_dir, self._delay_polls, self._hash_seconds = member / "snap", delay_polls, hash_seconds
        self._store = FakeStore(self._snap_dir / "db")
        self._raft_index = newest_raft_snapshot(str(self._snap_dir))[1]
        assert self._store.index >= self._raft_index
        self.entries = self._read_committed_entries(decode_records((member / "wal" / WAL_FILE).read_bytes()))
        if not delay_polls:
            self._apply_wal()

    def _read_committed_entries(self, records: t.Sequence[WalRecord]) -> list[bytes]:
        assert [kind for kind, _data in records if kind not in (ENTRY, STATE)][:3] == [CHECKSUM, METADATA, SNAPSHOT]
        assert [kind for kind, _data in records].count(METADATA) == 1
        assert decode_fields(records[2][1]).get(1, 0) == self._raft_index
        entries: list[bytes] = []
        committed = self._raft_index
        for kind, data in records:
            index = as_integer(decode_fields(data).get(3))
            if kind == STATE:
                committed = index
            elif kind == ENTRY and index > self._raft_index:
                assert index <= self._raft_index + len(entries) + 1, "entries are missing"
                entries[index - self._raft_index - 1 :] = [data]
        assert self._raft_index <= committed <= self._raft_index + len(entries)
        return entries[: committed - self._raft_index]

    def _apply_wal(self) -> None:
        for entry in self.entries:
            self._store.apply(entry)
        (self._snap_dir / "db").write_bytes(self._store.encode())
        if len(self.entries) > 1:  # etcd takes a raft snapshot at every second entry
            name, data = raft_snapshot_file(self._raft_index + len(self.entries) // 2 * 2, 2)
            (self._snap_dir / name).write_bytes(data)

    def verify_running(self, _progress: object) -> None:
        self._delay_polls -= 1
        assert self._delay_polls >= 0, "the server will not do anything more"
        if not self._delay_polls:
            self._apply_wal()

    def read_log_lines(self) -> list[str]:
        return self._store.log_lines

    def hash(self, revision: int = 0) -> Hash:
        revision = revision or self._store.revision
        return Hash(revision, self._store.hash(revision), 0, self._hash_seconds)
