# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run every plugin that takes ``endpoints`` over every kind of connection."""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import socket
import subprocess
import time
import typing as t
from pathlib import Path

import pytest
from ansible.plugins.loader import fragment_loader
from ansible.utils.plugin_docs import get_docstring

from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.tests.integration.authority import Authority
from ansible_collections.quorum.etcd.tests.integration.client.connection_cases import (
    PASSWORD,
    TASKS,
    USER_WITH_COLON,
    Cell,
    Site,
    TaskFailed,
)
from ansible_collections.quorum.etcd.tests.integration.link import Eavesdropper
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, Server, eventually, free_port, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_4, ETCD_3_6, ETCD_3_7

pytestmark = pytest.mark.modules

PLUGINS = Path(__file__).resolve().parents[3] / "plugins"
ETCDCTL_TIMEOUT_SECONDS = 15
EXEMPT_PLUGINS = {
    "modules/observe": "ignores the option, which exists for module_defaults",
    "modules/server": "ignores the option, which exists for module_defaults",
    "modules/server_info": "ignores the option, which exists for module_defaults",
    "modules/reconnect": "needs an instance of the role whose members have moved: see test_reconnect.py",
}


class Lab:
    """The clusters and intermediaries of the table, which start on first use."""

    def __init__(self, directory: Path, stack: contextlib.ExitStack) -> None:
        self._directory, self._stack = directory, stack
        self.authority = Authority(directory, "ca")
        self.other_authority = Authority(directory, "other")
        self._certificate, self._key = self.authority.issue("server")
        self.clear_text = bytearray()  # what clients have sent to the HTTP URLs that members advertise

    @functools.cached_property
    def usual(self) -> Site:
        return self._start_site("usual")

    @functools.cached_property
    def without_gateway(self) -> Site:
        return self._start_site("without-gateway", ETCD_ENABLE_GRPC_GATEWAY="false")

    @functools.cached_property
    def hidden(self) -> Site:
        return self._start_site("hidden", ETCD_ADVERTISE_CLIENT_URLS=f"https://127.0.0.1:{free_port()}")

    @functools.cached_property
    def with_http(self) -> Site:
        """Members that also advertise HTTP. The third member advertises nothing else."""
        return self._start_site("with-http", self._advertise_http)

    @functools.cached_property
    def balancer(self) -> str:
        """The URL of ``etcd gateway``, which passes each TCP connection to the next member."""
        return f"https://{self._start_intermediary('gateway', free_port())}"

    @functools.cached_property
    def proxy(self) -> str:
        port = free_port()
        address = self._start_intermediary(
            "grpc-proxy",
            port,
            f"--cacert={self.authority.path}",
            f"--cert={self._certificate}",
            f"--key={self._key}",
            f"--advertise-client-url=127.0.0.1:{port}",
        )
        return f"http://{address}"

    def _advertise_http(self, server: Server) -> None:
        plain_url = f"http://127.0.0.1:{free_port()}"
        relay = self._stack.enter_context(contextlib.closing(Eavesdropper(plain_url, self.clear_text)))
        advertised = [relay.url] if server.name == "n3" else [relay.url, server.client_url]
        server.environment["ETCD_LISTEN_CLIENT_URLS"] += f",{plain_url}"
        server.environment["ETCD_ADVERTISE_CLIENT_URLS"] = ",".join(advertised)

    def _start_site(
        self, name: str, prepare: t.Callable[[Server], None] = lambda _server: None, **settings: str
    ) -> Site:
        cluster = Cluster(self._directory / name, ETCD_3_6, connection=Connection(ca_path=self.authority.path))
        self._stack.callback(cluster.close)
        settings.update(ETCD_CERT_FILE=self._certificate, ETCD_KEY_FILE=self._key)
        settings.update(ETCD_STRICT_RECONFIG_CHECK="false")  # otherwise, a new cluster rejects learners for 5 s
        settings.update(ETCD_HEARTBEAT_INTERVAL="400", ETCD_ELECTION_TIMEOUT="2000")  # saves CPU time while idle
        for member in ("n1", "n2", "n3"):
            prepare(cluster.add_server(member, scheme="https"))
        return Site(cluster.bootstrap(0, healthy=True, **settings))

    def _start_intermediary(self, kind: str, port: int, *flags: str) -> str:
        endpoints = ",".join(self.usual.cluster.endpoints)
        command = [str(release(ETCD_3_6) / "etcd"), kind, "start", f"--endpoints={endpoints}", *flags]
        process = subprocess.Popen([*command, f"--listen-addr=127.0.0.1:{port}"], cwd=self._directory)
        self._stack.enter_context(process)
        self._stack.callback(process.kill)

        def is_listening() -> bool:
            assert process.poll() is None, f"etcd {kind} has exited"
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        eventually(is_listening)
        return f"127.0.0.1:{port}"


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> t.Iterator[Lab]:
    with contextlib.ExitStack() as stack:
        yield Lab(tmp_path_factory.mktemp("connections"), stack)


