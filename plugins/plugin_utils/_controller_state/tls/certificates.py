# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Certificate authorities, and the certificates that they sign. No I/O.

Certificates of members have no subject: with users, etcd's gateway would take a subject's common name for the name of a
user. Their names are in the extension that clients and etcd compare.
"""

from __future__ import annotations

import contextlib
import dataclasses
import datetime as dt
import functools
import hashlib
import re
import typing as t

from ....module_utils._core.address import ip_of
from ..._desired.errors import fatal
from .acceptance import extension_of, general_name, rejected_names, signing_problem

with contextlib.suppress(ImportError):  # ansible-core brings it; tools that only read the documentation may lack it
    from cryptography import x509
    from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
    from cryptography.hazmat.primitives import hashes, serialization
    from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, rsa
    from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

    # A turn asks for the same one for each host, and to check an RSA key takes as long as to sign with it.
    _read_key = functools.lru_cache(maxsize=16)(serialization.load_pem_private_key)

AUTHORITY_LIFE = dt.timedelta(days=20 * 365)
LIFE = dt.timedelta(days=3 * 365)
# Clocks of hosts differ, and some are set only after the first start.
EARLIER = dt.timedelta(days=1)

_LONGEST_NAME = 48  # in bytes; a common name has up to 64, and there is a digest in it

_SERIALS = 2**159  # the longest have 20 bytes, with a sign
_PEM = re.compile(r"-----BEGIN CERTIFICATE-----.+?-----END CERTIFICATE-----", re.DOTALL)


@dataclasses.dataclass(frozen=True)
class Authority:
    """An authority that can sign. ``chain`` follows each certificate that it signs, for clients that only trust the
    previous authority, or the root of an intermediate one.
    """

    certificate: x509.Certificate
    key: t.Any
    chain: tuple[x509.Certificate, ...] = ()


def make_authority(name: str, now: dt.datetime) -> Authority:
    """A new authority with a key of its own. Its name is unique: clients look for the issuer by name."""
    key = ec.generate_private_key(ec.SECP256R1())
    public_key = key.public_key()
    short = name.encode()[:_LONGEST_NAME].decode(errors="ignore")
    subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, f"{short} {_unique(public_key)}")])
    own = _Identity(subject, public_key, x509.SubjectKeyIdentifier.from_public_key(public_key))
    return Authority(_authority_certificate(own, own, key, now, AUTHORITY_LIFE), key)


def is_generated(authority: x509.Certificate) -> bool:
    """Whether ``make_authority`` has made it, and not a company or another tool."""
    return common_name(authority).endswith(f" {_unique(authority.public_key())}")


def renewed(authority: Authority, now: dt.datetime) -> Authority:
    """Return the same CA for another lifetime. All certificates that it has signed stay valid.

    The path length, name constraints and extended key usage stay, because they limit what the CA can sign. The serial
    number stays, because certificates of some tools name it and OpenSSL compares it.
    """
    former = authority.certificate
    own = _identity_of(former)
    limits = [
        item for item in former.extensions if isinstance(item.value, (x509.NameConstraints, x509.ExtendedKeyUsage))
    ]
    certificate = _authority_certificate(
        own,
        own,
        authority.key,
        now,
        AUTHORITY_LIFE,
        path_length=_path_length(former),
        serial=former.serial_number,
        limits=limits,
    )
    return dataclasses.replace(authority, certificate=certificate)


def cross_sign(authority: Authority, successor: Authority, now: dt.datetime) -> x509.Certificate:
    """A certificate of the ``successor`` that ``authority`` signed: clients of the old one accept the new one by it."""
    old = authority.certificate
    return _authority_certificate(
        _identity_of(successor.certificate), _identity_of(old), authority.key, now, not_after(old) - now
    )


def accepts_successor(chain: t.Sequence[x509.Certificate]) -> bool:
    """Whether clients of an authority accept another one that it has signed.

    Many authorities of companies and tools may only sign certificates of servers and clients (a path length of 0).

    :param chain: the authority, its issuers in order, and any others.
    """
    lengths = map(_path_length, _with_issuers(chain))
    return all(length is None or length > authorities_below for authorities_below, length in enumerate(lengths))


def intermediates(chain: t.Sequence[x509.Certificate]) -> tuple[x509.Certificate, ...]:
    """The first authority and its issuers, without the root: what a client needs that only trusts that."""
    return tuple(certificate for certificate in _with_issuers(chain) if certificate.issuer != certificate.subject)


def _with_issuers(chain: t.Sequence[x509.Certificate]) -> list[x509.Certificate]:
    """The first authority, and those of the others that are its issuers, in any order."""
    issuers, others = [chain[0]], list(chain[1:])
    while issuers[-1].issuer != issuers[-1].subject:
        issuer = next((other for other in others if is_issuer(other, issuers[-1])), None)
        if issuer is None:
            break
        issuers.append(issuer)
        others.remove(issuer)
    return issuers


def _path_length(authority: x509.Certificate) -> int | None:
    """How many authorities may stand between this one and a server's certificate; ``None`` for any number."""
    constraints = extension_of(authority, x509.BasicConstraints)
    return constraints.path_length if constraints else None


