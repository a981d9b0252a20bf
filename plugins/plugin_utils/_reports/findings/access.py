# Copyright (c) 2026, the quorum.etcd authors
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Diagnose who can use a cluster, from the settings with which its servers run. This module does no I/O."""

from __future__ import annotations

import typing as t

from ....module_utils._core.errors import Problem
from ....module_utils._core.model import ObservedHost
from ....module_utils._core.settings.certificate_names import is_ca_file
from ....module_utils._core.settings.exposure import list_open_client_urls, list_open_peer_urls
from ....module_utils._core.settings.server_settings import CLIENT_SIDE, PEER_SIDE, ServerSettings
from ..._desired.tls_settings import list_ineffective_settings
from ..._planner.clients.open_watches import find_missed_marker, has_old_watches
from ..._planner.finding_kinds import finding
from ..._tls.inspection import has_managed_certificates
from ..._tls.revocation import list_enforced_revocations, list_hosts_revocations, runs_proxy_with_tls
from ..._tls.revocation_texts import name_certificates
from .diagnosis import NotChecked, Results

OPEN_WATCHES = "watches-open"

_SUBJECT = "who can write to the cluster"


def diagnose_access(
    cluster: str, hosts: t.Sequence[tuple[str, ObservedHost]], *, is_discovery_service: bool
) -> Results:
    """Yield the findings for the hosts of a cluster, each of which is given with the name of its member."""
    yield from _diagnose_open_urls(cluster, hosts, is_discovery_service=is_discovery_service)
    yield from diagnose_open_watches(hosts)
    yield from _diagnose_tls_settings(hosts)


def diagnose_open_watches(hosts: t.Sequence[tuple[str, ObservedHost]]) -> t.Iterator[Problem]:
    """Yield a finding for each server that may still serve clients whose access was reduced or revoked."""
    cluster = [host for _name, host in hosts]
    revoked = list_hosts_revocations(dict(hosts))
    for name, host in hosts:
        accepted = revoked - list_enforced_revocations([host])
        if accepted and _admits_clients(host):
            yield finding(OPEN_WATCHES, name, _describe_accepted(accepted))
        elif has_old_watches(host):
            yield finding(OPEN_WATCHES, name, "the server has not restarted since access was reduced")
        elif host.process is not None and find_missed_marker(host, cluster):
            yield finding(OPEN_WATCHES, name, "the run that reduced access did not reach its host")


def diagnose_proxy_revocations(observed: t.Mapping[str, ObservedHost]) -> t.Iterator[Problem]:
    """Yield a finding for each proxy that has missed a revocation."""
    revoked = list_hosts_revocations(observed)
    for name, host in observed.items():
        accepted = revoked - list_enforced_revocations([host])
        if accepted and runs_proxy_with_tls(host):
            yield finding(OPEN_WATCHES, name, _describe_accepted(accepted), case="proxy")


def _describe_accepted(serial_numbers: t.Collection[str]) -> str:
    return f"revoked certificates still work there, EVEN FOR NEW CONNECTIONS: {name_certificates(serial_numbers)}"


def _admits_clients(host: ObservedHost) -> bool:
    """Return whether a server admits clients of the collection's CA. With a missing or damaged list, it admits none."""
    if host.process is None or not has_managed_certificates(host):
        return False
    if not ServerSettings(host.running).value(CLIENT_SIDE.revocation_list):
        return True
    return host.internal.revocation_list is not None and host.internal.revocation_list.is_usable


def _diagnose_open_urls(
    cluster: str, hosts: t.Sequence[tuple[str, ObservedHost]], *, is_discovery_service: bool
) -> Results:
    """Yield a finding if a server accepts any peer from the network, or any client while authentication is off."""
    hidden = [name for name, host in hosts if host.process is not None and not host.process.executable]
    if hidden:
        yield NotChecked(_SUBJECT, f"the settings of {', '.join(hidden)} cannot be read without --become")
    exposed = {name: host for name, host in hosts if list_open_client_urls(host.running, host.files.unit or "")}
    open_peers = [name for name, host in hosts if list_open_peer_urls(host.running, host.files.unit or "")]
    answers = {host.auth_enabled for _name, host in hosts}
    reasons = []
    if exposed and False in answers:
        reasons.append(f"clients of {', '.join(exposed)} need no certificate, and authentication is off")
    elif exposed and True not in answers:
        yield NotChecked(_SUBJECT, "no member has said whether authentication is on")
    elif any(ServerSettings(host.running).is_enabled("enable-v2") for host in exposed.values()):
        yield NotChecked("who can write keys of the v2 API", "that API has its own authentication")
    if open_peers:
        reasons.append(f"the peer port of {', '.join(open_peers)} needs no certificate")
    if reasons:
        case = "peers" if open_peers else ""
        if any(_has_self_signed_peers(host) for _name, host in hosts):
            case = "self-signed"
        yield finding(
            "open-to-anyone", cluster, "; ".join(reasons), case="discovery-service" if is_discovery_service else case
        )


def _has_self_signed_peers(host: ObservedHost) -> bool:
    is_encrypted = any(url.startswith("https:") for url in list_open_peer_urls(host.running))
    return is_encrypted and ServerSettings(host.running).is_enabled(PEER_SIDE.auto_tls)


def _diagnose_tls_settings(hosts: t.Sequence[tuple[str, ObservedHost]]) -> t.Iterator[Problem]:
    """Yield a finding for each port of a server that has TLS settings, but no URL with https."""
    for name, host in hosts:
        # The collection gives the members their certificates one step before they use https.
        if not is_ca_file(host.running.get("ETCD_PEER_TRUSTED_CA_FILE", "")):
            for listener, settings in list_ineffective_settings(host.running).items():
                evidence = f"{', '.join(settings)}, because no URL in {listener} uses https"
                yield finding("tls-setting-ineffective", name, evidence)
