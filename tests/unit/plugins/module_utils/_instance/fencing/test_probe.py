# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that the watcher's TLS context follows its files."""

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.module_utils._instance.fencing.probe import build_context
from ansible_collections.quorum.etcd.tests.unit.support.pki import DAY, encode_certificate, from_now, make_issuer


def write_ca(path: Path, name: str) -> None:
    ca = make_issuer(name)
    path.write_bytes(encode_certificate(ca.sign_ca(ca, from_now(-DAY, DAY))))


def test_a_context_is_shared_until_a_file_changes(tmp_path: Path) -> None:
    path = tmp_path / "ca.crt"
    connection = Connection(str(path))
    write_ca(path, "first")
    assert build_context(connection) is build_context(connection)
    write_ca(path, "other")
    assert [ca["subject"] for ca in build_context(connection).get_ca_certs()] == [((("commonName", "other"),),)]
    path.unlink()
    with pytest.raises(InvalidInput):
        build_context(connection)
