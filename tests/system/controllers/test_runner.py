# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The collection in jobs of ansible-runner, set up as docs/guides/schedule.md describes for AWX.

As in AWX, a job passes through ``transmit``, ``worker`` and ``process``, so it runs in a copy of the project that is
deleted afterwards. Unlike in AWX, the worker does not start a container.
"""

from __future__ import annotations

import contextlib
import json
import os
import re
import shlex
import signal
import subprocess
import tempfile
import typing as t
from pathlib import Path

import pytest
import yaml

from ansible_collections.quorum.etcd.tests.system.harness import (
    DIE_WITH_PARENT,
    KEY,
    LAB,
    PLAY_TIMEOUT_SECONDS,
    ROOT,
    Cluster,
    MakeCluster,
    eventually,
    ssh_directory,
)
from ansible_collections.quorum.etcd.tests.tools import environment

pytestmark = pytest.mark.soak

INVENTORY_ID = 7
PASSWORD = "password-from-a-survey"


class Job:
    """A job that has been started, with the artifacts from which AWX shows its output and its result."""

    def __init__(self, directory: Path, process: subprocess.Popen[bytes]) -> None:
        self._artifacts = directory / "artifacts"
        self._process = process

    @property
    def events(self) -> list[dict[str, t.Any]]:
        """The events that have arrived so far, in order."""
        events = []
        for path in self._artifacts.glob("**/job_events/*.json"):
            with contextlib.suppress(ValueError):  # the file is being written
                events.append(json.loads(path.read_text()))
        return sorted(events, key=lambda event: event["counter"])

    @property
    def output(self) -> str:
        """The text of the events, without colors."""
        return re.sub(r"\x1b\[[\d;]*m", "", "\n".join(filter(None, (event.get("stdout") for event in self.events))))

    @property
    def recap(self) -> dict[str, t.Any]:
        """The counts of the play recap by host, such as ``changed`` and ``failures``."""
        (event,) = [event for event in self.events if event["event"] == "playbook_on_stats"]
        return dict(event["event_data"])

    def wait(self, *, fails: bool = False) -> None:
        code = self._process.wait(PLAY_TIMEOUT_SECONDS)
        print(self.output)
        assert (code != 0) == fails
        assert bool(self.recap["failures"]) == fails
        assert PASSWORD not in json.dumps(self.events)


class Controller:
    """The part of AWX that starts jobs. ``exposed`` stands for a path to expose to isolated jobs."""

    def __init__(self, cluster: Cluster, exposed: Path) -> None:
        self.cluster = cluster
        self.exposed = exposed
        self._job_count = 0

    def run(self, playbook: str, *options: str, fails: bool = False, **survey: str) -> Job:
        with self.start(playbook, *options, **survey) as job:
            job.wait(fails=fails)
        return job

    @contextlib.contextmanager
    def start(self, playbook: str, *options: str, **survey: str) -> t.Iterator[Job]:
        """Start a job for a playbook of the collection. The job ends with the context at the latest."""
        self._job_count += 1
        received = self.cluster.directory / f"job{self._job_count}"
        received.mkdir(parents=True)
        with tempfile.TemporaryDirectory() as temporary:
            sent = Path(temporary, "sent")
            self._write_private_data(sent, playbook, options, survey)
            pipeline = (
                f"set -o pipefail; ansible-runner transmit {sent} --playbook job.yml"
                f" | ansible-runner worker --private-data-dir {temporary}/worker --delete"
                f" | ansible-runner process {received}"
            )
            variables = {name: environment.variables()[name] for name in ("PATH", "HOME")}
            with subprocess.Popen(
                [*DIE_WITH_PARENT, "bash", "-c", pipeline],
                env={**variables, "LANG": "C.UTF-8"},
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                start_new_session=True,
            ) as process:
                try:
                    yield Job(received, process)
                finally:
                    if process.poll() is None:
                        os.killpg(process.pid, signal.SIGTERM)

    def _write_private_data(
        self, directory: Path, playbook: str, options: t.Sequence[str], survey: t.Mapping[str, str]
    ) -> None:
        """Write the project, the inventory script and the settings of a job."""
        lab = self.cluster.host("etcd1").lab
        inventory = {
            "all": {"children": ["etcd"]},
            "etcd": {"hosts": list(self.cluster.members), "vars": self.cluster.variables},
            "_meta": {"hostvars": self.cluster.members},
        }
        extra_variables = {"awx_inventory_id": INVENTORY_ID, "etcd_auth_password": PASSWORD, **survey}
        settings = {
            "AWX_PRIVATE_DATA_DIR": str(directory),
            "ANSIBLE_COLLECTIONS_PATH": str(self.cluster.collections),
            "ANSIBLE_HOST_KEY_CHECKING": "False",
            "ANSIBLE_SSH_COMMON_ARGS": "-oUserKnownHostsFile=/dev/null",
            "ANSIBLE_SSH_CONTROL_PATH_DIR": str(ssh_directory(lab)),
            "ANSIBLE_TIMEOUT": "60",
            "ANSIBLE_VARS_PLUGINS": str(LAB / "vars_plugins"),
        }
        files = {
            "project/job.yml": f"- import_playbook: quorum.etcd.{playbook}\n",
            "inventory/hosts": f"#!/bin/sh\necho {shlex.quote(json.dumps(inventory))}\n",
            "env/cmdline": shlex.join(["--user=root", *options]),
            "env/envvars": json.dumps(settings),
            "env/extravars": json.dumps(extra_variables),
            "env/ssh_key": KEY.read_text(),
        }
        for name, content in files.items():
            (directory / name).parent.mkdir(parents=True, exist_ok=True)
            (directory / name).write_text(content)
        (directory / "inventory" / "hosts").chmod(0o700)


def variables_of_the_manual(exposed: Path) -> dict[str, str]:
    """Return the variables that docs/guides/schedule.md gives for AWX, with ``exposed`` in place of /srv/etcd."""
    lines = (ROOT / "docs" / "guides" / "schedule.md").read_text().splitlines()
    text = "\n".join(line.strip() for line in lines if "{{ awx_inventory_id }}" in line)
    return dict(yaml.safe_load(text.replace("/srv/etcd", str(exposed))))


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    made = make_cluster(rolled_out=False, etcd_tls=True, etcd_auth=True)
    del made.variables["etcd_tls_dir"]
    return made


@pytest.fixture(scope="module")
def controller(cluster: Cluster) -> t.Iterator[Controller]:
    # Like an exposed path, /dev/shm is another mount than the directory of the job.
    with tempfile.TemporaryDirectory(dir="/dev/shm") as exposed:
        yield Controller(cluster, Path(exposed))


def test_a_job_does_not_create_cas_that_would_be_deleted_with_it(controller: Controller) -> None:
    job = controller.run("site", fails=True)
    assert "etcd_tls_authorities" in job.output
    assert job.recap["changed"] == {}


@pytest.fixture(scope="module")
def rolled_out(cluster: Cluster, controller: Controller) -> Controller:
    """Create the cluster with a job, after a job in check mode."""
    cluster.variables.update(variables_of_the_manual(controller.exposed))
    assert "etcd1: first start" in controller.run("site", "--check").output
    assert list(controller.exposed.rglob("*.key")) == []
    assert set(controller.run("site").recap["changed"]) == set(cluster.members)
    return controller


def etcdctl(cluster: Cluster, command: str) -> str:
    """Run etcdctl on the first member. The harness cannot, because the password is not in the inventory."""
    return cluster.host("etcd1").run(f"ETCDCTL_USER=root:{PASSWORD} etcdctl {command}").strip()


def test_the_next_job_finds_the_cas_and_changes_nothing(rolled_out: Controller) -> None:
    assert (rolled_out.exposed / str(INVENTORY_ID) / "pki" / "etcd" / "ca.crt").exists()
    assert rolled_out.run("site").recap["changed"] == {}


def test_the_status_table_is_in_the_output_of_the_job(rolled_out: Controller) -> None:
    output = rolled_out.run("status").output
    assert "3 of 3 healthy" in output
    assert len(re.findall(r"^  etcd\d +\w+ +(?:leader|follower) +healthy", output, re.MULTILINE)) == 3


def test_a_backup_shows_progress_and_a_later_job_restores_it(cluster: Cluster, rolled_out: Controller) -> None:
    etcdctl(cluster, "put color green")
    hosts = list(cluster.hosts.values())
    for host in hosts:  # the backup waits for this lock, as it would for a large snapshot
        host.run("mkdir -p -m 700 /var/backups/etcd; systemd-run --unit=busy flock /var/backups/etcd/.lock sleep 1h")
    with rolled_out.start("backup") as job:
        eventually(lambda: re.search(r"snapshot \(\d", job.output), "the job shows progress")
        for host in hosts:
            host.run("systemctl stop busy")
        job.wait()
    (snapshot,) = (rolled_out.exposed / str(INVENTORY_ID) / "backups" / "etcd").glob("*.db")

    etcdctl(cluster, "put color red")
    # The answers of a survey are strings.
    rolled_out.run("restore", etcd_restore=str(snapshot), etcd_allow_data_loss="true")
    assert etcdctl(cluster, "get color --print-value-only") == "green"
