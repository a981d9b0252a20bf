# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether root can trust a path. A path is trusted only if no other user can change what it leads to.

A module that does not run as root also trusts its own user.
"""

from __future__ import annotations

import contextlib
import dataclasses
import errno
import grp
import os
import pwd
import re
import stat
import sys
import typing as t

from .._core.errors import Refused
from .._core.settings.data_directories import DataDirectories

_WAL_FILE = re.compile(r"[0-9a-f]{16}-[0-9a-f]{16}\.wal")

_MAX_SYMLINKS = 40  # the limit of Linux
# Debian gives /usr/local to its local group staff, and documents that the members are equivalent to root. Any other
# group of that name may be a directory group of all employees.
_DEBIAN_STAFF_GID = 50
_DEBIAN_VERSION_FILE = "/etc/debian_version"
_ACL_ATTRIBUTE = "system.posix_acl_access"
_GROUP_ACCESS, _OTHERS_ACCESS = 0o050, 0o005
_NOBODY_ID = 65534
# A script that drops privileges and runs a command. The new session has no controlling terminal, and the alarm survives
# exec, so it limits the command's run time.
_DROP_PRIVILEGES_SCRIPT = """\
import os, signal, sys
os.setsid()
os.chdir("/")
os.setgroups([])
os.setgid(int(sys.argv[2]))
os.setuid(int(sys.argv[1]))
signal.alarm(30)
os.execve(sys.argv[3], sys.argv[3:], {"PATH": "/usr/bin:/bin"})
"""


@dataclasses.dataclass(frozen=True)
class UntrustedPath:
    """A component of a path that another user can change. ``reason`` completes a sentence that begins with ``path``."""

    path: str
    owner: str
    reason: str


def find_untrusted(path: str) -> UntrustedPath | None:
    """Return the first component of ``path`` that another user owns or can write to, or ``None``.

    Root, the current user, its group and the groups ``root`` and Debian's ``staff`` are not other users. A sticky
    directory such as ``/tmp`` may be writable, unless it is the last component. The search ends at a component that
    does not exist yet, so check the path again after creating it.

    :raises OSError: a component cannot be examined.
    """
    return next(iter_untrusted(path), None)


def iter_untrusted(path: str) -> t.Iterator[UntrustedPath]:
    """Yield each component of ``path`` that another user can change, parents first, with its owner and the reason.

    Symbolic links are followed, and the components of their targets are checked too.

    :raises OSError: a component cannot be examined, or there are too many links.
    """
    # os.path.abspath would remove "link/..", which leads to the parent of the link's target.
    absolute_path = path if os.path.isabs(path) else os.path.join(os.getcwd(), path)
    directory, remaining, links = "/", _split(os.fspath(absolute_path)), 0
    while remaining:
        current = os.path.normpath(os.path.join(directory, remaining.pop(0)))
        try:
            status = os.lstat(current)
        except FileNotFoundError:
            if ".." not in remaining:
                return
            directory = current
            continue
        reason = _find_weakness(current, status, is_last=not remaining)
        if reason:
            yield UntrustedPath(current, user_name(status.st_uid), reason)
        if stat.S_ISLNK(status.st_mode):
            links += 1
            if links > _MAX_SYMLINKS:
                raise OSError(errno.ELOOP, os.strerror(errno.ELOOP), path)
            target = os.readlink(current)
            directory = "/" if os.path.isabs(target) else directory
            remaining[:0] = _split(target)
        else:
            directory = current


def is_changeable_by_others(path: str) -> bool:
    """Return whether a directory entry belongs to another user or is writable by others. Ignore its parents.

    A missing entry is not changeable.

    :raises OSError: the entry exists, but cannot be examined.
    """
    try:
        return bool(_find_weakness(path, os.lstat(path), is_last=True))
    except FileNotFoundError:
        return False


def require_trusted(path: str) -> None:
    """Verify that no other user can change what ``path`` leads to.

    :raises Refused: another user can change a component of the path.
    :raises OSError: a component cannot be examined.
    """
    untrusted = find_untrusted(path)
    if untrusted is not None:
        raise Refused(
            f"{untrusted.path} {untrusted.reason}, so another user could replace what root uses in {path}.",
            remedy=advise_on_untrusted(untrusted.path),
        )


def advise_on_untrusted(path: str) -> str:
    """Return the remedy for a component of a path that another user can change.

    The remedy never gives a directory to root, because a service may need to write there.
    """
    if os.path.isdir(path):
        return f"Choose a directory outside {path}. Only root may be able to change that directory and its parents."
    return f"Verify its content, then run `chown -h root: {path}` and `chmod go-w {path}`."


def privilege_drop_prefix(binary: str) -> list[str]:
    """Return the prefix that makes a short command run ``binary`` without root privileges, if that is necessary.

    The list is empty if this process is not root, or if the binary exists and no other user can change its path.

    The command has a minimal environment and is killed after 30 s.
    """
    if os.geteuid() != 0:
        return []
    uid = gid = _NOBODY_ID
    with contextlib.suppress(OSError, KeyError):
        untrusted = find_untrusted(binary)
        # In a sticky directory, another user could still create a binary that is missing now.
        if untrusted is None and os.path.exists(binary):
            return []
        if untrusted is not None and untrusted.owner != user_name(0):
            uid, gid = pwd.getpwnam(untrusted.owner)[2:4]
    return [sys.executable, "-I", "-S", "-c", _DROP_PRIVILEGES_SCRIPT, str(uid), str(gid)]


def reclaim_directory(path: str, service_user: str) -> None:
    """Make a directory writable by root only, and verify that no other user can change its path.

    The directory is only changed if it belongs to root or to ``service_user``. The service user keeps read access.

    :raises Refused: the directory holds etcd's data, or another user can still change it or a directory above it.
    :raises OSError: the directory cannot be changed.
    """
    untrusted = find_untrusted(path)
    is_own = untrusted is not None and untrusted.owner in (service_user, user_name(os.geteuid()))
    if untrusted is not None and is_own and untrusted.path == os.path.realpath(path):
        if holds_etcd_data(untrusted.path):
            raise Refused(
                f"{path} holds the data of an etcd server, which could not start again if root owned the directory.",
                remedy="Choose another directory.",
            )
        # A sticky directory, such as /tmp, is shared on purpose.
        is_shared = os.stat(untrusted.path).st_mode & stat.S_ISVTX
        if not is_shared:
            give_to_root(untrusted.path)
    require_trusted(path)


def holds_etcd_data(path: str) -> bool:
    """Return whether a path is a data directory or a WAL directory."""
    names = os.listdir(path) if os.path.isdir(path) else []
    return os.path.isdir(DataDirectories.of(path).snap) or any(_WAL_FILE.fullmatch(name) for name in names)


def give_to_root(path: str) -> None:
    """Make root the owner of a directory or binary, and its only writer. The caller must have verified the parents.

    The previous owner keeps read and execute access. If necessary, the path is given to that user's primary group for
    this purpose.

    :raises OSError: the path cannot be changed.
    """
    status = os.stat(path)
    mode = stat.S_IMODE(status.st_mode) & ~(stat.S_IWGRP | stat.S_IWOTH)
    if not stat.S_ISDIR(status.st_mode):
        mode &= ~(stat.S_ISUID | stat.S_ISGID)
    if status.st_uid != os.geteuid():
        user = pwd.getpwuid(status.st_uid)
        is_in_group = status.st_gid in os.getgrouplist(user.pw_name, user.pw_gid)
        needed = _GROUP_ACCESS if is_in_group else _OTHERS_ACCESS
        if mode & needed == needed:
            os.chown(path, os.geteuid(), -1)
        else:
            # Grant the group access first: an interrupted run must not leave the previous owner without access.
            os.chown(path, -1, user.pw_gid)
            mode |= _GROUP_ACCESS
            os.chmod(path, mode)
            os.chown(path, os.geteuid(), -1)
    os.chmod(path, mode)


def _find_weakness(path: str, status: os.stat_result, *, is_last: bool) -> str:
    """Return why another user can change this component, or an empty string."""
    if status.st_uid not in (0, os.geteuid()):
        return f"belongs to the user {user_name(status.st_uid)}"
    # In a sticky directory, only the owner of an entry can replace it, and the next component has its own check.
    protects_entries = bool(status.st_mode & stat.S_ISVTX) and not is_last
    if stat.S_ISLNK(status.st_mode) or protects_entries:
        return ""
    if status.st_mode & stat.S_IWOTH:
        return "is writable by all users"
    if status.st_mode & stat.S_IWGRP:
        # With an ACL, the group bits are the mask for the users and groups that the ACL names.
        if _has_acl(path):
            return "has an ACL that allows writing"
        if not _is_equivalent_to_root(status.st_gid) and status.st_gid != os.getegid():
            return f"is writable by the group {_group_name(status.st_gid)}"
    return ""


def _is_equivalent_to_root(gid: int) -> bool:
    """Return whether a group is root's group, or the group ``staff`` that Debian and its derivatives define."""
    if gid == _DEBIAN_STAFF_GID:
        return _group_name(gid) == "staff" and os.path.exists(_DEBIAN_VERSION_FILE)
    return gid == 0


def _has_acl(path: str) -> bool:
    """Return whether a path has a POSIX access ACL."""
    with contextlib.suppress(OSError):  # the file system has no extended attributes
        return _ACL_ATTRIBUTE in os.listxattr(path)
    return False


def _split(path: str) -> list[str]:
    """Split a path into its components, without empty and ``.`` components."""
    return [name for name in path.split("/") if name not in ("", ".")]


def user_name(uid: int) -> str:
    """Return the name of a user, or the ID if the user has no name."""
    with contextlib.suppress(KeyError):
        return pwd.getpwuid(uid).pw_name
    return str(uid)


def _group_name(gid: int) -> str:
    """Return the name of a group, or the ID if the group has no name."""
    with contextlib.suppress(KeyError):
        return grp.getgrgid(gid).gr_name
    return str(gid)
