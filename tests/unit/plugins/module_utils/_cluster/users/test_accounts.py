# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test changes of users, roles and authentication against a fake cluster."""

from __future__ import annotations

import contextlib
import typing as t
from unittest import mock

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.users import accounts as accounts_module
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.users.accounts import Accounts, login_name
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.users.authentication import converge_authentication
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.users.changes import Call, User
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.users.comparison import AuthRequest, ListedUser
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.users.single_user import UserRequest, converge_user
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import (
    InvalidInput,
    NotFound,
    Refused,
    Rejected,
    Unauthenticated,
)
from ansible_collections.quorum.etcd.tests.unit.support.fake_users import ClusterWithUsers, FakeUser

APP = ListedUser("app", "p", access={"read": ["/app/*"]})


@pytest.fixture
def cluster() -> ClusterWithUsers:
    """Return a cluster with the users ``root`` and ``web``, in which authentication is enabled."""
    cluster = ClusterWithUsers()
    cluster.accounts.update(root=FakeUser("secret", ["root"]), web=FakeUser("old", ["reader"]))
    cluster.permissions.update(root=[], reader=[], writer=[])
    cluster.switch(on=True)
    return cluster


def accounts_of(cluster: ClusterWithUsers, *, dry: bool = False, new_password: str = "") -> Accounts:
    login = Connection(user="root", password="secret", new_password=new_password)
    return Accounts([cluster.connect_as(member.url, login) for member in cluster.members.values()], dry=dry)


def change_user(cluster: ClusterWithUsers, name: str = "web", *, dry: bool = False, **options: t.Any) -> t.Any:
    return converge_user(accounts_of(cluster, dry=dry), UserRequest(name, **options))


def change_authentication(
    cluster: ClusterWithUsers, *, dry: bool = False, check: t.Callable[[], None] = lambda: None, **options: t.Any
) -> t.Any:
    request = AuthRequest(**{"user": "root", "password": "secret", **options})
    return converge_authentication(accounts_of(cluster, dry=dry, new_password=request.new_password), request, check)


# --- one user ---


def test_user_is_created_once(cluster: ClusterWithUsers) -> None:
    result = change_user(cluster, "app", password="p", roles=("reader",))
    assert result["diff"] == {"before": {}, "after": {"app": {"roles": ["reader"], "password": "changed"}}}
    assert cluster.accounts["app"] == FakeUser("p", ["reader"])
    assert ("n1", "Auth/Authenticate") not in cluster.asked, "etcd would log a failed login"
    again = change_user(cluster, "app", password="p", roles=("reader",))
    assert (result["changed"], again["changed"]) == (True, False)
    assert again["diff"]["before"] == again["diff"]["after"]


def test_user_is_removed_once(cluster: ClusterWithUsers) -> None:
    assert [change_user(cluster, state="absent")["changed"] for _run in range(2)] == [True, False]
    assert "web" not in cluster.accounts


@pytest.mark.parametrize(
    ("options", "roles"),
    [
        ({}, ["reader"]),
        ({"roles": ()}, []),
        ({"roles": ("writer",)}, ["writer"]),
        ({"roles": ("writer",), "append": True}, ["reader", "writer"]),
    ],
)
def test_roles_are_replaced_only_if_they_are_listed_without_append(
    cluster: ClusterWithUsers, options: dict[str, t.Any], roles: list[str]
) -> None:
    result = change_user(cluster, **options)
    assert (result["roles"], result["diff"]["after"]["web"]) == (roles, {"roles": roles})
    assert cluster.accounts["web"] == FakeUser("old", roles)


def test_on_create_sets_only_the_password_of_a_new_user(cluster: ClusterWithUsers) -> None:
    for name in ("web", "app"):
        change_user(cluster, name, password="new", update_password="on_create")
    assert (cluster.accounts["web"].password, cluster.accounts["app"].password) == ("old", "new")


@pytest.mark.parametrize("is_enabled", [True, False])
def test_password_is_changed_with_and_without_authentication(cluster: ClusterWithUsers, is_enabled: bool) -> None:
    cluster.switch(on=is_enabled)
    assert change_user(cluster, password="new")["diff"]["after"]["web"]["password"] == "changed"
    assert cluster.accounts["web"] == FakeUser("new", ["reader"])


def test_login_method_stays_while_authentication_is_disabled(cluster: ClusterWithUsers) -> None:
    cluster.switch(on=False)
    assert not change_user(cluster, no_password=True)["changed"]


def test_user_without_a_password_keeps_its_login_method_if_only_roles_change(cluster: ClusterWithUsers) -> None:
    result = change_user(cluster, no_password=True, roles=("reader",))
    assert result["diff"]["after"]["web"]["password"] == "none"
    change_user(cluster, roles=("writer",))
    assert cluster.accounts["web"] == FakeUser(None, ["writer"])


