# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run etcd and etcdutl without root's privileges, because they parse data that the service user controls.

The data is in a directory that only root can enter. Root lends a subdirectory to the unprivileged user, whose process
reaches it through an inherited descriptor, and takes the subdirectory back before it uses the result. Wherever
``owner`` is ``None``, the current process is not root, and its children keep its user.
"""

# The host tool has no AnsibleModule.run_command.
# pylint: disable=ansible-bad-function

from __future__ import annotations

import contextlib
import ctypes
import os
import pwd
import shutil
import signal
import stat
import struct
import subprocess
import tempfile
import typing as t

from ..._machine.files import list_directory, reporting_os_errors, require_free_space
from ..._machine.locks import file_lock
from ..._machine.owner_files import change_tree_owner, copy_stream, open_directory, open_file
from ..._machine.pinned_paths import descriptor_path
from .files import PARTIAL, SnapshotError, required_space

Ids = t.Tuple[int, int]

_PR_SET_PDEATHSIG, _PR_SET_NO_NEW_PRIVS = 1, 38
# Neither distributions nor systemd assign these IDs. The user nobody would share the data with other daemons.
_UNASSIGNED_IDS = range(65533, 65519, -1)
_LOCAL_SCRATCH, _LOCAL_PREFIX = "/var/tmp", "quorum-etcd-scratch-"  # noqa: S108 - only used through mkdtemp
_ACL_ATTRIBUTE, _ACL_VERSION, _ACL_NO_ID = "system.posix_acl_access", 2, 0xFFFFFFFF
_ACL_OWNER, _ACL_USER, _ACL_GROUP, _ACL_MASK, _ACL_OTHER = 0x01, 0x02, 0x04, 0x10, 0x20
_ACL_READ = 4


def find_owner(data_dir: str) -> Ids | None:
    """Return the user ID and group ID with which etcd and etcdutl run, or ``None`` if this process is not root."""
    if os.geteuid() != 0:
        return None
    if data_dir:
        with contextlib.suppress(OSError), open_directory(data_dir) as directory:
            status = os.fstat(directory)
            if status.st_uid != 0:
                return status.st_uid, status.st_gid or _unassigned_id()
    return _unassigned_id(), _unassigned_id()


def set_user_and_parent_death_signal(owner: Ids | None = None, by: int = signal.SIGKILL) -> None:
    """Switch the calling child process to ``owner``, and have it receive the signal ``by`` when its parent ends.

    Without the signal, etcd would run forever, and etcdutl would write to a directory that the next run uses. The IDs
    change first, because changing them resets the parent death signal.
    """
    prctl = ctypes.CDLL(None).prctl
    if owner is not None:
        os.setgroups([])
        os.setgid(owner[1])
        os.setuid(owner[0])
        prctl(_PR_SET_NO_NEW_PRIVS, *map(ctypes.c_ulong, (1, 0, 0, 0)))
    prctl(_PR_SET_PDEATHSIG, by)


class Shared(t.NamedTuple):
    """The path by which a child process reaches a file or directory, and the descriptors that it must inherit."""

    path: str
    descriptors: tuple[int, ...] = ()


@contextlib.contextmanager
def scratch_directory(directory: str, owner: Ids | None, needed_bytes: int = 0) -> t.Iterator[str]:
    """Create a private temporary directory whose subdirectories can be lent to ``owner``, for a ``with`` block.

    It is created in ``directory``, or in /var/tmp if ``directory`` is on a share on which root cannot change the owner
    of files.
    """
    with tempfile.TemporaryDirectory(prefix=PARTIAL, dir=directory) as temporary:
        if owner is None or _can_lend(temporary, owner):
            yield temporary
            return
    with local_scratch_directory() as temporary:
        require_free_space(_LOCAL_SCRATCH, needed_bytes, f"a temporary copy of the data in {directory}", SnapshotError)
        yield temporary


class Scratch(t.NamedTuple):
    """The directory in which ``scratch_directory`` works, and whether ``share_for_reading`` copies snapshots there."""

    parent: str
    copies_snapshots: bool = False


def probe_scratch(directory: str, owner: Ids | None) -> Scratch:
    """Find out where the test restore of a snapshot in ``directory`` takes space, by trying with an empty file."""
    if owner is None:
        return Scratch(directory)
    # A full disk rejects even the probe.
    with contextlib.suppress(OSError), tempfile.TemporaryDirectory(prefix=PARTIAL, dir=directory) as temporary:
        parent = directory if _can_lend(temporary, owner) else _LOCAL_SCRATCH
        with tempfile.NamedTemporaryFile(dir=temporary) as file, _try_to_share(file.fileno(), owner) as shared:
            return Scratch(parent, copies_snapshots=shared is None)
    return Scratch(directory)


@contextlib.contextmanager
def local_scratch_directory(parent: str = "") -> t.Iterator[str]:
    """Create a private temporary directory in ``parent`` for a ``with`` block.

    The default is /var/tmp, because /tmp is often in memory. The directories that killed processes have left in
    ``parent`` are removed first.
    """
    parent = parent or _LOCAL_SCRATCH
    _remove_abandoned_scratch(parent)
    with reporting_os_errors(parent, "written", SnapshotError):
        directory = tempfile.TemporaryDirectory(prefix=_LOCAL_PREFIX, dir=parent)
    with directory as temporary, file_lock(temporary, limit=1):
        yield temporary


@contextlib.contextmanager
def lend_directory(path: str, owner: Ids | None) -> t.Iterator[Shared]:
    """Give a directory to ``owner`` for a ``with`` block. If the block fails, the caller must remove the directory.

    The change is recursive, and sets the modes to 0700 and 0600. A successful block returns the directory to the
    current user.

    :raises SnapshotError: the owner cannot be changed, or the user has left a link or a special file there.
    """
    with open_directory(path) as directory:
        if owner is not None:
            _change_owner(path, directory, owner, top_first=False)
        # Even without an owner: a server in its own user namespace cannot use the path of a pinned directory.
        yield Shared(descriptor_path(directory), (directory,))
        if owner is not None:
            _change_owner(path, directory, (os.geteuid(), os.getegid()), top_first=True)


@contextlib.contextmanager
def share_for_reading(path: str, owner: Ids | None, scratch: str) -> t.Iterator[Shared]:
    """Let ``owner`` read a file for a ``with`` block: through an ACL entry, or else as a copy in ``scratch``.

    :raises SnapshotError: there is no space for the copy.
    :raises OSError: the path does not lead to a regular file that is safe to open.
    """
    if owner is None:
        yield Shared(os.path.abspath(path))
        return
    with open_file(path) as source, contextlib.ExitStack() as stack:
        shared = stack.enter_context(_try_to_share(source.fileno(), owner))
        if shared is None:
            size = os.fstat(source.fileno()).st_size
            require_free_space(scratch, size + required_space(size), "restoring a copy of the snapshot", SnapshotError)
            copy_path = os.path.join(stack.enter_context(tempfile.TemporaryDirectory(dir=scratch)), "snapshot")
            copy_stream(source, copy_path)
            copy = stack.enter_context(open(copy_path, "rb")).fileno()
            os.fchown(copy, *owner)
            shared = Shared(descriptor_path(copy), (copy,))
        yield shared


@contextlib.contextmanager
def _try_to_share(descriptor: int, owner: Ids) -> t.Iterator[Shared | None]:
    """Let ``owner`` read an open file for a ``with`` block, or yield ``None`` if that needs a copy."""
    shared = Shared(descriptor_path(descriptor), (descriptor,))
    with contextlib.ExitStack() as stack:
        with contextlib.suppress(OSError):  # the file system is read-only, or has no ACLs
            stack.enter_context(_grant_read_permission(descriptor, owner[0]))
        yield shared if _try_command(["head", "-c1", shared.path], shared, owner) else None


@contextlib.contextmanager
def share_for_execution(path: str, owner: Ids | None) -> t.Iterator[Shared]:
    """Let ``owner`` run a binary for a ``with`` block. A binary that not all users may run is copied."""
    if owner is None:
        yield Shared(os.path.abspath(path))
        return
    binary = os.path.realpath(path)
    folder, name = os.path.split(binary)
    with contextlib.ExitStack() as stack:
        if not os.stat(binary).st_mode & os.stat(folder).st_mode & stat.S_IXOTH:
            folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="etcd-"))
            shutil.copyfile(binary, os.path.join(folder, name))
            os.chmod(os.path.join(folder, name), 0o755)
            os.chmod(folder, 0o711)
        directory = stack.enter_context(open_directory(folder))
        yield Shared(os.path.join(descriptor_path(directory), name), (directory,))


def _change_owner(path: str, directory: int, owner: Ids, *, top_first: bool) -> None:
    """Change the owner of the open ``directory`` recursively. Raise ``SnapshotError``, naming ``path``, on failure."""
    try:
        change_tree_owner(directory, owner, top_first=top_first)
    except OSError as error:
        raise SnapshotError(f"The temporary data in {path} cannot be used: {error}.") from None


def _can_lend(directory: str, owner: Ids) -> bool:
    """Test whether ``owner`` can write to a lent subdirectory. Some shares accept chown, but ignore it."""
    probe = tempfile.mkdtemp(dir=directory)
    try:
        with lend_directory(probe, owner) as shared:
            is_owner = os.stat(probe).st_uid == owner[0]
            return is_owner and _try_command(["mkdir", os.path.join(shared.path, "probe")], shared, owner)
    except SnapshotError:
        return False
    finally:
        shutil.rmtree(probe, ignore_errors=True)


def _try_command(command: t.Sequence[str], shared: Shared, owner: Ids) -> bool:
    """Run a command as ``owner`` with access to ``shared``, and return whether it exits with 0."""
    done = subprocess.run(
        command,
        env={"PATH": "/usr/bin:/bin"},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        pass_fds=shared.descriptors,
        start_new_session=True,
        preexec_fn=lambda: set_user_and_parent_death_signal(owner),
        check=False,
    )
    return done.returncode == 0


@contextlib.contextmanager
def _grant_read_permission(descriptor: int, uid: int) -> t.Iterator[None]:
    """Let a user read a file through an ACL entry for a ``with`` block. A file that has an ACL is not changed.

    :raises OSError: the ACL cannot be set, for example because the file system does not support ACLs.
    """
    if _ACL_ATTRIBUTE in os.listxattr(descriptor):
        yield
        return
    mode = os.fstat(descriptor).st_mode
    user, group, other = mode >> 6 & 7, mode >> 3 & 7, mode & 7
    plain = [(_ACL_OWNER, user, _ACL_NO_ID), (_ACL_GROUP, group, _ACL_NO_ID), (_ACL_OTHER, other, _ACL_NO_ID)]
    _set_acl(descriptor, [*plain, (_ACL_USER, _ACL_READ, uid), (_ACL_MASK, group | _ACL_READ, _ACL_NO_ID)])
    try:
        yield
    finally:
        _set_acl(descriptor, plain)  # the kernel turns these three entries back into the mode


def _set_acl(descriptor: int, entries: t.Iterable[tuple[int, int, int]]) -> None:
    """Set the POSIX access ACL of an open file from ``(tag, permissions, ID)`` entries."""
    packed = b"".join(struct.pack("<HHI", *entry) for entry in sorted(entries))
    os.setxattr(descriptor, _ACL_ATTRIBUTE, struct.pack("<I", _ACL_VERSION) + packed)


def _remove_abandoned_scratch(parent: str) -> None:
    """Remove the scratch directories that killed processes of this user have left in ``parent``, ignoring errors.

    A directory is kept if it is locked, which means that it is in use, or if it is empty.
    """
    for name in list_directory(parent):
        path = os.path.join(parent, name)
        with contextlib.suppress(OSError):
            if name.startswith(_LOCAL_PREFIX) and os.lstat(path).st_uid == os.geteuid() and list_directory(path):
                with file_lock(path, limit=0):
                    shutil.rmtree(path)


def _unassigned_id() -> int:
    """Return an ID from ``_UNASSIGNED_IDS`` that no user has, or the first ID if all are in use."""
    for number in _UNASSIGNED_IDS:
        try:
            pwd.getpwuid(number)
        except KeyError:
            return number
    return _UNASSIGNED_IDS[0]
