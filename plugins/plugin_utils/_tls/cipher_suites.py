# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Check that the setting ``cipher-suites`` has a suite for the type of a member's key.

Without such a suite, no TLS 1.2 client can connect. Health checks do not notice that, because they use TLS 1.3.
"""

from __future__ import annotations

import typing as t

from ...module_utils._core.model import ObservedHost
from ...module_utils._core.settings.server_settings import ServerSettings
from .._desired.settings import settings
from .._desired.tls import server_environment
from .._desired.tls_settings import TlsSettingFault
from .._desired.variables import MemberSpec, ObservedHosts, Specs
from . import certificates

_SETTING = "cipher-suites"


def list_cipher_suite_faults(specs: Specs, observed: ObservedHosts) -> t.Iterator[TlsSettingFault]:
    """Yield a fault for each member whose list has no usable suite."""
    for spec in specs:
        host, desired = observed[spec.host], ServerSettings(settings.environment(spec.settings))
        suites, path = desired.value(_SETTING), desired.value("cert-file")
        algorithm = _signature_algorithm(spec, host, path) if suites else ""
        if algorithm and f"_{algorithm}_WITH_" not in suites:
            present = server_environment(host)
            is_replaced = bool(path and present) and ServerSettings(present).value("cert-file") != path
            yield TlsSettingFault(
                spec.host, (_SETTING,), "tls-setting/suite", {"algorithm": algorithm}, has_new_certificate=is_replaced
            )


def _signature_algorithm(spec: MemberSpec, observed: ObservedHost, path: str) -> str:
    """Return ``RSA`` or ``ECDSA`` for the member's server certificate, or ``""`` if there is no readable certificate.

    :param path: the user's own certificate, if any.
    """
    if spec.connections.files:
        return "ECDSA"
    text = observed.find_certificate_text(path)
    chain = certificates.readable_certificates(text)
    return certificates.suite_algorithm(chain[0]) if chain else ""
