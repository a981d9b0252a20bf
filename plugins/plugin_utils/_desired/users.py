# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validate the variables for authentication and users, and mask their secrets. This module does no I/O."""

from __future__ import annotations

import typing as t

from ...module_utils._cluster.users.changes import ACCESS, ROOT, parse_permissions
from ...module_utils._cluster.users.comparison import AuthRequest, ListedUser
from ...module_utils._core.backup_schedule import mask_variables
from ...module_utils._core.errors import InvalidInput
from ...module_utils._core.model import ValidationError
from ...module_utils._core.url_passwords import without_password
from .parse import to_dict, to_list
from .spec_fields import cluster_values
from .variables import MemberSpec

MAX_COMMON_NAME_BYTES = 64
"""The X.509 limit for a common name. The common name of a client certificate is the name of the etcd user."""

_MASK = "***"
# Not valid YAML, so that the error is still reported. ``_MASK`` alone would be parsed as a list with one item.
_INVALID_LIST_MASK = f"[{_MASK}]"
_STATES = ("present", "absent")
_USER_OPTIONS = ("password", "certificate", *ACCESS, "state")


def without_secrets(field: str, value: t.Any) -> t.Any:
    """Return the value of a ``MemberSpec`` field with its passwords masked, so that it can appear in task results.

    If ``release_sources`` or ``users`` has the wrong type, its value is masked entirely, and remains invalid.
    """
    if field.endswith("password") and not isinstance(getattr(MemberSpec, field, None), bool):
        return _MASK if value else ""
    if field == "release_sources":
        return _mask_release_sources(value)
    if field == "backup_restic":
        return mask_variables(value)
    if field != "users":
        return value
    try:
        return {str(name): _mask_user_options(options) for name, options in to_dict(value).items()}
    except ValueError:
        return _MASK


def _mask_release_sources(value: t.Any) -> t.Any:
    """Mask the password in each URL of a list, or mask the whole value if it is not a flat list."""
    try:
        urls = to_list(value)
    except ValueError:
        return _INVALID_LIST_MASK
    if any(isinstance(url, (dict, list, tuple)) for url in urls):
        return _INVALID_LIST_MASK
    return [without_password(url) if isinstance(url, str) else url for url in urls]


def _mask_user_options(user: t.Any) -> t.Any:
    """Mask the password in one user's options, and all unknown options, which may be secrets too."""
    if not isinstance(user, dict):
        return _MASK if user else None
    return {name: value if value in (None, "") or name in _USER_OPTIONS[1:] else _MASK for name, value in user.items()}


def list_users(named: t.Mapping[t.Any, t.Mapping[str, t.Any]]) -> list[dict[str, t.Any]]:
    """Convert a valid ``etcd_users`` dictionary to the list of users that the module ``auth`` takes."""
    users = []
    for name, options in named.items():
        ranges = {access: [str(keys) for keys in to_list(options[access])] for access in ACCESS if access in options}
        users.append({**options, **ranges, "name": str(name)})
    return users


def list_present_users(named: t.Mapping[t.Any, t.Any]) -> list[str]:
    """Return the names of the users in ``etcd_users`` that are to exist."""
    absent = [name for name, options in named.items() if isinstance(options, dict) and options.get("state") == "absent"]
    return [str(name) for name in named if name not in absent]


def list_users_to_read(value: t.Any, *, with_passwords: bool) -> list[dict[str, t.Any]] | None:
    """Convert the value of ``etcd_users`` to the option ``users`` of ``server_info``.

    Return ``None`` if the value is not valid, which the plan reports.
    """
    try:
        named = to_dict(value)
    except ValueError:
        return None
    if any(problem for name, options in named.items() for problem in _user_problems(name, options)):
        return None
    users: list[dict[str, t.Any]] = []
    for name, options in named.items():
        users.append({"name": str(name)})
        if options.get("state") == "absent":
            continue
        if options.get("certificate"):
            users[-1]["certificate"] = True
        elif with_passwords:
            users[-1]["password"] = str(options["password"])
    return users


def build_auth_request(spec: MemberSpec) -> AuthRequest:
    """Return what the role asks of the module ``auth``, with masked passwords. The variables must be valid."""
    return AuthRequest(
        state=None if spec.auth is None else "enabled" if spec.auth else "disabled",
        user=spec.auth_user or (ROOT if spec.auth_password else None),
        password=spec.auth_password,
        new_password=spec.auth_new_password,
        users=tuple(map(ListedUser.from_options, list_users(spec.users))),
    )


def check_users(specs: t.Sequence[MemberSpec]) -> t.Iterator[ValidationError]:
    """Yield the errors in ``etcd_auth``, ``etcd_auth_user`` and ``etcd_users`` of one cluster."""
    common = cluster_values(specs)
    if common.auth and not common.auth_password:
        yield ValidationError("etcd_auth", "needs a password for root.", "Set etcd_auth_password.")
    elif common.auth and common.auth_user != ROOT:
        problem = f"{common.auth_user!r} cannot enable authentication, only root can."
        yield ValidationError("etcd_auth_user", problem, "Unset it, and set etcd_auth_password to root's password.")
    for name, options in common.users.items():
        if name == common.auth_user != ROOT:
            problem = "is the user that the playbooks log in as (etcd_auth_user), which needs the role root."
            yield ValidationError(f"etcd_users: {name}", problem, "Remove it, or log in as another user.")
            continue
        for problem, remedy in _user_problems(name, options):
            yield ValidationError(f"etcd_users: {name}", problem, remedy)


def user_warnings(users: t.Mapping[str, t.Any]) -> t.Iterator[str]:
    """Yield a warning for each user that is to log in by certificate, but whose name is too long for a certificate.

    :param users: the value of ``etcd_users``: each user's options, by name.
    """
    for name, options in users.items():
        is_wanted = isinstance(options, dict) and options.get("certificate") and options.get("state") != "absent"
        if is_wanted and len(str(name).encode()) > MAX_COMMON_NAME_BYTES:
            yield (
                f"the user {name} in etcd_users cannot log in by certificate, since a common name has at most "
                f"{MAX_COMMON_NAME_BYTES} bytes: choose a shorter name, or give the user a password"
            )


def _user_problems(name: str, options: t.Any) -> t.Iterator[tuple[str, str]]:
    """Yield a problem and its remedy for each error in one entry of ``etcd_users``."""
    if name == ROOT:
        yield "is not managed here.", "Remove it. Set etcd_auth_password, and etcd_auth_new_password to change that."
        return
    if not isinstance(options, dict):
        yield "is not a dictionary.", "Write it like {password: SECRET, readwrite: [/app/*]}."
        return
    unknown = [str(key) for key in options if key not in _USER_OPTIONS]
    if unknown:
        yield f"has {', '.join(unknown)}, which is not known.", f"Choose from: {', '.join(_USER_OPTIONS)}."
    state = options.get("state", "present")
    if state not in _STATES:
        yield f"has the state {state!r}, which is not known.", f"Choose one of: {', '.join(_STATES)}."
    certificate = options.get("certificate", False)
    if not isinstance(certificate, bool):
        yield f"has the certificate {certificate!r}, not true or false.", "Set either a password, or certificate: true."
    elif state == "present" and bool(options.get("password")) == certificate:
        yield "needs exactly one way to log in.", "Set either a password, or certificate: true."
    for access in ACCESS:
        try:
            parse_permissions({access: [str(keys) for keys in to_list(options.get(access))]})
        except ValueError:
            yield f"{access} is not a list of keys.", f"Write it like {access}: [/app/*]."
        except InvalidInput as error:
            yield f"{access}: {error.message}", error.remedy
