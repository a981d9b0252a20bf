# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test discovery with real discovery services, and members that bootstrap with the variables that modules return."""

from __future__ import annotations

import contextlib
import socket
import subprocess
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.quorum import cluster_id, member_id
from ansible_collections.quorum.etcd.tests.integration.authority import Authority
from ansible_collections.quorum.etcd.tests.integration.discovery_servers import serving
from ansible_collections.quorum.etcd.tests.integration.module_calls import run
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, Server, eventually, free_port, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import (
    ETCD_3_4,
    ETCD_3_5,
    ETCD_3_6,
    NEWEST_VERSION,
    versions_since,
)
from ansible_collections.quorum.etcd.tests.tools.soak_cases import soak_except

Clusters = t.Callable[..., Cluster]
Answer = dict[str, t.Any]


class Case(t.NamedTuple):
    """A discovery protocol, with the etcd versions of the discovery service and of the members."""

    protocol: str
    registry: str
    members: str


CASES = [  # every third case is a sample that covers the different protocols
    Case("v3", ETCD_3_6, NEWEST_VERSION),
    Case("v3", ETCD_3_5, ETCD_3_6),
    Case("v2", ETCD_3_5, ETCD_3_5),
    Case("v2", ETCD_3_4, ETCD_3_4),
    Case("v2", ETCD_3_5, ETCD_3_6),
    Case("public", ETCD_3_5, ETCD_3_5),
    Case("public", ETCD_3_4, ETCD_3_4),
]


@pytest.fixture
def open_registry(clusters: Clusters, tmp_path: Path) -> t.Iterator[t.Callable[[str, str], str]]:
    """Yield a function that starts a discovery service for a protocol and version, and returns its endpoint."""
    with contextlib.ExitStack() as stack:

        def make(protocol: str, version: str) -> str:
            registry = clusters(version)
            if protocol == "v3":
                registry.bootstrap(1)
            else:
                registry.bootstrap(1, ETCD_ENABLE_V2="true")
            (endpoint,) = registry.endpoints
            if protocol != "public":
                return endpoint
            return stack.enter_context(serving(endpoint, tmp_path / f"service-{version}"))

        yield make


Opens = t.Callable[[str, str], str]


def start(cluster: Cluster, environment: t.Mapping[str, str], *names: str) -> list[Server]:
    servers = [cluster.add_server(name) for name in names]
    for server in servers:
        server.start(**environment)
    return servers


def forms(cluster: Cluster, *names: str) -> dict[str, str]:
    """Wait until the members form a cluster, and return their IDs by name. The key ``""`` has the cluster ID."""
    cluster.wait_healthy(*names)
    members = cluster.client(names[0]).members()
    assert sorted(member.name for member in members) == sorted(names)
    status = cluster.client(names[0]).status()
    return {"": status.cluster_id, **{member.name: member.id for member in members}}


def expected_ids(servers: t.Sequence[Server], token: str) -> dict[str, str]:
    ids = {server.name: member_id([server.peer_url], token) for server in servers}
    return {"": cluster_id(ids.values()), **ids}


@pytest.mark.parametrize("protocol", ["v2", "public"])
def test_a_token_of_an_older_protocol_is_created_once(open_registry: Opens, protocol: str) -> None:
    """The target ``discovery_token`` has the same cases for the protocol v3."""
    endpoint = open_registry(protocol, ETCD_3_5)
    checked = run("discovery_token", endpoint, size=3, protocol=protocol, _ansible_check_mode=True)
    assert (checked["changed"], checked["token"], checked["environment"]) == (True, "", {})

    created = run("discovery_token", endpoint, size=3, protocol=protocol, _ansible_diff=True)
    assert created["diff"] == {"before": {}, "after": {"token": created["token"], "size": 3}}

    options = {"protocol": protocol, "token": created["token"]}
    repeated = run("discovery_token", endpoint, size=3, **options)
    assert (repeated["changed"], repeated["environment"]) == (False, created["environment"])
    observed = run("discovery_token_info", endpoint, **options)
    assert (observed["exists"], observed["usable"], observed["full"], observed["problem"]) == (True, True, False, "")

    if protocol == "v2":
        for check_mode, is_changed in ((True, True), (False, True), (False, False)):
            removed = run("discovery_token", endpoint, state="absent", _ansible_check_mode=check_mode, **options)
            assert removed["changed"] is is_changed


