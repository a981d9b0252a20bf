# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import shlex
import subprocess

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._instance.start_check import revocation_lists
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._instance.start_check.running_member import (
    RunningMember,
)
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


def issue_list(member: RunningMember, *, has_number: bool = True, side: str = "CLIENT") -> str:
    """Give the member a list in PEM format, which has version 1 without a number. Return the conversion command."""
    prefix = "PEER_" if side == "PEER" else ""
    certificate, key = member.use_certificate(prefix)
    member.write("index")
    member.write("number", "01\n")
    number = "crlnumber=number\n" if has_number else ""
    member.write("ca.cnf", f"[ca]\ndefault_ca=own\n[own]\ndatabase=index\ndefault_md=sha256\n{number}")
    path = member.write("pki/revoked list.crl")
    command = ["openssl", "ca", "-config", "ca.cnf", "-gencrl", "-crldays", "1", "-out", str(path)]
    subprocess.run([*command, "-cert", str(certificate), "-keyfile", str(key)], cwd=member.root, check=True)
    member.environment.update({f"ETCD_{prefix}CLIENT_CERT_AUTH": "true", f"ETCD_{side}_CRL_FILE": str(path)})
    return f"openssl crl -in '{path}' -outform DER -out '{path}'"


def run(command: str) -> None:
    subprocess.run(shlex.split(command), check=True)


@pytest.mark.parametrize("version", ["3.5.37", ""])
def test_any_format_passes_for_an_older_or_unknown_version(member: RunningMember, version: str) -> None:
    member.version = version
    issue_list(member, has_number=False)
    assert not member.problems()


@pytest.mark.parametrize("side", ["CLIENT", "PEER"])
def test_a_list_in_pem_format_must_be_converted(member: RunningMember, side: str) -> None:
    command = issue_list(member, side=side)
    assert member.problems(is_dry_run=True)
    tried(member.check, member.after(lambda: run(command)), mentions=[command])


def test_a_list_of_version_1_must_be_issued_again(member: RunningMember) -> None:
    command = issue_list(member, has_number=False)
    run(command)
    tried(member.check, member.after(lambda: run(issue_list(member))), mentions=["crlnumber", command])


def test_a_single_member_needs_only_the_list_for_clients(
    member: RunningMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(revocation_lists, "read_member_records", lambda _launch: [{"name": "etcd1"}])
    issue_list(member, side="PEER")
    assert not member.problems()
    member.environment["ETCD_PEER_CRL_FILE"] = str(member.root / "missing.crl")
    assert not member.problems()
    issue_list(member)
    assert "client-crl-file" in member.problems()
