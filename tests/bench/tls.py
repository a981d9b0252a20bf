#!/usr/bin/env python
# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare a cluster with TLS to the same cluster without TLS.

    tests/bench/tls.py [--rounds N]

On three test hosts, each round measures a first rollout, a run without changes, the latency of writes, and rolling
restarts while a client writes. The order of the two variants alternates between rounds. The report shows medians.
"""

from __future__ import annotations

import argparse
import json
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
import typing as t
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from tests.bench.rollout import AFTER, HOSTS, LAB, NAME, SETTINGS, SITE, SUBNET, URLS, Bench, call

WRITING = 5.0  # seconds
PAUSE = 10.0  # milliseconds after each write


def measure(bench: Bench, writes: dict[bool, list[float]], *, tls: bool) -> None:
    """Measure each operation once, and add the mean write latency in milliseconds to ``writes``."""
    pki, kind = bench.directory / "pki", "with TLS" if tls else "without"
    shutil.rmtree(pki, ignore_errors=True)
    bench.forget()
    variables = {"etcd_tls": tls, "etcd_tls_dir": str(pki)}
    bench.play(f"first {kind}", SITE, **variables)
    bench.play(f"again {kind}", SITE, **variables)
    files = {"ETCDCTL_CACERT": "ca.crt", "ETCDCTL_CERT": "operator.crt", "ETCDCTL_KEY": "operator.key"}
    environment = {name: str(pki / file) for name, file in files.items()} if tls else {}
    urls = [url.replace("http:", "https:") for url in URLS] if tls else URLS
    record = bench.directory / "writes"
    call(LAB / "writer.py", "start", record, *urls, **environment)
    time.sleep(WRITING)
    call(LAB / "writer.py", "stop", record, **environment)
    verdict = json.loads(call(LAB / "writer.py", "verify", "--json", record, *urls, **environment))
    writes[tls].append(1000 * verdict["seconds"] / verdict["acknowledged"] - PAUSE)
    changed = {**variables, **SETTINGS[0]}
    bench.watched(f"setting {kind}", lambda: bench.play(f"setting {kind}", SITE, **changed), urls, **environment)
    changed["etcd_version"] = AFTER
    bench.watched(f"patch {kind}", lambda: bench.play(f"patch {kind}", SITE, **changed), urls, **environment)


def report(bench: Bench, writes: t.Mapping[bool, t.Sequence[float]]) -> None:
    print(f"{'':16}{'with TLS':>10}{'without':>10}{'ratio':>8}  remote task results per host")
    for label, name in (("first roll-out", "first"), ("nothing to do", "again")):
        secure, plain = bench.of(f"{name} with TLS"), bench.of(f"{name} without")
        ratio = statistics.median(one / other for one, other in zip(secure.walls, plain.walls))
        results = f"{max(secure.results)} and {max(plain.results)}"
        print(f"{label:16}{secure.wall:8.1f} s{plain.wall:8.1f} s{ratio:8.2f}  {results}")
    ratio = statistics.median(one / other for one, other in zip(writes[True], writes[False]))
    secure_write, plain_write = statistics.median(writes[True]), statistics.median(writes[False])
    print(f"{'a write':16}{secure_write:7.1f} ms{plain_write:7.1f} ms{ratio:8.2f}")
    for name in ("setting with TLS", "patch with TLS", "setting without", "patch without"):
        gaps = ", ".join(f"{gap:.2f}" for gap in bench.of(name).gaps)
        print(f"longest gap between acknowledged writes, {name}: {gaps} s; lost {bench.of(name).lost}")


def main() -> None:
    parser = argparse.ArgumentParser(description="What TLS costs, beside the same cluster without it.")
    parser.add_argument("--rounds", type=int, default=5, help="how often everything is done (default: %(default)s)")
    options = parser.parse_args()
    os.environ["PATH"] = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    writes: dict[bool, list[float]] = {True: [], False: []}
    subprocess.run(
        [LAB / "hosts", "up", "--cold", NAME, SUBNET, *(f"{host}={place}" for host, place in HOSTS.items())], check=True
    )
    try:
        with tempfile.TemporaryDirectory(prefix="qe-") as directory:
            bench = Bench(Path(directory))
            for number in range(options.rounds):
                for tls in (number % 2 == 0, number % 2 == 1):
                    measure(bench, writes, tls=tls)
            bench.forget()
            report(bench, writes)
    finally:
        subprocess.run([LAB / "hosts", "down", NAME], check=True)


if __name__ == "__main__":
    main()
