# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Compare the planned changes of users with what the module ``auth`` then does to a fake cluster."""

from __future__ import annotations

import copy
import dataclasses
import itertools
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.key_range import KeyRange
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.users.accounts import Accounts
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.users.authentication import (
    converge_authentication,
    read_accounts,
)
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.users.changes import parse_permissions
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.users.comparison import (
    AuthRequest,
    ListedUser,
    encode_grants,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.accounts import (
    ObservedAccounts,
    ObservedPermission,
    ObservedUser,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.planned_changes import PlannedChange
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.users import empty_accounts, plan_users
from ansible_collections.quorum.etcd.tests.unit.support.fake_users import ClusterWithUsers, FakeUser

Access = dict[str, list[str]]

APP = ListedUser("app", "app-secret", access={"read": ["/app/*"]})
REQUEST = AuthRequest("enabled", "root", "root-secret", users=(APP,))
ROOT = ObservedUser("root", ("root",), ())
READS_APP = {"permType": "READ", **KeyRange.parse("/app/*").request}

EXISTING_USERS = [
    None,
    FakeUser("app-secret", ["app"]),
    FakeUser("outdated-secret", ["app"]),
    FakeUser(None, ["app"]),
    FakeUser("app-secret", ["other"]),
]
LISTED_USERS = [
    APP,
    dataclasses.replace(APP, password=None, certificate=True),
    dataclasses.replace(APP, access={"readwrite": ["/app/*"]}),
    ListedUser("app", state="absent"),
]


def connect(cluster: ClusterWithUsers, request: AuthRequest) -> Accounts:
    login = Connection(user=request.user, password=request.password, new_password=request.new_password)
    return Accounts([cluster.connect_as(next(iter(cluster.members.values())).url, login)])


def read_state(cluster: ClusterWithUsers) -> dict[str, t.Any]:
    """Return the state of each subject that a plan can name."""
    users = {f"user {name}": (cluster.accounts.get(name), cluster.permissions.get(name)) for name in ("app", "root")}
    return copy.deepcopy({"authentication": bool(cluster.users), **users})


@pytest.mark.parametrize("new_password", ["", "root-secret", "new-secret"])
@pytest.mark.parametrize("state", [None, "enabled", "disabled"])
@pytest.mark.parametrize("is_enabled", [True, False])
def test_the_module_changes_what_the_plan_says(is_enabled: bool, state: str | None, new_password: str) -> None:
    for existing, listed, has_role in itertools.product(EXISTING_USERS, LISTED_USERS, [True, False]):
        cluster = ClusterWithUsers()
        cluster.accounts.update(root=FakeUser("root-secret", ["root"]))
        cluster.permissions.update({"root": [], "other": [], **({"app": [READS_APP]} if has_role else {})})
        if existing is not None:
            roles = [role for role in existing.roles if role in cluster.permissions]
            cluster.accounts["app"] = FakeUser(existing.password, roles)
        cluster.switch(on=is_enabled)
        request = dataclasses.replace(REQUEST, state=state, new_password=new_password, users=(listed,))

        planned = plan_users(request, read_accounts(connect(cluster, request), request))
        before = read_state(cluster)
        result = converge_authentication(connect(cluster, request), request, lambda: None)

        changed = {subject for subject, value in read_state(cluster).items() if value != before[subject]}
        announced = {change.subject for change in planned.changes}
        case = (existing, listed, has_role)
        assert {change.subject for change in planned.changes if change.certain} <= changed <= announced, case
        assert result["changed"] == bool(planned.changes), case
        assert planned.names == (("app",) if "user app" in announced else ()), case
        assert result["access_reduced"] == (planned.reduction is not None), case
        assert "secret" not in repr(planned)


def plan_access(before: Access, after: Access, *, state: str = "enabled") -> PlannedChange:
    app = ObservedUser("app", ("app",), encode_grants(parse_permissions(before).items()), "accepted")
    request = dataclasses.replace(REQUEST, state=state, users=(dataclasses.replace(APP, access=after),))
    return plan_users(request, ObservedAccounts(enabled=True, users=(app, ROOT))).changes[0]


@pytest.mark.parametrize(
    ("before", "after", "description"),
    [
        ({"write": ["/app/*"]}, {"write": ["/*"]}, "may now write /* (was /app/*)"),
        ({"readwrite": ["/a"]}, {"readwrite": ["/b", "/a"]}, "may now read and write /a, /b (was /a)"),
        ({"read": ["/a"]}, {"readwrite": ["/a"]}, "may now write /a"),
        ({"readwrite": ["/a"]}, {"read": ["/a"]}, "may no longer write /a"),
        ({"read": ["/a"]}, {"write": ["[/a, /c)"]}, "may no longer read /a; may now write [/a, /c)"),
        ({"read": ["/a\n  user root: x"]}, {}, "may no longer read /a\\n  user root: x"),
    ],
)
def test_permissions_are_described_on_one_line(before: Access, after: Access, description: str) -> None:
    assert str(plan_access(before, after)) == f"user app: {description}"


@pytest.mark.parametrize(
    ("before", "after", "warns"),
    [
        ({"readwrite": ["/app/*"]}, {"readwrite": ["*"]}, True),
        ({"readwrite": ["/app/*"]}, {"read": ["/*"]}, True),
        ({"read": ["*"]}, {"readwrite": ["*"]}, True),
        ({"read": ["/*"]}, {"read": ["*"]}, True),
        ({"read": ["*"]}, {"read": ["/*"]}, False),
        ({"read": ["*"]}, {"read": ["*"], "write": ["/app/*"]}, False),
        ({"read": ["/app/*"]}, {"read": ["/app/*", "/other/*"]}, False),
    ],
)
def test_new_access_to_all_keys_is_a_warning(before: Access, after: Access, warns: bool) -> None:
    assert bool(plan_access(before, after).warning) is warns
    assert not plan_access(before, after, state="disabled").warning


@pytest.mark.parametrize(
    ("observed", "expected"),
    [
        (ObservedAccounts(enabled=True, users=(ROOT,)), [("auth-disable", True)]),
        (ObservedAccounts(enabled=False, users=(ROOT,)), []),
        (None, [("auth-disable", False)]),
    ],
)
def test_turning_authentication_off_is_a_warning(
    observed: ObservedAccounts | None, expected: list[tuple[str, bool]]
) -> None:
    changes = plan_users(dataclasses.replace(REQUEST, state="disabled", users=()), observed).changes
    assert [(change.code, change.certain) for change in changes if change.warning] == expected
    assert len(changes) == len(expected)


@pytest.mark.parametrize(
    "observed",
    [
        None,
        ObservedAccounts(problem="timed out"),
        ObservedAccounts(enabled=True, users=(ROOT,)),
        ObservedAccounts(True, (ROOT, ObservedUser("app", ("app",), (ObservedPermission("read", "a"),), "accepted"))),
        ObservedAccounts(True, (ROOT, ObservedUser("app", ("app",), (ObservedPermission("?", "YQ=="),), "accepted"))),
    ],
    ids=["not read", "failed", "user missing from the answer", "invalid key", "invalid access"],
)
def test_unknown_users_are_set_if_different(observed: ObservedAccounts | None) -> None:
    planned = plan_users(REQUEST, observed)
    assert [change.code for change in planned.changes] == ["user-set", "user-password", "auth-enable"]
    assert not any(change.certain for change in planned.changes)
    assert planned.names == ("app",)


def test_the_users_of_a_new_cluster_are_certain() -> None:
    changes = plan_users(REQUEST, empty_accounts(REQUEST)).changes
    assert [(change.code, change.subject) for change in changes if change.certain] == [
        ("user-add", "user app"),
        ("user-add", "user root"),
        ("auth-enable", "authentication"),
    ]


@pytest.mark.parametrize("new_password", ["", "***"])
def test_only_a_new_password_is_promised_while_authentication_may_be_on(new_password: str) -> None:
    change = plan_users(dataclasses.replace(REQUEST, users=(), new_password=new_password), None).changes[0]
    assert ("authentication" in change.description) == (not new_password)
