# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Run restic: open and create a repository, wait for its locks, and explain failures without secrets."""

# The host tool has no AnsibleModule.run_command.
# pylint: disable=ansible-bad-function

from __future__ import annotations

import contextlib
import ctypes
import functools
import hashlib
import itertools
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
from ..._core.url_passwords import has_ambiguous_password, mask_password_in
from ..._machine.executables import find_executable
from ..._machine.progress import run_until_stalled
from ..._machine.waiting import Waiting
from .binaries import failure_reason
from .files import RepositoryLocked, RepositoryMissing, SnapshotError
from .unprivileged import set_user_and_parent_death_signal

_NEW_HOSTNAME = 0x04000000  # for unshare(2)
_MACHINE_ID_FILES = ("/etc/machine-id", "/sys/class/dmi/id/product_uuid")  # cloned machines differ in the product UUID
_UNNAMED_KEY = "unknown"
_NEWER_RESTIC_REMEDY = "Install restic 0.14 or newer on that host, as /usr/local/bin/restic."


def is_repository_configured(environment: t.Mapping[str, t.Any]) -> bool:
    """Return whether the environment variables set the location of a restic repository."""
    return any(environment.get(name) for name in ("RESTIC_REPOSITORY", "RESTIC_REPOSITORY_FILE"))


