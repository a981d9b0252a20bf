# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
import socket
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._rollout.fake_host import Host, first_start, update


# The automatic fixtures do not use ``monkeypatch``. It would then outlive ``tmp_path``, whose removal needs the real
# functions of ``os``.
@pytest.fixture(autouse=True)
def no_fsync() -> t.Iterator[None]:
    """Skip the wait for the disk, because no test loses power."""
    with mock.patch.object(os, "fsync", return_value=None):
        yield


@pytest.fixture(autouse=True)
def loopback_only() -> t.Iterator[None]:
    """Make every host except 127.0.0.1 unresolvable, so that no DNS query or connection leaves the machine."""
    resolve = socket.getaddrinfo

    def resolve_loopback(host: str, *arguments: t.Any, **options: t.Any) -> t.Any:
        if host.encode("idna") != b"127.0.0.1":
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return resolve(host, *arguments, **options)

    with mock.patch.object(socket, "getaddrinfo", resolve_loopback):
        yield


@pytest.fixture
def host(tmp_path: Path) -> Host:
    return Host(tmp_path)


@pytest.fixture
def formed(host: Host) -> Host:
    """Return a host whose member is running and has completed its first start."""
    host.data_state = "absent"
    update(host, first_start(host))
    host.calls.clear()
    return host
