# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the data model: frozen dataclasses whose only behaviour is derived from their fields.

Member and cluster IDs are lower-case hexadecimal strings without leading zeros, as etcdctl prints them. Sizes are in
bytes, times in seconds. Classes named ``Observed…`` hold unvalidated data from hosts, while ``Desired`` has been
validated. ``encode`` and ``decode`` convert instances to and from plain data, for modules and plugins.
"""

from __future__ import annotations

import dataclasses
import functools
import posixpath
import re
import types
import typing as t

from .accounts import ObservedAccessMarker, ObservedAccounts
from .backup_schedule import BackupUsage, ObservedSchedule, RepositoryProof
from .clients import ObservedClients
from .comparison import Comparison
from .firewall_rules import FirewallRule
from .identity import Identity
from .links import HostsEntry, ObservedLink, ObservedNameserver
from .moved_data import MovedData
from .settings.data_directories import DataDirectories
from .settings.numbers import read_quota_bytes
from .unconfigured_data import UnconfiguredData
from .version import Version


class Clock(t.Protocol):
    """The functions of the ``time`` module that the collection uses. Tests pass a fake clock."""

    def monotonic(self) -> float:
        pass

    def time(self) -> float:
        pass

    def sleep(self, seconds: float) -> None:
        pass


class RunCommand(t.Protocol):
    """The signature of ``AnsibleModule.run_command``. Tests pass a fake function."""

    def __call__(
        self,
        args: t.List[str],
        *,
        cwd: t.Optional[str] = None,
        data: t.Optional[str] = None,
        environ_update: t.Optional[t.Dict[str, str]] = None,
    ) -> t.Tuple[int, str, str]:
        pass


# --- responses of etcd --------------------------------------------------------------------------------------------


@dataclasses.dataclass(frozen=True)
class Member:
    """An entry of the member list."""

    id: str
    name: str
    peer_urls: t.Tuple[str, ...]
    client_urls: t.Tuple[str, ...] = ()
    is_learner: bool = False

    @property
    def started(self) -> bool:
        """Whether the member has ever started and published its client URLs."""
        return bool(self.client_urls)

    @property
    def label(self) -> str:
        """The name for messages, or the ID if the member has no name because it has never started."""
        return self.name or self.id


@dataclasses.dataclass(frozen=True)
class Status:
    """The response to ``Maintenance.Status``.

    ``leader_id`` is empty if the server has no leader. ``downgrade`` is the target version of a downgrade in progress.
    It is empty if there is no downgrade, and always empty before etcd 3.6.
    """

    member_id: str
    cluster_id: str
    version: str
    leader_id: str = ""
    is_learner: bool = False
    db_size: int = 0
    db_size_in_use: int = 0
    raft_index: int = 0
    raft_applied_index: int = 0
    raft_term: int = 0
    revision: int = 0
    storage_version: str = ""
    errors: t.Tuple[str, ...] = ()
    downgrade: str = ""


def reported_leader_id(statuses: t.Iterable[Status]) -> str:
    """Return the leader's ID as reported at the highest raft term, or an empty string if no server has a leader.

    The term matters because some servers still report the previous leader after an election.
    """
    named = [status for status in statuses if status.leader_id]
    return max(named, key=lambda status: status.raft_term).leader_id if named else ""


@dataclasses.dataclass(frozen=True)
class Alarm:
    """An alarm of a member. ``kind`` is ``NOSPACE`` or ``CORRUPT``."""

    member_id: str
    kind: str


# While this alarm is raised, etcd rejects all writes that need space.
NOSPACE = "NOSPACE"

DEFAULT_QUOTA_BYTES = 2 * 2**30
NEARLY_FULL_PERCENT = 80  # of the quota, as in the alert etcdDatabaseQuotaLow
_MAX_REQUEST_BYTES = 3 * 2**19  # etcd's default for max-request-bytes


@dataclasses.dataclass(frozen=True)
class Space:
    """The size of a member's database file, and its ``quota-backend-bytes``.

    A quota of 0 means etcd's default, and a negative quota means no limit.
    """

    size: int
    quota: int

    @property
    def has_room(self) -> bool:
        """Whether a request of the maximum size still fits into the quota, or there is no limit.

        Free pages in the file count as used.
        """
        return self.quota < 0 or self.size + _MAX_REQUEST_BYTES < self.limit

    @property
    def limit(self) -> int:
        """The quota in bytes, or etcd's default quota if ``quota`` is 0. A negative value means no limit."""
        return self.quota or DEFAULT_QUOTA_BYTES

    @property
    def least_quota(self) -> int:
        """The smallest quota for which ``has_room`` is true, in bytes."""
        return self.size + _MAX_REQUEST_BYTES + 1

    @property
    def percent(self) -> int:
        """The file size as a percentage of the quota, or 0 if there is no limit."""
        return 0 if self.quota < 0 else 100 * self.size // self.limit

    @property
    def is_nearly_full(self) -> bool:
        """Whether the file has reached ``NEARLY_FULL_PERCENT`` of the quota."""
        return self.percent >= NEARLY_FULL_PERCENT

    def __str__(self) -> str:
        """Format the size and ``limit``, such as ``1.5 GiB of 2.0 GiB``, even if the quota is negative (no limit)."""
        return f"{format_size(self.size)} of {format_size(self.limit)}"


