# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test how a backup ends if systemd stops its unit while the backup starts a program."""

from __future__ import annotations

import os
import signal
import subprocess
import sys

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive import archiver
from ansible_collections.quorum.etcd.plugins.module_utils._host_tool import main

_BACKUP = f"""
import os, signal, subprocess, sys
import {archiver.__name__} as archiver
import {main.__name__} as tool

def start_program(_path):
    os.register_at_fork(**{{sys.argv[1]: lambda: eval(sys.argv[2])}})
    return f"exit status {{subprocess.run(['true'], preexec_fn=os.getpid).returncode}}"

signal.signal(signal.SIGINT, signal.default_int_handler)
archiver.take_snapshot = start_program
sys.exit(tool.main(["snapshot", "backup.json"]))
"""
_INTERRUPT = "signal.raise_signal(signal.SIGINT)"


def run_backup(fork_hook: str, expression: str) -> subprocess.CompletedProcess[str]:
    """Run a backup that starts a program, and that evaluates ``expression`` in a hook of ``os.register_at_fork``."""
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    command = [sys.executable, "-c", _BACKUP, fork_hook, expression]
    return subprocess.run(command, env=environment, capture_output=True, text=True, check=False)


@pytest.mark.parametrize("fork_hook", ["before", "after_in_parent"])
def test_an_interrupt_during_a_fork_ends_the_backup(fork_hook: str) -> None:
    done = run_backup(fork_hook, _INTERRUPT)
    assert (done.returncode, done.stdout, done.stderr) == (-signal.SIGINT, "", "")


def test_an_interrupt_during_a_fork_ends_the_child_process() -> None:
    done = run_backup("after_in_child", _INTERRUPT)
    assert (done.stdout, done.stderr) == (f"exit status {-signal.SIGINT}\n", "")


def test_another_discarded_exception_is_still_printed() -> None:
    done = run_backup("before", "1 / 0")
    assert done.stdout == "exit status 0\n"
    assert "ZeroDivisionError" in done.stderr
