# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Change the resolver settings of a host only in ways that let its etcd server go on resolving its peers."""

from __future__ import annotations

import dataclasses
import os
import typing as t

from ..._core.address import is_loopback, parse_ip
from ..._core.errors import Refused
from ..._machine.system import usable_addresses
from ..._machine.waiting import map_in_parallel
from ..names.hosts_file import read_unmanaged_lines
from ..names.served_names import parse_served_names
from ..names.usage import ResolverReport, Usage, normalize_name
from ..queries.resolver import DnsProblem
from ..resolver.host_resolver import HostResolver
from ..resolver.nameserver_addresses import keep_nameservers
from ..resolver.resolv_conf import Changed, check_input
from ..resolver.resolv_conf_text import PATH, STUBS, parse

_QUERY_TIMEOUT_SECONDS = 2.0
KEEP_OR_LEAVE_DNS = (
    "Remove dnsmasq_state: absent, or create the records in the hosts' previous nameservers. To stop using the names, "
    "set etcd_bootstrap to static and run quorum.etcd.site on all members."
)


@dataclasses.dataclass(frozen=True)
class ResolverRequest:
    """The desired resolver settings. The module ``resolv_conf`` documents them as its options."""

    nameservers: tuple[str, ...] = ()
    domains: tuple[str, ...] | None = None
    search: tuple[str, ...] | None = None
    resolver_options: tuple[str, ...] | None = None
    fallback: bool = True
    verify_names: tuple[str, ...] = ()
    timeout: float = 5.0

    def with_names(self, replacements: t.Mapping[str, str]) -> ResolverRequest:
        """Return a copy in which the names to route and to verify are replaced."""
        return dataclasses.replace(
            self,
            domains=self.domains and tuple(replacements.get(name, name) for name in self.domains),
            verify_names=tuple(replacements.get(name, name) for name in self.verify_names),
        )


class ResolverOutcome(t.NamedTuple):
    """The outcome for each file by path, and the nameservers that the host asks afterwards.

    :param is_deferred: whether the host keeps settings that are no longer desired.
    """

    files: t.Mapping[str, Changed]
    nameservers: tuple[str, ...]
    is_deferred: bool = False


