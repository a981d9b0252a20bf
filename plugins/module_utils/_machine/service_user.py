# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The user and group that own an instance's data, and the directories that they need."""

from __future__ import annotations

import contextlib
import dataclasses
import grp
import os
import pwd
import stat
import typing as t

from .._core.errors import DataError, ServiceError
from .._core.model import RunCommand
from .files import changing, write_whole
from .pinned_paths import pinned_directory


@dataclasses.dataclass(frozen=True)
class Owner:
    """The user and group that own the data."""

    user: str
    group: str

    @classmethod
    def current(cls) -> Owner:
        """User and group of this process; IDs if they have no name."""
        return cls(_name_of(os.geteuid(), pwd.getpwuid), _name_of(os.getegid(), grp.getgrgid))

    @classmethod
    def of(cls, status: os.stat_result) -> Owner:
        """User and group of a file; IDs if they have no name."""
        return cls(_name_of(status.st_uid, pwd.getpwuid), _name_of(status.st_gid, grp.getgrgid))

    @classmethod
    def named(cls, user: str, group: str = "") -> Owner:
        """A user with this group, or else the primary one; a user that does not exist yet gets one of its name."""
        try:
            return cls(user, group or _name_of(pwd.getpwnam(user).pw_gid, grp.getgrgid))
        except KeyError:
            return cls(user, group or user)

    @property
    def unprivileged(self) -> bool:
        """Whether this process cannot change ownership."""
        return os.geteuid() != 0

    def missing(self) -> bool:
        """Whether the user or group does not exist."""
        if self.unprivileged:
            return False
        try:
            self.ids()
        except KeyError:
            return True
        return False

    def ids(self) -> tuple[int, int]:
        """:raises KeyError: one of them does not exist."""
        return pwd.getpwnam(self.user).pw_uid, grp.getgrnam(self.group).gr_gid

    def create(self, run: RunCommand, *, home: str, sysusers_dir: str = "/etc/sysusers.d") -> None:
        """Create the system user and group through ``sysusers.d``.

        Older releases of systemd cannot give a user another group there.

        :raises ServiceError: the user or group could not be created.
        """
        path = os.path.join(sysusers_dir, f"{self.user}.conf")
        home = home if home.startswith("/") and not any(character.isspace() for character in home) else "-"
        lines = [f'u {self.user} {"-" if self.group == self.user else "-:" + self.group} "etcd" {home}\n']
        if self.group != self.user:
            lines.insert(0, f"g {self.group} -\n")
        with changing(path, "written", DataError):
            make_public(sysusers_dir)
            write_whole(path, "".join(lines), 0o644)
        code, out, err = run(["systemd-sysusers", path])
        if code == 0 and not self.missing():
            return
        reason = (err or out).strip() or "systemd-sysusers reported no error"
        with contextlib.suppress(OSError):
            os.unlink(path)  # it would be read at every boot
        if self.group != self.user:
            run(["groupadd", "--system", "--force", self.group])
            options = ("--system", "--no-create-home", "--shell=/usr/sbin/nologin")
            run(["useradd", *options, f"--home-dir={'/' if home == '-' else home}", f"--gid={self.group}", self.user])
        if self.missing():
            raise ServiceError(
                f"Cannot create the system user {self.user}: {reason}.", remedy="Create it manually, then run again."
            )


def directory_problem(path: str, owner: Owner) -> str:
    """What is wrong with a directory that must exist and be private (0700) to its owner; empty if nothing is."""
    try:
        status = os.stat(path)
    except FileNotFoundError:
        return "missing"
    except OSError as error:
        return error.strerror or str(error)
    if not stat.S_ISDIR(status.st_mode):
        return "not a directory"
    if stat.S_IMODE(status.st_mode) != 0o700:
        return f"mode {stat.S_IMODE(status.st_mode):04o}"
    if owner.missing():
        return f"no user {owner.user}"
    other = None if owner.unprivileged else _other_owner(path, owner.ids())
    return "" if other is None else f"owner {other.user}:{other.group}"


def _other_owner(path: str, ids: tuple[int, int]) -> Owner | None:
    """Who else owns a data directory, or what a server has created there: it may have run as another user."""
    for part in (path, os.path.join(path, "member")):
        with contextlib.suppress(FileNotFoundError, NotADirectoryError):
            status = os.stat(part)
            if (status.st_uid, status.st_gid) != ids:
                return Owner.of(status)
    return None


def make_directory(path: str, owner: Owner, *, owns_parent: bool = True) -> None:
    """Create a private directory, or correct its mode and owner; if the owner was wrong, also that of its content.

    :param owns_parent: a parent that is created gets the same owner. Only the parent of a WAL directory needs this, as
        etcd creates that directory next to its final path and renames it.
    :raises DataError: the operating system refuses, or the path is a link that root does not own.
    """
    parent_path, name = os.path.split(os.path.normpath(path))
    with changing(path, "prepared", DataError):
        is_new_parent = bool(parent_path) and not os.path.isdir(parent_path)
        with pinned_directory(parent_path, create=True) as parent:  # public, as other instances may share it
            if is_new_parent and owns_parent and not owner.unprivileged and not os.listdir(parent):
                os.chown(parent, *owner.ids())
            with contextlib.suppress(FileExistsError):
                os.mkdir(os.path.join(parent, name), 0o700)
        refuse_foreign_link(path)
        with pinned_directory(path) as directory:
            if stat.S_IMODE(os.stat(directory).st_mode) != 0o700:
                os.chmod(directory, 0o700)
            if not owner.unprivileged and _other_owner(directory, owner.ids()) is not None:
                _chown_tree(directory, owner.ids())


def _chown_tree(directory: str, ids: tuple[int, int]) -> None:
    """Change the owner from the bottom up, so that an interrupted run is detected. Never follow a link."""
    for _path, folders, files, descriptor in os.fwalk(os.path.join(directory, "."), topdown=False):
        for name in folders + files:
            os.chown(name, *ids, dir_fd=descriptor, follow_symlinks=False)
    os.chown(directory, *ids)


def refuse_foreign_link(path: str) -> None:
    """Verify that a data or WAL directory is not a link that a user other than root has created.

    :raises DataError: it is such a link, which could lead to the data of another instance with the same user.
    """
    if os.geteuid() == 0 and os.path.islink(path) and os.lstat(path).st_uid != 0:
        raise DataError(
            f"{path} is a link that root does not own.", remedy="Replace it with a directory or a link owned by root."
        )


def make_public(path: str) -> None:
    """Create a directory and its parents, each 0755 whatever the umask, so that the server's user has access."""
    if not path or os.path.isdir(path):
        return
    make_public(os.path.dirname(path))
    with contextlib.suppress(FileExistsError):
        os.mkdir(path)
        os.chmod(path, 0o755)


def _name_of(number: int, observe: t.Callable[[int], t.Any]) -> str:
    try:
        return str(observe(number)[0])
    except KeyError:
        return str(number)
