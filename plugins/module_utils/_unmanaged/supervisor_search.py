# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the supervisor of an unmanaged server in a container, and check whether the server can be adopted."""

from __future__ import annotations

import dataclasses
import os
import re
import typing as t

from .._core.choices import CONTAINER_ENGINES
from .._core.model import RunCommand, Supervisor
from .._core.settings.container_mappings import (
    container_labels,
    container_scheduler,
    containing_volume,
    is_deleted_with_container,
    is_reachable_by_clients,
    published_ports,
    restart_policy,
    shares_network,
)
from .._core.settings.data_directories import DataDirectories
from .._deployment.containers import Engine
from .._deployment.service import Service
from .._machine import process as _process
from .._machine.mounts import host_path, is_below
from .other_services import find_owning_product
from .static_pods import KUBELET, find_pod_by_arguments, find_pod_by_data_dir

_PODMAN_RESTART = "podman-restart.service"
_ETCD = re.compile(r"(?:^|/)etcd(?:[:@]|$)")


def containerized_data_dirs() -> dict[int, str]:
    """Return the data directory on this host of each server that runs in a container, by PID.

    The directory is an empty string if the data exists only inside the container.
    """
    return {pid: host_data_dir(pid) for pid in _process.find_etcd_servers() if _process.in_container(pid)}


def find_containerized_server(directories: t.Iterable[str]) -> int:
    """Return the PID of the containerized server whose data directory is one of the host's ``directories``, or 0."""
    places = [os.path.realpath(path) for path in directories]
    return next(
        (pid for pid, path in containerized_data_dirs().items() if path and os.path.realpath(path) in places), 0
    )


def find_supervisor(pid: int, service: str, run: RunCommand) -> Supervisor | None:
    """Return the supervisor of a running server in a container, with any problem that prevents an adoption.

    The result is never ``None``.

    :param service: the name of the unit that would replace the supervisor, without ``.service``.
    """
    keeper = (
        find_owning_product(pid)
        or find_pod_by_arguments(_process.arguments(pid))
        or _find_container_by_pid(pid, run)
        or _unsupported_supervisor(pid)
    )
    if not keeper.problem:
        problem, remedy = _find_adoption_problem(pid, keeper)
        keeper = dataclasses.replace(keeper, problem=problem, remedy=remedy)
    return _with_takeover_problem(keeper, service, run)


def _find_adoption_problem(pid: int, keeper: Supervisor) -> tuple[str, str]:
    """Return the problem and remedy if a server would lose its data or its clients without its container.

    Without a problem, both strings are empty.
    """
    if not host_data_dir(pid):
        return (
            "its data is in the container itself, and would be lost with the container",
            "Replace the member with a new member that keeps its data in a directory of the host.",
        )
    if os.path.ismount(containing_volume(host_data_dir(pid)) or "/none"):
        return (
            "its volume is only mounted while the container runs",
            "Mount the same file system at a host directory, and pass that directory to the container (--volume).",
        )
    if keeper.kind == KUBELET and _process.has_own_network(pid):
        return "its pod does not use the host's network", f"Set hostNetwork: true in {keeper.name}."
    process = _process.observe(pid) if keeper.ports is not None else None
    if process is None or is_reachable_by_clients(process.environment, keeper.ports or {}):
        return "", ""
    remedy = (
        "Publish the client port at an address of the host that the clients can reach, and point the clients to it. "
        "Containers cannot reach 127.0.0.1: for them, use the address of the bridge, as in -p 172.17.0.1:2379:2379."
    )
    return "its client port is not published on the host", remedy


def find_idle_supervisor(data_dir: str, service: Service, run: RunCommand) -> Supervisor | None:
    """Return the supervisor of a stopped server with this data directory, or ``None`` if there is no supervisor.

    The supervisor may start the server again at any time. The result includes any problem that prevents the unit
    ``service`` from replacing the supervisor.
    """
    if not os.path.isdir(DataDirectories.of(data_dir).member):
        return None
    keeper = find_pod_by_data_dir(data_dir) or _find_container_by_data_dir(data_dir, run)
    if keeper is not None and re.search(rf"{keeper.kind}\b.*\b{re.escape(keeper.name)}\b", service.unit() or ""):
        keeper = dataclasses.replace(keeper, unit=f"{service.name}.service")
    return _with_takeover_problem(keeper, service.name, run)


def _with_takeover_problem(keeper: Supervisor | None, service: str, run: RunCommand) -> Supervisor | None:
    """Return the supervisor with the problem, if any, that prevents the unit ``service`` from replacing it.

    ``service`` has no ``.service`` suffix.
    """
    if keeper is None or keeper.problem:
        return keeper
    problem = remedy = ""
    if keeper.unit not in ("", f"{service}.service"):
        problem = f"its container is run by {keeper.unit}"
        remedy = f"Set etcd_service to {keeper.unit[: -len('.service')]}."
    elif keeper.restarts and not _can_disable_restarts(keeper, run):
        problem = (
            f"{keeper.kind} would start its container again at the next boot, and cannot change the restart policy"
        )
        remedy = f"Disable {_PODMAN_RESTART} (systemctl disable --now {_PODMAN_RESTART}), or upgrade Podman to 5.1."
    return dataclasses.replace(keeper, problem=problem, remedy=remedy)


