# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.parse import convert_field, parse_member_spec
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.users import list_users, without_secrets
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.validation.validate_cluster import (
    check_cluster,
    warnings,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._desired.variables import MemberSpec
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.support.desired import spec
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried
from ansible_collections.quorum.etcd.tests.unit.support.roles import member_spec

APP = {"password": "***", "readwrite": ["/app/*"]}


@pytest.mark.parametrize(
    "value",
    [
        {"app": {"password": "secret"}},
        {"app": {"passwort": "secret", "read": ["*"]}},
        {"app": "secret"},
        {"app": ["secret"]},
        "secret",
        "{app: {password: secret}}",
        "{app: [secret",
        ["secret"],
    ],
)
def test_results_have_no_secrets(value: t.Any) -> None:
    shown = without_secrets("users", value)
    assert shown
    assert "secret" not in str(shown)
    assert without_secrets("auth_password", "secret") == "***"
    assert without_secrets("name", "etcd1") == "etcd1"
    assert without_secrets("discovery_allow_logged_password", "true") == "true"


@pytest.mark.parametrize(
    "value",
    [
        "[https://ann:secret@a.test",
        {"mirror": "https://ann:secret@a.test"},
        [{"url": "https://ann:secret@a.test"}],
        [["https://ann:secret@a.test"], "go"],
    ],
)
def test_invalid_release_sources_are_reported_without_their_passwords(value: t.Any) -> None:
    masked = convert_field("release_sources", without_secrets("release_sources", value))
    _spec, errors = parse_member_spec("etcd1", "machine", {"release_sources": masked})
    assert "secret" not in str((masked, errors))
    assert "etcd1: etcd_release_sources" in [error.subject for error in errors]


def test_an_empty_password_is_not_masked() -> None:
    assert without_secrets("users", {"app": {"password": ""}, "b": None}) == {"app": {"password": ""}, "b": None}
    assert without_secrets("auth_password", "") == ""


def test_users_are_converted_to_module_options() -> None:
    users = list_users({7: {"password": "p", "read": "/a, /b"}, "old": {"state": "absent"}})
    assert users == [{"name": "7", "password": "p", "read": ["/a", "/b"]}, {"name": "old", "state": "absent"}]


def faults(**changes: t.Any) -> list[str]:
    return [str(error) for error in check_cluster([spec(1, **changes), spec(2, **changes), spec(3, **changes)])]


ROOT = {"auth_user": "root", "auth_password": "***"}


def test_valid_variables_are_accepted() -> None:
    users = {"app": APP, "backup": {"certificate": True, "read": ["*"]}, "old": {"state": "absent"}}
    assert faults(auth=True, users=users, **ROOT) == []
    assert faults(users=users) == []
    assert faults(auth=False) == []
    assert faults(auth_user="admin", auth_password="***") == []


@pytest.mark.parametrize(
    ("changes", "variable", "remedy"),
    [
        ({"auth": True}, "etcd_auth:", "Set etcd_auth_password."),
        ({"auth": True, "auth_user": "admin", "auth_password": "***"}, "etcd_auth_user:", "to root's"),
        ({"users": {"root": APP}}, "etcd_users: root:", "etcd_auth_new_password"),
        ({"auth_user": "ops", "auth_password": "***", "users": {"ops": APP}}, "etcd_users: ops:", "another user"),
        ({"users": {"app": "***"}}, "etcd_users: app:", "Write it like"),
        ({"users": {"app": None}}, "etcd_users: app:", "Write it like"),
        ({"users": {"app": {**APP, "reads": ["/x"]}}}, "etcd_users: app: has reads", "Choose from"),
        ({"users": {"app": {**APP, "state": "gone"}}}, "etcd_users: app:", "present, absent"),
        ({"users": {"app": {"read": ["/x"]}}}, "etcd_users: app:", "Set either a password"),
        ({"users": {"app": {**APP, "certificate": True}}}, "etcd_users: app:", "Set either a password"),
        ({"users": {"app": {"certificate": "/app.crt"}}}, "etcd_users: app:", "Set either a password"),
        ({"users": {"app": {**APP, "read": {"a": 1}}}}, "etcd_users: app: read", "[/app/*]"),
        ({"users": {"app": {**APP, "read": ["[/c, /a)"]}}}, "etcd_users: app: read", "smaller key first"),
    ],
)
def test_each_error_is_reported_once_with_its_remedy(changes: dict[str, t.Any], variable: str, remedy: str) -> None:
    (found,) = faults(**changes)
    assert found.startswith(variable)
    assert remedy in found


def test_a_cluster_has_the_same_users_on_all_hosts() -> None:
    specs: list[MemberSpec] = [spec(1), spec(2, users={"app": APP}), spec(3)]
    (found,) = map(str, check_cluster(specs))
    assert found.startswith("etcd_users: ")
    assert "same" in found


def test_remedies_for_invalid_user_variables() -> None:
    def errors(**variables: t.Any) -> t.Any:
        return check_cluster([member_spec(**{f"etcd_{name}": value for name, value in variables.items()})])

    def user(**options: t.Any) -> t.Any:
        return errors(users={"app": options})

    tried(
        lambda: errors(auth=True),
        lambda: errors(auth=True, auth_password="x"),
        mentions=["etcd_auth_password"],
    )
    tried(
        lambda: errors(auth=True, auth_user="admin", auth_password="x"),
        lambda: errors(auth=True, auth_password="root's"),
        mentions=["etcd_auth_password"],
    )
    tried(
        lambda: errors(auth_user="ops", auth_password="x", users={"ops": {"password": "x"}}),
        lambda: errors(auth_user="ops", auth_password="x"),
        lambda: errors(auth_user="root", auth_password="y", users={"ops": {"password": "x"}}),
    )
    tried(
        lambda: errors(users={"root": {"password": "x"}}),
        lambda: errors(auth_password="x"),
        lambda: errors(auth_password="x", auth_new_password="y"),
        mentions=["etcd_auth_password", "etcd_auth_new_password"],
    )
    tried(
        lambda: errors(users={"app": "x"}),
        lambda: errors(users="{app: {password: SECRET, readwrite: [/app/*]}}"),
        mentions=["SECRET", "[/app/*]}"],
    )
    tried(
        lambda: user(password="x", reads=["/app/*"]),
        lambda: user(password="x", read=["/app/*"]),
        lambda: user(password="x", write=["/app/*"]),
        lambda: user(password="x", readwrite=["/app/*"]),
    )
    tried(
        lambda: user(password="x", state="gone"),
        lambda: user(password="x", state="present"),
        lambda: user(password="x", state="absent"),
    )
    tried(
        lambda: user(certificate="/app.crt"),
        lambda: user(password="x"),
        lambda: user(certificate=True),
        mentions=["certificate: true"],
    )
    tried(
        lambda: user(password="x", certificate=True),
        lambda: user(password="x"),
        lambda: user(certificate=True),
        mentions=["certificate: true"],
    )
    tried(
        lambda: user(password="x", read={"/app/": "*"}),
        lambda: errors(users="{app: {password: x, read: [/app/*]}}"),
        mentions=["[/app/*]"],
    )
    own = {"users": {"app": {"password": "x"}}}
    tried(
        lambda: check_cluster([spec(1), spec(2, **own), spec(3)]),
        lambda: check_cluster([spec(1, **own), spec(2, **own), spec(3, **own)]),
    )


@pytest.mark.parametrize(
    ("name", "options", "warned"),
    [
        ("u" * 65, {"certificate": True}, True),
        ("ü" * 33, {"certificate": True}, True),
        ("u" * 64, {"certificate": True}, False),
        ("u" * 65, {"password": "***"}, False),
        ("u" * 65, {"certificate": True, "state": "absent"}, False),
    ],
)
def test_a_name_that_is_too_long_for_a_certificate_is_a_warning(
    name: str, options: dict[str, t.Any], warned: bool
) -> None:
    notes = map(str, warnings([spec(users={name: options})], 1))
    assert any(mentions(note, name, "etcd_users", "64 bytes") for note in notes) == warned
