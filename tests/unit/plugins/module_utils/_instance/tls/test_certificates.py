# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import codecs
import os
import pwd
from pathlib import Path

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._instance.tls import certificates
from ansible_collections.quorum.etcd.plugins.module_utils._instance.tls.certificates import (
    Reader,
    find_read_obstacle,
    observed_certificates,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions

BLOCK = "-----BEGIN CERTIFICATE-----\nMA==\n-----END CERTIFICATE-----\n"


@pytest.mark.parametrize("mode", [0o000, 0o640])
def test_files_that_the_server_cannot_read_are_a_problem(tmp_path: Path, mode: int) -> None:
    """Servers read certificates again for each connection, and the next restart would fail."""
    path = tmp_path / "tls/ca-0123456789ab.crt"
    path.parent.mkdir()
    path.write_text("")
    path.chmod(0o644)
    owner = Reader(os.getuid() + 1, frozenset())
    (found,) = observed_certificates([], str(tmp_path), str, owner)
    assert not found.problem
    path.chmod(mode)
    (found,) = observed_certificates([], str(tmp_path), str, owner)
    assert mentions(found.problem, "mode", str(path)) or not os.access(path, os.R_OK)
    (found,) = observed_certificates([], str(tmp_path), str, None)
    assert not found.problem or mode == 0


def test_a_private_key_in_a_certificate_file_stays_on_the_host(tmp_path: Path) -> None:
    path = tmp_path / "both.pem"
    path.write_text(f"{BLOCK}-----BEGIN EC PRIVATE KEY-----\nsecret\n-----END EC PRIVATE KEY-----\n")
    (found,) = observed_certificates([{"ETCD_CERT_FILE": str(path)}], str(tmp_path), str)
    assert found.text == f"{BLOCK}(private key)\n"


def test_a_named_pipe_does_not_block_the_observation(tmp_path: Path) -> None:
    (tmp_path / "tls").mkdir()
    os.mkfifo(tmp_path / "tls/server.crt")
    (found,) = observed_certificates([], str(tmp_path), str)
    assert "regular file" in found.problem


def test_a_long_file_of_trusted_cas_is_returned_for_comparison(tmp_path: Path) -> None:
    (tmp_path / "tls").mkdir()
    (tmp_path / "tls/ca-0123456789ab.crt").write_text(BLOCK * 1000)
    (found,) = observed_certificates([], str(tmp_path), str)
    assert found.text == BLOCK * 1000


@pytest.mark.parametrize(
    "data", [b"\x30\x82\x01\x0a", BLOCK.encode("utf-16"), codecs.BOM_UTF8 + BLOCK.encode(), b"  " + BLOCK.encode()]
)
def test_a_file_that_is_not_plain_pem_is_a_problem(tmp_path: Path, data: bytes) -> None:
    path = tmp_path / "company.crt"
    path.write_bytes(data)
    environment = {"ETCD_TRUSTED_CA_FILE": str(path)}
    (found,) = observed_certificates([environment], str(tmp_path), str)
    assert mentions(found.problem, "PEM", "openssl x509")
    path.write_bytes("# Büro\r\n".encode("latin-1") + BLOCK.encode())
    (found,) = observed_certificates([environment], str(tmp_path), str)
    assert not found.problem


def test_a_user_that_does_not_exist_yet_cannot_read_a_private_key(tmp_path: Path) -> None:
    tmp_path.chmod(0o755)
    key = tmp_path / "company.key"
    key.write_text("")
    key.chmod(0o600)
    (tmp_path / "company.crt").write_text(BLOCK)
    environment = {"ETCD_CERT_FILE": str(tmp_path / "company.crt"), "ETCD_KEY_FILE": str(key)}
    (found,) = observed_certificates([environment], str(tmp_path / "etcd"), str, None)
    assert found.obstacle


def test_groups_of_a_directory_service_count(monkeypatch: pytest.MonkeyPatch) -> None:
    """The list of all groups often lacks them."""
    user = pwd.getpwuid(os.getuid())
    monkeypatch.setattr(os, "getgrouplist", lambda name, gid: [gid, 70001] if name == user.pw_name else [])
    assert Reader.named(user.pw_name) == Reader(user.pw_uid, frozenset({user.pw_gid, 70001}))


@pytest.mark.parametrize(
    ("modes", "reader", "reads"),
    [
        ((0o755, 0o644), Reader(7, frozenset()), ""),
        ((0o700, 0o644), Reader(7, frozenset()), "ssl"),
        ((0o750, 0o640), Reader(7, frozenset({os.getgid()})), ""),
        ((0o750, 0o600), Reader(7, frozenset({os.getgid()})), "key.pem"),
        ((0o000, 0o000), Reader(0, frozenset()), ""),
    ],
)
def test_the_path_that_blocks_a_user_is_named(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, modes: tuple[int, int], reader: Reader, reads: str
) -> None:
    """Units of root have the capability to read all files."""
    monkeypatch.setattr(certificates, "_ancestors", lambda path: [os.path.dirname(path)] if "/ssl/" in path else [])
    path = tmp_path / "ssl/key.pem"
    path.parent.mkdir()
    path.touch()
    (tmp_path / "link.pem").symlink_to(path)
    path.chmod(modes[1])
    path.parent.chmod(modes[0])
    for named in (path, tmp_path / "link.pem"):
        problem = find_read_obstacle(str(named), reader)
        assert Path(problem.partition(" ")[0]).name == reads
    path.parent.chmod(0o700)


def test_certificates_of_another_tool_in_the_same_directory_keep_their_owner(tmp_path: Path) -> None:
    path = tmp_path / "tls/server.crt"
    path.parent.mkdir()
    path.write_text(BLOCK)
    path.chmod(0o640)
    environment = {"ETCD_TRUSTED_CA_FILE": str(path)}
    (certificate,) = observed_certificates([environment], str(tmp_path), str, Reader(0, frozenset()))
    assert not certificate.problem


@pytest.mark.skipif(os.geteuid() != 0, reason="needs root")
@pytest.mark.parametrize(("link_owner", "is_read"), [(0, True), (65534, False)])
def test_root_follows_no_link_of_another_user_to_its_own_files(link_owner: int, is_read: bool, tmp_path: Path) -> None:
    secret, link = tmp_path / "secret", tmp_path / "ca.crt"
    secret.write_text("only for root")
    link.symlink_to(secret)
    os.lchown(link, link_owner, -1)

    (observed,) = observed_certificates([{"ETCD_TRUSTED_CA_FILE": str(link)}], str(tmp_path / "config"), str)

    assert ("only for root" in observed.text) == is_read