def test_check_mode_accepts_a_role_that_an_earlier_task_would_create(cluster: ClusterWithUsers) -> None:
    assert change_user(cluster, roles=("later",), dry=True)["changed"]
    assert cluster.accounts["web"].roles == ["reader"]


def test_role_root_is_granted_although_it_was_never_created(cluster: ClusterWithUsers) -> None:
    del cluster.permissions["root"]
    assert change_user(cluster, roles=("root",))["changed"]


def test_root_loses_only_other_roles_while_authentication_is_enabled(cluster: ClusterWithUsers) -> None:
    cluster.accounts["root"].roles.append("reader")
    assert change_user(cluster, "root", roles=("root",))["changed"]
    with pytest.raises(Refused):
        change_user(cluster, "root", roles=("root",), no_password=True)
    cluster.switch(on=False)
    change_user(cluster, "root", roles=())
    assert cluster.accounts["root"].roles == []


# --- authentication ---


@pytest.mark.parametrize("root", [None, FakeUser(None, ["reader"])], ids=["no root", "root without a password"])
def test_enabling_creates_root_with_its_password_and_role(root: FakeUser | None) -> None:
    cluster = ClusterWithUsers()
    cluster.accounts.update({"root": root} if root else {})
    result = change_authentication(cluster, state="enabled", users=(APP,))
    assert cluster.accounts == {"root": FakeUser("secret", ["root"]), "app": FakeUser("p", ["app"])}
    assert sorted(cluster.permissions) == ["app", "root"]
    assert (result["changed"], result["was_enabled"], result["enabled"]) == (True, False, True)
    assert result["diff"] == {
        "before": {"enabled": False},
        "after": {"enabled": True, "app": {"read": ["/app/*"], "login": "changed"}},
    }
    check = mock.Mock()
    again = change_authentication(cluster, state="enabled", users=(APP,), check=check)
    assert (again["changed"], check.called) == (False, False)
    assert again["diff"]["before"] == again["diff"]["after"]


def test_passwords_of_listed_users_are_corrected_once_authentication_is_enabled(cluster: ClusterWithUsers) -> None:
    cluster.switch(on=False)
    users = (ListedUser("web", "new"),)
    change_authentication(cluster, users=users)
    assert (cluster.users, cluster.accounts["web"].password) == ({}, "old")
    change_authentication(cluster, state="enabled", users=users)
    assert cluster.users["web"] == "new"


@pytest.mark.parametrize(("exists", "logins"), [(True, 1), (False, 0)])
def test_enabling_tests_only_the_passwords_that_it_has_not_just_set(exists: bool, logins: int) -> None:
    cluster = ClusterWithUsers()
    cluster.accounts.update({"app": FakeUser("p")} if exists else {})
    with mock.patch.object(Accounts, "log_in", autospec=True, side_effect=Accounts.log_in) as log_in:
        change_authentication(cluster, state="enabled", users=(APP,))
    assert [call.args[1] for call in log_in.call_args_list].count("app") == logins


def test_nothing_changes_if_the_module_could_not_log_in_afterwards() -> None:
    cluster = ClusterWithUsers()
    with pytest.raises(InvalidInput):
        change_authentication(cluster, state="enabled", users=(APP,), password="")
    with pytest.raises(Refused):
        change_authentication(cluster, state="enabled", users=(APP,), check=mock.Mock(side_effect=Refused("no")))
    assert cluster.accounts == {}


@pytest.mark.parametrize("state", ["enabled", "disabled"])
def test_check_mode_does_not_switch_authentication(cluster: ClusterWithUsers, state: str) -> None:
    cluster.switch(on=state == "disabled")
    assert change_authentication(cluster, state=state, dry=True)["changed"]
    assert bool(cluster.users) is (state == "disabled")


def test_users_are_managed_without_a_login_while_authentication_stays_disabled() -> None:
    cluster = ClusterWithUsers()
    assert change_authentication(cluster, user=None, password="", users=(APP,))["changed"]


def test_enabling_recreates_root_but_keeps_the_permissions_of_its_role(cluster: ClusterWithUsers) -> None:
    cluster.switch(on=False)
    cluster.permissions["root"] = [{"key": "aw=="}]
    change_authentication(cluster, state="enabled")
    changes = [rpc for _member, rpc in cluster.asked if not rpc.endswith(("Get", "List", "Range", "Authenticate"))]
    assert changes == ["Auth/UserDelete", "Auth/UserAdd", "Auth/UserGrantRole", "Auth/AuthEnable"]


def test_new_password_that_does_not_work_is_an_error(cluster: ClusterWithUsers) -> None:
    cluster.after_call = lambda: cluster.users.update(root="set by another client")
    with pytest.raises(Unauthenticated):
        change_authentication(cluster, new_password="new")


def test_authentication_is_disabled_once(cluster: ClusterWithUsers) -> None:
    assert [change_authentication(cluster, state="disabled")["changed"] for _run in range(2)] == [True, False]
    assert not cluster.users