@pytest.mark.parametrize("case", soak_except(CASES, CASES[::3]), ids="-".join)
def test_a_token_forms_one_cluster_and_is_then_used_up(clusters: Clusters, open_registry: Opens, case: Case) -> None:
    """One more member than the token allows tries to join. The used token is removed in the end."""
    endpoint = open_registry(case.protocol, case.registry)
    options = {"protocol": case.protocol}
    made = run("discovery_token", endpoint, size=3, **options)
    options["token"] = made["token"]

    cluster = clusters(case.members)
    servers = start(cluster, made["environment"], "n1", "n2", "n3")
    ids = forms(cluster, "n1", "n2", "n3")
    assert ids == expected_ids(servers, made["url"] or made["token"])
    observed = run("discovery_token_info", endpoint, **options)
    assert (observed["usable"], observed["full"], observed["size"]) == (False, True, 3)
    assert {one["name"]: one["id"] for one in observed["registrations"]} == {name: ids[name] for name in ids if name}
    assert {one["name"]: one["peer_urls"] for one in observed["registrations"]} == {
        server.name: [server.peer_url] for server in servers
    }

    surplus = start(cluster, made["environment"], "n4")[0]
    assert surplus.wait_for_exit() != 0
    assert "cluster is full" in surplus.log.read_text()

    refused = run("discovery_token", endpoint, size=3, **options)
    assert refused["failed"] is True
    assert (refused["full"], len(refused["registrations"])) == (True, 3)
    assert servers[1].peer_url in refused["msg"]
    assert refused["remedy"]
    removed = run("discovery_token", endpoint, state="absent", **options)
    if case.protocol == "public":
        assert removed["failed"], "only the service can remove its tokens"
        return
    assert removed["changed"] is True
    assert run("discovery_token_info", endpoint, **options)["exists"] is False
    servers[0].restart()  # members no longer need the token
    cluster.wait_healthy("n1", "n2", "n3")


@pytest.mark.parametrize(
    "case",
    [Case("v3", ETCD_3_5, ETCD_3_6), Case("v3", ETCD_3_6, NEWEST_VERSION), Case("v2", ETCD_3_5, ETCD_3_5),
     Case("v2", ETCD_3_4, ETCD_3_6)],
    ids="-".join,
)  # fmt: skip
def test_an_interrupted_bootstrap_continues_statically(clusters: Clusters, open_registry: Opens, case: Case) -> None:
    """One member registers and dies before it has data, and the other members form a cluster.

    The dead member then starts with a static configuration and the token, and keeps its identity. Members with data
    also keep their identity, because etcd ignores their ``initial-cluster``.
    """
    endpoint = open_registry(case.protocol, case.registry)
    made = run("discovery_token", endpoint, size=3, protocol=case.protocol)
    cluster = clusters(case.members)
    names = ("n1", "n2", "n3")
    _n1, n2, n3 = servers = start(cluster, made["environment"], "n1") + [cluster.add_server(name) for name in names[1:]]

    def registered(number: int) -> bool:
        observed = run("discovery_token_info", endpoint, protocol=case.protocol, token=made["token"])
        return len(observed["registrations"]) == number

    eventually(lambda: registered(1), why="n1 does not register")
    n3.start(**made["environment"])
    eventually(lambda: registered(2), why="n3 does not register")
    n3.kill()
    n3.wipe()
    n2.start(**made["environment"])
    cluster.wait_healthy("n1", "n2")
    n2.kill()
    token = made["url"] or made["token"]
    static = {
        "ETCD_INITIAL_CLUSTER": ",".join(f"{server.name}={server.peer_url}" for server in servers),
        "ETCD_INITIAL_CLUSTER_TOKEN": token,
        "ETCD_INITIAL_CLUSTER_STATE": "new",
    }
    n2.start(**static)
    n3.start(**static)
    assert forms(cluster, *names) == expected_ids(servers, token)


