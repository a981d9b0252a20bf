# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Replace the key and the certificate of a running server, which reads both files for each new connection."""

from __future__ import annotations

import contextlib
import dataclasses
import datetime as dt
import itertools
import time
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import connect
from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import check_endpoint
from ansible_collections.quorum.etcd.plugins.module_utils._client.gateway_failures import is_reconnecting
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import ObservedProcess
from ansible_collections.quorum.etcd.plugins.module_utils._instance.tls.gateway_wait import check_after_reconnect
from ansible_collections.quorum.etcd.plugins.module_utils._instance.tls.install_files import FilesRequest, install_files
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, Server, eventually
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, versions_since
from ansible_collections.quorum.etcd.tests.unit.support.key_replacement import certify, install_until, run_command

VERSIONS = versions_since(ETCD_3_5)
NOW = dt.datetime.now(dt.UTC)
AUTHORITY = certificates.generate_ca("etcd", NOW - dt.timedelta(days=2000))

pytestmark = [
    pytest.mark.soak,
    pytest.mark.parametrize("version", VERSIONS),
]

Clusters = t.Callable[..., Cluster]


@pytest.fixture
def connection(tmp_path: Path) -> Connection:
    """Write the CA, and the keys and certificates of a server and a client."""
    signed = certify(FilesRequest(str(tmp_path), keys=("server", "client")), AUTHORITY)
    files = {**signed.files, "ca.crt": certificates.to_pem(AUTHORITY.certificate)}
    install_files(dataclasses.replace(signed, files=files), run_command, check_mode=False)
    return Connection(
        ca_path=f"{tmp_path}/ca.crt", client_cert=f"{tmp_path}/client.crt", client_key=f"{tmp_path}/client.key"
    )


def start(clusters: Clusters, version: str, directory: Path) -> Server:
    files = {"ETCD_CERT_FILE": "server.crt", "ETCD_KEY_FILE": "server.key", "ETCD_TRUSTED_CA_FILE": "ca.crt"}
    environment = {name: str(directory / file) for name, file in files.items()}
    return clusters(version).bootstrap(1, scheme="https", healthy=False, **environment).servers["n1"]


def wait_for_members(server: Server, connection: Connection) -> None:
    with contextlib.closing(connect(server.client_url, connection)) as client:
        eventually(lambda: check_endpoint(client).members)


def test_a_server_accepts_connections_and_restarts_after_every_interruption(
    clusters: Clusters, version: str, connection: Connection, tmp_path: Path
) -> None:
    server = start(clusters, version, tmp_path)
    wait_for_members(server, connection)
    replacement = FilesRequest(str(tmp_path), keys=("server",), replace_keys=("server",))
    restarted_with = set()
    for changes in itertools.count():
        previous_key = (tmp_path / "server.key").read_text()
        is_finished = install_until(certify(replacement, AUTHORITY), changes)
        with contextlib.closing(connect(server.client_url, connection)) as client:
            assert client.put(b"changes", str(changes).encode()) > 0

        is_new = (tmp_path / "server.key").read_text() != previous_key
        layout = (is_new, (tmp_path / "server.key").is_symlink(), (tmp_path / "server.crt").is_symlink())
        if layout not in restarted_with:
            restarted_with.add(layout)
            server.restart()
            wait_for_members(server, connection)
        if is_finished:
            assert layout == (True, False, False)
            break
    assert len(restarted_with) == 6


def test_the_gateway_is_awaited_after_an_expired_certificate_is_replaced(
    clusters: Clusters, version: str, connection: Connection, tmp_path: Path
) -> None:
    certificate = tmp_path / "server.crt"
    valid = certificate.read_text()
    result = install_files(FilesRequest(str(tmp_path), keys=("server",)), run_command, check_mode=False)
    issued = NOW - certificates.CERTIFICATE_LIFETIME - dt.timedelta(days=1)
    certificate.write_text(certificates.sign(AUTHORITY, result["public_keys"]["server"], ["127.0.0.1"], issued))
    server = start(clusters, version, tmp_path)
    process = ObservedProcess(1, "", server.environment, time.time())
    with contextlib.closing(
        connect(server.client_url, dataclasses.replace(connection, validate_certs=False))
    ) as client:
        eventually(lambda: is_reconnecting(check_endpoint(client).problem))  # the first request starts the attempts
    # After five attempts, the gateway pauses for more than five seconds.
    eventually(lambda: server.log.read_text().count("certificate has expired") >= 5)

    certificate.write_text(valid)
    with contextlib.closing(connect(server.client_url, connection, transport="gateway")) as client:
        assert is_reconnecting(check_endpoint(client).problem)
        assert check_after_reconnect(lambda: check_endpoint(client), process).members