class ResolverGuard:
    """The resolver of a host that may have an etcd server. Tests replace ``root``, the root directory."""

    def __init__(self, resolver: HostResolver, usage: Usage, *, check_mode: bool = False, root: str = "/") -> None:
        self._resolver = resolver
        self._usage = usage
        self._check_mode = check_mode
        self._root = root

    def manage(self, request: ResolverRequest) -> ResolverOutcome:
        """Make the host use the nameservers, and keep the routes of systemd-resolved that members may still need.

        :raises Refused: the nameservers lack a name that the host's cluster uses, and that resolves now.
        """
        try:
            return self._set_nameservers(request)
        except Refused as error:
            if not self._usage.intent.is_recovery:
                raise
            # The present nameservers may be enough. The recovery tests the names before it stops any member.
            return self._keep_settings(warnings=(error.message,))

    def _keep_settings(self, warnings: tuple[str, ...] = ()) -> ResolverOutcome:
        """Return the outcome of a change that is left to a later call."""
        text = self._resolver.resolv_conf.observe().text
        return ResolverOutcome({PATH: Changed(False, text, text, warnings)}, self.nameservers(), is_deferred=True)

    def _set_nameservers(self, request: ResolverRequest) -> ResolverOutcome:
        """Check the nameservers, and change the host's settings."""
        request = self._keep_used_values(request)
        check_input(request.nameservers, ())
        retained = () if request.domains is None else self._find_retained_zones(request.domains)
        domains = None if request.domains is None else (*request.domains, *retained)
        # In check mode, the nameservers may not have been set up yet.
        lost = [] if self._check_mode else self._find_lost_names(request.nameservers, domains)
        lost = [name for name in lost if not self._resolves_with_search(name, request.nameservers, request.search)]
        if lost and set(lost) <= set(self._usage.intent.awaited_names):
            return self._keep_settings()
        if lost:
            raise Refused(
                "The nameservers of this host were not changed, because its etcd cluster uses names that "
                f"{', '.join(request.nameservers)} cannot resolve: {', '.join(lost)}.",
                code="nameserver-unusable",
                remedy="Keep the previous nameservers (dnsmasq_nameservers) until the members have stopped using these "
                "names, or add the names to the new nameservers, for example with dnsmasq_records.",
            )
        files = self._resolver.manage(
            request.nameservers,
            domains=domains,
            search=request.search,
            options=request.resolver_options,
            fallback=request.fallback,
            verify_names=request.verify_names,
            timeout=request.timeout,
            check_mode=self._check_mode,
        )
        return ResolverOutcome(files, request.nameservers, is_deferred=bool(retained))

    def restore(self, request: ResolverRequest | None, *, successors: tuple[str, ...] = ()) -> ResolverOutcome:
        """Restore the previous settings, unless the host's cluster uses names that the previous nameservers lack.

        :param request: its ``verify_names`` count as used if the names of the host's cluster are not all known.
        :param successors: the nameservers to use instead if the previous nameservers lack names.
        :raises Refused: the host needs its present settings, and the change cannot be deferred.
        """
        usage, current = self._usage, self._resolver.nameservers()
        planned = self._resolver.restore(check_mode=True)
        if not any(outcome.changed for outcome in planned.values()):
            return ResolverOutcome(planned, current)
        request = request or ResolverRequest()
        previous = self._resolver.previous_nameservers()
        names = self._needing_dns([*usage.own_names, *(request.verify_names if usage.may_need_other_names else ())])
        leaving = [address for address in current if address not in previous]
        unresolved = self.find_unresolved(names, previous) if leaving else []
        unresolved = [name for name in unresolved if not self._resolves_with_search(name, previous)]
        # If the present nameservers are down, it is unknown whether they have a name.
        lost = [name for name in unresolved if self._ask_first(name, leaving) is not False]
        if lost and successors:
            return self.manage(dataclasses.replace(request, nameservers=successors, fallback=False))
        # Settings that point to dead nameservers protect nothing, and may keep the run from repairing the cluster.
        awaits_observation = usage.can_defer and usage.may_need_other_names and self._is_any_answering(leaving)
        if usage.can_defer and (lost or awaits_observation):
            unchanged = {path: Changed(False, outcome.before, outcome.before) for path, outcome in planned.items()}
            return ResolverOutcome(planned if self._check_mode else unchanged, current, is_deferred=True)
        if lost:
            raise Refused(
                "The nameservers of this host were not changed, because its etcd cluster uses names that the previous "
                f"nameservers ({', '.join(previous) or 'none'}) do not resolve: {', '.join(lost)}.",
                code="nameserver-in-use",
                remedy=KEEP_OR_LEAVE_DNS,
            )
        return ResolverOutcome(self._resolver.restore(check_mode=self._check_mode), previous)

    def report(self, outcome: ResolverOutcome) -> ResolverReport:
        """Describe the resolver after ``manage`` or ``restore``, with its fallback nameservers."""
        original = self._resolver.previous_nameservers()
        in_file = parse(outcome.files[PATH].after).nameservers
        behind_stub = original if any(address in STUBS for address in in_file) else ()
        return ResolverReport(
            nameservers=tuple(dict.fromkeys((*outcome.nameservers, *in_file, *behind_stub))),
            original_nameservers=original,
            changed=any(file.changed for file in outcome.files.values()),
        )

    def nameservers(self) -> tuple[str, ...]:
        """Return the nameservers that this host asks now."""
        return self._resolver.nameservers()

    def upstream(self) -> tuple[str, ...]:
        """Return the nameservers on other hosts that this host used before the collection changed them."""
        return tuple(address for address in self._resolver.upstream() if not self.is_own_address(address))

    def is_own_address(self, address: str) -> bool:
        """Return whether an IP address other than a loopback address belongs to this host."""
        ip = parse_ip(address)
        return ip is not None and not is_loopback(address) and str(ip) in usable_addresses(self._root)

    def find_unresolved(
        self, names: t.Sequence[str], nameservers: t.Sequence[str], *, any_is_enough: bool = False
    ) -> list[str]:
        """Return the names for which the first nameserver that answers has no address, or no nameserver answers."""

        def resolves(name: str) -> bool:
            """Return whether the nameservers have an address for the name."""
            if any_is_enough:
                return any(self._ask(name, address) for address in nameservers if not self.is_own_address(address))
            return bool(self._ask_first(name, nameservers))

        return [name for name, is_resolved in zip(names, map_in_parallel(resolves, names)) if not is_resolved]

    def _keep_used_values(self, request: ResolverRequest) -> ResolverRequest:
        """Replace what the controller has guessed about unobserved hosts with the nameservers and names in use."""
        in_use = self._resolver.managed_nameservers()
        if self._check_mode and not in_use:  # dnspython may not be installed yet
            return request
        nameservers = keep_nameservers(
            request.nameservers,
            in_use,
            self._usage.dns_hosts,
            lambda address: parse_ip(address) is not None and self._is_any_answering([address]),
        )
        addresses = [address for address in nameservers if parse_ip(address)]
        renamed = {
            record.name: record.previous_name
            for record in self._usage.derived_records
            if record.previous_name and record.name in request.verify_names
        }
        kept = {name: previous for name, previous in renamed.items() if self._ask_first(previous, addresses)}
        # A wildcard record resolves any previous name, so the requested names stay routed too.
        routed = request.domains and (*request.domains, *kept.values())
        return dataclasses.replace(request.with_names(kept), nameservers=tuple(nameservers), domains=routed)

    def _find_lost_names(self, nameservers: t.Sequence[str], domains: t.Sequence[str] | None) -> list[str]:
        """Return the names that the host's cluster needs and that resolve now, but that the nameservers deny."""
        current = self._resolver.nameservers()
        if tuple(nameservers) == current[: len(nameservers)]:
            return []
        names = self._needing_dns(self._usage.own_names.difference(self._usage.intent.leaving_names))
        if domains is not None and self._resolver.uses_stub():
            names = [name for name in names if _is_in_any(name, domains)]
        return [
            name for name in names if self._ask_first(name, nameservers) is False and self._ask_first(name, current)
        ]

    def _find_retained_zones(self, domains: t.Sequence[str]) -> tuple[str, ...]:
        """Return the routed zones outside ``domains`` in which the host's cluster may still have names."""
        usage = self._usage
        unrouted = [name for name in usage.own_names if not _is_in_any(name, domains)]
        return tuple(
            zone
            for zone in self._resolver.routed_zones()
            if not _is_in_any(zone, domains)
            and (usage.may_need_other_names or any(_is_in_any(name, [zone]) for name in unrouted))
        )

    def _needing_dns(self, names: t.Iterable[str]) -> list[str]:
        """Return the sorted names that the user has not listed in ``/etc/hosts``."""
        listed = parse_served_names("", read_unmanaged_lines(os.path.join(self._root, "etc/hosts")))
        return sorted(set(map(normalize_name, names)).difference(listed))

    def _is_any_answering(self, nameservers: t.Sequence[str]) -> bool:
        """Return whether any of the nameservers responds to a query, even with an error."""
        for address in nameservers:
            try:
                self._resolver.resolver_at(address).ask("localhost.", "A", _QUERY_TIMEOUT_SECONDS)
            except DnsProblem as problem:
                if not problem.answered:
                    continue
            return True
        return False

    def _resolves_with_search(
        self, name: str, nameservers: t.Sequence[str], search: t.Sequence[str] | None = None
    ) -> bool:
        """Return whether a name without a dot resolves in a search domain.

        For a name with a dot, such an answer would most likely come from a wildcard record.

        :param search: the search domains. ``None`` stands for the domains of the original resolv.conf.
        """
        domains = self._resolver.resolv_conf.observe().previous.search if search is None else search
        return "." not in name and any(
            self._ask_first(f"{name}.{domain}", nameservers) for domain in filter(None, map(normalize_name, domains))
        )

    def _ask_first(self, name: str, nameservers: t.Sequence[str]) -> bool | None:
        """Return the result of ``_ask`` for the first nameserver that answers, which a C library would accept."""
        answers = (self._ask(name, address) for address in nameservers)
        return next((answer for answer in answers if answer is not None), None)

    def _ask(self, name: str, nameserver: str) -> bool | None:
        """Return whether a nameserver has an address for the name, or ``None`` if it gives no valid answer."""
        resolver = self._resolver.resolver_at(nameserver)
        try:
            return any(resolver.ask(f"{name}.", kind, _QUERY_TIMEOUT_SECONDS).rows for kind in ("A", "AAAA"))
        except DnsProblem:
            return None


def _is_in_any(name: str, zones: t.Iterable[str]) -> bool:
    """Return whether a name is one of the zones, or is below one of the zones."""
    return any(f".{name}".endswith(f".{normalize_name(zone)}") for zone in zones)
