# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Replace a private key and its certificate in one step, under their usual paths.

etcd reads both files for each new connection, and does not start if they do not match. Two files cannot be renamed
atomically, so both paths briefly become symbolic links that lead through a third link::

    NAME.key -> .NAME.switch/current/key
    NAME.crt -> .NAME.switch/current/crt
    .NAME.switch/current -> old              and, after one rename, -> new

Wherever the process is killed, the two paths lead to a matching pair. ``finish_switch`` makes them regular files again.
"""

from __future__ import annotations

import contextlib
import errno
import os
import shutil
import typing as t

from ..._core.settings.certificate_names import switch_directory
from ..._machine.files import open_nofollow, remove_file, sync
from ..._machine.pinned_paths import descriptor_path

_SUFFIXES = ("key", "crt")
_OLD, _NEW, _CURRENT, _NEXT_LINK = "old", "new", "current", "link"


def switch_pair(stem: str, new_key: str, write_certificate: t.Callable[[str], None]) -> None:
    """Replace ``STEM.key`` and ``STEM.crt`` together. The caller has locked their directory, and pinned its path.

    :param new_key: the path of the new key, which is moved.
    :param write_certificate: writes the new certificate to the given path.
    """
    os.mkdir(switch_directory(stem), 0o700)
    with _open_own_directory(switch_directory(stem)) as switch:
        old, new = os.path.join(switch, _OLD), os.path.join(switch, _NEW)
        for directory in (old, new):
            os.mkdir(directory, 0o700)
        for suffix in _SUFFIXES:
            with contextlib.suppress(FileNotFoundError):
                # Unlike a copy, a hard link cannot disclose a file that another user has moved here.
                os.link(f"{stem}.{suffix}", os.path.join(old, suffix), follow_symlinks=False)
        write_certificate(os.path.join(new, "crt"))
        os.replace(new_key, os.path.join(new, "key"))
        for directory in (old, new, switch):
            os.chmod(directory, 0o755)
            sync(directory)
        _place_link(switch, os.path.join(switch, _CURRENT), _OLD)
        for suffix in _SUFFIXES:
            _place_link(switch, f"{stem}.{suffix}", _link_target(stem, suffix))
        _place_link(switch, os.path.join(switch, _CURRENT), _NEW)
    finish_switch(stem)


def finish_switch(stem: str) -> None:
    """Replace the links of a switch by the files to which they lead, and delete the other pair."""
    with _open_own_directory(switch_directory(stem)) as switch:
        for suffix in list_linked_files(stem):
            try:
                os.replace(os.path.join(switch, _CURRENT, suffix), f"{stem}.{suffix}")
            except FileNotFoundError:  # the file did not exist before the switch
                remove_file(f"{stem}.{suffix}")
    sync(os.path.dirname(stem))
    shutil.rmtree(switch_directory(stem))


def list_linked_files(stem: str) -> dict[str, str]:
    """Return the relative targets of the links that an interrupted switch has left, by file suffix."""
    targets = {suffix: _link_target(stem, suffix) for suffix in _SUFFIXES}
    return {
        suffix: target
        for suffix, target in targets.items()
        if os.path.islink(f"{stem}.{suffix}") and os.readlink(f"{stem}.{suffix}") == target
    }


def _link_target(stem: str, suffix: str) -> str:
    return os.path.join(os.path.basename(switch_directory(stem)), _CURRENT, suffix)


def _place_link(switch: str, path: str, target: str) -> None:
    """Replace ``path`` by a symbolic link atomically, and make the change durable before the next change."""
    os.symlink(target, os.path.join(switch, _NEXT_LINK))
    os.replace(os.path.join(switch, _NEXT_LINK), path)
    sync(os.path.dirname(path))


@contextlib.contextmanager
def _open_own_directory(path: str) -> t.Iterator[str]:
    """Yield a path to a directory that no other user can redirect.

    :raises OSError: another user can change the directory, and could thus choose which files root moves.
    """
    descriptor = open_nofollow(path, os.O_RDONLY | os.O_DIRECTORY)
    try:
        status = os.fstat(descriptor)
        if status.st_uid != os.geteuid() or status.st_mode & 0o022:
            raise OSError(errno.EEXIST, f"another user can change the directory {os.path.basename(path)}")
        yield descriptor_path(descriptor)
    finally:
        os.close(descriptor)
