# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Query resolvers for etcd's DNS records with dnspython, and resolve names through the C library.

When a domain is observed, ``timeout`` limits all queries to one resolver together, and separately the lookups through
the C library.
"""

from __future__ import annotations

import concurrent.futures
import functools
import ipaddress
import socket
import sys
import time
import typing as t

from ansible.module_utils.common.respawn import has_respawned, probe_interpreters_for_module, respawn_module

from ..._core.errors import InvalidInput, QuorumError, Refused
from ..._machine.files import read_text
from ..._machine.waiting import map_in_parallel, start_in_thread
from ..resolver.resolv_conf_text import parse
from .records import ObservedDomain, ObservedResolver, ResolvedHost, SrvRecord, services

try:
    import dns.exception
    import dns.flags
    import dns.message
    import dns.name
    import dns.query
    import dns.rcode
    import dns.rdatatype
except ImportError:
    HAS_DNSPYTHON = False
else:
    HAS_DNSPYTHON = True

RESOLV_CONF = "/etc/resolv.conf"
_SYSTEM_PYTHONS = ("/usr/libexec/platform-python", "/usr/bin/python3")
# A query is sent again after this time, because UDP packets may be lost.
_RETRY_SECONDS = 1.0
_MAX_ALIASES = 8
_MAX_PACKET_BYTES = 65535

Rows = t.Tuple[t.Tuple[t.Any, ...], ...]


def respawn_for_dnspython() -> None:
    """Respawn the module with the system's Python if that interpreter has dnspython and the current Python does not.

    A respawn does not return. The distribution's dnspython package is installed only for the system's Python.
    """
    if HAS_DNSPYTHON or has_respawned():
        return
    # Modules need Python 3.8, which is the first with importlib.metadata.
    python = probe_interpreters_for_module(_SYSTEM_PYTHONS, "dns.query, importlib.metadata")
    if python:
        respawn_module(python)


class DnsProblem(QuorumError):
    """A resolver returned no valid answer. The message is a clause without a full stop."""

    def __init__(self, message: str, *, answered: bool) -> None:
        super().__init__(message)
        self.answered = answered


class Answer(t.NamedTuple):
    """The records for one query.

    A row is ``(priority, weight, port, target)`` for SRV, otherwise ``(address,)``. ``ttl`` is in seconds. ``aliases``
    are the CNAME targets that were followed.
    """

    rows: Rows = ()
    ttl: int | None = None
    aliases: tuple[str, ...] = ()


class Resolver:
    """A resolver at an IP address, queried over UDP, and over TCP for large answers."""

    def __init__(self, address: str, port: int = 53) -> None:
        """Create a resolver without sending a query.

        :raises InvalidInput: dnspython is not installed.
        """
        if not HAS_DNSPYTHON:
            raise InvalidInput(
                f"dnspython is not installed for {sys.executable} on this host.",
                remedy=f"Run `{sys.executable} -m pip install dnspython`, or install the package python3-dnspython "
                "(Debian) or python3-dns (RHEL 9 and newer).",
                missing="dnspython",
            )
        self.address = address
        self.port = port

    def ask(self, name: str, kind: str, timeout: float) -> Answer:
        """Query the records of an absolute name. The answer has no rows if there are no such records.

        CNAME records in the response are followed. ``timeout`` is in seconds, and includes retries.

        :param kind: ``SRV``, ``A``, ``AAAA``, or another record type, whose rows are ``(text,)``.
        :raises DnsProblem: the resolver has returned no valid answer.
        """
        try:
            return self._ask(name, kind, timeout)
        except dns.exception.Timeout:
            raise DnsProblem(f"no answer within {timeout:.2g} s", answered=False) from None
        except dns.exception.DNSException as error:
            raise DnsProblem(f"no valid answer for {name} ({type(error).__name__}: {error})", answered=True) from None
        except EOFError:
            raise DnsProblem("closed the connection before the answer was complete", answered=False) from None
        except OSError as error:
            raise DnsProblem(error.strerror or str(error), answered=False) from None

    def _ask(self, name: str, kind: str, timeout: float) -> Answer:
        """Send a query, follow the CNAME records in the response, and return the records of the type ``kind``."""
        question = dns.message.make_query(name, kind)
        message = self._exchange(question, timeout)
        code = message.rcode()
        if code not in (dns.rcode.NOERROR, dns.rcode.NXDOMAIN):
            raise DnsProblem(f"returned {dns.rcode.to_text(code)} for {name}", answered=True)
        wanted = dns.rdatatype.from_text(kind)
        owner = dns.name.from_text(name)
        aliases: list[str] = []
        ttls: list[int] = []
        while len(aliases) <= _MAX_ALIASES:
            records = [rrset for rrset in message.answer if rrset.name == owner and rrset.rdtype == wanted]
            if records:
                ttls += [rrset.ttl for rrset in records]
                rows = tuple(_row(rdata) for rrset in records for rdata in rrset)
                return Answer(rows, min(ttls), tuple(aliases))
            alias = [rrset for rrset in message.answer if rrset.name == owner and rrset.rdtype == dns.rdatatype.CNAME]
            if not alias:
                break
            owner = next(iter(alias[0])).target
            aliases.append(_host(owner))
            ttls.append(alias[0].ttl)
        return Answer(aliases=tuple(aliases))

    def _exchange(self, question: dns.message.Message, timeout: float) -> dns.message.Message:
        """Send a query over UDP every second until there is a response. Repeat it over TCP if that is truncated."""
        deadline = time.monotonic() + timeout
        with self._socket() as sock:
            while True:
                remaining = deadline - time.monotonic()
                try:
                    message = _exchange_packets(question, sock, max(0.01, min(remaining, _RETRY_SECONDS)))
                    break
                except socket.timeout:
                    if remaining <= _RETRY_SECONDS:
                        raise dns.exception.Timeout from None
        if message.flags & dns.flags.TC:
            remaining = max(0.01, deadline - time.monotonic())
            message = dns.query.tcp(question, self.address, timeout=remaining, port=self.port)
        return message

    def _socket(self) -> socket.socket:
        """Return a UDP socket that is connected to the resolver, so that a closed port causes an error."""
        family, kind, protocol, _name, address = socket.getaddrinfo(
            self.address, self.port, type=socket.SOCK_DGRAM, flags=socket.AI_NUMERICHOST
        )[0]
        sock = socket.socket(family, kind, protocol)
        try:
            sock.connect(address)
        except OSError:
            sock.close()
            raise
        return sock


def _exchange_packets(question: dns.message.Message, sock: socket.socket, timeout: float) -> dns.message.Message:
    """Send one query over a connected UDP socket, and return the response.

    This replaces ``dns.query.udp``, which cannot use a connected socket before dnspython 2.0.
    """
    sock.settimeout(timeout)
    sock.send(question.to_wire())
    message = dns.message.from_wire(sock.recv(_MAX_PACKET_BYTES))
    if not question.is_response(message):
        raise dns.query.BadResponse
    return message


def _row(rdata: t.Any) -> tuple[t.Any, ...]:
    """Convert a record to ``(priority, weight, port, target)`` for SRV, otherwise to ``(address or text,)``."""
    if rdata.rdtype == dns.rdatatype.SRV:
        return (rdata.priority, rdata.weight, rdata.port, _host(rdata.target))
    if rdata.rdtype in (dns.rdatatype.A, dns.rdatatype.AAAA):
        return (str(ipaddress.ip_address(rdata.address)),)
    return (rdata.to_text(),)


def _host(name: dns.name.Name) -> str:
    """Format a DNS name without its trailing dot. The root stays a dot."""
    return name.to_text(omit_final_dot=name != dns.name.root)


def nameservers(path: str = RESOLV_CONF) -> tuple[str, ...]:
    """Return the nameservers in a resolv.conf, in order and without duplicates. An unreadable file has none."""
    return parse(read_text(path)).nameservers


def observe(
    domain: str,
    *,
    service_name: str = "",
    resolvers: t.Sequence[Resolver],
    timeout: float,
    system: t.Callable[[t.Sequence[str], float], t.Mapping[str, SystemAnswer]] | None,
    in_order: bool = False,
) -> ObservedDomain:
    """Query all resolvers in parallel for etcd's SRV and address records in a domain.

    Return the records of the first resolver that answered every query, and how the other resolvers that answered every
    query differ.

    Failed queries are reported for each resolver, and raise no error.

    :param service_name: etcd's ``discovery-srv-name``, if any.
    :param timeout: the seconds for all queries to one resolver together, and again for the lookups of ``system``.
    :param system: resolves names through the C library (see ``system_addresses``). ``None`` skips these lookups.
    :param in_order: the resolvers come from this machine's resolv.conf, so each is a fallback for the earlier ones.
    """
    domain = domain.rstrip(".")
    views = map_in_parallel(lambda resolver: _View(resolver, timeout).query_records(domain, service_name), resolvers)
    whole = [view for view in views if not view.problem]
    best = next(iter(whole or [view for view in views if view.answered]), None)
    records = best.records if best is not None else []
    hosts = best.hosts if best is not None else []
    if system is not None:
        answers = system([host.name for host in hosts], timeout)
        hosts = [_with_system(host, answers[host.name]) for host in hosts]
    return ObservedDomain(
        domain=domain,
        service_name=service_name,
        records=tuple(records),
        hosts=tuple(hosts),
        resolvers=tuple(view.resolver for view in views),
        differences=tuple(
            best.difference(view)
            for view in whole
            if best is not None and best.describe_records() != view.describe_records()
        ),
        in_order=in_order,
    )


class _View:
    """The records from one resolver."""

    def __init__(self, questions: Resolver, timeout: float) -> None:
        """Create an empty view, and start the ``timeout`` that all of its queries share."""
        self._questions = questions
        self._timeout = timeout
        self._limit = time.monotonic() + timeout
        self.records: list[SrvRecord] = []
        self.hosts: list[ResolvedHost] = []
        self.answered = False
        self.problem = ""

    @property
    def resolver(self) -> ObservedResolver:
        """The resolver's address and the outcome of its queries."""
        return ObservedResolver(self._questions.address, self._questions.port, self.answered, self.problem)

    def query_records(self, domain: str, service_name: str) -> _View:
        """Query etcd's SRV records and the addresses of their targets, store them, and return ``self``.

        A failed query sets ``problem`` instead of raising an error.
        """
        for kind in ("server", "client"):
            for service in services(kind, service_name).values():
                answer = self._ask(f"_{service}._tcp.{domain}.", "SRV")
                rows = sorted(answer.rows, key=lambda row: (row[0], row[3], row[2]))
                self.records += [
                    SrvRecord(service, target, port, priority, weight, answer.ttl or 0)
                    for priority, weight, port, target in rows
                ]
        for target in dict.fromkeys(record.target for record in self.records):
            answers = [self._ask(f"{target.rstrip('.')}.", kind) for kind in ("A", "AAAA")]
            ttls = [answer.ttl for answer in answers if answer.ttl is not None]
            self.hosts.append(
                ResolvedHost(
                    target,
                    dns=tuple(row[0] for answer in answers for row in sorted(answer.rows)),
                    ttl=min(ttls) if ttls else None,
                    aliases=tuple(dict.fromkeys(alias for answer in answers for alias in answer.aliases)),
                )
            )
        return self

    def _ask(self, name: str, kind: str) -> Answer:
        """Send a query in the time that remains, or record the failure in ``problem`` and return an empty answer."""
        silent = self.problem and not self.answered
        remaining = self._limit - time.monotonic()
        if silent or remaining <= 0:
            self.problem = self.problem or f"not done within {self._timeout:g} s"
            return Answer()
        try:
            answer = self._questions.ask(name, kind, remaining)
        except DnsProblem as error:
            self.answered = self.answered or error.answered
            self.problem = self.problem or error.message
            return Answer()
        self.answered = True
        return answer

    def describe_records(self) -> set[str]:
        """Return the records for comparing resolvers, as ``TARGET:PORT in _SERVICE`` and ``HOST is ADDRESS``."""
        facts = {f"{record.target}:{record.port} in _{record.service}" for record in self.records}
        return facts | {f"{host.name} is {address}" for host in self.hosts for address in host.dns}

    def difference(self, other: _View) -> str:
        """Return a sentence that lists the records that the other resolver lacks or has in addition."""
        own, others = self.describe_records(), other.describe_records()
        parts = [f"lacks {', '.join(sorted(own - others))}"] if own - others else []
        parts += [f"has {', '.join(sorted(others - own))}"] if others - own else []
        return f"Resolver {other.resolver.label} differs from {self.resolver.label}: it {' and '.join(parts)}."


