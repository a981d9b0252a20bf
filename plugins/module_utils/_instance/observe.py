# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observe one instance on one host.

A host compiles every file that a module imports, in every run. Code that only some observations need is therefore
imported inside the functions that use it. ``tests/unit/collection/test_loaded_code.py`` lists that code.
"""

from __future__ import annotations

import contextlib
import dataclasses
import functools
import os
import secrets
import shutil
import stat
import time
import typing as t

from .._backup.installed_schedule import InstalledSchedule
from .._client.client import Client
from .._client.cluster import check_endpoint
from .._client.peers.viewpoint import Viewpoint
from .._client.transport import local_url
from .._core.address import is_host_name, is_loopback, url_host
from .._core.backup_schedule import BackupUsage, ObservedSchedule, RepositoryProof
from .._core.choices import CONTAINER_ENGINES
from .._core.clients import ObservedClients
from .._core.comparison import Comparison
from .._core.errors import DataError, QuorumError
from .._core.firewall_rules import FirewallRule
from .._core.identity import Identity
from .._core.image_name import ImageName
from .._core.links import NO_ANSWER, UNRESOLVED, HostsEntry, ObservedLink, ObservedNameserver
from .._core.model import (
    MOUNT_POINT,
    ContainerResolver,
    DataMove,
    FenceRecord,
    InternalObservations,
    Member,
    NestedDirectory,
    ObservedBackup,
    ObservedData,
    ObservedDisk,
    ObservedEndpoint,
    ObservedFence,
    ObservedFiles,
    ObservedFirewall,
    ObservedHost,
    ObservedPath,
    ObservedPolicy,
    ObservedProcess,
    ObservedProxy,
    ObservedRelease,
    ObservedService,
    OtherInstance,
    RunCommand,
    ServerAtLeftBehindAddress,
    StoredMember,
    server_version,
)
from .._core.moved_data import MovedData
from .._core.settings import environment as _environment
from .._core.settings.data_directories import DataDirectories
from .._core.settings.exposure import list_open_client_urls
from .._core.settings.flags import variable_for_flag
from .._core.settings.named_files import list_needed_directories
from .._core.settings.server_settings import ServerSettings
from .._core.settings.unit import has_fencing, has_strict_fencing, in_container, is_managed_stateless_unit
from .._core.unconfigured_data import UnconfiguredData
from .._core.version import Version
from .._data_directory import datadir as _datadir
from .._data_directory.disks import observe_disks
from .._data_directory.fence_record import read_record, read_record_without_fencing
from .._data_directory.other_files import find_occupying_files
from .._deployment import containers as _containers
from .._deployment.access_marker import observe_marker
from .._deployment.data_locations import find_manual_move, original_directories_during_adoption
from .._deployment.files import BOOTSTRAP, ENVIRONMENT, PREVIOUS, Files, release_name
from .._deployment.service import Service
from .._deployment.startup_files import find_changed_files
from .._deployment.systemd import SystemdService
from .._deployment.unsafe_paths import (
    InstancePaths,
    find_nested_directories,
    find_unsafe_paths,
    has_trusted_files,
    writable_directories,
)
from .._machine import policy as _policy
from .._machine import process as _process
from .._machine import system as _system
from .._machine.files import list_directory, list_directory_strict, modification_time
from .._machine.mounts import is_below, missing_mounts, unmounted_parent
from .._machine.reboot import is_installing_packages
from .._machine.service_user import Owner
from .._machine.unresponsive import Unresponsive, read_in_child
from .._machine.waiting import start_in_thread
from .._unmanaged.adoptable import AdoptableService
from .clients import observe_clients
from .instance import (
    Instance,
    build_engine,
    build_files,
    build_service,
    find_data_directories,
    host_path_mapper,
    process_observer,
)
from .peers.probe import probe_as_server
from .peers.tls_check import check_peer_tls
from .tls.certificates import Reader, observed_certificates
from .tls.client_access import list_rejected_clients, observe_loaded_revocations, observe_revocation_list
from .tls.gateway_wait import check_after_reconnect

_FENCE_TIMEOUT_SECONDS = 2.0
_MAX_WAL_NEIGHBOURS = 3
_MAX_OTHER_FILES = 3
_RESTIC_PATHS = ("/usr/local/bin/restic", "/usr/bin/restic")


class BackupQuery(t.NamedTuple):
    """The backups to observe: the backups of ``cluster`` in ``directory``.

    With ``verifies``, the content of the newest snapshot is verified. ``moment`` is the point in time to restore, in
    seconds since the epoch. ``schedule_digests`` and ``keep_seconds`` describe the desired schedule, if the installed
    schedule is to be compared with it.
    """

    directory: str
    cluster: str
    verifies: bool
    moment: float | None = None
    schedule_digests: t.Mapping[str, str] | None = None
    keep_seconds: int = 0


class Query(t.NamedTuple):
    """The desired state that an observation depends on, and the optional observations.

    :ivar version: the desired etcd version, if any. Before a minor upgrade, the WAL is searched for v2 requests, which
        newer versions do not support. Up to etcd 3.5 it is always searched, because backups omit v2 keys.
    :ivar release_path: the directory of etcd binaries that the collection does not install.
    :ivar package: a distribution package, whose available version is looked up if ``release_path`` has no etcd.
    :ivar tls_files: the paths of the desired TLS files, by setting names such as ``peer-cert-file``.
    :ivar last_entry: read the last WAL entry even if the server is healthy, for a restore from the members' data.
        Without data, the staging directory of an interrupted restore is observed instead.
    :ivar stored_members: read the members that the data lists, and ask whether they serve, for a restore.
    :ivar moved_data: find the data that was moved aside.
    :ivar backup: the backups to observe, if any.
    :ivar ports: the TCP ports that the firewall must allow. Without ports, the firewall is not observed.
    :ivar wal_dir: the desired WAL directory. If it is empty, no move of the data is planned.
    :ivar verify_ports: open a new connection from a running server to each of its peers.
    :ivar verify_stored_peers: with ``verify_ports``, read the peers from the WAL if a healthy server returns no member
        list, as a learner does.
    """

    version: str = ""
    release_path: str = ""
    package: str = ""
    tls_files: t.Mapping[str, str] = {}
    last_entry: bool = False
    stored_members: bool = False
    moved_data: bool = False
    backup: BackupQuery | None = None
    ports: t.Sequence[int] = ()
    wal_dir: str = ""
    verify_ports: bool = False
    verify_stored_peers: bool = False


class _Backups(t.NamedTuple):
    """The content of the backup directory.

    ``own``, ``parts`` and ``others`` are the fields of ``backups.Summaries``. ``stored`` and ``not_stored`` are the
    status of the last upload to off-site storage, as in ``ObservedBackup``, and so are ``not_stored_at``,
    ``listed_at`` and ``unread``. ``problem`` is the reason why the content is unknown, if it could not be read.
    """

    own: ObservedBackup | None = None
    parts: tuple[ObservedBackup, ...] = ()
    others: tuple[ObservedBackup, ...] = ()
    stored: float = 0.0
    not_stored: str = ""
    problem: str = ""
    not_stored_at: float = 0.0
    listed_at: float = 0.0
    unread: str = ""
    proof: RepositoryProof | None = None
    difference: Comparison | None = None
    disk: ObservedDisk | None = None
    usage: BackupUsage = BackupUsage()


class _Server(t.NamedTuple):
    """A server with its service, files and releases. The other observations depend on these facts.

    :ivar file_errors: an error message for each unreadable file of the instance.
    :ivar on_host: translates a path in the server's settings to a path on this host.
    :ivar untrusted: why TLS connections to peers would fail after a restart, by member name.
    """

    service: Service
    state: ObservedService
    files: ObservedFiles
    file_errors: list[str]
    process: ObservedProcess | None
    engine: _containers.Engine | None
    releases: tuple[ObservedRelease, ...]
    on_host: t.Callable[[str], str]
    local: ObservedEndpoint | None
    untrusted: dict[str, str]

    @property
    def environment(self) -> t.Mapping[str, str]:
        """The settings of the running process, or else the settings in the files."""
        return self.process.environment if self.process is not None else self.files.environment or {}


class _Network(t.NamedTuple):
    """What a server can reach, what fences the server, and what the host's firewall allows."""

    links: tuple[ObservedLink, ...]
    nameservers: tuple[ObservedNameserver, ...]
    record: FenceRecord | None
    stored_members: tuple[StoredMember, ...]
    fence: ObservedFence | None
    firewall: ObservedFirewall | None
    firewall_rules: tuple[FirewallRule, ...]
    servers_at_left_behind_addresses: tuple[ServerAtLeftBehindAddress, ...]
    unconfigured_data: UnconfiguredData | None