@pytest.mark.parametrize("case", [CASES[1], CASES[2]], ids="-".join)
def test_used_missing_and_ambiguous_tokens_are_refused(clusters: Clusters, open_registry: Opens, case: Case) -> None:
    endpoint = open_registry(case.protocol, case.registry)
    options = {"protocol": case.protocol}

    # The token was created for two members, but three are desired. No member has registered yet.
    assert run("discovery_token", endpoint, token="t1", size=2, **options)["changed"] is True
    dry = run("discovery_token", endpoint, token="t1", size=3, _ansible_check_mode=True, _ansible_diff=True, **options)
    assert (dry["changed"], dry["diff"]["before"]["size"], dry["diff"]["after"]["size"]) == (True, 2, 3)
    assert dry["environment"]
    assert run("discovery_token_info", endpoint, token="t1", **options)["size"] == 2
    resized = run("discovery_token", endpoint, token="t1", size=1, **options)
    assert (resized["changed"], resized["size"]) == (True, 1)
    cluster = clusters(case.members)
    start(cluster, resized["environment"], "n1")
    forms(cluster, "n1")
    late = start(cluster, resized["environment"], "n2")[0]
    assert late.wait_for_exit() != 0
    refused = run("discovery_token", endpoint, token="t1", size=3, **options)
    assert (refused["failed"], [member["name"] for member in refused["registrations"]]) == (True, ["n1"])

    # A token that does not exist, and a token without a size.
    missing = run("discovery_token_info", endpoint, token="t2", **options)
    assert (missing["exists"], missing["usable"], bool(missing["problem"])) == (False, False, True)
    lost = clusters(case.members)
    environment = {name: value.replace("t1", "t2") for name, value in resized["environment"].items()}
    assert start(lost, environment, "n1")[0].wait_for_exit() != 0

    # Two members with the same name make the token unusable.
    made = run("discovery_token", endpoint, token="t3", size=2, **options)
    twins = [clusters(case.members), clusters(case.members)]
    for twin in twins:
        start(twin, made["environment"], "twin")
    for twin in twins:
        assert twin.servers["twin"].wait_for_exit() != 0
    burnt = run("discovery_token_info", endpoint, token="t3", **options)
    assert (burnt["usable"], "twin" in burnt["problem"]) == (False, True)
    refused = run("discovery_token", endpoint, token="t3", size=2, **options)
    assert (refused["failed"], refused["problem"]) == (True, burnt["problem"])
    assert len(refused["registrations"]) == 2
    assert run("discovery_token", endpoint, token="t3", state="absent", **options)["changed"] is True
    assert run("discovery_token", endpoint, token="t3", size=2, **options)["changed"] is True


@pytest.mark.parametrize("protocol", ["v3", "v2", "public"])
def test_an_unavailable_discovery_service_is_named(clusters: Clusters, protocol: str) -> None:
    unused = f"http://127.0.0.1:{free_port()}"
    down = run("discovery_token_info", unused, protocol=protocol, token="a1")
    assert (down["failed"], unused in down["msg"], "a1" in down["msg"], bool(down["remedy"])) == (True,) * 4
    down = run("discovery_token", unused, protocol=protocol, size=3)
    assert (down["failed"], unused in down["msg"]) == (True, True)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        endpoint = f"http://127.0.0.1:{silent.getsockname()[1]}"
        slow = run("discovery_token", endpoint, protocol=protocol, token="a1", size=3, timeout=0.5)
        assert "0.5 s" in slow["msg"]
    # A server of etcd 3.7 has only the v3 API, so it cannot serve the older protocols.
    if protocol != "v3":
        other = clusters(NEWEST_VERSION).bootstrap(1).endpoints[0]
        refused = run("discovery_token", other, protocol=protocol, size=3)
        assert refused["failed"] is True
        assert other in refused["msg"]
        assert refused["remedy"]


@pytest.mark.parametrize("protocol", ["v3", "v2"])
def test_the_next_endpoint_is_used_if_the_first_is_down(open_registry: Opens, protocol: str) -> None:
    endpoint = open_registry(protocol, ETCD_3_5)
    unused = f"http://127.0.0.1:{free_port()}"
    made = run("discovery_token", unused, endpoint, protocol=protocol, size=3)
    assert made["changed"] is True
    assert made["url"].startswith(endpoint if protocol == "v2" else "")
    if protocol == "v2":
        observed = run("discovery_token_info", unused, protocol=protocol, token=made["url"])
        assert (observed["usable"], observed["url"]) == (True, made["url"])


