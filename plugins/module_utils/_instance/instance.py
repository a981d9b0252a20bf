# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Describe where an instance is, build the objects that observe and change it, and stop or decommission it."""

from __future__ import annotations

import dataclasses
import os
import typing as t

from .._client.client import Client
from .._client.client import connect as connect_to
from .._client.login_security import may_send_login
from .._client.transport import Connection, local_url
from .._core.choices import CONTAINER_ENGINES
from .._core.errors import DataError, InvalidInput, ServiceError
from .._core.model import ObservedProcess, RunCommand, Supervisor, dataclass_from_mapping
from .._core.settings.data_directories import DataDirectories
from .._core.settings.etcdctl_wrapper import Command
from .._core.settings.server_settings import CLIENT_SIDE, ServerSettings
from .._core.settings.unit import parse_managed_unit, path_on_host
from .._deployment import containers as _containers
from .._deployment.files import ENVIRONMENT, RELEASE, Files
from .._deployment.host_tool.installer import HostTool
from .._deployment.host_tool.launcher import DrainCommand
from .._deployment.package_guard import PackageGuard
from .._deployment.service import Service
from .._deployment.systemd import SystemdService
from .._machine import process as _process
from .._machine.service_user import Owner
from .._unmanaged.adoptable import AdoptableService
from .._unmanaged.other_services import find_embedding_process, find_owning_product
from .._unmanaged.supervisor_search import containerized_data_dirs, find_supervisor
from .tls.own_url import verifiable_connection

_HOST_TOOL_OPTIONS = ("service", "deployment", "config_dir", "data_dir", "owner", "peers")


@dataclasses.dataclass(frozen=True)
class Instance:
    """The service name and the directories of a server.

    * ``service`` is the unit's name without ``.service``, or the name of a Procfile entry.
    * ``release_dir`` contains one directory per release. For containers, it is the image repository.
    * ``former_data_dir`` is the data directory of an unmanaged server in a container, if it differs from ``data_dir``.
    * ``runner`` is the command that runs the Procfile.
    * ``owner`` is the system user that the unit runs the server as.
    * ``options`` are the options of the module ``server`` that the host tool needs to stop the server.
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
        """The base of relative paths in the server's settings: the directory of a Procfile, or else ``/``."""
        return self.procfile_dir if self.deployment == "procfile" and self.procfile_dir else "/"


class DesiredServer(t.NamedTuple):
    """The environment of a server, and its unit, which may map paths into a container."""

    environment: t.Mapping[str, str]
    unit: str


def instance_from_params(params: t.Mapping[str, t.Any]) -> Instance:
    """Build the instance from the module options of ``instance_spec``."""
    return dataclass_from_mapping(
        Instance,
        params,
        runner=params["procfile_runner"],
        options={
            **{name: params[name] for name in _HOST_TOOL_OPTIONS if params.get(name)},
            **({} if params.get("verify_ports") is None else {"verify_ports": params["verify_ports"]}),
        },
        tool=HostTool(
            params["release_dir"],
            archive=params.get("host_tool") or "",
            checksum=params.get("host_tool_checksum") or "",
        ),
    )


def owner_from_params(params: t.Mapping[str, t.Any]) -> Owner:
    """Return the owner of the instance's data, from the module options ``owner`` and ``group``."""
    if params["deployment"] == "procfile":
        return Owner.current()
    return Owner(params["owner"], params["group"] or params["owner"])


def build_service(instance: Instance, run: RunCommand) -> Service:
    """Return the service that runs the instance: a Procfile entry, or else a systemd service.

    The systemd service also finds a container or static pod that runs the server before its adoption.

    :raises InvalidInput: the directory of the Procfile is not set.
    """
    files = Files(instance.config_dir)
    if instance.deployment != "procfile":
        systemd = SystemdService(instance.service, run)
        return AdoptableService(systemd, run, instance.data_dir, files, former_data_dir=instance.former_data_dir)
    if not instance.procfile_dir:
        raise InvalidInput("The directory of the Procfile is not set.", remedy="Set procfile_dir.")
    from .._deployment.procfile import ProcfileService  # imported late, so that other deployments need not compile it

    return ProcfileService(
        instance.procfile_dir,
        instance.service,
        run,
        instance.runner,
        read_settings=lambda: files.parse(files.environment() or ""),
    )


