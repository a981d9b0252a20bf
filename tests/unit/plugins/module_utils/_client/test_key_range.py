# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ansible_collections.quorum.etcd.plugins.module_utils._client.key_range import KeyRange
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("/app/colour", (b"/app/colour", b"")),
        ("/app/*", (b"/app/", b"/app0")),
        ("*", (b"\0", b"\0")),
        ("[/a, /c)", (b"/a", b"/c")),
        ("[/a,/c)", (b"/a", b"/c")),
        ("[/m, <open ended>", (b"/m", b"\0")),
        ("[, <open ended>", (b"\0", b"\0")),
        ("[/app/, /app0) (prefix /app/)", (b"/app/", b"/app0")),
        ("[/a,b/, /a,b0) (prefix /a,b/)", (b"/a,b/", b"/a,b0")),
        ("[section]/key", (b"[section]/key", b"")),
        ("[/a, )", (b"/a", b"\0")),
        ("[/a*, /a*\0)", (b"/a*", b"")),
    ],
)
def test_keys_prefixes_and_ranges_are_parsed(text: str, expected: tuple[bytes, bytes]) -> None:
    assert KeyRange.parse(text) == expected


def test_an_empty_range_is_refused() -> None:
    tried(
        lambda: KeyRange.parse("[/c, /a)"),
        lambda: KeyRange.parse("[/a, /c)"),
        lambda: KeyRange.parse("/a"),
    )
    tried(lambda: KeyRange.parse(""), lambda: KeyRange.parse("*"))


@pytest.mark.parametrize("text", ["[/a", "[/a, /c", "[/a, /c]", "[/a /c)", "[/a, /z) (prefix /a)"])
def test_a_malformed_range_is_not_taken_for_a_key(text: str) -> None:
    tried(lambda: KeyRange.parse(text), lambda: KeyRange.parse("[/a, /c)"))


@pytest.mark.parametrize("keys", [KeyRange(b"\xff"), KeyRange(b"a,b", b"c"), KeyRange(b"b,a", b"c")])
def test_some_ranges_have_no_notation(keys: KeyRange) -> None:
    assert not keys.has_notation


KEYS = st.text("/ab*[)\x7f\xff", min_size=1).map(str.encode)


@given(KEYS, KEYS, st.sampled_from(["key", "prefix", "range", "open"]))
def test_a_formatted_range_parses_to_the_same_range(first: bytes, end: bytes, kind: str) -> None:
    keys = {
        "key": KeyRange(first),
        "prefix": KeyRange.of_prefix(first),
        "range": KeyRange(min(first, end), max(first, end) + b"1"),
        "open": KeyRange(first, b"\0"),
    }[kind]
    assert KeyRange.parse(str(keys)) == keys
    assert keys.has_notation
