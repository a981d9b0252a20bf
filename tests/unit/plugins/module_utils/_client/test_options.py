# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.options import (
    endpoints_from_params,
    login_from_environment,
)


@pytest.mark.parametrize(
    ("entries", "options", "expected"),
    [
        (["a:1, b:2,", "", "HTTP://a:1/"], {}, ["http://a:1", "http://b:2"]),
        (["[::1]:1", "http://b:2"], {"ca_path": "ca"}, ["https://[::1]:1", "http://b:2"]),
        (["a:1"], {"client_cert": "own"}, ["https://a:1"]),
        (["unix:///run/etcd.sock"], {}, ["unix:///run/etcd.sock"]),
        ([" ", ","], {}, []),
        (["discovery.example"], {"protocol": "public"}, ["discovery.example"]),
        (["root:secret@a:1", "http://b:2"], {}, ["http://********@a:1"]),
        (["http://root:se", "c/ret@a:1"], {}, ["http://********@a:1"]),
    ],
)
def test_endpoints_are_normalized(entries: list[str], options: dict[str, t.Any], expected: list[str]) -> None:
    assert (
        endpoints_from_params({"endpoints": entries, "ca_path": None, "client_cert": None, **options}, {}) == expected
    )


@pytest.mark.parametrize(
    ("environment", "scheme"),
    [
        ({"ETCDCTL_INSECURE_TRANSPORT": "false"}, "https"),
        ({"ETCDCTL_INSECURE_TRANSPORT": "0"}, "https"),
        ({"ETCDCTL_INSECURE_TRANSPORT": "true"}, "http"),
        ({"ETCDCTL_INSECURE_TRANSPORT": ""}, "http"),
        ({"ETCDCTL_INSECURE_SKIP_TLS_VERIFY": "true"}, "http"),
    ],
)
def test_only_a_secure_transport_selects_tls_without_certificates(environment: dict[str, str], scheme: str) -> None:
    params = {"endpoints": ["a:1", "http://b:2"], "ca_path": None, "client_cert": None, "validate_certs": False}
    assert endpoints_from_params(params, environment) == [f"{scheme}://a:1", "http://b:2"]


@pytest.mark.parametrize(
    ("user", "password", "expected"),
    [
        ("root:a:b", None, {"user": "root", "password": "a:b"}),
        ("root:secret", "", {"user": "root", "password": "secret"}),
        ("root:secret", "secret", {"user": "root", "password": "secret"}),
        ("team:ops", "secret", {"user": "team:ops", "password": "secret"}),
        ("root", None, {"user": "root"}),
        ("", "secret", {"password": "secret"}),
    ],
)
def test_the_login_is_read_as_by_etcdctl(user: str, password: str | None, expected: dict[str, str]) -> None:
    environment = {"ETCDCTL_USER": user, **({} if password is None else {"ETCDCTL_PASSWORD": password})}
    assert login_from_environment(environment) == expected