_DEFAULT_QUERY = Query()


def observe(
    instance: Instance, query: Query = _DEFAULT_QUERY, *, run: RunCommand, connect: t.Callable[[str], Client]
) -> ObservedHost:
    """Return the observed state of an instance and its host, without changing either.

    The peers may be contacted to check fencing and TLS.

    Nothing that is down, missing or unreadable is an error. Unreadable files count as empty, and unreadable data counts
    as ``initialised``. Both are described in the ``problem`` field of the data.

    :param connect: returns a client for an endpoint URL.
    :raises DataError: a server's configuration file needs PyYAML, see ``config_file_exchange``.
    """
    # Check the endpoint before the data, so that a server that has just started is never observed as healthy without
    # data.
    server = _observe_server(instance, query, run, connect)
    state, data = _examine_data(instance, query, server)
    owner = _server_user(instance)
    backups = _read_backups(instance, query.backup, data) if query.backup else _Backups()
    schedule = _observe_schedule(instance, run, query.backup, backups, data)
    network = _observe_network(instance, query, server, data, backups, run)
    process, local = server.process, server.local
    desired_environment = {**server.environment, **_tls_variables(query.tls_files)}
    return ObservedHost(
        nonce=secrets.token_hex(8),
        system=_system.observe(peer_urls=[url for urls in data.peer_urls.values() for url in urls]),
        service=state,
        files=server.files,
        data=data,
        releases=server.releases,
        directories=_observe_directories(instance, data),
        user=owner is not None,
        process=process,
        local=local,
        package=_look_up_package_version(query, run),
        listeners=_process.listeners() if process is None else (),
        untrusted=server.untrusted,
        certificates=observed_certificates(
            [server.environment, desired_environment], instance.config_dir, server.on_host, owner
        ),
        clock=time.time(),
        backup=_observe_backup(instance, run, backups, schedule) if query.backup else None,
        schedule=schedule,
        repository=backups.proof,
        auth_enabled=_observe_authentication(process, local, connect) if process and local else None,
        has_restic=any(map(os.path.exists, _RESTIC_PATHS)),
        other_backups=backups.others,
        backup_parts=backups.parts,
        firewall=network.firewall,
        policy=_observe_policy(instance, server.engine, server.releases, query.release_path, query.wal_dir),
        fence=network.fence,
        unsafe_paths=find_unsafe_paths(_paths_to_verify(instance, query, server.files)),
        wal_neighbours=_list_foreign_entries_beside_wal(instance, query.wal_dir, owner),
        wal_dir_problem=_find_wal_dir_problem(instance, query.wal_dir, owner),
        clients=_observe_clients(server.service, process, local, run) if process is not None else None,
        links=network.links,
        disks=observe_disks(_list_used_directories(instance, query, server, data)),
        container_engines=tuple(filter(shutil.which, CONTAINER_ENGINES)),
        proxy=_observe_proxy(instance, run) if server.files.proxy else None,
        internal=_observe_internal_facts(instance, query, server, data, network, backups, schedule, run),
    )