class SystemAnswer(t.NamedTuple):
    """The addresses that the C library returns for a name, or the ``problem`` if the lookup has failed."""

    addresses: tuple[str, ...] = ()
    problem: str = ""


def _with_system(host: ResolvedHost, answer: SystemAnswer) -> ResolvedHost:
    """Return a copy of ``host`` with the addresses or the error from the C library."""
    return ResolvedHost(host.name, host.dns, host.ttl, host.aliases, answer.addresses, answer.problem)


def system_addresses(names: t.Sequence[str], timeout: float) -> t.Mapping[str, SystemAnswer]:
    """Resolve names in parallel through the C library, and return the answer for each name.

    Return after ``timeout`` seconds even if the C library takes longer. A failed or unfinished lookup has a ``problem``
    and no addresses.
    """
    answers = {name: start_in_thread(functools.partial(_system_addresses, name)) for name in names}
    concurrent.futures.wait(answers.values(), timeout)
    late = SystemAnswer(problem=f"no answer within {timeout:g} s")
    return {name: answer.result() if answer.done() else late for name, answer in answers.items()}


def _system_addresses(name: str) -> SystemAnswer:
    """Resolve one name with ``getaddrinfo``, and return its sorted addresses (IPv4 first) or the error."""
    try:
        rows = socket.getaddrinfo(name, None, type=socket.SOCK_STREAM)
    except (OSError, UnicodeError) as error:
        return SystemAnswer(problem=getattr(error, "strerror", None) or str(error))
    addresses = {ipaddress.ip_address(str(row[4][0]).partition("%")[0]) for row in rows}
    return SystemAnswer(
        tuple(str(address) for address in sorted(addresses, key=lambda address: (address.version, int(address))))
    )


