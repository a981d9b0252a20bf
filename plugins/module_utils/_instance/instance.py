# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""One instance: where it is, and the parts through which it is observed, changed and decommissioned."""

from __future__ import annotations

import dataclasses
import os
import typing as t

from .._client.client import Client
from .._client.client import connect as connect_to
from .._client.transport import Connection
from .._core.errors import DataError, InvalidInput, ServiceError
from .._core.model import Keeper, ObservedProcess, RunCommand, fill
from .._core.settings.etcdctl_wrapper import Command
from .._core.settings.unit import on_host
from .._deployment import containers as _containers
from .._deployment.files import ENVIRONMENT, RELEASE, Files
from .._deployment.host_tool.installer import HostTool
from .._deployment.host_tool.launcher import AwayCommand
from .._deployment.package_guard import PackageGuard
from .._deployment.service import Service
from .._deployment.systemd import SystemdService
from .._machine import process as _process
from .._machine.service_user import Owner
from .._unmanaged.adoptable import AdoptableService
from .._unmanaged.other_services import embedding, foreign_keeper
from .._unmanaged.supervisor_search import data_in_containers, keeper_of
from .tls.own_url import verifiable_url

_OPTIONS = ("service", "deployment", "config_dir", "data_dir", "owner", "peers")


@dataclasses.dataclass(frozen=True)
class Instance:
    """The location of an instance. ``service`` is the unit's name without ``.service``, or the name of a Procfile
    entry.

    ``former_data_dir`` is that of a server in a container of another tool, if it differs.

    ``release_dir`` contains one directory per release; for containers it is the repository of their images. ``owner``
    is the system user of a unit. ``options`` are those of the module ``server`` with which it can be stopped.
    """

    service: str
    deployment: str
    config_dir: str
    data_dir: str
    release_dir: str
    procfile_dir: str | None = None
    former_data_dir: str = ""
    runner: str = "honcho"
    owner: str = "etcd"
    options: t.Mapping[str, t.Any] = dataclasses.field(default_factory=dict, repr=False)
    tool: HostTool = dataclasses.field(default_factory=HostTool, repr=False, compare=False)

    @property
    def working_dir(self) -> str:
        """The directory to which relative paths in its environment refer."""
        return self.procfile_dir if self.deployment == "procfile" and self.procfile_dir else "/"


class DesiredServer(t.NamedTuple):
    """The environment of a server, and its unit, which may map paths into a container."""

    environment: t.Mapping[str, str]
    unit: str


def instance_of(params: t.Mapping[str, t.Any]) -> Instance:
    """The instance for the options of ``instance_spec``."""
    return fill(
        Instance,
        params,
        runner=params["procfile_runner"],
        options={name: params[name] for name in _OPTIONS if params.get(name)},
        tool=HostTool(
            params["release_dir"],
            archive=params.get("host_tool") or "",
            checksum=params.get("host_tool_checksum") or "",
        ),
    )


def owner_of(params: t.Mapping[str, t.Any]) -> Owner:
    """Who owns the data of the instance, for the options of ``instance_spec`` and ``group``."""
    if params["deployment"] == "procfile":
        return Owner.current()
    return Owner(params["owner"], params["group"] or params["owner"])


def service_of(instance: Instance, run: RunCommand) -> Service:
    """The service of the instance.

    :raises InvalidInput: the directory of the Procfile is not set.
    """
    if instance.deployment != "procfile":
        files, former = Files(instance.config_dir), instance.former_data_dir
        systemd = SystemdService(instance.service, run)
        return AdoptableService(systemd, run, instance.data_dir, files, former_data_dir=former)
    if not instance.procfile_dir:
        raise InvalidInput("The directory of the Procfile is not set.", remedy="Set procfile_dir.")
    from .._deployment.procfile import ProcfileService  # other deployments need not compile it

    return ProcfileService(instance.procfile_dir, instance.service, run, instance.runner)


def engine_of(instance: Instance, run: RunCommand) -> _containers.Engine | None:
    """The container engine of the instance, if it has one."""
    return _containers.Engine(instance.deployment, run) if instance.deployment in _containers.ENGINES else None


def files_of(instance: Instance, run: RunCommand, *, owner: Owner | None = None, dry: bool = False) -> Files:
    """The instance's files. ``owner`` is needed to write those of a container."""
    engine = engine_of(instance, run)
    commands: dict[str, t.Any] = {}
    if instance.deployment != "procfile":
        commands = {"command": _etcdctl_of(instance), "guard": _guard_of(instance)}
        commands["away"] = AwayCommand(instance.service, instance.config_dir, instance.options, instance.tool)
    if engine is None:
        return Files(instance.config_dir, dry=dry, **commands)

    def container(name: str) -> str:
        image = engine.image_id(name)
        if not image or owner is None:
            raise ServiceError(
                f"{engine.name} has no image {name}.", remedy="Pull or load it with the module quorum.etcd.image first."
            )
        return "{} {}:{}".format(image, *owner.ids())

    return Files(instance.config_dir, dry=dry, container=container, **commands)


