# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Keep the notes in which a host records its last turn and upload, its clock, and what the repository holds."""

from __future__ import annotations

import contextlib
import dataclasses
import json
import os
import time
import typing as t

from ..._core.backup_config import BackupConfig
from ..._core.backup_schedule import RepositoryProof
from ..._core.duration import DAY_SECONDS
from ..._core.model import decode, encode
from ..._machine.files import read_text, write_atomically
from ..._machine.reboot import boot_id
from ..clock import Clock, Reading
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


@dataclasses.dataclass(frozen=True)
class LastTurn:
    """What a member has seen at its last scheduled snapshot. Between its turns, the host does not ask the members.

    :ivar database_bytes: the size of the voters' largest database.
    :ivar hourly_archive_bytes: the usual growth of the WAL archive if the schedule has a repository.
    """

    cluster_id: str = ""
    voter_count: int = 1
    database_bytes: int = 0
    hourly_archive_bytes: int = 0


def note_path(directory: str, cluster: str, config_dir: str) -> str:
    """Return the path of an instance's note in the backup directory.

    The file name includes the instance, because another instance may belong to a cluster with the same name.
    """
    return os.path.join(directory, f"{safe_file_name(cluster)}-{safe_file_name(os.path.basename(config_dir))}.stored")


def schedule_note_path(config: BackupConfig) -> str:
    """Return the ``note_path`` of a schedule."""
    return note_path(config.directory, config.cluster, config.config_dir)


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


def read_last_turn(config: BackupConfig) -> LastTurn:
    """Read what the schedule's last turn has seen; empty if missing or not valid."""
    with contextlib.suppress(ValueError, TypeError):
        return decode(LastTurn, json.loads(read_text(_hidden_path(schedule_note_path(config), "turn"))))
    return LastTurn()


def write_last_turn(config: BackupConfig, turn: LastTurn) -> None:
    """Replace the record of the schedule's last turn."""
    write_atomically(_hidden_path(schedule_note_path(config), "turn"), json.dumps(encode(turn)), 0o600)


def read_clock(config: BackupConfig, snapshot_times: t.Sequence[float] = ()) -> Clock:
    """Return the record of the host's clock, continued up to now.

    :param snapshot_times: the dates of the snapshots in the directory. A new record begins with the latest past date.
    """
    reading = Reading(time.time(), time.monotonic(), boot_id())
    clock = Clock.begin(Reading(max((each for each in snapshot_times if each < reading.now), default=reading.now)))
    with contextlib.suppress(KeyError, ValueError, TypeError):
        recorded = decode(Clock, json.loads(read_text(_hidden_path(schedule_note_path(config), "clock"))))
        clock = recorded if recorded.spans else clock
    return clock.advance(reading, config.every_seconds or DAY_SECONDS)


def is_clock_recorded_since_boot(config: BackupConfig) -> bool:
    """Return whether ``read_clock`` can measure all the time since the record of the clock was stored."""
    with contextlib.suppress(KeyError, ValueError, TypeError):
        recorded = decode(Clock, json.loads(read_text(_hidden_path(schedule_note_path(config), "clock"))))
        return recorded.boot_id == boot_id()
    return False


def update_clock(config: BackupConfig, snapshot_times: t.Sequence[float]) -> Clock:
    """Store and return the result of ``read_clock``."""
    clock = read_clock(config, snapshot_times).pin(snapshot_times)
    with contextlib.suppress(OSError):  # the disk may be full
        write_atomically(_hidden_path(schedule_note_path(config), "clock"), json.dumps(encode(clock)), 0o600)
    return clock


def _hidden_path(note: str, suffix: str) -> str:
    """Return the path of a further record. Each record has its own file, as earlier releases reject a longer note."""
    directory, name = os.path.split(note)
    return os.path.join(directory, f".{name}.{suffix}")
