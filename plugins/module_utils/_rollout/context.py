# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Input and result of an update: its context, the request, and clients for the servers of the cluster."""

from __future__ import annotations

import contextlib
import dataclasses
import typing as t

from .._client.client import Client
from .._client.transport import local_url
from .._core.errors import ClientError, InvalidInput, Rejected
from .._core.model import (
    Change,
    Clock,
    Listener,
    Member,
    ObservedData,
    ObservedEndpoint,
    ObservedProcess,
    RunCommand,
    fill,
)
from .._data_directory.catching_up import Usage, usage_of
from .._deployment.files import Files
from .._deployment.service import Service
from .._deployment.startup_files import OnHost
from .._instance.performance import untrusted
from .._machine.service_user import Owner

if t.TYPE_CHECKING:
    from .._cluster.lock import Lock
    from .._deployment.containers import Programs
    from .._unmanaged.supervisors import Keepers

CHECK_TIMEOUT = 1.5  # seconds, for one request to a server
# For a request that may be the first one of its user: etcd is slow to verify passwords by intention, and takes seconds
# where a machine is busy. A login that is given up and tried again would never end.
LOGIN_TIMEOUT = 4 * CHECK_TIMEOUT


@dataclasses.dataclass(frozen=True)
class ClusterAccess:
    """How to reach the cluster's servers, replaceable by tests.

    ``connect`` takes a client URL; ``check_endpoints`` checks many servers at once; ``reachable`` returns the URLs that
    accept connections.
    """

    connect: t.Callable[[str], Client]
    check_endpoints: t.Callable[[t.Sequence[Client], float], tuple[ObservedEndpoint, ...]]
    reachable: t.Callable[[t.Iterable[str], float], frozenset[str]]
    clock: Clock
    lock: Lock


@dataclasses.dataclass(frozen=True)
class Context(ClusterAccess):
    """Everything that an update reads or changes, replaceable by tests.

    ``observe`` and ``usage_of`` take a PID; ``data`` takes the data directory and the WAL's, if that is separate;
    ``move_aside`` returns the directory's new path; ``listeners`` returns all listeners of the machine; ``untrusted``
    returns which members a server with other settings could not connect to, and why; ``blocking_units`` returns the
    units whose systemd jobs would delay a start with the given unit file.
    """

    service: Service
    files: Files
    owner: Owner
    run: RunCommand
    observe: t.Callable[[int], ObservedProcess | None]
    data: t.Callable[[str, str | None], ObservedData]
    move_aside: t.Callable[[str], str | None]
    programs: Programs
    listeners: t.Callable[[], tuple[Listener, ...]]
    keepers: Keepers
    untrusted: t.Callable[[t.Iterable[Member], t.Mapping[str, str], OnHost], dict[str, str]] = untrusted
    usage_of: t.Callable[[int], Usage] = usage_of
    blocking_units: t.Callable[[str], tuple[str, ...]] = lambda _unit: ()


@dataclasses.dataclass(frozen=True)
class GateRequest:
    """A member that is to stop for a moment, and how long to wait until the cluster can spare it, in seconds.

    ``url`` is where this machine reaches it afterwards. For the others see ``UpdateRequest``.
    """

    name: str
    url: str
    member_id: str = ""
    peers: tuple[str, ...] = ()
    transfer_to: tuple[str, ...] = ()
    gate_timeout: float = 60.0
    allow_downtime: bool = False


