# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs playbooks with the user's own inventory.

ansible-rulebook would copy the inventory, without ``group_vars`` and the certificate authorities beside it.
"""

from __future__ import annotations

import dataclasses
import json
import os
import subprocess
import tempfile
import typing as t

from ansible.parsing.dataloader import DataLoader

from ....module_utils._machine.files import held, read_text, write_whole
from ..._ansible.compat import load_inventory
from ..._ansible.hosts import known_hosts
from ..._ansible.inventory_dir import HIDDEN
from ..._ansible.output import show
from .decide import Attempt

_KEPT_ATTEMPTS = 100

# What ansible-runner sets, whatever the user has set.
_OF_RUNNER = {
    "ANSIBLE_CACHE_PLUGIN",
    "ANSIBLE_CACHE_PLUGIN_CONNECTION",
    "ANSIBLE_RETRY_FILES_ENABLED",
    "ANSIBLE_STDOUT_CALLBACK",
}


class Inventory:
    """An inventory with its clusters, and what was run for them because of alerts."""

    def __init__(self, path: str, loader: DataLoader) -> None:
        """:raises InvalidInput: the name of a host's cluster is unknown."""
        self.path = os.path.abspath(path)
        self.directory = self.path if os.path.isdir(self.path) else os.path.dirname(self.path)
        self.clusters = _hosts_by_cluster(self.path, loader)

    def command(self, cluster: str, playbook: str) -> list[str]:
        """The command that runs a playbook, with its arguments, for one cluster."""
        limit = [] if len(self.clusters) == 1 else [f"--limit={','.join(self.clusters[cluster])}"]
        return ["ansible-playbook", f"--inventory={self.path}", *limit, *playbook.split()]

    def run(self, command: t.Sequence[str]) -> dict[str, t.Any]:
        """Run it, and return what the callback ``outcome`` writes; nothing if the run was killed."""
        with tempfile.TemporaryDirectory() as directory:
            outcome = os.path.join(directory, "outcome.json")
            with subprocess.Popen(
                command,
                cwd=self.directory,
                env={
                    **users_environment(os.environ),
                    "ANSIBLE_CALLBACKS_ENABLED": "quorum.etcd.outcome",
                    "QUORUM_ETCD_OUTCOME_FILE": outcome,
                },
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
                errors="replace",
            ) as process:
                for line in process.stdout or ():
                    show(line.rstrip("\n"))
            return t.cast("t.Dict[str, t.Any]", json.loads(read_text(outcome) or "{}"))

    def status(self, cluster: str) -> dict[str, t.Any]:
        """What ``quorum.etcd.status`` returns for the cluster; nothing if that fails."""
        with tempfile.TemporaryDirectory() as directory:
            status = os.path.join(directory, "status.json")
            self.run([*self.command(cluster, "quorum.etcd.status"), f"--extra-vars=etcd_status_file={status}"])
            clusters = json.loads(read_text(status) or "[]")
        return next((shown for shown in clusters if shown["name"] == cluster), {})

    @property
    def _attempts_file(self) -> str:
        return os.path.join(self.directory, HIDDEN, "remedies.json")

    def attempts(self) -> list[Attempt]:
        """The last ones with this inventory, in order. Released versions have not written which it was."""
        return [attempt for attempt in self._all_attempts() if attempt.inventory in ("", os.path.basename(self.path))]

    def _all_attempts(self) -> list[Attempt]:
        return [Attempt(**attempt) for attempt in json.loads(read_text(self._attempts_file) or "[]")]

    def record(self, attempt: Attempt) -> None:
        """Add an attempt, or replace that of the same time.

        :raises OSError: the file beside the inventory cannot be written.
        """
        directory = os.path.dirname(self._attempts_file)
        os.makedirs(directory, mode=0o700, exist_ok=True)
        with held(os.path.join(directory, "remedies.lock")):
            attempt = dataclasses.replace(attempt, inventory=os.path.basename(self.path))
            attempts = [*(other for other in self._all_attempts() if other.time != attempt.time), attempt]
            text = json.dumps([dataclasses.asdict(each) for each in attempts[-_KEPT_ATTEMPTS:]], indent=1)
            write_whole(self._attempts_file, f"{text}\n", 0o600)


def _hosts_by_cluster(path: str, loader: DataLoader) -> dict[str, list[str]]:
    members, hostvars = load_inventory(path, loader, "etcd")
    clusters: dict[str, list[str]] = {}
    for host in known_hosts(members, {"hostvars": hostvars}):
        clusters.setdefault(host.cluster, []).append(host.host)
    return clusters


def users_environment(environment: t.Mapping[str, str]) -> dict[str, str]:
    """The environment as it was before ansible-runner has changed it."""
    variables = {name: value for name, value in environment.items() if name not in _OF_RUNNER}
    # It appends its own directory, and what is in there prints each line with data for it.
    variables["ANSIBLE_CALLBACK_PLUGINS"] = variables.get("ANSIBLE_CALLBACK_PLUGINS", "").rpartition(os.pathsep)[0]
    if variables.get("ANSIBLE_HOST_KEY_CHECKING") == "False":  # ansible-runner's, which leaves any other
        del variables["ANSIBLE_HOST_KEY_CHECKING"]
    return variables
