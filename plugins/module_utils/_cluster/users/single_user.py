# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Create, update or remove one etcd user, with any roles."""

from __future__ import annotations

import dataclasses
import typing as t

from ..._core.errors import InvalidInput
from .accounts import Accounts
from .changes import User


@dataclasses.dataclass(frozen=True)
class UserRequest:
    """The options of the module ``user``, which documents them."""

    name: str
    password: str | None = dataclasses.field(default=None, repr=False)
    no_password: bool = False
    roles: tuple[str, ...] | None = None
    append: bool = False
    update_password: str = "always"
    state: str = "present"


def converge_user(accounts: Accounts, request: UserRequest) -> dict[str, t.Any]:
    """Create, update or remove the etcd user, and return the module's result with its ``diff``.

    The diff shows the roles and whether the password changed, but never the password.
    """
    name, password = request.name, request.password
    if password == "":
        raise InvalidInput(f"The password of {name} is empty.", remedy="Set a password, or no_password=true.")
    if request.no_password and password is not None:
        raise InvalidInput(
            f"{name} has a password, and no_password is set.", remedy="Remove either password or no_password."
        )
    observed = accounts.roles_of(name)
    before = {} if observed is None else {name: {"roles": sorted(observed)}}
    if request.state == "absent":
        warnings = _warn_of_lost_roles(accounts, observed or (), ())
        accounts.remove_user(name, observed)
        return {"changed": accounts.changed, "roles": [], "diff": {"before": before, "after": {}}, "warnings": warnings}
    user = User(
        name,
        password,
        certificate=request.no_password,
        roles=tuple(dict.fromkeys(request.roles or ())),
        append=request.append or request.roles is None,
    )
    if observed is not None and request.update_password == "on_create":
        user = dataclasses.replace(user, password=None)
    roles = sorted({*user.roles, *((observed or ()) if user.append else ())})
    warnings = _warn_of_lost_roles(accounts, observed or (), roles)
    # The roles are read first, because a new password for the clients' own user ends their login.
    may_renew = user.certificate or user.password is not None
    warnings_if_renewed = _warn_of_lost_roles(accounts, observed or (), ()) if may_renew else []
    renewed = accounts.change_user(user, observed, set_unseen=True)
    if renewed:
        warnings = warnings_if_renewed
    after = {"roles": roles, **({"password": "none" if user.certificate else "changed"} if renewed else {})}
    diff = {"before": before, "after": {name: after}}
    return {"changed": accounts.changed, "roles": roles, "diff": diff, "warnings": warnings}


def _warn_of_lost_roles(accounts: Accounts, before: t.Collection[str], after: t.Collection[str]) -> list[str]:
    """Return the warning about open watches if the roles ``after`` allow a user to read less than ``before``."""
    if set(before) <= set(after):
        return []
    return accounts.warn_of_open_watches(accounts.grants_of_roles(before), accounts.grants_of_roles(after))
