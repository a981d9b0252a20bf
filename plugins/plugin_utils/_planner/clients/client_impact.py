# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Warn of the connected clients that a plan affects, and say what they will need. This module does no I/O."""

from __future__ import annotations

import dataclasses
import itertools
import typing as t

from ....module_utils._cluster.quorum import listed_members
from ....module_utils._core.address import addresses_overlap, is_loopback, parse_ip, split_http_url, url_host
from ....module_utils._core.model import Desired, ObservedHost
from ....module_utils._core.settings.listen_addresses import listen_addresses
from ....module_utils._core.settings.server_settings import CLIENT_SIDE, ServerSettings
from ..plan import CONVERGE, DESTROY, RESTORE, SWITCHOVER, Plan, Step
from .connected import (
    Client,
    NameAddresses,
    count_unlisted,
    describe_all_clients,
    describe_clients,
    list_clients,
    name_no_addresses,
)

_LISTEN = "ETCD_LISTEN_CLIENT_URLS"
_TOKEN = "ETCD_AUTH_TOKEN"
_DEFAULT_URL = "http://localhost:2379"
_NEEDS_LOGIN = "They have to log in again, which most client libraries do by themselves"


@dataclasses.dataclass(frozen=True)
class Circumstances:
    """Facts that affect clients, but that the steps of a plan do not contain.

    :param has_users: whether the cluster requires authentication.
    :param new_ca_path: the file of the new CA for clients, if this plan introduces a new CA.
    :param dropped_ca: the common names of the CAs whose client certificates the members stop accepting.
    """

    has_users: bool = False
    new_ca_path: str = ""
    dropped_ca: str = ""


class _Effect(t.NamedTuple):
    """What a plan does to the clients of a member, and what these clients need."""

    cause: str
    need: str


# A replica only asks the servers in the key /sync before it promotes itself, and no lease ends that key.
_RESTORED_PATRONI_KEYS = _Effect(
    "the restore also takes back Patroni's configuration, its pause and its list of synchronous standbys",
    "With synchronous_mode, stop Patroni on the replicas before the restore, until the primary has the leader key",
)


def warn_of_affected_clients(
    plan: Plan,
    desired: t.Sequence[Desired],
    observed: t.Mapping[str, ObservedHost],
    circumstances: Circumstances,
    name_addresses: NameAddresses = name_no_addresses,
) -> list[str]:
    """Return a warning for each effect that the plan has on connected clients and on units that depend on etcd."""
    steps = [step for turn in plan.turns for step in turn.steps]
    if not steps:
        return []
    members = {member.host: member for member in desired}
    leaving = {step.host for step in steps if _stops_server_permanently(step)}
    urls = [
        url
        for member in desired
        if not member.stands_by and member.host not in (*leaving, *plan.proxies)
        for url in member.client_urls
    ]
    restarting = {step.host for step in steps if step.starts}
    cluster_effects = tuple(_find_cluster_effects(plan, circumstances, urls))
    affected: dict[_Effect, list[Client]] = {}
    for client in list_clients(observed):
        host = client.member_host
        effects = list(cluster_effects)
        if plan.kind == RESTORE and "patroni" in client.application.lower():
            effects.append(_RESTORED_PATRONI_KEYS)
        if host in leaving and plan.kind != DESTROY:
            effects.append(_Effect(f"the member on {host} stops serving", _describe_needed_urls(urls)))
        elif host in restarting and host in members:
            effects += _find_restart_effects(client, members[host], observed[host], circumstances, urls)
        for effect in effects:
            affected.setdefault(effect, []).append(client)
    warnings = []
    for effect, clients in affected.items():
        unlisted = count_unlisted(observed[client.member_host] for client in clients)
        names = describe_clients(clients, name_addresses, unlisted=unlisted)
        warnings.append(f"{effect.cause}. Connected clients: {names}. {effect.need}")
    return [*warnings, *_warn_of_dependents(observed, restarting, leaving)]


