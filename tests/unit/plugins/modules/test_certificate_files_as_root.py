# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Root manages certificates in directories that a service or an application can change."""

from __future__ import annotations

import datetime as dt
import fcntl
import json
import os
import pwd
import stat
import typing as t
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._instance.tls.certificates import (
    Reader,
    observed_certificates,
)
from ansible_collections.quorum.etcd.plugins.module_utils._machine.service_user import Owner
from ansible_collections.quorum.etcd.plugins.modules import certificate_files
from ansible_collections.quorum.etcd.plugins.plugin_utils._tls import certificates
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files to other users")

SERVICE, OTHER = "daemon", "nobody"
CA_FILE = "ca-0123456789ab.crt"

Call = t.Callable[..., t.Dict[str, t.Any]]


@pytest.fixture
def call(capfd: pytest.CaptureFixture[str]) -> Call:
    def run(path: Path, *, check_mode: bool = False, **options: t.Any) -> dict[str, t.Any]:
        arguments = {"path": str(path), "owner": SERVICE, "_ansible_check_mode": check_mode, **options}
        with patch_module_args(arguments), pytest.raises(SystemExit):
            certificate_files.main()
        return t.cast("dict[str, t.Any]", json.loads(capfd.readouterr().out))

    return run


def give(path: Path, user: str) -> Path:
    account = pwd.getpwnam(user)
    os.lchown(path, account.pw_uid, account.pw_gid)
    return path


def directory_of(user: str, path: Path) -> Path:
    path.mkdir()
    return give(path, user)


def access(path: Path) -> tuple[str, int]:
    return Owner.of(path.stat()).user, stat.S_IMODE(path.stat().st_mode)


def test_root_takes_over_the_files_that_a_release_gave_to_the_service(call: Call, tmp_path: Path) -> None:
    pytest.importorskip("cryptography", reason="only the controller needs it, to make a certificate")
    tls, now = directory_of(SERVICE, tmp_path / "tls"), dt.datetime.now(dt.timezone.utc)
    public_key = call(tls, keys=["server"])["public_keys"]["server"]
    authority = certificates.generate_ca("etcd", now)
    signed = certificates.sign(authority, public_key, ["etcd1"], now)
    call(tls, files={"server.crt": signed, CA_FILE: certificates.to_pem(authority.certificate)})
    contents = {path.name: path.read_text() for path in tls.iterdir()}

    def observe() -> set[tuple[str, str]]:
        found = observed_certificates([], str(tmp_path), str, Reader.named(SERVICE))
        return {(file.problem, file.unsafe) for file in found}

    assert observe() == {("", f"{tls} belongs to the user {SERVICE}")}
    planned = call(tls, keys=["server"], read_only=True, check_mode=True)
    assert access(tls / "server.key") == (SERVICE, 0o600)
    with (tls / CA_FILE).open("a") as still_open:
        assert call(tls, keys=["server"], read_only=True)["actions"] == planned["actions"]
        still_open.write("another CA")
    assert {path.name: path.read_text() for path in tls.iterdir()} == contents
    assert {path.name: access(path) for path in (tls, *tls.iterdir())} == {
        "tls": ("root", 0o755),
        "server.key": ("root", 0o640),
        "server.crt": ("root", 0o644),
        CA_FILE: ("root", 0o644),
    }
    assert (tls / "server.key").stat().st_gid == pwd.getpwnam(SERVICE).pw_gid
    assert observe() == {("", "")}
    assert not call(tls, keys=["server"], read_only=True)["changed"]
    give(tls / CA_FILE, SERVICE)
    assert ("", f"{tls / CA_FILE} belongs to the user {SERVICE}") in observe()


@pytest.mark.parametrize("check_mode", [False, True])
def test_a_members_directory_of_another_user_is_refused(call: Call, tmp_path: Path, check_mode: bool) -> None:
    tls = directory_of(OTHER, tmp_path / "tls")
    assert f"belongs to the user {OTHER}" in call(tls, keys=["server"], read_only=True, check_mode=check_mode)["msg"]
    assert not list(tls.iterdir())


