# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Define the types of a plan, and compare the desired and the observed state of one host."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.fencing_rules import MISSING, OUTDATED
from ...module_utils._cluster.quorum import initial_cluster
from ...module_utils._core.branches import Position
from ...module_utils._core.choices import CONTAINER_ENGINES, NO_PEER_CHECK
from ...module_utils._core.identity import Identity
from ...module_utils._core.lineage import Restore, Trace, WantedCluster
from ...module_utils._core.model import Change, Desired, FenceRecord, Member, ObservedHost, UnsafePath, is_masked
from ...module_utils._core.settings.environment import diff_environments as environment_changes
from ...module_utils._core.settings.etcdctl_wrapper import FILE_VARIABLES
from ...module_utils._core.settings.flags import flag_changes
from ...module_utils._core.settings.unit import unit_changes, unit_drift
from ...module_utils._core.text import escape_unprintable
from .._desired.finding_note import FindingNote
from .._desired.member import client_tls_options
from .step_options import (
    BackupOptions,
    DefragmentOptions,
    DestroyOptions,
    PrepareOptions,
    ProvideOptions,
    RestoreKeysOptions,
    RestoreOptions,
    RetentionOptions,
    StartAfterReconnecting,
    StartWithoutWaiting,
    StepOptions,
    StopOptions,
    SwitchoverOptions,
    UsageOptions,
    VerifyOptions,
)

RECORD_CHANGE_KEY = "list of previous members to watch for"

_PRIVATE_MODE = "0700"

# These types are literals instead of enums, because their values pass through Ansible's variables and JSON.
Operation = t.Literal[
    "converge",
    "backup",
    "defragment",
    "usage",
    "restore",
    "restore-keys",  # only selects the tasks of a run whose operation is "restore"
    "switchover",
    "failover",
    "destroy",
    # The remaining operations have no plan.
    "stop",
    "reboot",
    "unadopt",
]
PlanKind = t.Literal[
    "nothing",
    "bootstrap",
    "resume",
    "cold-start",
    "converge",
    "certificates",
    "backup",
    "defragment",
    "usage",
    "restore",
    "restore-keys",
    "switchover",
    "destroy",
]
StepAction = t.Literal[
    "bootstrap",
    "start",
    "restart",
    "sync_files",
    "join",
    "remove",
    "stop",
    "certify",
    "backup",
    "retention",
    "defragment",
    "usage",
    "restore-keys",
    "provide",
    "prepare",
    "restore",
    "verify",
    "switchover",
    "destroy",
]

# mypy accepts each constant only for the types that list its value.
CONVERGE: t.Final = "converge"
BACKUP: t.Final = "backup"
DEFRAGMENT: t.Final = "defragment"
USAGE: t.Final = "usage"
RESTORE: t.Final = "restore"
RESTORE_KEYS: t.Final = "restore-keys"  # a restore of some keys only, for which no server stops
SWITCHOVER: t.Final = "switchover"
FAILOVER: t.Final = "failover"  # a restore in the surviving data center
DESTROY: t.Final = "destroy"
STOP: t.Final = "stop"
REBOOT: t.Final = "reboot"
UNADOPT: t.Final = "unadopt"
CERTIFY: t.Final = "certify"
RETENTION: t.Final = "retention"

# The actions that are not listed have no options.
_OPTION_TYPES: dict[StepAction, type | tuple[type, ...]] = {
    BACKUP: BackupOptions,
    RETENTION: RetentionOptions,
    "provide": ProvideOptions,
    "prepare": PrepareOptions,
    RESTORE: RestoreOptions,
    "verify": VerifyOptions,
    RESTORE_KEYS: RestoreKeysOptions,
    DEFRAGMENT: DefragmentOptions,
    USAGE: UsageOptions,
    SWITCHOVER: SwitchoverOptions,
    "stop": StopOptions,
    DESTROY: DestroyOptions,
    "start": (StartWithoutWaiting, StartAfterReconnecting, type(None)),
}


@dataclasses.dataclass(frozen=True)
class AbsentHost:
    """A host that cannot take part in the plan: unreachable, excluded by a limit, or in another batch.

    :ivar name: the name of the host's member.
    :ivar why: a phrase that follows the host's name in messages, such as "is unreachable".
    """

    host: str
    name: str
    why: str
    datacenter: str = ""


