# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Provides a fake network of nameservers."""

from __future__ import annotations

import typing as t

from ansible_collections.quorum.etcd.plugins.module_utils._dns.guards.resolver_guard import (
    ResolverGuard,
    ResolverRequest,
)
from ansible_collections.quorum.etcd.plugins.module_utils._dns.names.usage import ClusterHost, ClusterUsage, Usage
from ansible_collections.quorum.etcd.plugins.module_utils._dns.queries.resolver import DnsProblem, SystemAnswer
from ansible_collections.quorum.etcd.plugins.module_utils._dns.resolver.host_resolver import HostResolver
from ansible_collections.quorum.etcd.plugins.module_utils._dns.resolver.resolved import Resolved
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._dns.resolv_conf_host import FakeResolver, Host
from ansible_collections.quorum.etcd.tests.unit.plugins.module_utils._dns.resolved_host import ResolvedHost

NAME = "etcd1.old.test"
UPSTREAM, DNSMASQ, OTHER = "192.0.2.53", "192.0.2.54", "192.0.2.55"
IN_USE = Usage("etcd1", (ClusterUsage((ClusterHost("etcd1"),), (NAME,), is_complete=True),), local_names=())


class Network:
    """A host, and the names that each running nameserver resolves."""

    def __init__(self, host: Host) -> None:
        self.host = host
        host.world.add(OTHER)
        if not isinstance(host, ResolvedHost):
            host.write("/etc/resolv.conf", f"nameserver {UPSTREAM}\n")

        self.names: dict[str, set[str]] = {UPSTREAM: set(), DNSMASQ: {NAME}, OTHER: set()}

    def resolver(self) -> HostResolver:
        def resolver_at(address: str) -> FakeResolver:
            problem = None if address in {*self.names, "127.0.0.53"} else DnsProblem("no answer", answered=False)
            return FakeResolver(address, {f"{name}." for name in self.names.get(address, ())}, True, problem)

        resolved = Resolved(lambda *_args, **_options: (0, "", ""), root=str(self.host.root))
        return HostResolver(
            self.host.resolv_conf(), resolved, resolver_at, lambda names, _timeout: dict.fromkeys(names, SystemAnswer())
        )

    def guard(self, usage: Usage, **options: t.Any) -> ResolverGuard:
        return ResolverGuard(self.resolver(), usage, root=str(self.host.root), **options)

    def use(self, nameserver: str, usage: Usage = IN_USE, domain: str = "old.test") -> bool:
        """Configure a nameserver, and return whether the host has kept outdated settings."""
        return self.guard(usage).manage(ResolverRequest((nameserver,), (domain,), fallback=False)).is_deferred

    @property
    def nameserver(self) -> str:
        return self.resolver().nameservers()[0]
