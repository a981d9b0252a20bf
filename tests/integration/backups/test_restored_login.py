# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that a restore finds out whether a real snapshot accepts the login, before any data is replaced."""

from __future__ import annotations

import dataclasses
import subprocess
import typing as t
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore import login
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.prepare import prepare_data
from ansible_collections.quorum.etcd.plugins.module_utils._backup.restore.request import RestoreRequest
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ALL_VERSIONS

pytestmark = pytest.mark.modules

PREVIOUS_PASSWORD = "prévious"


@pytest.mark.parametrize("version", ALL_VERSIONS)
def test_a_restore_warns_of_a_login_that_the_backup_rejects(
    clusters: t.Callable[..., Cluster], tmp_path: Path, monkeypatch: pytest.MonkeyPatch, version: str
) -> None:
    cluster = clusters(version).bootstrap(1, ETCD_BCRYPT_COST="4")
    server = cluster.servers["n1"]
    unprotected, protected = str(tmp_path / "unprotected.db"), str(tmp_path / "protected.db")
    for arguments in (
        ("user", "add", f"root:{PREVIOUS_PASSWORD}"),
        ("snapshot", "save", unprotected),
        ("auth", "enable"),
        (f"--user=root:{PREVIOUS_PASSWORD}", "snapshot", "save", protected),
    ):
        subprocess.run([release(version) / "etcdctl", f"--endpoints={server.client_url}", *arguments], check=True)
    request = RestoreRequest(
        Owner.current(),
        service="etcd",
        config_dir=str(tmp_path / "config"),
        data_dir=str(tmp_path / "restored"),
        release=str(release(version)),
        snapshot=protected,
        check_mode=True,
        user="root",
        password="current",
        name="n1",
        peer_urls=(server.peer_url,),
        initial_cluster=cluster.initial_cluster(),
        token="restored",
        bump=1,
        rehearse=True,
    )

    result = prepare_data(request, mock.Mock())
    assert result["rejects_login"]
    assert result["warnings"]
    assert result["users"] == ["root"]

    def rejects(snapshot: str = protected, **changes: t.Any) -> bool:
        return login.rejects_login(snapshot, dataclasses.replace(request, **changes))

    assert rejects(user="created-later", password=PREVIOUS_PASSWORD)
    assert rejects(user="", password="")
    assert not rejects(password=PREVIOUS_PASSWORD, new_password="current")
    assert not rejects(new_password=PREVIOUS_PASSWORD)
    assert not rejects(unprotected)
    assert not rejects(user="", password="", client_cert=str(tmp_path / "not-installed-yet.crt"))
    monkeypatch.setattr(login, "_CRYPT_LIBRARIES", ("libmissing.so",))
    assert not rejects()