@dataclasses.dataclass(frozen=True)
class Route:
    """A kind of connection. The plugins in ``failing`` must fail with a message that matches ``cause``."""

    site: Site
    options: t.Mapping[str, t.Any]
    environment: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    cause: str = ""
    failing: t.Collection[str] = ()


def route_to(site: Site, cause: str = "", failing: t.Collection[str] = (), **changes: t.Any) -> Route:
    options = {
        "endpoints": site.cluster.endpoints,
        "ca_path": site.cluster.connection.ca_path,
        "login_user": "root",
        "login_password": PASSWORD,
        "cluster_id": site.cluster_id,
        "timeout": 30,
    }
    return Route(site, {**options, **changes}, cause=cause, failing=failing)


def modules(*names: str) -> list[str]:
    return [f"modules/{name}" for name in names]


def addresses(site: Site) -> list[str]:
    return [url.partition("://")[2] for url in site.cluster.endpoints]


def spellings(lab: Lab) -> Route:
    first, second, third = addresses(lab.usual)
    return route_to(lab.usual, endpoints=[f" https://{first}/, {second},", "", f"HTTPS://{third}", first])


def environment(lab: Lab) -> Route:
    variables = {
        "ETCDCTL_ENDPOINTS": ", ".join(addresses(lab.usual)) + ",",
        "ETCDCTL_CACERT": lab.authority.path,
        "ETCDCTL_USER": f"root:{PASSWORD}",
    }
    return Route(lab.usual, {"timeout": 30}, variables)


def empty_variables(lab: Lab) -> Route:
    route = environment(lab)
    empty = dict.fromkeys(("ETCDCTL_CERT", "ETCDCTL_KEY", "ETCDCTL_PASSWORD"), "")
    return dataclasses.replace(route, environment={**route.environment, **empty})


def secure_transport(lab: Lab) -> Route:
    """The name of the user has a colon and overrides the environment, and only a variable asks for TLS."""
    variables = {
        "ETCDCTL_ENDPOINTS": ",".join(addresses(lab.usual)),
        "ETCDCTL_INSECURE_TRANSPORT": "false",
        "ETCDCTL_USER": "root:outdated",
        "ETCDCTL_PASSWORD": PASSWORD,
    }
    return Route(lab.usual, {"timeout": 30, "validate_certs": False, "login_user": USER_WITH_COLON}, variables)


def advertised_http_urls(lab: Lab) -> Route:
    return route_to(lab.with_http, endpoints=lab.with_http.cluster.endpoints[1:])


def dead_endpoint(lab: Lab) -> Route:
    """``complete`` and the verification of a restore are statements about every endpoint."""
    dead = f"https://127.0.0.1:{free_port()}"
    failing = modules("cluster_info", "restore")
    return route_to(lab.usual, f"{dead} cannot be reached", failing, endpoints=[dead, *lab.usual.cluster.endpoints])


def tcp_balancer(lab: Lab) -> Route:
    return route_to(lab.usual, "load balancer", modules("defragment"), endpoints=lab.balancer)


def grpc_proxy(lab: Lab) -> Route:
    failing = modules("cluster_info", "defragment", "leader", "member", "restore", "snapshot", "switchover")
    return route_to(lab.usual, "gRPC proxy", [*failing, "inventory/members"], endpoints=lab.proxy)


