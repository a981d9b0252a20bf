# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Create, sign and inspect CAs and certificates. This module does no I/O.

Member certificates have no subject, because with authentication enabled, etcd's gRPC gateway would treat the common
name as a user name. Their names are in the subject alternative names (SANs), which clients and etcd verify.
"""

from __future__ import annotations

import contextlib
import dataclasses
import datetime as dt
import functools
import hashlib
import typing as t

from ...module_utils._core.address import parse_ip
from ...module_utils._core.formats.certificate import SERIAL_NUMBER_LIMIT
from ...module_utils._core.formats.pem import list_certificates
from .._desired.errors import make_fatal_error
from .._desired.serial_numbers import format_serial_number
from .acceptance import (
    find_extension,
    general_name,
    read_serial_number,
    rejected_names,
    signing_problem,
    without_serial_number_warning,
)

# ansible-core depends on cryptography, but tools that only read the documentation may lack it.
with contextlib.suppress(ImportError):
    from cryptography import x509
    from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
    from cryptography.hazmat.primitives import hashes, serialization
    from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, rsa
    from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

    # A turn loads the same key for each host, and validating an RSA key takes as long as signing with it.
    _read_key = functools.lru_cache(maxsize=16)(serialization.load_pem_private_key)

CA_LIFETIME = dt.timedelta(days=20 * 365)
CERTIFICATE_LIFETIME = dt.timedelta(days=3 * 365)
# Certificates are backdated, because the clocks of hosts differ and some are only set after the first start.
CLOCK_SKEW_ALLOWANCE = dt.timedelta(days=1)

_MAX_CA_NAME_BYTES = 48  # a common name has at most 64 bytes, and a digest is appended


@dataclasses.dataclass(frozen=True)
class SigningCA:
    """A CA certificate with its private key.

    :ivar chain: the certificates to append to each signed certificate, for clients that trust only the previous CA, or
        only the root of an intermediate CA.
    """

    certificate: x509.Certificate
    key: t.Any
    chain: tuple[x509.Certificate, ...] = ()


def generate_ca(name: str, now: dt.datetime) -> SigningCA:
    """Generate a self-signed CA with a new P-256 key, valid from a day before ``now`` until 20 years after.

    The common name ends with a digest of the key. The name must be unique because clients look up issuers by name.
    """
    key = ec.generate_private_key(ec.SECP256R1())
    public_key = key.public_key()
    short = name.encode()[:_MAX_CA_NAME_BYTES].decode(errors="ignore")
    subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, f"{short} {_key_fingerprint(public_key)}")])
    own = _Identity(subject, public_key, x509.SubjectKeyIdentifier.from_public_key(public_key))
    return SigningCA(_build_ca_certificate(own, own, key, now, CA_LIFETIME), key)


def is_generated(authority: x509.Certificate) -> bool:
    """Return whether ``generate_ca`` generated this CA, judging by the key digest in its common name."""
    return common_name(authority).endswith(f" {_key_fingerprint(authority.public_key())}")


def renew_ca(authority: SigningCA, now: dt.datetime) -> SigningCA:
    """Return the same CA, self-signed and valid for another 20 years.

    All certificates that it has signed stay valid.

    The path length, name constraints and extended key usage are kept, because they limit what the CA can sign. The
    serial number is kept, because certificates from some tools refer to it and OpenSSL compares it.
    """
    former = authority.certificate
    own = _ca_identity(former)
    limits = [
        item for item in former.extensions if isinstance(item.value, (x509.NameConstraints, x509.ExtendedKeyUsage))
    ]
    certificate = _build_ca_certificate(
        own,
        own,
        authority.key,
        now,
        CA_LIFETIME,
        path_length=_path_length(former),
        serial=read_serial_number(former),
        limits=limits,
    )
    return dataclasses.replace(authority, certificate=certificate)


def cross_sign(authority: SigningCA, successor: SigningCA, now: dt.datetime) -> x509.Certificate:
    """Return a CA certificate for ``successor`` that is signed by ``authority`` and expires with ``authority``.

    With this certificate in the chain, clients that trust only the old CA accept certificates from the new CA. The path
    length, name constraints and extended key usage of ``successor`` are not copied.
    """
    old = authority.certificate
    return _build_ca_certificate(
        _ca_identity(successor.certificate), _ca_identity(old), authority.key, now, not_after(old) - now
    )


def can_cross_sign(chain: t.Sequence[x509.Certificate]) -> bool:
    """Return whether the path length constraints of a CA and its issuers allow the CA to cross-sign another CA.

    Many CAs of companies and tools have a path length of 0, so they can only sign server and client certificates.

    :param chain: the CA first, followed by its issuers and any other certificates.
    """
    lengths = map(_path_length, _with_issuers(chain))
    return all(length is None or length > authorities_below for authorities_below, length in enumerate(lengths))


def intermediates(chain: t.Sequence[x509.Certificate]) -> tuple[x509.Certificate, ...]:
    """Return ``chain[0]`` and its issuers, without the self-signed root. ``chain`` must not be empty.

    A client that trusts only the root needs these certificates.
    """
    return tuple(certificate for certificate in _with_issuers(chain) if certificate.issuer != certificate.subject)


def _with_issuers(chain: t.Sequence[x509.Certificate]) -> list[x509.Certificate]:
    """Return the first certificate and then its issuers up to the root, picked from the unordered rest of ``chain``.

    The list ends early if an issuer is missing.
    """
    issuers, others = [chain[0]], list(chain[1:])
    while issuers[-1].issuer != issuers[-1].subject:
        issuer = next((other for other in others if is_named_as_issuer(other, issuers[-1])), None)
        if issuer is None:
            break
        issuers.append(issuer)
        others.remove(issuer)
    return issuers


def _path_length(authority: x509.Certificate) -> int | None:
    """Return how many intermediate CAs may follow this CA in a chain, or ``None`` if there is no limit."""
    constraints = find_extension(authority, x509.BasicConstraints)
    return constraints.path_length if constraints else None


def sign(
    authority: SigningCA,
    public_key: str,
    names: t.Iterable[str],
    now: dt.datetime,
    *,
    server: bool = True,
    common_name: str = "",
    lifetime: dt.timedelta | None = CERTIFICATE_LIFETIME,
) -> str:
    """Issue a certificate for a public key, and return it in PEM format followed by the CA's chain.

    The certificate is backdated by a day, and is never valid outside the CA's validity period.

    :param public_key: the key in PEM format.
    :param names: the host names and IP addresses for the subject alternative names.
    :param server: whether the certificate is valid for servers. It is always valid for clients.
    :param common_name: the subject's common name. By default, the certificate has no subject.
    :param lifetime: ``None`` for a certificate that lasts as long as the CA.
    :raises InvalidInput: the CA's name constraints forbid one of the names.
    """
    names = sorted(set(names))
    check_names(authority.certificate, names)
    subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, common_name)] if common_name else [])
    usages = [ExtendedKeyUsageOID.CLIENT_AUTH, *([ExtendedKeyUsageOID.SERVER_AUTH] if server else [])]
    builder = (
        x509.CertificateBuilder()
        .subject_name(subject)
        .issuer_name(authority.certificate.subject)
        .public_key(serialization.load_pem_public_key(public_key.encode()))  # type: ignore[arg-type]
        .serial_number(x509.random_serial_number())
        .not_valid_before(max(now - CLOCK_SKEW_ALLOWANCE, not_before(authority.certificate)))
        .not_valid_after(_new_expiry(authority.certificate, now, lifetime))
        .add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
        .add_extension(_key_usage(digital_signature=True), critical=True)
        .add_extension(x509.ExtendedKeyUsage(usages), critical=False)
        .add_extension(_authority_key_identifier(authority.certificate), critical=False)
    )
    alternatives = [general_name(name) for name in names]
    if alternatives:
        builder = builder.add_extension(x509.SubjectAlternativeName(alternatives), critical=not common_name)
    return "".join(map(to_pem, (builder.sign(authority.key, _signature_hash(authority.key)), *authority.chain)))


def sign_revocation_list(authority: SigningCA, serial_numbers: t.Iterable[str], now: dt.datetime) -> str:
    """Return a revocation list of version 2 in PEM format, which lasts as long as the CA.

    etcd compares only the serial numbers, so the list also works for the certificates of other CAs.
    """
    revoked = [
        x509.RevokedCertificateBuilder().serial_number(int(serial_number, 16)).revocation_date(now).build()
        for serial_number in sorted(serial_numbers)
    ]
    builder = (
        x509.CertificateRevocationListBuilder(revoked_certificates=revoked)
        .issuer_name(authority.certificate.subject)
        .last_update(now - CLOCK_SKEW_ALLOWANCE)
        .next_update(not_after(authority.certificate))
        .add_extension(_authority_key_identifier(authority.certificate), critical=False)
        .add_extension(x509.CRLNumber(len(revoked)), critical=False)  # the list only grows
    )
    return builder.sign(authority.key, _signature_hash(authority.key)).public_bytes(serialization.Encoding.PEM).decode()


def _new_expiry(authority: x509.Certificate, now: dt.datetime, lifetime: dt.timedelta | None) -> dt.datetime:
    """Return when a certificate would expire if the CA signed it ``now``."""
    return not_after(authority) if lifetime is None else min(now + lifetime, not_after(authority))


def member_lifetime(authority: x509.Certificate, configured: dt.timedelta | None) -> dt.timedelta | None:
    """Return the ``lifetime`` for the certificate of a member.

    A renewal keeps the key, so an earlier expiry would only risk an outage. But other systems trust the CA of an
    organization too, so its certificates stay short.
    """
    return configured or (None if is_generated(authority) else CERTIFICATE_LIFETIME)


# --- reading ------------------------------------------------------------------------------------------------------


def read_certificates(text: str) -> tuple[x509.Certificate, ...]:
    """Parse the PEM certificates that etcd would find in a string.

    :raises ValueError: the string has no certificate, or a certificate cannot be parsed.
    """
    try:
        with without_serial_number_warning():
            loaded = tuple(map(x509.load_der_x509_certificate, list_certificates(text.encode(errors="replace"))))
    except x509.InvalidVersion as error:
        raise ValueError(str(error)) from error
    if not loaded:
        raise ValueError("there is no certificate in PEM format")
    return loaded


def readable_certificates(text: str | None) -> tuple[x509.Certificate, ...]:
    """Parse all PEM certificates in a string, or return an empty tuple if there are none or any cannot be parsed."""
    try:
        return read_certificates(text or "")
    except ValueError:
        return ()


def make_key() -> tuple[str, str]:
    """Generate a P-256 key pair, and return the private key and the public key in PEM format."""
    key = ec.generate_private_key(ec.SECP256R1())
    public = key.public_key().public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo)
    return key_text(key), public.decode()


def load_ca(certificates: str, key: str, now: dt.datetime, *, path: str) -> SigningCA:
    """Load a CA from the PEM contents of its certificate file and its key file.

    :param certificates: the CA's own certificate, optionally followed by its issuers.
    :param path: the name of the certificate file, for messages.
    :raises InvalidInput: a file cannot be parsed, ``check_ca`` rejects the CA, or the key does not match.
    """
    try:
        chain = read_certificates(certificates)
    except ValueError as error:
        raise make_fatal_error("authority/no-certificate", path=path, error=error) from error
    certificate = chain[0]
    check_ca(certificate, now, path=path)
    try:
        private = _read_key(key.encode(), None)
    except (ValueError, TypeError, UnsupportedAlgorithm) as error:
        raise make_fatal_error("authority/unreadable-key", path=path, error=error) from error
    if _public_key_der(private.public_key()) != _public_key_der(certificate.public_key()):
        raise make_fatal_error("authority/other-key", path=path)
    return SigningCA(certificate, private, intermediates(chain))


def check_ca(certificate: x509.Certificate, now: dt.datetime, *, path: str) -> None:
    """Check that a certificate belongs to a CA that is valid now and whose certificates members would accept.

    :param path: the name of the certificate file, for messages.
    :raises InvalidInput: the CA cannot be used.
    """
    try:
        constraints = find_extension(certificate, x509.BasicConstraints)
    except ValueError as error:
        raise make_fatal_error("authority/no-certificate", path=path, error=error) from error
    if constraints is None or not constraints.ca:
        raise make_fatal_error("authority/none", path=path)
    if not_after(certificate) <= now:
        raise make_fatal_error("authority/expired", path=path, end=not_after(certificate))
    if not_before(certificate) > now:
        raise make_fatal_error("authority/early", path=path, begin=not_before(certificate))
    problem = signing_problem(certificate)
    if problem:
        raise make_fatal_error("authority/rejected", path=path, problem=problem)


def check_names(authority: x509.Certificate, names: t.Iterable[str]) -> None:
    """Check that a CA's name constraints allow certificates for all of these names.

    :raises InvalidInput: a name is not allowed.
    """
    rejected = ", ".join(rejected_names(authority, names))
    if rejected:
        raise make_fatal_error("authority/names", name=authority.subject.rfc4514_string(), rejected=rejected)


def serialize_ca(authority: SigningCA) -> tuple[str, str]:
    """Return a CA's certificate, without its chain, and its unencrypted key in PEM format. No file is written."""
    return to_pem(authority.certificate), key_text(authority.key)


