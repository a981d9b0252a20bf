# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Calls of restic, and their error messages."""

from __future__ import annotations

import contextlib
import json
import re
import shutil
import subprocess
import time
import types
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import RepositoryMissing, SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic import Restic
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic_entries import (
    stored_numbers,
    tagged_branches,
    tagged_cluster_ids,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic_program import (
    ResticProgram,
    parse_json_output,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.own_backups import OwnBackups
from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import format_timestamp
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Refused
from ansible_collections.quorum.etcd.plugins.module_utils._core.lineage import WantedCluster
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_system import write_script
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried
from ansible_collections.quorum.etcd.tests.unit.support.stored_snapshots import DAY, write

OWN = WantedCluster(("c1",))


def test_restic_gives_back_the_newest_snapshot_of_hosts_in_different_time_zones(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    listed = [
        {
            "id": one,
            "time": moment,
            "tags": ["quorum.etcd", "cluster=c1"],
            "paths": [f"/b/etcd-{stamp}-{one}.db", f"/b/etcd-{stamp}-{one}.db.json"],
        }
        for one, moment, stamp in (
            ("london", "2026-12-20T19:16:07.98Z", "20261220T191607Z"),
            ("frankfurt", "2026-12-20T20:16:04.05+01:00", "20261220T191604Z"),
        )
    ]
    (tmp_path / "listed").write_text(json.dumps(listed))
    write(tmp_path, 5)
    program = tmp_path / "restic"
    stats = """stats) echo '[0:00] 100.00%  2 / 2 index files loaded'; echo '{"total_size": 4194304}';;"""  # as 0.19.0
    program.write_text(
        f'#!/bin/sh\ncd {tmp_path}\necho "$@" >>calls\ncase $1 in snapshots) cat listed;; {stats} esac\n'
    )
    program.chmod(0o755)
    assert OwnBackups(OWN, "etcd", {}, str(program)).fetch(str(tmp_path)).time == 5
    assert "restore --no-lock london " in (tmp_path / "calls").read_text()
    (tmp_path / "calls").unlink()
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: types.SimpleNamespace(free=6 << 20))
    with pytest.raises(Refused, match=" 328 MiB"):
        OwnBackups(OWN, "etcd", {}, str(program)).fetch(str(tmp_path))
    assert "restore" not in (tmp_path / "calls").read_text(), "a member has the same disk"

    def free() -> None:
        monkeypatch.undo()
        OwnBackups(OWN, "etcd", {}, str(program)).fetch(str(tmp_path))

    tried(lambda: OwnBackups(OWN, "etcd", {}, str(program)).fetch(str(tmp_path)), free)


@pytest.mark.parametrize(("days", "forgotten"), [((9000, 8, 7, 6), "6"), ((20, 18, 15, 12.5, 5), "12.5 5")])
def test_a_clock_that_is_far_ahead_empties_no_restic_repository(
    tmp_path: Path, days: t.Sequence[float], forgotten: str
) -> None:
    stamps = {str(day): time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(day * DAY)) for day in days}
    listed = [
        {"id": day, "tags": ["quorum.etcd", "cluster=c1"], "paths": [f"/b/etcd-{stamp}-n1.db"]}
        for day, stamp in stamps.items()
    ]
    (tmp_path / "listed").write_text(json.dumps(listed))
    program = tmp_path / "restic"
    program.write_text(f'#!/bin/sh\ncd {tmp_path}\necho "$@" >>calls\n[ "$1" != snapshots ] || cat listed\n')
    program.chmod(0o755)
    Restic("etcd", {}, str(program)).store(write(tmp_path, days[0] * DAY), 7 * DAY)
    assert f"forget {forgotten}\n" in (tmp_path / "calls").read_text()


def test_an_append_only_repository_accepts_backups_and_is_pruned_once_a_day(tmp_path: Path) -> None:
    """Another machine prunes such a repository, and must not be locked out each hour."""
    program, day = tmp_path / "restic", 20
    program.write_text(
        f'#!/bin/sh\ncd {tmp_path}\necho "$1" >>calls\n'
        "case $1 in snapshots) cat listed;; forget) echo 'Fatal: blob not removed: 403' >&2; exit 1; esac\n"
    )
    program.chmod(0o755)
    moments = [day * DAY + 3600 * hour for hour in (0, 1)]
    outcomes = []
    for newest in range(2):
        taken = [5 * DAY, (day - 1) * DAY, *moments[: newest + 1]]
        listed = [
            {
                "id": str(moment),
                "tags": ["quorum.etcd", "cluster=c1"],
                "paths": [f"/b/etcd-{format_timestamp(moment)}-n1.db"],
            }
            for moment in taken
        ]
        (tmp_path / "listed").write_text(json.dumps(listed))
        outcomes.append(Restic("etcd", {}, str(program)).store(write(tmp_path, moments[newest]), 7 * DAY))
    assert re.search("restic forget.* 403", str(outcomes[0]))
    assert outcomes[1] is None
    assert (tmp_path / "calls").read_text().split().count("forget") == 1, "it locks out other clusters"


def test_errors_of_restic_have_no_secrets(tmp_path: Path) -> None:
    program = tmp_path / "restic"
    program.write_text("#!/bin/sh\necho 'Fatal: http://u:sesame@h/: no /srv/etcd: key etcd' >&2\nexit 1\n")
    program.chmod(0o755)
    secrets = {"RESTIC_REPOSITORY": "rest:http://u:sesame@h/", "RESTIC_PASSWORD": "etcd", "RESTIC_PASSWORD_FILE": "key"}
    with pytest.raises(SnapshotError, match=r": http://u:\*{3}@h/: no /srv/etcd: key \*{3}\."):
        OwnBackups(OWN, "etcd", secrets, str(program)).fetch(str(tmp_path))


@pytest.mark.parametrize(
    ("version", "code", "reason", "is_missing"),
    [
        ("0.14.0", 1, "stat /srv/etcd/config: no such file or directory", True),
        ("0.14.0", 1, "Lstat: file does not exist", True),
        ("0.14.0", 1, "<config/> does not exist", True),
        ("0.14.0", 1, "Stat: The specified key does not exist", True),
        ("0.14.0", 1, "Stat: The specified bucket does not exist", True),
        ("0.14.0", 1, "Stat: The Access Key Id you provided does not exist in our records", False),
        ("0.14.0", 1, "Stat: Access Denied", False),
        ("0.14.0", 1, "dial tcp 127.0.0.1:8404: connect: connection refused", False),
        ("0.14.0", 1, "x509: certificate signed by unknown authority", False),
        ("unknown", 1, "Lstat: file does not exist", True),
        ("0.17.3", 1, "open /etc/restic/ca.crt: no such file or directory", False),
        ("0.17.3", 10, "repository does not exist", True),
    ],
)
def test_a_repository_that_cannot_be_opened_is_not_missing(
    tmp_path: Path, version: str, code: int, reason: str, is_missing: bool
) -> None:
    """restic asks whether there is a repository after any error."""
    program = tmp_path / "restic"
    question = f"Fatal: unable to open config file: {reason}\nIs there a repository at the following location?"
    program.write_text(
        f"#!/bin/sh\n[ $1 != version ] || {{ echo restic {version} compiled with go; exit; }}\n"
        f"echo '{question}' >&2\nexit {code}\n"
    )
    program.chmod(0o755)
    with pytest.raises(SnapshotError, match=reason) as caught:
        Restic("etcd", {}, str(program)).identify()
    assert isinstance(caught.value, RepositoryMissing) == is_missing


def test_the_answer_of_the_back_end_is_part_of_the_reason(tmp_path: Path) -> None:
    """restic 0.14 ends with a stack trace and the step that failed."""
    (tmp_path / "said").write_text(
        "Save(<lock/15>) returned error, retrying after 15.39s: client.PutObject: Access Denied for sesame.\n"
        "restic/internal/backend/s3.(*Backend).Save\n\trestic/internal/backend/s3/s3.go:307\n"
        "unable to create lock in backend\n"
    )
    program = tmp_path / "restic"
    program.write_text(f"#!/bin/sh\ncat {tmp_path}/said >&2\nexit 1\n")
    program.chmod(0o755)
    with pytest.raises(SnapshotError, match=r"backend: client.PutObject: Access Denied for \*{3}\.$"):
        Restic("etcd", {"AWS_SECRET_ACCESS_KEY": "sesame"}, str(program)).store(write(tmp_path, 5), 0)


def test_the_step_that_failed_is_named_once(tmp_path: Path) -> None:
    """If an S3 server denies a request, restic 0.14 may end with the name of that request."""
    (tmp_path / "said").write_text(
        "Remove(<snapshot/15>) returned error, retrying after 15.39s: client.RemoveObject: Access Denied.\n"
        "client.RemoveObject\n"
    )
    program = tmp_path / "restic"
    program.write_text(f"#!/bin/sh\ncat {tmp_path}/said >&2\nexit 1\n")
    program.chmod(0o755)
    with pytest.raises(SnapshotError, match=r" failed: client.RemoveObject: Access Denied\.$"):
        Restic("etcd", {}, str(program)).store(write(tmp_path, 5), 0)


@pytest.mark.parametrize(("init_seconds", "other_host_seconds"), [(0.1, 4.0), (10.0, 40.0)], ids=["idle", "busy"])
def test_a_new_repository_is_only_read_once_no_other_host_can_be_creating_it(
    monkeypatch: pytest.MonkeyPatch, clock: FakeClock, init_seconds: float, other_host_seconds: float
) -> None:
    """The host that writes the configuration last decides the repository's ID."""
    replaced_at = clock.now + other_host_seconds

    def run(_self: Restic, command: str, *_words: str) -> tuple[int, str, str]:
        clock.now += init_seconds if command == "init" else 0
        return 0, json.dumps({"id": "own" if clock.now < replaced_at else "other"}), ""

    monkeypatch.setattr(Restic, "_run", run)
    assert Restic("etcd", {}).create() == "other"


@pytest.mark.parametrize("stderr", [None, b"Stat(<config/>) returned error, retrying after 1.4s: ENOTDIR"])
def test_a_stalled_call_names_the_location_and_the_last_answer(
    monkeypatch: pytest.MonkeyPatch, stderr: bytes | None
) -> None:
    def stall(command: list[str], patience: float, **_options: object) -> t.NoReturn:
        raise subprocess.TimeoutExpired(command, patience, stderr=stderr)

    monkeypatch.setattr(f"{ResticProgram.__module__}.run_until_stalled", stall)
    repository = Restic("etcd", {"RESTIC_REPOSITORY": "rest:https://u:open@sesame@host:8000/a@b"}, silence=7)
    with pytest.raises(SnapshotError, match=r": rest:https://host:8000/a@b .* 7 s") as raised:
        repository.identify()
    assert ("ENOTDIR" in raised.value.message) == bool(stderr)


def test_a_proxy_in_the_variables_replaces_that_of_the_login(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("https_proxy", "http://login:1")
    program = tmp_path / "restic"
    program.write_text('#!/bin/sh\necho "login: $https_proxy, variables: $HTTPS_PROXY" >&2\nexit 1\n')
    program.chmod(0o755)
    with pytest.raises(SnapshotError, match="login: http://login:1, variables:"):
        OwnBackups(OWN, "etcd", {}, str(program)).fetch(str(tmp_path))
    with pytest.raises(SnapshotError, match="login: , variables: http://own:2"):
        OwnBackups(OWN, "etcd", {"HTTPS_PROXY": "http://own:2"}, str(program)).fetch(str(tmp_path))


@pytest.mark.parametrize(
    ("user", "password"), [("u", "open@sesame"), ("u", "open:sesame"), ("u@example.org", "sesame")]
)
def test_a_password_in_a_url_is_masked_completely(tmp_path: Path, user: str, password: str) -> None:
    program = tmp_path / "restic"
    program.write_text('#!/bin/sh\necho "Fatal: cannot open $RESTIC_REPOSITORY" >&2\nexit 1\n')
    program.chmod(0o755)
    environment = {"RESTIC_REPOSITORY": f"rest:https://{user}:{password}@host:8000/a@b"}
    with pytest.raises(SnapshotError) as failure:
        Restic("etcd", environment, str(program)).identify()
    assert f"cannot open rest:https://{user}:***@host:8000/a@b" in str(failure.value)
    assert Restic("etcd", environment).masked_place == "rest:https://host:8000/a@b"


def test_the_place_that_is_hashed_for_the_etcd_key_is_the_same_as_in_earlier_releases() -> None:
    assert Restic("etcd", {"RESTIC_REPOSITORY": "rest:https://u:p@ss@host/"}).place == "rest:https://ss@host/"


def test_a_missing_password_file_is_not_a_missing_repository(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Restic, "_run", lambda *_arguments: (1, "", "Fatal: open /key: no such file or directory"))
    with pytest.raises(SnapshotError, match="/key") as raised:
        Restic("etcd", {}).identify()
    assert not isinstance(raised.value, RepositoryMissing)


def test_a_location_file_is_only_read_without_a_location(tmp_path: Path) -> None:
    environment = {"RESTIC_REPOSITORY_FILE": str(tmp_path / "missing")}
    assert Restic("etcd", {**environment, "RESTIC_REPOSITORY": "/srv"}).place == "/srv"
    assert Restic("etcd", {}).place == ""
    with pytest.raises(SnapshotError, match=r"RESTIC_REPOSITORY_FILE.*missing"):
        assert not Restic("etcd", environment).place


def test_a_missing_restic_is_named() -> None:
    with pytest.raises(SnapshotError, match="/nowhere/restic"):
        Restic("etcd", {}, "/nowhere/restic").identify()


@pytest.mark.parametrize(
    ("stderr", "reason"),
    [
        ("Fatal: wrong password\nRead the manual.\n", "wrong password."),
        (
            "Load returned error, retrying after 1s: timeout\nrepository is already locked\nstorage ID a1\n",
            "repository is already locked.",
        ),
        ("Load returned error, retrying after 1s: timeout\nFatal: cannot load: timeout\n", "cannot load: timeout."),
        ("Fatal: the password (  ) is wrong", "the password (  ) is wrong."),
    ],
)
def test_the_reason_for_a_failure_is_extracted_from_stderr(
    monkeypatch: pytest.MonkeyPatch, stderr: str, reason: str
) -> None:
    monkeypatch.setattr(Restic, "_run", lambda *_arguments: (1, "", stderr))
    with pytest.raises(SnapshotError) as raised:
        Restic("etcd", {"RESTIC_PASSWORD": ""}).identify()
    assert raised.value.message.partition(": ")[2] == reason


def test_output_without_json_is_an_error() -> None:
    with pytest.raises(SnapshotError, match="banner"):
        parse_json_output("banner")


def test_an_entry_without_tags_and_excludes_has_no_history() -> None:
    """restic leaves out empty lists."""
    assert (tagged_cluster_ids({}), tagged_branches({}), stored_numbers({})) == ((), (), ())


def test_remedy_for_a_restic_that_is_too_old(tmp_path: Path) -> None:
    old, new = tmp_path / "old", tmp_path / "new"
    write_script(old, "echo restic 0.11.0; echo 'Fatal: unsupported repository version' >&2; exit 1")
    write_script(new, """echo '{"id": "a1"}'""")
    attempt, way = (Restic("etcd", {}, str(program)).identify for program in (old, new))
    tried(attempt, way, mentions=["0.14"])


def test_an_error_in_json_is_unwrapped(tmp_path: Path) -> None:
    error = json.dumps({"message_type": "exit_error", "code": 12, "message": "Fatal: wrong password\nRead the manual."})
    (tmp_path / "said").write_text(error)
    write_script(tmp_path / "restic", f"cat {tmp_path}/said >&2; exit 12")
    with pytest.raises(SnapshotError, match=r"failed: wrong password\.$"):
        Restic("etcd", {}, str(tmp_path / "restic")).list_entries()


@pytest.mark.parametrize(
    ("answer", "failure_count", "is_writable"),
    [
        ("The specified key does not exist.", 1, True),
        ("The specified key does not exist.", 9, False),
        ("Access Denied.", 1, False),
    ],
)
def test_the_lock_of_another_host_that_disappears_does_not_fail_the_write_test(
    monkeypatch: pytest.MonkeyPatch, answer: str, failure_count: int, is_writable: bool
) -> None:
    results = iter([*[(1, "", f"Fatal: s3:host has not answered for 20 s: {answer}")] * failure_count, (0, "", "")])
    monkeypatch.setattr(ResticProgram, "_run", lambda *_arguments: next(results))
    with contextlib.nullcontext() if is_writable else pytest.raises(SnapshotError, match=answer):
        Restic("etcd", {"RESTIC_REPOSITORY": "s3:host"}, "/bin/false").verify_writable()
