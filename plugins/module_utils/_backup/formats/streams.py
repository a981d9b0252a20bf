# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Read the files in nested gzip, xz, zip and tar files as streams."""

from __future__ import annotations

import contextlib
import dataclasses
import gzip
import os
import posixpath
import shutil
import tarfile
import tempfile
import typing as t
import zipfile
import zlib

from ..._core.model import format_size
from ..._core.text import escape_unprintable
from ..._machine.files import reporting_os_errors
from ..._machine.owner_files import open_file
from ..snapshot.files import DamagedBackup, SnapshotError, required_space
from .recognize import HEAD_BYTES, Format, recognize

try:
    import lzma

    _XZ_ERRORS: tuple[type[Exception], ...] = (lzma.LZMAError,)
except ImportError:  # Python can be built without it
    _XZ_ERRORS = ()

try:
    from compression.zstd import ZstdError

    _ZSTD_ERRORS: tuple[type[Exception], ...] = (ZstdError,)
except ImportError:  # zipfile only reads Zstandard from Python 3.14 on
    _ZSTD_ERRORS = ()

_DAMAGE_ERRORS: tuple[type[Exception], ...] = (
    EOFError,
    gzip.BadGzipFile,
    tarfile.TarError,
    zipfile.BadZipFile,
    zlib.error,
    *_XZ_ERRORS,
    *_ZSTD_ERRORS,
)
_BLOCK_BYTES = 1 << 20
# With any other method, such as bzip2, zipfile may hold the whole content of an entry in memory.
_STREAMED_ZIP_METHODS = (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED)
_MAX_UNSTREAMED_BYTES = 64 << 20
_MAX_DEPTH = 8  # an archive can contain itself
UNPACK_IT = "Unpack it yourself, and name the snapshot or the data directory that you want."


class Reader(t.Protocol):
    """A stream that returns fewer bytes than requested only at its end."""

    def read(self, size: int, /) -> bytes:
        """Return the next ``size`` bytes."""


@dataclasses.dataclass(frozen=True)
class Location:
    """The place of a file: the ``path`` of a backup, and the ``names`` that lead to the file through its archives.

    The names come from the archives, and must never be used as paths.
    """

    path: str
    names: tuple[str, ...] = ()

    def inside(self, name: str) -> Location:
        """Return the location of the entry ``name`` of the archive at this location."""
        return Location(self.path, (*self.names, posixpath.normpath(name).lstrip("/")))

    @property
    def name(self) -> str:
        """The printable names, from the innermost archive outwards, such as ``etcd.db in monday.zip``."""
        return escape_unprintable(" in ".join(reversed(self.names)))

    def __str__(self) -> str:
        return f"{self.name} in {self.path}" if self.names else self.path


class Entry:
    """A file that can be read once, and whose ``format`` is known. Errors name the file's ``location``."""

    def __init__(self, stream: Reader, location: Location, head: bytes = b"") -> None:
        """Recognize the format. ``head`` is what the caller has already read from ``stream``."""
        self._stream, self.location = stream, location
        self._unread = head
        self._unread = self.read(HEAD_BYTES)
        self.format = recognize(self._unread)

    def read(self, size: int, /) -> bytes:
        """Return the next ``size`` bytes, or fewer at the end of the file."""
        data, self._unread = self._unread[:size], self._unread[size:]
        with _reporting_read_errors(self.location):
            return data + self._stream.read(size - len(data))

    def skip_rest(self) -> None:
        """Read to the end, where a compressed file has its checksum."""
        while self.read(_BLOCK_BYTES):
            pass

    def save(self, target: str) -> None:
        """Write the content to the new private file ``target``, and leave space for a member on the same disk.

        :raises SnapshotError: the content does not fit, or cannot be read.
        """
        directory, size = os.path.dirname(target), 0
        with reporting_os_errors(target, "written", SnapshotError), open(target, "xb") as stream:
            os.fchmod(stream.fileno(), 0o600)
            for block in iter(lambda: self.read(_BLOCK_BYTES), b""):
                available = size + shutil.disk_usage(directory).free
                size += len(block)
                if available < required_space(size):
                    raise SnapshotError(
                        f"{self.location} cannot be unpacked, because it does not fit into the "
                        f"{format_size(available)} that are free on the disk of {os.path.realpath(directory)}.",
                        remedy="Free space there.",
                    )
                stream.write(block)


class _StrictTarInfo(tarfile.TarInfo):
    """A tar header that reports an invalid or missing header, which ``tarfile`` takes for the end of the archive."""

    @classmethod
    def fromtarfile(cls, archive: tarfile.TarFile) -> t.Any:  # pylint: disable=arguments-renamed
        """Read the next header."""
        try:
            return super().fromtarfile(archive)
        except tarfile.HeaderError as error:
            if type(error).__name__ == "EOFHeaderError":  # the block of zeros that ends a complete archive
                raise
            raise tarfile.ReadError(str(error)) from None