def key_text(key: t.Any) -> str:
    """Serialize a private key as unencrypted PKCS #8 in PEM format."""
    encoded: bytes = key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
    return encoded.decode()


def replacement_reason(
    text: str | None,
    names: t.Collection[str],
    authority: x509.Certificate,
    now: dt.datetime,
    *,
    keeps: t.Sequence[x509.Certificate] = (),
    renews: bool = True,
    lifetime: dt.timedelta | None = CERTIFICATE_LIFETIME,
) -> str:
    """Return why a certificate must be replaced, such as "is missing", or an empty string if it can stay.

    :param text: the content of the certificate file, or ``None`` if there is no file. Only the first certificate is
        checked.
    :param names: the names that the certificate must be valid for. It may have more names.
    :param keeps: other CAs whose certificates stay until they expire, because a certificate from ``authority`` would
        not be accepted yet.
    :param renews: whether to replace a usable certificate because of its expiry date.
    :param lifetime: the ``lifetime`` with which a new certificate would be signed.
    """
    if not text:
        return "is missing"
    try:
        certificate = read_certificates(text)[0]
    except ValueError as error:
        return f"cannot be read ({error})"
    invalid = validity_problem(certificate, now)
    if invalid:
        return invalid
    if not (is_named_as_issuer(authority, certificate) and has_issued(authority, text)):
        is_kept = any(has_issued(kept, text) for kept in keeps)
        return "" if is_kept else "is from another CA"
    missing = sorted({str(parse_ip(name) or name) for name in names} - subject_alt_names(certificate))
    if missing:
        return f"is not valid for {', '.join(missing)}"
    return _renewal_reason(certificate, authority, now, lifetime) if renews else ""


