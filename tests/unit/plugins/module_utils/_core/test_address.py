# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import re

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.address import (
    addresses_overlap,
    certificate_name,
    is_loopback,
    parse_ip,
    parse_url,
    unreachable_reason,
    url_host,
    url_password,
    without_credentials,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import QuorumError
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("192.0.2.1", "192.0.2.1"),
        ("2001:DB8::0:1", "2001:db8::1"),
        ("fe80::1%eth0", None),
        ("192.0.2.1%eth0", None),
        ("192.0.2.256", None),
        ("etcd1.example.com", None),
        ("", None),
    ],
)
def test_ip_addresses_are_parsed(text: str, expected: str | None) -> None:
    found = parse_ip(text)
    assert (None if found is None else str(found)) == expected


@pytest.mark.parametrize(
    ("url", "text", "password"),
    [
        ("https://mirror.example.com/etcd", "https://mirror.example.com/etcd", ""),
        ("https://user:hunter2@mirror.example.com/etcd", "https://mirror.example.com/etcd", "hunter2"),
        ("https://token@mirror.example.com", "https://mirror.example.com", ""),
        ("https://user:hu#n/t?er2@mirror.example.com/etcd", "https://mirror.example.com/etcd", "hu#n/t?er2"),
        ("https://user:a@b@mirror.example.com", "https://mirror.example.com", "a@b"),
        ("https://user:hunter2@[mirror", "https://[mirror", "hunter2"),
        ("https://mirror.example.com/@scope/etcd", "https://mirror.example.com/@scope/etcd", ""),
        ("user:hunter2@mirror", "mirror", "hunter2"),
        ("go", "go", ""),
    ],
)
def test_credentials_are_split_from_a_url(url: str, text: str, password: str) -> None:
    assert without_credentials(url) == text
    assert url_password(url) == password


@pytest.mark.parametrize(
    ("host", "expected"),
    [
        ("localhost", True),
        ("Localhost", True),
        ("127.8.8.8", True),
        ("::1", True),
        ("0.0.0.0", False),
        ("192.0.2.1", False),
        ("localhost.example.com", False),
        ("localhost.", True),
        ("etcd1.localhost", True),
        ("localhost4.localdomain4", True),
        ("ip6-localhost", True),
        ("::ffff:127.0.0.1", True),
        ("mylocalhost", False),
        ("", False),
    ],
)
def test_loopback_hosts_are_recognized(host: str, expected: bool) -> None:
    assert is_loopback(host) is expected


@pytest.mark.parametrize(
    ("host", "alone", "problem"),
    [
        ("192.0.2.1", False, ""),
        ("2001:db8::1", False, ""),
        ("etcd1.example.com", False, ""),
        ("localhost", True, ""),
        ("localhost", False, "^localhost .*itself"),
        ("::1", False, "^::1 .*itself"),
        ("0.0.0.0", True, "^0.0.0.0 .*others"),
        ("::", True, "^:: .*others"),
        ("224.0.0.1", True, "^224.0.0.1 .*others"),
        ("fe80::1", True, "^fe80::1 .*others"),
        ("192.0.2.256", True, "^'192.0.2.256'"),
        ("", True, "^''"),
        ("bücher.example", True, "^'bücher.example'.*xn--bcher-kva.example"),
    ],
)
def test_hosts_that_others_cannot_reach_have_a_reason(host: str, alone: bool, problem: str) -> None:
    assert re.search(problem or "^$", unreachable_reason(host, alone=alone))


def test_names_are_normalized_for_dns() -> None:
    def check(host: str) -> None:
        problem, separator, remedy = unreachable_reason(host).partition(". ")
        if problem:
            raise QuorumError(problem + separator, remedy=remedy)

    tried(
        lambda: check("bücher.example"),
        lambda: check("xn--bcher-kva.example"),
        mentions=["xn--bcher-kva.example"],
    )


@pytest.mark.parametrize(
    ("url", "host"),
    [
        ("http://etcd1:2379", "etcd1"),
        ("https://[2001:db8::1]:2379/", "2001:db8::1"),
        ("192.0.2.1:2379", "192.0.2.1"),
        ("http://:2379", ""),
        ("http://[::1", ""),
        ("unix:///run/etcd.sock", "unix:///run/etcd.sock"),
    ],
)
def test_the_host_of_a_url_is_extracted(url: str, host: str) -> None:
    assert url_host(url) == host


@pytest.mark.parametrize(
    ("one", "other", "expected"),
    [
        ("192.0.2.1", "192.0.2.1", True),
        ("192.0.2.1", "192.0.2.2", False),
        ("localhost", "127.0.0.1", True),
        ("localhost", "127.0.0.2", False),
        ("0.0.0.0", "127.0.0.2", True),
        ("0.0.0.0", "::1", False),
        ("::", "127.0.0.2", True),
        ("etcd1", "etcd1", True),
        ("etcd1", "192.0.2.1", False),
    ],
)
def test_overlapping_listen_addresses_are_detected(one: str, other: str, expected: bool) -> None:
    assert addresses_overlap(one, other) is expected
    assert addresses_overlap(other, one) is expected


@pytest.mark.parametrize(
    ("text", "name"),
    [
        ("etcd.example.com", "etcd.example.com"),
        ("etcd.example.com.", "etcd.example.com"),
        ("2001:DB8::0:1", "2001:db8::1"),
        ("*.example.com", "*.example.com"),
        ("Bücher.example", "xn--bcher-kva.example"),
        ("*.пример.рф", "*.xn--e1afmkfd.xn--p1ai"),
        ("xn--bcher-kva.example", "xn--bcher-kva.example"),
        ("straße.example", ""),  # Python would take it for strasse.example
        ("https://etcd.example.com", ""),
        ("etcd.example.com:2379", ""),
        ("[2001:db8::1]", ""),
        ("etcd.example.com/path", ""),
        ("a.*.example.com", ""),
        ("*", ""),
        ("a..b", ""),
        ("ü" * 64, ""),
        ("two words", ""),
        ("", ""),
    ],
)
def test_names_are_normalized_for_certificates(text: str, name: str) -> None:
    assert certificate_name(text) == name


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("https://Etcd.example:2379", ("https", "Etcd.example:2379", "etcd.example", 2379, "")),
        ("http://me:pw@[::1]/v2", ("http", "me:pw@[::1]", "::1", None, "/v2")),
        ("file:///srv/etcd%20releases", ("file", "", "", None, "/srv/etcd releases")),
        ("", ("", "", "", None, "")),
    ],
)
def test_a_url_is_split_into_its_parts(text: str, expected: tuple[object, ...]) -> None:
    url = parse_url(text)
    assert (url.scheme, url.netloc, url.host, url.port, url.path) == expected


def test_an_invalid_port_fails_only_when_it_is_read() -> None:
    url = parse_url("unix://localhost:2379001")
    assert url.host == "localhost"
    with pytest.raises(ValueError, match="Port"):
        _port = url.port
