# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

import dataclasses
import re
import typing as t

import pytest

from ansible_collections.quorum.etcd.plugins.module_utils._core.errors import InvalidInput
from ansible_collections.quorum.etcd.plugins.module_utils._dns.queries.records import (
    Expected,
    ObservedDomain,
    ObservedResolver,
    ResolvedHost,
    SrvRecord,
)
from ansible_collections.quorum.etcd.plugins.module_utils._dns.queries.srv import (
    AdvertisedHost,
    DomainCheck,
    preferred_address,
    split_url,
)
from ansible_collections.quorum.etcd.plugins.module_utils._dns.queries.srv_query import SrvRequest, check_domain
from ansible_collections.quorum.etcd.tests.unit.plugins.messages import mentions
from ansible_collections.quorum.etcd.tests.unit.support.remedies import tried

DOMAIN = "example.com"
ANSWERS = ObservedResolver("192.0.2.53", 53, answered=True)


def srv(name: str, port: int = 2380, service: str = "etcd-server") -> SrvRecord:
    return SrvRecord(service, f"{name}.{DOMAIN}", port, ttl=300)


def host(name: str, *dns: str, system: t.Sequence[str] | None = None, **more: t.Any) -> ResolvedHost:
    return ResolvedHost(f"{name}.{DOMAIN}", dns, 300, system=None if system is None else tuple(system), **more)


def member(name: str, **more: t.Any) -> Expected:
    return Expected(name, f"{name}.{DOMAIN}", **more)


def domain(records: t.Sequence[SrvRecord], hosts: t.Sequence[ResolvedHost], **more: t.Any) -> ObservedDomain:
    return ObservedDomain(DOMAIN, records=tuple(records), hosts=tuple(hosts), **{"resolvers": (ANSWERS,), **more})


RECORDS = [srv("n1"), srv("n2"), srv("n3")]
HOSTS = [host("n1", "192.0.2.1"), host("n2", "192.0.2.2"), host("n3", "192.0.2.3", "2001:db8::3")]
THREE = [member("n1"), member("n2"), member("n3")]
WELL = domain(RECORDS, HOSTS)


def errors(verdict: DomainCheck) -> dict[str, t.Any]:
    """Return the problems that a domain check has found, by kind."""
    kinds = ("missing", "surplus", "wrong_port", "wrong_scheme", "wrong_addresses", "unresolved", "mixed")
    return {kind: getattr(verdict, kind) for kind in kinds if getattr(verdict, kind)}


def test_correct_records_have_no_problems() -> None:
    verdict = DomainCheck(WELL, THREE, AdvertisedHost("http://192.0.2.2:2380", ("192.0.2.2",)))
    assert verdict.ok
    assert verdict.notes == []
    assert errors(verdict) == {}
    assert verdict.peer_urls == [f"http://n{number}.example.com:2380" for number in (1, 2, 3)]
    assert verdict.client_urls == []
    assert verdict.own_peer_url == "http://n2.example.com:2380"


def test_without_expected_members_nothing_is_compared() -> None:
    assert DomainCheck(WELL).ok