def sign(
    authority: Authority,
    public_key: str,
    names: t.Iterable[str],
    now: dt.datetime,
    *,
    server: bool = True,
    common_name: str = "",
) -> str:
    """A certificate for a host's public key, with its chain, in PEM format.

    :param names: host names and IP addresses that it is valid for.
    :raises InvalidInput: the authority may not sign for one of them.
    """
    names = sorted(set(names))
    check_names(authority.certificate, names)
    subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, common_name)] if common_name else [])
    usages = [ExtendedKeyUsageOID.CLIENT_AUTH, *([ExtendedKeyUsageOID.SERVER_AUTH] if server else [])]
    until = min(now + LIFE, not_after(authority.certificate))
    builder = (
        x509.CertificateBuilder()
        .subject_name(subject)
        .issuer_name(authority.certificate.subject)
        .public_key(serialization.load_pem_public_key(public_key.encode()))  # type: ignore[arg-type]
        .serial_number(x509.random_serial_number())
        .not_valid_before(max(now - EARLIER, not_before(authority.certificate)))
        .not_valid_after(until)
        .add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
        .add_extension(_key_usage(digital_signature=True), critical=True)
        .add_extension(x509.ExtendedKeyUsage(usages), critical=False)
        .add_extension(_authority_key(authority.certificate), critical=False)
    )
    alternatives = [general_name(name) for name in names]
    if alternatives:
        builder = builder.add_extension(x509.SubjectAlternativeName(alternatives), critical=not common_name)
    return "".join(map(to_pem, (builder.sign(authority.key, _digest_for(authority.key)), *authority.chain)))


# --- reading ------------------------------------------------------------------------------------------------------


def read_certificates(text: str) -> tuple[x509.Certificate, ...]:
    """All certificates in a text.

    :raises ValueError: there is none, or one cannot be read.
    """
    try:
        loaded = tuple(x509.load_pem_x509_certificate(block.encode()) for block in _PEM.findall(text))
    except x509.InvalidVersion as error:
        raise ValueError(str(error)) from error
    if not loaded:
        raise ValueError("there is no certificate in PEM format")
    return loaded


def readable_certificates(text: str | None) -> tuple[x509.Certificate, ...]:
    """All certificates in a text; none if one of them cannot be read."""
    try:
        return read_certificates(text or "")
    except ValueError:
        return ()


def make_key() -> tuple[str, str]:
    """A new private key and its public half, in PEM format."""
    key = ec.generate_private_key(ec.SECP256R1())
    public = key.public_key().public_bytes(serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo)
    return key_text(key), public.decode()


def read_authority(certificates: str, key: str, now: dt.datetime, *, path: str) -> Authority:
    """An authority from its files. Its own certificate comes first.

    :param path: the certificate's file, for messages.
    :raises InvalidInput: it is not an authority, it has expired, or the key does not fit.
    """
    try:
        chain = read_certificates(certificates)
    except ValueError as error:
        raise fatal("authority/no-certificate", path=path, error=error) from error
    certificate = chain[0]
    check_authority(certificate, now, path=path)
    try:
        private = _read_key(key.encode(), None)
    except (ValueError, TypeError, UnsupportedAlgorithm) as error:
        raise fatal("authority/unreadable-key", path=path, error=error) from error
    if _public(private.public_key()) != _public(certificate.public_key()):
        raise fatal("authority/other-key", path=path)
    return Authority(certificate, private, intermediates(chain))


def check_authority(certificate: x509.Certificate, now: dt.datetime, *, path: str) -> None:
    """:raises InvalidInput: members would reject what the authority signs."""
    try:
        constraints = extension_of(certificate, x509.BasicConstraints)
    except ValueError as error:
        raise fatal("authority/no-certificate", path=path, error=error) from error
    if constraints is None or not constraints.ca:
        raise fatal("authority/none", path=path)
    if not_after(certificate) <= now:
        raise fatal("authority/expired", path=path, end=not_after(certificate))
    if not_before(certificate) > now:
        raise fatal("authority/early", path=path, begin=not_before(certificate))
    problem = signing_problem(certificate)
    if problem:
        raise fatal("authority/rejected", path=path, problem=problem)


