# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find out why members would reject a certificate or a CA.

etcd verifies certificates with Go's library, and the modules on the hosts use OpenSSL. Both are stricter than
``cryptography``, which reads the certificates on the controller. This module does no I/O.
"""

from __future__ import annotations

import contextlib
import ipaddress
import typing as t
import warnings

from ...module_utils._core.address import parse_ip

with contextlib.suppress(ImportError):  # see the same import in certificates.py
    from cryptography import x509
    from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
    from cryptography.x509.oid import ExtendedKeyUsageOID, ExtensionOID

    MEMBER_USAGES = {ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH}
    _KNOWN_TO_GO = {
        ExtensionOID.BASIC_CONSTRAINTS,
        ExtensionOID.CERTIFICATE_POLICIES,
        ExtensionOID.CRL_DISTRIBUTION_POINTS,
        ExtensionOID.EXTENDED_KEY_USAGE,
        ExtensionOID.INHIBIT_ANY_POLICY,
        ExtensionOID.KEY_USAGE,
        ExtensionOID.POLICY_CONSTRAINTS,
        ExtensionOID.POLICY_MAPPINGS,
    }
    # etcd cannot read a certificate that marks one of these extensions as critical.
    _NEVER_CRITICAL = {
        ExtensionOID.AUTHORITY_INFORMATION_ACCESS,
        ExtensionOID.AUTHORITY_KEY_IDENTIFIER,
        ExtensionOID.SUBJECT_KEY_IDENTIFIER,
    }
    _NAMES_KNOWN_TO_GO = (x509.DNSName, x509.IPAddress, x509.RFC822Name, x509.UniformResourceIdentifier)

_CURVES = ("secp224r1", "secp256r1", "secp384r1", "secp521r1")
_MIN_RSA_KEY_BITS = 2048  # required by OpenSSL's security level 2, which distributions set
_RSA_PSS = "1.2.840.113549.1.1.10"
LACKS_CLIENT_USAGE = "is not valid for both a server and a client (extended key usage), and a member is both"
_BROKEN_DIGESTS = ("md5", "sha1")

E = t.TypeVar("E", bound="x509.ExtensionType")


@contextlib.contextmanager
def without_serial_number_warning() -> t.Iterator[None]:
    """Hide the warning of ``cryptography`` about a serial number that is not positive, as older kubeadm gives a CA."""
    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", "Parsed a (negative )?serial number")
        yield


def read_serial_number(certificate: x509.Certificate) -> int:
    """Return a certificate's serial number, without a warning if the number is not positive."""
    with without_serial_number_warning():
        return certificate.serial_number


def parsing_problem(certificate: x509.Certificate) -> str:
    """Return why etcd cannot parse this certificate, such as "its serial number is negative", or an empty string."""
    if read_serial_number(certificate) < 0:
        return "its serial number is negative"
    for extension in certificate.extensions:
        if extension.critical and extension.oid in _NEVER_CRITICAL:
            return f"its extension {_extension_name(extension)} is marked as critical"
        if isinstance(extension.value, x509.NameConstraints):
            uris = [name for name in _subtrees(extension.value) if isinstance(name, x509.UniformResourceIdentifier)]
            if any(parse_ip(uri.value) for uri in uris):
                return "its name constraints have an address in place of a URI's domain"
    return ""


def signing_problem(authority: x509.Certificate) -> str:
    """Return why members would reject certificates that this CA signs, such as "it has no name", or an empty string."""
    return parsing_problem(authority) or _extension_problem(authority) or _key_problem(authority)


def _extension_problem(authority: x509.Certificate) -> str:
    """Return why a CA's subject or extensions make it unusable, such as "it has no name", or an empty string."""
    usage, purposes = find_extension(authority, x509.KeyUsage), find_extension(authority, x509.ExtendedKeyUsage)
    if not authority.subject.rdns:
        return "it has no name"
    if usage is not None and not usage.key_cert_sign:
        return "its key usage does not include the signing of certificates"
    if purposes is not None and not set(purposes) >= MEMBER_USAGES:
        return "its extended key usage does not include both servers and clients, and a member is both"
    for extension in authority.extensions:
        if extension.critical and not _is_known_to_go(extension):
            return f"etcd does not support its extension {_extension_name(extension)}, which is marked as critical"
    return ""


def _is_known_to_go(extension: x509.Extension[t.Any]) -> bool:
    """Return whether Go's verifier handles an extension, which it must if the extension is critical."""
    if isinstance(extension.value, x509.NameConstraints):
        return all(isinstance(name, _NAMES_KNOWN_TO_GO) for name in _subtrees(extension.value))
    if isinstance(extension.value, x509.SubjectAlternativeName):
        return any(isinstance(name, _NAMES_KNOWN_TO_GO) for name in extension.value)
    return extension.oid in _KNOWN_TO_GO


