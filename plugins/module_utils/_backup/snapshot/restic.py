# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Store snapshots and WAL archives in a restic repository.

To avoid confusion with etcd's snapshots, a restic snapshot is called an *entry* here.
"""

# The host tool has no AnsibleModule.run_command.
# pylint: disable=ansible-bad-function

from __future__ import annotations

import calendar
import contextlib
import ctypes
import dataclasses
import hashlib
import json
import os
import random
import re
import signal
import socket
import subprocess
import time
import typing as t

from ..._core.address import without_credentials
from ..._core.backup_schedule import mask_variables, repository_location
from ..._core.branches import parse_branches
from ..._core.duration import DAY_SECONDS, parse_time
from ..._core.identity import Identity
from ..._core.lineage import CLOCK_SKEW_SECONDS, History, Trace, is_in_future
from ..._core.url_passwords import has_ambiguous_password, mask_password_in
from ..._machine.progress import run_until_stalled
from ..._machine.waiting import Waiting
from .binaries import failure_reason, find_executable
from .files import RepositoryMissing, Snapshot, SnapshotError, minimum_to_keep
from .order import read_position
from .unprivileged import set_user_and_parent_death_signal

_STAMP = re.compile(r"-(\d{8}T\d{6}Z)-")
_MEMBER = re.compile(r"-\d{8}T\d{6}Z-(.+)\.db$")
_NEW_HOSTNAME = 0x04000000  # for unshare(2)
_MACHINE_ID_FILES = ("/etc/machine-id", "/sys/class/dmi/id/product_uuid")  # cloned machines differ in the product UUID
_CLUSTER_TAG_PREFIX = (
    "cluster="  # prefix of the tag for each ID of the cluster; entries of early releases have no such tag
)
_BRANCH_TAG_PREFIX = "branch="
# Numbers are stored with an entry as an exclude pattern with this prefix, which matches no file and which `restic
# snapshots` lists. A tag that differs for each entry would make `restic forget --group-by host,tags` keep all entries.
_NUMBERS_PREFIX = "quorum.etcd.state="
_NUMBERS_PATTERN = re.compile(re.escape(_NUMBERS_PREFIX) + r"(\d{1,20}(?:_\d{1,20})*)", re.ASCII)
_LOG_REVISION_FIELD = 5  # the place of the revision among the numbers of a WAL archive

Entry = t.Mapping[str, t.Any]


class Listing(t.NamedTuple):
    """The entries of a cluster name: its snapshots, the latest first, and the WAL archives of one member.

    :ivar is_complete: whether restic could read all entries of the repository.
    """

    snapshots: list[dict[str, t.Any]]
    logs: list[dict[str, t.Any]]
    is_complete: bool


def tagged_cluster_ids(entry: Entry) -> tuple[str, ...]:
    """Return the cluster IDs in an entry's ``cluster=`` tags, in their stored order: the most recent ID first."""
    return tuple(
        tag[len(_CLUSTER_TAG_PREFIX) :] for tag in entry.get("tags") or () if tag.startswith(_CLUSTER_TAG_PREFIX)
    )


def tagged_branches(entry: Entry) -> tuple[str, ...]:
    """Return the branches in an entry's ``branch=`` tags."""
    tags = (tag[len(_BRANCH_TAG_PREFIX) :] for tag in entry.get("tags") or () if tag.startswith(_BRANCH_TAG_PREFIX))
    return tuple(map(str, parse_branches(tags)))


def member_name(entry: Entry) -> str:
    """Return the member name in the snapshot file name of an entry, or an empty string if there is none."""
    return next((match[1] for match in map(_MEMBER.search, entry["paths"]) if match), "")


def _history_options(ids: t.Iterable[str], branches: t.Iterable[str]) -> list[str]:
    """Return the ``--tag`` arguments that mark an entry with these cluster IDs and branches."""
    tags = [*(_CLUSTER_TAG_PREFIX + each for each in ids), *(_BRANCH_TAG_PREFIX + each for each in branches)]
    return [word for tag in tags for word in ("--tag", tag)]