def build_engine(instance: Instance, run: RunCommand) -> _containers.Engine | None:
    """Return the container engine of the instance, or ``None`` if it does not run in a container."""
    return _containers.Engine(instance.deployment, run) if instance.deployment in CONTAINER_ENGINES else None


def build_files(instance: Instance, run: RunCommand, *, owner: Owner | None = None, dry: bool = False) -> Files:
    """Return the ``Files`` object of the instance, which writes nothing with ``dry``.

    For a container, ``owner`` is the user that it runs as, and selecting a release fails without an owner.
    """
    engine = build_engine(instance, run)
    commands: dict[str, t.Any] = {}
    if instance.deployment != "procfile":
        commands = {"command": _build_etcdctl_wrapper(instance), "guard": _build_package_guard(instance)}
        commands["away"] = DrainCommand(instance.service, instance.config_dir, instance.options, instance.tool, run)
    if engine is None:
        return Files(instance.config_dir, dry=dry, **commands)

    def container(name: str) -> str:
        """Return ``IMAGE_ID UID:GID`` for the image with this name."""
        image = engine.image_id(name)
        if not image or owner is None:
            raise ServiceError(
                f"{engine.name} has no image {name}.", remedy="Pull or load it with the module quorum.etcd.image first."
            )
        return "{} {}:{}".format(image, *owner.ids())

    return Files(instance.config_dir, dry=dry, container=container, **commands)


def _build_etcdctl_wrapper(instance: Instance) -> Command:
    """Describe the instance's etcdctl wrapper, ``/usr/local/bin/etcdctl`` or ``etcdctl-SERVICE``."""
    link = "/usr/local/bin/etcdctl" + ("" if instance.service == "etcd" else f"-{instance.service}")
    if instance.deployment in CONTAINER_ENGINES:
        # The working directory of the official images is the data directory, where a relative path must not write.
        program = (f"/usr/bin/{instance.deployment}", "exec", "--interactive", "--workdir=/")
        return Command(link, program, instance.service)
    return Command(link, (f"{instance.config_dir}/{RELEASE}/etcdctl",))


def _build_package_guard(instance: Instance) -> PackageGuard:
    """Return the package guard of an instance, which keeps needrestart from restarting the server.

    It also guards against package scripts if the instance uses the service name or data directory of the package.
    """
    has_names = instance.service == "etcd" or f"{instance.data_dir}/".startswith("/var/lib/etcd/")
    return PackageGuard(instance.service, instance.config_dir, has_names=has_names)


def process_observer(service: Service) -> t.Callable[[int], ObservedProcess | None]:
    """Return a function that observes the service's main process by PID, and returns ``None`` for the PID 0."""
    return service.observe if isinstance(service, AdoptableService) else _process.observe


def host_path_mapper(instance: Instance, unit: str) -> t.Callable[[str], str]:
    """Return a function that converts a path as the server of ``unit`` sees it to an absolute path on this host."""
    return lambda path: path_on_host(unit, os.path.join(instance.working_dir, path))


def find_data_directories(
    instance: Instance, service: Service, environment: t.Mapping[str, str] | None, process: ObservedProcess | None
) -> DataDirectories:
    """Return the absolute directories of a server: from its process, else from its files, else the instance's."""
    if process is not None and (process.environment or process.executable):
        return _process.data_directories(process)
    if environment is None and isinstance(service, AdoptableService):
        environment = service.environment()
    return DataDirectories.from_environment(environment or {}, instance.data_dir, instance.working_dir)


