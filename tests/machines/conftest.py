# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Clusters on machines that have their own kernel and disks; see ``tests/lab/machines.py``.

The tests need root, and the etcd releases of ``python -m tests.tools.stages releases``. The output of playbooks and the
machines' consoles are in ``.cache/logs/machines``.
"""

from __future__ import annotations

import shutil
import signal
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

# The other test folders need Ansible's loader, which cannot be installed after the first import from the collection.
if AnsibleCollectionConfig.collection_finder is None:
    init_plugin_loader([str(_ROOT / ".cache")])

from ansible_collections.quorum.etcd.tests.lab.machine_image import CannotBoot, Image, prepare_image


def pytest_configure() -> None:
    """Remove the machines even if the run is terminated."""

    def interrupt(_number: int, _frame: types.FrameType | None) -> t.NoReturn:
        raise KeyboardInterrupt

    signal.signal(signal.SIGTERM, interrupt)


@pytest.fixture(scope="session")
def image() -> Image:
    try:
        return prepare_image()
    except CannotBoot as reason:
        pytest.skip(str(reason))


@pytest.fixture(scope="module")
def log_directory(request: pytest.FixtureRequest) -> Path:
    directory = _ROOT / ".cache" / "logs" / "machines" / request.path.stem
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    return directory