def _etcdctl_of(instance: Instance) -> Command:
    """The command of an instance, which has the instance's name unless that is ``etcd``."""
    link = "/usr/local/bin/etcdctl" + ("" if instance.service == "etcd" else f"-{instance.service}")
    if instance.deployment in _containers.ENGINES:
        return Command(link, (f"/usr/bin/{instance.deployment}", "exec", "--interactive"), instance.service)
    return Command(link, (f"{instance.config_dir}/{RELEASE}/etcdctl",))


def _guard_of(instance: Instance) -> PackageGuard:
    """The guard of an instance, also against the scripts of a distribution's package if it has its names."""
    has_names = instance.service == "etcd" or f"{instance.data_dir}/".startswith("/var/lib/etcd/")
    return PackageGuard(instance.service, instance.config_dir, has_names=has_names)


def process_observer(service: Service) -> t.Callable[[int], ObservedProcess | None]:
    """A function that observes a main process of the service; ``None`` if it is 0, as where there is none."""
    return service.observe if isinstance(service, AdoptableService) else _process.observe


def paths_of(instance: Instance, unit: str) -> t.Callable[[str], str]:
    """A function that converts a path of the unit's server to one on this host."""
    return lambda path: on_host(unit, os.path.join(instance.working_dir, path))


def places_of_data(
    instance: Instance, service: Service, environment: t.Mapping[str, str] | None, process: ObservedProcess | None
) -> tuple[str, str | None]:
    """The data directory, and that of the WAL if it is separate. ``environment`` is the one in ``etcd.env``, if any."""
    if process is not None and (process.environment or process.executable):
        return _process.data_of(process)
    if environment is None and isinstance(service, AdoptableService):
        environment = service.environment()
    environment = environment or {}
    path, wal = environment.get("ETCD_DATA_DIR") or instance.data_dir, environment.get("ETCD_WAL_DIR", "")
    return _process.absolute(instance.working_dir, path, wal)


def connector(
    instance: Instance,
    connection: Connection,
    run: RunCommand,
    *,
    transport: str = "auto",
    desired: DesiredServer | None = None,
) -> t.Callable[[str], Client]:
    """A function that connects to the servers of this instance's cluster.

    If ``connection`` has no authority or client certificate, it uses those of the server, which are usually valid for
    clients, too. They are read from ``etcd.env``, or for an unmanaged server from its process. If the server has none,
    or they are unusable, those of the ``desired`` server are used, as other members may already have theirs.

    The instance's own server is reached at its advertised URL if its certificate is not valid for the local URL.
    """

    def connect(endpoint: str) -> Client:
        if endpoint.startswith("http:"):
            return connect_to(endpoint, connection, transport=transport)
        present, planned = _present(instance, run), [desired] if desired is not None else []
        if present and connection.validate_certs:
            endpoint = verifiable_url(endpoint, present[0].environment, paths_of(instance, present[0].unit))
        try:
            own = _with_credentials(connection, instance, [*present, *planned])
            return connect_to(endpoint, own, transport=transport)
        except InvalidInput:
            if not planned:
                raise
            return connect_to(endpoint, _with_credentials(connection, instance, planned), transport=transport)

    return connect


def _present(instance: Instance, run: RunCommand) -> list[DesiredServer]:
    """The settings in ``etcd.env``, or those of an unmanaged process; empty if they are unreadable."""
    try:
        files = files_of(instance, run)
        text = files.read(ENVIRONMENT)
    except DataError:
        return []
    environment = _process_settings(instance, run) if text is None else files.parse(text)
    return [DesiredServer(environment, service_of(instance, run).unit() or "")]


def _with_credentials(connection: Connection, instance: Instance, sources: t.Iterable[DesiredServer]) -> Connection:
    """Add the first readable authority, and the first readable certificate with its key."""

    def file(server: DesiredServer, name: str) -> str | None:
        path = paths_of(instance, server.unit)(server.environment.get(name, ""))
        return path if server.environment.get(name) and os.access(path, os.R_OK) else None

    own = connection
    for server in sources:
        if own.ca_path is None and server.environment.get("ETCD_AUTO_TLS", "").lower() in ("1", "t", "true"):
            own = dataclasses.replace(own, validate_certs=False)  # each server signs its own certificate
        if own.ca_path is None:
            own = dataclasses.replace(own, ca_path=file(server, "ETCD_TRUSTED_CA_FILE"))
        for kind in ("ETCD_CLIENT_", "ETCD_"):
            certificate, key = file(server, f"{kind}CERT_FILE"), file(server, f"{kind}KEY_FILE")
            if own.client_cert is None and certificate and key:
                own = dataclasses.replace(own, client_cert=certificate, client_key=key)
    return own


