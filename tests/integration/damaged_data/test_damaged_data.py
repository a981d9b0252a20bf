# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""After damage to data directories, the commands that the messages print lead back to a serving cluster.

Each test damages real data, runs ``quorum.etcd.site``, and then only the commands that the failed runs print. All
members are down at first, as after a power failure. They run from a Procfile, and are put back from a copy before each
test. ``tests/system/restores/test_lost_data.py`` has the files that belong to root.
"""

from __future__ import annotations

import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client, connect
from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import check_endpoint
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.procfile import ProcfileService
from ansible_collections.quorum.etcd.tests.integration.damage import DAMAGES, Damage, copy
from ansible_collections.quorum.etcd.tests.integration.histories import run_command
from ansible_collections.quorum.etcd.tests.integration.support import eventually, free_port, release, write_runner
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, ETCD_3_6, versions_since

ROOT = Path(__file__).resolve().parents[3]
VERSIONS = versions_since(ETCD_3_5)
SITE = "quorum.etcd.site"
EARLIER_KEYS, KEYS = 30, 100
MAX_COMMANDS = 3
PLAY_TIMEOUT_SECONDS = 600
# The size of the cluster, and the number of members with damaged data.
SCOPES = {"single": (1, 1), "minority": (3, 1), "all": (3, 3)}
QUICK_CASE = (ETCD_3_6, "single", Damage("wal", "missing"))


class Command(t.NamedTuple):
    playbook: str
    options: tuple[str, ...] = ()

    def __str__(self) -> str:
        return " ".join((self.playbook.rpartition(".")[2], *self.options))


def printed_command(message: str, previous: Command) -> Command:
    """Return the first command in the last remedy of a message. Options without a playbook extend the last command."""
    remedy = message.rpartition("→")[2]
    playbook = re.search(r"[Rr]un (quorum\.etcd\.\w+)(?: with)?((?: -e \w+=\w+)*)", remedy)
    if playbook:
        return Command(playbook[1], tuple(playbook[2].split()))
    option = re.search(r"-e \w+=\w+", remedy)
    assert option, f"the message names no command: {message}"
    return Command(previous.playbook, (*previous.options, *option[0].split()))


class LocalCluster:
    """A stopped cluster with ``KEYS`` keys, and a copy of each member's data from when it had ``EARLIER_KEYS`` keys."""

    def __init__(self, directory: Path, version: str, size: int) -> None:
        self._directory = directory
        self._live = directory / "live"
        self._runner = str(write_runner(directory))
        self._hosts = {
            f"n{number}": {"etcd_client_port": free_port(), "etcd_peer_port": free_port()}
            for number in range(1, size + 1)
        }
        variables = {
            "ansible_connection": "local",
            "ansible_python_interpreter": sys.executable,
            "etcd_address": "127.0.0.1",
            "etcd_deployment": "procfile",
            "etcd_procfile_dir": str(self._live / "members"),
            "etcd_procfile_runner": self._runner,
            "etcd_install": "existing",
            "etcd_release_path": str(release(version)),
            "etcd_version": version,
            "etcd_tls": False,
            "etcd_settings": {"snapshot-count": 20},
        }
        self._live.mkdir()
        (self._live / "inventory.json").write_text(json.dumps({"etcd": {"hosts": self._hosts, "vars": variables}}))

    def create(self) -> None:
        """Deploy the cluster, write its keys, and keep the copies."""
        assert not self.play(Command(SITE))
        self.write(range(EARLIER_KEYS))
        self.stop()
        copy(self._live, self._directory / "earlier")
        self.start()
        self.write(range(EARLIER_KEYS, KEYS))
        self.stop()
        copy(self._live, self._directory / "later")

    def reset(self) -> None:
        """Stop the members, and put back all files."""
        self.stop()
        shutil.rmtree(self._live)
        copy(self._directory / "later", self._live)

    def damage(self, members: int, *damages: Damage) -> None:
        """Damage the data of the first ``members`` members."""
        for name in list(self._hosts)[:members]:
            for damage in damages:
                damage.apply(
                    self._live / "members" / name / "data", self._directory / "earlier/members" / name / "data"
                )

    def write(self, numbers: range) -> None:
        """Write keys, and wait until all members have applied them."""
        with self._client("n1") as client:
            for number in numbers:
                client.put(b"key%03d" % number, b"v" * 300)
        assert set(self.count_keys()) == {numbers.stop}

    def count_keys(self) -> list[int]:
        """Return the number of keys that each member serves."""
        counts = []
        for name in self._hosts:
            with self._client(name) as client:
                counts.append(len(client.get_prefix(b"key").entries))
        return counts

    def start(self) -> None:
        for name in self._hosts:
            self._service(name).start()
        for name in self._hosts:
            with self._client(name) as client:
                eventually(lambda: check_endpoint(client).healthy, why=f"{name} is healthy")

    def stop(self) -> None:
        for name in self._hosts:
            self._service(name).stop()

    def play(self, command: Command) -> str:
        """Run a playbook, and return the message of its failure, or an empty string if it succeeds."""
        results = self._directory / "results"
        results.unlink(missing_ok=True)
        done = subprocess.run(
            [
                sys.executable,
                ROOT / "tests/lab/bin/ansible-playbook",
                "-i",
                "inventory.json",
                *command.options,
                command.playbook,
            ],
            cwd=self._live,
            env={
                **os.environ,
                "ANSIBLE_CALLBACKS_ENABLED": "record",
                "ANSIBLE_CALLBACK_PLUGINS": str(ROOT / "tests/lab/callbacks"),
                "ANSIBLE_COLLECTIONS_PATH": str(ROOT / ".cache"),
                "ANSIBLE_PIPELINING": "true",
                "RECORD_FILE": str(results),
            },
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=PLAY_TIMEOUT_SECONDS,
            check=False,
        )
        print(f"$ {command}\n{done.stdout}{done.stderr}")
        if not done.returncode:
            return ""
        failures = [each for each in map(json.loads, results.read_text().splitlines()) if each["outcome"] == "failed"]
        messages = [str(each["result"]["msg"]) for each in failures if not each["result"].get("left")]
        # Only one host prints a refusal in full. The other hosts refer to that host, and may finish first.
        return next((message for message in messages if "→" in message), messages[0])

    def follow_messages(self) -> tuple[list[Command], str]:
        """Run ``site`` and the commands that are printed. Return these commands, and the last message, if any."""
        commands, message = [Command(SITE)], self.play(Command(SITE))
        while message and len(commands) <= MAX_COMMANDS and "[snapshot-missing]" not in message:
            commands.append(printed_command(message, commands[-1]))
            message = self.play(commands[-1])
        print("commands:", " | ".join(map(str, commands)))
        return commands[1:], message

    def _service(self, name: str) -> ProcfileService:
        return ProcfileService(str(self._live / "members"), name, run_command, self._runner)

    def _client(self, name: str) -> t.ContextManager[Client]:
        return contextlib.closing(connect(f"http://127.0.0.1:{self._hosts[name]['etcd_client_port']}", Connection()))