def _can_disable_restarts(keeper: Supervisor, run: RunCommand) -> bool:
    """Return whether a container with a restart policy can be kept from starting at the next boot."""
    if Engine(keeper.kind, run).can_set_restart_policy():
        return True
    return run(["systemctl", "is-enabled", "--quiet", _PODMAN_RESTART])[0] != 0


def host_data_dir(pid: int) -> str:
    """Return a server's data directory on this host, or an empty string if there is none or the server has exited."""
    process = _process.observe(pid)
    return host_path(pid, _process.data_directories(process).data) if process is not None else ""


def _find_container_by_pid(pid: int, run: RunCommand) -> Supervisor | None:
    """Return the unmanaged Docker or Podman container in which a process runs, as a supervisor, or ``None``.

    The result includes any problem that prevents an adoption.
    """
    ancestors = {pid, *_process.ancestors(pid)}
    for engine in (Engine(name, run) for name in CONTAINER_ENGINES):
        for container in engine.list_unmanaged_containers():
            if container["State"]["Pid"] in ancestors:
                keeper = _container_supervisor(engine, container)
                keeper = dataclasses.replace(keeper, unit=keeper.unit or _find_client_unit(engine.name, container))
                scheduler, has_own_network = container_scheduler(container), _process.has_own_network(pid)
                problem = remedy = ""
                if scheduler:
                    problem = f"{scheduler} would start another server with its data as soon as it stops"
                    remedy = f"First run the same container directly with {engine.name}, without {scheduler}."
                elif is_deleted_with_container(host_data_dir(pid), container):
                    problem = (
                        f"its data is in an anonymous volume, which {engine.name} deletes when the container stops"
                    )
                    remedy = "Replace the member with a new member that keeps its data in a directory of the host."
                elif has_own_network and shares_network(container):
                    problem = "it shares the network of another container, which would keep its ports in use"
                    remedy = "First run the container with its own network and published ports, and the same data."
                ports = published_ports(container) if has_own_network and not problem else None
                return dataclasses.replace(keeper, problem=problem, remedy=remedy, ports=ports)
    return None


def _container_supervisor(engine: Engine, container: t.Mapping[str, t.Any]) -> Supervisor:
    """Build a supervisor from a container's ``inspect`` output: its name, restart policy and Podman's systemd unit."""
    unit = container_labels(container).get("PODMAN_SYSTEMD_UNIT", "")
    return Supervisor(engine.name, container["Name"].lstrip("/"), restarts=restart_policy(container), unit=unit)


def _unsupported_supervisor(pid: int) -> Supervisor:
    """Return a supervisor that prevents an adoption, for any other runtime, such as rootless Podman or runc."""
    unit = _process.systemd_unit(pid)
    problem = f"it is in a container{f' of {unit}' if unit else ''} that is not run by rootful Docker or Podman"
    data = host_data_dir(pid) or "a directory of the host"
    remedy = f"First run the server with rootful Docker or Podman, or without a container, with the data in {data}."
    return Supervisor("rootless", unit, problem=problem, remedy=remedy)


def _find_container_by_data_dir(data_dir: str, run: RunCommand) -> Supervisor | None:
    """Return an unmanaged etcd container that mounts ``data_dir`` or an ancestor, as a supervisor, or ``None``.

    Stopped containers count too.
    """
    path = os.path.realpath(data_dir)
    for engine in (Engine(name, run) for name in CONTAINER_ENGINES):
        containers = [
            container
            for container in engine.list_unmanaged_containers(stopped=True)
            if _runs_etcd(container)
            and any(is_below(path, os.path.realpath(mount["Source"])) for mount in container["Mounts"])
        ]
        if containers:
            return _container_supervisor(
                engine, max(containers, key=lambda container: str(container["State"]["StartedAt"]))
            )
    return None


def _runs_etcd(container: t.Mapping[str, t.Any]) -> bool:
    """Return whether a container's command or image is etcd, and the command is not etcdctl or etcdutl."""
    program, image = container["Path"], container["Config"]["Image"]
    is_tool = os.path.basename(program) in ("etcdctl", "etcdutl")
    return not is_tool and any(map(_ETCD.search, (program, image)))


def _find_client_unit(engine: str, container: t.Mapping[str, t.Any]) -> str:
    """Return the systemd unit whose engine client waits for a container, or an empty string."""
    name, config = container["Name"].lstrip("/"), container["Config"]
    for pid in _process.all_pids():
        words = [*_process.arguments(pid)]
        if words and os.path.basename(words[0]) == engine:
            command = words[words.index(config["Image"]) + 1 :] if config["Image"] in words else None
            runs_image = command is not None and command in ([], config.get("Cmd"))
            if runs_image or any(name in (word, word.partition("=")[2]) for word in words):
                return _process.systemd_unit(pid)
    return ""
