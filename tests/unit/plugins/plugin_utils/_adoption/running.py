# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Observations of running clusters that other tools have set up."""

from __future__ import annotations

import dataclasses
import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._core.address import bracketed
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    Member,
    ObservedData,
    ObservedEndpoint,
    ObservedFiles,
    ObservedHost,
    ObservedPath,
    ObservedProcess,
    ObservedService,
    ObservedSystem,
    Status,
    Versions,
)
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.flags import variable_for_flag
from ansible_collections.quorum.etcd.plugins.module_utils._core.settings.surroundings import custom_unit_directives
from ansible_collections.quorum.etcd.plugins.plugin_utils._adoption.inventory import ObservedServer


@dataclasses.dataclass(frozen=True)
class Tool:
    """The way in which a tool runs its members. ``settings`` maps a name and an address to etcd settings."""

    settings: t.Callable[[str, str], dict[str, t.Any]]
    version: str = "3.5.26"
    program: str = "/usr/local/bin/etcd"
    owner: str = "etcd"
    service: str = "etcd"
    unit: str | None = "[Service]\nExecStart=/usr/local/bin/etcd\n"


def cluster(
    tool: Tool, *hosts: str, names: t.Sequence[str] = (), addresses: t.Sequence[str] = (), number: int = 1
) -> list[ObservedServer]:
    """Return the servers of a healthy cluster, each on its own host."""
    names = names or hosts
    addresses = addresses or [f"192.0.2.{10 * number + index}" for index in range(1, len(hosts) + 1)]
    settings = [tool.settings(name, address) for name, address in zip(names, addresses)]
    members = tuple(
        Member(
            f"{number}{index}",
            name,
            tuple(str(own.get("initial-advertise-peer-urls", "http://localhost:2380")).split(",")),
            tuple(str(own.get("advertise-client-urls", "http://localhost:2379")).split(",")),
        )
        for index, (name, own) in enumerate(zip(names, settings), start=1)
    )
    return [
        _server(tool, host, address, own, members, member)
        for host, address, own, member in zip(hosts, addresses, settings, members)
    ]


def _server(
    tool: Tool, host: str, address: str, own: dict[str, t.Any], members: tuple[Member, ...], member: Member
) -> ObservedServer:
    data_dir = str(own.get("data-dir", f"/var/lib/{tool.service}"))
    environment = {variable_for_flag(name): str(value) for name, value in own.items()}
    status = Status(member.id, member.id[0] * 4, tool.version, leader_id=members[0].id)
    observed = ObservedHost(
        nonce=host,
        system=ObservedSystem(host, address, (address,), "amd64", "Debian", "debian", "12", "systemd"),
        service=ObservedService(tool.service, exists=True, enabled=True, state="active", main_pid=7),
        files=ObservedFiles(unit=tool.unit),
        data=ObservedData(data_dir, f"{data_dir}/member/wal", "initialised", member.id, status.cluster_id),
        directories=(ObservedPath(data_dir, tool.owner, tool.owner, "0700"),),
        process=ObservedProcess(
            7,
            tool.program,
            environment,
            0.0,
            surroundings={name: tuple(values) for name, values in custom_unit_directives(tool.unit or "").items()},
            package="etcd-server" if tool.program == "/usr/bin/etcd" else "",
        ),
        local=ObservedEndpoint(f"https://{bracketed(address)}:2379", True, "", Versions(tool.version), status, members),
    )
    return ObservedServer(host, observed, (f"{tool.service}.service",))
