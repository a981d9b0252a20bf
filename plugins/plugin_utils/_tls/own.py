# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Validate user-provided certificates before a server starts with them."""

from __future__ import annotations

import datetime as dt
import typing as t

from ...module_utils._cluster.skipped_checks import mark_as_skipped
from ...module_utils._core.address import parse_ip, url_host
from ...module_utils._core.model import ObservedCertificate, ObservedHost, ValidationError
from ...module_utils._core.settings.flags import variable_for_flag
from ...module_utils._core.settings.server_settings import CLIENT_SIDE, KEY_PAIRS, SIDES, ServerSettings, Side
from .._desired.errors import make_validation_error
from .._desired.member import desired_member
from .._desired.tls import server_environment
from .._desired.variables import MemberSpec, ObservedHosts, Specs
from . import certificates
from .acceptance import LACKS_CLIENT_USAGE, member_certificate_problem, parsing_problem

EXPIRY_WARNING_PERIOD = dt.timedelta(days=30)


def check_user_certificates(
    specs: Specs, observed: ObservedHosts, now: dt.datetime
) -> tuple[list[ValidationError], list[str]]:
    """Validate the user-provided certificates in ``etcd_settings``, and return errors and notes.

    A problem with a certificate that the running server already uses is only a note.
    """
    errors: list[ValidationError] = []
    notes: list[str] = []
    for spec in specs:
        if spec.connections.files:
            continue
        host = observed[spec.host]
        by_setting = {name: certificate for certificate in host.certificates for name in certificate.settings}
        if not by_setting:
            continue
        environment = desired_member(spec).environment
        desired = ServerSettings(environment)
        running = ServerSettings(server_environment(host) if host.process is not None else {})
        unreadable = list(_unreadable_file_errors(spec, host, environment))
        if "tls-file-unusable" in spec.skip_start_checks:
            notes += [mark_as_skipped(f"{error.subject}: {error.problem}", "tls-file-unusable") for error in unreadable]
        else:
            errors += unreadable
        for side in SIDES:
            trusted = by_setting.get(side.trusted_ca)
            if trusted is not None and trusted.problem and running.value(side.trusted_ca) != trusted.path:
                subject = f"{spec.host}: etcd_settings: {side.trusted_ca}"
                errors.append(ValidationError(subject, f"{trusted.path} {trusted.problem}.", "Replace it."))
                continue
            for name, problem in _judge_certificates(spec, desired, side, by_setting, now):
                certificate = by_setting[name]
                leaves = certificates.readable_certificates(certificate.text)[:1]
                if problem and running.value(name) != certificate.path:
                    subject = f"{spec.host}: etcd_settings: {name}"
                    errors.append(ValidationError(subject, f"{certificate.path} {problem}.", _advise(side, problem)))
                elif problem or any(certificates.not_after(leaf) - now < EXPIRY_WARNING_PERIOD for leaf in leaves):
                    notes.append(f"{spec.host}: {certificate.path} {problem or 'expires soon'}")
    return errors, list(dict.fromkeys(notes))  # one file may serve both clients and peers


def _judge_certificates(
    spec: MemberSpec,
    desired: ServerSettings,
    side: Side,
    by_setting: t.Mapping[str, ObservedCertificate],
    now: dt.datetime,
) -> t.Iterator[tuple[str, str]]:
    """Yield the setting of each desired certificate that was observed, with its problem or an empty string."""
    files = {name: file for name, file in by_setting.items() if file.path == desired.value(name)}
    server, client = files.get(side.server_pair.certificate), files.get(side.client_pair.certificate)
    if server is not None:
        trusted = by_setting.get(side.trusted_ca)
        names = [url_host(url) for url in desired.urls(side.advertise_urls) if url.startswith("https:")]
        connects = desired.outgoing_pair(side) == side.server_pair
        if side == CLIENT_SIDE:
            # If the etcd_connect_* variables are set, trusted-ca-file only verifies clients, and the playbooks
            # connect with their own certificate.
            trusted = None if spec.connect_ca_path else trusted
            connects = connects and not spec.connect_client_cert
        yield side.server_pair.certificate, _certificate_problem(server, trusted, names, now, connects=connects)
    if client is not None:
        leaves = certificates.readable_certificates(client.text)
        invalid = certificates.validity_problem(leaves[0], now) if leaves else ""
        yield side.client_pair.certificate, client.problem or invalid


