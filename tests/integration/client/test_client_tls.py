# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The client and TLS: verification of servers, client certificates, and error messages."""

from __future__ import annotations

import contextlib
import datetime as dt
import typing as t
from pathlib import Path

import pytest
from cryptography.x509.oid import ExtendedKeyUsageOID

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import connect
from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import check_endpoint
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection, local_url
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import (
    InvalidInput,
    Rejected,
    Unauthenticated,
    Unavailable,
    Unreachable,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.environment import STANDS_BY
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import Files
from ansible_collections.quorum.etcd.plugins.module_utils._instance.instance import Instance, build_connect_function
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.tests.integration.authority import Authority
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, eventually, free_port
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_5, versions_since
from ansible_collections.quorum.etcd.tests.unit.support.fake_service import no_command

VERSIONS = versions_since(ETCD_3_5)

pytestmark = pytest.mark.parametrize("version", VERSIONS)

Clusters = t.Callable[..., Cluster]


@pytest.fixture
def authority(tmp_path: Path) -> Authority:
    return Authority(tmp_path, "ours")


def start(clusters: Clusters, version: str, certificate: tuple[str, str], **environment: str) -> str:
    """Start a server with client TLS, and return its endpoint."""
    cluster = clusters(version).bootstrap(
        1,
        scheme="https",
        healthy=False,
        ETCD_CERT_FILE=certificate[0],
        ETCD_KEY_FILE=certificate[1],
        **environment,
    )
    return cluster.servers["n1"].client_url


def wait(endpoint: str, connection: Connection) -> None:
    client = connect(endpoint, connection)
    try:
        eventually(lambda: check_endpoint(client).healthy)
    finally:
        client.close()


def test_a_server_is_only_trusted_with_its_ca_and_its_address(
    clusters: Clusters, version: str, authority: Authority, tmp_path: Path
) -> None:
    endpoint = start(clusters, version, authority.issue("server"))
    trusting = Connection(ca_path=authority.path)
    wait(endpoint, trusting)

    client = connect(endpoint.replace("https://", ""), trusting)
    assert client.endpoint == endpoint
    assert client.put(b"k", b"v") > 0
    client.close()
    client = connect(endpoint, Connection(validate_certs=False))
    assert client.healthy() == (True, "")
    client.close()

    for connection in (Connection(), Connection(ca_path=Authority(tmp_path, "theirs").path)):
        with pytest.raises(Unauthenticated, match="not trusted") as refused:
            connect(endpoint, connection).healthy()
        assert "ca_path" in refused.value.remedy
    with pytest.raises(Unauthenticated, match="not trusted"):
        connect(endpoint.replace("127.0.0.1", "localhost"), trusting).healthy()
    with pytest.raises((Rejected, Unreachable)):
        connect(endpoint.replace("https", "http"), trusting).status()


def test_an_intermediate_authority_is_trusted_without_its_root(
    clusters: Clusters, version: str, tmp_path: Path
) -> None:
    """etcd trusts such a CA, so the client must trust it with every Python version."""
    now = dt.datetime.now(dt.UTC)
    root, issuing = (certificates.generate_ca(name, now) for name in ("root", "issuing"))
    own = certificates.to_pem(certificates.cross_sign(root, issuing, now))
    (tmp_path / "ca.crt").write_text(own)
    authority = certificates.load_ca(own, certificates.serialize_ca(issuing)[1], now, path="ca.crt")
    key, public_key = certificates.make_key()
    (tmp_path / "server.key").write_text(key)
    (tmp_path / "server.crt").write_text(certificates.sign(authority, public_key, ["127.0.0.1"], now))
    endpoint = start(clusters, version, (str(tmp_path / "server.crt"), str(tmp_path / "server.key")))
    wait(endpoint, Connection(ca_path=str(tmp_path / "ca.crt")))


def test_client_certificates_are_accepted_only_from_the_trusted_ca(
    clusters: Clusters, version: str, authority: Authority, tmp_path: Path
) -> None:
    environment = {"ETCD_TRUSTED_CA_FILE": authority.path, "ETCD_CLIENT_CERT_AUTH": "true"}
    endpoint = start(clusters, version, authority.issue("server"), **environment)
    named, nameless = authority.issue("named", "root"), authority.issue("nameless")
    for certificate, key in (named, nameless):
        wait(endpoint, Connection(authority.path, certificate, key))

    both = tmp_path / "both.pem"
    both.write_bytes(Path(named[0]).read_bytes() + Path(named[1]).read_bytes())
    wait(endpoint, Connection(authority.path, str(both)))

    strangers = Authority(tmp_path, "theirs").issue("stranger")
    for connection in (Connection(authority.path), Connection(authority.path, *strangers)):
        with pytest.raises(Unauthenticated, match="client certificate") as refused:
            connect(endpoint, connection).healthy()
        assert "client_cert" in refused.value.remedy
    with pytest.raises(InvalidInput, match="cannot be read"):
        connect(endpoint, Connection(authority.path, named[0], nameless[1]))

    client = connect(endpoint, Connection(authority.path, *nameless))
    ask = client._transport.call
    ask("Auth/RoleAdd", {"name": "root"})
    ask("Auth/UserAdd", {"name": "root", "password": "secret"})
    ask("Auth/UserGrantRole", {"user": "root", "role": "root"})
    ask("Auth/AuthEnable", {})
    client.close()
    client = connect(endpoint, Connection(authority.path, *nameless, user="root", password="secret"))
    assert client.put(b"k", b"v") > 0
    client.close()
    named_root = Connection(authority.path, *named, user="root", password="secret")
    client = connect(endpoint, named_root, transport="gateway")
    with pytest.raises(Unauthenticated, match="CommonName") as refused:
        client.get(b"k")
    assert "without a common name" in refused.value.remedy
    client.close()


def test_the_gateway_is_unusable_with_a_certificate_for_servers_only(
    clusters: Clusters, version: str, authority: Authority
) -> None:
    server = authority.issue("server", usages=(ExtendedKeyUsageOID.SERVER_AUTH,))
    endpoint = start(clusters, version, server, ETCD_TRUSTED_CA_FILE=authority.path)
    client = connect(endpoint, Connection(authority.path, *authority.issue("client")), transport="gateway")
    assert eventually(lambda: check_endpoint(client).versions)

    def remedy() -> str:
        with pytest.raises(Unavailable) as refused:
            client.status()
        return refused.value.remedy

    # The gateway cannot connect to its own server, and sometimes only reports "broken pipe".
    assert "client authentication" in eventually(remedy)
    observed = check_endpoint(client)
    assert (observed.healthy, observed.status) == (True, None)
    client.close()


def test_the_advertised_url_is_used_if_the_certificate_lacks_the_local_address(
    clusters: Clusters, version: str, authority: Authority, tmp_path: Path
) -> None:
    """The server listens at 127.0.0.1, too, but its certificate only has the advertised address."""
    certificate, port = authority.issue("server", address="127.0.0.2"), free_port()
    environment = {
        "ETCD_LISTEN_CLIENT_URLS": f"https://127.0.0.1:{port},https://127.0.0.2:{port}",
        "ETCD_ADVERTISE_CLIENT_URLS": f"https://127.0.0.2:{port}",
        "ETCD_TRUSTED_CA_FILE": authority.path,
    }
    start(clusters, version, certificate, **environment)
    instance = Instance("n1", "procfile", str(tmp_path / "n1"), "data", "releases", procfile_dir=str(tmp_path))
    environment.update(ETCD_CERT_FILE=certificate[0], ETCD_KEY_FILE=certificate[1])
    Files(instance.config_dir).write_environment(environment)
    with contextlib.closing(
        build_connect_function(instance, Connection(), no_command)(local_url(environment))
    ) as client:
        assert client.endpoint == f"https://127.0.0.2:{port}"
        eventually(lambda: check_endpoint(client).members)


def test_a_standby_member_on_loopback_is_verified_by_its_advertised_address(
    clusters: Clusters, version: str, authority: Authority, tmp_path: Path
) -> None:
    certificate, port = authority.issue("server", address="127.0.0.2"), free_port()
    environment = {
        "ETCD_LISTEN_CLIENT_URLS": f"https://127.0.0.1:{port}",
        "ETCD_ADVERTISE_CLIENT_URLS": f"https://127.0.0.2:{port}",
        "ETCD_TRUSTED_CA_FILE": authority.path,
    }
    start(clusters, version, certificate, **environment)
    instance = Instance("n1", "procfile", str(tmp_path / "n1"), "data", "releases", procfile_dir=str(tmp_path))
    environment.update({"ETCD_CERT_FILE": certificate[0], "ETCD_KEY_FILE": certificate[1], STANDS_BY: "ams"})

    def connect_locally(transport: str) -> contextlib.closing[t.Any]:
        Files(instance.config_dir).write_environment(environment)
        connect_function = build_connect_function(instance, Connection(), no_command, transport=transport)
        return contextlib.closing(connect_function(local_url(environment)))

    for transport in ("gateway", "grpc"):
        with connect_locally(transport) as client:
            eventually(lambda: check_endpoint(client).members)

    environment["ETCD_ADVERTISE_CLIENT_URLS"] = f"https://127.0.0.3:{port}"
    for transport in ("gateway", "grpc"):
        with connect_locally(transport) as client, pytest.raises(Unauthenticated):
            client.status()


def test_a_certificate_with_the_subject_of_its_ca_is_rejected_with_that_cause(
    clusters: Clusters, version: str, authority: Authority
) -> None:
    endpoint = start(clusters, version, authority.issue("server", "ours"))
    wait(endpoint, Connection(validate_certs=False))
    with pytest.raises(Unauthenticated, match="same subject"):
        connect(endpoint, Connection(ca_path=authority.path)).healthy()
