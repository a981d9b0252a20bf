# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The one description of where a member's files are."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories

PLUGINS = Path(__file__).resolve().parents[6] / "plugins"
LAYOUTS = {
    "": (True, False, False),
    "/data/member/wal/": (True, False, False),
    "/data/member/log": (False, False, False),
    "/data/wal": (False, False, False),
    "/data/disk/wal": (False, False, True),
    "/data-wal/wal": (False, True, False),
}


@pytest.mark.parametrize("wal_dir", LAYOUTS)
def test_the_place_of_the_wal_is_classified(wal_dir: str) -> None:
    places = DataDirectories.from_environment({"ETCD_DATA_DIR": "/data/", "ETCD_WAL_DIR": wal_dir})
    assert (places.has_default_wal, places.is_wal_outside, places.is_wal_nested) == LAYOUTS[wal_dir]
    assert places.database == "/data/member/snap/db"
    assert DataDirectories.from_environment(places.environment) == places


def test_relative_paths_start_at_the_working_directory() -> None:
    places = DataDirectories.from_environment({"ETCD_WAL_DIR": "wal"}, "default.etcd", "/home")
    assert places == ("/home/default.etcd", "/home/wal")


@pytest.mark.parametrize("is_mount_point", [False, True])
@pytest.mark.parametrize("wal_dir", LAYOUTS)
def test_a_suggested_wal_directory_is_outside_the_data_directory(wal_dir: str, is_mount_point: bool) -> None:
    suggestion = DataDirectories.of("/data", wal_dir).suggest_wal_directory(is_mount_point=is_mount_point)
    assert DataDirectories.of("/data", suggestion).is_wal_outside


def test_no_other_file_derives_the_paths() -> None:
    derivation = re.compile(r'"member", "(snap|wal)"|}/member/(snap|wal)')
    files = [path for package in ("module_utils", "plugin_utils") for path in (PLUGINS / package).rglob("*.py")]
    assert [path.name for path in files if derivation.search(path.read_text())] == []