def note_new_endpoints(plan: Plan, desired: t.Sequence[Desired], observed: t.Mapping[str, ObservedHost]) -> list[str]:
    """Return a note with all client URLs if the plan adds, removes or moves members, even if no client is connected.

    The clients of a dead member have no connection that could show them.
    """
    steps = [step for turn in plan.turns for step in turn.steps]
    changes_members = plan.kind == CONVERGE and any(step.add or step.remove for step in steps)
    starting = {step.host for step in steps if step.action == "start"}
    if not changes_members and not any(_has_moved(own, observed[own.host]) for own in desired if own.host in starting):
        return []
    leaving = {step.host for step in steps if _stops_server_permanently(step)} - {
        step.host for step in steps if step.add
    }
    staying = [member for member in desired if member.host not in (*leaving, *plan.proxies)]
    members = listed_members(observed.values(), with_quorum=True)
    known_ids = {*(step.remove for step in steps), *(observed[member.host].member_id for member in staying)}
    known_names = {member.name for member in staying}
    unobserved = [member for member in members if member.id not in known_ids and member.name not in known_names]
    url_lists = [member.client_urls for member in staying] + [member.client_urls for member in unobserved]
    urls = dict.fromkeys(itertools.chain(*url_lists))
    if urls.keys() == {url for member in members for url in member.client_urls}:
        return []
    return [f"the members change, so applications and monitoring need the new endpoints: {', '.join(urls)}"]


def _has_moved(desired: Desired, observed: ObservedHost) -> bool:
    """Return whether a host has the data of a member that has published other client URLs."""
    kept = observed.internal.unconfigured_data
    return kept is not None and bool(kept.client_urls) and set(kept.client_urls) != set(desired.client_urls)


def _stops_server_permanently(step: Step) -> bool:
    """Return whether a step stops its host's server, and does not start the server again."""
    return step.has_action(DESTROY, "stop") or (step.action == "remove" and step.decommission)


def _find_cluster_effects(plan: Plan, circumstances: Circumstances, urls: t.Sequence[str]) -> t.Iterator[_Effect]:
    """Yield the effects on every client: of a destruction, switchover or restore, and of a new or dropped CA.

    :param urls: the client URLs that remain, which the effect of a switchover offers.
    """
    if plan.kind == DESTROY:
        yield _Effect("the cluster is destroyed", "They need another cluster")
    elif plan.kind == SWITCHOVER:
        yield _Effect("the members of the present data center stop serving", _describe_needed_urls(urls))
    elif plan.kind == RESTORE:
        yield _Effect(
            "the restore replaces all keys, and ends all connections, watches and logins",
            "They have to connect again and read their keys again. Restart clients that cache keys",
        )
    if circumstances.new_ca_path:
        yield _Effect(
            "the CA for clients is replaced",
            f"Before you remove previous-ca.crt, they need {circumstances.new_ca_path} and a new client certificate",
        )
    if circumstances.dropped_ca:
        yield _Effect(
            f"the members stop trusting the CA {circumstances.dropped_ca}",
            "A client that still has a certificate of that CA needs a new certificate and the present ca.crt",
        )


def _find_restart_effects(
    client: Client, desired: Desired, observed: ObservedHost, circumstances: Circumstances, urls: t.Sequence[str]
) -> t.Iterator[_Effect]:
    """Yield at most two effects that the restart of a member with its desired settings has on a client of that member.

    :param urls: the client URLs that remain, which an effect offers.
    """
    before, after = observed.running, desired.environment
    schemes = _list_schemes(before, client.server_port)
    dropped_schemes = schemes - _list_schemes(after, client.server_port)
    if not is_served(client.server_address, client.server_port, desired):
        yield _Effect("an address or port that clients use is closed", _describe_needed_urls(urls))
    elif dropped_schemes == {"http"}:
        yield _Effect("connections without TLS are no longer accepted", "They need TLS and a client certificate")
    elif dropped_schemes == {"https"}:
        yield _Effect("connections with TLS are no longer accepted", _describe_needed_urls(urls))
    elif (
        "https" in schemes
        and ServerSettings(after).requires_certificates(CLIENT_SIDE)
        and not ServerSettings(before).requires_certificates(CLIENT_SIDE)
    ):
        yield _Effect("a client certificate becomes mandatory", "They need a certificate of the trusted CA")
    if circumstances.has_users and before.get(_TOKEN, "simple") != after.get(_TOKEN, "simple"):
        yield _Effect("auth-token changes, which can invalidate all tokens", _NEEDS_LOGIN)
    elif circumstances.has_users and not uses_web_tokens(before):
        yield _Effect("a member forgets its simple tokens when it restarts", _NEEDS_LOGIN)


