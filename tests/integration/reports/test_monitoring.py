# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the alert rules and the dashboard with a real Prometheus. Each alert must fire as long as its fault lasts."""

from __future__ import annotations

import contextlib
import functools
import itertools
import json
import re
import subprocess
import time
import typing as t
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.filter.scrape_targets import scrape_targets
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import NoSpace
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, debian_program, eventually, free_port
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import EARLIER_ETCD_3_6, ETCD_3_6

FILES = Path(__file__).resolve().parents[3] / "playbooks" / "files"
MIB = 1 << 20
# Alerts that need days, or faults of a machine, are tested by promtool.
SLOW = {
    "etcdDatabaseFragmented",
    "etcdSlowDisk",
    "etcdDiskBelowRecommendation",
    "etcdSlowNetwork",
    "etcdLeaderUnstable",
    "etcdMemberLags",
    "etcdHistoryKept",
    "etcdVersionsDiffer",
    "etcdOpenFilesHigh",
    "etcdBackupMissing",
    "etcdBackupOnlyOnHosts",
}


def brisk(expression: str) -> str:
    """Shorten the time ranges in a rule or query, for a Prometheus that scrapes every second."""
    return re.sub(r"for: \w+", "for: 0s", expression).replace("[5m]", "[10s]").replace("offset 1m", "offset 5s")


class Prometheus:
    """A Prometheus that scrapes each second, with rules that do not wait."""

    def __init__(self, directory: Path, targets: t.Any, textfile: int) -> None:
        (directory / "rules.yml").write_text(brisk((FILES / "etcd.rules.yml").read_text()))
        config = {
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
            "rule_files": [str(directory / "rules.yml")],
            "scrape_configs": [
                {"job_name": "etcd", "static_configs": targets},
                {"job_name": "node", "static_configs": [{"targets": [f"127.0.0.1:{textfile}"]}]},
            ],
        }
        (directory / "prometheus.yml").write_text(json.dumps(config))
        self._url = f"http://127.0.0.1:{free_port()}"
        self._process = subprocess.Popen(
            [
                debian_program("prometheus"),
                f"--config.file={directory}/prometheus.yml",
                f"--storage.tsdb.path={directory}/data",
                f"--web.listen-address={self._url[7:]}",
            ],
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )

    def close(self) -> None:
        self._process.kill()
        self._process.wait()

    def ask(self, path: str, **query: str) -> t.Any:
        url = f"{self._url}/api/v1/{path}?{urllib.parse.urlencode(query)}"
        try:
            with urllib.request.urlopen(url, timeout=60) as answer:
                return json.load(answer)["data"]
        except urllib.error.HTTPError as error:
            error.close()  # the error holds the open response
            raise

    def value(self, query: str) -> t.Any:
        with contextlib.suppress(OSError):
            return self.ask("query", query=query)["result"]
        return None

    def firing(self) -> set[str]:
        return {one["labels"]["alertname"] for one in self.ask("alerts")["alerts"] if one["state"] == "firing"}

    def only(self, *names: str) -> None:
        """Wait until exactly these alerts fire. Late scrapes can fire other alerts briefly.

        Alerts about the disk and an unstable leader are ignored, because the disk may really be slow, and tests restart
        members more often than users do.
        """
        true = {"etcdSlowDisk", "etcdDiskBelowRecommendation", "etcdLeaderUnstable"}
        eventually(lambda: self.firing() - true == set(names), why=f"only {names}")


@pytest.fixture
def metrics(tmp_path: Path) -> t.Iterator[tuple[Path, int]]:
    """Serve a metrics file, like the textfile collector of node_exporter, and yield its path and the port."""
    (tmp_path / "served").mkdir()
    (tmp_path / "served" / "metrics").touch()
    port = free_port()
    command = ["python3", "-m", "http.server", "--bind=127.0.0.1", f"--directory={tmp_path}/served", str(port)]
    process = subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    yield tmp_path / "served" / "metrics", port
    process.kill()
    process.wait()


