# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Set up a host as a DNS server for etcd: the records, the hosts file, and the host's own resolver."""

from __future__ import annotations

import dataclasses
import functools
import os
import re
import typing as t

from .._core.errors import refusals_as_failures
from .._deployment.stateless import Outcome, ServiceContext
from .._machine.files import read_text
from .._machine.system import default_address, usable_addresses
from .content_changes import RESOLVER, SERVICE, ContentChange
from .guards.answer_guard import AnswerGuard, Answers, resolve_all
from .guards.listener_guard import check_port, choose_retained_addresses
from .guards.record_guard import Served, check_service_removal, choose_retained
from .guards.recovery_guard import add_recovered_names, choose_recovered_names, parse_previous_addresses
from .guards.resolver_guard import ResolverGuard, ResolverRequest
from .guards.restored_targets import publish_restored_members
from .guards.retention import clusters_of
from .names.hosts_file import read_block, write_block
from .names.local_usage import read_usage
from .names.served_names import (
    ServedName,
    export_retained,
    parse_served_names,
    render_hosts_lines,
    render_retained,
    withdraw_peers,
)
from .names.usage import Membership, ResolverReport, RetainedName
from .queries.resolver import HAS_DNSPYTHON, Resolver
from .resolver.host_resolver import host_resolver
from .resolver.resolv_conf import Changed
from .server.dedicated import Dedicated
from .server.derived_records import plan_record_edits
from .server.dnsmasq import Dnsmasq
from .server.listeners import Listeners, parse_listeners, render_retained_addresses
from .server.other_subnets import add_filter, can_filter, choose_remote_members, read_subnets
from .server.restart_hooks import RestartHooks

if t.TYPE_CHECKING:
    from ansible.module_utils.basic import AnsibleModule


class HostOutcome(t.NamedTuple):
    """What the module has done on a DNS host.

    :param services: the existing dnsmasq services that have or had the records. Empty for the dedicated service.
    :param is_deferred: whether the host keeps something that is no longer desired, because members may still need it.
    :param retained_addresses: the addresses at which dnsmasq only listens because members may still ask it there.
    :param previous_addresses: the addresses that names had before a recovery pointed these names at other machines.
    :param has_outdated_srv: whether a recovery has kept SRV records that differ from its members.
    :param resolver: the host's own resolver, or ``None`` if the request leaves the resolver alone.
    """

    changes: list[ContentChange]
    services: tuple[str, ...] = ()
    is_deferred: bool = False
    retained_addresses: tuple[str, ...] = ()
    retained_names: tuple[RetainedName, ...] = ()
    previous_addresses: t.Mapping[str, t.Sequence[str]] | None = None
    has_outdated_srv: bool = False
    resolver: ResolverReport | None = None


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
    resolv_conf: ResolverRequest | None = None
    usage: t.Mapping[str, t.Any] | None = None


