# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test updates that move a member's data. The fake server appends to its WAL at each start."""

from __future__ import annotations

import dataclasses
import errno
import os
import shutil
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import (
    QuorumError,
    Refused,
    ServerFailed,
    ServiceError,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedData, Supervisor
from ansible_collections.quorum.etcd.plugins.module_utils._deployment import relocation
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import MOVE_HISTORY
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.move_history import find_moved_data
from ansible_collections.quorum.etcd.plugins.module_utils._rollout import relocate
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.context import UpdateRequest
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.unadopt import Unadoption
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.update import ServerUpdate
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import (
    ME,
    THEIRS,
    Etcd,
    FakeKeepers,
    FakeLock,
    Host,
    Killed,
    check,
    expect_rollback,
    request_for,
    running,
    update,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


class Member(Host):
    """A fake host with real data files, which asserts at each start that the server finds its complete WAL."""

    def __init__(self, root: Path) -> None:
        super().__init__(root)
        self.starts = 0

    def log_of(self, environment: t.Mapping[str, str]) -> Path:
        data = Path(environment.get("ETCD_DATA_DIR") or f"{self.root}/{self.former_data}")
        return Path(environment.get("ETCD_WAL_DIR") or data / "member" / "wal") / "0.wal"

    def _run(self) -> None:
        super()._run()
        log = self.log_of(running(self).environment)
        assert log.read_text() == "+" * self.starts, "the server starts with an outdated log"
        self.starts += 1
        log.write_text("+" * self.starts)

    def data(self, path: str, wal_path: str | None) -> ObservedData:
        wal = wal_path or f"{path}/member/wal"
        found = os.path.exists(f"{wal}/0.wal")
        return ObservedData(path, wal, "initialised" if found else "absent", ME if found else "", "cc" if found else "")


@pytest.fixture(params=[False, True], ids=["linked", "copied"])
def member(tmp_path: Path, request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Member:
    """Return a running member that has its data in ``data``."""
    made = Member(tmp_path)
    for name in ("snap/db", "wal/0.wal"):
        path = tmp_path / "data" / "member" / name
        path.parent.mkdir(parents=True, mode=0o700)
        path.write_text("")
    update(made, moved(made, "data"))
    if request.param:
        monkeypatch.setattr(relocation, "_mount_point", lambda path: "/ssd" if "ssd" in path else "/")
        monkeypatch.setattr(os, "link", lambda *_paths, **_options: os.stat("/none"))
    return made


def moved(host: Host, data: str, wal: str = "", **settings: str) -> UpdateRequest:
    places = {"ETCD_DATA_DIR": f"{host.root}/{data}", **({"ETCD_WAL_DIR": f"{host.root}/{wal}"} if wal else {})}
    return request_for(host, settings={**places, **settings}, data_dir=places["ETCD_DATA_DIR"])


def test_wal_moves_to_its_own_directory_and_back(member: Member) -> None:
    request = moved(member, "data", "ssd/wal")
    foretold = check(member, request).actions
    done = update(member, request).actions
    assert foretold[0] == done[0]
    assert done[0].startswith(f"move {member.root}/data/member/wal to {member.root}/ssd/wal")
    assert not update(member, request).changed
    assert not (member.root / "data" / "member" / "wal").exists()
    update(member, moved(member, "data"))
    assert member.starts == 3


def test_the_previous_directories_of_all_moves_are_searched(member: Member) -> None:
    assert not os.path.exists(member.files.path(MOVE_HISTORY))
    update(member, moved(member, "ssd"))
    update(member, moved(member, "last"))
    older = [member.root / f"{name}.aside-20270101T000000Z" for name in ("data", "ssd")]
    for path in older:
        (path / "member").mkdir(parents=True)
    assert {Path(found.path) for found in find_moved_data(member.files.config_dir, ())} >= set(older)


def test_a_server_starts_although_the_lock_has_expired_while_its_data_moved(member: Member) -> None:
    """The lock of a single member is in the server that was stopped."""
    lock = FakeLock()
    lock.renew = lambda: setattr(lock, "held", lock.held and member.process is not None)  # type: ignore[method-assign]
    ServerUpdate(dataclasses.replace(member.context(), lock=t.cast("t.Any", lock)), moved(member, "ssd")).run()
    assert running(member).environment["ETCD_DATA_DIR"] == f"{member.root}/ssd"


def test_server_is_not_stopped_for_a_move_after_the_lock_expired(member: Member) -> None:
    lock = FakeLock()
    lock.renew = lambda: setattr(lock, "held", lock.held and not member.files.has_previous())  # type: ignore[method-assign]
    with pytest.raises(Refused):
        ServerUpdate(dataclasses.replace(member.context(), lock=t.cast("t.Any", lock)), moved(member, "ssd")).run()
    assert "stop" not in member.calls


def test_data_of_a_stopped_server_moves_without_the_gate(member: Member) -> None:
    member.process, member.healthy_peers = None, set()
    update(member, moved(member, "ssd"))
    assert (member.root / "ssd/member/wal/0.wal").read_text() == "++"


def test_check_mode_moves_no_data(member: Member) -> None:
    check(member, moved(member, "ssd"))
    assert member.calls == []
    assert not (member.root / "ssd").exists()


def test_server_that_something_starts_during_the_move_is_stopped_again(
    member: Member, monkeypatch: pytest.MonkeyPatch
) -> None:
    """That server would otherwise write to the old directory once the move releases the database."""
    mirror_data = relocation.mirror_data

    def start_meanwhile(*arguments: t.Any, **options: t.Any) -> None:
        mirror_data(*arguments, **options)
        member.process = Etcd(member, THEIRS, "/etcd")

    monkeypatch.setattr(relocate, "mirror_data", start_meanwhile)
    update(member, moved(member, "ssd"))
    assert member.calls == ["stop", "stop", "restart"]


@pytest.mark.parametrize("settings", [{}, {"ETCD_X": "1"}], ids=["same settings", "other settings"])
def test_old_directory_of_an_unfinished_move_is_cleared_by_the_next_run(
    member: Member, settings: dict[str, str]
) -> None:
    old_wal = member.root / "data/member/wal/0.wal"
    update(member, moved(member, "ssd"), "start")
    request = moved(member, "ssd", **settings)
    assert check(member, request).changed
    assert old_wal.exists()
    update(member, request, "start")
    assert not old_wal.exists()


def test_data_that_a_person_has_moved_is_used_in_its_new_directory(member: Member) -> None:
    member.process = None
    (member.root / "data").rename(member.root / "ssd")
    update(member, moved(member, "ssd"))
    assert (member.root / "ssd/member/wal/0.wal").read_text() == "++"


def test_data_that_was_restored_to_the_desired_directory_is_not_overwritten(
    member: Member, monkeypatch: pytest.MonkeyPatch
) -> None:
    member.process = None
    shutil.copytree(member.root / "data", member.root / "ssd")
    observe = member.data

    def with_restore(path: str, wal_path: str | None) -> ObservedData:
        return dataclasses.replace(observe(path, wal_path), restored=int(path.endswith("/ssd")))

    monkeypatch.setattr(member, "data", with_restore)
    update(member, moved(member, "ssd"))
    assert (member.root / "data/member/wal/0.wal").read_text() == "+"
    assert (member.root / "ssd/member/wal/0.wal").read_text() == "++"


def step_at_files(member: Member, monkeypatch: pytest.MonkeyPatch) -> None:
    """Allow a run to be killed before each change to a file or directory, too."""

    def stepping(name: str, original: t.Callable[..., t.Any]) -> t.Callable[..., t.Any]:
        def call(*args: t.Any, **options: t.Any) -> t.Any:
            member.step(name)
            return original(*args, **options)

        return call

    for name in ("mkdir", "replace", "unlink", "rename"):
        monkeypatch.setattr(os, name, stepping(name, getattr(os, name)))


@pytest.mark.long
@pytest.mark.parametrize(("data", "wal", "pace"), [("data", "ssd/wal", 1), ("ssd", "", 3)])
def test_move_killed_anywhere_is_completed_by_the_next_run(
    member: Member, monkeypatch: pytest.MonkeyPatch, data: str, wal: str, pace: int
) -> None:
    """The server may start by itself before the next run, as after a boot."""
    step_at_files(member, monkeypatch)
    there, here = moved(member, data, wal), moved(member, "data")
    for at in range(1, 200, pace):
        member.kill_at = at
        try:
            update(member, there)
            break
        except Killed:
            member.kill_at = 0
        if at % 2 and member.process is None and member.loaded == member.written:
            member._run()
        update(member, there)
        assert not member.files.has_previous()
        assert not update(member, there).changed
        update(member, here)
    assert at > 20


def test_the_data_comes_back_if_the_server_does_not_become_healthy(member: Member) -> None:
    with pytest.raises(ServerFailed) as caught:
        update(member, moved(member, "ssd", "ssd-log/wal", ETCD_BEHAVE="exit"))
    assert caught.value.details["rolled_back"]
    assert running(member).environment["ETCD_DATA_DIR"] == f"{member.root}/data"
    assert not (member.root / "ssd-log" / "wal").exists()
    assert member.starts == 3
    assert not update(member, moved(member, "data")).changed


def test_an_obstacle_is_found_before_leadership_is_transferred_or_the_server_stops(member: Member) -> None:
    member.leader = ME
    (member.root / "ssd" / "wal").mkdir(parents=True)
    (member.root / "ssd" / "wal" / "mine").touch()
    with pytest.raises(Refused, match="mine"):
        update(member, moved(member, "data", "ssd/wal"))
    assert member.calls == []


def test_server_keeps_its_directories_if_the_copy_fails(member: Member, monkeypatch: pytest.MonkeyPatch) -> None:
    """The server runs on with its former settings."""
    with monkeypatch.context() as patch:
        patch.setattr(relocation, "_mirror", lambda *_arguments: os.stat("/none"))
        with pytest.raises(QuorumError, match=os.strerror(errno.ENOENT)):
            update(member, moved(member, "data", "ssd/wal"))
    assert "ETCD_WAL_DIR" not in running(member).environment
    assert not (member.root / "ssd" / "wal").exists()
    update(member, moved(member, "data", "ssd/wal"))


# --- data that an adoption moves ---

VOLUME = "docker/volumes/kv/_data"


@pytest.fixture(params=["unit", "container"])
def unmanaged(member: Member, request: pytest.FixtureRequest) -> Member:
    """Return an unmanaged member that has its data in a volume or a home directory."""
    update(member, moved(member, VOLUME))
    member.files.clear()
    member.written = member.loaded = None if request.param == "container" else "theirs"
    member.former_data = VOLUME
    member.keeper = Supervisor("docker", "kv", restarts="always") if request.param == "container" else None
    member.process = Etcd(member, THEIRS, member.release("3.6.14") + "/etcd")
    member.calls.clear()
    return member


def theirs(member: Member) -> str:
    """Return the content of the WAL in the directory that the previous unit or container uses."""
    return (member.root / VOLUME / "member/wal/0.wal").read_text()


def test_an_adoption_moves_the_data(unmanaged: Member) -> None:
    """Nothing that is done to the former container or its volume harms the member any more."""
    result = update(unmanaged, moved(unmanaged, "ssd"))
    assert any(action.startswith(f"move {unmanaged.root}/{VOLUME}/member/snap to") for action in result.actions)
    assert not update(unmanaged, moved(unmanaged, "ssd")).changed
    if unmanaged.keeper is not None:
        mark = unmanaged.root / VOLUME / "member" / "snap"
        assert f"{unmanaged.root}/ssd" in mark.read_text(), "a former container makes no new member"
    else:
        assert not (unmanaged.root / VOLUME / "member" / "snap").is_file()
    shutil.rmtree(unmanaged.root / "docker", ignore_errors=True)
    update(unmanaged, moved(unmanaged, "ssd", ETCD_ROUND="2"))


def test_an_adoption_that_fails_leaves_the_data_where_it_was(unmanaged: Member) -> None:
    starts = unmanaged.starts
    with expect_rollback():
        update(unmanaged, moved(unmanaged, "ssd", ETCD_BEHAVE="exit"))
    assert running(unmanaged).environment == THEIRS
    assert len(theirs(unmanaged)) > starts, "what was written meanwhile is there, too"
    assert not (unmanaged.root / "ssd" / "member" / "wal" / "0.wal").exists()


def test_data_that_cannot_move_stays_in_service(unmanaged: Member, monkeypatch: pytest.MonkeyPatch) -> None:
    with monkeypatch.context() as patch:
        patch.setattr(relocation, "_mirror", lambda *_arguments: os.stat("/none"))
        with pytest.raises(QuorumError, match=os.strerror(errno.ENOENT)):
            update(unmanaged, moved(unmanaged, "ssd"))
    assert running(unmanaged).environment == THEIRS
    assert theirs(unmanaged)
    update(unmanaged, moved(unmanaged, "ssd"))


@pytest.mark.long
def test_an_adoption_that_is_killed_anywhere_is_run_again(unmanaged: Member, monkeypatch: pytest.MonkeyPatch) -> None:
    step_at_files(unmanaged, monkeypatch)
    for at in range(1, 200, 3):
        unmanaged.kill_at = at
        try:
            update(unmanaged, moved(unmanaged, "ssd"))
            break
        except Killed:
            unmanaged.kill_at = 0
        if unmanaged.process is None:
            unmanaged.idle_keeper = unmanaged.keeper
        update(unmanaged, moved(unmanaged, "ssd"))
        assert running(unmanaged).environment["ETCD_DATA_DIR"] == f"{unmanaged.root}/ssd"
        Unadoption(unmanaged.context()).run()
    assert at > 20


def test_the_former_unit_gets_the_data_back(unmanaged: Member) -> None:
    update(unmanaged, moved(unmanaged, "ssd"))
    Unadoption(unmanaged.context()).run()
    assert running(unmanaged).environment == THEIRS
    assert len(theirs(unmanaged)) == unmanaged.starts
    assert not (unmanaged.root / "ssd" / "member" / "wal" / "0.wal").exists()


def test_previous_unit_gets_a_separately_moved_wal_back(unmanaged: Member) -> None:
    update(unmanaged, moved(unmanaged, "ssd", "ssd-log/wal"))
    Unadoption(unmanaged.context()).run()
    assert len(theirs(unmanaged)) == unmanaged.starts
    assert not (unmanaged.root / "ssd-log/wal/0.wal").exists()


@pytest.mark.parametrize("unmanaged", ["container"], indirect=True)
def test_the_data_comes_back_if_the_former_container_is_gone(
    unmanaged: Member, monkeypatch: pytest.MonkeyPatch
) -> None:
    update(unmanaged, moved(unmanaged, "ssd"))

    def restore(_self: FakeKeepers, _keeper: Supervisor) -> None:
        raise ServiceError("No such container: kv.")

    monkeypatch.setattr(FakeKeepers, "restore", restore)
    with pytest.raises(ServerFailed, match="kv"):
        Unadoption(unmanaged.context()).run()
    assert running(unmanaged).environment["ETCD_DATA_DIR"] == f"{unmanaged.root}/ssd"
    assert not update(unmanaged, moved(unmanaged, "ssd")).changed


@pytest.mark.long
def test_unadoption_killed_anywhere_can_be_continued_or_reversed(
    unmanaged: Member, monkeypatch: pytest.MonkeyPatch
) -> None:
    step_at_files(unmanaged, monkeypatch)
    for at in range(1, 200, 3):
        update(unmanaged, moved(unmanaged, "ssd"))
        unmanaged.calls.clear()
        unmanaged.kill_at = at
        try:
            Unadoption(unmanaged.context()).run()
            break
        except Killed:
            unmanaged.kill_at = 0
        if at % 2:
            Unadoption(unmanaged.context()).run()
            assert running(unmanaged).environment == THEIRS
    assert at > 20


@pytest.mark.parametrize("unmanaged", ["container"], indirect=True)
def test_the_version_is_known_once_the_former_server_was_stopped(unmanaged: Member) -> None:
    unmanaged.kill_at = 1
    with pytest.raises(Killed):
        update(unmanaged, moved(unmanaged, "ssd"))
    assert unmanaged.files.observed().release == unmanaged.release("3.6.14")


def test_remedy_for_a_target_directory_with_other_files(member: Member) -> None:
    other = member.root / "new" / "mine.txt"
    other.parent.mkdir()
    other.touch()

    def correct() -> None:
        other.unlink()
        update(member, moved(member, "new"))

    tried(
        lambda: update(member, moved(member, "new")),
        lambda: update(member, moved(member, "data")),
        correct,
        mentions=["etcd_data_dir", "wal-dir", "etcd_settings"],
    )