StoppedCluster = t.Callable[[str, int], LocalCluster]


@pytest.fixture(scope="module")
def created() -> dict[tuple[str, int], LocalCluster]:
    """Return the clusters that earlier tests have created, by version and size."""
    return {}


@pytest.fixture
def stopped_cluster(
    created: dict[tuple[str, int], LocalCluster], tmp_path_factory: pytest.TempPathFactory
) -> t.Iterator[StoppedCluster]:
    """Yield a function that returns a stopped cluster with intact data, given a version and a size."""
    with contextlib.ExitStack() as stack:

        def provide(version: str, size: int) -> LocalCluster:
            cluster = created.get((version, size)) or LocalCluster(tmp_path_factory.mktemp("cluster"), version, size)
            stack.callback(cluster.stop)
            if (version, size) not in created:
                cluster.create()
                created[version, size] = cluster
            cluster.reset()
            return cluster

        yield provide


@pytest.mark.parametrize(
    ("version", "scope", "damage"),
    [
        pytest.param(*case, id="-".join(map(str, case)), marks=() if case == QUICK_CASE else pytest.mark.soak)
        for case in ((version, scope, damage) for version in VERSIONS for scope in SCOPES for damage in DAMAGES)
    ],
)
def test_the_printed_commands_bring_back_every_key(
    stopped_cluster: StoppedCluster, version: str, scope: str, damage: Damage
) -> None:
    size, damaged_members = SCOPES[scope]
    cluster = stopped_cluster(version, size)
    cluster.damage(damaged_members, damage)

    commands, message = cluster.follow_messages()

    assert not message
    assert cluster.count_keys() == [KEYS] * size
    # Without the end of any WAL, nothing shows that a database has the last write.
    may_lose = scope != "minority" and damage.files == "wal" and damage.kind != "overwritten"
    assert any("etcd_allow_data_loss=true" in command.options for command in commands) == may_lose


@pytest.mark.soak
@pytest.mark.parametrize("version", VERSIONS)
def test_unrecoverable_data_leads_to_a_new_empty_cluster(stopped_cluster: StoppedCluster, version: str) -> None:
    cluster = stopped_cluster(version, 1)
    cluster.damage(1, Damage("database", "truncated"), Damage("wal", "empty"))
    message = cluster.follow_messages()[1]
    assert "[snapshot-missing]" in message
    assert "quorum.etcd.destroy" in message
    assert not cluster.play(Command("quorum.etcd.destroy", ("-e", "etcd_destroy=etcd")))
    assert not cluster.play(Command(SITE))
    assert cluster.count_keys() == [0]


@pytest.mark.soak
@pytest.mark.parametrize("version", VERSIONS)
def test_a_backup_is_restored_if_it_is_newer(stopped_cluster: StoppedCluster, version: str) -> None:
    cluster = stopped_cluster(version, 1)
    cluster.start()
    assert not cluster.play(Command("quorum.etcd.backup"))
    cluster.stop()
    cluster.damage(1, Damage("database", "outdated"), Damage("wal", "missing"))
    assert not cluster.follow_messages()[1]
    assert cluster.count_keys() == [KEYS]


@pytest.mark.soak
def test_a_dry_run_changes_nothing_and_a_second_run_is_refused(stopped_cluster: StoppedCluster) -> None:
    cluster = stopped_cluster(ETCD_3_6, 1)
    cluster.damage(1, Damage("wal", "missing"))
    restore = Command("quorum.etcd.restore", ("-e", "etcd_restore=survivors"))
    assert not cluster.play(restore._replace(options=(*restore.options, "--check")))
    assert "[data-would-be-lost]" in cluster.play(restore)
    allowed = restore._replace(options=(*restore.options, "-e", "etcd_allow_data_loss=true"))
    assert not cluster.play(allowed)
    assert "[quorum-present]" in cluster.play(allowed)
    assert cluster.count_keys() == [KEYS]
