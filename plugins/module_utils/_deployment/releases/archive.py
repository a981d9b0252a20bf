# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Unpack, pack and verify release archives, and move a release directory into place atomically."""

from __future__ import annotations

import contextlib
import functools
import gzip
import hashlib
import os
import re
import shutil
import tarfile
import tempfile
import typing as t
import zlib

from ..._core.errors import ReleaseError
from ..._machine.files import nearest_existing_directory, sync
from ..._machine.locks import file_lock

# --- Directories that appear complete or not at all, even if a run is killed ---

EXECUTABLE_MODE = 0o755


def lock_path(dest: str) -> str:
    """Return the path ``.NAME.lock`` next to ``dest``, the lock file for installing into ``dest``.

    Several members on one machine may install the same release at the same time.
    """
    return os.path.join(os.path.dirname(dest), f".{os.path.basename(dest)}.lock")


def scratch_directory(dest: str) -> tempfile.TemporaryDirectory[str]:
    """Create a hidden temporary directory next to ``dest``, so that it is on the same file system."""
    return tempfile.TemporaryDirectory(prefix=f".{os.path.basename(dest)}.", suffix=".tmp", dir=os.path.dirname(dest))


def list_scratch_directories(dest: str) -> list[str]:
    """Return the paths of the scratch directories for ``dest``.

    They are only certain to be left over from interrupted runs while the caller holds the lock, because a running
    installation also has such a directory.

    :raises OSError: the parent of ``dest`` is missing or unreadable.
    """
    name = re.compile(rf"\.{re.escape(os.path.basename(dest))}\.[a-z0-9_]{{8}}\.tmp\Z")
    with os.scandir(os.path.dirname(dest)) as entries:
        return [entry.path for entry in entries if name.match(entry.name) and entry.is_dir(follow_symlinks=False)]


def remove_all(paths: t.Iterable[str]) -> None:
    """Remove directories with their content, and ignore errors."""
    for path in paths:
        shutil.rmtree(path, ignore_errors=True)


def remove_stale(dest: str) -> None:
    """Remove the leftover scratch directories for ``dest``, unless another run holds its lock. Ignore OS errors."""
    with contextlib.suppress(OSError):
        if list_scratch_directories(dest):
            with file_lock(lock_path(dest), limit=0):
                remove_all(list_scratch_directories(dest))


def move_into_place(staged: str, dest: str, previous: str) -> None:
    """Sync the directory ``staged`` and rename it to ``dest``.

    An existing ``dest`` is first renamed to ``previous``.

    Processes that run a replaced release are not affected, because they keep its files open.
    """
    for name in os.listdir(staged):
        sync(os.path.join(staged, name))
    sync(staged)
    if os.path.lexists(dest):
        os.rename(dest, previous)
    try:
        os.rename(staged, dest)
    except OSError:
        if os.path.lexists(previous):
            os.rename(previous, dest)
        raise
    sync(os.path.dirname(dest))


# --- The disk space that an installation needs ---

_MB = 10**6
_DISK_FULL = re.compile(r"no space left on device|disk quota exceeded", re.IGNORECASE)


class DiskSpace(t.NamedTuple):
    """The free space in the file system of ``path``, and the most space that an installation needs, in bytes."""

    path: str
    free: int
    needed: int

    def __str__(self) -> str:
        """Return a clause that states the path, its free space and the needed space in MB."""
        return f"{self.path} has {self.free // _MB} MB free, and up to {self.needed // _MB} MB are needed"


def disk_space(path: str, *, needed: int) -> DiskSpace:
    """Return the free space in the file system of ``path``, which need not exist yet, along with ``needed``."""
    path = nearest_existing_directory(path)
    return DiskSpace(path, shutil.disk_usage(path).free, needed)


def reports_full_disk(problem: str) -> bool:
    """Return whether an error message reports a full file system or an exceeded quota."""
    return _DISK_FULL.search(problem) is not None


# --- Unpack, pack and verify the archives of releases ---

_PINNED_ADVICE = (
    "which is built into the collection or set in etcd_release_checksums. If the archive is your own build, set its "
    "checksum in that variable"
)
SHA256 = re.compile(r"[0-9a-f]{64}\Z")
_MAX_BINARY_BYTES = 1 << 29
_CHUNK_BYTES = 1 << 20
_UNPACK_ERRORS = (tarfile.TarError, EOFError, zlib.error, OSError, ValueError)


def unpack(archive: str, into: str, top: str, names: t.Sequence[str]) -> dict[str, str]:
    """Extract the files ``TOP/NAME`` of a ``.tar.gz`` into the new directory ``into``, and return their paths by name.

    All other entries are ignored, and so are the owners and modes in the archive. The extracted files are not
    executable.

    :raises ReleaseError: the archive is corrupt, or a file is missing, duplicate, not regular, empty or too large.
    """
    os.mkdir(into, 0o700)
    members = {f"{top}/{name}": name for name in names}
    programs: dict[str, str] = {}
    label = os.path.basename(archive)
    try:
        with tarfile.open(archive, "r:gz") as tar:
            for member in tar:
                name = members.get(member.name[2:] if member.name.startswith("./") else member.name)
                if name is None:
                    continue
                if not member.isreg() or name in programs or not 0 < member.size <= _MAX_BINARY_BYTES:
                    raise ReleaseError(
                        f"{label} is not a release: its {name} is not a regular file, or its size is not plausible"
                    )
                path = os.path.join(into, name)
                with t.cast("t.IO[bytes]", tar.extractfile(member)) as source, open(path, "xb") as out:
                    shutil.copyfileobj(source, out, _CHUNK_BYTES)
                if os.path.getsize(path) != member.size:
                    raise ReleaseError(f"{label} is corrupt: its {name} is truncated")
                programs[name] = path
    except _UNPACK_ERRORS as error:
        raise ReleaseError(f"{label} cannot be unpacked: {error}") from error
    missing = [name for name in names if name not in programs]
    if missing:
        raise ReleaseError(f"{label} is not a release: it has no {top}/{missing[0]}")
    return programs


def pack(files: t.Mapping[str, str], archive: str, top: str) -> None:
    """Create a ``.tar.gz`` at the path ``archive``, with the executable entry ``TOP/NAME`` for each ``{NAME: path}``.

    The archive is reproducible: the same binaries always result in the same bytes.
    """
    with open(archive, "wb") as raw, gzip.GzipFile("", "wb", 6, raw, mtime=0) as packed, tarfile.open(
        fileobj=packed, mode="w", format=tarfile.GNU_FORMAT
    ) as tar:
        for name in sorted(files):
            member = tarfile.TarInfo(f"{top}/{name}")
            member.size = os.path.getsize(files[name])
            member.mode = EXECUTABLE_MODE
            member.uname = member.gname = "root"
            with open(files[name], "rb") as file:
                tar.addfile(member, file)


def verify(archive: str, checksum: str, *, is_pinned: bool = False) -> None:
    """Verify an archive against a SHA-256 ``checksum`` in lowercase hexadecimal, without a prefix.

    :raises ReleaseError: the checksum does not match.
    """
    got = file_sha256(archive)
    if got != checksum:
        advice = f", {_PINNED_ADVICE}" if is_pinned else ""
        raise ReleaseError(f"{os.path.basename(archive)} has the sha256 {got}, expected {checksum}{advice}")


def file_sha256(path: str) -> str:
    """Return the hexadecimal SHA-256 checksum of a file."""
    digest = hashlib.sha256()
    with open(path, "rb") as file:
        for data in iter(functools.partial(file.read, _CHUNK_BYTES), b""):
            digest.update(data)
    return digest.hexdigest()
