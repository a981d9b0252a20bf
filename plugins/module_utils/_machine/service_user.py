# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Create the user and group that own an instance's data, and the directories that they need."""

from __future__ import annotations

import contextlib
import dataclasses
import grp
import os
import pwd
import re
import stat
import typing as t

from .._core.errors import DataError, ServiceError
from .._core.model import RunCommand
from .._core.settings.data_directories import DataDirectories
from .files import reporting_os_errors, write_atomically
from .pinned_paths import descriptor_path, pinned_directory

_ETCD_DIRECTORIES = ("member", "member/snap", "member/wal")
_LOST_AND_FOUND = "lost+found"
_WAL_SUFFIXES = (".wal", ".tmp")


@dataclasses.dataclass(frozen=True)
class Owner:
    """The user and group that own the data."""

    user: str
    group: str

    @classmethod
    def current(cls) -> Owner:
        """Return the effective user and group of this process. A numeric ID stands in for a missing name."""
        return cls(_name_or_id(os.geteuid(), pwd.getpwuid), _name_or_id(os.getegid(), grp.getgrgid))

    @classmethod
    def of(cls, status: os.stat_result) -> Owner:
        """Return the user and group that own a file. A numeric ID stands in for a missing name."""
        return cls(_name_or_id(status.st_uid, pwd.getpwuid), _name_or_id(status.st_gid, grp.getgrgid))

    @classmethod
    def named(cls, user: str, group: str = "") -> Owner:
        """Return the owner for a user name and an optional group name.

        The default group is the user's primary group. If the user does not exist yet, it is a group with the user's
        name.
        """
        try:
            return cls(user, group or _name_or_id(pwd.getpwnam(user).pw_gid, grp.getgrgid))
        except KeyError:
            return cls(user, group or user)

    @property
    def unprivileged(self) -> bool:
        """Whether this process does not run as root, and so cannot change the owner of files."""
        return os.geteuid() != 0

    def is_missing(self) -> bool:
        """Return whether the user or the group does not exist. Always return false if this process is not root."""
        if self.unprivileged:
            return False
        try:
            self.ids()
        except KeyError:
            return True
        return False

    def ids(self) -> tuple[int, int]:
        """Look up the names of the user and the group, and return the UID and the GID.

        :raises KeyError: the user or the group does not exist.
        """
        return pwd.getpwnam(self.user).pw_uid, grp.getgrnam(self.group).gr_gid

    def create(self, run: RunCommand, *, home: str, sysusers_dir: str = "/etc/sysusers.d") -> None:
        """Create the system user and group with a file in ``sysusers.d`` and ``systemd-sysusers``.

        Older systemd releases do not support a group whose name differs from the user's name, so ``groupadd`` and
        ``useradd`` are the fallback for that case.

        :param home: the user's home directory. It is ignored unless it is an absolute path without whitespace or a
            colon, which separates the fields of ``/etc/passwd``.
        :raises DataError: the file cannot be written.
        :raises ServiceError: the user or group still does not exist.
        """
        path = os.path.join(sysusers_dir, f"{self.user}.conf")
        home = home if re.fullmatch(r"/[^\s:]*", home) else "-"
        lines = [f'u {self.user} {"-" if self.group == self.user else "-:" + self.group} "etcd" {home}\n']
        if self.group != self.user:
            lines.insert(0, f"g {self.group} -\n")
        if os.path.lexists(path):  # the file may belong to the administrator or to a package
            path = os.path.join(sysusers_dir, f"quorum-etcd-{self.user}.conf")
        with reporting_os_errors(path, "written", DataError):
            make_public_directory(sysusers_dir)
            write_atomically(path, "".join(lines), 0o644)
        code, out, err = run(["systemd-sysusers", path])
        if code == 0 and not self.is_missing():
            return
        reason = (err or out).strip() or "systemd-sysusers reported no error"
        with contextlib.suppress(OSError):
            os.unlink(path)  # systemd would read the failing file at every boot
        if self.group != self.user:
            run(["groupadd", "--system", "--force", self.group])
            options = ("--system", "--no-create-home", "--shell=/usr/sbin/nologin")
            run(["useradd", *options, f"--home-dir={'/' if home == '-' else home}", f"--gid={self.group}", self.user])
        if self.is_missing():
            raise ServiceError(
                f"Cannot create the system user {self.user}: {reason}.", remedy="Create it manually, then run again."
            )


