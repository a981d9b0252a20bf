# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide whether root can rely on a path, which it can only if no other user is able to change what the path leads to.

A module that does not run as root trusts its own user as well.
"""

from __future__ import annotations

import contextlib
import dataclasses
import errno
import grp
import os
import pwd
import stat

from ._errors import Refused

_MAX_SYMLINKS = 40  # the limit of Linux
# Debian gives /usr/local to the group staff, and documents that its members are equivalent to root.
_ROOT_GROUPS = ("root", "staff")
_ACL_ATTRIBUTE = "system.posix_acl_access"


@dataclasses.dataclass(frozen=True)
class UntrustedPath:
    """A component of a path that another user can change. ``reason`` completes a sentence that begins with ``path``."""

    path: str
    owner: str
    reason: str


def find_untrusted(path: str) -> UntrustedPath | None:
    """Return the first component of ``path`` that another user can change, following symbolic links.

    The search ends at a component that does not exist yet, so check the path again after creating it.

    :raises OSError: a component cannot be examined.
    """
    directory, remaining, links = "/", _split(os.path.abspath(path)), 0
    while remaining:
        current = os.path.normpath(os.path.join(directory, remaining.pop(0)))
        try:
            status = os.lstat(current)
        except FileNotFoundError:
            return None
        reason = _find_weakness(current, status, is_last=not remaining)
        if reason:
            return UntrustedPath(current, _user_name(status.st_uid), reason)
        if stat.S_ISLNK(status.st_mode):
            links += 1
            if links > _MAX_SYMLINKS:
                raise OSError(errno.ELOOP, os.strerror(errno.ELOOP), path)
            target = os.readlink(current)
            directory = "/" if os.path.isabs(target) else directory
            remaining[:0] = _split(target)
        else:
            directory = current
    return None


def require_trusted(path: str) -> None:
    """Verify that no other user can change what ``path`` leads to.

    :raises Refused: another user can.
    :raises OSError: a component cannot be examined.
    """
    untrusted = find_untrusted(path)
    if untrusted is not None:
        raise Refused(
            f"{untrusted.path} {untrusted.reason}, so another user could replace what root uses in {path}.",
            remedy=f"Run `chown root: {untrusted.path}` and `chmod go-w {untrusted.path}`, or choose another "
            "directory.",
        )


def reclaim_directory(path: str, service_user: str) -> None:
    """Make a directory writable by root only, if it belongs to root or to the user of the service.

    The service user keeps read access through its primary group.

    :raises Refused: the directory belongs to someone else, or another user can change a directory above it.
    :raises OSError: the directory cannot be changed.
    """
    untrusted = find_untrusted(path)
    is_own = untrusted is not None and untrusted.owner in (service_user, _user_name(os.geteuid()))
    if untrusted is not None and is_own and untrusted.path == os.path.realpath(path):
        status = os.stat(untrusted.path)
        mode = stat.S_IMODE(status.st_mode) & ~(stat.S_IWGRP | stat.S_IWOTH)
        # A sticky directory, such as /tmp, is shared on purpose.
        if not status.st_mode & stat.S_ISVTX:
            if status.st_uid != os.geteuid():
                os.chown(untrusted.path, os.geteuid(), pwd.getpwuid(status.st_uid).pw_gid)
                mode |= stat.S_IRGRP | stat.S_IXGRP
            os.chmod(untrusted.path, mode)
    require_trusted(path)


def _find_weakness(path: str, status: os.stat_result, *, is_last: bool) -> str:
    """Return why another user can change this component, or an empty string."""
    if status.st_uid not in (0, os.geteuid()):
        return f"belongs to the user {_user_name(status.st_uid)}"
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
        group = _group_name(status.st_gid)
        if group not in _ROOT_GROUPS and status.st_gid != os.getegid():
            return f"is writable by the group {group}"
    return ""


def _has_acl(path: str) -> bool:
    with contextlib.suppress(OSError):  # the file system has no extended attributes
        return _ACL_ATTRIBUTE in os.listxattr(path)
    return False


def _split(path: str) -> list[str]:
    return [name for name in path.split("/") if name not in ("", ".")]


def _user_name(uid: int) -> str:
    with contextlib.suppress(KeyError):
        return pwd.getpwuid(uid).pw_name
    return str(uid)


def _group_name(gid: int) -> str:
    with contextlib.suppress(KeyError):
        return grp.getgrgid(gid).gr_name
    return str(gid)
