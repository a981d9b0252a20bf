# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import base64
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.releases.etcd_releases import DEFAULT_VERSION
from ansible_collections.quorum.etcd.tests.unit.support.roles import rendered, value_of


def release_path(unit: str | None, **given: t.Any) -> t.Any:
    """Return the release directory of a proxy on a host with this unit."""
    found = {"msg": "file not found"} if unit is None else {"content": base64.b64encode(unit.encode()).decode()}
    return value_of("proxy", "proxy_release_path", __proxy_unit=found, **given)


@pytest.mark.parametrize(
    ("unit", "version"),
    [
        (None, DEFAULT_VERSION),
        ("[Service]\nExecStart=/usr/local/bin/etcd gateway start\n", DEFAULT_VERSION),
        ("[Service]\nExecStart=/opt/etcd/3.6.16/etcd gateway start --x=/3.5.1/etcd\n", "3.6.16"),
        ('[Service]\nExecStart="/srv/my etcd/3.5.35/etcd" gateway start\n', "3.5.35"),
    ],
)
def test_a_proxy_keeps_its_version(unit: str | None, version: str) -> None:
    assert release_path(unit) == f"/opt/etcd/{version}"
    assert release_path(unit, proxy_version="3.4.23") == "/opt/etcd/3.4.23"


@pytest.mark.parametrize(("kind", "asks"), [("gateway", False), ("grpc-proxy", True)])
def test_a_grpc_proxy_ignores_proxy_variables_of_the_machine(kind: str, asks: bool) -> None:
    line = "UnsetEnvironment=HTTP_PROXY HTTPS_PROXY ALL_PROXY http_proxy https_proxy all_proxy"
    given = {"proxy_version": DEFAULT_VERSION, "proxy_kind": kind, "proxy_endpoints": ["http://10.0.0.1:2379"]}
    assert (line in rendered("proxy", "systemd.j2", **given)) is asks


@pytest.mark.parametrize(
    ("given", "flags"),
    [
        ({"proxy_endpoints": ["http://10.0.0.1:2379"]}, ["--endpoints=10.0.0.1:2379"]),
        ({"proxy_discovery_srv": "example.com"}, ["--discovery-srv=example.com", "--endpoints="]),
        (
            {"proxy_discovery_srv": "example.com", "proxy_insecure_discovery": True},
            ["--discovery-srv=example.com", "--endpoints=", "--insecure-discovery=true"],
        ),
    ],
)
def test_flags_without_a_value_are_omitted(given: dict[str, t.Any], flags: list[str]) -> None:
    """The gateway does not start with an empty --insecure-discovery. Before ansible-core 2.19, none becomes empty."""
    lines = rendered("proxy", "systemd.j2", proxy_version=DEFAULT_VERSION, **given)
    (command,) = (line for line in lines if line.startswith("ExecStart="))
    assert [word for word in command.split() if "discovery" in word or "endpoints" in word] == flags


@pytest.mark.parametrize(
    ("given", "line", "is_set"),
    [
        ({"proxy_version": "3.4.23"}, "Environment=ETCD_UNSUPPORTED_ARCH=arm64", True),
        ({"proxy_version": DEFAULT_VERSION}, "Environment=ETCD_UNSUPPORTED_ARCH=arm64", False),
        ({"proxy_install": "existing", "proxy_release_path": "/home/etcd/bin"}, "ProtectHome=read-only", True),
        ({"proxy_install": "existing", "proxy_release_path": "/usr/bin"}, "ProtectHome=yes", True),
    ],
)
def test_the_unit_lets_the_program_run(given: dict[str, t.Any], line: str, is_set: bool) -> None:
    given = {"proxy_version": DEFAULT_VERSION, "proxy_endpoints": ["http://10.0.0.1:2379"], **given}
    assert (line in rendered("proxy", "systemd.j2", **given)) is is_set


def test_a_grpc_proxy_has_the_certificates_of_its_host_unless_others_are_set() -> None:
    host = {"ca_path": "/tls/ca.crt", "client_cert": "/tls/server.crt", "client_key": "/tls/server.key"}
    given = {"proxy_kind": "grpc-proxy", "__proxy_certificates": host}
    members = {"cacert": "/tls/ca.crt", "cert": "/tls/server.crt", "key": "/tls/server.key"}
    clients = {"trusted-ca-file": "/tls/ca.crt", "cert-file": "/tls/server.crt", "key-file": "/tls/server.key"}
    assert value_of("proxy", "__proxy_loaded", **given) == {**members, **clients}
    own = {"proxy_server_cert": "/own.crt", "proxy_server_key": "/own.key"}
    assert value_of("proxy", "__proxy_loaded", **given, **own) == {
        **members,
        "cert-file": "/own.crt",
        "key-file": "/own.key",
    }


@pytest.mark.parametrize(
    ("given", "checks_clients"),
    [
        ({}, True),
        ({"proxy_server_ca_path": "", "proxy_settings": {"trusted-ca-file": "/ca.crt"}}, True),
        ({"proxy_server_ca_path": ""}, False),
        ({"proxy_kind": "gateway"}, False),
        ({"proxy_state": "absent"}, False),
        ({"ansible_parent_role_names": ["quorum.etcd.etcd"]}, False),
    ],
)
def test_only_a_proxy_that_checks_clients_looks_for_revocations(given: dict[str, t.Any], checks_clients: bool) -> None:
    given = {"proxy_kind": "grpc-proxy", "proxy_server_ca_path": "/ca.crt", **given}
    assert value_of("proxy", "__proxy_checks_clients", **given) is checks_clients


def test_a_grpc_proxy_loads_the_installed_revocation_list() -> None:
    given = {"proxy_kind": "grpc-proxy", "__proxy_revocations": {"revocation_list": "/revoked.crl"}}
    assert value_of("proxy", "__proxy_loaded", **given) == {"client-crl-file": "/revoked.crl"}
