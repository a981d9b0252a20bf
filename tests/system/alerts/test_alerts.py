# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Faults are repaired by alerts alone, with Debian's Prometheus and Alertmanager, and ansible-rulebook."""

from __future__ import annotations

import contextlib
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import time
import typing as t
import urllib.request
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.filter.scrape_targets import scrape_targets
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.remedies.decide import AT_STAKE
from ansible_collections.quorum.etcd.tests.integration.support import debian_program, free_port
from ansible_collections.quorum.etcd.tests.system.harness import (
    DIE_WITH_PARENT,
    LAB,
    Cluster,
    HostCommandError,
    MakeCluster,
    Writer,
    _descendants,
    eventually,
)
from ansible_collections.quorum.etcd.tests.system.steps import MIB, TLS, expired, fill
from ansible_collections.quorum.etcd.tests.tools.environment import RULEBOOK

RULES = Path(__file__).resolve().parents[3] / "playbooks" / "files" / "etcd.rules.yml"
MANUAL = Path(__file__).resolve().parents[3] / "docs" / "guides" / "alerts.md"
TOKEN = "for-alerts"
HEALED = 600.0
"""Seconds within which a fault is repaired, even if the machine is busy."""

pytestmark = [
    pytest.mark.soak,
    pytest.mark.skipif(
        not (shutil.which("java") and RULEBOOK.path.exists()), reason="ansible-rulebook needs Java and its environment"
    ),
]


def alertmanager_program() -> list[str]:
    """Return the command that starts Alertmanager, without options.

    Alertmanager reads its templates from ``/usr/share``, so a package that is only unpacked needs an overlay mount.
    """
    program = Path(debian_program("prometheus-alertmanager"))
    share = program.parents[1] / "share"
    overlay = f'mount -t overlay overlay -o lowerdir={share}:/usr/share /usr/share && exec "$@"'
    return (
        [str(program)]
        if share == Path("/usr/share")
        else ["unshare", "--mount", "sh", "-c", overlay, "sh", str(program)]
    )


def stop(process: subprocess.Popen[bytes]) -> None:
    """Terminate a process and its descendants, because a playbook would outlive ansible-rulebook."""
    for pid in (process.pid, *_descendants(process.pid)):
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGTERM)
    process.wait()


class Watch:
    """Prometheus, Alertmanager and ansible-rulebook on this machine, as the manual sets them up, but faster."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.directory = cluster.directory / "watch"
        self.directory.mkdir(parents=True)
        self.prometheus, self.alertmanager, self._webhook = (free_port() for _number in range(3))
        self.write("inventory.json", {"etcd": {"hosts": cluster.members, "vars": cluster.variables}})
        self.write(
            "alerts.yml",
            {
                "etcd_inventory": str(self.directory / "inventory.json"),
                "etcd_webhook_token": TOKEN,
                "etcd_webhook_port": self._webhook,
                "etcd_alertmanager": f"http://127.0.0.1:{self.alertmanager}",
            },
        )
        self._configure_prometheus()
        self._configure_alertmanager()

    def write(self, name: str, content: t.Any) -> None:
        (self.directory / name).write_text(json.dumps(content, indent=1))

    def _configure_prometheus(self) -> None:
        rules = RULES.read_text().replace("[5m]", "[30s]")
        (self.directory / "rules.yml").write_text(re.sub(r"for: \w+", "for: 10s", rules))
        hostvars = {host: {**self.cluster.variables, **own} for host, own in self.cluster.members.items()}
        files = {"ca_file": "ca.crt", "cert_file": "operator.crt", "key_file": "operator.key"}
        pki = self.cluster.variables["etcd_tls_dir"]
        job = {
            "job_name": "etcd",
            "static_configs": scrape_targets(list(hostvars), hostvars),
            "tls_config": {option: f"{pki}/{file}" for option, file in files.items()},
        }
        manager = {"static_configs": [{"targets": [f"127.0.0.1:{self.alertmanager}"]}]}
        configuration = {
            "global": {"scrape_interval": "5s", "evaluation_interval": "2s"},
            "rule_files": ["rules.yml"],
            "scrape_configs": [job],
            "alerting": {"alertmanagers": [manager]},
        }
        self.write("prometheus.yml", configuration)

    def _configure_alertmanager(self) -> None:
        webhook = {
            "url": f"http://127.0.0.1:{self._webhook}/",
            "http_config": {"authorization": {"credentials": TOKEN}},
        }
        repair = {
            "receiver": "repair",
            "matchers": re.findall(r"- (alertname =~ .+)", MANUAL.read_text()),
            "group_by": ["cluster"],
            "group_wait": "1s",
            "group_interval": "20s",
            "repeat_interval": "1m",
        }
        receivers = [{"name": "people"}, {"name": "repair", "webhook_configs": [webhook]}]
        self.write("alertmanager.yml", {"route": {"receiver": "people", "routes": [repair]}, "receivers": receivers})

    @contextlib.contextmanager
    def running(self) -> t.Iterator[None]:
        """Run Prometheus, Alertmanager and ansible-rulebook during the ``with`` block."""
        loopback = "127.0.0.1"
        commands = {
            "prometheus": [
                debian_program("prometheus"),
                f"--web.listen-address={loopback}:{self.prometheus}",
                "--config.file=prometheus.yml",
                "--storage.tsdb.path=metrics",
            ],
            "alertmanager": [
                *alertmanager_program(),
                f"--web.listen-address={loopback}:{self.alertmanager}",
                "--config.file=alertmanager.yml",
                "--storage.path=notices",
                "--cluster.listen-address=",
            ],
            "rulebook": [
                *(RULEBOOK.program("ansible-rulebook"), "--rulebook=quorum.etcd.alerts"),
                *("--inventory=inventory.json", "--vars=alerts.yml"),
            ],
        }
        path = f"{RULEBOOK.path}/bin:{os.environ['PATH']}"
        environment = {**self.cluster._environment, "PATH": path, "ANSIBLE_CALLBACK_PLUGINS": ""}
        with contextlib.ExitStack() as stack:
            for name, command in commands.items():
                log = stack.enter_context((self.directory / f"{name}.log").open("wb"))
                process = subprocess.Popen(
                    [*DIE_WITH_PARENT, *command],
                    cwd=self.directory,
                    env=environment,
                    stdout=log,
                    stderr=subprocess.STDOUT,
                )
                stack.callback(stop, process)
            eventually(self._receives, "ansible-rulebook receives alerts", within=HEALED)
            yield

    def _receives(self) -> bool:
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self._webhook), timeout=10):
            return True
        return False

    @property
    def output(self) -> str:
        """The output of ansible-rulebook so far."""
        return (self.directory / "rulebook.log").read_text(errors="replace")

    def firing(self) -> dict[str, str]:
        """Return the descriptions of Alertmanager's current alerts, by alert name."""
        with contextlib.suppress(OSError):
            url = f"http://127.0.0.1:{self.alertmanager}/api/v2/alerts"
            with urllib.request.urlopen(url, timeout=10) as answer:
                alerts = json.load(answer)
                return {alert["labels"]["alertname"]: alert["annotations"]["description"] for alert in alerts}
        return {}

    def heals(self, fault: str, alert: str) -> None:
        """Wait until the alert has fired and resolved and the cluster is healthy, then clear the record of repairs."""
        begun = time.monotonic()
        eventually(lambda: alert in self.firing(), f"{alert} fires", within=HEALED)
        eventually(lambda: alert not in self.firing(), f"{alert} ends", within=HEALED)
        print(f"{fault}: repaired after {time.monotonic() - begun:.0f} s", flush=True)
        self.cluster.check()
        attempts = self.directory / ".etcd" / "remedies.json"
        eventually(lambda: '"outcome": "changed"' in attempts.read_text(), "the run ends", within=HEALED)
        attempts.unlink()


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster, tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    return make_cluster(
        etcd_tls=True,
        etcd_tls_dir=str(tmp_path_factory.mktemp("pki")),
        etcd_replace_lost=True,
        etcd_settings={"quota-backend-bytes": 60 * MIB},
    )


