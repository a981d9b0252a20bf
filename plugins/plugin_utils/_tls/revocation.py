# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which client certificates a cluster revokes, and which hosts need a new list. This module does no I/O.

The list only grows: it is the union of ``etcd_revoked_certificates``, the CA directory's record and the hosts' lists.
Its path never changes, so only the first revocation changes a setting.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._cluster.quorum import listed_members
from ...module_utils._core.errors import Problem
from ...module_utils._core.formats.certificate import SERIAL_NUMBER_LIMIT
from ...module_utils._core.model import ObservedHost
from ...module_utils._core.settings.certificate_names import REVOCATION_LIST
from ...module_utils._core.settings.exposure import list_open_client_urls
from ...module_utils._core.settings.server_settings import CLIENT_SIDE, ServerSettings
from ...module_utils._core.version import Version
from .._desired.member import desired_member
from .._desired.releases.etcd_releases import SERIOUS_BUGS
from .._desired.serial_numbers import format_serial_number
from .._desired.tls import server_environment
from .._desired.variables import MemberSpec, ObservedHosts, Specs, certificate_directory
from .._planner.refusals import make_refusal
from . import certificates
from .cluster import LEAVES, NeededCertificates
from .directory import CLIENTS, PEERS
from .revocation_texts import name_certificates
from .secure import Secured

if t.TYPE_CHECKING:
    from cryptography import x509


def read_host_revocations(host: ObservedHost) -> frozenset[str]:
    """Return the serial numbers in the collection's list on a host."""
    observed = host.internal.revocation_list
    return _convert_serial_numbers(observed.serial_numbers if observed else ())


def _convert_serial_numbers(hexadecimal: t.Iterable[str]) -> frozenset[str]:
    return format_serial_numbers(int(text, 16) for text in hexadecimal)


def format_serial_numbers(numbers: t.Iterable[int]) -> frozenset[str]:
    """Format the serial numbers in a host's list, without the numbers that no new list can have."""
    return frozenset(format_serial_number(number) for number in numbers if 0 < number < SERIAL_NUMBER_LIMIT)


def _names_list(environment: t.Mapping[str, str]) -> bool:
    """Return whether a server's settings name the collection's list, which is next to the CA file."""
    settings = ServerSettings(environment)
    directory = settings.value(CLIENT_SIDE.trusted_ca).rpartition("/")[0]
    return settings.value(CLIENT_SIDE.revocation_list) == f"{directory}/{REVOCATION_LIST}"


def runs_proxy_with_tls(host: ObservedHost) -> bool:
    """Return whether a host runs a proxy that checks the certificates of clients in place of a member."""
    return host.process is None and _has_proxy_with_tls(host)


def read_revocations_of_own_proxy(host: ObservedHost) -> frozenset[str] | None:
    """Return what a proxy next to a member rejects, or ``None`` if that is unknown or there is no such proxy.

    Only the user's own play runs a proxy there, and a run only observes that proxy under its default name.
    """
    loaded = host.internal.revocations_in_proxy
    if loaded is None or host.process is None or not _has_proxy_with_tls(host):
        return None
    return _convert_serial_numbers(loaded)


def _has_proxy_with_tls(host: ObservedHost) -> bool:
    return host.proxy is not None and host.proxy.running and host.proxy.settings.get("TLS") == "on"


def list_enforced_revocations(hosts: t.Iterable[ObservedHost]) -> frozenset[str]:
    """Return the serial numbers that all of these members and proxies reject."""
    lists = [_read_enforced_revocations(host) for host in hosts]
    return frozenset.intersection(*lists) if lists else frozenset()


def _read_enforced_revocations(host: ObservedHost) -> frozenset[str]:
    """Return the serial numbers that a host rejects. Unlike a member, a proxy only sees a new list after a restart."""
    if runs_proxy_with_tls(host):
        loaded = host.internal.revocations_in_proxy
        return read_host_revocations(host) if loaded is None else _convert_serial_numbers(loaded)
    return read_host_revocations(host) if _names_list(server_environment(host)) else frozenset()


