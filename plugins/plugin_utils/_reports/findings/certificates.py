# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Diagnose the certificates of a cluster's members, and the CAs on the controller. This module does no I/O."""

from __future__ import annotations

import datetime as dt
import typing as t

from ....module_utils._core.duration import time_text
from ....module_utils._core.errors import Problem
from ....module_utils._core.model import ObservedHost
from ..._planner.finding_kinds import finding
from ..._tls import certificates
from ..._tls.directory import KINDS
from ..._tls.inspection import CaState, read_trusted_cas
from ..._tls.own import EXPIRY_WARNING_PERIOD, expiry_by_path
from .diagnosis import NotChecked, Results


def diagnose_expiry(hosts: t.Sequence[tuple[str, ObservedHost]]) -> t.Iterator[Problem]:
    """Yield a finding for each member whose first certificate has expired or expires soon, by its host's clock."""
    for name, host in hosts:
        expiries = expiry_by_path(host)
        if not expiries or not host.clock:
            continue
        path, expiry = min(expiries.items(), key=lambda item: item[1])
        remaining_seconds = expiry.timestamp() - host.clock
        if remaining_seconds < EXPIRY_WARNING_PERIOD.total_seconds():
            code = "certificate-expired" if remaining_seconds < 0 else "certificate-expiring"
            evidence = f"the validity of {path} ends at {time_text(expiry.timestamp())}"
            if _has_ca_until(host, expiry):
                yield finding(code, name, f"{evidence}, together with its CA", case="with-ca")
            else:
                yield finding(code, name, evidence)


def _has_ca_until(host: ObservedHost, expiry: dt.datetime) -> bool:
    """Return whether a CA in the collection's files on a host expires at this time."""
    return any(certificates.not_after(ca) == expiry for kind in KINDS for ca in read_trusted_cas(host, kind))


def diagnose_cas(cluster: str, hosts: t.Sequence[tuple[str, ObservedHost]], state: CaState) -> Results:
    """Yield the findings about the CAs of a cluster whose certificates the collection manages."""
    if state.problem:
        yield NotChecked("the CAs", state.problem)
        return
    if state.missing_keys:
        yield finding("ca-key-missing", cluster, f"this controller lacks {', '.join(state.missing_keys)}")
    if state.locked_keys and state.has_vault_password:
        yield finding("ca-key-locked", cluster, f"the vault password cannot decrypt {', '.join(state.locked_keys)}")
    elif state.locked_keys:
        yield NotChecked("the CA keys", "this run has no vault password")
    retiring = {
        certificates.common_name(authority) or authority.subject.rfc4514_string()
        for kind, lasting in state.lasting_cas.items()
        for _name, host in hosts
        for authority in read_trusted_cas(host, kind)
        if not certificates.is_among(authority, lasting)
    }
    if retiring:
        names = " and ".join(f'"{name}"' for name in sorted(retiring))
        evidence = f"members still trust {names}, which the current CAs in {state.path} replace"
        yield finding("ca-rotation-unfinished", cluster, evidence)
