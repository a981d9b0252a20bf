# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Users and roles of a cluster: reads them, and makes them as desired.

Every call may be repeated: after a lost response another server is used, and a process that was killed is run again.
"""

from __future__ import annotations

import base64
import contextlib
import typing as t

from ..._client.client import Client
from ..._client.cluster import on_any
from ..._client.gateway import AUTHENTICATION_OFF, NO_PASSWORD, WRONG_PASSWORD
from ..._client.key_range import KeyRange
from ..._client.keys import connected
from ..._client.transport import Connection, common_name
from ..._core.errors import ClientError, InvalidInput, NotFound, Refused, Rejected
from .changes import ROOT, Call, Permissions, User, role_calls, user_calls

_Answer = t.TypeVar("_Answer")


class Accounts:
    """The users and roles of a cluster. Every method may raise a ``ClientError``.

    ``changed`` is whether there was anything to do. In a ``dry`` run it is not done. ``own_name`` returns the user that
    the clients log in as.
    """

    def __init__(self, clients: t.Sequence[Client], *, dry: bool = False, own_name: t.Callable[[], str] = str) -> None:
        self._clients = clients
        self._dry = dry
        self._own_name = own_name
        self.changed = False

    def enabled(self) -> bool:
        """Whether authentication is on. Every version answers this to a login, without a look at the name.

        :raises Unauthenticated: it is on, and the clients cannot log in.
        """
        if self._log_in("", "") == "off":
            return False
        self.roles_of(ROOT)
        return True

    def roles_of(self, user: str) -> tuple[str, ...] | None:
        """``None`` where there is no such user."""
        answer = self._read("UserGet", {"name": user})
        return None if answer is None else tuple(answer.get("roles", ()))

    def permissions_of(self, role: str) -> Permissions | None:
        """``None`` where there is no such role."""
        answer = self._read("RoleGet", {"role": role})
        if answer is None:
            return None
        return {
            # what is 0 in etcd's messages, or empty, is left out of its JSON
            KeyRange(*(base64.b64decode(permission.get(name, "")) for name in ("key", "range_end"))): str(
                permission.get("permType", "READ")
            ).lower()
            for permission in answer.get("perm", ())
        }

    def change_role(self, role: str, observed: Permissions | None, desired: Permissions | None) -> None:
        """Make a role as desired; ``None`` stands for one that does not exist."""
        self.carry_out(role_calls(role, observed, desired))

    def change_user(self, user: User, roles: t.Collection[str] | None, *, set_unseen: bool = False) -> bool:
        """Make a user as desired, which has these ``roles``, or ``None`` where it does not exist.

        Returns whether it logs in with something new.

        A password can be compared only while authentication is on. While it is off, that of a user who exists is left
        as it is, or with ``set_unseen`` set each time.

        :raises Refused: this is root, or the user that the clients log in as, and would lose its role.
        :raises InvalidInput: one of its roles does not exist.
        """
        login = ""
        if roles is not None and (user.certificate or user.password is not None):
            login = self._log_in(user.name, user.password or "")
            if login == "off":
                login = "refused" if set_unseen and not user.certificate else ""
        calls = user_calls(user, roles, login)
        needed = user.name in (ROOT, self._own_name())  # by etcd, or until the end
        if needed and any(map(_takes_root, calls)) and self._log_in("", "") != "off":
            raise Refused(
                f"{user.name} would lose the role root, which it needs while authentication is on.",
                remedy="Leave its role and its way to log in as they are"
                + ("." if user.name == ROOT else ", or log in as another user."),
            )
        missing = [] if self._dry else self._missing_roles(calls)  # in check mode, an earlier task has not made them
        if missing:
            raise InvalidInput(
                f"{user.name} was not changed, as there is no role {', '.join(missing)}.", remedy="Create it first."
            )
        self.carry_out(calls)
        return any(call.name in ("UserAdd", "UserChangePassword") for call in calls)

    def remove_user(self, user: str, roles: t.Collection[str] | None) -> None:
        """Remove a user, unless its ``roles`` are ``None``: then it does not exist."""
        if roles is not None:
            self.carry_out([Call("UserDelete", {"name": user})])

    def enable(self, password: str) -> None:
        """Enable authentication with this password for root, and log in.

        Root is made anew: it may have been made without a password, and would then never get one.

        :param password: one that the clients log in with.
        """
        permissions, roles = self.permissions_of(ROOT), self.roles_of(ROOT)
        self.change_role(ROOT, permissions, permissions or {})
        self.remove_user(ROOT, roles)
        self.carry_out(user_calls(User(ROOT, password, roles=(ROOT,)), None, ""))
        self.carry_out([Call("AuthEnable", {})])
        self._verify(enabled=True)

    def disable(self) -> None:
        self.carry_out([Call("AuthDisable", {})])
        self._verify(enabled=False)

    def carry_out(self, calls: t.Iterable[Call]) -> None:
        """Make these calls, one after the other."""
        for call in calls:
            self.changed = True
            if not self._dry:
                self._change(call)

    def _missing_roles(self, calls: t.Iterable[Call]) -> list[str]:
        """The roles that would be granted and do not exist. etcd grants root in any case."""
        granted = [str(call.request["role"]) for call in calls if call.name == "UserGrantRole"]
        return [role for role in granted if role != ROOT and self.permissions_of(role) is None]

    def _verify(self, *, enabled: bool) -> None:
        if not self._dry and self.enabled() != enabled:
            raise Rejected(
                f"etcd accepted to {'enable' if enabled else 'disable'} authentication, and it is not so.",
                remedy="Something else may have changed it at the same time: run again.",
            )

    def _on_any(self, request: t.Callable[[Client], _Answer]) -> _Answer:
        """Begin with the server that answered last: one that is hung would delay each call."""

        def answered(client: Client) -> _Answer:
            answer = request(client)
            self._clients = sorted(self._clients, key=lambda other: other is not client)
            return answer

        return on_any(self._clients, answered)

    def _change(self, call: Call) -> None:
        try:
            self._on_any(lambda client: client.change_auth(call.name, call.request))
        except NotFound:
            # done before, and the answer got lost
            if not call.name.endswith(("Delete", "RevokeRole", "RevokePermission")):
                raise
        except Rejected as error:
            if not call.name.endswith("Add") or "already exists" not in error.details.get("reason", ""):
                raise

    def _read(self, call: str, request: t.Mapping[str, t.Any]) -> dict[str, t.Any] | None:
        try:
            return self._on_any(lambda client: client.read_auth(call, request))
        except NotFound as error:
            if "name not found" in error.details.get("reason", ""):
                return None
            raise

    def _log_in(self, user: str, password: str) -> str:
        """What became of it: ``off``, ``accepted``, ``refused``, or ``certificate`` where the user has no password."""
        request = {"name": user, "password": password}
        try:
            self._on_any(lambda client: client.read_auth("Authenticate", request))
        except ClientError as error:
            reason = error.details.get("reason", "")
            outcomes = {AUTHENTICATION_OFF: "off", NO_PASSWORD: "certificate", WRONG_PASSWORD: "refused"}
            outcome = next((outcomes[text] for text in outcomes if text in reason), "")
            if not outcome:
                raise
            return outcome
        return "accepted"


def _takes_root(call: Call) -> bool:
    """Whether a user can no longer manage others after this call."""
    return call.name == "UserDelete" or (call.name == "UserRevokeRole" and call.request["role"] == ROOT)


def login_name(connection: Connection) -> str:
    """The user that a connection logs in as, or that its certificate is for; empty if there is none."""
    if connection.user or not connection.client_cert:
        return connection.user or ""
    with contextlib.suppress(InvalidInput):  # without TLS, nothing reads the file
        return common_name(connection.client_cert)
    return ""


@contextlib.contextmanager
def accounts_of(params: t.Mapping[str, t.Any], connection: Connection, *, dry: bool) -> t.Iterator[Accounts]:
    """The accounts of the cluster in a module's connection options.

    :raises InvalidInput: an endpoint cannot be used, or there is none.
    """
    with connected(params["endpoints"], connection, params["transport"]) as clients:
        yield Accounts(clients, dry=dry, own_name=lambda: login_name(connection))