class Host:
    """The DNS service of this host, as the request describes it.

    ``root`` is the root of the file system, which tests replace.
    """

    def __init__(self, module: AnsibleModule, request: DnsRequest, *, root: str = "/") -> None:
        """Set up the access to an existing dnsmasq, the dedicated service and ``/etc/resolv.conf``, without changes."""
        self._module = module
        self._request = request
        self._dry = module.check_mode
        self._root = root
        service = self._request.service
        self._existing = Dnsmasq(module.run_command, service, self._request.port, root=root)
        world = ServiceContext(self._existing.service, dry=self._dry)
        self._dedicated = Dedicated(world, module.run_command, self._request.config_path)
        self._usage = read_usage(request.usage, root=root)
        self._resolver = ResolverGuard(host_resolver(module, root=root), self._usage, check_mode=self._dry, root=root)

    def serve(self) -> HostOutcome:
        """Serve the records with an existing dnsmasq or else a dedicated service, and update the hosts file."""
        served = self._read_served()
        request = self._keep_derived_records(served)
        desired = request.config if served.is_dedicated else request.records
        if self._usage.intent.is_recovery:
            names = parse_served_names(desired, request.hosts)
            recovered = choose_recovered_names(served, names, self._usage, self._ask_running_dnsmasq)
            if served.config:
                return self._extend(served, request, recovered)
        retained = choose_retained(served, desired, request.hosts, self._usage)
        membership = self._usage.intent.membership
        request = _with_retained(_without_unlisted(request, membership), retained, membership)
        retained_addresses = self._guard_listeners(served)
        request = dataclasses.replace(request, config=request.config + render_retained_addresses(retained_addresses))
        outcome = self._apply(served, request)
        if retained and not self._usage.can_defer:
            self._module.warn(
                f"This host still serves {', '.join(name.name for name in retained)}, because members may use these "
                "names. The records are removed when a run has observed all members, and no member's URL has the names."
            )
        if retained_addresses and not self._usage.can_defer:
            self._module.warn(
                f"dnsmasq still listens at {', '.join(retained_addresses)}, because members may ask it there. It stops "
                "when a run has read the nameservers of all members."
            )
        return outcome._replace(
            is_deferred=bool(outcome.is_deferred or retained or retained_addresses),
            retained_addresses=retained_addresses,
            retained_names=export_retained(retained),
        )

    def _extend(self, served: Served, request: DnsRequest, recovered: t.Sequence[ServedName]) -> HostOutcome:
        """Add the records of a recovery to the present configuration, whatever else the request would change."""
        extended = add_recovered_names(served, recovered)
        desired = request.config if served.is_dedicated else request.records
        published = publish_restored_members(extended, desired, request.hosts, self._usage)
        is_member = any(host.name == self._usage.host for host in self._usage.hosts)
        request = dataclasses.replace(
            request,
            config=published.config if served.is_dedicated else request.config,
            records=request.records if served.is_dedicated else published.config,
            hosts=extended.hosts.rstrip("\n"),
            resolv_conf=request.resolv_conf if is_member else None,
        )
        return self._apply(served, request, has_upstream=served.is_dedicated)._replace(
            previous_addresses=parse_previous_addresses(published.config), has_outdated_srv=published.is_outdated
        )

    def _ask_running_dnsmasq(self, names: t.Sequence[str]) -> Answers:
        """Return the addresses of the names that this host's DNS service resolves now."""
        return resolve_all(Resolver("127.0.0.1", self._request.port), names) if HAS_DNSPYTHON else {}

    def _apply(self, served: Served, request: DnsRequest, *, has_upstream: bool = False) -> HostOutcome:
        """Write the records, restart dnsmasq if they have changed, and set the host's own nameservers.

        :param has_upstream: whether the request's ``config`` already lists the upstream nameservers.
        """
        answers = AnswerGuard(
            parse_served_names(served.config, served.hosts),
            parse_served_names(request.config if served.is_dedicated else request.records, request.hosts),
            self._usage,
        )
        answers.check_records()
        hosts: list[ContentChange] = []
        hooks = self._make_hooks(request, answers, hosts)
        added = self._existing.add(request.records, request.listen_addresses, hooks=hooks, check_mode=self._dry)
        changes = [ContentChange(added.path, added.before, added.after, added.changed)]
        if not added.units:
            config = request.config if has_upstream else self._add_upstream(request)
            unit = self._admit_other_subnets(request, config)
            before, done = self._dedicated.serve(
                config, unit, request.hosts, request.port, timeout=request.timeout, hooks=hooks
            )
            changes.append(ContentChange(request.config_path, before, config))
            changes.append(self._unit_change(done))
        if not hosts:  # nothing had to restart, or this is check mode
            hosts.append(self._write_hosts(request.hosts))
        own = request.resolv_conf
        if own is None:
            return HostOutcome([*hosts, *changes], added.units)
        with refusals_as_failures(lambda: self._has_written([*hosts, *changes])):
            managed = self._resolver.manage(
                dataclasses.replace(own, domains=None, fallback=True) if added.units else own
            )
        changes += self._report_resolver(managed.files)
        resolver = self._resolver.report(managed)
        return HostOutcome([*hosts, *changes], added.units, managed.is_deferred, resolver=resolver)

    def _has_written(self, changes: t.Iterable[ContentChange]) -> bool:
        """Return whether any of these files or services was changed on the host."""
        return not self._dry and any(change.changed or change.before != change.after for change in changes)

    def _add_upstream(self, request: DnsRequest) -> str:
        """Return the configuration of the dedicated service with its upstream nameservers."""
        upstream = request.upstream or self._resolver.upstream()
        lines = [request.config.rstrip("\n"), "no-resolv", *(f"server={address}" for address in upstream)]
        return "\n".join(lines) + "\n"

    def remove(self) -> HostOutcome:
        """Restore ``/etc/resolv.conf``, and remove the hosts file block, the records and any dedicated service.

        :raises Refused: members depend on this host's resolver settings or on its DNS service.
        """
        own = self._request.resolv_conf
        can_switch = own is not None and self._usage.is_site
        restored = self._resolver.restore(own, successors=self._usage.other_nameservers if can_switch else ())
        changes = self._report_resolver(restored.files)
        resolver = self._resolver.report(restored)
        served = self._read_served()
        has_service = bool(served.hosts or (served.config and (self._existing.is_own() or not served.is_dedicated)))
        # The service always goes last, after the other hosts have stopped using it.
        is_deferred = restored.is_deferred or (has_service and self._usage.can_defer)
        if is_deferred and not self._dry:
            return HostOutcome(changes, is_deferred=True, resolver=resolver)
        if has_service and not is_deferred:
            with refusals_as_failures(lambda: self._has_written(changes)):
                check_service_removal(served, self._usage, self._resolver, nameservers=restored.nameservers)
        changes.append(self._write_hosts(""))
        removed = self._existing.remove(check_mode=self._dry)
        changes.append(ContentChange(removed.path, removed.before, removed.after, removed.changed))
        if removed.own:
            before, done = self._dedicated.remove()
            changes.append(ContentChange(self._request.config_path, before, ""))
            changes.append(self._unit_change(done))
        return HostOutcome(changes, removed.units, is_deferred, resolver=resolver)

    def find_own_address(self) -> str:
        """Return the IP address of this host at which other hosts should ask it, or an empty string if it has none."""
        if self._resolver.is_own_address(self._usage.address):
            return self._usage.address
        listed = [address for address in self._request.listen_addresses if self._resolver.is_own_address(address)]
        default = default_address(usable_addresses(self._root))
        return default if default in listed or not listed else listed[0]

    def _keep_derived_records(self, served: Served) -> DnsRequest:
        """Return the request with the served name and address of each member that may depend on them."""
        request = self._request
        requested = parse_served_names(request.config + request.records, request.hosts)
        edits = plan_record_edits(served.config, served.hosts, requested, self._usage)
        if edits.outer_addresses:
            self._module.warn(
                "These records keep an address that their host does not have, because members may depend on it: "
                f"{', '.join(edits.outer_addresses)}. New members and new DNS hosts use the hosts' own addresses. Set "
                "etcd_dns_addresses to the addresses at which the members reach each other."
            )
        return dataclasses.replace(
            request,
            config=edits.edit_config(request.config),
            records=edits.edit_config(request.records),
            hosts=edits.edit_hosts(request.hosts),
            resolv_conf=request.resolv_conf and request.resolv_conf.with_names(edits.names),
        )

    def _admit_other_subnets(self, request: DnsRequest, config: str) -> str:
        """Return the unit of the dedicated service, with a packet filter if members are in other subnets."""
        installed = self._existing.service.unit() or ""
        if "local-service" not in config.splitlines() or parse_listeners(config).addresses:
            return request.unit
        run = functools.partial(self._module.run_command, handle_exceptions=False)
        subnets = read_subnets(run)
        members = choose_remote_members(self._usage, subnets, installed, config, request.hosts)
        if not members:
            return request.unit
        if subnets and can_filter(run, installed):
            return add_filter(request.unit, members, subnets, config, self._usage)
        reason = "systemd cannot filter packets (IPAddressAllow)" if subnets else "the command ip is missing"
        self._module.warn(
            f"dnsmasq answers only this host's subnets, because {reason}. It may ignore {', '.join(members)}. To "
            "answer all hosts, set dnsmasq_listen_addresses, and restrict port 53 with a firewall."
        )
        return request.unit

    def _guard_listeners(self, served: Served) -> tuple[str, ...]:
        """Check the port of a running dedicated service, and return the listen addresses that the service must keep."""
        request = self._request
        is_unchanged = parse_listeners(served.config) == Listeners(
            request.port, parse_listeners(request.config).addresses
        )
        if is_unchanged or not self._existing.is_own() or self._existing.service.observed().state != "active":
            return ()
        check_port(served, request.port, self._usage)
        return choose_retained_addresses(
            served,
            request.config,
            self._usage,
            host_addresses=usable_addresses(self._root),
            own_nameservers=request.resolv_conf.nameservers if request.resolv_conf else self._resolver.nameservers(),
        )

    def _make_hooks(self, request: DnsRequest, answers: AnswerGuard, hosts: list[ContentChange]) -> RestartHooks:
        """Return hooks that write the hosts file, add that change to ``hosts``, and verify the answers of dnsmasq."""
        previous_lines = read_block(request.hosts_file, request.service)
        verifications: list[t.Callable[[], None]] = []

        def prepare() -> None:
            """Remember the present answers, and write the hosts file."""
            if answers.names:
                verifications.append(answers.remember_answers(self._find_own_resolvers(request)))
            hosts.append(self._write_hosts(request.hosts))

        def verify() -> None:
            """Compare the answers of the restarted dnsmasq with the remembered answers."""
            for verification in verifications:
                verification()

        def undo() -> None:
            """Restore the hosts file."""
            if hosts:
                self._write_hosts(previous_lines)

        return RestartHooks(prepare, verify, undo)

    def _find_own_resolvers(self, request: DnsRequest) -> list[Resolver]:
        """Return a resolver for each address of this host at which dnsmasq should listen, and members may ask it."""
        if not HAS_DNSPYTHON:
            self._module.warn("The answers of dnsmasq are not verified, because dnspython is not installed.")
            return []
        listeners = parse_listeners(request.config if self._existing.is_own() else "")
        asked = (self._usage.address, *self._resolver.nameservers(), *listeners.addresses)
        own = [address for address in asked if self._resolver.is_own_address(address) and listeners.includes(address)]
        return [Resolver(address, request.port) for address in dict.fromkeys(("127.0.0.1", *own))]

    def _read_served(self) -> Served:
        """Return the records that earlier runs have written on this host."""
        shared = self._existing.managed_file()
        path = shared or self._dedicated.find_config_path()
        config = read_text(path)
        # The configuration may name a previous hosts file.
        hosts_files = (*re.findall(r"(?m)^addn-hosts=(\S+)$", config), self._request.hosts_file)
        blocks = (read_block(file, self._request.service) for file in hosts_files if not os.path.isdir(file))
        return Served(path, config, next(filter(None, blocks), ""), is_dedicated=not shared)

    def _report_resolver(self, outcomes: t.Mapping[str, Changed]) -> list[ContentChange]:
        """Print the warnings about the host's name resolution, and return the change of each of its files."""
        for outcome in outcomes.values():
            for warning in outcome.warnings:
                self._module.warn(warning)
        return [ContentChange(path, done.before, done.after, done.changed, RESOLVER) for path, done in outcomes.items()]

    def _write_hosts(self, lines: str) -> ContentChange:
        """Replace this service's block in the hosts file with ``lines``. An empty string removes the block."""
        path = self._request.hosts_file
        before, after = write_block(path, self._request.service, lines, check_mode=self._dry)
        if before != after and not self._dry:
            self._module.set_default_selinux_context(path, changed=False)
        return ContentChange(path, before, after)

    def _unit_change(self, done: Outcome) -> ContentChange:
        """Convert the outcome for the dedicated service to a change of its unit file."""
        path, actions = f"{self._request.service}.service", tuple(done.actions)
        return ContentChange(path, done.before or "", done.after or "", bool(actions), SERVICE, actions)


def _without_unlisted(request: DnsRequest, membership: Membership) -> DnsRequest:
    """Return a request without the SRV records of the hosts that are not members."""
    return dataclasses.replace(
        request,
        records=withdraw_peers(request.records, membership.unlisted_peers),
        config=withdraw_peers(request.config, membership.unlisted_peers),
    )


def _with_retained(request: DnsRequest, retained: t.Sequence[ServedName], membership: Membership) -> DnsRequest:
    """Return a request that also serves the retained names."""
    if not retained:
        return request

    def extend(config: str) -> str:
        """Append the retained records to a configuration."""
        desired_clusters = clusters_of(parse_served_names(config).values())
        return config + render_retained(retained, desired_clusters, membership.extra_names)

    hosts = "\n".join([*request.hosts.splitlines(), *render_hosts_lines(retained)])
    return dataclasses.replace(request, records=extend(request.records), config=extend(request.config), hosts=hosts)