def backup(age: float) -> str:
    moment = time.time() - age
    expiration = moment + (60 if age < 100 else 1) * 86400
    return (
        f'etcd_backup_last_success_timestamp_seconds{{cluster="main"}} {moment:.0f}\n'
        'etcd_backup_interval_seconds{cluster="main"} 60\n'
        f'etcd_certificate_expiration_timestamp_seconds{{cluster="main"}} {expiration:.0f}\n'
        f'etcd_log_archive_until_timestamp_seconds{{cluster="main"}} {moment:.0f}\n'
        'etcd_log_archive_interval_seconds{cluster="main"} 25\n'
        f'etcd_log_archive_stored_timestamp_seconds{{cluster="main"}} {moment + 50:.0f}\n'
        f'etcd_log_archive_gap_timestamp_seconds{{cluster="main"}} {moment if age > 100 else 0:.0f}\n'
        f'etcd_repository_stored_timestamp_seconds{{cluster="main"}} {moment:.0f}\n'
        f'etcd_repository_failed{{cluster="main"}} {age > 100:d}\n'
    )


@pytest.fixture
def cluster(clusters: t.Callable[..., Cluster]) -> Cluster:
    return clusters(ETCD_3_6).bootstrap(3, ETCD_QUOTA_BACKEND_BYTES=str(8 * MIB))


@pytest.fixture
def prometheus(cluster: Cluster, tmp_path: Path, metrics: tuple[Path, int]) -> t.Iterator[Prometheus]:
    hostvars = {
        name: {
            "ansible_host": "127.0.0.1",
            "etcd_client_port": server.client_url.rpartition(":")[2],
            "etcd_cluster_name": "main",
            "etcd_tls": False,
        }
        for name, server in cluster.servers.items()
    }
    file, port = metrics
    file.write_text(backup(10))
    with contextlib.closing(Prometheus(tmp_path, scrape_targets(list(hostvars), hostvars), port)) as running:
        eventually(lambda: len(running.value('up{job="etcd"} == 1') or ()) == 3)
        yield running


def test_the_dashboard_shows_values(cluster: Cluster, prometheus: Prometheus) -> None:
    cluster.client("n1").put(b"a", b"b")
    for panel in json.loads((FILES / "etcd-dashboard.json").read_text())["panels"]:
        for target in panel["targets"]:
            query = brisk(target["expr"].replace("$cluster", "main"))
            eventually(functools.partial(prometheus.value, query), why=f"{panel['title']}: {query}")


def test_alerts_of_a_full_database_end_after_a_defragmentation(cluster: Cluster, prometheus: Prometheus) -> None:
    client = cluster.client("n1")

    def fires_on_writes() -> bool:
        with pytest.raises(NoSpace):
            client.put(b"a", b"b")
        return "etcdAlarm" in prometheus.firing()

    revision = 0
    with contextlib.suppress(NoSpace):
        for _number in itertools.count():
            revision = client.put(b"large", b"x" * MIB)
    eventually(fires_on_writes, why="the alarm")
    for server in cluster.servers.values():
        server.restart()
        cluster.wait_healthy()
    prometheus.only("etcdDatabaseQuotaLow")
    eventually(fires_on_writes, why="the alarm after restarts")

    client.compact(revision)
    for name in cluster.servers:
        cluster.client(name).defragment(timeout=30)
    for alarm in client.alarms():
        client.disarm(alarm)
    client.put(b"a", b"b")
    prometheus.only()


def test_alerts_end_with_their_faults(cluster: Cluster, prometheus: Prometheus, metrics: tuple[Path, int]) -> None:
    late = (
        "etcdBackupOverdue",
        "etcdBackupNotStored",
        "etcdCertificateExpires",
        "etcdLogNotArchived",
        "etcdLogNotStored",
        "etcdLogGap",
    )
    prometheus.only()
    metrics[0].write_text(backup(200))
    cluster.servers["n2"].kill()
    prometheus.only(*late, "etcdMemberDown")
    cluster.servers["n3"].kill()
    prometheus.only(*late, "etcdMemberDown", "etcdNoLeader", "etcdInsufficientMembers")
    cluster.servers["n1"].restart()  # without quorum, it serves no metrics
    prometheus.only(*late, "etcdMemberDown", "etcdInsufficientMembers")
    metrics[0].write_text(backup(10))
    for name in ("n2", "n3"):
        cluster.servers[name].start()
    prometheus.only()


