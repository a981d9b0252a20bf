# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Download single pieces of a WAL archive from a restic repository."""

from __future__ import annotations

import collections
import os
import re
import tempfile
import typing as t

from ..._core.restore_space import count_restore_bytes
from ..restore_room import require_restore_room
from ..snapshot.files import SnapshotError, required_space
from .pieces import Piece, build_chains, parse_piece

Download = t.Callable[[t.Sequence[str], str], None]
"""Restores the files and directories with the given stored paths below a target directory."""

# Any host that shares the repository can have chosen the paths, so no component may lead to another directory.
_PLAIN_PATH = re.compile(r"(?:/(?!\.\.?(?:/|\Z))[^/\0]+)+")


class RemoteArchive:
    """A stored WAL archive. The names describe all ``chains``, but a piece's file only exists after ``fetch``.

    :ivar directory: a backup directory that receives the fetched pieces, and that the caller removes.
    """

    def __init__(self, sizes: t.Mapping[str, int], name: str, directory: str, download: Download) -> None:
        """Describe the archive directory ``name`` from the stored paths of its files, and their sizes in bytes."""
        self.directory, self._sizes, self._download = directory, sizes, download
        self._stored_paths: dict[str, str] = {}
        pieces_by_chain = collections.defaultdict(list)
        for path in filter(_PLAIN_PATH.fullmatch, sizes):
            *_parents, archive, chain, hour, file = ["", "", *path.split("/")]
            piece = parse_piece(os.path.join(directory, archive, chain, hour), file) if archive == name else None
            if piece is not None:
                pieces_by_chain[chain].append(piece)
                self._stored_paths[piece.path] = path
        self.chains = build_chains(pieces_by_chain)

    def measure_bytes(self, pieces: t.Iterable[Piece]) -> int:
        """Return the total size of these pieces, whether or not they have been fetched."""
        return sum(self._sizes[self._stored_paths[path]] for path in {piece.path for piece in pieces})

    def fetch(self, pieces: t.Iterable[Piece], base_bytes: int = 0) -> None:
        """Download the pieces that have not been fetched yet.

        :param base_bytes: the size of the snapshot on which the pieces will be replayed.
        :raises SnapshotError: restic failed, or did not restore a piece.
        :raises Refused: there is too little disk space.
        """
        missing = {self._stored_paths[piece.path]: piece.path for piece in pieces if not os.path.exists(piece.path)}
        if not missing:
            return
        size = sum(self._sizes[stored] for stored in missing)
        total_bytes = count_restore_bytes(base_bytes, size)
        require_restore_room(self.directory, required_space(size), total_bytes, "downloading the WAL archive")
        with tempfile.TemporaryDirectory(dir=self.directory) as target:
            self._download(_merge_paths(missing, self._sizes), target)
            for stored, local in missing.items():
                restored = target + stored
                # restic 0.11 exits with 0 even if it cannot restore a file.
                if not os.path.isfile(restored) or os.path.getsize(restored) != self._sizes[stored]:
                    raise SnapshotError(f"restic has not restored {stored} from the repository.")
                os.makedirs(os.path.dirname(local), mode=0o700, exist_ok=True)
                os.replace(restored, local)


def _merge_paths(wanted: t.Collection[str], existing: t.Iterable[str]) -> list[str]:
    """Replace the paths of all files in a directory with the directory, which keeps restic's command line short."""
    partial = {os.path.dirname(path) for path in existing if path not in wanted}
    return sorted({path if os.path.dirname(path) in partial else os.path.dirname(path) for path in wanted})
