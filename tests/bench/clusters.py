#!/usr/bin/env python
# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the cost of changing many clusters in one play with the cost of changing one cluster.

    tests/bench/clusters.py [--clusters N] [--rounds N]

The benchmark runs N clusters of three members on three machines, so each machine has one instance of every cluster. It
rolls out a setting to one cluster, and then to all clusters in one play. The baselines are tests/bench/floor.sh, which
runs for all clusters in parallel, and a play with one module that does nothing. The measurements alternate within one
execution, and the report shows medians and ratios.

Clusters take their turns in parallel, so all clusters should take little longer than one cluster if there is enough CPU
capacity. Here, all test hosts and the controller share one machine.
"""

from __future__ import annotations

import argparse
import itertools
import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
import typing as t
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from tests.bench.rollout import BENCH, LAB, control, play
from tests.tools.etcd_versions import ETCD_3_6

NAME, SUBNET = "clusters", "10.77.33.0/24"
MACHINES = {f"machine{number}": f"10.77.33.1{number}" for number in (1, 2, 3)}
PAIRS = [f"{machine}={address}" for machine, address in MACHINES.items()]
VERSION, MOST = ETCD_3_6, 2.0
SITE, ROLE = "quorum.etcd.site", "a setting, role"


def service(cluster: int) -> tuple[str, int]:
    """Return the instance name and the client port of a cluster."""
    return f"etcd-c{cluster}", 12379 + 100 * cluster


def inventory(clusters: int) -> dict[str, t.Any]:
    """Build an inventory in which each cluster is a child group of ``etcd``."""
    groups = {}
    for number in range(clusters):
        hosts = {
            f"c{number}-{machine}": {"ansible_host": address, "etcd_name": machine}
            for machine, address in MACHINES.items()
        }
        name, port = service(number)
        variables = {
            "etcd_cluster_name": f"c{number}",
            "etcd_service": name,
            "etcd_client_port": port,
            "etcd_peer_port": port + 1,
        }
        groups[f"c{number}"] = {"hosts": hosts, "vars": variables}
    common = {"etcd_version": VERSION, "etcd_tls": False, "etcd_release_sources": ["http://10.77.33.2"]}
    return {"etcd": {"children": groups, "vars": common}}


class Cost(t.NamedTuple):
    """The cost of a run in seconds: its duration, and the CPU time of the whole machine meanwhile."""

    wall: float
    work: float


def worked() -> float:
    """Return the CPU seconds that all cores have used since boot, see ``proc_stat(5)``."""
    ticks = [int(word) for word in Path("/proc/stat").read_text(encoding="ascii").splitlines()[0].split()[1:9]]
    _user, _nice, _system, idle, waiting, *_others = ticks
    return (sum(ticks) - idle - waiting) / os.sysconf("SC_CLK_TCK")


def measured(do: t.Callable[[], t.Any]) -> Cost:
    begun, before = time.monotonic(), worked()
    do()
    return Cost(time.monotonic() - begun, worked() - before)


def script(directory: Path, clusters: int, value: int) -> None:
    """Roll out a setting with ``floor.sh`` to the first ``clusters`` clusters, in parallel."""
    command = [str(BENCH / "floor.sh"), "setting", f"ETCD_SNAPSHOT_COUNT={value}", *PAIRS]
    running: list[subprocess.Popen[bytes]] = []
    for number in range(clusters):
        name, port = service(number)
        env = {**os.environ, "FLOOR_SSH": control(directory), "FLOOR_SERVICE": name, "FLOOR_PORT": str(port)}
        running.append(subprocess.Popen(command, env=env, stdin=subprocess.DEVNULL))
    failed = sum(process.wait() != 0 for process in running)
    if failed:
        raise SystemExit(f"bench: the script failed in {failed} clusters")


def tell(name: str, one: Cost, everyone: Cost, clusters: int, most: float | None) -> None:
    """Print a table row that compares one cluster with all clusters. ``most`` is the target for the ratio."""
    ratio, cores = everyone.wall / one.wall, os.cpu_count() or 1
    work, use = everyone.work / clusters / len(MACHINES), everyone.work / everyone.wall / cores
    line = f"{name:28}{one.wall:6.1f}{everyone.wall:8.1f}{ratio:7.2f}{most or '':>6}{work:13.2f}{use:11.0%}"
    print(line + ("  MISSED" if most is not None and ratio > most else ""))


def median(costs: t.Iterable[Cost]) -> Cost:
    walls, works = zip(*costs)
    return Cost(statistics.median(walls), statistics.median(works))


def main() -> int:
    parser = argparse.ArgumentParser(description="What many clusters in one play cost, beside one of them.")
    parser.add_argument("--clusters", type=int, default=10, help="how many (default: %(default)s)")
    parser.add_argument("--rounds", type=int, default=3, help="how often everything is done (default: %(default)s)")
    options = parser.parse_args()
    os.environ["PATH"] = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    subprocess.run([LAB / "hosts", "up", "--cold", NAME, SUBNET, *PAIRS], check=True)
    try:
        with tempfile.TemporaryDirectory(prefix="qe-") as directory:
            place = Path(directory, "inventory.json")
            place.write_text(json.dumps(inventory(options.clusters)))
            values = itertools.count(20000)

            def run(playbook: str, *words: str) -> Cost:
                variables = json.dumps({"etcd_settings": {"snapshot-count": next(values)}})
                common = [f"--inventory={place}", f"--extra-vars={variables}", "--forks=30"]
                return measured(lambda: play(Path(directory), *common, *words, playbook))

            def floor(clusters: int) -> Cost:
                return measured(lambda: script(Path(directory), clusters, next(values)))

            first = run(SITE)
            idle, many = str(BENCH / "trivial.yml"), options.clusters
            kinds: dict[str, t.Callable[[], tuple[Cost, Cost]]] = {
                ROLE: lambda: (run(SITE, "--limit=c0"), run(SITE)),
                "a setting, plain script": lambda: (floor(1), floor(many)),
                "a module that does nothing": lambda: (run(idle, "--limit=c0"), run(idle)),
            }
            rounds = [{name: do() for name, do in kinds.items()} for _number in range(options.rounds)]
        print(
            f"{'s, one and all clusters':28}{1:6}{many:8}{'ratio':>7}{'most':>6}{'work/member':>13}{'cores used':>11}"
        )
        for name in kinds:
            one, everyone = (median(column) for column in zip(*(costs[name] for costs in rounds)))
            tell(name, one, everyone, many, MOST if name == ROLE else None)
        print(f"first roll-out of all: {first.wall:.1f} s")
        return 0
    finally:
        subprocess.run([LAB / "hosts", "down", NAME], check=True)


if __name__ == "__main__":
    sys.exit(main())