@dataclasses.dataclass(frozen=True)
class Versions:
    """The response to ``GET /version``. ``cluster`` is empty until a new cluster has decided on its version."""

    server: str
    cluster: str = ""


_UNITS = ("B", "KiB", "MiB", "GiB", "TiB")


def format_size(size: int) -> str:
    """Format a number of bytes, such as ``2.0 GiB``."""
    value, unit = float(size), 0
    while value >= 1024 and unit < len(_UNITS) - 1:
        value, unit = value / 1024, unit + 1
    return f"{value:.0f} {_UNITS[unit]}" if unit == 0 else f"{value:.1f} {_UNITS[unit]}"


# --- what a host shows (module server_info) -----------------------------------------------------------------------
#
# The module returns these classes. Their fields are described only in its RETURN documentation.


@dataclasses.dataclass(frozen=True)
class ObservedSystem:
    """The operating system, names and addresses of a host."""

    hostname: str
    default_address: str
    addresses: t.Tuple[str, ...]
    architecture: str
    os_family: str
    distribution: str
    distribution_version: str
    service_manager: str
    uid: int = 0
    own_names: t.Tuple[str, ...] = ()
    temporary: t.Tuple[str, ...] = ()
    boot_id: str = ""
    pid_namespace: str = ""
    reboot: t.Tuple[str, ...] = ()
    servers: t.Dict[str, str] = dataclasses.field(default_factory=dict)
    sources: t.Dict[str, str] = dataclasses.field(default_factory=dict)


@dataclasses.dataclass(frozen=True)
class ObservedPath:
    """An existing directory. ``owner`` and ``group`` are numeric IDs if they have no name."""

    path: str
    owner: str
    group: str
    mode: str


@dataclasses.dataclass(frozen=True)
class UnsafePath:
    """A path that root relies on, but that another user can change."""

    path: str
    reason: str
    correction: str


@dataclasses.dataclass(frozen=True)
class NestedDirectory:
    """A directory that must belong to root, but is inside the directory ``parent``, to which etcd writes.

    :ivar option: the option of the module ``server_info`` that has ``path``.
    """

    option: str
    path: str
    parent: str


@dataclasses.dataclass(frozen=True)
class ObservedRelease:
    """A directory that contains the ``etcd`` binary, or a container image."""

    path: str
    version: str
    trusted: bool = True


@dataclasses.dataclass(frozen=True)
class Supervisor:
    """The supervisor of an unmanaged server that runs in a container or is embedded in another program."""

    kind: str
    name: str
    restarts: str = ""
    unit: str = ""
    problem: str = ""
    remedy: str = ""
    ports: t.Optional[t.Dict[str, t.Tuple[str, ...]]] = None

    def __str__(self) -> str:
        """Format the supervisor as ``KIND (NAME)``."""
        return f"{self.kind} ({self.name})"


@dataclasses.dataclass(frozen=True)
class ObservedService:
    """The service that runs the server."""

    name: str
    exists: bool
    enabled: bool = False
    state: str = "inactive"
    main_pid: int = 0
    restarts: int = 0
    defined: float = 0.0
    drop_ins: t.Dict[str, t.Tuple[str, ...]] = dataclasses.field(default_factory=dict)
    keeper: t.Optional[Supervisor] = None
    away: float = 0.0
    queued: bool = False
    queued_behind: t.Tuple[str, ...] = ()
    error: str = ""
    fenced: str = ""


@dataclasses.dataclass(frozen=True)
class PastChange:
    """A record of a change that this collection has made to an instance."""

    time: float
    text: str
    run: str = ""


@dataclasses.dataclass(frozen=True)
class ObservedFiles:
    """The files of an instance, with secrets hidden. A field is ``None`` if its file does not exist."""

    environment: t.Optional[t.Dict[str, str]] = None
    bootstrap: t.Optional[t.Dict[str, str]] = None
    unit: t.Optional[str] = None
    release: t.Optional[str] = None
    previous: bool = False
    proxy: bool = False
    unmanaged_proxy: bool = False
    unmanaged: bool = False
    past_changes: t.Tuple[PastChange, ...] = ()
    guarded: bool = True
    package: str = ""
    away: bool = True
    client_files: t.Optional[t.Dict[str, str]] = None


