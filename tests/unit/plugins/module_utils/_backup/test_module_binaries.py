# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The binaries and the connection that follow from the options of a module."""

from __future__ import annotations

import typing as t
from pathlib import Path

import pytest
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ansible_collections.quorum.etcd.plugins.module_utils._backup.module_binaries import (
    connected_binaries,
    module_binaries,
)
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.binaries import Binaries
from ansible_collections.quorum.etcd.plugins.module_utils._backup.snapshot.files import SnapshotError
from ansible_collections.quorum.etcd.plugins.module_utils._backup.source_member import SourceMember
from ansible_collections.quorum.etcd.plugins.module_utils._module_support.argspec import (
    ArgumentSpec,
    backups_spec,
    connection_spec,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._backup.fake_system import write_script
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def params_for(**options: t.Any) -> dict[str, t.Any]:
    spec = ArgumentSpec({}, connection_spec(), backups_spec())
    return dict(ArgumentSpecValidator(**spec).validate(options).validated_parameters)


def binaries_for(**options: t.Any) -> Binaries:
    return module_binaries(params_for(**options))


def test_binaries_that_are_not_in_path_must_be_named(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("PATH", str(tmp_path / "bin"))
    tried(binaries_for, lambda: binaries_for(programs=str(tmp_path)))
    write_script(tmp_path / "bin/etcdctl", "")
    assert binaries_for().directory == str(tmp_path / "bin")
    assert binaries_for(programs=str(tmp_path)).directory == str(tmp_path)


@pytest.mark.parametrize(("client_key", "key_file"), [("/client.key", "/client.key"), (None, "/client.pem")])
def test_etcdctl_gets_the_connection_options(client_key: str | None, key_file: str) -> None:
    found = binaries_for(
        programs="/bin", endpoints=["https://n1:2379"], client_cert="/client.pem", client_key=client_key
    )
    assert found.connection == {
        "ETCDCTL_ENDPOINTS": "https://n1:2379",
        "ETCDCTL_CERT": "/client.pem",
        "ETCDCTL_KEY": key_file,
    }


@pytest.mark.parametrize(("second_url", "is_allowed"), [("https://n1:2379", False), ("http://n1:2379", True)])
def test_all_endpoints_decide_where_etcdctl_logs_in(
    monkeypatch: pytest.MonkeyPatch, second_url: str, is_allowed: bool
) -> None:
    monkeypatch.setattr(
        f"{module_binaries.__module__}.choose_source_member", lambda urls, _connect: SourceMember(urls[0])
    )
    endpoints = ["http://127.0.0.1:2379", second_url]
    params = params_for(programs="/bin", endpoints=endpoints, user="root", password="sesame")
    for binaries in (module_binaries(params), connected_binaries({**params, "moment": None})):
        assert binaries.may_connect_to("http://192.0.2.12:2379") == is_allowed


def test_an_instance_provides_the_binaries_and_the_connection_but_not_the_login(tmp_path: Path) -> None:
    (tmp_path / "release").mkdir()
    (tmp_path / "etcdctl.env").write_text("ETCDCTL_ENDPOINTS=https://n1:2379\n")
    found = binaries_for(config_dir=str(tmp_path), endpoints=["https://other:2379"], user="root", password="sesame")
    assert (found.directory, found.endpoint) == (str(tmp_path / "release"), "https://n1:2379")
    assert found.connection["ETCDCTL_PASSWORD"] == "sesame"
    assert binaries_for(config_dir=str(tmp_path), programs="/named").directory == "/named"


def test_etcdctl_3_4_gets_both_variables_for_unverified_tls() -> None:
    variables = binaries_for(programs="/bin", endpoints=["https://n1:2379"], validate_certs=False).connection
    assert (variables["ETCDCTL_INSECURE_SKIP_TLS_VERIFY"], variables["ETCDCTL_INSECURE_TRANSPORT"]) == ("true", "false")


def test_a_certificate_error_in_the_log_of_etcdctl_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    log = '{"error":"x509: certificate signed by unknown authority"}\nError: context deadline exceeded'
    monkeypatch.setattr(Binaries, "_run", lambda *_words, **_options: (1, "null", log))
    with pytest.raises(SnapshotError, match="unknown authority"):
        Binaries("/nowhere").run_etcdctl("endpoint", "status")
    assert Binaries("/nowhere").run_etcdctl("endpoint", "hashkv", endpoint="u1,u2") is None, (
        "the snapshot is still kept"
    )
