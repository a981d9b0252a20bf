#!/usr/bin/env python
# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the run time of the role with minimal baselines.

    tests/bench/rollout.py [--rounds N] [--keep] [--against RELEASE [--only-default] | --only-bootstrap-methods]

On three test hosts, the benchmark measures a first rollout, a run without changes, and rolling changes of a setting and
of the patch version while a client writes. These runs turn TLS off, so that they do the same as tests/bench/floor.sh.
The first rollout and the run without changes are also measured with the default, which is TLS, with DNS bootstrap, with
a discovery service on a fourth host, and with the inventory of examples/production. A run without changes is compared
with a play with one module that does nothing. For the bootstrap methods, the report also has the number of tasks and
the controller's CPU time. With --only-bootstrap-methods, the benchmark measures nothing else.

Wall-clock times depend on the machine and its load, so the measurements alternate, and ratios are computed within each
round. The report shows medians.

With --against, the baseline is another version of the collection. The two versions take turns to create each kind of
cluster with TLS, to run without changes, and to change a setting. With --only-default, they only create the README's
cluster, and run without changes.

The benchmark fails if a write is lost, or if there are more tasks than expected. Ratios are only reported.
"""

from __future__ import annotations

import argparse
import contextlib
import dataclasses
import json
import os
import resource
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
import typing as t
from pathlib import Path

import yaml

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / ".cache"))

from ansible_collections.quorum.etcd.tests.integration.support import debian_program
from tests.tools import released
from tests.tools.etcd_versions import EARLIER_ETCD_3_6, ETCD_3_6

ROOT = Path(__file__).resolve().parents[2]
LAB, BENCH, CACHE = ROOT / "tests/lab", ROOT / "tests/bench", ROOT / ".cache"
NAME, SUBNET, MIRROR = "bench", "10.77.30.0/24", "http://10.77.30.2"
HOSTS = {f"etcd{number}": f"10.77.30.1{number}" for number in (1, 2, 3)}
SERVICES_ADDRESS = "10.77.30.14"  # the host of the discovery service and of the upstream nameserver
DOMAIN = "bench.test"
BEFORE, AFTER = EARLIER_ETCD_3_6, ETCD_3_6
SSH = (
    "-o ControlMaster=auto -o ControlPersist=60s -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null "
    "-o LogLevel=ERROR"
)
SETTINGS = [{"etcd_settings": {"snapshot-count": count}} for count in (20000, 20001)]
SITE = "quorum.etcd.site"
REPOSITORIES = "/srv/restic"
# Version 2.0.0 has no timer for the first snapshot, and has started the unit itself.
FINISH_FIRST_SNAPSHOT = """
if [ -e /etc/etcd/backup.due ]; then systemctl stop etcd-backup-first.timer && systemctl start etcd-backup; fi
while systemctl list-jobs | grep -q etcd-backup.service; do sleep 0.2; done
"""
RUNS_WITHOUT_CHANGES = 3  # for each cluster, because these runs are short
URLS = [f"http://{address}:2379" for address in HOSTS.values()]


def call(*command: str | Path, **env: str) -> str:
    """Run a program and return its output. Exit if the program fails."""
    done = subprocess.run(
        [str(word) for word in command],
        cwd=ROOT,
        env={**os.environ, **env},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )
    if done.returncode != 0:
        raise SystemExit(f"bench: {command[0]} failed:\n{done.stdout}{done.stderr}")
    return done.stdout


def play(directory: Path, *words: str | Path, **env: str) -> float:
    """Run ansible-playbook with its SSH control sockets in ``directory``, and return the duration in seconds."""
    begun = time.monotonic()
    call(
        Path(sys.executable).with_name("ansible-playbook"),
        *words,
        ANSIBLE_PIPELINING="true",
        ANSIBLE_PRIVATE_KEY_FILE=str(CACHE / "lab/id"),
        ANSIBLE_REMOTE_USER="root",
        ANSIBLE_SSH_ARGS=SSH,
        ANSIBLE_SSH_CONTROL_PATH_DIR=str(directory / "cp"),
        ANSIBLE_HOST_KEY_CHECKING="false",
        ANSIBLE_VARS_PLUGINS=str(LAB / "vars_plugins"),
        **{"ANSIBLE_COLLECTIONS_PATH": str(CACHE), **env},
    )
    return time.monotonic() - begun


def read_cpu_seconds() -> float:
    """Return the CPU time of all finished child processes, which does not include the test hosts."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def control(directory: Path) -> str:
    """Return the SSH options for test hosts, with the control sockets in ``directory``."""
    return f"{SSH} -o ControlPath={directory}/%C -i {CACHE}/lab/id"


