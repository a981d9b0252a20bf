# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Test the modules auth, user and role with kills, certificates and other etcd versions.

The ansible-test targets cover the basic cases.
"""

from __future__ import annotations

import contextlib
import itertools
import json
import random
import re
import subprocess
import types
import typing as t
from pathlib import Path

import pytest
from ansible.module_utils.basic import AnsibleModule

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client
from ansible_collections.quorum.etcd.plugins.module_utils._client.key_range import KeyRange
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.users.accounts import Accounts
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.users.authentication import converge_authentication
from ansible_collections.quorum.etcd.plugins.module_utils._cluster.users.read_access import OPEN_WATCHES_WARNING
from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import PermissionDenied, Unauthenticated
from ansible_collections.quorum.etcd.plugins.modules import auth, auth_info, role, user
from ansible_collections.quorum.etcd.tests.integration.authority import Authority
from ansible_collections.quorum.etcd.tests.integration.module_calls import Answer
from ansible_collections.quorum.etcd.tests.integration.support import Cluster, eventually, release
from ansible_collections.quorum.etcd.tests.tools.etcd_versions import ETCD_3_4, ETCD_3_5, ETCD_3_6, NEWEST_VERSION
from ansible_collections.quorum.etcd.tests.unit.support.module_args import patch_module_args

pytestmark = pytest.mark.modules

Clusters = t.Callable[..., Cluster]

APP = {"name": "app", "password": "app-secret", "readwrite": ["/app/*"]}
ROOT = Connection(user="root", password="secret")


Call = t.Callable[..., Answer]


@pytest.fixture
def call(capfd: pytest.CaptureFixture[str]) -> Call:
    """Return a function that runs a module in this process, which is ten times faster than a separate process."""

    def run(module: types.ModuleType, endpoint: str, **options: t.Any) -> Answer:
        capfd.readouterr()
        with patch_module_args({"endpoints": [endpoint], "_ansible_diff": True, **options}), pytest.raises(SystemExit):
            module.main()
        return t.cast("Answer", json.loads(capfd.readouterr().out))

    return run


class Killed(BaseException):
    """A simulated SIGKILL, which ``except Exception`` does not catch."""


def test_enabling_is_killed_after_each_call_and_run_again(clusters: Clusters, monkeypatch: pytest.MonkeyPatch) -> None:
    cluster = clusters(ETCD_3_6).bootstrap(1)
    params: dict[str, t.Any] = {
        "state": "enabled",
        "user": "root",
        "password": "secret",
        "new_password": None,
        "users": [{"certificate": False, "state": "present", **APP}],
    }
    plain = cluster.client()
    plain.change_auth("UserAdd", {"name": "root", "options": {"no_password": True}})
    change = Client.change_auth
    calls: list[str] = []
    for last in itertools.count(1):
        calls.clear()

        def killed(self: Client, name: str, request: t.Mapping[str, t.Any], last: int = last) -> None:
            change(self, name, request)
            calls.append(name)
            if len(calls) == last:
                raise Killed

        with monkeypatch.context() as patch:
            patch.setattr(Client, "change_auth", killed)
            try:
                converge_authentication(
                    Accounts([cluster.client(connection=ROOT)]), auth.build_request(params), lambda: None
                )
            except Killed:
                pass
            else:
                break
        accounts = Accounts([cluster.client(connection=ROOT)])
        converge_authentication(accounts, auth.build_request(params), lambda: None)
        assert accounts.enabled(), calls
        with pytest.raises(Unauthenticated, match="user name is empty"):
            plain.get(b"/app/k")
        app = cluster.client(connection=Connection(user="app", password="app-secret"))
        assert app.put(b"/app/k", b"v")
        with pytest.raises(PermissionDenied):
            app.get(b"/other")
        again = Accounts([cluster.client(connection=ROOT)])
        converge_authentication(again, auth.build_request(params), lambda: None)
        assert not again.changed
        accounts.disable()
        for name in ("app", "root"):
            plain.change_auth("UserDelete", {"name": name})
            plain.change_auth("RoleDelete", {"role": name})
        plain.change_auth("UserAdd", {"name": "root", "options": {"no_password": True}})
    assert calls[-1] == "AuthEnable"
    assert last > 8


@pytest.mark.parametrize(
    ("version", "transport"), [(ETCD_3_4, "gateway"), (ETCD_3_5, "grpc"), (NEWEST_VERSION, "auto")]
)
def test_each_change_is_idempotent_with_each_version_and_transport(
    clusters: Clusters, call: Call, version: str, transport: str
) -> None:
    (endpoint,) = clusters(version).bootstrap(1).endpoints

    def changed(module: types.ModuleType, **options: t.Any) -> bool:
        """Run a module, and return whether it changed anything. Also verify check mode and idempotence."""
        options["transport"] = transport
        expected = call(module, endpoint, _ansible_check_mode=True, **options)
        found = call(module, endpoint, **options)
        assert not found.get("failed"), found
        assert "secret" not in str(found)
        assert found["changed"] == expected["changed"]
        assert not call(module, endpoint, **options)["changed"]
        return bool(found["changed"])

    assert changed(role, name="web", permissions={"read": ["/web/*", "[/a, /c)"], "write": ["/log"]})
    assert changed(user, name="web", password="web-secret", update_password="on_create", roles=["web"])
    assert changed(auth, state="enabled", password="secret", users=[APP])
    login = {"login_user": "root", "login_password": "secret"}
    assert not changed(user, name="web", password="web-secret", **login)
    assert changed(user, name="web", password="new-secret", **login)
    assert changed(role, name="web", permissions={"read": ["/log"]}, append=True, **login)
    shown = call(role, endpoint, name="web", **login)["permissions"]
    assert shown == {"read": ["/web/*", "[/a, /c)"], "readwrite": ["/log"]}
    accounts = call(auth_info, endpoint, transport=transport, **login)
    assert accounts["enabled"]
    assert accounts["users"] == [{"name": name, "roles": [name]} for name in ("app", "root", "web")]
    assert accounts["roles"][-1] == {"name": "web", "permissions": shown}
    assert not any(changed(role, **listed, **login) for listed in accounts["roles"])
    assert not changed(user, **accounts["users"][-1], **login)
    assert changed(role, name="web", permissions={"read": ["*"]}, **login)

    assert changed(user, name="web", roles=["app"], append=True, **login)
    refused = call(user, endpoint, name="web", no_password=True, roles=["app"], append=True, **login)
    assert "app, web" in refused["remedy"], "the roles that a new login method would need"
    assert changed(user, name="web", no_password=True, roles=["web"], **login)
    assert changed(user, name="web", password="web-secret", roles=["web"], **login)
    assert changed(user, name="web", state="absent", **login)

    operator = {"login_user": "operator", "login_password": "op-secret"}
    assert changed(user, name="operator", password="op-secret", roles=["root"], **login)
    assert call(user, endpoint, name="operator", no_password=True, roles=["root"], **operator)["failed"]
    assert not changed(user, name="operator", password="op-secret", roles=["root"], **operator)

    assert changed(auth, password="secret", new_password="new-secret")
    # Log in with the previous password, as after an interrupted run.
    assert not changed(user, name="root", password="new-secret", **login)
    assert changed(auth, password="new-secret", state="disabled", users=[{"name": "app", "state": "absent"}])
    assert call(role, endpoint, name="app", _ansible_check_mode=True)["changed"]


def test_a_certificate_with_a_common_name_neither_locks_out_root_nor_loses_its_role(
    clusters: Clusters, call: Call, tmp_path: Path
) -> None:
    """Authentication is not enabled where that would lock out the run, and a lost password of root is replaced."""
    authority = Authority(tmp_path, "ours")
    server, root = authority.issue("server"), authority.issue("root", "root")
    files: dict[str, t.Any] = {
        "ETCD_CERT_FILE": server[0],
        "ETCD_KEY_FILE": server[1],
        "ETCD_TRUSTED_CA_FILE": authority.path,
    }
    cluster = clusters(ETCD_3_6, connection=Connection(authority.path, *server))
    (endpoint,) = cluster.bootstrap(1, scheme="https", ETCD_CLIENT_CERT_AUTH="true", **files).endpoints
    named = {"ca_path": authority.path, "client_cert": root[0], "client_key": root[1]}

    def ask(module: types.ModuleType, **options: t.Any) -> Answer:
        return call(module, endpoint, **{**named, **options})

    refused = ask(auth, transport="gateway", state="enabled", password="secret", users=[APP])
    assert root[0] in refused["msg"], "the certificate that the gateway would reject"
    assert not ask(auth)["enabled"]
    assert cluster.client().read_auth("UserList", {}).get("users") is None

    assert ask(auth, state="enabled", password="secret")["changed"]
    nameless = {"client_cert": server[0], "client_key": server[1], "transport": "gateway"}
    assert not ask(auth, state="enabled", password="secret", **nameless)["changed"]
    operator = dict(zip(("client_cert", "client_key"), authority.issue("operator", "operator")))
    assert ask(user, transport="grpc", name="operator", no_password=True, roles=["root"])["changed"]

    def keeps_login(module: types.ModuleType, **options: t.Any) -> bool:
        return bool(re.search(r"^operator .*\broot\b", ask(module, transport="grpc", **operator, **options)["msg"]))

    for module, options in (
        (user, {"name": "operator", "password": "s", "roles": ["root"]}),
        (auth, {"users": [{**APP, "name": "operator"}]}),
    ):
        assert keeps_login(module, **options)
    assert ask(user, transport="grpc", name="root", password="new-secret")["changed"]
    assert eventually(lambda: not ask(auth, password="new-secret", **nameless).get("failed"))
    assert ask(auth, password="secret", **nameless)["failed"]


def test_permissions_can_be_copied_from_etcdctl(clusters: Clusters, call: Call) -> None:
    (endpoint,) = clusters(ETCD_3_6).bootstrap(1).endpoints
    assert call(role, endpoint, name="r", permissions={"read": ["/k", "/app/*", "[/a, /c)", "[/m, )", "*"]})["changed"]
    command = [str(release(ETCD_3_6) / "etcdctl"), f"--endpoints={endpoint}", "role", "get", "r"]
    printed = re.findall(r"\t(.*)", subprocess.run(command, capture_output=True, text=True, check=True).stdout)
    assert call(role, endpoint, name="r", permissions={"read": printed})["changed"] is False


# The keys in each range. Most ranges begin with the same key as another range.
KEYS_BY_RANGE = {
    "/a": {"/a"},
    "/a*": {"/a", "/a/", "/a/1", "/ab"},
    "[/a, /c)": {"/a", "/a/", "/a/1", "/ab", "/b"},
    "/a/": {"/a/"},
    "/a/*": {"/a/", "/a/1"},
    "/d": {"/d"},
}
ACCESS = ("read", "write", "readwrite")
Operations = set[tuple[str, str]]


def list_allowed_operations(access_by_range: t.Mapping[str, str]) -> Operations:
    return {
        (verb, key)
        for keys, access in access_by_range.items()
        for key in KEYS_BY_RANGE[keys]
        for verb in ("read", "write")
        if verb in access
    }


def try_operations(client: Client) -> Operations:
    """Read and write each key, and return the operations that etcd permits."""
    permitted = set()
    for key in set().union(*KEYS_BY_RANGE.values()):
        with contextlib.suppress(PermissionDenied):
            client.get(key.encode())
            permitted.add(("read", key))
        with contextlib.suppress(PermissionDenied):
            client.put(key.encode(), b"")
            permitted.add(("write", key))
    return permitted


def group_by_access(access_by_range: t.Mapping[str, str]) -> dict[str, list[str]]:
    return {
        access: sorted(keys for keys in access_by_range if access_by_range[keys] == access)
        for access in set(access_by_range.values())
    }


@pytest.mark.parametrize("version", [ETCD_3_4, ETCD_3_5, ETCD_3_6, NEWEST_VERSION])
def test_a_user_has_exactly_the_access_of_the_last_task(
    clusters: Clusters, call: Call, monkeypatch: pytest.MonkeyPatch, version: str
) -> None:
    cluster = clusters(version).bootstrap(1, ETCD_BCRYPT_COST="4")
    (endpoint,) = cluster.endpoints
    assert call(auth, endpoint, state="enabled", password="secret", users=[APP])["changed"]
    login = {"login_user": "root", "login_password": "secret"}
    root, app = (
        cluster.client(connection=ROOT),
        cluster.client(connection=Connection(user="app", password="app-secret")),
    )
    generator = random.Random(version)
    change_auth = Client.change_auth
    uninterrupted: Operations = set()

    def change_and_try(client: Client, name: str, request: t.Mapping[str, t.Any]) -> None:
        change_auth(client, name, request)
        assert uninterrupted <= try_operations(app), (name, request)

    def apply(module: types.ModuleType, permissions: dict[str, list[str]]) -> Answer:
        if module is role:
            return call(role, endpoint, name="app", permissions=permissions, **login)
        return call(auth, endpoint, users=[{"name": "app", "password": "app-secret", **permissions}], **login)

    monkeypatch.setattr(Client, "change_auth", change_and_try)
    previous: dict[str, str] = {}
    for _step in range(12):
        # Grants without a revocation leave duplicates, as with etcdctl or an earlier release of the collection.
        for keys in generator.sample(list(KEYS_BY_RANGE), generator.randrange(3)):
            grant = {"permType": generator.choice(ACCESS).upper(), **KeyRange.parse(keys).request}
            change_auth(root, "RoleGrantPermission", {"name": "app", "perm": grant})
        if previous:
            listed = call(auth_info, endpoint, **login)["roles"][0]["permissions"]
            previous = {keys: access for access, ranges in listed.items() for keys in ranges}
            assert try_operations(app) == list_allowed_operations(previous)

        desired = {
            keys: generator.choice(ACCESS) for keys in generator.sample(list(KEYS_BY_RANGE), generator.randint(3, 5))
        }
        uninterrupted = list_allowed_operations(dict(desired.items() & previous.items()))
        module = generator.choice([role, auth])
        result = apply(module, group_by_access(desired))
        assert not result.get("failed"), result
        assert result["changed"] == (desired != previous)
        assert try_operations(app) == list_allowed_operations(desired), (previous, desired)
        assert not apply(module, group_by_access(desired))["changed"]
        previous = desired


@pytest.mark.parametrize("login", [{}, {"login_user": "root", "login_password": "secret"}])
def test_auth_info_adds_no_request_that_alerts_count_as_failed(
    clusters: Clusters, call: Call, login: dict[str, str]
) -> None:
    cluster = clusters(ETCD_3_6).bootstrap(1)
    assert call(auth_info, *cluster.endpoints, **login)["enabled"] is False
    codes = re.findall(
        r'^grpc_server_handled_total{grpc_code="(\w+)".* [1-9]\d*$', cluster.client().metrics(), re.MULTILINE
    )
    assert set(codes) == {"OK"}


def test_a_password_that_is_too_long_has_a_remedy(clusters: Clusters, call: Call) -> None:
    (endpoint,) = clusters(ETCD_3_6).bootstrap(1).endpoints
    assert "72" in call(user, endpoint, name="u", password="p" * 80)["remedy"]


def test_the_modules_warn_of_open_watches_only_if_read_access_is_reduced(
    clusters: Clusters, call: Call, monkeypatch: pytest.MonkeyPatch
) -> None:
    (endpoint,) = clusters(ETCD_3_6).bootstrap(1).endpoints

    def warns(module: types.ModuleType, **options: t.Any) -> bool:
        warnings: list[str] = []
        monkeypatch.setattr(AnsibleModule, "warn", lambda _module, warning: warnings.append(warning))
        answer = call(module, endpoint, login_user="root", login_password="secret", **options)
        assert answer["changed"], answer
        return OPEN_WATCHES_WARNING in warnings

    assert not warns(role, name="all", permissions={"read": ["*"]})
    assert not warns(role, name="all", permissions={"read": ["/*"]}), "authentication is off"
    assert warns(auth, state="enabled", users=[APP])
    assert not warns(user, name="web", no_password=True, roles=["all", "app"])
    assert not warns(user, name="web", roles=["all"]), "the remaining role may read the same keys"
    assert not warns(role, name="all", permissions={"read": ["*"]})
    assert warns(role, name="all", permissions={"read": ["/web/*"]})
    assert warns(user, name="web", password="first", roles=["all"]), "the login method changes"
    assert warns(user, name="web", password="second")
    assert not warns(user, name="web", password="second", roles=["app"], append=True)
    assert warns(auth, users=[{**APP, "password": "another"}])
    assert warns(user, name="web", state="absent")
    assert warns(auth, users=[{"name": "app", "state": "absent"}])
