# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The modules resolv_conf and resolv_conf_info, on files of a directory."""

from __future__ import annotations

import errno
import functools
import json
import os
import types
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.local_usage import read_usage
from ansible_collections.quorum.etcd.plugins.module_utils._dns.queries.resolver import Answer
from ansible_collections.quorum.etcd.plugins.module_utils._dns.resolver import resolv_conf as _resolv_conf
from ansible_collections.quorum.etcd.plugins.modules import resolv_conf, resolv_conf_info
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args

PREVIOUS = "search lan\nnameserver 192.0.2.53\n"


class FakeResolver:
    """Knows no name, and answers all the same."""

    def __init__(self, address: str) -> None:
        self.address = address
        self.port = 53

    def ask(self, name: str, kind: str, timeout: float) -> Answer:
        return Answer()


@pytest.fixture
def path(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(_resolv_conf, "Resolver", FakeResolver)
    for module in (resolv_conf, resolv_conf_info):
        monkeypatch.setattr(module, "host_resolver", functools.partial(module.host_resolver, root=str(tmp_path)))
    monkeypatch.setattr(resolv_conf, "read_usage", functools.partial(read_usage, root=str(tmp_path)))
    (tmp_path / "etc").mkdir()
    found = tmp_path / "etc" / "resolv.conf"
    found.write_text(PREVIOUS)
    return found


def run(module: types.ModuleType, capfd: pytest.CaptureFixture[str], **params: t.Any) -> dict[str, t.Any]:
    with patch_module_args(params), pytest.raises(SystemExit):
        module.main()
    result: dict[str, t.Any] = json.loads(capfd.readouterr().out)
    return result


def test_the_file_is_managed_and_restored(path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    before = run(resolv_conf_info, capfd)
    assert (before["kind"], before["managed"], before["upstream"]) == ("file", False, ["192.0.2.53"])
    planned = run(resolv_conf, capfd, nameservers=["127.0.0.1"], _ansible_check_mode=True, _ansible_diff=True)
    assert planned["changed"]
    assert planned["diff"]["before"] == PREVIOUS
    assert path.read_text() == PREVIOUS
    done = run(resolv_conf, capfd, nameservers=["127.0.0.1"])
    assert (done["changed"], done["managed"], done["nameservers"]) == (True, False, ["127.0.0.1", "192.0.2.53"])
    assert path.read_text() == planned["diff"]["after"]
    again = run(resolv_conf, capfd, nameservers=["127.0.0.1"])
    assert (again["changed"], again["managed"]) == (False, True)
    after = run(resolv_conf_info, capfd)
    assert (after["managed"], after["search"], after["upstream"]) == (True, ["lan"], ["192.0.2.53"])
    assert run(resolv_conf, capfd, state="absent")["changed"]
    assert path.read_text() == PREVIOUS
    assert not run(resolv_conf, capfd, state="absent")["changed"]


@pytest.mark.parametrize("check_mode", [True, False])
def test_the_resulting_resolver_is_reported(path: Path, capfd: pytest.CaptureFixture[str], check_mode: bool) -> None:
    result = run(resolv_conf, capfd, nameservers=["192.0.2.1"], _ansible_check_mode=check_mode)
    expected = {"nameservers": ["192.0.2.1", "192.0.2.53"], "original_nameservers": ["192.0.2.53"], "changed": True}
    assert result["resolver"] == expected


@pytest.mark.parametrize(
    ("params", "reported"),
    [
        ({"nameservers": ["dns.example.com"]}, "dns.example.com"),
        ({"nameservers": ["127.0.0.1"], "verify_names": ["a.test"]}, "a.test"),
        ({}, "nameservers"),
        ({"nameservers": []}, "nameservers"),
        ({"nameservers": ["127.0.0.1"], "search": ["a b"]}, "'a b'"),
        ({"nameservers": ["127.0.0.1"], "resolver_options": ["rotate\nnameserver 192.0.2.6"]}, "'rotate"),
        ({"nameservers": ["127.0.0.1"], "search": [""]}, "''"),
    ],
)
def test_a_failure_leaves_the_file_unchanged(
    path: Path, capfd: pytest.CaptureFixture[str], params: dict[str, t.Any], reported: str
) -> None:
    result = run(resolv_conf, capfd, **params)
    assert result["failed"]
    assert reported in result["msg"]
    assert path.read_text() == PREVIOUS


@pytest.mark.parametrize("state", ["present", "absent"])
def test_a_full_disk_leaves_the_file_unchanged(
    path: Path, capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, state: str
) -> None:
    def full(*_args: t.Any) -> None:
        raise OSError(errno.ENOSPC, "No space left on device")

    if state == "absent":
        run(resolv_conf, capfd, nameservers=["127.0.0.1"])
    before = path.read_text()
    with monkeypatch.context() as patch:
        patch.setattr(os, "replace", full)
        result = run(resolv_conf, capfd, state=state, nameservers=["127.0.0.1"])
    assert result["failed"]
    assert mentions(result["msg"], "/etc/resolv.conf.pending", os.strerror(errno.ENOSPC))
    assert "space" in result["remedy"]
    assert path.read_text() == before
