# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Data counts as unconfigured only if no unit names it, and it is found with a separate WAL directory."""

from __future__ import annotations

import types
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.data_directories import DataDirectories
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory.datadir import choose_directories_with_data
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.systemd import SystemdService
from ansible_collections.quorum.etcd.plugins.module_utils._instance import unconfigured_data

DATA_DIR = "/var/lib/etcd"


@pytest.mark.parametrize(
    ("unit", "data_dirs", "is_named"),
    [
        (None, {}, False),
        (None, {"etcd": f"{DATA_DIR}/default"}, False),
        (None, {"kv": "/var/lib/other"}, False),
        (None, {"etcd": DATA_DIR}, True),
        (None, {"kv": f"{DATA_DIR}/"}, True),
        ("[Service]\nExecStart=/usr/local/bin/start-etcd\n", {}, True),
    ],
    ids=["no unit", "package", "other server", "package with this data", "other unit with this data", "wrapper"],
)
def test_units_that_may_start_the_data(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, unit: str | None, data_dirs: dict[str, str], *, is_named: bool
) -> None:
    (tmp_path / "kv.service").write_text("[Service]\nExecStart=/usr/bin/etcd\n")
    monkeypatch.setattr(unconfigured_data, "_UNIT_DIRECTORY", str(tmp_path))
    monkeypatch.setattr(SystemdService, "environment", lambda self: {"ETCD_DATA_DIR": data_dirs.get(self.name, "")})
    instance: t.Any = types.SimpleNamespace(deployment="systemd", service="etcd", config_dir="/etc/etcd")
    assert (
        unconfigured_data.is_named_by_other_unit(instance, unit, DATA_DIR, lambda *_args, **_options: (0, "", ""))
        is is_named
    )


def test_desired_directories_only_count_if_the_present_directories_have_no_wal(tmp_path: Path) -> None:
    present = DataDirectories.of(f"{tmp_path}/data")
    desired = DataDirectories.of(f"{tmp_path}/data", f"{tmp_path}/disk/wal")
    assert choose_directories_with_data(present, desired) == present
    for places in (desired, present):
        Path(places.log).mkdir(parents=True)
        (Path(places.log) / "0000000000000000-0000000000000000.wal").touch()
        assert choose_directories_with_data(present, desired) == places