def _process_settings(instance: Instance, run: RunCommand) -> dict[str, str]:
    """The settings of the running server."""
    service = service_of(instance, run)
    process = process_observer(service)(service.observed().main_pid)
    return process.environment if process is not None else {}


# --- The etcd servers that run on a host, whatever has set them up ---


class RunningServer(t.NamedTuple):
    """``unit`` is the systemd unit that runs it, such as ``etcd.service``; empty if none does. ``data_dir`` is the
    directory with the data of a server in a container, and ``keeper`` what runs that.
    """

    unit: str
    data_dir: str = ""
    keeper: Keeper | None = None


def running_servers(service: str, run: RunCommand) -> list[RunningServer]:
    """All etcd servers on this machine, sorted by their units. One that is part of something else only counts if there
    are no others.

    :param service: the instance's service, which is to take over a server in a container.
    """
    contained = data_in_containers()
    running: list[RunningServer] = []
    foreign: list[Keeper | None] = []
    for pid, unit in _process.servers().items():
        part = foreign_keeper(pid)
        if part is not None:
            foreign.append(part)
        elif pid in contained:
            keeper = keeper_of(pid, service, run)
            running.append(RunningServer(keeper.unit if keeper is not None else "", contained[pid], keeper))
        else:
            # A process may also belong to the unit of a container engine, or of a script that has started it.
            is_main = bool(unit) and SystemdService(unit[: -len(".service")], run).observed().main_pid == pid
            running.append(RunningServer(unit if is_main else ""))
    if not running:
        return [RunningServer("", keeper=keeper) for keeper in foreign[:1] or [embedding()] if keeper is not None]
    return sorted(running, key=lambda server: server[:2])


def instance_that_runs(instance: Instance, servers: t.Sequence[RunningServer]) -> Instance:
    """The instance, or that of the only server on the machine if its own service runs none."""
    if len(servers) != 1:
        return instance
    (server,) = servers
    name = server.unit[: -len(".service")] or instance.service
    if name == instance.service:
        return dataclasses.replace(instance, data_dir=server.data_dir or instance.data_dir)
    return dataclasses.replace(
        instance, service=name, config_dir=f"/etc/{name}", data_dir=server.data_dir or f"/var/lib/{name}"
    )


# --- Stop a server, or decommission a host that is no longer a member ---
#
# Callers must have checked the cluster first.


def stop(service: Service, *, check_mode: bool, for_good: bool = True) -> list[str]:
    """Stop the server and wait until it has exited; returns the actions.

    :param for_good: what ran it before the collection must not start it again, either.
    """
    observed = service.observed()
    if not observed.main_pid and not observed.queued and observed.state in ("inactive", "failed"):
        return []
    if not check_mode:
        (service.stop if for_good else service.pause)()
    return [f"stop {observed.name}"]


def decommission(
    service: Service,
    files: Files,
    directories: t.Sequence[str],
    move_aside: t.Callable[[str], str | None],
    *,
    check_mode: bool,
    keep_certificates: bool = False,
    delete: t.Callable[[str], None] | None = None,
) -> list[str]:
    """Stop and disable the server, move its data aside and remove its files; returns the actions.

    ``directories`` hold the data, including a separate WAL directory. They are only deleted if ``delete`` is given.
    ``etcd.env`` is removed last, so that a killed run never leaves data without its configuration.
    """
    done = stop(service, check_mode=check_mode)
    observed = service.observed()
    if observed.enabled:
        if not check_mode:
            service.disable()
        done.append(f"disable {observed.name}")
    for directory in directories:
        if delete is not None:
            if not check_mode:
                delete(directory)
            done.append(f"delete {directory}")
        elif check_mode:
            done.append(f"move {directory} aside")
        else:
            aside = move_aside(directory)
            if aside is not None:
                done.append(f"move {directory} aside to {aside}")
    if service.unit() is not None:
        if not check_mode:
            service.write_unit(None)
        done.append(f"remove the unit of {observed.name}")
    if files.clear(keep_certificates=keep_certificates):
        done.append(f"remove the files in {files.config_dir}")
    return done