@pytest.mark.parametrize("versions", list(zip(versions_since(ETCD_3_5), versions_since(ETCD_3_6))), ids="-".join)
def test_a_user_with_access_to_the_prefix_bootstraps_over_tls(
    clusters: Clusters, tmp_path: Path, versions: tuple[str, str]
) -> None:
    """The user needs no other permission than to read and write keys with the prefix."""
    authority = Authority(tmp_path, "ours")
    certificate, key = authority.issue("server")
    registry = clusters(versions[0], connection=Connection(ca_path=authority.path))
    registry.bootstrap(1, scheme="https", ETCD_CERT_FILE=certificate, ETCD_KEY_FILE=key)
    (endpoint,) = registry.endpoints
    etcdctl = [str(release(versions[0]) / "etcdctl"), f"--endpoints={endpoint}", f"--cacert={authority.path}"]
    for words in (
        ["user", "add", "root:r"],
        ["user", "grant-role", "root", "root"],
        ["role", "add", "finder"],
        ["role", "grant-permission", "finder", "readwrite", "--prefix=true", "/_etcd/registry/"],
        ["user", "add", "finder:secret-word"],
        ["user", "grant-role", "finder", "finder"],
        ["auth", "enable"],
    ):
        subprocess.run([*etcdctl, *words], check=True, capture_output=True)
    options = {"ca_path": authority.path, "user": "finder", "password": "secret-word"}
    assert "user" in run("discovery_token", endpoint, size=3, ca_path=authority.path)["msg"]
    assert "password" in run("discovery_token", endpoint, size=3, **{**options, "password": "wrong"})["remedy"]
    made = run("discovery_token", endpoint, size=3, **options)
    assert made["changed"] is True, made
    assert "secret-word" not in str({key: value for key, value in made.items() if key != "invocation"})
    environment = made["environment"]
    assert environment["ETCD_DISCOVERY_CACERT"] == authority.path
    assert environment["ETCD_DISCOVERY_USER"] == "finder"
    assert "ETCD_DISCOVERY_PASSWORD" not in environment
    cluster = clusters(versions[1])
    start(cluster, {**environment, "ETCD_DISCOVERY_PASSWORD": "secret-word"}, "n1", "n2", "n3")
    forms(cluster, "n1", "n2", "n3")
    assert run("discovery_token", endpoint, token=made["token"], state="absent", **options)["changed"] is True

    # No CA file is needed if the system trusts the certificate.
    made = run("discovery_token", endpoint, size=1, **options)
    environment = {**made["environment"], "ETCD_DISCOVERY_PASSWORD": "secret-word", "SSL_CERT_FILE": authority.path}
    del environment["ETCD_DISCOVERY_CACERT"]
    trusting = clusters(versions[1])
    start(trusting, environment, "n1")
    forms(trusting, "n1")

    subprocess.run([*etcdctl, "--user=root:r", "role", "revoke-permission", "finder", "--prefix", "/_etcd/registry/"],
                   check=True, capture_output=True)  # fmt: skip
    denied = run("discovery_token", endpoint, size=3, **options)
    assert "/_etcd/registry/" in denied["remedy"]

    assert "not trusted" in run("discovery_token", endpoint, size=3, **{**options, "ca_path": ""})["msg"]


@pytest.mark.parametrize("validate", [True, False])
def test_members_bootstrap_with_the_client_certificate_of_the_token(
    clusters: Clusters, tmp_path: Path, validate: bool
) -> None:
    authority = Authority(tmp_path, "ours")
    certificate, key = authority.issue("server")
    client = authority.issue("client")
    connection = Connection(ca_path=authority.path, client_cert=client[0], client_key=client[1])
    registry = clusters(ETCD_3_6, connection=connection).bootstrap(
        1,
        scheme="https",
        ETCD_CERT_FILE=certificate,
        ETCD_KEY_FILE=key,
        ETCD_TRUSTED_CA_FILE=authority.path,
        ETCD_CLIENT_CERT_AUTH="true",
    )
    options: Answer = {"client_cert": client[0], "client_key": client[1], "validate_certs": validate}
    if validate:
        options["ca_path"] = authority.path
    made = run("discovery_token", *registry.endpoints, size=1, **options)
    assert made["changed"] is True, made
    cluster = clusters(NEWEST_VERSION)
    start(cluster, made["environment"], "n1")
    forms(cluster, "n1")