@dataclasses.dataclass(frozen=True)
class Source:
    """The backup or data that a cluster is restored from.

    :ivar kind: ``controller`` (a snapshot file on the controller), ``file`` (a snapshot file on ``host``), ``data``
        (the data of a surviving member on ``host``), ``moment`` (the snapshots and the WAL archive on ``host``) or
        ``restic``. Empty if no source was found. ``convert`` is a backup in another format on the controller, which
        one host converts to a snapshot, so that all members get the same data. A snapshot on the controller whose
        leases must end has that kind too.
    :ivar text: a description for the user. Without a ``kind``, it lists the clusters that have backups.
    :ivar path: the snapshot file on the controller. Other kinds of sources are copied to hosts through this file.
    :ivar place: the file or directory on ``host``, or for ``convert`` on the controller.
    :ivar time: the time of the source's state, in seconds since the epoch.
    :ivar revision: the revision of the source; 0 if unknown.
    :ivar version: the etcd version that wrote the source; empty if unknown.
    :ivar moment: the point in time to restore, in seconds since the epoch; 0 for the latest state.
    :ivar size: the size of the database in bytes; 0 if unknown.
    :ivar wanted: the cluster whose backups a host searches in the restic repository.
    :ivar cluster: the cluster that the backup belongs to. For the repository, that is only the wanted cluster.
    :ivar origin: the position of the source's state, which may be in an earlier cluster than ``cluster``.
    :ivar restore: what the restore overwrites. The planner adds the new cluster ID and the time.
    :ivar foreign: a description of the backup's cluster if that is another cluster; otherwise empty.
    :ivar loss: for surviving data, why damage may have destroyed later writes; otherwise empty.
    :ivar other_backup: with a ``loss``, a description of a backup that may have a later state. Without a
        ``kind``, it describes the newest backup if no data has survived. Otherwise, it is empty.
    :ivar is_backup_newer: whether ``other_backup`` certainly has a later state.
    :ivar wal_place: for surviving data, the observed WAL directory on ``host``; otherwise empty.
    :ivar earlier_ip_addresses: the previous IP addresses of the names that the plays for DNS have redirected.
    :ivar has_peer_tls: whether the snapshot's description has been read, and has a peer URL with https.
    :ivar compaction: the settings for compaction in that description or on the surviving host; ``None`` if unknown.
    :ivar ends_leases: whether the restore leaves out the short leases and their keys.
    """

    kind: str = ""
    text: str = ""
    path: str = ""
    host: str = ""
    place: str = ""
    time: float = 0.0
    revision: int = 0
    version: str = ""
    moment: float = 0.0
    size: int = 0
    wanted: WantedCluster = dataclasses.field(default_factory=WantedCluster)
    cluster: Trace = dataclasses.field(default_factory=lambda: Trace(Identity()))
    origin: Position = dataclasses.field(default_factory=Position)
    restore: Restore = dataclasses.field(default_factory=Restore)
    foreign: str = ""
    loss: str = ""
    other_backup: str = ""
    is_backup_newer: bool = False
    wal_place: str = ""
    earlier_ip_addresses: dict[str, tuple[str, ...]] = dataclasses.field(default_factory=dict)
    has_peer_tls: bool = False
    compaction: dict[str, str] | None = None
    ends_leases: bool = False

    def __str__(self) -> str:
        return self.text


@dataclasses.dataclass(frozen=True)
class RemovalTargets:
    """What the values of etcd_remove_members refer to in one run.

    :ivar hosts: the hosts, observed or absent, that are to have no member. A running cluster removes their members and
        decommissions them, and a new or restored cluster leaves them out.
    :ivar member_ids: the members that the values name by their names or IDs, and ``missing_id``.
    :ivar forgotten_addresses: the left-behind members to drop from the record.
    :ivar is_final: whether the targets apply to the rest of the run. Without a quorum, only the hosts are known.
    :ivar missing_id: the member that etcd_remove_missing_members removes, if any.
    """

    hosts: tuple[str, ...] = ()
    member_ids: tuple[str, ...] = ()
    forgotten_addresses: tuple[str, ...] = ()
    is_final: bool = False
    missing_id: str = ""