def _renewal_reason(
    certificate: x509.Certificate, authority: x509.Certificate, now: dt.datetime, lifetime: dt.timedelta | None
) -> str:
    """Return why a usable certificate should get another expiry date, or an empty string."""
    expiry = not_after(certificate)
    if expiry >= not_after(authority):  # a new certificate could not last longer
        return ""
    if lifetime is None:
        return f"expires on {expiry:%Y-%m-%d}, before its CA"
    is_past_half = expiry - now < (expiry - not_before(certificate)) / 2
    return f"expires on {expiry:%Y-%m-%d}" if is_past_half else ""


def excess_lifetime_reason(text: str, authority: x509.Certificate, now: dt.datetime, lifetime: dt.timedelta) -> str:
    """Return a reason for replacement if a certificate from this CA outlasts a new certificate, or an empty string."""
    expiry = not_after(read_certificates(text)[0])
    is_excessive = has_issued(authority, text) and expiry - now > lifetime + CLOCK_SKEW_ALLOWANCE
    return f"lasts until {expiry:%Y-%m-%d}, longer than etcd_tls_member_lifetime" if is_excessive else ""


def validity_problem(certificate: x509.Certificate, now: dt.datetime) -> str:
    """Return "expired on DATE" or "is not valid until DATE", or an empty string if the certificate is valid ``now``."""
    if not_after(certificate) <= now:
        return f"expired on {not_after(certificate):%Y-%m-%d}"
    if not_before(certificate) > now:
        return f"is not valid until {not_before(certificate):%Y-%m-%d}"
    return ""


