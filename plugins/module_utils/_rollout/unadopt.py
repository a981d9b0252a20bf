# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Undo an adoption: return a server to the unit or container that ran it before.

The collection's files are kept until that server is healthy. After a killed run, another run can therefore continue, or
adopt the server again.
"""

from __future__ import annotations

import contextlib
import typing as t

from .._backup.schedule import Schedule
from .._client.transport import local_url
from .._cluster.health import cluster_version
from .._cluster.skipped_checks import SKIP_CONNECTION_CHECKS
from .._core.errors import ClientError, InvalidInput, QuorumError, Refused, ServerFailed
from .._core.model import ObservedProcess
from .._core.settings.environment import redact
from .._core.settings.server_settings import CLIENT_SIDE, PEER_SIDE, ServerSettings
from .._core.settings.unit import DIGEST
from .._core.version import Version
from .._deployment.data_locations import original_directories
from .._deployment.files import PreviousFiles
from .._machine.process import effective_settings
from .._machine.waiting import poll_until
from .context import CHECK_TIMEOUT_SECONDS, LOGIN_TIMEOUT_SECONDS, Context, Servers, UpdateRequest, UpdateResult
from .gate import Gate
from .missing_quorum import describe_missing_quorum
from .relocate import Relocation
from .wait import ExpectedProcess, NotHealthy, Wait, read_log_since

_CONNECTING = {PEER_SIDE.listen_urls: "other members", CLIENT_SIDE.listen_urls: "clients"}
_VOTERS_PAUSE_SECONDS = 1.0
_QUORUM_REMEDY = (
    "Start the missing members, for example with quorum.etcd.site, or repair the network. Then run "
    "quorum.etcd.unadopt again."
)
_PREVIOUS_UNIT_REMEDY = "Correct the previous unit or its files. Certificates or addresses may have changed since."
_NEITHER_UNIT_REMEDY = (
    "The server fails with both units, so first repair what quorum.etcd.status reports. Then run quorum.etcd.unadopt "
    "again."
)


class Unadoption:
    """The return of an adopted server to its previous unit or container, with its current data.

    ``limits`` are fields of ``UpdateRequest``, such as the timeouts.
    """

    def __init__(self, context: Context, *, check_mode: bool = False, **limits: t.Any) -> None:
        """Read the server's settings from ``etcd.env``, without changing anything."""
        self._settings = context.files.parse(context.files.environment() or "")
        request = UpdateRequest(
            action="restart",
            environment=redact(self._settings),
            data_dir=self._settings.get("ETCD_DATA_DIR", ""),
            **limits,
        )
        self._context = context
        self._any_process = ExpectedProcess(request.environment, unmanaged=True)
        self._check_mode = check_mode
        self._verifies_connections = request.verify_ports
        self._start_timeout_seconds = request.start_timeout
        self._result = UpdateResult()
        self._servers = Servers(context)
        self._gate = Gate(context, request.gate, self._servers, self._result)
        self._wait = Wait(context, request, self._servers, commits_noops=False)
        self._relocation = Relocation(context, request, self._result)

    def run(self) -> UpdateResult:
        """Stop the server after the quorum gate, start its previous unit, and remove the collection's files.

        The data moves back to its original directories. If the previous unit fails, the collection's unit is started
        again.

        :raises Refused: no previous unit is saved, that unit could not read the data or connect to the cluster, or a
            running server would have no quorum.
        :raises ServerFailed: the previous unit did not become healthy. The message says whether the collection's unit
            is running again.
        """
        with self._context.lock:
            self._run()
        return self._result

    def _run(self) -> None:
        """Check the previous unit, switch the server to it, wait for health, and remove the collection's files.

        The caller releases the cluster lock.
        """
        context = self._context
        former = context.files.read_pre_adoption_files()
        if former is None:
            if context.files.is_managed():
                raise Refused(
                    f"No previous unit of {context.service.name} is saved: it was not adopted, or was adopted by a "
                    "version of the collection that did not keep the unit.",
                    code="previous-unit-missing",
                    remedy="This member can only keep the collection's unit. To return other members that were "
                    "adopted, leave this host out with --limit or remove its member, and run again.",
                )
            return
        self._result.actions += [
            f"let its former unit run {context.service.name}",
            f"remove the files in {context.files.config_dir}",
        ]
        process = context.observe(context.service.observed().main_pid)
        self._refuse_upgraded(former, process)
        self._refuse_changed_schemes(former, process.environment if process is not None else {})
        self._refuse_untrusted(former, process)
        # A host without PyYAML needs the controller to parse the previous configuration file. Trigger that request
        # before the server stops.
        effective_settings({}, [word.strip("\"'") for word in (former.unit or "").split()], "/")
        if self._check_mode:
            self._warn_of_missing_quorum()
            return
        present = context.service.unit()
        returns = process is None or DIGEST in process.environment
        if returns:
            self._stop(process)
        try:
            if returns:
                self._start_previous_unit(former)
            new_process, self._result.member_id = self._wait.until_healthy(self._any_process, old=0)
        except NotHealthy as failure:
            raise self._recover_from_failure(present, former, failure) from None
        except QuorumError as error:
            raise self._recover_from_failure(present, former, NotHealthy(error.message, alive=False)) from error
        self._result.pid = new_process.pid
        self._relocation.finish()
        context.files.remove_after_reverted_adoption(new_process.environment)

    def _previous_settings(self) -> dict[str, str]:
        """Return the current settings with the data and WAL directories that the server had before the adoption."""
        places = original_directories(self._context.files)
        if places is None:
            return self._settings
        others = {name: value for name, value in self._settings.items() if name != "ETCD_WAL_DIR"}
        return {**others, **places.environment}

    def _refuse_upgraded(self, former: PreviousFiles, process: ObservedProcess | None) -> None:
        """Raise ``Refused`` if the cluster has a newer minor version than the etcd of the previous unit."""
        before = Version.parse_or_none(former.version)
        urls = [local_url(process.environment)] if process is not None else []
        now = cluster_version(self._context.check_endpoints(self._servers.usable_clients(urls), CHECK_TIMEOUT_SECONDS))
        if before is not None and now is not None and now[:2] > before[:2]:
            raise Refused(
                f"The previous unit of {self._context.service.name} ran etcd {before}, which cannot read the data of "
                f"{now.line} any more.",
                code="previous-unit-outdated",
                remedy=f"Downgrade the cluster to {before.line} first, one minor version at a time.",
            )

    def _refuse_changed_schemes(self, former: PreviousFiles, environment: t.Mapping[str, str]) -> None:
        """Raise ``Refused`` if the server now listens with a scheme, http or https, that its previous unit lacks.

        Clients or members could then not connect to the previous unit. ``environment`` has the current settings.
        """
        for name, who in _CONNECTING.items():
            before, now = (ServerSettings(settings).schemes(name) for settings in (former.listeners, environment))
            if before and now - before:
                raise Refused(
                    f"The previous unit of {self._context.service.name} listens for {who} with "
                    f"{' and '.join(sorted(before))} only, but they now use {' and '.join(sorted(now))}.",
                    code="previous-unit-outdated",
                    remedy="Restore the previous TLS mode: set etcd_tls to optional, then to "
                    f"{'true' if 'https' in before else 'false'}, and run the playbook quorum.etcd.site after each.",
                )

    def _refuse_untrusted(self, former: PreviousFiles, process: ObservedProcess | None) -> None:
        """Raise ``Refused`` if the previous unit's peer certificates cannot connect to another member."""
        if process is None or not former.listeners or not self._verifies_connections:
            return
        with contextlib.suppress(ClientError, InvalidInput):
            url = local_url(process.environment)
            own = self._servers.client(url).status(timeout=LOGIN_TIMEOUT_SECONDS).member_id
            others = [member for member in self._servers.members(url, ()) if member.id != own]
            untrusted = self._context.untrusted(others, former.listeners, lambda path: path)
            if untrusted:
                raise Refused(
                    f"With the certificates of its previous unit, {self._context.service.name} could not connect to "
                    f"{', '.join(untrusted)}: {next(iter(untrusted.values())).rstrip('.')}.",
                    code="authority-replaced",
                    remedy="Replace the certificate files of the previous unit with certificates from the current CA. "
                    + SKIP_CONNECTION_CHECKS,
                )

    def _describe_missing_quorum(self, settings: t.Mapping[str, str]) -> str:
        """Return why the server cannot have a quorum, or an empty string if a quorum is possible."""
        if not self._verifies_connections:
            return ""
        return describe_missing_quorum(self._context, self._servers, settings)

    def _warn_of_missing_quorum(self) -> None:
        """Warn instead of refusing, because the same run may start the missing members before this member's turn."""
        missing_quorum = self._describe_missing_quorum(self._settings)
        if missing_quorum:
            self._result.warnings.append(
                f"{self._gate.request.name} cannot return to its previous unit until more members run: "
                f"{missing_quorum}."
            )

    def _wait_for_voters(self) -> None:
        """Wait for the voters that the server needs, for as long as the previous unit would be given to find them.

        The quorum gate lets an unhealthy server pass, although no unit can make the server healthy without a quorum.

        :raises Refused: the voters are still missing.
        """
        missing_quorum = poll_until(
            lambda: self._describe_missing_quorum(self._settings),
            lambda reason: not reason,
            self._start_timeout_seconds,
            _VOTERS_PAUSE_SECONDS,
            clock=self._context.clock,
        )
        if missing_quorum:
            raise Refused(
                f"{self._gate.request.name} was not restarted, because it cannot become healthy with any unit: "
                f"{missing_quorum} (waited {self._start_timeout_seconds:g} s).",
                code="unadopt-needs-quorum",
                remedy=f"{_QUORUM_REMEDY} {SKIP_CONNECTION_CHECKS}",
                temporary=True,
            )

    def _stop(self, process: ObservedProcess | None) -> None:
        """Stop the collection's service, after the quorum gate if the server is running.

        A stopped server waits for no voters, because other stopped members may be returning at the same time.
        """
        if process is not None:
            self._wait_for_voters()
            self._gate.wait(process.environment, "")
            self._gate.confirm_lock()
        self._context.service.stop()

    def _start_previous_unit(self, former: PreviousFiles) -> None:
        """Move the data back to its original directories, restore the previous unit file, and start the server.

        The call does not wait until the server is healthy.
        """
        service = self._context.service
        self._context.files.reopen_adoption()
        self._relocation.transfer_and_write_settings(self._previous_settings())
        service.write_unit(former.unit)
        if former.keeper is not None:
            self._context.keepers.restore(former.keeper)
        else:
            service.enable()
            service.start()

    def _recover_from_failure(self, present: str | None, former: PreviousFiles, failure: NotHealthy) -> ServerFailed:
        """Start the collection's unit ``present`` again after the previous unit has failed.

        ``present`` is the text of that unit. Return the error to raise.
        """
        log = read_log_since(self._context, failure.since)
        remedy = _PREVIOUS_UNIT_REMEDY
        if present == former.unit:
            outcome = "An interrupted run had already removed the unit of the collection."
            missing_quorum = self._describe_missing_quorum(self._previous_settings())
            if missing_quorum:
                outcome += f" The server cannot become healthy with any unit: {missing_quorum}."
                remedy = _QUORUM_REMEDY
            remedy = f"To run it as before, run the playbook quorum.etcd.site. {remedy}"
        else:
            try:
                outcome, remedy = self._restore_managed_unit(present)
            except QuorumError as error:
                outcome = f"The rollback failed: {error}"
        return ServerFailed(
            f"With its previous unit, {failure.described(self._context.service.name, log)} {outcome}",
            remedy=remedy,
            log=list(log),
        )

    def _restore_managed_unit(self, present: str | None) -> tuple[str, str]:
        """Stop the server, return its data to the collection's directories, and start the restored unit ``present``.

        ``present`` is the text of the collection's unit, which is written and enabled. Return a sentence that says
        whether the server is healthy, and the remedy that follows from that.
        """
        service = self._context.service
        service.stop()
        self._relocation.transfer_and_write_settings(self._settings)
        service.write_unit(present)
        service.enable()
        service.start()
        missing_quorum = self._describe_missing_quorum(self._settings)
        if missing_quorum:
            return (
                f"It was started as before, but cannot become healthy with any unit: {missing_quorum}.",
                _QUORUM_REMEDY,
            )
        try:
            self._wait.until_healthy(self._any_process, old=0)
        except NotHealthy as failure:
            reason = failure.reason.rstrip(".")
            return f"It was started as before, but is not healthy either: {reason}.", _NEITHER_UNIT_REMEDY
        self._relocation.finish()
        self._context.files.finish_update()
        return "It runs as before.", _PREVIOUS_UNIT_REMEDY


def unadopt_server(context: Context, unadoption: Unadoption, schedule: Schedule, *, check_mode: bool) -> UpdateResult:
    """Return the server to its previous unit, and remove the backup schedule."""
    result = unadoption.run()
    if result.changed or not context.files.is_managed():  # a killed run may have left the timer behind
        result.actions += schedule.remove(check_mode=check_mode)
    return result
