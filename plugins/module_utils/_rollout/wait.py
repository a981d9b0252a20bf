# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Wait until a server runs with its new configuration and is healthy, or has certainly failed."""

from __future__ import annotations

import contextlib
import dataclasses
import typing as t

from .._client.client import Client
from .._client.cluster import request_from_any
from .._client.transport import local_url
from .._cluster.fencing_rules import advise_on_wait
from .._cluster.lock import TTL_SECONDS
from .._core.errors import ClientError, ForVoters, PermissionDenied, Problem, Refused, Unauthenticated
from .._core.formats.log_messages import failed_to_publish, rejects_peer_certificate
from .._core.formats.server_log import name_source, relevant_lines, summarize_failure
from .._core.model import Change, ObservedProcess, ObservedService, format_size
from .._core.settings import environment as _environment
from .._core.settings.flags import flag_changes
from .._data_directory.catching_up import (
    is_term_of_healthy_member,
    measure_progress,
    received_size,
    rejection_text,
    stored_size,
    stuck_term,
)
from .._machine.progress import IDLE_SERVER_WORK_PER_SECOND
from .._machine.systemd.jobs import describe_awaited_units
from .._machine.waiting import Waiting, attempts
from .context import CHECK_TIMEOUT_SECONDS, LOGIN_TIMEOUT_SECONDS, Context, Servers, UpdateRequest

# The timeout of the first health check. Later checks have longer timeouts, because distant members answer more slowly.
FIRST_PROBE_TIMEOUT_SECONDS = 0.25
FIRST_PAUSE_SECONDS, MAX_PAUSE_SECONDS = 0.05, 0.25
NOOP_INTERVAL_SECONDS = 2.0
MAX_INACTIVE_SECONDS = 2.0  # systemd may report "inactive" until it carries out a start
MAX_EXITS = 2
QUEUE_PAUSE_SECONDS = 1.0
_REJECTION_CHECK_SECONDS = 10.0
_QUICKLY_READ_BYTES = 160 << 20  # more than the two WAL files that even a new member allocates
_READ_LINES = 200
_HEALTH = "the server to become healthy"


def read_log_since(context: Context, moment: float) -> tuple[str, ...]:
    """Return the last lines and recent errors that the server has logged since the Unix time ``moment``.

    Lines that name a secret variable are left out, and stack traces are removed.
    """
    return relevant_lines(context.service.log(since=moment, lines=_READ_LINES))


@dataclasses.dataclass(frozen=True)
class ExpectedProcess:
    """The process to wait for. With ``unmanaged``, any process matches, because another tool configures it."""

    environment: t.Mapping[str, str]
    executable: str = ""
    version: str = ""
    member_id: str = ""
    unmanaged: bool = False

    def differences(self, process: ObservedProcess) -> tuple[Change, ...]:
        """Return how a process differs in flags, environment and executable. The result is empty if it matches.

        Bootstrap and unmanaged variables are ignored.
        """
        if self.unmanaged:
            return ()
        changes = [*flag_changes(process), *_environment.diff_environments(process.environment, self.environment)]
        if process.replaced or process.executable != self.executable:
            was = process.executable + (" (replaced)" if process.replaced else "")
            changes.append(Change("executable", was, self.executable))
        return tuple(changes)


class NotHealthy(Exception):
    """The server did not become healthy.

    ``alive`` is whether its process is running. ``since`` is the Unix time at which the previous process ended, or 0 if
    that is unknown. Earlier log lines belong to the previous process.
    """

    def __init__(self, reason: str, *, alive: bool, since: float = 0.0) -> None:
        """Store the arguments as attributes, and use ``reason`` as the exception's message."""
        super().__init__(reason)
        self.reason = reason
        self.alive = alive
        self.since = since

    def described(self, service: str, log: t.Sequence[str]) -> str:
        """Return sentences that say why the service is not healthy, and summarize what etcd has logged."""
        logged = summarize_failure(log)
        text = f"{service} did not become healthy: {self.reason.rstrip('.')}."
        return f"{text} {name_source(log)}: {logged}." if logged else text


