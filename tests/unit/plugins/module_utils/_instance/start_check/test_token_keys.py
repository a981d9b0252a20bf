# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import subprocess

import pytest

from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._instance.start_check.running_member import (
    RunningMember,
    make_certificate,
)


def use_keys(member: RunningMember, method: str, **contents: str) -> None:
    """Set ``auth-token``. The names of ``contents`` are ``priv`` and ``pub``."""
    options = [f"{kind}-key={member.write(f'{kind}.pem', content)}" for kind, content in contents.items()]
    member.environment["ETCD_AUTH_TOKEN"] = ",".join(["jwt", *options, f"sign-method={method}"])


@pytest.mark.parametrize(("method", "key_type"), [("RS256", "rsa:2048"), ("ES256", "ec")])
def test_the_keys_must_exist_and_belong_together(member: RunningMember, method: str, key_type: str) -> None:
    certificate, key = make_certificate("member", key_type=key_type)
    public = subprocess.run(
        ["openssl", "pkey", "-pubout"], input=key, capture_output=True, text=True, check=True
    ).stdout
    for usable in (certificate, public, ""):
        use_keys(member, method, priv=key, pub=usable)
        assert not member.problems()
    for unusable in (make_certificate("other", key_type=key_type)[0], "text"):
        use_keys(member, method, priv=key, pub=unusable)
        assert "pub.pem" in member.problems()
    for unusable in ("text", ""):
        use_keys(member, method, priv=unusable)
        assert "priv.pem" in member.problems()
    (member.root / "priv.pem").unlink()
    assert "priv.pem" in member.problems()


def test_a_shared_secret_is_any_content(member: RunningMember) -> None:
    use_keys(member, "HS256", priv="text")
    assert not member.problems()
    use_keys(member, "HS256", priv="")
    assert "priv.pem" in member.problems()


def test_options_without_a_file_are_left_to_etcd(member: RunningMember) -> None:
    use_keys(member, "RS256")
    assert not member.problems()