def check_names(authority: x509.Certificate, names: t.Iterable[str]) -> None:
    """:raises InvalidInput: the authority may only sign for other names."""
    rejected = ", ".join(rejected_names(authority, names))
    if rejected:
        raise fatal("authority/names", name=authority.subject.rfc4514_string(), rejected=rejected)


def write_authority(authority: Authority) -> tuple[str, str]:
    """The texts of the two files that ``read_authority`` reads."""
    return to_pem(authority.certificate), key_text(authority.key)


def key_text(key: t.Any) -> str:
    """A private key in PEM format."""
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
) -> str:
    """Why a certificate must be replaced; empty where it need not.

    :param text: what the host has, ``None`` for no file.
    :param names: what it must be valid for; it may have more.
    :param keeps: other authorities of which a certificate stays as long as it is valid, as a new one would not be
        accepted yet.
    :param renews: whether to replace one that is past half of its lifetime.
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
    if not (is_issuer(authority, certificate) and has_issued(authority, text)):
        is_kept = any(has_issued(kept, text) for kept in keeps)
        return "" if is_kept else "is of another authority"
    missing = sorted({str(ip_of(name) or name) for name in names} - names_of(certificate))
    if missing:
        return f"is not valid for {', '.join(missing)}"
    if renews and not_after(certificate) - now < (not_after(certificate) - not_before(certificate)) / 2:
        return f"expires on {not_after(certificate):%Y-%m-%d}"
    return ""


def validity_problem(certificate: x509.Certificate, now: dt.datetime) -> str:
    """Why a certificate is not valid now; empty if it is."""
    if not_after(certificate) <= now:
        return f"expired on {not_after(certificate):%Y-%m-%d}"
    if not_before(certificate) > now:
        return f"is valid only from {not_before(certificate):%Y-%m-%d} on"
    return ""


def is_broken(text: str | None, now: dt.datetime) -> bool:
    """Whether no connection can be made with the certificate: it is missing, cannot be read, or is not valid now."""
    chain = readable_certificates(text)
    return not chain or bool(validity_problem(chain[0], now))


def has_key(text: str, public_key: str) -> bool:
    """Whether the first certificate in a text is for this public key.

    :raises ValueError: one of them cannot be read.
    """
    key = serialization.load_pem_public_key(public_key.encode())
    return _public(read_certificates(text)[0].public_key()) == _public(key)


def is_pair(text: str | None, private_key: str | None) -> bool:
    """Whether there are both a certificate and a private key, and they belong together."""
    try:
        key = _read_key((private_key or "").encode(), None)
        return _public(read_certificates(text or "")[0].public_key()) == _public(key.public_key())
    except (ValueError, TypeError, UnsupportedAlgorithm):
        return False


def common_name(certificate: x509.Certificate) -> str:
    """The common name of its subject; empty if it has none."""
    return "".join(
        str(attribute.value) for attribute in certificate.subject.get_attributes_for_oid(NameOID.COMMON_NAME)
    )


def summary(text: str) -> str:
    """The names, issuer and expiry of the certificates in a text, a line each; empty if they cannot be read."""
    return "".join(
        f"{certificate.subject.rfc4514_string() or 'no subject'}"
        f"{''.join(f', {name}' for name in sorted(names_of(certificate)))}"
        f", signed by {certificate.issuer.rfc4514_string()}, until {not_after(certificate):%Y-%m-%d}\n"
        for certificate in readable_certificates(text)
    )


def is_issuer(authority: x509.Certificate, certificate: x509.Certificate) -> bool:
    """Whether the authority signed it, by the identifiers of their keys."""
    named = extension_of(certificate, x509.AuthorityKeyIdentifier)
    if named is None or named.key_identifier is None:
        return certificate.issuer == authority.subject
    return bool(named.key_identifier == _authority_key(authority).key_identifier)


def issuer_name(text: str) -> str:
    """The name of the authority that issued the first certificate in a text."""
    return next((certificate.issuer.rfc4514_string() for certificate in readable_certificates(text)), "(unknown)")


def has_issued(authority: x509.Certificate, text: str) -> bool:
    """Return whether the signature of the first certificate in a text verifies against the CA."""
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
    """Verify a signature with the kinds of keys that etcd supports.

    :raises InvalidSignature: the CA has not signed the certificate.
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
    """Return whether a server can present the certificate. The certificates of applications are for clients only."""
    usages = extension_of(certificate, x509.ExtendedKeyUsage)
    serving = {ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.ANY_EXTENDED_KEY_USAGE}
    return usages is None or not serving.isdisjoint(usages)


