# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the findings about certificates and CAs, with real CA directories."""

from __future__ import annotations

import dataclasses
import datetime as dt
import shutil
from pathlib import Path

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    ObservedCertificate,
    ObservedHost,
    ObservedProcess,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._ansible.hosts import KnownHost, PlayHost
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.ownership_evidence import NamedCluster
from ansible_collections.quorum.etcd.plugins.plugin_utils._controller_state.record_writer import claim
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.collect import CaAccess, build_status
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.status.status import ClusterStatus
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory, Update
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.evidence import TRUST_SETTINGS
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.proxies import Proxy, record_proxy
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._reports.status.observed_hosts import host
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

NOW = dt.datetime.now(dt.timezone.utc)
OLD_VAULT, NEW_VAULT = (VaultLib([("default", VaultSecret(password))]) for password in (b"old", b"new"))


class Project:
    """A CA directory, and a member that trusts the CAs that the directory had at the last ``run_site``."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.spec: dict[str, list[str]] = {}
        self.directory = Directory(str(path), OLD_VAULT)
        self.directory.apply(Update("etcd"), NOW)
        self.run_site()

    def run_site(self) -> None:
        trusts = self.directory.trusts() or {}
        paths = {kind: f"/etc/etcd/tls/{kind}-{trust.digest}.crt" for kind, trust in trusts.items()}
        process = ObservedProcess(7, "/opt/etcd/etcd", {TRUST_SETTINGS[kind]: paths[kind] for kind in trusts}, 1.0)
        files = tuple(ObservedCertificate(paths[kind], trust.text) for kind, trust in trusts.items())
        self.member: ObservedHost = dataclasses.replace(host(1, members=None), process=process, certificates=files)

    def status(self, vault: VaultLib | None = OLD_VAULT) -> ClusterStatus:
        known = KnownHost("etcd1", "etcd", "etcd1")
        members = [PlayHost(known, self.spec, self.member, inventory_file="/project/hosts.yml")]
        cas = CaAccess(lambda _host: str(self.path), lambda _host, path: Directory(path, vault))
        return build_status("etcd", members, {}, cas)

    def codes(self, vault: VaultLib | None = OLD_VAULT) -> list[str]:
        return [finding.code for finding in self.status(vault).findings]

    def check(self, vault: VaultLib = OLD_VAULT) -> None:
        for finding in self.status(vault).findings:
            raise QuorumError(finding.reason, remedy=finding.remedy)


@pytest.fixture
def project(tmp_path: Path) -> Project:
    return Project(tmp_path / ".etcd/pki/etcd")


def test_a_directory_without_a_recorded_id_is_recognized(project: Project, tmp_path: Path) -> None:
    (tmp_path / "hosts.yml").touch()
    claim(str(project.path), NamedCluster(members=("etcd1",), cluster="etcd", inventories=("hosts.yml",)))
    assert project.status().not_checked == ()
    assert project.codes(NEW_VAULT) == ["ca-key-locked"]


def test_further_accepted_cas_are_no_rotation(project: Project) -> None:
    (project.path / "accepted").mkdir()
    (project.path / "accepted/own.crt").write_text(
        certificates.to_pem(certificates.generate_ca("own", NOW).certificate)
    )
    project.run_site()
    assert (project.codes(), project.status().not_checked) == ([], ())


def test_a_rotation_is_unfinished_until_the_members_have_dropped_the_previous_ca(project: Project) -> None:
    project.directory.apply(Update("etcd", replace=True), NOW)
    assert project.codes() == ["ca-rotation-unfinished"]
    project.directory.apply(Update("etcd", forget=True), NOW)
    project.run_site()

    def finish() -> None:
        (project.path / "previous-ca.crt").unlink()
        assert project.codes() == ["ca-rotation-unfinished"]
        project.run_site()
        project.check()

    tried(project.check, finish, mentions=["previous-ca.crt", "quorum.etcd.site"])


def test_remedy_for_keys_that_a_rekey_has_missed(project: Project) -> None:
    (finding,) = project.status(NEW_VAULT).findings
    keys = [project.path / "ca.key", project.path / "peer-ca.key"]
    assert finding.code == "ca-key-locked"
    assert all(str(key) in finding.reason for key in keys)

    def rekey() -> None:
        for key in keys:
            key.write_bytes(NEW_VAULT.encrypt(OLD_VAULT.decrypt(key.read_bytes())))
        project.check(NEW_VAULT)

    tried(lambda: project.check(NEW_VAULT), rekey, mentions=["ansible-vault rekey"])


def test_keys_are_not_checked_without_a_vault_password(project: Project) -> None:
    assert project.codes(None) == []
    assert "vault password" in project.status(None).not_checked[0].reason


@pytest.mark.parametrize("content", ["nothing", "other CAs", "damaged"])
def test_a_directory_without_the_members_cas_is_not_checked(project: Project, content: str) -> None:
    shutil.rmtree(project.path)
    if content != "nothing":
        project.directory.apply(Update("etcd"), NOW)
    if content == "damaged":
        (project.path / "ca.crt").write_text("<<<<<<< HEAD")
    status = project.status(NEW_VAULT)
    assert not status.findings
    assert str(project.path) in status.not_checked[0].reason
    assert project.path.exists() == (content != "nothing")


def test_the_directory_of_a_cluster_whose_name_was_taken_is_found(project: Project) -> None:
    project.path.rename(f"{project.path}-2")
    Directory(str(project.path)).apply(Update("etcd"), NOW)
    (finding,) = project.status(NEW_VAULT).findings
    assert "etcd-2/ca.key" in finding.reason


@pytest.mark.parametrize(("days_left", "code"), [(-1, "certificate-expired"), (29, "certificate-expiring")])
def test_remedy_for_a_certificate_at_its_end(project: Project, days_left: int, code: str) -> None:
    authority, member = project.directory.authority("ca", NOW), project.member
    public_key = certificates.make_key()[1]
    text = certificates.sign(authority, public_key, ["etcd1"], NOW)
    later = certificates.not_after(certificates.read_certificates(text)[0]) - dt.timedelta(days=days_left)

    def check_with(certificate: str) -> None:
        files = (*member.certificates, ObservedCertificate("/server.crt", certificate, ("cert-file",)))
        project.member = dataclasses.replace(member, certificates=files, clock=later.timestamp())
        assert project.codes() in ([], [code])
        project.check()

    renewed = certificates.sign(authority, public_key, ["etcd1"], later)
    tried(lambda: check_with(text), lambda: check_with(renewed), mentions=["quorum.etcd.site"])


def test_remedies_for_missing_keys(project: Project) -> None:
    key = project.path / "peer-ca.key"
    content = key.read_bytes()
    key.unlink()
    (finding,) = project.status().findings
    assert (finding.code, str(key) in finding.reason) == ("ca-key-missing", True)

    def copy_back() -> None:
        key.write_bytes(content)
        project.check()

    def rotate() -> None:
        key.unlink()
        project.directory.apply(Update("etcd", replace=True), NOW)
        assert "ca-key-missing" not in project.codes()

    tried(project.check, copy_back, rotate, mentions=["etcd_tls_new_authority"])


def test_cas_in_a_variable_need_no_keys(project: Project) -> None:
    texts = {name: project.directory.read(name) for name in ("ca.crt", "peer-ca.crt")}
    cas = CaAccess(lambda _host: "", lambda _host, path: Directory(path, texts=texts))
    status = build_status("etcd", [PlayHost(KnownHost("etcd1", "etcd", "etcd1"), {}, project.member)], {}, cas)
    assert (status.findings, status.not_checked) == ((), ())


def test_the_run_that_revokes_names_a_recorded_proxy(project: Project) -> None:
    record_proxy(project.directory, Proxy("app1", "etcd-proxy", "hosts.yml"), frozenset())
    assert project.codes() == []
    project.spec = {"revoked_certificates": ["01"]}
    assert project.codes() == ["proxy-lacks-revocations"]
