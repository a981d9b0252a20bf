# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Diagnose where revoked certificates still have access. This module does no I/O."""

from __future__ import annotations

import shlex
import typing as t

from ....module_utils._core.errors import Problem
from ....module_utils._core.model import ObservedHost
from ....module_utils._core.text import escape_unprintable
from ..._planner.finding_kinds import finding
from ..._tls import certificates
from ..._tls.directory import CLIENTS, PEERS
from ..._tls.inspection import CaState, read_trusted_cas
from ..._tls.revocation import (
    ignores_list_for_grpc,
    list_hosts_revocations,
    name_shared_cas,
    read_revocations_of_own_proxy,
)
from ..._tls.revocation_texts import name_certificates


def diagnose_unchecked_ports(cluster: str, hosts: t.Sequence[tuple[str, ObservedHost]]) -> t.Iterator[Problem]:
    """Yield a finding for each kind of port at which members do not check the revocation list."""
    if not list_hosts_revocations(dict(hosts)):
        return
    sharing = [
        name for name, host in hosts if name_shared_cas(read_trusted_cas(host, CLIENTS), read_trusted_cas(host, PEERS))
    ]
    if sharing:
        yield finding("revocation-incomplete", cluster, f"the peer port of {', '.join(sharing)} trusts a client CA")
    ignoring = [name for name, host in hosts if ignores_list_for_grpc(host.version, host.running)]
    if ignoring:
        evidence = f"with listen-client-http-urls, the etcd release of {', '.join(ignoring)} accepts them for gRPC"
        yield finding("revocation-incomplete", cluster, evidence, case="ignored")


def diagnose_revoked_keys(
    cluster: str, hosts: t.Sequence[tuple[str, ObservedHost]], state: CaState
) -> t.Iterator[Problem]:
    """Yield a finding for each application with a valid certificate whose key is also in a revoked certificate."""
    revoked = state.revoked | list_hosts_revocations(dict(hosts))
    keys = state.record.list_keys(revoked)
    if not keys:
        return
    now = min((host.clock for _name, host in hosts), default=0.0)
    trusted = {certificates.key_digest(ca) for _name, host in hosts for ca in read_trusted_cas(host, CLIENTS)}
    for application in state.record.applications:
        valid = [
            entry.serial_number
            for entry in application.certificates
            if entry.key in keys and entry.serial_number not in revoked
            if entry.expires > now and entry.ca_key in trusted
        ]
        if valid:
            evidence = escape_unprintable(f"these certificates of {application.name} are valid: {', '.join(valid)}")
            yield finding("revoked-key-accepted", cluster, evidence)


def diagnose_own_proxies(
    cluster: str, hosts: t.Sequence[tuple[str, ObservedHost]], state: CaState
) -> t.Iterator[Problem]:
    """Yield a finding for each gRPC proxy in the user's own plays that has missed a revocation."""
    revoked = state.revoked | list_hosts_revocations(dict(hosts))
    for proxy in state.proxies:
        accepted = revoked - proxy.rejected
        if accepted:
            evidence = escape_unprintable(f"according to the record, {proxy.name} lacks {name_certificates(accepted)}")
            command = f"rm -r {shlex.quote(f'{state.path}/{proxy.directory}')}"
            yield finding("proxy-lacks-revocations", cluster, evidence, command=command)
    for name, host in () if state.proxies else hosts:  # without a record, only proxies next to members are known
        rejected = read_revocations_of_own_proxy(host)
        if rejected is not None and revoked - rejected:
            evidence = f"the proxy next to {name} lacks {name_certificates(revoked - rejected)}"
            yield finding("proxy-lacks-revocations", cluster, evidence, case="unrecorded")
