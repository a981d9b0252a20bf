# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The history shows who changed which keys: after a mistake, after many operations, and without any disks."""

from __future__ import annotations

import concurrent.futures
import contextlib
import random
import re
import shlex
import statistics
import threading
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.wal_archive.pieces import PRECISION_SECONDS
from ansible_collections.quorum.etcd.plugins.module_utils._client.keys import open_clients
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import ClientError
from ansible_collections.quorum.etcd.tests.system.harness import KEY, Cluster, MakeCluster
from ansible_collections.quorum.etcd.tests.system.steps import wait_for_stored_writes, wait_for_wal_archives
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_6, ETCD_3_7

pytestmark = pytest.mark.soak

HISTORY = "quorum.etcd.history"
PASSWORD, SECRET = "a password", "value-7193"
USERS = ("ann", "bob", "eve")
METRICS = "/srv/metrics"


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return a cluster with users, and a restic repository on a host that is not a member."""
    cluster = make_cluster(spares=1, rolled_out=False, etcd_version=ETCD_3_6, etcd_settings={"bcrypt-cost": 4})
    for host in cluster.hosts.values():
        host.run(f"umask 77; mkdir -p {METRICS} ~/.ssh; cat >~/.ssh/id_ed25519", given=KEY.read_text())
        host.run("echo StrictHostKeyChecking no >~/.ssh/config")
    cluster.variables.update(
        etcd_auth=True,
        etcd_auth_password=PASSWORD,
        etcd_users={user: {"password": PASSWORD, "readwrite": ["/app/*"]} for user in USERS},
        etcd_backup_every="1h",
        etcd_backup_metrics_dir=METRICS,
        etcd_backup_restic={"RESTIC_REPOSITORY": "sftp:root@etcd4:/srv/restic", "RESTIC_PASSWORD": "secret"},
    )
    cluster.site()
    wait_for_wal_archives(cluster)
    return cluster


def write_as(cluster: Cluster, user: str, *commands: str) -> None:
    login = f". /etc/etcd/etcdctl.env; export ETCDCTL_USER='{user}:{PASSWORD}'"
    lines = "; ".join(f"/etc/etcd/release/etcdctl {command}" for command in commands)
    cluster.hosts["etcd1"].run(f"set -e; {login}; {lines}")


def test_the_history_names_who_deleted_keys_and_its_command_restores_them(
    cluster: Cluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    began = time.time()
    write_as(cluster, "ann", f"put /app/a {SECRET}", "put /app/b 2", "put /app/c 3", "put /app/$'\\e[2J' 4")
    write_as(cluster, "bob", "del /app/ --prefix")
    run = cluster.play(HISTORY, etcd_history_keys="/app/", etcd_history_since=str(began))
    assert re.search(r"5 changes .*/app/ .* etcd\d", run.output)
    assert re.search(r"[\d:.]+ +\d+ +/app/a created, 10 B +ann +etcd1\n", run.output)
    assert re.search(r"/app/\\x1b\[2J created", run.output)
    assert re.search(r"4 keys deleted, below /app/ +bob +etcd1\n", run.output)
    assert SECRET not in run.output
    assert not run.changes
    log = tmp_path / "ansible.log"
    monkeypatch.setenv("ANSIBLE_LOG_PATH", str(log))
    shown = cluster.play(HISTORY, "-vvv", etcd_history_since="1h", etcd_history_user="ann", etcd_history_values=True)
    assert re.search(rf"/app/a created, 10 B +ann +etcd1 +{SECRET}\n", shown.output)
    assert SECRET not in log.read_text()
    remedy = re.search(r"4 keys .*ansible-playbook -i \S+ (\S+) (.*)", run.output)
    assert remedy
    cluster.play(remedy[1], *shlex.split(remedy[2]))
    assert cluster.etcdctl("get /app/ --prefix")[0]["count"] == 4


class Noted(t.NamedTuple):
    """An acknowledged write, with the times at which its request began and ended."""

    user: str
    revision: int
    began: float
    ended: float


def writes(cluster: Cluster, user: str, stopping: threading.Event) -> list[Noted]:
    """Write shared keys through random members until ``stopping`` is set, and return the acknowledged writes."""
    chance, noted = random.Random(user), []
    urls = [cluster.client_url(host) for host in cluster.members]
    with open_clients(urls, Connection(user=user, password=PASSWORD, timeout=10), "auto") as clients:
        while not stopping.wait(0.05):
            key, client, began = b"/app/%d" % chance.randrange(4), chance.choice(clients), time.time()
            with contextlib.suppress(ClientError):
                revision = client.put(key, b"%d" % chance.randrange(2))
                noted.append(Noted(user, revision, began, time.time()))
    return noted


def test_each_change_has_its_user_and_time(cluster: Cluster) -> None:
    """While a member is replaced and etcd is upgraded, each WAL gets some changes late or not at all."""
    began, stopping = time.time(), threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as threads:
        writing = [threads.submit(writes, cluster, user, stopping) for user in USERS]
        try:
            cluster.hosts["etcd2"].run("systemctl stop 'etcd*'; rm -rf /var/lib/etcd /var/backups/etcd")
            cluster.site(etcd_replace_members="etcd2")
            cluster.variables["etcd_version"] = ETCD_3_7
            cluster.site()
        finally:
            stopping.set()
    truth = [noted for client in writing for noted in client.result()]
    run = cluster.play(HISTORY, etcd_history_since=str(began), etcd_history_limit=100_000)
    (result,) = (one.result for one in run.results if one.action == "history" and "changes" in one.result)
    found = {change["revision"]: change for change in result["changes"] if change["kind"] == "keys"}
    print(f"{len(truth)} writes in {time.time() - began:.0f} s")
    assert [noted for noted in truth if noted.revision not in found] == []
    assert [noted for noted in truth if found[noted.revision]["users"] != [noted.user]] == []
    late = [found[noted.revision]["time"] - noted.ended for noted in truth]
    early = [noted.began - found[noted.revision]["time"] for noted in truth]
    errors_seconds = [max(pair) for pair in zip(late, early)]
    assert statistics.median(errors_seconds) < 0.1
    assert max(errors_seconds) <= PRECISION_SECONDS
    assert "member etcd2 added" in run.output
    assert "cluster version is 3.7.0" in run.output


def test_the_history_is_read_from_the_repository_without_any_disk(cluster: Cluster) -> None:
    """Only the replaced member stores the write, which precedes the newest snapshot. No host keeps etcd binaries."""
    for member in ("etcd1", "etcd3"):
        cluster.hosts[member].run("systemctl stop etcd-backup-log")
    write_as(cluster, "eve", "put /app/last 1")
    cluster.play("quorum.etcd.backup")
    wait_for_stored_writes(cluster)
    began = time.time() - 3600
    cluster.reset()
    run = cluster.play(HISTORY, etcd_history_keys="/app/last", etcd_history_since=str(began))
    assert re.search(r"/app/last created, 1 B +eve +etcd1\n", run.output)
