# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verify that a restic repository is the cluster's, before storing anything in it.

A share that is not mounted, an emptied bucket and a mistyped place all look as before the first backup. So the cluster
itself remembers the ID of the repository at each place: every member can read it there, also a new one.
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

from ..._machine.files import read_text, write_whole
from .binaries import program_path
from .directory import is_safe, make_directory
from .files import RepositoryMissing, SnapshotError
from .metrics import Config, remove_metrics, write_gauges
from .restic import Restic, names_repository
from .stored_note import Stored, note_of, stored

if t.TYPE_CHECKING:
    from .binaries import Programs

KEYS = "/quorum.etcd/repositories/"
_ACCEPT = f"etcdctl del --prefix {KEYS} on a member"
_BRING_BACK = "Mount or restore the cluster's repository, or correct the place."
_IF_MISSING = f"{_BRING_BACK} To begin a new repository on purpose, run restic init, and then {_ACCEPT}."
_IF_OTHER = f"{_BRING_BACK} To use this repository from now on, run {_ACCEPT}."
_ELSEWHERE = "Correct the place. To begin another one there on purpose, run restic init."
_KEY = re.compile(re.escape(KEYS) + "[0-9a-f]{16}")
_REPOSITORY_ID = re.compile("[0-9a-f]{64}")
_MAX_KEYS = 200  # limits the memory that keys of clients can take
_LOOK = 20.0  # seconds for which a repository may be silent during a run


@contextlib.contextmanager
def storing(
    repository: Restic, programs: Programs, note: str, *, metrics: Config | None = None, new: bool = False
) -> t.Iterator[None]:
    """Store something in the cluster's repository, and note whether that succeeds.

    :param note: see ``note_of``.
    :param metrics: the configuration of the timer, for its metrics.
    :param new: whether another repository than before is accepted, or created.
    :raises SnapshotError: it is not the cluster's repository.
    """
    try:
        identity = verify(repository, programs, begun=bool(stored(note).time), used=_used_id(note), new=new)
        yield
    except SnapshotError as error:
        _note(Stored(stored(note).time, str(error)), note, metrics)
        raise
    _note(Stored(time.time()), note, metrics)
    if identity != _used_id(note):
        write_whole(_id_file(note), identity, 0o600)


def foresee(config: Config, environment: t.Mapping[str, str], programs: Programs, *, check_mode: bool) -> str:
    """Why backups cannot be stored with other variables of restic; empty if they can, or if that is not known.

    The host notes this as if it had failed, instead of what it has noted with the former ones.
    """
    note = note_of(config["directory"], config["cluster"], config["config_dir"])
    former, problem = stored(note), ""
    if names_repository(environment) and program_path("restic", environment.get("PATH")):
        try:
            repository = Restic(config["cluster"], environment, silence=_LOOK)
            exists = verify(repository, programs, begun=bool(former.time), used=_used_id(note), looks=True)
            if exists and not check_mode:
                repository.verify_writable()
        except SnapshotError as error:
            problem = "" if Restic.OTHER_KEY.search(str(error)) else str(error)  # several hosts are creating it
    if not check_mode:
        remove_metrics(config, "repository")
        if (former.problem or problem) and is_safe(config["directory"]):
            make_directory(config["directory"])
            _note(Stored(former.time, problem), note, config if problem else None)
    return problem


def _id_file(note: str) -> str:
    directory, name = os.path.split(note)
    return os.path.join(directory, f".{name}.id")


def _used_id(note: str) -> str:
    """Return the ID of the repository in which this host has last stored a backup, or an empty string."""
    return read_text(_id_file(note))


def _note(outcome: Stored, note: str, metrics: Config | None) -> None:
    write_whole(note, json.dumps(outcome), 0o644)
    if metrics:
        values = {"stored_timestamp_seconds": outcome.time, "failed": bool(outcome.problem)}
        write_gauges(metrics, "repository", values)


def verify(
    repository: Restic, programs: Programs, *, begun: bool, used: str = "", new: bool = False, looks: bool = False
) -> str:
    """Verify that a repository is the one that the cluster remembers. Only the first backup of all creates one.

    Returns the ID of the repository, or an empty string if there is none yet.

    :param begun: whether this host has stored backups before, if only at another place.
    :param used: the ID of the repository that this host has last used. That repository is accepted whatever the cluster
        remembers, because clients can write the cluster's keys.
    :param looks: whether only to look, and to create and remember nothing.
    :raises SnapshotError: there is another one, or none.
    """
    location = repository.place
    key = KEYS + hashlib.sha256(location.encode()).hexdigest()[:16]
    known = _remembered(programs)
    remembered = (known or {}).get(key, "")
    try:
        present = repository.identify()
    except RepositoryMissing as missing:
        if looks and known is None:
            return ""
        if (begun or known != {}) and not new:
            raise SnapshotError(_missing_text(location, str(missing), known, remembered)) from None
        if looks:
            return ""
        present = repository.create()
    if remembered not in ("", present) and not new:
        if present == used:
            return present
        raise SnapshotError(f"{location} has another restic repository than before: {present[:8]}. {_IF_OTHER}")
    if present != remembered and known is not None and not looks:
        with contextlib.suppress(SnapshotError):  # such as while the database is full
            programs.ask("put", key, present)
    return present


def _missing_text(location: str, reason: str, known: t.Mapping[str, str] | None, remembered: str) -> str:
    if known is None:
        return f"There is no restic repository at {location}, and it is not known whether the cluster has one: {reason}"
    if known and not remembered:
        others = ", ".join(sorted(identity[:8] for identity in known.values()))
        text = f"There is no restic repository at {location}, and the cluster has one at another place ({others})"
        return f"{text}: {reason} {_ELSEWHERE}"
    return f"The cluster's restic repository was not found at {location}: {reason} {_IF_MISSING}"


def _remembered(programs: Programs) -> dict[str, str] | None:
    """The IDs of the repositories that the cluster has, by their keys; ``None`` if no member answers.

    Clients can write these keys, too. Entries that are not in the collection's format are ignored.
    """
    try:
        entries = programs.ask("get", "--prefix", KEYS, f"--limit={_MAX_KEYS}").get("kvs", ())
    except SnapshotError:
        return None
    pairs = ((_decode(entry.get("key", "")), _decode(entry.get("value", ""))) for entry in entries)
    return {key: value for key, value in pairs if _KEY.fullmatch(key) and _REPOSITORY_ID.fullmatch(value)}


def _decode(encoded: str) -> str:
    return base64.b64decode(encoded).decode(errors="replace")
