# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Which CA directory a cluster gets beside production. ``test_shared.py`` follows a separation through its runs."""

from __future__ import annotations

import dataclasses
import os
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership import OWNER_FILE, read_owner
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership_evidence import NamedCluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.record_writer import claim
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory, Update
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.operator import write_operator_files
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.shared import ClusterCADirectory
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.builders import (
    CLIENT_CA,
    FOREIGN_CA,
    NOW,
    bundle,
    ca_texts,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.shared_directories import find_and_take

PRODUCTION = NamedCluster(("c1",), ("10.0.0.1:2380",), ("etcd1",), "etcd", ("prod.yml",))
STAGING = NamedCluster(("c2",), ("10.0.1.1:2380",), ("etcd1",), "etcd", ("staging.yml",))
NEW_MACHINES = dataclasses.replace(PRODUCTION, ids=(), addresses=("10.9.0.1:2380",))


@pytest.fixture
def default(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> str:
    """Return the default CA directory, which production owns."""
    monkeypatch.setattr(os, "sync", lambda: None)
    (tmp_path / "prod.yml").touch()
    path = str(tmp_path / ".etcd/pki/etcd")
    claim(path, PRODUCTION)
    write_cas(path, ca_texts())
    return path


def write_cas(path: str, texts: t.Mapping[str, str]) -> None:
    os.makedirs(path, exist_ok=True)
    for name, text in texts.items():
        Path(path, name).write_text(text)


def find(
    path: str,
    cluster: NamedCluster,
    accepted: t.Sequence[str] = (),
    *,
    is_chosen: bool = False,
    is_certified: bool = True,
    check_mode: bool = False,
    **options: t.Any,
) -> ClusterCADirectory:
    return find_and_take(
        path,
        cluster,
        accepted,
        lambda directory: Directory(directory, is_chosen=is_chosen),
        is_certified=lambda _authorities: is_certified,
        check_mode=check_mode,
        **options,
    )


def test_a_cluster_that_trusts_another_ca_gets_no_copy(default: str) -> None:
    assert find(default, STAGING, [bundle(FOREIGN_CA)]) == ClusterCADirectory(f"{default}-2")
    assert not os.path.exists(f"{default}-2")


def test_check_mode_reads_a_shared_ca_without_copying_it(default: str) -> None:
    assert find(default, STAGING, [bundle(CLIENT_CA)], check_mode=True)[:2] == (default, True)
    assert find(default, STAGING, check_mode=True)[:2] == (f"{default}-2", False)
    assert not os.path.exists(f"{default}-2")


def test_choosing_the_directory_of_another_inventory_makes_a_copy(default: str) -> None:
    assert find(default, STAGING, is_chosen=True, is_certified=False)[:2] == (f"{default}-2", True)
    assert (read_owner(default), read_owner(f"{default}-2")) == (PRODUCTION, STAGING)


def test_a_note_names_the_previous_ca_until_it_is_removed(default: str) -> None:
    own = Directory(find(default, STAGING, [bundle(CLIENT_CA)]).path)
    own.apply(Update("etcd", replace=True), NOW)
    rotated = find(default, STAGING)
    assert (rotated.replaces, "previous-ca.crt" in rotated.note) == (False, True)
    Path(own.path, "previous-ca.crt").unlink()
    assert "-e etcd_tls_new_authority=true" in find(default, STAGING).note


def test_a_cluster_with_its_own_cas_gets_no_note(default: str) -> None:
    claim(f"{default}-2", STAGING)
    write_cas(f"{default}-2", ca_texts(FOREIGN_CA, FOREIGN_CA))
    assert find(default, STAGING) == ClusterCADirectory(f"{default}-2")
    Path(default, "ca.crt").unlink()
    assert find(default, STAGING) == ClusterCADirectory(f"{default}-2")


def test_a_copy_on_empty_hosts_gets_its_own_directory(default: str) -> None:
    write_operator_files(Directory(default), ["https://10.0.0.1:2379"], NOW)
    assert find(default, NEW_MACHINES).path == default
    assert find(default, NEW_MACHINES, is_copy=True).path == f"{default}-2"
    assert find(default, dataclasses.replace(NEW_MACHINES, ids=("c1",)), is_copy=True) == ClusterCADirectory(default)


def test_a_copy_does_not_get_generated_cas_that_have_no_record(default: str) -> None:
    Path(default, OWNER_FILE).unlink()
    assert find(default, NEW_MACHINES, is_copy=True).path == f"{default}-2"


def test_a_copy_gets_the_cas_that_the_user_chooses(default: str) -> None:
    copy = dataclasses.replace(STAGING, ids=())
    own = find(default, copy, is_chosen=True, is_copy=True)
    assert Directory(own.path).read("ca.crt") == bundle(CLIENT_CA)


def test_a_restore_without_the_previous_cas_gets_a_note_in_a_default_directory(default: str, tmp_path: Path) -> None:
    blank = dataclasses.replace(STAGING, ids=())
    assert f"{default}-2" in find(default, blank, restored=STAGING).note
    assert find(str(tmp_path / "pki"), blank, restored=STAGING).note == ""


def test_cas_without_a_record_cause_no_note_about_a_predecessor(default: str) -> None:
    write_operator_files(Directory(default), ["https://10.9.0.1:2379"], NOW)
    Path(default, OWNER_FILE).unlink()
    assert find(default, NEW_MACHINES) == ClusterCADirectory(default)
