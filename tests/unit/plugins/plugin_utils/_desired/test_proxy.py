# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.proxy import proxy_errors
from ansible_collections.quorum.etcd.tests.unit.support.roles import variables

GRPC: dict[str, t.Any] = {"proxy_kind": "grpc-proxy"}
PAIR = {"proxy_client_cert": "/a.crt", "proxy_client_key": "/a.key"}


@pytest.mark.parametrize(
    "given",
    [
        {"proxy_endpoints": "http://etcd1:2379, 192.0.2.1:2379"},
        {"proxy_endpoints": ["https://[2001:db8::1]:2379/"], "proxy_version": "3.4.23"},
        {"proxy_endpoints": [], "proxy_discovery_srv": "example.com", "proxy_ca_path": "/ca.crt"},
        {**GRPC, **PAIR, "proxy_settings": '{"namespace": "/app/", "metrics-addr": null}'},
        {"proxy_endpoints": [], "proxy_state": "absent"},
    ],
)
def test_valid_variables_are_accepted(given: dict[str, t.Any]) -> None:
    assert proxy_errors(variables("proxy", **{"proxy_endpoints": ["etcd1:2379"], **given})) == []


@pytest.mark.parametrize(
    ("given", "named"),
    [
        ({"proxy_endpoints": []}, ["proxy_discovery_srv"]),
        ({"proxy_discovery_srv": "example.com"}, ["proxy_discovery_srv"]),
        ({"proxy_endpoints": ["etcd1:2379", "etcd2", "etcd3:2379/"]}, ["'etcd2'", "'etcd3:2379/'"]),
        ({"proxy_endpoints": ["ftp://etcd1:2379"]}, ["ftp://etcd1:2379"]),
        (PAIR, ["proxy_client_cert, proxy_client_key"]),
        ({**GRPC, "proxy_server_cert": "/a.crt"}, ["proxy_server_key"]),
        ({"proxy_version": "3.8.0"}, ["3.8.0"]),
        ({"proxy_version": "3.6"}, ["3.6"]),
        ({"proxy_service": "a b"}, ["'a b'"]),
        ({"proxy_settings": {"endpoints": "a:1", "--x": 1}}, ["endpoints", "'--x'"]),
        ({**GRPC, "proxy_settings": {"cacert": "/a"}}, ["cacert"]),
        ({"proxy_settings": {"retry-delay": "1s\nUser=root"}}, ["retry-delay"]),
        ({**GRPC, "proxy_ca_path": "/a\nUser=root"}, ["proxy_ca_path"]),
    ],
)
def test_each_error_names_the_variable_and_its_value(given: dict[str, t.Any], named: list[str]) -> None:
    errors = proxy_errors(variables("proxy", **{"proxy_endpoints": ["etcd1:2379"], **given}))
    assert len(errors) == len(named)
    assert all(word in error for word, error in zip(named, errors))