# --- Check nameservers before a host uses them ---


def check_nameservers(
    resolver_of: t.Callable[[str], Resolver],
    nameservers: t.Sequence[str],
    current: t.Sequence[str],
    verify_names: t.Sequence[str],
    timeout: float,
) -> list[str]:
    """Check that the host can use these nameservers, and return a warning for each nameserver that fails.

    A nameserver must answer, and have addresses for ``verify_names``. If any of the host's first three ``current``
    nameservers resolves public names, it must resolve them too, which is checked by querying the NS records of the root
    zone.

    :param resolver_of: creates a resolver for an IP address.
    :param timeout: the timeout of one query, in seconds.
    :raises Refused: all nameservers have failed.
    """
    public = any(not _nameserver_problem(resolver_of(address), (), True, timeout) for address in current[:3])
    faults = {
        address: _nameserver_problem(resolver_of(address), verify_names, public, timeout) for address in nameservers
    }
    failures = [f"The nameserver {address} {fault.rstrip('.')}." for address, fault in faults.items() if fault]
    if len(failures) == len(faults):
        raise Refused(
            f"/etc/resolv.conf was not changed: {' '.join(failures)}",
            code="nameserver-unusable",
            remedy="Check that it is running, has these records and can reach its upstream nameservers. A dnsmasq may "
            "ignore hosts in other subnets unless it has listen addresses (dnsmasq_listen_addresses).",
        )
    return failures


def _nameserver_problem(resolver: Resolver, names: t.Sequence[str], public: bool, timeout: float) -> str:
    """Return the first reason why a nameserver is unusable, such as ``has no address for NAME``, or an empty string.

    With ``public``, the nameserver must also resolve public names.
    """
    try:
        for name in names:
            absolute = f"{name.rstrip('.')}."
            if not any(resolver.ask(absolute, kind, timeout).rows for kind in ("A", "AAAA")):
                return f"has no address for {name}"
        if public and not resolver.ask(".", "NS", timeout).rows:
            return "cannot resolve public names, which this host can resolve at present"
        if not names and not public:
            resolver.ask("localhost.", "A", timeout)
    except DnsProblem as problem:
        if problem.message.startswith("no "):
            return f"returned {problem}"
        return problem.message if problem.answered else f"is not reachable: {problem}"
    return ""
