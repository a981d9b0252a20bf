#!/usr/bin/env python
# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the collection's disk test with fio, and fail if the results differ by more than a third.

tests/bench/disk.py [DIRECTORY]
"""

from __future__ import annotations

import json
import shutil
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / ".cache"))

from ansible_collections.quorum.etcd.plugins.module_utils._machine.disk_latency import time_writes

ROUNDS = 3
FIO = (
    "--rw=write",
    "--ioengine=sync",
    "--fdatasync=1",
    "--size=22m",
    "--bs=2300",
    "--name=test",
    "--output-format=json",
)


def fio(directory: str) -> float:
    """Measure the 99th percentile of the sync latency with fio, in seconds."""
    program = shutil.which("fio")
    if program is None:
        raise SystemExit("There is no fio: install the package with this name.")
    with tempfile.TemporaryDirectory(dir=directory) as place:
        done = subprocess.run([program, f"--directory={place}", *FIO], stdout=subprocess.PIPE, check=True)
    (job,) = json.loads(done.stdout)["jobs"]
    return float(job["sync"]["lat_ns"]["percentile"]["99.000000"]) / 1e9


def own(directory: str) -> float:
    times = time_writes(directory)
    if times is None:
        raise SystemExit(f"{directory} cannot be written.")
    return times.percentile


def main() -> None:
    directory = sys.argv[1] if len(sys.argv) > 1 else str(ROOT / ".cache")
    # Other programs may use the disk, so the collection's test runs both before and after fio.
    pairs = [(own(directory), fio(directory), own(directory)) for _number in range(ROUNDS)]
    measured = statistics.median(seconds for before, _fio, after in pairs for seconds in (before, after))
    expected = statistics.median(seconds for _before, seconds, _after in pairs)
    print(
        f"99 % of the writes: {1000 * measured:.2f} ms, fio {1000 * expected:.2f} ms, ratio {measured / expected:.2f}"
    )
    if abs(measured / expected - 1) > 1 / 3:
        raise SystemExit("They differ by more than a third.")


if __name__ == "__main__":
    main()