def no_gateway(lab: Lab) -> Route:
    return route_to(lab.without_gateway)


def unreachable_advertised_urls(lab: Lab) -> Route:
    failing = modules("cluster_info", "defragment", "leader", "switchover")
    cause = "this host cannot (reach|query)|cannot be reached"
    return route_to(lab.hidden, cause, failing, endpoints=lab.hidden.cluster.endpoints[1])


def wrong_ca(lab: Lab) -> Route:
    route = route_to(lab.usual, "certificate that is not trusted", TASKS, ca_path=lab.other_authority.path)
    return dataclasses.replace(route, environment={"ETCDCTL_INSECURE_SKIP_TLS_VERIFY": "true"})


def wrong_login(lab: Lab) -> Route:
    return route_to(lab.usual, "invalid user ID or password", TASKS, login_password="mistyped")


def wrong_cluster(lab: Lab) -> Route:
    return route_to(lab.usual, f"{lab.usual.cluster_id}, not to abc", TASKS, cluster_id="abc")


ROUTES = (
    spellings,
    environment,
    empty_variables,
    secure_transport,
    advertised_http_urls,
    dead_endpoint,
    tcp_balancer,
    grpc_proxy,
    wrong_ca,
    wrong_login,
    wrong_cluster,
    no_gateway,
    unreachable_advertised_urls,
)


def test_the_table_has_every_plugin_that_documents_endpoints() -> None:
    documented = set()
    for kind in ("callback", "filter", "inventory", "lookup", "modules"):
        for path in (PLUGINS / kind).glob("*.*"):
            documentation = get_docstring(str(path), fragment_loader, collection_name="quorum.etcd")[0] or {}
            if "endpoints" in (documentation.get("options") or {}):
                documented.add(f"{kind}/{path.stem}")
    assert documented == {*TASKS, *EXEMPT_PLUGINS}


def assert_no_login_in_clear_text(lab: Lab) -> None:
    heard = bytes(lab.clear_text)
    lab.clear_text.clear()
    # Only etcdctl uses HTTP/2, whose headers are compressed, and it never connects without the login.
    assert [secret for secret in (PASSWORD.encode(), b"Authorization", b"HTTP/2") if secret in heard] == []