@dataclasses.dataclass(frozen=True)
class ObservedProcess:
    """The running etcd process, with secrets hidden.

    ``environment`` also includes the settings from flags and from a configuration file, converted to variables.
    """

    pid: int
    executable: str
    environment: t.Dict[str, str]
    started: float
    replaced: bool = False
    arguments: t.Tuple[str, ...] = ()
    proxy: str = ""
    outdated: t.Tuple[str, ...] = ()
    keeper: t.Optional[Supervisor] = None
    surroundings: t.Dict[str, t.Tuple[str, ...]] = dataclasses.field(default_factory=dict)
    package: str = ""

    @property
    def release(self) -> str:
        """The directory of the executable."""
        return self.executable.rpartition("/")[0]


ETCD_BINARY_NAME = re.compile(r"etcd(?:[-_.]?v?\d[\d.]*(?:-(?:alpha|beta|linux|rc).*)?)?\Z")


@dataclasses.dataclass(frozen=True)
class Listener:
    """A process that accepts connections. Fields that this user may not read are 0 or empty."""

    address: str
    port: int
    pid: int = 0
    program: str = ""
    unit: str = ""


@dataclasses.dataclass(frozen=True)
class DataMove:
    """A move of a member's data or WAL directory from ``path`` to its desired location, ``target``."""

    path: str
    target: str
    size: int = 0
    copied: bool = False
    problem: str = ""

    def __str__(self) -> str:
        """Format the move as ``PATH to TARGET``, followed by the size if the data is copied."""
        how = f" (copies {format_size(self.size)})" if self.copied else ""
        return f"{self.path} to {self.target}{how}"


@dataclasses.dataclass(frozen=True)
class ObservedSalvage:
    """What is wrong with the files of a damaged data directory, and what a restore can recover from them.

    See ``server.data.salvage`` in the module ``server_info`` for the fields.
    """

    fault: str
    source: str = ""
    term: int = 0
    index: int = 0
    revision: int = 0
    entries: int = 0
    loss: str = ""
    peer_urls: t.Dict[str, t.Tuple[str, ...]] = dataclasses.field(default_factory=dict)
    may_be_lagging: bool = False


@dataclasses.dataclass(frozen=True)
class ObservedData:
    """A data directory."""

    path: str
    wal_path: str
    state: str
    member_id: str = ""
    cluster_id: str = ""
    last_index: t.Optional[int] = None
    last_term: int = 0
    peer_urls: t.Dict[str, t.Tuple[str, ...]] = dataclasses.field(default_factory=dict)
    snapshot_index: t.Optional[int] = None
    problem: str = ""
    v2_index: t.Optional[int] = None
    v2_reads: bool = False
    v2_writes: bool = False
    v2_keys: bool = False
    promotion_index: int = 0
    held: bool = False
    missing_mounts: t.Optional[t.Tuple[str, ...]] = None
    damage: str = ""
    size: int = 0
    free: t.Optional[int] = None
    restored: int = 0
    former_ids: t.Tuple[str, ...] = ()
    former_end: t.Tuple[int, ...] = (0, 0)
    unused: bool = False
    moves: t.Tuple[DataMove, ...] = ()
    stuck_term: int = 0
    branches: t.Tuple[str, ...] = ()
    salvage: t.Optional[ObservedSalvage] = None
    other_files: t.Tuple[str, ...] = ()
    commit_index: int = 0
    voter_ids: t.Tuple[str, ...] = ()

    @property
    def ids(self) -> t.Tuple[str, ...]:
        """All IDs that the cluster has had, with the current ID first, which is an empty string if unknown."""
        return (self.cluster_id, *self.former_ids)

    @property
    def places(self) -> DataDirectories:
        """The directories in which the member's files are."""
        return DataDirectories.of(self.path, self.wal_path)

    @property
    def initialised(self) -> bool:
        """Whether ``state`` is ``initialised``: etcd would use this data and ignore ``initial-*`` settings."""
        return self.state == "initialised"

    @property
    def aside_command(self) -> str:
        """The shell command that moves the data aside. Its paths are not quoted.

        The command renames ``member`` to ``.aside-member``, because the data directory itself may be a mount point. A
        WAL directory that is not in ``member`` gets the suffix ``.aside``.
        """
        places = self.places
        command = f"mv {places.member} {places.data}/.aside-member"
        return (
            command if places.log.startswith(f"{places.member}/") else f"{command}; mv {places.log} {places.log}.aside"
        )


