# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Writes the WAL, the WAL archive and the snapshots of a member, for tests that restore or read them."""

from __future__ import annotations

import copy
import dataclasses
import json
import os
import shutil
import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import Snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic import Restic
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import (
    Chain,
    Content,
    Piece,
    archive_directory,
    chain_name,
    format_timestamp,
    list_chains,
    write_piece,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.stored_logs import store_archive
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.wal_record import (
    CHECKSUM,
    ENTRY,
    METADATA,
    as_integer,
    bytes_field,
    crc32c,
    decode_fields,
    decode_frame_length,
    encode_frame,
    encode_message,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_store import (
    FakeStore,
    Operation,
    add_member,
    put,
)
from ansible_collections.quorum.etcd.tests.unit.support.packed_backups import WAL_FILE, with_checksum
from ansible_collections.quorum.etcd.tests.unit.support.plain_restic import ENVIRONMENT

WalRecord = t.Tuple[int, bytes]


def encode_records(records: t.Iterable[WalRecord], checksum: int = 0) -> tuple[bytes, int]:
    """Return the frames for records that follow ``checksum``, and the checksum of the last record."""
    frames = []
    for kind, data in records:
        frames.append(encode_frame(kind, data, checksum))
        checksum = crc32c(data, checksum)
    return b"".join(frames), checksum


def decode_records(frames: bytes) -> list[WalRecord]:
    """Return the records of a WAL file, and assert that their checksums are valid."""
    records, checksum = [], 0
    while any(frames[:8]):
        size, padding = decode_frame_length(int.from_bytes(frames[:8], "little"))
        record, frames = decode_fields(frames[8 : 8 + size]), frames[8 + size + padding :]
        checksum = as_integer(record[2]) if record[1] == CHECKSUM else crc32c(bytes_field(record, 3), checksum)
        assert record[2] == checksum
        records.append((as_integer(record[1]), bytes_field(record, 3)))
    return records


def wal_header(member_id: str, cluster_id: str) -> list[WalRecord]:
    return [(CHECKSUM, b""), (METADATA, encode_message({1: int(member_id, 16), 2: int(cluster_id, 16)}))]


def raft_snapshot_file(index: int, term: int) -> tuple[str, bytes]:
    """Return the name and the content of a raft snapshot."""
    data = encode_message({2: encode_message({1: b"voters", 2: index, 3: term})})
    return f"{term:016x}-{index:016x}.snap", encode_message({1: crc32c(data, 0), 2: data})


def write_data_dir(data_dir: Path, store: FakeStore | None, records: t.Iterable[WalRecord]) -> None:
    """Write a data directory with an optional database and one WAL file."""
    for name in ("snap", "wal"):
        (data_dir / "member" / name).mkdir(parents=True)
    (data_dir / "member/wal" / WAL_FILE).write_bytes(encode_records(records)[0] + bytes(8))
    if store is not None:
        (data_dir / "member/snap/db").write_bytes(store.encode())
        os.utime(data_dir / "member/snap/db", (0, 0))  # no server is writing to it


class ArchivedMember:
    """A member whose archiver has run since the bootstrap at the time 100, which wrote the first entry."""

    def __init__(self, backups: Path, member_id: str = "1f", cluster_id: str = "c1") -> None:
        self.backups, self.member_id, self.cluster_id = backups, member_id, cluster_id
        self.entries: list[bytes] = []
        self._term, self._checksum, self._piece_count = 2, 0, 0
        self._records = wal_header(member_id, cluster_id)
        self._moments: list[tuple[float, int]] = []
        self._first_index = 0
        backups.mkdir(parents=True, exist_ok=True)
        self.append(100, add_member(0x1F, "n1"))

    @property
    def store(self) -> FakeStore:
        """The database after all entries."""
        store = FakeStore()
        for entry in self.entries:
            store.apply(entry)
        return store

    @property
    def chain(self) -> Chain:
        return next(chain for chain in list_chains(str(self.backups), "etcd") if chain.member_id == self.member_id)

    def append(
        self, moment: float, operation: Operation, user: str = "", *, via: int = 0x1F, read_at: float = 0
    ) -> None:
        """Append an entry that the member ``via`` has proposed. With ``read_at``, the archiver reads the entry late."""
        index = len(self.entries) + 1
        self.entries.append(operation.encode(index, self._term, user, via))
        self._records.append((ENTRY, self.entries[-1]))
        self._moments = [(earlier, min(last, index - 1)) for earlier, last in self._moments]
        self._moments += [(moment, index), (read_at, index)] if read_at else [(moment, index)]
        self._first_index = min(self._first_index or index, index)

    def put_times(self, *moments: int) -> None:
        """Write a key at each of these times, with the time as its name."""
        for moment in moments:
            self.append(moment, put(str(moment)))

    def lose_uncommitted(self, count: int) -> None:
        """Let a new leader replace the last entries with the next entries."""
        del self.entries[-count:]
        self._term += 1

    def archive(self, until: float, *, raft_snapshot: bool = False, timed_from: float = 0.0) -> Piece:
        """Write the new entries as a piece. Without a raft snapshot, the first piece starts at the bootstrap."""
        last, store = len(self.entries), self.store
        if raft_snapshot:
            self._records.append((ENTRY, encode_message({3: 0})))  # the filler for the record of the raft snapshot
        records, checksum = encode_records(self._records, self._checksum)
        raft_name, raft_data = raft_snapshot_file(last, self._term) if raft_snapshot else ("", b"")
        content = Content(
            checksum=self._checksum,
            position=(WAL_FILE, 0, 0, checksum),
            first=self._first_index,
            term=self._term if self._first_index else 0,
            moments=tuple(self._moments),
            timed_from=timed_from,
            until=until,
            applied=(last, store.revision),
            metadata=wal_header(self.member_id, self.cluster_id)[1][1].hex(),
            raft_name=raft_name,
            raft_data=raft_data.hex(),
        )
        raft = last if raft_snapshot else None if self._piece_count else 0
        directory = Path(archive_directory(str(self.backups), "etcd"), chain_name(100, self.member_id, self.cluster_id))
        directory.mkdir(parents=True, exist_ok=True)
        piece = write_piece(str(directory), Piece("", self._piece_count, until, last, raft), content, records)
        self._records, self._moments, self._first_index = [], [], 0
        self._checksum, self._piece_count = checksum, self._piece_count + 1
        return piece

    def save_snapshot(self, moment: float, **description: t.Any) -> Snapshot:
        """Write a snapshot of the current state, with ``moment`` as its timestamp."""
        path, store = self.backups / f"etcd-{format_timestamp(moment)}-n1.db", self.store
        size = path.write_bytes(with_checksum(store.encode()))
        snapshot = Snapshot(str(path), "etcd", self.cluster_id, "n1", "3.6.16", store.revision, moment, size)
        snapshot = dataclasses.replace(snapshot, **description)
        Path(f"{path}.json").write_text(json.dumps(dataclasses.asdict(snapshot)))
        return snapshot

    def upload_snapshot(self, moment: float, **description: t.Any) -> None:
        """Save a snapshot, and store it in the repository of the fixture ``restic``."""
        Restic("etcd", ENVIRONMENT).store(self.save_snapshot(moment, **description), 0)

    def upload_archive(self) -> None:
        """Store the WAL archive in the repository of the fixture ``restic``."""
        directory = archive_directory(str(self.backups), "etcd")
        repository = Restic("etcd", ENVIRONMENT)
        store_archive(repository, directory, [self.chain], [self.cluster_id], repository.list_entries())

    def clone(self, backups: Path) -> ArchivedMember:
        """Return the same member on a disk image that is made now."""
        image = copy.deepcopy(self)
        image.backups = Path(shutil.copytree(self.backups, backups))
        return image
