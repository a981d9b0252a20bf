# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the one backup of etcd in a file or directory, and copy it into a work directory."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import posixpath
import re
import shutil
import tempfile
import typing as t

from ..._core.settings.data_directories import DataDirectories
from ..._machine.files import reporting_os_errors
from ..._machine.owner_files import open_file
from ..snapshot.database import is_of_other_program
from ..snapshot.files import SnapshotError
from .recognize import Format, is_member_file, list_member_files
from .streams import UNPACK_IT, Entry, Location, walk

_DATABASE = "snap/db"
_GARDENER_DELTA = re.compile(r"(^|/)Incr-\d+-\d+-\d+[^/]*\Z")


@dataclasses.dataclass(frozen=True)
class Unpacked:
    """A copy of a backup, laid out as a data directory. A snapshot or a single database is its ``member/snap/db``.

    :ivar location: the database file, or the directory ``member`` if the backup is a data directory.
    :ivar directory: the copy.
    :ivar deltas: the archive's incremental snapshots, which only Gardener's etcd-backup-restore can apply.
    """

    location: Location
    directory: str
    is_data_directory: bool = False
    deltas: tuple[Location, ...] = ()

    @property
    def database(self) -> str:
        """The path of the copy's database, which a data directory may lack."""
        return DataDirectories.of(self.directory).database

    @property
    def database_location(self) -> Location:
        """The place of the database in the backup."""
        if not self.is_data_directory:
            return self.location
        *archives, member = self.location.names
        return Location(self.location.path, tuple(archives)).inside(posixpath.join(member, _DATABASE))

    @property
    def wal(self) -> str:
        """The path of the copy's WAL directory, which only exists if the backup has WAL files."""
        return DataDirectories.of(self.directory).log


def unpack(path: str, scratch: str) -> Unpacked:
    """Copy the snapshot, database or data directory at ``path`` into the private directory ``scratch``.

    Other files in an archive are skipped. The caller removes ``scratch``, also after an error.

    :raises SnapshotError: ``path`` has no backup or several backups, is damaged, or does not fit on the disk.
    """
    found: dict[Location, Unpacked] = {}
    deltas = []
    with contextlib.closing(_walk_directory(path) if os.path.isdir(path) else walk(path, scratch)) as entries:
        for entry in entries:
            member, name = _split_member_file(entry.location)
            if member is not None:
                if member not in found:
                    found[member] = Unpacked(member, tempfile.mkdtemp(dir=scratch), is_data_directory=True)
                _save(entry, found[member], name)
            elif entry.format is Format.DATABASE and not _is_temporary_database(entry.location):
                single = Unpacked(entry.location, tempfile.mkdtemp(dir=scratch))
                _save(entry, single, _DATABASE)
                if is_of_other_program(single.database):
                    shutil.rmtree(single.directory)
                else:
                    found[entry.location] = single
            elif any(map(_GARDENER_DELTA.search, entry.location.names)):
                deltas.append(entry.location)
            # Stop early, because an archive of many snapshots could fill the disk.
            _refuse_several(path, [each for each in _filter_backups(found.values()) if not _is_aside(each)])
    backups = _filter_backups(found.values())
    backups = [each for each in backups if not _is_aside(each)] or backups
    _refuse_several(path, backups)
    if not backups:
        raise SnapshotError(
            f"{path} contains no snapshot, database or data directory of etcd.",
            remedy="If its content is encrypted or packed in another format, decrypt or unpack the content first. "
            "Otherwise, use another backup.",
        )
    return dataclasses.replace(backups[0], deltas=tuple(deltas))


def _walk_directory(path: str) -> t.Generator[Entry, None, None]:
    """Yield the files that etcd reads from the data directory ``path``."""
    for name, file in list_member_files(path).items():
        with reporting_os_errors(file, "read", SnapshotError), open_file(file) as stream:
            yield Entry(stream, Location(path).inside(f"member/{name}"))


def _split_member_file(location: Location) -> tuple[Location | None, str]:
    """Return the directory ``member`` of a data directory's file and the file's name there, or ``(None, "")``."""
    parts = location.names[-1].split("/") if location.names else []
    name = "/".join(parts[-2:])
    if not is_member_file(name):
        return None, ""
    return Location(location.path, location.names[:-1]).inside("/".join(parts[:-2])), name


def _is_temporary_database(location: Location) -> bool:
    """Return whether the file is left over from a defragmentation, or from the transfer of a leader's database."""
    directory, name = posixpath.split(location.names[-1] if location.names else "")
    return posixpath.basename(directory) == "snap" and name.startswith(("db.tmp", "tmp"))


def _save(entry: Entry, backup: Unpacked, name: str) -> None:
    """Save an entry as the file ``name`` below ``member``. As in tar, the last entry with a name counts."""
    target = os.path.join(backup.directory, "member", name)
    os.makedirs(os.path.dirname(target), mode=0o700, exist_ok=True)
    with contextlib.suppress(FileNotFoundError):
        os.unlink(target)
    entry.save(target)


def _filter_backups(found: t.Iterable[Unpacked]) -> list[Unpacked]:
    """Return the copies that have a database, or that are a directory ``member``, which may only have a WAL left."""
    return [
        each
        for each in found
        if os.path.exists(each.database) or posixpath.basename(each.location.names[-1]) in ("member", ".")
    ]


def _is_aside(backup: Unpacked) -> bool:
    """Return whether a backup is former data that a playbook has moved aside, in or next to a data directory."""
    return backup.is_data_directory and ".aside-" in backup.location.names[-1]


def _refuse_several(path: str, backups: t.Sequence[Unpacked]) -> None:
    """Raise ``SnapshotError`` if there are several backups, because only the user knows which backup is right."""
    if len(backups) > 1:
        first, second = (backup.location.name for backup in backups[:2])
        raise SnapshotError(f"{path} contains several backups, such as {first} and {second}.", remedy=UNPACK_IT)