@dataclasses.dataclass(frozen=True)
class PlanOptions:
    """The user's choices for one cluster, and the state of the run.

    :ivar token: the cluster token for a new bootstrap. If it is empty, a random token is used.
    :ivar remove: the values of etcd_remove_members. ``ClusterView.targets`` has their meaning.
    :ivar targets: the ``Plan.targets`` of the run's previous plan.
    :ivar replace: the names in etcd_replace_members.
    :ivar replace_lost: whether a member that has lost its data may be replaced without being named.
    :ivar remove_missing_members: whether a member that is down and has no host may be removed without being named.
    :ivar size: the number of members of a cluster that uses discovery, or 0 for all hosts. Further hosts run proxies.
    :ivar refuses_logged_password: the hosts that log in to the discovery service, but may not log the password.
    :ivar users: whether the cluster requires authentication.
    :ivar listed_users: the users that the inventory names, present or absent; ``None`` if it does not manage users.
    :ivar again: whether this run has already changed the cluster.
    :ivar elsewhere: the names of other clusters' members, which are also valid in ``remove`` and ``replace``.
    :ivar source: what a restore restores from.
    :ivar keys: the prefixes of the keys to restore. Without prefixes, the whole cluster is restored.
    :ivar overwrite_keys: whether a restore of keys overwrites keys that now have another value, or ``None`` to ask.
    :ivar expired_keys: whether a restore of keys includes keys that have lost their lease.
    :ivar delete_keys: whether a restore of keys deletes keys that are not in the source.
    :ivar restore_skip_entries: the entries of the restic repository that may be unreadable.
    :ivar switchover_to: the data center that takes over in a switchover.
    :ivar failover_to: the surviving data center in a failover.
    :ivar datacenter: the data center of the first host.
    :ivar fencing: whether the members use fencing. With ``None``, they do if they have a data center.
    :ivar fences_on_proof: whether fencing is not strict, and so restricts no change.
    :ivar backup_dirs: the directory for snapshots, by host.
    :ivar backup_keeps: the value of etcd_backup_keep, by host.
    :ivar lost_cluster: a clause that says how the controller knows that the cluster has had data; otherwise empty.
    :ivar recorded_ids: the cluster's IDs in the controller's record, with the current ID first. They are only set for
        a destruction, or if a host has data without a configuration and no quorum is observed.
    :ivar peer_cas: the collection's CAs for peers in PEM format; empty if it does not manage the certificates.
    :ivar start_empty: the names of the lost clusters that an empty cluster may replace.
    :ivar old_machines_gone: the names of the clusters whose members may start on new machines without a quorum.
    :ivar destroy: the names of the clusters to destroy.
    :ivar delete_data: whether destroying a cluster deletes its data instead of moving it aside.
    """

    cluster: str
    token: str = ""
    allow_downtime: bool = False
    skip_start_checks: tuple[str, ...] = ()
    allow_downgrade: bool = False
    skip_version_snapshot: bool = False
    remove: tuple[str, ...] = ()
    targets: RemovalTargets = RemovalTargets()
    replace: tuple[str, ...] = ()
    replace_lost: bool = False
    remove_missing_members: bool = False
    size: int = 0
    refuses_logged_password: tuple[str, ...] = ()
    users: bool = False
    listed_users: tuple[str, ...] | None = None
    again: bool = False
    elsewhere: tuple[str, ...] = ()
    operation: Operation = CONVERGE
    source: Source = Source()
    keys: tuple[str, ...] = ()
    overwrite_keys: bool | None = None
    expired_keys: bool = False
    delete_keys: bool = False
    restore_skip_entries: tuple[str, ...] = ()
    allow_data_loss: bool = False
    switchover_to: str = ""
    failover_to: str = ""
    datacenter: str = ""
    fencing: bool | None = None
    fences_on_proof: bool = False
    backup_dirs: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    backup_keeps: t.Mapping[str, str] = dataclasses.field(default_factory=dict)
    lost_cluster: str = ""
    recorded_ids: tuple[str, ...] = ()
    peer_cas: str = ""
    start_empty: tuple[str, ...] = ()
    old_machines_gone: tuple[str, ...] = ()
    destroy: tuple[str, ...] = ()
    delete_data: bool = False
    check_mode: bool = False

    @property
    def has_fencing(self) -> bool:
        """Whether the members use fencing after this run."""
        return bool(self.datacenter) if self.fencing is None else self.fencing


