# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run the action client_certificate with the real module, in directories of this machine."""

from __future__ import annotations

import datetime as dt
import json
import os
import types
import typing as t
from pathlib import Path

import pytest
from ansible.parsing.vault import VaultLib
from cryptography import x509

from ansible_collections.quorum.etcd.plugins.action.client_certificate import ActionModule
from ansible_collections.quorum.etcd.plugins.modules import certificate_files
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory, Update
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args

NOW = dt.datetime.now(dt.timezone.utc)

Result = dict[str, t.Any]


class Plugin(ActionModule):
    def __init__(self, application: Application, arguments: Result, variables: Result, *, check_mode: bool) -> None:
        self._task: t.Any = types.SimpleNamespace(args=arguments, check_mode=check_mode, async_val=0, delegate_to=None)
        self._loader: t.Any = types.SimpleNamespace(path_dwim=str, _vault=application.vault)
        self._templar: t.Any = types.SimpleNamespace(template=dict)
        self._application = application
        self._variables = variables

    def _execute_module(self, name: str, options: Result, **_more: t.Any) -> Result:  # type: ignore[override]
        assert name == "quorum.etcd.certificate_files"
        self._application.calls += 1
        with patch_module_args({**options, "_ansible_check_mode": self._task.check_mode}), pytest.raises(SystemExit):
            certificate_files.main()
        result: Result = json.loads(self._application.capfd.readouterr().out)
        return result


class Application:
    """An application's directory, and the authorities of a cluster."""

    def __init__(self, directory: Path, capfd: pytest.CaptureFixture[str]) -> None:
        self.authority = directory / "pki"
        self.path = directory / "app"
        self.capfd = capfd
        self.vault: VaultLib | None = None
        self.variables: Result = {"inventory_hostname": "app1"}
        self.calls = 0

    def run(self, *, check_mode: bool = False, **arguments: t.Any) -> Result:
        self.calls = 0
        given = {"authority": str(self.authority), "path": str(self.path), **arguments}
        given = {name: value for name, value in given.items() if value is not None}
        plugin = Plugin(self, given, self.variables, check_mode=check_mode)
        return plugin.run(task_vars=self.variables)

    def change(self, now: dt.datetime = NOW, **what: t.Any) -> None:
        assert Directory(str(self.authority), self.vault).apply(Update("etcd", **what), now)

    def certificate(self, name: str = "client.crt") -> x509.Certificate:
        return certificates.read_certificates((self.path / name).read_text())[0]

    def files(self) -> dict[str, str]:
        return {str(one.relative_to(self.path)): one.read_text() for one in self.path.rglob("*") if one.is_file()}


@pytest.fixture
def application(
    tmp_path: Path, capfd: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> t.Iterator[Application]:
    monkeypatch.setattr("ansible.plugins.action.ActionBase.run", lambda *_args, **_more: {})
    before = os.umask(0o077)
    made = Application(tmp_path, capfd)
    made.change()
    yield made
    os.umask(before)