@dataclasses.dataclass(frozen=True)
class ObservedDisk:
    """The file system that holds the instance's directory ``path``, or that will hold that directory."""

    path: str
    mount_point: str
    device: str
    file_system: str
    in_memory: bool = False
    free: t.Optional[int] = None
    wal_size: int = 0
    size: t.Optional[int] = None


@dataclasses.dataclass(frozen=True)
class ObservedObstacle:
    """A reason why a running server would not start again."""

    problem: str
    remedy: str


@dataclasses.dataclass(frozen=True)
class ObservedEndpoint:
    """The responses of one endpoint.

    ``denied`` means that the endpoint has denied access: because of a certificate if ``versions`` is ``None``,
    otherwise for lack of a valid user. ``last_known`` is the server's own copy of the member list, which is requested
    only from a server without a leader.
    """

    endpoint: str
    healthy: bool
    problem: str = ""
    versions: t.Optional[Versions] = None
    status: t.Optional[Status] = None
    members: t.Optional[t.Tuple[Member, ...]] = None
    alarms: t.Tuple[Alarm, ...] = ()
    last_known: t.Optional[t.Tuple[Member, ...]] = None
    denied: bool = False
    silent_peers: t.Tuple[str, ...] = ()
    silent_peers_unknown: bool = False

    @property
    def may_be_healthy(self) -> bool:
        """Whether the endpoint is healthy, or a certificate problem has prevented the health check."""
        return self.healthy or (self.denied and self.versions is None)

    @property
    def has_answered(self) -> bool:
        """Whether the server has reported good health, its versions or its status."""
        return self.healthy or self.versions is not None or self.status is not None


class ProxyEndpoint(ObservedEndpoint):
    """The responses of a gRPC proxy. Each may come from another member, so they prove the health of no member."""


@dataclasses.dataclass(frozen=True)
class ObservedCertificate:
    """A file of certificates. ``text`` is empty if the file cannot be read or is too long."""

    path: str
    text: str
    settings: t.Tuple[str, ...] = ()
    problem: str = ""
    obstacle: str = ""
    unsafe: str = ""
    key_group: str = ""


@dataclasses.dataclass(frozen=True)
class ObservedRevocationList:
    """The collection's revocation list on a host. The serial numbers are hexadecimal."""

    serial_numbers: t.Tuple[str, ...] = ()
    is_usable: bool = True


@dataclasses.dataclass(frozen=True)
class ObservedBackup:
    """The newest snapshot of the cluster on a host, and the state of the timer for scheduled snapshots."""

    path: str = ""
    member: str = ""
    time: float = 0.0
    revision: int = 0
    size: int = 0
    version: str = ""
    proven: bool = False
    proven_at: float = 0.0
    unproven: str = ""
    count: int = 0
    damaged: t.Tuple[str, ...] = ()
    moments: t.Tuple[t.Tuple[float, float], ...] = ()
    term: int = 0
    reached: int = 0
    revisions: t.Tuple[int, int] = (0, 0)
    scheduled: bool = False
    current: bool = False
    failed: bool = False
    failed_at: float = 0.0
    scheduled_at: float = 0.0
    foreign_units: t.Tuple[str, ...] = ()
    stored: float = 0.0
    not_stored: str = ""
    not_stored_at: float = 0.0
    listed_at: float = 0.0
    unread: str = ""
    problem: str = ""
    identity: Identity = dataclasses.field(default_factory=Identity)
    branches: t.Tuple[str, ...] = ()
    has_peer_tls: bool = False
    compaction: t.Optional[t.Dict[str, str]] = dataclasses.field(default=None, hash=False)


@dataclasses.dataclass(frozen=True)
class ObservedZone:
    """A firewalld zone that applies to some of the host's addresses."""

    name: str
    addresses: t.Tuple[str, ...]
    closed: t.Tuple[int, ...] = ()


@dataclasses.dataclass(frozen=True)
class ObservedFirewall:
    """A firewall that ``ufw`` or ``firewalld`` manages. With firewalld, ``closed`` refers to the default zone."""

    name: str
    closed: t.Tuple[int, ...] = ()
    zones: t.Tuple[ObservedZone, ...] = ()


@dataclasses.dataclass(frozen=True)
class ObservedPolicy:
    """The SELinux labels and the fapolicyd trust on a host that uses SELinux or fapolicyd."""

    labels: t.Dict[str, str]
    beside_log: t.Tuple[str, ...] = ()
    trusts: bool = False


