# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Runs the cloud example with the guide's file for the real inventory plugin ``aws_ec2``, against a mock of EC2."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.tests.integration.support import free_port
from ansible_collections.quorum.etcd.tests.system.cloud.mock_ec2 import MockEc2, run_mock_ec2
from ansible_collections.quorum.etcd.tests.system.cloud.pipeline import Cloud, Pipeline, read_file_of_guide
from ansible_collections.quorum.etcd.tests.system.harness import ROOT, Cluster, Host, lab_network
from ansible_collections.quorum.etcd.tests.tools import environment

pytestmark = pytest.mark.soak

PLUGIN_FILE = "inventory/1-machines.aws_ec2.yml"


class Ec2Pipeline(Pipeline):
    """A pipeline whose inventory plugin finds the machines in the mock."""

    def __init__(self, cloud: Cloud, directory: Path, ec2: MockEc2) -> None:
        self._ec2 = ec2
        super().__init__(cloud, directory)

    @property
    def cluster(self) -> Cluster:
        cluster = super().cluster
        cluster.python = environment.CLOUD.program("python")
        cluster.ansible_settings.update(self._ec2.environment)
        return cluster

    def _list_machines(self, clone: Path) -> None:
        (clone / PLUGIN_FILE).write_text(read_file_of_guide(PLUGIN_FILE))


@pytest.fixture(autouse=True)
def _isolated_environment(monkeypatch: pytest.MonkeyPatch) -> None:
    """Install the plugin and the mock, and hide the user's AWS variables."""
    try:
        environment.ensure(environment.CLOUD)
    except environment.Unavailable as error:
        pytest.skip(str(error))
    for name in [name for name in os.environ if name.startswith(("AWS_", "EC2_"))]:
        monkeypatch.delenv(name)


@pytest.fixture
def ec2(tmp_path: Path) -> t.Iterator[MockEc2]:
    with run_mock_ec2(tmp_path / "moto.log") as mock:
        yield mock


def list_inventory(ec2: MockEc2, project: Path) -> subprocess.CompletedProcess[str]:
    shutil.copytree(ROOT / "examples" / "cloud", project, ignore=shutil.ignore_patterns("1-machines.yml"))
    (project / PLUGIN_FILE).write_text(read_file_of_guide(PLUGIN_FILE))
    command = [environment.CLOUD.program("ansible-inventory"), "--inventory=inventory", "--list"]
    variables = {**os.environ, **ec2.environment}
    return subprocess.run(command, cwd=project, env=variables, input="", capture_output=True, text=True, check=False)


def test_the_groups_have_the_running_machines_of_one_environment(ec2: MockEc2, tmp_path: Path) -> None:
    ec2.create_subnet("192.0.2.0/24")
    tags = {"Environment": "production", "Role": "etcd", "Name": "the same name"}
    staying = ec2.launch("192.0.2.11", **tags)
    leaving = ec2.launch("192.0.2.12", **tags, Leaving="true")
    ec2.call("stop_instances", InstanceIds=[ec2.launch("192.0.2.13", **tags)])
    ec2.launch("192.0.2.14", Environment="staging", Role="etcd")
    ec2.launch("192.0.2.15", Environment="production")
    application = ec2.launch("192.0.2.21", Environment="production", Role="app")

    done = list_inventory(ec2, tmp_path / "project")

    assert (done.returncode, done.stderr) == (0, "")
    inventory = json.loads(done.stdout)
    groups = {name: set(inventory[name]["hosts"]) for name in ("etcd", "etcd_leaving", "app")}
    assert groups == {"etcd": {staying, leaving}, "etcd_leaving": {leaving}, "app": {application}}
    assert "192.0.2.11" in json.dumps(inventory["_meta"]["hostvars"][staying]["ansible_host"])


def test_a_cloud_that_does_not_answer_fails_the_inventory(tmp_path: Path) -> None:
    port = free_port()
    done = list_inventory(MockEc2(port), tmp_path / "project")
    assert done.returncode != 0
    assert f"127.0.0.1:{port}" in done.stderr


def test_a_cluster_is_created_and_replaces_a_stopped_machine(ec2: MockEc2, tmp_path: Path) -> None:
    with lab_network() as network:
        ec2.create_subnet(f"{network.prefix}.0/24")
        cloud = Cloud(network, tmp_path)
        pipeline = Ec2Pipeline(cloud, tmp_path, ec2)

        def launch(machine: Host) -> str:
            return ec2.launch(machine.address, Environment="production", **cloud.tags[machine.name])

        def read_health() -> dict[str, bool]:
            return {name: member.healthy for name, member in pipeline.cluster.state().items()}

        launch(cloud.application)
        old_id, *other_ids = (launch(cloud.create()) for _member in range(3))
        pipeline.run("site.yml", pushes=True)
        assert read_health() == dict.fromkeys([old_id, *other_ids], True)

        cloud.destroy(cloud.etcd_machines[0])
        ec2.call("stop_instances", InstanceIds=[old_id])
        new_id = launch(cloud.create())
        pipeline.run()
        assert read_health() == dict.fromkeys([*other_ids, new_id], True)
