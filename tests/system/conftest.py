# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides the fixtures for clusters on test hosts; see ``harness``."""

from __future__ import annotations

import contextlib
import itertools
import os
import shutil
import signal
import subprocess
import sys
import types
import typing as t
from pathlib import Path

import pytest
from ansible.plugins.loader import init_plugin_loader
from ansible.utils.collection_loader._collection_config import AnsibleCollectionConfig

_ROOT = Path(__file__).resolve().parents[2]

if str(_ROOT / ".cache") not in sys.path:
    sys.path.insert(0, str(_ROOT / ".cache"))

if AnsibleCollectionConfig.collection_finder is None:
    init_plugin_loader([str(_ROOT / ".cache")])  # the collection reads its own data files

from ansible_collections.quorum.etcd.tests.integration.support import skip_if_unavailable
from ansible_collections.quorum.etcd.tests.system.harness import LAB, VERSION, Cluster, MakeCluster, Writer, lab
from ansible_collections.quorum.etcd.tests.system.steps import use_ansible
from ansible_collections.quorum.etcd.tests.tools import environment

_FAILED = pytest.StashKey[bool]()
_SOAK_WRITER_PAUSE_SECONDS = 0.01


def pytest_configure(config: pytest.Config) -> None:
    """Turn SIGTERM into an interrupt so that fixtures remove their hosts, and clear hosts of earlier runs."""

    def stop(_number: int, _frame: types.FrameType | None) -> None:
        raise KeyboardInterrupt

    signal.signal(signal.SIGTERM, stop)
    if not hasattr(config, "workerinput"):
        subprocess.run([LAB / "hosts", "clear"], check=True)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> t.Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    if report.failed and item.parent is not None:
        item.parent.stash[_FAILED] = True
    return report


@pytest.fixture(scope="session", autouse=True)
def _write_faster_in_soak_test(*, is_soak: bool) -> None:
    if is_soak:
        Writer.default_pause_seconds = _SOAK_WRITER_PAUSE_SECONDS


@pytest.fixture(scope="module")
def make_cluster(request: pytest.FixtureRequest) -> t.Iterator[MakeCluster]:
    """Yield a function that starts the hosts of a module's cluster and deploys it. See ``MakeCluster``."""
    directory = _ROOT / ".cache" / "logs" / "system" / f"{request.path.stem}{os.environ.get('PYTEST_XDIST_WORKER', '')}"
    shutil.rmtree(directory, ignore_errors=True)
    numbers = itertools.count(1)
    with contextlib.ExitStack() as stack:

        def make(
            members: int = 3, spares: int = 0, *, rolled_out: bool = True, suite: str = "latest", **variables: t.Any
        ) -> Cluster:
            skip_if_unavailable(variables.get("etcd_version", VERSION))
            names = [f"etcd{number}" for number in range(1, members + spares + 1)]
            hosts = stack.enter_context(lab(names, suite))
            number = next(numbers)
            own_directory = directory if number == 1 else directory / f"cluster{number}"
            cluster = Cluster(hosts, members, own_directory, variables)
            if rolled_out:
                cluster.site()
            return cluster

        yield make


@pytest.fixture(scope="module")
def cluster(make_cluster: MakeCluster) -> Cluster:
    """Return a deployed cluster with three members. A module may override this fixture."""
    return make_cluster()


@pytest.fixture(autouse=True)
def _check_cluster_afterwards(request: pytest.FixtureRequest) -> t.Iterator[None]:
    """Skip a test after an earlier failure in its module, and check that each test leaves a healthy cluster."""
    if "cluster" not in request.fixturenames:
        yield
        return
    module = request.node.parent
    if module.stash.get(_FAILED, False):
        pytest.skip("a test before this one failed, and left the cluster as it was then")
    yield
    cluster: Cluster = request.getfixturevalue("cluster")
    if cluster.is_rolled_out and not module.stash.get(_FAILED, False):
        cluster.check()


@pytest.fixture
def ansible_without_global_masking(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    """Run one test's playbooks with ansible-core 2.19, because 2.22 masks a password in all output by itself."""
    monkeypatch.setattr(cluster, "python", cluster.python)  # the other tests get the default version back
    use_ansible(cluster, environment.CORES["2.19"])


@pytest.fixture
def writer(cluster: Cluster, tmp_path: Path) -> t.Iterator[Writer]:
    """Yield a client that writes during the whole test, and check afterwards for lost writes and outages."""
    client = Writer(cluster, tmp_path)
    try:
        yield client
    finally:
        client.stop()
    client.check()