def build_connect_function(
    instance: Instance,
    connection: Connection,
    run: RunCommand,
    *,
    transport: str = "auto",
    desired: DesiredServer | None = None,
    peers: t.Sequence[str] | None = None,
) -> t.Callable[[str], Client]:
    """Return a function that connects to an endpoint of this instance's cluster.

    If ``connection`` has no CA or no client certificate, the function uses the server's own files, which are usually
    valid for clients too. If the server has no usable files, the files of the ``desired`` server are used, because
    other members may already have switched to their new certificates.

    :param peers: the client URLs that the task names for the other members. A caller that follows the member list must
        pass them, because they and the member's own URLs decide whether a login may use HTTP.
    """
    connection = dataclasses.replace(connection, task_urls=())  # tasks for an instance ignore the option endpoints

    def connect(endpoint: str) -> Client:
        """Return a client for an endpoint."""
        if endpoint.startswith("http:"):
            task_urls = (
                () if peers is None or not connection.user else _list_task_urls(endpoint, instance, run, desired, peers)
            )
            return connect_to(endpoint, dataclasses.replace(connection, task_urls=task_urls), transport=transport)
        present, planned = _read_current_server(instance, run), [desired] if desired is not None else []
        verified = connection
        if present and connection.validate_certs:
            on_host = host_path_mapper(instance, present[0].unit)
            endpoint, verified = verifiable_connection(endpoint, connection, present[0].environment, on_host)
        try:
            own = _with_credentials(verified, instance, [*present, *planned])
            return connect_to(endpoint, own, transport=transport)
        except InvalidInput:
            if not planned:
                raise
            return connect_to(endpoint, _with_credentials(verified, instance, planned), transport=transport)

    return connect


def _list_task_urls(
    endpoint: str, instance: Instance, run: RunCommand, desired: DesiredServer | None, peers: t.Sequence[str]
) -> tuple[str, ...]:
    """Return the URLs that limit the login at an endpoint.

    The login is not limited at the instance's own server and at the ``peers``. A peer's HTTP URL allows no other URL.
    """
    if endpoint in peers:
        return ()
    planned = [desired.environment] if desired is not None and desired.environment else []
    current = [server.environment for server in _read_current_server(instance, run)]
    # Without peers, only the member's current URLs tell what the other members may still serve.
    environments = planned if planned and peers else [*planned, *current]
    secure_peers = [url for url in peers if url.startswith("https:")]
    urls = (*secure_peers, *(url for environment in environments for url in ServerSettings(environment).client_urls))
    if may_send_login(endpoint, urls):
        return urls
    own_urls = map(local_url, filter(None, [*planned, *current, _process_settings(instance, run)]))
    return () if endpoint in own_urls else urls


def _read_current_server(instance: Instance, run: RunCommand) -> list[DesiredServer]:
    """Return the server's current environment and unit as a list with one entry.

    The list is empty only if ``etcd.env`` is unreadable.
    """
    try:
        files = build_files(instance, run)
        text = files.read(ENVIRONMENT)
    except DataError:
        return []
    environment = _process_settings(instance, run) if text is None else files.parse(text)
    return [DesiredServer(environment, build_service(instance, run).unit() or "")]


def _with_credentials(connection: Connection, instance: Instance, sources: t.Iterable[DesiredServer]) -> Connection:
    """Return the connection with its missing CA and client certificate taken from the settings of ``sources``."""

    def file(server: DesiredServer, name: str) -> str | None:
        """Return the host path of the file in the setting ``name``, or ``None`` if it is unset or unreadable."""
        value = ServerSettings(server.environment).value(name)
        path = host_path_mapper(instance, server.unit)(value)
        return path if value and os.access(path, os.R_OK) else None

    own = connection
    for server in sources:
        if own.ca_path is None and ServerSettings(server.environment).is_enabled(CLIENT_SIDE.auto_tls):
            own = dataclasses.replace(own, validate_certs=False)  # each server signs its own certificate
        if own.ca_path is None:
            own = dataclasses.replace(own, ca_path=file(server, CLIENT_SIDE.trusted_ca))
        for pair in (CLIENT_SIDE.client_pair, CLIENT_SIDE.server_pair):
            certificate, key = file(server, pair.certificate), file(server, pair.key)
            if own.client_cert is None and certificate and key:
                own = dataclasses.replace(own, client_cert=certificate, client_key=key)
    return own


