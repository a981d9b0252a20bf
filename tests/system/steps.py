# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides the steps and settings that several system tests share."""

from __future__ import annotations

import json
import math
import subprocess
import sys
import time
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.backup_schedule import RepositoryProof
from ansible_collections.quorum.etcd.tests.system.harness import (
    APT,
    LAB,
    Cluster,
    Host,
    Playbook,
    Run,
    eventually,
    ssh_options,
)
from ansible_collections.quorum.etcd.tests.tools import environment
from ansible_collections.quorum.etcd.tests.unit.support import pki

TLS = "/etc/etcd/tls"
REPOSITORY = "gcr.io/etcd-development/etcd"
# Podman needs this configuration when it runs inside a container.
STORAGE = '[storage]\ndriver = "vfs"\nrunroot = "/run/containers/storage"\ngraphroot = "/var/lib/containers/storage"\n'
CONTAINERS = """[containers]
default_ulimits = ["memlock=65536:65536", "nofile=10000:10000", "nproc=10000:10000"]
pids_limit = 0
[engine]
runtime = "runc"
"""
MIB = 1 << 20
FILL = "head -c 1000000 /dev/zero | tr '\\0' x >/tmp/v; for n in $(seq {count}); do {etcdctl} put big </tmp/v; done"
FAILOVER = "quorum.etcd.failover"


def play(
    cluster: Cluster, directory: Path, *arguments: str, uses_caches: bool = False, python: str = sys.executable
) -> Run:
    """Run ansible-playbook in a directory, as a user does, or faster with the caches that the tests share."""
    directory.mkdir(exist_ok=True)
    (directory / "results").unlink(missing_ok=True)
    program = (LAB / "bin" if uses_caches else Path(sys.executable).parent) / "ansible-playbook"
    with Playbook([python, str(program), *arguments], cluster._environment, directory) as started:
        return started.wait()


def expired(certificate: str, key: str) -> str:
    """Return an expired copy of a certificate. ``key`` is the private key of its CA."""
    return pki.with_validity(certificate, key.encode(), pki.from_now(-2 * pki.DAY, -pki.HOUR))


def fill(cluster: Cluster, count: int) -> str:
    """Write a 1 MB value to the same key ``count`` times, and return the output of etcdctl."""
    command = FILL.format(count=count, etcdctl="/etc/etcd/release/etcdctl")
    return cluster.hosts["etcd1"].run(f". /etc/etcd/etcdctl.env; {command} 2>&1", check=False)


def podman(host: Host, command: str, *words: str) -> str:
    """Close the SSH connection to a host, run a Podman command on its container, and return the output."""
    subprocess.run(["ssh", *ssh_options(host.lab), "-Oexit", f"root@{host.address}"], capture_output=True, check=False)
    container = f"quorum-etcd-{host.lab}.{host.name}"
    done = subprocess.run([LAB / "podman", command, container, *words], capture_output=True, text=True, check=True)
    return done.stdout


def mark_point_in_time() -> str:
    """Return a whole second that is after all earlier writes, and before all later writes."""
    second = math.ceil(time.time())
    eventually(lambda: time.time() > second + 1, "that second is over")
    return time.strftime("%Y-%m-%d %H:%M:%S UTC", time.gmtime(second))


def wait_for_wal_archives(cluster: Cluster) -> None:
    """Wait until the metrics of each member say that its WAL archive can restore a point in time."""
    command = f"grep -h '^etcd_log_archive_since.* [1-9]' {cluster.variables['etcd_backup_metrics_dir']}/*.prom || true"
    eventually(
        lambda: all(cluster.host(member).run(command) for member in cluster.members),
        "each member's WAL archive has a snapshot",
        within=600,
    )


def wait_for_stored_writes(cluster: Cluster) -> None:
    """Wait until a member has recorded that a WAL archive in the repository can restore all writes so far.

    A finished upload is not enough, because the uploads of several members may have begun before the last write.
    """
    written = time.time()

    def has_stored_writes(member: str) -> bool:
        content = cluster.host(member).run("cat /var/backups/etcd/.*.proof 2>/dev/null", check=False)
        proof = RepositoryProof(**json.loads(content or "{}"))
        return proof.restorable_until > max(written, proof.snapshot_time)

    eventually(lambda: any(map(has_stored_writes, cluster.members)), "the repository has all writes", within=600)


def keep_test_names_in_lab(cluster: Cluster) -> None:
    """Make the last spare host the upstream nameserver, which forwards no query for the domains of the tests."""
    *others, upstream = cluster.hosts.values()
    cluster.hosts = {host.name: host for host in others}
    upstream.run(f"{APT} dnsmasq-base")
    upstream.run("dnsmasq --no-hosts --domain-needed --bogus-priv --local=/test/example.com/")
    for host in others:
        host.write("/etc/resolv.conf", f"nameserver {upstream.address}\n")


def use_ansible(cluster: Cluster, ansible: environment.Environment) -> None:
    """Run the cluster's playbooks with another ansible-core, or skip the test if that version is unavailable."""
    try:
        environment.ensure(ansible)
    except environment.Unavailable as error:
        pytest.skip(str(error))
    cluster.python = ansible.program("python")
