# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that ``backup.json`` keeps its format."""

from __future__ import annotations

import json

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_config import BackupConfig, UnmanagedServer

RELEASED = {
    "cluster": "etcd",
    "config_dir": "/etc/etcd",
    "directory": "/var/backups/etcd",
    "every": 3600,
    "keep": 604800,
    "metrics": "",
    "offset": 0,
    "service": "etcd",
}
UNMANAGED = {"data_dir": "/data", "wal_dir": None, "programs": "/bin", "connection": {"ETCDCTL_CERT": "/a.crt"}}


@pytest.mark.parametrize(
    "more", [{}, {"log_every": 60}, {"default": True}, UNMANAGED, {**UNMANAGED, "certificates": ["/server.crt"]}]
)
def test_a_file_is_written_exactly_as_it_was_read(more: dict[str, object]) -> None:
    text = json.dumps({**RELEASED, **more}, indent=1, sort_keys=True) + "\n"
    assert BackupConfig.parse(text).render() == text


def test_the_settings_are_typed() -> None:
    server = UnmanagedServer("/data", None, "/bin", {"ETCDCTL_CERT": "/a.crt"})
    expected = BackupConfig("etcd", "etcd", "/etc/etcd", "/var/backups/etcd", "", 3600, 604800, server=server)
    assert BackupConfig.parse(json.dumps({**RELEASED, **UNMANAGED, "of a later release": 1})) == expected
    assert expected.is_complete


@pytest.mark.parametrize(
    "text", ["", "{", "[1]", "null", *(json.dumps({**RELEASED, "keep": keep}) for keep in (None, -1, "7d"))]
)
def test_a_damaged_file_is_incomplete(text: str) -> None:
    config = BackupConfig.parse(text, "/etc/etcd")
    assert (config.is_complete, config.keep_seconds, config.path) == (False, 0, "/etc/etcd/backup.json")