@pytest.fixture(scope="module")
def watch(cluster: Cluster) -> t.Iterator[Watch]:
    made = Watch(cluster)
    with made.running():
        yield made


def test_a_stopped_server_is_started(cluster: Cluster, watch: Watch, writer: Writer) -> None:
    cluster.hosts[cluster.followers[0]].run("systemctl stop etcd")
    watch.heals("a stopped server", "etcdMemberDown")


def test_a_wiped_disk_is_replaced_unless_it_is_not_mounted(cluster: Cluster, watch: Watch, writer: Writer) -> None:
    victim, before = cluster.hosts[cluster.followers[0]], cluster.state()
    victim.run(
        "systemctl stop etcd; rm -r /var/lib/etcd/member; echo '/dev/vdb /var/lib/etcd ext4 noauto' >>/etc/fstab"
    )
    eventually(lambda: "[member-data-lost]" in watch.output, "the run refuses", within=HEALED)
    assert cluster.state()[victim.name].id == before[victim.name].id
    victim.run("sed -i '$d' /etc/fstab")
    watch.heals("a wiped disk", "etcdMemberDown")
    eventually(lambda: "etcdNeedsPerson" not in watch.firing(), "the notice ends", within=HEALED)
    assert cluster.state()[victim.name].id != before[victim.name].id


def test_a_reinstalled_machine_joins_again(cluster: Cluster, watch: Watch, writer: Writer) -> None:
    subprocess.run([LAB / "reset", cluster.hosts[cluster.followers[0]].address], check=True)
    watch.heals("a machine made anew", "etcdMemberDown")


def test_an_expired_certificate_is_renewed(cluster: Cluster, watch: Watch, writer: Writer) -> None:
    victim, path = cluster.hosts[cluster.followers[0]], f"{TLS}/server.crt"
    key = Path(cluster.variables["etcd_tls_dir"], "ca.key").read_text()
    victim.write(path, expired(victim.run(f"cat {path}"), key))
    victim.run("systemctl kill --signal=KILL etcd")
    watch.heals("an expired certificate", "etcdMemberDown")


def test_a_full_database_takes_writes_again(cluster: Cluster, watch: Watch, writer: Writer) -> None:
    writer.max_gap_seconds = HEALED
    assert "database space exceeded" in fill(cluster, 80)
    watch.heals("a full database", "etcdAlarm")


def test_a_lost_quorum_is_left_to_a_person(cluster: Cluster, watch: Watch) -> None:
    victims = [cluster.hosts[host] for host in cluster.followers]
    for process in [victim.start("systemctl stop etcd") for victim in victims]:
        assert process.wait() == 0
    begun = time.monotonic()
    # The first notice may be about a late run for the alert of the previous test.
    eventually(lambda: AT_STAKE in watch.firing().get("etcdNeedsPerson", ""), "a person gets a notice", within=HEALED)
    notice = watch.firing()["etcdNeedsPerson"]
    print(f"a lost quorum: a notice after {time.monotonic() - begun:.0f} s: {notice}", flush=True)
    assert notice.endswith(f"\n  ansible-playbook --inventory={watch.directory}/inventory.json quorum.etcd.site")
    for victim in victims:
        with pytest.raises(HostCommandError):
            victim.run("systemctl is-active etcd")
    cluster.site()