def build_inventory(**variables: t.Any) -> dict[str, t.Any]:
    """Return an inventory of the test hosts, with only the variables that the lab needs and the given variables."""
    checksums = {
        version: {"amd64": (CACHE / f"mirror/v{version}/SHA256SUMS").read_text().split()[0]}
        for version in (BEFORE, AFTER)
    }
    needed = {"etcd_version": BEFORE, "etcd_release_sources": [MIRROR], "etcd_release_checksums": checksums}
    hosts = {host: {"ansible_host": address} for host, address in HOSTS.items()}
    return {"etcd": {"hosts": hosts, "vars": {**needed, **variables}}}


def build_dns_inventory() -> dict[str, t.Any]:
    """Return an inventory whose members serve their own records, as in examples/dns."""
    members = build_inventory(etcd_bootstrap="dns", etcd_dns_domain=DOMAIN, dnsmasq_manage_resolv_conf=True)
    return {**members, "dns": {"hosts": dict.fromkeys(HOSTS)}}


def build_discovery_inventory() -> dict[str, t.Any]:
    """Return an inventory with a self-hosted discovery service."""
    service = build_inventory(etcd_cluster_name="registry")["etcd"]
    service["hosts"] = {"registry": {"ansible_host": SERVICES_ADDRESS}}
    return {**build_inventory(etcd_bootstrap="discovery"), "etcd_discovery": service}


def build_production_inventory(repository: str) -> dict[str, t.Any]:
    """Return the inventory of examples/production for the test hosts, with its secrets in plain text."""
    example = yaml.safe_load((ROOT / "examples/production/inventory.yml").read_text())
    variables = {**example["etcd"]["vars"], "etcd_version": AFTER, "vault_root_password": "root-password"}
    restic = {"RESTIC_REPOSITORY": repository, "RESTIC_PASSWORD": "restic-password"}
    return {**example, **build_inventory(**variables, vault_restic=restic)}


@dataclasses.dataclass
class Figures:
    """The measurements of one operation in all rounds.

    ``walls`` are durations in seconds, ``results`` are the numbers of remote task results per host, and ``gaps`` are
    the client's longest gaps between writes. ``cpu_seconds`` is the controller's CPU time, and ``tasks`` are the
    numbers of tasks, including skipped tasks.
    """

    walls: list[float] = dataclasses.field(default_factory=list)
    cpu_seconds: list[float] = dataclasses.field(default_factory=list)
    tasks: set[int] = dataclasses.field(default_factory=set)
    results: set[int] = dataclasses.field(default_factory=set)
    gaps: list[float] = dataclasses.field(default_factory=list)
    lost: int = 0

    @property
    def wall(self) -> float:
        return statistics.median(self.walls)


