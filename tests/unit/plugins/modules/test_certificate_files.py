# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import datetime as dt
import json
import os
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.plugins.modules import certificate_files
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.certificates import generate_ca, to_pem
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


@pytest.mark.parametrize("text", [None, 5, ["-----BEGIN CERTIFICATE-----"]])
@pytest.mark.parametrize("check_mode", [False, True])
def test_a_certificate_is_text(
    capfd: pytest.CaptureFixture[str], tmp_path: Path, text: t.Any, check_mode: bool
) -> None:
    """A variable without a value is null since ansible-core 2.19, and empty text before."""
    path = tmp_path / "pki"
    options = {"path": str(path), "files": {"ca.crt": text}, "_ansible_check_mode": check_mode}
    with patch_module_args(options), pytest.raises(SystemExit):
        certificate_files.main()
    assert mentions(json.loads(capfd.readouterr().out)["msg"], "files: ", "ca.crt", "PEM")
    assert not path.exists()


def test_the_alert_for_a_certificate_ends_when_it_is_renewed(capfd: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    """The timer would write the metric in its next period, up to a day later."""
    pytest.importorskip("cryptography", reason="only the controller needs it, to make a certificate")
    (tmp_path / "backup.json").write_text(json.dumps({"cluster": "a", "metrics": str(tmp_path), "every": 60}))
    (tmp_path / "etcd.env").write_text(f"ETCD_CERT_FILE={tmp_path}/tls/server.crt\n")
    authority = generate_ca("etcd", dt.datetime.now(dt.timezone.utc))
    options = {"path": str(tmp_path / "tls"), "files": {"server.crt": to_pem(authority.certificate)}}
    for check_mode in (True, False):
        with patch_module_args({**options, "_ansible_check_mode": check_mode}), pytest.raises(SystemExit):
            certificate_files.main()
        assert json.loads(capfd.readouterr().out)["changed"]
        assert len(list(tmp_path.glob("etcd_certificate_*.prom"))) == (0 if check_mode else 1)
    (tmp_path / "etcd.env").write_text("")
    with patch_module_args(options), pytest.raises(SystemExit):
        certificate_files.main()
    assert not list(tmp_path.glob("*.prom")), "the instance has no certificates any more"


def test_a_group_needs_no_owner(
    capfd: pytest.CaptureFixture[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Owner, "unprivileged", False)
    options = {"path": str(tmp_path), "keys": ["client"], "group": "no-such-group", "group_reads": True}
    with patch_module_args(options), pytest.raises(SystemExit):
        certificate_files.main()
    assert "the group no-such-group does not exist" in json.loads(capfd.readouterr().out)["msg"]


@pytest.mark.parametrize("options", [{"owner": "app"}, {"group": "app"}])
def test_only_root_can_give_files_away(
    capfd: pytest.CaptureFixture[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch, options: dict[str, str]
) -> None:
    monkeypatch.setattr(Owner, "unprivileged", True)
    with patch_module_args({"path": str(tmp_path), "keys": ["client"], **options}), pytest.raises(SystemExit):
        certificate_files.main()
    assert "Set become: true" in json.loads(capfd.readouterr().out)["msg"]
    assert not list(tmp_path.iterdir())


def test_remedies_for_invalid_options_and_missing_permissions(
    capfd: pytest.CaptureFixture[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def call(**options: t.Any) -> dict[str, t.Any]:
        with patch_module_args({"path": str(tmp_path), **options}), pytest.raises(SystemExit):
            certificate_files.main()
        return t.cast("dict[str, t.Any]", json.loads(capfd.readouterr().out))

    def create() -> dict[str, t.Any]:
        monkeypatch.setattr(Owner, "is_missing", lambda _self: False)
        monkeypatch.setattr(Owner, "ids", lambda _self: (os.getuid(), os.getgid()))
        return call(keys=["client"], owner="app", group="app")

    def become() -> dict[str, t.Any]:
        monkeypatch.setattr(Owner, "unprivileged", False)
        return call(keys=["client"], owner="app", group="app")

    for name in ("/etc/ca.crt", "../ca.crt", "tls//ca.crt", ".ca.crt"):
        tried(
            lambda name=name: call(read=[name]),  # type: ignore[misc]
            lambda: call(read=["etcd/ca.crt"]),
            mentions=["etcd/ca.crt"],
        )
    tried(
        lambda: call(files={"ca.crt": None}),
        lambda: call(files={"ca.crt": "-----BEGIN CERTIFICATE-----\n"}),
    )
    monkeypatch.setattr(Owner, "unprivileged", False)
    tried(lambda: call(keys=["client"], owner="app", group="app"), create)
    monkeypatch.setattr(Owner, "unprivileged", True)
    tried(
        lambda: call(keys=["client"], owner="app", group="app"),
        become,
        lambda: call(keys=["client"]),
        mentions=["become: true"],
    )
