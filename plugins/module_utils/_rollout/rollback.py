# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Roll back a failed update to the previous configuration, unless the cluster has been upgraded meanwhile."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import typing as t

from .._client.transport import local_url
from .._cluster.health import cluster_version
from .._core.errors import QuorumError, ServerFailed
from .._core.formats.log_messages import find_damage_message, has_stalled_handshakes, rejects_peer_address
from .._core.formats.server_log import is_engine_failure
from .._core.model import ObservedProcess
from .._core.settings.data_directories import DataDirectories
from .._core.settings.server_settings import ServerSettings
from .._core.text import format_extra_vars_option
from .._core.version import Version
from .._data_directory.cluster_version import read_cluster_version
from .._deployment import files as _instance
from .._deployment.containers import engine_in_command
from .._deployment.releases.archive import reports_full_disk
from .._machine.service_user import Owner, ensure_private_directory
from .context import CHECK_TIMEOUT_SECONDS, Context, Servers, UpdateRequest, UpdateResult
from .missing_quorum import describe_missing_quorum
from .relocate import Relocation
from .wait import ExpectedProcess, NotConnected, NotHealthy, RejectsLeader, StartQueued, Wait, read_log_since

_MAX_NAMED_CHANGES = 5


def _awaited_condition(log: t.Sequence[str]) -> str:
    """Return the condition under which a server that keeps exiting will start without help, or an empty string.

    The service manager restarts such a server until then, unless the service is stopped.
    """
    text = "\n".join(log)
    if reports_full_disk(text):
        return "there is room"
    return "the host has its address" if "bind: cannot assign requested address" in text else ""


