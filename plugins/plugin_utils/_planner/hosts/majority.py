# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Tell a fault of single members from a fault of so many voters that advice must not stop any of them."""

from __future__ import annotations

import typing as t

from ....module_utils._cluster.quorum import quorum
from ....module_utils._core.model import Member
from ..view import ClusterView
from .matching import match_members


def are_needed_for_quorum(members: t.Iterable[Member], member_ids: t.Container[str]) -> bool:
    """Return whether the voters without these IDs are too few for a quorum."""
    voters = [member for member in members if not member.is_learner]
    return bool(voters) and sum(voter.id not in member_ids for voter in voters) < quorum(len(voters))


def find_member_ids(view: ClusterView, hosts: t.Container[str]) -> set[str]:
    """Return the IDs of the listed members of these hosts."""
    return {member.id for host, member in match_members(view, view.known_members).items() if host in hosts}
