# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Report on the applications in the record of issued certificates. This module does no I/O."""

from __future__ import annotations

import dataclasses
import shlex
import typing as t

from ....module_utils._core.duration import time_text
from ....module_utils._core.model import ObservedHost
from ....module_utils._core.text import escape_unprintable, format_table
from ..._planner.finding_kinds import finding
from ..._tls import certificates
from ..._tls.directory import CLIENTS
from ..._tls.inspection import CaState, has_managed_certificates, read_trusted_cas
from ..._tls.own import EXPIRY_WARNING_PERIOD
from ..._tls.revocation import list_enforced_revocations, runs_proxy_with_tls
from .diagnosis import NotChecked, Results


@dataclasses.dataclass(frozen=True)
class ValidCertificate:
    """A certificate that a member or a proxy accepts. ``expires`` is in seconds since the epoch."""

    serial_number: str
    user: str
    expires: int


@dataclasses.dataclass(frozen=True)
class ApplicationStatus:
    """A recorded application with its valid certificates, the oldest first.

    :ivar removed: a task has removed the certificates from the host.
    """

    host: str
    path: str
    certificates: tuple[ValidCertificate, ...]
    removed: bool


def list_applications(state: CaState | None, hosts: t.Collection[ObservedHost]) -> tuple[ApplicationStatus, ...]:
    """Return the recorded applications, except for removed applications without a valid certificate."""
    members = list(filter(has_managed_certificates, hosts))
    if state is None or not state.record.applications or not members:
        return ()
    now = min(member.clock for member in members)
    revoked = list_enforced_revocations([*members, *filter(runs_proxy_with_tls, hosts)])
    revoked = revoked.intersection(*(proxy.rejected for proxy in state.proxies))
    trusted = {certificates.key_digest(ca) for member in members for ca in read_trusted_cas(member, CLIENTS)}
    applications = []
    for application in state.record.applications:
        valid = tuple(
            ValidCertificate(entry.serial_number, entry.user, entry.expires)
            for entry in application.certificates
            if entry.expires > now and entry.ca_key in trusted and entry.serial_number not in revoked
        )
        first, is_removed = application.certificates[0], not application.list_newest()
        if valid or not is_removed:
            applications.append(ApplicationStatus(first.host, first.path, valid, is_removed))
    return tuple(applications)


def format_applications(applications: t.Iterable[ApplicationStatus]) -> list[str]:
    """Format the table of applications with one row for each valid certificate, or return no lines."""
    rows = []
    for application in applications:
        name = escape_unprintable(f"{application.host}:{application.path}{' (removed)' if application.removed else ''}")
        rows += [
            (name, escape_unprintable(valid.user) or "-", valid.serial_number, time_text(valid.expires)[:10])
            for valid in application.certificates
        ] or [(name, "-", "no valid certificate", "-")]
    return format_table([("APPLICATION", "USER", "SERIAL NUMBER", "UNTIL"), *rows]) if rows else []


def diagnose_applications(cluster: str, hosts: t.Iterable[ObservedHost], state: CaState) -> Results:
    """Yield a finding for each application whose newest certificate is not revoked, and expires soon or has expired."""
    if state.record.unreadable:
        yield NotChecked("some certificates of applications", f"{', '.join(state.record.unreadable)} cannot be read")
    members = list(filter(has_managed_certificates, hosts))
    now, revoked = min((member.clock for member in members), default=0.0), list_enforced_revocations(members)
    for application in state.record.applications:
        expiries = [entry.expires for entry in application.list_newest() if entry.serial_number not in revoked]
        if expiries and max(expiries) - now < EXPIRY_WARNING_PERIOD.total_seconds():
            evidence = f"according to the record, the validity of {application.name} ends at {time_text(max(expiries))}"
            command = f"rm -r {shlex.quote(f'{state.path}/{application.directory}')}"
            yield finding("application-certificate-expiring", cluster, escape_unprintable(evidence), command=command)