def is_broken(text: str | None, now: dt.datetime) -> bool:
    """Return whether a PEM certificate is missing, cannot be parsed, or is outside its validity period."""
    chain = readable_certificates(text)
    return not chain or bool(validity_problem(chain[0], now))


def has_key(text: str, public_key: str) -> bool:
    """Return whether the first certificate in a PEM string is for this public key.

    :raises ValueError: the certificate or the key cannot be parsed.
    """
    key = serialization.load_pem_public_key(public_key.encode())
    return _public_key_der(read_certificates(text)[0].public_key()) == _public_key_der(key)


def is_pair(text: str | None, private_key: str | None) -> bool:
    """Return whether a PEM certificate and a PEM private key both exist, can be parsed, and match."""
    try:
        key = _read_key((private_key or "").encode(), None)
        return _public_key_der(read_certificates(text or "")[0].public_key()) == _public_key_der(key.public_key())
    except (ValueError, TypeError, UnsupportedAlgorithm):
        return False


def serial_number_text(certificate: x509.Certificate) -> str:
    """Return a certificate's serial number as ``openssl x509 -serial`` prints it."""
    return format_serial_number(read_serial_number(certificate))


def common_name(certificate: x509.Certificate) -> str:
    """Return the common name in a certificate's subject, or an empty string if there is no common name."""
    return "".join(
        str(attribute.value) for attribute in certificate.subject.get_attributes_for_oid(NameOID.COMMON_NAME)
    )


