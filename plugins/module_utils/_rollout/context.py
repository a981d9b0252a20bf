# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the inputs and the result of a server update, and the clients for the cluster's servers."""

from __future__ import annotations

import contextlib
import dataclasses
import typing as t

from .._client.client import Client
from .._client.transport import local_url
from .._cluster.connectivity import Survey
from .._core.choices import NO_PEER_CHECK
from .._core.errors import ClientError, InvalidInput, Problem, Rejected
from .._core.model import (
    Change,
    Clock,
    Listener,
    Member,
    ObservedData,
    ObservedEndpoint,
    ObservedProcess,
    RunCommand,
    dataclass_from_mapping,
)
from .._core.settings.data_directories import DataDirectories
from .._data_directory.catching_up import Usage, read_resource_usage
from .._deployment.dependents import Dependents
from .._deployment.files import Files
from .._deployment.service import Service
from .._deployment.startup_files import OnHost
from .._instance.peers.tls_check import check_peer_tls
from .._instance.start_check.obstacles import NextStart
from .._machine.service_user import Owner

if t.TYPE_CHECKING:
    from .._cluster.lock import Lock
    from .._deployment.containers import ReleaseBinaries
    from .._unmanaged.supervisors import SupervisorControl

CHECK_TIMEOUT_SECONDS = 1.5  # for one request to a server
# The timeout of a request that may need a login first. etcd verifies passwords slowly by design, which takes seconds on
# a busy machine. With a shorter timeout, every attempt to log in could time out.
LOGIN_TIMEOUT_SECONDS = 4 * CHECK_TIMEOUT_SECONDS

SurveyPeers = t.Callable[[ObservedProcess, t.Mapping[str, str], str, t.Sequence[Member], t.Container[str]], Survey]


@dataclasses.dataclass(frozen=True)
class ClusterAccess:
    """The access to the cluster's servers, which tests replace.

    :param connect: returns a client for a client URL.
    :param check_endpoints: checks several servers in parallel, with a timeout.
    :param reachable: returns the URLs that accept connections within a timeout.
    """

    connect: t.Callable[[str], Client]
    check_endpoints: t.Callable[[t.Sequence[Client], float], tuple[ObservedEndpoint, ...]]
    reachable: t.Callable[[t.Iterable[str], float], frozenset[str]]
    clock: Clock
    lock: Lock


@dataclasses.dataclass(frozen=True)
class Context(ClusterAccess):
    """The access to everything that an update reads or changes, which tests replace.

    :param observe: returns the etcd process with a PID, or ``None``.
    :param data: observes a data directory and, if it is separate, the WAL directory.
    :param move_aside: renames a data directory, and returns its new path.
    :param listeners: returns all listeners on the machine.
    :param untrusted: returns the members that a server with other settings could not connect to, with the reasons.
    :param usage_of: returns the resource usage of a PID.
    :param blocking_units: returns the units whose systemd jobs would delay a start with the given unit file.
    :param start_obstacles: returns what on this host would keep a running server from starting again.
    :param survey_peers: examines a server's connections. It takes the process, the environment and unit that name its
        certificates, the other members, and the IDs of the members to connect to.
    :param leads_elsewhere: returns whether another server than this process accepts the connections to a URL.
    :param is_closed_here: returns whether a URL leads to this host, but nothing listens there.
    """

    service: Service
    files: Files
    owner: Owner
    run: RunCommand
    observe: t.Callable[[int], ObservedProcess | None]
    data: t.Callable[[str, str | None], ObservedData]
    move_aside: t.Callable[[str], str | None]
    programs: ReleaseBinaries
    listeners: t.Callable[[], tuple[Listener, ...]]
    keepers: SupervisorControl
    untrusted: t.Callable[[t.Iterable[Member], t.Mapping[str, str], OnHost], dict[str, str]] = check_peer_tls
    usage_of: t.Callable[[int], Usage] = read_resource_usage
    blocking_units: t.Callable[[str], tuple[str, ...]] = lambda _unit: ()
    dependents: Dependents | None = None
    start_obstacles: t.Callable[[NextStart], tuple[Problem, ...]] = lambda _start: ()
    survey_peers: SurveyPeers = lambda *_arguments: Survey()
    leads_elsewhere: t.Callable[[ObservedProcess, str], bool] = lambda _process, _url: False
    is_closed_here: t.Callable[[str], bool] = lambda _url: False


