# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe where the files of a member are. No other file derives these paths from etcd's settings."""

from __future__ import annotations

import posixpath
import typing as t

ASIDE = ".aside-"
STAGING_SUFFIX = f"{ASIDE}restored"
SNAP_DIRECTORY = "member/snap"
_DEFAULT_WAL_DIRECTORY = "member/wal"


class DataDirectories(t.NamedTuple):
    """The data directory and the WAL directory (``log``) of a member.

    ``ObservedData.places`` is where the files are, and ``Desired.places`` is where the inventory wants them.
    """

    data: str
    log: str

    @classmethod
    def of(cls, data: str, log: str | None = None) -> DataDirectories:
        """Return the normalized directories. The WAL directory defaults to ``member/wal`` in the data directory."""
        return cls(posixpath.normpath(data), posixpath.normpath(log or posixpath.join(data, _DEFAULT_WAL_DIRECTORY)))

    @classmethod
    def from_environment(
        cls, environment: t.Mapping[str, str], default_data: str = "", working_dir: str = ""
    ) -> DataDirectories:
        """Return the directories of a server that starts in ``working_dir`` with these ``ETCD_*`` variables."""
        data, log = environment.get("ETCD_DATA_DIR") or default_data, environment.get("ETCD_WAL_DIR")
        return cls.of(posixpath.join(working_dir, data), log and posixpath.join(working_dir, log))

    @property
    def environment(self) -> dict[str, str]:
        """The variables that make etcd use these directories."""
        return {"ETCD_DATA_DIR": self.data, **({} if self.has_default_wal else {"ETCD_WAL_DIR": self.log})}

    @property
    def member(self) -> str:
        """The directory ``member`` in the data directory."""
        return posixpath.join(self.data, "member")

    @property
    def snap(self) -> str:
        """The directory of the database and the raft snapshots."""
        return posixpath.join(self.data, SNAP_DIRECTORY)

    @property
    def database(self) -> str:
        """The path of the database file."""
        return posixpath.join(self.snap, "db")

    @property
    def directories(self) -> tuple[str, str]:
        """The two directories that contain etcd's files: ``member/snap`` and the WAL directory."""
        return self.snap, self.log

    @property
    def all(self) -> tuple[str, ...]:
        """The data directory, ``member``, ``member/snap`` and the WAL directory, in this order."""
        return self.data, self.member, *self.directories

    @property
    def configured(self) -> tuple[str, ...]:
        """The directories that etcd's settings name: the data directory, and a WAL directory other than the default."""
        return tuple(self.environment.values())

    @property
    def has_default_wal(self) -> bool:
        """Whether the WAL is in ``member/wal``. A WAL elsewhere may still be inside the data directory."""
        return self.log == posixpath.join(self.data, _DEFAULT_WAL_DIRECTORY)

    @property
    def is_wal_outside(self) -> bool:
        """Whether the WAL directory is outside the data directory, judging by the names."""
        return not f"{self.log}/".startswith(f"{self.data.rstrip('/')}/")

    @property
    def is_wal_nested(self) -> bool:
        """Whether the WAL is inside the data directory, but below a directory that is not etcd's."""
        return not self.is_wal_outside and posixpath.dirname(self.log) not in (self.data, self.member)

    @property
    def mount_point_for_wal(self) -> str:
        """A path next to the data directory at which a user can mount a disk for the WAL."""
        return f"{self.data}-wal"

    def is_own_beside_wal(self, name: str) -> bool:
        """Return whether an entry in the parent of the WAL directory belongs to this member, or to the file system."""
        parent, log = posixpath.split(self.log)
        data = posixpath.relpath(self.data, parent).partition("/")[0]
        is_directory_or_copy = any(name == own or name.startswith(f"{own}.") for own in (data, log))
        return is_directory_or_copy or name == "lost+found" or name.startswith(ASIDE)

    def suggest_wal_directory(self, service: str = "etcd", *, is_mount_point: bool = False) -> str:
        """Return a replacement for an unusable WAL directory, with which every operation works.

        The replacement is outside the data directory, so that a restore can replace each directory separately. Its
        parent is new, so that the role creates the parent for the server's user.
        """
        if not self.is_wal_outside:
            return f"{self.mount_point_for_wal}/{service}/wal"
        return f"{self.log}/{service}/wal" if is_mount_point else f"{self.log}.d/wal"


def is_staging_path(path: str) -> bool:
    """Return whether ``path`` ends with ``.aside-restored``, like the staging directory of a restore."""
    return path.endswith(STAGING_SUFFIX)