def describe_certificates(text: str) -> str:
    """Describe each certificate in a PEM string on one line, with its subject, names, issuer and expiry date.

    Return an empty string if the certificates cannot be parsed.
    """
    return "".join(
        f"{certificate.subject.rfc4514_string() or 'no subject'}"
        f"{''.join(f', {name}' for name in sorted(subject_alt_names(certificate)))}"
        f", signed by {certificate.issuer.rfc4514_string()}, until {not_after(certificate):%Y-%m-%d}\n"
        for certificate in readable_certificates(text)
    )


def is_named_as_issuer(authority: x509.Certificate, certificate: x509.Certificate) -> bool:
    """Return whether a certificate names this CA as its issuer.

    The signature is not verified; ``has_issued`` does that.
    """
    named = find_extension(certificate, x509.AuthorityKeyIdentifier)
    if named is None or named.key_identifier is None:
        return certificate.issuer == authority.subject
    return bool(named.key_identifier == _authority_key_identifier(authority).key_identifier)


def issuer_name(text: str) -> str:
    """Return the issuer's name of the first certificate in a PEM string, or ``(unknown)`` if it cannot be parsed."""
    return next((certificate.issuer.rfc4514_string() for certificate in readable_certificates(text)), "(unknown)")


def has_issued(authority: x509.Certificate, text: str) -> bool:
    """Return whether the first certificate in a PEM string has the CA's subject as its issuer, and the CA's signature.

    The result is false if the string cannot be parsed. Validity periods are not checked.
    """
    try:
        certificate = read_certificates(text)[0]
        if hasattr(certificate, "verify_directly_issued_by"):  # since version 40 of cryptography
            certificate.verify_directly_issued_by(authority)
        else:
            _verify_signature(authority, certificate)
    except (ValueError, TypeError, InvalidSignature, UnsupportedAlgorithm):
        return False
    return True