@dataclasses.dataclass(frozen=True)
class GateRequest:
    """A request to stop a member briefly, with the seconds to wait at the quorum gate in ``gate_timeout``.

    ``url`` is the client URL at which this machine reaches the member afterwards. See ``UpdateRequest`` for the other
    fields.
    """

    name: str
    url: str
    member_id: str = ""
    peers: tuple[str, ...] = ()
    transfer_to: tuple[str, ...] = ()
    gate_timeout: float = 60.0
    allow_downtime: bool = False
    skip_start_checks: tuple[str, ...] = ()


@dataclasses.dataclass(frozen=True)
class UpdateRequest:
    """The desired state of a server, and how to reach it. Times are in seconds.

    ``release`` and ``unit`` may be empty if the server's configuration is not going to change.

    :param action: ``bootstrap``, ``start``, ``restart`` or ``sync_files``.
    :param bootstrap: the content of ``bootstrap.env``. ``None`` keeps the file, and an empty mapping removes it.
    :param member_id: the expected member ID, or an empty string if it is unknown.
    :param simultaneous: whether other servers of the cluster change at the same time.
    :param skip_start_checks: the codes of the start checks that only warn.
    :param transfer_to: the names of the preferred members for a leadership transfer.
    :param downgrade: the minor version that the cluster must be ready to downgrade to, or ``cancel``.
    :param snapshot_index: the raft index that a raft snapshot by the previous release must cover before the desired
        release starts.
    :param disarm: whether to disarm the NOSPACE alarm once the server is healthy.
    :param peers: the client URLs of other members, in case this member cannot list them.
    :param return_after: the time after which to return if the server is running but not yet healthy. 0 means never.
    :param failed_peers: the names of members that failed to start, and without which there is no quorum.
    :param last_change: the time of the instance's last change when the plan was made. ``None`` skips the check for
        changes by other runs.
    :param run: the ID of this run.
    :param verify_ports: whether to examine the connections between the members.
    :param peer_check: what happens if the server is healthy, but not connected in both directions: ``none``, ``fail``
        or ``roll_back``.
    :param excused_peers: the IDs of the members whose connections with this member a later step repairs.
    :param repairs_connections: whether the update may repair connections that fail now.
    """

    action: str
    environment: t.Mapping[str, str]
    data_dir: str
    release: str = ""
    version: str = ""
    unit: str = ""
    bootstrap: t.Mapping[str, str] | None = None
    etcdctl: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    enabled: bool = True
    member_id: str = ""
    wait_for_quorum: bool = False
    simultaneous: bool = False
    allow_downtime: bool = False
    skip_start_checks: tuple[str, ...] = ()
    transfer_to: tuple[str, ...] = ()
    downgrade: str = ""
    snapshot_index: int = 0
    disarm: bool = False
    peers: tuple[str, ...] = ()
    gate_timeout: float = 60.0
    start_timeout: float = 120.0
    return_after: float = 0.0
    failed_peers: tuple[str, ...] = ()
    last_change: float | None = None
    run: str = ""
    verify_ports: bool = True
    peer_check: str = NO_PEER_CHECK
    excused_peers: tuple[str, ...] = ()
    repairs_connections: bool = False

    @classmethod
    def from_options(cls, options: t.Mapping[str, t.Any], **fields: t.Any) -> UpdateRequest:
        """Build a request from the options of the module ``server``, whose option ``internal`` can set any field."""
        return dataclass_from_mapping(cls, {**options, **(options.get("internal") or {})}, **fields)

    @property
    def wal_dir(self) -> str | None:
        """The separate WAL directory in ``ETCD_WAL_DIR``, or ``None`` if that variable is unset or empty."""
        return self.environment.get("ETCD_WAL_DIR") or None

    @property
    def places(self) -> DataDirectories:
        """The directories in which the member's files are to be."""
        return DataDirectories.of(self.data_dir, self.wal_dir)

    @property
    def gate(self) -> GateRequest:
        """The request for the quorum gate, with the member's name and local client URL taken from ``environment``."""
        name = self.environment.get("ETCD_NAME", "this member")
        return dataclass_from_mapping(GateRequest, vars(self), name=name, url=local_url(self.environment))


