# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the Patroni example on test hosts, and observe it as its users do: by committed rows, promotions and a lock."""

from __future__ import annotations

import base64
import contextlib
import http.client
import json
import shlex
import subprocess
import sys
import time
import typing as t

import yaml

from ansible_collections.quorum.etcd.tests.system.harness import (
    KEY,
    LOGIN_TIMEOUT_SECONDS,
    ROOT,
    Cluster,
    Host,
    eventually,
    ssh_options,
)

EXAMPLE = ROOT / "examples" / "patroni"
CERTIFICATE = "--cacert=/etc/patroni/etcd/ca.crt --cert=/etc/patroni/etcd/client.crt --key=/etc/patroni/etcd/client.key"

# With Patroni's defaults, a busy machine could cause a failover.
_PATRONI_TIMING_SECONDS = {"ttl": 120, "loop_wait": 3, "retry_timeout": 50}
# Patroni waits only 2 s for another server's answer, whatever its settings are.
_PATRONI_PRIORITY = "[Service]\nNice=-10\n"
_API_PORT = 8008
_API_TIMEOUT_SECONDS = 30

_PSQL = "/usr/lib/postgresql/*/bin/psql --no-align --tuples-only --quiet"
_COMMITTED_ROWS_FILE = "/var/lib/postgresql/committed-rows"
_ROW_WRITER = (
    f'while sleep 2; do {_PSQL} -c "insert into written default values returning id" target_session_attrs=read-write'
    f" 2>/dev/null >>{_COMMITTED_ROWS_FILE}; done"
)
_REJECT_REPLICATION = """table inet lag {
    chain output { type filter hook output priority 0; oif != lo tcp dport 5432 reject with tcp reset; }
}
"""

_LOCK = "/service/lock"
# A revived key must outlive the playbook that has restored it, or the test would not see the key.
_LOCK_TTL_SECONDS = 180
_ACQUIRED_KEY_FILE = "/run/acquired-key"

T = t.TypeVar("T")


def wait_until(condition: t.Callable[[], T], why: str) -> T:
    """Wait for a true value without keeping Patroni busy."""
    return eventually(condition, why, pause_seconds=1)


def read_example_variables() -> dict[str, t.Any]:
    """Return the variables of the example's inventory, with passwords in place of the vault."""
    inventory = yaml.safe_load((EXAMPLE / "inventory.yml").read_text())
    passwords = {name: f"secret-{number}" for number, name in enumerate(inventory["all"]["vars"])}
    return {**passwords, **inventory["etcd"]["vars"]}


def read_example_plays() -> list[t.Any]:
    """Return the example's plays, with generous time-outs for Patroni."""
    plays: list[t.Any] = yaml.safe_load((EXAMPLE / "site.yml").read_text())
    plays[1]["vars"]["patroni"]["bootstrap"]["dcs"].update(_PATRONI_TIMING_SECONDS)
    return plays


def prepare_hosts(cluster: Cluster) -> None:
    """Give the hosts Patroni's wheel, because they cannot reach PyPI, and raise Patroni's priority."""
    wheels = cluster.directory / "wheels"
    requirement = f"patroni=={read_example_plays()[1]['vars']['patroni_version']}"
    subprocess.run([sys.executable, "-m", "pip", "download", "--no-deps", "-qd", wheels, requirement], check=True)
    for host in cluster.hosts.values():
        subprocess.run(["scp", *ssh_options(host.lab), f"-i{KEY}", "-r", wheels, f"root@{host.address}:/"], check=True)
        host.write("/etc/pip.conf", "[global]\nno-index = true\nfind-links = /wheels\n")
        host.write("/etc/systemd/system/patroni.service.d/priority.conf", _PATRONI_PRIORITY)


def _start_service(host: Host, name: str, settings: str) -> None:
    """Start a service that also starts after an exit and after a reboot."""
    unit = f"[Unit]\nStartLimitIntervalSec=0\n[Service]\nRestart=always\nRestartSec=2\n{settings}\n"
    host.write(f"/etc/systemd/system/{name}.service", f"{unit}[Install]\nWantedBy=multi-user.target\n")
    host.run(f"systemctl enable --now {name}")


