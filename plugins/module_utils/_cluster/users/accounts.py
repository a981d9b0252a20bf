# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read and change the users and roles of a cluster.

Every call is safe to repeat: after a lost response it is sent to another server, and a killed run may be started again.
"""

from __future__ import annotations

import base64
import contextlib
import dataclasses
import typing as t

from ..._client.any_server import AnyServer
from ..._client.client import Client
from ..._client.gateway import AUTHENTICATION_OFF, NO_PASSWORD, WRONG_PASSWORD
from ..._client.key_range import KeyRange
from ..._client.keys import open_clients
from ..._client.transport import Connection, common_name
from ..._core.errors import ClientError, InvalidInput, NotFound, Refused, Rejected
from .changes import ROOT, Call, Grants, Permissions, User, role_calls, sets_login, user_calls
from .read_access import ALL_KEYS, OPEN_WATCHES_WARNING, loses_read_access

# Newer versions of etcd report this spelling of "all keys" for the role root, whatever the role was granted.
_BUILT_IN_ROOT_GRANTS = [(KeyRange(b"", b"\0"), "readwrite")]


class Accounts:
    """The users and roles of a cluster. Every method may raise a ``ClientError``.

    ``changed`` is whether any change was necessary. With ``dry``, changes are not sent to etcd. ``own_name`` returns
    the name of the user that the clients log in as.
    """

    def __init__(self, clients: t.Sequence[Client], *, dry: bool = False, own_name: t.Callable[[], str] = str) -> None:
        """Prepare the access to users and roles without contacting the cluster."""
        self._server = AnyServer(clients)
        self._dry = dry
        self._own_name = own_name
        self.changed = False

    def enabled(self) -> bool:
        """Return whether authentication is enabled.

        :raises Unauthenticated: authentication is enabled, and the clients cannot log in.
        """
        self.user_names()  # needs the login and a quorum, so the server that answers next is up to date
        return self._server.request(lambda client: client.is_auth_enabled(timeout=None))

    def user_names(self) -> list[str]:
        """Return the sorted names of all users."""
        return sorted(self._server.request(lambda client: client.read_auth("UserList", {})).get("users", ()))

    def role_names(self) -> list[str]:
        """Return the sorted names of all roles."""
        return sorted(self._server.request(lambda client: client.read_auth("RoleList", {})).get("roles", ()))

    def roles_of(self, user: str) -> tuple[str, ...] | None:
        """Return the roles of a user, or ``None`` if the user does not exist."""
        answer = self._read("UserGet", {"name": user})
        return None if answer is None else tuple(answer.get("roles", ()))

    def grants_of(self, role: str) -> Grants | None:
        """Return the entries that etcd stores for a role, or ``None`` if the role does not exist."""
        answer = self._read("RoleGet", {"role": role})
        if answer is None:
            return None
        grants = list(map(_parse_grant, answer.get("perm", ())))
        if role == ROOT and grants == _BUILT_IN_ROOT_GRANTS:
            return [(KeyRange.of_prefix(b""), "readwrite")]
        return grants

    def grants_of_roles(self, roles: t.Collection[str]) -> Grants:
        """Return the entries of all these roles together. The role root allows everything, whatever it was granted."""
        return ALL_KEYS if ROOT in roles else [grant for role in roles for grant in self.grants_of(role) or ()]

    def warn_of_open_watches(self, before: Grants, after: Grants) -> list[str]:
        """Return a warning if a change from the grants ``before`` to ``after`` takes enforced read access away."""
        return [OPEN_WATCHES_WARNING] if loses_read_access(before, after) and self.enabled() else []

    def change_role(self, role: str, observed: Grants | None, desired: Permissions | None) -> None:
        """Create, update or delete a role so that it has the desired permissions. ``None`` means no such role."""
        self.apply_calls(role_calls(role, observed, desired))

    def change_user(self, user: User, roles: t.Collection[str] | None, *, set_unseen: bool = False) -> bool:
        """Create or update a user and its roles.

        Return whether the user was created, recreated, or given a new password. A test login shows whether the password
        or the login method differs, which only works while authentication is enabled. While it is disabled, the login
        method is left unchanged, and so is the password unless ``set_unseen`` asks to set it on every call.

        :param roles: the user's current roles, or ``None`` if the user does not exist.
        :raises Refused: root or the user that the clients log in as would lose the role root, or ``user_calls``
            refuses.
        :raises InvalidInput: a role to grant does not exist, or a new user has no login method.
        """
        login = ""
        if roles is not None and (user.certificate or user.password is not None):
            login = self.log_in(user.name, user.password or "")
            if login == "off":
                login = "refused" if set_unseen and not user.certificate else ""
        calls = user_calls(user, roles, login)
        self.refuse_loss_of_root(user.name, calls)
        # In check mode, an earlier task has not really created its roles.
        missing = [] if self._dry else self._missing_roles(calls)
        if missing:
            raise InvalidInput(
                f"{user.name} was not changed, as there is no role {', '.join(missing)}.", remedy="Create it first."
            )
        self.apply_calls(calls)
        return sets_login(calls)

    def refuse_loss_of_root(self, user: str, calls: t.Iterable[Call]) -> None:
        """Raise ``Refused`` if the calls take the role root from root, or from the user that the clients log in as."""
        if any(map(_removes_root_role, calls)) and user in (ROOT, self._own_name()) and self.log_in("", "") != "off":
            raise Refused(
                f"{user} would lose the role root, which it needs while authentication is on.",
                remedy="Keep its role and its login method unchanged"
                + ("." if user == ROOT else ", or log in as another user."),
            )

    def remove_user(self, user: str, roles: t.Collection[str] | None) -> None:
        """Delete a user. Do nothing if its current ``roles`` are ``None``, which means that it does not exist."""
        if roles is not None:
            self.apply_calls([Call("UserDelete", {"name": user})])

    def enable(self, password: str) -> None:
        """Create the role root and the user root with this password, enable authentication, and verify the login.

        An existing user root is recreated with only that role, because etcd never sets a password for a user that was
        created without a password.

        :param password: the password that the clients log in with.
        """
        grants, roles = self.grants_of(ROOT), self.roles_of(ROOT)
        if grants is None:
            self.change_role(ROOT, None, {})
        self.remove_user(ROOT, roles)
        self.apply_calls(user_calls(User(ROOT, password, roles=(ROOT,)), None, ""))
        self.apply_calls([Call("AuthEnable", {})])
        self._verify(enabled=True)

    def disable(self) -> None:
        """Disable authentication, and verify that it is disabled."""
        self.apply_calls([Call("AuthDisable", {})])
        self._verify(enabled=False)

    def apply_calls(self, calls: t.Iterable[Call]) -> None:
        """Send the calls to etcd in order, and set ``changed`` if there are any. A dry run only sets ``changed``.

        It is not an error if the object of a call is already added, deleted or revoked.
        """
        for call in calls:
            self.changed = True
            if not self._dry:
                self._change(call)

    def _missing_roles(self, calls: t.Iterable[Call]) -> list[str]:
        """Return the roles that the calls would grant but that do not exist. etcd can always grant root."""
        granted = [str(call.request["role"]) for call in calls if call.name == "UserGrantRole"]
        return [role for role in granted if role != ROOT and self.grants_of(role) is None]

    def _verify(self, *, enabled: bool) -> None:
        """Check that authentication is enabled or disabled as expected, except in a dry run."""
        if self._dry:
            return
        # Clients that have connected while authentication was off cannot tell by a read, if a certificate names a user.
        if (self.log_in("", "") != "off") != enabled:
            raise Rejected(
                f"etcd accepted the request to {'enable' if enabled else 'disable'} authentication, but it has not "
                "taken effect.",
                remedy="Something else may have changed it at the same time: run again.",
            )
        if enabled:
            self.roles_of(ROOT)  # any request logs in

    def _change(self, call: Call) -> None:
        """Send one call, and ignore the error if its object is already added, deleted or revoked."""
        try:
            self._server.request(lambda client: client.change_auth(call.name, call.request))
        except NotFound:
            # An earlier attempt has succeeded, but its response was lost.
            if not call.name.endswith(("Delete", "RevokeRole", "RevokePermission")):
                raise
        except Rejected as error:
            if not call.name.endswith("Add") or "already exists" not in error.details.get("reason", ""):
                raise

    def _read(self, call: str, request: t.Mapping[str, t.Any]) -> dict[str, t.Any] | None:
        """Return the response to a read call, or ``None`` if the user or role does not exist."""
        try:
            return self._server.request(lambda client: client.read_auth(call, request))
        except NotFound as error:
            if "name not found" in error.details.get("reason", ""):
                return None
            raise

    def log_in(self, user: str, password: str) -> str:
        """Try to log in, and return the outcome.

        The outcome is ``accepted``, ``refused``, ``off`` if authentication is disabled, or ``certificate`` if the user
        has no password.
        """
        request = {"name": user, "password": password}
        try:
            self._server.request(lambda client: client.read_auth("Authenticate", request))
        except ClientError as error:
            reason = error.details.get("reason", "")
            outcomes = {AUTHENTICATION_OFF: "off", NO_PASSWORD: "certificate", WRONG_PASSWORD: "refused"}
            outcome = next((outcomes[text] for text in outcomes if text in reason), "")
            if not outcome:
                raise
            return outcome
        return "accepted"


def _parse_grant(permission: t.Mapping[str, t.Any]) -> tuple[KeyRange, str]:
    """Convert a permission in etcd's JSON, which omits fields that are zero or empty."""
    first, end = (base64.b64decode(permission.get(name, "")) for name in ("key", "range_end"))
    return KeyRange(first, end), str(permission.get("permType", "READ")).lower()


def _removes_root_role(call: Call) -> bool:
    """Return whether the call deletes a user, or revokes the role root from a user."""
    return call.name == "UserDelete" or (call.name == "UserRevokeRole" and call.request["role"] == ROOT)


def login_name(connection: Connection) -> str:
    """Return the connection's user, else the common name of its client certificate, else an empty string."""
    if connection.user or not connection.client_cert:
        return connection.user or ""
    with contextlib.suppress(InvalidInput):  # without TLS the file is unused, so it may be invalid
        return common_name(connection.client_cert)
    return ""


@contextlib.contextmanager
def open_accounts(params: t.Mapping[str, t.Any], connection: Connection, *, dry: bool) -> t.Iterator[Accounts]:
    """Connect to the cluster in a module's connection options, and yield its ``Accounts``.

    :raises InvalidInput: an endpoint is invalid, or no endpoint is given.
    """
    connection = dataclasses.replace(connection, reads_before_login=True)
    with open_clients(params["endpoints"], connection, params["transport"]) as clients:
        yield Accounts(clients, dry=dry, own_name=lambda: login_name(connection))
