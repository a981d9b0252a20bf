# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import os
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.etcdctl_wrapper import Command
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import Files

ENVIRONMENT = {"ETCDCTL_ENDPOINTS": "http://127.0.0.1:2379"}


@pytest.fixture
def files(tmp_path: Path) -> Files:
    for name in ("3.4/etcd", "3.5/etcdutl", "3.6/etcdutl", "bin/other"):
        (tmp_path / name).parent.mkdir()
        (tmp_path / name).write_text(name)
    instance = Files(str(tmp_path / "config"), command=Command(str(tmp_path / "bin/etcdctl"), ("etcdctl",)))
    instance.select_release(str(tmp_path / "3.5"))
    return instance


def test_etcdutl_follows_the_release_until_the_member_is_removed(files: Files, tmp_path: Path) -> None:
    link = tmp_path / "bin/etcdutl"
    assert dataclasses.replace(files, dry=True).write_etcdctl(ENVIRONMENT)
    assert not os.path.lexists(link)
    assert files.write_etcdctl(ENVIRONMENT)
    files.select_release(str(tmp_path / "3.6"))
    assert not files.write_etcdctl(ENVIRONMENT)
    assert link.read_text() == "3.6/etcdutl"
    files.clear()
    assert not os.path.lexists(link)


def test_a_release_without_etcdutl_leaves_no_broken_link(files: Files, tmp_path: Path) -> None:
    files.write_etcdctl(ENVIRONMENT)
    files.select_release(str(tmp_path / "3.4"))
    assert files.write_etcdctl(ENVIRONMENT)
    assert not os.path.lexists(tmp_path / "bin/etcdutl")
    assert not files.write_etcdctl(ENVIRONMENT)


def test_the_users_own_etcdutl_is_kept(files: Files, tmp_path: Path) -> None:
    (tmp_path / "bin/etcdutl").write_text("own")
    files.write_etcdctl(ENVIRONMENT)
    files.clear()
    assert (tmp_path / "bin/etcdutl").read_text() == "own"