def _observe_server(instance: Instance, query: Query, run: RunCommand, connect: t.Callable[[str], Client]) -> _Server:
    """Observe an instance's service, files and releases, and check the health of its running server."""
    service = build_service(instance, run)
    state = service.observed()
    files, file_errors = _observe_files(instance, service, run)
    files = _with_proxy(files, instance, run)
    process = process_observer(service)(state.main_pid)
    engine = build_engine(instance, run)
    if engine is None:
        releases = _observe_releases(instance, files, process, run, query.version, query.release_path)
        process = _with_release_path(releases, process, files.release)
    else:
        images = _repository_images(instance, engine)
        releases = _image_releases(images)
        process = _with_image_name(images, process, None if file_errors else build_files(instance, run).release())
    on_host = host_path_mapper(instance, files.unit or "")
    if process is not None:
        files_changed = find_changed_files(process.environment, on_host)
        process = dataclasses.replace(
            process, outdated=files_changed, package=_process.owning_package(process.executable)
        )
    local = _observe_local(process, connect) if process else None
    untrusted = _find_peer_tls_failures(process, local, query.tls_files, on_host) if process and local else {}
    return _Server(service, state, files, file_errors, process, engine, releases, on_host, local, untrusted)


def _examine_data(instance: Instance, query: Query, server: _Server) -> tuple[ObservedService, ObservedData]:
    """Return the state of the service and of the data, with the diagnosis of an unhealthy server."""
    state, process, local = server.state, server.process, server.local
    running = server_version(local, process, server.files, server.releases)
    unhealthy = local is None or not local.healthy
    needs_stored_peers = (
        query.verify_stored_peers and query.verify_ports and local is not None and local.members is None
    )
    data = _observe_data(
        instance,
        server.service,
        server.files,
        process,
        v2_requests=_may_upgrade_minor(running, Version.parse_or_none(query.version)),
        v2_keys=running is None or running[:2] < (3, 6),
        reads_log=query.last_entry or server.files.bootstrap is not None or unhealthy or needs_stored_peers,
        finds_prepared=query.last_entry,
        desired=DataDirectories.of(instance.data_dir, query.wal_dir) if query.wal_dir else None,
    )
    if unhealthy and data.state in ("initialised", "incomplete"):
        from .diagnosis import assess_data, diagnose_unhealthy_server

        if data.initialised:
            state, data = diagnose_unhealthy_server(server.service, state, data, process, local)
        if not server.file_errors:
            is_answering = local is not None and local.has_answered
            data = assess_data(data, is_answering=is_answering, is_thorough=query.last_entry or bool(data.damage))
    data = _with_signs_of_missing_data(data, instance, process, query.wal_dir)
    if query.wal_dir and data.initialised:
        data = _with_planned_moves(data, instance, query.wal_dir)
    if server.file_errors:
        data = dataclasses.replace(data, problem=" ".join((*server.file_errors, data.problem)).strip())
    return state, data


def _observe_network(
    instance: Instance, query: Query, server: _Server, data: ObservedData, backups: _Backups, run: RunCommand
) -> _Network:
    """Observe a server's links, nameservers, fencing and firewall, and the addresses of left-behind members."""
    process, local, on_host = server.process, server.local, server.on_host
    links = _observe_links(process, local, data, on_host, run) if query.verify_ports and process and local else ()
    nameservers = _observe_nameservers(process, links, run) if process else ()
    observes_fence = not os.geteuid() and has_fencing(server.files.unit, instance.service)  # only root can read data
    record = read_record(data.path) if observes_fence else read_record_without_fencing(data.path)
    stored = _read_stored_members(data) if query.stored_members else ()
    previous = (stored or _list_members_in_backups(backups.own, server.environment)) if query.stored_members else ()
    wait_for_answers = _start_asking_left_behind_addresses(record, previous, local, server.environment, on_host)
    fence = _observe_fence(instance, server.files, data, process, run) if observes_fence else None
    firewall, firewall_rules = _observe_firewall(query.ports) if query.ports else (None, ())
    return _Network(
        links=_with_dead_nameservers(links, nameservers),
        nameservers=nameservers,
        record=record,
        stored_members=stored,
        fence=fence,
        firewall=firewall,
        firewall_rules=firewall_rules,
        servers_at_left_behind_addresses=wait_for_answers(),
        unconfigured_data=_observe_unconfigured_data(instance, query, server, data, run),
    )


def _observe_unconfigured_data(
    instance: Instance, query: Query, server: _Server, data: ObservedData, run: RunCommand
) -> UnconfiguredData | None:
    """Observe a member's data if nothing on the host runs or names it, as on a new machine with a kept disk."""
    files = server.files
    is_configured = files.environment is not None or files.bootstrap is not None or files.unmanaged
    is_in_use = server.process is not None or server.state.keeper is not None or data.held
    if is_configured or is_in_use or data.unused or not data.member_id:
        return None
    from .unconfigured_data import is_named_by_other_unit, observe_unconfigured_data

    if is_named_by_other_unit(instance, files.unit, os.path.normpath(data.path), run):
        return None
    return observe_unconfigured_data(data, _tls_variables(query.tls_files))