@dataclasses.dataclass(frozen=True)
class Step:
    """What one host does in a turn.

    ``action`` is one of:

    * ``bootstrap``: start the server for the first time.
    * ``start``: start the server, or restart it if its configuration differs and it is unhealthy.
    * ``restart``: restart the server.
    * ``sync_files``: correct files, without a restart.
    * ``join``: add a member as ``add`` says, and start its server for the first time.
    * ``remove``: remove a member or decommission the host, and start no server.
    * ``stop``: stop the server, and change nothing else.
    * ``certify``: install certificates.
    * ``backup``: take a snapshot.
    * ``retention``: delete snapshots that nobody has asked for, or begin their retention.
    * ``defragment``: release the free space in the database.
    * ``usage``: report which keys fill the database.
    * ``restore-keys``: write keys from a snapshot.
    * ``provide``, ``prepare``, ``restore``, ``verify``: the stages of a restore. ``restore`` starts the server.
    * ``switchover``: move all votes to the standby data center.
    * ``destroy``: remove the server and the proxy.

    A step carries out its parts in this order: ``remove``, ``decommission``, ``add``, ``move``, the action,
    ``promote``.

    :ivar reason: what the plan says about the step below its turn. Empty if the turn says everything.
    :ivar bootstrap: the content of ``bootstrap.env``. ``None`` keeps the file, and an empty dictionary removes it.
    :ivar member_id: the ID of the host's member; empty if the ID is not known yet or not needed.
    :ivar wait_for_quorum: whether to wait until the cluster keeps its quorum without the member.
    :ivar transfer_to: the names of the members that may take over leadership.
    :ivar remove: the ID of a member to remove.
    :ivar removed_label: if that member's host is not available, the host's name, or else the member's label.
    :ivar unless_healthy: whether that member is only removed while its server, on any machine, is not healthy.
    :ivar unless_reached: whether that member is only removed if no voter reaches it during a short wait.
    :ivar decommission: whether to decommission the host. The next three fields can prevent that.
    :ivar last_index: the host is not decommissioned if its WAL has grown beyond this index. ``None`` sets no limit.
    :ivar data_id: the host is not decommissioned if its data belongs to another member than this ID.
    :ivar unused: if true, the host is not decommissioned if its server has been written to.
    :ivar add: ``learner`` or ``voter`` to add the host's member.
    :ivar strangers: whether the cluster has members outside the inventory. These members may be permanently down, and
        etcd then rejects the addition.
    :ivar move: whether to change the member's peer URLs to the desired URLs.
    :ivar promote: whether to promote the learner to a voter.
    :ivar only_promotes: whether the learner already runs as desired, so that ``start`` only waits for its health.
    :ivar token: the discovery token to create for the turn.
    :ivar downgrade: the minor version for which the cluster's downgrade must be enabled before the server stops, or
        ``CANCEL_DOWNGRADE``.
    :ivar snapshot: the raft index that a snapshot of the previous release must cover before the desired release starts;
        0 if no snapshot is needed.
    :ivar disarm: whether to disarm the NOSPACE alarm once the server is healthy.
    :ivar peer_check: what happens if the started server is not connected with the other voters in both directions.
    :ivar excused_peers: the IDs of the members whose connections with this member a later step repairs.
    :ivar repairs_connections: whether the step may repair connections that fail now.
    :ivar former_peer_urls: the peer URLs that the member list gets again if the step fails.
    :ivar replaces_configuration: whether the step writes over a server's configuration. Only set for display.
    :ivar options: what only this action needs. ``_OPTION_TYPES`` has the dataclass for each action.
    """

    host: str
    action: StepAction
    reason: str
    changes: tuple[Change, ...] = ()
    bootstrap: dict[str, str] | None = None
    member_id: str = ""
    wait_for_quorum: bool = False
    transfer_to: tuple[str, ...] = ()
    remove: str = ""
    removed_label: str = ""
    unless_healthy: bool = False
    unless_reached: bool = False
    decommission: bool = False
    last_index: int | None = None
    data_id: str = ""
    unused: bool = False
    add: str = ""
    strangers: bool = False
    move: bool = False
    promote: bool = False
    only_promotes: bool = False
    token: str = ""
    downgrade: str = ""
    snapshot: int = 0
    disarm: bool = False
    peer_check: str = NO_PEER_CHECK
    excused_peers: tuple[str, ...] = ()
    repairs_connections: bool = False
    former_peer_urls: tuple[str, ...] = ()
    options: StepOptions = None
    replaces_configuration: bool = False

    def __post_init__(self) -> None:
        # The type of the options selects the modules, so a mismatch would run something else than the plan shows.
        if not isinstance(self.options, _OPTION_TYPES.get(self.action, type(None))):
            raise TypeError(f"A {self.action} step cannot have options of the type {type(self.options).__name__}.")

    def has_action(self, *actions: StepAction) -> bool:
        """Return whether the step has one of the actions, which mypy would not check in a tuple after ``in``."""
        return self.action in actions

    @property
    def starts(self) -> bool:
        """Whether the step may start a server: a bootstrap, join, start, restart or restore."""
        return self.starts_new_member or self.has_action("start", "restart", RESTORE)

    @property
    def starts_new_member(self) -> bool:
        """Whether the step is a bootstrap or a join, which starts a server for the first time."""
        return self.has_action("bootstrap", "join")

    @property
    def writes_configuration(self) -> bool:
        """Whether the step writes the desired settings and unit."""
        return self.starts or self.action == "sync_files"

    @property
    def writes_first_configuration(self) -> bool:
        """Whether the step sets up a server on a host without one, so that all of its changes are additions."""
        return (self.starts_new_member or self.action == RESTORE) and not self.replaces_configuration

    @property
    def bootstrap_method(self) -> str:
        """How the server finds the other members of a new cluster; empty if the step founds no cluster.

        This can differ from ``etcd_bootstrap``, because a resumed bootstrap is always ``static``.
        """
        settings = self.bootstrap or {}
        if self.action != "bootstrap" or settings.get("ETCD_INITIAL_CLUSTER_STATE") != "new":
            return ""
        if self.token:
            return "discovery"
        return "dns" if "ETCD_DISCOVERY_SRV" in settings else "static"


