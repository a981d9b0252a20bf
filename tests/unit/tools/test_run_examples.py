# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test that the filters with which the integration targets run examples notice untrue documentation."""

from __future__ import annotations

import typing as t

import pytest
from ansible.errors import AnsibleFilterError

from ansible_collections.quorum.etcd.tests.integration.targets.run_examples.filter_plugins import examples

ENTRY = {"key": "/a", "value": "b", "revision": 2}
RESULT = {"changed": False, "kvs": [ENTRY], "count": 1}


def test_a_documented_result_has_no_differences() -> None:
    failure = {"failed": True, "msg": "No answer.", "remedy": "Start etcd.", "endpoint": "http://127.0.0.1:1"}
    assert examples.differences_from_return([RESULT, failure], "modules/kv_info") == []


@pytest.mark.parametrize(
    ("result", "name"),
    [
        ({**RESULT, "more": True}, "more"),
        ({**RESULT, "count": "1"}, "count"),
        ({**RESULT, "count": None}, "count"),
        ({**RESULT, "remedy": ""}, "remedy"),
        ({"kvs": []}, "count"),
        ({"failed": True}, "remedy"),
        ({**RESULT, "kvs": [{**ENTRY, "lease": 1}]}, "kvs[].lease"),
        ({**RESULT, "kvs": [{"key": "/a", "value": "b"}]}, "kvs[].revision"),
    ],
)
def test_a_difference_names_the_value(result: dict[str, t.Any], name: str) -> None:
    (difference,) = examples.differences_from_return([result], "modules/kv_info")
    assert difference.split()[0] == name


def test_a_conditional_value_must_be_in_some_result() -> None:
    results = [{"key": "/a", "existed": True}, {"key": "/", "deleted": [], "count": 0}]
    assert examples.never_returned(results, "modules/kv") == ["previous", "value", "written"]


@pytest.mark.parametrize(
    ("plugin", "replacements", "named"),
    [
        ("modules/kv_info", {}, "192.0.2.11"),
        ("modules/kv_info", {"http://192.0.2.11:2379": "x", "outdated": "x"}, "outdated"),
        ("lookup/kv", {"http://192.0.2.11:2379": "x"}, "/etc/app.conf"),
    ],
)
def test_examples_run_only_with_matching_replacements(plugin: str, replacements: dict[str, str], named: str) -> None:
    with pytest.raises(AnsibleFilterError, match=named):
        examples.example_tasks(plugin, replacements, {}, [])
