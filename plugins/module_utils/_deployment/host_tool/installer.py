# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Install the host tool, the zipapp that drains and fences members, takes snapshots and archives the WAL.

The controller builds the tool (``plugin_utils/_ansible/host_tool_builder``) from the package ``_host_tool``. All
instances with the same release directory share one copy. Like the releases, the tool stays on the host when an instance
is removed.
"""

from __future__ import annotations

import base64
import contextlib
import dataclasses
import functools
import hashlib
import io
import os
import typing as t
import zipfile
import zlib

from ..._machine.files import list_directory, read_bytes, remove_file, write_atomically
from ..._machine.locks import directory_lock
from ..._machine.service_user import make_public_directory
from ..._machine.trust import find_untrusted, reclaim_directory

VERSION = 13
"""Increases with each release of the collection. A tool must work with the files that all earlier releases write."""

FILE_NAME = "quorum-etcd.pyz"
VERSION_ENTRY = "VERSION"
DEFAULT_DIRECTORY = "/opt/etcd"
DEFAULT_PYTHON = "/usr/bin/python3"


@dataclasses.dataclass(frozen=True)
class ToolIdentity:
    """The version of a host tool, and the checksum of its entries."""

    version: int
    checksum: str

    def satisfies(self, desired: ToolIdentity) -> bool:
        """Return whether this tool is the ``desired`` tool or has a higher version, and so need not be replaced."""
        return self == desired or self.version > desired.version


def compute_checksum(entries: t.Mapping[str, bytes]) -> str:
    """Compute the hexadecimal SHA-256 checksum of a tool's entries, given as ``{name: uncompressed content}``.

    The archive itself cannot be compared, because the zlib versions of two controllers may compress differently.
    """
    digest = hashlib.sha256()
    for name, content in sorted(entries.items()):
        digest.update(f"{name}\0{len(content)}\0".encode())
        digest.update(content)
    return digest.hexdigest()


@functools.lru_cache(maxsize=2)  # fencing and the backups both ask for the installed and the desired tool
def read_identity(archive: bytes) -> ToolIdentity | None:
    """Return the version and checksum of a host tool's zip, or ``None`` if the zip is damaged."""
    try:
        with zipfile.ZipFile(io.BytesIO(archive)) as opened:
            entries = {name: opened.read(name) for name in opened.namelist()}
        return ToolIdentity(int(entries[VERSION_ENTRY]), compute_checksum(entries))
    except (OSError, EOFError, KeyError, ValueError, NotImplementedError, zipfile.BadZipFile, zlib.error):
        return None


class HostTool:
    """The host tool in a release directory, and the tool that the controller wants there.

    :param release_dir: for containers this is an image repository, and the tool is in the default directory.
    :param archive: the desired tool in Base64, which is needed to install it.
    :param checksum: the checksum of the desired tool, which is enough to compare it.
    """

    def __init__(self, release_dir: str = "", *, archive: str = "", checksum: str = "") -> None:
        """Derive the tool's path from ``release_dir``, and decode the Base64 ``archive``."""
        self.directory = release_dir if os.path.isabs(release_dir) else DEFAULT_DIRECTORY
        self.path = os.path.join(self.directory, FILE_NAME)
        self._archive = base64.b64decode(archive)
        self._checksum = checksum

    @property
    def is_requested(self) -> bool:
        """Whether the controller has passed a desired tool or checksum. Modules that never install it get neither."""
        return bool(self._archive or self._checksum)

    def read_installed(self) -> ToolIdentity | None:
        """Return the identity of the installed tool, or ``None`` if it is missing, damaged or untrusted."""
        with contextlib.suppress(OSError):
            return None if find_untrusted(self.path) else read_identity(read_bytes(self.path))
        return None

    def is_current(self) -> bool:
        """Return whether the host has an intact, trusted tool that is the desired tool or has a higher version."""
        installed = self.read_installed()
        desired = read_identity(self._archive) or ToolIdentity(VERSION, self._checksum)
        return installed is not None and installed.satisfies(desired)

    def install(self, service_user: str) -> None:
        """Install the desired tool, unless the host has this tool or a newer version.

        In any case, create the directory, make it writable by root only, and remove the temporary files of killed runs.
        Without an ``archive``, no tool is written.

        :raises Refused: the directory belongs to a user other than root and ``service_user``.
        :raises OSError: the tool cannot be written.
        """
        reclaim_directory(self.directory, service_user)
        make_public_directory(self.directory)
        reclaim_directory(self.directory, service_user)  # another user may have created it first
        with directory_lock(self.directory):  # a run for another instance may be installing a newer version
            for name in list_directory(self.directory):
                if name.startswith(f".{FILE_NAME}."):  # left by a killed run
                    remove_file(os.path.join(self.directory, name))
            if self._archive and not self.is_current():
                write_atomically(self.path, self._archive, 0o644)


def stable_interpreter_path(python: str) -> str:
    """Return a path to this interpreter that survives an upgrade of the distribution.

    Ansible prefers paths such as /usr/bin/python3.11, which the next release of the distribution removes. The path of a
    virtual environment is kept, because the environment has its own libraries.
    """
    in_environment = os.path.exists(os.path.join(os.path.dirname(python), "../pyvenv.cfg"))
    with contextlib.suppress(OSError):
        return DEFAULT_PYTHON if not in_environment and os.path.samefile(python, DEFAULT_PYTHON) else python
    return python


def is_stable_interpreter(python: str) -> bool:
    """Return whether the interpreter exists and is not a versioned alias of ``/usr/bin/python3``.

    An upgrade of the distribution may remove such an alias.
    """
    return os.path.exists(python) and stable_interpreter_path(python) == python
