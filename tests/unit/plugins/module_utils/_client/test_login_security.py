# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which URLs receive the login of a module, and of a task for an instance."""

from __future__ import annotations

import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import connect
from ansible_collections.quorum.etcd.plugins.module_utils._client.cluster import create_member_clients
from ansible_collections.quorum.etcd.plugins.module_utils._client.login_security import (
    choose_member_urls,
    may_send_login,
)
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Unauthenticated
from ansible_collections.quorum.etcd.plugins.module_utils._deployment.files import Files
from ansible_collections.quorum.etcd.plugins.module_utils._discovery import protocols
from ansible_collections.quorum.etcd.plugins.module_utils._instance.instance import (
    DesiredServer,
    Instance,
    build_connect_function,
)
from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeCluster, FakeTransport
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

LOOPBACK = "http://127.0.0.1:2379"
OWN_HTTP, OWN_HTTPS = "http://192.0.2.1:2379", "https://192.0.2.1:2379"
PEER_HTTP, PEER_HTTPS = "http://192.0.2.2:2379", "https://192.0.2.2:2379"
OTHER_HTTP = "http://192.0.2.3:2379"


def root_login(*task_urls: str) -> Connection:
    return Connection(user="root", password="secret", task_urls=task_urls)


@pytest.mark.parametrize(
    ("url", "task_urls", "expected"),
    [
        (PEER_HTTPS, [OWN_HTTPS], True),
        (PEER_HTTP, [OWN_HTTPS], False),
        (PEER_HTTP.upper(), [OWN_HTTPS], False),
        (LOOPBACK, [OWN_HTTPS], False),
        (LOOPBACK, [OWN_HTTPS, LOOPBACK], True),
        (PEER_HTTP, [OWN_HTTPS, LOOPBACK], False),
        (PEER_HTTP, [OWN_HTTPS, "unix:///run/etcd.sock"], False),
        (PEER_HTTP, [OWN_HTTPS, OWN_HTTP], True),
        (PEER_HTTP, [LOOPBACK], True),
        (PEER_HTTP, [], True),
    ],
)
def test_a_url_must_be_as_secure_as_the_task(url: str, task_urls: list[str], expected: bool) -> None:
    assert may_send_login(url, task_urls) == expected


@pytest.mark.parametrize(
    ("urls", "expected"),
    [([PEER_HTTP, PEER_HTTPS], [PEER_HTTPS]), ([PEER_HTTP], [PEER_HTTP]), ([PEER_HTTP, "unix://a:1"], [PEER_HTTP])],
)
def test_http_is_the_last_resort_for_a_member(urls: list[str], expected: list[str]) -> None:
    assert list(create_member_clients(urls, lambda url: connect(url, root_login(OWN_HTTPS)))) == expected
    named = choose_member_urls(urls, [OWN_HTTPS], is_in_inventory=True)
    assert [url for url in named if url.startswith("http")] == expected
    assert PEER_HTTP not in choose_member_urls(urls, [OWN_HTTPS], is_in_inventory=False)


def test_a_task_without_a_login_may_use_every_url() -> None:
    assert not connect(PEER_HTTP, Connection(task_urls=[OWN_HTTPS])).withholds_login


def test_a_server_that_needs_the_withheld_login_works_once_the_task_names_http() -> None:
    cluster = FakeCluster()
    url = cluster.transport("n1").endpoint

    def create_transport(endpoint: str, connection: Connection) -> FakeTransport:
        return FakeTransport(cluster, endpoint, user=connection.user or "", password=connection.password or "")

    def write(*task_urls: str) -> int:
        return connect(url, root_login(*task_urls), transport=create_transport).put(b"key", b"value")

    assert write(OWN_HTTPS), "authentication is off"
    cluster.users = {"root": "secret"}
    with pytest.raises(Unauthenticated, match="clear text"):
        write(OWN_HTTPS)
    tried(lambda: write(OWN_HTTPS), lambda: write(OWN_HTTPS, url))


@pytest.mark.parametrize("protocol", ["public", "v2"])
@pytest.mark.parametrize(
    ("endpoint", "token", "password"),
    [
        ("https://service", "https://service/token", "secret"),
        ("https://service", "http://service/token", None),
        ("http://service", "http://service/token", "secret"),
    ],
)
def test_the_url_of_a_token_cannot_move_the_login_to_http(
    monkeypatch: pytest.MonkeyPatch, protocol: str, endpoint: str, token: str, password: str | None
) -> None:
    opener = mock.Mock(return_value=mock.Mock(code=401, read=lambda _limit: b""))
    monkeypatch.setattr(protocols, "open_url", opener)
    params = {"protocol": protocol, "endpoints": [endpoint], "token": token}
    with protocols.open_discovery_service(params, root_login(endpoint)) as service, pytest.raises(
        Unauthenticated
    ) as error:
        service.observe(token)
    assert opener.call_args.kwargs["url_password"] == password
    assert ("clear text" in error.value.message) == (password is None)


def server_settings(*urls: str) -> dict[str, str]:
    return dict.fromkeys(("ETCD_ADVERTISE_CLIENT_URLS", "ETCD_LISTEN_CLIENT_URLS"), ",".join(urls)) if urls else {}


@pytest.mark.parametrize(
    ("current", "desired", "peers", "url", "logs_in"),
    [
        pytest.param([OWN_HTTPS], [OWN_HTTPS], [PEER_HTTPS], PEER_HTTP, False, id="only TLS"),
        pytest.param([OWN_HTTPS], [], [], PEER_HTTP, False, id="only TLS, and no plan"),
        pytest.param([OWN_HTTP, OWN_HTTPS], [OWN_HTTPS], [PEER_HTTPS], PEER_HTTP, False, id="optional to TLS"),
        pytest.param([OWN_HTTP], [OWN_HTTPS], [PEER_HTTPS], OWN_HTTP, True, id="own server before its restart"),
        pytest.param([OWN_HTTP], [OWN_HTTPS], [], PEER_HTTP, True, id="HTTP to TLS without peers"),
        pytest.param([OWN_HTTPS], [OWN_HTTPS], [PEER_HTTPS, PEER_HTTP], PEER_HTTP, True, id="peer still has HTTP"),
        pytest.param([OWN_HTTPS], [OWN_HTTPS], [OTHER_HTTP, PEER_HTTPS], PEER_HTTP, False, id="another peer has HTTP"),
        pytest.param([OWN_HTTPS], [], [OTHER_HTTP], PEER_HTTP, False, id="another peer has HTTP, and no plan"),
        pytest.param([OWN_HTTPS], [OWN_HTTP], [PEER_HTTPS], PEER_HTTP, True, id="TLS to HTTP"),
        pytest.param([OWN_HTTPS], [], None, PEER_HTTP, True, id="caller follows no member list"),
    ],
)
def test_the_urls_of_an_instance_and_its_peers_limit_the_login(
    tmp_path: Path, current: list[str], desired: list[str], peers: t.Sequence[str] | None, url: str, logs_in: bool
) -> None:
    instance = Instance(
        service="etcd",
        deployment="procfile",
        config_dir=str(tmp_path),
        data_dir=str(tmp_path / "data"),
        release_dir=str(tmp_path / "releases"),
        procfile_dir=str(tmp_path),
    )
    Files(instance.config_dir).write_environment(server_settings(*current))
    connect_to = build_connect_function(
        instance,
        root_login("https://endpoint-in-module-defaults:2379"),
        lambda *_words, **_options: (1, "", ""),
        desired=DesiredServer(server_settings(*desired), ""),
        peers=peers,
    )
    assert connect_to(url).withholds_login != logs_in