class Bench:
    """A benchmark that runs operations and collects their figures, with its files in ``directory``."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.collections = CACHE
        self.figures: dict[str, Figures] = {}
        self.inventory = directory / "inventory.json"
        self.use_inventory(build_inventory(etcd_tls=False))
        self.control = control(directory)

    def use_inventory(self, inventory: t.Mapping[str, t.Any]) -> None:
        self.inventory.write_text(json.dumps(inventory))

    def of(self, what: str) -> Figures:
        return self.figures.setdefault(what, Figures())

    def play(self, what: str, playbook: str, **variables: t.Any) -> None:
        record = self.directory / "results"
        log = self.directory / "log"
        log.write_text("")
        cpu_seconds_before = read_cpu_seconds()
        wall = play(
            self.directory,
            f"--inventory={self.inventory}",
            f"--extra-vars={json.dumps(variables)}",
            playbook,
            ANSIBLE_CALLBACK_PLUGINS=str(LAB / "callbacks"),
            ANSIBLE_CALLBACKS_ENABLED="record",
            ANSIBLE_COLLECTIONS_PATH=str(self.collections),
            ANSIBLE_LOG_PATH=str(log),
            RECORD_FILE=str(record),
        )
        self.of(what).walls.append(wall)
        self.of(what).cpu_seconds.append(read_cpu_seconds() - cpu_seconds_before)
        self.of(what).tasks.add(log.read_text().count("| TASK ["))
        lines = [json.loads(line) for line in record.read_text().splitlines()]
        for host in HOSTS:
            self.of(what).results.add(sum(line["remote"] for line in lines if line["host"] == host))

    def run_on(self, address: str, command: str) -> str:
        """Run a shell command on a test host, and return its output."""
        return call("ssh", *self.control.split(), f"root@{address}", command)

    def prepare_dns(self) -> None:
        """Install the packages for DNS, whose download is not measured, and keep the test domain inside the lab."""
        install = "apt-get -qq install --yes --no-install-recommends dnsmasq-base python3-dnspython"
        for address in (*HOSTS.values(), SERVICES_ADDRESS):
            self.run_on(address, f"apt-get -qq update && {install}")
        self.run_on(SERVICES_ADDRESS, "dnsmasq --no-hosts --domain-needed --bogus-priv --local=/test/")
        for address in HOSTS.values():
            self.run_on(address, f"echo nameserver {SERVICES_ADDRESS} >/etc/resolv.conf")

    def floor(self, what: str, *arguments: str | Path) -> None:
        pairs = [f"{host}={address}" for host, address in HOSTS.items()]
        begun = time.monotonic()
        call(BENCH / "floor.sh", *arguments, *pairs, FLOOR_SSH=self.control)
        self.of(what).walls.append(time.monotonic() - begun)

    def watched(self, what: str, do: t.Callable[[], None], urls: t.Sequence[str] = URLS, **env: str) -> None:
        """Call ``do`` while a client writes, and record gaps and lost writes. ``env`` has the client's certificates."""
        writes = self.directory / "writes"
        call(LAB / "writer.py", "start", writes, *urls, **env)
        try:
            do()
        finally:
            call(LAB / "writer.py", "stop", writes, **env)
        verdict = json.loads(call(LAB / "writer.py", "verify", "--json", writes, *urls, **env))
        self.of(what).gaps.append(verdict["gap"])
        self.of(what).lost += verdict["lost"]

    def forget(self) -> None:
        """Reset the hosts, close all shared SSH connections, and remove the CAs."""
        call(LAB / "reset", *HOSTS.values())
        for path in [*self.directory.glob("cp/*"), *self.directory.glob("?" * 40)]:
            call("ssh", f"-oControlPath={path}", "-Oexit", "host")
        shutil.rmtree(self.directory / ".etcd", ignore_errors=True)

    def finish_first_snapshots(self) -> None:
        """Take the first snapshots now, so that no later measurement includes them, or finds no backups to observe."""
        for address in (*HOSTS.values(), SERVICES_ADDRESS):
            self.run_on(address, FINISH_FIRST_SNAPSHOT)

    def create_cluster(self, kind: str, inventory: t.Mapping[str, t.Any]) -> None:
        """Measure the first rollout of an inventory, and runs without changes beside the empty play."""
        self.forget()
        self.use_inventory(inventory)
        self.play(f"first {kind}", SITE)
        self.finish_first_snapshots()
        for _run in range(RUNS_WITHOUT_CHANGES):
            self.play(f"again {kind}", SITE)
            self.play(f"trivial {kind}", str(BENCH / "trivial.yml"))

    def create_clusters_with_services(self, suffix: str = "") -> None:
        """Measure the DNS bootstrap and the discovery bootstrap, and remove their services."""
        self.create_cluster(f"dns{suffix}", build_dns_inventory())
        self.forget()
        self.play("removal of dnsmasq", str(BENCH / "remove_dnsmasq.yml"))
        self.create_cluster(f"discovery{suffix}", build_discovery_inventory())
        call(LAB / "reset", SERVICES_ADDRESS)

    def round(self, number: int) -> None:
        self.create_cluster("default", build_inventory())
        self.create_clusters_with_services()
        self.create_cluster("production", build_production_inventory(f"{REPOSITORIES}/{number}"))
        self.create_cluster("plain", build_inventory(etcd_tls=False))
        unit = self.directory / "unit"
        unit.write_text(self.run_on(HOSTS["etcd1"], "cat /etc/systemd/system/etcd.service"))
        # The time that etcd needs to close peer connections depends on earlier restarts. To be comparable, all measured
        # rolling changes therefore use the same cluster, and each follows another rolling change.
        self.play("first setting", SITE, **SETTINGS[0])
        self.watched("floor setting", lambda: self.floor("floor setting", "setting", "ETCD_SNAPSHOT_COUNT=30000"))
        self.watched("setting", lambda: self.play("setting", SITE, **SETTINGS[1]))
        self.watched("patch", lambda: self.play("patch", SITE, **SETTINGS[1], etcd_version=AFTER))
        self.forget()
        self.floor("floor first", "first", BEFORE, MIRROR, unit)

    def report(self) -> bool:
        """Print the table, and return whether no write was lost and no host ran more remote tasks than expected."""
        rows = (
            ("first rollout, no TLS", "first plain", "floor first", "plain script", 4.5, 3),
            ("first rollout, default", "first default", "floor first", "plain script", None, 4),
            ("first rollout, production", "first production", "floor first", "plain script", None, 7),
            ("nothing to do, no TLS", "again plain", "trivial plain", "empty play", 2.0, 1),
            ("nothing to do, default", "again default", "trivial default", "empty play", 2.0, 1),
            ("nothing to do, production", "again production", "trivial production", "empty play", 2.5, 1),
            ("setting, rolling", "setting", "floor setting", "plain script", None, 2),
            ("patch level, rolling", "patch", "setting", "a setting", None, 3),
        )
        print(f"{'':26}{'s':>6}{'beside':>8}{'ratio':>7}{'most':>6}{'results per host':>18}  beside it")
        well = True
        for label, name, reference, beside, most, count in rows:
            ours, theirs = self.of(name), self.of(reference)
            ratio = statistics.median(one / other for one, other in zip(ours.walls, theirs.walls))
            results = ",".join(map(str, sorted(ours.results)))
            line = f"{label:26}{ours.wall:6.1f}{theirs.wall:8.1f}{ratio:7.2f}{most or '':>6}{results:>18}  {beside}"
            print(line + ("  MISSED" if most is not None and ratio > most else ""))
            if max(ours.results) > count:
                print(f"bench: {label}: more than {count} results per host")
                well = False
        pairs = zip(self.of("patch").walls, self.of("setting").walls)
        per_host = statistics.median(patch - setting for patch, setting in pairs) / len(HOSTS)
        print(f"patch level: a setting and {per_host:.1f} s per host (at most 1.0)")
        for label, name in (("setting", "setting"), ("patch level", "patch"), ("plain script", "floor setting")):
            one = self.of(name)
            gaps = ", ".join(f"{gap:.2f}" for gap in one.gaps)
            print(f"longest gap between acknowledged writes, {label}: {gaps} s; lost {one.lost}")
            well = well and one.lost == 0
        return self.report_bootstrap_methods() and well

    def report_bootstrap_methods(self) -> bool:
        """Print the controller's work for each method, and return whether no run had more tasks than expected."""
        rows = (("static", "default", 5), ("DNS", "dns", 17), ("discovery", "discovery", 13))
        print(f"{'':10}{'first rollout, CPU s':>22}{'nothing to do, CPU s':>22}{'ratio to static':>17}{'tasks':>7}")
        has_passed = True
        for label, kind, max_tasks in rows:
            first, again = self.of(f"first {kind}"), self.of(f"again {kind}")
            pairs = zip(again.cpu_seconds, self.of("again default").cpu_seconds)
            ratio = statistics.median(seconds / static_seconds for seconds, static_seconds in pairs)
            medians = f"{statistics.median(first.cpu_seconds):22.1f}{statistics.median(again.cpu_seconds):22.1f}"
            print(f"{label:10}{medians}{ratio:17.2f}{max(again.tasks):7}")
            if max(again.tasks) > max_tasks:
                print(f"bench: {label}: more than {max_tasks} tasks in a run without changes")
                has_passed = False
        return has_passed


