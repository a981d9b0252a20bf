# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The types of a plan, and comparisons of one host's desired and observed state. Pure."""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.quorum import initial_cluster
from ...module_utils._core.identity import Identity
from ...module_utils._core.model import (
    Change,
    Desired,
    FenceRecord,
    Member,
    ObservedData,
    ObservedFiles,
    ObservedHost,
    ObservedService,
    UnsafePath,
)
from ...module_utils._core.settings.environment import changes as environment_changes
from ...module_utils._core.settings.flags import flag_changes
from ...module_utils._core.settings.listen_addresses import listen_addresses
from ...module_utils._core.settings.unit import unit_changes, unit_drift
from .fencing import fencing_drift

_PRIVATE = "0700"

# What a run does with a cluster. The plans of all but the first have their names as ``kind``.
CONVERGE, BACKUP, DEFRAGMENT, RESTORE, DESTROY = "converge", "backup", "defragment", "restore", "destroy"
USAGE = "usage"
RESTORE_KEYS = "restore-keys"  # a restore of some keys only, for which no server stops
SWITCHOVER = "switchover"
FAILOVER = "failover"  # a restore in the data center that is left


@dataclasses.dataclass(frozen=True)
class AbsentHost:
    """A host that cannot take part in the plan: unreachable, excluded by a limit, or in another batch."""

    host: str
    name: str
    why: str
    datacenter: str = ""