def is_served(address: str, port: int, desired: Desired) -> bool:
    """Return whether the desired server may accept clients at an IP address and port.

    The result is true in case of doubt: if the address is empty, or if the server listens on that port at a host name.
    """
    settings = {name: urls for name, urls in desired.environment.items() if name.startswith("ETCD_LISTEN_CLIENT")}
    return not address or any(
        port == listen_port and (addresses_overlap(host, address) or host == "0.0.0.0" or _is_name(host))
        for host, listen_port in listen_addresses(desired.unit, settings or {_LISTEN: _DEFAULT_URL})
    )


def _is_name(host: str) -> bool:
    """Return whether a host is neither an IP address nor a loopback name, and so counts as a DNS name."""
    return parse_ip(host) is None and not is_loopback(host)


def _list_schemes(settings: t.Mapping[str, str], port: int) -> set[str]:
    """Return the schemes (``http``, ``https``) of the client URLs on which a server listens at this port."""
    urls = [split_http_url(url) for url in ServerSettings(settings).listen_urls(CLIENT_SIDE)]
    return {url.scheme for url in urls if url is not None and url.port == port}


def uses_web_tokens(settings: t.Mapping[str, str]) -> bool:
    """Return whether a server with these settings issues JSON web tokens (JWT) instead of simple tokens."""
    return settings.get(_TOKEN, "").startswith("jwt")


def _describe_needed_urls(urls: t.Sequence[str]) -> str:
    """Return "They need URL1, URL2" or, without ``urls``, "They need the URLs of the remaining members"."""
    return f"They need {', '.join(dict.fromkeys(urls))}" if urls else "They need the URLs of the remaining members"


def _warn_of_dependents(
    observed: t.Mapping[str, ObservedHost], restarting: t.Container[str], leaving: t.Container[str]
) -> t.Iterator[str]:
    """Yield up to two warnings that name the systemd units that stop together with etcd."""
    for hosts, outcome in ((restarting, "They are started again with etcd"), (leaving, "They stay stopped")):
        units = [
            Client(unit, host, host, "", 0, 0)
            for host, each in observed.items()
            if host in hosts and each.clients is not None
            for unit in each.clients.dependents
        ]
        if units:
            names = describe_clients(units, name_no_addresses)
            yield f"systemd stops the units that depend on etcd: {names}. {outcome}"


def warn_of_dead_urls(desired: t.Iterable[Desired], observed: t.Mapping[str, ObservedHost]) -> t.Iterator[str]:
    """Yield a warning for each advertised client URL at a member's own or loopback address where it does not listen.

    An address that the host does not have may be forwarded to the member, and is not reported.
    """
    for member in desired:
        addresses = observed[member.host].system.addresses
        for url in () if member.stands_by else member.client_urls:
            parts, host = split_http_url(url), url_host(url)
            address = "127.0.0.1" if parse_ip(host) is None and is_loopback(host) else host
            if parts is None or not parts.port or not (is_loopback(host) or address in addresses):
                continue
            if not is_served(address, parts.port, member):
                yield (
                    f"{member.host} advertises {url}, but does not listen there. Clients that read the member list "
                    "cannot connect: correct advertise-client-urls or listen-client-urls in its etcd_settings"
                )


def warn_of_changed_users(observed: t.Mapping[str, ObservedHost], name_addresses: NameAddresses) -> list[str]:
    """Return a list with the one warning for a change of users, roles or permissions, or an empty list.

    Every such change invalidates all JWTs, including the tokens of other users. Simple tokens stay valid.
    """
    names = describe_all_clients(observed, name_addresses)
    if names and any(uses_web_tokens(each.running) for each in observed.values()):
        warning = (
            f"A change of users or roles invalidates every JWT. Connected clients: {names}. They have to log in again. "
            'A client that only logs "revision of auth store is old" recovers when its token expires or it restarts.'
        )
        return [warning]
    return []
