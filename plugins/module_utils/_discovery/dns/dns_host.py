# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Set up a host as a DNS server for etcd: the records, the hosts file, and the host's own resolver."""

from __future__ import annotations

import dataclasses
import typing as t

from ..._deployment.stateless import Outcome, ServiceContext
from .dedicated import Dedicated
from .dnsmasq import Dnsmasq
from .host_resolver import host_resolver
from .hosts_file import write_block
from .resolv_conf import Changed

if t.TYPE_CHECKING:
    from ansible.module_utils.basic import AnsibleModule


class ContentChange(t.NamedTuple):
    """The content of a file before and after the module ran.

    ``changed`` marks a change even if the content is the same, for example if a service was only restarted or enabled.
    """

    path: str
    before: str
    after: str
    changed: bool = False


@dataclasses.dataclass(frozen=True)
class OwnResolver:
    """The option ``resolv_conf``: how the DNS host itself resolves names."""

    nameservers: tuple[str, ...]
    domains: tuple[str, ...] | None = None
    fallback: bool = True
    verify_names: tuple[str, ...] = ()


@dataclasses.dataclass(frozen=True)
class DnsRequest:
    """The options of the module ``dnsmasq``, which documents them."""

    service: str
    port: int
    config_path: str
    hosts_file: str
    timeout: float
    records: str = ""
    config: str = ""
    unit: str = ""
    hosts: str = ""
    listen_addresses: tuple[str, ...] = ()
    upstream: tuple[str, ...] = ()
    resolv_conf: OwnResolver | None = None


class Host:
    """The DNS service of this host, as the request describes it.

    ``root`` is the root of the file system, which tests replace.
    """

    def __init__(self, module: AnsibleModule, request: DnsRequest, *, root: str = "/") -> None:
        """Set up the access to an existing dnsmasq, the dedicated service and ``/etc/resolv.conf``, without changes."""
        self._module = module
        self._request = request
        self._dry = module.check_mode
        service = self._request.service
        self._existing = Dnsmasq(module.run_command, service, self._request.port, root=root)
        world = ServiceContext(self._existing.service, dry=self._dry)
        self._dedicated = Dedicated(world, module.run_command, self._request.config_path)
        self._resolver = host_resolver(module, root=root)

    def serve(self) -> tuple[list[ContentChange], tuple[str, ...]]:
        """Serve the records with an existing dnsmasq or else a dedicated service, and update the hosts file.

        Return the changes, and the names of the existing dnsmasq services that received the records. There are no names
        if the dedicated service is used.
        """
        request = self._request
        hosts: list[ContentChange] = []

        def write_hosts() -> None:
            """Write the service's block to the hosts file, and add the change to ``hosts``."""
            hosts.append(self._write_hosts(request.hosts))

        added = self._existing.add(
            request.records, request.listen_addresses, accepted=write_hosts, check_mode=self._dry
        )
        changes = [ContentChange(added.path, added.before, added.after, added.changed)]
        if not added.units:
            upstream = request.upstream or self._resolver.upstream()
            lines = [request.config.rstrip("\n"), "no-resolv", *(f"server={address}" for address in upstream)]
            config = "\n".join(lines) + "\n"
            before, done = self._dedicated.serve(
                config, request.unit, request.hosts, request.port, timeout=request.timeout, accepted=write_hosts
            )
            changes.append(ContentChange(request.config_path, before, config))
            changes.append(self._unit_change(done))
        if not hosts:  # nothing had to restart, or this is check mode
            write_hosts()
        own = request.resolv_conf
        if own is not None:
            managed = self._resolver.manage(
                own.nameservers,
                domains=None if added.units else own.domains,
                fallback=own.fallback or bool(added.units),
                verify_names=own.verify_names,
                check_mode=self._dry,
            )
            changes += self._report_resolver(managed)
        return [*hosts, *changes], added.units

    def remove(self) -> tuple[list[ContentChange], tuple[str, ...]]:
        """Restore ``/etc/resolv.conf``, and remove the hosts file block, the records and any dedicated service.

        Return the changes, and the names of the existing dnsmasq services that had the records.
        """
        restored = self._resolver.restore(check_mode=self._dry)
        changes = [*self._report_resolver(restored), self._write_hosts("")]
        removed = self._existing.remove(check_mode=self._dry)
        changes.append(ContentChange(removed.path, removed.before, removed.after, removed.changed))
        if removed.own:
            before, done = self._dedicated.remove()
            changes.append(ContentChange(self._request.config_path, before, ""))
            changes.append(self._unit_change(done))
        return changes, removed.units

    def _report_resolver(self, outcomes: t.Mapping[str, Changed]) -> list[ContentChange]:
        """Print the warnings about the host's name resolution, and return the change of each of its files."""
        for outcome in outcomes.values():
            for warning in outcome.warnings:
                self._module.warn(warning)
        return [ContentChange(path, done.before, done.after, done.changed) for path, done in outcomes.items()]

    def _write_hosts(self, lines: str) -> ContentChange:
        """Replace this service's block in the hosts file with ``lines``. An empty string removes the block."""
        path = self._request.hosts_file
        before, after = write_block(path, self._request.service, lines, check_mode=self._dry)
        if before != after and not self._dry:
            self._module.set_default_selinux_context(path, changed=False)
        return ContentChange(path, before, after)

    def _unit_change(self, done: Outcome) -> ContentChange:
        """Convert the outcome for the dedicated service to a change of its unit file."""
        return ContentChange(
            f"{self._request.service}.service", done.before or "", done.after or "", bool(done.actions)
        )
