# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Verify that a member and its peers can open new connections, before the member stops and after it has started."""

from __future__ import annotations

import dataclasses
import typing as t

from .._client.transport import local_url
from .._cluster.connectivity import Faults, Survey, find_faults, find_separated_voters
from .._cluster.quorum import quorum
from .._cluster.skipped_checks import SKIP_CONNECTION_CHECKS
from .._core.errors import ClientError, InvalidInput, Problem, Refused, host_problem
from .._core.formats.log_messages import parse_logged_sources, rejects_peer_certificate
from .._core.formats.server_log import summarize_failure
from .._core.links import TLS, UNREACHABLE, link_remedy
from .._core.model import Member, ObservedProcess
from .._core.settings.environment import STANDS_BY
from .._core.settings.server_settings import ServerSettings
from .._machine.waiting import attempts
from .context import CHECK_TIMEOUT_SECONDS, Context, Servers, UpdateRequest

_PAUSE_SECONDS = 0.2
_MAX_LOG_LINES = 5000
_MAX_LOG_AGE_SECONDS = 600.0  # the beginning of an older log may have been rotated away
_INCOMING_REMEDY = (
    "Make that URL resolve to this host for all members and open its port, or correct etcd_address, "
    "etcd_listen_address or etcd_peer_port. quorum.etcd.status shows what each member gets when it connects."
)
_REJECTION_REMEDY = "Correct the peer-* settings in etcd_settings, or the peer certificates of those members."
_SEPARATED_REMEDY = "Repair the network between these members. quorum.etcd.status shows what each member cannot reach."


