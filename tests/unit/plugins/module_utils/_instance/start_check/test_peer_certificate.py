# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._instance.start_check import peer_certificate
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._instance.start_check.running_member import (
    RunningMember,
)


def list_members(monkeypatch: pytest.MonkeyPatch, **urls: str) -> None:
    members = {name: {"name": name, "peerURLs": [url]} for name, url in urls.items()}
    monkeypatch.setattr(peer_certificate, "read_members", lambda _path: members)


@pytest.fixture(autouse=True)
def _two_members(monkeypatch: pytest.MonkeyPatch) -> None:
    list_members(monkeypatch, etcd1="https://10.0.0.1:2380", etcd2="https://10.0.0.2:2380")


def test_an_expired_certificate_is_an_obstacle_unless_the_member_is_alone(
    member: RunningMember, monkeypatch: pytest.MonkeyPatch
) -> None:
    certificate, _key = member.use_certificate("PEER_", is_expired=True)
    assert str(certificate) in member.problems()
    assert str(certificate) in member.problems(after_reboot=True)
    list_members(monkeypatch, etcd1="https://10.0.0.1:2380")
    assert not member.problems()


@pytest.mark.parametrize(
    ("names", "urls", "is_obstacle"),
    [
        ("IP:10.0.0.2", "https://10.0.0.1:2380", True),
        ("DNS:etcd2.example.com", "https://etcd1.example.com:2380", True),
        ("DNS:*.example.org", "https://etcd1.example.com:2380", True),
        ("DNS:*.prod.example.com", "https://etcd1.prod:2380", True),
        ("IP:fd00::1", "https://[fd00::2]:2380", True),
        ("IP:fd00::1", "https://[fd00::1]:2380", False),
        ("DNS:etcd1.example.com", "https://ETCD1.example.com.:2380", False),
        ("DNS:*.internal", "https://etcd1.internal:2380", False),
        ("IP:10.0.0.2", "https://10.0.0.1:2380,https://10.0.0.2:2380", False),
        ("IP:10.0.0.2", "http://10.0.0.1:2380", False),
    ],
)
def test_the_certificate_must_be_valid_for_a_peer_url(
    member: RunningMember, names: str, urls: str, is_obstacle: bool
) -> None:
    certificate, _key = member.use_certificate("PEER_", names=names)
    member.environment["ETCD_INITIAL_ADVERTISE_PEER_URLS"] = urls
    assert (str(certificate) in member.problems()) == is_obstacle


def test_the_member_list_has_the_peer_url_of_an_unmanaged_server(member: RunningMember) -> None:
    member.use_certificate("PEER_")
    member.write_unit(f"[Service]\nExecStart={member.release}/etcd\n")
    member.environment["ETCD_INITIAL_ADVERTISE_PEER_URLS"] = "https://outdated.example.com:2380"
    assert not member.problems(after_reboot=True)


def test_a_proxy_may_present_another_certificate_at_the_peer_url(member: RunningMember) -> None:
    member.use_certificate("PEER_", names="DNS:client.example.com")
    member.environment["ETCD_LISTEN_PEER_URLS"] = "http://127.0.0.1:2380"
    assert not member.problems()