def stored_numbers(entry: Entry) -> tuple[int, ...]:
    """Return the numbers that are stored in an entry's exclude pattern, or an empty tuple if there are none.

    For a snapshot, the numbers are its revision, term and raft index. For a WAL archive, they are its
    ``LogEnd``.
    """
    matches = filter(None, map(_NUMBERS_PATTERN.fullmatch, entry.get("excludes") or ()))
    return next((tuple(map(int, match[1].split("_"))) for match in matches), ())


def _numbers_option(numbers: t.Sequence[int]) -> list[str]:
    """Return an ``--exclude`` argument that stores the numbers with a new entry, or ``[]`` without numbers."""
    return ["--exclude", _NUMBERS_PREFIX + "_".join(map(str, numbers))] if numbers else []


def is_repository_configured(environment: t.Mapping[str, t.Any]) -> bool:
    """Return whether the environment variables set the location of a restic repository."""
    return any(environment.get(name) for name in ("RESTIC_REPOSITORY", "RESTIC_REPOSITORY_FILE"))


class Restic:
    """A restic repository, configured by restic's usual variables (``RESTIC_REPOSITORY``, ``RESTIC_PASSWORD``, …).

    Clusters may share a repository. While another process holds a lock, calls are retried until the same lock has been
    seen for ``patience`` seconds without a renewal. A call has no overall timeout, but is terminated after ``silence``
    seconds without progress.

    Proxy variables in ``environment`` replace the proxy variables of this process, in upper and lower case.
    """

    _TAG, _LOG = "quorum.etcd", "quorum.etcd.log"
    _EXIT_MISSING = 10  # the exit code since restic 0.17; older versions only print the question below
    _QUESTION = "Is there a repository at the following location?"
    # What the back ends answer for a missing file: local, sftp, rest and rclone, S3, Azure, Google, Swift and B2.
    _NOT_FOUND = re.compile(
        r"no such file or directory|(?:file|<config/>|specified (?:key|bucket|blob|container)) does not exist"
        r"|NoSuch(?:Key|Bucket)|(?:Blob|Container)NotFound|(?:object|bucket) doesn't exist|(?:Object|404) Not Found"
        r"|b2_\w+: 404"
    )
    _LOCKED = "already locked"
    _HOLDER = re.compile(r"already locked.* PID (\d+) on (\S+) by (?:.*\n)*storage ID (\w+)")
    _STALE = re.compile(r"\((\d+h|[345]\dm)[^)]* ago\)")  # restic renews its locks every five minutes
    _RETRIED = re.compile("returned error, retrying after [^:]*: (.*)")  # restic retries for 15 minutes
    OTHER_KEY = re.compile("config or key ([0-9a-f]+) is damaged")  # until the key of another host is removed
    _SKIPPED_ENTRY = re.compile("could not load snapshot|^Ignoring ", re.MULTILINE)  # restic still exits with 0
    _INIT_WAIT_SECONDS = 5.0  # on idle machines, concurrent runs of restic init have ended after this time
    _SECRET = re.compile("(PASSWORD|SECRET|KEY|TOKEN|SAS)$")
    _IN_URL = re.compile("(//[^/:]*:)[^/]+@")  # a user name may contain "@", and a password "@" and ":"

    def __init__(
        self,
        cluster: str,
        environment: t.Mapping[str, t.Any],
        program: str = "restic",
        *,
        patience: float = 600.0,
        silence: float = 120.0,
    ) -> None:
        """Prepare restic's environment and find its binary in that environment's ``PATH``, without running restic.

        ``cluster`` is the cluster's name, which entries have as their host.
        """
        own = {name.lower() for name in environment}  # restic reads proxy variables in both cases
        inherited = {name: value for name, value in os.environ.items() if name.lower() not in own}
        given = {name: str(value) for name, value in environment.items()}  # values from YAML may be numbers
        self._environment = {**inherited, "RESTIC_PROGRESS_FPS": "0", **given}
        self._program = find_executable(program, self._environment.get("PATH")) or program
        self._patience, self._silence = patience, silence
        self._cluster = cluster
        self._descriptions: dict[str, Snapshot] = {}
        self._named = ("--host", cluster, "--tag", self._TAG)
        self._logs = ("--host", cluster, "--tag", self._LOG)

    @property
    def place(self) -> str:
        """The location from ``RESTIC_REPOSITORY``, or else ``RESTIC_REPOSITORY_FILE``, as the cluster identifies it.

        Credentials in a URL are only removed up to the first ``@``. This must not change, because the result's hash is
        part of the etcd key that holds the repository's ID. Use ``masked_place`` in messages.
        """
        return re.sub("//[^/@]*@", "//", self._read_location())

    def _read_location(self) -> str:
        """Return the repository's location with its credentials."""
        location, file = (self._environment.get(f"RESTIC_REPOSITORY{suffix}", "") for suffix in ("", "_FILE"))
        if not location and file:
            try:
                with open(file, encoding="utf-8") as stream:
                    location = stream.read().strip()
            except OSError as error:
                raise SnapshotError(f"RESTIC_REPOSITORY_FILE: {file} cannot be read: {error.strerror}.") from None
        return location

    @property
    def masked_place(self) -> str:
        """The location for messages: a URL has no user name and no password."""
        location = self._read_location()
        return without_credentials(location) if has_ambiguous_password(location) else re.sub("//[^/]*@", "//", location)

    @property
    def configured_location(self) -> str:
        """The location as the observation of a schedule with the same variables reports it."""
        return repository_location(mask_variables(self._environment))

    def identify(self) -> str:
        """Return the ID of the repository, which is read from its configuration without a lock.

        :raises RepositoryMissing: restic's exit code says that the repository does not exist. Before restic 0.17, the
            back end's "not found" message is the evidence.
        :raises SnapshotError: the repository cannot be opened for another reason.
        """
        code, out, problem = self._read_config()
        reason, question, _place = problem.partition(self._QUESTION)
        if code == self._EXIT_MISSING or (
            question and self._NOT_FOUND.search(reason) and not self._has_missing_exit_code()
        ):
            raise RepositoryMissing(self._extract_masked_reason(problem, code))
        if code:
            raise self._failure("The restic repository cannot be opened", problem, code)
        return str(parse_json_output(out)["id"])

    def verify_writable(self) -> None:
        """Check that the credentials allow writing, by letting restic create and remove a lock."""
        code, _out, problem = self._run("cat", "config")
        if code and self._LOCKED not in problem:
            raise self._failure("The restic repository cannot be written to", problem, code)

    def _has_missing_exit_code(self) -> bool:
        """Return whether restic is 0.17 or newer, and so has a separate exit code for a missing repository.

        restic 0.17 and 0.18 still print ``_QUESTION`` for other failures, so the question proves nothing there.
        """
        version = re.match(r"restic (\d+)\.(\d+)", self._run("version")[1])
        return version is not None and (int(version[1]), int(version[2])) >= (0, 17)

    def create(self) -> str:
        """Create the repository, and return its ID. Other hosts may be creating it at the same time.

        :raises SnapshotError: the repository cannot be opened in the end, or a key cannot be removed.
        """
        began = time.monotonic()
        created = self._run("init")
        # Other hosts may have started just before this host wrote the repository, and take several times as long if
        # they are busy.
        time.sleep(max(self._INIT_WAIT_SECONDS, 5 * (time.monotonic() - began)))
        self._remove_other_keys()
        try:
            return self.identify()
        except SnapshotError:
            if created[0]:
                raise self._failure("restic init failed", created[2], created[0]) from None
            raise

    def store(self, snapshot: Snapshot, keep: float, least: int = 1) -> str | None:
        """Add a snapshot to the repository, and prune the cluster's snapshots that are older than ``keep`` seconds.

        The newest ``least`` snapshots always stay, and nothing is pruned if ``keep`` is 0. Pruning locks other clusters
        out, so it is only due with the first snapshot of a day.

        Return ``None`` if pruning was not due, an empty string if it succeeded, and otherwise why it failed, for
        example in an append-only repository.

        :raises SnapshotError: restic failed to add the snapshot.
        """
        history = _history_options(snapshot.ids, snapshot.branches)
        options = (*self._named, *history, *_numbers_option(read_position(snapshot).numbers))
        self._run_with_lock_retries("backup", *options, snapshot.path, f"{snapshot.path}.json")
        if not keep:
            return None
        try:
            return self._forget_old(snapshot, keep, least)
        except SnapshotError as error:
            return f"Old snapshots stay in the repository: {error}"

    def _forget_old(self, newest: Snapshot, keep: float, least: int) -> str | None:
        """Forget and prune the cluster's snapshots from more than ``keep`` seconds before ``newest``, if that is due.

        Return ``""`` if pruning was due, even if nothing was removed, and otherwise ``None``.

        :raises SnapshotError: restic failed, or did not remove all of the old snapshots.
        """
        listed = self._list_snapshot_entries()
        # Entries from a clock that was ahead stay, and must not count as today's entries.
        entries = [entry for entry in listed if snapshot_time(entry) <= newest.time + CLOCK_SKEW_SECONDS]
        until = newest.time - keep
        own_ids = {newest.cluster_id}
        if newest.former_ids or newest.branches or any(tagged_cluster_ids(entry)[1:] for entry in entries):
            traces = [newest.trace, *self.read_traces(listed, self.list_logs())]
            own_ids = History(traces, newest.time).prunable(newest.cluster_id, keep)
        # Entries of early releases have no tags. They may be the cluster's, so they count until they are read.
        own = [each for each in map(self._snapshot_from_tags, entries) if own_ids.issuperset(each.ids[:1])]
        days = {int(stored.time // DAY_SECONDS) for stored in own[:2]}
        if not own or own[-1].time >= until - min(keep, DAY_SECONDS) or (len(own) > 1 and len(days) == 1):
            return None
        described = (self._snapshot_with_ids(entry, snapshot_time(entry) < until) for entry in entries)
        own = [each for each in described if not own_ids.isdisjoint(each.ids[:1])]
        least = minimum_to_keep([stored.time for stored in own], keep, newest.time, least)
        old = [stored.path for stored in own[least:] if stored.time < until]
        if old:
            self._run_with_lock_retries("forget", *old)
            # restic 0.17 and 0.18 exit with 0 if they cannot remove a snapshot, and --prune would continue anyway.
            left = {entry["id"] for entry in self._list_snapshot_entries()}.intersection(old)
            if left:
                raise SnapshotError(f"restic forget has not removed {len(left)} of {len(old)} snapshots.")
            self._run_with_lock_retries("prune")
        return ""

    def store_log(
        self,
        directory: str,
        member: str,
        ids: t.Iterable[str],
        *,
        branches: t.Iterable[str] = (),
        timeline: str = "",
        numbers: t.Sequence[int] = (),
    ) -> None:
        """Add ``directory``, the whole WAL archive of a member, to the repository as a new entry.

        :param member: a member ID.
        :param numbers: stored with the entry for ``stored_numbers``.
        :raises SnapshotError: there is no repository yet, or restic failed.
        """
        tags = [word for tag in (member, timeline) if tag for word in ("--tag", tag)]
        self._run_with_lock_retries(
            "backup", *self._logs, *tags, *_history_options(ids, branches), *_numbers_option(numbers), directory
        )

    def list_logs(self, member: str = "") -> list[dict[str, t.Any]]:
        """List the entries with WAL archives under this cluster name.

        :param member: a member ID, or an empty string for all members.
        :raises SnapshotError: there is no repository yet, or restic failed.
        """
        return self._list_entries("--host", self._cluster, "--tag", ",".join(filter(None, (self._LOG, member))))

    def list_for_upload(self, member: str) -> Listing:
        """List the snapshots under this cluster name, and the WAL archives of the member with this ID.

        This needs no more requests than ``list_logs``, because restic reads all entries before it filters them.

        :raises SnapshotError: there is no repository yet, or restic failed.
        """
        filters = (*self._named, "--tag", f"{self._LOG},{member}")
        out, warnings = self._run_until_unlocked("snapshots", "--json", "--no-lock", *filters)
        entries = parse_json_output(out) or []
        return Listing(
            sorted((entry for entry in entries if self._TAG in entry["tags"]), key=snapshot_time, reverse=True),
            [entry for entry in entries if self._LOG in entry["tags"]],
            is_complete=not self._SKIPPED_ENTRY.search(warnings),
        )

    def forget_logs(self, entry_ids: t.Sequence[str]) -> None:
        """Forget entries with WAL archives. restic's exit code is ignored, and a locked repository is not waited for.

        A large snapshot can hold a lock for hours, and the WAL archive must still be stored in that time.
        """
        if entry_ids:
            self._run("forget", *entry_ids)

    def read_history(self, logs: t.Sequence[Entry]) -> History:
        """Return the history that the snapshots under this cluster name and the WAL entries ``logs`` show."""
        return History(self.read_traces(self._list_snapshot_entries(), logs), time.time())

    def read_traces(
        self, latest_first: t.Sequence[Entry], logs: t.Sequence[Entry], *, with_members: bool = False
    ) -> list[Trace]:
        """Return what entries with snapshots and entries with WAL archives show about their clusters.

        Reading a description takes a call of restic. Of the entries without tags, which early releases stored, only the
        first and the last entry of each member are therefore read.

        :param with_members: whether to also read the latest description of each cluster, which lists its members.
        """
        now = time.time()
        untagged: dict[str, list[Entry]] = {}
        latest: dict[str, Entry] = {}
        for entry in sorted(latest_first, key=lambda each: is_in_future(snapshot_time(each), now)):
            ids = tagged_cluster_ids(entry)
            if ids:
                latest.setdefault(ids[0], entry)
            else:
                untagged.setdefault(member_name(entry), []).append(entry)
        by_entry = {
            entry["id"]: dataclasses.replace(self._snapshot_from_tags(entry).trace, name=entry.get("hostname", ""))
            for entry in filter(tagged_cluster_ids, latest_first)
        }
        ends = [entry for own in untagged.values() for entry in (own[0], own[-1])]
        for entry in (*ends, *(latest.values() if with_members else ())):
            with contextlib.suppress(ValueError, TypeError):  # one damaged description must not hide other backups
                by_entry[entry["id"]] = self._read_description(entry).trace
        traces = list(by_entry.values())
        for entry in filter(tagged_cluster_ids, logs):
            stored_at = parse_time(entry["time"])
            identity = Identity(tagged_cluster_ids(entry))
            revision = next(iter(stored_numbers(entry)[_LOG_REVISION_FIELD:]), 0)
            traces.append(Trace(identity, tagged_branches(entry), stored_at, stored_at, revision, self._cluster))
        return traces

    def _list_snapshot_entries(self, *, of_all: bool = False) -> list[dict[str, t.Any]]:
        """List the snapshot entries with this cluster name, or with ``of_all`` any name, the latest first."""
        return sorted(
            self._list_entries(*(("--tag", self._TAG) if of_all else self._named)), key=snapshot_time, reverse=True
        )

    def _list_entries(self, *of: str) -> list[dict[str, t.Any]]:
        """Return the entries that ``restic snapshots`` lists with these filter arguments."""
        return parse_json_output(self._run_with_lock_retries("snapshots", "--json", "--no-lock", *of)) or []

    def _snapshot_from_tags(self, entry: t.Mapping[str, t.Any]) -> Snapshot:
        """Describe an entry as a ``Snapshot`` from the list of entries alone, without a call of restic.

        The result's ``path`` is the entry's ID, and ``former_ids`` are all tagged cluster IDs. ``time`` is the time in
        the file name plus one second, because file names have whole seconds.
        """
        revision = next(iter(stored_numbers(entry)), 0)
        return Snapshot(
            entry["id"],
            self._cluster,
            "",
            "",
            "",
            revision,
            snapshot_time(entry) + 1,
            0,
            former_ids=tagged_cluster_ids(entry),
            branches=tagged_branches(entry),
        )

    def _snapshot_with_ids(self, entry: t.Mapping[str, t.Any], read: bool = True) -> Snapshot:
        """Describe an entry as a ``Snapshot`` from its tags, or from its description file if it has no ID tags.

        The result's ``path`` is the entry's ID. Entries of earlier releases have no ID tags.
        """
        tagged = self._snapshot_from_tags(entry)
        return self._read_description(entry) if read and not tagged.ids else tagged

    def _read_description(self, entry: t.Mapping[str, t.Any]) -> Snapshot:
        """Read the description file in an entry, and return it as a ``Snapshot`` whose ``path`` is the entry's ID.

        A malformed description raises ``ValueError`` or ``TypeError``, and a failure of restic ``SnapshotError``.
        """
        if entry["id"] not in self._descriptions:
            path = next(path for path in entry["paths"] if path.endswith(".json"))
            text = self._run_with_lock_retries("dump", "--no-lock", entry["id"], path)
            self._descriptions[entry["id"]] = dataclasses.replace(Snapshot(**json.loads(text)), path=entry["id"])
        return self._descriptions[entry["id"]]

    def _read_config(self, *options: str) -> tuple[int, str, str]:
        """Read the repository's configuration without a lock. Return restic's exit code, stdout and stderr."""
        return self._run("cat", "config", "--no-lock", *options)

    def _remove_other_keys(self) -> None:
        """Remove the keys that keep restic from opening a repository that several hosts have created at once.

        Each host adds a key, and only the key of the host that wrote the configuration last opens the repository.
        restic uses the first key that accepts the password, unless it is given a unique prefix of another key's ID. So,
        as long as restic chooses a wrong key, try prefixes until the repository opens, and remove the wrong key.
        """
        hint = ""
        waiting = Waiting("the removal of other keys", time.monotonic(), self._patience)
        while other := self._blocking_key():
            candidates = _key_prefixes(other, first=hint)
            hint = next((prefix for prefix in candidates if not self._read_config("--key-hint", prefix)[0]), "")
            if not hint:
                if self._blocking_key() == other:  # otherwise, another host has removed keys during the search
                    raise SnapshotError("No key opens the restic repository. Remove it, then run again.")
                continue
            code, _out, problem = self._run("key", "remove", other, "--key-hint", hint)
            if self._blocking_key() == other:
                if self._LOCKED not in problem or waiting.is_over(time.monotonic()):
                    raise self._failure("restic key remove failed", problem, code)
                time.sleep(random.uniform(0.5, 2.0))  # noqa: S311 - so that hosts do not collide again

    def _blocking_key(self) -> str:
        """Try to open the repository, and return the ID of the key that restic calls damaged, or an empty string."""
        return next(iter(self.OTHER_KEY.findall(self._read_config()[2])), "")

    def _run_with_lock_retries(self, *words: str) -> str:
        """Return the stdout of ``_run_until_unlocked``."""
        return self._run_until_unlocked(*words)[0]

    def _run_until_unlocked(self, *words: str) -> tuple[str, str]:
        """Run restic, and return stdout and stderr. While the repository is locked, retry, and remove stale locks."""
        waiting: Waiting | None = None
        while True:
            code, out, problem = self._run(*words)
            if not code:
                return out, problem
            holder = self._HOLDER.search(problem)
            if holder and (waiting is None or waiting.awaited != holder.group(3)):
                waiting = Waiting(holder.group(3), time.monotonic(), self._patience)
            if self._LOCKED not in problem or waiting is None or waiting.is_over(time.monotonic()):
                raise self._failure(f"restic {words[0]} failed", problem, code)
            if self._STALE.search(problem):
                self._run("unlock")
            elif (
                holder
                and holder.group(2) == _lock_hostname(holder.group(1))
                and not os.path.exists(f"/proc/{holder[1]}")
            ):
                self._run("unlock", hostname=holder.group(2))
            time.sleep(random.uniform(0.5, 2.0))  # noqa: S311 - so that hosts do not get in each other's way again

    def _failure(self, what: str, problem: str, code: int) -> SnapshotError:
        """Build the error for a failed call from the introduction ``what`` and restic's stderr and exit code."""
        return SnapshotError(f"{what}: {self._extract_masked_reason(problem, code)}")

    def _extract_masked_reason(self, problem: str, code: int) -> str:
        """Extract the reason for a failure from restic's stderr (``problem``), with secrets masked."""
        lines = [line for line in problem.splitlines() if line.startswith("Fatal: ") or self._LOCKED in line]
        reason = failure_reason("\n".join(lines[:1]) or problem, code).replace("Fatal: ", "")
        # The last line may only name the step that failed. The back end's answer is in the lines about retries.
        answer = next(reversed(self._RETRIED.findall(problem)), "").strip().rstrip(".")
        if answer not in reason and self._LOCKED not in reason:
            step = reason.rstrip(".")
            reason = f"{answer}." if answer.startswith(f"{step}: ") else f"{step}: {answer}."
        secrets = [value for name, value in self._environment.items() if value and self._SECRET.search(name)]
        for secret in secrets:
            reason = re.sub(rf"(?<![\w/.-]){re.escape(secret)}(?![\w/-]|\.\w)", "***", reason)
        with contextlib.suppress(SnapshotError):  # restic cannot have read the location either
            location = self._read_location()
            reason = mask_password_in(reason, location, "***") if has_ambiguous_password(location) else reason
        return self._IN_URL.sub(r"\1***@", reason)

    def _run(self, *words: str, hostname: str = "") -> tuple[int, str, str]:
        """Run restic once, and return its exit code, stdout and stderr.

        A stall is reported as the exit code 1.

        :param hostname: the hostname that restic sees, by default the ``_lock_hostname`` for its process ID.
        """

        def prepare() -> None:
            """Make the child process receive SIGINT when its parent ends, and give it its own hostname if permitted."""
            set_user_and_parent_death_signal(by=signal.SIGINT)  # restic then removes its lock
            if not ctypes.CDLL(None).unshare(_NEW_HOSTNAME):
                socket.sethostname(hostname or _lock_hostname(os.getpid()))

        command = [self._program, *words]
        try:
            done = run_until_stalled(
                command, self._silence, env=self._environment, stdin=subprocess.DEVNULL, preexec_fn=prepare
            )
        except OSError as error:
            raise SnapshotError(f"{self._program} cannot be run: {error.strerror}. Install restic.") from None
        except subprocess.TimeoutExpired as error:
            reasons = self._RETRIED.findall((error.stderr or b"").decode(errors="replace"))
            what = ": ".join([f"{self.masked_place} has not answered for {self._silence:.0f} s", *reasons[-1:]])
            return 1, "", f"Fatal: {what}"
        return done.returncode, done.stdout, done.stderr


def parse_json_output(output: str) -> t.Any:
    """Parse the JSON in restic's output, skipping progress lines before it, such as restic 0.19.0 prints."""
    lines = output.splitlines()
    for number in range(len(lines)):
        with contextlib.suppress(ValueError):
            return json.loads("\n".join(lines[number:]))
    raise SnapshotError(f"restic has printed no JSON, but {output[:200]!r}.")


def _key_prefixes(other: str, first: str) -> list[str]:
    """List the hexadecimal ID prefixes with which to search for the key that opens the repository, without duplicates.

    restic ignores a prefix that matches several keys. ``other`` is the ID of a key that does not open the repository.
    """
    digits = "0123456789abcdef"
    stems = ("", other[:1], *digits, other[:2])
    return list(dict.fromkeys(filter(None, [first, *(stem + digit for stem in stems for digit in digits)])))


def _lock_hostname(pid: object) -> str:
    """Return a hostname that is unique to this machine and a process ID, for restic to write into its locks.

    restic considers a lock abandoned if the lock has restic's own hostname and its process no longer exists. To test
    that, restic sends SIGHUP to whichever process has the ID now. With unique hostnames, this test only ever concerns
    one process of one machine.
    """
    identity = hashlib.sha256()
    for path in _MACHINE_ID_FILES:
        with contextlib.suppress(OSError), open(path, "rb") as stream:
            identity.update(stream.read())
    return f"{socket.gethostname()[:30]}-{identity.hexdigest()[:12]}-{pid}"


def snapshot_time(entry: t.Mapping[str, t.Any]) -> float:
    """Return when an entry's snapshot was taken, in seconds since the epoch, from its file name; 0 if that is unknown.

    The entry's own time is not used, because it is in the time zone of the host.
    """
    stamps = _STAMP.findall(" ".join(entry["paths"]))
    return float(calendar.timegm(time.strptime(stamps[0], "%Y%m%dT%H%M%SZ"))) if stamps else 0.0
