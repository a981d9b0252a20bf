# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible import transfer

READS = "import sys; file = open(sys.argv[1], 'rb', 0); file.read(3000); print('read', flush=True); sys.stdin.read()"


def test_an_upload_is_described_by_the_offset_of_the_reading_process(tmp_path: Path) -> None:
    """A child process reads the file, as sftp does."""
    file = tmp_path / "restore.db"
    file.write_bytes(bytes(10_000))
    pipe = subprocess.PIPE
    with subprocess.Popen([sys.executable, "-c", READS, str(file)], stdin=pipe, stdout=pipe) as copy:
        assert copy.stdout is not None
        copy.stdout.readline()
        assert transfer._describe_upload(str(file), 10_000) == f"copying {file}: 2.9 KiB of 9.8 KiB so far"
        copy.communicate()
    assert transfer._read_offset(str(file)) == 0


def test_a_download_is_described_by_the_size_of_the_partial_file(tmp_path: Path) -> None:
    partial = tmp_path / "partial"
    partial.write_bytes(bytes(2048))
    assert transfer._describe_download("backups/etcd.db", str(partial)) == "copying backups/etcd.db: 2.0 KiB so far"