@dataclasses.dataclass(frozen=True)
class FenceRecord:
    """What a cluster remembers about the cluster that a restore has replaced. An address is ``HOST:PORT``.

    :ivar members: the previous members' peer URLs by name. Without fencing, only the left-behind members.
    :ivar former_ids: the IDs that the cluster had before.
    :ivar resolved: for each left-behind member's address with a host name, what the address meant before the restore.
    :ivar unfenced: the addresses of the left-behind members that fencing is not known to stop.
    :ivar replaced: the addresses of the left-behind members whose names another member or host has had since.
    """

    members: t.Dict[str, str] = dataclasses.field(default_factory=dict)
    former_ids: t.Tuple[str, ...] = ()
    resolved: t.Dict[str, t.Tuple[str, ...]] = dataclasses.field(default_factory=dict)
    unfenced: t.Tuple[str, ...] = ()
    replaced: t.Tuple[str, ...] = ()


@dataclasses.dataclass(frozen=True)
class OtherInstance:
    """An instance of the collection under another service name. Unreadable settings give empty values."""

    service: str
    config_dir: str
    data_dir: str = ""
    member_name: str = ""
    peer_urls: t.Tuple[str, ...] = ()
    is_enabled: bool = False
    is_running: bool = False


@dataclasses.dataclass(frozen=True)
class StoredMember:
    """A member that a database lists. ``ip_addresses`` is empty unless ``url`` has a host name that resolves."""

    name: str
    url: str
    ip_addresses: t.Tuple[str, ...] = ()


@dataclasses.dataclass(frozen=True)
class ServerAtLeftBehindAddress:
    """A server that answers where a left-behind member was. Without a ``cluster_id``, ``rejection`` has the reason.

    :ivar has_quorum: ``None`` for etcd 3.4, whose peer port cannot prove a quorum.
    """

    address: str
    cluster_id: str = ""
    rejection: str = ""
    has_quorum: t.Optional[bool] = False


@dataclasses.dataclass(frozen=True)
class PeerProblem:
    """One of ``ObservedFence.problems``, and the peer whose answer has shown it.

    :ivar is_listed: false if the peer only belonged to the cluster before a restore.
    """

    problem: str
    name: str
    url: str
    is_listed: bool


@dataclasses.dataclass(frozen=True)
class ObservedFence:
    """The state of fencing on the host of a member whose unit has fencing."""

    record: FenceRecord = dataclasses.field(default_factory=FenceRecord)
    stop: str = ""
    doubt: str = ""
    problems: t.Tuple[str, ...] = ()
    related_ids: t.Tuple[str, ...] = ()
    serving_peers: t.Tuple[str, ...] = ()
    watcher: str = ""
    peer_problems: t.Tuple[PeerProblem, ...] = ()


MOUNT_POINT = "it is a mount point"
"""One value of ``ObservedHost.wal_dir_problem``."""


@dataclasses.dataclass(frozen=True)
class ObservedProxy:
    """The proxy that the collection has set up on a host."""

    unit_digest: str
    settings: t.Dict[str, str]
    running: bool
    enabled: bool
    outdated: bool


@dataclasses.dataclass(frozen=True)
class ContainerResolver:
    """The copy of the host's resolv.conf that a running container has started with.

    :ivar copied_at: the Unix time at which the engine has written the copy.
    :ivar host_nameservers: the nameservers that the host has now, including the nameservers of systemd-resolved.
    :ivar is_older_than_host: whether the host's resolver files have changed since ``copied_at``.
    """

    nameservers: t.Tuple[str, ...]
    copied_at: int
    host_nameservers: t.Tuple[str, ...]
    is_older_than_host: bool


@dataclasses.dataclass(frozen=True)
class ObservedHistory:
    """The numbers of a member's current keys and of its revisions.

    :ivar compacted_revision: 0 if the history has never been compacted.
    :ivar compacted_at: the Unix time of the last compaction, 0 without a compaction since the server's start, and
        ``None`` before etcd 3.5.
    """

    keys: int
    revision: int
    compacted_revision: int = 0
    compacted_at: t.Optional[float] = None


REPEATED_CRASHES = 3
"""The number of crashes within a day at which the status reports a member."""


