# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test how gRPC errors are classified, and how the gRPC libraries are found.

Calls that need the real libraries are covered by the integration tests.
"""

from __future__ import annotations

import functools
import importlib
import ssl
import sys
import types
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client import grpc as _grpc
from ansible_collections.quorum.etcd.plugins.module_utils._client.client import connect
from ansible_collections.quorum.etcd.plugins.module_utils._client.gateway import response_error
from ansible_collections.quorum.etcd.plugins.module_utils._client.grpc import grpc_error
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection, LibraryMissing
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import (
    ClientError,
    ForVoters,
    NoSpace,
    NotFound,
    PermissionDenied,
    Rejected,
    Unauthenticated,
    Unavailable,
    Unreachable,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

_PREFIX = "failed to connect to all addresses; last error: UNKNOWN: ipv4:192.0.2.1:2379: "


@pytest.mark.parametrize(
    ("code", "details", "kind"),
    [
        (9, "etcdserver: Peer URLs already exists", Rejected),
        (9, "etcdserver: can only promote a learner member which is in sync with leader", Rejected),
        (14, "etcdserver: unhealthy cluster", Unavailable),
        (14, "etcdserver: request timed out", Unavailable),
        (14, "etcdserver: rpc not supported for learner", ForVoters),
        (4, "context deadline exceeded", Unavailable),
        (2, "raft: stopped", Unavailable),
        (3, "etcdserver: user name is empty", Unauthenticated),
        (3, "etcdserver: authentication failed, invalid user ID or password", Unauthenticated),
        (16, "etcdserver: invalid auth token", Unauthenticated),
        (7, "etcdserver: permission denied", PermissionDenied),
        (5, "etcdserver: member not found", NotFound),
        (12, "unknown method Downgrade for service etcdserverpb.Maintenance", NotFound),
        (8, "etcdserver: mvcc: database space exceeded", NoSpace),
        (11, "etcdserver: mvcc: required revision is a future revision", Rejected),
        (4, "Deadline Exceeded", Unreachable),
        (14, f"{_PREFIX}Failed to connect to remote host: Connection refused", Unreachable),
        (14, "Socket closed", Unreachable),
        (1, "Channel closed!", Unreachable),
        (14, f"{_PREFIX}Ssl handshake failed: SSL_ERROR_SSL: CERTIFICATE_VERIFY_FAILED", Unauthenticated),
        (14, f"{_PREFIX}Peer name localhost is not in peer certificate", Unauthenticated),
        (14, f"{_PREFIX}Ssl handshake failed: SSL_ERROR_SSL: WRONG_VERSION_NUMBER", Unreachable),
        (14, "SSL_ERROR_SSL: TLSV13_ALERT_CERTIFICATE_REQUIRED", Unauthenticated),
        (14, f"{_PREFIX}Handshake read failed (Socket closed)", Unreachable),
        (14, f"{_PREFIX}Unwrap failed (TSI_DATA_CORRUPTED)", Unauthenticated),
        (14, "Trying to connect an http1.x server", NotFound),
    ],
)
def test_grpc_status_codes_map_to_exception_classes(code: int, details: str, kind: type[ClientError]) -> None:
    error = grpc_error("http://h:2379", "Some/Call", code, details, 2.0)
    assert error.__class__ is kind
    assert error.endpoint == "http://h:2379"
    assert "http://h:2379" in error.message
    if details.startswith("etcdserver: "):
        assert error.details["reason"] == details
    assert ("Handshake" in details) <= ("http://" in error.remedy), "a server without TLS"


@pytest.mark.parametrize("code", range(1, 17))
@pytest.mark.parametrize(
    "details", ["etcdserver: permission denied", "etcdserver: not leader", "etcdserver: no leader"]
)
def test_grpc_errors_have_the_same_classes_as_gateway_errors(code: int, details: str) -> None:
    through = response_error("http://h:2379", "Some/Call", 400, f'{{"code": {code}, "message": "{details}"}}')
    direct = grpc_error("http://h:2379", "Some/Call", code, details, 2.0)
    assert (type(direct), str(direct), direct.details) == (type(through), str(through), through.details)


@pytest.fixture
def bare(monkeypatch: pytest.MonkeyPatch) -> t.Iterator[None]:
    """Make imports of the gRPC libraries fail."""
    for name in ("etcd3", "etcd3.etcdrpc", "etcd3.etcdrpc.rpc_pb2", "grpc"):
        monkeypatch.setitem(sys.modules, name, None)
    _grpc._import_grpc.cache_clear()
    _grpc._cached_messages.cache_clear()
    yield
    _grpc._import_grpc.cache_clear()
    _grpc._cached_messages.cache_clear()


@pytest.mark.usefixtures("bare")
def test_grpc_libraries_are_missing() -> None:
    with pytest.raises(LibraryMissing, match="pip install etcd3") as missing:
        connect("http://h:2379", Connection(), transport="grpc")
    assert sys.executable in missing.value.message
    with pytest.raises(LibraryMissing):
        _grpc.load_messages()
    assert connect("http://h:2379", Connection()).endpoint == "http://h:2379", "nothing is imported before it is needed"


class _Failure(Exception):
    """A fake gRPC error from a port that serves only HTTP: a 404 with TLS, or an HTTP/1 response without TLS."""

    def code(self) -> t.Any:
        return types.SimpleNamespace(value=(12 if self.args[0] else 14, ""))

    def details(self) -> str:
        return "Received http2 header with status: 404" if self.args[0] else "Trying to connect an http1.x server"


def _channel(target: str, *credentials: t.Any, **_options: t.Any) -> t.Any:
    def ask(_request: t.Any, **_options: t.Any) -> dict[str, t.Any]:
        if target.endswith(":8080"):
            raise _Failure(credentials)
        return {}

    return types.SimpleNamespace(unary_unary=lambda *_arguments, **_options: ask, close=lambda: None)


@pytest.fixture
def install(bare: None, monkeypatch: pytest.MonkeyPatch) -> t.Callable[[], None]:
    """Return a function that installs fake gRPC libraries, in which port 8080 serves only HTTP."""
    library = types.SimpleNamespace(
        RpcError=_Failure, insecure_channel=_channel, secure_channel=_channel, ssl_channel_credentials=lambda *pem: pem
    )
    method = types.SimpleNamespace(path="", encode=None, decode=None)
    messages = functools.lru_cache(maxsize=None)(lambda: types.SimpleNamespace(method=lambda _rpc: method))

    def installed() -> None:
        monkeypatch.setitem(sys.modules, "grpc", t.cast("t.Any", library))
        monkeypatch.setattr(_grpc, "_cached_messages", messages)

    return installed


def test_remedies_for_grpc_errors(install: t.Callable[[], None]) -> None:
    def call(url: str) -> None:
        connect(url, Connection(), transport="grpc").status()

    def installed() -> None:
        install()
        call("http://127.0.0.1:2379")

    tried(
        lambda: call("http://127.0.0.1:2379"),
        installed,
        mentions=["python3-etcd3", "pip install etcd3", "etcd_python_client"],
    )
    tried(
        lambda: connect("https://h:2379", Connection(validate_certs=False), transport="grpc"),
        lambda: connect("https://h:2379", Connection(ca_path=ssl.get_default_verify_paths().cafile), transport="grpc"),
        lambda: connect("https://h:2379", Connection(validate_certs=False), transport="gateway"),
        mentions=["ca_path"],
    )
    for scheme in ("http", "https"):
        tried(
            lambda url=f"{scheme}://127.0.0.1:8080": call(url),  # type: ignore[misc]
            lambda url=f"{scheme}://127.0.0.1:2379": call(url),  # type: ignore[misc]
            mentions=["listen-client-http-urls"],
        )


def test_grpc_libraries_of_the_role_are_found(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    place = tmp_path / "lib" / "python{}.{}".format(*sys.version_info) / "site-packages"
    place.mkdir(parents=True)
    (place / "grpc.py").write_text("WHERE = 'here'\n")
    monkeypatch.setattr(_grpc, "_VENV", str(tmp_path))
    monkeypatch.setattr(sys, "path", [])
    monkeypatch.delitem(sys.modules, "grpc", raising=False)
    _grpc._import_grpc.cache_clear()
    try:
        assert _grpc._import_grpc().WHERE == "here"
        assert sys.path == [str(place)]
    finally:
        _grpc._import_grpc.cache_clear()
        sys.modules.pop("grpc", None)


def test_libraries_are_found_without_importing_them(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    place = tmp_path / "lib" / "python{}.{}".format(*sys.version_info) / "site-packages"
    place.mkdir(parents=True)
    monkeypatch.setattr(_grpc, "_VENV", str(tmp_path))
    monkeypatch.setattr(sys, "path", [])
    for name in ("grpc", "etcd3"):
        monkeypatch.delitem(sys.modules, name, raising=False)
        assert not _grpc.is_installed([])
        (place / f"{name}.py").write_text("raise AssertionError\n")
        importlib.invalidate_caches()
    assert _grpc.is_installed([])
    assert not _grpc.is_installed(["etcd3==0.12.0"])
    (tmp_path / "requirements.txt").write_text("etcd3==0.12.0\n")
    assert _grpc.is_installed(["etcd3==0.12.0"])
    assert not _grpc.is_installed(["etcd3==0.12.0", "grpcio"])