@pytest.mark.parametrize("plugin", TASKS)
@pytest.mark.parametrize("make_route", ROUTES)
def test_a_plugin_gives_the_right_result_or_names_the_cause(
    lab: Lab, make_route: t.Callable[[Lab], Route], plugin: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    route = make_route(lab)
    for name, value in route.environment.items():
        monkeypatch.setenv(name, value)
    if plugin not in route.failing:
        TASKS[plugin](Cell(route.site, route.options, tmp_path, wait_seconds=60))
        assert_no_login_in_clear_text(lab)
        return
    with pytest.raises(TaskFailed, match=route.cause) as failure:
        TASKS[plugin](Cell(route.site, route.options, tmp_path, wait_seconds=0))
    for forbidden in (PASSWORD, "There is no quorum", "No endpoint is healthy", "No server is healthy", "Restore the"):
        assert forbidden not in str(failure.value)


@pytest.mark.parametrize("make_route", [grpc_proxy, wrong_login, unreachable_advertised_urls])
def test_a_quorum_is_proven_without_seeing_all_members(
    lab: Lab, make_route: t.Callable[[Lab], Route], tmp_path: Path
) -> None:
    route = make_route(lab)
    result = Cell(route.site, route.options, tmp_path, 0).run("cluster_info", wait_for="quorum")
    assert (result["healthy"], result["complete"]) == (True, False)


def test_a_member_with_only_http_gets_no_login_unless_the_task_names_http(lab: Lab, tmp_path: Path) -> None:
    site = lab.with_http
    cell = Cell(site, route_to(site, endpoints=site.cluster.endpoints[1]).options, tmp_path, wait_seconds=60)
    Cell(site, route_to(site).options, tmp_path, 0).run("leader", to="n3")
    for plugin in modules("cluster_info", "member", "snapshot", "defragment"):
        TASKS[plugin](cell)
    with pytest.raises(TaskFailed, match="not sent in clear text"):
        cell.run("leader", to="n2", wait_timeout=0)
    assert_no_login_in_clear_text(lab)

    plain_url = site.cluster.servers["n3"].environment["ETCD_ADVERTISE_CLIENT_URLS"]
    assert cell.run("leader", to="n2", endpoints=[site.cluster.endpoints[1], plain_url])["changed"]
    assert PASSWORD.encode() in lab.clear_text
    lab.clear_text.clear()


def test_etcdctl_of_an_instance_does_not_follow_http_urls(lab: Lab, tmp_path: Path) -> None:
    site = lab.with_http
    (tmp_path / "release").symlink_to(release(ETCD_3_6))
    variables = f"ETCDCTL_ENDPOINTS={site.cluster.endpoints[0]}\nETCDCTL_CACERT={lab.authority.path}\n"
    (tmp_path / "etcdctl.env").write_text(variables)
    cell = Cell(site, {"login_user": "root", "login_password": PASSWORD}, tmp_path, 0)
    assert cell.run("snapshot", path=str(tmp_path / "backups"), config_dir=str(tmp_path))["snapshot"]["proven"]
    assert_no_login_in_clear_text(lab)


def test_a_proven_quorum_does_not_allow_the_removal_of_a_voter(lab: Lab, tmp_path: Path) -> None:
    route = unreachable_advertised_urls(lab)
    member_id = route.site.member_ids["n3"]
    with pytest.raises(TaskFailed, match=route.cause):
        Cell(route.site, route.options, tmp_path, 0).run("member", id=member_id, state="absent", wait_timeout=0)
    assert member_id in route.site.etcdctl("member", "list")


@pytest.mark.parametrize("plugin", ["lookup/kv", "modules/kv_info", "modules/snapshot"])
def test_a_password_in_an_endpoint_is_rejected_and_not_repeated(lab: Lab, plugin: str, tmp_path: Path) -> None:
    route = route_to(
        lab.usual, endpoints=f"https://root:{PASSWORD},rest@{addresses(lab.usual)[0]}", login_password="other"
    )
    with pytest.raises(TaskFailed, match="login_password") as failure:
        TASKS[plugin](Cell(route.site, route.options, tmp_path, 0))
    assert PASSWORD not in str(failure.value)


@pytest.mark.parametrize("plugin", ["lookup/kv", "modules/auth", "modules/kv_info", "modules/snapshot", "modules/user"])
def test_a_password_never_becomes_a_part_of_the_user_name(
    lab: Lab, plugin: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    route = environment(lab)
    for name, value in {**route.environment, "ETCDCTL_PASSWORD": "outdated"}.items():
        monkeypatch.setenv(name, value)
    with pytest.raises(TaskFailed, match="ETCDCTL_USER") as failure:
        TASKS[plugin](Cell(route.site, route.options, tmp_path, 0))
    assert PASSWORD not in str(failure.value)


@pytest.mark.parametrize("version", [ETCD_3_4, ETCD_3_6, ETCD_3_7])
def test_snapshot_names_a_wrong_ca_of_an_instance_before_the_timeout(lab: Lab, version: str, tmp_path: Path) -> None:
    cell = Cell(lab.usual, {"login_user": "root", "login_password": PASSWORD}, tmp_path, 0)
    (tmp_path / "release").symlink_to(release(version))

    def take_snapshot(authority: Authority, *, check_mode: bool) -> dict[str, t.Any]:
        variables = f"ETCDCTL_ENDPOINTS={lab.usual.cluster.endpoints[0]}\nETCDCTL_CACERT={authority.path}\n"
        (tmp_path / "etcdctl.env").write_text(variables)
        path = str(tmp_path / "backups")
        return cell.run("snapshot", path=path, config_dir=str(tmp_path), _ansible_check_mode=check_mode)

    # The first call of a module also loads its code, so that call is not timed.
    assert take_snapshot(lab.authority, check_mode=True)["changed"]
    started = time.monotonic()
    with pytest.raises(TaskFailed, match="x509"):
        take_snapshot(lab.other_authority, check_mode=False)
    assert time.monotonic() - started < ETCDCTL_TIMEOUT_SECONDS