class StartQueued(NotHealthy):
    """systemd has not tried to start the server yet. Stopping the service would cancel that start."""

    def __init__(self, awaited: str, seconds: float) -> None:
        """Build the reason from what systemd is waiting for, and for how many seconds."""
        super().__init__(f"systemd has been waiting for {awaited} for {seconds:.0f} s", alive=False)
        self.remedy = "Run again once it has started. `systemctl list-jobs` shows the queue."

    def described(self, service: str, log: t.Sequence[str]) -> str:  # noqa: ARG002 - nothing was logged yet
        """Return sentences that say why the service has not started, and that its start stays queued."""
        return f"{service} has not started yet: {self.reason}. The start stays queued."


class StartFenced(StartQueued):
    """Fencing keeps the start waiting, because it cannot rule out a takeover. It keeps checking after the run."""

    def __init__(self, service: str, doubt: str, seconds: float) -> None:
        """Store why fencing is in doubt, and for how many seconds the run has waited."""
        super().__init__("fencing", seconds)
        self._doubt = doubt
        self.remedy = f"{advise_on_wait(doubt, service)}."

    def described(self, service: str, log: t.Sequence[str]) -> str:  # noqa: ARG002 - the server has not run
        """Return sentences that say why the service is fenced, and that it keeps checking."""
        return f"{service} is fenced, because {self._doubt}. The member keeps checking whether it may start."


class RejectsLeader(NotHealthy):
    """The server runs, but cannot catch up with the leader. Its data may have writes that the cluster has lost."""


class NotConnected(NotHealthy):
    """The server is healthy, but it cannot connect to a running member, or that member cannot connect to the server.

    ``may_stop`` is whether a rollback may stop the server.
    """

    def __init__(self, obstacle: Problem, *, may_stop: bool = False) -> None:
        """Store the obstacle's reason and remedy."""
        super().__init__(obstacle.reason, alive=True)
        self.remedy = obstacle.remedy
        self.may_stop = may_stop

    def described(self, service: str, log: t.Sequence[str]) -> str:  # noqa: ARG002 - etcd sees no failure
        """Return a sentence that says which connections fail."""
        return f"{service} has started, but {self.reason}."


class StillWaiting(Exception):
    """The server is running but not yet healthy. The message describes its progress, and is empty without progress."""