def _observe_internal_facts(
    instance: Instance,
    query: Query,
    server: _Server,
    data: ObservedData,
    network: _Network,
    backups: _Backups,
    schedule: ObservedSchedule | None,
    run: RunCommand,
) -> InternalObservations:
    """Observe the facts that only the collection's own roles use."""
    files, process, engine = server.files, server.process, server.engine
    return InternalObservations(
        nameservers=network.nameservers,
        container_resolver=_observe_container_resolver(process, files),
        firewall_rules=network.firewall_rules,
        access_marker=observe_marker(instance.config_dir, process),
        backup_disk=backups.disk,
        backup_usage=backups.usage,
        schedule_obstacle="" if schedule else _observe_schedule_obstacle(query.backup, backups, query.release_path),
        host_tool_fault=_find_host_tool_fault(instance, files, run) if network.fence else "",
        record_without_fencing=None if network.fence else network.record,
        servers_at_left_behind_addresses=network.servers_at_left_behind_addresses,
        other_instances=_observe_other_instances(instance, run) if process is None else (),
        unconfigured_data=network.unconfigured_data,
        stored_members=network.stored_members,
        moved_data=_observe_moved_data(instance, query, server, data) if query.moved_data else (),
        revocation_list=observe_revocation_list(instance.config_dir),
        revocations_in_proxy=observe_loaded_revocations(f"{instance.service}-proxy") if files.proxy else None,
        rejected_clients=list_rejected_clients(server.service, process, instance.config_dir) if process else (),
        data_difference=backups.difference,
        lacks_trust_store=_system.lacks_trust_store("/"),
        lacks_spal=_system.lacks_spal("/"),
        confines_crun=_system.confines_crun("/"),
        missing_engine_part=engine.find_missing_part() if engine else "",
        has_live_restore=engine is not None and engine.has_live_restore(),
        nested_directories=_find_nested_directories(instance, query, files, backups),
        is_installing_packages=is_installing_packages(),
        nonlocal_bind_versions=_system.read_nonlocal_bind_versions("/"),
        missing_hosts_entries=(
            _find_missing_hosts_entries(process, run) if query.verify_ports and engine and process else ()
        ),
    )


def _observe_moved_data(instance: Instance, query: Query, server: _Server, data: ObservedData) -> tuple[MovedData, ...]:
    """Observe the data that was moved aside from the server's present, desired and previous directories."""
    from .._deployment.move_history import find_moved_data

    present = find_data_directories(instance, server.service, server.files.environment, server.process)
    in_use = [data.places, present, DataDirectories.of(instance.data_dir, query.wal_dir)]
    default_data_dir = "" if instance.deployment == "procfile" else f"/var/lib/{instance.service}"
    return find_moved_data(instance.config_dir, in_use, default_data_dir)


def _look_up_package_version(query: Query, run: RunCommand) -> str:
    """Return the available version of the desired package, unless the host already has its binaries."""
    if not query.package or _has_etcd(query.release_path):
        return ""
    return _system.apt_candidate_version(query.package, run)


def _list_used_directories(instance: Instance, query: Query, server: _Server, data: ObservedData) -> list[str]:
    """Return the directories that the server uses now, or will use with the desired settings."""
    unit = server.files.unit or ""
    return [
        *data.places,
        *DataDirectories.of(instance.data_dir, query.wal_dir),
        instance.config_dir,
        instance.release_dir,
        query.release_path,
        server.files.release or "",
        *list_needed_directories(server.environment, unit),
        *list_needed_directories(_tls_variables(query.tls_files), unit),
    ]


def _observe_other_instances(instance: Instance, run: RunCommand) -> tuple[OtherInstance, ...]:
    """Observe the collection's other systemd units for servers, which may belong to the same member."""
    from .other_instances import list_other_instances

    return () if instance.deployment == "procfile" else tuple(list_other_instances(instance.service, run))


def _observe_proxy(instance: Instance, run: RunCommand) -> ObservedProxy | None:
    """Observe the collection's proxy on the host."""
    from .._deployment.proxy import observe_proxy
    from .._deployment.stateless import ServiceContext

    return observe_proxy(ServiceContext(SystemdService(f"{instance.service}-proxy", run), dry=True))


def _with_signs_of_missing_data(
    data: ObservedData, instance: Instance, process: ObservedProcess | None, wal_dir: str
) -> ObservedData:
    """Return the data with the signs that a directory only seems to be empty."""
    if not data.initialised or data.unused:
        places = (instance.data_dir, wal_dir, data.path, data.wal_path)
        data = dataclasses.replace(data, missing_mounts=missing_mounts(filter(None, places)))
    if not data.initialised:
        other_files = find_occupying_files(instance.data_dir, wal_dir)
        data = dataclasses.replace(data, other_files=tuple(other_files[:_MAX_OTHER_FILES]))
    if not data.initialised and process is not None:
        data = dataclasses.replace(data, held=_process.has_wal_open(process.pid))
    return data


def _with_planned_moves(data: ObservedData, instance: Instance, wal_dir: str) -> ObservedData:
    """Return the data with the moves that lead to the instance's data directory and to ``wal_dir``."""
    present, desired = data.places, DataDirectories.of(instance.data_dir, wal_dir)
    if present == desired:
        return data
    from .._deployment.relocation import plan_moves

    try:
        moves = plan_moves(present, desired, os.path.join(instance.config_dir, PREVIOUS))
    except OSError:  # only root may read the directories
        return data
    return dataclasses.replace(data, moves=moves)


def _observe_policy(
    instance: Instance,
    engine: _containers.Engine | None,
    releases: t.Iterable[ObservedRelease],
    release_path: str,
    wal_dir: str,
) -> ObservedPolicy | None:
    """Observe what SELinux and fapolicyd allow for the instance's binaries and directories."""
    programs = [*(release.path for release in releases), release_path or instance.release_dir] if engine is None else []
    policy = _policy.observe([f"{path}/etcd" for path in programs], instance.data_dir, wal_dir if engine else "")
    if policy is not None and policy.beside_log and engine is not None and not engine.relabels():
        return dataclasses.replace(policy, beside_log=())
    return policy


def _observe_firewall(ports: t.Sequence[int]) -> tuple[ObservedFirewall | None, tuple[FirewallRule, ...]]:
    """Observe which of these TCP ports the host's firewall blocks, and the rules that open the other ports."""
    from .._machine import firewall

    active = firewall.observe(ports)
    return active, firewall.list_rules(active, ports) if active else ()


def _observe_clients(
    service: Service, process: ObservedProcess, local: ObservedEndpoint | None, run: RunCommand
) -> ObservedClients | None:
    """Observe the clients of a running server, and the units that depend on its service.

    Return ``None`` if this user may not see the server's sockets.
    """
    members = (local.members or local.last_known or ()) if local is not None else ()
    clients = observe_clients(process, service.name, members, run)
    if clients is None or not isinstance(service, AdoptableService):
        return clients
    return dataclasses.replace(clients, dependents=service.list_dependents())


