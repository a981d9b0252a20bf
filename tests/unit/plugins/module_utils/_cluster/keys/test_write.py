# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which requests the change of a key sends. See also the tests of the module ``kv``."""

from __future__ import annotations

import re

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._cluster.keys.write import KeyRequest, change_keys
from ansible_collections.quorum.etcd.tests.unit.support.fakes import FakeCluster


def value_after(stored: bytes, request: KeyRequest) -> bytes | None:
    client = FakeCluster().client("n1")
    client.put(b"k", stored)
    change_keys([client], request, check_mode=False)
    entry = client.get(b"k")
    return None if entry is None else entry.value


def test_key_whose_value_is_null_is_deleted() -> None:
    assert value_after(b"null", KeyRequest("k", state="absent")) is None


def test_key_that_holds_the_base64_text_gets_the_decoded_value() -> None:
    assert value_after(b"dg==", KeyRequest("k", "dg==", base64=True)) == b"v"


@pytest.mark.parametrize("key_request", [KeyRequest("k", "v"), KeyRequest("other/", state="absent", prefix=True)])
def test_nothing_is_written_if_nothing_changes(key_request: KeyRequest) -> None:
    """A write would wake the watchers of the key, and needs a permission."""
    cluster = FakeCluster()
    cluster.client("n1").put(b"k", b"v")
    cluster.asked.clear()
    change_keys([cluster.client("n1")], key_request, check_mode=False)
    assert {rpc for _member, rpc in cluster.asked} == {"KV/Range"}


def test_few_keys_are_deleted_with_one_request() -> None:
    cluster = FakeCluster()
    cluster.client("n1").put(b"k", b"v")
    change_keys([cluster.client("n1")], KeyRequest("k", state="absent", prefix=True), check_mode=False)
    assert cluster.asked.count(("n1", "KV/DeleteRange")) == 1


@pytest.mark.parametrize("key_request", [KeyRequest("/leased", "new"), KeyRequest(data={"/leased": "new", "/b": "v"})])
def test_a_written_key_keeps_its_lease(key_request: KeyRequest) -> None:
    cluster = FakeCluster()
    cluster.client("n1").put(b"/leased", b"v")
    cluster.leased[b"/leased"] = 7
    result = change_keys([cluster.client("n1")], key_request, check_mode=False)
    assert (result["warnings"], cluster.keys[b"/leased"][0], cluster.leased) == ([], b"new", {b"/leased": 7})


def test_a_missing_value_causes_a_warning() -> None:
    key_request = KeyRequest(data={"/none": None, "/text": "null"})
    warnings = change_keys([FakeCluster().client("n1")], key_request, check_mode=False)["warnings"]
    assert re.findall(r"/\w+", " ".join(warnings)) == ["/none"]