@dataclasses.dataclass(frozen=True)
class InternalObservations:
    """The observations that ``server_info`` neither documents nor promises to keep. New observations belong here."""

    nameservers: t.Tuple[ObservedNameserver, ...] = ()
    # What the host has added to /etc/hosts since the start of a container in the host's network.
    missing_hosts_entries: t.Tuple[HostsEntry, ...] = ()
    container_resolver: t.Optional[ContainerResolver] = None  # None without a container, or if its file is unreadable
    # The IP versions, 4 or 6, with which a server may listen at an address that the host does not have.
    nonlocal_bind_versions: t.Tuple[int, ...] = ()
    lacks_trust_store: bool = False  # the host has no CA certificates for HTTPS
    lacks_spal: bool = False  # the host runs Amazon Linux 2023 without the repository that has Podman
    confines_crun: bool = False  # AppArmor has a profile for Podman's runtime
    missing_engine_part: str = ""  # the program or service that the desired engine is installed without
    has_live_restore: bool = False  # whether Docker is set to keep containers running while its daemon is down
    nested_directories: t.Tuple[NestedDirectory, ...] = ()
    is_installing_packages: t.Optional[bool] = None  # None if the package manager's locks cannot be read
    runs_dnsmasq: t.Optional[bool] = None  # only observed for the status
    host_tool_fault: str = ""  # why the host tool cannot run; only observed with fencing
    record_without_fencing: t.Optional[FenceRecord] = None
    servers_at_left_behind_addresses: t.Tuple[ServerAtLeftBehindAddress, ...] = ()
    other_instances: t.Tuple[OtherInstance, ...] = ()  # only observed while the service runs no server
    unconfigured_data: t.Optional[UnconfiguredData] = None  # only for data that nothing on the host runs or names
    stored_members: t.Tuple[StoredMember, ...] = ()  # only observed for a restore
    moved_data: t.Tuple[MovedData, ...] = ()  # only observed for a cluster's destruction
    revocation_list: t.Optional[ObservedRevocationList] = None
    revocations_in_proxy: t.Optional[t.Tuple[str, ...]] = None  # the serial numbers that the proxy has started with
    rejected_clients: t.Tuple[str, ...] = ()  # addresses; only observed shortly after a change of the CAs for clients
    recent_crashes: t.Optional[int] = 0  # None if the journal does not show when systemd has restarted the server
    access_marker: ObservedAccessMarker = dataclasses.field(default_factory=ObservedAccessMarker)
    firewall_rules: t.Tuple[FirewallRule, ...] = ()  # for the ports that the firewall must allow
    user_names: t.Tuple[str, ...] = ()  # only observed for the status, and with a login
    has_metrics_directory: t.Optional[bool] = None  # None without scheduled backups that write metrics
    backup_login_rejection: str = ""  # etcd's reason for rejecting the login of scheduled backups
    history: t.Optional[ObservedHistory] = None  # only observed for a nearly full database
    data_difference: t.Optional[Comparison] = None  # what a backup on this host has found
    backup_disk: t.Optional[ObservedDisk] = None  # only observed with backups, or with a desired schedule
    schedule_obstacle: str = ""  # why a host without a backup schedule cannot get the default schedule
    backup_usage: BackupUsage = dataclasses.field(default_factory=BackupUsage)


@dataclasses.dataclass(frozen=True)
class ObservedHost:
    """The observed state of one instance. ``nonce`` is a new random value for each observation."""

    nonce: str
    system: ObservedSystem
    service: ObservedService
    files: ObservedFiles
    data: ObservedData
    releases: t.Tuple[ObservedRelease, ...] = ()
    directories: t.Tuple[ObservedPath, ...] = ()
    user: bool = True
    process: t.Optional[ObservedProcess] = None
    local: t.Optional[ObservedEndpoint] = None
    package: str = ""
    listeners: t.Tuple[Listener, ...] = ()
    untrusted: t.Dict[str, str] = dataclasses.field(default_factory=dict)
    certificates: t.Tuple[ObservedCertificate, ...] = ()
    clock: float = 0.0
    backup: t.Optional[ObservedBackup] = None
    firewall: t.Optional[ObservedFirewall] = None
    other_backups: t.Tuple[ObservedBackup, ...] = ()
    backup_parts: t.Tuple[ObservedBackup, ...] = ()
    policy: t.Optional[ObservedPolicy] = None
    fence: t.Optional[ObservedFence] = None
    unsafe_paths: t.Tuple[UnsafePath, ...] = ()
    wal_neighbours: t.Tuple[str, ...] = ()
    wal_dir_problem: str = ""
    clients: t.Optional[ObservedClients] = None
    links: t.Tuple[ObservedLink, ...] = ()
    disks: t.Tuple[ObservedDisk, ...] = ()
    obstacles: t.Tuple[ObservedObstacle, ...] = ()
    accounts: t.Optional[ObservedAccounts] = None
    schedule: t.Optional[ObservedSchedule] = None
    repository: t.Optional[RepositoryProof] = None
    auth_enabled: t.Optional[bool] = None
    has_restic: bool = False
    container_engines: t.Tuple[str, ...] = ()
    proxy: t.Optional[ObservedProxy] = None
    internal: InternalObservations = dataclasses.field(default_factory=InternalObservations)

    def find_disk(self, directory: str) -> t.Optional[ObservedDisk]:
        """Return the file system of a present or desired directory of the instance, or ``None`` if unknown."""
        return next((disk for disk in self.disks if disk.path == posixpath.normpath(directory)), None)

    @property
    def member_id(self) -> str:
        """The member ID in the host's data, or else the ID that its server reports, or else an empty string."""
        status = self.local.status if self.local is not None else None
        return self.data.member_id or (status.member_id if status is not None else "")

    @property
    def fence_record(self) -> FenceRecord:
        """The member's record of previous members, whether or not the member has fencing."""
        return self.fence.record if self.fence else self.internal.record_without_fencing or FenceRecord()

    @property
    def unused(self) -> bool:
        """Whether only a distribution package has started etcd here, and no client has written to it."""
        ours = self.files.environment is not None or self.files.bootstrap is not None or self.files.previous
        return self.data.unused and not self.data.held and not ours

    @property
    def running(self) -> t.Mapping[str, str]:
        """The environment of the running process, or an empty mapping if no server runs."""
        return self.process.environment if self.process is not None else {}

    @property
    def environment(self) -> t.Optional[t.Mapping[str, str]]:
        """The environment of the running process, else the content of the environment file, else ``None``."""
        return self.process.environment if self.process is not None else self.files.environment

    @property
    def db_size(self) -> int:
        """The database size in bytes from the server's status, or else from the data directory (0 without data)."""
        status = self.local.status if self.local is not None else None
        return status.db_size if status is not None else self.data.size

    @property
    def space(self) -> t.Optional[Space]:
        """The size and the quota of a running server's database, or ``None`` if either is unknown."""
        if self.local is None or self.local.status is None or self.process is None:
            return None
        quota = read_quota_bytes(self.running)
        return None if quota is None else Space(self.local.status.db_size, quota)

    @property
    def version(self) -> t.Optional[Version]:
        """The etcd version that is running, or that would start. ``None`` if the version is unknown."""
        return server_version(self.local, self.process, self.files, self.releases)

    def find_certificate_text(self, path: str) -> str:
        """Return the content of an observed certificate file, or an empty string."""
        return next((file.text for file in self.certificates if file.path == path), "")