@dataclasses.dataclass(frozen=True)
class Wait:
    """The wait for one server, during which the cluster lock and the start permit are renewed.

    With ``commits_noops``, another member regularly commits an entry during the wait (see ``_commit_noop``).
    """

    context: Context
    request: UpdateRequest
    servers: Servers
    commits_noops: bool
    renew_permit: t.Callable[[], None] = lambda: None

    def until_healthy(
        self, expected: ExpectedProcess, *, old: int, return_after: float = 0.0
    ) -> tuple[ObservedProcess, str]:
        """Wait until the expected process is healthy.

        Return the process and its member ID, which is empty if unknown.

        Before etcd answers, it receives and reads all keys. The request's ``start_timeout`` therefore counts only the
        seconds without progress in that work. The time in systemd's queue has a separate timeout.

        :param old: the PID of the previous process, which must exit first, or 0.
        :raises NotHealthy: the server has failed or timed out, or cannot become healthy because of ``failed_peers``.
        :raises StillWaiting: the new process is running and ``return_after`` seconds have passed, unless that is 0.
        """
        clock = self.context.clock
        began = last_noop = clock.monotonic()
        waiting = self._start_timer()
        watch, rejection = _Watch(self.context, old=old), _Rejection(self)
        handshakes = _FailedHandshakes(self.context)
        pause, pid, reason = FIRST_PAUSE_SECONDS, 0, "it did not start"
        timeout = FIRST_PROBE_TIMEOUT_SECONDS
        self.servers.forget(local_url(expected.environment))
        while True:
            self.context.lock.renew()
            self.renew_permit()
            if self.commits_noops and clock.monotonic() - last_noop >= NOOP_INTERVAL_SECONDS:
                self._commit_noop()
                last_noop = clock.monotonic()
            process, work = watch.poll(), None
            if process is not None:
                changes = expected.differences(process)
                if changes:
                    reason = "its settings differ from the written configuration: " + "; ".join(
                        str(change) for change in changes
                    )
                else:
                    asked = clock.monotonic()
                    done, answer = self._probe(expected, local_url(process.environment), timeout)
                    is_silent = clock.monotonic() - asked >= timeout
                    timeout = min(timeout * 2, CHECK_TIMEOUT_SECONDS)
                    # it may have exited right after it answered
                    if done and self.context.observe(process.pid) is not None:
                        self._start_dependents()
                        return process, answer
                    reason = "it exited again" if done else answer
                    if not rejection.check(process) and is_silent:
                        work = self._useful_work(process.pid, counts_cpu=not handshakes.check(process))
            if watch.failed:
                raise NotHealthy(watch.failed, alive=False, since=watch.since)
            if process is not None and process.pid != pid:
                waiting = self._start_timer()  # the time before the process started does not count against it
            waiting = waiting.with_work(clock.monotonic(), work)
            if self.request.failed_peers or waiting.is_over(clock.monotonic()):
                raise self._failure(waiting, watch, process, reason, rejection.term)
            if return_after and process is not None and clock.monotonic() - began >= return_after:
                raise StillWaiting(
                    self._describe_progress() if waiting.progressed is not None and not rejection.term else ""
                )
            clock.sleep(pause)
            # check often while the old process ends and when the new one has just started
            pid, previous_pid = process.pid if process is not None else 0, pid
            longest = QUEUE_PAUSE_SECONDS if watch.queued_behind or watch.fenced else MAX_PAUSE_SECONDS
            pause = FIRST_PAUSE_SECONDS if watch.stopping or pid != previous_pid else min(pause * 1.5, longest)

    def until_startable(self, *, restarts: bool) -> None:
        """Wait until systemd has run a start that is already queued, if there is such a start.

        A start that fencing keeps waiting is not awaited, because the update may be what ends the doubt.

        :param restarts: also wait until no systemd job would delay a start with the desired unit.
        :raises Refused: systemd is still waiting after ``start_timeout``. Its jobs were not touched.
        """
        context, name = self.context, self.context.service.name
        for _attempt in attempts(self.request.start_timeout, QUEUE_PAUSE_SECONDS, clock=context.clock):
            service = context.service.observed()
            units = context.blocking_units(self.request.unit) if restarts else service.queued_behind
            if not units and (service.fenced or not service.queued):
                return
        if restarts:
            text = f"{name} was not restarted: systemd would not start it again before {describe_awaited_units(units)}."
        else:
            text = StartQueued(describe_awaited_units(units), self.request.start_timeout).described(name, ())
        raise Refused(
            f"{text} Nothing was changed.",
            code="systemd-busy",
            remedy="Run again once that has finished. `systemctl list-jobs` shows the queue.",
            temporary=True,
        )

    def _start_dependents(self) -> None:
        """Start the units that stopped together with the server, if any, and remove their record."""
        if self.context.dependents is not None:
            self.context.dependents.finish()

    def _start_timer(self) -> Waiting:
        """Return a new timer, which expires after ``start_timeout`` seconds without progress."""
        return Waiting(_HEALTH, self.context.clock.monotonic(), self.request.start_timeout, IDLE_SERVER_WORK_PER_SECOND)

    def _failure(
        self, waiting: Waiting, watch: _Watch, process: ObservedProcess | None, reason: str, rejected_term: int
    ) -> NotHealthy:
        """Return the error for a wait that is over."""
        waited_seconds = self.context.clock.monotonic() - waiting.since
        if watch.fenced:
            return StartFenced(self.context.service.name, watch.fenced, waited_seconds)
        if watch.queued_behind is not None:
            return StartQueued(describe_awaited_units(watch.queued_behind), waited_seconds)
        alive = process is not None
        if self.request.failed_peers:
            names = ", ".join(self.request.failed_peers)
            return NotHealthy(f"there is no quorum without {names}, which failed", alive=alive)
        if alive and rejected_term:
            return RejectsLeader(rejection_text(rejected_term, self.request.data_dir), alive=True, since=watch.since)
        return NotHealthy(f"not healthy within {waiting.limit_seconds:g} s: {reason}", alive=alive, since=watch.since)

    def _useful_work(self, pid: int, *, counts_cpu: bool) -> float:
        """Return the sum of the server's CPU seconds, megabytes of disk I/O and megabytes of data received.

        CPU time and disk I/O are capped by the size of the data on disk, so that a server in a loop makes no progress.
        """
        stored = stored_size(self.request.places)
        usage = self.context.usage_of(pid)
        if not counts_cpu:
            usage = usage._replace(cpu_seconds=0.0, queued_seconds=0.0)
        return measure_progress(usage, stored, received_size(self.request.data_dir))

    def _describe_progress(self) -> str:
        """Return how much of the leader's snapshot the server has received, or else what the server is doing."""
        received = received_size(self.request.data_dir)
        if not received:
            has_much_data = stored_size(self.request.places) > _QUICKLY_READ_BYTES
            return "the server is reading its data" if has_much_data else "the server is waiting for its peers"
        peers = self.context.check_endpoints(self.servers.usable_clients(self.request.peers), CHECK_TIMEOUT_SECONDS)
        whole = max((peer.status.db_size for peer in peers if peer.status is not None), default=0)
        return f"the server has received {format_size(received)}" + (f" of {format_size(whole)}" if whole else "")

    def _commit_noop(self) -> None:
        """Commit an entry that changes no key, by granting a short lease through any of the peers. Ignore errors.

        A new member that has received a long history as one snapshot fails to publish itself ("too many requests")
        until it applies another entry, and an idle cluster has no further entries.
        """
        others = self.servers.usable_clients(self.request.peers)
        if others:
            with contextlib.suppress(ClientError):
                request_from_any(others, lambda client: client.lease_grant(TTL_SECONDS, timeout=LOGIN_TIMEOUT_SECONDS))

    def _probe(self, expected: ExpectedProcess, url: str, timeout: float) -> tuple[bool, str]:
        """Check once whether the server is healthy and listed as a started member.

        Return ``(True, member ID)`` or ``(False, reason)``.

        :raises NotHealthy: the server has the wrong version or member ID, so waiting will not help.
        """
        healthy, reason = self.servers.check_health(url, timeout)
        if not healthy:
            return False, reason
        client = self.servers.client(url)
        try:
            version = client.versions(timeout=CHECK_TIMEOUT_SECONDS).server
            if expected.version and version != expected.version:
                raise NotHealthy(f"it answers as etcd {version}, not {expected.version}", alive=True)
            member_id = self._member_id(client) or expected.member_id
            if expected.member_id and member_id != expected.member_id:
                raise NotHealthy(f"it runs as member {member_id}, not as {expected.member_id}", alive=True)
            member = next(
                (listed for listed in self.servers.members(url, self.request.peers) if listed.id == member_id), None
            )
        except (Unauthenticated, PermissionDenied):
            # The server is healthy, but this user may not read its status.
            return True, ""
        except ClientError as error:
            return False, error.message
        if member is None:
            return False, f"member {member_id} is not in the member list"
        if not member.started:
            return False, f"member {member_id} has not published itself"
        return True, member_id

    @staticmethod
    def _member_id(client: Client) -> str:
        """Return the member ID from the server's status, or an empty string if a learner rejects the request."""
        try:
            return client.status(timeout=LOGIN_TIMEOUT_SECONDS).member_id
        except ForVoters:
            return ""