def _key_problem(authority: x509.Certificate) -> str:
    """Return why members reject a CA's key, or an empty string."""
    key = authority.public_key()
    if isinstance(key, rsa.RSAPublicKey):
        kind = getattr(authority, "public_key_algorithm_oid", None)  # since version 43 of cryptography
        if kind is not None and kind.dotted_string == _RSA_PSS:
            return "etcd does not support keys that are only for RSA-PSS"
        if key.key_size < _MIN_RSA_KEY_BITS:
            return f"its RSA key has {key.key_size:,} bits, and needs {_MIN_RSA_KEY_BITS:,}"
        return ""
    has_curve = isinstance(key, ec.EllipticCurvePublicKey) and key.curve.name in _CURVES
    if not has_curve and not isinstance(key, ed25519.Ed25519PublicKey):
        return "etcd only supports RSA keys, Ed25519 keys, and ECDSA keys on a NIST curve"
    return ""


def member_certificate_problem(certificate: x509.Certificate, *, connects: bool) -> str:
    """Return why clients or peers would reject a member's certificate, or an empty string if they accept it.

    The reason is a phrase without a subject, such as "cannot be read by etcd: ...".

    :param connects: whether the member also uses the certificate as a client certificate.
    """
    problem, usages = parsing_problem(certificate), find_extension(certificate, x509.ExtendedKeyUsage)
    if problem:
        return f"cannot be read by etcd: {problem}"
    digest = certificate.signature_hash_algorithm
    if digest is not None and digest.name in _BROKEN_DIGESTS and certificate.issuer != certificate.subject:
        return f"was signed with {digest.name.upper()}, which etcd rejects"
    needed = MEMBER_USAGES if connects else {ExtendedKeyUsageOID.SERVER_AUTH}
    if usages is None or set(usages) >= needed or ExtendedKeyUsageOID.ANY_EXTENDED_KEY_USAGE in usages:
        return ""
    if ExtendedKeyUsageOID.SERVER_AUTH in usages:
        return LACKS_CLIENT_USAGE
    return "is not valid for a server (extended key usage)"


def rejected_names(authority: x509.Certificate, names: t.Iterable[str]) -> t.Iterator[str]:
    """Yield the host names and addresses for which a CA's name constraints forbid certificates."""
    constraints = find_extension(authority, x509.NameConstraints)
    if constraints is None:
        return
    permitted, excluded = constraints.permitted_subtrees or (), constraints.excluded_subtrees or ()
    for name in names:
        general = general_name(name)
        same_kind = [subtree for subtree in permitted if isinstance(subtree, type(general))]
        is_permitted = not same_kind or _is_in_subtrees(general, same_kind)
        if not is_permitted or _is_in_subtrees(general, excluded) or _wildcard_matches_subtree(general, excluded):
            yield name


def _is_in_subtrees(name: x509.GeneralName, subtrees: t.Iterable[x509.GeneralName]) -> bool:
    """Return whether an IP address is in a network of the subtrees, or a DNS name is in or below one of their domains.

    An empty domain matches every DNS name, and a domain with a leading dot matches only its subdomains.
    """
    for subtree in subtrees:
        if isinstance(name, x509.IPAddress) and isinstance(subtree, x509.IPAddress):
            if name.value in t.cast("ipaddress.IPv4Network", subtree.value):
                return True
        elif isinstance(name, x509.DNSName) and isinstance(subtree, x509.DNSName):
            domain, lower = subtree.value.lower(), name.value.lower()
            if not domain or lower == domain or lower.endswith(f".{domain.lstrip('.')}"):
                return True
    return False


def _wildcard_matches_subtree(name: x509.GeneralName, subtrees: t.Iterable[x509.GeneralName]) -> bool:
    """Return whether the name is a wildcard that covers a subtree's domain, as ``*.b.org`` covers ``a.b.org``."""
    domains = {subtree.value.lower().lstrip(".") for subtree in subtrees if isinstance(subtree, x509.DNSName)}
    parent = name.value.lower()[2:] if isinstance(name, x509.DNSName) and name.value.startswith("*.") else ""
    return bool(parent) and parent in {domain.partition(".")[2] for domain in domains}


def find_extension(certificate: x509.Certificate, kind: type[E]) -> E | None:
    """Return the value of a certificate's extension of the class ``kind``, or ``None`` if it has no such extension."""
    try:
        return certificate.extensions.get_extension_for_class(kind).value
    except x509.ExtensionNotFound:
        return None


def general_name(name: str) -> x509.GeneralName:
    """Convert an IP address or a host name to an X.509 ``IPAddress`` or ``DNSName``."""
    try:
        return x509.IPAddress(ipaddress.ip_address(name))
    except ValueError:
        return x509.DNSName(name)


def _subtrees(constraints: x509.NameConstraints) -> tuple[x509.GeneralName, ...]:
    """Return both the permitted and the excluded subtrees of name constraints."""
    return (*(constraints.permitted_subtrees or ()), *(constraints.excluded_subtrees or ()))


def _extension_name(extension: x509.Extension[t.Any]) -> str:
    """Return the name of an extension, or its dotted OID if the name is unknown."""
    name = getattr(extension.oid, "_name", "")
    return extension.oid.dotted_string if name in ("", "Unknown OID") else name
