# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.parse import to_dict, to_list, to_text


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        (None, []),
        (False, []),
        ("", []),
        (["a,b", 1], ["a,b", 1]),
        (("a",), ["a"]),
        ("a", ["a"]),
        (" a, b,", ["a", "b"]),
        ("--memory=2g", ["--memory=2g"]),
        ("[]", []),
        ("[h3,h4]", ["h3", "h4"]),
        ('["a,b", "c"]', ["a,b", "c"]),
        ("- a\n- {b: c}\n", ["a", {"b": "c"}]),
    ],
)
def test_values_are_converted_to_lists(value: t.Any, expected: list[t.Any]) -> None:
    assert to_list(value) == expected


@pytest.mark.parametrize(
    ("value", "expected"),
    [
        (None, {}),
        (False, {}),
        ("off", {}),
        ("", {}),
        ({"a": None}, {"a": None}),
        ('{"a": 1}', {"a": 1}),
        ("{a: 1}", {"a": 1}),
        ("a: 1\nb: [c]\n", {"a": 1, "b": ["c"]}),
    ],
)
def test_values_are_converted_to_dictionaries(value: t.Any, expected: dict[str, t.Any]) -> None:
    assert to_dict(value) == expected


@pytest.mark.parametrize("value", [1, True, {"a": 1}, "[a", "[a]: b"])
def test_invalid_lists_are_rejected(value: t.Any) -> None:
    with pytest.raises(ValueError, match="not "):
        to_list(value)


@pytest.mark.parametrize("value", [1, [], "yes", "[a]", "{a"])
def test_invalid_dictionaries_are_rejected(value: t.Any) -> None:
    with pytest.raises(ValueError, match="not "):
        to_dict(value)


@pytest.mark.parametrize("value", [None, "", False, 0, "0", "false", "False", "no", "No", "off", "OFF ", "none"])
def test_false_and_empty_values_become_empty_text(value: t.Any) -> None:
    assert to_text(value) == ""


@pytest.mark.parametrize(("value", "expected"), [("1h", "1h"), ("offline", "offline"), (7, "7"), (True, "True")])
def test_values_are_converted_to_text(value: t.Any, expected: str) -> None:
    assert to_text(value) == expected


@pytest.mark.parametrize("value", [["a"], {}])
def test_invalid_text_is_rejected(value: t.Any) -> None:
    with pytest.raises(ValueError, match="not "):
        to_text(value)