def directory_problem(path: str, owner: Owner) -> str:
    """Check that a directory exists, has the mode 0700 and belongs to ``owner``.

    Return a short description of the first problem, such as ``missing`` or ``mode 0755``, or an empty string.

    Owners are checked only if this process is root. The check includes etcd's files, whose owner changes if root runs
    etcd or etcdutl on the directory.
    """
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
    if owner.is_missing():
        return f"no user {owner.user}"
    return "" if owner.unprivileged else _describe_wrong_owner(path, owner.ids())


def _describe_wrong_owner(path: str, ids: tuple[int, int]) -> str:
    """Describe the first wrong owner in a data directory or a WAL directory, or return an empty string."""
    other = _other_owner(path, ids)
    if other is not None:
        return f"owner {other.user}:{other.group}"
    with contextlib.suppress(OSError), pinned_directory(path) as directory:
        for name, descriptor in _foreign_entries(directory, ids[0]):
            return f"{name} belongs to {Owner.of(os.fstat(descriptor)).user}"
    return ""


def _foreign_entries(directory: str, uid: int) -> t.Iterator[tuple[str, int]]:
    """Yield the relative path and a descriptor of each of etcd's files and directories that ``uid`` does not own.

    ``directory`` is a data directory or a WAL directory. Links of any kind and special files are left out, because
    they could give the service user access to something outside the directory.
    """
    for path, folders, files, parent in os.fwalk(os.path.join(directory, ".")):
        relative = os.path.relpath(path, directory)
        folders[:] = [name for name in folders if os.path.normpath(os.path.join(relative, name)) in _ETCD_DIRECTORIES]
        for name in [*folders, *(name for name in files if relative != "." or name.endswith(_WAL_SUFFIXES))]:
            try:
                descriptor = os.open(name, os.O_PATH | os.O_NOFOLLOW, dir_fd=parent)
            except FileNotFoundError:  # a running server has removed the file
                continue
            try:
                status = os.fstat(descriptor)
                is_plain = stat.S_ISDIR(status.st_mode) or (stat.S_ISREG(status.st_mode) and status.st_nlink == 1)
                if is_plain and status.st_uid != uid:
                    yield os.path.normpath(os.path.join(relative, name)), descriptor
            finally:
                os.close(descriptor)


def _other_owner(path: str, ids: tuple[int, int]) -> Owner | None:
    """Return the owner of a data directory or of its ``member`` subdirectory if it differs from ``ids``, else ``None``.

    The subdirectory has a different owner if the server previously ran as another user.
    """
    for part in (path, os.path.join(path, "member")):
        with contextlib.suppress(FileNotFoundError, NotADirectoryError):
            status = os.stat(part)
            if (status.st_uid, status.st_gid) != ids:
                return Owner.of(status)
    return None


def ensure_private_directory(path: str, owner: Owner, *, owns_parent: bool = True) -> None:
    """Create a directory with mode 0700 for ``owner``, or correct the mode and owner of an existing directory.

    If the owner was wrong, the owner of the content is changed too.

    Owners are only changed if this process is root.

    :param owns_parent: also give a newly created parent to ``owner``. Only the parent of a WAL directory needs this,
        because etcd creates that directory next to its final path and then renames it.
    :raises DataError: a system call fails, or the path is a symbolic link that root does not own.
    """
    parent_path, name = os.path.split(os.path.normpath(path))
    with reporting_os_errors(path, "prepared", DataError):
        if parent_path and owns_parent:
            ensure_parent_directory(os.path.join(parent_path, name), owner)
        # The parent is public, because other instances may share it.
        with pinned_directory(parent_path, create=True) as parent, contextlib.suppress(FileExistsError):
            os.mkdir(os.path.join(parent, name), 0o700)
        refuse_non_root_link(path)
        with pinned_directory(path) as directory:
            if stat.S_IMODE(os.stat(directory).st_mode) != 0o700:
                os.chmod(directory, 0o700)
            if owner.unprivileged:
                return
            if _other_owner(directory, owner.ids()) is not None:
                _chown_tree(directory, owner.ids())
                return
            for _name, descriptor in _foreign_entries(directory, owner.ids()[0]):
                os.chown(descriptor_path(descriptor), *owner.ids())