def _read_keys(cluster: Cluster, prefix: str) -> dict[str, str]:
    """Return the values of the keys with a prefix, the oldest key first."""
    pairs = cluster.etcdctl(f"get --prefix {prefix} --sort-by=CREATE --order=ASCEND")[0].get("kvs", [])
    return {base64.b64decode(pair["key"]).decode(): base64.b64decode(pair.get("value", "")).decode() for pair in pairs}


class Database:
    """The PostgreSQL servers of the group ``postgresql``.

    Each host commits rows whenever its server accepts writes, so that the rows of a second primary count too.

    :ivar primary: the server that the test expects to be the primary.
    :ivar requested_promotions: how many promotions the test has asked for.
    """

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._committed_rows: set[str] = set()
        self.primary = ""
        self.requested_promotions = 0

    @property
    def servers(self) -> list[str]:
        return list(self._cluster.inventory["postgresql"]["hosts"])

    @property
    def replicas(self) -> list[str]:
        return [name for name in self.servers if name != self.primary]

    def start(self) -> None:
        """Wait until Patroni has created all servers, and begin to commit rows."""
        self.primary = wait_until(self._find_followed_primary, "the replicas follow a primary")
        self.query(self.primary, "create table written (id uuid default gen_random_uuid())")
        for name in self.servers:
            self.start_writer(name)

    def start_writer(self, name: str) -> None:
        _start_service(self._cluster.hosts[name], "row-writer", f"User=postgres\nExecStart=/bin/sh -c '{_ROW_WRITER}'")

    def query(self, name: str, sql: str) -> str:
        return self._cluster.hosts[name].run(f"cd /; runuser -u postgres -- {_PSQL} -c {shlex.quote(sql)}").strip()

    def read_status(self, name: str, path: str = "/patroni") -> dict[str, t.Any]:
        """Return an answer of Patroni's API, by default about its server. Without an answer, the result is empty."""
        address = self._cluster.hosts[name].address
        with contextlib.closing(http.client.HTTPConnection(address, _API_PORT, _API_TIMEOUT_SECONDS)) as connection:
            try:
                connection.request("GET", path)
                return dict(json.load(connection.getresponse()))
            except (OSError, http.client.HTTPException, json.JSONDecodeError):
                return {}

    def read_key(self, name: str) -> str:
        """Return the value of one of Patroni's keys, or an empty string if the key is missing."""
        key = f"/service/main/{name}"
        return _read_keys(self._cluster, key).get(key, "")

    def configure(self, setting: str) -> None:
        """Change a setting of Patroni's dynamic configuration, given as ``NAME=VALUE``."""
        self._cluster.hosts[self.primary].run(
            f"patronictl -c /etc/patroni/config.yml edit-config --force -qs {setting}"
        )

    def accept_switchovers(self, count: int) -> None:
        """Wait until requested switchovers have ended, and expect their result to stay the primary."""
        self.requested_promotions += count
        wait_until(lambda: self._count_promotions() == self.requested_promotions, "a replica is promoted")
        self.primary = wait_until(self._find_followed_primary, "the replicas follow the new primary")

    def hold_back(self, replica: str) -> None:
        """Cut a replica off from the primary's WAL, and wait until the replica lacks committed rows.

        The lag stays far below Patroni's ``maximum_lag_on_failover``, which therefore protects no row.
        """
        self._cluster.hosts[replica].run("nft --file=-", given=_REJECT_REPLICATION)
        connections = f"pg_stat_replication where application_name = '{replica}'"
        self.query(self.primary, f"select pg_terminate_backend(pid) from {connections}")
        wait_until(lambda: self._read_committed_rows() - self._read_rows(replica), f"{replica} lacks committed rows")

    def let_replicas_catch_up(self) -> None:
        for name in self.servers:
            self._cluster.hosts[name].run("nft delete table inet lag", check=False)

    def check(self) -> None:
        """Verify that the expected primary has the leader key and all committed rows, and commits further rows.

        A replica that was held back only catches up after it has had its chance to promote itself.
        """
        since = time.time()

        def have_all_seen_leader() -> bool:
            self._assert_no_further_promotion()
            statuses = list(map(self.read_status, self.servers))
            return all(each.get("dcs_last_seen", 0) > since and not each.get("cluster_unlocked") for each in statuses)

        wait_until(have_all_seen_leader, "each Patroni has read a leader key from etcd")
        assert wait_until(self._list_leaders, "the holder of the leader key is listed") == [self.primary]
        self.let_replicas_catch_up()
        assert wait_until(self._find_followed_primary, "the replicas follow a primary") == self.primary
        earlier_rows = self._read_committed_rows()
        wait_until(lambda: self._read_committed_rows() - earlier_rows, "the primary commits another row")
        lost_rows = self._read_committed_rows() - self._read_rows(self.primary)
        promotions = self._count_promotions()
        print(f"{len(self._committed_rows)} committed rows, {len(lost_rows)} lost rows, {promotions} promotions")
        assert (len(lost_rows), promotions) == (0, self.requested_promotions)

    def _list_leaders(self) -> list[str]:
        members = self.read_status(self.primary, "/cluster").get("members", ())
        return [member["name"] for member in members if member["role"] == "leader"]

    def _assert_no_further_promotion(self) -> None:
        assert self._count_promotions() <= self.requested_promotions, "the test has not asked for this promotion"

    def _count_promotions(self) -> int:
        """Count the promotions by PostgreSQL's timelines, because each promotion begins a new timeline."""
        return max(int(self.read_status(name).get("timeline") or 1) for name in self.servers) - 1

    def _find_followed_primary(self) -> str:
        """Return the primary from which all other servers stream on its timeline, or else an empty string."""
        statuses = {name: self.read_status(name) for name in self.servers}
        others = [name for name, status in statuses.items() if status.get("replication_state") != "streaming"]
        timelines = {status.get("timeline") for status in statuses.values()}
        is_settled = len(others) == len(timelines) == 1 and statuses[others[0]].get("role") == "primary"
        return others[0] if is_settled else ""

    def _read_committed_rows(self) -> frozenset[str]:
        """Return all rows whose commit a server has confirmed, including the servers that were replaced since."""
        for name in self.servers:
            self._committed_rows.update(self._cluster.hosts[name].run(f"cat {_COMMITTED_ROWS_FILE} || true").split())
        return frozenset(self._committed_rows)

    def _read_rows(self, name: str) -> frozenset[str]:
        return frozenset(self.query(name, "select id from written").split())


