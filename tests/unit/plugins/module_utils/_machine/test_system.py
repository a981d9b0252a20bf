# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import os
from pathlib import Path
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._machine import system as _system
from ansible_collections.quorum.etcd.plugins.module_utils._machine.system import read_nonlocal_bind_versions

# As a kernel 6.1 writes it; the same again follows for the table "Local".
_TRIE = """\
Main:
  +-- 0.0.0.0/0 3 0 5
     |-- 0.0.0.0
        /0 universe UNICAST
     +-- 127.0.0.0/8 2 0 2
        +-- 127.0.0.0/31 1 0 0
           |-- 127.0.0.0
              /8 host LOCAL
           |-- 127.0.0.1
              /32 host LOCAL
     +-- 192.0.2.0/24 2 0 2
        +-- 192.0.2.0/28 2 0 2
           |-- 192.0.2.0
              /24 link UNICAST
           |-- 192.0.2.11
              /32 host LOCAL
        |-- 192.0.2.255
           /32 link BROADCAST
     |-- 198.51.100.7
        /32 host LOCAL
"""
_INET6 = """\
00000000000000000000000000000001 01 80 10 80       lo
fe8000000000000000fc00fffe000001 02 40 20 80     eth0
20010db8000000000000000000000011 02 40 00 80     eth0
20010db800000000feedfeedfeedfeed 02 40 00 01     eth0
"""


@pytest.fixture
def root(tmp_path: Path) -> Path:
    (tmp_path / "proc/net").mkdir(parents=True)
    (tmp_path / "etc").mkdir()
    return tmp_path


def test_only_addresses_that_others_can_use_are_observed(root: Path) -> None:
    (root / "proc/net/fib_trie").write_text(_TRIE + _TRIE.replace("Main", "Local"))
    (root / "proc/net/if_inet6").write_text(_INET6)
    observed = _system.observe(root=str(root))
    assert observed.addresses == ("192.0.2.11", "198.51.100.7", "2001:db8::11", *observed.temporary)
    assert observed.temporary == ("2001:db8::feed:feed:feed:feed",)


def test_the_hosts_own_names_are_observed(root: Path) -> None:
    assert _system.observe(root=str(root)).own_names == ()
    (root / "etc/hosts").write_text(
        "127.0.0.1\tlocalhost\n127.0.1.1 H1.example.com. h1 # as Debian has it\n\n# 127.0.0.2 h2\n"
        "::1 localhost ip6-localhost ip6-loopback\n192.0.2.12 h2\n"
    )
    assert _system.observe(root=str(root)).own_names == ("h1", "h1.example.com")


@pytest.mark.parametrize(
    ("sources", "addresses", "default"),
    [
        (["192.0.2.11", "2001:db8::11"], ("192.0.2.11",), "192.0.2.11"),
        (["", "2001:db8::11"], ("192.0.2.11", "2001:db8::11"), "2001:db8::11"),
        (["", ""], ("192.0.2.11",), "192.0.2.11"),
        (["", ""], ("192.0.2.11", "192.0.2.12"), ""),
        (["", ""], (), ""),
    ],
)
def test_the_default_address_is_chosen_among_the_hosts_addresses(
    monkeypatch: pytest.MonkeyPatch, sources: list[str], addresses: tuple[str, ...], default: str
) -> None:
    answers = iter(sources)
    monkeypatch.setattr(_system, "_source_address", lambda *_where: next(answers))
    assert _system.default_address(addresses) == default


def test_the_stable_address_is_preferred_to_a_temporary_one(monkeypatch: pytest.MonkeyPatch) -> None:
    """The kernel prefers the one of the privacy extensions, unless it is told before the connection."""
    probe = mock.MagicMock()
    connected = probe.return_value.__enter__.return_value
    connected.getsockname.return_value = ("2001:db8::11", 1)
    monkeypatch.setattr("socket.socket", probe)
    assert _system._source_address("2001:db8::1") == "2001:db8::11"
    assert [call[0] for call in connected.method_calls[:2]] == ["setsockopt", "connect"]


@pytest.mark.parametrize("answer", ["127.0.0.1", "0.0.0.0", "fe80::1%eth0", "::1", OSError(101, "unreachable")])
def test_an_unusable_source_address_is_ignored(monkeypatch: pytest.MonkeyPatch, answer: str | OSError) -> None:
    probe = mock.MagicMock()
    connected = probe.return_value.__enter__.return_value
    if isinstance(answer, OSError):
        connected.connect.side_effect = answer
    connected.getsockname.return_value = (answer, 1)
    monkeypatch.setattr("socket.socket", probe)
    assert _system._source_address("192.0.2.1") == ""


@pytest.mark.parametrize(
    ("text", "family", "distribution", "version"),
    [
        ('PRETTY_NAME="Debian GNU/Linux 12"\nVERSION_ID="12"\nID=debian\n', "Debian", "debian", "12"),
        (
            "# c\nNAME=\"Linux Mint\"\nID=linuxmint\nID_LIKE='ubuntu debian'\nVERSION_ID=21\n",
            "Debian",
            "linuxmint",
            "21",
        ),
        ('ID=ubuntu\nID_LIKE=debian\nVERSION_ID="24.04"\n', "Debian", "ubuntu", "24.04"),
        ('ID="almalinux"\nID_LIKE="rhel centos fedora"\nVERSION_ID="9.6"\n', "RedHat", "almalinux", "9.6"),
        ('ID="rocky"\nID_LIKE="rhel centos fedora"\nVERSION_ID="9.4"\n', "RedHat", "rocky", "9.4"),
        ('ID="opensuse-leap"\nID_LIKE="suse opensuse"\nVERSION_ID="15.6"\n', "Suse", "opensuse-leap", "15.6"),
        ("ID=arch\n", "Archlinux", "arch", ""),
        ('ID=odd\nBROKEN="\n', "", "odd", ""),
        ("", "", "", ""),
    ],
)
def test_the_distribution_is_read_from_os_release(
    root: Path, text: str, family: str, distribution: str, version: str
) -> None:
    (root / "etc/os-release").write_text(text)
    observed = _system.observe(root=str(root))
    assert (observed.os_family, observed.distribution, observed.distribution_version) == (family, distribution, version)


@pytest.mark.parametrize(
    ("machine", "architecture"),
    [("x86_64", "amd64"), ("aarch64", "arm64"), ("ppc64le", "ppc64le"), ("s390x", "s390x"), ("riscv64", "riscv64")],
)
def test_the_hostname_and_the_architecture_are_observed(
    root: Path, monkeypatch: pytest.MonkeyPatch, machine: str, architecture: str
) -> None:
    monkeypatch.setattr(os, "uname", lambda: os.uname_result(("Linux", "h1", "6.1", "#1", machine)))
    observed = _system.observe(root=str(root))
    assert (observed.hostname, observed.architecture) == ("h1", architecture)


def test_systemd_is_detected(root: Path) -> None:
    assert _system.observe(root=str(root)).service_manager == ""
    (root / "run/systemd/system").mkdir(parents=True)
    assert _system.observe(root=str(root)).service_manager == "systemd"


def test_nonlocal_bind_is_read_for_each_ip_version(tmp_path: Path) -> None:
    assert read_nonlocal_bind_versions(str(tmp_path)) == ()
    for version, value in ((4, "1"), (6, "0")):
        directory = tmp_path / f"proc/sys/net/ipv{version}"
        directory.mkdir(parents=True)
        (directory / "ip_nonlocal_bind").write_text(f"{value}\n")
    assert read_nonlocal_bind_versions(str(tmp_path)) == (4,)