@dataclasses.dataclass(frozen=True)
class PeerCheck:
    """The check of one member's connections with the other voters. It finds nothing without ``verify_ports``."""

    context: Context
    request: UpdateRequest
    servers: Servers

    def before_restart(
        self, process: ObservedProcess, members: t.Sequence[Member], member_id: str, healthy: t.Mapping[str, str]
    ) -> Problem | None:
        """Return why the member would not reconnect with its desired settings, or why the others depend on it.

        :param healthy: the client URLs of the other healthy voters, by member ID.
        """
        request = self.request
        survey = self._survey(process, request.environment, request.unit, members, member_id, healthy)
        faults = self._without_connected_peers(find_faults(survey, healthy), survey, member_id, healthy)
        faults = self._without_repairable(faults, members, healthy)
        obstacle = _describe(faults, members, member_id, process) or self._find_separation(members, member_id, healthy)
        return _with_way_out(obstacle)

    def before_reboot(
        self,
        process: ObservedProcess,
        members: t.Sequence[Member],
        member_id: str,
        healthy: t.Mapping[str, str],
        *,
        is_stopping: bool,
    ) -> Problem | None:
        """Return why the member would not reconnect after a reboot, or why the other members depend on it.

        :param healthy: the client URLs of the other healthy voters, by member ID.
        :param is_stopping: whether the machine shuts down anyway, so that only the other members are worth a wait.
        """
        survey = self._survey(process, process.environment, self._running_unit(), members, member_id, healthy)
        faults = self._without_connected_peers(find_faults(survey, healthy), survey, member_id, healthy)
        # A fault with every peer is probably this machine's own, such as a firewall rule that the reboot removes.
        if len(faults.incoming) == len(healthy):
            faults = dataclasses.replace(faults, incoming=())
        if len(faults.outgoing) == len(healthy):
            faults = dataclasses.replace(faults, outgoing=_rejected_certificates(faults).outgoing)
        faults = self._without_repairable(Faults(incoming=faults.incoming) if is_stopping else faults, members, healthy)
        obstacle = _describe(faults, members, member_id, process) or self._find_separation(members, member_id, healthy)
        return _with_way_out(obstacle)

    def require_own_urls(self, process: ObservedProcess) -> None:
        """Raise ``Refused`` if a desired peer URL leads to another server, for a member that gets it without a restart.

        The member's open connections would hide that until its next restart.
        """
        urls = ServerSettings(self.request.environment).peer_urls
        for url in urls if self.request.verify_ports else ():
            if self.context.leads_elsewhere(process, url):
                raise Refused(
                    f"{url} leads to another server than {self.request.gate.name}. The member list was not changed.",
                    code="peer-url-taken",
                    remedy=f"Correct etcd_address, or the DNS record of that name. {SKIP_CONNECTION_CHECKS}",
                )

    def after_start(self, process: ObservedProcess, member_id: str, timeout_seconds: float) -> Problem | None:
        """Wait until a new process is connected in both directions with all running voters, or return what fails."""
        if not self.request.verify_ports:
            return None
        members = self._list_members(process)
        voters = [
            member
            for member in members
            if member.started and not member.is_learner and member.id not in (member_id, *self.request.excused_peers)
        ]
        heard = self.servers.read_peer_activity(local_url(process.environment)) or {}
        running = {*heard, *self._find_healthy(voter for voter in voters if voter.id not in heard)}
        peers = [voter.id for voter in voters if voter.id in running]
        for _attempt in attempts(timeout_seconds, _PAUSE_SECONDS, clock=self.context.clock):
            self.context.lock.renew()
            survey = self._survey(process, process.environment, self._running_unit(), members, member_id, peers)
            faults = self._find_faults_since_start(process, survey, peers)
            if not faults:
                return None
            members = self._list_members(process) or members  # a peer may have got a new URL meanwhile
        # A peer may also have stopped since it was heard.
        healthy = self._find_healthy(voter for voter in voters if voter.id in peers)
        peers = [peer for peer in peers if peer in healthy or _may_be_source(survey, peer)]
        faults = self._find_faults_since_start(process, survey, peers)
        faults = self._without_connected_peers(faults, survey, member_id, healthy)
        rejection = self._find_rejection(process) if faults.incoming else ""
        return _with_way_out(_describe(faults, members, member_id, process, rejection))

    def find_lost_client_urls(self, previous: t.Mapping[str, str]) -> Problem | None:
        """Return the obstacle that a voter's new settings have closed all client URLs that it advertises, or ``None``.

        :param previous: the settings before the update.
        """
        settings = self.request.environment
        names = ("ETCD_ADVERTISE_CLIENT_URLS", "ETCD_LISTEN_CLIENT_URLS")
        advertised, listened = (settings.get(name, "") for name in names)
        is_changed = all(name in previous for name in names) and any(
            previous[name] != settings.get(name) for name in names
        )
        # A standby member does not serve at the URLs that it advertises.
        if not (self.request.verify_ports and is_changed and advertised) or STANDS_BY in settings:
            return None
        if not all(map(self.context.is_closed_here, ServerSettings(settings).client_urls)):
            return None
        return host_problem(
            "client-url-closed",
            f"clients and other members cannot reach it at {advertised} (its server listens at {listened})",
            "Correct etcd_listen_address, or listen-client-urls and advertise-client-urls in etcd_settings. "
            "If you are sure that clients and other members can connect, set etcd_verify_ports: false.",
        )

    def _survey(
        self,
        process: ObservedProcess,
        environment: t.Mapping[str, str],
        unit: str,
        members: t.Sequence[Member],
        member_id: str,
        peers: t.Collection[str],
    ) -> Survey:
        """Return the evidence about the connections with ``peers``, for the certificates in ``environment``."""
        if not peers or not self.request.verify_ports:
            return Survey()
        others = [member for member in members if member.id != member_id]
        return self.context.survey_peers(process, environment, unit, others, peers)

    def _running_unit(self) -> str:
        """Return the unit on the host, which maps the paths of the running server."""
        return self.context.service.unit() or ""

    def _without_connected_peers(
        self, faults: Faults, survey: Survey, member_id: str, healthy: t.Mapping[str, str]
    ) -> Faults:
        """Return the faults without the missing peers whose own servers do not confirm that they cannot connect.

        Members at several addresses of one machine all connect from the same address.
        """
        if not any(map(survey.is_source, survey.addresses)):
            return faults

        def is_disconnected(peer: str) -> bool:
            activity = self.servers.read_peer_activity(healthy[peer]) if peer in healthy else {}
            return activity is not None and not activity.get(member_id, False)

        return dataclasses.replace(faults, incoming=tuple(filter(is_disconnected, faults.incoming)))

    def _without_repairable(self, faults: Faults, members: t.Sequence[Member], healthy: t.Sized) -> Faults:
        """Return the faults that this run does not expect to repair.

        A rejected certificate usually fails in both directions, and a restart does not replace it. It is therefore only
        excused if the remaining voters are enough for the member to come back.
        """
        excused, rejected = self.request.excused_peers, _rejected_certificates(faults).outgoing
        if len(healthy) - len(rejected) + 1 >= quorum(sum(not member.is_learner for member in members)):
            rejected = tuple(link for link in rejected if link.member_id not in excused)
        if self.request.repairs_connections:
            return Faults(rejected)
        blocked = (link for link in faults.outgoing if link.fault != TLS and link.member_id not in excused)
        return Faults((*rejected, *blocked), tuple(peer for peer in faults.incoming if peer not in excused))

    def _find_faults_since_start(self, process: ObservedProcess, survey: Survey, peers: t.Collection[str]) -> Faults:
        """Return the faults in a survey. If the addresses do not show each peer's connection, the log decides."""
        if survey.sources is None or all(map(survey.is_source, peers)):
            return find_faults(survey, peers)
        log = self.context.service.log(since=process.started - 1, lines=_MAX_LOG_LINES)
        is_whole = len(log) < _MAX_LOG_LINES and self.context.clock.time() - process.started < _MAX_LOG_AGE_SECONDS
        # Without any incoming connection, the lines can only come from the previous process.
        return find_faults(survey, peers, parse_logged_sources(log) if is_whole and survey.sources else None)

    def _find_rejection(self, process: ObservedProcess) -> str:
        """Return the last message in which the server has rejected a certificate, or an empty string."""
        log = self.context.service.log(since=process.started, lines=_MAX_LOG_LINES)
        return summarize_failure([line for line in log if rejects_peer_certificate([line])])

    def _find_separation(
        self, members: t.Sequence[Member], member_id: str, healthy: t.Mapping[str, str]
    ) -> Problem | None:
        """Return the obstacle that the other voters are only connected through this member, if they are."""
        is_voter = any(member.id == member_id and not member.is_learner for member in members)
        if not is_voter or len(healthy) < 2 or self.request.allow_downtime or not self.request.verify_ports:
            return None
        connected: dict[str, set[str] | None] = {}
        for peer, url in healthy.items():
            activity = self.servers.read_peer_activity(url)
            connected[peer] = None if activity is None else {other for other in activity if activity[other]}
        labels = {member.id: member.label for member in members}
        pairs = [f"{labels[first]} and {labels[second]}" for first, second in find_separated_voters(members, connected)]
        if not pairs:
            return None
        return host_problem(
            "peer-unreachable", f"there is no connection between {', or between '.join(pairs)}", _SEPARATED_REMEDY
        )

    def _list_members(self, process: ObservedProcess) -> tuple[Member, ...]:
        """Return the member list, or nothing if this user may not read it."""
        try:
            return self.servers.members(local_url(process.environment), self.request.peers)
        except (ClientError, InvalidInput):
            return ()

    def _find_healthy(self, members: t.Iterable[Member]) -> dict[str, str]:
        """Return a client URL of each healthy member, by member ID."""
        clients = self.servers.usable_clients(url for member in members for url in member.client_urls)
        answers = self.context.check_endpoints(clients, CHECK_TIMEOUT_SECONDS)
        return {
            answer.status.member_id: answer.endpoint
            for answer in answers
            if answer.healthy and answer.status is not None
        }