@dataclasses.dataclass(frozen=True)
class Turn:
    """A batch of steps that run at the same time, because they may wait for each other.

    :ivar enough: how many of the servers must start for any of them to become healthy; 0 if they do not depend on each
        other.
    """

    steps: tuple[Step, ...]
    reason: str
    enough: int = 0

    def is_simultaneous(self, step: Step) -> bool:
        """Return whether the step starts a server and shares this turn with other steps."""
        return len(self.steps) > 1 and step.starts


@dataclasses.dataclass(frozen=True)
class Plan:
    """The turns that take one cluster from its observed state to its desired state.

    :ivar proxies: the hosts that run a proxy instead of a member.
    :ivar cluster_id: etcd's ID of the cluster; empty before a bootstrap. The plan must not change any other cluster.
    :ivar names: the current names, by host, of the members whose rename is postponed to a later run.
    :ivar later: forecasts of the plans for the next steps of an upgrade.
    :ivar fence_record: the members' record of previous members, if the plan updates the record.
    :ivar lacks_consent: whether the plan is a dry run, which needs etcd_allow_data_loss to be carried out.
    :ivar targets: what etcd_remove_members refers to, for the run's later plans.
    :ivar final_failures: why the run fails after its work if this is its last plan, each with the remedy.
    :ivar assumes_old_machines_gone: whether the plan relies on etcd_old_machines_gone.
    """

    cluster: str
    kind: PlanKind
    turns: tuple[Turn, ...] = ()
    notes: tuple[str, ...] = ()
    warnings: tuple[str, ...] = ()
    proxies: tuple[str, ...] = ()
    cluster_id: str = ""
    names: dict[str, str] = dataclasses.field(default_factory=dict)
    later: tuple[Plan, ...] = ()
    fence_record: FenceRecord | None = None
    lacks_consent: bool = False
    targets: RemovalTargets = RemovalTargets()
    finding_notes: tuple[FindingNote, ...] = ()
    final_failures: tuple[tuple[str, str], ...] = ()
    assumes_old_machines_gone: bool = False

    def has_kind(self, *kinds: PlanKind) -> bool:
        """Return whether the plan has one of the kinds, which mypy would not check in a tuple after ``in``."""
        return self.kind in kinds


@dataclasses.dataclass(frozen=True)
class HostStep:
    """A host's step, with what the host has to know about the step's turn.

    :ivar turn_hosts: the hosts of all steps of the turn. The first host creates the discovery token.
    :ivar required_hosts: the other hosts that must not have failed before the step.
    :ivar simultaneous: whether the step starts a server in the same task as other steps.
    :ivar two_phase: whether a second task waits for the server, because tasks do not run on all hosts at once.
    :ivar enough: see ``Turn.enough``; 0 unless the step is ``simultaneous``.
    """

    step: Step
    turn_hosts: tuple[str, ...]
    required_hosts: tuple[str, ...] = ()
    simultaneous: bool = False
    two_phase: bool = False
    enough: int = 0


@dataclasses.dataclass(frozen=True)
class NextRound:
    """Why a run plans a cluster again, see ``_run/rounds.py``. The last plan has no ``reason``.

    :ivar required_hosts: the hosts that must not have failed.
    """

    reason: str = ""
    required_hosts: tuple[str, ...] = ()


REMAINING_STEPS, MARKED_MEMBERS = "remaining steps", "marked members"


@dataclasses.dataclass(frozen=True)
class TaskCall:
    """What the role needs to run one of a host's tasks.

    :ivar required_hosts: the hosts that must not have failed.
    :ivar yields_to_next_round: whether the task is skipped if the cluster is planned again.
    :ivar is_combined: whether the module run of other work also does the task.
    """

    options: dict[str, t.Any] = dataclasses.field(default_factory=dict)
    required_hosts: tuple[str, ...] = ()
    yields_to_next_round: bool = False
    is_combined: bool = False


