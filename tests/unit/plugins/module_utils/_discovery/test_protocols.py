# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.module_utils._discovery import protocols
from ansible_collections.quorum.etcd.plugins.module_utils._discovery.protocols import (
    bootstrap_environment,
    open_discovery_service,
)
from ansible_collections.quorum.etcd.plugins.module_utils._discovery.tokens import ObservedToken
from ansible_collections.quorum.etcd.tests.unit.support.discovery_talk import TOKEN


@pytest.fixture(autouse=True)
def _no_request(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(protocols, "open_url", None)


def options(protocol: str, endpoints: list[str]) -> dict[str, t.Any]:
    return {"protocol": protocol, "endpoints": endpoints, "transport": "auto"}


@pytest.mark.parametrize(
    ("protocol", "endpoints", "connection", "known"),
    [
        ("v3", ["h:1", "https://[::1]:2379/"], Connection(), ("http://h:1", "https://[::1]:2379")),
        ("v2", ["http://h:1", "https://[::1]:2379"], Connection(), ("http://h:1", "https://[::1]:2379")),
        ("public", ["https://discovery.example/"], Connection(), ("https://discovery.example",)),
    ],
)
def test_the_protocol_and_endpoints_select_the_discovery_service(
    protocol: str, endpoints: list[str], connection: Connection, known: tuple[str, ...]
) -> None:
    with open_discovery_service(options(protocol, endpoints), connection) as registry:
        assert (registry.protocol, registry.endpoints) == (protocol, known)


@pytest.mark.parametrize(
    ("protocol", "endpoints"),
    [
        ("v3", []),
        ("v3", ["ftp://h"]),
        ("v2", []),
        ("v2", ["ftp://h"]),
        ("v2", ["http://u:p@h"]),
        ("public", ["discovery.example"]),
        ("public", ["http://a", "http://b"]),
    ],
)
def test_invalid_endpoints_are_refused(protocol: str, endpoints: list[str]) -> None:
    with pytest.raises(InvalidInput) as invalid, open_discovery_service(options(protocol, endpoints), Connection()):
        pass
    assert invalid.value.remedy


FIRST = {"ETCD_INITIAL_CLUSTER": "", "ETCD_INITIAL_CLUSTER_STATE": "new"}
V3 = {"ETCD_DISCOVERY_TOKEN": TOKEN}


@pytest.mark.parametrize(
    ("protocol", "endpoints", "connection", "expected"),
    [
        ("v3", ["http://a", "http://b"], Connection(), {**V3, "ETCD_DISCOVERY_ENDPOINTS": "http://a,http://b"}),
        (
            "v3",
            ["http://a"],
            Connection(user="u", password="secret", ca_path="ca"),
            {**V3, "ETCD_DISCOVERY_ENDPOINTS": "http://a", "ETCD_DISCOVERY_USER": "u"},
        ),
        (
            "v3",
            ["https://a"],
            Connection(ca_path="ca", client_cert="both", validate_certs=False),
            {
                **V3,
                "ETCD_DISCOVERY_ENDPOINTS": "https://a",
                "ETCD_DISCOVERY_CACERT": "ca",
                "ETCD_DISCOVERY_CERT": "both",
                "ETCD_DISCOVERY_KEY": "both",
                "ETCD_DISCOVERY_INSECURE_TRANSPORT": "false",
                "ETCD_DISCOVERY_INSECURE_SKIP_TLS_VERIFY": "true",
            },
        ),
        ("v2", ["http://a"], Connection(), {"ETCD_DISCOVERY": "http://url", "ETCD_DISCOVERY_FALLBACK": "exit"}),
        ("public", ["http://a"], Connection(), {"ETCD_DISCOVERY": "http://url", "ETCD_DISCOVERY_FALLBACK": "exit"}),
    ],
)
def test_each_protocol_has_its_bootstrap_environment(
    protocol: str, endpoints: list[str], connection: Connection, expected: dict[str, str]
) -> None:
    observed = ObservedToken(TOKEN, "http://a", "http://url", exists=True, size=3)
    assert bootstrap_environment(observed, protocol, endpoints, connection) == {**FIRST, **expected}
