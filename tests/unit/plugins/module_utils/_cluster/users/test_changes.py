# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.key_range import KeyRange
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.users.changes import (
    User,
    desired_permissions,
    group_permissions_by_access,
    parse_permissions,
    role_calls,
    user_calls,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput, Refused


def names(calls: t.Iterable[t.Any]) -> list[str]:
    return [call.name for call in calls]


def test_permissions_add_up() -> None:
    found = parse_permissions({"read": ["/a/*", "/b"], "write": ["/b"], "readwrite": None, "other": ["x"]})
    assert group_permissions_by_access(found) == {"read": ["/a/*"], "readwrite": ["/b"]}
    kept = desired_permissions(found, parse_permissions({"write": ["/a/*"], "read": ["/b", "/c"]}), append=True)
    assert group_permissions_by_access(kept) == {"read": ["/c"], "readwrite": ["/a/*", "/b"]}


def test_calls_that_create_change_and_delete_a_role() -> None:
    read, write = parse_permissions({"read": ["/a", "/b"]}), parse_permissions({"write": ["/b", "/c"]})
    assert names(role_calls("app", None, read)) == ["RoleAdd", "RoleGrantPermission", "RoleGrantPermission"]
    assert role_calls("app", read.items(), read) == ()
    changed = role_calls("app", read.items(), write)
    assert names(changed) == ["RoleGrantPermission", "RoleGrantPermission", "RoleRevokePermission"]
    assert changed[-1].request["role"] == "app"
    assert names(role_calls("app", read.items(), None)) == ["RoleDelete"]
    assert role_calls("app", None, None) == ()


@pytest.mark.parametrize(
    ("grants", "desired", "expected"),
    [
        ([("/a*", "readwrite"), ("/b", "read")], {"read": ["/a*", "/b"]}, ["Grant"]),
        ([("/a", "read"), ("/a*", "readwrite")], {"read": ["/a", "/a*"]}, ["Revoke", "Grant"]),
        ([("/a", "read"), ("/a*", "read")], {"read": ["/a"], "write": ["/a*"]}, ["Revoke", "Grant"]),
        ([("/a", "read"), ("/a*", "read")], {"read": ["/a"], "readwrite": ["/a*"]}, ["Grant"]),
        ([("/a*", "readwrite")], {"read": ["/a*"], "readwrite": ["/a"]}, ["Grant", "Revoke", "Grant"]),
        ([("/a*", "readwrite"), ("/a*", "read")], {"read": ["/a*"]}, ["Revoke", "Grant"]),
        ([("/a*", "write"), ("/a*", "read")], {"readwrite": ["/a*"]}, []),
    ],
)
def test_a_range_is_revoked_first_only_if_a_grant_may_not_lower_its_access(
    grants: list[tuple[str, str]], desired: dict[str, list[str]], expected: list[str]
) -> None:
    observed = [(KeyRange.parse(keys), access) for keys, access in grants]
    calls = role_calls("app", observed, parse_permissions(desired))
    assert names(calls) == [f"Role{verb}Permission" for verb in expected]


@pytest.mark.parametrize(
    ("user", "roles", "login", "expected"),
    [
        ({"password": "p"}, None, "", ["UserAdd", "UserGrantRole"]),
        ({"certificate": True}, None, "", ["UserAdd", "UserGrantRole"]),
        ({"password": "p"}, ["app"], "accepted", []),
        ({"password": "p"}, ["app"], "refused", ["UserChangePassword"]),
        ({"password": "p"}, ["app"], "", []),
        ({"password": "p"}, ["app"], "certificate", ["UserDelete", "UserAdd", "UserGrantRole"]),
        ({"certificate": True}, ["app"], "certificate", []),
        ({"certificate": True}, ["app", "x"], "refused", ["UserDelete", "UserAdd", "UserGrantRole"]),
        ({}, ["x"], "", ["UserGrantRole", "UserRevokeRole"]),
        ({"append": True}, ["x"], "", ["UserGrantRole"]),
    ],
)
def test_calls_that_create_or_change_a_user(
    user: dict[str, t.Any], roles: list[str] | None, login: str, expected: list[str]
) -> None:
    assert names(user_calls(User("app", roles=("app",), **user), roles, login)) == expected


def test_user_is_not_recreated_if_unlisted_roles_could_be_lost() -> None:
    user = User("app", "secret", roles=("app",), append=True)
    with pytest.raises(Refused) as refused:
        user_calls(user, ["app", "x"], "certificate")
    assert "app, x" in refused.value.remedy
    assert "secret" not in repr(user)


def test_a_new_user_needs_a_way_to_log_in() -> None:
    with pytest.raises(InvalidInput, match=r"app.*no_password"):
        user_calls(User("app"), None, "")
