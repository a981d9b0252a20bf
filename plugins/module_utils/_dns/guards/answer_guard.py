# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Make sure that the names which members use still lead to these members after a change of dnsmasq."""

from __future__ import annotations

import functools
import typing as t

from ..._client.peers.probe import Probe
from ..._core.address import is_loopback
from ..._core.errors import Refused
from ..._core.links import CLOSED
from ..._machine.waiting import map_in_parallel, poll_until
from ..names.served_names import ServedName
from ..names.usage import Usage
from ..queries.resolver import DnsProblem, Resolver
from .address_changes import AddressChange, Reply, choose_protected_names, cuts_member_off, find_address_changes

_QUERY_TIMEOUT_SECONDS = 2.0
# dnsmasq accepts connections before it has read its hosts files, and an upstream nameserver may lose a query.
_SETTLE_SECONDS = 2.0
_POLL_SECONDS = 0.2

# The addresses of each name that resolves.
Answers = t.Mapping[str, t.Tuple[str, ...]]


class AnswerGuard:
    """The names that members may use, with their records before and after a change."""

    def __init__(self, before: t.Mapping[str, ServedName], after: t.Mapping[str, ServedName], usage: Usage) -> None:
        self.names = choose_protected_names(after.values(), usage)
        self._before = before
        self._after = after
        self._usage = usage

    def check_records(self) -> None:
        """Verify before the change that the new address records lead to the running members.

        :raises Refused: a member is proven not to be at the new addresses of its name.
        """
        before, after = (
            {name: records[name].addresses for name in self.names if name in records}
            for records in (self._before, self._after)
        )
        harmful = self._find_harmful_changes(before, after)
        if harmful:
            raise Refused(
                "The DNS records were not changed, because these members answer at their present addresses, but not "
                f"at the new addresses: {', '.join(map(str, harmful))}.",
                code="dns-address-wrong",
                remedy="The inventory may be outdated. Correct etcd_dns_addresses, or ansible_host if that list is "
                "empty. To move a member to another machine, stop its server first. If only this host cannot reach "
                "the new addresses, set etcd_verify_ports to false.",
            )

    def remember_answers(self, resolvers: t.Sequence[Resolver]) -> t.Callable[[], None]:
        """Query the running dnsmasq, and return a function that verifies its answers after the change.

        A name that does not resolve now is not verified, so a run can repair one fault while another fault remains.
        """
        answers = map_in_parallel(lambda resolver: resolve_all(resolver, self.names), resolvers)
        return functools.partial(self._verify_answers, dict(zip(resolvers, answers)))

    def _verify_answers(self, previous_answers: t.Mapping[Resolver, Answers]) -> None:
        """Raise ``Refused`` if a name no longer resolves, or no longer leads to its member."""
        for resolver, before in previous_answers.items():
            problem = self._find_problem(resolver, before)
            if problem:
                raise Refused(
                    f"With the new configuration, dnsmasq at {resolver.address} {problem}.",
                    remedy="Correct the variable that has changed. A line in dnsmasq_records must not hide a member's "
                    "name or exclude an interface, the user dnsmasq must be able to read dnsmasq_hosts_file, and "
                    "dnsmasq_upstream must resolve the names that have no records on this host.",
                )

    def _find_problem(self, resolver: Resolver, before: Answers) -> str:
        """Return a clause that says how the answers of a nameserver have become worse, or an empty string."""
        after = poll_until(
            lambda: resolve_all(resolver, list(before)),
            lambda answers: len(answers) == len(before),
            _SETTLE_SECONDS,
            _POLL_SECONDS,
        )
        lost = [name for name in before if name not in after]
        if lost:
            return f"no longer resolves names that members use: {', '.join(lost)}"
        if is_loopback(resolver.address):
            # Only this host gets these answers, and its hosts file may map its own name to a loopback address.
            after = {name: addresses for name, addresses in after.items() if not all(map(is_loopback, addresses))}
        harmful = ", ".join(map(str, self._find_harmful_changes(before, after)))
        return f"returns addresses at which the members do not answer: {harmful}" if harmful else ""

    def _find_harmful_changes(self, before: Answers, after: Answers) -> list[AddressChange]:
        """Connect to the members whose addresses change, and return the changes that would cut a member off."""

        def is_harmful(change: AddressChange) -> bool:
            """Probe the previous and the new addresses of a name."""
            addresses = sorted({*change.before, *change.after})
            replies = map_in_parallel(lambda address: probe_ports(address, change.peer_ports), addresses)
            return cuts_member_off(change, dict(zip(addresses, replies)), self._usage)

        changes = find_address_changes(before, after, self._before) if self._usage.can_probe else []
        return [change for change, harms in zip(changes, map_in_parallel(is_harmful, changes)) if harms]


def resolve_all(resolver: Resolver, names: t.Sequence[str]) -> Answers:
    """Return the addresses of the names that a nameserver resolves."""
    answers = map_in_parallel(functools.partial(_resolve, resolver), names)
    return {name: addresses for name, addresses in zip(names, answers) if addresses}


def _resolve(resolver: Resolver, name: str) -> tuple[str, ...]:
    """Return the IPv4 and IPv6 addresses that a nameserver has for a name."""
    addresses: list[str] = []
    for kind in ("A", "AAAA"):
        try:
            addresses += [row[0] for row in resolver.ask(f"{name}.", kind, _QUERY_TIMEOUT_SECONDS).rows]
        except DnsProblem as problem:
            if not problem.answered:
                break
    return tuple(addresses)


def probe_ports(address: str, ports: t.Iterable[int]) -> Reply:
    """Connect to the ports at an address, and return the best reply."""
    faults = {link.fault for link in Probe().ports(address, ports)}
    if "" in faults:
        return Reply.ACCEPTED
    return Reply.REFUSED if CLOSED in faults else Reply.NONE