@dataclasses.dataclass(frozen=True)
class UpdateRequest:
    """The desired server, and how to get there. Times in seconds. One that is not to change needs no release or unit.

    ``action``: ``bootstrap``, ``start``, ``restart`` or ``sync_files``. ``member_id`` is the expected ID, empty if
    unknown. ``bootstrap`` is the content of ``bootstrap.env``: ``None`` keeps the file, empty removes it.
    ``simultaneous``: other servers of the cluster change at the same time. ``peers`` are client URLs of other members,
    for when this one cannot list them. ``transfer_to`` are names of members. ``downgrade`` is the minor version that
    the cluster must be ready to downgrade to, or ``cancel``. ``snapshot_index`` is the raft index that a snapshot by
    the previous release must cover before the desired release starts. ``return_after`` is when to return if the server
    runs but is not healthy; 0 for never. ``failed_peers`` are names of members that failed to start and without which
    there is no quorum. ``disarm``: disarm the alarm NOSPACE once the server is healthy. ``last_change`` is the time of
    the instance's last change when the plan was made, ``None`` if that does not matter. ``run`` is the ID of the run.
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

    @property
    def wal_dir(self) -> str | None:
        return self.environment.get("ETCD_WAL_DIR") or None

    @property
    def gate(self) -> GateRequest:
        name = self.environment.get("ETCD_NAME", "this member")
        return fill(GateRequest, vars(self), name=name, url=local_url(self.environment))


@dataclasses.dataclass
class UpdateResult:
    """What was done, or in check mode would be. ``before`` and ``after`` hold no secrets.

    ``notes`` are returned, ``warnings`` are printed, too. ``waiting``: the server runs but is not healthy yet, and
    ``progress`` is how far it is.
    """

    actions: list[str] = dataclasses.field(default_factory=list)
    changes: tuple[Change, ...] = ()
    notes: list[str] = dataclasses.field(default_factory=list)
    warnings: list[str] = dataclasses.field(default_factory=list)
    downtime: bool = False
    member_id: str = ""
    pid: int = 0
    waiting: bool = False
    progress: str = ""
    before: dict[str, t.Any] = dataclasses.field(default_factory=dict)
    after: dict[str, t.Any] = dataclasses.field(default_factory=dict)

    @property
    def changed(self) -> bool:
        return bool(self.actions)


class Servers:
    """Clients for the servers of the cluster, one for each URL."""

    def __init__(self, context: ClusterAccess) -> None:
        self._context = context
        self._clients: dict[str, Client] = {}

    def client(self, url: str) -> Client:
        """:raises InvalidInput: the URL or a certificate file for it is not usable."""
        if url not in self._clients:
            self._clients[url] = self._context.connect(url)
        return self._clients[url]

    def forget(self, url: str) -> None:
        """Connect anew next time: after a restart, the server may have certificates of another authority.

        The lock may still use the former client.
        """
        self._clients.pop(url, None)

    def known(self, urls: t.Iterable[str]) -> list[Client]:
        """Clients for the usable URLs: members may advertise others, such as unix sockets."""
        clients = []
        for url in urls:
            with contextlib.suppress(InvalidInput):
                clients.append(self.client(url))
        return clients

    def observe(self, url: str) -> ObservedEndpoint:
        """Check one server. One for which there is no client counts as ``denied``, not as unhealthy."""
        try:
            client = self.client(url)
        except InvalidInput as error:
            return ObservedEndpoint(url, healthy=False, problem=error.message, denied=True)
        (observed,) = self._context.check_endpoints([client], CHECK_TIMEOUT)
        return observed

    def healthy(self, url: str, timeout: float = CHECK_TIMEOUT) -> tuple[bool, str]:
        """Whether the server is healthy, and if not, why."""
        try:
            return self.client(url).healthy(timeout=timeout)
        except (ClientError, InvalidInput) as error:
            return False, error.message

    def members(self, url: str, peers: t.Iterable[str]) -> tuple[Member, ...]:
        """The member list as the server returns it, or one of ``peers`` if the server is a learner, which returns none.

        :raises ClientError: neither returned one.
        """
        try:
            return self.client(url).members(timeout=LOGIN_TIMEOUT)
        except Rejected:
            for peer in self.known(peers):
                with contextlib.suppress(ClientError):
                    return peer.members(timeout=LOGIN_TIMEOUT)
            raise
