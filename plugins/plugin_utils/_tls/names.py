# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Decide which names the CA signs for a member. This module does no I/O.

    source                                       is signed
    the inventory                                always
    an IP address that the host reports          always, because etcd checks the source address of peers
    a host name that the host reports            by a CA that the collection made for this cluster; never a wildcard
    the host's current certificate               if its signature verifies against a known CA

Other systems may trust a CA that the collection did not make, such as a company's CA. Such a CA signs a reported host
name only if the inventory has that name, and keeps names only from a certificate that was issued for this host.
"""

from __future__ import annotations

import dataclasses
import typing as t

from ...module_utils._core.address import addresses_overlap, certificate_name, is_loopback, parse_ip, url_host
from ...module_utils._core.model import ObservedHost
from .._desired.variables import MemberSpec, ObservedHosts, Specs, certificate_directory, str_list
from . import certificates
from .directory import Trusts
from .evidence import majority_cas, trusted_files, verified_names
from .source_addresses import peer_source_addresses

if t.TYPE_CHECKING:
    from cryptography import x509

_LOOPBACK = frozenset({"localhost", "127.0.0.1", "::1"})


@dataclasses.dataclass(frozen=True)
class Names:
    """The subject alternative names for the certificates of one member.

    :ivar required: a certificate is replaced if it lacks any of these names.
    :ivar signed: the names that a new certificate gets.
    :ivar added: the signed names that the member's certificates do not have yet, except for loopback.
    :ivar unconfirmed: the names that only the host reports, and that are not signed.
    """

    required: frozenset[str]
    signed: frozenset[str]
    added: frozenset[str]
    unconfirmed: frozenset[str]

    def describe(self) -> list[str]:
        """Return the plan's phrases about new certificates, if any: ``adds the names a, b`` and ``omits c, ...``."""
        added = [f"adds the names {', '.join(sorted(self.added))}"] if self.added else []
        omitted = f"omits {', '.join(sorted(self.unconfirmed))}, which etcd_tls_names does not have"
        return [*added, omitted] if self.unconfirmed else added


def certificate_names(specs: Specs, observed: ObservedHosts, trusts: Trusts) -> dict[str, Names]:
    """Return the ``Names`` for the certificates that the CAs in ``trusts`` will sign, by inventory host."""
    known = _known_cas(specs, observed, trusts)
    is_dedicated = all(certificates.is_generated(trust.authority) for trust in trusts.values())
    # The default of etcd_address is the IP address of the default route, as the host reports it.
    addresses = {
        spec.host: spec.address
        for spec in specs
        if parse_ip(spec.address) is not None or spec.address != observed[spec.host].system.default_address
    }
    peers = [spec.address if parse_ip(spec.address) else observed[spec.host].system.default_address for spec in specs]
    return {
        spec.host: _member_names(spec, observed[spec.host], addresses, peers, known, is_dedicated=is_dedicated)
        for spec in specs
    }


def _known_cas(specs: Specs, observed: ObservedHosts, trusts: Trusts) -> list[x509.Certificate]:
    """Return the CAs that may have signed the members' current certificates.

    These are the current and previous CAs in ``trusts``, plus the CAs that most members trust and that are in no bundle
    of ``trusts``. Members still trust the previous CA in the run after it was removed from the directory, which may be
    the run that replaces their certificates. The CAs in ``accepted/`` are in a bundle, so they are excluded: they sign
    for clients only.
    """
    own = [authority for trust in trusts.values() for authority in (trust.authority, *trust.previous)]
    in_directory = {authority for trust in trusts.values() for authority in certificates.read_certificates(trust.text)}
    agreed = [authority for files in trusted_files(specs, observed).values() for authority in majority_cas(files)]
    return [*own, *(authority for authority in agreed if authority not in in_directory)]


def _member_names(
    spec: MemberSpec,
    observed: ObservedHost,
    addresses: t.Mapping[str, str],
    peers: t.Sequence[str],
    known: t.Sequence[x509.Certificate],
    *,
    is_dedicated: bool,
) -> Names:
    """Return the ``Names`` for one member's certificates: which names are required, signed, added and omitted.

    :param addresses: ``etcd_address`` of each host for which that value can be trusted: an IP address, or a name other
        than the default address that the host reports.
    :param peers: an IP address of each member.
    :param known: the CAs that may have signed the member's current certificates.
    :param is_dedicated: whether the collection generated the signing CAs for this cluster.
    """
    system, address = observed.system, addresses.get(spec.host, "")
    # With discovery, a host may run a proxy for the members.
    configured = {address, *_LOOPBACK, *spec.tls_names, *(addresses.values() if spec.discovery_size else ())}
    configured |= {spec.dns_domain} if spec.bootstrap == "dns" else set()
    advertised = [url.strip() for url in str_list(spec.settings.get("advertise-client-urls"))]
    configured |= {url_host(url) for url in advertised if url.startswith("https:")}
    own_names = {name for name in _normalize_names([address, spec.reached_at, spec.host]) if not is_loopback(name)}

    def kept_from(text: str) -> frozenset[str]:
        """Return the names of an existing certificate that a new certificate may keep."""
        names = verified_names(text, known)
        return names if is_dedicated or not own_names.isdisjoint(names) else frozenset()

    presented = next((file.text for file in observed.certificates if "cert-file" in file.settings), "")
    kept = _normalize_names(kept_from(presented))
    confirmed = {*kept, *_normalize_names([*configured, spec.name]), *own_names}
    confirmed |= {name.partition(".")[0] for name in own_names if parse_ip(name) is None}

    def is_signed(name: str) -> bool:
        """Return whether a reported name may be signed."""
        return name in confirmed or parse_ip(name) is not None or (is_dedicated and not name.startswith("*"))

    ips = [ip for ip in system.addresses if parse_ip(ip) is not None]
    listening = [
        ip
        for ip in ips
        if ip not in system.temporary and spec.listen_address and addresses_overlap(spec.listen_address, ip)
    ]
    # While a member that is down is still listed with its previous address, its peers connect to it there.
    listed = _normalize_names(map(url_host, observed.data.peer_urls.get(observed.data.member_id, ())))
    reported = listed | _normalize_names([system.hostname])

    required = _normalize_names(
        [*configured, *listening, *peer_source_addresses(observed, peers), *filter(is_signed, listed)]
    )
    signed = required | kept | _normalize_names([spec.reached_at, *ips, *filter(is_signed, reported)])
    texts = {file.path: file.text for file in observed.certificates}
    directory = certificate_directory(spec.config_dir)
    server, peer = (kept_from(texts.get(f"{directory}/{leaf}.crt", "")) for leaf in ("server", "peer"))
    return Names(
        required, signed, signed - (server & peer) - _LOOPBACK, (reported | _claimed_names(presented)) - signed
    )


def _claimed_names(text: str) -> frozenset[str]:
    """Return the subject alternative names of the first certificate in a PEM string, without verifying it.

    The set is empty if the string cannot be parsed.
    """
    try:
        return _normalize_names(certificates.subject_alt_names(certificates.read_certificates(text)[0]))
    except ValueError:
        return frozenset()


def _normalize_names(names: t.Iterable[str]) -> frozenset[str]:
    """Convert host names and IP addresses with ``certificate_name``, and drop the invalid names."""
    return frozenset(filter(None, map(certificate_name, names)))
