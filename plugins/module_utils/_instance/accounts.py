# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe the authentication and the users of the cluster that an instance belongs to."""

from __future__ import annotations

import contextlib
import typing as t

from .._client.client import Client
from .._cluster.users.accounts import Accounts
from .._cluster.users.authentication import read_accounts
from .._cluster.users.comparison import AuthRequest, ListedUser
from .._core.accounts import ObservedAccounts
from .._core.errors import QuorumError
from .._core.model import ObservedHost


def observe_accounts(
    observed: ObservedHost, params: t.Mapping[str, t.Any], connect: t.Callable[[str, str], Client]
) -> ObservedAccounts | None:
    """Read the users that the options of ``server_info`` name. A failure becomes the result's ``problem``.

    Return ``None`` if there is no server to ask. A learner accepts no logins.

    :param connect: takes an endpoint and the ID of the expected cluster, and returns a client.
    """
    local = observed.local
    is_serving = local is not None and local.healthy and local.members is not None
    endpoints = params["users_endpoints"] or ([local.endpoint] if local is not None and is_serving else [])
    if not endpoints:
        return None
    cluster_id = local.status.cluster_id if local is not None and local.status else observed.data.cluster_id
    users = tuple(map(ListedUser.from_options, params["users"]))
    request = AuthRequest(user=params["user"], new_password=params["new_password"] or "", users=users)
    try:
        with contextlib.ExitStack() as stack:
            clients = [stack.enter_context(contextlib.closing(connect(url, cluster_id))) for url in endpoints]
            return read_accounts(Accounts(clients, dry=True), request)
    except QuorumError as error:
        return ObservedAccounts(problem=error.message)


def list_user_names(observed: ObservedHost, connect: t.Callable[[str], Client]) -> tuple[str, ...]:
    """Return the names of all users of the cluster, or no names if the instance's server cannot tell."""
    local = observed.local
    if local is not None and local.healthy and local.members is not None:
        with contextlib.suppress(QuorumError), contextlib.closing(connect(local.endpoint)) as client:
            return tuple(Accounts([client], dry=True).user_names())
    return ()