def _unreadable_file_errors(
    spec: MemberSpec, observed: ObservedHost, environment: t.Mapping[str, str]
) -> t.Iterator[ValidationError]:
    """Yield an error for each TLS file in the desired ``environment`` that the service user cannot read.

    A file that the server already uses for the same setting only counts during an adoption, because the previous unit
    may run as another user.
    """
    is_adopted = observed.process is not None and observed.files.environment is None
    uses = server_environment(observed)
    for certificate in observed.certificates:
        for name in certificate.settings if certificate.obstacle else ():
            variable = variable_for_flag(name)
            if environment.get(variable) == certificate.path and (is_adopted or uses.get(variable) != certificate.path):
                create = "" if observed.user else f"Create the system user {spec.user}, which does not exist yet. "
                subject, values = f"{spec.host}: etcd_settings: {name}", {"create": create, "user": spec.user}
                yield make_validation_error(
                    "obstacle", subject, path=certificate.path, reason=certificate.obstacle, **values
                )
                break


def expiry_by_path(observed: ObservedHost) -> dict[str, dt.datetime]:
    """Return the end of the validity of each certificate that a server presents."""
    return {
        file.path: certificates.not_after(leaf)
        for file in observed.certificates
        if any(pair.certificate in file.settings for pair in KEY_PAIRS)
        for leaf in certificates.readable_certificates(file.text)[:1]
    }


def first_expiry(observed: ObservedHost) -> dt.datetime | None:
    """Return the earliest expiry of the certificates that a server presents, or ``None`` without certificates."""
    return min(expiry_by_path(observed).values(), default=None)


def _advise(side: Side, problem: str) -> str:
    """Return the remedy for an unusable certificate."""
    if not problem.endswith(LACKS_CLIENT_USAGE):
        return "Replace it."
    separate = side.client_pair
    return f"Replace it, or set {separate.certificate} and {separate.key} to a separate client certificate."


def _certificate_problem(
    observed: ObservedCertificate,
    authorities: ObservedCertificate | None,
    names: t.Sequence[str],
    now: dt.datetime,
    *,
    connects: bool,
) -> str:
    """Return why clients or peers would reject a certificate, such as ``is not valid for NAME``, or an empty string.

    :param authorities: the CA file that must contain the certificate's issuer, or ``None`` to skip the checks of the
        CAs.
    :param names: the host names and addresses that the certificate must cover.
    :param connects: whether the member also uses the certificate as a client certificate.
    """
    if observed.problem or not observed.text:
        return observed.problem
    try:
        certificate, *chain = certificates.read_certificates(observed.text)
        own_names = certificates.subject_alt_names(certificate)
        trusted = (
            certificates.read_certificates(authorities.text) if authorities is not None and authorities.text else ()
        )
    except ValueError as error:
        return f"cannot be read: {error}"
    invalid = certificates.validity_problem(certificate, now)
    if invalid:
        return invalid
    missing = [name for name in names if not matches_certificate_name(name, own_names)]
    if missing:
        return f"is not valid for {', '.join(missing)}"
    rejected = member_certificate_problem(certificate, connects=connects)
    if rejected:
        return rejected
    unread = next(filter(None, map(parsing_problem, trusted)), "")
    if unread and authorities:
        return f"is verified with {authorities.path}, which has a certificate that etcd cannot read: {unread}"
    if trusted and not any(
        certificates.is_named_as_issuer(other, leaf) for other in trusted for leaf in (certificate, *chain)
    ):
        return f"was not issued by a CA in {authorities.path if authorities else ''}"
    return ""


def matches_certificate_name(name: str, valid: t.Collection[str]) -> bool:
    """Return whether a host name or IP address matches any of a certificate's ``valid`` names, including wildcards.

    A wildcard matches exactly one label, and never an IP address.
    """
    ip = parse_ip(name)
    if ip is not None:
        return str(ip) in valid
    lower = {valid_name.lower() for valid_name in valid}
    return name.lower() in lower or f"*.{name.lower().partition('.')[2]}" in lower
