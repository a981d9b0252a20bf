# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe the data that was moved aside on a host. This module does no I/O."""

from __future__ import annotations

import dataclasses
import typing as t


@dataclasses.dataclass(frozen=True)
class MovedData:
    """A data directory or WAL directory that was moved aside or staged, or something that is named like one.

    :ivar member_id: the member that has written the WAL. Like ``cluster_id``, it is empty without a readable WAL.
    :ivar listed_member_ids: the members in the database, which is only read if there is no such WAL.
    :ivar former_ids: a field of the directory's restore note, like ``branches`` and ``restored``.
    :ivar obstacle: why the path is never deleted, as a phrase such as ``is a symbolic link``.
    :ivar is_path_guessed: whether the path may be another instance's, because nothing shows that this instance used it.
    """

    path: str
    member_id: str = ""
    cluster_id: str = ""
    listed_member_ids: t.Tuple[str, ...] = ()
    former_ids: t.Tuple[str, ...] = ()
    branches: t.Tuple[str, ...] = ()
    restored: int = 0
    obstacle: str = ""
    is_path_guessed: bool = dataclasses.field(default=False, compare=False)
