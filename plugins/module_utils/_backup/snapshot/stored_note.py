# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep the notes in which a host records its last upload, and what the restic repository holds."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import os
import typing as t

from ..._core.backup_schedule import RepositoryProof
from ..._core.model import decode, encode
from ..._machine.files import read_text, write_atomically
from .files import safe_file_name


class StoreOutcome(t.NamedTuple):
    """The outcome of a host's attempts to store backups in the repository.

    ``time`` is the last success in seconds since the epoch, or 0 if there was none. ``problem`` is why the last attempt
    failed, or an empty string.
    """

    time: float = 0.0
    problem: str = ""


@dataclasses.dataclass(frozen=True)
class Upkeep:
    """What a host knows about the upkeep of the repository. All times are in seconds since the epoch.

    :ivar listed_at: when the host last listed the entries.
    :ivar unread: what restic could not read then, or an empty string.
    :ivar cache_cleaned_at: when the host last removed forgotten entries from restic's cache.
    :ivar pruning_failed_at: when the host last failed to prune the WAL archives, other than because of a lock.
    """

    listed_at: float = 0.0
    unread: str = ""
    cache_cleaned_at: float = 0.0
    pruning_failed_at: float = 0.0


def note_path(directory: str, cluster: str, config_dir: str) -> str:
    """Return the path of an instance's note in the backup directory.

    The file name includes the instance, because another instance may belong to a cluster with the same name.
    """
    return os.path.join(directory, f"{safe_file_name(cluster)}-{safe_file_name(os.path.basename(config_dir))}.stored")


def read_store_outcome(note: str) -> StoreOutcome:
    """Read the outcome of the last upload to restic from the JSON file ``note``; empty if missing or not valid."""
    with contextlib.suppress(OSError, ValueError, TypeError), open(note, encoding="utf-8") as file:
        return StoreOutcome(*json.load(file))
    return StoreOutcome()


def read_proof(note: str) -> RepositoryProof | None:
    """Read the proof that belongs to the file ``note``, or return ``None`` if the proof is missing or not valid."""
    with contextlib.suppress(ValueError, TypeError):
        return decode(RepositoryProof, json.loads(read_text(_hidden_path(note, "proof"))))
    return None


def write_proof(note: str, proof: RepositoryProof) -> None:
    """Replace the proof that belongs to the file ``note``."""
    write_atomically(_hidden_path(note, "proof"), json.dumps(encode(proof)), 0o600)


def read_upkeep(note: str) -> Upkeep:
    """Read the record of upkeep that belongs to the file ``note``; empty if missing or not valid."""
    with contextlib.suppress(ValueError, TypeError):
        return decode(Upkeep, json.loads(read_text(_hidden_path(note, "upkeep"))))
    return Upkeep()


def update_upkeep(note: str, **changes: t.Any) -> None:
    """Change fields in the record of upkeep that belongs to the file ``note``."""
    upkeep = dataclasses.replace(read_upkeep(note), **changes)
    write_atomically(_hidden_path(note, "upkeep"), json.dumps(encode(upkeep)), 0o600)


def read_largest_database(note: str) -> int:
    """Return the bytes of the cluster's largest database at the host's last scheduled snapshot, or 0 if unknown."""
    text = read_text(_hidden_path(note, "size"))
    return int(text) if text.isdecimal() else 0


def write_largest_database(note: str, size_bytes: int) -> None:
    """Record the size of the cluster's largest database for the WAL archiver, which does not ask the members."""
    write_atomically(_hidden_path(note, "size"), str(size_bytes), 0o600)


def record_attempt(note: str, now: float, max_gap_seconds: float) -> float:
    """Record a scheduled snapshot, which may fail, and return since when the attempts have followed without a gap.

    The clock has not jumped far since that time, even if no snapshot has succeeded.
    """
    path, steady_since = _hidden_path(note, "attempts"), now
    with contextlib.suppress(ValueError, TypeError):
        first, last = map(float, json.loads(read_text(path)))
        if first <= last <= now <= last + max_gap_seconds:
            steady_since = first
    with contextlib.suppress(OSError):  # the disk may be full
        write_atomically(path, json.dumps([steady_since, now]), 0o600)
    return steady_since


def _hidden_path(note: str, suffix: str) -> str:
    """Return the path of a further record. Each record has its own file, as earlier releases reject a longer note."""
    directory, name = os.path.split(note)
    return os.path.join(directory, f".{name}.{suffix}")