@dataclasses.dataclass(frozen=True)
class Rollback:
    """The rollback of one server to the files that are saved in ``previous/``."""

    context: Context
    request: UpdateRequest
    servers: Servers
    wait: Wait
    relocation: Relocation
    result: UpdateResult

    def recover_from_error(self, process: ObservedProcess | None, error: QuorumError) -> QuorumError:
        """Roll back an update that could not write its files or start the server. Return the error to raise."""
        context, previous = self.context, self.context.files.previous()
        runs = process is not None and context.observe(process.pid) is not None
        if previous is None or previous.blank or self._matches_current_files(previous):
            if runs:
                context.files.drop_previous()
            elif process is not None:
                with contextlib.suppress(QuorumError):  # the server was stopped to move its data
                    self._start_previous_server(previous)
            return error
        if not runs:
            return self.recover_from_unhealthy(NotHealthy(error.message.rstrip("."), alive=False), remedy=error.remedy)
        try:
            self._restore_files(previous)
            context.files.drop_previous()
            outcome = "The previous files were restored; the server was not stopped."
        except QuorumError as second:
            outcome = f"Restoring the previous files failed, too: {second.message}"
        return type(error)(f"{error.message} {outcome}", remedy=error.remedy, **error.details)

    def recover_from_unhealthy(self, failure: NotHealthy, *, remedy: str = "") -> ServerFailed:
        """Roll back an update whose server did not become healthy, if that is possible. Return the error to raise.

        Without a rollback, the server may be left stopped or running. The error says which, and has the server's log.

        :param remedy: replaces the default remedy, if the cause is not in etcd's log.
        """
        if isinstance(failure, StartQueued):
            return self._leave_queued(failure)
        if isinstance(failure, NotConnected) and not failure.may_stop:
            return self._error(failure, (), "The server was left running.", remedy=failure.remedy)
        context = self.context
        previous = context.files.previous()
        began = previous.began if previous is not None else context.clock.time() - self.request.start_timeout
        began = max(began, failure.since)
        unchanged = previous is None or self._matches_current_files(previous)
        obstacle = (
            self._find_rollback_obstacle(previous)
            if previous is not None and not previous.blank and not unchanged
            else ""
        )
        # Read before the server stops, whose shutdown messages explain nothing.
        log = read_log_since(context, began) if failure.alive or unchanged else ()
        retries_until = _awaited_condition(log) if unchanged else ""
        # A snapshot from the leader would sooner or later overwrite the data of a server that rejects its entries.
        protects_data = isinstance(failure, RejectsLeader)
        keeps_running = bool(retries_until) or (failure.alive and not protects_data and (unchanged or bool(obstacle)))
        log_command = context.service.log_command  # a rollback may restore another value of log-outputs
        rolled_back = False
        try:
            if not keeps_running:
                # Stop first, or a unit that keeps restarting would start with half-restored files.
                context.service.stop()
            log = log or read_log_since(context, began)
            state = "left running" if keeps_running else "left stopped"
            state = f"left to start by itself once {retries_until}" if retries_until else state
            if previous is None or unchanged:
                context.files.drop_previous()
                outcome = f"No previous configuration differs from this one; the server was {state}."
            elif previous.blank:
                outcome = f"This was its first start: it was {state}, and its files were kept."
            elif obstacle:
                outcome = f"The previous release cannot be restored: {obstacle}. The new release was {state}."
            else:
                outcome, rolled_back = self._roll_back(previous)
        except QuorumError as error:
            outcome = f"The rollback failed: {error}"
        remedy = remedy or self._remedy(failure, log, log_command, rolled_back=rolled_back)
        return self._error(failure, log, outcome, remedy=remedy, rolled_back=rolled_back)

    def _leave_queued(self, failure: StartQueued) -> ServerFailed:
        """Return the error for a start that systemd still has queued, without rolling back.

        The new configuration has not been tried yet. The next run continues the update, as after an interruption.
        """
        previous = self.context.files.previous()
        if previous is not None and self._matches_current_files(previous):
            self.context.files.drop_previous()
        return self._error(failure, (), "", remedy=failure.remedy)

    def _matches_current_files(self, previous: _instance.PreviousFiles) -> bool:
        """Return whether ``etcd.env``, the release link and the unit on disk all equal their copies in ``previous``."""
        files = self.context.files
        return (previous.environment, previous.release, previous.unit) == (
            files.read(_instance.ENVIRONMENT),
            files.release(),
            self.context.service.unit(),
        )

    def _find_rollback_obstacle(self, previous: _instance.PreviousFiles) -> str:
        """Return why the previous release must not run again, or an empty string if it may."""
        if previous.release in (None, self.request.release) and not previous.unmanaged:
            return ""
        desired = Version.parse_or_none(self.request.version)
        before = Version.parse_or_none(previous.version or self.context.programs.version(previous.release or ""))
        if desired is not None and before is not None and before[:2] >= desired[:2]:
            return ""
        if before is None:
            return f"the version of {previous.release or 'the previous server'} is unknown"
        peers = dict.fromkeys(self.request.peers)
        local = local_url(self.request.environment)
        observed = self.context.check_endpoints(self.servers.usable_clients([local, *peers]), CHECK_TIMEOUT_SECONDS)
        newest = cluster_version(observed)
        if newest is None:
            # The database proves an upgrade, but not the opposite, because this member may lag.
            stored = read_cluster_version(self.request.places.database)
            newest = stored if stored is not None and stored[:2] > before[:2] else None
        if newest is None:
            # A single member has no peers to ask, and members that start together are not healthy yet. If the cluster
            # was upgraded after all, the previous release refuses to start.
            return "no other member reported the cluster's version" if peers and self.request.wait_for_quorum else ""
        return (
            ""
            if newest[:2] <= before[:2]
            else f"the cluster has been upgraded to {newest.line}, and the previous release is {before}"
        )

    def _roll_back(self, previous: _instance.PreviousFiles) -> tuple[str, bool]:
        """Restore the previous files and data location, restart the server, and wait until it is healthy.

        Return a sentence about the outcome, and whether the server is healthy.
        """
        context = self.context
        self.relocation.move_back(previous.variables)
        self._restore_files(previous)
        self._start_previous_server(previous)
        expected = ExpectedProcess(
            environment=self.request.environment if previous.unmanaged else previous.variables,
            executable=self.context.programs.executable(previous.release) if previous.release else "",
            member_id=self.request.member_id,
            unmanaged=previous.unmanaged,
        )
        try:
            process, dummy = self.wait.until_healthy(expected, old=0)
        except NotHealthy as failure:
            if isinstance(failure, RejectsLeader):
                context.service.stop()
            return (
                f"Rolled back, but the previous configuration is not healthy either: {failure.reason.rstrip('.')}.",
                False,
            )
        self.relocation.finish()
        context.files.drop_previous()
        return f"Rolled back: the previous configuration is running and healthy (process {process.pid}).", True

    def _restore_files(self, previous: _instance.PreviousFiles) -> None:
        """Restore the previous configuration and unit, and give the data back to the user of the previous server."""
        self.context.files.roll_back()
        self.context.service.write_unit(previous.unit)
        user, _colon, group = previous.owner.partition(":")
        if user and not Owner(user, group).is_missing():
            settings = previous.variables or self.request.environment
            for path in filter(
                os.path.isdir, DataDirectories.from_environment(settings, self.request.data_dir).configured
            ):
                ensure_private_directory(path, Owner(user, group), owns_parent=False)

    def _start_previous_server(self, previous: _instance.PreviousFiles | None) -> None:
        """Return the server to its previous supervisor if it had one, otherwise restart the service."""
        if previous is not None and previous.keeper is not None:
            self.context.keepers.restore(previous.keeper)
        else:
            self.context.service.restart()

    def _error(
        self, failure: NotHealthy, log: tuple[str, ...], outcome: str, *, remedy: str, rolled_back: bool = False
    ) -> ServerFailed:
        """Build the error for a failed update, with the failure, the ``outcome``, the log and the actions so far."""
        return ServerFailed(
            f"{failure.described(self.context.service.name, log)} {outcome}".rstrip(),
            remedy=remedy,
            log=list(log),
            rolled_back=rolled_back,
            peer_urls=self._configured_peer_urls(),
            changed=True,
            actions=list(self.result.actions),
            changes=[dataclasses.asdict(change) for change in self.result.changes],
        )

    def _configured_peer_urls(self) -> list[str]:
        """Return the peer URLs in the collection's configuration as it is now, or nothing if there is none."""
        with contextlib.suppress(QuorumError):
            files = self.context.files
            return list(ServerSettings(files.parse(files.environment() or "")).peer_urls)
        return []

    def _remedy(self, failure: NotHealthy, log: t.Sequence[str], log_command: str, *, rolled_back: bool) -> str:
        """Choose the remedy for a failed update, based on the kind of failure and the server's log."""
        if isinstance(failure, NotConnected):
            return failure.remedy
        is_damaged = bool(find_damage_message(log))
        if self.request.failed_peers and not is_damaged:
            return f"Follow the remedy for {', '.join(self.request.failed_peers)}, then run again."
        name = self.request.environment.get("ETCD_NAME", "")
        if isinstance(failure, RejectsLeader) and not rolled_back:
            return (
                "Keep a copy of that directory before the server starts again. Then open its peer port, or replace the "
                f"member with {format_extra_vars_option('etcd_replace_members', [name])}."
            )
        if is_damaged and name:
            return self._remedy_for_damage(name)
        if failure.alive and not rolled_back:
            missing_quorum = describe_missing_quorum(self.context, self.servers, self.request.environment)
            if missing_quorum:
                return self._remedy_for_missing_quorum(missing_quorum)
            if not log:
                return "If it does not answer at all, restart its service. Then run again."
        return self._remedy_from_log(log, log_command, rolled_back=rolled_back)

    def _remedy_for_missing_quorum(self, missing_quorum: str) -> str:
        """Return the remedy for a server that lacks other voters. A first start has no data to restore from."""
        remedy = (
            f"The member cannot become healthy, because {missing_quorum}. Start etcd on the machines of these voters, "
            "or repair the network, and run again."
        )
        if self.request.action == "bootstrap":
            return remedy
        return (
            f"{remedy} Only if these voters are permanently lost, run quorum.etcd.restore with "
            "-e etcd_restore=survivors, which keeps the remaining data."
        )

    def _remedy_from_log(self, log: t.Sequence[str], log_command: str, *, rolled_back: bool) -> str:
        """Choose the remedy for a server with intact data that has not started or has not become healthy."""
        engine = engine_in_command(self.request.unit, self.context.run) if is_engine_failure(log) else None
        if engine is not None:
            return "Correct the etcd_container_* variables, then run again." if rolled_back else engine.repair_advice
        if rejects_peer_address(log):
            return (
                "A peer's certificate is not valid for the address from which the peer connects. Add that address to "
                "the certificate (with managed certificates, to etcd_tls_names). For a wildcard certificate, you can "
                "instead add a PTR record for each member's address. If your CA only signs certificates for members, "
                "you can also set peer-skip-client-san-verification (before etcd 3.6: "
                "experimental-peer-skip-client-san-verification) to true in etcd_settings. Then run again."
            )
        if has_stalled_handshakes(log):
            return (
                "The peers connect, but their handshakes time out, as when the network drops large packets. Test with "
                "`ping -M do -s 1472 PEER` on this host. If only smaller sizes get an answer, lower the MTU of the "
                "hosts' interfaces. Then run again."
            )
        reading = f"For the whole log, run `{log_command}` on the host."
        if rolled_back:
            changed = ", ".join(change.key for change in self.result.changes[:_MAX_NAMED_CHANGES]) or "the inventory"
            return f"Correct or undo the change of {changed}, and run again. {reading}"
        return f"{reading} Correct the setting or the file that the log names, and run again."

    def _remedy_for_damage(self, name: str) -> str:
        """Return the remedy for the damaged data of the member ``name``, which depends on the other members."""
        if not self.request.peers:
            return (
                "The member's data is damaged or outdated. To recover what is left of it, run quorum.etcd.restore "
                "-e etcd_restore=survivors."
            )
        observed = self.context.check_endpoints(self.servers.usable_clients(self.request.peers), CHECK_TIMEOUT_SECONDS)
        if any(peer.healthy for peer in observed):
            return (
                "The member's data is damaged or outdated. The other members have a quorum and all the data. To "
                f"replace the member, run quorum.etcd.site {format_extra_vars_option('etcd_replace_members', [name])}."
            )
        return (
            "The member's data is damaged or outdated, and no other member is healthy yet. To continue with the "
            "members that have intact data, run quorum.etcd.site again. If that ends in the same way, run "
            "quorum.etcd.restore -e etcd_restore=survivors."
        )
