# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test how a gRPC proxy in the user's own play gets the revocation list, with the real module for the files."""

from __future__ import annotations

import base64
import contextlib
import shlex
import shutil
import subprocess
import typing as t
from pathlib import Path

import pytest
from cryptography import x509

from ansible_collections.quorum.etcd.plugins.action.proxy_revocations import ActionModule
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, Problem, Refused
from ansible_collections.quorum.etcd.plugins.plugin_utils._reports.findings.revocations import diagnose_own_proxies
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates, known_directories
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.directory import Directory, Update
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.inspection import CaState
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.proxies import read_proxies
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls.record import read_revocations, record_revocations
from ansible_collections.quorum.etcd.tests.unit.plugins.action.application import (
    NOW,
    Application,
    Plugin,
    Result,
    application,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._tls.foreign_certificates import (
    authority_with,
    rsa_key,
)

__all__ = ["application"]  # a fixture


class ProxyPlugin(ActionModule, Plugin):
    """The action of the role proxy, with the same connection to this machine as client_certificate."""


class Play:
    """The tasks of the role ``proxy``, for a host that has its CA file from an earlier run."""

    def __init__(self, application: Application, project: Path, run_directory: Path) -> None:
        self.application, self.run_directory = application, run_directory
        self.directory = Directory(str(project / ".etcd/pki/etcd"))
        self.list_path = project / "revocations/quorum-revoked.crl"
        self.hostvars: dict[str, Result] = {"app1": {"inventory_dir": str(project)}, "etcd1": {}}
        application.variables.update(hostvars=self.hostvars, inventory_file=f"{project}/hosts.yml")
        application.authority = Path(self.directory.path)
        application.change()
        application.run()
        self.end_run()

    def end_run(self) -> None:
        for note in self.run_directory.iterdir():
            note.unlink()

    def act(self, *, check_mode: bool = False, **arguments: t.Any) -> Result:
        variables = self.application.variables
        return ProxyPlugin(self.application, {}, variables, check_mode=check_mode).act(arguments, variables)

    def install(self, *, own_list: str = "", check_mode: bool = False) -> Result:
        files: list[Result] = [{"item": f"{self.application.path}/ca.crt"}, {"item": own_list or str(self.list_path)}]
        for file in files:
            with contextlib.suppress(FileNotFoundError):
                file["content"] = base64.b64encode(Path(file["item"]).read_bytes()).decode()
        directory = str(self.list_path.parent)
        return self.act(step="install", directory=directory, own_list=own_list, files=files, check_mode=check_mode)

    def run(self, *, own_list: str = "", check_mode: bool = False) -> Result:
        installed = self.install(own_list=own_list, check_mode=check_mode)
        recorded = {name: installed[name] for name in ("authorities", "serial_numbers")}
        assert self.act(step="record", service="etcd-proxy", check_mode=check_mode, **recorded) == {"changed": False}
        self.end_run()
        return installed

    def remove(self) -> None:
        self.act(step="record", service="etcd-proxy", authorities=[], serial_numbers=[])

    def read_list(self) -> set[int]:
        return {entry.serial_number for entry in x509.load_der_x509_crl(self.list_path.read_bytes())}

    def diagnose(self) -> list[Problem]:
        directory = self.directory
        state = CaState(path=directory.path, revoked=read_revocations(directory), proxies=read_proxies(directory))
        return list(diagnose_own_proxies("etcd", [], state))


@pytest.fixture
def play(application: Application, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Play:
    (tmp_path / "run").mkdir()
    monkeypatch.setattr(known_directories, "ansible_setting", lambda _name: str(tmp_path / "run"))
    return Play(application, tmp_path, tmp_path / "run")


def test_a_proxy_is_named_from_a_revocation_until_its_play_has_run(play: Play) -> None:
    first = play.run()
    assert (first["changed"], first["revocation_list"], play.diagnose()) == (False, "", [])
    record_revocations(play.directory, ["01"])
    (found,) = play.diagnose()
    assert found.code == "proxy-lacks-revocations"
    assert mentions(found.reason, "etcd-proxy", "app1", "01")

    assert play.run(check_mode=True)["changed"]
    assert (play.list_path.exists(), play.diagnose()) == (False, [found])
    assert play.install()["changed"]
    assert play.diagnose() == [found], "the proxy has not restarted yet"
    assert play.run()["revocation_list"] == str(play.list_path)
    assert (play.read_list(), play.diagnose()) == ({1}, [])


def test_only_other_serial_numbers_are_a_change(play: Play) -> None:
    record_revocations(play.directory, ["01"])
    assert not play.application.run()["changed"], "applications do not restart for a revocation"
    assert play.run()["changed"]
    content = play.list_path.read_bytes()
    play.application.change(replace=True)
    Path(play.directory.path, "ca.key").unlink()
    assert (play.run()["changed"], play.list_path.read_bytes()) == (False, content)
    record_revocations(play.directory, ["02"])
    with pytest.raises(InvalidInput, match=r"ca\.key"):
        play.run()


def test_an_outdated_clone_revokes_more_but_never_less(play: Play) -> None:
    record_revocations(play.directory, ["01"])
    play.run()
    shutil.rmtree(Path(play.directory.path, "revoked"))
    assert play.run()["revocation_list"] == str(play.list_path)
    record_revocations(play.directory, ["02"])
    play.run()
    assert play.read_list() == {1, 2}


def test_a_damaged_list_is_written_again(play: Play) -> None:
    record_revocations(play.directory, ["01"])
    play.run()
    play.list_path.write_text("damaged")
    assert (play.run()["changed"], play.read_list()) == (True, {1})


def test_a_job_without_a_record_uses_the_variable_of_the_members(play: Play, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Directory, "is_kept", False)
    of_ca = f"{play.directory.for_clients()[0].serial_number:X}"
    play.hostvars["etcd1"]["etcd_revoked_certificates"] = ["01", of_ca]
    play.run()
    assert (play.read_list(), read_proxies(play.directory)) == ({1}, ())


def test_the_proxys_ca_selects_the_cluster(play: Play, tmp_path: Path) -> None:
    staging = Directory(f"{play.directory.path}-2")
    staging.apply(Update("etcd"), NOW)
    record_revocations(play.directory, ["01"])
    record_revocations(staging, ["02"])
    shutil.copy(f"{staging.path}/ca.crt", tmp_path / "app/ca.crt")
    play.run()
    assert (play.read_list(), read_proxies(play.directory), len(read_proxies(staging))) == ({2}, (), 1)


@pytest.mark.parametrize("source", ["the members' variable", "the host's variable", "an earlier task"])
def test_a_directory_elsewhere_is_found(play: Play, tmp_path: Path, source: str) -> None:
    record_revocations(play.directory, ["01"])
    moved = str(Path(play.directory.path).rename(tmp_path / "elsewhere"))
    (warning,) = play.run()["warnings"]
    assert mentions(warning, "etcd_tls_dir")
    if source == "an earlier task":
        play.application.run(authority=moved)
    else:
        variables = play.hostvars["etcd1"] if source == "the members' variable" else play.application.variables
        variables["etcd_tls_dir"] = moved
    assert "warnings" not in play.run()
    assert (play.read_list(), len(read_proxies(Directory(moved)))) == ({1}, 1)


def test_a_proxy_of_a_cluster_with_own_certificates_is_left_alone(play: Play, tmp_path: Path) -> None:
    record_revocations(play.directory, ["01"])
    (tmp_path / "app/ca.crt").write_text(certificates.to_pem(authority_with(rsa_key()).certificate))
    assert play.run() == {"changed": False, "revocation_list": "", "authorities": [], "serial_numbers": []}


def test_the_users_own_list_must_have_all_revocations(play: Play, tmp_path: Path) -> None:
    own_list = tmp_path / "own.crl"
    own_list.write_text(certificates.sign_revocation_list(play.directory.authority("ca", NOW), ["01"], NOW))
    record_revocations(play.directory, ["01"])
    assert play.run(own_list=str(own_list))["revocation_list"] == ""
    assert not play.diagnose()
    record_revocations(play.directory, ["02"])
    with pytest.raises(Refused) as refused:
        play.run(own_list=str(own_list))
    assert [refusal["code"] for refusal in refused.value.details["refusals"]] == ["revocation-ineffective"]
    play.run()
    assert play.read_list() == {1, 2}


def test_a_proxy_that_is_gone_can_be_forgotten(play: Play) -> None:
    play.run()
    play.application.variables["inventory_file"] = "staging.yml"
    play.run()
    record_revocations(play.directory, ["01"])
    play.remove()
    (found,) = play.diagnose()
    assert mentions(found.reason, "hosts.yml")
    subprocess.run(shlex.split(found.remedy.split("`")[1]), check=True)
    assert not play.diagnose()


def test_a_damaged_description_hides_no_proxy(play: Play) -> None:
    play.run()
    (description,) = Path(play.directory.path).glob("proxies/*/proxy.json")
    description.write_text("<<<<<<<")
    record_revocations(play.directory, ["01"])
    (found,) = play.diagnose()
    assert "app1" in found.reason