@dataclasses.dataclass(frozen=True)
class Source:
    """What a cluster is restored from; without a ``kind`` nothing.

    ``kind`` is ``controller`` (a file there), ``file`` (on ``host``), ``data`` (of a former member on ``host``),
    ``moment`` (from the snapshots and the archived log on ``host``) or ``restic``. ``path`` is the file on the
    controller, which the others pass through. ``place`` is the file or directory on the host. ``time`` is in seconds
    since the epoch; so is ``moment``, which is 0 if the latest one is restored. ``revision``, ``version`` and ``size``,
    that of the database, are 0 and empty if unknown.

    ``identity`` is that of the cluster whose backup it is. If that is another one, ``foreign`` describes it. Without a
    kind, ``text`` lists the clusters that there are backups of. ``former_ids`` are IDs for the new data to remember,
    and ``former_end`` is the last entry that it has of their log, by term and index.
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
    identity: Identity = dataclasses.field(default_factory=Identity)
    former_ids: tuple[str, ...] = ()
    former_end: tuple[int, int] = (0, 0)
    foreign: str = ""

    def __str__(self) -> str:
        return self.text


@dataclasses.dataclass(frozen=True)
class PlanOptions:
    """What the user allows and names.

    ``token`` is for a new bootstrap; a fresh one is drawn if it is empty.
    ``replace_lost`` allows to replace a member that has lost its data without naming it.
    ``users`` is true if the cluster requires authentication.
    ``size`` is the number of members of a cluster that uses discovery, 0 for all hosts. Further hosts run proxies.
    ``again`` is true if this run has already changed the cluster.
    ``elsewhere`` has the names of other clusters' members, which are valid in ``remove`` and ``replace``, too.
    ``operation`` is what to do. ``source`` is for a restore.
    ``keys`` are the beginnings of the keys to restore; without them, the whole cluster is restored. Those with another
    value are only written with ``overwrite_keys``, and those that the source lacks are deleted with ``delete_keys``.
    ``destroy`` has the names of the clusters to destroy; ``delete_data`` deletes their data, too.
    ``switchover_to`` is the data center that takes over from the other one, ``failover_to`` the one that is left.
    ``datacenter`` is that of the first host. Members are fenced if it is not empty.
    ``backup_dir`` is where hosts have snapshots.
    """

    cluster: str
    token: str = ""
    allow_downtime: bool = False
    allow_downgrade: bool = False
    remove: tuple[str, ...] = ()
    replace: tuple[str, ...] = ()
    replace_lost: bool = False
    size: int = 0
    users: bool = False
    again: bool = False
    elsewhere: tuple[str, ...] = ()
    operation: str = CONVERGE
    source: Source = Source()
    keys: tuple[str, ...] = ()
    overwrite_keys: bool = True
    delete_keys: bool = False
    allow_data_loss: bool = False
    switchover_to: str = ""
    failover_to: str = ""
    datacenter: str = ""
    backup_dir: str = ""
    destroy: tuple[str, ...] = ()
    delete_data: bool = False
    check_mode: bool = False


@dataclasses.dataclass(frozen=True)
class Step:
    """What one host does in its turn.

    ``action`` is one of:
    ``bootstrap``: first start;
    ``start``: start the server, or restart it if its configuration differs and it is unhealthy;
    ``restart``;
    ``sync_files``: correct files, without a restart;
    ``join``: first start of a member that ``add`` adds;
    ``remove``: remove a member, without a start;
    ``stop``: stop the server, and change nothing else;
    ``certify``: install certificates;
    ``backup``: take a snapshot;
    ``defragment``: give free space back;
    ``usage``: show what fills the database;
    ``restore-keys``: write keys of a snapshot;
    ``provide``, ``prepare``, ``restore``, ``verify``: restore the cluster. ``restore`` starts the server;
    ``destroy``: remove the server and a proxy.

    ``options`` are those of the module that carries out a backup, a restore, ``defragment`` or ``destroy``.
    A ``start`` has the ``phase`` ``start`` if its server cannot be healthy before the next turn. With ``peer_urls``,
    those of all members by ID, it connects the members first.
    ``bootstrap`` is the content of ``bootstrap.env``: ``None`` leaves the file, an empty one removes it.
    ``token`` is the discovery token to create for the turn.
    ``wait_for_quorum``: wait until the cluster can spare the member.
    ``transfer_to`` names the members that may take over leadership.
    ``downgrade`` is the minor version for which the cluster's downgrade must be enabled before the server stops, or
    ``CANCEL``.
    ``snapshot`` is the raft index that a snapshot of the previous release must cover before the desired release
    starts.
    ``disarm``: disarm the alarm NOSPACE once the server is healthy.

    The membership changes in this order: ``remove`` the member with this ID, but if ``unless_healthy`` is set, only
    while its server is not healthy, wherever that runs; ``decommission`` the host, unless its log has grown beyond
    ``last_index``, its data is of another member than ``data_id``, or ``unused`` is set and it has been written to;
    ``add`` the host as ``learner`` or ``voter``; ``move`` it to its peer URLs; carry out the action; ``promote`` it.
    ``strangers``: members that are not in the inventory may be down for good, and then etcd adds none.
    """

    host: str
    action: str
    reason: str
    changes: tuple[Change, ...] = ()
    bootstrap: dict[str, str] | None = None
    member_id: str = ""
    wait_for_quorum: bool = False
    transfer_to: tuple[str, ...] = ()
    remove: str = ""
    unless_healthy: bool = False
    decommission: bool = False
    last_index: int | None = None
    data_id: str = ""
    unused: bool = False
    add: str = ""
    strangers: bool = False
    move: bool = False
    promote: bool = False
    token: str = ""
    downgrade: str = ""
    snapshot: int = 0
    disarm: bool = False
    options: dict[str, t.Any] = dataclasses.field(default_factory=dict)

    @property
    def starts(self) -> bool:
        """Whether the step may start a server."""
        return self.starts_new_member or self.action in ("start", "restart", RESTORE)

    @property
    def starts_new_member(self) -> bool:
        """Whether the step starts a server for the first time."""
        return self.action in ("bootstrap", "join")


@dataclasses.dataclass(frozen=True)
class Turn:
    """Steps that are taken at the same time, since they may wait for each other.

    ``enough`` is how many of the servers must start for any of them to become healthy; 0 if they do not depend on
    each other.
    """

    steps: tuple[Step, ...]
    reason: str
    enough: int = 0

    def is_simultaneous(self, step: Step) -> bool:
        """Whether the server of this step starts together with others."""
        return len(self.steps) > 1 and step.starts


@dataclasses.dataclass(frozen=True)
class Plan:
    """``kind`` is ``bootstrap``, ``resume``, ``cold-start``, ``converge``, ``backup``, ``defragment``, ``usage``,
    ``restore``, ``restore-keys``, ``destroy`` or ``nothing``. ``proxies`` are hosts.

    ``cluster_id`` is etcd's ID of the cluster, empty before a first start. No other cluster may be changed by the
    plan. ``names`` are the names, by host, that members keep in this run although others are desired. ``later`` are
    forecasts of the plans for the next steps of an upgrade. ``fence_record`` is what the members have to know for
    fencing, if the plan updates that.
    """

    cluster: str
    kind: str
    turns: tuple[Turn, ...] = ()
    notes: tuple[str, ...] = ()
    warnings: tuple[str, ...] = ()
    proxies: tuple[str, ...] = ()
    cluster_id: str = ""
    names: dict[str, str] = dataclasses.field(default_factory=dict)
    later: tuple[Plan, ...] = ()
    fence_record: FenceRecord | None = None


@dataclasses.dataclass(frozen=True)
class HostPlan:
    """What one host needs of its cluster's plan. The role reads it as ``__etcd_plan``, and each turn decodes it.

    The cluster: ``members`` are the hosts of its members in this run, ``length`` is the number of turns, ``round`` that
    of the plans before this one. ``again`` are the hosts that must not fail if the cluster is to be planned once more.
    ``upgrade`` has the cluster's minor version and the next one's release, if this is a step of an upgrade over
    several.

    The turns: ``steps`` has the host's step in each of them, or an empty dictionary. ``server``, ``member`` and
    ``certificate_files`` are the options of these modules that stay the same. ``operation`` are those of the module
    that carries out a backup, a restore or a defragmentation, and ``local`` is the directory for a backup or the file
    for a restore on the controller.

    The host: ``spec`` has its variables, by the fields of ``MemberSpec``. Install the ``releases`` that it lacks, open
    ``closed_ports``, reach ``new_peers``, have the log of a new member in ``new_log_dir``, run a ``proxy``, manage
    ``users``, and ``schedule`` backups, with the options of the timer. The cluster's users are managed
    ``users_through`` one of its hosts. ``has_proxy``: it runs a proxy now, which must stop before a member starts
    there. ``expected`` are the members that SRV records should contain.

    ``certificates`` are to be issued for ``certificate_names``.
    """

    desired: Desired
    etcdctl: dict[str, str] = dataclasses.field(default_factory=dict)
    peers: tuple[str, ...] = ()
    cluster: str = ""
    kind: str = ""
    members: tuple[str, ...] = ()
    length: int = 0
    round: int = 0
    again: tuple[str, ...] = ()
    steps: tuple[dict[str, t.Any], ...] = ()
    server: dict[str, t.Any] = dataclasses.field(default_factory=dict)
    member: dict[str, t.Any] = dataclasses.field(default_factory=dict)
    operation: dict[str, t.Any] = dataclasses.field(default_factory=dict)
    local: str = ""
    upgrade: tuple[str, ...] = ()
    releases: tuple[dict[str, t.Any], ...] = ()
    closed_ports: dict[str, t.Any] = dataclasses.field(default_factory=dict)
    new_peers: dict[str, str] = dataclasses.field(default_factory=dict)
    new_log_dir: str = ""
    proxy: bool = False
    has_proxy: bool = False
    proxy_endpoints: tuple[str, ...] = ()
    proxy_certificates: dict[str, str] = dataclasses.field(default_factory=dict)
    users: bool = False
    users_through: str = ""
    schedule: dict[str, t.Any] = dataclasses.field(default_factory=dict)
    expected: tuple[dict[str, t.Any], ...] = ()
    certificate_files: dict[str, t.Any] = dataclasses.field(default_factory=dict)
    certificates: tuple[str, ...] = ()
    certificate_names: tuple[str, ...] = ()
    spec: dict[str, t.Any] = dataclasses.field(default_factory=dict)


def condition(observed: ObservedHost) -> str:
    """The state of a host: ``blank``, ``waiting`` (its bootstrap or join is not finished), ``formed``, ``lost`` or
    ``unmanaged``.

    A data directory without a WAL counts as no data; the files of this collection tell a blank host from a lost
    member. Data without these files is unmanaged, unless an adoption was interrupted.
    """
    if observed.files.bootstrap is not None:
        return "waiting"
    if observed.data.initialised:
        return "formed" if observed.files.environment is not None or observed.files.previous else "unmanaged"
    return "blank" if observed.files.environment is None else "lost"


def decommissioned(observed: ObservedHost) -> ObservedHost:
    """The host as it will be once it is decommissioned, with its ports free."""
    ports = {port for _address, port in listen_addresses(observed.files.unit or "", observed.running)}
    return dataclasses.replace(
        observed,
        service=ObservedService(observed.service.name, exists=False, drop_ins=observed.service.drop_ins),
        files=ObservedFiles(),
        data=ObservedData(
            observed.data.path, observed.data.wal_path, "absent", missing_mounts=observed.data.missing_mounts
        ),
        process=None,
        local=None,
        fence=None,
        listeners=tuple(listener for listener in observed.listeners if listener.port not in ports),
    )


def pending(desired: Desired, observed: ObservedHost) -> tuple[Change, ...]:
    """Differences between the running process and the desired server, which need a restart. Bootstrap settings do not
    count.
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