def list_hosts_revocations(observed: ObservedHosts) -> frozenset[str]:
    """Return the serial numbers that any host has in its list."""
    return frozenset().union(*map(read_host_revocations, observed.values()))


def check_list_takes_effect(specs: Specs) -> t.Iterator[Problem]:
    """Return a refusal for each member that would still serve the holder of a revoked certificate."""
    return filter(None, (_check_member(spec) for spec in specs if not spec.is_leaving))


def _check_member(spec: MemberSpec) -> Problem | None:
    if CLIENT_SIDE.revocation_list in spec.settings:
        return make_refusal("revocation-ineffective/own-list", spec.host)
    if not spec.connections.files:
        return make_refusal("revocation-ineffective/unmanaged", spec.host)
    environment = desired_member(spec).environment
    if list_open_client_urls(environment):
        return make_refusal("revocation-ineffective/plain", spec.host)
    if ignores_list_for_grpc(Version.parse_or_none(spec.version), environment):
        return make_refusal("revocation-ineffective/ignored", spec.host)
    return None


def ignores_list_for_grpc(version: Version | None, environment: t.Mapping[str, str]) -> bool:
    """Return whether a server of this release, with these settings, serves gRPC to revoked certificates."""
    has_bug = version is not None and SERIOUS_BUGS["revocation-list-ignored"].affects(version)
    return has_bug and bool(ServerSettings(environment).urls("listen-client-http-urls"))


def name_shared_cas(client_cas: t.Sequence[x509.Certificate], peer_cas: t.Iterable[x509.Certificate]) -> str:
    """Return the names of the peer CAs that let clients in at the peer port, or an empty string.

    The peer port gets no list, because a missing ``peer-crl-file`` would make a member reject all its peers.
    """
    names = {
        ascii(authority.subject.rfc4514_string())
        for authority in peer_cas
        if certificates.accepts_certificates_of(authority, client_cas)
    }
    return " and ".join(sorted(names))


def check_peer_port(serial_numbers: t.Collection[str], secured: Secured) -> t.Iterator[Problem]:
    """Yield a refusal if the peer ports would still accept these certificates at the end of the run."""
    peers = secured.trusts[PEERS]
    retired = peers.previous if secured.may_drop_peer_ca else ()
    peer_cas = [authority for authority in certificates.read_certificates(peers.text) if authority not in retired]
    names = name_shared_cas(certificates.read_certificates(secured.trusts[CLIENTS].text), peer_cas)
    if names:
        code = "revocation-ineffective/adopted" if secured.replaces_unmanaged else "revocation-ineffective/peers"
        yield make_refusal(code, name_certificates(serial_numbers), ca=names)


def check_serial_numbers(
    serial_numbers: t.Collection[str], secured: Secured, observed: ObservedHosts, cross_signed: str
) -> t.Iterator[Problem]:
    """Yield a refusal for each serial number of a CA or a member.

    etcd checks every certificate in a client's chain, and members connect to each other's client ports.

    :param cross_signed: the PEM certificate of the current CA that the previous CA has signed, or an empty string.
    """
    texts = [cross_signed, *(trust.text for trust in secured.trusts.values())]
    authorities = [authority for text in texts for authority in certificates.readable_certificates(text)]
    for spec in secured.specs:
        for leaf in LEAVES:
            chain = certificates.readable_certificates(_read_leaf(spec, observed[spec.host], leaf))
            authorities += chain[1:]
            serial_number = certificates.serial_number_text(chain[0]) if chain else ""
            if serial_number in serial_numbers and not spec.is_leaving:
                yield make_refusal("certificate-not-revocable/member", serial_number, owner=spec.host)
    for authority in authorities:
        serial_number = certificates.serial_number_text(authority)
        if serial_number in serial_numbers:
            name = ascii(authority.subject.rfc4514_string())
            yield make_refusal("certificate-not-revocable/ca", serial_number, owner=name)


