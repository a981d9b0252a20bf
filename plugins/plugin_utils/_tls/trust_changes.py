# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Name the CAs that members start or stop trusting. This module does no I/O."""

from __future__ import annotations

import dataclasses
import datetime as dt
import typing as t

from ...module_utils._core.model import Desired, ObservedHost
from ...module_utils._core.settings.certificate_names import is_ca_file
from .._desired.tls import server_environment
from .._planner.planned_changes import PlannedChange
from . import certificates
from .directory import CLIENTS, PEERS, Trusts
from .evidence import TRUST_SETTINGS

if t.TYPE_CHECKING:
    from cryptography import x509

_SIDES = {CLIENTS: "clients", PEERS: "peers"}


@dataclasses.dataclass(frozen=True)
class DesiredCas:
    """The CAs that the members of a cluster will trust.

    :ivar trusts: the collection's CAs, by kind. Empty if the collection does not manage the certificates.
    :ivar previewed_at: in check mode, the time of the plan. A CA that was created at that time is thrown away, and the
        real run creates a CA with another name.
    """

    trusts: Trusts = dataclasses.field(default_factory=dict)
    previewed_at: dt.datetime | None = None

    def name_files(self, desired: t.Iterable[Desired], observed: t.Mapping[str, ObservedHost]) -> dict[str, str]:
        """Return the names of the CAs in each present or desired CA file of the collection, by path."""
        files = {file.path: file.text for host in observed.values() for file in host.certificates}
        for member in desired:
            for kind, trust in self.trusts.items():
                files[member.environment.get(TRUST_SETTINGS[kind], "")] = trust.text
        names = {
            path: " and ".join(sorted(set(map(self._name, certificates.readable_certificates(text)))))
            for path, text in files.items()
            if is_ca_file(path)
        }
        return {path: name for path, name in names.items() if name}

    def list_changes(self, desired: Desired, observed: t.Mapping[str, ObservedHost]) -> t.Iterator[PlannedChange]:
        """Yield the CAs that an existing server starts or stops trusting when it starts with the desired settings."""
        own = observed[desired.host]
        if not server_environment(own):
            return
        for kind, side in _SIDES.items():
            subject, hosts = f"TLS for {side}", (desired.host,)
            before = _read_cas(own, server_environment(own), kind)
            after = _read_cas(own, desired.environment, kind)
            if kind in self.trusts:
                after = certificates.readable_certificates(self.trusts[kind].text)
            dropped = _subtract(before, after)
            verb = "also trusts" if len(dropped) < len(before) else "trusts"
            for authority in _subtract(after, before):
                yield PlannedChange("ca-trust", subject, hosts, f"{verb} {self._describe(authority)}")
            # Without any CA, TLS or the check of certificates goes off, which is a change of its own.
            for authority in dropped if after else ():
                yield PlannedChange("ca-distrust", subject, hosts, f"no longer trusts {self._describe(authority)}")

    def _name(self, authority: x509.Certificate) -> str:
        if self._is_previewed(authority):
            return "a new CA"
        return f'"{certificates.common_name(authority) or authority.subject.rfc4514_string()}"'

    def _describe(self, authority: x509.Certificate) -> str:
        if self._is_previewed(authority):
            return self._name(authority)
        return f"the CA {self._name(authority)}, created on {_find_creation_time(authority):%Y-%m-%d}"

    def _is_previewed(self, authority: x509.Certificate) -> bool:
        now = self.previewed_at
        return now is not None and _find_creation_time(authority) == now.replace(microsecond=0)


def _read_cas(observed: ObservedHost, environment: t.Mapping[str, str], kind: str) -> tuple[x509.Certificate, ...]:
    """Return the CAs in the host's file that the environment names for this kind, or ``()`` if they are unknown."""
    path = environment.get(TRUST_SETTINGS[kind], "")
    return certificates.readable_certificates(observed.find_certificate_text(path))


def _subtract(
    authorities: t.Iterable[x509.Certificate], others: t.Iterable[x509.Certificate]
) -> list[x509.Certificate]:
    """Return the distinct CAs that are not among ``others``. A renewed or cross-signed CA counts as the same CA."""
    seen, remaining = list(others), []
    for authority in authorities:
        if not certificates.is_among(authority, seen):
            seen.append(authority)
            remaining.append(authority)
    return remaining


def _find_creation_time(authority: x509.Certificate) -> dt.datetime:
    """Return the start of a CA's validity, without the backdating of the CAs that the collection generates."""
    start = certificates.not_before(authority)
    return start + certificates.CLOCK_SKEW_ALLOWANCE if certificates.is_generated(authority) else start
