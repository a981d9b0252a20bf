# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Evaluate a domain's SRV records as etcd does, and compare them with the expected records.

The rules come from etcd's ``client/pkg/srv``, and are the same in 3.4 to 3.7. etcd queries the https and the http
service and combines the results. It silently ignores targets that do not resolve. To find its own record, a member
resolves its advertised URL and each target, and compares the first address (IPv4 before IPv6) and the port. The
resulting peer URL has the host name from the record, not the advertised host name.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ..._core.address import is_loopback, parse_ip, split_http_url
from ..._core.errors import InvalidInput
from ..resolver.resolv_conf_text import STUBS
from .records import Expected, ObservedDomain, ResolvedHost, SrvRecord, services


@dataclasses.dataclass(frozen=True)
class ResolvedRecord:
    """A record with its scheme and its host's addresses."""

    record: SrvRecord
    scheme: str
    host: ResolvedHost

    @property
    def url(self) -> str:
        """The URL that etcd derives from the record, ``SCHEME://TARGET:PORT``."""
        return f"{self.scheme}://{self.record.target}:{self.record.port}"

    @property
    def socket(self) -> tuple[str, int]:
        """The IP address and port that etcd compares. The address is empty if the target does not resolve."""
        return preferred_address(self.host.used), self.record.port


@dataclasses.dataclass(frozen=True)
class AdvertisedHost:
    """The advertised peer URL of this host's member, and the addresses to which it resolves on this host."""

    url: str
    addresses: tuple[str, ...]


def preferred_address(addresses: t.Sequence[str]) -> str:
    """Return the address that etcd uses: the first IPv4 address, else the first address, else an empty string."""
    return next((address for address in addresses if ":" not in address), next(iter(addresses), ""))


def split_url(url: str) -> tuple[str, str, int]:
    """Return the scheme, host and port of a peer URL. The host is in lower case, and has no brackets.

    :raises InvalidInput: the URL is not a valid http or https URL with a port.
    """
    parts = split_http_url(url)
    if parts is None or not parts.hostname or parts.port is None:
        raise InvalidInput(f"{url} is not a valid peer URL.", remedy="Use https://HOST:PORT or http://HOST:PORT.")
    return parts.scheme, parts.hostname, parts.port


def same_addresses(addresses: t.Iterable[str], others: t.Iterable[str]) -> bool:
    """Return whether two collections contain the same addresses, regardless of order and notation."""
    return {_normalize_address(address) for address in addresses} == {_normalize_address(address) for address in others}


def _normalize_address(address: str) -> str:
    """Normalize the notation of an IP address. Return any other string unchanged."""
    return str(parse_ip(address) or address)


