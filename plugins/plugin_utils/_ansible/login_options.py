# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Explain the conflicts between ``user`` and ``login_user``, which ``module_defaults`` can cause.

A module cannot do that itself, because Ansible resolves aliases and rejects unknown options before the module runs.
"""

from __future__ import annotations

import typing as t

from ...module_utils._core.errors import InvalidInput


def check_login_options(module: str, options: t.Mapping[str, t.Any]) -> list[str]:
    """Return a warning if a task names two different users for its login.

    :raises InvalidInput: the module ``user`` has the option ``user``. Accepting that option would give the password of
        the login to the managed user.
    """
    if module == "user" and "user" in options:
        raise InvalidInput(
            "The module user has no option user, and its option password is the password of the managed user.",
            remedy="Name the login with login_user and login_password, also in module_defaults.",
        )
    user, login_user = options.get("user"), options.get("login_user")
    if user and login_user and user != login_user:
        warning = (
            f"This task logs in as {login_user} (login_user), not as {user} (user). To override the login in "
            "module_defaults, set login_user and login_password in the task."
        )
        return [warning]
    return []