@dataclasses.dataclass
class UpdateResult:
    """What an update has done, or would do in check mode.

    ``before`` and ``after`` are the diff, and contain no secrets. ``notes`` are only returned, while ``warnings`` are
    also printed. ``waiting`` means that the server is running but not yet healthy, and ``progress`` then describes its
    progress.
    """

    actions: list[str] = dataclasses.field(default_factory=list)
    changes: tuple[Change, ...] = ()
    notes: list[str] = dataclasses.field(default_factory=list)
    warnings: list[str] = dataclasses.field(default_factory=list)
    downtime: bool = False
    member_id: str = ""
    cluster_id: str = ""
    pid: int = 0
    waiting: bool = False
    progress: str = ""
    before: dict[str, t.Any] = dataclasses.field(default_factory=dict)
    after: dict[str, t.Any] = dataclasses.field(default_factory=dict)

    @property
    def changed(self) -> bool:
        """Whether any action was recorded."""
        return bool(self.actions)


class Servers:
    """A cache of clients for the cluster's servers, by URL."""

    def __init__(self, context: ClusterAccess) -> None:
        """Store the access to the cluster, and start with an empty cache of clients."""
        self._context = context
        self._clients: dict[str, Client] = {}

    def client(self, url: str) -> Client:
        """Return the client for a URL, and create it on first use.

        :raises InvalidInput: the URL, or a certificate file for it, is not usable.
        """
        if url not in self._clients:
            self._clients[url] = self._context.connect(url)
        return self._clients[url]

    def forget(self, url: str) -> None:
        """Drop the cached client for a URL, because a restarted server may have certificates from another CA.

        The client is not closed, because the cluster lock may still use it.
        """
        self._clients.pop(url, None)

    def usable_clients(self, urls: t.Iterable[str]) -> list[Client]:
        """Return clients for the URLs, skipping unusable URLs, such as the Unix sockets that members may advertise."""
        clients = []
        for url in urls:
            with contextlib.suppress(InvalidInput):
                clients.append(self.client(url))
        return clients

    def observe(self, url: str) -> ObservedEndpoint:
        """Query one server for its health, versions, status, members and alarms, and return the responses.

        If no client can be created for the URL, the result is unhealthy and marked as ``denied``.
        """
        try:
            client = self.client(url)
        except InvalidInput as error:
            return ObservedEndpoint(url, healthy=False, problem=error.message, denied=True)
        (observed,) = self._context.check_endpoints([client], CHECK_TIMEOUT_SECONDS)
        return observed

    def check_health(self, url: str, timeout: float = CHECK_TIMEOUT_SECONDS) -> tuple[bool, str]:
        """Return whether the server is healthy, and the reason if it is not."""
        try:
            return self.client(url).healthy(timeout=timeout)
        except (ClientError, InvalidInput) as error:
            return False, error.message

    def read_peer_activity(self, url: str) -> t.Mapping[str, bool] | None:
        """Return ``Client.peer_activity`` of a server, or ``None`` if the request fails."""
        try:
            return self.client(url).peer_activity(timeout=CHECK_TIMEOUT_SECONDS)
        except (ClientError, InvalidInput):
            return None

    def members(self, url: str, peers: t.Iterable[str]) -> tuple[Member, ...]:
        """Return the member list from the server at ``url``, or from the first of the ``peers`` that answers.

        ``peers`` are client URLs. They are only asked if the server rejects the request, as a learner does.
        """
        try:
            return self.client(url).members(timeout=LOGIN_TIMEOUT_SECONDS)
        except Rejected:
            for peer in self.usable_clients(peers):
                with contextlib.suppress(ClientError):
                    return peer.members(timeout=LOGIN_TIMEOUT_SECONDS)
            raise