class DomainCheck:
    """The result of checking a domain's records, including a comparison with the expected members, if any.

    ``peer_urls`` are the URLs that etcd would currently find on this host. ``missing`` and ``wrong_addresses`` contain
    member names, ``unresolved`` host names, and ``wrong_port``, ``wrong_scheme`` and ``surplus`` URLs. ``problems`` and
    ``notes`` contain sentences. Only problems make ``ok`` false.
    """

    def __init__(
        self, observed: ObservedDomain, expected: t.Sequence[Expected] = (), own: AdvertisedHost | None = None
    ) -> None:
        """Check the observed resolvers, records and addresses, and store the results in the attributes.

        With ``own``, also check that this host's member would find its own record, whose URL becomes ``own_peer_url``.

        :raises InvalidInput: the URL in ``own`` is not a valid peer URL.
        """
        self._observed = observed
        self._hosts = {host.name.lower(): host for host in observed.hosts}
        self.servers = self._records_of_kind("server")
        self.clients = self._records_of_kind("client")
        self.peer_urls = sorted({resolved.url for resolved in self.servers if resolved.host.used})
        self.client_urls = sorted({resolved.url for resolved in self.clients})
        self.mixed = len({resolved.scheme for resolved in self.servers}) > 1
        self.problems: list[str] = []
        self.notes: list[str] = []
        self.missing: list[str] = []
        self.surplus: list[str] = []
        self.wrong_port: list[str] = []
        self.wrong_scheme: list[str] = []
        self.wrong_addresses: list[str] = []
        self.unresolved: list[str] = []
        self._check_resolvers()
        self._check_records(expected)
        self._check_hosts(expected, split_url(own.url)[1] if own is not None else "")
        self.own_peer_url = self._check_own_url(own) if own is not None else ""
        self.problems, self.notes = (list(dict.fromkeys(found)) for found in (self.problems, self.notes))
        self.ok = not self.problems

    def _records_of_kind(self, kind: str) -> tuple[ResolvedRecord, ...]:
        """Return the ``server`` or ``client`` records, each with its scheme and its target's addresses."""
        schemes = {service: scheme for scheme, service in services(kind, self._observed.service_name).items()}
        return tuple(
            ResolvedRecord(record, schemes[record.service], self._host(record.target))
            for record in self._observed.records
            if record.service in schemes
        )

    def _host(self, name: str) -> ResolvedHost:
        """Return the observed addresses of a host name, ignoring case. An unknown name has no addresses."""
        return self._hosts.get(name.lower(), ResolvedHost(name))

    def _name(self, service: str) -> str:
        """Return the DNS name of a service's SRV records, ``_SERVICE._tcp.DOMAIN``."""
        return f"_{service}._tcp.{self._observed.domain}"

    def _check_resolvers(self) -> None:
        """Record the problems and notes about resolvers that fail or differ.

        Differences are only notes with ``in_order``, because the resolvers are then fallbacks for each other.
        """
        resolvers = self._observed.resolvers
        if not resolvers:
            self.problems.append("There is no resolver in /etc/resolv.conf.")
        for resolver in resolvers:
            if not resolver.answered:
                self.notes.append(f"Resolver {resolver.label} does not answer: {resolver.problem}.")
            elif resolver.problem:
                self.notes.append(f"Resolver {resolver.label}: {resolver.problem}.")
        if resolvers and not any(resolver.answered for resolver in resolvers):
            labels = ", ".join(resolver.label for resolver in resolvers)
            self.problems.append(f"No resolver answers ({labels}).")
        if self._observed.in_order:
            self.notes.extend(
                f"{difference} It is used if the previous ones fail." for difference in self._observed.differences
            )
        else:
            self.problems.extend(self._observed.differences)

    def _check_records(self, expected: t.Sequence[Expected]) -> None:
        """Record problems if server records are missing, mix http and https, or differ from the expected members."""
        if not any(resolver.answered for resolver in self._observed.resolvers):
            return
        if not self.servers:
            names = services("server", self._observed.service_name).values()
            reasons = [f"{peer.label}: {peer.problem}" for peer in self._observed.resolvers if peer.problem]
            reason = f" ({', '.join(reasons)})" if reasons else ""
            if all(resolver.problem for resolver in self._observed.resolvers):
                self.problems.append(f"It is unknown whether {' or '.join(map(self._name, names))} exists{reason}.")
            else:
                self.problems.append(f"There is no record of {' nor '.join(map(self._name, names))}{reason}.")
            domain = self._observed.domain
            if domain.lower().endswith(".local") and any(peer.address in STUBS for peer in self._observed.resolvers):
                self.problems.append(
                    "systemd-resolved reserves .local for multicast DNS, and asks a nameserver for such a domain only "
                    f"with Domains=~{domain} in /etc/systemd/resolved.conf or in the configuration of an interface."
                )
        if self.mixed:
            self.problems.append(
                "There are records for both https and http. etcd combines them, and such servers cannot form a cluster."
            )
        if expected:
            self._compare("server", self.servers, [(peer, peer.scheme, peer.port) for peer in expected])
            self._compare(
                "client",
                self.clients,
                [(peer, peer.client_scheme, peer.client_port) for peer in expected if peer.client_port is not None],
            )

    def _compare(
        self, kind: str, records: t.Sequence[ResolvedRecord], expected: t.Sequence[tuple[Expected, str, int]]
    ) -> None:
        """Match records with the expected members, and record each missing, wrong or surplus record as a problem.

        ``kind`` is ``server`` or ``client``. Several members may share a host. If ``expected`` is empty, nothing is
        checked, not even for surplus records.
        """
        if not expected:
            return
        names = services(kind, self._observed.service_name)
        urls = {f"{scheme}://{peer.host}:{port}".lower() for peer, scheme, port in expected}
        spellings = {resolved.url.lower(): resolved.record.target for resolved in reversed(records)}
        spare = [resolved for resolved in records if resolved.url.lower() not in urls]
        for peer, scheme, port in expected:
            spelling = spellings.get(f"{scheme}://{peer.host}:{port}".lower())
            if spelling is not None:
                if kind == "server" and spelling != peer.host:
                    self.problems.append(
                        f"The record of {peer.name} has the host name {spelling} instead of {peer.host}. This matters, "
                        "as etcd derives IDs from it."
                    )
                continue
            resolved = self._nearest(spare, peer.host, scheme, port)
            if resolved is None:
                self.missing.append(peer.name)
                self.problems.append(
                    f"{peer.name} is missing: {self._name(names[scheme])} has no record for {peer.host}, port {port}."
                )
            else:
                spare.remove(resolved)
                self._record_mismatch(peer, scheme, port, resolved)
        for resolved in spare:
            self.surplus.append(resolved.url)
            self.problems.append(
                f"{self._name(resolved.record.service)} has a record for {resolved.record.target}, "
                f"port {resolved.record.port}, which is not an expected member."
            )

    @staticmethod
    def _nearest(spare: t.Sequence[ResolvedRecord], host: str, scheme: str, port: int) -> ResolvedRecord | None:
        """Return the unmatched record for ``host`` that fits best, or ``None`` if the host has no unmatched record."""
        of_host = [resolved for resolved in spare if resolved.record.target.lower() == host.lower()]
        return min(
            of_host, key=lambda resolved: (resolved.record.port != port, resolved.scheme != scheme), default=None
        )

    def _record_mismatch(self, peer: Expected, scheme: str, port: int, resolved: ResolvedRecord) -> None:
        """Record a problem for the wrong port and for the wrong scheme of a member's record, whichever applies.

        ``scheme`` and ``port`` are the expected values.
        """
        name = self._name(resolved.record.service)
        if resolved.record.port != port:
            self.wrong_port.append(resolved.url)
            self.problems.append(f"{peer.name} has port {resolved.record.port} in {name} instead of {port}.")
        if resolved.scheme != scheme:
            self.wrong_scheme.append(resolved.url)
            self.problems.append(
                f"{peer.name} has its record in {name}, which means {resolved.scheme}, but it uses {scheme}."
            )

    def _check_hosts(self, expected: t.Sequence[Expected], own_host: str) -> None:
        """Check the addresses of the records' targets, and record problems and notes."""
        targets = dict.fromkeys(resolved.record.target for resolved in (*self.servers, *self.clients))
        for target in targets:
            self._addresses(self._host(target))
        for peer in expected:
            host = self._host(peer.host)
            if not peer.addresses or not host.used or same_addresses(host.used, peer.addresses):
                continue
            found, where = host.used, "" if same_addresses(host.used, host.dns) else " on this host"
            if peer.host.lower() == own_host.lower() and all(map(is_loopback, host.used)):
                # Debian maps the host's own name to 127.0.1.1 in /etc/hosts. A member still finds its record then.
                found, where = host.dns, " in DNS"
            if found and not same_addresses(found, peer.addresses):
                self.wrong_addresses.append(peer.name)
                self.problems.append(
                    f"{peer.name}: {peer.host} resolves to {_join_with_commas(found)}{where} instead of "
                    f"{_join_with_commas(peer.addresses)}."
                )
        by_socket: dict[tuple[str, int], list[str]] = {}
        for resolved in self.servers:
            if resolved.host.used:
                by_socket.setdefault(resolved.socket, []).append(resolved.record.target)
        for (address, port), names in by_socket.items():
            if len(set(names)) > 1:
                self.problems.append(
                    f"{_join_with_commas(dict.fromkeys(names))} resolve to the same address and port: "
                    f"{address}, {port}."
                )

    def _addresses(self, host: ResolvedHost) -> None:
        """Record a problem if a target has no address, and add the target to ``unresolved``."""
        if not host.used:
            self.unresolved.append(host.name)
        serves = any(resolved.host == host for resolved in self.servers)
        so = ", so etcd would silently ignore it" if serves else ""
        if host.system is None:
            if not host.dns:
                self.problems.append(f"{host.name} has no address{so}.")
        elif not host.system:
            dns = f"DNS has {_join_with_commas(host.dns)}" if host.dns else "DNS has none either"
            self.problems.append(
                f"{host.name} has no address on this host ({host.system_problem or 'not found'}; {dns}){so}."
            )
        elif not host.dns:
            self.notes.append(
                f"{host.name} only resolves on this host, to {_join_with_commas(host.system)}, but not in DNS."
            )
        elif not same_addresses(host.system, host.dns):
            self.notes.append(
                f"{host.name} resolves to {_join_with_commas(host.system)} on this host, but to "
                f"{_join_with_commas(host.dns)} in DNS. Check /etc/hosts."
            )
        if host.aliases:
            self.notes.append(
                f"{host.name} is an alias of {' → '.join(host.aliases)}, which is not allowed for targets of SRV "
                "records."
            )
        family = [address for address in host.used if (":" in address) == (":" in preferred_address(host.used))]
        if len(family) > 1:
            self.notes.append(
                f"{host.name} has several addresses, {_join_with_commas(family)}. "
                "A member only finds itself by the first one, so their order matters."
            )

    def _check_own_url(self, own: AdvertisedHost) -> str:
        """Return the peer URL that etcd would derive for this host, or record why not and return an empty string."""
        scheme, host, port = split_url(own.url)
        if not own.addresses:
            self.problems.append(f"{host}, from this host's advertised URL {own.url}, does not resolve on this host.")
            return ""
        matching = [
            resolved for resolved in self.servers if resolved.socket == (preferred_address(own.addresses), port)
        ]
        right = [resolved for resolved in matching if resolved.scheme == scheme]
        if right:
            return right[0].url
        if matching:
            self.problems.append(
                f"This host would not find itself: it advertises {own.url}, but its record is in "
                f"{self._name(matching[0].record.service)}, which means {matching[0].scheme}."
            )
        elif self.servers:
            records = "; ".join(
                f"{resolved.record.target} is {preferred_address(resolved.host.used) or 'unknown'}, "
                f"port {resolved.record.port}"
                for resolved in self.servers
            )
            self.problems.append(
                f"This host would not find itself: it advertises {own.url}, which is "
                f"{preferred_address(own.addresses)}, port {port}, but the records are: {records}."
            )
        return ""


def _join_with_commas(names: t.Iterable[str]) -> str:
    """Join strings with commas."""
    return ", ".join(names)
