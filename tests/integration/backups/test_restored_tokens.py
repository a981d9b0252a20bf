# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that restored members reject the tokens of the previous cluster, instead of letting their requests hang."""

from __future__ import annotations

import contextlib
import json
import typing as t
import urllib.error
import urllib.request
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.verify import verify_restored_cluster
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._data_directory import datadir
from ansible_collections.quorum.etcd.tests.integration.backups.restoring import etcdctl, restore
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, Server, eventually
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ALL_VERSIONS, ETCD_3_6
from ansible_collections.quorum.etcd.tests.tools.soak_cases import soak_except

pytestmark = pytest.mark.modules

PASSWORD = "sesame"
TIMEOUT_SECONDS = 30
# More entries than the revision and the bump of the restore together.
ENTRIES_WITHOUT_REVISION = 1100


def call(server: Server, path: str, token: str = "", **fields: object) -> t.Any:
    headers = {"Authorization": token} if token else {}
    request = urllib.request.Request(f"{server.client_url}/v3/{path}", json.dumps(fields).encode(), headers)
    with urllib.request.urlopen(request, timeout=TIMEOUT_SECONDS) as answer:
        return json.load(answer)


def log_in(server: Server) -> str:
    return str(call(server, "auth/authenticate", name="root", password=PASSWORD)["token"])


@pytest.mark.parametrize("version", soak_except(ALL_VERSIONS, [ETCD_3_6]))
def test_a_token_from_after_the_backup_is_rejected_at_once(tmp_path: Path, version: str) -> None:
    backup = str(tmp_path / "backup.db")
    with contextlib.closing(Cluster(tmp_path / "original", version)) as original:
        server = original.bootstrap(1).servers["n1"]
        for _entry in range(ENTRIES_WITHOUT_REVISION):
            call(server, "kv/deleterange", key="YQ==")
        call(server, "lease/grant", TTL=600)
        etcdctl(server, "put", "key", "value")
        etcdctl(server, "user", "add", f"root:{PASSWORD}")
        etcdctl(server, "auth", "enable")
        etcdctl(server, f"--user=root:{PASSWORD}", "snapshot", "save", backup)
        token = log_in(server)

    connection = Connection(user="root", password=PASSWORD)
    with contextlib.closing(Cluster(tmp_path / "restored", version, connection=connection)) as restored:
        restore(restored, 2, snapshot=backup)
        eventually(lambda: all(each.status and each.status.leader_id for each in restored.check_endpoints()))
        verify_restored_cluster([restored.client(name) for name in restored.servers])
        for server in restored.servers.values():
            with pytest.raises(urllib.error.HTTPError, match="401") as rejection:
                call(server, "kv/range", token, key="YQ==")
            rejection.value.close()
            assert call(server, "kv/range", log_in(server), key="YQ==")["header"]
            data = datadir.observe(str(server.data), last_index=True)
            assert (data.problem, len(data.peer_urls)) == ("", 2)