def _read_leaf(spec: MemberSpec, host: ObservedHost, leaf: str) -> str:
    path = f"{certificate_directory(spec.config_dir)}/{leaf}.crt"
    return host.find_certificate_text(path)


def with_revocation_list(secured: Secured, observed: ObservedHosts, revoked: frozenset[str]) -> Secured:
    """Return the TLS plan with the setting for the list, and with the hosts whose lists must be written.

    A member that names the list keeps that setting even if no serial number is known.
    """
    is_in_use = any(_names_list(server_environment(host)) for host in observed.values())
    if not secured.trusts or not (revoked or is_in_use):
        return secured
    specs = tuple(
        dataclasses.replace(spec, connections=dataclasses.replace(spec.connections, has_revocation_list=True))
        for spec in secured.specs
    )
    needed = secured.needed
    for spec in specs:
        needed = _with_host_list(needed, spec.host, observed[spec.host], revoked)
        needed = _with_unrevoked_certificate(needed, spec, observed[spec.host], revoked)
    return dataclasses.replace(secured, specs=specs, needed=needed, revoked=revoked)


def _with_host_list(
    needed: NeededCertificates, name: str, host: ObservedHost, revoked: frozenset[str]
) -> NeededCertificates:
    """Add a host's list to the needed changes, if it is missing, damaged or incomplete."""
    present, added = host.internal.revocation_list, sorted(revoked - read_host_revocations(host))
    is_usable = present is not None and present.is_usable
    if is_usable and not added:
        return needed
    is_broken = not is_usable and _names_list(server_environment(host))  # the server rejects every client
    reason = "repairs the revocation list" if is_broken else f"adds {name_certificates(added)} to the revocation list"
    return dataclasses.replace(
        _with_reason(needed, name, reason),
        revocation_lists={**needed.revocation_lists, name: tuple(sorted(revoked))},
        expired=needed.expired or is_broken,
        # The next plan restarts the processes that may have connections from before the revocation.
        unfinished=needed.unfinished or _names_list(host.running),
    )


def _with_unrevoked_certificate(
    needed: NeededCertificates, spec: MemberSpec, host: ObservedHost, revoked: frozenset[str]
) -> NeededCertificates:
    """Add a new key and certificate for a member whose certificate was revoked while no run could see the member."""
    own = certificates.readable_certificates(_read_leaf(spec, host, "server"))[:1]
    if spec.is_leaving or not own or certificates.serial_number_text(own[0]) not in revoked:
        return needed

    def with_server(leaves: t.Mapping[str, tuple[str, ...]]) -> dict[str, tuple[str, ...]]:
        return {**leaves, spec.host: tuple(dict.fromkeys([*leaves.get(spec.host, ()), "server"]))}

    return dataclasses.replace(
        _with_reason(needed, spec.host, "server.crt is revoked, and is replaced with its key"),
        leaves=with_server(needed.leaves),
        new_keys=with_server(needed.new_keys),
        expired=needed.expired or bool(host.running),
    )


def _with_reason(needed: NeededCertificates, host: str, reason: str) -> NeededCertificates:
    return dataclasses.replace(
        needed,
        leaves={host: (), **needed.leaves},
        reasons={**needed.reasons, host: "; ".join(filter(None, [needed.reasons.get(host), reason]))},
    )


def note_open_connections(secured: Secured, observed: ObservedHosts, *, complete: bool) -> t.Iterator[str]:
    """Yield where the holder of a certificate that this plan revokes still has access."""
    running = [host for host in secured.needed.revocation_lists if _names_list(observed[host].running)]
    voters = [member.id for member in listed_members(observed.values()) if not member.is_learner]
    if len(running) == 1 and voters == [observed[running[0]].member_id]:
        yield f"etcd only checks new connections against the list, so writes then stop while {running[0]} restarts"
    elif running:
        yield (
            f"etcd only checks new connections against the list, so {', '.join(running)} will then restart, one at a "
            "time and as far as the quorum allows"
        )
    if secured.needed.revocation_lists and not complete:
        yield "members that this run cannot reach accept the revoked certificates until a later run reaches them"
