# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the inventory of ``examples/production`` on test hosts.

The spare host ``etcd4`` is only in the inventory if a case adds it. Values can use these variables, in addition to
the example's ``vault_*`` variables:

* ``second_address``: another address of the host.
* ``controller_dir``: the directory of the inventory.
* ``mirror``: the URL of the lab's mirror of etcd releases.
"""

from __future__ import annotations

import concurrent.futures
import contextlib
import copy
import dataclasses
import json
import shutil
import subprocess
import typing as t
from pathlib import Path

import yaml

from ansible_collections.quorum.etcd.tests.system.harness import LAB, ROOT, Cluster, Host, lab_network
from ansible_collections.quorum.etcd.tests.system.life_cycle.repository import Repository
from ansible_collections.quorum.etcd.tests.system.mistakes.plans import probe
from ansible_collections.quorum.etcd.tests.system.mistakes.plans.effects import Snapshot

SPARE_HOST = "etcd4"
ROOT_PASSWORD = "root-password-8c1f0e"
RESTIC_PASSWORD = "restic-5d27b9"

REMOVED = object()
"""The value that removes a variable from the inventory."""

# The watcher ends by itself at its next check after the unit has lost fencing.
_AWAIT_END_OF_WATCHER = (
    "while systemctl --quiet is-active etcd-fence && ! grep --quiet etcd-fence /etc/systemd/system/etcd.service; do"
    " sleep 0.5; done"
)


def read_example() -> dict[str, t.Any]:
    return dict(yaml.safe_load((ROOT / "examples" / "production" / "inventory.yml").read_text()))


@dataclasses.dataclass(frozen=True)
class Outcome:
    """The outcome file of a run, and everything that the run has printed."""

    content: t.Mapping[str, t.Any]
    output: str


class Production(Cluster):
    """The example's cluster. Unlike the example, the inventory logs in as root, and contains the secrets."""

    def __init__(self, hosts: t.Mapping[str, Host], directory: Path, repository: Repository) -> None:
        super().__init__(hosts, 0, directory, {})
        self.repository = repository
        self.controller_dir = directory / "project"
        self.controller_dir.mkdir(parents=True)
        self.ca_directory = self.controller_dir / ".etcd" / "pki" / "etcd"
        self.inventory_file = self.controller_dir / "inventory.json"
        self._outcome_file = directory / "outcome.json"
        self.ansible_settings.update(
            ANSIBLE_CALLBACKS_ENABLED="record,quorum.etcd.outcome", QUORUM_ETCD_OUTCOME_FILE=str(self._outcome_file)
        )

        (mirror,) = self.variables["etcd_release_sources"]
        self.inventory = read_example()
        self.inventory["all"]["vars"].update(
            ansible_become=False,
            controller_dir=str(self.controller_dir),
            etcd_release_sources=[mirror],
            mirror=mirror,
            vault_restic=repository.variables,
            vault_root_password=ROOT_PASSWORD,
        )
        for name in list(self.members):
            self._add_host(name)
        self._example = copy.deepcopy(self.inventory)

    def _add_host(self, name: str) -> None:
        self.add(name, second_address=self._second_address(self.hosts[name]))

    @staticmethod
    def _second_address(host: Host) -> str:
        prefix, _dot, number = host.address.rpartition(".")
        return f"{prefix}.{int(number) + 10}"

    def add_second_addresses(self) -> None:
        for host in self.hosts.values():
            host.run(f"ip address add {self._second_address(host)}/24 dev eth0")

    @property
    def has_example_inventory(self) -> bool:
        return self.inventory == self._example

    def restore_example_inventory(self) -> None:
        self.inventory = copy.deepcopy(self._example)

    def edit_group(self, values: t.Mapping[str, object]) -> None:
        _edit(self.variables, values)

    def edit_host(self, name: str, values: t.Mapping[str, object]) -> None:
        """Set variables of a host, which is added to the group ``etcd`` if necessary."""
        if name not in self.members:
            self._add_host(name)
        _edit(self.members[name], values)

    def run_site(self, *options: str, **extra_variables: object) -> Outcome:
        """Run ``quorum.etcd.site``, which may fail."""
        run = self.site(*options, fails=None, **extra_variables)
        return Outcome(json.loads(self._outcome_file.read_text()), run.output)

    def take_snapshot(self) -> Snapshot:
        """Return the state of all hosts, with one SSH call for each host."""
        script = Path(probe.__file__).read_text()
        with concurrent.futures.ThreadPoolExecutor(len(self.hosts)) as pool:
            outputs = pool.map(
                lambda host: host.run(f"{_AWAIT_END_OF_WATCHER}; python3 -IS -", given=script), self.hosts.values()
            )
            return dict(zip(self.hosts, map(json.loads, outputs)))

    def read_controller_files(self) -> dict[str, str]:
        """Return the state of the files next to the inventory."""
        files = probe.read_files([str(self.controller_dir)])
        return {path: state for path, state in files.items() if path != str(self.inventory_file)}


def _edit(variables: dict[str, t.Any], values: t.Mapping[str, object]) -> None:
    for name, value in values.items():
        if value is REMOVED:
            del variables[name]
        else:
            variables[name] = value


@contextlib.contextmanager
def blank_production(directory: Path) -> t.Iterator[Production]:
    """Yield the example's inventory with new hosts, on which no playbook has run. Remove the hosts on exit."""
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    repository = Repository(directory / "repository", RESTIC_PASSWORD)
    names = [*read_example()["etcd"]["hosts"], SPARE_HOST]
    with lab_network() as network:
        hosts = {name: Host(network.name, name, f"{network.prefix}.{11 + index}") for index, name in enumerate(names)}
        options = [f"--volume={volume}" for volume in repository.volumes]
        pairs = [f"{host.name}={host.address}" for host in hosts.values()]
        subprocess.run([LAB / "hosts", "add", *options, network.name, *pairs], check=True)
        production = Production(hosts, directory, repository)
        production.add_second_addresses()
        yield production
