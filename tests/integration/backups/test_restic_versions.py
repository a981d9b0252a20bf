# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test unreadable entries, locks, pruning and error messages with the oldest, the usual and the newest restic."""

from __future__ import annotations

import dataclasses
import os
import shutil
import time
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic import Restic
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic_cache import clean_cache
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.log_pruning import Uploader, prune_logs
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.own_backups import OwnBackups
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import archive_directory
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.stored_logs import store_archive
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import WantedCluster
from ansible_collections.quorum.etcd.tests.integration.rest_server import RestServer
from ansible_collections.quorum.etcd.tests.integration.restic_repository import create_repository
from ansible_collections.quorum.etcd.tests.integration.support import restic_of
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_wal import ArchivedMember
from ansible_collections.quorum.etcd.tests.unit.support.stored_snapshots import DAY


@dataclasses.dataclass
class Lab:
    """A repository, and a member that stores its backups there."""

    directory: Path
    program: str
    variables: dict[str, str]
    member: ArchivedMember

    @property
    def repository(self) -> Path:
        return self.directory / "repository"

    def open(self, *skipped: str, cache: str = "", **changes: str) -> OwnBackups:
        """Return access from a host with the named cache, or else from a new host."""
        variables = {**self.variables, "RESTIC_CACHE_DIR": str(self.directory / (cache or os.urandom(4).hex()))}
        return OwnBackups(
            WantedCluster(("c1",)), "etcd", {**variables, **changes}, self.program, skipped_entries=skipped
        )

    def store_snapshot(self, age_days: float, keep_days: float = 0) -> str | None:
        self.member.put_times(len(self.member.entries))
        return self.open().store(self.member.save_snapshot(time.time() - age_days * DAY), keep_days * DAY)

    def store_archive(self, repository: Restic) -> None:
        self.member.archive(time.time())
        directory = archive_directory(str(self.member.backups), "etcd")
        store_archive(repository, directory, [self.member.chain], ["c1"], repository.list_entries())

    def fetch_revision(self, *skipped: str, **changes: str) -> int:
        return self.open(*skipped, **changes).fetch(str(self.directory / os.urandom(4).hex())).revision

    def list_files(self, kind: str) -> list[Path]:
        return sorted((self.repository / kind).iterdir(), key=lambda path: path.stat().st_mtime_ns)


@pytest.fixture(
    params=["bookworm", pytest.param("bullseye", marks=pytest.mark.soak), pytest.param("sid", marks=pytest.mark.soak)]
)
def lab(request: pytest.FixtureRequest, tmp_path: Path) -> Lab:
    variables = create_repository(tmp_path / "repository", "a $secret", version=1)
    return Lab(tmp_path, restic_of(request.param), variables, ArchivedMember(tmp_path / "backups"))


def test_a_damaged_entry_stops_restores_and_pruning_but_not_backups(lab: Lab) -> None:
    for age_days in (9, 5, 1):
        lab.store_snapshot(age_days)
    newest = lab.list_files("snapshots")[-1]
    newest.unlink()
    newest.write_bytes(b"damaged")
    with pytest.raises(SnapshotError, match=f"etcd_restore_skip_entries={newest.name[:8]}"):
        lab.fetch_revision()
    assert lab.fetch_revision(newest.name[:8]) == 3

    assert newest.name[:8] in str(lab.store_snapshot(0, keep_days=6))
    lab.store_archive(lab.open())
    assert len(lab.list_files("snapshots")) == 5

    newest.unlink()
    assert lab.fetch_revision() == 5


@pytest.mark.soak  # restic before 0.17 retries for 45 seconds
@pytest.mark.parametrize("denied", ["newest entry", "list"])
def test_a_restore_returns_no_older_data_if_the_server_denies_a_request(lab: Lab, denied: str) -> None:
    for age_days in (2, 1):
        lab.store_snapshot(age_days)
    name = lab.list_files("snapshots")[-1].name if denied == "newest entry" else ""
    with RestServer(lab.repository) as server:
        server.denied = f"GET /snapshots/{name}$"
        with server.running(), pytest.raises(SnapshotError, match=name[:8] or "cannot list") as raised:
            lab.fetch_revision(RESTIC_REPOSITORY=server.location)
    assert raised.value.remedy


def test_pruning_merges_the_index_and_other_hosts_clean_their_caches(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    for limit in ("_MAX_INDEX_FILES", "_MAX_INDEX_FILES_BEFORE_0_12"):
        monkeypatch.setattr(f"{Restic.__module__}.{limit}", 0)
    uploader, other = lab.open(cache="uploader"), lab.open()
    for _upload in range(3):
        lab.store_archive(uploader)
    prune_logs(other, other.list_entries(), Uploader("2f", "c1"), 0)
    clean_cache(uploader, uploader.identify())
    (entry,) = lab.list_files("snapshots")
    assert [path.name for path in lab.directory.glob("uploader/*/snapshots/*/*")] == [entry.name]
    assert len(lab.list_files("index")) == 1
    (archive,) = lab.open().open_logs(str(lab.directory / "fetched"), "c1")
    wanted = archive.chains[0].pieces[-1]
    archive.fetch([wanted])
    assert list(map(str, lab.directory.glob("fetched/**/*.gz"))) == [wanted.path]


def test_an_error_has_restics_reason_as_plain_text(lab: Lab) -> None:
    with pytest.raises(SnapshotError, match=r"failed: wrong password or no key found\.$"):
        lab.fetch_revision(RESTIC_PASSWORD="other")


@pytest.mark.soak
def test_the_key_of_a_concurrent_creation_is_removed_unless_there_are_backups(lab: Lab) -> None:
    (own_key,) = lab.list_files("keys")
    while True:
        other = create_repository(lab.directory / os.urandom(4).hex(), lab.variables["RESTIC_PASSWORD"], version=1)
        (key,) = Path(other["RESTIC_REPOSITORY"], "keys").iterdir()
        # Before restic 0.14, the search can only distinguish keys by the first two digits of their random IDs.
        if key.name[:2] != own_key.name[:2]:
            break
    shutil.copy(key, lab.repository / "keys")
    # restic tries the keys in the order of the directory, so one of the two configurations is blocked.
    if not lab.open()._find_blocking_key():
        (lab.repository / "config").write_bytes(Path(other["RESTIC_REPOSITORY"], "config").read_bytes())

    entry = lab.repository / "snapshots" / (64 * "a")
    entry.write_bytes(b"encrypted with either key")
    with pytest.raises(SnapshotError, match=Restic.OTHER_KEY):
        lab.open().resume_creation()
    assert len(lab.list_files("keys")) == 2

    entry.unlink()
    assert lab.open().resume_creation()
    assert len(lab.list_files("keys")) == 1


@pytest.mark.soak
def test_a_restic_that_is_too_old_for_the_repository_is_named(tmp_path: Path) -> None:
    variables = create_repository(tmp_path / "repository", "secret")
    with pytest.raises(SnapshotError, match=r"restic 0\.11 on .* too old.*0\.14"):
        Restic("etcd", variables, restic_of("bullseye")).identify()
