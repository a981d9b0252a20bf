# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the modules for users and roles, and follow their remedies."""

from __future__ import annotations

import json
import types
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client import keys
from ansible_collections.quorum.etcd.plugins.modules import auth, auth_info, role, user
from ansible_collections.quorum.etcd.tests.unit.support.fake_users import ClusterWithUsers, FakeUser
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

Result = t.Dict[str, t.Any]
Call = t.Callable[..., Result]
ROOT = {"login_user": "root", "login_password": "secret"}


@pytest.fixture
def cluster(monkeypatch: pytest.MonkeyPatch) -> ClusterWithUsers:
    """Authentication is on."""
    fake = ClusterWithUsers()
    fake.accounts.update(root=FakeUser("secret", ["root"]), admin=FakeUser("secret", ["root"]))
    fake.permissions.update(root=[], app=[])
    fake.switch(on=True)
    monkeypatch.setattr(keys, "connect", fake.connect_as)
    return fake


@pytest.fixture
def call(cluster: ClusterWithUsers, capfd: pytest.CaptureFixture[str]) -> Call:
    def run(module: types.ModuleType, **options: t.Any) -> Result:
        with patch_module_args({"endpoints": ["http://n1.example:2379"], **options}), pytest.raises(SystemExit):
            module.main()
        answer: Result = json.loads(capfd.readouterr().out)
        return answer

    return run


def test_remedies_for_missing_and_conflicting_passwords(call: Call) -> None:
    tried(
        lambda: call(user, name="admin", login_user="root", password="secret"),
        lambda: call(user, name="admin", login_user="root", password="secret", login_password="secret"),
        mentions=["login_password"],
    )
    tried(
        lambda: call(user, name="a", **ROOT),
        lambda: call(user, name="a", **ROOT, password="p"),
        lambda: call(user, name="b", **ROOT, no_password=True),
        mentions=["no_password"],
    )
    tried(
        lambda: call(user, name="c", **ROOT, password=""),
        lambda: call(user, name="c", **ROOT, password="p"),
        lambda: call(user, name="d", **ROOT, no_password=True),
        mentions=["no_password=true"],
    )
    tried(
        lambda: call(user, name="e", **ROOT, password="p", no_password=True),
        lambda: call(user, name="e", **ROOT, password="p"),
        lambda: call(user, name="f", **ROOT, no_password=True),
        mentions=["no_password"],
    )


def test_roles_of_a_user_must_exist_and_are_not_dropped_silently(call: Call, cluster: ClusterWithUsers) -> None:
    def with_role() -> Result:
        assert call(role, name="web", user="root", password="secret")["changed"]
        return call(user, name="web", **ROOT, password="p", roles=["app", "web"])

    tried(
        lambda: call(user, name="web", **ROOT, password="p", roles=["app", "web"]),
        with_role,
    )
    tried(
        lambda: call(user, name="web", **ROOT, no_password=True, roles=["app"], append=True),
        lambda: call(user, name="web", **ROOT, no_password=True, roles=["app", "web"]),
    )
    assert (cluster.accounts["web"].password, cluster.accounts["web"].roles) == (None, ["app", "web"])
    tried(
        lambda: call(user, name="root", login_user="admin", login_password="secret", roles=["app"]),
        lambda: call(user, name="root", login_user="admin", login_password="secret", roles=["app", "root"]),
    )
    tried(
        lambda: call(user, name="admin", login_user="admin", login_password="secret", roles=["app"]),
        lambda: call(user, name="admin", login_user="admin", login_password="secret", roles=["app", "root"]),
        lambda: call(user, name="admin", **ROOT, roles=["app"]),
    )


def test_root_stays_while_authentication_is_on(call: Call) -> None:
    def disabled() -> Result:
        assert call(auth, state="disabled", password="secret")["changed"]
        return call(user, name="root", state="absent")

    tried(lambda: call(user, name="root", state="absent", **ROOT), disabled)


APP = {"name": "app", "password": "p"}


def test_remedies_for_invalid_lists_of_users(call: Call) -> None:
    root = {"user": "root", "password": "secret"}
    tried(
        lambda: call(auth, **root, users=[APP, {**APP, "state": "absent"}]),
        lambda: call(auth, **root, users=[APP]),
    )
    tried(
        lambda: call(auth, **root, users=[{"name": "app"}]),
        lambda: call(auth, **root, users=[{"name": "app", "password": "p"}]),
        lambda: call(auth, **root, users=[{"name": "app", "certificate": True}]),
    )
    tried(
        lambda: call(auth, user="admin", password="secret", users=[APP, {"name": "admin", "password": "new"}]),
        lambda: call(auth, user="admin", password="secret", users=[APP]),
        lambda: call(auth, **root, users=[APP, {"name": "admin", "password": "new"}]),
    )
    tried(
        lambda: call(auth, **root, users=[APP, {"name": "root", "password": "new"}]),
        lambda: call(auth, password="secret", new_password="new", users=[APP]),
        mentions=["new_password"],
    )


def test_authentication_is_enabled(call: Call, cluster: ClusterWithUsers) -> None:
    cluster.switch(on=False)

    def changed_by_another() -> Result:
        cluster.after_call = lambda: cluster.switch(on=False)
        return call(auth, state="enabled", password="secret")

    def again() -> Result:
        cluster.after_call = lambda: None
        return call(auth, state="enabled", password="secret")

    tried(
        lambda: call(auth, state="enabled", user="admin", password="secret"),
        lambda: call(auth, state="enabled", user="root", password="secret"),
    )
    cluster.switch(on=False)
    tried(changed_by_another, again)
    assert cluster.users["root"] == "secret"


def test_a_password_that_is_too_long_is_not_reported_as_an_outage(call: Call) -> None:
    tried(
        lambda: call(user, name="app", password="p" * 73, **ROOT),
        lambda: call(user, name="app", password="p" * 72, **ROOT),
        mentions=["72"],
    )


@pytest.mark.parametrize("roles", [["app", "shared"], ["shared"], []])
def test_the_diff_of_auth_shows_changed_roles(call: Call, cluster: ClusterWithUsers, roles: list[str]) -> None:
    cluster.accounts["app"] = FakeUser("p", list(roles))
    for check_mode in (True, False):
        diff = call(auth, users=[APP], _ansible_diff=True, _ansible_check_mode=check_mode, **ROOT)["diff"]
        assert (diff["before"]["app"], diff["after"]["app"]) == ({"roles": roles}, {"roles": ["app"]})


def test_auth_info_lists_users_and_roles(call: Call, cluster: ClusterWithUsers) -> None:
    app = {"name": "app", "permissions": {"read": ["/app/*", "[/m, )"]}}
    call(role, **app, **ROOT)
    result = call(auth_info, **ROOT)
    assert (result["changed"], result["enabled"]) == (False, True)
    assert result["users"] == [{"name": "admin", "roles": ["root"]}, {"name": "root", "roles": ["root"]}]
    assert result["roles"] == [app, {"name": "root", "permissions": {}}]
    assert call(auth_info)["failed"]
    cluster.switch(on=False)
    assert call(auth_info, _ansible_check_mode=True)["enabled"] is False


def test_the_built_in_permission_of_root_can_be_passed_back(call: Call, cluster: ClusterWithUsers) -> None:
    cluster.permissions["root"] = [{"permType": "READWRITE", "range_end": "AA=="}]
    listed = call(auth_info, **ROOT)["roles"][-1]
    assert listed == {"name": "root", "permissions": {"readwrite": ["*"]}}
    assert call(role, **listed, **ROOT)["changed"] is False