def correction_of(unsafe: UnsafePath) -> Change:
    """Return the change that protects a path from other users."""
    return Change(unsafe.path, unsafe.reason, _CORRECTIONS.get(unsafe.correction))


def drift(desired: Desired, observed: ObservedHost) -> tuple[Change, ...]:
    """Differences between the host's files and the desired ones, which need no restart."""
    changes: list[Change] = []
    if observed.files.environment is not None:
        changes += environment_changes(observed.files.environment, desired.environment, ignore=())
    elif desired.environment:
        changes.append(Change("etcd.env", None, "written"))
    if (observed.files.unit or "").rstrip("\n") != desired.unit.rstrip("\n"):
        changes += unit_changes(desired.unit, observed.files.unit)
    if observed.files.release != desired.release:
        changes.append(Change("release", observed.files.release, desired.release))
    places = (desired.data_dir, desired.environment.get("ETCD_WAL_DIR", ""))
    for directory in observed.directories if observed.data.initialised else ():
        owner = desired.user or directory.owner
        if directory.path in places and (directory.owner, directory.mode) != (owner, _PRIVATE):
            changes.append(Change(directory.path, f"{directory.mode} of {directory.owner}", f"{_PRIVATE} of {owner}"))
    if observed.service.enabled != desired.enabled:
        changes.append(Change("enabled", str(observed.service.enabled).lower(), str(desired.enabled).lower()))
    changes += [correction_of(unsafe) for unsafe in observed.unsafe_paths if unsafe.correction in _CORRECTIONS]
    if not observed.files.guarded:
        changes.append(Change("package managers and needrestart", "may restart the server", "kept from it"))
    if not observed.files.away:
        changes.append(Change("command etcd-away", "missing or outdated", "written"))
    changes += fencing_drift(desired, observed)
    if observed.service.keeper is not None:
        changes.append(Change(str(observed.service.keeper), "starts another server with the same data", "stopped"))
    return tuple(changes)