class _Rejection:
    """A periodic check of whether the server rejects the leader's raft entries.

    ``term`` is the leader's raft term if the server rejects them, otherwise 0.
    """

    def __init__(self, wait: Wait) -> None:
        """Schedule a check every 10 seconds, or every quarter of ``start_timeout`` if that is shorter."""
        self._wait = wait
        self._interval_seconds = min(_REJECTION_CHECK_SECONDS, wait.request.start_timeout / 4)
        self._checked = wait.context.clock.monotonic()
        self.term = 0

    def check(self, process: ObservedProcess) -> int:
        """Return the raft term in which the server rejects the leader's entries, or 0, and store it in ``term``.

        Until the check interval has passed, the stored value is returned.
        """
        context, request = self._wait.context, self._wait.request
        if context.clock.monotonic() - self._checked >= self._interval_seconds:
            log = context.service.log(since=process.started, lines=_READ_LINES)
            term = stuck_term(context.data(request.data_dir, request.wal_dir)) if failed_to_publish(log) else 0
            others = (
                context.check_endpoints(self._wait.servers.usable_clients(request.peers), CHECK_TIMEOUT_SECONDS)
                if term
                else ()
            )
            self.term = term if is_term_of_healthy_member(term, others) else 0
            self._checked = context.clock.monotonic()
        return self.term