def _verify_signature(authority: x509.Certificate, certificate: x509.Certificate) -> None:
    """Verify that the CA has signed the certificate with an Ed25519, ECDSA or RSA (PKCS #1 v1.5) key.

    :raises InvalidSignature: the issuer's name is not the CA's subject, the key is of another type, or the signature
        does not match.
    """
    key, digest = authority.public_key(), certificate.signature_hash_algorithm
    signed = (certificate.signature, certificate.tbs_certificate_bytes)
    if certificate.issuer != authority.subject:
        raise InvalidSignature
    if isinstance(key, ed25519.Ed25519PublicKey):
        key.verify(*signed)
    elif isinstance(key, ec.EllipticCurvePublicKey) and digest is not None:
        key.verify(*signed, ec.ECDSA(digest))
    elif isinstance(key, rsa.RSAPublicKey) and digest is not None:
        key.verify(*signed, padding.PKCS1v15(), digest)
    else:
        raise InvalidSignature


def is_for_servers(certificate: x509.Certificate) -> bool:
    """Return whether a certificate has no extended key usage, or a usage that allows server authentication.

    The certificates of applications are for clients only.
    """
    usages = find_extension(certificate, x509.ExtendedKeyUsage)
    serving = {ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.ANY_EXTENDED_KEY_USAGE}
    return usages is None or not serving.isdisjoint(usages)


def suite_algorithm(certificate: x509.Certificate) -> str:
    """Return how TLS 1.2 cipher suites name a certificate's key: ``RSA``, ``ECDSA``, or ``""`` for another type."""
    try:
        key = certificate.public_key()
    except (ValueError, UnsupportedAlgorithm):
        return ""
    if isinstance(key, rsa.RSAPublicKey):
        return "RSA"
    return "ECDSA" if isinstance(key, (ec.EllipticCurvePublicKey, ed25519.Ed25519PublicKey)) else ""


def is_among(certificate: x509.Certificate, others: t.Iterable[x509.Certificate]) -> bool:
    """Return whether any of the other certificates has the same subject and public key."""
    return any(has_same_subject_and_key(certificate, other) for other in others)


def accepts_certificates_of(trusted: x509.Certificate, authorities: t.Sequence[x509.Certificate]) -> bool:
    """Return whether a trusted CA is one of these CAs, or has issued one of these CAs."""
    return is_among(trusted, authorities) or any(has_issued(trusted, to_pem(authority)) for authority in authorities)


def has_same_subject_and_key(certificate: x509.Certificate, other: x509.Certificate) -> bool:
    """Return whether two certificates have the same subject and public key, as a CA and its renewal do.

    The subjects are compared as bytes, because etcd finds an issuer that way and tools encode the same name
    differently.
    """
    same_name = certificate.subject.public_bytes() == other.subject.public_bytes()
    return same_name and _public_key_der(certificate.public_key()) == _public_key_der(other.public_key())


def key_digest(certificate: x509.Certificate) -> str:
    """Return the SHA-256 digest of a certificate's public key."""
    return hashlib.sha256(_public_key_der(certificate.public_key())).hexdigest()


def pem_key_digest(public_key: str) -> str:
    """Return the digest of a PEM public key, as ``key_digest`` does for a certificate.

    :raises ValueError: the key cannot be parsed.
    """
    return hashlib.sha256(_public_key_der(serialization.load_pem_public_key(public_key.encode()))).hexdigest()


def subject_alt_names(certificate: x509.Certificate) -> set[str]:
    """Return the DNS names and IP addresses in a certificate's subject alternative names."""
    alternative_names = find_extension(certificate, x509.SubjectAlternativeName)
    if alternative_names is None:
        return set()
    return {
        *alternative_names.get_values_for_type(x509.DNSName),
        *map(str, alternative_names.get_values_for_type(x509.IPAddress)),
    }


def not_before(certificate: x509.Certificate) -> dt.datetime:
    """Return the start of a certificate's validity period as a timezone-aware UTC time."""
    in_utc = getattr(certificate, "not_valid_before_utc", None)
    return in_utc or certificate.not_valid_before.replace(tzinfo=dt.timezone.utc)


def not_after(certificate: x509.Certificate) -> dt.datetime:
    """Return the end of a certificate's validity period as a timezone-aware UTC time."""
    in_utc = getattr(certificate, "not_valid_after_utc", None)
    return in_utc or certificate.not_valid_after.replace(tzinfo=dt.timezone.utc)


