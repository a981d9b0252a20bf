# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Stop this host's server, and use its data to reconnect a cluster whose members have new addresses."""

from __future__ import annotations

import contextlib
import dataclasses
import os
import typing as t

from .._backup.module_binaries import load_release_binaries
from .._client.client import Client
from .._client.transport import local_url
from .._core.errors import ClientError
from .._core.model import RunCommand
from .._core.settings.data_directories import DataDirectories
from .._deployment.service import Service
from .._instance.instance import Instance, build_service, host_path_mapper, process_observer, stop
from .._machine.service_user import Owner, directory_problem, ensure_private_directory, take_over_wal_parent
from .reconnect import reconnect


@dataclasses.dataclass(frozen=True)
class ReconnectRequest:
    """The options of the module ``reconnect``, which documents them."""

    release: str
    environment: t.Mapping[str, t.Any] = dataclasses.field(repr=False)
    unit: str
    owner: Owner
    peer_urls: t.Mapping[str, t.Sequence[str]]
    endpoints: tuple[str, ...]
    start_timeout: float


def reconnect_members(
    instance: Instance,
    request: ReconnectRequest,
    connect: t.Callable[[str], Client],
    run: RunCommand,
    *,
    check_mode: bool,
) -> list[str]:
    """Stop the server, update the peer URLs in the member list through a temporary server, and return the actions.

    Nothing is done if the member is healthy, because the cluster has then regained its quorum. The server is not
    started again.
    """
    service = build_service(instance, run)
    if _is_healthy(service, connect):
        return []
    if check_mode:
        return [f"change the peer URLs of {', '.join(request.peer_urls)}"]
    actions = stop(service, check_mode=False)
    changes_user = instance.deployment != "procfile" and not request.owner.unprivileged
    environment = _host_environment(instance, request)
    if changes_user:
        actions += _take_over_data(DataDirectories.from_environment(environment), request.owner, run)
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(contextlib.closing(connect(url))) for url in request.endpoints]
        return actions + reconnect(
            load_release_binaries(request.release, instance.config_dir, run),
            environment,
            request.owner.ids() if changes_user else None,
            {member_id: tuple(urls) for member_id, urls in request.peer_urls.items()},
            clients,
            request.start_timeout,
        )


def _take_over_data(places: DataDirectories, owner: Owner, run: RunCommand) -> list[str]:
    """Give the data to the server's user, whom a new machine with a kept disk may lack, and return the actions."""
    actions = []
    if owner.is_missing():
        owner.create(run, home=places.data)
        actions.append(f"create the system user {owner.user}")
    if take_over_wal_parent(places, owner):
        actions.append(f"correct the owner of {os.path.dirname(places.log)}")
    for path in filter(os.path.isdir, places.configured):
        problem = directory_problem(path, owner)
        if problem:
            ensure_private_directory(path, owner, owns_parent=False)
            actions.append(f"correct owner and permissions of {path} ({problem})")
    return actions


def _is_healthy(service: Service, connect: t.Callable[[str], Client]) -> bool:
    """Return whether the service's etcd process is running and passes its health check."""
    process = process_observer(service)(service.observed().main_pid)
    url = local_url(process.environment) if process is not None else ""
    if not url:
        return False
    with contextlib.closing(connect(url)) as client:
        try:
            return client.healthy()[0]
        except ClientError:
            return False


def _host_environment(instance: Instance, request: ReconnectRequest) -> dict[str, str]:
    """Return the option ``environment``, with paths in a container translated to paths on the host."""
    path_on_host = host_path_mapper(instance, request.unit)
    values = {name: str(value) for name, value in request.environment.items()}
    return {name: path_on_host(value) if value.startswith("/") else value for name, value in values.items()}
