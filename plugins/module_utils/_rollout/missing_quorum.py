# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out, without a plan, whether a member lacks the voters that it needs to become healthy."""

from __future__ import annotations

import dataclasses
import typing as t

from .._client.transport import local_url
from .._cluster.quorum import quorum
from .._core.model import Member
from .._data_directory.datadir import read_stored_members
from .context import CHECK_TIMEOUT_SECONDS, Context, Servers


def describe_missing_quorum(context: Context, servers: Servers, environment: t.Mapping[str, str]) -> str:
    """Return a clause that names the missing voters, or an empty string if a quorum with this member is possible.

    A member counts as running if its peer port is open, because a server that has started without a quorum does not
    answer clients.
    """
    local = servers.observe(local_url(environment))
    if local.may_be_healthy:
        return ""
    data = context.data(environment.get("ETCD_DATA_DIR", ""), environment.get("ETCD_WAL_DIR") or None)
    reported = local.members or local.last_known
    members = reported or read_stored_members(data.path)
    others = [member for member in members if member.id != data.member_id]
    if len(others) == len(members):
        return ""  # The list is unknown, or older than this member.
    open_urls = context.reachable([url for member in others for url in member.peer_urls], CHECK_TIMEOUT_SECONDS)
    unreachable = [member for member in others if open_urls.isdisjoint(member.peer_urls)]
    if not reported:
        # etcd 3.5.1 to 3.5.19 did not write promotions to the database, so a running learner may be a voter.
        members = tuple(
            member if member in unreachable else dataclasses.replace(member, is_learner=False) for member in members
        )
    shortage = _describe_shortage(members, unreachable)
    if not shortage:
        return ""
    # A healthy member proves that there is a quorum, whichever voters this host can reach.
    clients = servers.usable_clients(url for member in others for url in member.client_urls)
    endpoints = context.check_endpoints(clients, CHECK_TIMEOUT_SECONDS)
    return "" if any(endpoint.may_be_healthy for endpoint in endpoints) else shortage


def _describe_shortage(members: t.Sequence[Member], unreachable: t.Container[Member]) -> str:
    """Return a clause that names the unreachable voters, or an empty string if the other voters form a quorum."""
    voters = [member for member in members if not member.is_learner]
    missing = sorted(voter.label for voter in voters if voter in unreachable)
    needed = quorum(len(voters))
    if len(voters) - len(missing) >= needed:
        return ""
    return f"a quorum needs {needed} of {len(voters)} voters, but this host cannot reach {', '.join(missing)}"
