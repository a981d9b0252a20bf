# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import subprocess
import sys
import time
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible import transfer

READS = "import sys; file = open(sys.argv[1], 'rb', 0); file.read(3000); print('read', flush=True); sys.stdin.read()"


def test_a_copy_says_how_far_it_is(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Another program copies the file, as ssh does. What it has read shows how far it is."""
    file, shown = tmp_path / "restore.db", list[str]()
    file.write_bytes(bytes(10_000))
    monkeypatch.setattr(transfer, "_PROGRESS_INTERVAL_SECONDS", 0.05)
    monkeypatch.setattr(transfer, "show", shown.append)
    pipe = subprocess.PIPE
    with subprocess.Popen([sys.executable, "-c", READS, str(file)], stdin=pipe, stdout=pipe) as copy:
        assert copy.stdout is not None
        copy.stdout.readline()
        with transfer._showing_progress(lambda: transfer._read_offset(str(file)), "{} of {{name}}"):
            while not shown:
                time.sleep(0.01)
        copy.communicate()
    count = len(shown)
    time.sleep(0.15)
    assert shown == ["2.9 KiB of {{name}}"] * count, "and nothing after the end"
    assert transfer._read_offset(str(file)) == 0
