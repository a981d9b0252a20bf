# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that the setting ``cipher-suites`` has a suite for the type of a member's key.

Without such a suite, no TLS 1.2 client can connect. Health checks do not notice that, because they use TLS 1.3.
"""

from __future__ import annotations

from ....module_utils._core.model import ObservedHost, ValidationError
from ..._desired.settings import settings
from ..._desired.tls import is_managed
from ..._desired.variables import MemberSpec, ObservedHosts, Specs
from . import certificates

_VARIABLE = "ETCD_CIPHER_SUITES"


def check_cipher_suites(specs: Specs, observed: ObservedHosts) -> tuple[list[ValidationError], list[str]]:
    """Return errors and notes about lists without a usable suite.

    A server that already runs with such a list only gets a note, so that its inventory keeps working.
    """
    errors: list[ValidationError] = []
    notes: list[str] = []
    for spec in specs:
        host, desired = observed[spec.host], settings.environment(spec.settings)
        suites = desired.get(_VARIABLE, "")
        algorithm = _signature_algorithm(spec, host, desired.get("ETCD_CERT_FILE", "")) if suites else ""
        if not algorithm or f"_{algorithm}_WITH_" in suites:
            continue
        error = ValidationError(
            f"{spec.host}: etcd_settings: cipher-suites",
            f"has no {algorithm} suite, which the member's certificate needs, so TLS 1.2 clients cannot connect.",
            f"Add TLS_ECDHE_{algorithm}_WITH_AES_128_GCM_SHA256.",
        )
        if spec.connections.files:
            keeps_certificate = is_managed(spec, host.running)
        else:
            keeps_certificate = host.running.get("ETCD_CERT_FILE") == desired["ETCD_CERT_FILE"]
        if keeps_certificate and host.running.get(_VARIABLE) == suites:
            notes.append(str(error))
        else:
            errors.append(error)
    return errors, notes


def _signature_algorithm(spec: MemberSpec, observed: ObservedHost, path: str) -> str:
    """Return ``RSA`` or ``ECDSA`` for the member's server certificate, or ``""`` if there is no readable certificate.

    :param path: the user's own certificate, if any.
    """
    if spec.connections.files:
        return "ECDSA"
    text = next((file.text for file in observed.certificates if file.path == path), "")
    chain = certificates.readable_certificates(text)
    return certificates.suite_algorithm(chain[0]) if chain else ""
