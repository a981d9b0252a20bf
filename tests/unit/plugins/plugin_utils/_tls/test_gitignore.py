# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which files of a CA directory git stages."""

from __future__ import annotations

import datetime as dt
import subprocess
from pathlib import Path

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory, Update
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.new_tls_cluster import plan_new_cluster

NOW = dt.datetime.now(dt.timezone.utc)
VAULT = VaultLib([("default", VaultSecret(b"secret"))])


def list_keys_for_git(path: Path) -> list[str]:
    """Return the keys that ``git add`` would stage."""
    subprocess.run(["git", "init", "--quiet"], cwd=path, check=True)
    names = subprocess.check_output(["git", "ls-files", "--others", "--exclude-standard"], cwd=path, text=True)
    return [name for name in names.split() if name.endswith(".key")]


def test_git_gets_the_keys_once_they_are_encrypted(tmp_path: Path) -> None:
    assert mentions(plan_new_cluster(tmp_path).record.ca_files_advice, "git")
    assert list_keys_for_git(tmp_path) == []
    plan_new_cluster(tmp_path, VAULT)
    assert list_keys_for_git(tmp_path) == ["ca.key", "peer-ca.key"]


def test_keys_are_ignored_even_if_the_run_ends_while_it_writes_them(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Directory, "_move_into_place", lambda _directory: None)
    Directory(str(tmp_path)).apply(Update("etcd"), NOW)
    assert list(tmp_path.rglob("ca.key"))
    assert list_keys_for_git(tmp_path) == []


def test_a_run_protects_the_keys_of_an_earlier_release_and_says_so_once(tmp_path: Path) -> None:
    plan_new_cluster(tmp_path)
    (tmp_path / ".gitignore").write_text("operator.*\netcdctl.env\n.new*\n")
    assert mentions(plan_new_cluster(tmp_path, check_mode=True).text, "git", "clones")
    assert list_keys_for_git(tmp_path) == ["ca.key", "peer-ca.key"]
    assert ["Git ignores" in " ".join(plan_new_cluster(tmp_path).text.split()) for _run in range(2)] == [True, False]
    assert list_keys_for_git(tmp_path) == []


def test_a_dry_run_announces_only_the_encryption_of_ignored_keys(tmp_path: Path) -> None:
    plan_new_cluster(tmp_path)
    assert not mentions(plan_new_cluster(tmp_path, check_mode=True).text, "encrypted")
    assert mentions(plan_new_cluster(tmp_path, VAULT, check_mode=True).text, "encrypted", "vault")
    assert list_keys_for_git(tmp_path) == []


def test_a_clone_without_the_keys_keeps_their_patterns(tmp_path: Path) -> None:
    Directory(str(tmp_path)).apply(Update("etcd"), NOW)
    before = (tmp_path / ".gitignore").read_text()
    (tmp_path / "ca.key").unlink()
    (tmp_path / "peer-ca.key").unlink()
    Directory(str(tmp_path), VAULT).ignore_plaintext_keys()
    assert (tmp_path / ".gitignore").read_text() == before


def test_the_users_own_pattern_outlasts_the_encryption(tmp_path: Path) -> None:
    (tmp_path / ".gitignore").write_text("ca.key\n")
    plan_new_cluster(tmp_path)
    plan_new_cluster(tmp_path, VAULT)
    assert list_keys_for_git(tmp_path) == ["peer-ca.key"]


def test_a_rotation_never_puts_an_unencrypted_key_in_place_of_an_encrypted_key(tmp_path: Path) -> None:
    Directory(str(tmp_path), VAULT).apply(Update("etcd"), NOW)
    before = (tmp_path / "ca.key").read_text()
    with pytest.raises(InvalidInput):
        Directory(str(tmp_path)).apply(Update("etcd", replace=True), NOW)
    assert (tmp_path / "ca.key").read_text() == before
