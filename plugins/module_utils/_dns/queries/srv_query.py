# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Query the SRV records of a domain until they are correct, and describe them for the module ``srv_info``."""

from __future__ import annotations

import dataclasses
import typing as t

from ..._core.address import parse_ip
from ..._core.errors import InvalidInput, Refused
from ..._machine.waiting import poll_until
from .records import Expected, ObservedDomain
from .resolver import Resolver, nameservers, observe, respawn_for_dnspython, system_addresses
from .srv import AdvertisedHost, DomainCheck, ResolvedRecord, split_url

POLL_INTERVAL_SECONDS = 0.5


@dataclasses.dataclass(frozen=True)
class SrvRequest:
    """The options of the module ``srv_info``, which documents them. Timeouts are in seconds."""

    domain: str
    resolver_port: int
    timeout: float
    wait_timeout: float
    service_name: str = ""
    resolvers: tuple[str, ...] | None = None
    system: bool | None = None
    expected: tuple[Expected, ...] = ()
    require_client_records: bool = True
    own_url: str = ""
    wait: bool = False


def query_records(request: SrvRequest) -> dict[str, t.Any]:
    """Query the SRV records, compare them with the expected members, and return the module's result.

    :raises InvalidInput: a resolver is not an IP address.
    :raises QuorumError: with ``wait``, the records are still incorrect after the timeout.
    """
    for address in request.resolvers or ():
        if parse_ip(address.partition("%")[0]) is None:
            raise InvalidInput(f"The resolver {address} is not an IP address.", remedy="Use its IP address.")
    respawn_for_dnspython()
    system = request.resolvers is None if request.system is None else request.system

    def observe_once() -> dict[str, t.Any]:
        """Query the given resolvers or the host's nameservers once, verify the records, and build the result."""
        addresses = nameservers() if request.resolvers is None else request.resolvers
        observed = observe(
            request.domain,
            service_name=request.service_name,
            resolvers=[Resolver(address, request.resolver_port) for address in addresses],
            timeout=request.timeout,
            system=system_addresses if system else None,
            in_order=request.resolvers is None,
        )
        return check_domain(request, observed)

    return wait_for_correct_records(observe_once, request.wait_timeout) if request.wait else observe_once()


def check_domain(request: SrvRequest, observed: ObservedDomain) -> dict[str, t.Any]:
    """Compare the observed records with the request, and return the module's result."""
    own = resolve_own_url(request, observed)
    verdict = DomainCheck(observed, request.expected, own)
    if request.require_client_records:
        return build_result(observed, verdict)
    servers = [dataclasses.replace(member, client_port=None) for member in request.expected]
    result = build_result(observed, DomainCheck(observed, servers, own))
    differences = [problem for problem in verdict.problems if problem not in result["problems"]]
    has_all_answers = any(not resolver.problem for resolver in observed.resolvers)
    if differences and has_all_answers and result["ok"]:
        result["warnings"] = [" ".join(["Clients that look for the members in DNS need other records.", *differences])]
    return result


def resolve_own_url(request: SrvRequest, observed: ObservedDomain) -> AdvertisedHost | None:
    """Return the peer URL of this host's member with its addresses, or ``None`` if ``own_url`` is not set.

    If the URL's host is an SRV target that was resolved to addresses, these addresses are used, because a container may
    resolve the name differently.
    """
    url = request.own_url
    if not url:
        return None
    host = split_url(url)[1]
    ip = parse_ip(host)
    if ip is not None:
        return AdvertisedHost(url, (str(ip),))
    resolved = next((resolved_host.used for resolved_host in observed.hosts if resolved_host.name.lower() == host), ())
    return AdvertisedHost(url, resolved or system_addresses([host], request.timeout)[host].addresses)


def build_result(observed: ObservedDomain, verdict: DomainCheck) -> dict[str, t.Any]:
    """Return the module's result: the verdict's public attributes, the ``domain`` and the ``resolvers``."""

    def row(resolved: ResolvedRecord) -> dict[str, t.Any]:
        """Return one SRV record for the result, with its URL and the addresses and aliases of its target."""
        host = resolved.host
        return {
            "name": f"_{resolved.record.service}._tcp.{observed.domain}",
            "target": resolved.record.target,
            **{name: getattr(resolved.record, name) for name in ("port", "priority", "weight", "ttl")},
            "url": resolved.url,
            "addresses": list(host.dns),
            "addresses_ttl": host.ttl,
            "aliases": list(host.aliases),
            "system_addresses": None if host.system is None else list(host.system),
        }

    return {
        **{name: value for name, value in vars(verdict).items() if not name.startswith("_")},
        "domain": observed.domain,
        "servers": [row(resolved) for resolved in verdict.servers],
        "clients": [row(resolved) for resolved in verdict.clients],
        "resolvers": [dataclasses.asdict(resolver) for resolver in observed.resolvers],
    }


def wait_for_correct_records(observe_once: t.Callable[[], dict[str, t.Any]], wait_timeout: float) -> dict[str, t.Any]:
    """Poll the records for up to ``wait_timeout`` seconds until there are no problems, and return the last result.

    :raises Refused: there are still problems after the timeout. The error's details contain the last result.
    """
    result = poll_until(observe_once, lambda seen: seen["ok"], wait_timeout, POLL_INTERVAL_SECONDS)
    resolvers = result.get("resolvers", ())
    if not result["ok"] and resolvers and all(resolver["problem"] for resolver in resolvers):
        raise Refused(
            f"The DNS records of {result['domain']} cannot be looked up. " + " ".join(result["problems"]),
            code="nameserver-unusable",
            remedy="Make the resolvers answer queries for this domain, or use other resolvers.",
            **result,
        )
    if not result["ok"]:
        raise Refused(
            f"The DNS records of {result['domain']} are not correct. " + " ".join(result["problems"]),
            code="srv-records-wrong",
            remedy=" ".join(_list_remedies(result)),
            **result,
        )
    return result


def _list_remedies(result: t.Mapping[str, t.Any]) -> t.Iterator[str]:
    """Yield the ways to correct wrong records, including the variables of the role that may be the real cause."""
    yield "Correct the records, or wait until the resolvers' caches have expired."
    if result.get("missing") and result.get("surplus"):
        yield "If the records have the right names, set etcd_address to each member's name in the records."
    if result.get("unresolved") or result.get("wrong_addresses"):
        yield "If the collection's dnsmasq serves the records, set etcd_dns_addresses to each member's IP addresses."