def test_disabling_that_takes_no_effect_is_an_error(cluster: ClusterWithUsers) -> None:
    cluster.after_call = lambda: cluster.switch(on=True)
    with pytest.raises(Rejected):
        change_authentication(cluster, state="disabled")


def test_wrong_login_is_noticed_although_nothing_is_to_change(cluster: ClusterWithUsers) -> None:
    cluster.users["root"] = "other"
    with pytest.raises(Unauthenticated):
        change_authentication(cluster)


@pytest.mark.parametrize(("is_enabled", "state"), [(True, None), (False, None), (False, "enabled")])
def test_new_password_is_set(cluster: ClusterWithUsers, is_enabled: bool, state: str | None) -> None:
    cluster.switch(on=is_enabled)
    change_authentication(cluster, state=state, new_password="new")
    assert cluster.accounts["root"] == FakeUser("new", ["root"])


@pytest.mark.parametrize(("password", "is_reduced"), [("p", False), ("new", True)])
def test_the_result_says_whether_access_was_reduced(cluster: ClusterWithUsers, password: str, is_reduced: bool) -> None:
    assert not change_authentication(cluster, users=(APP,))["access_reduced"]
    widened = ListedUser("app", password, access={"read": ["/app/*", "/more/*"]})
    result = change_authentication(cluster, users=(widened,))
    assert (result["changed"], result["access_reduced"], "warnings" in result) == (True, is_reduced, is_reduced)


def test_a_failure_before_any_change_has_reduced_no_access(cluster: ClusterWithUsers) -> None:
    cluster.users["root"] = "other"
    with pytest.raises(Unauthenticated) as failure:
        change_authentication(cluster, users=(ListedUser("web", state="absent"),))
    assert failure.value.details["access_reduced"] is False


def test_a_failure_after_a_new_password_has_reduced_access(cluster: ClusterWithUsers) -> None:
    cluster.after_call = lambda: cluster.users.update(root="set by another client")
    with pytest.raises(Unauthenticated) as failure:
        change_authentication(cluster, new_password="new")
    assert failure.value.details["access_reduced"] is True


def test_new_password_creates_no_user() -> None:
    assert not change_authentication(ClusterWithUsers(), new_password="new")["changed"]


def test_absent_user_is_removed_with_its_role(cluster: ClusterWithUsers) -> None:
    change_authentication(cluster, users=(APP, APP))
    result = change_authentication(cluster, users=(ListedUser("app", state="absent"),))
    assert "app" not in {*cluster.accounts, *cluster.permissions}
    assert result["diff"] == {"before": {"enabled": True, "app": {"read": ["/app/*"]}}, "after": {"enabled": True}}


# --- requests ---


@pytest.mark.parametrize(
    ("call", "error", "is_ignored"),
    [
        ("UserDelete", NotFound("gone"), True),
        ("UserRevokeRole", NotFound("gone"), True),
        ("UserGrantRole", NotFound("gone"), False),
        ("UserAdd", Rejected("no", reason="user name already exists"), True),
        ("UserAdd", Rejected("no", reason="user name is empty"), False),
        ("UserDelete", Rejected("no", reason="already exists"), False),
    ],
)
def test_error_is_ignored_only_if_an_earlier_attempt_has_made_the_change(
    call: str, error: Exception, is_ignored: bool
) -> None:
    accounts = Accounts([mock.Mock(change_auth=mock.Mock(side_effect=error))])
    with contextlib.nullcontext() if is_ignored else pytest.raises(type(error)):
        accounts.apply_calls([Call(call, {})])
    assert accounts.changed


def test_missing_api_is_not_mistaken_for_a_missing_user_or_a_failed_login() -> None:
    accounts = Accounts([mock.Mock(read_auth=mock.Mock(side_effect=NotFound("404", reason="Not Found")))])
    with pytest.raises(NotFound):
        accounts.roles_of("web")
    with pytest.raises(NotFound):
        accounts.change_user(User("web", "p"), ())


def test_server_that_hangs_is_asked_only_once(cluster: ClusterWithUsers) -> None:
    cluster.hangs = ["Auth/UserGet"]
    change_user(cluster, roles=("writer",))
    assert [name for name, _rpc in cluster.asked].count("n1") == 1


@pytest.mark.parametrize(
    ("user", "certificate", "name"),
    [("app", "admin.crt", "app"), (None, "admin.crt", "admin"), (None, "invalid.crt", ""), (None, None, "")],
)
def test_login_name_is_the_user_or_else_the_name_in_the_certificate(
    monkeypatch: pytest.MonkeyPatch, user: str | None, certificate: str | None, name: str
) -> None:
    def common_name(path: str) -> str:
        if path.startswith("invalid"):
            raise InvalidInput("no certificate")
        return "admin"

    monkeypatch.setattr(accounts_module, "common_name", common_name)
    assert login_name(Connection(user=user, client_cert=certificate)) == name
