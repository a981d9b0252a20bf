# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.options import endpoints_from_params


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
    assert endpoints_from_params({"endpoints": entries, "ca_path": None, "client_cert": None, **options}) == expected
