# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Builds machines that reboot, and databases that have grown."""

from __future__ import annotations

import dataclasses

from ansible_collections.quorum.etcd.plugins.module_utils._core.links import UNRESOLVED, ObservedLink
from ansible_collections.quorum.etcd.plugins.module_utils._core.model import (
    InternalObservations,
    Member,
    ObservedData,
    ObservedEndpoint,
    ObservedFiles,
    ObservedHost,
    ObservedProcess,
    ObservedService,
    ObservedSystem,
    Status,
)
from ansible_collections.quorum.etcd.plugins.plugin_utils._planner.maintenance.reboots import (
    Group,
    Place,
    Reboots,
    plan_reboots,
)
from ansible_collections.quorum.etcd.tests.unit.plugins.plugin_utils._planner.scene import Scene

ETCD, GREEN, DNS = Group("cluster etcd"), Group("cluster green"), Group("DNS servers", is_cluster=False)
KERNEL = "a newer kernel is installed"


class Inventory:
    """Members of clusters on machines. ``down`` and ``need`` have names of hosts."""

    def __init__(self, **hosts: tuple[str, Group]) -> None:
        self.hosts = hosts
        self.leaders = {group: next(name for name in hosts if hosts[name][1] == group) for _m, group in hosts.values()}
        self.down: set[str] = set()
        self.away: set[str] = set()
        self.installing: set[str] = set()
        self.need = dict.fromkeys(hosts, KERNEL)
        self.dns: set[str] = set()
        self.cut: set[tuple[str, str]] = set()
        self.strangers: dict[str, str] = {}

    def places(self) -> list[Place]:
        return [self._place(name, machine, group) for name, (machine, group) in self.hosts.items()]

    def _place(self, name: str, machine: str, group: Group) -> Place:
        own = [other for other, (_machine, its) in self.hosts.items() if its == group]
        members = tuple(Member(f"id-{one}", one, (f"http://{one}:2380",), (f"http://{one}:2379",)) for one in own)
        up = [one for one in own if one not in self.down]
        quorate = len(up) > len(own) // 2
        leader = next((one for one in (self.leaders[group], *up) if one in up), "") if quorate else ""
        status = Status(f"id-{name}", group.title, "3.6.16", leader_id=f"id-{leader}" if leader else "")
        runs = name not in self.down
        system = ObservedSystem(
            machine, "", (), "amd64", "Debian", "debian", "12", "systemd", boot_id=f"boot-{machine}"
        )
        return Place(
            name,
            name,
            machine,
            (group, DNS) if name in self.dns else (group,),
            ObservedHost(
                nonce="",
                system=dataclasses.replace(
                    system, reboot=(self.need[name],) if self.need.get(name) else (), servers=self.strangers
                ),
                service=ObservedService("etcd", True, away=1.0 if name in self.away else 0.0),
                files=ObservedFiles(environment={}),
                data=ObservedData("/d", "/w", "initialised", f"id-{name}", group.title),
                process=ObservedProcess(7, "/etcd", {}, 1.0) if runs else None,
                local=ObservedEndpoint("u", quorate, "", None, status, members if quorate else None) if runs else None,
                links=tuple(ObservedLink(f"id-{end}", "u", UNRESOLVED) for start, end in self.cut if start == name),
                internal=InternalObservations(is_installing_packages=name in self.installing),
            ),
        )

    def plan(self, *selected: str) -> Reboots:
        return plan_reboots(self.places(), selected)


GIB = 2**30
QUOTA = "ETCD_QUOTA_BACKEND_BYTES"


def grown(size: int, *, quota: int = 8 * GIB, members: int = 3) -> Scene:
    """Return a cluster whose members run with this quota, and have databases of this size."""
    scene = Scene(members)
    for number in range(1, members + 1):
        observed = scene.observed[f"etcd{number}"]
        assert observed.local is not None
        assert observed.local.status is not None
        assert observed.process is not None
        scene.change(number, "local", status=dataclasses.replace(observed.local.status, db_size=size))
        scene.change(number, "process", environment={**observed.process.environment, QUOTA: str(quota)})
    return scene
