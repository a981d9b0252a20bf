# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verify that a restic repository is the cluster's own repository before anything is stored in it.

An unmounted share, an emptied bucket and a mistyped location all look like the state before the first backup. The
cluster therefore stores the ID of the repository at each location in an etcd key, where even a new member can read it.
"""

from __future__ import annotations

import base64
import contextlib
import hashlib
import json
import os
import re
import time
import typing as t

from ..._core.backup_config import BackupConfig
from ..._core.backup_schedule import RepositoryProof
from ..._machine.executables import find_executable
from ..._machine.files import read_text, write_atomically
from .directory import is_safe, make_directory
from .files import RepositoryMissing, Snapshot, SnapshotError
from .metrics import remove_metrics, write_gauges
from .restic import Restic
from .restic_cache import clean_cache
from .restic_program import is_repository_configured
from .stored_note import StoreOutcome, read_store_outcome, read_upkeep, schedule_note_path, update_upkeep, write_proof

if t.TYPE_CHECKING:
    from .binaries import Binaries

KEYS = "/quorum.etcd/repositories/"
_ACCEPT = f"etcdctl del --prefix {KEYS} on a member"
_BRING_BACK = "Mount or restore the cluster's repository, or correct the place."
_IF_MISSING = f"{_BRING_BACK} To begin a new repository on purpose, run restic init, and then {_ACCEPT}."
_IF_OTHER = f"{_BRING_BACK} To use this repository from now on, run {_ACCEPT}."
_ELSEWHERE = "Correct the place. To begin another one there on purpose, run restic init."
_KEY = re.compile(re.escape(KEYS) + "[0-9a-f]{16}")
_REPOSITORY_ID = re.compile("[0-9a-f]{64}")
_MAX_KEYS = 200  # limits the memory use if clients write many keys with this prefix
_CHECK_STALL_SECONDS = 20.0  # how long a repository may be unresponsive during a run
_CACHE_CLEANING_INTERVAL_SECONDS = 3600.0


@contextlib.contextmanager
def verify_and_record_store(
    repository: Restic, programs: Binaries, note: str, *, metrics: BackupConfig | None = None, new: bool = False
) -> t.Iterator[None]:
    """Verify the repository before a ``with`` block that stores a backup, and record the outcome afterwards.

    The verification may create the repository and write its ID to the cluster, see ``ensure_own_repository``.

    :param note: the path of the file that records the outcome, see ``note_path``.
    :param metrics: the schedule, if the outcome should also be written as metrics.
    :param new: accept a different repository than before, or create a missing repository.
    :raises SnapshotError: the repository is not the cluster's own.
    """
    try:
        identity = ensure_own_repository(
            repository,
            programs,
            begun=bool(read_store_outcome(note).time),
            used=_read_last_repository_id(note),
            new=new,
        )
        yield
    except SnapshotError as error:
        _record_outcome(StoreOutcome(read_store_outcome(note).time, str(error)), note, metrics)
        raise
    _record_outcome(StoreOutcome(time.time()), note, metrics)
    if identity != _read_last_repository_id(note):
        write_atomically(_id_file(note), identity, 0o600)
    _record_listing(repository, note, metrics)
    if abs(time.time() - read_upkeep(note).cache_cleaned_at) >= _CACHE_CLEANING_INTERVAL_SECONDS:
        with contextlib.suppress(SnapshotError):  # the backup is stored, and the next upload tries again
            clean_cache(repository, identity)
            update_upkeep(note, cache_cleaned_at=time.time())


def _record_listing(repository: Restic, note: str, metrics: BackupConfig | None) -> None:
    """Record whether restic could read all entries, if it has listed them. Nothing is pruned while it cannot."""
    if repository.unread is None:
        return
    if metrics and (repository.unread or read_upkeep(note).unread):
        write_gauges(metrics, "repository_pruning", {"failed": bool(repository.unread)})
    update_upkeep(note, listed_at=time.time(), unread=str(repository.unread))


def record_stored_snapshot(repository: Restic, note: str, snapshot: Snapshot) -> None:
    """Record the proof that the repository has a snapshot, whose upload has just succeeded."""
    location = repository.configured_location
    write_proof(note, RepositoryProof(location, snapshot.cluster_id, time.time(), snapshot.time, snapshot.time))


def check_new_variables(
    config: BackupConfig, environment: t.Mapping[str, str], programs: Binaries, *, check_mode: bool
) -> str:
    """Test new restic variables. Return why backups cannot be stored, or an empty string if no problem is known.

    The repository is never created. Outside check mode, the test writes to the repository, and updates the host's
    recorded problem and repository metrics.
    """
    note = schedule_note_path(config)
    former, problem = read_store_outcome(note), ""
    if is_repository_configured(environment) and find_executable("restic", environment.get("PATH")):
        try:
            repository = Restic(config.cluster, environment, silence=_CHECK_STALL_SECONDS)
            exists = ensure_own_repository(
                repository, programs, begun=bool(former.time), used=_read_last_repository_id(note), looks=True
            )
            if exists and not check_mode:
                repository.verify_writable()
        except SnapshotError as error:
            # several hosts are creating the repository
            problem = "" if Restic.OTHER_KEY.search(str(error)) else str(error)
    if not check_mode:
        remove_metrics(config, "repository")
        if (former.problem or problem) and is_safe(config.directory):
            make_directory(config.directory)
            _record_outcome(StoreOutcome(former.time, problem), note, config if problem else None)
    return problem


def _id_file(note: str) -> str:
    """Return the path of the hidden file next to ``note`` that holds the ID of the last used repository."""
    directory, name = os.path.split(note)
    return os.path.join(directory, f".{name}.id")


def _read_last_repository_id(note: str) -> str:
    """Return the ID of the repository in which this host has last stored a backup, or an empty string."""
    return read_text(_id_file(note))


def _record_outcome(outcome: StoreOutcome, note: str, metrics: BackupConfig | None) -> None:
    """Write the outcome of an attempt to store a backup to the file ``note``, and to the metrics if configured."""
    write_atomically(note, json.dumps(outcome), 0o644)
    if metrics:
        values = {"stored_timestamp_seconds": outcome.time, "failed": bool(outcome.problem)}
        write_gauges(metrics, "repository", values)


def ensure_own_repository(
    repository: Restic, programs: Binaries, *, begun: bool, used: str = "", new: bool = False, looks: bool = False
) -> str:
    """Check that a repository is the one that the cluster remembers. Return its ID, or ``""`` if there is none yet.

    For the cluster's very first backup, a missing repository is created, and an interrupted creation is completed.
    An accepted ID is written to the cluster.

    :param begun: whether this host has stored backups before, even at another location.
    :param used: the ID of the repository that this host has last used. That repository is accepted whatever the
        cluster remembers, because clients can write the cluster's keys.
    :param new: accept a different repository than before, or create a missing repository.
    :param looks: only check, and change neither the repository nor the cluster.
    :raises SnapshotError: the repository is missing, or is a different repository.
    """
    location = repository.masked_place
    key = KEYS + hashlib.sha256(repository.place.encode()).hexdigest()[:16]
    known = _read_repository_ids(programs)
    remembered = (known or {}).get(key, "")
    may_create = new or (not begun and known == {})
    try:
        present = repository.identify()
    except RepositoryMissing as missing:
        if looks and known is None:
            return ""
        if not may_create:
            raise SnapshotError(_missing_text(location, str(missing), known, remembered)) from None
        if looks:
            return ""
        present = repository.create()
    except SnapshotError as error:
        if looks or not may_create or not Restic.OTHER_KEY.search(str(error)):
            raise
        present = repository.resume_creation()
    if remembered not in ("", present) and not new:
        if present == used:
            return present
        raise SnapshotError(f"{location} has another restic repository than before: {present[:8]}. {_IF_OTHER}")
    if present != remembered and known is not None and not looks:
        with contextlib.suppress(SnapshotError):  # for example while the database is full
            programs.run_etcdctl("put", key, present)
    return present


def _missing_text(location: str, reason: str, known: t.Mapping[str, str] | None, remembered: str) -> str:
    """Return the error message for a missing repository, with restic's ``reason``.

    :param known: the repository IDs that the cluster remembers, by etcd key; ``None`` if the member did not answer.
    :param remembered: the ID that the cluster remembers for ``location``, or an empty string.
    """
    if known is None:
        return f"There is no restic repository at {location}, and it is not known whether the cluster has one: {reason}"
    if known and not remembered:
        others = ", ".join(sorted(identity[:8] for identity in known.values()))
        text = f"There is no restic repository at {location}, and the cluster has one at another place ({others})"
        return f"{text}: {reason} {_ELSEWHERE}"
    return f"The cluster's restic repository was not found at {location}: {reason} {_IF_MISSING}"


def _read_repository_ids(programs: Binaries) -> dict[str, str] | None:
    """Return the repository IDs that are stored in the cluster, by etcd key, or ``None`` if the member does not answer.

    Clients can write these keys, too. Only the first ``_MAX_KEYS`` keys are read, and entries that are not in the
    collection's format are ignored.
    """
    try:
        entries = programs.run_etcdctl("get", "--prefix", KEYS, f"--limit={_MAX_KEYS}").get("kvs", ())
    except SnapshotError:
        return None
    pairs = ((_decode(entry.get("key", "")), _decode(entry.get("value", ""))) for entry in entries)
    return {key: value for key, value in pairs if _KEY.fullmatch(key) and _REPOSITORY_ID.fullmatch(value)}


def _decode(encoded: str) -> str:
    """Decode a Base64 key or value from etcdctl's JSON to a string."""
    return base64.b64decode(encoded).decode(errors="replace")