def walk(path: str, scratch: str) -> t.Generator[Entry, None, None]:
    """Yield the regular files in the file ``path`` that are not themselves compressed files or archives.

    An entry can only be read until the next entry is requested. Links and special files are skipped.

    :param scratch: a private directory for copies of nested zip files, which cannot be read as streams.
    :raises SnapshotError: a file is damaged or cannot be unpacked.
    """
    location = Location(path)
    with _reporting_read_errors(location), open_file(path) as stream:
        entry = Entry(stream, location)
        if entry.format is Format.ZIP:
            yield from _walk_zip(stream, location, scratch, 0)
        else:
            yield from _walk(entry, scratch, 0)


def _walk(entry: Entry, scratch: str, depth: int) -> t.Iterator[Entry]:
    """Yield the files in ``entry``, or ``entry`` itself if it is not packed."""
    if depth > _MAX_DEPTH:
        raise _unsupported(entry.location, f"it is packed more than {_MAX_DEPTH} times")
    if entry.format in (Format.GZIP, Format.XZ):
        yield from _walk_compressed(entry, scratch, depth)
    elif entry.format is Format.TAR:
        yield from _walk_tar(entry, scratch, depth)
    elif entry.format is Format.ZIP:
        with tempfile.TemporaryDirectory(dir=scratch) as temporary:
            copy_path = os.path.join(temporary, "zip")
            entry.save(copy_path)
            with open(copy_path, "rb") as copy:
                yield from _walk_zip(copy, entry.location, scratch, depth)
    else:
        yield entry


def _walk_compressed(entry: Entry, scratch: str, depth: int) -> t.Iterator[Entry]:
    """Yield the files in a gzip or xz file. Inside an archive, only damage to what may be a backup is an error."""
    is_in_archive = bool(entry.location.names)
    with _decompress(entry) as stream:
        head = None
        # The errors of an enclosing archive are not suppressed, because they arrive as ``SnapshotError``.
        with _reporting_read_errors(entry.location), contextlib.suppress(*(_DAMAGE_ERRORS if is_in_archive else ())):
            head = stream.read(HEAD_BYTES)
        if head is None:
            return
        content = Entry(stream, entry.location, head)
        yield from _walk(content, scratch, depth + 1)
        if content.format is not Format.UNKNOWN or not is_in_archive:
            content.skip_rest()


def _decompress(entry: Entry) -> t.ContextManager[Reader]:
    """Open the content of a gzip or xz file."""
    stream = t.cast("t.BinaryIO", entry)
    if entry.format is Format.GZIP:
        return gzip.GzipFile(fileobj=stream, mode="rb")
    if not _XZ_ERRORS:
        raise _unsupported(entry.location, "Python lacks the module lzma, which reads xz files")
    return lzma.LZMAFile(stream)


def _walk_tar(entry: Entry, scratch: str, depth: int) -> t.Iterator[Entry]:
    """Yield the files in a tar archive."""
    stream = t.cast("t.BinaryIO", entry)
    with _reporting_read_errors(entry.location), tarfile.open(
        fileobj=stream, mode="r|", tarinfo=_StrictTarInfo
    ) as archive:
        for member in archive:
            content = archive.extractfile(member) if member.isreg() else None
            if content is not None:
                yield from _walk(Entry(content, entry.location.inside(member.name)), scratch, depth + 1)


def _walk_zip(stream: t.BinaryIO, location: Location, scratch: str, depth: int) -> t.Iterator[Entry]:
    """Yield the files in a zip archive. ``stream`` must be seekable."""
    try:
        with _reporting_read_errors(location), zipfile.ZipFile(stream) as archive:
            for member in archive.infolist():
                name = member.filename.replace("\\", "/")  # some tools for Windows write backslashes
                if name.endswith("/"):
                    continue
                if member.compress_type not in _STREAMED_ZIP_METHODS and member.file_size > _MAX_UNSTREAMED_BYTES:
                    raise _unsupported(location.inside(name), "it is large, and not compressed with the method deflate")
                with archive.open(member.filename) as content:
                    yield from _walk(Entry(content, location.inside(name)), scratch, depth + 1)
    except (RuntimeError, UnicodeError) as error:  # a password, an unknown compression method, or an invalid name
        raise _unsupported(location, escape_unprintable(str(error))) from None


@contextlib.contextmanager
def _reporting_read_errors(location: Location) -> t.Iterator[None]:
    """Convert the errors of reading and unpacking the file at ``location`` to ``SnapshotError``."""
    with reporting_os_errors(str(location), "read", SnapshotError):
        try:
            yield
        except _DAMAGE_ERRORS as error:
            raise DamagedBackup(
                f"{location} is damaged or incomplete: {escape_unprintable(str(error) or 'it ends too early')}.",
                remedy="Use another backup. If there is none, unpack what is still readable, and name the snapshot or "
                "the data directory from it.",
            ) from None


def _unsupported(location: Location, reason: str) -> SnapshotError:
    """Build the error for a file that may be intact, but that only another tool can unpack."""
    return SnapshotError(f"{location} cannot be unpacked: {reason}.", remedy=UNPACK_IT)