def _process_settings(instance: Instance, run: RunCommand) -> dict[str, str]:
    """Return the running server's settings by variable name, with secrets redacted, or ``{}`` if it is not running."""
    service = build_service(instance, run)
    process = process_observer(service)(service.observed().main_pid)
    return process.environment if process is not None else {}


# --- All etcd servers on a host, managed or not ---


class RunningServer(t.NamedTuple):
    """An etcd server that runs on this machine.

    ``unit`` is the systemd unit that runs the server, such as ``etcd.service``, or empty. For a server in a container,
    ``data_dir`` is its data directory on the host, and ``keeper`` is its supervisor.
    """

    unit: str
    data_dir: str = ""
    keeper: Supervisor | None = None


def running_servers(service: str, run: RunCommand) -> list[RunningServer]:
    """Return all etcd servers on this machine, sorted by unit.

    Servers that are part of another product, such as k3s, are left out. If there is no other server, the result is one
    entry with only the first such product as its supervisor, or else with a process that embeds etcd, if there is one.

    :param service: the name of the instance's service, which would replace the supervisor of a server in a container.
    """
    contained = containerized_data_dirs()
    running: list[RunningServer] = []
    foreign: list[Supervisor | None] = []
    for pid, unit in _process.find_etcd_servers().items():
        part = find_owning_product(pid)
        if part is not None:
            foreign.append(part)
        elif pid in contained:
            keeper = find_supervisor(pid, service, run)
            running.append(RunningServer(keeper.unit if keeper is not None else "", contained[pid], keeper))
        else:
            # The process may only belong to the unit of a container engine, or of a script that has started it.
            is_main = bool(unit) and SystemdService(unit[: -len(".service")], run).observed().main_pid == pid
            running.append(RunningServer(unit if is_main else ""))
    if not running:
        return [
            RunningServer("", keeper=keeper)
            for keeper in foreign[:1] or [find_embedding_process()]
            if keeper is not None
        ]
    return sorted(running, key=lambda server: server[:2])


def match_running_server(instance: Instance, servers: t.Sequence[RunningServer]) -> Instance:
    """Return the instance adjusted to the service name and directories of the machine's only running server.

    Return the instance unchanged unless there is exactly one server.
    """
    if len(servers) != 1:
        return instance
    (server,) = servers
    name = server.unit[: -len(".service")] or instance.service
    if name == instance.service:
        return dataclasses.replace(instance, data_dir=server.data_dir or instance.data_dir)
    return dataclasses.replace(
        instance, service=name, config_dir=f"/etc/{name}", data_dir=server.data_dir or f"/var/lib/{name}"
    )


def match_managed_unit(instance: Instance, run: RunCommand) -> Instance:
    """Return the instance with the deployment and configuration directory in its unit, if the collection wrote it."""
    managed = parse_managed_unit(build_service(instance, run).unit())
    if managed is None:
        return instance
    return dataclasses.replace(instance, deployment=managed.deployment, config_dir=managed.config_dir)


# --- Stopping and decommissioning a server. The caller must have checked the cluster first. ---


def stop(service: Service, *, check_mode: bool, for_good: bool = True) -> list[str]:
    """Stop the server and wait until it has exited. Return the actions, which are empty if it was already stopped.

    :param for_good: also prevent the supervisor of an unmanaged server from starting it again.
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
    """Stop and disable the server, move its data aside, and remove its unit and files.

    Return the actions as phrases, such as ``disable etcd``.

    ``directories`` hold the data, including a separate WAL directory. ``move_aside`` returns the new path of a
    directory, or ``None`` if it has moved nothing. If ``delete`` is given, it is called instead. ``etcd.env`` is
    removed last, so that a killed run never leaves data without its configuration.

    Check mode only returns the actions, provided that ``files`` is ``dry``.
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