class Lock:
    """Clients on several hosts that compete for a lock with ``etcdctl lock``, and try again after an error."""

    def __init__(self, cluster: Cluster, hosts: t.Sequence[Host]) -> None:
        self._cluster = cluster
        self._hosts = hosts
        self._released_keys: set[str] = set()

    def start(self) -> None:
        endpoints = ",".join(map(self._cluster.client_url, self._cluster.members))
        login = f"--user=patroni:{self._cluster.variables['patroni_etcd_password']}"
        options = f"--endpoints={endpoints} {CERTIFICATE} {login} --dial-timeout={LOGIN_TIMEOUT_SECONDS}s"
        command = f"/etc/etcd/release/etcdctl {options} lock --ttl={_LOCK_TTL_SECONDS} {_LOCK}"
        settings = f"ExecStart={command}\nStandardOutput=truncate:{_ACQUIRED_KEY_FILE}\nStandardError=journal"
        for host in self._hosts:
            _start_service(host, "lock-client", settings)

    def restart_clients(self) -> None:
        for host in self._hosts:
            host.run("systemctl restart lock-client")

    def change_hands(self) -> None:
        """Let the holder release the lock, and queue for it again."""
        holder, key = self._wait_for_holder()
        holder.run("systemctl restart lock-client")
        self._released_keys.add(key)
        assert self._wait_for_holder()[0] is not holder

    def check(self) -> None:
        """Verify that no released key has returned, and that exactly one client has acquired the lock."""
        assert self._released_keys.isdisjoint(_read_keys(self._cluster, _LOCK)), "a former holder has its lock back"
        self._wait_for_holder()

    def _wait_for_holder(self) -> tuple[Host, str]:
        """Wait until all clients are in etcd's queue, and only the first client believes that it holds the lock."""

        def find_holders() -> list[tuple[Host, str]]:
            queue = list(_read_keys(self._cluster, _LOCK))
            claims = {host: host.run(f"cat {_ACQUIRED_KEY_FILE}", check=False).strip() for host in self._hosts}
            holders = [(host, key) for host, key in claims.items() if key]
            return holders if len(queue) >= len(self._hosts) and [key for _host, key in holders] == queue[:1] else []

        return wait_until(find_holders, "exactly one client holds the lock")[0]
