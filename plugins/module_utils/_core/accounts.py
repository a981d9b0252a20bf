# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the observed state of a cluster's authentication and users. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t


@dataclasses.dataclass(frozen=True)
class ObservedPermission:
    """A role's access to a range of keys. ``key`` and ``range_end`` are in Base64, because keys may be binary."""

    access: str
    key: str
    range_end: str = ""


@dataclasses.dataclass(frozen=True)
class ObservedUser:
    """A user, and the role of the same name.

    :ivar roles: the user's roles, or ``None`` if the user does not exist.
    :ivar permissions: the role's permissions, or ``None`` if the role does not exist.
    :ivar login: the outcome of a login with the desired password: ``accepted``, ``refused``, ``certificate`` if the
        user has no password, or an empty string if no login was tried.
    """

    name: str
    roles: t.Optional[t.Tuple[str, ...]] = None
    permissions: t.Optional[t.Tuple[ObservedPermission, ...]] = None
    login: str = ""


@dataclasses.dataclass(frozen=True)
class ObservedAccounts:
    """Whether authentication is enabled, and the users that were asked for. With a ``problem``, both are unknown."""

    enabled: bool = False
    users: t.Tuple[ObservedUser, ...] = ()
    problem: str = ""


@dataclasses.dataclass(frozen=True)
class ObservedAccessMarker:
    """What a member's host knows about the last reduction of access. ``AccessMarker`` explains the other fields.

    :ivar is_newer_than_process: whether the running server may still serve watches from before the reduction.
    """

    is_newer_than_process: bool = False
    users_changed_at: float = 0.0
    member_ids: t.Tuple[str, ...] = ()
