# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test which changes of permissions take read access away."""

from __future__ import annotations

import itertools
import random

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._client.key_range import KeyRange
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.users.changes import (
    ACCESS,
    Grants,
    parse_permissions,
)
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.users.comparison import (
    AuthRequest,
    ListedUser,
    compare_accounts,
    encode_grants,
)
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.users.read_access import (
    list_replaced_logins,
    loses_read_access,
    may_replace_login,
    reduces_read_access,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.accounts import ObservedAccounts, ObservedUser

PATTERNS = ("*", "a", "a*", "ab", "ab*", "b", "b*", "[a, ab)", "[ab, b)", "[a, c)", "[b, )", "[, b)")
KEYS = [bytes(key) for length in (1, 2, 3) for key in itertools.product(b"\0abcd", repeat=length)]
APP_GRANTS = encode_grants(parse_permissions({"readwrite": ["/app/*"]}).items())


def list_readable_keys(grants: Grants) -> set[bytes]:
    return {key for key in KEYS for keys, access in grants if access != "write" and keys.covers(key)}


def test_access_is_lost_exactly_if_a_key_is_no_longer_readable(base_seed: int) -> None:
    generator = random.Random(base_seed)
    for _case in range(500):
        before, after = (
            [(KeyRange.parse(text), generator.choice(ACCESS)) for text in generator.sample(PATTERNS, count)]
            for count in (2, 4)
        )
        assert loses_read_access(before, after) is bool(list_readable_keys(before) - list_readable_keys(after))


@pytest.mark.parametrize(
    ("options", "roles", "is_reduced"),
    [
        ({"state": "absent"}, ("app",), True),
        ({"read": ["/app/public/*"]}, ("app",), True),
        ({"write": ["/app/*"]}, ("app",), True),
        ({"read": ["/app/*"]}, ("app",), False),
        ({"read": ["/*"]}, ("app",), False),
        ({"readwrite": ["/app/*"]}, ("app", "other"), True),
        ({"read": ["*"]}, ("app", "other"), False),
    ],
)
def test_only_a_loss_of_read_access_counts(
    options: dict[str, object], roles: tuple[str, ...], is_reduced: bool
) -> None:
    request = AuthRequest(users=(ListedUser.from_options({"name": "app", "password": "same", **options}),))
    observed = ObservedAccounts(True, (ObservedUser("root"), ObservedUser("app", roles, APP_GRANTS, "accepted")))
    assert reduces_read_access(compare_accounts(request, observed)) is is_reduced


@pytest.mark.parametrize(
    ("was_enabled", "state", "is_reduced"), [(False, "enabled", True), (False, None, False), (True, "disabled", False)]
)
def test_permissions_only_count_with_authentication(was_enabled: bool, state: str | None, is_reduced: bool) -> None:
    request = AuthRequest(state, users=(ListedUser("app", state="absent"),))
    observed = ObservedAccounts(was_enabled, (ObservedUser("root"), ObservedUser("app", ("app",), APP_GRANTS)))
    assert reduces_read_access(compare_accounts(request, observed)) is is_reduced


@pytest.mark.parametrize(
    ("login", "test_login", "is_replaced"),
    [
        ({"password": "new"}, "refused", True),
        ({"password": "new"}, "certificate", True),
        ({"certificate": True}, "refused", True),
        ({"password": "same"}, "accepted", False),
        ({"certificate": True}, "certificate", False),
        ({"password": "untested"}, "", False),
    ],
)
@pytest.mark.parametrize("access", ["read", "write"])
def test_a_proven_change_of_a_readers_login_counts(
    login: dict[str, object], test_login: str, is_replaced: bool, access: str
) -> None:
    listed = ListedUser.from_options({"name": "app", access: ["/app/*"], **login})
    grants = encode_grants(parse_permissions({access: ["/app/*"]}).items())
    observed = ObservedAccounts(True, (ObservedUser("root"), ObservedUser("app", ("app",), grants, test_login)))
    difference = compare_accounts(AuthRequest(users=(listed,)), observed)
    is_reduced = is_replaced and access == "read"
    assert reduces_read_access(difference) is is_reduced
    assert list_replaced_logins(difference) == (["app"] if is_reduced else [])
    assert may_replace_login(difference) is (not test_login and access == "read")


@pytest.mark.parametrize(
    ("test_login", "state", "names"),
    [("refused", None, ["root"]), ("accepted", None, []), ("", None, []), ("refused", "disabled", [])],
)
def test_a_proven_change_of_the_root_password_counts(test_login: str, state: str | None, names: list[str]) -> None:
    observed = ObservedAccounts(True, (ObservedUser("root", ("root",), login=test_login),))
    difference = compare_accounts(AuthRequest(state, "root", "previous", "new"), observed)
    assert list_replaced_logins(difference) == names
    assert reduces_read_access(difference) is bool(names)
    assert may_replace_login(difference) is (not test_login)
