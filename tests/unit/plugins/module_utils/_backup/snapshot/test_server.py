# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import contextlib
import os
import subprocess
import sys
import time
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot import server
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._machine.owner_files import create_private_directory

PACKAGE = "ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot"


def test_programs_end_with_a_module_that_is_killed(tmp_path: Path) -> None:
    """Both the temporary server and etcdctl."""
    code = (
        f"import sys; from {PACKAGE}.binaries import Binaries; from {PACKAGE}.server import run_temporary_server; "
        "programs = Binaries(sys.argv[1]); programs.owner = None; "
        "run_temporary_server(programs, sys.argv[1]).__enter__() if sys.argv[2] == 'etcd' else programs.save('x')"
    )
    for name in ("etcd", "etcdctl"):
        program, started = tmp_path / name, tmp_path / f"{name}.pid"
        program.write_text(f"#!/bin/sh\necho $$ >{started}.new; mv {started}.new {started}; exec sleep 60\n")
        program.chmod(0o755)
        environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path), "TMPDIR": str(tmp_path)}
        with subprocess.Popen([sys.executable, "-c", code, str(tmp_path), name], env=environment) as module:
            deadline = time.monotonic() + 20
            while not started.exists() and time.monotonic() < deadline:
                time.sleep(0.02)
            module.kill()
        child = Path("/proc", started.read_text().strip(), "stat")
        while _runs(child) and time.monotonic() < deadline:
            time.sleep(0.02)
        assert not _runs(child), name


def test_a_server_that_ends_while_it_reads_the_log(tmp_path: Path) -> None:
    """It has answered before, and then finds damage."""
    with open(tmp_path / "log", "wb+") as log, subprocess.Popen(
        ["sh", "-c", "echo damaged; exit 2"], stdout=log
    ) as ended:
        started = server.TemporaryServer(str(tmp_path), ended, log, os.geteuid())
        ended.wait()
        assert not started.healthy()
        with pytest.raises(SnapshotError, match="etcd does not start with this data: damaged"):
            started.verify_running()


def test_a_server_of_the_current_user_reaches_a_create_private_directory(tmp_path: Path) -> None:
    """Without root, the server has a user namespace of its own, from which it cannot use its parent's descriptors."""
    program = tmp_path / "etcd"
    program.write_text('#!/bin/sh\ntest -d "$ETCD_DATA_DIR" && dirname "$ETCD_DATA_DIR"\nexit 1\n')
    program.chmod(0o755)
    programs = Binaries(str(tmp_path))
    programs.owner = None
    failure = pytest.raises(SnapshotError, match=r": /proc/self/fd\.$")
    with create_private_directory(str(tmp_path / "data")) as data, failure, server.run_temporary_server(programs, data):
        pass


def test_the_kernel_ends_it_before_a_member(tmp_path: Path) -> None:
    program = tmp_path / "etcd"
    program.write_text("#!/bin/sh\ncat /proc/self/oom_score_adj\nexit 1\n")
    program.chmod(0o755)
    data = tmp_path / "data"
    data.mkdir()
    with pytest.raises(SnapshotError, match=r": 1000\.$"), server.run_temporary_server(
        Binaries(str(tmp_path)), str(data)
    ):
        pass


ETCD = """#!{python}
import http.server, json, socketserver, time

class Member(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.rfile.read(int(self.headers.get("Content-Length") or 0))
        open("{log}", "a").write(self.path + "\\n")
        until = time.monotonic() + 5 * self.path.endswith("hashkv")
        while time.monotonic() < until:
            {work}
        answer = json.dumps({{"header": {{"revision": 7}}, "hash": 1, "compact_revision": 0}}).encode()
        self.wfile.write(b"HTTP/1.0 200 OK\\r\\n\\r\\n" + answer)

    def log_message(self, *_words):
        pass

socketserver.UnixStreamServer("peer:0", Member).serve_forever()
"""


@pytest.mark.long
@pytest.mark.parametrize("work", ["pass", "time.sleep(60)"])
def test_all_keys_are_hashed_once_however_long_that_takes(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, work: str
) -> None:
    """Not to see whether the server answers."""
    log, etcd = tmp_path / "log", tmp_path / "etcd"
    etcd.write_text(ETCD.format(python=sys.executable, log=log, work=work))
    etcd.chmod(0o755)
    monkeypatch.setattr(server, "STALL_TIMEOUT_SECONDS", 3.0)  # a busy machine may give a process no time for a second
    monkeypatch.setattr(server, "_POLL_SECONDS", 0.1)
    programs = Binaries(str(tmp_path))
    programs.owner = None  # the fake server writes to the test's directory
    with contextlib.ExitStack() as stack:
        started = stack.enter_context(server.run_temporary_server(programs, str(tmp_path)))
        if work != "pass":
            stack.enter_context(pytest.raises(SnapshotError, match="has done nothing"))
        assert started.hash()[:3] == (7, 1, 0)
    assert log.read_text().split() == ["/members", "/members/hashkv"]


def _runs(stat: Path) -> bool:
    try:
        return stat.read_text().rpartition(")")[2].split()[0] != "Z"
    except (FileNotFoundError, ProcessLookupError):
        return False