@dataclasses.dataclass(frozen=True)
class RecordedMembers:
    """Where the controller's record has members outside the inventory, and how a host recognizes these members.

    :ivar taken: the ``IP:PORT`` of the run's own members, to which a recorded host name may lead by now.
    :ivar peer_cas: the PEM bundle of the peer CAs that only this cluster uses, or an empty string.
    """

    addresses: tuple[str, ...] = ()
    ids: tuple[str, ...] = ()
    taken: tuple[str, ...] = ()
    peer_cas: str = ""


@dataclasses.dataclass(frozen=True)
class HostPlan:
    """One host's part of its cluster's plan. The role reads it as ``__etcd_plan``, and each turn decodes it.

    :ivar etcdctl: the environment variables for etcdctl on the host.
    :ivar peers: the client URLs of the other members.
    :ivar members: the hosts of the cluster's members in this run.
    :ivar length: the number of turns.
    :ivar round: how many plans this run has made for the cluster before.
    :ivar next_round: whether and when the cluster is planned again.
    :ivar steps: the host's step in each turn, or ``None`` for a turn without a step.
    :ivar tasks: the host's tasks besides the turns, by their names in ``_run/tasks.py``.
    :ivar server: the options of the module ``server`` that are the same in all turns.
    :ivar member: the options of the module ``member`` that are the same in all turns.
    :ivar operation: the options of the module that carries out a backup, a restore or a defragmentation.
    :ivar local: the directory for a backup, or the file for a restore, on the controller.
    :ivar upgrade: the cluster's minor version and the release of the next step, in an upgrade over several versions;
        otherwise empty.
    :ivar installs_dnspython: whether the host installs dnspython to verify the SRV records before a bootstrap.
    :ivar has_proxy: whether the host runs a proxy now, which must stop before a member starts there.
    :ivar expected: the members that SRV records should contain.
    :ivar certificate_files: the options of the module ``certificate_files`` that are the same in all turns.
    :ivar certificates: the certificates to issue for the host.
    :ivar certificate_names: the names and addresses for which these certificates must be valid.
    :ivar revoked: the serial numbers for the host's new revocation list, or ``None`` if the host needs no new list.
    :ivar record_dir: the directory in which steps update the controller's record, or an empty string.
    :ivar outdated_entries: for each turn, the names and addresses that the step deletes from the controller's record.
    :ivar compactions: for each turn, the compaction that the step records once its server is healthy.
    :ivar lost_members: the recorded members that must not answer before an empty start, or a start on new machines.
    :ivar spec: the host's variables, by the field names of ``MemberSpec``.
    """

    desired: Desired
    etcdctl: dict[str, str] = dataclasses.field(default_factory=dict)
    peers: tuple[str, ...] = ()
    cluster: str = ""
    kind: PlanKind | t.Literal[""] = ""
    members: tuple[str, ...] = ()
    length: int = 0
    round: int = 0
    next_round: NextRound = NextRound()
    steps: tuple[HostStep | None, ...] = ()
    tasks: dict[str, TaskCall] = dataclasses.field(default_factory=dict)
    server: dict[str, t.Any] = dataclasses.field(default_factory=dict)
    member: dict[str, t.Any] = dataclasses.field(default_factory=dict)
    operation: dict[str, t.Any] = dataclasses.field(default_factory=dict)
    local: str = ""
    upgrade: tuple[str, ...] = ()
    installs_dnspython: bool = False
    has_proxy: bool = False
    expected: tuple[dict[str, t.Any], ...] = ()
    certificate_files: dict[str, t.Any] = dataclasses.field(default_factory=dict)
    certificates: tuple[str, ...] = ()
    certificate_names: tuple[str, ...] = ()
    revoked: tuple[str, ...] | None = None
    record_dir: str = ""
    outdated_entries: tuple[Identity, ...] = ()
    compactions: tuple[dict[str, str] | None, ...] = ()
    lost_members: RecordedMembers = RecordedMembers()
    spec: dict[str, t.Any] = dataclasses.field(default_factory=dict)

    @property
    def own_steps(self) -> list[Step]:
        """The host's steps, without the turns in which it has none."""
        return [own.step for own in self.steps if own is not None]

    @property
    def keys_with_release(self) -> dict[str, t.Any]:
        """The options with which the module ``release`` creates the keys of a new member, or an empty dictionary.

        The certificates keep their own turn, so that no server starts until all hosts have accepted the same CAs.
        """
        options = self.certificate_files
        gets_certificates = any(step.action == CERTIFY for step in self.own_steps)
        if not (gets_certificates and "install" in self.tasks and options.get("first")) or options.get("replace_keys"):
            return {}
        if self.desired.deployment in CONTAINER_ENGINES or self.spec["install"] != "release":
            return {}
        return {name: value for name, value in options.items() if name != "absent"}