def server_version(
    local: t.Optional[ObservedEndpoint],
    process: t.Optional[ObservedProcess],
    files: ObservedFiles,
    releases: t.Iterable[ObservedRelease],
) -> t.Optional[Version]:
    """Return the etcd version that is running, or that would start. Return ``None`` if the version is unknown.

    A server that reports a pre-release gives ``None``.
    """
    if local is not None and local.versions is not None:
        return Version.parse_or_none(local.versions.server)
    current = process.release if process is not None else files.release or ""
    for release in releases:
        if release.path == current and release.version:
            return Version.parse_or_none(release.version)
    return Version.parse_or_none(current.rstrip("/").rpartition("/")[2])


# --- desired -----------------------------------------------------------------------------------------------


@dataclasses.dataclass(frozen=True)
class ValidationError:
    """A problem with the inventory variables. ``subject`` is the name of a variable or host."""

    subject: str
    problem: str
    remedy: str = ""

    def __str__(self) -> str:
        """Format the error as ``SUBJECT: PROBLEM``, followed by the remedy if there is a remedy."""
        return f"{self.subject}: {self.problem}" + (f" {self.remedy}" if self.remedy else "")


@dataclasses.dataclass(frozen=True)
class Change:
    """A setting that differs. ``before`` or ``after`` is ``None`` if the setting is unset. Secrets are hidden."""

    key: str
    before: t.Optional[str]
    after: t.Optional[str]

    def __str__(self) -> str:
        """Format the change as ``KEY: BEFORE → AFTER``, with ``(none)`` for an unset value."""
        return f"{self.key}: {'(none)' if self.before is None else self.before} → " + (
            "(none)" if self.after is None else self.after
        )


@dataclasses.dataclass(frozen=True)
class Desired:
    """The validated desired state of a member and its server.

    :param release: the target of the release link.
    :param environment: the environment of the member after its first start, including the re-bootstrap guard.
    :param unit: the text of the unit, or the Procfile entry.
    :param user: the system user of a systemd unit. Empty for other deployments.
    :param discovery: the protocol of the discovery service, if ``bootstrap`` is ``discovery``.
    :param registry: whether the address of the discovery service is known.
    :param managed_release: whether the role installs the release.
    :param stands_by: whether this is a standby member, which stays a learner.
    :param verify_ports: whether a connection that would fail prevents a change of the member.
    :param fence_record: ``None`` if the run leaves the record and fencing unchanged.
    :param first_start: the variables that etcd reads only at its first start.
    :param connect_files: the paths in the variables ``etcd_connect_*`` that are set, by module option.
    """

    host: str
    name: str
    peer_urls: t.Tuple[str, ...]
    client_urls: t.Tuple[str, ...]
    version: str
    release: str
    environment: t.Dict[str, str]
    unit: str
    data_dir: str
    config_dir: str
    service: str
    deployment: str = "systemd"
    bootstrap: str = "static"
    enabled: bool = True
    user: str = ""
    discovery: str = ""
    registry: bool = True
    managed_release: bool = True
    stands_by: bool = False
    verify_ports: bool = True
    fence_record: t.Optional[FenceRecord] = None
    first_start: t.Dict[str, str] = dataclasses.field(default_factory=dict)
    connect_files: t.Dict[str, str] = dataclasses.field(default_factory=dict)

    @property
    def places(self) -> DataDirectories:
        """The directories in which the member's files are to be."""
        return DataDirectories.of(self.data_dir, self.environment.get("ETCD_WAL_DIR"))

    @property
    def label(self) -> str:
        """The host for messages, followed by the member's name if that differs."""
        return self.host if self.name == self.host else f"{self.host} ({self.name})"