class ResticProgram:
    """A restic repository, configured by restic's usual variables (``RESTIC_REPOSITORY``, ``RESTIC_PASSWORD``, …).

    Clusters may share a repository. While another process holds a lock, calls are retried until the same lock has been
    seen for ``patience`` seconds without a renewal. A call has no overall timeout, but is terminated after ``silence``
    seconds without progress.

    Proxy variables in ``environment`` replace the proxy variables of this process, in upper and lower case.
    """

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
    # Until the key of another host is removed. restic names that key since version 0.14.
    OTHER_KEY = re.compile("config or key ([0-9a-f]+) is damaged|config cannot be loaded: ciphertext verification")
    _NEWER_FORMAT = "unsupported repository version"
    _INIT_WAIT_SECONDS = 5.0  # on idle machines, concurrent runs of restic init have ended after this time
    _WRITE_TEST_ATTEMPTS = 3
    _SECRET = re.compile("(PASSWORD|SECRET|KEY|TOKEN|SAS)$")
    _IN_URL = re.compile("(//[^/:]*:)[^/]+@")  # a user name may contain "@", and a password "@" and ":"

    def __init__(
        self,
        environment: t.Mapping[str, t.Any],
        program: str = "restic",
        *,
        patience: float = 600.0,
        silence: float = 120.0,
    ) -> None:
        """Prepare restic's environment and find its binary in that environment's ``PATH``, without running restic."""
        own = {name.lower() for name in environment}  # restic reads proxy variables in both cases
        inherited = {name: value for name, value in os.environ.items() if name.lower() not in own}
        given = {name: str(value) for name, value in environment.items()}  # values from YAML may be numbers
        self._environment = {**inherited, "RESTIC_PROGRESS_FPS": "0", **given}
        self._program = find_executable(program, self._environment.get("PATH")) or program
        self._patience, self._silence = patience, silence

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

    @property
    def cache_directory(self) -> str:
        """The directory in which restic has a cache for each repository, or an empty string if there is none."""
        variables = self._environment
        home = variables.get("HOME") and os.path.join(variables["HOME"], ".cache")
        parent = variables.get("XDG_CACHE_HOME") or home
        return variables.get("RESTIC_CACHE_DIR") or (os.path.join(parent, "restic") if parent else "")

    @functools.cached_property
    def version(self) -> tuple[int, ...]:
        """The major and minor version of restic, or an empty tuple if restic does not tell."""
        match = re.match(r"restic (\d+)\.(\d+)", self._run("version")[1])
        return tuple(map(int, match.groups())) if match else ()

    def identify(self) -> str:
        """Return the ID of the repository. Only restic 0.11 needs a lock for this.

        :raises RepositoryMissing: restic's exit code says that the repository does not exist. Before restic 0.17, the
            back end's "not found" message is the evidence.
        :raises SnapshotError: the repository cannot be opened for another reason.
        """
        code, out, problem = self._run_until_unlocked("cat", "config", "--no-lock")
        reason, question, _place = problem.partition(self._QUESTION)
        # restic 0.17 and 0.18 also print the question for other failures, so the question proves nothing there.
        if code == self._EXIT_MISSING or (question and self._NOT_FOUND.search(reason) and self.version < (0, 17)):
            raise RepositoryMissing(self._extract_masked_reason(problem, code))
        if code:
            raise self._failure("The restic repository cannot be opened", problem, code)
        return str(parse_json_output(out)["id"])

    def verify_writable(self) -> None:
        """Check that the credentials allow writing, by letting restic create and remove a lock."""
        for _attempt in range(self._WRITE_TEST_ATTEMPTS):
            code, _out, problem = self._run("cat", "config")
            # All hosts run this test at once, and restic can stall on a lock that another host has just removed.
            if not code or not self._NOT_FOUND.search(problem):
                break
        if code and self._LOCKED not in problem:
            raise self._failure("The restic repository cannot be written to", problem, code)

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

    def resume_creation(self) -> str:
        """Remove the keys that interrupted calls of ``create`` have left, and return the repository's ID.

        A repository that has backups is not changed, because the backups may need these keys.

        :raises SnapshotError: the repository cannot be opened in the end, or a key cannot be removed.
        """
        time.sleep(self._INIT_WAIT_SECONDS)  # other hosts may still be running restic init
        blocking_key = self._find_blocking_key()
        hint = self._find_key_hint(blocking_key) if blocking_key else ""
        if hint and not self.list_ids("snapshots", "--key-hint", hint):
            # A user may have added a key with another password since the interruption.
            if blocking_key == _UNNAMED_KEY and len(self._list_other_keys(hint)) > 1:
                raise SnapshotError(
                    f"A key keeps the restic repository from being opened, and restic on {socket.gethostname()} is too "
                    "old to name that key.",
                    remedy=_NEWER_RESTIC_REMEDY,
                )
            self._remove_other_keys(hint)
        return self.identify()

    def list_ids(self, kind: str, *options: str) -> set[str]:
        """Return the IDs of the repository's files of a kind, ``snapshots`` or ``index``, without reading the files."""
        listing = self._run_with_lock_retries("list", kind, "--no-lock", *options)
        return set(re.findall("^[0-9a-f]+$", listing, re.MULTILINE))

    def _find_key_hint(self, blocking_key: str, first: str = "") -> str:
        """Return an ID prefix of the key that opens the repository, or an empty string."""
        candidates = _key_prefixes("" if blocking_key == _UNNAMED_KEY else blocking_key, first)
        return next(filter(self._opens_with, candidates), "")

    def _opens_with(self, key_hint: str) -> bool:
        """Return whether the key with this ID prefix opens the repository.

        :raises SnapshotError: restic is too old for the repository's format.
        """
        code, _out, problem = self._run("cat", "config", "--no-lock", "--key-hint", key_hint)
        if self._NEWER_FORMAT in problem:
            raise self._failure("The restic repository cannot be opened", problem, code)
        return not code or self._LOCKED in problem

    def _remove_other_keys(self, hint: str = "") -> None:
        """Remove the keys that keep restic from opening a repository that several hosts have created at once.

        Each host adds a key, and only the key of the host that wrote the configuration last opens the repository.
        restic uses the first key that accepts the password, unless it is given a unique prefix of another key's ID. So,
        as long as restic chooses a wrong key, try prefixes until the repository opens, and remove the wrong key.

        :param hint: an ID prefix of the key that opens the repository, if the caller has already found that key.
        """
        waiting = Waiting("the removal of other keys", time.monotonic(), self._patience)
        while other := self._find_blocking_key(hint):
            hint = self._find_key_hint(other, first=hint)
            if not hint:
                if self._find_blocking_key() == other:  # otherwise, another host has removed keys during the search
                    raise SnapshotError("No key opens the restic repository. Remove it, then run again.")
            elif other != _UNNAMED_KEY:
                code, _out, problem = self._run("key", "remove", other, "--key-hint", hint)
                if self._find_blocking_key(hint) == other:
                    if self._LOCKED not in problem or waiting.is_over(time.monotonic()):
                        raise self._failure("restic key remove failed", problem, code)
                    time.sleep(random.uniform(0.5, 2.0))  # noqa: S311 - so that hosts do not collide again

    def _find_blocking_key(self, hint: str = "") -> str:
        """Return the ID of a key that keeps restic from opening the repository, or an empty string.

        :param hint: a prefix of the key that fits. Without it, the result is ``_UNNAMED_KEY`` before restic 0.14.
        """
        mismatch = self.OTHER_KEY.search(self._run("cat", "config", "--no-lock")[2])
        if mismatch is None:
            return ""
        if mismatch[1] or not hint:
            return mismatch[1] or _UNNAMED_KEY
        return min(self._list_other_keys(hint), default="")

    def _list_other_keys(self, hint: str) -> list[str]:
        """Return the IDs of all keys except the key with the ID prefix ``hint``."""
        keys = parse_json_output(self._run_with_lock_retries("key", "list", "--json", "--key-hint", hint))
        return [str(key["id"]) for key in keys if not key["current"]]

    def _run_with_lock_retries(self, *words: str, attempts: int | None = None) -> str:
        """Return the stdout of ``_run_until_unlocked``, or raise its failure."""
        code, out, problem = self._run_until_unlocked(*words, attempts=attempts)
        if code:
            raise self._failure(f"restic {words[0]} failed", problem, code)
        return out

    def _run_until_unlocked(self, *words: str, attempts: int | None = None) -> tuple[int, str, str]:
        """Run restic like ``_run``. While the repository is locked, remove stale locks and try again.

        :param attempts: limits the calls of restic, even if the lock is being renewed.
        """
        waiting: Waiting | None = None
        for attempt in itertools.count(1):
            code, out, problem = self._run(*words)
            holder = self._HOLDER.search(problem)
            if holder and (waiting is None or waiting.awaited != holder.group(3)):
                waiting = Waiting(holder.group(3), time.monotonic(), self._patience)
            is_locked = code and self._LOCKED in problem
            if not is_locked or attempt == attempts or waiting is None or waiting.is_over(time.monotonic()):
                break
            if self._STALE.search(problem):
                self._run("unlock")
            elif (
                holder
                and holder.group(2) == _lock_hostname(holder.group(1))
                and not os.path.exists(f"/proc/{holder[1]}")
            ):
                self._run("unlock", hostname=holder.group(2))
            time.sleep(random.uniform(0.5, 2.0))  # noqa: S311 - so that hosts do not get in each other's way again
        return code, out, problem

    def _failure(self, what: str, problem: str, code: int) -> SnapshotError:
        """Build the error for a failed call from the introduction ``what`` and restic's stderr and exit code."""
        if self._NEWER_FORMAT in problem:
            return SnapshotError(
                f"{what}: restic {'.'.join(map(str, self.version))} on {socket.gethostname()} is too old for the "
                "repository's format.",
                remedy=_NEWER_RESTIC_REMEDY,
            )
        kind = RepositoryLocked if self._LOCKED in problem else SnapshotError
        return kind(f"{what}: {self._extract_masked_reason(problem, code)}")

    def _extract_masked_reason(self, problem: str, code: int) -> str:
        """Extract the reason for a failure from restic's stderr (``problem``), with secrets masked."""
        lines = [line for line in problem.splitlines() if line.startswith("Fatal: ") or self._LOCKED in line]
        reason = failure_reason("\n".join(lines[:1]) or problem, code).replace("Fatal: ", "")
        # The last line may only name the step that failed. The back end's answer is in the lines about retries.
        answer = next(reversed(self._RETRIED.findall(problem)), "").strip().rstrip(".")
        if answer not in reason and self._LOCKED not in reason:
            step = reason.rstrip(".")
            reason = f"{answer}." if answer.startswith(f"{step}: ") else f"{step}: {answer}."
        return self._mask(reason)

    def _mask(self, reason: str) -> str:
        """Mask the secrets in a message of restic."""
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
        return done.returncode, done.stdout, "".join(map(_unwrap_json_error, done.stderr.splitlines(keepends=True)))


def _unwrap_json_error(line: str) -> str:
    """Return the message in a line of stderr, which is JSON in calls with ``--json`` since restic 0.18."""
    with contextlib.suppress(ValueError, LookupError, TypeError):
        error = json.loads(line)
        return f"{error['message'] if error['message_type'] == 'exit_error' else error['error']['message']}\n"
    return line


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
