# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import os

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.model import Supervisor
from ansible_collections.quorum.etcd.plugins.module_utils._instance.start_check import paths
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._instance.start_check.running_member import (
    RunningMember,
    make_certificate,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

TRUNCATED = "-----BEGIN {0}-----\nMIIBAAA=\n-----END {0}-----\n"


@pytest.mark.parametrize("prefix", ["", "PEER_"])
@pytest.mark.parametrize("key_type", ["ec", "ed25519", "rsa:1024"])
def test_files_that_etcd_accepts_are_no_obstacle(member: RunningMember, prefix: str, key_type: str) -> None:
    certificate, key = member.use_certificate(prefix, key_type=key_type)
    authorities = member.write("pki/ca.crt", f"a comment\n{certificate.read_text()}-----BEGIN CERTIFICATE-----\nMII")
    member.environment[f"ETCD_{prefix}TRUSTED_CA_FILE"] = str(authorities)
    assert not member.problems()
    both = (key.read_text() + certificate.read_text()).replace("\n", "\r\n")
    certificate.write_text(both)
    key.write_text(both)
    assert not member.problems()


@pytest.mark.parametrize("prefix", ["", "PEER_"])
def test_a_missing_key_is_an_obstacle(member: RunningMember, prefix: str) -> None:
    _certificate, key = member.use_certificate(prefix)
    moved = key.rename(member.root / "moved.key")
    assert str(key) in member.problems(after_reboot=True)

    def change_setting() -> None:
        key.rename(moved)
        member.environment[f"ETCD_{prefix}KEY_FILE"] = str(moved)

    ways = member.after(lambda: moved.rename(key)), member.after(change_setting)
    tried(member.check, *ways, mentions=[str(key), "key-file"])


@pytest.mark.parametrize(
    ("setting", "content"),
    [
        ("CERT_FILE", ""),
        ("CERT_FILE", TRUNCATED.format("CERTIFICATE")),
        ("KEY_FILE", "a secret"),
        ("KEY_FILE", TRUNCATED.format("EC PRIVATE KEY")),
        ("KEY_FILE", "-----BEGIN ENCRYPTED PRIVATE KEY-----\nMAA=\n-----END ENCRYPTED PRIVATE KEY-----\n"),
        ("CLIENT_CERT_FILE", "-----BEGIN CERTIFICATE-----\n!\n-----END CERTIFICATE-----\n"),
        ("TRUSTED_CA_FILE", ""),
        ("TRUSTED_CA_FILE", "-----BEGIN PRIVATE KEY-----\nMAA=\n-----END PRIVATE KEY-----\n"),
        ("CRL_FILE", "<html>"),
    ],
)
def test_an_unparsable_file_is_an_obstacle(member: RunningMember, setting: str, content: str) -> None:
    member.use_certificate("PEER_")
    path = member.write("pki/damaged", content)
    member.environment.update({"ETCD_PEER_CLIENT_CERT_AUTH": "true", f"ETCD_PEER_{setting}": str(path)})
    assert str(path) in member.problems()
    assert "a secret" not in member.problems()


@pytest.mark.parametrize(
    ("certificate_type", "key_type"), [("ec", "ec"), ("ed25519", "ed25519"), ("ec", "rsa:1024"), ("rsa:1024",) * 2]
)
def test_another_key_is_an_obstacle(member: RunningMember, certificate_type: str, key_type: str) -> None:
    _certificate, key = member.use_certificate("", key_type=certificate_type)
    key.write_text(make_certificate("other", key_type=key_type)[1])
    assert str(key) in member.problems()


def test_an_unreadable_key_is_an_obstacle(member: RunningMember) -> None:
    _certificate, key = member.use_certificate("PEER_")
    key.chmod(0o000)
    tried(member.check, member.after(lambda: key.chmod(0o644)), mentions=[str(key)])


def test_a_closed_directory_is_reported_once(member: RunningMember) -> None:
    directory = member.use_certificate("PEER_")[0].parent
    directory.chmod(0o600)
    assert member.problems().count(str(directory)) == 1
    directory.chmod(0o755)


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can read a file in a closed directory")
def test_a_closed_directory_does_not_hide_an_invalid_key(member: RunningMember) -> None:
    _certificate, key = member.use_certificate("PEER_")
    key.write_text("")
    key.parent.chmod(0o600)
    assert str(key) in member.problems()


def test_without_tls_etcd_loads_only_the_files_for_peers(member: RunningMember) -> None:
    missing = str(member.root / "missing")
    member.environment.update(ETCD_CERT_FILE=missing, ETCD_TRUSTED_CA_FILE=missing, ETCD_PEER_CRL_FILE=missing)
    member.environment["ETCD_PEER_TRUSTED_CA_FILE"] = str(member.write("empty"))
    assert not member.problems()
    member.environment["ETCD_PEER_TRUSTED_CA_FILE"] = missing
    assert missing in member.problems()
    member.environment["ETCD_PEER_AUTO_TLS"] = "true"
    assert not member.problems()


def test_a_managed_file_is_left_to_the_run_that_installs_it(member: RunningMember) -> None:
    name = "etc/etcd/tls/peer-ca-0123456789ab.crt"
    member.environment["ETCD_PEER_TRUSTED_CA_FILE"] = str(member.root / name)
    assert not member.problems(is_dry_run=True)
    install = member.after(lambda: member.write(name, make_certificate("member")[0]), after_reboot=True)
    tried(lambda: member.check(after_reboot=True), install, mentions=["quorum.etcd.site"])


@pytest.mark.parametrize("directory", ["run", "unmounted"])
def test_a_file_that_a_reboot_may_provide_does_not_block_the_reboot(member: RunningMember, directory: str) -> None:
    member.environment["ETCD_PEER_TRUSTED_CA_FILE"] = str(member.root / directory / "ca.crt")
    assert member.problems()
    assert not member.problems(after_reboot=True)


@pytest.mark.parametrize(
    "drop_in",
    [
        "[Service]\nExecStartPre=+/bin/true",
        "[Service]\nAmbientCapabilities=CAP_DAC_READ_SEARCH",
        "[Service]\nUser=root",
        "[Service]\nBindReadOnlyPaths=/etc:{pki}",
        "[Unit]\nWants=fetch-certificates.service",
    ],
)
def test_a_drop_in_may_make_a_file_readable(member: RunningMember, drop_in: str) -> None:
    _certificate, key = member.use_certificate("PEER_")
    key.chmod(0o000)
    member.units["fetch-certificates.service"] = "LoadState=loaded\nActiveState=inactive"
    member.write_drop_in("[Service]\nExecStartPre=/bin/true\n[Unit]\nWants=running.service")
    assert member.problems()
    member.write_drop_in(drop_in.format(pki=key.parent))
    assert not member.problems()


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files to other users")
def test_the_groups_of_a_drop_in_count(member: RunningMember) -> None:
    _certificate, key = member.use_certificate("PEER_")
    os.chown(key, 0, 4321)
    key.chmod(0o640)
    assert member.problems()
    member.write_drop_in("[Service]\nSupplementaryGroups=4321")
    assert not member.problems()


def test_the_permissions_of_a_user_that_the_update_creates_are_unknown(member: RunningMember) -> None:
    member.use_certificate("PEER_")[1].chmod(0o000)
    member.deploy("systemd", user="not-created-yet")
    assert not member.problems()


def test_a_named_pipe_is_not_opened(member: RunningMember) -> None:
    _certificate, key = member.use_certificate("PEER_")
    key.unlink()
    os.mkfifo(key)
    assert not member.problems()


def test_a_relative_path_of_a_procfile_starts_in_its_directory(member: RunningMember) -> None:
    member.deploy("procfile")
    member.environment["ETCD_PEER_TRUSTED_CA_FILE"] = "ca.crt"
    assert str(member.root / "ca.crt") in member.problems()


def test_a_container_reads_the_source_of_its_innermost_volume(member: RunningMember) -> None:
    authorities = member.write("private/pki/ca.crt", make_certificate("member")[0])
    member.deploy("docker", container_mounts=(f"{member.release}:/certs", f"{authorities.parent}:/certs/peer"))
    member.environment["ETCD_PEER_TRUSTED_CA_FILE"] = "/certs/peer/ca.crt"
    (member.root / "private").chmod(0o700)
    assert not member.problems()
    authorities.chmod(0o000)
    assert str(authorities) in member.problems()
    authorities.unlink()
    assert str(authorities) in member.problems()
    authorities.symlink_to("/only/in/the/image")
    assert not member.problems()


def test_a_file_outside_the_volumes_may_be_in_the_image(member: RunningMember) -> None:
    member.deploy("docker")
    member.environment["ETCD_PEER_TRUSTED_CA_FILE"] = "/only/in/the/image"
    assert not member.problems()


def test_a_file_in_the_image_of_an_unmanaged_container_is_not_missing(
    member: RunningMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(paths, "_PROCESS_ROOT", str(member.root / "image"))
    member.write_unit().unlink()
    member.process = dataclasses.replace(member.process, keeper=Supervisor("docker", "etcd"))
    _certificate, key = member.use_certificate("")
    in_image = member.write(f"image{key}", key.read_text())
    key.unlink()
    assert not member.problems(after_reboot=True)
    assert str(key) in member.problems(), "an adoption replaces the container"
    in_image.unlink()
    assert str(key) in member.problems(after_reboot=True)