class BootstrapComparison(Bench):
    """A benchmark that only compares the bootstrap methods."""

    def round(self, number: int) -> None:
        self.create_cluster("default", build_inventory())
        self.create_clusters_with_services()

    def report(self) -> bool:
        return self.report_bootstrap_methods()


class ReleaseComparison(Bench):
    """A benchmark that alternates between the checkout and another version of the collection."""

    def __init__(self, directory: Path, release_collections: Path, *, only_default: bool) -> None:
        super().__init__(directory)
        self._only_default = only_default
        self._collections_by_side = {"checkout": CACHE, "release": release_collections}

    def round(self, number: int) -> None:
        sides = sorted(self._collections_by_side, reverse=number % 2 == 1)
        for side in sides:
            self.collections = self._collections_by_side[side]
            self.create_cluster(f"default {side}", build_inventory())
            if not self._only_default:
                self.play(f"setting {side}", SITE, **SETTINGS[0])
        if self._only_default:
            return
        for side in sides:
            self.collections = self._collections_by_side[side]
            self.create_cluster(f"production {side}", build_production_inventory(f"{REPOSITORIES}/{side}-{number}"))
        for side in sides:
            self.collections = self._collections_by_side[side]
            self.create_clusters_with_services(f" {side}")

    def report(self) -> bool:
        """Print the table, and return whether the checkout ran no more remote tasks than the release."""
        rows = {
            "first rollout, default": "first default",
            "first rollout, production": "first production",
            "first rollout, DNS": "first dns",
            "first rollout, discovery": "first discovery",
            "nothing to do, default": "again default",
            "nothing to do, DNS": "again dns",
            "nothing to do, discovery": "again discovery",
            "nothing to do, production": "again production",
            "setting, rolling": "setting",
            "empty play (noise)": "trivial default",
        }
        print(f"{'':26}{'checkout, s':>12}{'release, s':>12}{'ratio':>7}  range of the ratios")
        has_passed = True
        for label, name in rows.items():
            checkout, release = self.of(f"{name} checkout"), self.of(f"{name} release")
            if not checkout.walls:
                continue
            ratios = [new / old for new, old in zip(checkout.walls, release.walls)]
            medians = f"{checkout.wall:12.1f}{release.wall:12.1f}{statistics.median(ratios):7.2f}"
            print(f"{label:26}{medians}  {min(ratios):.2f} to {max(ratios):.2f}")
            if max(checkout.results) > max(release.results):
                print(f"bench: {label}: more results per host than with the release")
                has_passed = False
        return has_passed