@pytest.mark.parametrize(
    ("records", "hosts", "expected", "found", "reported"),
    [
        (
            RECORDS[:2],
            HOSTS,
            THREE,
            {"missing": ["n3"]},
            [("n3", "_etcd-server._tcp.example.com", "n3.example.com", "2380")],
        ),
        (
            RECORDS,
            HOSTS,
            THREE[:2],
            {"surplus": ["http://n3.example.com:2380"]},
            [("_etcd-server._tcp.example.com", "n3.example.com", "2380")],
        ),
        (
            [*RECORDS[:2], srv("n3", 2390)],
            HOSTS,
            THREE,
            {"wrong_port": ["http://n3.example.com:2390"]},
            [("n3", "2390", "_etcd-server._tcp.example.com", "2380")],
        ),
        (
            [*RECORDS, srv("n3", 2390)],
            HOSTS,
            THREE,
            {"surplus": ["http://n3.example.com:2390"]},
            [("_etcd-server._tcp.example.com", "n3.example.com", "2390")],
        ),
        (
            [*RECORDS[:2], srv("n3", service="etcd-server-ssl")],
            HOSTS,
            THREE,
            {"wrong_scheme": ["https://n3.example.com:2380"], "mixed": True},
            [("https", "http"), ("n3", "_etcd-server-ssl._tcp.example.com", "https", "http")],
        ),
        (
            RECORDS,
            HOSTS[:2],
            THREE,
            {"unresolved": ["n3.example.com"]},
            [("n3.example.com", "ignore")],
        ),
        (
            RECORDS,
            [*HOSTS[:2], host("n3", "192.0.2.3", system=(), system_problem="Name or service not known")],
            THREE,
            {"unresolved": ["n3.example.com"]},
            [("n3.example.com", "Name or service not known", "192.0.2.3")],
        ),
        (
            RECORDS,
            HOSTS,
            [*THREE[:2], member("n3", addresses=("192.0.2.4",))],
            {"wrong_addresses": ["n3"]},
            [("n3.example.com", "192.0.2.3, 2001:db8::3", "192.0.2.4")],
        ),
        (
            RECORDS,
            [*HOSTS[:2], host("n3", "192.0.2.3", system=["192.0.2.9"])],
            [*THREE[:2], member("n3", addresses=("192.0.2.3",))],
            {"wrong_addresses": ["n3"]},
            [("n3.example.com", "192.0.2.9", "host", "192.0.2.3")],
        ),
        (
            RECORDS,
            [*HOSTS[:2], host("n3", "192.0.2.2")],
            THREE,
            {},
            [("n2.example.com, n3.example.com", "192.0.2.2", "2380")],
        ),
        (
            [],
            [],
            [],
            {},
            [("_etcd-server-ssl._tcp.example.com", "_etcd-server._tcp.example.com")],
        ),
        (
            [*RECORDS, srv("n1", 2379, "etcd-client"), srv("n2", 2379, "etcd-client-ssl")],
            HOSTS,
            [member(one.name, client_port=2379) for one in THREE],
            {"missing": ["n3"], "wrong_scheme": ["https://n2.example.com:2379"]},
            [
                ("n2", "_etcd-client-ssl._tcp.example.com", "https", "http"),
                ("n3", "_etcd-client._tcp.example.com", "n3.example.com", "2379"),
            ],
        ),
        (
            [*RECORDS, srv("gone", 2379, "etcd-client")],
            HOSTS,
            THREE,
            {"unresolved": ["gone.example.com"]},
            [("gone.example.com",)],
        ),
    ],
)
def test_incorrect_records_are_problems(
    records: t.Sequence[SrvRecord],
    hosts: t.Sequence[ResolvedHost],
    expected: t.Sequence[Expected],
    found: dict[str, t.Any],
    reported: t.Sequence[t.Sequence[str]],
) -> None:
    verdict = DomainCheck(domain(records, hosts), expected)
    assert errors(verdict) == found
    assert len(verdict.problems) == len(reported)
    assert all(mentions(problem, *values) for problem, values in zip(verdict.problems, reported))
    assert not verdict.ok


@pytest.mark.parametrize(
    ("client_records", "record"),
    [
        ([srv("n1", 2379, "etcd-client")], ""),
        ([], "_etcd-client._tcp.example.com"),
        ([srv("n1", 4001, "etcd-client")], "_etcd-client._tcp.example.com"),
        ([srv("n1", 2379, "etcd-client-ssl")], "_etcd-client-ssl._tcp.example.com"),
    ],
)
def test_optional_records_for_clients_only_cause_a_warning(client_records: list[SrvRecord], record: str) -> None:
    request = SrvRequest(DOMAIN, 53, 1, 0, expected=(member("n1", client_port=2379),), require_client_records=False)
    observed = domain([srv("n1"), *client_records], HOSTS)
    result = check_domain(request, observed)
    assert (result["ok"], result["missing"], result["wrong_port"], result["wrong_scheme"]) == (True, [], [], [])
    assert [record in warning for warning in result.get("warnings", ())] == [True] * bool(record)
    assert check_domain(dataclasses.replace(request, require_client_records=True), observed)["ok"] == (not record)


def test_records_for_clients_are_not_called_missing_without_an_answer() -> None:
    request = SrvRequest(DOMAIN, 53, 1, 0, expected=(member("n1", client_port=2379),), require_client_records=False)
    failing = dataclasses.replace(ANSWERS, problem="returned SERVFAIL")
    assert "warnings" not in check_domain(request, domain([srv("n1")], HOSTS, resolvers=(failing,)))


