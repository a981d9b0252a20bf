# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Backups are only stored in the cluster's own restic repository, which may be on a share that is not mounted."""

from __future__ import annotations

import base64
import hashlib
import re
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import RepositoryMissing, SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.repository import (
    check_new_variables,
    ensure_own_repository,
    verify_and_record_store,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic import Restic
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.stored_note import (
    StoreOutcome,
    note_path,
    read_store_outcome,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig
from ansible_collections.quorum.etcd.plugins.module_utils._machine import executables
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_system import write_script
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock

FIRST_ID, SECOND_ID = "a" * 64, "b" * 64
MISSING = "no such file or directory."
ACCEPT = "etcdctl del --prefix /quorum.etcd/repositories/"  # makes the cluster accept any repository


class Etcd:
    """The keys of a cluster, for its members' etcdctl."""

    def __init__(self) -> None:
        self.keys: dict[str, str] = {}
        self.answers = True

    def run_etcdctl(self, command: str, key: str, value: str, *_options: str) -> t.Any:
        if not self.answers:
            raise SnapshotError("etcdctl failed")
        if command == "put":
            self.keys[key] = value
            return {}
        assert (command, key) == ("get", "--prefix")
        found = [pair for pair in self.keys.items() if pair[0].startswith(value)]
        return {
            "kvs": [
                {
                    "key": base64.b64encode(name.encode()),
                    "value": base64.b64encode(content.encode(errors="surrogateescape")),
                }
                for name, content in found
            ]
        }


class Place:
    """A location as a host sees it. ``id`` is the ID of the repository there, or empty if there is none."""

    unread, cache_directory = None, ""

    def __init__(self, place: str, identity: str = "") -> None:
        self.place, self.id = place, identity
        self.masked_place = place

    def identify(self) -> str:
        if not self.id:
            raise RepositoryMissing(MISSING)
        return self.id

    def create(self) -> str:
        self.id = hashlib.sha256(self.place.encode()).hexdigest()
        return self.id


class Member:
    """The host of a member. ``store`` returns whether the host may store a backup."""

    def __init__(self, etcd: Etcd, directory: Path) -> None:
        self.etcd, self.directory = etcd, directory
        self.note = note_path(str(directory), "etcd", "/etc/etcd")
        directory.mkdir()

    def store(self, place: Place, *, new: bool = False) -> bool:
        programs, repository = t.cast("Binaries", self.etcd), t.cast("Restic", place)
        metrics = BackupConfig(cluster="etcd", metrics_dir=str(self.directory))
        try:
            with verify_and_record_store(repository, programs, self.note, metrics=metrics, new=new):
                return True
        except SnapshotError:
            return False

    @property
    def noted(self) -> StoreOutcome:
        return read_store_outcome(self.note)

    @property
    def metrics(self) -> str:
        return "".join(path.read_text() for path in self.directory.glob("etcd_repository_*.prom"))


@pytest.fixture
def members(tmp_path: Path) -> list[Member]:
    etcd = Etcd()
    return [Member(etcd, tmp_path / name) for name in ("first", "second")]


def test_only_the_first_backup_creates_a_repository(members: list[Member]) -> None:
    first, second = members
    share = Place("/mnt/nas")
    assert first.store(share)
    assert second.store(share)
    for member in (first, Member(first.etcd, first.directory / "new machine")):
        unmounted = Place("/mnt/nas")
        assert not member.store(unmounted)
        assert not unmounted.id
        assert re.search(f"/mnt/nas: {MISSING}.*restic init.*{ACCEPT}", member.noted.problem)
    assert first.store(share)
    assert not first.noted.problem


def test_another_repository_at_the_same_location_is_rejected(members: list[Member]) -> None:
    """Such a repository may have been created below an empty mount point."""
    assert members[0].store(Place("/mnt/nas", FIRST_ID))
    assert not members[1].store(Place("/mnt/nas", SECOND_ID))
    assert re.search(f"{SECOND_ID[:8]}.*{ACCEPT}", members[1].noted.problem)
    assert "restic init" not in members[1].noted.problem, "it fails where there is a repository"
    members[0].etcd.keys.clear()
    assert members[1].store(Place("/mnt/nas", SECOND_ID)), "on purpose"


@pytest.mark.parametrize("value", ["\udcff", "", "\x1b[2J", SECOND_ID])
def test_values_of_clients_do_not_stop_backups(members: list[Member], value: str) -> None:
    member, share = members[0], Place("/mnt/nas", FIRST_ID)
    assert member.store(share)
    (key,) = member.etcd.keys
    member.etcd.keys.update({key: value, f"{key}/other": value})
    assert member.store(share)


def test_keys_of_clients_do_not_stop_the_first_backup(members: list[Member]) -> None:
    members[0].etcd.keys["/quorum.etcd/repositories/note"] = "text"
    assert members[0].store(Place("/mnt/nas"))


def test_another_location_is_only_accepted_if_it_has_a_repository(members: list[Member]) -> None:
    first, second = members
    assert first.store(Place("s3:https://store/etcd"))
    assert not first.store(Place("s3:https://stroe/etcd"))
    assert first.store(Place("s3:https://new/etcd", "copied"))
    assert second.store(Place("/disk/of/second", "made by restic init")), "each host may have a repository of its own"


@pytest.mark.parametrize(
    ("directory", "cluster", "instance"),
    [
        pytest.param("replaced", "etcd", "/etc/etcd", id="a new or replaced member, or another etcd_backup_dir"),
        pytest.param("first", "production", "/etc/etcd", id="another etcd_cluster_name"),
        pytest.param("first", "etcd", "/etc/etcd-prod", id="another etcd_service"),
    ],
)
def test_no_host_creates_a_repository_while_the_cluster_has_one_elsewhere(
    members: list[Member], directory: str, cluster: str, instance: str
) -> None:
    """The note of this host is in another file, or on another machine. After two minutes, the mistyped place would be
    as good as the right one.
    """
    first = members[0]
    right = Place("sftp:store:/backup/etcd-prod")
    assert first.store(right)
    other = Member(first.etcd, first.directory.parent / "replaced")
    other.note = note_path(str(first.directory.parent / directory), cluster, instance)
    mistyped = Place("sftp:store:/backup/etcd-prd")
    assert not other.store(mistyped)
    assert not mistyped.id
    assert re.search(f"etcd-prd.*{right.id[:8]}.*restic init", other.noted.problem)
    assert ACCEPT not in other.noted.problem
    assert other.store(right)


def test_a_cluster_that_does_not_answer_may_have_a_repository(members: list[Member]) -> None:
    members[0].etcd.answers = False
    nothing = Place("/mnt/nas")
    assert not members[0].store(nothing)
    assert not nothing.id
    assert members[0].noted.problem.endswith(MISSING), "no remedy is certain"
    assert members[0].store(Place("/mnt/nas", FIRST_ID))


def test_new_variables_are_tested_before_the_first_backup(
    members: list[Member], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Otherwise a wrong password or location would only be noticed at the next backup."""
    member, place = members[0], tmp_path / "restic"
    monkeypatch.setenv("PATH", f"{tmp_path}:/usr/bin:/bin")
    config = BackupConfig("etcd", "", "etcd", str(member.directory), str(member.directory))

    def problem(answer: str, *, check_mode: bool = False) -> str:
        place.write_text(f"#!/bin/sh\necho $1 >>{tmp_path}/calls\n{answer}\n")
        place.chmod(0o755)
        environment = {"RESTIC_REPOSITORY": "/srv/etcd"}
        return check_new_variables(config, environment, t.cast("Binaries", member.etcd), check_mode=check_mode)

    missing = "echo 'Fatal: no config file' >&2; exit 10"
    assert problem(missing) == "", "the first backup creates it"
    assert problem("echo 'Fatal: config or key 5f is damaged' >&2; exit 1") == "", "other members are creating it"
    assert "wrong password" in problem("echo 'Fatal: wrong password or no key found' >&2; exit 12")
    noted = read_store_outcome(note_path(config.directory, "etcd", "etcd"))
    assert (noted.time, "wrong password" in noted.problem) == (0, True), "the status has it, too"
    assert 'etcd_repository_failed{cluster="etcd"} 1' in member.metrics
    opened = 'echo \'{"id": "a"}\''
    read_only = f"[ \"$3\" = --no-lock ] || {{ echo 'Fatal: Access Denied' >&2; exit 1; }}; {opened}"
    assert "Access Denied" in problem(read_only)
    assert problem(read_only, check_mode=True) == "", "check mode writes no lock"
    assert problem(read_only.replace("Access Denied", "repository is already locked")) == ""
    assert problem(opened) == ""
    assert read_store_outcome(note_path(config.directory, "etcd", "etcd")) == StoreOutcome()
    assert member.store(Place("/former", FIRST_ID))
    assert FIRST_ID[:8] in problem(missing, check_mode=True)
    assert not read_store_outcome(note_path(config.directory, "etcd", "etcd")).problem
    assert set((tmp_path / "calls").read_text().split()) == {"cat"}, "nothing was created"


def test_an_emptied_repository_is_only_created_again_on_request(members: list[Member]) -> None:
    emptied = Place("/mnt/nas", FIRST_ID)
    assert all(member.store(emptied) for member in members)
    emptied.id = ""
    assert not members[0].store(emptied)
    assert members[0].store(emptied, new=True)
    assert all(member.store(emptied) for member in members)


def test_the_note_and_the_metrics_have_the_last_success_and_the_last_failure(
    members: list[Member], clock: FakeClock
) -> None:
    (member, _other), share = members, Place("/mnt/nas", FIRST_ID)
    assert member.noted == StoreOutcome()
    assert member.store(share)
    moment = member.noted.time
    assert moment == clock.now
    clock.sleep(60)
    assert f'etcd_repository_stored_timestamp_seconds{{cluster="etcd"}} {moment:.0f}\n' in member.metrics
    assert 'etcd_repository_failed{cluster="etcd"} 0\n' in member.metrics
    share.id = SECOND_ID
    assert not member.store(share)
    assert member.noted.time == moment
    assert 'etcd_repository_failed{cluster="etcd"} 1\n' in member.metrics
    config = BackupConfig("etcd", "", "/etc/etcd", str(member.directory), str(member.directory))
    assert not check_new_variables(config, {}, t.cast("Binaries", member.etcd), check_mode=False)
    assert (member.noted, member.metrics) == (StoreOutcome(moment), "")


def test_a_password_with_an_at_sign_is_masked_and_keeps_its_key(monkeypatch: pytest.MonkeyPatch) -> None:
    etcd = Etcd()
    etcd.keys["/quorum.etcd/repositories/" + hashlib.sha256(b"rest:https://ss@host/").hexdigest()[:16]] = FIRST_ID
    repository = Restic("etcd", {"RESTIC_REPOSITORY": "rest:https://u:p@ss@host/"})
    monkeypatch.setattr(repository, "identify", lambda: SECOND_ID)
    with pytest.raises(SnapshotError, match=f"^rest:https://host/ .*{SECOND_ID[:8]}"):
        ensure_own_repository(repository, t.cast("Binaries", etcd), begun=True)


def test_a_host_that_has_stored_before_creates_no_repository_even_if_the_cluster_remembers_none(
    members: list[Member],
) -> None:
    assert members[0].store(Place("/mnt/nas", FIRST_ID))
    members[0].etcd.keys.clear()
    assert not members[0].store(Place("/mnt/nas"))
    assert ACCEPT in members[0].noted.problem


def test_a_key_with_another_name_is_not_taken_for_a_repository(members: list[Member]) -> None:
    members[0].etcd.keys["/quorum.etcd/repositories/note"] = FIRST_ID
    assert members[0].store(Place("/mnt/nas"))


def test_the_cluster_is_only_written_to_for_a_new_repository() -> None:
    etcd = Etcd()
    programs = mock.Mock(wraps=etcd)

    def count_writes(*, looks: bool = False) -> int:
        programs.reset_mock()
        ensure_own_repository(t.cast("Restic", Place("/mnt/nas", FIRST_ID)), programs, begun=False, looks=looks)
        return [call.args[0] for call in programs.run_etcdctl.call_args_list].count("put")

    assert [count_writes(looks=True), count_writes(), count_writes()] == [0, 1, 0]
    etcd.answers = False
    assert count_writes() == 0


def test_a_missing_repository_is_no_problem_of_new_variables_before_the_cluster_runs() -> None:
    etcd = Etcd()
    etcd.answers = False
    assert (
        ensure_own_repository(t.cast("Restic", Place("/mnt/nas")), t.cast("Binaries", etcd), begun=False, looks=True)
        == ""
    )


@pytest.mark.parametrize(
    ("environment", "mode", "is_reported", "is_recorded"),
    [
        pytest.param({"RESTIC_REPOSITORY": "/srv"}, 0o700, True, True, id="a problem"),
        pytest.param({"RESTIC_REPOSITORY": "/srv"}, 0o777, True, False, id="an unsafe directory"),
        pytest.param({"RESTIC_REPOSITORY": "/srv", "PATH": "/nowhere"}, 0o700, False, False, id="no restic yet"),
        pytest.param({}, 0o700, False, False, id="no repository"),
    ],
)
def test_the_backup_directory_is_only_created_to_record_a_problem(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    environment: dict[str, str],
    mode: int,
    is_reported: bool,
    is_recorded: bool,
) -> None:
    monkeypatch.setenv("PATH", str(write_script(tmp_path / "restic", "").parent))
    monkeypatch.setattr(executables, "USUAL_PATH", "")
    monkeypatch.setattr(Restic, "_run", lambda *_arguments: (12, "", "Fatal: wrong password"))
    tmp_path.chmod(mode)
    config = BackupConfig(directory=str(tmp_path / "backups"), metrics_dir="", cluster="etcd", config_dir="etcd")
    problem = check_new_variables(config, environment, t.cast("Binaries", Etcd()), check_mode=False)
    assert (bool(problem), (tmp_path / "backups").exists()) == (is_reported, is_recorded)


def test_a_value_that_is_no_repository_id_does_not_stop_another_host(members: list[Member]) -> None:
    share = Place("/mnt/nas", FIRST_ID)
    assert members[0].store(share)
    members[0].etcd.keys = dict.fromkeys(members[0].etcd.keys, "text")
    assert members[1].store(share)
