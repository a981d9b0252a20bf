# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test when a change of the host's /etc/hosts restarts a container."""

from __future__ import annotations

import dataclasses
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.peers.viewpoint import Viewpoint
from ansible_collections.quorum.etcd.plugins.module_utils._core.links import UNREACHABLE, UNRESOLVED, ObservedLink
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import InternalObservations, ObservedProcess
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.environment import HOSTS_ENTRIES
from ansible_collections.quorum.etcd.plugins.module_utils._instance.peers.hosts_entries import find_missing_entries
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.member import desired_member, with_hosts_entries
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._reports.status.observed_hosts import host
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec

PEER = b"192.0.2.2 etcd2 Etcd2.test # a member"
PRESENT = "etcd3.test=192.0.2.3"


@pytest.mark.parametrize(
    ("on_host", "in_container", "fault", "restarts"),
    [
        (PEER, b"", None, True),
        (PEER, b"", UNRESOLVED, True),
        (PEER, b"192.0.2.9 etcd2.test", UNREACHABLE, True),
        (PEER, b"", "", False),
        (PEER, PEER, UNREACHABLE, False),
        (b"192.0.2.1 etcd1.test web.test", b"", None, False),
        (b"127.0.1.1 etcd2.test", b"", None, False),
        (b"invalid etcd2.test", b"", None, False),
    ],
)
def test_a_container_only_restarts_for_a_peer_that_it_does_not_reach(
    on_host: bytes, in_container: bytes, fault: str | None, restarts: bool
) -> None:
    with mock.patch.object(Viewpoint, "read_resolver_file", lambda view, _name: in_container if view.pid else on_host):
        missing = find_missing_entries(Viewpoint(pid=7))
    observed = dataclasses.replace(
        host(1),
        process=ObservedProcess(7, "etcd", {HOSTS_ENTRIES: PRESENT}, 0.0),
        links=() if fault is None else (ObservedLink("2a", "http://etcd2.test:2380", fault),),
        internal=InternalObservations(missing_hosts_entries=missing),
    )
    specs = [
        spec(number, address=f"etcd{number}.test", deployment="docker", release="etcd:v3.6.18") for number in (1, 2)
    ]
    environment = desired_member(with_hosts_entries(specs[0], specs, observed)).environment
    assert environment[HOSTS_ENTRIES] == ("etcd2.test=192.0.2.2" if restarts else PRESENT)