def _observe_fence(
    instance: Instance, files: ObservedFiles, data: ObservedData, process: ObservedProcess | None, run: RunCommand
) -> ObservedFence:
    """Run the same fencing check as the member's unit, and add the state of the watcher if the member is running."""
    from .fencing.check import observe_fencing
    from .fencing.watcher import observe_watcher

    observed = observe_fencing(
        instance.service,
        data.path,
        data.wal_path,
        files.environment or {},
        host_path_mapper(instance, files.unit or ""),
        is_strict=has_strict_fencing(files.unit, instance.service),
        is_running=process is not None,
        seconds=_FENCE_TIMEOUT_SECONDS,
    )
    if process is None:
        return observed
    return dataclasses.replace(observed, watcher=observe_watcher(instance.service, files.unit or "", run))


def _find_host_tool_fault(instance: Instance, files: ObservedFiles, run: RunCommand) -> str:
    """Return why the host tool cannot run. Only an outdated launcher is tried, because the trial is slow."""
    launcher = None if files.away else build_files(instance, run).away
    return launcher.find_fault() if launcher is not None else ""


def _start_asking_left_behind_addresses(
    record: FenceRecord | None,
    stored: t.Sequence[StoredMember],
    local: ObservedEndpoint | None,
    environment: t.Mapping[str, str],
    on_host: t.Callable[[str], str],
) -> t.Callable[[], tuple[ServerAtLeftBehindAddress, ...]]:
    """Start to ask the addresses of left-behind members, and return a function that waits for the answers.

    The fencing check runs meanwhile, so that a silent machine costs only one timeout. The answers of that check cannot
    be reused, because it asks by host name, and a name may lead to another machine by now.
    """
    record = record or FenceRecord()
    if not record.members and not stored:
        return tuple
    from .fencing.left_behind_addresses import ask_left_behind_addresses

    listed = (local.members or local.last_known or ()) if local is not None else ()
    ask = functools.partial(
        ask_left_behind_addresses, record, listed, environment, on_host, _FENCE_TIMEOUT_SECONDS, stored
    )
    return start_in_thread(ask).result


def _read_stored_members(data: ObservedData) -> tuple[StoredMember, ...]:
    """Observe the members that the data lists, which a restore may leave behind."""
    from .._backup.restore.left_behind_members import read_surviving_members

    return read_surviving_members(data)


def _list_members_in_backups(backup: ObservedBackup | None, environment: t.Mapping[str, str]) -> list[StoredMember]:
    """Return the members that a server's own backups list, named by their addresses, in case its data is lost."""
    schemes = [url.partition(":")[0] for url in ServerSettings(environment).peer_urls]
    addresses = backup.identity.addresses if backup is not None and schemes else ()
    return [StoredMember(address, f"{schemes[0]}://{address}") for address in addresses]


def _paths_to_verify(instance: Instance, query: Query, files: ObservedFiles) -> InstancePaths:
    """Return the instance's owner and the paths whose permissions must be checked."""
    release_path = query.release_path
    if query.version:
        release = release_path or os.path.join(instance.release_dir, query.version)
    else:
        release = release_path if release_path and _has_etcd(release_path) else files.release or ""
    writable = writable_directories(instance.data_dir, query.wal_dir)
    return InstancePaths(instance.config_dir, instance.owner, instance.tool.directory, release, writable)


def _find_nested_directories(
    instance: Instance, query: Query, files: ObservedFiles, backups: _Backups
) -> tuple[NestedDirectory, ...]:
    """Return the directories of root that are inside a directory of the server."""
    if instance.deployment == "procfile":
        return ()
    # A backup directory with a problem may be on a network share that hangs.
    backup_dir = query.backup.directory if query.backup and not backups.problem else ""
    return find_nested_directories(_paths_to_verify(instance, query, files), backup_dir)


def _list_foreign_entries_beside_wal(instance: Instance, wal_dir: str, owner: Reader | None) -> tuple[str, ...]:
    """Return the names of a few entries in the parent of ``wal_dir`` that do not belong to ``owner``.

    The unit makes that parent writable for the server.
    """
    places = DataDirectories.of(instance.data_dir, wal_dir)
    parent = os.path.dirname(places.log)
    if parent == "/" or instance.deployment == "procfile" or not places.is_wal_outside:
        return ()
    names = []
    for name in list_directory(parent):
        with contextlib.suppress(OSError):
            has_other_owner = owner is None or os.lstat(os.path.join(parent, name)).st_uid != owner.uid
            if has_other_owner and not places.is_own_beside_wal(name):
                names.append(name)
    return tuple(names[:_MAX_WAL_NEIGHBOURS])


def _find_wal_dir_problem(instance: Instance, wal_dir: str, owner: Reader | None) -> str:
    """Return why etcd could not create a new WAL, which it writes next to ``wal_dir`` and then renames.

    :param owner: the server's user, or ``None`` if that user does not exist yet.
    """
    parent = os.path.dirname(os.path.normpath(wal_dir))
    if not wal_dir or instance.deployment == "procfile":
        return ""
    if os.path.ismount(wal_dir):
        return MOUNT_POINT
    if is_below(wal_dir, instance.data_dir):
        return ""
    try:
        status = os.stat(parent)
    except OSError:  # a missing parent is created for the server's user
        return ""
    is_owner = owner is not None and owner.uid in (0, status.st_uid)
    is_in_group = owner is not None and status.st_gid in owner.gids
    # An access control list shows as the permissions of the group.
    has_access_list = "system.posix_acl_access" in _list_attributes(parent)
    is_writable = status.st_mode & (stat.S_IWOTH | (stat.S_IWGRP if is_in_group or has_access_list else 0))
    return "" if is_owner or is_writable else f"its user may not write to {parent}"


