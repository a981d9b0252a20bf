# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.restic import Restic
from ansible_collections.quorum.etcd.plugins.module_utils._machine import executables
from ansible_collections.quorum.etcd.plugins.module_utils._machine.executables import find_executable


def test_restic_is_found_where_sudo_hides_it(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Red Hat's secure_path has no /usr/local/bin."""
    (tmp_path / "restic").write_text('#!/bin/sh\necho \'{"id": "a"}\'\n')
    (tmp_path / "restic").chmod(0o755)
    monkeypatch.setenv("PATH", "/nowhere")
    monkeypatch.setattr(executables, "USUAL_PATH", f"{tmp_path}:/usr/bin:/bin")
    assert find_executable("restic") == str(tmp_path / "restic")
    assert find_executable("no-such-binary") == ""
    assert Restic("etcd", {}).identify() == "a"