def classify_host(observed: ObservedHost) -> str:
    """Classify a host by its etcd data and the collection's files, and return the first of these words that applies.

    * ``waiting``: the bootstrap settings of an unfinished bootstrap or join, with or without data.
    * ``formed``: data, with the collection's configuration or the files of an interrupted adoption, or kept data.
    * ``unmanaged``: data without the collection's configuration.
    * ``blank``: neither data nor configuration.
    * ``lost``: the collection's configuration, but no data.

    A data directory without a WAL counts as no data.
    """
    if observed.files.bootstrap is not None:
        return "waiting"
    if observed.data.initialised:
        is_own = observed.files.environment is not None or observed.files.previous or has_kept_data(observed)
        return "formed" if is_own else "unmanaged"
    return "blank" if observed.files.environment is None else "lost"


def has_kept_data(observed: ObservedHost) -> bool:
    """Return whether the planner has recognized the cluster's data on a host without a configuration."""
    return observed.internal.unconfigured_data is not None and observed.internal.unconfigured_data.is_kept


def find_restart_changes(desired: Desired, observed: ObservedHost) -> tuple[Change, ...]:
    """Return the differences between the running process and the desired server that need a restart.

    The result is empty if no process runs.
    """
    process = observed.process
    if process is None:
        return ()
    changes = [*flag_changes(process), *environment_changes(process.environment, desired.environment)]
    running = process.release
    if process.replaced or running != desired.release:
        changes.append(Change("release", running + (" (replaced)" if process.replaced else ""), desired.release))
    elif observed.version is not None and str(observed.version) != desired.version:
        changes.append(Change("version", str(observed.version), desired.version))
    is_untrusted = any(release.path == desired.release and not release.trusted for release in observed.releases)
    if is_untrusted and desired.managed_release:
        changes.append(Change(desired.release, "can be changed by another user", "installed again"))
    changes += [Change(path, "loaded at start", "changed since then") for path in process.outdated]
    return tuple(changes) or unit_drift(
        desired.unit, observed.files.unit, observed.service, process, interrupted=observed.files.previous
    )


_CORRECTIONS = {
    "take-over": "writable by root only",
    "rewrite": "written again",
    "move-aside": "ignored and moved aside",
}


def make_correction(unsafe: UnsafePath) -> Change:
    """Return a ``Change`` for an unsafe path, with the reason as ``before`` and the correction as ``after``.

    ``after`` is ``None`` if the path is refused, or is corrected by installing the release again.
    """
    return Change(unsafe.path, unsafe.reason, _CORRECTIONS.get(unsafe.correction))


def find_file_changes(desired: Desired, observed: ObservedHost) -> tuple[Change, ...]:
    """Return the differences between the host's files and the desired files. Correcting the files needs no restart."""
    changes: list[Change] = []
    if observed.files.environment is not None:
        changes += environment_changes(observed.files.environment, desired.environment, ignore=())
    elif desired.environment:
        changes.append(Change("etcd.env", None, "written"))
    if (observed.files.unit or "").rstrip("\n") != desired.unit.rstrip("\n"):
        changes += unit_changes(desired.unit, observed.files.unit)
    if observed.files.release != desired.release:
        changes.append(Change("release", observed.files.release, desired.release))
    places = desired.places.configured
    for directory in observed.directories if observed.data.initialised else ():
        owner = desired.user or directory.owner
        if directory.path in places and (directory.owner, directory.mode) != (owner, _PRIVATE_MODE):
            changes.append(
                Change(directory.path, f"{directory.mode} of {directory.owner}", f"{_PRIVATE_MODE} of {owner}")
            )
    if observed.service.enabled != desired.enabled:
        changes.append(Change("enabled", str(observed.service.enabled).lower(), str(desired.enabled).lower()))
    changes += [make_correction(unsafe) for unsafe in observed.unsafe_paths if unsafe.correction in _CORRECTIONS]
    if not observed.files.guarded:
        changes.append(Change("package managers and needrestart", "may restart the server", "prevented"))
    if not observed.files.away:
        changes.append(Change("command etcd-away", "missing or outdated", "written"))
    changes += _find_client_file_changes(desired, observed)
    changes += _find_fencing_changes(desired, observed)
    if observed.service.keeper is not None:
        changes.append(Change(str(observed.service.keeper), "starts another server with the same data", "stopped"))
    return tuple(changes)