def _list_attributes(path: str) -> list[str]:
    """Return the names of a file's extended attributes, which are none if its file system has no such attributes."""
    try:
        return os.listxattr(path)
    except OSError:
        return []


def _read_backups(instance: Instance, wanted: BackupQuery, data: ObservedData) -> _Backups:
    """Read the backup directory in child processes, because it may be on a network share that hangs."""

    def inspect_directory() -> tuple[bool, str, ObservedDisk | None]:
        mount_point = unmounted_parent(wanted.directory)
        problem = f"{mount_point} is not mounted, so no backup is written to {wanted.directory}." if mount_point else ""
        try:
            is_empty = not list_directory_strict(wanted.directory)
        except OSError:  # the note may be readable in a directory that cannot be listed
            return False, problem, None
        disks = observe_disks([wanted.directory]) if wanted.schedule_digests or not is_empty else ()
        return is_empty, problem, next(iter(disks), None)

    try:
        is_empty, problem, disk = read_in_child(wanted.directory, inspect_directory)
        backups = _Backups(problem=problem) if is_empty else _read_backup_files(instance, wanted, data, problem)
        return backups._replace(disk=disk)
    except Unresponsive as error:
        return _Backups(problem=str(error))


def _read_backup_files(instance: Instance, wanted: BackupQuery, data: ObservedData, problem: str) -> _Backups:
    """Summarize the files in the backup directory in a child process, and add the directory's ``problem``."""
    from .._backup.disk_usage import measure_backups
    from .._backup.snapshot.difference_note import read_difference
    from .._backup.snapshot.stored_note import note_path, read_proof, read_store_outcome, read_upkeep
    from .._core.lineage import Trace
    from .backups import summarize_backups

    def read() -> _Backups:
        own = Trace(Identity(data.ids), data.branches, data.restored)
        kept = summarize_backups(wanted.directory, wanted.cluster, own, verifies=wanted.verifies, moment=wanted.moment)
        note = note_path(wanted.directory, wanted.cluster, instance.config_dir)
        outcome, upkeep = read_store_outcome(note), read_upkeep(note)
        return _Backups(
            *kept,
            stored=outcome.time,
            not_stored=outcome.problem,
            problem=problem,
            not_stored_at=modification_time(note) if outcome.problem else 0.0,
            listed_at=upkeep.listed_at,
            unread=upkeep.unread,
            proof=read_proof(note),
            difference=read_difference(wanted.directory, data.cluster_id),
            usage=measure_backups(wanted.directory, wanted.cluster, data.ids, instance.config_dir),
        )

    return read_in_child(wanted.directory, read)


def _observe_schedule(
    instance: Instance, run: RunCommand, wanted: BackupQuery | None, backups: _Backups, data: ObservedData
) -> ObservedSchedule | None:
    """Return the installed backup schedule, compared with the desired schedule if ``wanted`` describes it."""
    schedule = InstalledSchedule(instance.service, instance.config_dir, run, tool=instance.tool)
    if not schedule.has_files:
        return None
    if wanted is None or not wanted.schedule_digests:
        return schedule.describe()
    from .schedule_comparison import DesiredSchedule, compare_schedule

    directory = "" if backups.problem else wanted.directory
    desired = DesiredSchedule(wanted.schedule_digests, wanted.keep_seconds, directory, instance.owner)
    return compare_schedule(schedule, desired, data.cluster_id)


def _observe_schedule_obstacle(wanted: BackupQuery | None, backups: _Backups, release_path: str) -> str:
    """Return why the host cannot get the desired schedule, or an empty string."""
    if wanted is None or not wanted.schedule_digests or backups.problem:
        return ""
    from .schedule_obstacle import find_schedule_obstacle

    return find_schedule_obstacle(wanted.directory, release_path)


def _observe_backup(
    instance: Instance, run: RunCommand, backups: _Backups, compared: ObservedSchedule | None
) -> ObservedBackup | None:
    """Return the backups of the host's cluster, combined with the state of the backup timer and of the last upload.

    Return ``None`` if there is nothing to report.
    """
    schedule = InstalledSchedule(instance.service, instance.config_dir, run, tool=instance.tool)
    foreign_units = tuple(schedule.foreign_units())
    if backups.own is None and not backups.problem and not schedule.exists and not foreign_units:
        return None
    is_current = compared is not None and compared.differences == ()
    has_failed = schedule.exists and schedule.has_failed()
    return dataclasses.replace(
        backups.own or ObservedBackup(),
        stored=backups.stored,
        not_stored=backups.not_stored,
        not_stored_at=backups.not_stored_at,
        listed_at=backups.listed_at,
        unread=backups.unread,
        problem=backups.problem,
        scheduled=schedule.exists,
        current=is_current,
        failed=has_failed,
        failed_at=schedule.read_last_start() if has_failed else 0.0,
        scheduled_at=schedule.read_change_time(),
        foreign_units=foreign_units,
    )


# --- Files and releases ---


def _observe_files(instance: Instance, service: Service, run: RunCommand) -> tuple[ObservedFiles, list[str]]:
    """Return the observed state of the instance's files, and an error message for each unreadable file.

    If a file is unreadable, it counts as empty, and the state has only the environment files, the unit and the release.
    """
    files = build_files(instance, run)
    try:
        return dataclasses.replace(files.observed(), unit=service.unit()), []
    except DataError:
        hidden: list[str] = []

    def seen(read: t.Callable[[], str | None]) -> str | None:
        """Return the result of ``read``, or add its ``DataError`` to ``hidden`` and return an empty string."""
        try:
            return read()
        except DataError as error:
            hidden.append(error.message)
            return ""

    release = release_name(seen(files.release)) or None
    texts = [seen(functools.partial(files.read, name)) for name in (ENVIRONMENT, BOOTSTRAP)]
    environment, bootstrap = (None if text is None else _environment.redact(files.parse(text)) for text in texts)
    return ObservedFiles(environment=environment, bootstrap=bootstrap, unit=service.unit(), release=release), hidden


