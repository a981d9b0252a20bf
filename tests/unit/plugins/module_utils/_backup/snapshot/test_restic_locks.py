# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Calls of restic wait for the locks of other processes, and remove abandoned locks."""

from __future__ import annotations

import ctypes
import os
import signal
import socket
import subprocess
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import RepositoryLocked, SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic import Restic
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic_program import ResticProgram
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock

DEAD_PID = 1 << 23  # above the highest process ID of Linux


class LockedRepository:
    """Stands in for the restic processes, and for the system calls with which they get their hostnames.

    ``errors`` are the answers to the next calls, which succeed afterwards. ``hostname`` is that of the last process.
    """

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.errors: t.Iterator[str] = iter(())
        self.hostname, self.output = "", "null"
        self.unlocked_as: list[str] = []
        self.libc = mock.Mock(unshare=lambda _flags: 0)
        monkeypatch.setattr(ctypes, "CDLL", lambda _name: self.libc)
        monkeypatch.setattr(socket, "sethostname", lambda name: setattr(self, "hostname", name))
        monkeypatch.setattr(f"{ResticProgram.__module__}.run_until_stalled", self._run)

    def _run(
        self, command: list[str], _patience: float, preexec_fn: t.Callable[[], None], **_options: object
    ) -> object:
        preexec_fn()
        if command[1] == "unlock":
            self.unlocked_as.append(self.hostname)
        error = "" if command[1] == "unlock" else next(self.errors, "")
        return subprocess.CompletedProcess(command, int(bool(error)), self.output, error)


@pytest.fixture
def locked(monkeypatch: pytest.MonkeyPatch, clock: FakeClock) -> LockedRepository:
    return LockedRepository(monkeypatch)


def lock_error(pid: int = 7, host: str = "other", age: str = "1m2s", lock_id: str = "a1") -> str:
    return (
        f"unable to create lock in backend: repository is already locked by PID {pid} on {host} by root (UID 0)\n"
        f"lock was created at 2026-12-21 14:05:00 ({age} ago)\nstorage ID {lock_id}\n"
    )


def list_logs() -> object:
    return Restic("etcd", {}, patience=10).list_entries().logs


def test_a_call_gives_up_if_the_same_lock_stays(locked: LockedRepository, clock: FakeClock) -> None:
    locked.errors, began = iter([lock_error()] * 100), clock.now
    with pytest.raises(SnapshotError, match="PID 7 on other"):
        list_logs()
    assert 10 <= clock.now - began <= 12
    assert locked.unlocked_as == []


def test_a_call_waits_as_long_as_the_lock_is_renewed(locked: LockedRepository) -> None:
    locked.errors = iter([lock_error(lock_id=f"a{number}") for number in range(30)])
    assert list_logs() == []


@pytest.mark.parametrize(
    "errors",
    [[lock_error(), "Fatal: Access Denied"], ["repository is already locked"]],
    ids=["other error", "no holder"],
)
def test_only_a_known_lock_is_waited_for(locked: LockedRepository, errors: list[str]) -> None:
    locked.errors = iter(errors)
    with pytest.raises(SnapshotError, match=errors[-1].split()[-1]):
        list_logs()


def test_a_lock_that_is_not_renewed_is_removed(locked: LockedRepository) -> None:
    locked.errors = iter([lock_error(age="31m2s")])
    list_logs()
    assert len(locked.unlocked_as) == 1


@pytest.mark.parametrize(
    ("is_own_machine", "is_running", "is_removed"), [(True, False, True), (True, True, False), (False, False, False)]
)
def test_a_new_lock_is_only_removed_if_its_process_on_this_machine_has_ended(
    locked: LockedRepository, is_own_machine: bool, is_running: bool, is_removed: bool
) -> None:
    list_logs()
    pid = os.getpid() if is_running else DEAD_PID
    host = f"{locked.hostname.rpartition('-')[0] if is_own_machine else 'other'}-{pid}"
    locked.errors = iter([lock_error(pid, host)])
    list_logs()
    assert locked.unlocked_as == [host] * is_removed


def test_cloned_machines_have_different_hostnames_in_locks(
    locked: LockedRepository, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(f"{ResticProgram.__module__}._MACHINE_ID_FILES", [tmp_path / "uuid"])
    hostnames = set()
    for uuid in ("original", "clone"):
        (tmp_path / "uuid").write_text(uuid)
        list_logs()
        hostnames.add(locked.hostname)
    assert len(hostnames) == 2


def test_restic_is_interrupted_when_its_parent_ends_so_that_it_removes_its_lock(locked: LockedRepository) -> None:
    list_logs()
    assert locked.libc.prctl.call_args.args[1] == signal.SIGINT


def test_a_wait_continues_if_a_later_message_names_no_holder(locked: LockedRepository) -> None:
    locked.errors = iter([lock_error(), "repository is already locked"])
    assert list_logs() == []


def test_the_id_of_a_locked_repository_is_read_after_a_stale_lock_is_removed(locked: LockedRepository) -> None:
    """restic 0.11 takes a lock to read the configuration."""
    locked.errors, locked.output = iter([lock_error(age="2h0m1s")]), '{"id": "a1"}'
    assert (Restic("etcd", {}).identify(), len(locked.unlocked_as)) == ("a1", 1)


def test_pruning_with_limited_attempts_does_not_wait_for_a_lock_that_is_renewed(locked: LockedRepository) -> None:
    locked.errors = iter([lock_error(lock_id=f"a{number}") for number in range(4)])
    with pytest.raises(RepositoryLocked):
        Restic("etcd", {}).forget(["1c0ffee"], attempts=3)
    assert len(list(locked.errors)) == 1