def has_same_key(certificate: x509.Certificate, other: x509.Certificate) -> bool:
    """Whether they are of the same authority, which may have been renewed.

    etcd finds an issuer by the bytes of its name, and tools encode the same text in different ways.
    """
    same_name = certificate.subject.public_bytes() == other.subject.public_bytes()
    return same_name and _public(certificate.public_key()) == _public(other.public_key())


def names_of(certificate: x509.Certificate) -> set[str]:
    """The names and addresses that it is valid for."""
    alternative_names = extension_of(certificate, x509.SubjectAlternativeName)
    if alternative_names is None:
        return set()
    return {
        *alternative_names.get_values_for_type(x509.DNSName),
        *map(str, alternative_names.get_values_for_type(x509.IPAddress)),
    }


def not_before(certificate: x509.Certificate) -> dt.datetime:
    """The time from which it is valid, in UTC."""
    in_utc = getattr(certificate, "not_valid_before_utc", None)
    return in_utc or certificate.not_valid_before.replace(tzinfo=dt.timezone.utc)


def not_after(certificate: x509.Certificate) -> dt.datetime:
    """The time at which it expires, in UTC."""
    in_utc = getattr(certificate, "not_valid_after_utc", None)
    return in_utc or certificate.not_valid_after.replace(tzinfo=dt.timezone.utc)


def to_pem(certificate: x509.Certificate) -> str:
    """In PEM format."""
    return certificate.public_bytes(serialization.Encoding.PEM).decode()


# --- parts --------------------------------------------------------------------------------------------------------


class _Identity(t.NamedTuple):
    """An authority as certificates name it. OpenSSL looks for issuers by the identifier of their key, which each tool
    calculates in its own way.
    """

    name: x509.Name
    public_key: t.Any
    key_identifier: x509.SubjectKeyIdentifier


def _identity_of(authority: x509.Certificate) -> _Identity:
    return _Identity(authority.subject, authority.public_key(), _key_identifier(authority))


def _authority_certificate(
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
    issuing_key = x509.AuthorityKeyIdentifier.from_issuer_subject_key_identifier(issuer.key_identifier)
    builder = (
        x509.CertificateBuilder()
        .subject_name(subject.name)
        .issuer_name(issuer.name)
        .public_key(subject.public_key)
        .serial_number(serial if 0 < serial < _SERIALS else x509.random_serial_number())
        .not_valid_before(now - EARLIER)
        .not_valid_after(now + life)
        .add_extension(x509.BasicConstraints(ca=True, path_length=path_length), critical=True)
        .add_extension(_key_usage(key_cert_sign=True, crl_sign=True), critical=True)
        .add_extension(subject.key_identifier, critical=False)
        .add_extension(issuing_key, critical=False)
    )
    for limit in limits:
        builder = builder.add_extension(limit.value, critical=limit.critical)
    return builder.sign(issuer_key, _digest_for(issuer_key))


def _digest_for(key: t.Any) -> hashes.SHA256 | None:
    """The digest to sign with; Ed25519 takes none."""
    return None if isinstance(key, ed25519.Ed25519PrivateKey) else hashes.SHA256()


def _authority_key(certificate: x509.Certificate) -> x509.AuthorityKeyIdentifier:
    return x509.AuthorityKeyIdentifier.from_issuer_subject_key_identifier(_key_identifier(certificate))


def _key_identifier(certificate: x509.Certificate) -> x509.SubjectKeyIdentifier:
    """The one that the certificate has, or else the usual one."""
    own = extension_of(certificate, x509.SubjectKeyIdentifier)
    return own or x509.SubjectKeyIdentifier.from_public_key(certificate.public_key())


def _key_usage(**used: bool) -> x509.KeyUsage:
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


def _unique(key: t.Any) -> str:
    """The end of the name of an authority with this key."""
    return hashlib.sha256(_public(key)).hexdigest()[:8]


def _public(key: t.Any) -> bytes:
    encoded: bytes = key.public_bytes(serialization.Encoding.DER, serialization.PublicFormat.SubjectPublicKeyInfo)
    return encoded