def main() -> int:
    parser = argparse.ArgumentParser(description="What the role costs, beside the smallest thing that does the same.")
    parser.add_argument("--rounds", type=int, default=3, help="how often everything is done (default: %(default)s)")
    parser.add_argument("--keep", action="store_true", help="leave the test hosts up")
    selection = parser.add_mutually_exclusive_group()
    selection.add_argument("--only-bootstrap-methods", action="store_true", help="compare static, DNS and discovery")
    selection.add_argument("--against", metavar="RELEASE", help="compare the checkout with this tag or commit")
    parser.add_argument("--only-default", action="store_true", help="with --against, measure only the README's cluster")
    options = parser.parse_args()
    if options.only_default and not options.against:
        parser.error("--only-default needs --against")
    try:
        release_collections = released.checkout(options.against) if options.against else None
    except LookupError as error:
        parser.error(str(error))
    os.environ["PATH"] = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
    pairs = [f"{host}={address}" for host, address in {**HOSTS, "services": SERVICES_ADDRESS}.items()]
    with contextlib.ExitStack() as cleanup:
        directory = Path(tempfile.mkdtemp(prefix="qe-"))
        cleanup.callback(shutil.rmtree, directory)
        repositories = directory / "repositories"
        repositories.mkdir()
        volumes = [f"{repositories}:{REPOSITORIES}", f"{debian_program('restic')}:/usr/local/bin/restic:ro"]
        call(LAB / "hosts", "up", "--cold", *(f"--volume={volume}" for volume in volumes), NAME, SUBNET, *pairs)
        cleanup.callback(call, LAB / "hosts", "down", NAME)
        if options.keep:
            cleanup.pop_all()
            print(f"The test hosts will stay up. Their restic repositories are in {repositories}.")
        bench = BootstrapComparison(directory) if options.only_bootstrap_methods else Bench(directory)
        if release_collections:
            bench = ReleaseComparison(directory, release_collections, only_default=options.only_default)
        if not options.only_default:
            bench.prepare_dns()
        for number in range(options.rounds):
            print(f"round {number + 1} of {options.rounds}, load {os.getloadavg()[0]:.1f}", flush=True)
            bench.round(number)
        bench.forget()
        return 0 if bench.report() else 1


if __name__ == "__main__":
    sys.exit(main())
