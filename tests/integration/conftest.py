# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides the fixture for clusters on loopback addresses; see ``support``."""

from __future__ import annotations

import contextlib
import os
import sys
import typing as t
from pathlib import Path

import pytest
from ansible.plugins.loader import init_plugin_loader
from ansible.utils.collection_loader._collection_config import AnsibleCollectionConfig

_CACHE = Path(__file__).resolve().parents[2] / ".cache"

if str(_CACHE) not in sys.path:
    sys.path.insert(0, str(_CACHE))

os.environ["PYTHONPATH"] = str(_CACHE)  # for processes that tests start

if AnsibleCollectionConfig.collection_finder is None:
    init_plugin_loader([str(_CACHE)])  # templates of roles use filters of the collection

from ansible_collections.quorum.etcd.tests.lab.startup import fast_controller

fast_controller.cache_collection_bytecode()
fast_controller.collect_garbage_rarely()

from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.tests.integration.support import FRUGAL_GO_RUNTIME, Cluster, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_6, versions_except

os.environ.update(FRUGAL_GO_RUNTIME)  # for the servers and tools that modules start


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Mark the tests whose parameters name a release that ``make test`` does not build."""
    for item in items:
        if any(version in item.name for version in versions_except(ETCD_3_6)):
            item.add_marker("other_programs")


@pytest.fixture
def clusters(tmp_path: Path) -> t.Iterator[t.Callable[..., Cluster]]:
    """Yield a cluster factory, as in ``clusters(ETCD_3_6).bootstrap(3)``. All servers are killed after the test."""
    with contextlib.ExitStack() as stack:

        def make(version: str, *, connection: Connection | None = None) -> Cluster:
            release(version)
            directory = tmp_path / f"cluster{len(made) + 1}"
            made.append(Cluster(directory, version, connection=connection))
            stack.callback(made[-1].close)
            return made[-1]

        made: list[Cluster] = []
        yield make