def to_pem(certificate: x509.Certificate) -> str:
    """Serialize a certificate in PEM format."""
    return certificate.public_bytes(serialization.Encoding.PEM).decode()


# --- parts --------------------------------------------------------------------------------------------------------


class _Identity(t.NamedTuple):
    """The name, public key and key identifier by which certificates refer to a CA.

    OpenSSL looks up issuers by key identifier, which each tool calculates in its own way.
    """

    name: x509.Name
    public_key: t.Any
    key_identifier: x509.SubjectKeyIdentifier


def _ca_identity(authority: x509.Certificate) -> _Identity:
    """Return the subject, public key and key identifier of a CA certificate."""
    return _Identity(authority.subject, authority.public_key(), _key_identifier(authority))


def _build_ca_certificate(
    subject: _Identity,
    issuer: _Identity,
    issuer_key: t.Any,
    now: dt.datetime,
    life: dt.timedelta,
    *,
    path_length: int | None = None,
    serial: int = 0,
    limits: t.Iterable[x509.Extension[t.Any]] = (),
) -> x509.Certificate:
    """Build a CA certificate for ``subject``, and sign it with ``issuer_key``.

    :param serial: the serial number. A random number is used if this is 0 or out of range.
    :param limits: further extensions to include, such as name constraints.
    """
    issuing_key = x509.AuthorityKeyIdentifier.from_issuer_subject_key_identifier(issuer.key_identifier)
    builder = (
        x509.CertificateBuilder()
        .subject_name(subject.name)
        .issuer_name(issuer.name)
        .public_key(subject.public_key)
        .serial_number(serial if 0 < serial < SERIAL_NUMBER_LIMIT else x509.random_serial_number())
        .not_valid_before(now - CLOCK_SKEW_ALLOWANCE)
        .not_valid_after(now + life)
        .add_extension(x509.BasicConstraints(ca=True, path_length=path_length), critical=True)
        .add_extension(_key_usage(key_cert_sign=True, crl_sign=True), critical=True)
        .add_extension(subject.key_identifier, critical=False)
        .add_extension(issuing_key, critical=False)
    )
    for limit in limits:
        builder = builder.add_extension(limit.value, critical=limit.critical)
    return builder.sign(issuer_key, _signature_hash(issuer_key))


def _signature_hash(key: t.Any) -> hashes.SHA256 | None:
    """Return the hash algorithm for signing with a key: SHA-256, or ``None`` for Ed25519, which takes no algorithm."""
    return None if isinstance(key, ed25519.Ed25519PrivateKey) else hashes.SHA256()


def _authority_key_identifier(certificate: x509.Certificate) -> x509.AuthorityKeyIdentifier:
    """Return the authority key identifier extension for certificates that this CA issues."""
    return x509.AuthorityKeyIdentifier.from_issuer_subject_key_identifier(_key_identifier(certificate))


def _key_identifier(certificate: x509.Certificate) -> x509.SubjectKeyIdentifier:
    """Return a certificate's subject key identifier, or derive it from the public key if the extension is missing."""
    own = find_extension(certificate, x509.SubjectKeyIdentifier)
    return own or x509.SubjectKeyIdentifier.from_public_key(certificate.public_key())


def _key_usage(**used: bool) -> x509.KeyUsage:
    """Build a key usage extension in which all usages that are not passed are false."""
    usages = (
        "digital_signature",
        "content_commitment",
        "key_encipherment",
        "data_encipherment",
        "key_agreement",
        "key_cert_sign",
        "crl_sign",
        "encipher_only",
        "decipher_only",
    )
    return x509.KeyUsage(**{name: used.get(name, False) for name in usages})


def _key_fingerprint(key: t.Any) -> str:
    """Return the first 8 hex digits of a public key's SHA-256 digest, which make a generated CA's name unique."""
    return hashlib.sha256(_public_key_der(key)).hexdigest()[:8]


def _public_key_der(key: t.Any) -> bytes:
    """Serialize a public key in DER format."""
    encoded: bytes = key.public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo)
    return encoded
