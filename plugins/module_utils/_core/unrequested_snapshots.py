# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe the snapshots that the collection takes although no user has asked for them. This module does no I/O.

The end of a file name shows the origin: ``-default.db``, ``-before-3.6.db`` or ``-after-3.6.db``. The description has
no such field, because earlier releases ignore a description with an unknown field. A member's name cannot imitate these
endings, because ``safe_file_name`` replaces its dashes.
"""

from __future__ import annotations

import dataclasses
import re
import typing as t

DEFAULT, BEFORE, AFTER = "default", "before", "after"

# The name ends with the cluster ID if another cluster's snapshot had the same name.
_NAME = re.compile(rf"-\d{{8}}T\d{{6}}Z-[^-/]+-(?:{DEFAULT}|({BEFORE}|{AFTER})-(\d+\.\d+))(?:-[0-9a-f]+)?\.db\Z")


@dataclasses.dataclass(frozen=True)
class Origin:
    """Why the collection has taken a snapshot.

    :ivar kind: ``DEFAULT`` for the default schedule, or ``BEFORE`` or ``AFTER`` a step of a version change. Empty if a
        user has asked for the snapshot, or if its origin is unknown.
    :ivar target: the minor version to which that step leads, such as ``3.6``.
    """

    kind: str = ""
    target: str = ""

    @classmethod
    def parse(cls, path: str) -> Origin:
        """Return the origin that the name of a snapshot file shows."""
        match = _NAME.search(path)
        return cls(match[1] or DEFAULT, match[2] or "") if match else cls()

    @property
    def suffix(self) -> str:
        """The end of the file name, before ``.db``."""
        return "".join(f"-{part}" for part in (self.kind, self.target) if part)


@dataclasses.dataclass(frozen=True)
class Completion:
    """The record that the version change of a ``BEFORE`` snapshot is over. The field names are the stored format.

    :ivar time: the host's clock at that time, in seconds since the epoch.
    :ivar minor_version: the version at which the cluster has stayed. It is the snapshot's version after a revert.
    """

    time: float
    minor_version: str


@dataclasses.dataclass(frozen=True)
class SnapshotOwner:
    """The cluster that a snapshot belongs to. A clone of its machines has the same ID, so the name counts too."""

    cluster_id: str
    cluster: str


@dataclasses.dataclass(frozen=True)
class UnrequestedSnapshot:
    """A snapshot of the default schedule or of a version change, which any cluster has written to a host's directory.

    :ivar name: the name of the file.
    :ivar peer_urls: the peer URLs of the cluster's members at that time.
    :ivar minor_version: the version of the member that has taken the snapshot.
    :ivar is_attempt: whether the snapshot precedes a version change that is not known to have succeeded.
    :ivar retained_seconds: how long the retention has certainly run, or ``None`` if it has not begun.
    :ivar doubtful_seconds: the further time that the clock shows, if the host has not recorded its clock since it has
        booted.
    """

    name: str
    owner: SnapshotOwner
    peer_urls: t.Tuple[str, ...] = ()  # noqa: UP006 - evaluated by ``decode``, also with Python 3.8
    minor_version: str = ""
    revision: int = 0
    is_verified: bool = False
    age_seconds: int = 0
    is_attempt: bool = False
    retained_seconds: t.Optional[int] = None  # noqa: UP045
    doubtful_seconds: int = 0

    @property
    def origin(self) -> Origin:
        """Why the collection has taken the snapshot."""
        return Origin.parse(self.name)
