# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test clearing the NOSPACE alarm on real members with full databases."""

from __future__ import annotations

import itertools
import types
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import NoSpace
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.context import Context, Servers, UpdateResult
from ansible_collections.quorum.etcd.plugins.module_utils._rollout.defragment import disarm_nospace
from ansible_collections.quorum.etcd.tests.integration.support import Cluster
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, NEWEST_VERSION

MIB = 2**20


def fill(client: Client) -> None:
    for number in itertools.count():
        client.put(b"%d" % number, b"x" * MIB)


def revision_of(client: Client) -> int:
    answer = client._transport.call("KV/Range", {"key": "AA==", "count_only": True})
    return int(answer["header"]["revision"])


@pytest.mark.parametrize("version", [ETCD_3_5, NEWEST_VERSION])
def test_the_alarm_ends_once_every_member_has_room(clusters: t.Callable[..., Cluster], version: str) -> None:
    cluster = clusters(version).bootstrap(3, ETCD_QUOTA_BACKEND_BYTES=str(8 * MIB))
    client = cluster.client("n1")
    with pytest.raises(NoSpace):
        fill(client)

    names = {server.client_url: name for name, server in cluster.servers.items()}
    context = types.SimpleNamespace(connect=lambda url: cluster.client(names[url]))

    def end() -> UpdateResult:
        result = UpdateResult()
        disarm_nospace(Servers(t.cast("Context", context)), cluster.servers["n2"].client_url, result)
        return result

    for name in ("n1", "n2"):
        cluster.servers[name].environment["ETCD_QUOTA_BACKEND_BYTES"] = str(64 * MIB)
        cluster.servers[name].restart()
        cluster.wait_healthy()
    partly = end()
    assert (partly.changed, bool(client.alarms())) == (False, True)
    assert [name for name in cluster.servers if f"{name} (" in partly.warnings[0]] == ["n3"]

    cluster.servers["n3"].kill()  # a dead member must not keep the other members from serving
    cluster.wait_healthy("n1", "n2")
    revision = revision_of(client)
    assert end().changed
    assert (client.alarms(), revision_of(client)) == ((), revision)
    assert end() == UpdateResult()
    assert client.put(b"one more", b"") > revision