# --- Certificates in a plan: members have them before anything needs them ---

CERTIFY = "certify"


def with_certificates(cluster_plan: Plan, reasons: t.Mapping[str, str]) -> Plan:
    """The plan with a first turn in which hosts get certificates, by the reason for each; hosts that leave get none.

    etcd reads certificates again for each connection, so no server restarts for them.
    """
    last = {step.host: step for turn in cluster_plan.turns for step in turn.steps}
    leaving = {host for host, step in last.items() if step.action == "remove" and step.decommission and not step.unused}
    steps = tuple(Step(host, CERTIFY, reason) for host, reason in reasons.items() if host not in leaving)
    if not steps:
        return cluster_plan
    turn = Turn(steps, "no server restarts for certificates")
    kind = "converge" if cluster_plan.kind == "nothing" else cluster_plan.kind
    return dataclasses.replace(cluster_plan, kind=kind, turns=(turn, *cluster_plan.turns))


# --- What the names in etcd_remove_members and etcd_replace_members mean while members are renamed ---
#
# A name means the member that has it, not the one that is to get it. If a name changed hands in the same run, the
# next run with the same variables would remove its new owner. So members keep their names in such a run.


def with_name(desired: Desired, name: str) -> Desired:
    """The desired server under another name."""
    guard = initial_cluster([(name, desired.peer_urls)])
    environment = {**desired.environment, "ETCD_NAME": name, "ETCD_INITIAL_CLUSTER": guard}
    return dataclasses.replace(desired, name=name, environment=environment)


def present_name(desired: Desired, observed: ObservedHost, member: Member | None) -> str:
    """The name of a host's member: as listed, or as last configured, or as desired for a new one."""
    if member is not None and member.name:
        return member.name
    formed = condition(observed) in ("formed", "lost")
    return (formed and (observed.files.environment or {}).get("ETCD_NAME")) or desired.name


def kept_names(
    desired_hosts: t.Iterable[Desired], present: t.Mapping[str, str], listed: t.Iterable[str], options: PlanOptions
) -> dict[str, str]:
    """The present names, by host, of the members that must not be renamed in this run.

    ``present`` has the name of each host's member, ``listed`` the names in the member list.
    """
    renamed = {desired.host: desired.name for desired in desired_hosts if desired.name != present[desired.host]}
    changing = {*renamed.values(), *(present[host] for host in renamed)}
    # A name that nobody has yet means the host that is to get it. That is safe for a replacement, which needs a host
    # without its data, but the owner of a name that is to be removed may be gone already.
    in_use = {*listed, *present.values()}
    named = {*options.remove, *(name for name in options.replace if name in in_use)}
    return {host: present[host] for host in renamed} if named & changing else {}
