# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Several hosts create a restic repository at the same time, and each host leaves a key in it."""

from __future__ import annotations

import json
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.repository import ensure_own_repository
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic import Restic
from ansible_collections.quorum.etcd.tests.unit.support.fake_clock import FakeClock
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


class Repository(Restic):
    """Chooses a key as restic does: the key that a hint matches uniquely, or else the first key."""

    names_the_key = True
    supports_the_format = True
    snapshot_ids = ""
    key_with_other_password = ""

    def __init__(self, keys: list[str], fitting: str, removal_errors: tuple[str, ...] = ()) -> None:
        super().__init__("etcd", {"RESTIC_REPOSITORY": "/repository"})
        self.keys, self.fitting, self.removal_errors = sorted(keys), fitting, list(removal_errors)

    def _run(self, *words: str, hostname: str = "") -> tuple[int, str, str]:
        hinted = [key for key in self.keys if "--key-hint" in words and key.startswith(words[-1])]
        candidates = [*hinted, *self.keys] if len(hinted) == 1 else self.keys
        chosen = next(key for key in candidates if key != self.key_with_other_password)
        if words[0] != "init" and chosen != self.fitting:
            subject = f"config or key {chosen} is damaged" if self.names_the_key else "config cannot be loaded"
            return 1, "", f"Fatal: {subject}: ciphertext verification failed"
        if words[0] != "init" and not self.supports_the_format:
            return 1, "", "Fatal: config cannot be loaded: unsupported repository version"
        if words[:2] == ("list", "snapshots"):
            return 0, self.snapshot_ids, ""
        if words[:2] == ("key", "list"):
            return 0, json.dumps([{"id": key, "current": key == chosen} for key in self.keys]), ""
        if words[:2] == ("key", "remove"):
            if self.removal_errors:
                return 1, "", self.removal_errors.pop(0)
            self.keys.remove(words[2])
        return 0, json.dumps({"id": "repository-id"}), ""


@pytest.fixture(autouse=True)
def without_pauses(clock: FakeClock) -> None:
    """Use the fake clock in all tests."""


@pytest.mark.parametrize(
    "keys",
    [["01d3", "7a00", "c4ff"], ["01d3", "0700"], ["01d3", "c100", "c4ff"], ["01d3", "01f0"]],
    ids=["distinct", "like the first key", "like the second key", "two digits like the first key"],
)
def test_the_key_that_fits_is_found_by_any_id(keys: list[str]) -> None:
    repository = Repository(keys, fitting=keys[-1])
    assert repository.create() == "repository-id"
    assert repository.keys == keys[-1:]


@pytest.mark.parametrize("keys", [["01d3", "7a00", "c4ff"], ["01d3", "0700"]])
def test_other_keys_are_removed_although_restic_before_0_14_does_not_name_them(keys: list[str]) -> None:
    repository = Repository(keys, fitting=keys[-1])
    repository.names_the_key = False
    assert (repository.create(), repository.keys) == ("repository-id", keys[-1:])


def test_no_key_is_removed_if_none_fits() -> None:
    repository = Repository(["01d3", "7a00"], fitting="")
    with pytest.raises(SnapshotError, match="key"):
        repository.create()
    assert len(repository.keys) == 2


@pytest.mark.parametrize("fitting", ["01d3", "7a00"])
def test_an_old_restic_is_reported_if_a_newer_restic_has_written_the_configuration(fitting: str) -> None:
    repository = Repository(["01d3", "7a00"], fitting)
    repository.names_the_key = repository.supports_the_format = False
    with pytest.raises(SnapshotError, match="too old"):
        repository.create()
    assert len(repository.keys) == 2


def ensure_for_new_cluster(repository: Repository, *, begun: bool = False, looks: bool = False) -> str:
    programs = mock.Mock(run_etcdctl=mock.Mock(return_value={}))
    return ensure_own_repository(repository, programs, begun=begun, looks=looks)


@pytest.mark.parametrize("names_the_key", [True, False])
def test_the_next_backup_completes_an_interrupted_creation(names_the_key: bool) -> None:
    repository = Repository(["01d3", "7a00"], "7a00")
    repository.names_the_key = names_the_key
    assert (ensure_for_new_cluster(repository), repository.keys) == ("repository-id", ["7a00"])


def test_a_key_with_another_password_stays_after_an_interrupted_creation() -> None:
    repository = Repository(["01d3", "7a00", "c4ff"], "c4ff")
    repository.key_with_other_password = "01d3"
    repository.names_the_key = False

    def repeat_with_newer_restic() -> None:
        assert len(repository.keys) == 3
        repository.names_the_key = True
        ensure_for_new_cluster(repository)

    tried(lambda: ensure_for_new_cluster(repository), repeat_with_newer_restic, mentions=["0.14"])
    assert repository.keys == ["01d3", "c4ff"]


@pytest.mark.parametrize(
    ("fitting", "snapshot_ids", "options"),
    [("7a00", "5e1f\n", {}), ("", "", {}), ("7a00", "", {"begun": True}), ("7a00", "", {"looks": True})],
    ids=["has backups", "damaged configuration", "not the first backup", "only a check"],
)
def test_other_blocked_repositories_keep_their_keys(fitting: str, snapshot_ids: str, options: dict[str, bool]) -> None:
    repository = Repository(["01d3", "7a00"], fitting)
    repository.snapshot_ids = snapshot_ids
    with pytest.raises(SnapshotError, match="01d3 is damaged"):
        ensure_for_new_cluster(repository, **options)
    assert len(repository.keys) == 2


def test_the_removal_waits_for_the_lock_of_another_host() -> None:
    repository = Repository(["01d3", "7a00"], "7a00", ("repository is already locked exclusively",))
    assert repository.create() == "repository-id"


def test_a_login_that_may_not_delete_gets_an_error() -> None:
    repository = Repository(["01d3", "7a00"], "7a00", ("Fatal: Access Denied.",))
    with pytest.raises(SnapshotError, match=r"key remove.*Access Denied"):
        repository.create()


def test_the_removal_gives_up_if_the_lock_stays() -> None:
    repository = Repository(["01d3", "7a00"], "7a00", ("repository is already locked exclusively",) * 1300)
    with pytest.raises(SnapshotError, match="locked"):
        repository.create()


@pytest.mark.parametrize(("init_code", "reason"), [(1, "init.*read-only"), (0, "unreachable")])
def test_a_repository_that_cannot_be_opened_in_the_end_is_an_error(
    monkeypatch: pytest.MonkeyPatch, init_code: int, reason: str
) -> None:
    def run(_self: Restic, command: str, *_words: str) -> tuple[int, str, str]:
        return (init_code, "", "Fatal: read-only") if command == "init" else (1, "", "Fatal: unreachable")

    monkeypatch.setattr(Restic, "_run", run)
    with pytest.raises(SnapshotError, match=reason):
        Restic("etcd", {}).create()
