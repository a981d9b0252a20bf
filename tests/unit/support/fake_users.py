# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Fakes a cluster with etcd's users and roles, as far as the modules manage them."""

from __future__ import annotations

import dataclasses
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._client.client import Client
from ansible_collections.quorum.etcd.plugins.module_utils._client.gateway import (
    AUTHENTICATION_OFF,
    NO_PASSWORD,
    WRONG_PASSWORD,
)
from ansible_collections.quorum.etcd.plugins.module_utils._client.transport import Connection
from ansible_collections.quorum.etcd.tests.unit.support.fakes import (
    Answer,
    FakeCluster,
    FakeMember,
    FakeTransport,
    Request,
)


@dataclasses.dataclass
class FakeUser:
    """An etcd user. A user without a password logs in with a certificate."""

    password: str | None
    roles: list[str] = dataclasses.field(default_factory=list)


class ClusterWithUsers(FakeCluster):
    """A cluster whose ``accounts`` exist even if authentication is off. ``after_call`` runs after each change."""

    def __init__(self) -> None:
        super().__init__()
        self.accounts: dict[str, FakeUser] = {}
        self.permissions: dict[str, list[Answer]] = {}
        self.after_call: t.Callable[[], None] = lambda: None

    def switch(self, *, on: bool) -> None:
        """Switch authentication on or off."""
        self.users = {name: user.password or "" for name, user in self.accounts.items()} if on else {}

    def connect_as(self, endpoint: str, login: Connection, **_options: t.Any) -> Client:
        """Return a client that logs in with ``login``. Replaces ``connect``."""
        return Client(_Transport(self, endpoint, login))


class _Transport(FakeTransport):
    def __init__(self, cluster: ClusterWithUsers, endpoint: str, login: Connection) -> None:
        super().__init__(cluster, endpoint, user=login.user or "", password=login.password or "")
        self._new_password = login.new_password
        self._accounts, self._permissions = cluster.accounts, cluster.permissions
        changes: dict[str, t.Callable[[Request], t.Any]] = {
            "AuthDisable": lambda _request: cluster.switch(on=False),
            "AuthEnable": lambda _request: cluster.switch(on=True),
            "RoleAdd": lambda request: self._permissions.update({request["name"]: []}),
            "RoleDelete": lambda request: self._permissions.pop(request["role"]),
            "RoleGrantPermission": lambda request: self._permissions[request["name"]].append(request["perm"]),
            "UserAdd": self._add_user,
            "UserChangePassword": self._change_password,
            "UserDelete": self._delete_user,
            "UserGrantRole": lambda request: self._accounts[request["user"]].roles.append(request["role"]),
            "UserRevokeRole": lambda request: self._accounts[request["name"]].roles.remove(request["role"]),
        }

        def changing(change: t.Callable[[Request], t.Any]) -> t.Callable[[FakeMember, Request], Answer]:
            def call(_member: FakeMember, request: Request) -> Answer:
                change(request)
                cluster.switch(on=bool(cluster.users))
                cluster.after_call()
                return {}

            return call

        self._rpcs.update({f"Auth/{name}": changing(change) for name, change in changes.items()})
        self._rpcs["Auth/Authenticate"] = self._authenticate
        self._rpcs["Auth/RoleList"] = lambda _member, _request: {"roles": list(self._permissions)}
        self._rpcs["Auth/UserList"] = lambda _member, _request: {"users": list(self._accounts)}
        self._rpcs["Auth/RoleGet"] = lambda _member, request: {
            "perm": self._known(self._permissions, "role", request["role"])
        }
        self._rpcs["Auth/UserGet"] = lambda _member, request: {
            "roles": self._known(self._accounts, "user", request["name"]).roles
        }

    def call(self, rpc: str, request: Request, *, timeout: float | None = None) -> Answer:
        if rpc == "Auth/Authenticate":  # needs no login
            return self._rpcs[rpc](self._member(rpc), request)
        if self._new_password and self._cluster.users.get(self._user) == self._new_password:
            self._password = self._new_password
        return super().call(rpc, request, timeout=timeout)

    def _known(self, entries: t.Mapping[str, t.Any], kind: str, name: str) -> t.Any:
        if name not in entries:
            raise self._error("Auth", 404, 5, f"{kind} name not found")
        return entries[name]

    def _add_user(self, request: Request) -> None:
        if len(request.get("password", "").encode()) > 72:
            raise self._error("Auth/UserAdd", 500, 2, "bcrypt: password length exceeds 72 bytes")
        self._accounts[request["name"]] = FakeUser(request.get("password"))

    def _delete_user(self, request: Request) -> None:
        if self._cluster.users and request["name"] == "root":
            self._refuse("Auth/UserDelete", "invalid auth management")
        del self._accounts[request["name"]]

    def _change_password(self, request: Request) -> None:
        self._accounts[request["name"]].password = request["password"]

    def _authenticate(self, _member: FakeMember, request: Request) -> Answer:
        if not self._cluster.users:
            self._refuse("Auth/Authenticate", AUTHENTICATION_OFF)
        user = self._accounts.get(request["name"])
        if user is not None and user.password is None:
            self._refuse("Auth/Authenticate", NO_PASSWORD)
        if user is None or user.password != request["password"]:
            raise self._error("Auth/Authenticate", 400, 3, WRONG_PASSWORD)
        return {"token": "abc.1"}