def _with_proxy(files: ObservedFiles, instance: Instance, run: RunCommand) -> ObservedFiles:
    """Return ``files`` with whether the unit ``SERVICE-proxy`` is the collection's proxy or an unmanaged unit."""
    if instance.deployment == "procfile":
        return files
    unit = SystemdService(f"{instance.service}-proxy", run).unit()
    return dataclasses.replace(
        files, proxy=is_managed_stateless_unit(unit), unmanaged_proxy=bool(unit) and not is_managed_stateless_unit(unit)
    )


def _observe_releases(
    instance: Instance,
    files: ObservedFiles,
    process: ObservedProcess | None,
    run: RunCommand,
    version: str,
    release_path: str = "",
) -> tuple[ObservedRelease, ...]:
    """Return the releases in ``release_dir``, in ``release_path``, and at the target of the release link.

    A release's binary is run to confirm its version if the directory's name is not a version, or if the release may be
    started next.
    """
    running = process.executable if process is not None and not process.replaced else ""
    places = [os.path.join(instance.release_dir, name) for name in list_directory(instance.release_dir)]
    if files.release:
        places.append(os.path.normpath(os.path.join(instance.config_dir, files.release)))
    if release_path:
        places.append(release_path)
    releases = []
    for path in dict.fromkeys(places):
        if _has_etcd(path):
            program = os.path.join(path, "etcd")
            named = Version.parse_or_none(os.path.basename(path))
            starts = str(named) == version or not (version or running)
            doubtful = named is None or (starts and os.path.realpath(program) != running)
            actual = Version.parse_or_none(_containers.ReleaseBinaries(None, run).version(path)) if doubtful else named
            releases.append(ObservedRelease(path, "" if actual is None else str(actual), has_trusted_files(path)))
    return tuple(releases)


def _has_etcd(path: str) -> bool:
    """Return whether a directory contains an executable file named ``etcd``."""
    program = os.path.join(path, "etcd")
    return os.path.isfile(program) and os.access(program, os.X_OK)


def _with_release_path(
    releases: t.Sequence[ObservedRelease], process: ObservedProcess | None, linked: str | None = None
) -> ObservedProcess | None:
    """Return the process with its executable named by the path of its release, which may contain symbolic links."""
    if process is None or not process.executable:
        return process
    named = [os.path.join(release.path, "etcd") for release in releases]
    same = [path for path in named if os.path.realpath(path) == process.executable]
    same.sort(key=lambda path: (os.path.dirname(path) != linked, path != process.executable))
    return dataclasses.replace(process, executable=same[0]) if same else process


def _repository_images(instance: Instance, engine: _containers.Engine) -> tuple[_containers.Image, ...]:
    """Return the engine's images from the repository ``release_dir``, each with only its names in that repository."""
    try:
        repository = ImageName.parse(instance.release_dir).repository
    except ValueError:
        return ()
    images = []
    for image in engine.images():
        names = tuple(name for name in image.names if ImageName.parse(name).repository == repository)
        if names:
            images.append(_containers.Image(image.id, names))
    return tuple(images)


def _image_releases(images: t.Sequence[_containers.Image]) -> tuple[ObservedRelease, ...]:
    """Return one release for each name of these images, sorted by name."""
    named = ((name, ImageName.parse(name).version) for image in images for name in image.names)
    return tuple(ObservedRelease(path=name, version=version) for name, version in sorted(named))


def _with_image_name(
    images: t.Sequence[_containers.Image], process: ObservedProcess | None, written: str | None
) -> ObservedProcess | None:
    """Return the process with the image ID in its executable replaced by a name of that image, as ``NAME/etcd``.

    ``written`` is the release in ``container.env``, with an image's name and ID.
    """
    if process is None or not process.executable:
        return process
    running = process.release
    names = [name for image in images if image.id == running for name in image.names]
    started = release_name(written) or ""
    image_names = {name for image in images for name in image.names}
    if written is not None and running in written.split(" ") and started not in image_names:
        names.append(started)  # the image is from another repository
    names.sort(key=lambda name: name != started)
    return dataclasses.replace(process, executable=f"{names[0]}/etcd") if names else process


def _observe_directories(instance: Instance, data: ObservedData) -> tuple[ObservedPath, ...]:
    """Return the owner, group and mode of each of the instance's directories that exists."""
    places = [instance.config_dir, data.path, instance.release_dir]
    if data.places.is_wal_outside:
        places.append(data.wal_path)
    if instance.procfile_dir and instance.deployment == "procfile":
        places.append(instance.procfile_dir)
    directories = []
    for path in dict.fromkeys(places):
        try:
            kept = os.stat(path)
        except OSError:
            continue
        if stat.S_ISDIR(kept.st_mode):
            owner = Owner.of(kept)
            mode = f"{stat.S_IMODE(kept.st_mode):04o}"
            directories.append(ObservedPath(path=path, owner=owner.user, group=owner.group, mode=mode))
    return tuple(directories)


def _server_user(instance: Instance) -> Reader | None:
    """Return the server's user and groups: this process's for a Procfile, else the owner's (``None`` if missing)."""
    if instance.deployment == "procfile":
        return Reader(os.geteuid(), frozenset({os.getegid(), *os.getgroups()}))
    return Reader.named(instance.owner)


# --- Data ---


def _may_upgrade_minor(running: Version | None, desired: Version | None) -> bool:
    """Return whether ``desired`` is set and may be a minor upgrade: ``running`` is an older minor or unknown."""
    return desired is not None and (running is None or running[:2] < desired[:2])


