# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Restore real members with the steps of the module ``restore``."""

from __future__ import annotations

import dataclasses
import subprocess
import typing as t
from unittest import mock

from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.place import place_data
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.prepare import prepare_data
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.provide import provide_snapshot
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.request import RestoreRequest, Result
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, Server, release


def etcdctl(server: Server, *arguments: str) -> None:
    command = [str(release(server.version) / "etcdctl"), f"--endpoints={server.client_url}", *arguments]
    subprocess.run(command, check=True, capture_output=True)


def restore(target: Cluster, size: int, **source: t.Any) -> Result:
    """Restore and start a cluster as the role does, and return the result of the host that provides the snapshot."""
    servers = [target.add_server(f"n{number}") for number in range(1, size + 1)]
    passing = target.directory / "passing"
    passing.mkdir()
    requests = [
        RestoreRequest(
            Owner.current(),
            service="etcd",
            config_dir=str(server.directory),
            data_dir=str(server.data),
            release=str(release(target.version)),
            end_leases=True,
            name=server.name,
            peer_urls=(server.peer_url,),
            initial_cluster=target.initial_cluster(),
            token="restored",
            bump=1000,
        )
        for server in servers
    ]
    reader = dataclasses.replace(requests[0], keep=True, **source)
    provided = provide_snapshot(dataclasses.replace(reader, copy_to=str(passing)), mock.Mock())
    prepare_data(dataclasses.replace(reader, rehearse=True), mock.Mock())
    for request in requests[1:]:
        prepare_data(dataclasses.replace(request, snapshot=str(passing / "restore.db")), mock.Mock())
    for server, request in zip(servers, requests):
        place_data(request, find_running_peers=list, stop_server=list)
        server.start()
    return provided
