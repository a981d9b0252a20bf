# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Recognize the format of a backup by its content, and find the files of a data directory."""

from __future__ import annotations

import enum
import os
import re
import struct
import tarfile

from ..._machine.files import list_directory_strict, reporting_os_errors
from ..._machine.owner_files import open_file
from ..snapshot.files import CHECKSUM_SIZE, DamagedBackup, SnapshotError

HEAD_BYTES = 512  # how much of a file decides its format
_SECTOR_BYTES = 512  # the size of a database is a multiple of this
# The files that etcd reads below ``member``. Its temporary files there are not needed.
_MEMBER_FILE = re.compile(
    r"snap/db|snap/[0-9a-f]{16}\.snap\.db|snap/[0-9a-f]{16}-[0-9a-f]{16}\.snap|wal/[0-9a-f]{16}-[0-9a-f]{16}\.wal"
)


class Format(enum.Enum):
    """The outermost format of a file. A snapshot is a ``DATABASE`` that ends with a checksum."""

    DATABASE = enum.auto()
    GZIP = enum.auto()
    XZ = enum.auto()
    ZIP = enum.auto()
    TAR = enum.auto()
    UNKNOWN = enum.auto()


# The offset and the bytes that identify a format.
_SIGNATURES = (
    # A database has the byte order of its host, which may differ from the controller's.
    (Format.DATABASE, 16, struct.pack("<I", 0xED0CDAED)),
    (Format.DATABASE, 16, struct.pack(">I", 0xED0CDAED)),
    (Format.GZIP, 0, b"\x1f\x8b\x08"),
    (Format.XZ, 0, b"\xfd7zXZ\x00"),
    (Format.ZIP, 0, b"PK\x03\x04"),
)


def recognize(head: bytes) -> Format:
    """Return the format of a file that begins with ``head``, which are its first ``HEAD_BYTES`` bytes."""
    for candidate, offset, signature in _SIGNATURES:
        if head.startswith(signature, offset):
            return candidate
    try:
        tarfile.TarInfo.frombuf(head, "utf-8", "surrogateescape")  # the oldest tar format has no signature
    except tarfile.HeaderError:
        return Format.UNKNOWN
    return Format.TAR


def has_checksum(size: int) -> bool:
    """Return whether a database file of ``size`` bytes ends with a checksum, by the same rule as etcdutl."""
    return size % _SECTOR_BYTES == CHECKSUM_SIZE


def is_member_file(name: str) -> bool:
    """Return whether etcd reads the file with this path relative to ``member``, such as ``snap/db``."""
    return _MEMBER_FILE.fullmatch(name) is not None


def list_member_files(directory: str) -> dict[str, str]:
    """Return the paths of the database, the raft snapshots and the WAL files, by their names relative to ``member``.

    ``directory`` is a data directory or its subdirectory ``member``. The result is empty for any other directory.

    :raises SnapshotError: the directory cannot be read.
    """
    with reporting_os_errors(directory, "read", SnapshotError):
        member = os.path.join(directory, "member") if "member" in list_directory_strict(directory) else directory
        names = [
            f"{folder}/{name}"
            for folder in ("snap", "wal")
            for name in list_directory_strict(os.path.join(member, folder))
        ]
    return {name: os.path.join(member, name) for name in names if is_member_file(name)}


def needs_conversion(path: str) -> bool:
    """Return whether a backup is in another format than the output of ``etcdctl snapshot save``.

    Only the beginning of a file is read, so the backup may still be damaged.

    :raises SnapshotError: the path cannot be read, or is in no supported format.
    """
    if os.path.isdir(path):
        if not list_member_files(path):
            raise SnapshotError(
                f"{path} is a directory, but not a data directory of etcd.",
                remedy="Name a backup file, or the directory that contains member/snap/db.",
            )
        return True
    with reporting_os_errors(path, "read", SnapshotError), open_file(path) as stream:
        found, size = recognize(stream.read(HEAD_BYTES)), os.fstat(stream.fileno()).st_size
    if not size:
        raise DamagedBackup(f"{path} is empty.", remedy="Use another backup.")
    if found is Format.UNKNOWN:
        raise SnapshotError(
            f"{path} does not begin like a snapshot, a database of etcd, or a gzip, xz, zip or tar file.",
            remedy="If it is encrypted or packed in another format, decrypt or unpack it first. Otherwise, use another "
            "backup.",
        )
    return found is not Format.DATABASE or not has_checksum(size)