def _observe_data(
    instance: Instance,
    service: Service,
    files: ObservedFiles,
    process: ObservedProcess | None,
    *,
    v2_requests: bool = False,
    v2_keys: bool = False,
    reads_log: bool = False,
    finds_prepared: bool = False,
    desired: DataDirectories | None = None,
) -> ObservedData:
    """Return the observed state of the member's data, wherever it currently is.

    :param v2_requests: search the WAL for v2 requests, and for other obstacles to an upgrade.
    :param v2_keys: search only for data of the v2 API.
    :param reads_log: read the index of the last WAL entry.
    :param finds_prepared: without data in the data directory, return the data in a restore's staging directory, if any.
    :param desired: the directories to which a person may have moved the data.
    """
    places = find_data_directories(instance, service, files.environment, process)
    if process is None and files.environment is None and desired is not None:
        places = _datadir.choose_directories_with_data(places, desired)
    if process is None and files.environment is None and files.previous:
        # Until an adoption that moves the data has finished, the original directories contain all of the data.
        places = original_directories_during_adoption(Files(instance.config_dir)) or places
    found = None
    if desired is not None and files.environment is not None:
        found = find_manual_move(places, desired, running=process is not None)
    if found is not None and not found.doubt:
        places = found.places
    path, wal = places
    data = _datadir.observe(path, wal_path=wal, last_index=reads_log, v2_requests=v2_requests, v2_keys=v2_keys)
    if found is not None and found.doubt and not data.initialised:
        return dataclasses.replace(data, moves=(DataMove(path, found.places.data, problem=found.doubt),))
    if finds_prepared and not data.initialised:
        from .diagnosis import find_prepared_data

        return find_prepared_data(data) or data
    return data


# --- The running server ---


def _observe_local(process: ObservedProcess, connect: t.Callable[[str], Client]) -> ObservedEndpoint | None:
    """Check the health of a server through its local client URL. Return ``None`` if that URL is unknown."""
    endpoint = local_url(process.environment) if process.environment or process.executable else ""
    if not endpoint:  # the settings are unreadable, or contain no client URL
        return None
    try:
        client = connect(endpoint)
    except QuorumError as error:
        return ObservedEndpoint(endpoint=endpoint, healthy=False, problem=str(error), denied=True)
    with contextlib.closing(client):
        return check_after_reconnect(functools.partial(check_endpoint, client, peers=True), process)


def _observe_authentication(
    process: ObservedProcess, local: ObservedEndpoint, connect: t.Callable[[str], Client]
) -> bool | None:
    """Ask a healthy server whether authentication is enabled, if nothing else keeps strangers out."""
    if not local.healthy or not list_open_client_urls(process.environment):
        return None
    with contextlib.suppress(QuorumError), contextlib.closing(connect(local.endpoint)) as client:
        return client.is_auth_enabled()
    return None


def _observe_links(
    process: ObservedProcess,
    local: ObservedEndpoint,
    data: ObservedData,
    on_host: t.Callable[[str], str],
    run: RunCommand,
) -> tuple[ObservedLink, ...]:
    """Open a new connection from a running server to each other member that the server or its data lists."""
    stored = [Member(member_id, "", urls) for member_id, urls in data.peer_urls.items()]
    listed = [member for member in local.members or local.last_known or () if member.started] or stored
    own_id = local.status.member_id if local.status is not None else data.member_id
    peers = [member for member in listed if member.id != own_id]
    # The paths in the settings of an unmanaged container are not paths on this host.
    environment = process.environment if process.keeper is None else {}
    probe = probe_as_server(process, environment, on_host, run) if peers else None
    return probe.members(peers) if probe is not None else ()


def _observe_nameservers(
    process: ObservedProcess, links: t.Iterable[ObservedLink], run: RunCommand
) -> tuple[ObservedNameserver, ...]:
    """Test the nameservers of a running server whose peers have host names."""
    names = [host for host in (url_host(link.url) for link in links) if is_host_name(host) and not is_loopback(host)]
    if not names:
        return ()
    from .peers.nameservers import observe_nameservers

    return observe_nameservers(Viewpoint(run, process.pid), names)


def _observe_container_resolver(process: ObservedProcess | None, files: ObservedFiles) -> ContainerResolver | None:
    """Read the nameservers of the container in which the collection's unit runs the server."""
    if process is None or not in_container(files.unit or ""):
        return None
    from .peers.nameservers import observe_container_resolver

    return observe_container_resolver(process.pid)


def _find_missing_hosts_entries(process: ObservedProcess, run: RunCommand) -> tuple[HostsEntry, ...]:
    """Return the entries of ``/etc/hosts`` that a restart would give to a container."""
    from .peers.hosts_entries import find_missing_entries

    return () if _process.has_own_network(process.pid) else find_missing_entries(Viewpoint(run, process.pid))


def _with_dead_nameservers(
    links: tuple[ObservedLink, ...], nameservers: t.Sequence[ObservedNameserver]
) -> tuple[ObservedLink, ...]:
    """Blame unresolved names on the nameservers if none answers. getent reports that case like an unknown name."""
    if not nameservers or not all(nameserver.problem for nameserver in nameservers):
        return links
    return tuple(dataclasses.replace(link, problem=NO_ANSWER) if link.fault == UNRESOLVED else link for link in links)


def _tls_variables(files: t.Mapping[str, str], prefix: str = "") -> dict[str, str]:
    """Return the TLS ``files`` whose setting names start with ``prefix``, keyed by environment variable name.

    For example, ``{"peer-cert-file": PATH}`` becomes ``{"ETCD_PEER_CERT_FILE": PATH}``.
    """
    return {variable_for_flag(name): path for name, path in files.items() if name.startswith(prefix)}


def _find_peer_tls_failures(
    process: ObservedProcess, local: ObservedEndpoint, files: t.Mapping[str, str], on_host: t.Callable[[str], str]
) -> dict[str, str]:
    """Return why TLS connections to peers would fail after a restart with the peer TLS ``files``, by member name.

    ``files`` has paths by setting name. No peer is contacted unless a restart would load other files.
    """
    environment = {**process.environment, **_tls_variables(files, "peer-")}
    renamed = any(environment[name] != process.environment.get(name, "") for name in environment)
    if not (renamed or process.outdated) or not local.members or local.status is None:
        return {}
    peers = [member for member in local.members if member.id != local.status.member_id]
    return check_peer_tls(peers, environment, on_host)
