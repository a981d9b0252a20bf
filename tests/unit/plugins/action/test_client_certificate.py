# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The plugin with the real module, in directories of this machine."""

from __future__ import annotations

import datetime as dt
import os
import re
import shutil
import stat
from pathlib import Path

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret
from cryptography import x509
from cryptography.x509.oid import ExtendedKeyUsageOID

from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership_evidence import NamedCluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.record_writer import claim
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.application import validate_names
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory, Update
from ansible_collections.quorum.etcd.tests.unit.plugins.action.application import (
    NOW,
    Application,
    Plugin,
    Result,
    application,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

__all__ = ["application"]  # a fixture


def test_a_certificate_is_issued_only_once(application: Application) -> None:
    planned = application.run(check_mode=True)
    assert not application.path.exists()
    result = application.run()
    assert result["actions"] == planned["actions"] == ["create client.key", "write ca.crt", "write client.crt"]
    assert result["changed"]
    assert "PRIVATE" not in str(result)

    own = application.certificate()
    assert not own.subject, "the JSON gateway would take it for a user"
    assert certificates.subject_alt_names(own) == {"app1"}
    assert list(own.extensions.get_extension_for_class(x509.ExtendedKeyUsage).value) == [
        ExtendedKeyUsageOID.CLIENT_AUTH
    ]
    modes = {one.name: stat.S_IMODE(one.stat().st_mode) for one in (application.path, *application.path.iterdir())}
    assert modes == {"app": 0o755, "ca.crt": 0o644, "client.crt": 0o644, "client.key": 0o600}

    again = application.run()
    assert (again["changed"], again["actions"], again["diff"], application.calls) == (False, [], [], 1)


@pytest.mark.parametrize(
    ("arguments", "reason"),
    [
        ({"user": "app"}, "user"),
        ({"names": ["app1", "192.0.2.7"]}, "192.0.2.7"),
    ],
)
def test_changed_options_reissue_the_certificate(application: Application, arguments: Result, reason: str) -> None:
    application.run()
    key = (application.path / "client.key").read_text()
    result = application.run(**arguments)
    assert mentions(result["reason"], "client.crt", reason)
    assert (application.path / "client.key").read_text() == key
    assert certificates.common_name(application.certificate()) == arguments.get("user", "")
    assert not application.run(**arguments)["changed"]
    assert mentions(application.run(user="another")["reason"], "client.crt", "user")


def test_a_certificate_is_renewed_at_half_of_its_lifetime(application: Application) -> None:
    application.change(NOW - dt.timedelta(days=800), replace=True)
    application.run()
    key = certificates.make_key()[1]
    authority = Directory(str(application.authority)).authority("ca", NOW)
    for age, reason in ((500, "client.crt does not fit its key"), (600, "client.crt expires on ")):
        old = certificates.sign(authority, key, ["app1"], NOW - dt.timedelta(days=age), server=False)
        (application.path / "client.crt").write_text(old)
        assert application.run()["reason"].startswith(reason)
        assert not application.run()["changed"]


def test_a_renewal_waits_for_the_key_of_the_ca(application: Application) -> None:
    application.change(NOW - dt.timedelta(days=1300), replace=True)
    application.run()
    authority = Directory(str(application.authority)).authority("ca", NOW)
    key = certificates.make_key()[1]
    (application.authority / "ca.key").unlink()
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(certificates, "has_key", lambda *_texts: True)
        for age, fails in ((600, False), (1200, True)):
            old = certificates.sign(authority, key, ["app1"], NOW - dt.timedelta(days=age), server=False)
            (application.path / "client.crt").write_text(old)
            result = application.run()
            assert bool(result.get("failed")) == fails
            assert "ca.key is missing" in (result["msg"] if fails else result["warnings"][0])
            assert (application.path / "client.crt").read_text() == old


def test_a_new_ca_replaces_the_certificate_and_the_previous_stays_trusted(application: Application) -> None:
    application.run()
    before = application.certificate("ca.crt")
    application.change(replace=True)
    result = application.run()
    assert mentions(result["reason"], "client.crt", "CA")
    assert mentions(result["warnings"][0], f"{application.authority}/previous-ca.crt")
    assert "warnings" not in application.run()
    present, previous = certificates.read_certificates((application.path / "ca.crt").read_text())
    assert previous == before
    assert certificates.is_named_as_issuer(present, application.certificate())
    (application.authority / "previous-ca.crt").unlink()
    assert application.run()["actions"] == ["write ca.crt"]


@pytest.mark.parametrize("is_certificate_lost", [False, True])
def test_a_new_ca_replaces_the_private_key(application: Application, is_certificate_lost: bool) -> None:
    application.run()
    if is_certificate_lost:
        (application.path / "client.crt").unlink()
    before = application.files()
    application.change(replace=True)
    planned = application.run(check_mode=True)
    assert application.files() == before

    actions = ["stage a new client.key", "replace client.key and client.crt", "write ca.crt"]
    assert application.run()["actions"] == planned["actions"] == actions
    after = application.files()
    assert set(after) == {"ca.crt", "client.crt", "client.key"}
    assert certificates.is_pair(after["client.crt"], after["client.key"])
    assert not certificates.is_pair(after["client.crt"], before["client.key"])
    assert not application.run()["changed"]


def test_the_first_certificate_is_for_the_key_that_the_user_has_provided(application: Application) -> None:
    key = certificates.make_key()[0]
    application.path.mkdir()
    (application.path / "client.key").write_text(key)
    application.run()
    assert certificates.is_pair(application.files()["client.crt"], key)


def test_an_outdated_directory_does_not_bring_a_retired_ca_back(application: Application, tmp_path: Path) -> None:
    application.run()
    before_rotation = str(shutil.copytree(application.authority, tmp_path / "before"))
    application.change(replace=True)
    application.run()
    during_rotation = str(shutil.copytree(application.authority, tmp_path / "during"))
    (application.authority / "previous-ca.crt").unlink()
    application.run()
    assert not application.run(authority=during_rotation)["changed"]
    assert application.run(authority=before_rotation)["failed"]

    def act(authority: str) -> Result:
        options = {"authority": authority, "path": str(application.path)}
        return Plugin(application, options, application.variables, check_mode=False).act({}, application.variables)

    def go_back() -> Result:
        application.run(state="absent")
        return act(before_rotation)

    tried(
        lambda: act(before_rotation),
        lambda: act(str(application.authority)),
        go_back,
        mentions=["state: absent"],
    )


@pytest.mark.long
@pytest.mark.parametrize("lost", ["client.key", "client.crt", "ca.crt"])
def test_an_interrupted_run_is_finished(application: Application, lost: str) -> None:
    application.run()
    (application.path / lost).unlink()
    assert application.run()["changed"]
    assert set(application.files()) == {"ca.crt", "client.crt", "client.key"}
    assert not application.run()["changed"]


def test_files_can_have_the_names_that_kubeadm_uses(application: Application) -> None:
    names: Result = {"file": "apiserver-etcd-client", "ca_file": "etcd/ca.crt"}
    application.run(**names)
    assert set(application.files()) == {"apiserver-etcd-client.crt", "apiserver-etcd-client.key", "etcd/ca.crt"}
    assert application.run(**names, state="absent", check_mode=True)["changed"]
    assert application.run(**names, state="absent", authority=None)["changed"]
    assert not application.files()
    assert not application.run(**names, state="absent", authority=None)["changed"]


def test_the_certificate_and_the_ca_file_need_different_names() -> None:
    tried(
        lambda: validate_names("", ["app1"], "ca.crt", "ca.crt"),
        lambda: validate_names("", ["app1"], "client.crt", "ca.crt"),
        lambda: validate_names("", ["app1"], "ca.crt", "authority.crt"),
        mentions=["ca_file"],
    )


def test_a_group_may_read_the_key(application: Application) -> None:
    application.run()
    group = os.getgid()
    me = Owner.current()
    named: Result = {"owner": me.user, "group": me.group}
    (action,) = application.run(**named)["actions"]
    assert mentions(action, "access", "client.key")
    found = (application.path / "client.key").stat()
    assert (stat.S_IMODE(found.st_mode), found.st_gid) == (0o640, group)
    assert not application.run(**named)["changed"]


def test_the_key_of_the_ca_is_only_needed_to_sign(application: Application) -> None:
    application.run()
    (application.authority / "ca.key").unlink()
    assert not application.run()["changed"]
    for check_mode in (True, False):
        result = application.run(user="app", check_mode=check_mode)
        assert result["failed"]
        assert "ca.key is missing" in result["msg"]


def test_cas_can_come_from_a_variable(application: Application) -> None:
    names = ("ca.crt", "ca.key")
    texts = {name: (application.authority / name).read_text() for name in names}
    application.variables["etcd_tls_authorities"] = texts
    application.authority = Path("/nowhere")
    assert application.run()["changed"]


def test_an_encrypted_key_needs_the_vault_password(application: Application) -> None:
    application.vault = VaultLib([("default", VaultSecret(b"secret"))])
    application.change(replace=True)
    application.vault = None
    assert "--ask-vault-pass" in application.run()["msg"]
    application.vault = VaultLib([("default", VaultSecret(b"secret"))])
    assert application.run()["changed"]


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ({"authority": "/nowhere"}, "/nowhere/ca.crt.*etcd_tls_dir"),
        ({"authority": None}, "authority"),
        ({"names": ["a b"]}, "names: 'a b'"),
        ({"user": "x" * 65}, "user: .*64"),
        ({"file": "ca"}, "ca.crt.*ca_file"),
        ({"file": "../client"}, "'../client'"),
        ({"owner": "no-such-user"}, "no-such-user"),
    ],
)
def test_invalid_options_are_refused_before_anything_is_written(
    application: Application, arguments: Result, message: str
) -> None:
    try:
        result = application.run(**arguments)
        text = result["msg"]
    except Exception as error:  # noqa: BLE001 - Ansible's own check of arguments
        text = str(error)
    assert re.search(message, text)
    assert not application.path.exists()