# --- serialisation ------------------------------------------------------------------------------------------------

Instance = t.TypeVar("Instance")

_UNIONS = (t.Union, getattr(types, "UnionType", t.Union))  # X | None has its own type since Python 3.10


def is_masked(text: str) -> bool:
    """Return whether the string contains one of the masks with which Ansible replaces ``no_log`` values."""
    return "********" in text or "VALUE_SPECIFIED_IN_NO_LOG_PARAMETER" in text


def dataclass_from_mapping(kind: t.Type[Instance], values: t.Mapping[str, t.Any], **others: t.Any) -> Instance:
    """Build an instance of the dataclass ``kind`` from the matching keys of ``values``.

    Unknown keys and ``None`` values are ignored, and lists become tuples. ``others`` take precedence over ``values``,
    and are passed on unchanged, even if they are ``None``.
    """
    known = {field.name: values.get(field.name) for field in dataclasses.fields(kind)}  # type: ignore[arg-type]
    plain = {name: tuple(value) if isinstance(value, list) else value for name, value in known.items()}
    return kind(**{**{name: value for name, value in plain.items() if value is not None}, **others})


def encode(words: t.Any) -> t.Dict[str, t.Any]:
    """Convert a dataclass instance to plain data, with lists for tuples as in JSON."""
    plain: t.Dict[str, t.Any] = _tuples_to_lists(dataclasses.asdict(words))
    return plain


def _tuples_to_lists(value: t.Any) -> t.Any:
    """Convert tuples to lists, recursively."""
    if isinstance(value, dict):
        return {key: _tuples_to_lists(item) for key, item in value.items()}
    return [_tuples_to_lists(item) for item in value] if isinstance(value, (list, tuple)) else value


def decode(kind: t.Type[Instance], data: t.Mapping[str, t.Any], /, **decoded: t.Any) -> Instance:
    """Convert plain data, as from ``encode`` or JSON, to an instance of ``kind``. Unknown keys are ignored.

    :param decoded: the values of fields that the caller has already decoded.
    :raises KeyError: a field without a default is missing.
    """
    hints = _hints(t.cast("t.Hashable", kind))
    values = {}
    for field in dataclasses.fields(kind):  # type: ignore[arg-type]
        if field.name in decoded:
            values[field.name] = decoded[field.name]
        elif field.name in data:
            values[field.name] = _decode_value(hints[field.name], data[field.name])
        elif field.default is dataclasses.MISSING and field.default_factory is dataclasses.MISSING:
            raise KeyError(f"{kind.__name__} needs {field.name}")
    return kind(**values)


@functools.lru_cache(maxsize=None)
def _hints(kind: t.Hashable) -> t.Dict[str, t.Any]:
    """Return the resolved type hints of a dataclass, which are cached."""
    return t.get_type_hints(kind)


def _decode_value(hint: t.Any, value: t.Any) -> t.Any:
    """Convert a plain value to the type ``hint``, including nested tuples, dictionaries and dataclasses.

    A union is decoded as its first type, unless the value is ``None``. All items of a tuple get the tuple's first type.
    A literal is decoded as the type of its values, and is not validated.
    """
    if hint is t.Any:
        return value
    origin, arguments = t.get_origin(hint), t.get_args(hint)
    if origin in _UNIONS:
        return None if value is None else _decode_value(arguments[0], value)
    if origin is t.Literal:
        return _decode_value(type(arguments[0]), value)
    if origin is tuple:
        return tuple(_decode_value(arguments[0], item) for item in value)
    if origin is dict:
        return {str(key): _decode_value(arguments[1], item) for key, item in value.items()}
    if dataclasses.is_dataclass(hint):
        return decode(t.cast("type[t.Any]", hint), value)
    return hint(value)