def test_members_may_share_a_host() -> None:
    records = [srv("n1", 2380), srv("n1", 2390)]
    both = [Expected("a", "n1.example.com", 2380), Expected("b", "n1.example.com", 2390)]
    assert DomainCheck(domain(records, HOSTS), both).problems == []
    moved = DomainCheck(domain([srv("n1", 2380), srv("n1", 2400)], HOSTS), both)
    assert moved.problems == ["b has port 2400 in _etcd-server._tcp.example.com instead of 2390."]


def test_the_spelling_of_servers_counts() -> None:
    """IDs are drawn from it; nothing follows from that of clients."""
    records = [srv("N1", 2380), srv("N1", 2379, "etcd-client")]
    verdict = DomainCheck(domain(records, HOSTS), [Expected("a", "n1.example.com", 2380, client_port=2379)])
    (problem,) = verdict.problems
    assert mentions(problem, "N1.example.com", "n1.example.com")


@pytest.mark.parametrize(
    ("dns", "system", "own", "wrong"),
    [
        pytest.param("192.0.2.1", "127.0.1.1", "n1", [], id="debian"),
        pytest.param("192.0.2.9", "127.0.1.1", "n1", ["n1"], id="debian, wrong in DNS"),
        pytest.param("192.0.2.1", "127.0.1.1", "n2", ["n1"], id="another's"),
        pytest.param("192.0.2.1", "192.0.2.9", "n1", ["n1"], id="no loopback"),
    ],
)
def test_a_host_may_have_its_own_name_for_itself(dns: str, system: str, own: str, wrong: list[str]) -> None:
    expected = [Expected("n1", "n1.example.com", addresses=("192.0.2.1",)), Expected("n2", "n2.example.com")]
    hosts = [host("n1", dns, system=[system]), host("n2", "192.0.2.2")]
    me = AdvertisedHost(f"http://{own}.example.com:2380", (system if own == "n1" else "192.0.2.2",))
    verdict = DomainCheck(domain([srv("n1"), srv("n2")], hosts), expected, me)
    assert list(verdict.wrong_addresses) == wrong
    assert verdict.ok == (not wrong)


def test_a_target_that_does_not_resolve_has_no_peer_url() -> None:
    verdict = DomainCheck(domain(RECORDS, HOSTS[:2]))
    assert verdict.peer_urls == ["http://n1.example.com:2380", "http://n2.example.com:2380"]


def test_the_hosts_own_view_counts() -> None:
    """DNS knows n3, this host does not; DNS does not know n2, this host does."""
    hosts = [HOSTS[0], host("n2", system=["192.0.2.2"]), host("n3", "192.0.2.3", system=())]
    verdict = DomainCheck(domain(RECORDS, hosts))
    assert verdict.peer_urls == ["http://n1.example.com:2380", "http://n2.example.com:2380"]
    assert verdict.unresolved == ["n3.example.com"]
    assert [mentions(note, "n2.example.com", "192.0.2.2") for note in verdict.notes] == [True]


@pytest.mark.parametrize(
    ("observed", "values"),
    [
        (host("n1", "192.0.2.1", system=["127.0.1.1"]), ("127.0.1.1", "192.0.2.1", "/etc/hosts")),
        (host("n1", "192.0.2.1", aliases=("real.example.com",)), ("real.example.com",)),
        (host("n1", "192.0.2.1", "192.0.2.11", "2001:db8::1"), ("192.0.2.1, 192.0.2.11.",)),
    ],
)
def test_harmless_irregularities_are_notes(observed: ResolvedHost, values: t.Sequence[str]) -> None:
    verdict = DomainCheck(domain(RECORDS, [observed, *HOSTS[1:]]), THREE)
    assert verdict.ok
    assert [mentions(note, "n1.example.com", *values) for note in verdict.notes] == [True]


@pytest.mark.parametrize(
    ("url", "addresses", "reported"),
    [
        ("http://192.0.2.9:2380", ["192.0.2.9"], ("http://192.0.2.9:2380", "192.0.2.9", "2380")),
        ("http://n1.example.com:2390", ["192.0.2.1"], ("2390", "n1.example.com", "192.0.2.1", "2380")),
        ("http://n1.example.com:2380", ["127.0.1.1"], ("127.0.1.1", "2380")),
        ("https://192.0.2.1:2380", ["192.0.2.1"], ("_etcd-server._tcp.example.com", "http")),
        ("http://n9.example.com:2380", [], ("n9.example.com", "resolve")),
        ("http://n3.example.com:2380", ["2001:db8::3"], ("n3.example.com", "192.0.2.3", "2380")),
    ],
)
def test_a_member_that_would_not_find_itself_is_a_problem(
    url: str, addresses: t.Sequence[str], reported: t.Sequence[str]
) -> None:
    verdict = DomainCheck(WELL, THREE, AdvertisedHost(url, tuple(addresses)))
    (problem,) = verdict.problems
    assert mentions(problem, *reported)
    assert verdict.own_peer_url == ""