def _with_way_out(obstacle: Problem | None) -> Problem | None:
    """Return the obstacle with a remedy that ends with the way to skip the check."""
    return obstacle and dataclasses.replace(obstacle, remedy=f"{obstacle.remedy} {SKIP_CONNECTION_CHECKS}")


def _rejected_certificates(faults: Faults) -> Faults:
    """Return only the faults in which one side rejects the certificate of the other side."""
    return Faults(tuple(link for link in faults.outgoing if link.fault == TLS))


def _may_be_source(survey: Survey, member_id: str) -> bool:
    """Return whether a member is connected to the server, or may be if its name has no address here."""
    return survey.is_source(member_id) or (not survey.addresses.get(member_id) and survey.has_unknown_sources)


def _describe(
    faults: Faults, members: t.Sequence[Member], member_id: str, process: ObservedProcess, rejection: str = ""
) -> Problem | None:
    """Return which member cannot resolve or reach which URL and what helps, or ``None`` without faults.

    :param rejection: what the server has logged about a certificate that it does not accept.
    """
    if not faults:
        return None
    labels = {member.id: member.label for member in members}
    name = labels.get(member_id) or process.environment.get("ETCD_NAME", "this member")
    problems = [link.describe(name, labels.get(link.member_id, link.member_id)) for link in faults.outgoing]
    remedies = [link.remedy for link in faults.outgoing]
    if faults.incoming:
        urls = ", ".join(url for member in members if member.id == member_id for url in member.peer_urls)
        sources = " and ".join(labels.get(peer, peer) for peer in faults.incoming)
        listened = process.environment.get("ETCD_LISTEN_PEER_URLS", "localhost")
        cause = f"its server logged: {rejection}" if rejection else f"its server listens at {listened}"
        problems.append(f"{sources} cannot connect to {name} at {urls} ({cause})")
        remedies.append(_REJECTION_REMEDY if rejection else _INCOMING_REMEDY)
    if _INCOMING_REMEDY in remedies:  # it includes the remedy for a blocked port
        remedies = [remedy for remedy in remedies if remedy != link_remedy(UNREACHABLE)]
    return host_problem("peer-unreachable", "; ".join(problems), " ".join(dict.fromkeys(remedies)))
