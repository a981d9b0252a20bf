# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides a fake host with systemd-resolved."""

from __future__ import annotations

import typing as t
from pathlib import Path

from ansible_collections.quorum.etcd.plugins.module_utils._dns.queries.resolver import SystemAnswer
from ansible_collections.quorum.etcd.plugins.module_utils._dns.resolver.host_resolver import HostResolver
from ansible_collections.quorum.etcd.plugins.module_utils._dns.resolver.resolv_conf import Changed
from ansible_collections.quorum.etcd.plugins.module_utils._dns.resolver.resolved import Resolved
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._dns.resolv_conf_host import (
    STUB,
    FakeResolver,
    Host,
    Killed,
)

NAME = "etcd1.example.com"


class ResolvedHost(Host):
    """A host whose resolv.conf is a link to the stub of a running systemd-resolved."""

    def __init__(self, root: Path) -> None:
        super().__init__(root)
        self.restarts = 0
        self.is_killed = False
        self.link(STUB, "nameserver 127.0.0.53\n")
        self.write("/run/systemd/resolve/resolv.conf", "nameserver 192.0.2.53\n")
        self.write("/run/systemd/units/invocation:systemd-resolved.service", "")

    def run(self, args: list[str], **more: t.Any) -> tuple[int, str, str]:
        if "restart" in args:
            if self.is_killed:
                raise Killed
            self.restarts += 1
        return 0, "Global:\nLink 2 (tun0): ~vpn.example\n", ""

    def repaired(self, *paths: str) -> ResolvedHost:
        """Remove the files, let the host resolve names again, and return the host."""
        for path in paths:
            self.path(path).unlink()
        self.resolves = True
        return self

    def resolver(self) -> HostResolver:
        return HostResolver(
            self.resolv_conf(),
            Resolved(self.run, root=str(self.root)),
            lambda address: FakeResolver(address, self.names, True, None),
            lambda names, _timeout: dict.fromkeys(names, SystemAnswer(("192.0.2.1",) if self.resolves else ())),
        )

    def route(self, domains: t.Sequence[str] | None = ("Example.com.", NAME), **options: t.Any) -> dict[str, Changed]:
        return self.resolver().manage(["192.0.2.54"], domains=domains, verify_names=[NAME], **options)