def test_the_inventory_selects_the_ca_among_clusters_of_one_name(application: Application, tmp_path: Path) -> None:
    """``prod.yml`` and ``staging.yml`` have clusters of the same name, and the play names the default directory."""
    default = tmp_path / ".etcd/pki/etcd"
    authorities = {}
    for name, address in (("etcd", "10.0.0.1"), ("etcd-2", "10.0.1.1")):
        directory = default.with_name(name)
        Directory(str(directory)).apply(Update("etcd"), NOW)
        claim(str(directory), NamedCluster((), (f"{address}:2380",), ("etcd1",), "etcd", (f"{name}.yml",)))
        authorities[address] = (directory / "ca.crt").read_text()
    application.authority = default
    for address, authority in authorities.items():
        application.variables["hostvars"] = {"app1": {}, "etcd1": {"ansible_host": address}}
        assert application.run()["changed"]
        assert application.files()["ca.crt"] == authority
    application.variables["hostvars"] = {"app1": {"ansible_host": "10.0.0.1"}}
    result = application.run()
    assert result["failed"]
    for part in ("10.0.0.1:2380", "10.0.1.1:2380", f"{default}-2"):
        assert part in result["msg"]


def test_a_dry_run_only_passes_without_the_ca_after_a_play_for_the_cluster(application: Application) -> None:
    shutil.rmtree(application.authority)
    assert application.run(check_mode=True)["failed"]
    application.variables["hostvars"] = {"app1": {}, "etcd1": {"__etcd_plans": {}}}
    predicted = application.run(check_mode=True)
    assert (predicted["changed"], predicted.get("failed", False), len(predicted["warnings"])) == (True, False, 1)
    assert application.run()["failed"]
    assert not application.path.exists()