class _FailedHandshakes:
    """A periodic check of whether the server rejects certificates.

    Peers retry many times per second, and these handshakes use as much CPU time as reading data does.
    """

    def __init__(self, context: Context) -> None:
        """Make the first check due at once, because a run repeats short waits for as long as each shows progress."""
        self._context = context
        self._due = context.clock.monotonic()
        self._are_logged = False

    def check(self, process: ObservedProcess) -> bool:
        """Return whether the last lines of the process's log had such a rejection at the most recent check."""
        if self._context.clock.monotonic() >= self._due:
            log = self._context.service.log(since=process.started, lines=_READ_LINES)
            self._are_logged = rejects_peer_certificate(log)
            self._due = self._context.clock.monotonic() + _REJECTION_CHECK_SECONDS
        return self._are_logged


class _Watch:
    """A monitor of the service's main process, which detects early that the process keeps exiting.

    ``failed`` is the reason once a failure is certain. ``old`` is the PID of the previous process, which must exit
    first, and ``since`` is the time of that exit. ``queued_behind`` are the units that systemd waits for before it
    starts the service, or ``None`` if no start is queued. ``fenced`` is why fencing keeps that start waiting.
    """

    def __init__(self, context: Context, *, old: int) -> None:
        """Store the PID of the ``old`` process that must exit first (0 for none), and start without a failure."""
        self._context = context
        self._old = old
        self._pid = 0
        self._exits = 0
        self._restarts: int | None = None
        self._between = False
        self._again = False
        self._idle_since: float | None = None
        self.failed = ""
        self.since = 0.0
        self.queued_behind: tuple[str, ...] | None = None
        self.fenced = ""

    @property
    def stopping(self) -> bool:
        """Whether there is an old process whose exit has not been seen yet."""
        return bool(self._old) and not self.since

    def poll(self) -> ObservedProcess | None:
        """Poll once, and return the new main process, or ``None`` if it is not running or the old process still is.

        The call also updates ``failed``, ``since``, ``queued_behind`` and ``fenced``.
        """
        if self.stopping:
            if self._context.observe(self._old) is not None:
                return None
            self.since = self._context.clock.time()
        process = self._context.observe(self._pid) if self._pid else None
        if process is not None:
            return process
        observed = self._context.service.observed()
        self._count_restarts(observed.restarts)
        self.queued_behind = observed.queued_behind if observed.queued else None
        self.fenced = observed.fenced
        if observed.main_pid and observed.main_pid != self._old:
            if self._pid and observed.main_pid != self._pid:
                self._count_exit()
            self._pid, self._between, self._idle_since = observed.main_pid, False, None
            return self._context.observe(observed.main_pid)
        had, self._pid = self._pid, 0
        if had or (observed.state == "activating" and not self._between):
            self._between = True
            self._count_exit()
        if observed.state == "activating":
            self._again = True
        elif observed.state == "active" and self._again:
            # a container engine tries again, which may fail before there is a process
            self._between = self._again = False
        self._note_failure(observed, had_process=bool(had))
        return None

    def _note_failure(self, observed: ObservedService, *, had_process: bool) -> None:
        """Set ``failed`` if a service without a main process will not start one."""
        if observed.queued:
            self._idle_since = None
        elif observed.state == "failed":
            self.failed = "it failed, and the service manager no longer restarts it"
        elif observed.state == "inactive":
            moment = self._context.clock.monotonic()
            self._idle_since = moment if self._idle_since is None else self._idle_since
            if had_process or self._exits:
                self.failed = "it exited"
            elif moment - self._idle_since >= MAX_INACTIVE_SECONDS:
                self.failed = "it did not stay up"

    def _count_restarts(self, restarts: int) -> None:
        """Set ``failed`` if systemd's counter ``restarts`` has risen by ``MAX_EXITS`` (2) or more since the first call.

        That happens, for example, when a command before the server fails.
        """
        if self._restarts is None:
            self._restarts = restarts
        if restarts - self._restarts >= MAX_EXITS:
            self.failed = f"it failed to start {MAX_EXITS} times"

    def _count_exit(self) -> None:
        """Count an exit of the server, and set ``failed`` at the second exit."""
        self._exits += 1
        if self._exits >= MAX_EXITS:
            self.failed = f"it exited {self._exits} times"