def ensure_parent_directory(wal_dir: str, owner: Owner) -> None:
    """Create the missing parent of a WAL directory for ``owner``, so that etcd can create a new WAL there later.

    :raises DataError: a system call fails.
    """
    parent_path = os.path.dirname(wal_dir)
    if not os.path.isdir(parent_path):
        with reporting_os_errors(parent_path, "prepared", DataError), pinned_directory(
            parent_path, create=True
        ) as parent:
            if not owner.unprivileged and not os.listdir(parent):
                os.chown(parent, *owner.ids())


def take_over_wal_parent(places: DataDirectories, owner: Owner) -> bool:
    """Give the parent of a separate WAL directory to ``owner``, and return whether its owner has changed.

    Only a parent as from ``ensure_parent_directory`` is changed: it belongs to the owner of the WAL, and has no other
    content. So this function must run before the WAL gets its new owner.

    :raises DataError: a system call fails.
    """
    if owner.unprivileged or not places.is_wal_outside or not os.path.isdir(places.log):
        return False
    parent_path, name = os.path.split(places.log)
    with reporting_os_errors(parent_path, "prepared", DataError), pinned_directory(parent_path) as parent:
        uid = os.stat(parent).st_uid
        has_previous_owner = uid not in (0, owner.ids()[0]) and uid == os.lstat(os.path.join(parent, name)).st_uid
        if not has_previous_owner or not all(map(places.is_own_beside_wal, os.listdir(parent))):
            return False
        os.chown(parent, *owner.ids())
    return True


def _chown_tree(directory: str, ids: tuple[int, int]) -> None:
    """Change the owner of a directory and its content, except for ``lost+found``, without following symbolic links.

    The previous owner can still write to the directory, and on a kept disk that ID may belong to any user. A file with
    several names is therefore only changed if it has the owner of its directory.

    The top directory is changed last, so that the next run detects an interrupted change.
    """
    for path, folders, files, parent in os.fwalk(os.path.join(directory, "."), topdown=False):
        if os.path.relpath(path, directory).partition("/")[0] == _LOST_AND_FOUND:
            continue
        for name in [name for name in folders + files if name != _LOST_AND_FOUND]:
            descriptor = os.open(name, os.O_PATH | os.O_NOFOLLOW, dir_fd=parent)
            try:
                status = os.fstat(descriptor)
                if stat.S_ISDIR(status.st_mode) or status.st_nlink == 1 or status.st_uid == os.fstat(parent).st_uid:
                    os.chown(descriptor_path(descriptor), *ids)  # for a symbolic link, this changes the link itself
            finally:
                os.close(descriptor)
    os.chown(directory, *ids)


def refuse_non_root_link(path: str) -> None:
    """Verify that a data or WAL directory is not a symbolic link that a user other than root owns.

    Such a link could lead to the data of another instance with the same user.

    :raises DataError: the path is such a link.
    """
    while path != "/" and path.endswith(("/", "/.")):  # either ending makes lstat follow the link
        path = path[:-1]
    if os.geteuid() == 0 and os.path.islink(path) and os.lstat(path).st_uid != 0:
        raise DataError(
            f"{path} is a link that root does not own.", remedy="Replace it with a directory or a link owned by root."
        )


def make_public_directory(path: str) -> None:
    """Create a directory and its missing parents with mode 0755, regardless of the umask."""
    if not path or os.path.isdir(path):
        return
    make_public_directory(os.path.dirname(path))
    with contextlib.suppress(FileExistsError):
        os.mkdir(path)
        os.chmod(path, 0o755)


def _name_or_id(number: int, observe: t.Callable[[int], t.Any]) -> str:
    """Look up the name of a user or group ID with ``observe``. Return the ID as a string if it has no name."""
    try:
        return str(observe(number)[0])
    except KeyError:
        return str(number)