def test_the_own_name_may_resolve_to_loopback_if_the_record_does_too() -> None:
    hosts = [host("n1", "192.0.2.1", system=["127.0.1.1"]), *HOSTS[1:]]
    verdict = DomainCheck(domain(RECORDS, hosts), THREE, AdvertisedHost("http://n1.example.com:2380", ("127.0.1.1",)))
    assert verdict.ok
    assert verdict.own_peer_url == "http://n1.example.com:2380"


def test_a_silent_resolver_is_named() -> None:
    silent = ObservedResolver("192.0.2.54", 5353, answered=False, problem="no answer within 5 s")
    verdict = DomainCheck(dataclasses.replace(WELL, resolvers=(silent, ANSWERS)), THREE)
    assert verdict.ok
    assert [mentions(note, "192.0.2.54", "5353", silent.problem) for note in verdict.notes] == [True]
    verdict = DomainCheck(domain([], [], resolvers=(silent,)))
    assert [mentions(problem, "192.0.2.54", "5353") for problem in verdict.problems] == [True]


def test_why_there_is_no_record() -> None:
    refuses = ObservedResolver("192.0.2.54", 53, answered=True, problem="answers REFUSED for x")
    verdict = DomainCheck(domain([], [], resolvers=(refuses,)))
    (problem,) = verdict.problems
    assert problem.endswith("(192.0.2.54: answers REFUSED for x).")


def test_a_missing_resolver_is_a_problem() -> None:
    verdict = DomainCheck(domain([], [], resolvers=()))
    assert ["/etc/resolv.conf" in problem for problem in verdict.problems] == [True]


def test_resolvers_that_differ_are_a_fault() -> None:
    verdict = DomainCheck(dataclasses.replace(WELL, differences=("Resolver b differs.",)), THREE)
    assert verdict.problems == ["Resolver b differs."]


def test_a_fallback_that_differs_is_noted() -> None:
    verdict = DomainCheck(dataclasses.replace(WELL, differences=("Resolver b differs.",), in_order=True), THREE)
    assert verdict.ok
    assert [note.startswith("Resolver b differs.") for note in verdict.notes] == [True]


def test_a_service_name_selects_the_records() -> None:
    records = (srv("n1", service="etcd-server-dev"), srv("n1", 2379, "etcd-client-ssl-dev"), srv("n2"))
    observed = ObservedDomain(DOMAIN, "dev", records, tuple(HOSTS), (ANSWERS,))
    verdict = DomainCheck(observed)
    assert verdict.peer_urls == ["http://n1.example.com:2380"]
    assert verdict.client_urls == ["https://n1.example.com:2379"]


@pytest.mark.parametrize(
    ("addresses", "taken"),
    [((), ""), (("2001:db8::1",), "2001:db8::1"), (("2001:db8::1", "192.0.2.2", "192.0.2.1"), "192.0.2.2")],
)
def test_the_preferred_address_is_the_one_that_etcd_uses(addresses: tuple[str, ...], taken: str) -> None:
    assert preferred_address(addresses) == taken


def test_a_peer_url_is_split_into_scheme_host_and_port() -> None:
    assert split_url("https://[2001:db8::1]:2380") == ("https", "2001:db8::1", 2380)


@pytest.mark.parametrize("url", ["n1", "http://n1", "ftp://n1:2380", "http://:2380", "http://n1:x", "http://[::1:2380"])
def test_an_invalid_peer_url_is_refused(url: str) -> None:
    with pytest.raises(InvalidInput, match=f"^{re.escape(url)} "):
        split_url(url)
    tried(
        lambda: split_url(url),
        lambda: split_url("https://n1:2380"),
        lambda: split_url("http://n1:2380"),
        mentions=["https://HOST:PORT", "http://HOST:PORT"],
    )
