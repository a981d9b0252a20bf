# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Clusters that share a real restic repository."""

from __future__ import annotations

import concurrent.futures
import contextlib
import dataclasses
import json
import os
import socket
import subprocess
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import (
    RepositoryMissing,
    Snapshot,
    SnapshotError,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic import Restic
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic_entries import (
    stored_numbers,
    tagged_cluster_ids,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.own_backups import OwnBackups
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import WantedCluster
from ansible_collections.quorum.etcd.tests.integration.restic_repository import create_repository
from ansible_collections.quorum.etcd.tests.integration.support import debian_program
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_6

DAY = 86400.0


OWN = WantedCluster(("c1",))


@pytest.fixture
def where(tmp_path: Path) -> dict[str, str]:
    return {"RESTIC_REPOSITORY": str(tmp_path / "repository"), "RESTIC_PASSWORD": "a $secret"}


@pytest.fixture
def repository(where: dict[str, str]) -> OwnBackups:
    """Return an existing, empty repository."""
    create_repository(Path(where["RESTIC_REPOSITORY"]), where["RESTIC_PASSWORD"])
    return OwnBackups(OWN, "etcd", where, debian_program("restic"), patience=60)


def snapshot_of(directory: Path, cluster: str, moment: float) -> Snapshot:
    """Create a fake snapshot with random content, and its description file."""
    directory.mkdir(exist_ok=True)
    path = directory / f"{cluster}-{time.strftime('%Y%m%dT%H%M%SZ', time.gmtime(moment))}-n1.db"
    path.write_bytes(os.urandom(1000))
    snapshot = Snapshot(str(path), cluster, "c1", "n1", ETCD_3_6, 7, float(int(moment)), 1000)
    Path(f"{path}.json").write_text(json.dumps(dataclasses.asdict(snapshot)))
    return snapshot


def lock(where: t.Mapping[str, str], check: t.Callable[[], object] | None = None) -> Path:
    """Leave a stale lock in the repository, and return the lock file.

    This simulates a host that is switched off during ``restic check``.
    """
    locks = Path(where["RESTIC_REPOSITORY"], "locks")
    command, environment = [debian_program("restic"), "check"], {**os.environ, **where}

    def check_elsewhere() -> None:
        subprocess.run(command, env=environment, stdout=subprocess.DEVNULL, check=True)

    while True:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            checking = pool.submit(check or check_elsewhere)
            while not checking.done():
                for path in (path for path in locks.iterdir() if "-tmp-" not in path.name):  # skip incomplete files
                    with contextlib.suppress(FileNotFoundError):
                        text = path.read_bytes()
                        checking.result()
                        path.write_bytes(text)
                        return path
                time.sleep(0.01)


@pytest.mark.soak
def test_clusters_create_a_repository_at_the_same_time(tmp_path: Path, where: dict[str, str]) -> None:
    """Each ``restic init`` adds a key, but only one key fits. Unhandled, that makes the repository unreadable."""
    now = time.time()
    clusters = [f"cluster{number}" for number in range(3)]
    repositories = {cluster: OwnBackups(OWN, cluster, where, debian_program("restic")) for cluster in clusters}
    with concurrent.futures.ThreadPoolExecutor() as pool:
        assert len(set(pool.map(lambda one: repositories[one].create(), clusters))) == 1
        list(pool.map(lambda one: repositories[one].store(snapshot_of(tmp_path / one, one, now), DAY), clusters))
    for cluster, repository in repositories.items():
        assert repository.fetch(str(tmp_path / f"fetched-{cluster}")).cluster == cluster


def run_manual(where: dict[str, str], beginning: str, cluster: str = "") -> None:
    """Run the commands in docs/reference/restic-repository.md whose lines start with ``beginning``."""
    manual = Path(__file__).parents[3].joinpath("docs", "reference", "restic-repository.md").read_text()
    commands = [line[2:] for line in manual.splitlines() if line.startswith(beginning)]
    assert commands
    jq = Path(debian_program("jq", library="libjq1 libonig5"))
    path = f"{os.path.dirname(debian_program('restic'))}:{jq.parent}:{os.environ['PATH']}"
    libraries = ":".join(map(str, jq.parents[1].glob("lib/*-linux-gnu")))
    subprocess.run(
        ["bash", "-ec", "\n".join(commands).replace("2ae5f1c40c3ad4e5", cluster)],
        env={**os.environ, **where, "PATH": path, "LD_LIBRARY_PATH": libraries},
        check=True,
    )


def test_a_trusted_machine_removes_what_members_may_not(
    tmp_path: Path, where: dict[str, str], repository: OwnBackups
) -> None:
    """Uploads of the last day stay, even behind a forged upload. So does the last upload of each timeline."""
    repository.store(snapshot_of(tmp_path / "0", "etcd", time.time()), 0)
    for number, (age_days, timeline) in enumerate([(4, "2"), (3, "2"), (3, "1"), (0.5, "1"), (0, "1"), (-400, "1")]):
        stored_at = time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(time.time() - age_days * DAY))
        tags = ("--tag", "quorum.etcd.log", "--tag", f"timeline={timeline}")
        options = ("--host", "etcd", "--time", stored_at, "--exclude", f"quorum.etcd.state={number}")
        repository._run_with_lock_retries("backup", *tags, *options, str(tmp_path / "0"))
    run_manual(where, "$ restic forget --group-by")
    listing = repository.list_entries()
    assert (len(listing.snapshots), sorted(map(stored_numbers, listing.logs))) == (1, [(1,), (3,), (4,), (5,)])


def test_the_backups_of_a_destroyed_cluster_are_removed(
    tmp_path: Path, where: dict[str, str], repository: OwnBackups
) -> None:
    """The test uses the command in the manual. The backups of a predecessor, a successor and a namesake stay."""
    kept = [("etcd", ("c1",)), ("etcd", ("c3", "c2", "c1")), ("events", ("c2",))]
    for number, (cluster, ids) in enumerate([*kept, ("etcd", ("c2", "c1"))]):
        snapshot = snapshot_of(tmp_path / str(number), cluster, time.time())
        own = Restic(cluster, where, debian_program("restic"))
        own.store(dataclasses.replace(snapshot, cluster_id=ids[0], former_ids=ids[1:]), 0)
        own.store_log(str(tmp_path / str(number)), "m1", ids)
    repository._run_with_lock_retries("backup", "--host", "etcd", str(tmp_path / "0"))  # an entry without tags
    run_manual(where, "$ restic forget --prune", cluster="c2")
    left = json.loads(repository._run_with_lock_retries("snapshots", "--json"))
    assert sorted((entry["hostname"], tagged_cluster_ids(entry)) for entry in left) == sorted([*kept * 2, ("etcd", ())])


def test_an_unusable_repository_is_reported_with_restics_reason(
    tmp_path: Path, where: dict[str, str], repository: OwnBackups
) -> None:
    (tmp_path / "file").touch()
    (tmp_path / "place").write_text(where["RESTIC_REPOSITORY"] + "\n")
    named = {"RESTIC_REPOSITORY": "", "RESTIC_REPOSITORY_FILE": str(tmp_path / "place")}
    assert Restic("etcd", {**where, **named}, debian_program("restic")).identify() == repository.identify()
    for changes, reason in (
        ({"RESTIC_PASSWORD": "other"}, "wrong password"),
        ({"RESTIC_REPOSITORY": str(tmp_path / "file" / "repository")}, "not a directory"),
        ({"RESTIC_REPOSITORY": str(tmp_path / "elsewhere")}, "no such file or directory"),
    ):
        with pytest.raises(SnapshotError, match=reason) as caught:
            Restic("etcd", {**where, **changes}, debian_program("restic"), silence=5).identify()
        assert isinstance(caught.value, RepositoryMissing) == reason.startswith("no such file")
    assert not (tmp_path / "elsewhere").exists()


def test_a_silent_server_times_out_without_showing_its_password() -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        where = {
            "RESTIC_REPOSITORY": f"rest:http://u:secret@127.0.0.1:{silent.getsockname()[1]}/",
            "RESTIC_PASSWORD": "x",
        }
        with pytest.raises(SnapshotError, match=r"rest:http://127.0.0.1:\d+/ .* 2 s"):
            Restic("etcd", where, debian_program("restic"), silence=2).identify()


def test_a_cluster_waits_for_one_that_has_locked_the_repository(
    tmp_path: Path, where: dict[str, str], repository: OwnBackups, monkeypatch: pytest.MonkeyPatch
) -> None:
    now = time.time()
    snapshots = [snapshot_of(tmp_path / f"{age}", "etcd", now - age * DAY) for age in (5, 0)]
    repository.store(snapshots[0], 0)
    other = lock(where)
    with pytest.raises(SnapshotError, match="already locked"):
        Restic("etcd", where, debian_program("restic"), patience=0).store(snapshots[1], DAY)
    assert repository.fetch(str(tmp_path / "fetched")).time == snapshots[0].time, "reading needs no lock"
    run_restic = repository._run

    def unlock_after_a_failure(*words: str, **options: t.Any) -> tuple[int, str, str]:
        code, output, problem = run_restic(*words, **options)
        if code:
            other.unlink()
        return code, output, problem

    monkeypatch.setattr(repository, "_run", unlock_after_a_failure)
    repository.store(snapshots[1], 0)
    assert not other.exists(), "the first attempt has found the lock"
    again = OwnBackups(OWN, "etcd", where, debian_program("restic"))
    assert again.fetch(str(tmp_path / "again")).time == snapshots[1].time


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give restic its own hostname")
def test_the_lock_of_a_killed_restic_is_removed_at_once(tmp_path: Path, repository: OwnBackups) -> None:
    """The previous test covers the lock of another host with the same name, which restic would mistake for its own."""
    own = lock({"RESTIC_REPOSITORY": repository.place}, lambda: repository._run_with_lock_retries("check"))
    repository.store(snapshot_of(tmp_path, "etcd", time.time()), 0)  # fails if the lock is not removed
    assert not own.exists()
