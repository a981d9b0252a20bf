# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""When gRPC is taken instead of the gateway."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client import auto as _auto
from ansible_collections.quorum.etcd.plugins.module_utils._client.auto import AutoTransport, check_certificate
from ansible_collections.quorum.etcd.plugins.module_utils._client.gateway import response_error
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection, LibraryMissing
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import (
    ClientError,
    NotFound,
    Rejected,
    Unauthenticated,
    Unavailable,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.support.openssl import create_self_signed
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

Answer = t.Dict[str, t.Any]

COMMON_NAME = "CommonName of client sending a request against gateway will be ignored and not used as expected"
PREFACE = '{"code":14,"message":"connection error: desc = error reading server preface: remote error"}'


class Fake:
    """A transport that answers with its name, or with an error."""

    def __init__(self, endpoint: str, connection: Connection) -> None:
        self.endpoint = endpoint
        self.closed = False
        made.append(self)

    @property
    def name(self) -> str:
        return type(self).__name__

    def call(self, rpc: str, request: t.Mapping[str, t.Any], *, timeout: float | None = None) -> Answer:
        asked.append(self.name)
        if self.name in failing:
            raise failing[self.name]
        return {"by": self.name}

    def get(self, path: str, *, timeout: float | None = None) -> tuple[int, str]:
        return 200, self.name

    def close(self) -> None:
        self.closed = True


class Gateway(Fake):
    pass


class Grpc(Fake):
    pass


class Missing:
    def __init__(self, endpoint: str, connection: Connection) -> None:
        raise LibraryMissing("There is no etcd3.", remedy="Install it.")


made: list[Fake] = []
asked: list[str] = []
failing: dict[str, ClientError] = {}


@pytest.fixture(autouse=True)
def fakes(monkeypatch: pytest.MonkeyPatch) -> None:
    made.clear()
    asked.clear()
    failing.clear()
    monkeypatch.setattr(_auto, "GatewayTransport", Gateway)
    monkeypatch.setattr(_auto, "grpc_transport", Grpc)


def refusal(status: int, body: str) -> ClientError:
    return response_error("https://h:2379", "Some/Call", status, body)


def test_gateway_is_used_if_it_works() -> None:
    transport = AutoTransport("http://h:2379", Connection())
    assert transport.call("Some/Call", {}) == {"by": "Gateway"}
    assert transport.get("/health") == (200, "Gateway")
    assert len(made) == 1
    transport.close()
    assert made[0].closed


@pytest.mark.parametrize(
    ("status", "body"),
    [(404, "404 page not found\n"), (400, COMMON_NAME), (503, PREFACE)],
    ids=["off", "name", "preface"],
)
def test_grpc_is_used_if_the_gateway_fails(status: int, body: str) -> None:
    failing["Gateway"] = refusal(status, body)
    transport = AutoTransport("https://h:2379", Connection())
    for _again in range(2):
        assert transport.call("Some/Call", {}) == {"by": "Grpc"}
    assert asked == ["Gateway", "Grpc", "Grpc"], "once is enough to know"
    assert [one.closed for one in made] == [True, False]
    assert transport.get("/health") == (200, "Grpc")


@pytest.mark.parametrize(
    ("status", "body", "kind"),
    [
        (404, '{"code":5,"message":"etcdserver: member not found"}', NotFound),
        (404, '{"code":5,"message":"Not Found"}', NotFound),
        (400, '{"code":9,"message":"etcdserver: Peer URLs already exists"}', Rejected),
        (400, '{"code":3,"message":"etcdserver: user name is empty"}', Unauthenticated),
        (503, '{"code":14,"message":"etcdserver: unhealthy cluster"}', Unavailable),
    ],
)
def test_rejection_by_etcd_does_not_switch_to_grpc(status: int, body: str, kind: type[ClientError]) -> None:
    failing["Gateway"] = refusal(status, body)
    with pytest.raises(kind):
        AutoTransport("https://h:2379", Connection()).call("Some/Call", {})
    assert asked == ["Gateway"]


def test_errors_of_grpc_are_raised() -> None:
    failing["Gateway"] = refusal(404, "404 page not found\n")
    failing["Grpc"] = refusal(403, '{"code":7,"message":"etcdserver: permission denied"}')
    with pytest.raises(ClientError, match="permission denied"):
        AutoTransport("https://h:2379", Connection()).call("Some/Call", {})


def test_a_missing_grpc_library_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_auto, "grpc_transport", Missing)
    failing["Gateway"] = refusal(400, COMMON_NAME)
    transport = AutoTransport("https://h:2379", Connection())
    with pytest.raises(Unauthenticated, match="CommonName") as refused:
        transport.call("Some/Call", {})
    assert mentions(refused.value.remedy, "gRPC", "etcd3")
    assert refused.value.endpoint == "https://h:2379"


def test_without_validation_only_the_gateway_is_used() -> None:
    failing["Gateway"] = refusal(400, COMMON_NAME)
    with pytest.raises(Unauthenticated):
        AutoTransport("https://h:2379", Connection(validate_certs=False)).call("Some/Call", {})
    assert asked == ["Gateway"]


def test_a_certificate_that_authentication_would_lock_out_is_refused(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    for name, subject in (("named", "/CN=app"), ("nameless", "/O=app")):
        create_self_signed(tmp_path, name, subject=subject, key_type="ed25519")

    def check(name: str, transport: str = "auto") -> None:
        check_certificate("https://h:2379", Connection(client_cert=f"{tmp_path}/{name}.crt"), transport=transport)

    def installed() -> None:
        monkeypatch.setattr(_auto, "grpc_transport", Grpc)
        check("named")

    monkeypatch.setattr(_auto, "grpc_transport", Missing)
    tried(lambda: check("named"), lambda: check("nameless"), installed, mentions=["etcd3"])


@pytest.mark.parametrize("reason", ["connection closed", "write tcp 127.0.0.1:5->127.0.0.1:2379: write: broken pipe"])
def test_only_reads_are_repeated_if_the_gateway_loses_its_server(reason: str) -> None:
    """This is all that etcd 3.4 says if the server rejects the certificate of its gateway."""
    endpoint, body = "https://etcd1:2379", f'{{"code":14,"message":"{reason}"}}'
    transport = AutoTransport(endpoint, Connection())
    failing["Gateway"] = response_error(endpoint, "Cluster/MemberAdd", 503, body)
    with pytest.raises(Unavailable):
        transport.call("Cluster/MemberAdd", {})
    failing["Gateway"] = response_error(endpoint, "Maintenance/Status", 503, body)
    assert transport.call("Maintenance/Status", {}) == {"by": "Grpc"}