def _find_fencing_changes(desired: Desired, observed: ObservedHost) -> t.Iterator[Change]:
    """Yield the changes that a member's fence record and fence service need. These changes need no restart."""
    fence, record = observed.fence, desired.fence_record
    if record is None:
        return
    written = observed.fence_record
    is_observable = fence is not None or written.members or record.members
    if is_observable and written != record and observed.data.initialised:
        before, after = (escape_unprintable(", ".join(each.members)) or None for each in (written, record))
        yield (
            Change(RECORD_CHANGE_KEY, before, after)
            if before != after
            else Change(RECORD_CHANGE_KEY, "outdated", "current")
        )
    if fence is not None and fence.watcher in (MISSING, OUTDATED):
        yield Change(f"{desired.service}-fence.service", fence.watcher, "running")


def _find_client_file_changes(desired: Desired, observed: ObservedHost) -> tuple[Change, ...]:
    """Return the differences in the certificates with which etcdctl and the host's backups connect."""
    if observed.files.client_files is None:
        return ()
    files = {**client_tls_options(desired), **desired.connect_files}
    wanted = {FILE_VARIABLES[option]: path for option, path in files.items()}
    pairs = ((name, observed.files.client_files.get(name), wanted.get(name)) for name in FILE_VARIABLES.values())
    return tuple(Change(*pair) for pair in pairs if (pair[1] or "") != (pair[2] or "") and not is_masked(pair[1] or ""))


# --- Certificates, which members receive before any other turn ---


def with_certificates(cluster_plan: Plan, reasons: t.Mapping[str, str]) -> Plan:
    """Return the plan with a new first turn that installs certificates. Hosts that leave the cluster are skipped.

    etcd reads its certificates again for each connection, so no server has to restart.

    :param reasons: why each host needs new certificates, by host.
    """
    last = {step.host: step for turn in cluster_plan.turns for step in turn.steps}
    leaving = {host for host, step in last.items() if step.action == "remove" and step.decommission}
    if cluster_plan.kind in (CONVERGE, "nothing"):
        leaving |= set(cluster_plan.targets.hosts) - set(last)  # an earlier run has removed their members
    leaving -= set(cluster_plan.proxies)
    steps = tuple(Step(host, CERTIFY, reason) for host, reason in reasons.items() if host not in leaving)
    if not steps:
        return cluster_plan
    turn = Turn(steps, "no restart is needed")
    kind: PlanKind = CONVERGE if cluster_plan.kind == "nothing" else cluster_plan.kind
    return dataclasses.replace(cluster_plan, kind=kind, turns=(turn, *cluster_plan.turns))


# --- Names in etcd_remove_members and etcd_replace_members while members are renamed ---


def with_name(desired: Desired, name: str) -> Desired:
    """Return the desired member with another name and ``ETCD_NAME``, and only itself in ``ETCD_INITIAL_CLUSTER``."""
    guard = initial_cluster([(name, desired.peer_urls)])
    environment = {**desired.environment, "ETCD_NAME": name, "ETCD_INITIAL_CLUSTER": guard}
    return dataclasses.replace(desired, name=name, environment=environment)


def find_current_name(desired: Desired, observed: ObservedHost, member: Member | None) -> str:
    """Return the current name of a host's member: from the member list, else its configuration, else as desired."""
    if member is not None and member.name:
        return member.name
    formed = classify_host(observed) in ("formed", "lost")
    return (formed and (observed.files.environment or {}).get("ETCD_NAME")) or desired.name


def find_names_to_keep(
    desired_hosts: t.Iterable[Desired], present: t.Mapping[str, str], listed: t.Iterable[str], options: PlanOptions
) -> dict[str, str]:
    """Return the current names, by host, of the members that must not be renamed in this run.

    A name in etcd_remove_members or etcd_replace_members refers to the member that has the name now. If the name passed
    to another member in the same run, the next run with the same variables would remove that member.

    :param present: the current member names, by host.
    :param listed: the names in the member list.
    """
    renamed = {desired.host: desired.name for desired in desired_hosts if desired.name != present[desired.host]}
    changing = {*renamed.values(), *(present[host] for host in renamed)}
    # A name that no member has yet refers to the host that will receive it. That is safe for a replacement, which only
    # applies to a host without its data. It is not safe for a removal, because the member that had the name may already
    # be gone.
    in_use = {*listed, *present.values()}
    named = {*options.remove, *(name for name in options.replace if name in in_use)}
    return {host: present[host] for host in renamed} if named & changing else {}
