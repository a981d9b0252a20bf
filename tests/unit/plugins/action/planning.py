# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the action ``plan`` with made-up observations, alone or in a playbook."""

from __future__ import annotations

import dataclasses
import json
import os
import random
import shutil
import subprocess
import sys
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.playbook.task import Task
from ansible.template import Templar

from ansible_collections.quorum.etcd.plugins.action import plan as action
from ansible_collections.quorum.etcd.plugins.module_utils._core.accounts import ObservedAccounts
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedHost, encode
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.hosts import play_hosts
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs import gather_clusters
from ansible_collections.quorum.etcd.plugins.plugin_utils._inputs.cluster import Cluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planner import PlanOptions
from ansible_collections.quorum.etcd.plugins.plugin_utils._run.read import Run
from ansible_collections.quorum.etcd.tests.unit.simulations.simulation import UNIT, World, make_desired, run

HOSTS = ["etcd1", "etcd2", "etcd3"]


def world(*, formed: bool = False) -> World:
    made = World(3, random.Random(3))
    if formed:
        assert run(made, [make_desired(number) for number in (1, 2, 3)], PlanOptions("etcd")) == "bootstrap"
    return made


def observe(made: World) -> dict[str, ObservedHost]:
    observed = {}
    for host in made.hosts:
        one = made.observe(host)
        system = dataclasses.replace(one.system, addresses=(f"10.0.0.{host.number}",))
        observed[host.name] = dataclasses.replace(one, system=system)
    return observed


def described(number: int, **changes: t.Any) -> dict[str, t.Any]:
    return {
        "cluster": "etcd",
        "name": f"etcd{number}",
        "address": f"10.0.0.{number}",
        "version": "3.6.16",
        "release": "/opt/etcd/3.6.16",
        "unit": UNIT,
        "backup_every": "",
        "data_dir": "/var/lib/etcd",
        "config_dir": "/etc/etcd",
        "service": "etcd",
        "tls": "false",
        **changes,
    }


class HostVars(dict[str, dict[str, t.Any]]):
    """A fake of Ansible's ``HostVars``, whose ``raw_get`` returns the variables of a host without templating."""

    raw_get = dict.__getitem__


def hostvars(observed: t.Mapping[str, ObservedHost], **specs: dict[str, t.Any]) -> HostVars:
    return HostVars(
        {
            host: {
                "__etcd_observed": {"server": encode(observed[host]), "spec": described(number, **specs.get(host, {}))}
            }
            for number, host in enumerate(HOSTS, start=1)
        }
    )


def variables(theirs: t.Mapping[str, t.Any], **lists: t.Sequence[str]) -> dict[str, t.Any]:
    return {
        "hostvars": theirs,
        "ansible_play_hosts": lists.get("active", HOSTS),
        "ansible_play_hosts_all": lists.get("everyone", HOSTS),
        "ansible_play_batch": lists.get("batch", HOSTS),
    }


def run_of(hosts: t.Sequence[str], known: t.Mapping[str, t.Any], **options: t.Any) -> Run:
    """Return a run with these hosts, which can belong to different clusters."""
    everyone = play_hosts(hosts, known)
    errors = gather_clusters.find_cluster_conflicts(everyone)
    given: dict[str, t.Any] = {"operation": "converge", "other_hosts": (), "loader": DataLoader(), **options}

    def unexpected(*_arguments: str) -> t.NoReturn:
        pytest.fail("nothing is evaluated again, and no directory is opened")

    return Run(hosts=everyone, errors=errors, variables=known, evaluate=unexpected, open_directory=unexpected, **given)


def run_in_check_mode(observed: t.Mapping[str, ObservedHost], spec: dict[str, t.Any], **known: t.Any) -> Run:
    """Return a run in which all hosts have the same further fields in their specs."""
    theirs = hostvars(observed, **dict.fromkeys(HOSTS, spec))
    made = run_of(HOSTS, {**variables(theirs), "groups": {}, "playbook_dir": "/", **known})
    return made._replace(check_mode=True, open_directory=mock.MagicMock())


