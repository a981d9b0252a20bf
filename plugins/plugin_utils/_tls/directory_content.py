# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read a CA directory into memory, so that a decision about its cluster needs no I/O and cannot write."""

from __future__ import annotations

import typing as t

from ...module_utils._core.errors import QuorumError
from .directory import ACCEPTED, CA_FILES, ISSUED, PROXIES, REVOKED, Directory
from .gitignore import GITIGNORE
from .operator import ENVIRONMENT

T = t.TypeVar("T")

_FILES = (*CA_FILES, GITIGNORE, ENVIRONMENT)
# The number of levels of subdirectories below each record.
_DEPTHS = {ACCEPTED: 0, REVOKED: 0, ISSUED: 1, PROXIES: 1}


class DirectoryContent(Directory):
    """The files that a CA directory had at one moment. An unreadable file only causes an error once it is used."""

    def __init__(self, directory: Directory) -> None:
        """Read all files that decisions use."""
        vars(self).update(vars(directory))
        self._location, self._is_kept, self._is_writable = directory.path, directory.is_kept, directory.is_writable
        self._files: dict[str, bytes | QuorumError | None] = {}
        self._names: dict[str, list[str] | QuorumError] = {}
        self._error: QuorumError | None = None
        try:
            directory.read_consistently(lambda: self._read_everything(directory))
        except QuorumError as error:
            self._error = error

    def _read_everything(self, directory: Directory) -> None:
        self._files = {name: _attempt(directory.read_bytes, name) for name in _FILES}
        self._names = {}
        for subdirectory, depth in _DEPTHS.items():
            self._read_tree(directory, subdirectory, depth)

    def _read_tree(self, directory: Directory, subdirectory: str, depth: int) -> None:
        names = self._names[subdirectory] = _attempt(directory.list_names, subdirectory)
        for name in () if isinstance(names, QuorumError) else names:
            path = f"{subdirectory}/{name}"
            if depth:
                self._read_tree(directory, path, depth - 1)
            elif subdirectory == ACCEPTED or name.endswith(".json"):  # the other files of the records are empty
                self._files[path] = _attempt(directory.read_bytes, path)

    @property
    def path(self) -> str:
        """The directory's location when it was read."""
        return self._location

    @property
    def is_kept(self) -> bool:
        """Whether files that are written to the directory outlast this run."""
        return self._is_kept

    @property
    def is_writable(self) -> bool:
        """Whether the directory was missing, or this user could change it."""
        return self._is_writable

    def list_names(self, subdirectory: str) -> list[str]:
        """Return the sorted names that a subdirectory had."""
        return self._unwrap(self._names.get(subdirectory, []))

    def read_bytes(self, name: str) -> bytes | None:
        """Return the bytes that a file had. Asking for a file outside ``_FILES`` and the records is a bug."""
        return self._unwrap(self._files.get(name) if "/" in name else self._files[name])

    def _unwrap(self, result: T | QuorumError) -> T:
        if isinstance(result, QuorumError):
            raise result
        return result

    def read_consistently(self, read: t.Callable[[], T]) -> T:
        """Call ``read``, unless the directory itself was unreadable."""
        if self._error is not None:
            raise self._error
        return read()

    def _locked(self) -> t.NoReturn:
        raise TypeError("the content of a CA directory cannot be changed")


def _attempt(read: t.Callable[[str], T], name: str) -> T | QuorumError:
    try:
        return read(name)
    except QuorumError as error:
        return error