def test_every_alert_has_a_test() -> None:
    rules = re.findall(r"alert: (\w+)", (FILES / "etcd.rules.yml").read_text())
    tests = Path(__file__).read_text()
    assert [name for name in rules if f'"{name}"' not in tests] == []


def test_slow_alerts_fire_in_promtool(tmp_path: Path) -> None:
    def series(name: str, values: str) -> dict[str, str]:
        return {"series": f'{name}{{job="etcd",cluster="a",instance="n1"}}', "values": values}

    def histogram(name: str, fast: str, slow: str) -> list[dict[str, str]]:
        """Return the series of a histogram with nine events per minute between the bounds ``fast`` and ``slow``."""
        values = {fast: "0x1600", slow: "0+9x1600", "+Inf": "0+9x1600"}
        labels = 'job="etcd",cluster="a",instance="n1"'
        return [{"series": f'{name}_bucket{{{labels},le="{bound}"}}', "values": each} for bound, each in values.items()]

    version = 'etcd_server_version{job="etcd",cluster="a",instance="%s",server_version="%s"}'
    tests = {
        "rule_files": [str(FILES / "etcd.rules.yml")],
        "evaluation_interval": "5m",
        "tests": [
            {
                "interval": "1m",
                "input_series": [
                    series("up", "1x1600"),
                    series("etcd_mvcc_db_total_size_in_bytes", f"{900 * MIB}x1600"),
                    series("etcd_mvcc_db_total_size_in_use_in_bytes", f"{100 * MIB}x1600"),
                    *histogram("etcd_disk_wal_fsync_duration_seconds", "0.512", "1.024"),
                    *histogram("etcd_network_peer_round_trip_time_seconds", "0.1024", "0.2048"),
                    series("etcd_server_leader_changes_seen_total", "0+1x1600"),
                    series("process_start_time_seconds", "1x1600"),
                    series("etcd_server_proposals_committed_total", "5000x1600"),
                    series("etcd_server_proposals_applied_total", "4000x1600"),
                    series("etcd_debugging_mvcc_current_revision", "200000x1600"),
                    series("etcd_debugging_mvcc_compact_revision", "10x1600"),
                    series("process_open_fds", "900x1600"),
                    series("process_max_fds", "1000x1600"),
                    {"series": 'etcd_backup_last_success_timestamp_seconds{cluster="b"}', "values": "1x1600"},
                    {"series": version % ("n1", ETCD_3_6), "values": "1x1600"},
                    {"series": version % ("n2", EARLIER_ETCD_3_6), "values": "1x1600"},
                ],
                "promql_expr_test": [
                    {
                        "expr": 'count by (alertname) (ALERTS{alertstate="firing"})',
                        "eval_time": "25h",
                        "exp_samples": [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in sorted(SLOW)],
                    }
                ],
            },
            {  # Two clusters have the same name, and the backups of one cluster have stopped.
                "interval": "1m",
                "input_series": [
                    {
                        "series": f'etcd_{name}{{cluster="a",cluster_id="{owner}",service="etcd",instance="{host}"}}',
                        "values": values,
                    }
                    for owner, host, time in (("c1", "n1", "1x1600"), ("c2", "n2", "0+60x1600"))
                    for name, values in {
                        "backup_last_success_timestamp_seconds": time,
                        "backup_interval_seconds": "3600x1600",
                        "log_archive_stored_timestamp_seconds": time,
                        "log_archive_interval_seconds": "60x1600",
                    }.items()
                ]
                + [
                    {
                        "series": 'etcd_repository_stored_timestamp_seconds{cluster="a",service="etcd",instance="n2"}',
                        "values": "1x1600",
                    }
                ],
                "promql_expr_test": [
                    {
                        "expr": 'count by (alertname, cluster_id) (ALERTS{alertstate="firing"})',
                        "eval_time": "25h",
                        "exp_samples": [
                            {"labels": f'{{alertname="{name}",cluster_id="c1"}}', "value": 1}
                            for name in ("etcdBackupOnlyOnHosts", "etcdBackupOverdue", "etcdLogNotStored")
                        ],
                    }
                ],
            },
            {  # One member crashes every five minutes, and another member goes through a rollout with five restarts.
                "interval": "1m",
                "input_series": [
                    {
                        "series": f'process_start_time_seconds{{job="etcd",cluster="a",instance="{name}"}}',
                        "values": values,
                    }
                    for name, values in (
                        ("n1", " ".join(f"{start}x4" for start in range(13))),
                        ("n2", "1x9 2 3 4 5 6x50"),
                    )
                ],
                "promql_expr_test": [
                    {
                        "expr": 'count by (alertname, instance) (ALERTS{alertstate="firing"})',
                        "eval_time": "1h",
                        "exp_samples": [
                            {"labels": f'{{alertname="{name}",instance="n1"}}', "value": 1}
                            for name in ["etcdMemberCrashing"]
                        ],
                    }
                ],
            },
            {  # One of three members forms its own cluster. Earlier, there were briefly two leaders.
                "interval": "1m",
                "input_series": [
                    {"series": f'etcd_server_is_leader{{job="etcd",cluster="a",instance="{name}"}}', "values": values}
                    for name, values in (("n1", "1x60"), ("n2", "0x9 1x1 0x20 1x30"), ("n3", "0x60"))
                ],
                "promql_expr_test": [
                    {"expr": 'ALERTS{alertstate="firing"}', "eval_time": "20m", "exp_samples": []},
                    {
                        "expr": 'count by (alertname) (ALERTS{alertstate="firing"})',
                        "eval_time": "50m",
                        "exp_samples": [{"labels": '{alertname="etcdClustersMixed"}', "value": 1}],
                    },
                ],
            },
            {  # The standby data center is cut off and lost. Later, the primary data center is lost, too.
                "interval": "1m",
                "input_series": [
                    {"series": f'{name}{{job="etcd",cluster="a",datacenter="{side}",instance="{side}{number}"}}', **row}
                    for side, up, learner in (("fra", "1x60 0x60", "0x60"), ("ams", "1x20 0x100", "1x20"))
                    for number in (1, 2, 3)
                    for name, row in {
                        "up": {"values": up},
                        "etcd_server_is_learner": {"values": f"{learner} stale"},
                        "etcd_server_proposals_committed_total": {"values": "5000x60 stale"},
                        "etcd_server_proposals_applied_total": {
                            "values": "4000x20 stale" if side == "ams" else "5000x60 stale"
                        },
                    }.items()
                ],
                "promql_expr_test": [
                    {
                        "expr": 'count by (alertname) (ALERTS{alertstate="firing"})',
                        "eval_time": time,
                        "exp_samples": [
                            {"labels": f'{{alertname="{name}"}}', "value": count} for name, count in firing
                        ],
                    }
                    for time, firing in (
                        ("15m", [("etcdMemberLags", 3)]),
                        ("50m", [("etcdMemberDown", 3)]),
                        ("90m", [("etcdInsufficientMembers", 1), ("etcdMemberDown", 6)]),
                    )
                ],
            },
            {  # The disk is somewhat slow, there were three upgrades, and no proposal was applied since.
                "interval": "1m",
                "input_series": [
                    *histogram("etcd_disk_wal_fsync_duration_seconds", "0.016", "0.032"),
                    series("etcd_server_leader_changes_seen_total", "3x9 1x4 2x4 1x4 2x4 1x4 2x90"),
                    series("process_start_time_seconds", "1x9 2x9 3x9 4x95"),
                    series("etcd_server_proposals_committed_total", "5000x120"),
                    series("etcd_server_proposals_applied_total", "0x120"),
                ],
                "promql_expr_test": [
                    {"expr": 'ALERTS{alertstate="firing"}', "eval_time": "45m", "exp_samples": []},
                    {
                        "expr": 'count by (alertname, severity) (ALERTS{alertstate="firing"})',
                        "eval_time": "2h",
                        "exp_samples": [
                            {"labels": '{alertname="etcdDiskBelowRecommendation",severity="info"}', "value": 1}
                        ],
                    },
                ],
            },
        ],
    }
    (tmp_path / "tests.yml").write_text(json.dumps(tests))
    command = [debian_program("prometheus", "promtool"), "test", "rules", str(tmp_path / "tests.yml")]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