def observe_with_accounts(accounts: ObservedAccounts | None) -> dict[str, ObservedHost]:
    """Observe a running cluster whose first host has read these users."""
    observed = observe(world(formed=True))
    return {**observed, "etcd1": dataclasses.replace(observed["etcd1"], accounts=accounts)}


def gather(host: str, hosts: t.Sequence[str], known: t.Mapping[str, t.Any], *, rounds: int = 0) -> Cluster:
    """Return the cluster of ``host``, as a run gathers it from the variables."""
    made = run_of(hosts, known)
    name = next(one.known.cluster for one in made.hosts if one.known.host == host)
    return gather_clusters.gather_cluster(name, made.hosts, made.errors.get(name, ()), made.evaluate, rounds=rounds)


def act(hosts: t.Sequence[str], known: t.Mapping[str, t.Any], **arguments: t.Any) -> dict[str, t.Any]:
    """Run the task ``Plan the cluster`` in check mode, and return its result."""
    loader, task = DataLoader(), Task()
    task.check_mode = True
    plugin = action.ActionModule(task, mock.Mock(), mock.Mock(), loader, Templar(loader), mock.Mock())
    options = {"operation": "converge", "other_hosts": [], "spec": "__etcd_spec", "plans": "__etcd_plans"}
    given = {"inventory_hostname": "etcd1", "groups": {}, "playbook_dir": "/", **known}
    with mock.patch.object(action, "make_variables_getter", return_value=known["hostvars"].__getitem__):
        first_plan = {"again": False, "completed_preparations": []}
        return plugin.act({**options, "hosts": hosts, **first_plan, **arguments}, given)


class Factless(dict[str, t.Any]):
    """Host variables in which the value ``...`` marks a variable that fails because facts were not gathered."""

    def get(self, key: str, default: t.Any = None) -> t.Any:
        if self.__getitem__(key) is ...:
            raise AnsibleError("object of type 'dict' has no attribute 'hostname'")
        return super().get(key, default)

    def __missing__(self, key: str) -> None:
        return None


def playbook() -> str:
    beside = Path(sys.executable).parent / "ansible-playbook"
    return str(beside) if beside.exists() else shutil.which("ansible-playbook") or ""


CHECKOUT = Path(__file__).resolve().parents[4]
in_checkout = pytest.mark.skipif(
    not playbook() or not (CHECKOUT / ".cache/ansible_collections").is_dir(),
    reason="needs ansible-playbook and a checkout",
)


def played(tmp_path: Path, plays: str, extra: t.Mapping[str, t.Any], *, fails: bool = False, **environment: str) -> str:
    """Run plays on hosts with a local connection, and return the output."""
    (tmp_path / "vars.json").write_text(json.dumps(extra))
    inventory = {
        "all": {
            "hosts": {"web1": {}},
            "children": {"etcd": {"hosts": dict.fromkeys(HOSTS)}},
            "vars": {"ansible_connection": "local", "ansible_python_interpreter": sys.executable},
        }
    }
    (tmp_path / "inventory.json").write_text(json.dumps(inventory))
    (tmp_path / "play.yml").write_text(plays)
    done = subprocess.run(
        [
            sys.executable,
            CHECKOUT / "tests/lab/bin/ansible-playbook",
            "-i",
            "inventory.json",
            "-e",
            "@vars.json",
            "play.yml",
        ],
        cwd=tmp_path,
        env={
            **os.environ,
            "ANSIBLE_COLLECTIONS_PATH": str(CHECKOUT / ".cache"),
            "ANSIBLE_LOCALHOST_WARNING": "False",
            **environment,
        },
        capture_output=True,
        text=True,
        check=False,
        timeout=600,
    )
    assert bool(done.returncode) == fails, done.stdout + done.stderr
    return done.stdout