@pytest.mark.parametrize("options", [{"keys": ["client"]}, {"absent": ["client.key"]}, {"files": {"ca.crt": "x"}}])
@pytest.mark.parametrize("below", ["", "deeper"])
def test_a_link_to_another_applications_directory_is_refused(
    call: Call, tmp_path: Path, options: dict[str, t.Any], below: str
) -> None:
    victim = tmp_path / "other" / below
    call(victim, keys=["client"], owner=OTHER)
    link = directory_of(SERVICE, tmp_path / "app") / "etcd"
    link.symlink_to(tmp_path / "other")
    give(link, SERVICE)
    assert mentions(call(link / below, **options)["msg"], str(link), "link", SERVICE)
    assert {path.name: access(path) for path in victim.iterdir()} == {"client.key": (OTHER, 0o600)}


def test_a_link_in_the_name_of_a_file_is_refused(call: Call, tmp_path: Path) -> None:
    (tmp_path / "other").mkdir()
    application = directory_of(SERVICE, tmp_path / "app")
    link = application / "etcd"
    link.symlink_to(tmp_path / "other")
    give(link, SERVICE)

    def write() -> dict[str, t.Any]:
        return call(application, files={"etcd/ca.crt": "x"})

    def without_link() -> dict[str, t.Any]:
        assert not list((tmp_path / "other").iterdir())
        link.unlink()
        return write()

    tried(
        write,
        without_link,
        lambda: call(tmp_path / "other", files={"ca.crt": "x"}),
    )


@pytest.mark.parametrize("owner", ["root", SERVICE])
def test_links_of_root_and_links_to_the_users_own_directory_work(call: Call, tmp_path: Path, owner: str) -> None:
    target = directory_of(owner, tmp_path / "certificates")
    link = directory_of(SERVICE, tmp_path / "app") / "etcd"
    link.symlink_to("../certificates")
    give(link, owner)
    assert "PUBLIC KEY" in call(link, keys=["client"], files={"new/ca.crt": "x"})["public_keys"]["client"]
    assert access(target / "client.key") == (SERVICE, 0o600)
    assert not call(link, keys=["client"], files={"new/ca.crt": "x"})["changed"]


def test_a_key_that_was_moved_into_place_is_not_given_away(call: Call, tmp_path: Path) -> None:
    """The owner of a directory can rename what is in it, without being able to read it."""
    path = directory_of(SERVICE, tmp_path / "app") / "etcd"
    call(path, keys=["client"], owner=OTHER)

    def without_key() -> dict[str, t.Any]:
        assert access(path / "client.key") == (OTHER, 0o600)
        (path / "client.key").unlink()
        return call(path, keys=["client"])

    tried(lambda: call(path, keys=["client"]), without_key)


def test_an_application_cannot_choose_where_metrics_are_written(call: Call, tmp_path: Path) -> None:
    pytest.importorskip("cryptography", reason="only the controller needs it, to make a certificate")
    application = directory_of(SERVICE, tmp_path / "app")
    (application / "backup.json").write_text(json.dumps({"cluster": "a", "metrics": str(tmp_path), "every": 60}))
    authority = certificates.generate_ca("etcd", dt.datetime.now(dt.timezone.utc))
    assert call(application / "tls", files={"server.crt": certificates.to_pem(authority.certificate)})["changed"]
    assert not list(tmp_path.glob("*.prom"))


def test_a_lock_on_the_directory_itself_blocks_nothing(call: Call, tmp_path: Path) -> None:
    """Every user can take that lock."""
    descriptor = os.open(tmp_path, os.O_RDONLY)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        assert call(tmp_path, keys=["client"])["changed"]
    finally:
        os.close(descriptor)


def test_a_replaced_key_in_an_applications_directory_belongs_to_the_application(call: Call, tmp_path: Path) -> None:
    pytest.importorskip("cryptography", reason="only the controller needs it, to make a certificate")
    path, now = directory_of(SERVICE, tmp_path / "app"), dt.datetime.now(dt.timezone.utc)
    call(path, keys=["client"])
    public_key = call(path, keys=["client"], replace_keys=["client"])["public_keys"]["client"]
    signed = certificates.sign(certificates.generate_ca("etcd", now), public_key, ["app"], now)
    call(path, keys=["client"], replace_keys=["client"], files={"client.crt": signed})
    assert certificates.is_pair(signed, (path / "client.key").read_text())
    assert {file.name: access(file) for file in path.iterdir()} == {
        "client.key": (SERVICE, 0o600),
        "client.crt": (SERVICE, 0o644),
    }
