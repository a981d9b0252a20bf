# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ansible itself reads the inventories here, and fails on every file that it cannot read."""

from __future__ import annotations

import datetime as dt
import multiprocessing
import typing as t
from pathlib import Path

import pytest
from ansible import constants
from ansible.errors import AnsibleError
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader

from ansible_collections.quorum.etcd.plugins.module_utils._machine.locks import file_lock
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.inventory_dir import (
    common_default_directory,
    existing_path,
    is_parsed_as_inventory,
    move_out_of_inventory,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership import is_original
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import KINDS, Directory, Update
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.operator import write_operator_files
from ansible_collections.quorum.etcd.tests.unit.support.roles import value_of

NOW = dt.datetime.now(dt.timezone.utc)
VARIABLES = {"etcd_tls_dir": "pki", "etcd_backup_fetch_dir": "backups"}


class Inventory:
    """``inventories/prod/hosts``, with authorities and a snapshot beside it where the role has them."""

    def __init__(self, top: Path, former: str = "") -> None:
        self.directory = top / "inventories" / "prod"
        self.directory.mkdir(parents=True)
        (self.directory / "hosts").write_text("[etcd]\netcd1\n")
        (self.directory / "group_vars").mkdir()
        self.paths = {variable: value_of("etcd", variable, inventory_dir=str(self.directory)) for variable in VARIABLES}
        pki, backups = (
            self.directory / name / "etcd" if former else Path(self.paths[variable])
            for variable, name in VARIABLES.items()
        )
        Directory(str(pki)).apply(Update("etcd"), NOW)
        write_operator_files(Directory(str(pki)), ["https://192.0.2.1:2379"], NOW)
        backups.mkdir(parents=True)
        (backups / "etcd-20261217T160000Z-etcd1.db").write_bytes(b"\xff\x00\x81")

    def keep_out(self, *sources: Path, check_mode: bool = False) -> tuple[list[str], list[str]]:
        named = {path: variable for variable, path in self.paths.items()}
        return move_out_of_inventory(named, [str(source) for source in sources], check_mode=check_mode)

    def trusts(self) -> set[str]:
        found = Directory(self.paths["etcd_tls_dir"]).trusts() or {}
        return {found[kind].digest for kind in KINDS}


def hosts(*sources: Path) -> set[str]:
    return set(InventoryManager(loader=DataLoader(), sources=[str(source) for source in sources]).hosts)


@pytest.fixture(autouse=True)
def _nothing_is_skipped(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(constants, "INVENTORY_ANY_UNPARSED_IS_FAILED", True)


@pytest.mark.parametrize("given", [["prod"], ["."], ["prod/hosts", "prod"], ["prod/hosts"]])
def test_ansible_reads_nothing_that_is_written_beside_an_inventory(tmp_path: Path, given: list[str]) -> None:
    inventory = Inventory(tmp_path)
    sources = [tmp_path / "inventories" / one for one in given]
    assert inventory.keep_out(*sources) == ([], [])
    assert hosts(*sources) == {"etcd1"}


@pytest.mark.parametrize("given", [["prod"], ["."], ["prod/hosts", "prod"]])
def test_earlier_directories_are_moved_out_of_an_inventory(tmp_path: Path, given: list[str]) -> None:
    inventory = Inventory(tmp_path, former="pki")
    sources = [tmp_path / "inventories" / one for one in given]
    with pytest.raises(AnsibleError):
        hosts(*sources)
    trusts = inventory.trusts()
    notes, warnings = inventory.keep_out(*sources, check_mode=True)
    assert [note.count("will be moved") for note in notes] == [1, 1]
    assert not warnings
    assert [(" is now " in note) for note in inventory.keep_out(*sources)[0]] == [True, True]
    assert hosts(*sources) == {"etcd1"}
    assert inventory.trusts() == trusts
    assert inventory.keep_out(*sources) == ([], [])


def test_only_a_stored_legacy_path_follows_a_moved_directory(tmp_path: Path) -> None:
    inventory = Inventory(tmp_path, former="pki")
    hidden, legacy = inventory.paths["etcd_tls_dir"], str(inventory.directory / "pki" / "etcd")
    assert (existing_path(hidden), is_original(hidden)) == (legacy, True)
    inventory.keep_out(inventory.directory)
    assert (existing_path(hidden), existing_path(legacy)) == (hidden, legacy)
    assert legacy in Path(hidden, "etcdctl.env").read_text()
    assert is_original(hidden)


def test_directories_beside_a_single_inventory_file_stay(tmp_path: Path) -> None:
    inventory = Inventory(tmp_path, former="pki")
    trusts = inventory.trusts()
    assert inventory.keep_out(inventory.directory / "hosts") == ([], [])
    Directory(inventory.paths["etcd_tls_dir"]).apply(Update("etcd", replace=True), NOW)
    assert inventory.trusts() != trusts
    assert not (inventory.directory / ".etcd").exists()


def test_concurrent_and_killed_runs_leave_one_directory(tmp_path: Path) -> None:
    inventory = Inventory(tmp_path, former="pki")
    trusts = inventory.trusts()
    context = multiprocessing.get_context("fork")
    runs = [context.Process(target=inventory.keep_out, args=(inventory.directory,)) for _run in range(4)]
    for run in runs:
        run.start()
    while any(run.is_alive() for run in runs):
        assert inventory.trusts() == trusts
    assert [run.exitcode for run in runs] == [0] * 4
    (inventory.directory / "pki").mkdir()  # as a run leaves it that is killed after the move
    assert inventory.keep_out(inventory.directory) == ([], [])
    assert hosts(inventory.directory) == {"etcd1"}


def test_a_directory_that_cannot_be_moved_is_used_in_place(tmp_path: Path) -> None:
    inventory = Inventory(tmp_path, former="pki")
    (inventory.directory / "pki").rename(tmp_path / "shared")
    (inventory.directory / "pki").symlink_to(tmp_path / "shared")
    (inventory.directory / ".etcd/backups/etcd/newer").mkdir(parents=True)
    notes, warnings = inventory.keep_out(inventory.directory)
    assert not notes
    assert [reason in text for reason, text in zip(("symbolic link", "not empty"), warnings)] == [True, True]
    assert inventory.trusts()


def test_a_name_that_somebody_chose_stays_and_is_reported(tmp_path: Path) -> None:
    inventory = Inventory(tmp_path)
    status = str(inventory.directory / "status.json")
    for path, count in ((status, 1), (str(inventory.directory / ".status.json"), 0), (str(tmp_path / "x.json"), 0)):
        notes, warnings = move_out_of_inventory(
            {path: "etcd_status_file"}, [str(inventory.directory)], check_mode=False
        )
        assert not notes
        assert [("etcd_status_file" in warning) for warning in warnings] == [True] * count
    assert not is_parsed_as_inventory(status, [str(inventory.directory / "hosts"), "etcd1,"])


def test_a_cluster_in_two_inventories_has_one_directory(tmp_path: Path) -> None:
    first, second = (str(tmp_path / name / ".etcd/pki/etcd") for name in "ab")
    assert common_default_directory([first, second]) == first
    Path(second).mkdir(parents=True)
    assert common_default_directory([first, second, first]) == second
    assert not common_default_directory([first, "/srv/pki"])


@pytest.mark.parametrize("inventory_dir", [None, "", "None"])
def test_hosts_without_an_inventory_belong_to_the_first_of_the_run(tmp_path: Path, inventory_dir: t.Any) -> None:
    inventory = Inventory(tmp_path)
    for sources, directory in (
        ([str(inventory.directory / "hosts")], inventory.directory),
        (["etcd1,", str(inventory.directory)], inventory.directory),
        (["etcd1,"], None),
        ([], None),
    ):
        for variable, name in VARIABLES.items():
            path = value_of("etcd", variable, inventory_dir=inventory_dir, ansible_inventory_sources=sources)
            assert path == (f"{directory}/.etcd/{name}/etcd" if directory else "")


def test_a_lock_on_the_directory_of_the_inventory_blocks_nothing(tmp_path: Path) -> None:
    """Any user who can read the directory can take such a lock."""
    inventory = Inventory(tmp_path, former="pki")
    with file_lock(str(inventory.directory)):
        assert inventory.keep_out(inventory.directory)[0]
        Directory(inventory.paths["etcd_tls_dir"]).apply(Update("etcd", replace=True), NOW)
