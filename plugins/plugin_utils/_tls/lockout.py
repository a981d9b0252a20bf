# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Find the applications that lose their access when members stop trusting a CA. This module does no I/O."""

from __future__ import annotations

import typing as t

from ...module_utils._core.address import parse_ip
from ...module_utils._core.errors import Problem
from ...module_utils._core.model import ObservedHost
from .._planner.refusals import make_refusal
from .record import Record


def check_lockout(
    record: Record, dropped_keys: t.Container[str], revoked: t.Container[str], path: str, now: float
) -> t.Iterator[Problem]:
    """Yield a refusal for each application whose newest unrevoked certificate is valid, and from a dropped CA.

    :param dropped_keys: the key digests of the CAs that members stop trusting.
    :param path: the CA directory.
    """
    for file in record.unreadable:
        yield make_refusal("application-would-be-locked-out/unknown", file)
    for application in record.applications:
        newest = application.list_newest(ignored=revoked)
        if newest and all(entry.ca_key in dropped_keys and entry.expires > now for entry in newest):
            yield make_refusal(
                "application-would-be-locked-out/previous-ca", application.name, ca=ascii(newest[0].ca), path=path
            )


def describe_rejected_clients(hosts: t.Iterable[ObservedHost]) -> str:
    """Return the addresses whose certificates the members have rejected since their restart, or an empty string."""
    addresses = sorted({str(ip) for host in hosts for ip in map(parse_ip, host.internal.rejected_clients) if ip})
    if not addresses:
        return ""
    return (
        f"Since their restart, MEMBERS HAVE REJECTED the certificates of clients at {', '.join(addresses)}. Unless you "
        "mean to lock them out, issue new certificates for these applications, and restart them."
    )
