# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run playbooks in response to alerts, directly with the user's inventory.

ansible-rulebook would use a copy of the inventory, without the ``group_vars`` and the CAs next to it.
"""

from __future__ import annotations

import dataclasses
import json
import os
import subprocess
import tempfile
import typing as t

from ansible.parsing.dataloader import DataLoader

from ....module_utils._instance.tls.lock_file import locked_directory
from ....module_utils._machine.files import read_text, write_atomically
from ..._ansible.compat import load_inventory
from ..._ansible.hosts import known_hosts
from ..._ansible.inventory_dir import HIDDEN
from ..._ansible.output import show
from ..._ansible.team_access import make_secret_directory, secret_file_mode
from .decide import Attempt

_MAX_KEPT_ATTEMPTS = 100

# The environment variables that ansible-runner sets, whatever the user has set.
_RUNNER_VARIABLES = {
    "ANSIBLE_CACHE_PLUGIN",
    "ANSIBLE_CACHE_PLUGIN_CONNECTION",
    "ANSIBLE_RETRY_FILES_ENABLED",
    "ANSIBLE_STDOUT_CALLBACK",
}


class Inventory:
    """An inventory with its clusters, and the record of the playbooks that alerts have started for them."""

    def __init__(self, path: str, loader: DataLoader) -> None:
        """Load the inventory at ``path``, and store the hosts of its group ``etcd`` in ``clusters``, by cluster name.

        :raises InvalidInput: the name of a host's cluster is unknown.
        """
        self.path = os.path.abspath(path)
        self.directory = self.path if os.path.isdir(self.path) else os.path.dirname(self.path)
        self.clusters = _hosts_by_cluster(self.path, loader)

    def command(self, cluster: str, playbook: str) -> list[str]:
        """Build the ``ansible-playbook`` arguments that run ``playbook``, which may have options, for one cluster."""
        limit = [] if len(self.clusters) == 1 else [f"--limit={','.join(self.clusters[cluster])}"]
        return ["ansible-playbook", f"--inventory={self.path}", *limit, *playbook.split()]

    def run(self, command: t.Sequence[str]) -> dict[str, t.Any]:
        """Run an ``ansible-playbook`` command while showing its output, and return the content of its outcome file.

        The callback ``outcome`` documents the result's keys. The exit status is ignored. Return an empty dictionary if
        the run wrote no outcome, for example because it was killed.
        """
        with tempfile.TemporaryDirectory() as directory:
            outcome = os.path.join(directory, "outcome.json")
            with subprocess.Popen(
                command,
                cwd=self.directory,
                env={
                    **without_runner_changes(os.environ),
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
            return t.cast("dict[str, t.Any]", json.loads(read_text(outcome) or "{}"))

    def run_status_playbook(self, cluster: str) -> dict[str, t.Any]:
        """Run ``quorum.etcd.status`` while showing its output, and return the cluster's status as a dictionary.

        The dictionary has the fields of ``ClusterStatus``. It is empty if the run wrote no status for the cluster.
        """
        with tempfile.TemporaryDirectory() as directory:
            status = os.path.join(directory, "status.json")
            self.run([*self.command(cluster, "quorum.etcd.status"), f"--extra-vars=etcd_status_file={status}"])
            clusters = json.loads(read_text(status) or "[]")
        return next((shown for shown in clusters if shown["name"] == cluster), {})

    @property
    def _attempts_file(self) -> str:
        """The path of ``.etcd/remedies.json`` next to the inventory."""
        return os.path.join(self.directory, HIDDEN, "remedies.json")

    def attempts(self) -> list[Attempt]:
        """Return the recorded attempts for this inventory, the oldest first.

        Attempts without an inventory name, which earlier versions recorded, are included.
        """
        return [attempt for attempt in self._all_attempts() if attempt.inventory in ("", os.path.basename(self.path))]

    def _all_attempts(self) -> list[Attempt]:
        """Read the attempts of all inventories in the directory from ``remedies.json``.

        A missing or unreadable file counts as empty. Invalid JSON raises ``ValueError``.
        """
        return [Attempt(**attempt) for attempt in json.loads(read_text(self._attempts_file) or "[]")]

    def record(self, attempt: Attempt) -> None:
        """Save an attempt in ``remedies.json``, replacing any attempt with the same time. The last 100 are kept.

        The directory is created if needed, and a lock guards against concurrent runs.

        :raises OSError: the file cannot be written.
        """
        directory = os.path.dirname(self._attempts_file)
        make_secret_directory(directory)
        with locked_directory(directory):
            attempt = dataclasses.replace(attempt, inventory=os.path.basename(self.path))
            attempts = [*(other for other in self._all_attempts() if other.time != attempt.time), attempt]
            text = json.dumps([dataclasses.asdict(each) for each in attempts[-_MAX_KEPT_ATTEMPTS:]], indent=1)
            write_atomically(self._attempts_file, f"{text}\n", secret_file_mode(directory))


def _hosts_by_cluster(path: str, loader: DataLoader) -> dict[str, list[str]]:
    """Load an inventory, and return the hosts of its group ``etcd`` by cluster name.

    :raises InvalidInput: the name of a host's cluster is unknown.
    """
    members, hostvars = load_inventory(path, loader, "etcd")
    clusters: dict[str, list[str]] = {}
    for host in known_hosts(members, {"hostvars": hostvars}):
        clusters.setdefault(host.cluster, []).append(host.host)
    return clusters


def without_runner_changes(environment: t.Mapping[str, str]) -> dict[str, str]:
    """Return a copy of an environment without the changes that ansible-runner has made to it."""
    variables = {name: value for name, value in environment.items() if name not in _RUNNER_VARIABLES}
    # ansible-runner appends its own plugin directory, whose callback adds event data to each line of output.
    variables["ANSIBLE_CALLBACK_PLUGINS"] = variables.get("ANSIBLE_CALLBACK_PLUGINS", "").rpartition(os.pathsep)[0]
    # ansible-runner's default; it keeps any value of the user
    if variables.get("ANSIBLE_HOST_KEY_CHECKING") == "False":
        del variables["ANSIBLE_HOST_KEY_CHECKING"]
    return variables
