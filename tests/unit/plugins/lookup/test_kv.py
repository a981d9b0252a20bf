# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import sys
import typing as t
from pathlib import Path
from unittest import mock

import pytest
from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.plugins.loader import lookup_loader
from ansible.template import Templar
from ansible.utils.display import Display

from ansible_collections.quorum.etcd.plugins.module_utils._client import keys as _keys
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import Unreachable
from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeCluster

Lookup = t.Callable[..., list[t.Any]]


@pytest.fixture
def lookup(monkeypatch: pytest.MonkeyPatch) -> Lookup:
    cluster = FakeCluster()
    monkeypatch.setattr(_keys, "connect", lambda _url, _connection, **_options: cluster.client("n1"))
    for key in (b"/a/1", b"/a/2", b"/b/1"):
        cluster.client("n1").put(key, key[-1:])

    def run(*terms: t.Any, **options: t.Any) -> list[t.Any]:
        plugin = lookup_loader.get("quorum.etcd.kv", loader=DataLoader(), templar=Templar(DataLoader(), {}))
        return list(plugin.run(list(terms), {}, **options))

    return run


def test_terms_may_be_lists(lookup: Lookup) -> None:
    assert lookup("/a/1", ["/a/2", "/b/1"]) == ["1", "2", "1"]
    assert lookup(["/a/", "/b/"], prefix=True) == [{"/a/1": "1", "/a/2": "2"}, {"/b/1": "1"}]


def test_the_default_may_have_any_type(lookup: Lookup) -> None:
    assert lookup("/a/1", "/nowhere", default=None) == ["1", None]
    assert lookup("/nowhere", default="") == [""]
    with pytest.raises(AnsibleError, match="Set default"):
        lookup("/nowhere")


@pytest.mark.parametrize("timeout", [0, -1])
def test_an_invalid_timeout_is_reported(lookup: Lookup, timeout: int) -> None:
    with pytest.raises(AnsibleError, match=f"timeout .* {timeout}"):
        lookup("/a/1", timeout=timeout)


def test_an_error_has_each_message_once(lookup: Lookup, monkeypatch: pytest.MonkeyPatch) -> None:
    """Ansible adds the messages of all causes."""

    def connect(*_arguments: t.Any, **_options: t.Any) -> t.NoReturn:
        cause = OSError("Connection refused")
        raise Unreachable(f"etcd1 cannot be reached: {cause}.", endpoint="etcd1", remedy="Start it.") from cause

    monkeypatch.setattr(_keys, "connect", connect)
    with pytest.raises(AnsibleError) as caught:
        lookup("/a/1")
    assert caught.value.__cause__ is None
    assert str(caught.value).count("Connection refused") == 1
    assert "Start it." in str(caught.value)


def test_the_login_has_the_option_names_of_the_modules(lookup: Lookup, monkeypatch: pytest.MonkeyPatch) -> None:
    connect, logins = _keys.connect, []  # type: ignore[attr-defined]

    def recording(url: str, connection: t.Any, **options: t.Any) -> t.Any:
        logins.append((connection.user, connection.password))
        return connect(url, connection, **options)

    monkeypatch.setattr(_keys, "connect", recording)
    assert lookup("/a/1", login_user="app", login_password="secret") == ["1"]
    assert logins == [("app", "secret")]


def test_only_unknown_options_cause_a_warning(lookup: Lookup, monkeypatch: pytest.MonkeyPatch) -> None:
    warnings: list[str] = []
    monkeypatch.setattr(Display(), "warning", warnings.append)
    assert lookup("/a/1", pasword="secret", login_user="app", validate_certs=True, default=None) == ["1"]
    assert [("pasword" in warning, "secret" in warning) for warning in warnings] == [(True, False)]


@pytest.mark.long
def test_a_missing_grpc_library_is_named(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "grpc.py").write_text("raise ImportError")
    monkeypatch.setattr(sys, "path", [str(tmp_path), *sys.path])
    plugin = lookup_loader.get("quorum.etcd.kv", loader=DataLoader(), templar=Templar(DataLoader(), {}))
    with pytest.raises(AnsibleError, match="pip install etcd3"):
        plugin.run(["/a"], {}, endpoints="127.0.0.1:1", transport="grpc")


def test_an_outage_has_a_remedy(lookup: Lookup, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_keys, "connect", mock.Mock(side_effect=Unreachable("No answer.")))
    with pytest.raises(AnsibleError, match="a quorum"):
        lookup("/a/1")
