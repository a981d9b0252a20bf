# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tests that the collection accepts the binaries of a checkout that another user owns."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._machine.trust import find_untrusted
from ansible_collections.quorum.etcd.tests.tools import trusted_binaries


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
def test_root_gets_a_current_copy_of_another_users_binaries(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(trusted_binaries, "COPIES_DIRECTORY", tmp_path / "copies")
    release = tmp_path / "checkout" / "release"
    release.parent.mkdir(mode=0o755)
    release.mkdir(mode=0o755)
    assert trusted_binaries.copy_if_untrusted(release) == release

    os.chown(release.parent, 1001, -1)
    for content in ("first build", "another build"):
        (release / "etcdctl").write_text(content)
        binary = trusted_binaries.copy_if_untrusted(release) / "etcdctl"
        assert find_untrusted(str(binary)) is None
        assert binary.read_text() == content
